//! What a stream reads of its messages when it is opened.

use clock::Timestamp;
use jetstream_api::StorageType;

use super::Stream;
use super::dedupe::{Dedupe, Unread};
use super::ingest::record_follow_ups;
use crate::header_block::Fields;

/// Messages that are read for their ids when a stream is opened. Where there are more, they are read when the first message with
/// an id comes, since most streams get none. Until then, the store reports the ids of those that leave.
const READ_MAX: u64 = 10_000;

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
            self.dedupe.set_unread(Unread { last_seq: self.last.seq, time: now.max(self.store.state().last_time) });
            self.read_schedules(schedules_from, now)?;
            // Only a store in files reports the ids of messages that leave.
            let msgs_max = if self.config.storage == StorageType::File { READ_MAX } else { u64::MAX };
            // What cannot be read now is read when the first message with an id comes, which is rejected if that fails again.
            let _ = self.read_few_ids(msgs_max, now);
            if self.dedupe.unread().is_some() {
                self.left_ids.set_unread(now);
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
        self.set_message_ids(self.store.recorded_message_ids());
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

    /// Reads the message ids of the window, if that was put off.
    #[inline]
    pub(super) fn read_ids(&mut self, now: Timestamp) -> Result<(), store::Error> {
        if self.dedupe.unread().is_some() { self.read_few_ids(u64::MAX, now) } else { Ok(()) }
    }

    /// The same, unless the window has `msgs_max` messages or more. After a failure, nothing counts as read.
    fn read_few_ids(&mut self, msgs_max: u64, now: Timestamp) -> Result<(), store::Error> {
        let Some(Unread { last_seq, .. }) = self.dedupe.unread() else {
            self.store.take_removed_ids(true);
            return Ok(());
        };
        let window = self.dedupe.window();
        let mut next = self.store.seq_from_time(now - window)?;
        if last_seq.saturating_sub(next) >= msgs_max {
            return Ok(());
        }
        let created = self.config.first_created().unwrap_or(self.created);
        // Another server may have deleted the stream and created one of the same name.
        let from = created.max(now - window);
        let mut left = self.left_ids.read(self.store.as_mut(), self.last.seq, from)?.peekable();
        let mut dedupe = Dedupe::new(window);
        let loaded = &mut self.loaded;
        while next <= last_seq && self.store.load_next_into(&[], next, loaded)? {
            next = loaded.seq + 1;
            let msg_id = if loaded.headers.is_empty() { &[] } else { Fields::read(&loaded.headers).msg_id };
            if !msg_id.is_empty() {
                while let Some(id) = left.next_if(|id| id.seq <= loaded.seq) {
                    // A crash may have come between the id and the removal.
                    if id.seq < loaded.seq {
                        dedupe.insert_left(&id);
                    }
                }
                dedupe.insert(msg_id, loaded.seq, loaded.timestamp);
            }
        }
        left.for_each(|id| dedupe.insert_left(&id));
        self.dedupe = dedupe;
        self.store.take_removed_ids(true);
        self.follow_removals();
        Ok(())
    }

    /// Reads the schedules from a sequence on.
    fn read_schedules(&mut self, from: u64, now: Timestamp) -> Result<(), store::Error> {
        let mut loaded = std::mem::take(&mut self.loaded);
        let mut next = from.max(1);
        while next <= self.last.seq && self.store.load_next_into(&[], next, &mut loaded)? {
            next = loaded.seq + 1;
            let fields = Fields::read(&loaded.headers);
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
        self.loaded = loaded;
        Ok(())
    }
}
