//! What a stream reads of its messages when it is opened.

use clock::Timestamp;
use jetstream_api::ApiError;
use store::StreamStore;

use super::Stream;
use super::dedupe::Dedupe;
use super::ingest::record_follow_ups;
use super::message::store_error;
use crate::header_block::Fields;

/// Messages that are read for their ids when a stream is opened. Where there are more, they are read when the first message with
/// an id comes, since most streams get none.
const READ_MAX: u64 = 10_000;

impl Dedupe {
    /// The first sequence that may have an id within the window; one after the last if ids aren't remembered.
    pub(super) fn first_of_window(
        &self,
        store: &mut dyn StreamStore,
        last_seq: u64,
        now: Timestamp,
    ) -> Result<u64, store::Error> {
        let window = self.window();
        if window.is_zero() { Ok(last_seq + 1) } else { store.seq_from_time(now - window) }
    }
}

impl Stream {
    /// Reads message ids of the window, and schedules that the store doesn't know.
    pub(super) fn recover(&mut self, now: Timestamp) -> Result<(), store::Error> {
        let identity = self.first_identity();
        if let Err(error) = self.store.read_positions(identity.as_bytes()) {
            let account = self.consumers.account();
            let name = &self.config.name;
            tracing::error!(
                "JetStream stream '{account} > {name}' may repeat or skip messages of its sources: {error}"
            );
            self.store.record_other_damage(format!("may repeat or skip messages of its sources: {error}"));
        }
        let schedules_from = if self.config.allow_msg_schedules {
            self.publishing.schedules.take_kept(self.store.as_mut(), &self.rounds, self.last.seq)
        } else {
            u64::MAX
        };
        if self.rounds.are_held() {
            self.recover_from_replica(schedules_from, now)?;
        } else {
            let window = self.dedupe.first_of_window(self.store.as_mut(), self.last.seq, now)?;
            let from = schedules_from.min(window);
            if from < window || self.last.seq.saturating_sub(window) < READ_MAX {
                self.read_from(from, schedules_from, now)?;
            } else {
                self.dedupe.set_unread();
            }
        }
        self.dedupe.expire(now);
        self.follow_removals();
        if self.last.seq > 0 && self.store.load_seq_into(self.last.seq, &mut self.loaded)? {
            let id = Fields::read(&self.loaded.headers).msg_id;
            self.last.msg_id.clear();
            self.last.msg_id.extend_from_slice(id);
        }
        Ok(())
    }

    /// Takes the message ids of the window from a replica, which knows all of them without reading messages.
    fn recover_from_replica(&mut self, schedules_from: u64, now: Timestamp) -> Result<(), store::Error> {
        for id in self.store.message_ids().ids {
            self.dedupe.insert(&id.id, id.seq, id.time);
        }
        let mut next = schedules_from.max(1);
        while next <= self.last.seq
            && let Some(message) = self.store.load_next(&[], next)?
        {
            next = message.seq + 1;
            let fields = Fields::read(&message.headers).schedule;
            self.publishing.schedules.record(message.seq, message.timestamp, &message.subject, &fields, now);
        }
        Ok(())
    }

    /// Reads the message ids of the window before messages may leave the stream, if that was put off and publishers use ids.
    pub(super) fn read_ids_if_used(&mut self, now: Timestamp) {
        if self.dedupe.is_unread() && !self.last.msg_id.is_empty() {
            // What can't be read now is tried again when the next message with an id comes.
            let _ = self.read_ids(now);
        }
    }

    /// Reads the message ids of the window, if that was put off.
    pub(super) fn read_ids(&mut self, now: Timestamp) -> Result<(), ApiError> {
        if !self.dedupe.take_unread() {
            return Ok(());
        }
        let read = self
            .dedupe
            .first_of_window(self.store.as_mut(), self.last.seq, now)
            .and_then(|from| self.read_from(from, u64::MAX, now));
        read.map_err(|error| {
            self.dedupe.set_unread();
            store_error(&error)
        })
    }

    /// Reads what messages tell, from a sequence on; schedules from another one on.
    pub(super) fn read_from(&mut self, from: u64, schedules_from: u64, now: Timestamp) -> Result<(), store::Error> {
        let created = self.config.first_created().unwrap_or(self.created);
        let mut left = self.left_ids.kept(self.store.as_mut(), self.last.seq, created).into_iter().peekable();
        let mut loaded = std::mem::take(&mut self.loaded);
        let mut next = from.max(1);
        while self.store.load_next_into(&[], next, &mut loaded)? {
            next = loaded.seq + 1;
            // A message without headers may cancel a schedule.
            if loaded.headers.is_empty() && loaded.seq < schedules_from {
                continue;
            }
            let fields = Fields::read(&loaded.headers);
            if !fields.msg_id.is_empty() {
                while let Some(id) = left.next_if(|id| id.seq < loaded.seq) {
                    self.dedupe.insert_left(&id);
                }
                self.dedupe.insert(fields.msg_id, loaded.seq, loaded.timestamp);
            }
            if self.config.allow_msg_schedules && loaded.seq >= schedules_from {
                self.publishing.schedules.record(loaded.seq, loaded.timestamp, &loaded.subject, &fields.schedule, now);
                // A crash may have come between a message and the removal of the schedule that it ends or replaces.
                let mut extra = None;
                if !fields.schedule.pattern.is_empty() || !fields.schedule.scheduler.is_empty() {
                    record_follow_ups(&self.config, &fields, &mut extra);
                }
                if let Some(extra) = extra {
                    self.follow_removals();
                    self.replace(loaded.seq, &loaded.subject, &extra)?;
                    while let Some(removed) = self.store.next_removed() {
                        self.record_left(removed.seq);
                    }
                }
            }
        }
        for id in left {
            self.dedupe.insert_left(&id);
        }
        self.loaded = loaded;
        self.follow_removals();
        Ok(())
    }
}
