//! How long the clients of a server that starts wait for its streams with one replica.
//!
//! Such a stream has no subscription until it is open, so the server would drop what a client publishes to it. But it opens only when
//! the metadata assigns it to this server, which first gives the others a moment to show that they have newer metadata. So the ports
//! for servers open first, and those for clients after the first round of the reconciler.
//!
//! Clients have no wait of their own. Each of these ends as soon as the streams can open, and only its limit lets clients in earlier:
//!
//! | The streams wait for | at most | Otherwise |
//! |---|---|---|
//! | the first server heartbeat of each route | 1 s | nothing shows that the disk is an old image, or its metadata outdated |
//! | newer metadata that another server has announced | 5 s | a stream that was deleted meanwhile would acknowledge messages |
//! | an existing meta leader, if the metadata on disk is unconfirmed or untrusted | 5 s | the server could undo its earlier work |
//! | the JWT of an account that is not loaded | 3 s | the stream has no account to subscribe in |
//!
//! Clients wait for no election and no format level.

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
        let mut names: Vec<_> = without_account.map(|(name, _)| name.clone()).collect();
        drop(core);
        let metadata = self.metadata();
        names.retain(|(account, stream)| metadata.find(account, stream).is_some_and(|record| record.is_standalone));
        let is_loading = context.settings().has_resolver && self.reconciler.is_loading(now);
        // The caller also applies new accounts, so one that is loaded and has no JetStream will not get it.
        let view = context.published.view();
        names.iter().any(|(account, _)| has_account(account) || (is_loading && !view.accounts.contains_key(&**account)))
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
