//! Logins with the token of an OIDC issuer, such as that of a Kubernetes service account.
//!
//! A token whose issuer is configured is decided here, and by nothing else. The login has two steps, because the shell
//! has the keys: [`Authenticator::authenticate`] returns [`Decision::NeedsKeys`], and [`Authenticator::resume_token`] decides.
//!
//! Only the claims are kept. They are checked again after a reload and when they expire. The signature is not, because the
//! issuer may have replaced its key since.
//!
//! The keys are not in the server's view, because they change without a reload, and a login may have to wait for them.
//! The price is that a key which the issuer withdraws closes no connection.

mod cache;
mod keys;
mod rule;
mod token;

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;

pub use cache::KeyCache;
use keys::Algorithm;
pub use keys::{KeyError, KeySet, discovered_keys_url, discovery_url, is_protected_url};
pub use rule::OidcRule;
use rule::Rule;
use token::TokenClaims;
pub use token::{OidcToken, looks_like_token};

use super::table::default_permissions;
use super::{Authenticator, Decision, DenyReason, Evidence, Grant, Login, ProxyEvidence, Renewal};
use crate::account::AccountConfig;
use crate::error::AuthError;
use crate::user::{AuthConfig, ConnectionType};

/// By how much an issuer's clock may be ahead. Kubernetes makes a token valid from the second in which it issues it.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(5);

/// By how much `iat` may precede the signing of a token, because of a slow clock or because its issuer allows for one.
const BACKDATING_MAX: Duration = Duration::from_secs(600);

/// For this long after its expiry, a token is taken for one whose client is about to renew it.
const RENEWAL_DELAY_MAX: Duration = Duration::from_secs(30);

/// An element of `authorization { oidc }`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OidcConfig {
    /// The `iss` of its tokens.
    pub issuer: String,
    /// The `aud` of a token must have one of these.
    pub audiences: Vec<String>,
    /// The claim that is read instead of `aud`.
    pub audience_claim: Option<String>,
    pub keys: KeySource,
    /// The authorities of the issuer's HTTPS; `None` for those of the system.
    pub ca_file: Option<String>,
    /// The first one that matches decides.
    pub rules: Vec<OidcRule>,
}

/// Where the keys of an issuer are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum KeySource {
    /// At the URL that its discovery document names.
    #[default]
    Discovery,
    Url(String),
    File(String),
}

/// The check or the rule that has refused a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OidcProblem {
    #[error("the token is not a JWT with an issuer; it may be opaque or encrypted, or begin with \"Bearer\"")]
    NotJwt,
    #[error("the token's issuer is not configured")]
    IssuerUnknown,
    #[error("the token has no signature, or one with an algorithm that is not supported")]
    Algorithm,
    #[error("the token's header has critical extensions")]
    CriticalExtensions,
    #[error("the issuer's keys are not available")]
    KeysUnavailable,
    #[error("the issuer has no key with the token's key ID")]
    KeyUnknown,
    #[error("the token's key is unknown, and may be newer than the last load of the issuer's keys")]
    KeysOutdated,
    #[error("the token reports a logout or another event, and is not for logins")]
    Event,
    #[error("the token's signature is wrong")]
    Signature,
    #[error("the token is for another audience")]
    Audience,
    #[error("the token has no subject (sub)")]
    SubjectMissing,
    #[error("the token has no expiry (exp)")]
    ExpiryMissing,
    #[error("the token has expired")]
    Expired,
    #[error("the token has expired within the last 30 s")]
    JustExpired,
    #[error("the token is not valid yet")]
    Early,
    #[error("no rule matches the token's claims")]
    NoRule,
    /// `number` counts the rules of the issuer from 1.
    #[error("rule {number} {problem}")]
    Rule { number: usize, problem: RuleProblem },
}

/// Why the rule that matches a token refuses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RuleProblem {
    #[error("does not allow this connection type")]
    ConnectionType,
    #[error("has a template for a claim that the token lacks")]
    ClaimMissing,
    #[error(
        "has a template for a claim that is empty or contains a dot, *, >, $ or white space; encoded() takes those characters"
    )]
    ClaimUnsafe,
    #[error("has templates from which the claims make an invalid role or too many subjects")]
    PermissionsInvalid,
}

impl DenyReason {
    /// Whether the server lacks what it needs to check the login, so that it may well be valid.
    pub fn is_unchecked(self) -> bool {
        matches!(self, Self::Oidc(OidcProblem::KeysUnavailable | OidcProblem::KeysOutdated))
    }

    /// Whether the client must try again. nats.js and nats.go close for good at the second authorization error in a row, so
    /// they must not receive one for these.
    pub fn is_passing(self) -> bool {
        self.is_unchecked() || matches!(self, Self::Oidc(OidcProblem::JustExpired | OidcProblem::Early))
    }
}

impl Decision {
    /// Whether a token is refused that newer keys might verify. An issuer may also replace a key and keep its ID.
    pub fn lacks_key(&self) -> bool {
        use OidcProblem::{KeyUnknown, KeysUnavailable, Signature};
        matches!(self, Self::Denied(DenyReason::Oidc(KeysUnavailable | KeyUnknown | Signature)))
    }
}

