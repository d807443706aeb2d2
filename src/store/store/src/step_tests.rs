//! Counts, searches and purges in steps: no call reads much, and the results are those of a single call.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::SimDisk;

use crate::{
    CountSteps, FileStore, Filter, NewMessage, Purge, Removal, Searched, StoreConfig, StoreLocation, StoredMessage,
    StreamStore,
};

const BLOCK_LEN: usize = 1 << 20;
const MSGS: u64 = 6000;

/// What one call may read: 4 MiB, the block that exceeds them, and the first and last block of a count.
const READ_MAX: u64 = 7 * BLOCK_LEN as u64;

/// A store of 24 blocks that has just been opened, and keeps two of them in memory.
struct Large {
    disk: SimDisk,
    store: FileStore,
}

impl Large {
    fn new(subject_of: impl Fn(u64) -> String) -> Self {
        let disk = SimDisk::new(1);
        let open = || {
            let config = StoreConfig { block_len: BLOCK_LEN, cache_len_max: 2 * BLOCK_LEN, ..StoreConfig::new("S") };
            let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
            FileStore::open(location, config, Timestamp::EPOCH).expect("opens")
        };
        let mut store = open();
        for seq in 1..=MSGS {
            let subject = subject_of(seq);
            let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &[7; 4096] };
            store.append(message, Timestamp::from_nanos(1)).expect("there is space");
        }
        store.stop().expect("there is space");
        drop(store);
        Self { store: open(), disk }
    }

    /// Makes a call, and returns how many bytes it has read.
    fn step<T>(&mut self, call: impl FnOnce(&mut FileStore) -> T) -> (T, u64) {
        let before = self.disk.bytes_read();
        let result = call(&mut self.store);
        let read = self.disk.bytes_read() - before;
        assert!(read <= READ_MAX, "one call has read {read} bytes");
        (result, read)
    }

    /// Counts in steps, with `between` after each. Returns the count and the number of steps.
    fn count(&mut self, pattern: &str, from: u64, mut between: impl FnMut(&mut FileStore)) -> (u64, u64) {
        let filters = [Filter::new(pattern.as_bytes())];
        let mut steps = CountSteps::new(filters.to_vec(), from);
        let mut taken = 0;
        while self.step(|store| store.prepare_count(&mut steps).expect("reads")).0 {
            between(&mut self.store);
            taken += 1;
        }
        (self.step(|store| store.count_matches(&filters, from).expect("reads")).0, taken)
    }
}

#[test]
fn a_count_from_the_middle_takes_steps_once_for_all_filters() {
    let mut large = Large::new(|seq| format!("x.{}.{}", seq % 2, seq % 20));
    assert!(large.store.is_count_costly(&[Filter::new(b"x.0.0")], 2401, 1024).expect("reads nothing"));
    let (count, steps) = large.count("x.0.0", 2401, |_| {});
    assert!(count == 180 && steps > 1, "{count} in {steps} steps");
    for (pattern, expected) in [("x.1.*", 1800), ("x.1.7", 180), ("*.*.4", 180)] {
        let before = large.disk.bytes_read();
        assert_eq!(large.count(pattern, 2401, |_| {}), (expected, 0), "{pattern}");
        assert!(large.disk.bytes_read() - before <= 2 * BLOCK_LEN as u64, "{pattern}");
    }
}

#[test]
fn removals_between_the_steps_of_a_count_undo_none_of_them() {
    // Blocks keep their counts by subject only in the first store.
    for subjects in [20, 1000] {
        let mut large = Large::new(|seq| format!("x.{}.{}", seq % 2, seq % subjects));
        let mut removed = 0;
        let (count, _) = large.count("x.1.*", 2401, |store| {
            removed += 2;
            for seq in (1..MSGS).step_by(200) {
                store.remove(seq + removed, Removal::Tombstone).expect("there is space");
            }
        });
        assert_eq!(count, 1800 - 18 * removed / 2, "{subjects}");
    }
}

#[test]
fn a_search_for_a_rare_subject_takes_steps() {
    // The filter has too many first tokens to be expanded.
    let mut large =
        Large::new(|seq| if seq == 1 || seq == MSGS - 1 { "0.rare".into() } else { format!("{seq}.other") });
    let mut message = StoredMessage::default();
    let mut from = 2;
    loop {
        match large.step(|store| store.load_next_in_step(&[Filter::new(b"*.rare")], from, &mut message)).0 {
            Ok(Searched::Before(seq)) => from = seq,
            found => break assert_eq!((found.expect("reads"), message.seq), (Searched::Found, MSGS - 1)),
        }
    }
}

#[test]
fn the_steps_of_a_purge_read_each_block_once_and_remove_few_messages() {
    for (pattern, purged) in [("x.1.*", 3000), ("x.1.7", 300)] {
        let mut large = Large::new(|seq| format!("x.{}.{}", seq % 2, seq % 20));
        let filter = Filter::new(pattern.as_bytes());
        let before = large.disk.bytes_read();
        let mut from = 0;
        loop {
            let end = large.store.purge_step_end(&filter, from, 600).expect("reads nothing");
            let what = Purge::Matching { filter: filter.clone(), below: end.map(|end| end + 1) };
            assert!(large.step(|store| store.purge(&what).expect("there is space")).0.msgs <= 600);
            let Some(end) = end else { break };
            from = end + 1;
        }
        assert_eq!(large.store.state().msgs, MSGS - purged, "{pattern}");
        assert!(large.disk.bytes_read() - before < 30 * BLOCK_LEN as u64, "{pattern}");
    }
}

#[test]
fn a_purge_takes_no_steps_without_room_for_all_its_tombstones() {
    let mut large = Large::new(|seq| format!("x.{}", seq % 2));
    large.disk.set_capacity(Some(large.disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum::<u64>() + 50_000));
    assert_eq!(large.store.purge_step_end(&Filter::new(b"x.1"), 0, 600).expect("reads nothing"), None);
}

#[test]
fn maintenance_reads_blocks_of_tombstones_only_once() {
    let disk = SimDisk::new(1);
    let config = StoreConfig { block_len: 10_000, cache_len_max: 0, ..StoreConfig::new("S") };
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
    let mut store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens");
    for subject in [b"a", b"b", b"b"].iter().cycle().take(9000) {
        let message = NewMessage { subject: *subject, headers: b"", payload: b"" };
        store.append(message, Timestamp::from_nanos(1)).expect("there is space");
    }
    store.purge(&Purge::Matching { filter: Filter::new(b"a"), below: None }).expect("there is space");
    store.sync_now().expect("there is space");
    while store.maintain(Timestamp::EPOCH).expect("there is space") {}
    let before = disk.bytes_read();
    assert!(!store.maintain(Timestamp::EPOCH).expect("there is space"));
    assert_eq!(disk.bytes_read(), before);
}
