//! The log in memory: for memory streams, and with injected faults for simulations.

use std::collections::{BTreeMap, VecDeque};

use clock::Rng;
use parking_lot::Mutex;

use crate::error::{Error, Result};
use crate::ids::{LogIndex, PeerId};
use crate::log::{Entry, LogChange, LogRead, LogState, RaftLog};
use crate::log_trust::DataLossCause;

/// A [`RaftLog`] without files. A clone is an image of the disk.
#[derive(Debug, Default)]
pub struct MemoryLog(Mutex<Content>);

#[derive(Clone, Debug, Default)]
struct Content {
    logs: Logs,
    /// Only a simulated log has one.
    device: Option<Device>,
    synced_position: u64,
    loss: Option<DataLossCause>,
    fails_next_sync: bool,
    has_failed: bool,
}

/// What a power failure leaves, and the batches that it may leave.
#[derive(Clone, Debug, Default)]
struct Device {
    synced: Logs,
    unsynced: Vec<Vec<LogChange>>,
}

#[derive(Clone, Debug, Default)]
struct Logs(BTreeMap<PeerId, (LogState, VecDeque<Entry>)>);

impl Logs {
    fn apply(&mut self, changes: &[LogChange]) {
        for change in changes {
            let write = match change {
                LogChange::Write(write) => write,
                LogChange::Remove(peer) => {
                    self.0.remove(peer);
                    continue;
                }
            };
            let (state, entries) = self.0.entry(write.state.identity.peer).or_insert((write.state, VecDeque::new()));
            *state = write.state;
            while write.compacts && entries.front().is_some_and(|entry| entry.point.index <= state.start.index) {
                entries.pop_front();
            }
            let replaced = write.entries.first().map_or(state.last + 1, |entry| entry.point.index);
            while entries.back().is_some_and(|entry| entry.point.index >= replaced) {
                entries.pop_back();
            }
            entries.extend(write.entries.iter().cloned());
        }
    }

    fn entry(&self, peer: PeerId, index: LogIndex) -> Option<Entry> {
        let (_, entries) = self.0.get(&peer)?;
        let offset = index.checked_sub(entries.front()?.point.index)?;
        entries.get(usize::try_from(offset).ok()?).filter(|entry| entry.point.index == index).cloned()
    }
}

impl Content {
    fn check(&self) -> Result<()> {
        if self.has_failed { Err(Error::Stopped { cause: "a simulated sync failed".to_owned() }) } else { Ok(()) }
    }

    fn sync(&mut self) -> Result<()> {
        self.has_failed |= self.fails_next_sync;
        self.check()?;
        if let Some(Device { synced, unsynced }) = &mut self.device {
            for batch in unsynced.drain(..) {
                synced.apply(&batch);
            }
        }
        self.synced_position += 1;
        Ok(())
    }
}

impl Clone for MemoryLog {
    fn clone(&self) -> Self {
        Self(Mutex::new(self.0.lock().clone()))
    }
}

impl MemoryLog {
    /// Creates a log that also tracks what is synced, so that [`Self::cut_power`] can lose the rest.
    pub fn simulated() -> Self {
        Self(Mutex::new(Content { device: Some(Device::default()), ..Content::default() }))
    }

    /// Makes the next sync fail, and with it all later writes.
    pub fn fail_next_sync(&self) {
        self.0.lock().fails_next_sync = true;
    }

    /// Withdraws [`Self::fail_next_sync`], unless that sync has already failed.
    pub fn heal(&self) {
        self.0.lock().fails_next_sync = false;
    }

    /// Keeps a random number of the batches that were not synced, oldest first, and loses the others.
    pub fn cut_power(&self, rng: &mut Rng) {
        let content = &mut *self.0.lock();
        let Some(Device { synced, unsynced }) = &mut content.device else { return content.logs.0.clear() };
        unsynced.truncate(rng.below(unsynced.len() as u64 + 1) as usize);
        for batch in unsynced.drain(..) {
            synced.apply(&batch);
        }
        content.logs = synced.clone();
    }

    /// Opens the log as a new process does: failures are forgotten, and all that exists is synced.
    pub fn reopen(&self) {
        let content = &mut *self.0.lock();
        content.fails_next_sync = false;
        content.has_failed = false;
        if let Some(device) = &mut content.device {
            *device = Device { synced: content.logs.clone(), unsynced: Vec::new() };
        }
    }

    /// Loses everything that was written after `image` was cloned, as a truncated file does.
    pub fn truncate_to(&self, image: &Self) {
        let mut content = image.0.lock().clone();
        content.loss = Some(DataLossCause::LogTruncated);
        *self.0.lock() = content;
    }

    /// Makes the entries of `peer` from `index` on unreadable.
    pub fn damage(&self, peer: PeerId, index: LogIndex) {
        let content = &mut *self.0.lock();
        for logs in [Some(&mut content.logs), content.device.as_mut().map(|device| &mut device.synced)] {
            if let Some((_, entries)) = logs.and_then(|logs| logs.0.get_mut(&peer)) {
                entries.retain(|entry| entry.point.index < index);
            }
        }
    }

    /// Returns the state of a log as it would be after the worst power failure.
    pub fn synced_state(&self, peer: PeerId) -> Option<LogState> {
        self.0.lock().device.as_ref()?.synced.0.get(&peer).map(|(state, _)| *state)
    }
}

impl RaftLog for MemoryLog {
    fn write(&self, changes: &[LogChange]) -> Result<()> {
        let content = &mut *self.0.lock();
        content.check()?;
        content.loss = None;
        content.logs.apply(changes);
        if let Some(device) = &mut content.device {
            device.unsynced.push(changes.to_vec());
        }
        if changes.iter().any(LogChange::must_sync) { content.sync() } else { Ok(()) }
    }

    fn sync(&self) -> Result<()> {
        self.0.lock().sync()
    }

    fn read(&self, read: &LogRead) -> Result<Vec<Entry>> {
        let content = self.0.lock();
        read.collect(|index| content.logs.entry(read.peer, index))
    }

    fn states(&self) -> Vec<LogState> {
        self.0.lock().logs.0.values().map(|(state, _)| *state).collect()
    }

    fn synced_position(&self) -> u64 {
        self.0.lock().synced_position
    }

    fn loss(&self) -> Option<DataLossCause> {
        self.0.lock().loss
    }
}
