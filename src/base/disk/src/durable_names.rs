//! Makes the names of many directories durable. A file survives a power failure only if every name on its path does.

use std::io::ErrorKind;
use std::path::Path;

use crate::access::Disk;
use crate::error::Result;
use crate::sync_pool::side_by_side;

/// Syncs a directory and all above it.
///
/// One above it that the process may not open, or whose file system cannot be written, is skipped. The process has created no name
/// in it.
///
/// # Errors
/// The directory is missing, or the device fails.
pub fn sync_path(disk: &dyn Disk, dir: &Path) -> Result<()> {
    const FOREIGN: [ErrorKind; 4] =
        [ErrorKind::PermissionDenied, ErrorKind::ReadOnlyFilesystem, ErrorKind::Unsupported, ErrorKind::NotFound];
    for (height, dir) in dir.ancestors().enumerate() {
        match disk.sync_dir(if dir.as_os_str().is_empty() { Path::new(".") } else { dir }) {
            Err(error) if height > 0 && FOREIGN.contains(&error.source.kind()) => {}
            synced => synced?,
        }
    }
    Ok(())
}

/// Syncs a directory and all below it, side by side. One that is missing has nothing to lose. Links to directories are followed in
/// the first `link_depth` levels.
///
/// # Errors
/// The first directory that cannot be listed or synced. All others are synced.
pub fn sync_tree(disk: &dyn Disk, top: &Path, link_depth: usize) -> Result<()> {
    let mut first_error = None;
    let mut note = |done: Result<()>| {
        first_error = first_error.take().or(done.err().filter(|error| !error.is_not_found()));
    };
    // A listing may change the time of access, and a sync in between would have to write that.
    let mut dirs = Vec::new();
    let mut unlisted = vec![(top.to_owned(), 0)];
    while let Some((dir, depth)) = unlisted.pop() {
        let inner = if depth < link_depth {
            disk.list_dirs(&dir)
        } else {
            disk.list(&dir).map(|all| all.into_iter().filter(|it| it.is_dir).map(|it| it.name).collect())
        };
        match inner {
            Ok(names) => {
                unlisted.extend(names.iter().map(|name| (dir.join(name), depth + 1)));
                dirs.push(dir);
            }
            Err(error) => note(Err(error)),
        }
    }
    side_by_side(disk.syncs_at_once(), &dirs, |dir| disk.sync_dir(dir)).for_each(note);
    first_error.map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CrashOutcome, Fault, FaultKind, Operation, SimDisk};

    fn survives(disk: &SimDisk, path: &str) -> bool {
        disk.after_crash(CrashOutcome::Lost).exists(Path::new(path)).expect("a new machine")
    }

    #[test]
    fn a_synced_directory_is_lost_unless_its_path_is_synced() {
        let disk = SimDisk::new(1);
        disk.create_dir_all(Path::new("/a/b")).expect("a new disk");
        disk.replace(Path::new("/a/b/file"), b"x").expect("a new disk");
        disk.sync_dir(Path::new("/")).expect("a new disk");
        assert!(survives(&disk, "/a") && !survives(&disk, "/a/b/file"));
        // The end of a process makes nothing durable.
        let disk = disk.after_crash(CrashOutcome::Killed);
        assert!(disk.exists(Path::new("/a/b/file")).expect("it runs") && !survives(&disk, "/a/b/file"));
        sync_path(&disk, Path::new("/a/b")).expect("no fault is set");
        assert!(survives(&disk, "/a/b/file"));
    }

    #[test]
    fn a_moved_directory_takes_its_unsynced_names_along() {
        let disk = SimDisk::new(1);
        disk.create_dir_all(Path::new("/a/b/c")).expect("a new disk");
        disk.rename(Path::new("/a"), Path::new("/z")).expect("a new disk");
        disk.sync_dir(Path::new("/")).expect("a new disk");
        assert!(survives(&disk, "/z") && !survives(&disk, "/z/b"));
        sync_tree(&disk, Path::new("/z"), 0).expect("no fault is set");
        assert!(survives(&disk, "/z/b/c"));
    }

    #[test]
    fn a_directory_that_fails_is_reported_and_the_others_are_synced() {
        let disk = SimDisk::new(1);
        for dir in ["/a/x", "/bad/x", "/c/x"] {
            disk.create_dir_all(Path::new(dir)).expect("a new disk");
        }
        let (operation, kind) = (Operation::SyncDir, FaultKind::Device);
        disk.add_fault(Fault { operation, path_part: "bad".into(), skip: 0, times: 2, kind });
        assert!(sync_tree(&disk, Path::new("/"), 1).is_err());
        assert_eq!(["/a/x", "/bad/x", "/c/x"].map(|dir| survives(&disk, dir)), [true, false, true]);
        sync_tree(&disk, Path::new("/missing"), 1).expect("it has nothing to lose");
    }
}
