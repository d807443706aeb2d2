//! The other servers: who they are, their links, their server heartbeats, and when they are offline.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now, Timestamp};
use protocol::ClosedReason;
use raft_group::{
    ClockOrigin, ClusterClock, DataLossCause, Hello, HostInput, Incarnation, Item, Lane, LeaderEligibility, LinkKind,
    Liveness, RaftLog, ServerChange, ServerHeartbeat, ServerId, ServerStats,
};
use server_core::Neighbours;

use crate::link::Link;
use crate::node::Node;

/// Servers that are remembered. Beyond that, those without a link are forgotten.
const SERVERS_MAX: usize = 4096;

/// What is known of a server with JetStream.
#[derive(Clone, Debug, Default)]
pub struct ServerState {
    pub id: ServerId,
    /// The lifetime of its process.
    pub incarnation: Incarnation,
    /// Its `server_name`.
    pub name: String,
    /// The `server_id` in its INFO, which changes with each start.
    pub nats_id: String,
    pub cluster: String,
    /// Its `server_tags`.
    pub tags: Vec<String>,
    /// The highest level that it supports.
    pub level: level::Level,
    /// The JetStream cluster that it belongs to, once it knows one.
    pub cluster_id: Option<u64>,
    /// It belongs to another JetStream cluster.
    pub is_foreign: bool,
    /// Its connection for the log is open.
    pub is_linked: bool,
    /// How that is, or last was, connected.
    pub link_kind: LinkKind,
    /// Whether it hands its leaderships over, because it stops.
    pub is_draining: bool,
    /// It should lead no group.
    pub avoids_leadership: bool,
    /// Whether its disk is too full for new messages.
    pub lacks_space: bool,
    /// Its log has failed; it counts as offline.
    pub has_failed: bool,
    /// The free space on its disk.
    pub free_bytes: u64,
    /// The duration of the last sync of its Raft log, or of an operation that hangs; zero while it is idle.
    pub sync_latency: Duration,
    /// By how much its clock is ahead of this server's.
    pub clock_offset_nanos: i64,
    /// What it has passed to [`Node::set_usage`].
    pub usage: Bytes,
}

impl ServerState {
    fn take_hello(&mut self, hello: Hello) {
        let Hello { server, incarnation, level, cluster_id, tags } = hello;
        (self.id, self.incarnation, self.level, self.cluster_id, self.tags) =
            (server, incarnation, level, cluster_id, tags);
    }

    /// Returns whether anything has changed that is more than a measurement.
    fn take_stats(&mut self, stats: ServerStats) -> bool {
        let flags = |it: &Self| (it.is_draining, it.avoids_leadership, it.lacks_space, it.has_failed);
        let before = flags(self);
        (self.is_draining, self.has_failed) = (stats.is_draining, stats.has_failed);
        (self.avoids_leadership, self.lacks_space) =
            (stats.eligibility.avoids_leadership, stats.eligibility.lacks_space);
        (self.free_bytes, self.sync_latency) = (stats.free_bytes, stats.sync_latency);
        if let Some(usage) = stats.usage {
            self.usage = usage;
        }
        before != flags(self)
    }
}

pub(crate) struct Servers {
    hello: Hello,
    /// The stats of this server's last server heartbeat.
    stats: ServerStats,
    usage: Bytes,
    has_new_usage: bool,
    liveness: Liveness,
    clock: ClusterClock,
    others: BTreeMap<ServerId, Other>,
    /// `None` until the task that connects to other servers has begun.
    neighbours: Option<Neighbours>,
    /// How many servers the groups wait for, until they may start.
    expected: Option<usize>,
    is_closed: bool,
}

#[derive(Default)]
struct Other {
    state: Arc<ServerState>,
    /// The serial numbers of its last links.
    serials: [u64; 2],
    heard: Option<Moment>,
    /// That of its system's clock, by its last server heartbeat.
    clock_origin: ClockOrigin,
}

impl Other {
    fn is_leafnode(&self) -> bool {
        self.state.link_kind == LinkKind::Leafnode
    }
}

