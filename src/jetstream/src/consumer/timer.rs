//! The timer of a consumer: what is due when no input comes.

use clock::Moment;

use super::Consumer;
use super::activity::Lifetime;
use super::advisory::Advisories;
use super::consumer_clock::earliest;
use super::stored_state::deliveries;
use super::upstream::Upstream;
use crate::environment::StreamContext;

impl Consumer {
    /// Does what is due; to be called when [`Consumer::next_deadline`] has come, and followed by [`Consumer::deliver`].
    pub fn handle_timer(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) -> Lifetime {
        let now = self.read_time(context);
        self.pacing.is_clear(now);
        let _ = self.tend_keys(1, now, upstream);
        if let Some(letters) = &mut self.dead_letters {
            letters.handle_deadline(now);
            letters.warn_if_due(&self.config.name, upstream, context.now.mono);
        }
        self.check_overdue(now, upstream, context);
        let advisories = Advisories::new(&self.config.name, upstream);
        self.pulls.pin_mut().handle_deadline(now, advisories, context);
        if self.pause.take_ended(now) {
            self.pause.advise(&self.config, upstream, context);
        }
        if self.push.take_heartbeat_due(now) {
            let has_acks_to_come =
                self.settings.ack_policy == store::AckPolicy::FlowControl && !self.store.state().pending.is_empty();
            self.push.send_heartbeat(self.heartbeat(), has_acks_to_come, &self.config, upstream, context);
        }
        if self.activity.is_interest_due(now) {
            self.check_interest(now, upstream, context);
        }
        if self.pulls.is_due(now) {
            // Requests that don't wait outlast a full load of messages that are out, but only until another one's time comes.
            self.check_waiting(true, now, context);
        }
        if self.activity.take_write_due(now) {
            self.flush();
        }
        self.check_activity(now, context)
    }

    /// When [`Consumer::handle_timer`] is due.
    pub fn next_deadline(&self) -> Option<Moment> {
        let deadlines = [
            self.redelivery.deadline(),
            self.pulls.deadline(),
            self.pause.deadline(),
            self.push.deadline(),
            self.pacing.deadline(),
            self.activity.deadline(),
            self.dead_letters.as_ref().and_then(|letters| letters.deadline()),
        ];
        let mut first = None;
        for deadline in deadlines {
            first = earliest(first, deadline);
        }
        first
    }

    /// Queues every message whose acknowledgement is overdue, the oldest first.
    pub(super) fn check_overdue(&mut self, now: Moment, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) {
        for seq in self.redelivery.take_overdue(self.store.state(), &self.settings, &self.clock, now) {
            if !self.redelivery.take_delay(seq) {
                self.history.record_timeout(context.now.wall);
            }
            if !self.give_up_if_exceeded(seq, upstream, context) {
                self.redelivery.push(seq);
            }
        }
    }

    /// Checks whether the consumer was unused for too long.
    ///
    /// A push consumer is unused while it has no subscriber; a pull consumer without requests, from the moment at which the last
    /// pending message is overdue.
    fn check_activity(&mut self, now: Moment, context: &mut StreamContext<'_>) -> Lifetime {
        if self.activity.is_leaving() {
            return Lifetime::IsOver;
        }
        if !self.activity.is_check_due(now) {
            return Lifetime::GoesOn;
        }
        let mut busy_until = None;
        if self.settings.is_pull && self.activity.is_unused(now) {
            self.check_waiting(true, now, context);
            if !self.pulls.waiting().is_empty() {
                busy_until = Some(now);
            }
            let state = self.store.state();
            for (seq, pending) in &state.pending {
                let wait = self.settings.wait_after(deliveries(state, *seq) - 1);
                busy_until = busy_until.max(Some(self.clock.to_moment(pending.delivered_at + wait)));
            }
        }
        // Only the consumer's state says which messages are dying. Its deletion would lose the dead letters that are not stored yet.
        let has_dying = self.store.state().switches.as_ref().is_some_and(|switches| !switches.dying.is_empty());
        if has_dying || (!self.settings.is_pull && self.push.is_active()) {
            busy_until = Some(now);
        }
        self.activity.finish_check(busy_until, now)
    }
}
