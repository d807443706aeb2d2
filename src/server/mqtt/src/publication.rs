//! A message of an MQTT client, and the NATS messages that it becomes.

use clock::Timestamp;
use jetstream_api::headers::{MSG_ID, TTL};
use protocol::HeaderBlock;
use server_core::{MQTT_STORED_IN, Recipient, is_stored_in};

use crate::codec::Qos;
use crate::codec::encode::Flags;
use crate::names::header;
use crate::properties::{self, FIRST_LINE, LINE_END, add, hex_digit};
use crate::topic;

/// The header blocks of messages without properties and RETAIN, by QoS.
const PLAIN: [&[u8]; 3] =
    [b"NATS/1.0\r\nNmqtt-Pub:0\r\n\r\n", b"NATS/1.0\r\nNmqtt-Pub:1\r\n\r\n", b"NATS/1.0\r\nNmqtt-Pub:2\r\n\r\n"];

/// The start of the line for a user property with a message ID.
const MESSAGE_ID_PROPERTY: &str = "Nmqtt-Prop:Nats-Msg-Id";

/// A message that a client publishes. Each `write` function appends a header block.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Publication<'a> {
    pub(crate) subject: &'a [u8],
    pub(crate) qos: Qos,
    pub(crate) is_retained: bool,
    /// Its properties, as header lines.
    pub(crate) lines: &'a [u8],
    pub(crate) payload: &'a [u8],
}

impl Publication<'_> {
    #[inline]
    fn begin(&self, out: &mut Vec<u8>) {
        let plain = PLAIN[self.qos as usize];
        out.extend_from_slice(&plain[..plain.len() - LINE_END.len()]);
        if self.is_retained {
            add(out, header::RETAIN, b"1");
        }
        out.extend_from_slice(self.lines);
    }

    /// For subscribers, and for the streams of users.
    #[inline]
    pub(crate) fn write_live(&self, out: &mut Vec<u8>) {
        self.begin(out);
        if !self.lines.is_empty()
            && let Some(escaped) = properties::find(self.lines, MESSAGE_ID_PROPERTY)
        {
            let id = properties::unescape(escaped);
            add(out, MSG_ID, if id.iter().any(u8::is_ascii_control) { escaped } else { &id });
        }
        out.extend_from_slice(LINE_END);
    }

    /// For the consumers of subscriptions. With an `id`, the stream ignores a repetition.
    pub(crate) fn write_stored(&self, out: &mut Vec<u8>, from: Option<&str>, id: Option<&str>, now: Timestamp) {
        self.begin(out);
        if let Some(hash) = from {
            add(out, header::FROM, hash.as_bytes());
        }
        self.end_stored(out, id, now);
    }

    /// For the stream of retained messages. Without a payload, it marks the retained message as deleted. With an `id`, the stream
    /// ignores a repetition.
    pub(crate) fn write_retained(
        &self,
        out: &mut Vec<u8>,
        server_hash: &str,
        cluster: Option<&str>,
        user: &str,
        id: Option<&str>,
        now: Timestamp,
    ) {
        let mut topic = Vec::new();
        topic::from_subject(self.subject, &mut topic);
        out.extend_from_slice(FIRST_LINE);
        add(out, header::RETAINED_TOPIC, &topic);
        let flags = [b'-', self.flags_digit()];
        add(out, header::RETAINED_FLAGS, &flags[usize::from(!self.payload.is_empty())..]);
        add(out, header::RETAINED_ORIGIN, server_hash.as_bytes());
        if !user.is_empty() && !user.contains(char::is_control) {
            add(out, header::RETAINED_SOURCE, user.as_bytes());
            if let Some(name) = cluster {
                add(out, header::RETAINED_CLUSTER, name.as_bytes());
            }
        }
        out.extend_from_slice(self.lines);
        self.end_stored(out, id, now);
    }

    /// For a message with QoS 2 until its release. `original` is its subject before a mapping.
    pub(crate) fn write_unreleased(&self, out: &mut Vec<u8>, original: &[u8]) {
        out.extend_from_slice(FIRST_LINE);
        add(out, header::PUBLISHED, &[b'2', self.flags_digit()]);
        add(out, header::SUBJECT, self.subject);
        if original != self.subject {
            add(out, header::MAPPED, original);
        }
        out.extend_from_slice(self.lines);
        out.extend_from_slice(LINE_END);
    }

    fn flags_digit(&self) -> u8 {
        hex_digit(Flags { qos: self.qos, is_retained: self.is_retained, ..Flags::default() }.bits())
    }

    fn end_stored(&self, out: &mut Vec<u8>, id: Option<&str>, now: Timestamp) {
        if let Some(id) = id {
            add(out, MSG_ID, id.as_bytes());
        }
        if let Some(expires) = properties::find(self.lines, header::EXPIRES) {
            let seconds = properties::seconds_left(expires, now).unwrap_or(0).max(1);
            add(out, TTL, itoa::Buffer::new().format(seconds).as_bytes());
        }
        out.extend_from_slice(LINE_END);
    }
}

