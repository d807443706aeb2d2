//! Acknowledgements: what clients say of what they were sent.
//!
//! Observed: nats-server keeps a message of an interest stream that has reached `max_deliver`, even if a consumer with the
//! policy `all` acknowledges a later one. So do we.

use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::pull::AckKind;
use store::{Delivery, Position, StoredMessage, header_value};

use super::Consumer;
use super::advisory::{Advisories, Attempt};
use super::dying::Cause;
use super::key_order::End;
use super::stored_state::{deliveries, forget};
use super::upstream::{Departure, Upstream};
use crate::environment::StreamContext;
use crate::mistake::Mistake;

/// Why a message that is out is given up: it left the stream.
const REASON_VANISHED: &str = "Unacknowledged message was deleted";

/// Sent for the stream sequence 0, this has a consumer deliver all unacknowledged messages again, in order. MQTT sessions
/// use it when their client returns; nats-server ignores it.
pub const REDELIVER_ALL: &[u8] = b"-NAK all";

/// Followed by an inbox, this has a consumer send nothing to its pull requests for `HOLD_SPAN`. The server of a client that is
/// behind sends it; nats-server ignores it.
pub const HOLD_PULLS: &[u8] = b"+HOLD ";
/// Ends that early.
pub const RESUME_PULLS: &[u8] = b"+RESUME ";
const HOLD_SPAN: Duration = Duration::from_secs(1);

/// How long a message waits for another attempt to make it a dying one.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

impl Consumer {
    /// Takes the answer to a delivery. Where an answer is wanted, it follows the moment in which the acknowledgement and the
    /// removal that it causes are durable; see [`Consumer::answer_acks`].
    ///
    /// Acknowledgements of what is not out are answered but change nothing; those of what was never delivered are ignored.
    ///
    /// Source: NATS documentation, "Consumers", acknowledging.
    pub fn handle_ack(
        &mut self,
        ack: &AckSubject<'_>,
        body: &[u8],
        reply: &[u8],
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let now = self.read_time(context);
        self.activity.record_used(now);
        for (prefix, span) in [(HOLD_PULLS, HOLD_SPAN), (RESUME_PULLS, Duration::ZERO)] {
            if let Some(inbox) = body.strip_prefix(prefix) {
                return self.pulls.hold(inbox, now + span);
            }
        }
        if !self.settings.expects_acks() {
            return;
        }
        let kind = AckKind::parse(body);
        if ack.stream_seq == 0 {
            if body == REDELIVER_ALL {
                self.redelivery.clear();
                self.redeliver_all(upstream, context);
                return answer_now(reply, context);
            }
            // Observed: nats-server 2.15.1 has no such message and answers all the same, if only acknowledgements of limits.
            let is_ack = matches!(kind, Some(AckKind::Ack | AckKind::Term(_)));
            if is_ack && self.settings.ack_policy == store::AckPolicy::Explicit && !upstream.asks_consumers() {
                self.activity.record_ack(now);
                answer_now(reply, context);
            }
            return;
        }
        if matches!(kind, Some(AckKind::Ack | AckKind::Next(_))) {
            self.history.record_ack_time(ack, &*self.store, &self.settings, &self.clock, now);
        }
        if let Some(kind) = &kind {
            self.clients.record_ack(kind, ack.consumer_seq, context.now.wall);
        }
        match kind {
            // Only the target's proof ends a dying message. Ending it here could remove it from the stream before its
            // copy is stored.
            Some(AckKind::Ack | AckKind::Term(_)) if self.store.state().is_dying(ack.stream_seq) => {
                self.answer_when_durable(Some(self.store.assigned()), reply, upstream);
            }
            // The termination is of an earlier delivery. Another worker has the message and may finish it, so it would
            // become the dead letter of a job that is done. Or the consumer has given it up and can no longer copy it.
            Some(AckKind::Term(_)) if self.dead_letters.is_some() && self.is_superseded(ack) => {
                self.answer_when_durable(Some(self.store.assigned()), reply, upstream);
            }
            Some(AckKind::Ack) => {
                self.sample(ack, now, upstream, context);
                let acked = self.acknowledge(ack.stream_seq, ack.consumer_seq, now, upstream);
                self.answer_when_durable(acked, reply, upstream);
            }
            Some(AckKind::Next(request)) => {
                self.sample(ack, now, upstream, context);
                self.acknowledge(ack.stream_seq, ack.consumer_seq, now, upstream);
                self.count_pending(upstream);
                self.handle_pull(reply, b"", request, context);
            }
            Some(AckKind::Nak(delay)) => {
                self.refuse(ack, delay, now, upstream, context);
                answer_now(reply, context);
            }
            Some(AckKind::Progress) => {
                self.record_progress(ack.stream_seq, now);
                answer_now(reply, context);
            }
            Some(AckKind::Term(reason)) => {
                if self.store.state().pending.contains_key(&ack.stream_seq) {
                    self.clients.record_terminated(context.now.wall);
                    let consumer = &self.config.name;
                    context.environment.record(crate::Occurrence::Terminated { consumer, seq: ack.stream_seq });
                }
                let acked = match self.begin_dying(ack.stream_seq, Cause::Term(reason)) {
                    Some(noted) => self.note(noted),
                    None => self.acknowledge(ack.stream_seq, ack.consumer_seq, now, upstream),
                };
                let reason = String::from_utf8_lossy(reason).into_owned();
                Advisories::new(&self.config.name, upstream).terminated(Attempt::of(ack), reason, context);
                self.answer_when_durable(acked, reply, upstream);
            }
            None => answer_now(reply, context),
        }
    }

