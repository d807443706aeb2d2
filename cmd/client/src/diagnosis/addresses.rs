//! The rule about the addresses that the user has named. A server that is cut off from the others cannot report that to them.

use futures_util::future::join_all;

use super::{Diagnosis, Finding, RollCall, Rule, Severity};
use crate::address::ServerAddress;
use crate::connection::Connection;
use crate::context::redact_servers;
use crate::quantity::{listed, one_line};

/// An address, and what has responded there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    url: String,
    /// The names of the server and of its cluster, or why there is no connection.
    found: Result<(String, String), String>,
}

impl Address {
    /// Connects to each of several `servers`, with the login of a connection that was opened to them.
    pub async fn visit_all(connection: &Connection, servers: &str) -> Vec<Self> {
        let urls: Vec<&str> = servers.split(',').map(str::trim).filter(|url| !url.is_empty()).collect();
        if urls.len() < 2 {
            return Vec::new();
        }
        join_all(urls.into_iter().map(|url| Self::visit(connection, url))).await
    }

    async fn visit(connection: &Connection, url: &str) -> Self {
        let mut dialer = connection.dialer();
        dialer.handshake.timeout = connection.timeout().min(RollCall::PATIENCE);
        let found = match url.parse::<ServerAddress>() {
            Ok(address) => dialer.visit(&address).await.map_err(|error| error.reason()),
            Err(error) => Err(error.to_string()),
        };
        let found = found.map(|info| (info.server_name, info.cluster.unwrap_or_default()));
        Self { url: redact_servers(url), found }
    }
}

impl Diagnosis {
    /// Adds a finding for each address whose server is not among the `reached` ones, which the first server leads to.
    pub fn expect_addresses(&mut self, addresses: &[Address], reached: &[String]) {
        let servers = || addresses.iter().filter_map(|address| address.found.as_ref().ok());
        let is_offline = self.findings.iter().any(|finding| finding.rule == Rule::ServerOffline);
        for Address { url, found } in addresses {
            let finding = match found {
                Ok((name, _)) if reached.contains(name) => continue,
                Ok((name, cluster))
                    if !cluster.is_empty() && servers().any(|it| it.1 == *cluster && reached.contains(&it.0)) =>
                {
                    let summary =
                        format!("the cluster {cluster} is split: server {name} is cut off from {}", listed(reached));
                    Finding::new(Severity::Critical, Rule::Link, one_line(&summary))
                        .on_server(name)
                        .with_cause("split_cluster")
                        .because([format!("it accepts clients at {url}, but requests to all servers do not reach it")])
                        .advise("Their clients do not receive each other's messages. List all servers in the routes of each, and check the network between them.")
                }
                // A leafnode or a second installation may be listed on purpose.
                Ok((name, _)) => {
                    let summary =
                        format!("not checked: server {name} at {url}, which requests to all servers do not reach");
                    Finding::new(Severity::Notice, Rule::Unread, one_line(&summary))
                        .on_server(name)
                        .advise("If it should be in their cluster, correct its cluster block. Otherwise, check it with --server.")
                }
                Err(_) if is_offline => continue,
                Err(reason) => Finding::new(Severity::Notice, Rule::Unread, format!("not checked: the address {url}"))
                    .because([one_line(reason)])
                    .advise("Start its server, or remove the address from the context."),
            };
            self.findings.push(finding);
        }
        self.findings.sort_by_key(|finding| (finding.severity, finding.rule));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_server_of_the_same_cluster_that_is_not_reached_is_a_split() {
        let at = |name: &str, cluster: &str| Address {
            url: name.to_owned(),
            found: Ok((name.to_owned(), cluster.to_owned())),
        };
        let dead = Address { url: "d".to_owned(), found: Err("refused".to_owned()) };
        let mut diagnosis = Diagnosis::default();
        diagnosis.expect_addresses(&[at("a", "C"), at("b", "C"), at("leaf", "L"), dead], &["a".to_owned()]);
        let found: Vec<_> = diagnosis.findings.iter().map(|it| (it.severity, it.about.server.as_str())).collect();
        assert_eq!(found, [(Severity::Critical, "b"), (Severity::Notice, "leaf"), (Severity::Notice, "")]);
    }
}
