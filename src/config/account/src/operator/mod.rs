//! Operator mode: which account JWTs are trusted, and what their claims and those of users mean.
//!
//! Source: NATS documentation, "Decentralized JWT Authentication/Authorization".

mod account_config;
mod dependencies;
pub(crate) mod rights;
pub(crate) mod template;
mod trusted_account;

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Timestamp;
use jwt::claims::{Account, Operator};
use jwt::{Claims, TokenError};

pub use dependencies::Dependencies;
pub use rights::check_rights;
pub use template::check_template;
pub use trusted_account::TrustedAccount;

use crate::error::RoleError;
use crate::map::AccountMap;

/// The accounts that a server uses, by key.
pub type TrustedAccounts = AccountMap<Arc<TrustedAccount>>;

/// Why claims are not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClaimsError {
    /// The JWT cannot be read.
    #[error("{0}")]
    Token(#[from] TokenError),
    /// The issuer is unknown, or is the identity key of an operator that requires signing keys.
    #[error("the issuer {issuer} is not a key that a trusted operator signs with")]
    Untrusted { issuer: String },
    /// A role is malformed, or is in the wrong list.
    #[error(transparent)]
    Role(#[from] RoleError),
    #[error("{problem}: {value:?}")]
    Invalid {
        problem: &'static str,
        /// The subject, key or other value.
        value: String,
    },
}

fn invalid(problem: &'static str, value: &str) -> ClaimsError {
    ClaimsError::Invalid { problem, value: value.to_owned() }
}

fn require(holds: bool, problem: &'static str, value: &str) -> Result<(), ClaimsError> {
    if holds { Ok(()) } else { Err(invalid(problem, value)) }
}

/// The keys that may sign accounts, each with whether its operator requires signing keys.
#[derive(Clone, Debug, Default)]
pub struct TrustedOperators(BTreeMap<String, bool>);

impl TrustedOperators {
    /// Reads operator JWTs.
    ///
    /// # Errors
    /// One of them is not valid.
    pub fn new(tokens: &[String]) -> Result<Self, TokenError> {
        let mut keys = BTreeMap::new();
        for token in tokens {
            let Claims { subject, nats, .. } = Claims::<Operator>::decode(token)?;
            let is_strict = nats.strict_signing_key_usage;
            keys.extend(
                nats.signing_keys.into_iter().chain((!is_strict).then_some(subject)).map(|key| (key, is_strict)),
            );
        }
        Ok(Self(keys))
    }

    /// Adds keys that are trusted without an operator JWT.
    #[must_use]
    pub fn with_keys(mut self, keys: &[String]) -> Self {
        self.0.extend(keys.iter().map(|key| (key.clone(), false)));
        self
    }

    /// Whether an operator forbids the identity keys of accounts to sign users.
    pub fn requires_signing_keys(&self) -> bool {
        self.0.is_empty() || self.0.values().any(|is_strict| *is_strict)
    }

    /// Whether a key may sign accounts.
    pub fn contains(&self, key: &str) -> bool {
        self.0.contains_key(key)
    }

    /// Checks a new account JWT, except for its times.
    ///
    /// # Errors
    /// As [`Self::verify_existing`], or it has a mapping that cannot be applied.
    pub fn verify(&self, token: &str) -> Result<TrustedAccount, ClaimsError> {
        let account = self.verify_existing(token)?;
        account.mapping_errors.first().cloned().map_or(Ok(account), Err)
    }

    /// Checks an account JWT that a resolver already has, except for its times. Mappings that cannot be applied are left out,
    /// because the official tools issue such JWTs, and their users must not be locked out.
    ///
    /// # Errors
    /// It is not valid, or no trusted operator has issued it.
    pub fn verify_existing(&self, token: &str) -> Result<TrustedAccount, ClaimsError> {
        let claims = Claims::<Account>::decode(token)?;
        let Some(is_strict) = self.0.get(&claims.issuer) else {
            return Err(ClaimsError::Untrusted { issuer: claims.issuer });
        };
        TrustedAccount::new(token, claims, *is_strict)
    }
}

/// A time as JWTs have it.
pub fn unix_seconds(time: Timestamp) -> i64 {
    time.nanos().div_euclid(1_000_000_000)
}

/// A limit of a JWT. Only -1 means none; other negative values allow nothing.
pub(crate) fn limit_of(claimed: i64) -> Option<u64> {
    (claimed != -1).then(|| u64::try_from(claimed).unwrap_or(0))
}

/// A time of a JWT; `None` if it is not set.
pub(crate) fn time_of(seconds: i64) -> Option<Timestamp> {
    (seconds > 0).then(|| Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000)))
}

#[cfg(test)]
mod tests;
