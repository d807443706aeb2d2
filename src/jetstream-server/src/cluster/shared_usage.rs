//! What accounts and servers use in the whole cluster. Each server puts its own figures into its server heartbeats, as JSON.

use std::collections::BTreeMap;
use std::sync::Arc;

use arc_swap::ArcSwap;
use bytes::Bytes;
use jetstream_api::StorageType;
use jetstream_meta::StreamRecord;
use raft_group::ServerId;
use serde::{Deserialize, Serialize};

use super::Cluster;
use crate::account::JsAccounts;
use crate::context::JetStreamContext;
use crate::usage::TierBytes;

/// The bytes that one server holds.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Held {
    /// The revision of its metadata.
    revision: u64,
    memory: u64,
    file: u64,
    /// Accounts that hold nothing are left out.
    accounts: BTreeMap<String, TierBytes>,
}

/// The last figures of each live server, as they were sent and decoded.
#[derive(Debug, Default)]
pub(super) struct SharedUsage(ArcSwap<BTreeMap<ServerId, (Bytes, Arc<Held>)>>);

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
            accounts: own
                .filter(|(_, bytes)| *bytes != TierBytes::default())
                .map(|(name, it)| (name.clone(), it))
                .collect(),
        };
        self.node.set_usage(jetstream_api::json::encode(&own).into());
        let (before, mut servers) = (self.reconciler.usage.0.load(), BTreeMap::new());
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
        self.reconciler.usage.0.store(Arc::new(servers));
    }

    /// Returns the highest revision of the metadata that a live server has announced.
    pub(super) fn newest_revision(&self) -> u64 {
        self.reconciler.usage.0.load().values().map(|(_, held)| held.revision).max().unwrap_or(0)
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
        self.reconciler.usage.0.load().get(&server).map_or((0, 0), |(_, held)| (held.memory, held.file))
    }
}
