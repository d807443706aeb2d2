//! What a consumer counts for each of its clients. nats-server has none of this.
//!
//! These counts are no part of `CONSUMER.INFO`, which workers may request: they go only to the readers of events.

use clock::Timestamp;
use go_json::time::time_or_epoch;
use serde::{Deserialize, Serialize};
use subject::subject::tokens;

/// The counts of one client, since the consumer's leader began.
///
/// An acknowledgement does not name its sender, so it counts for the client that has received the delivery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientCounts {
    /// The pull requests that wait now.
    pub pulls: u64,
    /// Includes redeliveries.
    pub delivered: u64,
    pub acknowledged: u64,
    pub naks: u64,
    /// Reports that the work continues.
    pub in_progress: u64,
    pub terminated: u64,
    /// The last pull request or acknowledgement. For a push consumer, also the last delivery.
    #[serde(with = "time_or_epoch")]
    pub last_seen: Timestamp,
}

impl ClientCounts {
    pub fn add(&mut self, other: &Self) {
        self.pulls = self.pulls.saturating_add(other.pulls);
        self.delivered = self.delivered.saturating_add(other.delivered);
        self.acknowledged = self.acknowledged.saturating_add(other.acknowledged);
        self.naks = self.naks.saturating_add(other.naks);
        self.in_progress = self.in_progress.saturating_add(other.in_progress);
        self.terminated = self.terminated.saturating_add(other.terminated);
        self.last_seen = self.last_seen.max(other.last_seen);
    }
}

/// A token of this length is taken for the unique ID of an inbox. A NUID has 22 characters.
const ID_BYTES_MIN: usize = 20;
/// After `_INBOX`, so is a token of this length that has a digit.
const SHORT_ID_BYTES_MIN: usize = 8;
/// The part of a NUID that all those of one process share.
const NUID_PREFIX_BYTES: usize = 12;

/// Returns what an inbox has in common with the other inboxes of its client.
///
/// If that ends with a dot, the client receives all of them by one subscription. Otherwise it subscribes to each, and the other
/// connections of its process may have the same stem.
pub fn inbox_stem(inbox: &[u8]) -> &[u8] {
    let mut start = 0;
    for token in tokens(inbox) {
        let end = start + token.len();
        if token.len() >= ID_BYTES_MIN {
            return inbox.get(..=end).unwrap_or(&inbox[..start + NUID_PREFIX_BYTES]);
        }
        start = end + 1;
    }
    let mut parts = tokens(inbox);
    match (parts.next(), parts.next(), parts.next()) {
        (Some(b"_INBOX"), Some(id), Some(_)) if id.len() >= SHORT_ID_BYTES_MIN && id.iter().any(u8::is_ascii_digit) => {
            &inbox[..="_INBOX.".len() + id.len()]
        }
        _ => inbox,
    }
}

#[cfg(test)]
mod tests {
    use super::inbox_stem;

    #[test]
    fn the_inboxes_of_one_client_have_one_stem() {
        for (inbox, stem) in [
            ("_INBOX.5WXbN6Lq0pZr7cYh2KdTfa.x9Qe1LmA", "_INBOX.5WXbN6Lq0pZr7cYh2KdTfa."),
            ("_INBOX.5WXbN6Lq0pZr7cYh2KdTfa", "_INBOX.5WXbN6Lq0pZr"),
            ("replies.shop.5WXbN6Lq0pZr7cYh2KdTfa", "replies.shop.5WXbN6Lq0pZr"),
            ("_INBOX.a1b2c3d4.17", "_INBOX.a1b2c3d4."),
            ("_INBOX.shipping.17", "_INBOX.shipping.17"),
            ("workers.mail.1", "workers.mail.1"),
            ("", ""),
        ] {
            assert_eq!(inbox_stem(inbox.as_bytes()), stem.as_bytes(), "{inbox}");
        }
    }
}
