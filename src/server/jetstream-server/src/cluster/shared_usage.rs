//! What accounts and servers use in the whole cluster. Each server puts its own figures into its server heartbeats, as JSON.
//!
//! A server seldom sends the whole list of its accounts, and otherwise those that differ from that list.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use bytes::Bytes;
use jetstream_api::StorageType;
use jetstream_api::json::encode;
use jetstream_meta::StreamRecord;
use jetstream_node::AnnouncedRevision;
use parking_lot::Mutex;
use raft_group::{LinkKind, ServerId};
use serde::{Deserialize, Serialize};

use super::Cluster;
use crate::account::JsAccounts;
use crate::context::JetStreamContext;
use crate::usage::TierBytes;

/// A server is overfull when it exceeds its limit by a tenth, and by at least this. Below that, only its own streams reject messages.
const EXCESS_BYTES_MIN: u64 = 1 << 20;

/// The bytes that one server holds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Held {
    /// The revision of its metadata.
    revision: u64,
    memory: u64,
    file: u64,
    /// The kinds of storage for which leaders must accept no more messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overfull: Vec<StorageType>,
    /// The accounts of a leafnode that have not logged in to the hub, which must not change their streams there.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    withheld: BTreeSet<String>,
    /// The whole list leaves out the accounts that hold nothing, and a list of changes those that are as in the whole list.
    accounts: BTreeMap<String, TierBytes>,
}

/// What this server has sent.
#[derive(Debug, Default)]
struct Sent {
    whole: Held,
    /// The accounts in all lists of changes since then.
    changes: usize,
}

impl Sent {
    /// Returns the whole list if it is due, and the changes. `totals` has no accounts, and `accounts` are in order.
    ///
    /// It is due when the changes have cost as much. So it at most doubles the traffic, and idle accounts leave the changes.
    fn update<'a>(
        &mut self,
        totals: &Held,
        accounts: impl Iterator<Item = (&'a String, TierBytes)>,
    ) -> (Option<Bytes>, Bytes) {
        let mut changes = totals.clone();
        let mut known = self.whole.accounts.iter().peekable();
        for (name, bytes) in accounts {
            while let Some((removed, _)) = known.next_if(|(other, _)| *other < name) {
                changes.accounts.insert(removed.clone(), TierBytes::default());
            }
            if bytes != known.next_if(|(other, _)| *other == name).map(|(_, old)| *old).unwrap_or_default() {
                changes.accounts.insert(name.clone(), bytes);
            }
        }
        changes.accounts.extend(known.map(|(removed, _)| (removed.clone(), TierBytes::default())));
        self.changes += changes.accounts.len();
        if self.changes <= self.whole.accounts.len() {
            return (None, encode(&changes).into());
        }
        let mut accounts = std::mem::take(&mut self.whole.accounts);
        accounts.append(&mut changes.accounts);
        accounts.retain(|_, bytes| *bytes != TierBytes::default());
        *self = Self { whole: Held { accounts, ..changes }, changes: 0 };
        (Some(encode(&self.whole).into()), encode(totals).into())
    }
}

/// One list of another server, as it was sent and decoded.
#[derive(Debug, Default)]
struct List {
    sent: Bytes,
    held: Arc<Held>,
}

/// What the other live servers have sent.
#[derive(Debug, Default)]
struct Received {
    /// The changes and the whole list of each.
    servers: BTreeMap<ServerId, [List; 2]>,
    sums: HashMap<String, TierBytes>,
}

impl Received {
    /// Takes the current lists, and sums up again only the accounts of those that are new.
    fn update(&mut self, current: BTreeMap<ServerId, [Bytes; 2]>) {
        let lost = self.servers.extract_if(.., |server, _| !current.contains_key(server));
        let mut touched: Vec<_> = lost.flat_map(|(_, lists)| lists.map(|list| list.held)).collect();
        for (server, sent) in current {
            for (list, sent) in self.servers.entry(server).or_default().iter_mut().zip(sent) {
                // The same message of the server has the same address, which spares a comparison of all accounts.
                if !std::ptr::eq(&*list.sent, &*sent) {
                    let held = Arc::new(serde_json::from_slice(&sent).unwrap_or_default());
                    touched.push(std::mem::replace(list, List { sent, held }).held);
                    touched.push(Arc::clone(&list.held));
                }
            }
        }
        for name in BTreeSet::from_iter(touched.iter().flat_map(|held| held.accounts.keys())) {
            let parts =
                self.servers.values().filter_map(|lists| lists.iter().find_map(|it| it.held.accounts.get(name)));
            let sum = parts.fold(TierBytes::default(), TierBytes::plus);
            if sum == TierBytes::default() {
                self.sums.remove(name);
            } else {
                self.sums.insert(name.clone(), sum);
            }
        }
    }

    fn totals(&self) -> BTreeMap<ServerId, Arc<Held>> {
        let latest = |[changes, whole]: &[List; 2]| {
            Arc::clone(if changes.sent.is_empty() { &whole.held } else { &changes.held })
        };
        self.servers.iter().map(|(server, lists)| (*server, latest(lists))).collect()
    }
}

