//! [`Pulls`]: which pull requests are taken, when they end, and who gets the next message.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Moment;
use jetstream_api::pull::decode_next;
use jetstream_api::request::NextRequest;
use jetstream_api::{ConsumerConfig, Nanos, PriorityPolicy};

use super::clients::ClientId;
use super::consumer_clock::earliest;
use super::history::History;
use super::priority_group::Pin;
use super::push::is_congested;
use super::status::{self, Heartbeat};
use super::uncommitted::Uncommitted;
use super::upstream::Upstream;
use super::waiting::{GroupRequest, Request, Rest, Waiting};
use crate::environment::StreamContext;
use crate::occurrence::Occurrence;
use crate::outputs::Outputs;

/// While there is no room, requests without a listener are looked for this often.
const SWEEP_PAUSE: Duration = Duration::from_secs(1);

pub(super) const WRONG_PIN: &str = "423 Nats-Pin-Id mismatch";

/// The message that looks for a request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Next {
    /// What it counts against a limit of bytes.
    pub(super) size: i64,
    /// How many messages the consumer has not delivered yet, and this one.
    pub(super) left: u64,
    /// How many wait for their acknowledgements.
    pub(super) out: u64,
    pub(super) consumer_seq: u64,
}

/// Whether a request gets the next message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Choice {
    /// The one at the front does.
    Front,
    /// One would, once its client has read what it was sent.
    Later,
    Nobody,
}

/// The pull requests of a consumer, and the pin of its priority group.
#[derive(Debug, Default)]
pub(super) struct Pulls {
    waiting: Waiting,
    pin: Pin,
    /// The last time when requests without a listener were looked for because there was no room.
    swept_at: Option<Moment>,
    /// Counts the calls of the delivery loop. The listener of a request is checked once in each.
    round: u64,
}

impl Pulls {
    pub(super) fn waiting(&self) -> &Waiting {
        &self.waiting
    }

    pub(super) fn pin(&self) -> &Pin {
        &self.pin
    }

    pub(super) fn pin_mut(&mut self) -> &mut Pin {
        &mut self.pin
    }

    #[inline]
    pub(super) fn deadline(&self) -> Option<Moment> {
        earliest(self.waiting.deadline(), self.pin.deadline())
    }

    /// Whether a request may have expired or want a heartbeat.
    pub(super) fn is_due(&self, now: Moment) -> bool {
        self.waiting.deadline().is_some_and(|at| at <= now)
    }

    /// Decodes a request and checks it against the configuration. One that names the pin renews it.
    ///
    /// # Errors
    /// The status to refuse it with.
    pub(super) fn check(
        &mut self,
        body: &[u8],
        has_group: bool,
        config: &ConsumerConfig,
        now: Moment,
        context: &StreamContext<'_>,
    ) -> Result<NextRequest, String> {
        self.decode(body, has_group, config, now).inspect_err(|status| {
            // Clients learn from this status that another one has been pinned.
            if status != WRONG_PIN {
                context.environment.record(Occurrence::PullRefused { consumer: &config.name, status });
            }
        })
    }

    fn decode(
        &mut self,
        body: &[u8],
        has_group: bool,
        config: &ConsumerConfig,
        now: Moment,
    ) -> Result<NextRequest, String> {
        if !config.is_pull() {
            return Err("409 Consumer is push based".to_owned());
        }
        let request = decode_next(body).map_err(|why| format!("400 Bad Request - {why}"))?;
        check_limits(&request, config)?;
        if has_group {
            self.check_group(&request, config, now)?;
        }
        Ok(request)
    }

    fn check_group(&mut self, request: &NextRequest, config: &ConsumerConfig, now: Moment) -> Result<(), String> {
        let policy = config.priority_policy;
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
        if !config.priority_groups.contains(&request.group) {
            return refused("Invalid Priority Group");
        }
        if self.pin.renew(&request.id, now + config.priority_timeout.to_duration()) {
            Ok(())
        } else {
            Err(WRONG_PIN.to_owned())
        }
    }

