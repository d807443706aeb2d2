//! Checks the Raft log, the snapshots and the cluster metadata of a store.

use std::collections::BTreeMap;

use store::StoreDirectory;
use store_inspect::finding::{Finding, Severity};
use store_inspect::verify::Depth;

use super::{ClusterStore, RAFT_DIR, damage};
use crate::store::Place;

/// What was seen of the groups.
#[derive(Debug, Default)]
pub(crate) struct VerifiedGroups {
    pub findings: Vec<Finding>,
    /// How many groups were read.
    pub count: u64,
    /// The messages of each replica after its log, by account and name.
    pub messages: BTreeMap<(String, String), u64>,
}

/// Verifies the groups with these names, or all in the scope, and the files that they share. [`Depth::Full`] also applies the
/// logs.
pub(crate) fn verify(place: &Place, names: &[String], depth: Depth) -> VerifiedGroups {
    let mut verified = VerifiedGroups::default();
    match ClusterStore::open(&place.root, &place.keys) {
        Ok(Some(cluster)) => {
            verified.findings.clone_from(&cluster.findings);
            let mut groups = cluster.groups();
            groups.retain(|group| group.is_selected(&place.scope, names));
            for open in cluster.open_groups(&groups) {
                verified.count += 1;
                verified.findings.extend(open.findings());
                let Some(stream) = open.group.stream.clone().filter(|_| depth == Depth::Full) else { continue };
                match open.replay() {
                    Ok(replayed) => verified.messages.extend(replayed.map(|(_, messages)| (stream, messages))),
                    Err(finding) => verified.findings.push(*finding),
                }
            }
        }
        Ok(None) => verified.findings.extend(missing_log(place)),
        Err(finding) => verified.findings.push(*finding),
    }
    verified
}

/// Reports a store that has snapshots of replicas, and nothing else of their cluster.
fn missing_log(place: &Place) -> Option<Finding> {
    let root = &place.root;
    let directory = StoreDirectory::of(root.disk.clone(), root.paths(), None);
    let streams = root.streams(&place.scope).ok()?;
    streams.iter().find(|it| root.disk.exists(&directory.snapshot_path(&it.account, &it.name)).unwrap_or(false))?;
    let is_aside = root.paths().is_set_aside();
    let finding = damage(RAFT_DIR, "the store has replicas, and neither a Raft log nor cluster metadata")
        .effect("after a kill, the replicas may lack their latest messages and acknowledgements");
    Some(Finding { severity: if is_aside { Severity::Note } else { Severity::Warning }, ..finding })
}
