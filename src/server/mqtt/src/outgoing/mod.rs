//! Messages to a client. The thread that has a message writes the packet, as for NATS clients.
//!
//! A subscription receives messages with QoS 0 and those of NATS clients on its own subject, and the others from its
//! consumer. Those wait here while the client has as many unacknowledged ones as it may.

mod in_flight;
mod order;
mod reply_inbox;
mod writer;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Timestamp};
use hashbrown::{HashMap, HashSet};
use jetstream_api::StoredMessage;
use jetstream_api::api_subjects::{ACK_PREFIX, AckSubject};
use monitor_api::Symptom;
use parking_lot::{Mutex, MutexGuard};
use protocol::HeaderBlock;
use server_core::{Batch, Connection, Message, Offer, Recipient, Translator};
use subject::overlap::matches_filter;

use crate::codec::encode::Flags;
use crate::codec::{Qos, SubscriptionOptions, Version};
use crate::mailbox::{Mail, Mailbox};
use crate::names::{MESSAGES, RELEASES_STREAM, header};
use crate::publication::Marks;
use crate::stored::record::Target;
use crate::{properties, topic};
pub(crate) use in_flight::{InFlight, Received};
use in_flight::{Key, Stage};
use order::Order;
pub(crate) use reply_inbox::ReplyInbox;
pub(crate) use writer::{ALIASES_MAX, trace_publish};
use writer::{Packets, Writer};

/// What a waiting message takes besides its bytes, about.
const QUEUED_MESSAGE_BYTES: usize = 128;

/// How often waiting deliveries are tried while the client has not read the earlier ones.
const BACKLOG_PAUSE: Duration = Duration::from_millis(2);

/// How often a shared message is returned by a server whose members must not get it. Each delivery goes to a random member, and
/// no server knows the permissions on the others.
const DENIED_DELIVERIES_MAX: u64 = 64;

/// One subject of a subscription, with what the client wants of it.
#[derive(Debug)]
pub(crate) struct Rule {
    pub(crate) id: Box<str>,
    pub(crate) subject: Box<str>,
    group: Option<Box<str>>,
    options: SubscriptionOptions,
    hides_dollar_topics: bool,
}

impl Rule {
    pub(crate) fn new(target: &Target<'_>, options: SubscriptionOptions) -> Self {
        let group = target.group.map(Box::from);
        Self {
            id: target.id.as_str().into(),
            subject: target.subject.into(),
            group,
            options,
            hides_dollar_topics: topic::hides_dollar_topics(target.subject),
        }
    }

    #[inline]
    fn hides(&self, subject: &[u8]) -> bool {
        self.hides_dollar_topics && subject.starts_with(b"$")
    }

    /// Whether the client gets a message that has not come on the subscription's own subject.
    fn admits(&self, connection: &Connection, subject: &[u8], marks: &Marks<'_>) -> bool {
        !self.hides(subject) && !marks.is_expired && self.is_permitted(connection, subject)
    }

    fn is_permitted(&self, connection: &Connection, subject: &[u8]) -> bool {
        let group = self.group.as_deref().map(str::as_bytes);
        connection.permissions.load().as_ref().is_some_and(|permissions| permissions.may_deliver(subject, group))
    }

    #[inline]
    fn flags(&self, qos: Qos, marks: &Marks<'_>) -> Flags {
        Flags { qos, is_retained: marks.is_retained && self.options.retain_as_published, ..Flags::default() }
    }
}

/// What arrives on a NATS subscription of the connection.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    /// Messages as they are published.
    Live(Arc<Rule>),
    /// The deliveries of a consumer.
    Stored(Arc<Rule>),
    /// Stored PUBRELs.
    Releases,
    /// Responses to requests with correlation data.
    Replies(Arc<ReplyInbox>),
}

/// A message for the client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item<'a> {
    pub(crate) subject: &'a [u8],
    pub(crate) reply: &'a [u8],
    pub(crate) headers: &'a [u8],
    pub(crate) payload: &'a [u8],
    /// Its acknowledgement subject, if a consumer has delivered it.
    pub(crate) ack: &'a [u8],
}

