//! Which [`Symptom`] an error or the end of a connection is, and what its example may show.

use std::time::Duration;

use jetstream_api::{ApiError, ErrorCode, StoreFailure};
use protocol::ClosedReason;

use super::Symptom;

/// A connection that ends sooner after its start is short.
const SHORT_CONNECTION: Duration = Duration::from_secs(5);
/// Two MQTT clients with one ID replace each other at the pace of their reconnects.
const SHORT_MQTT_SESSION: Duration = Duration::from_secs(10);

const CONFLICTS: [ErrorCode; 6] = [
    ErrorCode::StreamWrongLastSequence,
    ErrorCode::StreamWrongLastSequenceConstant,
    ErrorCode::StreamWrongLastMsgId,
    ErrorCode::StreamSequenceNotMatch,
    ErrorCode::StreamDuplicateMessageConflict,
    ErrorCode::StreamExpectedLastSeqPerSubjectNotReady,
];
const NO_STORAGE: [ErrorCode; 4] = [
    ErrorCode::AccountResourcesExceeded,
    ErrorCode::InsufficientResources,
    ErrorCode::MemoryResourcesExceeded,
    ErrorCode::StorageResourcesExceeded,
];
/// A change of the leader ends open batches.
const LOST_BATCHES: [ErrorCode; 2] = [ErrorCode::AtomicPublishIncompleteBatch, ErrorCode::BatchPublishUnknownBatchId];
const LIMITS: [ErrorCode; 4] = [
    ErrorCode::MaximumStreamsLimit,
    ErrorCode::MaximumConsumersLimit,
    ErrorCode::StreamMaxStreamBytesExceeded,
    ErrorCode::NoLimits,
];
const UNAVAILABLE: [ErrorCode; 9] = [
    ErrorCode::ClusterNotAvail,
    ErrorCode::ClusterNotLeader,
    ErrorCode::ClusterIncomplete,
    ErrorCode::StreamOffline,
    ErrorCode::StreamOfflineReason,
    ErrorCode::ConsumerOffline,
    ErrorCode::ConsumerOfflineReason,
    ErrorCode::StreamStoreFailed,
    ErrorCode::ConsumerStoreFailed,
];
/// Applications and tools use these, and "not found", to learn what exists.
const EXPECTED: [ErrorCode; 13] = [
    ErrorCode::StreamNameExist,
    ErrorCode::ConsumerNameExist,
    ErrorCode::ConsumerAlreadyExists,
    ErrorCode::ConsumerDoesNotExist,
    ErrorCode::ConsumerExistingActive,
    ErrorCode::ConsumerStreamIdentityMismatch,
    ErrorCode::SequenceNotFound,
    ErrorCode::StreamMsgDeleteFailed,
    ErrorCode::StreamMinLastSeq,
    ErrorCode::StreamMoveInProgress,
    ErrorCode::StreamReconfigureInProgress,
    ErrorCode::ClusterRequired,
    ErrorCode::ClusterUnSupportFeature,
];

fn is_among(error: &ApiError, codes: &[ErrorCode]) -> bool {
    codes.iter().any(|code| error.is(*code))
}

impl Symptom {
    /// Judges the end of a client's connection; `None` if nothing is wrong with it.
    pub fn of_closed(reason: ClosedReason, lifetime: Duration, has_logged_in: bool, messages: u64) -> Option<Self> {
        use ClosedReason as Closed;
        let is_short = has_logged_in && lifetime < SHORT_CONNECTION;
        Some(match reason {
            Closed::ClientClosed | Closed::ReadError | Closed::WriteError if is_short && messages == 0 => {
                Self::ReconnectStorm
            }
            Closed::ClientClosed | Closed::ReadError | Closed::WriteError if is_short => Self::ShortConnection,
            Closed::ReadError | Closed::WriteError if has_logged_in => Self::ConnectionLost,
            Closed::ClientClosed | Closed::ReadError | Closed::WriteError | Closed::ServerShutdown => return None,
            Closed::AuthenticationTimeout => Self::LoginTimeout,
            Closed::AuthenticationFailure if has_logged_in => Self::CredentialsEnded,
            Closed::AuthenticationExpired | Closed::Revocation => Self::CredentialsEnded,
            Closed::AuthenticationFailure
            | Closed::MissingAccount
            | Closed::ProxyNotTrusted
            | Closed::ProxyRequired => Self::LoginFailed,
            Closed::TlsHandshakeError => Self::TlsFailed,
            Closed::SlowConsumerPendingBytes | Closed::SlowConsumerWriteDeadline => Self::SlowConsumer,
            Closed::StaleConnection if has_logged_in => Self::StaleConnection,
            Closed::StaleConnection => Self::LoginTimeout,
            Closed::ParseError | Closed::ProtocolViolation if !has_logged_in => Self::Probe,
            Closed::ParseError
            | Closed::ProtocolViolation
            | Closed::BadClientProtocolVersion
            | Closed::MessageHeaderViolation
            | Closed::NoRespondersRequiresHeaders => Self::ProtocolViolation,
            Closed::MaxConnectionsExceeded => Self::MaxConnections,
            Closed::MaxAccountConnectionsExceeded => Self::AccountMaxConnections,
            Closed::MaxPayloadExceeded => Self::MaxPayload,
            Closed::MaxControlLineExceeded => Self::MaxControlLine,
            Closed::MaxSubscriptionsExceeded => Self::MaxSubscriptions,
            Closed::DuplicateClientId if lifetime < SHORT_MQTT_SESSION => Self::MqttClientIdConflict,
            Closed::DuplicateClientId => Self::MqttTakenOver,
            Closed::Kicked => Self::Kicked,
            Closed::InternalClient => Self::InternalFault,
            Closed::DuplicateRoute | Closed::RouteRemoved => Self::LinkLost,
            Closed::WrongPort
            | Closed::WrongGateway
            | Closed::ClusterNameConflict
            | Closed::DuplicateRemoteLeafnodeConnection
            | Closed::DuplicateServerName
            | Closed::MinimumVersionRequired
            | Closed::ClusterNamesIdentical => Self::LinkRefused,
        })
    }

