//! The invariants of consensus and of the replicas. They judge effects, disks and applied states.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{ConsumerConfig, RetentionPolicy, StorageType};
use jetstream_meta::{ClusterMetadata, Phase, StoredStream, StreamRecord, StreamReport};
use jetstream_node::{Event, Idle};
use jetstream_replica::{Applied, ReplicaRole, StreamReplica};
use raft_group::{
    Body, CommittedMembership, DataLossCause, GroupId, HostEffect, LogChange, LogIndex, Member, Message, PeerId,
    RaftMessage, ServerId, StreamId, Term, TrustRecord,
};

use crate::commands::Promise;
use crate::consumers::number_of_consumer;
use crate::history::Epoch;
use crate::operator::ACCOUNT;
use crate::owner::OwnerId;
use crate::server::Server;
use crate::world::{MS, World, hash};

/// The terms of a standalone stream count from here, by the time at which it starts to serve. It is far above the terms of Raft,
/// which jump to the time in milliseconds after a restart.
const STANDALONE_TERM: Term = 1 << 62;

/// What must be equal on all replicas after the same entry.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Fingerprint {
    /// Messages, bytes, first and last sequence.
    store: [u64; 4],
    time: Timestamp,
    config_version: Option<u64>,
    /// Last delivery, floor and number of the pending messages, for each consumer.
    consumers: Vec<[u64; 4]>,
}

#[derive(Clone, Default)]
pub(crate) struct Oracle {
    /// A server whose state is not compared, because it may be from a history that a restore has lost. Its responses are checked.
    pub(crate) with_lost_history: Option<usize>,
    /// Since when there has been no fault, and all replicas have been current.
    pub(crate) healthy_since: Option<u64>,
    /// Peers whose logs or snapshots have lost something.
    pub(crate) untrusted: BTreeSet<(StreamId, PeerId)>,
    /// Those that can know it.
    pub(crate) banned: BTreeSet<(StreamId, PeerId)>,
    /// The last group that each server has reported as closed.
    pub(crate) closed: BTreeMap<(ServerId, StreamId), GroupId>,
    /// All such reports, also those that an old image has made a server forget.
    ever_closed: BTreeSet<(ServerId, GroupId)>,
    /// When something has last arrived at a server from another.
    pub(crate) heard: BTreeMap<(usize, ServerId), u64>,
    pub(crate) memory_streams: BTreeSet<StreamId>,
    /// The newest entry that any replica has applied.
    pub(crate) newest: BTreeMap<StreamId, (GroupId, Term, LogIndex)>,
    /// A stream that a rescue of the meta group has forgotten, with its servers.
    pub(crate) forgotten: Option<(StreamRecord, Vec<usize>)>,
    /// Name and creation time of all streams that have existed.
    streams: BTreeMap<StreamId, (String, Timestamp)>,
    /// The dropped streams by name and time of deletion. All attempts of a request have the same time.
    deletions: BTreeMap<(String, Timestamp), StreamId>,
    /// Servers that metadata has released from a stream.
    released: BTreeSet<(usize, StreamId)>,
    /// The server IDs that metadata has assigned to a stream at any time.
    assigned: BTreeSet<(ServerId, StreamId)>,
    /// Logs that were to be removed. A power failure can bring one back after its snapshot was deleted.
    removed: BTreeSet<(StreamId, PeerId)>,
    /// Servers that have begun to delete a replica. A crash can leave its log without its files.
    deleting: BTreeSet<(usize, StreamId)>,
    /// The group in the last query that each server has received.
    queried: BTreeMap<(ServerId, StreamId), GroupId>,
    /// The last snapshot that each peer was sent for installation.
    installed: BTreeMap<PeerId, LogIndex>,
    leaders: BTreeMap<(StreamId, Epoch), usize>,
    votes: BTreeMap<(StreamId, PeerId, Term), PeerId>,
    /// By entry, and by the records without a good copy that the replica has given up.
    applied: BTreeMap<(StreamId, GroupId, LogIndex, Vec<u64>), Fingerprint>,
    metadata_versions: BTreeMap<u64, Arc<ClusterMetadata>>,
    /// The revision that each server has followed last.
    pub(crate) revisions: BTreeMap<ServerId, u64>,
}

