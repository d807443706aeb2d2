//! [`PlainEntries`]: which logs may still have entries in the files that were written before the server had a key.
//!
//! Entries are never rewritten, so they leave as erased messages do: their peers make snapshots, and an erasure drops the files.
//! That erasure copies the entries of a peer that has made no snapshot in time. So a peer is cleared only if it had compacted its
//! plain entries before the last step of an erasure, and erasures are repeated for the others.
//!
//! A server cannot give up its key. So when all peers are cleared, the log records that for good. Until then, each start takes all
//! entries that it finds for plain.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use super::old_files::{BetweenWrites, run};
use super::{EngineLog, NO_PEER, is_removed};
use crate::error::Result;
use crate::ids::{LogIndex, PeerId, StreamId};

/// A key of the region of no peer. It exists once no file has a plain entry.
const ALL_SEALED_KEY: &[u8] = b"e";

/// The peers that are not cleared, each with its last entry that may be plain. `None` without a key, and once that is recorded.
///
/// The region of no peer stands for the logs that were removed.
#[derive(Default)]
pub(super) struct PlainEntries(Mutex<Option<BTreeMap<PeerId, LogIndex>>>);

impl PlainEntries {
    /// Finds them in a log that has just been opened with a key.
    pub(super) fn find(log: &EngineLog) -> Self {
        if log.engine.get(NO_PEER, ALL_SEALED_KEY).is_some() {
            return Self::default();
        }
        let ends = log.peers().into_iter().map(|peer| (peer, log.engine.last_index(peer.0).unwrap_or(0)));
        Self(Mutex::new(Some(ends.collect())))
    }

    fn ends(&self) -> BTreeMap<PeerId, LogIndex> {
        self.0.lock().clone().unwrap_or_default()
    }

    /// Takes peers off the list, after an erasure has dropped the files with their compacted entries.
    pub(super) fn clear(&self, peers: &[PeerId]) {
        if let Some(ends) = &mut *self.0.lock() {
            for peer in peers {
                ends.remove(peer);
            }
        }
    }
}

impl EngineLog {
    /// Whether an erasure would remove plain entries. Those of a stream that does not run stay, because it makes no snapshot.
    pub fn has_erasable_plain_entries(&self, is_running: impl Fn(StreamId) -> bool) -> bool {
        let mut ends = self.plain.ends().into_iter();
        ends.any(|(peer, end)| self.stream_that_needs(peer, end).is_none_or(&is_running))
    }

    /// Returns the streams whose logs have plain entries that are not compacted.
    pub fn streams_with_plain_entries(&self) -> Vec<StreamId> {
        self.plain.ends().into_iter().filter_map(|(peer, end)| self.stream_that_needs(peer, end)).collect()
    }

    /// Returns the peers whose plain entries an erasure would not copy.
    pub(super) fn peers_with_compacted_plain_entries(&self) -> Vec<PeerId> {
        let mut ends = self.plain.ends();
        ends.retain(|peer, end| self.stream_that_needs(*peer, *end).is_none());
        ends.into_keys().collect()
    }

    /// Records that all peers are cleared, if they are. If a crash undoes that, the next start repeats the erasure.
    pub(super) fn record_if_all_sealed(&self, between_writes: BetweenWrites<'_>) -> Result<()> {
        if self.plain.0.lock().take_if(|ends| ends.is_empty()).is_none() {
            return Ok(());
        }
        run(between_writes, || {
            self.change(|writer| {
                writer.batch.put(NO_PEER, ALL_SEALED_KEY.to_vec(), Vec::new())?;
                self.engine.write(&mut writer.batch, false).map(drop)
            })
        })
    }

    /// Returns the stream of a peer that still needs an entry up to `end`.
    fn stream_that_needs(&self, peer: PeerId, end: LogIndex) -> Option<StreamId> {
        if is_removed(&self.engine, peer) {
            return None;
        }
        let state = self.state(peer)?;
        let first_needed = self.engine.first_index(peer.0)?.max(state.start.index + 1);
        (first_needed <= end).then_some(state.identity.stream)
    }
}