/// A login that continues with [`Authenticator::resume_token`].
#[derive(Clone, Debug)]
pub struct PendingToken {
    token: OidcToken,
    connection_type: ConnectionType,
    came_by_proxy: bool,
}

impl PendingToken {
    /// The configured issuer whose keys are needed.
    pub fn issuer(&self) -> &str {
        self.token.claims.issuer()
    }

    /// Corrects the decision of keys that were loaded before the login, at `loaded_at`. An issuer publishes a key before it
    /// signs with it, so only keys that are newer than the token prove that its key is not the issuer's.
    pub fn with_earlier_keys(&self, decision: Decision, loaded_at: Option<Timestamp>) -> Decision {
        let Decision::Denied(DenyReason::Oidc(problem)) = decision else { return decision };
        let is_unknown =
            problem == OidcProblem::KeyUnknown || (problem == OidcProblem::Signature && self.token.key_id().is_none());
        let is_older =
            self.token.claims.time("iat").zip(loaded_at).is_some_and(|(issued, at)| at.since(issued) > BACKDATING_MAX);
        Decision::Denied(DenyReason::Oidc(if is_unknown && !is_older { OidcProblem::KeysOutdated } else { problem }))
    }
}

/// The user of a token that has been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OidcUser {
    claims: TokenClaims,
    pub expires: Timestamp,
}

impl OidcUser {
    /// Unique only among the users of its issuer.
    pub fn subject(&self) -> &str {
        self.claims.subject()
    }
}

/// An issuer as compiled.
#[derive(Debug)]
pub(super) struct Issuer {
    name: String,
    audiences: Vec<String>,
    audience_claim: String,
    rules: Vec<Rule>,
}

impl Issuer {
    pub(super) fn compile_all(config: &AuthConfig, accounts: &[AccountConfig]) -> Result<Vec<Self>, AuthError> {
        let mut issuers = Vec::new();
        for OidcConfig { issuer, audiences, audience_claim, rules, .. } in &config.oidc {
            let compile = |(at, rule): (usize, &OidcRule)| {
                Rule::compile(rule, default_permissions(config, accounts, &rule.account))
                    .map_err(|source| AuthError::OidcRule { issuer: issuer.clone(), number: at + 1, source })
            };
            let rules = rules.iter().enumerate().map(compile).collect::<Result<_, _>>()?;
            let audience_claim = audience_claim.as_deref().unwrap_or("aud").to_owned();
            issuers.push(Self { name: issuer.clone(), audiences: audiences.clone(), audience_claim, rules });
        }
        Ok(issuers)
    }

    /// Checks the claims that every token must have, and returns when it expires.
    fn check(&self, claims: &TokenClaims, now: Timestamp) -> Result<Timestamp, OidcProblem> {
        let expires = claims.time("exp").ok_or(OidcProblem::ExpiryMissing)?;
        let has_begun = claims.time("nbf").is_some_and(|start| start <= now + CLOCK_SKEW_MAX);
        if now.since(expires) > RENEWAL_DELAY_MAX {
            Err(OidcProblem::Expired)
        } else if !claims.texts(&self.audience_claim).iter().any(|audience| self.audiences.contains(audience)) {
            Err(OidcProblem::Audience)
        } else if claims.subject().is_empty() {
            Err(OidcProblem::SubjectMissing)
        } else if expires <= now {
            Err(OidcProblem::JustExpired)
        } else if claims.has("nbf") && !has_begun {
            Err(OidcProblem::Early)
        } else {
            Ok(expires)
        }
    }

    /// The first rule that matches, with its number.
    fn rule_for(&self, claims: &TokenClaims) -> Option<(usize, &Rule)> {
        (1..).zip(&self.rules).find(|(_, rule)| rule.matches(claims))
    }
}

impl Authenticator {
    pub fn takes_oidc_tokens(&self) -> bool {
        !self.issuers.is_empty()
    }

    fn issuer_of(&self, claims: &TokenClaims) -> Option<&Issuer> {
        self.issuers.iter().find(|issuer| issuer.name == claims.issuer())
    }

    /// What a client has sent as its token or its password; one of a configured issuer comes first.
    fn find_token(&self, token: &str, password: &str) -> Option<OidcToken> {
        let is_known = |token: &OidcToken| self.issuer_of(&token.claims).is_some();
        match OidcToken::decode(token) {
            Some(token) if is_known(&token) => Some(token),
            other => OidcToken::decode(password).or(other),
        }
    }

