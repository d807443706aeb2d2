//! What other threads may see and do of a connection.

use std::collections::VecDeque;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use account::{ConnectionType, Permissions, ReplyPermits};
use arc_swap::ArcSwapOption;
use clock::Timestamp;
use parking_lot::Mutex;
use protocol::ClosedReason;

use crate::account_state::AccountState;
use crate::outbound::Outbound;
use crate::translator::Translator;
use crate::view::ServerView;

/// The number of a connection, unique in the life of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(pub u64);

impl fmt::Display for ConnectionId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

/// Who is at the other end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionKind {
    Client,
    /// This server, in the system account.
    System,
    /// This server, for an account.
    Account,
    /// A server of this cluster.
    Route,
    /// A server of another cluster.
    Gateway,
    /// A leafnode or a hub.
    Leafnode,
    /// Not known before its WebSocket upgrade, after which another connection takes its place.
    Upgrading,
}

impl ConnectionKind {
    /// Its name in reports, events and the log.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Client => "Client",
            Self::System => "System",
            Self::Account => "Account",
            Self::Route => "Router",
            Self::Gateway => "Gateway",
            Self::Leafnode => "Leafnode",
            Self::Upgrading => "WebSocket",
        }
    }

    /// As [`crate::PeerKind::index`], if it is another server.
    pub const fn peer_index(self) -> Option<usize> {
        match self {
            Self::Route => Some(0),
            Self::Gateway => Some(1),
            Self::Leafnode => Some(2),
            Self::Client | Self::System | Self::Account | Self::Upgrading => None,
        }
    }
}

/// Counters of a connection, written by its owner except where noted.
#[derive(Debug, Default)]
pub struct ConnectionCounters {
    pub in_messages: AtomicU64,
    /// Bytes of their headers and payloads.
    pub in_bytes: AtomicU64,
    /// How often bytes of another server have arrived.
    pub reads: AtomicU64,
    pub subscriptions: AtomicU64,
    /// How often its publishing was made to wait for a slow receiver.
    pub stalls: AtomicU64,
    /// How long it has waited for the rates of its user and account, in nanoseconds.
    pub rate_wait: AtomicU64,
    /// Whether it waits for one of them now.
    pub is_rate_limited: AtomicBool,
    /// How long it has waited for room in streams and links, in nanoseconds.
    pub room_wait: AtomicU64,
    /// Whether it waits for that now.
    pub is_waiting_for_room: AtomicBool,
    /// Whether it has published to an inbox, as a service does.
    pub has_responded: AtomicBool,
    /// Wall time of the last message in or out or change of interest, in nanoseconds; deliveries are noted by any thread.
    pub last_activity: AtomicU64,
    /// The last measured round trip, in nanoseconds; 0 for none yet.
    pub rtt: AtomicU64,
    /// Of another server: the generation of the last view whose accounts have been announced to it.
    pub announced_view: AtomicU64,
}

/// What the owner of a connection is asked to do by others.
#[derive(Debug, Clone)]
pub enum ConnectionCommand {
    Close(ClosedReason),
    /// Tell the client why, then close it.
    Refuse(protocol::ServerError, ClosedReason),
    /// Send this INFO, without telling why.
    SendInfo,
    /// Send INFO with the lame duck mark.
    LameDuck,
    /// The options or accounts changed: check users, permissions and limits again.
    Reauthorize,
    /// Say what a reload would do, and change nothing. A connection that is slow to answer does not keep the preview in memory.
    Preview(std::sync::Weak<crate::ReloadPreview>),
}

/// Commands that wait at the most; a newer one then replaces the last (closing always gets through).
const COMMANDS_MAX: usize = 16;

/// What a connection told of itself and was given in return.
#[derive(Debug, Clone, Default)]
pub struct ConnectionDetails {
    pub name: String,
    pub lang: String,
    pub version: String,
    /// The user as monitoring shows it.
    pub user: String,
    /// The account, once it is known.
    pub account: Option<Arc<AccountState>>,
    /// The TLS version, empty without TLS.
    pub tls_version: String,
    pub tls_cipher: String,
    /// Whether the handshake came before INFO.
    pub tls_first: bool,
    /// The peer's certificates: subject, SHA-256 of the key, SHA-256 of the certificate.
    pub tls_peer_certificates: Vec<PeerCertificate>,
    /// The client understands INFO at any time.
    pub takes_info: bool,
    /// The client understands headers.
    pub headers: bool,
    /// The user's nkey, if it used one that has no name.
    pub nkey: String,
    /// See [`account::Grant::password_entry`].
    pub password_entry: Option<u32>,
    /// The key of the trusted proxy that has signed the connection; empty without one.
    pub proxy_key: String,
    /// The user, if a JWT describes it.
    pub jwt_user: Option<Arc<account::JwtUser>>,
    /// When its OIDC token expires.
    pub token_expires: Option<clock::Timestamp>,
    /// The user JWT of a login that has failed, unless it is a secret.
    pub rejected_jwt: Option<Arc<str>>,
    /// The client ID of an MQTT client.
    pub mqtt_client: String,
    /// The stream or link that it waits for.
    pub awaited: Option<Arc<memory_budget::Queue>>,
}

