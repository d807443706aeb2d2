//! Why a consumer does not advance, and when that is a problem.

use std::time::Duration;

use clock::{Timestamp, plain_duration};
use jetstream_api::history::{ConsumerHistory, Tally};
use jetstream_api::switches::{DEAD_LETTER_KEY, dead_letter};
use jetstream_api::{ConsumerConfig, ConsumerInfo, CopyFailure, PriorityPolicy, ReplayPolicy, StreamInfo};
use serde::{Deserialize, Serialize};

use super::history::{by_age, troubles};
use super::{Finding, Observation, Problem, Severity, leaks};
use crate::health::is_at_ack_limit;
use crate::quantity::{count, counted, date, listed, one_line, span};
use crate::shell::Command;
use crate::survey::LedStream;
use crate::switches;

/// A consumer that was active within this time is between two batches.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// A consumer that was inactive for longer is a warning, and before that a notice.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// A new leader does not know how often the workers poll. One that polls each minute may also have missed a turn.
const UNKNOWN_POLL_MAX: Duration = Duration::from_secs(150);
const LONG_JOB: Duration = Duration::from_secs(120);
/// A message with so many deliveries is a notice, and with twice as many a warning.
const POISON_DELIVERIES: u64 = 5;

/// The state of a consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// It has no leader.
    NoQuorum,
    Paused,
    FilterMatchesNothing,
    /// It starts after the last message of the stream.
    StartsLater,
    /// Dead letters wait for a stream to store them.
    DeadLettersWait,
    /// With order by key, the oldest key waits for a message that is not acknowledged.
    StuckKey,
    /// It has reached `max_ack_pending`.
    MaxAckPending,
    /// It has reached `max_ack_pending`, mostly with messages that wait for the delay of a NAK.
    DelayedNaks,
    /// No client has a pull request open.
    NoPullRequests,
    /// No client subscribes to its deliver subject.
    NoSubscriber,
    /// Messages wait for their next delivery.
    Backoff,
    /// Messages are delivered again and again.
    Redelivering,
    /// One message is delivered again and again, perhaps while others are acknowledged.
    PoisonMessage,
    /// Delivered messages are not acknowledged yet.
    AwaitingAcks,
    /// Clients wait, and a setting holds messages back.
    HeldBack,
    /// It delivers messages, and clients acknowledge them.
    Advancing,
    /// It has nothing to deliver.
    CaughtUp,
    /// Its server ignores its order by key or dead letters.
    SwitchIgnored,
    /// The limits of its stream remove messages before it has delivered them.
    LosesMessages,
    /// Its clients acknowledge messages after `ack_wait`.
    LateAcks,
    /// It delivers many messages more than once.
    Repeats,
    /// Messages have exceeded `max_deliver`, without dead letters.
    GaveUp,
    /// Its work queue still has jobs that have exceeded `max_deliver`.
    NeverTaken,
    /// Its clients terminate most messages, without dead letters.
    Terminates,
    /// Messages have become dead letters.
    StoredDeadLetters,
    /// Its messages arrive faster than its clients take them.
    FallsBehind,
    /// Clients pull, but its settings do not allow their requests.
    PullsRefused,
    /// Updates go back and forth between two configurations.
    KeepsChanging,
    /// It is deleted and created again repeatedly.
    Recreated,
}

impl Cause {
    /// Returns what `doctor` reports for it; `None` if only `consumer why` names it.
    pub(super) const fn problem(self) -> Option<Problem> {
        Some(match self {
            Self::Paused => Problem::PAUSED,
            Self::NoPullRequests => Problem::NO_PULL_REQUESTS,
            Self::NoSubscriber => Problem::NO_SUBSCRIBER,
            Self::PullsRefused => Problem::PULLS_REFUSED,
            Self::MaxAckPending => Problem::MAX_ACK_PENDING,
            Self::DelayedNaks => Problem::DELAYED_NAKS,
            Self::Redelivering => Problem::REDELIVERING,
            Self::Backoff => Problem::BACKOFF,
            Self::FilterMatchesNothing => Problem::FILTER_MATCHES_NOTHING,
            Self::StartsLater => Problem::STARTS_LATER,
            Self::StuckKey => Problem::STUCK_KEY,
            Self::DeadLettersWait => Problem::DEAD_LETTERS_WAIT,
            Self::FallsBehind => Problem::FALLS_BEHIND,
            Self::PoisonMessage => Problem::POISON_MESSAGE,
            Self::LosesMessages => Problem::LOSES_MESSAGES,
            Self::LateAcks => Problem::LATE_ACKS,
            Self::Repeats => Problem::REPEATS,
            Self::GaveUp => Problem::GAVE_UP,
            Self::NeverTaken => Problem::NEVER_TAKEN,
            Self::Terminates => Problem::TERMINATES,
            Self::StoredDeadLetters => Problem::STORED_DEAD_LETTERS,
            Self::KeepsChanging => Problem::KEEPS_CHANGING,
            Self::Recreated => Problem::RECREATED,
            Self::SwitchIgnored => Problem::SWITCH_IGNORED,
            Self::NoQuorum | Self::AwaitingAcks | Self::HeldBack | Self::Advancing | Self::CaughtUp => return None,
        })
    }

