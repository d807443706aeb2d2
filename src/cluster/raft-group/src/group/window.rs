//! The log as the raft crate sees it: the terms of all entries, and the recent entries themselves.
//!
//! All entries that are not applied stay in memory, because the raft crate must read them without waiting. Only reads
//! for appends may miss; they leave a request, as does the need for a snapshot.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use raft::eraftpb::{self, Snapshot};
use raft::{GetEntriesContext, RaftState, Storage, StorageError};

use super::translate::to_snapshot;
use crate::ids::{LogIndex, LogPoint, PeerId, Term};
use crate::log::{Entry, RaftSnapshot};
use crate::settings::Settings;

pub(super) struct Window {
    /// Needed only until the node is created.
    pub(super) initial: Option<Box<RaftState>>,
    start: LogPoint,
    /// The first entry of each term after `start`.
    terms: Vec<LogPoint>,
    /// The last entries of the log, each with the bytes of all entries before it.
    recent: VecDeque<(Entry, u64)>,
    last: LogIndex,
    /// Bytes of all entries since this process loaded the log.
    total_bytes: u64,
    /// Some of the entries that have left `recent`, each with the bytes of all entries before it.
    samples: VecDeque<(LogIndex, u64)>,
    sample_bytes: u64,
    budget: meter::Meter,
    /// Old entries, while they are sent.
    pub(super) fetched: Vec<Entry>,
    /// The first old entry that an append has needed.
    pub(super) missed: Cell<Option<LogIndex>>,
    /// Members that need entries before the start.
    pub(super) behind: RefCell<Vec<PeerId>>,
    /// A snapshot that a member has fetched, while its message is sent.
    pub(super) offered: Option<Box<(PeerId, RaftSnapshot)>>,
}

impl Window {
    pub(super) fn new(initial: RaftState, start: LogPoint, settings: &Settings) -> Self {
        Self {
            initial: Some(Box::new(initial)),
            start,
            terms: Vec::new(),
            recent: VecDeque::new(),
            last: start.index,
            total_bytes: 0,
            samples: VecDeque::new(),
            sample_bytes: settings.lag_bytes_max / 16,
            budget: settings.budget.clone(),
            fetched: Vec::new(),
            missed: Cell::new(None),
            behind: RefCell::default(),
            offered: None,
        }
    }

    pub(super) fn start(&self) -> LogPoint {
        self.start
    }

    pub(super) fn last(&self) -> LogIndex {
        self.last
    }

    pub(super) fn first_in_memory(&self) -> LogIndex {
        self.last + 1 - self.recent.len() as u64
    }

    pub(super) fn point(&self, index: LogIndex) -> Option<LogPoint> {
        let run = self.terms.iter().rev().find(|first| first.index <= index).unwrap_or(&self.start);
        (self.start.index..=self.last).contains(&index).then_some(LogPoint { term: run.term, index })
    }

    /// Returns the entries in memory from `first` on.
    pub(super) fn entries_from(&self, first: LogIndex) -> impl Iterator<Item = &Entry> + Clone {
        let skipped = first.saturating_sub(self.first_in_memory()).min(self.recent.len() as u64);
        self.recent.range(skipped as usize..).map(|(entry, _)| entry)
    }

    /// Returns the bytes of all entries up to `index`. For old entries it may be too low by a sample.
    pub(super) fn bytes_through(&self, index: LogIndex) -> u64 {
        match (index + 1).checked_sub(self.first_in_memory()) {
            Some(offset) => self.recent.get(offset as usize).map_or(self.total_bytes, |(_, before)| *before),
            None => {
                self.samples.iter().rev().find(|(at, _)| *at <= index + 1).or(self.samples.front()).map_or(0, |it| it.1)
            }
        }
    }

    pub(super) fn bytes_after(&self, index: LogIndex) -> u64 {
        self.total_bytes - self.bytes_through(index)
    }

    /// Returns how far the log may be compacted so that at most about `bytes` remain up to `index`.
    pub(super) fn index_keeping(&self, index: LogIndex, bytes: u64) -> LogIndex {
        let dropped = self.bytes_through(index).saturating_sub(bytes);
        let recent = self.recent.iter().map(|(entry, before)| (entry.point.index, *before));
        let first_kept = self.samples.iter().copied().chain(recent).find(|(_, before)| *before >= dropped);
        first_kept.map_or(index, |(first, _)| index.min(first - 1))
    }

