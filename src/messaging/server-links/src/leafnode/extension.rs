//! Whether a leafnode and its hub have one JetStream.
//!
//! They are meant to if they have the same domain and share the system account. The leafnode then joins the hub's meta group,
//! and replicates inside the connection of the system account. A leafnode without JetStream only sends its requests to the hub.
//!
//! If they are meant to and cannot, each side keeps a JetStream of its own, as if the domains differed, and all connections stay
//! open. That conflict is reported for as long as it lasts, because two JetStreams then run under one name.
//!
//! Messages follow logins, and JetStream follows the names of accounts. The two must agree, or one tenant would reach the streams of
//! another. So both ends close a login under another name ([`Sharing::check_names`]), and the leafnode shares only the accounts
//! that have logged in ([`AccountLogins`]).
//!
//! The check of names has these limits:
//!
//! - A cluster with the leafnode's domain refuses another name even if it is not the hub. If neither has a domain, that
//!   includes a cluster without JetStream.
//! - Each server of a leafnode cluster checks only its own remotes. One without a store may use other names, although its
//!   clients reach the streams of its neighbours.

use account::Permissions;
use options::{Options, RemoteLeafOptions};
use protocol::{ClosedReason, PeerConnect, PeerInfo};
use server_core::HubState;

use crate::topology::{AccountLogins, HubFinding, MissingLogin};
use crate::wire::{Failure, Handled, Wire};

/// A subject on which nats-servers replicate. Permissions that deny it keep a leafnode out of JetStream, with both servers.
const REPLICATION_SUBJECT: &[u8] = b"$NRG.AE._meta_";

/// By so much the messages of a leafnode that extends JetStream may exceed `max_payload`. A stream adds headers to what a client has
/// published, such as its subject in the response to a direct get, and that must not close the connection.
pub(super) const ADDED_HEADER_BYTES_MAX: usize = 8 << 10;

const SEPARATE: &str = "give the two sides different domains, or remove the remote for the system account";

/// Adds to the cause of a conflict what follows from it.
pub(super) fn conflict(cause: &str) -> String {
    format!(
        "{cause}. Until then, each side has its own JetStream, and streams with the same subjects on both sides both store a message"
    )
}

/// What both sides of a leafnode connection log if one of them is a nats-server.
pub(super) fn mixed_error(domain: &str) -> String {
    format!(
        "JetStream cannot be extended between nats-rs and nats-server, which share the system account and the domain {domain:?}; run a current nats-rs on both sides, or {SEPARATE}"
    )
}

/// What the JetStream of a leafnode has to do with that of its hub.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Sharing {
    /// Each side has its own, if any.
    #[default]
    Separate,
    /// The leafnode has none, and its clients use that of the hub.
    Requests,
    /// The leafnode is a member of the hub's meta group, or is to become one.
    Extended,
}

impl Sharing {
    /// What the configuration of this leafnode and the first INFO of a hub call for.
    pub(super) fn with_hub(options: &Options, hub: &PeerInfo) -> Self {
        let is_named = is_named(options);
        // A server without JetStream may forward the frames to one that has it.
        let has_jetstream = hub.jetstream || hub.frames > 0 || hub.shares_jetstream;
        if !has_domain(options, &hub.domain) || options.system_remotes().next().is_none() {
            Self::Separate
        } else if !options.jetstream.is_enabled {
            if is_named { Self::Requests } else { Self::Separate }
        } else if is_named || has_jetstream && options.has_clustered_jetstream() {
            Self::Extended
        } else {
            Self::Separate
        }
    }

    /// What this hub grants a leafnode.
    pub(super) fn with_leafnode(options: &Options, connect: &PeerConnect) -> Self {
        // A server without JetStream forwards the frames to its cluster.
        let forwards = !options.jetstream.is_enabled && options.cluster.listen.port.is_some();
        if !connect.shares_jetstream || !has_domain(options, &connect.domain) {
            Self::Separate
        } else if !connect.jetstream {
            Self::Requests
        } else if options.has_clustered_jetstream() || forwards {
            Self::Extended
        } else {
            Self::Separate
        }
    }

    /// Checks the names that the two sides have for an account other than the system account.
    ///
    /// # Errors
    /// The sides have one JetStream, and the names differ.
    pub(super) fn check_names(self, on_leafnode: &str, on_hub: &str) -> Handled {
        if self != Self::Extended || on_leafnode == on_hub {
            return Ok(());
        }
        let renamed = MissingLogin::Renamed { account: on_leafnode.to_owned(), on_hub: on_hub.to_owned() };
        Err(Failure::sent(ClosedReason::ProtocolViolation, renamed))
    }
}

