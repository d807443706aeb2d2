//! [`LinePace`]: fits the window of a mirror or source to its line.
//!
//! All that is in the window and not on the line waits in front of it, and so do the requests and PINGs of other clients. A flow
//! control request is sent for each half of the window, and its response takes as long as the line needs for that half, or a
//! round trip if that is more. So the window is right when responses take a little longer than the shortest round trip. Other
//! traffic then waits for one more round trip and twice that little.

use std::time::Duration;

use clock::Moment;

/// The first and the smallest window. The first response must show the round trip: half of this takes 0.13 s at 128 kbit/s.
pub(super) const WINDOW_MIN: u64 = 4 << 10;
/// By how much responses should take longer than the shortest round trip.
const SLACK: Duration = Duration::from_millis(150);
/// The window shrinks only if they take this much longer still. The bursts of several streams on one line delay each other's
/// responses, and the line would be idle for a fifth of the time.
const TOLERANCE: Duration = Duration::from_millis(200);
/// While responses show no queue, the window doubles up to this, which takes 1.5 s at 128 kbit/s.
const DOUBLING_MAX: u64 = 24 << 10;
/// The mirrors of nats-server give up after 10 s.
const ANSWER_MAX: Duration = Duration::from_secs(7);
/// A response within this time shows a local network, on which a window that doubles does no harm.
const NEAR: Duration = Duration::from_millis(20);
/// The window grows without being full if responses are this frequent.
const FREQUENT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct LinePace {
    requested_at: Moment,
    answered_at: Option<Moment>,
    /// The shortest time of a response, without the wait for the receiver's disk.
    round_trip: Option<Duration>,
    /// What the last message needs, see [`Self::record_sent`].
    floor: u64,
}

/// A response to flow control.
#[derive(Clone, Copy, Debug)]
pub(super) struct Answer {
    /// How long the receiver has waited for its disk, if it says so.
    pub(super) held: Duration,
    /// The bytes that it confirms.
    pub(super) covered: u64,
    /// Whether the consumer has waited for it.
    pub(super) is_awaited: bool,
}

impl LinePace {
    pub(super) fn record_request(&mut self, now: Moment) {
        self.requested_at = now;
    }

    /// For how long the open request has been waiting.
    pub(super) fn waited(&self, now: Moment) -> Duration {
        now.since(self.requested_at)
    }

    pub(super) fn has_answer(&self) -> bool {
        self.answered_at.is_some()
    }

    /// Returns the smallest window after a message of this size. A second large one keeps the line busy while the first is answered.
    pub(super) fn record_sent(&mut self, size: u64, floor_max: u64) -> u64 {
        self.floor = (size * 3 / 2).clamp(WINDOW_MIN, floor_max);
        self.floor
    }

    /// Returns the window that follows one of `window` bytes.
    pub(super) fn handle_answer(&mut self, window: u64, answer: Answer, now: Moment) -> u64 {
        let waited = self.waited(now);
        let on_line = waited.saturating_sub(answer.held);
        let mut round_trip = self.round_trip.map_or(on_line, |known| known.min(on_line));
        if window <= self.floor && on_line > round_trip + SLACK {
            // The window cannot be the cause: the line has changed, or a receiver that does not report it has a slow disk.
            round_trip += on_line.saturating_sub(round_trip + SLACK / 2) / 4;
        }
        self.round_trip = Some(round_trip);
        // A few messages are answered quickly on any line, which says nothing about a burst.
        let is_needed = answer.is_awaited || self.answered_at.is_some_and(|at| now.since(at) < FREQUENT);
        self.answered_at = Some(now);
        let fitting = |slack: Duration| {
            let target = (round_trip + slack + answer.held.min(waited)).min(ANSWER_MAX);
            let bytes = u128::from(2 * answer.covered) * target.as_micros() / waited.as_micros().max(1);
            u64::try_from(bytes).unwrap_or(u64::MAX)
        };
        let mut next = window.clamp(fitting(SLACK), fitting(SLACK + TOLERANCE)).max(window / 2);
        if on_line < NEAR && waited < ANSWER_MAX / 2 {
            next = next.max(2 * window);
        } else if on_line <= round_trip + SLACK / 2 {
            next = next.max((2 * window).min(DOUBLING_MAX));
        }
        next.min(if is_needed { 4 * window } else { window })
    }
}
