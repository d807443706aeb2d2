//! Incremental decoding of what other servers send on routes, gateways and leafnode connections.
//!
//! Source: NATS documentation, "NATS Cluster Protocol" and "Leaf Node Protocol". Observed: nats-server 2.15.1.

use super::{
    ClientOp, Decoded, DecoderLimits, Front, Words, bad, decode_any, has_line_end, is_blank, parse_size, take_body,
    take_line, unknown,
};
use crate::error::Error;
use crate::word::{Queues, Word, ends_word};

/// Which words the operations of a connection have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PeerGrammar {
    /// Operations name their account. They don't on pinned routes and leafnode connections.
    pub has_account: bool,
    /// `LS+` and `LMSG` name the cluster of a leafnode, as they do on routes.
    pub has_origin: bool,
    /// `LS-` names it, too.
    pub has_origin_in_removals: bool,
}

/// A message between servers. Absent words are empty.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PeerMessage<'a> {
    /// The cluster of the leafnode that it comes from.
    pub origin: &'a Word,
    pub account: &'a Word,
    pub subject: &'a Word,
    pub reply: &'a Word,
    /// The queue groups that the receiver must serve, separated by blanks.
    pub queues: &'a Queues,
    /// Bytes of the header block at the start of the body.
    pub header_length: Option<usize>,
    /// Headers, payload and the closing CR LF.
    pub body: &'a [u8],
}

/// A change of a server's interest. Absent words are empty.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PeerInterest<'a> {
    /// The cluster of the leafnode that has the interest.
    pub origin: &'a Word,
    pub account: &'a Word,
    /// The subject, unchecked.
    pub subject: &'a Word,
    pub queue: &'a Word,
    /// The members of the queue group, 1 without a group, and 0 if the interest has ended.
    pub weight: u32,
}

