//! Streams with time, consumers and everything that follows a message.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_api::{
    ApiError, ConsumerConfig, DiscardPolicy, ErrorCode, Nanos, Republish, RetentionPolicy, StorageType, StreamConfig,
};
use store::{
    Durability, FileConsumerStore, FileStore, MemoryConsumerStore, MemoryStore, NewMessage, StoreConfig,
    StoreDirectory, StoreLocation, StreamStore, SyncRequest,
};

use super::{Stream, StreamParts, store_config};
use crate::consumer::{Consumer, ConsumerParts, Delivered, consumer_store_config};
use crate::environment::{Environment, Footprint, StreamContext};
use crate::input::{Input, InputKind};
use crate::instant_log::{InstantLog, as_leader};
use crate::outputs::Outputs;

mod bursts;
mod clock_jumps;
mod deletions;
mod expiry;
mod failing_reads;
mod from_memory;
mod keys;
mod large;
mod limit_steps;
mod limits;
mod occurrences;
mod old_blocks;
mod queues;
mod rounds;
mod schedules;
mod steps;

/// An account in which everybody listens, with room for so many bytes of messages and IDs.
struct Everybody(u64);

impl Environment for Everybody {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }

    fn admit(&self, _storage: StorageType, held: Footprint, more: Footprint) -> Result<(), ApiError> {
        let Footprint { message_bytes, id_bytes, .. } = held.plus(more);
        let is_exceeded = more.message_bytes + more.id_bytes > 0 && message_bytes + id_bytes > self.0;
        if is_exceeded { Err(ErrorCode::AccountResourcesExceeded.error()) } else { Ok(()) }
    }
}

/// What was published: subject, headers, payload.
type Published = Vec<(String, String, String)>;

struct Bench {
    stream: Stream,
    now: Now,
    rng: Rng,
    log: Option<InstantLog>,
    account: Everybody,
}

impl Bench {
    fn new(change: impl FnOnce(&mut StreamConfig)) -> Self {
        Self::on(change, |config| Box::new(MemoryStore::new(config)))
    }

    fn on(change: impl FnOnce(&mut StreamConfig), store: impl FnOnce(StoreConfig) -> Box<dyn StreamStore>) -> Self {
        let mut config = StreamConfig {
            name: "S".to_owned(),
            subjects: vec!["s.>".to_owned()],
            max_msgs: -1,
            max_bytes: -1,
            max_msgs_per_subject: -1,
            max_consumers: -1,
            num_replicas: 1,
            ..StreamConfig::default()
        };
        change(&mut config);
        let now = Now { wall: Timestamp::parse("2026-01-01T00:00:00Z").expect("valid"), mono: Moment::default() };
        let mut log = InstantLog::if_leader(&config);
        let store = match &mut log {
            Some(log) => log.elect(),
            None => store(store_config(&config, false, Durability::Synced)),
        };
        let parts = StreamParts { config, created: now.wall, account: "A".to_owned(), domain: None, store };
        Self {
            stream: Stream::open(parts, now.wall).expect("memory doesn't fail"),
            now,
            rng: Rng::seeded(1),
            log,
            account: Everybody(u64::MAX),
        }
    }

