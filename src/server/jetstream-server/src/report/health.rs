//! Whether JetStream works: the faults that fail `/healthz`, and the warnings that do not.

use jetstream_meta::{MemberState, MetaStatus, Phase};
use jetstream_node::Availability;
use monitor_api::{HealthFinding, HealthFindingKind, HealthScope, HealthzOptions, JetStreamHealth};
use raft_group::HealthProblem;
use server_core::Batch;

use super::cluster::server_name;
use super::replica::condition;
use crate::JetStream;
use crate::account::JsAccounts;
use crate::account::{CONSUMER_IS_MISSING, JsAccount};
use crate::cluster::Cluster;
use crate::recover::IS_MISSING;
use crate::stream_owner::{StreamOwner, is_occupied};

impl JetStream {
    /// Returns whether everything that is asked for exists and works.
    ///
    /// Also returns warnings: messages lost to damage, orphans, and other servers that are missing.
    pub fn health(&self, asked: &HealthzOptions) -> (JetStreamHealth, Vec<HealthFinding>) {
        let mut warnings = Vec::from_iter(disk_warning());
        let of_journal = self.context().flusher.warnings().into_iter();
        // In a cluster, a full disk is a health problem of the node.
        let of_reserve = if self.context().is_clustered() { None } else { self.context().disk_reserve.warning() };
        warnings
            .extend(of_journal.chain(of_reserve).map(|text| HealthFinding::new(HealthFindingKind::JetStream, text)));
        let cluster = self.cluster().map(|cluster| &**cluster);
        if let Some(cluster) = cluster {
            let status = cluster.meta_status().unwrap_or_default();
            warnings.extend(cluster_warnings(cluster, &status, asked));
            let excess = self.context().usage.excess(self.context().settings().room);
            warnings.extend(excess.map(|text| HealthFinding::new(HealthFindingKind::JetStream, text)));
            if let Some(fault) = meta_fault(cluster, &status) {
                return (
                    JetStreamHealth::Checked(vec![HealthFinding::new(HealthFindingKind::JetStream, fault)]),
                    warnings,
                );
            }
        }
        if asked.scope() != HealthScope::Assets {
            return (JetStreamHealth::Checked(Vec::new()), warnings);
        }
        if cluster.is_some_and(Cluster::is_adopting_streams) {
            let text = "JetStream is entering this server's streams into the cluster".to_owned();
            return (JetStreamHealth::Checked(vec![HealthFinding::new(HealthFindingKind::JetStream, text)]), warnings);
        }
        if cluster.is_some_and(|cluster| cluster.node().is_encrypting_log()) {
            let text = "JetStream is removing unencrypted entries from its Raft log".to_owned();
            return (JetStreamHealth::Checked(vec![HealthFinding::new(HealthFindingKind::JetStream, text)]), warnings);
        }
        let accounts = self.accounts();
        let mut batch = self.report_batch.lock();
        batch.begin(self.context().clock.now());
        let mut search =
            Search { asked, batch: &mut batch, faults: Vec::new(), warnings, has_stream: false, has_consumer: false };
        let health = search.run(&accounts, cluster);
        let warnings = search.warnings;
        batch.flush();
        (health, warnings)
    }
}

/// Unreadable sectors may also hit files whose loss nothing else shows, such as the latest acknowledgements of a consumer.
fn disk_warning() -> Option<HealthFinding> {
    let count = disk::unreadable_reads();
    let text =
        format!("JetStream has met unreadable sectors in {count} reads since its start; the log names the files");
    (count > 0).then(|| HealthFinding::new(HealthFindingKind::JetStream, text))
}

fn meta_fault(cluster: &Cluster, status: &MetaStatus) -> Option<String> {
    let log =
        cluster.node().health_problem().filter(|health_problem| matches!(health_problem, HealthProblem::LogFailed(_)));
    let member_state = || (status.member_state != MemberState::Current).then(|| status.member_state.to_string());
    log.map(|health_problem| health_problem.to_string()).or_else(|| cluster.meta_failure()).or_else(member_state)
}

