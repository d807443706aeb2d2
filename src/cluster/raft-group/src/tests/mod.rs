//! A simulation of whole clusters, and tests of the parts that it reaches too rarely.
//!
//! `TEST_SEED=7` runs only that seed, with its log.

mod faults;
mod formats;
mod full_disks;
mod hostile;
mod network;
mod oracle;
mod rules;
mod scenario;
mod server;
mod wire;
mod world;

use std::collections::BTreeMap;
use std::panic::catch_unwind;

use self::scenario::{Outcome, run};
use crate::bugs::Bug;

const SEEDS: u64 = 200;

/// Returns the violation, if there is one.
fn attempt(seed: u64, is_verbose: bool) -> Result<Outcome, String> {
    catch_unwind(|| run(seed, is_verbose)).map_err(|panic| match panic.downcast::<String>() {
        Ok(text) => *text,
        Err(other) => other.downcast_ref::<&str>().map_or_else(String::new, |text| (*text).to_owned()),
    })
}

#[test]
fn every_seed_keeps_the_invariants() {
    let seeds = test_size::seeds(SEEDS, 4000, 10_000);
    let is_verbose = seeds.end - seeds.start == 1;
    let (mut counts, mut failures, mut failovers) = (BTreeMap::new(), Vec::new(), Vec::new());
    for seed in seeds.clone() {
        match attempt(seed, is_verbose) {
            Ok(outcome) => {
                assert!(seed % 50 != 0 || run(seed, false) == outcome, "two runs of seed {seed} differ");
                outcome.counts.into_iter().for_each(|(name, count)| *counts.entry(name).or_insert(0) += count);
                failovers.extend(outcome.failover);
            }
            Err(violation) => failures.push(format!("TEST_SEED={seed}: {violation}")),
        }
    }
    failovers.sort_unstable();
    let (median, worst) = (failovers.get(failovers.len() / 2), failovers.last());
    eprintln!(
        "seeds {seeds:?}: {counts:?}; from a kill to the next acknowledgement: median {median:?}, worst {worst:?}"
    );
    assert!(failures.is_empty(), "{} seeds fail:\n{}", failures.len(), failures.join("\n"));
    let paths =
        ["began again", "doubt", "joint change", "mark installed", "old entries read", "read", "replica deleted"];
    for path in paths.iter().filter(|_| seeds.end - seeds.start >= SEEDS) {
        assert!(counts.get(path).is_some_and(|count| *count >= 20), "the seeds hardly reach: {path}");
    }
}

#[test]
fn every_known_bug_is_found() {
    let bugs = [
        (Bug::RespondsBeforeSync, "before its sync"),
        (Bug::VoteNotStored, "vote before its sync"),
        (Bug::CommitNotStored, "no quorum knows"),
        (Bug::DistrustIgnored, "should be in doubt"),
        (Bug::OfflineLeaderIgnored, "too late"),
        (Bug::IdleLeaderSilent, "causes an election"),
        (Bug::ReadsWithoutQuorum, "stale read"),
        (Bug::ServesBeforeOwnTerm, "serves without"),
        (Bug::ServesBeforeReport, "before it is placed"),
        (Bug::AcceptsDuringTransfer, "accepted messages are dropped"),
        (Bug::JointStateKept, "too late"),
        (Bug::ReportsTooEarly, "no quorum knows"),
        (Bug::CompactsBeyondSnapshot, "without a cause"),
        (Bug::ClosingNotStored, "has closed"),
        (Bug::BootstrapsWithoutClosing, "is still open"),
        (Bug::ShortestLogBootstraps, "serves without"),
        (Bug::TailNotApplied, "serves without"),
    ];
    let mut missed = Vec::new();
    for (bug, symptom) in bugs {
        Bug::put_back(Some(bug));
        match (0..SEEDS).find(|seed| attempt(*seed, false).is_err_and(|violation| violation.contains(symptom))) {
            Some(seed) => eprintln!("{bug:?} is found by seed {seed}"),
            None => missed.push(bug),
        }
    }
    Bug::put_back(None);
    assert!(missed.is_empty(), "not found: {missed:?}");
}
