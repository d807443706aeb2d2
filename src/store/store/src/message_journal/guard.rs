//! The journal as the [`Disk`] of a store directory: an operation that does more than append to a block first retires its entries. So
//! no other code has to know what a replay would find.

use std::io::IoSlice;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use disk::{Advice, DirEntry, Disk, File, Metadata, OpenFiles, OpenMode, Operation, Result};

use super::MessageJournal;
use super::block::JournaledBlock;
use super::entry::block_number;
use super::segment::{Clearing, Held};

/// An open block.
#[derive(Debug)]
struct GuardedFile {
    file: Arc<dyn File>,
    journal: Arc<MessageJournal>,
    /// Only the first write is checked: a handle either appends, or was opened to overwrite.
    has_written: AtomicBool,
}

impl MessageJournal {
    fn block_at(&self, path: &Path) -> Option<Arc<JournaledBlock>> {
        self.blocks.lock().get(path).cloned()
    }

    /// Returns the blocks with entries at `path` or below it, ordered by their paths.
    fn blocks_below(&self, path: &Path) -> Vec<Arc<JournaledBlock>> {
        let blocks = self.blocks.lock();
        let from_path = blocks.range::<Path, _>((Bound::Included(path), Bound::Unbounded));
        from_path.take_while(|(found, _)| found.starts_with(path)).map(|(_, block)| Arc::clone(block)).collect()
    }

    /// Whether the segment with this `index` may have retired entries of the blocks at `path` or below it.
    fn has_retired_below(&self, path: &Path, index: usize) -> bool {
        let retired = self.retired.lock();
        let from_path = retired.range((path.to_owned(), 0)..);
        from_path.take_while(|(found, _)| found.starts_with(path)).any(|(_, segment)| *segment == index)
    }

    /// Syncs the blocks at `path` or below it, and frees their entries. The sync comes first because the change that follows may
    /// not survive a crash.
    ///
    /// A block that has failed keeps its entries, and so cannot be changed. They only go with its directory, because a stream must
    /// be deletable whatever state it is in.
    fn release(&self, path: &Path, clearing: Clearing) -> Result<()> {
        let blocks = self.blocks_below(path);
        for block in &blocks {
            match block.sync(&*self.disk) {
                Err(_) if block.has_failed() && block.path != path => {}
                synced => synced?,
            }
        }
        let is_released = |held: &Held| blocks.iter().any(|block| Arc::ptr_eq(block, &held.block));
        for (index, segment) in self.segments.iter().enumerate() {
            let must_wipe = || clearing == Clearing::Wipe && self.has_retired_below(path, index);
            // Most operations do not concern the journal, and must not wait for its sync.
            if blocks.is_empty() && !must_wipe() {
                continue;
            }
            let mut segment = segment.lock();
            let must_wipe = must_wipe();
            if must_wipe || segment.held().iter().any(is_released) {
                // Threads that have synced their blocks and wait for this lock then need no sync of their own.
                let is_chosen = |held: &Held| is_released(held) || held.is_needless();
                self.free(&mut segment, index, clearing, is_chosen)?;
            }
            assert!(!segment.held().iter().any(is_released), "no replay undoes the change that follows");
        }
        Ok(())
    }
}

impl Disk for MessageJournal {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let Some(journal) = block_number(path).and_then(|_| self.me.upgrade()) else {
            return self.disk.open(path, mode);
        };
        // What such a file lacks would pass for damage, or its sequences would be used again.
        self.block_at(path).map_or(Ok(()), |block| block.check(Operation::Open))?;
        match mode {
            OpenMode::Read | OpenMode::Write => {}
            OpenMode::CreateOrEmpty => self.release(path, Clearing::Retire)?,
            // So only the last block of a stream can lack entries, and a replay that finds a later one knows that another program has
            // continued the stream.
            OpenMode::CreateNew | OpenMode::WriteOrCreate => {
                self.sync_blocks(&self.blocks_below(path.parent().unwrap_or(path)))?;
            }
        }
        let file = self.disk.open(path, mode)?;
        Ok(Arc::new(GuardedFile { file, journal, has_written: AtomicBool::new(false) }))
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        // Under the new name, no wipe would find the entries.
        self.release(from, Clearing::Wipe)?;
        self.release(to, Clearing::Retire)?;
        self.disk.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        self.release(path, Clearing::Retire)?;
        self.disk.remove_file(path)
    }

    fn remove_tree(&self, path: &Path) -> Result<()> {
        self.release(path, Clearing::Wipe)?;
        self.disk.remove_tree(path)
    }

    fn wipe_copies(&self, path: &Path) -> Result<()> {
        self.release(path, Clearing::Wipe)
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        self.disk.link(from, to)
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        self.disk.remove_dir(path)
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        self.disk.create_dir_all(path)
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        self.disk.sync_dir(path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        self.disk.list(path)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        self.disk.metadata(path)
    }

    fn read_ahead(&self, path: &Path) {
        self.disk.read_ahead(path);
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

impl GuardedFile {
    fn before_changing_from(&self, offset: u64) -> Result<()> {
        let has_later_entries = self.journal.block_at(self.path()).is_some_and(|block| offset < block.end());
        if has_later_entries { self.journal.release(self.path(), Clearing::Retire) } else { Ok(()) }
    }

    /// A store and the journal sync the same file, and each must learn of the other's failure.
    fn sync(&self, sync: impl FnOnce() -> Result<()>) -> Result<()> {
        match self.journal.block_at(self.path()) {
            Some(block) => block.watch_sync(sync),
            None => sync(),
        }
    }
}

impl File for GuardedFile {
    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        if !self.has_written.load(Ordering::Relaxed) {
            self.before_changing_from(offset)?;
            self.has_written.store(true, Ordering::Relaxed);
        }
        debug_assert!(
            self.journal.block_at(self.path()).is_none_or(|block| offset >= block.end()),
            "no replay undoes this write"
        );
        self.file.write_vectored_at(slices, offset)
    }

    fn set_len(&self, len: u64) -> Result<()> {
        self.before_changing_from(len)?;
        self.file.set_len(len)
    }

    fn sync_data(&self) -> Result<()> {
        self.sync(|| self.file.sync_data())
    }

    fn sync_all(&self) -> Result<()> {
        self.sync(|| self.file.sync_all())
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        self.file.read_at(buffer, offset)
    }

    fn len(&self) -> Result<u64> {
        self.file.len()
    }

    fn try_lock(&self) -> Result<()> {
        self.file.try_lock()
    }

    fn path(&self) -> &Path {
        self.file.path()
    }

    fn advise(&self, advice: Advice) {
        self.file.advise(advice);
    }
}
