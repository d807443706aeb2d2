//! The operations that a server sends to a client or a leafnode, and the messages that these send.
//!
//! Source: NATS documentation, "Client Protocol" and "Leaf Node Protocol".

use std::ops::Range;

use bytes::{Buf, Bytes, BytesMut};
use protocol::Word;

/// The longest line, and the longest message that a server can be configured to accept.
const LINE_LEN_MAX: usize = 1 << 20;
const MESSAGE_LEN_MAX: u64 = 1 << 30;

/// What a connection is to its server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Client,
    Leaf,
}

/// A message as it was on the wire. Absent parts are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    pub subject: Bytes,
    /// The subscription of a client.
    pub sid: u64,
    pub reply: Bytes,
    pub headers: Bytes,
    pub payload: Bytes,
}

/// One operation of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Message(Message),
    /// `LS+` or `LS-`, unless it is of a queue group.
    Interest {
        subject: String,
        is_added: bool,
    },
    Ping,
    Pong,
    Error(String),
    /// The JSON of an `INFO`.
    Info(String),
    Other,
}

impl Message {
    /// Counts the bytes of all parts.
    pub fn size(&self) -> usize {
        self.subject.len() + self.reply.len() + self.headers.len() + self.payload.len()
    }
}

/// Takes the operation at the front of `input`; `None` until it is complete.
pub(super) fn decode(input: &mut BytesMut, role: Role) -> Result<Option<Operation>, &'static str> {
    let Some(line_len) = memchr::memchr(b'\n', input).map(|end| end + 1) else {
        return if input.len() > LINE_LEN_MAX { Err("the server sent too long a line") } else { Ok(None) };
    };
    let line = &input[..line_len];
    let mut words = Words { line, start: 0, end: line_len };
    let verb = &line[words.take_first()];
    let operation = match verb {
        b"MSG" | b"LMSG" | b"HMSG" => {
            let head = Head::read(words, role, verb == b"HMSG").ok_or("the server sent an invalid message")?;
            return Ok(head.take_message(input, line_len).map(Operation::Message));
        }
        b"LS+" | b"LS-" => {
            let subject = text(&line[words.take_first()]);
            let has_queue = !words.take_first().is_empty();
            if has_queue { Operation::Other } else { Operation::Interest { subject, is_added: verb == b"LS+" } }
        }
        b"PING" => Operation::Ping,
        b"PONG" => Operation::Pong,
        b"-ERR" => Operation::Error(text(line[words.start..].trim_ascii())),
        b"INFO" => Operation::Info(text(line[words.start..].trim_ascii())),
        _ => Operation::Other,
    };
    input.advance(line_len);
    Ok(Some(operation))
}

/// The line of a message: `MSG subject [sid] [reply] [headers_len] total_len`. Only a client receives the `sid`.
struct Head {
    subject: Range<usize>,
    sid: u64,
    reply: Range<usize>,
    headers_len: usize,
    total_len: usize,
}

impl Head {
    fn read(mut words: Words<'_>, role: Role, has_headers: bool) -> Option<Self> {
        let line = words.line;
        let subject = words.take_first();
        let total_len = number(&line[words.take_last()])?;
        let headers_len = if has_headers { number(&line[words.take_last()])? } else { 0 };
        let sid = if role == Role::Client { number(&line[words.take_first()])? } else { 0 };
        if headers_len > total_len || total_len > MESSAGE_LEN_MAX {
            return None;
        }
        let reply = words.take_first();
        Some(Self { subject, sid, reply, headers_len: headers_len as usize, total_len: total_len as usize })
    }

    /// Takes the message from `input` without a copy, if all of it has arrived.
    fn take_message(self, input: &mut BytesMut, line_len: usize) -> Option<Message> {
        let end = line_len + self.total_len;
        if input.len() < end + 2 {
            return None;
        }
        let mut frame = input.split_to(end + 2).freeze();
        let payload_start = line_len + self.headers_len;
        let subject = frame.slice(self.subject);
        let reply = frame.slice(self.reply);
        let headers = frame.slice(line_len..payload_start);
        frame.truncate(end);
        frame.advance(payload_start);
        Some(Message { subject, sid: self.sid, reply, headers, payload: frame })
    }
}

/// The words of a line that were not taken yet. Each message passes here, so every byte is looked at only once.
struct Words<'a> {
    line: &'a [u8],
    start: usize,
    end: usize,
}

impl Words<'_> {
    /// Returns the place of the first word, which is empty if there is none.
    fn take_first(&mut self) -> Range<usize> {
        let line = &self.line[..self.end];
        let mut start = self.start;
        while start < line.len() && is_blank(line[start]) {
            start += 1;
        }
        let mut end = start;
        while end < line.len() && !is_blank(line[end]) {
            end += 1;
        }
        self.start = end;
        start..end
    }

    fn take_last(&mut self) -> Range<usize> {
        let mut end = self.end;
        while end > self.start && is_blank(self.line[end - 1]) {
            end -= 1;
        }
        let mut start = end;
        while start > self.start && !is_blank(self.line[start - 1]) {
            start -= 1;
        }
        self.end = start;
        start..end
    }
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r' | b'\n')
}