impl Oracle {
    pub(crate) fn name(&self, stream: StreamId) -> &str {
        self.streams.get(&stream).map_or("meta", |(name, _)| name)
    }

    /// Returns the numbers of voters that were assigned to a stream up to a revision.
    pub(crate) fn voter_counts(&self, stream: StreamId, revision: u64) -> impl Iterator<Item = usize> {
        let records = self.metadata_versions.range(..=revision).filter_map(move |(_, it)| it.stream(stream));
        records.map(|record| record.assignment.voters.len())
    }

    pub(crate) fn record_received(&mut self, server: ServerId, stream: StreamId, message: &Message) {
        if let Message::Query { group, .. } = message {
            self.queried.insert((server, stream), *group);
        } else if let Message::Raft(RaftMessage { to, body: Body::Install(snapshot), .. }) = message {
            self.installed.insert(*to, snapshot.point.index);
        }
    }
}

impl Fingerprint {
    fn of(applied: &Applied) -> Self {
        let (state, consumers) = (applied.store().state(), applied.consumers().map(|(_, it)| it.state()));
        Self {
            store: [state.msgs, state.bytes, state.first_seq, state.last_seq],
            time: applied.time(),
            config_version: applied.config_version(),
            consumers: consumers
                .map(|it| {
                    [
                        it.delivered.consumer_seq,
                        it.delivered.stream_seq,
                        it.ack_floor.stream_seq,
                        it.pending.len() as u64,
                    ]
                })
                .collect(),
        }
    }
}

pub(crate) fn consumers_of(applied: &Applied) -> Vec<ConsumerConfig> {
    applied.consumers().map(|(_, consumer)| consumer.config().expect("it is supported")).collect()
}

impl World {
    pub(crate) fn check_metadata(&mut self, slot: usize, metadata: &Arc<ClusterMetadata>, changed: &[StreamId]) {
        if self.oracle.with_lost_history == Some(slot) {
            return;
        }
        let (revision, oracle) = (metadata.revision(), &mut self.oracle);
        let before = oracle.revisions.insert(self.servers[slot].id, revision);
        assert!(before <= Some(revision), "a server follows older metadata than before");
        let first = oracle.metadata_versions.entry(revision).or_insert_with(|| metadata.clone());
        assert!(
            first.streams().eq(metadata.streams()) && first.servers().eq(metadata.servers()),
            "tables differ at {revision}"
        );
        assert!(first.cluster_id() == metadata.cluster_id(), "two clusters have begun");
        let is_read = |server: &Server| metadata.server(server.id).is_none() || server.level >= metadata.level();
        assert!(self.servers.iter().all(is_read), "the level rises before all servers are upgraded");
        // Also of older metadata: one server can act on a revision that the others have passed within one change.
        self.record_releases(metadata, changed);
        if self.metadata.as_ref().is_some_and(|newest| newest.revision() >= revision) {
            return;
        }
        if self.metadata.as_ref().is_some_and(|newest| newest.level() < metadata.level()) {
            self.count("levels raised");
        }
        self.check_leafnodes(metadata);
        for old in self.records() {
            let Some(new) = metadata.stream(old.id) else {
                assert!(
                    self.operator.account_for_deletion(&old),
                    "the stream {} disappears without a request",
                    old.name()
                );
                continue;
            };
            if old.phase == Phase::Restoring && new.phase != Phase::Restoring {
                self.count("restores");
            }
            // One metadata can both end a group of one and begin the next.
            let was_standalone = old.is_standalone
                || (old.assignment.voters == [new.assignment.bootstrap_server.server]
                    && new.assignment.reported_membership().is_some_and(|reported| reported.index == 0));
            let is_replaced = new.assignment.group != old.assignment.group && !was_standalone;
            let is_closed =
                self.oracle.ever_closed.contains(&(new.assignment.bootstrap_server.server, old.assignment.group));
            let is_new = matches!(old.phase, Phase::Restoring | Phase::Bootstrapping { .. });
            assert!(!is_replaced || is_closed || is_new, "the old group is still open on the founder");
        }
        self.metadata = Some(metadata.clone());
        // A stream can come and go within one change.
        for dropped in changed.iter().filter_map(|stream| metadata.dropped(*stream)) {
            let first = *self.oracle.deletions.entry((dropped.name.clone(), dropped.time)).or_insert(dropped.id);
            assert!(first == dropped.id, "one request deletes two streams of the name {}", dropped.name);
            self.oracle.streams.insert(dropped.id, (dropped.name.clone(), dropped.created));
            self.record_adoption(dropped.id, &dropped.name, dropped.created);
        }
        for record in metadata.streams().filter(|record| changed.contains(&record.id)) {
            self.log_line(format_args!(
                "metadata {revision} {} {:?} standalone {} {:?}",
                record.name(),
                record.phase,
                record.is_standalone,
                record.assignment
            ));
            self.record_adoption(record.id, record.name(), record.created);
            if !self.oracle.streams.contains_key(&record.id)
                && self.oracle.streams.values().any(|it| it.0 == record.name())
            {
                self.count("successors");
            }
            self.history(record.id).record_config(&record.config);
            self.oracle.streams.insert(record.id, (record.name().to_owned(), record.created));
            self.oracle.memory_streams.extend((record.config.storage == StorageType::Memory).then_some(record.id));
        }
    }

