//! What the API does about the events of the cluster.

use std::sync::Arc;

use bytes::Bytes;
use raft_group::ServerId;
use server_core::Batch;

use super::{advisories, balancing, pulls, survey};
use crate::api::context::ApiContext;
use crate::cluster::ClusterListener;
use crate::stream_owner::StreamOwner;

impl ClusterListener for ApiContext {
    fn handle_leading(&self, owner: &Arc<StreamOwner>) {
        advisories::announce_leader(self, owner);
    }

    fn handle_lost_quorum(&self, owner: &Arc<StreamOwner>) {
        advisories::announce_lost_quorum(self, owner);
    }

    fn handle_meta_leading(&self) {
        advisories::announce_meta_leader(self);
    }

    fn handle_meta_rescue(&self, quorum: u64) {
        advisories::announce_meta_rescue(self, quorum);
    }

    fn handle_removal(&self, batch: &mut Batch) {
        advisories::announce_removal(self, batch);
    }

    fn handle_servers_changed(&self) {
        pulls::schedule_review(self);
        balancing::schedule_review(self);
    }

    fn handle_control(&self, from: ServerId, control: Bytes) {
        survey::handle_control(self, from, control);
    }
}
