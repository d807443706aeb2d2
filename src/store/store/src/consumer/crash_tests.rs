//! Power cuts at every operation of the disk: what was durable is there, and nothing that never was.

use std::path::Path;

use clock::Rng;
use disk::{CrashOutcome, SimDisk};
use store_format::consumer::ConsumerState;
use store_format::consumer_switches::SwitchState;

use super::FileConsumerStore;
use super::tests::{apply, keys, location, maintain, sync};
use crate::fixtures::{CrashCount, few_seeds, seeds};
use crate::{AckPolicy, ConsumerStore, ConsumerStoreConfig, Delivery, Position, StateWrite, StoreKeys, SwitchChange};

const STEPS: u64 = 40;
/// From this seed on, the consumer has order by key and dead letters.
const FIRST_ORDERED_SEED: u64 = 1_000_000;
const META: &[u8] = b"{\"Name\":\"C\"}";

/// Every state that there was, with its position, and how far it was promised.
#[derive(Debug, Default)]
struct Witness {
    states: Vec<(Position, ConsumerState)>,
    durable: Position,
    is_created: bool,
    is_deleted: bool,
}

impl Witness {
    fn note(&mut self, store: &FileConsumerStore) {
        self.durable = store.durable();
        let now = (store.assigned(), told(store.state()));
        match self.states.last_mut() {
            // A refused acknowledgement may change the state by a change of its own.
            Some(last) if last.0 == now.0 => *last = now,
            Some(_) | None => self.states.push(now),
        }
    }

    fn check(&self, state: &ConsumerState, what: &str) {
        let promised = self.states.iter().rposition(|(position, _)| *position <= self.durable).unwrap_or(0);
        let possible = self.states.get(promised..).unwrap_or_default();
        let state = &told(state);
        assert!(possible.iter().any(|(_, known)| known == state), "{what}: {state:?} is none of {possible:?}");
    }
}

/// A state without what `o.dat` has no room for: how often the very message at the floor was delivered.
fn told(state: &ConsumerState) -> ConsumerState {
    let mut told = state.clone();
    told.redelivered.remove(&told.ack_floor.stream_seq);
    told
}

/// Takes the lowest head one step further, or adds one.
fn change_heads(store: &mut FileConsumerStore, rng: &mut Rng) -> crate::Result<Position> {
    let state = store.state();
    let Some(switches) = state.ordered() else {
        let switches = Some(Box::new(SwitchState { is_ordered: true, ..SwitchState::default() }));
        return store.force_update(ConsumerState { switches, ..ConsumerState::default() });
    };
    let (scan, key) = (state.delivered.stream_seq + 1 + rng.below(3), b"key"[..].into());
    let head = switches.heads.keys().next().copied().filter(|_| rng.below(4) > 0).unwrap_or(0);
    if head > 0 && !state.pending.contains_key(&head) {
        let consumer_seq = state.delivered.consumer_seq + 1;
        store.update_delivered(Delivery { consumer_seq, stream_seq: head, count: 1, at: clock::Timestamp::EPOCH })
    } else if head > 0 && rng.below(3) == 0 {
        store.update_switches(SwitchChange::Dying { seq: head, reason: key })
    } else {
        store.update_switches(SwitchChange::Head { scan, ended: head, is_given_up: false, next: scan, key })
    }
}

