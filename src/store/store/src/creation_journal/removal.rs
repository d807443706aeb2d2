//! [`Removal`]: the steps that delete the files of a consumer. Removals share their syncs.
//!
//! 1. Its directory moves among our own files, in one step.
//! 2. That is synced. From here on, the consumer is deleted.
//! 3. Its log and the copies of its metadata are removed, and that is synced.
//! 4. The moved directory is removed. As long as it exists, a start repeats step 3.
//!
//! A consumer that is still in the journal is deleted without syncing its files first. If a crash comes before the record that ends
//! its creation, the start creates it again as if its directory had been lost, and its log has its position.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};

use disk::{Disk, Result};

use super::creation::Unsynced;
use super::{CreationJournal, Stage};

#[derive(Debug)]
pub(crate) struct Removal {
    pub(crate) dir: PathBuf,
    /// Where the directory moves to.
    pub(crate) aside: PathBuf,
    /// They are beside `aside`.
    pub(crate) own_files: Vec<PathBuf>,
    /// The journal cannot restore a key.
    pub(crate) has_key: bool,
    pub(crate) outcome: OnceLock<Result<()>>,
}

impl Removal {
    /// Takes all steps, or those that an earlier attempt has left.
    pub(crate) fn run(&self, disk: &dyn Disk) -> Result<()> {
        if disk.exists(&self.dir)? {
            self.move_aside(disk)?;
        } else {
            // This ends a creation that the journal still has.
            disk.remove_tree(&self.dir)?;
        }
        sync_parents(disk, [&self.dir])?;
        self.remove_own_files(disk)?;
        sync_parents(disk, [&self.aside])?;
        disk.remove_tree(&self.aside)
    }

    fn remove_own_files(&self, disk: &dyn Disk) -> Result<()> {
        let unless_missing = |error: disk::Error| if error.is_not_found() { Ok(()) } else { Err(error) };
        self.own_files.iter().try_for_each(|path| disk.remove_file(path).or_else(unless_missing))
    }

    fn move_aside(&self, disk: &dyn Disk) -> Result<()> {
        disk.remove_tree(&self.aside)?;
        disk.move_tree(&self.dir, &self.aside)
    }

    fn is_below(&self, path: &Path) -> bool {
        [&self.dir, &self.aside].into_iter().chain(&self.own_files).any(|own| own.starts_with(path))
    }
}

fn sync_parents<'a>(disk: &dyn Disk, paths: impl IntoIterator<Item = &'a PathBuf>) -> Result<()> {
    let parents: BTreeSet<_> = paths.into_iter().filter_map(|path| path.parent()).collect();
    disk::side_by_side(disk.syncs_at_once(), parents, |dir| Unsynced::Dir(dir.to_owned()).sync(disk)).collect()
}

fn again(outcome: &Result<()>) -> Result<()> {
    outcome.as_ref().copied().map_err(disk::Error::again)
}

impl CreationJournal {
    /// Takes the first step of a removal.
    pub(crate) fn begin_removal(&self, removal: Removal) -> Result<Arc<Removal>> {
        if !self.move_unsynced(&removal)? {
            removal.move_aside(self)?;
        }
        let removal = Arc::new(removal);
        self.removals.lock().push(Arc::clone(&removal));
        Ok(removal)
    }

    /// Moves the directory if nothing in it is synced. Returns whether it did.
    fn move_unsynced(&self, removal: &Removal) -> Result<bool> {
        let numbers = self.pending.lock().below(&removal.dir);
        let (&[number], false) = (numbers.as_slice(), removal.has_key) else { return Ok(false) };
        // A flush that misses the files must not end the creation, unless it has synced the move.
        let _file = self.file.lock();
        if self.at_stage(&numbers, Stage::Committed).is_empty() {
            return Ok(false);
        }
        removal.move_aside(&*self.disk)?;
        self.pending.lock().set_stage(number, Stage::Moved);
        Ok(true)
    }

    /// Finishes all removals that have begun. [`ConsumerStore::delete`](crate::ConsumerStore::delete) returns the outcome of each.
    pub fn finish_removals(&self) {
        let _finishing = self.finishing.lock();
        let begun = self.removals.lock().clone();
        let mut creations = Vec::new();
        let mut older = Vec::new();
        for removal in &begun {
            let numbers = self.pending.lock().below(&removal.dir);
            older.extend(numbers.is_empty().then_some(&removal.dir));
            creations.extend(numbers);
        }
        let disk = &*self.disk;
        let moved = sync_parents(disk, older).and_then(|()| self.end(&creations));
        let cleared = Vec::from_iter(begun.iter().map(|it| again(&moved).and_then(|()| it.remove_own_files(disk))));
        let synced = sync_parents(disk, begun.iter().map(|removal| &removal.aside));
        for (removal, cleared) in begun.iter().zip(cleared) {
            let outcome = cleared.and_then(|()| again(&synced)).and_then(|()| disk.remove_tree(&removal.aside));
            self.failed_removals.fetch_add(usize::from(outcome.is_err()), Ordering::AcqRel);
            removal.outcome.get_or_init(|| outcome);
        }
        self.removals.lock().drain(..begun.len());
    }

    /// Returns how many removals have failed so far.
    pub fn failed_removals(&self) -> usize {
        self.failed_removals.load(Ordering::Acquire)
    }

    /// A later step of a removal must not meet the files of the next consumer or stream with that name.
    pub(super) fn finish_removals_below(&self, path: &Path) {
        if self.removals.lock().iter().any(|removal| removal.is_below(path)) {
            self.finish_removals();
        }
    }

    /// Returns the outcome of a removal that has begun.
    pub(crate) fn await_removal(&self, removal: &Removal) -> Result<()> {
        if removal.outcome.get().is_none() {
            self.finish_removals();
        }
        again(removal.outcome.get().expect("it stays listed until then"))
    }
}
