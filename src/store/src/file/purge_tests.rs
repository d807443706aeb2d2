//! Purges by subject on a disk without a byte left.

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
