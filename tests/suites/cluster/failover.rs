//! What a client sees when the leader of its stream is killed or hangs.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

#[test]
fn a_stream_continues_after_its_leader_was_killed() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let mut client = cluster.client(cluster.other_than(leader)).unwrap();
    assert_eq!(client.request("s", &[], b"one").unwrap().json()["seq"], 1);
    cluster.kill(leader).unwrap();
    let killed = Instant::now();
    assert_ne!(cluster.stream_leader("S").unwrap(), leader);
    let ack = retry("an acknowledgement", || {
        let ack = client.request("s", &[("Nats-Msg-Id", "2")], b"two")?.json();
        if ack["error"].is_null() { Ok(ack) } else { Err(ack.to_string().into()) }
    });
    assert_eq!(ack.unwrap()["seq"], 2);
    test_size::assert_in_time("the failover", killed.elapsed(), Duration::from_millis(500));
    cluster.restart(leader).unwrap();
    cluster.wait_current("S").unwrap();
    assert_eq!(cluster.api("STREAM.INFO.S", &Value::Null).unwrap()["state"]["messages"], 2);
}

#[test]
fn a_stream_continues_while_its_leader_hangs() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let mut client = cluster.client(cluster.other_than(leader)).unwrap();
    let elections = client.subscribe("$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.S").unwrap();
    assert_eq!(client.request("s", &[], b"one").unwrap().json()["seq"], 1);
    cluster.pause(leader).unwrap();
    let paused = Instant::now();
    while client.next(&elections).unwrap().json()["leader"] == Cluster::name(leader) {}
    test_size::assert_in_time("the failover", paused.elapsed(), Duration::from_millis(4500));
    let ack = retry("an acknowledgement", || {
        let ack = client.request("s", &[("Nats-Msg-Id", "2")], b"two")?.json();
        if ack["error"].is_null() { Ok(ack) } else { Err(ack.to_string().into()) }
    });
    assert_eq!(ack.unwrap()["seq"], 2);
    cluster.resume(leader).unwrap();
    assert_eq!(cluster.wait_current("S").unwrap()["state"]["messages"], 2);
}

#[test]
fn a_no_ack_stream_sends_nothing_to_the_reply_subjects_of_a_service_while_its_leader_changes() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "no_ack": true})).unwrap();
    for _ in 0..3 {
        let mut client = cluster.client(cluster.stream_leader("S").unwrap()).unwrap();
        let [_service, replies] = ["s", "reply"].map(|subject| client.subscribe(subject).unwrap());
        std::thread::scope(|scope| {
            let step_down = scope.spawn(|| {
                cluster.api("STREAM.LEADER.STEPDOWN.S", &Value::Null).and_then(|_| cluster.wait_current("S"))
            });
            while !step_down.is_finished() {
                client.publish("s", "reply", &[], b"request").unwrap();
                let unread = client.take_unread().unwrap();
                assert!(unread.iter().all(|message| message.sid != replies), "{unread:?}");
            }
            step_down.join().unwrap().unwrap();
        });
    }
}
