//! Random operations on both stores against the model of `tests/support/model`.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Rng, Timestamp};
use disk::SimDisk;
use store_format::SequenceSet;
use store_format::cipher::{Cipher, ServerKey};
use stream_model::{Config, Discard, Message, Model, Outcome, SECOND};

use crate::blocks::Backing;
use crate::fixtures::few_seeds;
use crate::stream_store::StreamStore;
use crate::{
    BlockStore, Durability, Error, FileStore, Filter, Limits, MemoryStore, NewMessage, Purge, Refusal, Removal,
    StoreConfig, StoreKeys, StoreLocation, StoredMessage, SyncRequest,
};

const SUBJECTS: [&str; 6] = ["a", "a.b", "a.c", "a.b.c", "x.b", "x.y.z"];
const FILTERS: [&str; 8] = [">", "a", "a.*", "a.>", "*.b", "x.>", "none", "a.b.c"];
const STEPS: usize = 250;

/// Returns the configuration of the model for the limits of a store.
pub(crate) fn model_config(limits: Limits) -> Config {
    let discard = match (limits.refuses_new, limits.refuses_new_per_subject) {
        (false, _) => Discard::Old,
        (true, false) => Discard::New,
        (true, true) => Discard::NewPerSubject,
    };
    let Limits { msgs_max, bytes_max, msgs_per_subject_max, age_max, .. } = limits;
    let age_max = age_max.map(|age| age.as_nanos() as i64);
    Config { discard, msgs_max, bytes_max, msgs_per_subject_max, age_max, ..Config::default() }
}

fn on_subject(model: &Model, subject: &str) -> Vec<u64> {
    model.subjects().get(subject).into_iter().flatten().copied().collect()
}

fn pick<'a>(rng: &mut Rng, list: &[&'a str]) -> &'a str {
    list[usize::try_from(rng.below(list.len() as u64)).expect("small")]
}

fn sync<B: Backing>(store: &mut BlockStore<B>) {
    while let Some(request) = store.start_sync().expect("the disk works") {
        store.handle_synced(request.run()).expect("the disk works");
    }
}

/// Performs one random change on store and model.
fn change<B: Backing>(store: &mut BlockStore<B>, model: &mut Model, rng: &mut Rng, now: Timestamp) {
    match rng.below(20) {
        0..=10 => append(store, model, rng, now),
        11..=13 => {
            let seq = rng.below(model.last_seq() + 3);
            let how = if rng.below(3) == 0 { Removal::Erase } else { Removal::Tombstone };
            let removed = store.remove(seq, how).expect("the disk works").is_some();
            assert_eq!(removed, model.delete(seq), "remove {seq}");
        }
        14 => purge(store, model, rng),
        15 => {
            let count = rng.below(4);
            store.skip(count, now).expect("the disk works");
            model.set_last_seq(model.last_seq() + count);
        }
        16 => {
            let expired = model.expire(now.nanos());
            let mut found = 0;
            // In steps, as an owner does that has other work too.
            while store.next_deadline().is_some_and(|(due_at, _)| due_at <= now) {
                let step = store.expire_some(now, 2).expect("the disk works");
                assert!((1..=2).contains(&step), "{step}");
                found += step;
            }
            assert_eq!(found, expired);
        }
        17 => store.drop_caches(),
        18 => rarely(store, model, rng),
        _ => {
            maintain_aside(store, model, rng, now);
            while store.maintain(now).expect("the disk works") {}
        }
    }
    sync(store);
}

/// Runs the maintenance sync of a store that waits for no device, while the store changes.
fn maintain_aside<B: Backing>(store: &mut BlockStore<B>, model: &mut Model, rng: &mut Rng, now: Timestamp) {
    let wants_state = rng.below(3) == 0;
    let Some(request) = store.start_maintenance_sync(now, wants_state).expect("the disk works") else { return };
    let is_early = rng.below(2) == 0;
    let (mut outcome, mut request) = (None, Some(request));
    if is_early {
        outcome = request.take().map(SyncRequest::run);
    }
    for _ in 0..rng.below(4) {
        match rng.below(4) {
            0 | 1 => append(store, model, rng, now),
            2 => purge(store, model, rng),
            _ => rarely(store, model, rng),
        }
    }
    if let Some(outcome) = outcome.or_else(|| request.map(SyncRequest::run)) {
        store.handle_synced(outcome).expect("the disk works");
    }
}

