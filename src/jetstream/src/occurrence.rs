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
    },
    /// A mirror or source continues at an earlier position of its origin.
    WentBack {
        origin: &'a str,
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
}
