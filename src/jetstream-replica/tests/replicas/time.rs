//! Replicas whose data is old, or whose clocks were wrong.

use std::time::Duration;

use crate::cluster::config;
use crate::trio::{TICK, Trio};

const SECOND: Duration = Duration::from_secs(1);

/// Three replicas with one message, which the last one serves.
fn serving() -> Trio {
    let mut trio = Trio::new(config(""));
    trio.publish(1);
    trio.wait_until(serves);
    trio
}

/// Whether the last replica takes a direct get. Its response may wait for an entry.
fn serves(trio: &mut Trio) -> bool {
    !trio.get(2, r#"{"seq":1}"#).starts_with("NATS/1.0 503")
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
