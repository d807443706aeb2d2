//! INFO and CONNECT.

use std::net::IpAddr;
use std::sync::atomic::Ordering;

use clock::Moment;
use protocol::{ClientAccount, ClientPart, ClosedReason, Info, InfoLine, ServerError};

use super::timers::Timers;
use super::{ClientSession, LogLine, Phase, Secrets};
use crate::batch::Batch;

/// The newest client protocol: INFO may come at any time.
const PROTOCOL_MAX: i64 = 1;

/// Room for an INFO line of common length.
const INFO_BYTES: usize = 768;

/// What the first INFO depends on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Greeting {
    /// TLS came, or is to come, before INFO: it is required even if plain connections are accepted too.
    pub is_handshake_first: bool,
    /// The address is that of a proxy, which is nobody's business; the client's is not known yet.
    pub hides_address: bool,
}

/// Credentials from the cookies of a WebSocket upgrade. They fill the fields that the first CONNECT leaves empty.
pub struct CookieCredentials {
    pub jwt: String,
    pub user: String,
    /// For `pass`.
    pub password: String,
    /// For `auth_token`.
    pub token: String,
}

impl std::fmt::Debug for CookieCredentials {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("CookieCredentials([redacted])")
    }
}

/// In what an INFO differs from what the server tells everybody.
#[derive(Debug, Clone, Copy)]
struct InfoChange {
    requires_tls: bool,
    is_lame_duck: bool,
}

impl ClientSession {
    /// Greets the client with INFO.
    pub fn greet(&mut self, batch: &mut Batch, greeting: Greeting) {
        let ip = (!greeting.hides_address).then(|| self.connection.remote.ip());
        let change = InfoChange { requires_tls: greeting.is_handshake_first, is_lame_duck: false };
        self.write_info(batch, ip, None, change);
    }

    /// The connection is ready for the client's first operation: from now on it has to come in time.
    pub fn handle_opened(&mut self, now: Moment) {
        let settings = &self.view.settings;
        let connection_type = self.connection.connection_type;
        // No PING finds out whether a translated client is gone that never logs in.
        let is_open = self.is_translated && !self.view.authenticator.of_type(connection_type).is_required();
        let auth_timeout = settings.auth_timeout_of(connection_type);
        let auth_timeout = if is_open { auth_timeout.max(settings.ping_interval) } else { auth_timeout };
        self.timers = Timers::new(self.identity.account.is_none().then_some(auth_timeout), now);
    }

    /// Notes the cookies of the client; before CONNECT.
    pub fn set_cookies(&mut self, cookies: CookieCredentials) {
        self.identity.cookies = Some(Box::new(cookies));
    }

    fn use_cookies(&mut self) {
        let Some(cookies) = self.identity.cookies.take() else { return };
        let options = &mut self.options;
        let CookieCredentials { jwt, user, password, token } = *cookies;
        let fields = [&mut options.jwt, &mut options.user, &mut options.pass, &mut options.auth_token];
        for (field, value) in fields.into_iter().zip([jwt, user, password, token]).filter(|(field, _)| field.is_empty())
        {
            *field = value;
        }
    }

    pub(super) fn send_connect_info(&mut self, batch: &mut Batch) {
        self.send_info(batch, true, false);
    }

    pub(super) fn send_info(&mut self, batch: &mut Batch, answers_ping: bool, is_lame_duck: bool) {
        let account = self.identity.account.as_ref().filter(|_| answers_ping);
        let account = account.map(|account| ClientAccount {
            name: account.name.as_str(),
            is_system: self.view.is_system_account(account),
        });
        let change = InfoChange { requires_tls: false, is_lame_duck };
        self.write_info(batch, Some(self.connection.remote.ip()), account, change);
    }

    fn write_info(
        &self,
        batch: &mut Batch,
        ip: Option<IpAddr>,
        account: Option<ClientAccount<'_>>,
        change: InfoChange,
    ) {
        let client = ClientPart { id: self.connection.id.0, ip, nonce: &self.identity.nonce, account };
        let mut line = Vec::with_capacity(INFO_BYTES);
        match self.changed_info(change) {
            Some(info) => InfoLine::new(&info).write(&client, &mut line),
            None => self.view.info_line.write(&client, &mut line),
        }
        batch.append_protocol(&self.connection, &line);
    }

