//! [`Creation`]: the directories and the metadata of a new stream or consumer, and the steps that put them on disk.

use std::path::{Path, PathBuf};

use disk::{Disk, OpenMode, Result, side_by_side};
use store_format::checksum::Hasher;
use store_format::meta::sum_fits;
use store_scan::meta_files::META_LEN_MAX;
use store_scan::paths::{META, SUM};

use crate::sync_request::staging_path;

/// The files of a new stream or consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Creation {
    /// The directory with `meta.inf`.
    pub(crate) dir: PathBuf,
    /// Other new directories, inside of `dir` or among our own files.
    pub(crate) other_dirs: Vec<PathBuf>,
    /// The name that keys the checksum of `meta.inf`.
    pub(crate) hash_name: String,
    pub(crate) inf: Vec<u8>,
    pub(crate) sum: Vec<u8>,
}

/// A file that is written when the creation is durable. It is not synced and may fail, because a start writes it again.
#[derive(Debug)]
pub(crate) struct LateFile {
    pub(crate) path: PathBuf,
    pub(crate) bytes: Vec<u8>,
}

/// A file or directory that has to be synced.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unsynced {
    File(PathBuf),
    Dir(PathBuf),
}

impl Unsynced {
    /// One that was removed meanwhile has nothing to lose.
    pub(super) fn sync(&self, disk: &dyn Disk) -> Result<()> {
        let synced = match self {
            Self::File(path) => disk.open(path, OpenMode::Write).and_then(|file| file.sync_all()),
            Self::Dir(path) => disk.sync_dir(path),
        };
        synced.or_else(|error| if error.is_not_found() { Ok(()) } else { Err(error) })
    }
}

impl Creation {
    /// Returns all new directories.
    pub(super) fn dirs(&self) -> impl Iterator<Item = &PathBuf> {
        std::iter::once(&self.dir).chain(&self.other_dirs)
    }

    fn files(&self) -> [(PathBuf, &[u8]); 2] {
        [(self.dir.join(META), &self.inf), (self.dir.join(SUM), &self.sum)]
    }

    /// Writes the metadata under its staging names.
    pub(super) fn stage(&self, disk: &dyn Disk) -> Result<()> {
        let write = |(path, bytes): (PathBuf, &[u8])| {
            disk.open(&staging_path(&path), OpenMode::CreateOrEmpty)?.write_all_at(bytes, 0)
        };
        self.files().into_iter().try_for_each(write)
    }

    /// Gives the staged metadata its final names.
    pub(super) fn name(&self, disk: &dyn Disk) -> Result<()> {
        self.files().iter().try_for_each(|(path, _)| disk.rename(&staging_path(path), path))
    }

    /// Returns the files, at `place` of their paths, and the directories that contain the new names.
    pub(super) fn unsynced(&self, place: fn(&Path) -> PathBuf) -> impl Iterator<Item = Unsynced> {
        let files = self.files().map(|(path, _)| Unsynced::File(place(&path)));
        let parents = self.dirs().filter_map(|dir| dir.parent()).filter(|parent| *parent != self.dir);
        files.into_iter().chain(parents.chain([self.dir.as_path()]).map(|dir| Unsynced::Dir(dir.to_owned())))
    }

    /// Writes the metadata durably without a journal. It waits for the device twice: for the content and the new
    /// directories together, then for the final names.
    pub(crate) fn complete(&self, disk: &dyn Disk) -> Result<()> {
        self.stage(disk)?;
        side_by_side(disk.syncs_at_once(), self.unsynced(staging_path), |it| it.sync(disk)).collect::<Result<()>>()?;
        self.name(disk)?;
        disk.sync_dir(&self.dir)
    }

    /// Returns whether the directory has metadata whose checksum fits, of this creation or a later change.
    pub(super) fn has_valid_meta(&self, disk: &dyn Disk) -> bool {
        let [inf, sum] = self.files().map(|(path, _)| disk.read(&path, META_LEN_MAX).ok());
        inf.zip(sum).is_some_and(|(inf, sum)| sum_fits(&Hasher::named(&self.hash_name), &inf, &sum))
    }
}

impl LateFile {
    pub(crate) fn write(&self, disk: &dyn Disk) {
        let _ = disk.open(&self.path, OpenMode::CreateOrEmpty).and_then(|file| file.write_all_at(&self.bytes, 0));
    }
}
