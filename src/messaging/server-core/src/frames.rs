//! The seam between the connections that carry replicated JetStream and the part of the server that reads their frames.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::{Arc, Weak};

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use protocol::Frame;

use crate::batch::Batch;
use crate::connection::{Connection, ConnectionCommand};

/// A connection that has logged in and carries only frames.
#[derive(Debug)]
pub struct ReplicationSender {
    pub connection: Arc<Connection>,
    /// Whether it is for catch-up, and not for the log.
    pub is_bulk: bool,
    /// Of two connections of the same kind to one server, the one with the higher number stays.
    pub serial: u64,
    /// The `server_id` in the other server's INFO.
    pub server_id: String,
    pub name: String,
    pub cluster: String,
}

/// A leafnode connection of the system account that also carries frames.
#[derive(Debug)]
pub struct LeafnodeCarrier {
    pub connection: Arc<Connection>,
    /// Whether this server is the leafnode.
    pub is_solicited: bool,
    /// The `server_id` of the other server.
    pub server_id: String,
    pub name: String,
    pub cluster: String,
}

/// How this server's JetStream stands with that of a hub.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum HubState {
    /// It has no cluster metadata to read, or has not read it yet.
    #[default]
    Unknown,
    /// It has no such hub, or has not joined it yet.
    Unrelated,
    /// It is a member of the hub's meta group.
    Member,
    /// It is meant to be one, and cannot. The text has the cause and the remedy.
    Conflict(String),
}

/// The accounts of this leafnode that have logged in to a hub under their names, by the cluster of that hub.
pub type HubLogins = BTreeMap<String, BTreeSet<String>>;

/// The [`HubState`] with the leafnode connections whose rules depend on it, and the [`HubLogins`].
#[derive(Debug, Default)]
pub struct HubStateCell {
    /// The lock is a leaf.
    watched: Mutex<Watched>,
    logins: ArcSwap<HubLogins>,
}

#[derive(Debug, Default)]
struct Watched {
    state: HubState,
    watchers: Vec<Weak<Connection>>,
}

impl HubStateCell {
    /// Returns the state.
    pub fn get(&self) -> HubState {
        self.watched.lock().state.clone()
    }

    /// Whether an account has logged in at a cluster for which `is_hub` holds.
    pub fn has_login(&self, account: &str, is_hub: impl Fn(&str) -> bool) -> bool {
        self.logins.load().iter().any(|(cluster, accounts)| accounts.contains(account) && is_hub(cluster))
    }

    /// Replaces all logins.
    pub fn set_logins(&self, logins: HubLogins) {
        self.logins.store(Arc::new(logins));
    }

    /// Has a connection check its rules after each later change.
    pub fn watch(&self, connection: &Arc<Connection>) {
        let watchers = &mut self.watched.lock().watchers;
        watchers.retain(|watcher| watcher.strong_count() > 0);
        watchers.push(Arc::downgrade(connection));
    }

    /// Sets the state, and returns whether it has changed.
    pub fn set(&self, state: HubState) -> bool {
        let mut cell = self.watched.lock();
        if std::mem::replace(&mut cell.state, state) == cell.state {
            return false;
        }
        let watchers: Vec<_> = cell.watchers.iter().filter_map(Weak::upgrade).collect();
        drop(cell);
        for connection in &watchers {
            connection.send(ConnectionCommand::Reauthorize);
        }
        true
    }
}

/// What is known of the servers that the configuration names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// `host:port` of those that are not linked, and may have JetStream.
    pub unanswered: Vec<String>,
    /// Whether a remote leads, or may lead, to a hub with the same JetStream.
    pub has_hub: bool,
    /// Whether a remote with `jetstream_cluster_migrate` has been without its hub for its delay.
    pub has_lost_hub: bool,
}

/// The part of this server that replicates JetStream. No method waits.
pub trait ReplicationHost: Debug + Send + Sync {
    /// Takes a new connection.
    fn open(self: Arc<Self>, link: ReplicationSender, batch: &mut Batch) -> Box<dyn FrameReceiver>;

    /// Takes a leafnode connection on which both servers have agreed to extend JetStream.
    fn open_leafnode(self: Arc<Self>, carrier: LeafnodeCarrier) -> Box<dyn FrameReceiver>;

    /// Notes that the connection to a server has closed, and that a new one has failed.
    fn handle_refused(&self, server_id: &str);

    /// Notes that a server has responded on a new connection, although its old one is still open.
    fn handle_reached(&self, server_id: &str);

    /// Takes the current state of the configured routes and gateways.
    fn handle_neighbours(&self, neighbours: Neighbours);
}

/// Reads the frames of one connection.
pub trait FrameReceiver: Debug + Send {
    /// Notes that bytes have arrived, before their frames are handled.
    fn handle_traffic(&mut self, batch: &mut Batch);

    /// Takes a frame.
    ///
    /// # Errors
    /// Why the connection must be closed, for the log.
    fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Result<(), String>;

    /// Whether the other server belongs to another JetStream cluster.
    fn is_foreign(&self) -> bool;

    /// Notes the end of the connection.
    fn handle_closed(&mut self);
}
