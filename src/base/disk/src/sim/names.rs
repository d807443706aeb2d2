//! The names of the simulated disk and their changes.
//!
//! A power cut keeps no more than POSIX promises. A name is an entry of one directory, and only a sync of that directory makes it
//! durable. A synced directory whose own name was never synced is lost with all that is in it. ext4 and XFS keep more, and would
//! hide such mistakes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clock::Rng;

/// What a name stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Node {
    Dir,
    File(u64),
}

pub(super) type Names = BTreeMap<PathBuf, Node>;

/// A change of one directory, or of two by a move.
#[derive(Clone, Debug)]
pub(super) enum NameChange {
    Insert(PathBuf, Node),
    Remove(PathBuf),
    Rename { from: PathBuf, to: PathBuf },
}

/// The number of a directory, and a name in it. The root has the number 0.
type Entry = (u64, PathBuf);

#[derive(Clone, Copy, Debug)]
enum Target {
    Dir(u64),
    File(u64),
}

/// What one change does to entries. It becomes durable as a whole.
type Step = Vec<(Entry, Option<Target>)>;

/// The directories as the device has them, and the changes that it lacks.
#[derive(Clone, Debug, Default)]
pub(super) struct Directories {
    /// The directories that programs see. One keeps its number when it is moved.
    numbers: BTreeMap<PathBuf, u64>,
    last_number: u64,
    durable: BTreeMap<Entry, Target>,
    unsynced: Vec<Step>,
}

impl Directories {
    /// Returns directories in which all these names are durable.
    pub(super) fn with_durable(names: &Names) -> Self {
        let mut directories = Self::default();
        for (path, node) in names {
            let target = directories.add(path, *node);
            directories.durable.insert(directories.entry(path), target);
        }
        directories
    }

    /// Makes a change to the names that programs see, and notes that it is not durable.
    pub(super) fn change(&mut self, change: NameChange, names: &mut Names) {
        let step = match change {
            NameChange::Insert(path, node) => {
                let step = vec![(self.entry(&path), Some(self.add(&path, node)))];
                names.insert(path, node);
                step
            }
            NameChange::Remove(path) => {
                names.remove(&path);
                self.numbers.remove(&path);
                vec![(self.entry(&path), None)]
            }
            NameChange::Rename { from, to } => {
                let target = names.get(&from).map(|node| match node {
                    Node::Dir => Target::Dir(self.number_of(&from)),
                    Node::File(inode) => Target::File(*inode),
                });
                rename(names, &from, &to);
                rename(&mut self.numbers, &from, &to);
                vec![(self.entry(&from), None), (self.entry(&to), target)]
            }
        };
        self.unsynced.push(step);
    }

    /// Makes the names in a directory durable.
    pub(super) fn sync(&mut self, dir: &Path) {
        let number = self.number_of(dir);
        self.keep(|_, step| step.iter().any(|((dir, _), _)| *dir == number));
    }

    /// Makes one name durable.
    pub(super) fn sync_name(&mut self, path: &Path) {
        let wanted = self.entry(path);
        self.keep(|_, step| step.iter().any(|(entry, _)| *entry == wanted));
    }

    /// Returns the names after a crash that keeps none of the changes.
    pub(super) fn after_lost(&self) -> Names {
        let mut names = Names::new();
        let mut dirs = vec![(0, PathBuf::new())];
        while let Some((number, dir)) = dirs.pop() {
            for ((_, name), target) in self.durable.range((number, PathBuf::new())..(number + 1, PathBuf::new())) {
                let node = match *target {
                    Target::File(inode) => Node::File(inode),
                    Target::Dir(inner) => {
                        dirs.push((inner, dir.join(name)));
                        Node::Dir
                    }
                };
                names.insert(dir.join(name), node);
            }
        }
        names
    }

    /// Returns the names after a crash that keeps a random part of the changes: a prefix, as a journalling file system would,
    /// or any consistent choice, as one without a journal might.
    pub(super) fn after_mixed(&self, rng: &mut Rng) -> Names {
        let mut after = self.clone();
        if rng.below(2) == 0 {
            let kept = usize::try_from(rng.below(self.unsynced.len() as u64 + 1)).unwrap_or(0);
            after.keep(|index, _| index < kept);
        } else {
            after.keep(|_, _| rng.below(2) == 0);
        }
        after.after_lost()
    }

    /// Makes the wanted steps durable, and the earlier steps on the same entries.
    fn keep(&mut self, mut is_wanted: impl FnMut(usize, &Step) -> bool) {
        let mut entries = BTreeSet::new();
        let mut kept = Vec::new();
        for (index, step) in std::mem::take(&mut self.unsynced).into_iter().enumerate().rev() {
            if is_wanted(index, &step) || step.iter().any(|(entry, _)| entries.contains(entry)) {
                entries.extend(step.iter().map(|(entry, _)| entry.clone()));
                kept.push(step);
            } else {
                self.unsynced.push(step);
            }
        }
        self.unsynced.reverse();
        for (entry, target) in kept.into_iter().rev().flatten() {
            match target {
                Some(target) => self.durable.insert(entry, target),
                None => self.durable.remove(&entry),
            };
        }
    }

    fn add(&mut self, path: &Path, node: Node) -> Target {
        match node {
            Node::File(inode) => Target::File(inode),
            Node::Dir => {
                self.last_number += 1;
                self.numbers.insert(path.to_owned(), self.last_number);
                Target::Dir(self.last_number)
            }
        }
    }

    fn number_of(&self, dir: &Path) -> u64 {
        self.numbers.get(dir).copied().unwrap_or(0)
    }

    /// A name in the root is its whole path, which may be absolute or relative.
    fn entry(&self, path: &Path) -> Entry {
        match path.parent().filter(|dir| !is_root(dir)) {
            Some(dir) => (self.number_of(dir), path.file_name().unwrap_or_default().into()),
            None => (0, path.to_owned()),
        }
    }
}

fn rename<T>(names: &mut BTreeMap<PathBuf, T>, from: &Path, to: &Path) {
    let moved: Vec<PathBuf> = names.keys().filter(|path| path.starts_with(from)).cloned().collect();
    for old in moved {
        if let (Some(node), Ok(rest)) = (names.remove(&old), old.strip_prefix(from)) {
            let new = if rest.as_os_str().is_empty() { to.to_owned() } else { to.join(rest) };
            names.insert(new, node);
        }
    }
}

/// The root and the current directory always exist.
pub(super) fn is_root(path: &Path) -> bool {
    path.as_os_str().is_empty() || path == Path::new("/")
}
