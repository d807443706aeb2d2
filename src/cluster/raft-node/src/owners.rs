//! The owners of this server's groups: which inputs reach them, and what becomes of their effects.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use jetstream_replica::adds_messages;
use parking_lot::{Mutex, RwLock};
use raft_group::{
    Admission, EarlyRequests, HostEffect, HostInput, Item, Lane, Message, Route, ServerChange, ServerId, StreamId,
    TrustRecord, Urgency,
};
use server_core::Batch;

use crate::link::Link;
use crate::node::Node;

/// The owner of a local peer.
pub trait GroupOwner: Send + Sync {
    /// Puts an input into the inbox, and lists the owner in the batch. It never waits, and does not call the node.
    fn receive(self: Arc<Self>, input: HostInput, batch: &mut Batch);
}

/// Where the log of a group is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogKind {
    /// In the log that all groups share.
    Disk,
    /// In the window of the group alone, whose owner asks for no writes or reads.
    Memory,
}

type Registered = (Weak<dyn GroupOwner>, LogKind);

#[derive(Default)]
pub(crate) struct Owners {
    registered: RwLock<HashMap<StreamId, Registered>>,
    pub(crate) early: Mutex<EarlyRequests>,
}

impl Owners {
    pub(crate) fn get(&self, stream: StreamId) -> Option<Arc<dyn GroupOwner>> {
        self.registered.read().get(&stream)?.0.upgrade()
    }

    fn is_on_disk(&self, stream: StreamId) -> bool {
        self.registered.read().get(&stream).is_some_and(|(_, kind)| *kind == LogKind::Disk)
    }

    pub(crate) fn all(&self) -> Vec<Arc<dyn GroupOwner>> {
        self.registered.read().values().filter_map(|(owner, _)| owner.upgrade()).collect()
    }

    /// Delivers requests that have waited. That happens under their lock, so that no later one is kept and overtakes them.
    fn deliver_early(
        &self,
        stream: StreamId,
        take: fn(&mut EarlyRequests, StreamId) -> Vec<(ServerId, Message)>,
        batch: &mut Batch,
    ) {
        let Some(owner) = self.get(stream) else { return };
        let mut early = self.early.lock();
        for (from, message) in take(&mut early, stream) {
            Arc::clone(&owner).receive(HostInput::Message(from, message), batch);
        }
    }
}

/// The connection of an owner to the node. Dropping it ends that, and the group's leadership.
pub struct Registration {
    node: Arc<Node>,
    stream: StreamId,
    kind: LogKind,
    owner: Weak<dyn GroupOwner>,
    /// A [`HostEffect::Record`] that a network thread has met, and the effects that must follow it.
    postponed: Vec<HostEffect>,
}

impl std::fmt::Debug for Registration {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Registration").field("stream", &self.stream).finish_non_exhaustive()
    }
}

impl Node {
    /// Passes the inputs for a stream to `owner` from now on, in place of any earlier owner.
    pub fn register(
        self: &Arc<Self>,
        stream: StreamId,
        kind: LogKind,
        owner: Weak<dyn GroupOwner>,
        batch: &mut Batch,
    ) -> Registration {
        if self.owners.registered.write().insert(stream, (Weak::clone(&owner), kind)).is_some() {
            self.resign(stream);
        }
        if self.has_failed() {
            self.notify(stream, HostInput::LogFailed, batch);
        }
        self.owners.deliver_early(stream, EarlyRequests::take_for_owner, batch);
        Registration { node: Arc::clone(self), stream, kind, owner, postponed: Vec::new() }
    }

    pub(crate) fn notify(&self, stream: StreamId, input: HostInput, batch: &mut Batch) {
        if let Some(owner) = self.owners.get(stream) {
            owner.receive(input, batch);
        }
    }

    /// Passes an item of this or another server to the owner or the listener that it is for.
    pub(crate) fn deliver(&self, from: ServerId, item: Item, batch: &mut Batch) {
        match item {
            Item::Message(stream, message) => self.deliver_message(from, stream, message, batch),
            Item::Control(Some(stream), control) => self.notify(stream, HostInput::Control(from, control), batch),
            Item::Control(None, control) => {
                if let Some(listener) = self.listener() {
                    listener.handle_control(from, control, batch);
                }
            }
            Item::Report(stream, report) => {
                if let Some(listener) = self.listener() {
                    listener.handle_report(from, stream, report, batch);
                }
            }
            Item::Leaders(leaders) => self.handle_leaders(from, leaders, batch),
            Item::Hello(_) | Item::ServerHeartbeat(_) => {}
        }
    }

