//! [`LeftIds`]: message ids that outlive their messages.
//!
//! After a restart, a stream reads the message ids of its duplicate window from its messages. The ids of messages that have
//! left the stream meanwhile, whether purged, deleted, acknowledged or removed by a limit, are kept by the store instead.
//!
//! nats-server forgets these ids, and accepts their duplicates. Keeping them costs a small write for each sync. Only
//! purges and deletions sync that write at once. After a power failure, the store finds the ids of the other removals in their records.
//! A message that interest retention has not stored has no record, so its id may be lost; no consumer has received it.

use clock::Timestamp;
use store::{RemovedId, StreamStore};
use store_format::message_ids::MessageId;

use super::dedupe::Dedupe;
use crate::header_block::Fields;

/// What the store keeps, and what it is still to be given.
#[derive(Debug, Default)]
pub(super) struct LeftIds {
    new: Vec<MessageId>,
    /// When the ids that the store keeps were aged last, or when it was given the first ones since.
    aged: Option<Timestamp>,
    /// The store has refused `new`. The next attempt waits for a timer or the maintenance.
    has_failed: bool,
}

impl LeftIds {
    /// Returns the ids of all messages that have left, in the order of their sequences. Of those that the store keeps, it leaves out
    /// the ones from before `from`.
    pub(super) fn read(
        &mut self,
        store: &mut dyn StreamStore,
        last_seq: u64,
        from: Timestamp,
    ) -> store::Result<impl Iterator<Item = MessageId> + use<>> {
        let mut kept = store.message_ids(from)?;
        self.aged = kept.since;
        self.add_removed(store);
        for MessageId { id, seq, time } in &self.new {
            kept.add(id, *seq, *time);
        }
        Ok(kept.into_ordered().take_while(move |id| id.seq <= last_seq))
    }

    /// Takes the ids of messages that have left the stream. [`Self::keep`] is due before the removals are written.
    pub(super) fn add(&mut self, ids: impl IntoIterator<Item = MessageId>) {
        self.new.extend(ids);
    }

    /// Takes the ids of messages that have left before the stream has read them.
    #[inline]
    fn add_removed(&mut self, store: &mut dyn StreamStore) {
        for RemovedId { seq, time, headers } in store.take_removed_ids(false) {
            let id = Some(Fields::read(&headers).msg_id).filter(|id| !id.is_empty());
            self.add(id.map(|id| MessageId { id: id.to_vec(), seq, time }));
        }
    }

    /// Gives the store the new ids, before it writes the removals: the other way round, a kill in between would let duplicates
    /// in. Durable on return if `is_synced`. A failure fails nothing else.
    #[inline]
    pub(super) fn keep(&mut self, store: &mut dyn StreamStore, created: Timestamp, now: Timestamp, is_synced: bool) {
        self.add_removed(store);
        let Self { new, aged, has_failed } = self;
        if new.is_empty() || *has_failed {
            return;
        }
        aged.get_or_insert(now);
        // In a cluster, another server's clock has dated the stream. Earlier ids count as those of an earlier stream.
        for id in new.iter_mut() {
            id.time = id.time.max(created);
        }
        *has_failed = store.append_message_ids(new, now, is_synced).is_err();
        if !*has_failed {
            new.clear();
        }
    }

    /// Lets the store forget ids that no longer count, and gives it again what it has refused.
    pub(super) fn age(&mut self, store: &mut dyn StreamStore, dedupe: &Dedupe, created: Timestamp, now: Timestamp) {
        let Self { new, aged, has_failed } = self;
        if std::mem::take(has_failed) {
            new.retain(|id| id.time + dedupe.window() > now);
        }
        if dedupe.unread().is_none() {
            // The window may have passed without a read.
            store.take_removed_ids(true);
            let has_none = dedupe.left_len() == 0;
            let is_due = aged.is_some_and(|aged| has_none || aged + dedupe.window() <= now);
            if is_due && store.age_message_ids().is_ok() {
                *aged = (!has_none).then_some(now);
                if has_none {
                    let _ = store.age_message_ids();
                }
            }
        }
        self.keep(store, created, now, false);
    }

    /// Notes that the store may keep ids, which [`Self::age`] removes if their window passes before they are read.
    pub(super) fn set_unread(&mut self, now: Timestamp) {
        self.aged = Some(now);
    }
}
