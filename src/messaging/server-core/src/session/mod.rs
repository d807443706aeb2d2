//! The state of one client connection: what it may say next, and what follows from what it says.
//!
//! Bytes, times and commands come in; messages go straight to the queues of their receivers, and the rare effects that
//! only the shell can bring about come out of [`ClientSession::poll_output`].

mod authenticate;
mod commands;
mod connect;

mod publish;
mod refusals;
mod renewal;
mod subscribe;
mod subscription_table;
mod timers;
mod traced_publish;
mod tracing;
mod translated;

use std::collections::VecDeque;
use std::sync::Arc;

use account::{AccountView, DenyReason, Grant, PasswordCheck, PeerIdentity, Permissions};
use clock::{Moment, Now};
use hashbrown::HashMap;
use monitor_api::Symptom;
use protocol::{ClientOp, ClosedReason, ConnectOptions, Decoded, DecoderLimits, Error, ServerError, decode_client};

use crate::account_state::AccountState;
use crate::batch::{Batch, MessageCount};
use crate::connection::Connection;
use crate::subscription::SubscriptionRef;
use crate::throttle::Throttle;
use crate::view::{Published, ServerView};

use crate::match_cache::MatchCache;
use subscription_table::SubscriptionTable;
use timers::Timers;

pub use authenticate::asks_for_websocket;
pub use commands::{closed_reason_of, expiry_error};
pub use connect::{CookieCredentials, Greeting};
pub use publish::is_reserved_subject;
pub use subscribe::is_reserved_queue;
pub use translated::Admission;

/// What only the shell can do for a session.
#[derive(Debug)]
pub enum SessionOutput {
    /// Run this off the network threads, then call [`ClientSession::handle_password_checked`] with its decision.
    CheckPassword(PasswordCheck),
    /// Fetch the account or the keys, or send the callout, then call [`ClientSession::handle_password_checked`] with the decision.
    FinishLogin(Box<account::Decision>),
    /// Begin TLS as the client, on a connection that this server has opened.
    StartTls,
    /// The client is known now.
    Authenticated,
    /// The client could not be authenticated, for these reasons.
    AuthenticationFailed(ClosedReason, DenyReason),
    /// Write what is queued, then close the connection.
    Close(ClosedReason),
    Log(LogLine),
}

/// A line for the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogLine {
    /// Something an operator should see.
    Error(String),
    /// What works, but may not be intended.
    Warning(String),
    /// What happens in normal operation.
    Info(String),
    /// What helps in finding faults.
    Debug(String),
}

/// Where a connection is in its life.
///
/// | From | Event | To |
/// |---|---|---|
/// | `AwaitingConnect` | CONNECT is accepted, or another operation logs in as the `no_auth_user` | `Active` |
/// | `AwaitingConnect` | CONNECT needs a password check, an account lookup, OIDC keys or a callout | `CheckingPassword` |
/// | `Active` | a further CONNECT needs one of them, or a reload needs a password check | `CheckingPassword` |
/// | `CheckingPassword` | the decision admits the client | `Active` |
/// | `CheckingPassword` | the decision on a CONNECT needs another check | `CheckingPassword` |
/// | any | the client is denied, or the connection ends for another reason | `Closed` |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// CONNECT has not come. Without authentication, other operations are taken too.
    AwaitingConnect,
    /// A password is being checked; nothing is read meanwhile.
    CheckingPassword,
    /// Authenticated.
    Active,
    /// Nothing is taken any more.
    Closed,
}

/// What one read brought.
#[derive(Debug, Clone, Copy, Default)]
struct ReadCounters {
    messages: u64,
    bytes: u64,
    interest_changed: bool,
}

/// What represents a subscription in an exporting account.
type Shadow = (Arc<AccountState>, SubscriptionRef);

/// The session of a client.
#[derive(Debug)]
pub struct ClientSession {
    published: Arc<Published>,
    view: Arc<ServerView>,
    view_generation: u64,
    connection: Arc<Connection>,
    identity: Identity,
    options: ConnectOptions,
    limits: DecoderLimits,
    phase: Phase,
    traced: bool,
    /// Messages are traced or throttled. Other clients pay one branch for both.
    inspects_messages: bool,
    /// While it waits, the shell reads nothing. After the wait, it passes no bytes to [`Self::handle_bytes`], to continue.
    pub throttle: Throttle,
    /// The client speaks another protocol, see `translated.rs`.
    is_translated: bool,
    rest: Vec<u8>,
    read: ReadCounters,
    subscriptions: SubscriptionTable,
    shadows: HashMap<Box<[u8]>, Vec<Shadow>>,
    cache: Option<Box<MatchCache>>,
    timers: Timers,
    outputs: VecDeque<SessionOutput>,
}

