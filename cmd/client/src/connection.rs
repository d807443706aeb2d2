//! One connection to the servers that a context names.
//!
//! Owns how the fields of a context become a login, what the server complained about since ([`Notice`]), and the two questions that
//! every tool asks: a request with an answer, and "has the server seen all I sent" ([`Connection::sync`]).

use std::collections::VecDeque;
use std::fmt;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use async_nats::{Client, Event, HeaderMap, Message, RequestErrorKind, StatusCode};
use bytes::Bytes;
use futures_util::StreamExt;
use protocol::Word;
use rustls::pki_types::CertificateDer;
use tokio::sync::{Notify, OnceCell};
use tokio_util::task::TaskTracker;

use crate::any_headers::{AnyHeaders, block_of};
use crate::connect::{Connected, connect};
use crate::context::Context;
use crate::dialer::Dialer;
use crate::error::Error;
use crate::raw::RawDialer;
use crate::secret::Lookup;
use crate::subscriber::{Received, Source, Subscriber};

/// Complaints kept until somebody asks; older ones are dropped first.
const NOTICES_MAX: usize = 64;

/// Inboxes of [`Connection::sync`] remembered, since complaints about one may come after its end.
const PROBES_MAX: usize = 16;

/// Attempts of [`Connection::sync`] that other messages may disturb; after so many, the server has long been heard.
const DISTURBED_MAX: usize = 8;

/// Turns that other tasks get to report complaints which came before an answer.
const SETTLE_TURNS: usize = 4;

/// Receives lines that show requests and answers.
pub type TraceSink = Arc<dyn Fn(&str) + Send + Sync>;

/// How to connect.
#[derive(Clone)]
pub struct ConnectionSettings {
    /// Servers and login; its paths must already be expanded.
    pub context: Context,
    /// The one address of the first server that is dialled, instead of those of all servers.
    pub address: Option<SocketAddr>,
    /// The name shown in lists of connections.
    pub name: String,
    /// Time allowed for connecting and for one request.
    pub timeout: Duration,
    /// Whether own messages come back on own subscriptions.
    pub echo: bool,
    /// Where requests and answers are shown, if at all.
    pub trace: Option<TraceSink>,
    /// What is told to the server when something that was begun there is given up, such as the consumer of a reader. Whoever
    /// ends the process waits for it.
    pub farewells: TaskTracker,
}

/// Which messages a connection must be able to receive from its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reception {
    /// Responses of servers, and stored messages, which can be read again.
    Library,
    /// Messages of applications, with any headers.
    AnyHeaders,
}

/// Something that the server or the client library reported besides messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// Its class.
    pub kind: NoticeKind,
    pub text: String,
}

/// The class of a [`Notice`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// The connection was lost.
    Disconnected,
    /// It is back.
    Connected,
    /// The server is about to stop.
    LameDuck,
    /// Messages were dropped here because they were not taken fast enough.
    SlowConsumer,
    /// The server refused a publication or subscription.
    Permissions,
    /// Any other complaint of the server.
    Server,
    /// A complaint of the client library.
    Client,
}

/// A connection with its complaints.
#[derive(Clone)]
pub struct Connection {
    client: Client,
    dialer: Arc<Dialer>,
    raw_dialer: Arc<RawDialer>,
    /// Once it exists, everything is sent and subscribed through it.
    any_headers: Arc<OnceCell<Arc<AnyHeaders>>>,
    notices: Arc<Notices>,
    timeout: Duration,
    trace: Option<TraceSink>,
    remarks: Option<TraceSink>,
    farewells: TaskTracker,
    /// The limit that the server has announced for this login, once that was requested.
    pub(crate) payload_max: Arc<OnceCell<Option<usize>>>,
}

#[derive(Default)]
pub(crate) struct Notices {
    state: Mutex<NoticeState>,
    /// The connection has ended, and nothing more will come.
    is_closed: AtomicBool,
    /// What happens to the connection of the client library no longer matters.
    is_library_replaced: AtomicBool,
    arrived: Notify,
    disconnected: Notify,
}

#[derive(Default)]
struct NoticeState {
    queue: VecDeque<Notice>,
    /// Inboxes of [`Connection::sync`]; complaints about them are nobody's business.
    probes: VecDeque<String>,
    /// Why the connection cannot be opened again, if a server has refused that since it was lost.
    refusal: Option<String>,
    refusal_sink: Option<TraceSink>,
}

