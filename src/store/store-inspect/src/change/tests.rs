//! Plans on stores that servers wrote: repaired, compacted, encrypted again, and restored byte for byte; and stores that
//! were mutilated at random, of which everything must be saved that a search byte by byte finds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::{Rng, Timestamp};
use disk::{CrashOutcome, Disk, OpenMode, SimDisk};
use store::{
    AckPolicy, ConsumerStore, ConsumerStoreConfig, DirectoryKeys, FileConsumerStore, FileStore, NewMessage, Removal,
    StoreConfig, StoreDirectory, StoreLocation,
};
use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::cipher::{Cipher, ServerKey};
use store_format::index::Index;
use store_format::meta::sum_text;
use store_format::record::{Record, RecordKind};

use super::{
    Action, AssetRef, Changer, Extent, Plan, Unsolved, apply, cut_short, index_build, plan_compaction, plan_consumer,
    plan_decrypt, plan_index, plan_leave_cluster, plan_meta, plan_repair, plan_rotate, undo, undo_entries,
};
use crate::InspectError;
use crate::consumer::ConsumerReader;
use crate::contents::StreamContents;
use crate::finding::{FindingKind, Severity, messages_text};
use crate::fixtures::{Fixture, mutilate};
use crate::index_status::IndexStatus;
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot, StreamEntry};
use crate::messages::{Selection, for_each};
use crate::stream::StreamReader;
use crate::tests::{key_ring, root};
use crate::verify::{Depth, runs_of, verify_stream};

pub(super) const NOW: Timestamp = Timestamp::from_nanos(1_795_000_000_000_000_000);

type Files = BTreeMap<PathBuf, Vec<u8>>;

pub(super) fn files(root: &StoreRoot) -> Files {
    let list = root.files_below(&root.jetstream).expect("lists");
    list.into_iter().map(|(path, _)| (path.clone(), root.disk.read(&path, 1 << 30).expect("reads"))).collect()
}

