//! INFO and CONNECT.
//!
//! The server greets with INFO, and sends it again for each [`InfoCause`]. `handle_connect` takes the client's options and begins
//! the login. `finish_connect` follows when that has succeeded, which may be later. A client may repeat CONNECT, and is then
//! authenticated again only if it names another user or sends credentials.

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
    /// The address is that of a proxy, which clients must not learn. The client's own is not known yet.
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

/// Why a client that has logged in receives another INFO.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum InfoCause {
    /// The client learns its account and the limits of that.
    FirstPing,
    /// The server's INFO has changed.
    Update,
    LameDuck,
}

/// How an INFO differs from the one that all clients receive.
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

    /// Starts the timeout of the login, once the connection is ready for the client's first operation.
    pub fn handle_opened(&mut self, now: Moment) {
        let settings = &self.view.settings;
        let connection_type = self.connection.connection_type;
        // A translated client receives no PING, so only this timeout ends one that never logs in. If it needs no credentials, it
        // gets at least the interval of a PING.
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
        let fill = |field: &mut String, cookie: String| {
            if field.is_empty() {
                *field = cookie;
            }
        };
        fill(&mut options.jwt, jwt);
        fill(&mut options.user, user);
        fill(&mut options.pass, password);
        fill(&mut options.auth_token, token);
    }

    pub(super) fn send_info(&mut self, batch: &mut Batch, cause: InfoCause) {
        let account = self.identity.account.as_ref().map(|account| ClientAccount {
            name: account.name.as_str(),
            is_system: self.view.is_system_account(account),
        });
        let change = InfoChange { requires_tls: false, is_lame_duck: cause == InfoCause::LameDuck };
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

    /// Returns the INFO for this connection; `None` if the common one fits, which is already encoded.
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
        let logged_in_as = self.identity.grant.is_some().then(|| self.claim());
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
        let keeps_login = logged_in_as.is_some_and(|user| user == self.claim() && !self.has_new_credentials());
        if keeps_login {
            self.record_details();
        } else {
            self.authenticate(batch);
        }
        if self.phase == Phase::Active {
            self.finish_connect(batch);
        }
    }

    /// The user name and the NKey that the client has sent.
    fn claim(&self) -> (String, String) {
        (self.options.user.clone(), self.options.nkey.clone())
    }

    /// Whether the last CONNECT has anything to authenticate. `finish_connect` clears the secrets, so any in the options are new.
    fn has_new_credentials(&self) -> bool {
        let options = &self.options;
        let texts =
            [&options.jwt, &options.pass, &options.auth_token, &options.sig, &options.proxy_sig, &options.account];
        options.new_account || texts.into_iter().any(|text| !text.is_empty())
    }

    /// Checks the options of a client that has logged in, and removes its secrets from them.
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
        // A reload checks the password or token again, unless the login rests on claims.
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
