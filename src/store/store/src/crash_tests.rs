//! Power cuts and killed processes at every operation of the disk, with unsynced writes lost, kept, torn and reordered.
//!
//! A driver performs random changes on a simulated disk that stops at its n-th changing operation, for every n. It
//! knows what was acknowledged. Then the store is opened on what the disk has kept. The model says which messages it
//! must hold and which it must not, and it must go on without using a sequence twice.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Rng, Timestamp};
use disk::{CrashOutcome, Fault, FaultKind, Operation, SimDisk};
use store_format::cipher::{Cipher, ServerKey};
use stream_model::{Bounds, Message, Model, Requests, matches};

use crate::agreement_tests::disagreement;
use crate::fixtures::{CrashCount, few_seeds, seeds};
use crate::model_tests::model_config;
use crate::stream_store::StreamStore;
use crate::{
    Appended, Durability, FileStore, Filter, Limits, NewMessage, Position, Purge, Removal, Result, StoreConfig,
    StoreKeys, StoreLocation,
};

const SUBJECTS: [&str; 4] = ["a", "a.b", "b.c", "b.d.e"];
const STEPS: u64 = 40;

/// What was asked of a store and what it has promised.
#[derive(Clone, Debug, Default)]
pub(crate) struct Witness {
    requests: Requests<Position>,
    /// The messages whose removal was requested.
    doomed: BTreeSet<u64>,
    durable: Position,
    /// What was durable before the last sync. The limits have acted on the later messages, but no sync has covered that.
    durable_before: Position,
    /// The messages whose removal was requested since that sync.
    newly_doomed: Vec<u64>,
    /// What a store that waits for no device otherwise has synced in its maintenance.
    synced: Position,
    /// Whether the power has failed under such a store.
    has_lost_unsynced: bool,
    /// What was done, for the reader of a failure.
    pub(crate) trace: Vec<String>,
}

impl Witness {
    fn begin_removal(&mut self, seqs: &[u64]) {
        self.doomed.extend(seqs);
        self.newly_doomed.extend(seqs);
        self.requests.begin_removal(seqs.to_vec(), |position| *position <= self.durable);
    }

    /// A power cut takes from a store that waits for no device what came after its last maintenance, and removals with it.
    fn forget_unsynced(&mut self) {
        self.durable = self.synced;
        self.has_lost_unsynced = true;
    }

    /// A hole in a block can take the tombstone of a limit, and leave that of an unconfirmed removal, which has then come first.
    /// That takes a file system that stores the length of a file before its bytes.
    fn allow_for_hole(&mut self, config: &StoreConfig, before: &SimDisk, after: &SimDisk) {
        if config.limits != Limits::default() && has_hole(before, after) {
            self.requests.begin_removal(self.newly_doomed.clone(), |position| *position <= self.durable_before);
        }
    }

    fn bounds(&self, limits: Limits, last_seq: u64) -> Bounds {
        self.requests.bounds(model_config(limits), last_seq, |position| *position <= self.durable)
    }

    /// Returns the messages that the store may have, and whose removal was not requested.
    fn live(&self, limits: Limits) -> Vec<u64> {
        let bounds = self.bounds(limits, u64::MAX);
        let seqs = self.requests.stored().map(|(seq, ..)| seq);
        seqs.filter(|seq| !self.doomed.contains(seq) && bounds.possible(*seq).is_some()).collect()
    }

    fn promised(&self) -> impl Iterator<Item = u64> {
        self.requests.stored().filter(|(.., position)| **position <= self.durable).map(|(seq, ..)| seq)
    }

    pub(crate) fn note(&mut self, store: &FileStore) {
        if self.durable != store.durable() {
            self.durable_before = std::mem::replace(&mut self.durable, store.durable());
            self.newly_doomed.clear();
        }
    }

    /// Compares a store that was opened after the crash with what was promised. Returns the model of what it holds.
    fn check(&self, store: &mut FileStore, what: &str) -> Model {
        let last_seq = store.state().last_seq;
        let bounds = self.bounds(store.config().limits, last_seq);
        let checked = bounds.check(&live_seqs(store));
        let mut model = checked.unwrap_or_else(|difference| panic!("{what}: {difference}: {}", describe(store)));
        assert!(self.promised().all(|seq| seq <= last_seq), "{what}: it ends at {last_seq}");
        model.set_last_seq(last_seq);
        self.check_equal(store, &model, what);
        model
    }

