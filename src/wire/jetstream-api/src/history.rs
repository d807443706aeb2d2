//! What has happened to a consumer and its messages. nats-server has none of this.
//!
//! The leader keeps its counts in memory, so they begin again with each leader and each start. What it says about
//! unacknowledged messages comes from the stored state.

use std::time::Duration;

use clock::Timestamp;
use go_json::time::time_or_zero;
use go_json::{Nanos, omit_empty};
use serde::{Deserialize, Serialize};

/// The header with which `CONSUMER.INFO` and `CONSUMER.LIST` request the history. Other servers ignore it.
pub const HISTORY_HEADER: &str = "Nats-Rs-History";

/// The recent past of a consumer.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsumerHistory {
    /// Messages that left the stream while they waited for a delivery, unless a request has deleted or purged them.
    pub removed_unread: Tally,
    /// The last limit that has removed any of them. nats-rs 0.7.0 does not report it.
    pub removed_by: Option<RemovingLimit>,
    /// Deliveries that were not acknowledged in time.
    pub timeouts: Tally,
    /// Acknowledgements that came after the timeout of their delivery.
    pub late_acks: Tally,
    /// All acknowledgements from the first of `late_acks` on.
    pub acks: u64,
    /// The slowest of `late_acks` took at least this long.
    pub slowest_ack: Nanos,
    /// Messages that exceeded `max_deliver`, and did not become dead letters.
    pub given_up: Tally,
    /// The `max_deliver` at the last of `given_up`, if it has changed since.
    pub given_up_at: i64,
    /// Messages that clients have terminated.
    pub terminated: Tally,
    /// The last few messages that clients have acknowledged or terminated; 0 before the first termination.
    pub recently_ended: u64,
    /// The terminated ones among those.
    pub recently_terminated: u64,
    /// Dead letters whose copies were stored.
    pub dead_letters: Tally,
    /// The messages that wait for the delay of a NAK. They are only counted at `max_ack_pending`.
    pub delayed: u64,
    /// The time until the first of those is due.
    pub delayed_for: Nanos,
    /// When the counts began.
    #[serde(with = "time_or_zero")]
    pub since: Option<Timestamp>,
    /// The sequence of the unacknowledged message with the most deliveries, among the oldest ones.
    pub most_delivered_seq: u64,
    pub most_deliveries: u64,
    /// When the wait for one of these messages last began.
    #[serde(with = "time_or_zero")]
    pub last_delivery: Option<Timestamp>,
    /// The last pull request.
    #[serde(with = "time_or_zero")]
    pub last_pull: Option<Timestamp>,
    /// The shorter of the last two long pauses between pull requests.
    pub pull_interval: Nanos,
    /// When a client last reported that it still works on a message.
    #[serde(with = "time_or_zero")]
    pub last_progress: Option<Timestamp>,
    /// Since when it has had messages to deliver without a break.
    #[serde(with = "time_or_zero")]
    pub backlog_since: Option<Timestamp>,
    /// When the stream stored the next message to deliver.
    #[serde(with = "time_or_zero")]
    pub oldest_waiting: Option<Timestamp>,
    /// How many messages it had to deliver at `earlier_at`, during the same backlog.
    pub earlier_pending: u64,
    #[serde(with = "time_or_zero")]
    pub earlier_at: Option<Timestamp>,
    /// The status with which its last pull request was refused; empty if that was accepted.
    pub pull_refusal: String,
    /// Updates that have gone back to the configuration before the last one.
    pub reverts: Tally,
    /// How often a durable consumer of this name was deleted and created again.
    pub recreations: Tally,
}

impl ConsumerHistory {
    /// Whether at least one acknowledgement in 20 was late.
    pub const fn has_many_late_acks(&self) -> bool {
        self.acks <= self.late_acks.count.saturating_mul(20)
    }
}

/// A limit of a stream as it was when it removed messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemovingLimit {
    /// Its key in the configuration, such as `max_age`.
    pub setting: String,
    /// In messages, bytes or nanoseconds.
    pub value: u64,
    /// The messages that it has removed since another limit or value last did.
    pub removed: Tally,
}

/// Events of one kind since the last pause of [`Tally::PAUSE`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tally {
    pub count: u64,
    #[serde(with = "time_or_zero")]
    pub last: Option<Timestamp>,
}

impl Tally {
    /// The time without an event after which the count begins again.
    pub const PAUSE: Duration = Duration::from_hours(1);

    /// Counts an event.
    pub fn add(&mut self, now: Timestamp) {
        self.count = if self.age(now).is_some() { self.count.saturating_add(1) } else { 1 };
        self.last = Some(now);
    }

    /// Returns the time since the last event, unless that is a whole pause.
    pub fn age(&self, now: Timestamp) -> Option<Duration> {
        Some(now.since(self.last?)).filter(|age| *age < Self::PAUSE)
    }
}
