//! Our record of the positions of sources over crashes, full disks, damage, and the runs of other servers.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::{CrashOutcome, SimDisk};
use store_format::sources::{SourceEntry, Sources};
use store_scan::consumer::Durability;

use super::{FileStore, SOURCES_SINCE};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::location::StoreLocation;
use crate::message::NewMessage;
use crate::state::Purge;

const DIR: &str = "/data/jetstream/A/streams/S";
const RECORD: &str = "/data/nats-rs/A/streams/S/positions";
const OWN: &str = "own";

fn entry(name: &[u8], seq: u64, identity: &str) -> SourceEntry {
    SourceEntry { name: name.to_vec(), seq, identity: identity.as_bytes().to_vec() }
}

/// A store as a server opens it that knows no record.
fn open_unread(disk: &SimDisk, durability: Durability) -> FileStore {
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
    FileStore::open(location, StoreConfig { durability, ..StoreConfig::new("S") }, Timestamp::EPOCH).expect("opens")
}

fn open(disk: &SimDisk) -> FileStore {
    let mut store = open_unread(disk, Durability::Synced);
    store.read_positions(OWN.as_bytes()).expect("it is whole");
    store
}

/// A new store with the sources `O` and `P`.
fn begun(disk: &SimDisk, durability: Durability) -> FileStore {
    let mut store = open_unread(disk, durability);
    store.set_sources(vec![entry(b"O > >", 0, ""), entry(b"P > >", 0, ""), entry(SOURCES_SINCE, 1, OWN)]);
    store.sync_now().expect("the disk works");
    store
}

fn append(store: &mut FileStore) -> Result<u64> {
    let message = NewMessage { subject: b"s", headers: b"", payload: b"p" };
    Ok(store.append(message, Timestamp::from_nanos(1))?.seq)
}

/// Stores a message of `O` that has the same sequence there.
fn take(store: &mut FileStore, identity: &str) -> Result<u64> {
    let seq = append(store)?;
    store.set_source(b"O > >", seq, identity.as_bytes());
    Ok(seq)
}

fn positions(store: &FileStore) -> Vec<u64> {
    store.sources().entries.iter().filter(|entry| entry.name != SOURCES_SINCE).map(|entry| entry.seq).collect()
}

#[test]
fn a_position_is_neither_ahead_of_its_messages_nor_behind_the_durable_ones() {
    for crash_at in 1.. {
        let disk = SimDisk::new(crash_at);
        let (mut store, mut durable) = (begun(&disk, Durability::Synced), 0);
        disk.crash_at(disk.changes() + crash_at);
        let run = (0..4).try_for_each(|round| {
            let seq = take(&mut store, "o").and_then(|_| take(&mut store, "o"))?;
            store.sync_now()?;
            durable = seq;
            if round == 1 { store.checkpoint().map(drop) } else { store.purge(&Purge::All).map(drop) }
        });
        for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain((0..4).map(CrashOutcome::Mixed)) {
            let disk = disk.after_crash(outcome);
            let mut store = open_unread(&disk, Durability::Synced);
            store.read_positions(OWN.as_bytes()).expect("a crash is no damage");
            let found = positions(&store);
            assert!((durable..=store.state().last_seq).contains(&found[0]), "{crash_at} {outcome:?}: {found:?}");
            assert_eq!((store.sources().stamp, found[1]), (found[0] + 1, 0));
            // Other messages get the sequences of those that are lost.
            (0..3).for_each(|_| _ = append(&mut store).expect("the disk works"));
            store.sync_now().expect("the disk works");
            assert_eq!(positions(&open(&disk.after_crash(CrashOutcome::Lost))), found, "{crash_at} {outcome:?}");
        }
        if run.is_ok() && !disk.is_crashed() {
            assert!(crash_at > 20);
            break;
        }
    }
}

#[test]
fn a_full_disk_revokes_positions_with_their_messages() {
    for room in [0, 40, 80] {
        let disk = SimDisk::new(1);
        let mut store = begun(&disk, Durability::Synced);
        take(&mut store, "o").and_then(|_| store.sync_now()).expect("the disk works");
        disk.set_capacity(Some(disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum::<u64>() + room));
        (0..10).for_each(|_| _ = take(&mut store, "o").expect("it is buffered"));
        assert!(matches!(store.flush(), Err(Error::Full { revoked_from: 2, .. })), "{room}");
        assert_eq!((store.sources().stamp, positions(&store)), (2, vec![1, 0]));
        disk.set_capacity(None);
        (0..20).for_each(|_| _ = append(&mut store).expect("there is room"));
        store.sync_now().expect("the disk works");
        assert_eq!(positions(&open(&disk.after_crash(CrashOutcome::Kept))), [1, 0], "{room}");
    }
}

