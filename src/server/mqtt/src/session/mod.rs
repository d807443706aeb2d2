//! The connection of one MQTT client: its bytes, its login and its end.

mod attached;
mod connect;
mod publish;
mod releases;
mod shared;
mod subscribe;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{Decision, PeerIdentity};
use clock::{Moment, Now};
use monitor_api::{Symptom, without_quoted};
use protocol::ClosedReason;
use server_core::{Batch, ClientSession, Connection, LogLine, SessionOutput, SubscriptionRef, Throttle, wire_trace};

use crate::account_sessions::AccountSessions;
use crate::codec::{self, Packet, Reason, Version, encode};
use crate::login_turns::{Admission, Turn};
use crate::service::Mqtt;
use crate::stored::Failure;
use attached::{Attached, Taken, Task};
pub(crate) use connect::is_valid_client_id;
use connect::{Hello, announced_size};
use publish::Workspace;

/// Bytes of a PUBLISH of MQTT 3.1.1 besides its payload, at most: the fixed header, a topic and a packet ID.
const PUBLISH_HEAD_BYTES_MAX: usize = 5 + 2 + u16::MAX as usize + 2;

/// Why the server closes a connection.
#[derive(Debug)]
struct Refusal {
    reason: Reason,
    closed: ClosedReason,
    /// For the log, and for clients with MQTT 5 unless it is about JetStream.
    text: String,
}

impl Refusal {
    fn new(reason: Reason, text: impl Into<String>) -> Self {
        let closed = if reason == Reason::PacketTooLarge {
            ClosedReason::MaxPayloadExceeded
        } else {
            ClosedReason::ProtocolViolation
        };
        Self { reason, closed, text: text.into() }
    }
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self::new(Reason::ServerUnavailable, failure.to_string())
    }
}

impl From<codec::Error> for Refusal {
    fn from(error: codec::Error) -> Self {
        let reason = match error {
            codec::Error::Malformed(_) => Reason::MalformedPacket,
            codec::Error::Protocol(_) => Reason::ProtocolError,
            codec::Error::TooLarge { .. } => Reason::PacketTooLarge,
            codec::Error::Version(_) | codec::Error::OldVersion => Reason::UnsupportedVersion,
        };
        Self::new(reason, error.to_string())
    }
}

/// The state of a connection.
///
/// | From | Event | To |
/// |---|---|---|
/// | `AwaitingConnect` | a valid CONNECT | `LoggingIn` |
/// | `LoggingIn` | the login succeeds, and has its [`Turn`] | `Attached` |
/// | any | the connection ends | `Closed` |
#[derive(Debug)]
enum Phase {
    AwaitingConnect,
    LoggingIn(Box<Hello>),
    Attached(Box<Attached>),
    Closed,
}

/// The session of an MQTT client. The shell drives it like a [`ClientSession`].
#[derive(Debug)]
pub struct MqttSession {
    client: ClientSession,
    service: Arc<Mqtt>,
    phase: Phase,
    /// Known from the start of CONNECT on.
    version: Option<Version>,
    /// The client's Maximum Packet Size.
    packet_bytes_max: usize,
    /// Received bytes that have not been handled.
    rest: Vec<u8>,
    /// No deadline is earlier. It only moves back when it has come, so that few reads set the timer.
    check_at: Option<Moment>,
    refusal: Option<Box<Refusal>>,
    /// From the check of the credentials until CONNACK.
    turn: Option<Box<Turn>>,
}

impl MqttSession {
    /// A session for a connection that has just been accepted.
    pub fn new(service: Arc<Mqtt>, connection: Arc<Connection>, now: Now) -> Self {
        let client = ClientSession::translated(Arc::clone(&service.server.published), connection, now);
        Self {
            client,
            service,
            phase: Phase::AwaitingConnect,
            version: None,
            packet_bytes_max: usize::MAX,
            rest: Vec::new(),
            check_at: None,
            refusal: None,
            turn: None,
        }
    }

    /// Whether the session takes bytes now; while it waits for JetStream or a login, they stay in the socket.
    #[inline]
    pub fn takes_bytes(&self) -> bool {
        // A login that waits for its turn is read, to notice that its client has given up. It would otherwise take the client ID from
        // the client's next connection.
        let awaits_turn = || self.turn.is_some() && matches!(self.phase, Phase::LoggingIn(_)) && self.rest.is_empty();
        self.takes_packets() || (awaits_turn() && self.client.takes_bytes())
    }

    #[inline]
    fn takes_packets(&self) -> bool {
        self.client.takes_bytes()
            && match &self.phase {
                Phase::AwaitingConnect => true,
                Phase::Attached(attached) => attached.takes_packets(),
                Phase::LoggingIn(_) | Phase::Closed => false,
            }
    }

