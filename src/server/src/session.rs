//! The session of a connection, whoever is at its other end. The kind costs one branch per read.

use account::{Decision, PeerIdentity};
use clock::Moment;
use peering::{PeerSession, PeerSetup};
use server_core::{Batch, ClientSession, Greeting, SessionOutput};

/// What a new connection is.
#[derive(Clone, Debug)]
pub(crate) enum ConnectionSetup {
    Client,
    Peer(PeerSetup),
}

#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "nearly all connections are clients")]
pub(crate) enum Session {
    Client(ClientSession),
    Peer(Box<PeerSession>),
}

impl Session {
    /// Removes a part of a closed server's interest; `false` if nothing was left.
    pub(crate) fn remove_interest(&mut self, batch: &mut Batch) -> bool {
        match self {
            Self::Client(_) => false,
            Self::Peer(peer) => peer.remove_interest(batch),
        }
    }

    pub(crate) fn peer(&self) -> Option<&PeerSession> {
        match self {
            Self::Client(_) => None,
            Self::Peer(peer) => Some(peer),
        }
    }

    #[inline]
    pub(crate) fn takes_bytes(&self) -> bool {
        match self {
            Self::Client(client) => client.takes_bytes(),
            Self::Peer(peer) => peer.takes_bytes(),
        }
    }

    #[inline]
    pub(crate) fn has_to_log_in(&self) -> bool {
        match self {
            Self::Client(client) => client.has_to_log_in(),
            Self::Peer(peer) => peer.has_to_log_in(),
        }
    }

    #[inline]
    pub(crate) fn bytes_kept(&self) -> usize {
        match self {
            Self::Client(client) => client.bytes_kept(),
            Self::Peer(peer) => peer.bytes_kept(),
        }
    }

    #[inline]
    pub(crate) fn poll_output(&mut self) -> Option<SessionOutput> {
        match self {
            Self::Client(client) => client.poll_output(),
            Self::Peer(peer) => peer.poll_output(),
        }
    }

    #[inline]
    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        match self {
            Self::Client(client) => client.next_deadline().map(|(at, _)| at),
            Self::Peer(peer) => peer.next_deadline(),
        }
    }

    #[inline]
    pub(crate) fn set_certificate(&mut self, certificate: PeerIdentity) {
        match self {
            Self::Client(client) => client.set_certificate(certificate),
            Self::Peer(peer) => peer.set_certificate(certificate),
        }
    }

    #[inline]
    pub(crate) fn greet(&mut self, batch: &mut Batch, greeting: Greeting) {
        match self {
            Self::Client(client) => client.greet(batch, greeting),
            Self::Peer(peer) => peer.greet(batch),
        }
    }

    #[inline]
    pub(crate) fn handle_opened(&mut self, now: Moment) {
        match self {
            Self::Client(client) => client.handle_opened(now),
            Self::Peer(peer) => peer.handle_opened(now),
        }
    }

    #[inline]
    pub(crate) fn handle_bytes(&mut self, batch: &mut Batch, bytes: &[u8]) {
        match self {
            Self::Client(client) => client.handle_bytes(batch, bytes),
            Self::Peer(peer) => peer.handle_bytes(batch, bytes),
        }
    }

    #[inline]
    pub(crate) fn handle_mail(&mut self, batch: &mut Batch) {
        match self {
            Self::Client(client) => client.handle_mail(batch),
            Self::Peer(peer) => peer.handle_mail(batch),
        }
    }

    #[inline]
    pub(crate) fn handle_deadline(&mut self, batch: &mut Batch) {
        match self {
            Self::Client(client) => client.handle_deadline(batch),
            Self::Peer(peer) => peer.handle_deadline(batch),
        }
    }

    #[inline]
    pub(crate) fn handle_password_checked(&mut self, batch: &mut Batch, decision: Decision) {
        match self {
            Self::Client(client) => client.handle_password_checked(batch, decision),
            Self::Peer(peer) => peer.handle_password_checked(batch, decision),
        }
    }
}
