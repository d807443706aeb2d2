//! `keep_deleted` and `stream undelete`.

use serde_json::{Value, json};
use support::{Cluster, retry};

use super::{
    ack_floor, assert_holds, config, consume, publish, restart_clustered, solo_on, tagged, wait_deleted, wait_held,
    wait_readyz,
};
use crate::cluster::commands::{command, until};

/// Runs a command once, and returns its exit status with all that it has printed.
fn run(cluster: &Cluster, line: &str) -> (i32, String) {
    let output = command(cluster, "app", line).args(["--timeout", "30s"]).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn undelete(cluster: &Cluster, arguments: &str) {
    let (status, text) = run(cluster, &format!("stream undelete {arguments} --yes"));
    assert_eq!(status, 0, "{text}");
}

fn delete(cluster: &Cluster, stream: &str) {
    cluster.api(&format!("STREAM.DELETE.{stream}"), &Value::Null).unwrap();
    cluster.running().into_iter().for_each(|index| wait_deleted(cluster, index, stream));
}

fn wait_kept(cluster: &Cluster, count: usize) -> Value {
    until(cluster, "app", "stream undelete", 0, |list| list.as_array().is_some_and(|list| list.len() == count))
}

/// One server without a cluster.
fn single(settings: &str) -> Cluster {
    let mut cluster = tagged(3).jetstream(settings).spawn().unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    std::fs::remove_dir_all(super::store(&cluster, 0)).unwrap();
    restart_clustered(&mut cluster, 0, false);
    cluster
}

#[test]
fn deleted_streams_return_with_their_consumers_after_all_servers_were_killed() {
    let mut cluster = tagged(3).jetstream("keep_deleted: 1h, key: secret").start().unwrap();
    for (name, stream) in [("R3", config("R3", 3)), ("SOLO", solo_on("SOLO", 2))] {
        cluster.create_stream(&stream).unwrap();
        publish(&cluster, name, 1..=5);
    }
    // This server misses the last messages and both deletions.
    wait_held(&cluster, 2, "R3", 5);
    consume(&cluster, "SOLO", 3);
    cluster.kill(2).unwrap();
    publish(&cluster, "R3", 6..=9);
    consume(&cluster, "R3", 7);
    ["R3", "SOLO"].into_iter().for_each(|name| delete(&cluster, name));
    let logged = "Stream 'APP > R3' was deleted by user \"app\"";
    retry(logged, || cluster.servers().iter().any(|it| it.log().contains(logged)).then_some(()).ok_or("no".into()))
        .unwrap();
    wait_kept(&cluster, 1);
    let (status, text) = run(&cluster, "stream undelete R3 --yes");
    assert!(status == 8 && text.contains("--allow-offline"), "{text}");
    (0..2).for_each(|index| cluster.kill(index).unwrap());
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    until(&cluster, "sys", "server orphans ls --deleted", 0, |list| list.as_array().is_some_and(|it| it.len() == 4));
    for (name, last, floor) in [("R3", 9, 7), ("SOLO", 5, 3)] {
        undelete(&cluster, name);
        assert_holds(&cluster, name, last);
        assert_eq!(ack_floor(&cluster, name), floor);
        publish(&cluster, name, last + 1..=last + 1);
    }
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 10));
    until(&cluster, "sys", "server orphans ls --deleted", 0, |list| *list == json!([]));
    // A replica that has only moved away is not kept.
    cluster.api("STREAM.UPDATE.R3", &config("R3", 1)).unwrap();
    retry("one replica", || {
        let left = (0..3).filter(|index| super::stream_dir(&cluster, *index, "R3").exists()).count();
        (left == 1).then_some(()).ok_or("there are more".into())
    })
    .unwrap();
    wait_kept(&cluster, 0);
    assert_holds(&cluster, "R3", 10);
}

#[test]
fn a_stream_returns_with_what_only_the_logs_of_its_killed_servers_have() {
    let mut cluster = tagged(5).jetstream("keep_deleted: 1h").start().unwrap();
    cluster.create_stream(&config("S", 2)).unwrap();
    publish(&cluster, "S", 1..=5);
    consume(&cluster, "S", 3);
    let own: Vec<_> = (0..5).filter(|index| super::stream_dir(&cluster, *index, "S").exists()).collect();
    own.iter().for_each(|index| cluster.kill(*index).unwrap());
    // A repeated deletion is an error, so the kept files decide.
    drop(cluster.api("STREAM.DELETE.S", &Value::Null));
    own.iter().for_each(|index| cluster.restart(*index).unwrap());
    until(&cluster, "sys", "server orphans ls --deleted", 0, |list| list.as_array().is_some_and(|it| it.len() == 2));
    undelete(&cluster, "S");
    assert_holds(&cluster, "S", 5);
    assert_eq!(ack_floor(&cluster, "S"), 3);
}

