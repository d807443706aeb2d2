//! Which consumers move, and how each gets its position on the target.

use client::switches;
use clock::Timestamp;
use jetstream_api::{ConsumerConfig, ConsumerInfo, DeliverPolicy, RetentionPolicy, StreamConfig};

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
    config.pause_until == Some(HELD_UNTIL)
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

/// Whether the ack floor of a consumer with the policy `new` hides where it began. It can before the first acknowledgement.
pub(crate) fn hides_start(config: &ConsumerConfig, info: &ConsumerInfo) -> bool {
    config.deliver_policy == DeliverPolicy::New
        && !switches::is_ordered(info)
        && info.ack_floor.stream_seq == 0
        && info.num_ack_pending > 0
        && info.delivered.stream_seq > info.delivered.consumer_seq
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
    let mut config = ConsumerConfig { pause_until: target.pauses().then_some(HELD_UNTIL), ..config.clone() };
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

/// Decides for a consumer with the [`staged`] configuration. `has_backlog` is whether a message from `seq` on matches it.
pub(crate) fn placing(
    stream: &StreamConfig,
    staged: ConsumerConfig,
    info: &ConsumerInfo,
    (seq, has_backlog): (u64, bool),
    target: &Facts,
) -> Placing {
    let is_at_start = seq <= staged.opt_start_seq.max(1);
    if keeps_config(stream, &staged, target) {
        // A work queue has removed what was acknowledged.
        let needs_no_reset = is_at_start || stream.retention == RetentionPolicy::WorkQueue;
        return if needs_no_reset { Placing::Done } else { Placing::Reset(seq) };
    }
    let is_new = staged.deliver_policy == DeliverPolicy::New;
    let (deliver_policy, opt_start_seq, opt_start_time) = match info.created {
        _ if (is_new && !has_backlog) || (is_at_start && has_fixed_start(&staged)) => {
            return Placing::Create(Box::new(staged));
        }
        Some(created) if hides_start(&staged, info) => {
            (DeliverPolicy::ByStartTime, 0, Some(Timestamp::from_nanos(created.nanos().saturating_sub(CLOCK_SKEW_NS))))
        }
        _ => (DeliverPolicy::ByStartSequence, seq, None),
    };
    let place = if opt_start_seq > 0 && is_rewound(&staged, target) { Placing::Rewind } else { Placing::Create };
    place(Box::new(ConsumerConfig { deliver_policy, opt_start_seq, opt_start_time, ..staged }))
}

/// The time of a consumer and those of its messages may come from different servers.
const CLOCK_SKEW_NS: i64 = 5_000_000_000;
