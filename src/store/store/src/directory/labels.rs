//! What a store directory says about the place of its streams in a cluster, and moving a stream out of the way.

use std::path::PathBuf;

use store_scan::meta_files::MetaProblem;

use super::{FoundAsset, StoreDirectory, check_name, found};
use crate::StorePaths;
use crate::error::Result;
use crate::meta_pair::create_dir_durably;
use crate::snapshot_write::SNAPSHOT;

/// Where a server of a cluster has its Raft log, and its copy of the cluster's table, as [names](StorePaths).
pub const CLUSTER_DIRECTORIES: [&str; 2] = ["nats-rs/raft", "nats-rs/meta"];

/// Exists from a server's first start in a cluster until the streams that it brings along are entered.
const ENTERING: &str = "nats-rs/meta/entering";
/// Exists from the same start, on the store of a nats-server, until all servers of its cluster have entered theirs.
const TAKING_OVER: &str = "nats-rs/meta/taking-over";
pub(super) const SET_ASIDE: &str = "set-aside";

const LABEL_LEN_MAX: u64 = 1 << 16;

/// A small text file among our own files of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    /// The cluster does not know the stream. The text is the reason.
    Orphan,
    /// An operator wants the cluster to take the stream over. Each line names a server that has a replica of it.
    Adopt,
    /// The stream has left a Raft group, so its files have changes that no log has. It has no text.
    Standalone,
}

impl Label {
    /// Returns the file of this label in a store directory.
    pub fn path(self, paths: &StorePaths, account: &str, stream: &str) -> PathBuf {
        let name = match self {
            Self::Orphan => "orphan",
            Self::Adopt => "adopt",
            Self::Standalone => "standalone",
        };
        paths.own_stream_dir(account, stream).join(name)
    }
}

impl StoreDirectory {
    /// Whether a server has used the directory as a member of a cluster. Its first start as one writes this file.
    pub fn is_clustered(&self) -> disk::Result<bool> {
        self.disk.exists(&self.paths.resolve(CLUSTER_DIRECTORIES[0]).join("doubt"))
    }

    /// Whether a run has begun to enter the directory's streams into a cluster, and has not finished.
    pub fn is_adopting(&self) -> disk::Result<bool> {
        self.disk.exists(&self.paths.resolve(ENTERING))
    }

    /// Sets what [`StoreDirectory::is_adopting`] returns. Durable on return.
    pub fn set_adopting(&self, is_adopting: bool) -> Result<()> {
        self.set_mark(ENTERING, is_adopting)
    }

    /// Whether servers of the cluster of nats-servers that this one has belonged to may still be missing.
    pub fn is_taking_over(&self) -> disk::Result<bool> {
        self.disk.exists(&self.paths.resolve(TAKING_OVER))
    }

    /// Sets what [`StoreDirectory::is_taking_over`] returns. Durable on return.
    pub fn set_taking_over(&self, is_taking_over: bool) -> Result<()> {
        self.set_mark(TAKING_OVER, is_taking_over)
    }

    fn set_mark(&self, name: &str, is_set: bool) -> Result<()> {
        let dir = self.paths.resolve(CLUSTER_DIRECTORIES[1]);
        let path = self.paths.resolve(name);
        if is_set {
            create_dir_durably(&*self.disk, &dir)?;
            return Ok(self.disk.replace(&path, b"")?);
        }
        self.disk.remove_file(&path)?;
        Ok(self.disk.sync_dir(&dir)?)
    }

    /// Returns one stream as [`StoreDirectory::streams`] lists it.
    ///
    /// # Errors
    /// The name is invalid, or the disk fails; the same goes for all that follow.
    pub fn stream(&self, account: &str, stream: &str) -> Result<Option<FoundAsset>> {
        check_name(account)?;
        check_name(stream)?;
        let dir = self.streams_dir(account).join(stream);
        if !self.disk.exists(&dir)? {
            return Ok(None);
        }
        let read = self.stream_meta(account, stream).read();
        let is_unmade = matches!(read, Ok(Err(MetaProblem::Missing { .. }))) && self.is_unmade(&dir)?;
        Ok((!is_unmade).then(|| found(read, stream.to_owned())))
    }

    /// Returns the file of a stream's snapshot, which only replicas have.
    pub fn snapshot_path(&self, account: &str, stream: &str) -> PathBuf {
        self.own_stream_dir(account, stream).join(SNAPSHOT)
    }

    /// Returns the text of a label, or `None` if the stream does not have it.
    pub fn label(&self, account: &str, stream: &str, label: Label) -> Result<Option<String>> {
        match self.disk.read_past_damage(&label.path(&self.paths, account, stream), LABEL_LEN_MAX) {
            Err(error) if error.is_not_found() => Ok(None),
            read => Ok(Some(String::from_utf8_lossy(&read?).into_owned())),
        }
    }

