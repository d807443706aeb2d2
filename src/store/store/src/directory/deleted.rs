//! The files of deleted streams that a server keeps for a while, and other store directories inside of this one.
//!
//! Each stream has a store directory of its own, `nats-rs/.deleted/TIME-ENTRY-HASH`. TIME is that of the deletion in
//! nanoseconds, ENTRY is [`Deletion::applied`] or empty, and HASH separates streams that are deleted at the same time.
//! `.GROUP.TERM.INDEX` follows if there is a [`Deletion::log_end`]; earlier releases take it for a part of HASH.
//!
//! The log and the snapshot of a replica do not return with an undeletion. So before its files move here, it applies
//! its whole log, committed or not, finishes its erasures, and writes its consumers and message IDs. If the move fails,
//! the files are deleted, because a deletion must work on a full disk.

use std::path::Path;

use clock::Timestamp;

use super::{StoreDirectory, check_name};
use crate::StorePaths;
use crate::error::Result;

pub(super) const DELETED: &str = ".deleted";

/// When and in which state a stream was deleted on this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deletion {
    pub time: Timestamp,
    /// The last entry of its Raft log that its files include, or 0 without a log. `None` if it was not stopped cleanly for
    /// the deletion, so that its files may be outdated.
    pub applied: Option<u64>,
    /// Group, term and index of the last entry of its Raft log, if that log is trusted and the files include all of it.
    pub log_end: Option<[u64; 3]>,
}

/// The files of a deleted stream.
#[derive(Clone, Debug)]
pub struct KeptStream {
    /// A store directory that has only this stream.
    pub directory: StoreDirectory,
    pub account: String,
    pub name: String,
    /// Its end.
    pub deletion: Deletion,
}

impl Deletion {
    fn of_directory(name: &str) -> Option<Self> {
        let (start, hash) = name.rsplit_once('-')?;
        let (time, applied) = start.rsplit_once('-')?;
        let numbers: Option<Vec<u64>> = hash.split('.').skip(1).map(|number| number.parse().ok()).collect();
        let log_end = numbers.and_then(|numbers| numbers.try_into().ok());
        Some(Self { time: Timestamp::from_nanos(time.parse().ok()?), applied: applied.parse().ok(), log_end })
    }
}

impl StoreDirectory {
    /// Returns its path.
    pub fn root(&self) -> &Path {
        &self.paths.store_dir
    }

    /// Returns another store directory with the same disk and keys.
    pub fn at(&self, root: &Path) -> Self {
        Self { paths: StorePaths::beside(root).into(), journal: None, ..self.clone() }
    }

    /// Returns the store directories in all places for this kind of kept streams, with their names.
    pub(super) fn kept_stores(&self, kind: &str) -> Result<Vec<(String, Self)>> {
        let mut found = Vec::new();
        for dir in self.paths.kept_dirs(&*self.disk, kind)? {
            for name in self.list(&dir)? {
                let directory = self.at(&dir.join(&name));
                found.push((name, directory));
            }
        }
        Ok(found)
    }

    /// Frees the name of a stream, and keeps its files. Durable on return. [`StoreDirectory::take_staged`] brings them back.
    ///
    /// # Errors
    /// The name is invalid, or the disk fails or is full.
    pub fn keep_deleted(&self, account: &str, stream: &str, deletion: Deletion) -> Result<KeptStream> {
        check_name(account)?;
        check_name(stream)?;
        let applied = deletion.applied.map(|index| index.to_string()).unwrap_or_default();
        let hash = crc32c::crc32c(format!("{account}/{stream}").as_bytes());
        let log_end = deletion.log_end.map(|[group, term, index]| format!(".{group}.{term}.{index}"));
        let name = format!("{}-{applied}-{hash:08x}{}", deletion.time.nanos(), log_end.unwrap_or_default());
        let directory = self.at(&self.paths.kept_dir(DELETED).join(name));
        self.move_stream(&directory, account, stream)?;
        Ok(KeptStream { directory, account: account.to_owned(), name: stream.to_owned(), deletion })
    }

