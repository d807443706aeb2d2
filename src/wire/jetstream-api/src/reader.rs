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
    if config.is_durable() {
        return Err(ErrorCode::ReaderDenied.because("creating, changing or deleting a durable consumer"));
    }
    if Switches::of(config).is_ok_and(|switches| switches.dead_letter.is_some()) {
        return Err(ErrorCode::ReaderDenied.because("a consumer with dead letters"));
    }
    Ok(())
}

/// Checks the configuration that a reader requests for a consumer of `stream`. `is_stored` says whether a stream of the account
/// stores a subject.
///
/// # Errors
/// As [`check_consumer`], or the consumer would add messages to a stream, or remove them from a work queue.
pub fn check_requested_consumer(
    config: &ConsumerConfig,
    stream: &StreamConfig,
    is_stored: impl FnOnce(&str) -> bool,
) -> Result<(), ApiError> {
    check_consumer(config)?;
    if !config.is_pull() && is_stored(&config.deliver_subject) {
        return Err(ErrorCode::ReaderDenied.because("a deliver subject that a stream stores"));
    }
    // All other consumers of a work queue need explicit acknowledgements, which a reader cannot send.
    let may_acknowledge = config.direct || config.sourcing || config.ack_policy == AckPolicy::FlowControl;
    if stream.retention == RetentionPolicy::WorkQueue && may_acknowledge {
        return Err(ErrorCode::ReaderDenied.because("a consumer that removes the messages of a work queue"));
    }
    Ok(())
}
