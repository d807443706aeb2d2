//! What maintenance does aside, while a store that waits for no device goes on.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation, SimDisk};
use store_format::checksum::Hasher;
use store_format::compression::is_compressed;
use store_format::index::Index;
use store_scan::paths::MSGS;

use super::*;
use crate::stream_store::StreamStore;
use crate::{Durability, Lost, NewMessage, Removal};

#[test]
fn the_state_of_a_lazy_store_is_written_while_it_goes_on() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config = StoreConfig {
        durability: Durability::Written,
        checkpoint_interval: Some(Duration::from_secs(5)),
        ..StoreConfig::new("S")
    };
    let mut store = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).expect("opens");
    let message = NewMessage { subject: b"a", headers: b"", payload: b"" };
    let append = |store: &mut FileStore| {
        store.append(message, Timestamp::EPOCH).expect("there is space");
        store.flush().expect("there is space");
    };
    append(&mut store);
    assert!(store.start_maintenance_sync(Timestamp::EPOCH, false).expect("the disk works").is_none(), "nothing is due");
    _ = store.maintain(Timestamp::EPOCH).expect("the disk works");
    let later = Timestamp::from_nanos(6_000_000_000);
    let request = store.start_maintenance_sync(later, false).expect("the disk works").expect("the state is due");
    append(&mut store);
    let outcome = request.run();
    append(&mut store);
    // From here on, every sync fails.
    let sync = |operation| Fault { operation, path_part: String::new(), skip: 0, times: 9, kind: FaultKind::Device };
    [Operation::Sync, Operation::SyncDir].into_iter().for_each(|operation| disk.add_fault(sync(operation)));
    store.handle_synced(outcome).expect("it has no need to");
    while store.maintain(later).expect("it has no need to") {}
    drop(store);
    disk.heal();
    let index = disk.contents(&location.dir.join("msgs/index.db")).expect("it is in its place");
    let index = Index::decode(&index, &Hasher::named("S"), None).expect("it is whole");
    assert_eq!((index.msgs, index.last_seq), (1, 1), "it tells of what was durable");
    let store = FileStore::open(location, config, later).expect("opens after a kill");
    assert_eq!((store.state().msgs, store.lost()), (3, &Lost::default()));
}

#[test]
fn nobody_waits_for_the_device_where_many_blocks_of_a_lazy_store_wait_for_a_sync() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config = StoreConfig { durability: Durability::Written, block_len: 400, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).expect("opens");
    let count = |wanted: Operation| disk.history().into_iter().filter(|(operation, _)| *operation == wanted).count();
    let before = count(Operation::Sync);
    for _ in 0..200 {
        let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 30] };
        store.append(message, Timestamp::EPOCH).expect("there is space");
        store.flush().expect("there is space");
    }
    assert!(disk.list(&location.dir.join(MSGS)).expect("it is there").len() > 30);
    assert_eq!(count(Operation::Sync), before);
    assert!(disk.open_files().count() < 12, "{}", disk.open_files().count());
    let request =
        store.start_maintenance_sync(Timestamp::EPOCH, true).expect("the disk works").expect("much is not synced");
    store.handle_synced(request.run()).expect("the disk works");
    drop(store);
    let location = StoreLocation { disk: Arc::new(disk.after_crash(CrashOutcome::Lost)), ..location };
    let store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens");
    assert_eq!((store.state().msgs, store.lost()), (200, &Lost::default()));
}

#[test]
fn small_blocks_that_wait_for_a_sync_hold_nobody_up() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config = StoreConfig { block_len: 400, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens");
    let before = disk.history().len();
    let append = |store: &mut FileStore| {
        let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 30] };
        (0..100).for_each(|_| _ = store.append(message, Timestamp::EPOCH).expect("there is space"));
        store.start_sync().expect("there is space")
    };
    let request = append(&mut store).expect("it is to be synced");
    assert!(append(&mut store).is_none(), "one is under way");
    assert!(disk.history()[before..].iter().all(|(operation, _)| *operation != Operation::Sync));
    store.handle_synced(request.run()).expect("the disk works");
    let rest = store.start_sync().expect("there is space").expect("more has come");
    store.handle_synced(rest.run()).expect("the disk works");
    assert_eq!(store.durable(), store.assigned());
}

