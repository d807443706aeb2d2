//! [`Catalog`]: which messages a store has, in which blocks, and on which subjects.
//!
//! The blocks, the totals and the index of subjects describe the same messages three times. If one changed without the others,
//! limits would remove the wrong messages and `index.db` would record a state that the blocks contradict. So only this module
//! changes them: `change` for writes, and [`MessageReader`] when a read finds damage. It changes no block on disk.

mod change;
mod count;
mod eviction;
mod expansion;
mod filter_counts;
pub(crate) mod lasts;
mod mapped;
mod query;
mod reader;
mod steps;
mod wanted;

use std::collections::VecDeque;

use clock::Timestamp;
use store_format::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use store_format::index::{Index, IndexSubjects};
use store_format::record::{Record, RecordKind};
use store_scan::block_scan::Edge;
use store_scan::filter::Filter;

use super::{Block, Content};
use crate::config::StoreConfig;
use crate::ledger::Ledger;
use crate::per_subject::SubjectIndex;
use crate::state::StreamState;

pub use count::CountSteps;
pub use eviction::{CacheState, StoreMemory};
pub use reader::MessageReader;
pub(super) use steps::tombstones_len;
pub use steps::{STEP_LEN, Searched};

/// The messages of a store, durable or not.
#[derive(Debug)]
pub(crate) struct Catalog {
    /// Ascending by number and by sequence. It is never empty, and records are appended to the last one.
    blocks: VecDeque<Block>,
    last: Edge,
    msgs: u64,
    bytes: u64,
    /// How many messages have headers. It is right only in memory, where no message leaves unread.
    with_headers: u64,
    subjects: SubjectIndex,
    /// The hasher of the last block's records, with its number.
    tail_hasher: (u64, Hasher),
    cache: Cache,
    memory: Box<eviction::CacheMemory>,
}

/// Records which blocks are in use, and keeps the results of recent reads.
#[derive(Debug, Default)]
struct Cache {
    /// Counts uses of contents, to drop the one that was not used for longest.
    uses: u64,
    /// Whether the subjects must be counted again, because damage has taken messages whose subjects are unknown.
    needs_recount: bool,
    /// Whether there was a search or a removal since the last block was added.
    is_read: bool,
    /// The index of the block that was read last. The next message is mostly in the same one.
    block_read: usize,
    /// The matches of recent filters, per block.
    counts: filter_counts::FilterCounts,
    /// Most streams never need it.
    expansions: Option<Box<expansion::Expansions>>,
    purged: steps::PurgedPrefixes,
    /// The subject of the message that was taken out last.
    subject: Vec<u8>,
}

impl Cache {
    /// Forgets what was found under sequences that are about to be given out again.
    fn forget_sequences(&mut self) {
        self.counts.clear();
        self.expansions = None;
        self.purged = steps::PurgedPrefixes::default();
    }
}

impl Catalog {
    /// The catalog of at least one block. `needs_recount`: `subjects` may count messages that no longer exist.
    pub(super) fn new(
        config: &StoreConfig,
        blocks: VecDeque<Block>,
        last: Edge,
        subjects: SubjectIndex,
        needs_recount: bool,
    ) -> Self {
        let msgs = blocks.iter().map(Block::msgs).sum();
        let bytes = blocks.iter().map(|block| block.bytes).sum();
        let tail = blocks.back().map_or(0, |block| block.number);
        let tail_hasher = (tail, Hasher::for_block(&config.name, tail));
        let with_headers = blocks.iter().map(Block::unsummed_with_headers).sum();
        Self {
            blocks,
            last,
            msgs,
            bytes,
            with_headers,
            subjects,
            tail_hasher,
            memory: eviction::CacheMemory::new(config.cache_budget.as_ref()),
            cache: Cache { needs_recount, ..Cache::default() },
        }
    }

    pub(crate) fn blocks(&self) -> &VecDeque<Block> {
        &self.blocks
    }

    /// The highest sequence that was ever used.
    pub(crate) fn last(&self) -> Edge {
        self.last
    }

