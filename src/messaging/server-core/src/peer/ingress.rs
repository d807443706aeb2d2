//! Where a message has come from, and so where it may go.

use std::sync::Arc;

use protocol::{Queues, QueuesBuf, Word, queue_names};

use super::{Destination, Peer, PeerKind, name_hash, tried_mark};
use crate::imports::REPLY_PREFIX;

/// How a message has come from another server.
#[derive(Clone, Copy, Debug)]
pub struct Ingress<'a> {
    /// That server.
    pub peer: &'a Arc<Peer>,
    /// The cluster of the leafnode connection that has brought it to this cluster, or `_` if that has none. Empty if it has not
    /// come that way.
    pub origin: &'a Word,
    /// The queue groups to serve, separated by blanks; `None` for all.
    pub queues: Option<&'a [u8]>,
    /// The groups that the sender has named, before any mapping or import.
    pub named_queues: &'a [u8],
    /// The hashes of the servers whose members of these groups have not taken it, separated by dots.
    pub tried: &'a [u8],
    /// It is a reply that was sent to this server alone, which passes it on like a message of a client.
    pub is_redirected: bool,
    /// The reply subject with its `_GR_` prefix, which only other servers see; empty if it has none.
    pub prefixed_reply: &'a Word,
}

impl<'a> Ingress<'a> {
    /// A message for plain subscriptions.
    pub(crate) fn plain(peer: &'a Arc<Peer>) -> Self {
        Self {
            peer,
            origin: &peer.origin,
            queues: Some(&[]),
            named_queues: &[],
            tried: &[],
            is_redirected: false,
            prefixed_reply: Word::EMPTY,
        }
    }

    /// The one place that decides which other servers may receive a message from a server.
    pub(crate) fn reaches(&self, to: &Destination, subject: &[u8]) -> bool {
        use PeerKind::{Gateway, Hub, Route, Spoke};
        if self.is_redirected {
            return to.peer.kind != Gateway || !subject.starts_with(REPLY_PREFIX);
        }
        if to.peer.kind.is_leafnode() && (Arc::ptr_eq(self.peer, &to.peer) || to.is_in(self.origin)) {
            return false;
        }
        match (self.peer.kind, to.peer.kind) {
            (Route | Hub, Route) | (Route | Gateway, Gateway) => false,
            (Route, Hub) => subject.starts_with(REPLY_PREFIX),
            // A hub without a cluster is known by its name; see `PeerKind::gets_imports_back`.
            (Hub, Hub) => self.peer.traits.name != to.peer.traits.name,
            (Spoke, _) | (_, Spoke) | (Hub, Gateway) | (Gateway, Route | Hub) => true,
        }
    }

    /// The same message in the account of an imported service. A leafnode could not know the queue groups there.
    pub(crate) fn after_import(&self) -> Self {
        let origin = if self.peer.kind.gets_imports_back() { Word::EMPTY } else { self.origin };
        Self { origin, queues: None, prefixed_reply: Word::EMPTY, ..*self }
    }

    /// Whether this server must choose a member of a queue group.
    pub(crate) fn serves(&self, queue: &str) -> bool {
        self.queues.is_none_or(|queues| queue_names(queues).any(|name| name == queue.as_bytes()))
    }

    /// Whether another server has passed the message on, so that plain subscriptions have received it already.
    #[inline]
    pub(super) fn is_passed_on(&self) -> bool {
        !self.tried.is_empty()
    }

    /// Whether a route must not get the message again.
    ///
    /// A nats-server that has sent it counts. If its members reject the message, it passes it on without the mark, and without
    /// a limit.
    pub(super) fn has_tried(&self, route: &Peer) -> bool {
        let is_sender = route.traits.hash == self.peer.traits.hash;
        (is_sender && route.traits.is_nats_server)
            || self.tried.split(|byte| *byte == b'.').any(|hash| hash == route.traits.hash)
    }

    /// Returns the queue groups with the [mark](tried_mark), if the line to this peer passes the message on.
    #[inline]
    pub(super) fn marked_as_tried(&self, own_id: &str, to: &Peer, queues: &Queues) -> Option<QueuesBuf> {
        use PeerKind::{Hub, Route};
        if !to.traits.has_tried_mark || self.is_redirected {
            return None;
        }
        // These are the ways that only a message which is passed on takes, see `reaches`.
        let is_detour = matches!((self.peer.kind, to.kind), (Route, Route | Hub) | (Hub, Route));
        if !is_detour && !self.is_passed_on() {
            return None;
        }
        let own = name_hash(own_id);
        let mut servers = Vec::new();
        // From any other peer, a message may go to a route by the lot, before the members here were tried.
        if matches!(self.peer.kind, Route | Hub) {
            servers.push(&own[..]);
        }
        if self.peer.kind == Route && self.peer.traits.is_nats_server {
            servers.push(&self.peer.traits.hash);
        }
        if self.is_passed_on() {
            servers.push(self.tried);
        }
        Some(tried_mark::join(queues, &servers.join(&b'.')))
    }

    /// Whether service imports apply. Routes and gateways have the same accounts, and have applied them already.
    pub(crate) fn crosses_accounts(&self) -> bool {
        self.peer.kind.is_leafnode()
    }
}