fn messages(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> BTreeMap<u64, Vec<u8>> {
    let reader = StreamReader::open(root, entry, keys).expect("opens");
    let contents = StreamContents::load(&reader).expect("reads");
    let mut found = BTreeMap::new();
    for_each(&reader, &contents, &Selection::default(), |message| {
        let Record { subject, headers, payload, .. } = message.record;
        found.insert(message.record.seq, [subject, b"\0", headers, b"\0", payload].concat());
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    })
    .expect("reads");
    found
}

pub(super) fn all_messages(root: &StoreRoot, keys: &KeyRing) -> BTreeMap<String, BTreeMap<u64, Vec<u8>>> {
    let streams = root.streams(&Scope::default()).expect("reads");
    streams.into_iter().map(|entry| (entry.name.clone(), messages(root, &entry, keys))).collect()
}

pub(super) fn changer(root: &StoreRoot, keys: &KeyRing) -> Changer {
    Changer { root: root.clone(), keys: keys.clone(), new_key: None, now: NOW }
}

pub(super) fn findings(root: &StoreRoot, keys: &KeyRing) -> Vec<(Severity, FindingKind)> {
    let streams = root.streams(&Scope::default()).expect("reads");
    let of = |entry: &StreamEntry| verify_stream(root, entry, keys, Depth::Full, &mut |_| {}).expect("reads").findings;
    streams.iter().flat_map(of).map(|found| (found.severity, found.kind)).collect()
}

pub(super) fn is_sound(root: &StoreRoot, keys: &KeyRing) -> bool {
    findings(root, keys).iter().all(|(severity, _)| *severity == Severity::Note)
}

#[test]
fn an_index_made_from_the_blocks_says_what_the_server_wrote() {
    for name in ["go-store-plain", "go-store-s2", "go-store-chacha", "go-store-feat", "go-store-wq", "go-store-kvos"] {
        let fixture = Fixture::unpack(name);
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        for entry in root.streams(&Scope::default()).expect("reads") {
            let reader = StreamReader::open(&root, &entry, &keys).expect("opens");
            let contents = StreamContents::load(&reader).expect("reads");
            assert_eq!(contents.status(), &IndexStatus::Fits);
            let written = contents.index().expect("it fits").clone();
            let built = index_build::build(&reader, &contents, |block| Ok(Some(block))).expect("reads").expect("small");
            let totals = |index: &Index| {
                let last = (index.last_seq, index.last_time, index.last_block, index.last_checksum);
                (index.msgs, index.bytes, index.first_seq, last)
            };
            assert_eq!(totals(&built), totals(&written), "{name} {}", entry.name);
            let subjects = |index: &Index| {
                index.subjects.to_vec().iter().map(|of| (of.subject.clone(), of.total)).collect::<BTreeSet<_>>()
            };
            assert_eq!(subjects(&built), subjects(&written), "{name} {}", entry.name);
            let live = |index: &Index| {
                index
                    .blocks
                    .iter()
                    .filter(|block| block.msgs() > 0)
                    .map(|block| (block.number, block.msgs(), block.bytes, block.first_seq))
                    .collect::<Vec<_>>()
            };
            assert_eq!(live(&built), live(&written), "{name} {}", entry.name);

            root.disk.remove_file(&reader.path("msgs/index.db")).expect("it is there");
            let from_blocks = StreamContents::load(&reader).expect("reads");
            let built =
                index_build::build(&reader, &from_blocks, |block| Ok(Some(block))).expect("reads").expect("small");
            for last in [(built.last_seq, built.last_time), (from_blocks.totals.last_seq, from_blocks.totals.last_time)]
            {
                assert_eq!(last, (written.last_seq, written.last_time), "{name} {}", entry.name);
            }
        }
    }
}

#[test]
fn every_change_is_taken_back_byte_for_byte() {
    for name in ["go-store-plain", "go-store-chacha", "go-store-aes", "go-store-wq"] {
        let fixture = Fixture::unpack(name);
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        let streams = root.streams(&Scope::default()).expect("reads");
        let plans: Vec<Plan> = vec![
            plan_index(&root, &streams, &keys, NOW).expect("plans"),
            plan_compaction(&root, &streams, &keys, 100, NOW).expect("plans"),
            plan_rotate(&root, &streams, &[], &keys, NOW).expect("plans"),
            plan_decrypt(&root, &streams, &keys, NOW).expect("plans"),
        ];
        for plan in plans {
            let before = files(&root);
            let read_before = all_messages(&root, &keys);
            let changer = Changer { new_key: Some(ServerKey::new("another")), ..changer(&root, &keys) };
            // The fingerprints of a plan made earlier fit again only after everything was put back, but for inodes.
            let plan = Plan { inputs: Vec::new(), ..plan };
            let applied = apply(&changer, &plan).expect("applies");
            let reading = if plan.title == "key-rotate" { KeyRing::new(&["another".to_owned()]) } else { keys.clone() };
            assert_eq!(all_messages(&root, &reading), read_before, "{name} {}", plan.title);
            assert!(is_sound(&root, &reading), "{name} {}: {:?}", plan.title, findings(&root, &reading));
            if plan.title == "key-decrypt" {
                assert_eq!(all_messages(&root, &KeyRing::default()), read_before, "no key is needed any more");
            }
            undo(&root, &applied.undo_id).expect("can be undone");
            assert_eq!(files(&root), before, "{name} {}", plan.title);
            assert!(undo_entries(&root).expect("reads").iter().all(|entry| entry.is_undone));
        }
    }
}

#[test]
fn compaction_gives_back_the_space_of_deleted_messages() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let streams = root.streams(&Scope::default()).expect("reads");
    let len = |root: &StoreRoot| files(root).values().map(Vec::len).sum::<usize>();
    let (before, read_before) = (len(&root), all_messages(&root, &keys));
    let plan = plan_compaction(&root, &streams, &keys, 100, NOW).expect("plans");
    assert!(!plan.is_empty());
    apply(&changer(&root, &keys), &plan).expect("applies");
    assert!(len(&root) < before);
    assert_eq!(all_messages(&root, &keys), read_before);
    // Without the index the blocks alone must say the same.
    for entry in &streams {
        let path = root.stream_dir(&entry.account, &entry.name).join("msgs/index.db");
        root.disk.remove_file(&path).expect("it was written");
    }
    let later = all_messages(&root, &keys);
    for (name, messages) in &read_before {
        let missing = messages.keys().filter(|seq| !later[name].contains_key(seq)).count();
        assert_eq!(missing, 0, "{name}");
    }
}

#[test]
fn the_last_block_is_compacted_and_keeps_what_was_deleted_and_the_last_sequence() {
    for removed in [1..=18, 3..=20, 1..=20] {
        let (disk, location, config, block) = killed_stream(0);
        let mut store = FileStore::open(location.clone(), config.clone(), NOW).expect("opens");
        removed.clone().for_each(|seq| _ = store.remove(seq, Removal::Tombstone).expect("the disk works"));
        store.stop().expect("the disk works");
        drop(store);
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::default());
        let plan = || plan_compaction(&root, &streams, &keys, 50, NOW).expect("plans");
        let before = disk.contents(&block).expect("it is there").len();
        apply(&changer(&root, &keys), &plan()).expect("applies");
        assert!(disk.contents(&block).expect("it stays").len() < before / 3, "{removed:?}");
        assert!(plan().is_empty() && is_sound(&root, &keys), "{removed:?}: {:?}", findings(&root, &keys));
        for has_index in [true, false] {
            if !has_index {
                disk.remove_file(&location.dir.join("msgs/index.db")).expect("it was written");
            }
            let store = FileStore::open(location.clone(), config.clone(), NOW).expect("opens");
            let (state, left) = (store.state(), 20 - removed.clone().count() as u64);
            assert_eq!((state.msgs, state.last_seq, store.lost().seqs.len()), (left, 20, 0), "{removed:?}");
        }
    }
}

