//! Reads the files of stores and backups without the engine, so that a store which no server opens can still be read.
//!
//! The server uses it to restore backups; the crate `store-inspect` builds on it. Nothing here writes to a store.
//!
//! | module | owns |
//! |---|---|
//! | [`layout`] | where accounts, streams, consumers and groups are |
//! | [`asset`], [`key_ring`] | metadata, and the keys that open it |
//! | [`stream`], [`block`], [`survey`], [`quarantine`], [`consumer`] | reading the files of one stream |
//! | [`picture`], [`messages`] | which messages are live; the messages in order |
//! | [`backup`] | backups in both forms |

pub mod asset;
pub mod backup;
pub mod block;
pub mod consumer;
mod error;
pub mod key_ring;
pub mod layout;
pub mod messages;
mod misnamed;
pub mod picture;
pub mod quarantine;
pub mod stream;
pub mod survey;

pub use error::{InspectError, Result};