    fn is_full(&self, config: &ConsumerConfig) -> bool {
        self.waiting.is_full() || usize::try_from(config.max_waiting).is_ok_and(|max| self.waiting.len() >= max)
    }

    /// Returns whether [`Self::sweep`] should make room for another request.
    pub(super) fn take_sweep_due(&mut self, config: &ConsumerConfig, now: Moment) -> bool {
        let is_due = self.is_full(config) && self.swept_at.is_none_or(|at| now.since(at) > SWEEP_PAUSE);
        if is_due {
            self.swept_at = Some(now);
        }
        is_due
    }

    /// Queues a request that has passed [`Self::check`].
    ///
    /// # Errors
    /// There is no room: the status to refuse it with. An empty one is not sent.
    pub(super) fn add(
        &mut self,
        (client, reply): (ClientId, &[u8]),
        request: NextRequest,
        has_group: bool,
        config: &ConsumerConfig,
        now: Moment,
        context: &StreamContext<'_>,
    ) -> Result<(), String> {
        debug_assert!(!reply.is_empty(), "an empty reply subject would republish the messages");
        if self.is_full(config) {
            context.environment.record(Occurrence::TooManyPulls { consumer: &config.name });
            // A client that expects heartbeats notices their absence; telling it would make it ask again at once.
            let is_told = request.idle_heartbeat <= Nanos::ZERO;
            return Err(if is_told { "409 Exceeded MaxWaiting".to_owned() } else { String::new() });
        }
        let heartbeat = request.idle_heartbeat.to_duration();
        let waiting = Request {
            client,
            reply: reply.into(),
            batch: request.batch,
            delivered: 0,
            bytes: request.max_bytes,
            expires: expiry(request.expires, now),
            no_wait: request.no_wait,
            heartbeat,
            heartbeat_at: (heartbeat > Duration::ZERO).then(|| now + heartbeat),
            seen_in: 0,
            held_until: Moment::default(),
            group: has_group.then(|| group_of(request)),
        };
        self.waiting.add(waiting, config.priority_policy);
        Ok(())
    }

