//! [`ConsumerConfig`]: how a consumer is set up.
//!
//! Field names, order and defaults are those of the JSON. What is valid is decided in [`crate::consumer_check`].

use std::collections::BTreeMap;

use clock::Timestamp;
use go_json::time::{WrittenTime, ZERO_TIME, optional_time};
use go_json::{Nanos, omit_empty};
use serde::{Deserialize, Serialize};

use crate::stream_config::RetentionPolicy;
use crate::words::{cannot_unmarshal, words};

words! {
    /// Where a consumer starts.
    DeliverPolicy, cannot_unmarshal, also "undefined", {
        /// At the first message.
        All = "all",
        /// At the last message.
        Last = "last",
        /// At the next message.
        New = "new",
        /// At a sequence.
        ByStartSequence = "by_start_sequence",
        /// At a time.
        ByStartTime = "by_start_time",
        /// At the last message of every subject.
        LastPerSubject = "last_per_subject",
    }
}

words! {
    /// What has to be acknowledged.
    AckPolicy, cannot_unmarshal, {
        /// Nothing.
        None = "none",
        /// One message for all up to it.
        All = "all",
        /// Every message.
        Explicit = "explicit",
        /// Nothing; answers to flow control acknowledge all up to a sequence.
        FlowControl = "flow_control",
    }
}

words! {
    /// How fast messages are sent.
    ReplayPolicy, cannot_unmarshal, {
        /// As fast as possible.
        Instant = "instant",
        /// With the pauses with which they were stored.
        Original = "original",
    }
}

words! {
    /// Which pull request is served first.
    PriorityPolicy, |raw| format!("unknown priority policy: {raw}"), {
        /// The oldest.
        None = "none",
        /// Those whose thresholds are exceeded.
        Overflow = "overflow",
        /// Those of one client.
        PinnedClient = "pinned_client",
        /// Those with the lowest number.
        Prioritized = "prioritized",
    }
}

/// The configuration of a consumer.
///
/// Source: NATS documentation, "Consumers", configuration.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsumerConfig {
    pub durable_name: String,
    /// The name; equal to `durable_name` if both are given.
    pub name: String,
    pub description: String,
    #[always]
    pub deliver_policy: DeliverPolicy,
    /// The sequence to start at.
    pub opt_start_seq: u64,
    /// The time to start at.
    #[serde(with = "optional_time")]
    pub opt_start_time: Option<WrittenTime>,
    /// What has to be acknowledged.
    #[always]
    pub ack_policy: AckPolicy,
    /// How long an acknowledgement may take.
    pub ack_wait: Nanos,
    /// How often a message is sent; -1 is unlimited.
    pub max_deliver: i64,
    /// How long each further acknowledgement may take.
    pub backoff: Vec<Nanos>,
    pub filter_subject: String,
    /// Which messages are sent, if several filters are needed.
    pub filter_subjects: Vec<String>,
    /// How fast messages are sent.
    #[always]
    pub replay_policy: ReplayPolicy,
    /// The most bits per second; 0 is unlimited.
    pub rate_limit_bps: u64,
    /// The share of acknowledgements that are reported, such as `50%`.
    pub sample_freq: String,
    /// The most pull requests that wait.
    pub max_waiting: i64,
    /// The most unacknowledged deliveries; -1 is unlimited.
    pub max_ack_pending: i64,
    /// Whether deliveries stop until the receiver answers.
    pub flow_control: bool,
    /// Whether payloads stay behind.
    pub headers_only: bool,
    /// The most messages of a pull request.
    pub max_batch: i64,
    /// How long a pull request may wait.
    pub max_expires: Nanos,
    /// The most bytes of a pull request.
    pub max_bytes: i64,
    /// Where a push consumer sends; empty makes a pull consumer.
    pub deliver_subject: String,
    /// The queue group of the receivers.
    pub deliver_group: String,
    /// After which silence a push consumer says that it lives.
    pub idle_heartbeat: Nanos,
    /// How long the consumer may be unused.
    pub inactive_threshold: Nanos,
    /// How many copies there are; 0 takes over the stream's.
    #[always]
    pub num_replicas: i64,
    /// Whether its state is kept in memory whatever the stream does.
    pub mem_storage: bool,
    /// Whether it feeds a mirror or a source and has no state of its own.
    pub direct: bool,
    /// Whether it is a durable that feeds a mirror or a source.
    pub sourcing: bool,
    /// What users and the server note about the consumer.
    pub metadata: BTreeMap<String, String>,
    /// Until when nothing is sent.
    #[serde(with = "optional_time")]
    pub pause_until: Option<WrittenTime>,
    /// The groups that pull requests name.
    pub priority_groups: Vec<String>,
    /// Which pull request is served first.
    pub priority_policy: PriorityPolicy,
    /// How long a pinned client may be silent.
    pub priority_timeout: Nanos,
}

impl ConsumerConfig {
    /// Whether the consumer outlives its clients.
    pub fn is_durable(&self) -> bool {
        !self.durable_name.is_empty()
    }

    /// Whether applications expect it to exist after a failure. The official clients create ordered consumers again by
    /// themselves, and let them be inactive for up to five minutes.
    pub fn is_lasting(&self) -> bool {
        self.is_durable() || self.inactive_threshold > Nanos::from(std::time::Duration::from_mins(5))
    }

    /// Whether clients see it as having several replicas, if its stream has several. Its state is stored on all of them anyway.
    ///
    /// Observed: nats-server 2.15.1 gives one replica to an ephemeral consumer, unless its stream keeps messages for consumers.
    pub fn wants_replicas(&self, retention: RetentionPolicy) -> bool {
        let by_default = self.is_durable() || retention != RetentionPolicy::Limits;
        self.num_replicas > 1 || (self.num_replicas == 0 && by_default)
    }

    /// Whether it reports the messages that its filters have skipped as delivered, if its stream has several replicas.
    ///
    /// Observed: nats-server 2.15.1 does so only for replicated consumers. Mirrors and sources start after `delivered`, so they get
    /// the stored position.
    pub fn counts_skipped(&self, retention: RetentionPolicy) -> bool {
        !self.filters().is_empty() && !self.sourcing && self.wants_replicas(retention)
    }

    /// Whether clients ask for messages, as against being sent them.
    pub fn is_pull(&self) -> bool {
        self.deliver_subject.is_empty()
    }

    /// The filters, in whichever field they are; none stands for all subjects.
    pub fn filters(&self) -> &[String] {
        match self.filter_subject.as_str() {
            "" => &self.filter_subjects,
            _ => std::slice::from_ref(&self.filter_subject),
        }
    }

    /// Until when the consumer is paused; a zero time is no pause.
    pub fn paused_until(&self) -> Option<Timestamp> {
        self.pause_until.map(WrittenTime::instant).filter(|until| *until != ZERO_TIME)
    }

    /// The share of acknowledgements that are reported, in percent; 0 if none or if the text can't be understood.
    pub fn sample_percent(&self) -> u64 {
        let text = self.sample_freq.strip_suffix('%').unwrap_or(&self.sample_freq);
        text.parse().unwrap_or(0)
    }

    /// How often a message is sent, if that is limited.
    pub fn deliver_max(&self) -> Option<u64> {
        u64::try_from(self.max_deliver).ok().filter(|max| *max > 0)
    }

    /// How many deliveries may be unacknowledged, if that is limited.
    pub fn ack_pending_max(&self) -> Option<usize> {
        usize::try_from(self.max_ack_pending).ok().filter(|max| *max > 0)
    }
}
