//! The messages of another server in one account: checks, then to everyone who may get them.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::mqtt_subjects::{RESERVED, topic_of};
use account::{AccountView, Mapped, PeerRules, Permissions};
use clock::Moment;
use monitor_api::message_trace::{TRACE_DESTINATION, TRACE_ORIGIN_ACCOUNT, TraceIngress};
use monitor_api::{FlowOutcome, Party, PartyKind, Symptom, shown_subject};
use protocol::{PeerMessage, Word, queue_names};
use subject::Shard;

use super::gateway_reply::{self, GATEWAY_REPLIES};
use super::hand_over_queue::HAND_OVER_PREFIX;
use super::mqtt_topics::has_denied_topic;
use super::{Ingress, Peer, PeerKind, response_mark, stored_subject, tried_mark};
use crate::account_state::AccountState;
use crate::batch::{Batch, MessageCount};
use crate::deliver::{Message, Publisher, deliver};
use crate::flows::{Counting, FlowCounter};
use crate::imports::{REPLY_PREFIX, send_answer, with_true_info};
use crate::interest::Matches;
use crate::internal::show_received;
use crate::match_cache::{Known, MatchCache, outcome_of};
use crate::reader_request::ReaderRequest;
use crate::run::{Receivers, Run, deliver_run};
use crate::trace::{Trace, TraceHeaders, connection_kind, is_destination, may_ask};
use crate::view::{Published, ServerView};

/// What the messages of one read have in common.
#[derive(Clone, Copy, Debug)]
pub struct PeerContext<'a> {
    /// The server that sends them.
    pub peer: &'a Arc<Peer>,
    /// What it may send, beside the permissions of its user.
    pub may_send: &'a PeerRules,
    /// The counters and events of this server.
    pub published: &'a Published,
    /// The state of this server.
    pub view: &'a ServerView,
    /// The bytes that were read.
    pub input: &'a [u8],
}

/// The user of a leafnode may not publish to this subject, or a route may not have it as the destination of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishDenied(pub String);

/// Publishes for a peer in one account. It is valid as long as the view and the peer's permissions stay the same.
#[derive(Debug)]
pub struct PeerPublisher {
    account: Arc<AccountState>,
    config: Option<Arc<AccountView>>,
    cache: MatchCache,
    received: MessageCount,
}

impl PeerPublisher {
    /// A publisher with an empty match cache.
    pub fn new(account: Arc<AccountState>, context: &PeerContext<'_>, now: Moment) -> Self {
        let PeerContext { peer, published, view, .. } = *context;
        // The tools may be unable to ask the other side of a leafnode connection. The heartbeats of servers are no flows.
        let counter = (peer.kind.is_leafnode() && !view.is_system_account(&account)).then(|| {
            let publisher = Party::named(PartyKind::Leafnode, &peer.traits.name);
            FlowCounter::new(&published.flows, &account.name, publisher, now)
        });
        let config = view.accounts.get(&account.name).map(|entry| Arc::clone(&entry.view));
        Self { account, config, cache: MatchCache::new(counter), received: MessageCount::default() }
    }

    /// When [`Self::handle_deadline`] is due.
    pub fn next_deadline(&self) -> Option<Moment> {
        self.cache.deadline()
    }

    /// Adds its counts to the flows of the server, if it is time.
    pub fn handle_deadline(&mut self, now: Moment) {
        self.cache.handle_deadline(now);
    }

    pub fn account(&self) -> &Arc<AccountState> {
        &self.account
    }

