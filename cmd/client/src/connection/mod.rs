//! One connection to the servers that a context names.
//!
//! It adds to a [`Wire`] what every tool needs: subscriptions, requests with a response, the server's errors ([`crate::Notice`]), and
//! "has the server seen all I sent" ([`Connection::sync`]).

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::Rng;
use protocol::Word;
use rustls::pki_types::CertificateDer;
use tokio_util::task::TaskTracker;

use crate::dialer::{Dialer, Failure};
use crate::error::{ConnectFailure, DialError, Error, LoginKind};
use crate::headers::HeaderMap;
use crate::message::{Message, StatusCode};
use crate::notices::{Expectation, Expected, Mark, NoticeKind, NoticeSink, Rejection, TraceSink};
use crate::secret::Lookup;
use crate::server_info::ServerInfo;
use crate::settings::ConnectionSettings;
use crate::subscriber::{Losses, Subscriber, Subscriptions};
use crate::wire::Wire;

const INBOX_PREFIX_DEFAULT: &str = "_INBOX";
/// The letters and digits that make an inbox unique, as many as in other clients.
const INBOX_ID_LEN: usize = 22;

/// A connection that opens itself again when it is lost.
#[derive(Clone)]
pub struct Connection {
    subscriptions: Arc<Subscriptions>,
    dialer: Arc<Dialer>,
    inbox_prefix: Arc<str>,
    timeout: Duration,
    trace: Option<TraceSink>,
    /// See [`Connection::take_shortfall`].
    shortfall: Arc<Mutex<Option<String>>>,
    farewells: TaskTracker,
}

impl Connection {
    /// Connects to one of the servers of the context, in their order. A server that does not respond delays the others by a second.
    ///
    /// # Errors
    /// [`Error::Secret`] and [`Error::File`] for credentials, [`Error::Setting`] for what is not supported,
    /// [`Error::Connect`] and [`Error::ConnectTimeout`] for the network and the server's refusal.
    pub async fn open(settings: ConnectionSettings, lookup: &(dyn Lookup + Sync)) -> Result<Self, Error> {
        let mut dialer = Dialer::for_client(&settings, lookup).await?;
        let deadline = tokio::time::Instant::now() + settings.timeout;
        let link = match dialer.dial(Some(deadline)).await {
            Ok(link) => link,
            Err(failures) => return Err(most_telling(failures, &settings, dialer.login_kind())),
        };
        let ConnectionSettings { context, timeout, trace, farewells, .. } = settings;
        let inbox_prefix = if context.inbox_prefix.is_empty() { INBOX_PREFIX_DEFAULT } else { &context.inbox_prefix };
        Ok(Self {
            subscriptions: Arc::new(Subscriptions::over(dialer.clone(), link, new_inbox(inbox_prefix))),
            dialer: Arc::new(dialer),
            inbox_prefix: inbox_prefix.into(),
            timeout,
            trace,
            shortfall: Arc::default(),
            farewells,
        })
    }

    /// Returns a dialer with the addresses and the login of this connection.
    pub(crate) fn dialer(&self) -> Dialer {
        Dialer::clone(&self.dialer)
    }

    /// Opens another connection with the same settings, through a dialer that [`Connection::dialer`] has returned.
    pub(crate) async fn open_beside(&self, mut dialer: Dialer) -> Result<Self, DialError> {
        let link = dialer
            .dial(None)
            .await
            .map_err(|mut failures| failures.pop().map_or(DialError::TimedOut, |it| it.error))?;
        let subscriptions = Arc::new(Subscriptions::over(dialer.clone(), link, self.new_inbox()));
        Ok(Self { subscriptions, dialer: Arc::new(dialer), ..self.clone() })
    }

    pub(crate) fn wire(&self) -> &Wire {
        &self.subscriptions.wire
    }

    /// Names the receiver of all notices, for this connection and its clones.
    pub fn report_to(&self, sink: NoticeSink) {
        self.wire().notices().set_sink(sink);
    }

    /// Returns why the connection is refused, while it is.
    pub fn refusal(&self) -> Option<String> {
        self.wire().notices().refusal()
    }

    pub(crate) fn remark(&self, text: &str) {
        self.wire().notices().report(NoticeKind::Remark, text);
    }

    pub(crate) fn report_omission(&self, text: &str) {
        self.wire().notices().report(NoticeKind::Omission, text);
    }

    /// Returns the `INFO` with which the server has greeted this connection.
    pub fn server_info(&self) -> ServerInfo {
        self.wire().server_info()
    }

    /// Returns the `max_payload` of the login, which may be lower than that of the server.
    pub async fn payload_max(&self) -> usize {
        // Servers announce it in a second `INFO`, which follows the `PONG` of the handshake.
        if !self.wire().has_later_info() {
            self.wire().sync().await;
        }
        self.wire().payload_max()
    }

    /// Returns a subject that no other client uses.
    pub fn new_inbox(&self) -> String {
        new_inbox(&self.inbox_prefix)
    }

