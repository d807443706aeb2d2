//! [`CreationJournal`]: makes new streams and consumers durable with one sync, which creations share.
//!
//! 1. A creation makes its directories and writes `meta.inf` and `meta.sum` under staging names, without a sync. A crash
//!    leaves what the sweep removes.
//! 2. [`CreationJournal::commit`] appends all such creations to `nats-rs/creations`, syncs that file, and gives the metadata
//!    its final names. After a crash, [`CreationJournal::recover`] writes it again.
//! 3. The files themselves are synced later ([`CreationJournal::flush`]), or as soon as something depends on them (`guard`).
//!    A second record then ends the creation.
//!
//! If the journal cannot be written, the files are synced at once instead.
//!
//! Without the journal, each creation would need five syncs in two steps. The price is that after a power failure,
//! nats-server and the offline tools miss the empty streams and consumers of the last seconds until nats-rs has started
//! once. After a kill, nats-rs creates those again that nats-server has deleted meanwhile. Keys are still synced on their own,
//! and the position of a consumer that skips messages beside the commit.
//!
//! The deletions of consumers share their syncs here too (`removal`).

mod creation;
mod file;
mod guard;
mod pending;
mod record;
mod removal;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use disk::{Disk, Result};
use parking_lot::Mutex;
use store_format::checksum::{Checksum, Hasher};
use store_scan::store_paths::StorePaths;

pub(crate) use creation::{Creation, LateFile};
use file::JournalFile;
use pending::{Pending, Stage};
pub(crate) use removal::Removal;

/// The journal, relative to the store directory.
pub(crate) const FILE: &str = "nats-rs/creations";
/// Above this length, a commit syncs the files of all creations and begins a new journal. This bounds the memory too.
const LEN_MAX: usize = 4 << 20;
/// A longer file is not a journal.
const READ_LEN_MAX: u64 = 1 << 30;

/// The journal of one `store_dir`, and the [`Disk`] through which all its files have to be reached.
///
/// Locks are taken in the order `finishing`, `file`, `staged`, `pending`, `removals`. Only the first two are held while the disk is used.
#[derive(Debug)]
pub struct CreationJournal {
    disk: Arc<dyn Disk>,
    paths: StorePaths,
    file: Mutex<JournalFile>,
    staged: Mutex<Staged>,
    pending: Mutex<Pending>,
    /// Those that have begun; a consumer has at most one.
    removals: Mutex<Vec<Arc<Removal>>>,
    finishing: Mutex<()>,
    failed_removals: AtomicUsize,
    /// The number of pending creations, and of those that are not committed, for readers that take no lock.
    pending_count: AtomicUsize,
    staged_count: AtomicUsize,
}

/// The creations that wait for a commit.
#[derive(Debug, Default)]
struct Staged {
    creations: Vec<(u64, Arc<Creation>, Arc<LateFile>)>,
    last_number: u64,
}

impl CreationJournal {
    /// Returns the journal of a store. [`CreationJournal::recover`] has to be called first.
    pub fn new(disk: Arc<dyn Disk>, paths: &StorePaths) -> Arc<Self> {
        Arc::new(Self {
            disk,
            paths: paths.clone(),
            file: Mutex::new(JournalFile::new(paths.resolve(FILE), false)),
            staged: Mutex::default(),
            pending: Mutex::default(),
            removals: Mutex::default(),
            finishing: Mutex::default(),
            failed_removals: AtomicUsize::new(0),
            pending_count: AtomicUsize::new(0),
            staged_count: AtomicUsize::new(0),
        })
    }

    /// Returns the directories of the streams and consumers that a crash has left without valid metadata. Changes nothing.
    ///
    /// # Errors
    /// The journal cannot be read.
    pub fn unfinished(&self) -> Result<Vec<PathBuf>> {
        let bytes = read(&*self.disk, self.file.lock().path())?.unwrap_or_default();
        let creations = record::decode(&bytes, &self.paths).into_values();
        Ok(creations.filter(|creation| !creation.has_valid_meta(&*self.disk)).map(|creation| creation.dir).collect())
    }

    /// Whether a newer version has left records that this one does not know. The store directory must not be changed then.
    pub fn is_newer(&self) -> bool {
        read(&*self.disk, self.file.lock().path())
            .is_ok_and(|bytes| bytes.is_some_and(|bytes| record::is_newer(&bytes)))
    }