    /// Returns the deleted streams that are kept, and removes what a crash has left of others. No stream may be deleted meanwhile.
    pub fn recover_deleted(&self) -> Result<Vec<KeptStream>> {
        let mut found = Vec::new();
        for (name, directory) in self.kept_stores(DELETED)? {
            let Some(deletion) = Deletion::of_directory(&name) else { continue };
            match directory.stream_names()?.pop() {
                Some((account, name)) => found.push(KeptStream { directory, account, name, deletion }),
                None => self.discard(&directory)?,
            }
        }
        Ok(found)
    }

    /// Returns account and name of each stream, without reading their files.
    pub fn stream_names(&self) -> Result<Vec<(String, String)>> {
        let mut found = Vec::new();
        for account in self.accounts()? {
            found.extend(self.list(&self.streams_dir(&account))?.into_iter().map(|name| (account.clone(), name)));
        }
        Ok(found)
    }
}

impl KeptStream {
    /// Removes the files. The stream is hidden first, so that a crash leaves no part of it that could be brought back.
    pub fn discard(&self) -> Result<()> {
        let disk = &self.directory.disk;
        let streams = self.directory.streams_dir(&self.account);
        if disk.exists(&streams.join(&self.name))? {
            disk.rename(&streams.join(&self.name), &streams.join(DELETED))?;
            disk.sync_dir(&streams)?;
            // On its own, because it may be a link to another disk.
            disk.remove_tree(&streams.join(DELETED))?;
        }
        self.directory.discard(&self.directory)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use disk::{CrashOutcome, SimDisk};

    use super::*;

    const DELETION: Deletion = Deletion { time: Timestamp::from_nanos(5), applied: Some(7), log_end: None };

    fn open(disk: &SimDisk) -> StoreDirectory {
        StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None)
    }

    /// Counts the readable copies of the stream: in its place, and kept.
    fn copies(disk: &SimDisk) -> usize {
        let kept = open(disk).recover_deleted().unwrap();
        assert!(kept.iter().all(|kept| kept.deletion == DELETION));
        let places = kept.into_iter().map(|kept| kept.directory).chain([open(disk)]);
        places.filter_map(|it| it.stream("A", "S").unwrap()).inspect(|found| assert!(found.meta.is_ok())).count()
    }

    #[test]
    fn the_bytes_of_the_name_of_a_kept_stream_stay() {
        let names = [
            (Some(7), None, "5-7-d8c77105"),
            (None, None, "5--d8c77105"),
            (None, Some([2, 3, 7]), "5--d8c77105.2.3.7"),
        ];
        for (applied, log_end, name) in names {
            let (disk, deletion) = (SimDisk::new(0), Deletion { applied, log_end, ..DELETION });
            open(&disk).create_stream("A", "S", b"{}").unwrap();
            let kept = open(&disk).keep_deleted("A", "S", deletion).unwrap();
            assert_eq!(kept.directory.root(), Path::new("/data/nats-rs/.deleted").join(name));
            assert_eq!(Deletion::of_directory(name), Some(deletion));
        }
    }

    #[test]
    fn a_crash_at_any_step_leaves_the_whole_stream_unless_it_is_discarded() {
        for (steps, discards) in (0..80).flat_map(|steps| [(steps, false), (steps, true)]) {
            let disk = SimDisk::new(0);
            open(&disk).create_stream("A", "S", b"{}").unwrap();
            disk.crash_at(disk.changes() + steps);
            let result = open(&disk).keep_deleted("A", "S", DELETION).and_then(|kept| match discards {
                true => kept.discard(),
                false => open(&disk).take_staged(&kept.directory, "A", "S").map(drop),
            });
            assert!(result.is_ok() || steps < 79, "the last run has no crash");
            for outcome in [CrashOutcome::Kept, CrashOutcome::Lost] {
                let left = copies(&disk.after_crash(outcome));
                assert!(if discards { result.is_err() || left == 0 } else { left > 0 }, "{steps} {outcome:?}");
            }
        }
    }
}
