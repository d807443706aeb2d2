//! Who the client is: evidence to the authenticator, and what its decision means.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{ConnectEvidence, Decision, DenyReason, Evidence, Grant, JwtUser, Login, PeerIdentity, ReplyPermits};
use clock::Now;
use monitor_api::Symptom;
use protocol::{ClosedReason, ConnectOptions, ServerError};

use super::renewal::Review;
use super::{ClientSession, LogLine, Phase, SessionOutput};
use crate::batch::Batch;
use crate::connection::ConnectionCommand;

/// What stands in reports for a token.
const REDACTED: &str = "[REDACTED]";

impl ClientSession {
    /// Notes whom the client's verified certificate names; before CONNECT.
    pub fn set_certificate(&mut self, certificate: PeerIdentity) {
        self.identity.certificate = Some(Box::new(certificate));
    }

    /// Where authentication is required, CONNECT has to be the first operation, unless there is a `no_auth_user`.
    ///
    /// Returns whether the bytes are refused.
    pub(super) fn refuses_before_connect(&mut self, batch: &mut Batch, next: &[u8]) -> bool {
        let Some(first) = next.first() else { return false };
        if let Some(hint) = other_protocol(next) {
            self.log(LogLine::Error(hint.to_owned()));
            let is_probe = next.starts_with(b"GET ") && !asks_for_websocket(next);
            let symptom = if is_probe { Symptom::Probe } else { Symptom::WrongProtocol };
            self.connection.record_end(symptom, batch.now.mono, || hint.to_owned());
        }
        if self.identity.account.is_some() || first.eq_ignore_ascii_case(&b'C') {
            return false;
        }
        let decision = self.view.authenticator.authenticate(&Evidence::nothing(self.connection.connection_type));
        if !matches!(decision, Decision::Allowed(_)) {
            self.connection.record_end(Symptom::Probe, batch.now.mono, || "it did not begin with CONNECT".to_owned());
        }
        match decision {
            Decision::Allowed(grant) => {
                self.connect_received(batch);
                self.accept(batch, grant);
            }
            Decision::NeedsPasswordCheck(_)
            | Decision::NeedsAccount(_)
            | Decision::NeedsCallout(_)
            | Decision::NeedsKeys(_) => self.deny(batch, DenyReason::CredentialsMissing),
            Decision::Denied(reason) => self.deny(batch, reason),
        }
        self.phase == Phase::Closed
    }

    /// Decides about the client from what CONNECT said.
    pub(super) fn authenticate(&mut self, batch: &mut Batch) {
        let options = &self.options;
        let nonce = self.identity.nonce.as_bytes();
        let (proxy, proxy_key) = self.view.trusted_proxies.check(&options.proxy_sig, nonce);
        if let Some(key) = proxy_key {
            self.connection.update_details(|details| key.clone_into(&mut details.proxy_key));
        }
        self.identity.proxy_key = proxy_key.map(Box::from);
        let evidence = Evidence {
            connection_type: self.connection.connection_type,
            user: &options.user,
            password: &options.pass,
            token: &options.auth_token,
            nkey: &options.nkey,
            signature: &options.sig,
            nonce,
            designates_account: options.new_account || !options.account.is_empty(),
            certificate: self.identity.certificate.as_deref(),
            proxy,
            connect: Some(ConnectEvidence {
                jwt: &options.jwt,
                name: &options.name,
                lang: &options.lang,
                version: &options.version,
                protocol: options.protocol,
                address: self.connection.remote.ip(),
                now: batch.now.wall,
            }),
        };
        let decision = self.view.authenticator.authenticate(&evidence);
        self.decided(batch, decision);
    }

