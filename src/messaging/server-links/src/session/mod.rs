//! The life of one connection to another server: login, timers, commands and its end.

mod ending;
mod forecast;
mod input;
mod login;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{Decision, PeerIdentity};
use clock::Moment;
use memory_budget::Sender;
use protocol::{ClosedReason, PeerConnect, PeerGrammar, ServerError};
use server_core::{Batch, Connection, ConnectionCommand, LogLine, PeerKind, Published, SessionOutput, Throttle};

use crate::backlog::Backlog;
use crate::credentials::Credentials;
use crate::gateway::Gateway;
use crate::leafnode::{Carrier, Leafnode};
use crate::probation::Probation;
use crate::probe::Probe;
use crate::replication::{self, ReplicationLink};
use crate::route::Route;
use crate::s2::Compressor;
use crate::settings::PortKind;
use crate::shared::Peering;
use crate::topology::{Dial, Purpose};
use crate::wire::{Failure, Handled, Negotiation, Timers, Wire};

use input::Input;
use login::{Login, Terms};

/// How long the other server may be silent in a handshake, unless an option says so.
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two parts of the existing interest.
const ANNOUNCE_PAUSE: Duration = Duration::from_millis(1);

/// How a connection to another server has come about.
#[derive(Clone, Debug)]
pub enum PeerSetup {
    /// It was accepted on a port.
    Accepted(PortKind),
    /// This server has opened it; a leafnode may have credentials.
    Solicited(Box<(Dial, Option<Credentials>)>),
}

impl PeerSetup {
    /// The kind of the connection.
    pub fn kind(&self) -> PortKind {
        match self {
            Self::Accepted(kind) => *kind,
            Self::Solicited(solicited) => solicited.0.kind(),
        }
    }
}

#[derive(Debug)]
enum Role {
    Route(Route),
    Gateway(Gateway),
    Leafnode(Box<Leafnode>),
    ReplicationLink(ReplicationLink),
}

impl Role {
    fn carrier(&mut self) -> Option<&mut Carrier> {
        if let Self::Leafnode(leafnode) = self { leafnode.carrier.as_mut() } else { None }
    }
}

/// When a connection that does not read is closed.
#[derive(Clone, Copy, Debug)]
pub struct WritePolicy {
    /// How long a write may take.
    pub deadline: Duration,
    /// A peer that takes some bytes gets that time again.
    pub retries_slow_writes: bool,
}

/// The session of a route, a gateway connection, a leafnode connection, or a connection for the frames of JetStream.
#[derive(Debug)]
pub struct PeerSession {
    published: Arc<Published>,
    view_generation: u64,
    wire: Wire,
    role: Role,
    login: Login,
    input: Input,
    probe: Probe,
    backlog: Backlog,
    /// As [`server_core::ClientSession::throttle`]. Only a leafnode that has logged in here has limits.
    pub throttle: Throttle,
    /// The input is paused before a message that the throttle has not admitted.
    is_held_by_rate: bool,
    /// When the next part of the existing interest is announced.
    announce_at: Moment,
    /// Set once the session has decided to close the connection.
    failure: Option<Failure>,
}

