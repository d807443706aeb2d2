//! [`Upstream`]: the conversation with one other stream, whose consumer sends this one its messages.
//!
//! A request for a consumer goes out, its answer says where messages begin, and they are followed by their sequences.
//! Silence, a missing message, a refusal or a failing store end it, and it begins anew after a pause.

use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::response::{ConsumerCreated, decode_response};
use jetstream_api::{AckPolicy, ApiError, ConsumerInfo, ErrorCode, Nanos, StreamSource, StreamSourceInfo, headers};
use store::{Position, header_value};
use store_format::sources::SourceEntry;
use subject::SubjectTransform;

use super::flow::{Flow, FlowRequest};
use super::origin::{self, Origin};
use super::positions::{Standing, Unread};
use super::request::{self, Asker, Check, Offer, Role, Start, Wanted};
use super::silence::{self, DISTANT, REACH_CHECK, REPORTED_AFTER, Silence};
use super::skips::Skips;
use super::subscription_change::{Listener, SubscriptionChanges};
use crate::environment::StreamContext;
use crate::header_block::text;
use crate::input::Input;

/// Requests of one upstream are at least so far apart.
const REQUEST_PAUSE: Duration = Duration::from_secs(2);
/// Each failure in a row adds so much to the pause.
const FAILURE_PAUSE: Duration = Duration::from_secs(10);
/// The most that failures add.
const FAILURE_PAUSE_MAX: Duration = Duration::from_secs(120);
/// Every pause is longer by this and by up to as much again, so that many streams don't ask at once.
const JITTER: Duration = Duration::from_millis(100);
/// How long the answer to a request for a consumer may take.
const CREATION_WAIT: Duration = Duration::from_secs(30);
/// The same for a durable consumer, which is there already.
const RESET_WAIT: Duration = Duration::from_secs(5);
/// The waits for the first requests in a row that may go to another server. A connection that breaks loses requests and responses
/// without notice, so they are repeated soon. The waits grow, because the other server may only be slow.
const SHORT_WAITS: [Duration; 5] = [
    Duration::from_secs(2),
    Duration::from_secs(2),
    Duration::from_secs(4),
    Duration::from_secs(8),
    Duration::from_secs(16),
];
/// What statuses of consumers begin with: heartbeats and flow control.
const CONTROL: &[u8] = b"NATS/1.0 100 ";

/// How the conversation stands.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Resting` | the pause ends, and the request is sent | `Asking` |
/// | `Asking` | the other server rejects the request as too new, and a simpler one exists | `Asking` |
/// | `Asking` | the consumer that was requested by time begins after the position | `Asking` |
/// | `Asking` | the response names a usable consumer | `Following` |
/// | `Asking` | any other error response, no response in time, or a mirror cannot continue there | `Resting` |
/// | `Following` | 10 s of silence, a lost message, one that cannot be stored, or the consumer begins again | `Resting` |
/// | `Following` | a delivery shows that the origin of a mirror was replaced | `Resting` |
/// | any | the store fails, or an update changes the durable consumer | `Resting` |
/// | `Asking`, `Resting` | the last request reached no server, and one is reachable now | `Resting`, due at once |
///
/// An upstream starts in `Resting`. If the origin may be on another server, [`Silence`] decides when a wait is over.
#[derive(Debug)]
enum State {
    /// A request is due. Where a durable consumer didn't answer, a sound from it cuts the pause short.
    Resting { due_at: Moment, probe: Option<Listener> },
    /// A request was sent. If its answer is late, the stream already listens for `messages`.
    Asking {
        answers: Listener,
        messages: Option<Listener>,
        until: Moment,
        deliver_subject: String,
        offer: Offer,
        is_by_time: bool,
    },
    /// The consumer sends messages.
    Following { messages: Listener, consumer: String },
}