impl Servers {
    pub(crate) fn new(hello: Hello, liveness: Liveness, now: Now) -> Self {
        Self {
            hello,
            stats: ServerStats::default(),
            usage: Bytes::new(),
            has_new_usage: false,
            liveness,
            clock: ClusterClock::new(now),
            others: BTreeMap::new(),
            neighbours: None,
            expected: None,
            is_closed: false,
        }
    }

    /// Begins the wait for the first server heartbeats.
    pub(crate) fn begin(&mut self, expected: usize, now: Moment) {
        (self.liveness, self.expected) =
            (Liveness::new(self.hello.server, self.hello.incarnation, now), Some(expected));
    }

    pub(crate) fn hello(&self) -> Item {
        Item::Hello(Box::new(self.hello.clone()))
    }
}

impl Node {
    /// The other servers that this incarnation has had a link with, ordered by ID.
    pub fn servers(&self) -> Vec<Arc<ServerState>> {
        self.servers.lock().others.values().map(|other| Arc::clone(&other.state)).collect()
    }

    /// This or another server.
    pub fn server(&self, id: ServerId) -> Option<Arc<ServerState>> {
        let servers = self.servers.lock();
        if id != self.id {
            return servers.others.get(&id).map(|other| Arc::clone(&other.state));
        }
        let info = &self.published.view().info;
        let (name, nats_id, cluster) = (info.server_name.clone(), info.server_id.clone(), info.cluster.clone());
        let mut state = ServerState { name, nats_id, cluster, is_linked: true, ..ServerState::default() };
        state.take_hello(servers.hello.clone());
        state.take_stats(ServerStats { usage: Some(servers.usage.clone()), ..servers.stats.clone() });
        Some(Arc::new(state))
    }

    /// The time since a server was last heard; `None` if it was not in this incarnation.
    pub fn silence(&self, id: ServerId) -> Option<Duration> {
        if id == self.id {
            return Some(Duration::ZERO);
        }
        let heard = self.servers.lock().others.get(&id)?.heard?;
        Some(self.clock.mono().since(heard))
    }

    /// Forgets a server that was removed from the cluster, unless it is still connected.
    pub fn forget(&self, id: ServerId) {
        let mut servers = self.servers.lock();
        if servers.others.get(&id).is_some_and(|other| !other.state.is_linked) {
            servers.others.remove(&id);
            servers.liveness.forget(id);
            self.publish(&mut servers, None);
        }
    }

    /// The configured routes and gateways that may lead to a server with JetStream, but have no link.
    pub fn routes_unanswered(&self) -> Vec<String> {
        let servers = self.servers.lock();
        servers.neighbours.as_ref().map_or_else(|| vec!["all routes".to_owned()], |it| it.unanswered.clone())
    }

    /// Whether a remote leads, or may lead, to a hub with the same JetStream.
    pub fn has_hub(&self) -> bool {
        self.servers.lock().neighbours.as_ref().is_none_or(|it| it.has_hub)
    }

    /// Sets the usage of accounts, which the next server heartbeat carries.
    pub fn set_usage(&self, usage: Bytes) {
        let mut servers = self.servers.lock();
        servers.has_new_usage |= servers.usage != usage;
        servers.usage = usage;
    }

    /// Changes what this server says about itself.
    pub(crate) fn change_hello(&self, change: impl FnOnce(&mut Hello)) {
        let servers = &mut *self.servers.lock();
        let before = servers.hello.clone();
        change(&mut servers.hello);
        if servers.hello == before {
            return;
        }
        for id in servers.others.keys().copied().collect::<Vec<_>>() {
            self.links.get(id, Lane::Log).iter().for_each(|link| link.send_now(&servers.hello()));
            self.review_membership(servers, id, false);
        }
        self.workers.record_servers_changed();
    }