    /// Takes the answer to a flow control request. With the policy `flow_control` its headers acknowledge deliveries.
    pub fn handle_flow_reply(
        &mut self,
        subject: &[u8],
        headers: &[u8],
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let now = self.read_time(context);
        let number = |name| {
            let value = header_value(headers, name).and_then(|value| std::str::from_utf8(value).ok());
            value.and_then(jetstream_api::headers::parse_number)
        };
        let held = std::time::Duration::from_millis(number(jetstream_api::headers::HELD_MILLIS).unwrap_or(0));
        if !self.push.record_flow_reply(subject, held, context.now.mono)
            || self.settings.ack_policy != store::AckPolicy::FlowControl
        {
            return;
        }
        if let Some(stream_seq) = number(jetstream_api::headers::LAST_STREAM).filter(|seq| *seq > 0) {
            let consumer_seq = number(jetstream_api::headers::LAST_CONSUMER).unwrap_or(0);
            let delivered = self.store.state().delivered;
            // After a reset, the receiver may have more than it was sent since. It waits for the rest, so its answer must count.
            // But one that counts more deliveries speaks of an earlier consumer, whose sequences may have been other messages.
            if consumer_seq <= delivered.consumer_seq {
                self.acknowledge(stream_seq.min(delivered.stream_seq), consumer_seq, now, upstream);
            }
        }
    }

    /// Notes an acknowledgement. Returns the position to wait for; `None` if it is of what was never delivered, or if the
    /// store fails.
    fn acknowledge(
        &mut self,
        stream_seq: u64,
        consumer_seq: u64,
        now: Moment,
        upstream: &mut Upstream<'_>,
    ) -> Option<Position> {
        let is_future = stream_seq >= self.cursor.next_seq() && !self.settings.has_flow_control;
        if is_future || stream_seq == u64::MAX || (self.keys.is_some() && self.awaits_turn(stream_seq, upstream)) {
            return None;
        }
        self.activity.record_ack(now);
        if self.settings.ack_policy.is_cumulative() {
            self.acknowledge_up_to(stream_seq, consumer_seq, upstream)
        } else if self.store.state().is_dying(stream_seq) {
            Some(self.store.assigned())
        } else {
            self.end_message(stream_seq, upstream)
        }
    }

