//! The offline tools and a start agree about a stream: its live messages, its last sequence, and what is lost.
//!
//! Both decide with `store-scan`, but each reads the files in its own way. A start also reads only the blocks that it must.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::{Rng, Timestamp};
use disk::{CrashOutcome, Disk, SimDisk};
use store_format::SequenceSet;
use store_format::cipher::{Cipher, ServerKey};
use store_inspect::InspectError;
use store_inspect::contents::StreamContents;
use store_inspect::finding::{Finding, Severity};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{StoreRoot, StreamEntry};
use store_inspect::messages::{Selection, for_each};
use store_inspect::stream::StreamReader;
use store_inspect::verify::{Depth, verify_stream};
use store_scan::loss::{Cause, Certainty};

use crate::fixtures::{Fixture, mutilate};
use crate::stream_store::StreamStore;
use crate::{
    DirectoryKeys, FileStore, NewMessage, Purge, Removal, StoreConfig, StoreDirectory, StoreKeys, StoreLocation,
};

/// What one reader makes of a stream. Sequences are in runs, which are shorter to print.
#[derive(Debug, PartialEq, Eq)]
struct Verdict {
    live: Vec<(u64, u64)>,
    last_seq: u64,
    lost: Vec<(u64, u64)>,
}

fn runs(seqs: impl IntoIterator<Item = u64>) -> Vec<(u64, u64)> {
    let mut seqs: Vec<u64> = seqs.into_iter().collect();
    seqs.sort_unstable();
    let consecutive = seqs.chunk_by(|seq, next| seq + 1 == *next);
    consecutive.map(|run| (run[0], run[run.len() - 1])).collect()
}

/// The verdict of `store cat`, `store info` and `store verify`; `None` if they cannot open the stream.
fn by_tools(disk: &SimDisk, dir: &Path, keys: Option<&StoreKeys>) -> Option<(Verdict, Vec<Finding>)> {
    let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), dir).ok()?;
    let entry: StreamEntry = root.stream(&scope).ok()?;
    let keys: KeyRing = keys.iter().map(|keys| keys.current.clone()).collect();
    let reader = StreamReader::open(&root, &entry, &keys).expect("the disk works");
    let contents = StreamContents::load(&reader).ok()?;
    let mut live = Vec::new();
    let read = for_each(&reader, &contents, &Selection::default(), |message| {
        live.push(message.record.seq);
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    });
    read.expect("the disk works");
    let verified = verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).expect("the disk works");
    let losses = verified.findings.iter().filter(|finding| finding.lost > 0 && finding.severity != Severity::Note);
    let lost = losses.flat_map(|finding| &finding.sequences).flat_map(|(first, last)| *first..=*last);
    // `verify` also shows what is normal after a kill, as where a power cut has torn the stamps that mark the index as ours.
    let mut doubtful = SequenceSet::new();
    let [mut in_gaps, mut proven] = [SequenceSet::new(), SequenceSet::new()];
    for loss in contents.scan().conclude(&[]).losses {
        loss.seqs.add_to(match (&loss.cause, loss.certainty) {
            (Cause::Gap { .. }, _) => &mut in_gaps,
            (_, Certainty::IfStoppedCleanly) => &mut doubtful,
            _ => &mut proven,
        });
    }
    // It also warns of a gap between blocks that nothing explains, which a purge by subject can leave.
    let lost = lost.filter(|seq| !doubtful.contains(*seq) && (proven.contains(*seq) || !in_gaps.contains(*seq)));
    let verdict = Verdict { live: runs(live), last_seq: contents.totals.last_seq, lost: runs(lost) };
    Some((verdict, verified.findings))
}

/// The verdict of a start that then reads every message; `None` if it refuses the keys. The tools apply no limits, so it has none.
fn by_start(disk: &SimDisk, dir: &Path, keys: Option<&StoreKeys>) -> Option<Verdict> {
    let copy = Arc::new(disk.after_crash(CrashOutcome::Kept));
    let location =
        StoreLocation { disk: copy, dir: dir.to_owned(), layout: crate::Layout::Beside, keys: keys.cloned() };
    let name = dir.file_name().and_then(|name| name.to_str()).expect("the name of a stream");
    let mut store = FileStore::open(location, StoreConfig::new(name), Timestamp::EPOCH).ok()?;
    let mut live = Vec::new();
    while let Some(message) = store.load_next(&[], live.last().map_or(1, |seq| seq + 1)).ok()? {
        live.push(message.seq);
    }
    Some(Verdict { live: runs(live), last_seq: store.state().last_seq, lost: runs(store.lost().seqs.iter()) })
}

