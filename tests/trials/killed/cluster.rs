//! Three servers, of which one or all are killed or lose their power, while the load continues.
//!
//! `TEST_SERVERS=go` checks the test itself with nats-server.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Cluster, ClusterLaunch, Implementation, MountedImage, Random, Server, ServerLogs};

use crate::killed::BURSTS_MAX;
use crate::killed::load::Load;
use crate::killed::said::Said;

/// How long a test waits for equal replicas.
const PATIENCE: Duration = Duration::from_secs(120);

/// Prepares servers with more options in their `jetstream` block.
pub(crate) fn launch(size: usize, options: &str) -> ClusterLaunch {
    match support::chosen_servers().as_deref() {
        Some("go") => {
            Cluster::launch(Implementation::NatsServer, size).jetstream(format!("sync_interval: always\n{options}"))
        }
        _ => Cluster::launch(Implementation::NatsRs, size).jetstream(options),
    }
}

/// Prepares servers whose stores are on images in `folder`. `None` if the test is skipped, see [`MountedImage::new`].
pub(crate) fn launch_on_images(size: usize, folder: &Path, bytes: u64) -> Option<(ClusterLaunch, Vec<MountedImage>)> {
    let mount = |index: usize| MountedImage::new(&folder.join(index.to_string()), bytes).expect("it can be written");
    let disks = (0..size).map(mount).collect::<Option<Vec<_>>>()?;
    let stores: Vec<_> = disks.iter().map(|disk| format!("\"{}\"", disk.place().join("js").display())).collect();
    let launch = launch(size, "store_dir: $STORE");
    Some((launch.adjust(move |index, launch| launch.environment("STORE", &stores[index])), disks))
}

/// Returns the state of each stream and consumer, as one server has stored it.
fn stored_state(server: &Server) -> BTreeMap<String, Value> {
    let report = server.monitor("/jsz?accounts=true&streams=true&consumers=true").and_then(|it| it.json());
    let report = report.unwrap_or_default();
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut states = BTreeMap::new();
    for stream in list(&report["account_details"]).iter().flat_map(|account| list(&account["stream_detail"])) {
        let state = ["messages", "bytes", "first_seq", "last_seq", "num_subjects"].map(|key| &stream["state"][key]);
        states.insert(stream["name"].to_string(), json!(state));
        for it in list(&stream["consumer_detail"]) {
            let state = [&it["delivered"]["consumer_seq"], &it["delivered"]["stream_seq"], &it["num_ack_pending"]];
            states.insert(it["name"].to_string(), json!(state));
        }
    }
    states
}

/// Waits until all servers have the four streams and the consumer in the same state, and returns how long that took.
pub(crate) fn await_equal_replicas(servers: &[Server], start: Instant) -> Duration {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let states: Vec<_> = servers.iter().map(stored_state).collect();
        if states.iter().all(|state| state.len() == 5 && *state == states[0]) {
            let took = start.elapsed();
            test_size::assert_in_time("equal replicas", took, Duration::from_secs(10));
            return took;
        }
        assert!(Instant::now() < deadline, "the replicas differ after {PATIENCE:?}: {states:?}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Ends one server, or every third time all of them. `cut` is called for each before it starts again.
fn run(cluster: &mut Cluster, ends: u64, mut cut: impl FnMut(usize)) -> support::Result<()> {
    let mut said = Said::of_cluster(3);
    let (mut random, mut slowest) = (Random::new(ends), Duration::ZERO);
    Load::connect(cluster.server(0), &mut said)?.create_streams()?;
    for end in 0..ends {
        let [entrance, victim] = [(); 2].map(|()| usize::try_from(random.below(3)).unwrap_or_default());
        let victims = if end % 3 == 1 { 0..3 } else { victim..victim + 1 };
        let mut load = Load::connect(cluster.server(entrance), &mut said)?;
        load.work(1 + random.below(BURSTS_MAX), &mut random)?;
        victims.clone().try_for_each(|victim| cluster.server(victim).signal(rustix::process::Signal::KILL))?;
        victims.clone().try_for_each(|victim| cluster.kill(victim))?;
        if victims.contains(&entrance) {
            load.read_rest();
        } else {
            load.work(1 + random.below(4), &mut random)?;
        }
        if victims.len() == 1 && random.chance(3, 4) {
            load = Load::connect(cluster.server((victim + 1) % 3), &mut said)?;
            load.await_leaders()?;
            load.work(1 + random.below(BURSTS_MAX), &mut random)?;
        }
        drop(load);
        victims.clone().for_each(&mut cut);
        victims.clone().try_for_each(|victim| cluster.restart(victim))?;
        let returned = Instant::now();

        let mut load = Load::connect(cluster.server(entrance), &mut said)?;
        load.await_leaders()?;
        load.work(1 + random.below(BURSTS_MAX / 4), &mut random)?;
        load.repeat_unacknowledged()?;
        slowest = slowest.max(await_equal_replicas(cluster.servers(), returned));
        // The replica on the client's server responds to direct gets.
        let checked = said.log_checked;
        for server in cluster.servers() {
            said.log_checked = checked;
            Load::connect(server, &mut said)?.compare()?;
        }
    }
    Load::connect(cluster.server(0), &mut said)?.finish()?;
    said.check_log_is_complete();
    println!("{ends} ends: {said}; replicas were equal after at most {slowest:.2?}");
    Ok(())
}

#[test]
#[ignore = "long run: a variant of three_servers_that_lose_their_power_have_what_they_acknowledged"]
fn three_killed_servers_have_what_they_acknowledged() {
    let _logs = ServerLogs::collect("killed-cluster");
    let mut cluster = launch(3, "").start().expect("the cluster starts");
    run(&mut cluster, test_size::size(3, 12, 200), |_| {}).expect("the servers respond");
}

#[test]
fn three_servers_that_lose_their_power_have_what_they_acknowledged() {
    let _logs = ServerLogs::collect("power-cuts-cluster");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let Some((launch, mut disks)) = launch_on_images(3, folder.path(), 512 << 20) else { return };
    let mut cluster = launch.start().expect("the cluster starts");
    let cut = |server: usize| disks[server].cut_power().expect("it was mounted before");
    run(&mut cluster, test_size::size(2, 9, 200), cut).expect("the servers respond");
}