/// Whom the session acts for.
#[derive(Debug, Default)]
struct Identity {
    account: Option<Arc<AccountState>>,
    grant: Option<Box<Grant>>,
    /// `None` until the client is known, where anyone may do anything before CONNECT.
    permissions: Option<Arc<Permissions>>,
    has_account_place: bool,
    /// The account's subject mappings, if it has any.
    mappings: Option<Arc<AccountView>>,
    /// Whether the account says where messages with a sampled `traceparent` are traced to.
    has_trace_destination: bool,
    first_pong_sent: bool,
    nonce: String,
    /// What the client has shown, for a new configuration.
    secrets: Option<Box<Secrets>>,
    /// The password is checked because of a new configuration.
    is_judged_anew: bool,
    certificate: Option<Box<PeerIdentity>>,
    /// What the cookies of a WebSocket upgrade contained, until CONNECT.
    cookies: Option<Box<CookieCredentials>>,
    /// The trusted proxy that has signed the connection.
    proxy_key: Option<Box<str>>,
}

/// The password and the token of a client.
#[derive(Default)]
struct Secrets {
    password: String,
    token: String,
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Secrets([redacted])")
    }
}

impl ClientSession {
    /// A session for a connection that has just been accepted. `nonce` is what nkey users sign.
    pub fn new(published: Arc<Published>, connection: Arc<Connection>, nonce: String, now: Now) -> Self {
        let view_generation = published.generation();
        let view = published.view();
        let auth_required = view.authenticator.of_type(connection.connection_type).is_required();
        let auth_timeout = view.settings.auth_timeout_of(connection.connection_type);
        let timers = Timers::new(auth_required.then_some(auth_timeout), now.mono);
        let limits = DecoderLimits {
            control_line_max: view.settings.control_line_max,
            payload_max: view.settings.payload_max,
            headers: false,
        };
        let account = (!auth_required).then(|| Arc::clone(&view.global_account));
        let mut session = Self {
            published,
            view_generation,
            connection,
            identity: Identity { account, nonce, ..Identity::default() },
            options: ConnectOptions::default(),
            limits,
            phase: Phase::AwaitingConnect,
            traced: false,
            inspects_messages: false,
            throttle: Throttle::default(),
            is_translated: false,
            rest: Vec::new(),
            read: ReadCounters::default(),
            subscriptions: SubscriptionTable::default(),
            shadows: HashMap::new(),
            cache: None,
            timers,
            outputs: VecDeque::new(),
            view,
        };
        session.find_mappings();
        session.find_traced();
        session
    }

    /// Whether the session takes bytes now; while a password is checked, the shell leaves them in the socket.
    pub fn takes_bytes(&self) -> bool {
        matches!(self.phase, Phase::AwaitingConnect | Phase::Active)
    }

    /// The next effect, in the order they must happen.
    pub fn poll_output(&mut self) -> Option<SessionOutput> {
        let output = self.outputs.pop_front();
        if output.is_some() && self.outputs.is_empty() {
            // They are rare, so an idle connection keeps no room for them.
            self.outputs = VecDeque::new();
        }
        output
    }

    /// The shared part of the connection.
    pub fn connection(&self) -> &Arc<Connection> {
        &self.connection
    }

    /// Whether the client has no account yet.
    pub fn has_to_log_in(&self) -> bool {
        self.identity.account.is_none()
    }

    /// Received bytes that wait for the rest of their operation.
    pub fn bytes_kept(&self) -> usize {
        self.rest.len()
    }

    /// The size of the operation that those bytes begin; 0 if it is not known.
    pub fn bytes_announced(&self) -> usize {
        match decode_client(&self.rest, &self.limits) {
            Ok(Decoded::Partial { needed }) => needed,
            Ok(Decoded::Op(..)) | Err(_) => 0,
        }
    }

    /// Notes that bytes have come, and takes over a new state of the server before they are handled.
    #[inline]
    pub fn begin_input(&mut self, batch: &mut Batch) {
        // A client that always has bytes never waits for its timer.
        if self.published.generation() != self.view_generation || self.timers.has_expired(batch.now.mono) {
            self.refresh_view(batch);
        }
        self.timers.record_input(batch.now.mono);
    }

    /// Takes what was read.
    pub fn handle_bytes(&mut self, batch: &mut Batch, input: &[u8]) {
        self.begin_input(batch);
        let mut input = input;
        if !self.rest.is_empty() {
            input = self.finish_rest(batch, input);
        }
        let taken = self.decode(batch, input);
        if self.phase != Phase::Closed {
            self.rest.extend_from_slice(input.get(taken..).unwrap_or_default());
        }
        self.publish_counters(batch);
    }

