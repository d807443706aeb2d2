//! The properties of a message as NATS headers, and back.
//!
//! A user property is a header of the same name, unless that could change the header block or instruct the server.
//! Such properties, content types and correlation data are percent-encoded.

use clock::Timestamp;
use protocol::HeaderBlock;

use crate::codec::{Properties, as_text, encode, property};
use crate::names::header;
use crate::topic;

/// The first line of a header block.
pub(crate) const FIRST_LINE: &[u8] = b"NATS/1.0\r\n";
pub(crate) const LINE_END: &[u8] = b"\r\n";

/// Headers that servers act on or add.
const NATS_PREFIX: &str = "Nats-";

/// Appends a header line.
#[inline]
pub(crate) fn add(lines: &mut Vec<u8>, name: &str, value: &[u8]) {
    for part in [name.as_bytes(), b":", &protocol::one_line(value), LINE_END] {
        lines.extend_from_slice(part);
    }
}

/// A number in a header.
pub(crate) fn number<T: std::str::FromStr>(value: &[u8]) -> Option<T> {
    std::str::from_utf8(value).ok()?.parse().ok()
}

/// The value of a header in lines that this module has written.
pub(crate) fn find<'a>(lines: &'a [u8], name: &str) -> Option<&'a [u8]> {
    let mut lines = lines.split(|byte| *byte == b'\n');
    lines.find_map(|line| line.strip_prefix(name.as_bytes())?.strip_prefix(b":")?.strip_suffix(b"\r"))
}

/// The header lines for all properties but the expiry; `None` if the response topic has no subject.
pub(crate) fn to_lines(properties: &Properties<'_>) -> Option<Vec<u8>> {
    let mut lines = Vec::new();
    if properties.is_text {
        add(&mut lines, header::FORMAT, b"1");
    }
    if let Some(content_type) = properties.content_type {
        add(&mut lines, header::CONTENT_TYPE, &escape(content_type.as_bytes()));
    }
    if let Some(response) = properties.response_topic {
        let mut subject = Vec::new();
        topic::to_subject(response, &mut subject).then(|| add(&mut lines, header::RESPONSE, &subject))?;
    }
    if let Some(correlation) = properties.correlation {
        add(&mut lines, header::CORRELATION, &escape(correlation));
    }
    for (name, value) in &properties.user {
        let is_plain = !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
            && !has_prefix(name.as_bytes(), NATS_PREFIX)
            && !has_prefix(name.as_bytes(), header::PREFIX)
            && value.trim() == *value
            && !value.contains(char::is_control);
        if is_plain {
            add(&mut lines, name, &[b" ", value.as_bytes()].concat());
        } else {
            add(&mut lines, header::PROPERTY, &[escape(name.as_bytes()), escape(value.as_bytes())].join(&b':'));
        }
    }
    Some(lines)
}

/// A header block with this correlation data.
pub(crate) fn with_correlation(headers: &[u8], correlation: &[u8]) -> Vec<u8> {
    protocol::set_header(headers, header::CORRELATION, &escape(correlation))
}

/// Adds the time at which a message expires that is published now.
pub(crate) fn add_expiry(lines: &mut Vec<u8>, seconds: Option<u32>, now: Timestamp) {
    if let Some(seconds) = seconds {
        let at = milliseconds(now).saturating_add(i64::from(seconds) * 1000);
        add(lines, header::EXPIRES, itoa::Buffer::new().format(at).as_bytes());
    }
}

/// The seconds until the time in an expiry header, rounded up; `None` if it has passed.
pub(crate) fn seconds_left(expires: &[u8], now: Timestamp) -> Option<u32> {
    let left = u64::try_from(number::<i64>(expires)?.checked_sub(milliseconds(now))?).ok()?;
    Some(u32::try_from(left.div_ceil(1000)).unwrap_or(u32::MAX))
}

fn milliseconds(time: Timestamp) -> i64 {
    time.nanos() / 1_000_000
}