    fn record_releases(&mut self, metadata: &ClusterMetadata, changed: &[StreamId]) {
        for record in metadata.streams().filter(|record| changed.contains(&record.id)) {
            // Judged here without the rule that the servers use.
            let reported = record.assignment.reported_membership();
            let is_released = |id: &ServerId| {
                !record.assignment.wants(*id) && reported.is_some_and(|it| it.members.iter().all(|it| it.server != *id))
            };
            self.oracle.assigned.extend(record.assignment.servers_with_data.iter().map(|id| (*id, record.id)));
            // If the present ID was assigned, this membership was committed after the earlier IDs had ended. They may still be
            // listed in it, but a quorum without them has all their entries.
            let is_current = reported.is_some_and(|it| it.version == record.assignment.version);
            let is_superseded = |id| is_current && self.oracle.assigned.contains(&(id, record.id)) && is_released(&id);
            let is_free = |server: &Server| is_superseded(server.id) || server.ids.iter().all(is_released);
            let released = self.servers.iter().enumerate().filter(|(_, server)| is_free(server));
            self.oracle.released.extend(released.map(|(slot, _)| (slot, record.id)));
        }
    }

    pub(crate) fn check_deletion(&mut self, slot: usize, stream: StreamId) {
        let is_dropped = self.metadata.as_ref().is_some_and(|metadata| metadata.stream(stream).is_none());
        let is_released = self.oracle.released.contains(&(slot, stream));
        assert!(is_dropped || is_released, "files are deleted without evidence");
        self.oracle.deleting.insert((slot, stream));
        self.count("replicas deleted");
    }

    /// Checks the failure of an action.
    pub(crate) fn check_failure(&self, slot: usize, error: &dyn std::error::Error) {
        let has_cause = self.servers[slot].is_disk_bad || self.has_crashed(slot);
        assert!(has_cause, "a stream stays offline without a cause: {error}");
    }

    pub(crate) fn is_deleted(&self, stream: StreamId) -> bool {
        self.metadata.as_ref().is_some_and(|metadata| metadata.dropped(stream).is_some())
    }

    /// Looks at a name that was reconciled with the metadata `followed`.
    pub(crate) fn check_idle(&mut self, slot: usize, name: &str, followed: &ClusterMetadata) {
        let idle = self.process(slot).reconciler.core.idle().get(&(ACCOUNT.into(), name.to_owned())).cloned();
        idle.iter().for_each(|idle| self.log_line(format_args!("s{slot} {name} is {idle:?}")));
        // A server with old metadata opens a deleted stream, whose files a fault was free to destroy.
        let stream = followed.find(ACCOUNT, name).map(|record| record.id);
        let is_obsolete = stream.is_some_and(|stream| self.is_deleted(stream));
        match idle {
            Some(Idle::Faulty(reason)) if !self.process(slot).has_log_failed && !is_obsolete => {
                self.check_failure(slot, &*Box::<dyn std::error::Error>::from(reason))
            }
            Some(Idle::Orphan(_)) => self.count("orphans"),
            Some(_) | None => {}
        }
    }

