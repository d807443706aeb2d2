//! Dying messages: what the copy of one looks like, and which response of the target proves that it is stored.
//!
//! The copy has a subject of its own, and expects to be the first message on it. So a target stores it once, however often and
//! however late it is sent. The original is acknowledged only after that.
//!
//! A consumer does not name its target, because the server publishes the copies with its own rights. The user who may
//! create a stream on `$DLQ.STREAM.CONSUMER.>` chooses it. The price is one subject for each dead letter, and a copy
//! that is deleted before its retry is stored again.
//!
//! The rejection of a second copy proves nothing, since the first may not be durable, so the consumer then reads the
//! copy.
//!
//! Permissions on the original's subject do not cover the subject of a copy, and sites with the same streams all listen on
//! it. So a copy has the header `Nats-Dead-Local`, with which each server on its way passes it only to the streams of the
//! same account and JetStream.

use std::sync::Arc;

use jetstream_api::api_subjects::API_PREFIX;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::response::{MsgGot, decode_response};
use jetstream_api::switches::dead_letter;
use jetstream_api::{CopyFailure, ErrorCode, PubAck, PubAckResponse, headers, is_valid_name, json};
use store::{StoredMessage, header_value};
use store_format::consumer::ConsumerState;

use super::stored_state::deliveries;
use super::upstream::Upstream;
use crate::environment::StreamContext;
use crate::header_block::{FieldWriter, HEADERS_LENGTH_MAX};
use crate::mistake::Mistake;
use crate::outputs::Outputs;

/// The longest text of a `+TERM` that a reason keeps.
const TEXT_BYTES_MAX: usize = 256;
/// How often a message is copied. Without a limit, two consumers could pass it to each other for ever.
const DEATHS_MAX: u64 = 10;

/// The last token of a reply subject: what the response is to.
const PUBLISHED: &str = "p";
const FETCHED: &str = "g";

/// Why a message ends without an acknowledgement.
#[derive(Debug, Clone, Copy)]
pub(super) enum Cause<'a> {
    MaxDeliver,
    /// With the client's text.
    Term(&'a [u8]),
}

impl Cause<'_> {
    pub(super) fn reason(self) -> Arc<[u8]> {
        let Self::Term(text) = self else { return b"max_deliver"[..].into() };
        let text = String::from_utf8_lossy(text.get(..TEXT_BYTES_MAX * 2).unwrap_or(text));
        let text = text.replace(char::is_control, " ");
        let text = text.trim();
        format!("term {}", &text[..text.floor_char_boundary(TEXT_BYTES_MAX)]).trim_end().as_bytes().into()
    }
}

/// What a response of the target says about a copy.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Stored,
    /// The target has a message on the subject, which may not be durable. A request to this subject fetches it only if it is.
    Unproven(String),
    Failed(String),
}

