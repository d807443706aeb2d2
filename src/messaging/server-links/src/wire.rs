//! What routes, gateways and leafnode connections have in common: sending, failing, compression and PINGs.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use monitor_api::{Symptom, without_quoted};
use options::Compression;
use protocol::{ClosedReason, PeerGrammar, PeerInfo, ServerError};
use server_core::{Batch, Connection, LogLine, PeerTraits, Ping, Published, ServerView, SessionOutput, wire_trace};

use crate::compression::Level;
use crate::exchange::Exchange;
use crate::losses::Established;
use crate::probation::Probation;
use crate::s2::Compressor;
use crate::settings::{PROTOCOL, PeerSettings, PortKind, PortSettings};
use crate::shared::{PeerRecord, Peering};
use crate::topology::Dial;

/// The first PING follows the handshake within this time, so that the round trip is known early.
const FIRST_PING_MAX: Duration = Duration::from_secs(1);

/// Lines of servers may be this many times as long as those of clients, as in nats-server.
const CONTROL_LINE_FACTOR: usize = 16;

/// Lines that one read may log; further ones are dropped.
const LOG_LINES_MAX: usize = 16;

/// The remedy for two leafnodes that replace each other on their hub.
pub(crate) const RIVAL_REMEDY: &str =
    "give each leafnode its own server_name, and no two remotes for the same accounts";

/// Why a connection ends.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) reason: ClosedReason,
    /// The text of `-ERR`; empty for none.
    pub(crate) sent: String,
    /// The cause and the remedy for the log; empty if it is no problem.
    pub(crate) logged: String,
    /// Replaces the usual delay before the connection is solicited again.
    pub(crate) retry_delay: Option<Duration>,
}

/// The result of an operation.
pub(crate) type Handled = Result<(), Failure>;

impl Failure {
    pub(crate) fn quiet(reason: ClosedReason) -> Self {
        Self::logged(reason, "")
    }

    pub(crate) fn logged(reason: ClosedReason, text: impl ToString) -> Self {
        Self { reason, sent: String::new(), logged: text.to_string(), retry_delay: None }
    }

    /// The peer receives `error`, and the log adds the remedy.
    pub(crate) fn sent(reason: ClosedReason, error: impl ToString) -> Self {
        let sent = error.to_string();
        Self { reason, logged: with_remedy(&sent), sent, retry_delay: None }
    }

    pub(crate) fn violation(text: impl ToString) -> Self {
        Self::logged(ClosedReason::ProtocolViolation, text)
    }

    pub(crate) fn unauthorized(cause: impl std::fmt::Display) -> Self {
        let logged = format!("authentication error: {cause}");
        Self { logged, ..Self::sent(ClosedReason::AuthenticationFailure, ServerError::AuthorizationViolation) }
    }

    pub(crate) fn retry_after(self, delay: Duration) -> Self {
        Self { retry_delay: Some(delay), ..self }
    }
}

/// An error that one server sends another, with what the operator can do about it.
pub(crate) fn with_remedy(error: &str) -> String {
    const REMEDIES: [(&str, &str); 13] = [
        ("same cluster name", "give the leafnode another cluster name than its hub"),
        ("does not match", "give all servers of the cluster the same cluster name"),
        ("Authorization Violation", "check the credentials in the URL or the remote"),
        ("for account", "give all servers the same system_account and cluster.accounts"),
        ("pool size", "give all servers the same pool_size"),
        ("Loop detected", "remove one of the remotes that form the loop"),
        ("minimum version", "upgrade the leafnode, or lower min_version on the hub"),
        ("wanted to connect to", "correct the name or the URL in gateway.gateways"),
        (
            "Connection to gateway",
            "use another gateway name, or add the cluster to gateway.gateways where reject_unknown_cluster is set",
        ),
        ("Permissions Violation", "check the permissions of the leafnode's user"),
        ("Duplicate Remote", RIVAL_REMEDY),
        (
            "maximum account active",
            "raise max_leafnodes in the limits of the account, or max_connections in those of the user",
        ),
        (" port", "correct the port in the URL"),
    ];
    REMEDIES
        .iter()
        .find(|(part, _)| error.contains(part))
        .map_or_else(|| error.to_owned(), |(_, remedy)| format!("{error}; {remedy}"))
}

/// Whether a name can be a word of a protocol line.
pub(crate) fn is_word(name: &str) -> bool {
    !name.bytes().any(|byte| byte <= b' ')
}

