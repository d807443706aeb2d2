//! `--adopt`: converts the store of a clustered nats-server before the start.

use std::path::Path;
use std::sync::Arc;

use clock::Clock;
use disk::RealDisk;
use store_inspect::InspectError;
use store_inspect::change::{Changer, ClusterState, Summary, apply, interrupted_take_over, plan_join_cluster, undo};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::StoreRoot;
use store_inspect::raft::META_GROUP;

use crate::failure::describe;

/// Does what `store adopt --cluster` does, if the directory has the store of a clustered nats-server. Returns the plan as lines for the
/// log.
///
/// # Errors
/// A process uses the store, the keys do not open it, or the disk fails.
pub(crate) fn take_over(store_dir: &Path, keys: &[String]) -> Result<Vec<String>, String> {
    let store_dir = std::path::absolute(store_dir).map_err(|error| describe(&error, None))?;
    // The server reports what is wrong with any other directory.
    let Ok((root, _)) = StoreRoot::find(Arc::new(RealDisk), &store_dir.join("jetstream")) else {
        return Ok(Vec::new());
    };
    if !root.groups().is_ok_and(|groups| groups.iter().any(|(_, group)| group == META_GROUP)) {
        return Ok(Vec::new());
    }
    let mut logged = Vec::new();
    let _held = store_lock::hold_for_change(&root.paths(), true, &mut |line| logged.push(line.to_owned()))
        .map_err(|error| describe(&error, error.hint()))?;
    let changer = Changer { root, keys: KeyRing::new(keys), new_key: None, now: Clock::real().wall() };
    let Summary { losses, steps } = convert(&changer).map_err(|error| {
        let is_damaged = matches!(error, InspectError::Format { .. } | InspectError::Json { .. });
        describe(&error, is_damaged.then_some("'nats-rs store verify' lists all damage"))
    })?;
    let lines = losses.into_iter().map(|loss| format!("loses {loss}")).chain(steps);
    logged.extend(lines.map(|line| format!("The take-over from nats-server {line}")));
    Ok(logged)
}

fn convert(changer: &Changer) -> Result<Summary, InspectError> {
    if let Some(id) = interrupted_take_over(&changer.root)? {
        undo(&changer.root, &id)?;
    }
    let plan = plan_join_cluster(&changer.root, &[], &ClusterState::default(), &changer.keys, changer.now)?;
    apply(changer, &plan)?;
    Ok(plan.summary.unwrap_or_default())
}