#[test]
fn a_plan_is_refused_when_a_file_has_changed_since() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let streams = root.streams(&Scope::default()).expect("reads");
    let plan = plan_index(&root, &streams, &keys, NOW).expect("plans");
    let path = root.stream_dir("$G", "PLAIN").join("meta.sum");
    let bytes = root.disk.read(&path, 100).expect("reads");
    root.disk.replace(&path, &bytes).expect("writes");
    let before = files(&root);
    assert!(matches!(apply(&changer(&root, &keys), &plan), Err(InspectError::Changed { .. })));
    assert_eq!(files(&root), before);
    assert!(undo_entries(&root).expect("reads").is_empty());
}

#[test]
fn a_change_is_not_undone_over_newer_files() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let streams = root.streams(&Scope::default()).expect("reads");
    let applied =
        apply(&changer(&root, &keys), &plan_index(&root, &streams, &keys, NOW).expect("plans")).expect("applies");
    let path = root.stream_dir("$G", "PLAIN").join("msgs/index.db");
    root.disk.replace(&path, b"newer").expect("writes");
    assert!(matches!(undo(&root, &applied.undo_id), Err(InspectError::Refused { .. })));
    assert_eq!(root.disk.read(&path, 100).expect("reads"), b"newer");
}

#[test]
fn a_clustered_store_becomes_one_of_a_single_server_and_back() {
    let fixture = Fixture::unpack("go-store-cluster");
    let (root, keys) = (root(&fixture, "/s1"), key_ring(&fixture));
    let (before, read_before) = (files(&root), all_messages(&root, &keys));
    let plan = plan_leave_cluster(&root, &super::ClusterState::default(), &keys, NOW).expect("plans");
    let applied = apply(&changer(&root, &keys), &plan).expect("applies");
    assert!(root.groups().expect("reads").is_empty());
    assert_eq!(all_messages(&root, &keys), read_before);
    for entry in root.streams(&Scope::default()).expect("reads") {
        let reader = StreamReader::open(&root, &entry, &keys).expect("opens");
        assert_eq!(reader.meta().json().expect("JSON")["num_replicas"], 1);
    }
    assert!(is_sound(&root, &keys));
    undo(&root, &applied.undo_id).expect("can be undone");
    assert_eq!(files(&root), before);
}

