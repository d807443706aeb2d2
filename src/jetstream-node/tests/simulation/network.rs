//! Connections that keep their order, stall while they are cut, and lose what is in transit when they break.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use raft_group::{Item, Lane, RelayMessage, ServerChange, ServerId, decode_frame, encode_frame};

use crate::relay::RelayInput;
use crate::server::Input;
use crate::world::{Event, MS, World};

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
    Items(Bytes),
    /// A [`RelayMessage`].
    Relayed(Bytes),
}

impl World {
    pub(crate) fn send(&mut self, from: usize, to: ServerId, item: Item) {
        self.send_on(Lane::Log, from, to, item);
    }

    pub(crate) fn send_on(&mut self, lane: Lane, from: usize, id: ServerId, item: Item) {
        let Some(to) = self.slot_of(id) else { return };
        if !self.neighbours(from).contains(&to) {
            return self.send_relayed(from, (self.servers[from].id, id), item);
        }
        let link = &self.links[from][to];
        if from == to {
            return self.schedule_input(to, 0, Input::Item(from, link.connection, item));
        }
        if !link.is_connected {
            return;
        }
        if link.is_congested && matches!(&item, Item::Message(_, message) if message.is_droppable()) {
            return self.schedule_input(from, 0, Input::Server(ServerChange::Congested(id)));
        }
        let mut frame = Vec::with_capacity(128);
        encode_frame(&[item], &mut frame);
        // Its length and checksum. Blocks are left out: erased records are filled from the system's random source.
        self.mix_bytes(if lane == Lane::Log { &frame[..8] } else { &[] });
        self.transmit(lane, from, to, Frame::Items(frame.into()));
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

    pub(crate) fn arrive(&mut self, from: usize, to: usize, connection: u64, frame: Frame) {
        let link = &mut self.links[from][to];
        if link.connection != connection {
            return;
        }
        if link.is_cut {
            return link.stalled.push_back(frame);
        }
        let frame = match frame {
            Frame::Items(frame) => frame,
            Frame::Relayed(bytes) => {
                let message = RelayMessage::decode(&bytes).expect("the message is valid");
                return self.input(to, Input::Relay(RelayInput::Message(self.carrier(to, from), message)));
            }
        };
        let items = decode_frame(&mut BytesMut::from(frame)).expect("the frame is valid").expect("and complete");
        items.into_iter().for_each(|item| self.input(to, Input::Item(from, connection, item)));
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
            if self.profile.leafnodes > 0 && self.links[from][to].is_connected {
                self.close_carrier(from, to);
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
                    // The others know at once that it is gone; the server itself notices a second later.
                    self.disconnect(slot, other);
                    self.links[other][slot].is_cut = true;
                    if self.neighbours(slot).contains(&other) {
                        self.schedule_input(other, MS, Input::Refused(self.servers[slot].id));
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
