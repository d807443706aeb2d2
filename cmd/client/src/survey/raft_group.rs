//! Raft groups, with each member's own view.

use std::collections::BTreeMap;

use monitor_api::{META_GROUP, RaftGroupInfo, Raftz, ServerInfo};
use serde::Serialize;

use super::placed_stream::number;
use super::{PeerState, Survey, member_name, nanos};

/// A Raft group. Its figures are those of the leader, or else of the member with the longest log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RaftGroup {
    pub group: String,
    /// Its JetStream domain; empty without one.
    pub domain: String,
    pub account: String,
    /// The stream that it belongs to; empty for the meta group.
    pub stream: String,
    /// The consumer that it replicates, if that has a group of its own.
    pub consumer: String,
    /// The name of the leader; empty without one.
    pub leader: String,
    pub term: u64,
    pub committed: u64,
    pub applied: u64,
    /// The number of entries in the log.
    pub log_entries: u64,
    /// The number of members that must agree.
    pub quorum_needed: u64,
    /// The moving average of the time that a commit takes, if the leader reports it.
    pub commit_latency_ns: Option<u64>,
    /// The members, by server.
    pub members: Vec<RaftMember>,
}

/// A member of a Raft group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RaftMember {
    /// The name of its server, or its peer ID if no server knows the name.
    pub server: String,
    /// Its peer ID.
    pub peer: String,
    pub state: PeerState,
    /// Committed entries that it has not acknowledged to the leader.
    pub lag: u64,
    /// Their bytes, if the leader reports them.
    pub lag_bytes: Option<u64>,
    /// The time since the first of them was committed, if the leader reports it.
    pub lag_ns: Option<u64>,
    /// Time since the leader last heard from it, if it has.
    pub active_ns: Option<u64>,
    /// Its own term, if it responded.
    pub term: Option<u64>,
    /// The last entry of its log, if it responded.
    pub last_index: Option<u64>,
    /// The last entry that it has applied, if it responded.
    pub applied: Option<u64>,
    /// Why it is not current, if it reports that.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub condition: String,
}

impl Survey {
    /// Joins responses to `RAFTZ`; the meta groups come first. `is_complete`: whether all servers were queried.
    pub fn groups(&self, reports: &[(ServerInfo, Raftz)], is_complete: bool) -> Vec<RaftGroup> {
        let mut assets: BTreeMap<&str, (&str, &str)> = BTreeMap::new();
        let mut measured = BTreeMap::new();
        let accounts = self.servers.iter().flat_map(|(_, jsz)| &jsz.account_details);
        for stream in accounts.flat_map(|account| &account.streams) {
            for consumer in &stream.consumer_raft_groups {
                assets.insert(&consumer.raft_group, (&stream.name, &consumer.name));
            }
            measured.extend(stream.replication.as_ref().map(|it| (stream.stream_raft_group.as_str(), it)));
            // Consumers may share the group of their stream.
            assets.insert(&stream.stream_raft_group, (&stream.name, ""));
        }
        let mut found: BTreeMap<[&str; 3], BTreeMap<&str, &RaftGroupInfo>> = BTreeMap::new();
        for (server, raftz) in reports {
            for (account, groups) in raftz {
                for (name, info) in groups {
                    found.entry([&server.domain, account, name]).or_default().insert(&server.name, info);
                }
            }
        }
        let group = |([domain, account, name], views): ([&str; 3], BTreeMap<&str, &RaftGroupInfo>)| {
            let (stream, consumer) = assets.get(name).copied().unwrap_or_default();
            let is_missing = |server: &str| is_complete && !self.responds(domain, server);
            let mut group = RaftGroup::of(&views, is_complete, is_missing);
            if let Some(replication) = measured.get(name) {
                group.commit_latency_ns = Some(nanos(replication.commit_latency));
                for member in &mut group.members {
                    let (bytes, time) = replication.lag_of(&member.server);
                    member.lag_bytes = Some(bytes);
                    member.lag_ns = Some(nanos(time));
                }
            }
            RaftGroup {
                group: name.to_owned(),
                domain: domain.to_owned(),
                account: account.to_owned(),
                stream: stream.to_owned(),
                consumer: consumer.to_owned(),
                ..group
            }
        };
        let mut groups: Vec<RaftGroup> = found.into_iter().map(group).collect();
        groups.sort_by_cached_key(|it| {
            (!it.is_meta(), it.domain.clone(), it.account.clone(), it.stream.clone(), it.consumer.clone())
        });
        groups
    }
}

