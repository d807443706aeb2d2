//! Atomic batches after a power failure: all of one or nothing, and never at the cost of acknowledged messages.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::Timestamp;
use disk::{CrashOutcome, Disk, OpenMode, SimDisk};

use crate::{Durability, FileStore, Limits, NewMessage, Removal, StoreConfig, StoreLocation};

const DIR: &str = "/data/jetstream/A/streams/S";
/// The acknowledged messages before the batch, and those of the batch. Each of both has a subject of its own.
const SIZE: u64 = 8;

fn config() -> StoreConfig {
    StoreConfig { allows_batches: true, ..StoreConfig::new("S") }
}

fn open(disk: &SimDisk, config: &StoreConfig) -> crate::Result<FileStore> {
    FileStore::open(StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR)), config.clone(), Timestamp::EPOCH)
}

fn block() -> PathBuf {
    Path::new(DIR).join("msgs/1.blk")
}

fn append(store: &mut FileStore, place: u64, headers: &str) -> crate::Result<()> {
    let subject = format!("s.{place}");
    let message = NewMessage { subject: subject.as_bytes(), headers: headers.as_bytes(), payload: &[7; 300] };
    store.append(message, Timestamp::EPOCH).map(drop)
}

/// Returns a store with the messages before the batch.
fn prepare(disk: &SimDisk, config: &StoreConfig) -> FileStore {
    let mut store = open(disk, config).expect("a new disk");
    (1..=SIZE).try_for_each(|place| append(&mut store, place, "")).expect("there is space");
    store.sync_now().expect("the disk works");
    store
}

fn append_batch(store: &mut FileStore) -> crate::Result<()> {
    for place in 1..=SIZE {
        let commit = if place == SIZE { "Nats-Batch-Commit: 1\r\n" } else { "" };
        append(store, place, &format!("NATS/1.0\r\nNats-Batch-Id: b\r\nNats-Batch-Sequence: {place}\r\n{commit}\r\n"))?;
    }
    Ok(())
}

/// How many messages there are before the batch, and of it.
fn counts(store: &FileStore) -> [usize; 2] {
    [0, SIZE].map(|before| (before + 1..=before + SIZE).filter(|seq| store.catalog().is_live(*seq)).count())
}

/// Returns the disk after a power failure in which the device has got the batch with this change to its block.
fn torn(config: &StoreConfig, tear: impl FnOnce(&mut Vec<u8>, usize)) -> SimDisk {
    let disk = SimDisk::new(1);
    let mut store = prepare(&disk, config);
    let start = disk.contents(&block()).expect("it has messages").len();
    append_batch(&mut store).and_then(|()| store.flush()).expect("there is space");
    let mut bytes = disk.contents(&block()).expect("it has messages");
    tear(&mut bytes, start);
    let disk = disk.after_crash(CrashOutcome::Kept);
    let file = disk.open(&block(), OpenMode::CreateOrEmpty).expect("it exists");
    file.write_all_at(&bytes, 0).and_then(|()| file.sync_all()).expect("there is space");
    disk
}

#[test]
fn nothing_stays_of_a_batch_that_ends_anywhere_and_it_pushes_nothing_out() {
    let history = Limits { msgs_per_subject_max: Some(1), ..Limits::default() };
    for config in [config(), StoreConfig { limits: history, ..config() }] {
        for len in 0..1200 {
            let disk = torn(&config, |bytes, start| bytes.truncate(start + len));
            let store = open(&disk, &config).expect("it opens");
            assert_eq!((counts(&store), store.lost().seqs.len()), ([8, 0], 0), "{len} bytes");
            let again = open(&disk.after_crash(CrashOutcome::Lost), &config).expect("it opens");
            assert_eq!(counts(&again), [8, 0], "{len} bytes, after another power failure");
        }
    }
}

#[test]
fn nothing_stays_of_a_torn_batch_without_syncs() {
    let config = StoreConfig { durability: Durability::Written, ..config() };
    for len in (0..3000).step_by(97) {
        let disk = torn(&config, |bytes, start| bytes.truncate(start + len));
        assert_eq!(counts(&open(&disk, &config).expect("it opens")), [8, 0], "{len} bytes");
    }
}

#[test]
fn nothing_stays_of_a_batch_with_a_sector_that_was_never_written() {
    for sector in 0..6 {
        let disk = torn(&config(), |bytes, start| {
            let end = (start + 1).next_multiple_of(512) + sector * 512;
            bytes[start.max(end - 512)..end].fill(0);
        });
        assert_eq!(counts(&open(&disk, &config()).expect("it opens")), [8, 0], "sector {sector}");
    }
}