/// How far the other stream was taken.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The last sequence that was taken, or looked at.
    pub(super) stream_seq: u64,
    /// Whether that is only where the consumer began, and nothing came since.
    is_start: bool,
    /// The last delivery of the consumer.
    consumer_seq: u64,
    /// The sequence of that delivery in the other stream; 0 before the first. It is below `stream_seq` while the consumer repeats
    /// what was taken before.
    delivered_seq: u64,
    /// The sequence after which the consumer has begun.
    begun_seq: u64,
    /// The latest time, in the other stream, of a message that was taken. A later one under a known sequence is new.
    pub(super) newest_ns: Option<i64>,
    /// How many messages are still to come.
    lag: u64,
    /// Which incarnation of the other stream it was; empty if that is unknown.
    pub(super) identity: String,
    /// Whether the position has gone back, which is not logged yet.
    has_gone_back: bool,
}

impl Progress {
    /// At a position that the store has kept.
    pub(super) fn at(position: &SourceEntry) -> Self {
        Self { stream_seq: position.seq, identity: text(&position.identity).to_owned(), ..Self::default() }
    }

    /// Begins again, because the other stream is another one of the same name.
    ///
    /// The store keeps the earlier position until a message of this one is taken. So a start or a new leader notices the
    /// replacement again, and begins with the first message.
    fn start_over(&mut self) {
        *self = Self { has_gone_back: true, ..Self::default() };
    }

    /// Continues in the stream that a response names, if that has the messages of the known one. Returns whether it does.
    fn inherit(&mut self, response: &[u8]) -> bool {
        let header = |name| header_value(response, name).map(text);
        let Some(last_seq) = header(headers::STREAM_INHERITED).and_then(|seq| seq.parse().ok()) else { return false };
        let identity = header(headers::STREAM_IDENTITY).unwrap_or_default().to_owned();
        let has_gone_back = self.stream_seq > last_seq;
        *self = Self { stream_seq: self.stream_seq.min(last_seq), identity, has_gone_back, ..Self::default() };
        true
    }
}

/// What the other server said to a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Accepted {
    /// Everything up to here was delivered before, or is not to be delivered.
    pub(super) delivered_seq: u64,
    /// How many messages are to come.
    pub(super) pending: u64,
}

/// What a delivered message is to this stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    Next,
    /// Nothing: it was here before, or belongs to an earlier consumer.
    Old,
    /// One too far: something before it may have been lost on the way.
    TooFar,
    /// One that this consumer has passed, so it has begun again, perhaps in a stream that has lost its messages. An answer to its
    /// flow control would acknowledge messages that were never stored here.
    Restarted,
    /// The next one, under a sequence that was taken before: the other stream has lost its last messages.
    Reused,
}

/// What asking needs to know of the stream.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ask<'a> {
    pub(super) asker: Asker<'a>,
    pub(super) needs_index: bool,
    pub(super) start: Start,
}

/// One other stream, and how its messages come here.
#[derive(Debug)]
pub(super) struct Upstream {
    pub(super) role: Role,
    pub(super) config: StreamSource,
    pub(super) index_name: String,
    /// The name under which the store keeps [`Progress::newest_ns`].
    pub(super) time_name: Vec<u8>,
    pub(super) progress: Progress,
    pub(super) standing: Standing,
    /// Only mirrors use it.
    pub(super) origin: Origin,
    transforms: Vec<SubjectTransform>,
    state: State,
    flow: Flow,
    silence: Silence,
    pub(super) skips: Skips,
    /// What belongs to the last request, if that may have gone to another server.
    check: Option<Check>,
    requested_at: Option<Moment>,
    /// The subject of the last request if it has reached no server, and when to check that again.
    unreached: Option<(String, Moment)>,
    /// Requests in a row that had no answer, or have found no leader.
    unanswered: usize,
    heard_at: Option<Moment>,
    failures: u32,
    error: Option<ApiError>,
    /// The error that was logged since the last message.
    logged: Option<ApiError>,
}

