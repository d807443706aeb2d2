//! A read that fails is never taken for a message that does not exist.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use disk::{Fault, FaultKind, Operation, SimDisk};
use jetstream_api::ErrorCode;
use jetstream_api::request::MsgGetRequest;
use store::{FileStore, StoreLocation};

use super::Bench;
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::stream::Stream;

/// Acts, completes the syncs, and returns the headers of what was sent.
fn act(bench: &mut Bench, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>)) -> Vec<String> {
    let sent = bench.context(|stream, context| {
        act(stream, context);
        while let Some(sync) = stream.start_sync(context) {
            stream.handle_synced(sync.run(), context);
        }
    });
    sent.into_iter().map(|(_, headers, _)| headers).collect()
}

fn handle(bench: &mut Bench, kind: InputKind, subject: &str, (headers, payload): (&str, &str)) -> Vec<String> {
    let (subject, headers, payload) = (subject.as_bytes(), headers.as_bytes(), payload.as_bytes());
    act(bench, |stream, context| stream.handle(&Input { kind, subject, reply: b"reply", headers, payload }, context))
}

/// A stream with one message on `s.a`, whose block cannot be opened.
fn failing(headers: &str) -> (SimDisk, Bench) {
    let disk = SimDisk::new(1);
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/S"));
    let mut bench = Bench::on(
        |config| (config.allow_direct, config.allow_msg_schedules, config.allow_rollup_hdrs) = (true, true, true),
        |config| Box::new(FileStore::open(location, config, clock::Timestamp::EPOCH).expect("there is space")),
    );
    handle(&mut bench, InputKind::Publish, "s.a", (headers, "body"));
    bench.stream.store.drop_caches();
    let (operation, kind) = (Operation::Open, FaultKind::TooManyFiles);
    disk.add_fault(Fault { operation, path_part: ".blk".to_owned(), skip: 0, times: u64::MAX, kind });
    (disk, bench)
}

#[test]
fn gets_report_the_failure() {
    let (_, mut bench) = failing("");
    let requests = [
        r#"{"seq":1}"#,
        r#"{"last_by_subj":"s.a"}"#,
        r#"{"seq":1,"batch":2}"#,
        r#"{"multi_last":["s.a"]}"#,
        r#"{"start_time":"2020-01-01T00:00:00Z"}"#,
    ];
    for request in requests {
        let sent = handle(&mut bench, InputKind::DirectGet, "$JS.API.DIRECT.GET.S", ("", request));
        assert_eq!(sent, ["NATS/1.0 503\r\n\r\n"], "{request}");
    }
    let error = bench.stream.message(&MsgGetRequest { seq: 1, ..MsgGetRequest::default() }).expect_err("it fails");
    assert_eq!(error.err_code, ErrorCode::StreamStoreFailed.error().err_code);
    let faults = bench.stream.state(false).lost.expect("it is reported").faults;
    assert!(matches!(&faults[..], [fault] if fault.starts_with("cannot read its messages")), "{faults:?}");
}

#[test]
fn a_schedule_waits_until_it_can_be_read() {
    let schedule = "NATS/1.0\r\nNats-Schedule: @at 2026-01-01T00:00:01Z\r\nNats-Schedule-Target: s.done\r\n\r\n";
    let (disk, mut bench) = failing(schedule);
    let wait = |bench: &mut Bench| {
        bench.now.wall = bench.now.wall + Duration::from_secs(2);
        act(bench, |stream, context| _ = stream.handle_timer(context));
        bench.stream.store.state().last_seq
    };
    assert_eq!(wait(&mut bench), 1);
    let due_at = bench.stream.publishing.schedules.next_deadline(1, bench.now.wall);
    assert!(due_at > Some(bench.now.wall), "it is tried again after a pause");
    disk.heal();
    assert_eq!(wait(&mut bench), 2);
}

#[test]
fn what_only_a_deleted_consumer_needed_goes_when_it_can_be_read() {
    let (disk, mut bench) = failing("");
    bench.add_consumer_to_disk("c");
    std::sync::Arc::make_mut(&mut bench.stream.config).retention = jetstream_api::RetentionPolicy::Interest;
    act(&mut bench, |stream, context| assert!(stream.delete_consumer("c", context).unwrap()));
    assert_eq!(bench.stream.store.state().msgs, 1);
    disk.heal();
    assert!(bench.stream.next_deadline(bench.now).is_some());
    act(&mut bench, |stream, context| drop(stream.handle_timer(context).unwrap()));
    assert_eq!(bench.stream.store.state().msgs, 0);
}

#[test]
fn a_schedule_that_cannot_be_read_when_the_clock_is_set_back_gets_its_new_time_later() {
    let (disk, mut bench) = failing("NATS/1.0\r\nNats-Schedule: @every 10s\r\nNats-Schedule-Target: s.t\r\n\r\n");
    bench.now.wall = bench.now.wall - Duration::from_secs(3600);
    for wait in [1, 10] {
        act(&mut bench, |stream, context| drop(stream.handle_timer(context)));
        let (due_at, _) = bench.stream.next_deadline(bench.now).expect("a schedule");
        assert_eq!(due_at.since(bench.now.wall), Duration::from_secs(wait));
        bench.now.wall = due_at;
        disk.heal();
    }
}
