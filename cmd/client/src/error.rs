//! What can go wrong while operating a server.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use jetstream_api::json::JsonProblem;
use jetstream_api::{ApiError, ErrorCode};

/// Why an operation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A context of this name does not exist.
    #[error("unknown context {name:?}")]
    ContextUnknown {
        /// The name that was asked for.
        name: String,
    },
    /// The name of a context is empty or would leave its folder.
    #[error("invalid context name {name:?}: it must not be empty or contain '..', '/' or '\\'")]
    ContextNameInvalid {
        /// The refused name.
        name: String,
    },
    /// The selected context cannot be removed while others exist.
    #[error("context {name:?} is selected; select another one first")]
    ContextActive {
        /// The selected name.
        name: String,
    },
    /// The context names more than one kind of credentials.
    #[error("too many kinds of credentials in context {name:?}: use one of user, creds, nkey, nsc and user_jwt")]
    ContextCredentials {
        /// The refused context.
        name: String,
    },
    /// A context file is not the JSON object it should be.
    #[error("context file {} is not valid JSON", path.display())]
    ContextParse {
        path: PathBuf,
        /// What is wrong with it.
        source: serde_json::Error,
    },
    /// No context was selected before the current one.
    #[error("there is no previous context")]
    ContextNoPrevious,
    /// Neither `XDG_CONFIG_HOME` nor `HOME` says where contexts are kept.
    #[error("cannot find the context directory: neither XDG_CONFIG_HOME nor HOME is set")]
    ConfigHomeUnknown,
    /// A file could not be read or written.
    #[error("{action} {}", path.display())]
    File {
        /// What was attempted, as "cannot read".
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// A secret that a setting refers to could not be obtained. Never holds the secret.
    #[error("{field}: {reason}")]
    Secret {
        /// The setting, as `creds`.
        field: &'static str,
        reason: String,
    },
    /// A setting has no meaning here.
    #[error("{setting}: {reason}")]
    Setting {
        /// The setting, as `url`.
        setting: &'static str,
        reason: String,
    },
    /// No connection could be made.
    #[error("cannot connect to {servers}")]
    Connect {
        /// The servers tried, without user names and passwords.
        servers: String,
        /// The class of the failure.
        failure: ConnectFailure,
        source: DialError,
    },
    /// No connection was made within the time allowed.
    #[error("cannot connect to {servers} within {}", clock::plain_duration(*timeout))]
    ConnectTimeout {
        /// The servers tried, without user names and passwords.
        servers: String,
        timeout: Duration,
    },
    /// Nobody listens on the subject of a request.
    #[error("no responders on {subject:?}")]
    NoResponders {
        /// The subject asked.
        subject: String,
    },
    /// No answer arrived in time.
    #[error("no response on {subject:?} within {}", clock::plain_duration(*timeout))]
    RequestTimeout {
        /// The subject asked.
        subject: String,
        timeout: Duration,
    },
    /// The server refused what was asked.
    #[error("{text}")]
    PermissionDenied {
        text: String,
        /// Whether it has refused the subscription for the response, and not the request.
        is_inbox: bool,
    },
    /// The server has rejected a subscription or a message for another reason than permissions.
    #[error("the server reports: {text}")]
    Rejected { text: String },
    /// A server refused a request over the system account.
    #[error("the server {server} rejected the request: {description}")]
    Refused { server: String, description: String },
    /// The message or the subject is not acceptable to the server.
    #[error("cannot send to {subject:?}: {reason}")]
    Send { subject: String, reason: String },
    /// The subject can't be subscribed to.
    #[error("cannot subscribe to {subject:?}: {reason}")]
    Subscribe { subject: String, reason: String },
    /// The connection ended while it was needed.
    #[error("the connection to the server was lost")]
    ConnectionLost,
    /// The same, after this `-ERR` of the server.
    #[error("the server closed the connection: {reason}")]
    ConnectionClosed { reason: String },
    /// The pages of a list did not end.
    #[error("the server's list has too many pages, or changes too fast to be read")]
    EndlessList,
    /// A stream no longer continues the messages that were read from it.
    #[error("the stream {stream} was created again or restored while it was read")]
    StreamReplaced { stream: String },
    /// A reader cannot catch up with the messages that replace unread ones.
    #[error("messages of the stream {stream} are replaced faster than they can be read")]
    StreamTooBusy { stream: String },
    /// Several consumers in a row delivered nothing.
    #[error("the server does not deliver the messages of the stream {stream} after sequence {seq}")]
    ReadStalled { stream: String, seq: u64 },
    /// Messages of a fast batch did not arrive.
    #[error("messages {from} to {} of the batch were lost", to.saturating_sub(1))]
    BatchGap {
        /// The first one that is missing.
        from: u64,
        /// The one that came instead.
        to: u64,
    },
    /// JetStream refused a request.
    #[error("{error}")]
    Api { error: ApiError },
    /// The server does not know a feature, and would ignore it.
    #[error(
        "the server does not support {features}, which needs JetStream API level {needed} (nats-server {}); the server has level {level}",
        jetstream_api::first_release(*needed)
    )]
    Unsupported {
        /// Their names, separated by commas.
        features: String,
        /// The API level that has all of them.
        needed: u64,
        level: u64,
    },
    /// The server would store the metadata for order by key, dead letters or NAK backoff, and not act on it.
    #[error("the server would ignore the consumer's {keys}, because it is nats-server or an older nats-rs")]
    SwitchIgnored {
        /// The metadata keys.
        keys: String,
    },
    /// The server accepted a configuration and left out parts of it.
    #[error("the server accepted {what}, but ignored settings that it does not support: {settings}")]
    SettingsDropped {
        /// The stream or consumer.
        what: String,
        /// The settings, separated by commas.
        settings: String,
    },
    /// A stream of another domain stores messages that were meant for the domain asked for.
    #[error("messages on {subject:?} go to the stream {stream} of another JetStream domain ({domain:?})")]
    OtherDomain {
        subject: String,
        /// The stream that stores them.
        stream: String,
        domain: String,
    },
    /// A stream behind a leafnode connection, or in another account, has a subject of the intended one.
    #[error("a stream of another JetStream also stores {subject:?}, and would get its messages too")]
    SecondStream { subject: String },
    /// The system account cannot make a request for another account.
    #[error("only a user of the account {account:?} can do this: {reason}")]
    OtherAccount { account: String, reason: &'static str },
    /// A server that responds did not send a report.
    #[error("no report from the server {server}: {reason}")]
    Unreported { server: String, reason: String },
    /// Nobody answers for JetStream.
    #[error("no JetStream on {prefix}")]
    JetStreamUnavailable {
        /// What the requests begin with.
        prefix: String,
    },
    /// An answer of JetStream could not be understood.
    #[error("invalid response on {subject:?}")]
    ApiAnswer {
        /// The subject asked.
        subject: String,
        /// What is wrong with it.
        source: JsonProblem,
    },
    /// A name of a stream, consumer or bucket is not valid.
    #[error("{source}")]
    Name {
        /// What is wrong with it.
        source: jetstream_api::Error,
    },
    /// A bucket does not exist.
    #[error("bucket {bucket} does not exist")]
    BucketUnknown {
        /// The name asked for.
        bucket: String,
    },
    /// A key is not valid.
    #[error("{key:?} is not a valid key: use letters, digits and -/_=., without a dot at the beginning or end")]
    Key {
        /// The refused key.
        key: String,
    },
    /// A key that was to be new has a value.
    #[error("the key {key} already has a value, with revision {revision}")]
    KeyExists {
        key: String,
        /// The revision of its value.
        revision: u64,
    },
    /// A key has changed meanwhile.
    #[error("the revision of key {key} is not {expected}")]
    WrongRevision {
        key: String,
        /// The revision it was to have.
        expected: u64,
        error: ApiError,
    },
    /// An object does not exist.
    #[error("object {object:?} does not exist")]
    ObjectUnknown {
        /// The object store.
        bucket: String,
        /// The name asked for.
        object: String,
    },
    /// The bytes of an object are not those that its description tells of.
    #[error("the object {object:?} is damaged: {fault}")]
    ObjectDamaged {
        /// The object store.
        bucket: String,
        object: String,
        /// What differs.
        fault: ObjectFault,
    },
    /// Another client wrote an object during an operation on it.
    #[error("another client has replaced or deleted the object {object:?} meanwhile")]
    ObjectChanged { object: String },
    /// The bytes for an object do not have the digest that the caller expects.
    #[error("the content of {object:?} differs from what was exported")]
    ObjectUnexpected { object: String },
    /// The description of an object was sent, and not confirmed.
    #[error("it is unknown whether the object {object:?} was changed; it has either its old or its new state")]
    ObjectUnconfirmed { object: String, source: Box<Error> },
    /// An object was replaced or deleted, and the purge of its old chunks failed.
    #[error("the object {object:?} was changed, but its old chunks may remain")]
    ObjectChunksLeft { object: String, source: Box<Error> },
    /// The description of an object could not be understood.
    #[error("invalid description of an object at {subject}")]
    Object {
        /// Where it is stored.
        subject: String,
        /// What is wrong with it.
        source: JsonProblem,
    },
    /// What was to be stored could not be read.
    #[error("cannot read the input: {source}")]
    Input { source: io::Error },
    /// What was read could not be written.
    #[error("cannot write the output: {source}")]
    Output { source: io::Error },
    /// A server gave up sending a backup.
    #[error("the server aborted the backup of the stream {stream}: {description}")]
    SnapshotFailed { stream: String, description: String },
    /// A restore has ended without a result from the server. It may have succeeded if the whole backup `was_sent`.
    #[error("the restore of the stream {stream} {}: {reason}", if *was_sent { "has an unknown outcome" } else { "has failed" })]
    RestoreBroken { stream: String, reason: &'static str, was_sent: bool },
    /// A message could not be had directly.
    #[error("the stream {stream} did not return the message: {description}")]
    DirectRefused { stream: String, description: String },
    /// An answer could not be understood.
    #[error("invalid response on {subject:?}")]
    Answer {
        /// The subject asked.
        subject: String,
        /// What is wrong with it.
        source: serde_json::Error,
    },
}

/// What a check of an object found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ObjectFault {
    /// Another number of bytes.
    Size { expected: u64, found: u64 },
    /// Another number of chunks.
    Chunks { expected: u32, found: u32 },
    /// Other bytes.
    Digest,
}

