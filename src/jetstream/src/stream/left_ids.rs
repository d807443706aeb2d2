//! [`LeftIds`]: message ids that outlive their messages.
//!
//! After a restart, a stream reads the message ids of its duplicate window from its messages. The ids of messages that have
//! left the stream meanwhile, whether purged, deleted, acknowledged or removed by a limit, are kept by the store instead.

use clock::Timestamp;
use jetstream_api::StorageType;
use store_format::message_ids::{KeptMessageIds, MessageId};

use super::Stream;

/// What the store keeps, and what it is still to be given.
#[derive(Debug, Default)]
pub(super) struct LeftIds {
    new: Vec<MessageId>,
    /// When the ids that the store keeps were aged last, or when it was given the first ones since.
    aged: Option<Timestamp>,
    /// The store has refused some: it is given all of them again, which waits for the next timer.
    has_failed: bool,
}

impl Stream {
    /// Whether ids outlive their messages: a mirror checks none, memory keeps nothing, and a log has all of them anyway.
    fn keeps_ids(&self) -> bool {
        !self.rounds.are_held()
            && self.config.storage == StorageType::File
            && self.config.mirror.is_none()
            && self.dedupe.len() > 0
    }

    /// Has the store report messages that leave the stream, if consumers or message ids need that.
    pub(super) fn follow_removals(&mut self) {
        let has_schedules = self.config.allow_msg_schedules;
        self.store.set_reports_removed(self.consumers.len() > 0 || self.keeps_ids() || has_schedules);
    }

    /// Takes note of a message that has left the stream.
    pub(super) fn record_left(&mut self, seq: u64) {
        self.publishing.schedules.remove_seq(seq);
        if self.keeps_ids() {
            self.left_ids.new.extend(self.dedupe.leave(seq));
        }
    }

    /// Takes note that all messages below a sequence leave the stream.
    pub(super) fn record_left_below(&mut self, seq: u64) {
        if self.keeps_ids() {
            self.left_ids.new.extend(self.dedupe.leave_below(seq));
        }
    }

    /// The ids that the store keeps, in the order of their sequences.
    pub(super) fn kept_ids(&mut self) -> Vec<MessageId> {
        let KeptMessageIds { mut ids, since } = self.store.message_ids();
        self.left_ids.aged = since;
        // Another server may have deleted the stream and created one of the same name.
        ids.retain(|id| id.seq <= self.last.seq && id.time >= self.created);
        ids.sort_unstable_by_key(|id| id.seq);
        ids
    }

    /// Gives the store the new ids, before it writes the removals; durable on return if `is_synced`. A failure fails nothing else.
    pub(super) fn keep_left_ids(&mut self, now: Timestamp, is_synced: bool) {
        let LeftIds { new, aged, has_failed } = &mut self.left_ids;
        if new.is_empty() {
            return;
        }
        aged.get_or_insert(now);
        // In a cluster, another server's clock has dated the stream. Earlier ids count as those of an earlier stream.
        new.iter_mut().for_each(|id| id.time = id.time.max(self.created));
        *has_failed = *has_failed || self.store.append_message_ids(new, now, is_synced).is_err();
        new.clear();
    }

    /// Lets the store forget ids that no longer count, and gives it again what it has refused.
    pub(super) fn age_left_ids(&mut self, now: Timestamp) {
        let LeftIds { new, aged, has_failed } = &mut self.left_ids;
        if std::mem::take(has_failed) {
            *new = self.dedupe.left();
        }
        let has_none = self.dedupe.left_len() == 0;
        let is_due = aged.is_some_and(|aged| has_none || aged + self.dedupe.window() <= now);
        if is_due && !self.dedupe.is_unread() && self.store.age_message_ids().is_ok() {
            *aged = Some(now).filter(|_| !has_none);
            if has_none {
                let _ = self.store.age_message_ids();
            }
        }
        self.keep_left_ids(now, false);
    }
}
