//! The packets of an MQTT client: a cut must not change what is read, and a topic must come back from its subject.

use mqtt::codec::{Packet, decode};
use mqtt::topic;

pub const WORDS: &[&str] = &[
    "\0\x04MQTT\x04",
    "\0\x04MQTT\x05",
    "\x10",
    "\x30",
    "\x32",
    "\x34",
    "\x62\x02",
    "\0\x01",
    "\0\0",
    "\x26\0\x01k\0\x01v",
    "\x23\0\x01",
    "\x7f",
    "/",
    ".",
    "+",
    "#",
    "\r\n",
    "$share/",
];

const LENGTH_MAX: usize = 4096;

pub fn run(mut input: &[u8]) {
    let mut version = None;
    loop {
        let whole = decode(input, version, LENGTH_MAX);
        // As a connection does: more and more bytes, until it is decided.
        let first =
            (0..=input.len()).map(|end| decode(&input[..end], version, LENGTH_MAX)).find(|found| *found != Ok(None));
        assert_eq!(first.unwrap_or(Ok(None)), whole, "a cut changes what is read");
        let Ok(Some((packet, length))) = whole else { return };
        assert!((2..=input.len()).contains(&length), "a packet of {length} bytes");
        if let Packet::Connect(connect) = &packet {
            version = Some(connect.version);
        } else if let Packet::Publish(publish) = &packet {
            check_topic(publish.topic);
        }
        input = &input[length..];
    }
}

fn check_topic(name: &str) {
    let (mut subject, mut back) = (Vec::new(), Vec::new());
    if topic::to_subject(name, &mut subject) {
        assert!(!subject.iter().any(u8::is_ascii_whitespace), "{name:?} ends a word of the protocol");
        assert!(topic::from_subject(&subject, &mut back) && back == name.as_bytes(), "{name:?} does not come back");
    }
}