    /// With order by key, whether a message before the scan position is still to be delivered. A client can have it all the
    /// same, from a leader whose delivery was not committed. A response would promise that it never comes again.
    fn awaits_turn(&self, seq: u64, upstream: &mut Upstream<'_>) -> bool {
        let state = self.store.state();
        if seq <= state.ack_floor.stream_seq
            || state.pending.contains_key(&seq)
            || Mistake::UndeliveredAcknowledged.is_on()
        {
            return false;
        }
        let is_unfinished = |message: StoredMessage| {
            self.settings.matches(&message.subject)
                && self.keys.as_ref().is_some_and(|keys| keys.is_unfinished(seq, &message.subject))
        };
        upstream.store.load_seq(seq).map_or(true, |found| found.is_some_and(is_unfinished))
    }

    /// Acknowledges one message.
    pub(super) fn end_message(&mut self, stream_seq: u64, upstream: &mut Upstream<'_>) -> Option<Position> {
        let state = self.store.state();
        let pending = state.pending.get(&stream_seq).copied();
        // Any client that may publish to the subject can name any sequence. So only a message that this consumer has
        // sent is released: the stream would otherwise remove one that no consumer has received.
        let was_sent = pending.is_some() || state.redelivered.contains_key(&stream_seq);
        self.redelivery.remove(stream_seq);
        // The delivery that counts is the first; 0 forgets only how often it was delivered.
        let consumer_seq = pending.map_or(0, |pending| pending.consumer_seq);
        let is_in_turn = pending.is_some() || Mistake::UndeliveredAcknowledged.is_on();
        let ended = if is_in_turn {
            self.with_keys(upstream.store, |keys, lent| keys.end(stream_seq, End::Acknowledged, lent))
        } else {
            None
        };
        if let (Some(Err(_)), Some(keys)) = (&ended, &mut self.keys) {
            // The stream can't be searched while it is repaired. The acknowledgement counts later, without a response.
            keys.end_later(stream_seq, End::Acknowledged);
        }
        let acked = ended.unwrap_or_else(|| self.store.update_acks(consumer_seq, stream_seq));
        let position = self.note(acked)?;
        if was_sent || self.has_passed(stream_seq, upstream)? {
            upstream.release(stream_seq);
        }
        Some(position)
    }

    /// Whether a message that is there, and not out, is one that the consumer will never deliver: it was reset to a later start
    /// while the message was out. `None` if it cannot be read: the acknowledgement then gets no response, so the client repeats it.
    fn has_passed(&mut self, stream_seq: u64, upstream: &mut Upstream<'_>) -> Option<bool> {
        if !upstream.asks_consumers() {
            return Some(false);
        }
        let mut message = std::mem::take(&mut self.loaded);
        let is_there = upstream.store.load_seq_into(stream_seq, &mut message).ok();
        let has_passed = is_there.map(|is_there| is_there && self.is_done_with(stream_seq, &message.subject));
        self.loaded = message;
        has_passed
    }

    fn acknowledge_up_to(
        &mut self,
        stream_seq: u64,
        consumer_seq: u64,
        upstream: &mut Upstream<'_>,
    ) -> Option<Position> {
        let state = self.store.state();
        let is_given_up = state.redelivered.contains_key(&stream_seq) && !state.pending.contains_key(&stream_seq);
        if is_given_up && stream_seq > state.ack_floor.stream_seq {
            self.end_message(stream_seq, upstream)?;
        }
        let state = self.store.state();
        // The message may have left the stream or reached its last delivery. The earlier ones are acknowledged all the same.
        let last = state.pending.range(..=stream_seq).next_back().filter(|_| stream_seq <= state.delivered.stream_seq);
        // The floor is counted in first deliveries. With that of a redelivery it would pass messages that are still out.
        let (stream_seq, consumer_seq) = last.map_or((stream_seq, consumer_seq), |(seq, it)| (*seq, it.consumer_seq));
        if consumer_seq <= state.ack_floor.consumer_seq || stream_seq <= state.ack_floor.stream_seq {
            return Some(self.store.assigned());
        }
        let released_before = upstream.released.len();
        if upstream.asks_consumers() {
            upstream.released.extend(state.pending.range(..=stream_seq).map(|(seq, _)| *seq));
        }
        match self.store.update_acks(consumer_seq, stream_seq) {
            Ok(position) => {
                self.redelivery.remove_up_to(stream_seq);
                Some(position)
            }
            Err(error) => {
                upstream.released.truncate(released_before);
                let is_refused = matches!(error, store::Error::ConsumerRefused(_));
                self.note::<()>(Err(error));
                is_refused.then(|| self.store.assigned())
            }
        }
    }

