//! Damaged lengths of subjects and headers, which the checksums of records do not cover.

use std::path::Path;

use disk::{CrashOutcome, Disk, Operation, SimDisk};

use super::unreadable_tests::{block, directory};
use super::*;
use crate::stream_store::StreamStore;
use crate::{NewMessage, Purge, Removal, StoredMessage};

const MESSAGES: u64 = 300;
const HEADERS: &[u8] = b"NATS/1.0\r\nA: b\r\n\r\n";
const OWN: &str = "/data/nats-rs/A/streams/S/lengths";
/// Where the lengths are in a record.
const SUBJECT_LEN_AT: usize = 20;
const HEADERS_LEN_AT: usize = 31;

fn open(disk: &SimDisk, is_encrypted: bool) -> FileStore {
    let config = StoreConfig { block_len: 8000, window_len: 2000, cache_len_max: 6000, ..StoreConfig::new("S") };
    FileStore::open(directory(disk, is_encrypted).stream_location("A", "S"), config, Timestamp::EPOCH)
        .expect("it opens")
}

/// Records of 80 bytes, 100 in a block. Those with even sequences have headers.
fn filled(is_encrypted: bool) -> (SimDisk, FileStore, Vec<StoredMessage>) {
    let disk = SimDisk::new(1);
    directory(&disk, is_encrypted).create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space");
    let mut store = open(&disk, is_encrypted);
    for seq in 1..=MESSAGES {
        let (headers, payload): (&[u8], &[u8]) = if seq % 2 == 0 { (HEADERS, &[b'x'; 19]) } else { (b"", &[b'x'; 41]) };
        store.append(NewMessage { subject: b"orders.17", headers, payload }, Timestamp::EPOCH).expect("there is space");
    }
    store.sync_now().expect("there is space");
    let messages = all(&mut store);
    (disk, store, messages)
}

fn all(store: &mut FileStore) -> Vec<StoredMessage> {
    (1..=MESSAGES).filter_map(|seq| store.load_seq(seq).expect("the disk works")).collect()
}

fn flip(disk: &SimDisk, seq: u64) {
    let field = if seq.is_multiple_of(2) { HEADERS_LEN_AT } else { SUBJECT_LEN_AT };
    assert!(disk.flip(&block((seq - 1) / 100 + 1), (seq as usize - 1) % 100 * 80 + field, 1));
}

#[test]
fn damaged_lengths_are_restored_after_a_stop_and_after_a_kill() {
    for (is_encrypted, is_stopped) in [(false, true), (false, false), (true, true), (true, false)] {
        let (disk, mut store, messages) = filled(is_encrypted);
        if is_stopped {
            store.stop().expect("there is space");
        } else {
            store.maintain(Timestamp::EPOCH).expect("there is space");
        }
        let disk = disk.after_crash(CrashOutcome::Kept);
        let blocks = || [1, 2, 3].map(|number| disk.contents(&block(number)));
        let intact = blocks();
        [1, 7, 8, 150, 299, 300].into_iter().for_each(|seq| flip(&disk, seq));
        let mut store = open(&disk, is_encrypted);
        assert!(all(&mut store) == messages, "encrypted {is_encrypted}, stopped {is_stopped}");
        store.stop().expect("there is space");
        assert_eq!((store.lost().seqs.len(), store.lost().mended_blocks), (0, 3));
        assert!(blocks() == intact, "nats-server finds them right too");
    }
}

#[test]
fn a_power_cut_does_not_take_the_copy_that_has_corrected_a_length() {
    let (disk, mut store, messages) = filled(false);
    store.maintain(Timestamp::EPOCH).expect("there is space");
    drop(store);
    flip(&disk, 7);
    assert!(all(&mut open(&disk, false)) == messages);
    assert!(all(&mut open(&disk.after_crash(CrashOutcome::Lost), false)) == messages);
}

#[test]
fn a_message_that_is_read_without_its_block_is_checked_too() {
    for seq in [71, 72] {
        let (disk, mut store, messages) = filled(false);
        // Reading the later blocks pushes the first one out of the cache.
        store.drop_caches();
        all(&mut store);
        assert!(store.catalog().blocks()[0].piece(seq).is_none());
        flip(&disk, seq);
        assert_eq!(store.load_seq(seq).expect("the disk works").as_ref(), messages.get(seq as usize - 1));
    }
}

#[test]
fn a_backup_gets_the_right_lengths() {
    for (is_encrypted, seq) in [(false, 7), (false, 8), (true, 170), (true, 171)] {
        let (disk, mut store, messages) = filled(is_encrypted);
        store.stop().expect("there is space");
        let mut store = open(&disk, is_encrypted);
        flip(&disk, seq);
        let mut held = store.hold_messages().expect("the disk works");
        let next = || held.next_message(&mut |act| act(&mut store)).expect("the disk works");
        assert!(std::iter::from_fn(next).eq(messages), "encrypted {is_encrypted}, message {seq}");
    }
}

#[test]
fn the_scrub_protects_the_blocks_of_other_programs_and_an_erasure_keeps_the_protection() {
    let (disk, mut store, mut messages) = filled(false);
    store.stop().expect("there is space");
    disk.remove_tree(Path::new(OWN)).expect("the disk works");
    let mut store = open(&disk, false);
    store.scrub(u64::MAX).expect("the disk works");
    store.remove(103, Removal::Erase).expect("there is space");
    messages.remove(102);
    store.stop().expect("there is space");
    [7, 104].into_iter().for_each(|seq| flip(&disk, seq));
    assert!(all(&mut open(&disk, false)) == messages);
}

#[test]
fn the_copies_are_never_synced_and_go_with_their_blocks() {
    let (disk, mut store, _) = filled(false);
    let names = || disk.list(Path::new(OWN)).expect("it exists").into_iter().map(|it| it.name).collect::<Vec<_>>();
    store.stop().expect("there is space");
    assert_eq!(names(), ["1", "2", "3"]);
    disk.remove_file(&block(1)).expect("another program removes it");
    let mut store = open(&disk, false);
    assert_eq!(names(), ["2", "3"]);
    store.purge(&Purge::Below(250)).and_then(|_| store.sync_now()).expect("there is space");
    assert_eq!(names(), ["3"]);
    store.purge(&Purge::All).expect("there is space");
    assert!(names().is_empty());
    let is_sync = |operation| matches!(operation, Operation::Sync | Operation::SyncDir);
    assert!(!disk.history().into_iter().any(|(operation, path)| is_sync(operation) && path.starts_with(OWN)));
}
