//! Where a message has come from, and so where it may go.

use std::sync::Arc;

use protocol::{Word, queue_names};

use super::{Destination, Peer, PeerKind};
use crate::imports::REPLY_PREFIX;

/// How a message has come from another server.
#[derive(Clone, Copy, Debug)]
pub struct Ingress<'a> {
    /// That server.
    pub peer: &'a Arc<Peer>,
    /// The leafnode cluster that it was published in; empty for none.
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

    /// Whether service imports apply. Routes and gateways have the same accounts, and have applied them already.
    pub(crate) fn crosses_accounts(&self) -> bool {
        self.peer.kind.is_leafnode()
    }
}
