//! Drops old files while the log is written.
//!
//! The engine first moves what is still needed to its second queue of files: the states of idle peers, and the entries
//! of peers that have made no snapshot. Writes continue meanwhile, and most of them are not synced at once. If a power
//! failure undid a compaction after its file was removed, the log would refer to entries that no longer exist. So the
//! engine's removals are only recorded, and performed after a sync.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use raft_engine::Command;
use raft_engine::internals::LogQueue;

use super::hook::Unlinked;
use super::scan::{Found, Place};
use super::{EngineLog, NO_PEER, REMOVAL_KEY, Writer, is_removed};
use crate::error::{Error, Result};
use crate::ids::{LogIndex, PeerId};
use crate::log::LogChange;

/// Runs its argument once, between two writes of the log and after the changes that wait.
pub type BetweenWrites<'a> = &'a mut dyn FnMut(&mut dyn FnMut());

/// Files that are dropped in one step.
#[derive(Clone, Copy, Debug)]
pub(super) enum OldFiles {
    /// The files of new writes up to this number. It must be below that of the current file.
    Appended(u64),
    /// All files with what was moved earlier.
    Moved,
}

impl EngineLog {
    /// Begins a new file, so that all earlier writes are in files that can be dropped.
    pub(super) fn begin_file(&self, between_writes: BetweenWrites<'_>) -> Result<()> {
        run(between_writes, || {
            self.change(|writer| {
                self.write_and_sync(&mut writer.batch)?;
                // Its first step begins the file, and moves only the records of removed peers.
                self.engine.purge_manager().must_rewrite_append_queue(None, Some(1));
                Ok(())
            })
        })
    }

    /// Returns the last file that may have entries of a removed log, unless an erasure has dropped it.
    pub(super) fn last_file_of_removed(&self) -> Option<u64> {
        self.engine.get(NO_PEER, REMOVAL_KEY)?.try_into().ok().map(u64::from_le_bytes)
    }

    /// Records that an erasure has dropped the files up to `last_file`. If a crash undoes that, the erasure is repeated.
    pub(super) fn record_erased(&self, last_file: u64, between_writes: BetweenWrites<'_>) -> Result<()> {
        run(between_writes, || {
            self.change(|writer| {
                if self.last_file_of_removed().is_some_and(|file| file <= last_file) {
                    writer.batch.put(NO_PEER, REMOVAL_KEY.to_vec(), Vec::new())?;
                    self.engine.write(&mut writer.batch, false)?;
                }
                Ok(())
            })
        })
    }

    /// Returns the number of the file before the current one.
    pub(super) fn last_closed_file(&self) -> u64 {
        self.engine.file_span(LogQueue::Append).1 - 1
    }

    /// Returns the numbers and sizes of the files of new writes before the current one, in order.
    pub(super) fn closed_files(&self) -> Vec<(u64, u64)> {
        let last = self.last_closed_file();
        self.shared.files(0).into_iter().filter(|(number, _)| *number <= last).collect()
    }

    /// Whether a peer may have an entry within `places`. It reads no file.
    pub(super) fn has_entries_in(&self, peer: PeerId, places: &RangeInclusive<Place>) -> bool {
        let mut indexes = self.indexes(peer).map_or(0..0, |(first, last)| first..last + 1);
        while !indexes.is_empty() {
            let middle = indexes.start.midpoint(indexes.end);
            match self.probe(peer, middle) {
                Found::At(place) if place < *places.start() => indexes.start = middle + 1,
                Found::At(place) if place > *places.end() => indexes.end = middle,
                Found::At(_) | Found::Entry(_) | Found::Absent | Found::Damaged => return true,
            }
        }
        false
    }

    /// Returns the first and the last entry that the engine has of a peer.
    fn indexes(&self, peer: PeerId) -> Option<(LogIndex, LogIndex)> {
        self.engine.first_index(peer.0).zip(self.engine.last_index(peer.0))
    }

    /// Returns the peers, in order.
    pub(super) fn peers(&self) -> Vec<PeerId> {
        let mut peers: Vec<_> = self.engine.raft_groups().into_iter().map(PeerId).collect();
        peers.sort_unstable();
        peers
    }

