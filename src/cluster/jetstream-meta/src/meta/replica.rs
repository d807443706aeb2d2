//! [`MetaReplica`]: the metadata on this server, with the local peer that feeds it and the snapshot that it restarts from.

use std::collections::BTreeSet;
use std::sync::Arc;

use clock::Rng;
use level::Level;
use raft_group::{
    Assignment, BootstrapServer, CommittedMembership, GroupId, Incarnation, LocalPeer, LogPoint, LogTrust, Member,
    Membership, Payload, RaftGroup, RaftSnapshot, Recovered, Retention, Role, ServerId, Settings, Store, StoredLog,
    StreamId,
};

use super::discovery::Discovery;
use crate::change::decode_entry;
use crate::error::Error;
use crate::metadata::ClusterMetadata;
use crate::snapshot::{MetaFiles, SnapshotJob, SnapshotWritten};

/// Stands for the bootstrap server of a group that this incarnation does not bootstrap.
const NO_BOOTSTRAP_SERVER: BootstrapServer = BootstrapServer { server: ServerId(0), incarnation: Incarnation(0) };

pub(super) struct MetaReplica {
    /// `None` after a failure, and after this server was removed.
    pub(super) local_peer: Option<LocalPeer>,
    pub(super) metadata: ClusterMetadata,
    /// The members that this server, as the leader, has last confirmed.
    pub(super) reported: Option<CommittedMembership>,
    pub(super) own: BootstrapServer,
    /// The highest group that this incarnation has followed, in any cluster.
    pub(super) group_max: GroupId,
    assignment: Arc<Assignment>,
    /// The group that this incarnation has bootstrapped.
    bootstrapped: Option<GroupId>,
    /// The last change in the log at the start. The previous incarnation may have acted on it, and on no later one.
    floor: LogPoint,
    /// The streams that have changed since the metadata was last given to the server; `None` before the first time.
    changed: Option<BTreeSet<StreamId>>,
    snapshots: Snapshots,
}

struct Snapshots {
    files: MetaFiles,
    durable: Option<RaftSnapshot>,
    bytes: u64,
    /// The size of the snapshot that waits for its installation.
    received_bytes: u64,
    is_writing: bool,
    /// The log needs space.
    is_wanted: bool,
    /// The last attempt has failed, so the next one waits for a tick.
    has_failed: bool,
}

impl MetaReplica {
    pub(super) fn open(
        files: MetaFiles,
        supported: Level,
        settings: &Settings,
        log_trust: &LogTrust,
        logs: Vec<StoredLog>,
        rng: &mut Rng,
    ) -> Result<Self, Error> {
        let (durable, metadata, bytes) = match files.read(supported)? {
            Some(found) if found.is_outdated => {
                let bytes = files.write(&found.snapshot, &found.metadata)?;
                (Some(found.snapshot), found.metadata, bytes)
            }
            Some(found) => (Some(found.snapshot), found.metadata, found.bytes),
            None => (None, ClusterMetadata::default(), 0),
        };
        let own = BootstrapServer { server: log_trust.server(), incarnation: log_trust.incarnation() };
        let entries =
            logs.iter().filter(|log| log.state.identity.group == metadata.head.group).flat_map(|log| &log.entries);
        let changes = entries.filter(|entry| matches!(&entry.payload, Payload::Data(data) if !data.is_empty()));
        let floor = changes.map(|entry| entry.point).max().unwrap_or_default();
        let assignment =
            Arc::new(Assignment::new(StreamId::META, metadata.head.group, NO_BOOTSTRAP_SERVER, vec![own.server]));
        // Without a snapshot, the store counts as `WithoutSnapshot`, not as `Empty`. So every group is bootstrapped
        // with a snapshot and every member installs one, which makes the cluster ID durable before the first vote.
        let store = durable.clone().map_or(Store::WithoutSnapshot, Store::WithSnapshot);
        let settings = Arc::new(Settings { syncs_entries: true, ..settings.clone() });
        let local_peer = LocalPeer::new(settings, log_trust, assignment.clone(), Recovered { store, logs }, rng);
        let snapshots = Snapshots {
            files,
            durable,
            bytes,
            received_bytes: 0,
            is_writing: false,
            is_wanted: false,
            has_failed: false,
        };
        let local_peer = Some(local_peer);
        Ok(Self {
            local_peer,
            metadata,
            reported: None,
            own,
            group_max: GroupId::default(),
            assignment,
            bootstrapped: None,
            floor,
            changed: None,
            snapshots,
        })
    }

    pub(super) fn group(&self) -> Option<&RaftGroup> {
        self.local_peer.as_ref()?.group()
    }

