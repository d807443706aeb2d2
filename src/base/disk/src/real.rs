//! [`RealDisk`]: the operating system's files.

use std::fs::{self, OpenOptions, TryLockError};
use std::io::{self, IoSlice};
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use clock::Timestamp;
use rustix::fs::StatVfsMountFlags;

use crate::access::{Advice, DirEntry, Disk, File, Metadata, OpenMode};
use crate::error::{Error, Operation, Result, is_out_of_files};
use crate::open_files::{Counted, OpenFiles};
use crate::waits::{wait_for, wait_for_sync};

/// Files are for their owner alone, as in stores of other servers.
const FILE_MODE: u32 = 0o600;
const DIR_MODE: u32 = 0o700;
/// The kernel takes at most this many slices in one call (`IOV_MAX`).
const SLICES_MAX: usize = 1024;
/// Syncs that a file system makes one of; more gain nothing.
const SYNCS_AT_ONCE: usize = 16;
/// More threads than this gain nothing on one device and hold a file each in memory.
const WORKERS_MAX: usize = 8;

/// The limit is that of the process.
static OPEN_FILES: LazyLock<Arc<OpenFiles>> = LazyLock::new(OpenFiles::of_process);

/// Opens something, and closes files that rest if the system opens no more.
fn with_room<T>(open: impl Fn() -> io::Result<T>) -> io::Result<T> {
    loop {
        match open() {
            Err(error) if is_out_of_files(&error) && OPEN_FILES.make_room() => {}
            opened => return opened,
        }
    }
}

/// Warns once in a process. A read-only file system above the store, such as the image of a root, has no names to lose.
fn warn_of_unsynced_names(dir: &fs::File, path: &Path) {
    static HAS_WARNED: AtomicBool = AtomicBool::new(false);
    let is_read_only = || rustix::fs::fstatvfs(dir).is_ok_and(|it| it.f_flag.contains(StatVfsMountFlags::RDONLY));
    if !is_read_only() && !HAS_WARNED.swap(true, Ordering::Relaxed) {
        let path = path.display();
        tracing::warn!("The file system of {path} cannot sync directories, so a power failure may lose new files");
    }
}

/// The files of this machine.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealDisk;

impl Disk for RealDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let mut options = OpenOptions::new();
        options.read(true).mode(FILE_MODE);
        match mode {
            OpenMode::Read => {}
            OpenMode::Write => _ = options.write(true),
            OpenMode::WriteOrCreate => _ = options.write(true).create(true),
            OpenMode::CreateNew => _ = options.write(true).create_new(true),
            OpenMode::CreateOrEmpty => _ = options.write(true).create(true).truncate(true),
        }
        let file = wait_for(|| with_room(|| options.open(path)))
            .map_err(|source| Error::new(Operation::Open, path, source))?;
        let is_locked = AtomicBool::new(false);
        Ok(Arc::new(RealFile { file, path: path.to_owned(), is_locked, _counted: OPEN_FILES.count_one() }))
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        Arc::clone(&OPEN_FILES)
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        wait_for(|| fs::rename(from, to)).map_err(|source| Error::new(Operation::Rename, from, source))
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        wait_for(|| fs::hard_link(from, to)).map_err(|source| Error::new(Operation::Rename, from, source))
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        wait_for(|| fs::remove_file(path)).map_err(|source| Error::new(Operation::Remove, path, source))
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        wait_for(|| fs::remove_dir(path)).map_err(|source| Error::new(Operation::RemoveDir, path, source))
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        wait_for(|| fs::DirBuilder::new().recursive(true).mode(DIR_MODE).create(path))
            .map_err(|source| Error::new(Operation::CreateDir, path, source))
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        let sync = || {
            let dir = with_room(|| fs::File::open(path))?;
            match dir.sync_all() {
                // Some shared folders, such as those of VirtualBox and of older SMB clients, have no such operation. Nothing has
                // failed there, and nothing else would make a name durable.
                Err(error) if error.kind() == io::ErrorKind::InvalidInput => {
                    warn_of_unsynced_names(&dir, path);
                    Ok(())
                }
                synced => synced,
            }
        };
        wait_for(sync).map_err(|source| Error::new(Operation::SyncDir, path, source))
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        let list = || -> io::Result<Vec<DirEntry>> {
            let mut entries = Vec::new();
            for entry in with_room(|| fs::read_dir(path))? {
                let entry = entry?;
                let name = entry.file_name().to_string_lossy().into_owned();
                entries.push(DirEntry { name, is_dir: entry.file_type()?.is_dir() });
            }
            entries.sort();
            Ok(entries)
        };
        wait_for(list).map_err(|source| Error::new(Operation::List, path, source))
    }

    fn read_ahead(&self, path: &Path) {
        if let Ok(file) = wait_for(|| fs::File::open(path)) {
            platform::advise(&file, Advice::ReadSoon);
        }
    }

    fn workers(&self) -> usize {
        crate::ThreadGroup::current().cores().min(WORKERS_MAX)
    }

    fn syncs_at_once(&self) -> usize {
        SYNCS_AT_ONCE
    }

    fn free_bytes(&self, path: &Path) -> Option<u64> {
        let found = wait_for(|| rustix::fs::statvfs(path)).ok()?;
        Some(found.f_bavail.saturating_mul(found.f_frsize))
    }

    fn is_same_mount(&self, one: &Path, other: &Path) -> Result<bool> {
        let mount = |path: &Path| {
            let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
            wait_for(|| platform::mount_of(path)).map_err(|source| Error::new(Operation::Metadata, path, source))
        };
        Ok(mount(one)? == mount(other)?)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        let found = wait_for(|| fs::metadata(path)).map_err(|source| Error::new(Operation::Metadata, path, source))?;
        let time =
            |seconds: i64, nanos| Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000).saturating_add(nanos));
        let modified = time(found.mtime(), found.mtime_nsec());
        let changed = time(found.ctime(), found.ctime_nsec());
        let len = if found.is_dir() { 0 } else { found.len() };
        Ok(Metadata { len, is_dir: found.is_dir(), modified, changed, inode: found.ino() })
    }
}

