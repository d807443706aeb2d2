//! [`PauseTimer`]: nothing is delivered until a time.

use clock::{Moment, Timestamp};
use jetstream_api::{ConsumerConfig, Nanos};

use super::advisory::Advisories;
use super::consumer_clock::ConsumerClock;
use super::upstream::Upstream;
use crate::environment::StreamContext;

/// Whether a consumer is paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pause {
    pub is_paused: bool,
    /// Until when it is or was.
    pub until: Option<Timestamp>,
    /// For how long still.
    pub remaining: Nanos,
}

/// The end of the configured pause, in monotonic time.
#[derive(Debug, Default)]
pub(super) struct PauseTimer {
    until: Option<Moment>,
}

impl PauseTimer {
    /// Takes over what the configuration says.
    pub(super) fn set(&mut self, config: &ConsumerConfig, clock: &ConsumerClock, now: Moment) {
        self.until = config.paused_until().map(|until| clock.to_moment(until)).filter(|until| *until > now);
    }

    /// As [`Self::set`], after the wall clock was set. A pause that is over now ends with the next timer, which publishes that.
    pub(super) fn follow_wall_clock(&mut self, config: &ConsumerConfig, clock: &ConsumerClock, now: Moment) {
        let was_paused = self.until.is_some();
        self.set(config, clock, now);
        if was_paused {
            self.until.get_or_insert(now);
        }
    }

    pub(super) fn is_paused(&self, now: Moment) -> bool {
        self.until.is_some_and(|until| until > now)
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.until
    }

    /// Ends a pause whose time has come. Returns whether there was one.
    pub(super) fn take_ended(&mut self, now: Moment) -> bool {
        self.until.take_if(|until| *until <= now).is_some()
    }

    /// Publishes whether the consumer is paused.
    pub(super) fn advise(&self, config: &ConsumerConfig, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        let pause_until = config.pause_until.map(Timestamp::from);
        Advisories::new(&config.name, upstream).pause(self.until.is_some(), pause_until, context);
    }
}