    /// Delivers a message that ends at `end` of the input, or adds it to a run. [`Self::finish`] must follow before
    /// anything else uses the batch.
    ///
    /// # Errors
    /// [`PublishDenied`]; the message is dropped.
    #[inline]
    pub fn publish(
        &mut self,
        batch: &mut Batch,
        context: &PeerContext<'_>,
        sent: &PeerMessage<'_>,
        end: usize,
    ) -> Result<(), PublishDenied> {
        let message = Message::new(sent.subject, sent.reply, sent.header_length, sent.body);
        self.received.add(1, message.size() as u64);
        let is_plain = sent.reply.is_empty() && sent.queues.is_empty() && sent.header_length.is_none();
        if is_plain
            && let Some(entry) = self.cache.find(sent.subject, &self.account.interest)
            && entry.may_join_run
            // A run does not keep the origin.
            && (sent.origin.is_empty() || !needs_origin(context.peer, &entry.known.receivers.matches))
            && Run::takes(&message, &entry.known.receivers.matches)
        {
            entry.count(true);
            let known = &entry.known;
            if !batch.run.is_empty() && !batch.run.continues(&known.receivers) {
                finish_run(batch, context, &self.account);
            }
            batch.run.push(&message, &known.receivers, end - sent.body.len()..end);
            return Ok(());
        }
        finish_run(batch, context, &self.account);
        self.publish_alone(batch, context, sent, message)
    }

    /// Delivers the run that waits, and counts what was received and sent.
    pub fn finish(&mut self, batch: &mut Batch, context: &PeerContext<'_>) {
        let received = std::mem::take(&mut self.received);
        if received.messages == 0 {
            return;
        }
        finish_run(batch, context, &self.account);
        self.cache.record_read(batch.now.mono);
        let connection = &context.peer.connection;
        let server = &context.published.counters;
        connection.record_activity(batch.now.wall);
        batch.count_read(received, connection, server, Some(&self.account.counters));
        for traffic in [&server.peers, &self.account.counters.peers] {
            let traffic = &traffic[context.peer.kind.index()];
            traffic.in_messages.fetch_add(received.messages, Ordering::Relaxed);
            traffic.in_bytes.fetch_add(received.bytes, Ordering::Relaxed);
        }
    }