    pub(super) fn group_mut(&mut self) -> Option<&mut RaftGroup> {
        self.local_peer.as_mut()?.group_mut()
    }

    /// Whether the applied members include this peer. It then has all that was committed when it asked to join.
    pub(super) fn is_member(&self) -> bool {
        self.group().is_some_and(|group| group.membership().member(group.identity().peer).is_some())
    }

    /// Whether the metadata is at least as new as any that this server has followed. No output may be waiting.
    ///
    /// After a restart, the applied metadata is that of the snapshot until the rest of the log is known to be
    /// committed. A server that followed it could undo what it has already done, for example delete a replica that a
    /// later entry has assigned to it.
    pub(super) fn check_current(&mut self) -> bool {
        let Some(group) = self.group().filter(|_| self.is_member()) else { return false };
        if self.floor != LogPoint::default()
            && group.identity().incarnation != self.own.incarnation
            && !raft_group::Bug::OlderMetadataFollowed.is_on()
            && group.snapshot().is_none_or(|snapshot| snapshot.point < self.floor)
        {
            return false;
        }
        self.floor = LogPoint::default();
        true
    }

    /// Returns the servers of the members, once a quorum knows durably that there are no others.
    pub(super) fn settled_members(&self) -> Option<Vec<ServerId>> {
        Some(self.settled_membership()?.members.iter().map(|member| member.server).collect())
    }

    /// Whether a quorum knows durably that a server does not vote.
    pub(super) fn has_no_vote(&self, server: ServerId) -> bool {
        let votes = |member: &Member| member.server == server && member.role != Role::Learner;
        self.settled_membership().is_some_and(|membership| !membership.members.iter().any(votes))
    }

    fn settled_membership(&self) -> Option<&Membership> {
        let membership = self.group()?.membership();
        (self.reported.as_ref()?.membership == *membership).then_some(membership)
    }

    pub(super) fn bootstrap(&mut self, group: GroupId) {
        self.bootstrapped = Some(group);
    }

    /// Gives the local peer the assignment that follows from the metadata. No log is above the meta log to name one.
    pub(super) fn follow(&mut self, discovery: &Discovery) {
        let group = discovery.head.as_ref().map(|head| head.group).unwrap_or_default();
        self.group_max = self.group_max.max(group);
        let servers = || self.metadata.servers().filter(|_| discovery.has_metadata);
        let voters: Vec<_> = servers().filter(|it| it.is_voter).map(|it| it.id).collect();
        // A server that leaves needs the metadata for as long as a stream may need its replica.
        let holds =
            |server| self.metadata.streams().any(|record| record.assignment.servers_with_data.contains(&server));
        let learners = servers().filter(|it| !it.is_voter && (!it.is_leaving || holds(it.id)));
        let mut learners: Vec<_> = learners.map(|it| it.id).collect();
        // Metadata that does not list this server yet must not keep it from joining, or make it delete anything.
        if !voters.contains(&self.own.server) && !learners.contains(&self.own.server) {
            learners.push(self.own.server);
        }
        let peers =
            discovery.metadata_versions().filter(|(_, cluster)| cluster.group == group).map(|(server, _)| server);
        let servers_with_data: BTreeSet<_> = servers().map(|server| server.id).chain(peers).collect();
        let members = self.group().into_iter().flat_map(|group| &group.membership().members);
        let reported = self.reported.clone().filter(|reported| reported.group == group);
        debug_assert!(
            voters.contains(&self.own.server) != learners.contains(&self.own.server),
            "this server has one role"
        );
        let assignment = Assignment {
            stream: StreamId::META,
            group,
            bootstrap_server: if self.bootstrapped == Some(group) { self.own } else { NO_BOOTSTRAP_SERVER },
            version: if discovery.has_metadata { self.metadata.servers_version() } else { 0 },
            evicted: members.map(|member| member.server).filter(|server| !voters.contains(server)).collect(),
            voters,
            learners,
            servers_with_data: servers_with_data.into_iter().collect(),
            reported: Some(reported.unwrap_or(CommittedMembership { group, membership: Membership::default() })),
            forgotten: None,
        };
        if *self.assignment != assignment {
            self.assignment = Arc::new(assignment);
            if let Some(local_peer) = &mut self.local_peer {
                local_peer.handle_assignment(self.assignment.clone());
            }
        }
    }

    pub(super) fn apply(&mut self, entry: &[u8], supported: Level) -> Result<(), Error> {
        let level = self.metadata.level();
        for change in decode_entry(entry, supported)? {
            if let Some(changed) = &mut self.changed {
                changed.extend(change.stream());
            }
            self.metadata.apply(change);
        }
        self.record_level(level);
        Ok(())
    }

