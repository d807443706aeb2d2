//! [`Log`]: the messages that continue the record of a large session, and the limits of a session.
//!
//! A record that is written for each subscription costs quadratic time, and 10,000 subscriptions exceed `max_payload`. So a large
//! record names a *generation*, and the messages `<record's subject>.<generation>.<number>` follow it, from number 0 on. Each is an
//! excerpt that sets or removes some subscriptions.
//!
//! [`StoredSession::save_all`] starts a new generation: it stores the subscriptions that do not fit into the record, then the
//! record, and then purges the old generation. The record switches between the two, so a kill leaves one of them whole.
//!
//! nats-server only reads the record. So it gets the changes as well, when they are many, shortly after
//! them, and at the end of the connection.
//!
//! The price is that nats-server misses the subscriptions which do not fit into the record, and that a login in a
//! cluster writes a large record twice.
//!
//! After a kill, nats-server also misses the changes that the record had not got yet.

use std::time::Duration;

use clock::{Moment, Rng};
use jetstream_api::StoredMessage;
use server_core::Batch;

use super::record::Record;
use super::{Step, StoredSession, write_guard};
use crate::codec::SubscriptionOptions;
use crate::names::SESSIONS_STREAM;
use crate::requests::{Error, Tag};

/// A record up to this size has no log. It holds the 63 subscriptions that nats-server grants by default.
const SMALL_BYTES_MAX: usize = 32 * 1024;

/// How long after a change the record gets it, if all subscriptions fit into the record.
const SAVE_PAUSE: Duration = Duration::from_secs(2);

/// What the headers of an entry take besides the record's subject, at most.
const GUARD_BYTES_MAX: usize = 128;

/// The subscriptions of a session at most, and those of them that have consumers.
const SUBSCRIPTIONS_MAX: usize = 100_000;
const STORED_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(crate) struct Log {
    /// `None` if the session has no log.
    generation: Option<u64>,
    /// How many generations this holder has started.
    generations: u64,
    next_number: usize,
    /// How many changes of subscriptions were appended since the record was stored.
    changes: usize,
    /// Whether the record had room for all subscriptions.
    is_record_whole: bool,
    is_loading: bool,
    save_at: Option<Moment>,
}

impl Log {
    pub(crate) fn reset(&mut self) {
        *self = Self { generations: self.generations, ..Self::default() };
    }

    /// When [`StoredSession::save_all`] is due.
    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.save_at
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.changes > 0
    }

    /// Whether the last [`StoredSession::load_log`] has reached the end of the log.
    pub(crate) fn is_loaded(&self) -> bool {
        !self.is_loading
    }

    /// After a failure, the record in memory may lack consumers that still exist, and must not be stored for its changes.
    pub(super) fn forget_changes(&mut self) {
        self.changes = 0;
        self.save_at = None;
    }
}

impl StoredSession {
    /// Adds or changes a subscription in memory. Returns the limit that it would exceed, and then changes nothing.
    pub(crate) fn subscribe(&mut self, key: &str, options: SubscriptionOptions, rng: &mut Rng) -> Result<(), String> {
        let settings = self.requests.account.server.options();
        let old = self.record.excerpt([key]);
        let had_releases = self.record.releases.is_some();
        let before = self.record.counts();
        self.record.subscribe(key, options, &settings.mqtt, rng);
        let after = self.record.counts();
        let bytes = self.record.excerpt([key]).to_json().len();
        // Observed: nats-server 2.15.1 grants consumers while their `max_ack_pending` adds up to 65,535.
        let adds_many = after.consumers > before.consumers
            && after.consumers.saturating_mul(settings.mqtt.ack_pending_max.into()) > usize::from(u16::MAX);
        let limit = if after.subscriptions > before.subscriptions.max(SUBSCRIPTIONS_MAX) {
            format!("a session can have {SUBSCRIPTIONS_MAX} subscriptions")
        } else if adds_many && after.stored > before.stored.max(STORED_MAX) {
            format!("a session can have {STORED_MAX} subscriptions with QoS 1 or 2")
        } else if bytes + GUARD_BYTES_MAX + self.record_subject().len() > self.payload_max() {
            "the stored subscription would exceed max_payload".to_owned()
        } else {
            return Ok(());
        };
        self.record.apply(old);
        self.record.releases.take_if(|_| !had_releases);
        Err(limit)
    }

    fn payload_max(&self) -> usize {
        let max = self.requests.account.server.options().limits.payload_max;
        max.and_then(|max| usize::try_from(max).ok()).unwrap_or(usize::MAX)
    }

    /// The size of the record and of an entry at most. The response that loads one has it in base64, and must fit too.
    pub(super) fn bytes_max(&self) -> usize {
        self.payload_max() / 3 * 2
    }

