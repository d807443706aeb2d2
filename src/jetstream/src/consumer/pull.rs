//! Pull requests: which are taken, when they end, and who gets the next message.

use std::time::Duration;

use clock::Moment;
use jetstream_api::pull::decode_next;
use jetstream_api::request::NextRequest;
use jetstream_api::{Nanos, PriorityPolicy};

use super::Consumer;
use super::status::{self, Heartbeat};
use super::upstream::Upstream;
use super::waiting::{GroupRequest, Request};
use crate::environment::StreamContext;
use crate::occurrence::Occurrence;

/// While there is no room, requests without a listener are looked for this often.
const SWEEP_PAUSE: Duration = Duration::from_secs(1);

const WRONG_PIN: &str = "423 Nats-Pin-Id mismatch";

/// The name of a field in requests.
const NO_WAIT: &[u8] = b"no_wait";

/// The message that looks for a request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Next {
    /// What it counts against a limit of bytes.
    pub(super) size: i64,
    /// How many messages the consumer has not delivered yet, and this one.
    pub(super) left: u64,
    /// A number that changes with each call of [`Consumer::deliver`].
    pub(super) round: u64,
}

impl Consumer {
    /// Takes a request for messages: it waits, or it is refused with a status. [`Consumer::deliver`] serves it.
    ///
    /// Source: ADR-13, pull subscribe internals; ADR-42, priority groups.
    pub fn handle_pull(&mut self, reply: &[u8], body: &[u8], context: &mut StreamContext<'_>) {
        let now = self.read_time(context);
        if reply.is_empty() {
            return;
        }
        self.history.record_pull(now);
        if let Err(status) = self.take_pull(reply, body, now, context)
            && !status.is_empty()
        {
            status::plain(context.outputs, reply, &status);
        }
    }

    /// Whether a request with `no_wait` wants more messages than the consumer has.
    pub fn lacks_messages_for(&self, body: &[u8]) -> bool {
        // Most requests don't have it, and are decoded only once.
        if !body.windows(NO_WAIT.len()).any(|part| part == NO_WAIT) {
            return false;
        }
        let available = self.num_pending() + self.redelivery.len() as u64;
        let is_short = |request: NextRequest| request.no_wait && request.batch.max(1).unsigned_abs() > available;
        decode_next(body).is_ok_and(is_short)
    }

    /// Queues a request.
    ///
    /// # Errors
    /// The status to refuse it with; an empty one is not sent.
    fn take_pull(
        &mut self,
        reply: &[u8],
        body: &[u8],
        now: Moment,
        context: &mut StreamContext<'_>,
    ) -> Result<(), String> {
        let has_group = body.trim_ascii_start().first() == Some(&b'{');
        let request = self.check_request(body, has_group, now).inspect_err(|status| {
            // Clients learn from this status that another one has been pinned.
            if status != WRONG_PIN {
                context.environment.record(Occurrence::PullRefused { consumer: &self.config.name, status });
            }
        })?;
        if self.is_full() && self.waiting.swept_at.is_none_or(|at| now.since(at) > SWEEP_PAUSE) {
            self.waiting.swept_at = Some(now);
            self.check_waiting(false, now, context);
        }
        // Without the count, the request waits for it, and ends when the consumer reaches the end of the stream.
        if request.no_wait && !self.cursor.is_counting() {
            self.check_no_wait(&request, now, context)?;
        }
        if self.is_full() {
            context.environment.record(Occurrence::TooManyPulls { consumer: &self.config.name });
            // A client that expects heartbeats notices their absence; telling it would make it ask again at once.
            let is_told = request.idle_heartbeat <= Nanos::ZERO;
            return Err(if is_told { "409 Exceeded MaxWaiting".to_owned() } else { String::new() });
        }
        let heartbeat = request.idle_heartbeat.to_duration();
        let waiting = Request {
            reply: reply.into(),
            batch: request.batch,
            delivered: 0,
            bytes: request.max_bytes,
            expires: expiry(request.expires, now),
            no_wait: request.no_wait,
            heartbeat,
            heartbeat_at: (heartbeat > Duration::ZERO).then(|| now + heartbeat),
            seen_in: 0,
            group: has_group.then(|| group_of(request)),
        };
        self.activity.record_used(now);
        debug_assert!(!reply.is_empty(), "an empty reply subject would republish the messages");
        self.waiting.add(waiting, self.settings.priority);
        Ok(())
    }

