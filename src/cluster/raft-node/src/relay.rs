//! [`Relay`]: the links whose frames travel inside a leafnode connection, and passing those frames on.
//!
//! [`RelayTable`] decides which links exist. Its effects happen under the lock, so that each connection gets a list before the
//! frames that depend on it. Frames are filtered, passed on and delivered without the lock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use clock::Moment;
use jetstream_meta::{ClusterMetadata, DroppedClaims};
use parking_lot::Mutex;
use protocol::{ClosedReason, Frame};
use raft_group::{
    CarrierId, Claims, FrameContent, Handshake, Incarnation, Item, RELAY_FRAME_KIND, Reachable, RelayEffect,
    RelayMessage, RelayTable, ServerId, decode_content,
};
use server_core::{Batch, BufferPool, Connection, ConnectionCommand, FrameReceiver, LeafnodeCarrier};

use crate::link::Link;
use crate::node::Node;
use crate::receiver::Receiver;

/// Longer than the period of the server heartbeats, so that an idle connection has no such gap between its frames.
const SLOW_FRAME: Duration = Duration::from_millis(300);

/// The carriers of this server, and the links that they carry.
pub(crate) struct Relay {
    state: Mutex<State>,
    /// `None` until this server follows the metadata of its cluster. No leafnode is accepted before.
    metadata: ArcSwapOption<ClusterMetadata>,
    last_carrier: AtomicU64,
}

struct State {
    table: RelayTable,
    carriers: BTreeMap<CarrierId, Carrier>,
    ends: BTreeMap<ServerId, Arc<End>>,
    dropped_claims: DroppedClaims,
    /// Why the hub does not relay for this server.
    refusal: Option<String>,
    is_closed: bool,
}

struct Carrier {
    connection: Arc<Connection>,
    /// Otherwise it is a connection for replication, which closes with its link.
    is_leafnode: bool,
}

/// This server's end of a relayed link.
struct End {
    link: Arc<Link>,
    /// Only the thread of the link's carrier takes the lock.
    receiver: Mutex<Receiver>,
}

/// Reads the frames of one leafnode connection.
#[derive(Debug)]
struct LeafnodeReceiver {
    node: Arc<Node>,
    carrier: CarrierId,
    peer: LeafnodeCarrier,
    /// The refusal that was last logged. The leafnode asks five times a second.
    logged: String,
    /// When the last frame has ended, or the bytes of an unfinished one have last counted as traffic.
    last_frame: Option<Moment>,
}

impl Relay {
    pub(crate) fn new(table: RelayTable) -> Self {
        let state = State {
            table,
            carriers: BTreeMap::new(),
            ends: BTreeMap::new(),
            dropped_claims: DroppedClaims::default(),
            refusal: None,
            is_closed: false,
        };
        Self { state: Mutex::new(state), metadata: ArcSwapOption::empty(), last_carrier: AtomicU64::new(0) }
    }

    fn next_carrier(&self) -> CarrierId {
        CarrierId(self.last_carrier.fetch_add(1, Ordering::Relaxed))
    }
}

impl State {
    fn send(&self, carrier: CarrierId, message: &RelayMessage) {
        let Some(Carrier { connection, .. }) = self.carriers.get(&carrier) else { return };
        let mut pool = BufferPool::default();
        connection.outbound.append_protocol(&frame_start(&message.head(), 0), 0, &mut pool);
        connection.outbound.flush(&mut pool);
    }
}

impl Node {
    /// Takes the metadata that this server follows. It decides what is relayed for leafnodes.
    pub fn set_metadata(&self, metadata: Arc<ClusterMetadata>) {
        let voters = metadata.servers().filter(|server| server.is_voter).count();
        let mut core = self.core.lock();
        let is_leafnode = metadata.is_leafnode(core.own_state().id);
        core.set_voters(if is_leafnode { 0 } else { voters });
        drop(core);
        self.relay.metadata.store(Some(metadata));
        self.review_relay();
    }

    /// Returns why the hub does not relay for this leafnode, with the remedy.
    pub fn hub_refusal(&self) -> Option<String> {
        self.relay.state.lock().refusal.clone()
    }

