//! MQTT messages on leafnode connections: the rules about a topic also decide about its copies below `$MQTT.`.
//!
//! A client with rules gets none of the subjects of sessions. A leafnode needs them if its sessions are stored on the
//! other side, so each message is judged by the topic that it carries.
//!
//! A leafnode whose streams of MQTT are on its hub cannot store a topic that its connection to the hub forbids. It denies such
//! publishes with QoS 1 or 2, retains nothing for the topic, and logs both. The streams are on the hub with `js_domain`, with
//! `default_js_domain`, and if the account maps both `$JS.API.>` and `$MQTT.sess.OWN_DOMAIN.>` to the hub's domain.

use account::mqtt_subjects::{
    MESSAGE_DELIVERIES, MESSAGES, MESSAGES_STREAM, RESERVED, RESPONSES, UNRELEASED, UNRELEASED_TOPIC, topic_of,
};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{SEQUENCE, SUBJECT};
use jetstream_api::short_hash;
use memory_budget::Fanout;
use protocol::{HeaderBlock, Queues, Word, remove_header, set_header};
use subject::subject::token_at;

use super::domain::has_own_stream;
use super::{Destination, PeerKind, to_peer};
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::deliver::{Delivery, Message, Publisher};
use crate::imports::deliver_matching;
use crate::interest::{Interest, Matches};

/// The kinds of responses that contain stored messages.
const LOADING_RESPONSES: [&[u8]; 2] = [b"ML", b"MG"];

/// How the headers of a message from an MQTT client start. Its QoS follows.
const PUBLISHED: &[u8] = b"NATS/1.0\r\nNmqtt-Pub:";

/// Whether a message of MQTT carries a topic whose stored subject `is_denied`. Deliveries to other subjects, as those to
/// mirrors, never do.
#[inline]
pub(super) fn has_denied_topic(message: &Message<'_>, is_denied: impl Fn(&[u8]) -> bool) -> bool {
    if !message.subject.starts_with(RESERVED.as_bytes()) {
        return false;
    }
    let unreleased;
    let in_header = if message.subject.starts_with(UNRELEASED.as_bytes()) {
        unreleased = headers_of(message).get(UNRELEASED_TOPIC).map(|topic| [MESSAGES.as_bytes(), topic].concat());
        unreleased.as_deref()
    } else if message.subject.starts_with(RESPONSES.as_bytes()) {
        headers_of(message).appended(SUBJECT)
    } else {
        None
    };
    let subjects: [&[u8]; 3] = [message.subject, message.shown, in_header.unwrap_or_default()];
    subjects.into_iter().any(|stored| topic_of(stored).is_some() && is_denied(stored))
}

/// The header that names the importing accounts in which the publisher's server stores a copy of a message with QoS 1 or 2.
///
/// It has the short hashes of their names, separated by spaces. MQTT subscribers there wait for the copy. Those in other
/// importing accounts take the message itself, with QoS 0.
pub const MQTT_STORED_IN: &str = "Nmqtt-Stored";

/// Whether a value of [`MQTT_STORED_IN`] has the hash of `name`.
pub fn is_stored_in(hashes: &[u8], name: &str) -> bool {
    let hash = short_hash(name);
    hashes.split(|byte| *byte == b' ').any(|one| one == hash.as_bytes())
}

/// The body and header length for a leafnode connection, if they differ. Accounts have other names beyond it.
///
/// A message with QoS 1 or 2 that a stream import brings there gets QoS 0 unless the importer has a copy. MQTT subscribers
/// would otherwise wait for one. They recognize a message of a service import by its `Nats-Request-Info`; if that has a copy,
/// the hash of this header stands for the account, until another import replaces the header.
#[inline]
pub(super) fn for_leafnode(message: &Message<'_>, to: &Destination) -> Option<(Vec<u8>, Option<usize>)> {
    let qos = message.body[..message.header_length?].strip_prefix(PUBLISHED)?.first()?;
    if !matches!(qos, b'1' | b'2') || message.shown.starts_with(RESERVED.as_bytes()) {
        return None;
    }
    // What a consumer delivers keeps its headers.
    let hashes = headers_of(message).get(MQTT_STORED_IN).filter(|_| message.shown == message.subject);
    if hashes.is_none() && to.import.is_none() {
        return None;
    }
    let account = to.peer.connection.account();
    let has_copy = hashes.zip(account).is_some_and(|(hashes, account)| is_stored_in(hashes, account.name.as_str()));
    Some(message.with_headers(|headers| {
        let mut headers = headers.to_vec();
        if to.import.is_some() && !has_copy {
            headers[PUBLISHED.len()] = b'0';
        }
        match headers_of(message).request_info().filter(|_| has_copy) {
            Some(info) => set_header(&headers, MQTT_STORED_IN, short_hash(&String::from_utf8_lossy(info)).as_bytes()),
            None if hashes.is_some() => remove_header(&headers, MQTT_STORED_IN),
            None => headers,
        }
    }))
}

