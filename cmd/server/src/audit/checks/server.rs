//! Checks on single servers.

use client::diagnosis::{self, EXPIRY_CRITICAL, EXPIRY_WARNING, Rule, Severity};
use cmd_base::quantity;

use super::{Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// CPU use of a server, averaged over its cores.
pub(super) const CPU_PERCENT: f64 = LIMIT_PERCENT;
/// The share of JetStream's limits from which on a server is reported.
pub(super) const LIMIT_PERCENT: f64 = diagnosis::LIMIT_PERCENT as f64;
/// Days until a certificate expires, for a warning.
pub(super) const CERTIFICATE_WARNING_DAYS: f64 = EXPIRY_WARNING.as_secs_f64() / DAY_SECONDS;
/// Days until a certificate expires, for a failure.
pub(super) const CERTIFICATE_CRITICAL_DAYS: f64 = EXPIRY_CRITICAL.as_secs_f64() / DAY_SECONDS;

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
    found.varz.as_ref()?;
    findings.add_rule(found, Rule::MixedBuilds);
    Ok(findings.outcome(Outcome::Failure))
}

pub(super) fn cpu(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    found.varz.as_ref()?;
    findings.add_rule(found, Rule::Cpu);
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
    found.jetstream.as_ref()?;
    findings.add_rule(found, Rule::StorageLimit);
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
    if found.varz.as_ref()?.iter().all(|(_, varz)| varz.certificate_ends().is_empty()) {
        return Ok(Outcome::Skipped);
    }
    let is_critical = findings.add_rule(found, Rule::Certificate) == Some(Severity::Critical);
    Ok(findings.outcome(if is_critical { Outcome::Failure } else { Outcome::Warning }))
}
