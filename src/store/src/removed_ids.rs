//! [`RemovedIds`]: the IDs of messages that leave a store before its stream has read them.
//!
//! A stream does not read its whole duplicate window when it starts. Workers, limits or the start itself may remove messages first,
//! and their IDs would go with them. A removal reads its record anyway, so the store collects them.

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
    pub(crate) fn new(since: Timestamp, last_seq: u64) -> Self {
        Self { since, last_seq, ids: Vec::new() }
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

    pub(crate) fn take(&mut self) -> Vec<RemovedId> {
        std::mem::take(&mut self.ids)
    }
}