impl PeerSession {
    /// A session for a new connection, whose link `compressor` wraps. `nonce` is what a leafnode signs.
    pub fn new(
        published: Arc<Published>,
        peering: Arc<Peering>,
        connection: Arc<Connection>,
        setup: PeerSetup,
        compressor: Compressor,
        nonce: String,
    ) -> Self {
        let kind = setup.kind();
        let (dial, credentials) = match setup {
            PeerSetup::Accepted(_) => (None, None),
            PeerSetup::Solicited(solicited) => (Some(solicited.0), solicited.1),
        };
        let role = match (kind, dial.as_ref().map(|dial| &dial.purpose)) {
            (_, Some(Purpose::Gateway(name))) => Role::Gateway(Gateway::to(name)),
            (_, Some(Purpose::Leafnode(remote))) => Role::Leafnode(Box::new(Leafnode::to(remote, credentials))),
            (_, Some(Purpose::ReplicationLink { .. })) => Role::ReplicationLink(ReplicationLink::default()),
            (PortKind::Route, _) => Role::Route(Route::default()),
            (PortKind::Gateway, _) => Role::Gateway(Gateway::default()),
            (PortKind::Leafnode, _) => Role::Leafnode(Box::default()),
        };
        // From here on, a reload reaches the connection.
        peering.add_connection(&connection, dial.as_ref().map(|dial| dial.purpose.clone()));
        if dial
            .as_ref()
            .is_some_and(|dial| !peering.change(|topology| topology.dial_connected(dial.target, connection.id)))
        {
            connection.send(ConnectionCommand::Close(ClosedReason::RouteRemoved));
        }
        let view_generation = published.generation();
        let view = published.view();
        connection.traced.store(view.settings.wire_trace.is_on, Ordering::Relaxed);
        let is_route = kind == PortKind::Route;
        let wire = Wire {
            kind,
            published: Arc::clone(&published),
            settings: peering.settings(),
            peering,
            view,
            connection,
            dial,
            nonce,
            grammar: PeerGrammar {
                has_account: kind != PortKind::Leafnode,
                has_origin: is_route,
                has_origin_in_removals: is_route,
            },
            compression: Negotiation { compressor, ..Negotiation::default() },
            timers: Timers::default(),
            probation: Probation::default(),
            delayed_failure: None,
            exchange: None,
            is_confirmed: false,
            established: None,
            is_paused: false,
            outputs: VecDeque::new(),
        };
        Self {
            published,
            view_generation,
            wire,
            role,
            login: Login::default(),
            input: Input::default(),
            probe: Probe::default(),
            backlog: Backlog::default(),
            throttle: Throttle::default(),
            is_held_by_rate: false,
            announce_at: Moment::default(),
            failure: None,
        }
    }

    /// The kind of the connection.
    pub fn kind(&self) -> PortKind {
        self.wire.kind
    }

    /// What was dialled, if this server has opened the connection.
    pub fn dial(&self) -> Option<&Dial> {
        self.wire.dial.as_ref()
    }

    /// Whether the session takes bytes now.
    pub fn takes_bytes(&self) -> bool {
        !self.wire.is_paused
    }

    /// Says how the connection waits for streams and links that are behind.
    pub fn sender(&self) -> Sender {
        let paces =
            self.wire.exchange.as_ref().map(|exchange| &exchange.peer).filter(|peer| peer.traits.waits_for_room);
        match (&self.role, paces.map(|peer| peer.kind)) {
            (Role::ReplicationLink(_), _) => Sender::Replication,
            (Role::Leafnode(leafnode), _) if leafnode.carrier.is_some() => Sender::Replication,
            (_, Some(PeerKind::Route)) => Sender::Route,
            (_, Some(PeerKind::Spoke)) => Sender::Leafnode,
            (_, Some(PeerKind::Hub | PeerKind::Gateway) | None) => Sender::Unpaced,
        }
    }

    /// Notes that the shell has not read the connection for a while. The PONGs wait behind the other server's messages.
    pub fn excuse_silence(&mut self) {
        self.wire.timers.pings_out = 0;
    }

    /// Whether the other server has yet to prove who it is.
    pub fn has_to_log_in(&self) -> bool {
        self.wire.dial.is_none() && self.login.grant.is_none()
    }

    /// Received bytes that are not handled yet.
    pub fn bytes_kept(&self) -> usize {
        self.input.len()
    }

    pub fn write_policy(&self) -> WritePolicy {
        if matches!(self.role, Role::ReplicationLink(_)) {
            return WritePolicy { deadline: replication::SILENCE_MAX, retries_slow_writes: true };
        }
        let port = self.wire.port();
        WritePolicy { deadline: port.write_deadline, retries_slow_writes: port.retries_slow_writes }
    }

