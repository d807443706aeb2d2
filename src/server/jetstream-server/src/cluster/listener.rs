//! [`ClusterListener`]: how the cluster reaches the API, which lies above it.

use std::sync::Arc;

use bytes::Bytes;
use level::Level;
use raft_group::ServerId;
use server_core::Batch;

use crate::stream_owner::StreamOwner;

/// Receives the events for advisories, and the requests of other servers. No method may wait.
pub(crate) trait ClusterListener: Send + Sync {
    /// This server has begun to lead a stream.
    fn handle_leading(&self, owner: &Arc<StreamOwner>);

    /// This server cannot reach a quorum of a stream's replicas.
    fn handle_lost_quorum(&self, owner: &Arc<StreamOwner>);

    /// This server has begun to lead the meta group.
    fn handle_meta_leading(&self);

    /// The meta group has lost its quorum of so many voters, and continues with this server's metadata.
    fn handle_meta_rescue(&self, quorum: u64);

    /// The meta leader has to raise the cluster to this level.
    fn request_upgrade(&self, level: Level, batch: &mut Batch);

    /// The cluster has removed this server. JetStream stops next.
    fn handle_removal(&self, batch: &mut Batch);

    /// Another server has connected, gone offline or restarted.
    fn handle_servers_changed(&self);

    /// Another server has sent a control message.
    fn handle_control(&self, from: ServerId, control: Bytes);
}
