//! Leafnodes that are configured to extend the JetStream of their hub.
//!
//! A nats-server that shares the system account and the domain with its hub joins the hub's JetStream. This server would run a
//! second one under the same name: both would store each message and respond to each publisher. So it stays disconnected
//! from that hub in all accounts, and keeps checking whether the hub still has the same domain.

use std::time::Duration;

use options::{LEAFNODE_PORT, Options, RemoteLeafOptions};
use protocol::{ClosedReason, PeerInfo};

use crate::topology::DomainConflict;
use crate::wire::{Failure, Handled, Wire};

/// The delay before the hub is checked again.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// Checks that a remote does not lead to a hub whose JetStream this server is meant to extend.
pub(super) fn check(wire: &Wire, remote: &RemoteLeafOptions, hub: &PeerInfo) -> Handled {
    let Some(dial) = &wire.dial else { return Ok(()) };
    let (options, domain) = (&wire.settings.options, &hub.domain);
    let name = [&hub.cluster, &hub.server_name, &hub.server_id].into_iter().find(|name| !name.is_empty());
    let name = name.cloned().unwrap_or_default();
    let has_own_domain = wire.view.info.jetstream && wire.view.info.domain == *domain && may_extend(options, hub);
    let conflict = (has_own_domain && shares_system_account(wire, remote)).then(|| DomainConflict {
        text: format!(
            "The hub {name:?} has the JetStream domain of this server ({domain:?}) and shares its system account, but extending JetStream over a leafnode connection is not supported yet; give the two sides different domains, or remove the remote for the system account"
        ),
        hub: name.clone(),
    });
    let found = wire.peering.change(|topology| {
        topology.set_domain_conflict(dial.target, conflict);
        topology.domain_conflict_with(&name).filter(|_| has_own_domain)
    });
    found.map_or(Ok(()), |text| Err(Failure::logged(ClosedReason::ProtocolViolation, text).retry_after(RETRY_DELAY)))
}

/// Whether a nats-server would take equal domains as a reason to extend. Without a domain, only one in a cluster does.
fn may_extend(options: &Options, hub: &PeerInfo) -> bool {
    !options.accounts.default_js_domains.values().any(String::is_empty)
        && (!hub.domain.is_empty() || hub.jetstream && options.has_clustered_jetstream())
}

/// Whether the system account has a remote with a URL of `remote`. The other accounts then do not connect before it does.
fn shares_system_account(wire: &Wire, remote: &RemoteLeafOptions) -> bool {
    let Some(system) = &wire.view.system_account else { return false };
    let port = |url: &options::ServerUrl| (url.host.to_ascii_lowercase(), url.port.unwrap_or(LEAFNODE_PORT));
    let remotes = wire.settings.options.leafnodes.remotes.iter();
    let of_system = remotes.filter(|other| !other.is_disabled && other.account.as_ref() == Some(&system.name));
    of_system.flat_map(|other| &other.urls).any(|url| remote.urls.iter().any(|own| port(own) == port(url)))
}