    fn context(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> Published {
        let mut outputs = Outputs::default();
        let mut context =
            StreamContext { now: self.now, outputs: &mut outputs, rng: &mut self.rng, environment: &self.account };
        act(&mut self.stream, &mut context);
        self.log.iter_mut().for_each(|log| log.settle(&mut self.stream, &mut context));
        assert!(self.stream.start_sync(&mut context).is_none());
        assert_eq!(self.stream.deliver(100, &mut context), Delivered::Idle);
        self.log.iter_mut().for_each(|log| log.settle(&mut self.stream, &mut context));
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("text");
        outputs.iter().map(|message| (text(message.to), text(message.headers()), text(message.payload()))).collect()
    }

    fn publish(&mut self, subject: &str, headers: &str, payload: &str) -> Published {
        let headers = if headers.is_empty() { String::new() } else { format!("NATS/1.0\r\n{headers}\r\n\r\n") };
        let input = Input {
            kind: InputKind::Publish,
            subject: subject.as_bytes(),
            reply: b"reply",
            headers: headers.as_bytes(),
            payload: payload.as_bytes(),
        };
        self.context(|stream, context| stream.handle(&input, context))
    }

    fn handle(&mut self, kind: InputKind, subject: &str, payload: &str) -> Published {
        let (subject, payload) = (subject.as_bytes(), payload.as_bytes());
        let input = Input { kind, subject, reply: b"reply", headers: b"", payload };
        self.context(|stream, context| stream.handle(&input, context))
    }

    fn wait(&mut self, span: Duration) -> Published {
        self.now = Now { wall: self.now.wall + span, mono: self.now.mono + span };
        self.context(|stream, context| assert!(stream.handle_timer(context).expect("memory doesn't fail").is_empty()))
    }

    fn add_consumer(&mut self, name: &str, filter: &str) {
        self.add_consumer_of(self.now.wall, name, filter);
    }

    fn add_consumer_of(&mut self, created: Timestamp, name: &str, filter: &str) {
        self.add_consumer_on(None, created, name, filter);
    }

    fn add_consumer_on(&mut self, disk: Option<&SimDisk>, created: Timestamp, name: &str, filter: &str) {
        let config = ConsumerConfig {
            name: name.to_owned(),
            durable_name: name.to_owned(),
            filter_subject: filter.to_owned(),
            ack_policy: jetstream_api::AckPolicy::Explicit,
            ack_wait: Nanos::from_secs(30),
            max_deliver: -1,
            max_ack_pending: 1000,
            max_waiting: 512,
            ..ConsumerConfig::default()
        };
        let store_config = consumer_store_config(&config, Durability::Synced);
        let store: Box<dyn store::ConsumerStore> = match disk {
            None => match self.stream.store_as_mut::<jetstream_replica::LeaderStore>() {
                Some(leader) => leader.put_consumer(config.clone(), created).1.store,
                None => Box::new(MemoryConsumerStore::new(store_config)),
            },
            Some(disk) => {
                let location = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/"), None);
                let location = location.consumer_location("A", "S", name);
                Box::new(FileConsumerStore::create(location, store_config, b"{}").expect("there is space"))
            }
        };
        let parts = ConsumerParts { created, config, store };
        self.context(|stream, context| stream.add_consumer(parts, context).expect("memory doesn't fail"));
    }

    fn add_consumer_to_disk(&mut self, name: &str) {
        let config = ConsumerConfig { name: name.to_owned(), max_waiting: 512, ..ConsumerConfig::default() };
        let store = Box::new(MemoryConsumerStore::new(consumer_store_config(&config, Durability::Synced)));
        let parts = ConsumerParts { created: self.now.wall, config, store };
        say(self, |stream, context| stream.add_consumer(parts, context).expect("memory doesn't fail"));
    }

    /// Fetches one message and acknowledges it; returns its payload.
    fn take(&mut self, consumer: &str) -> Option<String> {
        let mut outputs = Outputs::default();
        let request = format!("$JS.API.CONSUMER.MSG.NEXT.S.{consumer}");
        let (subject, payload) = (request.as_bytes(), b"{\"batch\":1,\"no_wait\":true}".as_slice());
        let pull = Input { kind: InputKind::Pull, subject, reply: b"pull", headers: b"", payload };
        let mut context = StreamContext {
            now: self.now,
            outputs: &mut outputs,
            rng: &mut self.rng,
            environment: &Everybody(u64::MAX),
        };
        self.stream.handle(&pull, &mut context);
        assert_eq!(self.stream.deliver(100, &mut context), Delivered::Idle);
        let message = outputs.iter().find(|message| !message.reply.is_empty())?;
        let (ack, payload) = (message.reply.to_vec(), String::from_utf8(message.payload().to_vec()).expect("text"));
        self.handle(InputKind::Ack, std::str::from_utf8(&ack).expect("text"), "+ACK");
        Some(payload)
    }
}

/// The other tests are about files and syncs.
#[test]
fn a_leader_does_the_same() {
    let tests: [fn(); 13] = [
        schedules_publish_until_they_are_over,
        the_last_message_of_a_subject_leaves_a_marker,
        markers_and_what_they_replace_go_although_there_is_always_something_to_mark,
        messages_are_published_again_with_where_they_are,
        a_work_queue_keeps_what_is_not_acknowledged,
        only_consumers_that_may_want_a_message_are_asked,
        a_message_that_is_deleted_is_not_waited_for_although_the_filters_are_others_by_now,
        interest_keeps_what_somebody_needs,
        silent_batches_are_given_up_and_said_so,
        the_next_message_follows_when_one_that_is_out_leaves_the_stream,
        an_update_takes_effect_at_once,
        what_is_acknowledged_goes_once_interest_counts,
        a_consumer_whose_files_tell_no_time_was_made_now,
    ];
    tests.into_iter().for_each(as_leader);
}

#[test]
fn schedules_publish_until_they_are_over() {
    let mut bench = Bench::new(|config| {
        (config.allow_msg_schedules, config.allow_rollup_hdrs, config.allow_msg_ttl) = (true, true, true);
    });
    bench.publish("s.once", "Nats-Schedule: @at 2026-01-01T00:00:05Z\r\nNats-Schedule-Target: s.t\r\nA: b", "once");
    bench.publish(
        "s.often",
        "Nats-Schedule: @every 10s\r\nNats-Schedule-Target: s.u\r\nNats-Schedule-TTL: 5m",
        "often",
    );
    let due = bench.stream.next_deadline(bench.now).expect("a schedule");
    assert_eq!(due, (bench.now.wall + Duration::from_secs(5), "schedule"));
    bench.wait(Duration::from_secs(4));
    assert_eq!(bench.stream.last_seq(), 2);
    bench.wait(Duration::from_secs(1));
    let published = bench.stream.store.load_seq(3).expect("memory").expect("it is published");
    let expected = "NATS/1.0\r\nA: b\r\nNats-Scheduler: s.once\r\nNats-Schedule-Next: purge\r\n\r\n";
    assert_eq!(String::from_utf8_lossy(&published.headers), expected);
    assert_eq!((published.subject.as_slice(), published.payload.as_slice()), (b"s.t".as_slice(), b"once".as_slice()));
    // A schedule that is over goes.
    assert!(bench.stream.store.load_seq(1).expect("memory").is_none());
    bench.wait(Duration::from_secs(5));
    bench.wait(Duration::from_secs(10));
    let published = bench.stream.store.load_seq(5).expect("memory").expect("it is published again");
    let expected =
        "NATS/1.0\r\nNats-Scheduler: s.often\r\nNats-Schedule-Next: 2026-01-01T00:00:30Z\r\nNats-TTL: 5m\r\n\r\n";
    assert_eq!(String::from_utf8_lossy(&published.headers), expected);
}

#[test]
fn the_last_message_of_a_subject_leaves_a_marker() {
    let mut bench = Bench::new(|config| {
        (config.allow_rollup_hdrs, config.allow_msg_ttl) = (true, true);
        config.subject_delete_marker_ttl = Nanos::from_secs(60);
        config.max_age = Nanos::from_secs(10);
    });
    bench.publish("s.a", "", "1");
    bench.publish("s.a", "", "2");
    bench.wait(Duration::from_secs(11));
    assert_eq!(bench.stream.state(false).messages, 1);
    let marker = bench.stream.store.load_seq(3).expect("memory").expect("a marker");
    let expected = "NATS/1.0\r\nNats-Marker-Reason: MaxAge\r\nNats-TTL: 1m0s\r\nNats-Rollup: sub\r\n\r\n";
    assert_eq!(String::from_utf8_lossy(&marker.headers), expected);
    // A marker that expires leaves none.
    bench.wait(Duration::from_secs(61));
    assert_eq!((bench.stream.state(false).messages, bench.stream.last_seq()), (0, 3));
}

#[test]
fn markers_and_what_they_replace_go_although_there_is_always_something_to_mark() {
    let mut bench = Bench::new(|config| {
        (config.allow_rollup_hdrs, config.allow_msg_ttl) = (true, true);
        config.subject_delete_marker_ttl = Nanos::from_secs(5);
        config.max_age = Nanos::from_secs(10);
    });
    for number in 0..60 {
        bench.publish(&format!("s.{number}"), "", "1");
        bench.publish(&format!("s.{number}"), "", "2");
        bench.wait(Duration::from_secs(1));
        let held = bench.stream.state(false).messages;
        assert!(held <= 2 * 12 + 7, "{held} messages after {number} seconds");
    }
}

#[test]
fn messages_are_published_again_with_where_they_are() {
    let mut bench = Bench::new(|config| {
        config.republish =
            Some(Republish { src: "s.*".to_owned(), dest: "r.{{wildcard(1)}}".to_owned(), headers_only: false });
    });
    bench.publish("s.a", "", "1");
    let published = bench.publish("s.a", "K: v", "2");
    let (subject, headers, payload) = &published[0];
    let expected = "NATS/1.0\r\nK: v\r\nNats-Stream: S\r\nNats-Subject: s.a\r\nNats-Sequence: 2\r\n\
                    Nats-Time-Stamp: 2026-01-01T00:00:00.000000001Z\r\nNats-Last-Sequence: 1\r\n\r\n";
    assert_eq!((subject.as_str(), headers.as_str(), payload.as_str()), ("r.a", expected, "2"));
    assert_eq!(published[1].2, r#"{"stream":"S","seq":2}"#);
}

#[test]
fn a_work_queue_keeps_what_is_not_acknowledged() {
    let mut bench = Bench::new(|config| config.retention = RetentionPolicy::WorkQueue);
    bench.add_consumer("w", "");
    for payload in ["1", "2", "3"] {
        bench.publish("s.a", "", payload);
    }
    assert_eq!(bench.take("w").as_deref(), Some("1"));
    assert_eq!((bench.stream.state(false).messages, bench.stream.state(false).first_seq), (2, 2));
}

#[test]
fn only_consumers_that_may_want_a_message_are_asked() {
    let mut bench = Bench::new(|_| ());
    for number in 0..200 {
        bench.add_consumer(&format!("c{number}"), &format!("s.{number}"));
    }
    bench.add_consumer("wild", "s.*");
    bench.add_consumer("all", "");
    let asked = |bench: &Bench, subject: &str| {
        let names = std::cell::RefCell::new(Vec::new());
        let note = |consumer: &Consumer| {
            names.borrow_mut().push(consumer.name().to_owned());
            false
        };
        assert!(!bench.stream.consumers.set.any_of(subject.as_bytes(), note));
        names.into_inner()
    };
    assert_eq!(asked(&bench, "s.7"), ["all", "c7", "wild"]);
    assert_eq!(asked(&bench, "s.other.subject"), ["all"]);
    bench.publish("s.7", "", "it");
    for (name, pending) in [("c7", 1), ("wild", 1), ("all", 1), ("c8", 0)] {
        bench.context(|stream, context| {
            let info =
                stream.with_consumer(name, context, |consumer, upstream, context| consumer.info(upstream, context));
            assert_eq!(info.expect("it was added").num_pending, pending, "{name}");
        });
    }
    // Nobody waits for anything, so that time may pass.
    assert!(bench.stream.consumers.set.due(bench.now.mono + Duration::from_secs(3600)).is_empty());
    bench.take("c7");
    assert_eq!(bench.stream.consumers.set.due(bench.now.mono + Duration::from_secs(3600)).len(), 1);
}

#[test]
fn the_states_of_consumers_are_written_together_and_those_that_go_on_are_written_again() {
    let (disk, mut bench) = (SimDisk::new(1), Bench::new(|_| ()));
    let names: Vec<String> = (0..20).map(|number| format!("c{number}")).collect();
    for name in &names {
        bench.add_consumer_on(Some(&disk), bench.now.wall, name, "");
    }
    bench.publish("s.a", "", "first");
    bench.publish("s.a", "", "second");
    let write = |bench: &mut Bench| {
        let writes = bench.stream.start_state_writes(bench.now.wall);
        bench.now.wall = bench.now.wall + Duration::from_secs(5);
        (!writes.is_empty()).then_some(writes)
    };
    let other_servers_read = |name: &String| {
        let path = format!("/jetstream/A/streams/S/obs/{name}/o.dat");
        let state = store_format::consumer::ConsumerState::decode(&disk.contents(Path::new(&path)).unwrap_or_default());
        state.expect("it is whole").ack_floor.stream_seq
    };
    names.iter().for_each(|name| assert_eq!(bench.take(name).as_deref(), Some("first")));
    assert!(write(&mut bench).is_none(), "they may continue");
    let writes = write(&mut bench).expect("they are idle");
    assert_eq!(bench.take("c7").as_deref(), Some("second"), "messages do not wait for the device");
    bench.stream.handle_state_writes(writes.run());
    names.iter().for_each(|name| assert_eq!(other_servers_read(name), 1, "{name}"));
    assert!((0..5).all(|_| write(&mut bench).is_none()), "30 s pass between two writes");
    let writes = write(&mut bench).expect("one has gone on");
    bench.stream.handle_state_writes(writes.run());
    assert_eq!((other_servers_read(&names[7]), other_servers_read(&names[8])), (2, 1));
    assert_eq!(bench.stream.next_consumer_maintenance(), None);
}

#[test]
fn the_sync_of_a_deleted_consumer_confirms_nothing_for_the_next_of_its_name() {
    let (disk, mut bench) = (SimDisk::new(1), Bench::new(|_| ()));
    bench.publish("s.a", "", "one");
    let mut syncs = Vec::new();
    let mut take_and_start_sync = |bench: &mut Bench| {
        bench.add_consumer_on(Some(&disk), bench.now.wall, "c", "");
        assert_eq!(bench.take("c").as_deref(), Some("one"));
        bench.context(|stream, context| syncs = stream.start_consumer_syncs(context));
        let (id, request) = syncs.pop().expect("the acknowledgement waits for a sync");
        (id, request.run())
    };
    let (old, outcome) = take_and_start_sync(&mut bench);
    bench.context(|stream, context| assert!(stream.delete_consumer("c", context).expect("the disk works")));
    let (new, own_outcome) = take_and_start_sync(&mut bench);
    assert_eq!(bench.context(|stream, context| stream.handle_consumer_synced(old, outcome, context)), []);
    assert_eq!(bench.context(|stream, context| stream.handle_consumer_synced(new, own_outcome, context)).len(), 1);
}

#[test]
fn a_message_that_is_deleted_is_not_waited_for_although_the_filters_are_others_by_now() {
    let mut bench = Bench::new(|_| ());
    bench.add_consumer("c", "s.a");
    bench.publish("s.a", "", "it");
    bench.handle(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.c", "");
    let out = |bench: &Bench| bench.stream.consumer("c").expect("it was added").store_state().pending.len();
    assert_eq!(out(&bench), 1);
    let config = bench.stream.consumer("c").expect("it was added").config().clone();
    let config = ConsumerConfig { filter_subject: "s.b".to_owned(), ..config };
    bench.context(|stream, context| {
        stream.update_consumer(config, b"", context).expect("it is there").expect("no disk")
    });
    bench.publish("s.b", "", "another");
    assert_eq!(bench.take("c").as_deref(), Some("another"), "it is found by its new filter");
    let request = MsgDeleteRequest { seq: 1, ..MsgDeleteRequest::default() };
    bench.context(|stream, context| assert!(stream.delete_message(request, context).is_ok()));
    assert_eq!(out(&bench), 0);
}

#[test]
fn interest_keeps_what_somebody_needs() {
    let mut bench = Bench::new(|config| config.retention = RetentionPolicy::Interest);
    bench.publish("s.a", "", "nobody");
    assert_eq!((bench.stream.state(false).messages, bench.stream.last_seq()), (0, 1));
    bench.add_consumer("one", "s.a");
    bench.add_consumer("all", "");
    bench.publish("s.a", "", "both");
    bench.publish("s.b", "", "all");
    assert_eq!(bench.take("all").as_deref(), Some("both"));
    assert_eq!(bench.stream.state(false).messages, 2);
    assert_eq!(bench.take("one").as_deref(), Some("both"));
    assert_eq!(bench.stream.state(false).messages, 1);
    // What only a deleted consumer needed goes with it.
    bench.context(|stream, context| assert!(stream.delete_consumer("all", context).expect("memory doesn't fail")));
    assert_eq!(bench.stream.state(false).messages, 0);
}

#[test]
fn silent_batches_are_given_up_and_said_so() {
    let mut bench = Bench::new(|config| (config.allow_atomic, config.allow_batched) = (true, true));
    bench.publish("s.a", "Nats-Batch-Id: b\r\nNats-Batch-Sequence: 1", "x");
    let (due_at, why) = bench.stream.next_deadline(bench.now).expect("the batch");
    assert_eq!((due_at, why), (bench.now.wall + Duration::from_secs(10), "batch timeout"));
    let published = bench.wait(Duration::from_secs(10));
    assert_eq!(published[0].0, "$JS.EVENT.ADVISORY.STREAM.BATCH_ABANDONED.S");
    assert!(published[0].2.contains(r#""batch":"b","reason":"timeout""#), "{}", published[0].2);
    let published = bench.publish("s.a", "Nats-Batch-Id: b\r\nNats-Batch-Sequence: 2", "x");
    assert!(published[0].2.contains("10176"), "{published:?}");
}

#[test]
fn a_counter_does_not_go_on_from_what_is_no_number() {
    let broken = |config| {
        let mut store = MemoryStore::new(config);
        let message = NewMessage { subject: b"s.a", headers: b"", payload: b"many" };
        store.append(message, Timestamp::EPOCH).expect("memory doesn't fail");
        Box::new(store) as Box<dyn StreamStore>
    };
    let mut bench = Bench::on(|config| config.allow_msg_counter = true, broken);
    assert!(bench.publish("s.a", "Nats-Incr: 1", "")[0].2.contains("10172"));
    assert!(bench.publish("s.b", "Nats-Incr: 1", "")[0].2.contains(r#""val":"1""#));
}

/// Lets the stream do something while syncs take their time; returns what it says.
fn say(bench: &mut Bench, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> (String, Option<SyncRequest>) {
    let mut outputs = Outputs::default();
    let mut context =
        StreamContext { now: bench.now, outputs: &mut outputs, rng: &mut bench.rng, environment: &Everybody(u64::MAX) };
    act(&mut bench.stream, &mut context);
    let request = bench.stream.start_sync(&mut context);
    (outputs.iter().map(|message| String::from_utf8_lossy(message.payload())).collect(), request)
}

/// Runs a sync; returns what the stream says of it.
fn sync(bench: &mut Bench, request: Option<SyncRequest>) -> String {
    let outcome = request.expect("there is something to be synced").run();
    say(bench, |stream, context| stream.handle_synced(outcome, context)).0
}

/// A stream whose syncs take their time.
fn on_disk(change: impl FnOnce(&mut StreamConfig)) -> Bench {
    on(&SimDisk::new(1), change)
}

fn on(disk: &SimDisk, change: impl FnOnce(&mut StreamConfig)) -> Bench {
    let dir = "/store/jetstream/A/streams/S".into();
    let location = StoreLocation { disk: Arc::new(disk.clone()), dir, layout: store::Layout::Beside, keys: None };
    let open = |config| FileStore::open(location, config, Timestamp::EPOCH).expect("there is space");
    Bench::on(change, |config| Box::new(open(config)))
}

#[test]
fn a_message_can_be_read_until_its_marker_is_durable() {
    let mut bench = on_disk(|config| {
        (config.allow_rollup_hdrs, config.allow_msg_ttl) = (true, true);
        config.subject_delete_marker_ttl = Nanos::from_secs(60);
        config.max_age = Nanos::from_secs(10);
    });
    let input = Input { kind: InputKind::Publish, subject: b"s.a", reply: b"", headers: b"", payload: b"1" };
    let (_, request) = say(&mut bench, |stream, context| stream.handle(&input, context));
    sync(&mut bench, request);
    bench.now = Now { wall: bench.now.wall + Duration::from_secs(11), mono: bench.now.mono + Duration::from_secs(11) };
    let expire = |stream: &mut Stream, context: &mut StreamContext<'_>| {
        _ = stream.handle_timer(context).expect("the disk works")
    };
    let last = |bench: &mut Bench| {
        let found = bench.stream.store.load_last(&store::Filter::new(b"s.a")).expect("the disk works");
        found.map(|message| message.seq)
    };
    let (_, request) = say(&mut bench, expire);
    assert_eq!((last(&mut bench), bench.stream.next_deadline(bench.now)), (Some(1), None));
    assert!(say(&mut bench, expire).1.is_none(), "one marker is enough");
    sync(&mut bench, request);
    assert_eq!((last(&mut bench), bench.stream.state(false).messages), (Some(2), 1));
}

#[test]
fn what_follows_a_fast_batch_is_refused_while_its_end_is_synced() {
    let mut bench = on_disk(|config| config.allow_batched = true);
    let take = |bench: &mut Bench, place: &str| {
        let reply = format!("_I.b.u.10.fail.{place}.$FI");
        let (kind, reply) = (InputKind::Publish, reply.as_bytes());
        let input = Input { kind, subject: b"s.a", reply, headers: b"", payload: b"x" };
        say(bench, |stream, context| stream.handle(&input, context))
    };
    let (_, first) = take(&mut bench, "1.0");
    sync(&mut bench, first);
    let (said, last) = take(&mut bench, "2.2");
    assert_eq!(said, "", "the end is not durable");
    let (refused, _) = take(&mut bench, "3.1");
    assert!(refused.contains("10208"), "{refused}");
    let ended = sync(&mut bench, last);
    assert!(ended.contains(r#""batch":"u","count":2"#), "{ended}");
}

#[test]
fn a_leader_that_resigns_acknowledges_the_stored_part_of_a_fast_batch() {
    let mut bench = on_disk(|config| config.allow_batched = true);
    let take = |bench: &mut Bench, reply: &[u8]| {
        let input = Input { kind: InputKind::Publish, subject: b"s.a", reply, headers: b"", payload: b"x" };
        say(bench, |stream, context| stream.handle(&input, context)).1
    };
    let first = take(&mut bench, b"_I.b.u.10.fail.1.0.$FI");
    sync(&mut bench, first);
    let _unsynced = take(&mut bench, b"_I.b.u.10.fail.2.1.$FI");
    let (said, _) = say(&mut bench, |stream, context| drop(stream.resign(context)));
    assert!(said.contains(r#""seq":1,"#), "{said}");
}

#[test]
fn the_end_of_a_fast_batch_is_acknowledged_where_it_wants_to_be() {
    let mut bench = on_disk(|config| config.allow_batched = true);
    let (mut outputs, mut request) = (Outputs::default(), None);
    for place in ["1.0", "2.1", "3.1", "4.3"] {
        let reply = format!("_I.b.u.10.fail.{place}.$FI");
        let (kind, reply) = (InputKind::Publish, reply.as_bytes());
        let input = Input { kind, subject: b"s.a", reply, headers: b"", payload: b"x" };
        request = request.or(say(&mut bench, |stream, context| stream.handle(&input, context)).1);
    }
    while let Some(outcome) = request.map(SyncRequest::run) {
        let mut context = StreamContext {
            now: bench.now,
            outputs: &mut outputs,
            rng: &mut bench.rng,
            environment: &Everybody(u64::MAX),
        };
        bench.stream.handle_synced(outcome, &mut context);
        request = bench.stream.start_sync(&mut context);
    }
    let last = outputs.iter().last().expect("the end is acknowledged");
    assert!(String::from_utf8_lossy(last.payload()).contains(r#""batch":"u","count":3"#), "{last:?}");
    assert_eq!(String::from_utf8_lossy(last.to), "_I.b.u.10.fail.4.3.$FI");
}

#[test]
fn the_next_message_follows_when_one_that_is_out_leaves_the_stream() {
    let mut bench = Bench::new(|config| config.max_age = Nanos::from_secs(10));
    bench.add_consumer("c", "");
    let config = bench.stream.consumer("c").expect("it was added").config().clone();
    let config = ConsumerConfig { max_ack_pending: 1, ..config };
    bench.context(|stream, context| {
        stream.update_consumer(config, b"", context).expect("it is there").expect("no disk")
    });
    bench.handle(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.c", r#"{"batch":9}"#);
    let payloads = |published: Published| published.into_iter().map(|(_, _, payload)| payload).collect::<String>();
    assert!(payloads(bench.publish("s.a", "", "first")).ends_with("first"));
    bench.publish("s.a", "", "second");
    let delete = MsgDeleteRequest { seq: 1, ..MsgDeleteRequest::default() };
    let published = bench.context(|stream, context| assert!(stream.delete_message(delete, context).is_ok()));
    assert!(payloads(published).ends_with("second"));
    bench.wait(Duration::from_secs(5));
    bench.publish("s.a", "", "third");
    assert!(payloads(bench.wait(Duration::from_millis(5001))).ends_with("third"), "the second one has expired");
}

/// A stream on a disk that is opened again.
struct IdBench {
    disk: SimDisk,
    change: fn(&mut StreamConfig),
    bench: Bench,
}

impl IdBench {
    fn new(change: fn(&mut StreamConfig)) -> Self {
        Self::open(SimDisk::new(1), change)
    }

    fn open(disk: SimDisk, change: fn(&mut StreamConfig)) -> Self {
        let bench = on(&disk, |config| {
            config.duplicate_window = Nanos::from_secs(120);
            change(config);
        });
        Self { disk, change, bench }
    }

    /// The stream after a crash and a while.
    fn after(&self, outcome: CrashOutcome, span: Duration) -> Self {
        let mut after = Self::open(self.disk.after_crash(outcome), self.change);
        after.bench.now = Now { wall: self.bench.now.wall + span, ..self.bench.now };
        after
    }

    /// Lets the stream do something and waits for the device; returns what it says.
    fn say(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> String {
        let (mut said, mut request) = say(&mut self.bench, act);
        while let Some(outcome) = request.take().map(SyncRequest::run) {
            let (more, next) = say(&mut self.bench, |stream, context| stream.handle_synced(outcome, context));
            (said, request) = (said + &more, next);
        }
        said
    }

    /// Publishes with an id; whether it was one of a duplicate.
    fn is_duplicate(&mut self, subject: &str, id: &str, headers: &str) -> bool {
        let headers = format!("NATS/1.0\r\nNats-Msg-Id: {id}\r\n{headers}\r\n");
        let (kind, headers) = (InputKind::Publish, headers.as_bytes());
        let input = Input { kind, subject: subject.as_bytes(), reply: b"reply", headers, payload: b"x" };
        let said = self.say(|stream, context| stream.handle(&input, context));
        assert!(said.contains(r#""seq":"#), "{said}");
        said.contains("duplicate")
    }

    /// Purges; whether that is acknowledged.
    fn purge(&mut self, request: &PurgeRequest) -> bool {
        let mut purged = None;
        self.say(|stream, context| purged = stream.purge(request, context).ok());
        purged.is_some_and(|purged| self.bench.stream.is_durable(purged.position))
    }

    fn file_bytes(&self) -> usize {
        let files = self.disk.files().into_iter().filter(|(path, _)| path.to_string_lossy().contains("message-ids"));
        files.map(|(_, bytes)| bytes.len()).sum()
    }
}

/// Removes the first two messages, and perhaps more.
fn remove(bench: &mut IdBench, how: &str) {
    match how {
        "purge" => assert!(bench.purge(&PurgeRequest::default())),
        "purge below" => assert!(bench.purge(&PurgeRequest { seq: 3, ..PurgeRequest::default() })),
        "purge a subject" => {
            assert!(bench.purge(&PurgeRequest { filter: "s.a".to_owned(), ..PurgeRequest::default() }));
        }
        "delete" => {
            for seq in [2, 1] {
                let request = MsgDeleteRequest { seq, ..MsgDeleteRequest::default() };
                bench.say(|stream, context| assert!(stream.delete_message(request, context).is_ok()));
            }
        }
        "rollup" => assert!(!bench.is_duplicate("s.a", "new", "Nats-Rollup: sub\r\n")),
        "acknowledge" => {
            let config = ConsumerConfig {
                name: "c".to_owned(),
                ack_policy: jetstream_api::AckPolicy::Explicit,
                max_ack_pending: 10,
                max_waiting: 10,
                ..ConsumerConfig::default()
            };
            let store = Box::new(MemoryConsumerStore::new(consumer_store_config(&config, Durability::Synced)));
            let parts = ConsumerParts { created: bench.bench.now.wall, config, store };
            bench.say(|stream, context| stream.add_consumer(parts, context).expect("memory doesn't fail"));
            let input = |kind, subject, payload| Input { kind, subject, reply: b"reply", headers: b"", payload };
            bench.say(|stream, context| {
                stream.handle(&input(InputKind::Pull, b"$JS.API.CONSUMER.MSG.NEXT.S.c", b"2"), context);
                assert_eq!(stream.deliver(100, context), Delivered::Idle);
                for ack in [b"$JS.ACK.S.c.1.1.1.0.0", b"$JS.ACK.S.c.1.2.2.0.0"] {
                    stream.handle(&input(InputKind::Ack, ack, b""), context);
                }
            });
        }
        _ => assert_eq!(how, "limit"),
    }
}

#[test]
fn ids_count_after_a_restart_however_their_messages_left() {
    let no_change: fn(&mut StreamConfig) = |_| {};
    let (lost, kept) = (CrashOutcome::Lost, CrashOutcome::Kept);
    for (how, change, outcome) in [
        ("purge", no_change, lost),
        ("purge below", no_change, lost),
        ("purge a subject", no_change, lost),
        ("delete", no_change, lost),
        ("limit", |config| config.max_msgs = 1, kept),
        ("rollup", |config| config.allow_rollup_hdrs = true, kept),
        ("acknowledge", |config| config.retention = RetentionPolicy::WorkQueue, kept),
    ] {
        let mut bench = IdBench::new(change);
        for (subject, id) in [("s.a", "one"), ("s.a", "two"), ("s.b", "three")] {
            assert!(!bench.is_duplicate(subject, id, ""));
        }
        remove(&mut bench, how);
        assert!(bench.bench.stream.message(&MsgGetRequest { seq: 1, ..MsgGetRequest::default() }).is_err(), "{how}");
        for (outcome, secs) in [(outcome, 50), (kept, 50), (kept, 19)] {
            bench = bench.after(outcome, Duration::from_secs(secs));
            for id in ["three", "two", "one"] {
                assert!(bench.is_duplicate("s.a", id, ""), "{how}: {id}");
            }
        }
        bench = bench.after(kept, Duration::from_secs(2));
        assert!(!bench.is_duplicate("s.a", "one", ""), "{how}: the window is over");
    }
}

#[test]
fn a_purge_forgets_no_id_wherever_the_power_is_cut() {
    for seq in [0, 2, 9] {
        let request = PurgeRequest { seq, ..PurgeRequest::default() };
        let start = || {
            let mut bench = IdBench::new(|_| {});
            assert!(!bench.is_duplicate("s.a", "one", "") && !bench.is_duplicate("s.b", "two", ""));
            bench
        };
        let mut whole = start();
        let first = whole.disk.changes();
        assert!(whole.purge(&request));
        for change in first + 1..=whole.disk.changes() {
            let mut bench = start();
            bench.disk.crash_at(change);
            bench.purge(&request);
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(3)] {
                let mut after = bench.after(outcome, Duration::from_secs(60));
                for id in ["one", "two"] {
                    assert!(after.is_duplicate("s.a", id, ""), "{id}: crash at {change}, {outcome:?}, below {seq}");
                }
            }
        }
    }
}

#[test]
fn kept_ids_take_no_more_room_than_the_window_needs() {
    let mut bench = IdBench::new(|_| {});
    let mut largest = 0;
    for round in 0..600 {
        assert!(!bench.is_duplicate("s.a", &format!("id {round}"), ""));
        assert!(bench.purge(&PurgeRequest::default()));
        bench.bench.now.wall = bench.bench.now.wall + Duration::from_secs(1);
        bench.say(|stream, context| assert!(stream.handle_timer(context).is_ok()));
        largest = largest.max(bench.file_bytes());
    }
    assert!(largest > 120 * 10 && largest < 250 * 50, "{largest} bytes for 120 ids that count");
    bench.bench.now.wall = bench.bench.now.wall + Duration::from_secs(121);
    bench.say(|stream, context| assert!(stream.handle_timer(context).is_ok()));
    assert_eq!(bench.file_bytes(), 0);
}

#[test]
fn what_is_asked_after_a_message_was_published_does_not_miss_it() {
    let mut bench = on_disk(|config| config.allow_direct = true);
    bench.add_consumer_to_disk("c");
    fn input<'a>(kind: InputKind, subject: &'a [u8], payload: &'a [u8]) -> Input<'a> {
        Input { kind, subject, reply: b"reply", headers: b"", payload }
    }
    let publish = input(InputKind::Publish, b"s.a", b"it");
    let (_, first) = say(&mut bench, |stream, context| stream.handle(&publish, context));
    let mut ask = |subject: &str, payload: &str| {
        let is_pull = subject.contains("NEXT");
        let kind = if is_pull { InputKind::Pull } else { InputKind::DirectGet };
        let input = input(kind, subject.as_bytes(), payload.as_bytes());
        say(&mut bench, |stream, context| stream.handle(&input, context)).0
    };
    assert_eq!(ask("$JS.API.DIRECT.GET.S.s.a", ""), "");
    assert_eq!(ask("$JS.API.DIRECT.GET.S", r#"{"seq":1}"#), "");
    assert_eq!(ask("$JS.API.DIRECT.GET.S", r#"{"batch":5,"seq":1}"#), "");
    assert_eq!(ask("$JS.API.CONSUMER.MSG.NEXT.S.c", r#"{"batch":1,"no_wait":true}"#), "");
    let outcome = first.expect("a message to be synced").run();
    let mut outputs = Outputs::default();
    let mut context =
        StreamContext { now: bench.now, outputs: &mut outputs, rng: &mut bench.rng, environment: &Everybody(u64::MAX) };
    bench.stream.handle_synced(outcome, &mut context);
    let _ = bench.stream.deliver(100, &mut context);
    let found = outputs.iter().filter(|message| message.payload() == b"it").count();
    assert_eq!(found, 4, "{:?}", outputs.iter().map(|message| message.body).collect::<Vec<_>>());
    // Others don't wait.
    let publish = input(InputKind::Publish, b"s.b", b"another");
    say(&mut bench, |stream, context| stream.handle(&publish, context));
    let get = input(InputKind::DirectGet, b"$JS.API.DIRECT.GET.S.s.a", b"");
    assert_eq!(say(&mut bench, |stream, context| stream.handle(&get, context)).0, "it");
}

#[test]
fn an_update_takes_effect_at_once() {
    let mut bench = Bench::new(|_| {});
    for payload in ["1", "2", "3"] {
        bench.publish("s.a", "", payload);
    }
    let config = StreamConfig { max_msgs: 1, ..bench.stream.config().clone() };
    bench.context(|stream, context| {
        stream.update(config, context).expect("memory doesn't fail");
    });
    assert_eq!(bench.stream.state(false).messages, 1);
    let config = StreamConfig { discard: DiscardPolicy::New, ..bench.stream.config().clone() };
    bench.context(|stream, context| {
        stream.update(config, context).expect("memory doesn't fail");
    });
    assert!(bench.publish("s.a", "", "4")[0].2.contains("maximum messages exceeded"));
}

#[test]
fn what_is_acknowledged_goes_once_interest_counts() {
    let mut bench = Bench::new(|_| {});
    for payload in ["1", "2", "3"] {
        bench.publish("s.a", "", payload);
    }
    bench.add_consumer("C", "");
    bench.add_consumer("D", "");
    let taken = ["C", "C", "D"].map(|consumer| bench.take(consumer).expect("there are messages"));
    assert_eq!((taken.concat().as_str(), bench.stream.state(false).messages), ("121", 3));
    let config = StreamConfig { retention: RetentionPolicy::Interest, ..bench.stream.config().clone() };
    bench.context(|stream, context| {
        stream.update(config, context).expect("memory doesn't fail");
    });
    let state = bench.stream.state(false);
    assert_eq!((state.messages, state.first_seq), (2, 2), "D hasn't had the second one");
}

#[test]
fn a_consumer_whose_files_tell_no_time_was_made_now() {
    let mut bench = Bench::new(|_| {});
    bench.add_consumer_of(Timestamp::EPOCH, "C", "");
    assert_eq!(bench.stream.consumer("C").map(Consumer::created), Some(bench.now.wall));
}
