//! What stays in memory: windows, parts of maps and whole blocks, within one limit and only while they are used.
//!
//! Time is counted in uses: each read advances a counter, and stamps what it has used. An eviction finds a [`Cutoff`], and drops
//! what has an earlier stamp.
//!
//! | Occasion | What goes | Otherwise |
//! |---|---|---|
//! | a read passes the limit | the oldest | one consumer would bring the whole stream into memory |
//! | a window is read in a first [`Pass`] | the windows far behind it | a replay would fill the cache with what is never read again |
//! | a block is full | the oldest; all if nothing was read | a stream without readers would fill its cache |
//! | maintenance | also what was unused since the last [`Sweep`] | a burst would keep its memory |
//! | the stream is idle | all but a short end of the last block | each of many streams would keep a block |
//!
//! Three things stay even above the limit:
//!
//! - What was used last. Its reader is about to look at it, and would not find its message.
//! - The last block, the *tail*. It may have the only copy of messages that are not written yet, so `evict` leaves it to
//!   `unload_tail`, which checks that.
//! - Blocks with messages in flight. The state needs their times, and cannot read a file.

use std::time::Duration;

use clock::Timestamp;

use super::steps::PurgedPrefixes;
use super::{Catalog, MessageReader};
use crate::blocks::{Backing, Block, keep_tail_lengths};
use crate::cache_share::CacheShare;

/// What has not been used for so long may be dropped.
const SWEEP_INTERVAL: Duration = Duration::from_secs(5);
/// A quiet stream keeps so many windows of its last block. Dropping them takes a read of that block, for its map.
const QUIET_WINDOWS_MAX: usize = 8;
/// However many streams share the budget, each keeps so many windows of its last block.
const APPENDED_WINDOWS_MIN: usize = 3;
/// So many full windows stay behind a reader in a first [`Pass`], for redeliveries and for the removals after acknowledgements.
/// That is 3 MiB, or the default `max_ack_pending` of 1,000 with messages of 3 KiB.
const PASSED_WINDOWS_MAX: usize = 24;
/// The least that can be read is this part of a window.
const SPANS_PER_WINDOW: usize = 32;

/// What the owner of a store needs to know of its cache.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CacheState {
    /// About how many bytes the store has read since it was opened.
    pub read_len: u64,
    /// When maintenance could free memory.
    pub sweep_at: Option<Timestamp>,
}

/// Estimates of what a store holds in memory and cannot evict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoreMemory {
    /// The blocks of a store in memory, including the records of removed messages.
    pub message_bytes: u64,
    /// What it knows of subjects and blocks.
    pub index_bytes: u64,
    /// Messages that wait for a sync or a quorum.
    pub unsynced_bytes: u64,
}

/// The state at the last sweep.
#[derive(Debug)]
struct Sweep {
    at: Timestamp,
    uses: u64,
    tail: TailEnd,
}

/// Where the next message is appended. Later places compare as greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct TailEnd {
    block: u64,
    len: usize,
}

/// How much was appended between two sweeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Appends {
    /// Less than [`QUIET_WINDOWS_MAX`] windows, to the same block.
    Quiet,
    /// More, or no whole interval has been observed.
    Busy,
}

/// Whether the windows that a reader has passed are worth keeping. An empty cache begins with a first pass.
#[derive(Clone, Copy, Debug)]
enum Pass {
    /// They are dropped. No read has missed one of them, and none had a sequence above `dropped_to`.
    First { dropped_to: u64 },
    /// A read has gone back, so they stay up to the limit of the cache.
    Repeated,
}

/// What an eviction drops, of that which may go.
#[derive(Clone, Copy, Debug)]
pub(super) enum Evict {
    /// The oldest, until at most this number of bytes is left.
    DownTo(usize),
    /// What was last used before `since`, and then the oldest down to `len_max` bytes.
    Unused { since: u64, len_max: usize },
}

/// The result of planning an eviction.
struct Cutoff {
    /// What was last used before this goes.
    time: u64,
    kept_len: usize,
}

/// The time of use that keeps a block from every eviction.
const PINNED: u64 = u64::MAX;

impl Cutoff {
    /// `uses` has the time of the last use and the length of everything in the cache. What was used `now` stays.
    fn find(mut uses: Vec<(u64, usize)>, what: Evict, now: u64) -> Self {
        let (mut time, len_max) = match what {
            Evict::DownTo(len_max) => (0, len_max),
            Evict::Unused { since, len_max } => (since, len_max),
        };
        uses.sort_unstable();
        let mut kept_len: usize = uses.iter().map(|(_, len)| len).sum();
        for &(used_at, len) in uses.iter().filter(|(used_at, _)| *used_at < now) {
            // Things with the same time go together, so all of them are subtracted, even below the limit.
            if used_at < time || kept_len > len_max {
                time = time.max(used_at + 1);
                kept_len -= len;
            }
        }
        debug_assert_eq!(
            kept_len,
            uses.iter().filter(|(used_at, _)| *used_at >= time.min(now)).map(|(_, len)| len).sum::<usize>(),
            "the budget counts exactly what stays"
        );
        Self { time, kept_len }
    }
}

