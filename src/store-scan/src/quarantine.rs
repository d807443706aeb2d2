//! Files that have messages which a stream has lost: blocks that a server has set aside, and those that an operator has put back.
//!
//! The [`LostRecord`] says which messages are lost. Before 0.6.0, only the note beside a copy listed them.

use std::path::PathBuf;

use serde::Deserialize;
use store_format::SequenceSet;

use crate::block::BlockBytes;
use crate::block_scan::Step;
use crate::contents::StreamContents;
use crate::error::{InspectError, Result};
use crate::layout::{list_or_none, read_key_file, read_or_none};
use crate::lost_record::LostRecord;
use crate::paths::QUARANTINE;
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
    /// The lost messages that can be read from it, and from no earlier file of the list.
    pub readable: Runs,
}

#[derive(Deserialize)]
struct Note {
    #[serde(default)]
    lost_in_stream: Runs,
}

impl StreamReader {
    /// Where damaged blocks are kept; `None` if there is no such place.
    pub fn quarantine(&self) -> Option<PathBuf> {
        Some(self.files().own_place()?.join(QUARANTINE))
    }

    /// Returns the files that have lost messages. `dead` are the blocks in their places, with those of their messages that are not live
    /// and that `record` lists.
    ///
    /// Without a record, copies of blocks before all others are left out: it is not known whether their messages were purged since.
    pub fn kept_blocks(
        &self,
        contents: &StreamContents,
        record: Option<&LostRecord>,
        dead: Vec<(u64, Runs)>,
    ) -> Result<Vec<KeptBlock>> {
        let mut kept: Vec<KeptBlock> =
            dead.into_iter().map(|(number, readable)| KeptBlock { number, name: String::new(), readable }).collect();
        let Some(place) = self.quarantine() else { return Ok(kept) };
        let numbers = contents.numbers();
        for entry in list_or_none(self.disk(), &place)? {
            let Some(name) = entry.name.strip_suffix(".json") else { continue };
            let Some(number) = name.split_once('-').and_then(|(number, _)| number.parse().ok()) else { continue };
            let lost = match record {
                Some(record) => record.sequences.clone(),
                None if numbers.first().is_none_or(|first| number < *first) => continue,
                None => {
                    let note = read_or_none(self.disk(), &place.join(&entry.name), NOTE_LEN_MAX)?.unwrap_or_default();
                    serde_json::from_slice::<Note>(&note).map(|note| note.lost_in_stream).unwrap_or_default()
                }
            };
            let lost = kept.iter().fold(lost, |lost, earlier| lost.except(&earlier.readable));
            if lost.is_empty() {
                continue;
            }
            let Some(block) = self.read_kept(name, number)? else { continue };
            let mut readable = self.messages_among(&block, &lost);
            if !readable.is_empty() && numbers.binary_search(&number).is_ok() {
                readable = readable.except(&self.messages_among(&self.read_block(number)?, &readable));
            }
            if !readable.is_empty() {
                kept.push(KeptBlock { number, name: name.to_owned(), readable });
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

    fn messages_among(&self, block: &BlockBytes, wanted: &Runs) -> Runs {
        let mut found = SequenceSet::new();
        block.walk(&self.hasher(block.number), |step| {
            if let Step::Message { record, .. } = step
                && wanted.contains(record.seq)
            {
                found.insert(record.seq);
            }
        });
        found.ranges().collect()
    }
}
