//! Servers that stop, die and come back.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Client, Cluster, retry};

use super::{
    ack_floor, assert_holds, config, consume, publish, publish_one, solo_on, stream_dir, tagged, three, variants,
    wait_deleted, wait_held, wait_readyz,
};

#[test]
#[ignore = "long run: a variant of features::encrypted_and_compressed_streams_are_scaled_up_and_down_between_restarts"]
fn streams_and_consumers_survive_the_death_and_the_stop_of_all_servers() {
    let mut cluster = three();
    for (name, replicas) in [("R1", 1), ("R3", 3)] {
        cluster.create_stream(&config(name, replicas)).unwrap();
    }
    cluster.create_stream(&json!({"name": "M", "subjects": ["M"], "num_replicas": 3, "storage": "memory"})).unwrap();
    for (round, end) in variants(&[Cluster::stop, Cluster::kill, Cluster::kill], 2).iter().enumerate() {
        let last = 6 * (round as u64 + 1);
        for stream in ["R1", "R3"] {
            publish(&cluster, stream, last - 5..=last);
            consume(&cluster, stream, last - 4);
        }
        publish(&cluster, "M", 1..=2);
        (0..3).for_each(|index| end(&mut cluster, index).unwrap());
        (0..3).for_each(|index| cluster.restart(index).unwrap());
        (0..3).for_each(|index| wait_readyz(&cluster, index));
        for stream in ["R1", "R3"] {
            assert_holds(&cluster, stream, last);
            assert_eq!(ack_floor(&cluster, stream), last - 4, "{stream} in round {round}");
        }
        (0..3).for_each(|index| wait_held(&cluster, index, "R3", last));
    }
}

#[test]
fn a_stream_with_one_replica_stores_what_the_first_client_publishes_with_and_without_the_other_servers() {
    let mut cluster = tagged(3).start().unwrap();
    cluster.create_stream(&solo_on("SOLO", 0)).unwrap();
    for (stopped, last) in [(&[0][..], 1), (&[0, 1, 2], 2)] {
        (0..3).for_each(|index| wait_readyz(&cluster, index));
        stopped.iter().for_each(|index| cluster.stop(*index).unwrap());
        cluster.restart(0).unwrap();
        let mut client = cluster.client(0).unwrap();
        client.publish("SOLO", "", &[], b"early").unwrap();
        client.flush().unwrap();
        wait_held(&cluster, 0, "SOLO", last);
    }
}

#[test]
#[ignore = "long run: only_evidence_deletes_a_stream and a_successor_of_the_same_name_never_gets_the_old_files"]
fn a_server_that_was_away_follows_what_happened_meanwhile() {
    let mut cluster = tagged(3).start().unwrap();
    for stream in [config("KEPT", 3), config("GONE", 3), config("AGAIN", 3), solo_on("SOLO", 2), solo_on("MOVED", 2)] {
        cluster.create_stream(&stream).unwrap();
        publish(&cluster, stream["name"].as_str().unwrap(), 1..=9);
    }
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    cluster.stop(2).unwrap();
    cluster.meta_leader().unwrap();
    for stream in ["GONE", "AGAIN", "SOLO", "MOVED"] {
        // A request that is repeated finds nothing.
        let _ = cluster.api(&format!("STREAM.DELETE.{stream}"), &Value::Null);
    }
    cluster.create_stream(&config("AGAIN", 2)).unwrap();
    cluster.create_stream(&solo_on("MOVED", 0)).unwrap();
    cluster
        .api("STREAM.UPDATE.KEPT", &json!({"name": "KEPT", "subjects": ["KEPT", "more"], "num_replicas": 3}))
        .unwrap();
    publish(&cluster, "KEPT", 10..=20);
    publish(&cluster, "AGAIN", 1..=3);
    cluster.restart(2).unwrap();
    ["GONE", "AGAIN", "SOLO", "MOVED"].iter().for_each(|stream| wait_deleted(&cluster, 2, stream));
    wait_readyz(&cluster, 2);
    wait_held(&cluster, 2, "KEPT", 20);
    publish(&cluster, "MOVED", 1..=2);
    assert_holds(&cluster, "MOVED", 2);
    cluster.api("STREAM.UPDATE.AGAIN", &config("AGAIN", 3)).unwrap();
    wait_held(&cluster, 2, "AGAIN", 3);
    assert_holds(&cluster, "AGAIN", 3);
    assert!(!cluster.server(2).log().contains("orphan"), "{}", cluster.server(2).log());
}

#[test]
#[ignore = "long run: a variant of races::a_stream_that_is_deleted_while_it_scales_down_leaves_its_name_to_the_next"]
fn a_stream_that_is_deleted_and_created_again_at_once_starts_empty_on_every_server() {
    let cluster = three();
    for round in 1..=3 {
        cluster.api("STREAM.CREATE.S", &config("S", [3, 1, 3][round as usize % 3])).unwrap();
        publish(&cluster, "S", 1..=round);
        assert_holds(&cluster, "S", round);
        let _ = cluster.api("STREAM.DELETE.S", &Value::Null);
    }
    (0..3).for_each(|index| wait_deleted(&cluster, index, "S"));
}

