//! [`LeftIds`]: message ids that outlive their messages.
//!
//! After a restart, a stream reads the message ids of its duplicate window from its messages. The ids of messages that have
//! left the stream meanwhile, whether purged, deleted, acknowledged or removed by a limit, are kept by the store instead.
//!
//! nats-server forgets these ids, and accepts their duplicates. Keeping them costs a small write for each sync. Only
//! purges and deletions sync that write, so a power failure may lose the latest ids of the other removals.

use clock::Timestamp;
use store::StreamStore;
use store_format::message_ids::{KeptMessageIds, MessageId};

use super::dedupe::Dedupe;

/// What the store keeps, and what it is still to be given.
#[derive(Debug, Default)]
pub(super) struct LeftIds {
    new: Vec<MessageId>,
    /// When the ids that the store keeps were aged last, or when it was given the first ones since.
    aged: Option<Timestamp>,
    /// The store has refused some: it is given all of them again, which waits for the next timer.
    has_failed: bool,
}

impl LeftIds {
    /// The ids that the store keeps, in the order of their sequences.
    pub(super) fn kept(&mut self, store: &mut dyn StreamStore, last_seq: u64, created: Timestamp) -> Vec<MessageId> {
        let KeptMessageIds { mut ids, since } = store.message_ids();
        self.aged = since;
        // Another server may have deleted the stream and created one of the same name.
        ids.retain(|id| id.seq <= last_seq && id.time >= created);
        ids.sort_unstable_by_key(|id| id.seq);
        ids
    }

    /// Takes the ids of messages that have left the stream. [`Self::keep`] is due before the removals are written.
    pub(super) fn add(&mut self, ids: impl IntoIterator<Item = MessageId>) {
        self.new.extend(ids);
    }

    /// Gives the store the new ids, before it writes the removals: the other way round, a kill in between would let duplicates
    /// in. Durable on return if `is_synced`. A failure fails nothing else.
    #[inline]
    pub(super) fn keep(&mut self, store: &mut dyn StreamStore, created: Timestamp, now: Timestamp, is_synced: bool) {
        let Self { new, aged, has_failed } = self;
        if new.is_empty() {
            return;
        }
        aged.get_or_insert(now);
        // In a cluster, another server's clock has dated the stream. Earlier ids count as those of an earlier stream.
        for id in new.iter_mut() {
            id.time = id.time.max(created);
        }
        *has_failed = *has_failed || store.append_message_ids(new, now, is_synced).is_err();
        new.clear();
    }

    /// Lets the store forget ids that no longer count, and gives it again what it has refused.
    pub(super) fn age(&mut self, store: &mut dyn StreamStore, dedupe: &Dedupe, created: Timestamp, now: Timestamp) {
        let Self { new, aged, has_failed } = self;
        if std::mem::take(has_failed) {
            *new = dedupe.left();
        }
        let has_none = dedupe.left_len() == 0;
        let is_due = aged.is_some_and(|aged| has_none || aged + dedupe.window() <= now);
        if is_due && !dedupe.is_unread() && store.age_message_ids().is_ok() {
            *aged = Some(now).filter(|_| !has_none);
            if has_none {
                let _ = store.age_message_ids();
            }
        }
        self.keep(store, created, now, false);
    }
}
