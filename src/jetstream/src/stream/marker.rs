//! Delete markers: what stands on a subject for a while after its last message expired.
//!
//! A marker takes the place of the message: that one can be read until the marker is durable, so that nobody who looks in
//! between takes the subject for one that never was.
//!
//! Source: ADR-43, subject delete markers.

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_api::headers::{self, MarkerReason, Rollup};
use store::header_value;

use super::in_flight::InFlight;
use crate::header_block;

/// Where buckets say what happened to a key.
const BUCKET_OPERATION: &str = "KV-Operation";

/// The latest delete markers that were put.
#[derive(Debug, Default)]
pub(super) struct Markers {
    last_seq: u64,
    /// When that was; `None` once everything that had expired by then is gone.
    put_at: Option<Timestamp>,
}

impl Markers {
    /// Whether messages that have expired wait for their markers to become durable.
    pub(super) fn are_awaited(&self, durable_seq: u64, in_flight: &InFlight) -> bool {
        self.last_seq > durable_seq && !in_flight.is_empty()
    }

    /// Notes that the markers up to `last_seq` stand for what has expired by `now`.
    pub(super) fn record_put(&mut self, last_seq: u64, now: Timestamp) {
        self.last_seq = last_seq;
        self.put_at = Some(now);
    }

    /// Whether [`Self::take_put_at`] has a time.
    pub(super) fn are_put(&self) -> bool {
        self.put_at.is_some()
    }

    /// Returns, once, the time up to which expired messages have their markers.
    pub(super) fn take_put_at(&mut self) -> Option<Timestamp> {
        self.put_at.take()
    }
}

/// The header block of a marker.
pub(super) fn marker_headers(config: &StreamConfig) -> Vec<u8> {
    let ttl = clock::format_duration(config.subject_delete_marker_ttl.to_duration());
    let mut block = Vec::new();
    header_block::add(&mut block, headers::MARKER_REASON, MarkerReason::MaxAge.as_str().as_bytes());
    header_block::add(&mut block, headers::TTL, ttl.as_bytes());
    header_block::add(&mut block, headers::ROLLUP, Rollup::Subject.as_str().as_bytes());
    block
}

/// Whether a message stands for the end of others: a marker, or what a bucket leaves of a purged key.
pub(super) fn is_marker(block: &[u8]) -> bool {
    header_value(block, headers::MARKER_REASON).is_some_and(|reason| !reason.is_empty())
        || header_value(block, BUCKET_OPERATION) == Some(b"PURGE")
}

/// Whether headers are those of a marker, or of a client that deletes a key.
pub(super) fn is_deletion(block: &[u8]) -> bool {
    is_marker(block) || header_value(block, BUCKET_OPERATION) == Some(b"DEL")
}