    fn is_small(&self, record_bytes: usize) -> bool {
        record_bytes <= SMALL_BYTES_MAX.min(self.bytes_max())
    }

    /// Stores the whole session.
    pub(crate) fn save_all(&mut self) {
        self.record.log = None;
        let mut bodies = vec![self.record.to_json()];
        let old = self.log.generation;
        if !self.is_small(bodies[0].len()) {
            // The ID is random, so no entry that an interrupted attempt has left is taken for one of this generation.
            self.log.generations += 1;
            self.record.log = Some(self.requests.mailbox.id.wrapping_add(self.log.generations));
            bodies = self.record.split(self.bytes_max());
        }
        self.log.reset();
        self.log.generation = self.record.log;
        self.log.is_record_whole = bodies.len() == 1;
        let record = bodies.remove(0);
        self.append(bodies);
        self.steps.push_back(Step::SaveRecord(record));
        if let Some(old) = old {
            self.steps.push_back(Step::Purge(SESSIONS_STREAM, format!("{}.{old}.*", self.record_subject()), None));
        }
    }

    /// Stores the subscriptions with these keys. The whole session is only written after changes in proportion to its size.
    pub(super) fn save_changes(&mut self, keys: &[String], now: Moment) {
        self.log.changes += keys.len();
        if self.log.generation.is_none() || self.log.changes > self.record.counts().subscriptions / 2 {
            return self.save_all();
        }
        self.append(self.record.spread(keys.iter().map(String::as_str), None, self.bytes_max()));
        if self.log.is_record_whole {
            self.log.save_at.get_or_insert(now + SAVE_PAUSE);
        }
    }

    fn append(&mut self, bodies: Vec<Vec<u8>>) {
        for body in bodies {
            self.steps.push_back(Step::SaveEntry(self.next_entry_subject(), body));
            self.log.next_number += 1;
        }
    }

    /// Sends an entry, which is only stored while the record is still this holder's. A repetition replaces it with
    /// itself.
    ///
    /// Without that condition, a server that has lost the session could append to the log after the next one has read
    /// it, and a later login would find subscriptions that differ from those its client was granted.
    pub(super) fn save_entry(&self, batch: &mut Batch, tag: Tag, subject: &str, body: &[u8]) {
        let guard = |out: &mut Vec<u8>| {
            // The streams of another domain may be on nats-server 2.10, which cannot check another subject.
            if !self.requests.account.location.is_remote {
                write_guard(out, self.seq, Some(&self.record_subject()));
            }
        };
        self.requests.send(batch, [subject.as_bytes(), b""], Some(("MS", tag)), guard, body);
    }

    /// Stores a loaded record again, so that the session's last server adds nothing to the log after this one has read it.
    pub(crate) fn fence_log(&mut self) {
        let account = &self.requests.account;
        if self.record.log.is_some() && account.may_lose_requests {
            self.record.origin.clone_from(&account.server.hash);
            self.steps.push_back(Step::SaveRecord(self.record.to_json()));
        }
    }

    /// Completes a loaded record of this size with its log.
    ///
    /// A server that does not know logs stores the record without its generation. The log of a large one is looked for, because
    /// it may have the subscriptions that did not fit.
    pub(crate) fn load_log(&mut self, record_bytes: usize) {
        self.log.generation = self.record.log;
        self.log.is_loading = self.record.log.is_some() || !self.is_small(record_bytes.saturating_mul(2));
        if self.log.is_loading {
            self.steps.push_back(if self.record.log.is_some() { Step::LoadEntry } else { Step::FindLog });
        }
    }

    /// Takes the last entry of any generation.
    pub(super) fn take_log(&mut self, entry: Option<&StoredMessage>) {
        self.log.generation = entry.and_then(|entry| entry.subject.rsplit('.').nth(1)?.parse().ok());
        self.log.is_loading = self.log.generation.is_some();
        if self.log.is_loading {
            self.steps.push_front(Step::LoadEntry);
        }
    }

    pub(super) fn take_entry(&mut self, entry: Option<&StoredMessage>) -> Result<(), Error> {
        self.log.is_loading = entry.is_some();
        if let Some(entry) = entry {
            self.record.apply(Record::read(&entry.data)?);
            self.log.next_number += 1;
            self.steps.push_front(Step::LoadEntry);
        }
        Ok(())
    }

    pub(super) fn delete_log(&mut self) {
        if self.log.generation.is_some() {
            self.purge(SESSIONS_STREAM, self.log_filter());
        }
        self.log.reset();
    }

    pub(super) fn next_entry_subject(&self) -> String {
        format!("{}.{}.{}", self.record_subject(), self.log.generation.unwrap_or(0), self.log.next_number)
    }

    /// The subjects of all generations.
    pub(super) fn log_filter(&self) -> String {
        format!("{}.*.*", self.record_subject())
    }
}
