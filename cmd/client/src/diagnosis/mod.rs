//! The rules that find problems in the reports of servers. `doctor`, `top`, `server check` and `audit analyze` share them.
//!
//! [`Examiner`] and [`Address`] query the servers, and are the only parts with a connection or a clock. [`diagnose`] judges an
//! [`Observation`]. With an earlier one, it also knows rates, and omits states that pass by themselves under load: an
//! election, a follower that lacks the latest entries, a consumer between two batches.
//!
//! **Invariant:** a report that could not be read is a finding, so no findings means that everything was read
//! that the login can reach. [`Diagnosis::not_checked`] names the rest.

mod addresses;
mod backlog;
mod buckets;
mod changes;
mod consumers;
mod examiner;
mod expiries;
mod finding;
mod flows;
mod groups;
mod growth;
mod history;
mod ignored;
#[cfg(test)]
mod incident_tests;
mod issuers;
mod latency;
mod leaks;
mod limits;
mod links;
mod memory;
mod mqtt;
mod observation;
mod problems;
mod servers;
mod set_up;
mod stopping;
mod storage;
mod streams;
mod symptoms;
mod terminations;
#[cfg(test)]
mod tests;

use serde::Serialize;

pub use self::addresses::{Address, Unreachable};
pub use self::changes::events_options;
pub use self::consumers::{Cause, Reason, reasons};
pub(crate) use self::examiner::report;
pub use self::examiner::{Examiner, RollCall, observe_account, report_options};
pub use self::finding::{About, Finding, Rule, Severity};
pub use self::ignored::Ignored;
pub use self::leaks::{largest_subscriber, subscribers_options};
pub use self::observation::{Observation, Scope, ServerReports};
pub use self::problems::Problem;
pub use self::stopping::{Obstacle, ObstacleKind, obstacles_to_stopping};
pub use self::storage::{AccountStorage, ServerStorage, Storage, StreamStorage, growth_text};

/// What was checked, and what was found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Diagnosis {
    /// The names of the servers that responded.
    pub servers: Vec<String>,
    /// The leaders of the meta groups.
    pub meta_leaders: Vec<String>,
    /// The number of streams that were checked.
    pub streams: usize,
    /// The number of consumers that were checked.
    pub consumers: usize,
    /// The problems, worst first.
    pub findings: Vec<Finding>,
    /// The number of findings that were left out on request.
    pub ignored: usize,
    /// What only a user of the system account could have checked; empty if that is nothing.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub not_checked: &'static str,
    /// Whose reports were checked.
    #[serde(skip)]
    pub scope: Scope,
    /// The account of the user who has asked, if that is not the system account and is known.
    #[serde(skip)]
    pub own_account: String,
    /// Where clients reach a server that was checked only through its monitoring port.
    #[serde(skip)]
    pub client_url: Option<String>,
}

impl Diagnosis {
    /// Returns the number of findings that have this severity.
    pub fn count(&self, severity: Severity) -> usize {
        self.findings.iter().filter(|finding| finding.severity == severity).count()
    }

    /// Adds a finding unless this many servers have responded. Nothing else shows that a leafnode or a whole cluster is gone.
    pub fn expect_servers(&mut self, expected: usize) {
        if self.scope == Scope::OneAccount && expected > 0 {
            let summary = "not checked: the number of servers".to_owned();
            let finding = Finding::new(Severity::Warning, Problem::UNCOUNTED_SERVERS, summary);
            let place = self.findings.partition_point(|finding| finding.severity <= Severity::Warning);
            self.findings.insert(place, finding);
        } else if self.servers.len() < expected {
            let summary = format!("only {} of {expected} expected servers responded", self.servers.len());
            let finding = Finding::new(Severity::Critical, Problem::MISSING_SERVERS, summary);
            self.findings.insert(0, finding.run(["server", "ls"]));
        }
    }
}

/// Applies all rules.
pub fn diagnose(now: &Observation, earlier: Option<&Observation>) -> Diagnosis {
    let mut findings = Vec::new();
    for rules in [expiries::find, flows::find, limits::find, memory::find, set_up::find] {
        rules(now, earlier, &mut findings);
    }
    for rules in [groups::find, storage::find, links::find, streams::find, consumers::find, mqtt::find, servers::find] {
        rules(now, earlier, &mut findings);
    }
    leaks::find(now, earlier, &mut findings);
    backlog::find(now, earlier, &mut findings);
    findings.extend_from_slice(&now.bucket_findings);
    symptoms::find(now, earlier, &mut findings);
    if now.scope == Scope::OneAccount {
        for finding in findings.iter_mut().filter(|finding| finding.rule != Rule::Unread) {
            finding.about.account.clone_from(&now.own_account);
        }
    }
    findings.sort_by_key(|finding| (finding.severity, finding.rule));
    let leaders = now.metas.iter().map(|meta| meta.leader.clone());
    Diagnosis {
        servers: now.servers.iter().map(|server| server.info.name.clone()).collect(),
        meta_leaders: leaders.filter(|leader| !leader.is_empty()).collect(),
        streams: now.streams.len(),
        consumers: now.streams.iter().map(|stream| stream.consumers.len()).sum(),
        findings,
        ignored: 0,
        not_checked: match now.scope {
            Scope::OneAccount => "servers, disks and other accounts",
            Scope::OneServer if now.is_part_of_cluster() => "the other servers of the cluster",
            Scope::OneServer | Scope::AllServers => "",
        },
        scope: now.scope,
        own_account: now.own_account.clone(),
        client_url: None,
    }
}
