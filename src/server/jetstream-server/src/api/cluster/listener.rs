//! What the API does about the events of the cluster.

use std::sync::Arc;

use bytes::Bytes;
use jetstream_api::json;
use jetstream_api::recovery::MetaUpgradeRequest;
use level::Level;
use raft_group::ServerId;
use server_core::{Arrival, Batch, InternalMessage, OtherReceivers};

use super::routing::route_again;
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

    fn request_upgrade(&self, level: Level, batch: &mut Batch) {
        let Some(account) = self.published.view().system_account.clone() else { return };
        let request = InternalMessage {
            subject: "$JS.API.META.UPGRADE".to_owned(),
            reply: String::new(),
            headers: Vec::new(),
            payload: json::encode(&MetaUpgradeRequest { level: level.0.into() }),
            account,
            from: None,
            others: OtherReceivers::None,
            arrival: Arrival::First,
        };
        tracing::info!("JetStream cluster requests format level {level} from its meta leader");
        route_again(self, None, batch, &request);
    }

    fn handle_removal(&self, batch: &mut Batch) {
        advisories::announce_removal(self, batch);
    }

    fn handle_servers_changed(&self) {
        survey::schedule_review(self);
        pulls::schedule_review(self);
        balancing::schedule_review(self);
    }

    fn handle_control(&self, from: ServerId, control: Bytes) {
        survey::handle_control(self, from, control);
    }
}
