//! [`Message`]: what a subscription or a request receives.

use bytes::Bytes;

use crate::headers::{HeaderMap, VERSION};
use crate::wire;

/// A received message. Bytes of its subjects that are not UTF-8 are replaced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    pub subject: String,
    pub reply: Option<String>,
    pub payload: Bytes,
    pub headers: Option<HeaderMap>,
    /// The code in the first line of the headers.
    pub status: Option<StatusCode>,
    /// The words after that code.
    pub description: Option<String>,
}

/// A status of three digits, with which a server responds in place of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StatusCode(u16);

impl StatusCode {
    pub const IDLE_HEARTBEAT: Self = Self(100);
    pub const NOT_FOUND: Self = Self(404);
    pub const NO_RESPONDERS: Self = Self(503);

    pub const fn as_u16(self) -> u16 {
        self.0
    }
}

impl Message {
    /// Returns the bytes of the headers, which are empty without any.
    pub(crate) fn header_block(&self) -> &[u8] {
        self.headers.as_ref().map(HeaderMap::block).unwrap_or_default()
    }
}

impl From<wire::Message> for Message {
    fn from(received: wire::Message) -> Self {
        let mut message = Self { subject: text(&received.subject), payload: received.payload, ..Self::default() };
        if !received.reply.is_empty() {
            message.reply = Some(text(&received.reply));
        }
        if received.headers.is_empty() {
            return message;
        }
        message.headers = Some(HeaderMap::from_block(received.headers.to_vec()));
        if let Some((status, description)) = status_of(&received.headers) {
            message.status = Some(status);
            message.description = (!description.is_empty()).then(|| text(description));
        }
        message
    }
}

fn text(bytes: &[u8]) -> String {
    // This check is several times faster than the one of the lossy conversion.
    match str::from_utf8(bytes) {
        Ok(text) => text.to_owned(),
        Err(_) => String::from_utf8_lossy(bytes).into_owned(),
    }
}

/// Reads the first line of a block such as `NATS/1.0 408 Request Timeout`.
fn status_of(block: &[u8]) -> Option<(StatusCode, &[u8])> {
    let first_line = block.split(|byte| *byte == b'\n').next()?;
    let after_version = first_line.strip_prefix(VERSION.as_bytes())?.trim_ascii();
    let mut parts = after_version.splitn(2, |byte| *byte == b' ');
    let code = str::from_utf8(parts.next()?).ok()?.parse().ok()?;
    if !(100..1000).contains(&code) {
        return None;
    }
    Some((StatusCode(code), parts.next().unwrap_or_default().trim_ascii()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutate::fuzz;

    fn with_block(block: &[u8]) -> Message {
        wire::Message { headers: block.to_vec().into(), ..wire::Message::default() }.into()
    }

    #[test]
    fn a_status_is_read_from_the_first_line() {
        let timeout = with_block(b"NATS/1.0 408 Request Timeout\r\nA: b\r\n\r\n");
        assert_eq!((timeout.status, timeout.description.as_deref()), (Some(StatusCode(408)), Some("Request Timeout")));
        let bare = with_block(b"NATS/1.0 503\r\n\r\n");
        assert_eq!((bare.status, bare.description), (Some(StatusCode::NO_RESPONDERS), None));
        assert_eq!(with_block(b"NATS/1.0\r\n503: b\r\n\r\n").status, None);
    }

    #[test]
    fn any_block_is_received_unchanged() {
        let seed = b"NATS/1.0 100 Idle\r\nA: b\r\n\r\n".to_vec();
        fuzz(vec![seed], &["\r", "\n", " ", "65536", "\u{e9}"], 1000, |input| {
            let message = with_block(input);
            assert_eq!(message.header_block(), input);
            message.status.is_some()
        });
    }
}
