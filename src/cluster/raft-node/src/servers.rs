//! The shell around the [`NodeCore`]: its lock, the copies that other threads read, and its effects.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use clock::{Now, Timestamp};
use protocol::ClosedReason;
use raft_group::{
    ClockOrigin, DataLossCause, HostInput, LinkKind, NodeContext, NodeCore, NodeEffect, NodeObservations, RaftLog,
    ServerHeartbeat, ServerId, ServerState, StreamId,
};
use server_core::Neighbours;

use crate::link::Link;
use crate::node::Node;

impl Node {
    /// The other servers that this incarnation has had a link with, ordered by ID.
    pub fn servers(&self) -> Vec<Arc<ServerState>> {
        self.core.lock().servers().cloned().collect()
    }

    /// This or another server.
    pub fn server(&self, id: ServerId) -> Option<Arc<ServerState>> {
        let core = self.core.lock();
        if id != self.id {
            return core.server(id).cloned();
        }
        let info = &self.published.view().info;
        Some(Arc::new(ServerState {
            name: info.server_name.clone(),
            nats_id: info.server_id.clone(),
            cluster: info.cluster.clone(),
            ..core.own_state()
        }))
    }

    /// See [`NodeCore::link_kind`].
    pub fn link_kind(&self, id: ServerId) -> LinkKind {
        self.core.lock().link_kind(id)
    }

    /// The time since a server was last heard; `None` if it was not in this incarnation.
    pub fn silence(&self, id: ServerId) -> Option<Duration> {
        self.core.lock().silence(id, self.clock.mono())
    }

    /// Forgets a server that was removed from the cluster, unless it is still connected.
    pub fn forget(&self, id: ServerId) {
        self.with_core(|core, _| core.forget(id));
    }

    /// The configured routes and gateways that may lead to a server with JetStream, but have no link.
    pub fn routes_unanswered(&self) -> Vec<String> {
        self.neighbours.lock().as_ref().map_or_else(|| vec!["all routes".to_owned()], |it| it.unanswered.clone())
    }

    /// Whether a remote leads, or may lead, to a hub with the same JetStream.
    pub fn has_hub(&self) -> bool {
        self.neighbours.lock().as_ref().is_none_or(|it| it.has_hub)
    }

    /// Sets the usage of accounts if that is given, and how it has changed since. The next server heartbeat carries both.
    pub fn set_usage(&self, whole: Option<Bytes>, changes: Bytes) {
        let mut core = self.core.lock();
        if let Some(whole) = whole {
            core.set_usage(whole);
        }
        core.set_usage_changes(changes);
    }

    /// Makes this server hand over its leaderships, and take new ones only if no other server can.
    pub fn set_draining(&self) {
        self.with_core(|core, _| core.set_stopping());
    }

    /// Sets whether this server stores more than its limits allow. It then leads only if no other server can, because it would
    /// reject publishers. Returns the previous value.
    pub fn set_over_limit(&self, is_over_limit: bool) -> bool {
        self.core.lock().set_over_limit(is_over_limit)
    }

    /// Returns `now` without a jump of the wall clock that the other servers have not confirmed.
    #[inline]
    pub fn correct_time(&self, now: Now) -> Now {
        ClockOrigin(Timestamp::from_nanos(self.clock_origin.load(Ordering::Relaxed))).correct(now)
    }

    /// See [`NodeCore::clock_doubt`]. Callers read it before [`Self::correct_time`], or a time from the doubt could pass for confirmed.
    #[inline]
    pub fn clock_doubt(&self) -> Option<Duration> {
        u64::try_from(self.clock_doubt.load(Ordering::Acquire)).ok().map(Duration::from_nanos)
    }

    /// See [`NodeCore::clock_warning`].
    pub fn clock_warning(&self) -> Option<String> {
        self.core.lock().clock_warning()
    }

    /// Calls the core. Its effects happen under the lock, so that links and groups get those of two threads in order.
    pub(crate) fn with_core<R>(&self, call: impl FnOnce(&mut NodeCore<Link>, NodeContext<'_>) -> R) -> R {
        let core = &mut *self.core.lock();
        let result = call(core, NodeContext { now: self.clock.now(), observations: self });
        self.clock_origin.store(core.clock_origin().0.nanos(), Ordering::Relaxed);
        let doubt = core.clock_doubt().map_or(-1, |spread| i64::try_from(spread.as_nanos()).unwrap_or(i64::MAX));
        self.clock_doubt.store(doubt, Ordering::Release);
        self.liveness.store(Arc::new(core.liveness().clone()));
        if !Arc::ptr_eq(&self.links.load(), core.links()) {
            self.links.store(Arc::clone(core.links()));
        }
        for effect in core.take_effects() {
            self.perform(effect);
        }
        result
    }

    fn perform(&self, effect: NodeEffect<Link>) {
        match effect {
            NodeEffect::Send(link, item) => link.send_now(&item),
            NodeEffect::Close(link) => link.close(ClosedReason::DuplicateRoute),
            NodeEffect::Admit(link) => self.admit(&link),
            NodeEffect::Server(change) => self.notify_all(|| HostInput::Server(change)),
            NodeEffect::StopGroups => {
                self.resign_all();
                self.notify_all(|| HostInput::LogFailed);
            }
            NodeEffect::RecordLoss(heartbeat) => self.workers.record_contradiction(heartbeat),
            NodeEffect::Ready => self.workers.record_ready(),
            NodeEffect::ServersChanged => self.workers.record_servers_changed(),
            NodeEffect::HeartbeatDue => self.heartbeat_timer.wake(),
        }
    }

    /// Performs a [`NodeEffect::RecordLoss`].
    pub(crate) fn record_loss(&self, heartbeat: &ServerHeartbeat) {
        let recorded = self.log_trust().handle_heartbeat(heartbeat);
        match recorded {
            Ok(false) => {}
            Ok(true) => {
                crate::node::report_data_loss(DataLossCause::PeerRemembersMore);
                self.notify_all(|| HostInput::EarlierLogsUntrusted);
            }
            Err(error) => self.fail(&error),
        }
        // This copy lets the other server in, so the groups must have their input by now.
        self.logs.trust.store(Arc::new(self.log_trust().clone()));
        self.with_core(|core, context| core.handle_loss_recorded(context.now.mono));
    }

    pub(crate) fn record_neighbours(&self, neighbours: Neighbours) {
        self.with_core(|core, _| core.set_lost_hub(neighbours.has_lost_hub));
        let before = self.neighbours.lock().replace(neighbours.clone());
        if before != Some(neighbours) {
            self.workers.record_servers_changed();
        }
    }
}

impl NodeObservations for Node {
    fn synced_position(&self) -> u64 {
        self.logs.disk.log().synced_position()
    }

    fn is_contradicted_by(&self, heartbeat: &ServerHeartbeat) -> bool {
        self.logs.trust.load().is_contradicted_by(heartbeat)
    }

    fn streams_led_by(&self, server: ServerId) -> Vec<StreamId> {
        self.leaders.read().streams_of(server)
    }

    fn has_owner(&self, stream: StreamId) -> bool {
        self.owners.get(stream).is_some()
    }
}