    /// Counts all streams as changed if the level is no longer `before`, because each one has to learn it.
    fn record_level(&mut self, before: Level) {
        if let Some(changed) = self.changed.as_mut().filter(|_| self.metadata.level() != before) {
            changed.extend(self.metadata.streams().map(|record| record.id));
        }
    }

    /// Replaces the metadata, durably.
    pub(super) fn install(&mut self, snapshot: RaftSnapshot, metadata: ClusterMetadata) -> Result<(), Error> {
        self.snapshots.bytes = self.snapshots.files.write(&snapshot, &metadata)?;
        self.replace(snapshot, metadata);
        Ok(())
    }

    /// Writes the metadata that the leader has sent, before Raft learns of it. Raft cannot undo an installation, so a full disk
    /// at that point would end this server's part in the meta group. Here it only makes the leader send the metadata again.
    pub(super) fn receive(&mut self, snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Result<(), Error> {
        self.snapshots.received_bytes = self.snapshots.files.write_received(snapshot, metadata)?;
        Ok(())
    }

    /// Replaces the metadata, durably, by the last one that [`Self::receive`] has written.
    pub(super) fn install_received(&mut self, snapshot: RaftSnapshot, metadata: ClusterMetadata) -> Result<(), Error> {
        self.snapshots.files.accept_received()?;
        self.snapshots.bytes = self.snapshots.received_bytes;
        self.replace(snapshot, metadata);
        Ok(())
    }

    fn replace(&mut self, snapshot: RaftSnapshot, metadata: ClusterMetadata) {
        self.snapshots.durable = Some(snapshot);
        let old = std::mem::replace(&mut self.metadata, metadata);
        if let Some(changed) = &mut self.changed {
            let differing = self.metadata.streams().filter(|record| old.stream(record.id) != Some(record));
            let offline = old.streams().filter(|record| self.metadata.stream(record.id).is_none());
            changed.extend(differing.chain(offline).map(|record| record.id));
        }
        self.record_level(old.level());
    }

    /// Returns the streams that have changed since the last call; the first time, all.
    pub(super) fn take_changed(&mut self) -> Vec<StreamId> {
        match self.changed.replace(BTreeSet::new()) {
            Some(changed) => changed.into_iter().collect(),
            None => self.metadata.streams().map(|record| record.id).collect(),
        }
    }

    pub(super) fn want_snapshot(&mut self) {
        self.snapshots.is_wanted = true;
    }

    pub(super) fn postpone_snapshots(&mut self) {
        self.snapshots.has_failed = true;
    }

    /// Returns the job for a snapshot, if one is due.
    pub(super) fn start_snapshot(&mut self, snapshot_bytes: u64, is_tick: bool) -> Option<SnapshotJob> {
        self.snapshots.has_failed &= !is_tick;
        let group = self.group()?;
        let snapshots = &self.snapshots;
        let is_due =
            snapshots.is_wanted || group.bytes_since_snapshot() > snapshot_bytes.max(snapshots.bytes.saturating_mul(4));
        let snapshot = (is_due && !snapshots.is_writing && !snapshots.has_failed).then(|| group.snapshot())??;
        self.snapshots.is_writing = true;
        Some(SnapshotJob { files: self.snapshots.files.clone(), snapshot, metadata: Box::new(self.metadata.clone()) })
    }

    pub(super) fn finish_snapshot(
        &mut self,
        SnapshotWritten { snapshot, result }: SnapshotWritten,
    ) -> Result<(), Error> {
        self.snapshots.is_writing = false;
        let is_wanted = std::mem::take(&mut self.snapshots.is_wanted);
        let bytes = result?;
        let is_latest =
            |durable: &RaftSnapshot| durable.group == snapshot.group && durable.point.index <= snapshot.point.index;
        if let Some(local_peer) =
            self.local_peer.as_mut().filter(|_| self.snapshots.durable.as_ref().is_some_and(is_latest))
        {
            self.snapshots.files.accept_staged()?;
            local_peer
                .handle_snapshot_durable(&snapshot, if is_wanted { Retention::Nothing } else { Retention::ForMembers });
            self.snapshots.durable = Some(snapshot);
            self.snapshots.bytes = bytes;
        }
        Ok(())
    }

    /// Writes a snapshot now, unless the last one is up to date.
    pub(super) fn write_snapshot(&mut self) -> Result<(), Error> {
        if let Some(snapshot) =
            self.group().and_then(RaftGroup::snapshot).filter(|it| self.snapshots.durable.as_ref() != Some(it))
        {
            self.snapshots.files.write(&snapshot, &self.metadata)?;
            self.snapshots.durable = Some(snapshot);
        }
        Ok(())
    }
}