    fn decided(&mut self, batch: &mut Batch, decision: Decision) {
        match decision {
            Decision::Allowed(grant) => self.accept(batch, grant),
            Decision::Denied(reason) => self.deny(batch, reason),
            Decision::NeedsPasswordCheck(check) => {
                self.phase = Phase::CheckingPassword;
                self.outputs.push_back(SessionOutput::CheckPassword(check));
            }
            Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                self.phase = Phase::CheckingPassword;
                self.outputs.push_back(SessionOutput::FinishLogin(Box::new(decision)));
            }
        }
    }

    /// Goes on with what a password check decided, and with the bytes that came meanwhile.
    pub fn handle_password_checked(&mut self, batch: &mut Batch, decision: Decision) {
        if self.phase != Phase::CheckingPassword {
            return;
        }
        if std::mem::take(&mut self.identity.is_judged_anew) {
            self.phase = Phase::Active;
            let verdict = Review::new(self, &self.view).verdict_of(decision);
            self.follow(batch, verdict);
        } else {
            self.phase = Phase::AwaitingConnect;
            // The account may be new, or may have changed since the decision.
            let is_outdated = matches!(&decision, Decision::Allowed(grant) if grant.has_claims())
                && self.published.generation() != self.view_generation;
            if is_outdated {
                self.view_generation = self.published.generation();
                self.view = self.published.view();
            }
            self.decided(batch, decision);
            if is_outdated && self.phase == Phase::Active {
                self.apply_view(batch);
            }
            if self.phase == Phase::Active {
                self.finish_connect(batch);
            }
        }
        let rest = std::mem::take(&mut self.rest);
        if !rest.is_empty() {
            self.handle_bytes(batch, &rest);
        }
    }

    pub(super) fn deny(&mut self, batch: &mut Batch, reason: DenyReason) {
        let token =
            self.view.authenticator.describe_refused_token(&self.options.auth_token, &self.options.pass, reason);
        let cause = format!("{reason}{token}");
        self.record_denied(batch, reason, &cause);
        let closed = super::closed_reason_of(reason);
        let user = match (self.options.nkey.as_str(), self.options.user.as_str()) {
            // Seeds, which somebody may give by mistake, begin with S.
            (nkey, _) if nkey.starts_with('U') => {
                format!(" - Nkey {:?}", self.view.authenticator.name_of_nkey(nkey).unwrap_or(nkey))
            }
            (_, "") => String::new(),
            (_, user) => format!(" - User {:?}", shown_user(user)),
        };
        self.log(LogLine::Error(format!("authentication error{user}: {cause}")));
        if self.view.authenticator.may_show_jwt(&self.options.jwt) {
            self.connection.update_details(|details| details.rejected_jwt = Some(self.options.jwt.as_str().into()));
        }
        self.outputs.push_back(SessionOutput::AuthenticationFailed(closed, reason));
        if reason.is_passing() {
            let cause = if reason.is_unchecked() { "Token Cannot Be Checked Yet" } else { "Token Not Valid Now" };
            self.write_error_text(batch, &format!("{cause}, {}", ServerError::RETRY_LOGIN));
            return self.close(closed);
        }
        self.fail(batch, Some(ServerError::AuthorizationViolation), closed);
    }

    /// The client is who it says: it joins its account.
    pub(super) fn accept(&mut self, batch: &mut Batch, grant: Grant) {
        let Some(entry) = self.view.accounts.get(&grant.account) else {
            self.fail(batch, Some(ServerError::AuthorizationViolation), ClosedReason::MissingAccount);
            return;
        };
        let state = Arc::clone(&entry.state);
        if self.published.is_drained() && self.phase != Phase::Active && !self.view.is_system_account(&state) {
            self.connection.record_end(Symptom::Drained, batch.now.mono, || "it has to use another server".to_owned());
            // Clients know this error, and try another server.
            return self.fail(
                batch,
                Some(ServerError::MaximumConnectionsExceeded),
                ClosedReason::MaxConnectionsExceeded,
            );
        }
        if let Err(refusal) = self.throttle.log_in(&self.connection, entry.allowance(&grant), batch.now.mono) {
            let user = grant.shown_user().unwrap_or_default();
            self.connection.update_details(|details| {
                details.account = Some(state);
                user.clone_into(&mut details.user);
            });
            self.log(LogLine::Error(format!("{refusal} - User {user:?}")));
            self.connection.record_end(Symptom::UserMaxConnections, batch.now.mono, || refusal.to_string());
            // Clients know this error, and try another server.
            let told = Some(ServerError::MaximumAccountConnectionsExceeded);
            return self.fail(batch, told, ClosedReason::MaxAccountConnectionsExceeded);
        }
        let limits = entry.limits;
        self.leave_account();
        if !state.take_connection(limits.connections_max) {
            // Reports tell whose limit it was.
            self.connection.update_details(|details| details.account = Some(state));
            self.log(LogLine::Error("maximum account active connections exceeded".to_owned()));
            let told = Some(ServerError::MaximumAccountConnectionsExceeded);
            self.fail(batch, told, ClosedReason::MaxAccountConnectionsExceeded);
            return;
        }
        self.identity.has_account_place = true;
        self.identity.account = Some(state);
        self.apply_grant(grant, batch.now);
        self.apply_limits();
        self.phase = Phase::Active;
        self.record_details();
        // The hub only notifies the connections that it finds in a changed account.
        if self.published.generation() != self.view_generation {
            self.connection.send(ConnectionCommand::Reauthorize);
        }
        self.outputs.push_back(SessionOutput::Authenticated);
    }

    pub(super) fn leave_account(&mut self) {
        if std::mem::take(&mut self.identity.has_account_place)
            && let Some(account) = &self.identity.account
        {
            account.release_connection();
        }
    }

    /// Takes over a grant's permissions.
    pub(super) fn apply_grant(&mut self, grant: Grant, now: Now) {
        self.timers.expires_at = grant.expires_at(now);
        self.connection.update_details(|details| {
            details.jwt_user.clone_from(&grant.jwt_user);
            details.token_expires = grant.token_expires();
            details.password_entry = grant.password_entry();
        });
        let permissions = &grant.permissions;
        self.identity.permissions = Some(Arc::clone(permissions));
        self.connection.permissions.store(Some(Arc::clone(permissions)));
        let responses = permissions.config().responses;
        let account = self.view.accounts.get(&grant.account).map_or(&self.view.global_account, |entry| &entry.state);
        let new_permits = |responses| Box::new(ReplyPermits::new(responses, account.table_charge(&self.view.memory)));
        match (responses, &mut *self.connection.reply_permits.lock()) {
            (Some(responses), Some(permits)) => permits.set_permission(responses),
            (responses, permits) => *permits = responses.map(new_permits),
        }
        self.connection.has_reply_permits.store(responses.is_some(), Ordering::Relaxed);
        self.identity.grant = Some(Box::new(grant));
        // Its entries depend on the permissions, and its counts belong to the earlier account and user.
        self.cache = None;
    }

    /// The limits of the server, narrowed by those of the account.
    pub(super) fn apply_limits(&mut self) {
        let settings = &self.view.settings;
        let account_max = self.account_limits().payload_max.map(|max| usize::try_from(max).unwrap_or(usize::MAX));
        self.limits.payload_max = account_max.map_or(settings.payload_max, |max| max.min(settings.payload_max));
        self.limits.control_line_max = settings.control_line_max;
        self.find_mappings();
        self.find_traced();
    }

    /// Looks up the mappings of the account, so that publishing need not.
    pub(super) fn find_mappings(&mut self) {
        let entry = self.identity.account.as_ref().and_then(|account| self.view.accounts.get(&account.name));
        self.identity.has_trace_destination = entry.is_some_and(|entry| entry.view.config().message_trace.is_some());
        self.identity.mappings =
            entry.filter(|entry| !entry.view.mappings().is_empty()).map(|entry| Arc::clone(&entry.view));
    }

    pub(super) fn jwt_user(&self) -> Option<&JwtUser> {
        self.identity.grant.as_ref()?.jwt_user.as_deref()
    }

    /// The limits of the account, narrowed by those of the user.
    pub(super) fn account_limits(&self) -> account::AccountLimits {
        let account = self.identity.account.as_ref();
        account
            .and_then(|account| self.view.accounts.get(&account.name))
            .map(|entry| entry.limits.for_user(self.jwt_user()))
            .unwrap_or_default()
    }

    /// Lets monitoring know what the client says of itself, before anything of it is checked.
    pub(super) fn record_description(&self) {
        let options = &self.options;
        self.connection.update_details(|details| {
            details.name.clone_from(&options.name);
            details.lang.clone_from(&options.lang);
            details.version.clone_from(&options.version);
            details.user = claimed_user(options);
            details.nkey = claimed_key(options);
            if let Some(name) = self.view.authenticator.name_of_nkey(&options.nkey) {
                name.clone_into(&mut details.user);
                details.nkey.clear();
            }
            details.takes_info = options.protocol >= 1;
            details.headers = options.headers;
        });
    }

    /// Lets monitoring know who is connected.
    pub(super) fn record_details(&self) {
        let identity = &self.identity;
        let user = identity.grant.as_ref().and_then(|grant| grant.shown_user());
        self.connection.update_details(|details| {
            if let Some(user) = user {
                user.clone_into(&mut details.user);
            }
            if let Some(grant) = identity.grant.as_deref() {
                // With claims, the client has not proven the key that it named.
                if grant.has_claims() || grant.nkey_name().is_some() {
                    details.nkey.clear();
                } else if let Login::Nkey(key) = &grant.login {
                    details.nkey = key.to_string();
                }
            }
            details.account.clone_from(&identity.account);
        });
    }
}

