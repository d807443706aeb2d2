//! The checks: what they are called, their thresholds, and how they judge a deployment.

mod account;
mod cluster;
mod jetstream;
mod server;

use std::collections::BTreeMap;

use client::diagnosis::{Rule, Severity};
use cmd_base::output::{Block, Columns};
use serde::{Deserialize, Serialize};

use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// The share of a limit above which it is reported.
const LIMIT_PERCENT: f64 = client::health::LIMIT_PERCENT as f64;

/// One check. Codes and keys are those of the official tool.
#[derive(Clone, Copy)]
pub(crate) struct AuditCheck {
    pub(crate) code: &'static str,
    pub(crate) suite: &'static str,
    name: &'static str,
    description: &'static str,
    thresholds: &'static [Threshold],
    pub(crate) judge: fn(&Deployment, AssetChecks, &mut Findings) -> Result<Outcome, String>,
}

/// From where on a value is a problem.
#[derive(Clone, Copy, Debug)]
struct Threshold {
    key: &'static str,
    description: &'static str,
    value: f64,
    /// `%`, `uint`, or empty.
    unit: &'static str,
}

/// What a check found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// No problem.
    Pass,
    /// Something that may become a problem.
    Warning,
    /// A problem.
    Failure,
    /// The archive does not say.
    Skipped,
}

impl Outcome {
    /// All of them, in the order of their numbers in reports.
    pub(crate) const ALL: [Self; 4] = [Self::Pass, Self::Warning, Self::Failure, Self::Skipped];

    /// The word in reports.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Pass => "PASS",
            Self::Warning => "WARN",
            Self::Failure => "FAIL",
            Self::Skipped => "SKIP",
        }
    }
}

/// A check as reports describe it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Description {
    pub(crate) code: String,
    pub(crate) suite: String,
    pub(crate) name: String,
    pub(crate) description: String,
    configuration: BTreeMap<String, ThresholdDescription>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct ThresholdDescription {
    key: String,
    check: String,
    description: String,
    default: f64,
    unit: String,
}

/// Examples of a problem; beyond a limit they are only counted.
#[derive(Debug)]
pub(crate) struct Findings {
    pub(crate) examples: Vec<String>,
    limit: usize,
    count: usize,
}

impl Findings {
    /// Keeps at most this number of examples; 0 keeps all.
    pub(crate) const fn new(limit: usize) -> Self {
        Self { examples: Vec::new(), limit, count: 0 }
    }

    fn add(&mut self, example: String) {
        self.count += 1;
        if self.limit == 0 || self.examples.len() < self.limit {
            self.examples.push(example);
        }
    }

    /// Adds a limit that is nearly reached. Unlike `doctor`, the official tool accepts a share of exactly [`LIMIT_PERCENT`].
    #[allow(clippy::cast_precision_loss, reason = "shares need no more digits")]
    fn add_if_near_limit(&mut self, place: &str, what: &str, used: u64, limit: i64) {
        let share = used as f64 * 100.0 / limit as f64;
        if limit > 0 && share > LIMIT_PERCENT {
            self.add(format!("{place}: {used} of {limit} {what} ({share:.1}%)"));
        }
    }

    /// Adds what a rule of `doctor` finds, and returns the worst severity.
    fn add_rule(&mut self, found: &Deployment, rule: Rule) -> Option<Severity> {
        let findings = found.findings().iter().filter(|finding| finding.rule == rule);
        for finding in findings.clone() {
            self.add(match finding.evidence.as_slice() {
                [] => finding.summary.clone(),
                facts => format!("{} ({})", finding.summary, facts.join("; ")),
            });
        }
        findings.map(|finding| finding.severity).min()
    }

    /// How many examples were not kept.
    pub(crate) fn left_out(&self) -> usize {
        self.count - self.examples.len()
    }

    /// The outcome of a check that is as bad as this if anything was found.
    fn outcome(&self, bad: Outcome) -> Outcome {
        if self.count == 0 { Outcome::Pass } else { bad }
    }
}

