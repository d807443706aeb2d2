//! Wildcards that match few subjects: they find what a pass over all messages finds, and read little.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use clock::{Rng, Timestamp};
use disk::SimDisk;
use subject::overlap::matches_filter;

use crate::{FileStore, Filter, MemoryStore, NewMessage, Purge, Removal, StoreConfig, StoreLocation, StreamStore};

const BLOCK_LEN: usize = 1 << 20;

fn open(disk: &SimDisk, config: StoreConfig) -> FileStore {
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
    FileStore::open(location, config, Timestamp::EPOCH).expect("opens")
}

fn append(store: &mut dyn StreamStore, subject: &str, len: usize) {
    let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &vec![7; len] };
    store.append(message, Timestamp::from_nanos(1)).expect("there is space");
}

fn sync(store: &mut dyn StreamStore) {
    while let Some(request) = store.start_sync().expect("the disk works") {
        store.handle_synced(request.run()).expect("the disk works");
    }
}

fn all_matches(store: &mut dyn StreamStore, filters: &[Filter]) -> Vec<u64> {
    let mut after = |seq: &u64| store.load_next(filters, seq + 1).expect("reads").map(|message| message.seq);
    std::iter::successors(after(&0), after).collect()
}

/// Four blocks of 1,000 entities. Each has two messages on `e.ID.a`, then one on `e.ID.b` and one on `e.ID.c`.
fn entities(disk: &SimDisk) -> FileStore {
    let mut store = open(disk, StoreConfig { block_len: BLOCK_LEN, ..StoreConfig::new("S") });
    for kind in ["a", "a", "b", "c"] {
        for id in 1..=1000 {
            append(&mut store, &format!("e.{id}.{kind}"), 1000);
        }
    }
    sync(&mut store);
    store
}

#[test]
fn a_wildcard_with_few_subjects_reads_no_whole_block() {
    for is_restarted in [false, true] {
        let disk = SimDisk::new(1);
        let mut store = entities(&disk);
        if is_restarted {
            store.stop().expect("there is space");
            store = open(&disk, store.config().clone());
            // The first write after a start verifies the last block.
            append(&mut store, "other", 0);
            sync(&mut store);
        }
        store.drop_caches();
        let before = disk.bytes_read();
        assert_eq!(all_matches(&mut store, &[Filter::new(b"e.500.*")]), [500, 1500, 2500, 3500]);
        let last = store.load_last(&Filter::new(b"e.600.>")).expect("reads");
        assert_eq!(last.map(|message| message.seq), Some(3600));
        let previous = store.load_previous(&[Filter::new(b"e.650.>")], 1600).expect("reads");
        assert_eq!(previous.map(|message| message.seq), Some(650));
        assert_eq!(store.count_matches(&[Filter::new(b"*.700.*")], 701).expect("reads"), 3);
        let what = Purge::Matching { filter: Filter::new(b"e.800.>"), below: None };
        assert_eq!(store.purge_on_request(&what).expect("there is space").msgs, 4);
        let read = disk.bytes_read() - before;
        assert!(read < BLOCK_LEN as u64 / 4, "{read} bytes, restarted: {is_restarted}");
    }
}

#[test]
fn a_purge_of_few_subjects_takes_one_step() {
    let mut store = entities(&SimDisk::new(1));
    assert_eq!(store.purge_step_end(&Filter::new(b"e.500.*"), 0, 100).expect("reads nothing"), None);
    assert_eq!(store.purge_step_end(&Filter::new(b"e.*.a"), 0, 100).expect("reads nothing"), Some(100));
}

#[test]
fn a_damaged_match_does_not_hide_the_next_one() {
    let disk = SimDisk::new(1);
    let mut store = entities(&disk);
    store.drop_caches();
    let path = Path::new("/data/jetstream/A/streams/S/msgs/3.blk");
    let bytes = disk.contents(path).expect("the block exists");
    let offset = bytes.windows(7).position(|bytes| bytes == b"e.500.b").expect("the block has the subject");
    assert!(disk.flip(path, offset + 100, 1));
    assert_eq!(all_matches(&mut store, &[Filter::new(b"e.500.*")]), [500, 1500, 3500]);
}

