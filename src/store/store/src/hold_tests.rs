//! Held messages are those of one moment, whatever the store does while they are read.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use clock::{Rng, Timestamp};
use disk::{Disk, SimDisk};
use store_format::cipher::{Cipher, ServerKey};

use crate::fixtures::seeds;
use crate::{
    DirectoryKeys, Durability, FileStore, Filter, HeldMessages, Limits, MemoryStore, NewMessage, Purge, Removal,
    ReplicaStore, Result, StoreConfig, StoreDirectory, StoredMessage, StreamStore,
};

const NOW: Timestamp = Timestamp::from_nanos(1);

fn in_files(disk: &SimDisk, config: StoreConfig, is_encrypted: bool) -> FileStore {
    let keys =
        is_encrypted.then(|| DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("k"), previous: None });
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), keys);
    FileStore::open(directory.create_stream("A", "S", b"{}").unwrap(), config, NOW).unwrap()
}

fn put(store: &mut dyn StreamStore, key: u64, payload: &[u8]) {
    store.append(NewMessage { subject: format!("k.{key}").as_bytes(), headers: b"", payload }, NOW).unwrap();
}

fn sync(store: &mut dyn StreamStore) {
    if let Some(request) = store.start_sync().unwrap() {
        store.handle_synced(request.run()).unwrap();
    }
}

fn next(held: &mut HeldMessages, store: &mut dyn StreamStore) -> Result<Option<StoredMessage>> {
    held.next_message(&mut |act| act(store))
}

/// Makes a random change, and returns the sequence that it has erased.
fn change(store: &mut dyn ReplicaStore, rng: &mut Rng) -> Option<u64> {
    let state = store.state();
    let seq = state.first_seq + rng.below(state.last_seq + 2 - state.first_seq);
    let filter = Filter::new(format!("k.{}", rng.below(40)).as_bytes());
    match rng.below(200) {
        0 => _ = store.purge(&Purge::All).unwrap(),
        1..3 => _ = store.purge(&Purge::Below(seq)).unwrap(),
        3..8 => _ = store.purge(&Purge::Matching { filter, below: None }).unwrap(),
        8..16 => {
            // It also erases a message that has left the stream, and that a backup still holds.
            store.remove(seq, Removal::Erase).unwrap();
            return Some(seq);
        }
        16..24 => _ = store.remove(seq, Removal::Tombstone).unwrap(),
        24..28 => store.drop_caches(),
        28..60 => sync(store),
        60..80 => {
            if let Some(write) = store.start_snapshot(Vec::new()).unwrap() {
                store.handle_snapshot_written(write.run()).unwrap();
            }
            if let Some(request) = store.start_maintenance_sync(NOW, false).unwrap() {
                store.handle_synced(request.run()).unwrap();
            }
            while store.maintain(NOW).unwrap() {}
        }
        _ => put(store, rng.below(40), rng.alphanumeric(60).as_bytes()),
    }
    None
}

#[test]
fn held_messages_are_those_of_one_moment_without_the_erased_ones() {
    for seed in 0..seeds(64) {
        let [is_memory, is_replica, is_compressed, is_encrypted, is_lazy] = [1, 2, 4, 8, 16].map(|bit| seed & bit != 0);
        let limits = Limits { msgs_per_subject_max: Some(2), msgs_max: Some(60), ..Limits::default() };
        let durability = if is_lazy { Durability::Written } else { Durability::Synced };
        let config = StoreConfig { block_len: 600, limits, is_compressed, durability, ..StoreConfig::new("S") };
        let mut store: Box<dyn ReplicaStore> = match is_memory {
            true => Box::new(MemoryStore::new(config)),
            false => Box::new(in_files(&SimDisk::new(seed), config, is_encrypted)),
        };
        if is_replica {
            store.begin_applying().unwrap();
        }
        let mut rng = Rng::seeded(seed);
        for _ in 0..150 {
            change(&mut *store, &mut rng);
        }
        let seqs = 1..=store.state().last_seq;
        let mut expected: VecDeque<_> = seqs.filter_map(|seq| store.load_seq(seq).unwrap()).collect();
        let mut held = store.hold_messages().unwrap();
        while !expected.is_empty() {
            for _ in 0..8 {
                let erased = change(&mut *store, &mut rng);
                expected.retain(|message| Some(message.seq) != erased);
            }
            assert_eq!(next(&mut held, &mut *store).unwrap(), expected.pop_front(), "seed {seed}");
        }
        assert_eq!(next(&mut held, &mut *store).unwrap(), None, "seed {seed}");
    }
}

