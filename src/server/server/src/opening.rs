//! How a connection opens: INFO, the header of a proxy, TLS, in the order that the configuration asks for.

use std::sync::Arc;

use clock::Moment;
use monitor_api::Symptom;
use options::HandshakeFirst;
use protocol::{ClosedReason, ProxyDecoded, ProxySource, ServerError, decode_proxy};
use server_core::{ConnectionCommand, Greeting, LogLine};
use server_links::{PeerSession, PortKind};

use crate::client_port::ClientPort;
use crate::connection::{Driver, Event};
use crate::network::{READ_BYTES, READ_START};
use crate::session::Session;
use crate::tls::{ListenerTls, PeerChecks, Progress, TlsStream, describe_peer};

/// How long the header of a proxy may take.
const PROXY_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);

/// Bytes that tell whether a proxy's header comes.
const PROXY_SIGN_BYTES: usize = 6;

/// The first byte of every TLS connection: a record that is part of a handshake.
const HANDSHAKE_RECORD: u8 = 0x16;

/// How NATS clients, servers and MQTT clients begin. Anything else on a port with TLS is a probe or a scanner.
const STARTS_WITHOUT_TLS: [&[u8]; 3] = [b"CONNECT {", b"INFO {", &[0x10]];

impl Driver {
    /// Brings the connection to where the client may say CONNECT.
    ///
    /// # Errors
    /// Why it is closed instead.
    pub(crate) async fn open(&mut self) -> Result<(), ClosedReason> {
        let shared = &self.context.shared;
        let port = ClientPort::of(&self.connection);
        let (tls, hides_address) = match self.session.peer() {
            None if port == ClientPort::Websocket => return Box::pin(self.accept_upgrade()).await,
            None => (shared.tls.of_clients(port), shared.proxy_protocol && port == ClientPort::Standard),
            Some(peer) if peer.dial().is_none() => (shared.tls.of_port(peer.kind()), false),
            // On the heap, so that it does not enlarge the task of every client.
            Some(_) => return Box::pin(self.open_solicited()).await,
        };
        let first = tls.as_ref().map_or(HandshakeFirst::Off, |tls| tls.handshake_first);
        let mut greeting = Greeting { is_handshake_first: first != HandshakeFirst::Off, hides_address };
        if tls.is_some() || hides_address || self.session.has_to_log_in() {
            self.record_newcomer(0);
        }
        // Before INFO, so that no connection counts that the client opens after it has read that.
        self.check_connections_max();
        if !greeting.is_handshake_first {
            self.greet(greeting);
        }
        self.take_mail().await?;
        let mut ahead = Vec::new();
        // The first record may be read before it is known that TLS follows.
        if tls.is_some() {
            self.admission.begin(self.connection.kind);
        }
        if let HandshakeFirst::Fallback(delay) = first
            && !self.fill(&mut ahead, 1, self.now() + delay).await?
        {
            greeting.is_handshake_first = false;
            self.greet(greeting);
        }
        if hides_address {
            ahead = self.read_proxy_header(ahead).await?;
        }
        let early = match tls {
            Some(tls) if self.wants_tls(&tls, greeting, &mut ahead).await? => {
                Box::pin(self.secure(&tls, greeting, ahead)).await?
            }
            Some(_) | None => ahead,
        };
        if greeting.is_handshake_first {
            self.greet(Greeting { hides_address: false, ..greeting });
        }
        self.begin_session(&early);
        Ok(())
    }

    /// Opens a connection that this server has made. Only leafnodes may read an INFO before the TLS handshake.
    async fn open_solicited(&mut self) -> Result<(), ClosedReason> {
        self.take_mail().await?;
        if self.connection.is_websocket() {
            return self.solicit_upgrade().await;
        }
        let is_first = self.session.peer().and_then(PeerSession::dial).is_some_and(|dial| {
            dial.tls
                .as_ref()
                .is_some_and(|tls| dial.kind() != PortKind::Leafnode || tls.handshake_first != HandshakeFirst::Off)
        });
        let early = if is_first { self.secure_solicited().await? } else { Vec::new() };
        self.greet(Greeting::default());
        self.begin_session(&early);
        Ok(())
    }