/// Describes how the tools and a start disagree about the stream in `dir`, if they do. The disk stays as it is.
pub(crate) fn disagreement(disk: &SimDisk, dir: &Path, keys: Option<&StoreKeys>) -> Option<String> {
    // A start finishes a purge of everything by renaming this directory. The tools read the old one, and report the purge.
    if disk.exists(&dir.join("__new_msgs__")).expect("the disk works") {
        return None;
    }
    let (tools, findings) = by_tools(disk, dir, keys)?;
    let start = by_start(disk, dir, keys)?;
    if tools == start {
        return None;
    }
    let findings: Vec<&str> = findings.iter().map(|finding| finding.message.as_str()).collect();
    let live =
        if tools.live == start.live { String::new() } else { format!("live {:?} and {:?}; ", tools.live, start.live) };
    Some(format!(
        "tools and start: {live}last {} and {}; lost {:?} and {:?}; {findings:?}",
        tools.last_seq, start.last_seq, tools.lost, start.lost
    ))
}

fn assert_none(differences: &[String], cases: u64) {
    let shown = differences.iter().take(25).map(String::as_str).collect::<Vec<_>>().join("\n");
    assert!(differences.is_empty(), "{} of {cases} stores:\n{shown}", differences.len());
}

#[test]
fn about_the_stores_of_nats_server() {
    let (mut differences, mut cases) = (Vec::new(), 0);
    let names = ["plain", "s2", "chacha", "aes", "feat", "kvos", "wq", "kill", "old210", "old211", "old212"];
    for name in names.into_iter().take(test_size::size(8, 11, 11) as usize) {
        let fixture = Fixture::unpack(&format!("go-store-{name}"));
        for (stream, _) in fixture.streams().iter().filter(|(_, truth)| truth["config"]["storage"] == "file") {
            let StoreLocation { dir, keys, .. } = fixture.location("", stream);
            for index in ["with", "without"] {
                let found = disagreement(&fixture.disk, &dir, keys.as_ref());
                differences.extend(found.map(|found| format!("{name}/{stream} {index} index.db: {found}")));
                let _ = fixture.disk.remove_file(&dir.join("msgs/index.db"));
                cases += 1;
            }
        }
    }
    assert_none(&differences, cases);
}

/// Harms up to three files of a stream in each round, and removes `index.db` in every third.
fn compare_mutilated(good: &SimDisk, dir: &Path, keys: Option<&StoreKeys>, seeds: std::ops::Range<u64>) -> Vec<String> {
    let in_msgs = |path: &PathBuf| path.starts_with(dir.join("msgs"));
    let paths: Vec<PathBuf> = good.files().into_iter().map(|(path, _)| path).filter(in_msgs).collect();
    let mut differences = Vec::new();
    for seed in seeds {
        let (disk, mut rng) = (good.after_crash(CrashOutcome::Kept), Rng::seeded(seed));
        let mut done = Vec::new();
        if seed % 3 == 0 && disk.remove_file(&dir.join("msgs/index.db")).is_ok() {
            done.push("no index.db".to_owned());
        }
        for _ in 0..=rng.below(3) {
            let path = &paths[rng.below(paths.len() as u64) as usize];
            if disk.read(path, u64::MAX).is_err() {
                continue;
            }
            if rng.below(12) == 0 && disk.make_unreadable(path, 0) {
                done.push(format!("unreadable {}", path.display()));
            } else {
                done.push(mutilate(&disk, path, &mut rng));
            }
        }
        let done = done.join(", ").replace(&*dir.to_string_lossy(), "");
        differences.extend(disagreement(&disk, dir, keys).map(|found| format!("seed {seed}: {done}: {found}")));
    }
    differences
}