fn run(disk: &SimDisk, keys: Option<StoreKeys>, config: ConsumerStoreConfig, seed: u64) -> Witness {
    let (mut rng, mut witness) = (Rng::seeded(seed), Witness::default());
    let Ok(mut store) = FileConsumerStore::create(location(disk, keys), config, META) else { return witness };
    witness.is_created = true;
    witness.note(&store);
    let mut writing = None;
    let mut meta = META.to_vec();
    for _ in 0..STEPS {
        let kind = u8::try_from(rng.below(34)).expect("small");
        let outcome = match kind {
            // The consumer is in use while its state is written to another file.
            30..=33 => match writing.take() {
                None => store.start_state_write(None).map(|write| writing = write),
                Some(write) => store.handle_state_written(StateWrite::run_all(&[write]) == [true]),
            },
            20..=25 => sync(&mut store),
            26 => store.flush(),
            27 => store.stop(),
            28 => {
                // The same metadata would not be written.
                meta.insert(1, b' ');
                store.update_config(config, &meta).map(|_| ())
            }
            29 if rng.below(40) == 0 => {
                witness.is_deleted = true;
                store.delete()
            }
            _ if seed >= FIRST_ORDERED_SEED => change_heads(&mut store, &mut rng).map(drop),
            _ => apply(&mut store, kind, 1 + rng.below(40), 1 + rng.below(30), 1 + rng.below(3)),
        };
        witness.note(&store);
        let is_over = witness.is_deleted || disk.is_crashed();
        if is_over || outcome.is_err_and(|error| !matches!(error, crate::Error::ConsumerRefused(_))) {
            break;
        }
    }
    witness
}

fn recover(disk: &SimDisk, keys: Option<StoreKeys>, config: ConsumerStoreConfig, witness: &Witness, what: &str) {
    let opened = FileConsumerStore::open(location(disk, keys.clone()), config);
    if !witness.is_created || witness.is_deleted {
        // Half made or half deleted is none, or all of it.
        if let Ok((store, _)) = opened {
            assert!(witness.is_deleted || store.state() == &ConsumerState::default(), "{what}");
        }
        return;
    }
    let (mut store, _) = opened.unwrap_or_else(|error| panic!("{what}: {error}"));
    witness.check(store.state(), what);
    let next = store.state().delivered.stream_seq + 1;
    store.update_starting(next).expect("healthy");
    sync(&mut store).expect("the disk works");
    let state = store.state().clone();
    drop(store);
    let (mut store, _) = FileConsumerStore::open(location(disk, keys.clone()), config).expect("opens");
    assert_eq!(store.state(), &state, "{what}: after going on");
    store.stop().expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Lost);
    let (store, _) = FileConsumerStore::open(location(&after, keys), config).expect("opens");
    assert_eq!(store.state(), &state, "{what}: after a clean stop");
}

/// Continues after a kill, with new files `o.dat`. A power cut at any later time must take nothing that was confirmed.
fn continue_after_kill(disk: &SimDisk, keys: Option<&StoreKeys>, config: ConsumerStoreConfig, what: &str) {
    // As a server does when it starts.
    disk::sync_tree(disk, Path::new("/"), 0).expect("the disk works");
    let Ok((mut store, _)) = FileConsumerStore::open(location(disk, keys.cloned()), config) else { return };
    let check_durable = |store: &FileConsumerStore, when: &str| {
        let after = disk.after_crash(CrashOutcome::Lost);
        let (found, _) = FileConsumerStore::open(location(&after, keys.cloned()), config).expect("opens");
        assert_eq!(told(found.state()), told(store.state()), "{what}: a power cut {when}");
    };
    // A repeated acknowledgement changes nothing, and is confirmed at once.
    check_durable(&store, "after the start");
    for _ in 0..2 {
        maintain(&mut store, None).expect("the disk works");
        let next = store.state().delivered.stream_seq + 1;
        store.update_starting(next).expect("healthy");
        sync(&mut store).expect("the disk works");
        check_durable(&store, "after the next change");
    }
}

fn crash_everywhere(keys: Option<&StoreKeys>, config: ConsumerStoreConfig, seed: u64, count: &mut CrashCount) {
    let disk = SimDisk::new(seed);
    run(&disk, keys.cloned(), config, seed);
    let changes = disk.changes();
    (count.seeds, count.points) = (count.seeds + 1, count.points + changes);
    for crash_at in 1..=changes {
        let disk = SimDisk::new(seed);
        disk.crash_at(crash_at);
        let witness = run(&disk, keys.cloned(), config, seed);
        let mixed = (0..3).map(|n| CrashOutcome::Mixed(seed * 1_000_003 + crash_at * 7 + n));
        let killed = disk.after_crash(CrashOutcome::Killed);
        continue_after_kill(&killed, keys, config, &format!("seed {seed}, killed at {crash_at} of {changes}"));
        for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain(mixed) {
            let after = disk.after_crash(outcome);
            let what = format!("seed {seed}, stop at {crash_at} of {changes}, {outcome:?}");
            recover(&after, keys.cloned(), config, &witness, &what);
            count.outcomes += 1;
        }
    }
}

