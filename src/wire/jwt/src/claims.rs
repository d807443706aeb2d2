//! The claims that servers act on, by type of JWT. Fields have their names in JSON.
//!
//! A limit of -1 means no limit. A limit that is absent is 0, unless its comment says otherwise.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::nkey::KeyKind;
use crate::token::ClaimsBody;

/// An operator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Operator {
    /// Further keys that sign accounts.
    pub signing_keys: Vec<String>,
    /// The key of the system account.
    pub system_account: String,
    /// The oldest server version that may be used.
    pub assert_server_version: String,
    /// Neither operator nor accounts may sign with their identity keys.
    pub strict_signing_key_usage: bool,
}

impl ClaimsBody for Operator {
    const TYPE: &'static str = "operator";
    const ISSUER: KeyKind = KeyKind::Operator;
    const SUBJECT: KeyKind = KeyKind::Operator;
}

/// An account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Account {
    /// What it uses of other accounts.
    pub imports: Vec<Import>,
    /// What it offers to other accounts.
    pub exports: Vec<Export>,
    pub limits: AccountLimits,
    /// Further keys that sign users and activations.
    pub signing_keys: Vec<SigningKey>,
    pub revocations: Revocations,
    /// For users without permissions.
    pub default_permissions: Permissions,
    /// Subject mappings by source.
    pub mappings: BTreeMap<String, Vec<Destination>>,
    /// Auth callout.
    pub authorization: Authorization,
    pub trace: Option<Trace>,
    /// Tags; templates use those of the form `name:value`.
    pub tags: Vec<String>,
    /// The account that carries the replication of its streams: `system` or `owner`.
    pub cluster_traffic: String,
    pub description: String,
    /// The URL of more such text.
    pub info_url: String,
}

impl ClaimsBody for Account {
    const TYPE: &'static str = "account";
    const ISSUER: KeyKind = KeyKind::Operator;
    const SUBJECT: KeyKind = KeyKind::Account;
}

/// The limits of an account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct AccountLimits {
    /// Subscriptions of each connection.
    pub subs: i64,
    /// Bytes of a message.
    pub payload: i64,
    pub imports: i64,
    pub exports: i64,
    /// Exports may have wildcards although their number is limited.
    pub wildcards: bool,
    pub disallow_bearer: bool,
    pub conn: i64,
    pub leaf: i64,
    /// JetStream, if there are no tiers.
    #[serde(flatten)]
    pub jetstream: JetStreamLimits,
    /// JetStream by number of replicas: `R1`, `R3`.
    pub tiered_limits: BTreeMap<String, JetStreamLimits>,
}

/// The JetStream limits of an account or a tier. Except for the storage, 0 also means no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct JetStreamLimits {
    pub mem_storage: i64,
    pub disk_storage: i64,
    pub streams: i64,
    pub consumer: i64,
    /// Unacknowledged messages of a consumer.
    pub max_ack_pending: i64,
    /// Bytes of one stream in memory.
    pub mem_max_stream_bytes: i64,
    /// Bytes of one stream on disk.
    pub disk_max_stream_bytes: i64,
    /// Streams must set `max_bytes`.
    pub max_bytes_required: bool,
}

/// Whether messages or requests cross between accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ExportType {
    /// Messages.
    Stream,
    /// Requests and their responses.
    Service,
}

/// An import.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Import {
    pub account: String,
    /// The subject in the exporting account; of a service with `to`, the local subject.
    pub subject: String,
    /// The subject in the importing account.
    pub local_subject: String,
    /// The older form: the prefix of a stream, or the subject of a service in the exporting account.
    pub to: String,
    /// An activation JWT.
    pub token: String,
    /// Stream or service.
    #[serde(rename = "type")]
    pub kind: Option<ExportType>,
    /// The service learns who sends a request.
    pub share: bool,
    /// Message traces of a stream continue in the importing account.
    pub allow_trace: bool,
}

/// An export.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Export {
    pub subject: String,
    /// Stream or service.
    #[serde(rename = "type")]
    pub kind: Option<ExportType>,
    /// Importers need an activation.
    pub token_req: bool,
    /// Revoked activations, by importing account.
    pub revocations: Revocations,
    /// `Singleton`, `Stream` or `Chunked`.
    pub response_type: String,
    /// Nanoseconds in which a service may respond.
    pub response_threshold: u64,
    pub service_latency: Option<Latency>,
    /// The token, counted from 1, that must be the importer's key.
    pub account_token_position: u32,
    /// Message traces of requests continue in the exporting account.
    pub allow_trace: bool,
    pub description: String,
    /// The URL of more such text.
    pub info_url: String,
}

/// The latency measurement of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Latency {
    /// A percentage, or `headers`.
    pub sampling: serde_json::Value,
    /// The subject of the results.
    pub results: String,
}

/// A destination of a subject mapping.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Destination {
    pub subject: String,
    /// A percentage; 0 means 100.
    pub weight: u8,
    /// Only in this cluster.
    pub cluster: String,
}

/// The auth callout of an account; it is on if there are `auth_users`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Authorization {
    /// The users of the service, who need no callout.
    pub auth_users: Vec<String>,
    /// Other accounts that the service may assign, or `*`.
    pub allowed_accounts: Vec<String>,
    /// The curve key that requests are encrypted for.
    pub xkey: String,
}

