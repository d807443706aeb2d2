//! Which schedules a stream knows.

use std::time::Duration;

use jetstream_api::StreamConfig;
use jetstream_api::request::PurgeRequest;
use store::Filter;

use super::Bench;
use crate::instant_log::as_leader;

fn at(second: u8, target: &str) -> String {
    format!("Nats-Schedule: @at 2026-01-01T00:00:{second:02}Z\r\nNats-Schedule-Target: {target}")
}

fn allow(config: &mut StreamConfig) {
    (config.allow_msg_schedules, config.allow_rollup_hdrs) = (true, true);
}

fn count(bench: &Bench, subject: &str) -> u64 {
    bench.stream.store.subject_totals(&Filter::new(subject.as_bytes())).iter().map(|(_, msgs)| msgs).sum()
}

#[test]
fn only_the_message_of_a_client_cancels_the_schedule_on_its_subject() {
    let test = || {
        let mut bench = Bench::new(allow);
        bench.publish("s.first", &at(1, "s.second"), "");
        bench.publish("s.second", &at(2, "s.done"), "");
        bench.publish("s.third", &at(2, "s.never"), "");
        bench.publish("s.third", "", "");
        (0..2).for_each(|_| drop(bench.wait(Duration::from_secs(1))));
        assert_eq!([count(&bench, "s.done"), count(&bench, "s.never")], [1, 0]);
    };
    test();
    as_leader(test);
}

#[test]
fn schedules_are_forgotten_with_their_messages() {
    let test = || {
        let mut bench = Bench::new(|config| {
            allow(config);
            config.max_msgs = 1;
        });
        bench.publish("s.a", &at(1, "s.t"), "");
        bench.publish("s.b", "", "");
        assert_eq!(bench.stream.next_deadline(bench.now), None);
        bench.publish("s.a", &at(1, "s.t"), "");
        bench.context(|stream, context| {
            _ = stream.purge(&PurgeRequest::default(), context).expect("memory doesn't fail")
        });
        assert_eq!(bench.stream.next_deadline(bench.now), None);
    };
    test();
    as_leader(test);
}

#[test]
fn an_update_that_allows_schedules_starts_those_that_are_stored() {
    let test = || {
        let mut bench = Bench::new(|_| {});
        // A mirror stores such messages as they come.
        let mut store = |subject: &str, headers: &str| {
            let block = format!("NATS/1.0\r\n{headers}\r\n\r\n");
            let message = (subject.as_bytes(), block.as_bytes(), b"".as_slice());
            bench.context(|stream, context| _ = stream.publish_internal(message, 0, context).expect("there is room"));
        };
        for name in ["open", "fired", "cancelled"] {
            store(&format!("s.{name}"), &at(0, &format!("s.to.{name}")));
        }
        (0..1500).for_each(|_| store("s.other", "A: b"));
        store("s.late", &at(0, "s.to.late"));
        store("s.replaced", &at(0, "s.to.replaced"));
        store("s.to.fired", "Nats-Scheduler: s.fired\r\nNats-Schedule-Next: purge");
        let mut config = bench.stream.config().clone();
        allow(&mut config);
        bench.context(|stream, context| _ = stream.update(config, context).expect("memory doesn't fail"));
        bench.wait(Duration::ZERO);
        bench.publish("s.cancelled", "", "");
        bench.publish("s.replaced", "", "");
        while bench.stream.next_deadline(bench.now).is_some() {
            bench.wait(Duration::ZERO);
        }
        let counts =
            ["open", "late", "fired", "cancelled", "replaced"].map(|name| count(&bench, &format!("s.to.{name}")));
        assert_eq!(counts, [1, 1, 1, 0, 0]);
    };
    test();
    as_leader(test);
}

#[test]
fn schedules_continue_after_the_clock_was_ahead() {
    let test = || {
        let every = |target: &str| format!("Nats-Schedule: @every 1s\r\nNats-Schedule-Target: {target}");
        let (mut bench, hour) = (Bench::new(allow), Duration::from_secs(3600));
        bench.publish("s.before", &every("s.old"), "");
        bench.now.wall = bench.now.wall + hour;
        bench.wait(Duration::from_secs(1));
        bench.now.wall = bench.now.wall - hour;
        assert_eq!(bench.stream.next_deadline(bench.now), Some((bench.now.wall, "schedule")));
        bench.wait(Duration::ZERO);
        bench.publish("s.after", &every("s.new"), "");
        (0..3).for_each(|_| drop(bench.wait(Duration::from_secs(1))));
        assert_eq!([count(&bench, "s.old"), count(&bench, "s.new")], [4, 3]);
    };
    test();
    as_leader(test);
}
