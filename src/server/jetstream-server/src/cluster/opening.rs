//! How long the clients of a server that starts wait for its streams with one replica.
//!
//! Such a stream has no subscription until it is open, so the server would drop what a client publishes to it. But it opens only when
//! the metadata assigns it to this server, which first gives the others a moment to show that they have newer metadata. So the ports
//! for servers open first, and those for clients after the first round of the reconciler.
//!
//! No absent server or leader keeps clients out. The metadata on disk is enough, unless a crash has left its last change unconfirmed
//! or the log is untrusted. Clients then wait only if the meta group has a leader already.

use std::time::Duration;

use jetstream_api::read_stored_stream;
use jetstream_node::Idle;
use raft_group::{HealthProblem, StreamId};
use store::StoreDirectory;

use super::Cluster;
use crate::context::JetStreamContext;

/// How long a meta leader may take to confirm or replace the metadata on disk.
const METADATA_WAIT_MAX: Duration = Duration::from_secs(5);

impl Cluster {
    /// Whether clients still wait. `has_account` says whether an account has JetStream here.
    pub(crate) fn is_opening_streams(&self, context: &JetStreamContext, has_account: impl Fn(&str) -> bool) -> bool {
        if self.has_standalone_files.get() != Some(&true) {
            return false;
        }
        // No stream starts after these failures.
        if self.meta_failure().is_some() || matches!(self.node.health_problem(), Some(HealthProblem::LogFailed(_))) {
            return false;
        }
        let now = context.clock.mono();
        // Read before the core, which has the metadata on disk by the time that this is set.
        let Some(read_at) = self.meta.read_at() else { return true };
        let core = self.reconciler.core();
        if !core.has_metadata() {
            drop(core);
            return self.node.leader_of(StreamId::META).is_some() && now < read_at + METADATA_WAIT_MAX;
        }
        if !core.has_started() {
            return true;
        }
        // In operator mode, the first round only has the accounts loaded.
        let without_account = core.idle().iter().filter(|(_, idle)| **idle == Idle::WithoutAccount);
        let accounts: Vec<_> = without_account.map(|((account, _), _)| account.clone()).collect();
        drop(core);
        let may_be_loaded = context.settings().has_resolver && self.reconciler.is_loading(now);
        accounts.iter().any(|account| may_be_loaded || has_account(account))
    }
}

/// Whether the store has a stream with one replica. Clients need not wait for replicas, whose leaders are on other servers.
pub(super) fn has_standalone_files(directory: &StoreDirectory) -> bool {
    // The reconciler reports what cannot be read.
    let accounts = directory.accounts().unwrap_or_default();
    let streams = accounts.iter().flat_map(|account| directory.streams(account).unwrap_or_default());
    let mut stored = streams.filter_map(|found| read_stored_stream(&found.meta.ok()?).ok());
    stored.any(|stream| stream.config.num_replicas <= 1)
}
