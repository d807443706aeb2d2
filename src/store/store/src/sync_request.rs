//! [`SyncRequest`]: what must reach the device, for the thread that runs syncs.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use disk::{Disk, File, OpenMode, side_by_side};

use crate::block_write::BlockWrite;
use crate::ledger::Position;
use crate::staged::Staged;

/// A longer file is synced in parts. The syncs of messages may wait for what the device has to write before.
const STAGED_PART_LEN: usize = 8 << 20;

/// Files and directories that have to be synced for a store to be durable up to a position.
///
/// It borrows nothing, so that it can be run on another thread while the store goes on. It must be run exactly once,
/// and its outcome handed to the store.
#[derive(Debug)]
pub struct SyncRequest {
    disk: Arc<dyn Disk>,
    files: Vec<Arc<dyn File>>,
    /// Files that were closed meanwhile.
    closed: Vec<PathBuf>,
    dirs: Vec<PathBuf>,
    /// What is to be written aside, each with the place that it is for.
    staged: Vec<(PathBuf, Staged)>,
    /// All that the first of `files` has got since its last sync.
    copy: Option<Weak<BlockWrite>>,
    position: Position,
    /// Whether it only writes a state that is durable already, so that other syncs need not wait for it.
    pub(crate) is_aside: bool,
}

/// The outcome of a [`SyncRequest`].
#[derive(Debug)]
pub struct SyncOutcome {
    pub(crate) position: Position,
    pub(crate) result: Result<(), disk::Error>,
    /// Whether everything is durable that was to be written aside; `None` if there was nothing.
    pub(crate) is_staged: Option<bool>,
    pub(crate) is_aside: bool,
}

/// Where a file is written aside that is to take a place later. Nothing else is written there, and what a crash leaves is
/// overwritten by the next one.
pub(crate) fn staging_path(path: &Path) -> PathBuf {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".next.tmp");
    path.with_file_name(name)
}

/// Syncs a file that was written to and closed; one that was removed since has nothing to lose.
pub(crate) fn sync_closed(disk: &dyn Disk, path: &Path) -> Result<(), disk::Error> {
    match disk.open(path, OpenMode::Write) {
        Err(error) if error.is_not_found() => Ok(()),
        opened => opened?.sync_data(),
    }
}