    pub(crate) fn is_orphan(&mut self, slot: usize, name: &str) -> bool {
        let idle = self.process(slot).reconciler.core.idle();
        matches!(idle.get(&(ACCOUNT.into(), name.to_owned())), Some(Idle::Orphan(_)))
    }

    pub(crate) fn check_deletion_of_files(&mut self, slot: usize, name: &str) {
        let Ok(Some(stored)) = StoredStream::read(&self.process(slot).settings.directory, ACCOUNT, name) else {
            return;
        };
        let key = stored.meta.as_ref().ok().map(|(_, created)| (stored.name.clone(), *created));
        let known = self.oracle.streams.iter().find(|(_, known)| Some(*known) == key.as_ref()).map(|(id, _)| *id);
        // A stream can be adopted and deleted between two versions that servers publish.
        let dropped = || Some(self.metadata.as_ref()?.find_dropped(ACCOUNT, name, key.as_ref()?.1)?.id);
        let stream = known.or_else(dropped).expect("files are deleted without evidence: their stream is unknown");
        if let (None, Some((name, created))) = (known, key) {
            assert!(self.operator.take_deletion(&name), "the stream {name} disappears without a request");
            self.record_adoption(stream, &name, created);
            self.oracle.streams.insert(stream, (name, created));
        }
        self.check_deletion(slot, stream);
    }

    /// Compares a replica with the others at the same entry, and learns of new messages.
    fn check_applied(&mut self, slot: usize, id: OwnerId) {
        if self.oracle.with_lost_history == Some(slot) {
            return;
        }
        let owner = &mut self.servers[slot].process.as_mut().expect("the server runs").owners[id.0];
        let (stream, Some(replica)) = (owner.record.id, owner.runner.replica()) else { return };
        let history = self.histories.entry(stream).or_default();
        let Some(group) = replica.local_peer().and_then(|it| it.group()) else { return };
        let (identity, index) = (group.identity(), group.applied_index());
        // A new peer keeps the store of the old one until it has installed a snapshot.
        let Some(applied) = owner.runner.applied().filter(|it| index > 0 && it.last().index <= index) else { return };
        let (id, own) = (applied.settled(), Fingerprint::of(applied));
        // One that has found damage knows what it lacks, and is compared when it has fetched that.
        if applied.is_exact() {
            let lost = history.ruined.iter().copied().filter(|seq| applied.store().lost().seqs.contains(*seq));
            let key = (stream, identity.group, id.index, lost.collect());
            let first = self.oracle.applied.entry(key).or_insert_with(|| own.clone());
            assert!(*first == own, "replicas differ at {id:?} of {}: {first:?} and {own:?}", owner.record.name());
        }
        let newest = self.oracle.newest.entry(stream).or_default();
        *newest = (identity.group, id.term, id.index).max(*newest);
        applied.store_mut().set_allows_gaps(true);
        for seq in history.last_seq() + 1..=own.store[3] {
            if let Ok(Some(message)) = applied.store_mut().load_seq(seq) {
                history.record_read_back(seq, &message.payload, message.timestamp);
            }
        }
        applied.store_mut().set_allows_gaps(false);
        history.record_last_seq(own.store[3]);
    }

    /// Looks at a runner after a call, before its effects are performed. `subscribes`: one of them is a subscription.
    pub(crate) fn review_leadership(&mut self, slot: usize, id: OwnerId, subscribes: bool) {
        if self.owner(slot, id).is_obsolete {
            return;
        }
        self.check_applied(slot, id);
        let (now, owner) = (self.now, self.owner(slot, id));
        let leadership = |replica: &StreamReplica| replica.local_peer()?.group()?.leadership();
        let leading = owner.runner.replica().filter(|replica| replica.role() == ReplicaRole::Leading);
        let mut epoch = leading.and_then(leadership).map(|it| (it.group, it.term));
        if owner.runner.standalone().is_some() && (subscribes || owner.is_subscribed) {
            // It follows all leaders of the group that has ended, and precedes those of the next one.
            let group = GroupId(owner.record.assignment.group.0 - u64::from(!owner.record.is_standalone));
            epoch = owner.epoch.filter(|(_, term)| *term >= STANDALONE_TERM).or(Some((group, STANDALONE_TERM + now)));
        }
        let before = std::mem::replace(&mut owner.epoch, epoch);
        let Some(epoch) = epoch.filter(|epoch| before != Some(*epoch)) else { return };
        let last = std::mem::replace(&mut owner.last_epoch, epoch);
        match (last == Epoch::default(), last.1 >= STANDALONE_TERM, epoch.1 >= STANDALONE_TERM) {
            (false, false, true) => self.count("groups ended"),
            (false, true, false) => self.count("groups begun by standalone streams"),
            _ => {}
        }
        self.check_serving(slot, id, epoch);
    }