/// A message that waits.
#[derive(Debug)]
struct QueuedMessage {
    parts: [Box<[u8]>; 5],
    rule: Arc<Rule>,
    since: Moment,
}

impl QueuedMessage {
    fn new(item: &Item<'_>, rule: &Arc<Rule>, since: Moment) -> Self {
        Self {
            parts: [item.subject, item.reply, item.headers, item.payload, item.ack].map(Box::from),
            rule: Arc::clone(rule),
            since,
        }
    }

    fn item(&self) -> Item<'_> {
        let [subject, reply, headers, payload, ack] = &self.parts;
        Item { subject, reply, headers, payload, ack }
    }

    fn len_bytes(&self) -> usize {
        QUEUED_MESSAGE_BYTES + self.parts.iter().map(|part| part.len()).sum::<usize>()
    }
}

/// What the client has said in CONNECT about the packets that it takes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) version: Version,
    pub(crate) receive_max: u16,
    pub(crate) packet_bytes_max: usize,
    pub(crate) aliases_max: u16,
}

#[derive(Debug)]
pub(crate) struct Outgoing(Mutex<Deliveries>);

#[derive(Debug)]
pub(crate) struct Deliveries {
    pub(crate) in_flight: InFlight,
    pub(crate) order: Order,
    /// Messages in flight at most.
    pub(crate) window: usize,
    mailbox: Arc<Mailbox>,
    session_hash: Box<str>,
    /// Whether a shared subscription may have members on other servers.
    is_in_cluster: bool,
    writer: Writer,
    /// By subscription ID.
    sources: HashMap<Box<[u8]>, Source>,
    /// Deliveries of consumers that wait.
    held: VecDeque<(Key, QueuedMessage)>,
    held_keys: HashSet<Key>,
    shared_held: usize,
    /// Other messages that wait for the end of a pause.
    deferred: VecDeque<QueuedMessage>,
    waiting_bytes: usize,
    /// Retained messages are being sent, and newer ones have to follow them.
    is_paused: bool,
    /// Set if a delivery is missing. Later ones are dropped, to keep the order, until the consumers start over.
    gap: Option<Gap>,
}

/// Why a delivery is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Gap {
    NoRoom,
    Lost,
}

impl Outgoing {
    pub(crate) fn new(limits: Limits, mailbox: Arc<Mailbox>, session_hash: &str, is_in_cluster: bool) -> Self {
        Self(Mutex::new(Deliveries {
            in_flight: InFlight::default(),
            order: Order::default(),
            window: limits.receive_max.into(),
            mailbox,
            session_hash: session_hash.into(),
            is_in_cluster,
            writer: Writer::new(limits.version, limits.packet_bytes_max, limits.aliases_max),
            sources: HashMap::new(),
            held: VecDeque::new(),
            held_keys: HashSet::new(),
            shared_held: 0,
            deferred: VecDeque::new(),
            waiting_bytes: 0,
            is_paused: false,
            gap: None,
        }))
    }

    /// The holder must not publish or subscribe, because that may deliver to this connection.
    pub(crate) fn lock(&self) -> MutexGuard<'_, Deliveries> {
        self.0.lock()
    }
}

impl Translator for Outgoing {
    fn deliver(&self, batch: &mut Batch, to: &Recipient<'_>, messages: &mut dyn Iterator<Item = Message<'_>>) -> bool {
        let mut deliveries = self.0.lock();
        let Some(source) = deliveries.sources.get(to.sid).cloned() else { return false };
        let mut packets = Packets::new(batch, to.connection);
        let mut is_taken = false;
        for message in messages {
            let (headers, rest) = message.body.split_at(message.header_length.unwrap_or(0));
            let payload = &rest[..rest.len().saturating_sub(2)];
            let item = Item { subject: message.shown, reply: message.reply, headers, payload, ack: b"" };
            is_taken |= match &source {
                Source::Live(rule) => {
                    let is_of_consumer = item.reply.starts_with(ACK_PREFIX.as_bytes());
                    !is_of_consumer
                        && !rule.hides(message.subject)
                        && deliveries.live(batch, &mut packets, to, rule, &item)
                }
                Source::Stored(rule) => {
                    // A delivery whose topic a leafnode connection denies has only its number.
                    deliveries.check_order(batch, item.reply);
                    item.subject.strip_prefix(MESSAGES.as_bytes()).is_some_and(|subject| {
                        let item = Item { subject, reply: b"", ack: item.reply, ..item };
                        deliveries.stored(batch, &mut packets, rule, to.offer, &item)
                    })
                }
                Source::Releases => deliveries.release(batch, &item).is_some(),
                Source::Replies(inbox) => deliveries.reply(batch, &mut packets, inbox, &item).is_some(),
            };
        }
        packets.finish(batch);
        is_taken
    }
}

