//! The subjects of acknowledgements and of answers to flow control.

use jetstream::ack_route;
use jetstream_api::api_subjects::{ACK_PREFIX, FLOW_CONTROL_PREFIX};

/// The subjects on which other servers reach the consumers of a stream.
pub(super) fn consumer_subjects(domain: Option<&str>, account: &str, stream: &str) -> [String; 4] {
    let route = ack_route(domain, account);
    [
        format!("{ACK_PREFIX}{stream}.>"),
        format!("{FLOW_CONTROL_PREFIX}{stream}.>"),
        format!("{ACK_PREFIX}{route}{stream}.>"),
        format!("{FLOW_CONTROL_PREFIX}{route}{stream}.>"),
    ]
}
