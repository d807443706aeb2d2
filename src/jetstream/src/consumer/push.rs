//! [`Push`]: a receiver that is sent messages without asking: whether it listens, its flow control and its heartbeats.
//!
//! The window of a client starts at 2 MiB and only grows. That of a mirror or source follows the speed of its line: at 128 kbit/s,
//! 2 MiB would delay all other streams, requests and PINGs on the connection by two minutes, and the full window by half an hour.

use std::time::Duration;

use clock::Moment;
use jetstream_api::ConsumerConfig;
use jetstream_api::api_subjects::FLOW_CONTROL_PREFIX;

use super::line_pace::{self, Answer, LinePace};
use super::status::{self, Heartbeat};
use super::upstream::Upstream;
use crate::environment::{InterestWatch, StreamContext};
use crate::unstored;

/// The most bytes that may be on their way before the receiver answers.
const WINDOW_MAX: u64 = 32 << 20;
/// The same for a start; it doubles with each answer.
const WINDOW_START: u64 = WINDOW_MAX / 16;
/// Added to the interval of heartbeats once an answer has taken half as long. At one a second, the heartbeats of eight waiting
/// consumers would take a tenth of 128 kbit/s.
const HEARTBEAT_DELAY: Duration = Duration::from_secs(4);
/// Until the first answer, the window of a mirror or source doubles at this interval, from [`UNANSWERED_START`] up to [`WINDOW_START`].
/// Imports or permissions may lack the subjects of flow
/// control, and nats-server sends so much without an answer.
const UNANSWERED_GROWTH: Duration = Duration::from_secs(10);
const UNANSWERED_START: u64 = 64 << 10;
/// Letters and digits of a flow control request's id.
const FLOW_ID_LENGTH: usize = 4;
/// Above this share of what its receiver may hold, in per cent, a consumer waits.
const PRESSURE_MAX: u8 = 50;
/// Bytes that are on their way.
#[derive(Debug)]
struct Window {
    max: u64,
    outstanding: u64,
    /// The subject that an answer is awaited on; empty for none.
    request: Vec<u8>,
    /// What an answer takes off `outstanding`.
    covered: u64,
    /// Set for a mirror or source.
    pace: Option<Box<LinePace>>,
}

/// The receiver of a push consumer. For a pull consumer, it is never active.
#[derive(Debug)]
pub(super) struct Push {
    /// Whether the deliver subject has a subscriber.
    is_active: bool,
    /// Kept while there is no subscriber, so that the first one is served at once.
    watch: Option<InterestWatch>,
    window: Option<Window>,
    heartbeat: Duration,
    heartbeat_at: Option<Moment>,
}

impl Push {
    pub(super) fn new(config: &ConsumerConfig, now: Moment) -> Self {
        let heartbeat = if config.is_pull() { Duration::ZERO } else { config.idle_heartbeat.to_duration() };
        let max = if config.sourcing { line_pace::WINDOW_MIN } else { WINDOW_START };
        let pace = config.sourcing.then(Box::default);
        let window = Window { max, outstanding: 0, request: Vec::new(), covered: 0, pace };
        Self {
            is_active: false,
            watch: None,
            window: (config.flow_control && !config.is_pull()).then_some(window),
            heartbeat,
            heartbeat_at: (heartbeat > Duration::ZERO).then(|| now + heartbeat),
        }
    }

    /// Checks whether the deliver subject has a subscriber, and watches for the next one if it has none.
    pub(super) fn check_interest(&mut self, config: &ConsumerConfig, stream: &str, context: &StreamContext<'_>) {
        self.is_active = is_bound(config, context);
        if self.is_active {
            self.watch = None;
        } else if self.watch.is_none() {
            self.watch = context.environment.watch_interest(config.deliver_subject.as_bytes(), stream, &config.name);
            // A client may have subscribed between the two.
            self.is_active = self.watch.is_some() && is_bound(config, context);
        }
    }

    /// Whether the consumer is notified of the next subscriber.
    pub(super) fn is_watched(&self) -> bool {
        self.watch.is_some()
    }

    /// Whether the receiver can't keep up.
    pub(super) fn is_congested(&self, config: &ConsumerConfig, context: &StreamContext<'_>) -> bool {
        self.is_active && is_congested(config.deliver_subject.as_bytes(), context)
    }

    /// There is another deliver subject.
    pub(super) fn end_watch(&mut self) {
        self.watch = None;
    }

    pub(super) fn is_active(&self) -> bool {
        self.is_active
    }

    /// Whether a push consumer may send: somebody listens, and the window is open.
    pub(super) fn is_open(&self) -> bool {
        self.is_active && self.window.as_ref().is_none_or(|window| window.outstanding <= window.max)
    }