impl Upstream {
    pub(super) fn new(role: Role, config: StreamSource, context: &mut StreamContext<'_>) -> Self {
        let rules = config.subject_transforms.iter().filter(|rule| !rule.dest.is_empty());
        // They were checked with the configuration; what does not parse after all changes nothing.
        let transforms = rules.filter_map(|rule| SubjectTransform::new(&rule.src, &rule.dest).ok()).collect();
        let mut upstream = Self {
            role,
            index_name: config.index_name(),
            time_name: [store::SOURCE_TIME_PREFIX, config.index_name().replace(' ', "\t").as_bytes()].concat(),
            config,
            progress: Progress::default(),
            standing: match role {
                Role::Mirror => Standing::Recorded,
                Role::Source => Standing::Unread(Unread::Opened),
            },
            origin: Origin::default(),
            transforms,
            state: State::Resting { due_at: context.now.mono, probe: None },
            flow: Flow::default(),
            silence: Silence::default(),
            skips: Skips::default(),
            check: None,
            requested_at: None,
            unreached: None,
            unanswered: 0,
            heard_at: None,
            failures: 0,
            error: None,
            logged: None,
        };
        upstream.state = State::Resting { due_at: upstream.next_request(context), probe: None };
        upstream
    }

    /// When something is due: a request, or the end of patience.
    pub(super) fn deadline(&self) -> Moment {
        self.unreached.iter().map(|(_, check_at)| *check_at).fold(self.state_deadline(), Ord::min)
    }

    /// Whether a request or the end of patience is due. Once the other server is reachable, a request is due at once.
    pub(super) fn is_due(
        &mut self,
        subscription_changes: &mut SubscriptionChanges,
        context: &StreamContext<'_>,
    ) -> bool {
        let now = context.now.mono;
        if let Some((subject, check_at)) = self.unreached.as_mut().filter(|(_, check_at)| *check_at <= now) {
            *check_at = now + REACH_CHECK;
            if context.environment.is_reachable(subject.as_bytes()) {
                self.stop(subscription_changes);
                self.state = State::Resting { due_at: now, probe: None };
                self.unreached = None;
                self.failures = 0;
                self.unanswered = 0;
            }
        }
        self.state_deadline() <= now
    }

    fn state_deadline(&self) -> Moment {
        if let Some(due_at) = self.silence.deadline() {
            return due_at;
        }
        match &self.state {
            State::Resting { due_at, .. } => *due_at,
            State::Asking { until, .. } => *until,
            State::Following { .. } => {
                self.heard_at.unwrap_or_default() + self.silence.limit(self.config.external.is_some())
            }
        }
    }

    /// Whether a subscription is this upstream's.
    pub(super) fn listens(&self, listener: Listener) -> bool {
        if self.silence.listens(listener) {
            return true;
        }
        match &self.state {
            State::Resting { probe, .. } => *probe == Some(listener),
            State::Asking { answers, messages, .. } => *answers == listener || *messages == Some(listener),
            State::Following { messages, .. } => *messages == listener,
        }
    }

    pub(super) fn is_resting(&self) -> bool {
        matches!(self.state, State::Resting { .. })
    }

    pub(super) fn is_asking(&self) -> bool {
        matches!(self.state, State::Asking { .. })
    }

    /// Whether its position has yet to be looked up.
    pub(super) fn is_unread(&self) -> bool {
        matches!(self.standing, Standing::Unread(_))
    }

    /// Continues to wait for an answer or for messages while they may be on their way, and otherwise gives up.
    pub(super) fn handle_silence(
        &mut self,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        let check = self.check.as_ref().filter(|_| self.unreached.is_none());
        if !check.is_some_and(|check| self.silence.keep_waiting(check, subscription_changes, context)) {
            return self.give_up(subscription_changes, context);
        }
        // The origin deletes a new consumer that has no subscriber for 10 s, and the answer may take longer. The messages then
        // queue behind the answer. A user's consumer stays anyway, and would send what precedes its reset.
        if let State::Asking { messages: messages @ None, deliver_subject, .. } = &mut self.state
            && self.silence.is_check_late()
            && self.config.consumer.is_none()
        {
            *messages = Some(subscription_changes.listen(deliver_subject.clone()));
        }
    }