#[test]
fn an_undeleted_stream_is_the_same_for_its_mirrors_sources_and_publishers() {
    let mut cluster = tagged(3).jetstream("keep_deleted: 1h").start().unwrap();
    let streams = [("R3", 3), ("R1", 1)].map(|(name, replicas)| {
        let stream = json!({"name": name, "subjects": [name], "num_replicas": replicas, "max_msgs": 2});
        cluster.create_stream(&stream).unwrap();
        cluster.create_stream(&json!({"name": format!("MIRROR_{name}"), "mirror": {"name": name}})).unwrap();
        cluster.create_stream(&json!({"name": format!("SOURCED_{name}"), "sources": [{"name": name}]})).unwrap();
        (name, stream)
    });
    let info = |cluster: &Cluster, name: &str| cluster.api(&format!("STREAM.INFO.{name}"), &Value::Null).unwrap();
    let wait_copied = |cluster: &Cluster, name: &str, last: u64, count: u64| {
        for copy in ["MIRROR", "SOURCED"].map(|kind| format!("{kind}_{name}")) {
            let has_last = || {
                let newest = cluster.api(&format!("STREAM.MSG.GET.{copy}"), &json!({"last_by_subj": name}))?;
                let is_last = newest["message"]["data"] == data_encoding::BASE64.encode(last.to_string().as_bytes());
                if is_last { Ok(()) } else { Err(info(cluster, &copy).to_string().into()) }
            };
            retry(&copy, has_last).unwrap();
            assert_eq!(info(cluster, &copy)["state"]["messages"], count, "{copy}");
        }
    };
    let mut before = Vec::new();
    for (name, stream) in &streams {
        for seq in 1..=3 {
            publish(&cluster, name, seq..=seq);
            wait_copied(&cluster, name, seq, seq);
        }
        before.push(info(&cluster, name));
        for _ in 0..2 {
            delete(&cluster, name);
            wait_kept(&cluster, 1);
            undelete(&cluster, name);
            wait_kept(&cluster, 0);
        }
        // The mirror's last message goes, so that only the identity is left to recognise the origin.
        cluster.api(&format!("STREAM.MSG.DELETE.{name}"), &json!({"seq": 3, "no_erase": true})).unwrap();
        cluster.api(&format!("STREAM.CREATE.{name}"), stream).unwrap();
        cluster.api(&format!("STREAM.UPDATE.{name}"), stream).unwrap();
        // The stream has only the ID of the first message, so this is a duplicate.
        publish(&cluster, name, 1..=1);
        publish(&cluster, name, 4..=4);
    }
    // The copies then ask for new consumers without waiting for missed heartbeats.
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    for ((name, _), before) in streams.iter().zip(before) {
        wait_copied(&cluster, name, 4, 4);
        let after = info(&cluster, name);
        assert_eq!((&after["created"], &after["config"]), (&before["created"], &before["config"]));
    }
}

#[test]
fn a_single_server_brings_back_the_chosen_stream_with_only_its_own_configuration() {
    let cluster = single("keep_deleted: 1h");
    let interest = json!({"name": "S", "subjects": ["S"], "retention": "interest"});
    cluster.api("STREAM.CREATE.S", &interest).unwrap();
    consume(&cluster, "S", 0);
    publish(&cluster, "S", 1..=4);
    delete(&cluster, "S");
    cluster.api("STREAM.CREATE.S", &interest).unwrap();
    assert_eq!(run(&cluster, "stream undelete S --yes").0, 8, "the name is taken");
    cluster.api("STREAM.PURGE.S", &json!({"filter": "S"})).unwrap();
    cluster.server(0).wait_for_log("was purged of the subject \"S\" by user \"app\"").unwrap();
    cluster.api("STREAM.PURGE.S", &Value::Null).unwrap();
    cluster.server(0).wait_for_log("Stream 'APP > S' was purged by user \"app\"").unwrap();
    delete(&cluster, "S");
    assert_eq!(run(&cluster, "stream undelete S --yes").0, 2, "there are two");
    let report = command(&cluster, "sys", "doctor --timeout 30s").output().unwrap().stdout;
    let report = support::with_names(&String::from_utf8(report).unwrap());
    assert!(report.contains("last hour: stream APP > S"), "{report}");
    let first = &wait_kept(&cluster, 2)[1];
    let other = json!({"server": first["server"], "dir": first["dir"], "config": {"name": "S", "subjects": ["other"]}});
    assert!(cluster.api("STREAM.UNDELETE.S", &other).unwrap_err().to_string().contains("does not keep"));
    undelete(&cluster, &format!("S --id {}", first["id"].as_str().unwrap()));
    assert_holds(&cluster, "S", 4);
    consume(&cluster, "S", 4);
    wait_kept(&cluster, 1);
}