fn headers_of<'a>(message: &Message<'a>) -> HeaderBlock<'a> {
    HeaderBlock::new(&message.body[..message.header_length.unwrap_or(0)])
}

impl Destination {
    /// Whether it is on a leafnode connection whose rules deny the topic in the subject of a stored message.
    pub(crate) fn denies_topic_of(&self, subject: &[u8]) -> bool {
        self.peer.kind.is_leafnode() && topic_of(subject).is_some() && self.peer.may_receive.load().withhold(subject)
    }
}

impl AccountState {
    /// Whether a stream takes its MQTT messages now, on any server. A subscription to `>` does not count.
    pub fn has_mqtt_leader(&self) -> bool {
        self.has_exact_subscriber(b"$MQTT.msgs.>")
    }

    /// Whether it has a stream for MQTT messages, which may be electing a leader.
    pub fn stores_mqtt_messages(&self) -> bool {
        self.has_mqtt_leader() || has_own_stream(self, b"$JS.ACK.$MQTT_msgs._.1.1.1.1.0")
    }
}

impl Interest {
    /// Whether the subject of a stored MQTT message is wanted over leafnode connections, and all of these deny its topic.
    pub fn is_topic_denied(&self, subject: &[u8]) -> bool {
        let mut matches = Matches::default();
        self.matches(subject, &mut matches);
        let mut leafnodes = matches.remote.iter().filter(|found| found.destination.peer.kind.is_leafnode()).peekable();
        leafnodes.peek().is_some() && leafnodes.all(|found| found.destination.denies_topic_of(subject))
    }
}

impl Delivery<'_> {
    /// Whether a message below `$MQTT.` must not go to a leafnode connection. A session there that waits for it continues.
    #[cold]
    pub(super) fn withhold_mqtt(&self, batch: &mut Batch, to: &Destination, queues: &Queues) -> bool {
        if self.is_loaded_for_this_side() {
            return true;
        }
        if !has_denied_topic(self.message, |stored| to.peer.may_receive.load().withhold(stored)) {
            return false;
        }
        if self.message.subject.starts_with(RESPONSES.as_bytes()) {
            // A retained message. Its sequence alone lets the reader continue after it.
            let headers = set_header(b"", SEQUENCE, headers_of(self.message).appended(SEQUENCE).unwrap_or_default());
            let body = [&headers, b"\r\n".as_slice()].concat();
            let empty = Message { header_length: Some(headers.len()), body: &body, ..*self.message };
            to_peer(batch, self.from, &empty, &to.peer, queues, Fanout::One);
        } else if queues.is_empty() && self.is_delivery_to(to) {
            // A session on this server would acknowledge it too. Otherwise, denied messages would fill `max_ack_pending`.
            let from = Publisher { may_command: true, ..Publisher::server(self.from.account, self.from.view) };
            deliver_matching(batch, &from, &Message::new(self.message.reply, Word::EMPTY, None, b"\r\n"));
            // The session gets its number alone, so that it does not take the delivery for a lost one.
            let empty = Message::new(self.message.subject, self.message.reply, None, b"\r\n");
            to_peer(batch, self.from, &empty, &to.peer, queues, Fanout::One);
        }
        true
    }

    /// Whether the message is the response to a read of this server, or of one that it has a route or gateway to.
    fn is_loaded_for_this_side(&self) -> bool {
        let subject = self.message.subject;
        let peers = self.matches.remote.iter().map(|found| &found.destination.peer);
        let names = peers.filter(|peer| !peer.kind.is_leafnode()).map(|peer| &peer.traits.name);
        subject.starts_with(RESPONSES.as_bytes())
            && token_at(subject, 3).is_some_and(|kind| LOADING_RESPONSES.contains(&kind))
            && names
                .chain([&self.from.view.info.server_name])
                .any(|name| token_at(subject, 2) == Some(short_hash(name).as_bytes()))
    }

    /// Whether the message is the delivery of a consumer to a session behind `to`, and not to one that `to` only listens to.
    fn is_delivery_to(&self, to: &Destination) -> bool {
        let (Ok(subject), Ok(reply)) = (str::from_utf8(self.message.subject), str::from_utf8(self.message.reply))
        else {
            return false;
        };
        subject.starts_with(MESSAGE_DELIVERIES)
            && AckSubject::parse(reply).is_some_and(|ack| ack.stream == MESSAGES_STREAM)
            && self.from.trace.is_none()
            && self.from.ingress.is_none_or(|ingress| ingress.peer.kind != PeerKind::Spoke)
            && !self.matches.plain.iter().any(|own| own.subject() == subject)
            && self.matches.remote_plain().iter().any(|found| std::ptr::eq(&*found.destination, to))
            && self.from.account.interest.has_remote_entry(subject.as_bytes(), subject, |destination, queue| {
                queue.is_none() && destination.line_key() == to.line_key()
            })
    }
}
