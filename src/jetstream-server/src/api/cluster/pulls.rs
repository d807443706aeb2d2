//! Ends the pull requests that were lost with a leader, so that their clients pull again.
//!
//! The server that relays a request remembers it in [`OpenPulls`](crate::open_pulls::OpenPulls). If the leader's server goes
//! offline or restarts, it sends `409 Leadership Change` as soon as the stream has another leader. Sent earlier, the status would
//! only earn the client "no responders". A leader that steps down sends the status itself.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream_api::Nanos;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb};
use jetstream_api::pull::decode_next;
use jetstream_node::{ClusterView, visible};
use raft_group::{ServerId, StreamId};
use server_core::{Batch, InternalDelivery};

use crate::account::JsAccount;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::cluster::Cluster;
use crate::open_pulls::{Holder, Pull, Puller};

const STATUS: &[u8] = b"NATS/1.0 409 Leadership Change\r\n\r\n";

/// The interval in which lost requests look for a leader.
const REVIEW_PAUSE: Duration = Duration::from_millis(50);

/// How long a request is remembered if it expires later, or never.
const AGE_MAX: Duration = Duration::from_hours(1);

/// How long a status waits for interest in its reply subject. A leafnode of the lost server must first connect to another one.
const INTEREST_WAIT_MAX: Duration = Duration::from_secs(10);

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
    let (Ok(request), Some(from)) = (decode_next(message.payload), message.from) else { return };
    let waits = match holder {
        Some(_) => !request.no_wait || request.expires > Nanos::ZERO,
        // A client that expects heartbeats continues to wait for them after "no responders".
        None => request.idle_heartbeat > Nanos::ZERO,
    };
    let Some(stream) = visible(&cluster.metadata(), account.name(), stream).map(|record| record.id) else { return };
    if !waits || message.reply.is_empty() {
        return;
    }
    let (now, span) = (context.clock.mono(), request.expires.positive().map_or(AGE_MAX, |span| span.min(AGE_MAX)));
    let subject_hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(message.subject);
    let puller = Puller { connection: from.id.0, is_peer: from.kind.peer_index().is_some(), subject_hash };
    let pull = Pull { stream, reply: message.reply.into(), holder, until: now + span };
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
        end_lost(api, cluster, &account, &mut lost, batch);
        if !lost.is_empty() {
            account.open_pulls.lock().keep_lost(lost);
            schedule_review(&context);
        }
    }
}

/// Sends the status to the requests whose streams have a new leader, and leaves those in `lost` that still wait.
fn end_lost(api: &Api, cluster: &Cluster, account: &JsAccount, lost: &mut Vec<Pull>, batch: &mut Batch) {
    let (metadata, now) = (cluster.metadata(), batch.now.mono);
    let mut leaders: BTreeMap<StreamId, Option<Holder>> = BTreeMap::new();
    let mut ended = BTreeSet::new();
    lost.retain_mut(|pull| {
        let Some(record) = metadata.stream(pull.stream).filter(|_| now < pull.until) else { return false };
        let leader = *leaders.entry(record.id).or_insert_with(|| process_of(cluster, cluster.leader_of(record)?));
        // A leader that was only silent for a while still has the request.
        if leader.is_none() || leader == pull.holder {
            return true;
        }
        if !account.state().has_receiver(&pull.reply) {
            pull.until = pull.until.min(now + INTEREST_WAIT_MAX);
            return true;
        }
        ended.insert(std::mem::take(&mut pull.reply));
        false
    });
    for reply in ended {
        api.publish(batch, account.state(), (&reply, b""), STATUS, b"");
    }
}

/// The present process of a live server.
fn process_of(cluster: &Cluster, server: ServerId) -> Option<Holder> {
    let state = cluster.node().server(server).filter(|_| cluster.is_live(server))?;
    Some((server, state.incarnation))
}