    /// Sends what is repeated: a leafnode's request to its hub, and the hub's requests for claims that it has dropped.
    pub(crate) fn review_relay(&self) {
        let state = &mut *self.relay.state.lock();
        if let Some((hub, request)) = state.table.attach_request() {
            state.send(hub, &request);
        }
        if let Some(metadata) = &*self.relay.metadata.load() {
            for leafnode in state.dropped_claims.take_due(metadata) {
                state.send(leafnode, &RelayMessage::RepeatLeaderships);
            }
        }
    }

    /// Makes the replication connection with a server a carrier.
    pub(crate) fn add_direct_carrier(self: &Arc<Self>, server: ServerId, link: &Link) -> CarrierId {
        let carrier = self.relay.next_carrier();
        let Handshake { name, nats_id, cluster, .. } = link.state.handshake.clone();
        self.change_relay(|state| {
            // A connection that has replaced it may be in the table already.
            if link.state.is_open() {
                state
                    .carriers
                    .insert(carrier, Carrier { connection: Arc::clone(&link.connection), is_leafnode: false });
                state.table.add_direct(carrier, Reachable { server, name, nats_id, cluster, ..Reachable::default() });
            }
        });
        carrier
    }

    pub(crate) fn add_leafnode_carrier(self: Arc<Self>, peer: LeafnodeCarrier) -> Box<dyn FrameReceiver> {
        let carrier = self.relay.next_carrier();
        let view = self.published.view();
        self.change_relay(|state| {
            if state.is_closed {
                return peer.connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
            }
            // A new name of the cluster closes all leafnode connections.
            state.table.set_cluster(&view.info.cluster);
            state.carriers.insert(carrier, Carrier { connection: Arc::clone(&peer.connection), is_leafnode: true });
            if peer.is_solicited {
                state.table.add_hub(carrier);
            }
        });
        self.review_relay();
        Box::new(LeafnodeReceiver { node: self, carrier, peer, logged: String::new(), last_frame: None })
    }

    pub(crate) fn remove_carrier(self: &Arc<Self>, carrier: CarrierId) {
        self.change_relay(|state| {
            state.table.remove(carrier);
            state.carriers.remove(&carrier);
            state.dropped_claims.forget(carrier);
        });
    }

    /// Closes the leafnode connections. Their next ones find the JetStream that runs by then, if any.
    pub(crate) fn close_relay(&self) {
        let mut state = self.relay.state.lock();
        state.is_closed = true;
        // They hold the node.
        state.ends.clear();
        for carrier in state.carriers.values().filter(|carrier| carrier.is_leafnode) {
            carrier.connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
        }
    }

    /// Takes a frame of the second kind from a server of this cluster or supercluster.
    pub(crate) fn handle_relayed(
        self: &Arc<Self>,
        carrier: CarrierId,
        content: &[u8],
        batch: &mut Batch,
    ) -> Result<(), String> {
        match decode(content)? {
            RelayMessage::Servers(list) => self.change_relay(|state| state.table.handle_servers(carrier, Some(list))),
            RelayMessage::Frame { from, to, content } if to == self.id => {
                self.take_frame(carrier, from, &content, batch)?;
            }
            frame @ RelayMessage::Frame { to, .. } => self.pass_on(carrier, to, &frame, batch),
            RelayMessage::Attach { .. } | RelayMessage::Refused(_) | RelayMessage::RepeatLeaderships => {
                return Err(UNEXPECTED.to_owned());
            }
        }
        Ok(())
    }

    fn change_relay<R>(self: &Arc<Self>, change: impl FnOnce(&mut State) -> R) -> R {
        let state = &mut *self.relay.state.lock();
        let result = change(state);
        let effects = if state.is_closed { Vec::new() } else { state.table.take_effects() };
        for effect in effects {
            match effect {
                RelayEffect::Send(carrier, message) => state.send(carrier, &message),
                RelayEffect::Close(server) => {
                    let Some(end) = state.ends.remove(&server) else { continue };
                    end.link.close(ClosedReason::ClientClosed);
                    self.with_core(|core, _| core.handle_closed(&end.link, server));
                }
                RelayEffect::Open(carrier, server) => {
                    let Some(Carrier { connection, .. }) = state.carriers.get(&carrier) else { continue };
                    state.ends.insert(server.server, Arc::new(self.open_end(connection, server)));
                }
                RelayEffect::Lost(nats_id) => self.with_core(|core, context| core.handle_refused(context, &nats_id)),
            }
        }
        result
    }

