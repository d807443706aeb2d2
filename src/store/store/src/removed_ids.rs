//! [`RemovedIds`]: the IDs of messages that leave a store before its stream has read them.
//!
//! A stream does not read its whole duplicate window when it starts. Workers, limits or the start itself may remove messages first,
//! and their IDs would go with them. A removal reads its record anyway, so the store collects them.
//!
//! After a crash, it also collects the IDs of the dead records that it reads. A power cut may have kept their removal, and lost the
//! end of the file of IDs.

use clock::Timestamp;
use store_format::record::Record;
use store_scan::block_scan::Edge;

use crate::message::header_value;

/// A message that had an ID. Only the stream decides how the header is read.
#[derive(Debug)]
pub struct RemovedId {
    pub seq: u64,
    pub time: Timestamp,
    pub headers: Vec<u8>,
}

#[derive(Debug)]
pub(crate) struct RemovedIds {
    /// The beginning of the window when the store was opened.
    since: Timestamp,
    /// The stream knows the IDs of later messages.
    last_seq: u64,
    ids: Vec<RemovedId>,
}

impl RemovedIds {
    pub(crate) fn new(since: Timestamp) -> Self {
        Self { since, last_seq: u64::MAX, ids: Vec::new() }
    }

    /// Whether the ID of a message may count, in a block that ends with `last`. An erased record has no time.
    pub(crate) fn may_count(&self, seq: u64, last: Edge) -> bool {
        seq <= self.last_seq && (last.time >= self.since || last.time == Timestamp::EPOCH)
    }

    pub(crate) fn id_of(record: &Record<'_>) -> Option<RemovedId> {
        header_value(record.headers, "Nats-Msg-Id")?;
        Some(RemovedId { seq: record.seq, time: record.timestamp, headers: record.headers.to_vec() })
    }

    pub(crate) fn add(&mut self, id: Option<RemovedId>) {
        self.ids.extend(id.filter(|id| id.time >= self.since));
    }

    /// Drops the IDs of atomic batches. A batch that was torn or rejected leaves dead records too, and its publisher will repeat it.
    pub(crate) fn drop_batches(&mut self) {
        self.ids.retain(|id| header_value(&id.headers, "Nats-Batch-Id").is_none());
    }

    /// Leaves the messages after this sequence to the stream.
    pub(crate) fn end_at(&mut self, last_seq: u64) {
        self.last_seq = last_seq;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    pub(crate) fn take(&mut self) -> Vec<RemovedId> {
        std::mem::take(&mut self.ids)
    }
}
