//! From the bytes of a client to packets.

use super::reader::{Reader, variable};
use super::{AckKind, Connect, Error, Packet, Publish, Qos, RetainHandling, SubscriptionOptions, Version, property};

const CONNECT: u8 = 0x10;
const PROTOCOL_NAME: &[u8] = b"MQTT";

const OF_CONNECT: &[u8] = &[
    property::SESSION_EXPIRY,
    property::RECEIVE_MAX,
    property::PACKET_BYTES_MAX,
    property::TOPIC_ALIAS_MAX,
    property::REQUEST_RESPONSE,
    property::REQUEST_PROBLEM,
    property::AUTHENTICATION_METHOD,
    property::AUTHENTICATION_DATA,
];
const OF_WILL: &[u8] = &[
    property::WILL_DELAY,
    property::PAYLOAD_FORMAT,
    property::MESSAGE_EXPIRY,
    property::CONTENT_TYPE,
    property::RESPONSE_TOPIC,
    property::CORRELATION,
];
const OF_PUBLISH: &[u8] = &[
    property::TOPIC_ALIAS,
    property::PAYLOAD_FORMAT,
    property::MESSAGE_EXPIRY,
    property::CONTENT_TYPE,
    property::RESPONSE_TOPIC,
    property::CORRELATION,
];
const OF_DISCONNECT: &[u8] = &[property::SESSION_EXPIRY, property::REASON_STRING, property::SERVER_REFERENCE];

/// The length of the packet at the start of `input`, if its fixed header is complete and valid.
pub(crate) fn announced_length(input: &[u8]) -> Option<usize> {
    let (remaining, length) = variable(input.get(1..)?).ok()??;
    Some(1 + length + remaining as usize)
}

/// Decodes the packet at the start of `input`, and returns it with its length; `None` if it is incomplete.
///
/// `version` is `None` before CONNECT. A remaining length above `length_max` is rejected as soon as it is known.
///
/// # Errors
/// The packet is malformed, too large, or not allowed at this time.
#[inline]
pub fn decode(input: &[u8], version: Option<Version>, length_max: usize) -> Result<Option<(Packet<'_>, usize)>, Error> {
    let Some((&first, rest)) = input.split_first() else { return Ok(None) };
    if version.is_none() && first != CONNECT {
        return Err(Error::Protocol(if first == b'G' {
            "MQTT clients over websocket must connect to the Websocket port, not the MQTT port"
        } else {
            "the first packet should be a CONNECT"
        }));
    }
    let Some((length, skipped)) = variable(rest)? else { return Ok(None) };
    let length = length as usize;
    if length > length_max {
        return Err(Error::TooLarge { length, max: length_max });
    }
    let Some(body) = rest.get(skipped..skipped + length) else { return Ok(None) };
    let mut reader = Reader(body);
    let packet = match version {
        None => Packet::Connect(Box::new(connect(&mut reader)?)),
        Some(version) if first >> 4 == 3 => Packet::Publish(publish(first, version, &mut reader)?),
        Some(version) => other(first, version, &mut reader)?,
    };
    if !reader.0.is_empty() {
        return Err(Error::Malformed("bytes follow the last field"));
    }
    Ok(Some((packet, 1 + skipped + length)))
}

/// The protocol level at the start of a CONNECT, which says how to report an error in the rest of it.
pub fn version_of(input: &[u8]) -> Option<Version> {
    let rest = input.strip_prefix(&[CONNECT])?;
    let (_, skipped) = variable(rest).ok()??;
    level(&mut Reader(rest.get(skipped..)?)).ok().map(|(version, _)| version)
}

/// Returns the version, and whether the client is a bridge.
///
/// Source: mosquitto.conf(5), `try_private`. Observed: Mosquitto 2 marks a bridge in the highest bit of the level.
fn level(reader: &mut Reader<'_>) -> Result<(Version, bool), Error> {
    match (reader.binary()?, reader.byte()?) {
        (PROTOCOL_NAME, 4) => Ok((Version::V3, false)),
        (PROTOCOL_NAME, 0x84) => Ok((Version::V3, true)),
        (PROTOCOL_NAME, 5) => Ok((Version::V5, false)),
        (PROTOCOL_NAME, level) => Err(Error::Version(level)),
        (b"MQIsdp", _) => Err(Error::OldVersion),
        _ => Err(Error::Protocol("the protocol name is not MQTT")),
    }
}

fn qos(bits: u8) -> Result<Qos, Error> {
    Qos::from_number(bits & 3).ok_or(Error::Malformed("QoS must be 0, 1 or 2"))
}

