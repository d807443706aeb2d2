//! The other servers: who they are, which of their links count, and when they are offline.
//!
//! A link passes these states:
//!
//! - **New**: only its [`LinkReader`](super::LinkReader) knows it. Its first item must be a [`Hello`], which is refused if the
//!   sender runs on a copy of another server's store, or does not support [`Level::REQUIRED`].
//! - **Foreign**: it is in the [`Links`](super::Links), but carries only greetings and the discovery of the cluster. It stays so
//!   while the two servers name different clusters.
//! - **Open for groups**: it has carried a server heartbeat and the list of leaderships, and carries all items.
//! - **Closed**: it has broken or was replaced. What still arrives on it is dropped.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now};
use level::Level;

use super::link::{Handshake, Link, LinkState};
use super::{NodeContext, NodeCore, NodeEffect};
use crate::bugs::Bug;
use crate::cluster_clock::ClockOrigin;
use crate::greeting::{Hello, ServerStats};
use crate::host::Lane;
use crate::ids::{Incarnation, ServerId};
use crate::liveness::ServerChange;
use crate::message::ServerHeartbeat;
use crate::relay::LinkKind;

/// Servers that are remembered. Beyond that, those without a link are forgotten.
const SERVERS_MAX: usize = 4096;

const COPIED: &str = "start one of them with an empty store directory";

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
    pub level: Level,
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
    /// See [`ServerStats::free_bytes`].
    pub free_bytes: u64,
    /// The duration of the last sync of its Raft log, or of an operation that hangs; zero while it is idle.
    pub sync_latency: Duration,
    /// By how much its clock is ahead of this server's.
    pub clock_offset_nanos: i64,
    /// What it has passed to [`NodeCore::set_usage`].
    pub usage: Bytes,
    /// What it has passed to [`NodeCore::set_usage_changes`]; empty if nothing.
    pub usage_changes: Bytes,
}

impl ServerState {
    pub(super) fn is_leafnode(&self) -> bool {
        self.link_kind == LinkKind::Leafnode
    }

    /// Whether its clock counts. Many leafnodes without a time source must not outvote their hub.
    pub(super) fn votes_on_time(&self) -> bool {
        !self.is_leafnode()
    }

    fn take_hello(&mut self, hello: Hello) {
        self.id = hello.server;
        self.incarnation = hello.incarnation;
        self.level = hello.level;
        self.cluster_id = hello.cluster_id;
        self.tags = hello.tags;
    }

    fn take_handshake(&mut self, handshake: &Handshake) {
        self.name.clone_from(&handshake.name);
        self.nats_id.clone_from(&handshake.nats_id);
        self.cluster.clone_from(&handshake.cluster);
        self.link_kind = handshake.kind;
    }

    /// Returns whether anything has changed that is more than a measurement.
    fn take_stats(&mut self, stats: ServerStats) -> bool {
        let has_changed = self.is_draining != stats.is_draining
            || self.has_failed != stats.has_failed
            || self.avoids_leadership != stats.eligibility.avoids_leadership
            || self.lacks_space != stats.eligibility.lacks_space;
        self.is_draining = stats.is_draining;
        self.has_failed = stats.has_failed;
        self.avoids_leadership = stats.eligibility.avoids_leadership;
        self.lacks_space = stats.eligibility.lacks_space;
        self.free_bytes = stats.free_bytes;
        self.sync_latency = stats.sync_latency;
        if let Some(usage) = stats.usage {
            self.usage = usage;
        }
        if let Some(changes) = stats.usage_changes {
            self.usage_changes = changes;
        }
        has_changed
    }

    /// Whether a server with this one's ID runs beside it, on a copy of its store directory.
    ///
    /// Two processes with the same peer IDs could vote for two leaders in one term, so only one of them is heard. A restart
    /// also brings a second incarnation while the link of the first may seem open, but a higher one, and under the same name.
    ///
    /// Without an open link, a lower incarnation is no copy: it is what a server gets when its disk is restored from an image
    /// and its clock is behind. If it were refused, no server heartbeat could tell it that it has forgotten entries.
    fn is_copied_by(&self, hello: &Hello, name: &str) -> bool {
        let is_restart = hello.incarnation > self.incarnation && name == self.name;
        self.is_linked && hello.incarnation != self.incarnation && !is_restart
    }
}

#[derive(Default)]
pub(super) struct Other {
    pub(super) state: Arc<ServerState>,
    /// That of its system's clock, by its last server heartbeat.
    pub(super) clock_origin: ClockOrigin,
    /// The serial number of its last link, by lane.
    serials: [u64; 2],
    heard: Option<Moment>,
}

