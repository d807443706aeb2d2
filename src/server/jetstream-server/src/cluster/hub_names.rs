//! Whether the name of an account may cross the link between this leafnode and the hub whose JetStream it extends.
//!
//! [`Cluster::name_on_hub`] decides, and every crossing asks it:
//!
//! | crossing | where | `Unknown` | `Other` |
//! |---|---|---|---|
//! | a request to the hub | `routing::route` | 10008 after a wait | 10008; clients use the account's own connection |
//! | a request from the hub | `take_carried` | 10008 after a wait | 10008 |
//! | a response from the hub | `take_carried` | dropped after a wait | dropped |
//! | a survey of streams, counters or deleted streams | `examine` | left out | left out |
//! | a notice of an erasure or an undeletion | `take_control` | applied if its time matches | dropped |
//! | the streams of a server that joins | `Meta::name_own_streams` | it waits | it keeps its own JetStream |
//! | a later offer of files | `Reconciliation` | it waits | an orphan |
//! | a stream that is placed or moved here | `Reconciliation` | 10035, or the move waits | the same |
//! | a stream that was here before | `Reconciliation` | it serves, but is neither moved nor deleted | it stops, and keeps its files |
//! | a change of such a stream on the hub | `Routing::responder`, by [`HubNames::withheld`] | 10008 | 10008 |
//! | a user's request for the connections, statistics or events of the account | the rules of the system account's connection | dropped | dropped |

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::HubName;
use jetstream_meta::ClusterMetadata;
use raft_group::LinkKind;
use server_core::{AccountRemotes, AccountState, HubLogins};

use super::Cluster;
use crate::account::JsAccounts;
use crate::context::JetStreamContext;

impl Cluster {
    /// Returns the name that the hub has for an account of this server. `link` is the way of the message that is at stake;
    /// [`LinkKind::Direct`] for a question about this server's streams.
    pub(crate) fn name_on_hub(&self, context: &JetStreamContext, account: &str, link: LinkKind) -> HubName {
        let metadata = self.metadata.load();
        let own = self.node.id();
        let is_leafnode = metadata.is_leafnode(own);
        // Only the metadata can show that this server is not a leafnode, and a new server has none.
        if !is_leafnode && metadata.server(own).is_some() && link != LinkKind::Hub {
            return HubName::Same;
        }
        let view = context.published.view();
        let system = view.system_account.as_ref();
        if system.is_some_and(|system| system.name.as_str() == account) {
            return HubName::Same;
        }
        // This server does not have the metadata of the hub yet, which says where the hub's clusters are.
        if !is_leafnode && link == LinkKind::Hub {
            return HubName::Unknown;
        }
        let settings = context.settings();
        let no_remotes = AccountRemotes::default();
        let remotes = settings.remotes.get(account).unwrap_or(&no_remotes);
        let no_logins = HubLogins::default();
        let logins = view.accounts.get(account).map_or(&no_logins, |entry| &entry.state.hub_logins);
        if is_leafnode {
            return logins.name(remotes, |name| hub_clusters(&metadata).any(|cluster| cluster == name));
        }
        // A server that is about to join knows only the cluster that relays for it. It asks again before it offers a stream.
        let clusters = system.map(|system| system.hub_logins.extended_clusters()).unwrap_or_default();
        logins.name(remotes, |name| clusters.iter().any(|cluster| cluster == name))
    }

    /// Keeps logins to another account of the hub out, so that a stream may start if [`Self::name_on_hub`] allows it afterwards.
    ///
    /// The caller holds the lock of reconciliations. An account that has another name already is left alone: no stream starts in it,
    /// and the other tenant could keep its remote out by placing streams here.
    pub(super) fn reserve_account(&self, context: &JetStreamContext, account: &AccountState) {
        debug_assert!(self.reconciler.is_reconciling(), "a review could release the account before its stream starts");
        let metadata = self.metadata.load();
        if metadata.is_leafnode(self.node.id())
            && self.name_on_hub(context, account.name.as_str(), LinkKind::Direct) != HubName::Other
        {
            let clusters: BTreeSet<_> = hub_clusters(&metadata).collect();
            account.hub_logins.reserve(clusters.into_iter().map(str::to_owned).collect());
        }
    }
}

/// Returns the cluster of each server of the hub.
fn hub_clusters(metadata: &ClusterMetadata) -> impl Iterator<Item = &str> {
    metadata.servers().filter(|server| !metadata.is_leafnode(server.id)).map(|server| server.info.cluster.as_str())
}

/// The names as the reconciler's thread has last seen them. Empty unless this server is a leafnode.
#[derive(Debug, Default)]
pub(super) struct HubNames {
    names: BTreeMap<String, HubName>,
    /// The accounts that have streams on this server by the metadata, and whose name is not the same. Server heartbeats carry them.
    pub(super) withheld: BTreeSet<String>,
}

impl HubNames {
    /// Logs the names that have changed, has their streams reconciled, and releases the accounts without streams.
    ///
    /// The caller holds the lock of reconciliations, so no stream is starting.
    pub(super) fn review(&mut self, cluster: &Cluster, context: &JetStreamContext, accounts: &JsAccounts) {
        debug_assert!(cluster.reconciler.is_reconciling(), "a stream could start in an account that is released");
        let metadata = cluster.metadata();
        let own = cluster.node.id();
        self.withheld.clear();
        if !metadata.is_leafnode(own) {
            // It may have separated from its hub.
            context.published.hub_state.set_shared_accounts(BTreeMap::new());
            for account in std::mem::take(&mut self.names).keys().filter_map(|name| accounts.get(name)) {
                account.state().hub_logins.release();
            }
            return;
        }
        let settings = context.settings();
        let is_shared = |name: &str| cluster.name_on_hub(context, name, LinkKind::Direct) == HubName::Same;
        let shared = settings.remotes.keys().map(|name| (name.clone(), is_shared(name)));
        context.published.hub_state.set_shared_accounts(shared.collect());
        let mut without_remote = Vec::new();
        self.names.retain(|name, _| accounts.contains_key(name));
        for (name, account) in accounts {
            let on_hub = cluster.name_on_hub(context, name, LinkKind::Direct);
            let has_streams = account.stream_count() > 0;
            if !has_streams {
                account.state().hub_logins.release();
            }
            let is_here = || metadata.streams_of(name).any(|it| it.assignment.servers_with_data.contains(&own));
            if on_hub != HubName::Same && is_here() {
                self.withheld.insert(name.clone());
            }
            let before = self.names.get(name).copied();
            // The name may have been the same for a moment since the last review, and a stream may have started then.
            if before.is_some_and(|it| it != on_hub) || (on_hub == HubName::Other && has_streams) {
                cluster.open_account(name);
            }
            if before == Some(on_hub) {
                continue;
            }
            self.names.insert(name.clone(), on_hub);
            if let Some(obstacle) = on_hub.obstacle() {
                tracing::warn!("JetStream shares no streams with the hub's account '{name}', because {obstacle}");
            } else if before.is_some() {
                tracing::info!("JetStream shares its streams with the hub's account '{name}'");
            } else if !settings.remotes.contains_key(name) && !settings.has_resolver {
                without_remote.push(name.as_str());
            }
        }
        if !without_remote.is_empty() {
            tracing::info!("{}", options::describe_accounts_without_remote(&without_remote));
        }
    }
}
