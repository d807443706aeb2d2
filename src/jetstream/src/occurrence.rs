//! [`Occurrence`]: what a stream rejects, drops or repeats. Its server counts these for `/metrics` and `doctor`.

use jetstream_api::ApiError;

/// The argument of [`Environment::record`](crate::Environment::record). The system account sees the latest of each kind, so
/// none has a subject or a payload.
#[derive(Debug, Clone, Copy)]
pub enum Occurrence<'a> {
    /// A published message is not stored.
    Rejected(&'a ApiError),
    /// A published message has the ID of the one with this sequence.
    Duplicate {
        seq: u64,
        content: Content,
    },
    /// A stream with `no_ack` receives a message with a reply subject. A service may respond instead.
    Unacknowledged {
        subject: &'a [u8],
        reply: &'a [u8],
    },
    /// A mirror or source continues at an earlier position of its origin.
    WentBack {
        origin: &'a str,
    },
    /// The origin of a mirror or source has removed messages before they were copied.
    Overtaken {
        origin: &'a str,
        skipped: u64,
    },
    /// A pull request names a consumer that does not exist.
    NoConsumer {
        consumer: &'a str,
    },
    /// A pull request does not fit its consumer, which responds with this status.
    PullRefused {
        consumer: &'a str,
        status: &'a str,
    },
    /// A pull request finds no room among those that wait.
    TooManyPulls {
        consumer: &'a str,
    },
    /// Once more, the next message is larger than the `max_bytes` of a whole pull request.
    PullTooSmall {
        consumer: &'a str,
        message_bytes: i64,
        max_bytes: i64,
    },
    Redelivered {
        consumer: &'a str,
        seq: u64,
    },
    /// A message has had `max_deliver` deliveries.
    Exhausted {
        consumer: &'a str,
        seq: u64,
    },
    /// A client has terminated a message that was not acknowledged yet.
    Terminated {
        consumer: &'a str,
        seq: u64,
    },
}

/// How the subject and payload of a duplicate compare with those of the stored message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Content {
    Same,
    Different,
    /// They were not compared, for example because the stored message is gone.
    #[default]
    Unknown,
}
