//! Clusters that grow and shrink, and servers that are replaced.

use std::fs;

use serde_json::{Value, json};
use store::Label;
use support::{Cluster, retry};

use super::{
    ack_floor, adopt, assert_holds, config, consume, publish, restart_clustered, store, stream_dir, tagged, three,
    variants, wait_deleted, wait_held, wait_readyz,
};

/// Returns a cluster whose servers are stopped and have no store yet.
fn unborn(size: usize) -> Cluster {
    let mut cluster = tagged(size).spawn().unwrap();
    for index in 0..size {
        cluster.kill(index).unwrap();
        fs::remove_dir_all(store(&cluster, index)).unwrap();
    }
    cluster
}

/// Returns three servers of which only the first runs, alone, with ten messages in `S`.
fn single_with_stream() -> Cluster {
    let mut cluster = unborn(3);
    restart_clustered(&mut cluster, 0, false);
    cluster.api("STREAM.CREATE.S", &config("S", 1)).unwrap();
    publish(&cluster, "S", 1..=10);
    cluster
}

fn scale(cluster: &Cluster, replicas: usize) -> Value {
    cluster.api("STREAM.UPDATE.S", &config("S", replicas)).unwrap();
    cluster.wait_current("S").unwrap()
}

fn remove_server(cluster: &mut Cluster, index: usize) {
    let attempt = || {
        if cluster.server(index).log().contains("our server was removed from the cluster") {
            return Ok(());
        }
        let mut admin = cluster.client_as(cluster.other_than(index), "sys")?;
        admin.set_patience(std::time::Duration::from_secs(5));
        Err(admin.api("SERVER.REMOVE", &json!({"peer": Cluster::name(index)}))?.to_string().into())
    };
    retry("the removal", attempt).unwrap();
    let is_off = || if cluster.monitor(index, "/jsz")?["disabled"] == true { Ok(()) } else { Err("it is on".into()) };
    retry("JetStream to be off", is_off).unwrap();
    cluster.stop(index).unwrap();
}

#[test]
#[ignore = "long run: a_cluster_shrinks_to_one_server_and_grows_again has the rule, and this file has the steps"]
fn one_server_with_streams_grows_to_three_and_five_and_shrinks_again() {
    let mut cluster = single_with_stream();
    consume(&cluster, "S", 4);
    cluster.stop(0).unwrap();
    (0..3).for_each(|index| restart_clustered(&mut cluster, index, true));
    cluster.wait_ready().unwrap();
    wait_readyz(&cluster, 0);
    publish(&cluster, "S", 11..=12);
    scale(&cluster, 3);
    publish(&cluster, "S", 13..=14);
    (0..2).for_each(|_| _ = cluster.grow().unwrap());
    cluster.wait_ready().unwrap();
    scale(&cluster, 5);
    publish(&cluster, "S", 15..=16);
    (0..5).for_each(|index| wait_held(&cluster, index, "S", 16));

    scale(&cluster, 3);
    (3..5).for_each(|index| remove_server(&mut cluster, index));
    publish(&cluster, "S", 17..=18);
    (0..3).for_each(|index| wait_held(&cluster, index, "S", 18));
    let last = Cluster::members(&scale(&cluster, 1)).pop_first().unwrap();
    for index in (0..3).filter(|index| *index != last) {
        wait_deleted(&cluster, index, "S");
        remove_server(&mut cluster, index);
    }
    publish(&cluster, "S", 19..=19);
    cluster.stop(last).unwrap();
    restart_clustered(&mut cluster, last, false);
    publish(&cluster, "S", 20..=20);
    assert_holds(&cluster, "S", 20);
    assert_eq!(ack_floor(&cluster, "S"), 4);
}

#[test]
fn an_application_that_creates_its_stream_at_once_finds_the_one_that_a_server_brings() {
    let mut cluster = single_with_stream();
    cluster.stop(0).unwrap();
    (0..3).for_each(|index| restart_clustered(&mut cluster, index, true));
    let create = || {
        let response = cluster.client(0)?.api("STREAM.CREATE.S", &config("S", 1))?;
        response["state"]["messages"].as_u64().ok_or_else(|| response.to_string().into())
    };
    assert_eq!(support::retry("the stream", create).unwrap(), 10);
}

#[test]
fn a_replica_that_waits_in_vain_for_the_others_keeps_its_name_across_a_restart_and_becomes_an_orphan() {
    let mut cluster = single_with_stream();
    cluster.stop(0).unwrap();
    // The offer stays without a response, because the meta leader waits for those of the other two replicas.
    let label = Label::Adopt.path(&::store::StorePaths::beside(&store(&cluster, 0)), &support::with_keys("APP"), "S");
    fs::write(label, [0, 1, 2].map(Cluster::name).join("\n")).unwrap();
    (0..3).for_each(|index| restart_clustered(&mut cluster, index, true));
    cluster.server(0).wait_for_log("Offering stream 'APP > S'").unwrap();
    cluster.stop(0).unwrap();
    cluster.restart(0).unwrap();
    let is_adopting = || {
        let health = cluster.monitor(0, "/healthz")?.to_string();
        if health.contains("is entering") { Ok(()) } else { Err(health.into()) }
    };
    retry("the health check", is_adopting).unwrap();
    cluster.meta_leader().unwrap();
    let response = cluster.client(0).unwrap().api("STREAM.CREATE.S", &config("S", 1)).unwrap();
    assert_eq!(response["error"]["err_code"], 10008, "{response}");

    wait_readyz(&cluster, 0);
    let orphans = cluster.monitor(0, "/jsz").unwrap()["orphans"].to_string();
    assert!(orphans.contains("most of its 3 replicas are missing"), "{orphans}");
    cluster.stop(0).unwrap();
    let plan = adopt(&stream_dir(&cluster, 0, "S"), &["--cluster"]);
    assert!(plan.contains("only its missing replicas"), "{plan}");
    cluster.restart(0).unwrap();
    wait_readyz(&cluster, 0);
    assert_holds(&cluster, "S", 10);
    cluster.create_stream(&config("T", 3)).unwrap();
}

