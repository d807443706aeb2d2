//! Chooses the servers of a stream.
//!
//! A new stream stays where it was placed, also after a timeout: with one replica, it may acknowledge messages before
//! the meta leader hears of it. Only a group that has never reported its members gets another bootstrap server. The
//! price is that a creation which fails after 30 s may still take effect.
//!
//! Observed: the reasons in the error, and their order, are those of nats-server 2.15.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use clock::Rng;
use jetstream_api::{ApiError, ErrorCode, PlacementFailure, StorageType, StreamConfig};
use raft_group::{BootstrapServer, ServerId};

use super::Planner;
use crate::record::{ServerRecord, replicas_of};

/// A server with this tag gets no streams.
const EXCLUDING_TAG: &str = "!jetstream";

/// The servers that a stream needs.
#[derive(Clone, Copy)]
pub(super) struct Wanted<'a> {
    pub(super) config: &'a StreamConfig,
    pub(super) count: usize,
    /// What a new replica will hold at once, as far as it is known.
    pub(super) stored_bytes: u64,
    /// Tags besides those of the configuration.
    pub(super) tags: &'a [String],
    /// Servers that stay, whether they qualify or not.
    pub(super) kept: &'a [ServerId],
    /// Servers that have a replica. They are chosen first if they qualify.
    pub(super) current: &'a [ServerId],
    pub(super) excluded: &'a [ServerId],
}

impl<'a> Wanted<'a> {
    pub(super) fn new(config: &'a StreamConfig) -> Self {
        Self { config, count: replicas_of(config), stored_bytes: 0, tags: &[], kept: &[], current: &[], excluded: &[] }
    }

    fn all_tags(&self) -> impl Iterator<Item = &'a String> {
        self.config.placement.iter().flat_map(|placement| &placement.tags).chain(self.tags)
    }
}

/// Why servers did not qualify.
#[derive(Debug, Default)]
pub(super) struct Reasons {
    plain: BTreeSet<Reason>,
    missing_tags: BTreeSet<String>,
    excluded_tags: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Offline,
    ExcludingTag,
    NoRoom,
    TagNotUnique,
    TooManyGroups,
}

impl fmt::Display for Reasons {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} for placement", PlacementFailure::NoSuitablePeers.words())?;
        for reason in &self.plain {
            match reason {
                Reason::Offline => out.write_str(", peer offline")?,
                Reason::ExcludingTag => out.write_str(", exclude tag set")?,
                Reason::NoRoom => out.write_str(", insufficient storage")?,
                Reason::TagNotUnique => out.write_str(", server tag not unique")?,
                Reason::TooManyGroups => write!(out, ", {} issue", PlacementFailure::TooManyGroups.words())?,
            }
        }
        for (what, tags) in [("not matched", &self.missing_tags), ("excluded", &self.excluded_tags)] {
            let quoted: Vec<_> = tags.iter().map(|tag| format!("'{tag}'")).collect();
            if !quoted.is_empty() {
                write!(out, ", tags {what} [{}]", quoted.join(", "))?;
            }
        }
        Ok(())
    }
}

impl From<Reasons> for ApiError {
    fn from(reasons: Reasons) -> Self {
        ErrorCode::ClusterNoPeers.because(reasons)
    }
}

