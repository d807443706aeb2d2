//! Who may do what: accounts, users, permissions, imports, exports and mappings.
//!
//! This crate decides; it holds no connections and sends nothing.
//!
//! **Invariants:** `Authenticator` is the one way to log in, also for clients that send no CONNECT. Deny rules override
//! allow rules. Compiled `Permissions` have the subjects of roles, never the roles.

mod account;
mod authenticate;
mod callout_subjects;
mod error;
mod graph;
mod import_export;
mod limits;
mod map;
mod mapping;
mod matching;
pub mod mqtt_subjects;
mod operator;
mod passwords;
mod peer_rules;
mod permissions;
mod reply_permits;
mod rule_set;
mod trie;
mod user;
mod user_limits;

pub use account::{AccountConfig, AccountName, MessageTraceConfig};
pub use authenticate::oidc::{
    KeyCache, KeyError, KeySet, KeySource, OidcConfig, OidcProblem, OidcRule, OidcToken, OidcUser, PendingToken,
    RuleProblem, discovered_keys_url, discovery_url, is_protected_url, looks_like_token,
};
pub use authenticate::{
    AuthContext, Authenticator, Callout, CalloutConnect, CalloutError, CalloutReply, CertificateAttribute,
    ConnectEvidence, Decision, DenyReason, Evidence, Grant, HashResults, JwtUser, Login, OperatorMode, PasswordCheck,
    PeerIdentity, PendingLogin, ProxyEvidence, Renewal, TrustedProxies, check_user, is_bcrypt, issuer_account,
    user_permissions,
};
pub use callout_subjects::{CALLOUT_INBOX_PREFIX, CALLOUT_SUBJECT, is_callout_subject};
pub use error::{
    AccountItem, AuthError, GraphError, GraphErrorKind, MappingError, PermissionError, RoleError, RoleProblem,
    TranslationError,
};
pub use graph::{
    AccountGraph, AccountView, ExportedService, ImportedService, ImportedStream, ShadowSubscription,
    is_unlisted_service,
};
pub use import_export::{
    Export, ExportKind, LatencyConfig, LatencySampling, ResponseKind, ServiceExport, ServiceImport, StreamExport,
    StreamImport,
};
pub use limits::{AccountLimits, ConnectionLimits};
pub use map::AccountMap;
pub use mapping::{Mapped, Mapping, MappingDestination, Mappings};
pub use operator::{
    ClaimsError, Dependencies, TrustedAccount, TrustedAccounts, TrustedOperators, check_rights, check_template,
    unix_seconds,
};
pub use passwords::Passwords;
pub use peer_rules::PeerRules;
pub use permissions::{
    DecidingRule, Guarded, Permissions, PermissionsConfig, ResponsePermission, Role, SubjectPermission, SubjectRule,
    SubscribeVerdict,
};
pub use reply_permits::ReplyPermits;
pub use user::{AuthCalloutConfig, AuthConfig, ConnectionType, Credential, User};
pub use user_limits::{LimitedUser, Rates, UserLimits};
