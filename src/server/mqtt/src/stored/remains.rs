//! [`Remains`]: consumers of a discarded session that are deleted after the next login with its client ID.
//!
//! Consumers are deleted one after the other, each with a sync, so a client that starts a clean session would wait for thousands
//! of them. Instead, they move to records of made-up sessions that have expired. These end like any other, also after a kill.

use std::collections::VecDeque;

use clock::Moment;
use jetstream_api::{ErrorCode, short_hash};
use server_core::Batch;

use super::consumer::Consumer;
use super::record::Record;
use super::{Step, StoredSession, is_refused, is_shared, stream_of};
use crate::directory::ANY_SEQUENCE;
use crate::names::{ID_LENGTH, MESSAGES_STREAM};
use crate::requests::{Response, Tag};

/// A login waits for the deletion of up to this many consumers.
const AWAITED_MAX: usize = 64;

/// What a record takes besides its consumers, and a consumer besides its configuration, at most.
const RECORD_BYTES: usize = 256;
const ENTRY_BYTES: usize = 4;

#[derive(Clone, Debug)]
pub(super) struct Remains {
    hash: String,
    record: Record,
}

/// The consumer that a step deletes, unless the next session can have one of the same name.
///
/// A deletion is by name, so a deferred one would remove the new session's consumer, with its undelivered messages.
fn deleted(step: &Step) -> Option<&Consumer> {
    let Step::DeleteConsumer(config) = step else { return None };
    (!is_shared(config) && stream_of(config) == MESSAGES_STREAM).then_some(config)
}

impl StoredSession {
    /// Replaces the deletions that have not started by storing remains, if they are many.
    pub(crate) fn defer_deletions(&mut self, batch: &mut Batch) {
        if self.steps.iter().filter_map(deleted).count() <= AWAITED_MAX {
            return;
        }
        let waiting = self.steps.split_off(usize::from(self.deadline.is_some()));
        let mut groups = Vec::new();
        let mut group = Vec::new();
        let mut bytes = RECORD_BYTES;
        let mut others = VecDeque::new();
        for step in waiting {
            let Some(config) = deleted(&step) else {
                others.push_back(step);
                continue;
            };
            let length =
                serde_json::to_vec(config).map_or(0, |json| json.len()) + config.durable_name.len() + ENTRY_BYTES;
            if bytes + length > self.bytes_max() && !group.is_empty() {
                groups.push(std::mem::take(&mut group));
                bytes = RECORD_BYTES;
            }
            group.push(config.clone());
            bytes += length;
        }
        for consumers in groups.into_iter().chain([group]) {
            let client_id = batch.rng.alphanumeric(ID_LENGTH);
            let hash = short_hash(&client_id);
            let mut record = Record::with_consumers(consumers);
            record.client_id = client_id;
            record.is_clean = true;
            record.origin.clone_from(&self.requests.account.server.hash);
            record.set_expires_at(Some(batch.now.wall));
            self.steps.push_back(Step::SaveRemains(Box::new(Remains { hash, record })));
        }
        self.steps.append(&mut others);
    }

    pub(super) fn save_remains(&self, batch: &mut Batch, tag: Tag, remains: &Remains) {
        let subject = [self.requests.account.location.record_prefix.as_bytes(), remains.hash.as_bytes()];
        self.requests.send(batch, subject, Some(("MS", tag)), |_| {}, &remains.record.to_json());
    }

    /// Has stored remains expire. If the stream has no room for them, the login waits for their consumers after all.
    pub(super) fn take_remains(&mut self, remains: &Remains, response: &Response, now: Moment) {
        let account = &self.requests.account;
        if response.check().is_ok() {
            // A repeated request may store them again, under another sequence.
            account.directory.record_expiry(&remains.hash, (now, ANY_SEQUENCE));
            *account.makes_room_until.lock() = now + account.server.timeout;
        } else {
            for config in remains.record.consumers() {
                self.steps.push_front(Step::DeleteConsumer(Box::new(config.clone())));
            }
        }
    }

    /// Whether the running step is to be tried again, because the limit that has refused its consumer may be taken up by remains.
    pub(super) fn waits_for_room(&self, response: &Response, now: Moment) -> bool {
        matches!(self.steps.front(), Some(Step::CreateConsumer(_)))
            && now < *self.requests.account.makes_room_until.lock()
            && is_refused(response, ErrorCode::MaximumConsumersLimit)
    }
}