/// Purges an account that has a deleted stream and a running one, while the server `offline` is down. Only what the next
/// tenant deletes may be kept afterwards.
fn purge_account_with_kept_streams(mut cluster: Cluster, replicas: usize, offline: Option<usize>) {
    for name in ["DELETED", "RUNNING"] {
        cluster.api(&format!("STREAM.CREATE.{name}"), &config(name, replicas)).unwrap();
        publish(&cluster, name, 1..=2);
        cluster.running().into_iter().for_each(|index| wait_held(&cluster, index, name, 2));
    }
    delete(&cluster, "DELETED");
    wait_kept(&cluster, 1);
    if let Some(index) = offline {
        cluster.kill(index).unwrap();
    }
    until(&cluster, "sys", "server account purge APP --yes", 0, |_| true);
    if let Some(index) = offline {
        cluster.restart(index).unwrap();
        wait_readyz(&cluster, index);
    }
    for name in ["DELETED", "RUNNING"] {
        let (status, text) = run(&cluster, &format!("stream undelete {name} --yes"));
        assert_ne!(status, 0, "{text}");
        cluster.running().into_iter().for_each(|index| wait_deleted(&cluster, index, name));
    }
    until(&cluster, "sys", "server orphans ls --deleted", 0, |list| *list == json!([]));
    cluster.api("STREAM.CREATE.NEXT", &config("NEXT", replicas)).unwrap();
    publish(&cluster, "NEXT", 1..=3);
    delete(&cluster, "NEXT");
    assert_eq!(wait_kept(&cluster, 1)[0]["stream"], "NEXT");
    undelete(&cluster, "NEXT");
    assert_holds(&cluster, "NEXT", 3);
}

#[test]
fn the_purge_of_an_account_removes_its_kept_streams() {
    purge_account_with_kept_streams(single("keep_deleted: 1h"), 1, None);
}

#[test]
fn a_server_that_has_missed_the_purge_of_an_account_removes_its_kept_streams() {
    purge_account_with_kept_streams(tagged(3).jetstream("keep_deleted: 1h").start().unwrap(), 3, Some(2));
}

#[test]
fn deleted_streams_give_their_space_to_publishers_and_expire() {
    let cluster = single("keep_deleted: 1h, max_file_store: 1MB");
    let mut client = cluster.client(0).unwrap();
    for name in ["OLD", "NEW"] {
        cluster.api(&format!("STREAM.CREATE.{name}"), &config(name, 1)).unwrap();
        assert_eq!(client.request(name, &[], &vec![b'x'; 600 << 10]).unwrap().json()["seq"], 1);
        wait_kept(&cluster, 0);
        delete(&cluster, name);
        assert_eq!(wait_kept(&cluster, 1)[0]["stream"], name);
    }
    let jsz = cluster.monitor(0, "/jsz").unwrap();
    assert!(jsz["storage"].as_u64() > Some(600 << 10) && jsz["deleted_storage"] == jsz["storage"], "{jsz}");
    let path = cluster.server(0).config_path();
    std::fs::write(path, std::fs::read_to_string(path).unwrap().replace("deleted: 1h", "deleted: 1ms")).unwrap();
    until(&cluster, "sys", "server config reload --all --yes", 0, |_| true);
    cluster.server(0).wait_for_log("'APP > NEW': keep_deleted has passed").unwrap();
    assert_eq!(std::fs::read_dir(super::store(&cluster, 0).join("nats-rs/.deleted")).unwrap().count(), 0);
}

#[test]
fn a_stream_with_one_replica_returns_with_the_ids_of_removed_messages() {
    let cluster = single("keep_deleted: 1h");
    cluster.api("STREAM.CREATE.S", &json!({"name": "S", "max_msgs": 1})).unwrap();
    let mut client = cluster.client(0).unwrap();
    let mut publish = |id| client.request("S", &[("Nats-Msg-Id", id)], b"").unwrap().json();
    assert_eq!([publish("first")["seq"].take(), publish("second")["seq"].take()], [1, 2]);
    delete(&cluster, "S");
    undelete(&cluster, "S");
    assert_eq!(publish("first")["duplicate"], true);
}