#[test]
fn no_promised_change_is_lost_by_a_crash_at_any_operation() {
    let mut count = CrashCount::default();
    // In seed 219, an update of sealed metadata is killed between its second copy and its files.
    // In seed 97, an update follows the first `o.dat`, whose name is not synced.
    for seed in (0..few_seeds(6, 16)).chain([97, 219]) {
        let policy = [AckPolicy::Explicit, AckPolicy::All, AckPolicy::None, AckPolicy::Explicit][seed as usize % 4];
        let max_deliver = (seed % 3 == 0).then_some(2);
        let config = ConsumerStoreConfig { max_deliver, ..ConsumerStoreConfig::new(policy) };
        let keys = (seed % 5 == 4).then(|| keys("k"));
        crash_everywhere(keys.as_ref(), config, seed, &mut count);
    }
    count.tell("consumers", test_size::size(800, 1300, 1300));
}

/// `o.dat` has none of them, so it must never be without a log that fits it.
#[test]
fn no_promised_head_is_lost_by_a_crash_at_any_operation() {
    let (mut count, config) = (CrashCount::default(), ConsumerStoreConfig::new(AckPolicy::Explicit));
    // In seed 10, the only unsynced change is one that `o.dat` does not show.
    for seed in (0..seeds(4)).chain([10]) {
        let keys = (seed % 4 == 3).then(|| keys("k"));
        crash_everywhere(keys.as_ref(), config, FIRST_ORDERED_SEED + seed, &mut count);
    }
    count.tell("consumers with heads", 200);
}

#[test]
fn a_log_that_a_killed_process_has_begun_survives_a_power_cut_after_the_next_sync() {
    let (disk, config) = (SimDisk::new(1), ConsumerStoreConfig::new(AckPolicy::Explicit));
    let deliver = |store: &mut FileConsumerStore, seq| {
        let delivery = Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: clock::Timestamp::EPOCH };
        store.update_delivered(delivery).expect("there is space");
    };
    let mut killed = FileConsumerStore::create(location(&disk, None), config, META).expect("there is space");
    deliver(&mut killed, 1);
    killed.flush().expect("there is space");
    drop(killed);
    let (mut store, _) = FileConsumerStore::open(location(&disk, None), config).expect("it is whole");
    deliver(&mut store, 2);
    sync(&mut store).expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Lost);
    let (store, _) = FileConsumerStore::open(location(&after, None), config).expect("it is whole");
    assert_eq!(store.state().delivered.stream_seq, 2);
}

#[test]
fn a_new_log_does_not_rely_on_a_state_file_whose_name_a_killed_process_has_not_synced() {
    let (disk, config) = (SimDisk::new(1), ConsumerStoreConfig::new(AckPolicy::Explicit));
    let deliver = |store: &mut FileConsumerStore, seq| {
        let delivery = Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: clock::Timestamp::EPOCH };
        store.update_delivered(delivery).expect("there is space");
    };
    let mut killed = FileConsumerStore::create(location(&disk, None), config, META).expect("there is space");
    deliver(&mut killed, 1);
    killed.stop().expect("there is space");
    deliver(&mut killed, 2);
    let write = killed.start_state_write(None).expect("there is space").expect("the state has changed");
    killed.handle_state_written(StateWrite::run_all(&[write]) == [true]).expect("there is space");
    drop(killed);
    // Another configuration begins a new log.
    let config = ConsumerStoreConfig::new(AckPolicy::All);
    let (mut store, _) = FileConsumerStore::open(location(&disk, None), config).expect("it is whole");
    deliver(&mut store, 3);
    sync(&mut store).expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Lost);
    let (store, _) = FileConsumerStore::open(location(&after, None), config).expect("it is whole");
    assert_eq!(store.state().delivered.stream_seq, 3);
}