/// Publishes the copy of a dying message. The response comes to `inbox`, followed by the consumer's name and two more tokens.
///
/// # Errors
/// Why it cannot be sent, for the log.
pub(super) fn send_copy(
    message: &StoredMessage,
    consumer: &str,
    state: &ConsumerState,
    inbox: &str,
    upstream: &Upstream<'_>,
    context: &mut StreamContext<'_>,
) -> Result<(), String> {
    let subject = copy_subject(message, consumer, upstream);
    let seq = message.seq;
    let deaths = earlier_deaths(&message.headers);
    if deaths >= DEATHS_MAX {
        return Err(CopyFailure::died_too_often(seq, deaths));
    }
    // Subscribers also make a subject reachable, and a target without a leader does not.
    if !context.environment.has_stream_on(&subject) || !context.environment.is_reachable(subject.as_bytes()) {
        return Err(format!("no stream listens on {}*", copy_prefix(consumer, upstream)));
    }
    let reason = state.switches.as_ref().and_then(|switches| switches.dying.get(&seq));
    let reply = format!("{inbox}.{consumer}.{seq}.{PUBLISHED}");
    let mut block = Vec::new();
    let mut fields = FieldWriter::begin(&mut block, &original_headers(&message.headers));
    fields.add_text(headers::MSG_ID, subject.as_bytes());
    // The target forgets the ID after its duplicate window, and would then store a repeated copy again. The condition
    // does not expire.
    if !Mistake::IdOnly.is_on() {
        fields.add_number(headers::EXPECTED_LAST_SUBJECT_SEQUENCE, 0);
    }
    fields.add_text(dead_letter::LOCAL, b"true");
    let domain = dead_letter::domain_name(upstream.domain.unwrap_or_default());
    fields.add_text(dead_letter::DOMAIN, domain.as_bytes());
    fields.add_text(dead_letter::STREAM, upstream.name.as_bytes());
    fields.add_text(dead_letter::CONSUMER, consumer.as_bytes());
    fields.add_text(dead_letter::SUBJECT, &message.subject);
    fields.add_number(dead_letter::SEQUENCE, seq);
    fields.add_text(dead_letter::TIME, message.timestamp.to_string().as_bytes());
    fields.add_number(dead_letter::DELIVERIES, deliveries(state, seq));
    fields.add_text(dead_letter::REASON, reason.map_or(&[], |reason| reason));
    fields.add_number(dead_letter::COUNT, deaths + 1);
    fields.end();
    // A leafnode connection would be closed for it, at each attempt, and no client could publish it again.
    let len = block.len() + message.payload.len();
    let payload_max = context.environment.publish_limits().payload_max;
    if len > payload_max {
        return Err(CopyFailure::too_large(seq, len, payload_max));
    }
    if block.len() > HEADERS_LENGTH_MAX {
        return Err(format!("the copy of message {seq} has {} bytes of headers, more than 64 KiB", block.len()));
    }
    context.outputs.send(subject.as_bytes(), reply.as_bytes(), &block, &message.payload);
    Ok(())
}

fn copy_prefix(consumer: &str, upstream: &Upstream<'_>) -> String {
    format!("{}{}.{consumer}.", dead_letter::SUBJECT_PREFIX, upstream.name)
}

/// The time tells the message from one with the same sequence in an earlier stream of this name.
pub(super) fn copy_subject(message: &StoredMessage, consumer: &str, upstream: &Upstream<'_>) -> String {
    format!("{}{}-{}", copy_prefix(consumer, upstream), message.seq, message.timestamp.nanos())
}

/// Asks the target, on the subject `get`, for its last message on the subject of a copy.
pub(super) fn request_copy(get: &str, subject: String, seq: u64, inbox: &str, consumer: &str, outputs: &mut Outputs) {
    let request = json::encode(&MsgGetRequest { last_by_subj: subject, ..MsgGetRequest::default() });
    let reply = format!("{inbox}.{consumer}.{seq}.{FETCHED}");
    outputs.request(get.as_bytes(), reply.as_bytes(), b"", &request);
}

/// Reads a response whose subject ends with the token `kind`, about the copy on `subject`. `None` if it is not from a stream.
pub(super) fn judge(kind: &str, payload: &[u8], subject: &str) -> Option<Verdict> {
    if kind == PUBLISHED { judge_publish(payload) } else { Some(judge_get(payload, subject)) }
}

/// Returns how often a message has been a dead letter.
fn earlier_deaths(block: &[u8]) -> u64 {
    let count = header_value(block, dead_letter::COUNT).and_then(|value| std::str::from_utf8(value).ok());
    let is_copy = header_value(block, dead_letter::STREAM).is_some();
    count.and_then(headers::parse_number).unwrap_or(u64::from(is_copy))
}

/// The headers of the original. Those for JetStream get another name: a rollup or a TTL would act on the target.
fn original_headers(block: &[u8]) -> Vec<u8> {
    let mut kept = b"NATS/1.0\r\n".to_vec();
    for line in block.split(|byte| *byte == b'\n').skip(1).map(|line| line.strip_suffix(b"\r").unwrap_or(line)) {
        if line.trim_ascii_start().get(..5).is_some_and(|start| start.eq_ignore_ascii_case(b"Nats-")) {
            kept.extend_from_slice(dead_letter::ORIGINAL_PREFIX.as_bytes());
        }
        if !line.is_empty() {
            kept.extend_from_slice(line);
            kept.extend_from_slice(b"\r\n");
        }
    }
    kept.extend_from_slice(b"\r\n");
    kept
}