    /// Appends entries, which replace all from the index of the first one on.
    pub(super) fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first().map(|entry| entry.point.index) else { return };
        assert!((self.first_in_memory()..=self.last + 1).contains(&first), "an append replaces no applied entry");
        while self.last >= first {
            let (entry, before) = self.recent.pop_back().expect("the assertion above holds");
            self.budget.release(entry.cost_bytes());
            self.total_bytes = before;
            self.last -= 1;
        }
        debug_assert!(self.last + 1 == first, "new entries follow the last one that stays");
        self.terms.retain(|run| run.index < first);
        for entry in entries {
            if self.terms.last().unwrap_or(&self.start).term != entry.point.term {
                self.terms.push(entry.point);
            }
            self.recent.push_back((entry.clone(), self.total_bytes));
            self.total_bytes += entry.cost_bytes();
            self.budget.take(entry.cost_bytes());
        }
        self.last += entries.len() as u64;
    }

    /// Drops applied entries from memory: those before `needed`, and further ones while a limit is exceeded.
    pub(super) fn evict(&mut self, applied: LogIndex, needed: LogIndex, bytes_max: u64) {
        while let Some((entry, before)) = self.recent.front() {
            let index = entry.point.index;
            let has_room = self.total_bytes - before <= bytes_max && !self.budget.causes_excess();
            if index > applied || (index >= needed && has_room) {
                return;
            }
            if self.samples.back().is_none_or(|(_, last)| before - last >= self.sample_bytes) {
                self.samples.push_back((index, *before));
            }
            self.budget.release(entry.cost_bytes());
            self.recent.pop_front();
        }
        // An idle group keeps no large buffer.
        self.recent.shrink_to(4);
    }

    pub(super) fn rest(&mut self) {
        self.recent.shrink_to_fit();
        self.samples.shrink_to_fit();
        self.terms.shrink_to_fit();
    }

    /// Moves the start to an applied entry.
    pub(super) fn compact(&mut self, start: LogPoint) {
        debug_assert!(self.point(start.index) == Some(start), "the new start is an entry of this log");
        self.evict(start.index, LogIndex::MAX, 0);
        let before = self.bytes_through(start.index);
        self.samples.retain(|(index, _)| *index > start.index + 1);
        if start.index + 1 < self.first_in_memory() {
            self.samples.push_front((start.index + 1, before));
        }
        self.terms.retain(|run| run.index > start.index);
        self.start = start;
    }

    /// Drops all entries and continues after a snapshot.
    pub(super) fn reset(&mut self, start: LogPoint) {
        self.evict(self.last, LogIndex::MAX, 0);
        self.samples.clear();
        self.terms.clear();
        self.start = start;
        self.last = start.index;
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        self.budget.release(self.recent.iter().map(|(entry, _)| entry.cost_bytes()).sum());
    }
}

fn limited<'a>(entries: impl Iterator<Item = &'a Entry>, end: LogIndex, bytes_max: u64) -> Vec<eraftpb::Entry> {
    let mut taken = Vec::new();
    let mut bytes = 0;
    for entry in entries.take_while(|entry| entry.point.index < end) {
        bytes += entry.cost_bytes();
        if bytes > bytes_max && !taken.is_empty() {
            break;
        }
        taken.push(entry.to_raft());
    }
    taken
}

impl Storage for Window {
    fn initial_state(&self) -> raft::Result<RaftState> {
        self.initial.as_deref().cloned().ok_or(StorageError::Unavailable.into())
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<eraftpb::Entry>> {
        let bytes_max = max_size.into().unwrap_or(u64::MAX);
        if low <= self.start.index {
            Err(StorageError::Compacted.into())
        } else if low >= self.first_in_memory() {
            Ok(limited(self.entries_from(low), high, bytes_max))
        } else if let Some(at) = self.fetched.iter().position(|entry| entry.point.index == low) {
            Ok(limited(self.fetched[at..].iter(), high, bytes_max))
        } else {
            self.missed.set(self.missed.get().or(Some(low)));
            Err(StorageError::LogTemporarilyUnavailable.into())
        }
    }

    fn term(&self, index: u64) -> raft::Result<Term> {
        let error = if index < self.start.index { StorageError::Compacted } else { StorageError::Unavailable };
        self.point(index).map(|point| point.term).ok_or(error.into())
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.start.index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last)
    }

    fn snapshot(&self, _: u64, to: u64) -> raft::Result<Snapshot> {
        if let Some((_, offered)) = self.offered.as_deref().filter(|(peer, _)| peer.0 == to) {
            return Ok(to_snapshot(offered));
        }
        let mut behind = self.behind.borrow_mut();
        if !behind.contains(&PeerId(to)) {
            behind.push(PeerId(to));
        }
        Err(StorageError::SnapshotTemporarilyUnavailable.into())
    }
}
