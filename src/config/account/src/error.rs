//! What is wrong with a configuration of accounts and users.

use std::fmt;

use subject::TransformError;

use crate::account::AccountName;

/// A rule of a permission that cannot be compiled.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PermissionError {
    /// The rule's subject has an empty token, white space, or `>` before its end.
    #[error("subject {subject:?} is not a valid subject")]
    InvalidSubject {
        /// The subject as written.
        subject: String,
    },
    /// The rule's queue is not a valid subject, which queues of rules have to be.
    #[error("queue {queue:?} is not a valid queue")]
    InvalidQueue {
        /// The queue as written.
        queue: String,
    },
    #[error("a template is not valid, or a list is too long")]
    InvalidTemplate,
    /// A role is malformed, or is in the wrong list.
    #[error(transparent)]
    Role(#[from] RoleError),
}

/// An entry of a permission that is meant as a role, but cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid role {role:?}: {problem}")]
pub struct RoleError {
    /// The entry as written.
    pub role: String,
    pub problem: RoleProblem,
}

/// What is wrong with a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RoleProblem {
    /// There is no such role.
    #[error(
        "\"$ROLE.\" must be followed by consume, read, manage, kv-read, kv-write, object-read, object-write or list"
    )]
    Unknown,
    /// `consume` does not have two names.
    #[error("the role takes a stream and a consumer, as in \"$ROLE.consume.ORDERS.billing\"")]
    NeedsConsumer,
    /// A role for a stream does not have one name.
    #[error("the role takes one stream, as in \"$ROLE.read.ORDERS\"")]
    NeedsStream,
    /// A role for a bucket does not have one name.
    #[error("the role takes one bucket and no key, as in \"$ROLE.kv-read.CONFIG\"")]
    NeedsBucket,
    /// `list` has a name.
    #[error("\"$ROLE.list\" takes no name")]
    TakesNothing,
    /// No stream or consumer can have the name.
    #[error("a stream or consumer must be \"*\", or a name of 1 to 255 bytes without white space, *, >, / and \\")]
    NameInvalid,
    /// No bucket can have the name.
    #[error("a bucket must be a name of letters, digits, - and _, without wildcards")]
    BucketInvalid,
    /// The role is not in `publish.allow`.
    #[error("only the subjects that a user is allowed to publish to can include roles")]
    Misplaced,
}

/// Something in the users of a configuration that cannot be compiled.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// A rule of a user's or its account's permissions is not valid.
    #[error("invalid permissions for user {user:?}: {source}")]
    Permissions {
        /// The user's name or nkey.
        user: String,
        source: PermissionError,
    },
    /// `number` counts the rules of the issuer from 1.
    #[error("invalid permissions in rule {number} of the OIDC issuer {issuer:?}: {source}")]
    OidcRule { issuer: String, number: usize, source: PermissionError },
    /// Two users have the same name.
    #[error("Duplicate user {user:?} detected")]
    UserDuplicate { user: String },
    /// Two users have the same nkey.
    #[error("Duplicate nkey {nkey:?} detected")]
    NkeyDuplicate { nkey: String },
    /// There is a `no_auth_user`, but no users at all.
    #[error("no_auth_user: {user:?} present, but users/nkeys are not defined")]
    NoAuthUserAlone { user: String },
    /// The `no_auth_user` is none of the users.
    #[error("no_auth_user: {user:?} not present as user or nkey in authorization block or account configuration")]
    NoAuthUserUnknown { user: String },
    /// The key of a trusted proxy is none.
    #[error("proxy trusted key {key:?} is invalid")]
    ProxyKeyInvalid {
        /// The key as written.
        key: String,
    },
}

/// Why the local subject of an import does not fit the exporter's.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TranslationError {
    /// One cannot be made into the other.
    #[error(transparent)]
    Transform(#[from] TransformError),
    /// The way back is not clear: a wildcard stands for two tokens.
    #[error("invalid mapping destination: not reversible in {destination}")]
    NotReversible { destination: String },
}

/// What is wrong with a mapping.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MappingError {
    /// The source is not a subject.
    #[error("invalid subject")]
    SourceInvalid,
    #[error("empty destination")]
    DestinationEmpty,
    /// Two destinations have the same subject.
    #[error("duplicate entry for {subject:?}")]
    DestinationDuplicate {
        /// The destination.
        subject: String,
    },
    /// A weight above 100 per cent.
    #[error("individual weights need to be <= 100")]
    WeightTooHigh,
    /// Weights that make more than 100 per cent, for everywhere or for one cluster.
    #[error("total weight needs to be <= 100")]
    TotalTooHigh,
    /// A destination that does not fit the source.
    #[error(transparent)]
    Destination(#[from] TransformError),
}