/// The message tracing of an account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Trace {
    /// The subject of trace events.
    pub dest: String,
    /// A percentage; 0 means 100.
    pub sampling: u8,
}

/// Times by key, or for `*`. JWTs that were issued up to that time are revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Revocations(pub BTreeMap<String, i64>);

impl Revocations {
    /// Whether a JWT is revoked.
    pub fn contains(&self, subject: &str, issued_at: i64) -> bool {
        [subject, "*"].iter().any(|key| self.0.get(*key).is_some_and(|until| issued_at <= *until))
    }
}

/// A signing key of an account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum SigningKey {
    /// Its users have the rights that their JWTs list.
    Plain(String),
    /// Its users have the rights of a template.
    Scoped(Box<Scope>),
}

impl SigningKey {
    pub fn key(&self) -> &str {
        match self {
            Self::Plain(key) => key,
            Self::Scoped(scope) => &scope.key,
        }
    }
}

/// A signing key with a template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Scope {
    /// Always `user_scope`.
    pub kind: String,
    pub key: String,
    /// A readable name.
    pub role: String,
    pub template: UserRights,
}

/// A user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct User {
    /// Permissions and limits.
    #[serde(flatten)]
    pub rights: UserRights,
    /// The account, if a signing key is the issuer.
    pub issuer_account: String,
    /// Tags; templates use those of the form `name:value`.
    pub tags: Vec<String>,
}

impl ClaimsBody for User {
    const TYPE: &'static str = "user";
    const ISSUER: KeyKind = KeyKind::Account;
    const SUBJECT: KeyKind = KeyKind::User;
}

/// The permissions and limits of a user or a template. In a template, absent limits mean no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct UserRights {
    /// Subjects.
    #[serde(flatten)]
    pub permissions: Permissions,
    /// Where the user may connect from.
    pub src: Option<Networks>,
    /// When the user may be connected.
    pub times: Vec<TimeRange>,
    /// The time zone of `times`; empty for that of the server.
    pub times_location: String,
    pub subs: Option<i64>,
    /// Has no effect on a connection, as in nats-server.
    pub data: Option<i64>,
    /// Bytes of a message.
    pub payload: Option<i64>,
    /// The JWT is accepted without a signature of the nonce.
    pub bearer_token: bool,
    /// The user must connect through a trusted proxy.
    pub proxy_required: bool,
    /// Empty allows all types.
    pub allowed_connection_types: Vec<String>,
}

/// Networks in CIDR notation.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum Networks {
    /// One in each item.
    List(Vec<String>),
    /// Separated by commas.
    Text(String),
}

/// A part of each day. It includes midnight if it ends before it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct TimeRange {
    /// `HH:MM:SS`.
    pub start: String,
    /// `HH:MM:SS`.
    pub end: String,
}

/// The subjects of a user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Permissions {
    /// For publishing.
    #[serde(rename = "pub")]
    pub publish: Permission,
    /// For subscribing; a queue group may follow a subject after a space.
    #[serde(rename = "sub")]
    pub subscribe: Permission,
    /// The permission to respond to requests.
    pub resp: Option<Responses>,
}

/// The subjects of one direction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Permission {
    /// Empty allows all subjects.
    pub allow: Vec<String>,
    /// Overrides `allow`.
    pub deny: Vec<String>,
}

/// The permission to respond to requests. 0 means the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Responses {
    /// Responses to each request.
    pub max: i64,
    /// Nanoseconds after the request.
    pub ttl: i64,
}

/// The permission to import a private export.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Activation {
    /// The subject in the exporting account.
    pub subject: String,
    /// Stream or service.
    pub kind: Option<ExportType>,
    /// The exporting account, if a signing key is the issuer.
    pub issuer_account: String,
}

impl ClaimsBody for Activation {
    const TYPE: &'static str = "activation";
    const ISSUER: KeyKind = KeyKind::Account;
    const SUBJECT: KeyKind = KeyKind::Account;
}

/// The request of a server to an auth callout service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct CalloutRequest {
    /// The subject of the response and of its user.
    pub user_nkey: String,
    /// What the client has sent in CONNECT.
    pub connect_opts: serde_json::Value,
}

impl ClaimsBody for CalloutRequest {
    const TYPE: &'static str = "authorization_request";
    const ISSUER: KeyKind = KeyKind::Server;
    const SUBJECT: KeyKind = KeyKind::Account;
}

/// The response of an auth callout service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct CalloutResponse {
    pub jwt: String,
    /// Why the client is rejected.
    pub error: String,
    /// The account of the service, if a signing key is the issuer.
    pub issuer_account: String,
}

impl ClaimsBody for CalloutResponse {
    const TYPE: &'static str = "authorization_response";
    const ISSUER: KeyKind = KeyKind::Account;
    const SUBJECT: KeyKind = KeyKind::User;
}

/// A request to delete accounts from resolvers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Deletion {
    /// Their keys.
    pub accounts: Vec<String>,
}

impl ClaimsBody for Deletion {
    const TYPE: &'static str = "generic";
    const ISSUER: KeyKind = KeyKind::Operator;
    const SUBJECT: KeyKind = KeyKind::Operator;
}