    /// Checks that a store holds exactly the messages of a model, and reports no false loss.
    fn check_equal(&self, store: &mut FileStore, model: &Model, what: &str) {
        assert_eq!(model.check(&live_seqs(store)), Ok(()), "{what}: {}", describe(store));
        for (seq, message) in model.messages() {
            let found = store.load_seq(*seq).expect("the disk works").expect("it is live");
            assert_eq!((&*found.subject, &found.payload), (message.subject.as_bytes(), &message.payload), "{what}");
        }
        // Neither what is there to stay, nor what was being removed.
        let is_false_alarm = |seq: u64| store.lost().seqs.contains(seq) && !self.is_removal_forgotten(seq);
        assert!(!self.promised().any(is_false_alarm), "{what}: {}", describe(store));
        // What was torn at the very end was never acknowledged, so it does not count as lost.
        let last = store.catalog().blocks().back().expect("there is always one");
        let end = last.content.as_ref().map_or(0, |content| content.bytes().len() as u64);
        let is_end = |(block, offset, len): &(u64, u64, u64)| *block == last.number && offset + len == end;
        let had_tombstones = store.lost().seqs.iter().any(|seq| self.is_removal_forgotten(seq));
        assert!(had_tombstones || !store.lost().places.iter().any(is_end), "{what}: {}", describe(store));
    }

    /// Whether a power cut may have kept the removal of a message's block, and lost its tombstone.
    ///
    /// Only a sync could order the two. The files are then those of a store that has really lost the block, so it must report that.
    fn is_removal_forgotten(&self, seq: u64) -> bool {
        let bounds = self.bounds(Limits::default(), u64::MAX);
        self.has_lost_unsynced && !bounds.must_exist(seq) && bounds.possible(seq).is_some()
    }
}

fn live_seqs(store: &FileStore) -> BTreeSet<u64> {
    (1..=store.state().last_seq).filter(|seq| store.catalog().is_live(*seq)).collect()
}

/// The blocks of a store, for the reader of a failure.
fn describe(store: &FileStore) -> String {
    let blocks = store.catalog().blocks().iter().map(|block| {
        let dead: Vec<(u64, u64)> = block.deleted.ranges().collect();
        let slots = block.content.as_ref().map(|content| content.slots().map(|slot| slot.seq).collect::<Vec<_>>());
        format!("{}: {}..={} without {dead:?}, {slots:?}", block.number, block.first.seq, block.last.seq)
    });
    format!("{:?} {:?}", blocks.collect::<Vec<String>>(), store.lost())
}

fn pick<T: Clone>(rng: &mut Rng, list: &[T]) -> Option<T> {
    list.get(usize::try_from(rng.below(list.len() as u64)).ok()?).cloned()
}

pub(crate) fn append(store: &mut FileStore, witness: &mut Witness, rng: &mut Rng, now: Timestamp) -> Result<()> {
    let subject = pick(rng, &SUBJECTS).expect("not empty");
    let mut payload = vec![0; usize::try_from(rng.below(50)).expect("small")];
    payload.fill_with(|| rng.below(256) as u8);
    let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &payload };
    let Appended { seq, position, .. } = store.append(message, now)?;
    witness.trace.push(format!("append {seq} {subject}"));
    assert!(witness.requests.stored().all(|(earlier, ..)| earlier < seq), "sequence {seq} was given out twice");
    witness.requests.store(seq, Message { subject: subject.to_owned(), payload, ..Message::default() }, position);
    Ok(())
}

fn sync(store: &mut FileStore, witness: &mut Witness) -> Result<()> {
    if let Some(request) = store.start_sync()? {
        store.handle_synced(request.run())?;
    }
    witness.note(store);
    Ok(())
}