    /// Completes the creations that a crash has interrupted, and removes the journal.
    ///
    /// Valid metadata stays as it is, because another server may have changed it since.
    ///
    /// # Errors
    /// The disk fails or is full. Each flush tries again; a journal that cannot be read is replaced by the next commit.
    pub fn recover(&self) -> Result<()> {
        let mut file = self.file.lock();
        let Some(found) = read(&*self.disk, file.path()).transpose() else { return Ok(()) };
        *file = JournalFile::new(file.path().to_owned(), true);
        let creations = record::decode(&found?, &self.paths);
        for (number, creation) in (1..).zip(creations.into_values()) {
            // Its parent was durable before it, so a missing one was deleted on purpose.
            if self.disk.exists(creation.dir.parent().unwrap_or(&self.paths.jetstream))? {
                let stage = if creation.has_valid_meta(&*self.disk) { Stage::Committed } else { Stage::Failed };
                self.staged.lock().last_number = number;
                self.change_pending(|pending| pending.insert(number, Arc::new(creation), stage));
            }
        }
        self.empty(&mut file)
    }

    /// Adds a creation whose directories exist, and stages its metadata.
    pub(crate) fn add(&self, creation: Creation, late: LateFile) -> Result<()> {
        creation.stage(&*self.disk)?;
        let mut staged = self.staged.lock();
        let creation = Arc::new(creation);
        staged.last_number += 1;
        let number = staged.last_number;
        staged.creations.push((number, Arc::clone(&creation), Arc::new(late)));
        self.staged_count.fetch_add(1, Ordering::AcqRel);
        self.change_pending(|pending| pending.insert(number, creation, Stage::Staged));
        Ok(())
    }

    /// Returns whether a creation waits for [`CreationJournal::commit`].
    pub fn has_uncommitted(&self) -> bool {
        self.staged_count.load(Ordering::Acquire) > 0
    }

    /// Returns the checksum of the metadata in a directory, if its creation waits for the commit.
    pub(crate) fn staged_checksum(&self, dir: &Path) -> Option<Checksum> {
        let staged = self.has_uncommitted().then(|| self.staged.lock())?;
        let (_, creation, _) = staged.creations.iter().rfind(|(_, creation, _)| creation.dir == dir)?;
        Some(Hasher::named(&creation.hash_name).checksum(&[&creation.inf]))
    }

    /// Commits, if the creation of this directory waits for that.
    pub(crate) fn commit_dir(&self, dir: &Path) -> Result<()> {
        if self.staged_checksum(dir).is_some() { self.commit() } else { Ok(()) }
    }

    /// Makes all creations so far durable, with one sync.
    ///
    /// # Errors
    /// The disk fails. The creations may or may not survive a crash; the next commit tries again.
    pub fn commit(&self) -> Result<()> {
        if !self.has_uncommitted() {
            return Ok(());
        }
        let mut file = self.file.lock();
        let staged = self.staged.lock().creations.clone();
        if staged.is_empty() {
            return Ok(());
        }
        let mut records = Vec::new();
        for (number, creation, _) in &staged {
            record::encode_created(&mut records, *number, creation, &self.paths);
        }
        let is_recorded = file.append(&*self.disk, &records, true);
        for (number, creation, late) in &staged {
            let stage = if is_recorded {
                if creation.name(&*self.disk).is_ok() { Stage::Committed } else { Stage::Failed }
            } else {
                creation.complete(&*self.disk)?;
                Stage::Synced
            };
            self.pending.lock().set_stage(*number, stage);
            late.write(&*self.disk);
        }
        self.staged.lock().creations.drain(..staged.len());
        self.staged_count.fetch_sub(staged.len(), Ordering::AcqRel);
        if file.is_closed() || file.len_bytes() > LEN_MAX {
            // The creations are durable either way, and the next flush reports the failure.
            let _ = self.empty(&mut file);
        }
        Ok(())
    }

    /// Syncs the files of all creations so far. Other servers and the offline tools then find them after a power failure.
    ///
    /// # Errors
    /// The disk fails or is full. The journal still has the creations.
    pub fn flush(&self) -> Result<()> {
        let numbers = if self.is_empty() { Vec::new() } else { self.pending.lock().numbers() };
        self.end(&numbers)
    }

    /// Flushes the journal and removes its file, at a clean stop.
    pub fn close(&self) -> Result<()> {
        self.commit()?;
        self.finish_removals();
        self.empty(&mut self.file.lock())
    }

    fn is_empty(&self) -> bool {
        self.pending_count.load(Ordering::Acquire) == 0
    }

    fn change_pending(&self, change: impl FnOnce(&mut Pending)) {
        let mut pending = self.pending.lock();
        change(&mut pending);
        self.pending_count.store(pending.len(), Ordering::Release);
    }

