//! The shell around the [`RelayTable`] of a server: its carriers, and the links inside them. It decides nothing.

use bytes::Bytes;
use jetstream_meta::DroppedClaims;
use raft_group::{
    CarrierId, Claims, FrameContent, Handshake, Incarnation, Item, Lane, LinkState, Reachable, RelayEffect,
    RelayMessage, RelayTable, ServerId, decode_content,
};

use crate::network::Frame;
use crate::node::{Link, LinkId};
use crate::server::Input;
use crate::world::{MS, World};

/// A [`CarrierId`] consists of the number of the connection and the server at its other end.
const SLOTS_MAX: u64 = 16;

pub(crate) struct Relay {
    table: RelayTable,
    dropped_claims: DroppedClaims,
}

#[derive(Debug)]
pub(crate) enum RelayInput {
    /// A leafnode tries a server of its hub.
    Dial,
    Message(CarrierId, RelayMessage),
}

impl Relay {
    pub(crate) fn new(own: Reachable, incarnation: Incarnation, has_routes: bool) -> Self {
        Self { table: RelayTable::new(own, incarnation, has_routes), dropped_claims: DroppedClaims::default() }
    }
}

pub(crate) fn other_end(carrier: CarrierId) -> usize {
    (carrier.0 % SLOTS_MAX) as usize
}

fn content_of(items: &[Item]) -> Option<Bytes> {
    let (mut content, mut bytes) = (FrameContent::default(), None);
    items.iter().for_each(|item| content.push(item));
    content.finish(|content| bytes = Some(Bytes::copy_from_slice(content)));
    bytes
}

impl World {
    /// Returns the latest connection of `slot` with `other`.
    pub(crate) fn carrier(&self, slot: usize, other: usize) -> CarrierId {
        CarrierId(self.links[slot][other].connection * SLOTS_MAX + other as u64)
    }

    pub(crate) fn is_open(&self, slot: usize, carrier: CarrierId) -> bool {
        self.links[slot][other_end(carrier)].is_connected && self.carrier(slot, other_end(carrier)) == carrier
    }

    /// Returns what the INFO of a server says.
    pub(crate) fn reachable(&self, slot: usize) -> Reachable {
        Reachable {
            server: self.servers[slot].id,
            name: format!("s{slot}"),
            nats_id: self.servers[slot].nats_id.clone(),
            cluster: self.cluster_of(slot).to_owned(),
            ..Reachable::default()
        }
    }

    /// Makes a new connection within a cluster a carrier.
    pub(crate) fn add_direct_carrier(&mut self, slot: usize, carrier: CarrierId) {
        let reachable = self.reachable(other_end(carrier));
        self.process(slot).relay.table.add_direct(carrier, reachable);
        self.perform_relay(slot);
    }

    pub(crate) fn remove_carrier(&mut self, slot: usize, carrier: CarrierId) {
        let relay = &mut self.process(slot).relay;
        relay.table.remove(carrier);
        relay.dropped_claims.forget(carrier);
        self.perform_relay(slot);
    }

    /// Lets a leafnode connect again if this was the connection to its hub.
    pub(crate) fn dial_after(&mut self, slot: usize, closed: CarrierId) {
        if self.is_leafnode(slot) && !self.is_leafnode(other_end(closed)) {
            self.plan_dial(slot);
        }
    }

    pub(crate) fn plan_dial(&mut self, slot: usize) {
        let delay = self.between(MS, 150 * MS);
        self.schedule_input(slot, delay, Input::Relay(RelayInput::Dial));
    }

    pub(crate) fn relay_input(&mut self, slot: usize, input: RelayInput) {
        match input {
            RelayInput::Dial => self.dial(slot),
            RelayInput::Message(carrier, RelayMessage::Frame { from, to, content }) if self.is_open(slot, carrier) => {
                return if self.is_leafnode(other_end(carrier)) && !self.is_leafnode(slot) {
                    self.take_leafnode_frame(slot, carrier, to, &content)
                } else {
                    self.take_frame(slot, carrier, (from, to), content)
                };
            }
            RelayInput::Message(carrier, message) if self.is_open(slot, carrier) => {
                self.take_relay_message(slot, carrier, message);
            }
            RelayInput::Message(..) => {}
        }
        self.perform_relay(slot);
    }

    fn dial(&mut self, slot: usize) {
        let hub = self.below(self.hub().len());
        if self.now < self.servers[slot].away_until || !self.open_connection(slot, hub) {
            return self.plan_dial(slot);
        }
        self.log_line(format_args!("s{slot} connects to s{hub}"));
        if self.servers[slot].last_hub.replace(hub).is_some_and(|last| last != hub) {
            self.count("leafnodes at another server");
        }
        let carrier = self.carrier(slot, hub);
        self.process(slot).relay.table.add_hub(carrier);
        self.review_relay(slot);
    }