impl std::fmt::Display for ObjectFault {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Size { expected, found } => write!(out, "{found} bytes instead of {expected}"),
            Self::Chunks { expected, found } => write!(out, "{found} chunks instead of {expected}"),
            Self::Digest => out.write_str("different digest"),
        }
    }
}

/// The kind of credentials that a server received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginKind {
    None,
    /// A user name and a password.
    Password,
    Token,
    /// A token that is a JWT.
    OidcToken,
    /// The signature of an nkey.
    Nkey,
    /// A user JWT, such as that of a credentials file.
    Jwt,
}

/// The class of a failed connection attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectFailure {
    /// The server refused the credentials.
    Denied(LoginKind),
    /// CONNECT, usually with a token, is longer than the server's `max_control_line`.
    LoginTooLong,
    /// Nobody answered at the address.
    Unreachable,
    /// TLS could not be agreed on.
    Tls,
    /// The other side did not speak TLS when it was expected to.
    TlsAbsent,
    /// The server lets nobody in without a certificate.
    TlsIdentity,
    /// The server shows the certificate of an authority as its own.
    TlsAuthority,
    /// The name of the server is unknown.
    Address,
    /// The SOCKS proxy cannot be reached, or does not connect to the server.
    Proxy,
}

/// Why one server could not be reached, or has not accepted the login.
#[derive(Debug, thiserror::Error)]
pub enum DialError {
    #[error("DNS error: {0}")]
    Lookup(io::Error),
    #[error("SOCKS proxy: {0}")]
    Proxy(io::Error),
    /// Also a failure of TLS.
    #[error("IO error: {0}")]
    Io(#[from] io::Error),
    /// A file with a secret was replaced by one that cannot be used.
    #[error("{0}")]
    Secret(String),
    /// The text of the server's `-ERR`.
    #[error("{}", refusal_text(.0))]
    Refused(String),
    #[error("timed out")]
    TimedOut,
}

impl DialError {
    pub(crate) fn class(&self, login: LoginKind) -> ConnectFailure {
        match self {
            Self::Lookup(_) => ConnectFailure::Address,
            Self::Proxy(_) => ConnectFailure::Proxy,
            Self::Io(error) => tls_failure(error).unwrap_or(ConnectFailure::Unreachable),
            Self::Secret(_) => ConnectFailure::Denied(login),
            Self::Refused(text) if text.eq_ignore_ascii_case(WRONG_LOGIN) => ConnectFailure::Denied(login),
            Self::Refused(text) if text.contains(protocol::ServerError::RETRY_LOGIN) => ConnectFailure::Denied(login),
            Self::Refused(text) if text.contains("control line exceeded") => ConnectFailure::LoginTooLong,
            Self::Refused(_) | Self::TimedOut => ConnectFailure::Unreachable,
        }
    }