/// One random step. What it may remove is recorded before it starts.
pub(crate) fn step(store: &mut FileStore, witness: &mut Witness, rng: &mut Rng, now: Timestamp) -> Result<()> {
    let kind = rng.below(25);
    if kind > 14 {
        witness.trace.push(
            ["skip", "maintain", "flush", "stop", "drop caches", "checkpoint", "sync"][kind.min(21) as usize - 15]
                .into(),
        );
    }
    match kind {
        0..=10 => append(store, witness, rng, now)?,
        11..=13 => {
            if let Some(seq) = pick(rng, &witness.live(store.config().limits)) {
                let how = if rng.below(3) == 0 { Removal::Erase } else { Removal::Tombstone };
                witness.trace.push(format!("remove {seq} {how:?}"));
                witness.begin_removal(&[seq]);
                if let Some(position) = store.remove(seq, how)? {
                    witness.requests.end_removal(vec![seq], position);
                }
            }
        }
        14 => purge(store, witness, rng)?,
        15 => _ = store.skip(1 + rng.below(3), now)?,
        16 => {
            let wants_state = rng.below(2) == 0;
            if let Some(request) = store.start_maintenance_sync(now, wants_state)? {
                let covered = store.assigned();
                let outcome = request.run();
                witness.trace.push("while its state is written:".into());
                (0..rng.below(3)).try_for_each(|_| step(store, witness, rng, now))?;
                store.handle_synced(outcome)?;
                witness.synced = covered;
            }
            _ = store.maintain(now)?;
        }
        17 => store.flush()?,
        18 => store.stop()?,
        19 => store.drop_caches(),
        20 => _ = store.checkpoint()?,
        _ => sync(store, witness)?,
    }
    Ok(())
}

fn purge(store: &mut FileStore, witness: &mut Witness, rng: &mut Rng) -> Result<()> {
    let live = witness.live(store.config().limits);
    let border = pick(rng, &live).unwrap_or(1);
    let filter = Filter::new(b"a.>");
    let (what, gone): (Purge, Vec<u64>) = match rng.below(4) {
        0 => (Purge::All, live),
        1 | 2 => (Purge::Below(border), live.into_iter().filter(|seq| *seq < border).collect()),
        _ => {
            let matching = witness.requests.stored().filter(|(_, message, _)| matches("a.>", &message.subject));
            let gone = matching.map(|(seq, ..)| seq).filter(|seq| live.contains(seq)).collect();
            (Purge::Matching { filter, below: None }, gone)
        }
    };
    witness.trace.push(format!("{what:?} {gone:?}"));
    witness.begin_removal(&gone);
    let position = store.purge(&what)?.position;
    witness.requests.end_removal(gone, position);
    Ok(())
}

/// Runs until the disk stops, or to the end; returns what was promised.
fn run(location: &StoreLocation, config: &StoreConfig, seed: u64) -> Witness {
    let (mut rng, mut witness) = (Rng::seeded(seed), Witness::default());
    let Ok(mut store) = FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH) else { return witness };
    for at in 1..=STEPS {
        let now = Timestamp::from_nanos(i64::try_from(at).expect("small"));
        let outcome = step(&mut store, &mut witness, &mut rng, now);
        witness.note(&store);
        if outcome.is_err() {
            break;
        }
    }
    witness
}

pub(crate) fn location(disk: &SimDisk, cipher: Option<Cipher>) -> StoreLocation {
    let current = ServerKey::new("a key");
    let keys = cipher.map(|cipher| StoreKeys { cipher, current, previous: None, account: "A".to_owned() });
    StoreLocation {
        disk: Arc::new(disk.clone()),
        dir: Path::new("/data/jetstream/A/streams/CRASH").to_owned(),
        layout: crate::Layout::Beside,
        keys,
    }
}

pub(crate) fn plain() -> StoreConfig {
    StoreConfig {
        block_len: 260,
        window_len: 96,
        cache_len_max: 500,
        high_water_interval: 3,
        ..StoreConfig::new("CRASH")
    }
}

/// Nothing is cached, blocks end early, and every state is written aside.
pub(crate) fn without_memory(config: StoreConfig) -> StoreConfig {
    StoreConfig { cache_budget: Some(meter::Meter::new(0)), window_len: 31, ..config }
}

