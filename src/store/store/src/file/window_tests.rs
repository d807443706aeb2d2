//! What reads and writes cost once a store is larger than its cache, and that no map can hide a message.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clock::Timestamp;
use disk::{CrashOutcome, Disk, SimDisk};

use super::unreadable_tests::{block, directory};
use crate::{FileStore, Filter, Limits, NewMessage, Removal, StoreConfig, StreamStore};

const BLOCK_LEN: usize = 1 << 20;
const OWN: &str = "/data/nats-rs/A/streams/S";

struct Site {
    disk: SimDisk,
    is_encrypted: bool,
    store: FileStore,
    now: Timestamp,
}

fn config() -> StoreConfig {
    let window_len = 32 << 10;
    StoreConfig { block_len: BLOCK_LEN, window_len, cache_len_max: BLOCK_LEN, ..StoreConfig::new("S") }
}

fn map(number: u64) -> PathBuf {
    Path::new(OWN).join(format!("maps/{number}"))
}

impl Site {
    fn new(config: StoreConfig, is_encrypted: bool) -> Self {
        let disk = SimDisk::new(1);
        let location = directory(&disk, is_encrypted).create_stream("A", "S", br#"{"name":"S"}"#).unwrap();
        let now = Timestamp::from_nanos(1);
        Self { store: FileStore::open(location, config, now).unwrap(), disk, is_encrypted, now }
    }

    fn fill(&mut self, count: u64, len: usize, subject_of: impl Fn(u64) -> String) {
        let payload = vec![7; len];
        for _ in 0..count {
            let subject = subject_of(self.store.catalog().last().seq + 1);
            let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &payload };
            self.store.append(message, self.now).unwrap();
        }
        self.store.sync_now().unwrap();
    }

    fn maintain(&mut self, seconds: u64) {
        self.now = self.now + Duration::from_secs(seconds);
        while self.store.maintain(self.now).unwrap() {
            self.store.sync_now().unwrap();
        }
    }

    fn reopen(&mut self) {
        let location = directory(&self.disk, self.is_encrypted).stream_location("A", "S");
        self.store = FileStore::open(location, self.store.config().clone(), self.now).unwrap();
    }

    fn restart(&mut self) {
        self.store.stop().unwrap();
        self.reopen();
    }

    /// Returns the bytes that `act` has read.
    fn cost(&mut self, act: impl FnOnce(&mut Self)) -> u64 {
        let before = self.disk.bytes_read();
        act(self);
        self.disk.bytes_read() - before
    }

    fn on(&mut self, subject: &str) -> Vec<u64> {
        let filters = [Filter::new(subject.as_bytes())];
        let mut after = |seq: &u64| self.store.load_next(&filters, seq + 1).unwrap().map(|message| message.seq);
        std::iter::successors(after(&0), after).collect()
    }
}

#[test]
fn readers_at_many_places_read_at_most_twice_what_they_get() {
    for (is_compressed, is_encrypted) in [(false, false), (true, false), (false, true)] {
        let mut site = Site::new(StoreConfig { is_compressed, ..config() }, is_encrypted);
        site.fill(6000, 1000, |_| "s".into());
        site.maintain(0);
        site.restart();
        let cost = site.cost(|site| {
            for start in (0..4).flat_map(|fetch| (0..50).map(move |reader| 1 + reader * 120 + fetch * 20)) {
                (start..start + 20)
                    .for_each(|seq| assert_eq!(site.store.load_next(&[], seq).unwrap().unwrap().seq, seq));
            }
        });
        assert!(cost < 2 * 4000 * 1031, "{cost}, compressed {is_compressed}, encrypted {is_encrypted}");
    }
}

#[test]
fn a_replay_fills_the_cache_only_if_it_is_repeated() {
    let budget = meter::Meter::new(u64::MAX);
    let config = StoreConfig { cache_len_max: 8 * BLOCK_LEN, cache_budget: Some(budget.clone()), ..config() };
    let mut site = Site::new(config, false);
    site.fill(4500, 1000, |_| "s".into());
    site.restart();
    let read_from = |site: &mut Site, first: u64| {
        site.cost(|site| (first..=4000).for_each(|seq| assert!(site.store.load_seq(seq).unwrap().is_some())))
    };
    for _ in 0..2 {
        site.store.drop_caches();
        let cost = read_from(&mut site, 1);
        assert!(cost < 4400 * 1031, "{cost}");
        assert!(used_len(&budget) < BLOCK_LEN, "{}", used_len(&budget));
        assert_eq!(read_from(&mut site, 3500), 0, "recent messages stay for redeliveries");
        assert!(read_from(&mut site, 1) > 0);
        assert_eq!(read_from(&mut site, 1), 0);
    }
}

