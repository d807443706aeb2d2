//! [`Pacing`]: what delays the next delivery of a push or pull consumer: a rate limit, the original pauses, a receiver that
//! can't keep up, a store that has failed, or a response that must come first.

use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::ConsumerConfig;
use store::StoredMessage;

use super::consumer_clock::earliest;
use super::upstream::Upstream;
use crate::step_pace::StepPace;

/// Shorter pauses between messages are not replayed.
const REPLAY_PAUSE_MIN: Duration = Duration::from_millis(1);
/// How long a consumer waits for a receiver that can't keep up.
const PRESSURE_PAUSE: Duration = Duration::from_millis(2);
/// How long nothing is tried after a store failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);
/// How long [`Pacing::hold`] has an effect at most, in case a fault prevents the response.
const HOLD_MAX: Duration = Duration::from_secs(10);

/// Bytes per second.
#[derive(Debug)]
struct Rate {
    bytes_per_second: u64,
    burst: u64,
    /// What may be sent, as of `at`.
    tokens: u64,
    at: Moment,
}

/// Pauses between messages as they were stored.
#[derive(Debug)]
struct Replay {
    /// Behind this message there are no pauses.
    last_seq: u64,
    /// When the last message was stored, and when it was sent.
    last: Option<(Timestamp, Moment)>,
}

#[derive(Debug)]
pub(super) struct Pacing {
    rate: Option<Rate>,
    replay: Option<Replay>,
    /// Nothing is sent before.
    not_before: Option<Moment>,
    /// Nothing is sent before, unless [`Pacing::end_hold`] comes first.
    held_until: Option<Moment>,
    /// The steps of a long search for the next message.
    search: StepPace,
}

impl Pacing {
    pub(super) fn new(config: &ConsumerConfig, now: Moment, upstream: &Upstream<'_>) -> Self {
        let is_replay = config.replay_policy == jetstream_api::ReplayPolicy::Original;
        let replay = is_replay.then(|| Replay { last_seq: upstream.store.state().last_seq, last: None });
        let mut pacing = Self { rate: None, replay, not_before: None, held_until: None, search: StepPace::Free };
        pacing.set_rate(config.rate_limit_bps, now, upstream);
        pacing
    }

    /// Limits the rate; 0 bits per second is no limit.
    pub(super) fn set_rate(&mut self, bits_per_second: u64, now: Moment, upstream: &Upstream<'_>) {
        let bytes_per_second = bits_per_second / 8;
        let burst = upstream.message_bytes_max.max(1);
        self.rate = (bytes_per_second > 0).then_some(Rate { bytes_per_second, burst, tokens: burst, at: now });
    }

    pub(super) fn wait_after_failure(&mut self, now: Moment) {
        self.not_before = Some(now + FAILURE_PAUSE);
    }

    pub(super) fn wait_for_receiver(&mut self, now: Moment) {
        self.not_before = Some(now + PRESSURE_PAUSE);
    }

    pub(super) fn wait_after_search(&mut self, now: Moment) {
        self.search.record_step(now);
    }

    pub(super) fn end_wait(&mut self) {
        self.not_before = None;
    }

    pub(super) fn hold(&mut self, now: Moment) {
        self.held_until = Some(now + HOLD_MAX);
    }

    pub(super) fn end_hold(&mut self) {
        self.held_until = None;
    }

    /// Ends the delays whose time has come. Returns whether none is left.
    #[inline]
    pub(super) fn is_clear(&mut self, now: Moment) -> bool {
        self.not_before.take_if(|at| *at <= now);
        self.held_until.take_if(|at| *at <= now);
        self.search.is_due(now) && self.not_before.is_none() && self.held_until.is_none()
    }

    /// Whether a message may be sent now, by the rate limit and the original pauses; if not, when is noted.
    pub(super) fn is_due(&mut self, message: &StoredMessage, size: usize, now: Moment, is_replay: bool) -> bool {
        let mut due = now;
        if let Some(replay) = self.replay.as_ref().filter(|replay| is_replay && message.seq <= replay.last_seq)
            && let Some((stored, sent)) = replay.last
        {
            let pause = message.timestamp.since(stored);
            if pause > REPLAY_PAUSE_MIN {
                due = due.max(sent + pause);
            }
        }
        if let Some(rate) = &mut self.rate {
            due = due.max(rate.due(size as u64, now));
        }
        if due > now {
            self.not_before = Some(due);
        }
        due <= now
    }

    #[inline]
    pub(super) fn record_sent(&mut self, stored: Timestamp, size: usize, now: Moment) {
        if let Some(replay) = &mut self.replay {
            replay.last = Some((stored, now));
        }
        if let Some(rate) = &mut self.rate {
            rate.tokens = rate.tokens.saturating_sub(size as u64);
        }
    }

    #[inline]
    pub(super) fn deadline(&self) -> Option<Moment> {
        earliest(earliest(self.not_before, self.held_until), self.search.deadline())
    }
}

impl Rate {
    /// When a message may be sent. One that is larger than the burst waits until the whole burst is there.
    fn due(&mut self, size: u64, now: Moment) -> Moment {
        let passed = now.since(self.at).as_nanos();
        let gained = passed.saturating_mul(u128::from(self.bytes_per_second)) / 1_000_000_000;
        if gained > 0 {
            let gained = u64::try_from(gained).unwrap_or(u64::MAX);
            self.tokens = self.tokens.saturating_add(gained).min(self.burst);
            self.at = now;
        }
        debug_assert!(self.tokens <= self.burst, "a pause saves up at most one burst");
        let missing = size.min(self.burst).saturating_sub(self.tokens);
        let nanos = u128::from(missing) * 1_000_000_000 / u128::from(self.bytes_per_second.max(1));
        self.at.max(now)
            + Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
            + Duration::from_nanos(u64::from(missing > 0))
    }
}
