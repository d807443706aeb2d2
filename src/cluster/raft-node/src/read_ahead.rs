//! [`ReadAhead`]: the logs of streams that are about to be opened.
//!
//! Reading the log of one stream takes as long as reading those of all streams that were written at the same time. So
//! the first stream reads for the others too.

use std::collections::HashMap;
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;
use raft_group::{EngineLog, LogState, PeerId, StoredLog};

/// The memory for these logs. A larger log is read in several passes.
const BYTES_MAX: u64 = 256 << 20;

/// Logs are dropped when none was taken for this long. An orphan never takes its log.
const KEEP_PERIOD: Duration = Duration::from_secs(30);

/// The logs, and when one was last taken.
#[derive(Default)]
pub(crate) struct ReadAhead(Mutex<(HashMap<PeerId, StoredLog>, Moment)>);

impl ReadAhead {
    /// Returns the logs with these states. If it must read them, it also reads the first ones of `others`.
    pub(crate) fn take(
        &self,
        log: &EngineLog,
        states: &[LogState],
        others: impl FnOnce() -> Vec<LogState>,
        now: Moment,
    ) -> Vec<StoredLog> {
        let (logs, taken_at) = &mut *self.0.lock();
        *taken_at = now;
        let is_read = |state: &LogState| logs.get(&state.identity.peer).is_some_and(|read| read.state == *state);
        if !states.iter().all(is_read) {
            let wanted: Vec<_> = states.iter().copied().chain(others().into_iter().filter(|it| !is_read(it))).collect();
            let room_bytes = BYTES_MAX.saturating_sub(logs.values().map(StoredLog::len_bytes).sum());
            let read = log.load_many(&wanted, states.len(), room_bytes);
            logs.extend(read.into_iter().map(|it| (it.state.identity.peer, it)));
        }
        states.iter().filter_map(|state| logs.remove(&state.identity.peer)).collect()
    }

    /// Frees the logs that no stream has taken.
    pub(crate) fn drop_expired(&self, now: Moment) {
        if let Some(mut held) = self.0.try_lock().filter(|held| now >= held.1 + KEEP_PERIOD) {
            held.0 = HashMap::new();
        }
    }
}
