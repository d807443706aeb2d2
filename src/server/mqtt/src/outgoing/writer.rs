//! NATS messages as PUBLISH packets of one connection.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use monitor_api::Symptom;
use server_core::{Batch, Connection, SHARED_BODY_MIN, wire_trace};

use super::Item;
use crate::codec::encode::{self, Flags, PublishHead};
use crate::codec::{LENGTH_MAX, Version, property};
use crate::publication::Marks;
use crate::{properties, sparkplug, topic};

/// Topic aliases at most, in each direction.
pub(crate) const ALIASES_MAX: u16 = 64;

/// Packets that wait for one append to the connection's queue.
pub(super) struct Packets<'a> {
    pub(super) connection: &'a Arc<Connection>,
    bytes: Vec<u8>,
    count: u64,
    payload_bytes: u64,
}

impl<'a> Packets<'a> {
    #[inline]
    pub(super) fn new(batch: &mut Batch, connection: &'a Arc<Connection>) -> Self {
        Self { connection, bytes: batch.pool.take(), count: 0, payload_bytes: 0 }
    }

    /// Appends the packets, and `payload` as the end of the last one.
    #[inline]
    fn append(&mut self, batch: &mut Batch, payload: &[u8]) {
        let count = std::mem::take(&mut self.count);
        let payload_bytes = std::mem::take(&mut self.payload_bytes);
        batch.append_translated(self.connection, [&self.bytes, payload], count, payload_bytes);
        self.bytes.clear();
    }

    #[inline]
    pub(super) fn finish(mut self, batch: &mut Batch) {
        if self.count > 0 {
            self.append(batch, b"");
        }
        batch.pool.put(self.bytes);
    }
}

#[derive(Debug)]
pub(super) struct Writer {
    pub(super) version: Version,
    /// The client's Maximum Packet Size.
    packet_bytes_max: usize,
    aliases_max: usize,
    /// The first topics keep their aliases for the whole connection.
    aliases: Vec<Box<[u8]>>,
    /// The last subject, and its topic; that is empty if it has none.
    subject: Vec<u8>,
    topic: Vec<u8>,
    properties: Vec<u8>,
}

impl Writer {
    pub(super) fn new(version: Version, packet_bytes_max: usize, aliases_max: u16) -> Self {
        let aliases_max = aliases_max.min(ALIASES_MAX).into();
        Self {
            version,
            packet_bytes_max,
            aliases_max,
            aliases: Vec::new(),
            subject: Vec::new(),
            topic: Vec::new(),
            properties: Vec::new(),
        }
    }

    /// Adds a message to `packets`; `false` if the client cannot receive it.
    #[inline]
    pub(super) fn write(
        &mut self,
        batch: &mut Batch,
        packets: &mut Packets<'_>,
        item: &Item<'_>,
        marks: &Marks<'_>,
        mut flags: Flags,
        identifier: u32,
    ) -> bool {
        if self.subject != item.subject {
            item.subject.clone_into(&mut self.subject);
            if !topic::from_subject(item.subject, &mut self.topic) {
                self.topic.clear();
            }
        }
        if self.topic.is_empty() {
            packets.connection.record(Symptom::MqttNoTopic, batch.now.mono, || "a message for it".to_owned());
            return false;
        }
        flags.is_retained |= !flags.qos.is_acknowledged() && sparkplug::is_certificate(item.subject);
        let dated = sparkplug::dated_death(item.subject, item.payload, batch.now.wall);
        let payload = dated.as_deref().unwrap_or(item.payload);
        let mut head = PublishHead { flags, topic: &self.topic, properties: None, payload_length: payload.len() };
        let mut is_new_alias = false;
        if self.version == Version::V5 {
            permit_response(
                batch,
                packets.connection,
                if marks.response.is_empty() { item.reply } else { marks.response },
            );
            let out = &mut self.properties;
            out.clear();
            if marks.has_more || !item.reply.is_empty() {
                properties::from_headers(item.headers, item.reply, batch.now.wall, out);
            }
            if identifier > 0 {
                out.push(property::SUBSCRIPTION_ID);
                encode::variable(out, (identifier as usize).min(LENGTH_MAX));
            }
            let known = self.aliases.iter().position(|topic| **topic == *self.topic);
            is_new_alias = known.is_none() && self.aliases.len() < self.aliases_max;
            if known.is_some() || is_new_alias {
                let alias = u16::try_from(known.unwrap_or(self.aliases.len()) + 1).unwrap_or(ALIASES_MAX);
                encode::fixed_property(out, property::TOPIC_ALIAS, alias.to_be_bytes());
            }
            head = PublishHead { topic: if known.is_some() { &[] } else { head.topic }, properties: Some(out), ..head };
        }
        let length = head.remaining_length();
        if length > LENGTH_MAX || 1 + encode::variable_length(length) + length > self.packet_bytes_max {
            let detail = || format!("a packet of {length} bytes, of {} allowed", self.packet_bytes_max);
            packets.connection.record(Symptom::MqttTooLarge, batch.now.mono, detail);
            return false;
        }
        head.write(&mut packets.bytes);
        if is_new_alias {
            self.aliases.push(self.topic.as_slice().into());
        }
        packets.count += 1;
        packets.payload_bytes += (item.headers.len() + payload.len()) as u64;
        if payload.len() > SHARED_BODY_MIN || packets.bytes.len() > server_core::CHUNK_BYTES {
            packets.append(batch, payload);
        } else {
            packets.bytes.extend_from_slice(payload);
        }
        if packets.connection.traced.load(Ordering::Relaxed) {
            trace_publish(packets.connection, "->>", &self.topic, flags, payload.len());
        }
        true
    }

    pub(super) fn release_memory(&mut self) {
        self.subject = Vec::new();
        self.topic = Vec::new();
        self.properties = Vec::new();
    }
}

/// Lets a client with `allow_responses` publish to the response topic that it receives.
fn permit_response(batch: &Batch, connection: &Connection, response: &[u8]) {
    if !response.is_empty() && connection.has_reply_permits.load(Ordering::Relaxed) {
        connection.grant_reply(response, batch.now.mono);
    }
}

/// Logs a PUBLISH of a traced connection.
#[cold]
pub(crate) fn trace_publish(connection: &Connection, arrow: &str, topic: &[u8], flags: Flags, size: usize) {
    let Flags { qos, is_retained, is_duplicate, id } = flags;
    let topic = topic.escape_ascii();
    let qos = qos as u8;
    let arguments = format!("{topic} dup={is_duplicate} QoS={qos} retain={is_retained} size={size} pi={id}");
    connection.log_trace(&wire_trace::operation(arrow, "PUBLISH", arguments.as_bytes()));
}