    /// Takes what shows that a wait is in vain: the response to a check, or a consumer whose answer was lost. Returns whether
    /// `listener` is for one of these.
    pub(super) fn take_end_of_wait(
        &mut self,
        listener: Listener,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if self.silence.listens(listener) {
            self.silence.handle_response(context.now.mono);
            return true;
        }
        let lacks_answer = matches!(self.state, State::Asking { messages, .. } if messages == Some(listener));
        if lacks_answer {
            self.give_up(subscription_changes, context);
        }
        lacks_answer
    }

    /// Gives up on what doesn't come: an answer, or messages.
    fn give_up(&mut self, subscription_changes: &mut SubscriptionChanges, context: &mut StreamContext<'_>) {
        let is_asking = self.is_asking();
        if is_asking {
            self.unanswered += 1;
        } else {
            self.silence.record_given_up();
        }
        if is_asking && self.short_wait().is_none() {
            self.failures += 1;
            self.error = Some(self.setup_failed("no answer to the request for a consumer"));
        }
        self.retry(subscription_changes, context);
        // A durable consumer that is heard is worth asking again.
        if let (true, Some(durable), State::Resting { probe, .. }) = (is_asking, &self.config.consumer, &mut self.state)
        {
            *probe = Some(subscription_changes.listen(durable.deliver_subject.clone()));
        }
    }

    /// How long the next answer may take, if a missing one is more likely lost than late.
    fn short_wait(&self) -> Option<Duration> {
        SHORT_WAITS.get(self.unanswered).copied().filter(|_| self.check.is_some() && self.unreached.is_none())
    }

    /// A durable consumer that didn't answer was heard.
    pub(super) fn handle_probe(
        &mut self,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        self.failures = 0;
        self.retry(subscription_changes, context);
    }

    /// Ends the conversation; the next one begins after a pause.
    pub(super) fn retry(&mut self, subscription_changes: &mut SubscriptionChanges, context: &mut StreamContext<'_>) {
        self.stop(subscription_changes);
        self.state = State::Resting { due_at: self.next_request(context), probe: None };
    }

    /// As [`Upstream::retry`], because messages can't be stored.
    pub(super) fn refuse(
        &mut self,
        error: ApiError,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        self.error = Some(error);
        self.retry(subscription_changes, context);
    }

    /// As [`Upstream::refuse`], with the longer pause of a failure that is unlikely to pass soon.
    pub(super) fn back_off(
        &mut self,
        error: ApiError,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        self.failures += 1;
        self.refuse(error, subscription_changes, context);
    }

    /// Listens to nothing any more.
    pub(super) fn stop(&mut self, subscription_changes: &mut SubscriptionChanges) {
        self.flow = Flow::default();
        self.silence.end_checks(subscription_changes);
        let listeners = match &mut self.state {
            State::Resting { probe, .. } => [probe.take(), None],
            State::Asking { answers, messages, .. } => [Some(*answers), messages.take()],
            State::Following { messages, .. } => [Some(*messages), None],
        };
        for listener in listeners.into_iter().flatten() {
            subscription_changes.stop_listening(listener);
        }
    }

    fn next_request(&self, context: &mut StreamContext<'_>) -> Moment {
        let now = context.now.mono;
        let pause = self.requested_at.map_or(Duration::ZERO, |at| REQUEST_PAUSE.saturating_sub(now.since(at)));
        let backoff = FAILURE_PAUSE.saturating_mul(self.failures).min(FAILURE_PAUSE_MAX);
        let jitter = u64::try_from(JITTER.as_nanos()).unwrap_or(0);
        now + pause + backoff + JITTER + Duration::from_nanos(context.rng.below(jitter))
    }

    /// Sends the request that is due.
    pub(super) fn ask(
        &mut self,
        ask: &Ask<'_>,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        self.stop(subscription_changes);
        self.requested_at = Some(context.now.mono);
        let ask = Ask { start: self.start_by_time().unwrap_or(ask.start), ..*ask };
        self.send_request(&ask, Offer::first(self.role), subscription_changes, context);
    }