/// Where records with a right checksum start, by trying every place, in decrypted and decompressed blocks.
fn brute_force(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> BTreeMap<u64, Vec<u8>> {
    let reader = StreamReader::open(root, entry, keys).expect("opens");
    let contents = StreamContents::load(&reader).expect("reads");
    let mut found = BTreeMap::new();
    let mut dead = BTreeSet::new();
    for number in reader.block_numbers().expect("reads") {
        let block = reader.read_block(number).expect("reads");
        let hasher = reader.hasher(number);
        for at in 0..block.plain.len() {
            let Ok((record, _)) = Record::read(&block.plain[at..], &hasher) else { continue };
            match record.kind {
                RecordKind::Message if contents.block(number).is_live(record.seq) => {
                    let Record { subject, headers, payload, .. } = record;
                    found.insert(record.seq, [subject, b"\0", headers, b"\0", payload].concat());
                }
                RecordKind::Message => {}
                RecordKind::Tombstone | RecordKind::Erased => _ = dead.insert(record.seq),
            }
        }
    }
    found.retain(|seq, _| !dead.contains(seq));
    found
}

/// Mutilates a stream of a fixture `count` times, each time from the good store.
fn mutilate_many(name: &str, stream: &str, count: u64, seed: u64) {
    let fixture = Fixture::unpack(name);
    let good_root = root(&fixture, "/");
    let keys = key_ring(&fixture);
    let dir = good_root.stream_dir("$G", stream);
    let good: Files = files(&good_root).into_iter().filter(|(path, _)| path.starts_with(&dir)).collect();
    let paths: Vec<&PathBuf> = good.keys().collect();
    for round in 0..count {
        let mut rng = Rng::seeded(seed + round);
        let disk = SimDisk::new(seed);
        good.iter().for_each(|(path, bytes)| disk.insert(path, bytes));
        let mut done = Vec::new();
        for _ in 0..=rng.below(3) {
            let path = paths[usize::try_from(rng.below(paths.len() as u64)).expect("small")];
            if disk.exists(path).expect("works") {
                done.push(mutilate(&disk, path, &mut rng));
            }
        }
        let root = StoreRoot::find(Arc::new(disk), Path::new("/")).expect("a store").0;
        check_mutilated(&root, &keys, &format!("{name} {stream} seed {} round {round}: {done:?}", seed + round));
    }
}

fn check_mutilated(root: &StoreRoot, keys: &KeyRing, what: &str) {
    let streams = root.streams(&Scope::default()).expect("reads");
    let Some(entry) = streams.first() else { return };
    let seen = verify_stream(root, entry, keys, Depth::Full, &mut |_| {}).expect(what);
    let reader = StreamReader::open(root, entry, keys).expect(what);
    if reader.state_key().is_err() && !reader.opens_blocks().expect(what) {
        assert!(seen.findings.iter().any(|found| found.kind == FindingKind::KeyUnusable), "{what}");
        return;
    }
    let read = messages(root, entry, keys);
    let searched = brute_force(root, entry, keys);
    for (seq, content) in &searched {
        assert_eq!(read.get(seq), Some(content), "message {seq} is there and was not read: {what}");
    }
    let before = files(root);
    let plan = plan_repair(root, &streams, keys, Extent::All, NOW, &mut |_| {}).expect(what);
    let applied = apply(&changer(root, keys), &plan).expect(what);
    let repaired = messages(root, entry, keys);
    for seq in read.keys() {
        assert!(repaired.contains_key(seq), "message {seq} was lost by the repair: {what}");
    }
    let again = plan_repair(root, &streams, keys, Extent::All, NOW, &mut |_| {}).expect(what);
    assert!(again.is_empty(), "something is left to repair: {what}: {:#?}", again.actions);
    undo(root, &applied.undo_id).expect(what);
    assert_eq!(files(root), before, "{what}");
}

/// How many stores of each of four kinds are mutilated.
fn rounds() -> u64 {
    test_size::size(30, 600, 2500)
}

#[test]
fn of_mutilated_plain_stores_everything_is_saved_that_is_there() {
    mutilate_many("go-store-plain", "PLAIN", rounds(), 1_000_000);
}

#[test]
fn of_mutilated_compressed_stores_everything_is_saved_that_is_there() {
    mutilate_many("go-store-s2", "CMP", rounds(), 2_000_000);
}

#[test]
fn of_mutilated_encrypted_stores_everything_is_saved_that_is_there() {
    mutilate_many("go-store-chacha", "ENC", rounds(), 3_000_000);
}

#[test]
fn of_mutilated_work_queues_everything_is_saved_that_is_there() {
    mutilate_many("go-store-wq", "ORD", rounds(), 4_000_000);
}

#[test]
fn a_stream_without_its_blocks_keeps_its_last_sequence_through_a_repair() {
    for name in ["go-store-plain", "go-store-chacha"] {
        let fixture = Fixture::unpack(name);
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        let streams = root.streams(&Scope::default()).expect("reads");
        let last_seq = |entry: &StreamEntry| {
            let reader = StreamReader::open(&root, entry, &keys).expect("opens");
            let contents = StreamContents::load(&reader).expect("reads");
            (contents.totals.last_seq, contents.numbers().to_vec())
        };
        let entry = streams.into_iter().find(|entry| last_seq(entry).0 > 0).expect("one was used");
        let (before, numbers) = last_seq(&entry);
        for number in numbers {
            let path = root.stream_dir(&entry.account, &entry.name).join(format!("msgs/{number}.blk"));
            root.disk.remove_file(&path).expect("it is there");
        }
        let plan = plan_index(&root, std::slice::from_ref(&entry), &keys, NOW).expect("plans");
        apply(&changer(&root, &keys), &plan).expect("applies");
        let (after, numbers) = last_seq(&entry);
        assert_eq!((after, numbers.len()), (before, 1), "{name} {}", entry.name);
        let location = StoreLocation {
            disk: Arc::new(fixture.disk.clone()),
            dir: root.stream_dir(&entry.account, &entry.name),
            layout: store::Layout::Beside,
            keys: fixture.keys(),
        };
        let store = FileStore::open(location, StoreConfig::new(&entry.name), NOW).expect("opens");
        assert_eq!((store.state().msgs, store.state().last_seq), (0, before), "{name} {}", entry.name);
    }
}

#[test]
fn a_last_block_that_was_cut_between_records_is_an_error() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let entry = root.stream(&Scope { account: None, stream: Some("PLAIN".to_owned()) }).expect("it is there");
    let reader = StreamReader::open(&root, &entry, &keys).expect("opens");
    let number = *reader.block_numbers().expect("reads").last().expect("there are some");
    let path = root.stream_dir(&entry.account, &entry.name).join(format!("msgs/{number}.blk"));
    let whole = root.disk.read(&path, 1 << 30).expect("reads");
    let (_, len) = Record::frame(&whole).expect("a record");
    for kept in [0, len] {
        root.disk.replace(&path, &whole[..kept]).expect("there is space");
        let found = findings(&root, &keys);
        assert!(found.contains(&(Severity::Error, FindingKind::MessagesMissing)), "{kept}: {found:?}");
    }
    root.disk.replace(&path, b"").expect("there is space");
    let fast = verify_stream(&root, &entry, &keys, Depth::Fast, &mut |_| {}).expect("reads").findings;
    assert!(fast.iter().any(|found| found.severity == Severity::Error && found.block == Some(number)), "{fast:?}");
}

