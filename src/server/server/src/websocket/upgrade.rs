//! How a WebSocket connection opens, on either side: TLS, the HTTP request and its response, then the session.

use std::rc::Rc;
use std::sync::Arc;

use clock::{Moment, Rng};
use monitor_api::Symptom;
use protocol::ClosedReason;
use server_core::{CookieCredentials, Greeting, LogLine, asks_for_websocket};
use server_links::PeerSession;
use websocket::{Cookies, FrameWriter, Framing, Rejection, Solicitation, Upgrade};

use super::{FrameInput, WebsocketPort, setup_of};
use crate::client_port::ClientPort;
use crate::connection::Driver;
use crate::network::READ_START;
use crate::session::{Arrival, Session};
use crate::tls::{ListenerTls, Progress};

impl Driver {
    /// Opens a connection on the WebSocket port, and replaces its session with the one that the request selects.
    pub(crate) async fn accept_upgrade(&mut self) -> Result<(), ClosedReason> {
        let Session::Upgrade(session) = &self.session else { return Err(ClosedReason::InternalClient) };
        let port = Arc::clone(&session.port);
        self.record_newcomer(0);
        let mut input = match self.context.shared.tls.of_clients(ClientPort::Websocket) {
            Some(tls) => self.secure_upgrade(&tls).await?,
            None => Vec::new(),
        };
        let upgrade = self.read_request(&port, &mut input).await?;
        self.replace_session(&upgrade);
        // Until now, no reload could find the connection.
        self.check_pin()?;
        if self.session.has_to_log_in() {
            self.record_newcomer(0);
        }
        self.check_connections_max();
        self.begin_frames(upgrade.framing, upgrade.response, &input[upgrade.taken..])
    }

    /// Begins TLS. A client that sends plain HTTP instead gets a response that it can read.
    async fn secure_upgrade(&mut self, tls: &Arc<ListenerTls>) -> Result<Vec<u8>, ClosedReason> {
        let mut ahead = Vec::new();
        if !self.read_more(&mut ahead, self.now() + tls.checks.timeout).await? {
            self.log(&LogLine::Error("TLS handshake timeout".to_owned()));
            self.record_end(Symptom::TlsTimeout, "TLS handshake timeout");
            return Err(ClosedReason::TlsHandshakeError);
        }
        if ahead.first().is_some_and(u8::is_ascii_alphabetic) {
            let rejection = Rejection::Malformed("the client does not use TLS; connect with a wss:// URL");
            self.log(&LogLine::Error(format!("TLS handshake error: {rejection}")));
            self.reject(&ahead, &rejection);
            return Err(ClosedReason::TlsHandshakeError);
        }
        self.record_newcomer(ahead.len());
        self.secure(tls, Greeting::default(), ahead).await
    }

    async fn read_request(&mut self, port: &WebsocketPort, input: &mut Vec<u8>) -> Result<Upgrade, ClosedReason> {
        let until = self.now() + port.handshake_timeout;
        let mut seen = 0;
        let rejection = loop {
            match port.acceptor.respond(input, seen, self.link.has_tls()) {
                Ok(Some(upgrade)) => return Ok(upgrade),
                Ok(None) => seen = input.len(),
                Err(rejection) => break rejection,
            }
            if !self.read_more(input, until).await? {
                self.log(&LogLine::Debug("websocket handshake error: the request did not come in time".to_owned()));
                return Err(ClosedReason::AuthenticationTimeout);
            }
            self.record_newcomer(input.len() + self.link.bytes_kept());
        };
        self.log(&LogLine::Error(format!("websocket handshake error: {rejection}")));
        self.reject(input, &rejection);
        Err(ClosedReason::ProtocolViolation)
    }

    fn reject(&mut self, request: &[u8], rejection: &Rejection) {
        let symptom = if asks_for_websocket(request) { Symptom::WebsocketRefused } else { Symptom::Probe };
        self.record_end(symptom, rejection);
        self.send_head(&rejection.response());
    }