    /// Gives a stream a label, or removes it. Durable on return.
    pub fn set_label(&self, account: &str, stream: &str, label: Label, text: Option<&str>) -> Result<()> {
        if self.label(account, stream, label)?.as_deref() == text {
            return Ok(());
        }
        let dir = self.own_stream_dir(account, stream);
        let path = label.path(&self.paths, account, stream);
        if let Some(text) = text {
            create_dir_durably(&*self.disk, &dir)?;
            return Ok(self.disk.replace(&path, text.as_bytes())?);
        }
        self.disk.remove_file(&path)?;
        Ok(self.disk.sync_dir(&dir)?)
    }

    /// Moves a stream to `nats-rs/set-aside/N`, so that its name is free. Returns that directory, which is a store
    /// directory itself. Durable on return.
    pub fn set_aside(&self, account: &str, stream: &str) -> Result<PathBuf> {
        check_name(account)?;
        check_name(stream)?;
        let mut aside = self.clone();
        let has_own = self.disk.exists(&self.own_stream_dir(account, stream))?;
        for number in 1_u64.. {
            aside = self.at(&self.paths.kept_dir(SET_ASIDE).join(number.to_string()));
            // A crash between the two moves leaves our own files there. The rest follows them, unless there are new ones by now.
            let is_taken = has_own && self.disk.exists(&aside.own_stream_dir(account, stream))?;
            if !is_taken && !self.disk.exists(&aside.streams_dir(account).join(stream))? {
                break;
            }
        }
        self.move_stream(&aside, account, stream)?;
        Ok(aside.root().to_owned())
    }

    /// Moves a stream to another store directory, durably.
    pub(super) fn move_stream(&self, aside: &Self, account: &str, stream: &str) -> Result<()> {
        // Our own files go first: a snapshot that stayed behind could be taken for that of the next stream.
        let own = (self.own_stream_dir(account, stream), aside.own_stream_dir(account, stream));
        for (from, to) in [own, (self.streams_dir(account).join(stream), aside.streams_dir(account).join(stream))] {
            if let (true, Some(from_dir), Some(to_dir)) = (self.disk.exists(&from)?, from.parent(), to.parent()) {
                // A stream that was created without a sync may never have had one.
                disk::sync_tree(&*self.disk, &from, 0)?;
                // Streams that are moved at the same time share directories, whose syncs may be under way.
                self.disk.create_dir_all(to_dir)?;
                disk::sync_path(&*self.disk, to_dir)?;
                self.disk.move_tree(&from, &to)?;
                self.disk.sync_dir(to_dir)?;
                self.disk.sync_dir(from_dir)?;
            }
        }
        Ok(())
    }

    /// Returns directory, account and name of each stream that [`StoreDirectory::set_aside`] has moved and that still exists.
    pub fn streams_set_aside(&self) -> Result<Vec<(PathBuf, String, String)>> {
        let mut found = Vec::new();
        // The offline commands name their directories by time.
        for (_, aside) in self.kept_stores(SET_ASIDE)?.iter().filter(|(name, _)| name.parse::<u64>().is_ok()) {
            found.extend(
                aside.stream_names()?.into_iter().map(|(account, name)| (aside.root().to_owned(), account, name)),
            );
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use disk::{CrashOutcome, SimDisk};

    use super::*;
    use crate::Durability;

    #[test]
    fn a_new_stream_does_not_inherit_that_an_earlier_one_has_left_its_group() {
        let open = |disk: &SimDisk| StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
        let disk = SimDisk::new(0);
        let directory = open(&disk);
        let location = directory.create_stream("A", "S", b"{}").unwrap();
        directory.set_label("A", "S", Label::Standalone, Some("")).unwrap();
        // A power failure can leave only the own files of a stream whose deletion was not synced.
        directory.disk().remove_tree(&location.dir).unwrap();

        // A replica is created without a sync.
        directory.with_durability(Durability::Written).create_stream("A", "S", b"{}").unwrap();
        assert_eq!(directory.label("A", "S", Label::Standalone).unwrap(), None);
        let restarted = open(&disk.after_crash(CrashOutcome::Lost));
        assert_eq!(restarted.label("A", "S", Label::Standalone).unwrap(), None);
    }

    #[test]
    fn a_stream_is_set_aside_after_a_crash_at_any_step_of_the_first_attempt() {
        for steps in 0..20 {
            let open = |disk: &SimDisk| StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
            let disk = SimDisk::new(0);
            open(&disk).create_stream("A", "S", b"{}").unwrap();
            disk.crash_at(disk.changes() + steps);
            let _fails_at_the_crash = open(&disk).set_aside("A", "S");
            let directory = open(&disk.after_crash(CrashOutcome::Kept));
            if directory.stream("A", "S").unwrap().is_some() {
                directory.set_label("A", "S", Label::Orphan, Some("unknown")).unwrap();
                directory.set_aside("A", "S").unwrap();
            }
            assert_eq!(directory.streams_set_aside().unwrap().len(), 1, "after {steps} steps");
        }
    }
}
