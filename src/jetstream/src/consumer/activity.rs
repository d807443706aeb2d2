//! [`Activity`]: when a consumer was last used, when it ends for lack of use, and when its changes are written.

use std::num::NonZeroU64;
use std::time::Duration;

use clock::{Moment, Rng};

use super::consumer_clock::earliest;
use super::settings::Settings;

/// Pull consumers stay longer than they have to by at least this much, and at most this much more.
const EXTRA_MIN: Duration = Duration::from_millis(100);
const EXTRA_SPREAD: Duration = Duration::from_millis(900);

/// Deliveries and acknowledgements are handed to the operating system after so long; then they outlive the process.
const WRITE_DELAY: Duration = Duration::from_millis(100);

/// Interval of checks for a subscriber: while there is one, and without one where no watch is possible.
const INTEREST_PAUSE: Duration = Duration::from_secs(1);

/// Checks of a subscriber that exists are moved forward to a multiple of this. A thousand idle watchers then wake their stream ten
/// times a second, not a thousand times.
const INTEREST_TICK: Duration = Duration::from_millis(100);

/// The shortest pause between checks, right after the consumer was made or used.
const INTEREST_PAUSE_MIN: Duration = Duration::from_millis(2);

/// Whether a consumer stays.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub enum Lifetime {
    /// It stays.
    GoesOn,
    /// It was unused for too long: the stream deletes it.
    IsOver,
}

/// When a consumer was last used.
#[derive(Debug)]
pub(crate) struct Activity {
    /// How long it may be unused.
    inactive_after: Option<Duration>,
    last_used: Moment,
    check_at: Option<Moment>,
    /// When interest is looked for again.
    interest_at: Option<Moment>,
    last_delivered: Option<Moment>,
    last_ack: Option<Moment>,
    /// When what changed is to be written.
    write_at: Option<Moment>,
    /// While the consumer is being deleted: the first sequence that the stream may still keep for it.
    leaving_at: Option<NonZeroU64>,
}

impl Activity {
    pub(super) fn new(settings: &Settings, now: Moment, rng: &mut Rng) -> Self {
        let mut activity = Self {
            inactive_after: None,
            last_used: now,
            check_at: None,
            interest_at: None,
            last_delivered: None,
            last_ack: None,
            write_at: None,
            leaving_at: None,
        };
        activity.set_threshold(settings, now, rng);
        activity
    }

    /// Takes over how long the consumer may be unused, from now on.
    pub(super) fn set_threshold(&mut self, settings: &Settings, now: Moment, rng: &mut Rng) {
        let spread = u64::try_from(EXTRA_SPREAD.as_nanos()).unwrap_or_default();
        self.inactive_after = settings.inactive_after.map(|after| {
            if settings.is_pull { after + EXTRA_MIN + Duration::from_nanos(rng.below(spread)) } else { after }
        });
        if self.leaving_at.is_none() {
            self.check_at = self.inactive_after.map(|after| now + after);
        }
    }

    pub(super) fn record_used(&mut self, now: Moment) {
        self.last_used = now;
    }

    pub(super) fn record_delivered(&mut self, now: Moment) {
        self.last_used = now;
        self.last_delivered = Some(now);
        self.write_at.get_or_insert(now + WRITE_DELAY);
    }

    pub(super) fn record_ack(&mut self, now: Moment) {
        self.last_ack = Some(now);
        self.write_at.get_or_insert(now + WRITE_DELAY);
    }

    /// Notes whether a push consumer has a receiver, and whether it is notified of the next one.
    pub(super) fn record_interest(&mut self, is_active: bool, is_watched: bool, now: Moment) {
        self.interest_at = if is_active {
            self.last_used = now;
            self.inactive_after.map(|_| tick_before(now + INTEREST_PAUSE))
        } else if is_watched {
            None
        } else {
            // Clients subscribe shortly after they create a consumer, so this is checked more often at first.
            let unused = now.since(self.last_used);
            Some(now + (unused / 8).clamp(INTEREST_PAUSE_MIN, INTEREST_PAUSE))
        };
    }

    /// Notes that a purge has removed the last pending messages, which counts as their acknowledgement.
    pub(super) fn record_purged(&mut self, now: Moment) {
        self.last_ack = Some(now);
    }

    /// Forgets the last delivery and acknowledgement, because the consumer starts again.
    pub(super) fn reset(&mut self) {
        self.last_delivered = None;
        self.last_ack = None;
    }

    pub(super) fn last_delivered(&self) -> Option<Moment> {
        self.last_delivered
    }

    pub(super) fn last_ack(&self) -> Option<Moment> {
        self.last_ack
    }

    #[inline]
    pub(super) fn deadline(&self) -> Option<Moment> {
        earliest(self.interest_at, earliest(self.check_at, self.write_at))
    }

    /// Whether a push consumer has to look for a subscriber again.
    pub(super) fn is_interest_due(&self, now: Moment) -> bool {
        self.interest_at.is_some_and(|at| at <= now)
    }

    /// Returns, once, whether deliveries and acknowledgements have to be handed to the operating system.
    pub(super) fn take_write_due(&mut self, now: Moment) -> bool {
        self.write_at.take_if(|at| *at <= now).is_some()
    }

    /// Whether the consumer may have been unused for too long. [`Self::finish_check`] is due then.
    pub(super) fn is_check_due(&self, now: Moment) -> bool {
        self.check_at.is_some_and(|at| at <= now)
    }

    /// Whether the last use is longer ago than the consumer may be unused.
    pub(super) fn is_unused(&self, now: Moment) -> bool {
        self.inactive_after.is_some_and(|after| self.last_used + after <= now)
    }

    /// Decides whether the consumer ends, if it also counts as used until `busy_until`.
    pub(super) fn finish_check(&mut self, busy_until: Option<Moment>, now: Moment) -> Lifetime {
        let Some(after) = self.inactive_after else { return Lifetime::GoesOn };
        let over_at = self.last_used.max(busy_until.unwrap_or_default()) + after;
        // A message may be acknowledged or removed long before it is overdue.
        self.check_at = Some(over_at.min(now + after));
        if over_at > now { Lifetime::GoesOn } else { Lifetime::IsOver }
    }

    /// Notes that the consumer is being deleted, and that the stream has removed what only it needed before `seq`. From now on
    /// it needs and delivers nothing, and its timer has the stream continue at `next_at`.
    pub(crate) fn set_leaving(&mut self, seq: u64, next_at: Moment) {
        self.leaving_at = NonZeroU64::new(seq.max(1));
        self.check_at = Some(next_at);
    }

    /// Whether the deletion has begun.
    pub(super) fn is_leaving(&self) -> bool {
        self.leaving_at.is_some()
    }

    /// The first sequence that the stream may keep for this consumer alone.
    pub(crate) fn kept_from(&self) -> u64 {
        self.leaving_at.map_or(1, u64::from)
    }
}

/// The last multiple of [`INTEREST_TICK`] up to a moment.
fn tick_before(moment: Moment) -> Moment {
    const { assert!(INTEREST_TICK.as_nanos() < INTEREST_PAUSE.as_nanos(), "the next check is in the future") };
    Moment::from_nanos(moment.nanos() - moment.nanos() % INTEREST_TICK.as_nanos() as u64)
}
