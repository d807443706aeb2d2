//! Replaces files of a consumer in rounds, whose syncs run side by side.
//!
//! | Round | An update syncs | A reset syncs |
//! |---|---|---|
//! | 1 | the next `o.dat` and the next copy of the metadata; the name of the present `o.dat` | the next `o.dat` |
//! | 2 | their names | its name |
//! | 3 | the names of `meta.inf` and `meta.sum`; the new log and its name | the new log and its name |
//!
//! The old log stays until the second round has ended. From then on `o.dat` has the state, so a power cut may tear the new log.
//! That does not hold for a state with switches.

use std::path::{Path, PathBuf};

use disk::{OpenMode, Result};
use store_scan::consumer::recovery::STATE;

use super::location::ConsumerLocation;
use crate::sync_request::{Unsynced, sync_side_by_side};

/// The first round of an update, after which both files get their names. `o.dat` stays as it was if that fails.
///
/// After a power cut, the new copy may decide about the metadata while the log names the old one. Only `o.dat` then ties the log
/// to this consumer. So there must be one that the log fits, and its name is made durable first.
pub(super) fn replace_state_and_copy(
    location: &ConsumerLocation,
    state: &[u8],
    copy: &[u8],
    is_name_unsynced: bool,
) -> Result<()> {
    let disk = &*location.disk;
    let files = [(location.meta_pair().copy, copy), (location.dir.join(STATE), state)];
    let asides = files.each_ref().map(|(path, _)| aside(path));
    let first_round = || {
        for (path, (_, bytes)) in asides.iter().zip(&files) {
            disk.open(path, OpenMode::CreateOrEmpty)?.write_all_at(bytes, 0)?;
        }
        let name = is_name_unsynced.then_some(Unsynced::Dir(&location.dir));
        sync_side_by_side(disk, name.into_iter().chain(asides.iter().map(|path| Unsynced::Created(path))))
    };
    if let Err(error) = first_round() {
        // On a full disk they would take what others need.
        for path in &asides {
            let _ = disk.remove_file(path);
        }
        return Err(error);
    }
    for (path, _) in &files {
        disk.rename(&aside(path), path)?;
    }
    Ok(())
}

/// The second round of an update.
pub(super) fn sync_both_dirs(location: &ConsumerLocation) -> Result<()> {
    sync_side_by_side(&*location.disk, [Unsynced::Dir(&location.dir), Unsynced::Dir(&location.own_dir)])
}

/// The third round, which also syncs `meta_dir`. Returns false if the disk is too full for the log.
pub(super) fn replace_spare_log(location: &ConsumerLocation, log: &[u8], meta_dir: Option<&Path>) -> Result<bool> {
    let path = location.log_path();
    let is_written = match location.disk.put(&path, log, false) {
        Ok(()) => true,
        Err(error) if error.is_disk_full() => false,
        Err(error) => return Err(error),
    };
    let mut steps = Vec::from_iter(meta_dir.map(Unsynced::Dir));
    if is_written {
        steps.extend([Unsynced::Created(&path), Unsynced::Dir(&location.own_dir)]);
    }
    match sync_side_by_side(&*location.disk, steps) {
        Ok(()) => Ok(is_written),
        // This is the error of the first step that has failed, so `meta_dir` is synced.
        Err(error) if error.is_disk_full() && (error.path == path || error.path == location.own_dir) => Ok(false),
        Err(error) => Err(error),
    }
}

pub(super) fn remove_if_there(disk: &dyn disk::Disk, path: &Path) -> crate::Result<()> {
    match disk.remove_file(path) {
        Err(error) if !error.is_not_found() => Err(error.into()),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// The name that [`Disk::put`](disk::Disk::put) uses. Maintenance may be writing a state to the other staging name.
fn aside(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".tmp");
    name.into()
}
