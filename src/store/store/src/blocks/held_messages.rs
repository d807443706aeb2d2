//! [`HeldMessages`]: the messages of a store at one moment, which a backup reads while the store continues.
//!
//! A removed message stays in its block until the block is rewritten or dropped. So a hold begins as a list of the live
//! sequences of each block. Just before the store rewrites or drops a listed block, it *keeps* the block for the hold: it
//! opens the file, whose bytes then outlive its name, or it copies the memory. The reader has each other block kept when
//! it gets there, reads it without the store, and releases it. It reads a file in pieces, since a backup on a slow line
//! would keep a whole block in memory for long, and many run at once.
//!
//! So a hold delays no removal, and a crash leaves nothing of it. If it keeps too much, it ends, and its reader fails.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use store_format::checksum::Hasher;
use store_format::sources::Sources;

use super::message_hold::{KeptBlock, ListedBlock, MemoryCount, MessageHold};
use super::{Backing, BlockStore, Content, Parsed};
use crate::error::{Error, Result};
use crate::file::{NextPiece, OpenBlock};
use crate::message::StoredMessage;
use crate::stream_store::StreamStore;

/// Calls its argument with the store, unless that has ended.
pub type StoreAccess<'a> = dyn FnMut(&mut dyn FnMut(&mut dyn StreamStore)) + 'a;

/// The durable messages of a store at one moment. Any thread can read them.
#[derive(Debug)]
pub struct HeldMessages {
    hold: Arc<Mutex<MessageHold>>,
    stream: String,
    /// The block that is being read or a piece of it, and the sequences of the block that are left.
    content: Content,
    seqs: VecDeque<u64>,
    /// The file of that block, and where its next piece begins; `None` once `content` has all that is left.
    rest: Option<(Box<OpenBlock>, NextPiece)>,
    /// The positions of sources, if the store knows all of them. They include the messages in flight.
    pub sources: Option<Sources>,
    /// With `sources`, the headers of the messages that were in flight, in order.
    pub later_headers: Vec<Vec<u8>>,
}

impl HeldMessages {
    /// Holds the messages that are durable now. It reads no block.
    pub(crate) fn of<B: Backing>(store: &mut BlockStore<B>) -> Result<Self> {
        store.check_complete()?;
        if store.is_applying() {
            // The log makes the messages of a replica durable, so they may not be in its file yet.
            store.flush()?;
        }
        let last_seq = store.visible_last();
        let catalog = &store.catalog;
        let mut hold = MessageHold::new(store.config.name.clone(), store.backing.location().cloned());
        for block in catalog.blocks().iter().filter(|block| !block.is_empty() && block.first.seq <= last_seq) {
            let last_seq = last_seq.min(block.last.seq);
            let listed = ListedBlock { first_seq: block.first.seq, last_seq, deleted: block.deleted.clone() };
            hold.blocks.insert(block.number, listed);
        }
        let sources = Some(store.sources()).filter(|it| it.stamp > catalog.last().seq && !it.entries.is_empty());
        let later_blocks = catalog.blocks().iter().filter(|block| sources.is_some() && block.last.seq > last_seq);
        let mut later_headers = Vec::new();
        for (_, content) in later_blocks.filter_map(|block| block.appended()) {
            let records = content.slots().filter(|slot| slot.seq > last_seq).filter_map(|slot| content.record(slot));
            later_headers.extend(records.map(|record| record.headers.to_vec()));
        }
        let hold = Arc::new(Mutex::new(hold));
        store.message_holds.add(&hold);
        let stream = store.config.name.clone();
        Ok(Self {
            hold,
            stream,
            content: Content::default(),
            seqs: VecDeque::new(),
            rest: None,
            sources,
            later_headers,
        })
    }

    /// Lets `count` know how many bytes the hold keeps of a store in memory. The hold ends when it returns false, and then drops it.
    pub fn count_memory(&self, count: impl FnMut(u64) -> bool + Send + 'static) {
        self.hold.lock().memory = Some(MemoryCount(Box::new(count)));
    }

