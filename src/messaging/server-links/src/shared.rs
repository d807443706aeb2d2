//! What all connections to other servers share: the topology, and the table of these connections.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Rng};
use parking_lot::Mutex;
use protocol::{ClosedReason, PeerInfo};
use server_core::{
    AccountDirectory, BufferPool, Connection, ConnectionCommand, ConnectionId, HubStateCell, Peer, ReplicationHost,
};

use crate::s2::Compressor;
use crate::settings::PeerSettings;
use crate::topology::{ClusterFacts, Dial, Effect, Purpose, Topology};

/// How long the same problem is not logged again.
const QUIET_PERIOD: Duration = Duration::from_hours(1);
/// Problems that are remembered; the oldest one is forgotten.
const PROBLEMS_MAX: usize = 1024;

/// A connection to another server, for reports.
#[derive(Clone, Debug)]
pub struct PeerRecord {
    /// The other server and the connection.
    pub peer: Arc<Peer>,
    /// What it has said of itself.
    pub info: Arc<PeerInfo>,
    /// This server has opened the connection.
    pub is_solicited: bool,
    /// The configuration names the other server.
    pub is_configured: bool,
    /// Knows the current level of compression.
    pub compressor: Compressor,
}

/// The other servers. Its lock comes before that of any outbound queue.
pub struct Peering {
    state: Mutex<State>,
    problems: Mutex<BTreeMap<String, Moment>>,
    /// The lock is a leaf.
    pub(crate) losses: Mutex<crate::losses::Losses>,
    /// The accounts of this server, and those that only other servers have.
    pub accounts: Arc<AccountDirectory>,
    wake: Box<dyn Fn() + Send + Sync>,
}

struct State {
    topology: Topology,
    /// All connections, also those for frames and those in their handshake.
    connections: BTreeMap<ConnectionId, Entry>,
}

struct Entry {
    connection: Arc<Connection>,
    /// Set if this server has opened it.
    purpose: Option<Purpose>,
    /// Set while reports list it.
    record: Option<PeerRecord>,
}

impl Peering {
    /// A server that knows no other yet. It calls `wake` when [`Self::poll_dials`], [`Self::facts`] or
    /// [`Self::linked_servers`] may have changed.
    pub fn new(
        settings: PeerSettings,
        accounts: Arc<AccountDirectory>,
        rng: Rng,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        let state =
            Mutex::new(State { topology: Topology::new(Arc::new(settings), rng), connections: BTreeMap::new() });
        Self { state, problems: Mutex::default(), losses: Mutex::default(), accounts, wake: Box::new(wake) }
    }

    /// Takes over a new configuration, after its view has been published.
    pub fn configure(&self, settings: PeerSettings) {
        self.problems.lock().clear();
        self.change(|topology| topology.configure(Arc::new(settings)));
        for connection in self.connections() {
            connection.send(ConnectionCommand::Reauthorize);
        }
    }

    /// The connections that [`Self::configure`] would close itself, found on a copy of the topology. Their sessions decide the rest.
    pub fn closed_by(&self, settings: Arc<PeerSettings>) -> Vec<(ConnectionId, ClosedReason)> {
        let mut copy = self.read(Topology::clone);
        copy.configure(settings);
        let closed = copy.effects.into_iter().filter_map(|(connection, effect)| match effect {
            Effect::Close(reason) => Some((connection, reason)),
            Effect::Send(_) | Effect::Refresh => None,
        });
        closed.collect()
    }

    /// The current settings.
    pub fn settings(&self) -> Arc<PeerSettings> {
        self.read(|topology| Arc::clone(&topology.settings))
    }

    /// The connections to open now, and when to call again. Each must end in a session or in [`Self::dial_failed`].
    pub fn poll_dials(&self, now: Moment) -> (Vec<Dial>, Option<Moment>) {
        self.state.lock().topology.poll_dials(now)
    }

    /// Notes that a connection could not be opened. Returns the number of the attempt if it should be logged.
    pub fn dial_failed(&self, dial: &Dial, cause: &str, now: Moment) -> Option<u64> {
        self.change(|topology| topology.dial_failed(dial.target, cause, now))
    }

    /// Tells replicated JetStream which servers are gone and which have yet to respond; after [`Self::poll_dials`].
    pub fn inform(&self, host: &dyn ReplicationHost) {
        let (refused, neighbours) = self.state.lock().topology.take_replication_events();
        for server_id in &refused {
            host.handle_refused(server_id);
        }
        host.handle_neighbours(neighbours);
    }

    /// What clients learn of the cluster.
    pub fn facts(&self) -> ClusterFacts {
        self.read(Topology::facts)
    }

    /// The other clusters that are known, with their URLs.
    pub fn gateway_urls(&self) -> Vec<(String, Vec<String>)> {
        self.read(|topology| topology.known_gateways().collect())
    }

    /// Asks the other servers not to send clients here.
    pub fn enter_lame_duck_mode(&self) {
        self.change(Topology::enter_lame_duck_mode);
    }

    /// Closes all connections and opens no more.
    pub fn stop(&self) {
        self.change(Topology::stop);
        for connection in self.connections() {
            connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
        }
    }

    /// All connections, also those in their handshake.
    pub fn connections(&self) -> Vec<Arc<Connection>> {
        self.state.lock().connections.values().map(|entry| Arc::clone(&entry.connection)).collect()
    }

    /// The same, each with what this server has opened it for, if it has.
    pub fn connections_with_purposes(&self) -> Vec<(Arc<Connection>, Option<Purpose>)> {
        let state = self.state.lock();
        state.connections.values().map(|entry| (Arc::clone(&entry.connection), entry.purpose.clone())).collect()
    }

