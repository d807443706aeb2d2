//! [`UserAccess`]: what a server with a given configuration would let a user do, found without running one.
//!
//! It builds the authenticator and the accounts as a server does, and calls what a session calls, in the same order.

use std::collections::BTreeSet;
use std::sync::Arc;

use account::{AccountName, AccountView, DenyReason, Mapped, Permissions, SubscribeVerdict, TrustedAccounts};
use clock::Timestamp;
use jwt::Claims;
use jwt::claims::User;
use options::Options;

use crate::publish_view::{ViewError, account_graph, authenticator};

/// Weights of mappings are percentages, so these draws reach every destination.
const MAPPING_DRAWS: u64 = 100;

/// A user in its account.
#[derive(Debug)]
pub struct UserAccess {
    /// As reports show it.
    pub user: String,
    /// The name of the account for people.
    pub account: String,
    /// An error if the server rejects the user's login.
    permissions: Result<Arc<Permissions>, DenyReason>,
    view: Option<Arc<AccountView>>,
    is_system_account: bool,
    cluster: Option<String>,
}

/// The answer to one question.
#[derive(Debug)]
pub struct AccessVerdict {
    pub is_allowed: bool,
    /// The deciding rule, as a part of a sentence.
    pub reason: String,
}

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub enum AccessError {
    #[error("{0}")]
    Config(#[from] ViewError),
    #[error("the configuration has no such user")]
    UserUnknown,
    #[error("an auth callout service decides about this user")]
    Delegated,
    #[error("the configuration has no operator, so it accepts no credentials file")]
    NoOperator,
    #[error("not a user JWT: {0}")]
    Jwt(#[from] jwt::TokenError),
    #[error("no valid JWT of the account {key} was found")]
    AccountUnknown { key: String },
}

impl UserAccess {
    /// Finds a user of the configuration by its user name, its nkey or the name of that.
    pub fn of_user(options: &Options, name: &str, now: Timestamp) -> Result<Self, AccessError> {
        let accounts = Arc::new(TrustedAccounts::default());
        let grant = match authenticator(options, &accounts).map_err(ViewError::from)?.grant_of_user(name) {
            Ok(grant) => grant,
            Err(DenyReason::CalloutFailed) => return Err(AccessError::Delegated),
            Err(_) => return Err(AccessError::UserUnknown),
        };
        let user = grant.shown_user().unwrap_or(name).to_owned();
        Self::new(options, &accounts, user, &grant.account, Ok(grant.permissions), now)
    }

    /// Finds the user of a JWT. Its account must be in `resolver_preload` or in the directory of the resolver.
    pub fn of_jwt(options: &Options, token: &str, now: Timestamp) -> Result<Self, AccessError> {
        if !options.operator.is_enabled() {
            return Err(AccessError::NoOperator);
        }
        let claims = Claims::<User>::decode(token)?;
        let key = account::issuer_account(&claims);
        let account = crate::resolver::configured_account(options, key.as_str())
            .ok_or_else(|| AccessError::AccountUnknown { key: key.to_string() })?;
        let mut accounts = TrustedAccounts::default();
        accounts.insert(key.clone(), Arc::new(account));
        let accounts = Arc::new(accounts);
        let permissions = authenticator(options, &accounts).map_err(ViewError::from)?.permissions_of_jwt(&claims, now);
        if matches!(permissions, Err(DenyReason::CalloutFailed)) {
            return Err(AccessError::Delegated);
        }
        let user = if claims.name.is_empty() { claims.subject } else { claims.name };
        Self::new(options, &accounts, user, &key, permissions.map(Arc::new), now)
    }

    fn new(
        options: &Options,
        accounts: &TrustedAccounts,
        user: String,
        account: &AccountName,
        permissions: Result<Arc<Permissions>, DenyReason>,
        now: Timestamp,
    ) -> Result<Self, AccessError> {
        Ok(Self {
            user,
            account: accounts.get(account).map_or(account.as_str(), |trusted| trusted.name_tag()).to_owned(),
            permissions,
            view: account_graph(options, accounts, now)?.get(account).cloned(),
            is_system_account: options.system_account().as_ref() == Some(account),
            cluster: server_links::configured_cluster_name(options).map(str::to_owned),
        })
    }

    /// Permissions apply to the subject after the mappings of the account. With several destinations, all must be allowed.
    pub fn publish(&self, subject: &str) -> AccessVerdict {
        let permissions = match &self.permissions {
            Ok(permissions) => permissions,
            Err(reason) => return AccessVerdict::no_login(*reason),
        };
        let mut verdict = AccessVerdict::denied("a mapping drops all messages on this subject");
        for destination in self.destinations(subject.as_bytes()) {
            verdict = if server_core::is_reserved_subject(&destination, self.is_system_account) {
                AccessVerdict::denied("only servers publish to this subject")
            } else {
                let rule = permissions.rule_for_publishing(&destination);
                AccessVerdict { is_allowed: rule.allows(), reason: rule.to_string() }
            };
            if destination != subject.as_bytes() {
                let destination = String::from_utf8_lossy(&destination);
                verdict.reason = format!("it is mapped to {destination}, for which {}", verdict.reason);
            }
            if !verdict.is_allowed {
                break;
            }
        }
        verdict
    }

    pub fn subscribe(&self, subject: &str, queue: Option<&str>) -> AccessVerdict {
        let permissions = match &self.permissions {
            Ok(permissions) => permissions,
            Err(reason) => return AccessVerdict::no_login(*reason),
        };
        let subject = subject.as_bytes();
        let queue = queue.map(str::as_bytes);
        if !subject::subject::is_valid_subject(subject) {
            return AccessVerdict::denied("the subject is not valid");
        }
        if queue.is_some_and(server_core::is_reserved_queue) {
            return AccessVerdict::denied("only servers join this queue group");
        }
        let rule = permissions.rule_for_subscribing(subject, queue);
        let mut reason = rule.to_string();
        if permissions.client_may_subscribe(subject, queue) == SubscribeVerdict::AllowedFiltered {
            reason += "; it receives only messages whose own subject is allowed";
        }
        AccessVerdict { is_allowed: rule.allows(), reason }
    }

    fn destinations(&self, subject: &[u8]) -> BTreeSet<Vec<u8>> {
        let Some(view) = &self.view else { return BTreeSet::from([subject.to_vec()]) };
        let outcomes = (0..MAPPING_DRAWS).map(|draw| view.mappings().map(subject, self.cluster.as_deref(), draw));
        let destinations = outcomes.filter_map(|outcome| match outcome {
            Mapped::Unchanged => Some(subject.to_vec()),
            Mapped::To(destination) => Some(destination),
            Mapped::Dropped => None,
        });
        destinations.collect()
    }
}

impl AccessVerdict {
    fn denied(reason: impl Into<String>) -> Self {
        Self { is_allowed: false, reason: reason.into() }
    }

    fn no_login(reason: DenyReason) -> Self {
        Self::denied(format!("it cannot log in: {reason}"))
    }
}