/// Appends the properties of a NATS message to `out`. What a packet cannot carry is left out.
pub(crate) fn from_headers(headers: &[u8], reply: &[u8], now: Timestamp, out: &mut Vec<u8>) {
    let mut response = reply;
    let mut is_of_mqtt = false;
    // A client closes its connection if a property is repeated.
    let mut is_text = false;
    let mut content_type = None;
    let mut correlation = None;
    let mut expiry = None;
    for (name, value) in HeaderBlock::new(headers).fields() {
        match as_text(name).unwrap_or(header::PREFIX) {
            header::PUBLISHED | header::RETAINED_FLAGS => is_of_mqtt = true,
            header::FORMAT => is_text = value == b"1",
            header::CONTENT_TYPE => content_type = Some(unescape(value)),
            header::RESPONSE => response = value,
            header::CORRELATION => correlation = Some(unescape(value)),
            header::EXPIRES => expiry = seconds_left(value, now),
            header::PROPERTY => {
                let mut parts = value.splitn(2, |byte| *byte == b':').map(unescape);
                user_property(out, &parts.next().unwrap_or_default(), &parts.next().unwrap_or_default());
            }
            _ if has_prefix(name, header::PREFIX) || (is_of_mqtt && has_prefix(name, NATS_PREFIX)) => {}
            _ => user_property(out, name, value),
        }
    }
    if is_text {
        encode::fixed_property(out, property::PAYLOAD_FORMAT, [1]);
    }
    if let Some(seconds) = expiry {
        encode::fixed_property(out, property::MESSAGE_EXPIRY, seconds.to_be_bytes());
    }
    if let Some(content_type) = content_type.filter(|text| is_text_field(text)) {
        encode::binary_property(out, property::CONTENT_TYPE, &content_type);
    }
    let mut topic = Vec::new();
    if !response.is_empty()
        && topic::from_subject(response, &mut topic)
        && !topic.iter().any(|byte| b"+#".contains(byte))
    {
        encode::binary_property(out, property::RESPONSE_TOPIC, &topic);
    }
    if let Some(correlation) = correlation {
        encode::binary_property(out, property::CORRELATION, &correlation);
    }
}

fn user_property(out: &mut Vec<u8>, name: &[u8], value: &[u8]) {
    if is_text_field(name) && is_text_field(value) {
        encode::binary_property(out, property::USER, name);
        encode::binary(out, value);
    }
}

fn is_text_field(bytes: &[u8]) -> bool {
    bytes.len() <= usize::from(u16::MAX) && as_text(bytes).is_some()
}

fn has_prefix(name: &[u8], prefix: &str) -> bool {
    name.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix.as_bytes()))
}

/// Writes lower-case digits, which subscribers and stored messages have always had. `percent_encoding` writes upper-case ones.
fn escape(bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    for &byte in bytes {
        if byte.is_ascii_graphic() && byte != b'%' && byte != b':' {
            out.push(byte);
        } else {
            out.extend_from_slice(&[b'%', hex_digit(byte >> 4), hex_digit(byte)]);
        }
    }
    out
}

/// The lower four bits as a digit.
pub(crate) fn hex_digit(bits: u8) -> u8 {
    b"0123456789abcdef"[usize::from(bits & 0xf)]
}

pub(crate) fn unescape(text: &[u8]) -> Vec<u8> {
    percent_encoding::percent_decode(text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::encode::{Flags, PublishHead};
    use crate::codec::{LENGTH_MAX, Packet, Version, decode};

    #[test]
    fn properties_come_back_from_headers_and_add_no_instruction() {
        let user =
            vec![("a", "1"), ("a", ""), ("", "x"), ("b:c", " d "), ("e", "f\r\nNats-Rollup: all"), ("nats-ttl", "1")];
        let sent = Properties {
            is_text: true,
            message_expiry: Some(5),
            content_type: Some("text/plain; q=100%"),
            response_topic: Some("/a.b"),
            correlation: Some(b"\0\r\n%41\xff"),
            user,
            ..Properties::default()
        };
        let now = Timestamp::from_nanos(1_500_000);
        let mut lines = to_lines(&sent).unwrap();
        add_expiry(&mut lines, sent.message_expiry, now);
        let block = [FIRST_LINE, &lines, LINE_END].concat();
        assert!(HeaderBlock::new(&block).fields().all(|(name, _)| name == b"a" || has_prefix(name, header::PREFIX)));
        let (mut properties, mut packet) = (Vec::new(), Vec::new());
        from_headers(&block, b"other", now, &mut properties);
        PublishHead { flags: Flags::default(), topic: b"t", properties: Some(&properties), payload_length: 0 }
            .write(&mut packet);
        let Ok(Some((Packet::Publish(publish), _))) = decode(&packet, Some(Version::V5), LENGTH_MAX) else { panic!() };
        assert_eq!(publish.properties.as_deref(), Some(&sent));
    }

    #[test]
    fn the_time_that_is_left_is_rounded_up_until_it_has_passed() {
        let at = |millis: i64| seconds_left(b"2000", Timestamp::from_nanos(millis * 1_000_000));
        assert_eq!([at(0), at(1), at(1000), at(2000), at(2001)], [Some(2), Some(2), Some(1), Some(0), None]);
    }
}
