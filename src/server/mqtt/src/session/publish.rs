//! PUBLISH and PUBREL of a client.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use monitor_api::Symptom;
use protocol::Word;
use server_core::{Admission, Batch, ClientSession, LogLine, Message};

use super::Refusal;
use super::attached::Attached;
use crate::codec::encode::Flags;
use crate::codec::{AckKind, Publish, Qos, Reason, Version};
use crate::names::{RESERVED, header};
use crate::outgoing::{ALIASES_MAX, ReplyInbox, Source, trace_publish};
use crate::properties::{self, LINE_END};
use crate::publication::Publication;
use crate::stored::loads::{Counted, Found, Unreleased};
use crate::stored::publications::{IN_PROGRESS_MAX, Receipt, Released};
use crate::stored::resumed_releases::LiveMessage;
use crate::{sparkplug, topic};

/// Translated messages are delivered when they have this many bytes.
const GATHERED_BYTES_MAX: usize = 32 * 1024;

/// A longer response topic is only passed on in its header.
const REPLY_BYTES_MAX: usize = 2048;

/// The buffers of one read, borrowed from the thread.
pub(super) struct Workspace {
    subject: Vec<u8>,
    /// The bodies of the messages that wait for their common delivery.
    bodies: Vec<u8>,
}

impl Workspace {
    pub(super) fn new(batch: &mut Batch) -> Self {
        Self { subject: batch.pool.take(), bodies: batch.pool.take() }
    }

    /// Delivers the messages that wait; anything that must not overtake them calls this first.
    #[inline]
    pub(super) fn deliver(&mut self, batch: &mut Batch, client: &mut ClientSession) {
        client.finish_run(batch, &self.bodies);
        self.bodies.clear();
    }

    pub(super) fn finish(mut self, batch: &mut Batch, client: &mut ClientSession) {
        self.deliver(batch, client);
        client.publish_counters(batch);
        batch.pool.put(self.subject);
        batch.pool.put(self.bodies);
    }
}

/// What the topics of a client with MQTT 5 refer to.
#[derive(Debug, Default)]
pub(super) struct Topics {
    /// The subject of each alias, from alias 1 on; empty if it is not set.
    aliases: Vec<Vec<u8>>,
    inbox: Option<Arc<ReplyInbox>>,
}

impl Topics {
    #[inline]
    fn find_subject(&mut self, publish: &Publish<'_>, subject: &mut Vec<u8>) -> Result<(), Refusal> {
        let alias = publish.properties.as_ref().and_then(|properties| properties.topic_alias);
        if (alias.is_none() || !publish.topic.is_empty()) && !topic::to_subject(publish.topic, subject) {
            let reason = if publish.topic.is_empty() { Reason::ProtocolError } else { Reason::TopicNameInvalid };
            let text = "a topic must not be empty or longer than 48 KiB, or contain control characters, '+' or '#'";
            return Err(Refusal::new(reason, text));
        }
        let Some(alias) = alias else { return Ok(()) };
        if !(1..=ALIASES_MAX).contains(&alias) {
            return Err(Refusal::new(Reason::TopicAliasInvalid, format!("a topic alias must be 1 to {ALIASES_MAX}")));
        }
        self.aliases.resize(self.aliases.len().max(alias.into()), Vec::new());
        match &mut self.aliases[usize::from(alias) - 1] {
            known if !publish.topic.is_empty() => known.clone_from(subject),
            known if known.is_empty() => return Err(Refusal::new(Reason::ProtocolError, "the topic alias is not set")),
            known => subject.clone_from(known),
        }
        Ok(())
    }
}

