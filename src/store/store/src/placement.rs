//! [`Placement`] and [`Reprieve`]: what a stream has decided about the place and the time of its messages.

use std::time::Duration;

use clock::Timestamp;

/// How a stream stores a message.
#[derive(Clone, Copy, Debug)]
pub struct Placement {
    /// The sequence in a mirror, which must be the next one.
    pub seq: Option<u64>,
    pub time: Timestamp,
    /// Whether earlier messages may expire by that time, so that it can become the time of a log.
    pub is_time_trusted: bool,
    /// Whether the stream has checked the limits. Only it knows what the messages in flight will replace.
    pub is_admitted: bool,
}

/// Messages that were stamped by a clock that was behind, and are younger than their times say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reprieve {
    /// When the first of them expires by its time.
    pub first_due: Timestamp,
    /// The same for the last.
    pub last_due: Timestamp,
    /// How much younger they may be.
    pub delay: Duration,
}