    /// The certificates that the server has shown, its own first, in DER; none without TLS.
    pub fn server_certificates(&self) -> Vec<CertificateDer<'static>> {
        self.wire().server_certificates()
    }

    /// Time allowed for one request.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// Sends a last request whose caller cannot wait for it, such as a `drop`.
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

    /// Queues one message. It is written as soon as the caller waits for anything.
    ///
    /// # Errors
    /// [`Error::Send`] when subject or size are refused.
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
        let refused = |reason: &str| Error::Send { subject: subject.to_owned(), reason: reason.to_owned() };
        let word = |subject| Word::required(subject).ok_or_else(|| refused("invalid subject"));
        let reply = reply.map(word).transpose()?;
        let block = headers.as_ref().map(HeaderMap::block).unwrap_or_default();
        let payload_max = self.wire().payload_max();
        if block.len() + payload.len() > payload_max {
            return Err(refused(&format!("max payload size exceeded: the limit is {payload_max} bytes")));
        }
        self.wire().publish_shared(word(subject)?, reply.as_slice(), block, payload).await;
        Ok(())
    }

    /// Subscribes, in a queue group if one is given.
    ///
    /// # Errors
    /// [`Error::Subscribe`] when the subject or the name of the group is not valid.
    pub async fn subscribe(&self, subject: &str, queue: Option<&str>) -> Result<Subscriber, Error> {
        self.subscribe_with(subject, queue, Losses::Dropped).await
    }

    /// The same, with another meaning of missing messages.
    pub async fn subscribe_with(
        &self,
        subject: &str,
        queue: Option<&str>,
        losses: Losses,
    ) -> Result<Subscriber, Error> {
        if !subject::subject::is_valid_subject(subject) {
            // The server would only complain, and the subscription would wait for ever.
            let reason = "it is not a valid subject".to_owned();
            return Err(Error::Subscribe { subject: subject.to_owned(), reason });
        }
        let Some(queue) = queue.map_or(Some(Word::EMPTY), |queue| Word::required(queue.as_bytes())) else {
            return Err(Error::Subscribe { subject: subject.to_owned(), reason: "invalid queue name".to_owned() });
        };
        Ok(self.subscriptions.subscribe(subject, queue, losses).await)
    }

    /// Sends a request and waits for its first answer.
    ///
    /// # Errors
    /// [`Error::NoResponders`], [`Error::RequestTimeout`], [`Error::PermissionDenied`], [`Error::ConnectionClosed`] or
    /// [`Error::Send`].
    pub async fn request(&self, subject: &str, headers: Option<HeaderMap>, payload: Bytes) -> Result<Message, Error> {
        let answer = tokio::time::timeout(self.timeout, Box::pin(self.exchange(subject, headers, payload))).await;
        answer.unwrap_or_else(|_| Err(Error::RequestTimeout { subject: subject.to_owned(), timeout: self.timeout }))
    }

    /// Sends a request whose answer may take longer than usual.
    pub async fn request_within(&self, subject: &str, payload: Bytes, timeout: Duration) -> Result<Message, Error> {
        let answer = tokio::time::timeout(timeout, Box::pin(self.exchange(subject, None, payload))).await;
        answer.unwrap_or_else(|_| Err(Error::RequestTimeout { subject: subject.to_owned(), timeout }))
    }

    /// Sends a request whose timeout does not count the time that a slow line needs for it and its response.
    pub(crate) async fn transfer(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<Message, Error> {
        let timeout = self.timeout;
        let sent_bytes = payload.len();
        let answer = self.patiently(timeout, sent_bytes, Box::pin(self.exchange(subject, headers, payload))).await;
        answer.unwrap_or_else(|| Err(Error::RequestTimeout { subject: subject.to_owned(), timeout }))
    }

    /// Sends a request, and waits for its response without a limit on the time.
    pub(crate) async fn exchange(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<Message, Error> {
        let (reply, mut response) = self.subscriptions.expect_response().await;
        self.publish(subject, Some(&reply), headers, payload).await?;
        let notices = self.wire().notices();
        let answer = tokio::select! {
            biased;
            answer = &mut response.message => answer,
            error = self.failure(subject, || notices.shared_inbox_denial()) => return Err(error),
        };
        let answer = answer.map_err(|_| Error::ConnectionLost)?;
        if answer.status == Some(StatusCode::NO_RESPONDERS) {
            return Err(Error::NoResponders { subject: subject.to_owned() });
        }
        self.show_answer(&answer);
        Ok(answer)
    }

    /// Waits until the server has handled everything sent before, and returns how long that took. All of its errors about that
    /// have arrived then.
    ///
    /// # Errors
    /// [`Error::RequestTimeout`] when nothing comes back in time, and as of [`Connection::end_since`].
    pub async fn sync(&self) -> Result<Duration, Error> {
        let start = Instant::now();
        let mark = self.mark();
        let Ok(is_answered) = tokio::time::timeout(self.timeout, self.wire().ping()).await else {
            return Err(Error::RequestTimeout { subject: "PING".to_owned(), timeout: self.timeout });
        };
        // Another connection knows nothing of what was sent over the one before.
        if let Some(error) = self.end_since(mark) {
            return Err(error);
        }
        if !is_answered {
            return Err(Error::ConnectionLost);
        }
        Ok(start.elapsed())
    }

    /// Waits until the server has accepted all subscriptions so far.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`], [`Error::Rejected`], and as of [`Connection::sync`].
    pub async fn confirm_subscriptions(&self) -> Result<(), Error> {
        let expectation = self.wire().notices().expect(Expected::Subscription);
        self.sync().await?;
        expectation.check()
    }

    /// Leaves the denials of a subject to the caller.
    pub fn expect_denial(&self, subject: &str) -> Expectation {
        self.wire().notices().expect(Expected::Subject(subject.to_owned()))
    }

    /// Leaves all errors to the caller after which the connection stays open.
    pub fn expect_rejections(&self) -> Expectation {
        self.wire().notices().expect(Expected::Any)
    }

    /// Waits until the server ends or rejects a subscription, as it may after a reload or on a new connection.
    pub async fn lost_subscription(&self) -> Error {
        let notices = self.wire().notices();
        let expectation = notices.expect(Expected::Subscription);
        notices.wait(|| expectation.take()).await.into_error(false)
    }

    pub fn mark(&self) -> Mark {
        self.wire().notices().mark()
    }

    /// Returns [`Error::ConnectionClosed`] or [`Error::ConnectionLost`] if a connection has ended after the mark.
    pub fn end_since(&self, mark: Mark) -> Option<Error> {
        if self.mark() == mark {
            return None;
        }
        Some(self.wire().notices().closing_since(mark).unwrap_or(Error::ConnectionLost))
    }

    /// Waits for an answer to what was sent to a subject, unless the server denies that or a [`Connection::new_inbox`], or closes the
    /// connection with an error. If the connection only breaks, the answer can still come over the next one.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`], [`Error::ConnectionClosed`].
    pub async fn unless_denied<T>(&self, subject: &str, answer: impl Future<Output = T>) -> Result<T, Error> {
        let failure = async {
            let inboxes = self.wire().notices().expect(Expected::Inbox(Arc::clone(&self.inbox_prefix)));
            self.failure(subject, || inboxes.take()).await
        };
        tokio::select! {
            biased;
            answer = answer => Ok(answer),
            error = failure => Err(error),
        }
    }

    /// Waits for a reason why a request that was just sent will get no answer.
    async fn failure(&self, subject: &str, inbox_denial: impl Fn() -> Option<Rejection>) -> Error {
        let notices = self.wire().notices();
        let mark = notices.mark();
        let of_subject = self.expect_denial(subject);
        let reason = || {
            // First, because the subject may be the inbox itself.
            if let Some(denial) = inbox_denial() {
                return Some(denial.into_error(true));
            }
            of_subject.check().err().or_else(|| notices.closing_since(mark))
        };
        notices.wait(reason).await
    }

    /// Fails with the server's refusal if one names this subject; the refusal is then taken.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`].
    pub fn denied(&self, subject: &str) -> Result<(), Error> {
        self.wire().notices().take_denial(subject).map_or(Ok(()), |denial| Err(denial.into_error(false)))
    }

    /// Takes a sentence about the servers that have not responded to the latest requests for reports. It belongs to their result, so
    /// it is no notice.
    pub fn take_shortfall(&self) -> Option<String> {
        self.shortfall.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    pub(crate) fn note_shortfall(&self, text: String) {
        *self.shortfall.lock().unwrap_or_else(PoisonError::into_inner) = Some(text);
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

impl fmt::Debug for Connection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Connection").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}

fn new_inbox(prefix: &str) -> String {
    format!("{prefix}.{}", Rng::from_system().alphanumeric(INBOX_ID_LEN))
}

/// Returns, of the failures of several servers, the one that the user can do something about.
fn most_telling(failures: Vec<Failure>, settings: &ConnectionSettings, login: LoginKind) -> Error {
    let servers = settings.address.clone().unwrap_or_else(|| settings.context.servers_redacted());
    let responded =
        failures.into_iter().map(|failure| failure.error).filter(|error| !matches!(error, DialError::TimedOut));
    let most_telling = responded.min_by_key(|error| match error.class(login) {
        ConnectFailure::Denied(_) | ConnectFailure::LoginTooLong => 0,
        ConnectFailure::TlsIdentity
        | ConnectFailure::TlsAuthority
        | ConnectFailure::TlsAbsent
        | ConnectFailure::Tls => 1,
        ConnectFailure::Address => 2,
        ConnectFailure::Proxy | ConnectFailure::Unreachable => 3,
    });
    match most_telling {
        Some(source) => Error::Connect { servers, failure: source.class(login), source },
        None => Error::ConnectTimeout { servers, timeout: settings.timeout },
    }
}

#[cfg(test)]
mod tests;