/// A stream of 20 acknowledged messages whose server was killed, and its block with so many zeros behind them.
pub(super) fn killed_stream(filling: u64) -> (SimDisk, StoreLocation, StoreConfig, PathBuf) {
    let disk = SimDisk::new(1);
    let dir = Path::new("/js/jetstream/A/streams/S");
    disk.create_dir_all(dir).expect("there is space");
    let meta = br#"{"name":"S"}"#;
    disk.replace(&dir.join("meta.inf"), meta).expect("there is space");
    disk.replace(&dir.join("meta.sum"), sum_text(&Hasher::named("S"), meta).as_bytes()).expect("there is space");
    let location = StoreLocation::plain(Arc::new(disk.clone()), dir);
    let config = StoreConfig { high_water_interval: 1, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config.clone(), NOW).expect("opens");
    for _ in 0..20 {
        store.append(NewMessage { subject: b"a", headers: b"", payload: &[7; 30] }, NOW).expect("there is space");
        store.sync_now().expect("the disk works");
    }
    let block = dir.join("msgs/1.blk");
    let records_len = store.state().bytes;
    assert_eq!(disk.metadata(&block).expect("it is there").len, records_len, "only earlier releases write the zeros");
    disk.open(&block, OpenMode::Write).expect("it is there").set_len(filling + records_len).expect("the disk works");
    (disk, location, config, block)
}

#[test]
fn zeros_ahead_of_messages_are_no_damage_and_are_cut_off_for_nats_server() {
    let (disk, ..) = killed_stream(500);
    let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
    let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::default());
    assert!(is_sound(&root, &keys), "{:?}", findings(&root, &keys));
    let plan = plan_repair(&root, &streams, &keys, Extent::ForGo, NOW, &mut |_| {}).expect("plans");
    apply(&changer(&root, &keys), &plan).expect("applies");
    let reader = StreamReader::open(&root, &streams[0], &keys).expect("opens");
    let contents = StreamContents::of_index(&reader).expect("reads");
    assert_eq!((contents.status(), contents.index().expect("it was written").msgs), (&IndexStatus::Fits, 20));
}

#[test]
fn after_a_repair_servers_still_know_how_far_a_stream_had_come() {
    let (disk, location, config, block) = killed_stream(0);
    let len = disk.metadata(&block).expect("it is there").len;
    disk.open(&block, OpenMode::Write).expect("it is there").write_all_at(&[0; 100], len - 100).expect("it has room");
    let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
    let streams = root.streams(&scope).expect("reads");
    let plan = plan_repair(&root, &streams, &KeyRing::default(), Extent::All, NOW, &mut |_| {}).expect("plans");
    assert!(!plan.is_empty());
    apply(&changer(&root, &KeyRing::default()), &plan).expect("applies");
    let store = FileStore::open(location, config, NOW).expect("opens");
    assert_eq!((store.state().msgs, store.state().last_seq), (18, 20));
}

/// Cut in a record, between two, and gone as a whole.
#[test]
fn what_was_acknowledged_and_is_missing_is_lost_and_not_given_out_again_by_nats_server() {
    for extent in [Extent::All, Extent::ForGo] {
        for cut_at in [|len: usize| 18 * len - 5, |len| 18 * len, |_| 0] {
            let (disk, _, _, block) = killed_stream(0);
            let record_len = disk.contents(&block).expect("it is there").len() / 20;
            let kept = cut_at(record_len);
            disk.open(&block, OpenMode::Write).expect("it is there").set_len(kept as u64).expect("the disk works");
            if kept == 0 {
                disk.remove_file(&block).expect("it is there");
            }
            let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
            let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::default());
            let seen = verify_stream(&root, &streams[0], &keys, Depth::Full, &mut |_| {}).expect("reads");
            let mut lost: Vec<u64> = Vec::new();
            let runs = seen.findings.iter().flat_map(|finding| &finding.sequences);
            runs.for_each(|(first, last)| lost.extend(*first..=*last));
            lost.sort_unstable();
            let whole = (kept / record_len) as u64;
            assert_eq!(lost, (whole + 1..=20).collect::<Vec<u64>>(), "{:?}", seen.findings);
            assert_eq!(seen.totals.map(|totals| totals.last_seq), Some(20));

            let plan = plan_repair(&root, &streams, &keys, extent, NOW, &mut |_| {}).expect("plans");
            apply(&changer(&root, &keys), &plan).expect("applies");
            let reader = StreamReader::open(&root, &streams[0], &keys).expect("opens");
            let contents = StreamContents::of_index(&reader).expect("reads");
            let index = contents.index().expect("it was written");
            assert_eq!((contents.status(), index.msgs, index.last_seq), (&IndexStatus::Fits, whole, 20));
            assert!(is_sound(&root, &keys), "{:?}", findings(&root, &keys));
            // nats-server goes by the last record that is no tombstone, if there is one.
            let mut stored = None;
            reader.read_block(index.last_block).expect("reads").walk(&reader.hasher(index.last_block), |step| {
                let is_stored = step.record().kind != RecordKind::Tombstone;
                stored = stored.max(is_stored.then_some(step.record().seq));
            });
            assert_eq!(stored, (whole > 0).then_some(20));
        }
    }
}

