//! [`AwaitedStreams`]: the streams of a cluster of nats-servers that cannot be entered while some of its servers are missing.
//!
//! Lists of streams omit them meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::short_hash;
use store_format::inventory::Inventory;

/// The streams that an inventory lists, with the servers that each needs.
///
/// Such a stream exists although the metadata does not have it yet. An application that is told otherwise creates it again, and the
/// cluster then refuses the one with the messages.
#[derive(Debug)]
pub struct AwaitedStreams {
    server_count: usize,
    /// By account and name: the servers of the stream, and those of each of its consumers.
    peers: BTreeMap<String, BTreeMap<String, BTreeSet<Vec<String>>>>,
}

impl AwaitedStreams {
    pub fn of(inventory: &Inventory) -> Self {
        let mut peers = BTreeMap::<_, BTreeMap<_, _>>::new();
        for stream in &inventory.streams {
            let consumers = stream.consumers.iter().map(|it| &it.assigned);
            let stored = consumers.filter(|it| !it.is_volatile && !stream.assigned.is_volatile);
            let groups = stored.chain([&stream.assigned]).map(|it| it.peers.clone()).collect();
            peers.entry(stream.account.clone()).or_default().insert(stream.name.clone(), groups);
        }
        Self { server_count: inventory.servers.len(), peers }
    }

    /// Whether nothing is awaited any more when so many servers have entered their streams. Their names may have changed.
    pub fn is_complete_with(&self, settled_servers: usize) -> bool {
        settled_servers >= self.server_count
    }

    /// Whether a stream is listed, and it or a consumer lacks a majority among the servers with these names.
    pub fn lacks_servers<'a>(&self, account: &str, stream: &str, present: impl Iterator<Item = &'a str>) -> bool {
        let Some(groups) = self.peers.get(account).and_then(|streams| streams.get(stream)) else { return false };
        let present: BTreeSet<String> = present.map(short_hash).collect();
        groups.iter().any(|peers| peers.iter().filter(|peer| present.contains(*peer)).count() * 2 <= peers.len())
    }
}