/// Whether a power cut has lost an append to a block, and kept a later one. Only an erasure changes the bytes that were synced.
fn has_hole(before: &SimDisk, after: &SimDisk) -> bool {
    let written = BTreeMap::from_iter(before.files());
    let synced = before.after_crash(CrashOutcome::Lost);
    after.files().iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk")).any(|(path, kept)| {
        let synced_len = synced.contents(path).map_or(0, |bytes| bytes.len());
        let pairs = || kept.iter().zip(written.get(path).into_iter().flatten()).skip(synced_len);
        pairs().all(|(kept, written)| kept == written || *kept == 0)
            && pairs().skip_while(|(kept, written)| kept == written).any(|(kept, _)| *kept != 0)
    })
}

/// Crashes at every operation of one run and checks each outcome.
fn crash_everywhere(config: &StoreConfig, cipher: Option<Cipher>, seed: u64, count: &mut CrashCount) {
    let is_lazy = config.durability == Durability::Written;
    let disk = SimDisk::new(seed);
    run(&location(&disk, cipher), config, seed);
    let changes = disk.changes();
    (count.seeds, count.points) = (count.seeds + 1, count.points + changes);
    for crash_at in 1..=changes {
        let disk = SimDisk::new(seed);
        disk.crash_at(crash_at);
        let witness = run(&location(&disk, cipher), config, seed);
        let mixed = (0..3).map(|n| CrashOutcome::Mixed(seed * 1_000_003 + crash_at * 7 + n));
        let reordered = CrashOutcome::Reordered(seed * 1_000_003 + crash_at);
        for outcome in [CrashOutcome::Killed, CrashOutcome::Lost, reordered].into_iter().chain(mixed) {
            let after = disk.after_crash(outcome);
            crate::sync_names(&after, &crate::StorePaths::beside(Path::new("/data"))).expect("the disk works");
            let trace = witness.trace.join("\n");
            let what = format!("{trace}\nseed {seed}, stop at {crash_at} of {changes}, {outcome:?}");
            let mut witness = witness.clone();
            if is_lazy && outcome != CrashOutcome::Killed {
                witness.forget_unsynced();
            }
            if outcome == reordered && !is_lazy {
                assert!(!has_hole(&disk, &after), "{what}: a block has a later write without an earlier one");
            } else {
                witness.allow_for_hole(config, &disk, &after);
            }
            // The comparison takes as long as the rest, so it has every eighth crash.
            if crash_at % 8 == seed % 8 {
                let StoreLocation { dir, keys, .. } = location(&after, cipher);
                assert_eq!(disagreement(&after, &dir, keys.as_ref()), None, "{what}");
            }
            recover(&after, config, cipher, &witness, &what);
            count.outcomes += 1;
        }
    }
}

/// Opens what a crash left, checks it, goes on with it, and opens it again after a clean stop.
pub(crate) fn recover(disk: &SimDisk, config: &StoreConfig, cipher: Option<Cipher>, witness: &Witness, what: &str) {
    let now = Timestamp::from_nanos(1000);
    let open = || FileStore::open(location(disk, cipher), config.clone(), now).expect("every crash point recovers");
    let mut store = open();
    let mut model = witness.check(&mut store, what);
    let message = NewMessage { subject: b"after", headers: b"", payload: b"" };
    let appended = store.append(message, now).expect("the disk works");
    assert!(appended.seq > model.last_seq(), "{what}: sequence {} again", appended.seq);
    store.sync_now().expect("the disk works");
    model.store(appended.seq, Message { subject: "after".to_owned(), ..Message::default() });
    witness.check_equal(&mut store, &model, &format!("{what}, after another message"));
    let after = location(&disk.after_crash(CrashOutcome::Lost), cipher);
    let mut found = FileStore::open(after, config.clone(), now).expect("every crash point recovers");
    witness.check_equal(&mut found, &model, &format!("{what}, after a later power cut"));
    store.stop().expect("the disk works");
    let state = store.state();
    let mut again = open();
    assert_eq!(again.state(), state, "{what}: after a clean stop");
    witness.check_equal(&mut again, &model, &format!("{what}, after a clean stop"));
}

