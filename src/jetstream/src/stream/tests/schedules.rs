//! Which schedules a stream knows.

use std::sync::Arc;
use std::time::Duration;

use disk::{CrashOutcome, SimDisk};
use jetstream_api::request::PurgeRequest;
use jetstream_api::{RetentionPolicy, StreamConfig};
use store::{Durability, FileStore, Filter, StoreConfig, StoreLocation};

use super::{Bench, on, say};
use crate::input::{Input, InputKind};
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
            bench.context(|stream, context| {
                _ = stream
                    .publish_internal(subject.as_bytes(), block.as_bytes(), b"", 0, context)
                    .expect("there is room")
            });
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

/// Publishes without waiting for the disk.
fn publish_unsynced(bench: &mut Bench, subject: &str, headers: &str) -> Option<store::SyncRequest> {
    let headers = format!("NATS/1.0\r\n{headers}\r\n\r\n");
    let (subject, headers) = (subject.as_bytes(), headers.as_bytes());
    let input = Input { kind: InputKind::Publish, subject, reply: b"", headers, payload: b"" };
    say(bench, |stream, context| stream.handle(&input, context)).1
}

fn finish(bench: &mut Bench, mut request: Option<store::SyncRequest>) {
    while let Some(outcome) = request.map(store::SyncRequest::run) {
        request = say(bench, |stream, context| stream.handle_synced(outcome, context)).1;
    }
}

/// Lets time pass and runs the timers, without waiting for the disk.
fn fire(bench: &mut Bench, seconds: u64) -> Option<store::SyncRequest> {
    bench.now.wall = bench.now.wall + Duration::from_secs(seconds);
    say(bench, |stream, context| _ = stream.handle_timer(context).expect("the disk is well")).1
}

/// A stream on this disk with a schedule that is due in a second.
fn planned(disk: &SimDisk) -> Bench {
    let mut bench = on(disk, allow);
    let request = publish_unsynced(&mut bench, "s.plan", &at(1, "s.due"));
    finish(&mut bench, request);
    bench
}

/// The schedules and their messages after a kill, when all is done.
fn counts_after_kill(disk: &SimDisk) -> [u64; 2] {
    let mut bench = on(&disk.after_crash(CrashOutcome::Kept), allow);
    let request = fire(&mut bench, 5);
    finish(&mut bench, request);
    [count(&bench, "s.plan"), count(&bench, "s.due")]
}

#[test]
fn a_schedule_that_has_fired_goes_after_a_kill() {
    let disk = SimDisk::new(1);
    let _unsynced = fire(&mut planned(&disk), 1);
    assert_eq!(counts_after_kill(&disk), [0, 1]);
}

#[test]
fn a_schedule_that_has_fired_goes_after_a_kill_that_follows_the_state() {
    let disk = SimDisk::new(1);
    let (mut bench, mut counts) = (planned(&disk), [9; 2]);
    bench.now.wall = bench.now.wall + Duration::from_secs(1);
    say(&mut bench, |stream, context| {
        stream.handle_timer(context).expect("the disk is well");
        assert!(stream.checkpoint().expect("the disk is well"));
        counts = counts_after_kill(&disk);
    });
    assert_eq!(counts, [0, 1]);
}

#[test]
fn a_state_that_is_written_aside_has_the_latest_schedules() {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), "/store/jetstream/A/streams/S".as_ref());
    let mut bench = Bench::on(allow, |config| {
        let config = StoreConfig { durability: Durability::Written, ..config };
        Box::new(FileStore::open(location, config, clock::Timestamp::EPOCH).expect("there is space"))
    });
    bench.stream.checkpoint().expect("the disk is well");
    bench.publish("s.plan", &at(1, "s.due"), "");
    let mut request = None;
    say(&mut bench, |stream, context| request = stream.start_maintenance_sync(true, context));
    finish(&mut bench, request);
    assert_eq!(counts_after_kill(&disk), [0, 1]);
}

#[test]
fn a_schedule_that_follows_a_firing_one_on_its_subject_stays() {
    let mut bench = planned(&SimDisk::new(1));
    let request = fire(&mut bench, 1);
    assert!(publish_unsynced(&mut bench, "s.plan", &at(3, "s.due")).is_none(), "a sync is under way");
    finish(&mut bench, request);
    let request = fire(&mut bench, 2);
    finish(&mut bench, request);
    assert_eq!([count(&bench, "s.plan"), count(&bench, "s.due")], [0, 2]);
}

#[test]
fn a_schedule_fires_again_if_a_full_disk_revokes_its_message() {
    let disk = SimDisk::new(1);
    let mut bench = planned(&disk);
    disk.set_capacity(Some(0));
    let request = fire(&mut bench, 1);
    finish(&mut bench, request);
    assert_eq!(count(&bench, "s.due"), 0);
    disk.set_capacity(None);
    let request = fire(&mut bench, 1);
    finish(&mut bench, request);
    assert_eq!([count(&bench, "s.plan"), count(&bench, "s.due")], [0, 1]);
}

fn with_interest() -> Bench {
    let mut bench = Bench::new(|config| {
        allow(config);
        config.retention = RetentionPolicy::Interest;
    });
    bench.add_consumer("due", "s.due");
    bench
}

#[test]
fn interest_retention_keeps_a_schedule_until_it_fires() {
    let test = || {
        let mut bench = with_interest();
        bench.publish("s.unwanted", &at(1, "s.due"), "1");
        bench.add_consumer("all", "s.plan.*");
        bench.publish("s.plan.acknowledged", &at(2, "s.due"), "2");
        assert_eq!(bench.take("all").as_deref(), Some("2"));
        bench.publish("s.plan.left", &at(3, "s.due"), "3");
        bench.context(|stream, context| assert!(stream.delete_consumer("all", context).expect("no disk")));
        bench.context(|stream, context| stream.record_no_absent_consumer(context));
        for payload in ["1", "2", "3"] {
            bench.wait(Duration::from_secs(1));
            assert_eq!(bench.take("due").as_deref(), Some(payload));
        }
        assert_eq!(count(&bench, ">"), 0);
    };
    test();
    as_leader(test);
}

#[test]
fn interest_retention_drops_a_schedule_that_is_cancelled() {
    let test = || {
        let mut bench = with_interest();
        bench.add_consumer("seen", "s.seen");
        for subject in ["s.unwanted", "s.seen", "s.ended"] {
            bench.publish(subject, &at(1, "s.due"), "schedule");
        }
        assert_eq!((bench.take("seen").as_deref(), count(&bench, ">")), (Some("schedule"), 3));
        bench.publish("s.unwanted", "", "");
        bench.publish("s.seen", "", "cancel");
        bench.publish("s.other", "Nats-Scheduler: s.ended\r\nNats-Schedule-Next: purge", "");
        assert_eq!(bench.take("seen").as_deref(), Some("cancel"));
        bench.wait(Duration::from_secs(1));
        assert_eq!(count(&bench, ">"), 0);
    };
    test();
    as_leader(test);
}
