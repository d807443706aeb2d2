//! How many messages a change of a stream or a consumer would remove.

use clock::{Clock, plain_duration};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{RetentionPolicy, StreamConfig, StreamInfo};
use subject::overlap::matches_filter;

use crate::error::Error;
use crate::jetstream::JetStream;
use crate::quantity::{bytes, count, counted};

/// What one setting removes.
struct Removal {
    messages: u64,
    /// Empty for an exact number, else a word before it.
    precision: &'static str,
    setting: String,
}

/// Describes what an update from `old` to `new` removes at once; `None` if that is nothing. It sends no request unless a limit
/// is lowered.
///
/// A count that fails must not prevent the update, so the text then says that all messages are at risk.
pub async fn describe_removals(jetstream: &JetStream, old: &StreamConfig, new: &StreamConfig) -> Option<String> {
    let (total, removals) = match removals(jetstream, old, new).await {
        Ok(found) => found,
        Err(error) => return Some(uncounted(&error)),
    };
    describe(total, &removals)
}

/// Describes what a stream removes if a consumer's filters change from `old` to `new`, or without `new` if the consumer is
/// deleted. Only a stream with interest retention removes anything then.
pub async fn describe_interest_removals(
    jetstream: &JetStream,
    stream: &StreamConfig,
    consumer: &str,
    old: &[String],
    new: Option<&[String]>,
) -> Option<String> {
    if stream.retention != RetentionPolicy::Interest || new.is_some_and(|new| new.is_empty() || new == old) {
        return None;
    }
    match lost_interest(jetstream, &stream.name, consumer, old, new).await {
        Ok((total, removal)) => describe(total, &[removal]),
        Err(error) => Some(uncounted(&error)),
    }
}

/// Returns the messages of the stream, and those that it may keep for this consumer alone.
async fn lost_interest(
    jetstream: &JetStream,
    stream: &str,
    consumer: &str,
    old: &[String],
    new: Option<&[String]>,
) -> Result<(u64, Removal), Error> {
    fn selects(filters: &[String], subject: &str) -> bool {
        filters.is_empty() || filters.iter().any(|filter| matches_filter(subject, filter))
    }
    let state = jetstream.stream_with_subjects(stream, ">").await?.state;
    let consumers = jetstream.consumers(stream).await?;
    let others: Vec<_> =
        consumers.items.iter().filter(|it| it.name != consumer).filter_map(|it| it.config.as_ref()).collect();
    let mut is_exact = consumers.missing.is_empty() && consumers.offline.is_empty();
    let mut messages: u64 = 0;
    for (subject, held) in &state.subjects {
        if !selects(old, subject) || new.is_some_and(|new| selects(new, subject)) {
            continue;
        }
        messages = messages.saturating_add(*held);
        // The API does not show which of these messages another consumer has acknowledged.
        is_exact &= !others.iter().any(|other| selects(other.filters(), subject));
    }
    let precision = if is_exact { "" } else { "up to " };
    Ok((state.messages, Removal { messages, precision, setting: "interest retention".to_owned() }))
}

fn uncounted(error: &Error) -> String {
    format!("may remove messages, which could not be counted: {error}")
}

fn describe(total: u64, removals: &[Removal]) -> Option<String> {
    let removals: Vec<&Removal> = removals.iter().filter(|removal| removal.messages > 0).collect();
    let most = removals.iter().max_by_key(|removal| removal.messages)?;
    let settings: Vec<&str> = removals.iter().map(|removal| removal.setting.as_str()).collect();
    let number = match (most.messages == total, most.precision, removals.len()) {
        (true, "", _) => "all".to_owned(),
        (false, "", 2..) => format!("at least {} of", count(most.messages)),
        (_, precision, _) => format!("{precision}{} of", count(most.messages)),
    };
    Some(format!("removes {number} {}, by {}", counted(total, "message"), settings.join(" and ")))
}

/// Returns the messages of the stream, and what each lowered limit removes.
async fn removals(jetstream: &JetStream, old: &StreamConfig, new: &StreamConfig) -> Result<(u64, Vec<Removal>), Error> {
    fn lowered<T: Ord + Copy>(old: Option<T>, new: Option<T>) -> Option<T> {
        new.filter(|new| old.is_none_or(|old| *new < old))
    }
    let msgs_max = lowered(old.msgs_max(), new.msgs_max());
    let bytes_max = lowered(old.bytes_max(), new.bytes_max());
    let subject_max = lowered(old.msgs_per_subject_max(), new.msgs_per_subject_max());
    let age_max = lowered(old.max_age.positive(), new.max_age.positive());
    let needs_interest = old.retention == RetentionPolicy::Limits && new.retention == RetentionPolicy::Interest;
    if msgs_max.or(bytes_max).or(subject_max).is_none() && age_max.is_none() && !needs_interest {
        return Ok((0, Vec::new()));
    }
    let StreamInfo { state, ts, .. } = jetstream.stream(&old.name).await?;
    let mut removals = Vec::new();
    let mut add = |messages, precision, setting| removals.push(Removal { messages, precision, setting });
    let share = |part: u64, whole: u64| {
        let messages = (u128::from(state.messages) * u128::from(part)).div_ceil(u128::from(whole.max(1)));
        u64::try_from(messages).unwrap_or(u64::MAX).min(state.messages)
    };
    if let Some(max) = msgs_max {
        add(state.messages.saturating_sub(max), "", format!("max_msgs of {}", count(max)));
    }
    if let Some(max) = bytes_max {
        add(share(state.bytes.saturating_sub(max), state.bytes), "about ", format!("max_bytes of {}", bytes(max)));
    }
    if let Some(max) = subject_max.filter(|max| state.messages > *max) {
        let subjects = jetstream.stream_with_subjects(&old.name, ">").await?.state.subjects;
        let surplus = subjects.values().map(|held| held.saturating_sub(max)).sum();
        add(surplus, "", format!("max_msgs_per_subject of {}", count(max)));
    }
    let now = ts.unwrap_or_else(|| Clock::real().wall());
    if let Some(age) =
        age_max.filter(|age| state.messages > 0 && state.first_ts.is_some_and(|it| now.since(it) >= *age))
    {
        let setting = format!("max_age of {}", plain_duration(age));
        let request = MsgGetRequest { start_time: Some(now - age), ..MsgGetRequest::default() };
        let is_any_left = state.last_ts.is_some_and(|last| now.since(last) < age);
        match if is_any_left { jetstream.message(&old.name, &request).await? } else { None } {
            None => add(state.messages, "", setting),
            Some(oldest) => {
                let span = state.last_seq.saturating_sub(state.first_seq).saturating_add(1);
                let precision = if span == state.messages { "" } else { "about " };
                add(share(oldest.seq.saturating_sub(state.first_seq), span), precision, setting);
            }
        }
    }
    if needs_interest {
        let consumers = jetstream.consumers(&old.name).await?.items;
        let needed = consumers.iter().map(|it| it.num_pending.saturating_add(it.num_ack_pending)).max();
        let precision = if consumers.len() > 1 { "up to " } else { "" };
        add(state.messages.saturating_sub(needed.unwrap_or(0)), precision, "interest retention".to_owned());
    }
    Ok((state.messages, removals))
}
