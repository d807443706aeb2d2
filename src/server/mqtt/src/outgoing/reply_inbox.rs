//! Reply subjects that carry a response topic and correlation data, so that a NATS service need not know MQTT.
//!
//! The form is `_INBOX.<random>.<check>.c<correlation data in base64>.<subject of the response topic>`. The check keeps a
//! service that may only respond from choosing another topic.

use clock::Rng;
use data_encoding::BASE64URL_NOPAD;
use jetstream_api::short_hash;

use crate::names::ID_LENGTH;

/// Longer correlation data is only passed on in its header.
const CORRELATION_BYTES_MAX: usize = 256;

#[derive(Clone, Debug)]
pub(crate) struct ReplyInbox {
    prefix: String,
    secret: String,
}

impl ReplyInbox {
    pub(crate) fn new(rng: &mut Rng) -> Self {
        Self { prefix: format!("_INBOX.{}.", rng.alphanumeric(ID_LENGTH)), secret: rng.alphanumeric(ID_LENGTH) }
    }

    /// The subject to subscribe to.
    pub(crate) fn filter(&self) -> String {
        format!("{}>", self.prefix)
    }

    pub(crate) fn reply_subject(&self, response: &[u8], correlation: &[u8]) -> Option<Vec<u8>> {
        let response = std::str::from_utf8(response).ok().filter(|_| correlation.len() <= CORRELATION_BYTES_MAX)?;
        let rest = format!("c{}.{response}", BASE64URL_NOPAD.encode(correlation));
        Some(format!("{}{}.{rest}", self.prefix, self.check(&rest)).into_bytes())
    }

    /// The subject of the response topic, and the correlation data.
    pub(super) fn read<'a>(&self, reply: &'a [u8]) -> Option<(&'a [u8], Vec<u8>)> {
        let (check, rest) = std::str::from_utf8(reply).ok()?.strip_prefix(&self.prefix)?.split_once('.')?;
        let (correlation, response) = rest.strip_prefix('c').filter(|_| check == self.check(rest))?.split_once('.')?;
        Some((response.as_bytes(), BASE64URL_NOPAD.decode(correlation.as_bytes()).ok()?))
    }

    fn check(&self, rest: &str) -> String {
        short_hash(&format!("{rest} {}", self.secret))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_subject_leads_to_its_own_topic_only() {
        let inbox = ReplyInbox::new(&mut Rng::seeded(1));
        let reply = inbox.reply_subject(b"a.b", b"\0.").unwrap();
        assert_eq!(inbox.read(&reply), Some((b"a.b".as_slice(), b"\0.".to_vec())));
        assert_eq!(inbox.read(&[&reply, b"c".as_slice()].concat()), None);
    }
}
