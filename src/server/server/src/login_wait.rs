//! How a connection waits while many others come or go.

use std::net::SocketAddr;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use clock::Moment;
use memory_budget::Sender;
use monitor_api::Symptom;
use protocol::ClosedReason;
use server_core::ConnectionKind;
use tokio::net::TcpStream;

use crate::admission::{Stage, WAIT_CHECK, has_given_up};
use crate::connection::Driver;
use crate::network::ThreadContext;
use crate::session::{ConnectionSetup, Session};
use crate::shared::Shared;
use crate::slices::Slices;
use crate::turns::{Turn, Turns, Urgency};

/// A socket that sends nothing for so long gets its session, whose timeouts then apply.
const SILENCE_MAX: Duration = Duration::from_secs(2);

/// How a socket gets its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Beginning {
    /// Its first read will wait for a slice.
    Ordinary,
    /// It has bytes, and reads them in the present slice.
    InSlice,
    /// Its client has given up, or it must make room for newer connections.
    Never,
}

/// Only MQTT sockets wait before their session, since their clients expect no greeting.
pub(crate) async fn wait_in_storm(
    context: &ThreadContext,
    setup: &ConnectionSetup,
    socket: &TcpStream,
    remote: SocketAddr,
) -> Beginning {
    if !matches!(setup, ConnectionSetup::Mqtt) || !context.login_slices.has_waiting() {
        return Beginning::Ordinary;
    }
    Box::pin(wait_to_begin(&context.shared, &context.login_slices, socket, remote)).await
}

/// Lets a socket of the MQTT port wait in the line of logins before it gets a session.
///
/// A fleet that tries again every few seconds can take all of a thread's time with sessions that only begin and end. The sockets would
/// then wait in the kernel, which returns the oldest first, and each login would start when its client is about to leave.
///
/// It joins the line only with its first bytes. Without them its step would cost nothing, so a slice would admit hundreds. Their
/// TLS handshakes would then run outside the slices, and all end after their clients' timeouts.
async fn wait_to_begin(shared: &Shared, slices: &Rc<Slices>, socket: &TcpStream, remote: SocketAddr) -> Beginning {
    let clock = &shared.clock;
    let since = clock.mono();
    // The session gets a later ID. With this one, it would be the next to be closed, in the middle of its login.
    let id = shared.registry.next_id();
    let mut crowded_out = shared.newcomers.note_socket(id);
    let mut slice = pin!(async {
        if tokio::time::timeout(SILENCE_MAX, socket.readable()).await.is_err() {
            return Beginning::Ordinary;
        }
        slices.wait().await;
        Beginning::InSlice
    });
    let beginning = loop {
        let outcome = tokio::select! {
            biased;
            _ = &mut crowded_out => break Beginning::Never,
            result = tokio::time::timeout(WAIT_CHECK, &mut slice) => result.ok(),
        };
        let waited = clock.mono().since(since);
        if has_given_up(socket, waited) {
            let example = || format!("MQTT client at {remote}: it has waited for {} s", waited.as_secs());
            shared.published.symptoms.record(Symptom::LoginAbandoned, "", clock.mono(), example);
            break Beginning::Never;
        }
        if let Some(beginning) = outcome {
            break beginning;
        }
    };
    shared.newcomers.forget(id);
    beginning
}

impl Driver {
    /// As [`Self::poll_read`], but a costly read waits for a slice of the thread's time.
    #[inline]
    pub(crate) fn poll_admitted_read(&mut self, context: &mut Context<'_>) -> Poll<std::io::Result<usize>> {
        if self.admission.stage == Stage::Free { self.poll_read(context) } else { self.poll_costly_read(context) }
    }

    /// A login that its client has given up reads the end at once.
    fn poll_costly_read(&mut self, context: &mut Context<'_>) -> Poll<std::io::Result<usize>> {
        ready!(self.reader.as_ref().poll_read_ready(context))?;
        let now = self.now();
        let is_login = self.admission.stage == Stage::FirstRead;
        if !is_login && self.session.has_to_log_in() {
            return self.poll_read(context);
        }
        // A server whose Raft messages wait would look silent.
        if self.session.peer().is_some_and(|peer| peer.sender() == Sender::Replication) {
            self.admission.end();
            return self.poll_read(context);
        }
        let slices = if is_login { &self.context.login_slices } else { &self.context.leafnode_slices };
        let since = self.admission.waits_since();
        if is_login && since.is_some_and(|since| self.is_abandoned(since, slices.has_waiting())) {
            return Poll::Ready(Ok(0));
        }
        ready!(self.admission.poll(context.waker(), self.connection.kind, now, || slices.ticket()));
        if let Some(since) = since.filter(|_| self.session.has_to_log_in()) {
            self.session.handle_opened(self.admission.opened + now.since(since));
        }
        self.poll_read(context)
    }

    /// Each key goes to all other leafnodes, as when it was added.
    pub(crate) async fn remove_leafnode_interest(&mut self) {
        self.flush_now();
        while self.connection.counters.subscriptions.load(Ordering::Relaxed) > 0 {
            self.context.leafnode_slices.wait().await;
            if !self.with_batch(Session::remove_interest) {
                return;
            }
            self.context.flush_later(&mut self.context.batch.borrow_mut());
        }
    }

