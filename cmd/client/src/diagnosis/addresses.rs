//! The rules about the addresses that the user has named, and those that servers advertise.
//!
//! A server that is cut off from the others cannot report that to them: each side takes the other for offline. Only a second
//! connection tells a split from an outage, and the remedies of an outage would make two clusters of a split one.

use std::collections::BTreeSet;

use futures_util::future::join_all;

use super::{Diagnosis, Finding, Problem, RollCall, Rule, Severity};
use crate::address::ServerAddress;
use crate::connection::Connection;
use crate::context::redact_servers;
use crate::dialer::Dialer;
use crate::quantity::{listed, one_line};
use crate::shell::Command;
use crate::survey::MetaGroup;

/// The advertised addresses that are tried, all at once.
const ADVERTISED_MAX: usize = 128;

/// An address, and what has responded there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    url: String,
    /// The error says why there is no connection.
    found: Result<Side, String>,
}

/// A server, and what it leads to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Side {
    server: String,
    cluster: String,
    /// The servers that respond through it. Only a server that was not reached otherwise is asked, by the system account.
    running: Vec<String>,
    /// Those of them that lead a meta group, each after its domain.
    meta_leaders: Vec<(String, String)>,
}

/// The advertised addresses at which this machine reaches nothing, each with the reason.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unreachable(Vec<(String, String)>);

impl Address {
    /// Connects to each of several `servers`, with the login of a connection that was opened to them and has `reached` some.
    pub async fn visit_all(connection: &Connection, servers: &str, reached: &[String]) -> Vec<Self> {
        let urls: Vec<&str> = servers.split(',').map(str::trim).filter(|url| !url.is_empty()).collect();
        if urls.len() < 2 {
            return Vec::new();
        }
        let visit = async |url| Self { url: redact_servers(url), found: Side::visit(connection, url, reached).await };
        join_all(urls.into_iter().map(visit)).await
    }

    /// Returns the name of a server that leads this meta group beyond a split, if this address leads to one.
    pub fn leader_of(&self, meta: &MetaGroup) -> Option<&str> {
        let side = self.found.as_ref().ok()?;
        let is_same_cluster = meta.peers.iter().any(|peer| !peer.cluster.is_empty() && peer.cluster == side.cluster);
        let mut leaders = side.meta_leaders.iter();
        // A meta group can span several clusters.
        let found =
            leaders.find(|(domain, name)| *domain == meta.domain && (is_same_cluster || meta.peer(name).is_some()));
        found.map(|(_, name)| name.as_str())
    }

    /// Returns it without secrets.
    pub fn url(&self) -> &str {
        &self.url
    }
}

impl Side {
    async fn visit(connection: &Connection, url: &str, reached: &[String]) -> Result<Self, String> {
        let address = url.parse::<ServerAddress>().map_err(|error| error.to_string())?;
        let dialer = impatient_dialer(connection).only(&address).map_err(|error| error.reason())?;
        let other = connection.open_beside(dialer).await.map_err(|error| error.reason())?;
        let info = other.server_info();
        let mut side = Self { server: info.server_name, cluster: info.cluster.unwrap_or_default(), ..Self::default() };
        if !reached.contains(&side.server)
            && let Ok(roll_call) = RollCall::take(&other, RollCall::PATIENCE).await
        {
            side.running = roll_call.servers().map(|server| server.name.clone()).collect();
            side.meta_leaders = roll_call.meta_leaders().map(|it| (it.domain.clone(), it.name.clone())).collect();
        }
        Ok(side)
    }
}

impl Unreachable {
    /// Tries the addresses that the server of a connection has advertised.
    pub async fn find(connection: &Connection) -> Self {
        let dialer = &impatient_dialer(connection);
        let knocks = dialer.advertised().take(ADVERTISED_MAX).map(async |target| {
            let error = dialer.knock(target).await.err()?;
            Some((target.address.endpoint(), error.reason()))
        });
        let mut failures: Vec<_> = join_all(knocks).await.into_iter().flatten().collect();
        failures.sort();
        Self(failures)
    }
}

fn impatient_dialer(connection: &Connection) -> Dialer {
    let mut dialer = connection.dialer();
    dialer.handshake.timeout = connection.timeout().min(RollCall::PATIENCE);
    dialer
}

impl Diagnosis {
    /// Adds a notice if servers advertise addresses that cannot be reached.
    pub fn expect_reachable(&mut self, Unreachable(failures): &Unreachable) {
        if failures.is_empty() {
            return;
        }
        let addresses = listed(failures.iter().map(|(address, _)| address));
        let summary = format!("servers advertise addresses that this machine cannot reach: {addresses}");
        let finding = Finding::new(Severity::Notice, Problem::UNREACHABLE_ADDRESS, one_line(&summary))
            .because(failures.iter().map(|(address, reason)| one_line(&format!("{address}: {reason}"))));
        let place = self.findings.partition_point(|it| it.severity < Severity::Notice || it.rule <= Rule::SetUp);
        self.findings.insert(place, finding);
    }