impl RaftGroup {
    fn of(views: &BTreeMap<&str, &RaftGroupInfo>, is_complete: bool, is_missing: impl Fn(&str) -> bool) -> Self {
        let leads = |info: &RaftGroupInfo| info.status.state == "LEADER";
        let rank = |info: &RaftGroupInfo| (leads(info), info.term.term, info.term.pterm, info.term.pindex);
        let Some((_, &best)) = views.iter().max_by_key(|(_, info)| rank(info)) else { return Self::default() };
        let mut names: BTreeMap<&str, &str> = BTreeMap::new();
        for (id, peer) in views.values().flat_map(|info| &info.log.peers) {
            let name = names.entry(id).or_insert(id);
            if name == id {
                *name = member_name(&peer.name, id);
            }
        }
        for (server, info) in views {
            // A server that has not joined the cluster has no peer ID yet.
            if !info.status.id.is_empty() {
                names.insert(&info.status.id, server);
            } else if !names.values().any(|name| name == server) {
                names.insert(server, server);
            }
        }
        if leads(best) {
            names.retain(|id, _| *id == best.status.id || best.log.peers.contains_key(*id));
        }
        let member = |(id, server): (&str, &str)| {
            let own = views.get(server);
            let seen = best.log.peers.get(id).filter(|_| leads(best));
            let lag = seen.map_or(0, |peer| best.status.committed.saturating_sub(peer.last_replicated_index));
            let is_troubled = own.is_some_and(|info| info.status.catching_up || !info.status.condition.is_empty());
            let state = match seen {
                _ if is_missing(server) => PeerState::Offline,
                Some(peer) => PeerState::reported(false, !peer.known, lag == 0 && !is_troubled),
                None if leads(best) || (!is_complete && best.term.leader == id) => PeerState::Leader,
                None => PeerState::Unknown,
            };
            RaftMember {
                server: server.to_owned(),
                peer: id.to_owned(),
                state,
                lag,
                lag_bytes: None,
                lag_ns: None,
                active_ns: seen.and_then(|peer| clock::parse_duration(&peer.last_seen)).map(nanos),
                term: own.map(|info| info.term.term),
                last_index: own.map(|info| info.term.pindex),
                applied: own.map(|info| info.status.applied),
                condition: own.map(|info| condition(info)).unwrap_or_default(),
            }
        };
        let mut members: Vec<RaftMember> = names.into_iter().map(member).collect();
        members.sort_by(|a, b| a.server.cmp(&b.server));
        let leader = members.iter().find(|member| member.state == PeerState::Leader);
        Self {
            leader: leader.map(|member| member.server.clone()).unwrap_or_default(),
            term: best.term.term,
            committed: best.status.committed,
            applied: best.status.applied,
            log_entries: number(&best.log.wal, "messages"),
            quorum_needed: best.status.quorum_needed,
            members,
            ..Self::default()
        }
    }

    pub fn is_meta(&self) -> bool {
        self.group == META_GROUP
    }

    /// Returns what it replicates: `meta`, `ORDERS` or `ORDERS > billing`.
    pub fn asset(&self) -> String {
        match (self.is_meta(), self.consumer.as_str()) {
            (true, _) => "meta".to_owned(),
            (false, "") => self.stream.clone(),
            (false, consumer) => format!("{} > {consumer}", self.stream),
        }
    }

    /// Returns the largest lag of a member.
    pub fn lag(&self) -> u64 {
        self.members.iter().map(|member| member.lag).max().unwrap_or(0)
    }

    /// Returns the names of the members, marked as by [`PeerState::marked`].
    pub fn marked_members(&self) -> String {
        self.members.iter().map(|member| member.state.marked(&member.server)).collect::<Vec<_>>().join(", ")
    }
}

fn condition(info: &RaftGroupInfo) -> String {
    match &info.log.wal_error {
        _ if !info.status.condition.is_empty() => info.status.condition.clone(),
        Some(_) => "its log cannot be written".to_owned(),
        None if info.status.catching_up => "catching up".to_owned(),
        None => String::new(),
    }
}
