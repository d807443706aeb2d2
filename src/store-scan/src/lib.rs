//! Reads the files of a store without the engine, so that a store which no server opens can still be read.
//!
//! **Invariants:** files are reached only through `disk`, and nothing here writes.

pub mod asset;
pub mod block;
pub mod consumer;
mod error;
pub mod files;
pub mod filter;
pub mod key_copy;
pub mod key_ring;
pub mod layout;
pub mod messages;
pub mod meta_files;
mod misnamed;
pub mod own_name;
pub mod paths;
pub mod picture;
pub mod quarantine;
pub mod stream;
pub mod survey;
pub mod witness;

pub use error::{FileError, InspectError, Result};
