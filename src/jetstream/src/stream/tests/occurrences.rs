//! What a stream reports for the counts of its server.

use std::cell::RefCell;
use std::time::Duration;

use super::Bench;
use crate::environment::{Environment, StreamContext};
use crate::input::{Input, InputKind};
use crate::{Content, Occurrence};

#[derive(Default)]
struct Recorder(RefCell<Vec<String>>);

impl Environment for Recorder {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }

    fn record(&self, occurrence: Occurrence<'_>) {
        self.0.borrow_mut().push(format!("{occurrence:?}"));
    }
}

fn pull(bench: &mut Bench, consumer: &str, body: &str) -> String {
    let (recorder, subject) = (Recorder::default(), format!("$JS.API.CONSUMER.MSG.NEXT.S.{consumer}"));
    let (subject, payload) = (subject.as_bytes(), body.as_bytes());
    bench.context(|stream, context| {
        let mut context =
            StreamContext { now: context.now, outputs: context.outputs, rng: context.rng, environment: &recorder };
        stream.handle(&Input { kind: InputKind::Pull, subject, reply: b"reply", headers: b"", payload }, &mut context);
        let _ = stream.deliver(100, &mut context);
    });
    recorder.0.into_inner().concat()
}

#[test]
fn only_pull_requests_that_cannot_succeed_are_recorded() {
    let mut bench = Bench::new(|_| {});
    bench.add_consumer("c", "");
    assert_eq!(pull(&mut bench, "c", r#"{"batch": 1, "no_wait": true}"#), "");
    assert!(pull(&mut bench, "gone", "1").starts_with("NoConsumer"));
    assert!(pull(&mut bench, "c", r#"{"batch": 1, "min_pending": 1}"#).starts_with("PullRefused"));
    for _ in 0..2 {
        bench.publish("s.a", "", &"x".repeat(500));
    }
    let small = r#"{"batch": 9, "max_bytes": 100}"#;
    assert_eq!(pull(&mut bench, "c", small), "");
    assert!(pull(&mut bench, "c", small).starts_with("PullTooSmall"));
    assert_eq!(pull(&mut bench, "c", r#"{"batch": 9, "max_bytes": 700}"#), "");
    assert_eq!(pull(&mut bench, "c", small), "", "a delivery came between");
}

#[test]
fn one_duplicate_in_a_second_is_compared_with_the_stored_message() {
    let mut bench = Bench::new(|config| config.duplicate_window = Duration::from_secs(60).into());
    bench.publish("s.a", "Nats-Msg-Id: 1", "x");
    for (millis, subject, payload, content) in [
        (0, "s.a", "x", Content::Same),
        (500, "s.a", "y", Content::Same),
        (500, "s.a", "y", Content::Different),
        (1000, "s.a", "x", Content::Same),
        (1000, "s.b", "x", Content::Different),
    ] {
        bench.wait(Duration::from_millis(millis));
        bench.publish(subject, "Nats-Msg-Id: 1", payload);
        assert_eq!(bench.stream.duplicate_sample.content(), content, "{subject} {payload}");
    }
}
