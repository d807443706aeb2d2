//! Which consumers move, and how each gets its position on the target.
//!
//! A consumer whose first delivery is still unacknowledged delivers all its messages again, and with the policies `new` and
//! `last` perhaps some from before its start. One with `last_per_subject` may deliver every message after its position, also
//! those that are no longer the last of their subject.

use client::switches;
use clock::Timestamp;
use jetstream_api::{ConsumerConfig, ConsumerInfo, DeliverPolicy, RetentionPolicy, StreamConfig, StreamInfo};

use super::Facts;
use super::state::SavedStream;
use super::stream::Method;

/// The end of a pause that a migration has set: 2200-01-01. It tells these pauses from those of users.
pub(crate) const HELD_UNTIL: Timestamp = Timestamp::from_nanos(7_258_118_400_000_000_000);
/// What the names of this program's own consumers start with.
pub(crate) const READER_PREFIX: &str = "nats-rs-migrate-";

/// Whether a consumer moves. Servers create those that feed mirrors and sources again by themselves.
pub(crate) fn is_moved(config: &ConsumerConfig) -> bool {
    config.is_durable() && !config.direct && !config.sourcing
}

pub(crate) fn is_held(config: &ConsumerConfig) -> bool {
    config.paused_until() == Some(HELD_UNTIL)
}

/// Whether a consumer keeps running until the fence. One with the policy `new` can keep that policy only if nothing waits for
/// it, so it should take the last messages.
pub(crate) fn runs_until_fence(stream: &SavedStream, config: &ConsumerConfig) -> bool {
    stream.method == Method::Follow && config.deliver_policy == DeliverPolicy::New
}

/// Whether a consumer of a followed stream keeps its configuration at any position, so that it can be created before the pause.
pub(crate) fn keeps_config(stream: &StreamConfig, config: &ConsumerConfig, target: &Facts) -> bool {
    stream.retention == RetentionPolicy::WorkQueue || (target.resets() && has_fixed_start(config))
}

/// Whether a consumer without a fixed start keeps its deliver policy, because the target resets it while it is paused.
pub(crate) fn is_rewound(config: &ConsumerConfig, target: &Facts) -> bool {
    target.is_nats_rs && matches!(config.deliver_policy, DeliverPolicy::New | DeliverPolicy::Last)
}

/// Whether a consumer may have acknowledged messages after its ack floor that the stream keeps. It would receive them again.
pub(crate) fn repeats(stream: &StreamConfig, info: &ConsumerInfo) -> bool {
    let deliveries = info.delivered.consumer_seq.saturating_sub(info.ack_floor.consumer_seq);
    // With order by key, the oldest message may be delivered last, so consumer sequences say nothing about those after it.
    let span = info.delivered.stream_seq.saturating_sub(info.ack_floor.stream_seq);
    let has_gaps = match info.nats_rs.as_ref().filter(|_| switches::is_ordered(info)) {
        Some(state) => (1..span).contains(&state.active_keys),
        None => (1..deliveries).contains(&info.num_ack_pending),
    };
    stream.retention != RetentionPolicy::WorkQueue && has_gaps
}

fn has_fixed_start(config: &ConsumerConfig) -> bool {
    matches!(config.deliver_policy, DeliverPolicy::All | DeliverPolicy::ByStartSequence | DeliverPolicy::ByStartTime)
}

/// The configuration of a consumer on the target, until the commit.
pub(crate) fn staged(config: &ConsumerConfig, stream: &StreamConfig, target: &Facts) -> ConsumerConfig {
    let mut config = ConsumerConfig { pause_until: target.pauses().then_some(HELD_UNTIL.into()), ..config.clone() };
    config.metadata.retain(|key, _| !key.starts_with("_nats."));
    let needs_all_replicas = stream.retention != RetentionPolicy::Limits && config.num_replicas != stream.num_replicas;
    if config.num_replicas > stream.num_replicas || needs_all_replicas {
        config.num_replicas = 0;
    }
    config
}

/// The first sequence that a consumer must receive on the target, in a stream that ends at `last_seq`.
///
/// Servers do not say which messages are pending. So all from the ack floor on are delivered again if any is, or if a key
/// is active.
pub(crate) fn resume_seq(info: &ConsumerInfo, last_seq: u64) -> u64 {
    switches::finished_seq(info).min(last_seq).saturating_add(1)
}

/// Where a consumer continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    /// The first sequence that it must receive.
    pub(crate) seq: u64,
    /// Whether a new consumer with its configuration receives exactly the right messages.
    pub(crate) is_fresh: bool,
}