    /// Whether the consumer needs something to change before it advances, or delivers all its messages.
    pub const fn is_obstacle(self) -> bool {
        !matches!(
            self,
            Self::Advancing
                | Self::CaughtUp
                | Self::SwitchIgnored
                | Self::LateAcks
                | Self::Repeats
                | Self::GaveUp
                | Self::Terminates
                | Self::StoredDeadLetters
                | Self::KeepsChanging
                | Self::Recreated
        )
    }
}

/// One reason for the state of a consumer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Reason {
    /// Its kind.
    pub cause: Cause,
    /// The facts, as the end of a sentence about the consumer.
    pub text: String,
    /// What to do about it.
    pub advice: &'static str,
}

impl Reason {
    /// Returns the advice with whole commands, where they need only these names. `account` is empty for the user's own.
    pub fn advice_for(&self, account: &str, stream: &str, consumer: &str) -> String {
        let mut advice = self.advice.to_owned();
        // Within a sentence, a reader could not tell the quotes of a name from those around the command.
        let is_plain = |name: &str| name.is_empty() || name == "$G" || crate::shell::quoted(name) == name;
        if [account, stream, consumer].into_iter().all(is_plain) {
            for verb in ["resume", "pending"] {
                let bare = Command::new(["consumer", verb]);
                let whole = bare.clone().option("--account", account).name(stream).name(consumer);
                advice = advice.replace(&format!("'{bare}'"), &format!("'{whole}'"));
            }
        }
        advice
    }

    /// Returns a reason with the usual advice for its cause.
    pub(super) fn new(cause: Cause, text: String) -> Self {
        Self { cause, text, advice: cause.problem().map_or("", |problem| problem.advice) }
    }

    pub(super) fn advise(self, advice: &'static str) -> Self {
        Self { advice, ..self }
    }

    /// Returns the reason for a consumer without a leader.
    pub fn no_quorum(detail: &str) -> Self {
        let advice = "Start the offline servers; 'nats-rs doctor' names them.";
        Self::new(Cause::NoQuorum, format!("has no quorum or no leader: {detail}")).advise(advice)
    }

    /// Returns the reason for a consumer whose filters match no stored message.
    pub fn no_match(config: &ConsumerConfig, subjects: &[String]) -> Self {
        let filters = listed(config.filters());
        let subjects = listed(subjects);
        let text = format!("has a filter that matches nothing: {filters}, while the stream has {subjects}");
        Self::new(Cause::FilterMatchesNothing, text)
    }
}

/// Returns why a consumer is where it is, the main reason first. `info` must be its leader's report.
pub fn reasons(
    stream: &StreamInfo,
    info: &ConsumerInfo,
    earlier: Option<&ConsumerInfo>,
    now: Timestamp,
) -> Vec<Reason> {
    let mut reasons = present_reasons(stream, info, earlier, now);
    if let Some(caught_up) = reasons.iter_mut().find(|reason| reason.cause == Cause::CaughtUp)
        && let Some(abandoned) = super::backlog::abandoned_jobs(stream, info, now)
    {
        *caught_up = abandoned;
    }
    let troubles = troubles(stream, info, earlier, now).into_iter();
    // A loss that is only a notice is over.
    for (_, reason) in
        troubles.filter(|(severity, it)| *severity == Severity::Warning || it.cause != Cause::LosesMessages)
    {
        let at = reasons.iter().position(|it| reason.cause.is_obstacle() && !it.cause.is_obstacle());
        reasons.insert(at.unwrap_or(reasons.len()), reason);
    }
    reasons
}

