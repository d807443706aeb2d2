//! The journal as the [`Disk`] of a store directory: an operation that depends on a new stream or consumer first completes
//! its creation. So no other code has to know whether the files of a stream are still unsynced.

use std::path::Path;
use std::sync::Arc;

use disk::{DirEntry, Disk, File, Metadata, OpenFiles, OpenMode, Result};
use store_scan::paths::{META, SUM};

use super::CreationJournal;

/// Returns the directory of `meta.inf` or `meta.sum`, and `None` for other paths.
fn dir_of_meta(path: &Path) -> Option<&Path> {
    path.parent().filter(|_| path.file_name().is_some_and(|name| name == META || name == SUM))
}

impl CreationJournal {
    /// Metadata has its final name only after the commit.
    fn before_reading(&self, path: &Path) -> Result<()> {
        dir_of_meta(path).map_or(Ok(()), |dir| self.commit_dir(dir))
    }

    /// After a crash, the journal must not bring back what was removed or replaced.
    fn before_replacing(&self, path: &Path) -> Result<()> {
        self.finish_removals_below(path);
        if self.is_empty() {
            return Ok(());
        }
        let numbers = self.pending.lock().below(dir_of_meta(path).unwrap_or(path));
        self.end(&numbers)
    }
}

impl Disk for CreationJournal {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        self.before_reading(path)?;
        self.disk.open(path, mode)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        self.before_reading(path)?;
        self.disk.metadata(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        self.before_replacing(from)?;
        self.before_replacing(to)?;
        self.disk.rename(from, to)
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        self.disk.link(from, to)
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        self.before_replacing(path)?;
        self.disk.remove_file(path)
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        self.before_replacing(path)?;
        self.disk.remove_dir(path)
    }

    fn remove_tree(&self, path: &Path) -> Result<()> {
        self.before_replacing(path)?;
        self.disk.remove_tree(path)
    }

    /// A name in a new directory survives only if the directory does.
    fn sync_dir(&self, path: &Path) -> Result<()> {
        if !self.is_empty() {
            let numbers = self.pending.lock().above(path);
            self.sync_files(&numbers)?;
        }
        self.disk.sync_dir(path)
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        self.finish_removals_below(path);
        self.disk.create_dir_all(path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        self.disk.list(path)
    }

    fn read_ahead(&self, path: &Path) {
        self.disk.read_ahead(path);
    }

    fn wipe_copies(&self, path: &Path) -> Result<()> {
        self.disk.wipe_copies(path)
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        self.disk.open_files()
    }

    fn workers(&self) -> usize {
        self.disk.workers()
    }

    fn syncs_at_once(&self) -> usize {
        self.disk.syncs_at_once()
    }

    fn free_bytes(&self, path: &Path) -> Option<u64> {
        self.disk.free_bytes(path)
    }
}