/// Operations that are rare in life.
fn rarely<B: Backing>(store: &mut BlockStore<B>, model: &mut Model, rng: &mut Rng) {
    match rng.below(7) {
        4 => {
            let compressed = !store.config().is_compressed && !B::IS_VOLATILE;
            let config = StoreConfig { is_compressed: compressed, ..store.config().clone() };
            store.update_config(config).expect("the disk works");
        }
        5 if rng.below(8) == 0 => {
            store.reset().expect("the disk works");
            model.set_last_seq(0);
            assert_eq!(store.state().last_seq, 0);
        }
        5 => {}
        6 => {
            // The time of a sequence that is cut off may be that of the next one.
            let mut message = StoredMessage::default();
            let found = store.load_seq_into(model.last_seq() + 1, &mut message).expect("the disk works");
            assert!(!found, "there is nothing behind the last one");
        }
        0 => {
            let seq = rng.below(model.last_seq() + 2);
            store.truncate(seq).expect("the disk works");
            model.set_last_seq(model.last_seq().min(seq));
        }
        1 => {
            let deleted: SequenceSet = (0..5).map(|_| rng.below(model.last_seq() + 2)).collect();
            let purged = store.sync_deleted(&deleted).expect("the disk works");
            assert_eq!(purged.msgs, model.delete_all(deleted.iter()));
        }
        2 => {
            store.scrub(500).expect("the disk works");
            assert!(store.lost().misplaced.is_empty());
        }
        _ => _ = store.checkpoint().expect("the disk works"),
    }
}

/// Appends one message, or several that share a sync.
fn append<B: Backing>(store: &mut BlockStore<B>, model: &mut Model, rng: &mut Rng, now: Timestamp) {
    let count = if rng.below(5) == 0 { 1 + rng.below(20) } else { 1 };
    for _ in 0..count {
        let subject = pick(rng, &SUBJECTS);
        let payload = vec![rng.below(256) as u8; usize::try_from(rng.below(60)).expect("small")];
        let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload: &payload };
        let outcome = match store.append(message, now) {
            Ok(appended) => {
                assert_eq!(appended.timestamp, now);
                Outcome::Stored(appended.seq)
            }
            Err(Error::Refused(Refusal::MaxMsgs)) => Outcome::MaxMsgs,
            Err(Error::Refused(Refusal::MaxBytes)) => Outcome::MaxBytes,
            Err(Error::Refused(Refusal::MaxMsgsPerSubject)) => Outcome::MaxMsgsPerSubject,
            Err(error) => panic!("the disk works: {error}"),
        };
        let message = Message { subject: subject.to_owned(), headers: String::new(), payload, time: now.nanos() };
        assert_eq!(outcome, model.publish(message));
    }
    sync(store);
}

fn purge<B: Backing>(store: &mut BlockStore<B>, model: &mut Model, rng: &mut Rng) {
    let pattern = pick(rng, &FILTERS);
    let (filter, matching) = (Filter::new(pattern.as_bytes()), stream_model::Purge::of(pattern));
    let border = rng.below(model.last_seq() + 2);
    let (what, expected) = match rng.below(8) {
        0 => (Purge::All, stream_model::Purge::of(">")),
        1..=3 => (Purge::Below(border), stream_model::Purge::below(border)),
        4 | 5 => {
            let below = Some(border);
            (Purge::Matching { filter, below }, stream_model::Purge { below, ..matching })
        }
        _ => {
            let keep = rng.below(4);
            (Purge::Keeping { filter, keep }, stream_model::Purge { keep, ..matching })
        }
    };
    assert_eq!(store.purge(&what).expect("the disk works").msgs, model.purge(&expected), "{what:?}");
}