impl ConnectionDetails {
    /// Returns the user JWT for events and reports; empty if there is none, or if it is a secret.
    pub fn shown_jwt(&self) -> &str {
        self.rejected_jwt.as_deref().or_else(|| self.jwt_user.as_ref()?.shown_jwt()).unwrap_or_default()
    }
}

/// A certificate as monitoring shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerCertificate {
    /// The subject's distinguished name.
    pub subject: String,
    /// SHA-256 of the public key, in hexadecimal.
    pub spki_sha256: String,
    /// SHA-256 of the certificate, in hexadecimal.
    pub certificate_sha256: String,
}

/// Where a peer connects from. A proxy in front of it may say so later than the socket does.
#[derive(Debug)]
pub struct PeerAddress {
    socket: SocketAddr,
    told: OnceLock<SocketAddr>,
}

impl PeerAddress {
    fn new(socket: SocketAddr) -> Self {
        Self { socket: canonical(socket), told: OnceLock::new() }
    }

    /// The address: what the proxy said, or the socket's.
    pub fn address(&self) -> SocketAddr {
        self.told.get().copied().unwrap_or(self.socket)
    }

    /// Its host.
    pub fn ip(&self) -> IpAddr {
        self.address().ip()
    }

    pub fn port(&self) -> u16 {
        self.address().port()
    }

    /// Notes what a proxy said. Only the first time counts.
    pub fn set_behind_proxy(&self, address: SocketAddr) {
        let _ = self.told.set(canonical(address));
    }
}

/// An IPv4 address that a socket for both families shows as one of IPv6 is what it is.
fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

impl fmt::Display for PeerAddress {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address().fmt(out)
    }
}

/// Writes what goes to and fro on a traced connection to the log.
pub type TraceLog = fn(&Connection, &str);

/// The shared part of a connection.
pub struct Connection {
    /// Its number.
    pub id: ConnectionId,
    /// Who is at the other end.
    pub kind: ConnectionKind,
    /// Its protocol and transport, as `allowed_connection_types` names them. All other servers count as leafnodes.
    pub connection_type: ConnectionType,
    /// The address that a WebSocket upgrade has claimed in `X-Forwarded-For`. Only the log shows it.
    pub forwarded_for: Option<IpAddr>,
    /// Where the peer connects from; behind a proxy, what the proxy said.
    pub remote: PeerAddress,
    pub start: Timestamp,
    /// Bytes waiting for the peer.
    pub outbound: Outbound,
    pub counters: ConnectionCounters,
    /// Whether what goes to and fro is logged.
    pub traced: AtomicBool,
    /// Whether messages with headers are delivered with them.
    pub headers: AtomicBool,
    /// What the client may do, once it is known. Its subscriptions that may get some of their messages only are judged by it.
    pub permissions: ArcSwapOption<Permissions>,
    /// Temporary rights to answer received requests; the lock is a leaf.
    pub reply_permits: Mutex<Option<Box<ReplyPermits>>>,
    /// Whether there are such rights, to keep the lock out of the way of those who have none.
    pub has_reply_permits: AtomicBool,
    /// Where [`Self::record`] counts; `None` for the connections of the server itself.
    pub symptoms: Option<Arc<crate::Symptoms>>,
    pub(crate) is_end_recorded: AtomicBool,
    /// Whether its disconnect event is published. At a stop, two threads may try that.
    pub is_disconnect_published: AtomicBool,
    details: Mutex<ConnectionDetails>,
    trace_log: OnceLock<TraceLog>,
    translator: OnceLock<Arc<dyn Translator>>,
    commands: Mutex<VecDeque<ConnectionCommand>>,
    ended_subscriptions: Mutex<Vec<Box<[u8]>>>,
    has_mail: AtomicBool,
}

