//! What becomes of a connecting client.

use std::fmt;
use std::sync::Arc;

use super::oidc::{OidcProblem, OidcUser, PendingToken};
use super::table::UserEntry;
use super::{Callout, JwtUser, PendingLogin};
use crate::account::AccountName;
use crate::error::RoleProblem;
use crate::permissions::Permissions;
use crate::user::ConnectionType;
use crate::user_limits::LimitedUser;

/// What reports show instead of a secret.
pub(super) const REDACTED: &str = "[REDACTED]";

/// Why a client is turned away. For logs and events only: the client is told of an authorization violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DenyReason {
    /// The client shows nothing to be known by.
    #[error("credentials missing")]
    CredentialsMissing,
    /// There is no such user or nkey.
    #[error("unknown user")]
    UserUnknown,
    #[error("wrong password")]
    PasswordWrong,
    #[error("wrong token")]
    TokenWrong,
    /// The nkey comes without a signature.
    #[error("signature missing")]
    SignatureMissing,
    /// The signature is not base64, or not the nkey's signature of the nonce.
    #[error("signature not verified")]
    SignatureRejected,
    /// The user may not connect in this way.
    #[error("connection type not allowed")]
    ConnectionTypeNotAllowed,
    /// Users are found by their certificate here, and the client has none, or one of nobody.
    #[error("no user found for the client certificate")]
    CertificateUnknown,
    /// A user without a password can only be found by certificate, on a listener that does so.
    #[error("user requires a client certificate")]
    CertificateRequired,
    /// The connection is signed by a proxy that is not trusted.
    #[error("proxy is not trusted")]
    ProxyNotTrusted,
    /// The connection has to come through a trusted proxy.
    #[error("proxy connection required")]
    ProxyRequired,
    /// CONNECT names an account, which no client may.
    #[error("account designation not allowed")]
    AccountDesignated,
    /// The user JWT is not valid.
    #[error("the user JWT is not valid")]
    JwtInvalid,
    /// The user JWT has expired or is not valid yet.
    #[error("the user JWT's claim is expired or not yet valid")]
    UserExpired,
    #[error("the user is revoked")]
    UserRevoked,
    /// The account was not found.
    #[error("the account was not found")]
    AccountUnknown,
    /// The account JWT has expired or is not valid yet.
    #[error("the account JWT has expired or is not valid yet")]
    AccountExpired,
    /// The account is not one of the pinned accounts.
    #[error("the account is not one of the pinned accounts")]
    AccountNotPinned,
    /// The issuer of the user JWT may not sign for the account.
    #[error("the issuer of the user JWT may not sign for the account")]
    IssuerUnknown,
    /// The user of a scoped signing key has its own permissions or limits, or the template cannot be applied.
    #[error("the user of a scoped signing key has its own permissions or limits, or the template cannot be applied")]
    ScopeViolated,
    /// A role of the user is malformed, or is in the wrong list.
    #[error("the user has an invalid role: {0}")]
    Role(RoleProblem),
    #[error(
        "a tag of the user has an invalid limit; write it as msgs_per_second:100, bytes_per_second:1mb or max_connections:5"
    )]
    LimitTagInvalid,
    /// The account does not allow bearer tokens.
    #[error("the account does not allow bearer tokens")]
    BearerNotAllowed,
    /// The user may not connect from this address.
    #[error("the user may not connect from this address")]
    AddressNotAllowed,
    /// The user may not connect at this time of day.
    #[error("the user may not connect at this time of day")]
    TimeNotAllowed,
    /// The auth callout has not accepted the client.
    #[error("the auth callout has not accepted the client")]
    CalloutFailed,
    #[error("OIDC: {0}")]
    Oidc(OidcProblem),
}

/// The outcome of an authentication.
#[derive(Clone, Debug)]
pub enum Decision {
    /// Let in.
    Allowed(Grant),
    /// Turned away.
    Denied(DenyReason),
    /// To be decided by [`PasswordCheck::run`], which takes long: not on a network thread.
    NeedsPasswordCheck(PasswordCheck),
    /// To be decided after an account has been fetched.
    NeedsAccount(Box<PendingLogin>),
    /// To be decided by a service.
    NeedsCallout(Box<Callout>),
    /// To be decided with the keys of an OIDC issuer.
    NeedsKeys(Box<PendingToken>),
}

impl Decision {
    /// The account whose work a login waits for: that of its callout or of its user. `None` if that is not known yet.
    pub fn judging_account(&self) -> Option<&AccountName> {
        match self {
            Self::NeedsCallout(callout) => Some(&callout.account),
            Self::NeedsPasswordCheck(check) => check.grant.as_ref().map(|grant| &grant.account),
            Self::Allowed(_) | Self::Denied(_) | Self::NeedsAccount(_) | Self::NeedsKeys(_) => None,
        }
    }
}

