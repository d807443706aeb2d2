//! Connections that keep their order, stall while they are cut, and lose what is in transit when they break.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};

use super::server::Input;
use super::world::{Event, MS, World};
use crate::{Item, ServerChange, ServerId, decode_frame, encode_frame};

/// One direction between two servers.
#[derive(Default)]
pub(super) struct Link {
    /// Counts the connections of the pair.
    pub(super) connection: u64,
    pub(super) is_connected: bool,
    pub(super) is_cut: bool,
    pub(super) is_slow: bool,
    pub(super) is_congested: bool,
    /// What each item takes longer.
    pub(super) lag: u64,
    stalled: VecDeque<Bytes>,
    last_arrival: u64,
}

impl World {
    pub(super) fn send(&mut self, from: usize, to: ServerId, item: Item) {
        let Some(to) = self.slot_of(to) else { return };
        let link = &self.links[from][to];
        if from == to {
            return self.schedule_input(to, 0, Input::Items(from, link.connection, vec![item]));
        }
        if !link.is_connected {
            return;
        }
        if link.is_congested && matches!(&item, Item::Message(_, message) if message.is_droppable()) {
            return self.schedule_input(from, 0, Input::Server(ServerChange::Congested(self.servers[to].id)));
        }
        let mut frame = Vec::with_capacity(128);
        encode_frame(&[item], &mut frame);
        self.mix(u64::from_le_bytes(*frame.first_chunk().expect("a frame has length and checksum")));
        let delay = if self.links[from][to].is_slow { self.between(MS, 150 * MS) } else { self.between(100, 2 * MS) };
        let link = &mut self.links[from][to];
        link.last_arrival = link.last_arrival.max(self.now + link.lag + delay);
        let (delay, connection) = (link.last_arrival - self.now, link.connection);
        self.schedule(delay, Event::Arrive { from, to, connection, frame: frame.into() });
    }

    pub(super) fn arrive(&mut self, from: usize, to: usize, connection: u64, frame: Bytes) {
        let link = &mut self.links[from][to];
        if link.connection != connection {
            return;
        }
        if link.is_cut {
            return link.stalled.push_back(frame);
        }
        let items = decode_frame(&mut BytesMut::from(frame)).expect("the frame is valid").expect("and complete");
        self.input(to, Input::Items(from, connection, items));
    }

    pub(super) fn can_talk(&self, one: usize, other: usize) -> bool {
        let (there, back) = (&self.links[one][other], &self.links[other][one]);
        there.is_connected && !there.is_cut && !back.is_cut
    }

    pub(super) fn connect(&mut self, one: usize, other: usize) {
        let is_cut = self.links[one][other].is_cut || self.links[other][one].is_cut;
        if one == other || is_cut || self.links[one][other].is_connected {
            return;
        }
        if !self.servers[one].is_running() || !self.servers[other].is_running() {
            return;
        }
        for (from, to) in [(one, other), (other, one)] {
            self.links[from][to].is_connected = true;
            self.input(from, Input::Connected(to));
        }
    }

    pub(super) fn connect_all(&mut self, slot: usize) {
        for other in 0..self.servers.len() {
            let delay = self.between(MS, 30 * MS);
            self.schedule(delay, Event::Connect(slot, other));
        }
    }

    pub(super) fn disconnect(&mut self, one: usize, other: usize) {
        for (from, to) in [(one, other), (other, one)] {
            let link = &mut self.links[from][to];
            (link.connection, link.is_connected, link.last_arrival) = (link.connection + 1, false, 0);
            link.stalled.clear();
        }
    }

    pub(super) fn heal_network(&mut self) {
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
}
