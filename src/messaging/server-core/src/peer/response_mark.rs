//! Carries [`Publisher::may_command`] to other servers.
//!
//! A client chooses the subject of a response, a delivery or a republished message. On another server, a mapping or an import can
//! turn any subject into a request, so the sender cannot tell which are dangerous. It marks all that it publishes, and each server
//! passes the mark on. The mark follows the queue groups of the line, and names the group `_` twice, as no other line does.
//!
//! nats-server and earlier releases do not know the mark. They receive nothing that looks like a request under any prefix. An
//! ordinary message can look like that too, so its account counts what is [`Withheld`].

use jetstream_api::api_subjects::{API_PREFIX, ApiRequest};
use parking_lot::Mutex;
use protocol::{Queues, QueuesBuf, Word, queue_names};
use subject::subject::token_at;

use super::{Peer, gateway_reply};
use crate::deliver::Publisher;

const MARK: &[u8] = b"_ _";

/// Messages of one account that were not sent to other servers.
#[derive(Debug)]
pub struct Withheld {
    /// How many; a message counts once for each server.
    pub count: u64,
    /// The name of the server that the first was for.
    pub server: String,
    /// The subject of the first.
    pub subject: String,
}

impl Withheld {
    #[cold]
    pub(super) fn record(counted: &Mutex<Option<Box<Self>>>, peer: &Peer, subject: &[u8]) {
        let first = || {
            let subject = String::from_utf8_lossy(subject).into_owned();
            Box::new(Self { count: 0, server: peer.traits.name.clone(), subject })
        };
        counted.lock().get_or_insert_with(first).count += 1;
    }
}

impl Publisher<'_> {
    /// Whether a message must not go to a peer, because that or a server behind it could execute the message as a request.
    /// If so, it is counted.
    #[inline]
    pub(super) fn withholds(&self, peer: &Peer, subject: &[u8]) -> bool {
        let subject = gateway_reply::without_prefix(subject);
        let is_withheld = !self.may_command
            && (is_request(subject) || !peer.traits.has_response_mark && is_prefixed_request(subject));
        if is_withheld {
            Withheld::record(&self.account.withheld, peer, subject);
        }
        is_withheld
    }

    /// Returns the queue groups with the mark, if the line to this peer needs it.
    #[inline]
    pub(super) fn marked(&self, peer: &Peer, queues: &Queues) -> Option<QueuesBuf> {
        (!self.may_command && peer.traits.has_response_mark).then(|| join(queues))
    }
}

fn join(queues: &[u8]) -> QueuesBuf {
    let mut marked = QueuesBuf::default();
    for name in queue_names(queues).chain(queue_names(MARK)).filter_map(Word::required) {
        marked.push(name);
    }
    marked
}

/// Returns the queue groups of a line without the mark, and whether it had one.
#[inline]
pub(super) fn split(queues: &[u8]) -> (&[u8], bool) {
    match queues.strip_suffix(MARK) {
        Some(rest) if rest.is_empty() || rest.ends_with(b" ") => (rest.trim_ascii_end(), true),
        Some(_) | None => (queues, false),
    }
}

fn is_request(subject: &[u8]) -> bool {
    let is_jetstream =
        || matches!(token_at(subject, 1), Some(b"API" | b"ACK" | b"FC")) || token_at(subject, 2) == Some(b"API");
    subject.starts_with(b"$SYS.REQ.") || subject.starts_with(b"$JS.") && is_jetstream()
}

/// Whether a subject ends as a request about a stream or a consumer does, which is how accounts import the API of others.
fn is_prefixed_request(subject: &[u8]) -> bool {
    memchr::memchr_iter(b'.', subject).any(|dot| {
        let (prefix, rest) = subject.split_at(dot);
        // The advisory about a paused consumer ends as the request does.
        (rest.starts_with(b".STREAM.") || rest.starts_with(b".CONSUMER."))
            && !prefix.ends_with(b".ADVISORY")
            && ApiRequest::parse(&format!("{API_PREFIX}{}", String::from_utf8_lossy(rest))).is_some()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mark_is_told_from_every_queue_group() {
        for queues in ["", "q", "_", "a_ _", "a b _", "_ a"].map(str::as_bytes) {
            assert_eq!(split(queues), (queues, false));
            assert_eq!(split(&join(queues)), (queues, true));
        }
        assert_eq!(**join(b"q"), *b"q _ _");
    }

    #[test]
    fn requests_are_recognised_under_any_prefix() {
        for subject in ["BANK.API.STREAM.DELETE.S", "a.CONSUMER.DELETE.S.C", "a.STREAM.b.STREAM.PURGE.S"] {
            assert!(is_prefixed_request(subject.as_bytes()), "{subject}");
        }
        for subject in ["_INBOX.a.1", "log.INFO", "video.STREAM.7", "from.$JS.EVENT.ADVISORY.CONSUMER.PAUSE.S.C"] {
            assert!(!is_prefixed_request(subject.as_bytes()), "{subject}");
        }
    }
}