#[derive(Debug, Default)]
pub(super) struct SharedUsage {
    /// Only the reconciler's thread takes the lock.
    lists: Mutex<(Sent, Received)>,
    /// The last totals of each live server.
    servers: ArcSwap<BTreeMap<ServerId, Arc<Held>>>,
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
            && self.servers.load().iter().any(|(server, held)| held.overfull.contains(&storage) && counts(*server))
    }

    /// Whether a live server has announced that it withholds the streams of an account.
    pub(super) fn withholds(&self, server: ServerId, account: &str) -> bool {
        self.servers.load().get(&server).is_some_and(|held| held.withheld.contains(account))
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
        let of_accounts = accounts.iter().map(|(name, account)| (name, account.usage().tier_bytes()));
        let own = Held {
            revision: self.metadata().revision(),
            memory: context.usage.bytes(StorageType::Memory),
            file: context.usage.bytes(StorageType::File),
            overfull: overfull(context),
            withheld: self.review_hub_logins(context, accounts),
            accounts: BTreeMap::new(),
        };
        let others = self.node.servers();
        let (sent, received) = &mut *self.reconciler.usage.lists.lock();
        let (whole, changes) = sent.update(&own, of_accounts);
        self.node.set_usage(whole, changes);
        let live = others.iter().filter(|server| self.node.is_live(server.id));
        received.update(live.map(|it| (it.id, [it.usage_changes.clone(), it.usage.clone()])).collect());
        let metadata = self.metadata();
        for (name, account) in accounts {
            account.scalings.review(&metadata);
            account.usage().set_elsewhere(received.sums.get(name).copied().unwrap_or_default());
        }
        let mut servers = received.totals();
        servers.insert(self.node.id(), Arc::new(own));
        let overfull = servers.iter().find(|(_, held)| !held.overfull.is_empty()).map(|(server, _)| *server);
        if !self.reconciler.usage.has_overfull.swap(overfull.is_some(), Ordering::Relaxed)
            && let Some(server) = overfull.and_then(|server| self.node.server(server))
        {
            let name = &server.name;
            tracing::warn!("JetStream server {name:?} is far above its storage limit, so its streams reject messages");
        }
        self.reconciler.usage.servers.store(Arc::new(servers));
    }

    /// Returns the accounts that lack a login at the hub, and has the streams of those reconciled that have got one.
    fn review_hub_logins(&self, context: &JetStreamContext, accounts: &JsAccounts) -> BTreeSet<String> {
        let mut withheld = BTreeSet::new();
        if !self.metadata().is_leafnode(self.node.id()) {
            return withheld;
        }
        for name in accounts.keys() {
            if !self.has_hub_login(context, name, LinkKind::Direct) {
                withheld.insert(name.clone());
            } else if self.reconciler.usage.withholds(self.node.id(), name) {
                self.open_account(name);
            }
        }
        withheld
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
        let Some(server) = self.node.server(server) else { return 0 };
        let latest = if server.usage_changes.is_empty() { &server.usage } else { &server.usage_changes };
        serde_json::from_slice::<Held>(latest).map_or(0, |held| held.revision)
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
        self.reconciler.usage.servers.load().get(&server).map_or((0, 0), |held| (held.memory, held.file))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hub_honours_the_accounts_that_a_leafnode_of_0_7_0_withholds() {
        let sent = Bytes::from_static(br#"{"revision":7,"memory":0,"file":0,"withheld":["MAIN"],"accounts":{}}"#);
        let mut received = Received::default();
        received.update([(ServerId(1), [sent, Bytes::new()])].into());
        let usage = SharedUsage::default();
        usage.servers.store(Arc::new(received.totals()));
        assert!(usage.withholds(ServerId(1), "MAIN"));
        assert!(!usage.withholds(ServerId(1), "OTHER"));
    }

    /// Changes, adds or removes one of 500 accounts in each of 300 rounds.
    #[test]
    fn other_servers_learn_the_exact_usage_from_little_more_than_its_changes() {
        let bytes = |count: u64| -> TierBytes { serde_json::from_str(&format!("{:?}", [[count, 0]; 5])).unwrap() };
        let mut accounts = BTreeMap::from_iter((0..500).map(|number| (format!("A{number}"), bytes(1))));
        let (mut sent, mut received, mut rng) = (Sent::default(), Received::default(), clock::Rng::seeded(1));
        let (mut whole, mut total) = (Bytes::new(), 0);
        for revision in 1..=300 {
            let name = ["A0", "A250", "A99", "B"][rng.below(4) as usize].to_owned();
            match rng.below(4) {
                3 => accounts.remove(&name),
                count => accounts.insert(name, bytes(count)),
            };
            let totals = Held { revision, ..Held::default() };
            let (new, changes) = sent.update(&totals, accounts.iter().map(|(name, it)| (name, *it)));
            total += new.as_ref().map_or(0, Bytes::len) + changes.len();
            whole = new.unwrap_or(whole);
            // The receiver does not look at each heartbeat.
            if rng.below(3) > 0 {
                received.update([(ServerId(1), [changes, whole.clone()])].into());
                let expected = accounts.clone().into_iter().filter(|(_, it)| *it != TierBytes::default());
                assert_eq!(received.sums, expected.collect());
                assert_eq!(received.totals()[&ServerId(1)].revision, revision);
            }
        }
        received.update(BTreeMap::new());
        assert!(received.sums.is_empty());
        assert!(total < 10 * whole.len(), "300 rounds took {total} bytes, and one whole list {}", whole.len());
    }
}
