//! Random lists of operations, played on our server and on nats-server.
//!
//! After each step, the responses, the stored and republished messages, and the states of the stream and its consumers must
//! be equal. A list that fails is shrunk and printed with its seed, which `TEST_SEED` repeats.
//!
//! Each exemption has a comment that begins with "Listed", and quotes its row in `docs/reference/differences-reference.md`.

mod comparison;
mod generator;
mod list;
mod servers;
mod times;
mod twin;

use std::time::Duration;

use serde_json::json;
use support::Implementation::{NatsRs, NatsServer};

use comparison::Comparison;
use generator::generate;
use list::Operation;
use servers::Servers;

/// How long the states may differ after a step.
const PATIENCE: Duration = Duration::from_secs(60);

/// The same while a list shrinks. The test has failed by then, so only its report depends on this.
const SHRINKING_PATIENCE: Duration = Duration::from_millis(500);
const SHRINKING_TIME_MAX: Duration = Duration::from_secs(120);

#[test]
fn lists_of_even_seeds_have_the_results_of_nats_server() {
    compare_single_servers(0);
}

#[test]
fn lists_of_odd_seeds_have_the_results_of_nats_server() {
    compare_single_servers(1);
}

/// Only a long run includes this test, see `.config/nextest.toml`.
#[test]
fn lists_in_a_cluster_have_the_results_of_a_cluster_of_nats_servers() {
    let comparison = Comparison::new(Servers::cluster(NatsRs), Servers::cluster(NatsServer));
    compare(comparison, test_size::seeds(7, 21, 1000), true);
}

#[test]
fn a_planted_difference_is_found_and_shrinks_to_one_message() {
    let planted = Servers::single(NatsRs, r#"mappings { "s.c": "s.d" }"#);
    let mut comparison = Comparison::new(planted, Servers::single(NatsServer, ""));
    // Without consumers and republishing, the states are final at once.
    let mut list = generate(0, false);
    list.config = json!({"storage": "memory", "max_msgs": 1000});
    list.operations.retain(|operation| !matches!(operation, Operation::Restart { .. }));

    let difference = comparison.play(&list, Duration::ZERO).expect_err("one server changes a subject");
    let (list, difference) = comparison.shrink(list, difference, Duration::ZERO, Duration::MAX);

    assert_eq!(difference.kind, "stored.message.subject", "{difference}");
    assert_eq!(list.config, json!({}));
    let [Operation::Burst(messages)] = &list.operations[..] else { panic!("not one burst:\n{list}") };
    assert!(matches!(&messages[..], [message] if message.subject == "s.c" && message.headers.is_empty()), "{list}");
}

fn compare_single_servers(parity: u64) {
    let comparison = Comparison::new(Servers::single(NatsRs, ""), Servers::single(NatsServer, ""));
    compare(comparison, test_size::seeds(14, 280, 10_000).filter(|seed| seed % 2 == parity), false);
}

fn compare(mut comparison: Comparison, seeds: impl Iterator<Item = u64>, is_clustered: bool) {
    for seed in seeds {
        let list = generate(seed, is_clustered);
        if let Err(difference) = comparison.play(&list, PATIENCE) {
            eprintln!("seed {seed}, before shrinking:\n{list}{difference}");
            let (list, difference) = comparison.shrink(list, difference, SHRINKING_PATIENCE, SHRINKING_TIME_MAX);
            panic!("TEST_SEED={seed} differs:\n{list}{difference}");
        }
    }
}
