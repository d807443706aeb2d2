//! What a subject matches in an account: subscriptions here, and interest of other servers.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use subject::MatchResult;

use crate::peer::{Destination, PeerKind, Redirect, SERVER_QUEUE};
use crate::subscription::SubscriptionRef;

/// The receivers of a subject. It dereferences to the subscriptions on this server.
#[derive(Debug, Default)]
pub struct Matches {
    local: MatchResult<SubscriptionRef>,
    /// Plain interest first, once for each peer; then the members of queue groups, by name.
    pub(crate) remote: Vec<RemoteMatch>,
    /// Set if the subject is the reply to a recent request from another cluster.
    pub(crate) redirect: Option<Redirect>,
}

/// Interest of another server in a subject.
#[derive(Clone, Debug)]
pub(crate) struct RemoteMatch {
    pub(crate) destination: Arc<Destination>,
    pub(crate) queue: Option<Arc<str>>,
    pub(crate) weight: u32,
    /// Whether the peer's permissions allow the subject.
    pub(crate) is_permitted: bool,
}

impl RemoteMatch {
    pub(crate) fn is_client_of_route(&self) -> bool {
        self.destination.peer.kind == PeerKind::Route && self.destination.origin.is_none()
    }

    /// Whether it is the JetStream of another server of this cluster or supercluster.
    pub(crate) fn is_in_server_queue(&self) -> bool {
        self.destination.origin.is_none() && self.queue.as_deref() == Some(SERVER_QUEUE)
    }
}

impl Matches {
    /// Whether the subject has no receiver, here or elsewhere.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.local.is_empty() && self.is_local()
    }

    /// Empties it and keeps its memory.
    #[inline]
    pub fn clear(&mut self) {
        self.local.clear();
        self.remote.clear();
        self.redirect = None;
    }

    /// A number for each plain subscription here, and for each connection to another server with such interest.
    pub fn receivers(&self) -> impl Iterator<Item = u64> {
        let local = self.plain.iter().map(|subscription| Arc::as_ptr(subscription).addr() as u64);
        local.chain(self.remote_plain().iter().map(|found| found.destination.peer.connection.id.0))
    }

    /// Whether a queue group has a member, here or elsewhere.
    pub fn has_group(&self, queue: &str) -> bool {
        self.groups().any(|(name, ..)| name == queue)
    }

    /// Whether no other server is concerned.
    #[inline]
    pub(crate) fn is_local(&self) -> bool {
        self.remote.is_empty() && self.redirect.is_none()
    }

    /// Whether every message to the subject goes to the same receivers.
    #[inline]
    pub(crate) fn is_constant(&self) -> bool {
        self.queues.is_empty() && self.redirect.is_none() && self.remote.last().is_none_or(|last| last.queue.is_none())
    }

    pub(crate) fn remote_plain(&self) -> &[RemoteMatch] {
        &self.remote[..self.remote.partition_point(|found| found.queue.is_none())]
    }

    /// Removes everything but the plain interest of other servers.
    pub(crate) fn keep_remote_plain(&mut self) {
        self.local.clear();
        self.remote.retain(|found| found.queue.is_none());
        self.redirect = None;
    }

    /// Each queue group with its local and remote members.
    pub(crate) fn groups(&self) -> impl Iterator<Item = (&str, &[SubscriptionRef], &[RemoteMatch])> {
        let mut local = self.queues.iter().peekable();
        let mut remote =
            self.remote[self.remote_plain().len()..].chunk_by(|one, other| one.queue == other.queue).peekable();
        std::iter::from_fn(move || {
            let names = [
                local.peek().map(|group| &*group.queue),
                remote.peek().and_then(|members| members[0].queue.as_deref()),
            ];
            let name = names.into_iter().flatten().min()?;
            let here = local.next_if(|_| names[0] == Some(name)).map_or(&[][..], |group| &group.members);
            Some((name, here, remote.next_if(|_| names[1] == Some(name)).unwrap_or_default()))
        })
    }

    /// Sorts the remote interest and applies the permissions of peers.
    pub(super) fn settle(&mut self, subject: &[u8]) {
        let line = |found: &RemoteMatch| found.destination.line_key();
        self.remote.sort_unstable_by(|one, other| (&one.queue, line(one)).cmp(&(&other.queue, line(other))));
        self.remote.dedup_by(|later, earlier| later.queue.is_none() && line(later) == line(earlier));
        for found in &mut self.remote {
            found.is_permitted = found.destination.permits(subject, found.queue.as_deref());
        }
    }
}

impl Deref for Matches {
    type Target = MatchResult<SubscriptionRef>;

    #[inline]
    fn deref(&self) -> &Self::Target {
        &self.local
    }
}

impl DerefMut for Matches {
    #[inline]
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.local
    }
}
