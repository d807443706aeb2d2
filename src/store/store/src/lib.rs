//! Messages and consumer state, on disk and in memory. The crate `store-format` has the bytes of the files, and
//! `store-scan` reads them without this engine.
//!
//! **Invariants:** files are reached only through `disk`, and time is an input. nats-server and this crate read each
//! other's files. A crash loses nothing that was acknowledged, undoes no removal that was confirmed, and never causes a
//! sequence to be used twice. No byte is deleted because a checksum is wrong. `docs/internals/store.md` lists the
//! files.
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
//!
//! **Tests** use a simulated disk that loses, tears and reorders what was not synced. They stop streams, consumers and
//! the journals at every disk operation, damage each kind of file, and compare the result with a model.
//! `agreement_tests.rs` compares the tools with a start. `cargo test -p nats-rs-store --lib -- --nocapture` prints how much
//! they have tested.

#[cfg(test)]
mod agreement_tests;
mod block_write;
mod blocks;
mod cache_share;
mod config;
mod consumer;
mod consumer_store;
#[cfg(test)]
mod crash_tests;
mod creation_journal;
mod directory;
mod disk_room;
mod error;
#[cfg(test)]
mod expansion_tests;
mod expiry;
mod file;
#[cfg(test)]
mod fixtures;
mod held_snapshot;
#[cfg(test)]
mod high_water_tests;
#[cfg(test)]
mod hold_tests;
mod ledger;
mod location;
mod memory;
mod message;
mod message_journal;
mod meta_pair;
#[cfg(test)]
mod model_tests;
mod per_subject;
mod permit;
mod pieces;
mod placement;
mod removed_ids;
mod replica_store;
mod scrub_pace;
mod snapshot_write;
mod staged;
mod staging;
mod state;
mod state_move;
#[cfg(test)]
mod step_tests;
mod store_level;
mod stream_store;
mod sync_request;
mod usage;

pub use blocks::catalog::lasts::LastSteps;
pub use blocks::expiry_step::ExpiryStep;
pub use blocks::held_messages::{HeldMessages, StoreAccess};
pub use blocks::rewrite_rule::SHORT_DISK_PARTS;
pub use blocks::surplus::{Surplus, SurplusSearch};
pub use blocks::{
    Backing, BlockStore, CacheState, CountSteps, Hold, IdSync, MessageReader, NoBacking, STEP_LEN, Searched, SideFiles,
    StoreMemory, supersedes,
};
pub use config::{Limits, Occupancy, StoreConfig};
pub use consumer::{ConsumerLocation, FileConsumerStore, MemoryConsumerStore, StateWrite};
pub use consumer_store::{ConsumerStore, LastActive};
pub use creation_journal::CreationJournal;
pub use directory::{
    CLUSTER_DIRECTORIES, Deletion, FoundAsset, KeptStream, Label, StoreDirectory, check_name, is_unmade, sync_names,
};
pub use disk_room::{DiskFill, DiskRoom};
pub use error::{Error, Refusal, Result};
pub use expiry::{is_listed_expiry_right, message_ttl, own_expiry};
pub use file::{
    CATCH_UP, Evidence, FileBacking, FileStore, PREDECESSOR, SOURCE_TIME_PREFIX, SOURCES_SINCE, before_damage,
};
pub use held_snapshot::HeldSnapshot;
pub use ledger::Position;
pub use location::{StoreKeys, StoreLocation};
pub use memory::MemoryStore;
pub use message::{NewMessage, StoredMessage, header_value};
pub use message_journal::{JOURNAL_DIRECTORY, JournalError, MessageJournal, Replay, SetAside};
pub use placement::{Placement, Reprieve};
pub use removed_ids::RemovedId;
pub use replica_store::{Ahead, ReplicaStore};
pub use scrub_pace::ScrubPace;
pub use snapshot_write::{SnapshotOutcome, SnapshotWrite};
pub use staging::{Base, Fetch, Staging, StagingAccess};
pub use state::{Appended, FilteredState, Lost, Purge, Purged, Removal, ScrubStep, StreamState, SubjectState};
pub use state_move::move_state;
pub use store_level::{LevelError, check_level, raise_level, read_level};
pub use store_scan::consumer::{
    AckPolicy, ConsumerRecovery, ConsumerRefusal, ConsumerStoreConfig, Delivery, Durability, SwitchChange,
};
pub use store_scan::filter::Filter;
pub use store_scan::key_ring::DirectoryKeys;
pub use store_scan::meta_files::MetaProblem;
pub use store_scan::store_paths::{Layout, LayoutError, SPARE, StorePaths};
pub use stream_store::StreamStore;
pub use sync_request::{SyncOutcome, SyncRequest};
pub use usage::{RemovedMessage, UsageChange};
