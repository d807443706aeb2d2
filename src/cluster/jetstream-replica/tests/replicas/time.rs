//! Replicas whose data is old, or whose clocks were wrong.

use std::time::Duration;

use crate::cluster::config;
use crate::trio::{TICK, Trio};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

/// Three replicas with one message, which the last one serves.
fn serving() -> Trio {
    let mut trio = Trio::new(config(""));
    trio.publish(1);
    trio.wait_until(serves);
    trio
}

/// Whether the last replica takes a direct get, and does not defer it. Its response may wait for an entry.
fn serves(trio: &mut Trio) -> bool {
    let response = trio.get(2, r#"{"seq":1}"#);
    let is_current = trio.is_current_follower(2);
    assert!(is_current || !response.contains("Nats-Sequence"), "it responds although it is not current");
    is_current && !response.starts_with("NATS/1.0 503")
}

#[test]
fn a_follower_serves_direct_gets_for_a_second_after_it_has_last_heard_its_leader() {
    let mut trio = serving();
    trio.pass(SECOND);
    (0..2).for_each(|at| trio.cut_power(at));
    trio.pass(SECOND);
    assert!(!serves(&mut trio));
}

#[test]
fn a_follower_serves_no_direct_get_right_after_a_pause() {
    let mut trio = serving();
    trio.pass(SECOND);
    trio.pause(3 * SECOND);
    assert!(!serves(&mut trio));
    trio.wait_until(serves);
}

#[test]
fn a_follower_whose_link_is_jammed_stops_serving_although_server_heartbeats_arrive() {
    let mut trio = serving();
    for _ in 0..40 {
        trio.pass(TICK);
        assert!(serves(&mut trio));
    }
    trio.narrow_link = Some(0);
    for _ in 0..=SECOND.as_millis() / TICK.as_millis() {
        serves(&mut trio);
        trio.pass(TICK);
    }
    assert!(!serves(&mut trio));
    trio.narrow_link = None;
    trio.wait_until(serves);
}

#[test]
fn messages_expire_in_time_while_the_log_is_ahead_of_all_clocks() {
    for changes_leader in [false, true] {
        let mut trio = Trio::new(config(r#""max_age":2000000000"#));
        trio.publish(1);
        trio.clock_lag = 3600 * SECOND;
        if changes_leader {
            trio.stop(0);
        }
        for _ in 0..2 {
            trio.publish(1);
            let last_seq = trio.lead(|leader, _| leader.stream().last_seq());
            trio.pass(2 * SECOND - TICK);
            assert!(trio.applied(1).store().contains(last_seq));
            trio.pass(SECOND / 2);
            assert_eq!(trio.applied(1).store().state().msgs, 0);
        }
    }
}

/// Three replicas whose messages live for 20 s, with one message.
fn aging() -> Trio {
    let mut trio = Trio::new(config(r#""max_age":20000000000"#));
    trio.publish(1);
    trio
}

fn left_after(trio: &mut Trio, seconds: u32) -> u64 {
    trio.pass(seconds * SECOND);
    trio.lead(|leader, _| leader.applied().store().state().msgs)
}

#[test]
fn messages_age_by_monotonic_time_while_clocks_are_in_doubt() {
    for lag in [Duration::ZERO, HOUR, 2 * HOUR] {
        let mut trio = aging();
        trio.stop(0);
        (trio.clock_lead, trio.clock_lag, trio.clock_doubt) = (HOUR, lag, Some(HOUR));
        assert_eq!(left_after(&mut trio, 10), 1);
        trio.publish(1);
        assert_eq!([8, 6, 4, 4].map(|seconds| left_after(&mut trio, seconds)), [2, 1, 1, 0], "{lag:?}");
    }
}

#[test]
fn messages_from_a_doubt_keep_their_lifetime_whichever_clock_was_right() {
    for (lead, restarts) in [(HOUR, false), (HOUR, true), (Duration::ZERO, false), (Duration::ZERO, true)] {
        let mut trio = aging();
        trio.pass(10 * SECOND);
        trio.clock_doubt = Some(HOUR);
        trio.publish(1);
        trio.pass(TICK);
        (0..3).filter(|_| restarts).for_each(|at| trio.stop(at));
        (trio.clock_lead, trio.clock_doubt) = (lead, None);
        (0..3).filter(|_| restarts).for_each(|at| trio.start(at));
        assert_eq!([18, 16].map(|seconds| left_after(&mut trio, seconds)), [1, 0], "{lead:?} {restarts}");
    }
}

#[test]
fn a_message_that_is_a_few_seconds_ahead_does_not_age_by_the_wrong_clock_of_a_later_one() {
    let mut trio = aging();
    trio.pass(5 * SECOND);
    (trio.clock_lag, trio.clock_doubt) = (6 * SECOND, Some(HOUR));
    trio.publish(1);
    trio.clock_doubt = None;
    trio.publish(1);
    assert_eq!([18, 16].map(|seconds| left_after(&mut trio, seconds)), [3, 0]);
}

#[test]
fn messages_keep_their_lifetime_under_the_next_leader_if_all_known_clocks_were_behind() {
    let mut trio = aging();
    trio.pass(10 * SECOND);
    trio.clock_doubt = Some(Duration::ZERO);
    trio.publish(1);
    (trio.clock_lead, trio.clock_doubt) = (HOUR, None);
    assert_eq!(left_after(&mut trio, 12), 1);
    trio.stop(0);
    assert_eq!([6, 4].map(|seconds| left_after(&mut trio, seconds)), [1, 0]);
}

#[test]
fn an_empty_stream_returns_from_the_future() {
    let mut trio = aging();
    trio.clock_lag = HOUR;
    assert_eq!(left_after(&mut trio, 23), 0);
    trio.publish(1);
    trio.wait_until_equal();
    trio.stop(0);
    let ahead = trio.lead(|leader, context| leader.applied().store().state().last_time.since(context.now.wall));
    assert_eq!(ahead, Duration::ZERO);
    assert_eq!([15, 10].map(|seconds| left_after(&mut trio, seconds)), [1, 0]);
}
