//! Checks on single servers.

use client::diagnosis::{Rule, Severity};
use client::health::{EXPIRY_CRITICAL, EXPIRY_WARNING, has_failed};
use cmd_base::quantity;

use super::{Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// Days until a certificate expires, for a warning.
pub(super) const CERTIFICATE_WARNING_DAYS: f64 = EXPIRY_WARNING.as_secs_f64() / DAY_SECONDS;
/// Days until a certificate expires, for a failure.
pub(super) const CERTIFICATE_CRITICAL_DAYS: f64 = EXPIRY_CRITICAL.as_secs_f64() / DAY_SECONDS;

const DAY_SECONDS: f64 = 86_400.0;

pub(super) fn health(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for (server, health) in found.health.as_ref()? {
        if has_failed(health) {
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