#[test]
fn a_rolling_restart_by_readyz_loses_nothing_and_hands_leaderships_over() {
    let mut cluster = three();
    cluster.create_stream(&config("S", 3)).unwrap();
    let (mut last, mut longest) = (0, Duration::ZERO);
    for index in 0..3 {
        (0..3).for_each(|index| wait_readyz(&cluster, index));
        retry("the leadership", || {
            if cluster.stream_leader("S")? == index {
                return Ok(());
            }
            cluster.api("STREAM.LEADER.STEPDOWN.S", &json!({"placement": {"preferred": Cluster::name(index)}}))?;
            Err("it has just moved".into())
        })
        .unwrap();
        let (mut client, is_done) = (cluster.client((index + 1) % 3).unwrap(), AtomicBool::new(false));
        std::thread::scope(|scope| {
            let writer = scope.spawn(|| write_until(&mut client, &mut last, &is_done));
            let restarted = cluster.stop(index).and_then(|()| cluster.restart(index));
            let ready = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| wait_readyz(&cluster, index)));
            is_done.store(true, Ordering::Relaxed);
            longest = longest.max(writer.join().unwrap());
            assert!(restarted.is_ok() && ready.is_ok(), "{restarted:?}");
        });
    }
    // On a busy machine, an election may come before a stop.
    assert!(cluster.servers().iter().any(|server| server.log().contains("leaderships to other servers")));
    assert_holds(&cluster, "S", last);
    (0..3).for_each(|index| wait_held(&cluster, index, "S", last));
    test_size::assert_in_time("the longest wait for an acknowledgement", longest, Duration::from_secs(1));
}

/// Publishes the numbers after `last`, and returns the longest time that one of them took.
fn write_until(client: &mut Client, last: &mut u64, is_done: &AtomicBool) -> Duration {
    let mut longest = Duration::ZERO;
    while !is_done.load(Ordering::Relaxed) {
        let began = Instant::now();
        *last += 1;
        assert_eq!(publish_one(client, "S", *last), *last);
        longest = longest.max(began.elapsed());
        // It leaves the CPU to the servers.
        std::thread::sleep(Duration::from_millis(2));
    }
    longest
}

#[test]
fn a_server_in_lame_duck_mode_leads_nothing_and_still_serves_its_clients() {
    let cluster = tagged(3).config("lame_duck_grace_period: 2m\nlame_duck_duration: 3m").start().unwrap();
    let leader = cluster.create_stream(&config("S", 3)).unwrap();
    let (mut staying, mut other) =
        (cluster.client(leader).unwrap(), cluster.client(cluster.other_than(leader)).unwrap());
    other.set_patience(Duration::from_secs(3));
    cluster.server(leader).signal(Signal::USR2).unwrap();
    let name = Cluster::name(leader);
    retry("other leaders", || {
        let leaders =
            [&other.api("STREAM.INFO.S", &Value::Null)?["cluster"], &cluster.monitor(leader, "/jsz")?["meta_cluster"]]
                .map(|group| group["leader"].clone());
        if leaders.iter().all(|leader| leader.is_string() && *leader != name) {
            Ok(())
        } else {
            Err(format!("{leaders:?}").into())
        }
    })
    .unwrap();
    assert_eq!(cluster.monitor(leader, "/readyz").unwrap()["status"], "unavailable");
    assert_eq!(publish_one(&mut staying, "S", 1), 1);
}

#[test]
fn a_server_without_a_quorum_is_not_ready_and_serves_its_own_streams() {
    let mut cluster = tagged(3).start().unwrap();
    cluster.create_stream(&config("R3", 3)).unwrap();
    cluster.create_stream(&solo_on("SOLO", 0)).unwrap();
    publish(&cluster, "SOLO", 1..=3);
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    cluster.stop(0).unwrap();
    (1..3).for_each(|index| cluster.kill(index).unwrap());
    cluster.restart(0).unwrap();
    publish(&cluster, "SOLO", 4..=5);
    assert_eq!(cluster.monitor(0, "/readyz").unwrap()["status"], "unavailable");
    assert!(stream_dir(&cluster, 0, "R3").exists());
    cluster.restart(1).unwrap();
    publish(&cluster, "R3", 1..=2);
    wait_readyz(&cluster, 0);
}

#[test]
fn messages_keep_their_sequences_when_the_log_is_replayed_after_an_update_of_first_seq() {
    let mut cluster = three();
    let with_first = |name, first_seq: u64| json!({"name": name, "num_replicas": 3, "first_seq": first_seq});
    let streams = [("RAISED", 1, 1000), ("DROPPED", 50, 0)];
    for (name, first, later) in streams {
        cluster.create_stream(&with_first(name, first)).unwrap();
        publish(&cluster, name, first..=first + 2);
        cluster.api(&format!("STREAM.UPDATE.{name}"), &with_first(name, later)).unwrap();
        cluster.wait_current(name).unwrap();
    }
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    for (name, first, _) in streams {
        publish(&cluster, name, first + 3..=first + 3);
    }
}
