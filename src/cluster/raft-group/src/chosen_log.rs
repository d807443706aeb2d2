//! [`ChosenLog`]: which of a stream's logs a start continues, and whether it fits the store.

use crate::ids::{LogPoint, PeerId};
use crate::local_peer::Store;
use crate::log::{Entry, StoredLog};
use crate::log_trust::{DataLossCause, LogTrust};
use crate::membership::Membership;

/// The log from which a replica continues.
#[derive(Clone, Debug)]
pub struct ChosenLog {
    pub log: StoredLog,
    /// The last entry that the store includes, with the members at that entry; `None` if the log does not continue from it.
    pub base: Option<(LogPoint, Membership)>,
}

impl ChosenLog {
    /// Chooses among the logs of one stream.
    ///
    /// Empty logs are ignored, because their peer has acknowledged nothing. There can be two logs with entries if we crashed
    /// before the removal of the older one was synced. The newest group wins, then a trusted log, then the most up-to-date one.
    pub fn choose(log_trust: &LogTrust, store: Store, logs: Vec<StoredLog>) -> Option<Self> {
        let rank = |log: &StoredLog| (log.state.identity.group, !log_trust.distrusts(&log.state.identity), log.end());
        let log = logs.into_iter().filter(|log| log.state.last > 0).max_by_key(rank)?;
        let identity = log.state.identity;
        let base = match store {
            Store::Empty if log.state.start.index == 0 && identity.peer == PeerId::bootstrap_server(identity.group) => {
                Some((LogPoint::default(), Membership::initial(identity.group, log_trust.server())))
            }
            Store::Empty if log.state.start.index == 0 => Some(Default::default()),
            Store::WithSnapshot(snapshot)
                if snapshot.group == identity.group && snapshot.point.index >= log.state.start.index =>
            {
                Some((snapshot.point, snapshot.membership))
            }
            Store::Empty | Store::WithSnapshot(_) | Store::WithoutSnapshot => None,
        };
        Some(Self { log, base })
    }

    /// Returns what shows that the log or the store has lost something.
    pub fn loss(&self) -> Option<DataLossCause> {
        match self.base {
            None => Some(DataLossCause::SnapshotDoesNotFit),
            Some(_) => (self.log.end().index < self.log.state.last).then_some(DataLossCause::EntryUnreadable),
        }
    }

    /// Returns the entries that continue the store, committed or not.
    #[must_use]
    pub fn into_unapplied(mut self) -> Vec<Entry> {
        let Some((applied, _)) = self.base else { return Vec::new() };
        self.log.continue_from(applied);
        self.log.entries.retain(|entry| entry.point.index > applied.index);
        self.log.entries
    }
}
