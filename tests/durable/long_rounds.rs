//! Messages that cause much work in a stream in memory. A worker does it, so that it delays no connection.

use std::fs;

use serde_json::json;
use support::{Client, Implementation, Server};

use crate::durable::start;

/// Returns the nanoseconds for which the workers have run, and those of all threads.
fn cpu_nanos(server: &Server) -> [u64; 2] {
    let mut sums = [0, 0];
    for thread in fs::read_dir(format!("/proc/{}/task", server.process().id())).unwrap() {
        let read = |name| fs::read_to_string(thread.as_ref().unwrap().path().join(name)).unwrap_or_default();
        let nanos = read("schedstat").split(' ').next().and_then(|it| it.parse().ok()).unwrap_or(0);
        sums = [sums[0] + if read("comm").starts_with("stream-") { nanos } else { 0 }, sums[1] + nanos];
    }
    sums
}

#[test]
fn a_worker_stores_a_large_batch_and_makes_a_large_rollup() {
    let server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\"");
    let mut client = Client::connect(server.address(), "").unwrap();
    let config = json!({"name": "M", "storage": "memory", "allow_rollup_hdrs": true, "allow_atomic": true});
    assert!(client.api("STREAM.CREATE.M", &config).unwrap()["error"].is_null());
    let expect_on_worker = |client: &mut Client, headers: &[(&str, &str)], seq: u64| {
        let before = cpu_nanos(&server);
        assert_eq!(client.request("M", headers, b"").unwrap().json()["seq"], seq);
        // A request waits for the claim, so the round has ended and its time is counted.
        client.api("STREAM.INFO.M", &json!({})).unwrap();
        let after = cpu_nanos(&server);
        let [workers, all] = [0, 1].map(|at| after[at].saturating_sub(before[at]));
        assert!(workers > all / 2, "{headers:?}: {workers} of {all} ns");
    };

    for number in 1..1000 {
        let headers = [("Nats-Batch-Id", "b"), ("Nats-Batch-Sequence", &number.to_string())];
        client.request("M", &headers, &[0; 16 << 10]).unwrap();
    }
    let commit = [("Nats-Batch-Id", "b"), ("Nats-Batch-Sequence", "1000"), ("Nats-Batch-Commit", "1")];
    expect_on_worker(&mut client, &commit, 1000);

    for _ in 0..40 {
        (1..1000).for_each(|_| client.publish("M", "", &[], b"").unwrap());
        client.request("M", &[], b"").unwrap();
    }
    expect_on_worker(&mut client, &[("Nats-Rollup", "all")], 41_001);
}