    fn check_request(&mut self, body: &[u8], has_group: bool, now: Moment) -> Result<NextRequest, String> {
        if !self.settings.is_pull {
            return Err("409 Consumer is push based".to_owned());
        }
        let request = decode_next(body).map_err(|why| format!("400 Bad Request - {why}"))?;
        self.check_limits(&request)?;
        if has_group {
            self.check_group(&request, now)?;
        }
        Ok(request)
    }

    fn is_full(&self) -> bool {
        self.waiting.is_full() || usize::try_from(self.config.max_waiting).is_ok_and(|max| self.waiting.len() >= max)
    }

    fn check_limits(&self, request: &NextRequest) -> Result<(), String> {
        let config = &self.config;
        if config.max_batch > 0 && request.batch > config.max_batch {
            return Err(format!("409 Exceeded MaxRequestBatch of {}", config.max_batch));
        }
        if config.max_expires > Nanos::ZERO && request.expires > config.max_expires {
            return Err(format!("409 Exceeded MaxRequestExpires of {}", config.max_expires));
        }
        if config.max_bytes > 0 && request.max_bytes > config.max_bytes {
            return Err(format!("409 Exceeded MaxRequestMaxBytes of {}", config.max_bytes));
        }
        Ok(())
    }

    fn check_group(&mut self, request: &NextRequest, now: Moment) -> Result<(), String> {
        let policy = self.settings.priority;
        let refused = |why: &str| Err(format!("400 Bad Request - {why}"));
        let has_thresholds = request.min_pending != 0 || request.min_ack_pending != 0;
        if has_thresholds && policy != PriorityPolicy::Overflow {
            return refused("Not a Overflow Priority consumer");
        }
        if !request.id.is_empty() && policy != PriorityPolicy::PinnedClient {
            return refused("Not a Pinned Client Priority consumer");
        }
        if !(0..=9).contains(&request.priority) {
            return refused("Priority must be between 0 and 9");
        }
        if policy == PriorityPolicy::None {
            return Ok(());
        }
        if request.group.is_empty() {
            return refused("Priority Group missing");
        }
        if !self.config.priority_groups.contains(&request.group) {
            return refused("Invalid Priority Group");
        }
        if self.pin.renew(&request.id, now + self.config.priority_timeout.to_duration()) {
            Ok(())
        } else {
            Err(WRONG_PIN.to_owned())
        }
    }

    /// Checks a request that doesn't wait: whether there is anything, and enough for those before it.
    fn check_no_wait(
        &mut self,
        request: &NextRequest,
        now: Moment,
        context: &mut StreamContext<'_>,
    ) -> Result<(), String> {
        let there = self.num_pending() + self.redelivery.len() as u64;
        // One that expires at once is told so, too.
        let waits = request.expires != Nanos::ZERO;
        if there == 0 && !waits {
            self.activity.record_used(now);
            return Err("404 No Messages".to_owned());
        }
        if there > 0 {
            self.check_waiting(false, now, context);
            if there < self.waiting.wanted() {
                self.activity.record_used(now);
                return Err("408 Requests Pending".to_owned());
            }
        }
        Ok(())
    }

    /// Ends requests that expired, whose client is gone, or, at the end of the stream, that don't wait; sends heartbeats.
    pub(super) fn check_waiting(&mut self, is_end: bool, now: Moment, context: &mut StreamContext<'_>) {
        let may_follow = self.uncommitted.is_some() || self.keys.as_ref().is_some_and(|it| it.is_searching());
        let is_end = is_end && !self.cursor.is_counting() && !may_follow;
        let heartbeat = self.heartbeat();
        let StreamContext { outputs, environment, .. } = context;
        self.waiting.retain(|request| {
            if request.expires.is_some_and(|at| at <= now) {
                match &mut self.uncommitted {
                    // The client would stop listening before its messages arrive.
                    Some(held) if request.delivered > 0 => status::request_timeout(&mut held.outputs, request),
                    Some(_) | None => status::request_timeout(outputs, request),
                }
                return false;
            }
            if is_end && request.no_wait && (request.expires.is_none() || request.delivered > 0) {
                status::plain(outputs, &request.reply, "404 No Messages");
                return false;
            }
            if !environment.has_interest(&request.reply) {
                return false;
            }
            if request.heartbeat_at.is_some_and(|at| at <= now) {
                status::idle_heartbeat(outputs, &request.reply, heartbeat);
                request.heartbeat_at = Some(now + request.heartbeat);
            }
            true
        });
    }

