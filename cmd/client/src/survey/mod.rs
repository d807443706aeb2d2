//! A JetStream cluster as its servers describe it: meta groups, streams with their replicas, and Raft groups.
//!
//! Only a leader knows the state of the other members, so its view is used where there is one. A server that does not
//! respond is offline, whatever the others report. All commands, checks and the dashboard judge by these rules.

mod led_stream;
mod levels;
mod meta_group;
mod placed_stream;
mod raft_group;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt;

use monitor_api::server_subject::ServerRequest;
use monitor_api::{AccountDetail, Jsz, JszOptions, Raftz, RaftzOptions, ServerInfo};
use serde::Serialize;

pub(crate) use self::led_stream::typed;
pub use self::led_stream::{LedConsumer, LedStream, led_streams};
pub use self::levels::Levels;
pub use self::meta_group::{MetaGroup, MetaPeer};
pub(crate) use self::placed_stream::number;
pub use self::placed_stream::{PlacedStream, ReplicaContent, StreamReplica};
pub use self::raft_group::{RaftGroup, RaftMember};
use crate::error::Error;
use crate::system::{ServerAnswer, ServerSelection, ServerSource};

/// The maximum number of accounts in a server's report.
const ACCOUNTS_MAX: i64 = 65_536;

/// The state of a member of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PeerState {
    /// It leads the group.
    Leader,
    /// It has all entries.
    Current,
    /// It lacks entries.
    Lagging,
    /// It is assigned, and is not a member yet.
    Joining,
    /// Its server does not respond.
    Offline,
    /// Its server responds, but no leader reports its state.
    #[default]
    Unknown,
}

impl PeerState {
    /// Returns the state that a leader's report of a follower stands for.
    pub fn of(peer: &jetstream_api::PeerInfo) -> Self {
        Self::reported(peer.offline, peer.pending, peer.current)
    }

    const fn reported(is_offline: bool, is_pending: bool, is_current: bool) -> Self {
        if is_offline {
            Self::Offline
        } else if is_pending {
            Self::Joining
        } else if is_current {
            Self::Current
        } else {
            Self::Lagging
        }
    }

    /// Whether it leads or has all entries.
    pub const fn is_current(self) -> bool {
        matches!(self, Self::Leader | Self::Current)
    }

    /// Whether its server responds, and it lacks entries or is not a member yet.
    pub const fn is_behind(self) -> bool {
        matches!(self, Self::Lagging | Self::Joining)
    }

    /// Returns a server's name for a list: a leader with `*`, a member that is not current with `!`, or with `?` if unknown.
    pub fn marked(self, server: &str) -> String {
        match self {
            Self::Leader => format!("{server}*"),
            Self::Current => server.to_owned(),
            Self::Lagging | Self::Joining | Self::Offline => format!("{server}!"),
            Self::Unknown => format!("{server}?"),
        }
    }
}

impl fmt::Display for PeerState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Leader => "leader",
            Self::Current => "current",
            Self::Lagging => "lagging",
            Self::Joining => "joining",
            Self::Offline => "offline",
            Self::Unknown => "unknown",
        })
    }
}

/// The JetStream reports of all servers that responded.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// The servers with JetStream, by name.
    servers: Vec<(ServerInfo, Jsz)>,
    /// The number of responses, also from servers without JetStream.
    responses: usize,
}

impl Survey {
    /// Returns the options for a report with all streams and their groups.
    pub fn stream_options() -> JszOptions {
        JszOptions {
            accounts: true,
            streams: true,
            config: true,
            raft_groups: true,
            assignments: true,
            latency: true,
            limit: ACCOUNTS_MAX,
            ..JszOptions::default()
        }
    }

    /// Returns the options for a report that names the groups of consumers, too.
    pub fn group_options() -> JszOptions {
        JszOptions { consumer: true, config: false, ..Self::stream_options() }
    }

    /// Collects responses to `JSZ`.
    pub fn new(answers: Vec<ServerAnswer<Jsz>>) -> Self {
        let responses = answers.len();
        let report = |answer: ServerAnswer<Jsz>| Some((answer.server, answer.report.ok().filter(|jsz| !jsz.disabled)?));
        let mut servers: Vec<_> = answers.into_iter().filter_map(report).collect();
        servers.sort_by(|a, b| a.0.name.cmp(&b.0.name));
        Self { servers, responses }
    }