#[test]
fn nothing_promised_is_broken_by_a_crash_at_any_operation() {
    let limits = Limits::default();
    let with = |limits| StoreConfig { limits, ..plain() };
    let cases = [
        (plain(), None, 6),
        (StoreConfig { is_compressed: true, ..plain() }, None, 2),
        (plain(), Some(Cipher::Aes), 1),
        (with(Limits { msgs_max: Some(8), ..limits }), None, 3),
        (with(Limits { msgs_per_subject_max: Some(2), ..limits }), None, 3),
        (StoreConfig { durability: Durability::Written, ..plain() }, None, 6),
    ];
    let mut count = CrashCount::default();
    for (config, cipher, usual) in cases {
        for seed in 0..few_seeds(1, usual) {
            crash_everywhere(&config, cipher, seed, &mut count);
        }
    }
    // The lengths of a block are the first file in our directory, and a power cut interrupts a later purge.
    crash_everywhere(&plain(), None, 39, &mut count);
    // Both slots of the high-water mark are torn after a purge.
    crash_everywhere(&plain(), None, 52, &mut count);
    // The stamps are torn, and the first block is gone without its tombstone.
    crash_everywhere(&StoreConfig { durability: Durability::Written, ..plain() }, None, 63, &mut count);
    // A purge is written to a new block, while the tombstone of a limit ends the block before.
    crash_everywhere(&with(Limits { msgs_max: Some(8), ..limits }), None, 35, &mut count);
    // A hole takes the tombstone of a limit.
    crash_everywhere(&with(Limits { msgs_per_subject_max: Some(2), ..limits }), None, 7, &mut count);
    count.tell("streams", 1400);
}

#[test]
fn nothing_promised_is_broken_by_a_crash_under_a_limit_on_bytes() {
    let config = StoreConfig { limits: Limits { bytes_max: Some(400), ..Limits::default() }, ..plain() };
    let mut count = CrashCount::default();
    for seed in 0..seeds(2) {
        crash_everywhere(&config, None, seed, &mut count);
    }
    count.tell("streams with max_bytes", 100);
}

/// A small message that replaces a large one makes room, so the order of the limits decides what stays. Each crash comes while all
/// messages are durable, and the tombstones of their last round are not.
#[test]
fn a_start_applies_the_limits_on_bytes_and_subjects_in_the_order_of_the_messages() {
    let now = Timestamp::from_nanos(1);
    for seed in 0..seeds(30) {
        let (disk, mut rng) = (SimDisk::new(seed), Rng::seeded(seed));
        let max = 1 + seed % 2;
        let limits = Limits { bytes_max: Some(200 * max), msgs_per_subject_max: Some(max), ..Limits::default() };
        let config = StoreConfig { limits, ..plain() };
        let open = |disk: &SimDisk| FileStore::open(location(disk, None), config.clone(), now).expect("it opens");
        let mut store = open(&disk);
        let mut witness = Witness::default();
        for round in 0..12 {
            for _ in 0..=rng.below(8) {
                append(&mut store, &mut witness, &mut rng, now).expect("the disk works");
            }
            store.sync_now().expect("the disk works");
            if round == 0 {
                // It syncs the high-water mark, by which a start knows that the stream is ours.
                store.checkpoint().expect("the disk works");
            }
            if rng.below(2) == 0 {
                store.flush().expect("the disk works");
            }
            let mut model = Model::new(model_config(limits));
            witness.requests.stored().for_each(|(seq, message, _)| model.store(seq, message.clone()));
            let expected = BTreeSet::from_iter(model.messages().keys().copied());
            let torn = [CrashOutcome::Reordered, CrashOutcome::Mixed].map(|outcome| outcome(rng.next_u64()));
            for outcome in [CrashOutcome::Killed, CrashOutcome::Lost].into_iter().chain(torn) {
                let found = live_seqs(&open(&disk.after_crash(outcome)));
                // With a hole in a block or a torn mark, the start cannot know the order, and must keep the messages in doubt.
                let is_right = if torn.contains(&outcome) { found.is_superset(&expected) } else { found == expected };
                assert!(is_right, "seed {seed}, round {round}, {outcome:?}: {found:?}, not {expected:?}");
            }
        }
    }
}

