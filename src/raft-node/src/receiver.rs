//! The receiving side of a connection to another server.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use protocol::Frame;
use raft_group::{CarrierId, FRAME_KIND, Item, Lane, RELAY_FRAME_KIND, RelayMessage, ServerId, decode_content};
use server_core::{Batch, FrameReceiver, LeafnodeCarrier, Neighbours, ReplicationHost, ReplicationSender};

use crate::link::Link;
use crate::node::Node;

/// Server heartbeats show that a server is live. Other traffic counts if none has come for this long, because one may
/// wait behind it.
const TRAFFIC_PERIOD: Duration = Duration::from_millis(300);

#[derive(Debug)]
pub(crate) struct Receiver {
    node: Arc<Node>,
    link: Arc<Link>,
    /// Known after its first item.
    server: Option<ServerId>,
    /// When the server was last recorded as live.
    noted: Moment,
    /// Set if the connection also carries the frames of leafnodes.
    carrier: Option<CarrierId>,
}

impl ReplicationHost for Node {
    fn open(self: Arc<Self>, peer: ReplicationSender, batch: &mut Batch) -> Box<dyn FrameReceiver> {
        let link = Arc::new(Link::new(peer, Arc::clone(&self.level)));
        let hello = self.servers.lock().hello();
        link.send(&hello, batch);
        Box::new(Receiver::new(self, link, batch.now.mono))
    }

    fn open_leafnode(self: Arc<Self>, carrier: LeafnodeCarrier) -> Box<dyn FrameReceiver> {
        self.add_leafnode_carrier(carrier)
    }

    fn handle_refused(&self, server_id: &str) {
        self.record_refused(server_id);
    }

    fn handle_neighbours(&self, neighbours: Neighbours) {
        self.record_neighbours(neighbours);
    }
}

impl FrameReceiver for Receiver {
    fn handle_traffic(&mut self, batch: &mut Batch) {
        let now = batch.now.mono;
        if let Some(server) = self.server.filter(|_| now >= self.noted + TRAFFIC_PERIOD && !self.link.peer.is_bulk) {
            self.noted = now;
            self.node.record_traffic(server, &self.link, now);
        }
    }

    fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Result<(), String> {
        if frame.kind == RELAY_FRAME_KIND
            && let Some(carrier) = self.carrier
        {
            return self.node.handle_relayed(carrier, frame.content, batch);
        }
        if frame.kind != FRAME_KIND {
            return Err(format!("it has sent a frame of the unknown kind {}; upgrade this server", frame.kind));
        }
        // The one copy of received entries: they outlive the buffer of the read.
        let items = decode_content(&Bytes::copy_from_slice(frame.content)).map_err(|error| error.to_string())?;
        self.handle_items(items, batch)
    }

    fn is_foreign(&self) -> bool {
        !self.link.peer.is_bulk && self.link.is_foreign()
    }

    fn handle_closed(&mut self) {
        self.server.into_iter().for_each(|server| self.node.record_closed(server, &self.link));
        self.carrier.into_iter().for_each(|carrier| self.node.remove_carrier(carrier));
    }
}

impl Receiver {
    pub(crate) fn new(node: Arc<Node>, link: Arc<Link>, now: Moment) -> Self {
        Self { node, link, server: None, noted: now, carrier: None }
    }

    pub(crate) fn handle_items(&mut self, items: Vec<Item>, batch: &mut Batch) -> Result<(), String> {
        for item in items {
            if !self.link.carries(&item) {
                // A server that joins the sender's cluster sends its hello first and opens the link next, under this lock. The
                // response may arrive in between, and has the only complete list of the sender's leaderships.
                drop(self.node.servers.lock());
            }
            if !self.link.is_open() || !self.link.carries(&item) {
                continue;
            }
            match (item, self.server) {
                (Item::Hello(hello), known) => {
                    if known.is_some_and(|known| known != hello.server) {
                        return Err("it has changed its ID".to_owned());
                    }
                    let (server, level) = (*self.server.insert(hello.server), hello.level);
                    self.node.handle_hello(&self.link, *hello, known.is_none())?;
                    let is_direct_log = !self.link.is_relayed() && self.link.lane() == Lane::Log;
                    if known.is_none() && is_direct_log && level >= RelayMessage::LEVEL {
                        self.carrier = Some(self.node.add_direct_carrier(server, &self.link));
                    }
                }
                // The rest of the link before this one.
                (_, None) if self.link.is_relayed() => {}
                (_, None) => return Err("its first frame does not say who it is".to_owned()),
                (Item::ServerHeartbeat(heartbeat), Some(server)) => {
                    self.noted = batch.now.mono;
                    self.node.handle_heartbeat(server, &self.link, &heartbeat, batch.now)?;
                }
                (item, Some(server)) => self.node.deliver(server, item, batch),
            }
        }
        Ok(())
    }
}
