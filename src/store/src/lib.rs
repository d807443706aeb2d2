//! Messages and consumer state, on disk and in memory. The crate `store-format` has the bytes of the files, and
//! `store-backup` reads them without this engine.
//!
//! **Invariants:** files are reached only through `disk`; time is an input; what other servers wrote is read byte for
//! byte, and what is written here they can read. Nothing acknowledged is lost by a crash, what was deleted stays
//! deleted, and no sequence is given out twice.
//!
//! **Side state.** A stream reports its schedules ([`StreamStore::schedules`], [`StreamStore::set_schedules`],
//! [`StreamStore::set_schedule`], [`StreamStore::remove_schedule`]; `sched.db`) and the positions of its sources
//! ([`StreamStore::sources`], [`StreamStore::set_sources`], [`StreamStore::set_source`]; `sources.db`). The store
//! writes them with its state, so the next start need not read every message. After a start, the stream takes the
//! entries, reads the messages from the stamp on, sets the result, and from then on reports every change. The store
//! reads times to live from the headers itself. Positions are also written with their messages, to the file `positions`.
//!
//! **Maintenance** that a server calls from time to time: [`StreamStore::maintain`] (blocks, state), and
//! [`StreamStore::scrub`] as [`ScrubPace`] allows.

#[cfg(test)]
mod agreement_tests;
mod blocks;
mod config;
mod consumer;
mod consumer_store;
#[cfg(test)]
mod crash_tests;
mod directory;
mod error;
mod expiry;
mod file;
mod filter;
#[cfg(test)]
mod fixtures;
mod held_snapshot;
mod journal;
mod key_copy;
mod ledger;
mod memory;
mod message;
mod meta_pair;
#[cfg(test)]
mod model_tests;
mod own_name;
mod per_subject;
mod permit;
mod replica_store;
pub mod rules;
mod scrub_pace;
mod snapshot_write;
mod staged;
mod staging;
mod state;
mod store_level;
mod stream_store;
mod sync_request;
mod usage;
mod witness;

pub use blocks::{Backing, BlockStore, MessageReader, NoBacking, ScrubStep, SideFiles, supersedes};
pub use config::{Durability, Limits, StoreConfig};
pub use consumer::{
    ConsumerLocation, ConsumerRecovery, FileConsumerStore, MemoryConsumerStore, StateWrite, SwitchChange,
};
pub use consumer_store::{AckPolicy, ConsumerRefusal, ConsumerStore, ConsumerStoreConfig, Delivery, LastActive};
pub use directory::{
    CLUSTER_DIRECTORIES, Deletion, DirectoryKeys, FoundAsset, KeptStream, Label, StoreDirectory, sync_names,
};
pub use error::{Error, Refusal, Result};
pub use expiry::message_ttl;
pub use file::{CATCH_UP, FileBacking, FileStore, SOURCES_SINCE, StoreKeys, StoreLocation};
pub use filter::Filter;
pub use held_snapshot::{HeldSnapshot, Hold};
pub use journal::CreationJournal;
pub use ledger::Position;
pub use memory::MemoryStore;
pub use message::{NewMessage, StoredMessage, header_value};
pub use meta_pair::MetaProblem;
pub use replica_store::{Ahead, ReplicaStore};
pub use scrub_pace::ScrubPace;
pub use snapshot_write::{SnapshotOutcome, SnapshotWrite};
pub use staging::{Base, Fetch, Staging, StagingAccess};
pub use state::{Appended, FilteredState, Lost, Purge, Purged, Removal, StreamState, SubjectState};
pub use store_level::{LevelError, check_level, raise_level, read_level};
pub use stream_store::StreamStore;
pub use sync_request::{SyncOutcome, SyncRequest};
pub use usage::{RemovedMessage, UsageChange};
