//! What undoing `store adopt` costs after a server has used the store.
//!
//! Other changes replace files, and undoing them is refused if one of those has changed. This one moves whole directories and
//! removes snapshots. Putting them back touches no stream, but the next server then cuts replicas back to their old snapshots, or
//! deletes the streams that its old metadata does not list.

use std::path::Path;

use clock::Timestamp;
use store::{CLUSTER_DIRECTORIES, Label};

use super::journal::Step;
use crate::layout::{StoreRoot, StreamEntry};
use crate::raft::META_GROUP;
use crate::replica::snapshot_path;
use crate::{InspectError, Result};

/// Whether undoing these steps gives the store back to a cluster of nats-servers.
pub(super) fn restores_nats_server(steps: &[Step]) -> bool {
    let group = Path::new("_js_").join(META_GROUP);
    let has_group = |dir: &Path| dir.ends_with(&group) || dir.ends_with("_js_");
    steps.iter().any(|step| matches!(step, Step::Move { from, .. } if has_group(Path::new(from))))
}

/// Refuses to undo a complete take-over once the cluster has run one of its streams. The server removes the label then.
/// The same goes for the opposite direction.
pub(super) fn refuse_if_taken_over(root: &StoreRoot, steps: &[Step]) -> Result<()> {
    if !restores_nats_server(steps) {
        return super::give_back::refuse_if_started(root, steps);
    }
    let label = Label::Adopt.path(&root.paths(), "", "");
    for step in steps {
        if let Step::Replace { file, new: Some(_), .. } = step
            && Path::new(file).file_name() == label.file_name()
            && !root.disk.exists(&root.absolute(file)?)?
        {
            return Err(InspectError::refused(
                "a cluster of nats-rs has used the store since; nats-server's old metadata no longer fits the streams, and it would delete all newer streams and consumers: go back with 'store prepare-for-go --cluster'",
            ));
        }
    }
    Ok(())
}

/// Names the streams that were written after `finished`, and whose fate the steps decide.
pub(super) fn loss(root: &StoreRoot, steps: &[Step], finished: Timestamp) -> Result<Option<String>> {
    let is_cluster =
        |step: &Step| matches!(step, Step::Move { from, .. } if CLUSTER_DIRECTORIES.contains(&from.as_str()));
    let concerns_all = restores_nats_server(steps) || steps.iter().any(is_cluster);
    let mut names = Vec::new();
    for entry in root.accounts()?.iter().flat_map(|account| &account.streams) {
        let dir = root.name_of(&root.stream_dir(&entry.account, &entry.name));
        let snapshot = root.name_of(&snapshot_path(root, entry));
        let concerns = |step: &Step| match step {
            Step::Move { to, .. } => *to == dir,
            Step::Replace { file, .. } => *file == snapshot,
        };
        if (concerns_all || steps.iter().any(concerns)) && is_written_after(root, entry, finished)? {
            names.push(format!("{} of {}", entry.name, entry.account));
        }
    }
    let text = |names: String| format!("what a server has stored since, including new streams and consumers: {names}");
    Ok((!names.is_empty()).then(|| text(names.join(", "))))
}

fn is_written_after(root: &StoreRoot, entry: &StreamEntry, time: Timestamp) -> Result<bool> {
    let mut files = root.files_below(&root.stream_dir(&entry.account, &entry.name))?;
    files.extend(root.files_below(&snapshot_path(root, entry).with_file_name("consumers"))?);
    for (path, _) in files {
        if root.disk.metadata(&path)?.modified > time {
            return Ok(true);
        }
    }
    Ok(false)
}
