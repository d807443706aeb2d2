//! A message to its receivers: echo, queue groups, permissions, limits.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{CALLOUT_SUBJECT, is_callout_subject};
use bytes::Bytes;
use memory_budget::Fanout;
use monitor_api::Symptom;
use protocol::{MessageHead, MessageHeads, Word};
use subject::overlap::matches_filter;

use crate::account_state::AccountState;
use crate::batch::{Batch, Stall};
use crate::connection::Connection;
use crate::imports::{ImportChain, ImportingSubscription, send_request};
use crate::interest::{Matches, RemoteMatch};
use crate::internal::{InternalDelivery, InternalReceiver, OtherReceivers, Traced};
use crate::outbound::{Appended, Line, SHARED_BODY_MIN};
use crate::peer::{Arrival, Copies, Ingress, PeerKind, SERVER_QUEUE, dead_letter_receivers};
use crate::subscription::{Receiver, Subscription, SubscriptionRef};
use crate::trace::{Trace, disable};
use crate::translator::{Offer, translate};
use crate::view::ServerView;
use crate::wire_trace;

/// Who publishes.
#[derive(Debug, Clone, Copy)]
pub struct Publisher<'a> {
    /// The account it publishes in.
    pub account: &'a Arc<AccountState>,
    /// The connection, unless the server itself publishes.
    pub connection: Option<&'a Arc<Connection>>,
    /// Whether it wants its own messages.
    pub echo: bool,
    /// Whether receivers that are full are passed over instead of waited for.
    pub no_stall: bool,
    /// Whether JetStream and the services of the system account obey.
    ///
    /// They don't where a client has chosen the subject of what others publish, as that of an answer or of a delivery: it
    /// would get rights that its permissions don't give.
    pub may_command: bool,
    /// Who has received the message in accounts that it has passed through.
    pub others: OtherReceivers,
    /// Imports that the message has passed through.
    pub import_chain: Option<&'a ImportChain<'a>>,
    /// Notes what happens to the message, if it is traced.
    pub trace: Option<&'a Trace>,
    /// How the message has come from another server, if it has.
    pub ingress: Option<&'a Ingress<'a>>,
    /// Whether a response to a recent request from another cluster is sent to the requesting server alone.
    pub follows_redirects: bool,
    /// The state of the server.
    pub view: &'a ServerView,
}

impl<'a> Publisher<'a> {
    /// The server itself, in an account.
    pub(crate) fn server(account: &'a Arc<AccountState>, view: &'a ServerView) -> Self {
        Self {
            account,
            connection: None,
            echo: true,
            no_stall: false,
            may_command: false,
            others: OtherReceivers::None,
            import_chain: None,
            ingress: None,
            follows_redirects: true,
            trace: None,
            view,
        }
    }

    /// The one place that decides whether a subscription gets a message that matches it: echo, permissions, stalling.
    #[inline]
    pub(crate) fn admits(
        &self,
        batch: &mut Batch,
        subscription: &Subscription,
        connection: &Arc<Connection>,
        subject: &[u8],
        shown: &[u8],
    ) -> bool {
        !self.is_own(connection) && subscription.permits(subject, shown) && !self.stalled(batch, connection)
    }

    /// The same for all subscriptions of a connection that have no permissions to look at.
    #[inline]
    pub(crate) fn admits_unfiltered(&self, batch: &mut Batch, connection: &Arc<Connection>) -> bool {
        !self.is_own(connection) && !self.stalled(batch, connection)
    }

    /// Whether this is the publisher's own connection, and it doesn't want its messages back.
    #[inline]
    fn is_own(&self, connection: &Arc<Connection>) -> bool {
        !self.echo && self.connection.is_some_and(|from| Arc::ptr_eq(from, connection))
    }

    /// Notes how full a receiver is. `true` if the message is to be dropped for it.
    #[inline]
    pub(crate) fn stalled(&self, batch: &mut Batch, connection: &Connection) -> bool {
        let pending = connection.outbound.pending_bytes();
        if pending < connection.outbound.pause_mark() {
            return false;
        }
        if pending < connection.outbound.stall_mark() {
            if self.no_stall || connection.outbound.paced_queue().is_none() {
                batch.stall = batch.stall.max(Stall::Pause);
            }
            return false;
        }
        if self.no_stall {
            connection.record(Symptom::SlowConsumerSkipped, batch.now.mono, || "its queue is full".to_owned());
            return true;
        }
        let stall = if pending >= connection.outbound.pending_max() { Stall::Long } else { Stall::Short };
        batch.stall = batch.stall.max(stall);
        false
    }

