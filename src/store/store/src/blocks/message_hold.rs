//! [`MessageHold`]: the blocks that a store keeps for the reader of [`crate::HeldMessages`], and the limits on them.
//!
//! **Invariant:** code that rewrites or drops a block first calls `MessageHolds::keep`, because a backup may still need
//! it.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use store_format::SequenceSet;

use super::{Backing, Block, Content};
use crate::error::{Error, Result};
use crate::file::OpenBlock;
use crate::location::StoreLocation;

/// Counts the bytes that a hold keeps of a store in memory, and returns whether it may keep them.
pub(super) struct MemoryCount(pub(super) Box<dyn FnMut(u64) -> bool + Send>);

impl std::fmt::Debug for MemoryCount {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("MemoryCount")
    }
}

/// What the store and the reader share.
#[derive(Debug, Default)]
pub(super) struct MessageHold {
    /// The blocks that the reader has yet to begin, by number.
    pub(super) blocks: BTreeMap<u64, ListedBlock>,
    pub(super) kept: BTreeMap<u64, KeptBlock>,
    pub(super) erased: SequenceSet,
    pub(super) memory: Option<MemoryCount>,
    stream: String,
    /// `None` in memory.
    location: Option<StoreLocation>,
    /// Why the hold has ended.
    failure: Option<String>,
}

#[derive(Debug)]
pub(super) struct ListedBlock {
    pub(super) first_seq: u64,
    pub(super) last_seq: u64,
    pub(super) deleted: SequenceSet,
}

#[derive(Debug)]
pub(super) enum KeptBlock {
    File(Box<OpenBlock>),
    Memory(Content),
}

/// The holds on a store's messages, including some that have been dropped.
#[derive(Debug, Default)]
pub(super) struct MessageHolds(Vec<Weak<Mutex<MessageHold>>>);

impl MessageHold {
    pub(super) fn new(stream: String, location: Option<StoreLocation>) -> Self {
        Self { stream, location, ..Self::default() }
    }

    /// Whether the reader still needs the store's own copy of a block.
    fn depends_on(&self, number: u64) -> bool {
        self.blocks.contains_key(&number) && !self.kept.contains_key(&number)
    }

    /// Keeps a block if the reader still needs it. Returns whether the hold has grown.
    pub(super) fn keep(&mut self, blocks: &VecDeque<Block>, index: usize, backing: &impl Backing) -> bool {
        let Some(block) = blocks.get(index).filter(|block| self.depends_on(block.number)) else { return false };
        let written_len = (index + 1 == blocks.len()).then(|| backing.written_len());
        let kept = match &self.location {
            None => KeptBlock::Memory(block.content.clone().unwrap_or_default()),
            Some(location) => match OpenBlock::open(location, &self.stream, block.number, written_len) {
                Ok(file) => KeptBlock::File(Box::new(file)),
                Err(error) => {
                    self.end(error.to_string());
                    return false;
                }
            },
        };
        self.kept.insert(block.number, kept);
        true
    }

    /// Ends a hold that keeps too much. On disk, it may take half of the space that would be free without it.
    pub(super) fn enforce_limits(&mut self, lacks_space: bool) {
        let len = |kept: &KeptBlock| match kept {
            KeptBlock::File(file) => file.len() as u64,
            KeptBlock::Memory(content) => content.memory_len() as u64,
        };
        let bytes: u64 = self.kept.values().map(len).sum();
        let has_memory = self.location.is_some() || self.memory.as_mut().is_none_or(|count| count.0(bytes));
        if self.kept.is_empty() {
            return;
        }
        let is_short = |it: &StoreLocation| lacks_space || it.disk.free_bytes(&it.dir).is_some_and(|free| free < bytes);
        let needed = match &self.location {
            None if !has_memory => "memory",
            Some(it) if self.kept.len() > it.disk.open_files().reserve() / 2 => "open files",
            Some(it) if is_short(it) => "disk space",
            None | Some(_) => return,
        };
        self.end(format!("the server lacks the {needed} to keep the messages that have left the stream meanwhile"));
    }

    fn end(&mut self, reason: String) {
        self.blocks.clear();
        self.kept.clear();
        self.memory = None;
        self.failure.get_or_insert(reason);
    }

    pub(super) fn check(&self) -> Result<()> {
        debug_assert!(self.kept.keys().all(|number| self.blocks.contains_key(number)), "only listed blocks are kept");
        debug_assert!(self.failure.is_none() || self.blocks.is_empty(), "a hold that has ended needs no block");
        self.failure.as_deref().map_or(Ok(()), |reason| Err(Error::Backup(io::Error::other(reason))))
    }
}

impl MessageHolds {
    pub(super) fn add(&mut self, hold: &Arc<Mutex<MessageHold>>) {
        self.0.retain(|hold| hold.strong_count() > 0);
        self.0.push(Arc::downgrade(hold));
    }

    /// Keeps the block at this index for the holds that need it. Due before it loses records, other than by an erasure.
    pub(super) fn keep(&self, blocks: &VecDeque<Block>, index: usize, backing: &impl Backing) {
        for hold in self.iter() {
            let mut hold = hold.lock();
            if hold.keep(blocks, index, backing) {
                hold.enforce_limits(false);
            }
            assert!(
                blocks.get(index).is_none_or(|block| !hold.depends_on(block.number)),
                "a hold keeps a block or ends before the block loses records"
            );
        }
    }

    /// Lets no reader return this message from now on. Due before its record is overwritten.
    pub(super) fn erase(&self, seq: u64) {
        for hold in self.iter() {
            hold.lock().erased.insert(seq);
        }
    }

    /// Ends all holds, because sequences and the numbers of blocks are about to be used again.
    pub(super) fn end(&self) {
        for hold in self.iter() {
            hold.lock().end("the stream was truncated".to_owned());
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Arc<Mutex<MessageHold>>> {
        self.0.iter().filter_map(Weak::upgrade)
    }
}
