//! The files of the Raft log: they shrink, lose erased messages, and leave a way out of a full disk.

use std::fs;
use std::io::Write;
use std::path::PathBuf;

use serde_json::{Value, json};
use support::{Cluster, Implementation, MountedImage, retry};
use tempfile::TempDir;

use crate::cluster::conditions::{create, expect_messages, expect_state, store, store_one};

/// Waits until the contents of the log's files meet a condition on all servers.
fn wait_for_logs(cluster: &Cluster, what: &str, is_met: impl Fn(&[u8]) -> bool) {
    for index in cluster.running() {
        let check = || {
            let files = fs::read_dir(cluster.server(index).folder().join("store/nats-rs/raft/log")).unwrap();
            let bytes: Vec<_> = files.filter_map(|file| fs::read(file.ok()?.path()).ok()).collect();
            if is_met(&bytes.concat()) { Ok(()) } else { Err(format!("not on {}", Cluster::name(index)).into()) }
        };
        retry(what, check).unwrap();
    }
}

fn has_secret(bytes: &[u8]) -> bool {
    bytes.split(|byte| *byte != b'x').any(|run| run.len() >= 1000)
}

/// Starts a cluster whose logs all have the first message of the stream `S`.
fn cluster_with_secret() -> Cluster {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    create(&cluster, "S");
    store_one(cluster.server(0), "S", 1, 1000);
    wait_for_logs(&cluster, "the message", has_secret);
    cluster
}

/// Restarts the servers one by one, because a stop makes the snapshot that would otherwise follow within a minute. That snapshot
/// has only what its replica has applied, and a replica is listed as current before it has applied the removal.
fn restart_after_removal(cluster: &mut Cluster, count: u64, last_seq: u64) {
    for index in 0..3 {
        expect_state(cluster, "S", count, last_seq);
        cluster.stop(index).unwrap();
        cluster.restart(index).unwrap();
        cluster.wait_ready().unwrap();
    }
}

#[test]
fn the_log_stays_within_a_share_of_the_storage_limit() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("max_file_store: 16MB").start().unwrap();
    create(&cluster, "IDLE");
    store(cluster.server(0), "IDLE", 1..=3);
    create(&cluster, "S");
    (1..=16).for_each(|seq| store_one(cluster.server(0), "S", seq, 500_000));
    expect_messages(&cluster, "S", 16);
    wait_for_logs(&cluster, "a short log", |bytes| bytes.len() < 5 << 20);
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    cluster.wait_ready().unwrap();
    expect_messages(&cluster, "IDLE", 3);
    expect_messages(&cluster, "S", 16);
}

#[test]
fn an_erased_message_leaves_the_log_and_other_streams_keep_theirs() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    create(&cluster, "OTHER");
    store(cluster.server(0), "OTHER", 1..=3);
    create(&cluster, "S");
    store_one(cluster.server(0), "S", 1, 1000);
    store(cluster.server(0), "S", 2..=2);
    wait_for_logs(&cluster, "the message", has_secret);
    // A repeated deletion is an error, so the state decides.
    drop(cluster.api("STREAM.MSG.DELETE.S", &json!({"seq": 1})));
    restart_after_removal(&mut cluster, 1, 2);
    wait_for_logs(&cluster, "the erasure", |bytes| !has_secret(bytes));
    expect_messages(&cluster, "OTHER", 3);
}

#[test]
fn a_deleted_stream_leaves_the_log_also_of_a_server_that_is_killed_before_it_erases() {
    let mut cluster = cluster_with_secret();
    // A repeated deletion is an error, so the files decide.
    drop(cluster.api("STREAM.DELETE.S", &Value::Null));
    // This follows the removal in the log of each server.
    (0..3).for_each(|index| crate::cluster::life::wait_deleted(&cluster, index, "S"));
    create(&cluster, "OTHER");
    store(cluster.server(0), "OTHER", 1..=3);
    cluster.kill(2).unwrap();
    cluster.restart(2).unwrap();
    wait_for_logs(&cluster, "the erasure", |bytes| !has_secret(bytes));
    expect_messages(&cluster, "OTHER", 3);
}

#[test]
#[ignore = "long run: purged_messages_leave_the_log_also_if_no_block_is_emptied_or_a_server_restarts has the rule"]
fn a_purged_message_leaves_the_log_although_its_servers_stop() {
    let mut cluster = cluster_with_secret();
    cluster.api("STREAM.PURGE.S", &json!({"filter": "S"})).unwrap();
    restart_after_removal(&mut cluster, 0, 1);
    wait_for_logs(&cluster, "the erasure", |bytes| !has_secret(bytes));
}

#[test]
fn an_erased_message_leaves_the_logs_of_former_replicas() {
    let cluster = cluster_with_secret();
    cluster.api("STREAM.UPDATE.S", &json!({"name": "S", "subjects": ["S"], "num_replicas": 1})).unwrap();
    cluster.wait_current("S").unwrap();
    drop(cluster.api("STREAM.MSG.DELETE.S", &json!({"seq": 1})));
    wait_for_logs(&cluster, "the erasure", |bytes| !has_secret(bytes));
}

#[test]
fn servers_start_on_full_disks_and_delete_streams() {
    let folders = [(); 3].map(|()| TempDir::new().unwrap());
    let disks: Option<Vec<_>> =
        folders.iter().map(|folder| MountedImage::new(folder.path(), 64 << 20).unwrap()).collect();
    let Some(disks) = disks else {
        return;
    };
    let places: Vec<PathBuf> = disks.iter().map(|disk| disk.place().to_owned()).collect();
    let mut launch = Cluster::launch(Implementation::NatsRs, 3);
    for (index, place) in places.iter().enumerate() {
        launch = launch.config_of(index, format!("jetstream {{ store_dir: {:?}, max_file: 1G }}", place.join("store")));
    }
    let mut cluster = launch.start().unwrap();
    create(&cluster, "S");
    store(cluster.server(0), "S", 1..=3);
    create(&cluster, "OLD");
    (1..=16).for_each(|seq| store_one(cluster.server(0), "OLD", seq, 500_000));
    expect_messages(&cluster, "OLD", 16);
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    for (index, place) in places.iter().enumerate() {
        let mut filler = fs::File::create(place.join("filler")).unwrap();
        for size in [1 << 20, 1 << 10] {
            while filler.write_all(&vec![1; size]).is_ok() {}
            drop(filler.sync_all());
        }
        cluster.restart(index).unwrap();
    }
    let is_deleted = || {
        let response = cluster.client(0)?.api("STREAM.DELETE.OLD", &Value::Null)?;
        let is_gone = response["success"] == true || response["error"]["err_code"] == 10059;
        if is_gone { Ok(()) } else { Err(response.to_string().into()) }
    };
    retry("the deletion", is_deleted).unwrap_or_else(|error| panic!("{error}\n{}", cluster.server(0).log()));
    store(cluster.server(0), "S", 4..=5);
    expect_messages(&cluster, "S", 5);
}
