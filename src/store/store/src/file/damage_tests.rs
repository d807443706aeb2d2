//! Damaged and foreign files among good ones: the server reads everything that the tools read, and reports the rest.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation, SimDisk};
use store_inspect::InspectError;
use store_inspect::contents::StreamContents;
use store_inspect::finding::Severity;
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::messages::{Selection, for_each};
use store_inspect::stream::StreamReader;
use store_inspect::verify::{Depth, VerifiedStream, verify_stream};

use super::*;
use crate::directory::StoreDirectory;
use crate::stream_store::StreamStore;
use crate::{Limits, NewMessage, Purge};

const DIR: &str = "/data/jetstream/A/streams/S";
const MESSAGES: u64 = 60;

fn config() -> StoreConfig {
    StoreConfig { block_len: 1500, is_compressed: true, ..StoreConfig::new("S") }
}

fn open_as(disk: &SimDisk, config: StoreConfig, now: Timestamp) -> FileStore {
    FileStore::open(StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR)), config, now).expect("opens")
}

fn open(disk: &SimDisk) -> FileStore {
    open_as(disk, config(), Timestamp::EPOCH)
}

/// A store of a stream that has just been made.
fn create(disk: &SimDisk) -> FileStore {
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
    directory.create_stream("A", "S", b"{\"name\":\"S\"}").expect("there is space");
    open(disk)
}

fn block(number: u64) -> PathBuf {
    Path::new(DIR).join(format!("msgs/{number}.blk"))
}

fn append(store: &mut FileStore, seqs: std::ops::RangeInclusive<u64>) {
    for seq in seqs {
        let payload = format!("message {seq} and some more of the same, the same, the same");
        let message = NewMessage { subject: b"s.a", headers: b"", payload: payload.as_bytes() };
        store.append(message, Timestamp::from_nanos(seq.cast_signed() * 1000)).expect("there is space");
    }
}

/// Some compressed blocks, and one that isn't full; stopped in order.
fn stopped() -> SimDisk {
    let disk = SimDisk::new(1);
    let mut store = create(&disk);
    append(&mut store, 1..=MESSAGES);
    store.stop().expect("there is space");
    // Blocks are compressed when they are full.
    while store.maintain(Timestamp::EPOCH).expect("there is space") {}
    drop(store);
    disk.after_crash(CrashOutcome::Kept)
}

fn tools(disk: &SimDisk) -> (StoreRoot, store_inspect::layout::StreamEntry) {
    let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/data")).expect("a store");
    let entry = root.stream(&Scope::default()).expect("one stream");
    (root, entry)
}

fn verified(disk: &SimDisk) -> VerifiedStream {
    let (root, entry) = tools(disk);
    verify_stream(&root, &entry, &KeyRing::default(), Depth::Full, &mut |_| {}).expect("reads")
}

fn read_by_tools(disk: &SimDisk) -> Vec<u64> {
    let (root, entry) = tools(disk);
    let reader = StreamReader::open(&root, &entry, &KeyRing::default()).expect("reads");
    let (contents, mut seqs) = (StreamContents::load(&reader).expect("reads"), Vec::new());
    let read = for_each(&reader, &contents, &Selection::default(), |message| {
        seqs.push(message.record.seq);
        Ok::<_, InspectError>(std::ops::ControlFlow::Continue(()))
    });
    read.expect("reads");
    seqs
}

fn live(store: &mut FileStore) -> Vec<u64> {
    (1..=store.state().last_seq).filter(|seq| store.load_seq(*seq).expect("readable").is_some()).collect()
}

#[test]
fn the_server_reads_of_damaged_blocks_what_the_tools_read() {
    let whole = stopped();
    let len = whole.contents(&block(2)).expect("there are blocks").len();
    assert!(len < 1000, "it is compressed");
    for has_state in [true, false] {
        // The head, and samples of the rest.
        let places = (0..20).chain((20..len).step_by(11)).flat_map(|at| [(at, 1), (at, 0xff)]);
        for (at, mask) in places {
            let disk = whole.after_crash(CrashOutcome::Kept);
            if !has_state {
                disk.remove_file(&Path::new(DIR).join("msgs/index.db")).expect("it is there");
            }
            assert!(disk.flip(&block(2), at, mask));
            let (what, by_tools) = (format!("byte {at}, {mask:x}, {has_state}"), read_by_tools(&disk));
            let mut store = open(&disk);
            assert_eq!(live(&mut store), by_tools, "{what}");
            // The head has no information that is not in the rest.
            assert!(at >= 5 || by_tools.len() as u64 == MESSAGES, "{what}: {by_tools:?}");
            store.stop().expect("there is space");
            drop(store);
            let left = verified(&disk).findings;
            assert!(left.iter().all(|finding| finding.severity == Severity::Note), "{what}: {left:?}");
            assert_eq!(read_by_tools(&disk), by_tools, "{what}");
        }
    }
}

#[test]
fn what_is_lost_with_a_compressed_block_is_counted_once() {
    let whole = stopped();
    let len = whole.contents(&block(2)).expect("there are blocks").len();
    for at in (30..len - 8).step_by(23) {
        let disk = whole.after_crash(CrashOutcome::Kept);
        disk.remove_file(&Path::new(DIR).join("msgs/index.db")).expect("it is there");
        assert!(disk.flip(&block(2), at, 0x10));
        let (left, seen) = (read_by_tools(&disk).len() as u64, verified(&disk));
        let lost: u64 = seen.findings.iter().map(|finding| finding.lost).sum();
        assert_eq!(left + lost, MESSAGES, "byte {at}: {:?}", seen.findings);
    }
}