fn present_reasons(
    stream: &StreamInfo,
    info: &ConsumerInfo,
    earlier: Option<&ConsumerInfo>,
    now: Timestamp,
) -> Vec<Reason> {
    let is_advancing = !info.paused && earlier.is_some_and(|earlier| has_advanced(info, earlier));
    let mut reasons = delivery_reasons(stream, info, is_advancing, now);
    let waiting = [waiting_dead_letters(info, is_advancing), waiting_key(info, earlier, is_advancing)];
    let waiting: Vec<Reason> = waiting.into_iter().flatten().collect();
    if !waiting.is_empty() {
        reasons.retain(|reason| reason.cause != Cause::HeldBack);
        // A pause or a lack of clients also stops the keys, and is then the main reason.
        let is_first = |it: &Reason| matches!(it.cause, Cause::Paused | Cause::NoPullRequests | Cause::NoSubscriber);
        let has_failed = switches::dead_letter_error(info).is_some() || switches::stuck_key(info).is_some();
        let at = if has_failed { 0 } else { reasons.iter().rposition(is_first).map_or(0, |at| at + 1) };
        reasons.splice(at..at, waiting);
    }
    if let Some(poison) = poison_message(info, earlier) {
        if let Some(others) = reasons.iter_mut().find(|reason| reason.cause == Cause::Advancing) {
            others.text = format!("delivers other messages, with {} waiting", count(info.num_pending));
        }
        reasons.insert(reasons.iter().take_while(|reason| reason.cause.is_obstacle()).count(), poison);
    }
    let ignored = switches::inactive(info);
    if !ignored.is_empty() {
        let text = format!("has {} in its metadata, which its server ignores", ignored.join(" and "));
        reasons.push(Reason::new(Cause::SwitchIgnored, text));
    }
    let mistyped = switches::mistyped(info);
    if !mistyped.is_empty() {
        let text = format!("has the unknown metadata key {}, which has no effect", one_line(&mistyped.join(" and ")));
        let advice = "The keys are nats-rs.dead_letter, nats-rs.nak_backoff and nats-rs.order_by; order by key needs a new consumer.";
        reasons.push(Reason::new(Cause::SwitchIgnored, text).advise(advice));
    }
    reasons
}

/// With order by key, such a message is a stuck key.
fn poison_message(info: &ConsumerInfo, earlier: Option<&ConsumerInfo>) -> Option<Reason> {
    let floor = info.ack_floor.stream_seq;
    let is_floor_held = earlier.is_none_or(|earlier| earlier.ack_floor.stream_seq == floor);
    if info.paused || info.num_ack_pending == 0 || switches::is_ordered(info) || !is_floor_held {
        return None;
    }
    let text = if let Some(history) = info.history.as_ref().filter(|history| history.since.is_some()) {
        let times = Some(history.most_deliveries).filter(|times| *times >= POISON_DELIVERIES)?;
        format!("fails on message {} again and again: it was delivered {times} times", history.most_delivered_seq)
    } else {
        // Other servers report only sequences: the deliveries above the ack floor, and at most how many messages they were for.
        let deliveries = info.delivered.consumer_seq.saturating_sub(info.ack_floor.consumer_seq);
        let repeated = deliveries.saturating_sub(info.delivered.stream_seq.saturating_sub(floor));
        repeated.checked_div(info.num_redelivered).filter(|each| *each >= 4 * POISON_DELIVERIES)?;
        format!("fails on a message after sequence {floor}: it has repeated {} deliveries since", count(repeated))
    };
    Some(Reason::new(Cause::PoisonMessage, text))
}

fn waiting_dead_letters(info: &ConsumerInfo, is_advancing: bool) -> Option<Reason> {
    let letters = counted(switches::dying(info), "dead letter");
    let text = match switches::dead_letter_error(info) {
        Some(error) => format!("cannot store {letters}: {}", one_line(error)),
        None if switches::dying(info) > 0 && !is_advancing => format!("waits for a stream to confirm {letters}"),
        None => return None,
    };
    let advice = match switches::dead_letter_error(info).and_then(CopyFailure::of) {
        Some(CopyFailure::NoStorage) => {
            "The account or server is full, and a work queue frees a message only after its copy is stored. Raise the limit, delete \
             other data, or save a waiting message with 'nats-rs stream get' and delete it with 'nats-rs stream rmm'."
        }
        Some(CopyFailure::SubjectTaken) => {
            "If the target transforms subjects, remove that. Otherwise, delete the other message with 'nats-rs stream rmm'."
        }
        Some(CopyFailure::DiedTooOften) => {
            "It fails wherever it is forwarded. Save it with 'nats-rs stream get' and delete it with 'nats-rs stream rmm'."
        }
        Some(CopyFailure::TooLarge) => {
            "Raise max_payload, or save the message with 'nats-rs stream get' and delete it with 'nats-rs stream rmm'."
        }
        None => Problem::DEAD_LETTERS_WAIT.advice,
    };
    Some(Reason::new(Cause::DeadLettersWait, text).advise(advice))
}

