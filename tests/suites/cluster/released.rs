//! The stores of clusters that earlier releases wrote: everything in them is as it was, and continues.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use support::{Cluster, Implementation};

use crate::cluster::life::{wait_held, wait_readyz};
use crate::cluster::upgrade::format_level;
use crate::durable::fixture::Fixture;
use crate::durable::truth::{assert_no_damage, assert_whole};
use crate::durable::unfinished::{continue_streams, finish_queues, undelete};

/// The logs of the fixtures are complete, so a server that overlooked its snapshots would reach the same state without a sign.
fn assert_snapshots_are_read(store: &Path) {
    let mut command = Command::new(support::nats_rs());
    let output = command.args(["raft", "ls", "--key", "fixture-key", "-o", "json"]).arg(store).output().unwrap();
    let groups: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_default();
    assert!(groups.len() > 1, "{output:?}");
    for group in groups {
        assert!(group["snapshot_index"].as_u64() > Some(0) && group["condition"] == "trusted", "{group}");
    }
}

/// Opens the fixture of a cluster of this format level twice: with all servers, and with one that returns late.
fn open_and_continue(name: &str, level: u8) {
    support::needs_configured_accounts("its stores are those of a configured account");
    let fixture = Fixture::unpack(name);
    // In the clusters of 7e798bbd, some groups have no snapshot.
    if level >= 2 {
        (0..3).for_each(|index| assert_snapshots_are_read(&store_of(&fixture, index)));
    }
    continue_whole(&start(&fixture, 3), &fixture, level);
    // In a sample, a server returns late only to a cluster that has to raise its level.
    if level == 4 && !test_size::is_long() {
        return;
    }

    let fixture = Fixture::unpack(name);
    let mut cluster = start(&fixture, 2);
    for (name, stream) in fixture.streams().iter().filter(|(_, stream)| stream["config"]["num_replicas"] == 3) {
        let info = cluster.api(&format!("STREAM.INFO.{name}"), &Value::Null).unwrap();
        assert_eq!(info["state"]["last_seq"], stream["state"]["last_seq"], "{info}");
    }
    cluster.grow().unwrap();
    if test_size::is_long() {
        continue_whole(&cluster, &fixture, level);
    } else {
        wait_for_replicas(&cluster, &fixture);
    }
}

fn store_of(fixture: &Fixture, index: usize) -> PathBuf {
    fixture.folder().join(format!("s{}", index + 1))
}

/// Starts the first `count` servers.
fn start(fixture: &Fixture, count: usize) -> Cluster {
    let mut launch = Cluster::launch(Implementation::NatsRs, count);
    for index in 0..3 {
        launch = launch.config_of(index, format!("jetstream {{ {} }}", fixture.settings(&store_of(fixture, index))));
    }
    launch.start().unwrap()
}

/// Waits until all servers have format level 4, and all replicas their last message.
fn wait_for_replicas(cluster: &Cluster, fixture: &Fixture) {
    for index in 0..3 {
        wait_readyz(cluster, index);
        assert_eq!(format_level(cluster, index), 4);
    }
    for (name, stream) in fixture.all_streams() {
        for index in Cluster::members(&cluster.wait_current(name).unwrap()) {
            wait_held(cluster, index, name, stream["state"]["last_seq"].as_u64().unwrap());
        }
    }
}

fn continue_whole(cluster: &Cluster, fixture: &Fixture, level: u8) {
    wait_for_replicas(cluster, fixture);
    let address = cluster.server(0).address();
    assert_whole(address, fixture.truth());
    if level >= 2 {
        finish_queues(address, fixture.truth());
        undelete(address, fixture.truth());
    }
    continue_streams(address, &["log.1", "work.1", "one.1", "grown.1", "shrunk.1"]);
    cluster.servers().iter().for_each(assert_no_damage);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_stopped_cluster_of_7e798bbd_opens_whole() {
    open_and_continue("rs-cluster-stopped", 1);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_killed_cluster_of_7e798bbd_opens_whole() {
    open_and_continue("rs-cluster-killed", 1);
}

#[test]
fn the_killed_and_encrypted_cluster_of_7e798bbd_opens_whole() {
    open_and_continue("rs-cluster-killed-sealed", 1);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_stopped_cluster_of_bfa9840d_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-bfa9840d-stopped", 2);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_killed_cluster_of_bfa9840d_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-bfa9840d-killed", 2);
}

#[test]
fn the_killed_and_encrypted_cluster_of_bfa9840d_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-bfa9840d-killed-sealed", 2);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_stopped_cluster_of_c8804cb2_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-c8804cb2-stopped", 3);
}

#[test]
fn the_killed_and_encrypted_cluster_of_c8804cb2_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-c8804cb2-killed-sealed", 3);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_killed_cluster_of_0_5_0_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-0.5.0-killed", 4);
}

#[test]
fn the_killed_and_encrypted_cluster_of_ab25beb0_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-ab25beb0-killed-sealed", 4);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_killed_cluster_of_0_6_0_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-0.6.0-killed", 4);
}

#[test]
#[ignore = "long run: a sample opens one cluster of each format"]
fn the_killed_and_encrypted_cluster_of_0_7_0_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-0.7.0-killed-sealed", 4);
}

#[test]
fn the_killed_and_encrypted_cluster_of_c1f9ac26_opens_whole_and_its_work_is_finished() {
    open_and_continue("rs-cluster-c1f9ac26-killed-sealed", 4);
}
