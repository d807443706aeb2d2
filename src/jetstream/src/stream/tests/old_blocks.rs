//! What a stream holds does not depend on its cache, on a read that fails for a while, or on a restart.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use disk::{Fault, FaultKind, Operation, SimDisk};
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_api::{ConsumerConfig, DeliverPolicy, Nanos, RetentionPolicy, StreamConfig};
use store::{Durability, FileStore, MemoryConsumerStore, StoreConfig, StoreLocation};

use super::{Bench, Everybody};
use crate::consumer::{ConsumerParts, Delivered, consumer_store_config};
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::outputs::Outputs;
use crate::stream::{Stream, StreamParts, store_config};

const SECOND: Duration = Duration::from_secs(1);

/// A stream in files of `block_len` bytes, with a cache of one of them.
struct Site {
    disk: SimDisk,
    block_len: usize,
    bench: Bench,
}

fn open_store(disk: &SimDisk, block_len: usize, config: StoreConfig, now: clock::Timestamp) -> Box<FileStore> {
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/store/jetstream/A/streams/S"));
    let config = StoreConfig { block_len, cache_len_max: block_len, ..config };
    Box::new(FileStore::open(location, config, now).expect("the disk works"))
}

impl Site {
    fn new(block_len: usize, change: impl FnOnce(&mut StreamConfig)) -> Self {
        let disk = SimDisk::new(1);
        let bench = Bench::on(change, |config| open_store(&disk, block_len, config, clock::Timestamp::EPOCH));
        Self { disk, block_len, bench }
    }

