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
