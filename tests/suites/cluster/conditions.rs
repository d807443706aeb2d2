//! Disks that fail, are slow, full or damaged, and a clock that is wrong: the cluster continues and loses nothing.

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Client, Cluster, FaultSwitches, Implementation, MountedImage, Server, retry};
use tempfile::TempDir;
use test_size::{assert_in_time, size};

fn start_with_faults() -> (FaultSwitches, Cluster) {
    let (faults, launch) = FaultSwitches::install(Cluster::launch(Implementation::NatsRs, 3));
    (faults, launch.start().unwrap())
}

/// Creates a stream with three replicas whose subject is its name, and returns its leader.
pub fn create(cluster: &Cluster, stream: &str) -> usize {
    cluster.create_stream(&json!({"name": stream, "subjects": [stream], "num_replicas": 3, "duplicate_window": 7_200_000_000_000_u64})).unwrap()
}

fn publish(server: &Server, stream: &str, seq: u64, size: usize) -> support::Result<Value> {
    let mut client = Client::connect(server.address(), "")?;
    client.set_patience(Duration::from_secs(2));
    Ok(client.request(stream, &[("Nats-Msg-Id", &seq.to_string())], &vec![b'x'; size])?.json())
}

/// Publishes a message until it is acknowledged, which must be with this sequence.
pub fn store_one(server: &Server, stream: &str, seq: u64, size: usize) {
    let ack = retry("an acknowledgement", || {
        let ack = publish(server, stream, seq, size)?;
        if ack["error"].is_null() && ack["seq"].is_u64() { Ok(ack) } else { Err(ack.to_string().into()) }
    });
    assert_eq!(ack.unwrap_or_else(|error| panic!("{error}\n{}", server.log()))["seq"], seq);
}

pub fn store(server: &Server, stream: &str, sequences: RangeInclusive<u64>) {
    sequences.for_each(|seq| store_one(server, stream, seq, 100));
}

/// Waits until each running server is healthy and has this many messages in its own replica.
pub fn expect_messages(cluster: &Cluster, stream: &str, count: u64) {
    expect_state(cluster, stream, count, count);
}

/// The same for a stream from which messages were removed.
pub fn expect_state(cluster: &Cluster, stream: &str, count: u64, last_seq: u64) {
    for index in cluster.running() {
        let has_all = || {
            let jsz = cluster.monitor(index, "/jsz?streams=true")?;
            let accounts = jsz["account_details"].as_array().into_iter().flatten();
            let mut streams = accounts.flat_map(|account| account["stream_detail"].as_array().into_iter().flatten());
            let state = streams.find(|detail| detail["name"] == stream).map(|detail| &detail["state"]);
            let is_complete = state.is_some_and(|state| state["messages"] == count && state["last_seq"] == last_seq);
            if is_complete { Ok(()) } else { Err(format!("{} has {state:?}", Cluster::name(index)).into()) }
        };
        retry("all messages", has_all).unwrap();
        wait_for_health(cluster, index, "\"ok\"");
    }
    cluster.wait_current(stream).unwrap();
}

fn wait_for_health(cluster: &Cluster, index: usize, text: &str) {
    let reported = || {
        let health = cluster.server(index).monitor("/healthz")?.text();
        if health.contains(text) { Ok(()) } else { Err(health.into()) }
    };
    retry(text, reported).unwrap();
}

fn wait_for_other_leader(cluster: &Cluster, stream: &str, old: usize) {
    let has_moved = || if cluster.stream_leader(stream)? == old { Err("it still leads".into()) } else { Ok(()) };
    retry("another leader", has_moved).unwrap();
}

#[test]
fn the_tools_repeat_a_message_with_an_id_whose_leader_fails() {
    let (faults, cluster) = start_with_faults();
    let leader = create(&cluster, "S");
    store(cluster.server(leader), "S", 1..=3);
    faults.set(leader, "fail", true);
    let output = crate::cluster::commands::command(&cluster, "app", "pub -J S x -H Nats-Msg-Id:4").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    store(cluster.server(leader), "S", 5..=5);
}

