//! Runs the [`Balancer`](jetstream_node::Balancer) on the API threads.

use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream_node::KnownServer;
use server_core::Batch;

use crate::api::call::Api;
use crate::api::context::ApiContext;

/// The interval of reviews while the balancer waits for a round.
const REVIEW_PAUSE: Duration = Duration::from_millis(50);

/// Has an API thread look at the servers soon. Never waits.
pub(super) fn schedule_review(context: &ApiContext) {
    if !context.has_balance_review.swap(true, Ordering::SeqCst) {
        context.requests.complete_after(REVIEW_PAUSE, |api, batch| review(api, batch));
    }
}

fn review(api: &Api, batch: &mut Batch) {
    let (context, Some(cluster)) = (api.context(), api.cluster()) else { return };
    let mut balancer = context.balancer.lock();
    context.has_balance_review.store(false, Ordering::SeqCst);
    let node = cluster.node();
    let states: Vec<_> = node.servers().into_iter().chain(node.server(node.id())).collect();
    let servers = states.iter().map(|state| KnownServer::of(state, node.is_live(state.id)));
    let begin = |stream, to| {
        cluster.owner(stream).and_then(|it| it.command(batch, |runner, shell| runner.yield_to(to, shell))) == Some(true)
    };
    let own = (node.id(), context.clock.mono(), cluster.balance_delay());
    let servers = servers.collect::<Vec<_>>();
    if balancer.review(own, (&servers, &cluster.metadata()), |stream| node.leader_of(stream), begin) {
        schedule_review(&context);
    }
}
