//! Logins with a user JWT, which comes from the client or from an auth callout service.
//!
//! The same checks run at the login, after each change of the account, and when the user expires.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use clock::Timestamp;
use jwt::claims::{User, UserRights};
use jwt::{Claims, PublicKey, decode_signature};

use super::callout::{Callout, CalloutConnect};
use super::decision::REDACTED;
use super::{Authenticator, Decision, DenyReason, Evidence, Grant, Login, ProxyEvidence, Renewal};
use crate::account::AccountName;
use crate::limits::ConnectionLimits;
use crate::operator::{
    ClaimsError, TrustedAccount, TrustedAccounts, limit_of, rights, template, time_of, unix_seconds,
};
use crate::permissions::{Permissions, PermissionsConfig};
use crate::user::ConnectionType;
use crate::user_limits::UserLimits;

/// What logins depend on in operator mode.
#[derive(Clone)]
pub struct OperatorMode {
    /// The accounts that have been loaded.
    pub accounts: Arc<TrustedAccounts>,
    /// The only accounts whose users may connect; empty for all.
    pub pinned_accounts: Vec<String>,
    /// The JWT of clients that send none.
    pub default_sentinel: Option<String>,
    /// Whether accounts are deleted by requests to the resolver, rather than removed by a reload.
    pub has_deletions: bool,
}

impl fmt::Debug for OperatorMode {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("OperatorMode").finish_non_exhaustive()
    }
}

/// How a client is connected.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    pub(super) connection_type: ConnectionType,
    pub(super) address: IpAddr,
    pub(super) came_by_proxy: bool,
}

impl Origin {
    pub(super) fn new(evidence: &Evidence<'_>, address: IpAddr) -> Self {
        Self {
            connection_type: evidence.connection_type,
            address,
            came_by_proxy: evidence.proxy == ProxyEvidence::Trusted,
        }
    }
}

/// Why a JWT is taken to belong to the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Possession {
    /// The client has only sent it.
    Bearer,
    /// The client has signed the nonce with the user's key.
    Signature,
    /// A callout service has issued it for this connection.
    Callout,
}

/// A user JWT with a correct signature, whose issuer has not been checked.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) claims: Claims<User>,
    /// The JWT itself, if the client has also sent a signature.
    pub(super) token: Option<Box<str>>,
    pub(super) account: AccountName,
    pub(super) origin: Origin,
    pub(super) possession: Possession,
    /// The name that a callout service has given or accepted.
    pub(super) name: Option<String>,
}

/// A login that continues with [`Authenticator::resume`] after an account has been fetched.
#[derive(Clone, Debug)]
pub struct PendingLogin {
    pub(super) candidate: Arc<Candidate>,
    /// What a callout would need; `None` after a callout.
    pub(super) connect: Option<CalloutConnect>,
}

impl PendingLogin {
    /// The account to fetch.
    pub fn account(&self) -> &AccountName {
        &self.candidate.account
    }
}

/// A user that a JWT describes, and that has been accepted.
#[derive(Debug)]
pub struct JwtUser {
    candidate: Arc<Candidate>,
    /// The account that it was checked against; `None` without an operator.
    pub account: Option<Arc<TrustedAccount>>,
    /// Its own limits.
    pub limits: ConnectionLimits,
    /// When its JWT expires or its time of day ends.
    pub expires: Option<Timestamp>,
}

impl JwtUser {
    pub fn claims(&self) -> &Claims<User> {
        &self.candidate.claims
    }

    /// The JWT, if events and reports may show it.
    pub fn shown_jwt(&self) -> Option<&str> {
        let account = self.account.as_ref()?;
        self.candidate.token.as_deref().filter(|_| needs_signature(account, self.claims()))
    }

    /// When the user or its account expires.
    pub fn valid_until(&self) -> Option<Timestamp> {
        self.account.as_ref().and_then(|account| time_of(account.claims.expires)).into_iter().chain(self.expires).min()
    }
}

/// Whether a user JWT is known to be of no use without the user's key. Any other is a secret.
///
/// A scope can make a bearer token of a JWT whose own claims do not say so.
fn needs_signature(account: &TrustedAccount, user: &Claims<User>) -> bool {
    account.has_signer(&user.issuer)
        && !user.nats.rights.bearer_token
        && account.scope_of(&user.issuer).is_none_or(|scope| !scope.template.bearer_token)
}

/// Whether the callout service of the account decides about the clients of a user.
fn needs_callout(account: &TrustedAccount, user: &Claims<User>) -> bool {
    let exempt = &account.claims.nats.authorization.auth_users;
    !exempt.is_empty() && !exempt.contains(&user.subject)
}

