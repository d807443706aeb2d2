//! [`Group`] and [`OpenGroup`]: one Raft group of a [`ClusterStore`], and what is wrong with it.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_meta::StoredStream;
use jetstream_replica::{Digest, FoundSnapshot, LocalFault, StoredReplica};
use raft_group::{ChosenLog, DataLossCause, LogState, Membership, Payload, RaftSnapshot, Store, StoredLog};
use store::StoreDirectory;
use store_format::consumer::ConsumerState;
use store_inspect::finding::{Finding, FindingKind, Severity};
use store_inspect::layout::Scope;
use store_inspect::raft::{META_GROUP, SnapshotFile};

use super::{ClusterStore, META_SNAPSHOT, Overlay, damage, newer};

/// Logs are read together until they take this much memory.
const BATCH_BYTES: u64 = 256 << 20;

/// The meta group, or the group of one stream.
#[derive(Clone, Debug)]
pub(crate) struct Group {
    /// Its name, or one made of a number if the metadata has no such group.
    pub name: String,
    /// The account and the name of its stream, if they are known.
    pub stream: Option<(String, String)>,
    /// The stream's configuration and creation time, if the files under its name belong to this group.
    pub(super) files: Option<(Arc<StreamConfig>, Timestamp)>,
    pub(super) logs: Vec<LogState>,
}

/// A group with its snapshot and the entries of its log.
#[derive(Debug)]
pub(crate) struct OpenGroup<'a> {
    pub cluster: &'a ClusterStore,
    pub group: &'a Group,
    /// The files of its stream, as reading and replaying them leaves them.
    pub(super) disk: Arc<Overlay>,
    replica: Option<StoredReplica>,
    /// The log of a group without `replica`.
    log: Option<ChosenLog>,
}

impl Group {
    /// Returns the group of a stream that only its files describe.
    pub(super) fn of_files(name: String, stored: StoredStream, logs: Vec<LogState>) -> Self {
        let files = stored.meta.ok().map(|(config, created)| (Arc::new(config), created));
        Self { name, stream: Some((stored.account, stored.name)), files, logs }
    }

    pub(crate) fn is_meta(&self) -> bool {
        self.name == META_GROUP
    }

    /// Whether it is known which files its log belongs to.
    pub(crate) fn has_files(&self) -> bool {
        self.files.is_some()
    }

    /// Whether this is the name of the group or of its stream.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.name == name || self.stream.as_ref().is_some_and(|(_, stream)| stream == name)
    }

    /// Whether a scope and a list of names select it. An empty list selects all groups of the scope.
    pub(crate) fn is_selected(&self, scope: &Scope, names: &[String]) -> bool {
        let account = self.stream.as_ref().map(|(account, _)| account);
        let is_named = match names {
            [] => scope.stream.as_ref().is_none_or(|name| self.is_named(name)),
            names => names.iter().any(|name| self.is_named(name)),
        };
        is_named
            && (scope.account.is_none() || scope.account.as_ref() == account || (self.is_meta() && !names.is_empty()))
    }

    /// Describes its stream, as `stream ORDERS of APP`.
    pub(crate) fn replicates(&self) -> String {
        self.stream.as_ref().map(|(account, name)| format!("stream {name} of {account}")).unwrap_or_default()
    }
}

impl ClusterStore {
    /// Opens groups one after the other.
    pub(crate) fn open_groups<'a>(&'a self, groups: &'a [Group]) -> impl Iterator<Item = OpenGroup<'a>> {
        self.with_logs(groups).map(|(group, logs)| self.open_group(group, logs))
    }

    /// Finds the replica of a group in a copy of the store, which it may change.
    pub(crate) fn replica_in(&self, store_dir: &Path, group: &Group, logs: Vec<StoredLog>) -> Option<StoredReplica> {
        let ((account, _), (config, created)) = group.stream.as_ref().zip(group.files.as_ref())?;
        let directory = StoreDirectory::new(Arc::clone(&self.root.disk), store_dir, self.keys.clone());
        Some(StoredReplica::find(directory, account, config, *created, &self.trust, logs))
    }

    /// Whether a start would continue with this log.
    pub(crate) fn trusts(&self, chosen: &ChosenLog) -> bool {
        chosen.loss().is_none() && !self.trust.distrusts(&chosen.log.state.identity)
    }

