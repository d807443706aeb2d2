//! Streams with the servers that have their replicas.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::{ClusterInfo, LostStreamData};
use monitor_api::{OrderedJson, StreamAssignment, StreamDetail};
use serde::Serialize;

use super::{PeerState, Survey, member_name, nanos};

/// A stream and its replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct PlacedStream {
    /// Its JetStream domain; empty without one.
    pub domain: String,
    pub account: String,
    pub name: String,
    pub raft_group: String,
    /// The configured number of replicas.
    pub num_replicas: u64,
    /// The name of the leader; empty if no server reports that it leads.
    pub leader: String,
    /// The replicas, by server.
    pub replicas: Vec<StreamReplica>,
    /// The number of messages that damage has taken, as the leader reports it.
    pub lost_messages: u64,
    /// The servers that it moves to; empty unless its replicas are changing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub desired: Vec<String>,
    /// What that change waits for.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub progress: String,
    /// Whether that change can be cancelled.
    #[serde(skip)]
    pub is_cancellable: bool,
}

/// The replica of a stream on one server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StreamReplica {
    pub server: String,
    pub state: PeerState,
    /// Entries that it lacks.
    pub lag: u64,
    /// Their bytes, if the leader reports them.
    pub lag_bytes: Option<u64>,
    /// The time since the first of them was committed, if the leader reports it.
    pub lag_ns: Option<u64>,
    /// Why it is not current, if its server reports that.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub condition: String,
    /// What it stores, if its server reported that.
    pub content: Option<ReplicaContent>,
}

/// What a replica stores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReplicaContent {
    pub messages: u64,
    pub bytes: u64,
    pub first_seq: u64,
    pub last_seq: u64,
}

/// What the servers report of one stream.
#[derive(Default)]
struct Reports<'a> {
    views: Vec<(&'a str, &'a StreamDetail, ClusterInfo)>,
    assignment: Option<&'a StreamAssignment>,
}

impl Survey {
    /// Returns the streams of clustered servers, by domain, account and name. It needs [`Survey::stream_options`].
    ///
    /// nats-server does not list its assignments, so its streams are missing if none of their servers responds.
    pub fn streams(&self) -> Vec<PlacedStream> {
        let mut streams: BTreeMap<[&str; 3], Reports<'_>> = BTreeMap::new();
        let leaders: BTreeMap<_, _> = self.meta_groups().into_iter().map(|meta| (meta.domain, meta.leader)).collect();
        for (server, jsz) in self.servers.iter().filter(|(_, jsz)| jsz.meta_cluster.is_some()) {
            let domain = jsz.config.domain.as_str();
            for account in &jsz.account_details {
                for stream in &account.streams {
                    let cluster = serde_json::to_value(&stream.cluster).and_then(serde_json::from_value);
                    let reports = streams.entry([domain, &account.id, &stream.name]).or_default();
                    reports.views.push((&server.name, stream, cluster.unwrap_or_default()));
                }
            }
            if leaders.get(domain).is_none_or(|leader| leader.is_empty() || *leader == server.name) {
                for assignment in jsz.assignments.iter().flatten() {
                    streams.entry([domain, &assignment.account, &assignment.name]).or_default().assignment =
                        Some(assignment);
                }
            }
        }
        streams.into_iter().map(|(key, reports)| self.placed(key, &reports)).collect()
    }

