//! Removals on a disk without a byte left, with a crash at each of their operations.

use std::path::Path;
use std::sync::Arc;

use disk::{CrashOutcome, SimDisk};

use super::*;
use crate::stream_store::StreamStore;
use crate::{Limits, NewMessage, Removal};

const NOW: Timestamp = Timestamp::from_nanos(1);

fn open(disk: &SimDisk, limits: Limits) -> FileStore {
    let config = StoreConfig { block_len: 1000, high_water_interval: 1, limits, ..StoreConfig::new("S") };
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
    FileStore::open(location, config, NOW).expect("it opens")
}

fn used(disk: &SimDisk) -> u64 {
    disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum()
}

/// Two messages are in each block. The disk fills up before the tombstones of replaced messages are written.
fn filled(subjects: &[&str], limits: Limits) -> (SimDisk, FileStore) {
    let disk = SimDisk::new(1);
    let mut store = open(&disk, limits);
    for subject in subjects {
        let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &[7; 400] };
        store.append(message, NOW).expect("there is space");
    }
    store.sync_now().expect("there is space");
    if limits == Limits::default() {
        store.checkpoint().expect("there is space");
    }
    (disk, store)
}

/// Removes messages as acknowledgements do, and returns whether that is durable.
fn acknowledge(store: &mut FileStore, seqs: &[u64]) -> Result<bool> {
    for seq in seqs {
        store.remove(*seq, Removal::Tombstone)?;
    }
    let position = store.assigned();
    while let Some(request) = store.start_sync()? {
        store.handle_synced(request.run())?;
    }
    Ok(position <= store.durable())
}

#[test]
fn blocks_without_messages_make_room_for_their_tombstones() {
    let all = Vec::from_iter(1..=8);
    let begin = || {
        let (disk, store) = filled(&["a"; 8], Limits::default());
        // The state is removed too, which must not be all that makes room.
        disk.set_capacity(Some(used(&disk) - 500));
        (disk, store)
    };
    for gone in [&all[..], &all[..5], &all[1..]] {
        let left = Vec::from_iter(all.iter().copied().filter(|seq| !gone.contains(seq)));
        let (disk, mut store) = begin();
        let (before, changes_before) = (used(&disk), disk.changes());
        assert!(acknowledge(&mut store, gone).expect("it makes room"), "{gone:?}");
        assert!(used(&disk) < before - 1500 && store.obstacle().is_none(), "{gone:?}");
        let changes = disk.changes() - changes_before;
        for change in 1..=changes + 1 {
            let (disk, mut store) = begin();
            disk.crash_at(disk.changes() + change);
            let is_durable = acknowledge(&mut store, gone).unwrap_or(false);
            for outcome in [CrashOutcome::Killed, CrashOutcome::Lost, CrashOutcome::Mixed(change)] {
                let found = open(&disk.after_crash(outcome), Limits::default());
                let what = format!("{gone:?}, stopped at {change} of {changes}, {outcome:?}: {:?}", found.lost());
                assert!(found.lost().seqs.is_empty() && found.state().last_seq >= 8, "{what}");
                assert!(left.iter().all(|seq| found.is_stored(*seq)), "{what}");
                assert!(!is_durable || found.state().msgs == left.len() as u64, "{what}");
            }
        }
    }
}

#[test]
fn a_replaced_value_stays_away_when_its_successor_goes() {
    let limits = Limits { msgs_per_subject_max: Some(1), ..Limits::default() };
    let (disk, mut store) = filled(&["key", "stays", "key", "other", "last"], limits);
    disk.set_capacity(Some(used(&disk)));
    for how in [Removal::Tombstone, Removal::Erase] {
        assert!(store.check_removal(&[3], how).expect_err("no tombstone fits").is_disk_full());
    }
    assert!(acknowledge(&mut store, &[4]).is_err());
    assert!(store.remove(3, Removal::Erase).is_err() && store.flush().is_err());
    assert!(!open(&disk.after_crash(CrashOutcome::Killed), limits).is_stored(1));
}

/// The last block has room for some tombstones, and the disk for any number of bytes.
#[test]
fn waiting_tombstones_reach_the_disk_in_their_order() {
    let limits = Limits { msgs_per_subject_max: Some(1), ..Limits::default() };
    let subjects = ["key", "a", "b", "c", "d", "e", "f", "g", "h", "key"];
    for (free, attempts) in (0..300).step_by(30).flat_map(|free| [(free, 1), (free, 2)]) {
        let (disk, mut store) = filled(&subjects, limits);
        disk.set_capacity(Some(used(&disk)));
        for _ in 0..attempts {
            assert!(store.flush().is_err(), "the tombstone of the first value waits");
        }
        for seq in [3, 5, 7, 9, 10] {
            store.remove(seq, Removal::Tombstone).expect("it needs no space");
        }
        disk.set_capacity(Some(used(&disk) + free));
        let _ = store.flush();
        assert!(!open(&disk.after_crash(CrashOutcome::Killed), limits).is_stored(1), "{free} bytes are free");
    }
}
