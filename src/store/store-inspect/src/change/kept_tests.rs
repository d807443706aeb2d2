//! What a server has given up and what is left of it: put back, or forgotten.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation, SimDisk};
use store::{
    AckPolicy, ConsumerStoreConfig, FileConsumerStore, FileStore, NewMessage, StoreConfig, StoreDirectory,
    StoreLocation, StreamStore,
};

use super::tests::NOW;
use super::{Changer, Extent, apply, plan_repair, undo};
use crate::finding::{FindingKind, Severity};
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot};
use crate::verify::{Depth, verify_stream};
use crate::{contents::StreamContents, missing_consumers, missing_streams, stream::StreamReader};

const DIR: &str = "/data/jetstream/A/streams/S";

fn open(disk: &SimDisk) -> FileStore {
    let config = StoreConfig { block_len: 1000, ..StoreConfig::new("S") };
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
    FileStore::open(location, config, Timestamp::EPOCH).expect("opens")
}

fn root(disk: &SimDisk) -> StoreRoot {
    StoreRoot::find(Arc::new(disk.clone()), Path::new("/data")).expect("a store").0
}

fn repair(disk: &SimDisk) -> String {
    let (root, keys) = (root(disk), KeyRing::default());
    let streams = root.streams(&Scope::default()).expect("reads");
    let plan = plan_repair(&root, &streams, &keys, Extent::All, NOW, &mut |_| {}).expect("plans");
    assert!(!plan.is_empty());
    apply(&Changer { root, keys, new_key: None, now: NOW }, &plan).expect("applies").undo_id
}

#[test]
fn messages_that_a_server_has_given_up_come_back_from_its_copy() {
    for is_last_left in [true, false] {
        let disk = SimDisk::new(1);
        let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
        directory.create_stream("A", "S", b"{\"name\":\"S\"}").expect("there is space");
        let mut store = open(&disk);
        for seq in 1..=60_u8 {
            let message = NewMessage { subject: b"s.a", headers: b"", payload: &[seq; 30] };
            store.append(message, Timestamp::from_nanos(i64::from(seq))).expect("there is space");
        }
        store.remove(17, store::Removal::Tombstone).expect("the disk works").expect("it was there");
        store.stop().expect("there is space");
        drop(store);
        // An earlier version could not read this block, kept a copy, and rewrote it without its messages.
        let path = Path::new(DIR).join("msgs/2.blk");
        let bytes = disk.contents(&path).expect("it is there");
        let place = Path::new("/data/nats-rs/A/streams/S/quarantine");
        disk.insert(&place.join("2-1.blk"), &bytes);
        if is_last_left {
            disk.insert(&path, b"")
        } else {
            disk.remove_file(&path).expect("there")
        }
        let mut store = open(&disk);
        let lost = (1..=60).filter(|seq| *seq != 17 && store.load_seq(*seq).expect("readable").is_none());
        let lost: Vec<u64> = lost.collect();
        let note = format!("{{\"block\":2,\"lost_in_stream\":[[{},{}]]}}", lost[0], lost[lost.len() - 1]);
        disk.insert(&place.join("2-1.json"), note.as_bytes());
        store.stop().expect("there is space");
        drop(store);

        let found = |disk: &SimDisk| {
            let (root, keys) = (root(disk), KeyRing::default());
            let entry = root.stream(&Scope::default()).expect("one stream");
            let seen = verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).expect("reads");
            let reader = StreamReader::open(&root, &entry, &keys).expect("reads");
            let msgs = StreamContents::load(&reader).expect("reads").totals.msgs;
            let told = seen.findings.into_iter().filter(|finding| finding.severity != Severity::Note);
            (told.map(|finding| (finding.kind, finding.sequences)).collect::<Vec<_>>(), msgs)
        };
        let left = 59 - lost.len() as u64;
        let kept = vec![(FindingKind::BlockKept, vec![(lost[0], 16), (18, lost[lost.len() - 1])])];
        assert_eq!(found(&disk), (kept.clone(), left));
        let undo_id = repair(&disk);
        assert_eq!(found(&disk), (Vec::new(), 59));
        undo(&root(&disk), &undo_id).expect("can be undone");
        assert_eq!(found(&disk), (kept, left));
        repair(&disk);
        let mut store = open(&disk);
        let live = (1..=60).filter(|seq| store.load_seq(*seq).expect("readable").is_some());
        assert_eq!(live.collect::<Vec<u64>>(), (1..=60).filter(|seq| *seq != 17).collect::<Vec<u64>>());
        assert!(store.lost().seqs.is_empty(), "{:?}", store.lost());
    }
}