#[test]
fn a_crash_during_the_removal_leaves_nothing_either() {
    let before = torn(&config(), |bytes, start| bytes.truncate(start + 2000));
    for point in 1.. {
        let disk = before.after_crash(CrashOutcome::Kept);
        disk.crash_at(point);
        drop(open(&disk, &config()));
        for outcome in (0..20).map(CrashOutcome::Mixed).chain([CrashOutcome::Lost, CrashOutcome::Killed]) {
            let store = open(&disk.after_crash(outcome), &config()).expect("it opens");
            assert_eq!(counts(&store), [8, 0], "{point} {outcome:?}");
        }
        if !disk.is_crashed() {
            break;
        }
    }
}

#[test]
fn a_batch_in_several_blocks_is_whole_or_gone_after_a_crash_at_any_operation() {
    let config = StoreConfig { block_len: 1500, ..config() };
    for point in 1.. {
        let disk = SimDisk::new(1);
        let mut store = prepare(&disk, &config);
        disk.crash_at(disk.changes() + point);
        let is_acknowledged = append_batch(&mut store).and_then(|()| store.sync_now()).is_ok();
        for seed in 0..40 {
            let found = counts(&open(&disk.after_crash(CrashOutcome::Mixed(seed)), &config).expect("it opens"));
            assert!(found == [8, 8] || (found == [8, 0] && !is_acknowledged), "{point} {seed}: {found:?}");
        }
        if !disk.is_crashed() {
            break;
        }
    }
}

#[test]
fn an_acknowledged_batch_keeps_its_other_messages_after_a_deletion_or_damage() {
    let acknowledged = || {
        let disk = SimDisk::new(1);
        let mut store = prepare(&disk, &config());
        // So that the batch is not the one that doubles the stream, after which a high-water mark is due in any case.
        (1..=SIZE).try_for_each(|place| append(&mut store, place, "")).expect("there is space");
        store.sync_now().and_then(|_| append_batch(&mut store)).and_then(|()| store.sync_now()).expect("it works");
        (disk, store)
    };
    let left = |disk: &SimDisk, outcome| open(&disk.after_crash(outcome), &config()).expect("it opens").state().msgs;
    let (disk, mut store) = acknowledged();
    store.remove(3 * SIZE, Removal::Tombstone).and_then(|_| store.sync_now()).expect("there is space");
    assert_eq!(left(&disk, CrashOutcome::Lost), 23);

    let (disk, _) = acknowledged();
    let bytes = disk.contents(&block()).expect("it has messages");
    let end = bytes.iter().rposition(|byte| *byte != 0).expect("it has messages");
    assert!(disk.flip(&block(), end - 500, 1));
    assert_eq!(left(&disk, CrashOutcome::Lost), 23);

    let (disk, _) = acknowledged();
    let file = disk.open(&block(), OpenMode::Write).expect("it exists");
    file.write_all_at(&[0; 512], (end as u64 - 1500).next_multiple_of(512)).expect("there is space");
    assert!(left(&disk, CrashOutcome::Kept) >= 21);
}

/// The publisher of such a batch has no acknowledgement, and repeats it.
#[test]
fn a_start_takes_no_id_from_the_dead_records_of_a_torn_or_rejected_batch() {
    let config = StoreConfig { duplicate_window: std::time::Duration::from_secs(60), ..config() };
    let now = Timestamp::from_nanos(1);
    for is_rejected in [false, true] {
        let mut disk = SimDisk::new(1);
        let mut store = open(&disk, &config).expect("a new disk");
        for lines in ["Nats-Msg-Id: single", "Nats-Msg-Id: part\r\nNats-Batch-Id: b\r\nNats-Batch-Sequence: 1"] {
            let headers = format!("NATS/1.0\r\n{lines}\r\n\r\n");
            let message = NewMessage { subject: b"s", headers: headers.as_bytes(), payload: b"" };
            store.append(message, now).expect("there is space");
        }
        for seq in 1..=1 + u64::from(is_rejected) {
            store.remove(seq, Removal::Tombstone).expect("there is space").expect("it exists");
        }
        store.flush().expect("there is space");
        // The first start removes the torn batch, and the second finds its dead record.
        for _ in 0..2 {
            disk = disk.after_crash(CrashOutcome::Kept);
            let mut store = open(&disk, &config).expect("it opens");
            let ids = crate::StreamStore::take_removed_ids(&mut store, false);
            assert_eq!((Vec::from_iter(ids.iter().map(|id| id.seq)), store.state().msgs), (vec![1], 0));
        }
    }
}