/// Other keys continue beside a stuck one, so the consumer as a whole may be advancing.
fn waiting_key(info: &ConsumerInfo, earlier: Option<&ConsumerInfo>, is_advancing: bool) -> Option<Reason> {
    let key = switches::oldest_key(info).filter(|key| key.deliveries > 0)?;
    let is_same = earlier.is_none_or(|it| switches::oldest_key(it).is_some_and(|it| it.stream_seq == key.stream_seq));
    let is_waiting = switches::stuck_key(info).is_some() || (!is_advancing && key.behind > 0);
    if !is_same || !is_waiting || info.num_ack_pending <= switches::dying(info) {
        return None;
    }
    let times = counted(key.deliveries, "time");
    let behind = counted(key.behind, "later message");
    let text = format!("has a key that waits: {}, delivered {times}", switches::key_place(key));
    let text = if key.behind > 0 { format!("{text}, with at least {behind}") } else { text };
    let advice = if switches::dying(info) > 0 {
        "If 'nats-rs consumer pending' lists that message as a dead letter, the key continues when its copy is stored."
    } else {
        Problem::STUCK_KEY.advice
    };
    Some(Reason::new(Cause::StuckKey, text).advise(advice))
}

fn delivery_reasons(stream: &StreamInfo, info: &ConsumerInfo, is_advancing: bool, now: Timestamp) -> Vec<Reason> {
    let Some(config) = &info.config else { return Vec::new() };
    let mut reasons = Vec::new();
    let waiting = format!("{} to deliver", counted(info.num_pending, "message"));
    if info.paused {
        let text = format!("is paused until {}, with {waiting}", date(config.paused_until()));
        reasons.push(Reason::new(Cause::Paused, text));
    } else if is_advancing {
        return vec![Reason::new(Cause::Advancing, format!("is advancing, with {waiting}"))];
    }
    if info.num_pending == 0 && info.num_ack_pending == 0 {
        reasons.extend(without_messages(stream, config, now));
        if reasons.is_empty() {
            reasons.push(Reason::new(Cause::CaughtUp, "is caught up: it has nothing to deliver".to_owned()));
        }
        return reasons;
    }
    if let Some(history) = info.history.as_ref().filter(|it| it.delayed > info.num_ack_pending / 2) {
        let delayed = count(history.delayed);
        let due = span(history.delayed_for.to_duration());
        let all = counted(info.num_ack_pending, "unacknowledged message");
        let text = format!(
            "is stalled by delayed NAKs: {delayed} of its {all} wait for their delay, the first for another {due} (max ack \
             pending reached)"
        );
        reasons.push(Reason::new(Cause::DelayedNaks, text));
        return reasons;
    }
    if is_at_ack_limit(info) {
        let unacknowledged = counted(info.num_ack_pending, "unacknowledged message");
        let text = format!("is stalled: {unacknowledged} (max ack pending reached)");
        reasons.push(Reason::new(Cause::MaxAckPending, text));
    }
    // Dead letters count as unacknowledged, but no client receives them again.
    let with_clients = info.num_ack_pending.saturating_sub(switches::dying(info));
    if info.num_pending == 0 && with_clients == 0 {
        return reasons;
    }
    let unacknowledged = counted(with_clients, "unacknowledged message");
    let work = if info.num_pending > 0 { &waiting } else { &unacknowledged };
    let is_pulled = |history: &&ConsumerHistory| history.last_pull.is_some_and(|at| now.since(at) <= UNKNOWN_POLL_MAX);
    let refusal = info.history.as_deref().filter(is_pulled).map_or("", |history| &history.pull_refusal);
    if !refusal.is_empty() && info.num_waiting == 0 {
        let text = format!("has {work}, but refuses the pull requests of its clients: {}", one_line(refusal));
        reasons.push(Reason::new(Cause::PullsRefused, text));
    } else if config.is_pull() && info.num_waiting == 0 {
        let text = format!("has {work}, but no client pulls");
        // nats-server does not report refused requests.
        let has_limits = config.max_batch > 0 || config.max_bytes > 0 || !config.max_expires.is_zero();
        let advice = if info.history.is_none() && (has_limits || !config.priority_groups.is_empty()) {
            "Start its clients. If they run, check that its settings allow their pull requests."
        } else {
            Problem::NO_PULL_REQUESTS.advice
        };
        reasons.push(Reason::new(Cause::NoPullRequests, text).advise(advice));
    } else if !config.is_pull() && !info.push_bound {
        let text = format!("has {work}, but no client subscribes to {}", config.deliver_subject);
        let advice = if config.deliver_group.is_empty() {
            "Start its clients, or delete it if it is unused. It has no deliver_group, so subscribers in a queue group do not count."
        } else {
            Problem::NO_SUBSCRIBER.advice
        };
        reasons.push(Reason::new(Cause::NoSubscriber, text).advise(advice));
    }
    if with_clients > 0 && !config.backoff.is_empty() {
        let delays = listed(config.backoff.iter().map(|delay| plain_duration(delay.to_duration())));
        let text = format!("has {unacknowledged} in backoff, with delays of {delays}");
        reasons.push(Reason::new(Cause::Backoff, text));
    } else if with_clients > 0 && info.num_redelivered > 0 {
        let again = counted(info.num_redelivered, "message");
        let floor = count(info.ack_floor.stream_seq);
        let text = format!("redelivers {again}, and its ack floor stays at sequence {floor}");
        reasons.push(Reason::new(Cause::Redelivering, text));
    } else if with_clients > 0 && !is_at_ack_limit(info) {
        let ack_wait = plain_duration(config.ack_wait.to_duration());
        let text = format!("has {unacknowledged}, for redelivery after {ack_wait} or the delay of a NAK");
        reasons.push(Reason::new(Cause::AwaitingAcks, text).advise("Check that its clients acknowledge messages."));
    }
    if reasons.is_empty() {
        reasons.push(held_back(config, &waiting));
    }
    reasons
}

