use super::encode::{self, Flags, PublishHead};
use super::*;

const V3: Option<Version> = Some(Version::V3);
const V5: Option<Version> = Some(Version::V5);

fn framed(first: u8, body: &[u8]) -> Vec<u8> {
    let mut out = vec![first];
    encode::variable(&mut out, body.len());
    [&out, body].concat()
}

fn connect(version: Version) -> Connect<'static> {
    let properties = Properties::default();
    Connect {
        is_bridge: false,
        version,
        is_clean: true,
        keep_alive: 60,
        client_id: b"id",
        will: None,
        user: None,
        password: b"",
        properties,
    }
}

fn publish(topic: &'static str, qos: Qos, id: u16, payload: &'static [u8]) -> Publish<'static> {
    Publish { topic, qos, is_retained: false, id, properties: None, payload }
}

fn samples() -> Vec<(Option<Version>, Vec<u8>, Packet<'static>)> {
    let will = Publish { is_retained: true, ..publish("w", Qos::AtLeastOnce, 0, b"bye") };
    let delayed = Some(Box::new(Properties { will_delay: 3, ..Properties::default() }));
    let limits = Properties { session_expiry: Some(9), receive_max: Some(2), ..Properties::default() };
    let request = Properties {
        response_topic: Some("r"),
        correlation: Some(b"\0"),
        user: vec![("k", "1"), ("k", "2")],
        ..Properties::default()
    };
    let exact = SubscriptionOptions { qos: Qos::ExactlyOnce, ..SubscriptionOptions::default() };
    let own = SubscriptionOptions { no_local: true, retain_handling: RetainHandling::Never, identifier: 129, ..exact };
    let with_will = Connect { will: Some(will.clone()), user: Some(b"u"), password: b"p", ..connect(Version::V3) };
    let with_limits =
        Connect { will: Some(Publish { properties: delayed, ..will }), properties: limits, ..connect(Version::V5) };
    vec![
        (None, framed(0x10, b"\0\x04MQTT\x04\x02\0\x3c\0\x02id"), Packet::Connect(connect(Version::V3).into())),
        (
            None,
            framed(0x10, b"\0\x04MQTT\x04\xee\0\x3c\0\x02id\0\x01w\0\x03bye\0\x01u\0\x01p"),
            Packet::Connect(with_will.into()),
        ),
        (
            None,
            framed(
                0x10,
                b"\0\x04MQTT\x05\x2e\0\x3c\x08\x11\0\0\0\x09\x21\0\x02\0\x02id\x05\x18\0\0\0\x03\0\x01w\0\x03bye",
            ),
            Packet::Connect(with_limits.into()),
        ),
        (V3, framed(0x30, b"\0\x03a/bhi"), Packet::Publish(publish("a/b", Qos::AtMostOnce, 0, b"hi"))),
        (
            V3,
            framed(0x3c, &[b"\0\x01a\x01\x02".as_slice(), &[7; 300]].concat()),
            Packet::Publish(publish("a", Qos::ExactlyOnce, 258, &[7; 300])),
        ),
        (
            V5,
            framed(0x32, b"\0\x01a\0\x01\x16\x08\0\x01r\x09\0\x01\0\x26\0\x01k\0\x011\x26\0\x01k\0\x012x"),
            Packet::Publish(Publish { properties: Some(request.into()), ..publish("a", Qos::AtLeastOnce, 1, b"x") }),
        ),
        (V3, framed(0x62, b"\0\x05"), Packet::Ack { kind: AckKind::Released, id: 5, is_refusal: false }),
        (V5, framed(0x50, b"\0\x05\x80"), Packet::Ack { kind: AckKind::Received, id: 5, is_refusal: true }),
        (V3, framed(0x82, b"\0\x01\0\x01#\x02"), Packet::Subscribe { id: 1, filters: vec![("#", exact)] }),
        (
            V5,
            framed(0x82, b"\0\x01\x03\x0b\x81\x01\0\x01#\x26"),
            Packet::Subscribe { id: 1, filters: vec![("#", own)] },
        ),
        (V5, framed(0xa2, b"\0\x01\0\0\x01a\0\x01b"), Packet::Unsubscribe { id: 1, filters: vec!["a", "b"] }),
        (V3, framed(0xc0, b""), Packet::Ping),
        (V3, framed(0xe0, b""), Packet::Disconnect { keeps_will: false, session_expiry: None }),
        (V5, framed(0xe0, b"\x04\x05\x11\0\0\0\x07"), Packet::Disconnect { keeps_will: true, session_expiry: Some(7) }),
    ]
}

