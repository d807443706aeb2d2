//! Checks on single servers.

use std::collections::BTreeMap;

use cmd_base::quantity;

use super::{Findings, Outcome, share};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// CPU use of a server, averaged over its cores.
pub(super) const CPU_PERCENT: f64 = 90.0;
/// The share of JetStream's limits from which on a server is reported.
pub(super) const LIMIT_PERCENT: f64 = 90.0;
/// Days until a certificate expires, for a warning.
pub(super) const CERTIFICATE_WARNING_DAYS: f64 = 30.0;
/// Days until a certificate expires, for a failure.
pub(super) const CERTIFICATE_CRITICAL_DAYS: f64 = 7.0;

const DAY_SECONDS: f64 = 86_400.0;

pub(super) fn health(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, health) in found.health.as_ref()? {
        if !matches!(health.status.as_str(), "ok" | "") {
            let first = health.errors.first().map_or(health.error.as_str(), |finding| finding.error.as_str());
            findings.add(format!("{}: {} {first}", server.name, health.status));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn version(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let mut versions: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (server, varz) in found.varz.as_ref()? {
        versions.entry(&varz.identity.version).or_default().push(&server.name);
    }
    if versions.len() > 1 {
        versions.iter().for_each(|(version, servers)| findings.add(format!("{version}: {}", servers.join(", "))));
    }
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn cpu(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, varz) in found.varz.as_ref()? {
        let average = varz.process.cpu_percent / f64::from(varz.process.cores.max(1));
        if average > CPU_PERCENT {
            findings.add(format!("{}: {average:.1}%", server.name));
        }
    }
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn slow_consumers(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, varz) in found.varz.as_ref()? {
        if varz.traffic.slow_consumers > 0 {
            findings.add(format!(
                "{}: {}",
                server.name,
                quantity::counted(varz.traffic.slow_consumers, "slow consumer")
            ));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn limits(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, jetstream) in found.jetstream.as_ref()? {
        let (stats, config) = (&jetstream.stats, &jetstream.config);
        for (what, used, limit) in [
            ("memory", stats.memory_bytes, config.memory_bytes_max),
            ("storage", stats.storage_bytes, config.storage_bytes_max),
        ] {
            if share(used, limit).is_some_and(|share| share > LIMIT_PERCENT) {
                let limit = quantity::bytes(limit.unsigned_abs());
                findings.add(format!("{}: {} of {limit} {what}", server.name, quantity::bytes(used)));
            }
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn domains(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, jetstream) in found.jetstream.as_ref()? {
        if jetstream.config.domain.contains(char::is_whitespace) {
            findings.add(format!("{}: {:?}", server.name, jetstream.config.domain));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn authentication(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, varz) in found.varz.as_ref()? {
        if !varz.listener.auth_required {
            findings.add(format!("{}: clients need not authenticate", server.name));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn certificates(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let (mut is_any, mut is_critical) = (false, false);
    for (server, varz) in found.varz.as_ref()? {
        for (listener, end) in varz.certificate_ends() {
            is_any = true;
            #[allow(clippy::cast_precision_loss, reason = "days need no more digits")]
            let days = (end.nanos().saturating_sub(varz.process.now.nanos())) as f64 / 1e9 / DAY_SECONDS;
            if days <= CERTIFICATE_WARNING_DAYS {
                is_critical |= days <= CERTIFICATE_CRITICAL_DAYS;
                let verb = if days <= 0.0 { "expired" } else { "expires" };
                findings.add(format!("{}: the {listener} certificate {verb} at {end}", server.name));
            }
        }
    }
    Ok(match (is_any, is_critical) {
        (false, _) => Outcome::Skipped,
        (true, true) => Outcome::Failure,
        (true, false) => findings.outcome(Outcome::Warning),
    })
}