/// What is wrong with an export, import or mapping; the texts are those of nats-server.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GraphErrorKind {
    /// An account that is not configured.
    #[error("account {account:?} is not defined")]
    AccountUnknown { account: AccountName },
    /// Not a valid subject, or no `*` where the account's token should be.
    #[error("sublist: invalid subject")]
    InvalidSubject,
    /// The subject of latency measurements is not a literal, or is a service of the account itself.
    #[error("invalid publish subject")]
    InvalidLatencySubject {
        /// The subject of the measurements.
        subject: String,
    },
    /// Only services with one answer are measured.
    #[error("bad service response type")]
    LatencyNeedsSingleton {
        /// The subject of the measurements.
        subject: String,
    },
    /// The exporter does not export the subject, or not to this account.
    #[error("stream import not authorized")]
    StreamNotAuthorized,
    /// The exporter does not export the subject, or not to this account.
    #[error("service import not authorized")]
    ServiceNotAuthorized,
    /// A prefix with wildcards.
    #[error("stream import prefix can not contain wildcard tokens")]
    PrefixHasWildcards,
    /// The same stream is imported twice.
    #[error("stream import already exists")]
    StreamDuplicate,
    /// The same local subject is imported twice from one account.
    #[error(
        "Duplicate service import subject {local:?}, previously used in import for account {account:?}, subject {remote:?}"
    )]
    ServiceDuplicate {
        local: String,
        account: String,
        /// The subject there.
        remote: String,
    },
    /// The import closes a circle.
    #[error("import forms a cycle")]
    Cycle,
    /// Too many imports would have to be followed to know whether there is a circle.
    #[error("search cycle depth exhausted")]
    CycleSearchExhausted,
    /// The local subject of a stream does not fit the exporter's.
    #[error("failed to create mapping transform for stream import subject from {remote:?} to {local:?}: {source}")]
    StreamTranslation {
        /// The exporter's subject.
        remote: String,
        local: String,
        source: TranslationError,
    },
    /// The local subject of a service does not fit the exporter's.
    #[error("failed to create mapping transform for service import subject from {local:?} to {remote:?}: {source}")]
    ServiceTranslation {
        /// The exporter's subject.
        remote: String,
        local: String,
        source: TranslationError,
    },
    /// A mapping that is not valid.
    #[error("{source}")]
    Mapping {
        /// The destination, if the mapping has but one, with all its weight.
        destination: Option<String>,
        source: MappingError,
    },
}

/// Which entry of an account's configuration is at fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AccountItem {
    StreamExport(usize),
    ServiceExport(usize),
    StreamImport(usize),
    ServiceImport(usize),
    Mapping(usize),
}

/// An entry of an account that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GraphError {
    pub account: AccountName,
    /// The entry; indices count from zero in the lists of [`crate::AccountConfig`].
    pub place: AccountItem,
    /// The subject of the entry.
    pub subject: String,
    pub kind: GraphErrorKind,
}

impl fmt::Display for GraphError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.place {
            AccountItem::StreamExport(_) => "stream export",
            AccountItem::ServiceExport(_) => "service export",
            AccountItem::StreamImport(_) => "stream import",
            AccountItem::ServiceImport(_) => "service import",
            AccountItem::Mapping(_) => "mapping",
        };
        match &self.kind {
            GraphErrorKind::AccountUnknown { account } => {
                write!(out, "{:?} account not defined for {what}", account.as_str())
            }
            GraphErrorKind::Mapping { source: MappingError::SourceInvalid, .. } => {
                write!(out, "Subject {:?} is not a valid subject", self.subject)
            }
            GraphErrorKind::Mapping { destination: Some(destination), source } => {
                write!(out, "Error adding mapping for {:?} to {destination:?} : {source}", self.subject)
            }
            GraphErrorKind::Mapping { destination: None, source } => {
                write!(out, "Error adding mapping for {:?} : {source}", self.subject)
            }
            GraphErrorKind::ServiceDuplicate { .. } => write!(out, "{}", self.kind),
            GraphErrorKind::InvalidLatencySubject { subject } | GraphErrorKind::LatencyNeedsSingleton { subject } => {
                let service = &self.subject;
                write!(
                    out,
                    "Error adding service latency sampling for {service:?} on subject {subject:?}: {}",
                    self.kind
                )
            }
            kind @ (GraphErrorKind::InvalidSubject
            | GraphErrorKind::StreamNotAuthorized
            | GraphErrorKind::ServiceNotAuthorized
            | GraphErrorKind::PrefixHasWildcards
            | GraphErrorKind::StreamDuplicate
            | GraphErrorKind::Cycle
            | GraphErrorKind::CycleSearchExhausted
            | GraphErrorKind::StreamTranslation { .. }
            | GraphErrorKind::ServiceTranslation { .. }) => {
                write!(out, "Error adding {what} {:?}: {kind}", self.subject)
            }
        }
    }
}

impl std::error::Error for GraphError {}