/// One operation of another server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerOp<'a> {
    /// `RMSG`, `HMSG` or `LMSG`.
    Message(PeerMessage<'a>),
    /// `RS+`, `RS-`, `LS+` or `LS-`.
    Interest(PeerInterest<'a>),
    /// `A-`: a gateway has no plain interest in this account.
    NoInterest(&'a [u8]),
    Ping,
    Pong,
    /// CONNECT with its JSON.
    Connect(&'a [u8]),
    /// INFO with its JSON.
    Info(&'a [u8]),
    /// `+OK` or `A+`, which have no effect.
    Ok,
    /// `-ERR` with its text.
    Err(&'a [u8]),
}

/// The front of a server's input.
pub type PeerDecoded<'a> = Front<PeerOp<'a>>;

const PARTIAL: PeerDecoded<'static> = PeerDecoded::Partial { needed: 0 };

/// Decodes the operation at the front of `input`.
///
/// # Errors
/// What is wrong with it; the connection must be closed.
#[inline]
pub fn decode_peer<'a>(
    input: &'a [u8],
    grammar: PeerGrammar,
    limits: &DecoderLimits,
) -> Result<PeerDecoded<'a>, Error> {
    let letter = |at: usize| input.get(at).map(u8::to_ascii_uppercase);
    let message = |verb, has_origin| decode_message(input, verb, PeerGrammar { has_origin, ..grammar }, limits);
    let interest = |verb, has_origin| decode_interest(input, verb, PeerGrammar { has_origin, ..grammar }, limits);
    match (letter(0), letter(1), letter(2)) {
        (Some(b'R'), Some(b'S'), Some(b'-')) => interest("RS-", false),
        (Some(b'R'), Some(b'S'), _) => interest("RS+", false),
        (Some(b'R'), ..) => message("RMSG", false),
        (Some(b'L'), Some(b'S'), Some(b'-')) => interest("LS-", grammar.has_origin_in_removals),
        (Some(b'L'), Some(b'S'), _) => interest("LS+", grammar.has_origin),
        (Some(b'L'), ..) => message("LMSG", grammar.has_origin),
        (Some(b'H'), ..) => message("HMSG", false),
        (Some(b'A'), Some(b'-'), _) => Ok(take_line(input, b"A-", limits)?
            .map_or(PARTIAL, |line| PeerDecoded::Op(PeerOp::NoInterest(line.arguments), line.length))),
        (Some(b'A'), ..) => {
            Ok(take_line(input, b"A+", limits)?.map_or(PARTIAL, |line| PeerDecoded::Op(PeerOp::Ok, line.length)))
        }
        (Some(b'S' | b'U'), ..) | (Some(b'P'), Some(b'U'), _) => Err(unknown(input)),
        _ => decode_as_for_clients(input, limits),
    }
}

/// The names in [`PeerMessage::queues`].
pub fn queue_names(queues: &[u8]) -> impl Iterator<Item = &[u8]> {
    queues.split(|byte| is_blank(*byte)).filter(|name| !name.is_empty())
}

fn decode_as_for_clients<'a>(input: &'a [u8], limits: &DecoderLimits) -> Result<PeerDecoded<'a>, Error> {
    let Decoded::Op(op, length) = decode_any(input, limits)? else { return Ok(PARTIAL) };
    let op = match op {
        ClientOp::Ping => PeerOp::Ping,
        ClientOp::Pong => PeerOp::Pong,
        ClientOp::Connect(json) => PeerOp::Connect(json),
        ClientOp::Info(json) => PeerOp::Info(json),
        ClientOp::Ok => PeerOp::Ok,
        ClientOp::Err(text) => PeerOp::Err(text),
        ClientOp::Publish(_) | ClientOp::Subscribe { .. } | ClientOp::Unsubscribe { .. } => return Err(unknown(input)),
    };
    Ok(PeerDecoded::Op(op, length))
}

fn decode_interest<'a>(
    input: &'a [u8],
    verb: &'static str,
    grammar: PeerGrammar,
    limits: &DecoderLimits,
) -> Result<PeerDecoded<'a>, Error> {
    let Some(line) = take_line(input, verb.as_bytes(), limits)? else { return Ok(PARTIAL) };
    let parse = || {
        let words = Words::<5>::split(line.arguments, ends_word)?;
        let mut words = words.get();
        let origin = if grammar.has_origin { *words.split_off_first()? } else { &[] };
        let account = if grammar.has_account { *words.split_off_first()? } else { &[] };
        let is_added = verb.ends_with('+');
        let (subject, queue, weight) = match *words {
            [subject] => (subject, &[][..], u32::from(is_added)),
            [subject, queue] if !is_added => (subject, queue, 0),
            // Observed: a weight that is not a positive number counts as 1.
            [subject, queue, weight] if is_added => {
                (subject, queue, u32::try_from(parse_size(weight).unwrap_or(1).max(1)).ok()?)
            }
            _ => return None,
        };
        let [origin, account, subject, queue] = [origin, account, subject, queue].map(Word::unchecked);
        Some(PeerInterest { origin, account, subject, queue, weight })
    };
    let interest = parse().ok_or_else(|| bad(verb, line.arguments))?;
    Ok(PeerDecoded::Op(PeerOp::Interest(interest), line.length))
}

#[inline]
fn decode_message<'a>(
    input: &'a [u8],
    verb: &'static str,
    grammar: PeerGrammar,
    limits: &DecoderLimits,
) -> Result<PeerDecoded<'a>, Error> {
    let Some(line) = take_line(input, verb.as_bytes(), limits)? else { return Ok(PARTIAL) };
    let has_header_length = grammar.has_origin || verb.starts_with('H');
    let (message, size) =
        message_head(line.arguments, grammar, has_header_length).ok_or_else(|| bad(verb, line.arguments))?;
    Ok(match take_body(input, &line, size, limits)? {
        Front::Op(body, length) => PeerDecoded::Op(PeerOp::Message(PeerMessage { body, ..message }), length),
        Front::Partial { needed } => PeerDecoded::Partial { needed },
    })
}

/// A message without its body, and the size of that.
#[inline]
fn message_head(mut rest: &[u8], grammar: PeerGrammar, has_header_length: bool) -> Option<(PeerMessage<'_>, usize)> {
    if has_line_end(rest) {
        return None;
    }
    let size = parse_size(last_word(&mut rest)?)?;
    let header_length = if has_header_length { parse_size(last_word(&mut rest)?)? } else { 0 };
    let origin = if grammar.has_origin { first_word(&mut rest)? } else { &[] };
    let account = if grammar.has_account { first_word(&mut rest)? } else { &[] };
    let subject = first_word(&mut rest)?;
    let reply = match first_word(&mut rest) {
        None => &[][..],
        Some(reply) if rest.trim_ascii().is_empty() => reply,
        Some(b"+") => first_word(&mut rest)?,
        Some(b"|") => &[],
        Some(_) => return None,
    };
    if header_length > size {
        return None;
    }
    let header_length = (header_length > 0).then_some(header_length);
    let [origin, account, subject, reply] = [origin, account, subject, reply].map(Word::unchecked);
    Some((
        PeerMessage {
            origin,
            account,
            subject,
            reply,
            queues: Queues::unchecked(rest.trim_ascii()),
            header_length,
            body: &[],
        },
        size,
    ))
}