impl Deliveries {
    pub(crate) fn add_source(&mut self, sid: &str, source: Source) {
        self.sources.insert(sid.as_bytes().into(), source);
    }

    pub(crate) fn remove_source(&mut self, sid: &str) {
        self.sources.remove(sid.as_bytes());
    }

    pub(crate) fn has_source(&self, sid: &str) -> bool {
        self.sources.contains_key(sid.as_bytes())
    }

    /// Drops the waiting deliveries for one subject of a subscription. Returns those that other members can take.
    pub(crate) fn drop_held(&mut self, id: &str) -> Vec<Box<[u8]>> {
        self.drop_held_if(|_, queued_message| *queued_message.rule.id == *id)
    }

    /// Since when the oldest delivery of a shared subscription has waited.
    pub(crate) fn shared_held_since(&self) -> Option<Moment> {
        self.held
            .iter()
            .take_while(|_| self.shared_held > 0)
            .find(|(key, _)| key.is_shared)
            .map(|(_, queued_message)| queued_message.since)
    }

    /// Drops the waiting deliveries of shared subscriptions, and returns them.
    pub(crate) fn drop_shared_held(&mut self) -> Vec<Box<[u8]>> {
        self.drop_held_if(|key, _| key.is_shared)
    }

    fn drop_held_if(&mut self, is_dropped: impl Fn(&Key, &QueuedMessage) -> bool) -> Vec<Box<[u8]>> {
        let (dropped, kept): (VecDeque<_>, _) =
            self.held.drain(..).partition(|(key, queued_message)| is_dropped(key, queued_message));
        self.held = kept;
        for (key, queued_message) in &dropped {
            self.record_unheld(*key, queued_message);
        }
        dropped
            .iter()
            .filter(|(key, _)| key.is_shared)
            .map(|(_, queued_message)| queued_message.item().ack.into())
            .collect()
    }

    #[inline]
    fn live(
        &mut self,
        batch: &mut Batch,
        packets: &mut Packets<'_>,
        to: &Recipient<'_>,
        rule: &Arc<Rule>,
        item: &Item<'_>,
    ) -> bool {
        let marks = Marks::read(item.headers, batch.now.wall);
        let has_consumer = rule.options.qos.is_acknowledged() || rule.group.is_some();
        let comes_again = marks.qos.is_acknowledged() && has_consumer && marks.is_stored_for(to);
        if comes_again || (rule.options.no_local && to.is_publisher) {
            return false;
        }
        if self.is_paused {
            let queued_message = QueuedMessage::new(item, rule, batch.now.mono);
            self.waiting_bytes += queued_message.len_bytes();
            self.deferred.push_back(queued_message);
            if self.is_full(packets.connection) {
                self.end_pause(batch, packets);
            }
            return true;
        }
        self.writer.write(batch, packets, item, &marks, rule.flags(Qos::AtMostOnce, &marks), rule.options.identifier)
    }

    fn is_full(&self, connection: &Connection) -> bool {
        self.waiting_bytes > connection.outbound.pending_max() / 4
    }

    #[inline]
    fn check_order(&mut self, batch: &mut Batch, ack: &[u8]) {
        if self.gap.is_none() && !self.order.accept(ack) {
            self.gap = Some(Gap::Lost);
            self.mailbox.post(batch, Mail::Held);
        }
    }