/// The subject that a message goes to after mappings, or the reason code for a message that goes nowhere.
pub(super) fn admit<'a>(
    batch: &mut Batch,
    client: &mut ClientSession,
    subject: &'a Word,
    reply: &Word,
) -> Result<Cow<'a, Word>, Reason> {
    if is_reserved(subject) || is_reserved(reply) {
        let subject = String::from_utf8_lossy(if is_reserved(subject) { subject } else { reply });
        client.log(LogLine::Error(format!("Publish Violation - Subject {subject:?}")));
        client.connection().record(Symptom::PublishDenied, batch.now.mono, || "its topic is reserved".to_owned());
        return Err(Reason::NotAuthorized);
    }
    match client.admit(batch, subject, reply) {
        Admission::Unchanged => Ok(Cow::Borrowed(subject)),
        Admission::Mapped(subject) => Ok(Cow::Owned(subject)),
        Admission::Dropped => Err(Reason::Success),
        Admission::Denied => Err(Reason::NotAuthorized),
    }
}

impl Publish<'_> {
    /// The bytes that count for a rate: the payload, and the properties as the headers that they become.
    pub(super) fn charged_size(&self) -> usize {
        let lines = self.properties.as_ref().and_then(|asked| properties::to_lines(asked));
        self.payload.len() + lines.map_or(0, |lines| lines.len())
    }
}

fn receipt(qos: Qos, id: u16, reason: Reason) -> Receipt {
    match qos {
        Qos::AtMostOnce => Receipt::None,
        Qos::AtLeastOnce => Receipt::Ack(AckKind::Acknowledged, id, reason),
        Qos::ExactlyOnce => Receipt::Ack(AckKind::Received, id, reason),
    }
}

fn is_reserved(subject: &[u8]) -> bool {
    subject.starts_with(RESERVED.as_bytes())
}

impl Attached {
    #[inline]
    pub(super) fn handle_publish(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        workspace: &mut Workspace,
        publish: &Publish<'_>,
    ) -> Result<(), Refusal> {
        let &Publish { qos, is_retained, id, payload, .. } = publish;
        if client.connection().traced.load(Ordering::Relaxed) {
            let flags = Flags { qos, is_retained, id, is_duplicate: false };
            trace_publish(client.connection(), "<<-", publish.topic.as_bytes(), flags, payload.len());
        }
        self.topics.find_subject(publish, &mut workspace.subject)?;
        let mut lines = Vec::new();
        let mut reply = Vec::new();
        if let Some(asked) = &publish.properties {
            lines = properties::to_lines(asked)
                .ok_or_else(|| Refusal::new(Reason::TopicNameInvalid, "the response topic is not valid"))?;
            properties::add_expiry(&mut lines, asked.message_expiry, batch.now.wall);
            reply = self.reply_subject(batch, client, &lines);
        }
        let is_plain = qos == Qos::AtMostOnce
            && !is_retained
            && reply.is_empty()
            && !is_reserved(&workspace.subject)
            && !sparkplug::is_birth(&workspace.subject);
        if !is_plain || workspace.bodies.len() >= GATHERED_BYTES_MAX {
            workspace.deliver(batch, client);
        }
        let Workspace { subject, bodies } = workspace;
        let message = Publication { subject, qos, is_retained, lines: &lines, payload };
        let start = bodies.len();
        let header_length = write_body(&message, bodies);
        let size = header_length + payload.len();
        let max = client.payload_max();
        if size > max {
            let text = format!("maximum payload exceeded: {size} vs {max}, the limit of max_payload");
            if self.version() == Version::V3 {
                return Err(Refusal::new(Reason::PacketTooLarge, text));
            }
            // The packet has the announced size; only the encoding of its properties has made the message longer.
            bodies.truncate(start);
            client.connection().record(Symptom::MaxPayload, batch.now.mono, || text.clone());
            client.log(LogLine::Error(text));
            self.publications.respond(receipt(qos, id, Reason::QuotaExceeded));
            return Ok(());
        }
        let live = Message::checked(subject, &reply, Some(header_length), &bodies[start..])
            .ok_or_else(|| Refusal::new(Reason::TopicNameInvalid, "the topic is not valid"))?;
        if is_plain {
            client.publish_in_run(batch, &live, bodies);
            return Ok(());
        }
        client.count_received(size);
        self.publish_with_receipt(batch, client, &message, &live, id)
    }