/// The account that a user JWT names in operator mode.
pub fn issuer_account(claims: &Claims<User>) -> AccountName {
    AccountName::new(if claims.nats.issuer_account.is_empty() { &claims.issuer } else { &claims.nats.issuer_account })
}

impl Authenticator {
    /// An account of operator mode, if it has been loaded.
    pub fn trusted_account(&self, key: &str) -> Option<&Arc<TrustedAccount>> {
        self.operator.as_ref()?.accounts.get(key)
    }

    /// Whether users may be described by JWTs: in operator mode, or with an auth callout.
    pub fn takes_jwts(&self) -> bool {
        self.operator.is_some() || self.callout.is_some()
    }

    /// Whether events and reports may show what a rejected client has sent as its JWT.
    pub fn may_show_jwt(&self, token: &str) -> bool {
        Claims::<User>::decode(token).is_ok_and(|user| {
            self.trusted_account(issuer_account(&user).as_str()).is_some_and(|account| needs_signature(account, &user))
        })
    }

    pub(super) fn by_jwt(&self, operator: &OperatorMode, evidence: &Evidence<'_>) -> Decision {
        let Some(connect) = evidence.connect else { return Decision::Denied(DenyReason::CredentialsMissing) };
        let mut tokens = [connect.jwt].into_iter().chain(operator.default_sentinel.as_deref());
        let Some((token, claims)) = tokens.find_map(|token| Some((token, Claims::<User>::decode(token).ok()?))) else {
            return Decision::Denied(if connect.jwt.is_empty() {
                DenyReason::CredentialsMissing
            } else {
                DenyReason::JwtInvalid
            });
        };
        let is_signed = !evidence.nonce.is_empty()
            && decode_signature(evidence.signature).is_some_and(|signature| {
                PublicKey::parse(&claims.subject).is_ok_and(|key| key.verify(evidence.nonce, &signature).is_ok())
            });
        let candidate = Arc::new(Candidate {
            account: issuer_account(&claims),
            claims,
            token: is_signed.then(|| token.into()),
            origin: Origin::new(evidence, connect.address),
            possession: if is_signed { Possession::Signature } else { Possession::Bearer },
            name: None,
        });
        self.begin(
            PendingLogin { candidate, connect: Some(CalloutConnect::new(evidence, &connect, token)) },
            connect.now,
        )
    }

    /// Decides, or requests the account. The resolver may also have a newer JWT for an expired account, or the signing keys
    /// that a placeholder lacks.
    pub(super) fn begin(&self, login: PendingLogin, now: Timestamp) -> Decision {
        let decision = self.resume(&login, now);
        let is_placeholder = || self.trusted_account(login.account().as_str()).is_some_and(|it| it.is_placeholder());
        let needs_jwt = matches!(decision, Decision::Denied(DenyReason::AccountUnknown | DenyReason::AccountExpired))
            || matches!(decision, Decision::Denied(DenyReason::IssuerUnknown)) && is_placeholder();
        if needs_jwt && self.operator.is_some() {
            return Decision::NeedsAccount(Box::new(login));
        }
        decision
    }

    /// Decides with the accounts that are loaded; never returns [`Decision::NeedsAccount`].
    pub fn resume(&self, login: &PendingLogin, now: Timestamp) -> Decision {
        let candidate = &login.candidate;
        if self.trusted_account(candidate.account.as_str()).is_some_and(|account| account.is_stale) {
            return Decision::Denied(DenyReason::AccountUnknown);
        }
        let grant = match self.admit(candidate, now) {
            Ok(grant) => grant,
            Err(reason) => return Decision::Denied(reason),
        };
        if let (Some(connect), Some(account)) = (&login.connect, self.trusted_account(candidate.account.as_str()))
            && needs_callout(account, &candidate.claims)
        {
            return Decision::NeedsCallout(Box::new(Callout::of_account(account, candidate, connect.clone())));
        }
        Decision::Allowed(grant)
    }

    /// What the current accounts and the time mean for a connected user; `None` unless [`Grant::has_claims`].
    pub fn renew_jwt(&self, grant: &Grant, now: Timestamp) -> Option<Renewal> {
        if let Login::Oidc(user) = &grant.login {
            return Some(self.renew_token(grant, user, now));
        }
        let user = grant.jwt_user.as_ref()?;
        if user.expires.is_some_and(|expires| expires <= now) {
            return Some(Renewal::Denied(DenyReason::UserExpired));
        }
        if let (Some(old), Ok(Some(new))) = (&user.account, self.valid_account(&grant.account, now)) {
            let issuer = &user.claims().issuer;
            if Arc::ptr_eq(old, new) {
                return Some(Renewal::Stays(grant.clone()));
            } else if !new.has_signer(issuer) || old.scope_of(issuer) != new.scope_of(issuer) {
                return Some(Renewal::Moved);
            }
        }
        let has_deletions = self.operator.as_ref().is_some_and(|operator| operator.has_deletions);
        Some(match self.admit(&user.candidate, now) {
            Ok(grant) => Renewal::Stays(grant),
            // In nats-server, a deletion lets the account expire.
            Err(DenyReason::AccountUnknown) if has_deletions => Renewal::Denied(DenyReason::AccountExpired),
            Err(reason) => Renewal::Denied(reason),
        })
    }