#[test]
fn an_expired_message_does_not_push_out_an_older_one_that_lives_for_ever() {
    let at = |seconds: i64| Timestamp::from_nanos(seconds * 1_000_000_000);
    let aging = Limits { age_max: Some(Duration::from_secs(10)), ..Limits::default() };
    for limits in [Limits { msgs_max: Some(2), ..aging }, Limits { msgs_per_subject_max: Some(2), ..aging }] {
        let disk = SimDisk::new(1);
        let config = StoreConfig { limits, allows_ttl: true, ..plain() };
        let mut store = FileStore::open(location(&disk, None), config.clone(), at(0)).expect("it opens");
        let never: &[u8] = b"NATS/1.0\r\nNats-TTL: never\r\n\r\n";
        for (headers, now) in [(never, at(1)), (b"", at(2)), (b"", at(20))] {
            store.expire(now).expect("the disk works");
            store.append(NewMessage { subject: b"a", headers, payload: b"" }, now).expect("there is space");
            store.sync_now().expect("the disk works");
        }
        assert_eq!(live_seqs(&store), BTreeSet::from([1, 3]));
        let store = FileStore::open(location(&disk.after_crash(CrashOutcome::Lost), None), config, at(21));
        assert_eq!(live_seqs(&store.expect("it opens")), BTreeSet::from([1, 3]), "{limits:?}");
    }
}

#[test]
fn a_damaged_tombstone_of_a_replaced_message_pushes_no_other_message_out() {
    let (disk, now) = (SimDisk::new(1), Timestamp::from_nanos(1));
    let limits = Limits { bytes_max: Some(400), msgs_per_subject_max: Some(1), ..Limits::default() };
    let config = StoreConfig { limits, block_len: 5000, ..plain() };
    let mut store = FileStore::open(location(&disk, None), config.clone(), now).expect("it opens");
    for (subject, len) in [(b"a", 9), (b"b", 269), (b"b", 9), (b"c", 169), (b"b", 9)] {
        store.append(NewMessage { subject, headers: b"", payload: &vec![7; len] }, now).expect("there is space");
        store.sync_now().expect("the disk works");
    }
    store.flush().expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Killed);
    // The tombstone of message 2 follows three records of 380 bytes in all.
    assert!(after.flip(&location(&disk, None).dir.join("msgs/1.blk"), 380 + 25, 1));
    let store = FileStore::open(location(&after, None), config, now).expect("it opens");
    assert_eq!((live_seqs(&store), store.lost().removed_surplus), (BTreeSet::from([1, 4, 5]), 1));
}

#[test]
fn nothing_promised_is_broken_by_a_crash_without_memory() {
    let limits = Limits { msgs_per_subject_max: Some(3), ..Limits::default() };
    let config = without_memory(StoreConfig { limits, ..plain() });
    let mut count = CrashCount::default();
    // In seed 9, a power cut keeps the stamps of a new state, and the old state. In seed 4, a deletion is written to a new block,
    // while the tombstone of a limit ends the block before.
    for seed in (0..few_seeds(0, 2)).chain([4, 9]) {
        crash_everywhere(&config, None, seed, &mut count);
    }
    count.tell("streams without memory", 300);
}

/// Each sync replaces all messages, and no maintenance runs.
#[test]
fn a_deletion_leaves_no_blocks_behind_in_a_busy_stream_with_a_limit_on_bytes() {
    let (disk, now) = (SimDisk::new(1), Timestamp::from_nanos(1));
    let config = StoreConfig { limits: Limits { bytes_max: Some(900), ..Limits::default() }, ..plain() };
    let mut store = FileStore::open(location(&disk, None), config, now).expect("it opens");
    let mut files = Vec::new();
    for round in 0..40 {
        for _ in 0..40 {
            store.append(NewMessage { subject: b"a", headers: b"", payload: &[7; 30] }, now).expect("there is space");
        }
        store.sync_now().expect("the disk works");
        files.push(disk.files().iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk")).count());
        if round == 5 {
            store.remove(store.state().first_seq, Removal::Tombstone).expect("the disk works").expect("it was there");
        }
    }
    assert!(files[39] <= files[5] + 1, "{files:?}");
    assert_eq!(store.state().msgs, 14);
}

#[test]
fn a_full_disk_refuses_messages_and_lets_removals_through_until_there_is_space() {
    for seed in 0..20 {
        let disk = SimDisk::new(seed);
        let (mut rng, mut witness) = (Rng::seeded(seed), Witness::default());
        let mut store = FileStore::open(location(&disk, None), plain(), Timestamp::EPOCH).expect("opens");
        let now = Timestamp::from_nanos(1);
        for _ in 0..10 {
            append(&mut store, &mut witness, &mut rng, now).expect("there is space");
        }
        sync(&mut store, &mut witness).expect("there is space");
        let used: usize = disk.files().iter().map(|(_, bytes)| bytes.len()).sum();
        disk.set_capacity(Some(used as u64 + rng.below(30)));
        let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 40] };
        let outcome = store.append(message, now).and_then(|_| store.start_sync());
        assert!(outcome.expect_err("there is no space").is_disk_full(), "seed {seed}");
        assert_eq!(store.state().msgs, 10);
        let seq = pick(&mut rng, &witness.live(Limits::default())).expect("ten are there");
        witness.begin_removal(&[seq]);
        let position = store.remove(seq, Removal::Tombstone).expect("removals go on").expect("it was there");
        assert_eq!(store.load_seq(seq).expect("readable"), None);
        assert_eq!(store.state().msgs, 9);
        assert!(store.load_next(&[], 1).expect("reads go on").is_some());
        let _ = store.start_sync();
        assert!(store.durable() < position);
        disk.heal();
        append(&mut store, &mut witness, &mut rng, now).expect("there is space again");
        witness.requests.end_removal(vec![seq], position);
        sync(&mut store, &mut witness).expect("there is space again");
        assert!(store.durable() >= position);
        witness.check(&mut store, "after there was space");
        drop(store);
        let after = disk.after_crash(CrashOutcome::Lost);
        recover(&after, &plain(), None, &witness, &format!("seed {seed}"));
    }
}