    /// Takes the first item of a link, or a change of it.
    pub(crate) fn handle_hello(&self, link: &Arc<Link>, hello: Hello, is_first: bool) -> Result<(), String> {
        const COPIED: &str = "start one of them with an empty store directory";
        let (id, lane, peer) = (hello.server, link.lane(), &link.peer);
        if id == self.id {
            return Err(format!("its store directory is a copy of this server's; {COPIED}"));
        }
        let servers = &mut *self.servers.lock();
        if servers.others.len() >= SERVERS_MAX {
            let unlinked = servers.others.extract_if(.., |_, other| !other.state.is_linked);
            let leafnodes = unlinked.filter(|(_, other)| other.is_leafnode());
            leafnodes.for_each(|(id, _)| servers.liveness.forget(id));
        }
        if link.is_relayed() && self.links.get(id, Lane::Log).is_some_and(|current| !current.is_relayed()) {
            link.close(ClosedReason::DuplicateRoute);
            return Ok(());
        }
        let other = servers.others.entry(id).or_default();
        let is_new_incarnation = hello.incarnation > other.state.incarnation;
        if hello.incarnation < other.state.incarnation
            || is_new_incarnation && other.state.is_linked && other.state.name != peer.name
        {
            let name = &other.state.name;
            return Err(format!("it has the same store directory as another run of server {name:?}; {COPIED}"));
        }
        let is_outdated = !is_new_incarnation && !link.is_relayed() && peer.serial < other.serials[lane as usize];
        if servers.is_closed || !link.is_open() || is_outdated {
            link.close(ClosedReason::DuplicateRoute);
            return Ok(());
        }
        if is_new_incarnation {
            (other.state, other.serials) = Default::default();
            [Lane::Log, Lane::Bulk].into_iter().for_each(|lane| self.links.set(id, lane, None));
        }
        other.serials[lane as usize] = peer.serial;
        let state = Arc::make_mut(&mut other.state);
        if is_new_incarnation || lane == Lane::Log {
            (state.name, state.nats_id, state.cluster) =
                (peer.name.clone(), peer.server_id.clone(), peer.cluster.clone());
            state.link_kind = link.kind;
            state.take_hello(hello);
        }
        state.is_linked |= lane == Lane::Log;
        if is_first || is_new_incarnation {
            // Until the review, nothing but the greeting passes.
            link.set_foreign(true);
            self.links.set(id, lane, Some(Arc::clone(link)));
            // It may have changed since the connection was opened.
            link.send_now(&servers.hello());
        }
        self.review_membership(servers, id, is_first);
        self.workers.record_servers_changed();
        Ok(())
    }

    /// Opens the links of a server for groups if it belongs to this cluster, and otherwise closes them for groups.
    fn review_membership(&self, servers: &mut Servers, id: ServerId, has_new_link: bool) {
        let Some(other) = servers.others.get_mut(&id) else { return };
        let is_foreign = other.state.cluster_id.zip(servers.hello.cluster_id).is_some_and(|(its, own)| its != own);
        let was_foreign = std::mem::replace(&mut Arc::make_mut(&mut other.state).is_foreign, is_foreign);
        self.links.get(id, Lane::Bulk).iter().for_each(|link| link.set_foreign(is_foreign));
        if let Some(link) = self.links.get(id, Lane::Log).filter(|link| link.is_foreign() != is_foreign) {
            if is_foreign {
                link.set_foreign(true);
            } else {
                let stats = ServerStats {
                    time: self.clock.wall(),
                    usage: Some(servers.usage.clone()),
                    ..servers.stats.clone()
                };
                link.send_now(&self.heartbeat(servers, id, stats.encode()));
                self.admit(&link);
            }
        }
        if is_foreign {
            let change = servers.liveness.handle_refused(id);
            self.publish(servers, change);
        } else if (has_new_link || was_foreign) && servers.liveness.is_live(id, self.clock.mono()) {
            // Otherwise its first server heartbeat has this effect.
            self.publish(servers, Some(ServerChange::Connected(id)));
        }
    }

    fn heartbeat(&self, servers: &Servers, to: ServerId, stats: Bytes) -> Item {
        let incarnation = servers.others.get(&to).map(|other| other.state.incarnation).unwrap_or_default();
        Item::ServerHeartbeat(servers.liveness.heartbeat(
            to,
            incarnation,
            self.logs.disk.log().synced_position(),
            stats,
        ))
    }

