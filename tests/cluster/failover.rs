//! What a client sees when the leader of its stream is killed.

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

#[test]
fn a_stream_continues_after_its_leader_was_killed() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let mut client = cluster.client(cluster.other_than(leader)).unwrap();
    assert_eq!(client.request("s", &[], b"one").unwrap().json()["seq"], 1);
    cluster.kill(leader).unwrap();
    assert_ne!(cluster.stream_leader("S").unwrap(), leader);
    let ack = retry("an acknowledgement", || {
        let ack = client.request("s", &[("Nats-Msg-Id", "2")], b"two")?.json();
        if ack["error"].is_null() { Ok(ack) } else { Err(ack.to_string().into()) }
    });
    assert_eq!(ack.unwrap()["seq"], 2);
    cluster.restart(leader).unwrap();
    cluster.wait_current("S").unwrap();
    assert_eq!(cluster.api("STREAM.INFO.S", &Value::Null).unwrap()["state"]["messages"], 2);
}
