//! What a consumer remembers of its messages.

use std::time::Duration;

use disk::CrashOutcome;
use jetstream_api::{AckPolicy, ConsumerConfig, RetentionPolicy};

use super::bench::{Bench, Ears, stream};

const SECOND: Duration = Duration::from_secs(1);

/// It waits 10 s for each of two deliveries, and for two messages at once.
fn config() -> ConsumerConfig {
    ConsumerConfig {
        name: "C".to_owned(),
        durable_name: "C".to_owned(),
        ack_policy: AckPolicy::Explicit,
        ack_wait: (10 * SECOND).into(),
        max_deliver: 2,
        max_ack_pending: 2,
        max_waiting: 8,
        ..ConsumerConfig::default()
    }
}

/// A consumer with three messages.
fn bench() -> Bench {
    let mut bench = Bench::new(config(), stream(None), RetentionPolicy::Limits, Ears::default());
    for _ in 0..3 {
        bench.publish("s", "", "x");
    }
    bench
}

/// Returns the subject for the acknowledgement of the next message.
fn fetch(bench: &mut Bench) -> String {
    bench.pull("inbox", "1");
    bench.sent.last().expect("a delivery").reply.clone()
}

#[test]
fn only_an_acknowledgement_after_the_timeout_is_late() {
    let mut bench = bench();
    let first = fetch(&mut bench);
    bench.pass(11 * SECOND);
    fetch(&mut bench);
    bench.pass(2 * SECOND);
    bench.ack(&first, "+ACK", "");
    let second = fetch(&mut bench);
    for body in ["+WPI", "+ACK"] {
        bench.pass(9 * SECOND);
        bench.ack(&second, body, "");
    }
    let history = bench.history();
    assert_eq!((history.timeouts.count, history.late_acks.count, history.acks), (1, 1, 2));
    assert_eq!(history.slowest_ack.to_duration(), 12 * SECOND);
    assert_eq!(history.last_progress, Some(bench.now.wall - 9 * SECOND));
}

#[test]
fn a_delivery_is_not_judged_by_a_later_wait() {
    let mut bench = bench();
    let first = fetch(&mut bench);
    bench.pass(11 * SECOND);
    fetch(&mut bench);
    let config = ConsumerConfig { ack_wait: (120 * SECOND).into(), ..config() };
    bench.update(config).expect("it is allowed");
    bench.ack(&first, "+ACK", "");
    assert_eq!(bench.history().late_acks.count, 0);
}

#[test]
fn the_delay_of_a_nak_is_no_timeout() {
    let mut bench = bench();
    for seconds in [3, 3600] {
        let reply = fetch(&mut bench);
        bench.ack(&reply, &format!(r#"-NAK {{"delay": {seconds}000000000}}"#), "");
    }
    let history = bench.history();
    assert_eq!((history.delayed, history.delayed_for.to_duration()), (2, 3 * SECOND));
    bench.pass(4 * SECOND);
    fetch(&mut bench);
    assert_eq!((bench.history().delayed, bench.history().timeouts.count), (1, 0));
    bench.pass(11 * SECOND);
    assert_eq!((bench.history().given_up.count, bench.history().timeouts.count), (1, 1));
    fetch(&mut bench);
    bench.stop();
    bench.crash(CrashOutcome::Kept);
    assert_eq!(bench.history().delayed, 1, "the state shows a long delay");
}

#[test]
fn a_delivered_message_is_not_lost() {
    let mut bench = bench();
    fetch(&mut bench);
    for seq in 1..=3 {
        bench.consumer.record_removed(seq, b"s", bench.now.wall, || Some(("max_msgs", seq.max(2))));
        bench.remove(seq);
    }
    assert_eq!(bench.history().removed_unread.count, 2);
    let limit = bench.history().removed_by.expect("a limit has removed them");
    assert_eq!((limit.value, limit.removed.count), (3, 1), "a value is blamed only for its own removals");
}

#[test]
fn a_restart_does_not_make_a_backlog_younger() {
    let mut bench = bench();
    bench.pass(200 * SECOND);
    bench.stop();
    bench.crash(CrashOutcome::Kept);
    let since = bench.history().backlog_since.expect("messages wait");
    assert!(bench.now.wall.since(since) >= 199 * SECOND);
}