/// The compression of a connection.
#[derive(Debug, Default)]
pub(crate) struct Negotiation {
    pub(crate) compressor: Compressor,
    /// The mode that the peer has offered, once it has.
    pub(crate) offered: Option<String>,
    /// Whether the S2 stream has begun.
    pub(crate) has_begun: bool,
    /// Whether S2 is off whatever the two servers prefer.
    pub(crate) is_excluded: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Timers {
    /// When the handshake must be complete.
    pub(crate) handshake_until: Option<Moment>,
    pub(crate) ping_at: Option<Moment>,
    /// When the last PING was sent; at first, when the connection was opened.
    pub(crate) ping_sent: Moment,
    pub(crate) pings_out: u64,
    /// The last one of them. Streams send PINGs too, whose PONGs do not measure the round trip.
    pub(crate) last_ping: Option<Ping>,
}

/// A connection to another server, as its handshake uses it.
#[derive(Debug)]
pub(crate) struct Wire {
    pub(crate) kind: PortKind,
    pub(crate) published: Arc<Published>,
    pub(crate) peering: Arc<Peering>,
    pub(crate) settings: Arc<PeerSettings>,
    pub(crate) view: Arc<ServerView>,
    pub(crate) connection: Arc<Connection>,
    /// Set if this server has opened the connection.
    pub(crate) dial: Option<Dial>,
    pub(crate) nonce: String,
    pub(crate) grammar: PeerGrammar,
    pub(crate) compression: Negotiation,
    pub(crate) timers: Timers,
    pub(crate) probation: Probation,
    /// A failure that ends the connection at a later time, unless it is withdrawn before.
    pub(crate) delayed_failure: Option<(Moment, Failure)>,
    /// Set once the handshake has come far enough for traffic.
    pub(crate) exchange: Option<Exchange>,
    /// Whether both servers have accepted the connection.
    pub(crate) is_confirmed: bool,
    /// Set when the connection is confirmed.
    pub(crate) established: Option<Established>,
    /// Whether the session takes no bytes: it waits for the shell, or is closed.
    pub(crate) is_paused: bool,
    pub(crate) outputs: VecDeque<SessionOutput>,
}

impl Wire {
    pub(crate) fn port(&self) -> &PortSettings {
        self.settings.port(self.kind)
    }

    /// Whether the session receives S2 chunks. Around WebSocket frames, the shell has removed them.
    pub(crate) fn reads_chunks(&self) -> bool {
        self.compression.has_begun && !self.connection.is_websocket()
    }

    pub(crate) fn ping_interval(&self) -> Duration {
        self.view.settings.ping_interval_of(&self.connection, self.port().ping_interval)
    }

    /// This server's INFO on this kind of connection.
    pub(crate) fn own_info(&self) -> PeerInfo {
        self.peering.read(|topology| topology.info(self.kind))
    }

    pub(crate) fn send(&self, batch: &mut Batch, line: &[u8]) {
        if self.connection.traced.load(Ordering::Relaxed) {
            let shown = if line.starts_with(b"CONNECT") { &b"CONNECT"[..] } else { line.trim_ascii_end() };
            self.connection.log_trace(&wire_trace::operation("->>", &String::from_utf8_lossy(shown), b""));
        }
        batch.append_protocol(&self.connection, line);
    }

    pub(crate) fn send_error(&self, batch: &mut Batch, text: &str) {
        let mut line = Vec::new();
        protocol::write_error(&mut line, text);
        self.send(batch, &line);
    }

    pub(crate) fn send_ping(&mut self, batch: &Batch) {
        self.timers.pings_out += 1;
        self.timers.ping_sent = batch.now.mono;
        self.timers.last_ping = self.exchange.as_ref().map(|exchange| exchange.peer.ping());
    }

    /// Logs and counts an error after which the connection stays open.
    pub(crate) fn report(&mut self, batch: &Batch, text: String) {
        self.connection.record(Symptom::LinkError, batch.now.mono, || without_quoted(&text));
        self.log(LogLine::Error(text));
    }

    pub(crate) fn log(&mut self, line: LogLine) {
        if self.outputs.len() < LOG_LINES_MAX {
            self.outputs.push_back(SessionOutput::Log(line));
        }
    }

    /// Leaves something to the shell, and takes no bytes until that is done.
    pub(crate) fn pause_for(&mut self, output: SessionOutput) {
        self.is_paused = true;
        self.outputs.push_back(output);
    }

    /// The credentials in the URL that was dialled.
    pub(crate) fn url_login(&self) -> (String, String) {
        let url = self.dial.as_ref().map(|dial| &dial.url);
        (
            url.and_then(|url| url.user.clone()).unwrap_or_default(),
            url.and_then(|url| url.password.clone()).unwrap_or_default(),
        )
    }

    /// Checks that the first INFO on a solicited connection comes from the right kind of port.
    pub(crate) fn check_port(&self, info: &PeerInfo) -> Handled {
        let Some(dial) = &self.dial else { return Ok(()) };
        let found = PortKind::of(info);
        if found == Some(self.kind) {
            return Ok(());
        }
        let url = dial.url.authority();
        let found = found.map_or("client", PortKind::name);
        let wanted = self.kind.name();
        Err(Failure::logged(
            ClosedReason::WrongPort,
            format!(
                "attempted to connect to wrong port: {url} is a {found} port; use the {wanted} port of that server"
            ),
        ))
    }