impl Connection {
    /// Connects to one of the servers of the context, in their order. A server that does not respond delays the others by a second.
    ///
    /// # Errors
    /// [`Error::Secret`] and [`Error::File`] for credentials, [`Error::Setting`] for what is not supported,
    /// [`Error::Connect`] and [`Error::ConnectTimeout`] for the network and the server's refusal.
    pub async fn open(settings: ConnectionSettings, lookup: &(dyn Lookup + Sync)) -> Result<Self, Error> {
        Self::open_for(settings, lookup, Reception::Library).await
    }

    /// As [`Connection::open`], for a receiver of these messages.
    pub async fn open_for(
        settings: ConnectionSettings,
        lookup: &(dyn Lookup + Sync),
        reception: Reception,
    ) -> Result<Self, Error> {
        let notices = Arc::new(Notices::default());
        let Connected { client, dialer, raw_dialer, any_headers } =
            connect(&settings, lookup, &notices, reception).await?;
        let ConnectionSettings { timeout, trace, farewells, .. } = settings;
        Ok(Self {
            client,
            dialer,
            raw_dialer: Arc::new(raw_dialer),
            any_headers: Arc::new(OnceCell::new_with(any_headers.map(Arc::new))),
            notices,
            timeout,
            trace,
            remarks: None,
            farewells,
            payload_max: Arc::default(),
        })
    }

    /// Continues over a second connection that no header of a message can break. Earlier subscriptions stay with the first. Returns
    /// `false` if the server refuses that connection.
    pub(crate) async fn leave_library(&self) -> bool {
        let open = || async {
            let dialer = self.raw_dialer();
            let opened =
                Box::pin(AnyHeaders::open(dialer, self.client.new_inbox(), &self.notices)).await.map_err(drop)?;
            self.notices.is_library_replaced.store(true, Ordering::Relaxed);
            Ok::<_, ()>(Arc::new(opened))
        };
        self.any_headers.get_or_try_init(open).await.is_ok()
    }

    /// Returns a dialer with the addresses and the login of this connection.
    pub(crate) fn raw_dialer(&self) -> RawDialer {
        RawDialer::clone(&self.raw_dialer)
    }

    pub(crate) fn wire(&self) -> Option<&crate::wire::Wire> {
        self.any_headers.get().map(|any_headers| &any_headers.wire)
    }

    /// Reads stored messages. If that costs the connection of the client library, a header may be the cause, so it reads them again
    /// without the library.
    pub(crate) async fn despite_headers<T, F: Future<Output = Result<T, Error>>>(
        &self,
        read: impl Fn() -> F,
    ) -> Result<T, Error> {
        if self.wire().is_some() {
            return read().await;
        }
        let disconnected = self.notices.disconnected.notified();
        let mut first = Box::pin(read());
        let ended = tokio::select! {
            biased;
            result = &mut first => match result {
                // The library's task has ended.
                Err(Error::Send { .. } | Error::ConnectionLost) => Some(result),
                Ok(_) | Err(_) => return result,
            },
            () = disconnected => None,
        };
        match (self.leave_library().await, ended) {
            (true, _) => Box::pin(read()).await,
            (false, Some(result)) => result,
            (false, None) => first.await,
        }
    }

    /// Names the receiver of sentences that explain a long wait, or what a failure has left behind.
    #[must_use]
    pub fn with_remarks(self, remarks: TraceSink) -> Self {
        Self { remarks: Some(remarks), ..self }
    }

    /// Names the receiver of a sentence for each new reason why a lost connection is refused, and for its return after that.
    pub fn report_refusals(&self, sink: TraceSink) {
        self.notices.lock().refusal_sink = Some(sink);
    }

    /// Returns why the connection is refused, while it is.
    pub fn refusal(&self) -> Option<String> {
        self.notices.lock().refusal.clone()
    }

    pub(crate) fn remark(&self, text: &str) {
        if let Some(remarks) = &self.remarks {
            remarks(text);
        }
    }

    /// Returns the `INFO` with which the server has greeted this connection.
    pub fn server_info(&self) -> async_nats::ServerInfo {
        self.wire().map_or_else(|| self.client.server_info(), crate::wire::Wire::server_info)
    }

