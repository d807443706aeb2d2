//! Purges and truncations: on a disk without a byte left, and what a start finds after them.

use std::path::Path;
use std::sync::Arc;

use disk::{CrashOutcome, Fault, FaultKind, Operation, SimDisk};

use super::*;
use crate::stream_store::StreamStore;
use crate::{Filter, NewMessage, Purge, Purged};

const DIR: &str = "/data/jetstream/A/streams/S";
const COUNT: u64 = 30;

fn open(disk: &SimDisk) -> FileStore {
    let config = StoreConfig { block_len: 1000, high_water_interval: 1, ..StoreConfig::new("S") };
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
    FileStore::open(location, config, Timestamp::EPOCH).expect("opens")
}

/// Messages on these subjects in turn, two in each block, on a disk that is full then.
fn filled(subjects: &[&str]) -> (SimDisk, FileStore) {
    let disk = SimDisk::new(1);
    let mut store = open(&disk);
    for (subject, at) in subjects.iter().cycle().zip(1..=COUNT.cast_signed()) {
        let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &[7; 400] };
        store.append(message, Timestamp::from_nanos(at)).expect("there is space");
    }
    store.sync_now().expect("there is space");
    disk.set_capacity(Some(disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum()));
    (disk, store)
}

fn purge(store: &mut FileStore, what: &Purge) -> Result<Purged> {
    let purged = store.purge_on_request(what)?;
    store.sync_now()?;
    assert!(purged.position <= store.durable());
    Ok(purged)
}

#[test]
fn a_purge_by_subject_removes_whole_blocks_first_on_a_full_disk() {
    let all = Purge::Matching { filter: Filter::new(b"s.*"), below: None };
    let most = Purge::Keeping { filter: Filter::new(b"s.a"), keep: 3 };
    for (what, left) in [(all, 0), (most, 3)] {
        let (disk, mut store) = filled(&["s.a"]);
        let before = disk.changes();
        assert_eq!(purge(&mut store, &what).expect("it frees space").msgs, COUNT - left, "{what:?}");
        let changes = disk.changes() - before;
        assert_eq!((store.state().msgs, store.state().last_seq, store.obstacle()), (left, COUNT, None));
        drop(store);
        assert_eq!(open(&disk.after_crash(CrashOutcome::Lost)).state().msgs, left);
        for change in 1..=changes {
            let (disk, mut store) = filled(&["s.a"]);
            disk.crash_at(disk.changes() + change);
            let _ = purge(&mut store, &what);
            drop(store);
            for outcome in [CrashOutcome::Kept, CrashOutcome::Lost, CrashOutcome::Mixed(change)] {
                let mut store = open(&disk.after_crash(outcome));
                let what = format!("{what:?}, stopped at {change} of {changes}, {outcome:?}");
                assert!(store.lost().seqs.is_empty(), "{what}: {:?}", store.lost());
                // A tombstone that is half written may have used up a sequence.
                assert!([COUNT, COUNT + 1].contains(&store.state().last_seq), "{what}");
                for seq in COUNT - left + 1..=COUNT {
                    assert!(store.load_seq(seq).expect("readable").is_some(), "{what}: {seq}");
                }
            }
        }
    }
}

#[test]
fn a_purge_that_a_full_disk_has_no_room_for_changes_nothing() {
    let by_subject = Purge::Matching { filter: Filter::new(b"s.a"), below: None };
    for (what, gone) in [(by_subject, COUNT / 2), (Purge::Below(2), 1)] {
        let (disk, mut store) = filled(&["s.a", "s.b"]);
        assert!(purge(&mut store, &what).expect_err("tombstones take space").is_disk_full(), "{what:?}");
        store.sync_now().expect("there is nothing to be written");
        assert_eq!(store.state().msgs, COUNT);
        assert_eq!(open(&disk.after_crash(CrashOutcome::Kept)).state().msgs, COUNT);
        disk.set_capacity(None);
        assert_eq!(purge(&mut store, &what).expect("there is space again").msgs, gone);
    }
}

