//! Checks on streams and consumers.

use std::collections::BTreeMap;

use client::{Check, CheckStatus};

use super::{Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::{Deployment, Replica};

/// How far a replica may be behind, as a share of the highest last sequence.
pub(super) const LAG_PERCENT: f64 = 10.0;
/// Subjects of a stream.
pub(super) const SUBJECTS: f64 = 1_000_000.0;

/// The metadata that turns monitoring on.
const IS_MONITORED: &str = "io.nats.monitor.enabled";

#[allow(clippy::cast_precision_loss, reason = "shares need no more digits")]
pub(super) fn replicas(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let mut streams: BTreeMap<(&str, &str), Vec<&Replica>> = BTreeMap::new();
    for replica in found.streams.as_ref()? {
        streams.entry((&replica.account, &replica.info.config.name)).or_default().push(replica);
    }
    for ((account, stream), replicas) in streams {
        let highest = replicas.iter().map(|replica| replica.info.state.last_seq).max().unwrap_or(0);
        for replica in replicas {
            let last = replica.info.state.last_seq;
            if highest.saturating_sub(last) as f64 * 100.0 > highest as f64 * LAG_PERCENT {
                let server = &replica.server;
                findings.add(format!("{account}/{stream}: {server} has messages up to {last}, others up to {highest}"));
            }
        }
    }
    Ok(findings.outcome(Outcome::Failure))
}

#[allow(clippy::cast_precision_loss, reason = "a threshold needs no more digits")]
pub(super) fn subjects(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for replica in leaders(found)? {
        let subjects = replica.info.state.num_subjects;
        if subjects as f64 > SUBJECTS {
            findings.add(format!("{}: {subjects} subjects", place(replica)));
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn limits(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    for replica in leaders(found)? {
        let state = &replica.info.state;
        let config = &replica.info.config;
        for (what, used, limit) in [
            ("messages", state.messages, config.max_msgs),
            ("bytes", state.bytes, config.max_bytes),
            ("consumers", state.consumer_count, config.max_consumers),
        ] {
            findings.add_if_near_limit(&place(replica), what, used, limit);
        }
    }
    Ok(findings.outcome(Outcome::Warning))
}

pub(super) fn monitored_streams(
    found: &Deployment,
    assets: AssetChecks,
    findings: &mut Findings,
) -> Result<Outcome, String> {
    let mut worst = CheckStatus::Ok;
    for replica in leaders(found)?.filter(|replica| is_monitored(&replica.info.config.metadata)) {
        worst = worst.max(report(&place(replica), &(assets.stream)(&replica.info), findings));
    }
    Ok(outcome(worst))
}

pub(super) fn monitored_consumers(
    found: &Deployment,
    assets: AssetChecks,
    findings: &mut Findings,
) -> Result<Outcome, String> {
    let mut worst = CheckStatus::Ok;
    for replica in leaders(found)? {
        let consumers = replica.consumers.iter();
        for consumer in
            consumers.filter(|info| info.config.as_ref().is_some_and(|config| is_monitored(&config.metadata)))
        {
            let place = format!("{}/{}", place(replica), consumer.name);
            worst = worst.max(report(&place, &(assets.consumer)(consumer, found.time), findings));
        }
    }
    Ok(outcome(worst))
}

/// Each stream once, as its leader has it.
fn leaders(found: &Deployment) -> Result<impl Iterator<Item = &Replica>, String> {
    Ok(found.streams.as_ref()?.iter().filter(|replica| replica.is_leader()))
}

fn place(replica: &Replica) -> String {
    format!("{}/{}", replica.account, replica.info.config.name)
}

fn is_monitored(metadata: &BTreeMap<String, String>) -> bool {
    metadata.get(IS_MONITORED).is_some_and(|text| ["1", "t", "true"].contains(&text.to_lowercase().as_str()))
}

/// Adds what is not good about an asset.
fn report(place: &str, check: &Check, findings: &mut Findings) -> CheckStatus {
    for (status, text) in check.findings().filter(|(status, _)| *status != CheckStatus::Ok) {
        findings.add(format!("{place}: {} {text}", status.name()));
    }
    check.status()
}

const fn outcome(worst: CheckStatus) -> Outcome {
    match worst {
        CheckStatus::Ok => Outcome::Pass,
        CheckStatus::Warning => Outcome::Warning,
        CheckStatus::Critical => Outcome::Failure,
    }
}
