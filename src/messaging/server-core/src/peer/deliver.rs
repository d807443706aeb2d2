//! A message to other servers: which of them serves a queue group, and the line that each one gets.
//!
//! A gateway or leafnode sends all its messages to one server of a cluster. To balance a queue group, that server
//! chooses among the members on all servers, as nats-server does. This costs most of these messages one more hop.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::mqtt_subjects;
use memory_budget::Fanout;
use monitor_api::message_trace::not_delivered;
use protocol::{PeerMessage, Queues, QueuesBuf, Word};
use smallvec::SmallVec;

use super::hand_over_queue::{self, HAND_OVER_PREFIX};
use super::mqtt_topics::for_leafnode;
use super::{
    Destination, NO_CLUSTER, OriginSupport, Peer, PeerKind, SERVER_QUEUE, Withheld, gateway_reply, stored_subject,
};
use crate::batch::Batch;
use crate::deliver::{Delivery, Message, Publisher};
use crate::interest::RemoteMatch;
use crate::outbound::Appended;
use crate::subscription::SubscriptionRef;
use crate::wire_trace;

/// The peers that were chosen for queue groups, each with the names of these groups.
type Chosen<'a> = SmallVec<(&'a Destination, QueuesBuf), 2>;

/// Who serves a queue group.
enum Member<'a> {
    Local,
    Remote(&'a RemoteMatch),
}

impl<'a> Delivery<'a> {
    /// Delivers a message that comes from another server or may go to one. Each peer gets one line.
    pub(crate) fn among_peers(&self, batch: &mut Batch) -> bool {
        let from = self.from;
        let matches = self.matches;
        if let Some(redirect) =
            matches.redirect.filter(|redirect| from.follows_redirects && batch.now.mono < redirect.until)
        {
            let subject = redirect.prefixed(self.message.subject);
            if gateway_reply::forward(batch, from, &self.message.moved_to(&subject)) {
                return true;
            }
        }
        let mut delivered = false;
        let is_for_groups = from.ingress.is_some_and(|ingress| ingress.is_relayed() || ingress.is_passed_on());
        for subscription in matches.plain.iter().filter(|_| !is_for_groups) {
            delivered |= self.to_subscription(batch, subscription);
        }
        let mut chosen = Chosen::new();
        for (queue, local, remote) in matches.groups() {
            let member = if queue.starts_with(HAND_OVER_PREFIX) {
                hand_over_queue::choose(from, self.message.subject, queue, remote.iter()).map(Member::Remote)
            } else if from.ingress.is_some_and(|ingress| !ingress.serves(queue)) {
                None
            } else if queue == SERVER_QUEUE && !local.is_empty() {
                self.to_queue(batch, local).then_some(Member::Local)
            } else {
                self.serve_group(batch, local, remote)
            };
            match member {
                None => {}
                Some(Member::Local) => delivered = true,
                Some(Member::Remote(member)) => {
                    let Some(queue) = Word::required(queue) else { continue };
                    let known = chosen.iter().position(|(to, _)| to.line_key() == member.destination.line_key());
                    let place = known.unwrap_or_else(|| {
                        chosen.push((&member.destination, QueuesBuf::default()));
                        chosen.len() - 1
                    });
                    chosen[place].1.push(queue);
                }
            }
        }
        let plain = matches.remote_plain().iter().filter(|found| {
            !is_for_groups
                && !chosen.iter().any(|(other, _)| other.line_key() == found.destination.line_key())
                && from.reaches(&found.destination, self.message.subject)
        });
        // Finding out whom a message reaches takes time, and only matters if it can have several receivers.
        let mut receivers = usize::from(delivered) + chosen.len();
        if receivers + matches.remote_plain().len() > 1 {
            receivers += plain.clone().filter(|found| found.is_permitted).take(2).count();
        }
        let fanout = from.fanout(receivers);
        for found in plain {
            let to = &*found.destination;
            if found.is_permitted {
                delivered |= self.to_destination(batch, to, Queues::NONE, fanout);
            } else if let Some(trace) = from.trace.filter(|_| to.import.is_none()) {
                trace.peer_egress(batch.now.wall, &to.peer, String::new(), not_delivered::PUBLISH_DENIED);
            }
        }
        for (to, queues) in &chosen {
            let marked =
                from.ingress.and_then(|ingress| ingress.marked_as_tried(&from.view.info.server_id, &to.peer, queues));
            delivered |= self.to_destination(batch, to, marked.as_ref().unwrap_or(queues), fanout);
        }
        delivered
    }