#[test]
fn a_rare_subject_costs_a_page_for_each_block_after_a_restart() {
    for is_encrypted in [false, true] {
        let mut site = Site::new(config(), is_encrypted);
        site.fill(8000, 1000, |seq| if seq % 3999 == 1 { "rare".into() } else { format!("e.{}", seq % 700) });
        site.restart();
        let cost = site.cost(|site| {
            assert_eq!(site.on("rare"), [1, 4000, 7999]);
            assert_eq!(site.store.count_matches(&[Filter::new(b"rare")], 2).unwrap(), 2);
        });
        assert!(cost < 100 << 10, "{cost}");
    }
}

#[test]
fn a_map_that_is_damaged_missing_or_of_another_block_hides_nothing_and_is_made_again() {
    let mut site = Site::new(StoreConfig { block_len: 2000, window_len: 1000, ..config() }, false);
    site.fill(40, 100, |seq| format!("e.{}", seq % 7));
    site.restart();
    let right = site.disk.contents(&map(1)).unwrap();
    let flipped = (0..right.len()).map(|at| [&right[..at], &[right[at] ^ 1], &right[at + 1..]].concat());
    for wrong in flipped.chain([Vec::new(), right[..100].to_vec(), site.disk.contents(&map(2)).unwrap()]) {
        site.disk.replace(&map(1), &wrong).unwrap();
        assert_eq!(site.on("e.3"), [3, 10, 17, 24, 31, 38]);
        site.store.drop_caches();
        assert_eq!(site.disk.contents(&map(1)).unwrap(), right);
    }
    assert!(site.store.lost().seqs.is_empty());
}

#[test]
fn the_map_of_a_stream_that_another_program_has_replaced_is_not_used() {
    let [mut old, mut new] = [0, 1].map(|shift| {
        let mut site = Site::new(config(), false);
        site.fill(100, 1000, |seq| format!("e.{:02}", (seq + shift) % 50));
        site.restart();
        site
    });
    new.disk.replace(&map(1), &old.disk.contents(&map(1)).unwrap()).unwrap();
    assert_eq!([old.on("e.07"), new.on("e.07")], [[7, 57], [6, 56]]);
}

#[test]
fn subjects_with_the_same_hash_are_told_apart() {
    let mut seen = std::collections::HashMap::new();
    let mut rng = clock::Rng::seeded(1);
    let subjects = std::iter::repeat_with(|| format!("{:x}", rng.next_u64()));
    let mut pairs = subjects.filter_map(|it| Some([seen.insert(crc32c::crc32c(it.as_bytes()), it.clone())?, it]));
    let [one, other] = pairs.next().unwrap();
    let mut site = Site::new(config(), false);
    site.fill(3000, 1000, |seq| match seq {
        5 | 2900 => one.clone(),
        9 | 1500 => other.clone(),
        _ => "s".into(),
    });
    site.restart();
    assert_eq!([site.on(&one), site.on(&other)], [[5, 2900], [9, 1500]]);
}

#[test]
fn an_erasure_takes_the_subject_out_of_the_map() {
    let mut site = Site::new(config(), false);
    site.fill(1500, 1000, |seq| format!("e.{seq}"));
    site.restart();
    let hash = crc32c::crc32c(b"e.9").to_le_bytes();
    let is_mapped = |site: &Site| site.disk.contents(&map(1)).unwrap().windows(4).any(|bytes| bytes == hash);
    assert!(is_mapped(&site));
    site.store.remove(9, Removal::Erase).unwrap();
    site.restart();
    assert!(!is_mapped(&site));
}

#[test]
fn damage_in_a_window_costs_its_message_and_is_reported() {
    let mut site = Site::new(config(), false);
    site.fill(1500, 1000, |_| "s".into());
    site.restart();
    assert!(site.disk.flip(&block(1), 499 * 1031 + 100, 1));
    assert_eq!(site.on("*").len(), 1499);
    assert_eq!(Vec::from_iter(site.store.lost().seqs.iter()), [500]);
}