impl fmt::Debug for Connection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Connection").field("id", &self.id).field("remote", &self.remote).finish_non_exhaustive()
    }
}

impl Connection {
    /// A connection that has just been accepted.
    pub fn new(
        id: ConnectionId,
        kind: ConnectionKind,
        remote: SocketAddr,
        start: Timestamp,
        outbound: Outbound,
    ) -> Self {
        let counters = ConnectionCounters::default();
        counters.last_activity.store(start.nanos().unsigned_abs(), Ordering::Relaxed);
        Self {
            id,
            kind,
            connection_type: if kind.peer_index().is_some() {
                ConnectionType::Leafnode
            } else {
                ConnectionType::Standard
            },
            forwarded_for: None,
            remote: PeerAddress::new(remote),
            start,
            outbound,
            counters,
            traced: AtomicBool::new(false),
            headers: AtomicBool::new(false),
            permissions: ArcSwapOption::empty(),
            reply_permits: Mutex::new(None),
            has_reply_permits: AtomicBool::new(false),
            symptoms: None,
            is_end_recorded: AtomicBool::new(false),
            is_disconnect_published: AtomicBool::new(false),
            details: Mutex::new(ConnectionDetails::default()),
            trace_log: OnceLock::new(),
            translator: OnceLock::new(),
            commands: Mutex::new(VecDeque::new()),
            ended_subscriptions: Mutex::new(Vec::new()),
            has_mail: AtomicBool::new(false),
        }
    }

    /// Whether its bytes travel in WebSocket frames.
    pub fn is_websocket(&self) -> bool {
        matches!(self.connection_type, ConnectionType::Websocket | ConnectionType::LeafnodeWs | ConnectionType::MqttWs)
    }

