//! Whatever stores a message asks the account for room.

use std::time::Duration;

use jetstream_api::{Nanos, RetentionPolicy, StreamConfig};

use super::{Bench, Published};
use crate::input::InputKind;
use crate::instant_log::as_leader;

const SECOND: Duration = Duration::from_secs(1);

fn limited(room: u64, change: impl FnOnce(&mut StreamConfig)) -> Bench {
    let mut bench = Bench::new(|config| {
        (config.allow_msg_schedules, config.allow_rollup_hdrs, config.allow_atomic) = (true, true, true);
        change(config);
    });
    bench.account.0 = room;
    bench
}

fn is_rejected(published: &Published) -> bool {
    published.iter().any(|(to, _, body)| to == "reply" && body.contains("10002"))
}

fn on_both(test: fn()) {
    test();
    as_leader(test);
}

#[test]
fn a_schedule_that_repeats_leaves_out_what_does_not_fit() {
    on_both(|| {
        let mut bench = limited(3500, |_| {});
        bench.publish("s.a", "Nats-Schedule: @every 1s\r\nNats-Schedule-Target: s.t", &"x".repeat(1000));
        (0..10).for_each(|_| drop(bench.wait(SECOND)));
        assert_eq!(bench.stream.last_seq(), 3);
        bench.account.0 = u64::MAX;
        bench.wait(SECOND);
        assert_eq!(bench.stream.last_seq(), 4);
    });
}

#[test]
fn a_schedule_that_fires_once_needs_only_the_room_that_it_adds_and_waits_for_it() {
    on_both(|| {
        let mut bench = limited(u64::MAX, |_| {});
        let at = "Nats-Schedule: @at 2026-01-01T00:00:01Z\r\nNats-Schedule-Target: s.t";
        bench.publish("s.large", "", &"x".repeat(1000));
        bench.publish("s.own", at, &"x".repeat(1000));
        bench.publish("s.copy", &format!("{at}\r\nNats-Schedule-Source: s.large"), "");
        bench.account.0 = 0;
        (0..3).for_each(|_| drop(bench.wait(SECOND)));
        assert_eq!(bench.stream.last_seq(), 4);
        bench.account.0 = u64::MAX;
        bench.wait(SECOND);
        assert_eq!((bench.stream.last_seq(), bench.stream.state(false).messages), (5, 3));
    });
}

#[test]
fn messages_expire_without_markers_that_do_not_fit() {
    on_both(|| {
        let mut bench = limited(u64::MAX, |config| {
            (config.allow_msg_ttl, config.max_age) = (true, Nanos::from_secs(1));
            config.subject_delete_marker_ttl = Nanos::from_secs(60);
        });
        bench.publish("s.small", "", "");
        bench.publish("s.large", "", &"x".repeat(1000));
        bench.account.0 = 0;
        bench.wait(SECOND + Duration::from_nanos(1));
        bench.wait(Duration::ZERO);
        assert_eq!((bench.stream.last_seq(), bench.stream.state(false).messages), (3, 1));
    });
}

#[test]
fn open_batches_count_and_one_that_does_not_fit_ends() {
    on_both(|| {
        let (mut bench, payload) = (limited(3500, |_| {}), "x".repeat(1000));
        let add = |bench: &mut Bench, id: &str, sequence: u64, more: &str| {
            let headers = format!("Nats-Batch-Id: {id}\r\nNats-Batch-Sequence: {sequence}{more}");
            is_rejected(&bench.publish("s.a", &headers, &payload))
        };
        assert_eq!([("a", 1), ("b", 1), ("b", 2)].map(|(id, sequence)| add(&mut bench, id, sequence, "")), [false; 3]);
        assert!(is_rejected(&bench.publish("s.a", "", &payload)));
        assert!(add(&mut bench, "a", 2, ""));
        assert!(!add(&mut bench, "b", 3, "\r\nNats-Batch-Commit: 1"));
        let footprint = bench.stream.footprint();
        assert_eq!((footprint.batch_bytes, footprint.message_bytes), (0, bench.stream.state(false).bytes));
        assert_eq!(bench.stream.last_seq(), 3);
    });
}

#[test]
fn ids_count_after_their_messages_have_left() {
    on_both(|| {
        let mut bench = limited(2500, |config| {
            (config.retention, config.duplicate_window) = (RetentionPolicy::Interest, Nanos::from_secs(5));
        });
        let publish =
            |bench: &mut Bench, id: u8| is_rejected(&bench.publish("s.a", &format!("Nats-Msg-Id: {id:01000}"), ""));
        assert_eq!([1, 2, 3].map(|id| publish(&mut bench, id)), [false, false, true]);
        bench.wait(6 * SECOND);
        assert!(!publish(&mut bench, 3));
    });
}

#[test]
fn a_rejected_increment_does_not_count() {
    on_both(|| {
        let mut bench = limited(0, |config| (config.allow_msg_schedules, config.allow_msg_counter) = (false, true));
        assert!(is_rejected(&bench.publish("s.a", "Nats-Incr: +5", "")));
        bench.account.0 = u64::MAX;
        let published = bench.publish("s.a", "Nats-Incr: +1", "");
        assert!(published[0].2.contains(r#""val":"1""#), "{published:?}");
    });
}

#[test]
fn waiting_pull_requests_have_a_limit_in_bytes() {
    let mut bench = Bench::new(|_| {});
    bench.add_consumer("C", "");
    let request = format!(r#"{{"batch":1,"group":"{}"}}"#, "g".repeat(1 << 20));
    let mut responses = (0..17).flat_map(|_| bench.handle(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.C", &request));
    assert!(responses.any(|(_, headers, _)| headers.contains("409 Exceeded MaxWaiting")));
}

#[test]
fn a_full_stream_that_discards_old_messages_needs_no_more_than_its_reservation() {
    on_both(|| {
        let mut bench = limited(5000, |config| config.max_bytes = 5000);
        for number in 0..100 {
            assert!(!is_rejected(&bench.publish("s.a", "", &"x".repeat(number * 379 % 1000))), "message {number}");
        }
        let part = |place: &str| format!("Nats-Batch-Id: b\r\nNats-Batch-Sequence: {place}");
        bench.publish("s.a", &part("1"), &"x".repeat(1000));
        bench.publish("s.a", &part("2\r\nNats-Batch-Commit: 1"), &"x".repeat(1000));
        assert_eq!(bench.stream.last_seq(), 102);
        // Other streams have taken a part of what this one has reserved.
        let mut bench = limited(2500, |config| config.max_bytes = 5000);
        assert_eq!((0..5).filter(|_| !is_rejected(&bench.publish("s.a", "", &"x".repeat(1000)))).count(), 2);
    });
}