#[test]
fn a_failed_sync_stops_the_replicas_of_its_server_and_not_the_server() {
    let (faults, mut cluster) = start_with_faults();
    let mut slowest = Duration::ZERO;
    create(&cluster, "S");
    for last in (0..size(1, 5, 50)).map(|round| round * 8) {
        let leader = cluster.stream_leader("S").unwrap();
        store(cluster.server(leader), "S", last + 1..=last + 3);
        faults.set(leader, "fail", true);
        let began = Instant::now();
        let mut client = cluster.client(leader).unwrap();
        let first = client.request("S", &[("Nats-Msg-Id", &(last + 4).to_string())], &[b'x'; 100]).unwrap();
        // The followers may have committed it without the leader, or another write may have failed before.
        let is_explicit = first.status() == Some(503) || first.json()["error"]["err_code"] == 10077;
        assert!(is_explicit || first.json()["seq"] == last + 4, "{}", first.json());
        // Its clients still reach the stream.
        store(cluster.server(leader), "S", last + 4..=last + 6);
        wait_for_other_leader(&cluster, "S", leader);
        slowest = slowest.max(began.elapsed());
        wait_for_health(&cluster, leader, "replicated streams are stopped on this server");
        faults.set(leader, "fail", false);
        store(cluster.server(leader), "S", last + 7..=last + 8);
        wait_for_health(&cluster, leader, "replicated streams are stopped on this server");
        cluster.stop(leader).unwrap();
        cluster.restart(leader).unwrap();
        expect_messages(&cluster, "S", last + 8);
    }
    assert_in_time("another leader after a failed sync", slowest, Duration::from_secs(5));
}

#[test]
fn a_leader_whose_disk_hangs_hands_over() {
    let (faults, cluster) = start_with_faults();
    let leader = create(&cluster, "S");
    store(cluster.server(leader), "S", 1..=3);
    faults.set(leader, "slow", true);
    store(cluster.server(cluster.other_than(leader)), "S", 4..=6);
    wait_for_health(&cluster, leader, "takes more than 1s for a sync");
    wait_for_other_leader(&cluster, "S", leader);
    faults.set(leader, "slow", false);
    assert_eq!(cluster.wait_current("S").unwrap()["state"]["messages"], 6);
}

#[test]
fn a_leader_whose_clock_is_wrong_hands_over() {
    let (faults, cluster) = start_with_faults();
    let leader = create(&cluster, "S");
    store(cluster.server(leader), "S", 1..=3);
    faults.set(leader, "clock", true);
    wait_for_health(&cluster, leader, "the clock differs by more than 10s");
    wait_for_other_leader(&cluster, "S", leader);
    store(cluster.server(leader), "S", 4..=6);
    assert!(!cluster.server(cluster.other_than(leader)).log().contains("the clock differs"));
    faults.set(leader, "clock", false);
    expect_messages(&cluster, "S", 6);
}