    /// Adds a finding for each address whose server is not among the `reached` ones, which the first server leads to.
    pub fn expect_addresses(&mut self, addresses: &[Address], reached: &[String]) {
        let sides = || addresses.iter().filter_map(|address| address.found.as_ref().ok());
        let is_ours = |cluster: &str| sides().any(|it| it.cluster == cluster && reached.contains(&it.server));
        let is_offline = self.findings.iter().any(|finding| finding.rule == Rule::ServerOffline);
        let mut splits = Vec::new();
        let mut beyond = BTreeSet::new();
        for Address { url, found } in addresses {
            match found {
                Ok(side) if reached.contains(&side.server) => {}
                // It has started in the meantime.
                Ok(side) if self.has_offline(&side.server) && side.running.iter().any(|it| reached.contains(it)) => {}
                Ok(side) if self.has_offline(&side.server) || !side.cluster.is_empty() && is_ours(&side.cluster) => {
                    splits.push(split(url, side, reached));
                    beyond.extend(side.running.iter().chain([&side.server]).map(String::as_str));
                }
                // A leafnode or a second installation may be listed on purpose.
                Ok(Side { server, .. }) => {
                    let summary =
                        format!("not checked: server {server} at {url}, which requests to all servers do not reach");
                    let finding = Finding::new(Severity::Notice, Problem::FOREIGN_ADDRESS, one_line(&summary));
                    self.findings.push(finding.on_server(server));
                }
                Err(_) if is_offline => {}
                Err(reason) => self.findings.push(
                    Finding::new(Severity::Notice, Problem::DEAD_ADDRESS, format!("not checked: the address {url}"))
                        .because([one_line(reason)]),
                ),
            }
        }
        self.findings.sort_by_key(|finding| (finding.severity, finding.rule));
        if !splits.is_empty() {
            self.blame_split(&beyond, reached);
            self.findings.splice(..0, splits);
        }
    }

    /// Whether a finding says that this server is offline.
    pub fn has_offline(&self, server: &str) -> bool {
        self.findings.iter().any(|finding| finding.rule == Rule::ServerOffline && finding.about.server == server)
    }

    /// Corrects the findings that take the servers `beyond` a split for stopped ones.
    fn blame_split(&mut self, beyond: &BTreeSet<&str>, reached: &[String]) {
        self.findings.retain(|it| it.rule != Rule::ServerOffline || !beyond.contains(it.about.server.as_str()));
        for finding in &mut self.findings {
            let is_of_one_server = !finding.about.server.is_empty();
            if finding.rule == Rule::ServerOffline && is_of_one_server {
                "Start it, or check its routes if it runs.".clone_into(&mut finding.advice);
            } else if matches!(finding.rule, Rule::ServerOffline | Rule::MetaLeader | Rule::NoLeader | Rule::Link)
                && !is_of_one_server
            {
                finding.evidence.push(format!("this is only the view of {}", listed(reached)));
                "This can follow from the split, so repair that first.".clone_into(&mut finding.advice);
                finding.command = Command::new(["server", "report", "routes"]).to_string();
            }
        }
    }
}

fn split(url: &str, side: &Side, reached: &[String]) -> Finding {
    let Side { server, cluster, .. } = side;
    let summary = format!("the cluster {cluster} is split: server {server} is cut off from {}", listed(reached));
    let leaders =
        side.meta_leaders.iter().map(|(_, leader)| one_line(&format!("on its side, {leader} leads the meta group")));
    Finding::new(Severity::Critical, Problem::SPLIT_CLUSTER, one_line(&summary))
        .on_server(server)
        .because([format!("it accepts clients at {url}, but requests to all servers do not reach it")])
        .because(leaders)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::survey::MetaPeer;

    fn at(name: &str, cluster: &str) -> Address {
        let side = Side { server: name.to_owned(), cluster: cluster.to_owned(), ..Side::default() };
        Address { url: name.to_owned(), found: Ok(side) }
    }

    #[test]
    fn only_a_server_of_the_same_cluster_that_is_not_reached_is_a_split() {
        let dead = Address { url: "d".to_owned(), found: Err("refused".to_owned()) };
        let mut diagnosis = Diagnosis::default();
        diagnosis.expect_addresses(&[at("a", "C"), at("b", "C"), at("leaf", "L"), dead], &["a".to_owned()]);
        let found: Vec<_> = diagnosis.findings.iter().map(|it| (it.severity, it.about.server.as_str())).collect();
        assert_eq!(found, [(Severity::Critical, "b"), (Severity::Notice, "leaf"), (Severity::Notice, "")]);
    }

    #[test]
    fn only_a_leader_of_the_same_cluster_and_domain_leads_a_meta_group() {
        let own = MetaPeer { name: "a".to_owned(), cluster: "C".to_owned(), ..MetaPeer::default() };
        let meta = MetaGroup { peers: vec![own], ..MetaGroup::default() };
        let leads = |cluster: &str, domain: &str| {
            let mut address = at("b", cluster);
            address.found.as_mut().unwrap().meta_leaders.push((domain.to_owned(), "c".to_owned()));
            address.leader_of(&meta).is_some()
        };
        assert_eq!([leads("C", ""), leads("C", "edge"), leads("L", "")], [true, false, false]);
    }
}
