//! The meta groups: one per JetStream domain.

use std::collections::{BTreeMap, BTreeSet};

use level::Upgrade;
use monitor_api::{MetaClusterInfo, ServerInfo};
use serde::Serialize;

use super::{Levels, PeerState, Survey, member_name, nanos};

/// The servers of one JetStream domain, and their leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct MetaGroup {
    /// The domain; empty without one.
    pub domain: String,
    /// The name of the leader; empty if no server reports that it leads.
    pub leader: String,
    pub size: u64,
    /// The number of members that must agree.
    pub quorum_needed: u64,
    /// Requests that wait on the leader.
    pub pending_requests: u64,
    /// The routes that the servers wait for before they begin the cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<String>,
    /// The format level of the cluster, if a server reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format_level: Option<u8>,
    /// The higher level that all members support, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade_to: Option<u8>,
    /// What these two follow from.
    #[serde(skip)]
    pub levels: Option<Levels>,
    pub peers: Vec<MetaPeer>,
}

/// A server in a meta group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct MetaPeer {
    /// Its name, or its peer ID if no server knows the name.
    pub name: String,
    /// Its peer ID.
    pub peer: String,
    /// Its cluster, if it responded.
    pub cluster: String,
    pub state: PeerState,
    /// Entries that it lacks.
    pub lag: u64,
    /// Time since the leader last heard from it, if it has.
    pub active_ns: Option<u64>,
    /// The highest format level that it supports, if a server reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format_level: Option<u8>,
    /// Its [build](crate::ServerRow::build), if the caller has asked for it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub build: String,
}

impl Survey {
    /// Returns the meta groups, by domain.
    pub fn meta_groups(&self) -> Vec<MetaGroup> {
        let mut domains: BTreeMap<&str, Vec<(&ServerInfo, &MetaClusterInfo)>> = BTreeMap::new();
        for (server, jsz) in &self.servers {
            if let Some(meta) = &jsz.meta_cluster {
                domains.entry(&jsz.config.domain).or_default().push((server, meta));
            }
        }
        domains.into_iter().map(|(domain, views)| MetaGroup::new(domain, &views)).collect()
    }
}

impl MetaGroup {
    fn new(domain: &str, views: &[(&ServerInfo, &MetaClusterInfo)]) -> Self {
        // A leader that was cut off may not know of its successor yet.
        let followers = |name: &str| views.iter().filter(|(_, meta)| meta.leader == name).count();
        let leaders = views.iter().filter(|(server, meta)| meta.leader == server.name);
        let leader = leaders.max_by_key(|(server, _)| followers(&server.name));
        let mut peers: BTreeMap<&str, MetaPeer> = BTreeMap::new();
        let trusted = leader.map_or(views, std::slice::from_ref);
        for peer in trusted.iter().flat_map(|(_, meta)| &meta.replicas) {
            // Another server may know the name.
            let others = views.iter().flat_map(|(_, meta)| &meta.replicas).filter(|other| other.peer == peer.peer);
            let known = others.map(|other| member_name(&other.name, &other.peer)).find(|name| *name != peer.peer);
            let name = known.unwrap_or(&peer.peer);
            let state = match (views.iter().any(|(server, _)| server.name == name), leader) {
                (false, _) => PeerState::Offline,
                (true, None) => PeerState::Unknown,
                (true, Some(_)) => PeerState::reported(peer.offline, peer.pending, peer.current),
            };
            let mut row = MetaPeer { name: name.to_owned(), peer: peer.peer.clone(), state, ..MetaPeer::default() };
            if leader.is_some() {
                row.lag = peer.lag;
                row.active_ns = peer.active.positive().map(nanos);
            }
            peers.insert(name, row);
        }
        for (server, meta) in views {
            let row = peers.entry(&server.name).or_default();
            row.name = server.name.clone();
            row.cluster = server.cluster.clone();
            if leader.is_some_and(|(leader, _)| leader.name == server.name) {
                row.state = PeerState::Leader;
                row.peer = meta.peer.clone();
            }
        }
        let levels = Levels::reported(views.iter().map(|(server, meta)| (server.name.as_str(), *meta)));
        for peer in peers.values_mut() {
            peer.format_level = levels.as_ref().and_then(|levels| Some(levels.servers.get(&peer.name)?.0));
        }
        let upgrade = levels.as_ref().map(Levels::upgrade);
        let largest = |of: fn(&MetaClusterInfo) -> u64| trusted.iter().map(|(_, meta)| of(meta)).max().unwrap_or(0);
        let waiting_for: BTreeSet<&String> = trusted.iter().flat_map(|(_, meta)| &meta.waiting_for).collect();
        Self {
            domain: domain.to_owned(),
            leader: leader.map(|(server, _)| server.name.clone()).unwrap_or_default(),
            size: largest(|meta| meta.cluster_size),
            quorum_needed: largest(|meta| meta.quorum_needed),
            pending_requests: largest(|meta| meta.pending),
            waiting_for: waiting_for.into_iter().cloned().collect(),
            format_level: levels.as_ref().map(|levels| levels.cluster.0),
            upgrade_to: if let Some(Upgrade::Possible(level)) = upgrade { Some(level.0) } else { None },
            levels,
            peers: peers.into_values().collect(),
        }
    }

    /// Returns the member with this name or peer ID.
    pub fn peer(&self, name: &str) -> Option<&MetaPeer> {
        self.peers.iter().find(|peer| peer.name == name).or_else(|| self.peers.iter().find(|peer| peer.peer == name))
    }

    /// Returns the names of the members that are offline, or of those that are not.
    pub fn names(&self, is_offline: bool) -> Vec<&str> {
        let peers = self.peers.iter().filter(|peer| (peer.state == PeerState::Offline) == is_offline);
        peers.map(|peer| peer.name.as_str()).collect()
    }
}