/// Redeliveries are no progress.
fn has_advanced(info: &ConsumerInfo, earlier: &ConsumerInfo) -> bool {
    // The sequences of an idle consumer follow the messages that its filter does not match.
    let is_idle = earlier.num_ack_pending == 0 && info.num_ack_pending == 0;
    if is_idle && info.delivered.consumer_seq == earlier.delivered.consumer_seq {
        return false;
    }
    // With order by key, the stream sequence also passes messages that are not delivered.
    let has_delivered = if switches::is_ordered(info) {
        info.num_ack_pending > earlier.num_ack_pending
    } else {
        info.delivered.stream_seq > earlier.delivered.stream_seq
    };
    info.ack_floor.stream_seq > earlier.ack_floor.stream_seq
        || info.ack_floor.last_active > earlier.ack_floor.last_active
        || (has_delivered && !is_at_ack_limit(info))
}

fn without_messages(stream: &StreamInfo, config: &ConsumerConfig, now: Timestamp) -> Option<Reason> {
    let source = &stream.config;
    let overlaps = |filter: &String| super::flows::may_store(source, filter);
    if !config.filters().is_empty() && !config.filters().iter().any(overlaps) {
        return Some(Reason::no_match(config, &source.subjects));
    }
    let last = stream.state.last_seq;
    let start = match config.opt_start_time.map(Timestamp::from).filter(|time| *time > now) {
        Some(time) => date(Some(time)),
        None if config.opt_start_seq > last.saturating_add(1) => format!("sequence {}", config.opt_start_seq),
        None => return None,
    };
    let text = format!("starts at {start}, after the stream's last message {last}");
    Some(Reason::new(Cause::StartsLater, text))
}

fn held_back(config: &ConsumerConfig, waiting: &str) -> Reason {
    let (what, advice) = if config.priority_policy == PriorityPolicy::PinnedClient {
        ("only its pinned client gets messages", "Check that client, or use 'nats-rs consumer unpin'.")
    } else if config.priority_policy == PriorityPolicy::Overflow {
        ("its pull requests may wait for a larger backlog", "Start a client without min_pending and min_ack_pending.")
    } else if config.replay_policy == ReplayPolicy::Original {
        ("it replays them at their original pace", "Wait, or create it again with instant replay.")
    } else if config.rate_limit_bps > 0 {
        ("it has a rate limit", "Raise the limit with 'nats-rs consumer edit'.")
    } else if config.flow_control {
        ("flow control may wait for its client", "Check that the client reads its messages.")
    } else {
        ("its report shows no cause", "Look again. If this lasts, read the log of its leader.")
    };
    Reason::new(Cause::HeldBack, format!("has {waiting} and a client that waits, but {what}")).advise(advice)
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    // The consumers of MQTT sessions wait for as long as their devices are offline.
    for stream in now.streams.iter().filter(|stream| !stream.info.config.name.starts_with("$MQTT_")) {
        let before = earlier.and_then(|earlier| earlier.stream(stream));
        let mut findings = Vec::new();
        let mut unused = leaks::UnusedConsumers::default();
        for info in stream.consumers.iter().filter(|consumer| consumer.is_led).map(|consumer| &consumer.info) {
            let before = before.and_then(|before| before.consumer(&info.name)).map(|before| &before.info);
            let own = stuck(now, stream, info, before).into_iter().chain(unfit_target(now, stream, info));
            let own = own.chain(past_troubles(now, stream, info, before)).map(|it| it.of_consumer(&info.name));
            if is_unused(info, stream.now) {
                unused.add(&info.name, own);
            } else {
                findings.extend(own);
            }
        }
        findings.extend(unused.findings(now, stream));
        findings.extend(new_dead_letters(now, stream));
        found.extend(findings.into_iter().map(|it| it.of_stream(stream).in_domain(now, now.domain_of(stream))));
    }
}

