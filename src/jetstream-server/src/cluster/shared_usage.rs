//! What accounts and servers use in the whole cluster. Each server puts its own figures into its server heartbeats, as JSON.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use bytes::Bytes;
use jetstream_api::StorageType;
use jetstream_meta::StreamRecord;
use jetstream_node::AnnouncedRevision;
use raft_group::ServerId;
use serde::{Deserialize, Serialize};

use super::Cluster;
use crate::account::JsAccounts;
use crate::context::JetStreamContext;
use crate::usage::TierBytes;

/// A server is overfull when it exceeds its limit by a tenth, and by at least this. Below that, only its own streams reject messages.
const EXCESS_BYTES_MIN: u64 = 1 << 20;

/// The bytes that one server holds.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Held {
    /// The revision of its metadata.
    revision: u64,
    memory: u64,
    file: u64,
    /// The kinds of storage for which leaders must accept no more messages. Older builds ignore it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overfull: Vec<StorageType>,
    /// Accounts that hold nothing are left out.
    accounts: BTreeMap<String, TierBytes>,
}

/// The last figures of each live server, as they were sent and decoded.
#[derive(Debug, Default)]
pub(super) struct SharedUsage {
    servers: ArcSwap<BTreeMap<ServerId, (Bytes, Arc<Held>)>>,
    /// Whether any of them is overfull; each message reads it.
    has_overfull: AtomicBool,
}

impl SharedUsage {
    /// Whether one of the servers that `counts` is overfull.
    ///
    /// A follower cannot reject an entry, and one that stayed behind would miss the purge that frees its space. So the leaders
    /// reject messages in its place.
    pub(super) fn is_any_overfull(&self, storage: StorageType, counts: impl Fn(ServerId) -> bool) -> bool {
        self.has_overfull.load(Ordering::Relaxed)
            && self.servers.load().iter().any(|(server, (_, held))| held.overfull.contains(&storage) && counts(*server))
    }
}

/// The default of `max_file_store` does not count: it shrinks with each restart, and the reserve of the disk is a bound already.
fn overfull(context: &JetStreamContext) -> Vec<StorageType> {
    let settings = context.settings();
    let limited = [StorageType::Memory].into_iter().chain(settings.has_store_limit.then_some(StorageType::File));
    let is_overfull = |storage: &StorageType| {
        let max = settings.room.of(*storage);
        context.usage.bytes(*storage).saturating_sub(max) > (max / 10).max(EXCESS_BYTES_MIN)
    };
    limited.filter(is_overfull).collect()
}

impl Cluster {
    /// Publishes what this server holds, and gives each account what the others hold of it.
    pub(super) fn exchange_usage(&self, context: &JetStreamContext, accounts: &JsAccounts) {
        let excess = context.usage.excess(context.settings().room);
        let was_over_limit = self.node.set_over_limit(excess.is_some());
        if let Some(excess) = excess.filter(|_| !was_over_limit) {
            tracing::warn!("JetStream hands its leaderships to other servers: {excess}");
        }
        let own = accounts.iter().map(|(name, account)| (name, account.usage().tier_bytes()));
        let own = Held {
            revision: self.metadata().revision(),
            memory: context.usage.bytes(StorageType::Memory),
            file: context.usage.bytes(StorageType::File),
            overfull: overfull(context),
            accounts: own
                .filter(|(_, bytes)| *bytes != TierBytes::default())
                .map(|(name, it)| (name.clone(), it))
                .collect(),
        };
        self.node.set_usage(jetstream_api::json::encode(&own).into());
        let before = self.reconciler.usage.servers.load();
        let mut servers = BTreeMap::new();
        for server in self.node.servers().iter().filter(|server| self.node.is_live(server.id)) {
            let known =
                before.get(&server.id).filter(|(sent, _)| *sent == server.usage).map(|(_, held)| Arc::clone(held));
            let held = known.unwrap_or_else(|| Arc::new(serde_json::from_slice(&server.usage).unwrap_or_default()));
            servers.insert(server.id, (server.usage.clone(), held));
        }
        let metadata = self.metadata();
        for (name, account) in accounts {
            account.scalings.review(&metadata);
            let elsewhere = servers.values().filter_map(|(_, held)| held.accounts.get(name));
            account.usage().set_elsewhere(elsewhere.fold(TierBytes::default(), TierBytes::plus));
        }
        servers.insert(self.node.id(), (Bytes::new(), Arc::new(own)));
        let overfull = servers.iter().find(|(_, (_, held))| !held.overfull.is_empty()).map(|(server, _)| *server);
        if !self.reconciler.usage.has_overfull.swap(overfull.is_some(), Ordering::Relaxed)
            && let Some(server) = overfull.and_then(|server| self.node.server(server))
        {
            let name = &server.name;
            tracing::warn!("JetStream server {name:?} is far above its storage limit, so its streams reject messages");
        }
        self.reconciler.usage.servers.store(Arc::new(servers));
    }

    /// Returns what the other servers have announced about their metadata.
    pub(super) fn announced_revisions(&self) -> Vec<AnnouncedRevision> {
        let servers = self.node.servers();
        let announced = servers.iter().map(|server| AnnouncedRevision {
            revision: self.announced_revision(server.id),
            is_live: self.node.is_live(server.id),
            is_linked: server.is_linked,
        });
        announced.collect()
    }

    /// Returns the revision in the last server heartbeat of a server, without waiting for the next exchange.
    pub(super) fn announced_revision(&self, server: ServerId) -> u64 {
        let held = self.node.server(server).and_then(|server| serde_json::from_slice::<Held>(&server.usage).ok());
        held.map_or(0, |held| held.revision)
    }

    /// Whether the other servers of a stream have room for a replica of `bytes`.
    pub(crate) fn have_room(&self, record: &StreamRecord, bytes: u64) -> bool {
        let metadata = self.metadata();
        let others = record.assignment.voters.iter().filter(|server| **server != self.node.id());
        others.filter_map(|server| metadata.server(*server)).all(|server| {
            let (memory, file) = self.server_usage(server.id);
            match record.config.storage {
                StorageType::Memory => bytes <= server.info.memory_bytes_max.saturating_sub(memory),
                StorageType::File => bytes <= server.info.file_bytes_max.saturating_sub(file),
            }
        })
    }

    /// Returns the bytes that a server holds in memory and in files.
    pub(super) fn server_usage(&self, server: ServerId) -> (u64, u64) {
        self.reconciler.usage.servers.load().get(&server).map_or((0, 0), |(_, held)| (held.memory, held.file))
    }
}
