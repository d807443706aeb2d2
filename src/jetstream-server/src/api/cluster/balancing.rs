//! Runs the [`Balancer`](jetstream_node::Balancer) on the API threads.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream_node::LedGroup;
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
    let (balancer, drained) = &mut *context.balancer.lock();
    context.has_balance_review.store(false, Ordering::SeqCst);
    let (node, now) = (cluster.node(), context.clock.mono());
    let servers: Vec<_> = node.servers().into_iter().chain(node.server(node.id())).collect();
    let willing = servers.iter().filter(|it| node.is_live(it.id) && !it.avoids_leadership);
    let metadata = cluster.metadata();
    // A server with a new disk has a new ID. It has returned when the metadata gives it the replicas of the old one.
    let (replacing, willing): (Vec<&_>, Vec<&_>) =
        willing.partition(|it| metadata.servers().any(|old| old.id != it.id && old.info.name == it.name));
    let willing: BTreeMap<_, _> = willing.iter().map(|it| (it.id, it.incarnation)).collect();
    let has_replicas = |server| metadata.streams().any(|it| !it.is_standalone && it.assignment.wants(server));
    balancer.handle_servers(&willing, |server| drained.contains(&server), has_replicas, (now, cluster.balance_delay()));
    *drained = servers.iter().filter(|it| it.is_draining).map(|it| it.id).collect();
    if balancer.next_deadline().is_some_and(|due| due <= now) {
        let groups = metadata.streams().filter_map(|record| {
            Some(LedGroup { stream: record.id, leader: node.leader_of(record.id)?, voters: &record.assignment.voters })
        });
        balancer.run((node.id(), now), &groups.collect::<Vec<_>>(), |stream, to| {
            cluster.owner(stream).and_then(|it| it.command(batch, |runner, shell| runner.yield_to(to, shell)))
                == Some(true)
        });
    }
    if balancer.next_deadline().is_some() || !replacing.is_empty() {
        schedule_review(&context);
    }
}
