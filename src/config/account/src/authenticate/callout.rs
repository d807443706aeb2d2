//! Auth callout: which clients a service decides about, and which of its responses are accepted.
//!
//! Source: NATS documentation, "Auth Callout".

use std::fmt;
use std::sync::Arc;

use clock::Timestamp;
use jwt::claims::{CalloutResponse, User};
use jwt::{Claims, TokenError};

use super::decision::REDACTED;
use super::user_jwt::{Candidate, Origin, PendingLogin, Possession, issuer_account};
use super::{Authenticator, ConnectEvidence, Decision, DenyReason, Evidence, Grant, Login};
use crate::account::AccountName;
use crate::callout_subjects::CalloutParty;
use crate::operator::{TrustedAccount, unix_seconds};
use crate::user::{AuthCalloutConfig, ConnectionType};

/// What a service learns of CONNECT.
#[derive(Clone)]
pub struct CalloutConnect {
    /// The texts that are not empty, secrets included, by their names in the request.
    pub options: Vec<(&'static str, String)>,
    pub protocol: i64,
    /// The nonce, if the client has sent a signature.
    pub nonce: String,
}

impl CalloutConnect {
    pub(super) fn new(evidence: &Evidence<'_>, connect: &ConnectEvidence<'_>, jwt: &str) -> Self {
        let options = [
            ("jwt", jwt),
            ("nkey", evidence.nkey),
            ("sig", evidence.signature),
            ("auth_token", evidence.token),
            ("user", evidence.user),
            ("pass", evidence.password),
            ("name", connect.name),
            ("lang", connect.lang),
            ("version", connect.version),
        ];
        Self {
            options: options
                .into_iter()
                .filter(|(_, text)| !text.is_empty())
                .map(|(name, text)| (name, text.to_owned()))
                .collect(),
            protocol: connect.protocol,
            nonce: if evidence.signature.is_empty() {
                String::new()
            } else {
                String::from_utf8_lossy(evidence.nonce).into_owned()
            },
        }
    }

    /// The name that the client has logged in with, or else `of_jwt`. Tokens, and seeds in the place of a key, are redacted.
    pub fn user<'a>(&'a self, of_jwt: Option<&'a str>) -> Option<&'a str> {
        let option = |wanted: &str| self.options.iter().find(|(name, _)| *name == wanted).map(|(_, it)| it.as_str());
        let key = option("nkey").map(|key| if key.starts_with('S') { REDACTED } else { key });
        key.or(option("user")).or(of_jwt).or(option("auth_token").map(|_| REDACTED))
    }
}

impl fmt::Debug for CalloutConnect {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("CalloutConnect([redacted])")
    }
}

/// A request to a callout service; its response goes to [`Authenticator::finish_callout`].
#[derive(Clone, Debug)]
pub struct Callout {
    /// The account of the service.
    pub account: AccountName,
    /// The key of the service, which is the subject of the request.
    pub issuer: String,
    /// The curve key to encrypt the request for.
    pub xkey: Option<String>,
    /// What the client has sent.
    pub connect: CalloutConnect,
    /// In operator mode, the user that the client has logged in as.
    pub user: Option<Claims<User>>,
    origin: Origin,
}

impl Callout {
    pub(super) fn of_account(account: &TrustedAccount, candidate: &Candidate, connect: CalloutConnect) -> Self {
        Self {
            account: account.key().clone(),
            issuer: account.claims.subject.clone(),
            xkey: Some(account.claims.nats.authorization.xkey.clone()).filter(|key| !key.is_empty()),
            connect,
            user: Some(candidate.claims.clone()),
            origin: candidate.origin,
        }
    }
}

/// A response, and what its request contained.
#[derive(Clone, Copy, Debug)]
pub struct CalloutReply<'a> {
    /// The JWT of the response.
    pub token: &'a str,
    /// It was encrypted with the service's curve key, which proves who sent it.
    pub was_sealed: bool,
    /// The user key that the server created for this request.
    pub user_key: &'a str,
    pub server_id: &'a str,
}