#[test]
fn full_disks_reject_publishers_until_there_is_space_again() {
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
    let cluster = launch.start().unwrap();
    let fill = |index: usize| {
        let stat = rustix::fs::statvfs(&places[index]).unwrap();
        let bytes = stat.f_bavail * stat.f_frsize - (3 << 20);
        fs::write(places[index].join("filler"), vec![1; bytes as usize]).unwrap();
        wait_for_health(&cluster, index, "has less than 4 MiB free");
    };
    let (mut rejection, mut resumption) = (Duration::ZERO, Duration::ZERO);
    create(&cluster, "S");
    create(&cluster, "OLD");
    create(&cluster, "PROBE");
    for round in 0..size(1, 4, 50) {
        let (leader, last) = (cluster.stream_leader("S").unwrap(), round * 7);
        let (server, full) = (cluster.server(leader), [leader, cluster.other_than(leader)]);
        store(server, "S", last + 1..=last + 3);
        store(server, "OLD", round * 2 + 1..=round * 2 + 2);
        fill(full[0]);
        wait_for_other_leader(&cluster, "S", leader);
        store(server, "S", last + 4..=last + 5);

        // Now no quorum has space. Until the leader has learned that, the probes are stored.
        fill(full[1]);
        let is_rejected = || {
            let mut client = Client::connect(server.address(), "")?;
            client.set_patience(Duration::from_secs(2));
            let began = Instant::now();
            let ack = client.request("PROBE", &[], b"")?.json();
            if ack["error"]["err_code"] == 10047 { Ok(began.elapsed()) } else { Err(ack.to_string().into()) }
        };
        rejection = rejection.max(retry("the rejection", is_rejected).unwrap());
        let consumer = json!({"stream_name": "S", "config": {"durable_name": format!("C{round}")}});
        cluster.api(&format!("CONSUMER.CREATE.S.C{round}"), &consumer).unwrap();
        // A repeated deletion is an error, so the state decides.
        drop(cluster.api("STREAM.MSG.DELETE.OLD", &json!({"seq": round * 2 + 1, "no_erase": true})));
        assert_eq!(cluster.api("STREAM.INFO.OLD", &Value::Null).unwrap()["state"]["messages"], 1);
        cluster.api("STREAM.PURGE.OLD", &Value::Null).unwrap();
        assert_eq!(cluster.api("STREAM.INFO.OLD", &Value::Null).unwrap()["state"]["messages"], 0);

        full.into_iter().for_each(|index| fs::remove_file(places[index].join("filler")).unwrap());
        let began = Instant::now();
        store(server, "S", last + 6..=last + 7);
        resumption = resumption.max(began.elapsed());
        expect_messages(&cluster, "S", last + 7);
    }
    assert_in_time("an acknowledgement after space was freed", resumption, Duration::from_secs(5));
    assert_in_time("the error on full disks", rejection, Duration::from_millis(100));
}

#[test]
fn a_follower_above_its_storage_limit_reports_that_does_not_lead_and_stops_growing() {
    let small = "jetstream { store_dir: \"@DIR@/store\", max_file: 100K }";
    let cluster = Cluster::launch(Implementation::NatsRs, 3).config_of(2, small).start().unwrap();
    create(&cluster, "S");
    // Its response does not matter, since the leadership may return at once.
    let step_down = |preferred: &str| {
        cluster.client(0)?.api("STREAM.LEADER.STEPDOWN.S", &json!({"placement": {"preferred": preferred}}))
    };
    let stored = || {
        if cluster.stream_leader("S")? == 2 {
            step_down("N1")?;
        }
        let ack = publish(cluster.server(0), "S", 1, 200_000)?;
        if ack["seq"] == 1 { Ok(()) } else { Err(ack.to_string().into()) }
    };
    retry("a large message", stored).unwrap();
    wait_for_health(&cluster, 2, "but its max_file_store is 100000");
    retry("a step-down", || Ok(step_down("N3")?)).unwrap();
    store(cluster.server(2), "S", 2..=4);
    wait_for_other_leader(&cluster, "S", 2);
    expect_messages(&cluster, "S", 4);

    // Far above the limit, the leader rejects messages, but only those of streams that have a replica there.
    let mut seq = 4;
    let is_rejected = || {
        seq += 1;
        let ack = publish(cluster.server(0), "S", seq, 200_000)?;
        if ack["error"]["err_code"] == 10023 { Ok(()) } else { Err(ack.to_string().into()) }
    };
    retry("the rejection", is_rejected).unwrap();
    cluster.create_stream(&json!({"name": "OTHER", "num_replicas": 2, "max_bytes": 1 << 20})).unwrap();
    store(cluster.server(0), "OTHER", 1..=1);
    cluster.api("STREAM.PURGE.S", &Value::Null).unwrap();
    let last = cluster.wait_current("S").unwrap()["state"]["last_seq"].as_u64().unwrap();
    let is_stored =
        || Some(publish(cluster.server(0), "S", 0, 1)?).filter(|it| it["seq"] == last + 1).ok_or("no".into());
    retry("a message after the purge", is_stored).unwrap();
}

