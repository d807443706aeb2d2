//! Rewrites blocks with only the valid records, or with further ones.

use std::collections::BTreeMap;
use std::path::PathBuf;

use store_format::cipher::AssetKey;
use store_format::record::{Record, RecordKind};
use store_format::{SequenceSet, compression};
use store_scan::runs::Runs;

use super::index_build;
use super::journal::{Journal, invalid};
use crate::block::BlockBytes;
use crate::block_scan::Step;
use crate::contents::StreamContents;
use crate::key_ring::Opened;
use crate::stream::StreamReader;
use crate::{InspectError, Result};

/// Where a block's file is.
pub(super) fn block_path(reader: &StreamReader, number: u64) -> PathBuf {
    reader.path(&format!("msgs/{number}.blk"))
}

/// Where a block's key file is.
pub(super) fn key_path(reader: &StreamReader, number: u64) -> PathBuf {
    reader.path(&format!("msgs/{number}.key"))
}

/// Gives block files other numbers, and their key files with them, unless those have stayed where the blocks belong.
///
/// All of them first get names that servers don't look at, since one may have the name that another gets.
pub(super) fn rename_blocks(reader: &StreamReader, numbers: &[(u64, u64)], journal: &mut Journal) -> Result<()> {
    let mut moves = Vec::new();
    for (from, to) in numbers.iter().copied() {
        let has_key = reader.key_as(from, to)?.is_some();
        moves.push((block_path(reader, from), block_path(reader, to)));
        moves.extend(has_key.then(|| (key_path(reader, from), key_path(reader, to))));
    }
    let aside =
        |path: &PathBuf| path.with_extension(format!("{}.moved", path.extension().unwrap_or_default().display()));
    for (from, to) in &moves {
        journal.move_path(from, &aside(to))?;
    }
    for (_, to) in &moves {
        // A key whose block is gone.
        journal.remove(to)?;
        journal.move_path(&aside(to), to)?;
    }
    Ok(())
}

/// The valid records of a block, tombstones included.
pub(super) fn valid_records(reader: &StreamReader, block: &BlockBytes) -> Vec<u8> {
    let mut kept = Vec::with_capacity(block.plain.len());
    block.walk(&reader.hasher(block.number), |step| {
        let (Step::Message { offset, len, .. } | Step::Other { offset, len, .. }) = step;
        kept.extend_from_slice(block.plain.get(offset..offset.saturating_add(len)).unwrap_or_default());
    });
    kept
}

/// Revives lost messages, and writes the index with them. Each part has a block, the name of its copy, and the sequences.
pub(super) fn restore_messages(
    reader: &StreamReader,
    parts: &[(u64, &str, &Runs)],
    journal: &mut Journal,
) -> Result<()> {
    let mut revived = SequenceSet::new();
    for (number, copy, sequences) in parts.iter().copied() {
        let mut sequences = sequences.clone();
        if sequences.is_empty() {
            let mut kept = reader.kept_blocks(&StreamContents::of_index(reader)?, None, Vec::new())?.into_iter();
            let not_found = || InspectError::NotFound { what: "copy of a block", name: copy.to_owned() };
            sequences = kept.find(|kept| kept.name == copy).ok_or_else(not_found)?.readable;
        }
        if !copy.is_empty() {
            merge_copy(reader, number, copy, &sequences, journal)?;
        }
        sequences.add_to(&mut revived);
    }
    // It lacks their times to live. A server rebuilds it from the messages.
    journal.remove(&reader.path("msgs/thw.db"))?;
    index_build::rebuild_reviving(reader, revived, journal)
}

