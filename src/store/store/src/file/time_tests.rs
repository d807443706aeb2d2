//! What a search by time, a short purge and a step of an expiry read, in a store that has just been opened.

use std::time::Duration;

use clock::Timestamp;
use disk::SimDisk;

use super::unreadable_tests::directory;
use crate::{ExpiryStep, FileStore, Limits, NewMessage, Purge, Removal, StoreConfig, StreamStore, SurplusSearch};

const BLOCK_LEN: usize = 1 << 20;
const MSGS: u64 = 3000;
const AGE_MAX: Duration = Duration::from_secs(1);

fn time_of(seq: u64) -> Timestamp {
    Timestamp::from_nanos(10 * seq.cast_signed())
}

fn is_deleted(seq: u64) -> bool {
    seq.is_multiple_of(7) || (1200..1500).contains(&seq)
}

fn filled(payload_len: usize) -> (SimDisk, FileStore) {
    let disk = SimDisk::new(1);
    let location = directory(&disk, false).create_stream("A", "S", br#"{"name":"S"}"#).unwrap();
    let limits = Limits { age_max: Some(AGE_MAX), ..Limits::default() };
    let config = StoreConfig { block_len: BLOCK_LEN, limits, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).unwrap();
    let payload = vec![7; payload_len];
    for seq in 1..=MSGS {
        store.append(NewMessage { subject: b"s", headers: b"", payload: &payload }, time_of(seq)).unwrap();
    }
    store.sync_now().unwrap();
    for seq in (1..=MSGS).filter(|seq| is_deleted(*seq)) {
        store.remove(seq, Removal::Tombstone).unwrap();
    }
    store.stop().unwrap();
    drop(store);
    (disk, FileStore::open(location, config, Timestamp::EPOCH).unwrap())
}

#[test]
fn a_search_by_time_reads_a_few_windows() {
    let (disk, mut store) = filled(1000);
    for seq in 0..=MSGS + 1 {
        if seq % 100 == 0 {
            store.drop_caches();
        }
        let before = disk.bytes_read();
        let expected = (seq.max(1)..=MSGS).find(|seq| !is_deleted(*seq)).unwrap_or(MSGS + 1);
        assert_eq!(store.seq_from_time(time_of(seq)).unwrap(), expected);
        assert_eq!(store.seq_from_time(time_of(seq) - Duration::from_nanos(9)).unwrap(), expected);
        assert!(disk.bytes_read() - before < BLOCK_LEN as u64 / 4, "{seq}");
    }
}

#[test]
fn a_purge_within_a_block_reads_only_its_messages() {
    let (disk, mut store) = filled(1000);
    // The first tombstone needs the last block.
    assert_eq!(store.remove(MSGS, Removal::Tombstone).unwrap(), Some(store.assigned()));
    let before = disk.bytes_read();
    assert_eq!(store.purge_on_request(&Purge::Below(15)).unwrap().msgs, 12);
    assert!(disk.bytes_read() - before < BLOCK_LEN as u64 / 8);
    assert_eq!(store.state().first_seq, 15);
}

#[test]
fn a_step_of_an_expiry_is_bounded_by_messages_and_by_bytes() {
    let now = time_of(2900) + AGE_MAX;
    for (msgs_min, msgs_max, expected) in [(0, 100, 50..=101), (0, 3000, 800..=1400), (2000, 3000, 2000..=2300)] {
        let (_, mut store) = filled(4000);
        let step = ExpiryStep { msgs_min, msgs_max };
        let mut removed_max = 0;
        let mut end = Timestamp::EPOCH;
        while end < now {
            end = store.expiry_step_end(now, step).unwrap();
            removed_max = removed_max.max(store.expire(end).unwrap());
        }
        assert!(expected.contains(&removed_max), "{step:?} removes {removed_max}");
        assert_eq!((end, store.state().first_seq), (now, 2901));
    }
}

#[test]
fn messages_in_flight_make_no_surplus() {
    let (_, mut store) = filled(0);
    let durable = store.state().msgs;
    for _ in 0..100 {
        store.append(NewMessage { subject: b"s", headers: b"", payload: b"" }, time_of(MSGS)).unwrap();
    }
    for limits in [
        Limits { msgs_max: Some(durable), ..Limits::default() },
        Limits { msgs_per_subject_max: Some(durable), ..Limits::default() },
    ] {
        assert_eq!(store.next_surplus(&mut SurplusSearch::new(limits, u64::MAX), 1).unwrap(), None, "{limits:?}");
    }
}
