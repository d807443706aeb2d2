//! Reads the entries of many peers in the order of the files.
//!
//! One write is one block of the engine, with entries of many peers. The engine reads and checks the whole block to
//! return one entry, and caches one block for each thread. So reading peer by peer reads each block once for each peer.
//! The engine does not report where an entry is. A *probe* finds that out: it asks for the entry, and the file system
//! records the read instead of performing it.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io;
use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};

use raft::eraftpb;

use super::synced::FileName;
use super::{EngineLog, Entries, seal};
use crate::ids::{LogIndex, PeerId};
use crate::log::{LogState, StoredLog};

thread_local! {
    static IS_PROBING: Cell<bool> = const { Cell::new(false) };
    /// The read that the engine has tried during the probe.
    static PROBED: Cell<Option<Place>> = const { Cell::new(None) };
}

/// The start of a block. The entries of a peer are in this order: first those that were moved, then the others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    is_appended: bool,
    file: u64,
    offset: u64,
}

impl Place {
    pub(super) const FIRST_APPENDED: Self = Self { is_appended: true, file: 0, offset: 0 };
    pub(super) const LAST_MOVED: Self = Self { is_appended: false, file: u64::MAX, offset: u64::MAX };

    /// Returns the end of a file of new writes.
    pub(super) const fn end_of(file: u64) -> Self {
        Self { is_appended: true, file, offset: u64::MAX }
    }
}

/// What the engine has of an entry.
pub(super) enum Found {
    Entry(eraftpb::Entry),
    /// Only a probe returns this, for an entry that is not in the cached block.
    At(Place),
    Absent,
    Damaged,
}

/// Fails, and records the place, if this thread probes.
pub(super) fn admit_read(name: FileName, offset: u64) -> io::Result<()> {
    if !IS_PROBING.get() {
        return Ok(());
    }
    PROBED.set(Some(Place { is_appended: name.queue == 0, file: name.number, offset }));
    Err(io::ErrorKind::WouldBlock.into())
}

impl EngineLog {
    /// Reads whole logs like [`load`](crate::RaftLog::load), but each block only once.
    ///
    /// Returns the logs of as many of the first `states` as fit into `bytes_max`, and at least `count_min` of them.
    pub fn load_many(&self, states: &[LogState], count_min: usize, bytes_max: u64) -> Vec<StoredLog> {
        let ranges: Vec<_> = states.iter().map(|it| (it.identity.peer, it.start.index + 1..=it.last)).collect();
        let mut logs: Vec<_> = states.iter().map(|&state| StoredLog { state, entries: Vec::new() }).collect();
        let mut bytes = 0;
        self.scan(&ranges, &(Place::default()..=Place::end_of(u64::MAX)), |slot, _, found| {
            let (Some(log), Found::Entry(stored)) = (logs.get_mut(slot), found) else { return false };
            let Some(entry) = seal::from_stored(stored, self.seal.as_deref()) else { return false };
            bytes += entry.cost_bytes();
            log.entries.push(entry);
            while bytes > bytes_max
                && logs.len() > count_min
                && let Some(dropped) = logs.pop()
            {
                bytes -= dropped.entries.iter().map(|entry| entry.cost_bytes()).sum::<u64>();
            }
            slot < logs.len()
        });
        logs
    }

    /// Visits the entries within `places`, and perhaps those of one other block. Each log is visited in its order, with
    /// its position in `logs`, until `visit` returns false.
    pub(super) fn scan(
        &self,
        logs: &[(PeerId, RangeInclusive<LogIndex>)],
        places: &RangeInclusive<Place>,
        mut visit: impl FnMut(usize, LogIndex, Found) -> bool,
    ) {
        let mut waiting: BinaryHeap<Reverse<(Option<Place>, usize, LogIndex)>> =
            logs.iter().enumerate().map(|(slot, (_, indexes))| Reverse((None, slot, *indexes.start()))).collect();
        while let Some(Reverse((known, slot, first))) = waiting.pop() {
            let (peer, indexes) = &logs[slot];
            for index in first..=*indexes.end() {
                let found =
                    if known.is_some() && index == first { self.fetch(*peer, index) } else { self.probe(*peer, index) };
                if let Found::At(place) = found {
                    if place >= *places.start() {
                        waiting.extend(places.contains(&place).then_some(Reverse((Some(place), slot, index))));
                        break;
                    }
                } else if !visit(slot, index, found) {
                    break;
                }
            }
        }
    }

    /// Reads one entry.
    pub(super) fn fetch(&self, peer: PeerId, index: LogIndex) -> Found {
        // A purge may move the entry and drop its file between the engine's lookup and its read.
        self.try_fetch(peer, index).or_else(|| self.try_fetch(peer, index)).unwrap_or(Found::Damaged)
    }

    /// Returns where an entry is, or the entry itself if that takes no read.
    pub(super) fn probe(&self, peer: PeerId, index: LogIndex) -> Found {
        IS_PROBING.set(true);
        let found = self.try_fetch(peer, index);
        IS_PROBING.set(false);
        let place = PROBED.take();
        found.or(place.map(Found::At)).unwrap_or_else(|| self.fetch(peer, index))
    }

    fn try_fetch(&self, peer: PeerId, index: LogIndex) -> Option<Found> {
        let entry = catch_unwind(AssertUnwindSafe(|| self.engine.get_entry::<Entries>(peer.0, index))).ok()?.ok()?;
        Some(entry.map_or(Found::Absent, Found::Entry))
    }
}