    /// How a message counts for links, if it has so many `receivers` in this account. Each link is one of them.
    ///
    /// A route carries the messages of many clients and accounts, so what arrives there always counts as having other receivers.
    /// A leafnode counts as a client, or its upload would delay all accounts that share the next route.
    #[inline]
    pub(crate) fn fanout(&self, receivers: usize) -> Fanout {
        let is_from_leafnode = self.ingress.is_some_and(|ingress| ingress.peer.kind == PeerKind::Spoke);
        let has_others = self.others != OtherReceivers::None && (!is_from_leafnode || self.import_chain.is_some());
        if receivers > 1 || has_others { Fanout::Several } else { Fanout::One }
    }

    /// Notes that so many bytes were queued for another server. The publisher may have to wait if that link is behind.
    #[inline]
    pub(crate) fn note_link(&self, batch: &mut Batch, link: &Connection, bytes: usize, fanout: Fanout) {
        if link.outbound.pending_bytes() < link.outbound.pause_mark() {
            return;
        }
        let Some(queue) = link.outbound.paced_queue() else { return };
        if self.connection.is_none() {
            queue.count_own(bytes as u64);
        }
        if !self.no_stall {
            batch.awaited.note(queue, bytes as u64, fanout);
        }
    }
}

/// A message on its way.
#[derive(Debug, Clone, Copy)]
pub struct Message<'a> {
    /// The subject that it is published to: interest, imports, mappings and permissions are decided by this one.
    pub subject: &'a Word,
    /// The subject that receivers see. It differs where a stream delivers what it has stored.
    pub shown: &'a Word,
    /// Whether `shown` comes from a leafnode that may not publish to it. Only receivers that have asked a stream for its
    /// messages see it then.
    pub is_claimed: bool,
    /// The reply subject; empty for none.
    pub reply: &'a Word,
    /// Bytes of the header block; `None` without one.
    pub header_length: Option<usize>,
    /// Headers, payload, CR LF.
    pub body: &'a [u8],
}

impl<'a> Message<'a> {
    /// A message that receivers see under the subject that it is published to.
    #[inline]
    pub const fn new(subject: &'a Word, reply: &'a Word, header_length: Option<usize>, body: &'a [u8]) -> Self {
        Self { subject, shown: subject, is_claimed: false, reply, header_length, body }
    }

    /// The same for subjects that no decoder has split off a line. `None` if the subject is empty, or one of them is not a
    /// [`Word`]; no client could have published such a message, and none can receive it.
    #[inline]
    pub fn checked(subject: &'a [u8], reply: &'a [u8], header_length: Option<usize>, body: &'a [u8]) -> Option<Self> {
        Some(Self::new(Word::required(subject)?, Word::new(reply)?, header_length, body))
    }

    /// The same message in another account, which knows it by `subject`. What a stream shows, it shows there, too.
    pub(crate) fn moved_to(&self, subject: &'a Word) -> Self {
        let shown = if self.shown == self.subject { subject } else { self.shown };
        Self { subject, shown, ..*self }
    }

    /// The body with another header block, and the length of that block.
    pub(crate) fn with_headers(&self, change: impl FnOnce(&[u8]) -> Vec<u8>) -> (Vec<u8>, Option<usize>) {
        let (headers, rest) = self.body.split_at(self.header_length.unwrap_or(0));
        let headers = change(headers);
        ([&headers, rest].concat(), Some(headers.len()))
    }

    pub(crate) fn size(&self) -> usize {
        self.body.len() - 2
    }
}