    /// Shows JetStream which accounts have logged in to a hub. It is due after a login and after [`Self::configure`].
    pub fn publish_hub_logins(&self, to: &HubStateCell) {
        // Under the lock, so that an older state never replaces a newer one.
        self.read(|topology| to.set_logins(topology.hub_logins()));
    }

    /// Why this leafnode has a JetStream of its own under the domain of its hub, with the remedy.
    pub fn hub_conflict(&self) -> Option<String> {
        self.read(Topology::hub_conflict)
    }

    /// The same for a leafnode of this server that is a nats-server, and so does not report it itself.
    pub fn leafnode_conflict(&self) -> Option<String> {
        self.read(Topology::leafnode_conflict)
    }

    /// Which account keeps this leafnode from the JetStream of its hub, with the remedy.
    pub fn missing_login(&self) -> Option<String> {
        self.read(Topology::missing_login).map(|missing| missing.to_string())
    }

    /// The connections that have completed their handshake, by number.
    pub fn records(&self) -> Vec<PeerRecord> {
        let state = self.state.lock();
        let mut records: Vec<_> = state.connections.values().filter_map(|entry| entry.record.clone()).collect();
        for record in records.iter_mut().filter(|record| record.peer.kind == server_core::PeerKind::Route) {
            // It does not matter which of two servers that solicit each other was faster.
            record.is_configured = state.topology.is_configured_server(&record.info.server_id);
            record.is_solicited |= record.is_configured;
        }
        records
    }

    /// The IDs of the servers with which this one has a route or a gateway connection.
    pub fn linked_servers(&self) -> BTreeSet<String> {
        let state = self.state.lock();
        let records = state.connections.values().filter_map(|entry| entry.record.as_ref());
        records.filter(|record| !record.peer.kind.is_leafnode()).map(|record| record.info.server_id.clone()).collect()
    }

    /// Whether a problem should be logged. Servers retry every second, and mostly fail for the same reason.
    pub fn is_new_problem(&self, problem: &str, now: Moment) -> bool {
        let mut problems = self.problems.lock();
        if is_recent(&problems, problem, now) {
            return false;
        }
        if problems.len() >= PROBLEMS_MAX {
            let oldest = problems.values().min().copied();
            problems.retain(|_, logged| Some(*logged) != oldest);
        }
        problems.insert(key_of(problem).to_owned(), now);
        true
    }

    /// Has the routes and gateway connections with a server show that they work, because that server has just been reached.
    pub(crate) fn probe(&self, server_name: &str) {
        let state = self.state.lock();
        for PeerRecord { peer, info, .. } in state.connections.values().filter_map(|entry| entry.record.as_ref()) {
            if !peer.kind.is_leafnode() && info.server_name == server_name && !peer.set_in_doubt(true) {
                peer.connection.send(ConnectionCommand::Reauthorize);
            }
        }
    }

    /// Closes the routes and gateway connections with earlier processes of servers that have restarted.
    ///
    /// After a power failure they still seem open, and at a new address no system resets them.
    pub(crate) fn close_predecessors(&self) {
        let state = self.state.lock();
        for PeerRecord { peer, info, .. } in state.connections.values().filter_map(|entry| entry.record.as_ref()) {
            if !peer.kind.is_leafnode() && state.topology.has_restarted(info) {
                peer.connection.send(ConnectionCommand::Close(ClosedReason::StaleConnection));
            }
        }
    }

    pub(crate) fn has_problem(&self, problem: &str, now: Moment) -> bool {
        is_recent(&self.problems.lock(), problem, now)
    }

    pub(crate) fn forget_problem(&self, problem: &str) {
        self.problems.lock().remove(key_of(problem));
    }

    pub(crate) fn add_connection(&self, connection: &Arc<Connection>, purpose: Option<Purpose>) {
        let entry = Entry { connection: Arc::clone(connection), purpose, record: None };
        self.state.lock().connections.insert(connection.id, entry);
    }

    pub(crate) fn set_record(&self, id: ConnectionId, record: Option<PeerRecord>) {
        self.state.lock().connections.entry(id).and_modify(|entry| entry.record = record);
        (self.wake)();
    }

    /// Takes a closed connection out of the table.
    pub fn remove_connection(&self, id: ConnectionId) {
        self.state.lock().connections.remove(&id);
    }

    pub(crate) fn read<R>(&self, look: impl FnOnce(&Topology) -> R) -> R {
        look(&self.state.lock().topology)
    }

    /// Changes the topology. Its effects happen under the lock, so that each connection gets them in order.
    pub(crate) fn change<R>(&self, change: impl FnOnce(&mut Topology) -> R) -> R {
        let state = &mut *self.state.lock();
        let result = change(&mut state.topology);
        let mut pool = BufferPool::default();
        for (id, effect) in state.topology.effects.drain(..) {
            let Some(Entry { connection, .. }) = state.connections.get(&id) else { continue };
            match effect {
                Effect::Send(line) => {
                    connection.outbound.append_protocol(&line, 0, &mut pool);
                    connection.outbound.flush(&mut pool);
                }
                Effect::Close(reason) => connection.send(ConnectionCommand::Close(reason)),
                Effect::Refresh => connection.send(ConnectionCommand::Reauthorize),
            }
        }
        (self.wake)();
        result
    }
}

fn key_of(problem: &str) -> &str {
    &problem[..problem.floor_char_boundary(256)]
}

fn is_recent(problems: &BTreeMap<String, Moment>, problem: &str, now: Moment) -> bool {
    problems.get(key_of(problem)).is_some_and(|logged| now.since(*logged) < QUIET_PERIOD)
}

impl std::fmt::Debug for Peering {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Peering").finish_non_exhaustive()
    }
}