    pub(crate) fn handle_heartbeat(
        &self,
        from: ServerId,
        link: &Link,
        heartbeat: &ServerHeartbeat,
        now: Now,
    ) -> Result<(), String> {
        let stats = ServerStats::decode(&heartbeat.stats).map_err(|error| error.to_string())?;
        // Only the first server heartbeat of an incarnation can show that the disk is an old image. No group may hear that server
        // before the loss is on disk, and this thread must not wait for that. So the server has to connect again.
        // The word of a leafnode does not count: with one heartbeat, it could make all servers of its hub distrust their logs.
        if !self.liveness().is_current(from, heartbeat.incarnation)
            && link.kind != LinkKind::Leafnode
            && self.logs.trust.load().is_contradicted_by(heartbeat)
        {
            self.workers.record_contradiction(heartbeat.clone());
            return Err("it remembers more of this server's Raft log, which is recorded first".to_owned());
        }
        let servers = &mut *self.servers.lock();
        let Some(other) = servers.others.get_mut(&from).filter(|_| link.is_open()) else { return Ok(()) };
        if heartbeat.incarnation != other.state.incarnation {
            return Err("its heartbeat is from another incarnation".to_owned());
        }
        other.clock_origin = ClockOrigin::of(Now { wall: stats.time, ..now });
        let (state, eligibility) = (Arc::make_mut(&mut other.state), stats.eligibility);
        // A stream may have corrected the time of the batch.
        state.clock_offset_nanos = stats.time.nanos().saturating_sub(self.clock.wall().nanos());
        if state.take_stats(stats) {
            self.workers.record_servers_changed();
        }
        let restart = servers.liveness.handle_heartbeat(from, heartbeat);
        servers.liveness.set_eligibility(from, eligibility);
        if restart.is_some() {
            self.publish(servers, restart);
        }
        self.hear(servers, from, now.mono);
        self.review_clock(servers);
        Ok(())
    }

    /// Records durably that a server heartbeat has shown the logs to be an old image, and notifies their groups.
    pub(crate) fn distrust_logs(&self, heartbeat: &ServerHeartbeat) {
        let weighed = self.log_trust().handle_heartbeat(heartbeat);
        match weighed {
            Ok(false) => {}
            Ok(true) => {
                crate::node::report_data_loss(DataLossCause::PeerRemembersMore);
                self.notify_all(|| HostInput::EarlierLogsUntrusted);
            }
            Err(error) => self.fail(&error),
        }
        self.logs.trust.store(Arc::new(self.log_trust().clone()));
    }

    /// Returns `now` without a jump of the wall clock that the other servers have not confirmed, see [`ClusterClock`].
    #[inline]
    pub fn correct_time(&self, now: Now) -> Now {
        ClockOrigin(Timestamp::from_nanos(self.clock_origin.load(Ordering::Relaxed))).correct(now)
    }

    fn review_clock(&self, servers: &mut Servers) {
        let now = self.clock.now();
        // Many leafnodes without a time source must not outvote their hub.
        let live =
            servers.others.iter().filter(|(id, it)| servers.liveness.is_live(**id, now.mono) && !it.is_leafnode());
        let origins: Vec<_> = live.map(|(_, other)| other.clock_origin).collect();
        self.clock_origin.store(servers.clock.review(now, &origins).0.nanos(), Ordering::Relaxed);
    }

    pub(crate) fn record_traffic(&self, from: ServerId, link: &Link, now: Moment) {
        let servers = &mut *self.servers.lock();
        let is_current =
            servers.others.get(&from).is_some_and(|it| servers.liveness.is_current(from, it.state.incarnation));
        if is_current && link.is_open() && !link.is_foreign() {
            self.hear(servers, from, now);
        }
    }

    fn hear(&self, servers: &mut Servers, from: ServerId, now: Moment) {
        let Some(other) = servers.others.get_mut(&from) else { return };
        other.heard = Some(now);
        let liveness = &mut servers.liveness;
        let change =
            if other.state.has_failed { liveness.handle_refused(from) } else { liveness.handle_traffic(from, now) };
        self.publish(servers, change);
    }