fn cluster_warnings(cluster: &Cluster, status: &MetaStatus, asked: &HealthzOptions) -> Vec<HealthFinding> {
    let node = cluster.node();
    let metadata = cluster.metadata();
    let health_problem =
        node.health_problem().filter(|health_problem| !matches!(health_problem, HealthProblem::LogFailed(_)));
    let offline = metadata.servers().filter(|server| server.id != node.id() && !node.is_live(server.id));
    let offline = offline.map(|server| format!("JetStream server '{}' is offline", server.info.name));
    let texts = health_problem
        .map(|health_problem| health_problem.to_string())
        .into_iter()
        .chain(node.clock_warning())
        .chain(status.refused.clone())
        .chain(offline);
    let mut warnings: Vec<_> = texts.map(|text| HealthFinding::new(HealthFindingKind::JetStream, text)).collect();
    for (stream, missing) in &status.stalled {
        let Some(record) = metadata.stream(*stream) else { continue };
        let names: Vec<String> = missing.iter().map(|server| server_name(&metadata, *server)).collect();
        let what = format!("has lost its quorum, and waits for {}", names.join(", "));
        warnings.push(stream_fault(&record.account, record.name(), &what));
    }
    for record in metadata.streams().filter(|_| status.leader == Some(node.id())) {
        if let Some(server) = record.standalone_server().filter(|server| *server != node.id() && !node.is_live(*server))
        {
            let what = format!("is offline, and waits for {}", server_name(&metadata, server));
            warnings.push(stream_fault(&record.account, record.name(), &what));
        }
    }
    for orphan in cluster.orphans() {
        warnings.push(stream_fault(&orphan.account, &orphan.name, &format!("is an orphan: {}", orphan.reason)));
    }
    warnings.retain(|it| {
        it.stream.is_empty() || (is_wanted(&it.account, &asked.account) && is_wanted(&it.stream, &asked.stream))
    });
    warnings
}

fn is_wanted(name: &str, wanted: &str) -> bool {
    wanted.is_empty() || name == wanted
}

/// One pass over the streams that a request names.
struct Search<'a> {
    asked: &'a HealthzOptions,
    batch: &'a mut Batch,
    faults: Vec<HealthFinding>,
    warnings: Vec<HealthFinding>,
    has_stream: bool,
    has_consumer: bool,
}