    fn stored(
        &mut self,
        batch: &mut Batch,
        packets: &mut Packets<'_>,
        rule: &Arc<Rule>,
        offer: Offer,
        item: &Item<'_>,
    ) -> bool {
        let Some((key, is_repeated)) = Key::of(item.ack) else { return false };
        let is_in_flight = matches!(self.in_flight.stage(key), Stage::Sent(_) | Stage::Released(_));
        // After a gap, this delivery would overtake the missing one. It stays unacknowledged, and comes again in order
        // when the consumers start over. One that waits here already is not queued twice.
        if !is_in_flight && (self.gap.is_some() || self.held_keys.contains(&key)) {
            return self.gap.is_none();
        }
        let may_go = is_in_flight || (self.held.is_empty() && self.has_room() && !has_backlog(packets.connection));
        if key.is_shared {
            let is_permitted = rule.is_permitted(packets.connection, item.subject);
            if (!is_permitted && offer < Offer::Last) || (!may_go && offer < Offer::Second) {
                return false;
            }
            if !is_permitted && !is_in_flight && self.is_in_cluster && deliveries(item.ack) < DENIED_DELIVERIES_MAX {
                self.mailbox.post(batch, Mail::Returned(item.ack.into()));
                return true;
            }
        }
        if may_go && self.send_stored(batch, packets, rule, item, key, is_repeated) {
            return true;
        }
        // Its owner sends it when the client has read, or returns it to its group.
        if self.held.is_empty() || (key.is_shared && self.shared_held == 0) {
            self.mailbox.post(batch, Mail::Held);
        }
        if self.is_full(packets.connection) {
            packets.connection.record(Symptom::MqttBacklog, batch.now.mono, || "too many wait for it".to_owned());
            self.gap = self.gap.or((!key.is_shared).then_some(Gap::NoRoom));
            return false;
        }
        let queued_message = QueuedMessage::new(item, rule, batch.now.mono);
        self.waiting_bytes += queued_message.len_bytes();
        self.shared_held += usize::from(key.is_shared);
        self.held_keys.insert(key);
        self.held.push_back((key, queued_message));
        true
    }

    fn record_unheld(&mut self, key: Key, queued_message: &QueuedMessage) {
        self.held_keys.remove(&key);
        self.shared_held -= usize::from(key.is_shared);
        self.waiting_bytes -= queued_message.len_bytes();
    }

    fn has_room(&self) -> bool {
        !self.is_paused && self.in_flight.len() < self.window
    }

    /// Sends or settles the delivery of a consumer; `false` if no packet ID is free.
    fn send_stored(
        &mut self,
        batch: &mut Batch,
        packets: &mut Packets<'_>,
        rule: &Rule,
        item: &Item<'_>,
        key: Key,
        is_repeated: bool,
    ) -> bool {
        let known = match self.in_flight.stage(key) {
            Stage::Released(id) => {
                // The acknowledgement was lost, or the consumer did not know of the delivery when it came.
                self.mailbox.post(batch, Mail::Release(id));
                return true;
            }
            // MQTT 5 only repeats a message on a new connection.
            Stage::Sent(_) if self.writer.version == Version::V5 => return true,
            Stage::Sent(id) | Stage::Parked(id) => Some(id),
            Stage::New => None,
        };
        let marks = Marks::read(item.headers, batch.now.wall);
        let is_local = rule.options.no_local && marks.from == self.session_hash.as_bytes();
        if !is_local && rule.admits(packets.connection, item.subject, &marks) {
            let mut flags = rule.flags(marks.qos.min(rule.options.qos), &marks);
            if flags.qos.is_acknowledged() {
                let Some(id) = known.or_else(|| self.in_flight.free_id(Some(key), flags.qos)) else { return false };
                flags = Flags { id, is_duplicate: is_repeated || known.is_some(), ..flags };
            }
            if self.writer.write(batch, packets, item, &marks, flags, rule.options.identifier)
                && flags.qos.is_acknowledged()
            {
                self.in_flight.record_sent(flags.id, flags.qos, Some((key, item.ack)));
                return true;
            }
        }
        if let Some(id) = known {
            self.in_flight.remove(id);
        }
        self.mailbox.post(batch, Mail::Settled(item.ack.into()));
        true
    }

