//! The metadata with which a meta group is bootstrapped: at the first start, and after a rescue.

use std::sync::Arc;

use clock::Rng;
use level::Level;
use raft_group::GroupId;

use crate::change::{Change, Head};
use crate::metadata::ClusterMetadata;
use crate::peers::Peers;
use crate::planner::VOTERS_MAX;
use crate::record::{Dropped, ServerRecord, StreamRecord};
use crate::settings::MetaContext;

/// A rescue raises all counters by this much, above any that the lost part of the log may have reached.
const RESCUE_GAP: u64 = 1 << 24;

impl ClusterMetadata {
    /// Whether metadata with this revision may come from a rescue of this cluster, which may have started from an older one.
    pub fn may_be_rescued_as(&self, revision: u64) -> bool {
        revision > self.revision().saturating_add(RESCUE_GAP / 2)
    }
}

/// Returns the number of a new meta group, from which streams and their groups are numbered.
///
/// It is random, so that logs which remain from another cluster match no stream, and above those of `old`. It is also
/// above `followed`, because a local peer bootstraps no group that is older than one in which it has taken part.
pub(super) fn new_group(old: &ClusterMetadata, followed: GroupId, rng: &mut Rng) -> GroupId {
    GroupId(old.last_number().max(followed.0).saturating_add(RESCUE_GAP + rng.below(1 << 48)))
}

/// Returns `old`, which is empty at the first start, as the metadata of a new cluster of the live servers.
///
/// A first start takes the highest level that all connected servers support. A rescue keeps the level: a higher one
/// would lock out the missing servers and end the way back, and a lower one would admit servers that cannot read the
/// streams.
///
/// A rescue deletes nothing on the evidence of the old metadata, which may be outdated or include uncommitted entries.
pub(super) fn first_metadata(
    old: &ClusterMetadata,
    head: Head,
    peers: &Peers,
    context: MetaContext<'_>,
) -> ClusterMetadata {
    let common_level = || peers.direct().map(|(_, hello)| hello.level).min().unwrap_or(Level::FIRST);
    let level = if head.former.is_empty() { common_level() } else { old.level() };
    let mut metadata = old.clone();
    for server in old.servers() {
        metadata.apply(Change::PutServer(ServerRecord { is_voter: false, ..server.clone() }));
    }
    let mut present: Vec<_> = peers
        .direct()
        .filter(|(id, hello)| context.is_live(*id) && !old.has_removed(*id) && hello.level >= level)
        .collect();
    present.sort_by_key(|(id, hello)| (*id != context.own(), hello.info.name.as_str()));
    // The first server of each cluster comes before the second of any.
    let place =
        |at: usize| present[..at].iter().filter(|(_, it)| it.info.cluster == present[at].1.info.cluster).count();
    let mut order: Vec<_> = (0..present.len()).collect();
    order.sort_by_key(|at| place(*at));
    let mut voters = 0;
    for (id, hello) in order.into_iter().map(|at| present[at]) {
        let is_name_taken =
            metadata.servers().any(|it| it.id != id && it.info.name == hello.info.name && context.is_live(it.id));
        if id == context.own() || !is_name_taken {
            voters += 1;
            let info = hello.info.clone();
            let level = hello.level;
            let is_voter = voters <= VOTERS_MAX;
            metadata.apply(Change::PutServer(ServerRecord { id, info, level, is_voter, is_leaving: false }));
            // Former leafnodes continue on their own.
            if metadata.is_leafnode(id) {
                metadata.apply(Change::Leafnode { server: id, is_leafnode: false });
            }
        }
    }
    for record in old.streams() {
        let config_version = record.config_version.saturating_add(RESCUE_GAP);
        let mut record = StreamRecord { config_version, ..(**record).clone() };
        let assignment = Arc::make_mut(&mut record.assignment);
        assignment.rescue(assignment.version.saturating_add(RESCUE_GAP), head.group);
        metadata.apply(Change::PutStream(Arc::new(record)));
    }
    // The metadata includes the end of a log that may never have been committed.
    for dropped in old.all_dropped() {
        metadata.apply(Change::DropStream(Arc::new(Dropped { only_on: Some(Vec::new()), ..(**dropped).clone() })));
    }
    let revision = metadata.revision().saturating_add(RESCUE_GAP);
    let last_number = head.group.0;
    metadata.apply(Change::Head(Arc::new(Head { level, ..head })));
    metadata.apply(Change::Counters { revision, last_number, servers_version: metadata.servers_version() });
    metadata
}
