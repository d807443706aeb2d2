//! Acknowledgements and dead letters at a connection to another JetStream.
//!
//! The short form of acknowledgements names only a stream and a consumer, and both clusters may have these. An acknowledgement for one of them
//! would then also remove a message from the other. They cannot all be denied as requests are, because the streams of
//! leafnodes are consumed across gateways.

use std::sync::atomic::Ordering;

use jetstream_api::api_subjects::{ACK_PREFIX, FLOW_CONTROL_PREFIX};
use jetstream_api::switches::dead_letter;

use super::{Peer, PeerKind};
use crate::account_state::AccountState;
use crate::deliver::Message;
use crate::interest::{Matches, RemoteMatch};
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

    pub(super) fn extends_jetstream(&self) -> bool {
        self.extends_jetstream.load(Ordering::Relaxed)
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

    /// Whether a message is a dead letter that must stay in this JetStream, and the peer is outside it.
    ///
    /// Sites with the same streams would each store the copy, and any of them could acknowledge it in place of the target. The copy
    /// may pass several servers on its way to the target, so each of them checks this.
    #[inline]
    pub(super) fn is_barred_from(&self, message: &Message<'_>) -> bool {
        let is_outside = match self.kind {
            PeerKind::Route => false,
            PeerKind::Gateway => self.is_other_domain.load(Ordering::Relaxed),
            PeerKind::Spoke | PeerKind::Hub => !self.extends_jetstream(),
        };
        let headers = || message.body.get(..message.header_length.unwrap_or(0)).unwrap_or_default();
        is_outside
            && message.subject.starts_with(dead_letter::SUBJECT_PREFIX.as_bytes())
            && protocol::has_header(headers(), dead_letter::LOCAL)
    }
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
