use clock::Rng;
use jetstream_api::StreamConfig;
use store::{MemoryStore, StoreConfig};
use store_format::consumer::{Pending, SequencePair};

use super::*;
use crate::{Applied, EntryId};

const KINDS: u64 = 39;

/// One change of each kind and scope, by number.
fn change<'a>(kind: u64, rng: &mut Rng, bytes: &'a [u8]) -> Change<'a> {
    let mut number = || rng.next_u64() >> rng.below(64);
    let (a, b, time) = (number(), number(), Timestamp::from_nanos(number().cast_signed()));
    let mut text = || &bytes[..usize::try_from(number()).expect("64 bits") % (bytes.len() + 1)];
    let (one, two) = (text(), text());
    let message = NewMessage { subject: b"s.a", headers: one, payload: two };
    let consumer = |change| Change::Consumer(1, change);
    match kind {
        0 => Change::PutConsumer { slot: 1, created: time, name: "C" },
        1 => consumer(ConsumerChange::Config(
            ConsumerStoreConfig {
                max_deliver: Some(a).filter(|max| *max > 0),
                ..ConsumerStoreConfig::new(ACK_POLICIES[usize::try_from(b % 4).expect("small")])
            },
            one,
        )),
        2 => Change::Append { message, place: Some((1, time)) },
        3 => Change::Append { message, place: None },
        4 => Change::MessageId(one),
        5 => Change::Time(time),
        6 => Change::ClearSchedules,
        7 => Change::Schedule(one, Some((a.max(1), time))),
        8 => Change::Schedule(one, None),
        9 => Change::ClearSources,
        10 => Change::Source { name: one, seq: a, identity: two },
        11 => Change::Config(br#"{"name":"S","max_msgs":3,"max_age":5,"duplicate_window":9}"#),
        12 => Change::Remove(a, Removal::Tombstone),
        13 => Change::Remove(a, Removal::Erase),
        14 => Change::Skip { count: a >> 8, time },
        15 => Change::Expire { time, msgs_max: a, last_seq: b },
        16 => Change::RevokeIds(a),
        17 => Change::Purge(Purge::Matching { filter: Filter::new(one), below: None }),
        18 => Change::Purge(Purge::Matching { filter: Filter::new(one), below: Some(a) }),
        19 => Change::Purge(Purge::Keeping { filter: Filter::new(one), keep: a }),
        20 => Change::Purge(Purge::Below(a >> 8)),
        21 => Change::Purge(Purge::All),
        22 => {
            let first = Delivery { consumer_seq: a / 2, stream_seq: b / 2, count: a, at: time };
            consumer(ConsumerChange::Delivered(first, 1 + b % 9))
        }
        23 => consumer(ConsumerChange::Acked { consumer_seq: a, stream_seq: b }),
        24 => consumer(ConsumerChange::Starting(a)),
        25 => consumer(ConsumerChange::StartingRaised(a)),
        26 => consumer(ConsumerChange::Reset(a)),
        27 => consumer(ConsumerChange::RedeliveredRemoved(a)),
        28 => consumer(ConsumerChange::Replaced(Box::new(ConsumerState {
            delivered: SequencePair { consumer_seq: a, stream_seq: b },
            pending: [(b, Pending { consumer_seq: a, delivered_at: time })].into(),
            redelivered: [(b, a)].into(),
            ..ConsumerState::default()
        }))),
        29 => consumer(ConsumerChange::Skipped(a)),
        30 => Change::FastBatch { id: one, reply: two, last: a, stream_seq: b },
        31 => Change::FastBatchEnd(one),
        32 => Change::DropConsumer(a),
        33 => Change::AppendLater(message),
        34 => Change::TimeBack(time),
        35 => Change::MemorySizes,
        36 => Change::Reprieve((a > b).then_some(store::Reprieve {
            first_due: time,
            last_due: time,
            delay: std::time::Duration::from_nanos(a),
        })),
        37 => Change::Releasing(a > b),
        _ => Change::DropConsumer(1),
    }
}