#[test]
fn a_quiet_stream_keeps_only_its_newest_messages_and_writes_few_lengths() {
    let budget = meter::Meter::new(u64::MAX);
    let mut site = Site::new(StoreConfig { cache_budget: Some(budget.clone()), ..config() }, false);
    site.fill(15_000, 69, |_| "s".into());
    site.on("s");
    site.maintain(0);
    assert!(used_len(&budget) > BLOCK_LEN / 4);
    site.maintain(5);
    let lengths = |site: &Site| site.disk.contents(&Path::new(OWN).join("lengths/2")).unwrap();
    let before = lengths(&site);
    let cost = site.cost(|site| {
        for _ in 0..20 {
            site.fill(1, 69, |_| "s".into());
            site.maintain(3);
        }
    });
    assert_eq!((cost, used_len(&budget), site.store.cache_state().sweep_at), (0, 0, None));
    assert_eq!([15_000, 15_001].map(|seq| site.store.memory_end(seq)), [None, Some(u64::MAX)]);
    assert!(lengths(&site) == before);

    site.disk = site.disk.after_crash(CrashOutcome::Kept);
    assert!(site.disk.flip(&block(2), (15_010 - BLOCK_LEN / 100) * 100 + 20, 2));
    site.reopen();
    assert_eq!(site.on("s").len(), 15_020, "the short file of lengths has corrected one");
}

#[test]
fn a_quiet_replica_frees_its_last_block_although_its_newest_message_is_never_written() {
    let budget = meter::Meter::new(u64::MAX);
    let mut site = Site::new(StoreConfig { cache_budget: Some(budget.clone()), ..config() }, false);
    site.fill(9000, 69, |_| "s".into());
    crate::ReplicaStore::begin_applying(&mut site.store).unwrap();
    for _ in 0..3 {
        site.store.append(NewMessage { subject: b"s", headers: b"", payload: b"" }, site.now).unwrap();
        site.maintain(5);
    }
    assert!(used_len(&budget) < BLOCK_LEN / 100, "{}", used_len(&budget));
    assert_eq!(site.on("s").len(), 9003);
}

#[test]
fn stores_share_one_budget() {
    let budget = meter::Meter::new(BLOCK_LEN as u64);
    let mut sites = [(); 4].map(|()| Site::new(StoreConfig { cache_budget: Some(budget.clone()), ..config() }, false));
    for site in &mut sites {
        site.fill(2900, 1000, |_| "s".into());
        assert_eq!(site.on("s").len(), 2900);
    }
    sites.iter_mut().for_each(|site| site.maintain(1));
    assert!((1..=BLOCK_LEN).contains(&used_len(&budget)), "{}", used_len(&budget));
    drop(sites);
    assert_eq!(used_len(&budget), 0);
}

#[test]
fn keys_that_are_never_updated_do_not_keep_the_tombstones_around_them() {
    let limits = Limits { msgs_per_subject_max: Some(1), ..Limits::default() };
    let config = StoreConfig { block_len: 10_000, window_len: 4000, cache_len_max: 0, limits, ..config() };
    let mut site = Site::new(config, false);
    for _ in 0..40 {
        site.fill(250, 50, |seq| if seq % 101 == 0 { format!("cold.{seq}") } else { format!("hot.{}", seq % 500) });
        site.maintain(1);
    }
    let state = site.store.state();
    let blocks = site.disk.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk"));
    let stored: usize = blocks.map(|(_, bytes)| bytes.len()).sum();
    assert!((stored as u64) < 2 * state.bytes, "{stored} for {}", state.bytes);
    site.disk = site.disk.after_crash(CrashOutcome::Lost);
    let location = directory(&site.disk, false).stream_location("A", "S");
    let unlimited = FileStore::open(location, StoreConfig::new("S"), site.now).unwrap();
    assert_eq!(unlimited.state(), state, "the blocks alone bring nothing back");
}

#[test]
fn a_full_disk_without_maps_is_still_read_in_windows() {
    let mut site = Site::new(config(), false);
    site.fill(4000, 1000, |_| "s".into());
    site.restart();
    site.disk.remove_tree(&Path::new(OWN).join("maps")).unwrap();
    site.disk.set_capacity(Some(0));
    let cost =
        site.cost(|site| (0..100).for_each(|at| assert!(site.store.load_seq(1 + at * 1031 % 4000).unwrap().is_some())));
    assert!(cost < 5 * BLOCK_LEN as u64, "{cost}");
}

#[test]
fn the_limit_of_a_frequent_subject_passes_the_other_messages_once() {
    let limits = Limits { msgs_per_subject_max: Some(3000), ..Limits::default() };
    let mut site = Site::new(StoreConfig { limits, cache_len_max: 100_000, ..config() }, false);
    site.fill(12_000, 200, |seq| format!("s.{}", seq % 4));
    site.restart();
    let cost = site.cost(|site| site.fill(1500, 200, |_| "s.1".into()));
    assert!(cost < 3 * BLOCK_LEN as u64, "{cost}");
    assert_eq!(site.on("s.1")[..2], [6001, 6005]);
}