#[test]
fn a_packet_is_incomplete_at_every_split_and_ignores_what_follows() {
    for (version, bytes, packet) in samples() {
        for end in 0..bytes.len() {
            assert_eq!(decode(&bytes[..end], version, LENGTH_MAX), Ok(None), "{packet:?} up to {end}");
        }
        let followed = [&bytes, b"\xff\xff".as_slice()].concat();
        assert_eq!(decode(&followed, version, LENGTH_MAX), Ok(Some((packet, bytes.len()))));
    }
}

#[test]
fn no_field_reaches_beyond_a_shortened_packet() {
    for (version, bytes, packet) in samples().into_iter().filter(|(_, bytes, _)| bytes.len() < 128) {
        for length in 0..bytes[1] {
            let mut shortened = bytes.clone();
            shortened[1] = length;
            let alone = decode(&shortened[..2 + usize::from(length)], version, LENGTH_MAX);
            assert_eq!(decode(&shortened, version, LENGTH_MAX), alone, "{packet:?} with {length} bytes");
            assert_ne!(alone, Ok(None));
        }
    }
}

#[test]
fn broken_rules_are_errors() {
    let cases: [(Option<Version>, u8, &[u8]); 19] = [
        (None, 0xc0, b""),
        (None, 0x10, b"\0\x04MQTT\x04\x03\0\0\0\0"),
        (None, 0x10, b"\0\x04MQTT\x04\x0a\0\0\0\0"),
        (None, 0x10, b"\0\x04MQTT\x04\x42\0\0\0\0\0\0"),
        (None, 0x10, b"\0\x04MQTT\x05\x02\0\0\x03\x21\0\0\0\0"),
        (V3, 0x10, b"\0\x04MQTT\x04\x02\0\0\0\0"),
        (V3, 0x36, b"\0\x01a\0\x01"),
        (V3, 0x32, b"\0\x01a\0\0"),
        (V3, 0x30, b"\0\x01\0"),
        (V3, 0x30, b"\0\x03\xed\xa0\x80"),
        (V5, 0x30, b"\0\x01a\x04\x01\0\x01\0"),
        (V5, 0x30, b"\0\x01a\x02\x0b\x01"),
        (V5, 0x30, b"\0\x01a\x01\xff"),
        (V3, 0x60, b"\0\x01"),
        (V3, 0x40, b"\0\x01\0"),
        (V3, 0x82, b"\0\x01"),
        (V3, 0x82, b"\0\x01\0\x01a\x04"),
        (V5, 0x82, b"\0\x01\0\0\x01a\x30"),
        (V5, 0xf0, b""),
    ];
    for (version, first, body) in cases {
        assert!(decode(&framed(first, body), version, LENGTH_MAX).is_err(), "{first:#x} {}", body.escape_ascii());
    }
    assert_eq!(decode(&framed(0x10, b"\0\x04MQTT\x06"), None, 99), Err(Error::Version(6)));
}

#[test]
fn a_length_is_rejected_before_its_bytes_arrive() {
    assert_eq!(decode(b"\x10\xff\xff\xff\x7f", None, 99), Err(Error::TooLarge { length: LENGTH_MAX, max: 99 }));
    assert!(matches!(decode(b"\x10\xff\xff\xff\xff", None, usize::MAX), Err(Error::Malformed(_))));
}

#[test]
fn a_written_publish_is_read_back_at_each_width_of_its_length() {
    for remaining in [6, 127, 128, 16_383, 16_384, 2_097_151, 2_097_152] {
        let payload = vec![1; remaining - 6];
        let flags = Flags { qos: Qos::AtLeastOnce, is_retained: true, is_duplicate: false, id: 9 };
        let mut bytes = Vec::new();
        PublishHead { flags, topic: b"t", properties: Some(&[]), payload_length: payload.len() }.write(&mut bytes);
        bytes.extend_from_slice(&payload);
        let expected = Publish { is_retained: true, payload: &payload, ..publish("t", Qos::AtLeastOnce, 9, b"") };
        let length = 1 + encode::variable_length(remaining) + remaining;
        assert!(decode(&bytes, V5, LENGTH_MAX) == Ok(Some((Packet::Publish(expected), length))), "{remaining}");
    }
}
