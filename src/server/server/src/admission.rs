//! [`Admission`]: which reads of a new connection are costly, and wait for a slice of its thread's time.
//!
//! The first read begins a TLS handshake, or verifies signatures. The later steps of a login do not wait again, so what has begun ends
//! soon. A leafnode then brings its interest, of which each key goes to all other leafnodes.

use std::pin::pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use clock::Moment;
use server_core::ConnectionKind;
use tokio::io::Interest;
use tokio::net::TcpStream;

use crate::slices::Ticket;

/// How often a login that waits checks whether its client is still there.
pub(crate) const WAIT_CHECK: Duration = Duration::from_millis(500);

/// A client may send its login and its messages, and close at once. So only one that has waited this long counts as having given up.
const PATIENCE_MIN: Duration = Duration::from_secs(1);

/// How long a leafnode takes to bring its interest, without its waits.
const JOINING_TIME: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(crate) struct Admission {
    pub(crate) stage: Stage,
    /// Whether it has waited before it began, so that its first read need not.
    pub(crate) has_had_slice: bool,
    /// Set while bytes wait in the socket, with the time since when they do.
    ticket: Option<Box<(Ticket, Moment)>>,
    /// All its waits. They are the server's fault, so they count towards no timeout.
    pub(crate) waited: Duration,
    /// When the session's time for the login began.
    pub(crate) opened: Moment,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Stage {
    #[default]
    Free,
    FirstRead,
    Joining {
        until: Moment,
    },
}

impl Admission {
    /// Makes the next read of an accepted connection wait. The servers of a cluster must not wait behind clients.
    pub(crate) fn begin(&mut self, kind: ConnectionKind) {
        if !self.has_had_slice
            && matches!(kind, ConnectionKind::Client | ConnectionKind::Upgrading | ConnectionKind::Leafnode)
        {
            self.stage = Stage::FirstRead;
        }
    }

    pub(crate) fn continue_after_first_read(&mut self, kind: ConnectionKind, now: Moment) {
        let joins = kind == ConnectionKind::Leafnode;
        self.stage = if joins { Stage::Joining { until: now + JOINING_TIME } } else { Stage::Free };
    }

    pub(crate) fn end(&mut self) {
        self.stage = Stage::Free;
        self.ticket = None;
    }

    /// `None` unless it is in a line.
    pub(crate) fn waits_since(&self) -> Option<Moment> {
        self.ticket.as_ref().map(|waiting| waiting.1)
    }

    /// Ready if the connection, which has bytes, may read them.
    pub(crate) fn poll(
        &mut self,
        waker: &Waker,
        kind: ConnectionKind,
        now: Moment,
        new_ticket: impl FnOnce() -> Ticket,
    ) -> Poll<()> {
        let (ticket, since) = &mut **self.ticket.get_or_insert_with(|| Box::new((new_ticket(), now)));
        ready!(ticket.poll(waker));
        let since = *since;
        self.waited += now.since(since);
        match &mut self.stage {
            Stage::FirstRead => self.continue_after_first_read(kind, now),
            Stage::Joining { until } if since < *until => *until = *until + now.since(since),
            Stage::Joining { .. } | Stage::Free => self.stage = Stage::Free,
        }
        self.ticket = None;
        Poll::Ready(())
    }
}

/// Whether the client of a login has left after this wait. Its end shows even behind unread bytes.
pub(crate) fn has_given_up(socket: &TcpStream, waited: Duration) -> bool {
    let state = || pin!(socket.ready(Interest::READABLE)).poll(&mut Context::from_waker(Waker::noop()));
    waited >= PATIENCE_MIN && matches!(state(), Poll::Ready(Ok(state)) if state.is_read_closed())
}