    /// Checks that a new leader has all that earlier ones have promised.
    fn check_serving(&mut self, slot: usize, id: OwnerId, epoch: Epoch) {
        let has_disk_failed = self.servers[slot].has_disk_failed;
        let owner = &mut self.servers[slot].process.as_mut().expect("the server runs").owners[id.0];
        let (stream, config) = (owner.record.id, owner.record.config.clone());
        // A consumer whose files could not be synced is reported as offline, and keeps them. It must be back after the restart.
        let is_excused = has_disk_failed && owner.runner.standalone().is_some();
        let offline = if is_excused { owner.runner.offline_consumers().into_keys().collect() } else { Vec::new() };
        let history = self.histories.entry(stream).or_default();
        let consumers = if let Some(standalone) = owner.runner.standalone() {
            history.standalone_on.insert(slot);
            let state = standalone.state(true);
            // Messages whose acknowledgement a crash has prevented count for the limits too.
            for seq in state.first_seq..=state.last_seq {
                if let Ok(message) = standalone.message(&MsgGetRequest { seq, ..MsgGetRequest::default() }) {
                    history.record_read_back(seq, &message.data, message.time);
                }
            }
            history.record_last_seq(state.last_seq);
            history.check_contents(epoch, standalone.config(), state.last_seq, |seq| {
                (state.first_seq..=state.last_seq).contains(&seq) && !state.deleted.contains(&seq)
            });
            standalone.consumers().map(|consumer| consumer.config().clone()).collect()
        } else {
            let reported = self.metadata.as_ref().and_then(|it| it.stream(stream)).map(|it| &it.assignment.reported);
            let is_reported = reported.is_none_or(|reported| reported.as_ref().is_some_and(|it| it.group >= epoch.0));
            assert!(is_reported, "a group serves before it is placed");
            let Some(applied) = owner.runner.applied() else { return };
            // A leader that is being repaired responds to no read of what it lacks, and is checked at the end.
            if applied.is_exact() {
                let store = applied.store();
                history.check_contents(epoch, applied.config(), store.state().last_seq, |seq| store.contains(seq));
            }
            let (consumers, is_first) = (consumers_of(applied), applied.config_version().is_none());
            // The first leader creates lost consumers in its first round, which is not applied yet.
            let first = owner.runner.led_stream().filter(|_| is_first);
            first.map_or(consumers, |stream| stream.consumers().map(|it| it.config().clone()).collect())
        };
        history.check_consumers(epoch, &consumers, &offline);
        let applied = owner.runner.applied();
        applied.iter().for_each(|applied| history.inherit_counts(applied));
        let switches: Vec<_> =
            applied.iter().flat_map(|it| it.consumers()).filter_map(|(_, it)| it.state().switches.as_ref()).collect();
        let cases = [
            (switches.iter().any(|it| !it.heads.is_empty()), "new leaders with heads"),
            (switches.iter().any(|it| !it.dying.is_empty()), "new leaders with dying messages"),
            (config.retention == RetentionPolicy::Interest, "new leaders with interest retention"),
            (config.storage == StorageType::Memory, "new leaders with consumers of memory streams"),
            (history.consumers.iter().any(|it| it.acks_all), "new leaders with AckAll"),
            (history.consumers.iter().any(|it| it.deliver_max.is_some()), "new leaders with MaxDeliver"),
        ];
        let reached = cases.into_iter().filter(|(is_case, _)| *is_case && !consumers.is_empty());
        reached.for_each(|(_, name)| self.count(name));
    }

