//! Sectors that the device cannot return, in every file of a stream with one replica.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation, SimDisk};
use store_format::cipher::{Cipher, ServerKey};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::verify::{Depth, verify_stream};

use super::*;
use crate::stream_store::StreamStore;
use crate::{ConsumerStore, ConsumerStoreConfig, DirectoryKeys, FileConsumerStore, NewMessage, StoreDirectory};

const MESSAGES: u64 = 70;
const PAGE_LEN: usize = 4096;

pub(super) fn directory(disk: &SimDisk, is_encrypted: bool) -> StoreDirectory {
    let keys = DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new("secret"), previous: None };
    StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), is_encrypted.then_some(keys))
}

pub(super) fn block(number: u64) -> PathBuf {
    format!("/data/jetstream/A/streams/S/msgs/{number}.blk").into()
}

fn open(disk: &SimDisk, is_encrypted: bool) -> FileStore {
    let directory = directory(disk, is_encrypted);
    directory.repair_stream("A", "S").expect("the metadata has a second copy");
    let config = StoreConfig { block_len: 3 * PAGE_LEN, allows_ttl: true, ..StoreConfig::new("S") };
    FileStore::open(directory.stream_location("A", "S"), config, Timestamp::EPOCH).expect("it opens")
}

fn append(store: &mut FileStore) -> u64 {
    let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 467] };
    store.append(message, Timestamp::EPOCH).expect("there is space").seq
}

/// Three blocks of three pages, after a clean stop or a kill.
fn filled(is_encrypted: bool, is_stopped: bool) -> SimDisk {
    let disk = SimDisk::new(1);
    directory(&disk, is_encrypted).create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space");
    let mut store = open(&disk, is_encrypted);
    for seq in 1..=MESSAGES {
        append(&mut store);
        // The high-water mark does not reach the last messages.
        if seq == 50 || seq == MESSAGES {
            store.sync_now().expect("there is space");
        }
    }
    if is_stopped {
        store.stop().expect("there is space");
    }
    disk.after_crash(CrashOutcome::Kept)
}

fn unserved(store: &mut FileStore) -> Vec<u64> {
    (1..=MESSAGES).filter(|seq| store.load_seq(*seq).expect("damage is no error").is_none()).collect()
}

#[test]
fn an_unreadable_page_in_any_file_takes_only_its_messages_and_they_are_reported() {
    for (is_encrypted, is_stopped) in [(false, true), (false, false), (true, true), (true, false)] {
        let whole = filled(is_encrypted, is_stopped);
        for (path, bytes) in whole.files() {
            for offset in (0..bytes.len()).step_by(PAGE_LEN) {
                let what = format!("{offset} of {}, encrypted {is_encrypted}, stopped {is_stopped}", path.display());
                let disk = whole.after_crash(CrashOutcome::Kept);
                assert!(disk.make_unreadable(&path, offset));
                let mut store = open(&disk, is_encrypted);
                let gone = unserved(&mut store);
                let in_msgs = path.parent() == block(1).parent();
                match path.extension().and_then(|it| it.to_str()).filter(|_| in_msgs) {
                    Some("blk") => assert!((1..=10).contains(&gone.len()), "{what}: {gone:?}"),
                    Some("key") => assert!((1..=24).contains(&gone.len()), "{what}: {gone:?}"),
                    _ => assert_eq!(gone, [0; 0], "{what}"),
                }
                let lost = &store.lost().seqs;
                assert!(gone.iter().all(|seq| lost.contains(*seq)), "{what}: {gone:?}, {lost:?}");
                assert!(!is_stopped || lost.len() == gone.len() as u64, "{what}: {gone:?}, {lost:?}");
                let next = append(&mut store);
                assert!(next > MESSAGES && (!is_stopped || next == MESSAGES + 1), "{what}: {next} is next");
                store.stop().expect("the store works");
                drop(store);
                let mut store = open(&disk, is_encrypted);
                assert_eq!((unserved(&mut store), store.state().last_seq), (gone, next), "{what}");
                assert!(disk.read(&path, u64::MAX).is_ok() || !in_msgs, "{what}: nats-server can read it again");
            }
        }
    }
}

#[test]
fn the_quarantine_keeps_the_unreadable_file_itself() {
    let disk = filled(false, true);
    let before = disk.contents(&block(2));
    disk.make_unreadable(&block(2), PAGE_LEN);
    let mut store = open(&disk, false);
    assert!(!unserved(&mut store).is_empty());
    store.stop().expect("the store works");
    assert_ne!(disk.contents(&block(2)), before);
    assert_eq!(disk.contents(Path::new("/data/nats-rs/A/streams/S/quarantine/2-1.blk")), before);
}