/// Why a callout does not result in a user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CalloutError {
    /// No response has arrived.
    #[error("the service has not responded in time")]
    Timeout,
    /// The curve keys do not match.
    #[error("the response cannot be decrypted")]
    Encryption,
    /// The response or its user cannot be read.
    #[error("invalid response: {0}")]
    Token(#[from] TokenError),
    /// It may be a replay of the response to another request.
    #[error("auth callout response is not for expected user; its subject and that of its user must be the user_nkey")]
    OtherUser,
    /// It may be a replay of a response to another server.
    #[error("auth callout response is not for server; its audience must be the ID of the server")]
    OtherServer,
    /// It may be a replay of an old response.
    #[error("the response's claim is expired or not yet valid; check the clocks of the service and the server")]
    Expired,
    /// It may be forged.
    #[error("the response or its user is signed with the wrong key, or for an account that is not allowed")]
    Issuer,
    /// The service has rejected the client.
    #[error("the service returned an error: {0:?}")]
    Rejected(String),
    /// The service has accepted the client, but as a user that cannot log in.
    #[error("the user in the response is rejected: {0}")]
    User(DenyReason),
}

impl Authenticator {
    /// Decides about a client with the response of the service; never returns [`Decision::NeedsCallout`].
    ///
    /// # Errors
    /// The response is a rejection, or is not the service's response to this request.
    pub fn finish_callout(
        &self,
        callout: &Callout,
        reply: CalloutReply<'_>,
        now: Timestamp,
    ) -> Result<Decision, CalloutError> {
        let response = Claims::<CalloutResponse>::decode(reply.token)?;
        if response.subject != reply.user_key {
            return Err(CalloutError::OtherUser);
        }
        if response.audience != reply.server_id {
            return Err(CalloutError::OtherServer);
        }
        if !response.is_valid_at(unix_seconds(now)) {
            return Err(CalloutError::Expired);
        }
        let service = self.valid_account(&callout.account, now).map_err(|_| CalloutError::Issuer)?;
        let is_signed =
            response.issuer == callout.issuer || service.is_some_and(|service| service.has_signer(&response.issuer));
        let named = response.nats.issuer_account.as_str();
        let names_another = service.is_some() && !named.is_empty() && named != callout.issuer;
        if (!is_signed || names_another) && !reply.was_sealed {
            return Err(CalloutError::Issuer);
        }
        if !response.nats.error.is_empty() {
            return Err(CalloutError::Rejected(response.nats.error.chars().take(256).collect()));
        }
        let claims = Claims::<User>::decode(&response.nats.jwt)?;
        if claims.subject != reply.user_key {
            return Err(CalloutError::OtherUser);
        }
        let account = match service {
            Some(service) => Some(issuer_account(&claims)).filter(|account| {
                let allowed = &service.claims.nats.authorization.allowed_accounts;
                account == service.key() || allowed.iter().any(|key| key == "*" || key == account.as_str())
            }),
            None => (claims.issuer == callout.issuer && claims.nats.issuer_account.is_empty())
                .then(|| AccountName::new(&claims.audience)),
        };
        let account = account.ok_or(CalloutError::Issuer)?;
        let given = Some(claims.name.as_str()).filter(|name| !name.is_empty());
        let name = given.or_else(|| callout.connect.user(None)).map(str::to_owned);
        let candidate = Arc::new(Candidate {
            claims,
            token: None,
            account,
            origin: callout.origin,
            possession: Possession::Callout,
            name,
        });
        Ok(self.begin(PendingLogin { candidate, connect: None }, now))
    }