    /// How long TCP should wait at most before it retransmits, on a line with this round trip.
    ///
    /// Without a limit, a connection stays stuck after an outage for about as long again as that has lasted. The limit has a
    /// price: if the receiver has dropped bytes for lack of room, Linux ends a connection that is silent for twice the limit.
    /// So while the messages of clients wait for the socket, the limit is high enough to survive an outage of 2.5 s in that state.
    ///
    /// Source: `tcp_rtx_probe0_timed_out` in `net/ipv4/tcp_timer.c` of Linux.
    pub fn retransmission_pause_max(&self, round_trip: Duration, has_backlog: bool) -> Duration {
        let seconds = if has_backlog && !matches!(self.role, Role::ReplicationLink(_)) { 3 } else { 1 };
        Duration::from_secs(seconds).max(round_trip.saturating_mul(4))
    }

    /// The next effect, in the order they must happen.
    pub fn poll_output(&mut self) -> Option<SessionOutput> {
        self.wire.outputs.pop_front()
    }

    /// Notes whom the verified certificate of the other server names.
    pub fn set_certificate(&mut self, certificate: PeerIdentity) {
        self.login.certificate = Some(certificate);
    }

    /// The compressor of the connection.
    pub fn compressor(&self) -> &Compressor {
        &self.wire.compression.compressor
    }

    /// Rules out S2, because WebSocket compresses the connection; before [`Self::greet`].
    pub fn exclude_compression(&mut self) {
        self.wire.compression.is_excluded = true;
    }

    /// The `max_payload` of the other side of a leafnode connection, if it has announced one.
    pub fn remote_payload_max(&self) -> Option<usize> {
        let Role::Leafnode(leafnode) = &self.role else { return None };
        leafnode.remote_payload_max()
    }

    /// Sends what this server says first, if anything.
    pub fn greet(&mut self, batch: &mut Batch) {
        match &mut self.role {
            Role::Route(route) => route.greet(&self.wire, batch),
            Role::Gateway(_) => Gateway::greet(&self.wire, batch),
            Role::Leafnode(_) => Leafnode::greet(&self.wire, batch),
            Role::ReplicationLink(_) => ReplicationLink::greet(&self.wire, batch),
        }
    }

    /// Starts the time that the handshake may take.
    pub fn handle_opened(&mut self, now: Moment) {
        let timeout = match self.dial().map(|dial| &dial.purpose) {
            None => self.wire.port().auth_timeout,
            Some(Purpose::Leafnode(remote)) => remote.timeouts.0,
            // A silent server is given up no later than it would be after the handshake.
            Some(Purpose::Route { .. } | Purpose::Gateway(_)) => {
                let intervals = u32::try_from(self.wire.port().pings_out_max).unwrap_or(u32::MAX).saturating_add(1);
                HANDSHAKE_TIMEOUT.min(self.wire.ping_interval().saturating_mul(intervals))
            }
            Some(Purpose::ReplicationLink { .. }) => HANDSHAKE_TIMEOUT,
        };
        self.wire.timers = Timers { handshake_until: Some(now + timeout), ping_sent: now, ..Timers::default() };
    }

    /// Continues after [`SessionOutput::StartTls`]. Bytes that have come before the TLS handshake are dropped.
    pub fn handle_secured(&mut self, batch: &mut Batch) {
        if let (Role::Leafnode(leafnode), None) = (&mut self.role, &self.failure) {
            self.input = Input::default();
            self.wire.is_paused = false;
            let handled = leafnode.log_in(&mut self.wire, batch);
            self.settle(batch, handled);
        }
    }

    /// Takes what was read.
    pub fn handle_bytes(&mut self, batch: &mut Batch, bytes: &[u8]) {
        if self.published.generation() != self.view_generation {
            self.refresh(batch);
        }
        if let Role::ReplicationLink(replication) = &mut self.role {
            replication.handle_traffic(&self.wire, batch);
        }
        self.wire.connection.counters.reads.fetch_add(1, Ordering::Relaxed);
        if let Some(carrier) = self.role.carrier() {
            carrier.handle_traffic(batch);
        }
        if self.is_held_by_rate && self.failure.is_none() {
            self.is_held_by_rate = false;
            self.wire.is_paused = false;
            // The PONGs wait behind the leafnode's messages.
            self.wire.timers.pings_out = 0;
            self.take_held_input(batch);
        }
        self.take_input(batch, bytes);
        if !bytes.is_empty() && self.failure.is_none() {
            self.backlog.handle_traffic(&mut self.wire, batch);
        }
        // Much interest may precede the response that confirms a connection.
        if let Some(until) = self.wire.timers.handshake_until.as_mut().filter(|_| self.wire.dial.is_some()) {
            *until = batch.now.mono + HANDSHAKE_TIMEOUT;
        }
        // A connection that always has bytes never waits for its timer.
        if self.next_deadline().is_some_and(|due| due <= batch.now.mono) {
            self.handle_deadline(batch);
        }
    }

