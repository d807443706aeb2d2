//! The seam between the connections that carry replicated JetStream and the part of the server that reads their frames.

use std::fmt::Debug;
use std::sync::Arc;

use protocol::Frame;

use crate::batch::Batch;
use crate::connection::Connection;

/// A connection that has logged in and carries only frames.
#[derive(Debug)]
pub struct ReplicationSender {
    /// The connection.
    pub connection: Arc<Connection>,
    /// Whether it is for catch-up, and not for the log.
    pub is_bulk: bool,
    /// Of two connections of the same kind to one server, the one with the higher number stays.
    pub serial: u64,
    /// The `server_id` in the other server's INFO.
    pub server_id: String,
    /// Its name.
    pub name: String,
    /// The name of its cluster.
    pub cluster: String,
}

/// What is known of the servers that the configuration names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// `host:port` of those that are not linked, and may have JetStream.
    pub unanswered: Vec<String>,
}

/// The part of this server that replicates JetStream. No method waits.
pub trait ReplicationHost: Debug + Send + Sync {
    /// Takes a new connection.
    fn open(self: Arc<Self>, link: ReplicationSender, batch: &mut Batch) -> Box<dyn FrameReceiver>;

    /// Notes that the connection to a server has closed, and that a new one has failed.
    fn handle_refused(&self, server_id: &str);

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