    /// Delivers to a local member of a queue group, or chooses a peer. The clients of this cluster come first, with equal
    /// chances; then leafnodes; then the nearest other cluster.
    fn serve_group(
        &self,
        batch: &mut Batch,
        local: &[SubscriptionRef],
        remote: &'a [RemoteMatch],
    ) -> Option<Member<'a>> {
        let origin = self.from.ingress.map_or(Word::EMPTY, |ingress| ingress.origin);
        let usable = remote.iter().filter(|member| {
            member.is_permitted
                && !member.destination.is_in(origin)
                && self.from.reaches(&member.destination, self.message.subject)
        });
        let routes = usable.clone().filter(|member| member.is_client_of_route());
        if let Some(route) = draw(batch, local.len(), routes.clone()) {
            return Some(Member::Remote(route));
        }
        if !local.is_empty() && self.to_queue(batch, local) {
            return Some(Member::Local);
        }
        let gateways = usable.clone().filter(|member| member.destination.peer.kind == PeerKind::Gateway);
        draw(batch, 0, routes)
            .or_else(|| draw(batch, 0, usable.filter(|member| member.destination.origin.is_some())))
            .or_else(|| {
                gateways.min_by_key(|member| member.destination.peer.connection.counters.rtt.load(Ordering::Relaxed))
            })
            .or_else(|| self.pass_on(batch, local, remote))
            .map(Member::Remote)
    }

    /// Another server for a message from a route or a hub, which no member on this server or its spokes has taken.
    ///
    /// The other servers have received their copies for plain subscriptions. A peer that knows the [mark](super::tried_mark)
    /// does not deliver it there again, but others do. Of these, a nats-server is the last choice, as it is among its own kind,
    /// and only if permissions are the cause: otherwise every member that leaves could cause duplicates.
    #[cold]
    fn pass_on(
        &self,
        batch: &mut Batch,
        local: &[SubscriptionRef],
        remote: &'a [RemoteMatch],
    ) -> Option<&'a RemoteMatch> {
        let ingress =
            self.from.ingress.filter(|ingress| matches!(ingress.peer.kind, PeerKind::Route | PeerKind::Hub))?;
        let is_from_route = ingress.peer.kind == PeerKind::Route;
        let is_rejected = ingress.is_passed_on()
            || local.iter().any(|member| !member.is_closed())
            || remote.iter().any(|member| member.destination.peer.kind == PeerKind::Spoke);
        let candidates = remote.iter().filter(|member| {
            let to = &*member.destination;
            let is_next = match to.peer.kind {
                PeerKind::Route => !ingress.has_tried(&to.peer) && (is_from_route || to.peer.traits.has_tried_mark),
                PeerKind::Hub => is_from_route && is_rejected,
                // A spoke would have been chosen before. A route's line does not show whether the message has crossed a gateway.
                PeerKind::Spoke | PeerKind::Gateway => false,
            };
            is_next && member.is_permitted && !to.is_in(ingress.origin) && self.from.is_open(to, self.message.subject)
        });
        let without_duplicates = candidates.clone().filter(|member| {
            let peer = &member.destination.peer;
            let mut plain = self.matches.remote_plain().iter();
            peer.traits.has_tried_mark || !plain.any(|other| Arc::ptr_eq(&other.destination.peer, peer))
        });
        let chosen = draw(batch, 0, without_duplicates.clone().filter(|member| member.is_client_of_route()))
            .or_else(|| draw(batch, 0, without_duplicates));
        if chosen.is_none() && is_rejected {
            return draw(batch, 0, candidates.filter(|member| member.destination.peer.traits.is_nats_server));
        }
        chosen
    }

    /// Sends the message to a destination, under the subject that its account knows it by.
    pub(crate) fn to_destination(&self, batch: &mut Batch, to: &Destination, queues: &Queues, fanout: Fanout) -> bool {
        if to.peer.kind.is_leafnode()
            && self.message.subject.starts_with(mqtt_subjects::RESERVED.as_bytes())
            && self.withhold_mqtt(batch, to, queues)
        {
            return false;
        }
        let changed = if to.peer.kind.is_leafnode() { for_leafnode(self.message, to) } else { None };
        let with_change;
        let message = match &changed {
            Some((body, header_length)) => {
                with_change = Message { body, header_length: *header_length, ..*self.message };
                &with_change
            }
            None => self.message,
        };
        let Some(import) = &to.import else { return to_peer(batch, self.from, message, &to.peer, queues, fanout) };
        let subject = import.local_subject(self.message.subject);
        let Some(subject) = Word::required(&*subject) else { return false };
        let message = message.moved_to(subject);
        let Some(trace) = self.from.trace else { return to_peer(batch, self.from, &message, &to.peer, queues, fanout) };
        // The leafnode would publish its trace in the importing account, so the trace ends here.
        trace.stream_export(batch.now.wall, &to.peer.connection, subject);
        let (body, header_length) = message.with_headers(crate::trace::disable);
        let message = Message { body: &body, header_length, ..message };
        trace.is_only() || to_peer(batch, &Publisher { trace: None, ..*self.from }, &message, &to.peer, queues, fanout)
    }
}

