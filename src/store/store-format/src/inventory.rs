//! `nats-rs/inventory`: what one server of a cluster of nats-servers had when it stopped. It is ours alone.
//!
//! `store adopt --cluster` writes it, and the servers that take the cluster over compare theirs. The first line is a checksum of the
//! rest, as in `meta.sum`; the rest is JSON. Like the snapshots of nats-server that it is made from, it is never encrypted.

use serde::{Deserialize, Serialize};

use crate::FormatError;
use crate::checksum::Hasher;
use crate::meta::sum_text;

/// The file, relative to `store_dir`.
pub const INVENTORY: &str = "nats-rs/inventory";

/// What the meta group of one nats-server assigned, and how far its own replicas were.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inventory {
    /// Where the log of the meta group ends.
    pub end: LogEnd,
    /// The IDs of all servers of the meta group.
    pub servers: Vec<String>,
    /// All streams, also those of other servers, ordered by account and name.
    pub streams: Vec<ListedStream>,
}

/// The last operation in the log or snapshot of a Raft group. Of two replicas, the greater one has the later state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogEnd {
    pub term: u64,
    pub index: u64,
}

/// The assignment of a stream or consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assigned {
    /// When it was created, as RFC 3339.
    pub created: String,
    /// The name of its Raft group.
    pub group: String,
    /// The IDs of its servers.
    pub peers: Vec<String>,
    /// Its configuration, as JSON.
    pub config: String,
    /// Whether its state need not outlast a restart: it is in memory, or it is an ephemeral consumer.
    pub is_volatile: bool,
}

/// A stream of an [`Inventory`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedStream {
    pub account: String,
    pub name: String,
    /// Its assignment.
    pub assigned: Assigned,
    /// Its files on this server, if it has any.
    pub files: Option<StreamFiles>,
    /// Its consumers, ordered by name.
    pub consumers: Vec<ListedConsumer>,
}

/// How far one replica of a stream is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamFiles {
    /// Where the log of its group ends.
    pub end: LogEnd,
    pub last_seq: u64,
    /// How many messages it has.
    pub messages: u64,
}

/// A consumer of a [`ListedStream`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedConsumer {
    pub name: String,
    /// Its assignment.
    pub assigned: Assigned,
    /// Its files on this server, if it has readable ones.
    pub files: Option<ConsumerFiles>,
}

/// How far one replica of a consumer is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerFiles {
    /// Where the log of its group ends.
    pub end: LogEnd,
    /// Its state, as [`ConsumerState::encode_exact`](super::consumer::ConsumerState::encode_exact) writes it, if it has one.
    pub state: Option<Vec<u8>>,
}

impl Inventory {
    /// Returns the content of the file.
    pub fn encode(&self) -> String {
        let json = serde_json::to_string(self).expect("it has only texts, numbers and lists");
        format!("{}\n{json}", sum_text(&Hasher::named(INVENTORY), json.as_bytes()))
    }

    /// Reverses [`Inventory::encode`].
    ///
    /// # Errors
    /// The bytes are damaged.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        let mut lines = bytes.splitn(2, |byte| *byte == b'\n');
        let sum = lines.next().unwrap_or_default();
        let json = lines.next().unwrap_or_default();
        let inventory =
            serde_json::from_slice(json).map_err(|_| FormatError::Inconsistent { what: "it is not an inventory" })?;
        if sum == sum_text(&Hasher::named(INVENTORY), json).as_bytes() {
            Ok(inventory)
        } else {
            Err(FormatError::Checksum)
        }
    }

    /// Finds a stream.
    pub fn stream(&self, account: &str, name: &str) -> Option<&ListedStream> {
        let found = self.streams.binary_search_by(|it| (it.account.as_str(), it.name.as_str()).cmp(&(account, name)));
        self.streams.get(found.ok()?)
    }
}

impl ListedStream {
    /// Finds a consumer.
    pub fn consumer(&self, name: &str) -> Option<&ListedConsumer> {
        self.consumers.get(self.consumers.binary_search_by(|it| it.name.as_str().cmp(name)).ok()?)
    }
}

impl Assigned {
    /// Whether both are about the same stream or consumer, and not about one and its successor of the same name.
    ///
    /// Scaling may rename the group, and a repeated request to create it may change the time. Nothing changes both.
    pub fn is_same_asset(&self, other: &Self) -> bool {
        self.created == other.created || self.group == other.group
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_an_inventory_stay() {
        let json = concat!(
            r#"{"end":{"term":1,"index":2},"servers":["p"],"streams":[{"account":"A","name":"S","#,
            r#""assigned":{"created":"t","group":"g","peers":["p"],"config":"{}","is_volatile":false},"#,
            r#""files":{"end":{"term":3,"index":4},"last_seq":5,"messages":6},"consumers":[{"name":"C","#,
            r#""assigned":{"created":"u","group":"h","peers":[],"config":"{}","is_volatile":true},"#,
            r#""files":{"end":{"term":7,"index":8},"state":[9]}}]}]}"#,
        );
        let text = format!("{}\n{json}", sum_text(&Hasher::named("nats-rs/inventory"), json.as_bytes()));
        assert_eq!(Inventory::decode(text.as_bytes()).map(|it| it.encode()), Ok(text));
    }
}
