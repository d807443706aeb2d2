//! Expiry takes rounds with pauses, and many messages take steps.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use clock::Now;
use jetstream_api::{Nanos, StreamConfig};

use super::{Bench, on_disk, say, sync};
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;

const SECOND: Duration = Duration::from_secs(1);
const MILLISECOND: Duration = Duration::from_millis(1);

fn with_markers(config: &mut StreamConfig) {
    (config.allow_rollup_hdrs, config.allow_msg_ttl) = (true, true);
    config.subject_delete_marker_ttl = Nanos::from_secs(600);
    config.max_age = Nanos::from_secs(10);
}

fn put(bench: &mut Bench, keys: Range<u64>, headers: &[u8]) {
    bench.context(|stream, context| {
        for subject in keys.map(|key| format!("s.{key}")) {
            let subject = subject.as_bytes();
            stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"", headers, payload: b"" }, context);
        }
    });
}

fn pass(bench: &mut Bench, span: Duration) {
    bench.now = Now { wall: bench.now.wall + span, mono: bench.now.mono + span };
}

fn is_due(bench: &mut Bench) -> bool {
    bench.stream.next_deadline(bench.now).is_some_and(|(at, _)| at <= bench.now.wall)
}

fn keys_get_their_markers_in_steps(headers: &[u8], max_age: Nanos) {
    let mut bench = Bench::new(|config| {
        with_markers(config);
        config.max_age = max_age;
    });
    put(&mut bench, 0..5000, headers);
    // Its second value belongs to another step than the first.
    put(&mut bench, 0..1, headers);
    pass(&mut bench, 601 * SECOND);
    put(&mut bench, 4999..5000, headers);
    while is_due(&mut bench) {
        let before = bench.stream.last_seq();
        bench.wait(Duration::ZERO);
        assert!(bench.stream.last_seq() - before < 2100);
    }
    assert_eq!((bench.stream.last_seq(), bench.stream.state(false).first_seq), (5002 + 4999, 5002));
    let mut subject_of = |seq| bench.stream.store.load_seq(seq).expect("memory").expect("a marker").subject;
    let marked = BTreeSet::from_iter((5003..=5002 + 4999).map(&mut subject_of));
    assert_eq!(marked, (0..4999).map(|key| format!("s.{key}").into_bytes()).collect());
}

#[test]
fn keys_that_expire_together_get_their_markers_in_steps() {
    keys_get_their_markers_in_steps(b"", Nanos::from_secs(10));
    as_leader(|| keys_get_their_markers_in_steps(b"NATS/1.0\r\nNats-TTL: 600\r\n\r\n", Nanos::from_secs(0)));
}

#[test]
fn a_step_grows_by_the_messages_that_have_arrived() {
    let mut bench = Bench::new(with_markers);
    put(&mut bench, 0..7000, b"");
    bench.wait(11 * SECOND);
    put(&mut bench, 7000..10_000, b"");
    bench.wait(Duration::ZERO);
    assert!(bench.stream.state(false).first_seq > 7000);
}

#[test]
fn a_lower_maximum_age_leaves_markers_too() {
    let mut bench = Bench::new(with_markers);
    put(&mut bench, 0..1, b"");
    pass(&mut bench, 5 * SECOND);
    put(&mut bench, 1..2, b"");
    bench.wait(6 * SECOND);
    let config = StreamConfig { max_age: Nanos::from_secs(2), ..bench.stream.config().clone() };
    bench.context(|stream, context| _ = stream.update(config, context).expect("memory doesn't fail"));
    bench.wait(Duration::ZERO);
    assert_eq!((bench.stream.last_seq(), bench.stream.state(false).first_seq), (4, 3));
}

#[test]
fn a_value_in_flight_gets_no_marker() {
    let mut bench = on_disk(with_markers);
    let input = Input { kind: InputKind::Publish, subject: b"s.a", reply: b"", headers: b"", payload: b"" };
    let (_, request) = say(&mut bench, |stream, context| stream.handle(&input, context));
    sync(&mut bench, request);
    pass(&mut bench, 11 * SECOND);
    let (_, request) = say(&mut bench, |stream, context| {
        stream.handle(&input, context);
        stream.handle_timer(context).expect("the disk works");
    });
    sync(&mut bench, request);
    assert_eq!((bench.stream.last_seq(), bench.stream.state(false).first_seq), (2, 2));
}

fn steady_messages_expire_in_rounds() {
    let mut bench = Bench::new(|config| config.max_age = Nanos::from_secs(1));
    let mut timers = 0;
    for millisecond in 0..2200_u64 {
        if millisecond < 1000 {
            put(&mut bench, 0..1, b"");
        }
        pass(&mut bench, MILLISECOND);
        if is_due(&mut bench) {
            timers += 1;
            bench.wait(Duration::ZERO);
        }
        let gone = bench.stream.last_seq() - bench.stream.state(false).messages;
        let expired = (millisecond + 2).saturating_sub(1000).min(1000);
        assert!(gone <= expired && expired <= gone + 101, "{gone} are gone, and {expired} have expired");
    }
    assert!(timers <= 11, "{timers}");
}

#[test]
fn steady_expiry_takes_ten_rounds_a_second() {
    steady_messages_expire_in_rounds();
    as_leader(steady_messages_expire_in_rounds);
}