    /// Publishes a message that is stored or acknowledged, or has a reply subject.
    fn publish_with_receipt(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        message: &Publication<'_>,
        live: &Message<'_>,
        id: u16,
    ) -> Result<(), Refusal> {
        let receipt = |reason| receipt(message.qos, id, reason);
        if message.qos == Qos::ExactlyOnce {
            self.check_exactly_once(id)?;
        }
        let subject = match admit(batch, client, live.subject, live.reply) {
            Ok(subject) => subject,
            Err(reason) => {
                self.publications.respond(receipt(reason));
                return Ok(());
            }
        };
        let mapped = Publication { subject: &subject, ..*message };
        let admitted = Message::new(&subject, live.reply, live.header_length, live.body);
        let is_stored = message.qos.is_acknowledged() || message.is_retained || sparkplug::is_birth(&subject);
        if is_stored && self.stored.requests.account.cannot_store(&subject) {
            client.log(LogLine::Error(format!(
                "Publish Violation - Subject {:?} is denied on the leafnode connection to JetStream",
                &*subject
            )));
            let detail = || "its subject is denied on the leafnode connection to JetStream".to_owned();
            client.connection().record(Symptom::PublishDenied, batch.now.mono, detail);
            self.publications.respond(receipt(Reason::NotAuthorized));
            if message.qos == Qos::AtMostOnce {
                client.publish_admitted(batch, &admitted, live.subject);
            }
            return Ok(());
        }
        if message.qos == Qos::ExactlyOnce {
            self.publications.store_unreleased(batch, &self.stored, &mapped, message.subject, id);
        } else {
            // Stored first, so that a subscription that misses the live message finds the retained one.
            let line = self.publications.store(batch, &self.stored, &mapped, receipt(Reason::Success), None);
            if line.is_empty() {
                client.publish_admitted(batch, &admitted, live.subject);
            } else {
                publish_live(batch, client, &mapped, &line, live.reply, live.subject);
            }
        }
        Ok(())
    }

    fn check_exactly_once(&self, id: u16) -> Result<(), Refusal> {
        if self.stored.requests.account.server.options().mqtt.rejects_qos2_publish {
            return Err(Refusal::new(Reason::QosNotSupported, "QoS=2 is disabled for PUBLISH messages"));
        }
        let unreleased = &self.publications.unreleased;
        if self.version() == Version::V5 && unreleased.len() >= IN_PROGRESS_MAX.into() && !unreleased.contains_key(&id)
        {
            return Err(Refusal::new(Reason::ReceiveMaxExceeded, "too many messages with QoS 2 are not released"));
        }
        Ok(())
    }

    /// The reply subject that NATS subscribers see; empty for none.
    fn reply_subject(&mut self, batch: &mut Batch, client: &mut ClientSession, lines: &[u8]) -> Vec<u8> {
        // The lines of a released message come from a stream.
        let is_reply = |response: &&[u8]| response.len() <= REPLY_BYTES_MAX && Word::new(response).is_some();
        let response = properties::find(lines, header::RESPONSE).filter(is_reply);
        let Some(response) = response else { return Vec::new() };
        let Some(correlation) = properties::find(lines, header::CORRELATION) else { return response.to_vec() };
        let inbox = self.topics.inbox.get_or_insert_with(|| {
            let inbox = Arc::new(ReplyInbox::new(&mut batch.rng));
            let filter = inbox.filter();
            self.outgoing.lock().add_source(&filter, Source::Replies(Arc::clone(&inbox)));
            client.subscribe_unchecked(batch, &filter, None);
            inbox
        });
        inbox.reply_subject(response, &properties::unescape(correlation)).unwrap_or_else(|| response.to_vec())
    }

