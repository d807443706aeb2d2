//! The note that a stream with interest retention has yet to remove the messages of a deleted consumer.
//!
//! A start cannot simply look for unneeded messages. It would read the whole stream each time, and delete the messages of a
//! consumer whose files are missing.

use std::path::PathBuf;

use disk::{Disk, OpenMode};
use store_scan::paths::RELEASING;

use super::{Backing, BlockStore};

impl<B: Backing> BlockStore<B> {
    /// Returns whether that has worked.
    pub(crate) fn set_release_note(&mut self, is_set: bool) -> bool {
        if B::IS_VOLATILE {
            self.maintenance.is_releasing = is_set;
            return true;
        }
        let Some(note) = ReleaseNote::of(&self.backing) else { return false };
        if is_set { note.create() } else { note.remove() }
    }

    pub(crate) fn has_release_note(&self) -> bool {
        self.maintenance.is_releasing || ReleaseNote::of(&self.backing).is_some_and(|note| note.exists())
    }
}

/// The note on disk, an empty file. Its changes return whether they have worked.
struct ReleaseNote<'a> {
    disk: &'a dyn Disk,
    dir: PathBuf,
}

impl<'a> ReleaseNote<'a> {
    fn of(backing: &'a impl Backing) -> Option<Self> {
        let location = backing.location()?;
        Some(Self { disk: &*location.disk, dir: location.own_place()? })
    }

    fn create(&self) -> bool {
        let create = || {
            if !self.disk.exists(&self.dir)? {
                self.disk.create_dir_all(&self.dir)?;
                disk::sync_path(self.disk, &self.dir)?;
            }
            self.disk.open(&self.dir.join(RELEASING), OpenMode::WriteOrCreate)?;
            self.disk.sync_dir(&self.dir)
        };
        create().is_ok()
    }

    fn remove(&self) -> bool {
        self.disk.remove_file(&self.dir.join(RELEASING)).is_ok()
    }

    fn exists(&self) -> bool {
        // An error must delete nothing. The note stays for the next start.
        self.disk.exists(&self.dir.join(RELEASING)).unwrap_or(false)
    }
}