#[test]
fn metadata_is_restored_from_the_second_copy() {
    const META: &[u8] = br#"{"name":"S","num_replicas":1}"#;
    const OF_CONSUMER: &[u8] = br#"{"Name":"C"}"#;
    for (is_encrypted, is_of_consumer) in [(false, false), (true, false), (false, true), (true, true)] {
        let disk = SimDisk::new(1);
        disk.create_dir_all(Path::new("/js/jetstream")).expect("there is space");
        let directory_keys = DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("k"), previous: None };
        let directory_keys = is_encrypted.then_some(directory_keys);
        let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/js"), directory_keys);
        directory.create_stream("A", "S", META).expect("there is space");
        let consumer = directory.consumer_location("A", "S", "C");
        let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
        FileConsumerStore::create(consumer, config, OF_CONSUMER)
            .expect("there is space")
            .stop()
            .expect("there is space");
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::new(&["k".to_owned()]));
        let asset = AssetRef { consumer: is_of_consumer.then(|| "C".to_owned()), ..AssetRef::stream("A", "S") };
        let inf = root.stream_dir("A", "S").join(if is_of_consumer { "obs/C/meta.inf" } else { "meta.inf" });
        let metadata = || ["inf", "sum", "key"].map(|kind| disk.contents(&inf.with_extension(kind)));
        let before = metadata();
        let plans: [&dyn Fn() -> Plan; 3] = [
            &|| plan_repair(&root, &streams, &keys, Extent::All, NOW, &mut |_| {}).expect("plans"),
            &|| plan_repair(&root, &streams, &keys, Extent::ForGo, NOW, &mut |_| {}).expect("plans"),
            &|| plan_meta(&root, &asset, None, &keys, NOW).expect("plans"),
        ];
        let damaged = ["inf", "key"].iter().take(if is_encrypted { 2 } else { 1 });
        for (plan, kind) in plans.iter().flat_map(|plan| damaged.clone().map(move |kind| (plan, kind))) {
            let restores = |plan: &Plan| {
                plan.actions.iter().any(|planned| planned.action == Action::RestoreMeta { asset: asset.clone() })
            };
            assert!(!restores(&plan()), "{:?}", plan().actions);
            assert!(disk.flip(&inf.with_extension(kind), 5, 1));
            assert!(!is_sound(&root, &keys));
            let plan = plan();
            assert!(restores(&plan), "{:?}", plan.actions);
            apply(&changer(&root, &keys), &plan).expect("applies");
            assert_eq!(metadata(), before, "{} of {asset:?}", plan.title);
        }
    }
}

#[test]
fn a_configuration_gives_a_stream_and_a_consumer_a_new_key_where_there_is_no_copy() {
    for (is_of_consumer, damage) in [(false, Some(b"noise")), (true, Some(b"noise")), (false, None)] {
        let fixture = Fixture::unpack("go-store-chacha");
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        let streams = root.streams(&Scope::default()).expect("reads");
        let entry = streams.iter().find(|entry| !entry.consumers.is_empty()).expect("one has consumers");
        let before = all_messages(&root, &keys);
        let consumer = is_of_consumer.then(|| entry.consumers[0].clone());
        let asset = AssetRef { consumer: consumer.clone(), ..AssetRef::stream(&entry.account, &entry.name) };
        let meta = |keys: &KeyRing| match &consumer {
            None => StreamReader::open(&root, entry, keys).expect("opens").meta().clone(),
            Some(name) => ConsumerReader::open(&root, entry, name, keys).expect("opens").meta().clone(),
        };
        let config = meta(&keys).json().expect("it is whole").clone();
        let dir = root.stream_dir(&entry.account, &entry.name);
        let key = consumer.as_ref().map_or_else(|| dir.clone(), |name| dir.join("obs").join(name)).join("meta.key");
        match damage {
            Some(noise) => root.disk.replace(&key, noise).expect("writes"),
            None => root.disk.remove_file(&key).expect("it is there"),
        }
        assert!(matches!(plan_meta(&root, &asset, None, &keys, NOW), Err(InspectError::Refused { .. })));
        let wrong = KeyRing::new(&["wrong".to_owned()]);
        if damage.is_some() {
            let refused = plan_meta(&root, &asset, Some(config.clone()), &wrong, NOW);
            assert!(matches!(refused, Err(InspectError::Key { .. })), "{refused:?}");
        }
        let plan = plan_meta(&root, &asset, Some(config.clone()), &keys, NOW).expect("plans");
        apply(&changer(&root, &keys), &plan).expect("applies");
        assert_eq!((meta(&keys).json(), meta(&keys).is_encrypted()), (Some(&config), true));
        assert!(meta(&wrong).json().is_none(), "it is sealed");
        assert!(is_sound(&root, &keys), "{:?}", findings(&root, &keys));
        assert_eq!(all_messages(&root, &keys), before);
        let location = fixture.location("", &entry.name);
        let store = FileStore::open(location, StoreConfig::new(&entry.name), NOW).expect("opens");
        assert_eq!(store.state().msgs, before[&entry.name].len() as u64);
    }
}