    /// Syncs the files of these creations.
    fn sync_files(&self, numbers: &[u64]) -> Result<()> {
        if numbers.is_empty() {
            return Ok(());
        }
        self.commit()?;
        self.rewrite_failed(&self.file.lock(), numbers)?;
        // Without the lock, so that other creations don't wait.
        let synced = self.sync_committed(numbers)?;
        let mut file = self.file.lock();
        let mut records = Vec::new();
        for (number, stage_before) in synced {
            // Another thread may have received the error of a sync that succeeded here.
            match self.pending.lock().get(number) {
                Some((_, stage)) if stage == stage_before => record::encode_ended(&mut records, number),
                Some((creation, Stage::Failed)) => return Err(failed_before(&creation.dir)),
                Some(_) | None => continue,
            }
            self.pending.lock().set_stage(number, Stage::Synced);
            file.append(&*self.disk, &std::mem::take(&mut records), false);
        }
        drop(file);
        if !self.at_stage(numbers, Stage::Moved).is_empty() {
            return self.sync_files(numbers);
        }
        // A creation that failed in another thread just before the sync was left out of it.
        let pending = self.pending.lock();
        let unsynced =
            numbers.iter().filter_map(|number| pending.get(*number)).find(|(_, stage)| *stage != Stage::Synced);
        unsynced.map_or(Ok(()), |(creation, _)| Err(failed_before(&creation.dir)))
    }

    /// Syncs the files of these creations and ends them durably, so that no start repeats them.
    fn end(&self, numbers: &[u64]) -> Result<()> {
        if numbers.is_empty() {
            return Ok(());
        }
        self.sync_files(numbers)?;
        let mut file = self.file.lock();
        // The sync of another thread may have ended them while this one waited for the lock.
        if numbers.iter().all(|number| self.pending.lock().get(*number).is_none()) {
            return Ok(());
        }
        if !file.append(&*self.disk, &[], true) {
            return self.empty(&mut file);
        }
        let all = self.pending.lock().numbers();
        let ended = self.at_stage(&all, Stage::Synced);
        self.change_pending(|pending| {
            for (number, _) in ended {
                pending.remove(number);
            }
        });
        Ok(())
    }

    /// Syncs the files of all committed creations, and removes the journal.
    fn empty(&self, file: &mut JournalFile) -> Result<()> {
        let pending = self.pending.lock();
        let mut numbers = pending.numbers();
        numbers.retain(|number| pending.get(*number).is_some_and(|(_, stage)| stage != Stage::Staged));
        drop(pending);
        self.rewrite_failed(file, &numbers)?;
        self.sync_committed(&numbers)?;
        file.remove(&*self.disk)?;
        self.change_pending(|pending| {
            for number in numbers.iter() {
                pending.remove(*number);
            }
        });
        Ok(())
    }

    /// Writes the files of failed creations again. The caller holds the lock of the file, so that none ends meanwhile.
    fn rewrite_failed(&self, _locked: &JournalFile, numbers: &[u64]) -> Result<()> {
        for (number, creation) in self.at_stage(numbers, Stage::Failed) {
            creation.dirs().try_for_each(|dir| self.disk.create_dir_all(dir))?;
            creation.stage(&*self.disk)?;
            creation.name(&*self.disk)?;
            self.pending.lock().set_stage(number, Stage::Committed);
        }
        Ok(())
    }

    /// Syncs the files and directories of those creations that are committed or moved, side by side. Returns them with their stages.
    fn sync_committed(&self, numbers: &[u64]) -> Result<Vec<(u64, Stage)>> {
        let at =
            |stage| self.at_stage(numbers, stage).into_iter().map(move |(number, creation)| (number, creation, stage));
        let creations: Vec<_> = at(Stage::Committed).chain(at(Stage::Moved)).collect();
        let paths: BTreeSet<_> =
            creations.iter().flat_map(|(_, creation, _)| creation.unsynced(Path::to_owned)).collect();
        let synced: Result<()> =
            disk::side_by_side(self.disk.syncs_at_once(), paths, |it| it.sync(&*self.disk)).collect();
        if synced.is_err() {
            let mut pending = self.pending.lock();
            for (number, ..) in &creations {
                if pending.get(*number).is_some_and(|(_, stage)| stage == Stage::Committed) {
                    pending.set_stage(*number, Stage::Failed);
                }
            }
        }
        synced.map(|()| creations.into_iter().map(|(number, _, stage)| (number, stage)).collect())
    }

    fn at_stage(&self, numbers: &[u64], wanted: Stage) -> Vec<(u64, Arc<Creation>)> {
        let pending = self.pending.lock();
        let at_stage = |number: &u64| pending.get(*number).filter(|(_, stage)| *stage == wanted);
        numbers.iter().filter_map(|number| Some((*number, at_stage(number)?.0))).collect()
    }
}

fn failed_before(dir: &Path) -> disk::Error {
    disk::Error::new(disk::Operation::SyncDir, dir, std::io::Error::other("an earlier sync has failed"))
}

fn read(disk: &dyn Disk, path: &Path) -> Result<Option<Vec<u8>>> {
    match disk.read_past_damage(path, READ_LEN_MAX) {
        Err(error) if error.is_not_found() => Ok(None),
        read => read.map(Some),
    }
}
