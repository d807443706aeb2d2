//! What stays in memory: windows, parts of maps and whole blocks, within one limit and only while they are used.
//!
//! Time is counted in uses. Three things always stay: what was used last, because its reader is about to look at it; what is
//! appended to, which may not be written yet; and blocks with messages in flight, whose times the state needs.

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
    /// The number and the length of the last block.
    tail: (u64, usize),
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
    /// Exists while a later sweep could drop something.
    sweep: Option<Box<Sweep>>,
}

impl CacheMemory {
    pub(super) fn new(budget: Option<&meter::Meter>) -> Box<Self> {
        let share = CacheShare::new(budget);
        Box::new(Self { len: 0, read_len: 0, overhead_len: 0, taken_len: 0, share, sweep: None })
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

    /// The bytes of the last block that are in memory for appends.
    fn appended_len(&self) -> usize {
        self.tail().map_or(0, |(_, content)| content.bytes().len())
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// The most that the cache may have now.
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
        // The shared count is written about once for each window.
        if B::IS_VOLATILE || (used ^ (used + len)) < self.config.window_len {
            return false;
        }
        self.report_share();
        // A gap that has no record must be within a block.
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
            self.evict(len_max / 4 * 3, 0);
        }
    }

    fn report_share(&mut self) {
        let room = self.catalog.tail().map_or(0, |(_, content)| content.capacity());
        let tail_len = self.catalog.appended_len().max(room.min(self.catalog.memory.taken_len));
        self.catalog.memory.share.set(self.catalog.memory.len + tail_len);
    }

    /// Drops what was last used before `time`, and then the oldest until `len_max` bytes are left. Returns the memory of a block.
    pub(super) fn evict(&mut self, len_max: usize, mut time: u64) -> Option<Vec<u8>> {
        if B::IS_VOLATILE {
            return None;
        }
        let last = self.catalog.last_index();
        let in_flight = self.ledger.first_in_flight().unwrap_or(u64::MAX);
        let mut uses = Vec::new();
        for (index, block) in self.catalog.blocks.iter().enumerate() {
            let content = block.content.as_ref().filter(|_| index < last);
            let used_at = if block.last.seq < in_flight { block.used_at } else { u64::MAX };
            uses.extend(content.map(|content| (used_at, content.memory_len())));
            uses.extend(block.windows.iter().flat_map(|windows| windows.uses()));
        }
        uses.sort_unstable();
        let mut total: usize = uses.iter().map(|(_, len)| len).sum();
        for (used_at, len) in uses.into_iter().filter(|(used_at, _)| *used_at < self.catalog.cache.uses) {
            if used_at < time || total > len_max {
                time = time.max(used_at + 1);
                total -= len;
            }
        }
        let mut buffer = None;
        for index in 0..=last {
            let Some(block) = self.catalog.blocks.get_mut(index) else { break };
            block.windows.take_if(|windows| windows.used_at < time);
            block.windows.iter_mut().for_each(|windows| windows.drop_before(time));
            if block.content.is_some() && index < last && block.last.seq < in_flight && block.used_at < time {
                buffer = self.unload(index);
            }
        }
        self.catalog.memory.len = total;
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
        let buffer = self.evict(if is_read { self.cache_len_max() } else { 0 }, 0);
        let share = self.appended_len_max();
        let mut blocks = self.catalog.blocks.iter_mut().rev();
        if let (Some(Block { content: Some(content), .. }), Some(full)) = (blocks.next(), blocks.next()) {
            // It gets as long as the last one, so it need not grow step by step.
            let len = full.raw_len.unwrap_or(0).min(self.config.block_len).min(share);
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
        let tail = self.catalog.blocks.back().map_or((0, 0), |block| (block.number, block.raw_len.unwrap_or(0)));
        let due = self.catalog.memory.sweep.take_if(|last| now < last.at || last.at + SWEEP_INTERVAL <= now);
        let is_quiet = due.as_ref().is_some_and(|last| tail < (last.tail.0, last.tail.1 + quiet_len));
        self.catalog.cache.uses += 1;
        self.evict(self.cache_len_max(), due.map_or(0, |last| last.uses));
        let drops_room = is_quiet || self.catalog.memory.share.is_exceeded();
        let kept_len = self.appended_len_max().min(if is_quiet { quiet_len } else { usize::MAX });
        if self.catalog.appended_len() > kept_len {
            self.unload_tail();
        } else if drops_room && let Some(content) = self.catalog.blocks.back_mut().and_then(Block::appended_mut) {
            content.shrink();
        }
        self.report_share();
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
        self.evict(0, self.catalog.cache.uses);
        self.catalog.blocks.iter_mut().for_each(|block| block.counted = None);
        self.catalog.cache.counts.clear();
        self.catalog.cache.purged = PurgedPrefixes::default();
        self.catalog.memory.sweep = None;
    }
}
