//! A wall clock that was ahead, and has returned.

use std::time::Duration;

use clock::Now;
use store::{MemoryStore, NewMessage};

use super::Bench;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

/// Lets time pass in steps, and runs the timer only when the stream has asked for it. Returns the messages that are left.
fn pass(bench: &mut Bench, seconds: u32) -> u64 {
    for _ in 0..seconds * 10 {
        let due_at = bench.stream.next_deadline(bench.now).map(|(at, _)| at);
        bench.now = Now { wall: bench.now.wall + SECOND / 10, mono: bench.now.mono + SECOND / 10 };
        if due_at.is_some_and(|at| at <= bench.now.wall) {
            bench.wait(Duration::ZERO);
        }
    }
    bench.stream.state(false).messages
}

#[test]
fn messages_expire_after_the_clock_was_ahead() {
    let mut bench = Bench::new(|config| config.max_age = (SECOND * 5).into());
    bench.now.wall = bench.now.wall + HOUR;
    bench.publish("s.a", "", "ahead");
    bench.now.wall = bench.now.wall - HOUR;
    assert_eq!(pass(&mut bench, 3), 1);
    bench.publish("s.a", "", "later");
    assert_eq!([pass(&mut bench, 3), pass(&mut bench, 3)], [1, 0]);
}

#[test]
fn after_a_start_a_message_from_the_future_expires_last() {
    let now = Bench::new(|_| {}).now.wall;
    let mut bench = Bench::on(
        |config| config.max_age = (SECOND * 5).into(),
        |config| {
            let mut store = MemoryStore::new(config);
            for time in [now, now + HOUR] {
                store.append(NewMessage { subject: b"s.a", headers: b"", payload: b"" }, time).unwrap();
            }
            store.start_sync().unwrap();
            Box::new(store)
        },
    );
    assert_eq!([pass(&mut bench, 4), pass(&mut bench, 2), pass(&mut bench, 6)], [2, 1, 0]);
}

#[test]
fn an_empty_stream_returns_from_the_future() {
    let mut bench =
        Bench::new(|config| (config.max_age, config.duplicate_window) = ((SECOND * 5).into(), SECOND.into()));
    bench.now.wall = bench.now.wall + HOUR;
    bench.publish("s.a", "Nats-Msg-Id: 1", "ahead");
    bench.now.wall = bench.now.wall - HOUR;
    assert_eq!(pass(&mut bench, 6), 0);
    bench.publish("s.a", "Nats-Msg-Id: 2", "right");
    assert!(bench.stream.store.state().last_time.since(bench.now.wall) < SECOND);
    assert_eq!(bench.stream.store.seq_from_time(bench.now.wall + SECOND).unwrap(), 3);
    assert_eq!([pass(&mut bench, 4), pass(&mut bench, 2)], [1, 0]);
    assert_eq!(bench.stream.message_ids(), 0);
}
