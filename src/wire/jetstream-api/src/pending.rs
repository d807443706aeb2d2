//! `CONSUMER.PENDING.<stream>.<consumer>`, which only nats-rs has: the messages that wait for their acknowledgements.

use clock::Timestamp;
use go_json::time::optional_time;
use go_json::{JsonProblem, decode_fields, omit_empty};
use serde::{Deserialize, Serialize};

use crate::Nanos;
use crate::request::Request;
use crate::response::ResponseBody;

/// Requests one page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingRequest {
    /// The stream sequence at which the page starts.
    pub first_seq: u64,
    /// The maximum number of messages; 0 leaves it to the server, which may always send fewer.
    pub limit: u64,
}

/// The response to [`PendingRequest`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingPage {
    /// The messages, by sequence.
    pub messages: Vec<PendingMessage>,
    /// The sequence at which the next page starts; 0 after the last page.
    pub next_seq: u64,
}

/// A message that was delivered and is not acknowledged.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingMessage {
    #[always]
    pub stream_seq: u64,
    /// Its subject; empty for the system account, and if it cannot be read.
    pub subject: String,
    /// When it was stored, if it can be read.
    #[serde(with = "optional_time")]
    pub time: Option<Timestamp>,
    /// How often it was delivered; 0 if that is unknown.
    pub deliveries: u64,
    /// The time until its ack wait, backoff or NAK delay ends; 0 if it waits for a client to be delivered again.
    pub due_in: Option<Nanos>,
}

impl Request for PendingRequest {
    const NAME: &'static str = "JSApiConsumerPendingRequest";
}

impl ResponseBody for PendingPage {
    const TYPE: &'static str = "io.nats.jetstream.api.v1.consumer_pending_response";

    fn decode(text: &[u8]) -> Result<Self, JsonProblem> {
        decode_fields(text, "PendingPage")
    }
}
