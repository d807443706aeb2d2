//! [`Pending`]: the creations that the journal would repeat after a crash, by number and by directory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::Creation;

/// How far a creation is.
///
/// A commit takes it from `Staged` to `Committed` or `Failed`, or to `Synced` if the journal cannot be written. Writing its files
/// again takes it from `Failed` to `Committed`. Their sync takes it from `Committed` to `Synced`, or back to `Failed`: repeating
/// only the sync could succeed although the kernel has dropped the bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// Its metadata has staging names, and its record is not synced.
    Staged,
    /// Its record is synced, but writing or syncing its files has failed: they have to be written again.
    Failed,
    /// Its record is synced, and its files are written.
    Committed,
    /// Its record is synced, and a removal has moved its directory. A sync makes that durable instead of the files. If it
    /// fails, there is nothing to write again.
    Moved,
    /// Its files are synced. The record that says so is not.
    Synced,
}

#[derive(Debug, Default)]
pub(super) struct Pending {
    creations: BTreeMap<u64, (Arc<Creation>, Stage)>,
    dirs: BTreeSet<(PathBuf, u64)>,
}

impl Pending {
    pub(super) fn len(&self) -> usize {
        self.creations.len()
    }

    pub(super) fn insert(&mut self, number: u64, creation: Arc<Creation>, stage: Stage) {
        self.dirs.extend(creation.dirs().map(|dir| (dir.clone(), number)));
        self.creations.insert(number, (creation, stage));
    }

    pub(super) fn remove(&mut self, number: u64) {
        let Some((creation, _)) = self.creations.remove(&number) else { return };
        for dir in creation.dirs() {
            self.dirs.remove(&(dir.clone(), number));
        }
    }

    pub(super) fn get(&self, number: u64) -> Option<(Arc<Creation>, Stage)> {
        self.creations.get(&number).cloned()
    }

    pub(super) fn set_stage(&mut self, number: u64, stage: Stage) {
        debug_assert!(stage != Stage::Staged, "a creation never returns to its first stage");
        if let Some((_, current)) = self.creations.get_mut(&number) {
            *current = stage;
        }
    }

    pub(super) fn numbers(&self) -> Vec<u64> {
        self.creations.keys().copied().collect()
    }

    /// Returns the creations with a new directory at `path` or below it.
    pub(super) fn below(&self, path: &Path) -> Vec<u64> {
        let inside = self.dirs.range((path.to_owned(), 0)..).take_while(|(dir, _)| dir.starts_with(path));
        inside.map(|(_, number)| *number).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns the creations with a new directory at `path` or above it, unless their files are synced.
    pub(super) fn above(&self, path: &Path) -> Vec<u64> {
        let at = |dir: &Path| self.dirs.range((dir.to_owned(), 0)..=(dir.to_owned(), u64::MAX));
        let numbers: BTreeSet<u64> = path.ancestors().flat_map(at).map(|(_, number)| *number).collect();
        let is_unsynced = |number: &u64| self.creations.get(number).is_some_and(|(_, stage)| *stage < Stage::Synced);
        numbers.into_iter().filter(is_unsynced).collect()
    }
}