    /// Drops files, unless more than `bytes_max` of entries would have to be moved. Returns them if it did.
    pub(super) fn drop_files(
        &self,
        files: OldFiles,
        bytes_max: u64,
        between_writes: BetweenWrites<'_>,
    ) -> Result<Option<Vec<Unlinked>>> {
        let mut logs = Vec::new();
        let mut revived = BTreeSet::new();
        for peer in self.peers() {
            let Some((first, last)) = self.indexes(peer).filter(|_| !is_removed(&self.engine, peer)) else {
                continue;
            };
            // A start can bring compacted entries back, and they may hold erased messages.
            let first_needed = self.state(peer).map_or(first, |state| first.max(state.start.index + 1));
            revived.extend((first < first_needed).then_some(peer));
            logs.push((peer, first_needed..=last));
        }
        let Some(mut peers) = self.check_entries(&logs, files, bytes_max)? else { return Ok(None) };
        let moving = run(between_writes, || {
            self.change(|writer| {
                self.drop_unlisted(&revived, writer)?;
                writer.moved_peers = std::mem::take(&mut peers);
                Ok(self.moving.lock())
            })
        })?;
        self.guard(|| {
            match files {
                OldFiles::Appended(last) => self.engine.purge_manager().must_rewrite_append_queue(Some(last), None),
                OldFiles::Moved => self.engine.purge_manager().must_rewrite_rewrite_queue(),
            }
            Ok(())
        })?;
        drop(moving);
        run(between_writes, || {
            self.change(|writer| self.drop_unlisted(&std::mem::take(&mut writer.moved_peers), writer))
        })?;
        self.shared.remove_dropped_files().map(Some)
    }

    /// Reads the entries that must be moved, because the engine panics on a damaged one. Returns their peers, or `None`
    /// if they exceed `bytes_max`.
    fn check_entries(
        &self,
        logs: &[(PeerId, RangeInclusive<LogIndex>)],
        files: OldFiles,
        bytes_max: u64,
    ) -> Result<Option<BTreeSet<PeerId>>> {
        let places = match files {
            OldFiles::Appended(last) => Place::FIRST_APPENDED..=Place::end_of(last),
            OldFiles::Moved => Place::default()..=Place::LAST_MOVED,
        };
        let mut peers = BTreeSet::new();
        let mut bytes = 0;
        let mut damage = None;
        self.scan(logs, &places, |slot, index, found| {
            let peer = logs[slot].0;
            peers.insert(peer);
            match found {
                Found::Entry(entry) => bytes += 64 + entry.data.len() as u64,
                Found::Damaged => _ = damage.get_or_insert(Error::Unreadable { peer, index }),
                Found::At(_) | Found::Absent => {}
            }
            bytes <= bytes_max && damage.is_none()
        });
        damage.map_or(Ok((bytes <= bytes_max).then_some(peers)), Err)
    }

    /// Drops what the states no longer list: the compacted entries of `peers`, and the logs that were removed during a move. Then it
    /// syncs the log.
    fn drop_unlisted(&self, peers: &BTreeSet<PeerId>, writer: &mut Writer) -> raft_engine::Result<()> {
        for (peer, state) in peers.iter().filter_map(|peer| Some((peer, self.state(*peer)?))) {
            writer.batch.add_command(peer.0, Command::Compact { index: state.start.index + 1 });
        }
        for peer in std::mem::take(&mut writer.removed_peers) {
            writer.batch.add_command(peer.0, Command::Clean);
        }
        self.write_and_sync(&mut writer.batch)
    }

    /// Whether changes must wait until the engine has moved the entries of [`Writer::moved_peers`].
    ///
    /// The engine panics if entries that it moves are replaced. It skips those that are compacted meanwhile, which leaves
    /// a gap if a power failure undoes the compaction. And it could drop the file that records a removal, so that the
    /// next start would find the moved part of that log. So a compaction or a removal only writes the state during a move, and
    /// [`Self::drop_unlisted`] follows. Only entries that do not continue a log cannot be written that way.
    pub(super) fn disturb_move(&self, changes: &[LogChange], writer: &Writer) -> bool {
        let mut removed = writer.removed_peers.clone();
        let mut ends = BTreeMap::new();
        changes.iter().any(|change| match change {
            LogChange::Remove(peer) => {
                removed.insert(*peer);
                false
            }
            LogChange::Write(write) if removed.contains(&write.state.identity.peer) => true,
            LogChange::Write(write) => {
                let peer = write.state.identity.peer;
                let Some((first, last)) = write.entries.first().zip(write.entries.last()) else { return false };
                let end = ends.insert(peer, last.point.index).or_else(|| self.engine.last_index(peer.0));
                writer.moved_peers.contains(&peer) && end.is_some_and(|end| first.point.index != end + 1)
            }
        })
    }
}

pub(super) fn run<T>(between_writes: BetweenWrites<'_>, mut operation: impl FnMut() -> Result<T>) -> Result<T> {
    let mut outcome = None;
    between_writes(&mut || outcome = Some(operation()));
    outcome.expect("the caller runs the operation")
}
