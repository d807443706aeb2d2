//! Whether a leafnode and its hub have one JetStream.
//!
//! They are meant to if they have the same domain and share the system account. The leafnode then joins the hub's meta group,
//! and replicates inside the connection of the system account. A leafnode without JetStream only sends its requests to the hub.
//!
//! If they are meant to and cannot, two JetStreams would run under one name: both would store each message and respond to each
//! publisher. So the leafnode stays disconnected from that hub in all accounts, and keeps checking whether the cause remains.

use std::time::Duration;

use account::Permissions;
use options::{LEAFNODE_PORT, Options, RemoteLeafOptions};
use protocol::{ClosedReason, PeerConnect, PeerInfo};
use server_core::HubState;

use crate::topology::{DomainConflict, HubFinding};
use crate::wire::{Failure, Handled, Wire};

/// The delay before the hub is checked again.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A subject on which nats-servers replicate. Permissions that deny it keep a leafnode out of JetStream, with both servers.
const REPLICATION_SUBJECT: &[u8] = b"$NRG.AE._meta_";

/// By so much the messages of a leafnode that extends JetStream may exceed `max_payload`. A stream adds headers to what a client has
/// published, such as its subject in the response to a direct get, and that must not close the connection.
pub(super) const ADDED_HEADER_BYTES_MAX: usize = 8 << 10;

const SEPARATE: &str = "give the two sides different domains, or remove the remote for the system account";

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
        let is_named = !hub.domain.is_empty() || options.will_extend();
        if !has_domain(options, &hub.domain) || options.system_remotes().next().is_none() {
            Self::Separate
        } else if !options.jetstream.is_enabled {
            if is_named { Self::Requests } else { Self::Separate }
        } else if is_named || hub.jetstream && options.has_clustered_jetstream() {
            Self::Extended
        } else {
            Self::Separate
        }
    }

    /// What this hub grants a leafnode.
    pub(super) fn with_leafnode(options: &Options, connect: &PeerConnect) -> Self {
        if !connect.shares_jetstream || !has_domain(options, &connect.domain) {
            Self::Separate
        } else if !connect.jetstream {
            Self::Requests
        } else if options.has_clustered_jetstream() || !options.jetstream.is_enabled {
            Self::Extended
        } else {
            Self::Separate
        }
    }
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

/// Checks that a remote does not lead to a hub whose JetStream this server is meant to extend, and cannot.
///
/// The remote of the system account is judged only after its login, so that the hub logs the error too.
pub(super) fn check(wire: &Wire, remote: &RemoteLeafOptions, hub: &PeerInfo) -> Handled {
    let (Some(dial), options) = (&wire.dial, &*wire.settings.options) else { return Ok(()) };
    let (is_system, is_extended) =
        (is_system_remote(options, remote), Sharing::with_hub(options, hub) == Sharing::Extended);
    let name = [&hub.cluster, &hub.server_name, &hub.server_id].into_iter().find(|name| !name.is_empty());
    let name = name.cloned().unwrap_or_default();
    let state = wire.published.hub_state.get();
    let cause =
        (is_extended && shares_system_account(options, remote)).then(|| obstacle(options, hub, is_system, &state));
    let cause = cause.flatten();
    if is_system && is_extended && !hub.connect_info {
        return Ok(());
    }
    // The system account stays connected, so that this server learns when the cause has ended.
    let (stays, mut text) = (is_system && cause.is_none(), cause);
    if let (HubState::Conflict(conflict), true) = (state, is_extended) {
        text.get_or_insert(conflict);
    }
    let conflict = text.map(|text| DomainConflict { text, hub: name.clone() });
    let found = wire.peering.change(|topology| {
        topology.set_hub_finding(dial.target, HubFinding { is_extended, conflict });
        topology.domain_conflict_with(&name).filter(|_| is_extended && !stays)
    });
    if let Some(text) = found {
        let sent = if is_system { text.clone() } else { String::new() };
        return Err(Failure { sent, ..Failure::logged(ClosedReason::ProtocolViolation, text) }.retry_after(RETRY_DELAY));
    }
    if is_system && is_extended && !hub.jetstream {
        return Err(Failure::violation(format!(
            "The hub's server {:?} has no JetStream, and cannot relay the replication of this leafnode; give the remote for the system account the URLs of servers with JetStream",
            hub.server_name
        )));
    }
    Ok(())
}

/// Why this server cannot extend the JetStream of a hub, with the remedy.
fn obstacle(options: &Options, hub: &PeerInfo, is_system: bool, state: &HubState) -> Option<String> {
    let (cause, remedy) = if hub.implementation.is_empty() {
        return Some(mixed_error(&hub.domain));
    } else if !options.has_clustered_jetstream() {
        ("the leafnode is a single server", "set \"extension_hint: will_extend\" on the leafnode")
    } else if !hub.jetstream {
        return None;
    } else if hub.frames == 0 {
        ("the hub is a single server, or has an older build", "make the hub a cluster of current builds")
    } else if !is_system || !hub.connect_info || hub.shares_jetstream || *state == HubState::Member {
        return None;
    } else if hub.acc_is_sys {
        (
            "the hub does not admit the user to replication",
            "allow it \"$NRG.>\", and remove empty values of default_js_domain",
        )
    } else {
        ("the remote for the system account logs in to another account", "use a user of the hub's system account")
    };
    let domain = &hub.domain;
    Some(format!(
        "The leafnode has the JetStream domain of its hub ({domain:?}) and shares its system account, but cannot extend its JetStream: {cause}; {remedy}, or {SEPARATE}"
    ))
}

/// Whether the system account has a remote with a URL of `remote`. The other accounts then do not connect before it does.
fn shares_system_account(options: &Options, remote: &RemoteLeafOptions) -> bool {
    let port = |url: &options::ServerUrl| (url.host.to_ascii_lowercase(), url.port.unwrap_or(LEAFNODE_PORT));
    let mut urls = options.system_remotes().flat_map(|other| &other.urls);
    urls.any(|url| remote.urls.iter().any(|own| port(own) == port(url)))
}