    /// Returns the start that a source tries first: the time of its last message.
    ///
    /// An origin without syncs can lose its last messages, and use their sequences again. A consumer that began after the source's
    /// position would skip those. One that begins at or before it skips nothing, and [`Self::classify`] drops the repetitions.
    fn start_by_time(&self) -> Option<Start> {
        let newest = self.progress.newest_ns.filter(|_| self.role == Role::Source && !self.progress.is_start)?;
        Some(Start::Time(clock::Timestamp::from_nanos(newest)))
    }

    fn send_request(
        &mut self,
        ask: &Ask<'_>,
        offer: Offer,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        let reply = request::reply_subject(context.rng);
        let is_by_time = self.config.consumer.is_none() && Some(ask.start) == self.start_by_time();
        let mut headers = request::headers(self.role, offer, &self.progress.identity);
        let (subject, body, deliver_subject, wait) = match &self.config.consumer {
            Some(durable) => {
                let subject = request::reset_subject(&self.config, &durable.name);
                if self.role == Role::Mirror {
                    headers = request::identity_wanted();
                }
                (subject, Vec::new(), durable.deliver_subject.clone(), RESET_WAIT)
            }
            None => {
                let deliver_subject = request::deliver_subject(self.role, &self.config, context.rng);
                let Ask { asker, needs_index, start } = *ask;
                let subject = deliver_subject.as_str();
                let wanted = Wanted {
                    role: self.role,
                    asker,
                    source: &self.config,
                    needs_index,
                    start,
                    offer,
                    deliver_subject: subject,
                };
                let request::Creation { subject, body } = wanted.request(context.rng);
                (subject, body, deliver_subject, CREATION_WAIT)
            }
        };
        let answers = subscription_changes.listen(reply.clone());
        context.outputs.request(subject.as_bytes(), reply.as_bytes(), &headers, &body);
        let may_leave_server = self.config.external.is_some() || context.environment.is_clustered();
        self.check = may_leave_server.then(|| Check::new(subject.clone(), &self.config, wait));
        self.unreached = (!context.environment.is_reachable(subject.as_bytes()))
            .then_some((subject, context.now.mono + REACH_CHECK));
        let wait = self.short_wait().map_or(wait, |short| short.min(wait));
        self.state = State::Asking {
            answers,
            messages: None,
            until: context.now.mono + wait,
            deliver_subject,
            offer,
            is_by_time,
        };
    }

    /// Takes the answer to a request. If it is good, [`Upstream::follow`] is next.
    pub(super) fn take_answer(
        &mut self,
        input: &Input<'_>,
        ask: &Ask<'_>,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) -> Option<(Accepted, ConsumerInfo)> {
        let State::Asking { offer, is_by_time, .. } = self.state else { return None };
        self.unreached = None;
        let unanswered = std::mem::take(&mut self.unanswered);
        let answer = match decode_response::<ConsumerCreated>(input.payload) {
            Ok(answer) => answer,
            // What isn't an answer may be somebody else's; patience decides.
            Err(problem) => {
                self.error = Some(ErrorCode::InvalidJson.because(problem));
                return None;
            }
        };
        let refusal = match answer.map(|created| created.info) {
            Ok(Some(_)) if self.role == Role::Source && self.progress.inherit(input.headers) => {
                self.retry(subscription_changes, context);
                return None;
            }
            // The times of the origin may have gone back, so only the sequence can show what follows.
            Ok(Some(info)) if is_by_time && info.delivered.stream_seq > self.progress.stream_seq => {
                self.stop(subscription_changes);
                self.send_request(ask, offer, subscription_changes, context);
                return None;
            }
            Ok(Some(info)) => match self.check_consumer(&info) {
                Ok(()) => return Some(self.accept(input, info)),
                Err(refusal) => refusal,
            },
            Ok(None) => self.setup_failed("invalid consumer create response"),
            Err(refusal) => refusal,
        };
        // After a start or a failure, the origin has a leader again within seconds.
        if refusal.is(ErrorCode::ClusterNotAvail) || refusal.is(ErrorCode::StreamOffline) {
            self.unanswered = unanswered + 1;
            if unanswered < SHORT_WAITS.len() {
                self.refuse(refusal, subscription_changes, context);
                return None;
            }
        }
        let ask = &Ask { start: self.start_by_time().filter(|_| is_by_time).unwrap_or(ask.start), ..*ask };
        self.take_refusal(refusal, offer, ask, subscription_changes, context);
        None
    }

