//! All servers that share a system account: their latest reports, their rates, and which ones no longer respond.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::survey::RaftGroup;
use clock::Moment;

use super::list::Keyed;
use super::server::Server;
use super::traffic::{GraphRates, Rates};
use super::trends::Trends;
use crate::columns;

/// A server that no longer responds stays in the list for this long.
const SILENCE_MAX: Duration = Duration::from_secs(300);

/// The responses to one request to all servers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ServersSample {
    /// One report per server that responded.
    pub reports: Vec<ServerReport>,
    /// Their Raft groups, if those were requested.
    pub groups: Option<Vec<RaftGroup>>,
    /// Whether other servers could not be queried, because the source is a monitoring port.
    pub is_local: bool,
    /// When the last response arrived.
    pub at: Moment,
}

/// What one server reports about itself.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ServerReport {
    /// Its identity, load and traffic.
    pub server: Server,
    /// Its routes and gateways, if it reported them.
    pub links: Option<ServerLinks>,
    /// How long its response took.
    pub rtt: Duration,
    /// The latencies of its JetStream; nats-server reports none.
    pub latency: Option<Latencies>,
}

impl ServerReport {
    /// Only nats-rs reports latencies, and its consumers share the groups of their streams. Listing them would be costly.
    pub(crate) const fn may_have_consumer_groups(&self) -> bool {
        self.server.identity.has_jetstream && self.latency.is_none()
    }
}

/// The 99th percentiles of the last seconds; `None` if nothing was measured in that time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Latencies {
    /// Syncs of the Raft log or of the stores, whichever are slower.
    pub sync: Option<Duration>,
    /// Commits in the groups that the server leads.
    pub commit: Option<Duration>,
    /// How late its timers are, which reveals a paused or starved server.
    pub delay: Option<Duration>,
}

/// The connections of a server to other servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerLinks {
    /// Names of the servers that it has routes to.
    pub peers: BTreeSet<String>,
    /// Names of the clusters that it has gateways to.
    pub gateways: BTreeSet<String>,
    /// Bytes that wait to be sent on its routes.
    pub pending_bytes: u64,
}

/// One server in the list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ServerRow {
    pub(crate) report: ServerReport,
    pub(crate) rates: Option<Rates>,
    pub(crate) graph: GraphRates,
    /// Whether it did not respond to the latest request; `report` is then an earlier one.
    pub(crate) is_silent: bool,
    seen: Moment,
}

impl ServerRow {
    pub(crate) fn name(&self) -> &str {
        &self.report.server.identity.name
    }

    pub(crate) fn cluster(&self) -> &str {
        &self.report.server.identity.cluster
    }
}

impl Keyed for ServerRow {
    type Key = String;

    fn key(&self) -> String {
        self.report.server.identity.id.clone()
    }
}

impl Keyed for RaftGroup {
    type Key = [String; 3];

    fn key(&self) -> Self::Key {
        [self.domain.clone(), self.account.clone(), self.group.clone()]
    }
}

/// The list of servers.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ServerBoard {
    pub(crate) rows: Vec<ServerRow>,
    /// The Raft groups, from the newest sample that has them.
    pub(crate) groups: Option<Vec<RaftGroup>>,
    pub(crate) groups_taken: Option<Moment>,
    pub(crate) trends: Trends<String>,
    pub(crate) group_trends: Trends<[String; 3]>,
    pub(crate) is_local: bool,
    /// When the newest sample arrived.
    pub(crate) taken: Option<Moment>,
}

impl ServerBoard {
    /// Takes in a newer sample. Rates use each server's own clock, so that a delayed response does not distort them.
    pub(crate) fn apply(&mut self, sample: ServersSample) {
        let mut before: BTreeMap<String, ServerRow> = self.rows.drain(..).map(|row| (row.key(), row)).collect();
        let mut started = BTreeSet::new();
        for report in sample.reports {
            let server = &report.server;
            let earlier = before.remove(&server.identity.id);
            if earlier.is_none() {
                started.insert(server.identity.name.clone());
            }
            let compared = earlier.and_then(|row| {
                let earlier = row.report.server;
                let passed = server.identity.now?.since(earlier.identity.now?);
                let graph = row.graph.next(earlier.counters(), server.counters(), passed);
                Some((server.traffic.rates_since(&earlier.traffic, passed), graph))
            });
            let (rates, graph) = compared.unwrap_or_default();
            self.rows.push(ServerRow { report, rates, graph, is_silent: false, seen: sample.at });
        }
        // A server that restarts keeps its name and gets a new ID.
        let is_missed = |row: &ServerRow| {
            !sample.is_local && !started.contains(row.name()) && sample.at.since(row.seen) < SILENCE_MAX
        };
        let missed = before.into_values().filter(is_missed);
        self.rows.extend(missed.map(|row| ServerRow { rates: None, is_silent: true, ..row }));
        self.rows.sort_by(columns::comparison("cluster"));
        self.trends.add(&self.rows, sample.at);
        if let Some(groups) = sample.groups {
            self.apply_groups(groups, sample.at);
        }
        self.is_local = sample.is_local;
        self.taken = Some(sample.at);
    }

    pub(crate) fn apply_groups(&mut self, groups: Vec<RaftGroup>, at: Moment) {
        self.group_trends.add(&groups, at);
        self.groups = Some(groups);
        self.groups_taken = Some(at);
    }

    pub(crate) fn responding(&self) -> impl Iterator<Item = &ServerRow> {
        self.rows.iter().filter(|row| !row.is_silent)
    }

    /// Names of the servers that did not respond, although they did before or another server has a route to them.
    pub(crate) fn silent_names(&self) -> BTreeSet<&str> {
        let responding: BTreeSet<&str> = self.responding().map(ServerRow::name).collect();
        let peers = self.responding().filter_map(|row| row.report.links.as_ref()).flat_map(|links| &links.peers);
        let unseen = peers.map(String::as_str).filter(|peer| !responding.contains(peer));
        self.rows.iter().filter(|row| row.is_silent).map(ServerRow::name).chain(unseen).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::servers;

    fn without_the_last(second: u64) -> ServersSample {
        let mut sample = servers(second);
        sample.reports.pop();
        sample
    }

    #[test]
    fn a_silent_server_is_listed_until_it_returns_or_five_minutes_have_passed() {
        let mut board = ServerBoard::default();
        board.apply(servers(1));
        board.apply(without_the_last(2));
        assert_eq!(board.silent_names(), ["west-1"].into());
        let mut restarted = servers(3);
        restarted.reports[2].server.identity.id = "NOTHER".to_owned();
        board.apply(restarted);
        let rates: Vec<_> = board.rows.iter().map(|row| row.rates.map(|rates| rates.in_msgs)).collect();
        assert_eq!(rates, [Some(1_000.0), Some(2_000.0), None]);
        board.apply(without_the_last(302));
        assert_eq!(board.rows.len(), 3);
        board.apply(without_the_last(303));
        assert_eq!(board.rows.len(), 2);
    }

    #[test]
    fn routes_reveal_hung_servers() {
        let mut sample = servers(1);
        sample.reports[0].links = Some(ServerLinks { peers: ["east-3".to_owned()].into(), ..ServerLinks::default() });
        let mut board = ServerBoard::default();
        board.apply(sample);
        assert_eq!(board.silent_names(), ["east-3"].into());
    }
}
