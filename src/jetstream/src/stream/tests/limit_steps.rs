//! Lower limits take steps, and leave the messages that a single update leaves.

use jetstream_api::StreamConfig;

use super::Bench;
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;
use crate::{LimitStep, LimitSteps, Lookup};

/// Stores messages of `len` bytes on 3 subjects in turn, and updates the stream. Returns the sequences that are left, and the most
/// that one step or the update has removed.
fn lower(msgs: u64, len: usize, change: fn(&mut StreamConfig)) -> (Vec<u64>, u64) {
    let mut bench = Bench::new(|_| {});
    let payload = &vec![0; len];
    bench.context(|stream, context| {
        for subject in (0..msgs).map(|number| format!("s.{}", number % 3)) {
            let subject = subject.as_bytes();
            stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"", headers: b"", payload }, context);
        }
    });
    let mut config = bench.stream.config().clone();
    change(&mut config);
    let mut steps = LimitSteps::new(&config, &bench.stream).expect("the limits differ");
    let mut removed_max = 0;
    let mut is_done = false;
    while !is_done {
        let before = bench.stream.state(false).messages;
        bench.context(|stream, context| {
            is_done = steps.step(stream, context) == LimitStep::Done;
            if is_done {
                stream.update(config.clone(), context).expect("memory doesn't fail");
            }
        });
        removed_max = removed_max.max(before - bench.stream.state(false).messages);
    }
    ((1..=msgs).filter(|seq| bench.stream.store.is_stored(*seq)).collect(), removed_max)
}

fn check_totals() {
    // A block has 15 of these messages.
    let len = 512 << 10;
    let (left, removed_max) = lower(70, len, |config| config.max_msgs = 10);
    assert!(left == Vec::from_iter(61..=70) && removed_max <= 30, "{left:?} {removed_max}");
    let (left, removed_max) = lower(70, len, |config| config.max_bytes = 2 << 20);
    assert!(left == [68, 69, 70] && removed_max <= 30, "{left:?} {removed_max}");
    let (left, _) = lower(70, len, |config| (config.max_msgs, config.discard) = (10, super::DiscardPolicy::New));
    assert_eq!(left.len(), 70);
}

#[test]
fn lower_totals_take_steps() {
    check_totals();
    as_leader(check_totals);
}

fn check_subjects() {
    let (left, removed_max) = lower(9000, 0, |config| config.max_msgs_per_subject = 2);
    assert!(left == Vec::from_iter(8995..=9000) && removed_max <= 4096, "{left:?} {removed_max}");
}

#[test]
fn a_lower_limit_per_subject_takes_steps() {
    check_subjects();
    as_leader(check_subjects);
}

fn check_both() {
    let (left, removed_max) = lower(9000, 0, |config| (config.max_msgs, config.max_msgs_per_subject) = (8900, 2));
    assert!(left == Vec::from_iter(8995..=9000) && removed_max <= 4096, "{left:?} {removed_max}");
    // Each counts 16 bytes, its subject and its payload in memory, and 30 bytes in a file: 4 fit in either case.
    let (left, _) = lower(70, 1000, |config| (config.max_bytes, config.max_msgs_per_subject) = (4200, 2));
    assert_eq!(left, [67, 68, 69, 70]);
}

#[test]
fn a_total_and_a_limit_per_subject_take_steps_together() {
    check_both();
    as_leader(check_both);
}

fn check_blame() {
    let mut bench = Bench::new(|config| config.max_msgs = 1000);
    bench.add_consumer("c", "");
    for _ in 0..5 {
        bench.publish("s.a", "", "");
    }
    let config = StreamConfig { max_msgs: 2, max_msgs_per_subject: 100, ..bench.stream.config().clone() };
    let mut steps = LimitSteps::new(&config, &bench.stream).expect("the limits differ");
    bench.context(|stream, context| assert_eq!(steps.step(stream, context), LimitStep::Taken));
    bench.context(|stream, context| {
        let history = stream.with_consumer("c", context, |consumer, upstream, context| {
            consumer.history(Lookup::InFiles, upstream, context)
        });
        let limit = history.and_then(|history| history.removed_by).expect("a limit has removed messages");
        assert_eq!((limit.setting.as_str(), limit.value, limit.removed.count), ("max_msgs", 2, 3));
    });
}

#[test]
fn what_the_steps_remove_is_blamed_on_the_new_limit() {
    check_blame();
    as_leader(check_blame);
}