#[test]
fn of_two_servers_that_bring_a_stream_of_one_name_one_keeps_an_orphan() {
    let mut cluster = unborn(3);
    for index in 0..2 {
        restart_clustered(&mut cluster, index, false);
        cluster.api("STREAM.CREATE.S", &config("S", 1)).unwrap();
        publish(&cluster, "S", 1..=3 + index as u64);
        cluster.stop(index).unwrap();
    }
    (0..3).for_each(|index| restart_clustered(&mut cluster, index, true));
    (0..2).for_each(|index| wait_readyz(&cluster, index));
    let winner = cluster.stream_leader("S").unwrap();
    assert_holds(&cluster, "S", 3 + winner as u64);
    cluster.server(1 - winner).wait_for_log("'APP > S' is an orphan").unwrap();
    assert!(stream_dir(&cluster, 1 - winner, "S").exists());
}

#[test]
#[ignore = "long run: two_empty_servers_leave_the_cluster_that_they_have_begun_for_the_survivor has the rule"]
fn two_empty_servers_that_have_begun_a_cluster_return_to_the_survivor() {
    let mut cluster = three();
    cluster.create_stream(&config("S", 3)).unwrap();
    publish(&cluster, "S", 1..=3);
    wait_held(&cluster, 2, "S", 3);
    (0..3).for_each(|index| cluster.stop(index).unwrap());
    for index in 0..2 {
        // Their routes name only the seed server.
        let path = cluster.server(index).config_path();
        let text = fs::read_to_string(path).unwrap();
        let (before, rest) = text.split_once("routes: [").unwrap();
        let (routes, after) = rest.split_once(']').unwrap();
        fs::write(path, format!("{before}routes: [{}]{after}", routes.split(',').next().unwrap())).unwrap();
        fs::remove_dir_all(store(&cluster, index)).unwrap();
        cluster.restart(index).unwrap();
    }
    (0..2).for_each(|index| wait_readyz(&cluster, index));
    cluster.restart(2).unwrap();
    (0..3).for_each(|index| wait_held(&cluster, index, "S", 3));
}

#[test]
#[ignore = "long run: a_server_with_an_empty_disk_takes_the_place_of_its_name has the rule"]
fn an_empty_server_takes_the_place_of_a_dead_one() {
    let mut cluster = three();
    let first = cluster.create_stream(&config("S", 3)).unwrap();
    publish(&cluster, "S", 1..=10);
    consume(&cluster, "S", 4);
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    // After all three, no disk is left that had the messages at first.
    for index in variants(&[0, 1, 2], 1).iter().map(|step| (first + step) % 3) {
        cluster.replace(index).unwrap();
        wait_held(&cluster, index, "S", 10);
        (0..3).for_each(|index| wait_readyz(&cluster, index));
    }
    publish(&cluster, "S", 11..=11);
    assert_holds(&cluster, "S", 11);
    assert_eq!(ack_floor(&cluster, "S"), 4);
}

#[test]
fn a_removed_server_joins_as_a_new_one_after_a_restart_and_sets_its_files_aside() {
    let mut cluster = tagged(3).start().unwrap();
    cluster.create_stream(&config("S", 3)).unwrap();
    publish(&cluster, "S", 1..=5);
    wait_readyz(&cluster, 2);
    remove_server(&mut cluster, 2);
    cluster.restart(2).unwrap();
    cluster.server(2).wait_for_log("JetStream starts as a new server").unwrap();
    wait_held(&cluster, 2, "S", 5);
    wait_readyz(&cluster, 2);
    assert!(store(&cluster, 2).join("nats-rs/set-aside/1/nats-rs/raft/doubt").exists());
}

#[test]
fn the_removal_of_the_meta_leader_is_confirmed_when_the_others_no_longer_need_it() {
    let mut cluster = Cluster::launch(support::Implementation::NatsRs, 4).start().unwrap();
    (0..4).for_each(|index| wait_readyz(&cluster, index));
    let old = cluster.meta_leader().unwrap();
    let mut admin = cluster.client_as(cluster.other_than(old), "sys").unwrap();
    let response = admin.api("SERVER.REMOVE", &json!({"peer": Cluster::name(old)})).unwrap();
    cluster.kill(old).unwrap();
    cluster.kill(cluster.other_than(old)).unwrap();
    assert_eq!(response["success"], true, "{response}");
    cluster.meta_leader().unwrap();
}