#[test]
fn only_a_narrow_wildcard_has_the_blocks_in_memory_indexed() {
    let mut store = MemoryStore::new(StoreConfig::new("S"));
    for number in 0..10_000 {
        append(&mut store, &format!("e.{}.{}", number % 100, number / 100 % 50), 0);
    }
    sync(&mut store);
    let is_indexed = |store: &MemoryStore| store.catalog().tail().is_some_and(|(_, content)| content.is_indexed());
    assert_eq!(all_matches(&mut store, &[Filter::new(b"e.7.*")]).len(), 100);
    assert_eq!(all_matches(&mut store, &[Filter::new(b"e.>")]).len(), 10_000);
    assert!(!is_indexed(&store));
    assert_eq!(all_matches(&mut store, &[Filter::new(b"*.7.7")]), [708, 5708]);
    assert!(is_indexed(&store));
}

/// Changes a store at random, and compares its searches with those in a list of all messages.
fn compare(mut store: Box<dyn StreamStore>, reopen: Option<&dyn Fn() -> FileStore>, rng: &mut Rng) {
    let mut model = BTreeMap::<u64, String>::new();
    let mut last_seq = 0;
    let mut patterns = vec!["e.0.*".to_owned()];
    for _ in 0..300 {
        // The same filters mostly return, so that their expansion has become old.
        match rng.below(12) {
            0 => patterns = vec![format!("e.{}.>", rng.below(20))],
            1 => patterns = vec![format!("*.{}.{}", rng.below(20), rng.below(4))],
            2 => patterns = vec![format!("e.{}.*", rng.below(20)), format!("e.{}.1", rng.below(20))],
            _ => {}
        }
        let filters = Vec::from_iter(patterns.iter().map(|pattern| Filter::new(pattern.as_bytes())));
        let is_match = |subject: &str| patterns.iter().any(|pattern| matches_filter(subject, pattern));
        let seq = rng.below(last_seq + 1);
        match rng.below(16) {
            0..=6 => {
                for _ in 0..rng.below(20) {
                    let subject = format!("e.{}.{}", rng.below(20), rng.below(4));
                    append(store.as_mut(), &subject, 60);
                    last_seq += 1;
                    model.insert(last_seq, subject);
                }
            }
            7..=9 => {
                let newest = model.iter().rev().find(|(_, subject)| is_match(subject)).map_or(seq, |(seq, _)| *seq);
                store.remove(newest, Removal::Tombstone).expect("there is space");
                model.remove(&newest);
            }
            10 => {
                let what = Purge::Matching { filter: filters[0].clone(), below: Some(seq + 1) };
                store.purge(&what).expect("there is space");
                model.retain(|at, subject| *at > seq || !matches_filter(subject, &patterns[0]));
            }
            11 if last_seq > 20 => {
                last_seq -= rng.below(20);
                store.truncate(last_seq).expect("there is space");
                model.retain(|at, _| *at <= last_seq);
            }
            12 => store.drop_caches(),
            13 => {
                if let Some(reopen) = reopen {
                    store.stop().expect("there is space");
                    store = Box::new(reopen());
                }
            }
            _ => {}
        }
        sync(store.as_mut());
        let expected = Vec::from_iter(model.iter().filter(|(_, subject)| is_match(subject)).map(|(seq, _)| *seq));
        assert_eq!(all_matches(store.as_mut(), &filters), expected, "{patterns:?}");
        let later = expected.iter().filter(|at| **at >= seq).count() as u64;
        assert_eq!(store.count_matches(&filters, seq).expect("reads"), later, "{patterns:?} from {seq}");
        for to in [seq, u64::MAX] {
            let previous = store.load_previous(&filters, to).expect("reads").map(|message| message.seq);
            assert_eq!(previous, expected.iter().copied().rfind(|at| *at <= to), "{patterns:?} up to {to}");
        }
    }
}

#[test]
fn expanded_filters_find_what_a_pass_finds_while_the_store_changes() {
    for seed in 1..=3 {
        let mut rng = Rng::seeded(seed);
        let config =
            StoreConfig { block_len: 10_000, window_len: 4096, cache_len_max: 20_000, ..StoreConfig::new("S") };
        compare(Box::new(MemoryStore::new(config.clone())), None, &mut rng);
        let disk = SimDisk::new(seed);
        let reopen = || open(&disk, config.clone());
        compare(Box::new(reopen()), Some(&reopen), &mut rng);
    }
}
