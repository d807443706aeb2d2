//! Backups of streams.
//!
//! [`read_backup`], [`BackupWriter`] and [`write_files_backup`] read and write both backup formats of nats-server.
//! [`Restore`] turns a backup into a stream. [`reader`] looks into a backup without a server.
//!
//! **Invariants:** files are reached only through `disk`. Only [`Restore`] writes to a store, through the engine.

mod backup;
mod contents;
mod error;
#[cfg(test)]
mod fixtures;
pub mod reader;
mod restore;
mod restored_consumer;
mod sourcing;

pub use backup::{
    BackupDamage, BackupItem, BackupVersion, BackupWriter, ItemVisitor, Items, peek_version, read_backup,
    read_backup_within, write_files_backup,
};
pub use contents::{Contents, corrected_state, count_message};
pub use error::store_error;
pub use restore::{Prepared, Restore, Restored};
pub use restored_consumer::RestoredConsumer;
pub use sourcing::{SourcePosition, Sourcing, without_origin_identity};