/// Asks the store everything that the model can answer.
fn compare<B: Backing>(store: &mut BlockStore<B>, model: &Model, rng: &mut Rng) {
    let live = (1..=model.last_seq()).filter(|seq| store.catalog().is_live(*seq)).collect();
    assert_eq!(model.check(&live), Ok(()));
    let state = store.state();
    assert_eq!(
        (state.msgs, state.bytes, state.last_seq),
        (model.messages().len() as u64, model.bytes(), model.last_seq())
    );
    let first = model.messages().first_key_value().map_or(model.last_seq() + 1, |(seq, _)| *seq);
    assert_eq!(state.first_seq, if model.last_seq() == 0 { 0 } else { first });
    assert_eq!(state.subjects, model.subjects().len() as u64);
    assert!(store.lost().seqs.is_empty() && store.lost().places.is_empty());
    let from = rng.below(model.last_seq() + 2);
    let mut reused = StoredMessage::default();
    for pattern in FILTERS {
        let filters = [Filter::new(pattern.as_bytes())];
        let matching = model.matching(pattern);
        let next = matching.iter().copied().find(|seq| *seq >= from);
        let found = store.load_next(&filters, from).expect("the disk works");
        assert_eq!(found.as_ref().map(|message| message.seq), next, "next {pattern} from {from}");
        if let (Some(message), Some(seq)) = (found, next) {
            let entry = &model.messages()[&seq];
            assert_eq!(
                (message.subject.as_slice(), message.payload),
                (entry.subject.as_bytes(), entry.payload.clone())
            );
            assert_eq!(message.timestamp.nanos(), entry.time);
        }
        let is_found = store.load_next_into(&filters, from, &mut reused).expect("the disk works");
        assert_eq!(is_found.then_some(reused.seq), next, "next {pattern} from {from}, reusing memory");
        if let Some(entry) = next.and_then(|seq| model.messages().get(&seq)) {
            assert_eq!(
                (reused.subject.as_slice(), &reused.payload, reused.timestamp.nanos()),
                (entry.subject.as_bytes(), &entry.payload, entry.time)
            );
        }
        let previous = matching.iter().copied().rev().find(|seq| *seq <= from);
        let found = store.load_previous(&filters, from).expect("the disk works");
        assert_eq!(found.map(|message| message.seq), previous, "previous {pattern} from {from}");
        let count = matching.iter().filter(|seq| **seq >= from).count() as u64;
        assert_eq!(store.count_matches(&filters, from).expect("the disk works"), count, "{pattern} from {from}");
        let totals: u64 = store.subject_totals(&filters[0]).iter().map(|(_, total)| total).sum();
        assert_eq!(totals, matching.len() as u64);
        let states = store.subject_states(&filters).expect("the disk works");
        for found in &states {
            let on_subject = on_subject(model, std::str::from_utf8(&found.subject).expect("UTF-8"));
            let edges = (on_subject.first().copied(), on_subject.last().copied(), on_subject.len() as u64);
            assert_eq!((Some(found.first_seq), Some(found.last_seq), found.msgs), edges);
        }
        let state = store.filtered_state(&filters, from).expect("the disk works");
        assert_eq!((state.msgs, state.first_seq), (count, next.unwrap_or(0)));
        if count > 0 {
            assert_eq!(Some(&state.last_seq), matching.last());
        }
    }
    let many = [Filter::new(b"a.*"), Filter::new(b"x.>")];
    let count = model.matching("a.*").len() + model.matching("x.>").len();
    assert_eq!(store.count_matches(&many, 0).expect("the disk works"), count as u64);
    let mut last_of_each: Vec<u64> = SUBJECTS
        .iter()
        .filter_map(|subject| on_subject(model, subject).into_iter().rfind(|seq| *seq <= from))
        .collect();
    last_of_each.sort_unstable();
    assert_eq!(store.multi_last(&[], from, 10).expect("the disk works"), last_of_each, "up to {from}");
    multi_last(store, model, rng, from);
    let last_since =
        SUBJECTS.iter().filter(|subject| on_subject(model, subject).last().is_some_and(|seq| *seq >= from));
    assert_eq!(store.count_last_per_subject(&[], from).expect("the disk works"), last_since.count() as u64);
    let dead: Vec<u64> =
        (state.first_seq.max(1)..=model.last_seq()).filter(|seq| !model.messages().contains_key(seq)).collect();
    if state.msgs > 0 {
        assert_eq!(store.deleted().iter().collect::<Vec<u64>>(), dead);
    }
    let last_time = model.messages().values().next_back().map_or(0, |entry| entry.time);
    let time = Timestamp::from_nanos(i64::try_from(rng.below(last_time.unsigned_abs() + 2)).expect("small"));
    let at_or_after = model.messages().iter().find(|(_, entry)| entry.time >= time.nanos()).map(|(seq, _)| *seq);
    assert_eq!(store.seq_from_time(time).expect("the disk works"), at_or_after.unwrap_or(model.last_seq() + 1));
}