#[test]
fn unique_tag_and_max_ha_assets_restrict_the_placement() {
    let launch =
        Cluster::launch(Implementation::NatsRs, 3).jetstream("unique_tag: \"zone:\"\nlimits { max_ha_assets: 1 }");
    let tags = ["a", "a", "b"].map(|zone| format!("server_tags: [\"zone:{zone}\"]"));
    let cluster = (0..3).fold(launch, |launch, index| launch.config_of(index, &tags[index])).start().unwrap();
    let is_rejected = |name: &str, replicas: u8, reason: &str| {
        let rejection = || {
            let response = cluster
                .client(0)?
                .api(&format!("STREAM.CREATE.{name}"), &json!({"name": name, "num_replicas": replicas}))?;
            assert!(!response["error"].is_null(), "{response}");
            if response.to_string().contains(reason) { Ok(()) } else { Err(response.to_string().into()) }
        };
        retry(reason, rejection).unwrap();
    };
    is_rejected("THREE", 3, "server tag not unique");
    cluster.create_stream(&json!({"name": "TWO", "num_replicas": 2})).unwrap();
    assert!(Cluster::members(&cluster.wait_current("TWO").unwrap()).contains(&2));
    is_rejected("MORE", 2, "miscellaneous issue");
    cluster.create_stream(&json!({"name": "ONE"})).unwrap();
}

fn last_log_file(raft: &Path) -> PathBuf {
    let files = fs::read_dir(raft.join("log")).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|its| its == "raftlog")).max().unwrap()
}

/// Changes the bytes of the last file of the log, without the zeros that follow them.
fn edit_log(raft: &Path, edit: fn(&mut Vec<u8>)) {
    let path = last_log_file(raft);
    let mut bytes = fs::read(&path).unwrap();
    bytes.truncate(bytes.iter().rposition(|byte| *byte != 0).unwrap() + 1);
    edit(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

/// Damages each server in turn. In the end, no replica is one that has received the first messages from a client.
fn heal(damages: [fn(&Path); 3]) {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    create(&cluster, "S");
    for (index, damage) in damages.into_iter().enumerate() {
        let last = 20 * (index as u64 + 1);
        store(cluster.server(index), "S", last - 19..=last - 5);
        expect_messages(&cluster, "S", last - 5);
        cluster.kill(index).unwrap();
        damage(&cluster.server(index).folder().join("store/nats-rs/raft"));
        store(cluster.server(cluster.other_than(index)), "S", last - 4..=last);
        cluster.restart(index).unwrap();
        cluster.wait_ready().unwrap();
        expect_messages(&cluster, "S", last);
    }
}

#[test]
#[ignore = "long run: no_damaged_byte_goes_unnoticed has the rule, and a_log_that_is_missing_heals the recovery"]
fn a_log_that_is_truncated_or_damaged_heals() {
    heal([
        |raft| edit_log(raft, |bytes| bytes.truncate(bytes.len() / 2)),
        |raft| {
            edit_log(raft, |bytes| bytes.iter_mut().rev().skip(500).step_by(700).take(4).for_each(|byte| *byte ^= 0x55))
        },
        |raft| edit_log(raft, |bytes| bytes[..8].fill(0xff)),
    ]);
}

#[test]
fn a_log_that_is_missing_heals() {
    heal([
        |raft| fs::remove_file(last_log_file(raft)).unwrap(),
        |raft| fs::remove_dir_all(raft).unwrap(),
        |raft| fs::write(raft.join("doubt"), "damaged").unwrap(),
    ]);
}

#[test]
fn a_server_that_is_restored_from_an_old_image_is_in_doubt_and_heals() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    create(&cluster, "S");
    store(cluster.server(0), "S", 1..=3);
    let [directory, image] = ["store", "image"].map(|name| cluster.server(0).folder().join(name));
    cluster.stop(0).unwrap();
    copy(&directory, &image);
    cluster.restart(0).unwrap();
    store(cluster.server(0), "S", 4..=9);
    expect_messages(&cluster, "S", 9);
    // The first pulse of the next run shows the others how far its log has come.
    cluster.stop(0).unwrap();
    cluster.restart(0).unwrap();
    expect_messages(&cluster, "S", 9);
    cluster.kill(0).unwrap();
    fs::remove_dir_all(&directory).unwrap();
    copy(&image, &directory);
    cluster.restart(0).unwrap();
    crate::cluster::links::wait_for_log(cluster.server(0), "another server remembers a later state");
    store(cluster.server(0), "S", 10..=12);
    expect_messages(&cluster, "S", 12);
}

#[test]
fn a_wrong_clock_at_a_start_without_the_third_server_is_reported_and_expires_nothing() {
    let (faults, mut cluster) = start_with_faults();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 3, "max_age": 900_000_000_000_u64})).unwrap();
    store(cluster.server(0), "S", 1..=2);
    // The server with the longer log wins the election.
    cluster.stop(1).unwrap();
    store(cluster.server(0), "S", 3..=3);
    [2, 0].into_iter().for_each(|index| cluster.kill(index).unwrap());
    faults.set(0, "ahead", true);
    (0..2).for_each(|index| cluster.restart(index).unwrap());
    store(cluster.server(0), "S", 4..=4);
    wait_for_health(&cluster, 0, "without a majority");
    faults.set(0, "ahead", false);
    cluster.restart(2).unwrap();
    expect_messages(&cluster, "S", 4);
}