    fn take_relay_message(&mut self, slot: usize, carrier: CarrierId, message: RelayMessage) {
        self.log_line(format_args!("s{slot} from s{} {message:?}", other_end(carrier)));
        let (own, sender) = (self.servers[slot].id, self.reachable(other_end(carrier)));
        let process = self.process(slot);
        let table = &mut process.relay.table;
        match message {
            RelayMessage::Attach { server, incarnation, number } => {
                let leafnode = Reachable { server, attachment: Some((incarnation, number)), ..sender };
                let attached = process.metadata.as_ref().map(|it| it.attach_leafnode(own, table, carrier, leafnode));
                if let Some(Err(refusal)) = attached {
                    self.send_on_carrier(slot, carrier, &RelayMessage::Refused(refusal));
                }
            }
            RelayMessage::Servers(servers) => table.handle_servers(carrier, Some(servers)),
            RelayMessage::Refused(refusal) => panic!("a hub refuses its leafnode: {refusal}"),
            RelayMessage::RepeatLeaderships => {
                self.count("repeated claims");
                self.repeat_leaderships(slot, Claims::Renewed);
            }
            RelayMessage::Frame { .. } => unreachable!("the caller takes frames"),
        }
    }

    /// Sends what is repeated: a leafnode's request to its hub, and the hub's requests for claims.
    pub(crate) fn review_relay(&mut self, slot: usize) {
        let process = self.process(slot);
        let due = process.metadata.as_ref().map(|metadata| process.relay.dropped_claims.take_due(metadata));
        let repeats = due.into_iter().flatten().map(|leafnode| (leafnode, RelayMessage::RepeatLeaderships));
        for (carrier, message) in process.relay.table.attach_request().into_iter().chain(repeats) {
            self.send_on_carrier(slot, carrier, &message);
        }
    }

    fn perform_relay(&mut self, slot: usize) {
        for effect in self.process(slot).relay.table.take_effects() {
            match effect {
                RelayEffect::Send(carrier, message) => self.send_on_carrier(slot, carrier, &message),
                RelayEffect::Close(server) => self.close_link(slot, LinkId::Relayed(server)),
                RelayEffect::Open(carrier, other) => {
                    let id = LinkId::Relayed(other.server);
                    self.open_link(slot, Link { id, carrier, state: LinkState::new(Handshake::relayed(other)) });
                }
                RelayEffect::Lost(nats_id) => {
                    self.with_node(slot, |core, context| core.handle_refused(context, &nats_id))
                }
            }
        }
    }

    /// Sends items to a server of the other cluster, in a frame that names `from` as the sender.
    pub(crate) fn send_frame(
        &mut self,
        slot: usize,
        carrier: CarrierId,
        (from, to): (ServerId, ServerId),
        items: &[Item],
    ) {
        if let Some(content) = content_of(items) {
            self.send_on_carrier(slot, carrier, &RelayMessage::Frame { from, to, content });
        }
    }

    fn send_on_carrier(&mut self, slot: usize, carrier: CarrierId, message: &RelayMessage) {
        if self.is_open(slot, carrier) {
            let head = message.head();
            self.mix_bytes(&head);
            let frame = Frame::Relayed([&head, message.content()].concat().into());
            self.transmit(Lane::Log, slot, other_end(carrier), frame);
        }
    }

    /// Takes a frame of this server's leafnode.
    fn take_leafnode_frame(&mut self, slot: usize, carrier: CarrierId, to: ServerId, content: &Bytes) {
        let process = self.process(slot);
        let sender = process.relay.table.leafnode(carrier).and_then(|it| Some((it.server, it.attachment?.0)));
        let (Some((leafnode, incarnation)), Some(metadata)) = (sender, process.metadata.clone()) else { return };
        let mut items = decode_content(content).expect("the frame is valid");
        let filtered = metadata.filter_items(leafnode, incarnation, &mut items).expect("the leafnode greets correctly");
        if filtered.has_dropped_claims {
            process.relay.dropped_claims.record(carrier, &metadata);
        }
        if filtered.is_changed {
            self.log_line(format_args!("s{slot} drops {:?}", decode_content(content)));
            self.count("items that a hub has dropped");
        }
        self.check_relayed(other_end(carrier), &metadata, &items);
        if let Some(content) = content_of(&items) {
            self.take_frame(slot, carrier, (leafnode, to), content);
        }
    }

    fn take_frame(&mut self, slot: usize, carrier: CarrierId, (from, to): (ServerId, ServerId), content: Bytes) {
        let is_own = to == self.servers[slot].id;
        let table = &self.process(slot).relay.table;
        if !is_own {
            if let Some(next) = table.next_hop(carrier, to) {
                self.send_on_carrier(slot, next, &RelayMessage::Frame { from, to, content });
            }
        } else if table.leads_to(carrier, from) {
            let items = decode_content(&content).expect("the frame is valid");
            self.take_relayed_items(slot, carrier, LinkId::Relayed(from), items);
        }
    }

    fn take_relayed_items(&mut self, slot: usize, carrier: CarrierId, id: LinkId, items: Vec<Item>) {
        if self.take_items(slot, id, items).is_ok() {
            return;
        }
        let process = self.process(slot);
        if process.relay.table.fails_with_link(carrier, process.node.ends[&id].link.state.handshake.kind) {
            self.break_connection(slot, carrier);
        } else {
            self.close_link(slot, id);
        }
    }
}
