//! Who publishes to which subjects, who receives them, and who works for a consumer. nats-server has none of this.
//!
//! The request is part of that for events, see [`crate::EventsOptions::flows`]. So both have the same readers, and cross the same
//! leafnode connections.

use std::fmt;
use std::time::Duration;

use clock::Timestamp;
use go_json::time::time_or_epoch;
use go_json::{Nanos, is_empty};
use jetstream_api::clients::ClientCounts;
use serde::{Deserialize, Serialize};
use subject::subject::{Wildcard, tokens, wildcard_of};

/// The questions of a request. Each is optional.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowsOptions {
    /// Requests [`FlowsReport::rows`].
    pub rows: Option<FlowSelection>,
    /// Requests [`FlowsReport::receivers`] for the first [`Self::PATTERNS_MAX`] of these.
    pub patterns: Vec<AccountPattern>,
    /// Requests [`FlowsReport::clients`] for this consumer of [`crate::EventsOptions::stream`].
    pub consumer: String,
    /// Requests [`FlowsReport::subscribers`] for the first [`Self::PATTERNS_MAX`] of these.
    pub inboxes: Vec<String>,
}

impl FlowsOptions {
    /// So many patterns of 250 bytes are half of the largest request that the system account takes.
    pub const PATTERNS_MAX: usize = 100;
}

/// Which rows are wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowSelection {
    /// Zero for all. It is rounded up to a whole minute, and above an hour to a whole hour.
    pub within: Nanos,
    /// A filter. Without one, the rows for which [`FlowRow::is_routine`] holds are left out.
    pub subject: String,
    /// A part of the name of the client or of its user.
    pub from: String,
}

/// The responses of one server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowsReport {
    /// The rows lack nothing from this time on.
    #[serde(with = "time_or_epoch")]
    pub since: Timestamp,
    /// At most [`Self::ROWS_MAX`], the latest first.
    pub rows: Vec<FlowRow>,
    /// The number of further rows.
    pub omitted: u64,
    /// For each pattern of the request, its receivers on this server.
    pub receivers: Vec<Vec<FlowReceiver>>,
    /// Only the leader of the consumer has them.
    pub clients: Option<Vec<ConsumerClient>>,
    /// For each inbox of the request, its subscribers on this server.
    pub subscribers: Vec<InboxSubscribers>,
}

impl FlowsReport {
    /// With rows of up to 600 bytes, a response stays below the default `max_payload`.
    pub const ROWS_MAX: usize = 1000;
    /// A connection adds its counts to the rows so long after the first of them, and when it closes.
    pub const DELAY: Duration = Duration::from_secs(3);
}

/// The messages of one publisher with one pattern and outcome.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowRow {
    pub from: Party,
    #[serde(flatten)]
    pub to: AccountPattern,
    pub outcome: FlowOutcome,
    pub messages: u64,
    /// When the count begins.
    #[serde(with = "time_or_epoch")]
    pub first: Timestamp,
    #[serde(with = "time_or_epoch")]
    pub last: Timestamp,
}

impl FlowRow {
    /// Adds the messages of another row.
    pub fn add(&mut self, other: &Self) {
        self.messages = self.messages.saturating_add(other.messages);
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
    }

    /// Whether each client of JetStream or of a service has such a row.
    pub fn is_routine(&self) -> bool {
        let subject = &self.to.subject;
        let is_of_protocol = is_inbox(subject.as_bytes()) || subject.starts_with("$JS.");
        let has_arrived = matches!(self.outcome, FlowOutcome::Delivered | FlowOutcome::Forwarded);
        // The tools test their rights with requests to the system account.
        subject.starts_with("$SYS.") || (is_of_protocol && has_arrived)
    }
}

/// Whether a subject or a pattern is one that libraries and imports use for replies.
pub fn is_inbox(subject: &[u8]) -> bool {
    subject.starts_with(b"_INBOX") || subject.starts_with(b"_R_.")
}

