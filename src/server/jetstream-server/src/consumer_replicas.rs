//! How many replicas a consumer has for clients and for the limits of its account.

use jetstream_api::{ConsumerConfig, StreamConfig};

/// Whether clients see a consumer as having several replicas.
pub(crate) fn is_replicated(consumer: &ConsumerConfig, stream: &StreamConfig) -> bool {
    stream.num_replicas > 1 && consumer.wants_replicas(stream.retention)
}
