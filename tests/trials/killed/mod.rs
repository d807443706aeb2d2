//! A server that is killed, or loses its power, under mixed load, again and again: what it acknowledged is there, what
//! was acknowledged to it is not delivered again, and no sequence is given twice.

mod churn;
mod cluster;
mod fault_sets;
mod faults;
mod lives;
mod load;
pub(crate) mod many_streams;
mod said;
mod silent_workers;

use std::time::Duration;

use support::{Implementation, Launch, MountedImage, Random, Server, ServerLogs};
use test_size::size;

use load::Load;
use said::Said;

/// Bursts before the end, at most.
const BURSTS_MAX: u64 = 40;

fn power_cuts() -> u64 {
    size(3, 15, 200)
}

fn start(store_dir: &str) -> Server {
    let config = format!("jetstream {{ store_dir: \"{store_dir}\" }}");
    Launch::new(Implementation::NatsRs)
        .config(config)
        .ready_patience(Duration::from_secs(60))
        .start()
        .expect("the server starts")
}

/// Works until it is cut off, over and over, and checks what is left each time.
fn run(server: &mut Server, ends: u64, seed: u64, mut cut: impl FnMut()) {
    let (mut said, mut random) = (Said::default(), Random::new(seed));
    let mut load = Load::connect(server, &mut said).expect("the server answers");
    load.create_streams().expect("the streams are new");
    for end in 0..ends {
        let bursts = 1 + random.below(BURSTS_MAX);
        load.work(bursts, &mut random).expect("the server takes what it is sent");
        server.kill().expect("it is running");
        load.read_rest();
        cut();
        server.restart().expect("the server starts again");
        load = Load::connect(server, &mut said).expect("the server answers");
        load.check().unwrap_or_else(|error| panic!("after end {end}: {error}"));
    }
    load.finish().expect("the server answers");
    said.check_log_is_complete();
    println!("{ends} ends: {said}");
}

#[test]
fn a_killed_server_has_what_it_acknowledged() {
    let _logs = ServerLogs::collect("killed");
    let mut server = start("@DIR@/js");
    run(&mut server, size(4, 30, 200), 7, || {});
}

#[test]
#[should_panic(expected = "is lost")]
fn the_comparison_finds_a_lost_message() {
    let (server, mut said) = (start("@DIR@/js"), Said::default());
    let mut load = Load::connect(&server, &mut said).expect("the server answers");
    load.create_streams().expect("the streams are new");
    load.work(4, &mut Random::new(1)).expect("the server takes what it is sent");
    load.repeat_unacknowledged().expect("the server answers");
    let deleted = load.request("$JS.API.STREAM.MSG.DELETE.LOG", r#"{"seq":2}"#).expect("the server answers");
    assert_eq!(deleted["success"], true);
    load.compare().expect("the server answers");
}

#[test]
fn a_killed_server_has_streams_as_a_whole_or_not_at_all() {
    let _logs = ServerLogs::collect("killed-churn");
    churn::run(&mut start("@DIR@/js"), size(4, 30, 200), 9, || {});
}

#[test]
fn a_killed_server_has_what_many_streams_acknowledged() {
    let _logs = ServerLogs::collect("killed-many-streams");
    many_streams::run(&mut start("@DIR@/js"), size(2, 30, 200), 11, || {});
}

#[test]
fn an_encrypted_server_that_loses_its_power_has_what_it_acknowledged() {
    let _logs = ServerLogs::collect("power-cuts-encrypted");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let Some(mut disk) = MountedImage::new(folder.path(), 256 << 20).expect("the folder can be written") else {
        return;
    };
    let config = format!("jetstream {{ store_dir: \"{}/js\", key: secret }}", disk.place().display());
    let launch = Launch::new(Implementation::NatsRs).config(config).ready_patience(Duration::from_secs(60));
    let mut server = launch.start().expect("the server starts");
    run(&mut server, power_cuts(), 13, || disk.cut_power().expect("it was mounted before"));
}

#[test]
fn a_server_that_loses_its_power_has_what_it_acknowledged() {
    let _logs = ServerLogs::collect("power-cuts");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let Some(mut disk) = MountedImage::new(folder.path(), 256 << 20).expect("the folder can be written") else {
        return;
    };
    let mut server = start(&disk.place().join("js").to_string_lossy());
    run(&mut server, power_cuts(), 8, || disk.cut_power().expect("it was mounted before"));
    drop(server);
    let mut server = start(&disk.place().join("churn").to_string_lossy());
    let cut = || disk.cut_power().expect("it was mounted before");
    churn::run(&mut server, power_cuts(), 10, cut);
    drop(server);
    let mut server = start(&disk.place().join("many").to_string_lossy());
    many_streams::run(&mut server, power_cuts(), 12, || disk.cut_power().expect("it was mounted before"));
    drop(server);
}
