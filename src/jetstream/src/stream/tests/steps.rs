//! Requests about many messages take steps, and the stream works between them.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::SimDisk;
use jetstream_api::request::PurgeRequest;
use jetstream_api::{AckPolicy, ConsumerConfig, StreamConfig, StreamSource};
use store::{Durability, FileStore, Filter, StoreConfig, StoreLocation};

use super::Bench;
use super::large::turn;
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;
use crate::stream::Stream;
use crate::{CountAhead, Counted, PurgeSteps, STEP_PAUSE};

fn publish(stream: &mut Stream, subject: &str, payload: &[u8], context: &mut StreamContext<'_>) {
    let subject = subject.as_bytes();
    stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"", headers: b"", payload }, context);
}

fn pull(stream: &mut Stream, consumer: &str, context: &mut StreamContext<'_>) {
    let subject = format!("$JS.API.CONSUMER.MSG.NEXT.S.{consumer}");
    let subject = subject.as_bytes();
    stream.handle(&Input { kind: InputKind::Pull, subject, reply: b"worker", headers: b"", payload: b"1" }, context);
}

/// A stream with these messages.
fn filled(msgs: u64, payload: &[u8], subject_of: impl Fn(u64) -> &'static str) -> Bench {
    let mut bench = Bench::new(|_| {});
    turn(&mut bench, |stream, context| {
        for seq in 1..=msgs {
            publish(stream, subject_of(seq), payload, context);
        }
    });
    bench
}

/// Purges with a new message on `s.odd` after each step. Returns the count of the response, and the number of steps.
fn purge_in_steps(bench: &mut Bench, request: PurgeRequest) -> (u64, u64) {
    let mut steps = PurgeSteps::new(request);
    for number in 1.. {
        let mut done = None;
        let before = bench.stream.state(false).messages;
        let (_, sent) = turn(bench, |stream, context| done = steps.step(stream, context).expect("it may"));
        assert_eq!(sent, [], "a purge publishes no advisory for the messages that are out");
        assert!(before - bench.stream.state(false).messages <= 1 << 14);
        assert_eq!(bench.stream.take_stepped(), done.is_none(), "maintenance waits for further steps");
        if let Some(purged) = done {
            return (bench.stream.purged_msgs(purged), number);
        }
        turn(bench, |stream, context| publish(stream, "s.odd", b"", context));
    }
    unreachable!("the steps end");
}

#[test]
fn a_long_purge_spares_later_messages_and_consumers_follow_its_steps() {
    let test = || {
        let mut bench = filled(40_000, b"", |seq| if seq % 2 == 1 { "s.odd" } else { "s.even" });
        for (name, filter) in [("all", ""), ("odd", "s.odd")] {
            bench.add_consumer(name, filter);
            turn(&mut bench, |stream, context| pull(stream, name, context));
        }
        let request = PurgeRequest { filter: "s.odd".to_owned(), ..PurgeRequest::default() };
        assert_eq!(purge_in_steps(&mut bench, request), (20_000, 2));
        for (name, pending) in [("all", 20_001), ("odd", 1)] {
            turn(&mut bench, |stream, context| {
                let info = stream.with_consumer(name, context, |it, upstream, context| it.info(upstream, context));
                assert_eq!(info.map(|info| (info.num_pending, info.num_ack_pending)), Some((pending, 0)), "{name}");
            });
        }
    };
    test();
    as_leader(test);
}

#[test]
fn a_long_purge_stops_at_its_sequence_or_at_what_it_keeps() {
    let test = || {
        for (seq, keep, purged) in [(35_000, 0, 17_500), (0, 3000, 17_000), (0, 19_000, 1000)] {
            let mut bench = filled(40_000, b"", |seq| if seq % 2 == 1 { "s.odd" } else { "s.even" });
            let request = PurgeRequest { filter: "s.odd".to_owned(), seq, keep };
            assert_eq!(purge_in_steps(&mut bench, request).0, purged, "{seq} {keep}");
        }
    };
    test();
    as_leader(test);
}