    pub(crate) fn msgs(&self) -> u64 {
        self.msgs
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// See [`StoreConfig::counted_len`].
    #[inline]
    pub(crate) fn counted_bytes(&self, config: &StoreConfig) -> u64 {
        config.counted_bytes(self.bytes, self.msgs, self.with_headers)
    }

    pub(crate) fn subjects(&self) -> &SubjectIndex {
        &self.subjects
    }

    /// The subject of the message that [`MessageReader::take_out`] has returned last.
    pub(crate) fn removed_subject(&self) -> &[u8] {
        &self.cache.subject
    }

    /// The index of the last block, which is also the number of full ones.
    pub(crate) fn last_index(&self) -> usize {
        self.blocks.len() - 1
    }

    /// The index of the block with this number.
    pub(crate) fn index_of(&self, number: u64) -> Option<usize> {
        self.blocks.binary_search_by_key(&number, |block| block.number).ok()
    }

    /// See [`Block::appended`], of the last block.
    #[inline]
    pub(crate) fn tail(&self) -> Option<(usize, &Content)> {
        self.blocks.back()?.appended()
    }

    /// The bytes of the last block after the first `written` ones. What is not in memory has been written.
    #[inline]
    pub(crate) fn unwritten_bytes(&self, written: usize) -> &[u8] {
        self.tail()
            .and_then(|(offset, content)| content.bytes().get(written.checked_sub(offset)?..))
            .unwrap_or_default()
    }

    /// The highest durable sequence.
    pub(crate) fn visible_last(&self, ledger: &Ledger) -> u64 {
        ledger.first_in_flight().map_or(self.last.seq, |seq| seq - 1)
    }

    /// The first durable message, or the place behind the last one; and the last durable sequence. If that has no record, it has
    /// the time of the last message.
    pub(crate) fn visible_edges(&self, ledger: &Ledger) -> (Edge, Edge) {
        let seq = self.visible_last(ledger);
        let time = if seq == self.last.seq { None } else { self.loaded_time(seq) };
        let first = self.first();
        let first = if first.seq > seq { Edge { seq: seq + 1, ..Edge::default() } } else { first };
        (first, Edge { seq, time: time.unwrap_or(self.last.time) })
    }

    /// The first live message, or the place behind the last one.
    pub(crate) fn first(&self) -> Edge {
        let behind = Edge { seq: self.last.seq + 1, time: Timestamp::EPOCH };
        self.blocks.iter().find(|block| !block.is_empty()).map_or(behind, |block| block.first)
    }

    /// The block that accounts for a sequence.
    #[inline]
    pub(crate) fn block_index(&self, seq: u64) -> Option<usize> {
        let ends_before = |index| self.blocks.get(index).map(|block: &Block| block.last.seq < seq);
        let guess = self.cache.block_read;
        if ends_before(guess) == Some(false) && (guess == 0 || ends_before(guess - 1) == Some(true)) {
            return Some(guess);
        }
        let index = self.blocks.partition_point(|block| block.last.seq < seq);
        (index < self.blocks.len()).then_some(index)
    }

    /// The block that holds a live message, as far as is known without reading it.
    pub(crate) fn live_index(&self, seq: u64) -> Option<usize> {
        self.block_index(seq).filter(|index| self.blocks.get(*index).is_some_and(|block| block.is_live(seq)))
    }

    /// Whether the catalog has a message with this sequence.
    pub(crate) fn is_live(&self, seq: u64) -> bool {
        let block = self.block_index(seq).and_then(|index| self.blocks.get(index));
        block.is_some_and(|block| block.is_live(seq))
    }

    /// See [`crate::StreamStore::memory_end`].
    pub(crate) fn memory_end(&self, seq: u64) -> Option<u64> {
        let Some(index) = self.block_index(seq) else { return Some(u64::MAX) };
        // Any read would count the subjects again.
        let block = self.blocks.get(index).filter(|_| !self.cache.needs_recount)?;
        let to = block.piece(seq)?.to;
        Some(if index == self.last_index() { to } else { to.min(block.last.seq) })
    }

    /// See [`crate::StreamStore::next_stored_by`].
    pub(crate) fn next_stored_by(&self, filters: &[Filter], from: u64) -> Option<(u64, Timestamp)> {
        let start = self.next_live_seq(from)?;
        let block = self.blocks.get(self.block_index(start)?)?;
        if let Some(piece) = block.piece(start)
            && let Some(seq) = piece.content.first_match(filters, start, piece.to, &block.deleted)
        {
            return Some((seq, piece.content.time_of(seq)?));
        }
        if filters.is_empty() {
            return Some((start, if start == block.first.seq { block.first.time } else { block.last.time }));
        }
        // The match can be in any later block. The last message is the one that a limit removes last.
        let last = self.last();
        Some((last.seq, last.time))
    }

    pub(crate) fn edge_before(&self, index: usize) -> Edge {
        index.checked_sub(1).and_then(|before| self.blocks.get(before)).map(|block| block.last).unwrap_or_default()
    }

    /// The numbers of the blocks that end after `seq`, the last one first.
    pub(crate) fn last_blocks_after(&self, seq: u64) -> impl Iterator<Item = u64> + '_ {
        self.blocks.iter().rev().take_while(move |block| block.last.seq > seq).map(|block| block.number)
    }