    /// Takes the end of the input. Returns whether the session first has to finish its releases; the shell then reads the end again.
    pub fn delay_end(&mut self) -> bool {
        match &mut self.phase {
            Phase::Attached(attached) => attached.delay_end(),
            Phase::AwaitingConnect | Phase::LoggingIn(_) | Phase::Closed => false,
        }
    }

    /// The shell treats it like [`ClientSession::throttle`].
    #[inline]
    pub fn throttle(&self) -> &Throttle {
        &self.client.throttle
    }

    /// Whether another connection has taken over the client ID, and this one only publishes what has waited for its rate. The
    /// shell then ends its own direction of the socket, and closes when nothing more arrives.
    pub fn is_backlog(&self) -> bool {
        matches!(&self.phase, Phase::Attached(attached) if attached.is_backlog())
    }

    pub fn end_rate_wait(&mut self, now: Moment) -> bool {
        self.client.throttle.end_wait(now)
    }

    /// Whether the client has no account yet.
    pub fn has_to_log_in(&self) -> bool {
        self.client.has_to_log_in()
    }

    /// Received bytes that have not been handled.
    pub fn bytes_kept(&self) -> usize {
        self.rest.len()
    }

    /// The size of the packet that those bytes begin; 0 if it is not known.
    pub fn bytes_announced(&self) -> usize {
        // A session that takes no packets has not checked the length yet.
        let length = codec::announced_length(&self.rest).filter(|length| *length > self.rest.len());
        length.map_or(0, |length| length.min(self.client.payload_max().saturating_add(PUBLISH_HEAD_BYTES_MAX)))
    }

    /// Whether the client was sent a reason code because of one of its packets, which others may have followed.
    pub fn may_be_sending(&self) -> bool {
        let of_packets = [ClosedReason::ProtocolViolation, ClosedReason::MaxPayloadExceeded];
        self.version == Some(Version::V5)
            && self.refusal.as_ref().is_some_and(|refusal| of_packets.contains(&refusal.closed))
    }

    /// The next effect, in the order they must happen.
    pub fn poll_output(&mut self) -> Option<SessionOutput> {
        self.client.poll_output()
    }

    /// When the session wants [`MqttSession::handle_deadline`].
    pub fn next_deadline(&self) -> Option<Moment> {
        self.client.next_deadline().map(|(at, _)| at).into_iter().chain(self.check_at).min()
    }

    /// Notes whom the client's verified certificate names; before CONNECT.
    pub fn set_certificate(&mut self, certificate: PeerIdentity) {
        self.client.set_certificate(certificate);
    }

    /// The connection is ready: from now on, CONNECT has to come in time.
    pub fn handle_opened(&mut self, now: Moment) {
        self.client.handle_opened(now);
    }

    /// Takes what was read.
    pub fn handle_bytes(&mut self, batch: &mut Batch, input: &[u8]) {
        self.client.begin_input(batch);
        if let Phase::Attached(attached) = &mut self.phase {
            attached.record_input(batch.now.mono);
        }
        let taken = if self.rest.is_empty() { self.decode(batch, input) } else { 0 };
        self.rest.extend_from_slice(&input[taken..]);
        self.advance(batch);
    }

    /// Handles the responses of JetStream, and the commands in the connection's mailbox.
    pub fn handle_mail(&mut self, batch: &mut Batch) {
        self.client.handle_mail(batch);
        if let Phase::Attached(attached) = &mut self.phase {
            let result = attached.handle_mail(batch, &mut self.client);
            self.check(batch, result);
        }
        self.advance(batch);
    }

    /// Does what is due.
    pub fn handle_deadline(&mut self, batch: &mut Batch) {
        self.check_at = None;
        self.client.handle_deadline(batch);
        if let Phase::Attached(attached) = &mut self.phase {
            // A client that is not read is not silent.
            if self.client.connection().is_paused() {
                attached.record_input(batch.now.mono);
            }
            let result = attached.handle_deadline(batch, &mut self.client);
            self.check(batch, result);
        }
        self.advance(batch);
    }

    /// Continues with the decision of a password check, an account resolver or an auth callout.
    pub fn handle_password_checked(&mut self, batch: &mut Batch, decision: Decision) {
        if matches!(decision, Decision::Denied(reason) if reason.is_unchecked()) {
            let text = "the token cannot be checked yet".to_owned();
            let closed = ClosedReason::AuthenticationFailure;
            self.refusal = Some(Box::new(Refusal { reason: Reason::ServerBusy, closed, text }));
        }
        self.client.handle_password_checked(batch, decision);
        self.advance(batch);
    }