    /// Takes the token of a configured issuer, and leaves every other client to `usual_way`.
    pub(super) fn by_token_or(&self, evidence: &Evidence<'_>, usual_way: impl FnOnce() -> Decision) -> Decision {
        if !self.takes_oidc_tokens() || (evidence.token.is_empty() && evidence.password.is_empty()) {
            return usual_way();
        }
        let Some(token) = self.find_token(evidence.token, evidence.password) else {
            let decision = usual_way();
            // No user or token of the configuration was compared with it, so it is meant for an issuer.
            let is_unused = matches!(decision, Decision::Denied(DenyReason::CredentialsMissing));
            return if is_unused { Decision::Denied(DenyReason::Oidc(OidcProblem::NotJwt)) } else { decision };
        };
        if self.issuer_of(&token.claims).is_none() {
            // If nothing else accepts it, the issuer is a more likely mistake than a user or a password.
            let reason = DenyReason::Oidc(OidcProblem::IssuerUnknown);
            return match usual_way() {
                Decision::Denied(denied) if denied != DenyReason::ProxyRequired => Decision::Denied(reason),
                Decision::NeedsPasswordCheck(check) => {
                    Decision::NeedsPasswordCheck(super::PasswordCheck { reason, ..check })
                }
                other @ (Decision::Denied(_)
                | Decision::Allowed(_)
                | Decision::NeedsAccount(_)
                | Decision::NeedsCallout(_)
                | Decision::NeedsKeys(_)) => other,
            };
        }
        if token.signature.is_empty() || Algorithm::named(token.algorithm()).is_none() {
            return Decision::Denied(DenyReason::Oidc(OidcProblem::Algorithm));
        }
        if token.has_critical_extensions() {
            return Decision::Denied(DenyReason::Oidc(OidcProblem::CriticalExtensions));
        }
        if token.is_event() {
            return Decision::Denied(DenyReason::Oidc(OidcProblem::Event));
        }
        let came_by_proxy = evidence.proxy == ProxyEvidence::Trusted;
        Decision::NeedsKeys(Box::new(PendingToken { token, connection_type: evidence.connection_type, came_by_proxy }))
    }

    /// Accepts or denies a token with the keys of its issuer.
    pub fn resume_token(&self, login: &PendingToken, keys: &KeySet, now: Timestamp) -> Decision {
        let PendingToken { token, connection_type, came_by_proxy } = login;
        // No key would make such a token valid. So it must not use up the load that a token with a new key needs.
        let unfit = || self.issuer_of(&token.claims)?.check(&token.claims, now).err();
        let verified = keys.verify(token).map_err(|problem| DenyReason::Oidc(unfit().unwrap_or(problem)));
        match verified.and_then(|()| self.admit_claims(&token.claims, *connection_type, *came_by_proxy, now)) {
            Ok(grant) => Decision::Allowed(grant),
            Err(reason) => Decision::Denied(reason),
        }
    }

    pub(super) fn renew_token(&self, grant: &Grant, user: &OidcUser, now: Timestamp) -> Renewal {
        if user.expires <= now {
            return Renewal::Denied(DenyReason::UserExpired);
        }
        match self.admit_claims(&user.claims, grant.connection_type, grant.came_by_proxy, now) {
            Ok(new) if new.account == grant.account => Renewal::Stays(new),
            Ok(_) => Renewal::Moved,
            Err(reason) => Renewal::Denied(reason),
        }
    }

    fn admit_claims(
        &self,
        claims: &TokenClaims,
        connection_type: ConnectionType,
        came_by_proxy: bool,
        now: Timestamp,
    ) -> Result<Grant, DenyReason> {
        if self.is_proxy_required && !came_by_proxy {
            return Err(DenyReason::ProxyRequired);
        }
        let issuer = self.issuer_of(claims).ok_or(DenyReason::Oidc(OidcProblem::IssuerUnknown))?;
        let expires = issuer.check(claims, now).map_err(DenyReason::Oidc)?;
        let (number, rule) = issuer.rule_for(claims).ok_or(DenyReason::Oidc(OidcProblem::NoRule))?;
        let refused = |problem| DenyReason::Oidc(OidcProblem::Rule { number, problem });
        let types = &rule.config.allowed_connection_types;
        if !types.is_empty() && !types.contains(&connection_type) {
            return Err(refused(RuleProblem::ConnectionType));
        }
        Ok(self.protect_service(Grant {
            login: Login::Oidc(Arc::new(OidcUser { claims: claims.clone(), expires })),
            account: rule.config.account.clone(),
            permissions: rule.permissions(claims).map_err(refused)?,
            connection_type,
            came_by_proxy,
            entry: None,
            password_place: None,
            jwt_user: None,
            limited: rule.config.limits.of_user(&format!("oidc {}", issuer.name), claims.subject()),
        }))
    }

    /// What the log adds to the reason for which a client's token or password was refused; empty if that is not an OIDC token.
    pub fn describe_refused_token(&self, token: &str, password: &str, reason: DenyReason) -> String {
        let DenyReason::Oidc(problem) = reason else { return String::new() };
        let Some(token) = self.find_token(token, password) else { return String::new() };
        let rule = self.issuer_of(&token.claims).and_then(|issuer| issuer.rule_for(&token.claims));
        match (problem, rule.map(|(_, rule)| rule.template_values(&token.claims))) {
            (OidcProblem::Rule { .. }, Some(Err((_, claim)))) => format!(" (claim {claim:?}, {token:?})"),
            (_, _) => format!(" ({token:?})"),
        }
    }
}

#[cfg(test)]
mod tests;