/// Writes a block with messages that only a copy of it has.
fn merge_copy(reader: &StreamReader, number: u64, copy: &str, sequences: &Runs, journal: &mut Journal) -> Result<()> {
    let kept = reader.read_kept_block(number, copy)?;
    let is_there = reader.block_numbers()?.binary_search(&number).is_ok();
    let block = if is_there {
        reader.read_block(number)?
    } else {
        // The store may have got another key since the copy was made, or none.
        BlockBytes {
            plain: Vec::new(),
            key: new_block_key(reader, reader.key_account(), number, journal)?,
            ..kept.clone()
        }
    };
    // Messages ascend; what deletes some may follow in any order.
    let mut messages = BTreeMap::new();
    let mut others = Vec::new();
    let bytes = |block: &BlockBytes, offset: usize, len: usize| {
        block.plain.get(offset..offset.saturating_add(len)).unwrap_or_default().to_vec()
    };
    block.walk(&reader.hasher(number), |step| match step {
        Step::Message { offset, len, record } => _ = messages.insert(record.seq, bytes(&block, offset, len)),
        Step::Other { is_stale: true, .. } => {}
        Step::Other { offset, len, record, .. } if record.kind != RecordKind::Tombstone => {
            messages.insert(record.seq, bytes(&block, offset, len));
        }
        Step::Other { offset, len, .. } => others.extend(bytes(&block, offset, len)),
    });
    kept.walk(&reader.hasher(number), |step| {
        if let Step::Message { offset, len, record } = step
            && sequences.contains(record.seq)
        {
            messages.insert(record.seq, bytes(&kept, offset, len));
        }
    });
    let content = messages.into_values().flatten().chain(others).collect();
    let is_last = reader.block_numbers()?.last().is_none_or(|last| *last <= number);
    journal.write(&block_path(reader, number), &file_of(&block, content, is_last))
}

/// Appends records to the valid ones of the last block, and writes the index with them.
///
/// They get a new block if there is none, or if the last one cannot be read.
pub(super) fn append_records(
    reader: &StreamReader,
    account: &str,
    mut records: &[u8],
    journal: &mut Journal,
) -> Result<()> {
    let last = reader.block_numbers()?.last().map(|number| reader.read_block(*number)).transpose()?;
    let next = last.as_ref().map_or(1, |block| block.number.saturating_add(u64::from(block.file_len > 0)));
    let block = match last.filter(|block| block.fault.is_none() && block.file_len > 0) {
        Some(block) => block,
        None => {
            let key = new_block_key(reader, account, next, journal)?;
            BlockBytes { number: next, file_len: 0, plain: Vec::new(), is_compressed: false, key, fault: None }
        }
    };
    let path = block_path(reader, block.number);
    let hasher = reader.hasher(block.number);
    let mut content = valid_records(reader, &block);
    while !records.is_empty() {
        let (record, len) = Record::frame(records).map_err(|_| invalid(&path, "the plan has a malformed record"))?;
        record.encode(&hasher, &mut content);
        records = records.get(len..).unwrap_or_default();
    }
    journal.write(&path, &file_of(&block, content, true))?;
    index_build::rebuild(reader, journal)
}

/// Writes the key of a new block, if the stream is encrypted.
fn new_block_key(reader: &StreamReader, account: &str, number: u64, journal: &mut Journal) -> Result<Option<Opened>> {
    let Some((keys, by)) = reader.other_key()?.and_then(|it| Some((reader.keys().as_configured(&it)?, it.by))) else {
        return Ok(None);
    };
    let key = AssetKey::generate(keys.cipher);
    let path = key_path(reader, number);
    let file = key.to_file(&keys.current, account, &reader.key_context(number));
    journal.write(&path, &file.map_err(InspectError::format(path.display().to_string()))?)?;
    Ok(Some(Opened { key, by }))
}

/// The file of a block with this content: compressed and encrypted as it was; the last block is never compressed.
pub(super) fn file_of(block: &BlockBytes, content: Vec<u8>, is_last: bool) -> Vec<u8> {
    let compressed = if block.is_compressed && !is_last { compression::compress(&content) } else { None };
    let mut file = compressed.unwrap_or(content);
    if let Some(opened) = &block.key {
        opened.key.apply_keystream(&mut file, 0);
    }
    file
}

/// Whether a block is the one that is appended to.
pub(super) fn is_last(reader: &StreamReader, number: u64) -> Result<bool> {
    Ok(reader.block_numbers()?.last() == Some(&number))
}