/// Whether the configuration says that this server belongs to a JetStream, also if it runs none.
pub(super) fn is_named(options: &Options) -> bool {
    options.jetstream.domain.as_ref().is_some_and(|domain| !domain.is_empty()) || options.will_extend()
}

/// Whether this server has a domain, which may be empty. `default_js_domain` with an empty one rules an extension out.
fn has_domain(options: &Options, domain: &str) -> bool {
    options.jetstream.domain.as_deref().unwrap_or_default() == domain
        && !options.accounts.default_js_domains.values().any(String::is_empty)
}

/// Whether the user of a leafnode in the system account may take part in replication.
pub(super) fn may_replicate(user: &Permissions) -> bool {
    user.may_publish(REPLICATION_SUBJECT) && user.may_deliver(REPLICATION_SUBJECT, None)
}

/// Whether a leafnode in the system account is a nats-server that expects to share the JetStream of this hub.
pub(super) fn is_mixed(options: &Options, connect: &PeerConnect) -> bool {
    let expects = !connect.domain.is_empty() || connect.jetstream && options.has_clustered_jetstream();
    connect.implementation.is_empty() && expects && has_domain(options, &connect.domain)
}

/// Whether this is the remote that carries the replication.
pub(super) fn is_system_remote(options: &Options, remote: &RemoteLeafOptions) -> bool {
    options.system_remotes().any(|system| system.is_same_remote(remote))
}

/// Returns which accounts have logged in to the hub that a solicited connection leads to; `None` unless it is that of the system
/// account, and the hub has agreed to have one JetStream.
pub(super) fn account_logins(wire: &Wire) -> Option<AccountLogins> {
    let dial = wire.dial.as_ref()?;
    wire.peering.read(|topology| topology.account_logins(dial.target))
}

/// Records whether the remote of the system account leads to a hub whose JetStream this server extends, or is meant to and cannot.
///
/// # Errors
/// This server is a member, and another server of the hub may relay for it although this one does not.
pub(super) fn review(wire: &Wire, remote: &RemoteLeafOptions, hub: &PeerInfo) -> Handled {
    let Some(dial) = &wire.dial else { return Ok(()) };
    let options = &*wire.settings.options;
    let is_extended = Sharing::with_hub(options, hub) == Sharing::Extended;
    // Only the response to the login shows what the hub grants.
    if !is_system_remote(options, remote) || is_extended && !hub.connect_info {
        return Ok(());
    }
    let state = wire.published.hub_state.get();
    // A login that is still to come is no conflict: with streams of its own, the leafnode could not join afterwards.
    let refusal = || {
        let missing = account_logins(wire)?.missing.filter(MissingLogin::is_refusal)?;
        Some(missing.to_string())
    };
    let cause = match &state {
        HubState::Member => None,
        // It may turn out to be a member, on which a refusal only concerns its account.
        HubState::Unknown => obstacle(options, hub),
        HubState::Unrelated => obstacle(options, hub).or_else(refusal),
        HubState::Conflict(cause) => obstacle(options, hub).or_else(refusal).or_else(|| Some(cause.clone())),
    };
    let finding = HubFinding { is_extended, conflict: cause.filter(|_| is_extended).as_deref().map(conflict) };
    wire.peering.change(|topology| topology.set_hub_finding(dial.target, finding));
    let has_choice = remote.urls.len() > 1 || hub.leafnode_urls.as_ref().is_some_and(|urls| urls.len() > 1);
    if state == HubState::Member && is_extended && !hub.jetstream && !hub.shares_jetstream && has_choice {
        return Err(Failure::violation(format!(
            "The hub's server {:?} has no JetStream, and does not relay the replication of this leafnode; trying another one",
            hub.server_name
        )));
    }
    Ok(())
}

/// Why the handshake of the system account shows that this server cannot extend the JetStream of a hub, with the remedy.
fn obstacle(options: &Options, hub: &PeerInfo) -> Option<String> {
    let (cause, remedy) = if hub.implementation.is_empty() {
        return Some(mixed_error(&hub.domain));
    } else if !options.has_clustered_jetstream() {
        ("the leafnode is a single server", "set \"extension_hint: will_extend\" on the leafnode")
    } else if hub.frames == 0 {
        ("the hub is a single server, or has no JetStream", "make the hub a JetStream cluster")
    } else if hub.shares_jetstream {
        return None;
    } else if hub.acc_is_sys {
        (
            "the hub does not admit the user to replication",
            "allow the user \"$NRG.>\", and remove empty values of default_js_domain",
        )
    } else {
        ("the remote for the system account logs in to another account", "use a user of the hub's system account")
    };
    let domain = &hub.domain;
    Some(format!(
        "The leafnode has the JetStream domain of its hub ({domain:?}) and shares its system account, but cannot extend its JetStream: {cause}; {remedy}, or {SEPARATE}"
    ))
}