    fn deliver_message(&self, from: ServerId, stream: StreamId, message: Message, batch: &mut Batch) {
        let owner = self.owners.get(stream);
        let has_leader = || self.leader_of(stream).is_some();
        let lacks_space = || {
            self.logs.is_exhausted.load(Ordering::Relaxed) && self.owners.is_on_disk(stream) && adds_messages(&message)
        };
        match Admission::of(stream, &message, owner.is_some(), has_leader, lacks_space) {
            Admission::Deliver => {}
            Admission::DeliverAndKeep => self.owners.early.lock().keep(stream, from, message.clone(), batch.now.mono),
            Admission::Drop => return,
        }
        if let Some(owner) = owner {
            owner.receive(HostInput::Message(from, message), batch);
        }
    }

    /// Returns false if there is no link for the item.
    pub(crate) fn send(&self, to: ServerId, lane: Lane, item: Item, batch: &mut Batch) -> bool {
        if to == self.id {
            self.deliver(to, item, batch);
            return true;
        }
        match self.links.load().route(to, lane, &item, Link::is_congested) {
            Route::Send(link) => link.send(&item, batch),
            Route::Congested(stream) => self.notify(stream, HostInput::Server(ServerChange::Congested(to)), batch),
            Route::NoLink => return false,
        }
        true
    }
}

impl Registration {
    /// Performs an effect. Frames and writes leave when the batch is flushed; only [`HostEffect::Record`] waits. A thread
    /// that must not wait leaves that, and all later effects, to [`Self::perform_postponed`].
    ///
    /// It may call [`GroupOwner::receive`] of the same owner.
    pub fn perform(&mut self, effect: HostEffect, batch: &mut Batch) {
        if self.has_postponed() || (matches!(effect, HostEffect::Record(_)) && !disk::may_wait()) {
            return self.postponed.push(effect);
        }
        let node = &*self.node;
        let stream = self.stream;
        if node.has_failed() {
            return;
        }
        match effect {
            HostEffect::Send(to, message) => _ = node.send(to, Lane::Log, Item::Message(stream, message), batch),
            HostEffect::Control(to, lane, control) => {
                _ = node.send(to, lane, Item::Control(Some(stream), control), batch)
            }
            HostEffect::Report(to, report) => _ = node.send(to, Lane::Log, Item::Report(stream, report), batch),
            HostEffect::Log(change) => node.logs.disk.submit(change, Some(Weak::clone(&self.owner)), batch),
            HostEffect::Read(read) => node.workers.read(read, Weak::clone(&self.owner)),
            HostEffect::Announce(leadership) => {
                node.announce(leadership, batch);
                if leadership.leads {
                    node.owners.deliver_early(stream, EarlyRequests::take_for_leader, batch);
                }
            }
            HostEffect::Record(trust_record) => self.record(trust_record),
        }
    }

    /// Whether effects wait for a thread that may wait for the disk.
    pub fn has_postponed(&self) -> bool {
        !self.postponed.is_empty()
    }

    /// Performs these effects.
    #[inline]
    pub fn perform_postponed(&mut self, batch: &mut Batch) {
        if self.has_postponed() {
            for effect in std::mem::take(&mut self.postponed) {
                self.perform(effect, batch);
            }
        }
    }

    /// Sends a message that may wait some milliseconds for others to the same server. All messages keep their order.
    pub fn send_soon(&mut self, to: ServerId, message: Message, batch: &mut Batch) {
        let node = &*self.node;
        let links = node.links.load();
        let link = links.get(to, Lane::Log).filter(|link| !link.state.is_foreign() && !link.is_congested());
        let Some(link) = link.filter(|_| !node.has_failed() && !self.has_postponed()) else {
            return self.perform(HostEffect::Send(to, message), batch);
        };
        if let Some(due) = link.send_soon(&Item::Message(self.stream, message), batch) {
            node.heartbeat_timer.write_links_at(due);
        }
    }

    /// Has the files of the log replaced, so that none holds the bytes of compacted entries.
    pub fn erase_compacted(&self, urgency: Urgency) {
        if self.kind == LogKind::Disk {
            self.node.workers.erase_compacted(urgency);
        }
    }

    fn record(&self, trust_record: TrustRecord) {
        let recorded = self.node.log_trust().record(&[trust_record]);
        recorded.unwrap_or_else(|error| self.node.fail(&error));
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut registered = self.node.owners.registered.write();
        if registered.get(&self.stream).is_some_and(|(owner, _)| Weak::ptr_eq(owner, &self.owner)) {
            registered.remove(&self.stream);
            drop(registered);
            self.node.resign(self.stream);
        }
    }
}