impl Search<'_> {
    fn run(&mut self, accounts: &JsAccounts, cluster: Option<&Cluster>) -> JetStreamHealth {
        let asked = self.asked;
        let missing = |kind| JetStreamHealth::NotFound(HealthFinding::not_found(kind, asked));
        let wanted = accounts.values().filter(|account| is_wanted(account.name(), &asked.account));
        if !asked.account.is_empty() && wanted.clone().next().is_none() {
            return missing(HealthFindingKind::Account);
        }
        for account in wanted {
            self.account(account, cluster);
        }
        if let Some(cluster) = cluster {
            self.assigned(cluster);
        }
        if self.faults.is_empty() && !asked.stream.is_empty() && !self.has_stream {
            return missing(HealthFindingKind::Stream);
        }
        if self.faults.is_empty() && !asked.consumer.is_empty() && !self.has_consumer {
            return missing(HealthFindingKind::Consumer);
        }
        JetStreamHealth::Checked(std::mem::take(&mut self.faults))
    }

    fn account(&mut self, account: &JsAccount, cluster: Option<&Cluster>) {
        let asked = self.asked;
        if let Some(reason) = account.unreadable() {
            let text = format!("JetStream account '{}' could not be recovered: {reason}", account.name());
            let finding = HealthFinding::new(HealthFindingKind::Account, text);
            self.faults.push(HealthFinding { account: account.name().to_owned(), ..finding });
        }
        for owner in account.streams().iter().filter(|owner| is_wanted(owner.name(), &asked.stream)) {
            self.has_stream = true;
            let fault = self.stream(account, owner);
            // A server that hands a replica over does not need it to be current.
            let is_leaving = |cluster: &Cluster| {
                cluster
                    .metadata()
                    .find(account.name(), owner.name())
                    .is_none_or(|it| !it.assignment.wants(cluster.node().id()))
            };
            if let Some(fault) = fault.filter(|_| !cluster.is_some_and(is_leaving)) {
                self.faults.push(stream_fault(account.name(), owner.name(), &fault));
            }
        }
        // In a cluster, the metadata says which streams must exist.
        if cluster.is_some() {
            return;
        }
        for name in account.missing_streams().iter().filter(|name| is_wanted(name, &asked.stream)) {
            self.warnings.push(stream_fault(account.name(), name, IS_MISSING));
        }
        for name in account.offline_streams().keys().filter(|name| is_wanted(name, &asked.stream)) {
            self.has_stream = true;
            self.faults.push(stream_fault(account.name(), name, "could not be recovered"));
        }
    }

    /// Returns the fault of a stream or replica.
    fn stream(&mut self, account: &JsAccount, owner: &StreamOwner) -> Option<String> {
        enum Found {
            /// With the number of its damaged messages, and why it is not current.
            Replica(u64, Option<String>),
            /// With the reason why it cannot write.
            Standalone(Option<String>),
        }
        let Self { asked, batch, warnings, has_consumer, .. } = self;
        if asked.consumer.is_empty() && is_occupied(owner, batch) {
            return (owner.availability() == Availability::Behind).then(|| HealthFinding::NOT_CURRENT.to_owned());
        }
        let mut warn_of = |lost: &store::Lost| {
            if lost.bytes > 0 || !lost.seqs.is_empty() {
                warnings.push(stream_fault(account.name(), owner.name(), &jetstream_node::describe_loss(lost)));
            }
            warnings.extend(lost.faults().iter().map(|what| stream_fault(account.name(), owner.name(), what)));
        };
        let mut missing = account.missing_consumers(owner.name());
        // Both under one claim: the stream may change its role between two.
        let found = owner.command(batch, |runner, shell| {
            let Some(status) = runner.replica_status(shell) else {
                return runner.read(shell, |stream| {
                    missing.retain(|name| stream.consumer(name).is_none());
                    *has_consumer |= stream.consumer(&asked.consumer).is_some();
                    warn_of(stream.store().lost());
                    Found::Standalone(stream.store().failure().or_else(|| stream.store().obstacle()))
                });
            };
            if let Some(applied) = runner.applied() {
                *has_consumer |= applied.consumers().any(|(_, consumer)| consumer.name == asked.consumer);
                warn_of(applied.store().lost());
            }
            Some(Found::Replica(status.sync.damaged_msgs, condition(&status)))
        });
        match found.flatten() {
            Some(Found::Replica(damaged, condition)) => {
                if damaged > 0 {
                    let what = format!("has {damaged} damaged messages, which it fetches from other replicas");
                    warnings.push(stream_fault(account.name(), owner.name(), &what));
                }
                condition.map(|condition| format!("{}: {condition}", HealthFinding::NOT_CURRENT))
            }
            Some(Found::Standalone(failure)) => {
                warnings.extend(missing.iter().map(|name| consumer_loss(account.name(), owner.name(), name)));
                failure.map(|reason| format!("write error: {reason}"))
            }
            None => Some("could not be recovered".to_owned()),
        }
    }

    /// Finds the streams that are assigned to this server and do not run.
    fn assigned(&mut self, cluster: &Cluster) {
        let asked = self.asked;
        let metadata = cluster.metadata();
        for record in metadata
            .streams()
            .filter(|it| is_wanted(&it.account, &asked.account) && is_wanted(it.name(), &asked.stream))
        {
            let is_expected = record.assignment.wants(cluster.node().id()) && record.phase != Phase::Restoring;
            if is_expected && cluster.owner(record.id).is_none() {
                let reason = cluster.local_fault(record.id).unwrap_or_else(|| "starting".to_owned());
                let findings = if cluster.lacks_account(record) { &mut self.warnings } else { &mut self.faults };
                findings.push(stream_fault(
                    &record.account,
                    record.name(),
                    &format!("{}: {reason}", HealthFinding::NOT_CURRENT),
                ));
            }
        }
    }
}

fn consumer_loss(account: &str, stream: &str, consumer: &str) -> HealthFinding {
    let text = format!("JetStream consumer '{account} > {stream} > {consumer}' {CONSUMER_IS_MISSING}");
    let account = account.to_owned();
    let stream = stream.to_owned();
    let consumer = consumer.to_owned();
    HealthFinding { account, stream, consumer, ..HealthFinding::new(HealthFindingKind::Consumer, text) }
}

fn stream_fault(account: &str, stream: &str, what: &str) -> HealthFinding {
    let text = format!("JetStream stream '{account} > {stream}' {what}");
    let mut finding = HealthFinding::new(HealthFindingKind::Stream, text);
    account.clone_into(&mut finding.account);
    stream.clone_into(&mut finding.stream);
    finding
}
