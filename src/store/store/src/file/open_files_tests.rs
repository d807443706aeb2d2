//! How many files stores keep open, and that those which never held anything have none.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{CrashOutcome, Disk, OpenFiles, SimDisk};
use store_scan::consumer::{AckPolicy, ConsumerStoreConfig, Delivery};
use store_scan::paths::MSGS;

use super::*;
use crate::consumer::FileConsumerStore;
use crate::directory::StoreDirectory;
use crate::stream_store::StreamStore;
use crate::{ConsumerStore, Durability, NewMessage};

const STORES: u64 = 60;
const IDLE_MAX: usize = 5;
const BUSY_MAX: usize = 7;

fn message(payload: &[u8]) -> NewMessage<'_> {
    NewMessage { subject: b"a", headers: b"", payload }
}

fn config(durability: Durability) -> StoreConfig {
    StoreConfig { durability, ..StoreConfig::new("S") }
}

fn location(disk: &SimDisk, number: u64) -> StoreLocation {
    let dir = PathBuf::from(format!("/js/jetstream/A/streams/S{number}"));
    crate::meta_pair::create_dir_durably(disk, &dir.join(MSGS)).expect("the disk works");
    StoreLocation::plain(Arc::new(disk.clone()), &dir)
}

#[test]
fn many_streams_share_a_few_open_files_and_lose_nothing_by_it() {
    for durability in [Durability::Synced, Durability::Written] {
        let disk = SimDisk::with_open_files(1, OpenFiles::new(IDLE_MAX, BUSY_MAX));
        let files = disk.open_files();
        let create = |number| FileStore::create(location(&disk, number), config(durability)).expect("it is new");
        let mut stores: Vec<FileStore> = (0..STORES).map(create).collect();
        for round in 1..=3_u64 {
            // All of them wait for a sync at the same time.
            let mut requests = Vec::new();
            for store in &mut stores {
                store.append(message(&round.to_le_bytes()), Timestamp::from_nanos(1)).expect("there is space");
                requests.push(store.start_sync().expect("the disk works"));
                assert!(files.count() <= IDLE_MAX + BUSY_MAX + 1, "{durability:?}: {}", files.count());
            }
            for (store, request) in stores.iter_mut().zip(requests) {
                if let Some(request) = request {
                    store.handle_synced(request.run()).expect("the disk works");
                }
                assert_eq!((store.durable(), store.state().last_seq), (store.assigned(), round));
            }
            assert!(files.count() <= IDLE_MAX + BUSY_MAX, "{durability:?}: {}", files.count());
        }
        for store in &mut stores {
            store.checkpoint().expect("the disk works");
        }
        drop(stores);
        assert_eq!(files.count(), 0);
        let after = disk.after_crash(CrashOutcome::Lost);
        for number in 0..STORES {
            let mut store =
                FileStore::open(location(&after, number), config(durability), Timestamp::EPOCH).expect("opens");
            let last = store.load_seq(3).expect("readable").expect("it was durable");
            assert_eq!(last.payload, 3_u64.to_le_bytes());
        }
    }
}

#[test]
fn many_consumers_share_them_too() {
    let disk = SimDisk::with_open_files(1, OpenFiles::new(IDLE_MAX, BUSY_MAX));
    let files = disk.open_files();
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/js"), None);
    let create = |(number, durability)| {
        let place = directory.consumer_location("A", "S", &format!("c{number}"));
        let config = ConsumerStoreConfig { durability, ..ConsumerStoreConfig::new(AckPolicy::Explicit) };
        FileConsumerStore::create(place, config, b"{}").expect("it is new")
    };
    let kinds = [Durability::Synced, Durability::Written].into_iter().cycle();
    let mut stores: Vec<FileConsumerStore> = (0..STORES).zip(kinds).map(create).collect();
    for seq in 1..=3 {
        let mut requests = Vec::new();
        for store in &mut stores {
            let delivery = Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: Timestamp::from_nanos(1) };
            store.update_delivered(delivery).expect("the next one");
            requests.push(store.start_sync().expect("the disk works"));
            assert!(files.count() <= IDLE_MAX + BUSY_MAX + 1, "{}", files.count());
        }
        for (store, request) in stores.iter_mut().zip(requests) {
            if let Some(request) = request {
                store.handle_synced(request.run()).expect("the disk works");
            }
            assert_eq!(store.durable(), store.assigned());
        }
    }
    drop(stores);
    assert_eq!(files.count(), 0);
    for number in 0..STORES {
        let place = directory.consumer_location("A", "S", &format!("c{number}"));
        let opened = FileConsumerStore::open(place, ConsumerStoreConfig::new(AckPolicy::Explicit));
        assert_eq!(opened.expect("it opens").0.state().delivered.stream_seq, 3, "{number}");
    }
}

#[test]
fn a_stream_that_never_held_anything_has_no_files_of_its_own() {
    let disk = SimDisk::new(1);
    let place = location(&disk, 1);
    let before = disk.changes();
    let mut store = FileStore::create(place.clone(), config(Durability::Synced)).expect("it is new");
    assert!(store.start_sync().expect("the disk works").is_none());
    store.checkpoint().expect("the disk works");
    store.drop_caches();
    assert_eq!(store.load_next(&[], 1).expect("readable"), None);
    store.stop().expect("the disk works");
    assert_eq!(disk.changes(), before);
    for _ in 0..2 {
        store = FileStore::open(place.clone(), config(Durability::Synced), Timestamp::EPOCH).expect("it opens");
        store.stop().expect("the disk works");
    }
    assert_eq!(disk.files(), Vec::new());
    store = FileStore::open(place, config(Durability::Synced), Timestamp::EPOCH).expect("it opens");
    store.append(message(b"first"), Timestamp::from_nanos(1)).expect("there is space");
    store.sync_now().expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Lost);
    let mut store = FileStore::open(location(&after, 1), config(Durability::Synced), Timestamp::EPOCH).expect("opens");
    assert_eq!(store.load_seq(1).expect("readable").expect("it was durable").payload, b"first");
}
