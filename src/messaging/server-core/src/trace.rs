//! Message tracing: what one message met on its way through this server.
//!
//! A message asks for a trace with its headers. While it is delivered, [`Trace`] notes everything that happens to it; at
//! the end the whole is published to the destination that the message, or its account, has named. Messages without
//! such headers are looked at once, by [`may_ask`].
//!
//! Source: NATS ADR-41, "Message path tracing".

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use clock::Timestamp;
use memchr::memmem::{self, Finder};
use monitor_api::message_trace::{
    MessageTraceEvent, TRACE_DESTINATION, TRACE_DISABLED, TRACE_HOP, TRACE_ONLY, TRACE_PARENT, TraceConnectionKind,
    TraceEgress, TraceEvent, TraceIngress, TraceJetStream, TraceServiceImport, TraceStreamExport, TraceSubjectMapping,
    TracedRequest, not_delivered,
};
use monitor_api::{AnswerEncoding, to_compact_json};
use parking_lot::Mutex;
use protocol::{Word, set_header};

use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::connection::Connection;
use crate::content_encoding::encode_json;
use crate::deliver::{Delivery, Message};
use crate::latency::parent_is_sampled;
use crate::peer::{Peer, PeerKind};
use crate::publish_internal::publish_internal;
use crate::subscription::{Subscription, SubscriptionRef};
use crate::view::{Published, ServerView};

/// The first line of every header block.
const VERSION_LINE: &[u8] = b"NATS/1.0\r\n";

/// Finds the one header that asks for a trace by itself.
static DESTINATION: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(TRACE_DESTINATION));

/// Whether a header block may ask for a trace; one search where the account names no destination of its own.
#[inline]
pub(crate) fn may_ask(block: &[u8], account_traces: bool) -> bool {
    account_traces || DESTINATION.find(block).is_some()
}

/// Whether a trace may go to a subject: a pedantic client could publish to it.
pub(crate) fn is_destination(subject: &str) -> bool {
    Word::new(subject).is_some_and(subject::subject::is_valid_literal_subject)
}

/// The headers of a message that asks for a trace.
#[derive(Debug)]
pub(crate) struct TraceHeaders {
    pub(crate) fields: BTreeMap<String, Vec<String>>,
    /// Whether only a sampled `traceparent` asks: then the account says where the trace goes.
    pub(crate) is_external: bool,
}

impl TraceHeaders {
    /// Reads a block; `None` if it asks for no trace, or forbids one.
    pub(crate) fn read(block: &[u8]) -> Option<Self> {
        let mut rest = block.strip_prefix(VERSION_LINE)?;
        let mut fields: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let mut has_destination = false;
        let mut is_sampled = false;
        while let Some(colon) = memchr::memchr(b':', rest) {
            let name = &rest[..colon];
            let after = &rest[colon + 1..];
            let blanks = after.iter().take_while(|byte| is_blank(**byte)).count();
            let after = &after[blanks..];
            let Some(end) = memmem::find(after, b"\r\n") else { break };
            let kept = after[..end].iter().rposition(|byte| !is_blank(*byte)).map_or(0, |last| last + 1);
            let value = &after[..kept];
            rest = &after[end + 2..];
            if name.is_empty() || value.is_empty() {
                continue;
            }
            if name.eq_ignore_ascii_case(TRACE_PARENT.as_bytes()) {
                is_sampled |= parent_is_sampled(value);
            } else if name == TRACE_DESTINATION.as_bytes() {
                if value == TRACE_DISABLED.as_bytes() {
                    return None;
                }
                has_destination = true;
            }
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            fields.entry(text(name)).or_default().push(text(value));
        }
        (has_destination || is_sampled).then_some(Self { fields, is_external: !has_destination })
    }

    /// Whether the message is to be traced and not delivered.
    pub(crate) fn is_only(&self) -> bool {
        let is_yes = |value: &str| ["1", "true", "on"].iter().any(|yes| value.eq_ignore_ascii_case(yes));
        !self.is_external && self.get(TRACE_ONLY).is_some_and(is_yes)
    }

    /// The first value of a field.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.fields.get(name).and_then(|values| values.first()).map(String::as_str)
    }
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t')
}