    /// Repeats a claimed delivery of an earlier connection. `loaded` is the deliver subject of its consumer, and its message.
    /// Without these or without room, the claim ends.
    pub(crate) fn repeat_claimed(
        &mut self,
        batch: &mut Batch,
        connection: &Arc<Connection>,
        ack: &[u8],
        loaded: Option<(&str, &StoredMessage)>,
    ) {
        let Some((key, _)) = Key::of(ack) else { return };
        let Stage::Parked(id) = self.in_flight.stage(key) else { return };
        if let Some((sid, message)) = loaded
            && let Some(Source::Stored(rule)) = self.sources.get(sid.as_bytes()).cloned()
            && let Some(subject) = message.subject.as_bytes().strip_prefix(MESSAGES.as_bytes())
            && self.in_flight.len() < self.window
            && !has_backlog(connection)
        {
            let item = Item { subject, reply: b"", headers: &message.headers, payload: &message.data, ack };
            let mut packets = Packets::new(batch, connection);
            self.send_stored(batch, &mut packets, &rule, &item, key, true);
            packets.finish(batch);
        } else {
            self.in_flight.remove(id);
        }
    }

    fn release(&mut self, batch: &mut Batch, item: &Item<'_>) -> Option<()> {
        AckSubject::parse(std::str::from_utf8(item.reply).ok()?).filter(|ack| ack.stream == RELEASES_STREAM)?;
        let headers = HeaderBlock::new(item.headers);
        let id = properties::number(headers.get(header::RELEASE)?).filter(|id| *id != 0)?;
        if let Some(earlier) =
            self.in_flight.record_release(id, item.reply, headers.get(header::ACK).unwrap_or_default())
        {
            self.mailbox.post(batch, Mail::Settled(earlier));
        }
        self.mailbox.post(batch, Mail::Release(id));
        Some(())
    }

    fn reply(
        &mut self,
        batch: &mut Batch,
        packets: &mut Packets<'_>,
        inbox: &ReplyInbox,
        item: &Item<'_>,
    ) -> Option<()> {
        let (subject, correlation) = inbox.read(item.subject)?;
        let headers = properties::with_correlation(item.headers, &correlation);
        let marks = Marks::read(&headers, batch.now.wall);
        let matching = self.sources.values().filter_map(|source| match source {
            Source::Live(rule) if matches_filter(subject, &*rule.subject) => Some((&rule.id, rule)),
            Source::Live(_) | Source::Stored(_) | Source::Releases | Source::Replies(_) => None,
        });
        let mut rules = matching.collect::<BTreeMap<_, _>>().into_values();
        let identifier = rules.find(|rule| rule.admits(packets.connection, subject, &marks))?.options.identifier;
        let item = Item { subject, headers: &headers, ..*item };
        self.writer.write(batch, packets, &item, &marks, Flags::default(), identifier).then_some(())
    }

    /// The subjects of the messages that were published with RETAIN, and wait for a subscription.
    pub(crate) fn waiting_retained(&self, rule: &Rule, now: Timestamp) -> HashSet<&[u8]> {
        let waiting = self.deferred.iter().chain(self.held.iter().map(|(_, queued_message)| queued_message));
        let items = waiting.filter(|queued_message| queued_message.rule.id == rule.id).map(QueuedMessage::item);
        items.filter(|item| Marks::read(item.headers, now).is_retained).map(|item| item.subject).collect()
    }

    /// Sends retained messages from the front of `items` while the client takes more; returns how many are done.
    pub(crate) fn send_retained<'a>(
        &mut self,
        batch: &mut Batch,
        connection: &Arc<Connection>,
        rule: &Rule,
        items: impl Iterator<Item = (Item<'a>, Qos)>,
    ) -> usize {
        let mut packets = Packets::new(batch, connection);
        let mut count = 0;
        for (item, qos) in items {
            let marks = Marks::read(item.headers, batch.now.wall);
            if rule.admits(connection, item.subject, &marks) {
                let mut flags = Flags { qos: qos.min(rule.options.qos), is_retained: true, ..Flags::default() };
                if flags.qos.is_acknowledged() {
                    let has_room = self.in_flight.len() < self.window;
                    let Some(id) = has_room.then(|| self.in_flight.free_id(None, flags.qos)).flatten() else { break };
                    flags.id = id;
                }
                if self.writer.write(batch, &mut packets, &item, &marks, flags, rule.options.identifier)
                    && flags.id != 0
                {
                    self.in_flight.record_sent(flags.id, flags.qos, None);
                }
            }
            count += 1;
        }
        packets.finish(batch);
        count
    }