#[test]
fn a_block_that_went_with_its_tombstones_after_the_last_state_is_not_lost() {
    let mut site = Site::new(StoreConfig { block_len: 1000, ..config() }, false);
    site.fill(40, 69, |_| "s".into());
    site.store.checkpoint().unwrap();
    (11..=20).for_each(|seq| _ = site.store.remove(seq, Removal::Tombstone).unwrap());
    site.fill(2, 900, |_| "s".into());
    site.store.sync_now().unwrap();
    site.maintain(1);
    assert_eq!([2, 5].map(|number| site.disk.contents(&block(number))), [None, None]);
    site.disk.remove_file(&block(3)).unwrap();
    site.reopen();
    assert_eq!(Vec::from_iter(site.store.lost().seqs.ranges()), [(21, 30)], "only the block that another has removed");
}

#[test]
fn a_busy_stream_ends_its_blocks_early_instead_of_exceeding_the_budget() {
    let budget = meter::Meter::new(BLOCK_LEN as u64 / 4);
    let mut site = Site::new(StoreConfig { cache_budget: Some(budget.clone()), ..config() }, false);
    for _ in 0..100 {
        site.fill(20, 1000, |_| "s".into());
        assert!(site.store.catalog().tail().unwrap().1.capacity() <= BLOCK_LEN / 4);
    }
    site.restart();
    assert_eq!(site.on("s").len(), 2000);
}

#[test]
fn the_room_that_a_block_takes_over_counts_before_it_is_used() {
    let budget = meter::Meter::new(u64::MAX);
    let mut site = Site::new(StoreConfig { cache_budget: Some(budget.clone()), ..config() }, false);
    while site.store.catalog().blocks().len() < 2 {
        site.fill(1, 1000, |_| "s".into());
    }
    assert!(site.store.catalog().blocks()[0].content.is_none());
    assert!(used_len(&budget) > BLOCK_LEN / 2, "{}", used_len(&budget));
}

#[test]
fn a_large_state_is_written_as_it_was_while_later_messages_are_synced() {
    let mut site = Site::new(config(), false);
    site.fill(2000, 10, |seq| format!("s.{seq}"));
    let write = site.store.start_maintenance_sync(site.now, true).unwrap().unwrap();
    site.store.remove(7, Removal::Tombstone).unwrap();
    site.fill(100, 10, |seq| format!("s.{}", seq - 50));
    assert_eq!(site.store.durable(), site.store.assigned());
    site.store.handle_synced(write.run()).unwrap();
    let subjects = site.store.backing().read_index().unwrap().0.unwrap().subjects.to_vec();
    assert!(subjects.len() == 2000 && subjects.iter().all(|it| it.total == 1));
    site.disk = site.disk.after_crash(CrashOutcome::Kept);
    site.reopen();
    assert_eq!((site.store.state().subjects, site.on("s.7"), site.on("s.2000")), (2049, vec![], vec![2000, 2050]));
}

#[test]
fn last_messages_are_found_in_steps_that_read_each_block_once_and_follow_removals() {
    let mut site = Site::new(config(), false);
    site.fill(60_000, 10, |seq| format!("s.{}", seq % 5000 + seq / 20_000 * 5000));
    let mut expected = site.store.multi_last(&[], 59_999, usize::MAX).unwrap();
    site.restart();
    let mut steps = crate::LastSteps::new(Vec::new(), 59_999);
    let mut has_more = true;
    let mut total = 0;
    let mut is_removed = false;
    while has_more {
        let cost = site.cost(|site| has_more = site.store.find_lasts(&mut steps, usize::MAX).unwrap());
        assert!(cost < 2 * BLOCK_LEN as u64, "{cost}");
        total += cost;
        // Its last two messages are in the part of the block that is done, and two earlier ones are not.
        if !is_removed && site.store.newest_on(b"s.4999") == Some(19_999) && site.store.newest_on(b"s.999").is_some() {
            site.store.remove(19_999, Removal::Tombstone).unwrap();
            is_removed = true;
        }
    }
    expected.retain(|seq| *seq != 19_999);
    expected.insert(0, 14_999);
    assert!(Vec::from_iter(steps.found) == expected);
    assert!(total < 3 * site.store.state().bytes, "{total}");
}

#[test]
fn the_note_of_a_release_survives_a_power_cut() {
    let mut site = Site::new(config(), false);
    assert!(!site.store.is_releasing() && site.store.set_releasing(true));
    site.disk = site.disk.after_crash(CrashOutcome::Lost);
    site.reopen();
    assert!(site.store.is_releasing() && site.store.set_releasing(false) && !site.store.is_releasing());
}

fn used_len(budget: &meter::Meter) -> usize {
    budget.used() as usize
}
