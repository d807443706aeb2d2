//! What flows on a connection after its handshake: messages, and interest in both directions.

mod announcing;
mod leaf_interest;
mod publishers;
mod route_interest;

use std::sync::Arc;

use account::PeerRules;
use server_core::{AccountState, Batch, Peer};

use announcing::Announcing;
pub(crate) use leaf_interest::LeafInterest;
use publishers::Publishers;
use route_interest::RouteInterest;

/// The state of an established connection.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub(crate) peer: Arc<Peer>,
    /// The account of a pinned route or a leafnode connection.
    pub(crate) account: Option<Arc<AccountState>>,
    /// The messages that the peer may send, beside the permissions of its user.
    pub(crate) may_send: PeerRules,
    pub(crate) announcing: Announcing,
    pub(crate) publishers: Publishers,
    /// What a route or gateway has announced.
    pub(crate) interest: RouteInterest,
}

impl Exchange {
    /// `announced` limits the interest that the peer receives.
    pub(crate) fn new(peer: Arc<Peer>, account: Option<Arc<AccountState>>, announced: PeerRules) -> Self {
        Self {
            account,
            may_send: PeerRules::default(),
            announcing: Announcing::new(&peer, announced),
            publishers: Publishers::default(),
            interest: RouteInterest::new(&peer),
            peer,
        }
    }

    /// Stops all traffic to the peer; its interest is still to be removed.
    pub(crate) fn close(&mut self, batch: &mut Batch) {
        self.peer.close();
        self.announcing.set_accounts(batch, std::iter::empty());
    }
}
