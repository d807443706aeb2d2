//! [`Silence`]: whether a consumer or a response that is not heard is gone, or still on a slow line.
//!
//! No time limit can decide that. One message may need minutes to cross, and heartbeats and responses wait behind the messages of
//! all other streams. A consumer that is given up too early has sent its messages in vain, and the next one queues them again.
//!
//! So the stream sends a *check*: a request that the origin's leader rejects without any effect. The response takes the same way as
//! the messages, through any number of servers, and arrives after all that was sent before. If the silence has lasted until then,
//! it is real. Checks may be lost too, and are repeated. They share one reply subject, because any response proves the same.
//!
//! A leafnode that extends its hub carries requests and messages on different connections, so there a response can overtake
//! messages. Within one JetStream, the limit therefore doubles with each consumer in a row that had messages and delivered none.
//!
//! The same happens with a replicated consumer of nats-server, whose leader may be another server than that of its stream. Such a
//! consumer is rarely gone, so behind a slow line it gets a long limit while it has messages.

use std::time::Duration;

use clock::Moment;

use super::request::{self, Check};
use super::subscription_change::{Listener, SubscriptionChanges};
use crate::environment::StreamContext;

/// A consumer that is silent for longer may be gone; it should be heard every second.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// How often that limit doubles at most.
const DOUBLINGS_MAX: u32 = 6;
/// The doublings with which a distant replicated consumer begins: nats-server's first window takes that long at 128 kbit/s.
const REPLICATED_DOUBLINGS: u32 = 4;
/// A consumer is distant if its creation has taken so long.
pub(super) const DISTANT: Duration = Duration::from_millis(500);
/// A stream that has waited for so long shows an error.
pub(super) const REPORTED_AFTER: Duration = Duration::from_secs(30);
/// How often a waiting stream looks whether the origin's server is connected.
pub(super) const REACH_CHECK: Duration = Duration::from_secs(1);
/// The pause after the first check. It doubles with each further one.
const PAUSE_MIN: Duration = Duration::from_secs(2);
/// How much longer a request may take than a check that has arrived together with it.
const GRACE_MAX: Duration = Duration::from_secs(2);

/// The error of a stream for which [`Silence::is_mute`] holds.
pub(super) const MUTE: &str = "the origin creates consumers, but none of their messages or heartbeats arrive; check the export, the \
                               import and the permissions of the deliver subject";

/// What a stream knows about the silence of one origin.
#[derive(Debug, Default)]
pub(super) struct Silence {
    /// When it began. A new consumer does not end it if the one before has delivered nothing either.
    since: Option<Moment>,
    /// Whether the consumer before this one had messages and delivered no new one. Only a new message then ends the silence.
    is_repeating: bool,
    pub(super) is_distant_and_replicated: bool,
    /// How many messages the consumer had left when it was last heard.
    pending: u64,
    /// Whether the consumer has yet to deliver a new message.
    awaits_first: bool,
    /// Consumers that had messages and fell silent before the first, since the stream last had all messages.
    fruitless: u32,
    /// Consumers that were given up since anything arrived. The first may only have been cut off.
    given_up: u8,
    checks: Option<Checks>,
}

#[derive(Debug)]
struct Checks {
    reply: String,
    responses: Listener,
    count: u32,
    sent_at: Moment,
    repeat_at: Moment,
    due_at: Moment,
    is_answered: bool,
}

impl Silence {
    /// How long a consumer may be silent before the first check.
    pub(super) fn limit(&self, is_external: bool) -> Duration {
        let doublings = if !is_external {
            self.fruitless
        } else if self.is_distant_and_replicated && self.pending > 0 {
            self.fruitless + REPLICATED_DOUBLINGS
        } else {
            0
        };
        SILENCE_MAX * (1 << doublings.min(DOUBLINGS_MAX))
    }

    /// When [`Self::keep_waiting`] is due again, once it has sent a check.
    pub(super) fn deadline(&self) -> Option<Moment> {
        self.checks.as_ref().map(|checks| checks.due_at)
    }

    pub(super) fn listens(&self, listener: Listener) -> bool {
        self.checks.as_ref().is_some_and(|checks| checks.responses == listener)
    }

    /// Whether a check had to be repeated.
    pub(super) fn is_check_late(&self) -> bool {
        self.checks.as_ref().is_some_and(|checks| checks.count > 1)
    }

