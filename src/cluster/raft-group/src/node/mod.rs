//! [`NodeCore`]: what a server decides for all its groups together.
//!
//! | File | Decides |
//! |---|---|
//! | `servers.rs` | which links count; which servers are copies, foreign or offline; when the own disk is an old image |
//! | `own_health.rs` | when this server avoids leadership, steps down, or withdraws its claims to lead |
//! | `link.rs` | which items pass a link, and which link an item takes |
//! | `admission.rs` | which messages wait for their group, and which are dropped |
//!
//! `raft-node` performs the effects with sockets and threads, and the simulation with virtual time. What runs for each
//! message, `link.rs` and `admission.rs`, is outside the [`NodeCore`], so that it needs no lock.

mod admission;
mod link;
mod own_health;
mod servers;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now};

pub use self::admission::{Admission, EarlyRequests};
pub use self::link::{Handshake, Link, LinkReader, LinkState, Links, Received, Route};
use self::own_health::OwnHealth;
pub use self::own_health::{Measurements, WriteLatencies, WriteTimer};
use self::servers::Other;
pub use self::servers::ServerState;
use crate::announced_leaders::Claims;
use crate::cluster_clock::{ClockOrigin, ClusterClock};
use crate::greeting::{Hello, ServerStats};
use crate::health_monitor::{DiskSpace, HealthProblem};
use crate::ids::{ServerId, StreamId};
use crate::liveness::{HEARTBEAT_INTERVAL, Liveness, ServerChange};
use crate::message::{Item, ServerHeartbeat};

/// What a [`NodeCore`] reads from the rest of its server. No method waits.
pub trait NodeObservations {
    /// See [`RaftLog::synced_position`](crate::RaftLog::synced_position).
    fn synced_position(&self) -> u64;

    /// See [`LogTrust::is_contradicted_by`](crate::LogTrust::is_contradicted_by).
    fn is_contradicted_by(&self, heartbeat: &ServerHeartbeat) -> bool;

    /// The streams that a server has announced to lead.
    fn streams_led_by(&self, server: ServerId) -> Vec<StreamId>;

    /// Whether this server runs a replica of the stream.
    fn has_owner(&self, stream: StreamId) -> bool;
}

/// The inputs that every call of a [`NodeCore`] may need.
#[derive(Clone, Copy)]
pub struct NodeContext<'a> {
    /// The system's clocks, without the correction of [`NodeCore::clock_origin`].
    pub now: Now,
    pub observations: &'a dyn NodeObservations,
}

/// What the caller does after a call, in this order. Groups must see the new [`NodeCore::liveness`] before.
#[derive(Debug)]
pub enum NodeEffect<L> {
    /// Send an item at once.
    Send(Arc<L>, Item),
    /// Close a link that is replaced or superfluous.
    Close(Arc<L>),
    /// Send the complete list of this server's leaderships, and then [open the link](LinkState::open_for_groups). No
    /// announcement may come in between: it would be neither in the list nor sent after it.
    Admit(Arc<L>),
    /// Pass an event to all local peers.
    Server(ServerChange),
    /// Announce that this server leads nothing, and stop all local peers.
    StopGroups,
    /// Pass the server heartbeat to [`LogTrust::handle_heartbeat`](crate::LogTrust::handle_heartbeat) on a thread that may wait
    /// for the disk. Notify the local peers if it finds a loss, and then call [`NodeCore::handle_loss_recorded`].
    RecordLoss(ServerHeartbeat),
    /// Local peers may be created from now on. It happens once.
    Ready,
    /// A [`ServerState`] has changed in more than a measurement.
    ServersChanged,
    /// Call [`NodeCore::run_heartbeats`] now.
    HeartbeatDue,
}

/// What follows from a round of server heartbeats. It concerns all groups that this server leads, so it takes long and is no
/// [`NodeEffect`]: the caller does it without a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeartbeatRound {
    /// Whether the leaders get a [`HostInput::StepDown`](crate::HostInput::StepDown).
    pub steps_down: bool,
    /// What is [announced](crate::AnnouncedLeaders::repeat) about all of them, if anything.
    pub claims: Option<Claims>,
    /// When the next round is due.
    pub next: Moment,
}

/// This server among the others. `L` is the caller's type of link.
pub struct NodeCore<L> {
    hello: Hello,
    /// The stats of this server's last server heartbeat.
    stats: ServerStats,
    usage: Bytes,
    has_new_usage: bool,
    usage_changes: Option<Bytes>,
    has_new_usage_changes: bool,
    health: OwnHealth,
    liveness: Liveness,
    clock: ClusterClock,
    others: BTreeMap<ServerId, Other>,
    links: Arc<Links<L>>,
    /// How many servers the groups wait for, until they may start.
    expected: Option<usize>,
    /// Whether a [`NodeEffect::RecordLoss`] is under way.
    is_recording_loss: bool,
    is_closed: bool,
    effects: Vec<NodeEffect<L>>,
}