    /// What the connection is told of the server, where that differs from what all are told.
    fn changed_info(&self, change: InfoChange) -> Option<Info> {
        let common = &self.view.info;
        let max_payload = i64::try_from(self.limits.payload_max).unwrap_or(i64::MAX);
        let tls_required = common.tls_required || change.requires_tls;
        let ldm = common.ldm || change.is_lame_duck;
        if self.connection.is_websocket() {
            let port = &self.view.settings.websocket;
            return Some(Info {
                host: port.host.clone(),
                port: port.port,
                auth_required: self.view.authenticator.of_type(self.connection.connection_type).is_required(),
                tls_required: port.has_tls,
                tls_available: port.has_tls,
                connect_urls: port.connect_urls.clone(),
                max_payload,
                ldm,
                ..common.clone()
            });
        }
        let is_common = (max_payload, tls_required, ldm) == (common.max_payload, common.tls_required, common.ldm);
        (!is_common).then(|| Info { max_payload, tls_required, ldm, ..common.clone() })
    }

    pub(super) fn handle_connect(&mut self, batch: &mut Batch, json: &[u8]) {
        self.connect_received(batch);
        let before = self.identity.grant.is_some().then(|| self.claim());
        if let Err(error) = self.options.update(json) {
            self.log(LogLine::Error(error.to_string()));
            self.fail(batch, None, ClosedReason::ProtocolViolation);
            return;
        }
        self.use_cookies();
        self.connection.record_activity(batch.now.wall);
        self.record_description();
        // Without trusted operators a JWT proves nothing.
        if !self.view.authenticator.takes_jwts() {
            self.options.jwt = String::new();
        }
        let headers = self.options.headers && self.view.settings.headers;
        self.limits.headers = headers;
        self.connection.headers.store(headers, Ordering::Relaxed);
        // A second CONNECT may lead into another account: nothing stays behind in the old one.
        self.remove_all_subscriptions(batch);
        if before.is_some_and(|before| before == self.claim() && !self.brings_evidence()) {
            self.record_details();
        } else {
            self.authenticate(batch);
        }
        if self.phase == Phase::Active {
            self.finish_connect(batch);
        }
    }

    /// Whom the client says to be.
    fn claim(&self) -> (String, String) {
        (self.options.user.clone(), self.options.nkey.clone())
    }

    /// Whether the last CONNECT says something that has to be checked. Secrets are put aside, so what is there is new; one
    /// that only changes other options leaves the client who it is.
    fn brings_evidence(&self) -> bool {
        let options = &self.options;
        let texts =
            [&options.jwt, &options.pass, &options.auth_token, &options.sig, &options.proxy_sig, &options.account];
        options.new_account || texts.into_iter().any(|text| !text.is_empty())
    }

    /// What is left to check once the client is known.
    pub(super) fn finish_connect(&mut self, batch: &mut Batch) {
        if !(0..=PROTOCOL_MAX).contains(&self.options.protocol) {
            self.refuse(batch, ServerError::InvalidClientProtocol, ClosedReason::BadClientProtocolVersion);
            return;
        }
        if self.options.no_responders && !self.limits.headers {
            self.refuse(batch, ServerError::NoRespondersRequiresHeaders, ClosedReason::NoRespondersRequiresHeaders);
            return;
        }
        if self.options.verbose {
            self.send_ok(batch);
        }
        // Secrets have done their duty, unless a new configuration asks for them.
        let password = std::mem::take(&mut self.options.pass);
        let token = std::mem::take(&mut self.options.auth_token);
        let has_claims = self.identity.grant.as_ref().is_some_and(|grant| grant.has_claims());
        if !has_claims && (!password.is_empty() || !token.is_empty()) {
            self.identity.secrets = Some(Box::new(Secrets { password, token }));
        }
        self.options.jwt = String::new();
        self.options.sig = String::new();
        self.options.proxy_sig = String::new();
    }
}
