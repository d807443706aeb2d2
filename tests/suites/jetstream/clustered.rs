//! Conversations with a cluster of three of our servers and with one of three nats-servers.

use std::thread;

use support::{Cluster, Implementation};

use crate::jetstream::{CONFIG, allowed, assert_equal, compare, conversations};

/// Three servers with the accounts and limits of the single one.
pub(crate) fn start(implementation: Implementation) -> Cluster {
    let (before, accounts) = CONFIG.split_once("accounts {").expect("the configuration has accounts");
    let jetstream = before.split_once("domain:").and_then(|(_, rest)| rest.trim_end().strip_suffix('}'));
    let launch = Cluster::launch(implementation, 3).accounts(format!("accounts {{{accounts}"));
    launch.jetstream(format!("domain:{}", jetstream.expect("and a domain"))).start().expect("the cluster starts")
}

/// `TEST_ONLY` may also name conversations of single servers. Their differences include those of timing.
#[test]
fn a_cluster_responds_as_one_of_nats_servers_does() {
    let allowed = allowed();
    let sides = [Implementation::NatsRs, Implementation::NatsServer];
    let clusters = thread::scope(|scope| {
        sides.map(|side| scope.spawn(move || start(side))).map(|started| started.join().expect("the cluster starts"))
    });
    let followers =
        || clusters.each_ref().map(|it| it.server(it.other_than(it.meta_leader().expect("there is a meta leader"))));
    let mut all = conversations("suites/jetstream/clustered");
    if test_size::only().is_some() {
        all.extend(conversations("suites/jetstream/corpus"));
    }
    let mut previous = None;
    assert_equal(all.iter().map(|conversation| compare(followers(), conversation, &mut previous, &allowed)).collect());
}