#[derive(Debug)]
struct RealFile {
    file: fs::File,
    path: PathBuf,
    is_locked: AtomicBool,
    _counted: Counted,
}

impl Drop for RealFile {
    /// Closing ends a lock only with the last copy of the descriptor. A child process that another thread is starting has such a
    /// copy until it executes its program, and a server that restarts in that moment would find its store locked.
    fn drop(&mut self) {
        if *self.is_locked.get_mut() {
            // After a failure, the lock still ends with the descriptor.
            let _ = self.file.unlock();
        }
    }
}

impl RealFile {
    /// Syncs the file, and drops it from the page cache if that fails.
    ///
    /// Linux marks pages as clean when it could not write them, and keeps them. The next process would read messages there that the
    /// device lacks, sync the file without an error, and acknowledge their repetitions as duplicates. A power failure would then lose
    /// them. Without those pages, it finds what a power failure leaves.
    fn sync(&self, sync: fn(&fs::File) -> io::Result<()>) -> Result<()> {
        wait_for_sync(|| sync(&self.file).inspect_err(|_| self.advise(Advice::NotCached)))
            .map_err(self.error(Operation::Sync))
    }

    fn error(&self, operation: Operation) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::new(operation, &self.path, source)
    }
}

impl File for RealFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        wait_for(|| self.file.read_at(buffer, offset)).map_err(self.error(Operation::Read))
    }

    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        let slices = slices.get(..SLICES_MAX).unwrap_or(slices);
        wait_for(|| rustix::io::pwritev(&self.file, slices, offset))
            .map_err(io::Error::from)
            .map_err(self.error(Operation::Write))
    }

    fn sync_data(&self) -> Result<()> {
        self.sync(fs::File::sync_data)
    }

    fn sync_all(&self) -> Result<()> {
        self.sync(fs::File::sync_all)
    }

    fn set_len(&self, len: u64) -> Result<()> {
        wait_for(|| self.file.set_len(len)).map_err(self.error(Operation::Truncate))
    }

    fn reserve(&self, len: u64) -> Result<()> {
        wait_for(|| platform::reserve_space(&self.file, len)).map_err(self.error(Operation::Write))
    }

    fn len(&self) -> Result<u64> {
        wait_for(|| self.file.metadata()).map(|found| found.len()).map_err(self.error(Operation::Metadata))
    }

    fn try_lock(&self) -> Result<()> {
        wait_for(|| self.file.try_lock()).map_err(|error| {
            let source = match error {
                TryLockError::Error(source) => source,
                TryLockError::WouldBlock => io::Error::from(io::ErrorKind::WouldBlock),
            };
            self.error(Operation::Lock)(source)
        })?;
        self.is_locked.store(true, Ordering::Relaxed);
        Ok(())
    }

    fn advise(&self, advice: Advice) {
        platform::advise(&self.file, advice);
    }

    fn path(&self) -> &Path {
        &self.path
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_ends_although_its_descriptor_has_a_copy() {
        let (file, path) = tempfile::NamedTempFile::new().unwrap().into_parts();
        let _of_a_child = file.try_clone().unwrap();
        let file =
            RealFile { file, path: path.to_path_buf(), is_locked: false.into(), _counted: OPEN_FILES.count_one() };
        file.try_lock().unwrap();
        let second = RealDisk.open(&path, OpenMode::Read).unwrap();
        assert!(second.try_lock().is_err());
        drop(file);
        second.try_lock().unwrap();
    }
}