    /// The account, if its users may connect; `None` for a configured one.
    pub(super) fn valid_account(
        &self,
        key: &AccountName,
        now: Timestamp,
    ) -> Result<Option<&Arc<TrustedAccount>>, DenyReason> {
        let Some(OperatorMode { accounts, pinned_accounts: pinned, .. }) = &self.operator else {
            return deny_unless(self.callout_accounts.contains_key(key), DenyReason::AccountUnknown).map(|()| None);
        };
        deny_unless(
            pinned.is_empty() || pinned.iter().any(|pinned| pinned == key.as_str()),
            DenyReason::AccountNotPinned,
        )?;
        let account = accounts.get(key).ok_or(DenyReason::AccountUnknown)?;
        deny_unless(account.is_valid_at(now), DenyReason::AccountExpired).map(|()| Some(account))
    }

    /// The permissions that the user of a JWT gets in operator mode, from whichever address and port it may connect.
    ///
    /// # Errors
    /// Why all its clients are rejected now, or [`DenyReason::CalloutFailed`] if an auth callout decides about them.
    pub fn permissions_of_jwt(&self, user: &Claims<User>, now: Timestamp) -> Result<Permissions, DenyReason> {
        deny_unless(user.is_valid_at(unix_seconds(now)), DenyReason::UserExpired)?;
        let account = self.valid_account(&issuer_account(user), now)?.ok_or(DenyReason::AccountUnknown)?;
        check_user(account, user)?;
        deny_unless(!needs_callout(account, user), DenyReason::CalloutFailed)?;
        let scoped = scoped_rights(account, user)?;
        self.compile_rights(scoped.as_ref().unwrap_or(&user.nats.rights), account.key(), &user.subject)
    }

    fn compile_rights(
        &self,
        rights: &UserRights,
        account: &AccountName,
        user_key: &str,
    ) -> Result<Permissions, DenyReason> {
        let defaults = match self.trusted_account(account.as_str()) {
            Some(trusted) => trusted.config.default_permissions.as_ref(),
            None => self.callout_accounts.get(account).and_then(Option::as_ref),
        };
        let permissions =
            Permissions::compile(&permissions_of(rights, defaults)?).map_err(|_| DenyReason::JwtInvalid)?;
        Ok(match self.callout_party(account, |listed| listed == user_key) {
            Some(party) => permissions.in_callout_account(party),
            None => permissions,
        })
    }

    fn admit(&self, candidate: &Arc<Candidate>, now: Timestamp) -> Result<Grant, DenyReason> {
        let Candidate { claims, origin, possession, .. } = &**candidate;
        let is_callout = *possession == Possession::Callout;
        deny_unless(claims.is_valid_at(unix_seconds(now)), DenyReason::UserExpired)?;
        let account = self.valid_account(&candidate.account, now)?;
        let scoped = account.map(|account| check_issuer(account, claims)).transpose()?.flatten();
        let rights = scoped.as_ref().unwrap_or(&claims.nats.rights);
        if rights.bearer_token && !is_callout {
            deny_unless(
                account.is_some_and(|account| !account.claims.nats.limits.disallow_bearer),
                DenyReason::BearerNotAllowed,
            )?;
        } else {
            deny_unless(*possession != Possession::Bearer, DenyReason::SignatureRejected)?;
        }
        deny_unless(
            origin.came_by_proxy || !(rights.proxy_required || self.is_proxy_required),
            DenyReason::ProxyRequired,
        )?;
        let types = &rights.allowed_connection_types;
        let has_type = types.iter().any(|name| name.eq_ignore_ascii_case(claim_name(origin.connection_type)));
        deny_unless(types.is_empty() || has_type, DenyReason::ConnectionTypeNotAllowed)?;
        deny_unless(rights::allows_address(rights, origin.address).map_err(invalid)?, DenyReason::AddressNotAllowed)?;
        let end = rights::end_of_times(rights, now).map_err(invalid)?;
        deny_unless(rights.times.is_empty() || end.is_some(), DenyReason::TimeNotAllowed)?;

        let permissions = self.compile_rights(rights, &candidate.account, &claims.subject)?;
        // nats-server ignores the limits in a callout response, so services may leave them at 0.
        let absent = if scoped.is_some() { -1 } else { 0 };
        let limit = |claimed: Option<i64>| limit_of(claimed.unwrap_or(absent)).filter(|max| *max > 0 || !is_callout);
        let name = candidate.name.as_ref().unwrap_or(&claims.subject);
        // Clients with tokens, which a callout has not named, are not all one user.
        let limited = tagged_limits(claims)?.of_user("jwt", if name == REDACTED { &claims.subject } else { name });
        Ok(Grant {
            login: Login::Jwt(name.as_str().into()),
            account: candidate.account.clone(),
            permissions: Arc::new(permissions),
            connection_type: origin.connection_type,
            came_by_proxy: origin.came_by_proxy,
            entry: None,
            password_place: None,
            limited,
            jwt_user: Some(Arc::new(JwtUser {
                candidate: Arc::clone(candidate),
                account: account.cloned(),
                limits: ConnectionLimits { subscriptions_max: limit(rights.subs), payload_max: limit(rights.payload) },
                expires: time_of(claims.expires).into_iter().chain(end).min(),
            })),
        })
    }
}