#[test]
fn the_tools_report_what_an_unreadable_page_has_taken() {
    let disk = filled(false, true);
    disk.make_unreadable(&block(2), PAGE_LEN);
    let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/data")).expect("a store");
    let entry = root.stream(&Scope::default()).expect("one stream");
    let verified = verify_stream(&root, &entry, &KeyRing::default(), Depth::Full, &mut |_| {}).expect("it reads on");
    let lost: u64 = verified.findings.iter().map(|finding| finding.lost).sum();
    assert_eq!(lost, unserved(&mut open(&disk, false)).len() as u64);
}

#[test]
fn a_block_that_cannot_be_opened_is_reported_and_loses_nothing() {
    let disk = filled(false, true);
    let mut store = open(&disk, false);
    for kind in [FaultKind::TooManyFiles, FaultKind::Device] {
        store.drop_caches();
        disk.add_fault(Fault { operation: Operation::Open, path_part: "1.blk".to_owned(), skip: 0, times: 9, kind });
        assert!(store.load_seq(1).is_err());
        assert_eq!(store.lost().read_failure.as_ref().map(|(number, _)| *number), Some(1));
        disk.heal();
        assert_eq!((unserved(&mut store), store.lost()), (vec![], &crate::Lost::default()));
    }
}

#[test]
fn a_stopped_consumer_keeps_its_state_whichever_file_is_unreadable() {
    let (whole, config) = (SimDisk::new(1), ConsumerStoreConfig::new(crate::AckPolicy::Explicit));
    let location = |disk: &SimDisk| directory(disk, false).consumer_location("A", "S", "C");
    let mut consumer = FileConsumerStore::create(location(&whole), config, b"{}").expect("there is space");
    let mut state = consumer.state().clone();
    (state.delivered.stream_seq, state.delivered.consumer_seq) = (9, 9);
    state.ack_floor = state.delivered;
    consumer.force_update(state.clone()).expect("there is space");
    consumer.stop().expect("there is space");
    for (path, _) in whole.files() {
        let disk = whole.after_crash(CrashOutcome::Kept);
        disk.make_unreadable(&path, 0);
        let opened = FileConsumerStore::open(location(&disk), config);
        let (mut consumer, _) = opened.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert_eq!(consumer.state(), &state, "{}", path.display());
        consumer.force_update(state.clone()).and_then(|_| consumer.stop()).expect("it continues");
    }
}

#[test]
fn damage_to_the_log_of_a_consumer_is_told_from_a_crash() {
    let (whole, config) = (SimDisk::new(1), ConsumerStoreConfig::new(crate::AckPolicy::None));
    let location = |disk: &SimDisk| directory(disk, false).consumer_location("A", "S", "C");
    let mut consumer = FileConsumerStore::create(location(&whole), config, b"{}").expect("there is space");
    for seq in 1..=600 {
        let delivery = crate::Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: Timestamp::EPOCH };
        consumer.update_delivered(delivery).and_then(|_| consumer.flush()).expect("there is space");
    }
    let path = location(&whole).log_path();
    let log = whole.contents(&path).expect("it is written");
    let is_damaged = |harm: &dyn Fn(&SimDisk) -> bool| {
        let disk = whole.after_crash(CrashOutcome::Kept);
        assert!(harm(&disk));
        FileConsumerStore::open(location(&disk), config).expect("it opens").0.is_log_damaged()
    };
    let with_zeros = |start: usize, len: usize| {
        is_damaged(&|disk| {
            disk.insert(&path, &[&log[..start], &vec![0; len], &log[start + len..]].concat());
            true
        })
    };
    for at in (0..log.len()).step_by(PAGE_LEN) {
        assert!(is_damaged(&|disk| disk.make_unreadable(&path, at)), "unreadable at {at}");
    }
    for at in (0..7).chain(8..150) {
        assert!(is_damaged(&|disk| disk.flip(&path, at, 4)), "flipped at {at}");
    }
    assert!(with_zeros(PAGE_LEN, PAGE_LEN));
    let codec = store_scan::consumer::log::LogCodec::new("S", "C", None);
    let end = codec.replay(&log).expect("it is whole").tail.len as usize;
    assert!(end < log.len() && is_damaged(&|disk| disk.flip(&path, end - 21, 4)), "in the frame before the last");
    assert!(!with_zeros(0, 0) && !with_zeros(end - 5, 5) && !with_zeros(end - 90, 30));
}
