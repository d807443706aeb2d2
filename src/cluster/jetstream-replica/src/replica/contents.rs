//! [`Contents`]: the state of a replica, from the files that it finds to the stream that it leads.
//!
//! Opening a store at its snapshot cuts off what the blocks hold after it, because the log is expected to write that
//! again. An untrusted log may not. So the files of an untrusted replica stay closed until a group is bootstrapped from
//! them, a repair needs them, or a transfer replaces them.

use jetstream::StreamContext;
use jetstream_api::StreamConfig;
use raft_group::{Store, StoredLog};

use crate::applied::GroupPoint;
use crate::{Applied, FoundFiles, FoundSnapshot, LocalFault, ReplicaFiles, StreamLeader};

/// The state of a replica's store.
#[derive(Debug)]
pub(super) enum Contents {
    /// The state before the first entry. Files that exist were made from the log, which makes them again.
    Empty,
    /// Closed files with a snapshot.
    WithSnapshot(Box<FoundSnapshot>),
    /// Closed files that no snapshot describes.
    WithoutSnapshot,
    /// The applied state.
    Following(Box<Applied>),
    /// The applied state, and the stream on it.
    Leading(Box<StreamLeader>),
    /// The replica has ended.
    Ended,
}

impl Contents {
    /// Looks at the files. `logs` are those that may still be replayed.
    ///
    /// # Errors
    /// The snapshot cannot be read for another reason than damage.
    pub(super) fn find(files: &ReplicaFiles, logs: &[StoredLog]) -> Result<Self, LocalFault> {
        Ok(match files.find() {
            FoundFiles::Nothing if !logs.is_empty() && files.has_left_group()? => Self::WithoutSnapshot,
            FoundFiles::Nothing => Self::Empty,
            FoundFiles::WithSnapshot(found) if found.raft_snapshot().is_some() => Self::WithSnapshot(found),
            FoundFiles::Damaged(fault) if !is_damage(&fault) => return Err(fault),
            FoundFiles::WithSnapshot(_) | FoundFiles::WithoutSnapshot | FoundFiles::Damaged(_) => {
                Self::without_snapshot(files, logs)?
            }
        })
    }

    /// Returns the contents of files whose snapshot is missing or useless. A log that was never compacted needs none.
    pub(super) fn without_snapshot(files: &ReplicaFiles, logs: &[StoredLog]) -> Result<Self, LocalFault> {
        let mut used = logs.iter().filter(|log| log.state.last > 0).peekable();
        let is_whole = used.peek().is_some() && used.all(|log| log.state.start.index == 0);
        Ok(if is_whole && !files.has_left_group()? { Self::Empty } else { Self::WithoutSnapshot })
    }

    /// Describes the contents to a new local peer.
    pub(super) fn store(&self) -> Store {
        match self {
            Self::Empty | Self::Ended => Store::Empty,
            Self::WithSnapshot(found) => found.raft_snapshot().map_or(Store::WithoutSnapshot, Store::WithSnapshot),
            Self::WithoutSnapshot | Self::Following(_) | Self::Leading(_) => Store::WithoutSnapshot,
        }
    }

    /// Opens files that are empty or have a snapshot.
    ///
    /// # Errors
    /// They do not fit their snapshot, or the disk fails. They count as having no snapshot then.
    pub(super) fn open_known(&mut self, files: &ReplicaFiles, config: &StreamConfig) -> Result<(), LocalFault> {
        *self = match std::mem::replace(self, Self::WithoutSnapshot) {
            Self::Empty => {
                if !matches!(files.find(), FoundFiles::Nothing) {
                    files.delete()?;
                }
                Self::Following(Box::new(files.create(config.clone())?))
            }
            Self::WithSnapshot(found) => Self::Following(Box::new(files.open(*found)?)),
            other @ (Self::WithoutSnapshot | Self::Following(_) | Self::Leading(_) | Self::Ended) => other,
        };
        Ok(())
    }

    /// Returns the applied state, and opens the files first if they are closed.
    ///
    /// # Errors
    /// They cannot be opened, or the replica has ended.
    pub(super) fn open(
        &mut self,
        files: &ReplicaFiles,
        config: &StreamConfig,
        context: &mut StreamContext<'_>,
    ) -> Result<&mut Applied, LocalFault> {
        match self {
            Self::Empty => self.open_known(files, config)?,
            // A group is bootstrapped from these files, so no transfer will replace them. The other servers may supply
            // what they lack.
            Self::WithSnapshot(_) => {
                if let Self::WithSnapshot(found) = std::mem::replace(self, Self::WithoutSnapshot) {
                    files.write_meta(&found.config)?;
                    *self = Self::Following(Box::new(found.salvage(&files.local)?));
                }
            }
            Self::WithoutSnapshot => *self = Self::Following(Box::new(files.salvage(config.clone(), context)?)),
            Self::Following(_) | Self::Leading(_) | Self::Ended => {}
        }
        self.applied_mut().ok_or_else(|| LocalFault::Stopped { reason: "it has ended".to_owned() })
    }

    pub(super) fn applied(&self) -> Option<&Applied> {
        match self {
            Self::Following(applied) => Some(applied),
            Self::Leading(leader) => Some(leader.applied()),
            Self::Empty | Self::WithSnapshot(_) | Self::WithoutSnapshot | Self::Ended => None,
        }
    }

    /// Returns the last entry with data that the store has, if its lineage is known.
    pub(super) fn last_entry(&self) -> Option<GroupPoint> {
        if let Self::WithSnapshot(found) = self { found.lineage().last() } else { self.applied()?.lineage.last() }
    }

    pub(super) fn applied_mut(&mut self) -> Option<&mut Applied> {
        match self {
            Self::Following(applied) => Some(applied),
            Self::Leading(leader) => Some(leader.applied_mut()),
            Self::Empty | Self::WithSnapshot(_) | Self::WithoutSnapshot | Self::Ended => None,
        }
    }

    pub(super) fn leader(&mut self) -> Option<&mut StreamLeader> {
        if let Self::Leading(leader) = self { Some(leader) } else { None }
    }

    /// Takes the applied state of a follower. Any other contents are dropped.
    pub(super) fn take(&mut self) -> Option<Applied> {
        if let Self::Following(applied) = std::mem::replace(self, Self::Ended) { Some(*applied) } else { None }
    }
}

/// Whether the blocks do not fit a snapshot that could be read.
pub(super) fn is_damage_to_blocks(fault: &LocalFault) -> bool {
    matches!(fault, LocalFault::Store(error @ store::Error::Format { .. }) if !error.is_newer())
}

/// Whether a fault shows that files are damaged. A newer version or a failing disk do not: the files may be good.
///
/// A key file that cannot be opened is damaged, because a server with a wrong key cannot open its log and does not start.
pub(super) fn is_damage(fault: &LocalFault) -> bool {
    if let LocalFault::Store(store::Error::Disk(error)) = fault {
        return error.is_not_found();
    }
    let is_newer = matches!(fault, LocalFault::Store(error) if error.is_newer());
    !is_newer && !matches!(fault, LocalFault::Snapshot(_) | LocalFault::Unsupported { .. })
}
