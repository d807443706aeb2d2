//! A wall clock that was ahead, and has returned.

use std::time::Duration;

use clock::Now;
use jetstream_api::{AckPolicy, ConsumerConfig};
use store::{ConsumerStore, Delivery, Durability, MemoryConsumerStore, MemoryStore, NewMessage};

use super::Bench;
use crate::consumer::{ConsumerParts, consumer_store_config};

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

#[test]
fn a_restored_consumer_delivers_again_after_the_usual_wait_if_the_clock_was_ahead() {
    let mut bench = Bench::new(|_| {});
    let ahead = bench.now.wall + HOUR;
    bench.now.wall = ahead;
    bench.publish("s.a", "", "job");
    bench.now.wall = ahead - HOUR;
    let config = ConsumerConfig {
        name: "c".to_owned(),
        ack_policy: AckPolicy::Explicit,
        ack_wait: (SECOND * 5).into(),
        max_deliver: -1,
        max_ack_pending: -1,
        max_waiting: 512,
        ..ConsumerConfig::default()
    };
    let mut store = Box::new(MemoryConsumerStore::new(consumer_store_config(&config, Durability::Synced)));
    store.update_delivered(Delivery { consumer_seq: 1, stream_seq: 1, count: 1, at: ahead }).unwrap();
    let parts = ConsumerParts { created: bench.now.wall, config, store };
    bench.context(|stream, context| stream.add_consumer(parts, context).unwrap());
    assert_eq!(bench.take("c"), None);
    pass(&mut bench, 6);
    assert_eq!(bench.take("c").as_deref(), Some("job"));
}
