//! A cluster of leafnodes beside the hub: what happens to it, and what must hold for it. It has seeds of its own.

use std::ops::Range;

use bytes::Bytes;
use jetstream_api::StorageType;
use jetstream_meta::{ClusterMetadata, Phase, Request, StreamRecord};
use raft_group::{
    Body, GroupId, HostEffect, Item, Leaders, Leadership, LogChange, Message, Payload, PeerId, RaftMessage, Role,
    StreamId,
};

use crate::api::Call;
use crate::node::LinkId;
use crate::server::Input;
use crate::world::{Event, MS, SECOND, World};

/// The first seed that has leafnodes.
pub(crate) const FIRST_LEAFNODE_SEED: u64 = 2_000_000;

/// The names of the two clusters.
pub(crate) const HUB: &str = "C";
pub(crate) const EDGE: &str = "E";

/// After this time, a request that a link has not delivered counts as lost.
const CARRIED_MAX: u64 = 2 * SECOND;

impl World {
    pub(crate) fn hub(&self) -> Range<usize> {
        0..self.servers.len() - self.profile.leafnodes
    }

    pub(crate) fn leafnodes(&self) -> Range<usize> {
        self.hub().end..self.servers.len()
    }

    pub(crate) fn is_leafnode(&self, slot: usize) -> bool {
        self.leafnodes().contains(&slot)
    }