impl<L: Link> NodeCore<L> {
    /// Returns the other servers that this incarnation has had a link with, ordered by ID.
    pub fn servers(&self) -> impl Iterator<Item = &Arc<ServerState>> {
        self.others.values().map(|other| &other.state)
    }

    /// Returns one of them.
    pub fn server(&self, id: ServerId) -> Option<&Arc<ServerState>> {
        self.others.get(&id).map(|other| &other.state)
    }

    /// Returns this server as the others see it, without the names from its INFO.
    pub fn own_state(&self) -> ServerState {
        let mut state = ServerState { is_linked: true, ..ServerState::default() };
        state.take_hello(self.hello.clone());
        state.take_stats(self.whole_stats());
        state
    }

    /// Returns how a server is, or last was, connected. One that is forgotten already gets the least trust.
    pub fn link_kind(&self, id: ServerId) -> LinkKind {
        if id == self.hello.server {
            return LinkKind::Direct;
        }
        self.server(id).map_or(LinkKind::Leafnode, |server| server.link_kind)
    }

    /// Returns the time since a server was last heard; `None` if it was not in this incarnation.
    pub fn silence(&self, id: ServerId, now: Moment) -> Option<Duration> {
        if id == self.hello.server {
            return Some(Duration::ZERO);
        }
        Some(now.since(self.others.get(&id)?.heard?))
    }

    /// Forgets a server that was removed from the cluster, unless it is still connected.
    pub fn forget(&mut self, id: ServerId) {
        if self.server(id).is_some_and(|server| !server.is_linked) {
            self.others.remove(&id);
            self.liveness.forget(id);
        }
    }

    /// Changes what this server says about itself.
    pub fn change_hello(&mut self, context: NodeContext<'_>, change: impl FnOnce(&mut Hello)) {
        let before = self.hello.clone();
        change(&mut self.hello);
        if self.hello == before {
            return;
        }
        for id in self.others.keys().copied().collect::<Vec<_>>() {
            if let Some(link) = self.links.get(id, Lane::Log) {
                self.effects.push(NodeEffect::Send(Arc::clone(link), self.hello()));
            }
            self.review_membership(context, id, false);
        }
        self.effects.push(NodeEffect::ServersChanged);
    }

    /// Takes a [`Received::Hello`](super::Received::Hello).
    ///
    /// # Errors
    /// The sender runs on a copied store, or its build is too old. The caller logs that, and closes the connection.
    pub fn handle_hello(
        &mut self,
        context: NodeContext<'_>,
        link: &Arc<L>,
        hello: Hello,
        is_first: bool,
    ) -> Result<(), String> {
        let id = hello.server;
        let handshake = &link.state().handshake;
        let lane = handshake.lane;
        if id == self.hello.server {
            return Err(format!("its store directory is a copy of this server's; {COPIED}"));
        }
        if hello.level < Level::REQUIRED {
            return Err(format!("it does not support format level {}; upgrade it", Level::REQUIRED));
        }
        if self.others.len() >= SERVERS_MAX {
            self.forget_unlinked();
        }
        let has_direct_link = self.links.get(id, Lane::Log).is_some_and(|current| !current.state().is_relayed());
        if link.state().is_relayed() && has_direct_link {
            self.effects.push(NodeEffect::Close(Arc::clone(link)));
            return Ok(());
        }
        if let Some(original) = self.server(id).filter(|known| known.is_copied_by(&hello, &handshake.name)) {
            let name = &original.name;
            return Err(format!("it has the same store directory as another run of server {name:?}; {COPIED}"));
        }

        // Both servers solicit connections, and each must keep the same one of them, in whichever order the greetings arrive.
        let known = self.others.get(&id).filter(|other| other.state.incarnation == hello.incarnation);
        let is_new_incarnation = known.is_none();
        let is_outdated =
            !link.state().is_relayed() && known.is_some_and(|other| handshake.serial < other.serials[lane as usize]);
        if self.is_closed || !link.state().is_open() || is_outdated {
            self.effects.push(NodeEffect::Close(Arc::clone(link)));
            return Ok(());
        }
        if is_new_incarnation {
            self.set_link(id, Lane::Log, None);
            self.set_link(id, Lane::Bulk, None);
        }

        let other = self.others.entry(id).or_default();
        if is_new_incarnation {
            other.state = Arc::default();
            other.serials = [0; 2];
        }
        other.serials[lane as usize] = handshake.serial;
        let state = Arc::make_mut(&mut other.state);
        // Changes of the greeting travel on the lane of the log, so one on the other lane may be older.
        if is_new_incarnation || lane == Lane::Log {
            state.take_handshake(handshake);
            state.take_hello(hello);
        }
        state.is_linked |= lane == Lane::Log;
        if is_first || is_new_incarnation {
            // Until the review, nothing but the greeting passes.
            link.state().close_for_groups();
            self.set_link(id, lane, Some(Arc::clone(link)));
            // It may have changed since the connection was opened.
            self.effects.push(NodeEffect::Send(Arc::clone(link), self.hello()));
        }
        self.review_membership(context, id, is_first);
        self.effects.push(NodeEffect::ServersChanged);
        Ok(())
    }