    fn check_consumer(&self, info: &ConsumerInfo) -> Result<(), ApiError> {
        let Some(config) = &info.config else { return Err(self.setup_failed("invalid consumer create response")) };
        if self.config.consumer.is_some() && config.ack_policy != AckPolicy::FlowControl {
            return Err(match self.role {
                Role::Mirror => ErrorCode::MirrorConsumerRequiresAckFc.error(),
                Role::Source => ErrorCode::SourceConsumerRequiresAckFc.error(),
            });
        }
        Ok(())
    }

    fn accept(&mut self, input: &Input<'_>, info: ConsumerInfo) -> (Accepted, ConsumerInfo) {
        let identity = header_value(input.headers, headers::STREAM_IDENTITY).unwrap_or_default();
        let identity = String::from_utf8_lossy(identity).into_owned();
        let known = &self.progress.identity;
        let differs = !identity.is_empty() && !known.is_empty() && *known != identity;
        if self.role == Role::Source && differs {
            self.progress.start_over();
        }
        self.progress.identity = identity;
        (Accepted { delivered_seq: info.delivered.stream_seq, pending: info.num_pending }, info)
    }

    /// Turns to a less demanding request, to the beginning of a stream that was made anew, or to waiting.
    fn take_refusal(
        &mut self,
        refusal: ApiError,
        offer: Offer,
        ask: &Ask<'_>,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) {
        if refusal.is(ErrorCode::ConsumerStreamIdentityMismatch) {
            self.progress.start_over();
            self.retry(subscription_changes, context);
            return;
        }
        let is_too_new = refusal.is(ErrorCode::RequiredApiLevel) || refusal.is(ErrorCode::InvalidJson);
        if let Some(next) = offer.next().filter(|_| is_too_new) {
            self.stop(subscription_changes);
            self.send_request(ask, next, subscription_changes, context);
            return;
        }
        self.back_off(refusal, subscription_changes, context);
    }

    /// Listens to the consumer that was promised, from `stream_seq` on.
    pub(super) fn follow(
        &mut self,
        info: ConsumerInfo,
        stream_seq: u64,
        subscription_changes: &mut SubscriptionChanges,
        context: &StreamContext<'_>,
    ) {
        let State::Asking { deliver_subject, messages, .. } = &mut self.state else { return };
        let promised = info.config.map(|config| config.deliver_subject).filter(|subject| !subject.is_empty());
        let subject = promised.filter(|_| self.config.consumer.is_none()).unwrap_or_else(|| deliver_subject.clone());
        let messages = messages.take_if(|_| subject == *deliver_subject);
        self.stop(subscription_changes);
        let messages = messages.unwrap_or_else(|| subscription_changes.listen(subject));
        self.state = State::Following { messages, consumer: info.name };
        self.flow = Flow::since(self.requested_at.filter(|_| self.check.is_some()));
        let is_distant = self.requested_at.is_some_and(|at| context.now.mono.since(at) >= DISTANT);
        self.silence.is_distant_and_replicated = is_distant && info.cluster.is_some_and(|it| !it.replicas.is_empty());
        self.silence.record_consumer(info.num_pending, context.now.mono);
        self.progress.is_start |= stream_seq > self.progress.stream_seq;
        self.progress.stream_seq = stream_seq;
        self.progress.consumer_seq = 0;
        self.progress.delivered_seq = 0;
        self.progress.begun_seq = info.delivered.stream_seq;
        self.heard_at = Some(context.now.mono);
        self.failures = 0;
        self.error = None;
    }

    /// Notes that the consumer was heard.
    pub(super) fn record_heard(&mut self, now: Moment, subscription_changes: &mut SubscriptionChanges) {
        self.silence.end_checks(subscription_changes);
        self.silence.record_delivery(now);
        self.heard_at = Some(now);
    }