/// Checks what an account's JWT says about one of its users: issuer, revocation and scope.
///
/// # Errors
/// Why a server would reject the user.
pub fn check_user(account: &TrustedAccount, user: &Claims<User>) -> Result<(), DenyReason> {
    deny_unless(issuer_account(user) == *account.key(), DenyReason::IssuerUnknown)?;
    tagged_limits(user)?;
    check_issuer(account, user)?.map_or(Ok(()), |scoped| permissions_of(&scoped, None).map(drop))
}

/// The permissions that a user gets: those of its scope, its own, or the defaults of its account. Roles are not expanded.
///
/// # Errors
/// Why a server would reject these permissions.
pub fn user_permissions(account: &TrustedAccount, user: &Claims<User>) -> Result<PermissionsConfig, DenyReason> {
    let scoped = scoped_rights(account, user)?;
    permissions_of(scoped.as_ref().unwrap_or(&user.nats.rights), account.config.default_permissions.as_ref())
}

fn permissions_of(rights: &UserRights, defaults: Option<&PermissionsConfig>) -> Result<PermissionsConfig, DenyReason> {
    Ok(rights::permissions(&rights.permissions).map_err(invalid)?.or_else(|| defaults.cloned()).unwrap_or_default())
}

fn tagged_limits(user: &Claims<User>) -> Result<UserLimits, DenyReason> {
    UserLimits::from_tags(&user.nats.tags).map_err(|_| DenyReason::LimitTagInvalid)
}

fn invalid(error: ClaimsError) -> DenyReason {
    match error {
        ClaimsError::Role(error) => DenyReason::Role(error.problem),
        ClaimsError::Token(_) | ClaimsError::Untrusted { .. } | ClaimsError::Invalid { .. } => DenyReason::JwtInvalid,
    }
}

/// Checks that the account has issued the user and not revoked it. Returns the rights that a scope gives.
fn check_issuer(account: &TrustedAccount, user: &Claims<User>) -> Result<Option<UserRights>, DenyReason> {
    deny_unless(account.has_signer(&user.issuer), DenyReason::IssuerUnknown)?;
    deny_unless(!account.claims.nats.revocations.contains(&user.subject, user.issued_at), DenyReason::UserRevoked)?;
    scoped_rights(account, user)
}

fn scoped_rights(account: &TrustedAccount, user: &Claims<User>) -> Result<Option<UserRights>, DenyReason> {
    let Some(scope) = account.scope_of(&user.issuer) else { return Ok(None) };
    deny_unless(rights::is_empty(&user.nats.rights), DenyReason::ScopeViolated)?;
    template::expand(&scope.template, user, &account.claims).map(Some).ok_or(DenyReason::ScopeViolated)
}

fn deny_unless(holds: bool, reason: DenyReason) -> Result<(), DenyReason> {
    if holds { Ok(()) } else { Err(reason) }
}

fn claim_name(connection_type: ConnectionType) -> &'static str {
    match connection_type {
        ConnectionType::Standard => "STANDARD",
        ConnectionType::Websocket => "WEBSOCKET",
        ConnectionType::Leafnode => "LEAFNODE",
        ConnectionType::LeafnodeWs => "LEAFNODE_WS",
        ConnectionType::Mqtt => "MQTT",
        ConnectionType::MqttWs => "MQTT_WS",
        ConnectionType::InProcess => "IN_PROCESS",
    }
}