    fn handle_connect(&mut self, batch: &mut Batch, connect: PeerConnect) -> Handled {
        if !self.has_to_log_in() {
            return Err(Failure::violation("The other server has sent an unexpected CONNECT"));
        }
        self.login.connect = Some(connect);
        self.wire.timers.handshake_until = Some(batch.now.mono + HANDSHAKE_TIMEOUT);
        self.login.record_proxy(&self.wire);
        self.judge_login(batch)
    }

    fn judge_login(&mut self, batch: &mut Batch) -> Handled {
        let decision = self.login.judge(&self.wire, Terms::of(&self.wire), batch.now.wall);
        decision.map_or(Ok(()), |decision| self.decided(batch, decision))
    }

    /// Continues with the result of [`SessionOutput::CheckPassword`].
    pub fn handle_password_checked(&mut self, batch: &mut Batch, decision: Decision) {
        if self.failure.is_none() {
            // The account may be new, or may have changed since the decision.
            let has_jwt = matches!(&decision, Decision::Allowed(grant) if grant.has_claims());
            if has_jwt {
                self.wire.view = self.published.view();
            }
            self.wire.is_paused = false;
            let handled = self.decided(batch, decision);
            self.settle(batch, handled);
            if has_jwt {
                self.refresh(batch);
            }
            self.take_held_input(batch);
        }
    }