#[test]
fn the_later_position_wins_after_another_server_has_written() {
    for (seq, identity, expected) in [(9, "o", 9), (1, "o", 2), (1, "again", 1)] {
        let disk = SimDisk::new(1);
        let mut store = begun(&disk, Durability::Synced);
        take(&mut store, "o").and_then(|_| take(&mut store, "o")).and_then(|_| store.stop()).expect("the disk works");
        let mut other = open_unread(&disk, Durability::Synced);
        append(&mut other).expect("the disk works");
        other.set_sources(vec![entry(b"O > >", seq, identity), entry(b"Q > >", 5, "q")]);
        other.stop().expect("the disk works");
        let mut store = open(&disk);
        assert_eq!((store.sources().stamp, positions(&store)), (3, vec![expected, 0, 5]));
        store.set_sources(store.sources().entries);
        store.stop().expect("the disk works");
        assert_eq!(positions(&open(&disk)), [expected, 0, 5], "the record has taken it over");
    }
}

#[test]
fn the_record_of_an_earlier_stream_of_the_name_does_not_count() {
    let disk = SimDisk::new(1);
    let mut store = begun(&disk, Durability::Synced);
    take(&mut store, "o").and_then(|_| store.sync_now()).expect("the disk works");
    let mut store = open_unread(&disk, Durability::Synced);
    store.read_positions(b"another").expect("it is whole");
    assert_eq!(store.sources(), Sources::default());
}

#[test]
fn a_long_record_is_merged_and_keeps_what_is_synced() {
    let (disk, identity) = (SimDisk::new(1), "o".repeat(20_000));
    let mut store = begun(&disk, Durability::Written);
    take(&mut store, &identity).and_then(|_| store.sync_now()).expect("the disk works");
    for _ in 0..150 {
        take(&mut store, &identity).and_then(|_| store.flush()).expect("the disk works");
    }
    assert!(disk.contents(Path::new(RECORD)).expect("it is there").len() < 1_200_000);
    assert_eq!(positions(&open(&disk.after_crash(CrashOutcome::Kept))), [151, 0]);
    assert_eq!(positions(&open(&disk.after_crash(CrashOutcome::Lost))), [1, 0]);
}

#[test]
fn the_stamp_follows_messages_that_move_no_position() {
    let disk = SimDisk::new(1);
    let mut store = begun(&disk, Durability::Synced);
    (0..2000).for_each(|_| _ = append(&mut store).expect("the disk works"));
    store.sync_now().and_then(|_| append(&mut store)).and_then(|_| store.sync_now()).expect("the disk works");
    assert_eq!(open(&disk.after_crash(CrashOutcome::Lost)).sources().stamp, 2001);
    store.stop().expect("the disk works");
    assert_eq!(open(&disk.after_crash(CrashOutcome::Lost)).sources().stamp, 2002);
}

#[test]
fn damage_is_reported_and_leaves_the_positions_before_it() {
    let disk = SimDisk::new(1);
    let mut store = begun(&disk, Durability::Synced);
    take(&mut store, "o").and_then(|_| store.sync_now()).expect("the disk works");
    let len = disk.contents(Path::new(RECORD)).expect("it is there").len();
    for _ in 0..2 {
        take(&mut store, "o").and_then(|_| store.sync_now()).expect("the disk works");
    }
    assert!(disk.flip(Path::new(RECORD), len, 1));
    let mut store = open_unread(&disk, Durability::Synced);
    assert!(store.read_positions(OWN.as_bytes()).is_err());
    assert_eq!((store.sources().stamp, positions(&store)), (2, vec![1, 0]));
}

#[test]
fn an_unreadable_page_is_reported_and_leaves_the_positions_before_it() {
    let disk = SimDisk::new(1);
    let mut store = begun(&disk, Durability::Synced);
    while disk.contents(Path::new(RECORD)).expect("it is there").len() < 5000 {
        take(&mut store, "o").and_then(|_| store.sync_now()).expect("the disk works");
    }
    assert!(disk.make_unreadable(Path::new(RECORD), 4096));
    let mut store = open_unread(&disk, Durability::Synced);
    assert!(store.read_positions(OWN.as_bytes()).is_err());
    assert!(positions(&store).first().is_some_and(|seq| *seq > 0), "{:?}", store.sources());
}