#[test]
fn a_purge_that_cannot_rename_on_a_full_disk_does_not_take_later_messages() {
    let (disk, mut store) = filled(&["s.a"]);
    disk.set_capacity(None);
    let path_part = "S/msgs".to_owned();
    disk.add_fault(Fault { operation: Operation::Rename, path_part, skip: 0, times: 2, kind: FaultKind::Full });
    purge(&mut store, &Purge::All).expect("it removes the blocks one by one");
    let message = NewMessage { subject: b"s.a", headers: b"", payload: b"later" };
    let seq = store.append(message, Timestamp::from_nanos(100)).expect("there is space").seq;
    store.sync_now().expect("there is space");
    assert!(open(&disk.after_crash(CrashOutcome::Kept)).load_seq(seq).expect("readable").is_some());
}

/// The purged sequences are in no file, and the loss of a later message must not be blamed on them.
#[test]
fn damage_after_a_purge_of_everything_costs_only_later_messages() {
    let (disk, mut store) = filled(&["s.a"]);
    disk.heal();
    purge(&mut store, &Purge::All).expect("there is space");
    let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 400] };
    for _ in 0..3 {
        store.append(message, Timestamp::from_nanos(100)).expect("there is space");
    }
    store.sync_now().expect("there is space");
    drop(store);
    let (path, bytes) =
        disk.files().into_iter().find(|(path, _)| path.extension().is_some_and(|it| it == "blk")).unwrap();
    // The block ends in its first message.
    disk.insert(&path, &bytes[..bytes.len() / 4]);
    assert_eq!(open(&disk).lost().seqs.iter().collect::<Vec<_>>(), [COUNT + 1, COUNT + 2]);
}

/// After a clean stop, only the written state knows what a limit has removed, and a truncation discards that state.
#[test]
fn a_truncation_does_not_bring_back_what_a_limit_removed_before_a_restart() {
    let disk = SimDisk::new(1);
    let limits = crate::Limits { msgs_max: Some(3), ..crate::Limits::default() };
    let open = || {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
        FileStore::open(location, StoreConfig { limits, block_len: 170, ..StoreConfig::new("S") }, Timestamp::EPOCH)
    };
    let mut store = open().expect("opens");
    for _ in 0..6 {
        let message = NewMessage { subject: b"s", headers: b"", payload: b"" };
        store.append(message, Timestamp::from_nanos(1)).expect("there is space");
    }
    store.sync_now().expect("there is space");
    store.stop().expect("there is space");
    let mut store = open().expect("opens");
    assert_eq!(store.catalog().blocks().len(), 2);
    store
        .append(NewMessage { subject: b"s", headers: b"", payload: b"" }, Timestamp::from_nanos(1))
        .expect("there is space");
    store.truncate(6).expect("there is space");
    let before = store.state();
    drop(store);
    assert_eq!(open().expect("opens").state(), before);
}

#[test]
fn an_expired_block_that_ends_with_a_younger_deleted_message_is_not_reported_as_lost() {
    let disk = SimDisk::new(1);
    let limits = crate::Limits { age_max: Some(std::time::Duration::from_nanos(100)), ..crate::Limits::default() };
    let open = |nanos| {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
        let config = StoreConfig { limits, block_len: 1000, ..StoreConfig::new("S") };
        FileStore::open(location, config, Timestamp::from_nanos(nanos)).expect("opens")
    };
    let mut store = open(1);
    for nanos in [1, 50, 60] {
        let message = NewMessage { subject: b"s", headers: b"", payload: &[7; 400] };
        store.append(message, Timestamp::from_nanos(nanos)).expect("there is space");
    }
    store.remove(2, crate::Removal::Tombstone).expect("there is space");
    store.stop().expect("there is space");
    let mut store = open(110);
    store.sync_now().expect("there is space");
    assert_eq!(store.catalog().blocks().len(), 1);
    drop(store);
    assert!(open(111).lost().seqs.is_empty());
}
