//! [`JournaledBlock`]: a block of which the journal has entries, and whether its own file has them durably.

use std::io;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use disk::{Disk, Error, OpenMode, Operation, Result};
use parking_lot::Mutex;

#[derive(Debug)]
pub(super) struct JournaledBlock {
    pub(super) path: PathBuf,
    /// Its path relative to `store_dir`.
    pub(super) name: String,
    entries: AtomicUsize,
    /// Where the last entry ends in the block.
    end: AtomicU64,
    /// Up to here, the block's own file is durable.
    synced_end: AtomicU64,
    /// Held during any sync of the file. Only the first sync after a failure of the device may get the error, and no other one must
    /// count as successful before `failure` is set.
    syncing: Mutex<()>,
    /// Why the file may lack what its entries have. That lasts until a start replays them.
    failure: OnceLock<String>,
}

impl JournaledBlock {
    pub(super) fn new(path: PathBuf, name: String) -> Self {
        Self {
            path,
            name,
            entries: AtomicUsize::new(0),
            end: AtomicU64::new(0),
            synced_end: AtomicU64::new(0),
            syncing: Mutex::new(()),
            failure: OnceLock::new(),
        }
    }

    /// Counts an entry whose bytes have been written to the block, up to `end`.
    pub(super) fn add_entry(&self, end: u64) {
        self.entries.fetch_add(1, Ordering::AcqRel);
        self.end.fetch_max(end, Ordering::AcqRel);
    }

    /// Returns whether that was the last one.
    pub(super) fn remove_entry(&self) -> bool {
        self.entries.fetch_sub(1, Ordering::AcqRel) == 1
    }

    pub(super) fn end(&self) -> u64 {
        self.end.load(Ordering::Acquire)
    }

    pub(super) fn is_synced_up_to(&self, end: u64) -> bool {
        end <= self.synced_end.load(Ordering::Acquire)
    }

    pub(super) fn fail(&self, reason: &Error) {
        self.failure.get_or_init(|| reason.to_string());
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failure.get().is_some()
    }

    /// Refuses an operation on the file after a failure.
    pub(super) fn check(&self, operation: Operation) -> Result<()> {
        let Some(reason) = self.failure.get() else { return Ok(()) };
        let text =
            format!("its latest messages are only in the journal until the next start, after this error: {reason}");
        Err(Error::new(operation, &self.path, io::Error::other(text)))
    }

    /// Runs a sync of the file by any handle. A failure is final.
    pub(super) fn watch_sync(&self, sync: impl FnOnce() -> Result<()>) -> Result<()> {
        let _syncing = self.syncing.lock();
        self.check(Operation::Sync)?;
        sync().inspect_err(|error| self.fail(error))
    }

    /// Makes the entries so far needless.
    pub(super) fn sync(&self, disk: &dyn Disk) -> Result<()> {
        let end = self.end();
        if self.is_synced_up_to(end) {
            return Ok(());
        }
        self.check(Operation::Sync)?;
        match disk.open(&self.path, OpenMode::Write) {
            // Another program has removed it, so no replay would use the entries.
            Err(error) if error.is_not_found() => {}
            opened => {
                let file = opened?;
                self.watch_sync(|| file.sync_data())?;
            }
        }
        self.synced_end.fetch_max(end, Ordering::AcqRel);
        Ok(())
    }
}