    /// The protocol of a client in reports and events; empty for servers.
    pub fn client_type(&self) -> &'static str {
        match self.connection_type {
            ConnectionType::Standard | ConnectionType::InProcess => "nats",
            ConnectionType::Websocket => "websocket",
            ConnectionType::Mqtt | ConnectionType::MqttWs => "mqtt",
            ConnectionType::Leafnode | ConnectionType::LeafnodeWs => "",
        }
    }

    /// Notes that messages or interest moved: monitoring tells since when nothing did.
    #[inline]
    pub fn record_activity(&self, now: Timestamp) {
        self.counters.last_activity.store(now.nanos().unsigned_abs(), Ordering::Relaxed);
    }

    /// Lets a user with `allow_responses` respond to a request that it receives.
    pub fn grant_reply(&self, reply: &[u8], now: clock::Moment) {
        if let Some(permissions) = &*self.permissions.load() {
            // A leafnode has rules of its own.
            if self.kind.peer_index().is_none() && permissions.client_may_publish(reply) {
                return;
            }
            if !permissions.may_respond_to(reply) {
                return;
            }
        }
        let is_granted = self.reply_permits.lock().as_mut().is_none_or(|permits| permits.grant(reply, now));
        if !is_granted {
            self.record(monitor_api::Symptom::TooManyReplies, now, || "it may not respond to a request".to_owned());
        }
    }

    /// Whether the server does not read the connection for now. Its silence then says nothing about the peer.
    pub fn is_paused(&self) -> bool {
        let counters = &self.counters;
        counters.is_rate_limited.load(Ordering::Relaxed) || counters.is_waiting_for_room.load(Ordering::Relaxed)
    }

    /// When messages or interest last moved.
    pub fn last_activity(&self) -> Timestamp {
        let nanos = self.counters.last_activity.load(Ordering::Relaxed);
        Timestamp::from_nanos(i64::try_from(nanos).unwrap_or(i64::MAX))
    }

    /// A copy of what the connection told of itself.
    pub fn details(&self) -> ConnectionDetails {
        self.details.lock().clone()
    }

    /// Changes what is known of the connection.
    pub fn update_details(&self, change: impl FnOnce(&mut ConnectionDetails)) {
        change(&mut self.details.lock());
    }

    /// Where the lines of a traced connection go, whichever thread they come from. Only the first time counts.
    pub fn set_trace_log(&self, log: TraceLog) {
        let _ = self.trace_log.set(log);
    }

    /// Has messages written in another protocol; before the first subscription. Only the first time counts.
    pub fn set_translator(&self, translator: Arc<dyn Translator>) {
        let _ = self.translator.set(translator);
    }

    #[inline]
    pub(crate) fn translator(&self) -> Option<&Arc<dyn Translator>> {
        self.translator.get()
    }

    /// Tells the log of one operation, in or out.
    #[cold]
    pub fn log_trace(&self, text: &str) {
        if let Some(log) = self.trace_log.get() {
            log(self, text);
        }
    }

    /// Asks the owner to do something, and wakes it.
    pub fn send(&self, command: ConnectionCommand) {
        let mut commands = self.commands.lock();
        if commands.len() >= COMMANDS_MAX {
            let is_closing =
                matches!(commands.back(), Some(ConnectionCommand::Close(_) | ConnectionCommand::Refuse(..)));
            if is_closing || matches!(command, ConnectionCommand::Preview(_)) {
                return;
            }
            commands.pop_back();
        }
        commands.push_back(command);
        drop(commands);
        self.has_mail.store(true, Ordering::Release);
        self.outbound.wake();
    }

    /// Notes that a subscription got its last message; the owner forgets it at its next turn.
    pub fn record_ended(&self, sid: &[u8]) {
        self.ended_subscriptions.lock().push(sid.into());
        self.has_mail.store(true, Ordering::Release);
    }

    /// Whether commands or ended subscriptions wait. Clears the mark: the caller takes both.
    #[inline]
    pub fn take_mail_mark(&self) -> bool {
        self.has_mail.load(Ordering::Relaxed) && self.has_mail.swap(false, Ordering::AcqRel)
    }

    /// Why a command that waits will close the connection, for an owner that cannot take its mail yet.
    pub fn pending_close(&self) -> Option<ClosedReason> {
        self.commands.lock().iter().find_map(|command| match command {
            ConnectionCommand::Close(reason) | ConnectionCommand::Refuse(_, reason) => Some(*reason),
            ConnectionCommand::SendInfo
            | ConnectionCommand::LameDuck
            | ConnectionCommand::Reauthorize
            | ConnectionCommand::Preview(_) => None,
        })
    }

    /// Takes the commands that wait. Only the owner calls this.
    pub fn take_commands(&self) -> VecDeque<ConnectionCommand> {
        std::mem::take(&mut *self.commands.lock())
    }

    pub(crate) fn take_ended(&self) -> Vec<Box<[u8]>> {
        std::mem::take(&mut *self.ended_subscriptions.lock())
    }

    /// The account, once it is known.
    pub fn account(&self) -> Option<Arc<AccountState>> {
        self.details.lock().account.clone()
    }

    /// Its account, and the name or MQTT client ID that it has given itself.
    pub(crate) fn account_and_name(&self) -> (Option<Arc<AccountState>>, String) {
        let details = self.details.lock();
        let name = if details.mqtt_client.is_empty() { &details.name } else { &details.mqtt_client };
        (details.account.clone(), name.clone())
    }

    /// Who the client is: its account and round trip; all the rest only to those who may know, with this server's names.
    pub(crate) fn client_info(&self, account: &str, server: Option<&protocol::Info>) -> monitor_api::ClientInfo {
        let rtt = Duration::from_nanos(self.counters.rtt.load(Ordering::Relaxed));
        let mut info = monitor_api::ClientInfo::default();
        info.connection.account = account.to_owned();
        info.connection.rtt = rtt;
        if let Some(server) = server {
            let details = self.details();
            details.shown_jwt().clone_into(&mut info.credentials.jwt);
            if let Some(user) = details.jwt_user.as_ref().filter(|user| user.account.is_some()) {
                let claims = user.claims();
                info.credentials.issuer_key.clone_from(&claims.issuer);
                // As with nats-server, this is the name of the user, although events have that of the account.
                info.credentials.name_tag.clone_from(&claims.name);
                info.credentials.tags.clone_from(&claims.nats.tags);
            }
            info.connection.start = Some(self.start);
            info.connection.host = self.remote.ip().to_string();
            info.connection.id = self.id.0;
            info.connection.user = if details.nkey.is_empty() { details.user } else { details.nkey };
            info.connection.name = details.name;
            info.credentials.mqtt_client = details.mqtt_client;
            info.connection.lang = details.lang;
            info.connection.version = details.version;
            info.connection.server.clone_from(&server.server_name);
            info.connection.cluster.clone_from(&server.cluster);
            info.credentials.kind = self.kind.name().to_owned();
            info.credentials.client_type = self.client_type().to_owned();
        }
        info
    }

    /// Whether the connection belongs to the system account of `view`.
    pub fn is_system(&self, view: &ServerView) -> bool {
        self.account().is_some_and(|account| view.is_system_account(&account))
    }
}