    /// Completes the operation whose start was kept, with as few bytes as it takes; returns what is left of `input`.
    fn finish_rest<'a>(&mut self, batch: &mut Batch, input: &'a [u8]) -> &'a [u8] {
        let mut rest = std::mem::take(&mut self.rest);
        let mut left = input;
        while !rest.is_empty() && self.takes_bytes() {
            match decode_client(&rest, &self.limits) {
                Ok(Decoded::Op(..)) => {
                    let taken = self.decode(batch, &rest);
                    rest.drain(..taken);
                    // What follows a complete operation stands in the input, unless the session stopped taking bytes.
                    if !rest.is_empty() && taken == 0 {
                        break;
                    }
                }
                Ok(Decoded::Partial { needed }) => {
                    if left.is_empty() {
                        break;
                    }
                    let wanted = if needed > rest.len() { needed - rest.len() } else { line_length(left) };
                    let (now, later) = left.split_at(wanted.min(left.len()));
                    rest.reserve_exact(wanted);
                    rest.extend_from_slice(now);
                    left = later;
                }
                Err(error) => {
                    if matches!(error, Error::PayloadTooLarge { .. }) {
                        rest.extend_from_slice(left);
                        self.trace_too_large(batch, &rest);
                    }
                    self.handle_decode_error(batch, &error);
                    return &[];
                }
            }
        }
        self.rest = rest;
        if self.rest.is_empty() {
            self.rest = Vec::new();
        } else if !left.is_empty() {
            self.rest.extend_from_slice(left);
            return &[];
        }
        left
    }

    /// Carries out the operations at the front of `input`; returns how many bytes they took.
    fn decode(&mut self, batch: &mut Batch, input: &[u8]) -> usize {
        let mut taken = 0;
        while self.takes_bytes() {
            let next = &input[taken..];
            if self.phase == Phase::AwaitingConnect && self.refuses_before_connect(batch, next) {
                return input.len();
            }
            match decode_client(next, &self.limits) {
                Ok(Decoded::Op(ClientOp::Publish(publish), length)) => {
                    if self.inspects_messages {
                        if !self.throttle.admits(publish.size(), batch.now.mono) {
                            break;
                        }
                        if self.traced {
                            self.trace_publish(&publish);
                        }
                    }
                    taken += length;
                    self.handle_publish(batch, &publish, input, taken);
                }
                Ok(Decoded::Op(op, length)) => {
                    taken += length;
                    self.finish_run(batch, input);
                    if self.traced {
                        self.trace_op(&op);
                    }
                    self.handle_op(batch, op);
                }
                Ok(Decoded::Partial { .. }) => break,
                Err(error) => {
                    self.finish_run(batch, input);
                    if matches!(error, Error::PayloadTooLarge { .. }) {
                        self.trace_too_large(batch, next);
                    }
                    self.handle_decode_error(batch, &error);
                    return input.len();
                }
            }
        }
        self.finish_run(batch, input);
        taken
    }

    fn handle_op(&mut self, batch: &mut Batch, op: ClientOp<'_>) {
        match op {
            // Publishing is taken care of where the bytes are at hand.
            ClientOp::Publish(_) | ClientOp::Ok => {}
            ClientOp::Subscribe { subject, queue, sid } => self.handle_subscribe(batch, subject, queue, sid),
            ClientOp::Unsubscribe { sid, max } => self.handle_unsubscribe(batch, sid, max),
            ClientOp::Ping => self.handle_ping(batch),
            ClientOp::Pong => self.handle_pong(batch),
            ClientOp::Connect(json) => self.handle_connect(batch, json),
            ClientOp::Info(json) => self.handle_info(batch, json),
            ClientOp::Err(text) => {
                let text = String::from_utf8_lossy(text).into_owned();
                self.log(LogLine::Error(format!("Client Error {text}")));
                self.close(ClosedReason::ClientClosed);
            }
        }
    }

    /// An INFO from a client means nothing, but it must be JSON.
    fn handle_info(&mut self, batch: &mut Batch, json: &[u8]) {
        if serde_json::from_slice::<serde_json::Map<String, serde_json::Value>>(json).is_err() {
            self.fail(batch, None, ClosedReason::ProtocolViolation);
        }
    }

    fn handle_decode_error(&mut self, batch: &mut Batch, error: &Error) {
        // The first line of a client that has to log in is CONNECT, and the token of a user with many groups exceeds the default.
        if let Error::ControlLineTooLong { limit, .. } = error
            && self.has_to_log_in()
            && self.view.authenticator.takes_oidc_tokens()
        {
            let remedy =
                format!("CONNECT with this token needs more than {limit} bytes; raise max_control_line on the server");
            self.log(LogLine::Error(format!("{error}: {remedy}")));
            self.write_error_text(batch, &format!("{}: {remedy}", ServerError::MaximumControlLineExceeded));
            return self.close(error.closed_reason());
        }
        self.log(LogLine::Error(error.to_string()));
        if matches!(error, Error::PayloadTooLarge { .. }) {
            self.connection.record_end(Symptom::MaxPayload, batch.now.mono, || error.to_string());
        }
        self.fail(batch, error.told_to_client(), error.closed_reason());
    }

    /// Tells the client what is wrong, if anything is to be told, and closes.
    fn fail(&mut self, batch: &mut Batch, told: Option<ServerError>, reason: ClosedReason) {
        if let Some(error) = told {
            self.write_error(batch, &error);
        }
        self.close(reason);
    }

    /// Ends the connection and tells the log what the client is told.
    fn refuse(&mut self, batch: &mut Batch, error: ServerError, reason: ClosedReason) {
        // Whoever says nothing is none of the operator's business.
        let is_silent = error == ServerError::AuthenticationTimeout;
        let line = error.to_string();
        self.log(if is_silent { LogLine::Debug(line) } else { LogLine::Error(line) });
        self.fail(batch, Some(error), reason);
    }

    /// Asks the shell to close the connection, unless that has happened.
    pub fn close(&mut self, reason: ClosedReason) {
        if self.phase != Phase::Closed {
            self.phase = Phase::Closed;
            self.rest = Vec::new();
            self.outputs.push_back(SessionOutput::Close(reason));
        }
    }

    /// Asks the shell to log a line with the name of the client.
    pub fn log(&mut self, line: LogLine) {
        self.outputs.push_back(SessionOutput::Log(line));
    }

    /// Sends an error after which the connection stays open.
    fn send_error(&mut self, batch: &mut Batch, error: &ServerError) {
        self.record_error(batch, error);
        self.write_error(batch, error);
    }

    fn write_error(&mut self, batch: &mut Batch, error: &ServerError) {
        self.write_error_text(batch, &error.to_string());
    }

    fn write_error_text(&mut self, batch: &mut Batch, text: &str) {
        if self.is_translated {
            return;
        }
        let mut line = Vec::new();
        protocol::write_error(&mut line, text);
        self.trace_sent("-ERR", text);
        batch.append_protocol(&self.connection, &line);
    }

    fn send_ok(&mut self, batch: &mut Batch) {
        self.trace_sent("OK", "");
        batch.append_protocol(&self.connection, b"+OK\r\n");
    }

    /// Adds what this read brought to the counters that others look at.
    pub fn publish_counters(&mut self, batch: &mut Batch) {
        let read = std::mem::take(&mut self.read);

        if read.messages > 0 || read.interest_changed {
            self.connection.record_activity(batch.now.wall);
        }
        if read.messages > 0
            && let Some(cache) = &mut self.cache
        {
            cache.record_read(batch.now.mono);
        }
        let account = self.identity.account.as_ref().map(|account| &account.counters);
        batch.count_read(
            MessageCount { messages: read.messages, bytes: read.bytes },
            &self.connection,
            &self.published.counters,
            account,
        );
    }

    /// Ends the session: subscriptions go, the account's place is given back. The shell calls this once.
    ///
    /// Returns the subscriptions that there were, for monitoring.
    pub fn handle_closed(&mut self, batch: &mut Batch) -> Vec<SubscriptionRef> {
        self.phase = Phase::Closed;
        self.cache = None;
        let subscriptions = self.remove_all_subscriptions(batch);
        self.throttle = Throttle::default();
        if std::mem::take(&mut self.identity.has_account_place)
            && let Some(account) = &self.identity.account
        {
            account.release_connection();
        }
        subscriptions
    }

    /// When the session wants [`ClientSession::handle_deadline`], and why.
    pub fn next_deadline(&self) -> Option<(Moment, &'static str)> {
        if self.phase == Phase::Closed {
            return None;
        }
        let next = self.timers.next();
        match self.cache.as_ref().and_then(|cache| cache.deadline()) {
            Some(at) if at < next.0 => Some((at, "flows")),
            Some(_) | None => Some(next),
        }
    }
}

/// Bytes up to and with the next line end, or all of them.
fn line_length(bytes: &[u8]) -> usize {
    memchr::memchr(b'\n', bytes).map_or(bytes.len(), |at| at + 1)
}
