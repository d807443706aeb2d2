//! Rules about the connections between servers: routes, gateways and leafnodes.

use std::collections::{BTreeMap, BTreeSet};

use monitor_api::Varz;

use super::{Finding, Observation, Problem, Rule, Scope, ServerReports, Severity};
use crate::quantity::{counted, listed};

pub(super) fn find(now: &Observation, _: Option<&Observation>, found: &mut Vec<Finding>) {
    let is_server_offline = found.iter().any(|finding| finding.rule == Rule::ServerOffline);
    for (cluster, servers) in now.clusters().into_iter().filter(|_| now.scope == Scope::AllServers) {
        for server in &servers {
            routes(server, &servers, found);
        }
        // Without JetStream, only the configuration remembers a server that is gone.
        let configured = servers.iter().filter_map(|server| server.varz.as_ref());
        let largest = configured.max_by_key(|varz| configured_size(varz));
        if let Some(varz) = largest.filter(|varz| !is_server_offline && configured_size(varz) > servers.len()) {
            let size = configured_size(varz);
            let name = &varz.identity.server_name;
            let summary = format!("cluster {cluster} has {} of the {size} servers in its routes", servers.len());
            let finding = Finding::new(Severity::Warning, Problem::SMALL_CLUSTER, summary)
                .because([format!("the routes of {name}: {}", listed(&varz.cluster.urls))]);
            found.push(finding.run(["server", "report", "routes"]));
        }
    }
    for server in &now.servers {
        gateways(server, found);
        leafnodes(server, found);
    }
}

/// Returns the number of servers that a server's routes stand for. They may or may not include the server itself.
fn configured_size(varz: &Varz) -> usize {
    let urls: BTreeSet<String> = varz.cluster.urls.iter().map(|url| url.replace("localhost:", "127.0.0.1:")).collect();
    let own_port = format!(":{}", varz.cluster.port);
    urls.len() + usize::from(!urls.iter().any(|url| url.ends_with(&own_port)))
}

fn routes(server: &ServerReports, cluster: &[&ServerReports], found: &mut Vec<Finding>) {
    let Some(topology) = &server.topology else { return };
    // A leafnode that is not in a cluster reports its own name as that of its cluster, and has no port for routes.
    if server.varz.as_ref().is_some_and(|varz| varz.cluster.port == 0) {
        return;
    }
    let name = &server.info.name;
    let others = cluster.iter().map(|other| &other.info.name).filter(|other| *other != name);
    let missing: Vec<_> = others.filter(|other| topology.routes.iter().all(|route| route.name != **other)).collect();
    if !missing.is_empty() {
        let summary = format!("server {name} has no route to {}", listed(missing));
        found.push(
            Finding::new(Severity::Warning, Problem::MISSING_ROUTE, summary)
                .on_server(name)
                .run(["server", "report", "routes"]),
        );
    }
}

fn gateways(server: &ServerReports, found: &mut Vec<Finding>) {
    let (Some(varz), Some(topology)) = (&server.varz, &server.topology) else { return };
    let is_missing = |name: &str| name != varz.gateway.name && topology.gateways.iter().all(|it| it.name != name);
    for remote in varz.gateway.gateways.iter().filter(|remote| is_missing(&remote.name)) {
        let summary = format!("server {} has no gateway to the cluster {}", server.info.name, remote.name);
        let finding = Finding::new(Severity::Critical, Problem::MISSING_GATEWAY, summary)
            .on_server(&server.info.name)
            .because((!remote.urls.is_empty()).then(|| format!("configured: {}", listed(&remote.urls))));
        found.push(finding.run(["server", "report", "gateways"]));
    }
}

fn leafnodes(server: &ServerReports, found: &mut Vec<Finding>) {
    let (Some(varz), Some(leafz)) = (&server.varz, &server.leafz) else { return };
    let mut remotes: BTreeMap<&str, Vec<&Vec<String>>> = BTreeMap::new();
    for remote in &varz.leaf.remotes {
        let account = if remote.local_account.is_empty() { "$G" } else { &remote.local_account };
        remotes.entry(account).or_default().push(&remote.urls);
    }
    for (account, urls) in remotes {
        let connected = leafz.leafs.iter().filter(|leaf| leaf.identity.account == account).count();
        if connected < urls.len() {
            let name = &server.info.name;
            let missing = counted((urls.len() - connected) as u64, "leafnode connection");
            let summary = format!("server {name} lacks {missing} of {account}");
            let finding = Finding::new(Severity::Critical, Problem::MISSING_LEAFNODE, summary)
                .on_server(name)
                .in_account(account)
                .because(urls.iter().map(|urls| format!("configured: {}", listed(*urls))));
            found.push(finding.run(["server", "report", "leafnodes"]));
        }
    }
}