/// Delivers to everyone in `matches`: all plain subscriptions and one member of each queue group.
///
/// Returns whether anyone received it. The lines are prepared once; the body is copied for each receiver up to
/// [`SHARED_BODY_MIN`] and shared above.
pub fn deliver(batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>, matches: &Matches) -> bool {
    let narrowed = if is_callout_subject(message.subject) {
        Some(callout_receivers(from, message, matches))
    } else {
        dead_letter_receivers(message, matches)
    };
    let matches = narrowed.as_deref().unwrap_or(matches);
    let receivers = matches.plain.len() + matches.queues.len();
    if matches.is_empty() {
        return false;
    }
    let mut heads = std::mem::take(&mut batch.heads);
    heads.clear();
    let head = if receivers == 0 {
        MessageHead::default()
    } else {
        heads.prepare(message.shown, message.reply, message.header_length, message.size())
    };
    let shared = (receivers > 1 && message.body.len() > SHARED_BODY_MIN).then(|| Bytes::copy_from_slice(message.body));
    let delivery = Delivery { from, message, matches, heads: &heads, head, shared: shared.as_ref() };
    let mut delivered = false;
    if matches.is_local() && from.ingress.is_none() {
        for subscription in &matches.plain {
            delivered |= delivery.to_subscription(batch, subscription);
        }
        for group in &matches.queues {
            delivered |= delivery.to_queue(batch, &group.members);
        }
    } else {
        delivered = delivery.among_peers(batch);
    }
    batch.heads = heads;
    delivered
}

/// Returns the part of `matches` that may receive a request to an auth callout service, or a response.
///
/// Permissions keep these from all users but those of the service. Streams and other accounts have no permissions, so any user could
/// read the passwords through a stream, and any importer of `>` would. A client could also forge a request, by naming its
/// subject as that of a response or a delivery.
#[cold]
fn callout_receivers(from: &Publisher<'_>, message: &Message<'_>, matches: &Matches) -> Box<Matches> {
    let mut kept = Box::<Matches>::default();
    let is_request = **message.subject == *CALLOUT_SUBJECT.as_bytes();
    if is_request && !from.may_command {
        return kept;
    }
    let is_meant = |subscription: &&SubscriptionRef| match &subscription.receiver {
        Receiver::Connection(_) => subscription.importing.is_none(),
        // The operator has put the service into another account.
        Receiver::Service(_) => subscription.subject().starts_with("$SYS."),
        Receiver::Internal(receiver) => !receiver.is_stream() && !receiver.is_importer(),
    };
    kept.plain.extend(matches.plain.iter().filter(is_meant).cloned());
    for group in &matches.queues {
        let mut group = group.clone();
        group.members.retain(|member| is_meant(&member));
        if !group.members.is_empty() {
            kept.queues.push(group);
        }
    }
    for found in &matches.remote {
        if found.destination.import.is_none() && (!is_request || may_have_callout_service(from.account, found)) {
            kept.remote.push(found.clone());
        }
    }
    kept.redirect = matches.redirect;
    kept
}

/// All filters that begin with `$SYS.` and match [`CALLOUT_SUBJECT`].
const CALLOUT_FILTERS: [&str; 15] = [
    CALLOUT_SUBJECT,
    "$SYS.REQ.USER.*",
    "$SYS.REQ.USER.>",
    "$SYS.REQ.*.AUTH",
    "$SYS.REQ.*.*",
    "$SYS.REQ.*.>",
    "$SYS.REQ.>",
    "$SYS.*.USER.AUTH",
    "$SYS.*.USER.*",
    "$SYS.*.USER.>",
    "$SYS.*.*.AUTH",
    "$SYS.*.*.*",
    "$SYS.*.*.>",
    "$SYS.*.>",
    "$SYS.>",
];

/// Whether the interest of another server can be that of an auth callout service.
///
/// The other side of a remote has no user here, so no permissions keep requests from it. It receives them only if its interest
/// names them, and not for a client that subscribes to `>`.
fn may_have_callout_service(account: &AccountState, found: &RemoteMatch) -> bool {
    let peer = &found.destination.peer;
    if !peer.kind.is_leafnode() || !peer.traits.is_solicited {
        return true;
    }
    CALLOUT_FILTERS.iter().any(|filter| {
        account.interest.has_remote_entry(CALLOUT_SUBJECT.as_bytes(), filter, |destination, queue| {
            destination.line_key() == found.destination.line_key() && queue == found.queue.as_deref()
        })
    })
}

