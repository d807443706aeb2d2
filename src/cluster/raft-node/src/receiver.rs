//! The receiving side of a connection to another server.

use std::sync::Arc;

use bytes::Bytes;
use clock::Moment;
use protocol::Frame;
use raft_group::{
    CarrierId, FRAME_KIND, Handshake, Item, Lane, LinkKind, LinkReader, RELAY_FRAME_KIND, Received, decode_content,
};
use server_core::{Batch, FrameReceiver, LeafnodeCarrier, Neighbours, ReplicationHost, ReplicationSender};

use crate::link::Link;
use crate::node::Node;

#[derive(Debug)]
pub(crate) struct Receiver {
    node: Arc<Node>,
    link: Arc<Link>,
    reader: LinkReader,
    /// Set if the connection also carries the frames of leafnodes.
    carrier: Option<CarrierId>,
}

impl ReplicationHost for Node {
    fn open(self: Arc<Self>, peer: ReplicationSender, batch: &mut Batch) -> Box<dyn FrameReceiver> {
        let handshake = Handshake {
            kind: LinkKind::Direct,
            lane: if peer.is_bulk { Lane::Bulk } else { Lane::Log },
            serial: peer.serial,
            name: peer.name,
            nats_id: peer.server_id,
            cluster: peer.cluster,
        };
        let link = Arc::new(Link::new(handshake, peer.connection, Vec::new()));
        let hello = self.core.lock().hello();
        link.send(&hello, batch);
        Box::new(Receiver::new(self, link, batch.now.mono))
    }

    fn open_leafnode(self: Arc<Self>, carrier: LeafnodeCarrier) -> Box<dyn FrameReceiver> {
        self.add_leafnode_carrier(carrier)
    }

    fn handle_refused(&self, server_id: &str) {
        self.with_core(|core, context| core.handle_refused(context, server_id));
    }

    fn handle_reached(&self, server_id: &str) {
        self.with_core(|core, context| core.handle_reached(context, server_id));
    }

    fn handle_neighbours(&self, neighbours: Neighbours) {
        self.record_neighbours(neighbours);
    }
}

impl FrameReceiver for Receiver {
    fn handle_traffic(&mut self, batch: &mut Batch) {
        if let Some(server) = self.reader.handle_traffic(&self.link.state, batch.now.mono) {
            self.node.with_core(|core, context| core.handle_traffic(context, &self.link.state, server));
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
        self.link.state.handshake.lane == Lane::Log && self.link.state.is_foreign()
    }

    fn handle_closed(&mut self) {
        if let Some(server) = self.reader.server() {
            self.node.with_core(|core, _| core.handle_closed(&self.link, server));
        }
        if let Some(carrier) = self.carrier {
            self.node.remove_carrier(carrier);
        }
    }
}

impl Receiver {
    pub(crate) fn new(node: Arc<Node>, link: Arc<Link>, now: Moment) -> Self {
        Self { node, link, reader: LinkReader::new(now), carrier: None }
    }

    pub(crate) fn handle_items(&mut self, items: Vec<Item>, batch: &mut Batch) -> Result<(), String> {
        let Self { node, link, reader, carrier } = self;
        for item in items {
            if !link.state.carries(&item) {
                // A server that joins the sender's cluster sends its hello first and opens the link next, under this lock. The
                // response may arrive in between, and has the only complete list of the sender's leaderships.
                drop(node.core.lock());
            }
            match reader.handle_item(&link.state, item, batch.now.mono)? {
                Received::Dropped => {}
                Received::Hello { hello, is_first } => {
                    let server = hello.server;
                    let is_new_carrier = is_first && link.state.is_carrier();
                    node.with_core(|core, context| core.handle_hello(context, link, hello, is_first))?;
                    if is_new_carrier {
                        *carrier = Some(node.add_direct_carrier(server, link));
                    }
                }
                Received::Heartbeat(server, heartbeat) => {
                    node.with_core(|core, context| core.handle_heartbeat(context, &link.state, server, &heartbeat))?;
                }
                Received::Item(server, item) => node.deliver(server, item, batch),
            }
        }
        Ok(())
    }
}