    /// Acts, and completes the round. Returns the reply subject and the payload of what was sent.
    fn act(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> Vec<(String, String)> {
        let Bench { stream, now, rng, .. } = &mut self.bench;
        let mut outputs = Outputs::default();
        let context = &mut StreamContext { now: *now, outputs: &mut outputs, rng, environment: &Everybody(u64::MAX) };
        act(stream, context);
        while stream.deliver(1000, context) == Delivered::More {}
        while let Some(sync) = stream.start_sync(context) {
            stream.handle_synced(sync.run(), context);
        }
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        outputs.iter().map(|message| (text(message.reply), text(message.payload()))).collect()
    }

    /// Publishes messages in one round, each with its subject and a header. Returns the responses.
    fn publish(&mut self, messages: impl IntoIterator<Item = (String, String)>) -> Vec<String> {
        let sent = self.act(|stream, context| {
            for (subject, header) in messages {
                let headers = format!("NATS/1.0\r\n{header}\r\n\r\n");
                let (kind, subject, headers) = (InputKind::Publish, subject.as_bytes(), headers.as_bytes());
                stream.handle(&Input { kind, subject, reply: b"reply", headers, payload: b"value" }, context);
            }
        });
        sent.into_iter().map(|(_, response)| response).collect()
    }

    /// Stores a message on each key, and checks that all are acknowledged.
    fn put(&mut self, keys: impl IntoIterator<Item = u64>) {
        let keys = Vec::from_iter(keys);
        let responses = self.publish(keys.iter().map(|key| (format!("s.{key}"), "A: b".to_owned())));
        assert!(responses.len() == keys.len() && !responses.concat().contains("error"), "{responses:?}");
    }

    fn restart(&mut self, downtime: Duration) {
        self.act(|stream, context| stream.stop(context).expect("the disk works"));
        self.bench.now.wall = self.bench.now.wall + downtime;
        let (config, created) = (self.bench.stream.config().clone(), self.bench.stream.created());
        let now = self.bench.now.wall;
        let store = open_store(&self.disk, self.block_len, store_config(&config, false, Durability::Synced), now);
        let parts = StreamParts { config, created, account: "A".to_owned(), domain: None, store };
        self.bench.stream = Stream::open(parts, now).expect("the disk works");
    }

    fn break_file(&mut self, path_part: &str) {
        self.bench.stream.store.drop_caches();
        let (operation, kind) = (Operation::Open, FaultKind::TooManyFiles);
        self.disk.add_fault(Fault { operation, path_part: path_part.to_owned(), skip: 0, times: u64::MAX, kind });
    }

    /// Lets a second pass, in which the stream must have asked for its timer.
    fn run_timer(&mut self) -> Vec<(String, String)> {
        let Bench { stream, now, .. } = &mut self.bench;
        let (due_at, _) = stream.next_deadline(*now).expect("the work is repeated");
        assert!(due_at <= now.wall + SECOND);
        (now.wall, now.mono) = (now.wall + SECOND, now.mono + SECOND);
        self.act(|stream, context| drop(stream.handle_timer(context).expect("the store has reported the failure")))
    }

    fn add_consumer(&mut self, config: ConsumerConfig) {
        let config = ConsumerConfig {
            name: "c".to_owned(),
            ack_policy: jetstream_api::AckPolicy::Explicit,
            ack_wait: Nanos::from_secs(3600),
            max_deliver: -1,
            max_ack_pending: -1,
            max_waiting: 512,
            ..config
        };
        let store = Box::new(MemoryConsumerStore::new(consumer_store_config(&config, Durability::Synced)));
        let parts = ConsumerParts { created: self.bench.now.wall, config, store };
        self.act(|stream, context| stream.add_consumer(parts, context).expect("its messages can be read"));
    }

    /// Returns the subjects for the acknowledgements.
    fn fetch(&mut self, batch: u64) -> Vec<String> {
        let (subject, request) = (b"$JS.API.CONSUMER.MSG.NEXT.S.c", batch.to_string());
        let pull = Input { kind: InputKind::Pull, subject, reply: b"pull", headers: b"", payload: request.as_bytes() };
        self.act(|stream, context| stream.handle(&pull, context)).into_iter().map(|(reply, _)| reply).collect()
    }

    fn acknowledge(&mut self, subjects: &[String]) {
        self.act(|stream, context| {
            for subject in subjects.iter().map(String::as_bytes) {
                stream
                    .handle(&Input { kind: InputKind::Ack, subject, reply: b"", headers: b"", payload: b"" }, context);
            }
        });
    }

    fn seqs(&self) -> Vec<u64> {
        (1..=self.bench.stream.last_seq()).filter(|seq| self.bench.stream.store.is_stored(*seq)).collect()
    }

    fn faults(&self) -> Vec<String> {
        self.bench.stream.store.lost().faults()
    }
}

#[test]
fn replaced_values_go_although_a_round_is_larger_than_the_cache() {
    for history in [1, 2] {
        let mut site = Site::new(400, |config| config.max_msgs_per_subject = history);
        (0..history).for_each(|_| site.put(0..100));
        // Only after a start does the store have to search for a replaced value.
        site.restart(SECOND);
        site.put((0..100).map(|step| step * 37 % 100));
        assert_eq!(site.seqs(), Vec::from_iter(101..=100 + 100 * history.unsigned_abs()));
    }
}

#[test]
fn limits_leave_the_same_messages_after_a_read_error_as_without_it() {
    for (msgs_max, history) in [(-1, 1), (-1, 2), (30, -1), (30, 1), (45, 2)] {
        let [failing, plain] = [true, false].map(|fails| {
            let mut site =
                Site::new(400, |config| (config.max_msgs, config.max_msgs_per_subject) = (msgs_max, history));
            site.put((0..30).chain(0..15).take(if history == 2 { 45 } else { 30 }));
            site.restart(SECOND);
            if fails {
                site.break_file("/1.blk");
            }
            for round in [vec![0, 1, 0], vec![40, 29], vec![29, 29, 41, 2, 42]] {
                site.put(round);
            }
            if fails {
                assert!(site.faults().concat().contains("cannot remove replaced messages yet"), "{:?}", site.faults());
                site.run_timer();
                site.disk.heal();
                site.run_timer();
            }
            assert_eq!(site.faults(), [""; 0]);
            site.seqs()
        });
        assert_eq!(failing, plain, "{msgs_max} messages, {history} on a subject");
    }
}

/// A bucket with 30 keys, whose first one has a new value while its old one cannot be read.
fn overdue_bucket() -> Site {
    let mut site = Site::new(400, |config| config.max_msgs_per_subject = 1);
    site.put(0..30);
    site.break_file("/1.blk");
    site.put([0]);
    site
}

#[test]
fn a_replaced_value_does_not_return_when_the_new_one_is_deleted() {
    let mut site = overdue_bucket();
    let delete = |site: &mut Site| {
        let mut is_deleted = false;
        let request = MsgDeleteRequest { seq: 31, no_erase: true };
        site.act(|stream, context| is_deleted = stream.delete_message(request, context).is_ok());
        is_deleted
    };
    assert!(!delete(&mut site));
    site.disk.heal();
    assert!(delete(&mut site));
    assert_eq!(site.seqs(), Vec::from_iter(2..=30));
}

#[test]
fn a_list_of_keys_has_no_replaced_value_as_soon_as_that_can_be_read() {
    let mut site = overdue_bucket();
    site.disk.heal();
    site.add_consumer(ConsumerConfig { deliver_policy: DeliverPolicy::LastPerSubject, ..ConsumerConfig::default() });
    assert_eq!(site.fetch(100).len(), 30);
}

#[test]
fn a_purge_of_everything_ends_overdue_removals() {
    let mut site = overdue_bucket();
    site.act(|stream, context| _ = stream.purge(&PurgeRequest::default(), context).expect("it reads no block"));
    site.put([0, 0]);
    assert_eq!((site.seqs(), site.faults().len()), (vec![33], 0));
}

#[test]
fn a_stream_takes_much_while_removals_are_overdue_and_then_rejects_before_it_stores() {
    let mut site = Site::new(8 << 20, |config| config.max_msgs = 10);
    let payload = vec![0; 1 << 20];
    let publish = |site: &mut Site| {
        let input = Input { kind: InputKind::Publish, subject: b"s.a", reply: b"r", headers: b"", payload: &payload };
        !site.act(|stream, context| stream.handle(&input, context))[0].1.contains("error")
    };
    assert!((0..10).all(|_| publish(&mut site)));
    site.break_file("/1.blk");
    let stored = (0..300).filter(|_| publish(&mut site)).count() as u64;
    assert_eq!((stored, site.bench.stream.last_seq()), (256, 10 + stored));
    site.disk.heal();
    assert!(publish(&mut site));
    assert_eq!(site.seqs(), Vec::from_iter(258..=267));
}

#[test]
fn a_rollup_is_acknowledged_when_its_messages_can_be_removed() {
    for (rollup, left) in [("sub", Vec::from_iter(2..=32)), ("all", vec![31, 32])] {
        let mut site = Site::new(400, |config| config.allow_rollup_hdrs = true);
        site.put(0..30);
        site.break_file("/1.blk");
        assert_eq!(site.publish([("s.0".to_owned(), format!("Nats-Rollup: {rollup}"))]), [""; 0]);
        site.put([0]);
        assert_eq!(site.run_timer(), []);
        site.disk.heal();
        assert_eq!(site.run_timer(), [(String::new(), r#"{"stream":"S","seq":31}"#.to_owned())]);
        assert_eq!(site.seqs(), left);
    }
}

#[test]
fn lowered_limits_take_effect_when_the_messages_can_be_read() {
    let mut site = Site::new(400, |_| {});
    site.put(0..30);
    site.break_file("/1.blk");
    let config = StreamConfig { max_msgs: 5, ..site.bench.stream.config().clone() };
    site.act(|stream, context| _ = stream.update(config, context).expect("the removals follow"));
    site.disk.heal();
    site.run_timer();
    assert_eq!(site.seqs(), Vec::from_iter(26..=30));
}

#[test]
fn an_acknowledged_job_goes_when_it_can_be_read() {
    let mut site = Site::new(400, |config| config.retention = RetentionPolicy::WorkQueue);
    site.put(0..30);
    site.add_consumer(ConsumerConfig::default());
    let jobs = site.fetch(30);
    site.break_file("/1.blk");
    site.acknowledge(&jobs[..20]);
    assert_eq!(site.seqs()[0], 1);
    assert!(!site.bench.stream.store.is_releasing());
    // After a change of replicas, the leader knows only what the store has noted.
    site.bench.stream.note_unfinished_releases();
    site.bench.stream.consumers.long_work = None;
    site.bench.stream.resume_releasing();
    site.disk.heal();
    site.run_timer();
    assert_eq!(site.seqs(), Vec::from_iter(21..=30));
    site.run_timer();
    assert!(!site.bench.stream.store.is_releasing());
}

#[test]
fn a_consumer_follows_a_purge_although_a_pending_message_cannot_be_read() {
    let mut site = Site::new(400, |_| {});
    site.put(0..30);
    site.add_consumer(ConsumerConfig::default());
    site.fetch(21);
    site.break_file("/1.blk");
    for key in [20, 25] {
        let request = PurgeRequest { filter: format!("s.{key}"), ..PurgeRequest::default() };
        site.act(|stream, context| _ = stream.purge(&request, context).expect("its block can be read"));
    }
    site.act(|stream, context| {
        let info = stream.with_consumer("c", context, |consumer, upstream, context| consumer.info(upstream, context));
        assert_eq!(info.map(|info| (info.num_ack_pending, info.num_pending)), Some((20, 8)));
    });
}

#[test]
fn an_expiry_that_fails_is_repeated_after_a_pause() {
    let mut site = Site::new(400, |config| config.max_age = Nanos::from_secs(1));
    site.put(0..30);
    site.break_file("/1.blk");
    site.bench.now.wall = site.bench.now.wall + SECOND;
    site.run_timer();
    assert_eq!(site.bench.stream.next_deadline(site.bench.now).map(|(at, _)| at), Some(site.bench.now.wall + SECOND));
    site.disk.heal();
    site.run_timer();
    assert_eq!(site.seqs(), [0; 0]);
}

/// More messages than a start reads for their IDs.
const JOBS: u64 = 10_100;

fn jobs(numbers: Range<u64>, headers: &str) -> impl Iterator<Item = (String, String)> {
    numbers.map(move |number| (format!("s.{}", number % 2), format!("Nats-Msg-Id: job {number} {headers}")))
}

/// A stream with a long duplicate window, whose last message has no ID.
fn backlog(headers: &str, change: impl FnOnce(&mut StreamConfig)) -> Site {
    let mut site = Site::new(100_000, |config| {
        (config.duplicate_window, config.allow_msg_ttl, config.allow_rollup_hdrs) =
            (Nanos::from_secs(3600), true, true);
        change(config);
    });
    site.publish(jobs(0..100, headers).chain(jobs(100..JOBS, "")));
    site.put([2]);
    site
}

fn assert_all_are_duplicates(site: &mut Site, case: &str) {
    let sample = || jobs(0..150, "").chain(jobs(JOBS - 50..JOBS, ""));
    let duplicates = site.publish(sample()).iter().filter(|response| response.contains("duplicate")).count();
    assert_eq!((duplicates, site.bench.stream.message_ids() as u64), (sample().count(), JOBS), "{case}");
}

#[test]
fn ids_count_however_their_messages_leave_after_a_start() {
    let purge = |site: &mut Site, filter: &str| {
        let request = PurgeRequest { filter: filter.to_owned(), ..PurgeRequest::default() };
        site.act(|stream, context| _ = stream.purge(&request, context).expect("the disk works"));
    };
    for case in ["workers", "limit", "rollup", "purge", "purge by subject", "expiry at the start"] {
        let mut site = backlog(if case == "expiry at the start" { "\r\nNats-TTL: 5" } else { "" }, |config| {
            config.retention = if case == "workers" { RetentionPolicy::WorkQueue } else { RetentionPolicy::Limits };
            config.max_msgs = JOBS.cast_signed() + 1;
        });
        site.restart(10 * SECOND);
        match case {
            "workers" => {
                site.add_consumer(ConsumerConfig::default());
                let jobs = site.fetch(100);
                site.acknowledge(&jobs);
            }
            "limit" => site.put([2; 100]),
            "rollup" => drop(site.publish([("s.2".to_owned(), "Nats-Rollup: all".to_owned())])),
            "purge" => purge(&mut site, ""),
            "purge by subject" => purge(&mut site, "s.0"),
            _ => {}
        }
        assert!(!site.bench.stream.store.is_stored(1), "{case}");
        // The second start adds to the IDs that the first one has kept.
        site.restart(SECOND);
        site.put([2; 10]);
        assert_all_are_duplicates(&mut site, case);
    }
}

#[test]
fn ids_that_cannot_be_read_reject_a_message_until_they_can() {
    for file in ["message-ids", "/3.blk"] {
        let mut site = backlog("", |config| config.max_msgs = JOBS.cast_signed() - 50);
        site.restart(SECOND);
        site.break_file(file);
        assert!(site.publish(jobs(0..1, "")).concat().contains("error"), "{file}");
        site.disk.heal();
        assert_all_are_duplicates(&mut site, file);
    }
}

#[test]
fn ids_count_in_memory_that_a_restore_has_filled() {
    let mut site = backlog("", |_| {});
    let config = StreamConfig { storage: jetstream_api::StorageType::Memory, ..site.bench.stream.config().clone() };
    let mut store = Box::new(store::MemoryStore::new(store_config(&config, false, Durability::Synced)));
    for seq in 1..=JOBS + 1 {
        let message = site.bench.stream.store.load_seq(seq).expect("the disk works").expect("it is stored");
        store.append(message.contents(), message.timestamp).expect("memory doesn't fail");
    }
    let parts = StreamParts { config, created: site.bench.now.wall, account: "A".to_owned(), domain: None, store };
    site.bench.stream = Stream::open(parts, site.bench.now.wall).expect("memory doesn't fail");
    let request = MsgDeleteRequest { seq: 1, no_erase: true };
    site.act(|stream, context| _ = stream.delete_message(request, context).expect("it is stored"));
    assert_all_are_duplicates(&mut site, "memory");
}
