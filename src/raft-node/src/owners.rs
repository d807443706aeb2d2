//! The owners of this server's groups: which inputs reach them, and what becomes of their effects.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::Moment;
use parking_lot::{Mutex, RwLock};
use raft_group::{
    Body, HostEffect, HostInput, Item, Lane, Message, RaftMessage, ServerChange, ServerId, StreamId, TrustRecord,
    Urgency,
};
use server_core::Batch;

use crate::link::Link;
use crate::node::Node;

/// How long a request waits for the owner or the leader that it is meant for.
const EARLY_PERIOD: Duration = Duration::from_secs(2);

/// Requests that wait; further ones are dropped, and their senders repeat them.
const EARLY_MAX: usize = 8192;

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
    /// The latest request of each server that has overtaken the meta log. A repetition would delay a new stream.
    early: Mutex<BTreeMap<(StreamId, ServerId), (Moment, Message)>>,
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

    pub(crate) fn drop_expired(&self, now: Moment) {
        self.early.lock().retain(|_, (arrived, _)| now < *arrived + EARLY_PERIOD);
    }

    fn keep_early(&self, stream: StreamId, from: ServerId, message: Message, now: Moment) {
        let mut early = self.early.lock();
        // An older request must not follow the newer one that is dropped.
        if early.remove(&(stream, from)).is_some() || early.len() < EARLY_MAX {
            early.insert((stream, from), (now, message));
        }
    }

    /// Delivers the requests to join, or the others.
    fn deliver_early(&self, stream: StreamId, joins: bool, batch: &mut Batch) {
        let Some(owner) = self.get(stream) else { return };
        let range = (stream, ServerId(0))..=(stream, ServerId(u64::MAX));
        let mut early = self.early.lock();
        for ((_, from), (_, message)) in
            early.extract_if(range, |_, (_, it)| matches!(it, Message::Join { .. }) == joins)
        {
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
        self.owners.deliver_early(stream, false, batch);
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
                self.listener().into_iter().for_each(|it| it.handle_control(from, control.clone(), batch))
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
        match &message {
            Message::Join { .. } if self.leader_of(stream).is_none() => {
                self.owners.keep_early(stream, from, message.clone(), batch.now.mono);
            }
            Message::Query { .. } if owner.is_none() => {
                self.owners.keep_early(stream, from, message.clone(), batch.now.mono);
            }
            // The replica lags until there is space again. A write that fails would stop all groups until a restart.
            Message::Raft(RaftMessage { body: Body::Append { entries, .. }, .. })
                if self.logs.is_exhausted.load(Ordering::Relaxed)
                    && !entries.is_empty()
                    && stream != StreamId::META
                    && self.owners.is_on_disk(stream) =>
            {
                return;
            }
            Message::Raft(_) | Message::Join { .. } | Message::Absent { .. } | Message::Query { .. } => {}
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
        let Some(link) = self.links.carrying(to, lane).filter(|link| link.carries(&item)) else { return false };
        if let Item::Message(stream, message) = &item
            && message.is_droppable()
            && link.is_congested()
        {
            self.notify(*stream, HostInput::Server(ServerChange::Congested(to)), batch);
        } else {
            link.send(&item, batch);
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
        let (node, stream) = (&*self.node, self.stream);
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
                    node.owners.deliver_early(stream, true, batch);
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
            std::mem::take(&mut self.postponed).into_iter().for_each(|effect| self.perform(effect, batch));
        }
    }

    /// Sends a message that may wait some milliseconds for others to the same server. All messages keep their order.
    pub fn send_soon(&mut self, to: ServerId, message: Message, batch: &mut Batch) {
        let node = &*self.node;
        let is_usable = |link: &Arc<Link>| !(link.is_foreign() || link.is_congested() || node.has_failed());
        match node.links.get(to, Lane::Log).filter(|link| is_usable(link) && !self.has_postponed()) {
            Some(link) => {
                if let Some(due) = link.send_soon(&Item::Message(self.stream, message), batch) {
                    node.health.write_links_at(due);
                }
            }
            None => self.perform(HostEffect::Send(to, message), batch),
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