    /// The client library's handle. With [`Reception::AnyHeaders`], it is not connected and only makes inboxes.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// The certificates that the server has shown, its own first, in DER; none without TLS.
    pub fn server_certificates(&self) -> Vec<CertificateDer<'static>> {
        self.dialer.certificates()
    }

    /// Time allowed for one request.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// Sees to it that the server is told something although whoever begins this can't wait for it.
    pub(crate) fn bid_farewell(&self, telling: impl Future<Output = ()> + Send + 'static) {
        // Without a runtime the connection is gone, too.
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            self.farewells.spawn_on(telling, &runtime);
        }
    }

    /// Runs requests that belong together to their end, even if a signal drops the caller.
    pub(crate) async fn uninterrupted<T: Send + 'static>(
        &self,
        requests: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Result<T, Error> {
        self.farewells.spawn(requests).await.unwrap_or(Err(Error::ConnectionLost))
    }

    /// Takes the oldest complaint that nobody has seen.
    pub fn take_notice(&self) -> Option<Notice> {
        self.notices.lock().queue.pop_front()
    }

    /// Waits for a complaint and takes it.
    pub async fn next_notice(&self) -> Notice {
        loop {
            let arrived = self.notices.arrived.notified();
            if let Some(notice) = self.take_notice() {
                return notice;
            }
            arrived.await;
        }
    }

    /// Sends one message; it reaches the server with the next flush or shortly after.
    ///
    /// # Errors
    /// [`Error::Send`] when subject or size are refused, or the connection is closed.
    pub async fn publish(
        &self,
        subject: &str,
        reply: Option<&str>,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<(), Error> {
        if reply.is_some() {
            self.show(">>>", subject, &payload);
        }
        if self.wire().is_some() {
            return self.publish_block(subject, reply, &block_of(headers.as_ref()), &payload).await;
        }
        let to = subject.to_owned();
        let sent = match (reply.map(str::to_owned), headers) {
            (None, None) => self.client.publish(to, payload).await,
            (None, Some(headers)) => self.client.publish_with_headers(to, headers, payload).await,
            (Some(reply), None) => self.client.publish_with_reply(to, reply, payload).await,
            (Some(reply), Some(headers)) => {
                self.client.publish_with_reply_and_headers(to, reply, headers, payload).await
            }
        };
        sent.map_err(|error| send_error(subject, &error))
    }

    /// Sends a message with the bytes of its headers, after [`Connection::leave_library`].
    pub(crate) async fn publish_block(
        &self,
        subject: &str,
        reply: Option<&str>,
        block: &[u8],
        payload: &[u8],
    ) -> Result<(), Error> {
        let refused = |reason: &str| Err(Error::Send { subject: subject.to_owned(), reason: reason.to_owned() });
        let Some(wire) = self.wire() else {
            return refused("its headers need a second connection, which the server has refused");
        };
        if [subject].into_iter().chain(reply).any(|word| Word::required(word.as_bytes()).is_none()) {
            return refused("invalid subject");
        }
        let payload_max = wire.payload_max();
        if block.len() + payload.len() > payload_max {
            return refused(&format!("max payload size exceeded: the limit is {payload_max} bytes"));
        }
        wire.publish(subject.as_bytes(), reply.map(str::as_bytes).as_slice(), block, payload).await;
        Ok(())
    }

    /// Subscribes, in a queue group if one is given.
    ///
    /// # Errors
    /// [`Error::Send`] when the subject is not valid or the connection is closed.
    pub async fn subscribe(&self, subject: &str, queue: Option<&str>) -> Result<Subscriber, Error> {
        if !subject::subject::is_valid_subject(subject) {
            // The server would only complain, and the subscription would wait for ever.
            let reason = "it is not a valid subject".to_owned();
            return Err(Error::Subscribe { subject: subject.to_owned(), reason });
        }
        if let Some(any_headers) = self.any_headers.get() {
            let Some(queue) = queue.map_or(Some(Word::EMPTY), |queue| Word::required(queue.as_bytes())) else {
                return Err(Error::Subscribe { subject: subject.to_owned(), reason: "invalid queue name".to_owned() });
            };
            return Ok(Subscriber(Source::Wire(any_headers.subscribe(subject, queue).await)));
        }
        let subscribed = match queue {
            Some(queue) => self.client.queue_subscribe(subject.to_owned(), queue.to_owned()).await,
            None => self.client.subscribe(subject.to_owned()).await,
        };
        subscribed
            .map(|subscriber| Subscriber(Source::Library(subscriber)))
            .map_err(|error| send_error(subject, &error))
    }

    /// Sends a request and waits for its first answer.
    ///
    /// # Errors
    /// [`Error::NoResponders`], [`Error::RequestTimeout`], [`Error::PermissionDenied`] or [`Error::Send`].
    pub async fn request(&self, subject: &str, headers: Option<HeaderMap>, payload: Bytes) -> Result<Message, Error> {
        Ok(self.request_for(subject, headers, payload, Some(self.timeout)).await?.message)
    }

    /// Sends a request whose answer may take longer than usual.
    pub async fn request_within(&self, subject: &str, payload: Bytes, timeout: Duration) -> Result<Message, Error> {
        Ok(self.request_for(subject, None, payload, Some(timeout)).await?.message)
    }

    /// Sends a request whose timeout does not count the time that a slow line needs for it and its response.
    pub(crate) async fn transfer(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<Received, Error> {
        let timeout = self.timeout;
        let sent_bytes = payload.len();
        let answer =
            self.patiently(timeout, sent_bytes, Box::pin(self.request_for(subject, headers, payload, None))).await;
        answer.unwrap_or_else(|| Err(Error::RequestTimeout { subject: subject.to_owned(), timeout }))
    }

    /// Waits until the server has read what was sent before, and what it had sent by then has arrived.
    ///
    /// Unlike [`Connection::sync`], it works while messages arrive: the server rejects a request to an unused inbox in order.
    pub(crate) async fn round_trip(&self) {
        self.request_for(&self.client.new_inbox(), None, Bytes::new(), None).await.ok();
    }

    async fn request_for(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
        timeout: Option<Duration>,
    ) -> Result<Received, Error> {
        self.show(">>>", subject, &payload);
        if let Some(any_headers) = self.any_headers.get() {
            let answering = async {
                let (reply, mut route) = any_headers.expect_response().await;
                self.publish_block(subject, Some(&reply), &block_of(headers.as_ref()), &payload).await?;
                self.unless_denied(subject, route.messages.recv()).await?.ok_or(Error::ConnectionLost)
            };
            let timeout = timeout.unwrap_or(Duration::MAX);
            let Ok(answer) = tokio::time::timeout(timeout, Box::pin(answering)).await else {
                return Err(Error::RequestTimeout { subject: subject.to_owned(), timeout });
            };
            let answer = answer?;
            if answer.message.status == Some(StatusCode::NO_RESPONDERS) {
                return Err(Error::NoResponders { subject: subject.to_owned() });
            }
            self.show_answer(&answer.message);
            return Ok(answer);
        }
        let mut request = async_nats::Request::new().payload(payload).timeout(timeout);
        if let Some(headers) = headers {
            request = request.headers(headers);
        }
        let answering = self.client.send_request(subject.to_owned(), request);
        let answer = match self.unless_denied(subject, answering).await? {
            Ok(answer) => answer,
            Err(error) => return Err(self.request_error(subject, timeout.unwrap_or(self.timeout), &error)),
        };
        self.show_answer(&answer);
        Ok(answer.into())
    }

    /// Waits until the server has handled everything sent before, and returns how long that took.
    ///
    /// Complaints that the server sent before are seen by [`Connection::take_notice`] afterwards, on a runtime with one thread;
    /// with several threads one may come a moment later.
    ///
    /// Nothing is published for it. The client library tells of no PONG, but it sends a PING when a subscription is drained, and ends
    /// that subscription when it wakes next, which is for the PONG unless something else came first: then it is tried again.
    ///
    /// # Errors
    /// [`Error::RequestTimeout`] when nothing comes back in time, [`Error::ConnectionLost`] when the connection is closed.
    pub async fn sync(&self) -> Result<Duration, Error> {
        if let Some(wire) = self.wire() {
            let (start, reconnects) = (Instant::now(), wire.reconnects());
            return match (wire.sync().await, wire.reconnects() == reconnects) {
                (true, true) => Ok(start.elapsed()),
                (_, false) => Err(Error::ConnectionLost),
                (false, true) => Err(Error::RequestTimeout { subject: "PING".to_owned(), timeout: self.timeout }),
            };
        }
        let statistics = self.client.statistics();
        let received = || (statistics.in_bytes.load(Ordering::Relaxed), statistics.in_messages.load(Ordering::Relaxed));
        let connects = || statistics.connects.load(Ordering::Relaxed);
        let connects_before = connects();
        let waited = tokio::time::timeout(self.timeout, async {
            let mut disturbed = 0;
            loop {
                let inbox = self.client.new_inbox();
                self.notices.add_probe(&inbox);
                let mut probe =
                    self.client.subscribe(inbox.clone()).await.map_err(|error| send_error(&inbox, &error))?;
                self.client.flush().await.map_err(|_| Error::ConnectionLost)?;
                let start = Instant::now();
                let (bytes_before, messages_before) = received();
                probe.drain().await.map_err(|_| Error::ConnectionLost)?;
                while probe.next().await.is_some() {}
                let spent = start.elapsed();
                if connects() != connects_before {
                    // Another connection knows nothing of what was sent over the one before.
                    return Err(Error::ConnectionLost);
                }
                let (bytes, messages) = received();
                if bytes > bytes_before && (messages == messages_before || disturbed >= DISTURBED_MAX) {
                    return Ok(spent);
                }
                disturbed += 1;
            }
        });
        let waited = waited.await;
        // The client library reports complaints through a task of its own, which was woken before this one.
        for _ in 0..SETTLE_TURNS {
            tokio::task::yield_now().await;
        }
        waited.unwrap_or_else(|_| Err(Error::RequestTimeout { subject: "PING".to_owned(), timeout: self.timeout }))
    }

    /// Ends the connection once everything sent before is handled; then [`Connection::take_notice`] and
    /// [`Connection::denied`] know all complaints, on a runtime of any kind.
    ///
    /// # Errors
    /// [`Error::ConnectionLost`], [`Error::RequestTimeout`].
    pub async fn close(&self) -> Result<(), Error> {
        if self.wire().is_some() {
            return self.sync().await.map(drop);
        }
        self.client.drain().await.map_err(|_| Error::ConnectionLost)?;
        let ended = async {
            loop {
                let arrived = self.notices.arrived.notified();
                if self.notices.is_closed.load(Ordering::Acquire) {
                    return;
                }
                arrived.await;
            }
        };
        let timeout = self.timeout;
        let waited = tokio::time::timeout(timeout, ended).await;
        waited.map_err(|_| Error::RequestTimeout { subject: "PING".to_owned(), timeout })
    }

    /// Waits for an answer to what was sent to a subject, unless the server refuses that: then no answer will come.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`].
    pub async fn unless_denied<T>(&self, subject: &str, answer: impl Future<Output = T>) -> Result<T, Error> {
        let refusal = async {
            loop {
                let arrived = self.notices.arrived.notified();
                if let Err(denied) = self.denied(subject) {
                    return denied;
                }
                arrived.await;
            }
        };
        tokio::select! {
            biased;
            answer = answer => Ok(answer),
            denied = refusal => Err(denied),
        }
    }

    /// Fails with the server's refusal if one names this subject; the refusal is then taken.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`].
    pub fn denied(&self, subject: &str) -> Result<(), Error> {
        let queue = &mut self.notices.lock().queue;
        let quoted = format!("\"{subject}\"");
        let found =
            queue.iter().position(|notice| notice.kind == NoticeKind::Permissions && notice.text.contains(&quoted));
        match found.and_then(|at| queue.remove(at)) {
            Some(notice) => Err(Error::PermissionDenied { text: notice.text }),
            None => Ok(()),
        }
    }

    fn request_error(&self, subject: &str, timeout: Duration, error: &async_nats::RequestError) -> Error {
        let subject_owned = subject.to_owned();
        match error.kind() {
            RequestErrorKind::NoResponders => Error::NoResponders { subject: subject_owned },
            RequestErrorKind::TimedOut => match self.denied(subject) {
                Err(denied) => denied,
                Ok(()) => Error::RequestTimeout { subject: subject_owned, timeout },
            },
            RequestErrorKind::InvalidSubject | RequestErrorKind::MaxPayloadExceeded | RequestErrorKind::Other => {
                send_error(subject, error)
            }
        }
    }

    /// Adds a notice of kind [`NoticeKind::Client`].
    pub(crate) fn add_notice(&self, text: String) {
        self.notices.add(Notice { kind: NoticeKind::Client, text });
    }

    /// Shows a response if tracing is on; requests are shown when they are sent.
    pub fn show_answer(&self, answer: &Message) {
        if let (Some(trace), Some(status)) = (&self.trace, answer.status) {
            let description = answer.description.as_deref().unwrap_or_default();
            trace(format!("<<< {}: {} {description}", answer.subject, status.as_u16()).trim_end());
        } else {
            self.show("<<<", &answer.subject, &answer.payload);
        }
    }

    fn show(&self, direction: &str, subject: &str, payload: &[u8]) {
        if let Some(trace) = &self.trace {
            trace(&format!("{direction} {subject}: {}", String::from_utf8_lossy(payload)));
        }
    }
}

impl Notices {
    fn lock(&self) -> std::sync::MutexGuard<'_, NoticeState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_library_replaced(&self) -> bool {
        self.is_library_replaced.load(Ordering::Relaxed)
    }

    /// Notes what the client library or a wire reports.
    pub(crate) fn add_event(&self, event: &Event) {
        if let Some(notice) = Notice::from_event(event) {
            self.add(notice);
        }
        if *event == Event::Connected {
            self.set_refusal(None);
        }
        if *event == Event::Disconnected {
            self.disconnected.notify_waiters();
        }
        if *event == Event::Closed {
            self.is_closed.store(true, Ordering::Release);
            self.arrived.notify_waiters();
        }
    }

    /// Notes why an attempt to reconnect was refused, or that one has succeeded. The attempts continue, so only a change is reported.
    pub(crate) fn set_refusal(&self, reason: Option<&str>) {
        let refusal = reason.map(|reason| format!("cannot reconnect: {reason}"));
        let mut state = self.lock();
        if std::mem::replace(&mut state.refusal, refusal.clone()) == refusal {
            return;
        }
        let Some(sink) = state.refusal_sink.clone() else { return };
        drop(state);
        sink(&refusal.map_or_else(|| "Connected again".to_owned(), |text| format!("warning: {text}; still trying")));
    }

    fn add(&self, notice: Notice) {
        let mut state = self.lock();
        if state.probes.iter().any(|subject| notice.text.contains(subject.as_str())) {
            return;
        }
        if state.queue.len() >= NOTICES_MAX {
            state.queue.pop_front();
        }
        state.queue.push_back(notice);
        drop(state);
        self.arrived.notify_waiters();
    }

    fn add_probe(&self, subject: &str) {
        let mut state = self.lock();
        if state.probes.len() >= PROBES_MAX {
            state.probes.pop_front();
        }
        state.probes.push_back(subject.to_owned());
    }
}