    fn placed(&self, [domain, account, name]: [&str; 3], reports: &Reports<'_>) -> PlacedStream {
        let Reports { views, assignment } = reports;
        let followers = |name: &str| views.iter().filter(|(_, _, cluster)| cluster.leader == name).count();
        let leaders = views.iter().filter(|(server, _, cluster)| cluster.leader == *server);
        let leader = leaders.max_by_key(|(server, ..)| followers(server));
        let trusted = leader.map_or(views.as_slice(), std::slice::from_ref);
        let peers = || trusted.iter().flat_map(|(_, _, cluster)| &cluster.replicas);
        let mut servers: BTreeSet<&str> = peers().map(|peer| member_name(&peer.name, &peer.peer)).collect();
        servers.extend(trusted.iter().map(|(server, ..)| *server));
        servers.extend(assignment.iter().flat_map(|assignment| &assignment.servers).map(String::as_str));
        let replica = |server: &str| {
            let own = views.iter().find(|(name, ..)| *name == server).map(|(_, detail, _)| *detail);
            let reported = peers().find(|peer| peer.name == server).filter(|_| leader.is_some());
            let state = match (leader, reported) {
                _ if !self.responds(domain, server) => PeerState::Offline,
                (Some((leader, ..)), _) if *leader == server => PeerState::Leader,
                (_, Some(peer)) => PeerState::of(peer),
                (Some(_), None) => PeerState::Joining,
                (None, None) => PeerState::Unknown,
            };
            let lag = leader.and_then(|(_, detail, _)| Some(detail.replication.as_ref()?.lag_of(server)));
            StreamReplica {
                server: server.to_owned(),
                state,
                lag: reported.map_or(0, |peer| peer.lag),
                lag_bytes: lag.map(|(bytes, _)| bytes),
                lag_ns: lag.map(|(_, time)| nanos(time)),
                condition: own.map(|detail| detail.condition.clone()).unwrap_or_default(),
                content: own.map(|detail| ReplicaContent::of(&detail.state)),
            }
        };
        let detail = trusted.first().map(|(_, detail, _)| *detail);
        let configured = detail.and_then(|detail| detail.config.as_ref()).map(|config| number(config, "num_replicas"));
        let group = assignment.map(|it| &it.raft_group).or(detail.map(|detail| &detail.stream_raft_group));
        let desired = leader.and_then(|(_, _, cluster)| cluster.desired.clone()).unwrap_or_default();
        PlacedStream {
            domain: domain.to_owned(),
            account: account.to_owned(),
            name: name.to_owned(),
            raft_group: group.cloned().unwrap_or_default(),
            num_replicas: assignment.map(|assignment| assignment.replicas).or(configured).unwrap_or(1),
            leader: leader.map(|(server, ..)| (*server).to_owned()).unwrap_or_default(),
            replicas: servers.into_iter().map(replica).collect(),
            lost_messages: leader.map_or(0, |(_, detail, _)| count_lost(&detail.state)),
            is_cancellable: desired.origin.is_some(),
            desired: desired.replicas.into_iter().map(|peer| peer.name).collect(),
            progress: desired.status.map(|status| status.description).unwrap_or_default(),
        }
    }
}

impl ReplicaContent {
    fn of(state: &OrderedJson) -> Self {
        let [messages, bytes, first_seq, last_seq] =
            ["messages", "bytes", "first_seq", "last_seq"].map(|name| number(state, name));
        Self { messages, bytes, first_seq, last_seq }
    }
}

fn count_lost(state: &OrderedJson) -> u64 {
    let lost = serde_json::to_value(state.get("lost")).unwrap_or_default();
    serde_json::from_value::<LostStreamData>(lost).map_or(0, |lost| lost.count())
}

pub(crate) fn number(object: &OrderedJson, name: &str) -> u64 {
    serde_json::to_value(object.get(name)).ok().and_then(|value| value.as_u64()).unwrap_or(0)
}

impl PlacedStream {
    /// Returns its name with that of its account, as servers print it.
    pub fn title(&self) -> String {
        format!("{} > {}", self.account, self.name)
    }

    /// Whether it has fewer replicas than are configured.
    pub fn lacks_replicas(&self) -> bool {
        (self.replicas.len() as u64) < self.num_replicas
    }

    /// Returns the replica on a server.
    pub fn replica(&self, server: &str) -> Option<&StreamReplica> {
        self.replicas.iter().find(|replica| replica.server == server)
    }

    /// Returns the servers whose replicas are current and yet store something else than the leader's.
    ///
    /// Servers do not respond at the same moment, so only replicas that have not changed since `earlier` are compared.
    pub fn diverged(&self, earlier: &Self) -> Vec<&str> {
        let settled = |server: &str| {
            let now = self.replica(server)?;
            let before = earlier.replica(server)?;
            let is_settled = now.state.is_current() && now.lag == 0 && now == before;
            // An empty stream reports 0 or the next sequence as its first one.
            let comparable = |it: ReplicaContent| ReplicaContent {
                first_seq: if it.messages == 0 { 0 } else { it.first_seq },
                ..it
            };
            now.content.filter(|_| is_settled).map(comparable)
        };
        let Some(expected) = settled(&self.leader) else { return Vec::new() };
        let servers = self.replicas.iter().map(|replica| replica.server.as_str());
        servers.filter(|server| settled(server).is_some_and(|content| content != expected)).collect()
    }
}