    /// What heartbeats of pull requests tell.
    fn heartbeat(&self) -> Heartbeat<'static> {
        let consumer_seq = self.store.state().delivered.consumer_seq;
        Heartbeat { consumer_seq, stream_seq: self.cursor.next_seq().saturating_sub(1), stalled: b"" }
    }

    /// Brings the request that gets the next message to the front; whether there is one.
    ///
    /// Requests that have expired or whose client is gone, that don't fit or name an old pin id end here.
    pub(super) fn choose_request(
        &mut self,
        next: Next,
        now: Moment,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> bool {
        let mut cycled = 0;
        while let Some(request) = self.waiting.front() {
            if request.expires.is_some_and(|at| at <= now) {
                self.end_front(|request| status::request_timeout(context.outputs, request));
                continue;
            }
            if self.pin.excludes(request, self.settings.priority) {
                self.end_front(|request| status::wrong_pin(context.outputs, request));
                continue;
            }
            if !self.is_turn_of(request, next.left) {
                self.waiting.cycle();
                cycled += 1;
                if cycled >= self.waiting.len() {
                    return false;
                }
                continue;
            }
            if request.bytes > 0 && next.size > request.bytes {
                // Clients also ask for what is left of their buffer, and then again for more.
                if request.delivered == 0 && self.history.record_too_large(self.store.state().delivered.consumer_seq) {
                    let (consumer, message_bytes, max_bytes) = (&self.config.name, next.size, request.bytes);
                    context.environment.record(Occurrence::PullTooSmall { consumer, message_bytes, max_bytes });
                }
                self.end_front(|request| status::message_too_large(context.outputs, request));
                continue;
            }
            if request.seen_in != next.round && !context.environment.has_interest(&request.reply) {
                self.waiting.remove_front();
                continue;
            }
            self.reserve_front(next, now, upstream, context);
            return true;
        }
        false
    }

    fn end_front(&mut self, tell: impl FnOnce(&Request)) {
        if let Some(request) = self.waiting.remove_front() {
            tell(&request);
        }
    }

    /// Gives the first request the next message.
    fn reserve_front(&mut self, next: Next, now: Moment, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        self.pin_front(now, upstream, context);
        let Some(request) = self.waiting.front_mut() else { return };
        request.seen_in = next.round;
        if request.bytes > 0 {
            debug_assert!(next.size <= request.bytes, "a request gets no more than its `max_bytes`");
            request.bytes -= next.size;
            if request.bytes == 0 {
                request.batch = 1;
            }
        }
    }

    /// Whether the policy of the priority group lets a request have the next message; `left` are those that are to be
    /// delivered, with this one.
    fn is_turn_of(&self, request: &Request, left: u64) -> bool {
        match self.settings.priority {
            PriorityPolicy::None | PriorityPolicy::Prioritized => true,
            PriorityPolicy::PinnedClient => self.pin.admits(request),
            PriorityPolicy::Overflow => {
                let Some(group) = &request.group else { return true };
                let (min_pending, min_out) = (group.min_pending, group.min_ack_pending);
                let out = self.store.state().pending.len() as u64;
                let is_free = min_pending == 0 && min_out == 0;
                is_free || (min_pending > 0 && min_pending <= left) || (min_out > 0 && min_out <= out)
            }
        }
    }
}

/// When a request expires that says so: one with a negative time at once.
fn expiry(expires: Nanos, now: Moment) -> Option<Moment> {
    (expires != Nanos::ZERO).then(|| now + expires.positive().unwrap_or_default())
}

fn group_of(request: NextRequest) -> Box<GroupRequest> {
    let NextRequest { group, min_pending, min_ack_pending, id, priority, .. } = request;
    let [min_pending, min_ack_pending] = [min_pending, min_ack_pending].map(|min| u64::try_from(min).unwrap_or(0));
    let text_bytes = group.len() + id.len();
    Box::new(GroupRequest { group, min_pending, min_ack_pending, id, priority, text_bytes })
}