/// Something that waits for a sync.
pub(crate) enum Unsynced<'a> {
    Open(&'a dyn File),
    Closed(&'a Path),
    /// A new file, which must exist.
    Created(&'a Path),
    Dir(&'a Path),
}

/// Syncs all in any order, and returns the error of the first in the list that has failed.
///
/// One after the other, the blocks of a busy stream could take longer than it needs to fill the next ones.
pub(crate) fn sync_side_by_side<'a>(
    disk: &dyn Disk,
    all: impl IntoIterator<Item = Unsynced<'a>>,
) -> Result<(), disk::Error> {
    let sync = |unsynced: Unsynced<'_>| match unsynced {
        Unsynced::Open(file) => file.sync_data(),
        Unsynced::Closed(path) => sync_closed(disk, path),
        Unsynced::Created(path) => disk.open(path, OpenMode::Write)?.sync_all(),
        Unsynced::Dir(dir) => disk.sync_dir(dir),
    };
    side_by_side(disk.syncs_at_once(), all, sync).collect()
}

/// Creates a file durably in a directory that was made without a sync. The file gets its name only when its bytes and the
/// directory are durable. After a failure, the caller removes the directory.
pub(crate) fn put_in_new_dir(disk: &dyn Disk, dir: &Path, name: &str, bytes: &[u8]) -> Result<(), disk::Error> {
    let staging = dir.join(format!("{name}.tmp"));
    let file = disk.open(&staging, OpenMode::CreateOrEmpty)?;
    file.write_all_at(bytes, 0)?;
    sync_side_by_side(disk, dir.parent().map(Unsynced::Dir).into_iter().chain([Unsynced::Open(&*file)]))?;
    disk.rename(&staging, &dir.join(name))?;
    disk.sync_dir(dir)
}

/// Syncs a file while its owner waits. What has failed counts as a failing device even if space was lacking: the bytes may be gone,
/// and are not written again.
pub(crate) fn sync_at_once(file: &dyn File) -> Result<(), disk::Error> {
    file.sync_data().map_err(|error| {
        let disk::Error { operation, path, source } = error;
        disk::Error { operation, path, source: io::Error::other(source) }
    })
}

impl SyncRequest {
    pub(crate) fn new(disk: Arc<dyn Disk>, files: Vec<Arc<dyn File>>, dirs: Vec<PathBuf>) -> Self {
        Self {
            disk,
            files,
            closed: Vec::new(),
            dirs,
            staged: Vec::new(),
            copy: None,
            position: Position::default(),
            is_aside: false,
        }
    }

    pub(crate) fn covering(mut self, position: Position) -> Self {
        self.position = position;
        self
    }

    /// Lets it write files aside, once everything else is durable.
    pub(crate) fn staging(mut self, files: Vec<(PathBuf, Staged)>) -> Self {
        self.staged = files;
        self
    }

    /// Lets it sync files, too, that are not open any more.
    pub(crate) fn with_closed(mut self, closed: Vec<PathBuf>) -> Self {
        self.closed = closed;
        self
    }

    /// Lets it sync one more file, by its path if it is not open any more.
    pub(crate) fn with_file(mut self, file: Option<Arc<dyn File>>, path: &Path) -> Self {
        match file {
            Some(file) => self.files.push(file),
            None => self.closed.push(path.to_owned()),
        }
        self
    }

    pub(crate) fn with_copy(mut self, copy: Option<Weak<BlockWrite>>) -> Self {
        assert!(copy.is_none() || self.files.len() == 1, "the copy is of the first file");
        self.copy = copy;
        self
    }

    /// Whether a [`MessageJournal`](crate::MessageJournal) could take the place of its block: that has only a small append to sync.
    pub fn can_be_shared(&self) -> bool {
        self.copy.is_some() && self.has_only_open_files()
    }

    fn has_only_open_files(&self) -> bool {
        self.closed.is_empty() && self.dirs.is_empty() && self.staged.is_empty()
    }

    /// Returns the block and the bytes that it lacks durably, unless the store has revoked them.
    pub(crate) fn copy(&self) -> Option<(&Path, Arc<BlockWrite>)> {
        let write = self.copy.as_ref().filter(|_| self.can_be_shared())?.upgrade()?;
        Some((self.files.first()?.path(), write))
    }

    /// Notes that a journal has its copy durably. The positions of sources may still need a sync.
    pub(crate) fn set_journaled(&mut self) {
        assert!(self.copy.take().is_some(), "only a copy takes the place of a sync");
        self.files.remove(0);
    }

    /// Whether [`SyncRequest::run`] has nothing left to do, and only returns the outcome.
    pub fn is_done(&self) -> bool {
        self.files.is_empty() && self.has_only_open_files()
    }

    /// Syncs the files and the directories side by side. A failed sync is never repeated.
    pub fn run(mut self) -> SyncOutcome {
        let result = match self.files.as_slice() {
            // Nearly all requests have only a block, and perhaps the positions of sources.
            files if files.len() <= 2 && self.has_only_open_files() => {
                files.iter().try_for_each(|file| file.sync_data())
            }
            files => {
                let open = files.iter().map(|file| Unsynced::Open(&**file));
                let closed = self.closed.iter().map(|path| Unsynced::Closed(path));
                let dirs = self.dirs.iter().map(|dir| Unsynced::Dir(dir));
                sync_side_by_side(&*self.disk, open.chain(closed).chain(dirs))
            }
        };
        let is_staged = (!self.staged.is_empty()).then(|| result.is_ok() && self.stage());
        SyncOutcome { position: self.position, result, is_staged, is_aside: self.is_aside }
    }

    /// Writes files aside and reads them back. Nothing depends on it but what was to be written.
    fn stage(&mut self) -> bool {
        let write = |(path, staged): (&PathBuf, Staged)| {
            let bytes = staged.into_file().ok()?;
            let file = self.disk.open(path, OpenMode::CreateOrEmpty).ok()?;
            let written = self.disk.open(path, OpenMode::Read).ok()?;
            let mut back = Vec::new();
            for (offset, part) in (0..).step_by(STAGED_PART_LEN).zip(bytes.chunks(STAGED_PART_LEN)) {
                file.write_all_at(part, offset).and_then(|()| file.sync_all()).ok()?;
                back.resize(part.len(), 0);
                written.read_exact_at(&mut back, offset).ok().filter(|()| back == part)?;
            }
            if bytes.is_empty() { file.sync_all().ok() } else { Some(()) }
        };
        let (paths, contents): (Vec<_>, Vec<_>) =
            self.staged.drain(..).map(|(path, staged)| (staging_path(&path), staged)).unzip();
        let is_written = paths.iter().zip(contents).try_for_each(write).is_some();
        if !is_written {
            // On a full disk they would take what others need.
            for path in &paths {
                let _ = self.disk.remove_file(path);
            }
        }
        is_written
    }
}
