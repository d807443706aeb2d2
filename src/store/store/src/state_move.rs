//! Moves our state from beside `jetstream` into it, which is a copy between file systems.
//!
//! | Step | After a crash in it |
//! |---|---|
//! | 1. copy the state to `nats-rs.partial` in the volume, and sync it | servers use the old place; the next move copies again |
//! | 2. mark the old place with [`MOVING`] | no server starts; the next move copies again |
//! | 3. rename the copy | no server starts; the next move finds it and continues |
//! | 4. empty the old place, the mark last | the same |
//!
//! From step 3 on, the volume is complete, also if the old place is lost with its container.

use std::path::Path;

use disk::{Disk, Result};
use store_scan::store_paths::{LOCK, MOVING, StorePaths, has_state};

const PARTIAL: &str = "nats-rs.partial";

/// Moves our state into the volume, or finishes such a move. Durable on return. The caller holds the lock of `from`.
///
/// `adapt` gets the complete copy before it counts.
///
/// # Errors
/// The disk fails or is full. Before the copy is complete, that leaves the store as it was.
pub fn move_state(disk: &dyn Disk, from: &StorePaths, adapt: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
    let old = from.own_dir();
    let new = from.inside().own_dir();
    let parent = from.inside().own_parent();
    let mark = old.join(MOVING);
    let marks = mark.parent().unwrap_or(&old);
    if !has_state(disk, &new)? {
        let partial = parent.join(PARTIAL);
        disk.remove_tree(&partial)?;
        let copied = copy_state(disk, &old, &partial).and_then(|()| adapt(&partial));
        // On a full disk it would take what the streams need.
        copied.inspect_err(|_| _ = disk.remove_tree(&partial))?;
        disk.create_dir_all(&mark)?;
        disk::sync_path(disk, marks)?;
        disk.remove_tree(&new)?;
        disk.rename(&partial, &new)?;
    }
    disk::sync_path(disk, &parent)?;
    // The directory itself stays, because it may be a mount point.
    remove_entries(disk, &old, &[marks, &old.join(LOCK)])?;
    remove_entries(disk, marks, &[&mark])?;
    disk.remove_tree(marks)?;
    disk.sync_dir(&old)
}

fn copy_state(disk: &dyn Disk, old: &Path, copy: &Path) -> Result<()> {
    disk.copy_tree(old, copy)?;
    disk.remove_tree(&copy.join(MOVING))?;
    disk::sync_tree(disk, copy, 0)
}

fn remove_entries(disk: &dyn Disk, dir: &Path, staying: &[&Path]) -> Result<()> {
    for entry in disk.list(dir)? {
        let path = dir.join(&entry.name);
        if staying.contains(&path.as_path()) {
            continue;
        }
        if entry.is_dir { disk.remove_tree(&path)? } else { disk.remove_file(&path)? }
    }
    disk.sync_dir(dir)
}

#[cfg(test)]
mod tests {
    use disk::{CrashOutcome, SimDisk};
    use level::Level;
    use store_scan::store_paths::LayoutError;

    use super::*;
    use crate::read_level;

    const FILES: [&str; 4] = ["A/streams/S/consumers/C.log", "level", "raft/doubt", "raft/log/1.raftlog"];

    fn filled() -> (SimDisk, StorePaths) {
        let disk = SimDisk::new(1);
        let paths = StorePaths::beside(Path::new("/data"));
        disk.insert(&paths.resolve("jetstream/A/streams/S/meta.inf"), b"{}");
        disk.create_dir_all(&paths.resolve("nats-rs/.levels/2")).unwrap();
        for file in FILES {
            disk.insert(&paths.own_dir().join(file), file.as_bytes());
        }
        disk::sync_tree(&disk, Path::new("/"), 0).unwrap();
        (disk, paths)
    }

    fn assert_whole(disk: &SimDisk, paths: &StorePaths, case: &str) {
        for file in FILES {
            assert_eq!(disk.contents(&paths.own_dir().join(file)).as_deref(), Some(file.as_bytes()), "{case}");
        }
        assert_eq!(read_level(disk, paths, Level::SUPPORTED).ok(), Some(Level(2)), "{case}");
    }

    #[test]
    fn a_crash_leaves_the_whole_state_in_one_place_or_a_move_that_the_next_one_finishes() {
        let (whole, from) = filled();
        let before = whole.changes();
        move_state(&whole, &from, |_| Ok(())).unwrap();
        assert_eq!(StorePaths::find(&whole.after_crash(CrashOutcome::Lost), &from.store_dir).unwrap(), from.inside());
        let mut seen = [0; 3];
        for step in before + 1..=whole.changes() {
            let (disk, _) = filled();
            disk.crash_at(step);
            let _ = move_state(&disk, &from, |_| Ok(()));
            let mixed = (0..8).map(|seed| CrashOutcome::Mixed(step * 8 + seed));
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain(mixed) {
                let case = format!("step {step}, {outcome:?}");
                let disk = disk.after_crash(outcome);
                let found = StorePaths::find(&disk, &from.store_dir);
                match &found {
                    Ok(paths) => {
                        assert_whole(&disk, paths, &case);
                        seen[usize::from(*paths != from)] += 1;
                    }
                    Err(LayoutError::Moving(_)) => {
                        assert!(read_level(&disk, &from, Level::SUPPORTED).is_err(), "earlier releases refuse: {case}");
                        seen[2] += 1;
                    }
                    Err(error) => panic!("{case}: {error}"),
                }
                if found.ok() != Some(from.inside()) {
                    move_state(&disk, &from, |_| Ok(())).unwrap();
                }
                assert_eq!(StorePaths::find(&disk, &from.store_dir).unwrap(), from.inside(), "{case}");
                assert_whole(&disk, &from.inside(), &case);
            }
        }
        assert!(seen.iter().all(|count| *count > 0), "{seen:?}");
    }

    #[test]
    fn a_full_volume_leaves_the_store_as_it_was() {
        let (disk, from) = filled();
        let files = disk.files();
        disk.set_capacity(Some(files.iter().map(|(_, bytes)| bytes.len() as u64).sum::<u64>() + 30));
        assert!(move_state(&disk, &from, |_| Ok(())).unwrap_err().is_disk_full());
        assert_eq!((disk.files(), StorePaths::find(&disk, &from.store_dir).unwrap()), (files, from));
    }
}
