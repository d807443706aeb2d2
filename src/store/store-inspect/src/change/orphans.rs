//! Streams that no server runs: setting them aside, and removing them.

use std::path::PathBuf;

use clock::Timestamp;

use super::adopt::stamp;
use super::plan::{Action, Plan};
use crate::Result;
use crate::layout::{StoreRoot, StreamEntry};

/// Plans to move streams out of the servers' reach, to `nats-rs/set-aside`.
pub fn plan_set_aside(root: &StoreRoot, streams: &[StreamEntry], now: Timestamp) -> Result<Plan> {
    let mut plan = Plan::new("set-aside", root, now);
    for entry in streams {
        let from = root.stream_dir(&entry.account, &entry.name);
        let to = root.own_dir().join("set-aside").join(stamp(now)).join(&entry.account).join(&entry.name);
        let action = Action::MoveDir { from: root.relative(&from), to: root.relative(&to) };
        plan.push(action, format!("sets stream {} of {} aside", entry.name, entry.account), "");
        plan.record_stream(root, &entry.account, &entry.name)?;
        // A snapshot that stayed behind could be taken for that of the next stream of this name.
        let own = root.own_stream_dir(&entry.account, &entry.name);
        if root.disk.exists(&own)? {
            let to = root.own_dir().join("set-aside").join(stamp(now)).join(root.name_of(&own));
            let action = Action::MoveDir { from: root.relative(&own), to: root.relative(&to) };
            plan.push(action, format!("sets the files of nats-rs for {} aside", entry.name), "");
        }
    }
    Ok(plan)
}

/// Plans to remove directories. Each comes with what is lost by that.
pub fn plan_removal(root: &StoreRoot, dirs: &[(PathBuf, String)], now: Timestamp) -> Result<Plan> {
    let mut plan = Plan::new("orphans-rm", root, now);
    for (path, loses) in dirs {
        let dir = root.relative(path);
        plan.push(Action::RemoveDir { dir: dir.clone() }, format!("removes {dir}"), loses);
        plan.record_dir(root, path)?;
    }
    Ok(plan)
}
