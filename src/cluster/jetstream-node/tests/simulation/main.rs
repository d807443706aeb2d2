//! Whole servers, made of the real cores, in one thread and from one seed: see "Simulation" in docs/internals/testing.md.
//!
//! With `TEST_SEED=7`, `every_seed_keeps_the_invariants` runs only that seed, with its log. It may also be the seed of a
//! [`Trial`], or one with leafnodes.

mod api;
mod backups;
mod bugs;
mod clients;
mod commands;
mod consumers;
mod copies;
mod faults;
mod health;
mod history;
mod leader_changes;
mod leafnodes;
mod log_writer;
mod manager;
mod network;
mod node;
mod operator;
mod oracle;
mod owner;
mod queues;
mod reconciler;
mod relay;
mod routes;
mod scenario;
mod server;
mod shell;
mod silence;
mod trials;
mod undeletion;
mod world;

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::catch_unwind;
use std::sync::atomic::{AtomicU64, Ordering};

use leafnodes::FIRST_LEAFNODE_SEED;
use scenario::{Outcome, run};
use trials::{FIRST_TRIAL_SEED, Trial};

/// The seeds below this one are short, and each known bug must be found by one of them.
const SEEDS: u64 = 200;
/// How many of them the normal run has time for.
const SAMPLE: u64 = 100;
const TRIALS: u64 = Trial::ALL.len() as u64;
/// The short seeds with leafnodes, which the normal run has.
const LEAFNODE_SEEDS: u64 = 2;

/// What the seeds must reach often, or they prove little.
const PATHS: [&str; 52] = [
    "actions that wait for a stream",
    "adoptions",
    "all replicas of a memory stream restarted",
    "closings",
    "confirmed acknowledgements",
    "confirmed deletions",
    "confirmed restores",
    "consumers checked in an earlier generation",
    "consumers created again",
    "consumers deleted",
    "consumers updated",
    "copies for another leader",
    "deletions of streams that have left their group",
    "doubts",
    "duplicates",
    "early requests",
    "groups begun by standalone streams",
    "groups ended",
    "hanging disk",
    "hanging leader",
    "held requests",
    "jobs of ended streams",
    "joint changes",
    "late effects",
    "linearizable reads",
    "long silences amid faults",
    "move",
    "moves of the balancer",
    "new leaders with consumers of memory streams",
    "orphans",
    "outages without a loss",
    "overdue requests",
    "paused routes",
    "pauses of all without a loss",
    "pauses of one without a loss",
    "planned changes without a loss",
    "reads of old entries",
    "relayed requests",
    "replicas deleted",
    "restores",
    "shared syncs",
    "silent leaders replaced",
    "silent workers after a kill",
    "slow disks noticed",
    "slow routes",
    "snapshots installed",
    "standalone streams opened",
    "stopped replicas",
    "successors",
    "updates checked by the leader",
    "withdrawn claims",
    "wrong clocks noticed",
];

/// What 1,000 trials must reach once for every four trials of a kind.
const TRIAL_PATHS: [&str; 31] = [
    "acknowledgements of all earlier messages",
    "dead letters",
    "dead letters that were found",
    "deleted streams completed from their logs",
    "deliveries in the order of keys",
    "different records damaged on all replicas",
    "direct gets after an earlier one",
    "flipped length",
    "greetings from another cluster",
    "last deliveries",
    "losses reported by all replicas",
    "majority restored from images",
    "meta log deleted on a majority",
    "meta log flipped on a majority",
    "meta log old on a majority",
    "meta log truncated on a majority",
    "meta snapshot deleted on a majority",
    "meta snapshot flipped on a majority",
    "meta snapshot old on a majority",
    "meta snapshot truncated on a majority",
    "new leaders with AckAll",
    "new leaders with MaxDeliver",
    "new leaders with interest retention",
    "new leaders with dying messages",
    "new leaders with heads",
    "rejected dead letters",
    "rescues of streams",
    "rescues of the meta group",
    "streams forgotten by a rescue",
    "undeletions",
    "unreadable sector",
];

/// What 100 seeds with leafnodes must reach 5 times.
const LEAFNODE_PATHS: [&str; 9] = [
    "frames of links that have ended",
    "hub out of reach for long",
    "items that a hub has dropped",
    "leafnodes at another server",
    "repeated claims",
    "requests across a leafnode connection",
    "restarts without a hub",
    "streams moved to leafnodes",
    "streams moved to the hub",
];

/// Returns the violation, if there is one.
fn attempt(seed: u64, is_verbose: bool) -> Result<Outcome, String> {
    catch_unwind(|| run(seed, is_verbose)).map_err(|panic| match panic.downcast::<String>() {
        Ok(text) => *text,
        Err(other) => other.downcast_ref::<&str>().map_or_else(String::new, |text| (*text).to_owned()),
    })
}