/// Whom the client claims to be; a token never shows.
fn claimed_user(options: &ConnectOptions) -> String {
    let hidden = if options.auth_token.is_empty() { "" } else { REDACTED };
    let claims = [claimed_key(options), shown_user(&options.user).to_owned(), hidden.to_owned()];
    claims.into_iter().find(|claim| !claim.is_empty()).unwrap_or_default()
}

pub(super) fn shown_user(user: &str) -> &str {
    if account::looks_like_token(user) { REDACTED } else { user }
}

/// The key that the client names; a seed or a token that it has sent instead is redacted.
fn claimed_key(options: &ConnectOptions) -> String {
    if options.nkey.starts_with('S') { REDACTED.to_owned() } else { shown_user(&options.nkey).to_owned() }
}

/// Whether the start of an HTTP request is that of a WebSocket client, and not that of a health check.
pub fn asks_for_websocket(request: &[u8]) -> bool {
    const HEADER: &[u8] = b"\nSec-WebSocket-Key:";
    request.windows(HEADER.len()).any(|bytes| bytes.eq_ignore_ascii_case(HEADER))
}

/// Names the remedy if the first bytes of a client belong to another protocol. No operation of NATS begins like these.
fn other_protocol(first: &[u8]) -> Option<&'static str> {
    match first {
        [b'G', b'E', b'T', b' ', ..] => Some(
            "An HTTP request has reached the port for NATS clients; use the port of the websocket block for WebSocket, \
             and http_port for monitoring",
        ),
        [0x16, 0x03, ..] => Some(
            "The client has begun a TLS handshake that this port does not expect; configure tls, with handshake_first for \
             clients that do not wait for INFO",
        ),
        [0x10, _, 0x00, ..] => {
            Some("An MQTT client has reached the port for NATS clients; use the port of the mqtt block")
        }
        _ => None,
    }
}
