//! An old high-water mark never turns removed messages into lost ones.

use clock::Timestamp;
use disk::{CrashOutcome, Fault, FaultKind, Operation, SimDisk};

use crate::{FileStore, NewMessage, Purge, Removal, StoreConfig, crash_tests};

const NOW: Timestamp = Timestamp::from_nanos(1_000_000_000);

fn open(disk: &SimDisk) -> FileStore {
    let config = StoreConfig { block_len: 1000, ..StoreConfig::new("S") };
    FileStore::open(crash_tests::location(disk, None), config, NOW).unwrap()
}

fn add(store: &mut FileStore, count: usize) {
    for _ in 0..count {
        store.append(NewMessage { subject: b"s", headers: b"", payload: &[0; 100] }, NOW).unwrap();
        store.sync_now().unwrap();
    }
}

/// A store whose durable mark names its first block.
fn marked(disk: &SimDisk, count: usize) -> FileStore {
    let mut store = open(disk);
    add(&mut store, count);
    store.stop().unwrap();
    open(disk)
}

#[test]
fn a_queue_that_is_empty_now_and_then_reports_no_loss_after_a_power_cut() {
    let disk = SimDisk::new(1);
    let mut store = marked(&disk, 2);
    for round in 0..8 {
        add(&mut store, 1);
        for seq in store.state().first_seq..=store.state().last_seq {
            store.remove(seq, Removal::Tombstone).unwrap();
        }
        for _ in 0..3 {
            store.sync_now().unwrap();
            store.maintain(NOW).unwrap();
            assert!(open(&disk.after_crash(CrashOutcome::Lost)).lost().seqs.is_empty(), "round {round}");
        }
    }
}

#[test]
fn a_mark_that_cannot_be_written_is_reported_removed_and_written_later() {
    let disk = SimDisk::new(1);
    let mut store = marked(&disk, 30);
    let path_part = "high-water".to_owned();
    disk.add_fault(Fault { operation: Operation::Open, path_part, skip: 0, times: u64::MAX, kind: FaultKind::Device });
    store.purge(&Purge::Below(25)).unwrap();
    store.sync_now().unwrap();
    assert_eq!(store.lost().faults().len(), 1);
    disk.heal();
    assert!(open(&disk.after_crash(CrashOutcome::Lost)).lost().seqs.is_empty());
    store.maintain(NOW).unwrap();
    assert!(store.lost().faults().is_empty());
}
