//! Delete markers: what stands on a subject for a while after its last message expired.
//!
//! A marker takes the place of the message: that one can be read until the marker is durable, so that nobody who looks in
//! between takes the subject for one that never was.
//!
//! Source: ADR-43, subject delete markers.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_api::headers::{self, MarkerReason, Rollup};
use store::{Filter, StoredMessage, StreamStore, header_value};

use super::Stream;
use super::admission::stored_bytes;
use super::header_block;
use super::in_flight::InFlight;
use crate::environment::StreamContext;

/// Where buckets say what happened to a key.
const BUCKET_OPERATION: &str = "KV-Operation";

/// The latest delete markers that were put.
#[derive(Debug, Default)]
pub(super) struct Markers {
    last_seq: u64,
    /// When that was; `None` once everything that had expired by then is gone.
    put_at: Option<Timestamp>,
}

/// What expires on one subject.
#[derive(Debug, Default)]
struct Expiring {
    msgs: u64,
    bytes: u64,
    /// Whether the last of it is a marker, which gets none of its own.
    ends_with_marker: bool,
}

impl Markers {
    /// Whether messages that have expired wait for their markers to become durable.
    pub(super) fn are_awaited(&self, durable_seq: u64, in_flight: &InFlight) -> bool {
        self.last_seq > durable_seq && !in_flight.is_empty()
    }
}

/// What expires by `now`, by subject.
fn expiring(
    store: &mut dyn StreamStore,
    loaded: &mut StoredMessage,
    now: Timestamp,
) -> Result<BTreeMap<Vec<u8>, Expiring>, store::Error> {
    let mut subjects = BTreeMap::<Vec<u8>, Expiring>::new();
    for seq in store.expired(now)? {
        if !store.load_seq_into(seq, loaded)? {
            continue;
        }
        let expiring = subjects.entry(loaded.subject.clone()).or_default();
        expiring.msgs += 1;
        expiring.bytes += stored_bytes(&loaded.subject, &loaded.headers, &loaded.payload);
        expiring.ends_with_marker = is_marker(&loaded.headers);
    }
    Ok(subjects)
}

impl Stream {
    /// Lets messages expire. The last one of a subject is replaced by a marker, where subjects get them.
    pub(super) fn expire_messages(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        if self.publishing.markers.are_awaited(self.durable_seq, &self.in_flight) {
            return Ok(());
        }
        if let Some(put_at) = self.publishing.markers.put_at.take() {
            // Whatever had expired by then has its marker, or needs none.
            self.store.expire(put_at)?;
        }
        let now = self.rounds.expiry_time(context.now);
        if self.config.subject_delete_marker_ttl.is_zero() || !self.put_markers(now, context)? || self.rounds.are_held()
        {
            self.store.expire(now)?;
        }
        self.handle_removed(context);
        Ok(())
    }

    /// Puts markers on subjects that are about to lose their last message; whether there were any. A full disk takes none:
    /// messages go without them then.
    fn put_markers(&mut self, now: Timestamp, context: &mut StreamContext<'_>) -> Result<bool, store::Error> {
        if self.store.obstacle().is_some() {
            return Ok(false);
        }
        let before = self.last.seq;
        for (subject, expiring) in expiring(self.store.as_mut(), &mut self.loaded, now)? {
            let is_left =
                self.store.subject_totals(&Filter::new(&subject)).iter().any(|(_, msgs)| *msgs > expiring.msgs);
            if !expiring.ends_with_marker && !is_left && self.in_flight.count_on(&subject) == 0 {
                // Without room, the messages go without a marker: expiry is how a full account gets room again.
                let _ = self.publish_internal((&subject, &marker_headers(&self.config), b""), expiring.bytes, context);
            }
        }
        let has_put = self.last.seq > before;
        // A store that holds rounds together removes the messages with their markers.
        if has_put && !self.rounds.are_held() {
            self.publishing.markers = Markers { last_seq: self.last.seq, put_at: Some(now) };
        }
        Ok(has_put)
    }
}

/// The header block of a marker.
fn marker_headers(config: &StreamConfig) -> Vec<u8> {
    let ttl = clock::format_duration(config.subject_delete_marker_ttl.to_duration());
    let mut block = Vec::new();
    header_block::add(&mut block, headers::MARKER_REASON, MarkerReason::MaxAge.as_str().as_bytes());
    header_block::add(&mut block, headers::TTL, ttl.as_bytes());
    header_block::add(&mut block, headers::ROLLUP, Rollup::Subject.as_str().as_bytes());
    block
}

/// Whether a message stands for the end of others: a marker, or what a bucket leaves of a purged key.
fn is_marker(block: &[u8]) -> bool {
    header_value(block, headers::MARKER_REASON).is_some_and(|reason| !reason.is_empty())
        || header_value(block, BUCKET_OPERATION) == Some(b"PURGE")
}
