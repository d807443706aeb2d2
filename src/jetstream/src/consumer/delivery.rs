//! The delivery loop: the next message, and who gets it.

use clock::Moment;
use jetstream_api::PriorityPolicy;
use store::{Delivery, StoredMessage};

use super::Consumer;
use super::pending::Found;
use super::pull::{Choice, Next};
use super::stored_state::deliveries;
use super::upstream::{Departure, Upstream};
use crate::environment::StreamContext;
use crate::unstored;

/// Whether a consumer is done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub enum Delivered {
    /// There is nothing to be sent now.
    Idle,
    /// The budget is spent; there may be more.
    More,
}

/// With so many bytes to be sent others get their turn.
const OUTPUTS_LEN_MAX: usize = 1 << 20;

/// With order by key, this part of the budget is added for each of: ending heads, counting the messages behind them, and
/// scanning ahead.
const COUNTING_SHARE: usize = 16;

/// What one step of the loop came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// A message was sent, or found to be gone.
    Done,
    /// There is more, after others have had their turn.
    Yield,
    /// Nothing can be sent before something happens.
    Blocked,
    /// There is more, but not now: too many messages are out, a pause is in force, or a store failed.
    Later,
}

impl Consumer {
    /// Sends messages to whoever may have some, at most `budget`.
    ///
    /// To be called after anything was handed in: requests, acknowledgements, messages that became durable, a deadline.
    pub fn deliver(
        &mut self,
        budget: usize,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Delivered {
        self.follow_durable();
        if self.is_leaving() || self.store.is_discarded() || self.uncommitted.is_some() {
            return Delivered::Idle;
        }
        let now = self.read_time(context);
        let tended = match self.keys {
            Some(_) => self.tend_keys(budget.div_ceil(COUNTING_SHARE), now, upstream),
            None => Delivered::Idle,
        };
        self.pulls.start_round();
        let mut step = Step::Done;
        if !self.settings.is_pull {
            self.check_interest(now, upstream, context);
        }
        for _ in 0..budget {
            step = self.deliver_next(now, upstream, context);
            if step != Step::Done {
                break;
            }
            let held_bytes = self.uncommitted.as_ref().map_or(0, |held| held.len_bytes());
            if context.outputs.len_bytes() + held_bytes > OUTPUTS_LEN_MAX {
                return Delivered::More;
            }
        }
        let scanned = match self.keys {
            Some(_) => self.scan_ahead(budget.div_ceil(COUNTING_SHARE), now, upstream.store),
            None => Delivered::Idle,
        };
        self.history.record_backlog(self.num_pending(), now);
        if matches!(step, Step::Done | Step::Yield) {
            return Delivered::More;
        }
        if self.config.counts_skipped(upstream.retention) {
            self.store.record_skipped(self.cursor.skipped_to());
        }
        if self.settings.is_pull {
            let is_due = self.pulls.is_due(now);
            // A request that came during a count was not checked, and `max_ack_pending` may hide the end of the stream.
            let is_drained = || self.num_pending() == 0 && self.redelivery.len() == 0;
            if is_due || (self.pulls.waiting().has_no_wait() && (step == Step::Blocked || is_drained())) {
                self.check_waiting(true, now, context);
            }
        }
        if scanned == Delivered::More { scanned } else { tended }
    }

    /// Sends no messages until [`Consumer::release`], so that the client that creates or changes the consumer receives
    /// the response first. Returns whether a client may be waiting for messages; otherwise, this has no effect.
    pub fn hold(&mut self, context: &mut StreamContext<'_>) -> bool {
        let is_awaited = !self.settings.is_pull || !self.pulls.waiting().is_empty();
        if is_awaited {
            let now = self.read_time(context);
            self.pacing.hold(now);
        } else {
            self.pacing.end_hold();
        }
        is_awaited
    }

    /// Ends the effect of [`Consumer::hold`]; [`Consumer::deliver`] is due.
    pub fn release(&mut self) {
        self.pacing.end_hold();
    }

    /// Checks whether a push consumer has a receiver that can take messages.
    pub(super) fn check_interest(&mut self, now: Moment, upstream: &Upstream<'_>, context: &StreamContext<'_>) {
        if self.settings.is_pull {
            return;
        }
        self.push.check_interest(&self.config, upstream.name, context);
        self.activity.record_interest(self.push.is_active(), self.push.is_watched(), now);
        if self.push.is_congested(&self.config, context) {
            self.pacing.wait_for_receiver(now);
        }
    }

    fn deliver_next(&mut self, now: Moment, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) -> Step {
        let is_open = if self.settings.is_pull { !self.pulls.waiting().is_empty() } else { self.push.is_open() };
        if !is_open || self.pause.is_paused(now) {
            if let Some(keys) = &mut self.keys {
                keys.stop_searching();
            }
            return Step::Blocked;
        }
        if !self.pacing.is_clear(now) {
            return Step::Later;
        }
        if !context.environment.may_read_files()
            && (self.redelivery.len() > 0 || !self.cursor.is_next_in_memory(&self.settings.filters, upstream.store))
        {
            return Step::Yield;
        }
        let mut message = std::mem::take(&mut self.loaded);
        let step = match self.find_next(&mut message, upstream, context) {
            Ok(Found::Message { count })
                if self.uncommitted.is_some()
                    || (count > 1 && self.keys.is_some() && upstream.store.holds_rounds_together()) =>
            {
                self.send_after_commit(context, |consumer, context| {
                    consumer.send_if_wanted(&message, count, now, upstream, context)
                })
            }
            Ok(Found::Message { count }) => self.send_if_wanted(&message, count, now, upstream, context),
            Ok(Found::Gone) => Step::Done,
            Ok(Found::Ending) => Step::Yield,
            Ok(Found::Nothing) => Step::Blocked,
            Ok(Found::NotYet) => {
                self.pacing.wait_after_search(now);
                Step::Later
            }
            Ok(Found::TooManyOut | Found::Uncounted | Found::Held) => Step::Later,
            Err(error) => {
                self.failure.get_or_insert(error);
                self.pacing.wait_after_failure(now);
                Step::Later
            }
        };
        self.loaded = message;
        step
    }

    /// Finds the message that is next: one that is delivered again, or one that was never delivered.
    fn find_next(
        &mut self,
        message: &mut StoredMessage,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> store::Result<Found> {
        if !self.cursor.want_count(&self.settings.filters, upstream.store)? {
            return Ok(Found::Uncounted);
        }
        if self.keys.is_some() && self.end_heads(1, upstream)? {
            return Ok(Found::Ending);
        }
        if let Some(seq) = self.redelivery.peek() {
            if self.give_up_if_exceeded(seq, upstream, context) || !self.store.state().pending.contains_key(&seq) {
                self.redelivery.remove(seq);
                return Ok(Found::Gone);
            }
            if upstream.store.load_seq_into(seq, message)? {
                return Ok(Found::Message { count: deliveries(self.store.state(), seq) + 1 });
            }
            self.terminate_vanished(seq, Departure::Unrequested, upstream, context);
            return Ok(Found::Gone);
        }
        let out = self.store.state().pending.len();
        if self.settings.ack_pending_max.is_some_and(|max| out >= max) {
            if let Some(keys) = &mut self.keys {
                keys.stop_searching();
            }
            return Ok(Found::TooManyOut);
        }
        if let Some(found) = self.with_keys(upstream.store, |keys, lent| keys.find_next(lent, message)) {
            return found;
        }
        self.cursor.load(&self.settings.filters, upstream.store, message)
    }

    /// Sends a message if it is time and somebody wants it.
    fn send_if_wanted(
        &mut self,
        message: &StoredMessage,
        count: u64,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Step {
        debug_assert!(
            count > 1 || self.settings.ack_pending_max.is_none_or(|max| self.store.state().pending.len() < max),
            "only redeliveries pass `max_ack_pending`"
        );
        debug_assert!(count > 1 || self.redelivery.len() == 0, "redeliveries come before new messages");
        let pending = self.num_pending().saturating_sub(u64::from(count == 1));
        let state = self.store.state();
        let consumer_seq = state.delivered.consumer_seq + 1;
        let ack_floor = state.ack_floor.consumer_seq;
        self.renderer.render_ack_subject(message, count, consumer_seq, pending);
        let size = self.renderer.size_of(message, self.settings.is_headers_only);
        if !self.pacing.is_due(message, size, now, self.settings.replays_original) {
            return Step::Later;
        }
        if self.settings.is_pull {
            let counted = i64::try_from(size).unwrap_or(i64::MAX);
            let next = Next { size: counted, left: pending + 1, out: state.pending.len() as u64, consumer_seq };
            match self.pulls.choose(next, &self.config, &mut self.history, now, upstream, context) {
                Choice::Front => {}
                Choice::Later => {
                    self.pacing.wait_for_receiver(now);
                    return Step::Later;
                }
                Choice::Nobody => return Step::Blocked,
            }
        }
        let delivery = Delivery { consumer_seq, stream_seq: message.seq, count, at: self.clock.to_wall(now) };
        // The delivery is recorded before it is sent. A message that left without that record would not be pending, so
        // no timeout would repeat it if the client failed.
        let noted = self.store.update_delivered(delivery);
        if self.note(noted).is_none() {
            return Step::Later;
        }
        debug_assert!(
            !self.settings.is_pull || !self.pulls.waiting().is_empty(),
            "a pull consumer delivers only on request"
        );
        let tagged;
        let to = match self.pulls.waiting().front() {
            Some(request) if self.settings.is_pull => {
                let ack_floor = self.settings.expects_acks().then_some(ack_floor);
                self.clients.record_pulled(request.client, consumer_seq, ack_floor);
                &request.reply
            }
            Some(_) | None => {
                self.clients.record_pushed();
                if self.settings.is_unstored {
                    tagged = unstored::tagged(self.config.deliver_subject.as_bytes());
                    tagged.as_slice()
                } else {
                    self.config.deliver_subject.as_bytes()
                }
            }
        };
        let pin_id = (self.settings.priority == PriorityPolicy::PinnedClient).then(|| self.pulls.pin().id());
        self.renderer.send(to, message, self.settings.is_headers_only, pin_id, context.outputs);
        self.record_sent(message, count, size, now, upstream, context);
        Step::Done
    }

    /// Brings everything up to date after a message was sent.
    fn record_sent(
        &mut self,
        message: &StoredMessage,
        count: u64,
        size: usize,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        match &mut self.keys {
            _ if count > 1 => {
                self.redelivery.pop();
                let occurrence = crate::Occurrence::Redelivered { consumer: &self.config.name, seq: message.seq };
                context.environment.record(occurrence);
            }
            Some(keys) => keys.record_delivered(message.seq),
            None => self.cursor.record_delivered(message.seq),
        }
        if self.settings.expects_acks() {
            self.redelivery.watch(self.settings.wait_after(count - 1), now);
        } else {
            upstream.release(message.seq);
        }
        self.activity.record_delivered(now);
        self.pacing.record_sent(message.timestamp, size, now);
        if self.settings.is_pull {
            self.pulls.record_delivered(now, self.settings.priority, context.outputs);
        } else {
            self.push.record_sent(size, now);
            let is_full = self.settings.ack_policy == store::AckPolicy::FlowControl
                && self.settings.ack_pending_max.is_some_and(|max| self.store.state().pending.len() >= max);
            self.push.request_flow_control(is_full, &self.config, upstream, context);
        }
    }

    /// Runs `send`, and holds its outputs back until the changes so far are committed.
    fn send_after_commit<T>(
        &mut self,
        context: &mut StreamContext<'_>,
        send: impl FnOnce(&mut Self, &mut StreamContext<'_>) -> T,
    ) -> T {
        let mut held = self.uncommitted.take().unwrap_or_default();
        let before = self.store.state().delivered.consumer_seq;
        let mut held_context = StreamContext {
            now: context.now,
            outputs: held.outputs(),
            rng: context.rng,
            environment: context.environment,
        };
        let sent = send(self, &mut held_context);
        if self.store.state().delivered.consumer_seq != before {
            held.wait_for(self.store.assigned());
        }
        held.release(self.store.durable(), context.outputs);
        self.uncommitted = Some(held).filter(|held| !held.is_empty());
        sent
    }

    /// Whether deliveries wait for their commit.
    #[cfg(test)]
    pub(crate) fn has_uncommitted(&self) -> bool {
        self.uncommitted.is_some()
    }
}
