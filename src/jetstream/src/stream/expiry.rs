//! Messages that expire, and the delete markers that take their place.

use std::collections::BTreeMap;

use clock::Timestamp;
use store::{StoredMessage, StreamStore};

use super::Stream;
use super::marker::{is_marker, marker_headers};
use crate::environment::StreamContext;

impl Stream {
    /// Lets messages expire. The last one of a subject is replaced by a marker, where subjects get them.
    ///
    /// The message goes only when its marker is durable. Otherwise a reader in between, or after a crash, would find a
    /// subject that seems never to have had a message, and a watcher would miss the deletion.
    pub(super) fn expire_messages(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        let pace = self.rounds.expiry.as_ref();
        if pace.is_some_and(|pace| pace.markers.are_awaited(self.durable_seq, &self.in_flight)) {
            return Ok(());
        }
        let expired = self.remove_expired(context);
        self.handle_removed(context);
        if expired.is_err() || self.rounds.expiry.is_some() {
            self.rounds.expiry.get_or_insert_default().has_failed = expired.is_err();
        }
        let Err(error) = expired else { return Ok(()) };
        // The store reports these once, for as long as they last.
        let is_reported = self.store.lost().read_failure.is_some() || self.store.has_overdue_removals();
        if is_reported && !self.rounds.are_held() { Ok(()) } else { Err(error) }
    }

    fn remove_expired(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        // The store would refuse the removals, and their markers would come too early.
        if let Some(reason) = self.store.lost().removal_failure.clone() {
            return Err(store::Error::Overdue { reason });
        }
        if let Some(put_at) = self.rounds.expiry.as_mut().and_then(|pace| pace.markers.take_put_at()) {
            // Whatever had expired by then has its marker, or needs none.
            self.store.expire(put_at)?;
        }
        let now = self.rounds.clock.expiry_time(self.store.as_mut(), context);
        if self.store.next_deadline().is_none_or(|(due_at, _)| now < due_at) {
            return Ok(());
        }
        let consumers = self.consumer_counts().all;
        let pace = self.rounds.expiry.get_or_insert_default();
        if pace.is_paused(context.now.wall) {
            return Ok(());
        }
        let end = self.store.expiry_step_end(now, pace.next_step(&self.config, consumers, self.last.seq))?;
        let has_put = !self.config.subject_delete_marker_ttl.is_zero() && self.put_markers(end, context)?;
        // A store that holds rounds together removes the messages with their markers.
        if has_put && !self.rounds.are_held() {
            self.rounds.expiry.get_or_insert_default().markers.record_put(self.last.seq, end);
        } else {
            self.store.expire(end)?;
        }
        let pace = self.rounds.expiry.get_or_insert_default();
        if end < now {
            pace.record_step(self.last.seq);
        } else {
            pace.record_round(context.now.wall);
        }
        Ok(())
    }

    /// Puts markers on subjects that are about to lose their last message; whether there were any. A full disk takes none:
    /// messages go without them then.
    fn put_markers(&mut self, now: Timestamp, context: &mut StreamContext<'_>) -> Result<bool, store::Error> {
        if self.store.obstacle().is_some() {
            return Ok(false);
        }
        let before = self.last.seq;
        let headers = marker_headers(&self.config);
        for (subject, expiring) in expiring(self.store.as_mut(), &mut self.loaded, now)? {
            // That includes the messages in flight, which a marker would roll up.
            let is_left = self.store.occupancy(&subject).on_subject > expiring.msgs;
            if !expiring.ends_with_marker && !is_left {
                // Without room, the messages go without a marker: expiry is how a full account gets room again.
                let _ = self.publish_internal(&subject, &headers, b"", expiring.bytes, context);
            }
        }
        Ok(self.last.seq > before)
    }
}

/// What expires on one subject.
#[derive(Debug, Default)]
struct Expiring {
    last_seq: u64,
    msgs: u64,
    bytes: u64,
    /// Whether the last of it is a marker, which gets none of its own.
    ends_with_marker: bool,
}

/// What expires by `now`, by subject, in the order in which the subjects were last written.
fn expiring(
    store: &mut dyn StreamStore,
    loaded: &mut StoredMessage,
    now: Timestamp,
) -> Result<Vec<(Vec<u8>, Expiring)>, store::Error> {
    let mut subjects = BTreeMap::<Vec<u8>, Expiring>::new();
    for seq in store.expired(now)? {
        if !store.load_seq_into(seq, loaded)? {
            continue;
        }
        let expiring = subjects.entry(loaded.subject.clone()).or_default();
        expiring.last_seq = seq;
        expiring.msgs += 1;
        expiring.bytes += store.config().counted_len(loaded.contents());
        expiring.ends_with_marker = is_marker(&loaded.headers);
    }
    let mut subjects = Vec::from_iter(subjects);
    subjects.sort_unstable_by_key(|(_, expiring)| expiring.last_seq);
    Ok(subjects)
}