#[test]
fn a_step_of_a_purge_writes_the_state_of_a_cumulative_consumer_once() {
    as_leader(|| {
        let mut bench = filled(40_000, b"", |seq| if seq % 2 == 1 { "s.odd" } else { "s.even" });
        let created = bench.now.wall;
        let config = ConsumerConfig {
            name: "C".to_owned(),
            ack_policy: AckPolicy::All,
            max_waiting: 512,
            ..ConsumerConfig::default()
        };
        turn(&mut bench, |stream, context| {
            let leader = stream.store_as_mut::<jetstream_replica::LeaderStore>().expect("a leader");
            let store = leader.put_consumer(config.clone(), created).1.store;
            let parts = crate::ConsumerParts { config, created, store };
            stream.add_consumer(parts, context).expect("memory doesn't fail");
        });
        assert_eq!(bench.handle(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.C", "80").len(), 80);
        let logged = |bench: &Bench| bench.log.as_ref().expect("a leader").len_bytes();
        bench.context(|_, _| {});
        let before = logged(&bench);
        purge_in_steps(&mut bench, PurgeRequest { filter: "s.even".to_owned(), ..PurgeRequest::default() });
        assert_eq!(bench.stream.consumer("C").expect("it exists").store_state().pending.len(), 40);
        assert!(logged(&bench) - before < 3000, "{} bytes", logged(&bench) - before);
    });
}

#[test]
fn messages_that_a_purge_has_synced_are_pending_once() {
    let open = |config| -> Box<dyn store::StreamStore> {
        let location = StoreLocation::plain(Arc::new(SimDisk::new(1)), Path::new("/A/streams/S"));
        let config = StoreConfig { block_len: 1000, ..config };
        Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("it opens"))
    };
    let mut bench = Bench::on(|_| {}, open);
    bench.add_consumer_to_disk("C");
    let mut pending = None;
    super::say(&mut bench, |stream, context| {
        for _ in 0..6 {
            publish(stream, "s.a", &[0; 400], context);
        }
        stream.purge(&PurgeRequest { seq: 4, ..PurgeRequest::default() }, context).expect("it may");
        drop(stream.start_sync(context));
        pending = stream.with_consumer("C", context, |it, upstream, context| it.info(upstream, context).num_pending);
    });
    assert_eq!(pending, Some(3));
}

/// A stream of 40 blocks, whose consumer has got the first of its two messages. The other one is the last.
fn with_rare_subject() -> Bench {
    let mut bench = filled(600, &[0; 64 << 10], |seq| if seq == 1 || seq == 600 { "s.rare.a" } else { "s.other" });
    bench.add_consumer("C", "s.rare.*");
    assert_eq!(turn(&mut bench, |stream, context| pull(stream, "C", context)).1.len(), 1);
    bench
}

/// Runs the timer whenever it is due, until something is sent. Returns the pauses before that.
fn pauses_until_delivery(bench: &mut Bench) -> u128 {
    let start = bench.now.mono;
    loop {
        let (due_at, _) = bench.stream.next_deadline(bench.now).expect("a step is due");
        bench.now.mono = bench.now.mono + due_at.since(bench.now.wall);
        bench.now.wall = due_at;
        let (mut has_more, mut sent) = turn(bench, |stream, context| drop(stream.handle_timer(context)));
        while has_more && sent.is_empty() {
            (has_more, sent) = turn(bench, |_, _| {});
        }
        if !sent.is_empty() {
            return bench.now.mono.since(start).as_micros() / STEP_PAUSE.as_micros();
        }
    }
}

#[test]
fn a_long_search_for_the_next_message_pauses() {
    let mut bench = with_rare_subject();
    assert_eq!(turn(&mut bench, |stream, context| pull(stream, "C", context)), (false, vec![]));
    assert!((5..20).contains(&pauses_until_delivery(&mut bench)));
}

#[test]
fn a_request_that_does_not_wait_outlasts_a_long_search() {
    let mut bench = with_rare_subject();
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    for (reply, payload) in [("eager", r#"{"batch":1,"no_wait":true}"#), ("other", r#"{"batch":1,"expires":1000000}"#)]
    {
        let input = Input {
            kind: InputKind::Pull,
            subject,
            reply: reply.as_bytes(),
            headers: b"",
            payload: payload.as_bytes(),
        };
        assert_eq!(turn(&mut bench, |stream, context| stream.handle(&input, context)), (false, vec![]));
    }
    let receivers: Vec<String> = bench.wait(STEP_PAUSE).into_iter().map(|(to, ..)| to).collect();
    assert_eq!(receivers, ["other"], "only the request that has expired ends");
    assert!(pauses_until_delivery(&mut bench) > 0);
}

#[test]
fn a_long_count_takes_steps_for_a_pull_and_for_a_description() {
    for is_pull in [true, false] {
        let mut bench = filled(900, &[0; 64 << 10], |seq| if seq % 2 == 1 { "s.a.odd" } else { "s.b.even" });
        bench.add_consumer("C", "s.a.*");
        turn(&mut bench, |stream, context| drop(stream.reset_consumer("C", 450, context)));
        if is_pull {
            assert_eq!(turn(&mut bench, |stream, context| pull(stream, "C", context)), (false, vec![]));
            assert!((5..20).contains(&pauses_until_delivery(&mut bench)));
        } else {
            let mut ahead = CountAhead::new(Counted::Existing("C"));
            assert!((4..9).contains(&std::iter::from_fn(|| ahead.step(&mut bench.stream).then_some(())).count()));
        }
        let filters = [Filter::new(b"s.a.*")];
        assert!(!bench.stream.store.is_count_costly(&filters, 450, 1024).expect("memory doesn't fail"));
    }
}

#[test]
fn adding_a_source_and_the_next_start_read_no_old_messages() {
    const BLOCK_LEN: usize = 64 << 10;
    let disk = SimDisk::new(1);
    let open = |config| -> Box<dyn store::StreamStore> {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
        let config = StoreConfig { block_len: BLOCK_LEN, durability: Durability::Written, ..config };
        Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("it opens"))
    };
    let mut bench = Bench::on(|_| {}, open);
    turn(&mut bench, |stream, context| {
        for _ in 0..20_000 {
            publish(stream, "s.a", &[0; 30], context);
        }
    });
    bench.stream.store.drop_caches();
    let before = disk.bytes_read();
    let sources = vec![StreamSource { name: "O".to_owned(), ..StreamSource::default() }];
    let config = StreamConfig { sources: sources.clone(), ..bench.stream.config().clone() };
    turn(&mut bench, |stream, context| {
        stream.update(config, context).expect("it may");
        stream.stop(context).expect("there is space");
    });
    let mut bench = Bench::on(|config| config.sources = sources, open);
    turn(&mut bench, |stream, context| stream.start_sourcing(context).expect("it reads"));
    assert!(disk.bytes_read() - before < 6 * BLOCK_LEN as u64, "{} bytes", disk.bytes_read() - before);
}

#[test]
fn writers_find_all_messages_of_a_purge_gone_from_its_first_step_until_it_is_given_up() {
    fn test() {
        for (keep, is_stored) in [(0, true), (1, true), (2, false)] {
            let mut bench = filled(40_000, b"", |seq| {
                ["s.x", "s.a", "s.b", "s.c"][usize::try_from(seq.saturating_sub(39_997)).unwrap()]
            });
            let mut steps = PurgeSteps::new(PurgeRequest { filter: "s.*".to_owned(), keep, ..PurgeRequest::default() });
            turn(&mut bench, |stream, context| assert_eq!(steps.step(stream, context), Ok(None)));
            let mut create =
                |subject| !bench.publish(subject, "Nats-Expected-Last-Subject-Sequence: 0", "")[0].2.contains("error");
            assert_eq!(create("s.b"), is_stored, "keep {keep}");
            drop(steps);
            assert!(!create("s.a"));
        }
    }
    test();
    as_leader(test);
}

#[test]
fn a_counter_begins_again_during_its_purge() {
    let mut bench = Bench::new(|config| config.allow_msg_counter = true);
    (0..20_000).for_each(|_| drop(bench.publish("s.a", "Nats-Incr: +1", "")));
    let mut steps = PurgeSteps::new(PurgeRequest { filter: "s.*".to_owned(), ..PurgeRequest::default() });
    for (value, is_done) in [(1, false), (2, true)] {
        turn(&mut bench, |stream, context| assert_eq!(steps.step(stream, context).unwrap().is_some(), is_done));
        assert!(bench.publish("s.a", "Nats-Incr: +1", "")[0].2.contains(&format!(r#""val":"{value}""#)));
    }
}

#[test]
fn a_fetch_with_a_few_matches_in_each_block_takes_steps() {
    let disk = SimDisk::new(1);
    let open = |config| -> Box<dyn store::StreamStore> {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
        let config = StoreConfig { block_len: 1 << 20, durability: Durability::Written, ..config };
        Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("it opens"))
    };
    let mut bench = Bench::on(|_| {}, open);
    turn(&mut bench, |stream, context| {
        for at in 0..1500 {
            let kind = if at % 20 == 0 { "a" } else { "b" };
            publish(stream, &format!("s.{}.{kind}", at % 900), &[0; 10_000], context);
        }
    });
    // It passes too many subjects to be expanded.
    bench.add_consumer("C", "s.*.a");
    bench.stream.store.drop_caches();
    let before = disk.bytes_read();
    let first_step = bench.handle(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.C", "30").len();
    assert!((1..30).contains(&first_step) && disk.bytes_read() - before < 6 << 20, "{first_step} messages");
    for _ in 0..20 {
        bench.wait(STEP_PAUSE);
        turn(&mut bench, |_, _| {});
    }
    assert_eq!(bench.stream.consumer("C").expect("it exists").store_state().pending.len(), 30);
}

#[test]
fn idle_watchers_check_their_subscribers_together() {
    let mut bench = Bench::new(|_| {});
    for number in 0..200 {
        let config = ConsumerConfig {
            name: number.to_string(),
            deliver_subject: "to".to_owned(),
            inactive_threshold: jetstream_api::Nanos::from_secs(300),
            ..ConsumerConfig::default()
        };
        let store = store::MemoryConsumerStore::new(crate::consumer_store_config(&config, Durability::Synced));
        let parts = crate::ConsumerParts { created: bench.now.wall, config, store: Box::new(store) };
        turn(&mut bench, |stream, context| stream.add_consumer(parts, context).unwrap());
        bench.wait(std::time::Duration::from_millis(5));
    }
    let start = bench.now.wall;
    for _ in 0..30 {
        let (due_at, _) = bench.stream.next_deadline(bench.now).expect("a check is due");
        bench.wait(due_at.since(bench.now.wall));
    }
    assert!(bench.now.wall.since(start).as_secs() >= 2, "30 wake-ups in {:?}", bench.now.wall.since(start));
    assert_eq!(bench.stream.consumer_counts().all, 200);
}

#[test]
fn a_watcher_of_many_subjects_starts_in_steps_and_counts_what_changes_meanwhile() {
    let mut bench = Bench::new(|config| config.max_msgs_per_subject = 2);
    turn(&mut bench, |stream, context| (0..20_000).for_each(|at| publish(stream, &format!("s.{at}"), b"", context)));
    let config = ConsumerConfig {
        name: "W".to_owned(),
        filter_subject: "s.*".to_owned(),
        deliver_policy: jetstream_api::DeliverPolicy::LastPerSubject,
        ..ConsumerConfig::default()
    };
    let mut ahead = CountAhead::new(Counted::Configured(&config));
    assert!(ahead.step(&mut bench.stream));
    turn(&mut bench, |stream, context| (0..2).for_each(|_| publish(stream, "s.0", b"", context)));
    assert!(!ahead.step(&mut bench.stream));
    let store = Box::new(store::MemoryConsumerStore::new(crate::consumer_store_config(&config, Durability::Synced)));
    let parts = crate::ConsumerParts { created: bench.now.wall, config, store };
    turn(&mut bench, |stream, context| {
        stream.add_consumer(parts, context).unwrap();
        let info = stream.with_consumer("W", context, |it, upstream, context| it.info(upstream, context)).unwrap();
        assert_eq!((info.num_pending, info.delivered.stream_seq), (20_001, 1));
    });
}

#[test]
fn a_get_of_many_cold_keys_reads_in_steps_and_misses_none_that_is_replaced_meanwhile() {
    let disk = SimDisk::new(1);
    let open = |config| -> Box<dyn store::StreamStore> {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"));
        let config = StoreConfig { block_len: 1 << 20, durability: Durability::Written, ..config };
        Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("it opens"))
    };
    let bucket = |config: &mut StreamConfig| {
        config.allow_direct = true;
        config.max_msgs_per_subject = 1;
    };
    let mut bench = Bench::on(bucket, open);
    turn(&mut bench, |stream, context| {
        (0..600).for_each(|at| publish(stream, &format!("s.{}.{at}", at % 4), &[0; 5000], context))
    });
    bench.stream.store.drop_caches();
    let (subject, payload) = (b"$JS.API.DIRECT.GET.S", br#"{"multi_last":["s.0.*"]}"#);
    let get = Input { kind: InputKind::DirectGet, subject, reply: b"reader", headers: b"", payload };
    let (_, mut sent) = turn(&mut bench, |stream, context| stream.handle(&get, context));
    assert_eq!(sent, []);
    turn(&mut bench, |stream, context| publish(stream, "s.0.596", b"", context));
    while sent.is_empty() {
        assert_eq!(bench.stream.next_deadline(bench.now).map(|(_, why)| why), Some("direct get"));
        bench.now.mono = bench.now.mono + STEP_PAUSE;
        let before = disk.bytes_read();
        (_, sent) = turn(&mut bench, |stream, context| _ = stream.handle_timer(context).unwrap());
        assert!(disk.bytes_read() - before < 40 * 5000);
    }
    assert_eq!(sent.len(), 150 + 1);
}