const fn percent(key: &'static str, description: &'static str, value: f64) -> Threshold {
    Threshold { key, description, value, unit: "%" }
}

/// The rules of `doctor` whose findings a check reports.
pub(crate) const RULES: [Rule; 6] =
    [Rule::ServerOffline, Rule::MetaLeader, Rule::MixedBuilds, Rule::Cpu, Rule::StorageLimit, Rule::Certificate];

/// Every check, in the order of reports.
pub(crate) const ALL: [AuditCheck; 21] = [
    AuditCheck {
        code: "ACCOUNTS_001",
        suite: "accounts",
        name: "Account limits",
        description: "Accounts are well below their limits of connections and subscriptions",
        thresholds: &[
            percent("connections", "Used share of the connection limit", LIMIT_PERCENT),
            percent("subscriptions", "Used share of the subscription limit", LIMIT_PERCENT),
        ],
        judge: account::limits,
    },
    AuditCheck {
        code: "CLUSTER_001",
        suite: "cluster",
        name: "Memory in clusters",
        description: "The servers of a cluster use about the same amount of memory",
        thresholds: &[Threshold {
            key: "memory",
            description: "Memory use as a multiple of the cluster's average",
            value: cluster::MEMORY_FACTOR,
            unit: "",
        }],
        judge: cluster::memory,
    },
    AuditCheck {
        code: "CLUSTER_002",
        suite: "cluster",
        name: "Gateways of clusters",
        description: "The servers of a cluster have the same gateways configured",
        thresholds: &[],
        judge: cluster::gateways,
    },
    AuditCheck {
        code: "CLUSTER_003",
        suite: "cluster",
        name: "Replicated assets",
        description: "No server holds too many replicated streams and consumers",
        thresholds: &[Threshold {
            key: "assets",
            description: "Replicated assets per server",
            value: cluster::HA_ASSETS,
            unit: "uint",
        }],
        judge: cluster::assets,
    },
    AuditCheck {
        code: "CLUSTER_004",
        suite: "cluster",
        name: "Cluster names",
        description: "Cluster names have no whitespace",
        thresholds: &[],
        judge: cluster::names,
    },
    AuditCheck {
        code: "JETSTREAM_001",
        suite: "jetstream",
        name: "Lagging replicas",
        description: "The replicas of each stream have about the same last sequence",
        thresholds: &[percent("last_seq", "Distance to the highest last sequence", jetstream::LAG_PERCENT)],
        judge: jetstream::replicas,
    },
    AuditCheck {
        code: "JETSTREAM_002",
        suite: "jetstream",
        name: "Subjects of streams",
        description: "No stream has too many subjects",
        thresholds: &[Threshold {
            key: "subjects",
            description: "Subjects per stream",
            value: jetstream::SUBJECTS,
            unit: "int",
        }],
        judge: jetstream::subjects,
    },
    AuditCheck {
        code: "JETSTREAM_003",
        suite: "jetstream",
        name: "Stream limits",
        description: "Streams are well below their limits",
        thresholds: &[
            percent("messages", "Used share of the message limit", LIMIT_PERCENT),
            percent("bytes", "Used share of the size limit", LIMIT_PERCENT),
            percent("consumers", "Used share of the consumer limit", LIMIT_PERCENT),
        ],
        judge: jetstream::limits,
    },
    AuditCheck {
        code: "JETSTREAM_004",
        suite: "jetstream",
        name: "Stream monitoring",
        description: "Streams pass the checks that their metadata configures (see 'server check stream')",
        thresholds: &[],
        judge: jetstream::monitored_streams,
    },
    AuditCheck {
        code: "JETSTREAM_005",
        suite: "jetstream",
        name: "Consumer monitoring",
        description: "Consumers pass the checks that their metadata configures (see 'server check consumer')",
        thresholds: &[],
        judge: jetstream::monitored_consumers,
    },
    AuditCheck {
        code: "LEAF_001",
        suite: "leaf",
        name: "Leafnode names",
        description: "Leafnode names have no whitespace",
        thresholds: &[],
        judge: cluster::leafnode_names,
    },
    AuditCheck {
        code: "META_001",
        suite: "meta",
        name: "Offline servers",
        description: "All members of the meta group are online",
        thresholds: &[],
        judge: cluster::offline,
    },
    AuditCheck {
        code: "META_002",
        suite: "meta",
        name: "Meta leader",
        description: "All members of the meta group agree on its leader",
        thresholds: &[],
        judge: cluster::leader,
    },
    AuditCheck {
        code: "SERVER_001",
        suite: "server",
        name: "Health",
        description: "All servers are healthy",
        thresholds: &[],
        judge: server::health,
    },
    AuditCheck {
        code: "SERVER_002",
        suite: "server",
        name: "Version",
        description: "All servers run the same version",
        thresholds: &[],
        judge: server::version,
    },
    AuditCheck {
        code: "SERVER_003",
        suite: "server",
        name: "CPU use",
        description: "No server is short of CPU",
        thresholds: &[percent("cpu", "CPU use, averaged over the cores", LIMIT_PERCENT)],
        judge: server::cpu,
    },
    AuditCheck {
        code: "SERVER_004",
        suite: "server",
        name: "Slow consumers",
        description: "No server has closed connections of slow consumers",
        thresholds: &[],
        judge: server::slow_consumers,
    },
    AuditCheck {
        code: "SERVER_005",
        suite: "server",
        name: "JetStream limits",
        description: "JetStream is well below the limits of each server",
        thresholds: &[
            percent("memory", "Used share of the memory limit", LIMIT_PERCENT),
            percent("store", "Used share of the storage limit", LIMIT_PERCENT),
        ],
        judge: server::limits,
    },
    AuditCheck {
        code: "SERVER_006",
        suite: "server",
        name: "JetStream domains",
        description: "JetStream domains have no whitespace",
        thresholds: &[],
        judge: server::domains,
    },
    AuditCheck {
        code: "SERVER_007",
        suite: "server",
        name: "Authentication",
        description: "All servers require authentication",
        thresholds: &[],
        judge: server::authentication,
    },
    AuditCheck {
        code: "SERVER_008",
        suite: "server",
        name: "Certificates",
        description: "No TLS certificate expires soon",
        thresholds: &[
            Threshold {
                key: "tls_expire_warning",
                description: "Days until a certificate expires, for a warning",
                value: server::CERTIFICATE_WARNING_DAYS,
                unit: "uint",
            },
            Threshold {
                key: "tls_expire_critical",
                description: "Days until a certificate expires, for a failure",
                value: server::CERTIFICATE_CRITICAL_DAYS,
                unit: "uint",
            },
        ],
        judge: server::certificates,
    },
];