/// What an operator does on a full disk: messages are refused, one is erased, many are purged, and publishing goes on.
#[test]
fn a_full_disk_is_got_out_of_by_removing_and_costs_no_sequence() {
    let (disk, config) = (SimDisk::new(1), StoreConfig { block_len: 1000, ..plain() });
    let mut store = FileStore::open(location(&disk, None), config.clone(), Timestamp::EPOCH).expect("opens");
    let now = Timestamp::from_nanos(1);
    let message = NewMessage { subject: b"a", headers: b"", payload: &[7; 300] };
    for _ in 0..30 {
        store.append(message, now).expect("there is space");
    }
    store.sync_now().expect("there is space");
    let used: usize = disk.files().iter().map(|(_, bytes)| bytes.len()).sum();
    disk.set_capacity(Some(used as u64 + 100));
    for _ in 0..20 {
        let outcome = store.append(message, now).and_then(|_| store.start_sync());
        assert!(outcome.expect_err("there is no space").is_disk_full());
        assert_eq!(store.state().last_seq, 30);
    }
    store.flush().expect("there is nothing to write");
    assert!(store.obstacle().is_some());
    store.remove(5, Removal::Erase).expect("its tombstone fits").expect("it was there");
    store.purge(&Purge::Below(20)).expect("it frees space");
    store.sync_now().expect("there is space");
    assert_eq!(store.append(message, now).expect("there is space again").seq, 31);
    store.sync_now().expect("there is space again");
    assert_eq!(store.obstacle(), None);
    drop(store);
    let mut store = FileStore::open(location(&disk, None), config, now).expect("opens");
    let state = store.state();
    assert_eq!((state.msgs, state.first_seq, state.last_seq), (12, 20, 31));
    assert!(store.lost().seqs.is_empty() && store.lost().places.is_empty(), "{:?}", store.lost());
    assert_eq!(store.load_seq(31).expect("readable").expect("it is there").payload, message.payload);
}