#[test]
fn a_block_of_a_lazy_store_is_written_anew_while_it_goes_on() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config = StoreConfig { durability: Durability::Written, block_len: 600, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).expect("opens");
    let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 20] };
    (1..=20).for_each(|_| _ = store.append(message, Timestamp::EPOCH).expect("there is space"));
    let remove = |store: &mut FileStore, seq| {
        store.remove(seq, Removal::Tombstone).expect("the disk works").expect("it was there");
    };
    (2..=9).for_each(|seq| remove(&mut store, seq));
    let block = location.dir.join("msgs/1.blk");
    let before = disk.contents(&block).expect("the first block").len();
    let request =
        store.start_maintenance_sync(Timestamp::EPOCH, false).expect("the disk works").expect("a block is due");
    let outcome = request.run();
    remove(&mut store, 10);
    store.flush().expect("there is space");
    let sync = |operation| Fault { operation, path_part: String::new(), skip: 0, times: 9, kind: FaultKind::Device };
    [Operation::Sync, Operation::SyncDir].into_iter().for_each(|operation| disk.add_fault(sync(operation)));
    store.handle_synced(outcome).expect("it waits for no device");
    disk.heal();
    assert!(disk.contents(&block).expect("the first block").len() < before / 2, "it is in its place");
    let (state, deleted) = (store.state(), store.deleted());
    assert!(store.load_seq(1).expect("the disk works").is_some());
    drop(store);
    let store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens after a kill");
    assert_eq!((store.state(), store.deleted()), (state, deleted));
}

#[test]
fn a_full_block_of_a_lazy_store_is_compressed_while_it_goes_on() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config =
        StoreConfig { durability: Durability::Written, block_len: 600, is_compressed: true, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).expect("opens");
    let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 20] };
    (1..=30).for_each(|_| _ = store.append(message, Timestamp::EPOCH).expect("there is space"));
    let is_sealed = |number: u64| {
        let file = location.dir.join(format!("msgs/{number}.blk"));
        is_compressed(&disk.contents(&file).expect("it is there"))
    };
    for number in [1, 2] {
        let request =
            store.start_maintenance_sync(Timestamp::EPOCH, false).expect("the disk works").expect("a block is due");
        assert!(!is_sealed(number), "nobody has waited for it");
        // It is taken out of the block that is being compressed.
        store.remove(number * 10 - 5, Removal::Tombstone).expect("the disk works").expect("it was there");
        store.handle_synced(request.run()).expect("the disk works");
        assert!(is_sealed(number));
    }
    store.flush().expect("there is space");
    let (state, deleted) = (store.state(), store.deleted());
    assert_eq!(state.msgs, 28);
    drop(store);
    let store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens after a kill");
    assert_eq!((store.state(), store.deleted()), (state, deleted));
}

#[test]
fn a_compaction_outdates_a_state_that_ends_with_the_tombstone_of_its_dead_message() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/js/jetstream/A/streams/S"));
    let config = StoreConfig { block_len: 4000, checkpoint_interval: None, ..StoreConfig::new("S") };
    let open = || FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).expect("opens");
    let append = |store: &mut FileStore, len| {
        let message = NewMessage { subject: b"a", headers: b"", payload: &vec![7; len] };
        store.append(message, Timestamp::EPOCH).expect("there is space");
        store.sync_now().expect("there is space");
    };
    let mut store = open();
    [10, 3500, 10, 1000].into_iter().for_each(|len| append(&mut store, len));
    store.remove(2, crate::Removal::Tombstone).expect("there is space");
    store.stop().expect("there is space");
    let mut store = open();
    append(&mut store, 10);
    while store.maintain(Timestamp::EPOCH).expect("there is space") {}
    drop(store);
    assert!(open().load_seq(5).expect("the disk works").is_some(), "an acknowledged message is lost");
}