    /// A message is on its way.
    pub(super) fn record_sent(&mut self, size: usize, now: Moment) {
        if let Some(window) = &mut self.window {
            debug_assert!(window.covered <= window.outstanding, "a flow control request covers only sent bytes");
            debug_assert!(window.covered == 0 || !window.request.is_empty(), "a response frees its bytes once");
            window.outstanding += size as u64;
            if let Some(pace) = &mut window.pace {
                window.max = window.max.max(pace.record_sent(size as u64, WINDOW_START));
            }
            if !window.request.is_empty() && window.outstanding.saturating_sub(window.covered) >= window.max {
                window.covered += size as u64;
            }
        }
        if self.heartbeat_at.is_some() {
            self.heartbeat_at = Some(now + self.heartbeat);
        }
    }

    /// Takes the answer to a flow control request; whether it is the one that is awaited. The receiver has `held` it back for so long.
    pub(super) fn record_flow_reply(&mut self, subject: &[u8], held: Duration, now: Moment) -> bool {
        let Some(window) = self.window.as_mut().filter(|window| !subject.is_empty() && window.request == subject)
        else {
            return false;
        };
        let answer = Answer { held, covered: window.covered, is_awaited: window.outstanding > window.max };
        let max = window.pace.as_mut().map_or(window.max * 2, |pace| pace.handle_answer(window.max, answer, now));
        window.outstanding = window.outstanding.saturating_sub(window.covered);
        // Only a further message brings the next request, so the window must be open.
        window.max = max.max(window.outstanding).clamp(line_pace::WINDOW_MIN, WINDOW_MAX);
        window.request.clear();
        window.covered = 0;
        true
    }

    /// Forgets what is on its way: everything starts anew.
    pub(super) fn reset(&mut self) {
        if let Some(window) = &mut self.window {
            if let Some(pace) = &mut window.pace {
                // The receiver may have returned on another line.
                **pace = LinePace::default();
                window.max = line_pace::WINDOW_MIN;
            }
            window.outstanding = 0;
            window.covered = 0;
            window.request.clear();
        }
    }

    /// Asks the receiver for a response when half of the window is used, or if the consumer `is_full` until one acknowledges
    /// its messages.
    #[inline]
    pub(super) fn request_flow_control(
        &mut self,
        is_full: bool,
        config: &ConsumerConfig,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let Some(window) = &mut self.window else { return };
        if window.request.is_empty() && (window.outstanding > window.max / 2 || is_full) {
            window.send_request(config, upstream, context);
        }
    }

    /// Plans the next heartbeat if the time of this one has come. Returns whether [`Self::send_heartbeat`] is due.
    pub(super) fn take_heartbeat_due(&mut self, now: Moment) -> bool {
        if self.heartbeat_at.is_none_or(|at| at > now) {
            return false;
        }
        self.heartbeat_at = Some(now + self.heartbeat);
        self.is_active
    }

    /// Shows an idle receiver that the consumer lives, and asks it for the acknowledgements that come with flow control.
    pub(super) fn send_heartbeat(
        &mut self,
        heartbeat: Heartbeat<'_>,
        has_acks_to_come: bool,
        config: &ConsumerConfig,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        if let Some(window) = self.window.as_mut().filter(|window| !window.request.is_empty())
            && let Some(pace) = &window.pace
        {
            let waited = pace.waited(context.now.mono);
            if !pace.has_answer() && waited >= UNANSWERED_GROWTH {
                let doublings = (waited.as_secs() / UNANSWERED_GROWTH.as_secs() - 1).min(u32::BITS.into());
                window.max = window.max.max((UNANSWERED_START << doublings).min(WINDOW_START));
            }
            if waited > HEARTBEAT_DELAY / 2 {
                self.heartbeat_at = self.heartbeat_at.map(|at| at + HEARTBEAT_DELAY);
            }
        }
        let stalled = self.window.as_ref().map_or(&b""[..], |window| &window.request);
        status::idle_heartbeat(context.outputs, &unstored::destination(config), Heartbeat { stalled, ..heartbeat });
        if let Some(window) = self.window.as_mut().filter(|window| has_acks_to_come && window.request.is_empty()) {
            window.send_request(config, upstream, context);
        }
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.heartbeat_at.filter(|_| self.is_active)
    }
}

impl Window {
    fn send_request(&mut self, config: &ConsumerConfig, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        debug_assert!(self.request.is_empty(), "the response to the open request would be ignored");
        let id = context.rng.alphanumeric(FLOW_ID_LENGTH);
        self.request = format!("{FLOW_CONTROL_PREFIX}{}.{id}", upstream.address(&config.name, context)).into_bytes();
        self.covered = self.outstanding;
        if let Some(pace) = &mut self.pace {
            pace.record_request(context.now.mono);
        }
        status::flow_control_request(context.outputs, &unstored::destination(config), &self.request);
    }
}

/// Whether a consumer of either kind has to wait for those who listen on `subject`.
pub(super) fn is_congested(subject: &[u8], context: &StreamContext<'_>) -> bool {
    context.environment.pressure(subject) > PRESSURE_MAX || context.environment.holds_deliveries(subject)
}

/// Whether it is a push consumer whose deliver subject has a subscriber at this moment.
pub(super) fn is_bound(config: &ConsumerConfig, context: &StreamContext<'_>) -> bool {
    !config.is_pull()
        && context.environment.has_listener(&unstored::destination(config), config.deliver_group.as_bytes())
}