    /// Whether a message is a heartbeat or about flow control.
    pub(super) fn is_control(input: &Input<'_>) -> bool {
        input.payload.is_empty() && input.headers.starts_with(CONTROL)
    }

    /// Takes a heartbeat, or a flow control request; `assigned` is how far the stream is. Answers are sent by
    /// [`Upstream::answer_flow`]. Returns whether a message was lost on the way.
    pub(super) fn take_control(&mut self, input: &Input<'_>, assigned: Position, now: Moment) -> bool {
        if !input.reply.is_empty() {
            self.flow.open = Some(self.flow_request(input.reply, assigned, now));
            return false;
        }
        let last = header_value(input.headers, headers::LAST_CONSUMER).and_then(|text| std::str::from_utf8(text).ok());
        let last: u64 = last.and_then(|text| text.parse().ok()).unwrap_or(0);
        if last > 0 && last != self.progress.consumer_seq {
            return true;
        }
        let Some(stalled) = header_value(input.headers, headers::CONSUMER_STALLED).filter(|reply| !reply.is_empty())
        else {
            self.silence.record_pending(0);
            return false;
        };
        if self.flow.take_stall(self.flow_request(stalled, assigned, now), now) {
            self.error = Some(ErrorCode::SourceConsumerFlowControlStalled.error());
        }
        false
    }

    fn flow_request(&self, reply: &[u8], position: Position, arrived_at: Moment) -> FlowRequest {
        let Progress { consumer_seq, stream_seq, delivered_seq, .. } = self.progress;
        // Some servers ignore the acknowledgement of a message that they have not sent, and then send no more.
        let stream_seq = if delivered_seq > 0 { delivered_seq } else { stream_seq };
        FlowRequest { reply: reply.to_vec(), position, consumer_seq, stream_seq, arrived_at }
    }

    /// Whether a flow control request waits for its answer.
    pub(super) fn has_open_flow(&self) -> bool {
        self.flow.open.is_some()
    }

    /// Answers a flow control request once everything before it is durable.
    ///
    /// The answer acknowledges those messages, and a work queue or an interest stream then deletes them. If it left
    /// earlier, a crash here would lose the only copy. An origin in doubt gets no answer, because the same sequences
    /// may be other messages there.
    pub(super) fn answer_flow(&mut self, durable: Position, context: &mut StreamContext<'_>) {
        let Some(request) = self.flow.open.take_if(|open| open.position <= durable) else { return };
        if self.origin.is_in_doubt() {
            return;
        }
        self.flow.answer(request, context);
    }

    /// Says what a message is, by the subject of its acknowledgement.
    pub(super) fn classify(&mut self, ack: &AckSubject<'_>) -> Arrival {
        let State::Following { consumer, .. } = &self.state else { return Arrival::Old };
        if ack.consumer != consumer || ack.delivered > 1 {
            return Arrival::Old;
        }
        self.silence.record_pending(ack.pending);
        let Progress { stream_seq, consumer_seq, delivered_seq, begun_seq, newest_ns, is_start, has_gone_back, .. } =
            &mut self.progress;
        let is_next = ack.consumer_seq == *consumer_seq + 1;
        let is_newer = newest_ns.map(|newest| ack.timestamp_ns > newest);
        // A repetition that is known to be one needs no new consumer.
        if ack.stream_seq <= (*begun_seq).max(*delivered_seq) && is_newer != Some(false) {
            return Arrival::Restarted;
        }
        if ack.stream_seq <= *stream_seq {
            if is_next && is_newer == Some(true) && !*is_start {
                *has_gone_back |= self.role == Role::Source;
                return Arrival::Reused;
            }
            if is_next {
                *consumer_seq = ack.consumer_seq;
                *delivered_seq = ack.stream_seq;
            }
            return Arrival::Old;
        }
        let is_adjacent = self.role == Role::Mirror && ack.stream_seq == *stream_seq + 1;
        // Observed: after a restart, nats-server 2.15.1 numbers the deliveries of a durable consumer from 1 again. So a new message
        // with a low number is not old. If it were ignored, the acknowledgement of a later one would remove it from a work queue.
        if is_next || is_adjacent { Arrival::Next } else { Arrival::TooFar }
    }