/// Blocks of four messages. The groups are neighbours, messages around a live one, a whole block, and the end of the stream.
#[test]
fn erasures_that_share_their_syncs_break_no_promise_at_any_operation() {
    const GROUPS: [&[u64]; 4] = [&[15, 14], &[3, 1, 2], &[8, 6], &[9, 10, 11, 12]];
    let payload = |seq: u64| vec![seq as u8; 30];
    let run = |location: StoreLocation, config: &StoreConfig, witness: &mut Witness| -> Result<()> {
        let now = Timestamp::from_nanos(1);
        let mut store = FileStore::open(location, config.clone(), now)?;
        for payload in (1..=15).map(payload) {
            let appended = store.append(NewMessage { subject: b"a", headers: b"", payload: &payload }, now)?;
            let message = Message { subject: "a".to_owned(), payload, ..Message::default() };
            witness.requests.store(appended.seq, message, appended.position);
        }
        sync(&mut store, witness)?;
        while store.maintain(now)? {}
        store.checkpoint()?;
        assert!(store.can_erase_together(1, 4) && !store.can_erase_together(4, 5));
        for seqs in GROUPS {
            witness.begin_removal(seqs);
            let position = store.erase_together(seqs)?.expect("they were there");
            witness.requests.end_removal(seqs.to_vec(), position);
            witness.note(&store);
        }
        sync(&mut store, witness)
    };
    for (is_compressed, cipher) in [(false, None), (true, None), (false, Some(Cipher::Aes))] {
        let config = StoreConfig { is_compressed, ..plain() };
        let whole = SimDisk::new(1);
        run(location(&whole, cipher), &config, &mut Witness::default()).expect("the disk works");
        for (path, bytes) in whole.after_crash(CrashOutcome::Lost).files() {
            for secret in GROUPS.concat().into_iter().map(payload) {
                assert!(!bytes.windows(secret.len()).any(|window| window == secret), "{secret:?} is in {path:?}");
            }
        }
        for crash_at in 1..=whole.changes() + 1 {
            let disk = SimDisk::new(1);
            disk.crash_at(crash_at);
            let mut witness = Witness::default();
            let _ = run(location(&disk, cipher), &config, &mut witness);
            if witness.doomed.is_empty() {
                continue;
            }
            let mixed = (0..test_size::size(2, 6, 6)).map(|n| CrashOutcome::Mixed(crash_at * 7 + n));
            for outcome in [CrashOutcome::Killed, CrashOutcome::Lost].into_iter().chain(mixed) {
                let after = disk.after_crash(outcome);
                crate::sync_names(&after, &crate::StorePaths::beside(Path::new("/data"))).expect("the disk works");
                let what = format!("compressed {is_compressed}, {cipher:?}, stop at {crash_at}, {outcome:?}");
                recover(&after, &config, cipher, &witness, &what);
            }
        }
    }
}

#[test]
fn erasures_that_empty_a_block_overwrite_it_before_its_last_message_goes() {
    let (disk, now) = (SimDisk::new(1), Timestamp::from_nanos(1));
    let mut store = FileStore::open(location(&disk, None), plain(), now).expect("it opens");
    for byte in 1..=6 {
        store.append(NewMessage { subject: b"a", headers: b"", payload: &[byte; 30] }, now).expect("there is space");
    }
    store.sync_now().expect("the disk works");
    assert!(!store.can_erase_together(4, 5));
    store.erase_together(&[1, 2, 3, 4]).expect("the disk works").expect("they were there");
    for (path, bytes) in disk.after_crash(CrashOutcome::Lost).files() {
        for byte in 1..=3_u8 {
            assert!(!bytes.windows(30).any(|window| window == [byte; 30]), "{byte} is in {path:?}");
        }
    }
}

#[test]
fn a_failed_sync_or_write_poisons_the_store_and_breaks_no_promise() {
    for operation in [Operation::Sync, Operation::Write, Operation::SyncDir] {
        for skip in 0..40 {
            let disk = SimDisk::new(skip);
            let fault = Fault { operation, path_part: String::new(), skip, times: 1, kind: FaultKind::Device };
            disk.add_fault(fault);
            let (mut rng, mut witness) = (Rng::seeded(skip), Witness::default());
            let Ok(mut store) = FileStore::open(location(&disk, None), plain(), Timestamp::EPOCH) else { continue };
            let now = Timestamp::from_nanos(1);
            let failed = (0..30).any(|_| {
                append(&mut store, &mut witness, &mut rng, now).is_err() || sync(&mut store, &mut witness).is_err()
            });
            if failed {
                disk.heal();
                let message = NewMessage { subject: b"a", headers: b"", payload: b"" };
                assert!(store.append(message, now).is_err(), "{operation} {skip}: nothing is accepted after a failure");
                for seq in witness.promised() {
                    assert!(store.load_seq(seq).expect("readable").is_some(), "{operation} {skip}: {seq}");
                }
            }
            drop(store);
            let what = format!("{operation} {skip}");
            recover(&disk.after_crash(CrashOutcome::Lost), &plain(), None, &witness, &what);
        }
    }
}