    /// Takes a [`Received::Heartbeat`](super::Received::Heartbeat).
    ///
    /// # Errors
    /// It is invalid, or shows that this server's disk is an old image. The caller closes the connection.
    pub fn handle_heartbeat(
        &mut self,
        context: NodeContext<'_>,
        link: &LinkState,
        from: ServerId,
        heartbeat: &ServerHeartbeat,
    ) -> Result<(), String> {
        let stats = ServerStats::decode(&heartbeat.stats).map_err(|error| error.to_string())?;
        // Only the first server heartbeat of an incarnation can show that the disk is an old image. No group may hear that
        // server before the loss is on disk: after a restart, its peer would pass for intact again. The thread of a connection
        // must not wait for the disk, so the server has to connect again.
        //
        // The word of a leafnode does not count: with one heartbeat, it could make all servers of its hub distrust their logs.
        if !self.liveness.is_current(from, heartbeat.incarnation)
            && link.handshake.kind != LinkKind::Leafnode
            && context.observations.is_contradicted_by(heartbeat)
            && !Bug::OldImageTrusted.is_on()
        {
            self.is_recording_loss = true;
            self.effects.push(NodeEffect::RecordLoss(heartbeat.clone()));
            return Err("it remembers more of this server's Raft log, which is recorded first".to_owned());
        }
        let Some(other) = self.others.get_mut(&from).filter(|_| link.is_open()) else { return Ok(()) };
        if heartbeat.incarnation != other.state.incarnation {
            return Err("its heartbeat is from another incarnation".to_owned());
        }

        let now = context.now;
        let ServerStats { eligibility, sync_latency, free_bytes, .. } = stats;
        other.clock_origin = ClockOrigin::of(Now { wall: stats.time, ..now });
        let state = Arc::make_mut(&mut other.state);
        state.clock_offset_nanos = stats.time.nanos().saturating_sub(now.wall.nanos());
        if state.take_stats(stats) {
            self.effects.push(NodeEffect::ServersChanged);
        }
        if let Some(restart) = self.liveness.handle_heartbeat(from, heartbeat) {
            self.report(context, restart);
        }
        self.liveness.set_eligibility(from, eligibility);
        self.liveness.set_sync_latency(from, sync_latency);
        self.liveness.set_free_bytes(from, free_bytes);
        self.hear(context, from);
        self.review_clock(now);
        self.review_start(now.mono);
        Ok(())
    }

    /// Takes other bytes as a sign of life, when [`LinkReader::handle_traffic`](super::LinkReader::handle_traffic) asks for it.
    pub fn handle_traffic(&mut self, context: NodeContext<'_>, link: &LinkState, from: ServerId) {
        // An incarnation is not live before its first server heartbeat, which may expose an old image.
        let is_current = self.server(from).is_some_and(|server| self.liveness.is_current(from, server.incarnation));
        if is_current && link.is_open() && !link.is_foreign() {
            self.hear(context, from);
        }
    }

    /// Takes the end of a link. Its server stays live, because it may connect again at once.
    pub fn handle_closed(&mut self, link: &Arc<L>, id: ServerId) {
        let lane = link.state().handshake.lane;
        if self.links.get(id, lane).is_none_or(|current| !Arc::ptr_eq(current, link)) {
            return;
        }
        self.set_link(id, lane, None);
        if lane == Lane::Log
            && let Some(other) = self.others.get_mut(&id)
        {
            Arc::make_mut(&mut other.state).is_linked = false;
            self.effects.push(NodeEffect::ServersChanged);
        }
    }

    /// Takes a server for offline without waiting for its silence, because its link has closed and a new one has failed.
    pub fn handle_refused(&mut self, context: NodeContext<'_>, nats_id: &str) {
        let found = self.servers().find(|server| server.nats_id == nats_id && !server.is_linked);
        if let Some(id) = found.map(|server| server.id) {
            self.lose(context, id);
        }
    }

