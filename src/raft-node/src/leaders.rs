//! Which server leads which group, as the leaders have announced it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_group::{HostInput, Item, Leadership, ServerId, StreamId};
use server_core::Batch;

use crate::link::Link;
use crate::node::Node;

/// All claims. A leader that was cut off may still claim a group that has a newer one.
#[derive(Debug, Default)]
pub(crate) struct Leaders(BTreeMap<(StreamId, ServerId), Leadership>);

impl Leaders {
    fn newest(&self, stream: StreamId) -> Option<ServerId> {
        let claims = self.0.range((stream, ServerId(0))..=(stream, ServerId(u64::MAX)));
        claims.max_by_key(|(_, claim)| (claim.group, claim.term)).map(|((_, server), _)| *server)
    }

    fn of(&self, server: ServerId) -> impl Iterator<Item = &Leadership> {
        self.0.iter().filter(move |((_, leader), _)| *leader == server).map(|(_, claim)| claim)
    }

    fn set(&mut self, server: ServerId, leadership: Leadership) {
        let key = (leadership.stream, server);
        if leadership.leads {
            self.0.insert(key, leadership);
        } else {
            self.0.remove(&key);
        }
    }
}

fn list(is_complete: bool, groups: Vec<Leadership>) -> Item {
    Item::Leaders(raft_group::Leaders { is_complete, groups })
}

impl Node {
    /// The live server that leads a stream's group, if any.
    pub fn leader_of(&self, stream: StreamId) -> Option<ServerId> {
        let newest = self.leaders.read().newest(stream);
        newest.filter(|leader| self.is_live(*leader))
    }

    /// The streams that this server leads.
    pub(crate) fn led_streams(&self) -> BTreeSet<StreamId> {
        self.leaders.read().of(self.id).map(|claim| claim.stream).collect()
    }

    /// Notifies all servers that this one has begun or ceased to lead a group.
    pub(crate) fn announce(&self, leadership: Leadership, batch: &mut Batch) {
        // Under the lock, so that no change is missing from the complete list of a new link, or precedes it.
        let mut leaders = self.leaders.write();
        if self.has_failed() {
            return;
        }
        leaders.set(self.id, leadership);
        let item = list(false, vec![leadership]);
        self.links.for_each_member(|_, link| link.send(&item, batch));
        drop(leaders);
        if let Some(listener) = self.listener().filter(|_| leadership.leads) {
            listener.handle_leader(leadership.stream, batch);
        }
    }

    /// Ends the leadership of an owner that has ended.
    pub(crate) fn resign(&self, stream: StreamId) {
        let mut leaders = self.leaders.write();
        let Some(claim) = leaders.0.remove(&(stream, self.id)) else { return };
        let item = list(false, vec![Leadership { leads: false, ..claim }]);
        self.links.for_each_member(|_, link| link.send_now(&item));
    }

    pub(crate) fn resign_all(&self) {
        let mut leaders = self.leaders.write();
        leaders.0.retain(|(_, server), _| *server != self.id);
        self.links.for_each_member(|_, link| link.send_now(&list(true, Vec::new())));
    }

    /// Sends all leaderships of this server on a link, and opens it for groups.
    pub(crate) fn admit(&self, link: &Link) {
        let leaders = self.leaders.read();
        link.send_now(&list(true, leaders.of(self.id).copied().collect()));
        link.set_foreign(false);
    }

    /// Takes the announcement of another server.
    pub(crate) fn handle_leaders(&self, from: ServerId, announced: raft_group::Leaders, batch: &mut Batch) {
        let mut leaders = self.leaders.write();
        if announced.is_complete {
            leaders.0.retain(|(_, server), _| *server != from);
        }
        announced.groups.iter().for_each(|leadership| leaders.set(from, *leadership));
        drop(leaders);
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