#[inline]
fn first_word<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let from = &rest[rest.iter().position(|byte| !is_blank(*byte))?..];
    let word;
    (word, *rest) = from.split_at(from.iter().position(|byte| is_blank(*byte)).unwrap_or(from.len()));
    Some(word)
}

#[inline]
fn last_word<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let to = &rest[..=rest.iter().rposition(|byte| !is_blank(*byte))?];
    let word;
    (*rest, word) = to.split_at(to.iter().rposition(|byte| is_blank(*byte)).map_or(0, |at| at + 1));
    Some(word)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: DecoderLimits = DecoderLimits { control_line_max: 64, payload_max: 100, headers: true };
    const ROUTE: PeerGrammar = PeerGrammar { has_account: true, has_origin: true, has_origin_in_removals: true };
    const PINNED: PeerGrammar = PeerGrammar { has_account: false, ..ROUTE };

    #[test]
    fn operations_wait_at_every_split_and_are_written_as_they_are_read() {
        let of_routes = [
            "RS+ A s\r\n",
            "RS- A s\r\n",
            "RS+ A s q 12\r\n",
            "RS- A s q\r\n",
            "LS+ C A s q 1\r\n",
            "LS- C A s\r\n",
            "RMSG A s 2\r\nhi\r\n",
            "RMSG A s + 0\r\n\r\n",
            "RMSG A s + r q1 q2 2\r\nhi\r\n",
            "HMSG A s | q 1 2\r\nhi\r\n",
            "LMSG C A s r 0 2\r\nhi\r\n",
            "LMSG C A s 1 2\r\nhi\r\n",
        ];
        let pinned = ["RS+ s\r\n", "LS+ C s\r\n", "RMSG s r 2\r\nhi\r\n"];
        let of_leafnodes = ["LS+ s q 3\r\n", "LS- s\r\n", "LMSG s | q 2\r\nhi\r\n", "HMSG s r 1 2\r\nhi\r\n"];
        for (grammar, texts) in [(ROUTE, &of_routes[..]), (PINNED, &pinned), (PeerGrammar::default(), &of_leafnodes)] {
            for text in texts {
                for end in 0..text.len() {
                    let decoded = decode_peer(&text.as_bytes()[..end], grammar, &LIMITS);
                    assert!(matches!(decoded, Ok(PeerDecoded::Partial { .. })), "{text:?} at {end}");
                }
                let (mut written, is_leafnode) = (Vec::new(), !grammar.has_origin);
                match decode_peer(text.as_bytes(), grammar, &LIMITS) {
                    Ok(PeerDecoded::Op(PeerOp::Interest(interest), _)) => interest.write(is_leafnode, &mut written),
                    Ok(PeerDecoded::Op(PeerOp::Message(message), _)) => {
                        message.write_line(is_leafnode, &mut written);
                        written.extend_from_slice(message.body);
                    }
                    other => panic!("{text:?}: {other:?}"),
                }
                assert_eq!(String::from_utf8(written).unwrap(), *text);
            }
        }
    }

    #[test]
    fn malformed_operations_are_errors() {
        for text in [
            "RMSG A 2\r\n",
            "RMSG A s r q 2\r\n",
            "HMSG A s 3 2\r\n",
            "RMSG A s 101\r\n",
            "RMSG A s\rx 1\r\n",
            "RMSG A s 1\r\nhi\r\n",
            "RS+ A\r\n",
            "RS+ A s q\r\n",
            "PUB s 0\r\n",
            "SUB",
            "RX",
        ] {
            assert!(decode_peer(text.as_bytes(), ROUTE, &LIMITS).is_err(), "{text:?}");
        }
    }
}
