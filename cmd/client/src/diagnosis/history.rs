//! Rules about what has happened to the messages of a consumer, which may well be advancing.
//!
//! nats-rs reports a [`ConsumerHistory`]. Without one, the sequences of a consumer still show some losses and repetitions.

use std::time::Duration;

use clock::{Timestamp, plain_duration};
use jetstream_api::history::{ConsumerHistory, RemovingLimit, Tally};
use jetstream_api::switches::DEAD_LETTER_KEY;
use jetstream_api::{
    AckPolicy, ConsumerConfig, ConsumerInfo, DiscardPolicy, RetentionPolicy, StreamConfig, StreamInfo,
};

use super::consumers::{Cause, Reason};
use super::{Problem, Severity};
use crate::health::{LIMIT_PERCENT, full_percent, percent};
use crate::quantity::{bytes, count, counted, one_line, span};

/// An event is a warning for this long, and then a notice.
const WARNING_AGE_MAX: Duration = Duration::from_mins(5);
/// One late acknowledgement is an accident.
const LATE_ACKS_MIN: u64 = 2;
/// An operator undoes a change or creates a consumer again once.
const REPETITIONS_MIN: u64 = 2;
/// Fewer deliveries say nothing about a consumer.
const DELIVERIES_MIN: u64 = 10;
/// The time that the clients of a new consumer get to start.
const START_TIME: Duration = Duration::from_secs(10);

/// Returns what has gone wrong with the messages of a consumer.
pub(super) fn troubles(
    stream: &StreamInfo,
    info: &ConsumerInfo,
    earlier: Option<&ConsumerInfo>,
    now: Timestamp,
) -> Vec<(Severity, Reason)> {
    let Some(config) = &info.config else { return Vec::new() };
    let none = ConsumerHistory::default();
    let history = info.history.as_deref().unwrap_or(&none);
    let mut troubles = Vec::new();
    // An ephemeral consumer without acknowledgements is a reader that takes what the stream has.
    if config.is_durable() || config.ack_policy != AckPolicy::None {
        troubles.extend(losses(stream, info, earlier, now));
    }
    troubles.extend(late_acks(config, history, now).or_else(|| repetitions(info, earlier)));
    if let Some((severity, when)) = recent(history.given_up, now) {
        let messages = counted(history.given_up.count, "message");
        let attempts = if history.given_up_at > 0 { history.given_up_at } else { config.max_deliver };
        let text = format!("has given up on {messages} at its max_deliver of {attempts}, {when}");
        let advice = if config.metadata.contains_key(DEAD_LETTER_KEY) {
            "Find out why its clients fail."
        } else {
            Problem::GAVE_UP.advice
        };
        troubles.push((severity, Reason::new(Cause::GaveUp, text).advise(advice)));
    }
    if let Some((severity, when)) = recent(history.dead_letters, now) {
        let text = format!("has stored {}, {when}", counted(history.dead_letters.count, "dead letter"));
        troubles.push((severity, Reason::new(Cause::StoredDeadLetters, text)));
    }
    troubles.extend(super::terminations::find(history, now));
    troubles.extend(super::backlog::falls_behind(stream, info, earlier, now));
    if let Some((severity, when)) = recent(history.reverts, now).filter(|_| history.reverts.count >= REPETITIONS_MIN) {
        let text = format!(
            "keeps changing between two configurations: {}, {when}",
            counted(history.reverts.count, "reversal")
        );
        troubles.push((severity, Reason::new(Cause::KeepsChanging, text)));
    }
    if let Some((_, when)) = recent(history.recreations, now).filter(|_| history.recreations.count >= REPETITIONS_MIN) {
        let text = format!("was deleted and created again {}, {when}", counted(history.recreations.count, "time"));
        troubles.push((Severity::Notice, Reason::new(Cause::Recreated, text)));
    }
    troubles
}

/// Returns how bad an event of this age is.
pub(super) fn by_age(age: Duration) -> Severity {
    if age <= WARNING_AGE_MAX { Severity::Warning } else { Severity::Notice }
}