    /// Returns groups with their logs. Those are read together, because each block of the log has entries of many.
    pub(crate) fn with_logs<'a>(&'a self, groups: &'a [Group]) -> impl Iterator<Item = (&'a Group, Vec<StoredLog>)> {
        let states: Vec<LogState> = groups.iter().flat_map(|group| &group.logs).copied().collect();
        let mut rest = 0;
        let mut logs = std::iter::from_fn(move || {
            let batch = self.log.load_many(states.get(rest..).filter(|states| !states.is_empty())?, 1, BATCH_BYTES);
            rest += batch.len();
            Some(batch)
        })
        .flatten();
        groups.iter().map(move |group| (group, logs.by_ref().take(group.logs.len()).collect()))
    }

    fn open_group<'a>(&'a self, group: &'a Group, logs: Vec<StoredLog>) -> OpenGroup<'a> {
        let mut open = OpenGroup { cluster: self, group, disk: Arc::default(), replica: None, log: None };
        if let (Some((account, _)), Some((config, created))) = (&group.stream, &group.files) {
            let directory = self.directory(Arc::clone(&open.disk));
            open.replica = Some(StoredReplica::find(directory, account, config, *created, &self.trust, logs));
        } else {
            open.log = ChosenLog::choose(&self.trust, open.snapshot().map_or(Store::Empty, Store::WithSnapshot), logs);
        }
        open
    }
}

