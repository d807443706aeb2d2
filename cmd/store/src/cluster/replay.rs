//! [`Replayed`]: a store in which the replicas have applied their Raft logs.
//!
//! A running replica keeps its consumers, and the latest changes of its messages, only in its snapshot and its log. It writes them
//! to the files of nats-server's format when it stops cleanly. So each replica is started and stopped here, in memory.
//!
//! That applies all entries, also those that the server did not know to be committed. So a command can show a message that was
//! never acknowledged. Nor can it recognise a disk that was restored from an image. It needs memory of up to twice the entries
//! after the last snapshot.

use std::collections::BTreeMap;
use std::sync::Arc;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use disk::Disk;
use store_format::consumer::ConsumerState;
use store_inspect::finding::Severity;
use store_inspect::is_replicated;
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::stream::StreamReader;

use super::{ClusterStore, Overlay};
use crate::store::{Place, inspect_error};

/// A store as its server would have it after a start and a clean stop.
#[derive(Debug)]
pub(crate) struct Replayed {
    /// The store.
    pub place: Place,
    /// Whether a replica may lack changes, because it was not stopped cleanly and its log cannot be applied.
    pub is_incomplete: bool,
}

/// Applies the logs of the named streams, or of all in the scope. A replica whose log cannot be applied keeps its files, and a
/// warning says so.
pub(crate) fn replay(stored: &Place, names: &[String], invocation: &Invocation) -> Result<Replayed, CommandError> {
    let root = &stored.root;
    let mut place = stored.clone();
    // For each replica, why its log was not applied.
    let mut problems: BTreeMap<(String, String), Option<String>> = BTreeMap::new();
    let mut general = "no trusted Raft log continues it".to_owned();
    match ClusterStore::open(root, &stored.keys) {
        Ok(None) => {}
        Err(finding) => general = format!("{}: {}", finding.file, finding.message),
        Ok(Some(cluster)) => {
            if let Some(finding) = cluster.findings.iter().find(|finding| finding.severity == Severity::Error) {
                invocation
                    .remark(&format!("warning: {}: {}; see 'nats-rs raft verify'", finding.file, finding.message));
            }
            let view = Arc::new(Overlay::default());
            // For its standalone streams. Opening the store has reported what goes wrong.
            let _ = store::MessageJournal::open(view.clone(), &root.paths());
            let mut groups = cluster.groups();
            groups.retain(|group| group.has_files() && group.is_selected(&stored.scope, names));
            for open in cluster.open_groups(&groups) {
                let (Some((account, name)), disk) = (open.group.stream.clone(), Arc::clone(&open.disk)) else {
                    continue;
                };
                let problem = match open.replay() {
                    Ok(None) => continue,
                    Ok(Some(_)) => {
                        let own = root.own_stream_dir(&account, &name);
                        for dir in [root.stream_dir(&account, &name), own] {
                            view.take_dir(&disk, &dir).map_err(|error| inspect_error(error.into()))?;
                        }
                        None
                    }
                    Err(finding) => Some(finding.message),
                };
                problems.insert((account, name), problem);
            }
            place.root = StoreRoot { disk: view as Arc<dyn Disk>, ..root.clone() };
        }
    }
    let mut is_incomplete = false;
    let scope = Scope { stream: stored.scope.stream.clone().filter(|_| names.is_empty()), ..stored.scope.clone() };
    // The command reports a scope that does not exist.
    for entry in root.streams(&scope).unwrap_or_default() {
        let problem = match problems.remove(&(entry.account.clone(), entry.name.clone())) {
            Some(problem) => problem,
            None if !names.is_empty() && !names.contains(&entry.name) => None,
            // A replica has an index only from a clean stop until its next start.
            None if root
                .disk
                .exists(&root.stream_dir(&entry.account, &entry.name).join("msgs/index.db"))
                .is_ok_and(|it| it) =>
            {
                None
            }
            None => is_replicated(root, &entry, &stored.keys).map_err(inspect_error)?.then(|| general.clone()),
        };
        // The commands themselves report a stream that no given key opens.
        let is_open = || StreamReader::open(root, &entry, &stored.keys).is_ok_and(|reader| reader.state_key().is_ok());
        if let Some(problem) = problem.filter(|_| is_open()) {
            is_incomplete = true;
            invocation.remark(&format!(
                "warning: the replica of {} may lack its latest messages and acknowledgements: {problem}",
                entry.name
            ));
        }
    }
    Ok(Replayed { place, is_incomplete })
}

/// Returns the exact states of the replicated consumers with order by key or dead letters, by account, stream and name.
///
/// A clean stop writes only their `o.dat`, which has no keys and no dead letters. [`replay`] reports what cannot be read.
pub(crate) fn switch_states(stored: &Place, names: &[String]) -> BTreeMap<[String; 3], ConsumerState> {
    let mut states = BTreeMap::new();
    let Ok(Some(cluster)) = ClusterStore::open(&stored.root, &stored.keys) else { return states };
    let mut groups = cluster.groups();
    groups.retain(|group| group.has_files() && group.is_selected(&stored.scope, names));
    for open in cluster.open_groups(&groups) {
        let Some((account, stream)) = open.group.stream.clone() else { continue };
        states.extend(open.switch_states().into_iter().map(|(name, it)| ([account.clone(), stream.clone(), name], it)));
    }
    states
}