#[test]
fn a_change_after_a_torn_frame_stays_lost_when_that_frame_is_written_again() {
    let (disk, config) = (SimDisk::new(1), ConsumerStoreConfig::new(AckPolicy::Explicit));
    let deliver = |store: &mut FileConsumerStore, seq| {
        let delivery = Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: clock::Timestamp::EPOCH };
        store.update_delivered(delivery).expect("there is space");
        sync(store).expect("the disk works");
    };
    let path = location(&disk, None).log_path();
    let mut store = FileConsumerStore::create(location(&disk, None), config, META).expect("there is space");
    deliver(&mut store, 1);
    let second_frame = disk.contents(&path).expect("there is a log").len();
    deliver(&mut store, 2);
    deliver(&mut store, 3);
    drop(store);
    let mut bytes = disk.contents(&path).expect("there is a log");
    bytes[second_frame] = 0;
    disk::Disk::replace(&disk, &path, &bytes).expect("there is space");

    let (mut store, _) = FileConsumerStore::open(location(&disk, None), config).expect("it opens");
    assert_eq!(store.state().delivered.stream_seq, 1);
    deliver(&mut store, 2);
    let after = disk.after_crash(CrashOutcome::Lost);
    let (store, _) = FileConsumerStore::open(location(&after, None), config).expect("it opens");
    assert_eq!(store.state().delivered.stream_seq, 2);
}

#[test]
fn a_log_that_is_the_only_copy_of_the_state_stays_until_there_is_another() {
    let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
    let before = SimDisk::new(1);
    let mut store = FileConsumerStore::create(location(&before, None), config, META).expect("there is space");
    store.update_starting(5).expect("healthy");
    store.stop().expect("there is space");
    let floor = store.state().delivered.stream_seq;
    assert!(before.flip(&location(&before, None).dir.join("o.dat"), 0, 0xff));
    for point in 1.. {
        let disk = before.after_crash(CrashOutcome::Kept);
        let (mut store, _) = FileConsumerStore::open(location(&disk, None), config).expect("it has a second copy");
        disk.crash_at(disk.changes() + point);
        store.update_starting(9).expect("healthy");
        let is_done = sync(&mut store).is_ok();
        for outcome in [CrashOutcome::Lost, CrashOutcome::Kept] {
            let opened = FileConsumerStore::open(location(&disk.after_crash(outcome), None), config);
            let (found, _) = opened.unwrap_or_else(|error| panic!("{point} {outcome:?}: {error}"));
            assert!(found.state().delivered.stream_seq >= floor, "{point} {outcome:?}");
        }
        if is_done {
            break;
        }
    }
}

/// Neither the bytes of `meta.inf` nor the name of the first `o.dat` are synced when the update begins.
#[test]
fn an_update_loses_no_state_and_is_durable_with_its_second_copy() {
    const OLD: &[u8] = b"{\"Name\":\"C\",\"max_ack_pending\":1}";
    const NEW: &[u8] = b"{\"Name\":\"C\",\"max_ack_pending\":2}";
    let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
    for point in 1.. {
        let disk = SimDisk::new(1);
        let mut store = FileConsumerStore::create(location(&disk, None), config, META).expect("there is space");
        store.update_config(config, OLD).expect("there is space");
        store.update_starting(5).expect("healthy");
        maintain(&mut store, None).expect("there is space");
        store.update_starting(9).expect("healthy");
        sync(&mut store).expect("the disk works");
        disk.crash_at(disk.changes() + point);
        let is_done = store.update_config(config, NEW).is_ok();
        for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain((0..40).map(CrashOutcome::Mixed)) {
            let after = location(&disk.after_crash(outcome), None);
            let meta = FileConsumerStore::read_meta(&after).expect("the disk works").expect("it is readable");
            assert!(meta == NEW || (meta == OLD && !is_done), "{point} {outcome:?}");
            if is_done {
                after.disk.remove_file(&after.dir.join("o.dat")).expect("it is there");
            }
            let (found, _) = FileConsumerStore::open(after, config).expect("it opens");
            assert_eq!(found.state(), store.state(), "{point} {outcome:?}");
            assert!(!found.is_log_damaged(), "{point} {outcome:?}");
        }
        if is_done {
            break;
        }
    }
}
