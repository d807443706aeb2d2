//! [`Settings`]: a consumer's configuration in the form in which it is used.

use std::time::Duration;

use jetstream_api::switches::Switches;
use jetstream_api::{AckPolicy, ConsumerConfig, INACTIVE_THRESHOLD_DEFAULT, PriorityPolicy, ReplayPolicy};
use store::{ConsumerStoreConfig, Durability, Filter};

use crate::unstored;

/// Bursts of acknowledgements that are overdue are handled in one go: a check comes this much later than it could.
pub(super) const CHECK_DELAY: Duration = Duration::from_millis(1);

/// What follows from the configuration alone.
#[derive(Debug)]
pub(super) struct Settings {
    pub(super) filters: Vec<Filter>,
    pub(super) ack_policy: store::AckPolicy,
    /// How long an acknowledgement may take; zero is for ever.
    pub(super) ack_wait: Duration,
    /// How long it may take after the first, second, ... delivery; the last goes for all others.
    pub(super) backoff: Vec<Duration>,
    has_nak_backoff: bool,
    pub(super) deliver_max: Option<u64>,
    pub(super) ack_pending_max: Option<usize>,
    pub(super) sample_percent: u64,
    /// How long the consumer may be unused.
    pub(super) inactive_after: Option<Duration>,
    pub(super) is_pull: bool,
    /// Whether streams must ignore what it pushes.
    pub(super) is_unstored: bool,
    pub(super) is_headers_only: bool,
    pub(super) replays_original: bool,
    pub(super) has_flow_control: bool,
    pub(super) priority: PriorityPolicy,
}

impl Settings {
    pub(super) fn new(config: &ConsumerConfig) -> Self {
        Self {
            filters: config.filters().iter().map(|filter| Filter::new(filter.as_bytes())).collect(),
            ack_policy: store_ack_policy(config.ack_policy),
            ack_wait: config.ack_wait.to_duration(),
            backoff: config.backoff.iter().map(|wait| wait.to_duration()).collect(),
            has_nak_backoff: Switches::of(config).is_ok_and(|switches| switches.nak_backoff),
            deliver_max: config.deliver_max(),
            ack_pending_max: match config.ack_policy {
                AckPolicy::None => None,
                AckPolicy::All | AckPolicy::Explicit | AckPolicy::FlowControl => config.ack_pending_max(),
            },
            sample_percent: config.sample_percent(),
            inactive_after: config
                .inactive_threshold
                .positive()
                .or((!config.is_durable()).then_some(INACTIVE_THRESHOLD_DEFAULT)),
            is_pull: config.is_pull(),
            is_unstored: config.metadata.contains_key(unstored::CONSUMER_KEY),
            is_headers_only: config.headers_only,
            replays_original: config.replay_policy == ReplayPolicy::Original,
            has_flow_control: config.flow_control,
            priority: config.priority_policy,
        }
    }

    /// Whether a subject passes the filters.
    pub(super) fn matches(&self, subject: &[u8]) -> bool {
        self.filters.is_empty() || self.filters.iter().any(|filter| filter.matches(subject))
    }

    /// How long an acknowledgement may take of a message that was redelivered so many times.
    pub(super) fn wait_after(&self, redelivered: u64) -> Duration {
        let index = usize::try_from(redelivered).unwrap_or(usize::MAX);
        self.backoff.get(index).or(self.backoff.last()).copied().unwrap_or(self.ack_wait)
    }

    /// The delay of a NAK that names none, for a message that was redelivered so many times.
    pub(super) fn nak_delay_after(&self, redelivered: u64) -> Option<Duration> {
        if !self.has_nak_backoff || self.backoff.is_empty() {
            return None;
        }
        // No delivery follows the last one. The message would only take a place of `max_ack_pending`.
        if self.deliver_max.is_some_and(|max| redelivered.saturating_add(1) >= max) {
            return None;
        }
        Some(self.wait_after(redelivered)).filter(|delay| !delay.is_zero())
    }

    pub(super) fn expects_acks(&self) -> bool {
        self.ack_policy != store::AckPolicy::None
    }
}

fn store_ack_policy(policy: AckPolicy) -> store::AckPolicy {
    match policy {
        AckPolicy::None => store::AckPolicy::None,
        AckPolicy::All => store::AckPolicy::All,
        AckPolicy::Explicit => store::AckPolicy::Explicit,
        AckPolicy::FlowControl => store::AckPolicy::FlowControl,
    }
}

/// What the store of a consumer has to know of its configuration.
pub fn consumer_store_config(config: &ConsumerConfig, durability: Durability) -> ConsumerStoreConfig {
    ConsumerStoreConfig {
        ack_policy: store_ack_policy(config.ack_policy),
        max_deliver: config.deliver_max(),
        durability,
    }
}
