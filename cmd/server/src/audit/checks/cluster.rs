//! Checks on servers that work together. One server alone passes them.

use std::collections::{BTreeMap, BTreeSet};

use client::diagnosis::Rule;
use cmd_base::quantity;
use monitor_api::{RemoteGateway, ServerInfo};

use super::{Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// Memory use of a server as a multiple of its cluster's average.
pub(super) const MEMORY_FACTOR: f64 = 1.5;
/// Replicated streams and consumers of a server.
pub(super) const HA_ASSETS: f64 = 1000.0;

/// The reports by cluster; servers in none are left out, since they have nothing in common.
fn by_cluster<T>(reports: &[(ServerInfo, T)]) -> BTreeMap<&str, Vec<(&str, &T)>> {
    let mut clusters: BTreeMap<&str, Vec<(&str, &T)>> = BTreeMap::new();
    for (server, report) in reports.iter().filter(|(server, _)| !server.cluster.is_empty()) {
        clusters.entry(&server.cluster).or_default().push((&server.name, report));
    }
    clusters
}

#[allow(clippy::cast_precision_loss, reason = "an average needs no more digits")]
pub(super) fn memory(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (cluster, servers) in by_cluster(found.varz.as_ref()?) {
        let bytes = |server: &(&str, &monitor_api::Varz)| server.1.process.memory_bytes;
        let average = servers.iter().map(|server| bytes(server) as f64).sum::<f64>() / servers.len() as f64;
        for server in servers.iter().filter(|server| bytes(server) as f64 > average * MEMORY_FACTOR) {
            let used = quantity::bytes(bytes(server));
            findings.add(format!(
                "{} uses {used}, {:.1} times the average of {cluster}",
                server.0,
                bytes(server) as f64 / average
            ));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn gateways(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (cluster, servers) in by_cluster(found.gateways.as_ref()?) {
        let is_configured = |gateway: &RemoteGateway| gateway.configured;
        let mut variants: BTreeMap<BTreeSet<&str>, Vec<&str>> = BTreeMap::new();
        for (server, gateways) in servers {
            let outbound = gateways.outbound_gateways.iter().flatten().filter(|(_, gateway)| is_configured(gateway));
            let inbound = gateways.inbound_gateways.iter().filter(|(_, list)| list.iter().any(is_configured));
            let names = outbound.map(|(name, _)| name.as_str()).chain(inbound.map(|(name, _)| name.as_str()));
            variants.entry(names.collect()).or_default().push(server);
        }
        if variants.len() > 1 {
            for (names, servers) in variants {
                let names: Vec<&str> = names.into_iter().collect();
                findings.add(format!("cluster {cluster}: {} to [{}]", servers.join(", "), names.join(", ")));
            }
        }
    }
    Ok(findings.outcome(Outcome::Failure))
}

#[allow(clippy::cast_precision_loss, reason = "such counts are small")]
pub(super) fn assets(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, jetstream) in found.jetstream.as_ref()? {
        if jetstream.stats.ha_assets as f64 > HA_ASSETS {
            findings.add(format!("{}: {} replicated assets", server.name, jetstream.stats.ha_assets));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn names(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for cluster in by_cluster(found.varz.as_ref()?).into_keys() {
        if cluster.contains(char::is_whitespace) {
            findings.add(format!("{cluster:?}"));
        }
    }
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn leafnode_names(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let leafnodes = found.leafnodes.as_ref()?.iter().flat_map(|(_, leafz)| &leafz.leafs);
    let names: BTreeSet<&str> = leafnodes.map(|leaf| leaf.identity.name.as_str()).collect();
    for name in names.into_iter().filter(|name| name.contains(char::is_whitespace)) {
        findings.add(format!("{name:?}"));
    }
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn offline(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    found.jetstream.as_ref()?;
    findings.add_rule(found, Rule::ServerOffline);
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn leader(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    found.jetstream.as_ref()?;
    findings.add_rule(found, Rule::MetaLeader);
    Ok(findings.outcome(Outcome::Failure))
}