/// The block with a destination that lets nobody trace the message any more.
pub(crate) fn disable(block: &[u8]) -> Vec<u8> {
    set_header(block, TRACE_DESTINATION, TRACE_DISABLED.as_bytes())
}

/// The trace of one message, while it is on its way.
#[derive(Debug)]
pub struct Trace {
    /// The way to this server, such as `2.1`; empty on the first one.
    hop: String,
    is_only: bool,
    report: Arc<Report>,
}

/// What is published of a trace, by whoever comes last: the connection that took the message in, or a stream that has made up
/// its mind about it.
#[derive(Debug)]
struct Report {
    destination: String,
    encoding: AnswerEncoding,
    /// The account that the message came in by.
    account: Arc<AccountState>,
    event: Mutex<MessageTraceEvent>,
    /// How many may still have something to say.
    open: AtomicUsize,
}

/// What a stream has yet to say of a traced message.
#[derive(Debug)]
pub struct StreamVerdict {
    report: Arc<Report>,
    /// Its place among the events.
    place: usize,
}

impl StreamVerdict {
    /// Says it. What was touched is still to be flushed.
    pub fn tell(self, batch: &mut Batch, published: &Published, view: &ServerView, said: TraceJetStream) {
        if let Some(event) = self.report.event.lock().events.get_mut(self.place) {
            *event = TraceEvent::JetStream(said);
        }
        self.report.close(batch, published, view);
    }
}

impl Trace {
    /// Begins with the ingress of a message of `size` bytes.
    pub(crate) fn new(
        headers: TraceHeaders,
        destination: String,
        is_only: bool,
        size: usize,
        ingress: TraceIngress,
        account: &Arc<AccountState>,
    ) -> Self {
        let encoding = AnswerEncoding::accepted(headers.get("Accept-Encoding"));
        let is_first = ingress.kind == TraceConnectionKind::Client.number();
        let hop = headers.get(TRACE_HOP).filter(|_| !is_first).unwrap_or_default().to_owned();
        let request = TracedRequest { header: headers.fields, size_bytes: size as u64 };
        let events = vec![TraceEvent::Ingress(ingress)];
        let event = Mutex::new(MessageTraceEvent { request, events, ..MessageTraceEvent::default() });
        let account = Arc::clone(account);
        let open = AtomicUsize::new(1);
        Self { hop, is_only, report: Arc::new(Report { destination, encoding, account, event, open }) }
    }

    /// Whether the message is traced and not delivered.
    pub fn is_only(&self) -> bool {
        self.is_only
    }

    /// Notes what happened next.
    pub fn push(&self, event: TraceEvent) {
        self.report.event.lock().events.push(event);
    }

    /// The message goes to a stream, which will say what it makes of it; the trace is published after that.
    pub fn await_stream(&self) -> StreamVerdict {
        self.report.open.fetch_add(1, Ordering::Relaxed);
        let events = &mut self.report.event.lock().events;
        events.push(TraceEvent::JetStream(TraceJetStream::default()));
        StreamVerdict { report: Arc::clone(&self.report), place: events.len() - 1 }
    }

    /// Notes why the message went no further.
    pub(crate) fn refuse(&self, error: String) {
        if let Some(TraceEvent::Ingress(ingress)) = self.report.event.lock().events.first_mut() {
            ingress.error = error;
        }
    }

    /// A mapping changed the subject.
    pub(crate) fn mapped(&self, timestamp: Timestamp, to: &[u8]) {
        self.push(TraceEvent::SubjectMapping(TraceSubjectMapping { timestamp, to: text(to) }));
    }

    /// A stream import carries the message into another account.
    pub(crate) fn stream_export(&self, timestamp: Timestamp, importer: &Connection, to: &[u8]) {
        let account = account_of(importer);
        self.push(TraceEvent::StreamExport(TraceStreamExport { timestamp, account, to: text(to) }));
    }

    /// A service import carries the message into another account.
    pub(crate) fn service_import(&self, timestamp: Timestamp, account: &AccountState, from: &[u8], to: &[u8]) {
        let account = account.name.as_str().to_owned();
        let event = TraceServiceImport { timestamp, account, from: text(from), to: text(to) };
        self.push(TraceEvent::ServiceImport(event));
    }

