//! [`FileStore`]: a stream's messages in block files.
//!
//! A stream's directory holds `msgs/` with the blocks `N.blk`, their keys `N.key` in an encrypted store, the state
//! `index.db`, the expiries `thw.db` and the schedules `sched.db`; beside `msgs/` lie the positions `sources.db`.

pub(crate) mod backing;
mod block_notes;
mod chunk_tables;
mod conversion;
mod current_block;
mod evidence;
mod first_key;
mod key_rotation;
mod lengths;
mod maps;
mod message_ids;
mod names;
mod open;
mod open_block;
mod positions;
pub(crate) mod quarantine;
mod reading;
mod recovery;
mod snapshot;
mod sources_copy;
mod staged_files;
mod state_files;

use clock::Timestamp;

use crate::blocks::BlockStore;
use crate::config::StoreConfig;
use crate::error::Result;
use crate::location::StoreLocation;
use crate::replica_store::ReplicaStore;

pub(crate) use backing::BLOCK_NUMBER_MAX;
pub use backing::FileBacking;
pub use evidence::Evidence;
pub(crate) use maps::MapFiles;
pub(crate) use message_ids::{MESSAGE_IDS, OLD_MESSAGE_IDS};
pub(crate) use open_block::{NextPiece, OpenBlock};
pub(crate) use positions::{POSITIONS, PositionsFile};
pub use positions::{PREDECESSOR, SOURCE_TIME_PREFIX, SOURCES_SINCE};
pub use sources_copy::before_damage;
pub use staged_files::CATCH_UP;
pub(crate) use staged_files::StagedFiles;

/// A stream's messages in block files.
pub type FileStore = BlockStore<FileBacking>;

impl FileStore {
    /// Returns the store as a trait object. Other crates call this instead of converting a `Box`, which would compile all methods
    /// of the store again in each of them.
    #[inline(never)]
    pub fn boxed(self) -> Box<dyn ReplicaStore> {
        Box::new(self)
    }

    /// Begins a stream in the directory that [`StoreDirectory::create_stream`](crate::StoreDirectory::create_stream) has made.
    ///
    /// # Errors
    /// The disk fails or is full, or there is a block already.
    pub fn create(location: StoreLocation, config: StoreConfig) -> Result<Self> {
        open::create(location, config)
    }

    /// Opens a stream's directory, or makes it.
    ///
    /// The state comes from `index.db` if that fits the blocks, else from the blocks. Damage is stepped over and
    /// reported by [`BlockStore::lost`]; no bytes are removed because of it. `now` decides what has expired. Blocks that are
    /// not encrypted as configured are read as they are, and encrypted one by one by [`BlockStore::maintain`]. What only the
    /// previous key opens is opened by the current one from then on.
    ///
    /// # Errors
    /// The disk fails, or the keys do not fit: then no file was touched.
    pub fn open(location: StoreLocation, config: StoreConfig, now: Timestamp) -> Result<Self> {
        open::open(location, config, now)
    }
}

#[cfg(test)]
mod batch_tests;
#[cfg(test)]
mod conversion_tests;
#[cfg(test)]
mod damage_tests;
#[cfg(test)]
mod evidence_tests;
#[cfg(test)]
mod full_disk_tests;
#[cfg(test)]
mod lengths_tests;
#[cfg(test)]
mod maintenance_tests;
#[cfg(test)]
mod open_files_tests;
#[cfg(test)]
mod open_names_tests;
#[cfg(test)]
mod positions_tests;
#[cfg(test)]
mod purge_tests;
#[cfg(test)]
mod side_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod time_tests;
#[cfg(test)]
mod unreadable_tests;
#[cfg(test)]
mod window_tests;
