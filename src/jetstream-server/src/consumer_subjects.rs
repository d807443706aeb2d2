//! The subjects of acknowledgements and of answers to flow control.

use jetstream_api::api_subjects::{ACK_PREFIX, FLOW_CONTROL_PREFIX};
use jetstream_api::short_hash;

/// The subjects on which other servers reach the consumers of a stream.
pub(super) fn consumer_subjects(domain: Option<&str>, account: &str, stream: &str) -> [String; 4] {
    let route = route_of(domain, account);
    [
        format!("{ACK_PREFIX}{stream}.>"),
        format!("{FLOW_CONTROL_PREFIX}{stream}.>"),
        format!("{ACK_PREFIX}{route}{stream}.>"),
        format!("{FLOW_CONTROL_PREFIX}{route}{stream}.>"),
    ]
}

/// What acknowledgements in the long form have before the stream.
///
/// Observed: nats-server 2.15.1 writes `_` where there is no domain.
pub(super) fn route_of(domain: Option<&str>, account: &str) -> String {
    format!("{}.{}.", domain.unwrap_or("_"), short_hash(account))
}
