//! [`Activity`]: when a consumer was last used, when it ends for lack of use, and its timer.

use std::num::NonZeroU64;
use std::time::Duration;

use clock::{Moment, Rng};

use super::push::{INTEREST_PAUSE, INTEREST_PAUSE_MIN};
use super::settings::Settings;
use super::upstream::Upstream;
use super::{Consumer, Lifetime};
use crate::environment::StreamContext;

/// Pull consumers stay longer than they have to by at least this much, and at most this much more.
const EXTRA_MIN: Duration = Duration::from_millis(100);
const EXTRA_SPREAD: Duration = Duration::from_millis(900);

/// Deliveries and acknowledgements are handed to the operating system after so long; then they outlive the process.
const WRITE_DELAY: Duration = Duration::from_millis(100);

/// When a consumer was last used.
#[derive(Debug)]
pub(super) struct Activity {
    /// How long it may be unused.
    inactive_after: Option<Duration>,
    last_used: Moment,
    check_at: Option<Moment>,
    /// When interest is looked for again.
    interest_at: Option<Moment>,
    pub(super) paused_until: Option<Moment>,
    pub(super) last_delivered: Option<Moment>,
    pub(super) last_ack: Option<Moment>,
    /// When what changed is to be written.
    write_at: Option<Moment>,
    round: u64,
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
            paused_until: None,
            last_delivered: None,
            last_ack: None,
            write_at: None,
            round: 0,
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

    /// A number that is new in each call of the delivery loop.
    pub(super) fn next_round(&mut self) -> u64 {
        self.round += 1;
        self.round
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
            self.inactive_after.map(|_| now + INTEREST_PAUSE)
        } else if is_watched {
            None
        } else {
            // Clients subscribe shortly after they create a consumer, so this is checked more often at first.
            let unused = now.since(self.last_used);
            Some(now + (unused / 8).clamp(INTEREST_PAUSE_MIN, INTEREST_PAUSE))
        };
    }
}

impl Consumer {
    /// Does what is due; to be called when [`Consumer::next_deadline`] has come, and followed by [`Consumer::deliver`].
    pub fn handle_timer(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) -> Lifetime {
        let now = self.read_time(context);
        self.is_clear(now);
        let _ = self.tend_keys(1, now, upstream);
        if let Some(letters) = &mut self.dead_letters {
            letters.handle_deadline(now);
            self.warn_of_dead_letters(upstream, context);
        }
        self.check_overdue(now, upstream, context);
        self.check_pin(now, upstream, context);
        self.check_pause(now, upstream, context);
        self.check_heartbeat(now, upstream, context);
        if self.activity.interest_at.is_some_and(|at| at <= now) {
            self.record_interest(now, upstream, context);
        }
        if self.waiting.deadline().is_some_and(|at| at <= now) {
            // Requests that don't wait outlast a full load of messages that are out, but only until another one's time comes.
            self.check_waiting(true, now, context);
        }
        if self.activity.write_at.take_if(|at| *at <= now).is_some() {
            let written = self.store.flush();
            self.note(written);
        }
        self.check_activity(now, context)
    }

    /// When [`Consumer::handle_timer`] is due.
    pub fn next_deadline(&self) -> Option<Moment> {
        let deadlines = [
            self.redelivery.deadline(),
            self.pin.deadline(),
            self.activity.paused_until,
            self.push.deadline(),
            self.activity.interest_at,
            self.waiting.deadline(),
            self.activity.check_at,
            self.activity.write_at,
            self.dead_letters.as_ref().and_then(|letters| letters.deadline()),
        ];
        // This runs after every input, and takes a fraction of the instructions of `flatten` and `min`.
        let mut first: Option<Moment> = None;
        for deadline in &deadlines {
            first = deadline.map(|at| first.map_or(at, |first| first.min(at))).or(first);
        }
        first
    }

    /// Notes that the consumer is being deleted, and that the stream has removed what only it needed before `seq`. From now on
    /// it needs and delivers nothing, and its timer has the stream continue.
    pub(crate) fn set_leaving(&mut self, seq: u64, now: Moment) {
        (self.activity.leaving_at, self.activity.check_at) = (NonZeroU64::new(seq.max(1)), Some(now));
    }

    /// Whether its deletion has begun.
    pub fn is_leaving(&self) -> bool {
        self.activity.leaving_at.is_some()
    }

    /// The first sequence that the stream may keep for this consumer alone.
    pub(crate) fn kept_from(&self) -> u64 {
        self.activity.leaving_at.map_or(1, u64::from)
    }

    /// Looks whether the consumer was unused for too long.
    ///
    /// A push consumer is unused while nobody listens; a pull consumer without requests, from the moment on in which the last
    /// message that is out is overdue.
    fn check_activity(&mut self, now: Moment, context: &mut StreamContext<'_>) -> Lifetime {
        if self.is_leaving() {
            return Lifetime::IsOver;
        }
        let Some(after) = self.activity.inactive_after else { return Lifetime::GoesOn };
        if self.activity.check_at.is_none_or(|at| at > now) {
            return Lifetime::GoesOn;
        }
        let mut over_at = self.activity.last_used + after;
        if self.settings.is_pull && over_at <= now {
            self.check_waiting(true, now, context);
            if !self.waiting.is_empty() {
                over_at = now + after;
            }
            let state = self.store.state();
            for (seq, pending) in &state.pending {
                let wait = self.settings.wait_after(state.redelivered.get(seq).copied().unwrap_or(0));
                over_at = over_at.max(self.clock.to_moment(pending.delivered_at + wait) + after);
            }
        }
        // Its dead letters would go with it.
        let has_dying = self.store.state().switches.as_ref().is_some_and(|switches| !switches.dying.is_empty());
        if has_dying || (!self.settings.is_pull && self.push.is_active()) {
            over_at = now + after;
        }
        // A message may be acknowledged or removed long before it is overdue.
        self.activity.check_at = Some(over_at.min(now + after));
        if over_at > now { Lifetime::GoesOn } else { Lifetime::IsOver }
    }
}
