//! The delivery loop: the next message, who gets it, and how it looks.

use std::io::Write as _;

use clock::Moment;
use jetstream_api::PriorityPolicy;
use store::{Delivery, StoredMessage};

use super::pending::Found;
use super::pull::Next;
use super::upstream::Upstream;
use super::{Consumer, status};
use crate::environment::StreamContext;
use crate::header_block::write_decimal;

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
        if self.is_leaving() || self.uncommitted.is_some() {
            return Delivered::Idle;
        }
        let now = self.read_time(context);
        let tended = match self.keys {
            Some(_) => self.tend_keys(budget.div_ceil(COUNTING_SHARE), now, upstream),
            None => Delivered::Idle,
        };
        let round = self.activity.next_round();
        let mut step = Step::Done;
        if !self.settings.is_pull {
            self.record_interest(now, upstream, context);
        }
        for _ in 0..budget {
            step = self.deliver_next(round, now, upstream, context);
            if step != Step::Done {
                break;
            }
            let held_bytes = self.uncommitted.as_ref().map_or(0, |held| held.outputs.len_bytes());
            if context.outputs.len_bytes() + held_bytes > OUTPUTS_LEN_MAX {
                return Delivered::More;
            }
        }
        let scanned = match self.keys {
            Some(_) => self.scan_ahead(budget.div_ceil(COUNTING_SHARE), now, upstream.store),
            None => Delivered::Idle,
        };
        self.history.record_backlog(self.num_pending() > 0, now);
        if matches!(step, Step::Done | Step::Yield) {
            return Delivered::More;
        }
        if self.config.counts_skipped(upstream.retention) {
            self.store.record_skipped(self.cursor.skipped_to());
        }
        if self.settings.is_pull {
            let is_due = self.waiting.deadline().is_some_and(|at| at <= now);
            // A request that came during a count was not checked, and `max_ack_pending` may hide the end of the stream.
            let is_drained = || self.num_pending() == 0 && self.redelivery.len() == 0;
            if is_due || (self.waiting.has_no_wait() && (step == Step::Blocked || is_drained())) {
                self.check_waiting(true, now, context);
            }
        }
        if scanned == Delivered::More { scanned } else { tended }
    }

    fn deliver_next(
        &mut self,
        round: u64,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Step {
        let is_open = if self.settings.is_pull { !self.waiting.is_empty() } else { self.push.is_open() };
        if !is_open || self.is_paused(now) {
            self.keys.iter_mut().for_each(|keys| keys.stop_searching());
            return Step::Blocked;
        }
        if !self.is_clear(now) {
            return Step::Later;
        }
        let mut message = std::mem::take(&mut self.scratch.message);
        let step = match self.find_next(&mut message, upstream, context) {
            Ok(Found::Message { count })
                if self.uncommitted.is_some()
                    || (count > 1 && self.keys.is_some() && upstream.store.holds_rounds_together()) =>
            {
                self.send_after_commit(context, |consumer, context| {
                    consumer.send_if_wanted(&message, count, round, now, upstream, context)
                })
            }
            Ok(Found::Message { count }) => self.send_if_wanted(&message, count, round, now, upstream, context),
            Ok(Found::Gone) => Step::Done,
            Ok(Found::Ending) => Step::Yield,
            Ok(Found::Nothing) => Step::Blocked,
            Ok(Found::TooManyOut | Found::Uncounted | Found::Held) => Step::Later,
            Err(error) => {
                self.failure.get_or_insert(error);
                self.push.wait_after_failure(now);
                Step::Later
            }
        };
        self.scratch.message = message;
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
            if self.keys.is_some() {
                upstream.store.end_read_run();
            }
            if upstream.store.load_seq_into(seq, message)? {
                return Ok(Found::Message { count: self.deliveries(seq) + 1 });
            }
            self.terminate_vanished(seq, upstream, context);
            return Ok(Found::Gone);
        }
        let out = self.store.state().pending.len();
        if self.settings.ack_pending_max.is_some_and(|max| out >= max) {
            self.keys.iter_mut().for_each(|keys| keys.stop_searching());
            return Ok(Found::TooManyOut);
        }
        if let Some(found) = self.with_keys(upstream.store, |keys, lent| keys.find_next(lent, message)) {
            return found;
        }
        let is_found = self.cursor.load(&self.settings.filters, upstream.store, message)?;
        Ok(if is_found { Found::Message { count: 1 } } else { Found::Nothing })
    }

    /// Sends a message if it is time and somebody wants it.
    fn send_if_wanted(
        &mut self,
        message: &StoredMessage,
        count: u64,
        round: u64,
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
        let consumer_seq = self.store.state().delivered.consumer_seq + 1;
        self.render_ack_subject(message, count, consumer_seq, pending);
        let size = self.size_of(message);
        if !self.push.is_due(message, size, now, self.settings.replays_original) {
            return Step::Later;
        }
        if self.settings.is_pull {
            let counted = i64::try_from(size).unwrap_or(i64::MAX);
            let next = Next { size: counted, left: pending + 1, round };
            if !self.choose_request(next, now, upstream, context) {
                return Step::Blocked;
            }
        }
        let delivery = Delivery { consumer_seq, stream_seq: message.seq, count, at: self.clock.to_wall(now) };
        let noted = self.store.update_delivered(delivery);
        if self.note(noted).is_none() {
            return Step::Later;
        }
        self.send(message, context);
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
            self.watch_delivery(count - 1, now);
        } else {
            upstream.release(message.seq);
        }
        self.activity.record_delivered(now);
        self.push.record_sent(message.timestamp, size, now);
        if self.settings.is_pull {
            let done = self.waiting.record_delivered(now, self.settings.priority);
            if let Some(request) = done.filter(|request| request.bytes > 0) {
                status::batch_completed(context.outputs, &request);
            }
        } else {
            self.request_flow_control(upstream, context);
        }
    }

    /// `$JS.ACK.<stream>.<consumer>.<deliveries>.<stream sequence>.<consumer sequence>.<nanoseconds>.<pending>`.
    fn render_ack_subject(&mut self, message: &StoredMessage, count: u64, consumer_seq: u64, pending: u64) {
        let timestamp = u64::try_from(message.timestamp.nanos()).unwrap_or(0);
        let subject = &mut self.scratch.ack_subject;
        subject.truncate(self.scratch.ack_prefix_length);
        write_decimal(subject, count);
        for number in [message.seq, consumer_seq, timestamp, pending] {
            subject.push(b'.');
            write_decimal(subject, number);
        }
    }

    /// What a message counts: subject, acknowledgement subject, headers and payload.
    fn size_of(&self, message: &StoredMessage) -> usize {
        let outside = message.subject.len() + self.scratch.ack_subject.len();
        if !self.settings.is_headers_only {
            return outside + message.headers.len() + message.payload.len();
        }
        let headers = if message.headers.is_empty() { NO_HEADERS.len() } else { message.headers.len() };
        let digits = message.payload.len().checked_ilog10().unwrap_or(0) as usize + 1;
        outside + headers + MESSAGE_SIZE.len() + digits + END_LINE.len()
    }

    /// Renders a message for its receiver.
    fn send(&mut self, message: &StoredMessage, context: &mut StreamContext<'_>) {
        debug_assert!(!self.settings.is_pull || !self.waiting.is_empty(), "a pull consumer delivers only on request");
        let to = match self.waiting.front() {
            Some(request) if self.settings.is_pull => &request.reply,
            Some(_) | None => self.config.deliver_subject.as_bytes(),
        };
        let is_pinned = self.settings.priority == PriorityPolicy::PinnedClient;
        let (is_headers_only, pin_id) = (self.settings.is_headers_only, self.pin.id());
        context.outputs.send_to(to, &message.subject, &self.scratch.ack_subject, |body| {
            let start = body.len();
            if !is_headers_only && !is_pinned {
                body.extend_from_slice(&message.headers);
                body.extend_from_slice(&message.payload);
                return message.headers.len();
            }
            let headers = message.headers.strip_suffix(END_LINE);
            body.extend_from_slice(headers.unwrap_or(NO_HEADERS.strip_suffix(END_LINE).unwrap_or(NO_HEADERS)));
            if is_headers_only {
                write!(body, "{MESSAGE_SIZE}{}\r\n", message.payload.len()).expect("memory can be written to");
            }
            if is_pinned {
                write!(body, "Nats-Pin-Id: {pin_id}\r\n").expect("memory can be written to");
            }
            body.extend_from_slice(END_LINE);
            let header_length = body.len() - start;
            if !is_headers_only {
                body.extend_from_slice(&message.payload);
            }
            header_length
        });
    }
}

/// A header block without headers.
const NO_HEADERS: &[u8] = b"NATS/1.0\r\n\r\n";
const END_LINE: &[u8] = b"\r\n";
/// The header that tells how long a payload was that stayed behind.
const MESSAGE_SIZE: &str = "Nats-Msg-Size: ";