pub(crate) struct Delivery<'a> {
    pub(crate) from: &'a Publisher<'a>,
    pub(crate) message: &'a Message<'a>,
    /// All that get the message.
    pub(crate) matches: &'a Matches,
    pub(crate) heads: &'a MessageHeads,
    pub(crate) head: MessageHead,
    pub(crate) shared: Option<&'a Bytes>,
}

impl Delivery<'_> {
    /// One member of a queue group, by chance; the next ones if it can't take the message.
    pub(crate) fn to_queue(&self, batch: &mut Batch, members: &[SubscriptionRef]) -> bool {
        let count = members.len();
        if count == 1 {
            return self.to_subscription(batch, &members[0]) || self.offer_again(batch, members.iter());
        }
        let start = usize::try_from(batch.rng.below(count as u64)).unwrap_or_default();
        let (before, after) = members.split_at(start);
        let members = after.iter().chain(before);
        members.clone().any(|member| self.to_subscription(batch, member)) || self.offer_again(batch, members)
    }

    /// Offers a message that no member has taken again to those that the server keeps for a translator.
    #[cold]
    fn offer_again<'m>(&self, batch: &mut Batch, members: impl Iterator<Item = &'m SubscriptionRef> + Clone) -> bool {
        let translated =
            members.filter(|member| member.is_exempt() && !member.is_closed() && self.from.trace.is_none());
        [Offer::Second, Offer::Last].into_iter().any(|offer| {
            translated.clone().filter_map(|member| Some((&**member, member.connection()?))).any(
                |(member, connection)| {
                    translate(batch, self.from, member, connection, std::iter::once(*self.message), offer)
                },
            )
        })
    }

    #[inline]
    pub(crate) fn to_subscription(&self, batch: &mut Batch, subscription: &SubscriptionRef) -> bool {
        match &subscription.receiver {
            Receiver::Connection(connection) => match &subscription.importing {
                None => self.to_connection(batch, subscription, connection),
                Some(importing) => self.to_importer(batch, subscription, importing, connection),
            },
            Receiver::Service(_) if self.from.ingress.is_some_and(|ingress| !ingress.crosses_accounts()) => false,
            Receiver::Service(route) => {
                let from = Publisher { others: self.others(subscription), ..*self.from };
                subscription.claim_delivery() && send_request(batch, &from, self.message, &route.load())
            }
            Receiver::Internal(receiver) => self.to_internal(batch, subscription, receiver.as_ref()),
        }
    }

    #[inline]
    fn to_connection(&self, batch: &mut Batch, subscription: &SubscriptionRef, connection: &Arc<Connection>) -> bool {
        if self.message.is_claimed && could_mistake(subscription.subject(), self.message.shown) {
            return self.without_claim(batch, subscription, connection);
        }
        match self.from.trace {
            None => self.to_untraced_connection(batch, subscription, connection),
            Some(trace) => self.to_traced_connection(batch, subscription, subscription, connection, trace),
        }
    }

    /// Delivers under the published subject, to a subscription that could not tell the message from one that was published
    /// to the claimed subject.
    #[cold]
    fn without_claim(&self, batch: &mut Batch, subscription: &SubscriptionRef, connection: &Arc<Connection>) -> bool {
        let message = Message { shown: self.message.subject, is_claimed: false, ..*self.message };
        let mut heads = MessageHeads::default();
        let head = heads.prepare(message.shown, message.reply, message.header_length, message.size());
        Delivery { message: &message, heads: &heads, head, ..*self }.to_connection(batch, subscription, connection)
    }

    #[inline]
    pub(crate) fn to_untraced_connection(
        &self,
        batch: &mut Batch,
        subscription: &SubscriptionRef,
        connection: &Arc<Connection>,
    ) -> bool {
        if !self.from.admits(batch, subscription, connection, self.message.subject, self.message.shown) {
            return false;
        }
        if connection.translator().is_some() {
            return translate(batch, self.from, subscription, connection, std::iter::once(*self.message), Offer::First);
        }
        if !self.message.reply.is_empty() && connection.has_reply_permits.load(Ordering::Relaxed) {
            connection.grant_reply(self.message.reply, batch.now.mono);
        }
        let appended = self.append(batch, subscription, connection);
        if appended {
            end_if_over(batch, subscription, connection);
        }
        appended
    }

    #[inline]
    fn append(&self, batch: &mut Batch, subscription: &SubscriptionRef, connection: &Arc<Connection>) -> bool {
        let line = self.line(subscription, connection);
        let number = batch.number();
        let flush_at = batch.flush_at();
        match connection.outbound.append_message(&line, number, flush_at, &mut batch.pool) {
            Appended::Queued { first, full } => {
                if connection.traced.load(Ordering::Relaxed) {
                    self.trace(&line, connection);
                }
                batch.out.add(1, line.body.len() as u64 - 2);
                batch.record_delivered(connection, first, full);
                true
            }
            Appended::Ended | Appended::Overflow | Appended::Closed => false,
        }
    }

    /// Notes a delivery for the log.
    #[cold]
    fn trace(&self, line: &Line<'_>, connection: &Connection) {
        let trace = &self.from.view.settings.wire_trace;
        let head = [line.prefix, line.subscription.sid(), line.suffix].concat();
        let head = wire_trace::operation("->>", &String::from_utf8_lossy(head.trim_ascii_end()), b"");
        connection.log_trace(&head);
        if let Some(payload) = trace.payload("->>", self.message.header_length, self.message.body) {
            connection.log_trace(&payload);
        }
    }

    #[inline]
    fn line<'a>(&'a self, subscription: &'a SubscriptionRef, connection: &Connection) -> Line<'a> {
        match self.message.header_length {
            Some(length) if !connection.headers.load(Ordering::Relaxed) => {
                let (prefix, suffix) = self.heads.stripped_line(&self.head);
                Line { prefix, subscription, suffix, body: &self.message.body[length..], shared: None }
            }
            Some(_) | None => {
                let (prefix, suffix) = self.heads.line(&self.head);
                Line { prefix, subscription, suffix, body: self.message.body, shared: self.shared }
            }
        }
    }

    /// A message of an imported stream, under the subject that the importing account knows it by.
    fn to_importer(
        &self,
        batch: &mut Batch,
        matched: &SubscriptionRef,
        importing: &ImportingSubscription,
        connection: &Arc<Connection>,
    ) -> bool {
        // What one account asks a service, or is answered, is not for the importers of a stream.
        if self.from.import_chain.is_some() {
            return false;
        }
        let import = importing.import.load();
        if !import.carries(self.message.subject) {
            return false;
        }
        let subject = import.local_subject(self.message.subject);
        let Some(subject) = Word::required(&*subject) else { return false };
        let mut from = *self.from;
        if let Some(trace) = from.trace {
            trace.stream_export(batch.now.wall, connection, subject);
            if !import.allow_trace {
                // What happens behind the import is nobody's business; a message that is only traced ends here.
                if trace.is_only() {
                    return true;
                }
                from.trace = None;
            }
        }
        let message = self.message.moved_to(subject);
        let mut heads = MessageHeads::default();
        let head = heads.prepare(message.shown, message.reply, message.header_length, message.size());
        let matches = self.matches;
        let delivery = Delivery { from: &from, message: &message, matches, heads: &heads, head, shared: self.shared };
        match from.trace.filter(|_| !message.is_claimed) {
            None => delivery.to_connection(batch, &importing.original, connection),
            Some(trace) => delivery.to_traced_connection(batch, &importing.original, matched, connection, trace),
        }
    }

    /// Who gets the message besides `receiver`.
    #[inline]
    fn others(&self, receiver: &SubscriptionRef) -> OtherReceivers {
        let plain = &self.matches.plain;
        let queues = &self.matches.queues;
        let remote = &self.matches.remote;
        if remote.iter().any(|found| found.is_permitted && !found.is_in_server_queue()) {
            return OtherReceivers::Services;
        }
        // The servers of a cluster know each other's subscribers, so the matches show all who have received the request.
        let is_from_cluster = || self.from.ingress.is_some_and(|ingress| !ingress.peer.kind.is_leafnode());
        let is_server = !queues.is_empty() && receiver.queue() == Some(SERVER_QUEUE);
        let before = if is_server && is_from_cluster() { OtherReceivers::None } else { self.from.others };
        if plain.len() + queues.len() <= 1 {
            return before;
        }
        let members = queues.iter().filter_map(|group| group.members.first());
        let others = plain.iter().chain(members).filter(|other| !Arc::ptr_eq(other, receiver));
        let others = others.map(|other| match &other.receiver {
            Receiver::Service(_) => OtherReceivers::Services,
            Receiver::Internal(receiver) if receiver.is_fallback() => OtherReceivers::None,
            Receiver::Connection(_) | Receiver::Internal(_) => OtherReceivers::Subscribers,
        });
        others.fold(before, OtherReceivers::max)
    }

    fn to_internal(&self, batch: &mut Batch, subscription: &SubscriptionRef, receiver: &dyn InternalReceiver) -> bool {
        // As in `to_importer`, requests and responses of other accounts are not passed on.
        if (self.from.import_chain.is_some() && receiver.is_importer()) || !subscription.claim_delivery() {
            return false;
        }
        let (headers, payload) = self.message.body.split_at(self.message.header_length.unwrap_or(0));
        let is_hidden = self.message.is_claimed && !receiver.reads_stream();
        let delivery = InternalDelivery {
            subject: self.message.subject,
            shown: if is_hidden { self.message.subject } else { self.message.shown },
            reply: self.message.reply,
            headers,
            payload: &payload[..payload.len() - 2],
            account: self.from.account,
            from: self.from.connection,
            may_command: self.from.may_command,
            others: self.others(subscription),
            arrival: self.from.ingress.map_or(Arrival::First, Ingress::arrival),
            copies: Copies(Some((self.from, &self.matches.remote))),
            trace: None,
        };
        if let Some(trace) = self.from.trace {
            return to_traced_receiver(batch, receiver, &delivery, trace);
        }
        receiver.receive(batch, &delivery);
        true
    }
}

