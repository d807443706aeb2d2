//! Changing a store: planned first, keeping what is replaced, and undoable.
//!
//! A [`Plan`] is a list of [`Action`]s with a fingerprint of every file that it was made from. [`apply()`] refuses if any
//! of them has changed since. What it replaces, removes or moves is kept in `nats-rs/undo/ID` beside the `jetstream`
//! directory, with a journal that is written ahead of every step, so that [`undo`] works after a crash too.

mod adopt;
mod apply;
mod compaction;
mod detach;
mod give_back;
mod index_build;
mod inventory;
mod join;
mod journal;
#[cfg(test)]
mod kept_tests;
mod keys;
#[cfg(test)]
mod last_sequence_tests;
mod later_use;
mod metadata;
#[cfg(test)]
mod misnamed_tests;
mod orphans;
mod plan;
mod repair;
mod rewrite;
#[cfg(test)]
mod tests;

pub use adopt::{plan_adopt_stream, plan_leave_cluster};
pub use apply::{Applied, Changer, apply};
pub use compaction::{Reclaimable, plan_compaction, reclaimable};
pub use detach::{ClusterState, ReplicaState};
pub use give_back::{STAGING, plan_give_back, plan_tombstones, system_account};
pub use join::{interrupted_take_over, orphan_reason, plan_join_cluster};
pub use journal::{UndoEntry, cut_short, discard, undo, undo_entries, undo_loss};
pub use keys::{plan_decrypt, plan_rotate};
pub use metadata::plan_meta;
pub use orphans::{plan_removal, plan_set_aside};
pub use plan::{Action, AssetRef, Fingerprint, Plan, PlannedAction, Summary, Unsolved};
pub use repair::{Extent, plan_consumer, plan_index, plan_repair};
