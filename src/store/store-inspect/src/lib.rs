//! Stores that no server has open: finding what is wrong with them, and repairing it.
//!
//! Everything is read through `store-scan`, whose modules this crate exports too, so a store that no server opens can
//! still be read. **Invariants:** files are reached only through `disk`. Only [`change`] writes to a store, and always
//! through its journal. The server does not depend on this crate.
//!
//! | module | owns |
//! |---|---|
//! | [`verify`], [`finding`] | what is wrong with a store |
//! | [`backup`] | what is wrong with a backup |
//! | [`digest`] | the hash of a stream's messages |
//! | [`change`] | plans, applying and undoing them |
//! | [`raft`] | the Raft groups of nats-server: peers, term, log, snapshots |

pub mod backup;
#[cfg(test)]
#[path = "../../store-backup/src/fixtures.rs"]
mod backup_fixtures;
pub mod change;
pub mod digest;
pub mod finding;
#[cfg(test)]
#[expect(dead_code, reason = "shared with the tests of `store`, which use the rest")]
#[path = "../../store/src/fixtures.rs"]
mod fixtures;
mod missing;
#[cfg(test)]
#[path = "../../../../tests/suites/fuzz/mutate.rs"]
mod mutate;
pub mod raft;
mod replica;
#[cfg(test)]
mod tests;
pub mod verify;

pub use missing::{missing_consumers, missing_streams};
pub use replica::{is_replicated, refuse_cluster_for_go, refuse_if_clustered, refuse_new_config};
#[cfg(test)]
use store::{Limits, StoreConfig, StoreKeys, StoreLocation};
pub use store_backup::store_error;
pub use store_scan::{
    InspectError, Result, asset, block, block_scan, consumer, contents, index_status, key_ring, layout, lost_record,
    messages, runs, shortfall, stream,
};
