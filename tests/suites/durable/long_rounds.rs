//! Messages that cause much work in a stream in memory. A worker does it, so that it delays no connection.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use serde_json::json;
use support::{Client, Implementation, Server};

use crate::durable::start;

/// Returns the nanoseconds for which each thread has run, by its ID and name.
fn cpu_nanos(server: &Server) -> BTreeMap<(PathBuf, String), u64> {
    let threads = fs::read_dir(format!("/proc/{}/task", server.process().id())).unwrap();
    let measure = |thread: PathBuf| {
        let read = |name| fs::read_to_string(thread.join(name)).unwrap_or_default();
        (
            (thread.clone(), read("comm")),
            read("schedstat").split(' ').next().and_then(|it| it.parse().ok()).unwrap_or(0),
        )
    };
    threads.map(|thread| measure(thread.unwrap().path())).collect()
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
        let mut spent = cpu_nanos(&server);
        spent.iter_mut().for_each(|(thread, nanos)| *nanos = nanos.saturating_sub(*before.get(thread).unwrap_or(&0)));
        // Maintenance takes the message along if it has the claim at that moment. It delays no connection either.
        let is_shared = |name: &str| name.starts_with("network-") || name.starts_with("timers");
        let shared: u64 = spent.iter().filter(|((_, name), _)| is_shared(name)).map(|(_, nanos)| nanos).sum();
        assert!(spent.keys().any(|(_, name)| name.starts_with("network-")));
        assert!(shared < spent.values().sum::<u64>() / 2, "{headers:?}: {spent:?}");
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