#[test]
fn a_block_that_is_put_back_on_a_full_disk_stays_until_it_is_copied() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
    directory.create_stream("A", "S", b"{\"name\":\"S\"}").expect("there is space");
    let mut store = open(&disk);
    for seq in 1..=60_u8 {
        let message = NewMessage { subject: b"s.a", headers: b"", payload: &[seq; 30] };
        store.append(message, Timestamp::from_nanos(i64::from(seq))).expect("there is space");
    }
    store.stop().expect("there is space");
    let path = Path::new(DIR).join("msgs/2.blk");
    let snapshot = disk.contents(&path).expect("it is there");
    disk.remove_file(&path).expect("it is there");
    open(&disk).stop().expect("there is space");
    disk.insert(&path, &snapshot);

    let path_part = "quarantine".to_owned();
    disk.add_fault(Fault { operation: Operation::Write, path_part, skip: 0, times: u64::MAX, kind: FaultKind::Full });
    for _ in 0..2 {
        store = open(&disk);
        assert!(store.load_seq(60).expect("readable").is_some() && !store.lost().put_back.is_empty());
        while store.maintain(NOW).expect("it waits for space") {}
        store.checkpoint().expect("there is space for that");
        assert_eq!(disk.contents(&path).as_ref(), Some(&snapshot));
    }
    disk.heal();
    while store.maintain(NOW + std::time::Duration::from_hours(1)).expect("there is space") {}
    store.stop().expect("there is space");
    assert_eq!(disk.contents(&path), None);
    repair(&disk);
    assert_eq!(open(&disk).state().msgs, 60);
}

#[test]
fn a_stream_whose_directory_is_gone_is_named_until_it_is_forgotten() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
    for name in ["S", "T"] {
        directory.create_stream("A", name, b"{}").expect("there is space");
    }
    assert_eq!(directory.missing_streams("A").expect("reads"), Vec::<String>::new());
    disk.remove_tree(Path::new(DIR)).expect("the disk works");
    assert_eq!(directory.missing_streams("A").expect("reads"), ["S"]);
    let found = missing_streams(&root(&disk)).expect("reads");
    assert_eq!(found.iter().map(|finding| &*finding.stream).collect::<Vec<_>>(), ["S"]);
    repair(&disk);
    assert_eq!(missing_streams(&root(&disk)).expect("reads"), Vec::new());
    directory.create_stream("A", "S", b"{}").expect("its name is free");
}

#[test]
fn a_consumer_whose_directory_is_gone_is_named_until_it_is_forgotten() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
    directory.create_stream("A", "S", b"{\"name\":\"S\"}").expect("there is space");
    let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
    let create = |name: &str| {
        let location = directory.consumer_location("A", "S", name);
        FileConsumerStore::create(location, config, b"{}").expect("there is space")
    };
    for name in ["c", "d", "e"] {
        create(name);
    }
    let missing = || directory.missing_consumers("A", "S").expect("reads");
    FileConsumerStore::remove(&directory.consumer_location("A", "S", "d")).expect("the disk works");
    assert_eq!(missing(), Vec::<String>::new());
    disk.remove_tree(&Path::new(DIR).join("obs/c")).expect("the disk works");
    assert_eq!(missing(), ["c"]);
    let found = missing_consumers(&root(&disk)).expect("reads");
    assert_eq!(found.iter().filter_map(|finding| finding.consumer.as_deref()).collect::<Vec<_>>(), ["c"]);
    repair(&disk);
    assert_eq!((missing(), missing_consumers(&root(&disk)).expect("reads")), (Vec::new(), Vec::new()));
    // One that is being deleted is not lost, wherever a crash comes.
    let before = disk.changes();
    let run = |disk: &SimDisk| {
        let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
        let _ = FileConsumerStore::remove(&directory.consumer_location("A", "S", "e"));
    };
    let whole = disk.after_crash(CrashOutcome::Kept);
    run(&disk);
    for change in 1..=disk.changes() - before {
        for outcome in [CrashOutcome::Kept, CrashOutcome::Lost] {
            let disk = whole.after_crash(CrashOutcome::Kept);
            disk.crash_at(disk.changes() + change);
            run(&disk);
            let disk = disk.after_crash(outcome);
            let directory = StoreDirectory::new(Arc::new(disk), Path::new("/data"), None);
            assert!(directory.sweep().is_empty());
            let missing = directory.missing_consumers("A", "S").expect("reads");
            assert_eq!(missing, Vec::<String>::new(), "stopped at {change}, {outcome:?}");
        }
    }
}