impl Notice {
    fn from_event(event: &Event) -> Option<Self> {
        let kind = match event {
            Event::Connected => NoticeKind::Connected,
            Event::Disconnected => NoticeKind::Disconnected,
            Event::LameDuckMode => NoticeKind::LameDuck,
            Event::SlowConsumer(_) => NoticeKind::SlowConsumer,
            Event::ServerError(async_nats::ServerError::Other(text))
                if text.to_lowercase().contains("permissions violation") =>
            {
                NoticeKind::Permissions
            }
            Event::ServerError(_) => NoticeKind::Server,
            Event::ClientError(_) => NoticeKind::Client,
            Event::Draining | Event::Closed => return None,
        };
        let text = match event {
            Event::ServerError(async_nats::ServerError::Other(text)) => text.clone(),
            Event::Connected
            | Event::Disconnected
            | Event::LameDuckMode
            | Event::Draining
            | Event::Closed
            | Event::SlowConsumer(_)
            | Event::ServerError(_)
            | Event::ClientError(_) => event.to_string(),
        };
        Some(Self { kind, text })
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Connection").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}

fn send_error(subject: &str, error: &dyn std::error::Error) -> Error {
    Error::Send { subject: subject.to_owned(), reason: error.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complaints_are_bounded_and_those_about_probes_kept_apart() {
        let notices = Notices::default();
        let denied = |subject: &str| Notice {
            kind: NoticeKind::Permissions,
            text: format!("Permissions Violation for Publish to \"{subject}\""),
        };
        notices.add_probe("_INBOX.1");
        for number in 0..100 {
            notices.add(denied(&format!("a.{number}")));
        }
        notices.add(denied("_INBOX.1"));
        assert_eq!(notices.lock().queue.len(), NOTICES_MAX);
        assert!(notices.lock().queue.iter().all(|notice| !notice.text.contains("_INBOX")));
    }
}
