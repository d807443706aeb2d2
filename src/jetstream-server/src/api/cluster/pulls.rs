//! Ends the pull requests that were lost with a leader, so that their clients pull again.
//!
//! The server that relays a request remembers it in [`OpenPulls`](jetstream_node::OpenPulls). If the leader's server goes
//! offline or restarts, it sends `409 Leadership Change` as soon as the stream has another leader. Sent earlier, the status would
//! only earn the client "no responders". A leader that steps down sends the status itself.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb};
use jetstream_node::{ClusterView, Holder, Pull, Puller, end_lost_pulls, visible};
use raft_group::ServerId;
use server_core::{Batch, InternalDelivery};

use crate::account::JsAccount;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::cluster::Cluster;

const STATUS: &[u8] = b"NATS/1.0 409 Leadership Change\r\n\r\n";

/// The interval in which lost requests look for a leader.
const REVIEW_PAUSE: Duration = Duration::from_millis(50);

/// Remembers a message if it is a pull request that may wait. `holder` is where it does; `None` if it has found no leader.
pub(super) fn remember(
    context: &ApiContext,
    account: &JsAccount,
    message: &InternalDelivery<'_>,
    holder: Option<Holder>,
) {
    let request = str::from_utf8(message.subject).ok().and_then(ApiRequest::parse);
    let (Some(ApiRequest::Consumer(ConsumerVerb::MsgNext, stream, _)), Some(cluster)) = (request, context.cluster())
    else {
        return;
    };
    let stream = visible(&cluster.metadata(), account.name(), stream).map(|it| it.id);
    let now = context.clock.mono();
    let pull = stream.and_then(|stream| Pull::read(message.reply, message.payload, stream, holder, now));
    let (Some(pull), Some(from)) = (pull, message.from) else { return };
    let subject_hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(message.subject);
    let puller = Puller { connection: from.id.0, is_peer: from.kind.peer_index().is_some(), subject_hash };
    account.open_pulls.lock().insert(puller, pull, now, |reply| account.state().has_receiver(reply));
    // The review for a server that has just gone offline may have run before the insertion.
    if holder.is_none_or(|(server, _)| !cluster.is_live(server)) {
        schedule_review(context);
    }
}

/// Has an API thread look for lost requests soon. Never waits.
pub(super) fn schedule_review(context: &ApiContext) {
    if !context.has_pull_review.swap(true, Ordering::SeqCst) {
        context.requests.complete_after(REVIEW_PAUSE, |api, batch| review(api, batch));
    }
}

fn review(api: &Api, batch: &mut Batch) {
    let (context, Some(cluster)) = (api.context(), api.cluster()) else { return };
    context.has_pull_review.store(false, Ordering::SeqCst);
    let accounts: Vec<_> = api.accounts().read().values().cloned().collect();
    let running: Vec<_> = cluster.node().servers().iter().filter_map(|server| process_of(cluster, server.id)).collect();
    for account in accounts {
        let mut lost = account.open_pulls.lock().take_lost(|holder| running.contains(&holder));
        let metadata = cluster.metadata();
        let known: (&Cluster, _) = (cluster, &*metadata);
        let state = account.state();
        for reply in
            end_lost_pulls(&mut lost, known, batch.now.mono, |it| process_of(cluster, it), |it| state.has_receiver(it))
        {
            api.publish(batch, state, (&reply, b""), STATUS, b"");
        }
        if !lost.is_empty() {
            account.open_pulls.lock().keep_lost(lost);
            schedule_review(&context);
        }
    }
}

/// The present process of a live server.
fn process_of(cluster: &Cluster, server: ServerId) -> Option<Holder> {
    let state = cluster.node().server(server).filter(|_| cluster.is_live(server))?;
    Some((server, state.incarnation))
}
