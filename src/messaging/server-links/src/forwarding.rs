//! [`Forwarding`]: a hub's server without JetStream passes the frames of a leafnode to a server of its cluster that has it.
//!
//! It opens a connection for frames to that server's route port, one for each leafnode, and names the leafnode in its INFO. The
//! server with JetStream treats that connection as the leafnode's own, and so checks everything that is relayed. The forwarding
//! server reads no frame. Frames are lost when a connection ends, so each of the two connections ends the other.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;
use protocol::{ClosedReason, Frame, PeerInfo};
use server_core::{Batch, Connection, ConnectionCommand, ConnectionId, FrameReceiver, LeafnodeCarrier};

use crate::replication::{ERROR_DELAY, STOPPED};
use crate::topology::Purpose;
use crate::wire::{Failure, Wire};

/// The value of `route_frames` for such a connection.
const LANE: &str = "leafnode";

/// After this time without a frame, other bytes of the leafnode are signalled, so that it stays live while a large frame arrives.
const SIGN_PAUSE: Duration = Duration::from_millis(300);

/// The two connections that carry the frames of one leafnode.
#[derive(Debug)]
pub struct Forwarding {
    leafnode: Arc<Connection>,
    /// What the leafnode has said of itself.
    info: Arc<PeerInfo>,
    /// Without it, frames are dropped; the leafnode repeats its first one until it has a response. The lock is a leaf.
    server: Mutex<Option<Arc<Connection>>>,
}

/// Reads the frames of the leafnode.
#[derive(Debug)]
struct FromLeafnode {
    forwarding: Arc<Forwarding>,
    last_sent: Moment,
}

/// Reads the frames of the server with JetStream.
#[derive(Debug)]
struct FromServer {
    forwarding: Arc<Forwarding>,
    has_responded: bool,
}

impl Forwarding {
    /// Solicits a server for the leafnode on `wire`, and returns what reads the leafnode's frames.
    pub(crate) fn begin(wire: &Wire, leafnode: &Arc<PeerInfo>) -> Box<dyn FrameReceiver> {
        let connection = Arc::clone(&wire.connection);
        let info = Arc::clone(leafnode);
        let forwarding = Arc::new(Self { leafnode: connection, info, server: Mutex::default() });
        wire.peering.change(|topology| topology.add_forwarding(Arc::clone(&forwarding)));
        Box::new(FromLeafnode { forwarding, last_sent: Moment::default() })
    }

    pub(crate) fn leafnode(&self) -> ConnectionId {
        self.leafnode.id
    }
}

/// Takes the INFO of a connection for frames. Returns what reads them if they are those of a leafnode, at either end.
pub(crate) fn open(wire: &Wire, batch: &mut Batch, info: &PeerInfo) -> Result<Option<Box<dyn FrameReceiver>>, Failure> {
    let own = &wire.port().info;
    if let Some(dial) = &wire.dial {
        let Purpose::ReplicationLink { forwarding: Some(forwarding), .. } = &dial.purpose else { return Ok(None) };
        wire.check_port(info)?;
        // A balancer may have chosen any server.
        if info.frames == 0 || info.domain != own.domain {
            return Err(Failure::quiet(ClosedReason::ClientClosed).retry_after(ERROR_DELAY));
        }
        wire.send(batch, &PeerInfo { route_frames: LANE.to_owned(), ..PeerInfo::clone(&forwarding.info) }.line());
        *forwarding.server.lock() = Some(Arc::clone(&wire.connection));
        return Ok(Some(Box::new(FromServer { forwarding: Arc::clone(forwarding), has_responded: false })));
    }
    if info.route_frames != LANE || info.domain != own.domain {
        return Ok(None);
    }
    let host = wire.published.replication_host.lock().clone();
    let host =
        host.ok_or_else(|| Failure { sent: STOPPED.to_owned(), ..Failure::quiet(ClosedReason::ServerShutdown) })?;
    Ok(Some(host.open_leafnode(LeafnodeCarrier {
        connection: Arc::clone(&wire.connection),
        is_solicited: false,
        server_id: info.server_id.clone(),
        name: info.server_name.clone(),
        cluster: info.cluster.clone(),
    })))
}

/// The queue of the connection is bounded; if it overflows, the connection closes.
fn pass_on(frame: Frame<'_>, to: &Arc<Connection>, batch: &mut Batch) {
    let mut line = Vec::new();
    frame.write_line(&mut line);
    batch.append_protocol_parts(to, &[&line, frame.content]);
}

impl FrameReceiver for FromLeafnode {
    fn handle_traffic(&mut self, batch: &mut Batch) {
        if batch.now.mono < self.last_sent + SIGN_PAUSE {
            return;
        }
        self.last_sent = batch.now.mono;
        let server = self.forwarding.server.lock().clone();
        if let Some(server) = server {
            batch.append_protocol(&server, b"PONG\r\n");
        }
    }

    fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Result<(), String> {
        self.last_sent = batch.now.mono;
        let server = self.forwarding.server.lock().clone();
        if let Some(server) = server {
            pass_on(frame, &server, batch);
        }
        Ok(())
    }

    fn is_foreign(&self) -> bool {
        false
    }

    /// The topology closes the other connection, which may still be in its handshake.
    fn handle_closed(&mut self) {}
}

impl FrameReceiver for FromServer {
    fn handle_traffic(&mut self, _: &mut Batch) {}

    fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Result<(), String> {
        self.has_responded = true;
        pass_on(frame, &self.forwarding.leafnode, batch);
        Ok(())
    }

    fn is_foreign(&self) -> bool {
        false
    }

    fn handle_closed(&mut self) {
        self.forwarding.server.lock().take();
        if self.has_responded {
            self.forwarding.leafnode.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
        }
    }
}
