//! Metadata that is lost deletes nothing, and a replica is never taken for a stream of its own.

use std::fs;
use std::path::Path;

use disk::{Disk, RealDisk};
use serde_json::{Value, json};
use support::Cluster;

use super::{
    ack_floor, adopt, assert_holds, config, consume, publish, restart_clustered, solo_on, store, store_command,
    stream_dir, tagged, variants, wait_held, wait_readyz,
};
use crate::cluster::commands::until;

/// Three servers that were stopped, with `R3` and its consumer on all and `SOLO` on the first.
fn stopped(more: &[Value]) -> Cluster {
    let mut cluster = tagged(3).start().unwrap();
    for stream in [config("R3", 3), solo_on("SOLO", 0)].iter().chain(more) {
        cluster.create_stream(stream).unwrap();
        publish(&cluster, stream["name"].as_str().unwrap(), 1..=9);
    }
    consume(&cluster, "R3", 4);
    publish(&cluster, "R3", 10..=10);
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 10));
    for stream in more {
        (0..3).for_each(|index| wait_held(&cluster, index, stream["name"].as_str().unwrap(), 9));
    }
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    (0..3).for_each(|index| cluster.stop(index).unwrap());
    cluster
}

fn wipe(cluster: &Cluster, index: usize, parts: &[&str]) {
    parts.iter().for_each(|part| fs::remove_dir_all(store(cluster, index).join("nats-rs").join(part)).unwrap());
}

/// Counts the messages in the directory of a stream with the offline command.
fn messages_in(dir: &Path) -> Value {
    let (_, text) = store_command(&["ls"], dir, &["-o", "json"]);
    let rows: Value = serde_json::Deserializer::from_str(&text).into_iter().next().and_then(Result::ok).expect(&text);
    rows[0]["state"]["messages"].clone()
}

#[test]
#[ignore = "long run: a variant of two_servers_that_lost_their_metadata_delete_nothing_and_continue_after_a_rescue"]
fn one_server_that_lost_its_metadata_gets_it_back_and_keeps_its_streams() {
    for parts in variants(&[&["raft", "meta"][..], &["meta"]], 1) {
        let mut cluster = stopped(&[]);
        wipe(&cluster, 0, parts);
        (0..3).for_each(|index| cluster.restart(index).unwrap());
        publish(&cluster, "SOLO", 10..=10);
        publish(&cluster, "R3", 11..=11);
        wait_held(&cluster, 0, "R3", 11);
        wait_readyz(&cluster, 0);
        assert_holds(&cluster, "SOLO", 10);
        assert_holds(&cluster, "R3", 11);
        assert!(!store(&cluster, 0).join("nats-rs/set-aside").exists());
    }
}

#[test]
fn two_servers_that_lost_their_metadata_delete_nothing_and_continue_after_a_rescue() {
    let mut cluster = stopped(&[]);
    (0..2).for_each(|index| wipe(&cluster, index, &["raft", "meta"]));
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    assert_eq!(cluster.monitor(2, "/readyz").unwrap()["status"], "unavailable");
    support::retry("the rescue", || {
        if cluster.monitor(2, "/jsz")?["meta_cluster"]["leader"].as_str().is_some_and(|name| !name.is_empty()) {
            return Ok(());
        }
        let mut admin = cluster.client_as(2, "sys")?;
        admin.set_patience(std::time::Duration::from_secs(5));
        Err(admin.api("META.RESCUE", &json!({"quorum_needed": 3}))?.to_string().into())
    })
    .unwrap();
    publish(&cluster, "SOLO", 10..=10);
    publish(&cluster, "R3", 11..=11);
    assert_holds(&cluster, "SOLO", 10);
    assert_holds(&cluster, "R3", 11);
    assert_eq!(ack_floor(&cluster, "R3"), 4);
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 11));
    // Every server responds, so an error names its sender.
    let refused = cluster.client_as(2, "sys").unwrap().api("META.RESCUE", &json!({"quorum_needed": 4})).unwrap();
    assert!(refused["error"].is_object() && refused["server"].as_str().is_some_and(|it| !it.is_empty()), "{refused}");
}

