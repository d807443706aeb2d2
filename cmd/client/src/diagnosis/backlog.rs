//! Rules about the oldest waiting message: how old it is, whether the backlog grows, and whether any consumer will take it.
//!
//! Its time is in the stream, so a restart or an election does not hide a backlog.

use std::time::Duration;

use clock::Timestamp;
use jetstream_api::{ConsumerInfo, RetentionPolicy, StreamInfo};

use super::consumers::{Cause, Reason};
use super::{Finding, Observation, Problem, Scope, Severity};
use crate::quantity::{count, counted, span};
use crate::shell::Command;
use crate::survey::LedStream;

/// A consumer whose next message is younger works off a burst.
const BEHIND_MIN: Duration = Duration::from_secs(30);
/// A message that has waited for longer is a warning, and before that a notice.
const WAIT_MAX: Duration = Duration::from_mins(5);
/// A finished job leaves its queue within this time, also if a source acknowledges it.
const REMOVAL_TIME: Duration = Duration::from_secs(3);

/// Returns that a consumer works, but more slowly than its messages arrive.
pub(super) fn falls_behind(
    stream: &StreamInfo,
    info: &ConsumerInfo,
    earlier: Option<&ConsumerInfo>,
    now: Timestamp,
) -> Option<(Severity, Reason)> {
    let config = info.config.as_ref().filter(|config| !config.sourcing && !info.paused)?;
    // One that does not work at all is stuck, which is another reason.
    info.delivered.last_active.filter(|at| now.since(*at) < BEHIND_MIN && info.num_pending > 0)?;
    let history = info.history.as_deref();
    let (age, about) = match history.and_then(|history| history.oldest_waiting) {
        Some(stored) => (now.since(stored), ""),
        None if config.filters().is_empty() => (estimated_age(stream, info.num_pending, now)?, "about "),
        None => return None,
    };
    let by_leader = history.and_then(|history| Some((history.earlier_pending, history.earlier_at?)));
    let (before, at) = by_leader.or_else(|| earlier.and_then(|earlier| Some((earlier.num_pending, earlier.ts?))))?;
    if age < BEHIND_MIN || info.num_pending <= before {
        return None;
    }
    let text = format!(
        "falls behind: its next message has waited for {about}{}, and its backlog has grown from {} to {} within {}",
        span(age),
        count(before),
        count(info.num_pending),
        span(now.since(at)),
    );
    // Two queries may both fall between two batches of a worker that is catching up.
    let severity = if age >= WAIT_MAX && by_leader.is_some() { Severity::Warning } else { Severity::Notice };
    Some((severity, Reason::new(Cause::FallsBehind, text)))
}

/// nats-server does not report the time of the next message. This assumes that the messages have arrived evenly.
fn estimated_age(stream: &StreamInfo, pending: u64, now: Timestamp) -> Option<Duration> {
    let state = &stream.state;
    let last = state.last_ts?;
    let share = pending.min(state.messages) as f64 / state.messages.max(1) as f64;
    Some(now.since(last).saturating_add(last.since(state.first_ts?).mul_f64(share)))
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for stream in now.streams.iter().filter(|it| it.is_led && !it.info.config.name.starts_with("$MQTT_")) {
        let state = &stream.info.state;
        let age = state.first_ts.map_or(Duration::ZERO, |first| stream.now.since(first));
        let lasts =
            |earlier: &Observation| earlier.stream(stream).is_some_and(|it| it.info.state.first_seq == state.first_seq);
        // A full queue has a finding of its own, with the same fact.
        if age < REMOVAL_TIME || !earlier.is_none_or(lasts) || super::streams::rejecting_percent(stream).is_some() {
            continue;
        }
        let Some(fact) = without_consumer(stream) else { continue };
        // An account does not see the consumers of mirrors and sources. A queue without any consumer may wait for its first worker.
        let is_sure = now.scope != Scope::OneAccount && state.consumer_count > 0;
        let severity = if age >= WAIT_MAX && is_sure { Severity::Warning } else { Severity::Notice };
        let summary =
            format!("stream {} has jobs that no consumer will take, the oldest from {} ago", stream.title(), span(age));
        let mut advice = Problem::NEVER_TAKEN.advice.to_owned();
        if let Some(reset) = reset_command(stream) {
            let reset = now.directed(&reset.to_string(), now.domain_of(stream));
            advice += &format!(
                " If they have exceeded max_deliver, a user of the account can deliver all jobs again: {reset}"
            );
        }
        let next = Command::new(["stream", "get"]).name(&stream.info.config.name).name(&state.first_seq.to_string());
        let finding = Finding::new(severity, Problem::NEVER_TAKEN, summary).of_stream(stream);
        let next = if now.scope == Scope::OneAccount { next } else { now.stream_info(stream) };
        found.push(finding.because([fact]).advise(advice).run(next).in_domain(now, now.domain_of(stream)));
    }
}