    pub(crate) fn check_event(&mut self, slot: usize, id: OwnerId, event: &Event) {
        let owner = self.owner(slot, id);
        let (stream, role) = (owner.record.id, owner.runner.replica().map(StreamReplica::role));
        match event {
            Event::Report(_, StreamReport::CommittedMembership(reported)) => self.check_reported(stream, reported),
            Event::LeftGroup if role == Some(ReplicaRole::Released) => self.check_deletion(slot, stream),
            Event::Failed => {
                let has_cause = self.servers[slot].is_disk_bad || self.process(slot).has_log_failed;
                assert!(has_cause, "a replica stops without a cause");
                self.count("stopped replicas");
            }
            Event::Leading | Event::LostQuorum | Event::Report(..) | Event::LeftGroup => {}
        }
    }

    /// Checks that a replica has applied a consumer that it confirms.
    pub(crate) fn check_promise(&mut self, slot: usize, id: OwnerId, promise: usize) {
        let (stream, _, Promise::Consumer(number, _)) = self.promises[promise] else { return };
        let Some(applied) = self.owner(slot, id).runner.replica().and_then(StreamReplica::applied) else { return };
        let is_applied = consumers_of(applied).iter().any(|config| number_of_consumer(config) == number);
        let is_doomed = self.history(stream).consumers[number].is_doomed;
        assert!(is_applied || is_doomed, "a confirmed consumer is lost: it is not in the state of its group");
    }

    /// Checks that a leader which delivers has heard from a quorum within a second of its clock.
    pub(crate) fn check_delivering(&self, slot: usize, stream: StreamId) {
        let Some(group) = self.servers[slot].local_peer(stream).and_then(|it| it.group()) else { return };
        let is_heard = |member: &Member| {
            let heard = self.oracle.heard.get(&(slot, member.server));
            member.server == self.servers[slot].id || heard.is_some_and(|time| self.now - time <= 1021 * MS)
        };
        assert!(group.membership().has_quorum(is_heard), "a leader delivers without a quorum");
    }

    fn check_reported(&self, stream: StreamId, reported: &CommittedMembership) {
        let knows = |member: &Member| {
            let state = self.slot_of(member.server).and_then(|it| self.servers[it].files.log.synced_state(member.peer));
            // A log that was lost or removed since may have known it.
            self.oracle.untrusted.contains(&(stream, member.peer))
                || state.is_none_or(|it| it.commit >= reported.membership.index)
        };
        let is_exempt = !self.profile.syncs_entries || reported.membership.index == 0;
        assert!(is_exempt || reported.membership.has_quorum(knows), "members are placed that no quorum knows durably");
    }

    pub(crate) fn check_effect(&mut self, slot: usize, stream: StreamId, effect: &HostEffect) {
        if stream == StreamId::META {
            self.check_meta_effect(slot, effect);
        }
        let (key, oracle) = ((self.servers[slot].id, stream), &mut self.oracle);
        match effect {
            HostEffect::Send(_, Message::Raft(message)) => self.check_message(slot, stream, message),
            HostEffect::Report(_, report) if report.is_closed => {
                let (group, closed) = (oracle.queried.get(&key).copied(), oracle.closed.entry(key).or_default());
                *closed = group.unwrap_or_default().max(*closed);
                let recorded = self.servers[slot].process.as_ref().map(|process| process.log_trust.closed(stream));
                assert!(recorded >= group, "a closing is reported before its sync");
                oracle.ever_closed.insert((key.0, group.unwrap_or_default()));
            }
            HostEffect::Announce(it) if it.leads => {
                let leader = *oracle.leaders.entry((stream, (it.group, it.term))).or_insert(slot);
                assert!(leader == slot, "two leaders in a term");
                self.count("elections");
            }
            HostEffect::Record(TrustRecord::Untrusted(peer, cause)) => {
                // A crash can leave the installed snapshot of a new group beside the log of the group before.
                let current =
                    self.metadata.as_ref().and_then(|metadata| Some(metadata.stream(stream)?.assignment.group));
                let log = self.servers[slot].files.log.synced_state(*peer);
                let has_cause = log.is_some_and(|log| Some(log.identity.group) < current)
                    || oracle.untrusted.contains(&(stream, *peer))
                    || oracle.removed.contains(&(stream, *peer))
                    || oracle.deleting.contains(&(slot, stream))
                    || (self.servers[slot].is_disk_bad && *cause != DataLossCause::ImpossibleMembership);
                assert!(has_cause, "doubt without a cause: {cause}");
                self.count("doubts");
            }
            HostEffect::Record(TrustRecord::Closed(..)) => self.count("closings"),
            HostEffect::Log(LogChange::Remove(peer)) => _ = oracle.removed.insert((stream, *peer)),
            HostEffect::Send(..)
            | HostEffect::Control(..)
            | HostEffect::Report(..)
            | HostEffect::Log(_)
            | HostEffect::Read(_)
            | HostEffect::Announce(_)
            | HostEffect::Record(_) => {}
        }
    }

