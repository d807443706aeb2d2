//! Pausing: nothing is delivered until a time.

use clock::{Moment, Timestamp};
use jetstream_api::Nanos;
use jetstream_api::advisory::Event;

use super::Consumer;
use super::advisory::advisory_domain;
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

impl Consumer {
    /// Pauses the consumer, or lets it go on (`None`, or a time that has passed). `meta` is what the store keeps of the
    /// configuration from now on. Durable on return.
    pub fn pause(
        &mut self,
        until: Option<Timestamp>,
        meta: &[u8],
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> store::Result<Pause> {
        let now = self.read_time(context);
        let config = *self.store.config();
        self.store.update_config(config, meta)?;
        let until = until.map(Into::into);
        if self.config.pause_until != until {
            self.config.pause_until = until;
            self.record_pause(now);
            self.advise_pause(upstream, context);
        }
        Ok(self.pause_state(context.now.wall))
    }

    /// Tells that the consumer is paused, if it is: to be called when somebody has asked for it.
    pub fn announce_pause(&self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        if self.activity.paused_until.is_some() {
            self.advise_pause(upstream, context);
        }
    }

    /// Whether the consumer is paused at a time.
    pub fn pause_state(&self, wall: Timestamp) -> Pause {
        let until = self.config.paused_until();
        let left = until.filter(|until| *until > wall).map(|until| until.since(wall));
        Pause { is_paused: left.is_some(), until, remaining: left.map(Nanos::from).unwrap_or_default() }
    }

    /// Takes over what the configuration says.
    pub(super) fn record_pause(&mut self, now: Moment) {
        let until = self.config.paused_until().map(|until| self.clock.to_moment(until));
        self.activity.paused_until = until.filter(|until| *until > now);
    }

    /// Takes over what the configuration says after the wall clock was set. A pause that is over now ends with the next timer.
    pub(super) fn renew_pause(&mut self, now: Moment) {
        let was_paused = self.activity.paused_until.is_some();
        self.record_pause(now);
        if was_paused {
            self.activity.paused_until.get_or_insert(now);
        }
    }

    pub(super) fn is_paused(&self, now: Moment) -> bool {
        self.activity.paused_until.is_some_and(|until| until > now)
    }

    /// Ends a pause whose time has come.
    pub(super) fn check_pause(&mut self, now: Moment, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        if self.activity.paused_until.is_some_and(|until| until <= now) {
            self.activity.paused_until = None;
            self.advise_pause(upstream, context);
        }
    }

    /// Tells whether the consumer is paused.
    pub(super) fn advise_pause(&self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        let (stream, consumer) = (upstream.name.to_owned(), self.config.name.clone());
        let (paused, pause_until) =
            (self.activity.paused_until.is_some(), self.config.pause_until.map(Timestamp::from));
        let domain = advisory_domain(upstream);
        self.advise(Event::ConsumerPause { stream, consumer, paused, pause_until, domain }, context);
    }
}