impl<'a> Publication<'a> {
    /// Reads what [`Publication::write_unreleased`] has written.
    pub(crate) fn read_unreleased(headers: &'a [u8], payload: &'a [u8]) -> Option<Self> {
        let block = HeaderBlock::new(headers);
        let subject = block.get(header::SUBJECT).filter(|subject| subject::subject::is_valid_subject(subject))?;
        let flags = block.get(header::PUBLISHED)?.get(1).and_then(|digit| char::from(*digit).to_digit(16));
        let mut lines = headers.strip_prefix(FIRST_LINE)?.strip_suffix(LINE_END)?;
        for name in [header::PUBLISHED, header::SUBJECT, header::MAPPED] {
            if lines.strip_prefix(name.as_bytes()).is_some_and(|rest| rest.starts_with(b":")) {
                lines = lines.splitn(2, |byte| *byte == b'\n').nth(1)?;
            }
        }
        Some(Self { subject, qos: Qos::ExactlyOnce, is_retained: flags.unwrap_or(0) & 1 != 0, lines, payload })
    }
}

/// What the headers of a message say about its delivery to an MQTT client.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Marks<'a> {
    /// QoS 0 for the messages of NATS clients.
    pub(crate) qos: Qos,
    pub(crate) is_retained: bool,
    pub(crate) is_expired: bool,
    /// Set if it has passed a service import, on this server or another.
    pub(crate) request_info: Option<&'a [u8]>,
    /// The importing accounts that have a copy, see [`MQTT_STORED_IN`].
    pub(crate) stored_in: &'a [u8],
    /// The session hash of its publisher, if that is noted.
    pub(crate) from: &'a [u8],
    /// The subject of its response topic.
    pub(crate) response: &'a [u8],
    /// Whether headers may give it properties.
    pub(crate) has_more: bool,
}

impl<'a> Marks<'a> {
    #[inline]
    pub(crate) fn read(headers: &'a [u8], now: Timestamp) -> Self {
        if headers.is_empty() || headers == PLAIN[0] {
            return Self::default();
        }
        if headers == PLAIN[1] {
            return Self { qos: Qos::AtLeastOnce, ..Self::default() };
        }
        let mut marks = Self { has_more: true, ..Self::default() };
        for (name, value) in HeaderBlock::new(headers).fields() {
            match std::str::from_utf8(name).unwrap_or_default() {
                header::PUBLISHED => {
                    let number = value.first().map(|digit| digit.wrapping_sub(b'0'));
                    marks.qos = number.and_then(Qos::from_number).unwrap_or_default();
                }
                header::RETAIN => marks.is_retained = true,
                header::EXPIRES => marks.is_expired = properties::seconds_left(value, now).is_none(),
                header::REQUEST_INFO => marks.request_info = Some(value),
                MQTT_STORED_IN => marks.stored_in = value,
                header::FROM => marks.from = value,
                header::RESPONSE => marks.response = value,
                _ => {}
            }
        }
        marks
    }

    /// Whether the account of a subscriber stores the message, if that has QoS 1 or 2.
    #[inline]
    pub(crate) fn is_stored_for(&self, to: &Recipient<'_>) -> bool {
        if !to.is_imported && self.request_info.is_none() {
            return true;
        }
        let has = |name: &str| !self.stored_in.is_empty() && is_stored_in(self.stored_in, name);
        to.connection.account().is_some_and(|account| has(account.name.as_str()))
            // A leafnode connection has brought it.
            || (!to.is_imported && self.request_info.is_some_and(|info| has(&String::from_utf8_lossy(info))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreleased_message_has_the_headers_of_nats_server_and_is_read_back() {
        let sent = Publication {
            subject: b"a.b",
            qos: Qos::ExactlyOnce,
            is_retained: true,
            lines: b"k: v\r\n",
            payload: b"x",
        };
        let mut headers = Vec::new();
        sent.write_unreleased(&mut headers, b"old");
        assert_eq!(headers, b"NATS/1.0\r\nNmqtt-Pub:25\r\nNmqtt-Subject:a.b\r\nNmqtt-Mapped:old\r\nk: v\r\n\r\n");
        let read = Publication::read_unreleased(&headers, b"x").unwrap();
        assert_eq!((read.subject, read.is_retained, read.lines), (sent.subject, true, sent.lines));
    }
}
