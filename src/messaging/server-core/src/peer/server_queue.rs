//! The queue group that is reserved for servers. It gives each request to JetStream to exactly one server of a cluster.
//!
//! A member on this server always receives the message. If another server is responsible, that member passes the message on
//! with [`relay`]. A server without a member chooses another server, as for any queue group.

use memory_budget::Fanout;
use protocol::{QueuesBuf, Word, queue_names};

use super::{Ingress, Peer, PeerKind, name_hash, to_peer};
use crate::batch::Batch;
use crate::connection::ConnectionId;
use crate::deliver::{Message, Publisher};
use crate::interest::Matches;
use crate::internal::InternalDelivery;
use crate::trace;
use crate::view::ServerView;

/// The name of the group. Clients may not use it, also on nats-server.
pub const SERVER_QUEUE: &str = "_sys_";

/// The queue groups of a relayed message. No other line names a group twice.
const RELAYED: &[u8] = b"_sys_ _sys_";

/// How a message has reached a member of [`SERVER_QUEUE`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Arrival {
    /// No other member has seen it.
    #[default]
    First,
    /// From another member, by [`relay`].
    Relayed,
    /// From a hub, which sends a copy to each server of this cluster that is its leafnode.
    Copied,
}

impl Ingress<'_> {
    /// Whether the message is for [`SERVER_QUEUE`] alone, because all other subscribers have received it already.
    #[inline]
    pub(crate) fn is_relayed(&self) -> bool {
        self.queues == Some(RELAYED) && !self.peer.kind.is_leafnode()
    }

    pub(crate) fn arrival(&self) -> Arrival {
        let names_group = || queue_names(self.queues.unwrap_or_default()).any(|name| name == SERVER_QUEUE.as_bytes());
        match self.peer.kind {
            PeerKind::Route | PeerKind::Gateway if self.is_relayed() => Arrival::Relayed,
            PeerKind::Hub if !names_group() => Arrival::Copied,
            PeerKind::Route | PeerKind::Gateway | PeerKind::Hub | PeerKind::Spoke => Arrival::First,
        }
    }
}

/// Sends a message to the member of [`SERVER_QUEUE`] on one server, and to no other subscriber. Returns whether it was
/// queued, which needs that member's interest. What was touched is still to be flushed.
///
/// It uses the connection of the account, so the message stays in order with the account's messages and interest. If the
/// server is in another cluster, any server of that cluster receives it.
pub fn relay(
    batch: &mut Batch,
    view: &ServerView,
    message: &InternalDelivery<'_>,
    server: &str,
    cluster: &str,
) -> bool {
    relay_to(batch, view, message, |peer| match peer.kind {
        PeerKind::Route => peer.traits.name == server,
        PeerKind::Gateway => peer.traits.hash == name_hash(cluster),
        PeerKind::Spoke | PeerKind::Hub => false,
    })
}

/// As [`relay`], to the server at the other end of a route connection that has brought a message of the same account.
pub fn relay_back(batch: &mut Batch, view: &ServerView, message: &InternalDelivery<'_>, route: ConnectionId) -> bool {
    relay_to(batch, view, message, |peer| peer.kind == PeerKind::Route && peer.connection.id == route)
}

fn relay_to(
    batch: &mut Batch,
    view: &ServerView,
    message: &InternalDelivery<'_>,
    leads_there: impl Fn(&Peer) -> bool,
) -> bool {
    let interest = &message.account.interest;
    let mut matches = Matches::default();
    interest.matches(message.subject, &mut matches);
    let members = matches.remote.iter().filter(|found| found.is_permitted && found.is_in_server_queue());
    let mut peers = members.map(|member| &member.destination.peer).filter(|peer| !peer.is_closed());
    let Some(peer) = peers.find(|peer| leads_there(peer)) else { return false };
    // This server has published the trace.
    let untraced = trace::may_ask(message.headers, false).then(|| trace::disable(message.headers));
    let headers = untraced.as_deref().unwrap_or(message.headers);
    let body = [headers, message.payload, b"\r\n"].concat();
    let header_length = (!headers.is_empty()).then_some(headers.len());
    let Some(relayed) = Message::checked(message.subject, message.reply, header_length, &body) else { return false };
    let prefixed = interest.gateway_replies.get(relayed.reply).map(|redirect| redirect.prefixed(relayed.reply));
    let relayed = Message { reply: prefixed.as_deref().unwrap_or(relayed.reply), ..relayed };
    let mut queues = QueuesBuf::default();
    let name = const { Word::constant(SERVER_QUEUE.as_bytes()) };
    queues.push(name);
    queues.push(name);
    let from = Publisher { may_command: message.may_command, ..Publisher::server(message.account, view) };
    to_peer(batch, &from, &relayed, peer, &queues, Fanout::One)
}