impl<L: Link> NodeCore<L> {
    /// Begins without other servers.
    pub fn new(hello: Hello, now: Now) -> Self {
        Self {
            liveness: Liveness::new(hello.server, hello.incarnation, now.mono),
            hello,
            stats: ServerStats::default(),
            usage: Bytes::new(),
            has_new_usage: false,
            usage_changes: None,
            has_new_usage_changes: false,
            health: OwnHealth::default(),
            clock: ClusterClock::new(now),
            others: BTreeMap::new(),
            links: Arc::default(),
            expected: None,
            is_recording_loss: false,
            is_closed: false,
            effects: Vec::new(),
        }
    }

    /// Begins the wait for the first server heartbeats of `expected` other servers. The caller takes connections from now on.
    pub fn start(&mut self, expected: usize, now: Moment) {
        self.liveness = Liveness::new(self.hello.server, self.hello.incarnation, now);
        self.expected = Some(expected);
        self.clock.expect(expected, now);
    }

    /// Sets how many servers vote in the meta group; 0 on a leafnode. Most of them must confirm the time.
    pub fn set_voters(&mut self, voters: usize) {
        self.clock.voters = voters;
    }

    /// Accepts no more links. Returns those that the caller closes.
    pub fn close(&mut self) -> Arc<Links<L>> {
        self.is_closed = true;
        std::mem::take(&mut self.links)
    }

    /// Returns what follows from the calls since the last one.
    pub fn take_effects(&mut self) -> Vec<NodeEffect<L>> {
        std::mem::take(&mut self.effects)
    }

    /// Returns the item with which this server begins each link.
    pub fn hello(&self) -> Item {
        Item::Hello(Box::new(self.hello.clone()))
    }

    pub fn liveness(&self) -> &Liveness {
        &self.liveness
    }

    /// Returns the current links. A change makes a new table, so that senders can keep one without a lock.
    pub fn links(&self) -> &Arc<Links<L>> {
        &self.links
    }

    /// Returns the origin of the wall clock by which streams run.
    pub fn clock_origin(&self) -> ClockOrigin {
        self.clock.trusted()
    }

    /// While no majority confirms that clock, returns how far the latest one of the live servers is ahead of it.
    pub fn clock_doubt(&self) -> Option<Duration> {
        self.clock.doubt()
    }

    /// Describes a disagreement of the clocks that no majority decides.
    pub fn clock_warning(&self) -> Option<String> {
        let seconds = self.clock.doubt().filter(|spread| !spread.is_zero())?.as_secs();
        Some(format!(
            "the clocks of the JetStream servers differ by {seconds}s without a majority, so messages age only while their streams run; \
             synchronize the clocks, or start the other servers"
        ))
    }

    /// Returns the worst problem of the disk or the clock.
    pub fn health_problem(&self) -> Option<HealthProblem> {
        self.health.monitor.health_problem()
    }

    /// Sets the usage of accounts, which the next server heartbeat carries.
    pub fn set_usage(&mut self, usage: Bytes) {
        self.has_new_usage |= self.usage != usage;
        self.usage = usage;
    }

    /// Sets how the usage differs from that. It is short, so the whole usage need not be sent for each change.
    pub fn set_usage_changes(&mut self, changes: Bytes) {
        self.has_new_usage_changes |= self.usage_changes.as_ref() != Some(&changes);
        self.usage_changes = Some(changes);
    }

    /// Returns the stats for a receiver that has had none.
    fn whole_stats(&self) -> ServerStats {
        ServerStats { usage: Some(self.usage.clone()), usage_changes: self.usage_changes.clone(), ..self.stats.clone() }
    }

    /// Makes this server hand over its leaderships for good, because it stops.
    pub fn set_stopping(&mut self) {
        self.health.is_stopping = true;
        self.effects.push(NodeEffect::HeartbeatDue);
    }

    /// Sets whether this server stores more than its limits allow. Returns the previous value.
    pub fn set_over_limit(&mut self, is_over_limit: bool) -> bool {
        std::mem::replace(&mut self.health.is_over_limit, is_over_limit)
    }

    /// Sets whether this server should hand its leaderships to servers that still reach their hub.
    pub fn set_lost_hub(&mut self, has_lost_hub: bool) {
        if std::mem::replace(&mut self.health.has_lost_hub, has_lost_hub) == has_lost_hub {
            return;
        }
        if has_lost_hub {
            tracing::warn!("JetStream hands its leaderships to other servers: a leafnode remote has lost its hub");
        } else {
            tracing::info!("JetStream can lead on this server again: its leafnode remotes are connected");
        }
        self.effects.push(NodeEffect::HeartbeatDue);
    }

