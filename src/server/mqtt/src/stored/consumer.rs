//! The consumer of a subscription. A session keeps only what varies of its configuration.

use std::time::Duration;

use jetstream_api::{AckPolicy, ConsumerConfig, ConsumerName, DeliverPolicy, Nanos};
use options::MqttOptions;
use serde::{Deserialize, Serialize};
use subject::subject::{is_valid_publish_subject, is_valid_subject};

/// A durable push consumer of new messages, with explicit acknowledgements. Its JSON is the whole configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "ConsumerConfig", into = "ConsumerConfig")]
pub(crate) struct Consumer {
    pub(crate) durable_name: String,
    pub(crate) filter_subject: String,
    pub(crate) deliver_subject: String,
    /// Empty unless the subscription is shared.
    pub(crate) deliver_group: String,
    pub(crate) max_ack_pending: i64,
    ack_wait: Nanos,
    inactive_threshold: Nanos,
    mem_storage: bool,
}

impl Consumer {
    /// A consumer with a name, a filter subject and a deliver subject.
    pub(super) fn new(names: [String; 3], group: Option<&str>, settings: &MqttOptions) -> Self {
        let [durable_name, filter_subject, deliver_subject] = names;
        let nanos = |span: Duration| Nanos::new(i64::try_from(span.as_nanos()).unwrap_or(i64::MAX));
        Self {
            durable_name,
            filter_subject,
            deliver_subject,
            deliver_group: group.unwrap_or_default().to_owned(),
            max_ack_pending: settings.ack_pending_max.into(),
            ack_wait: nanos(settings.ack_wait),
            inactive_threshold: nanos(settings.consumer_inactive_threshold.unwrap_or_default()),
            mem_storage: settings.consumers_in_memory,
        }
    }

    /// Whether a server can have written it, for a queue group and with these prefixes of filter and deliver subject.
    pub(super) fn is_valid(&self, [filter, deliver]: [&str; 2], group: Option<&str>) -> bool {
        ConsumerName::new(&self.durable_name).is_ok()
            && self.filter_subject.strip_prefix(filter).is_some_and(is_valid_subject)
            && self.deliver_subject.strip_prefix(deliver).is_some_and(is_valid_publish_subject)
            && self.deliver_group == group.unwrap_or_default()
    }
}

impl From<ConsumerConfig> for Consumer {
    fn from(config: ConsumerConfig) -> Self {
        Self {
            durable_name: config.durable_name,
            filter_subject: config.filter_subject,
            deliver_subject: config.deliver_subject,
            deliver_group: config.deliver_group,
            max_ack_pending: config.max_ack_pending,
            ack_wait: config.ack_wait,
            inactive_threshold: config.inactive_threshold,
            mem_storage: config.mem_storage,
        }
    }
}

impl From<Consumer> for ConsumerConfig {
    fn from(consumer: Consumer) -> Self {
        Self {
            durable_name: consumer.durable_name,
            filter_subject: consumer.filter_subject,
            deliver_subject: consumer.deliver_subject,
            deliver_group: consumer.deliver_group,
            max_ack_pending: consumer.max_ack_pending,
            ack_wait: consumer.ack_wait,
            inactive_threshold: consumer.inactive_threshold,
            mem_storage: consumer.mem_storage,
            deliver_policy: DeliverPolicy::New,
            ack_policy: AckPolicy::Explicit,
            ..Self::default()
        }
    }
}