#[test]
fn about_mutilated_stores_of_nats_server() {
    let rounds = test_size::size(12, 100, 2500);
    let mut differences = Vec::new();
    for (name, stream) in [("plain", "PLAIN"), ("s2", "CMP"), ("chacha", "ENC"), ("wq", "ORD")] {
        let fixture = Fixture::unpack(&format!("go-store-{name}"));
        let StoreLocation { dir, keys, .. } = fixture.location("", stream);
        let found = compare_mutilated(&fixture.disk, &dir, keys.as_ref(), 0..rounds);
        differences.extend(found.into_iter().map(|found| format!("{stream}, {found}")));
    }
    assert_none(&differences, 4 * rounds);
}

/// A stream of ours with small blocks and some removals, which was killed or stopped. Returns its directory and keys too.
fn written(seed: u64) -> (SimDisk, StoreLocation) {
    let (disk, mut rng) = (SimDisk::new(seed), Rng::seeded(seed));
    let keys = DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new("a key"), previous: None };
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), (seed % 4 == 1).then_some(keys));
    directory.create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space");
    let location = directory.stream_location("A", "S");
    let config =
        StoreConfig { block_len: 400, is_compressed: seed % 4 == 2, high_water_interval: 5, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config, Timestamp::EPOCH).expect("it opens");
    for step in 1..=60 {
        let now = Timestamp::from_nanos(step);
        let some_seq = 1 + rng.below(store.state().last_seq + 1);
        let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 24] };
        let outcome = match rng.below(40) {
            0..=7 => store.remove(some_seq, Removal::Tombstone).map(drop),
            8 => store.remove(some_seq, Removal::Erase).map(drop),
            9 => store.purge(&Purge::Below(some_seq / 2 + 1)).map(drop),
            10 => store.checkpoint().map(drop),
            11..=13 => store.maintain(now).map(drop),
            _ => store.append(message, now).map(drop),
        };
        outcome.and_then(|()| store.sync_now()).expect("there is space");
    }
    if seed.is_multiple_of(3) {
        store.stop().expect("there is space");
    }
    (disk.after_crash(CrashOutcome::Kept), location)
}

#[test]
fn about_mutilated_stores_of_ours() {
    let (stores, rounds) = (test_size::size(12, 240, 1200), test_size::size(20, 60, 60));
    let mut differences = Vec::new();
    for seed in 0..stores {
        let (disk, StoreLocation { dir, keys, .. }) = written(seed);
        let found = compare_mutilated(&disk, &dir, keys.as_ref(), seed * rounds..(seed + 1) * rounds);
        differences.extend(found.into_iter().map(|found| format!("store {seed}, {found}")));
    }
    assert_none(&differences, stores * rounds);
}

/// Nothing but the blocks shows these losses: the store is a copy without our notes.
#[test]
fn about_losses_that_look_like_a_torn_write_or_a_compaction() {
    let dir = Path::new("/data/jetstream/A/streams/S");
    let block = dir.join("msgs/2.blk");
    // Two blocks of seven messages, of which the last is then deleted.
    for (has_index, block_len, lost) in [(false, 2 * 57 + 10, (10, 13)), (true, 0, (8, 13))] {
        let disk = SimDisk::new(1);
        let config = StoreConfig { block_len: 400, ..StoreConfig::new("S") };
        let location = StoreLocation::plain(Arc::new(disk.clone()), dir);
        let mut store = FileStore::open(location, config, Timestamp::EPOCH).expect("it opens");
        let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 24] };
        for _ in 0..14 {
            store.append(message, Timestamp::EPOCH).expect("there is space");
        }
        assert!(!has_index || store.checkpoint().expect("there is space"));
        store.remove(14, Removal::Tombstone).and_then(|_| store.sync_now()).expect("there is space");
        drop(store);
        disk.remove_tree(Path::new("/data/nats-rs")).expect("the disk works");
        disk.insert(&block, &disk.contents(&block).expect("it exists")[..block_len]);
        assert_eq!(by_start(&disk, dir, None).map(|verdict| verdict.lost), Some(vec![lost]));
        assert_eq!(disagreement(&disk, dir, None), None);
    }
}