/// What the cache of a store takes.
#[derive(Debug)]
pub(super) struct CacheMemory {
    /// The bytes of windows, maps and full blocks, as of the last eviction and the reads since.
    pub(super) len: usize,
    pub(super) read_len: u64,
    /// In memory: what the blocks took beyond their live messages at the last count.
    overhead_len: u64,
    /// The room that the last block began with. It is resident, however little of it is used.
    taken_len: usize,
    share: CacheShare,
    pass: Pass,
    /// Exists while a later sweep could drop something.
    sweep: Option<Box<Sweep>>,
}

impl CacheMemory {
    pub(super) fn new(budget: Option<&meter::Meter>) -> Box<Self> {
        let share = CacheShare::new(budget);
        let pass = Pass::First { dropped_to: 0 };
        Box::new(Self { len: 0, read_len: 0, overhead_len: 0, taken_len: 0, share, pass, sweep: None })
    }
}

impl Catalog {
    #[inline]
    pub(crate) fn cache_state(&self) -> CacheState {
        let sweep_at = self.memory.sweep.as_ref().map(|sweep| sweep.at + SWEEP_INTERVAL);
        CacheState { read_len: self.memory.read_len, sweep_at }
    }

    #[inline]
    pub(crate) fn held_memory(&self, is_volatile: bool) -> StoreMemory {
        // Blocks that are mostly dead are rewritten, so more than this is only a count from before a purge.
        let message_bytes = if is_volatile { self.bytes + self.memory.overhead_len.min(2 * self.bytes) } else { 0 };
        let index_bytes = (self.subjects.memory_len() + self.blocks.capacity() * size_of::<Block>()) as u64;
        StoreMemory { message_bytes, index_bytes, unsynced_bytes: 0 }
    }

    pub(super) fn count_overhead(&mut self) {
        let contents = self.blocks.iter().filter_map(|block| block.content.as_ref());
        self.memory.overhead_len = contents.map(|it| it.memory_len() as u64).sum::<u64>().saturating_sub(self.bytes);
    }

    /// In a first [`Pass`], drops the windows far behind the one that was just read for `seq` from the block at `index`.
    pub(super) fn drop_passed(&mut self, index: usize, seq: u64, window_len: usize) {
        let Pass::First { mut dropped_to } = self.memory.pass else { return };
        if seq <= dropped_to {
            self.memory.pass = Pass::Repeated;
            return;
        }
        let mut room = PASSED_WINDOWS_MAX.saturating_mul(window_len);
        for block in self.blocks.range_mut(index.saturating_sub(1)..=index).rev() {
            let Some(windows) = &mut block.windows else { continue };
            for window in windows.take_passed(seq, &mut room) {
                dropped_to = dropped_to.max(window.piece().to);
                self.memory.len = self.memory.len.saturating_sub(window.memory_len());
            }
        }
        self.memory.pass = Pass::First { dropped_to };
    }