/// One of `members` by their weights; `None` if the lot falls on one of `others`.
fn draw<'a>(
    batch: &mut Batch,
    others: usize,
    mut members: impl Iterator<Item = &'a RemoteMatch> + Clone,
) -> Option<&'a RemoteMatch> {
    let total: u64 = members.clone().map(|member| u64::from(member.weight)).sum();
    if total == 0 {
        return None;
    }
    let lot = batch.rng.below(total + others as u64);
    let mut passed = 0;
    members.find(|member| {
        passed += u64::from(member.weight);
        lot < passed
    })
}

impl Publisher<'_> {
    /// Whether a destination may get this publisher's message; its permissions are checked when it is matched.
    #[inline]
    pub(crate) fn reaches(&self, to: &Destination, subject: &[u8]) -> bool {
        self.is_open(to, subject) && self.ingress.is_none_or(|ingress| ingress.reaches(to, subject))
    }

    /// Whether a message must not go to a peer, because that would close the connection at its size. If so, it is counted.
    ///
    /// Servers do not limit their own responses, so any request for a report could cut a link. In nats-server 2.15.1, it does.
    /// What another server has passed on may be such a response too. A client of this server chooses its sizes itself.
    #[inline]
    fn withholds_oversized(&self, peer: &Peer, message: &PeerMessage<'_>) -> bool {
        if message.body.len().saturating_sub(b"\r\n".len()) <= peer.payload_max.load(Ordering::Relaxed) {
            return false;
        }
        if self.connection.is_some() && self.ingress.is_none() {
            return false;
        }
        Withheld::record(&self.account.oversized, peer, message.subject);
        true
    }

    /// The same, whichever server the message has come from.
    #[inline]
    fn is_open(&self, to: &Destination, subject: &[u8]) -> bool {
        !to.peer.is_closed()
            && (to.import.is_none() || self.import_chain.is_none())
            && !to.peer.keeps_apart(self.view, self.account, subject)
            && !self.is_isolated_from(to)
    }

    /// Whether the message has come from a leafnode, and the destination is isolated from those.
    ///
    /// Withholding interest is not enough: a leafnode also sends what a subscriber of the hub wants. Isolation holds within an
    /// account, so whatever an import has brought from another one passes.
    #[inline]
    fn is_isolated_from(&self, to: &Destination) -> bool {
        if !to.peer.traits.is_isolated || to.import.is_some() || self.import_chain.is_some() {
            return false;
        }
        self.ingress.is_some_and(|ingress| !ingress.origin.is_empty())
    }
}