    /// The first live sequence from one on, without reading a block.
    pub(crate) fn next_live_seq(&self, from: u64) -> Option<u64> {
        let start = self.block_index(from)?;
        self.blocks.iter().skip(start).find_map(|block| block.next_live(from))
    }

    /// The block in which a search of `from..=to` begins. If that of `from` is being read, it is worth a look before
    /// all matching subjects are.
    #[inline]
    pub(crate) fn first_block_with(&self, filters: &[Filter], from: u64, to: u64) -> Option<usize> {
        let index = self.block_index(from.max(1)).filter(|_| from <= to)?;
        let block = self.blocks.get(index).filter(|block| block.first.seq <= to)?;
        let is_in_use = block.piece(from).is_some() || (block.windows.is_some() && from > block.first.seq);
        if is_in_use { Some(index) } else { self.next_block_with(filters, index, to) }
    }

    /// The first block from `index` on that may hold a match up to sequence `to`, as far as is known without reading any.
    pub(crate) fn next_block_with(&self, filters: &[Filter], mut index: usize, to: u64) -> Option<usize> {
        let is_all = filters.is_empty() || filters.iter().any(Filter::is_all);
        loop {
            let block = self.blocks.get(index).filter(|block| block.first.seq <= to)?;
            let number = if is_all { block.number } else { self.subjects.next_block(filters, block.number)? };
            if number > block.number {
                index = self.blocks.partition_point(|block| block.number < number);
            } else if block.is_empty() || block.subject_counts().is_some_and(|counts| counts.matches(filters) == 0) {
                index += 1;
            } else {
                return Some(index);
            }
        }
    }

    /// The time of a message whose block is in memory, or ends with it.
    pub(crate) fn loaded_time(&self, seq: u64) -> Option<Timestamp> {
        self.blocks.iter().rev().find_map(|block| {
            let edges = || block.end.iter().map(|end| end.after).chain([block.last]);
            // An erased record has no time.
            let edge = || edges().find(|edge| edge.seq == seq && edge.time != Timestamp::EPOCH);
            block.record(seq).map(|record| record.timestamp).or_else(|| Some(edge()?.time))
        })
    }

    /// Messages and tombstones behind byte `written` of the last block. A skipped sequence becomes a tombstone.
    pub(crate) fn unwritten(&self, written: usize) -> (Vec<u64>, Vec<(u64, Timestamp)>) {
        let mut messages = Vec::new();
        let mut tombstones = Vec::new();
        let mut rest = self.unwritten_bytes(written);
        while let Ok((record, len)) = Record::frame(rest) {
            match record.kind {
                RecordKind::Message => messages.push(record.seq),
                RecordKind::Tombstone | RecordKind::Erased => tombstones.push((record.seq, record.timestamp)),
            }
            rest = rest.get(len..).unwrap_or_default();
        }
        (messages, tombstones)
    }

    /// The number of subjects that have a durable message.
    pub(crate) fn visible_subjects(&self, ledger: &Ledger) -> u64 {
        let hidden = ledger.in_flight_by_subject();
        let is_only_hidden =
            |(subject, count): (&&[u8], &u64)| self.subjects.get(subject).is_some_and(|share| share.total <= *count);
        let only_hidden = hidden.iter().filter(|entry| is_only_hidden(*entry)).count();
        (self.subjects.len() - only_hidden) as u64
    }

    /// The catalog as `index.db` and snapshots record it. The subjects are shared until they change.
    pub(crate) fn to_index(&self, state: &StreamState) -> Index {
        Index {
            msgs: state.msgs,
            bytes: state.bytes,
            first_seq: state.first_seq,
            first_time: state.first_time,
            last_seq: self.last.seq,
            last_time: self.last.time,
            subjects: IndexSubjects::new(self.subjects.clone()),
            blocks: self.blocks.iter().map(|block| block.to_index()).collect(),
            last_block: self.blocks.back().map_or(0, |block| block.number),
            last_checksum: self.last_checksum(),
        }
    }

    /// The last bytes of the last block. They differ if records were appended since.
    fn last_checksum(&self) -> Checksum {
        let appended = self.tail().and_then(|(_, content)| content.bytes().last_chunk::<CHECKSUM_LEN>().copied());
        appended.or_else(|| Some(self.blocks.back()?.end.as_ref()?.head.checksum)).unwrap_or_default()
    }
}
