//! What becomes of a connecting client.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use super::oidc::{OidcProblem, OidcUser, PendingToken};
use super::secret::{Decoy, Secret};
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
    /// The place of the password that the client has shown, among those of `entry`.
    pub(super) password_place: Option<usize>,
}

impl Grant {
    /// The user as logs and reports show it: [`Login::authorized_user`], or the name of an nkey user.
    pub fn shown_user(&self) -> Option<&str> {
        self.nkey_name().or_else(|| self.login.authorized_user())
    }

    /// The `name` of an nkey user, if it has one.
    pub fn nkey_name(&self) -> Option<&str> {
        self.entry.as_ref()?.alias.as_deref()
    }

    /// Which entry of a list of passwords or tokens the client has shown, counted from 1. `None` if there is no choice.
    pub fn password_entry(&self) -> Option<u32> {
        if self.entry.as_ref()?.secrets().len() < 2 {
            return None;
        }
        u32::try_from(self.password_place? + 1).ok()
    }

    /// The configured password or hash that the client has matched.
    pub(super) fn matched_secret(&self) -> Option<&Secret> {
        self.entry.as_ref()?.secrets().get(self.password_place?)
    }

    /// The place of `secret` among the passwords of the user.
    pub(super) fn place_of(&self, secret: &Secret) -> Option<usize> {
        self.entry.as_ref()?.secrets().iter().position(|own| own == secret)
    }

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

/// A comparison of a password with the bcrypt hashes of a user, and the decision that hangs on it.
///
/// A refusal always takes the same number of comparisons, also for an unknown user; the decoy makes up for the missing ones.
#[derive(Clone)]
pub struct PasswordCheck {
    pub(super) decoy: Decoy,
    pub(super) password: Box<str>,
    /// Its user has the hashes. `None` denies whatever the password is.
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

    /// Compares and decides; takes milliseconds to seconds of CPU, depending on the hashes.
    ///
    /// A damaged hash, which no password matches, denies.
    pub fn run(self) -> Decision {
        let matched = self.hashes().find(|(_, hash)| verify(&self.password, hash)).map(|(place, _)| place);
        if let Some(place) = matched {
            return self.accept(place);
        }
        for _ in self.hashes().count()..self.decoy.rounds {
            std::hint::black_box(verify(&self.password, &self.decoy.hash));
        }
        self.callout.map_or(Decision::Denied(self.reason), Decision::NeedsCallout)
    }

    /// Decides without work if the same connection has matched one of the hashes when it got `earlier`.
    pub fn unless_proven(self, earlier: &Grant) -> Decision {
        let grant = self.grant.as_ref().filter(|grant| grant.login == earlier.login);
        match grant.zip(earlier.matched_secret()).and_then(|(grant, secret)| grant.place_of(secret)) {
            Some(place) => self.accept(place),
            None => Decision::NeedsPasswordCheck(self),
        }
    }

    /// The decision if the password is right.
    pub fn if_matched(&self) -> Decision {
        self.grant.clone().map_or(Decision::Denied(self.reason), Decision::Allowed)
    }

    /// Why the client is denied if the password is wrong.
    pub fn reason(&self) -> DenyReason {
        self.reason
    }

    /// The hashes of the user, with their places among its passwords.
    fn hashes(&self) -> impl Iterator<Item = (usize, &Arc<str>)> {
        let entry = self.grant.as_ref().and_then(|grant| grant.entry.as_ref());
        let secrets = entry.map(|entry| entry.secrets()).unwrap_or_default();
        secrets.iter().enumerate().filter_map(|(place, secret)| match secret {
            Secret::Bcrypt(hash) => Some((place, hash)),
            Secret::Plain(_) => None,
        })
    }

    fn accept(self, place: usize) -> Decision {
        match self.grant {
            Some(grant) => Decision::Allowed(Grant { password_place: Some(place), ..grant }),
            None => Decision::Denied(self.reason),
        }
    }
}

fn verify(password: &str, hash: &str) -> bool {
    bcrypt::verify(password.as_bytes(), hash).unwrap_or(false)
}

/// Comparisons that were made for connected clients, of which many have the same password. Not for logins, whose time it would vary.
#[derive(Default)]
pub struct HashResults(BTreeMap<(Arc<str>, Box<str>), bool>);

impl HashResults {
    /// Whether the password of a check is right. Returns `None` if that needs a new comparison, and `may_work` forbids it.
    pub fn matches(&mut self, check: &PasswordCheck, may_work: impl Fn() -> bool) -> Option<bool> {
        for (_, hash) in check.hashes() {
            let key = (Arc::clone(hash), check.password.clone());
            if !self.0.contains_key(&key) && !may_work() {
                return None;
            }
            if *self.0.entry(key).or_insert_with(|| verify(&check.password, hash)) {
                return Some(true);
            }
        }
        Some(false)
    }
}

impl fmt::Debug for HashResults {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("HashResults([redacted])")
    }
}

/// Neither password nor hash show.
impl fmt::Debug for PasswordCheck {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("PasswordCheck([redacted])")
    }
}
