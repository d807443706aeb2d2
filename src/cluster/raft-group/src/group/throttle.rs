//! [`CatchUpThrottle`]: makes a catch-up end, by slowing down publishers that write faster than the member receives.
//!
//! Publishers are not throttled at first. Throttling starts if they write more than 3/4 of what the member receives in
//! a `catch_up_period`, or if the log outruns one snapshot transfer (a *pass*). They may then write half as fast as the
//! member receives. Each repetition halves the limit, down to 1/256. A member that receives nothing for 5 s throttles
//! no publisher, so a broken replica cannot stop the stream.
//!
//! The price is that one slow replica can slow down a stream that has a quorum without it. Messages then wait in the
//! inbox, and so do pull requests, acknowledgements and redeliveries.

use std::time::Duration;

use clock::Moment;

use crate::settings::Settings;

/// The smallest share of publishers is one byte for every 2⁸ that the member receives.
const HALVINGS_MAX: u32 = 8;
/// A member that has received nothing for this long does not slow down publishers.
const STALL_MAX: Duration = Duration::from_secs(5);
/// A member that has received nothing for this long has no claim on the log.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// After this many passes in a row have failed midway, the cause is not speed, until the log outruns a later one.
const FAILURES_MAX: u32 = 3;
/// Messages wait at most this long for each halving, so that clients rarely time out.
const HOLD_MAX: Duration = Duration::from_millis(500);
/// How long messages are accepted after the longest wait.
const OPENING: Duration = Duration::from_millis(10);

/// What publishers write and what one member receives, from its first transfer until it has caught up.
#[derive(Debug, Default)]
pub(super) struct CatchUpThrottle {
    /// The bytes of the log at the last review.
    log_bytes: u64,
    /// The bytes of the log when the present pass made its first progress.
    pass_bytes: Option<u64>,
    /// Bytes that the member has received since the last review.
    news_bytes: u64,
    received_at: Option<Moment>,
    period: Option<Period>,
    halvings: u32,
    failures: u32,
    /// Received bytes that publishers have not used up.
    balance: i64,
    gate: Gate,
}

/// Whether new messages are accepted.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Open` | publishers have used up their share | `ClosedUntil` |
/// | `ClosedUntil` | the time has come, and they still have no share | `OpenUntil` |
/// | `OpenUntil` | the time has come, and they still have no share | `ClosedUntil` |
/// | any | they have a share again, or the member has stalled or cannot make progress | `Open` |
#[derive(Clone, Copy, Debug, Default)]
enum Gate {
    #[default]
    Open,
    ClosedUntil(Moment),
    /// Publishers have used up their share, but have waited long enough.
    OpenUntil(Moment),
}

#[derive(Debug)]
struct Period {
    end: Moment,
    written_bytes: u64,
    received_bytes: u64,
}

impl CatchUpThrottle {
    pub(super) fn handle_received(&mut self, bytes: u64) {
        self.news_bytes = self.news_bytes.saturating_add(bytes);
    }

    /// Whether more was written during this pass than a leader keeps.
    pub(super) fn is_outrun(&self, settings: &Settings) -> bool {
        self.pass_bytes.is_some_and(|began| self.log_bytes.saturating_sub(began) > settings.catch_up_bytes_max)
    }

    /// Records that the member needs another pass. `was_outrun` says that the log has moved on too far during the last
    /// one.
    pub(super) fn begin_pass(&mut self, was_outrun: bool) {
        if self.pass_bytes.take().is_none() {
            return;
        }
        if was_outrun {
            self.halvings = HALVINGS_MAX.min(self.halvings + 1);
            self.failures = 0;
        } else {
            self.failures = self.failures.saturating_add(1);
        }
    }

