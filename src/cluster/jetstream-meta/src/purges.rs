//! The last purge of each account, by which servers recognise the deleted streams that they must not keep.
//!
//! A purged account may go to another tenant, who could undelete what `keep_deleted` has kept of the first. A server may be offline
//! during the purge, so a notice is not enough: the purge is part of the cluster metadata.
//!
//! It is stored as the deletion of a stream that has no name and has never existed. So it needs no format of its own, expires
//! like other deletions, and means nothing to a release that does not know it. Its number is above those of all earlier streams.

use clock::Timestamp;

use crate::change::Change;
use crate::metadata::ClusterMetadata;
use crate::record::Dropped;
use raft_group::StreamId;

const NAME: &str = "";
const CREATED: Timestamp = Timestamp::EPOCH;

impl ClusterMetadata {
    /// Whether the account of a deleted stream was purged after the stream had been created.
    pub fn was_purged(&self, account: &str, name: &str, created: Timestamp) -> bool {
        let Some(purge) = self.find_dropped(account, NAME, CREATED) else { return false };
        match self.find_dropped(account, name, created) {
            // Numbers depend on no clock, and an adopted stream keeps an earlier time of creation.
            Some(dropped) => dropped.id < purge.id,
            None => created <= purge.time,
        }
    }

    /// Returns the changes that record a purge. `id` is a number that no stream or group has.
    pub(crate) fn changes_for_purge(&self, account: &str, id: StreamId, time: Timestamp) -> Vec<Change> {
        assert!(id.0 > self.last_number(), "the number is new");
        // Only a stored stream takes its number by itself. This change comes first, because it names the revision that it makes.
        let take_number = Change::Counters {
            revision: self.revision().saturating_add(1),
            last_number: id.0,
            servers_version: self.servers_version(),
        };
        let mut changes = vec![take_number];
        changes.extend(self.find_dropped(account, NAME, CREATED).map(|earlier| Change::Forget(earlier.id)));
        let purge =
            Dropped { id, account: account.into(), name: NAME.to_owned(), created: CREATED, time, only_on: None };
        changes.push(Change::DropStream(purge.into()));
        changes
    }
}
