//! Storing messages, and the limits that refuse them.

use std::io::ErrorKind;

use clock::Timestamp;
use store_format::record::{
    RECORD_LEN_MAX, RECORD_LEN_MIN, Record, RecordKind, SEQUENCE_MAX, encoded_len, is_possible_subject,
};
use store_scan::block_scan::Edge;
use store_scan::consumer::Durability;

use super::enforcement::Enforcer;
use super::{Backing, BlockStore};
use crate::config::{Limits, Occupancy};
use crate::error::{Error, Result};
use crate::ledger::Position;
use crate::message::NewMessage;
use crate::placement::Placement;
use crate::replica_store::Ahead;
use crate::state::Appended;

/// Maximum number of block numbers to try if other files use them.
const TAKEN_MAX: u64 = 64;

impl<B: Backing> BlockStore<B> {
    /// Stores a message under the next sequence. Its time is `now`, or that of the message before if that is later.
    ///
    /// # Errors
    /// [`Error::Refused`] by a limit, [`Error::TooLarge`], [`Error::BadSubject`], a full disk, or a poisoned store.
    /// Nothing has changed then.
    pub fn append(&mut self, message: NewMessage<'_>, now: Timestamp) -> Result<Appended> {
        let seq = self.catalog.last().seq + 1;
        self.append_at(message, seq, now.max(self.catalog.last().time))
    }

    /// Stores a message under a given sequence and time, as a mirror or replica does. The sequence must be the next.
    ///
    /// # Errors
    /// As [`BlockStore::append`], and [`Error::OutOfOrder`].
    pub fn append_at(&mut self, message: NewMessage<'_>, seq: u64, timestamp: Timestamp) -> Result<Appended> {
        self.place(message, Placement { seq: Some(seq), time: timestamp, is_time_trusted: false, is_admitted: false })
    }

    /// As [`BlockStore::append_at`], as a stream has decided it.
    pub fn place(&mut self, message: NewMessage<'_>, placement: Placement) -> Result<Appended> {
        let seq = placement.seq.unwrap_or(self.catalog.last().seq + 1);
        let timestamp = placement.time;
        self.check_takes_in()?;
        Enforcer::of(self).check_room()?;
        if seq != self.catalog.last().seq + 1 || seq > SEQUENCE_MAX {
            return Err(Error::OutOfOrder { got: seq, last: self.catalog.last().seq });
        }
        let NewMessage { subject, headers, payload } = message;
        let record = Record { kind: RecordKind::Message, seq, timestamp, subject, headers, payload };
        let len = record.encoded_len();
        let is_applying = self.is_applying();
        // What a leader has accepted is stored.
        let refuses_new = self.config.limits.refuses_new && !is_applying && !placement.is_admitted;
        let limits = Limits { refuses_new, ..self.config.limits };
        self.admits(message, &limits, Ahead::default())?;
        let blocks_before = self.catalog.blocks().len();
        self.make_room(len)?;
        if self.config.allows_batches {
            let is_in_new_block = self.catalog.blocks().len() > blocks_before;
            self.prepare_batch_append(headers, seq, is_in_new_block)?;
        }
        let pushed = self.catalog.push_message(&self.config.name, &record);
        self.side.add(&record, pushed.has_ttl && self.config.allows_ttl);
        self.usage.stored(len as u64);
        let position = match B::IS_VOLATILE || is_applying {
            true => self.settle_at_once(subject, pushed.previous_seq)?,
            false => self.ledger.assign_message(seq, subject, len as u64, pushed.previous_seq),
        };
        Ok(Appended { seq, timestamp, position })
    }

    /// As [`BlockStore::append_at`] for any later sequence, in a store that is discarded if this fails.
    ///
    /// A gap between two messages of one block gets no record, as after a compaction. An old bucket has a gap before nearly
    /// every message, and would need much more space after a restore than before it.
    pub fn append_after_gap(&mut self, message: NewMessage<'_>, seq: u64, timestamp: Timestamp) -> Result<Appended> {
        let gap = seq.saturating_sub(self.catalog.last().seq + 1);
        let len = encoded_len(message.subject.len(), message.headers.len(), message.payload.len());
        let used = self.catalog.blocks().back().filter(|block| !block.is_empty()).and_then(|block| block.raw_len);
        if gap > 0 && seq <= SEQUENCE_MAX && used.is_some_and(|used| used + len <= self.config.block_len) {
            self.catalog.skip_to(Edge { seq: seq - 1, time: timestamp });
        } else {
            self.skip(gap, timestamp)?;
        }
        self.append_at(message, seq, timestamp)
    }

    /// Checks whether a message can be stored within `limits`, after the changes that are `ahead` of it.
    ///
    /// # Errors
    /// [`Error::Refused`] by a limit, [`Error::TooLarge`], [`Error::BadSubject`]; the disk fails.
    #[inline]
    pub fn admits(&mut self, message: NewMessage<'_>, limits: &Limits, ahead: Ahead) -> Result<()> {
        let NewMessage { subject, headers, payload } = message;
        let len = encoded_len(subject.len(), headers.len(), payload.len());
        let len_max = if B::IS_VOLATILE { self.config.record_len_max } else { RECORD_LEN_MAX };
        if len > len_max {
            return Err(Error::TooLarge { len, len_max });
        }
        if subject.len() > usize::from(u16::MAX) || subject.is_empty() || !is_possible_subject(subject) {
            return Err(Error::BadSubject);
        }
        if !limits.refuses_new {
            return Ok(());
        }
        let held = self.occupancy(subject);
        let occupancy = Occupancy {
            msgs: held.msgs.saturating_add_signed(ahead.msgs),
            bytes: held.bytes.saturating_add_signed(ahead.bytes),
            on_subject: held.on_subject.saturating_add_signed(ahead.on_subject),
        };
        limits.check(occupancy, headers, self.config.counted_len(message), || self.reader().first_len_on(subject))
    }