fn recent(tally: Tally, now: Timestamp) -> Option<(Severity, String)> {
    tally.age(now).map(|age| (by_age(age), format!("the last one {} ago", span(age))))
}

fn losses(
    stream: &StreamInfo,
    info: &ConsumerInfo,
    earlier: Option<&ConsumerInfo>,
    now: Timestamp,
) -> Option<(Severity, Reason)> {
    let config = &stream.config;
    // The consumers of a stream that keeps the latest values are meant to miss older ones.
    if config.msgs_per_subject_max() == Some(1) || config.name.starts_with("KV_") || config.name.starts_with("OBJ_") {
        return None;
    }
    let history = info.history.as_deref();
    let (severity, what) = history.and_then(|history| blamed_loss(history, now)).or_else(|| {
        // Other servers do not report which limit it was, and that may have changed since.
        let reached = reached_limit(stream, now);
        let counted_loss = history.filter(|_| reached.is_some() || has_only_limits(config)).and_then(|history| {
            let (severity, when) = recent(history.removed_unread, now)?;
            Some((
                severity,
                format!("{} before their delivery, {when}", counted(history.removed_unread.count, "message")),
            ))
        });
        let (severity, what) = counted_loss.or_else(|| {
            let skipped = skipped(stream, info, earlier, now).filter(|_| reached.is_some())?;
            Some((Severity::Warning, format!("at least {} before their delivery", counted(skipped, "message"))))
        })?;
        let present = reached.map(|limit| format!("; the stream now has a {limit}")).unwrap_or_default();
        Some((severity, format!("they have removed {what}{present}")))
    })?;
    let text = format!("loses messages to the limits of its stream: {what}");
    let advice = if history.and_then(|it| it.removed_by.as_ref()).is_some_and(|limit| has_changed(limit, config)) {
        "That limit has been changed since. If no further messages are lost, this finding ends by itself."
    } else {
        Problem::LOSES_MESSAGES.advice
    };
    Some((severity, Reason::new(Cause::LosesMessages, text).advise(advice)))
}

/// Describes a loss by the limit that the server has noted at that time.
fn blamed_loss(history: &ConsumerHistory, now: Timestamp) -> Option<(Severity, String)> {
    let RemovingLimit { setting, value, removed } = history.removed_by.as_ref()?;
    let (severity, when) = recent(*removed, now)?;
    let value = match setting.as_str() {
        "max_age" => plain_duration(Duration::from_nanos(*value)),
        "max_bytes" => bytes(*value),
        _ => count(*value),
    };
    let messages = counted(removed.count, "message");
    let mut text = format!("{} of {value} has removed {messages} before their delivery, {when}", one_line(setting));
    if history.removed_unread.count > removed.count {
        text += &format!("; it has lost {} in all", count(history.removed_unread.count));
    }
    Some((severity, text))
}

fn has_changed(limit: &RemovingLimit, config: &StreamConfig) -> bool {
    let present = match limit.setting.as_str() {
        "max_age" => config.max_age.positive().and_then(|age| u64::try_from(age.as_nanos()).ok()),
        "max_bytes" => config.bytes_max(),
        "max_msgs" => config.msgs_max(),
        "max_msgs_per_subject" => config.msgs_per_subject_max(),
        _ => return false,
    };
    present != Some(limit.value)
}

/// Returns the limit by which a stream removes messages at present.
fn reached_limit(stream: &StreamInfo, now: Timestamp) -> Option<String> {
    let config = &stream.config;
    let state = &stream.state;
    if config.discard == DiscardPolicy::Old && full_percent(config, state) >= Some(LIMIT_PERCENT) {
        if percent(state.messages, config.max_msgs) == full_percent(config, state) {
            return config.msgs_max().map(|max| format!("max_msgs of {}", count(max)));
        }
        return config.bytes_max().map(|max| format!("max_bytes of {}", bytes(max)));
    }
    let age = config.max_age.positive()?;
    let oldest = state.first_ts.map_or(Duration::MAX, |first| now.since(first));
    (has_only_limits(config) && oldest >= age / 2).then(|| format!("max_age of {}", plain_duration(age)))
}