    fn publish_alone(
        &mut self,
        batch: &mut Batch,
        context: &PeerContext<'_>,
        sent: &PeerMessage<'_>,
        message: Message<'_>,
    ) -> Result<(), PublishDenied> {
        let peer = context.peer;
        let (queues, is_marked) = response_mark::split(sent.queues);
        let (queues, tried) = if peer.traits.has_tried_mark { tried_mark::split(queues) } else { (queues, &[][..]) };
        if peer.kind != PeerKind::Route {
            let admitted = admit(batch, context, &self.account, sent.subject);
            if admitted != Ok(true) {
                self.cache.count(Counting::AsRouted, sent.subject, FlowOutcome::Denied);
                return admitted.map(drop);
            }
        }
        let mut unmarked = None;
        let mut message = stored_subject::split(message, &mut unmarked);
        if peer.kind.is_leafnode() && message.shown != message.subject {
            message.is_claimed |= !may_publish(context, message.shown);
        }
        // Without an error, because nats-server does not know this rule.
        if peer.kind.is_leafnode() && has_denied_topic(&message, |stored| denies_topic(context, stored)) {
            return Ok(());
        }
        let mut ingress = Ingress { queues: Some(queues), named_queues: queues, tried, ..Ingress::plain(peer) };
        if !sent.origin.is_empty() {
            ingress.origin = sent.origin;
        }
        if gateway_reply::has_prefix(message.reply) {
            ingress.prefixed_reply = message.reply;
            message.reply = gateway_reply::without_prefix(message.reply);
            let charge = || self.account.table_charge(&context.view.memory);
            if !self.account.interest.redirect(ingress.prefixed_reply, message.reply, batch.now.mono, charge) {
                let example = || "the response to a request from another cluster may be lost".to_owned();
                let symptom = Symptom::TooManyReplies;
                context.published.symptoms.record(symptom, self.account.name.as_str(), batch.now.mono, example);
            }
        }
        let restriction = restriction(batch, context, &message);
        match &restriction {
            Restriction::None => {}
            Restriction::Marked(body, length) => message = Message { body, header_length: Some(*length), ..message },
            Restriction::Dropped => return Ok(()),
        }
        self.account.remote_latencies.record_request(message.reply, batch.now);
        let trace = match self.begin_trace(batch, context, &message) {
            Asked::Untraced => None,
            Asked::Dropped => return Ok(()),
            Asked::Denied(destination) => return Err(PublishDenied(destination)),
            Asked::Traced(trace) => Some(trace),
        };
        // Routes and gateways have applied the mappings already.
        let mappings = self.config.as_ref().filter(|_| peer.kind.is_leafnode()).map(|config| config.mappings());
        let mapped = mappings.map_or(Mapped::Unchanged, |mappings| {
            mappings.map(message.subject, context.view.cluster(), batch.rng.next_u64())
        });
        if let Mapped::To(subject) = &mapped {
            let Some(subject) = Word::required(subject) else { return Ok(()) };
            message = message.moved_to(subject);
            // The leafnode could not know the queue groups of the new subject.
            if queue_names(queues).all(|name| name.starts_with(HAND_OVER_PREFIX.as_bytes())) {
                ingress.queues = None;
            }
            if let Some(trace) = &trace {
                trace.mapped(batch.now.wall, subject);
            }
        }
        let from =
            Publisher { trace: trace.as_ref(), may_command: !is_marked, ..publisher(context, &self.account, &ingress) };
        let rewritten = (!peer.vouches_for_clients()).then(|| with_true_info(&from, &message)).flatten();
        if let Some((body, header_length)) = &rewritten {
            message = Message { body, header_length: Some(*header_length), ..message };
        }
        let counting = match &mapped {
            _ if trace.as_ref().is_some_and(Trace::is_only) => Counting::Off,
            Mapped::To(_) => Counting::As(sent.subject),
            Mapped::Unchanged | Mapped::Dropped => Counting::AsRouted,
        };
        if mapped == Mapped::Dropped {
            self.cache.count(counting, sent.subject, FlowOutcome::MappingDropped);
        } else {
            show_received(&self.account, &message);
            let is_mapped = || mappings.is_some_and(|mappings| mappings.concern(message.subject));
            deliver_cached(batch, context, &mut self.cache, &from, &message, counting, is_mapped);
        }
        if let Some(trace) = trace {
            trace.publish(batch, context.published, context.view);
        }
        Ok(())
    }

    fn begin_trace(&self, batch: &Batch, context: &PeerContext<'_>, message: &Message<'_>) -> Asked {
        let Some(length) = message.header_length else { return Asked::Untraced };
        let of_account = self.config.as_ref().and_then(|view| view.config().message_trace.as_ref());
        let block = Some(&message.body[..length]).filter(|block| may_ask(block, of_account.is_some()));
        let Some(headers) = block.and_then(TraceHeaders::read) else { return Asked::Untraced };
        let is_only = headers.is_only();
        let destination = headers.get(TRACE_DESTINATION).or(of_account.map(|config| config.destination.as_str()));
        let destination = destination.filter(|to| is_destination(to) && headers.get(TRACE_ORIGIN_ACCOUNT).is_none());
        let Some(destination) = destination.map(str::to_owned) else {
            return if is_only { Asked::Dropped } else { Asked::Untraced };
        };
        if destination.as_bytes().starts_with(GATEWAY_REPLIES)
            || !headers.is_external && !may_publish(context, destination.as_bytes())
        {
            return if context.peer.kind == PeerKind::Route { Asked::Denied(destination) } else { Asked::Dropped };
        }
        let peer = context.peer;
        let ingress = TraceIngress {
            timestamp: batch.now.wall,
            kind: connection_kind(peer.kind),
            cid: peer.connection.id.0,
            name: peer.traits.name.clone(),
            account: self.account.name.as_str().to_owned(),
            subject: String::from_utf8_lossy(message.subject).into_owned(),
            error: String::new(),
        };
        Asked::Traced(Trace::new(headers, destination, is_only, message.size(), ingress, &self.account))
    }
}