/// Calls `each` with all numbers, on as many threads as there are cores.
fn side_by_side<T: Send>(numbers: Range<u64>, each: impl Fn(u64) -> T + Sync) -> BTreeMap<u64, T> {
    let next = AtomicU64::new(numbers.start);
    let take = || Some(next.fetch_add(1, Ordering::Relaxed)).filter(|number| numbers.contains(number));
    let work = || std::iter::from_fn(take).map(|number| (number, each(number))).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("violations are caught")).collect()
    })
}

#[test]
fn every_seed_keeps_the_invariants() {
    let seeds = test_size::seeds(SAMPLE, 3000, 10_000);
    let is_verbose = seeds.end - seeds.start == 1;
    if is_verbose {
        tracing_subscriber::fmt().without_time().with_ansi(false).with_writer(std::io::stderr).init();
    }
    let counts = run_all(seeds.clone(), is_verbose);
    let upgrades = counts.get("finished upgrades").copied().unwrap_or(0);
    assert!(seeds.end - seeds.start < 1000 || upgrades >= (seeds.end - seeds.start) / 5, "few upgrades finish");
    let times_min = if seeds.end - seeds.start >= SEEDS { 10 } else { 2 };
    for path in PATHS.iter().filter(|_| seeds.end - seeds.start >= SAMPLE) {
        assert!(counts.get(path).is_some_and(|count| *count >= times_min), "the seeds hardly reach: {path}");
    }
}

/// In the first two, one of four voters has written its vote long before the others. In the third, a leader hangs after another
/// disk has stalled. In the next two, a full disk stops the old leader before its successor is elected. In the last, an outdated
/// request to join replaces a learner.
#[test]
fn rare_seeds_keep_the_invariants() {
    for seed in [2445, 2546, 1592, 362, 1483, 194, FIRST_TRIAL_SEED + 642] {
        assert_eq!(attempt(seed, false).err(), None, "TEST_SEED={seed}");
    }
}

#[test]
fn every_trial_keeps_the_invariants() {
    let count = test_size::size(TRIALS, 1400, 10_000);
    let counts = run_all(FIRST_TRIAL_SEED..FIRST_TRIAL_SEED + count, false);
    for path in TRIAL_PATHS.iter().filter(|_| count >= 1000) {
        assert!(counts.get(path).is_some_and(|times| *times >= count / TRIALS / 4), "the trials hardly reach: {path}");
    }
}

#[test]
fn every_seed_with_leafnodes_keeps_the_invariants() {
    let count = test_size::size(LEAFNODE_SEEDS, 180, 1000);
    let counts = run_all(FIRST_LEAFNODE_SEED..FIRST_LEAFNODE_SEED + count, false);
    for path in LEAFNODE_PATHS.iter().filter(|_| count >= 100) {
        assert!(counts.get(path).is_some_and(|times| *times >= count / 20), "the leafnodes hardly reach: {path}");
    }
}

/// Runs seeds, and prints and returns how often each fault and each path was reached.
fn run_all(seeds: Range<u64>, is_verbose: bool) -> BTreeMap<&'static str, u64> {
    let results = side_by_side(seeds.clone(), |seed| {
        let outcome = attempt(seed, is_verbose)?;
        // The normal run repeats one seed. Every 50th trial would always be of the same kind.
        let interval = match seed {
            ..SEEDS => SEEDS,
            SEEDS..FIRST_TRIAL_SEED => 50,
            FIRST_TRIAL_SEED.. => 47,
        };
        let is_repeatable = seed % interval != 0 || attempt(seed, false).as_ref() == Ok(&outcome);
        if is_repeatable { Ok(outcome) } else { Err("two runs differ".to_owned()) }
    });
    let (mut faults, mut counts, mut failures, mut failovers) =
        (BTreeMap::new(), BTreeMap::new(), Vec::new(), Vec::new());
    for (seed, result) in results {
        match result {
            Ok(outcome) => {
                outcome.faults.into_iter().for_each(|(name, count)| *faults.entry(name).or_insert(0) += count);
                outcome.counts.into_iter().for_each(|(name, count)| *counts.entry(name).or_insert(0) += count);
                failovers.extend(outcome.failover.map(|micros| micros / world::MS));
            }
            Err(violation) => failures.push(format!("TEST_SEED={seed}: {violation:.400}")),
        }
    }
    failovers.sort_unstable();
    let [median, worst] = [failovers.get(failovers.len() / 2), failovers.last()].map(|it| it.copied().unwrap_or(0));
    eprintln!("seeds {seeds:?} with {} faults and operations: {faults:?}", faults.values().sum::<u64>());
    eprintln!("they have caused: {counts:?}");
    eprintln!(
        "from a kill to the next acknowledgement, {} times: median {median} ms, worst {worst} ms",
        failovers.len()
    );
    assert!(failures.is_empty(), "{} seeds fail:\n{}", failures.len(), failures.join("\n"));
    counts.extend(faults);
    counts
}