    /// Takes note of a message that was stored, or needs no storing.
    pub(super) fn advance(&mut self, ack: &AckSubject<'_>) {
        self.progress.stream_seq = ack.stream_seq;
        self.progress.is_start = false;
        self.progress.delivered_seq = ack.stream_seq;
        self.progress.consumer_seq = ack.consumer_seq;
        self.progress.newest_ns = self.progress.newest_ns.max(Some(ack.timestamp_ns));
        self.progress.lag = ack.pending.saturating_sub(1);
        self.silence.record_advance();
        self.skips.record_delivery(ack);
        self.error = None;
        self.logged = None;
    }

    /// Logs a new error, and that the position has gone back.
    pub(super) fn log_problems(&mut self, Asker { account, stream, .. }: Asker<'_>, context: &StreamContext<'_>) {
        let origin = &self.config.name;
        if std::mem::take(&mut self.progress.has_gone_back) {
            context.environment.record(crate::Occurrence::WentBack { origin });
            tracing::warn!(
                "JetStream stream '{account} > {stream}' goes back in '{origin}', which was created again or has lost messages"
            );
        }
        if let Some(skipped) = self.skips.take_due(context.now.mono) {
            context.environment.record(crate::Occurrence::Overtaken { origin, skipped });
            tracing::warn!(
                "JetStream stream '{account} > {stream}' skips {skipped} messages of '{origin}', which has removed them before they were copied"
            );
        }
        if let Some(error) = self.shown_error(context.now.mono).filter(|error| self.logged.as_ref() != Some(error)) {
            tracing::warn!(
                "JetStream stream '{account} > {stream}' cannot copy from '{origin}': {}",
                error.description
            );
            self.logged = Some(error);
        }
    }

    /// The subject under which a message is stored here, if it is another one.
    pub(super) fn transformed(&self, subject: &[u8], context: &mut StreamContext<'_>) -> Option<Vec<u8>> {
        let mut result = Vec::new();
        let mut random = || context.rng.next_u64();
        let matching = self.transforms.iter().find(|rule| rule.match_into(subject, &mut result, &mut random).is_ok());
        matching.map(|_| result)
    }

    /// What `STREAM.INFO` says of it.
    pub(super) fn info(&self, now: Moment) -> StreamSourceInfo {
        let StreamSource { name, external, filter_subject, subject_transforms, .. } = &self.config;
        // Observed: nats-server 2.15.1 shows a mirror's filter from the first request on.
        let shows_filter = self.role == Role::Source || self.requested_at.is_some();
        let silence = |at| Nanos::from(now.since(at));
        StreamSourceInfo {
            name: name.clone(),
            external: external.clone(),
            lag: self.silence.reported_lag(now).unwrap_or(self.progress.lag),
            seq: if self.role == Role::Source && !self.progress.is_start { self.progress.stream_seq } else { 0 },
            active: self.heard_at.map_or(Nanos::new(-1), silence),
            error: self.shown_error(now),
            filter_subject: if shows_filter { filter_subject.clone() } else { String::new() },
            subject_transforms: subject_transforms.clone(),
        }
    }

    fn shown_error(&self, now: Moment) -> Option<ApiError> {
        let silent = |_| {
            let seconds = REPORTED_AFTER.as_secs();
            self.setup_failed(&format!("nothing has arrived from the origin for over {seconds} s; the line is slow, or the origin is unavailable"))
        };
        let error = self.error.clone().or_else(|| self.origin.is_in_doubt().then(origin::replaced));
        let mute = || self.silence.is_mute().then(|| self.setup_failed(silence::MUTE));
        error.or_else(mute).or_else(|| self.silence.reported_lag(now).map(silent))
    }

    fn setup_failed(&self, reason: &str) -> ApiError {
        match self.role {
            Role::Mirror => ErrorCode::MirrorConsumerSetupFailed.because(reason),
            Role::Source => ErrorCode::SourceConsumerSetupFailed.because(reason),
        }
    }
}
