//! The operations that a server sends to a client or a leafnode, and the messages that these send.
//!
//! Source: NATS documentation, "Client Protocol" and "Leaf Node Protocol".

use bytes::{Buf, Bytes, BytesMut};
use protocol::Word;

/// The longest line, and the longest message that a server can be configured to accept.
const LINE_LEN_MAX: usize = 1 << 20;
const MESSAGE_LEN_MAX: usize = 1 << 30;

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
    const INVALID: &str = "the server sent an invalid message";
    let Some(line_len) = input.iter().position(|byte| *byte == b'\n').map(|end| end + 1) else {
        return if input.len() > LINE_LEN_MAX { Err("the server sent too long a line") } else { Ok(None) };
    };
    let line = &input[..line_len];
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let verb = words(line).next().unwrap_or_default();
    let operation = match verb {
        b"MSG" | b"LMSG" | b"HMSG" => {
            let total = words(line).next_back().and_then(number).and_then(|total| usize::try_from(total).ok());
            let total = total.filter(|total| *total <= MESSAGE_LEN_MAX).ok_or(INVALID)?;
            if input.len() < line_len + total + 2 {
                return Ok(None);
            }
            let frame = input.split_to(line_len + total + 2).freeze();
            return message(&frame, line_len, role).map(|it| Some(Operation::Message(it))).ok_or(INVALID);
        }
        b"LS+" | b"LS-" if words(line).nth(2).is_some() => Operation::Other,
        b"LS+" | b"LS-" => {
            Operation::Interest { subject: text(words(line).nth(1).unwrap_or_default()), is_added: verb == b"LS+" }
        }
        b"PING" => Operation::Ping,
        b"PONG" => Operation::Pong,
        b"-ERR" => Operation::Error(text(line.trim_ascii().get(4..).unwrap_or_default().trim_ascii())),
        b"INFO" => Operation::Info(text(line.trim_ascii().get(4..).unwrap_or_default())),
        _ => Operation::Other,
    };
    input.advance(line_len);
    Ok(Some(operation))
}

fn message(frame: &Bytes, line_len: usize, role: Role) -> Option<Message> {
    let mut words = words(&frame[..line_len]);
    let verb = words.next()?;
    let subject = words.next()?;
    let _total = words.next_back()?;
    let headers_len = if verb == b"HMSG" { usize::try_from(number(words.next_back()?)?).ok()? } else { 0 };
    let sid = if role == Role::Client { number(words.next()?)? } else { 0 };
    let (headers, payload) = frame.get(line_len..frame.len() - 2)?.split_at_checked(headers_len)?;
    let part = |part| frame.slice_ref(part);
    let reply = words.next().map(part).unwrap_or_default();
    Some(Message { subject: part(subject), sid, reply, headers: part(headers), payload: part(payload) })
}

fn words(line: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    line.split(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n')).filter(|word| !word.is_empty())
}

fn number(word: &[u8]) -> Option<u64> {
    std::str::from_utf8(word).ok()?.parse().ok()
}

/// Appends a message whose reply subject is made of these parts.
pub fn encode(out: &mut Vec<u8>, role: Role, subject: &Word, reply: &[&Word], headers: &[u8], payload: &[u8]) {
    let total = headers.len() + payload.len();
    let (verb, sizes) = match (role, headers.len()) {
        (Role::Client, 0) => ("PUB ", format!(" {total}\r\n")),
        (Role::Leaf, 0) => ("LMSG ", format!(" {total}\r\n")),
        (Role::Client, len) => ("HPUB ", format!(" {len} {total}\r\n")),
        (Role::Leaf, len) => ("HMSG ", format!(" {len} {total}\r\n")),
    };
    out.extend_from_slice(verb.as_bytes());
    out.extend_from_slice(subject);
    if !reply.is_empty() {
        out.push(b' ');
    }
    for part in reply.iter().map(|word| &***word).chain([sizes.as_bytes(), headers, payload, b"\r\n"]) {
        out.extend_from_slice(part);
    }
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