    /// Lets new messages wait until [`Deliveries::advance`] ends the pause, or too many do.
    pub(crate) fn pause(&mut self) {
        self.is_paused = true;
    }

    fn end_pause(&mut self, batch: &mut Batch, packets: &mut Packets<'_>) {
        self.is_paused = false;
        for queued_message in std::mem::take(&mut self.deferred) {
            self.waiting_bytes -= queued_message.len_bytes();
            let item = queued_message.item();
            let rule = &queued_message.rule;
            let marks = Marks::read(item.headers, batch.now.wall);
            self.writer.write(
                batch,
                packets,
                &item,
                &marks,
                rule.flags(Qos::AtMostOnce, &marks),
                rule.options.identifier,
            );
        }
    }

    /// Sends the waiting messages that may go now. Returns when to try again if no acknowledgement comes.
    pub(crate) fn advance(
        &mut self,
        batch: &mut Batch,
        connection: &Arc<Connection>,
        ends_pause: bool,
    ) -> Option<Moment> {
        if (ends_pause && self.is_paused) || !self.held.is_empty() {
            let mut packets = Packets::new(batch, connection);
            if ends_pause {
                self.end_pause(batch, &mut packets);
            }
            while self.has_room()
                && !has_backlog(connection)
                && let Some((key, queued_message)) = self.held.pop_front()
            {
                let item = queued_message.item();
                let is_repeated = Key::of(queued_message.item().ack).is_some_and(|(_, again)| again);
                if !self.send_stored(batch, &mut packets, &queued_message.rule, &item, key, is_repeated) {
                    self.held.push_front((key, queued_message));
                    break;
                }
                self.record_unheld(key, &queued_message);
            }
            packets.finish(batch);
        }
        (!self.held.is_empty() && self.has_room()).then(|| batch.now.mono + BACKLOG_PAUSE)
    }

    /// Whether the consumers have to start over now. If room was lacking, the client first acknowledges all earlier deliveries.
    pub(crate) fn needs_restart(&self) -> bool {
        self.held.is_empty() && self.gap.is_some_and(|gap| gap == Gap::Lost || self.in_flight.len() == 0)
    }

    /// Has the consumers start over if they have not repeated the unacknowledged messages.
    pub(crate) fn check_redeliveries(&mut self) {
        if self.order.misses_redeliveries() && self.held.is_empty() && self.in_flight.len() == 0 {
            self.gap = Some(Gap::Lost);
        }
    }

    /// The consumers have started over.
    pub(crate) fn end_dropping(&mut self) {
        self.gap = None;
    }

    /// Ends all deliveries. Returns the packet IDs for the next connection, and what other members of groups can take.
    pub(crate) fn close(&mut self) -> (Option<InFlight>, Vec<Box<[u8]>>) {
        let (parked, mut shared) = std::mem::take(&mut self.in_flight).park();
        shared.extend(self.drop_held_if(|_, _| true));
        self.sources = HashMap::new();
        self.held_keys = HashSet::new();
        self.deferred = VecDeque::new();
        self.release_memory();
        (parked, shared)
    }

    pub(crate) fn release_memory(&mut self) {
        self.in_flight.release_memory();
        self.writer.release_memory();
        self.held.shrink_to_fit();
        self.held_keys.shrink_to_fit();
    }
}

/// How often the message with this acknowledgement subject has been delivered.
fn deliveries(ack: &[u8]) -> u64 {
    std::str::from_utf8(ack).ok().and_then(AckSubject::parse).map_or(u64::MAX, |ack| ack.delivered)
}

/// Whether the client has to read before it gets more stored messages, or it would be closed as a slow consumer.
fn has_backlog(connection: &Connection) -> bool {
    connection.outbound.pending_bytes() > connection.outbound.pending_max() / 8
}
