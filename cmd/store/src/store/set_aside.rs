//! [`SetAsideRecords`]: what replays of the journal have put into the quarantine of a stream.
//!
//! `N-journalK.blk` has pieces of block N without the gaps between them, each of whole records. `N-journalK.json` lists their
//! offsets in the block, which decryption needs, and `N-journalK.key` is the key of the block.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::Path;

use cmd_base::quantity;
use serde::Deserialize;
use store_format::record::RecordKind;
use store_format::scan::{BlockPart, Scanner};
use store_inspect::InspectError;
use store_inspect::contents::StreamContents;
use store_inspect::layout::{list_or_none, read_or_none};
use store_inspect::messages::{FoundMessage, Selection, for_each};
use store_inspect::stream::{BLOCK_FILE_LEN_MAX, StreamReader};

/// The decrypted pieces of all files.
#[derive(Default)]
pub(super) struct SetAsideRecords {
    /// Each with the number of its block.
    pieces: Vec<(u64, Vec<u8>)>,
    /// What could not be read.
    pub(super) problems: Vec<String>,
}

#[derive(Deserialize)]
struct Note {
    /// The offset and the length of each piece. No block needs larger numbers.
    bytes_from_journal: Vec<(u32, u32)>,
}

impl SetAsideRecords {
    /// Returns `None` if nothing was set aside.
    pub(super) fn read(reader: &StreamReader) -> Result<Option<Self>, InspectError> {
        let Some(dir) = reader.quarantine() else { return Ok(None) };
        let mut found = None;
        for entry in list_or_none(reader.disk(), &dir)? {
            let Some(name) = entry.name.strip_suffix(".blk") else { continue };
            let Some(block) = name.split_once("-journal").and_then(|(block, _)| block.parse().ok()) else { continue };
            let records: &mut Self = found.get_or_insert_default();
            if let Err(error) = records.read_file(reader, &dir.join(&entry.name), name, block) {
                // Without the key of the stream, this is no sign of damage.
                reader.state_key()?;
                records.problems.push(error.to_string());
            }
        }
        Ok(found)
    }

    fn read_file(&mut self, reader: &StreamReader, path: &Path, name: &str, block: u64) -> Result<(), InspectError> {
        let open = |file: Vec<u8>| {
            let opened = reader.keys().open(reader.key_account(), &reader.key_context(block), &file);
            opened.ok_or_else(|| InspectError::Key { file: path.with_extension("key").display().to_string() })
        };
        let opened = reader.kept_key(name)?.map(open).transpose()?;
        let bytes = reader.disk().read_past_damage(path, BLOCK_FILE_LEN_MAX)?;
        let mut report = |problem: &str| self.problems.push(format!("{}: {problem}", path.display()));
        let note = read_or_none(reader.disk(), &path.with_extension("json"), BLOCK_FILE_LEN_MAX).ok().flatten();
        let note = note.and_then(|note| serde_json::from_slice::<Note>(&note).ok());
        if note.is_none() {
            report(&format!("{name}.json is missing or damaged"));
        }
        let mut rest = &bytes[..];
        let mut pieces = Vec::new();
        let mut unread = 0;
        for (offset, len) in note.into_iter().flat_map(|note| note.bytes_from_journal) {
            let mut piece = rest.split_off(..rest.len().min(len as usize)).unwrap_or_default().to_vec();
            unread += u64::from(len) - piece.len() as u64;
            if let Some(opened) = &opened {
                opened.key.apply_keystream(&mut piece, offset.into());
            }
            pieces.push(piece);
        }
        // Records that are not encrypted can be read without their offset.
        pieces.push(rest.to_vec());
        for part in pieces.iter().flat_map(|piece| Scanner::new(piece, reader.hasher(block))) {
            if let BlockPart::Damage { len, .. } = part {
                unread += len as u64;
            }
        }
        if unread > 0 && opened.is_none() && reader.meta().is_encrypted() {
            report(&format!("{name}.key is missing"));
        } else if unread > 0 {
            report(&format!("{} damaged or missing", quantity::counted(unread, "byte")));
        }
        self.pieces.extend(pieces.into_iter().map(|piece| (block, piece)));
        Ok(())
    }

    /// Returns the selected messages by sequence. A replay that is interrupted sets a message aside twice, and after a crash
    /// another message can get its sequence, so sequence and time identify it.
    pub(super) fn messages(&self, reader: &StreamReader, selection: &Selection) -> Vec<FoundMessage<'_>> {
        let mut messages = BTreeMap::new();
        let mut deleted = BTreeSet::new();
        for (block, piece) in &self.pieces {
            for part in Scanner::new(piece, reader.hasher(*block)) {
                let BlockPart::Record { offset, len, record } = part else { continue };
                let id = (record.seq, record.timestamp);
                if record.kind != RecordKind::Message {
                    deleted.insert(id);
                } else if selection.admits(&record) {
                    messages.insert(id, FoundMessage { block: *block, offset, len, record, is_live: true });
                }
            }
        }
        let marked = messages.into_iter().map(|(id, found)| FoundMessage { is_live: !deleted.contains(&id), ..found });
        marked.filter(|found| found.is_live || selection.with_deleted).collect()
    }
}

/// Removes from `messages`, which ascend, those that the stream has, since an import would repeat them. Returns their number.
pub(super) fn remove_stored(reader: &StreamReader, messages: &mut Vec<FoundMessage<'_>>) -> Result<u64, InspectError> {
    let (Some(first), Some(last)) = (messages.first(), messages.last()) else { return Ok(0) };
    let range = Selection { first_seq: first.record.seq, last_seq: Some(last.record.seq), ..Selection::default() };
    let id = |found: &FoundMessage<'_>| (found.record.seq, found.record.timestamp);
    let mut missing: BTreeSet<_> = messages.iter().map(id).collect();
    for_each::<InspectError>(reader, &StreamContents::load(reader)?, &range, |found| {
        missing.remove(&id(&found));
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(messages.extract_if(.., |found| !missing.contains(&id(found))).count() as u64)
}