    /// The message went to a client, or would have.
    fn egress(&self, timestamp: Timestamp, to: &Connection, subscription: &Subscription, error: &str) {
        let account = account_of(to);
        self.push(TraceEvent::Egress(TraceEgress {
            timestamp,
            kind: TraceConnectionKind::Client.number(),
            cid: to.id.0,
            name: to.details().name,
            account: if account == self.report.account.name.as_str() { String::new() } else { account },
            subscription: subscription.subject().to_owned(),
            queue: subscription.queue().unwrap_or_default().to_owned(),
            error: error.to_owned(),
            ..TraceEgress::default()
        }));
    }

    /// Notes that the message goes to another server. Returns its body with the number of that hop, or `None` if it is only
    /// traced and that server would deliver it.
    pub(crate) fn next_hop(
        &self,
        timestamp: Timestamp,
        to: &Peer,
        message: &Message<'_>,
    ) -> Option<(Vec<u8>, Option<usize>)> {
        let number = {
            let mut event = self.report.event.lock();
            event.hops += 1;
            event.hops
        };
        let hop = if self.hop.is_empty() { number.to_string() } else { format!("{}.{number}", self.hop) };
        let body = message.with_headers(|headers| set_header(headers, TRACE_HOP, hop.as_bytes()));
        let is_supported = to.traits.has_traces && to.traits.has_headers;
        let error = match (is_supported, self.is_only) {
            (true, _) => "",
            (false, true) => not_delivered::REMOTE_WITHOUT_SUPPORT,
            (false, false) => not_delivered::NO_TRACE_FROM_REMOTE,
        };
        self.peer_egress(timestamp, to, hop, error);
        (is_supported || !self.is_only).then_some(body)
    }

    /// The message went to another server, or would have.
    pub(crate) fn peer_egress(&self, timestamp: Timestamp, to: &Peer, hop: String, error: &str) {
        let kind = connection_kind(to.kind);
        let cid = to.connection.id.0;
        let name = to.traits.name.clone();
        let account = Some(account_of(&to.connection))
            .filter(|account| account != self.report.account.name.as_str())
            .unwrap_or_default();
        self.push(TraceEvent::Egress(TraceEgress {
            timestamp,
            kind,
            cid,
            name,
            hop,
            account,
            error: error.to_owned(),
            ..TraceEgress::default()
        }));
    }

    /// The account and the subject that the trace is published to.
    pub(crate) fn destination(&self) -> (&Arc<AccountState>, &str) {
        (&self.report.account, &self.report.destination)
    }

    /// Publishes the trace, or leaves that to a stream that has not spoken yet. What was touched is still to be flushed.
    pub(crate) fn publish(self, batch: &mut Batch, published: &Published, view: &ServerView) {
        self.report.close(batch, published, view);
    }
}

impl Report {
    /// One less has something to say; the last one publishes. Without a system account nobody does.
    fn close(&self, batch: &mut Batch, published: &Published, view: &ServerView) {
        if self.open.fetch_sub(1, Ordering::AcqRel) > 1 || view.system_account.is_none() {
            return;
        }
        let mut event = std::mem::take(&mut *self.event.lock());
        event.server = published.event_source.next_server_info(batch.now.wall);
        let json = to_compact_json(&event).map_err(std::io::Error::other);
        let Ok((mut body, payload)) = json.and_then(|json| encode_json(json, self.encoding)) else { return };
        let header_length = (!body.is_empty()).then_some(body.len());
        body.extend_from_slice(&payload);
        body.extend_from_slice(b"\r\n");
        let Some(message) = Message::checked(self.destination.as_bytes(), b"", header_length, &body) else { return };
        publish_internal(batch, &published.counters, view, &self.account, &message);
    }
}

