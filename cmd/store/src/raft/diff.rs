//! `nats-rs raft diff`: where the histories of several servers part.
//!
//! Two logs of one group are compared entry by entry. A log that only ends earlier is *behind*. Entries that differ are normal
//! after a change of the leader, as long as one of them is not committed: the next leader replaces it. Otherwise the replicas have
//! *forked*, which Raft never repairs.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::ControlFlow;
use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use jetstream_replica::Digest;
use raft_group::{Payload, RaftLog};
use serde::Serialize;
use store_inspect::InspectError;
use store_inspect::raft::GroupReader;

use super::state::condition;
use super::{Groups, no_group};
use crate::cluster::OpenGroup;
use crate::store::{KeyArgs, StoreArgs, inspect_error};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The store_dir of each server
    #[arg(required = true, num_args = 2.., value_name = "DIR")]
    dirs: Vec<PathBuf>,
    /// Only this group or stream
    #[arg(long, value_name = "NAME", visible_alias = "stream")]
    group: Vec<String>,
    /// Only streams of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    #[command(flatten)]
    keys: KeyArgs,
}

/// What one store has of a group.
#[derive(Debug, Default, Serialize)]
struct History {
    store: String,
    first_index: u64,
    last_index: u64,
    last_term: u64,
    commit: u64,
    damaged: bool,
    /// Differs between groups that have replaced each other.
    #[serde(skip)]
    number: u64,
    /// The cluster, for the meta group.
    #[serde(skip)]
    cluster: Option<u64>,
    /// Term and hash by index. Of the entry before the first, only the term is known.
    #[serde(skip)]
    entries: BTreeMap<u64, (u64, Option<u64>)>,
    /// The state after the last entry.
    #[serde(skip)]
    digest: Option<Digest>,
}

/// How the logs of a group relate, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Relation {
    Equal,
    /// Only one of the stores has the group.
    Single,
    Behind,
    /// The logs have no entry in common, so they cannot be compared.
    NoOverlap,
    Uncommitted,
    Damaged,
    OtherGroup,
    Forked,
}

#[derive(Debug, Serialize)]
struct Row {
    group: String,
    replicates: String,
    relation: Relation,
    /// The first entry that the logs do not share.
    #[serde(skip_serializing_if = "Option::is_none")]
    index: Option<u64>,
    #[serde(skip_serializing_if = "String::is_empty")]
    detail: String,
    logs: Vec<History>,
}

