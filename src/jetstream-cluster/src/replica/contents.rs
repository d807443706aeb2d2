//! [`Contents`]: the state of a replica, from the files that it finds to the stream that it leads.
//!
//! Opening a store at its mark cuts off what the blocks hold after it. So the files of a replica in doubt stay closed until a new
//! group begins from them, or a transfer replaces them.

use jetstream::Turn;
use jetstream_api::StreamConfig;
use raft_group::{Store, StoredLog};

use super::leading::Leading;
use crate::{Applied, Found, FoundMark, LocalFault, ReplicaHome};

/// What a replica has of its stream.
#[derive(Debug)]
pub(super) enum Contents {
    /// The state before the first entry. Files that exist were made from the log, which makes them again.
    Empty,
    /// Closed files with a mark.
    Marked(Box<FoundMark>),
    /// Closed files that no mark describes.
    Unmarked,
    /// The applied state.
    Following(Box<Applied>),
    /// The applied state, and the stream on it.
    Leading(Box<Leading>),
    /// The replica has ended.
    Ended,
}

impl Contents {
    /// Looks at the files. `logs` are those that may still be replayed.
    ///
    /// # Errors
    /// The mark cannot be read for another reason than damage.
    pub(super) fn find(home: &ReplicaHome, logs: &[StoredLog]) -> Result<Self, LocalFault> {
        Ok(match home.find() {
            Found::Nothing => Self::Empty,
            Found::Marked(found) if found.raft_mark().is_some() => Self::Marked(found),
            Found::Damaged(fault) if !is_damage(&fault) => return Err(fault),
            Found::Marked(_) | Found::Unmarked | Found::Damaged(_) => Self::without_mark(logs),
        })
    }

    /// Returns the contents of files whose mark is missing or useless. A log that was never compacted needs none.
    pub(super) fn without_mark(logs: &[StoredLog]) -> Self {
        let mut used = logs.iter().filter(|log| log.state.last > 0).peekable();
        if used.peek().is_some() && used.all(|log| log.state.start.index == 0) { Self::Empty } else { Self::Unmarked }
    }

    /// Describes the contents to a new participant.
    pub(super) fn store(&self) -> Store {
        match self {
            Self::Empty | Self::Ended => Store::Empty,
            Self::Marked(found) => found.raft_mark().map_or(Store::Unmarked, Store::Marked),
            Self::Unmarked | Self::Following(_) | Self::Leading(_) => Store::Unmarked,
        }
    }

    /// Opens files that are empty or have a mark.
    ///
    /// # Errors
    /// They do not fit their mark, or the disk fails. They count as unmarked then.
    pub(super) fn open_known(&mut self, home: &ReplicaHome, config: &StreamConfig) -> Result<(), LocalFault> {
        *self = match std::mem::replace(self, Self::Unmarked) {
            Self::Empty => {
                if !matches!(home.find(), Found::Nothing) {
                    home.delete()?;
                }
                Self::Following(Box::new(home.create(config.clone())?))
            }
            Self::Marked(found) => Self::Following(Box::new(home.open(*found)?)),
            other @ (Self::Unmarked | Self::Following(_) | Self::Leading(_) | Self::Ended) => other,
        };
        Ok(())
    }

    /// Returns the applied state, and opens the files first if they are closed.
    ///
    /// # Errors
    /// They cannot be opened, or the replica has ended.
    pub(super) fn open(
        &mut self,
        home: &ReplicaHome,
        config: &StreamConfig,
        turn: &mut Turn<'_>,
    ) -> Result<&mut Applied, LocalFault> {
        match self {
            Self::Empty => self.open_known(home, config)?,
            // A group begins from these files, so no transfer will replace them. The other servers may supply what they lack.
            Self::Marked(_) => {
                if let Self::Marked(found) = std::mem::replace(self, Self::Unmarked) {
                    home.write_meta(&found.config)?;
                    *self = Self::Following(Box::new(found.salvage(&home.local)?));
                }
            }
            Self::Unmarked => *self = Self::Following(Box::new(home.salvage(config.clone(), turn)?)),
            Self::Following(_) | Self::Leading(_) | Self::Ended => {}
        }
        self.applied_mut().ok_or_else(|| LocalFault::Stopped { reason: "it has ended".to_owned() })
    }

    pub(super) fn applied(&self) -> Option<&Applied> {
        match self {
            Self::Following(applied) => Some(applied),
            Self::Leading(leading) => Some(leading.leader.applied()),
            Self::Empty | Self::Marked(_) | Self::Unmarked | Self::Ended => None,
        }
    }

    pub(super) fn applied_mut(&mut self) -> Option<&mut Applied> {
        match self {
            Self::Following(applied) => Some(applied),
            Self::Leading(leading) => Some(leading.leader.applied_mut()),
            Self::Empty | Self::Marked(_) | Self::Unmarked | Self::Ended => None,
        }
    }

    pub(super) fn leading(&mut self) -> Option<&mut Leading> {
        if let Self::Leading(leading) = self { Some(leading) } else { None }
    }

    /// Takes the applied state of a follower. Any other contents are dropped.
    pub(super) fn take(&mut self) -> Option<Applied> {
        if let Self::Following(applied) = std::mem::replace(self, Self::Ended) { Some(*applied) } else { None }
    }
}

/// Whether the blocks do not fit a mark that could be read.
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
    !is_newer && !matches!(fault, LocalFault::Mark(_) | LocalFault::Unsupported { .. })
}
