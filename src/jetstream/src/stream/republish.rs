//! [`Republished`]: a stored message as it is published again under another subject.

use jetstream_api::{StreamConfig, headers};
use store::{Appended, NewMessage};
use subject::SubjectTransform;
use subject::subject::is_valid_publish_subject;

use crate::environment::StreamContext;
use crate::header_block::FieldWriter;

/// It is made when the message is stored, because a later message of the same round may replace that one in the store.
#[derive(Debug)]
pub(super) struct Republished {
    to: Vec<u8>,
    header_length: usize,
    body: Vec<u8>,
}

impl Republished {
    /// `None` if the subject does not match. `previous_seq` is the last sequence on that subject before the message.
    pub(super) fn new(
        transform: &SubjectTransform,
        config: &StreamConfig,
        message: NewMessage<'_>,
        appended: Appended,
        previous_seq: u64,
        context: &mut StreamContext<'_>,
    ) -> Option<Box<Self>> {
        let mut to = Vec::new();
        transform.match_into(message.subject, &mut to, &mut || context.rng.next_u64()).ok()?;
        if !is_valid_publish_subject(&to) {
            return None;
        }
        let headers_only = config.republish.as_ref().is_some_and(|rule| rule.headers_only);
        let mut body = Vec::new();
        let mut fields = FieldWriter::begin(&mut body, message.headers);
        fields.add_text(headers::STREAM, config.name.as_bytes());
        fields.add_text(headers::SUBJECT, message.subject);
        fields.add_number(headers::SEQUENCE, appended.seq);
        fields.add_text(headers::TIME_STAMP, appended.timestamp.to_text().as_bytes());
        fields.add_number(headers::LAST_SEQUENCE, previous_seq);
        if headers_only {
            fields.add_number(headers::MSG_SIZE, message.payload.len() as u64);
        }
        fields.end();
        let header_length = body.len();
        if !headers_only {
            body.extend_from_slice(message.payload);
        }
        Some(Box::new(Self { to, header_length, body }))
    }

    /// The message has to be durable, or subscribers could see one that a crash takes back, and its sequence again on another.
    pub(super) fn send(&self, context: &mut StreamContext<'_>) {
        let (headers, payload) = self.body.split_at(self.header_length);
        context.outputs.send(&self.to, b"", headers, payload);
    }
}