    /// Queries all servers.
    ///
    /// Servers count others for a while after those were killed or restarted. So the timeout is only waited for if a member
    /// is missing that no server reports as offline, or if `domain` has not responded.
    pub async fn take(source: &ServerSource, options: &JszOptions, domain: Option<&str>) -> Result<Self, Error> {
        let any = ServerSelection::Matching(monitor_api::ServerFilter::default());
        let quick = Self::new(source.ask(ServerRequest::Jsz, options, &any, None).await?);
        if quick.is_empty() || quick.is_conclusive(domain) {
            return Ok(quick);
        }
        Ok(Self::new(source.ask(ServerRequest::Jsz, options, &ServerSelection::All, None).await?))
    }

    /// Queries the servers again, without waiting for those that were missing.
    pub async fn repeat(&self, source: &ServerSource, options: &JszOptions) -> Result<Self, Error> {
        Ok(Self::new(source.ask(ServerRequest::Jsz, options, &ServerSelection::All, Some(self.responses)).await?))
    }

    /// Whether no server responded.
    pub const fn is_empty(&self) -> bool {
        self.responses == 0
    }

    /// Returns the servers with JetStream that responded, by name.
    pub fn servers(&self) -> &[(ServerInfo, Jsz)] {
        &self.servers
    }

    /// Returns the accounts that have replicated streams; the empty name stands for the system account.
    pub fn accounts_with_groups(&self) -> BTreeSet<&str> {
        let accounts = self.servers.iter().flat_map(|(_, jsz)| &jsz.account_details);
        let has_group = |stream: &monitor_api::StreamDetail| {
            stream.cluster.as_ref().is_some_and(|it| it.get("raft_group").is_some())
        };
        let named = accounts.filter(|account| account.streams.iter().any(has_group)).map(|account| account.id.as_str());
        named.chain([""]).collect()
    }

    /// Queries the Raft groups of some accounts, or of all. The survey needs [`Survey::group_options`] to name their assets.
    pub async fn query_groups(&self, source: &ServerSource, account: Option<&str>) -> Result<Vec<RaftGroup>, Error> {
        // In operator mode, the request takes the key of an account, and people know its name.
        let known = || self.servers.iter().flat_map(|(_, jsz)| &jsz.account_details);
        let id = |name| known().find(|it| it.id == name).or_else(|| known().find(|it| it.name == name));
        let account = account.map(|name| id(name).map_or(name, |it| &it.id));
        let mut reports = Vec::new();
        for account in account.map_or_else(|| self.accounts_with_groups(), |account| [account].into()) {
            let options = RaftzOptions { account: account.to_owned(), group: String::new() };
            let answers: Vec<ServerAnswer<Raftz>> =
                source.ask(ServerRequest::Raftz, &options, &ServerSelection::All, Some(self.responses)).await?;
            reports.extend(answers.into_iter().filter_map(|answer| Some((answer.server, answer.report.ok()?))));
        }
        Ok(self.groups(&reports, true))
    }

    fn is_conclusive(&self, domain: Option<&str>) -> bool {
        let views = || self.servers.iter().filter_map(|(_, jsz)| jsz.meta_cluster.as_ref());
        let is_offline = |name: &str| {
            views()
                .flat_map(|meta| &meta.replicas)
                .any(|peer| peer.offline && member_name(&peer.name, &peer.peer) == name)
        };
        let groups = self.meta_groups();
        groups.iter().any(|group| domain.is_none_or(|domain| group.domain == domain))
            && groups.iter().all(|group| group.size > 0 && group.names(true).into_iter().all(is_offline))
    }

    fn responds(&self, domain: &str, server: &str) -> bool {
        self.servers.iter().any(|(info, jsz)| info.name == server && jsz.config.domain == domain)
    }
}

/// Returns a member's name; nats-server reports a sentence for members that it has not seen since its start.
pub(crate) fn member_name<'a>(name: &'a str, id: &'a str) -> &'a str {
    if name.is_empty() || name.starts_with("Server name unknown") { id } else { name }
}

/// Returns what tells a server's streams from others of the same name: its domain in a cluster, or else its name.
pub(crate) fn place<'a>(server: &'a ServerInfo, jsz: &'a Jsz) -> &'a String {
    if jsz.meta_cluster.is_some() { &jsz.config.domain } else { &server.name }
}

/// Returns the readable name of an account, or else its ID.
pub(crate) fn account_name(account: &AccountDetail) -> &String {
    if account.name.is_empty() { &account.id } else { &account.name }
}

fn nanos(span: std::time::Duration) -> u64 {
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}