#[test]
fn two_empty_servers_continue_from_the_third_without_an_operator() {
    let mut cluster = stopped(&[]);
    cluster.restart(0).unwrap();
    let mut admin = cluster.client_as(0, "sys").unwrap();
    admin.subscribe("$JS.EVENT.ADVISORY.SERVER.META_RESCUE").unwrap();
    for index in 1..3 {
        fs::remove_dir_all(store(&cluster, index)).unwrap();
        cluster.restart(index).unwrap();
    }
    cluster.server(0).wait_for_log("has lost the stores of most servers").unwrap();
    admin.wait_for("the advisory", |message| message.subject.ends_with("META_RESCUE")).unwrap();
    publish(&cluster, "R3", 11..=11);
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 11));
    assert_holds(&cluster, "SOLO", 9);
    assert_eq!(ack_floor(&cluster, "R3"), 4);
}

#[test]
fn without_any_metadata_replicas_are_orphans_until_they_are_adopted() {
    let mut cluster = stopped(&[config("OLD", 3)]);
    (0..3).for_each(|index| wipe(&cluster, index, &["raft", "meta"]));
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    // A stream with one replica is complete, so it is entered again.
    assert_holds(&cluster, "SOLO", 9);
    assert!(cluster.api("STREAM.INFO.R3", &Value::Null).unwrap_err().to_string().contains("10059"));
    cluster.servers().iter().for_each(|server| server.wait_for_log("'APP > R3' is an orphan").unwrap());
    assert!((0..3).all(|index| stream_dir(&cluster, index, "R3").exists()));
    // An orphan whose name is used again moves aside.
    let leader = cluster.create_stream(&config("OLD", 3)).unwrap();
    publish(&cluster, "OLD", 1..=2);
    (0..3).for_each(|index| wait_held(&cluster, index, "OLD", 2));
    let aside =
        |index| store(&cluster, index).join(support::with_keys("nats-rs/set-aside/1/jetstream/APP/streams/OLD"));
    assert!((0..3).all(|index| aside(index).exists()));
    assert_eq!(messages_in(&aside(leader)), 9);
    let orphans = || cluster.monitor(leader, "/jsz").unwrap()["orphans"].to_string();
    assert!(orphans().contains("OLD") && orphans().contains("set-aside/1"), "{}", orphans());
    let (status, refusal) = store_command(&["adopt"], &aside(leader), &["--cluster", "--dry-run"]);
    assert!(status != 0 && refusal.contains("--stream-dir"), "{refusal}");
    fs::remove_dir_all(store(&cluster, leader).join("nats-rs/set-aside/1")).unwrap();
    assert!(orphans().contains("R3") && !orphans().contains("OLD"), "{}", orphans());
    cluster.stop(1).unwrap();
    let (status, listed) = store_command(&["orphans", "ls"], &store(&cluster, 1), &[]);
    assert!(status == 4 && listed.contains("R3"), "{listed}");
    assert!(adopt(&store(&cluster, 1), &["--cluster"]).contains("the last sequence 10"));
    cluster.restart(1).unwrap();
    publish(&cluster, "R3", 11..=11);
    assert_holds(&cluster, "R3", 11);
    assert_eq!(ack_floor(&cluster, "R3"), 4);
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 11));
}

#[test]
fn a_replica_stays_offline_without_the_cluster_block_until_its_store_is_converted() {
    let mut cluster = stopped(&[]);
    restart_clustered(&mut cluster, 0, false);
    let refusal = cluster.api("STREAM.INFO.R3", &Value::Null).unwrap_err().to_string();
    assert!(refusal.contains("it is a replica of a cluster"), "{refusal}");
    assert_eq!(cluster.client(0).unwrap().request("R3", &[], b"lost").unwrap().status(), Some(503));
    assert_holds(&cluster, "SOLO", 9);
    cluster.stop(0).unwrap();
    adopt(&store(&cluster, 0), &[]);
    cluster.restart(0).unwrap();
    publish(&cluster, "R3", 11..=11);
    assert_holds(&cluster, "R3", 11);
    assert_eq!(ack_floor(&cluster, "R3"), 4);
}