#[test]
fn a_copy_of_a_block_under_another_name_is_no_loss() {
    for (number, has_state) in [(1, true), (2, true), (2, false)] {
        let disk = stopped();
        let last = (1..).take_while(|number| disk.contents(&block(*number)).is_some()).last().expect("some");
        disk.insert(&block(last + 3), &disk.contents(&block(number)).expect("there"));
        if !has_state {
            disk.remove_file(&Path::new(DIR).join("msgs/index.db")).expect("it is there");
        }
        let found = verified(&disk).findings;
        assert_eq!(found.iter().map(|finding| finding.lost).sum::<u64>(), 0, "{found:?}");
        assert_eq!(found.iter().filter(|finding| finding.severity != Severity::Note).count(), 1, "{found:?}");
        let mut store = open(&disk);
        assert!(store.lost().seqs.is_empty(), "{:?}", store.lost());
        assert_eq!((live(&mut store).len() as u64, store.state().last_seq), (MESSAGES, MESSAGES));
        assert_eq!(disk.contents(&block(last + 3)), None, "it is kept elsewhere");
    }
}

#[test]
fn the_first_blocks_are_reported_when_they_are_gone_after_a_clean_stop() {
    let disk = stopped();
    disk.remove_file(&block(1)).expect("it is there");
    disk.remove_file(&block(2)).expect("it is there");
    let again = || disk.after_crash(CrashOutcome::Kept);
    let mut store = open(&again());
    let first = store.state().first_seq;
    assert!(first > 1);
    assert_eq!(store.lost().seqs.iter().collect::<Vec<u64>>(), (1..first).collect::<Vec<u64>>());
    assert_eq!(live(&mut store), (first..=MESSAGES).collect::<Vec<u64>>());
    // Those that are too old by now, or beyond a lower limit, may have been removed.
    let limits = [
        Limits { age_max: Some(std::time::Duration::from_secs(1)), ..Limits::default() },
        Limits { msgs_max: Some(MESSAGES - 1), ..Limits::default() },
    ];
    for limits in limits {
        let store = open_as(&again(), StoreConfig { limits, ..config() }, Timestamp::from_nanos(3_000_000_000));
        assert!(store.lost().seqs.is_empty(), "{limits:?}: {:?}", store.lost());
    }
}

#[test]
fn a_store_that_cannot_make_its_next_block_says_so_and_goes_on_when_it_can() {
    let disk = SimDisk::new(1);
    let mut store = create(&disk);
    append(&mut store, 1..=1);
    store.sync_now().expect("the disk works");
    let fault = Fault {
        operation: Operation::Open,
        path_part: "2.blk".to_owned(),
        skip: 0,
        times: 3,
        kind: FaultKind::TooManyFiles,
    };
    disk.add_fault(fault);
    let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 400] };
    let refused = (0..20).filter(|_| store.append(message, Timestamp::EPOCH).is_err()).count();
    assert_eq!(refused, 3);
    let mut is_told = false;
    disk.heal();
    disk.add_fault(Fault {
        operation: Operation::Open,
        path_part: ".blk".to_owned(),
        skip: 0,
        times: 1,
        kind: FaultKind::TooManyFiles,
    });
    for _ in 0..20 {
        if store.append(message, Timestamp::EPOCH).is_err() {
            is_told = store.obstacle().is_some();
        }
    }
    assert!(is_told);
    store.sync_now().expect("the disk works");
    assert_eq!(store.obstacle(), None);
    // It skips a name that another file has.
    let last = (1..).take_while(|number| disk.contents(&block(*number)).is_some()).last().expect("some");
    disk.create_dir_all(&block(last + 1)).expect("there is space");
    let before = store.state().msgs;
    for _ in 0..20 {
        store.append(message, Timestamp::EPOCH).expect("there is another name");
    }
    store.stop().expect("the disk works");
    drop(store);
    let mut store = open(&disk);
    assert_eq!((store.state().msgs, live(&mut store).len() as u64), (before + 20, before + 20));
}

#[test]
fn a_purge_frees_a_disk_without_a_byte_left() {
    for messages in [10, 50] {
        let filled = || {
            let disk = SimDisk::new(messages);
            let mut store = create(&disk);
            append(&mut store, 1..=messages);
            store.sync_now().expect("there is space");
            disk.set_capacity(Some(disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum()));
            (disk, store)
        };
        let purge = |store: &mut FileStore| store.purge(&Purge::All).and_then(|_| store.sync_now());
        let (disk, mut store) = filled();
        let before = disk.changes();
        purge(&mut store).expect("it frees space");
        let changes = disk.changes() - before;
        assert_eq!((store.state().msgs, store.state().last_seq), (0, messages));
        disk.set_capacity(None);
        append(&mut store, messages + 1..=messages + 3);
        store.stop().expect("there is space");
        drop(store);
        assert_eq!(live(&mut open(&disk)), [messages + 1, messages + 2, messages + 3]);
        for change in 1..=changes {
            let (disk, mut store) = filled();
            disk.crash_at(disk.changes() + change);
            let _ = purge(&mut store);
            drop(store);
            for outcome in [CrashOutcome::Kept, CrashOutcome::Lost, CrashOutcome::Mixed(change)] {
                let store = open(&disk.after_crash(outcome));
                let what = format!("{messages}, stopped at {change} of {changes}, {outcome:?}");
                assert_eq!(store.state().last_seq, messages, "{what}");
                assert!([0, messages].contains(&store.state().msgs), "{what}: {:?}", store.state());
                assert!(store.lost().seqs.is_empty(), "{what}: {:?}", store.lost());
            }
        }
    }
}
