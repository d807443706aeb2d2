//! [`Republisher`]: publishes stored messages again under another subject.

use jetstream_api::{StreamConfig, headers};
use store::{StoredMessage, StreamStore};
use subject::SubjectTransform;
use subject::subject::is_valid_publish_subject;

use crate::environment::StreamContext;
use crate::header_block::FieldWriter;

/// What a message is republished from.
pub(super) struct Republisher<'a> {
    transform: &'a SubjectTransform,
    config: &'a StreamConfig,
    store: &'a mut dyn StreamStore,
    /// A message to load into.
    loaded: &'a mut StoredMessage,
}

impl<'a> Republisher<'a> {
    pub(super) fn new(
        transform: &'a SubjectTransform,
        config: &'a StreamConfig,
        store: &'a mut dyn StreamStore,
        loaded: &'a mut StoredMessage,
    ) -> Self {
        Self { transform, config, store, loaded }
    }

    /// Republishes a message if its subject matches. It has to be durable, or subscribers could see a message that a crash
    /// takes back, and its sequence again on another one.
    pub(super) fn send(self, seq: u64, subject: &[u8], previous_seq: u64, context: &mut StreamContext<'_>) {
        let mut to = Vec::new();
        let mut random = || context.rng.next_u64();
        let is_wanted = self.transform.match_into(subject, &mut to, &mut random).is_ok();
        if !is_wanted || !is_valid_publish_subject(&to) {
            return;
        }
        if !self.store.load_seq_into(seq, self.loaded).unwrap_or(false) {
            return;
        }
        let headers_only = self.config.republish.as_ref().is_some_and(|rule| rule.headers_only);
        let loaded = &*self.loaded;
        let name = self.config.name.as_bytes();
        context.outputs.send_with(&to, b"", |body| {
            let start = body.len();
            let mut fields = FieldWriter::begin(body, &loaded.headers);
            fields.add_text(headers::STREAM, name);
            fields.add_text(headers::SUBJECT, subject);
            fields.add_number(headers::SEQUENCE, seq);
            fields.add_text(headers::TIME_STAMP, loaded.timestamp.to_text().as_bytes());
            fields.add_number(headers::LAST_SEQUENCE, previous_seq);
            if headers_only {
                fields.add_number(headers::MSG_SIZE, loaded.payload.len() as u64);
            }
            fields.end();
            let length = body.len() - start;
            if !headers_only {
                body.extend_from_slice(&loaded.payload);
            }
            length
        });
    }
}