/// How a client has made itself known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Login {
    /// Nobody is asked for anything.
    Open,
    /// No credentials; only the system account has users, so everybody else is let into the global account.
    SystemAccountOnly,
    /// The token of `authorization`.
    Token,
    /// The single user of `authorization`.
    SingleUser(Arc<str>),
    /// A configured user, by password.
    User(Arc<str>),
    /// A configured nkey.
    Nkey(Arc<str>),
    /// A configured user, by certificate.
    Certificate(Arc<str>),
    /// The user or nkey of `no_auth_user`, without credentials.
    NoAuthUser(Arc<str>),
    /// A user JWT: its key, or the name that a callout service has given or accepted.
    Jwt(Arc<str>),
    /// The token of an OIDC issuer.
    Oidc(Arc<OidcUser>),
}

impl Login {
    /// The name to show in monitoring and logs; a token never shows.
    pub fn authorized_user(&self) -> Option<&str> {
        match self {
            Self::Open | Self::SystemAccountOnly => None,
            Self::Token => Some(REDACTED),
            Self::Oidc(user) => Some(user.subject()),
            Self::SingleUser(name)
            | Self::User(name)
            | Self::Nkey(name)
            | Self::Jwt(name)
            | Self::Certificate(name)
            | Self::NoAuthUser(name) => Some(name),
        }
    }
}

/// What an accepted client gets.
#[derive(Clone, Debug)]
pub struct Grant {
    /// How the client has made itself known.
    pub login: Login,
    pub account: AccountName,
    /// What it may publish and subscribe to.
    pub permissions: Arc<Permissions>,
    /// The user, if a JWT describes it.
    pub jwt_user: Option<Arc<JwtUser>>,
    /// The user, if it has rates or a limit of connections; see [`crate::UserLimits::of_user`].
    pub limited: Option<Arc<LimitedUser>>,
    pub(super) connection_type: ConnectionType,
    /// Whether it came through a trusted proxy.
    pub(super) came_by_proxy: bool,
    /// The user as configured when the client was let in.
    pub(super) entry: Option<Arc<UserEntry>>,
}

impl Grant {
    /// Whether a user JWT or an OIDC token describes the user. Its claims then decide about renewals, not its secrets.
    pub fn has_claims(&self) -> bool {
        self.jwt_user.is_some() || self.token_expires().is_some()
    }

    /// When its OIDC token expires.
    pub fn token_expires(&self) -> Option<clock::Timestamp> {
        if let Login::Oidc(user) = &self.login { Some(user.expires) } else { None }
    }

    /// When the grant must be renewed because the user or its account expires.
    pub fn expires_at(&self, now: clock::Now) -> Option<clock::Moment> {
        let end = self.token_expires().or_else(|| self.jwt_user.as_ref()?.valid_until())?;
        // At least once an hour, because the wall clock may be set.
        Some(now.mono + end.since(now.wall).min(std::time::Duration::from_hours(1)))
    }
}

/// What a new configuration means for a connected client.
#[derive(Clone, Debug)]
pub enum Renewal {
    /// It stays, perhaps with other permissions.
    Stays(Grant),
    /// Its user is gone, or now in another account: it is disconnected to connect anew.
    Moved,
    /// It would not be let in any more.
    Denied(DenyReason),
}

/// A comparison of a password with a bcrypt hash, and the decision that hangs on it.
///
/// For unknown users the hash is one that nobody has the password for, so that they take the same time.
#[derive(Clone)]
pub struct PasswordCheck {
    pub(super) hash: Arc<str>,
    pub(super) password: Box<str>,
    /// `None` denies whatever the comparison says.
    pub(super) grant: Option<Grant>,
    pub(super) reason: DenyReason,
    /// Follows a wrong password.
    pub(super) callout: Option<Box<Callout>>,
}

impl PasswordCheck {
    /// Returns the reason if the check only takes its time, and denies in any case.
    pub fn certain_denial(&self) -> Option<DenyReason> {
        (self.grant.is_none() && self.callout.is_none()).then_some(self.reason)
    }

    /// Compares and decides; takes milliseconds to seconds of CPU, depending on the hash.
    ///
    /// A damaged hash, which no password matches, denies.
    pub fn run(self) -> Decision {
        let is_match = bcrypt::verify(self.password.as_bytes(), &self.hash).unwrap_or(false);
        match self.grant {
            Some(grant) if is_match => Decision::Allowed(grant),
            Some(_) | None => self.callout.map_or(Decision::Denied(self.reason), Decision::NeedsCallout),
        }
    }
}

/// Neither password nor hash show.
impl fmt::Debug for PasswordCheck {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("PasswordCheck([redacted])")
    }
}
