//! Damaged blocks that a server has set aside, and what can be had from them.
//!
//! The note beside a copy lists what the stream had lost then. A later version may read more of the block than the one that gave
//! it up.

use std::path::PathBuf;

use serde::Deserialize;
use store_format::SequenceSet;

use crate::block::BlockBytes;
use crate::block_scan::Step;
use crate::error::Result;
use crate::layout::{list_or_none, read_key_file, read_or_none};
use crate::paths::QUARANTINE;
use crate::stream::StreamReader;

/// Longer notes are none.
const NOTE_LEN_MAX: u64 = 64 << 20;

/// A block that was set aside, with messages that the stream lacks.
#[derive(Debug)]
pub struct KeptBlock {
    /// The name of its files, without their endings.
    pub name: String,
    pub block: BlockBytes,
    /// The messages that were lost with it and can be read.
    pub readable: SequenceSet,
}

#[derive(Deserialize)]
struct Note {
    #[serde(default)]
    lost_in_stream: Vec<(u64, u64)>,
}

impl StreamReader {
    /// Where damaged blocks are kept; `None` if there is no such place.
    pub fn quarantine(&self) -> Option<PathBuf> {
        Some(self.files().own_place()?.join(QUARANTINE))
    }

    /// The blocks that were set aside and hold messages that the stream has lost. Blocks before all others are left out:
    /// it is not known whether their messages were purged since.
    pub fn kept_blocks(&self) -> Result<Vec<KeptBlock>> {
        let Some(place) = self.quarantine() else { return Ok(Vec::new()) };
        let numbers = self.block_numbers()?;
        let mut kept = Vec::<KeptBlock>::new();
        for entry in list_or_none(self.disk(), &place)? {
            let Some(name) = entry.name.strip_suffix(".json") else { continue };
            let number = name.split_once('-').and_then(|(number, _)| number.parse::<u64>().ok());
            let Some(number) = number.filter(|number| numbers.first().is_some_and(|first| first <= number)) else {
                continue;
            };
            let note = read_or_none(self.disk(), &place.join(&entry.name), NOTE_LEN_MAX)?.unwrap_or_default();
            let Ok(note) = serde_json::from_slice::<Note>(&note) else { continue };
            let mut lost = SequenceSet::new();
            for (first, last) in note.lost_in_stream.iter() {
                lost.insert_range(*first, *last);
            }
            for earlier in &kept {
                for seq in earlier.readable.iter() {
                    lost.remove(seq);
                }
            }
            if lost.is_empty() {
                continue;
            }
            if numbers.binary_search(&number).is_ok() {
                self.each_message(&self.read_block(number)?, |seq| _ = lost.remove(seq));
            }
            let Some(block) = self.read_kept(name, number)? else { continue };
            let mut readable = SequenceSet::new();
            self.each_message(&block, |seq| {
                if lost.contains(seq) {
                    readable.insert(seq);
                }
            });
            if !readable.is_empty() {
                kept.push(KeptBlock { name: name.to_owned(), block, readable });
            }
        }
        Ok(kept)
    }

    /// The key file of a block that was set aside.
    pub fn kept_key(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let Some(place) = self.quarantine() else { return Ok(None) };
        read_key_file(self.disk(), &place.join(format!("{name}.key")))
    }

    fn each_message(&self, block: &BlockBytes, mut visit: impl FnMut(u64)) {
        block.walk(&self.hasher(block.number), |step| {
            if let Step::Message { record, .. } = step {
                visit(record.seq);
            }
        });
    }
}
