//! Backups of streams.
//!
//! [`read_backup`], [`BackupWriter`] and [`write_files_backup`] read and write both backup formats of nats-server.
//! [`Restore`] turns a backup into a stream. [`reader`] looks into a backup without a server.
//!
//! **Invariants:** files are reached only through `disk`. Only [`Restore`] writes to a store, through the engine.

mod backup;
mod error;
#[cfg(test)]
mod fixtures;
pub mod reader;
mod restore;

pub use backup::{BackupDamage, BackupItem, BackupVersion, BackupWriter, ItemVisitor, read_backup, write_files_backup};
pub use error::store_error;
pub use restore::{Prepared, Restore, Restored, RestoredConsumer};