impl OpenGroup<'_> {
    /// Returns the log from which a start continues.
    pub(crate) fn log(&self) -> Option<&ChosenLog> {
        self.replica.as_ref().map_or(&self.log, |replica| &replica.log).as_ref()
    }

    /// Returns the snapshot of its stream.
    pub(crate) fn stream_snapshot(&self) -> Option<&FoundSnapshot> {
        self.replica.as_ref()?.snapshot()
    }

    /// Returns the position of its snapshot.
    pub(crate) fn snapshot(&self) -> Option<RaftSnapshot> {
        let meta = self.cluster.meta_snapshot.as_ref().filter(|_| self.group.is_meta());
        meta.map(|(snapshot, _)| snapshot.clone()).or_else(|| self.stream_snapshot()?.raft_snapshot())
    }

    /// Returns the file of its snapshot, if that can be read.
    pub(crate) fn snapshot_file(&self) -> Option<SnapshotFile> {
        let point = self.snapshot()?.point;
        let name = self.snapshot_path();
        let root = &self.cluster.root;
        let bytes = root.disk.metadata(&root.resolve(&name)).map_or(0, |found| found.len);
        Some(SnapshotFile { term: point.term, index: point.index, name, bytes })
    }

    /// Returns the last membership in its log, or else that of its snapshot.
    pub(crate) fn membership(&self) -> Membership {
        let base = self.log().and_then(|log| log.base.clone());
        let (point, base) = base.or_else(|| self.snapshot().map(|it| (it.point, it.membership))).unwrap_or_default();
        let entries = self.log().into_iter().flat_map(|chosen| &chosen.log.entries);
        let last = entries.rev().take_while(|entry| entry.point.index > point.index).find_map(|entry| {
            if let Payload::Membership(membership) = &entry.payload { Some(membership.clone()) } else { None }
        });
        last.unwrap_or(base)
    }

    /// Names the members by their servers, with the role of those that are not voters.
    pub(crate) fn member_names(&self, membership: &Membership) -> Vec<String> {
        let name = |member: &raft_group::Member| {
            let role = match member.role {
                raft_group::Role::Voter => "",
                raft_group::Role::Learner => " (learner)",
                raft_group::Role::Incoming => " (incoming)",
                raft_group::Role::Outgoing => " (outgoing)",
            };
            self.cluster.server_name(member.server) + role
        };
        membership.members.iter().map(name).collect()
    }

    /// Whether a start would continue with its log.
    pub(crate) fn is_trusted(&self) -> bool {
        self.log().is_some_and(|it| self.cluster.trusts(it))
    }

    /// Returns what is wrong with its snapshot and its log. It applies no entry.
    pub(crate) fn findings(&self) -> Vec<Finding> {
        let fault = self.replica.as_ref().and_then(|replica| replica.fault.as_ref());
        let mut findings = Vec::from_iter(fault.map(|fault| self.of_fault("the snapshot cannot be used", fault)));
        let name = self.name();
        let trust = &self.cluster.trust;
        let note = |message: String| Finding { severity: Severity::Note, ..damage("nats-rs/raft/log", message) };
        let finding = match self.log() {
            None if self.snapshot().is_some() => Some(note(format!("{name} has a snapshot and no log"))),
            None => None,
            // The server has found the cause before, and has already begun to replace the log.
            Some(chosen) if trust.cause().is_none() && trust.distrusts(&chosen.log.state.identity) => {
                Some(note(format!("the log of {name} is untrusted")))
            }
            Some(chosen) if chosen.log.end().index < chosen.log.state.last => Some(damage(
                "nats-rs/raft/log",
                format!("entry {} of {name} cannot be read", chosen.log.end().index + 1),
            )),
            Some(chosen) => {
                // A snapshot that cannot be read has its own finding, and a log without a stream needs none.
                let is_known = fault.is_none() && (self.replica.is_some() || self.snapshot().is_some());
                (is_known && chosen.loss() == Some(DataLossCause::SnapshotDoesNotFit)).then(|| {
                    let first = chosen.log.state.start.index + 1;
                    let message =
                        format!("the log of {name} begins with entry {first}, and no snapshot leads up to it");
                    Finding { kind: FindingKind::RaftGap, ..damage(&self.snapshot_path(), message) }
                })
            }
        };
        findings.extend(finding.map(|it| self.about(it.effect("this replica is rebuilt from the others"))));
        findings
    }

    /// Applies the log of a stream to its files. Returns the digest and the number of messages; `None` if a start would not
    /// apply it.
    ///
    /// # Errors
    /// The files do not fit the snapshot, or an entry cannot be applied.
    pub(crate) fn replay(mut self) -> Result<Option<(Digest, u64)>, Box<Finding>> {
        let is_trusted = self.is_trusted();
        let replayed = self.replica.take().filter(|_| is_trusted).map(StoredReplica::replay).transpose();
        replayed.map_err(|fault| self.of_fault("the log cannot be applied to the files", &fault).into())
    }

    /// Applies the log of a stream, and returns the states of its consumers with order by key or dead letters. Returns none if
    /// [`Self::replay`] would fail or do nothing.
    pub(crate) fn switch_states(mut self) -> Vec<(String, ConsumerState)> {
        let is_trusted = self.is_trusted();
        let Some(Ok((applied, _))) = self.replica.take().filter(|_| is_trusted).map(StoredReplica::apply_log) else {
            return Vec::new();
        };
        let switched = applied.consumers().filter(|(_, consumer)| consumer.state().switches.is_some());
        switched.map(|(_, consumer)| (consumer.name.clone(), consumer.state().clone())).collect()
    }

    fn name(&self) -> String {
        if self.group.stream.is_some() { self.group.replicates() } else { format!("group {}", self.group.name) }
    }

    /// Returns where its snapshot is or would be, relative to the store.
    pub(crate) fn snapshot_path(&self) -> String {
        let Some((account, name)) = &self.group.stream else { return META_SNAPSHOT.to_owned() };
        self.cluster.root.relative(&self.cluster.directory(Arc::clone(&self.disk)).snapshot_path(account, name))
    }

    fn of_fault(&self, what: &str, fault: &LocalFault) -> Finding {
        let is_newer = matches!(fault, LocalFault::Snapshot(_) | LocalFault::Unsupported { .. })
            || matches!(fault, LocalFault::Store(error) if error.is_newer())
            || matches!(fault, LocalFault::Entry { source, .. } if source.is_newer());
        let file = self.snapshot_path();
        let message = format!("{what}: {fault}");
        self.about(if is_newer {
            newer(&file, &message)
        } else {
            damage(&file, message).effect("this replica is rebuilt from its log, or from the others")
        })
    }

    fn about(&self, finding: Finding) -> Finding {
        let (account, stream) = self.group.stream.clone().unwrap_or_else(|| (String::new(), self.group.name.clone()));
        Finding { account, stream, ..finding }
    }
}
