//! The shell around the [`RelayTable`] of a server: its carriers, and its ends of the links inside them. It decides nothing.

use std::collections::BTreeMap;

use bytes::Bytes;
use jetstream_meta::DroppedClaims;
use raft_group::{
    CarrierId, FrameContent, Hello, Incarnation, Item, Lane, Leaders, LinkKind, Reachable, RelayEffect, RelayMessage,
    RelayTable, ServerChange, ServerId, decode_content,
};

use crate::network::Frame;
use crate::server::Input;
use crate::world::{MS, SECOND, World};

/// A [`CarrierId`] consists of the number of the connection and the server at its other end.
const SLOTS_MAX: u64 = 16;

pub(crate) struct Relay {
    table: RelayTable,
    dropped_claims: DroppedClaims,
    ends: BTreeMap<ServerId, End>,
    /// How the servers are, or last were, connected that have had a relayed link.
    pub(crate) kinds: BTreeMap<ServerId, LinkKind>,
}

#[derive(Clone, Copy)]
struct End {
    carrier: CarrierId,
    kind: LinkKind,
    /// Until the other end has greeted, nothing else passes.
    is_greeted: bool,
}

#[derive(Debug)]
pub(crate) enum RelayInput {
    /// A leafnode tries a server of its hub.
    Dial,
    Closed(CarrierId),
    Message(CarrierId, RelayMessage),
}

impl Relay {
    pub(crate) fn new(own: Reachable, incarnation: Incarnation, has_routes: bool) -> Self {
        let (dropped_claims, ends, kinds) = Default::default();
        Self { table: RelayTable::new(own, incarnation, has_routes), dropped_claims, ends, kinds }
    }

    /// Returns the servers to which it has a link.
    pub(crate) fn linked(&self) -> impl Iterator<Item = ServerId> {
        self.ends.iter().filter(|(_, end)| end.is_greeted).map(|(server, _)| *server)
    }
}

