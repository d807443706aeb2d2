//! Which server leads which group, as the leaders have announced it.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_group::{HostInput, Item, Leaders, Leadership, ServerId, StreamId};
use server_core::Batch;

use crate::link::Link;
use crate::node::Node;

impl Node {
    /// The live server that leads a stream's group, if any.
    pub fn leader_of(&self, stream: StreamId) -> Option<ServerId> {
        let newest = self.leaders.read().newest(stream);
        newest.filter(|leader| self.is_live(*leader))
    }

    /// The streams that this server leads.
    pub(crate) fn led_streams(&self) -> BTreeSet<StreamId> {
        self.leaders.read().of(self.id).groups.iter().map(|claim| claim.stream).collect()
    }

    /// Notifies all servers that this one has begun or ceased to lead a group.
    pub(crate) fn announce(&self, leadership: Leadership, batch: &mut Batch) {
        // Under the lock, so that no change is missing from the complete list of a new link, or precedes it.
        let mut leaders = self.leaders.write();
        if self.has_failed() {
            return;
        }
        let announced = Leaders { is_complete: false, groups: vec![leadership] };
        leaders.record(self.id, &announced);
        let item = Item::Leaders(announced);
        self.links.for_each_member(|_, link| link.send(&item, batch));
        drop(leaders);
        if let Some(listener) = self.listener().filter(|_| leadership.leads) {
            listener.handle_leader(leadership.stream, batch);
        }
    }

    /// Ends the leadership of an owner that has ended.
    pub(crate) fn resign(&self, stream: StreamId) {
        let mut leaders = self.leaders.write();
        let Some(item) = leaders.resign(self.id, stream).map(Item::Leaders) else { return };
        self.links.for_each_member(|_, link| link.send_now(&item));
    }

    pub(crate) fn resign_all(&self) {
        let mut leaders = self.leaders.write();
        let none = Leaders { is_complete: true, groups: Vec::new() };
        leaders.record(self.id, &none);
        let item = Item::Leaders(none);
        self.links.for_each_member(|_, link| link.send_now(&item));
    }

    /// Announces to the other servers that this one `leads` its groups, or that it does not.
    ///
    /// A leader that hangs in a write cannot hand over, and its followers see a live server. They elect another leader when
    /// they hear that it has ceased to lead. What it still leads when the disk responds is announced again.
    pub(crate) fn repeat_leaderships(&self, leads: bool) {
        let leaders = self.leaders.read();
        let groups = leaders.of(self.id).groups.into_iter().map(|claim| Leadership { leads, ..claim }).collect();
        let item = Item::Leaders(Leaders { is_complete: false, groups });
        self.links.for_each_member(|_, link| link.send_now(&item));
    }

    /// Sends all leaderships of this server on a link, and opens it for groups.
    pub(crate) fn admit(&self, link: &Link) {
        let leaders = self.leaders.read();
        link.send_now(&Item::Leaders(leaders.of(self.id)));
        link.set_foreign(false);
    }

    /// Takes the announcement of another server.
    pub(crate) fn handle_leaders(&self, from: ServerId, announced: Leaders, batch: &mut Batch) {
        self.leaders.write().record(from, &announced);
        let announced = Arc::new(announced);
        let input = || HostInput::Leaders(from, Arc::clone(&announced));
        if announced.is_complete {
            self.notify_all(input);
        } else {
            announced.groups.iter().for_each(|leadership| self.notify(leadership.stream, input(), batch));
        }
        let Some(listener) = self.listener() else { return };
        announced.groups.iter().filter(|it| it.leads).for_each(|it| listener.handle_leader(it.stream, batch));
    }
}