    /// The new connection has the number of the old one, and what the TLS handshake has found out.
    fn replace_session(&mut self, upgrade: &Upgrade) {
        let setup = setup_of(upgrade.endpoint);
        let id = self.connection.id;
        let remote = self.connection.remote.address();
        let arrival = Arrival { id, remote, is_websocket: true, forwarded_for: upgrade.forwarded_for };
        self.set_known();
        let (session, connection) = Session::new(&self.context.shared, &self.link, setup, arrival);
        let found = std::mem::replace(&mut self.connection, connection).details();
        self.connection.update_details(|details| *details = found);
        if let Session::Upgrade(old) = std::mem::replace(&mut self.session, session)
            && let Some(certificate) = old.certificate
        {
            self.session.set_certificate(certificate);
        }
        if let Session::Client(client) = &mut self.session
            && upgrade.cookies != Cookies::default()
        {
            let Cookies { jwt, user, password, token } = upgrade.cookies.clone();
            client.set_cookies(CookieCredentials { jwt, user, password, token });
        }
        self.log_creation();
    }

    /// Opens a leafnode connection to a `ws://` or `wss://` URL. A `tls` block turns TLS on for both.
    pub(crate) async fn solicit_upgrade(&mut self) -> Result<(), ClosedReason> {
        let dial = self.session.peer().and_then(PeerSession::dial).cloned().ok_or(ClosedReason::InternalClient)?;
        let remote = dial.websocket_remote().ok_or(ClosedReason::InternalClient)?;
        let has_tls = dial.url.scheme == "wss" || dial.tls.is_some();
        let mut input = if has_tls { self.secure_solicited().await? } else { Vec::new() };
        let solicitation = Solicitation {
            key: secret(),
            offers_deflate: remote.websocket.compression,
            declines_masks: remote.websocket.no_masking,
            new_mask: secret,
        };
        self.send_head(&solicitation.request(&dial.url.authority(), &dial.url.path));
        let until = self.now() + remote.timeouts.0;
        let cause = loop {
            match solicitation.response(&input) {
                Ok(Some((framing, taken))) => return self.begin_frames(framing, Vec::new(), &input[taken..]),
                Ok(None) => {}
                Err(error) => break error.to_string(),
            }
            if !self.read_more(&mut input, until).await? {
                break "no response within first_info_timeout".to_owned();
            }
        };
        self.log(&LogLine::Error(format!(
            "Error soliciting websocket connection: {cause}; check that {} is the WebSocket port of a server with a leafnode \
             port, and that the URL begins with wss:// exactly if that port has TLS",
            dial.url.authority()
        )));
        self.record_end(Symptom::LinkRefused, monitor_api::without_quoted(&cause));
        // The session reports other reasons as the fault of the hub.
        self.connection.send(server_core::ConnectionCommand::Close(ClosedReason::ProtocolViolation));
        self.take_mail().await.and(Err(ClosedReason::ProtocolViolation))
    }

    fn send_head(&mut self, head: &[u8]) {
        let connection = Arc::clone(&self.connection);
        self.with_batch(|_, batch| batch.append_protocol(&connection, head));
        self.flush_now();
    }

    /// Reads once, and appends what that brings after decrypting; `false` if nothing came in time.
    async fn read_more(&mut self, input: &mut Vec<u8>, until: Moment) -> Result<bool, ClosedReason> {
        let Some(count) = self.receive(until).await? else { return Ok(false) };
        let context = Rc::clone(&self.context);
        let bytes = &mut context.scratch.borrow_mut()[..READ_START + count];
        if !self.link.has_tls() {
            input.extend_from_slice(&bytes[READ_START..]);
            return Ok(true);
        }
        let progress = self.link.receive_tls(bytes, READ_START, input);
        self.wait_for_link();
        match progress {
            Ok(Progress::Open | Progress::Handshaking) => Ok(true),
            Ok(Progress::PeerClosed) => Err(ClosedReason::ClientClosed),
            Err(error) => Err(self.tls_failed(&error)),
        }
    }

    /// Sends the response, if this side has one, and starts the session. `early` are frames that have come already.
    fn begin_frames(&mut self, framing: Framing, response: Vec<u8>, early: &[u8]) -> Result<(), ClosedReason> {
        self.link.begin_frames(
            FrameWriter::new(framing, response),
            self.session.peer().map(PeerSession::compressor).cloned(),
        );
        self.frames = Some(Box::new(FrameInput::new(framing, early)));
        if let Session::Peer(peer) = &mut self.session
            && framing.has_deflate
        {
            peer.exclude_compression();
        }
        self.limit_compressed();
        self.flush_frames()?;
        self.greet(Greeting::default());
        self.begin_session(&[]);
        Ok(())
    }
}

fn secret<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    Rng::secret_bytes(&mut bytes);
    bytes
}