    /// Lets the last block take `len` more bytes, after the pending tombstones. What is in the way is kept for [`BlockStore::obstacle`].
    fn make_room(&mut self, len: usize) -> Result<()> {
        let len = if self.reader().is_tail_over_budget(len) { self.config.block_len.max(len) } else { len };
        let made = self.prepare_tail(len).and_then(|()| self.write_pending_tombstones());
        if let Err(Error::Disk(error)) = &made {
            self.pending.obstacle = Some(error.to_string());
        }
        made
    }

    /// Makes sure that the last block can take `len` more bytes, with a new block if need be.
    pub(super) fn prepare_tail(&mut self, len: usize) -> Result<()> {
        let index = self.catalog.last_index();
        self.reader().ensure_appendable()?;
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(()) };
        let used = block.raw_len.unwrap_or(0);
        let is_full = used > 0 && used.saturating_add(len) > self.config.block_len;
        let is_damaged = block.is_damaged;
        if !is_full {
            self.reader().reserve(len);
        }
        // Nothing is appended after damage. nats-server cuts a block at its first invalid record, and would drop the
        // new messages with it.
        if is_full || is_damaged { self.rotate() } else { Ok(()) }
    }

    /// Ends the last block, and begins the next one.
    ///
    /// The full block is written first. If a kill left records in the new block and none for the end of the old one, a start could not
    /// tell that gap from deleted messages.
    pub(super) fn rotate(&mut self) -> Result<()> {
        let Some(full) = self.catalog.blocks().back().map(|block| block.number) else { return Ok(()) };
        if let Err(error) = self.write_tail() {
            if error.is_disk_full() {
                // A start would take the part that has fitted for a torn message, or keep a message that is about to be rejected.
                // The next flush repeats the write, and also the cut if that fails now.
                let _ = self.backing.cut_to_written();
            }
            return Err(error);
        }
        if self.catalog.blocks().back().is_some_and(|block| block.end.is_some()) {
            // A full block needs a map of all its messages.
            self.ensure_loaded(self.catalog.last_index())?;
        }
        super::keep_tail_lengths(&self.catalog, &mut self.backing, true);
        let next = create_next(&mut self.backing, full + 1, self.config.durability == Durability::Written)?;
        self.catalog.add_block(next, &self.config, B::IS_VOLATILE);
        if !B::IS_VOLATILE {
            self.reader().make_room_for_block();
        }
        self.pending.unsealed.push_back(full);
        Ok(())
    }

    /// Writes what the last block holds beyond what was written of it.
    pub(super) fn write_tail(&mut self) -> Result<()> {
        if B::IS_VOLATILE {
            return Ok(());
        }
        let unwritten = self.catalog.unwritten_bytes(self.backing.written_len());
        self.backing.write(unwritten, self.config.durability == Durability::Written)
    }

    /// Uses up `count` sequences for messages that were never stored, as a mirror does for gaps of its origin.
    ///
    /// # Errors
    /// [`Error::OutOfOrder`] if sequences run out, a full disk, or a poisoned store. Nothing has changed then.
    pub fn skip(&mut self, count: u64, now: Timestamp) -> Result<Position> {
        self.check_takes_in()?;
        Enforcer::of(self).check_room()?;
        let to = self.catalog.last().seq.saturating_add(count);
        if to > SEQUENCE_MAX {
            return Err(Error::OutOfOrder { got: to, last: self.catalog.last().seq });
        }
        if count == 0 {
            return Ok(self.ledger.assigned());
        }
        self.make_room(RECORD_LEN_MIN)?;
        let edge = Edge { seq: to, time: now.max(self.catalog.last().time) };
        self.catalog.push_placeholder(&self.config.name, &Record::skip(to, edge.time));
        self.catalog.skip_to(edge);
        self.change()
    }

    /// Counts a change that stores no message.
    pub(super) fn change(&mut self) -> Result<Position> {
        let position = self.ledger.assign();
        if B::IS_VOLATILE || self.is_applying() {
            self.settle(position)?;
        }
        Ok(position)
    }
}

/// Makes a block with this number, or with a higher one if files that are none of ours have it. Returns the number.
fn create_next(backing: &mut impl Backing, first: u64, is_lazy: bool) -> Result<u64> {
    let is_taken = |error: &Error| {
        let Error::Disk(error) = error else { return false };
        matches!(error.source.kind(), ErrorKind::AlreadyExists | ErrorKind::IsADirectory)
    };
    for number in first..first + TAKEN_MAX {
        match backing.create_block(number, is_lazy) {
            Err(error) if is_taken(&error) => {}
            created => return created.map(|()| number),
        }
    }
    backing.create_block(first + TAKEN_MAX, is_lazy).map(|()| first + TAKEN_MAX)
}
