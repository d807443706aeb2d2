//! The requests of *readers*: those that only a reading role allows. nats-server has none.
//!
//! The server that checks the permission marks such a request with a header, and the server that executes it applies the rules
//! here. A header passes routes, gateways, leafnodes, imports and relays, and servers that do not know it ignore it. It only
//! restricts, so it does not matter who has set it.

use crate::switches::Switches;
use crate::{AckPolicy, ApiError, ConsumerConfig, ErrorCode, RetentionPolicy, StreamConfig};

/// The header that marks the request of a reader. Its value has no meaning.
pub const MARK: &str = "Nats-Rs-Reader";

/// The status for a reader's pull request to a consumer that it may not use.
pub const PULL_REFUSAL: &str = "403 A reading role does not allow pulling from this consumer";

/// Checks that a reader may create, change, pull from or delete a consumer with this configuration.
///
/// # Errors
/// The consumer is durable, or would write dead letters into another stream.
pub fn check_consumer(config: &ConsumerConfig) -> Result<(), ApiError> {
    // A worker's consumer can be durable in all but name. Ordered consumers, which may last too, acknowledge nothing.
    if config.is_durable() || (config.is_lasting() && config.ack_policy != AckPolicy::None) {
        return Err(ErrorCode::ReaderDenied.because("creating, changing or deleting a durable consumer"));
    }
    if Switches::of(config).is_ok_and(|switches| switches.dead_letter.is_some()) {
        return Err(ErrorCode::ReaderDenied.because("a consumer with dead letters"));
    }
    Ok(())
}

/// Checks the configuration that a reader requests for a consumer of `stream`.
///
/// # Errors
/// As [`check_consumer`], or the consumer would decide which messages a stream keeps.
pub fn check_requested_consumer(config: &ConsumerConfig, stream: &StreamConfig) -> Result<(), ApiError> {
    check_consumer(config)?;
    // It would remove the messages, or take the place of the worker's consumer.
    if stream.retention == RetentionPolicy::WorkQueue {
        return Err(ErrorCode::ReaderDenied.because("a consumer of a work queue"));
    }
    // It would keep all messages in the stream long after the reader has left.
    if stream.retention == RetentionPolicy::Interest && config.is_lasting() {
        return Err(ErrorCode::ReaderDenied.because("an inactive_threshold above five minutes on an interest stream"));
    }
    Ok(())
}