fn other_end(carrier: CarrierId) -> usize {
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

    fn is_open(&self, slot: usize, carrier: CarrierId) -> bool {
        self.links[slot][other_end(carrier)].is_connected && self.carrier(slot, other_end(carrier)) == carrier
    }

    /// Returns what the INFO of a server says.
    pub(crate) fn reachable(&self, slot: usize) -> Reachable {
        let (server, name) = (self.servers[slot].id, format!("s{slot}"));
        Reachable { server, name, cluster: self.cluster_of(slot).to_owned(), ..Reachable::default() }
    }

    /// Makes a new connection within a cluster a carrier.
    pub(crate) fn add_direct_carrier(&mut self, slot: usize, other: usize) {
        let (carrier, reachable) = (self.carrier(slot, other), self.reachable(other));
        if self.profile.leafnodes > 0 && self.is_open(slot, carrier) {
            self.process(slot).relay.table.add_direct(carrier, reachable);
            self.perform_relay(slot);
        }
    }

    /// Lets a server notice that a connection has closed. Amid faults, that can take long.
    pub(crate) fn close_carrier(&mut self, slot: usize, other: usize) {
        let is_late = self.chaos.contains(&self.now) && self.one_in(5);
        let delay = self.between(100, if is_late { 2 * SECOND } else { 20 * MS });
        self.schedule_input(slot, delay, Input::Relay(RelayInput::Closed(self.carrier(slot, other))));
    }

    pub(crate) fn plan_dial(&mut self, slot: usize) {
        let delay = self.between(MS, 150 * MS);
        self.schedule_input(slot, delay, Input::Relay(RelayInput::Dial));
    }

    pub(crate) fn relay_input(&mut self, slot: usize, input: RelayInput) {
        match input {
            RelayInput::Dial => self.dial(slot),
            RelayInput::Closed(carrier) => {
                let relay = &mut self.process(slot).relay;
                relay.table.remove(carrier);
                relay.dropped_claims.forget(carrier);
                if self.is_leafnode(slot) && !self.is_leafnode(other_end(carrier)) {
                    self.plan_dial(slot);
                }
            }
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
                let attached = process.metadata.as_ref().map(|it| it.attach_leafnode((own, table), carrier, leafnode));
                if let Some(Err(refusal)) = attached {
                    self.send_on_carrier(slot, carrier, &RelayMessage::Refused(refusal));
                }
            }
            RelayMessage::Servers(servers) => table.handle_servers(carrier, Some(servers)),
            RelayMessage::Refused(refusal) => panic!("a hub refuses its leafnode: {refusal}"),
            RelayMessage::RepeatLeaderships => {
                let leaders = Leaders { is_complete: false, ..process.leaders.of(own) };
                self.count("repeated claims");
                if !leaders.groups.is_empty() {
                    self.announce(slot, &leaders);
                }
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
        let mut closed = Vec::new();
        for effect in self.process(slot).relay.table.take_effects() {
            match effect {
                RelayEffect::Send(carrier, message) => self.send_on_carrier(slot, carrier, &message),
                RelayEffect::Close(server) => {
                    closed.extend(self.process(slot).relay.ends.remove(&server).map(|_| server))
                }
                RelayEffect::Open(carrier, other) => {
                    let end = End { carrier, kind: other.link_kind(), is_greeted: false };
                    self.process(slot).relay.ends.insert(other.server, end);
                    self.send_hello(slot, carrier, other.server);
                }
            }
        }
        for server in &closed {
            let process = self.process(slot);
            let is_lost = !process.relay.ends.contains_key(server);
            let change = is_lost.then(|| process.liveness.handle_refused(*server)).flatten();
            self.tell(slot, change);
        }
        if !closed.is_empty() {
            self.report_routes(slot);
        }
    }

    fn send_hello(&mut self, slot: usize, carrier: CarrierId, to: ServerId) {
        let (server, incarnation) = (self.servers[slot].id, self.process(slot).log_trust.incarnation());
        let hello = Hello { server, incarnation, level: self.servers[slot].level, ..Hello::default() };
        self.send_frame(slot, carrier, (server, to), &[Item::Hello(Box::new(hello))]);
    }

    /// Sends an item on the link with a server of the other cluster, if there is one. Its frame names `from` as the sender.
    pub(crate) fn send_relayed(&mut self, slot: usize, (from, to): (ServerId, ServerId), item: Item) {
        let Some(end) = self.process(slot).relay.ends.get(&to).copied().filter(|end| end.is_greeted) else { return };
        let is_droppable = matches!(&item, Item::Message(_, message) if message.is_droppable());
        if is_droppable && self.links[slot][other_end(end.carrier)].is_congested {
            return self.schedule_input(slot, 0, Input::Server(ServerChange::Congested(to)));
        }
        self.send_frame(slot, end.carrier, (from, to), &[item]);
    }

    fn send_frame(&mut self, slot: usize, carrier: CarrierId, (from, to): (ServerId, ServerId), items: &[Item]) {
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
        let (Some(sender), Some(metadata)) = (sender, process.metadata.clone()) else { return };
        let mut items = decode_content(content).expect("the frame is valid");
        let filtered = metadata.filter_items(sender, &mut items).expect("the leafnode greets correctly");
        if filtered.has_dropped_claims {
            process.relay.dropped_claims.record(carrier, &metadata);
        }
        if filtered.is_changed {
            self.log_line(format_args!("s{slot} drops {:?}", decode_content(content)));
            self.count("items that a hub has dropped");
        }
        self.check_relayed(other_end(carrier), &metadata, &items);
        if let Some(content) = content_of(&items) {
            self.take_frame(slot, carrier, (sender.0, to), content);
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
            items.into_iter().for_each(|item| self.take_relayed_item(slot, from, item));
        }
    }

    fn take_relayed_item(&mut self, slot: usize, from: ServerId, item: Item) {
        let (own, now) = (self.servers[slot].id, self.servers[slot].clock(self.now).mono);
        let relay = &mut self.process(slot).relay;
        let end = relay.ends.get_mut(&from).expect("the table has opened it");
        if end.is_greeted {
            return if matches!(item, Item::Hello(_)) {
            } else {
                self.receive(slot, from, item)
            };
        }
        if !matches!(item, Item::Hello(_)) {
            return self.count("frames of links that have ended");
        }
        end.is_greeted = true;
        relay.kinds.insert(from, end.kind);
        let carrier = end.carrier;
        self.send_hello(slot, carrier, from);
        self.slot_of(from).into_iter().for_each(|other| self.heartbeat(slot, other));
        let leaders = self.process(slot).leaders.of(own);
        self.send(slot, from, Item::Leaders(leaders));
        // Otherwise its first server heartbeat has this effect.
        let change = self.process(slot).liveness.is_live(from, now).then_some(ServerChange::Connected(from));
        self.tell(slot, change);
        self.report_routes(slot);
    }
}
