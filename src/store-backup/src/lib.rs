//! Backups of streams, and reading stores without the engine.
//!
//! [`read_backup`], [`BackupWriter`] and [`write_files_backup`] read and write both backup formats of nats-server.
//! [`Restore`] turns a backup into a stream. [`reader`] reads the files of stores and backups directly, so it also reads
//! stores that no server can open.
//!
//! **Invariants:** files are reached only through `disk`. Only [`Restore`] writes to a store, through the engine.

mod backup;
#[cfg(test)]
mod fixtures;
pub mod reader;
mod restore;

pub use backup::{BackupDamage, BackupItem, BackupVersion, BackupWriter, ItemVisitor, read_backup, write_files_backup};
pub use restore::{Prepared, Restore, Restored, RestoredConsumer};