/// Publishes without waiting, and expects that the messages get these sequences.
fn flood(client: &mut Client, sequences: RangeInclusive<u64>) {
    let replies = Vec::from_iter(sequences.map(|seq| (seq, client.send_request("S", &[], &[7; 128 << 10]).unwrap())));
    for (seq, reply) in replies {
        let ack = client.response(&reply).unwrap().json();
        assert_eq!(ack["seq"], seq, "{ack}");
    }
}

#[test]
fn a_flood_of_110_mib_passes_from_a_leader_with_a_slow_disk_to_the_next() {
    let (faults, cluster) = start_with_faults();
    let leader = create(&cluster, "S");
    store(cluster.server(leader), "S", 1..=1);
    expect_messages(&cluster, "S", 1);
    faults.set(leader, "slow", true);
    flood(&mut cluster.client(leader).unwrap(), 2..=880);
    faults.set(leader, "slow", false);
    expect_messages(&cluster, "S", 880);
}

#[test]
fn a_flood_of_a_stream_that_may_take_88_percent_of_its_volume_is_not_rejected() {
    let folders = [(); 3].map(|()| TempDir::new().unwrap());
    let disks = folders.iter().map(|folder| MountedImage::new(folder.path(), 512 << 20).unwrap());
    let Some(disks) = disks.collect::<Option<Vec<_>>>() else { return };
    let stat = rustix::fs::statvfs(disks[0].place()).unwrap();
    let bytes = stat.f_bavail * stat.f_frsize;
    let mut launch = Cluster::launch(Implementation::NatsRs, 3);
    for (index, disk) in disks.iter().enumerate() {
        launch = launch.config_of(
            index,
            format!("jetstream {{ store_dir: {:?}, max_file: {bytes} }}", disk.place().join("store")),
        );
    }
    let cluster = launch.start().unwrap();
    let leader =
        cluster.create_stream(&json!({"name": "S", "num_replicas": 3, "max_bytes": bytes / 100 * 88})).unwrap();
    let mut client = cluster.client(leader).unwrap();
    (0..700).for_each(|mib| flood(&mut client, mib * 8 + 1..=mib * 8 + 8));
}