    /// After [`REPORTED_AFTER`]: how many messages are known to be missing.
    pub(super) fn reported_lag(&self, now: Moment) -> Option<u64> {
        (now.since(self.since?) >= REPORTED_AFTER).then_some(self.pending)
    }

    /// Sends a check if one is due. Returns false if nothing can be on its way any more.
    pub(super) fn keep_waiting(
        &mut self,
        check: &Check,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) -> bool {
        let now = context.now.mono;
        self.since.get_or_insert(now);
        // What waits on a connection is lost with it.
        if !context.environment.is_reachable(check.subject.as_bytes()) {
            return false;
        }
        let checks = self.checks.get_or_insert_with(|| {
            let reply = request::reply_subject(context.rng);
            let responses = subscription_changes.listen(reply.clone());
            Checks { reply, responses, count: 0, sent_at: now, repeat_at: now, due_at: now, is_answered: false }
        });
        if checks.is_answered {
            if std::mem::take(&mut self.awaits_first) && self.pending > 0 {
                self.fruitless += 1;
            }
            return false;
        }
        if checks.repeat_at <= now {
            context.outputs.request(check.subject.as_bytes(), checks.reply.as_bytes(), &check.headers, &check.body);
            checks.sent_at = now;
            checks.repeat_at = now + PAUSE_MIN.saturating_mul(2_u32.saturating_pow(checks.count)).min(check.pause_max);
            checks.count += 1;
        }
        checks.due_at = checks.repeat_at.min(now + REACH_CHECK);
        true
    }

    /// Takes the response to a check. If it was slow, the check may have caught up with a request, which gets time to finish.
    pub(super) fn handle_response(&mut self, now: Moment) {
        if let Some(checks) = self.checks.as_mut().filter(|checks| !checks.is_answered) {
            checks.is_answered = true;
            checks.due_at = now + now.since(checks.sent_at).min(GRACE_MAX);
        }
    }

    /// Ignores the responses that are still to come: they say nothing about a later silence.
    pub(super) fn end_checks(&mut self, subscription_changes: &mut SubscriptionChanges) {
        if let Some(checks) = self.checks.take() {
            subscription_changes.stop_listening(checks.responses);
        }
    }

    /// Notes a new consumer with `pending` messages.
    pub(super) fn record_consumer(&mut self, pending: u64, now: Moment) {
        self.is_repeating |= self.awaits_first && self.pending > 0;
        self.awaits_first = true;
        self.record_pending(pending);
        if self.fruitless == 0 {
            self.record_heard(now);
        }
    }

    pub(super) fn record_given_up(&mut self) {
        self.given_up = self.given_up.saturating_add(1);
    }

    /// Whether a consumer was created, and nothing of it has arrived.
    pub(super) fn is_mute(&self) -> bool {
        self.given_up >= 2
    }

    /// Notes that a message or a heartbeat has arrived.
    pub(super) fn record_delivery(&mut self, now: Moment) {
        self.given_up = 0;
        self.record_heard(now);
    }

    pub(super) fn record_heard(&mut self, now: Moment) {
        if !self.is_repeating {
            self.since = Some(now);
        }
    }

    pub(super) fn record_pending(&mut self, pending: u64) {
        self.pending = pending;
        if pending == 0 {
            self.fruitless = 0;
            self.end_repetition();
        }
    }

    pub(super) fn record_advance(&mut self) {
        self.awaits_first = false;
        self.end_repetition();
    }

    fn end_repetition(&mut self) {
        if std::mem::take(&mut self.is_repeating) {
            self.since = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consumers_that_only_repeat_an_old_message_are_reported() {
        let (mut silence, mut now) = (Silence::default(), Moment::default());
        let reports = [(); 4].map(|()| {
            now = now + REPORTED_AFTER / 2;
            silence.record_consumer(4, now);
            silence.record_heard(now);
            silence.record_pending(3);
            silence.reported_lag(now)
        });
        assert_eq!(reports, [None, None, Some(3), Some(3)]);
        silence.record_advance();
        assert_eq!(silence.reported_lag(now), None);
    }

    #[test]
    fn a_distant_replicated_consumer_may_be_silent_for_long_while_it_has_messages() {
        let mut silence = Silence { is_distant_and_replicated: true, ..Silence::default() };
        assert_eq!(silence.limit(true), SILENCE_MAX);
        silence.record_pending(1);
        assert_eq!(silence.limit(true), Duration::from_secs(160));
    }
}