/// Whether no client waits or works for a consumer, and its server will not delete it soon.
fn is_unused(info: &ConsumerInfo, now: Timestamp) -> bool {
    let Some(config) = &info.config else { return false };
    let stays = config.inactive_threshold.positive().map_or(config.is_durable(), |threshold| threshold > IDLE_MAX);
    let last_pull = info.history.as_ref().and_then(|history| history.last_pull);
    let used = [info.created, info.delivered.last_active, info.ack_floor.last_active, last_pull].into_iter().flatten();
    let is_quiet = used.max().is_none_or(|used| now.since(used) > PAUSE_MAX);
    stays && is_quiet && !info.paused && !config.sourcing && info.num_waiting == 0 && !info.push_bound
}

fn past_troubles(
    now: &Observation,
    stream: &LedStream,
    info: &ConsumerInfo,
    before: Option<&ConsumerInfo>,
) -> Vec<Finding> {
    let finding = |(severity, reason): (Severity, Reason)| {
        let summary = format!("consumer {} > {} {}", stream.title(), info.name, reason.text);
        let finding = Finding::new(severity, reason.cause.problem()?, summary).advise(reason.advice);
        let target = (reason.cause == Cause::StoredDeadLetters).then(|| target_of(now, stream, info)).flatten();
        match target {
            // They were sent again, or deleted.
            Some(target) if target.info.state.messages == 0 => None,
            Some(target) => {
                let name = &target.info.config.name;
                let messages = counted(target.info.state.messages, "message");
                let next = Command::new(["stream", "info"]).name(name).option("--account", now.account_to_name(stream));
                Some(finding.because([format!("they are in the stream {name}, which has {messages}")]).run(next))
            }
            None if reason.cause == Cause::Terminates => {
                let next = Command::new(["consumer", "clients"]).name(&stream.info.config.name).name(&info.name);
                Some(finding.run(next.option("--account", now.account_to_name(stream))))
            }
            None => Some(finding.run(why(now, stream, info))),
        }
    };
    troubles(&stream.info, info, before, stream.now).into_iter().filter_map(finding).collect()
}

/// Finds dead letters that no consumer reports, because it was restarted, has another leader, or is elsewhere.
fn new_dead_letters(now: &Observation, target: &LedStream) -> Option<Finding> {
    let config = &target.info.config;
    let state = &target.info.state;
    let is_target = config.subjects.iter().all(|subject| subject.starts_with(dead_letter::SUBJECT_PREFIX));
    let age = target.now.since(state.last_ts?);
    if config.subjects.is_empty() || !is_target || state.messages == 0 || age >= Tally::PAUSE {
        return None;
    }
    let has_reported = |stream: &LedStream, info: &ConsumerInfo| {
        info.history.as_ref().is_some_and(|history| history.dead_letters.age(stream.now).is_some())
            && switches::find_target(&switches::dead_letter_filter(&stream.info.config.name, &info.name), [config])
                .is_some()
    };
    let mut streams = now.streams_beside(target).iter();
    if streams.any(|stream| stream.consumers.iter().any(|consumer| has_reported(stream, &consumer.info))) {
        return None;
    }
    let letters = counted(state.messages, "dead letter");
    let summary = format!("stream {} has {letters}, the last one from {} ago", target.title(), span(age));
    Some(Finding::new(by_age(age), Problem::NEW_DEAD_LETTERS, summary).run(now.stream_info(target)))
}

fn target_of<'a>(now: &'a Observation, stream: &LedStream, info: &ConsumerInfo) -> Option<&'a LedStream> {
    let filter = switches::dead_letter_filter(&stream.info.config.name, &info.name);
    let mut streams = now.streams.iter().filter(|it| it.account == stream.account);
    streams.find(|it| switches::find_target(&filter, [&it.info.config]).is_some())
}

fn why(now: &Observation, stream: &LedStream, info: &ConsumerInfo) -> Command {
    let command = Command::new(["consumer", "why"]).name(&stream.info.config.name).name(&info.name);
    command.option("--account", now.account_to_name(stream))
}