    /// Takes the space that messages may still take on the log's disk, whether less than the reserve is free, and how many more files
    /// the disk can have if there is such a limit.
    pub fn handle_space(&mut self, space: DiskSpace, lacks_reserve: bool, free_inodes: Option<u64>) {
        let health = &mut self.health;
        let before = health.monitor.eligibility();
        health.free_bytes = space.free_bytes;
        health.monitor.handle_space(space, lacks_reserve);
        health.monitor.handle_inodes(free_inodes);
        if health.monitor.eligibility() != before {
            self.effects.push(NodeEffect::HeartbeatDue);
        }
    }

    /// Takes whether this server [awaits rewrites](crate::LeaderEligibility::awaits_rewrites).
    pub fn handle_rewrites(&mut self, are_awaited: bool) {
        if std::mem::replace(&mut self.health.monitor.awaits_rewrites, are_awaited) != are_awaited {
            self.effects.push(NodeEffect::HeartbeatDue);
        }
    }

    /// Stops all groups until the next start. The server heartbeats continue, and make the others take this server for offline.
    ///
    /// After a failed write or sync, the kernel may have dropped the data, and a later sync can succeed without it. Any
    /// further vote or acknowledgement could rest on a write that is lost.
    pub fn handle_log_failure(&mut self) {
        self.health.has_log_failed = true;
        self.effects.extend([NodeEffect::StopGroups, NodeEffect::HeartbeatDue, NodeEffect::ServersChanged]);
    }

    /// Judges this server's health, sends a server heartbeat to each server, and finds those that have been silent for too long.
    pub fn run_heartbeats(&mut self, context: NodeContext<'_>, measurements: Measurements<'_>) -> HeartbeatRound {
        let now = context.now.mono;
        let heard = self.others.values().filter(|other| self.liveness.is_heard(other.state.id, now));
        let members: Vec<_> = heard.map(|other| &*other.state).filter(|state| !state.is_foreign).collect();
        let review = self.health.review(context.now, measurements, &members);

        let stats = review.stats;
        if stats.eligibility != self.stats.eligibility || stats.is_draining != self.stats.is_draining {
            self.effects.push(NodeEffect::ServersChanged);
        }
        self.liveness.set_eligibility(self.hello.server, stats.eligibility);
        self.liveness.set_sync_latency(self.hello.server, stats.sync_latency);
        let usage = std::mem::take(&mut self.has_new_usage).then(|| self.usage.clone());
        let usage_changes = self.usage_changes.clone().filter(|_| std::mem::take(&mut self.has_new_usage_changes));
        let encoded = ServerStats { usage, usage_changes, ..stats.clone() }.encode();
        self.stats = stats;
        for (server, link) in self.links.members() {
            let heartbeat = self.heartbeat(context, server, encoded.clone());
            self.effects.push(NodeEffect::Send(Arc::clone(link), heartbeat));
        }

        while let Some(change) = self.liveness.handle_deadline(now) {
            self.report(context, change);
        }
        self.review_clock(context.now);
        self.review_start(now);
        let regular = now + HEARTBEAT_INTERVAL;
        let next = self.liveness.next_deadline().map_or(regular, |silence_ends| silence_ends.min(regular));
        HeartbeatRound { steps_down: review.steps_down, claims: review.claims, next }
    }

    /// Ends a [`NodeEffect::RecordLoss`].
    pub fn handle_loss_recorded(&mut self, now: Moment) {
        self.is_recording_loss = false;
        self.review_start(now);
    }

    fn heartbeat(&self, context: NodeContext<'_>, to: ServerId, stats: Bytes) -> Item {
        let incarnation = self.others.get(&to).map(|other| other.state.incarnation).unwrap_or_default();
        let position = context.observations.synced_position();
        Item::ServerHeartbeat(self.liveness.heartbeat(to, incarnation, position, stats))
    }

    /// Lets the groups start once the other servers have had their chance to expose an old image.
    ///
    /// A disk that was restored from an image looks intact. Its peers would vote although they have forgotten entries, and
    /// could elect a leader that lacks acknowledged messages. So they wait for the first server heartbeats, and for the
    /// record of a loss that those have shown, however long the disk takes. Leafnodes do not count towards the expected
    /// servers, because their word is ignored.
    fn review_start(&mut self, now: Moment) {
        let Some(expected) = self.expected else { return };
        let leafnodes = self.others.values().filter(|other| other.state.is_leafnode()).count();
        if !self.is_recording_loss && self.liveness.may_start_groups(expected + leafnodes, now) {
            self.expected = None;
            self.effects.push(NodeEffect::Ready);
        }
    }

    fn review_clock(&mut self, now: Now) {
        let voters = self.others.values().filter(|it| it.state.votes_on_time() && self.liveness.is_live(it.state.id));
        let origins: Vec<_> = voters.map(|other| other.clock_origin).collect();
        let had_warning = self.clock_warning().is_some();
        self.clock.review(now, &origins);
        match self.clock_warning() {
            Some(warning) if !had_warning => tracing::warn!("JetStream doubts the time: {warning}"),
            None if had_warning => tracing::info!("JetStream trusts the time again"),
            Some(_) | None => {}
        }
    }
}
