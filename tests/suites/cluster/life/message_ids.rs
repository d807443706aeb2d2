//! Message IDs that fill half of the memory.

use serde_json::json;
use support::{Client, Cluster, Implementation, retry};

use super::{wait_held, wait_readyz};

const BUDGET_BYTES: u64 = 128 << 20;
const ID_COUNT: u64 = 16_000;
const ID_LEN: usize = 4000;

fn id(number: u64) -> String {
    "x".repeat(ID_LEN - 8) + &format!("{number:08}")
}

fn assert_within_budget(cluster: &Cluster, step: &str) {
    for index in cluster.running() {
        let process = cluster.server(index).process();
        // The code of an unoptimised build is far larger than that of a release.
        let code_bytes = process.resident_bytes().unwrap().saturating_sub(process.anonymous_bytes().unwrap());
        let peak = process.resident_bytes_peak().unwrap() - code_bytes;
        assert!(peak < BUDGET_BYTES, "{} MiB on server {index} after {step}", peak >> 20);
    }
}

fn assert_known(client: &mut Client) {
    for number in [1, ID_COUNT / 2, ID_COUNT] {
        let ack = retry("an acknowledgement", || {
            let response = client.request("S", &[("Nats-Msg-Id", &id(number))], b"")?;
            let ack: serde_json::Value = serde_json::from_slice(&response.payload)?;
            if ack["seq"].as_u64() > Some(0) { Ok(ack) } else { Err(ack.to_string().into()) }
        });
        assert_eq!(ack.unwrap(), json!({"stream": "S", "seq": number, "duplicate": true}));
    }
}

#[test]
fn message_ids_stay_within_the_budget_through_restarts_catch_ups_and_changes_of_leader() {
    let launch = Cluster::launch(Implementation::NatsRs, 3).adjust(|_, it| it.environment("GOMEMLIMIT", "128MiB"));
    let mut cluster = launch.start().unwrap();
    let mut config =
        json!({"name": "S", "subjects": ["S"], "max_msgs": 100, "duplicate_window": 3_600_000_000_000_u64});
    let home = cluster.create_stream(&config).unwrap();
    let mut client = cluster.client(home).unwrap();
    for number in 1..=ID_COUNT {
        let id = id(number);
        if number % 200 == 0 {
            assert_eq!(client.request("S", &[("Nats-Msg-Id", &id)], b"").unwrap().json()["seq"], number);
        } else {
            client.publish("S", "", &[("Nats-Msg-Id", &id)], b"").unwrap();
        }
    }

    cluster.stop(home).unwrap();
    cluster.restart(home).unwrap();
    wait_readyz(&cluster, home);
    assert_known(&mut cluster.client(home).unwrap());
    assert_within_budget(&cluster, "a restart with one replica");

    config["num_replicas"] = json!(3);
    cluster.api("STREAM.UPDATE.S", &config).unwrap();
    (0..3).for_each(|index| wait_held(&cluster, index, "S", ID_COUNT));
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    assert_within_budget(&cluster, "the catch-up");

    cluster.kill(home).unwrap();
    assert_known(&mut cluster.client(cluster.other_than(home)).unwrap());
    cluster.restart(home).unwrap();
    wait_readyz(&cluster, home);
    assert_within_budget(&cluster, "a change of leader and a restart");
}
