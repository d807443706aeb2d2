//! How many replicas a consumer has for clients and for the limits of its account.

use jetstream_api::{ConsumerConfig, RetentionPolicy, StreamConfig};

/// Whether clients see a consumer as having several replicas. Its state is stored on all replicas of its stream anyway.
///
/// Observed: nats-server 2.15.1 gives one replica to an ephemeral consumer, unless its stream keeps messages for consumers.
pub(crate) fn is_replicated(consumer: &ConsumerConfig, stream: &StreamConfig) -> bool {
    let by_default = consumer.is_durable() || stream.retention != RetentionPolicy::Limits;
    stream.num_replicas > 1 && (consumer.num_replicas > 1 || (consumer.num_replicas == 0 && by_default))
}