    /// Whether the cause is other than a server that is out of reach, so that waiting may not help.
    pub(crate) fn is_refusal(&self) -> bool {
        match self {
            Self::Secret(_) | Self::Refused(_) => true,
            Self::Io(error) => tls_failure(error).is_some(),
            Self::Lookup(_) | Self::Proxy(_) | Self::TimedOut => false,
        }
    }

    /// Returns the text without the class of the system's error.
    pub(crate) fn reason(&self) -> String {
        match self {
            Self::Lookup(error) | Self::Io(error) => error.to_string(),
            Self::Refused(text) => text.to_lowercase(),
            Self::Proxy(_) | Self::Secret(_) | Self::TimedOut => self.to_string(),
        }
    }
}

const WRONG_LOGIN: &str = "authorization violation";

/// Words a server's `-ERR` as client libraries do, which is what people search for.
fn refusal_text(text: &str) -> String {
    if text.eq_ignore_ascii_case(WRONG_LOGIN) { WRONG_LOGIN.to_owned() } else { format!("nats: {text}") }
}

/// Returns the class of an error of TLS. Only the text shows some, such as those of our own checks of certificates.
fn tls_failure(error: &io::Error) -> Option<ConnectFailure> {
    let signs = [
        ("InvalidContentType", ConnectFailure::TlsAbsent),
        ("it is marked as an authority", ConnectFailure::TlsAuthority),
        ("CertificateRequired", ConnectFailure::TlsIdentity),
        ("certificate", ConnectFailure::Tls),
        ("received fatal alert", ConnectFailure::Tls),
        ("handshake", ConnectFailure::Tls),
    ];
    let text = error.to_string();
    signs.into_iter().find(|(sign, _)| text.contains(sign)).map(|(_, failure)| failure)
}

impl Error {
    /// Whether a stream isn't there, or not any more.
    pub fn is_unknown_stream(&self) -> bool {
        matches!(self, Self::Api { error } if error.error_code() == Some(ErrorCode::StreamNotFound))
    }

