//! Names the files of an encrypted store that are from before its key, and that nothing encrypts. All functions wait for the disk.
//!
//! A stream is encrypted when it is opened. Leftovers are never opened for that, because opening repairs them, and they may be
//! the only evidence of a fault. For the same reason, only an operator deletes them.

use std::collections::BTreeSet;

use jetstream_api::leftovers::LeftoverKind;
use jetstream_meta::{MemberState, StreamRecord};

use super::files::LeftoverFiles;
use super::orphans::{Orphans, Outcome};
use super::quarantine::Quarantine;
use crate::cluster::Cluster;
use crate::context::JetStreamContext;

/// Whether the server knows which of its streams run, and has encrypted what it can of its Raft log.
pub(super) fn is_settled(context: &JetStreamContext, cluster: Option<&Cluster>) -> bool {
    let Some(cluster) = cluster else { return context.is_recovered() };
    let has_metadata = cluster.meta_status().is_some_and(|status| status.member_state == MemberState::Current);
    has_metadata && !cluster.is_adopting_streams() && !cluster.node().is_encrypting_log()
}

/// Logs a warning for each directory that stays readable without the key.
pub(super) fn warn(orphans: Orphans<'_>) {
    match find(orphans) {
        Ok(directories) => {
            for dir in directories {
                tracing::warn!(
                    "JetStream has unencrypted data from before its key in {dir}; see 'nats-rs server orphans ls'"
                );
            }
        }
        Err(error) => tracing::error!("Cannot search the store for unencrypted data: {error}"),
    }
}

fn find(orphans: Orphans<'_>) -> Outcome<BTreeSet<String>> {
    let store = &orphans.context.directory;
    let mut streams: Vec<_> = orphans.find()?.into_values().collect();
    for (account, name) in store.stream_names()? {
        // A single server has opened all streams that it can. In a cluster, some may still be starting.
        let is_starting =
            |cluster: &Cluster| runs_here(cluster, cluster.metadata().find(&account, &name).map(|it| &**it));
        if !orphans.cluster.is_some_and(is_starting) {
            streams.push(LeftoverFiles { directory: store.clone(), account, name, kind: LeftoverKind::Orphan });
        }
    }
    let mut found = BTreeSet::new();
    for files in streams {
        if files.is_plain()? {
            found.insert(files.dir(store));
        }
    }
    for (dir, quarantine) in Quarantine::find(store)? {
        if quarantine.has_plain_text()? {
            found.insert(dir);
        }
    }
    if let Some(cluster) = orphans.cluster {
        let metadata = cluster.metadata();
        let plain_logs = cluster.node().streams_with_plain_entries();
        if plain_logs.into_iter().any(|stream| !runs_here(cluster, metadata.stream(stream).map(|it| &**it))) {
            found.insert("the Raft logs of streams that do not run".to_owned());
        }
    }
    Ok(found)
}

fn runs_here(cluster: &Cluster, record: Option<&StreamRecord>) -> bool {
    record.is_some_and(|record| record.assignment.wants(cluster.node().id()) && !cluster.lacks_account(record))
}