impl Planner<'_> {
    /// Chooses servers in the configured cluster; without one, in `first` or else in any other.
    pub(super) fn select_anywhere(
        &self,
        wanted: Wanted<'_>,
        first: &str,
    ) -> Result<(Arc<str>, Vec<ServerId>), Reasons> {
        let clusters = match wanted.config.placement.as_ref().filter(|placement| !placement.cluster.is_empty()) {
            Some(placement) => vec![placement.cluster.clone()],
            None => [first.to_owned()].into_iter().chain(self.clusters_beside(first)).collect(),
        };
        let mut reasons = Reasons::default();
        let found =
            clusters.iter().find_map(|it| Some((it.as_str().into(), self.try_select(wanted, it, &mut reasons)?)));
        found.ok_or(reasons)
    }

    /// Chooses servers in one cluster.
    pub(super) fn select(&self, wanted: Wanted<'_>, cluster: &str) -> Result<Vec<ServerId>, Reasons> {
        let mut reasons = Reasons::default();
        self.try_select(wanted, cluster, &mut reasons).ok_or(reasons)
    }

    /// Returns the clusters that take a stream which does not fit into `cluster`. Leafnodes are trusted less, and often away, so they
    /// get only the streams that ask for them.
    pub(super) fn clusters_beside(&self, cluster: &str) -> BTreeSet<String> {
        let of_hub = self.metadata.servers().filter(|server| !self.metadata.is_leafnode(server.id));
        of_hub.map(|server| server.info.cluster.clone()).filter(|other| other != cluster).collect()
    }

    /// Returns the kept servers, followed by the chosen ones. A minority may be offline, and joins when it returns.
    pub(super) fn try_select(&self, wanted: Wanted<'_>, cluster: &str, reasons: &mut Reasons) -> Option<Vec<ServerId>> {
        let mut candidates = Vec::new();
        for server in self.metadata.servers().filter(|it| it.info.cluster == cluster && !it.is_leaving) {
            if wanted.kept.contains(&server.id) || wanted.excluded.contains(&server.id) {
                continue;
            }
            if let Some(room) = self.check_server(server, wanted, reasons) {
                let load = self.metadata.load(server.id);
                let is_new = !wanted.current.contains(&server.id);
                let is_away = self.incarnation_of(server.id).is_none();
                // Free space differs a little between any two servers, so it alone would put all R1 streams on one.
                let count = if wanted.count > 1 { load.groups } else { load.streams };
                let rank = (is_away, is_new, !self.is_willing(server.id), count, Reverse(room), load.streams);
                // The last choice looks random, but a request makes the same one as its dry run.
                let lot = crc32c::crc32c(wanted.config.name.as_bytes());
                candidates.push((rank, Rng::seeded(u64::from(lot) ^ server.id.0).next_u64(), server));
            }
        }
        candidates.sort_by_key(|(rank, lot, _)| (*rank, *lot));

        let prefix = &self.context.settings.unique_tag;
        let is_unique_asked =
            !prefix.is_empty() && !wanted.all_tags().any(|tag| tag.trim_start_matches('!').starts_with(prefix));
        let unique_tag = |server: &ServerRecord| server.info.tags.iter().find(|tag| tag.starts_with(prefix)).cloned();
        let mut taken: BTreeSet<_> =
            wanted.kept.iter().filter_map(|it| unique_tag(self.metadata.server(*it)?)).collect();
        let mut chosen = wanted.kept.to_vec();
        for (_, _, server) in candidates {
            if is_unique_asked && !unique_tag(server).is_some_and(|tag| taken.insert(tag)) {
                reasons.plain.insert(Reason::TagNotUnique);
            } else if chosen.len() < wanted.count {
                debug_assert!(!chosen.contains(&server.id), "a server has one replica of a stream");
                debug_assert!(
                    !server.is_leaving && !wanted.excluded.contains(&server.id),
                    "the server may get a replica"
                );
                chosen.push(server.id);
            }
        }
        if chosen.len() < wanted.count {
            return None;
        }
        let online = chosen.iter().filter(|it| wanted.kept.contains(it) || self.incarnation_of(**it).is_some()).count();
        // A new group serves only once a majority of its voters has joined. With fewer online, the request would be
        // accepted for a stream that stores nothing.
        if online * 2 <= wanted.count {
            reasons.plain.insert(Reason::Offline);
            return None;
        }
        Some(chosen)
    }

    /// Chooses the live server that bootstraps a new group, and so leads it first.
    pub(crate) fn choose_bootstrap_server(&mut self, servers: &[ServerId]) -> Option<BootstrapServer> {
        let rank =
            |it: &BootstrapServer| (!self.is_willing(it.server), self.leads.get(&it.server).copied().unwrap_or(0));
        let bootstrap_server = servers.iter().filter_map(|server| self.incarnation_of(*server)).min_by_key(rank)?;
        debug_assert!(servers.contains(&bootstrap_server.server), "one of its own servers bootstraps a group");
        *self.leads.entry(bootstrap_server.server).or_default() += u64::from(servers.len() > 1);
        Some(bootstrap_server)
    }

    /// Returns the bytes that a server has neither used nor reserved, and that no new replica is about to use.
    pub(super) fn room(&self, server: &ServerRecord, storage: StorageType) -> u64 {
        let load = self.metadata.load(server.id);
        let usage = self.usage.get(&server.id).copied();
        let usage = usage.unwrap_or_else(|| self.context.turn.observations.stats(server.id));
        let (max, reserved, used) = match storage {
            StorageType::Memory => (server.info.memory_bytes_max, load.memory_bytes, usage.memory_bytes),
            StorageType::File => (server.info.file_bytes_max, load.file_bytes, usage.file_bytes),
        };
        let incoming = self.incoming.bytes_for(&self.metadata, server.id, storage);
        max.saturating_sub(reserved.max(used.saturating_add(incoming)))
    }

    /// Whether a server follows the metadata, does not drain, and has a good disk and clock.
    pub(super) fn is_willing(&self, server: ServerId) -> bool {
        self.context.peers.hello(server).is_some_and(|hello| hello.is_current)
            && !self.context.turn.servers.avoids_leadership(server)
    }

    /// Returns the room on a server that qualifies.
    fn check_server(&self, server: &ServerRecord, wanted: Wanted<'_>, reasons: &mut Reasons) -> Option<u64> {
        if server.info.has_tag(EXCLUDING_TAG) {
            reasons.plain.insert(Reason::ExcludingTag);
            return None;
        }
        for tag in wanted.all_tags() {
            match tag.strip_prefix('!') {
                Some(tag) if server.info.has_tag(tag) => reasons.excluded_tags.insert(tag.to_owned()),
                None if !server.info.has_tag(tag) => reasons.missing_tags.insert(tag.clone()),
                Some(_) | None => continue,
            };
            return None;
        }
        let room = self.room(server, wanted.config.storage);
        let groups_max = self.context.settings.ha_assets_max;
        let reason = if wanted.current.contains(&server.id) {
            return Some(room);
        } else if wanted.config.bytes_max().unwrap_or(wanted.stored_bytes) > room {
            Reason::NoRoom
        } else if groups_max > 0 && self.metadata.load(server.id).groups >= groups_max {
            Reason::TooManyGroups
        } else {
            return Some(room);
        };
        reasons.plain.insert(reason);
        None
    }
}