/// The number that traces have for a kind of peer.
pub(crate) fn connection_kind(kind: PeerKind) -> u8 {
    match kind {
        PeerKind::Route => TraceConnectionKind::Route.number(),
        PeerKind::Gateway => TraceConnectionKind::Gateway.number(),
        PeerKind::Spoke | PeerKind::Hub => TraceConnectionKind::Leafnode.number(),
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn account_of(connection: &Connection) -> String {
    connection.account().map(|account| account.name.as_str().to_owned()).unwrap_or_default()
}

impl Delivery<'_> {
    /// Delivers a traced message to a client, unless it is only to be traced, and notes how that ended. The trace names
    /// `matched`, the subscription as it stands in the publisher's account.
    #[cold]
    pub(crate) fn to_traced_connection(
        &self,
        batch: &mut Batch,
        subscription: &SubscriptionRef,
        matched: &Subscription,
        connection: &Arc<Connection>,
        trace: &Trace,
    ) -> bool {
        let now = batch.now.wall;
        let refusal = self.refusal(subscription, connection, trace.is_only());
        trace.egress(now, connection, matched, refusal.unwrap_or_default());
        refusal.is_none() && (trace.is_only() || self.to_untraced_connection(batch, subscription, connection))
    }

    /// Why a subscription doesn't get the message; the reasons in the order that they are looked at.
    fn refusal(
        &self,
        subscription: &Subscription,
        connection: &Arc<Connection>,
        is_only: bool,
    ) -> Option<&'static str> {
        if !self.from.echo && self.from.connection.is_some_and(|from| Arc::ptr_eq(from, connection)) {
            Some(not_delivered::NO_ECHO)
        } else if !subscription.permits(self.message.subject, self.message.shown) {
            Some(not_delivered::SUBSCRIPTION_DENIED)
        } else if subscription.is_closed() {
            Some(not_delivered::SUBSCRIPTION_CLOSED)
        } else if is_only {
            None
        } else if subscription.has_reached_max() {
            Some(not_delivered::AUTO_UNSUBSCRIBE)
        } else if self.from.no_stall && connection.outbound.pending_bytes() >= connection.outbound.stall_mark() {
            Some(not_delivered::SLOW_CONSUMER)
        } else if connection.outbound.end().is_some() {
            Some(not_delivered::CLIENT_CLOSED)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{TraceHeaders, disable, may_ask};

    fn read(lines: &str) -> Option<TraceHeaders> {
        TraceHeaders::read(format!("NATS/1.0\r\n{lines}\r\n\r\n").as_bytes())
    }

    #[test]
    fn a_destination_asks_and_keeps_the_case_of_names() {
        let headers = read("Nats-Trace-Dest:  t.x \r\nfoo: 1\r\nfoo: 2\r\nEmpty:\r\nFoo: 3").expect("asks");
        assert!(!headers.is_external);
        assert_eq!(headers.get("Nats-Trace-Dest"), Some("t.x"));
        assert_eq!(headers.fields["foo"], ["1", "2"]);
        assert_eq!(headers.fields.keys().map(String::as_str).collect::<Vec<_>>(), ["Foo", "Nats-Trace-Dest", "foo"]);
    }

    #[test]
    fn a_sampled_parent_asks_in_any_case() {
        assert!(read("TraceParent: 00-a-b-01").expect("asks").is_external);
        assert!(!read("traceparent: 00-a-b-01\r\nNats-Trace-Dest: t").expect("asks").is_external);
        for no in ["traceparent: 00-a-b-00", "X: y", "nats-trace-dest: t", "Nats-Trace-Dest: trace disabled", ""] {
            assert!(read(no).is_none(), "{no}");
        }
        assert!(TraceHeaders::read(b"NATS/1.0 503\r\nNats-Trace-Dest: t\r\n\r\n").is_none());
        assert!(TraceHeaders::read(b"NATS/1.0\r\nNats-Trace-Dest: t").is_none());
    }

    #[test]
    fn a_disabled_block_asks_for_nothing() {
        let block = b"NATS/1.0\r\nNats-Trace-Dest: t\r\nA: b\r\n\r\n";
        assert!(may_ask(block, false) && !may_ask(b"NATS/1.0\r\nA: b\r\n\r\n", false));
        let disabled = disable(block);
        assert_eq!(disabled, b"NATS/1.0\r\nA: b\r\nNats-Trace-Dest: trace disabled\r\n\r\n");
        assert!(TraceHeaders::read(&disabled).is_none());
    }
}