    fn open_end(self: &Arc<Self>, connection: &Arc<Connection>, other: Reachable) -> End {
        let head = RelayMessage::Frame { from: self.id, to: other.server, content: Bytes::new() }.head();
        let link = Arc::new(Link::new(Handshake::relayed(other), Arc::clone(connection), head));
        // Under the lock, so that no later greeting precedes it.
        let core = self.core.lock();
        link.send_now(&core.hello());
        drop(core);
        End { receiver: Mutex::new(Receiver::new(Arc::clone(self), Arc::clone(&link), self.clock.mono())), link }
    }

    fn take_frame(&self, carrier: CarrierId, from: ServerId, content: &Bytes, batch: &mut Batch) -> Result<(), String> {
        self.take_items(carrier, from, decode_content(content).map_err(|error| error.to_string())?, batch)
    }

    /// Delivers the items of a relayed link.
    ///
    /// # Errors
    /// The link has failed, and begins again if the caller closes the carrier.
    fn take_items(
        &self,
        carrier: CarrierId,
        from: ServerId,
        items: Vec<Item>,
        batch: &mut Batch,
    ) -> Result<(), String> {
        let state = self.relay.state.lock();
        let end = state.ends.get(&from).filter(|_| state.table.leads_to(carrier, from)).cloned();
        let Some(end) = end else { return Ok(()) };
        let fails_with_link = state.table.fails_with_link(carrier, end.link.state.handshake.kind);
        drop(state);
        let mut receiver = end.receiver.lock();
        receiver.handle_traffic(batch);
        let is_forged = items.iter().any(|item| matches!(item, Item::Hello(hello) if hello.server != from));
        let handled =
            if is_forged { Err("it has changed its ID".to_owned()) } else { receiver.handle_items(items, batch) };
        match handled {
            Err(cause) if !fails_with_link => {
                let name = &end.link.state.handshake.name;
                tracing::error!("Closing the JetStream link with the leafnode {name:?}: {cause}");
                end.link.close(ClosedReason::ProtocolViolation);
                self.with_core(|core, _| core.handle_closed(&end.link, from));
                Ok(())
            }
            Ok(()) | Err(_) => handled,
        }
    }

    /// Passes a frame on. The queue of the next connection is bounded; if it overflows, that connection closes with its links.
    fn pass_on(&self, from: CarrierId, to: ServerId, frame: &RelayMessage, batch: &mut Batch) {
        let state = self.relay.state.lock();
        let next = state.table.next_hop(from, to).and_then(|next| state.carriers.get(&next));
        let connection = next.map(|carrier| Arc::clone(&carrier.connection));
        drop(state);
        if let Some(connection) = connection {
            let start = frame_start(&frame.head(), frame.content().len());
            batch.append_protocol_parts(&connection, &[&start, frame.content()]);
        }
    }
}

impl LeafnodeReceiver {
    fn handle_attach(&mut self, server: ServerId, attachment: (Incarnation, u64)) {
        let node = &self.node;
        let carrier = self.carrier;
        let peer = &self.peer;
        let Some(metadata) = node.relay.metadata.load_full() else { return };
        let name = peer.name.clone();
        let nats_id = peer.server_id.clone();
        let cluster = peer.cluster.clone();
        let leafnode = Reachable { server, attachment: Some(attachment), path: 0, name, nats_id, cluster };
        let refusal = node.change_relay(|state| {
            let refusal = metadata.attach_leafnode(node.id, &mut state.table, carrier, leafnode).err()?;
            state.send(carrier, &RelayMessage::Refused(refusal.clone()));
            Some(refusal)
        });
        if let Some(refusal) = refusal.filter(|refusal| *refusal != self.logged) {
            tracing::error!("JetStream is not extended to the leafnode {:?}: {refusal}", peer.name);
            self.logged = refusal;
        }
    }