impl AuditCheck {
    /// The check as reports describe it.
    pub(crate) fn describe(&self) -> Description {
        let threshold = |threshold: &Threshold| {
            let description = ThresholdDescription {
                key: threshold.key.to_owned(),
                check: self.code.to_owned(),
                description: threshold.description.to_owned(),
                default: threshold.value,
                unit: threshold.unit.to_owned(),
            };
            (threshold.key.to_owned(), description)
        };
        Description {
            code: self.code.to_owned(),
            suite: self.suite.to_owned(),
            name: self.name.to_owned(),
            description: self.description.to_owned(),
            configuration: self.thresholds.iter().map(threshold).collect(),
        }
    }
}

impl Serialize for AuditCheck {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.describe().serialize(to)
    }
}

/// The checks with their thresholds.
pub(crate) fn view(checks: &[AuditCheck]) -> Vec<Block> {
    let threshold = |threshold: &Threshold| {
        let unit = if threshold.unit == "%" { "%" } else { "" };
        format!("{}: {}{unit}", threshold.key, threshold.value)
    };
    let table = Columns::of(checks)
        .text("Code", |check| check.code)
        .text("Description", |check| check.description)
        .text("Thresholds", |check| check.thresholds.iter().map(threshold).collect::<Vec<_>>().join(", "))
        .minor()
        .titled("Audit Checks");
    vec![table]
}

#[cfg(test)]
mod tests;
