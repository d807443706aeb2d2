//! Files that have messages which a stream has lost: blocks that a server has set aside, and those that an operator has put back.
//!
//! The [`LostRecord`] says which messages are lost. Before 0.6.0, only the note beside a copy listed them.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use store_format::SequenceSet;

use crate::block::{BlockBytes, BlockFault};
use crate::block_scan::Step;
use crate::contents::StreamContents;
use crate::error::{InspectError, Result};
use crate::files::StreamFiles;
use crate::layout::read_key_file;
use crate::lost_record::LostRecord;
use crate::paths::{PUT_BACK, QUARANTINE};
use crate::runs::Runs;
use crate::stream::StreamReader;

/// Longer notes are none.
const NOTE_LEN_MAX: u64 = 64 << 20;

/// A file with messages that the stream lacks.
#[derive(Debug)]
pub struct KeptBlock {
    pub number: u64,
    /// The name of its files in the quarantine, without their endings; empty if it is the block in its place.
    pub name: String,
    /// The lost messages that can be read from it, and from no earlier file of the list. Empty if no key opens it.
    pub readable: Runs,
    /// Whether a record lists them, or the note that a server has written when it lost them from this very file.
    pub is_recorded: bool,
}

/// The note beside a copy.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Note {
    /// All that the stream had lost since its start, if a server has set the block aside.
    pub lost_in_stream: Runs,
    /// The messages that the stream lacks, if an operator has put the block back and no record lists any of them.
    pub unrecorded: Runs,
}

/// Returns the copies of a stream's blocks: the number, the name and the note of each. A damaged note lists nothing.
fn copies(files: StreamFiles<'_>) -> disk::Result<Vec<(u64, String, Note)>> {
    let Some(place) = files.own_place().map(|own| own.join(QUARANTINE)) else { return Ok(Vec::new()) };
    let entries = match files.disk.list(&place) {
        Err(error) if error.is_not_found() => return Ok(Vec::new()),
        listed => listed?,
    };
    let mut copies = Vec::new();
    for entry in entries {
        let Some(name) = entry.name.strip_suffix(".json") else { continue };
        let Some(number) = name.split_once('-').and_then(|(number, _)| number.parse().ok()) else { continue };
        match files.disk.read_past_damage(&place.join(&entry.name), NOTE_LEN_MAX) {
            Err(error) if error.is_not_found() => {}
            note => copies.push((number, name.to_owned(), serde_json::from_slice(&note?).unwrap_or_default())),
        }
    }
    Ok(copies)
}

/// Returns where the keys of the copies are, if they are encrypted, with the numbers of their blocks.
pub fn key_files(files: StreamFiles<'_>) -> disk::Result<Vec<(u64, PathBuf)>> {
    let Some(place) = files.own_place().map(|own| own.join(QUARANTINE)) else { return Ok(Vec::new()) };
    Ok(copies(files)?.into_iter().map(|(number, name, _)| (number, place.join(format!("{name}.key")))).collect())
}

/// Returns the messages that a stream has given up: those in its record, or without one, those in the notes of an earlier release.
/// A block that has any of them again was put back.
pub fn given_up(files: StreamFiles<'_>, record: Option<&LostRecord>) -> disk::Result<Runs> {
    if let Some(record) = record {
        return Ok(record.sequences.clone());
    }
    Ok(copies(files)?.iter().fold(Runs::default(), |all, (_, _, note)| all.union(&note.lost_in_stream)))
}

impl StreamReader {
    /// Where damaged blocks are kept; `None` if there is no such place.
    pub fn quarantine(&self) -> Option<PathBuf> {
        Some(self.files().own_place()?.join(QUARANTINE))
    }

    /// Returns the files that have lost messages. `dead` are the blocks in their places, with those of their messages that are not live
    /// and that it has [`given_up`].
    ///
    /// Without a record, copies of blocks before all others are left out: it is not known whether their messages were purged since.
    pub fn kept_blocks(
        &self,
        contents: &StreamContents,
        record: Option<&LostRecord>,
        dead: Vec<(u64, Runs)>,
    ) -> Result<Vec<KeptBlock>> {
        let in_place =
            |(number, readable)| KeptBlock { number, name: String::new(), readable, is_recorded: record.is_some() };
        let mut kept: Vec<KeptBlock> = dead.into_iter().map(in_place).collect();
        let numbers = contents.numbers();
        for (number, name, note) in copies(self.files())? {
            // The record may have been unreadable only at that start.
            let is_listed = |record: &LostRecord| note.unrecorded.except(&record.sequences) != note.unrecorded;
            let is_recorded = note.unrecorded.is_empty() || record.is_some_and(is_listed);
            let lost = match record {
                _ if !is_recorded => note.unrecorded,
                Some(record) => record.sequences.clone(),
                None if numbers.first().is_none_or(|first| number < *first) => continue,
                None => note.lost_in_stream,
            };
            let lost = kept.iter().fold(lost, |lost, earlier| lost.except(&earlier.readable));
            if lost.is_empty() {
                continue;
            }
            let Some(block) = self.read_kept(&name, number)? else { continue };
            let mut readable = self.messages_among(&block, |seq| lost.contains(seq));
            if !readable.is_empty() && numbers.binary_search(&number).is_ok() {
                let is_there = |seq| is_recorded || contents.block(number).is_live(seq);
                readable = readable.except(&self.messages_among(&self.read_block(number)?, is_there));
            }
            let is_locked = matches!(block.fault, Some(BlockFault::KeyMissing | BlockFault::KeyUnusable));
            if !readable.is_empty() || (is_locked && name.contains(PUT_BACK)) {
                kept.push(KeptBlock { number, name, readable, is_recorded });
            }
        }
        Ok(kept)
    }

    /// Reads the file of a [`KeptBlock`].
    ///
    /// # Errors
    /// It is missing, or the disk fails.
    pub fn read_kept_block(&self, number: u64, name: &str) -> Result<BlockBytes> {
        if name.is_empty() {
            return self.read_block(number);
        }
        self.read_kept(name, number)?
            .ok_or_else(|| InspectError::NotFound { what: "copy of a block", name: name.to_owned() })
    }

    /// The key file of a block that was set aside.
    pub fn kept_key(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let Some(place) = self.quarantine() else { return Ok(None) };
        read_key_file(self.disk(), &place.join(format!("{name}.key")))
    }

    fn messages_among(&self, block: &BlockBytes, is_wanted: impl Fn(u64) -> bool) -> Runs {
        let mut found = SequenceSet::new();
        block.walk(&self.hasher(block.number), |step| {
            if let Step::Message { record, .. } = step
                && is_wanted(record.seq)
            {
                found.insert(record.seq);
            }
        });
        found.ranges().collect()
    }
}