    /// The bytes of the last block that are in memory for appends.
    fn appended_len(&self) -> usize {
        self.tail().map_or(0, |(_, content)| content.bytes().len())
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// The most that the cache may have now.
    ///
    /// The tail takes at most half of the share from it. Otherwise publishers would leave consumers no cache.
    pub(super) fn cache_len_max(&self) -> usize {
        let share = self.catalog.memory.share.len_max();
        self.config.cache_len_max.min(share.saturating_sub(self.catalog.appended_len()).max(share / 2))
    }

    fn appended_len_max(&self) -> usize {
        self.catalog.memory.share.len_max().max(APPENDED_WINDOWS_MIN * self.config.window_len)
    }

    /// Reserves memory for `len` more bytes in the last block.
    #[inline]
    pub(crate) fn reserve(&mut self, len: usize) {
        let Some((_, content)) = self.catalog.tail() else { return };
        let used = content.bytes().len();
        if content.capacity() - used >= len {
            return;
        }
        // A block cannot end at every message, so it may outgrow its share.
        let share = if B::IS_VOLATILE { usize::MAX } else { self.appended_len_max().max(used + used / 4) };
        if let Some(content) = self.catalog.blocks.back_mut().and_then(Block::appended_mut) {
            content.make_room(len, self.config.block_len.min(share));
        }
    }

    /// Whether the last block should end before `len` more bytes, although it is not full.
    ///
    /// A busy stream always has messages in flight, so its last block stays in memory. A hundred such streams would take 800 MiB.
    #[inline]
    pub(crate) fn is_tail_over_budget(&mut self, len: usize) -> bool {
        let used = self.catalog.appended_len();
        // All streams share the count, so it is written only about once for each window: when a high bit of the length changes.
        let is_in_same_window = (used ^ (used + len)) < self.config.window_len;
        if B::IS_VOLATILE || is_in_same_window {
            return false;
        }
        self.report_share();
        // A gap that has no record must be within a block, so a block may only end with the record of the last sequence.
        let last = self.catalog.tail().and_then(|(_, content)| content.slots().next_back());
        used + len + self.config.window_len > self.appended_len_max()
            && last.is_some_and(|slot| slot.seq == self.catalog.last.seq)
    }

    /// Counts a window or a part of a map that has entered the cache.
    pub(super) fn record_read(&mut self, len: usize) {
        self.catalog.memory.read_len += len as u64;
        self.catalog.memory.len += len;
        self.report_share();
        let len_max = self.cache_len_max();
        if self.catalog.memory.len > len_max {
            // An eviction looks at all blocks, so it makes room for many windows.
            self.evict(Evict::DownTo(len_max / 4 * 3));
        }
    }

    /// Counts the cache and the tail in the budget. Spare room of the tail counts only as far as it is resident.
    fn report_share(&mut self) {
        let room = self.catalog.tail().map_or(0, |(_, content)| content.capacity());
        let tail_len = self.catalog.appended_len().max(room.min(self.catalog.memory.taken_len));
        self.catalog.memory.share.set(self.catalog.memory.len + tail_len);
    }

    /// Drops windows, parts of maps and full blocks. Returns the memory of one such block, for reuse.
    pub(super) fn evict(&mut self, what: Evict) -> Option<Vec<u8>> {
        if B::IS_VOLATILE {
            return None;
        }
        let last = self.catalog.last_index();
        let in_flight = self.ledger.first_in_flight().unwrap_or(u64::MAX);
        let mut uses = Vec::new();
        for (index, block) in self.catalog.blocks.iter().enumerate() {
            let content = block.content.as_ref().filter(|_| index < last);
            let used_at = if block.last.seq < in_flight { block.used_at } else { PINNED };
            uses.extend(content.map(|content| (used_at, content.memory_len())));
            uses.extend(block.windows.iter().flat_map(|windows| windows.uses()));
        }
        let Cutoff { time, kept_len } = Cutoff::find(uses, what, self.catalog.cache.uses);
        let mut buffer = None;
        for index in 0..=last {
            let Some(block) = self.catalog.blocks.get_mut(index) else { break };
            block.windows.take_if(|windows| windows.used_at < time);
            if let Some(windows) = &mut block.windows {
                windows.drop_before(time);
            }
            if block.content.is_some() && index < last && block.last.seq < in_flight && block.used_at < time {
                buffer = self.unload(index);
            }
        }
        self.catalog.memory.len = kept_len;
        if kept_len == 0 {
            self.catalog.memory.pass = Pass::First { dropped_to: 0 };
        }
        self.report_share();
        buffer
    }

    /// Drops the content of a block that is written, and leaves a map for later reads. Returns its memory.
    pub(super) fn unload(&mut self, index: usize) -> Option<Vec<u8>> {
        self.write_map(index);
        let is_full = index < self.catalog.last_index();
        let block = self.catalog.blocks.get_mut(index)?;
        if is_full {
            return block.unload();
        }
        // Appends to a long tail continue in an end of their own. Otherwise the next one would read the whole block again.
        let written_len = self.backing.written_len();
        let is_long = |plain: &&[u8]| plain.len() == written_len && written_len > self.config.window_len;
        if let Some(plain) = block.intact_bytes().filter(is_long) {
            self.backing.keep_tail_lengths(0, plain, true);
            block.begin_end();
        }
        block.content = None;
        None
    }

    /// A block that fits into one window needs no map.
    fn write_map(&mut self, index: usize) {
        let Some(block) = self.catalog.blocks.get_mut(index).filter(|it| !it.is_damaged && !it.is_empty()) else {
            return;
        };
        let content = block.content.as_ref().filter(|content| content.bytes().len() > self.config.window_len);
        if let Some((content, mut files)) = content.zip(self.backing.maps()) {
            let span_len = self.config.window_len / SPANS_PER_WINDOW;
            block.is_mapped = files.renew(block.number, content.bytes(), |key| content.encode_map(span_len, key));
            let unmapped = files.unwritten(block.number).map(|_| block.number);
            // Any change allocates the record of losses.
            if self.lost.unmapped_block != unmapped {
                self.lost.unmapped_block = unmapped;
            }
        }
    }

    /// Writes the maps of the blocks that are in memory, for the next start.
    pub(crate) fn write_maps(&mut self) {
        (0..self.catalog.blocks.len()).for_each(|index| self.write_map(index));
    }

    /// Evicts after a block has become full, and gives the new one its memory.
    pub(crate) fn make_room_for_block(&mut self) {
        let cache = &mut self.catalog.cache;
        cache.uses += 1;
        // A stream that was not read while the block filled up needs no cache.
        let is_read = std::mem::take(&mut cache.is_read);
        let len_max = if is_read { self.cache_len_max() } else { 0 };
        let buffer = self.evict(Evict::DownTo(len_max));
        let share = self.appended_len_max();
        let mut blocks = self.catalog.blocks.iter_mut().rev();
        if let (Some(Block { content: Some(content), .. }), Some(full)) = (blocks.next(), blocks.next()) {
            // It gets as long as the last one, so it need not grow step by step.
            let len = full.raw_len.unwrap_or(0).min(self.config.block_len).min(share);
            // A much larger buffer would stay resident without being used.
            content.take_buffer(buffer.filter(|it| it.capacity() <= share.min(2 * len)).unwrap_or_default(), len);
            self.catalog.memory.taken_len = content.capacity();
        }
        self.report_share();
    }

    /// Drops what is above this store's share, and from time to time what was not used.
    pub(crate) fn sweep(&mut self, now: Timestamp) {
        if B::IS_VOLATILE {
            return self.catalog.count_overhead();
        }
        let quiet_len = QUIET_WINDOWS_MAX * self.config.window_len;
        let end_of = |block: &Block| TailEnd { block: block.number, len: block.raw_len.unwrap_or(0) };
        let tail = self.catalog.blocks.back().map(end_of).unwrap_or_default();
        // A clock that was set back ends the interval too. Otherwise nothing unused would go until it has caught up.
        let due = self.catalog.memory.sweep.take_if(|last| now < last.at || last.at + SWEEP_INTERVAL <= now);
        let appends = match &due {
            Some(last) if tail < (TailEnd { len: last.tail.len + quiet_len, ..last.tail }) => Appends::Quiet,
            Some(_) | None => Appends::Busy,
        };

        // No reader is at work, so what was used last may go too.
        self.catalog.cache.uses += 1;
        let len_max = self.cache_len_max();
        self.evict(match due {
            Some(last) => Evict::Unused { since: last.uses, len_max },
            None => Evict::DownTo(len_max),
        });

        // A busy stream keeps its tail and its spare room while the budget allows, because it would allocate them again at once.
        let drops_room = appends == Appends::Quiet || self.catalog.memory.share.is_exceeded();
        let kept_len = match appends {
            Appends::Quiet => self.appended_len_max().min(quiet_len),
            Appends::Busy => self.appended_len_max(),
        };
        if self.catalog.appended_len() > kept_len {
            self.unload_tail();
        } else if drops_room && let Some(content) = self.catalog.blocks.back_mut().and_then(Block::appended_mut) {
            content.shrink();
        }
        self.report_share();

        // A stream with nothing left to drop needs no further sweep, and must not be woken for one.
        let tail_len = self.catalog.tail().map_or(0, |(_, content)| content.capacity());
        if self.catalog.memory.len > 0 || tail_len > quiet_len {
            let uses = self.catalog.cache.uses;
            self.catalog.memory.sweep.get_or_insert_with(|| Box::new(Sweep { at: now, uses, tail }));
        }
    }

    /// Drops what is in memory of the last block, if it is durable.
    pub(super) fn unload_tail(&mut self) {
        let last = self.catalog.last_index();
        let is_written = self.catalog.blocks.back().and_then(|block| block.raw_len) == Some(self.backing.written_len());
        // A failed read is recorded, and leaves the end as it is.
        if is_written && self.ledger.first_in_flight().is_none() && self.load(last).is_ok() {
            self.unload(last);
        }
    }

    /// Drops everything that can be read again, except a short end of the last block.
    pub(crate) fn drop_all(&mut self) {
        keep_tail_lengths(self.catalog, self.backing, false);
        if self.catalog.tail().is_some_and(|(offset, it)| offset == 0 || it.bytes().len() > self.config.window_len / 4)
        {
            self.unload_tail();
        }
        self.catalog.cache.uses += 1;
        self.evict(Evict::Unused { since: self.catalog.cache.uses, len_max: 0 });
        self.catalog.blocks.iter_mut().for_each(|block| block.counted = None);
        self.catalog.cache.counts.clear();
        self.catalog.cache.expansions = None;
        self.catalog.cache.purged = PurgedPrefixes::default();
        self.catalog.memory.sweep = None;
    }
}