#[test]
fn running_servers_list_compare_erase_and_remove_their_orphans() {
    let mut cluster = stopped(&[config("OLD", 3)]);
    (0..3).for_each(|index| wipe(&cluster, index, &["raft", "meta"]));
    // One server has a copy of `SOLO` that the cluster will not know, and one a copy that it has set aside.
    let aside = store(&cluster, 1).join(support::with_keys("nats-rs/set-aside/7/jetstream/APP/streams/SOLO"));
    let copy = |to: &Path| RealDisk.copy_tree(&stream_dir(&cluster, 0, "SOLO"), to).unwrap();
    let later = store(&cluster, 2).join("later");
    [&aside, &later].into_iter().for_each(|to| copy(to));
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    cluster.stop(2).unwrap();
    fs::rename(later, stream_dir(&cluster, 2, "SOLO")).unwrap();
    until(&cluster, "sys", "server orphans diff SOLO --timeout 2s", 9, |rows| rows[0]["equal"] == 9);
    cluster.restart(2).unwrap();
    cluster.create_stream(&config("OLD", 3)).unwrap();
    publish(&cluster, "OLD", 1..=2);
    (0..3).for_each(|index| wait_held(&cluster, index, "OLD", 2));
    let column = |rows: &Value, name: &str| -> Value {
        rows.as_array().into_iter().flatten().map(|it| it[name].clone()).collect()
    };
    until(&cluster, "sys", "server orphans ls SOLO", 4, |rows| column(rows, "kind") == json!(["set-aside", "orphan"]));
    // The same sequence of another history stays.
    for stream in ["OLD", "SOLO"] {
        cluster.api(&format!("STREAM.MSG.DELETE.{stream}"), &json!({"seq": 2})).unwrap();
    }
    until(&cluster, "sys", "server orphans diff SOLO", 0, |rows| column(rows, "equal") == json!([8, 8]));
    for (index, dir) in [(1, aside), (2, stream_dir(&cluster, 2, "SOLO"))] {
        cluster.server(index).wait_for_log("Erased 1 messages also in").unwrap();
        let block = String::from_utf8_lossy(&fs::read(dir.join("msgs/1.blk")).unwrap()).into_owned();
        assert!(block.contains("Id: 3") && !block.contains("Id: 2"), "{block}");
    }
    let rows =
        until(&cluster, "sys", "server orphans diff OLD", 4, |rows| column(rows, "different") == json!([1, 1, 1]));
    assert_eq!(column(&rows, "only_in_orphan"), json!([8, 8, 8]));
    let running = json!({"server": Cluster::name(0), "dir": "jetstream/APP/streams/SOLO"});
    let refusal = cluster.client_as(1, "sys").unwrap().api("SERVER.ORPHAN.REMOVE", &running).unwrap();
    assert!(refusal.to_string().contains("no such orphan"), "{refusal}");
    until(&cluster, "sys", "server orphans rm SOLO OLD R3 --dry-run", 0, |plan| plan["orphans"] == 8);
    until(&cluster, "sys", "server orphans rm SOLO OLD R3 --yes", 0, |plan| plan["orphans"] == 8);
    until(&cluster, "sys", "server orphans ls", 0, |rows| *rows == json!([]));
    assert!((0..3).all(|index| !stream_dir(&cluster, index, "R3").exists()));
    publish(&cluster, "SOLO", 10..=10);
    publish(&cluster, "OLD", 3..=3);
}

#[test]
fn copies_of_damaged_files_go_with_an_erasure_or_on_request() {
    let cluster = tagged(3).start().unwrap();
    cluster.create_stream(&solo_on("SOLO", 0)).unwrap();
    publish(&cluster, "SOLO", 1..=3);
    let dir = "nats-rs/APP/streams/SOLO/quarantine";
    let place = store(&cluster, 0).join(support::with_keys(dir));
    fs::create_dir_all(&place).unwrap();
    for (name, note) in [("1-1", json!({"lost_in_stream": []})), ("1-2", json!({"first_seq": 1, "lost_in_stream": []}))]
    {
        fs::write(place.join(format!("{name}.blk")), "damaged").unwrap();
        fs::write(place.join(format!("{name}.json")), note.to_string()).unwrap();
    }
    cluster.api("STREAM.MSG.DELETE.SOLO", &json!({"seq": 2})).unwrap();
    cluster.server(0).wait_for_log("An erased message may stay in").unwrap();
    assert_eq!(["1-1.blk", "1-2.blk"].map(|name| place.join(name).exists()), [false, true]);
    until(&cluster, "sys", "server orphans ls --damaged", 4, |rows| rows[0]["dir"] == dir);
    until(&cluster, "sys", "server orphans rm SOLO --damaged --yes", 0, |_| true);
    until(&cluster, "sys", "server orphans ls --damaged", 0, |rows| *rows == json!([]));
    publish(&cluster, "SOLO", 4..=4);
}
