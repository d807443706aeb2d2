//! The subject under which a stream has stored a message. Between servers, it follows the acknowledgement subject and an `@`.
//!
//! A leafnode can write any subject there, also one that it may not publish to. Such a message cannot be rejected: a leafnode
//! that may only publish to inboxes must still deliver its streams to consumers, mirrors and sources. It is marked instead
//! ([`Message::is_claimed`]), and receivers that would mistake it for an ordinary message on that subject see the subject that
//! it was published to.
//!
//! These receivers may be on other servers, so the mark travels with the message, as leading zeros in the last token of the
//! acknowledgement subject. That token is a number, and servers and clients that do not know the mark read the same number.

use jetstream_api::api_subjects::ACK_PREFIX;
use protocol::{Word, WordBuf};

use super::gateway_reply;
use crate::deliver::Message;

/// The tokens of an acknowledgement subject before its last one; only these may contain an `@` of their own.
const ACK_TOKENS_MIN: usize = 8;

const CLAIM_MARK: &Word = Word::constant(b"000");

/// The reply subject for another server, if the message has a stored subject.
#[inline]
pub(super) fn join(message: &Message<'_>) -> Option<WordBuf> {
    let Message { reply, shown, .. } = *message;
    if shown == message.subject || !reply.starts_with(ACK_PREFIX.as_bytes()) {
        return None;
    }
    let (mark, at) = if message.is_claimed { (CLAIM_MARK, last_token(reply)) } else { (Word::EMPTY, 0) };
    Some(WordBuf::concat([&reply[..at], mark, &reply[at..], const { Word::constant(b"@") }, shown]))
}

/// Separates the stored subject from the acknowledgement subject. `unmarked` holds the latter if it had the mark.
#[inline]
pub(super) fn split<'a>(message: Message<'a>, unmarked: &'a mut Option<WordBuf>) -> Message<'a> {
    let whole = message.reply;
    if !gateway_reply::without_prefix(whole).starts_with(ACK_PREFIX.as_bytes()) {
        return message;
    }
    let from = memchr::memchr_iter(b'.', whole).nth(ACK_TOKENS_MIN - 1);
    let at = from.and_then(|from| Some(from + memchr::memchr(b'@', &whole[from..])?));
    let Some(at) = at.filter(|at| at + 1 < whole.len()) else { return message };
    let reply = &whole[..at];
    let shown = &whole[at + 1..];
    let last = last_token(reply);
    if !reply[last..].starts_with(CLAIM_MARK) {
        return Message { reply, shown, ..message };
    }
    let reply = unmarked.insert(WordBuf::concat([&reply[..last], &reply[last + CLAIM_MARK.len()..]]));
    Message { reply, shown, is_claimed: true, ..message }
}

/// Where the last token begins.
fn last_token(subject: &[u8]) -> usize {
    memchr::memrchr(b'.', subject).map_or(0, |dot| dot + 1)
}

#[cfg(test)]
mod tests {
    use jetstream_api::api_subjects::AckSubject;

    use super::*;

    #[test]
    fn the_stored_subject_and_the_mark_survive_a_hop() {
        for reply in ["$JS.ACK.S.C@x.1.2.3.4.0", "$JS.ACK.hub.hash.S.C.1.2.3.4.50"] {
            for is_claimed in [false, true] {
                let plain = Message::checked(b"inbox", reply.as_bytes(), None, b"\r\n").unwrap();
                let sent = Message { shown: Word::constant(b"a@b.000"), is_claimed, ..plain };
                let (joined, mut unmarked) = (join(&sent).unwrap(), None);
                let got = split(Message { reply: &joined, ..plain }, &mut unmarked);
                assert_eq!((got.reply, got.shown, got.is_claimed), (sent.reply, sent.shown, is_claimed));
                // This is what a server reads that does not know the mark.
                let kept = std::str::from_utf8(joined.strip_suffix(b"@a@b.000").unwrap()).unwrap();
                assert_eq!(AckSubject::parse(kept).unwrap().to_string(), reply);
            }
        }
    }
}
