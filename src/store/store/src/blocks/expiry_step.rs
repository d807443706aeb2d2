//! [`ExpiryStep`]: divides an expiry of many messages into steps.
//!
//! A step is an ordinary expiry by an earlier time. So it removes what a punctual timer would have removed then, the same messages get
//! delete markers, and replicas of any release apply it alike.

use clock::Timestamp;

use super::{Backing, BlockStore, Catalog, STEP_LEN};
use crate::error::Result;

/// The size of one step. It reads about one block, unless that has fewer than `msgs_min` messages.
///
/// The maximum age and the messages' own times to live count separately. Messages that are due at the same time share a step.
#[derive(Clone, Copy, Debug)]
pub struct ExpiryStep {
    pub msgs_min: u64,
    pub msgs_max: u64,
}

impl ExpiryStep {
    /// See [`StreamStore::expiry_step_end`](crate::StreamStore::expiry_step_end).
    pub(crate) fn end<B: Backing>(self, store: &mut BlockStore<B>, now: Timestamp) -> Result<Timestamp> {
        let ends = [self.end_by_age(store, now)?, self.end_by_ttl(store, now)];
        Ok(ends.into_iter().flatten().fold(now, Timestamp::min))
    }

    fn end_by_age<B: Backing>(self, store: &mut BlockStore<B>, now: Timestamp) -> Result<Option<Timestamp>> {
        let Some(age_max) = store.config.limits.age_max else { return Ok(None) };
        let first = store.side.next_to_age(store.catalog.first(), store.config.allows_ttl);
        let Some(seq) = self.last_seq(&store.catalog, first.seq, now - age_max) else { return Ok(None) };
        let block = store.catalog.live_index(seq).map(|index| &store.catalog.blocks()[index]);
        let time = match block.filter(|block| block.first.seq == seq) {
            Some(block) => Some(block.first.time),
            None => store.reader().read_record(seq, |record| record.timestamp)?,
        };
        // In a mirror whose origin has set its clock back, times descend. An expiry by that time would remove nothing.
        Ok(time.filter(|time| *time >= first.time).map(|time| time + age_max))
    }

    /// Returns the message with which a step ends that begins at `from`. `None` if it certainly takes all that are not after `limit`.
    fn last_seq(self, catalog: &Catalog, from: u64, limit: Timestamp) -> Option<u64> {
        let mut msgs = 0;
        let mut read_len = 0;
        for block in catalog.blocks().range(catalog.block_index(from)?..).filter(|block| !block.is_empty()) {
            if block.first.time > limit {
                return None;
            }
            let in_block = block.msgs_between(from, u64::MAX);
            let left = self.msgs_max - msgs;
            // The time of a block's first message is known without a read.
            if msgs >= self.msgs_min.max(1) && (read_len >= STEP_LEN || in_block > left) {
                return Some(block.first.seq);
            }
            if in_block > left {
                return block.next_live(from.max(block.first.seq) + left);
            }
            msgs += in_block;
            read_len += block.raw_len.unwrap_or(block.bytes as usize);
        }
        None
    }

    fn end_by_ttl<B: Backing>(self, store: &BlockStore<B>, now: Timestamp) -> Option<Timestamp> {
        let mut read_len = 0;
        for (msgs, (due_at, seq)) in (1..).zip(store.side.expiries.iter().take_while(|(due_at, _)| *due_at <= now)) {
            if let Some(block) = store.catalog.live_index(seq).map(|index| &store.catalog.blocks()[index]) {
                // Only a read would show the length of this message.
                read_len += block.bytes / block.msgs().max(1);
            }
            if msgs >= self.msgs_max || (msgs >= self.msgs_min && read_len >= STEP_LEN as u64) {
                return Some(due_at);
            }
        }
        None
    }
}