/// Finds jobs that stay in a work queue, although their consumer has nothing to deliver and waits for no acknowledgement.
pub(super) fn abandoned_jobs(stream: &StreamInfo, info: &ConsumerInfo, now: Timestamp) -> Option<Reason> {
    let config = info.config.as_ref()?;
    let state = &stream.state;
    if stream.config.retention != RetentionPolicy::WorkQueue || stream.config.allow_msg_schedules {
        return None;
    }
    if state.messages == 0 || state.first_seq > info.delivered.stream_seq {
        return None;
    }
    // Such jobs still count as redelivered, except with a `max_deliver` of 1. Then only the queue shows them, and its oldest
    // job may be another consumer's, or have just been finished.
    let has_just_acknowledged = info.ack_floor.last_active.is_some_and(|at| now.since(at) < REMOVAL_TIME);
    let is_oldest_abandoned = config.max_deliver == 1 && config.filters().is_empty() && !has_just_acknowledged;
    if info.num_redelivered == 0 && !is_oldest_abandoned {
        return None;
    }
    let first = state.first_seq;
    let text =
        format!("leaves jobs in its work queue that have exceeded max_deliver; the queue starts at sequence {first}");
    let advice = "Find out why its clients fail. Then deliver the jobs again with 'nats-rs consumer reset --sequence', or delete \
                  them with 'nats-rs stream rmm'.";
    Some(Reason::new(Cause::NeverTaken, text).advise(advice))
}

/// Returns the reset of the consumer that has most likely given up on jobs. A work queue still has exactly the unfinished ones.
fn reset_command(stream: &LedStream) -> Option<Command> {
    let consumers = stream.consumers.iter().map(|consumer| &consumer.info);
    let limited = consumers.filter(|info| info.config.as_ref().is_some_and(|config| config.max_deliver > 0));
    let consumer = limited.max_by_key(|info| info.num_redelivered)?;
    let command = Command::new(["consumer", "reset"]).name(&stream.info.config.name).name(&consumer.name);
    Some(command.option("--sequence", &stream.info.state.first_seq.to_string()))
}

/// Describes the messages of a work queue that no consumer will remove.
pub(super) fn without_consumer(stream: &LedStream) -> Option<String> {
    let config = &stream.info.config;
    let state = &stream.info.state;
    let has_all = stream.consumers.iter().filter(|it| it.is_led).count() as u64 >= state.consumer_count;
    if config.retention != RetentionPolicy::WorkQueue || config.allow_msg_schedules || !has_all {
        return None;
    }
    let open = |info: &ConsumerInfo| info.num_pending.saturating_add(info.num_ack_pending);
    let left = stream.consumers.iter().fold(state.messages, |left, it| left.saturating_sub(open(&it.info)));
    // The stream and its consumers are not read at the same moment, so a few say nothing, unless all consumers have passed the oldest.
    let has_passed = |info: &ConsumerInfo| open(info) == 0 || info.ack_floor.stream_seq >= state.first_seq;
    let is_sure = left > state.messages / 2 || (left > 0 && stream.consumers.iter().all(|it| has_passed(&it.info)));
    is_sure.then(|| {
        format!(
            "no consumer will take {}: no filter matches them, or they have had max_deliver deliveries",
            counted(left, "message")
        )
    })
}