/// Whether a stream has limits that remove messages, and its publishers cannot have any removed.
fn has_only_limits(config: &StreamConfig) -> bool {
    let has_size_limit = config.discard == DiscardPolicy::Old && config.msgs_max().or(config.bytes_max()).is_some();
    let has_limit = has_size_limit || config.max_age.positive().is_some() || config.msgs_per_subject_max().is_some();
    has_limit && !config.allow_rollup_hdrs && !config.allow_msg_ttl
}

/// Returns the messages that an unfiltered consumer has passed without a delivery, or is about to.
fn skipped(stream: &StreamInfo, info: &ConsumerInfo, earlier: Option<&ConsumerInfo>, now: Timestamp) -> Option<u64> {
    let is_whole = info.config.as_ref()?.filters().is_empty() && stream.state.num_deleted == 0;
    // Other streams remove what was consumed, and a mirror keeps the gaps of its origin.
    let has_no_gaps = stream.config.retention == RetentionPolicy::Limits && stream.config.mirror.is_none();
    let was_running = |info: &ConsumerInfo| info.delivered.consumer_seq > 0;
    let has_started = was_running(info) || info.created.is_some_and(|it| now.since(it) > START_TIME);
    if !is_whole || !has_no_gaps || !has_started || crate::switches::is_ordered(info) {
        return None;
    }
    let ahead = stream.state.first_seq.saturating_sub(info.delivered.stream_seq.saturating_add(1));
    let passed = earlier.filter(|it| it.created == info.created && was_running(it)).map_or(0, |earlier| {
        let deliveries = info.delivered.consumer_seq.saturating_sub(earlier.delivered.consumer_seq);
        info.delivered.stream_seq.saturating_sub(earlier.delivered.stream_seq).saturating_sub(deliveries)
    });
    // The stream and the consumer are not read at the same moment, but a consumer that loses messages has most still to come.
    Some(ahead.saturating_add(passed)).filter(|skipped| *skipped > 0 && info.num_pending > stream.state.messages / 2)
}

fn late_acks(config: &ConsumerConfig, history: &ConsumerHistory, now: Timestamp) -> Option<(Severity, Reason)> {
    let late = history.late_acks.count;
    let ack_wait = config.ack_wait.to_duration();
    let (severity, when) = recent(history.late_acks, now)?;
    let slowest = history.slowest_ack.to_duration();
    // Servers begin the count again when the setting changes. For older ones, the last condition ends the finding.
    if late < LATE_ACKS_MIN || !history.has_many_late_acks() || slowest < ack_wait {
        return None;
    }
    let text = format!(
        "has an ack_wait of {}, which is shorter than its work of {} or more: {} of {} came too late, {when}",
        plain_duration(ack_wait),
        span(slowest),
        count(late),
        counted(history.acks, "acknowledgement"),
    );
    Some((severity, Reason::new(Cause::LateAcks, text)))
}

/// NAKs and timeouts look the same here, and some applications retry by NAK on purpose.
fn repetitions(info: &ConsumerInfo, earlier: Option<&ConsumerInfo>) -> Option<(Severity, Reason)> {
    let deliveries = info.delivered.consumer_seq;
    let messages = info.delivered.stream_seq;
    let repeated = |info: &ConsumerInfo| info.delivered.consumer_seq.saturating_sub(info.delivered.stream_seq);
    let is_frequent = deliveries >= DELIVERIES_MIN && repeated(info) >= messages / 2;
    let continues = info.num_redelivered > 0 || earlier.is_some_and(|earlier| repeated(info) > repeated(earlier));
    // Without acknowledgements, the consumer is stuck, which is another reason.
    if !is_frequent || !continues || info.ack_floor.consumer_seq == 0 {
        return None;
    }
    let messages = counted(messages, "message");
    let text = format!("has needed {} deliveries for {messages}", count(deliveries));
    Some((Severity::Notice, Reason::new(Cause::Repeats, text)))
}