    /// Returns the next message. Messages that were erased meanwhile, or are lost to damage, are left out.
    ///
    /// # Errors
    /// [`Error::Backup`] if the hold or the store has ended; [`Error::Missing`] for damage in a replica; the disk fails.
    pub fn next_message(&mut self, with_store: &mut StoreAccess<'_>) -> Result<Option<StoredMessage>> {
        loop {
            let Some(seq) = self.seqs.pop_front() else {
                if self.begin_block(with_store)? {
                    continue;
                }
                return Ok(None);
            };
            self.read_up_to(seq)?;
            self.rest.take_if(|_| self.seqs.is_empty());
            if self.hold.lock().erased.contains(seq) {
                continue;
            }
            if let Some(record) = self.content.slot(seq).and_then(|slot| self.content.record(slot)) {
                return Ok(Some(StoredMessage::from_record(&record)));
            }
            // The file is damaged. The store has the message in its cache, or finds the damage too and reports it.
            let mut loaded = Err(store_ended());
            with_store(&mut |store| loaded = store.load_seq(seq));
            if let Some(message) = loaded? {
                return Ok(Some(message));
            }
        }
    }

    /// Checks that the hold still has room, which other streams can take too. `lacks_space`: no disk space is to spare.
    ///
    /// # Errors
    /// [`Error::Backup`] if the hold has ended, now or earlier.
    pub fn check_room(&self, lacks_space: bool) -> Result<()> {
        let mut hold = self.hold.lock();
        hold.enforce_limits(lacks_space);
        hold.check()
    }

    /// Keeps the block that the reader needs next. A store that has replaced the held one keeps nothing.
    pub(crate) fn keep_next<B: Backing>(&self, store: &BlockStore<B>) {
        let is_held = store.message_holds.iter().any(|hold| Arc::ptr_eq(&hold, &self.hold));
        let mut hold = self.hold.lock();
        let index = hold.blocks.keys().next().and_then(|number| store.catalog.index_of(*number));
        if let Some(index) = index.filter(|_| is_held) {
            hold.keep(store.catalog.blocks(), index, &store.backing);
        }
    }

    /// Reads on until `content` has this sequence or a later one. At damage, or in a compressed block, it reads the whole block.
    fn read_up_to(&mut self, seq: u64) -> Result<()> {
        while let Some((file, next)) = &mut self.rest
            && self.content.slots().next_back().is_none_or(|last| last.seq < seq)
        {
            let records = file.read_records(next, std::mem::take(&mut self.content).into_bytes())?;
            if records.is_empty() {
                let hasher = Hasher::for_block(&self.stream, file.number());
                self.content = Parsed::from_bytes(file.read(records)?, &hasher).content;
                self.rest = None;
            } else {
                self.content = Content::verified(records);
            }
        }
        Ok(())
    }

    /// Takes the next block, and releases the previous one. Returns whether there is one.
    fn begin_block(&mut self, with_store: &mut StoreAccess<'_>) -> Result<bool> {
        self.content = Content::default();
        self.rest = None;
        with_store(&mut |store| store.keep_next_block(self));
        let mut hold = self.hold.lock();
        hold.check()?;
        let Some((number, listed)) = hold.blocks.pop_first() else { return Ok(false) };
        let kept = hold.kept.remove(&number).ok_or_else(store_ended)?;
        drop(hold);
        match kept {
            KeptBlock::Memory(content) => self.content = content,
            KeptBlock::File(file) => {
                let first = file.first_piece();
                self.rest = Some((file, first));
            }
        }
        let mut next = listed.first_seq;
        for (first, last) in listed.deleted.ranges().take_while(|(first, _)| *first <= listed.last_seq) {
            self.seqs.extend(next..first);
            next = next.max(last + 1);
        }
        self.seqs.extend(next..=listed.last_seq);
        Ok(true)
    }
}

fn store_ended() -> Error {
    Error::Backup(io::Error::other("the stream has ended on this server"))
}
