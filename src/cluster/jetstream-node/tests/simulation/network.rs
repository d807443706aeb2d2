//! Connections that keep their order, stall while they are cut, and lose what is in transit when they break.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use raft_group::{HostInput, Item, Lane, RelayMessage, Route, ServerChange, ServerId, decode_frame, encode_frame};

use crate::node::{self, LinkId};
use crate::relay::{RelayInput, other_end};
use crate::server::Input;
use crate::world::{Event, MS, SECOND, World};

/// One direction between two servers, with both lanes.
#[derive(Default)]
pub(crate) struct Link {
    /// Counts the connections of the pair.
    pub(crate) connection: u64,
    pub(crate) is_connected: bool,
    pub(crate) is_cut: bool,
    pub(crate) is_slow: bool,
    pub(crate) is_congested: bool,
    stalled: VecDeque<Frame>,
    /// By lane.
    last_arrival: [u64; 2],
}

#[derive(Debug)]
pub(crate) enum Frame {
    /// For the server at the other end.
    Items(Lane, Bytes),
    /// A [`RelayMessage`].
    Relayed(Bytes),
}

impl World {
    pub(crate) fn send(&mut self, from: usize, to: ServerId, item: Item) {
        self.send_on(Lane::Log, from, to, item);
    }

    pub(crate) fn send_on(&mut self, lane: Lane, from: usize, to: ServerId, item: Item) {
        if to == self.servers[from].id {
            return self.schedule_input(from, 0, Input::Own(item));
        }
        let links = Arc::clone(self.process(from).node.core.links());
        match links.route(to, lane, &item, |link| self.links[from][other_end(link.carrier)].is_congested) {
            Route::Send(link) => self.send_on_link(from, link, item),
            Route::Congested(stream) => {
                self.schedule_input(from, 0, Input::Host(stream, HostInput::Server(ServerChange::Congested(to))));
            }
            Route::NoLink => {}
        }
    }

    pub(crate) fn send_on_link(&mut self, from: usize, link: &node::Link, item: Item) {
        if !link.state.is_open() || !self.is_open(from, link.carrier) || self.has_crashed(from) {
            return;
        }
        let lane = match link.id {
            LinkId::Direct(_, lane) => lane,
            LinkId::Relayed(to) => return self.send_frame(from, link.carrier, (self.servers[from].id, to), &[item]),
        };
        let mut frame = Vec::with_capacity(128);
        encode_frame(&[item], &mut frame);
        // Its length and checksum. Blocks are left out: erased records are filled from the system's random source.
        self.mix_bytes(if lane == Lane::Log { &frame[..8] } else { &[] });
        self.transmit(lane, from, other_end(link.carrier), Frame::Items(lane, frame.into()));
    }

    pub(crate) fn transmit(&mut self, lane: Lane, from: usize, to: usize, frame: Frame) {
        let delay = self.network_delay(from, to);
        let link = &mut self.links[from][to];
        let arrival = &mut link.last_arrival[usize::from(lane == Lane::Bulk)];
        *arrival = (self.now + delay).max(*arrival);
        let (delay, connection) = (*arrival - self.now, link.connection);
        self.schedule(delay, Event::Arrive { from, to, connection, frame });
    }

    pub(crate) fn network_delay(&mut self, from: usize, to: usize) -> u64 {
        if self.links[from][to].is_slow { self.between(MS, 150 * MS) } else { self.between(100, 2 * MS) }
    }

    /// Lets nothing that is sent from now on arrive before `until`.
    pub(crate) fn stall_link(&mut self, from: usize, to: usize, until: u64) {
        for arrival in &mut self.links[from][to].last_arrival {
            *arrival = until.max(*arrival);
        }
    }

    pub(crate) fn arrive(&mut self, from: usize, to: usize, connection: u64, frame: Frame) {
        let link = &mut self.links[from][to];
        if link.connection != connection {
            return;
        }
        if link.is_cut {
            return link.stalled.push_back(frame);
        }
        let carrier = self.carrier(to, from);
        let input = match frame {
            Frame::Items(lane, frame) => {
                let items = decode_frame(&mut BytesMut::from(frame)).expect("the frame is valid");
                Input::Frame(carrier, lane, items.expect("and complete"))
            }
            Frame::Relayed(bytes) => {
                Input::Relay(RelayInput::Message(carrier, RelayMessage::decode(&bytes).expect("the message is valid")))
            }
        };
        self.input(to, input);
    }