    /// Tells the client the reason if its protocol can, and leaves the will and the stored session to the account. The
    /// shell calls this once. Returns the subscriptions that there were, for monitoring.
    pub fn handle_closed(&mut self, batch: &mut Batch, closed: ClosedReason) -> Vec<SubscriptionRef> {
        let mut is_connected = false;
        let was_refused = self.is_backlog();
        let subscriptions = self.client.handle_closed(batch);
        if let Phase::Attached(attached) = std::mem::replace(&mut self.phase, Phase::Closed) {
            is_connected = attached.is_connected();
            attached.detach(batch, &mut self.client, closed);
        }
        self.rest = Vec::new();
        self.turn = None;
        let (reason, text) = match self.refusal.as_deref() {
            Some(Refusal { reason: Reason::ServerUnavailable, .. }) => (Some(Reason::ServerUnavailable), String::new()),
            Some(refusal) => (Some(refusal.reason), refusal.text.clone()),
            None => (reason_for(closed), closed.to_string()),
        };
        if let Some(reason) = reason.filter(|_| !was_refused) {
            self.send_refusal(batch, is_connected, reason, &text);
        }
        subscriptions
    }

    /// Counts an end whose cause says more than its [`ClosedReason`]. The shell calls this before it counts that.
    pub fn record_end(&self, now: Moment) {
        let Some(refusal) = &self.refusal else { return };
        let symptom = if refusal.reason == Reason::ServerUnavailable {
            Symptom::MqttNotStored
        } else if refusal.reason == Reason::KeepAliveTimeout {
            Symptom::StaleConnection
        } else if refusal.closed == ClosedReason::ProtocolViolation && self.version.is_some() {
            Symptom::ProtocolViolation
        } else {
            return;
        };
        self.client.connection().record_end(symptom, now, || without_quoted(&refusal.text));
    }

    /// Continues as far as possible with what has waited: the login, requests, received packets.
    fn advance(&mut self, batch: &mut Batch) {
        while !self.client.is_closed() {
            if matches!(self.phase, Phase::LoggingIn(_))
                && let Some(account) = self.client.account().map(|state| self.service.server.account(state))
                && self.has_turn(&account, batch.now.mono)
                && let Phase::LoggingIn(hello) = std::mem::replace(&mut self.phase, Phase::Closed)
            {
                if !account.has_had_client.swap(true, Ordering::Relaxed) {
                    let replicas = account.server.stream_replicas();
                    let name = account.state.name.as_str();
                    let text = format!("Creating MQTT streams/consumers with replicas {replicas} for account {name:?}");
                    self.client.log(LogLine::Info(text));
                }
                self.phase = Phase::Attached(Box::new(Attached::new(batch, &self.client, account, *hello)));
            }
            if let Phase::Attached(attached) = &mut self.phase {
                let result = attached.advance(batch, &mut self.client);
                self.check_at = self.check_at.into_iter().chain(attached.next_deadline()).min();
                // A client that is flapping only pauses.
                let is_over = |_: &mut _| attached.is_connected() || matches!(attached.task, Task::Flapping(_));
                if let Some(turn) = self.turn.take_if(is_over) {
                    turn.finish(batch.now.mono);
                }
                self.check(batch, result);
            }
            if self.rest.is_empty() || !self.takes_packets() {
                break;
            }
            let rest = std::mem::take(&mut self.rest);
            match self.decode(batch, &rest) {
                0 => {
                    self.rest = rest;
                    // A packet that has to wait changes what the session waits for.
                    if self.takes_packets() {
                        break;
                    }
                }
                taken => self.rest = rest[taken..].to_vec(),
            }
        }
    }

    fn has_turn(&mut self, account: &AccountSessions, now: Moment) -> bool {
        let (Phase::LoggingIn(hello), connection) = (&self.phase, self.client.connection()) else { return false };
        let new_turn = || Box::new(Turn::new(&account.login_turns, connection.id, &hello.client_id));
        let admission = self.turn.get_or_insert_with(new_turn).ask(Arc::downgrade(connection), now);
        if admission == Admission::Superseded {
            self.client.close(ClosedReason::DuplicateClientId);
        }
        admission == Admission::Begins
    }

    /// Handles the packets at the front of `input`; returns how many bytes they took.
    fn decode(&mut self, batch: &mut Batch, input: &[u8]) -> usize {
        let mut workspace = Workspace::new(batch);
        let mut taken = 0;
        while self.takes_packets() {
            match self.decode_one(batch, &mut workspace, &input[taken..]) {
                Ok(0) => break,
                Ok(length) => taken += length,
                Err(refusal) => {
                    workspace.deliver(batch, &mut self.client);
                    self.check(batch, Err(refusal));
                }
            }
        }
        workspace.finish(batch, &mut self.client);
        taken
    }