    /// Counts what has happened since the last call. `log_bytes` are those of all entries so far.
    pub(super) fn review(&mut self, log_bytes: u64, settings: &Settings, now: Moment) {
        let written = log_bytes.saturating_sub(std::mem::replace(&mut self.log_bytes, log_bytes));
        let received = std::mem::take(&mut self.news_bytes);
        let was_receiving = self.has_received(STALL_MAX, now);
        if received > 0 {
            self.received_at = Some(now);
            self.pass_bytes.get_or_insert(log_bytes);
        }
        if !was_receiving {
            self.period = None;
            self.balance = 0;
            self.gate = Gate::Open;
            return;
        }
        let end = now + settings.catch_up_period;
        let period = self.period.get_or_insert(Period { end, written_bytes: 0, received_bytes: 0 });
        period.written_bytes = period.written_bytes.saturating_add(written);
        period.received_bytes = period.received_bytes.saturating_add(received);
        if let Some(period) = self.period.take_if(|period| now >= period.end)
            && period.written_bytes / 3 > period.received_bytes / 4
        {
            self.halvings = HALVINGS_MAX.min(self.halvings + 1);
        }
        debug_assert!(self.halvings <= HALVINGS_MAX, "publishers always keep a share");
        if self.halvings > 0 {
            let balance = self.balance.saturating_add_unsigned(received);
            let balance = balance.saturating_sub_unsigned(written.saturating_mul(1 << self.halvings));
            self.balance = balance.min(i64::try_from(settings.window_bytes_max).unwrap_or(i64::MAX));
        }
        debug_assert!(self.balance >= 0 || self.halvings > 0, "only throttled publishers wait");
        self.gate = match self.gate {
            _ if self.balance >= 0 => Gate::Open,
            Gate::ClosedUntil(end) | Gate::OpenUntil(end) if now < end => self.gate,
            Gate::ClosedUntil(_) => Gate::OpenUntil(now + OPENING),
            Gate::Open | Gate::OpenUntil(_) => Gate::ClosedUntil(now + HOLD_MAX * self.halvings),
        };
    }

    /// Frees the publishers and the log, because the member cannot make progress now. Its pass can still be outrun.
    pub(super) fn give_up(&mut self) {
        *self = Self { log_bytes: self.log_bytes, pass_bytes: self.pass_bytes, ..Self::default() };
    }

    /// Whether publishers are throttled.
    pub(super) fn is_slowing(&self, now: Moment) -> bool {
        self.halvings > 0 && self.is_promising(now)
    }

    /// Whether new messages wait.
    pub(super) fn is_holding(&self) -> bool {
        matches!(self.gate, Gate::ClosedUntil(_))
    }

    /// Whether the member is likely to catch up, if the leader keeps its log.
    pub(super) fn is_promising(&self, now: Moment) -> bool {
        self.has_received(SILENCE_MAX, now)
    }

    fn has_received(&self, within: Duration, now: Moment) -> bool {
        self.failures < FAILURES_MAX && self.received_at.is_some_and(|at| now < at + within)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Moment = Moment::from_nanos(1);

    fn receive(throttle: &mut CatchUpThrottle, log_bytes: u64) {
        throttle.handle_received(1);
        throttle.review(log_bytes, &Settings::default(), NOW);
    }

    #[test]
    fn failed_passes_free_the_publishers_until_a_pass_is_outrun() {
        let mut throttle = CatchUpThrottle::default();
        let passes = [(true, true), (false, true), (false, true), (false, false), (false, false), (true, true)];
        for (number, (was_outrun, is_slowing)) in passes.into_iter().enumerate() {
            receive(&mut throttle, 0);
            throttle.begin_pass(was_outrun);
            assert_eq!(throttle.is_slowing(NOW), is_slowing, "after pass {number}");
        }
    }

    #[test]
    fn a_pass_to_a_member_without_space_is_outrun_too() {
        let (mut throttle, settings) = (CatchUpThrottle::default(), Settings::default());
        for (log_bytes, is_outrun) in [(7, false), (settings.catch_up_bytes_max, false), (u64::MAX, true)] {
            receive(&mut throttle, log_bytes);
            throttle.give_up();
            assert_eq!((throttle.is_outrun(&settings), throttle.is_promising(NOW)), (is_outrun, false));
        }
    }
}
