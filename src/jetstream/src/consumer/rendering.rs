//! [`Renderer`]: a delivery as its receiver gets it, with the subject of its acknowledgement.

use std::io::Write as _;

use jetstream_api::api_subjects::ACK_PREFIX;
use store::StoredMessage;

use crate::header_block::write_decimal;
use crate::outputs::Outputs;

/// A header block without headers.
const NO_HEADERS: &[u8] = b"NATS/1.0\r\n\r\n";
const END_LINE: &[u8] = b"\r\n";
/// The header that tells how long a payload was that stayed behind.
const MESSAGE_SIZE: &str = "Nats-Msg-Size: ";

/// Keeps its buffer, so that a delivery allocates nothing.
#[derive(Debug)]
pub(super) struct Renderer {
    /// The subject of the delivery's acknowledgement; the first bytes are the same for all.
    ack_subject: Vec<u8>,
    ack_prefix_length: usize,
}

impl Renderer {
    /// `address` names the consumer in the subjects of acknowledgements.
    pub(super) fn new(address: &str) -> Self {
        let ack_subject = format!("{ACK_PREFIX}{address}.").into_bytes();
        Self { ack_prefix_length: ack_subject.len(), ack_subject }
    }

    /// `$JS.ACK.<stream>.<consumer>.<deliveries>.<stream sequence>.<consumer sequence>.<nanoseconds>.<pending>`.
    #[inline]
    pub(super) fn render_ack_subject(&mut self, message: &StoredMessage, count: u64, consumer_seq: u64, pending: u64) {
        let timestamp = u64::try_from(message.timestamp.nanos()).unwrap_or(0);
        let subject = &mut self.ack_subject;
        subject.truncate(self.ack_prefix_length);
        write_decimal(subject, count);
        for number in [message.seq, consumer_seq, timestamp, pending] {
            subject.push(b'.');
            write_decimal(subject, number);
        }
    }

    /// What a message counts: subject, acknowledgement subject, headers and payload.
    #[inline]
    pub(super) fn size_of(&self, message: &StoredMessage, is_headers_only: bool) -> usize {
        let outside = message.subject.len() + self.ack_subject.len();
        if !is_headers_only {
            return outside + message.headers.len() + message.payload.len();
        }
        let headers = if message.headers.is_empty() { NO_HEADERS.len() } else { message.headers.len() };
        let digits = message.payload.len().checked_ilog10().unwrap_or(0) as usize + 1;
        outside + headers + MESSAGE_SIZE.len() + digits + END_LINE.len()
    }

    /// Renders a message for the subscribers of `to`, with the last subject of an acknowledgement.
    #[inline]
    pub(super) fn send(
        &self,
        to: &[u8],
        message: &StoredMessage,
        is_headers_only: bool,
        pin_id: Option<&str>,
        outputs: &mut Outputs,
    ) {
        outputs.send_to(to, &message.subject, &self.ack_subject, |body| {
            let start = body.len();
            if !is_headers_only && pin_id.is_none() {
                body.extend_from_slice(&message.headers);
                body.extend_from_slice(&message.payload);
                return message.headers.len();
            }
            let headers = message.headers.strip_suffix(END_LINE);
            body.extend_from_slice(headers.unwrap_or(NO_HEADERS.strip_suffix(END_LINE).unwrap_or(NO_HEADERS)));
            if is_headers_only {
                write!(body, "{MESSAGE_SIZE}{}\r\n", message.payload.len()).expect("memory can be written to");
            }
            if let Some(pin_id) = pin_id {
                write!(body, "Nats-Pin-Id: {pin_id}\r\n").expect("memory can be written to");
            }
            body.extend_from_slice(END_LINE);
            let header_length = body.len() - start;
            if !is_headers_only {
                body.extend_from_slice(&message.payload);
            }
            header_length
        });
    }
}
