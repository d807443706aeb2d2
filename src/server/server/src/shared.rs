//! [`Shared`]: the state that all threads of the server see.
//!
//! Its fields are below it: they are passed what they use, and never `Shared` itself.

use std::sync::Arc;

use account::AccountName;
use clock::Clock;
use server_core::Published;
use tokio::sync::{mpsc, oneshot};

use crate::callout_window::CalloutWindows;
use crate::events::Events;
use crate::identity::Identity;
use crate::issuers::Issuers;
use crate::newcomers::Newcomers;
use crate::registry::Registry;
use crate::tls::PublishedTls;

#[derive(Debug)]
pub(crate) struct Shared {
    /// The published state of the server.
    pub(crate) published: Arc<Published>,
    pub(crate) registry: Registry,
    /// Those of them that have to log in.
    pub(crate) newcomers: Newcomers,
    pub(crate) clock: Clock,
    /// TLS of the ports that have it.
    pub(crate) tls: PublishedTls,
    /// Whether a proxy tells whom each connection comes from.
    pub(crate) proxy_protocol: bool,
    /// What is said in the system account.
    pub(crate) events: Events,
    /// What logins with JWTs use.
    pub(crate) logins: Logins,
    /// The other servers.
    pub(crate) peering: Arc<server_links::Peering>,
    /// What MQTT sessions share.
    pub(crate) mqtt: Arc<mqtt::Mqtt>,
}

impl Shared {
    /// The connections that belong to accounts, by number: clients and leafnodes.
    pub(crate) fn account_connections(&self) -> Vec<Arc<server_core::Connection>> {
        let mut all = self.registry.open();
        let leafnodes = self.peering.records().into_iter().filter(|record| record.peer.kind.is_leafnode());
        all.extend(leafnodes.map(|record| Arc::clone(&record.peer.connection)));
        all.sort_by_key(|connection| connection.id);
        all
    }
}

/// What logins use that wait for an account, for OIDC keys or for an auth callout service.
#[derive(Debug)]
pub(crate) struct Logins {
    /// Signs and encrypts callout requests.
    pub(crate) identity: Identity,
    /// `None` without an operator.
    pub(crate) resolver: Option<mpsc::Sender<AccountRequest>>,
    pub(crate) issuers: Issuers,
    pub(crate) callouts: CalloutWindows,
}

impl Logins {
    pub(crate) fn new(identity: Identity, resolver: Option<mpsc::Sender<AccountRequest>>) -> Self {
        Self { identity, resolver, issuers: Issuers::default(), callouts: CalloutWindows::default() }
    }
}

/// A login's request for an account. The sender is dropped when the account is published, or was not found.
pub(crate) type AccountRequest = (AccountName, oneshot::Sender<()>);