    /// Waits for a turn. It calls `review` at first, and then from time to time.
    ///
    /// # Errors
    /// The client has given up, or the server closes the connection.
    pub(crate) async fn wait_for_turn(&self, turns: &Arc<Turns>, review: impl Fn()) -> Result<Turn, ClosedReason> {
        let is_login = self.newcomer.is_some();
        let since = self.now();
        let urgency = if !is_login {
            Urgency::Recheck
        } else if matches!(self.connection.kind, ConnectionKind::Route | ConnectionKind::Gateway) {
            Urgency::Server
        } else {
            Urgency::Login
        };
        let mut turn = turns.join(urgency);
        loop {
            review();
            let is_given = tokio::time::timeout(WAIT_CHECK, turn.given()).await.is_ok();
            if is_login && self.is_abandoned(since, turns.has_waiting()) {
                return Err(ClosedReason::ClientClosed);
            }
            self.context.shared.newcomers.set_in_line(self.connection.id, !is_given);
            if is_given {
                return Ok(turn);
            }
            if let Some(reason) = self.connection.pending_close() {
                return Err(reason);
            }
        }
    }

    /// Also counts it, because the caller closes the connection.
    fn is_abandoned(&self, since: Moment, others_wait: bool) -> bool {
        // Its work would delay nobody. But that of an MQTT client would take the session from the client's next connection.
        if !others_wait && !matches!(self.session, Session::Mqtt(_)) {
            return false;
        }
        let waited = self.now().since(since);
        let is_abandoned = has_given_up(self.reader.as_ref(), waited);
        if is_abandoned {
            self.record_end(Symptom::LoginAbandoned, format_args!("it has waited for {} s", waited.as_secs()));
        }
        is_abandoned
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;
    use std::pin::Pin;
    use std::task::Waker;

    use tokio::net::TcpListener;

    use super::*;
    use crate::report::tests::shared_state;
    use crate::slices::Order;

    /// Returns a line whose slice is used up. It stands still until [`Slices::run`] is polled.
    fn stopped_line() -> Rc<Slices> {
        let slices = Slices::new(Order::NewestFirst);
        while slices.ticket().poll(Waker::noop()).is_ready() {}
        slices
    }

    /// Returns a client's socket, the server's socket, and the client's address.
    async fn connect_silently() -> (TcpStream, TcpStream, SocketAddr) {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (socket, remote) = listener.accept().await.unwrap();
        // The runtime takes a new socket for readable. `connection::begin` also corrects that.
        socket.try_read(&mut [0]).unwrap_err();
        (client, socket, remote)
    }

    /// The same after the first byte has arrived.
    async fn connect() -> (TcpStream, TcpStream, SocketAddr) {
        let (client, socket, remote) = connect_silently().await;
        client.writable().await.unwrap();
        assert_eq!(client.try_write(b"x").unwrap(), 1);
        socket.readable().await.unwrap();
        (client, socket, remote)
    }

    fn poll_once(wait: Pin<&mut impl Future<Output = Beginning>>) -> Poll<Beginning> {
        wait.poll(&mut Context::from_waker(Waker::noop()))
    }

    #[tokio::test]
    async fn a_socket_counts_as_a_newcomer_until_it_gets_a_slice() {
        let (shared, slices) = (shared_state(), stopped_line());
        let (_client, socket, remote) = connect().await;
        let mut wait = pin!(wait_to_begin(&shared, &slices, &socket, remote));
        assert_eq!(poll_once(wait.as_mut()), Poll::Pending);
        assert!(!shared.newcomers.give_way(shared.registry.next_id()), "it takes no place of max_connections");
        assert_eq!(shared.newcomers.count(), 1);
        let tasks = tokio::task::LocalSet::new();
        tasks.spawn_local(Rc::clone(&slices).run());
        assert_eq!(tasks.run_until(wait).await, Beginning::InSlice);
        assert_eq!((shared.newcomers.count(), shared.newcomers.closed_total()), (0, 0));
    }

    #[tokio::test]
    async fn a_silent_socket_gets_no_slice_for_a_later_read() {
        let (shared, slices) = (shared_state(), stopped_line());
        let (_client, socket, remote) = connect_silently().await;
        let tasks = tokio::task::LocalSet::new();
        tasks.spawn_local(Rc::clone(&slices).run());
        assert_eq!(tasks.run_until(wait_to_begin(&shared, &slices, &socket, remote)).await, Beginning::Ordinary);
    }

    #[tokio::test]
    async fn the_oldest_socket_is_closed_when_too_many_wait() {
        const SOCKETS_MAX: usize = 16_384;
        let (shared, slices) = (shared_state(), stopped_line());
        let (_client, socket, remote) = connect().await;
        let mut wait = pin!(wait_to_begin(&shared, &slices, &socket, remote));
        for _ in 0..SOCKETS_MAX {
            assert_eq!(poll_once(wait.as_mut()), Poll::Pending);
            drop(shared.newcomers.note_socket(shared.registry.next_id()));
        }
        assert_eq!((shared.newcomers.count(), shared.newcomers.closed_total()), (SOCKETS_MAX, 1));
        assert_eq!(wait.await, Beginning::Never);
        assert!(!slices.has_waiting());
    }

    #[tokio::test]
    async fn a_socket_leaves_the_line_when_its_client_has_given_up() {
        let (shared, slices) = (shared_state(), stopped_line());
        let (client, socket, remote) = connect().await;
        drop(client);
        assert_eq!(wait_to_begin(&shared, &slices, &socket, remote).await, Beginning::Never);
        assert_eq!((shared.newcomers.count(), shared.newcomers.closed_total()), (0, 0));
        assert!(!slices.has_waiting());
    }
}
