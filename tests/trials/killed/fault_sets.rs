//! The fault sets of Jepsen's analysis of NATS, with five servers and one client on each. Afterwards every server must have each
//! acknowledged message once, at its sequence and in the order of the acknowledgements, and no message that was never sent.
//! Further sets add hanging disks, wrong clocks, and workers that wait silently.
//!
//! The runs take the sets in turn, four at once. The number of a run is its seed.
//!
//! Source: <https://jepsen.io/analyses/nats-2.12.1>.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use support::{FaultSwitches, Random, Result, ServerLogs};

use crate::killed::cluster::{await_equal_replicas, launch, launch_on_images};
use crate::killed::faults::{Fault, Faults, SERVERS};
use crate::killed::load::Load;
use crate::killed::said::Said;
use crate::killed::silent_workers::SilentWorkers;

const SETS: [&[Fault]; 14] = [
    &[Fault::Partition, Fault::Pause, Fault::Kill],
    &[Fault::Kill],
    &[Fault::Pause],
    &[Fault::Partition],
    &[Fault::Delay, Fault::StepDown],
    &[Fault::PauseAndKill],
    &[Fault::Damage],
    &[Fault::Scale, Fault::Move, Fault::Replace, Fault::Remove],
    &[Fault::RemoveAmidKills],
    &[
        Fault::Kill,
        Fault::Pause,
        Fault::Partition,
        Fault::Delay,
        Fault::StepDown,
        Fault::Scale,
        Fault::Move,
        Fault::Remove,
    ],
    &[Fault::PowerCut, Fault::PauseAndKill, Fault::Partition],
    &[Fault::HangingDisk, Fault::PowerCut, Fault::StepDown],
    &[Fault::WrongClock, Fault::Kill, Fault::StepDown],
    &[Fault::Kill, Fault::Pause, Fault::Partition, Fault::StepDown],
];
/// From this set on, [`SilentWorkers`] must receive a message after each round. The earlier ones leave no time to recover.
const FIRST_WITH_WORKERS: usize = 11;
const RUNS_AT_ONCE: u64 = 4;
/// The time between two bursts of a client. Five clients then publish about 400 messages a second.
const BURST_INTERVAL: Duration = Duration::from_millis(400);

#[test]
fn five_servers_keep_what_they_acknowledged_under_the_fault_sets_of_jepsen() {
    let duration = Duration::from_secs(test_size::size(3, 20, 60));
    let runs = test_size::seeds(1, SETS.len() as u64, 20 * SETS.len() as u64);
    let next = AtomicU64::new(runs.start);
    let take_runs = || {
        let numbers = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let fails = |number: &u64| {
            let run = move |number| {
                let _logs = ServerLogs::collect(&format!("fault-sets-run-{number}"));
                run(number, duration).expect("the servers respond");
            };
            let (builder, number) = (thread::Builder::new().name(format!("run {number}")), *number);
            builder.spawn(move || run(number)).expect("a thread").join().is_err()
        };
        numbers.take_while(|number| runs.contains(number)).filter(fails).collect::<Vec<_>>()
    };
    let failed: Vec<u64> = thread::scope(|scope| {
        let threads: Vec<_> = (0..RUNS_AT_ONCE).map(|_| scope.spawn(take_runs)).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a run has its own thread")).collect()
    });
    assert!(failed.is_empty(), "these runs have failed: {failed:?}");
}

/// Ends the clients, also when a run fails.
pub(crate) struct Finish<'a>(pub(crate) &'a AtomicBool);

impl Drop for Finish<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

fn run(number: u64, duration: Duration) -> Result<()> {
    let set = SETS[number as usize % SETS.len()];
    let mut random = Random::new((number + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let folder = tempfile::tempdir().expect("a temporary folder");
    let prepared = if set.contains(&Fault::PowerCut) {
        launch_on_images(SERVERS, folder.path(), 256 << 20)
    } else {
        Some((launch(SERVERS, ""), Vec::new()))
    };
    let Some((launch, mut disks)) = prepared else { return Ok(()) };
    let (switches, launch) = if set.contains(&Fault::WrongClock) {
        let (switches, launch) = FaultSwitches::install(launch);
        (Some(switches), launch)
    } else {
        (None, launch)
    };
    let mut cluster = launch.behind_proxies().start()?;
    let mut said = Said::of_cluster(SERVERS);
    Load::connect(cluster.server(0), &mut said)?.create_streams()?;
    let has_workers = number as usize % SETS.len() >= FIRST_WITH_WORKERS;
    let mut workers = has_workers.then(|| SilentWorkers::start(&cluster)).transpose()?;

    let is_finished = &AtomicBool::new(false);
    let injected = thread::scope(|scope| {
        let start_client = |(index, server): (usize, &support::Server)| {
            let (address, own, random) = (server.address(), said.of_client(index + 1), random.fork());
            scope.spawn(move || work(address, own, random, is_finished))
        };
        let clients: Vec<_> = cluster.servers().iter().enumerate().map(start_client).collect();
        let finish = Finish(is_finished);
        let mut faults = Faults::new(&mut cluster, &mut disks, random, (duration / 4).min(Duration::from_secs(4)));
        faults.switches = switches.as_ref();
        let end = Instant::now() + duration;
        while Instant::now() < end {
            faults.play_round(set)?;
            workers.iter_mut().try_for_each(|workers| workers.expect_delivery(faults.cluster))?;
        }
        let injected = faults.finish()?;
        drop(finish);
        clients.into_iter().for_each(|client| said.absorb(client.join().expect("the client saw no anomaly")));
        Result::Ok(injected)
    });
    // Only a panic prints the logs of the cluster.
    let injected = injected.expect("the cluster recovers");

    workers.into_iter().for_each(|workers| workers.finish(&cluster));
    let unacknowledged = said.log_waiting.len();
    let mut load = Load::connect(cluster.server(0), &mut said)?;
    load.await_leaders()?;
    load.repeat_unacknowledged()?;
    load.finish()?;
    await_equal_replicas(cluster.servers(), Instant::now());
    for server in cluster.servers() {
        // The replica on the client's server responds to direct gets.
        said.log_checked = 0;
        Load::connect(server, &mut said)?.compare()?;
    }
    said.check_log_is_complete();
    println!("run {number}, {injected:?}: {said}; {unacknowledged} were acknowledged only afterwards");
    Ok(())
}

/// Works with one server until the run ends, and returns what it has said.
fn work(server: SocketAddr, mut said: Said, mut random: Random, is_finished: &AtomicBool) -> Said {
    while !is_finished.load(Ordering::Relaxed) {
        let Ok(mut load) = Load::connect_to(server, &mut said) else {
            thread::sleep(BURST_INTERVAL);
            continue;
        };
        // Deliveries are compared with the acknowledgements of earlier connections, so none lasts long.
        for _ in 0..20 {
            if is_finished.load(Ordering::Relaxed) || load.work_for(BURST_INTERVAL, &mut random).is_err() {
                break;
            }
        }
    }
    said
}