/// Reads the response to a copy. `None` if it is not from a stream.
fn judge_publish(payload: &[u8]) -> Option<Verdict> {
    let PubAckResponse { error, ack } = PubAckResponse::decode(payload).ok()?;
    let PubAck { stream, seq, .. } = ack.unwrap_or_default();
    let Some(error) = error else { return (seq > 0).then_some(Verdict::Stored) };
    if error.is(ErrorCode::StreamWrongLastSequence) && is_valid_name(&stream) {
        // Conditions also see messages that are not durable. If this rejection counted as proof, the original would be
        // acknowledged, and a crash of the target could then lose the only copy.
        let verdict = Verdict::Unproven(format!("{API_PREFIX}.STREAM.MSG.GET.{stream}"));
        return Some(if Mistake::RejectionTrusted.is_on() { Verdict::Stored } else { verdict });
    }
    Some(Verdict::Failed(shortened(&format!("the stream {stream} rejects the copy: {}", error.description))))
}

/// Reads the response to the request for the last message on the copy's subject.
fn judge_get(payload: &[u8], subject: &str) -> Verdict {
    let is_copy =
        |it: &jetstream_api::StoredMessage| header_value(&it.headers, headers::MSG_ID) == Some(subject.as_bytes());
    let problem = match decode_response::<MsgGot>(payload) {
        Ok(Ok(found)) if found.message.as_ref().is_some_and(is_copy) => return Verdict::Stored,
        Ok(Ok(_)) => "it is not the copy".to_owned(),
        Ok(Err(error)) => error.description,
        Err(_) => "there is no valid response".to_owned(),
    };
    Verdict::Failed(shortened(&CopyFailure::subject_taken(subject, &problem)))
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(1024)].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_headers_of_the_original_do_not_act_on_the_target() {
        let block = b"NATS/1.0\r\nA: 1\r\nNats-Rollup: all\r\nnats-ttl: 1\r\nB: 2\nNats-Msg-Id: x\r\n\r\n";
        let kept = "A: 1\r\nOriginal-Nats-Rollup: all\r\nOriginal-nats-ttl: 1\r\nB: 2\r\nOriginal-Nats-Msg-Id: x\r\n";
        assert_eq!(original_headers(block), format!("NATS/1.0\r\n{kept}\r\n").as_bytes());
        assert_eq!(original_headers(b""), b"NATS/1.0\r\n\r\n");
    }

    #[test]
    fn a_copy_without_a_valid_count_has_died_once() {
        let deaths = |lines: &str| earlier_deaths(format!("NATS/1.0\r\n{lines}\r\n\r\n").as_bytes());
        assert_eq!([deaths("Original-Nats-Dead-Count: 3"), deaths("Nats-Dead-Count: 3")], [0, 3]);
        assert_eq!([deaths("Nats-Dead-Stream: S"), deaths("Nats-Dead-Stream: S\r\nNats-Dead-Count: -1")], [1, 1]);
    }

    #[test]
    fn a_reason_is_one_short_line() {
        assert_eq!(*Cause::Term(b"").reason(), *b"term");
        assert_eq!(*Cause::Term(b" bad\r\nX: 1\0").reason(), *b"term bad  X: 1");
        assert_eq!(Cause::Term("€".repeat(1000).as_bytes()).reason().len(), "term ".len() + 255);
    }

    #[test]
    fn only_an_acknowledgement_or_the_copy_itself_proves_storage() {
        let judge = |text: &str| judge_publish(text.as_bytes());
        assert_eq!(judge(r#"{"stream":"D","seq":4,"duplicate":true}"#), Some(Verdict::Stored));
        assert!(["", "ok", "{}", r#"{"seq":4}"#].iter().all(|text| judge(text).is_none()));
        let taken = |rest: &str| judge(&format!(r#"{{"error":{{"code":400,"err_code":10071}},{rest}}}"#));
        assert_eq!(taken(r#""stream":"D""#), Some(Verdict::Unproven("$JS.API.STREAM.MSG.GET.D".to_owned())));
        assert!(matches!(taken(r#""stream":"D.>""#), Some(Verdict::Failed(_))));
        let other = br#"{"message":{"subject":"s","seq":1,"time":"2026-01-01T00:00:00Z"}}"#;
        assert!(matches!(judge_get(other, "s"), Verdict::Failed(_)));
    }
}
