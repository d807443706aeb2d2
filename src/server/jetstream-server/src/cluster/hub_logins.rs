//! Whether the name of an account means the same tenant on this leafnode and on the hub whose JetStream it extends.
//!
//! Only a login of the account at the hub shows that. The accounts share one link and one cluster metadata, so a missing login must
//! not end the link. Instead, each way across it asks [`Cluster::has_hub_login`]:
//!
//! | crossing | where | without a login |
//! |---|---|---|
//! | a request to the hub | `routing::route` | error 10008 after a wait |
//! | a request from the hub, or a response | `take_carried` | the same; a response is dropped |
//! | a survey of streams, counters or deleted streams | `examine` | left out |
//! | the streams of a server that joins | `Meta::name_own_streams` | it waits |
//! | a stream that is placed or moved here | `Reconciliation` | error 10035, or the move waits |
//! | a stream that was here before | `Reconciliation` | it serves, and is neither moved, deleted nor offered |
//! | a change of such a stream on the hub | `Routing::responder`, by `withheld` in server heartbeats | error 10008 |

use raft_group::LinkKind;

use super::Cluster;
use crate::context::JetStreamContext;

impl Cluster {
    /// Whether an account has logged in to the hub, or needs no login. `link` is the way of the message that is at stake, or
    /// [`LinkKind::Direct`] for a question about the streams of this server.
    pub(crate) fn has_hub_login(&self, context: &JetStreamContext, account: &str, link: LinkKind) -> bool {
        let metadata = self.metadata();
        let is_member = metadata.is_leafnode(self.node.id());
        if !is_member && link != LinkKind::Hub {
            return true;
        }
        // The names of an operator's accounts are keys, which mean the same everywhere.
        if context.settings().has_resolver {
            return true;
        }
        // The link itself is the login of the system account.
        if context.published.view().system_account.as_ref().is_some_and(|system| system.name.as_str() == account) {
            return true;
        }
        // Another installation with the same domain says nothing about the tenants of the hub. A server that is about to join does
        // not know the clusters of the hub yet. It asks again before it offers a stream.
        context.published.hub_state.has_login(account, |cluster| {
            !is_member || metadata.servers().any(|it| !metadata.is_leafnode(it.id) && it.info.cluster == cluster)
        })
    }
}
