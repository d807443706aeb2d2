//! Order by key: when a leader redelivers, which key is next, and how much is read for each message.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Rng, Timestamp};
use disk::SimDisk;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::PurgeRequest;
use jetstream_api::switches::ORDER_BY_KEY;
use jetstream_api::{AckPolicy, ConsumerConfig, Nanos, RetentionPolicy};
use jetstream_replica::LeaderStore;
use store::{ConsumerStore, Durability, FileStore, MemoryConsumerStore, Removal, StoreConfig, StoreDirectory};

use super::Bench;
use crate::consumer::{LIST_BYTES_MAX, SEARCHES};
use crate::instant_log::as_leader;
use crate::{ConsumerParts, Input, InputKind, Outputs, Stream, StreamContext, consumer_store_config};

/// What a worker receives.
#[derive(Debug, PartialEq, Eq)]
enum Received {
    Message { subject: String, seq: u64, count: u64, reply: String },
    Status(String),
}

/// Acts, and runs one turn of deliveries. A leader commits nothing.
fn turn(bench: &mut Bench, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> Vec<Received> {
    let mut outputs = Outputs::default();
    let context =
        &mut StreamContext { now: bench.now, outputs: &mut outputs, rng: &mut bench.rng, environment: &bench.account };
    act(&mut bench.stream, context);
    while let Some(request) = bench.stream.start_sync(context) {
        bench.stream.handle_synced(request.run(), context);
    }
    assert!(bench.stream.start_consumer_syncs(context).is_empty());
    let _ = bench.stream.deliver(256, context);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let received = outputs.iter().filter(|sent| sent.to == b"worker").map(|sent| {
        let (subject, reply) = (text(sent.subject), text(sent.reply));
        match AckSubject::parse(&reply).map(|ack| (ack.stream_seq, ack.delivered)) {
            Some((seq, count)) => Received::Message { subject, seq, count, reply },
            None => Received::Status(text(sent.headers()).split_whitespace().skip(1).collect::<Vec<_>>().join(" ")),
        }
    });
    received.collect()
}

fn commit(bench: &mut Bench) -> Vec<Received> {
    let mut log = bench.log.take().expect("a leader");
    let received = turn(bench, |stream, context| log.settle(stream, context));
    bench.log = Some(log);
    received
}

fn send(kind: InputKind, subject: &str, payload: &[u8], stream: &mut Stream, context: &mut StreamContext<'_>) {
    let reply = if kind == InputKind::Pull { &b"worker"[..] } else { b"" };
    stream.handle(&Input { kind, subject: subject.as_bytes(), reply, headers: b"", payload }, context);
}

fn pull(bench: &mut Bench, request: &str) -> Vec<Received> {
    let subject = "$JS.API.CONSUMER.MSG.NEXT.S.C";
    turn(bench, |stream, context| send(InputKind::Pull, subject, request.as_bytes(), stream, context))
}

fn answer(bench: &mut Bench, messages: &[Received], body: &[u8]) -> Vec<Received> {
    turn(bench, |stream, context| {
        for message in messages {
            let Received::Message { reply, .. } = message else { panic!("{message:?}") };
            send(InputKind::Ack, reply, body, stream, context);
        }
    })
}

fn wait(bench: &mut Bench, seconds: u64) -> Vec<Received> {
    let span = Duration::from_secs(seconds);
    (bench.now.wall, bench.now.mono) = (bench.now.wall + span, bench.now.mono + span);
    turn(bench, |stream, context| _ = stream.handle_timer(context).expect("memory doesn't fail"))
}

fn publish(bench: &mut Bench, subjects: impl IntoIterator<Item = String>, payload_len: usize) {
    let (subjects, payload) = (subjects.into_iter().collect::<Vec<_>>(), vec![b'x'; payload_len]);
    for subjects in subjects.chunks(100) {
        turn(bench, |stream, context| {
            subjects.iter().for_each(|subject| send(InputKind::Publish, subject, &payload, stream, context));
        });
    }
}

/// Creates the consumer, or opens it again with nothing but its stored state.
fn open_consumer(bench: &mut Bench, order_by: &str) {
    let config = ConsumerConfig {
        name: "C".to_owned(),
        durable_name: "C".to_owned(),
        ack_policy: AckPolicy::Explicit,
        ack_wait: Nanos::from_secs(30),
        max_deliver: -1,
        max_ack_pending: 1000,
        max_waiting: 512,
        metadata: BTreeMap::from([(ORDER_BY_KEY.to_owned(), order_by.to_owned())]),
        ..ConsumerConfig::default()
    };
    let (rules, created) = (consumer_store_config(&config, Durability::Synced), bench.now.wall);
    let state = bench.stream.consumer("C").map(|consumer| consumer.store_state().clone());
    let store: Box<dyn ConsumerStore> = match (bench.stream.store_as_mut::<LeaderStore>(), state) {
        (Some(leader), _) => leader.put_consumer(config.clone(), created).1.store,
        (None, Some(state)) => Box::new(MemoryConsumerStore::with_state(rules, state, true)),
        (None, None) => Box::new(MemoryConsumerStore::new(rules)),
    };
    let parts = ConsumerParts { config, created, store };
    turn(bench, |stream, context| stream.add_consumer(parts, context).expect("memory doesn't fail"));
}

/// The sequence and count of each message, and the text of each status.
fn shown(received: &[Received]) -> Vec<String> {
    let show = |received: &Received| match received {
        Received::Message { seq, count, .. } => format!("{seq}x{count}"),
        Received::Status(text) => text.clone(),
    };
    received.iter().map(show).collect()
}

/// A leader that has delivered message 1, and not yet message 2, which has another key.
fn leader_with_a_delivery() -> (Bench, Vec<Received>) {
    let mut bench = as_leader(|| Bench::new(|_| {}));
    open_consumer(&mut bench, "subject");
    publish(&mut bench, ["s.a".to_owned(), "s.b".to_owned()], 0);
    commit(&mut bench);
    let first = pull(&mut bench, "1");
    assert_eq!(shown(&first), ["1x1"], "a first delivery waits for no commit");
    commit(&mut bench);
    (bench, first)
}

#[test]
fn a_redelivery_waits_for_its_commit_and_so_does_what_follows_it() {
    let (mut bench, first) = leader_with_a_delivery();
    assert_eq!(answer(&mut bench, &first, b"-NAK"), []);
    assert_eq!(pull(&mut bench, r#"{"batch":5,"no_wait":true}"#), []);
    assert_eq!(shown(&commit(&mut bench)), ["1x2", "2x1", "404 No Messages"]);

    assert_eq!(wait(&mut bench, 31), []);
    assert_eq!(pull(&mut bench, r#"{"batch":5,"expires":1000000000}"#), []);
    assert_eq!(wait(&mut bench, 2), []);
    let timeout = "408 Request Timeout Nats-Pending-Messages: 3 Nats-Pending-Bytes: 0";
    assert_eq!(shown(&commit(&mut bench)), ["1x3", "2x2", timeout]);
}

#[test]
fn a_leader_that_is_cut_off_redelivers_nothing_and_ends_the_request() {
    for batch in [1, 5] {
        let (mut bench, _) = leader_with_a_delivery();
        assert_eq!(wait(&mut bench, 31), []);
        assert_eq!(pull(&mut bench, &batch.to_string()), []);
        let ended = format!("409 Leadership Change Nats-Pending-Messages: {batch} Nats-Pending-Bytes: 0");
        assert_eq!(shown(&turn(&mut bench, |stream, context| drop(stream.resign(context)))), [ended]);
    }
}

#[test]
fn a_single_server_redelivers_at_once() {
    let mut bench = Bench::new(|_| {});
    open_consumer(&mut bench, "subject");
    publish(&mut bench, ["s.a".to_owned()], 0);
    let first = pull(&mut bench, "2");
    assert_eq!(shown(&answer(&mut bench, &first, b"-NAK")), ["1x2"]);
}

#[test]
fn keys_with_a_backlog_do_not_delay_a_quiet_one() {
    for (order_by, workers) in [("subject", 1), ("subject", 4), ("2", 4)] {
        let mut bench = Bench::new(|_| {});
        open_consumer(&mut bench, order_by);
        let busy = (0..20_000).map(|number| format!("s.busy{}", number % 8));
        publish(&mut bench, busy.chain(vec!["s.quiet".to_owned(); 3]), 0);
        let (mut at_work, mut quiet) = (VecDeque::new(), 0);
        for _ in 0..100 {
            let received = pull(&mut bench, "1");
            quiet += u64::from(matches!(&received[..], [Received::Message { subject, .. }] if subject == "s.quiet"));
            at_work.push_back(received);
            if at_work.len() == workers {
                answer(&mut bench, &at_work.pop_front().expect("it is full"), b"+ACK");
            }
        }
        assert_eq!(quiet, 3, "{workers} workers, ordered by {order_by}");
    }
}

#[test]
fn a_key_continues_after_many_of_its_messages_were_removed() {
    let mut bench = Bench::new(|_| {});
    open_consumer(&mut bench, "2");
    publish(&mut bench, vec!["s.a.x".to_owned(); 6000], 0);
    let first = pull(&mut bench, "2");
    turn(&mut bench, |stream, _| {
        (2..5990).for_each(|seq| _ = stream.store.remove(seq, Removal::Tombstone).expect("it is there"));
    });
    assert_eq!(shown(&answer(&mut bench, &first, b"+ACK")), ["5990x1"]);
}

/// Returns one of 255 keys. The share of each is about inverse to its number.
fn skewed_key(rng: &mut Rng) -> u64 {
    let lowest = 1 << rng.below(8);
    lowest + rng.below(lowest)
}

/// The messages are so large that scans and passes take many turns, and everything else happens in the middle of them.
#[test]
fn no_message_is_skipped_while_lists_are_continued() {
    for seed in test_size::seeds(3, 60, 600) {
        LIST_BYTES_MAX.set([0, 640, 1 << 20][seed as usize % 3]);
        let (mut bench, mut rng, searches_before) = (Bench::new(|_| {}), Rng::seeded(seed), SEARCHES.get());
        let mut waiting: BTreeMap<String, BTreeSet<u64>> = BTreeMap::new();
        let mut at_work = Vec::new();
        open_consumer(&mut bench, "2");
        for round in 0..3000 {
            let (key, last_seq) = (format!("s.{}", skewed_key(&mut rng)), bench.stream.last_seq());
            let mut received = Vec::new();
            match if round < 1000 { rng.below(100) } else { 100 } {
                choice if choice < 10 || round == 0 => {
                    let count = if round == 0 { 1500 } else { 10 };
                    let subjects: Vec<_> = (0..count).map(|_| format!("s.{}", skewed_key(&mut rng))).collect();
                    for (subject, seq) in subjects.iter().zip(last_seq + 1..) {
                        waiting.entry(subject.clone()).or_default().insert(seq);
                    }
                    publish(&mut bench, subjects, 16 << 10);
                }
                10..13 => open_consumer(&mut bench, "2"),
                13 => {
                    let seq = 2 + rng.below(last_seq);
                    waiting.entry(key.clone()).or_default().retain(|waits| *waits >= seq);
                    let request = PurgeRequest { filter: key, seq, ..PurgeRequest::default() };
                    turn(&mut bench, |stream, context| _ = stream.purge(&request, context).expect("it may"));
                }
                14..30 => {
                    let seqs = waiting.entry(key).or_default();
                    let seq = seqs.iter().nth(rng.below(3) as usize).copied().unwrap_or(0);
                    seqs.remove(&seq);
                    turn(&mut bench, |stream, _| _ = stream.store.remove(seq, Removal::Tombstone).expect("memory"));
                }
                30..60 => _ = answer(&mut bench, &std::mem::take(&mut at_work), b"+ACK"),
                _ => {
                    if round >= 1000 {
                        answer(&mut bench, &std::mem::take(&mut at_work), b"+ACK");
                    }
                    // It ends with the next turn, so that only this one delivers.
                    received = pull(&mut bench, r#"{"batch":5,"expires":1}"#);
                    bench.now.mono = bench.now.mono + Duration::from_nanos(1);
                }
            }
            for message in received {
                let Received::Message { subject, seq, .. } = &message else { continue };
                assert_eq!(waiting.get_mut(subject).and_then(BTreeSet::pop_first), Some(*seq), "seed {seed}");
                at_work.push(message);
            }
        }
        assert!(waiting.values().all(BTreeSet::is_empty), "seed {seed} leaves {waiting:?}");
        assert!(SEARCHES.get() > searches_before, "seed {seed} never searches");
    }
}

const BLOCK_LEN: usize = 32_000;
const CACHE_LEN: usize = 4 * BLOCK_LEN;
const PAYLOAD_LEN: usize = 400;
/// About the length of a record.
const RECORD_LEN: u64 = 440;
/// What the store reads for a message whose block is not cached.
const PART_LEN: u64 = 4096;

/// How the messages are spread over the keys.
#[derive(Clone, Copy, Debug)]
enum Keys {
    /// Twenty keys, one after the other.
    InSequence,
    /// Ten pairs of keys, one after the other.
    InPairs,
    Even,
    Skewed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Setting {
    Plain,
    WorkQueue,
    /// The consumer is opened again after its scan, without its lists.
    Reopened,
    /// The lists have room for an eighth of the messages.
    ShortLists,
}

/// Works through a stream of `caches` times the cache. Returns the bytes read for each message, and the searches for 1,000.
fn work_through(keys: Keys, setting: Setting, caches: u64) -> (u64, u64) {
    let (disk, mut rng, total) = (SimDisk::new(1), Rng::seeded(1), caches * CACHE_LEN as u64 / RECORD_LEN);
    LIST_BYTES_MAX.set(if setting == Setting::ShortLists { total as usize / 4 } else { 1 << 24 });
    let retention = if setting == Setting::WorkQueue { RetentionPolicy::WorkQueue } else { RetentionPolicy::Limits };
    let location = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/"), None).stream_location("A", "S");
    let mut bench = Bench::on(
        |config| config.retention = retention,
        |config| {
            let config =
                StoreConfig { block_len: BLOCK_LEN, window_len: BLOCK_LEN / 2, cache_len_max: CACHE_LEN, ..config };
            Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("there is space"))
        },
    );
    let subjects = (0..total).map(|number| {
        let key = match keys {
            Keys::InSequence => number * 20 / total,
            Keys::InPairs => number * 10 / total * 2 + number % 2,
            Keys::Even => rng.below(100),
            Keys::Skewed => skewed_key(&mut rng),
        };
        format!("s.{key}.{}", number % 7)
    });
    publish(&mut bench, subjects, PAYLOAD_LEN);
    open_consumer(&mut bench, "2");

    let (read_before, searches_before) = (disk.bytes_read(), SEARCHES.get());
    let (mut newest, mut delivered, mut received) = (BTreeMap::new(), 0, Vec::new());
    let mut wanted = 0_usize;
    for round in 0..2 * total {
        if setting == Setting::Reopened && round == 10 {
            open_consumer(&mut bench, "2");
            wanted = received.len();
        }
        if wanted < 20 {
            received.extend(pull(&mut bench, &(20 - wanted).to_string()));
            wanted = 20;
        }
        for message in &received {
            let Received::Message { subject, seq, count: 1, .. } = message else { panic!("{message:?}") };
            let key = subject.split('.').nth(1).map(str::to_owned);
            assert!(newest.insert(key, *seq) < Some(*seq), "{subject} goes back to {seq}");
        }
        delivered += received.len() as u64;
        wanted -= received.len();
        received = answer(&mut bench, &received, b"+ACK");
        if delivered == total {
            return ((disk.bytes_read() - read_before) / total, (SEARCHES.get() - searches_before) * 1000 / total);
        }
    }
    panic!("only {delivered} of {total} messages were delivered");
}

/// Checks that a message costs so many single reads and passes over the stream, however much larger than the cache that is.
fn assert_work(keys: Keys, setting: Setting, single_reads: u64, passes: u64) {
    for caches in [10, 100] {
        let (bytes, searches) = work_through(keys, setting, caches);
        let what =
            format!("{keys:?}, {setting:?}, {caches} caches: {bytes} bytes for each, {searches} searches in 1,000");
        eprintln!("{what}");
        assert!(bytes <= single_reads * PART_LEN + passes * RECORD_LEN && searches <= 5, "{what}");
    }
}

#[test]
fn keys_in_sequence_cost_one_read_for_each_message() {
    assert_work(Keys::InSequence, Setting::Plain, 1, 2);
    assert_work(Keys::InPairs, Setting::Plain, 1, 2);
}

#[test]
fn even_and_skewed_keys_cost_one_read_for_each_message() {
    assert_work(Keys::Even, Setting::Plain, 1, 2);
    assert_work(Keys::Skewed, Setting::Plain, 1, 2);
}

#[test]
fn a_work_queue_removes_messages_without_their_blocks() {
    assert_work(Keys::InPairs, Setting::WorkQueue, 4, 3);
}

#[test]
fn lists_that_are_lost_or_short_cost_a_few_passes() {
    assert_work(Keys::Skewed, Setting::Reopened, 1, 5);
    assert_work(Keys::Even, Setting::ShortLists, 1, 5);
    assert_work(Keys::Skewed, Setting::ShortLists, 1, 20);
}
