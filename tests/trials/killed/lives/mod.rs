//! Streams and consumers are created, updated, scaled, moved, restored and deleted under the same few names, through all five
//! servers at once, while clients publish and faults happen.
//!
//! A run has rounds. After each the faults end, and `audit` compares the clients' confirmations with the responses, the reports and
//! the disks of all servers.

mod audit;
mod ledger;
mod manager;

use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use support::{Implementation, Launch, Random, Result, ServerLogs};

use crate::killed::cluster::launch_on_images;
use crate::killed::fault_sets::Finish;
use crate::killed::faults::{Fault, Faults, SERVERS};
use ledger::Ledger;
use manager::{Manager, Scene};

const NAMES: [&str; 3] = ["A", "B", "C"];

/// The faults of the rounds, in turn. None destroys a disk, since streams with one replica must lose nothing either.
const SETS: [&[Fault]; 6] = [
    &[Fault::PowerCut],
    &[],
    &[Fault::Delay],
    &[Fault::Pause, Fault::Partition],
    &[Fault::PauseAndKill],
    &[Fault::Partition, Fault::PowerCut, Fault::Delay],
];

#[test]
#[ignore = "long run: every_seed_keeps_the_invariants has these requests and faults; cluster::races has the threads"]
fn streams_that_come_and_go_under_the_same_names_keep_what_they_confirmed() {
    let _logs = ServerLogs::collect("lives");
    run().expect("the servers respond");
}

fn run() -> Result<()> {
    let end = Instant::now() + Duration::from_secs(test_size::size(6, 45, 1800));
    let mut random = Random::new(test_size::seed().wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let folder = tempfile::tempdir().expect("a temporary folder");
    let Some((launch, mut disks)) = launch_on_images(SERVERS, folder.path(), 256 << 20) else { return Ok(()) };
    let stores: Vec<_> = disks.iter().map(|disk| disk.place().join("js")).collect();
    let mut cluster = launch.behind_proxies().start()?;
    let source = Launch::new(Implementation::NatsRs).config("jetstream { store_dir: \"@DIR@/js\" }").start()?;
    let (ledger, backups) = (Ledger::default(), Mutex::new(source.address()));

    let (mut rounds, mut compared) = (0, 0);
    while rounds < test_size::size(1, SETS.len(), SETS.len()) || Instant::now() < end {
        let is_finished = &AtomicBool::new(false);
        let scene = Scene { ledger: &ledger, backups: &backups, is_finished };
        thread::scope(|scope| {
            let _finish = Finish(is_finished);
            for address in cluster.servers().iter().map(support::Server::address) {
                let [manager, publisher] = [(); 2].map(|()| random.fork());
                scope.spawn(move || Manager::work(scene, address, manager, Manager::manage));
                scope.spawn(move || Manager::work(scene, address, publisher, Manager::publish));
            }
            let own = random.fork();
            let mut faults = Faults::new(&mut cluster, &mut disks, own, Duration::from_secs(2));
            // The clients also work before the faults, and while the servers recover from them.
            [&[], SETS[rounds % SETS.len()], &[]].into_iter().try_for_each(|set| faults.play_round(set))
        })?;
        rounds += 1;
        compared += audit::compare(&cluster, &stores, &ledger, &format!("round {rounds}"));
    }

    // What the servers have only in memory does not count.
    for (server, disk) in disks.iter_mut().enumerate() {
        cluster.kill(server)?;
        disk.cut_power()?;
    }
    (0..SERVERS).try_for_each(|server| cluster.restart(server))?;
    audit::compare(&cluster, &stores, &ledger, "the last power failure");
    audit::verify_stores(&mut cluster, &stores)?;
    println!("{rounds} rounds, {compared} messages compared{}", ledger.outcomes());
    Ok(())
}