/// The last message of each subject that one of two filters stands for, and the refusal of more than is wanted.
fn multi_last<B: Backing>(store: &mut BlockStore<B>, model: &Model, rng: &mut Rng, to: u64) {
    let filters = [Filter::new(pick(rng, &FILTERS).as_bytes()), Filter::new(pick(rng, &SUBJECTS).as_bytes())];
    let wanted = SUBJECTS.iter().filter(|subject| filters.iter().any(|filter| filter.matches(subject.as_bytes())));
    let mut expected: Vec<u64> =
        wanted.filter_map(|subject| on_subject(model, subject).into_iter().rfind(|seq| *seq <= to)).collect();
    expected.sort_unstable();
    assert_eq!(store.multi_last(&filters, to, expected.len()).expect("the disk works"), expected, "up to {to}");
    if let Some(fewer) = expected.len().checked_sub(1) {
        let refused = store.multi_last(&filters, to, fewer);
        assert!(matches!(refused, Err(Error::TooManyResults { results_max }) if results_max == fewer), "{refused:?}");
    }
}

fn configs() -> Vec<(&'static str, StoreConfig, Option<Cipher>)> {
    let plain = StoreConfig {
        block_len: 300,
        cache_len_max: 600,
        window_len: 96,
        checkpoint_interval: Some(Duration::from_secs(5)),
        high_water_interval: 7,
        ..StoreConfig::new("MODEL")
    };
    let with = |limits: Limits| StoreConfig { limits, ..plain.clone() };
    let limits = Limits::default();
    vec![
        ("plain", plain.clone(), None),
        ("compressed", StoreConfig { is_compressed: true, ..plain.clone() }, None),
        ("no memory", crate::crash_tests::without_memory(plain.clone()), None),
        ("chacha", plain.clone(), Some(Cipher::ChaCha)),
        ("aes, compressed", StoreConfig { is_compressed: true, ..plain.clone() }, Some(Cipher::Aes)),
        ("messages", with(Limits { msgs_max: Some(20), ..limits }), None),
        ("bytes", with(Limits { bytes_max: Some(900), ..limits }), None),
        ("per subject", with(Limits { msgs_per_subject_max: Some(2), msgs_max: Some(9), ..limits }), None),
        ("refusing", with(Limits { msgs_max: Some(12), bytes_max: Some(800), refuses_new: true, ..limits }), None),
        ("bucket", with(Limits { msgs_per_subject_max: Some(1), ..limits }), None),
        (
            "refusing per subject",
            with(Limits { msgs_per_subject_max: Some(3), refuses_new: true, refuses_new_per_subject: true, ..limits }),
            None,
        ),
        ("lazy", StoreConfig { durability: Durability::Written, ..plain.clone() }, None),
        (
            "lazy, compressed, limited",
            StoreConfig {
                durability: Durability::Written,
                is_compressed: true,
                ..with(Limits { msgs_max: Some(20), age_max: Some(Duration::from_secs(90)), ..limits })
            },
            None,
        ),
        ("age", with(Limits { age_max: Some(Duration::from_secs(30)), ..limits }), None),
    ]
}

fn location(disk: &SimDisk, cipher: Option<Cipher>) -> StoreLocation {
    let keys = cipher.map(|cipher| StoreKeys {
        cipher,
        current: ServerKey::new("a key"),
        previous: None,
        account: "A".to_owned(),
    });
    StoreLocation {
        disk: Arc::new(disk.clone()),
        dir: Path::new("/js/jetstream/A/streams/MODEL").to_owned(),
        layout: crate::Layout::Beside,
        keys,
    }
}

#[test]
fn the_memory_store_does_what_the_model_does() {
    for (what, config, cipher) in configs() {
        if cipher.is_some() || config.is_compressed {
            continue;
        }
        for seed in 0..test_size::size(2, 6, 6) {
            let (mut rng, mut model) = (Rng::seeded(seed), Model::new(model_config(config.limits)));
            let mut store = MemoryStore::new(config.clone());
            let mut msgs_max = 0;
            for step in 0..STEPS {
                let now = Timestamp::from_nanos(i64::try_from(step).expect("small") * SECOND);
                change(&mut store, &mut model, &mut rng, now);
                compare(&mut store, &model, &mut rng);
                msgs_max = msgs_max.max(model.messages().len());
            }
            assert!(msgs_max >= 5, "{what} {seed}");
        }
    }
}

