//! Fuzzing on stable Rust: the corpus is replayed, and then mutated for a short while with a fixed seed.
//!
//! `TEST_SEED=7` makes other mutations, and `TEST_ONLY=client` runs one target. `guided/` hands the targets to `cargo fuzz`.

mod mutate;
mod targets;

use std::collections::BTreeSet;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use mutate::Mutator;
use targets::{TARGETS, Target};

fn corpus_folder(target: &Target) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target.name)
}

/// The inputs that are kept for a target, in the order of their names.
fn corpus(target: &Target) -> Vec<(PathBuf, Vec<u8>)> {
    let folder = corpus_folder(target);
    let entries = fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("a folder is read").path()).collect();
    paths.sort();
    paths.into_iter().map(|path| (path.clone(), fs::read(&path).expect("a file of the corpus is read"))).collect()
}

/// Runs one input; a fault fails the test and leaves the input behind.
fn judge(target: &Target, input: &[u8], origin: &str) {
    let start = Instant::now();
    let result = catch_unwind(AssertUnwindSafe(|| (target.run)(input)));
    let took = start.elapsed();
    // One input that takes longer has found a way to keep the server busy.
    let time_max = Duration::from_secs(test_size::size(30, 5, 5));
    if result.is_ok() && took < time_max {
        return;
    }
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}-fault", target.name));
    fs::write(&kept, input).expect("the input is kept");
    panic!(
        "{} fails on {origin} after {took:?}; it is kept in {}: {}",
        target.name,
        kept.display(),
        input.escape_ascii()
    );
}

fn chosen() -> Vec<&'static Target> {
    let chosen: Vec<_> = TARGETS.iter().filter(|target| test_size::is_chosen(target.name)).collect();
    assert!(!chosen.is_empty(), "TEST_ONLY names no target");
    chosen
}

#[test]
fn everything_in_the_corpus_is_judged() {
    for target in chosen() {
        let inputs = corpus(target);
        assert!(!inputs.is_empty(), "{} has no corpus", target.name);
        for (path, input) in inputs {
            judge(target, &input, &path.display().to_string());
        }
    }
}

#[test]
fn mutations_of_the_corpus_find_nothing() {
    let seed = test_size::seed();
    for target in chosen() {
        let seeds: Vec<Vec<u8>> = corpus(target).into_iter().map(|(_, input)| input).collect();
        let mut mutator = Mutator::new(seed, seeds, target.words);
        for round in 0..test_size::size(1000, 100_000, 1_000_000) {
            judge(target, mutator.next(), &format!("mutation {round} of seed {seed}"));
        }
    }
}

#[test]
fn every_target_can_be_run_by_cargo_fuzz() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("guided");
    let manifest = fs::read_to_string(folder.join("Cargo.toml")).expect("the manifest is there");
    let names: BTreeSet<&str> = TARGETS.iter().map(|target| target.name).collect();
    let listed: BTreeSet<&str> =
        manifest.lines().filter_map(|line| line.strip_prefix("name = ")).map(|name| name.trim_matches('"')).collect();
    assert_eq!(listed.into_iter().filter(|name| *name != "guided").collect::<BTreeSet<_>>(), names);
    for name in names {
        let path = folder.join(format!("{name}.rs"));
        let source = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert!(source.contains(&format!("targets::run(\"{name}\"")), "{} runs another target", path.display());
    }
}
