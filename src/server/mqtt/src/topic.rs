//! Topics as subjects, and back: `/` becomes `.`, `.` becomes `//`, an empty level `/`, `+` becomes `*`, `#` becomes `>`.
//! A space becomes `/%20`, which no other topic has in its subject: there, a slash is doubled or a whole token.
//!
//! Source: NATS documentation, "MQTT": topics and wildcards.

use subject::subject::{is_valid_shape, tokens};

/// Bytes of a subject at most, so that it fits into a stored record and into a line to another server.
const SUBJECT_BYTES_MAX: usize = 48 * 1024;

const GROUP_BYTES_MAX: usize = 255;

const SPACE: &[u8] = b"/%20";

/// Replaces the content of `subject` with the subject of a topic; `false` if it has none.
///
/// A control character could change the meaning of a protocol line, and no stream stores a subject with one.
#[inline]
pub fn to_subject(topic: &str, subject: &mut Vec<u8>) -> bool {
    convert(topic, false, subject)
}

/// The subject of a topic filter. It has none if a wildcard is not a whole level.
///
/// Observed: nats-server 2.15.1 takes the levels `*` and `>` for `+` and `#`.
pub fn filter_to_subject(filter: &str) -> Option<String> {
    let mut subject = Vec::new();
    let is_level = |level: &str| level.len() == 1 || !level.contains(['+', '#']);
    let is_valid = filter.split('/').all(is_level) && convert(filter, true, &mut subject) && is_valid_shape(&subject);
    String::from_utf8(subject).ok().filter(|_| is_valid)
}

/// Whether a shared subscription can have this name, which becomes that of a queue group.
pub(crate) fn is_group(group: &str) -> bool {
    group.len() <= GROUP_BYTES_MAX && !group.contains(' ') && to_subject(group, &mut Vec::new())
}

#[inline]
fn convert(topic: &str, is_filter: bool, subject: &mut Vec<u8>) -> bool {
    subject.clear();
    subject.reserve(topic.len());
    let mut is_level_empty = true;
    for byte in topic.bytes() {
        match byte {
            b'/' if is_level_empty => subject.extend_from_slice(b"/."),
            b'/' => subject.push(b'.'),
            b'.' => subject.extend_from_slice(b"//"),
            b' ' => subject.extend_from_slice(SPACE),
            b'+' if is_filter => subject.push(b'*'),
            b'#' if is_filter => subject.push(b'>'),
            b'+' | b'#' | 0..b' ' | 0x7f => return false,
            _ => subject.push(byte),
        }
        is_level_empty = byte == b'/';
    }
    if is_level_empty {
        subject.push(b'/');
    }
    !topic.is_empty() && subject.len() <= SUBJECT_BYTES_MAX
}

/// Replaces the content of `topic` with the topic of a subject; `false` if no packet could carry it.
pub fn from_subject(subject: &[u8], topic: &mut Vec<u8>) -> bool {
    topic.clear();
    for (index, mut token) in tokens(subject).enumerate() {
        if index > 0 {
            topic.push(b'/');
        }
        while let Some(slash) = token.iter().position(|byte| *byte == b'/') {
            topic.extend_from_slice(&token[..slash]);
            token = &token[slash + 1..];
            if let Some(rest) = token.strip_prefix(b"/") {
                topic.push(b'.');
                token = rest;
            } else if let Some(rest) = token.strip_prefix(&SPACE[1..]) {
                topic.push(b' ');
                token = rest;
            }
        }
        topic.extend_from_slice(token);
    }
    (1..=usize::from(u16::MAX)).contains(&topic.len()) && crate::codec::as_text(topic).is_some()
}

/// Whether a filter begins with a wildcard, and therefore does not match topics that begin with `$`.
pub(crate) fn hides_dollar_topics(filter: &str) -> bool {
    matches!(filter.split('.').next(), Some("*" | ">"))
}

/// The subject that a filter with `#` also matches.
pub(crate) fn parent(filter: &str) -> Option<&str> {
    filter.strip_suffix(".>")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_have_the_subjects_of_nats_server() {
        let pairs =
            [("a/b", "a.b"), ("/a", "/.a"), ("a/", "a./"), ("a//b", "a./.b"), ("/", "/./"), ("a.b/.", "a//b.//")];
        let pairs = pairs.into_iter().chain([("a b/ ", "a/%20b./%20"), (".%20", "//%20")]);
        for (topic, expected) in pairs {
            let mut subject = Vec::new();
            assert!(to_subject(topic, &mut subject));
            assert_eq!(subject, expected.as_bytes());
        }
        assert_eq!(filter_to_subject("+//#").as_deref(), Some("*./.>"));
        assert_eq!(filter_to_subject("*/a*/>").as_deref(), Some("*.a*.>"));
        assert_eq!(["a/#/b", "a/b#", "+a", "a/>/*"].map(filter_to_subject), [const { None }; 4]);
    }

    #[test]
    fn every_short_topic_comes_back_from_its_subject() {
        let (mut subject, mut back) = (Vec::new(), Vec::new());
        for length in 1..=7 {
            for number in 0..4_usize.pow(length) {
                let topic: String =
                    (0..length).map(|place| ["%20", "/", ".", " "][number / 4_usize.pow(place) % 4]).collect();
                assert!(to_subject(&topic, &mut subject) && is_valid_shape(&subject), "{topic}");
                assert!(from_subject(&subject, &mut back));
                assert_eq!(back, topic.as_bytes());
            }
        }
    }

    #[test]
    fn nothing_that_ends_a_word_of_the_protocol_enters_a_subject() {
        for topic in ["", "a\r\nPUB", "\t", "\x0b", "\x7f", "\0", &".".repeat(30_000)] {
            assert!(!to_subject(topic, &mut Vec::new()) && filter_to_subject(topic).is_none(), "{topic:?}");
        }
        assert!(!to_subject("a/+", &mut Vec::new()) && !from_subject(b"a.\xff", &mut Vec::new()));
    }
}