#[test]
fn the_file_store_does_what_the_model_does_and_keeps_it_over_restarts() {
    let mut count = 0;
    for (what, config, cipher) in configs().into_iter().filter(|(what, ..)| test_size::is_chosen(what)) {
        // Ciphers take their time without optimisation.
        let (usual, steps) = if cipher.is_some() { (1, STEPS / 4) } else { (3, STEPS) };
        let chosen = match what {
            // A block becomes empty while an earlier one stays, whose small message would fit under the limit again.
            "bytes" => Some(27),
            // The block after the first message is rewritten without records, and then removed.
            "lazy" => Some(5),
            _ => None,
        };
        for seed in (0..few_seeds(1, usual)).chain(chosen) {
            count += 1;
            let (mut rng, mut model) = (Rng::seeded(seed), Model::new(model_config(config.limits)));
            eprintln!("{what}, seed {seed}");
            let disk = SimDisk::new(seed);
            disk.set_short_transfers(true);
            let open = |now| FileStore::open(location(&disk, cipher), config.clone(), now);
            let mut store = open(Timestamp::EPOCH).expect("opens");
            let mut msgs_max = 0;
            for step in 0..steps {
                let now = Timestamp::from_nanos(i64::try_from(step).expect("small") * SECOND);
                change(&mut store, &mut model, &mut rng, now);
                compare(&mut store, &model, &mut rng);
                if rng.below(10) == 0 {
                    if rng.below(3) > 0 {
                        store.stop().expect("the disk works");
                    }
                    store = open(now).expect("opens");
                    model.expire(now.nanos());
                    compare(&mut store, &model, &mut rng);
                }
                msgs_max = msgs_max.max(model.messages().len());
            }
            assert!(msgs_max >= 5, "{what} {seed}");
        }
    }
    eprintln!("a model: {count} runs of {STEPS} random changes, fewer where there is a cipher");
}

/// Most blocks are out of memory, and are read by their maps, when messages are looked for and taken out.
#[test]
fn a_store_larger_than_its_cache_does_what_the_model_does() {
    let config = StoreConfig { block_len: 6000, window_len: 4000, cache_len_max: 5000, ..StoreConfig::new("MODEL") };
    let limited = Limits { msgs_per_subject_max: Some(90), ..Limits::default() };
    for (seed, limits) in [(0, Limits::default()), (1, limited)] {
        let (mut rng, mut model) = (Rng::seeded(seed), Model::new(model_config(limits)));
        let disk = SimDisk::new(seed);
        let config = StoreConfig { limits, ..config.clone() };
        let open = |now| FileStore::open(location(&disk, None), config.clone(), now);
        let mut store = open(Timestamp::EPOCH).expect("opens");
        for step in 0..200 {
            append(&mut store, &mut model, &mut rng, Timestamp::from_nanos(step * SECOND));
        }
        compare(&mut store, &model, &mut rng);
        for step in 600..800 {
            let now = Timestamp::from_nanos(step * SECOND);
            match rng.below(4) {
                0 => {
                    let (subject, keep) = (pick(&mut rng, &SUBJECTS), 1 + rng.below(80));
                    let filter = Filter::new(subject.as_bytes());
                    store.purge(&Purge::Keeping { filter, keep }).expect("the disk works");
                    model.purge(&stream_model::Purge { keep, ..stream_model::Purge::of(subject) });
                    sync(&mut store);
                }
                1 | 2 => {
                    let seq = 1 + rng.below(model.last_seq());
                    let how = if rng.below(3) == 0 { Removal::Erase } else { Removal::Tombstone };
                    let removed = store.remove(seq, how).expect("the disk works").is_some();
                    assert_eq!(removed, model.delete(seq), "remove {seq}");
                    sync(&mut store);
                }
                _ => append(&mut store, &mut model, &mut rng, now),
            }
            if step % 20 == 0 {
                compare(&mut store, &model, &mut rng);
            }
        }
        let mut store = open(Timestamp::EPOCH).expect("opens after a kill");
        compare(&mut store, &model, &mut rng);
    }
}