    pub(crate) fn record_closed(&self, id: ServerId, link: &Arc<Link>) {
        let mut servers = self.servers.lock();
        if self.links.get(id, link.lane()).is_none_or(|current| !Arc::ptr_eq(&current, link)) {
            return;
        }
        self.links.set(id, link.lane(), None);
        if let Some(other) = servers.others.get_mut(&id).filter(|_| link.lane() == Lane::Log) {
            Arc::make_mut(&mut other.state).is_linked = false;
            self.workers.record_servers_changed();
        }
    }

    pub(crate) fn record_refused(&self, nats_id: &str) {
        let servers = &mut *self.servers.lock();
        let found = servers.others.iter().find(|(_, other)| other.state.nats_id == nats_id && !other.state.is_linked);
        let change = found.and_then(|(id, _)| servers.liveness.handle_refused(*id));
        self.publish(servers, change);
    }

    pub(crate) fn record_neighbours(&self, neighbours: Neighbours) {
        self.health.set_lost_hub(neighbours.has_lost_hub);
        let mut servers = self.servers.lock();
        if servers.neighbours.as_ref() != Some(&neighbours) {
            servers.neighbours = Some(neighbours);
            self.workers.record_servers_changed();
        }
    }

    /// By how much the clocks of the live servers are ahead.
    pub(crate) fn clock_offsets(&self, now: Moment) -> Vec<i64> {
        let servers = self.servers.lock();
        let live = servers.others.iter().filter(|(id, it)| servers.liveness.is_live(**id, now) && !it.is_leafnode());
        live.map(|(_, other)| other.state.clock_offset_nanos).collect()
    }

    /// Sends a server heartbeat to each server, and finds those that have fallen silent. Returns when the next one may have.
    pub(crate) fn send_heartbeats(&self, stats: ServerStats, now: Moment) -> Option<Moment> {
        let servers = &mut *self.servers.lock();
        let eligibility: LeaderEligibility = stats.eligibility;
        if (eligibility, stats.is_draining) != (servers.stats.eligibility, servers.stats.is_draining) {
            self.workers.record_servers_changed();
        }
        let usage = std::mem::take(&mut servers.has_new_usage).then(|| servers.usage.clone());
        let encoded = ServerStats { usage, ..stats.clone() }.encode();
        servers.stats = stats;
        servers.liveness.set_eligibility(self.id, eligibility);
        self.publish(servers, None);
        self.links.for_each_member(|id, link| link.send_now(&self.heartbeat(servers, id, encoded.clone())));
        while let Some(change) = servers.liveness.handle_deadline(now) {
            self.publish(servers, Some(change));
        }
        self.review_clock(servers);
        servers.liveness.next_deadline()
    }

    /// Shows the liveness to the groups, and then tells them of a change.
    fn publish(&self, servers: &mut Servers, change: Option<ServerChange>) {
        if let Some(ServerChange::Offline(id)) = change {
            let led = self.leaders.read().of(id).groups;
            let shared = led.iter().filter(|claim| self.owners.get(claim.stream).is_some());
            servers.liveness.expect_elections(shared.count(), self.clock.mono());
        }
        self.liveness.store(Arc::new(servers.liveness.clone()));
        let leafnodes = || servers.others.values().filter(|other| other.is_leafnode()).count();
        if servers.expected.take_if(|it| servers.liveness.has_heard(*it + leafnodes(), self.clock.mono())).is_some() {
            self.workers.record_ready();
        }
        let Some(change) = change else { return };
        if let ServerChange::Offline(id) = change
            && let Some(other) = servers.others.get(&id).filter(|it| !it.state.is_draining && !it.state.is_foreign)
        {
            tracing::warn!("JetStream server {:?} is offline", other.state.name);
        }
        self.notify_all(|| HostInput::Server(change));
        self.workers.record_servers_changed();
    }

    pub(crate) fn close_links(&self) {
        let mut servers = self.servers.lock();
        servers.is_closed = true;
        self.links.close_all();
    }
}