/// Hands a traced message to a part of this server, unless it is only to be traced and ends there.
#[cold]
fn to_traced_receiver(
    batch: &mut Batch,
    receiver: &dyn InternalReceiver,
    delivery: &InternalDelivery<'_>,
    trace: &Trace,
) -> bool {
    match receiver.trace(delivery, batch.now.wall) {
        Traced::Followed => {
            // What is stored must not ask for another trace when it is read.
            let headers = if trace.is_only() { delivery.headers.to_vec() } else { disable(delivery.headers) };
            receiver.receive(batch, &InternalDelivery { headers: &headers, trace: Some(trace), ..*delivery });
            return true;
        }
        Traced::Told(event) => trace.push(event),
        Traced::Untold => {}
    }
    if !trace.is_only() {
        receiver.receive(batch, delivery);
    }
    !trace.is_only()
}

/// Takes out a subscription once it has got its last message.
#[inline]
pub(crate) fn end_if_over(batch: &mut Batch, subscription: &SubscriptionRef, connection: &Connection) {
    if subscription.has_reached_max() {
        end_subscription(batch, subscription, connection);
    }
}

#[cold]
fn end_subscription(batch: &mut Batch, subscription: &SubscriptionRef, connection: &Connection) {
    if subscription.close() {
        if let Some(account) = connection.account() {
            account.interest.remove_in(Some(batch), subscription);
        }
        connection.record_ended(subscription.sid());
        // Its owner removes what stands for it in exporting accounts, where peers would go on sending.
        if subscription.has_shadows() {
            connection.outbound.wake();
        }
    }
}

/// Whether a subscription could take a message with a claimed subject for one that was published there: it matches the subject,
/// or has a wildcard and the same first token, as `dev.*.t` for `dev.2.t.x`. The inbox of a consumer does neither.
#[cold]
fn could_mistake(filter: &str, claimed: &[u8]) -> bool {
    let first = filter.split('.').next().unwrap_or_default();
    let is_near = first == "*" || claimed.split(|byte| *byte == b'.').next() == Some(first.as_bytes());
    matches_filter(claimed, filter) || (is_near && filter.split('.').any(|token| token == "*" || token == ">"))
}