    fn check_message(&mut self, slot: usize, stream: StreamId, message: &RaftMessage) {
        let (server, oracle, RaftMessage { group, from, to, term, body }) =
            (&self.servers[slot], &mut self.oracle, message);
        assert!(!oracle.banned.contains(&(stream, *from)), "a peer takes part that should be in doubt");
        let is_open = oracle.closed.get(&(server.id, stream)).is_none_or(|closed| closed < group);
        assert!(is_open, "a server takes part in a group that it has closed");
        let is_in_memory = oracle.memory_streams.contains(&stream);
        let synced = || server.files.log.synced_state(*from);
        let candidate = match body {
            Body::Vote { is_pre_vote: false, is_granted: true, .. } => *to,
            Body::VoteRequest { is_pre_vote: false, .. } | Body::Append { .. } => *from,
            Body::Appended { index, .. }
                if !is_in_memory && (self.profile.syncs_entries || stream == StreamId::META) =>
            {
                let is_snapshotted = oracle.installed.get(from).unwrap_or(&0) >= index;
                let is_synced = synced().is_some_and(|state| state.term > *term || state.last >= *index);
                return assert!(is_synced || is_snapshotted, "an acknowledgement before its sync");
            }
            Body::Vote { .. }
            | Body::VoteRequest { .. }
            | Body::Appended { .. }
            | Body::Rejected { .. }
            | Body::Heartbeat { .. }
            | Body::HeartbeatResponse { .. }
            | Body::Install(_)
            | Body::TimeoutNow => return,
        };
        let is_synced = synced().is_some_and(|it| it.term > *term || (it.term, it.vote) == (*term, Some(candidate)));
        assert!(is_synced || is_in_memory, "a vote before its sync");
        assert!(*oracle.votes.entry((stream, *from, *term)).or_insert(candidate) == candidate, "two votes in a term");
    }

    /// Reads all of a replica, checks it against the history, and returns a hash of it.
    pub(crate) fn read_replica(&mut self, slot: usize, stream: StreamId) -> Option<u64> {
        let history = self.histories.get_mut(&stream)?;
        let applied = self.servers[slot].owner_mut(stream)?.runner.applied()?;
        let (mut sum, mut next) = (0, 1);
        let mut time = Timestamp::EPOCH;
        while let Some(message) = applied.store_mut().load_next(&[], next).ok()? {
            assert!(
                std::mem::replace(&mut time, message.timestamp) < time,
                "a message is no later than the one before"
            );
            history.record_read_back(message.seq, &message.payload, message.timestamp);
            let place = [message.seq.to_le_bytes(), message.timestamp.nanos().to_le_bytes()].concat();
            sum = [&place, &message.subject, &message.headers, &message.payload]
                .iter()
                .fold(sum, |sum, it| hash(sum, it));
            next = message.seq + 1;
        }
        let consumers: Vec<_> =
            applied.consumers().map(|(slot, it)| (slot, &it.json, it.created, it.state())).collect();
        let ids: Vec<_> = applied.message_ids().collect();
        let rest = format!(
            "{:?} {:?} {:?} {consumers:?} {ids:?}",
            applied.digest().hash,
            Fingerprint::of(applied),
            applied.config()
        );
        Some(hash(sum, rest.as_bytes()))
    }
}