    fn decided(&mut self, batch: &mut Batch, decision: Decision) -> Handled {
        let wire = &mut self.wire;
        let grant = match decision {
            Decision::Allowed(grant) => grant,
            Decision::NeedsPasswordCheck(check) => {
                wire.pause_for(SessionOutput::CheckPassword(check));
                return Ok(());
            }
            Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                wire.pause_for(SessionOutput::FinishLogin(Box::new(decision)));
                return Ok(());
            }
            Decision::Denied(reason) => {
                let closed = server_core::closed_reason_of(reason);
                wire.outputs.push_back(SessionOutput::AuthenticationFailed(closed, reason));
                let cause = format!("{reason}; check the credentials of the {}", wire.kind.name());
                return Err(Failure { reason: closed, ..Failure::unauthorized(cause) });
            }
        };
        wire.connection.update_details(|details| details.password_entry = grant.password_entry());
        if let Some(old) = &mut self.login.grant {
            if !login::can_continue(old, &grant) {
                return Err(Failure::quiet(ClosedReason::AuthenticationFailure));
            }
            if wire.kind == PortKind::Leafnode {
                let user = grant.shown_user().unwrap_or_default();
                wire.connection.update_details(|details| user.clone_into(&mut details.user));
            }
            *old = grant;
            self.renew_limits(batch);
            return Ok(());
        }
        self.login.expires_at = grant.expires_at(batch.now);
        wire.connection.update_details(|details| details.jwt_user.clone_from(&grant.jwt_user));
        let grant = self.login.grant.insert(grant);
        let Some(connect) = &self.login.connect else { return Ok(()) };
        match &mut self.role {
            Role::Route(route) => route.handle_connect(wire, batch, connect),
            Role::Gateway(gateway) => gateway.handle_connect(wire, connect),
            Role::Leafnode(leafnode) => {
                // First, so that a leafnode at its limit still replaces its own stale connection, for its next attempt.
                leafnode.handle_connect(wire, batch, connect, grant)?;
                let Some(allowance) = self.login.allowance(wire) else { return Ok(()) };
                self.throttle.log_in(&wire.connection, allowance, batch.now.mono).map_err(|refusal| {
                    let symptom = monitor_api::Symptom::UserMaxConnections;
                    wire.connection.record_end(symptom, batch.now.mono, || refusal.to_string());
                    let error = ServerError::MaximumAccountConnectionsExceeded;
                    Failure {
                        logged: refusal.to_string(),
                        ..Failure::sent(ClosedReason::MaxAccountConnectionsExceeded, error)
                    }
                })
            }
            Role::ReplicationLink(_) => Ok(()),
        }
    }

    fn renew_limits(&mut self, batch: &Batch) {
        if let Some(allowance) = self.login.allowance(&self.wire) {
            self.throttle.renew(&self.wire.connection, allowance, batch.now.mono);
        }
    }

    fn handle_pong(&mut self, batch: &mut Batch) -> Handled {
        let wire = &mut self.wire;
        if let Some(exchange) = &wire.exchange {
            exchange.peer.handle_pong();
        }
        self.probe.handle_pong(wire);
        wire.timers.pings_out = 0;
        if wire.timers.last_ping.take_if(|ping| ping.is_answered()).is_none() {
            return Ok(());
        }
        wire.measure_rtt(batch.now.mono);
        match &self.role {
            Role::Route(route) if !wire.is_confirmed => route.confirm(wire, batch),
            Role::Gateway(gateway) if !wire.is_confirmed => gateway.confirm(wire, batch),
            Role::Route(_) | Role::Gateway(_) | Role::Leafnode(_) | Role::ReplicationLink(_) => {}
        }
        self.follow_compression()
    }

    fn compression_mode<'a>(&self, options: &'a options::Options) -> Option<&'a options::Compression> {
        match &self.role {
            Role::Route(_) => Some(&options.cluster.compression),
            Role::Gateway(_) | Role::ReplicationLink(_) => None,
            Role::Leafnode(leafnode) => leafnode.compression(options),
        }
    }

    /// Whether a change of the options ends the connection, because the peer only learns of another mode in a handshake.
    fn needs_handshake(&self, old: &options::Options, new: &options::Options) -> bool {
        !self.wire.compression.has_begun && self.compression_mode(old) != self.compression_mode(new)
    }

    fn follow_compression(&self) -> Handled {
        self.compression_mode(&self.wire.settings.options).map_or(Ok(()), |mode| self.wire.follow_compression(mode))
    }

    /// Carries out what waits in the connection's mailbox.
    pub fn handle_mail(&mut self, batch: &mut Batch) {
        if !self.wire.connection.take_mail_mark() {
            return;
        }
        for command in self.wire.connection.take_commands() {
            match command {
                ConnectionCommand::Close(reason @ ClosedReason::DuplicateRoute) => {
                    self.fail(batch, Failure::quiet(reason).retry_after(Duration::ZERO))
                }
                ConnectionCommand::Close(reason) => self.fail(batch, Failure::quiet(reason)),
                ConnectionCommand::Refuse(error, reason) => self.fail(batch, Failure::sent(reason, error)),
                ConnectionCommand::Reauthorize => self.refresh(batch),
                ConnectionCommand::Preview(preview) => {
                    if let Some(preview) = preview.upgrade() {
                        preview.answer(self.wire.connection.id, self.forecast(&preview, batch.now.wall));
                    }
                }
                ConnectionCommand::SendInfo | ConnectionCommand::LameDuck => {}
            }
        }
    }

    /// Takes over the current view and settings.
    fn refresh(&mut self, batch: &mut Batch) {
        if self.failure.is_none() {
            let handled = self.try_refresh(batch);
            self.settle(batch, handled);
            self.record_announced();
        }
    }

    fn record_announced(&self) {
        if self.wire.exchange.as_ref().is_none_or(|exchange| exchange.announcing.is_complete()) {
            self.wire.connection.counters.announced_view.store(self.view_generation, Ordering::Release);
        }
    }

    fn try_refresh(&mut self, batch: &mut Batch) -> Handled {
        let wire = &mut self.wire;
        // In this order, a view that is published between the two lines causes another refresh.
        self.view_generation = self.published.generation();
        wire.view = self.published.view();
        let old = std::mem::replace(&mut wire.settings, wire.peering.settings());
        wire.connection.traced.store(wire.view.settings.wire_trace.is_on, Ordering::Relaxed);
        if let Some(grant) = self.login.renewed_claims(wire, &wire.view, batch.now.wall)? {
            self.login.expires_at = grant.expires_at(batch.now);
            self.login.grant = Some(grant);
        }
        login::check_own(wire, &wire.settings)?;
        self.probe.begin_if_in_doubt(wire);
        if let Some(exchange) = &mut wire.exchange {
            exchange.publishers.clear();
        }
        match &mut self.role {
            Role::Route(route) => route.refresh(wire, batch)?,
            Role::Gateway(gateway) => gateway.refresh(wire, batch),
            Role::Leafnode(leafnode) => leafnode.refresh(wire, batch)?,
            Role::ReplicationLink(_) => {}
        }
        self.renew_limits(batch);
        if Arc::ptr_eq(&old, &self.wire.settings) {
            return Ok(());
        }
        if self.needs_handshake(&old.options, &self.wire.settings.options) {
            return Err(Failure::quiet(ClosedReason::ClientClosed).retry_after(Duration::ZERO));
        }
        self.follow_compression()?;
        self.judge_login(batch)
    }

    /// When the session wants [`PeerSession::handle_deadline`].
    pub fn next_deadline(&self) -> Option<Moment> {
        let announce_at =
            self.wire.exchange.as_ref().filter(|exchange| !exchange.announcing.is_complete()).map(|_| self.announce_at);
        let of_role = match &self.role {
            Role::ReplicationLink(replication) => replication.next_deadline(),
            Role::Leafnode(leafnode) => leafnode.carrier.as_ref().map(Carrier::next_deadline),
            Role::Route(_) | Role::Gateway(_) => None,
        };
        [self.wire.timers.handshake_until, self.wire.timers.ping_at, announce_at, self.login.expires_at]
            .into_iter()
            .chain([
                self.wire.probation.next_deadline(),
                of_role,
                self.wire.delayed_failure.as_ref().map(|(at, _)| *at),
                self.wire.exchange.as_ref().and_then(|exchange| exchange.publishers.next_deadline()),
            ])
            .flatten()
            .min()
            .filter(|_| self.failure.is_none())
    }

    /// Does what is due by now.
    pub fn handle_deadline(&mut self, batch: &mut Batch) {
        let now = batch.now.mono;
        if let Some(line) = self.wire.probation.handle_deadline(&self.wire.peering, now) {
            self.wire.log(line);
        }
        if let Some((_, failure)) = self.wire.delayed_failure.take_if(|(at, _)| *at <= now) {
            return self.fail(batch, failure);
        }
        if self.login.expires_at.is_some_and(|at| at <= now) {
            self.refresh(batch);
        }
        if self.wire.timers.handshake_until.is_some_and(|until| until <= now) {
            let failure = if self.has_to_log_in() {
                Failure {
                    logged: String::new(),
                    ..Failure::sent(ClosedReason::AuthenticationTimeout, ServerError::AuthenticationTimeout)
                }
            } else {
                Failure::logged(
                    ClosedReason::StaleConnection,
                    "The other server has not completed the handshake in time; check the port, and that both sides have the same tls settings",
                )
            };
            return self.fail(batch, failure);
        }
        if let Role::ReplicationLink(replication) = &mut self.role {
            let handled = replication.handle_deadline(&mut self.wire, batch);
            return self.settle(batch, handled);
        }
        if let Some(Err(failure)) = self.role.carrier().map(|carrier| carrier.handle_deadline(&self.wire, now)) {
            return self.fail(batch, failure);
        }
        let Some(exchange) = self.wire.exchange.as_mut().filter(|_| self.failure.is_none()) else { return };
        exchange.publishers.handle_deadline(now);
        exchange.announcing.proceed(batch);
        if exchange.announcing.is_complete() {
            self.wire.connection.counters.announced_view.store(self.view_generation, Ordering::Release);
        }
        self.announce_at = now + ANNOUNCE_PAUSE;
        if self.wire.timers.ping_at.is_none_or(|at| now < at) {
            return;
        }
        exchange.publishers.clear();
        self.input.release();
        if self.wire.timers.pings_out >= self.wire.port().pings_out_max && !self.is_held_by_rate {
            let counters = &self.published.counters;
            counters.stale_connections.fetch_add(1, Ordering::Relaxed);
            counters.stale_peers[self.wire.kind as usize].fetch_add(1, Ordering::Relaxed);
            let logged = "Stale Connection: the other server does not respond to PINGs; check its load and the network"
                .to_owned();
            return self.fail(
                batch,
                Failure { logged, ..Failure::sent(ClosedReason::StaleConnection, ServerError::StaleConnection) },
            );
        }
        self.wire.timers.ping_at = Some(now + self.wire.ping_interval());
        self.wire.send_ping(batch);
    }

    fn settle(&mut self, batch: &mut Batch, handled: Handled) {
        if let Err(failure) = handled {
            self.fail(batch, failure);
        }
    }

    fn fail(&mut self, batch: &mut Batch, failure: Failure) {
        if self.failure.is_some() {
            return;
        }
        if !failure.sent.is_empty() {
            self.wire.send_error(batch, &failure.sent);
        }
        if !failure.logged.is_empty() {
            self.wire.log(LogLine::Error(failure.logged.clone()));
        }
        self.wire.pause_for(SessionOutput::Close(failure.reason));
        self.failure = Some(failure);
    }

    /// Ends the session and returns a line for the log. The shell calls this once, then [`PeerSession::remove_interest`].
    pub fn handle_closed(&mut self, batch: &mut Batch, reason: ClosedReason) -> LogLine {
        self.record_end(reason, batch.now.mono);
        let wire = &mut self.wire;
        wire.is_paused = true;
        self.throttle = Throttle::default();
        wire.peering.set_record(wire.connection.id, None);
        // First, so that JetStream knows of the end before it learns that the next attempt has failed.
        if let Role::ReplicationLink(replication) = &mut self.role {
            replication.handle_closed();
        }
        if let Some(carrier) = self.role.carrier() {
            carrier.handle_closed();
        }
        let delay = self.failure.as_ref().and_then(|failure| failure.retry_delay);
        wire.peering.change(|topology| topology.closed(wire.connection.id, delay, batch.now.mono));
        match self.role {
            Role::Route(_) => {}
            Role::ReplicationLink(_) => {
                wire.peering.close_predecessors();
                return LogLine::Debug(format!("JetStream connection closed: {reason}"));
            }
            Role::Gateway(_) => Gateway::handle_closed(wire),
            Role::Leafnode(_) => Leafnode::handle_closed(wire),
        }
        if let Some(exchange) = &mut wire.exchange {
            exchange.close(batch);
        }
        let text = format!("{} connection closed: {reason}", wire.connection.kind.name());
        let has_failed = self.failure.as_ref().is_some_and(|failure| {
            !failure.logged.is_empty() || failure.reason == ClosedReason::DuplicateRemoteLeafnodeConnection
        });
        let is_logged = wire.is_confirmed && wire.probation.end(&wire.peering, has_failed, batch.now.mono);
        match (&wire.exchange, &wire.dial) {
            (Some(exchange), _) if is_logged => LogLine::Info(format!("{text} - Remote: {}", exchange.peer.traits.name)),
            (None, Some(_)) if self.failure.is_none() && reason != ClosedReason::TlsHandshakeError => {
                LogLine::Error("The other server has closed the connection during the handshake; see its log, and check that both sides have the same tls settings".to_owned())
            }
            (Some(_) | None, _) => LogLine::Debug(text),
        }
    }

    /// Removes a part of the other server's interest; `false` if nothing was left.
    pub fn remove_interest(&mut self, batch: &mut Batch) -> bool {
        match (&mut self.role, &mut self.wire.exchange) {
            (Role::Leafnode(leafnode), _) => leafnode.remove_page(batch),
            (Role::Route(_) | Role::Gateway(_) | Role::ReplicationLink(_), exchange) => {
                exchange.as_mut().is_some_and(|exchange| exchange.interest.remove_page(batch))
            }
        }
    }
}