#[test]
fn messages_that_went_with_the_metadata_are_told_when_that_is_restored() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/js"), None);
    let location = directory.create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space");
    let mut store = FileStore::create(location.clone(), StoreConfig::new("S")).expect("there is space");
    for _ in 0..4 {
        store.append(NewMessage { subject: b"a", headers: b"", payload: b"" }, NOW).expect("there is space");
        store.sync_now().expect("the disk works");
    }
    drop(store);
    for file in ["meta.inf", "msgs/1.blk"] {
        disk.remove_file(&location.dir.join(file)).expect("it is there");
    }
    let (root, scope) = StoreRoot::find(Arc::new(disk), Path::new("/js")).expect("a store");
    let keys = KeyRing::default();
    let plan = plan_meta(&root, &AssetRef::stream("A", "S"), None, &keys, NOW).expect("there is a copy");
    apply(&changer(&root, &keys), &plan).expect("applies");
    let entry = root.stream(&scope).expect("there is one");
    let seen = verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).expect("reads");
    assert_eq!(seen.findings.iter().map(|found| found.lost).sum::<u64>(), 4, "{:?}", seen.findings);
}

#[test]
fn nothing_is_noted_of_a_stream_that_never_held_a_message() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/js"), None);
    let location = directory.create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space");
    let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
    assert_eq!(findings(&root, &KeyRing::default()), []);
    disk.insert(&location.dir.join("msgs/1.blk"), b"");
    assert_eq!(findings(&root, &KeyRing::default()), [], "as nats-server begins");
    let mut record = Vec::new();
    Record::skip(1, NOW).encode(&Hasher::for_block("S", 1), &mut record);
    disk.insert(&location.dir.join("msgs/1.blk"), &record);
    assert_eq!(findings(&root, &KeyRing::default()), [(Severity::Note, FindingKind::IndexMissing)]);
}

/// The plan that puts an encrypted stream right after something was done to one of its files.
fn repair_after(damage: impl FnOnce(&StoreRoot, &StreamEntry)) -> (StoreRoot, KeyRing, Plan) {
    let fixture = Fixture::unpack("go-store-chacha");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let streams = root.streams(&Scope::default()).expect("reads");
    damage(&root, &streams[0]);
    let plan = plan_repair(&root, &streams, &keys, Extent::All, NOW, &mut |_| {}).expect("plans");
    (root, keys, plan)
}

#[test]
fn a_key_file_that_has_grown_costs_its_block_and_the_plan_says_what_besides() {
    for is_listed in [true, false] {
        let (root, keys, plan) = repair_after(|root, entry| {
            let msgs = root.stream_dir(&entry.account, &entry.name).join("msgs");
            root.disk.replace(&msgs.join("1.key"), &[7; 5000]).expect("writes");
            if !is_listed {
                root.disk.remove_file(&msgs.join("index.db")).expect("it is there");
            }
        });
        let aside = plan.actions.iter().find(|planned| matches!(planned.action, Action::RemoveBlock { .. }));
        let loses = &aside.expect("the block can't be read").loses;
        assert_eq!(loses.contains("may reappear"), !is_listed, "{loses}");
        apply(&changer(&root, &keys), &plan).expect("applies");
        assert!(is_sound(&root, &keys), "{:?}", findings(&root, &keys));
    }
}

#[test]
fn what_a_repair_cannot_put_right_is_told_with_what_to_do() {
    for (file, bytes) in [("meta.sum", None), ("meta.inf", Some(b"{".as_slice())), ("meta.key", Some(b"noise"))] {
        let (_, _, plan) = repair_after(|root, entry| {
            let path = root.stream_dir(&entry.account, &entry.name).join(file);
            match bytes {
                Some(bytes) => root.disk.replace(&path, bytes).expect("writes"),
                None => root.disk.remove_file(&path).expect("it is there"),
            }
        });
        let has_next = |unsolved: &Unsolved| !unsolved.message.is_empty() && !unsolved.next.is_empty();
        assert!(!plan.unsolved.is_empty() && plan.unsolved.iter().all(has_next), "{file}: {plan:?}");
    }
    let (.., plan) = repair_after(|_, _| {});
    assert!(plan.is_empty() && plan.unsolved.is_empty(), "{plan:?}");
}

#[test]
fn lost_messages_are_told_once() {
    let text = super::repair::loss_text(&[(93, 99), (5, 5), (93, 99), (100, 101)], "");
    assert_eq!(text, "nothing more (already lost: messages 5, 93-101)");
    assert_eq!(super::repair::loss_text(&[], "x"), "x");
}

