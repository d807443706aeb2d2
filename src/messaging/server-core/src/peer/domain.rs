//! Acknowledgements and dead letters, which must stay with the streams of their JetStream.
//!
//! The short form of acknowledgements names only a stream and a consumer, and both clusters may have these. An acknowledgement for one of them
//! would then also remove a message from the other. They cannot all be denied as requests are, because the streams of
//! leafnodes are consumed across gateways.

use std::sync::atomic::Ordering;

use jetstream_api::api_subjects::{ACK_PREFIX, FLOW_CONTROL_PREFIX};
use jetstream_api::switches::dead_letter;

use super::{HAND_OVER_PREFIX, Peer, PeerKind};
use crate::account_state::AccountState;
use crate::deliver::Message;
use crate::interest::{Matches, RemoteMatch};
use crate::internal::InternalReceiver;
use crate::subscription::{Receiver, SubscriptionRef};
use crate::view::ServerView;

impl Peer {
    /// Sets whether the peer is a gateway to a cluster with another JetStream.
    pub fn set_other_domain(&self, is_other_domain: bool) {
        self.is_other_domain.store(is_other_domain, Ordering::Relaxed);
    }

    /// Sets whether the two sides of a leafnode connection have one JetStream.
    pub fn set_extends_jetstream(&self, extends_jetstream: bool) {
        self.extends_jetstream.store(extends_jetstream, Ordering::Relaxed);
    }

    /// Whether it depends on the streams that exist if a subject may cross the connection.
    #[inline]
    pub(super) fn guards(&self, subject: &[u8]) -> bool {
        self.is_other_domain.load(Ordering::Relaxed)
            && [ACK_PREFIX, FLOW_CONTROL_PREFIX].iter().any(|prefix| subject.starts_with(prefix.as_bytes()))
    }

    /// Whether a message addresses a stream of this server's JetStream, and so must not cross in either direction.
    #[inline]
    pub(super) fn keeps_apart(&self, view: &ServerView, account: &AccountState, subject: &[u8]) -> bool {
        self.guards(subject) && is_for_own_stream(view, account, subject)
    }

    /// Whether the peer belongs to this JetStream, and keeps dead letters from its subscribers.
    fn takes_dead_letters(&self) -> bool {
        let is_inside = match self.kind {
            PeerKind::Route => true,
            PeerKind::Gateway => !self.is_other_domain.load(Ordering::Relaxed),
            PeerKind::Spoke | PeerKind::Hub => self.extends_jetstream.load(Ordering::Relaxed),
        };
        is_inside && !self.traits.is_nats_server
    }
}

/// Returns the part of `matches` that may receive the copy of a dead letter, or the response to one. `None` for other messages.
///
/// A user who is denied the subject of the original is seldom denied that of its copy, so only the streams of the account receive
/// the copy. Sites with the same streams would each store it, so it stays in this JetStream. The response can contain the copy,
/// and its subject is all that a client needs to forge one, so only the stream that waits receives it. Both may pass several
/// servers, whose interest does not show what subscribes there. So each server on the way does this.
#[inline]
pub(crate) fn dead_letter_receivers(message: &Message<'_>, matches: &Matches) -> Option<Box<Matches>> {
    if message.subject.starts_with(dead_letter::INBOX_PREFIX.as_bytes()) {
        return Some(within_jetstream(matches, |receiver| receiver.reads_stream()));
    }
    // Applications may use these subjects for messages of their own.
    if message.subject.starts_with(dead_letter::SUBJECT_PREFIX.as_bytes())
        && protocol::has_header(&message.body[..message.header_length?], dead_letter::LOCAL)
    {
        return Some(within_jetstream(matches, |receiver| receiver.is_stream()));
    }
    None
}

/// Keeps the parts of this server for which `is_meant` holds, and the other servers of this JetStream, in the same account.
#[cold]
fn within_jetstream(matches: &Matches, is_meant: fn(&dyn InternalReceiver) -> bool) -> Box<Matches> {
    let mut kept = Box::<Matches>::default();
    for subscription in &matches.plain {
        if matches!(&subscription.receiver, Receiver::Internal(receiver) if is_meant(receiver.as_ref())) {
            kept.plain.push(subscription.clone());
        }
    }
    for found in &matches.remote {
        // A stream is in a queue group only while it changes its leader.
        let may_be_stream = found.queue.as_deref().is_none_or(|queue| queue.starts_with(HAND_OVER_PREFIX));
        if may_be_stream && found.destination.import.is_none() && found.destination.peer.takes_dead_letters() {
            kept.remote.push(found.clone());
        }
    }
    kept.redirect = matches.redirect;
    kept
}

#[cold]
fn is_for_own_stream(view: &ServerView, account: &AccountState, subject: &[u8]) -> bool {
    if view.info.jetstream {
        return has_own_stream(account, subject);
    }
    // This server knows the streams of its cluster only by their interest.
    let mut matches = Matches::default();
    account.interest.matches(subject, &mut matches);
    matches.remote.iter().any(RemoteMatch::is_client_of_route)
}

/// Whether this server's JetStream has the stream of an acknowledgement or a flow control response, on any server.
pub(super) fn has_own_stream(account: &AccountState, subject: &[u8]) -> bool {
    let mut matches = Matches::default();
    account.interest.matches(subject, &mut matches);
    let has_stream = |subscription: &SubscriptionRef| matches!(&subscription.receiver, Receiver::Internal(receiver) if receiver.has_stream_of(subject));
    matches.plain.iter().any(has_stream)
}
