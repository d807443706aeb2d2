//! A stream with one or three replicas against the model of `tests/support/model`, after each round of random operations.
//!
//! Blocks have a few messages, and the cache has room for about one block. Reads fail for a while, servers restart, and the stream
//! is scaled. With `TEST_SEED=7`, only that seed runs, with its log.

mod clients;
mod comparison;
mod full_disk;
mod profile;
mod run;
mod scaling;
mod servers;
mod short_disk;
mod updates;

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::catch_unwind;

use run::Run;

const SAMPLE: u64 = 60;

/// What a sample must reach three times, or it proves little.
const PATHS: [&str; 17] = [
    "acknowledgements",
    "clean restarts",
    "crashes",
    "deleted consumers",
    "deletions",
    "duplicates",
    "duplicates of removed messages",
    "expiries",
    "messages behind requests",
    "purges",
    "read errors",
    "refusals by limits",
    "repeated requests",
    "rounds with one replica",
    "rounds with three",
    "scalings",
    "stored messages",
];

/// In the first, a power cut brings back the log of a group that the stream has left. The second erases in a torn block.
/// In the third, the power fails after a small message has replaced a large one at `max_bytes`. In the others, a publisher repeats an
/// ID after a power cut. That follows a rollup of the whole stream, or in the last a stop with overdue removals.
#[test]
fn rare_seeds_equal_the_model() {
    [1541, 1807, 391, 453, 743, 454, 2362, 2779, 577].into_iter().for_each(|seed| Run::new(seed, false).play());
}

#[test]
fn the_stream_equals_the_model_after_each_round() {
    play_seeds(test_size::seeds(SAMPLE, 3000, 30_000), &PATHS, |seed, is_verbose| {
        let mut run = Run::new(seed, is_verbose);
        run.play();
        run
    });
}

/// Reports all seeds that fail. A sample must reach each of the `paths`.
fn play_seeds(seeds: Range<u64>, paths: &[&str], play: fn(u64, bool) -> Run) {
    let is_verbose = seeds.end - seeds.start == 1;
    if is_verbose {
        tracing_subscriber::fmt().without_time().with_ansi(false).with_writer(std::io::stderr).try_init().ok();
    }
    let mut counts = BTreeMap::<_, u64>::new();
    let mut failures = Vec::new();
    for seed in seeds.clone() {
        let played = catch_unwind(|| play(seed, is_verbose).counts);
        match played {
            Ok(reached) => reached.into_iter().for_each(|(name, count)| *counts.entry(name).or_default() += count),
            Err(panic) => {
                let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
                failures.push(format!("TEST_SEED={seed}: {:.300}", text.unwrap_or_default().replace('\n', " ")));
            }
        }
    }
    eprintln!("seeds {seeds:?} have reached: {counts:?}");
    assert!(failures.is_empty(), "{} seeds fail:\n{}", failures.len(), failures.join("\n"));
    for path in paths.iter().filter(|_| seeds.end - seeds.start >= SAMPLE) {
        assert!(counts.get(path).is_some_and(|count| *count >= 3), "the seeds hardly reach: {path}");
    }
}
