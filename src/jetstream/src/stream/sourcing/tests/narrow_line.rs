//! Mirrors and sources whose origins share a line of 128 kbit/s with 600 ms of delay each way, which keeps the order.

use std::collections::VecDeque;
use std::time::Duration;

use disk::CrashOutcome;
use jetstream_api::StreamSourceInfo;

use super::host::{Host, Sent};
use super::network::{named, respond};
use crate::input::InputKind;
use crate::instant_log::as_leader;

const BYTES_PER_MS: usize = 16;
const DELAY_MS: usize = 600;
const TICK_MS: usize = 100;
const MIRROR: &str = r#"{"mirror":{"name":"O","external":{"api":"$JS.edge.API"}}}"#;
const SOURCE: &str = r#"{"sources":[{"name":"O","external":{"api":"$JS.edge.API"}}]}"#;

#[derive(Default)]
struct Line {
    /// Each origin with its copy.
    pairs: Vec<(Host, Host)>,
    /// What is on its way: when it arrives, and for which pair.
    to_copies: VecDeque<(usize, usize, Sent)>,
    to_origins: VecDeque<(usize, usize, Sent)>,
    now_ms: usize,
    busy_until_ms: usize,
    /// The longest that any other message would have waited for the line.
    longest_queue_ms: usize,
    carried_bytes: usize,
    consumers: u64,
    /// Messages to subjects with this prefix are lost.
    lost: Option<&'static str>,
    /// Whether responses have a connection of their own.
    has_second_connection: bool,
    has_shown_error: bool,
}