#[test]
fn a_change_that_was_stopped_before_it_began_is_listed_and_taken_back() {
    let fixture = Fixture::unpack("go-store-plain");
    let root = root(&fixture, "/");
    let dir = root.own_dir().join("undo/20261124T021049-key-rotate");
    root.disk.create_dir_all(&dir).expect("the disk works");
    root.disk.open(&dir.join("journal.jsonl"), OpenMode::CreateNew).expect("the disk works");
    let entries = undo_entries(&root).expect("reads");
    let facts: Vec<_> = entries.iter().map(|entry| (&*entry.title, &*entry.created, entry.steps)).collect();
    assert_eq!(facts, [("key-rotate", "2026-11-24T02:10:49Z", 0)]);
    assert_eq!(undo(&root, &entries[0].id).expect("nothing was done"), 0);
    assert!(undo_entries(&root).expect("reads")[0].is_undone);
}

/// Stopped at each of its operations on the disk, and at each of taking it back.
#[test]
fn a_change_that_was_stopped_half_way_is_told_until_it_is_taken_back() {
    let (whole, ..) = killed_stream(0);
    let rebuild = |disk: &SimDisk| {
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js"))?;
        let plan = plan_index(&root, &root.streams(&scope)?, &KeyRing::default(), NOW)?;
        apply(&changer(&root, &KeyRing::default()), &plan).map(|applied| (root, applied.undo_id))
    };
    let take_back = |disk: &SimDisk| rebuild(disk).and_then(|(root, id)| undo(&root, &id));
    let stored = |disk: &SimDisk| {
        let files = disk.files().into_iter().filter(|(path, _)| path.starts_with("/js/jetstream"));
        files.collect::<BTreeMap<_, _>>()
    };
    let (before, first) = (stored(&whole), whole.changes() + 1);
    take_back(&whole).expect("the disk works");
    let (mut told, mut points) = (0, 0);
    for crash_at in first..=whole.changes() {
        let (disk, ..) = killed_stream(0);
        disk.crash_at(crash_at);
        assert!(take_back(&disk).is_err());
        let disk = disk.after_crash(CrashOutcome::Kept);
        let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let is_changed = stored(&disk) != before;
        let entry = undo_entries(&root).expect("reads").into_iter().find(|entry| !entry.is_undone);
        let found = cut_short(&root).expect("reads");
        let is_done = entry.as_ref().is_some_and(|entry| !entry.is_cut_short);
        assert!(!is_changed || is_done || found.len() == 1, "{crash_at}: {entry:?}");
        let plan = plan_repair(&root, &[], &KeyRing::default(), Extent::All, NOW, &mut |_| {}).expect("plans");
        assert_eq!(plan.unsolved.len(), found.len());
        if let Some(entry) = entry {
            assert!(found.iter().all(|found| found.next.contains(&entry.id)));
            undo(&root, &entry.id).expect("it can be taken back");
        }
        assert_eq!(cut_short(&root).expect("reads"), Vec::new());
        assert!(
            stored(&disk)
                .keys()
                .all(|path| before.contains_key(path) || path.extension().is_some_and(|kind| kind == "tmp"))
        );
        (told, points) = (told + found.len(), points + 1);
    }
    assert!(told > 3 && told < points, "{told} of {points}");
}

/// A server keeps messages of a work queue until they are acknowledged, and no longer.
#[test]
fn a_plan_names_the_messages_that_setting_a_consumer_costs() {
    let fixture = Fixture::unpack("go-store-wq");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let loses = |stream: &str, consumer: &str, next| {
        let entry = root.stream(&Scope { account: None, stream: Some(stream.to_owned()) }).expect("it is there");
        let plan = plan_consumer(&root, &entry, consumer, &keys, Some(next), NOW).expect("plans");
        plan.actions[0].loses.clone()
    };
    let kept = fixture.truth["streams"]["WQ"]["messages"].as_array().expect("a list");
    // The consumer gets wq.a.* alone.
    let wanted =
        kept.iter().filter(|message| message["subject"].as_str().is_some_and(|text| text.starts_with("wq.a.")));
    let below: SequenceSet = wanted.filter_map(|message| message["seq"].as_u64()).filter(|seq| *seq < 50).collect();
    let told = loses("WQ", "ca", 50);
    assert!(told.contains(&format!("; {} of WQ: a server deletes", messages_text(&runs_of(&below)))), "{told}");
    assert!(!loses("ORD", "start", 5).contains("deletes"));
}

#[test]
fn what_would_fail_or_make_no_sense_is_not_planned() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let streams = root.streams(&Scope::default()).expect("reads");
    let entry = streams.iter().find(|entry| !entry.consumers.is_empty()).expect("one has consumers");
    let reader = StreamReader::open(&root, entry, &keys).expect("opens");
    let last = StreamContents::load(&reader).expect("reads").totals.last_seq;
    let next = |seq| plan_consumer(&root, entry, &entry.consumers[0], &keys, Some(seq), NOW);
    assert!(next(last + 1).is_ok() && matches!(next(last + 2), Err(InspectError::Refused { .. })));
    root.disk.remove_file(&root.stream_dir(&entry.account, &entry.name).join("meta.inf")).expect("it is there");
    let asset = AssetRef::stream(&entry.account, &entry.name);
    assert!(matches!(plan_meta(&root, &asset, None, &keys, NOW), Err(InspectError::Refused { .. })));
}