#[test]
fn a_large_block_is_read_in_pieces_of_whole_messages() {
    for is_encrypted in [false, true] {
        let config = StoreConfig { block_len: 8 << 20, ..StoreConfig::new("S") };
        let mut store = in_files(&SimDisk::new(1), config, is_encrypted);
        for key in 0..40 {
            put(&mut store, key, &vec![key as u8; if key % 9 == 4 { 300_001 } else { 30_001 }]);
        }
        sync(&mut store);
        store.remove(20, Removal::Tombstone).unwrap();
        sync(&mut store);
        let mut held = store.hold_messages().unwrap();
        let mut expected: Vec<_> = (1..=40).filter_map(|seq| store.load_seq(seq).unwrap()).collect();
        assert_eq!(next(&mut held, &mut store).unwrap(), Some(expected.remove(0)));
        store.remove(30, Removal::Erase).unwrap();
        expected.retain(|message| message.seq != 30);
        // Only the file can have the others now.
        store.purge(&Purge::All).unwrap();
        assert!(std::iter::from_fn(|| next(&mut held, &mut store).unwrap()).eq(expected));
    }
}

fn with_ten_blocks(disk: &SimDisk) -> FileStore {
    let mut store = in_files(disk, StoreConfig { block_len: 300, ..StoreConfig::new("S") }, false);
    for key in 0..20 {
        put(&mut store, key, &[7; 100]);
    }
    sync(&mut store);
    store.drop_caches();
    store
}

#[test]
fn a_hold_releases_each_block_that_is_read_and_all_when_space_is_short() {
    let disk = SimDisk::new(1);
    let mut store = with_ten_blocks(&disk);
    let mut held = store.hold_messages().unwrap();
    held.check_room(true).expect("it keeps nothing");
    store.purge(&Purge::All).unwrap();
    let open = disk.open_files().count();
    for _ in 0..6 {
        next(&mut held, &mut store).unwrap();
    }
    assert_eq!(disk.open_files().count(), open - 3);
    assert!(held.check_room(true).unwrap_err().to_string().contains("disk space"));
    assert_eq!(disk.open_files().count(), open - 10);
    assert!(next(&mut held, &mut store).is_err());
}

#[test]
fn a_hold_ends_before_it_keeps_too_much_memory() {
    let mut store = MemoryStore::new(StoreConfig::new("S"));
    for key in 0..70 {
        put(&mut store, key, &vec![0; 1 << 20]);
    }
    let [mut small, mut large] = [30 << 20, 300 << 20].map(|bytes_max| {
        let held = store.hold_messages().unwrap();
        held.count_memory(move |bytes| bytes <= bytes_max);
        held
    });
    store.purge(&Purge::All).unwrap();
    assert!(next(&mut small, &mut store).unwrap_err().to_string().contains("memory"));
    assert_eq!(std::iter::from_fn(|| next(&mut large, &mut store).unwrap()).count(), 70);
}

#[test]
fn damage_costs_a_hold_only_the_damaged_message_and_is_reported() {
    let disk = SimDisk::new(1);
    let mut store = with_ten_blocks(&disk);
    assert!(disk.flip(Path::new("/data/jetstream/A/streams/S/msgs/2.blk"), 60, 1));
    let mut held = store.hold_messages().unwrap();
    let seqs: Vec<u64> = std::iter::from_fn(|| next(&mut held, &mut store).unwrap()).map(|it| it.seq).collect();
    assert_eq!(seqs, Vec::from_iter((1..=20).filter(|seq| *seq != 3)));
    assert!(store.lost().seqs.contains(3));
}

#[test]
fn a_hold_reads_nothing_from_another_store() {
    let mut held = with_ten_blocks(&SimDisk::new(1)).hold_messages().unwrap();
    assert!(next(&mut held, &mut with_ten_blocks(&SimDisk::new(2))).is_err());
}