    fn answer_when_durable(&mut self, acked: Option<Position>, reply: &[u8], upstream: &Upstream<'_>) {
        if let Some(position) = acked.filter(|_| !reply.is_empty()) {
            self.replies.push(reply, position, upstream.asks_consumers());
        }
    }

    /// Whether the message has been delivered again, or given up, since the delivery that a client responds to.
    fn is_superseded(&self, ack: &AckSubject<'_>) -> bool {
        ack.delivered < deliveries(self.store.state(), ack.stream_seq)
    }

    /// Queues a refused message, at once or after a delay.
    fn refuse(
        &mut self,
        ack: &AckSubject<'_>,
        delay: Option<Duration>,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let state = self.store.state();
        let AckSubject { stream_seq, consumer_seq, .. } = *ack;
        let is_in_range =
            consumer_seq > state.ack_floor.consumer_seq && consumer_seq <= state.delivered.consumer_seq + 1;
        let Some(pending) = state.pending.get(&stream_seq).copied().filter(|_| is_in_range) else { return };
        // The NAK of an earlier delivery must not take the message from the worker that has it now, and with it its key.
        if self.has_switches() && (state.is_dying(stream_seq) || self.is_superseded(ack)) {
            return;
        }
        let redelivered = state.redelivered.get(&stream_seq).copied().unwrap_or(0);
        Advisories::new(&self.config.name, upstream).nak(Attempt::of(ack), context);
        // The next message of the key, and the dead letter, wait neither for the delay nor for a pull request.
        if self.has_switches() && self.give_up_if_exceeded(stream_seq, upstream, context) {
            return;
        }
        let Some(delay) = delay.or_else(|| self.settings.nak_delay_after(redelivered)) else {
            self.redelivery.push(stream_seq);
            return;
        };
        // It is overdue after the delay if it was delivered that much earlier, or later.
        self.redelivery.remove(stream_seq);
        let at = self.clock.to_wall(now) - self.settings.wait_after(redelivered) + delay;
        self.record_delivery_time(stream_seq, pending.consumer_seq, at);
        self.redelivery.delay(stream_seq, now + delay, self.store.state());
    }

    /// Gives a client that is at work the whole time again.
    fn record_progress(&mut self, stream_seq: u64, now: Moment) {
        if let Some(pending) = self.store.state().pending.get(&stream_seq).copied() {
            self.record_delivery_time(stream_seq, pending.consumer_seq, self.clock.to_wall(now));
            self.history.record_progress(self.clock.to_wall(now));
        }
    }

    fn record_delivery_time(&mut self, stream_seq: u64, consumer_seq: u64, at: Timestamp) {
        let noted = self.store.update_delivered(Delivery { consumer_seq, stream_seq, count: 1, at });
        self.note(noted);
    }