/// Whether the origin of a peer's message can matter for plain subscriptions.
///
/// It only concerns the other servers that the message may go to. From a route, those are the ones on leafnode connections, see
/// [`Ingress::reaches`]. Queue groups and redirected replies take other ways, but never in a run.
#[inline]
fn needs_origin(from: &Peer, matches: &Matches) -> bool {
    matches.remote.iter().any(|found| from.kind != PeerKind::Route || found.destination.peer.kind.is_leafnode())
}

/// What the headers of a message mean for its delivery.
enum Asked {
    Untraced,
    Dropped,
    /// It is dropped, and logged with this destination.
    Denied(String),
    Traced(Trace),
}

/// What the user of a leafnode connection may do with a subject that its rules allow.
enum Restriction {
    None,
    /// Only a reading role allows it: the body with the mark, and the length of its headers.
    Marked(Vec<u8>, usize),
    /// The leafnode cannot know the rule, so its connection stays open.
    Dropped,
}

#[inline]
fn restriction(batch: &Batch, context: &PeerContext<'_>, message: &Message<'_>) -> Restriction {
    if !context.peer.kind.is_leafnode() {
        return Restriction::None;
    }
    let subject = gateway_reply::without_prefix(message.subject);
    if !subject.starts_with(b"$") {
        return Restriction::None;
    }
    let connection = &context.peer.connection;
    let permissions = connection.permissions.load();
    let Some(user) = permissions.as_ref() else { return Restriction::None };
    if let Some(guarded) = user.missing_named_rule(subject) {
        let detail = || format!("{}: {guarded}", shown_subject(subject));
        connection.record_on(Symptom::PublishDenied, subject, batch.now.mono, detail);
        return Restriction::Dropped;
    }
    if !user.is_only_for_reading(subject) {
        return Restriction::None;
    }
    let request =
        ReaderRequest { subject, reply: message.reply, header_length: message.header_length, body: message.body };
    match request.mark(user, context.view.settings.payload_max) {
        Ok((body, header_length)) => Restriction::Marked(body, header_length),
        Err(denied) => {
            let detail = || format!("{}: {denied}", shown_subject(subject));
            connection.record_on(Symptom::PublishDenied, subject, batch.now.mono, detail);
            Restriction::Dropped
        }
    }
}

/// Delivers to those who want the subject; subjects that come a second time are remembered.
fn deliver_cached(
    batch: &mut Batch,
    context: &PeerContext<'_>,
    cache: &mut MatchCache,
    from: &Publisher<'_>,
    message: &Message<'_>,
    counting: Counting<'_>,
    is_mapped: impl FnOnce() -> bool,
) {
    let subject = message.subject;
    let interest = &from.account.interest;
    if gateway_reply::has_prefix(subject) {
        gateway_reply::forward(batch, from, message);
        return;
    }
    if let Some(entry) = cache.find(subject, interest) {
        let is_delivered = deliver(batch, from, message, &entry.known.receivers.matches);
        if matches!(counting, Counting::AsRouted) {
            entry.count(is_delivered);
        } else {
            let outcome = outcome_of(is_delivered, &entry.known.receivers.matches);
            cache.count(counting, subject, outcome);
        }
        return;
    }
    let shard = Shard::of(subject);
    let generation = interest.generation(shard);
    let mut matches = std::mem::take(&mut batch.matches);
    interest.matches(subject, &mut matches);
    let mut is_delivered = deliver(batch, from, message, &matches);
    let is_answer = subject.starts_with(REPLY_PREFIX);
    if is_answer && !from.ingress.is_some_and(Ingress::is_passed_on) {
        is_delivered |= send_answer(batch, from, message);
    }
    if context.peer.kind.is_leafnode() {
        cache.count(counting, subject, outcome_of(is_delivered, &matches));
    }
    if !is_answer && context.view.settings.has_match_cache && cache.comes_again(subject) {
        let receivers = Receivers::new(Arc::new(std::mem::take(&mut matches)));
        let allowed = may_publish(context, subject) && !context.peer.guards(subject);
        cache.insert(subject, Known { shard, generation, allowed, is_mapped: is_mapped(), receivers }, is_delivered);
    }
    matches.clear();
    batch.matches = matches;
}