    /// Returns the length of the packet; 0 if it is incomplete or has to wait.
    #[inline]
    fn decode_one(&mut self, batch: &mut Batch, workspace: &mut Workspace, input: &[u8]) -> Result<usize, Refusal> {
        let payload_max = self.client.payload_max();
        if let Phase::Attached(attached) = &mut self.phase {
            let length_max = match attached.version() {
                Version::V3 => payload_max.saturating_add(PUBLISH_HEAD_BYTES_MAX),
                Version::V5 => announced_size(payload_max),
            };
            let Some((packet, length)) = codec::decode(input, self.version, length_max)? else { return Ok(0) };
            if length > length_max {
                return Err(codec::Error::TooLarge { length, max: length_max }.into());
            }
            let taken = attached.handle_packet(batch, &mut self.client, workspace, packet)?;
            return Ok(if taken == Taken::Yes { length } else { 0 });
        }
        self.version = codec::version_of(input);
        let Some((Packet::Connect(connect), length)) = codec::decode(input, None, payload_max)? else { return Ok(0) };
        let hello = Hello::new(batch, &connect, &self.service.server.options().mqtt)?;
        self.packet_bytes_max = hello.limits.packet_bytes_max;
        let connection = self.client.connection();
        connection.update_details(|details| details.mqtt_client.clone_from(&hello.client_id));
        trace(connection, "<<-", "CONNECT", || {
            format!("clientID={} keepAlive={}s", hello.client_id, connect.keep_alive)
        });
        self.phase = Phase::LoggingIn(Box::new(hello));
        let user = String::from_utf8_lossy(connect.user.unwrap_or_default());
        self.client.log_in(batch, &user, &String::from_utf8_lossy(connect.password));
        Ok(length)
    }

    fn check(&mut self, batch: &mut Batch, result: Result<(), Refusal>) {
        let Some(refusal) = result.err().filter(|_| !self.client.is_closed()) else { return };
        let line = if refusal.closed == ClosedReason::ReadError { LogLine::Debug } else { LogLine::Error };
        self.client.log(line(refusal.text.clone()));
        // A slowed device reconnects because its PINGREQ waits behind its messages. Those must not be lost.
        if let Phase::Attached(attached) = &mut self.phase
            && refusal.reason == Reason::SessionTakenOver
            && self.client.throttle.keep_backlog(batch.now.mono)
        {
            attached.keep_only_backlog(batch, &mut self.client);
            return self.send_refusal(batch, true, refusal.reason, &refusal.text);
        }
        self.client.close(refusal.closed);
        self.refusal = Some(Box::new(refusal));
    }

    fn send_refusal(&self, batch: &mut Batch, is_connected: bool, reason: Reason, text: &str) {
        let packet = |text| encode::refuse(self.version.unwrap_or(Version::V3), is_connected, reason, text);
        let packet =
            Some(packet(text)).filter(|full| full.len() <= self.packet_bytes_max).unwrap_or_else(|| packet(""));
        if !packet.is_empty() {
            batch.append_protocol(self.client.connection(), &packet);
        }
    }
}

/// What a client receives when something other than its packets ends the connection.
fn reason_for(closed: ClosedReason) -> Option<Reason> {
    use ClosedReason as Closed;
    let reasons: [(&[Closed], Reason); 5] = [
        (
            &[
                Closed::AuthenticationFailure,
                Closed::AuthenticationExpired,
                Closed::Revocation,
                Closed::MissingAccount,
                Closed::ProxyRequired,
                Closed::ProxyNotTrusted,
            ],
            Reason::NotAuthorized,
        ),
        (
            &[Closed::MaxConnectionsExceeded, Closed::MaxAccountConnectionsExceeded, Closed::MaxSubscriptionsExceeded],
            Reason::QuotaExceeded,
        ),
        (&[Closed::ServerShutdown], Reason::ServerShuttingDown),
        (&[Closed::Kicked], Reason::AdministrativeAction),
        (&[Closed::DuplicateClientId], Reason::SessionTakenOver),
    ];
    reasons.into_iter().find(|(causes, _)| causes.contains(&closed)).map(|(_, reason)| reason)
}

/// Logs a packet of a traced connection.
#[inline]
fn trace(connection: &Connection, arrow: &str, name: &str, arguments: impl FnOnce() -> String) {
    if connection.traced.load(Ordering::Relaxed) {
        connection.log_trace(&wire_trace::operation(arrow, name, arguments().escape_debug().to_string().as_bytes()));
    }
}