/// Compares the stores; histories that part end with the status of findings.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    // By what is replicated, because a stream gets a new group when its quorum is recovered.
    let mut found: BTreeMap<(String, String), (String, Vec<History>)> = BTreeMap::new();
    let mut unknown = args.group.clone();
    let mut damaged = 0;
    for dir in &args.dirs {
        let place = StoreArgs::new(dir.clone(), args.account.clone(), args.keys.clone()).open(invocation)?;
        let groups = Groups::select(&place, &args.group)?;
        let store = dir.display().to_string();
        if groups.cluster.is_none() && place.root.groups().map_err(inspect_error)?.is_empty() {
            let message = format!("{store} has no Raft groups: its server is not clustered");
            return Err(CommandError::message(CommandErrorKind::NotFound, message));
        }
        unknown.retain(|name| !groups.has(name));
        for finding in groups.shared_damage() {
            damaged += 1;
            invocation.remark(&format!("warning: {store}: {}: {}", finding.file, finding.message));
        }
        let mut add = |name: &str, replicates: String, history: History| {
            let group = if replicates.is_empty() { name.to_owned() } else { String::new() };
            let (_, logs) = found.entry((replicates, group)).or_insert_with(|| (name.to_owned(), Vec::new()));
            logs.push(History { store: store.clone(), ..history });
        };
        for group in &groups.readers {
            add(
                group.name(),
                group.replicates().map(super::ls::asset_text).unwrap_or_default(),
                History::of_reader(group)?,
            );
        }
        for open in groups.open_own() {
            let group = open.group;
            add(&group.name, group.replicates(), History::of_own(open));
        }
    }
    unknown.first().map_or(Ok(()), |name| Err(no_group(name)))?;
    let rows: Vec<Row> =
        found.into_iter().map(|((replicates, _), (group, logs))| Row::of(group, replicates, logs)).collect();
    invocation.output.show_list(&rows, view)?;
    let message = match rows.iter().filter(|row| row.relation >= Relation::Uncommitted).count() as u64 {
        0 if damaged == 0 => return Ok(()),
        0 => "a store is damaged, so the comparison is incomplete".to_owned(),
        count => format!("{} with logs that part or are damaged", quantity::counted(count, "group")),
    };
    Err(CommandError::message(CommandErrorKind::Findings, message)
        .hint("'nats-rs raft dump DIR GROUP --from INDEX' shows the entries, 'nats-rs store diff' the messages"))
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl History {
    fn of_reader(group: &GroupReader) -> Result<Self, CommandError> {
        let mut history = Self { number: hash(group.name()), ..Self::default() };
        if let Some(file) = group.snapshots().map_err(inspect_error)?.last() {
            history.entries.insert(file.index, (file.term, None));
            history.last_index = file.index;
            history.last_term = file.term;
            history.commit = file.index;
        }
        let walked: Result<(), InspectError> = group.entries((0, u64::MAX), |index, entry| {
            history.damaged |= entry.is_err();
            if let Ok(entry) = entry {
                let content: Vec<_> = entry.entries.iter().map(|it| (it.kind.name(), &it.data)).collect();
                history.entries.insert(index, (entry.term, Some(hash(content))));
                history.first_index = if history.first_index == 0 { index } else { history.first_index };
                history.last_index = index;
                history.last_term = entry.term;
                history.commit = history.commit.max(entry.commit);
            }
            Ok(ControlFlow::Continue(()))
        });
        walked.map_err(inspect_error)?;
        Ok(history)
    }

    fn of_own(open: OpenGroup<'_>) -> Self {
        let mut history =
            Self { damaged: condition(&open) == "damaged" || open.cluster.log.loss().is_some(), ..Self::default() };
        let metadata = open.cluster.metadata.as_ref().filter(|_| open.group.is_meta());
        history.cluster = metadata.and_then(|metadata| metadata.cluster_id()).map(|id| id.0);
        if let Some(snapshot) = open.snapshot() {
            history.entries.insert(snapshot.point.index, (snapshot.point.term, None));
            history.number = snapshot.group.0;
            history.commit = snapshot.point.index;
        }
        if let Some(log) = open.log().map(|chosen| &chosen.log) {
            if history.number != log.state.identity.group.0 {
                history.number = log.state.identity.group.0;
                history.commit = 0;
                history.entries = BTreeMap::new();
            }
            history.entries.insert(log.state.start.index, (log.state.start.term, None));
            history.entries.extend(log.entries.iter().map(|entry| {
                let content = match &entry.payload {
                    Payload::Data(data) => hash(data),
                    Payload::Membership(members) => hash(members.members.iter().map(|it| it.peer).collect::<Vec<_>>()),
                };
                (entry.point.index, (entry.point.term, Some(content)))
            }));
            history.first_index = log.entries.first().map_or(0, |entry| entry.point.index);
            history.commit = history.commit.max(log.state.commit);
        }
        if let Some((index, (term, _))) = history.entries.last_key_value() {
            history.last_index = *index;
            history.last_term = *term;
        }
        match open.replay() {
            Ok(replayed) => history.digest = replayed.map(|(digest, _)| digest),
            Err(_) => history.damaged = true,
        }
        history
    }

    /// Returns the relation to a log that ends no later, the first entry that they do not share, and a sentence about it.
    fn compare(&self, other: &Self) -> (Relation, Option<u64>, String) {
        let ours = &self.store;
        let theirs = &other.store;
        if let Some(damaged) = [self, other].into_iter().find(|it| it.damaged) {
            return (Relation::Damaged, None, format!("{} is damaged; see 'nats-rs raft verify'", damaged.store));
        }
        if self.cluster.zip(other.cluster).is_some_and(|(a, b)| a != b) {
            let detail = format!("{ours} and {theirs} are of different clusters, or one of them has missed a rescue");
            return (Relation::OtherGroup, None, detail);
        }
        if self.number != other.number && !self.entries.is_empty() && !other.entries.is_empty() {
            let detail = format!("{ours} and {theirs} have different groups: one was recovered or created again");
            return (Relation::OtherGroup, None, detail);
        }
        let mut shared = self.entries.iter().filter_map(|(index, a)| Some((*index, *a, *other.entries.get(index)?)));
        let has_overlap = shared.clone().next().is_some();
        let parting = shared.find(|(_, a, b)| a.0 != b.0 || a.1.zip(b.1).is_some_and(|(a, b)| a != b));
        if let Some((index, (a, _), (b, _))) = parting {
            let is_fork = a == b || index <= self.commit.min(other.commit);
            let end = if is_fork { "the replicas have forked" } else { "a leader will replace the uncommitted one" };
            let detail = format!("entry {index} differs between {ours} (term {a}) and {theirs} (term {b}); {end}");
            return (if is_fork { Relation::Forked } else { Relation::Uncommitted }, Some(index), detail);
        }
        let behind = self.last_index.saturating_sub(other.last_index);
        if behind == 0 && self.digest.zip(other.digest).is_some_and(|(a, b)| a.contradicts(&b)) {
            let detail = format!("{ours} and {theirs} differ in their state; they parted before their logs begin");
            return (Relation::Forked, None, detail);
        }
        let (relation, remark) = match behind {
            0 => return (Relation::Equal, None, String::new()),
            _ if has_overlap || other.entries.is_empty() => (Relation::Behind, ""),
            _ => (Relation::NoOverlap, ", and has no entry in common with it"),
        };
        let detail = format!("{theirs} ends with entry {}, {behind} before {ours}{remark}", other.last_index);
        (relation, Some(other.last_index + 1), detail)
    }
}