    /// Takes a frame of this server's leafnode. Its sender is the server that has attached on this connection.
    fn handle_leafnode_frame(&self, to: ServerId, content: Bytes, batch: &mut Batch) -> Result<(), String> {
        let node = &self.node;
        let carrier = self.carrier;
        let sender = node.relay.state.lock().table.leafnode(carrier).and_then(|it| Some((it.server, it.attachment?.0)));
        let (Some((from, incarnation)), Some(metadata)) = (sender, node.relay.metadata.load_full()) else {
            return Ok(());
        };
        let mut items = decode_content(&content).map_err(|error| error.to_string())?;
        let filtered = metadata.filter_items(from, incarnation, &mut items)?;
        if filtered.has_dropped_claims {
            node.relay.state.lock().dropped_claims.record(carrier, &metadata);
        }
        if to == node.id {
            return node.take_items(carrier, from, items, batch);
        }
        let mut pass_on = |content| node.pass_on(carrier, to, &RelayMessage::Frame { from, to, content }, batch);
        if filtered.is_changed {
            let mut rest = FrameContent::default();
            for item in items.iter() {
                rest.push(item);
            }
            rest.finish(|content| pass_on(Bytes::copy_from_slice(content)));
        } else {
            pass_on(content);
        }
        Ok(())
    }

    /// Takes the list of the hub, or its refusal.
    fn handle_response(&self, response: Result<Vec<Reachable>, String>) {
        let refusal = response.as_ref().err().map(|cause| format!("JetStream is not extended by the hub: {cause}"));
        let has_changed = self.node.change_relay(|state| {
            state.table.handle_servers(self.carrier, response.ok());
            std::mem::replace(&mut state.refusal, refusal.clone()) != refusal
        });
        if has_changed {
            if let Some(refusal) = refusal {
                tracing::error!("{refusal}");
            }
            self.node.workers.record_servers_changed();
        }
    }
}

impl FrameReceiver for LeafnodeReceiver {
    /// On a slow line, a large frame holds up the heartbeats of all servers behind it. They must not count as offline, or a transfer
    /// would begin again with each chunk.
    fn handle_traffic(&mut self, batch: &mut Batch) {
        if self.last_frame.is_none_or(|last| batch.now.mono < last + SLOW_FRAME) {
            return;
        }
        self.last_frame = Some(batch.now.mono);
        let state = self.node.relay.state.lock();
        let ends = state.ends.iter().filter(|(server, _)| state.table.leads_to(self.carrier, **server));
        let ends: Vec<_> = ends.map(|(_, end)| Arc::clone(end)).collect();
        drop(state);
        for end in &ends {
            end.receiver.lock().handle_traffic(batch);
        }
    }

    fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Result<(), String> {
        self.last_frame = Some(batch.now.mono);
        if frame.kind != RELAY_FRAME_KIND {
            return Err(format!("it has sent a frame of the unknown kind {}; upgrade this server", frame.kind));
        }
        match (decode(frame.content)?, self.peer.is_solicited) {
            (RelayMessage::Attach { server, incarnation, number }, false) => {
                self.handle_attach(server, (incarnation, number));
            }
            (RelayMessage::Frame { to, content, .. }, false) => self.handle_leafnode_frame(to, content, batch)?,
            (RelayMessage::Frame { from, to, content }, true) if to == self.node.id => {
                self.node.take_frame(self.carrier, from, &content, batch)?;
            }
            (RelayMessage::Servers(list), true) => self.handle_response(Ok(list)),
            (RelayMessage::Refused(cause), true) => self.handle_response(Err(cause)),
            (RelayMessage::RepeatLeaderships, true) => self.node.repeat_leaderships(Claims::Renewed),
            (_, false | true) => return Err(UNEXPECTED.to_owned()),
        }
        Ok(())
    }

    fn is_foreign(&self) -> bool {
        false
    }

    fn handle_closed(&mut self) {
        self.node.remove_carrier(self.carrier);
    }
}

const UNEXPECTED: &str = "it has sent a frame that does not belong on this connection";

/// Returns the `NRF` line and the head of a message whose content has `content_bytes`.
pub(crate) fn frame_start(head: &[u8], content_bytes: usize) -> Vec<u8> {
    let mut start = Vec::with_capacity(32 + head.len());
    Frame::write_line_for(RELAY_FRAME_KIND, head.len() + content_bytes, &mut start);
    start.extend_from_slice(head);
    start
}

fn decode(content: &[u8]) -> Result<RelayMessage, String> {
    // The one copy of received entries: they outlive the buffer of the read.
    RelayMessage::decode(&Bytes::copy_from_slice(content)).map_err(|error| error.to_string())
}