/// What the server of the publisher knows about a message without waiting.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FlowOutcome {
    /// A stream on this server has received it, and may still reject it.
    Stored,
    /// A client or an imported service has received it.
    #[default]
    Delivered,
    /// Its only receivers are behind other servers.
    Forwarded,
    NoSubscriber,
    Denied,
    /// It was for an inbox that has no subscriber any more.
    ReplyDropped,
    MappingDropped,
}

impl FlowOutcome {
    /// In the order of their declaration.
    pub const ALL: [Self; 7] = [
        Self::Stored,
        Self::Delivered,
        Self::Forwarded,
        Self::NoSubscriber,
        Self::Denied,
        Self::ReplyDropped,
        Self::MappingDropped,
    ];

    pub const fn text(self) -> &'static str {
        match self {
            Self::Stored => "stored",
            Self::Delivered => "delivered",
            Self::Forwarded => "to another server",
            Self::NoSubscriber => "no subscriber",
            Self::Denied => "denied",
            Self::ReplyDropped => "reply dropped",
            Self::MappingDropped => "dropped by mapping",
        }
    }
}

/// Subjects of an account that are counted together.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountPattern {
    /// The ID of the account.
    pub account: String,
    /// Unless it is folded, a `*` in it stands only for tokens for which [`is_variable`] holds.
    pub subject: String,
    /// Whether it has taken the place of several patterns, because there were too many.
    #[serde(rename = "folded")]
    pub is_folded: bool,
}

impl AccountPattern {
    /// Whether one of its subjects can match a filter.
    pub fn overlaps(&self, filter: &str) -> bool {
        let mut others = tokens(filter);
        for token in tokens(&self.subject) {
            let Some(other) = others.next() else { return false };
            match (wildcard_of(token), wildcard_of(other)) {
                (Some(Wildcard::Full), _) | (_, Some(Wildcard::Full)) => return true,
                (_, Some(Wildcard::Single)) => {}
                (Some(Wildcard::Single), None) if self.is_folded || is_variable(other) => {}
                (None, None) if token == other => {}
                (Some(Wildcard::Single) | None, None) => return false,
            }
        }
        others.next().is_none()
    }
}

/// Whether a token looks like an ID, such as `17`, `user042` or a UUID, and not like a name, such as `new`, `v2` or `eu-west-1`.
///
/// A token that a pattern could not hold is variable too: an empty one, a wildcard, and a very long one.
#[inline]
pub fn is_variable(token: &[u8]) -> bool {
    const DIGITS_MIN: usize = 3;
    const NAME_BYTES_MAX: usize = 64;
    if token.first().is_none_or(u8::is_ascii_digit) || token.len() > NAME_BYTES_MAX || wildcard_of(token).is_some() {
        return true;
    }
    if token.iter().filter(|byte| byte.is_ascii_digit()).nth(DIGITS_MIN - 1).is_some() {
        return true;
    }
    // A quarter of all NUIDs have fewer digits. They have more capitals than a name in camel case.
    let capitals = token.iter().filter(|byte| byte.is_ascii_uppercase()).count();
    token.len() >= 20 && capitals >= 6 && token.iter().any(u8::is_ascii_lowercase)
}

/// A publisher or a receiver.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Party {
    pub kind: PartyKind,
    /// For a client, the name or MQTT client ID that it has given itself.
    #[serde(skip_serializing_if = "is_empty")]
    pub name: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub user: String,
    /// The IP address. Only the clients of a consumer have it.
    #[serde(skip_serializing_if = "is_empty")]
    pub address: String,
    /// The ID of its account, if that is another one.
    #[serde(skip_serializing_if = "is_empty")]
    pub account: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PartyKind {
    Stream,
    Client,
    /// All clients behind a leafnode connection, named after the server at its other end.
    Leafnode,
    /// All clients of another account.
    Account,
    /// A subject mapping, named after its destination.
    Mapping,
    /// The clients that have no row of their own.
    Others,
    #[default]
    #[serde(other)]
    Unknown,
}

