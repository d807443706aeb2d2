//! [`Target`]: the directory of one stream's backup, in which only the files of that backup are ever replaced.
//!
//! The directory itself stays, because it may be a link, a mount point, or have other files. A new backup is written to a
//! hidden directory inside it.

use std::fs::{self, File, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_store::backup::{
    HEAD_FILE, MANIFEST_FILE, STAGING, data_file, entries_of, has_backup, installation, read_json,
};
use serde_json::Value;
use tempfile::TempDir;

pub(super) struct Target {
    path: PathBuf,
    /// Holds the lock against another backup into the same directory.
    directory: File,
    is_new: bool,
}

impl Target {
    /// Returns the directory that `--resume` means for a single stream: its own one, if `path` has those of several streams.
    pub(super) fn within(path: &Path, stream: &str) -> PathBuf {
        let has_streams = entries_of(path).is_ok_and(|entries| entries.iter().any(|entry| has_backup(entry)));
        if has_streams && !data_file(path).exists() { path.join(stream) } else { path.to_owned() }
    }

    /// Creates and locks the directory. Unless the command `may_replace` the stream's backup, it must be empty.
    pub(super) fn open(path: &Path, stream: &str, may_replace: bool) -> Result<Self, CommandError> {
        let failed = |error| CommandError::unwritable(path, &error);
        let refused = |why: &str| CommandError::message(CommandErrorKind::Refused, format!("{} {why}", path.display()));
        let is_new = !path.exists();
        fs::create_dir_all(path).map_err(failed)?;
        let directory = File::open(path).map_err(failed)?;
        // Some network file systems cannot lock a directory.
        if matches!(directory.try_lock(), Err(TryLockError::WouldBlock)) {
            return Err(refused("is being written by another backup"));
        }
        if !may_replace && fs::read_dir(path).map_err(failed)?.flatten().any(|entry| entry.file_name() != STAGING) {
            return Err(refused("is not empty").hint("update existing backups with --resume"));
        }
        if path.join(installation::FILE).exists() {
            return Err(refused("is the backup of a whole installation").hint("update it with --contexts"));
        }
        let head: Value = read_json(&path.join(HEAD_FILE)).ok().flatten().unwrap_or_default();
        match head["config"]["name"].as_str() {
            Some(other) if other != stream => {
                Err(refused(&format!("has the backup of the stream {other:?}")).hint("name another directory"))
            }
            None if path.join(HEAD_FILE).exists() && !data_file(path).exists() => {
                Err(refused(&format!("has a {HEAD_FILE} that describes no stream")).hint("name another directory"))
            }
            Some(_) | None => Ok(Self { path: path.to_owned(), directory, is_new }),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns an empty directory for the new backup, and the path of its data file.
    pub(super) fn stage(&self) -> io::Result<(TempDir, PathBuf)> {
        // The name is always the same, so that the next backup removes what a killed one has left.
        unless_missing(fs::remove_dir_all(self.path.join(STAGING)))?;
        let private = Permissions::from_mode(0o700);
        let staged =
            tempfile::Builder::new().prefix(STAGING).rand_bytes(0).permissions(private).tempdir_in(&self.path)?;
        let data = staged.path().join(data_file(&self.path).file_name().unwrap_or_default());
        Ok((staged, data))
    }

    /// Moves the synced files of a checked backup into place. They keep the modes of those that they replace.
    ///
    /// The old manifest goes first, and the new one comes last. So after a crash, the directory has the old or the new
    /// messages, and no manifest that rejects them.
    pub(super) fn replace(&self, staged: &TempDir) -> io::Result<()> {
        let files = [data_file(staged.path()), staged.path().join(HEAD_FILE), staged.path().join(MANIFEST_FILE)];
        let place = |file: &Path| self.path.join(file.file_name().unwrap_or_default());
        for file in &files {
            unless_missing(place(file).metadata().and_then(|old| fs::set_permissions(file, old.permissions())))?;
        }
        unless_missing(fs::remove_file(self.path.join(MANIFEST_FILE)))?;
        for file in &files {
            self.directory.sync_all()?;
            fs::rename(file, place(file))?;
        }
        disk::sync_path(&disk::RealDisk, &self.path).map_err(|error| error.source)
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        if self.is_new {
            // This fails unless the backup has failed, and has left the directory empty.
            fs::remove_dir(&self.path).ok();
        }
    }
}

fn unless_missing(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
