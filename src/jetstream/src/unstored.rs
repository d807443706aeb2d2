//! Messages for a [reader](jetstream_api::reader) on a subject that a stream stores. Subscribers receive them, and streams do not.
//!
//! A reader chooses its reply and deliver subjects, and could otherwise write to a stream. That stream may run on any server, so each
//! such message has a header, by which the stream ignores it. It counts only in messages of servers, and under any subject, since a
//! mapping may change that on the way. No stream stores the header. Otherwise a publisher could keep the republished or delivered
//! copy of its message out of another stream.
//!
//! Streams and consumers keep a reply subject for long, and respond to it in many places. So they receive it with a *tag*, a blank
//! before the subject, and [`Outputs`](crate::Outputs) adds the header to all that is sent there. No subject contains a blank, so a
//! message whose tag is not removed reaches nobody.

use std::borrow::Cow;
use std::sync::LazyLock;

use jetstream_api::ConsumerConfig;
use memchr::memmem::Finder;

/// Its value has no meaning.
const HEADER: &str = "Nats-Rs-Unstored";

/// The metadata key of a push consumer whose messages get the header. It only restricts, so it does not matter who has set it.
pub const CONSUMER_KEY: &str = "_reader.unstored";

const TAG: &[u8] = b" ";

/// Returns `subject` with the tag.
pub fn tagged(subject: &[u8]) -> Vec<u8> {
    [TAG, subject].concat()
}

/// Returns a subject without the tag, if it has one.
#[inline]
pub fn untagged(subject: &[u8]) -> &[u8] {
    subject.strip_prefix(TAG).unwrap_or(subject)
}

#[inline]
pub(crate) fn is_tagged(subject: &[u8]) -> bool {
    subject.starts_with(TAG)
}

/// Returns the deliver subject of a push consumer, with the tag if it needs one.
pub(crate) fn destination(config: &ConsumerConfig) -> Cow<'_, [u8]> {
    let subject = config.deliver_subject.as_bytes();
    if config.metadata.contains_key(CONSUMER_KEY) { Cow::Owned(tagged(subject)) } else { Cow::Borrowed(subject) }
}

/// Returns `headers` with the header.
pub fn mark(headers: &[u8]) -> Vec<u8> {
    protocol::set_header(headers, HEADER, b"true")
}

/// Whether a message has the header.
pub fn is_marked(headers: &[u8]) -> bool {
    store::header_value(headers, HEADER).is_some()
}

/// Returns `headers` without the header, or `None` if they do not contain its name.
///
/// It also finds a malformed line, which a later change of the headers could turn into a valid one.
#[inline]
pub fn unmarked(headers: &[u8]) -> Option<Vec<u8>> {
    static NAME: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(HEADER));
    (!headers.is_empty() && NAME.find(headers).is_some()).then(|| protocol::remove_header(headers, HEADER))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Outputs;

    #[test]
    fn whatever_is_sent_to_a_tagged_subject_is_marked() {
        let inbox = tagged(b"inbox");
        let mut outputs = Outputs::default();
        outputs.send(&inbox, b"", b"", b"body");
        outputs.send(&inbox, b"", b"NATS/1.0 404 No Messages\r\n\r\n", b"body");
        outputs.send(&inbox, b"", b"NATS/1.0\r\nNats-Rs-Unstored: other\r\n\r\n", b"body");
        outputs.send_to(&inbox, b"other", b"ack", |body| {
            body.extend_from_slice(b"body");
            0
        });
        for message in outputs.iter() {
            assert_eq!((untagged(message.to), message.payload()), (&b"inbox"[..], &b"body"[..]));
            assert!(is_marked(message.headers()));
        }
        assert!(outputs.iter().nth(1).unwrap().headers().starts_with(b"NATS/1.0 404 No Messages\r\n"));
    }
}