    /// Passes a client to the service, unless it proves to be a configured user that needs no callout.
    pub(super) fn delegate(
        &self,
        config: &AuthCalloutConfig,
        evidence: &Evidence<'_>,
        configured: Decision,
    ) -> Decision {
        let is_auth_user = |name: &str| !name.is_empty() && config.auth_users.iter().any(|user| user == name);
        let is_exempt = |grant: &Grant| {
            let is_delegated = config.allowed_accounts.is_empty()
                || config.allowed_accounts.contains(&grant.account)
                || grant.account.as_str() == AccountName::GLOBAL
                || matches!(grant.connection_type, ConnectionType::Leafnode | ConnectionType::LeafnodeWs);
            let name = if grant.login == Login::Token { Some(evidence.token) } else { grant.login.authorized_user() };
            !is_delegated || name.is_some_and(is_auth_user)
        };
        // A wrong password of an auth user is not sent to the service.
        let connect = evidence.connect.filter(|_| !is_auth_user(evidence.user) && !is_auth_user(evidence.nkey));
        let callout = connect.map(|connect| {
            Box::new(Callout {
                account: config.account.clone(),
                issuer: config.issuer.clone(),
                xkey: config.xkey.clone(),
                connect: CalloutConnect::new(evidence, &connect, connect.jwt),
                user: None,
                origin: Origin::new(evidence, connect.address),
            })
        });
        let user = self.table.nkey(evidence.nkey).or_else(|| self.table.user(evidence.user));
        if user.is_some_and(|user| user.is_proxy_required) && evidence.proxy != super::ProxyEvidence::Trusted {
            return Decision::Denied(DenyReason::ProxyRequired);
        }
        match configured {
            Decision::Allowed(grant) if is_exempt(&grant) => Decision::Allowed(self.protect_service(grant)),
            Decision::NeedsPasswordCheck(mut check) if check.grant.as_ref().is_some_and(is_exempt) => {
                check.callout = callout;
                self.protect_service_in(Decision::NeedsPasswordCheck(check))
            }
            Decision::Denied(DenyReason::ProxyRequired) => configured,
            Decision::Denied(reason) => callout.map_or(Decision::Denied(reason), Decision::NeedsCallout),
            Decision::Allowed(_)
            | Decision::NeedsPasswordCheck(_)
            | Decision::NeedsAccount(_)
            | Decision::NeedsCallout(_)
            | Decision::NeedsKeys(_) => {
                callout.map_or(Decision::Denied(DenyReason::CredentialsMissing), Decision::NeedsCallout)
            }
        }
    }

    /// What a user is for the service of its account; `None` if the account has none.
    ///
    /// `is_listed` says whether an entry of `auth_users` names the user.
    pub(super) fn callout_party(
        &self,
        account: &AccountName,
        is_listed: impl Fn(&str) -> bool,
    ) -> Option<CalloutParty> {
        let auth_users = match self.trusted_account(account.as_str()) {
            Some(trusted) => Some(&trusted.claims.nats.authorization.auth_users).filter(|users| !users.is_empty())?,
            None => &self.service.as_ref().filter(|service| service.account == *account)?.auth_users,
        };
        Some(if auth_users.iter().any(|user| is_listed(user)) { CalloutParty::Service } else { CalloutParty::Other })
    }

    /// Adds the denials of a service's account to a grant that no user JWT describes.
    pub(super) fn protect_service(&self, mut grant: Grant) -> Grant {
        let is_listed = |listed: &str| match &grant.login {
            Login::SingleUser(name)
            | Login::User(name)
            | Login::Nkey(name)
            | Login::Certificate(name)
            | Login::NoAuthUser(name) => **name == *listed,
            // `delegate` lets the token in only if it is listed.
            Login::Token => true,
            // Others choose these names, which may equal that of an auth user.
            Login::Jwt(_) | Login::Oidc(_) | Login::Open | Login::SystemAccountOnly => false,
        };
        if let Some(party) = self.callout_party(&grant.account, is_listed) {
            grant.permissions = Arc::new(grant.permissions.in_callout_account(party));
        }
        grant
    }

    /// [`Self::protect_service`] for the grant that a decision of [`Self::by_configuration`] can lead to.
    pub(super) fn protect_service_in(&self, decision: Decision) -> Decision {
        match decision {
            Decision::Allowed(grant) => Decision::Allowed(self.protect_service(grant)),
            Decision::NeedsPasswordCheck(mut check) => {
                check.grant = check.grant.map(|grant| self.protect_service(grant));
                Decision::NeedsPasswordCheck(check)
            }
            Decision::Denied(_) | Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                decision
            }
        }
    }
}
