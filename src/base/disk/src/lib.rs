//! The door to files: everything that is stored goes through [`Disk`] and [`File`].
//!
//! Two implementations exist: [`RealDisk`] on the operating system, and [`SimDisk`] in memory, which can lose,
//! tear and reorder what was not synced, run full, fail and damage bytes, all repeatably from a seed.
//!
//! **Invariant:** nothing here knows what the bytes mean.

mod access;
mod buffers;
mod dir_lock;
mod durable_names;
mod error;
mod gathering;
mod open_files;
mod real;
mod removal;
mod room;
mod sim;
mod spare;
mod sync_estimate;
mod sync_pool;
mod thread_group;
mod unreadable;
mod waits;
mod workers;

pub use access::{Advice, DirEntry, Disk, File, Metadata, OpenMode};
pub use buffers::Buffers;
pub use dir_lock::DirLock;
pub use durable_names::{sync_path, sync_tree};
pub use error::{Error, Operation, Result};
pub use gathering::Gathering;
pub use open_files::{IdleFile, OpenFiles};
pub use real::RealDisk;
pub use removal::remove_left_open;
pub use room::check_room;
pub use sim::{CrashOutcome, Fault, FaultKind, SimDisk};
pub use spare::SpareDisk;
pub use sync_estimate::{QUICK_SYNC_MAX, SyncEstimate, SyncHistory, sync_allowance};
pub use sync_pool::side_by_side;
pub use thread_group::ThreadGroup;
pub use unreadable::{FILLER, Salvaged, read_past_damage, unreadable_reads};
pub use waits::{ClosedAside, Diskless, assert_may_wait, hangs, may_wait, sync_estimate, wait_for, waiting_for};
pub use workers::work_in_order;