    pub fn of_denied_publish(subject: &[u8]) -> Self {
        if subject.starts_with(b"$JS.ACK.") || subject.starts_with(b"$JS.FC.") {
            Self::AckDenied
        } else if subject.starts_with(b"$SYS.") {
            Self::SystemRequestRefused
        } else {
            Self::PublishDenied
        }
    }

    /// Judges the error with which a stream rejects a message.
    pub fn of_rejected_publish(error: &ApiError) -> Self {
        let failure = error.store_failure();
        // With `discard_new_per_subject`, applications use a subject as a lock.
        if is_among(error, &CONFLICTS) || failure == Some(StoreFailure::MaxMsgsPerSubject) {
            Self::PublishConflict
        } else if is_among(error, &NO_STORAGE) {
            Self::StorageExhausted
        } else if error.leaves_outcome_open() || is_among(error, &LOST_BATCHES) {
            Self::PublishFailed
        } else if matches!(failure, Some(StoreFailure::MaxMsgs | StoreFailure::MaxBytes)) {
            Self::StreamFull
        } else if error.code == 429 {
            Self::StreamOverloaded
        } else {
            Self::PublishInvalid
        }
    }

    /// Judges the error in a response of the JetStream API.
    pub fn of_api_error(subject: &str, error: &ApiError) -> Self {
        // Libraries and tools ask this to learn whether the account has JetStream.
        let is_probe = error.is(ErrorCode::NotEnabledForAccount) && subject.ends_with("API.INFO");
        let creates_consumer = subject.contains("API.CONSUMER.CREATE.") || subject.contains("API.CONSUMER.DURABLE.");
        if creates_consumer && error.is(ErrorCode::StreamNotFound) {
            Self::StreamMissing
        } else if is_probe || error.code == 404 || is_among(error, &EXPECTED) {
            Self::ApiExpected
        } else if error.is(ErrorCode::ClusterNoPeers) {
            Self::NoPlacement
        } else if is_among(error, &LIMITS) || is_among(error, &NO_STORAGE) {
            Self::ApiLimit
        } else if is_among(error, &UNAVAILABLE) {
            Self::ApiUnavailable
        } else {
            Self::ApiInvalid
        }
    }
}

/// Returns what the system account may see of a subject: the names of streams, consumers and buckets in those of JetStream.
/// The rest is content, like the keys of a bucket.
pub fn shown_subject(subject: &[u8]) -> String {
    let subject = String::from_utf8_lossy(subject);
    let tokens: Vec<&str> = subject.split('.').collect();
    let shown = match tokens[..] {
        // The long form has a domain and the hash of an account before the stream.
        ["$JS", "ACK", ..] if tokens.len() > 9 => 6,
        ["$JS", "ACK" | "FC", ..] => 4,
        ["$JS", "API", "CONSUMER", "MSG", ..] => 7,
        ["$JS", "API", "CONSUMER", ..] | ["$JS", "API", "STREAM", "MSG", ..] => 6,
        ["$JS", ..] => 5,
        ["$KV" | "$O", ..] => 2,
        ["_INBOX" | "$SYS" | "$SRV", ..] => 1,
        _ => return "a subject of the account".to_owned(),
    };
    if tokens.len() > shown { format!("{}.>", tokens[..shown].join(".")) } else { subject.into_owned() }
}

/// Empties the quotations in a line of the log, which may have subjects, topics and bytes that a peer has sent.
pub fn without_quoted(text: &str) -> String {
    let mut shown = String::new();
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        if letter != '"' {
            shown.push(letter);
            continue;
        }
        shown.push_str("\"...\"");
        while let Some(quoted) = letters.next().filter(|quoted| *quoted != '"') {
            if quoted == '\\' {
                letters.next();
            }
        }
    }
    shown
}
