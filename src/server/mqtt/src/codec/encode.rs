//! The packets that a server sends.

use super::{AckKind, Qos, Reason, Version, property};

pub(crate) const PING_RESPONSE: [u8; 2] = [0xd0, 0];

/// Appends a variable byte integer, which must not be above [`super::LENGTH_MAX`].
#[inline]
pub(crate) fn variable(out: &mut Vec<u8>, mut number: usize) {
    while number >= 0x80 {
        out.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    out.push(number.to_le_bytes()[0]);
}

/// Bytes of a variable byte integer.
#[inline]
pub(crate) const fn variable_length(number: usize) -> usize {
    1 + (number >= 1 << 7) as usize + (number >= 1 << 14) as usize + (number >= 1 << 21) as usize
}

/// Appends a text or binary data. The caller checks the length; what is above 65,535 bytes is cut off.
#[inline]
pub(crate) fn binary(out: &mut Vec<u8>, bytes: &[u8]) {
    let length = u16::try_from(bytes.len()).unwrap_or(u16::MAX);
    out.extend_from_slice(&length.to_be_bytes());
    out.extend_from_slice(&bytes[..length.into()]);
}

/// Appends a property of fixed length.
pub(crate) fn fixed_property<const N: usize>(out: &mut Vec<u8>, name: u8, value: [u8; N]) {
    out.push(name);
    out.extend_from_slice(&value);
}

/// Appends a property that is a text or binary data.
pub(crate) fn binary_property(out: &mut Vec<u8>, name: u8, value: &[u8]) {
    out.push(name);
    binary(out, value);
}

fn packet(first: u8, head: &[u8], properties: Option<&[u8]>, tail: &[u8]) -> Vec<u8> {
    let mut out = vec![first];
    variable(&mut out, head.len() + properties_length(properties) + tail.len());
    out.extend_from_slice(head);
    write_properties(&mut out, properties);
    out.extend_from_slice(tail);
    out
}

#[inline]
fn properties_length(properties: Option<&[u8]>) -> usize {
    properties.map_or(0, |properties| variable_length(properties.len()) + properties.len())
}

#[inline]
fn write_properties(out: &mut Vec<u8>, properties: Option<&[u8]>) {
    if let Some(properties) = properties {
        variable(out, properties.len());
        out.extend_from_slice(properties);
    }
}

/// A CONNACK that accepts the client.
pub(crate) fn accept(version: Version, is_session_present: bool, properties: &[u8]) -> Vec<u8> {
    packet(0x20, &[is_session_present.into(), 0], (version == Version::V5).then_some(properties), &[])
}

/// What a client receives before the server closes its connection: a CONNACK if it has had none, else a DISCONNECT.
///
/// MQTT 3.1.1 has a packet for few reasons. Observed: nats-server 2.15.1 has the code 0x10 for a will with QoS 2.
pub(crate) fn refuse(version: Version, is_connected: bool, reason: Reason, text: &str) -> Vec<u8> {
    if version == Version::V3 {
        let codes = [
            (Reason::UnsupportedVersion, 1),
            (Reason::ClientIdInvalid, 2),
            (Reason::ServerBusy, 3),
            (Reason::BadUserOrPassword, 4),
            (Reason::NotAuthorized, 5),
            (Reason::QosNotSupported, 0x10),
        ];
        let code = codes.into_iter().find(|(known, _)| *known == reason && !is_connected);
        return code.map(|(_, code)| vec![0x20, 2, 0, code]).unwrap_or_default();
    }
    let mut properties = Vec::new();
    if !text.is_empty() {
        binary_property(&mut properties, property::REASON_STRING, text.as_bytes());
    }
    if is_connected {
        return packet(0xe0, &[reason as u8], Some(&properties), &[]);
    }
    let is_of_disconnect = matches!(
        reason,
        Reason::ServerShuttingDown | Reason::SessionTakenOver | Reason::AdministrativeAction | Reason::KeepAliveTimeout
    );
    let reason = if is_of_disconnect { Reason::ServerUnavailable } else { reason };
    packet(0x20, &[0, reason as u8], Some(&properties), &[])
}

/// Appends PUBACK, PUBREC, PUBREL or PUBCOMP.
#[inline]
pub(crate) fn ack(out: &mut Vec<u8>, version: Version, kind: AckKind, id: u16, reason: Reason) {
    let [high, low] = id.to_be_bytes();
    if version == Version::V5 && reason != Reason::Success {
        out.extend_from_slice(&[kind as u8, 3, high, low, reason as u8]);
    } else {
        out.extend_from_slice(&[kind as u8, 2, high, low]);
    }
}

/// SUBACK.
pub(crate) fn subscribed(version: Version, id: u16, results: impl Iterator<Item = Result<Qos, Reason>>) -> Vec<u8> {
    let refusal = |reason| if version == Version::V5 { reason } else { Reason::Unspecified } as u8;
    let codes: Vec<u8> = results.map(|result| result.map_or_else(refusal, |qos| qos as u8)).collect();
    packet(0x90, &id.to_be_bytes(), (version == Version::V5).then_some(&[]), &codes)
}

/// UNSUBACK.
pub(crate) fn unsubscribed(version: Version, id: u16, results: &[Reason]) -> Vec<u8> {
    match version {
        Version::V3 => packet(0xb0, &id.to_be_bytes(), None, &[]),
        Version::V5 => {
            let codes: Vec<u8> = results.iter().map(|reason| *reason as u8).collect();
            packet(0xb0, &id.to_be_bytes(), Some(&[]), &codes)
        }
    }
}

/// The flags and the packet ID of a PUBLISH.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Flags {
    pub(crate) qos: Qos,
    pub(crate) is_retained: bool,
    pub(crate) is_duplicate: bool,
    pub(crate) id: u16,
}

impl Flags {
    /// The lower half of the packet's first byte.
    #[inline]
    pub(crate) const fn bits(self) -> u8 {
        (self.is_duplicate as u8) << 3 | (self.qos as u8) << 1 | self.is_retained as u8
    }
}

/// All of a PUBLISH but its payload.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PublishHead<'a> {
    pub(crate) flags: Flags,
    pub(crate) topic: &'a [u8],
    /// `None` in MQTT 3.1.1.
    pub(crate) properties: Option<&'a [u8]>,
    pub(crate) payload_length: usize,
}

impl PublishHead<'_> {
    #[inline]
    pub(crate) fn remaining_length(&self) -> usize {
        let id = if self.flags.qos.is_acknowledged() { 2 } else { 0 };
        2 + self.topic.len() + id + properties_length(self.properties) + self.payload_length
    }

    #[inline]
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        out.push(0x30 | self.flags.bits());
        variable(out, self.remaining_length());
        binary(out, self.topic);
        if self.flags.qos.is_acknowledged() {
            out.extend_from_slice(&self.flags.id.to_be_bytes());
        }
        write_properties(out, self.properties);
    }
}