fn connect<'a>(reader: &mut Reader<'a>) -> Result<Connect<'a>, Error> {
    let (version, is_bridge) = level(reader)?;
    let flags = reader.byte()?;
    let [is_reserved, is_clean, has_will, is_retained, has_password, has_user] =
        [0x01, 0x02, 0x04, 0x20, 0x40, 0x80].map(|bit| flags & bit != 0);
    if is_reserved || (!has_will && flags & 0x38 != 0) || (has_password && !has_user && version == Version::V3) {
        return Err(Error::Malformed("the flags of CONNECT contradict each other"));
    }
    let keep_alive = reader.short()?;
    let properties = reader.properties(version, OF_CONNECT)?.map(|found| *found).unwrap_or_default();
    let client_id = reader.binary()?;
    let mut will = None;
    if has_will {
        let properties = reader.properties(version, OF_WILL)?;
        let topic = reader.text()?;
        let payload = reader.binary()?;
        will = Some(Publish { topic, qos: qos(flags >> 3)?, is_retained, id: 0, properties, payload });
    }
    let user = has_user.then(|| reader.binary()).transpose()?;
    let password = if has_password { reader.binary()? } else { &[] };
    Ok(Connect { version, is_bridge, is_clean, keep_alive, client_id, will, user, password, properties })
}

#[inline]
fn publish<'a>(first: u8, version: Version, reader: &mut Reader<'a>) -> Result<Publish<'a>, Error> {
    let qos = qos(first >> 1)?;
    let topic = reader.text()?;
    let id = if qos.is_acknowledged() { reader.packet_id()? } else { 0 };
    let properties = reader.properties(version, OF_PUBLISH)?;
    Ok(Publish { topic, qos, is_retained: first & 1 != 0, id, properties, payload: std::mem::take(&mut reader.0) })
}

fn other<'a>(first: u8, version: Version, reader: &mut Reader<'a>) -> Result<Packet<'a>, Error> {
    match first {
        CONNECT => Err(Error::Protocol("received a second CONNECT packet")),
        0x40 => ack(AckKind::Acknowledged, version, reader),
        0x50 => ack(AckKind::Received, version, reader),
        0x62 => ack(AckKind::Released, version, reader),
        0x70 => ack(AckKind::Complete, version, reader),
        0x82 => {
            let id = reader.packet_id()?;
            let properties = reader.properties(version, &[property::SUBSCRIPTION_ID])?;
            let identifier = properties.map_or(0, |properties| properties.subscription_id);
            let filters =
                filters(reader, |filter, reader| Ok((filter, options(reader.byte()?, version, identifier)?)))?;
            Ok(Packet::Subscribe { id, filters })
        }
        0xa2 => {
            let id = reader.packet_id()?;
            reader.properties(version, &[])?;
            Ok(Packet::Unsubscribe { id, filters: filters(reader, |filter, _| Ok(filter))? })
        }
        0xc0 => Ok(Packet::Ping),
        0xe0 => {
            let (code, session_expiry) = ending(version, OF_DISCONNECT, reader)?;
            Ok(Packet::Disconnect { keeps_will: code != 0, session_expiry })
        }
        0xf0 if version == Version::V5 => Err(Error::Protocol("AUTH (enhanced authentication) is not supported")),
        _ => Err(Error::Malformed("clients send no packet of this type with these flags")),
    }
}

fn ack<'a>(kind: AckKind, version: Version, reader: &mut Reader<'a>) -> Result<Packet<'a>, Error> {
    let id = reader.packet_id()?;
    let (code, _) = ending(version, &[property::REASON_STRING], reader)?;
    Ok(Packet::Ack { kind, id, is_refusal: code >= 0x80 })
}

/// The reason code and the session expiry interval at the end of a packet, where both may be left out.
fn ending(version: Version, allowed: &[u8], reader: &mut Reader<'_>) -> Result<(u8, Option<u32>), Error> {
    if version == Version::V3 || reader.0.is_empty() {
        return Ok((0, None));
    }
    let code = reader.byte()?;
    let properties = if reader.0.is_empty() { None } else { reader.properties(version, allowed)? };
    Ok((code, properties.and_then(|properties| properties.session_expiry)))
}

fn filters<'a, T>(
    reader: &mut Reader<'a>,
    complete: impl Fn(&'a str, &mut Reader<'a>) -> Result<T, Error>,
) -> Result<Vec<T>, Error> {
    let mut found = Vec::new();
    while !reader.0.is_empty() {
        let filter = reader.text()?;
        if filter.is_empty() {
            return Err(Error::Protocol("topic filter cannot be empty"));
        }
        found.push(complete(filter, reader)?);
    }
    if found.is_empty() { Err(Error::Protocol("the packet has no topic filter")) } else { Ok(found) }
}

fn options(bits: u8, version: Version, identifier: u32) -> Result<SubscriptionOptions, Error> {
    let retain_handling = match (bits >> 4, version) {
        (0, Version::V3) if bits <= 2 => RetainHandling::Always,
        (0, Version::V5) => RetainHandling::Always,
        (1, Version::V5) => RetainHandling::IfNew,
        (2, Version::V5) => RetainHandling::Never,
        _ => return Err(Error::Malformed("the options of a subscription are not valid")),
    };
    Ok(SubscriptionOptions {
        qos: qos(bits)?,
        no_local: bits & 4 != 0,
        retain_as_published: bits & 8 != 0,
        retain_handling,
        identifier,
    })
}