    /// Ends requests that expired or whose client is gone, and with `is_end` those that don't wait; sends heartbeats.
    pub(super) fn sweep(
        &mut self,
        is_end: bool,
        heartbeat: Heartbeat<'_>,
        mut held: Option<&mut Uncommitted>,
        now: Moment,
        context: &mut StreamContext<'_>,
    ) {
        let StreamContext { outputs, environment, .. } = context;
        self.waiting.retain(|request| {
            if request.expires.is_some_and(|at| at <= now) {
                match &mut held {
                    // The client would stop listening before its messages arrive.
                    Some(held) if request.delivered > 0 => status::request_timeout(held.outputs(), request),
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

    /// Sends nothing to the requests with this reply subject before `until`.
    pub(super) fn hold(&mut self, reply: &[u8], until: Moment) {
        self.waiting.hold(reply, until);
    }

    /// Drops the request of another account with this reply subject, to which a gateway may have added a prefix.
    ///
    /// Servers make up those subjects, and no client can guess them. So no client can cancel the request of another.
    pub(super) fn cancel(&mut self, reply: &[u8]) {
        if reply.starts_with(b"_R_.") {
            self.waiting.retain(|request| !request.reply.ends_with(reply));
        }
    }

    /// Begins a call of the delivery loop.
    pub(super) fn start_round(&mut self) {
        self.round += 1;
    }

    /// Brings the request that gets the next message to the front.
    ///
    /// Requests that have expired or whose client is gone, that don't fit or name an old pin id end here.
    pub(super) fn choose(
        &mut self,
        next: Next,
        config: &ConsumerConfig,
        history: &mut History,
        now: Moment,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Choice {
        let mut cycled = 0;
        let mut choice = Choice::Nobody;
        while let Some(request) = self.waiting.front() {
            if request.expires.is_some_and(|at| at <= now) {
                self.end_front(|request| status::request_timeout(context.outputs, request));
                continue;
            }
            if self.pin.excludes(request, config.priority_policy) {
                self.end_front(|request| status::wrong_pin(context.outputs, request));
                continue;
            }
            let has_turn = self.is_turn_of(request, next, config.priority_policy);
            if !has_turn
                || now < request.held_until
                || (request.seen_in != self.round && is_congested(&request.reply, context))
            {
                if has_turn {
                    choice = Choice::Later;
                }
                // That queue is sorted.
                if config.priority_policy == PriorityPolicy::Prioritized {
                    break;
                }
                self.waiting.cycle();
                cycled += 1;
                if cycled >= self.waiting.len() {
                    break;
                }
                continue;
            }
            if request.bytes > 0 && next.size > request.bytes {
                // Clients also ask for what is left of their buffer, and then again for more.
                if request.delivered == 0 && history.record_too_large(next.consumer_seq) {
                    context.environment.record(Occurrence::PullTooSmall {
                        consumer: &config.name,
                        message_bytes: next.size,
                        max_bytes: request.bytes,
                    });
                }
                self.end_front(|request| status::message_too_large(context.outputs, request));
                continue;
            }
            if request.seen_in != self.round && !context.environment.has_interest(&request.reply) {
                self.waiting.remove_front();
                continue;
            }
            self.reserve_front(next, config, now, upstream, context);
            return Choice::Front;
        }
        choice
    }

    fn end_front(&mut self, tell: impl FnOnce(&Request)) {
        if let Some(request) = self.waiting.remove_front() {
            tell(&request);
        }
    }

    /// Gives the first request the next message.
    fn reserve_front(
        &mut self,
        next: Next,
        config: &ConsumerConfig,
        now: Moment,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let Some(request) = self.waiting.front_mut() else { return };
        if config.priority_policy == PriorityPolicy::PinnedClient {
            self.pin.offer(request, config, now, upstream, context);
        }
        request.seen_in = self.round;
        if request.bytes > 0 {
            debug_assert!(next.size <= request.bytes, "a request gets no more than its `max_bytes`");
            request.bytes -= next.size;
            if request.bytes == 0 {
                request.batch = 1;
            }
        }
    }

    /// Whether the policy of the priority group lets a request have the next message.
    fn is_turn_of(&self, request: &Request, next: Next, policy: PriorityPolicy) -> bool {
        match policy {
            PriorityPolicy::None | PriorityPolicy::Prioritized => true,
            PriorityPolicy::PinnedClient => self.pin.admits(request),
            PriorityPolicy::Overflow => {
                let Some(group) = &request.group else { return true };
                let is_free = group.min_pending == 0 && group.min_ack_pending == 0;
                is_free
                    || (1..=next.left).contains(&group.min_pending)
                    || (1..=next.out).contains(&group.min_ack_pending)
            }
        }
    }

    /// Counts a message for the request that [`Self::choose`] has chosen.
    #[inline]
    pub(super) fn record_delivered(&mut self, now: Moment, policy: PriorityPolicy, outputs: &mut Outputs) {
        if let Some(request) = self.waiting.record_delivered(now, policy).filter(|request| request.bytes > 0) {
            status::batch_completed(outputs, &request);
        }
    }

    /// Ends all requests. `unsent` has the deliveries that were dropped before their commit, by reply subject.
    ///
    /// A request that was served only by those is no longer in the queue, but its client still waits.
    pub(super) fn end_all(&mut self, mut unsent: BTreeMap<&[u8], i64>, mut end: impl FnMut(Rest<'_>)) {
        self.waiting.drain(|request| {
            let messages = request.batch.saturating_add(unsent.remove(&*request.reply).unwrap_or(0));
            end(Rest { messages, ..request.rest() });
        });
        for (reply, messages) in unsent {
            end(Rest { reply, messages, bytes: 0 });
        }
    }
}

fn check_limits(request: &NextRequest, config: &ConsumerConfig) -> Result<(), String> {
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