impl Row {
    /// Compares each pair of logs, and keeps the worst relation.
    fn of(group: String, replicates: String, logs: Vec<History>) -> Self {
        let pairs = logs.iter().enumerate().flat_map(|(at, a)| logs[at + 1..].iter().map(move |b| (a, b)));
        let compared = pairs.map(|(a, b)| if a.last_index >= b.last_index { a.compare(b) } else { b.compare(a) });
        let worst = compared.min_by_key(|(relation, index, _)| (std::cmp::Reverse(*relation), *index));
        let is_damaged = logs.iter().any(|log| log.damaged);
        let alone = (if is_damaged { Relation::Damaged } else { Relation::Single }, None, String::new());
        let (relation, index, detail) = worst.unwrap_or(alone);
        Self { group, replicates, relation, index, detail, logs }
    }
}

fn view(rows: &[Row]) -> Vec<Block> {
    fn name(row: &Row) -> &str {
        if row.replicates.is_empty() { &row.group } else { &row.replicates }
    }
    let table = Columns::of(rows)
        .text("Group", name)
        .text("Last entries", |row| {
            row.logs.iter().map(|log| log.last_index.to_string()).collect::<Vec<_>>().join(", ")
        })
        .text("Logs", |row| match row.relation {
            Relation::Equal => "equal",
            Relation::Single => "only in one store",
            Relation::Behind => "one is behind",
            Relation::NoOverlap => "not comparable",
            Relation::Uncommitted => "uncommitted ends differ",
            Relation::Damaged => "damaged",
            Relation::OtherGroup => "different groups",
            Relation::Forked => "forked",
        })
        .untitled();
    let mut details = String::new();
    for row in rows.iter().filter(|row| !row.detail.is_empty()) {
        details.push_str(&format!("{}:\n  {}\n", name(row), row.detail.replace("; ", ";\n  ")));
    }
    [table].into_iter().chain((!details.is_empty()).then_some(Block::Text(details))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A log of entries from `first` on, given as term and content.
    fn log(first: u64, entries: &[(u64, u64)], commit: u64) -> History {
        let entries: BTreeMap<_, _> = (first..).zip(entries.iter().map(|(term, hash)| (*term, Some(*hash)))).collect();
        History { last_index: first + entries.len() as u64 - 1, commit, entries, ..History::default() }
    }

    #[test]
    fn only_committed_entries_or_equal_terms_make_a_fork() {
        let against = |other| {
            let same = || log(3, &[(1, 7), (2, 8), (2, 9)], 5);
            let row = Row::of(String::new(), String::new(), vec![same(), other, same()]);
            (row.relation, row.index)
        };
        assert_eq!(against(log(5, &[(2, 9)], 4)), (Relation::Equal, None));
        assert_eq!(against(log(2, &[(1, 6), (1, 7)], 3)), (Relation::Behind, Some(4)));
        assert_eq!(against(log(1, &[(1, 5)], 1)), (Relation::NoOverlap, Some(2)));
        assert_eq!(against(log(3, &[(1, 7), (1, 0), (1, 0), (1, 0)], 3)), (Relation::Uncommitted, Some(4)));
        assert_eq!(against(log(3, &[(1, 7), (1, 0)], 4)), (Relation::Forked, Some(4)));
        assert_eq!(against(log(3, &[(1, 7), (2, 8), (2, 0)], 3)), (Relation::Forked, Some(5)));
        assert_eq!(against(History { number: 9, ..log(5, &[(2, 9)], 4) }), (Relation::OtherGroup, None));
    }
}