/// Whether the peer may publish to a subject at any time, for any receiver.
fn may_publish(context: &PeerContext<'_>, subject: &[u8]) -> bool {
    let user = context.peer.connection.permissions.load();
    let is_unrestricted = |user: &Arc<Permissions>| {
        user.leafnode_may_publish(subject)
            && !user.is_only_for_reading(subject)
            && user.missing_named_rule(subject).is_none()
    };
    user.as_ref().is_none_or(is_unrestricted)
        && context.may_send.allow_message(subject, None)
        && !(topic_of(subject).is_some() && denies_topic(context, subject))
}

/// Whether the peer is on a leafnode connection, and may not send the topic in the subject of a stored MQTT message.
fn denies_topic(context: &PeerContext<'_>, stored: &[u8]) -> bool {
    let user = &context.peer.connection.permissions;
    context.peer.kind.is_leafnode()
        && (context.may_send.withhold(stored)
            || user.load().as_ref().is_some_and(|user| user.withholds_publishing(stored)))
}

fn user_may_publish(peer: &Peer, subject: &[u8]) -> bool {
    peer.connection.permissions.load().as_ref().is_none_or(|permissions| permissions.leafnode_may_publish(subject))
}

/// Whether a message of a leafnode or gateway is delivered. Only a breach of its user's permissions is an error: the
/// other rules, such as those for JetStream, are not known to the peer.
fn admit(
    batch: &Batch,
    context: &PeerContext<'_>,
    account: &AccountState,
    sent_to: &Word,
) -> Result<bool, PublishDenied> {
    let subject = gateway_reply::without_prefix(sent_to);
    // The next server would remove a second prefix, after the rules have seen the subject with it.
    if gateway_reply::has_prefix(subject) || context.peer.keeps_apart(context.view, account, subject) {
        return Ok(false);
    }
    if context.peer.kind == PeerKind::Gateway {
        return Ok(context.may_send.allow_message(subject, None));
    }
    // Only the receiver of the request knows such a subject.
    if subject.starts_with(REPLY_PREFIX) {
        return Ok(true);
    }
    let permits = &context.peer.connection.reply_permits;
    if !user_may_publish(context.peer, subject)
        && !permits.lock().as_mut().is_some_and(|permits| permits.spend(subject, batch.now.mono))
    {
        // A nats-server sends these whatever the allow list says.
        if subject.starts_with(RESERVED.as_bytes()) {
            return Ok(false);
        }
        // A leafnode that may respond cannot tell responses from other messages.
        let connection = &context.peer.connection;
        if connection.has_reply_permits.load(std::sync::atomic::Ordering::Relaxed) {
            let detail = || format!("{}, which is not a response", shown_subject(subject));
            connection.record_on(Symptom::PublishDenied, subject, batch.now.mono, detail);
            return Ok(false);
        }
        return Err(PublishDenied(String::from_utf8_lossy(sent_to).into_owned()));
    }
    Ok(context.may_send.allow_message(subject, None))
}

#[inline]
fn finish_run(batch: &mut Batch, context: &PeerContext<'_>, account: &Arc<AccountState>) {
    if !batch.run.is_empty() {
        deliver_run(batch, &publisher(context, account, &Ingress::plain(context.peer)), context.input);
    }
}

fn publisher<'a>(context: &PeerContext<'a>, account: &'a Arc<AccountState>, ingress: &'a Ingress<'a>) -> Publisher<'a> {
    Publisher {
        connection: Some(&context.peer.connection),
        no_stall: context.view.settings.no_fast_producer_stall,
        may_command: true,
        // The server that has sent it may have other receivers.
        others: crate::OtherReceivers::Subscribers,
        ingress: Some(ingress),
        follows_redirects: false,
        ..Publisher::server(account, context.view)
    }
}
