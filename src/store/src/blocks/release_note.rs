//! The note that a stream with interest retention has yet to remove the messages of a deleted consumer.
//!
//! A start cannot simply look for unneeded messages. It would read the whole stream each time, and delete the messages of a
//! consumer whose files are missing.

use std::path::PathBuf;

use disk::{Disk, OpenMode};
use store_scan::paths::RELEASING;

use super::{Backing, BlockStore};

/// Returns whether that has worked.
pub(crate) fn set<B: Backing>(store: &mut BlockStore<B>, is_set: bool) -> bool {
    if B::IS_VOLATILE {
        store.maintenance.is_releasing = is_set;
        return true;
    }
    let Some((disk, dir)) = place(store) else { return false };
    if !is_set {
        return disk.remove_file(&dir.join(RELEASING)).is_ok();
    }
    let create = || {
        if !disk.exists(&dir)? {
            disk.create_dir_all(&dir)?;
            disk::sync_path(disk, &dir)?;
        }
        disk.open(&dir.join(RELEASING), OpenMode::WriteOrCreate)?;
        disk.sync_dir(&dir)
    };
    create().is_ok()
}

pub(crate) fn is_set<B: Backing>(store: &BlockStore<B>) -> bool {
    // An error must delete nothing. The note stays for the next start.
    store.maintenance.is_releasing
        || place(store).is_some_and(|(disk, dir)| disk.exists(&dir.join(RELEASING)).unwrap_or(false))
}

fn place<B: Backing>(store: &BlockStore<B>) -> Option<(&dyn Disk, PathBuf)> {
    let location = store.backing.location()?;
    Some((&*location.disk, location.own_place()?))
}