    /// Puts TLS on a leafnode connection whose hub has sent its INFO.
    pub(crate) fn secure_after_info(
        &mut self,
    ) -> std::pin::Pin<Box<dyn Future<Output = Result<(), ClosedReason>> + '_>> {
        Box::pin(async {
            let early = self.secure_solicited().await?;
            self.with_batch(|session, batch| {
                if let Session::Peer(peer) = session {
                    peer.handle_secured(batch);
                    peer.handle_bytes(batch, &early);
                }
            });
            self.flush_now();
            Ok(())
        })
    }

    pub(crate) async fn secure_solicited(&mut self) -> Result<Vec<u8>, ClosedReason> {
        let Some(dial) = self.session.peer().and_then(PeerSession::dial) else {
            return Err(ClosedReason::InternalClient);
        };
        let shared = &self.context.shared;
        let tls = shared
            .tls
            .soliciting(dial.tls.as_ref(), &shared.clock)
            .map_err(|error| self.handshake_failed(&error.to_string()))?;
        let dial = dial.clone();
        let early = self.run_handshake(|| tls.connect(&dial), &tls.checks, Greeting::default(), Vec::new()).await;
        self.set_known();
        early
    }

    /// Hands the connection to its session, with the bytes that have come meanwhile.
    pub(crate) fn begin_session(&mut self, early: &[u8]) {
        self.admission.opened = self.now();
        self.session.handle_opened(self.admission.opened);
        if !early.is_empty() {
            let context = std::rc::Rc::clone(&self.context);
            self.handle_bytes(&context, early);
        }
        if !self.session.has_to_log_in() {
            self.set_known();
        } else if self.link.has_tls() || !early.is_empty() {
            self.admission.continue_after_first_read(self.connection.kind, self.now());
        } else {
            self.admission.begin(self.connection.kind);
        }
    }

    pub(crate) fn now(&self) -> Moment {
        self.context.shared.clock.mono()
    }

    pub(crate) fn greet(&mut self, greeting: Greeting) {
        self.with_batch(|session, batch| session.greet(batch, greeting));
        self.flush_now();
    }

    /// Does what others have asked of the connection meanwhile.
    pub(crate) async fn take_mail(&mut self) -> Result<(), ClosedReason> {
        self.with_batch(Session::handle_mail);
        self.flush_now();
        self.handle_outputs().await.map_or(Ok(()), Err)
    }

    /// Reads once; `None` if nothing came in time. The bytes are in the scratch buffer.
    pub(crate) async fn receive(&mut self, until: Moment) -> Result<Option<usize>, ClosedReason> {
        loop {
            self.set_timer_to(until + self.admission.waited);
            match self.next_event(true).await {
                Event::Read(Ok(0)) => return Err(ClosedReason::ClientClosed),
                Event::Read(Ok(count)) => return Ok(Some(count)),
                Event::Read(Err(_)) => return Err(ClosedReason::ReadError),
                Event::Writable => self.flush_link().map_err(|_| ClosedReason::WriteError)?,
                Event::Woken => {
                    if let Some(end) = self.connection.outbound.end() {
                        return Err(self.queue_ended(end));
                    }
                    self.take_mail().await?;
                }
                Event::Deadline => return Ok(None),
                // Frames begin when the connection is open.
                Event::FramesLeft => return Err(ClosedReason::InternalClient),
            }
        }
    }

    /// Reads until there are `wanted` bytes; false if they did not come in time.
    async fn fill(&mut self, ahead: &mut Vec<u8>, wanted: usize, until: Moment) -> Result<bool, ClosedReason> {
        while ahead.len() < wanted {
            let Some(count) = self.receive(until).await? else { return Ok(false) };
            ahead.extend_from_slice(&self.context.scratch.borrow()[READ_START..][..count]);
            self.record_newcomer(ahead.len() + self.link.bytes_kept());
        }
        Ok(true)
    }

    /// Takes the header of a proxy, if one comes, and returns what follows it.
    ///
    /// Bytes that don't look like a header at all are the client's: whoever comes round the proxy is let in, as
    /// nats-server does.
    async fn read_proxy_header(&mut self, mut ahead: Vec<u8>) -> Result<Vec<u8>, ClosedReason> {
        let until = self.now() + PROXY_TIMEOUT;
        if !self.fill(&mut ahead, PROXY_SIGN_BYTES, until).await? {
            self.record_end(Symptom::Probe, "it has sent no PROXY protocol header");
            return Err(self.proxy_failed("it did not come in time"));
        }
        if !ahead.starts_with(b"PROXY ") && !ahead.starts_with(b"\r\n\r\n\0\r") {
            return Ok(ahead);
        }
        loop {
            match decode_proxy(&ahead) {
                Ok(ProxyDecoded::Header(source, length)) => {
                    if let ProxySource::Address(address) = source {
                        self.connection.remote.set_behind_proxy(address);
                    }
                    ahead.drain(..length);
                    return Ok(ahead);
                }
                Ok(ProxyDecoded::Partial) => {
                    let wanted = ahead.len() + 1;
                    if !self.fill(&mut ahead, wanted, until).await? {
                        return Err(self.proxy_failed("it did not come in time"));
                    }
                }
                Err(error) => return Err(self.proxy_failed(&error.to_string())),
            }
        }
    }

    fn proxy_failed(&self, why: &str) -> ClosedReason {
        tracing::warn!("Error reading PROXY protocol header from {}: {why}", self.connection.remote);
        self.record_end(Symptom::ProxyHeaderInvalid, monitor_api::without_quoted(why));
        ClosedReason::ProtocolViolation
    }

    /// Whether TLS comes next. Where plain connections are accepted too, the client's first byte tells.
    async fn wants_tls(
        &mut self,
        tls: &ListenerTls,
        greeting: Greeting,
        ahead: &mut Vec<u8>,
    ) -> Result<bool, ClosedReason> {
        if greeting.is_handshake_first || !tls.allows_plain {
            return Ok(true);
        }
        self.fill(ahead, 1, self.now() + tls.checks.timeout).await?;
        Ok(ahead.first() == Some(&HANDSHAKE_RECORD))
    }

    /// Puts TLS on; returns what the client has sent behind its part of the handshake.
    pub(crate) async fn secure(
        &mut self,
        tls: &Arc<ListenerTls>,
        greeting: Greeting,
        ahead: Vec<u8>,
    ) -> Result<Vec<u8>, ClosedReason> {
        let start = self.now();
        if !tls.allows_handshake(start) {
            self.record_end(Symptom::TlsRateLimit, ServerError::ConnectionThrottling);
            let reason = ClosedReason::MaxConnectionsExceeded;
            self.connection.send(ConnectionCommand::Refuse(ServerError::ConnectionThrottling, reason));
            self.take_mail().await?;
            return Err(reason);
        }
        self.log(&LogLine::Debug("Starting TLS client connection handshake".to_owned()));
        self.authorities.clone_from(&tls.authorities);
        if ahead.is_empty() {
            self.admission.begin(self.connection.kind);
        }
        self.run_handshake(|| tls.accept(), &tls.checks, greeting, ahead).await
    }

    async fn run_handshake(
        &mut self,
        new_stream: impl Fn() -> Result<TlsStream, rustls::Error>,
        tls: &PeerChecks,
        greeting: Greeting,
        ahead: Vec<u8>,
    ) -> Result<Vec<u8>, ClosedReason> {
        let start = self.now();
        let stream = new_stream().map_err(|error| self.handshake_failed(&error.to_string()))?;
        self.link.begin_tls(stream).map_err(|error| self.handshake_failed(&error.to_string()))?;
        let early = self.shake_hands(greeting, ahead, start + tls.timeout).await?;
        if let Err(reason) = self.check_peer(tls, start + tls.timeout).await {
            if let Ok(unused) = new_stream() {
                self.link.refuse_certificate(unused);
            }
            return Err(reason);
        }
        self.record_peer(greeting)?;
        // What others have put into the queue meanwhile had to wait.
        self.connection.outbound.resume(&mut self.context.batch.borrow_mut().pool);
        Ok(early)
    }

    async fn shake_hands(
        &mut self,
        greeting: Greeting,
        mut ahead: Vec<u8>,
        until: Moment,
    ) -> Result<Vec<u8>, ClosedReason> {
        let mut plain = Vec::new();
        let mut is_first = true;
        if self.session.peer().is_some_and(|peer| peer.dial().is_some()) {
            self.take_records(&mut ahead, &mut plain).map_err(|error| self.handshake_failed(&error.to_string()))?;
        }
        // Probes also leave in the middle of a handshake, but they do not read an INFO before it.
        let has_read_info = !greeting.is_handshake_first && ClientPort::of(&self.connection) == ClientPort::Standard;
        let is_client = has_read_info && self.session.peer().is_none();
        loop {
            let filled = self.fill(&mut ahead, 1, until).await;
            if is_client && !is_first && matches!(filled, Err(ClosedReason::ClientClosed | ClosedReason::ReadError)) {
                let detail = "it has left during the handshake, as clients do that reject the server's certificate";
                self.record_end(Symptom::TlsFailed, detail);
            }
            if !filled? {
                self.log(&LogLine::Error("TLS handshake timeout".to_owned()));
                self.record_end(Symptom::TlsTimeout, "TLS handshake timeout");
                return Err(ClosedReason::TlsHandshakeError);
            }
            if std::mem::take(&mut is_first) && ahead.first() != Some(&HANDSHAKE_RECORD) {
                if !STARTS_WITHOUT_TLS.iter().any(|start| ahead.starts_with(start)) {
                    self.record_end(Symptom::Probe, "it did not begin with TLS");
                }
                return Err(self.handshake_failed("first record does not look like a TLS handshake"));
            }
            match self.take_records(&mut ahead, &mut plain) {
                Ok(Progress::Open) if ahead.is_empty() => return Ok(plain),
                Ok(Progress::Open | Progress::Handshaking) => {}
                // With TLS 1.3, one read can have the end of the handshake, messages and the end of the connection.
                Ok(Progress::PeerClosed) if self.link.end_reading_after_handshake() => return Ok(plain),
                Ok(Progress::PeerClosed) => return Err(self.handshake_failed("the client has closed it")),
                Err(error) => return Err(self.handshake_failed(&error.to_string())),
            }
        }
    }

    /// Hands received bytes to TLS, as many as fit at a time.
    fn take_records(&mut self, ahead: &mut Vec<u8>, plain: &mut Vec<u8>) -> std::io::Result<Progress> {
        let count = ahead.len().min(READ_BYTES);
        let progress = {
            let mut scratch = self.context.scratch.borrow_mut();
            let bytes = &mut scratch[..READ_START + count];
            bytes[READ_START..].copy_from_slice(&ahead[..count]);
            self.link.receive_tls(bytes, READ_START, plain)
        };
        ahead.drain(..count);
        self.wait_for_link();
        progress
    }

    fn handshake_failed(&self, why: &str) -> ClosedReason {
        let remedy = self.session.peer().map_or("", |_| "; check the tls blocks and certificates of both servers");
        self.log(&LogLine::Error(format!("TLS handshake error: {why}{remedy}")));
        let symptom = if self.session.peer().is_some() { Symptom::LinkRefused } else { Symptom::TlsFailed };
        self.record_end(symptom, format_args!("TLS handshake error: {why}"));
        ClosedReason::TlsHandshakeError
    }

    /// Asks the authorities about the client's certificates, where that is wanted. It counts as part of the handshake.
    async fn check_peer(&mut self, tls: &PeerChecks, until: Moment) -> Result<(), ClosedReason> {
        let Some(check) = tls.ocsp.clone() else { return Ok(()) };
        let chain = self.link.agreement(|stream| stream.peer_certificates().to_vec());
        let Some((_, chain)) = chain else { return Err(self.handshake_failed("nothing was agreed on")) };
        // The handshake accepts that only with `verify: optional`.
        if chain.is_empty() && self.authorities.is_some() {
            return Ok(());
        }
        let left = (until + self.admission.waited).since(self.now());
        let turn = self.wait_for_turn(&self.context.ocsp_cache_turns, || {}).await?;
        let (lookup, shown) = (check.clone(), chain.clone());
        let is_known_good = threads::tasks::run_alone("ocsp-check", move || {
            let _turn = turn;
            lookup.is_known_good(&shown)
        });
        if matches!(tokio::time::timeout(left, is_known_good).await, Ok(Ok(true))) {
            return Ok(());
        }
        let turn = self.wait_for_turn(&self.context.ocsp_turns, || {}).await?;
        let checked = threads::tasks::run_alone("ocsp-check", move || {
            let _turn = turn;
            check.check(&chain)
        });
        match tokio::time::timeout(left, checked).await {
            Ok(Ok(Ok(()))) => Ok(()),
            Ok(Ok(Err(rejected))) => {
                let is_server = self.session.peer().is_some_and(|peer| peer.dial().is_some());
                let verdict = if is_server { "server not OCSP valid" } else { "client not OCSP valid" };
                let reason = self.handshake_failed(&format!("{verdict}: {}", rejected.reason));
                let shared = &self.context.shared;
                let kind = self.connection.kind.name();
                shared.events.ocsp_rejected(
                    &mut self.context.batch.borrow_mut(),
                    &shared.published,
                    shared.clock.now(),
                    kind,
                    verdict,
                    *rejected,
                );
                Err(reason)
            }
            Ok(Err(error)) => Err(self.handshake_failed(&format!("cannot check the certificate: {error}"))),
            Err(_) => Err(self.handshake_failed("the authorities took too long")),
        }
    }

    /// Notes what the handshake found out: for monitoring, for pinning, and for users that certificates name.
    fn record_peer(&mut self, greeting: Greeting) -> Result<(), ClosedReason> {
        let found = self.link.agreement(|stream| describe_peer(stream.peer_certificates()));
        let Some((agreement, peer)) = found else { return Err(self.handshake_failed("nothing was agreed on")) };
        self.log(&LogLine::Debug("TLS handshake complete".to_owned()));
        let version = agreement.version;
        let suite = &agreement.cipher_suite;
        self.log(&LogLine::Debug(format!("TLS version {version}, cipher suite {suite}")));
        self.connection.update_details(|details| {
            details.tls_version = version.to_owned();
            details.tls_cipher.clone_from(suite);
            details.tls_first = greeting.is_handshake_first;
            details.tls_peer_certificates = peer.certificates;
        });
        if let Some(identity) = peer.identity {
            self.session.set_certificate(identity);
        }
        self.check_pin()
    }

    /// Checks the certificate against the current options; a reload may have changed them since the handshake began.
    pub(crate) fn check_pin(&self) -> Result<(), ClosedReason> {
        let settings = self.context.shared.peering.settings();
        let purpose = self.session.peer().and_then(PeerSession::dial).map(|dial| &dial.purpose);
        let is_pinned = crate::tls::is_pinned(&settings.options, &self.connection, purpose);
        if is_pinned { Ok(()) } else { Err(self.handshake_failed("certificate not pinned")) }
    }
}