fn number(word: &[u8]) -> Option<u64> {
    str::from_utf8(word).ok()?.parse().ok()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Appends a message whose reply subject is made of these parts.
pub fn encode(out: &mut Vec<u8>, role: Role, subject: &Word, reply: &[&Word], headers: &[u8], payload: &[u8]) {
    encode_head(out, role, subject, reply, headers, payload.len());
    out.extend_from_slice(payload);
    out.extend_from_slice(b"\r\n");
}

/// Appends what precedes the payload of a message.
pub(super) fn encode_head(
    out: &mut Vec<u8>,
    role: Role,
    subject: &Word,
    reply: &[&Word],
    headers: &[u8],
    payload_len: usize,
) {
    let verb = match (role, headers.is_empty()) {
        (Role::Client, true) => "PUB ",
        (Role::Leaf, true) => "LMSG ",
        (Role::Client, false) => "HPUB ",
        (Role::Leaf, false) => "HMSG ",
    };
    out.extend_from_slice(verb.as_bytes());
    out.extend_from_slice(subject);
    out.push(b' ');
    if !reply.is_empty() {
        for part in reply {
            out.extend_from_slice(part);
        }
        out.push(b' ');
    }
    let mut digits = itoa::Buffer::new();
    if !headers.is_empty() {
        out.extend_from_slice(digits.format(headers.len()).as_bytes());
        out.push(b' ');
    }
    out.extend_from_slice(digits.format(headers.len() + payload_len).as_bytes());
    out.extend_from_slice(b"\r\n");
    out.extend_from_slice(headers);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutate::fuzz;

    #[test]
    fn a_message_is_complete_at_its_last_byte_and_keeps_its_headers() {
        let (mut sent, headers) = (Vec::new(), b"NATS/1.0\r\nb: 1\r\na:\xff\r\n\r\n");
        encode(
            &mut sent,
            Role::Leaf,
            Word::constant(b"s"),
            &[Word::constant(b"r."), Word::constant(b"1")],
            headers,
            b"x\r\n",
        );
        for cut in 0..sent.len() {
            assert_eq!(decode(&mut BytesMut::from(&sent[..cut]), Role::Leaf), Ok(None), "at {cut}");
        }
        let Ok(Some(Operation::Message(got))) = decode(&mut BytesMut::from(&sent[..]), Role::Leaf) else { panic!() };
        assert_eq!([&got.subject[..], &got.reply, &got.headers, &got.payload], [&b"s"[..], b"r.1", headers, b"x\r\n"]);
    }

    #[test]
    fn malformed_messages_are_errors() {
        for input in
            ["MSG\r\n", "MSG 0\r\n\r\n", "MSG a x 0\r\n\r\n", "HMSG a 1 2 1\r\nx\r\n", "MSG a 1 99999999999\r\n"]
        {
            assert!(decode(&mut BytesMut::from(input), Role::Client).is_err(), "{input:?}");
        }
    }

    /// Decodes an input that arrives in parts of this length, up to the first error.
    fn decode_in_parts(input: &[u8], part_len: usize, role: Role) -> (Vec<Operation>, Option<&'static str>) {
        let (mut buffer, mut operations) = (BytesMut::new(), Vec::new());
        for part in input.chunks(part_len) {
            buffer.extend_from_slice(part);
            while let Some(decoded) = decode(&mut buffer, role).transpose() {
                match decoded {
                    Ok(operation) => operations.push(operation),
                    Err(error) => return (operations, Some(error)),
                }
            }
        }
        (operations, None)
    }

    #[test]
    fn mutated_operations_are_read_alike_in_any_parts_and_can_be_forwarded() {
        const WORDS: &[&str] =
            &["MSG ", "HMSG ", "LMSG ", "LS+ ", "-ERR", "INFO", "\r\n", " ", "0", "18446744073709551615"];
        let for_client = "MSG a 1 r 2\r\nhi\r\nPING\r\nHMSG a 2 12 13\r\nNATS/1.0\r\n\r\nx\r\n-ERR 'no'\r\n";
        let for_leaf = "LS+ a.*\r\nLMSG a 0\r\n\r\nHMSG a r 12 13\r\nNATS/1.0\r\n\r\nx\r\nLS- a.*\r\nPONG\r\n";
        for (role, seed) in [(Role::Client, for_client), (Role::Leaf, for_leaf)] {
            fuzz(vec![seed.as_bytes().to_vec()], WORDS, 1000, |input| {
                let whole = decode_in_parts(input, usize::MAX, role);
                for part_len in [1, 7] {
                    assert_eq!(decode_in_parts(input, part_len, role), whole, "in parts of {part_len}");
                }
                let (operations, error) = whole;
                for operation in operations {
                    let Operation::Message(got) = operation else { continue };
                    let mut sent = Vec::new();
                    let [subject, reply] =
                        [&got.subject, &got.reply].map(|it| Word::new(it).expect("it was a word of a line"));
                    encode(&mut sent, Role::Leaf, subject, &[reply], &got.headers, &got.payload);
                    let expected = vec![Operation::Message(Message { sid: 0, ..got })];
                    assert_eq!(decode_in_parts(&sent, usize::MAX, Role::Leaf), (expected, None));
                }
                error.is_none()
            });
        }
    }
}