/// Sends a message to a peer, which must serve `queues`. Returns whether it was queued.
pub(crate) fn to_peer(
    batch: &mut Batch,
    from: &Publisher<'_>,
    message: &Message<'_>,
    peer: &Peer,
    queues: &Queues,
    fanout: Fanout,
) -> bool {
    let connection = &peer.connection;
    if from.withholds(peer, message.subject) || from.stalled(batch, connection) {
        return false;
    }
    let traced;
    let mut message = *message;
    if let Some(trace) = from.trace {
        let Some(hop) = trace.next_hop(batch.now.wall, peer, &message) else { return false };
        traced = hop;
        message.body = &traced.0;
        message.header_length = traced.1;
    }
    if !message.reply.is_empty() && connection.has_reply_permits.load(Ordering::Relaxed) {
        connection.grant_reply(message.reply, batch.now.mono);
    }
    if let Some(ingress) = from.ingress.filter(|ingress| !ingress.prefixed_reply.is_empty()) {
        message.reply = ingress.prefixed_reply;
    }
    let reply = stored_subject::join(&message).or_else(|| {
        (peer.kind == PeerKind::Gateway).then(|| gateway_reply::prefixed(from, message.reply, batch.now.mono))?
    });
    let Some(sent) = wire_message(from, &message, peer) else { return false };
    if from.withholds_oversized(peer, &sent) {
        return false;
    }
    let marked = from.marked(peer, queues);
    let queues = marked.as_deref().unwrap_or(queues);
    let sent = PeerMessage { reply: reply.as_deref().unwrap_or(message.reply), queues, ..sent };
    let mut line = std::mem::take(&mut batch.peer_line);
    line.clear();
    sent.write_line(peer.kind.is_leafnode(), &mut line);
    if connection.traced.load(Ordering::Relaxed) {
        connection.log_trace(&wire_trace::operation("->>", &String::from_utf8_lossy(line.trim_ascii_end()), b""));
    }
    let is_queued =
        peer.takes_line(line.len()) && append_to_peer(batch, peer, std::iter::once([&line[..], &[], sent.body]));
    from.note_link(batch, connection, line.len() + sent.body.len(), fanout);
    batch.peer_line = line;
    is_queued
}

/// A message with the words that a peer understands; `None` if its account has none.
#[inline]
pub(crate) fn wire_message<'a>(from: &Publisher<'a>, message: &Message<'a>, peer: &Peer) -> Option<PeerMessage<'a>> {
    let traits = &peer.traits;
    let origin = from.ingress.map_or(Word::EMPTY, |ingress| ingress.origin);
    let origin = match traits.origins {
        OriginSupport::All => origin,
        OriginSupport::Clusters if origin != NO_CLUSTER => origin,
        OriginSupport::Clusters | OriginSupport::None => Word::EMPTY,
    };
    let account = peer.account_word(from.account.word.as_deref())?;
    let (header_length, body) = match message.header_length {
        Some(length) if !traits.has_headers => (None, &message.body[length..]),
        kept => (kept, message.body),
    };
    let subject = message.subject;
    let reply = message.reply;
    Some(PeerMessage { origin, account, subject, reply, queues: Queues::NONE, header_length, body })
}

/// Appends messages, each as two parts of its line and its body, and counts them.
#[inline]
pub(crate) fn append_to_peer<'a>(
    batch: &mut Batch,
    peer: &Peer,
    messages: impl Iterator<Item = [&'a [u8]; 3]>,
) -> bool {
    let number = batch.number();
    let flush_at = batch.flush_at();
    let (appended, count) = peer.connection.outbound.append_parts(messages, number, flush_at, &mut batch.pool);
    let Appended::Queued { first, full } = appended else { return false };
    batch.out.add(count.messages, count.bytes);
    batch.out.to_peers[peer.kind.index()].add(count.messages, count.bytes);
    batch.record_delivered(&peer.connection, first, full);
    true
}
