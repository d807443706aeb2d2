//! Sends and receives the announcements of leaders.

use std::sync::Arc;

use raft_group::{Claims, HostInput, Item, Leaders, Leadership, RaftContext, ServerId, StreamId};
use server_core::Batch;

use crate::link::Link;
use crate::node::Node;

impl Node {
    /// The live server that leads a stream's group, if any.
    pub fn leader_of(&self, stream: StreamId) -> Option<ServerId> {
        let context = RaftContext { now: self.clock.mono(), servers: &self.liveness() };
        self.leaders.read().leader(stream, context)
    }

    /// Notifies all servers that this one has begun or ceased to lead a group.
    pub(crate) fn announce(&self, leadership: Leadership, batch: &mut Batch) {
        // Under the lock, so that no change is missing from the complete list of a new link, or precedes it.
        let mut leaders = self.leaders.write();
        if self.has_failed() {
            return;
        }
        let item = Item::Leaders(leaders.announce(self.id, leadership));
        for (_, link) in self.links.load().members() {
            link.send(&item, batch);
        }
        drop(leaders);
        if leadership.leads
            && let Some(listener) = self.listener()
        {
            listener.handle_leader(leadership.stream, batch);
        }
    }

    /// Ends the leadership of an owner that has ended.
    pub(crate) fn resign(&self, stream: StreamId) {
        let mut leaders = self.leaders.write();
        if let Some(resignation) = leaders.resign(self.id, stream) {
            self.send_to_members(resignation);
        }
    }

    pub(crate) fn resign_all(&self) {
        let mut leaders = self.leaders.write();
        self.send_to_members(leaders.resign_all(self.id));
    }

    pub(crate) fn repeat_leaderships(&self, claims: Claims) {
        let leaders = self.leaders.read();
        self.send_to_members(leaders.repeat(self.id, claims));
    }

    /// Performs a [`raft_group::NodeEffect::Admit`].
    pub(crate) fn admit(&self, link: &Link) {
        let leaders = self.leaders.read();
        link.send_now(&Item::Leaders(leaders.of(self.id)));
        link.state.open_for_groups();
    }

    /// Takes the announcement of another server.
    pub(crate) fn handle_leaders(&self, from: ServerId, announced: Leaders, batch: &mut Batch) {
        self.leaders.write().record(from, &announced);
        let announced = Arc::new(announced);
        let input = || HostInput::Leaders(from, Arc::clone(&announced));
        match announced.recipients() {
            Some(streams) => {
                for stream in streams {
                    self.notify(stream, input(), batch);
                }
            }
            None => self.notify_all(input),
        }
        let Some(listener) = self.listener() else { return };
        for leadership in announced.groups.iter().filter(|it| it.leads) {
            listener.handle_leader(leadership.stream, batch);
        }
    }

    /// The caller holds the lock of the leaders.
    fn send_to_members(&self, announced: Leaders) {
        let item = Item::Leaders(announced);
        for (_, link) in self.links.load().members() {
            link.send_now(&item);
        }
    }
}