    pub(crate) fn cluster_of(&self, slot: usize) -> &'static str {
        if self.is_leafnode(slot) { EDGE } else { HUB }
    }

    pub(crate) fn slots_in(&self, cluster: &str) -> Range<usize> {
        if cluster == EDGE { self.leafnodes() } else { self.hub() }
    }

    /// Returns the servers of a server's cluster, to which it connects directly.
    pub(crate) fn neighbours(&self, slot: usize) -> Range<usize> {
        self.slots_in(self.cluster_of(slot))
    }

    /// Sends a request on the link with a server of the other cluster. The control message has only its number.
    pub(crate) fn carry(&mut self, slot: usize, other: usize, call: Box<Call>) {
        self.operator.last_request += 1;
        let number = self.operator.last_request;
        self.carried.insert(number, call);
        self.schedule(CARRIED_MAX, Event::LoseCarried(number));
        self.send(slot, self.servers[other].id, Item::Control(None, Bytes::from_iter(number.to_le_bytes())));
    }

    pub(crate) fn take_carried(&mut self, slot: usize, control: &[u8]) {
        if let Some(call) = self.carried.remove(&u64::from_le_bytes(*control.first_chunk().expect("our own"))) {
            self.count("requests across a leafnode connection");
            self.schedule_input(slot, 0, Input::Route(call));
        }
    }

    /// Injects a fault or an operation that concerns leafnodes.
    pub(crate) fn trouble_leafnodes(&mut self) {
        let slot = self.pick(self.leafnodes()).expect("the seed has leafnodes");
        let record = self.pick(self.records()).filter(|record| record.phase != Phase::Restoring);
        let some = if self.one_in(2) { self.leafnodes() } else { slot..slot + 1 };
        let name = match (self.below(16), record) {
            (0..=2, _) => {
                self.lose_hub(some, 0);
                "broken leafnode connection"
            }
            (3 | 4, _) => {
                let span = self.between(100 * MS, 1500 * MS);
                self.lose_hub(some, span);
                "hub out of reach"
            }
            // The meta leader takes a server for lost when it has been offline for 4 s.
            (5, _) if self.one_in(2) => {
                let span = self.between(4 * SECOND, 10 * SECOND);
                self.lose_hub(some, span);
                "hub out of reach for long"
            }
            (6 | 7, _) if self.may_kill(slot) => {
                self.kill(slot);
                "kill of a leafnode"
            }
            (8 | 9, Some(record)) if self.servers[slot].is_running() => {
                self.send_strays(slot, record.id);
                "stray items of a leafnode"
            }
            (10.., Some(record)) => {
                self.send_to_cluster(&record, if *record.cluster == *EDGE { HUB } else { EDGE });
                "change of cluster"
            }
            _ => return,
        };
        self.count_fault(name, slot);
    }

    fn lose_hub(&mut self, leafnodes: Range<usize>, span: u64) {
        for slot in leafnodes {
            self.servers[slot].away_until = self.servers[slot].away_until.max(self.now + span);
            self.hub().for_each(|hub| self.disconnect(slot, hub));
        }
    }

    /// Asks for the next step of a stream's way to a cluster.
    pub(crate) fn send_to_cluster(&mut self, record: &StreamRecord, cluster: &str) {
        let size = self.slots_in(cluster).len();
        if record.config.num_replicas > size as i64 {
            return self.scale(record, size);
        }
        // A stream that has left by `stream cluster move` keeps its placement, and only a new one moves it.
        let is_placed = record.config.placement.as_ref().is_some_and(|placement| placement.cluster == cluster);
        self.place_stream(record, (!is_placed).then_some(cluster));
    }

    /// Sends what a leafnode with a bug might, under the name of a server of the hub. Members ignore it, because of its group.
    fn send_strays(&mut self, slot: usize, stream: StreamId) {
        let raft = |stream| {
            let (group, from, to) = (GroupId(0), PeerId(1), PeerId(2));
            Item::Message(stream, Message::Raft(RaftMessage { group, from, to, term: 1, body: Body::TimeoutNow }))
        };
        let claim = Leadership { stream: StreamId::META, group: GroupId(u64::MAX), term: 1, leads: true };
        let claim = Item::Leaders(Leaders { is_complete: false, groups: vec![claim] });
        let query = Item::Message(stream, Message::Query { group: GroupId(0), round: 0, closes: false });
        let [from, to] = [(); 2].map(|()| self.below(self.hub().len())).map(|hub| self.servers[hub].id);
        if let Some(carrier) = self.process(slot).node.ends.get(&LinkId::Relayed(to)).map(|end| end.link.carrier) {
            for item in [raft(stream), raft(StreamId::META), claim, query] {
                self.send_frame(slot, carrier, (from, to), &[item]);
            }
        }
    }

    /// Moves a stream to the leafnodes of a healthy cluster, and takes their hub away. Both sides must continue, the leafnodes
    /// also after a restart.
    pub(crate) fn outlast_hub(&mut self) {
        let Some(stream) = self.pick(self.records()).map(|record| record.id) else { return };
        (self.load, self.oracle.healthy_since) = (Some(100 * MS), None);
        self.expect("a stream on the leafnodes", 30 * SECOND, |world| {
            let record = world.records().into_iter().find(|record| record.id == stream).expect("nobody deletes it");
            world.any_stream(World::lacks_replica).or_else(|| {
                let has_arrived = *record.cluster == *EDGE && record.origin.is_none();
                if !has_arrived && world.unanswered().is_none() {
                    world.send_to_cluster(&record, EDGE);
                }
                (!has_arrived).then(|| "it has not arrived".to_owned())
            })
        });
        // The metadata comes to rest. A leafnode that restarts with a change of unknown fate waits for its hub.
        self.run_for(SECOND);
        self.lose_hub(self.leafnodes(), 60 * SECOND);
        // A replica in memory returns as a new peer, which the meta group must record.
        let is_in_memory =
            |record: &StreamRecord| *record.cluster == *EDGE && record.config.storage == StorageType::Memory;
        if !self.records().iter().any(|record| is_in_memory(record)) {
            self.leafnodes().for_each(|slot| self.kill(slot));
            self.leafnodes().for_each(|slot| self.start(slot));
            self.count("restarts without a hub");
        }
        self.ask_meta("", Request::StepDown(None));
        self.load = Some(100 * MS);
        self.run_for(SECOND);
        let start = self.now;
        self.expect("writes on both sides without a connection", 3 * SECOND, |world| {
            let leader = (!world.has_meta_leader()).then(|| "the hub has no meta leader".to_owned());
            leader.or_else(|| world.any_stream(|world, it| world.lacks_write(it, start)))
        });
        self.servers.iter_mut().for_each(|server| server.away_until = 0);
    }

    /// Checks the items that a server of the hub passes on for a leafnode, by the metadata that this server follows.
    pub(crate) fn check_relayed(&self, leafnode: usize, metadata: &ClusterMetadata, items: &[Item]) {
        let id = self.servers[leafnode].id;
        let is_member =
            |stream| metadata.stream(stream).is_some_and(|it| it.assignment.servers_with_data.contains(&id));
        for item in items {
            let is_allowed = match item {
                Item::Message(_, Message::Query { .. }) => false,
                Item::Message(StreamId::META, Message::Raft(message)) => !leads_or_votes(&message.body),
                Item::Message(stream, _) | Item::Report(stream, _) | Item::Control(Some(stream), _) => {
                    *stream == StreamId::META || is_member(*stream)
                }
                Item::Leaders(leaders) => leaders.groups.iter().all(|claim| !claim.leads || is_member(claim.stream)),
                Item::Control(None, _) => metadata.server(id).is_some(),
                Item::Hello(_) | Item::ServerHeartbeat(_) => true,
            };
            assert!(is_allowed, "a hub relays for a leafnode that is no member: {item:?}");
        }
    }

    /// Checks an effect of the meta group's peer on any server.
    pub(crate) fn check_meta_effect(&self, slot: usize, effect: &HostEffect) {
        if let HostEffect::Log(LogChange::Write(write)) = effect {
            for entry in &write.entries {
                let Payload::Membership(membership) = &entry.payload else { continue };
                let mut voters = membership.members.iter().filter(|member| member.role != Role::Learner);
                let leafnode = voters.find(|it| self.slot_of(it.server).is_some_and(|slot| self.is_leafnode(slot)));
                assert!(leafnode.is_none(), "a leafnode has a vote in the meta group: {membership:?}");
            }
        }
        let takes_part = matches!(effect, HostEffect::Announce(it) if it.leads)
            || matches!(effect, HostEffect::Send(_, Message::Raft(message)) if leads_or_votes(&message.body));
        assert!(!takes_part || !self.is_leafnode(slot), "a leafnode leads the meta group or votes in it: {effect:?}");
    }

    /// Checks the servers in new metadata, and counts the streams that have changed their cluster.
    pub(crate) fn check_leafnodes(&mut self, metadata: &ClusterMetadata) {
        for server in metadata.servers() {
            let is_leafnode = server.info.cluster == EDGE;
            assert!(metadata.is_leafnode(server.id) == is_leafnode, "{} is taken for what it is not", server.info.name);
            assert!(!(is_leafnode && server.is_voter), "a leafnode has a vote in the meta group: {server:?}");
        }
        for old in self.records() {
            let arrived = metadata.stream(old.id).filter(|new| new.origin.is_none());
            if let Some(new) = arrived.filter(|new| old.origin.as_ref().is_some_and(|it| it.cluster != new.cluster)) {
                self.count(if *new.cluster == *EDGE {
                    "streams moved to leafnodes"
                } else {
                    "streams moved to the hub"
                });
            }
        }
    }
}

fn leads_or_votes(body: &Body) -> bool {
    !matches!(body, Body::Appended { .. } | Body::Rejected { .. } | Body::HeartbeatResponse { .. })
}