    /// Delivers a message no more if it was delivered as often as is allowed; whether that is so, or it is dying.
    pub(super) fn give_up_if_exceeded(
        &mut self,
        seq: u64,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if self.store.state().is_dying(seq) {
            return true;
        }
        let deliveries = deliveries(self.store.state(), seq);
        if self.settings.deliver_max.is_none_or(|max| deliveries < max) {
            return false;
        }
        if let Some(pending) = self.store.state().pending.get(&seq).copied() {
            match self.begin_dying(seq, Cause::MaxDeliver) {
                Some(noted) => {
                    if self.note(noted).is_none() {
                        // Giving the message up now would lose its dead letter. It stays pending, and the next check tries again.
                        self.redelivery.check_by(context.now.mono + FAILURE_PAUSE);
                        return true;
                    }
                }
                None => {
                    self.history.record_given_up(context.now.wall);
                    if let Some(keys) = &mut self.keys {
                        keys.end_later(seq, End::GivenUp);
                    } else {
                        // One more than was made takes the message out of what is waited for, and keeps the count.
                        let given_up = self.store.update_delivered(Delivery {
                            consumer_seq: pending.consumer_seq,
                            stream_seq: seq,
                            count: deliveries + 1,
                            at: pending.delivered_at,
                        });
                        self.note(given_up);
                    }
                }
            }
            context.environment.record(crate::Occurrence::Exhausted { consumer: &self.config.name, seq });
            Advisories::new(&self.config.name, upstream).max_deliver(seq, deliveries, context);
        }
        true
    }

    /// Queues everything that is out, the oldest first: the receiver is another one.
    pub(super) fn redeliver_all(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) {
        let out: Vec<u64> = self.store.state().pending.keys().copied().collect();
        for seq in out {
            if !self.redelivery.contains(seq) && !self.give_up_if_exceeded(seq, upstream, context) {
                self.redelivery.push(seq);
            }
        }
    }

    /// Ends the wait for a message that left the stream.
    pub(super) fn terminate_vanished(
        &mut self,
        stream_seq: u64,
        departure: Departure,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let Some(pending) = self.store.state().pending.get(&stream_seq).copied() else { return };
        let now = self.read_time(context);
        self.activity.record_ack(now);
        let deliveries = deliveries(self.store.state(), stream_seq);
        // Those of a purge are forgotten together: with the policy `all`, each would have the whole state written.
        let gone: Vec<u64> = if departure == Departure::Purged && self.keys.is_none() {
            let is_gone = |seq: &u64| !upstream.store.is_stored(*seq) && !upstream.store.is_being_fetched(*seq);
            self.store.state().pending.keys().copied().filter(is_gone).collect()
        } else {
            vec![stream_seq]
        };
        for seq in &gone {
            self.redelivery.remove(*seq);
            if let Some(letters) = &mut self.dead_letters {
                letters.remove(*seq);
            }
        }
        if let Some(keys) = &mut self.keys {
            keys.end_later(stream_seq, End::Gone);
        } else {
            let forgotten = forget(&mut *self.store, &gone);
            self.note(forgotten);
        }
        if departure != Departure::Purged {
            let attempt = Attempt { consumer_seq: pending.consumer_seq, stream_seq, deliveries };
            Advisories::new(&self.config.name, upstream).terminated(attempt, REASON_VANISHED.to_owned(), context);
        }
    }

    /// Reports how long an acknowledgement took, for the share of them that is wanted.
    fn sample(&self, ack: &AckSubject<'_>, now: Moment, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        let percent = self.settings.sample_percent;
        if percent == 0 || self.settings.ack_policy != store::AckPolicy::Explicit {
            return;
        }
        let Some(pending) = self.store.state().pending.get(&ack.stream_seq) else { return };
        if percent < 100 && context.rng.below(100) > percent {
            return;
        }
        let ack_time = self.clock.to_wall(now).nanos().saturating_sub(pending.delivered_at.nanos());
        Advisories::new(&self.config.name, upstream).acknowledged(Attempt::of(ack), ack_time, context);
    }
}

fn answer_now(reply: &[u8], context: &mut StreamContext<'_>) {
    if !reply.is_empty() {
        context.outputs.send(reply, b"", b"", b"");
    }
}