fn entry(seed: u64, bytes: &[u8]) -> StreamEntry<'_> {
    let mut rng = Rng::seeded(seed);
    let changes = (0..KINDS).map(|kind| change(kind, &mut rng, bytes)).collect();
    StreamEntry { is_continued: seed % 3 == 2, time: Timestamp::from_nanos(rng.next_u64().cast_signed()), changes }
}

fn apply(bytes: &[u8]) -> bool {
    let store = Box::new(MemoryStore::new(StoreConfig::new("S")));
    let mut applied = Applied::new(StreamConfig::default(), store).expect("memory");
    applied.apply(EntryId { index: 1, term: 1 }, bytes).is_ok()
}

#[test]
fn entries_come_back() {
    // Long enough for lengths of one, two and three bytes.
    let bytes: Vec<u8> = (0..=255).cycle().take(20_000).collect();
    for seed in 0..300 {
        let entry = entry(seed, &bytes[..[10, 200, 20_000][usize::try_from(seed / 100).expect("small")]]);
        assert_eq!(StreamEntry::decode(&entry.encode()).as_ref(), Ok(&entry), "seed {seed}");
    }
    for len in (120..135).chain(16_378..16_390) {
        let entry =
            StreamEntry { is_continued: false, time: Timestamp::EPOCH, changes: vec![Change::Config(&bytes[..len])] };
        assert_eq!(StreamEntry::decode(&entry.encode()).as_ref(), Ok(&entry), "{len} bytes");
    }
}

#[test]
fn the_bytes_of_level_one_stay() {
    let message = NewMessage { subject: b"a", headers: b"", payload: b"hi" };
    let acked = ConsumerChange::Acked { consumer_seq: 2, stream_seq: 300 };
    let changes = vec![Change::Append { message, place: None }, Change::Consumer(7, acked)];
    let entry = StreamEntry { is_continued: true, time: Timestamp::from_nanos(258), changes };
    assert_eq!(entry.encode(), b"\x01\x01\x02\x01\0\0\0\0\0\0\x01\x05\x01a\0hi\x22\x04\x07\x02\xac\x02");
}

#[test]
fn a_cut_entry_never_has_a_part_of_a_change() {
    let entry = entry(1, &[7; 200]);
    let bytes = entry.encode();
    let mut counts = Vec::new();
    for len in 0..=bytes.len() {
        if let Ok(cut) = StreamEntry::decode(&bytes[..len]) {
            // The level in the first byte is that of the changes that are left.
            assert_eq!(cut.encode()[1..], bytes[1..len]);
            assert!(entry.changes.starts_with(&cut.changes));
            counts.push(cut.changes.len());
        }
    }
    assert!(counts.into_iter().eq(0..=entry.changes.len()));
}

#[test]
fn what_a_newer_version_may_write_is_not_skipped() {
    let with = |level: u8, flags: u8, change: &[u8]| [&[level, flags], [0; 8].as_slice(), change].concat();
    assert!(apply(&with(Level::SUPPORTED.0, 0, &[5, 1, 1])));
    for bytes in [
        with(Level::SUPPORTED.0 + 1, 0, &[]),
        with(Level::SUPPORTED.0, 2, &[]),
        with(Level::SUPPORTED.0, 0, &[31, 1, 1]),
        with(Level::SUPPORTED.0, 0, &[5, 2, 1, 1]),
    ] {
        assert!(!apply(&bytes), "{bytes:?}");
    }
}

#[test]
fn changed_bytes_cause_no_panic() {
    let (mut decoded, mut applied) = (0, 0);
    for seed in 0..6 {
        let bytes = entry(seed, b"s.*.b").encode();
        assert!(apply(&bytes), "seed {seed}");
        for (at, mask) in (0..bytes.len()).flat_map(|at| [(at, 1), (at, 0x40), (at, 0x80), (at, 0xff)]) {
            let mut changed = bytes.clone();
            changed[at] ^= mask;
            if let Ok(entry) = StreamEntry::decode(&changed) {
                assert_eq!(StreamEntry::decode(&entry.encode()).as_ref(), Ok(&entry));
                decoded += 1;
                applied += u32::from(apply(&changed));
            }
        }
    }
    assert!(applied > 1000 && decoded > applied, "{applied} of {decoded}");
}