    /// Notes that a server has responded on a new connection. If its link is silent, that only waits for TCP to retransmit.
    pub fn handle_reached(&mut self, context: NodeContext<'_>, nats_id: &str) {
        let found = self.servers().find(|server| server.nats_id == nats_id).map(|server| server.id);
        if let Some(id) = found.filter(|id| !self.liveness.is_heard(*id, context.now.mono)) {
            self.liveness.suspect_link(id);
        }
    }

    /// Opens the links of a server for groups if it belongs to this cluster, and otherwise closes them for groups.
    ///
    /// Each cluster numbers its streams and groups by itself. An append from another one would reach an unrelated stream, and
    /// could replace its entries.
    fn review_membership(&mut self, context: NodeContext<'_>, id: ServerId, has_new_link: bool) {
        let Some(other) = self.others.get_mut(&id) else { return };
        let is_foreign = other.state.cluster_id.zip(self.hello.cluster_id).is_some_and(|(its, own)| its != own);
        let was_foreign = std::mem::replace(&mut Arc::make_mut(&mut other.state).is_foreign, is_foreign);
        if is_foreign {
            for link in [Lane::Log, Lane::Bulk].into_iter().filter_map(|lane| self.links.get(id, lane)) {
                link.state().close_for_groups();
            }
            return self.lose(context, id);
        }
        if let Some(link) = self.links.get(id, Lane::Bulk) {
            link.state().open_for_groups();
        }
        if let Some(link) = self.links.get(id, Lane::Log).filter(|link| link.state().is_foreign()) {
            // The server heartbeat comes first, so that the receiver learns of an old image before its groups hear anything.
            let stats = ServerStats { time: context.now.wall, ..self.whole_stats() };
            let heartbeat = self.heartbeat(context, id, stats.encode());
            self.effects.push(NodeEffect::Send(Arc::clone(link), heartbeat));
            self.effects.push(NodeEffect::Admit(Arc::clone(link)));
        }
        // If it is not live, its first server heartbeat has this effect.
        if (has_new_link || was_foreign) && self.liveness.is_live(id) {
            self.report(context, ServerChange::Connected(id));
        }
    }

    /// Replaces or removes a link, and closes the old one.
    fn set_link(&mut self, id: ServerId, lane: Lane, link: Option<Arc<L>>) {
        if let Some(old) = Arc::make_mut(&mut self.links).set(id, lane, link) {
            self.effects.push(NodeEffect::Close(old));
        }
    }

    /// Makes room in `others`. What the others have synced stays known, unless they are leafnodes: only those can be many.
    fn forget_unlinked(&mut self) {
        for (id, other) in self.others.extract_if(.., |_, other| !other.state.is_linked) {
            if other.state.is_leafnode() {
                self.liveness.forget(id);
            }
        }
    }

    fn hear(&mut self, context: NodeContext<'_>, from: ServerId) {
        let Some(other) = self.others.get_mut(&from) else { return };
        other.heard = Some(context.now.mono);
        if other.state.has_failed {
            return self.lose(context, from);
        }
        let is_relayed = other.state.link_kind != LinkKind::Direct;
        let change = self.liveness.handle_traffic(from, context.now.mono);
        // No second connection can reach a server behind a leafnode connection. It need not be given up as early either, since
        // the servers of its own cluster replace it.
        if is_relayed {
            self.liveness.suspect_link(from);
        }
        if let Some(change) = change {
            self.report(context, change);
        }
    }

    fn lose(&mut self, context: NodeContext<'_>, id: ServerId) {
        if let Some(change) = self.liveness.handle_refused(id) {
            self.report(context, change);
        }
    }

    pub(super) fn report(&mut self, context: NodeContext<'_>, change: ServerChange) {
        if let ServerChange::Offline(id) = change {
            let led = context.observations.streams_led_by(id);
            let elections = led.into_iter().filter(|stream| context.observations.has_owner(*stream)).count();
            self.liveness.expect_elections(elections, context.now.mono);
            if let Some(server) = self.server(id).filter(|server| !server.is_draining && !server.is_foreign) {
                tracing::warn!("JetStream server {:?} is offline", server.name);
            }
        }
        self.effects.push(NodeEffect::Server(change));
        if !matches!(change, ServerChange::Heard(_)) {
            self.effects.push(NodeEffect::ServersChanged);
        }
    }
}