    /// Whether JetStream has no leader for what was requested. nats-server does not always respond then.
    pub fn is_leaderless(&self) -> bool {
        // Temporarily unavailable; the stream is offline; the consumer is offline.
        matches!(self, Self::Api { error } if [10008, 10118, 10119].contains(&error.err_code))
            || matches!(self, Self::RequestTimeout { .. })
    }

    /// Whether the server may have carried out the request that failed with this error, or may still do so.
    pub fn leaves_outcome_open(&self) -> bool {
        matches!(self, Self::Api { error } if error.leaves_outcome_open())
            || matches!(self, Self::RequestTimeout { .. } | Self::ApiAnswer { .. })
            || matches!(self, Self::ConnectionLost | Self::ConnectionClosed { .. })
    }

    /// Whether an election or a new connection can end this error.
    pub fn is_transient(&self) -> bool {
        self.is_leaderless()
            || self.is_passing_closure()
            || matches!(self, Self::JetStreamUnavailable { .. } | Self::NoResponders { .. })
    }

    /// Whether the server has closed the connection for a reason that the next one need not meet, such as an expired login. A
    /// message that is too large would end each connection.
    pub fn is_passing_closure(&self) -> bool {
        let Self::ConnectionClosed { reason } = self else { return false };
        let reason = reason.to_lowercase();
        !reason.contains("maximum payload") && !reason.contains("control line")
    }

    /// Whether a conditional write found another last message.
    pub(crate) fn is_conflict(&self) -> bool {
        matches!(self, Self::Api { error }
            if error.is(ErrorCode::StreamWrongLastSequence) || error.is(ErrorCode::StreamWrongLastSequenceConstant))
    }

    pub(crate) fn file(action: &'static str, path: impl Into<PathBuf>, source: io::Error) -> Self {
        Self::File { action, path: path.into(), source }
    }

    pub(crate) fn setting(setting: &'static str, reason: impl Into<String>) -> Self {
        Self::Setting { setting, reason: reason.into() }
    }

    pub(crate) fn secret(field: &'static str, reason: impl Into<String>) -> Self {
        Self::Secret { field, reason: reason.into() }
    }
}