/// Whether a consumer still has to finish its first delivery.
pub(crate) fn has_finished_nothing(info: &ConsumerInfo) -> bool {
    info.ack_floor.consumer_seq == 0 && (info.delivered.consumer_seq == 0 || info.num_ack_pending > 0)
}

/// Whether the time at which a consumer was created says where it has started. After a restore or a migration it does not.
pub(crate) fn has_comparable_times(saved: &SavedStream, stream: &StreamInfo) -> bool {
    !saved.is_returning && (stream.config.mirror.is_some() || stream.state.first_ts >= stream.created)
}

/// Where a consumer has started, according to the time of its creation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartByTime {
    /// If the clocks differ as much as they may.
    pub(crate) earliest: u64,
    /// If they are equal.
    pub(crate) likely: u64,
}

/// The most different messages that a consumer has delivered.
pub(crate) fn delivered_max(info: &ConsumerInfo) -> u64 {
    info.delivered.consumer_seq.saturating_sub(info.num_redelivered).max(info.num_ack_pending)
}

/// Where a consumer with the ack floor 0 has started, or an earlier sequence. `latest` are its messages from the last delivered
/// one backwards, as far as they are known.
///
/// A later sequence would lose a message. Counting the deliveries back never gives one, but each redelivery makes that earlier
/// than needed. The time is exact only with equal clocks, so it counts only where the numbers allow its result.
pub(crate) fn first_delivered(info: &ConsumerInfo, latest: &[u64], by_time: Option<StartByTime>) -> u64 {
    let back = |count: u64| latest.get(usize::try_from(count.checked_sub(1)?).ok()?).copied();
    let by_count = back(delivered_max(info)).unwrap_or(1);
    let Some(StartByTime { earliest, likely }) = by_time else { return by_count };
    let at_most = back(if info.num_redelivered == 0 { delivered_max(info) } else { info.num_ack_pending });
    if at_most == Some(likely) {
        likely
    } else if likely <= at_most.or(latest.last().copied()).unwrap_or(info.delivered.stream_seq) {
        likely.min(by_count.max(earliest))
    } else {
        by_count
    }
}

/// The leader of a new consumer, if it may have chosen a start before `seq` because its replica of the stream lags.
///
/// In a cluster of nats-servers, a consumer's leader finds the start in its own replica, which is filled only after a restore
/// was confirmed. The reported start shows that, except with `last_per_subject`, which chooses a message for each subject.
pub(crate) fn doubted_leader<'a>(created: &'a ConsumerInfo, seq: u64, target: &Facts) -> Option<&'a str> {
    let is_early = created.delivered.stream_seq.saturating_add(1) < seq;
    let has_many_starts = created.config.as_ref().is_some_and(|it| it.deliver_policy == DeliverPolicy::LastPerSubject);
    let group = created.cluster.as_ref().filter(|_| !target.is_nats_rs)?;
    (is_early || has_many_starts).then_some(group.leader.as_str())
}

/// How a consumer of a followed stream gets its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Placing {
    /// It exists, and starts at the right message.
    Done,
    /// It exists, and is reset to this sequence.
    Reset(u64),
    /// It is created with this configuration.
    Create(Box<ConsumerConfig>),
    /// It is created as it is, and reset to the start of this configuration. An older target refuses that, and gets this one.
    Rewind(Box<ConsumerConfig>),
}

/// Decides for a consumer with the [`staged`] configuration. `has_backlog` is whether a message from its position on matches it.
pub(crate) fn placing(
    stream: &StreamConfig,
    staged: ConsumerConfig,
    Position { seq, is_fresh }: Position,
    has_backlog: bool,
    target: &Facts,
) -> Placing {
    let is_at_start = is_fresh || (has_fixed_start(&staged) && seq <= staged.opt_start_seq.max(1));
    if keeps_config(stream, &staged, target) {
        // A work queue has removed what was acknowledged.
        let needs_no_reset = is_at_start || stream.retention == RetentionPolicy::WorkQueue;
        return if needs_no_reset { Placing::Done } else { Placing::Reset(seq) };
    }
    if is_at_start || (staged.deliver_policy == DeliverPolicy::New && !has_backlog) {
        return Placing::Create(Box::new(staged));
    }
    let place = if is_rewound(&staged, target) { Placing::Rewind } else { Placing::Create };
    let deliver_policy = DeliverPolicy::ByStartSequence;
    place(Box::new(ConsumerConfig { deliver_policy, opt_start_seq: seq, opt_start_time: None, ..staged }))
}