    /// Whether two servers of a cluster are connected, and hear each other.
    pub(crate) fn can_talk(&self, one: usize, other: usize) -> bool {
        let (there, back) = (&self.links[one][other], &self.links[other][one]);
        there.is_connected && !there.is_cut && !back.is_cut && self.neighbours(one).contains(&other)
    }

    pub(crate) fn connect(&mut self, one: usize, other: usize) {
        if self.open_connection(one, other) {
            self.input(one, Input::Connected(other));
            self.input(other, Input::Connected(one));
        }
    }

    /// Returns whether the two servers have a new connection.
    pub(crate) fn open_connection(&mut self, one: usize, other: usize) -> bool {
        let is_cut = self.links[one][other].is_cut || self.links[other][one].is_cut;
        if one == other || is_cut || self.links[one][other].is_connected {
            return false;
        }
        if !self.servers[one].is_running() || !self.servers[other].is_running() {
            return false;
        }
        (self.links[one][other].is_connected, self.links[other][one].is_connected) = (true, true);
        true
    }

    pub(crate) fn connect_all(&mut self, slot: usize) {
        for other in self.neighbours(slot) {
            let delay = self.between(MS, 30 * MS);
            self.schedule(delay, Event::Connect(slot, other));
        }
    }

    pub(crate) fn disconnect(&mut self, one: usize, other: usize) {
        for (from, to) in [(one, other), (other, one)] {
            if self.links[from][to].is_connected {
                // Amid faults, a server can take long to notice it.
                let is_late = self.chaos.contains(&self.now) && self.one_in(5);
                let delay = self.between(100, if is_late { 2 * SECOND } else { 20 * MS });
                self.schedule_input(from, delay, Input::Closed(self.carrier(from, to)));
            }
            let link = &mut self.links[from][to];
            (link.connection, link.is_connected, link.last_arrival) = (link.connection + 1, false, [0; 2]);
            link.stalled.clear();
        }
    }

    pub(crate) fn heal_network(&mut self) {
        for from in 0..self.servers.len() {
            for to in 0..self.servers.len() {
                if self.links[from][to].is_cut && self.one_in(3) {
                    self.disconnect(from, to);
                }
                let link = &mut self.links[from][to];
                (link.is_cut, link.is_slow, link.is_congested) = (false, false, false);
                let connection = link.connection;
                for frame in std::mem::take(&mut link.stalled) {
                    self.arrive(from, to, connection, frame);
                }
            }
            self.connect_all(from);
        }
    }

    /// Disturbs the connections of a server, and returns how.
    pub(crate) fn disturb_network(&mut self, slot: usize) -> &'static str {
        let (kind, partner) = (self.below(9), self.any_server());
        for other in (0..self.servers.len()).filter(|other| *other != slot) {
            match kind {
                0 | 8 => (self.links[slot][other].is_cut, self.links[other][slot].is_cut) = (true, true),
                1 if partner % 2 == 0 => self.links[slot][other].is_cut = true,
                1 => self.links[other][slot].is_cut = true,
                2 if other != partner => {
                    (self.links[slot][other].is_cut, self.links[other][slot].is_cut) = (true, true)
                }
                3 | 4 => {
                    // The others know at once that it is gone; the server itself notices it seconds later.
                    self.disconnect(slot, other);
                    self.links[other][slot].is_cut = true;
                    if self.neighbours(slot).contains(&other) {
                        self.schedule_input(other, MS, Input::Refused(slot, self.servers[slot].nats_id.clone()));
                    }
                }
                5 => self.disconnect(slot, other),
                6 => self.links[slot][other].is_slow = true,
                7 => self.links[slot][other].is_congested = other % 2 == partner % 2,
                _ => {}
            }
        }
        self.connect_all(slot);
        if kind == 8 {
            let period = self.between(100 * MS, 1200 * MS);
            self.schedule(period, Event::Flap { slot, period, times: 5 });
        }
        let names = [
            "partition",
            "one-way partition",
            "bridge",
            "firewall",
            "firewall",
            "broken connections",
            "delays",
            "congestion",
            "flapping partition",
        ];
        names[kind]
    }

    /// Ends the partition of a server, or begins it again.
    pub(crate) fn flap(&mut self, slot: usize, period: u64, times: u8) {
        if times == 0 || !self.chaos.contains(&self.now) {
            return;
        }
        if times % 2 == 1 {
            self.heal_network();
        } else {
            for other in (0..self.servers.len()).filter(|other| *other != slot) {
                (self.links[slot][other].is_cut, self.links[other][slot].is_cut) = (true, true);
            }
        }
        self.schedule(period, Event::Flap { slot, period, times: times - 1 });
    }
}