    /// PUBREL: publishes the message in its turn, after loading it unless it is kept.
    pub(super) fn handle_release(&mut self, batch: &mut Batch, client: &mut ClientSession, id: u16) {
        let Unreleased { bytes, kept } =
            self.publications.unreleased.get_mut(&id).map(std::mem::take).unwrap_or_default();
        let now = batch.now.mono;
        if self.loads.contains(id) || self.publications.is_releasing(id) {
            self.loads.skip(id);
        } else if !kept.is_some_and(|kept| self.loads.start_kept(id, kept, now)) {
            let deadline = now + self.stored.requests.account.server.timeout;
            let number = self.loads.start(id, bytes.unwrap_or_else(|| client.payload_max()), now, deadline);
            self.stored.get_unreleased(batch, id, number);
        }
        self.finish_releases(batch, client);
    }

    /// Publishes the released messages whose turn it is.
    #[inline]
    pub(super) fn finish_releases(&mut self, batch: &mut Batch, client: &mut ClientSession) {
        while let Some(message) = self.publications.resumed.pop_due() {
            let publication = message.publication();
            publish_live(batch, client, &publication, b"", &message.reply, publication.subject);
            client.publish_counters(batch);
        }
        while !self.loads.is_empty() {
            // Earlier messages may have been lost with a leader, and must not be overtaken. Those with their receipt do not count.
            self.send_receipts(batch, client);
            if self.publications.could_be_overtaken(&self.stored.requests.account) {
                return;
            }
            let Some((id, found, counted)) = self.loads.pop(batch.now.mono) else { return };
            self.finish_release(batch, client, id, found, counted);
        }
    }

    /// Publishes what a PUBREL has found. The client needs a PUBCOMP in any case, to free its packet ID.
    fn finish_release(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        id: u16,
        found: Found,
        counted: Counted,
    ) {
        let receipt = Receipt::Ack(AckKind::Complete, id, Reason::Success);
        let loaded = match found {
            Found::InProgress => return self.publications.respond(receipt),
            Found::Nothing => {
                self.publications.unreleased.remove(&id);
                return self.publications.respond(Receipt::Ack(AckKind::Complete, id, Reason::PacketIdNotFound));
            }
            Found::Message(loaded) => loaded,
        };
        let is_resumed = self.publications.unreleased.remove(&id).is_none();
        let released = Released::new(loaded.seq, counted);
        let message = Publication::read_unreleased(&loaded.headers, &loaded.data);
        let Some(message) =
            message.filter(|message| !is_reserved(message.subject) && client.may_still_publish(message.subject))
        else {
            return self.publications.discard(batch, &self.stored.requests, released, receipt);
        };
        let line = self.publications.store(batch, &self.stored, &message, receipt, Some(released));
        let reply = self.reply_subject(batch, client, message.lines);
        if is_resumed || !self.publications.resumed.is_empty() {
            return self.publications.hold_live(LiveMessage::new(&message, &line, reply), is_resumed);
        }
        publish_live(batch, client, &message, &line, &reply, message.subject);
        client.publish_counters(batch);
    }
}

/// Delivers an admitted message, with the header line that [`Publications::store`] has returned for it.
///
/// [`Publications::store`]: crate::stored::publications::Publications::store
fn publish_live(
    batch: &mut Batch,
    client: &mut ClientSession,
    message: &Publication<'_>,
    line: &[u8],
    reply: &[u8],
    published: &[u8],
) {
    let lines = [message.lines, line].concat();
    let mut body = Vec::new();
    let header_length = write_body(&Publication { lines: &lines, ..*message }, &mut body);
    if let Some(live) = Message::checked(message.subject, reply, Some(header_length), &body) {
        client.publish_admitted(batch, &live, published);
    }
}

/// Appends headers, payload and CR LF; returns the length of the headers.
#[inline]
fn write_body(message: &Publication<'_>, out: &mut Vec<u8>) -> usize {
    let start = out.len();
    message.write_live(out);
    let header_length = out.len() - start;
    out.extend_from_slice(message.payload);
    out.extend_from_slice(LINE_END);
    header_length
}
