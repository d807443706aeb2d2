//! Messages that share a round have the effects of messages that come one after another.

use jetstream_api::request::PurgeRequest;
use jetstream_api::{Republish, StorageType, StreamConfig};

use super::{Bench, Published, on_disk};
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;
use crate::stream::Stream;

fn publish(stream: &mut Stream, subject: &str, header: &str, context: &mut StreamContext<'_>) {
    let headers = format!("NATS/1.0\r\n{header}\r\n\r\n");
    let (subject, headers) = (subject.as_bytes(), headers.as_bytes());
    stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"reply", headers, payload: b"v" }, context);
}

fn sync(stream: &mut Stream, context: &mut StreamContext<'_>) {
    while let Some(sync) = stream.start_sync(context) {
        stream.handle_synced(sync.run(), context);
    }
}

/// Publishes on `s.KEY` for each character of `keys`.
fn round(bench: &mut Bench, keys: &str, header: &str) -> Published {
    bench.context(|stream, context| {
        keys.chars().for_each(|key| publish(stream, &format!("s.{key}"), header, context));
        sync(stream, context);
    })
}

fn in_files_and_memory(change: fn(&mut StreamConfig)) -> [Bench; 2] {
    let in_memory = Bench::new(|config| {
        config.storage = StorageType::Memory;
        change(config);
    });
    [on_disk(change), in_memory]
}

#[test]
fn values_that_are_replaced_at_once_are_republished() {
    fn test() {
        for mut bench in in_files_and_memory(|config| {
            config.max_msgs_per_subject = 1;
            config.republish = Some(Republish { src: "s.>".to_owned(), dest: "to.>".to_owned(), headers_only: false });
        }) {
            let sent = round(&mut bench, "aaba", "A: b");
            assert_eq!(sent.iter().filter_map(|(to, ..)| to.strip_prefix("to.")).collect::<String>(), "aaba");
        }
    }
    test();
    as_leader(test);
}

#[test]
fn rollups_leave_the_same_messages_however_they_are_cut_into_rounds() {
    fn test() {
        let mut rng = clock::Rng::seeded(1);
        for _ in 0..20 {
            let keys: String = (0..24).map(|_| char::from(b"aaaaabcdef"[(rng.next_u64() % 10) as usize])).collect();
            let mut results = std::collections::BTreeSet::new();
            for length in [1, 6, 24] {
                for mut bench in in_files_and_memory(|config| (config.max_msgs, config.allow_rollup_hdrs) = (5, true)) {
                    for start in (0..24).step_by(length) {
                        assert_eq!(round(&mut bench, &keys[start..start + length], "Nats-Rollup: sub").len(), length);
                    }
                    results.insert(Vec::from_iter(
                        (1..=24).filter(|seq| bench.stream.store.load_seq(*seq).unwrap().is_some()),
                    ));
                }
            }
            assert_eq!(results.len(), 1, "{keys}: {results:?}");
        }
    }
    test();
    as_leader(test);
}

#[test]
fn a_repeated_conditional_publish_is_a_duplicate_in_a_replicated_stream() {
    for (replicas, response) in [(1, "wrong last sequence"), (3, "duplicate")] {
        for condition in ["Nats-Expected-Last-Sequence", "Nats-Expected-Last-Subject-Sequence"] {
            let window = jetstream_api::Nanos::from_secs(60);
            let mut bench = Bench::new(|config| (config.num_replicas, config.duplicate_window) = (replicas, window));
            let sent = round(&mut bench, "aa", &format!("Nats-Msg-Id: 1\r\n{condition}: 0"));
            assert!(sent.iter().any(|(.., payload)| payload.contains(response)), "{sent:?}");
        }
    }
}

#[test]
fn a_fast_batch_checks_the_expected_message_id() {
    for (expected, stored) in [("mine", 1), ("theirs", 2)] {
        let mut bench = Bench::new(|config| config.allow_batched = true);
        round(&mut bench, "a", "Nats-Msg-Id: theirs");
        let headers = format!("NATS/1.0\r\nNats-Expected-Last-Msg-Id: {expected}\r\n\r\n");
        let reply = b"in.b.10.fail.1.0.$FI";
        let input =
            Input { kind: InputKind::Publish, subject: b"s.a", reply, headers: headers.as_bytes(), payload: b"" };
        bench.context(|stream, context| stream.handle(&input, context));
        assert_eq!(bench.stream.store.state().msgs, stored);
    }
}

#[test]
fn a_purge_that_keeps_some_counts_the_messages_before_it() {
    let mut bench = on_disk(|_| {});
    bench.context(|stream, context| {
        (0..5).for_each(|_| publish(stream, "s.a", "A: b", context));
        let mut purge = crate::PurgeSteps::new(PurgeRequest { keep: 1, ..PurgeRequest::default() });
        assert!(purge.step(stream, context).unwrap().is_none());
        (0..2).for_each(|_| publish(stream, "s.a", "A: b", context));
        sync(stream, context);
        publish(stream, "s.a", "A: b", context);
        assert!(purge.step(stream, context).unwrap().is_some());
        sync(stream, context);
    });
    assert_eq!((bench.stream.store.state().first_seq, bench.stream.store.state().msgs), (5, 4));
}

#[test]
fn a_purge_in_flight_blocks_only_conditions_on_what_it_may_remove() {
    as_leader(|| {
        for (keep, is_stored) in [(1, false), (2, true)] {
            let mut bench = Bench::new(|_| {});
            round(&mut bench, "ab", "A: b");
            let sent = bench.context(|stream, context| {
                stream.purge(&PurgeRequest { keep, ..PurgeRequest::default() }, context).unwrap();
                publish(stream, "s.a", "Nats-Expected-Last-Subject-Sequence: 1", context);
            });
            assert_eq!(!sent[0].2.contains("error"), is_stored, "{sent:?}");
        }
    });
}

#[test]
fn markers_come_in_the_order_of_writing() {
    let mut bench = Bench::new(|config| {
        config.max_age = jetstream_api::Nanos::from_secs(2);
        config.subject_delete_marker_ttl = jetstream_api::Nanos::from_secs(60);
        (config.allow_msg_ttl, config.allow_rollup_hdrs) = (true, true);
    });
    round(&mut bench, "zmab", "A: b");
    bench.wait(std::time::Duration::from_secs(3));
    assert_eq!([5, 6, 7, 8].map(|seq| bench.stream.store.load_seq(seq).unwrap().unwrap().subject[2]), *b"zmab");
}

#[test]
fn the_page_after_the_last_subject_is_an_empty_batch() {
    let mut bench = Bench::new(|config| config.allow_direct = true);
    round(&mut bench, "ab", "A: b");
    let sent =
        bench.handle(InputKind::DirectGet, "$JS.API.DIRECT.GET.S", r#"{"multi_last":["s.*"],"seq":3,"batch":2}"#);
    assert!(sent[0].1.starts_with("NATS/1.0 204"), "{sent:?}");
}
