//! [`Fence`]: separates what other servers routed before a moment from what they route after it.
//!
//! A server sends a copy of a message to each server with interest. If a connection stalls, its copies wait, while the
//! stream's leader on another server stores the same messages. The receiving server may lead the stream by the time that they
//! arrive, and would store them again.
//!
//! So a new leader sends a PING before it announces its subjects. Whatever precedes the PONG on that connection was routed
//! before the other server knew of this leadership, and is not meant for it. Everything that the announcement attracts follows
//! the PONG, so nothing waits for the fence. All versions of both servers respond to a PING in order with their messages.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Waker;

use parking_lot::Mutex;

use super::Peer;
use crate::account_state::AccountState;
use crate::connection::{Connection, ConnectionId};
use crate::outbound::BufferPool;
use crate::wire_trace;

/// Counts the PINGs to a peer and its PONGs, so that each PONG is matched with its PING.
#[derive(Debug, Default)]
pub(super) struct Pings {
    /// Locked while a PING is queued, so that the numbers have the order of the lines.
    sent: Mutex<Sent>,
    answered: Arc<AtomicU64>,
}

#[derive(Debug, Default)]
struct Sent {
    count: u64,
    /// Who waits for the PONG of the PING with this number, in their order.
    waiters: VecDeque<(u64, Waker)>,
}

/// A PING to another server. It does not keep the connection alive.
#[derive(Debug)]
pub struct Ping {
    number: u64,
    answered: Arc<AtomicU64>,
}

impl Ping {
    /// Whether the session has handled its PONG, and so everything that the other server had sent before.
    pub fn is_answered(&self) -> bool {
        self.answered.load(Ordering::Relaxed) >= self.number
    }
}

impl Peer {
    /// Writes a PING. Every PING to a peer must be sent this way.
    pub fn ping(&self) -> Ping {
        self.ping_for(None)
    }

    /// The same, and the PONG wakes `waiter`, which must not wait.
    pub(super) fn ping_for(&self, waiter: Option<&Waker>) -> Ping {
        let connection = &self.connection;
        let mut pool = BufferPool::default();
        if connection.traced.load(Ordering::Relaxed) {
            connection.log_trace(&wire_trace::operation("->>", "PING", b""));
        }
        let mut sent = self.pings.sent.lock();
        connection.outbound.append_protocol(b"PING\r\n", 0, &mut pool);
        sent.count += 1;
        let ping = Ping { number: sent.count, answered: Arc::clone(&self.pings.answered) };
        sent.waiters.extend(waiter.map(|waiter| (ping.number, waiter.clone())));
        drop(sent);
        connection.outbound.flush(&mut pool);
        ping
    }

    /// Writes a PING, unless one was written before.
    pub(crate) fn send_first_ping(&self) {
        let sent = self.pings.sent.lock().count;
        if sent == 0 {
            self.ping();
        }
    }

    /// Whether it has responded to any PING.
    pub(crate) fn has_responded(&self) -> bool {
        self.pings.answered.load(Ordering::Relaxed) > 0
    }

    /// Counts a PONG, unless no PING waits for one.
    pub fn handle_pong(&self) {
        let mut sent = self.pings.sent.lock();
        let answered = sent.count.min(self.pings.answered.load(Ordering::Relaxed) + 1);
        self.pings.answered.store(answered, Ordering::Relaxed);
        let woken = sent.waiters.pop_front_if(|(number, _)| *number <= answered);
        drop(sent);
        if let Some((_, waiter)) = woken {
            waiter.wake();
        }
    }
}

/// A PING on each connection that can carry a copy of a message for several servers of this cluster.
#[derive(Debug)]
pub struct Fence(Box<[(ConnectionId, Ping)]>);

impl Fence {
    /// Sends the PINGs to the routes and hubs that receive the interest of `accounts`; `None` if there are none.
    ///
    /// A spoke or a gateway sends one copy for the whole cluster, so dropping it would lose the message. A connection that
    /// joins later has no earlier interest of this server, and needs no PING.
    pub fn raise<'a>(accounts: impl Iterator<Item = &'a Arc<AccountState>>) -> Option<Self> {
        let peers = senders_of_copies(accounts);
        (!peers.is_empty()).then(|| Self(peers.iter().map(|peer| (peer.connection.id, peer.ping())).collect()))
    }

    /// Whether the message that `from` delivers now was routed before the other server knew of the fence.
    #[inline]
    pub fn stops(&self, from: &Connection) -> bool {
        self.0.iter().any(|(connection, ping)| *connection == from.id && !ping.is_answered())
    }
}

/// Returns the routes and hubs that receive the interest of `accounts`.
pub(super) fn senders_of_copies<'a>(accounts: impl Iterator<Item = &'a Arc<AccountState>>) -> Vec<Arc<Peer>> {
    let mut peers: Vec<_> = accounts.flat_map(|it| it.interest.audiences(|peer| peer.kind.sends_copies())).collect();
    peers.sort_unstable_by_key(|peer| peer.connection.id);
    peers.dedup_by_key(|peer| peer.connection.id);
    peers
}