impl Line {
    fn new(pairs: u64, retention: &str, copy: &str) -> Self {
        let origin = named("O", &format!(r#"{{"subjects":["o"],"retention":"{retention}"}}"#));
        let pair = |seed| (Host::new(&origin, seed), Host::new(&named("C", copy), seed + 100));
        Self { pairs: (0..pairs).map(pair).collect(), ..Self::default() }
    }

    fn publish(&mut self, count: usize, size: usize) {
        for (origin, _) in &mut self.pairs {
            (0..count).for_each(|_| origin.publish("o", "", &"x".repeat(size)));
        }
    }

    fn pass(&mut self, seconds: usize) {
        (0..seconds * 1000 / TICK_MS).for_each(|_| self.tick());
    }

    fn tick(&mut self) {
        self.now_ms += TICK_MS;
        while let Some((_, pair, sent)) = self.to_copies.pop_front_if(|(at, ..)| *at <= self.now_ms) {
            self.pairs[pair].1.hear(&sent);
            self.has_shown_error |= self.info(pair).error.is_some();
        }
        while let Some((_, pair, sent)) = self.to_origins.pop_front_if(|(at, ..)| *at <= self.now_ms) {
            let (origin, copy) = &mut self.pairs[pair];
            if sent.to.starts_with("$JS.FC.") {
                origin.handle(InputKind::FlowReply, &sent);
                continue;
            }
            self.consumers += u64::from(sent.payload.contains("deliver_subject"));
            let response = respond(origin, &sent, self.consumers);
            if self.has_second_connection {
                copy.hear(&response);
            } else {
                origin.sent.push_back(response);
            }
        }
        for (pair, (origin, copy)) in self.pairs.iter_mut().enumerate() {
            origin.ears.0 = copy.listeners.values().map(|subject| subject.as_bytes().to_vec()).collect();
            origin.pass(Duration::from_millis(TICK_MS as u64));
            copy.pass(Duration::from_millis(TICK_MS as u64));
            let crosses = |sent: &Sent| sent.to != "_R" && !self.lost.is_some_and(|lost| sent.to.starts_with(lost));
            for sent in origin.sent.drain(..).filter(crosses) {
                let bytes = 16 + sent.to.len() + sent.reply.len() + sent.headers.len() + sent.payload.len();
                self.carried_bytes += bytes;
                self.busy_until_ms = self.busy_until_ms.max(self.now_ms) + bytes.div_ceil(BYTES_PER_MS);
                self.longest_queue_ms = self.longest_queue_ms.max(self.busy_until_ms - self.now_ms);
                self.to_copies.push_back((self.busy_until_ms + DELAY_MS, pair, sent));
            }
            self.to_origins
                .extend(copy.sent.drain(..).filter(crosses).map(|sent| (self.now_ms + DELAY_MS, pair, sent)));
        }
    }

    fn info(&mut self, pair: usize) -> StreamSourceInfo {
        let info = self.pairs[pair].1.info();
        info.mirror.into_iter().chain(info.sources).next().expect("an origin")
    }

    /// The messages of the copy that has the fewest.
    fn stored(&self) -> u64 {
        self.pairs.iter().map(|(_, copy)| copy.stream.last_seq()).min().expect("a pair")
    }

    /// Runs until each copy has `count` messages of `size` bytes, and checks how well the line was used.
    fn finish(&mut self, count: usize, size: usize) {
        let data = self.pairs.len() * count * size;
        while self.stored() < count as u64 {
            self.tick();
            assert!(self.carried_bytes * 10 <= data * 12, "{} bytes for {data}", self.carried_bytes);
        }
        assert!(self.carried_bytes * 10 >= self.now_ms * BYTES_PER_MS * 8, "{data} bytes in {} ms", self.now_ms);
    }
}

#[test]
fn messages_that_need_long_to_cross_are_sent_once() {
    for (retention, copy) in [("limits", MIRROR), ("limits", SOURCE), ("workqueue", SOURCE)] {
        let new = || Line::new(2, retention, copy);
        for mut line in [new(), as_leader(new)] {
            line.publish(3, 300_000);
            line.finish(3, 300_000);
            assert_eq!(line.consumers, 2);
        }
    }
}

#[test]
fn eight_mirrors_advance_together_without_errors() {
    let mut line = Line::new(8, "limits", MIRROR);
    line.publish(250, 1000);
    for _ in 0..4 {
        let before = line.stored();
        line.pass(30);
        assert!(line.stored() > before, "at {} ms", line.now_ms);
    }
    line.finish(250, 1000);
    assert!(!line.has_shown_error);
    assert!(line.longest_queue_ms < 7000, "{} ms", line.longest_queue_ms);
}

#[test]
fn one_mirror_fills_the_line_and_keeps_its_queue_short() {
    for (count, size) in [(1500, 1000), (50, 30_000), (25, 60_000)] {
        let mut line = Line::new(1, "limits", MIRROR);
        line.publish(count, size);
        line.pass(60);
        assert!(line.busy_until_ms < line.now_ms + 20_000);
        line.finish(count, size);
    }
}

#[test]
fn a_backlog_delays_other_messages_by_at_most_two_seconds() {
    for copy in [MIRROR, SOURCE] {
        let mut line = Line::new(1, "limits", copy);
        line.publish(4000, 500);
        line.pass(100);
        assert!(line.carried_bytes * 10 >= line.now_ms * BYTES_PER_MS * 8, "{} bytes", line.carried_bytes);
        assert!(line.longest_queue_ms <= 2000, "{} ms", line.longest_queue_ms);
    }
}

#[test]
fn a_consumer_outlives_a_response_that_waits_behind_other_traffic() {
    let mut line = Line::new(1, "limits", MIRROR);
    line.publish(3, 1000);
    line.busy_until_ms = 300_000;
    line.pass(303);
    assert_eq!((line.stored(), line.consumers, line.info(0).error), (3, 1, None));
}

#[test]
fn a_consumer_that_is_gone_is_replaced_even_if_checks_are_lost() {
    for (outage, recovery) in [(0, 17), (100, 37)] {
        let mut line = Line::new(1, "limits", SOURCE);
        line.pass(5);
        line.pairs[0].0.crash(CrashOutcome::Kept);
        line.publish(1, 10);
        line.lost = Some("");
        line.pass(outage);
        line.lost = None;
        line.pass(recovery);
        assert_eq!((line.stored(), line.consumers, line.info(0).error), (1, 2, None));
    }
}

#[test]
fn a_mirror_that_does_not_advance_shows_an_error_and_its_lag() {
    for lost in [None, Some("$JS.M.")] {
        let mut line = Line { lost, ..Line::new(1, "limits", MIRROR) };
        line.publish(1, 1_000_000);
        line.pass(45);
        for _ in 0..15 {
            line.pass(1);
            let info = line.info(0);
            assert!(info.lag == 1 && info.error.is_some(), "{info:?}");
        }
        line.lost = None;
        line.pass(80);
        assert_eq!((line.stored(), line.info(0).lag, line.info(0).error), (1, 0, None));
    }
}

#[test]
fn large_messages_arrive_although_responses_overtake_them() {
    let mut line = Line { has_second_connection: true, ..Line::new(1, "limits", r#"{"mirror":{"name":"O"}}"#) };
    line.pairs[0].1.ears.1 = true;
    line.publish(3, 200_000);
    line.pass(200);
    assert_eq!(line.stored(), 3);
}

#[test]
fn a_mirror_that_cannot_answer_flow_control_gets_the_first_window_of_a_client() {
    let mut line = Line { lost: Some("$JS.FC."), ..Line::new(1, "limits", MIRROR) };
    line.publish(30, 100_000);
    line.pass(220);
    assert_eq!(line.stored(), 21);
    assert!(line.info(0).error.is_some_and(|error| error.description.contains("flow control")));
}