impl Party {
    /// Characters of a name that a client has chosen.
    const NAME_LENGTH_MAX: usize = 64;

    pub fn named(kind: PartyKind, name: &str) -> Self {
        Self { kind, name: name.chars().take(Self::NAME_LENGTH_MAX).collect(), ..Self::default() }
    }

    pub fn client(name: &str, user: &str) -> Self {
        Self { user: user.chars().take(Self::NAME_LENGTH_MAX).collect(), ..Self::named(PartyKind::Client, name) }
    }

    /// `account` is empty if it is not known.
    pub fn other_account(account: &str) -> Self {
        Self { kind: PartyKind::Account, account: account.to_owned(), ..Self::default() }
    }
}

impl fmt::Display for Party {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, name, user, account, .. } = self;
        match kind {
            PartyKind::Stream => write!(out, "stream {name}"),
            PartyKind::Client => {
                match (name.as_str(), user.as_str()) {
                    ("", "") => out.write_str("(unnamed)")?,
                    ("", _) => write!(out, "user {user}")?,
                    _ => out.write_str(name)?,
                }
                if account.is_empty() { Ok(()) } else { write!(out, " of account {account}") }
            }
            PartyKind::Leafnode => write!(out, "server {name}"),
            PartyKind::Account if account.is_empty() => out.write_str("another account"),
            PartyKind::Account => write!(out, "account {account}"),
            PartyKind::Mapping => write!(out, "mapping to {name}"),
            PartyKind::Others => out.write_str("(others)"),
            PartyKind::Unknown => out.write_str("unknown"),
        }
    }
}

/// A receiver of at least one subject of a pattern.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowReceiver {
    #[serde(flatten)]
    pub party: Party,
    /// 0 unless it stands for clients of the account.
    #[serde(skip_serializing_if = "is_empty")]
    pub connections: u64,
}

/// A client as the leader of a consumer knows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsumerClient {
    pub party: Party,
    /// Set if the party is unknown, and may be found by its subscription to this subject.
    #[serde(skip_serializing_if = "is_empty")]
    pub inbox: String,
    pub counts: ClientCounts,
}

/// The clients of one server that an inbox may belong to.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct InboxSubscribers {
    /// Those that subscribe to it.
    pub exact: Vec<Party>,
    /// Those that subscribe to another inbox with the same [stem](jetstream_api::clients::inbox_stem).
    pub similar: Vec<Party>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_variable_and_names_are_not() {
        for id in ["17", "user042", "f81d4fae-7dec-11d0-a765-00a0c91e6bf6", "WXbNqLqapZrXcYhKKdTfaQ", "*", ">", ""] {
            assert!(is_variable(id.as_bytes()), "{id}");
        }
        for name in ["new", "v2", "eu-west-1", "k8s", "OrderConfirmationWasSent", "PAYMENT_WAS_NOT_AUTHORIZED"] {
            assert!(!is_variable(name.as_bytes()), "{name}");
        }
    }

    #[test]
    fn only_a_folded_wildcard_stands_for_names() {
        for (subject, filter, expected) in [
            ("orders.*", "orders.17", [true, true]),
            ("orders.*", "orders.new", [false, true]),
            ("orders.*", "*.>", [true, true]),
            ("orders.*", "orders.17.x", [false, false]),
            ("orders.*", "orders", [false, false]),
            ("orders.new", "orders.*", [true, true]),
            ("$KV.b.>", "$KV.b.key.name", [true, true]),
        ] {
            let pattern = |is_folded| AccountPattern { account: String::new(), subject: subject.to_owned(), is_folded };
            assert_eq!(
                [false, true].map(|is_folded| pattern(is_folded).overlaps(filter)),
                expected,
                "{subject} {filter}"
            );
        }
    }
}