    /// Checks that a route or gateway does not have this server's name.
    pub(crate) fn check_name(&self, info: &PeerInfo) -> Handled {
        if info.server_name != self.view.info.server_name {
            return Ok(());
        }
        let text =
            format!("Remote server has a duplicate name: {:?}; give each server its own server_name", info.server_name);
        Err(Failure::logged(ClosedReason::DuplicateServerName, text))
    }

    /// Agrees on compression at the peer's first INFO. If the S2 stream begins, it sends `own_info` and returns `true`.
    pub(crate) fn negotiate(
        &mut self,
        batch: &mut Batch,
        mode: &Compression,
        offered: &str,
        own_info: &PeerInfo,
    ) -> Result<bool, Failure> {
        if self.compression.offered.is_some() {
            return Ok(false);
        }
        let offered = if self.compression.is_excluded { Level::Off.name() } else { offered };
        let level = Level::agree(mode, offered, self.measure_rtt(batch.now.mono));
        let level = level.ok_or_else(|| {
            Failure::sent(ClosedReason::ProtocolViolation, format!("unsupported route compression mode {offered:?}"))
        })?;
        self.compression.offered = Some(offered.to_owned());
        self.compression.compressor.set_level(level);
        if level.is_s2() {
            // The INFO of the soliciting server precedes the stream; that of the accepting one is its beginning.
            let line = own_info.line();
            let plain = if self.dial.is_some() { line.len() as u64 } else { 0 };
            self.compression.compressor.start_after(self.connection.outbound.appended_bytes() + plain);
            self.compression.has_begun = true;
            self.send(batch, &line);
        }
        Ok(level.is_s2())
    }

    /// Adjusts the level to the round trip and to the configured mode. To begin or end compression takes a new connection.
    pub(crate) fn follow_compression(&self, mode: &Compression) -> Handled {
        let rtt = Duration::from_nanos(self.connection.counters.rtt.load(Ordering::Relaxed));
        let Some(level) = self.compression.offered.as_ref().and_then(|offered| Level::agree(mode, offered, rtt)) else {
            return Ok(());
        };
        if level.is_s2() != self.compression.has_begun {
            return Err(Failure::quiet(ClosedReason::ClientClosed).retry_after(Duration::ZERO));
        }
        self.compression.compressor.set_level(level);
        Ok(())
    }

    /// Takes the time since the last PING as the round trip.
    pub(crate) fn measure_rtt(&self, now: Moment) -> Duration {
        let rtt = now.since(self.timers.ping_sent).max(Duration::from_nanos(1));
        self.connection.counters.rtt.store(u64::try_from(rtt.as_nanos()).unwrap_or(u64::MAX), Ordering::Relaxed);
        rtt
    }

    /// Bytes of a line between servers, at most.
    pub(crate) fn line_bytes_max(&self) -> usize {
        self.view.settings.control_line_max.saturating_mul(CONTROL_LINE_FACTOR)
    }

    /// What every kind of peer says of itself in the same way.
    pub(crate) fn traits(&self, info: &PeerInfo) -> PeerTraits {
        PeerTraits {
            name: if info.server_name.is_empty() { &info.server_id } else { &info.server_name }.clone(),
            is_solicited: self.dial.is_some(),
            has_account: self.grammar.has_account,
            has_headers: info.headers && self.view.settings.headers,
            has_traces: info.proto >= PROTOCOL,
            // A leafnode does not name its implementation.
            is_nats_server: info.implementation.is_empty() && !info.response_mark,
            has_response_mark: info.response_mark,
            waits_for_room: info.waits_for_room,
            has_tried_mark: info.tried_mark,
            line_bytes_max: self.line_bytes_max(),
            ..PeerTraits::default()
        }
    }

    /// Ends the handshake: both servers have accepted the connection.
    pub(crate) fn confirm(&mut self, now: Moment, info: &Arc<PeerInfo>, logged: String) {
        self.is_confirmed = true;
        let name = if info.server_name.is_empty() { &info.server_id } else { &info.server_name }.clone();
        self.established = Some(Established { kind: self.kind, name, id: info.server_id.clone(), since: now });
        self.measure_rtt(now);
        self.timers.handshake_until = None;
        self.timers.ping_at = Some(now + FIRST_PING_MAX.min(self.ping_interval()));
        self.record(info);
        if let Some(dial) = &self.dial {
            self.peering.change(|topology| topology.dial_succeeded(dial.target));
        }
        let server = format!("{} {}", self.kind.name(), info.server_name);
        if let Some(line) = self.probation.begin(&self.peering, &server, logged, now) {
            self.log(line);
        }
    }

    /// Shows the connection in reports, once it is confirmed.
    pub(crate) fn record(&self, info: &Arc<PeerInfo>) {
        let record = self.exchange.as_ref().filter(|_| self.is_confirmed).map(|exchange| PeerRecord {
            peer: Arc::clone(&exchange.peer),
            info: Arc::clone(info),
            is_solicited: self.dial.is_some(),
            is_configured: self.dial.as_ref().is_some_and(|dial| dial.is_configured),
            compressor: self.compression.compressor.clone(),
        });
        self.peering.set_record(self.connection.id, record);
    }
}