/// Finds a target that is missing or can lose dead letters, before the first one waits for it.
fn unfit_target(now: &Observation, stream: &LedStream, info: &ConsumerInfo) -> Option<Finding> {
    info.config.as_ref().filter(|config| config.metadata.contains_key(DEAD_LETTER_KEY) && info.nats_rs.is_some())?;
    let filter = switches::dead_letter_filter(&stream.info.config.name, &info.name);
    let title = format!("consumer {} > {}", stream.title(), info.name);
    let (summary, problem, facts, next) = match target_of(now, stream, info).map(|target| &target.info.config) {
        Some(target) => {
            let faults = switches::target_faults(target).into_iter().map(|fault| format!("it {fault}"));
            let facts = Some(faults.collect::<Vec<_>>()).filter(|facts| !facts.is_empty())?;
            let summary = format!("{title} has an unsuitable stream for its dead letters: {}", target.name);
            (summary, Problem::UNFIT_TARGET, facts, Command::new(["stream", "info"]).name(&target.name))
        }
        // The error of the waiting dead letters says the same.
        None if switches::dead_letter_error(info).is_some() => return None,
        None => {
            let summary = format!("{title} has dead letters, but no stream of its account stores {filter}");
            (
                summary,
                Problem::NO_TARGET,
                Vec::new(),
                Command::new(["consumer", "info"]).name(&stream.info.config.name).name(&info.name),
            )
        }
    };
    let next = next.option("--account", now.account_to_name(stream));
    Some(Finding::new(Severity::Notice, problem, summary).because(facts).run(next))
}

/// Returns for how long the messages of a consumer have waited at most, if that is known.
fn backlog_age(stream: &LedStream, info: &ConsumerInfo) -> Option<Duration> {
    let state = &stream.info.state;
    let is_unfiltered = info.config.as_ref()?.filters().is_empty();
    let by_stream = match info.num_pending {
        all if all == state.messages => state.first_ts,
        1 if is_unfiltered => state.last_ts,
        _ => None,
    };
    // A new leader counts from its start, but the backlog is at least as old as the stream's last message.
    let by_leader = info.history.as_ref().and_then(|history| history.backlog_since);
    let since = by_stream.or(by_leader.map(|since| state.last_ts.map_or(since, |last| last.min(since))));
    since.filter(|_| info.num_pending > 0 && info.num_ack_pending == 0).map(|since| stream.now.since(since))
}

/// Returns how bad it is that no client pulls or subscribes at this moment, after `idle` without progress.
fn without_clients(stream: &LedStream, info: &ConsumerInfo, idle: Duration) -> Option<Severity> {
    let waited = backlog_age(stream, info).map_or(idle, |age| age.min(idle));
    let last_pull = info.history.as_ref().and_then(|it| Some((it.last_pull?, it.pull_interval.to_duration())));
    let history = info.history.as_ref();
    let has_new_leader = history.and_then(|it| it.since.zip(info.created)).is_some_and(|(since, created)| {
        since.since(created) > Duration::from_secs(1) && stream.now.since(since) <= 2 * UNKNOWN_POLL_MAX
    });
    let is_pull = info.config.as_ref().is_some_and(ConsumerConfig::is_pull);
    if has_new_leader && is_pull && history.is_some_and(|it| it.pull_interval.is_zero()) && waited <= UNKNOWN_POLL_MAX {
        return by_idle_time(waited).map(|_| Severity::Notice);
    }
    let severity = match last_pull.map(|(at, interval)| (stream.now.since(at), interval)) {
        Some((since, interval)) if since <= interval.saturating_mul(2) => None,
        // A worker that has just stopped looks like one between two polls.
        Some((since, _)) if since <= IDLE_MAX => by_idle_time(waited.min(since)),
        Some(_) | None => by_idle_time(waited),
    };
    // The worker of a new consumer has not shown its interval yet either.
    let is_new = info.created.is_some_and(|created| stream.now.since(created) <= 2 * UNKNOWN_POLL_MAX);
    if is_new && last_pull.is_some_and(|(at, interval)| interval.is_zero() && stream.now.since(at) <= UNKNOWN_POLL_MAX)
    {
        return severity.map(|_| Severity::Notice);
    }
    severity
}

fn by_idle_time(idle: Duration) -> Option<Severity> {
    (idle > PAUSE_MAX).then_some(if idle > IDLE_MAX { Severity::Warning } else { Severity::Notice })
}

