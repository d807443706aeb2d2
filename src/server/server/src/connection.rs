//! One connection: socket, session and timer, in a loop that fits on a screen.

use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use clock::Moment;
use memory_budget::{ReceiveBuffer, RoomWait};
use monitor_api::Symptom;
use protocol::{ClosedReason, ServerError};
use server_core::{
    Connection, ConnectionCommand, ConnectionKind, Flushed, LogLine, QueueEnd, SessionOutput, Stall, SubscriptionRef,
};
use server_links::WritePolicy;
use threads::fault::{self, Fault};
use tokio::io::{AsyncRead, Interest, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;
use tokio::time::{Instant, Sleep};

use crate::admission::{Admission, WAIT_CHECK};
use crate::client_label::ClientLabel;
use crate::events::ClientEvent;
use crate::login_wait::{Beginning, wait_in_storm};
use crate::network::{Accepted, READ_BYTES, READ_START, ThreadContext};
use crate::session::{Arrival, ConnectionSetup, Session};
use crate::socket_link::SocketLink;
use crate::tls::Progress;
use crate::websocket::FrameInput;

/// A read of this size is worth writing what it caused at once.
const FLUSH_NOW_MIN: usize = 4 * 1024;

/// After so many bytes, other connections of the thread have their turn.
pub(crate) const TURN_BYTES: usize = 256 * 1024;

/// How long a connection that ends is still read: after its last bytes, and in all.
pub(crate) const LINGER_PAUSE: Duration = Duration::from_millis(250);
pub(crate) const LINGER_MAX: Duration = Duration::from_secs(2);

/// Starts the task of a socket that another thread accepted.
pub(crate) fn begin_handed_over(context: &Rc<ThreadContext>, accepted: Accepted) {
    match TcpStream::from_std(accepted.socket) {
        Ok(socket) => begin(context, socket, accepted.remote, accepted.setup),
        Err(error) => {
            tracing::debug!("Can't register an accepted socket: {error}");
            crate::peers::record_unused(&context.shared, &accepted.setup, &error);
            context.door.release();
        }
    }
}

/// Starts the task of a socket; its place on the thread is taken already.
pub(crate) fn begin(context: &Rc<ThreadContext>, socket: TcpStream, remote: SocketAddr, setup: ConnectionSetup) {
    // The runtime takes a new socket for readable, and would look in vain: the client speaks once it was greeted. If it has
    // spoken all the same, the socket's first event says so.
    let _would_block = socket.try_io(Interest::READABLE, || Err::<(), _>(std::io::ErrorKind::WouldBlock.into()));
    let context = Rc::clone(context);
    threads::tasks::spawn_local("connection", async move {
        let beginning = wait_in_storm(&context, &setup, &socket, remote).await;
        if beginning != Beginning::Never {
            let mut driver = Driver::new(&context, socket, remote, setup);
            driver.admission.has_had_slice = beginning == Beginning::InSlice;
            driver.run().await;
        }
        context.door.release();
    });
}

/// What a connection waited for.
#[derive(Debug)]
pub(crate) enum Event {
    Read(std::io::Result<usize>),
    /// WebSocket frames of an earlier read are left.
    FramesLeft,
    Writable,
    Woken,
    Deadline,
}

/// Since when what waited for the peer is being written, how many bytes it had taken by then, and how many it will have
/// taken once that is done.
#[derive(Debug, Clone, Copy)]
struct Blocked {
    since: Moment,
    written: u64,
    target: u64,
}

/// The owner of one connection. How it opens is in `opening.rs`.
pub(crate) struct Driver {
    pub(crate) context: Rc<ThreadContext>,
    pub(crate) session: Session,
    pub(crate) connection: Arc<Connection>,
    pub(crate) link: Arc<SocketLink>,
    /// Set after a WebSocket upgrade.
    pub(crate) frames: Option<Box<FrameInput>>,
    /// Those against which the client's certificate was verified.
    pub(crate) authorities: Option<Arc<certificates::Authorities>>,
    pub(crate) reader: OwnedReadHalf,
    pub(crate) admission: Admission,
    /// Bytes of one read at the most.
    pub(crate) read_bytes: usize,
    timer: Pin<Box<Sleep>>,
    timer_at: Moment,
    blocked: Option<Blocked>,
    /// Whether the peer has let a write deadline pass and was spared; it is told apart in the log.
    is_slow_consumer: bool,
    /// What the connection has handled since it last let others have their turn.
    pub(crate) turn_bytes: usize,
    /// While the client has to log in: how many of its bytes were last told to be kept.
    pub(crate) newcomer: Option<usize>,
    /// The peer's side of the socket is closed.
    has_hung_up: bool,
    /// See [`SocketLink::limit_unsent_bytes`].
    has_short_socket: bool,
    /// Whether the socket has been full since the last timer.
    pub(crate) has_backlog: bool,
    pub(crate) room: RoomWait,
    pub(crate) receive_buffer: ReceiveBuffer,
}

impl Drop for Driver {
    /// A stop drops the tasks of connections that have not ended in time, while others may still refer to their links.
    fn drop(&mut self) {
        self.link.close();
    }
}

impl Driver {
    fn new(context: &Rc<ThreadContext>, socket: TcpStream, remote: SocketAddr, setup: ConnectionSetup) -> Self {
        let shared = &context.shared;
        let (reader, writer) = socket.into_split();
        let link = Arc::new(SocketLink::new(writer));
        let arrival = Arrival {
            id: shared.registry.next_id(),
            remote,
            is_websocket: setup.solicits_websocket(),
            forwarded_for: None,
        };
        let (session, connection) = Session::new(shared, &link, setup, arrival);
        Self {
            context: Rc::clone(context),
            session,
            connection,
            link,
            frames: None,
            authorities: None,
            reader,
            admission: Admission::default(),
            read_bytes: READ_BYTES,
            timer: Box::pin(tokio::time::sleep_until(Instant::now())),
            timer_at: Moment::default(),
            blocked: None,
            is_slow_consumer: false,
            turn_bytes: 0,
            newcomer: None,
            has_hung_up: false,
            has_short_socket: false,
            has_backlog: false,
            room: RoomWait::default(),
            receive_buffer: ReceiveBuffer::default(),
        }
    }

    /// Borrows the driver, because a future that takes it has room for it twice.
    async fn run(&mut self) {
        let ended = {
            let life = pin!(self.live());
            fault::contain(life).await
        };
        let reason = match ended {
            Ok(reason) => reason,
            Err(fault) => {
                self.report(&fault);
                ClosedReason::InternalClient
            }
        };
        self.record_closed(reason);
        self.report_held_input(reason);
        self.end_room_wait();
        let mut subscriptions = Vec::new();
        let farewell = {
            let farewell = pin!(self.take_leave(reason, &mut subscriptions));
            fault::contain(farewell).await
        };
        if let Err(fault) = farewell {
            self.report(&fault);
        }
        if matches!(&self.session, Session::Mqtt(mqtt) if mqtt.may_be_sending()) {
            Box::pin(tokio::time::timeout(LINGER_MAX, self.discard_input())).await.ok();
        }
        if let Err(fault) = fault::catch(|| self.finish(reason, &subscriptions)) {
            self.report(&fault);
            self.give_up();
        }
        self.set_known();
    }

    /// From the greeting to the end; returns why it ends.
    async fn live(&mut self) -> ClosedReason {
        self.log_creation();
        match self.open().await {
            Ok(()) => self.serve().await,
            Err(reason) => reason,
        }
    }

    pub(crate) fn log_creation(&self) {
        tracing::debug!("{} - {} connection created", self.label(), self.connection.kind.name());
    }

    /// Tells of a fault, and puts in order what other connections of the thread will use.
    fn report(&self, fault: &Fault) {
        fault.report(format_args!("{} - the connection is closed", self.label()));
        self.context.recover();
    }

    /// The life of an open connection; returns why it ends.
    async fn serve(&mut self) -> ClosedReason {
        self.limit_retransmission_pause();
        loop {
            if let Some(reason) = self.handle_outputs().await {
                return reason;
            }
            if matches!(&self.session, Session::Mqtt(mqtt) if mqtt.is_backlog()) {
                return Box::pin(self.handle_backlog()).await;
            }
            let ended = if let Some(&wait) = self.session.rate_wait() {
                Box::pin(self.wait_for_rate(wait)).await
            } else if self.room.is_due() {
                Box::pin(self.wait_for_room()).await
            } else {
                self.set_timer();
                match self.next_event(self.session.takes_bytes()).await {
                    Event::Read(Ok(0)) if self.session.delay_end() => None,
                    Event::Read(Ok(0)) => Some(ClosedReason::ClientClosed),
                    Event::Read(Ok(count)) => self.handle_input(Some(count)).await,
                    Event::FramesLeft => self.handle_input(None).await,
                    Event::Read(Err(_)) => Some(ClosedReason::ReadError),
                    Event::Writable => {
                        self.handle_writable();
                        None
                    }
                    Event::Woken => self.handle_woken(),
                    Event::Deadline => self.handle_deadline(),
                }
            };
            let Some(reason) = ended else { continue };
            // TLS can end in the same read as the messages that wait.
            let has_gone = matches!(reason, ClosedReason::ClientClosed | ClosedReason::ReadError);
            if reason == ClosedReason::WriteError || (has_gone && self.session.rate_wait().is_some()) {
                return Box::pin(self.handle_last_input(reason)).await.unwrap_or(reason);
            }
            return reason;
        }
    }

    /// Waits for whatever comes first. What was read is in the scratch buffer from [`READ_START`] on.
    pub(crate) async fn next_event(&mut self, takes_bytes: bool) -> Event {
        poll_fn(|context| self.poll_event(context, takes_bytes)).await
    }

    /// Counts the connection among those that have to log in, with what is kept of their bytes.
    pub(crate) fn record_newcomer(&mut self, kept: usize) {
        if self.newcomer != Some(kept) {
            self.newcomer = Some(kept);
            self.context.shared.newcomers.note(&self.connection, kept);
        }
    }

    /// The client has logged in, or is gone.
    pub(crate) fn set_known(&mut self) {
        if self.newcomer.take().is_some() {
            self.context.shared.newcomers.forget(self.connection.id);
        }
    }

    /// A connection too many is told so after the greeting, and closed; unless an older one has not logged in yet, which
    /// has to go instead.
    pub(crate) fn check_connections_max(&self) {
        let shared = &self.context.shared;
        let max = shared.published.view().settings.connections_max;
        let is_full = max.is_some_and(|max| shared.registry.open_count() as u64 > max);
        let makes_room = || max != Some(0) && shared.newcomers.give_way(self.connection.id);
        if is_full && self.session.peer().is_none() && !makes_room() {
            let reason = ClosedReason::MaxConnectionsExceeded;
            self.connection.send(ConnectionCommand::Refuse(ServerError::MaximumConnectionsExceeded, reason));
        }
    }

    fn poll_event(&mut self, context: &mut Context<'_>, takes_bytes: bool) -> Poll<Event> {
        self.link.owner.register(context.waker());
        if self.link.owner.take() {
            return Poll::Ready(Event::Woken);
        }
        if self.blocked.is_some() {
            let writable = self.link.with_socket(|socket| socket.as_ref().poll_write_ready(context));
            if !matches!(writable, Some(Poll::Pending)) {
                return Poll::Ready(Event::Writable);
            }
        }
        if takes_bytes && self.has_frames_left() {
            return Poll::Ready(Event::FramesLeft);
        }
        if takes_bytes && let Poll::Ready(result) = self.poll_admitted_read(context) {
            return Poll::Ready(Event::Read(result));
        }
        ready!(self.timer.as_mut().poll(context));
        // Bytes that have arrived precede a timeout, also while they wait.
        if takes_bytes && self.admission.waits_since().is_some() {
            self.set_timer_to(self.now() + WAIT_CHECK);
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(Event::Deadline)
    }

    pub(crate) fn poll_read(&mut self, context: &mut Context<'_>) -> Poll<std::io::Result<usize>> {
        let mut scratch = self.context.scratch.borrow_mut();
        let mut buffer = ReadBuf::new(&mut scratch[READ_START..READ_START + self.read_bytes_max()]);
        ready!(Pin::new(&mut self.reader).poll_read(context, &mut buffer))?;
        let count = buffer.filled().len();
        self.has_hung_up = count == 0;
        Poll::Ready(Ok(count))
    }

    pub(crate) fn with_batch<R>(&mut self, act: impl FnOnce(&mut Session, &mut server_core::Batch) -> R) -> R {
        let mut batch = self.context.batch.borrow_mut();
        batch.begin(self.context.shared.clock.now());
        act(&mut self.session, &mut batch)
    }

    /// Handles the bytes of a read, or without one the frames that are left.
    pub(crate) async fn handle_input(&mut self, count: Option<usize>) -> Option<ClosedReason> {
        let context = Rc::clone(&self.context);
        let (stall, ended) = match count {
            None => self.handle_frames_left(&context),
            Some(count) if self.link.has_tls() => self.handle_records(&context, count),
            Some(count) => {
                (self.handle_stream(&context, &mut context.scratch.borrow_mut()[READ_START..][..count]), None)
            }
        };
        if !self.session.has_to_log_in() {
            self.set_known();
        } else if self.newcomer.is_some() {
            self.record_newcomer(
                self.session.bytes_kept()
                    + self.link.bytes_kept()
                    + self.frames.as_ref().map_or(0, |frames| frames.bytes_kept()),
            );
        }
        self.wait_for_receivers(stall).await;
        self.turn_bytes += count.unwrap_or(TURN_BYTES);
        if self.turn_bytes >= TURN_BYTES {
            self.turn_bytes = 0;
            tokio::task::yield_now().await;
        }
        ended
    }

    /// Decrypts what was read, lets the lock go, and only then looks at it: it may lead to this very connection.
    fn handle_records(&mut self, context: &ThreadContext, count: usize) -> (Stall, Option<ClosedReason>) {
        let mut plain = context.plain.borrow_mut();
        plain.clear();
        let received =
            self.link.receive_tls(&mut context.scratch.borrow_mut()[..READ_START + count], READ_START, &mut plain);
        let stall = if plain.is_empty() { Stall::None } else { self.handle_stream(context, &mut plain) };
        self.wait_for_link();
        let ended = match received {
            Ok(Progress::Open | Progress::Handshaking) => None,
            Ok(Progress::PeerClosed) if self.end_after_frames() => None,
            Ok(Progress::PeerClosed) => Some(ClosedReason::ClientClosed),
            Err(error) => Some(self.tls_failed(&error)),
        };
        (stall, ended)
    }

    pub(crate) fn tls_failed(&self, error: &std::io::Error) -> ClosedReason {
        // A server learns only now that its certificate was rejected.
        let line = if self.session.peer().is_some() { LogLine::Error } else { LogLine::Debug };
        self.log(&line(format!("TLS error: {error}")));
        if self.session.peer().is_some() {
            self.record_end(Symptom::LinkRefused, format_args!("TLS error: {error}"));
        }
        ClosedReason::ReadError
    }

    /// Handles bytes that are not encrypted, or no longer.
    #[inline]
    fn handle_stream(&mut self, context: &ThreadContext, bytes: &mut [u8]) -> Stall {
        if self.frames.is_some() { self.handle_frames(context, bytes) } else { self.handle_bytes(context, bytes) }
    }

    pub(crate) fn handle_bytes(&mut self, context: &ThreadContext, bytes: &[u8]) -> Stall {
        let mut batch = context.batch.borrow_mut();
        batch.begin(context.shared.clock.now());
        context.polling.borrow_mut().count_read(batch.now.wall, bytes.len());
        #[cfg(test)]
        crate::tests::break_on_trigger(bytes);
        self.session.handle_mail(&mut batch);
        let barrier = &context.shared.published.counters.barrier;
        barrier.handle_read(&mut batch, |batch| self.session.handle_bytes(batch, bytes));
        if bytes.len() >= FLUSH_NOW_MIN {
            batch.flush();
        } else if batch.has_touched() {
            context.flush_later(&mut batch);
        }
        self.record_read(&mut batch);
        batch.stall()
    }

    /// Waits for the socket if the link itself still holds something; it may be no answer to anything in the queue.
    pub(crate) fn wait_for_link(&mut self) {
        if self.link.has_waiting() && self.blocked.is_none() {
            self.wait_for_socket();
        }
    }

    fn wait_for_socket(&mut self) {
        if self.connection.outbound.paced_queue().is_some() && !std::mem::replace(&mut self.has_short_socket, true) {
            self.link.limit_unsent_bytes();
        }
        if !std::mem::replace(&mut self.has_backlog, true) {
            self.limit_retransmission_pause();
        }
        self.blocked = Some(self.write_period());
    }

    /// A new period in which what waits now is to be written.
    fn write_period(&self) -> Blocked {
        let written = self.connection.outbound.written_bytes();
        let target = written + self.connection.outbound.pending_bytes() as u64;
        Blocked { since: self.context.shared.clock.mono(), written, target }
    }

    /// Sends what the link holds while it is not open yet; the queue waits behind it.
    pub(crate) fn flush_link(&mut self) -> std::io::Result<()> {
        let link = &self.link;
        let flushed = link.with_socket(|socket| socket.as_ref().try_io(Interest::WRITABLE, || link.flush()));
        match flushed {
            Some(Err(error)) if error.kind() == std::io::ErrorKind::WouldBlock => Ok(()),
            Some(flushed) => {
                self.blocked = None;
                flushed
            }
            None => Err(std::io::ErrorKind::NotConnected.into()),
        }
    }

    /// The stall gate: a producer that is faster than its receivers waits a little, and holds no lock meanwhile.
    pub(crate) async fn wait_for_receivers(&mut self, stall: Stall) {
        let Some(wait) = stall.pause() else { return };
        if stall != Stall::Pause {
            let counters = &self.context.shared.published.counters;
            self.connection.counters.stalls.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            counters.stalled_clients.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        }
        tokio::time::sleep(wait).await;
    }

    pub(crate) fn flush_now(&mut self) {
        self.context.batch.borrow_mut().flush();
    }

    /// Goes on writing. The runtime learns whether the socket is still full, so that it waits properly: it must not be
    /// told so while the socket takes bytes, since nothing would wake the connection then.
    pub(crate) fn handle_writable(&mut self) {
        let mut batch = self.context.batch.borrow_mut();
        let connection = &self.connection;
        let mut flushed = Flushed::Closed;
        let full = self.link.with_socket(|socket| {
            socket.as_ref().try_io(Interest::WRITABLE, || {
                flushed = connection.outbound.resume(&mut batch.pool);
                match flushed {
                    Flushed::Blocked => Err(std::io::ErrorKind::WouldBlock.into()),
                    Flushed::Unfinished | Flushed::Done | Flushed::Busy | Flushed::Closed => Ok(()),
                }
            })
        });
        let is_full = full.is_some_and(|result| result.is_err());
        if !is_full && flushed != Flushed::Unfinished {
            self.blocked = None;
            drop(batch);
            self.record_recovery();
        }
    }

    pub(crate) fn handle_woken(&mut self) -> Option<ClosedReason> {
        if let Some(end) = self.connection.outbound.end() {
            return Some(self.queue_ended(end));
        }
        if self.connection.outbound.exceeds_budget(self.session.peer().is_none()) {
            let pending = self.connection.outbound.pending_bytes();
            self.connection.outbound.close();
            self.count_slow_consumer(format_args!("Memory budget exceeded with {pending} pending bytes"));
            return Some(ClosedReason::SlowConsumerPendingBytes);
        }
        if self.connection.outbound.is_blocked() && self.blocked.is_none() {
            self.wait_for_socket();
        }
        self.with_batch(Session::handle_mail);
        self.flush_now();
        None
    }

    /// Counts the connection as a slow consumer, for the server and for its account, and tells the log.
    fn count_slow_consumer(&self, exceeded: std::fmt::Arguments<'_>) {
        let ordering = std::sync::atomic::Ordering::Relaxed;
        self.context.shared.published.counters.slow_consumers.fetch_add(1, ordering);
        if let Some(account) = self.connection.account() {
            account.counters.slow_consumers.fetch_add(1, ordering);
        }
        if let Some(index) = self.connection.kind.peer_index() {
            self.context.shared.published.counters.slow_peers[index].fetch_add(1, ordering);
            self.connection.record(Symptom::SlowLink, self.now(), || exceeded.to_string());
            return self.log(&LogLine::Error(format!(
                "Slow Consumer Detected: {exceeded}; the other server reads too slowly; check its load and the network ({})",
                self.connection.kind.name()
            )));
        }
        self.record_end(Symptom::SlowConsumer, exceeded);
        let state = if self.is_slow_consumer { "State" } else { "Detected" };
        tracing::info!("{} - Slow Consumer {state}: {exceeded}", self.label());
    }

    pub(crate) fn queue_ended(&self, end: QueueEnd) -> ClosedReason {
        match end {
            QueueEnd::Overflow => {
                let max = self.connection.outbound.pending_max();
                self.count_slow_consumer(format_args!("MaxPending of {max} Exceeded"));
                ClosedReason::SlowConsumerPendingBytes
            }
            QueueEnd::WriteFailed => ClosedReason::WriteError,
            QueueEnd::Closed => ClosedReason::ServerShutdown,
        }
    }

    pub(crate) fn handle_deadline(&mut self) -> Option<ClosedReason> {
        if self.write_deadline_passed() {
            return Some(ClosedReason::SlowConsumerWriteDeadline);
        }
        self.has_backlog = self.blocked.is_some();
        self.limit_retransmission_pause();
        self.with_batch(Session::handle_deadline);
        self.flush_now();
        None
    }

    /// Looks whether what waited was written in time. `true` if the connection is to be closed: where slow peers are
    /// spared, only for one that has taken nothing at all.
    fn write_deadline_passed(&mut self) -> bool {
        let WritePolicy { deadline, retries_slow_writes } = self.write_policy();
        let Some(blocked) = self.blocked else { return false };
        let is_over = self.context.shared.clock.mono().since(blocked.since) >= deadline;
        if is_over && retries_slow_writes && self.writes_once_more() {
            return false;
        }
        let written = self.connection.outbound.written_bytes();
        if written >= blocked.target && written > blocked.written {
            self.record_recovery();
        } else if is_over {
            let waiting = self.connection.outbound.totals().pending;
            let deadline = clock::format_duration(deadline);
            self.count_slow_consumer(format_args!("WriteDeadline of {deadline} exceeded with {waiting} total bytes."));
            if !retries_slow_writes || written == blocked.written {
                return true;
            }
            self.is_slow_consumer = true;
        } else {
            return false;
        }
        self.blocked = Some(self.write_period());
        false
    }

    /// Writes without having heard that there is room: the system says so only when a good part of the socket's buffer is
    /// free, which takes a slow reader long. `true` if nothing waits any more.
    fn writes_once_more(&mut self) -> bool {
        let flushed = self.connection.outbound.resume(&mut self.context.batch.borrow_mut().pool);
        if flushed == Flushed::Done {
            self.blocked = None;
            self.record_recovery();
        }
        flushed == Flushed::Done
    }

    /// A peer that was spared has taken what waited for it.
    fn record_recovery(&mut self) {
        if std::mem::take(&mut self.is_slow_consumer) {
            tracing::info!("{} - Slow Consumer Recovered", self.label());
        }
    }

    fn write_policy(&self) -> WritePolicy {
        if let Some(peer) = self.session.peer() {
            return peer.write_policy();
        }
        let settings = &self.context.shared.published.view().settings;
        WritePolicy { deadline: settings.write_deadline, retries_slow_writes: settings.retries_slow_writes }
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        let session = self.session.next_deadline();
        let write = self.blocked.map(|blocked| blocked.since + self.write_policy().deadline);
        session.into_iter().chain(write).min()
    }

    fn set_timer(&mut self) {
        if let Some(at) = self.next_deadline() {
            self.set_timer_to(at);
        }
    }

    pub(crate) fn set_timer_to(&mut self, at: Moment) {
        if at != self.timer_at
            && let Some(instant) = self.context.shared.clock.instant(at)
        {
            self.timer_at = at;
            self.timer.as_mut().reset(Instant::from_std(instant));
        }
    }

    /// Carries out the rare effects; returns a reason when the connection is to be closed.
    pub(crate) async fn handle_outputs(&mut self) -> Option<ClosedReason> {
        while let Some(output) = self.session.poll_output() {
            match output {
                SessionOutput::Close(reason) => {
                    self.flush_now();
                    return Some(reason);
                }
                SessionOutput::Log(line) => self.log(&line),
                SessionOutput::StartTls => {
                    if let Err(reason) = self.secure_after_info().await {
                        return Some(reason);
                    }
                }
                SessionOutput::Authenticated => {
                    self.set_known();
                    self.tell(ClientEvent::Connected);
                }
                SessionOutput::AuthenticationFailed(reason, denied) => {
                    self.tell(ClientEvent::Refused(reason, denied));
                }
                // Boxed, so that the task of every other connection stays small.
                SessionOutput::FinishLogin(decision) => {
                    if let Err(reason) = Box::pin(crate::login::finish(self, *decision)).await {
                        return Some(reason);
                    }
                }
                SessionOutput::CheckPassword(check) => {
                    let decision = account::Decision::NeedsPasswordCheck(check);
                    if let Err(reason) = Box::pin(crate::login::finish(self, decision)).await {
                        return Some(reason);
                    }
                }
            }
        }
        None
    }

    pub(crate) fn log(&self, line: &LogLine) {
        match line {
            LogLine::Error(text) if self.is_repeated(text) => tracing::debug!("{} - {text}", self.label()),
            LogLine::Info(text) => tracing::info!("{} - {text}", self.label()),
            LogLine::Warning(text) => tracing::warn!("{} - {text}", self.label()),
            LogLine::Error(text) => tracing::error!("{} - {text}", self.label()),
            LogLine::Debug(text) => tracing::debug!("{} - {text}", self.label()),
        }
    }

    /// Who the client is, for the log.
    fn label(&self) -> ClientLabel<'_> {
        ClientLabel(&self.connection)
    }

    /// Tells whoever listens in the system account.
    fn tell(&self, event: ClientEvent) {
        let shared = &self.context.shared;
        let mut batch = self.context.batch.borrow_mut();
        batch.begin(shared.clock.now());
        shared.events.tell(&mut batch, &shared.published, &self.connection, event);
        batch.flush();
    }

    /// Ends the session, and lets the peer take what waits for it, as long as a write may take: messages that were on their
    /// way, an error text above all.
    async fn take_leave(&mut self, reason: ClosedReason, subscriptions: &mut Vec<SubscriptionRef>) {
        let logged = self.with_batch(|session, batch| match session {
            Session::Client(client) => {
                *subscriptions = client.handle_closed(batch);
                None
            }
            Session::Mqtt(mqtt) => {
                *subscriptions = mqtt.handle_closed(batch, reason);
                None
            }
            Session::Peer(peer) => Some(peer.handle_closed(batch, reason)),
            Session::Upgrade(_) => None,
        });
        logged.inspect(|line| self.log(line));
        if self.connection.kind == ConnectionKind::Leafnode {
            Box::pin(self.remove_leafnode_interest()).await;
        }
        while self.session.peer().is_some() && self.with_batch(Session::remove_interest) {
            self.flush_now();
            tokio::task::yield_now().await;
        }
        {
            let mut batch = self.context.batch.borrow_mut();
            batch.flush();
            self.connection.outbound.resume(&mut batch.pool);
        }
        let is_lost = matches!(
            reason,
            ClosedReason::ReadError
                | ClosedReason::WriteError
                | ClosedReason::SlowConsumerPendingBytes
                | ClosedReason::SlowConsumerWriteDeadline
                | ClosedReason::InternalClient
        );
        let close = self.frames.as_mut().and_then(|frames| frames.take_close(reason, is_lost));
        if close.is_none() && (is_lost || self.has_written_all()) {
            return;
        }
        let deadline = self.write_policy().deadline;
        let write = async {
            self.write_rest().await;
            if let Some(close) = &close {
                self.link.with_frames(|writer| writer.close(close));
                // What the socket does not take waits for it; if it has failed, there is nothing left to do.
                drop(self.link.flush());
                self.write_rest().await;
            }
        };
        tokio::time::timeout(deadline, write).await.ok();
    }

    /// Reads until the client closes or pauses. Closing with unread bytes resets the connection, and the client would lose
    /// the reason that it was sent.
    async fn discard_input(&mut self) {
        while let Ok(Ok(1..)) = tokio::time::timeout(LINGER_PAUSE, poll_fn(|context| self.poll_read(context))).await {}
    }

    /// Whether the socket has taken everything: what the queue held, and the records that were made of it.
    fn has_written_all(&self) -> bool {
        self.connection.outbound.is_drained() && !self.link.has_waiting() && !self.connection.outbound.is_blocked()
    }

    async fn write_rest(&mut self) {
        while !self.has_written_all() && self.connection.outbound.end().is_none() {
            let is_open = poll_fn(|context| {
                let ready = self.link.with_socket(|socket| socket.as_ref().poll_write_ready(context));
                ready.map_or(Poll::Ready(false), |ready| ready.map(|ready| ready.is_ok()))
            });
            if !is_open.await {
                return;
            }
            self.handle_writable();
            // Another thread may be writing just now.
            tokio::task::yield_now().await;
        }
    }

    fn finish(&mut self, reason: ClosedReason, subscriptions: &[SubscriptionRef]) {
        self.connection.outbound.close();
        if !self.has_hung_up {
            self.link.send_close();
        }
        let stop = self.context.shared.clock.wall();
        if self.connection.kind == ConnectionKind::Client {
            self.context.shared.registry.remove(&self.connection, stop, reason, subscriptions);
            self.tell(ClientEvent::Disconnected(reason));
            tracing::debug!("{} - Client connection closed: {reason}", self.label());
        } else if self.session.peer().is_some() {
            self.context.shared.peering.remove_connection(self.connection.id);
            if self.connection.kind == ConnectionKind::Leafnode && self.connection.account().is_some() {
                self.context.shared.registry.remember(&self.connection, stop, reason);
                self.tell(ClientEvent::Disconnected(reason));
            }
        }
        self.link.close();
    }

    /// Lets go of the connection without the session's help, which has failed.
    fn give_up(&self) {
        let shared = &self.context.shared;
        self.connection.outbound.close();
        shared.registry.remove(&self.connection, shared.clock.wall(), ClosedReason::InternalClient, &[]);
        shared.peering.remove_connection(self.connection.id);
        self.link.close();
    }
}