fn stuck(now: &Observation, stream: &LedStream, info: &ConsumerInfo, before: Option<&ConsumerInfo>) -> Option<Finding> {
    let config = info.config.as_ref().filter(|config| !config.sourcing)?;
    let reasons = present_reasons(&stream.info, info, before, stream.now);
    let history = info.history.as_ref();
    let most_deliveries = history.map_or(0, |history| history.most_deliveries);
    // Each restart of a worker causes another delivery, and a long job can meet several.
    let usual_deliveries = if config.ack_wait.to_duration() >= LONG_JOB { POISON_DELIVERIES - 1 } else { 2 };
    let has_failed = info.num_redelivered > 0 && !(1..=usual_deliveries).contains(&most_deliveries);
    let delivered = info.delivered.last_active.max(history.and_then(|it| it.last_delivery)).filter(|_| !has_failed);
    let active = [info.created, info.ack_floor.last_active, delivered].into_iter().flatten().max();
    let idle = active.map_or(Duration::MAX, |active| stream.now.since(active));
    // A client may work on what it has received for as long as the consumer waits for the acknowledgement.
    let ack_wait = config.ack_wait.to_duration();
    let last_progress = history.and_then(|history| history.last_progress);
    let is_in_progress = last_progress.is_some_and(|at| stream.now.since(at) <= ack_wait);
    let may_be_working = info.num_ack_pending > 0 && (idle <= ack_wait || is_in_progress);
    let severity = |reason: &Reason| match reason.cause {
        Cause::NoQuorum | Cause::FilterMatchesNothing | Cause::SwitchIgnored => Some(Severity::Warning),
        Cause::DeadLettersWait => switches::dead_letter_error(info).map(|_| Severity::Warning),
        Cause::StuckKey => {
            switches::stuck_key(info).map(|key| if key.behind > 0 { Severity::Warning } else { Severity::Notice })
        }
        Cause::Paused if info.num_pending > 0 => Some(Severity::Warning),
        Cause::Paused => Some(Severity::Notice),
        Cause::DelayedNaks if info.num_pending > 0 => Some(Severity::Warning),
        Cause::DelayedNaks => Some(Severity::Notice),
        Cause::MaxAckPending | Cause::Backoff | Cause::Redelivering if is_in_progress => None,
        Cause::MaxAckPending if info.num_pending == 0 && may_be_working => None,
        Cause::MaxAckPending if has_failed => by_idle_time(idle).map(|_| Severity::Warning),
        Cause::PoisonMessage if config.max_deliver <= 0 && most_deliveries >= 2 * POISON_DELIVERIES => {
            Some(Severity::Warning)
        }
        Cause::PoisonMessage => Some(Severity::Notice),
        Cause::MaxAckPending if info.ack_floor.consumer_seq == 0 && !may_be_working => {
            by_idle_time(idle).map(|_| Severity::Warning)
        }
        Cause::MaxAckPending | Cause::Redelivering if may_be_working && !has_failed => {
            by_idle_time(idle).map(|_| Severity::Notice)
        }
        // An ephemeral consumer without clients is deleted soon.
        Cause::NoPullRequests | Cause::NoSubscriber if may_be_working || !config.is_durable() => None,
        Cause::NoPullRequests | Cause::NoSubscriber => without_clients(stream, info, idle),
        Cause::PullsRefused => by_idle_time(idle),
        Cause::Backoff if !has_failed && may_be_working => None,
        Cause::MaxAckPending | Cause::Backoff | Cause::Redelivering => by_idle_time(idle),
        // A position that was kept from an earlier stream of the same name.
        Cause::StartsLater if config.opt_start_seq > 0 && info.delivered.consumer_seq == 0 => {
            by_idle_time(idle).map(|_| Severity::Notice)
        }
        // A backlog that has just arrived cannot be told from one that is held back.
        Cause::HeldBack | Cause::StartsLater | Cause::AwaitingAcks | Cause::Advancing | Cause::CaughtUp => None,
        // These are findings of their own.
        Cause::LosesMessages
        | Cause::LateAcks
        | Cause::Repeats
        | Cause::GaveUp
        | Cause::NeverTaken
        | Cause::Terminates
        | Cause::StoredDeadLetters
        | Cause::FallsBehind
        | Cause::KeepsChanging
        | Cause::Recreated => None,
    };
    let (severity, main) = reasons.iter().filter_map(|it| Some((severity(it)?, it))).min_by_key(|(it, _)| *it)?;
    let summary = format!("consumer {} > {} {}", stream.title(), info.name, main.text);
    let others = reasons.iter().filter(|reason| reason.cause != main.cause).map(|reason| format!("it {}", reason.text));
    let finding = Finding::new(severity, main.cause.problem()?, summary)
        .because(others)
        .because(active.filter(|_| idle > PAUSE_MAX).map(|_| format!("it has not advanced for {}", span(idle))));
    let advice = main.advice_for(now.account_to_name(stream), &stream.info.config.name, &info.name);
    Some(finding.advise(advice).run(why(now, stream, info)))
}
