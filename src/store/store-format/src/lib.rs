//! The bytes of a store on disk: one module per kind, all little endian, readable and writable by the Go server too.
//!
//! Decoders take untrusted bytes: they never panic, and what they allocate is bounded by the length of their input
//! (or, for compressed data, by a stated limit). Nothing here touches a disk.
//!
//! | file | module |
//! |---|---|
//! | `N.blk` | [`block_file`], [`record`], [`scan`], [`home`], [`compression`], [`s2_frame`], [`chunk_table`], [`cipher`] |
//! | `index.db` | [`index`] with [`sequence_set`] |
//! | `meta.inf`, `meta.sum` | [`meta`] |
//! | `meta.key`, `N.key` | [`cipher`] |
//! | `o.dat` | [`consumer`] |
//! | the state that replicas exchange | [`stream_state`] |
//! | `high-water`, `block-stamps`, `message-ids`, `mark`, which are ours alone | [`high_water`], [`block_stamps`], [`message_ids`], [`snapshot`] |
//! | `inventory`, `lengths/N`, `maps/N`, which are ours too | [`inventory`], [`lengths`], [`block_map`] |
//! | `thw.db`, `sched.db`, `sources.db` | [`ttl`], [`schedule`], [`sources`] |

pub mod block_file;
pub mod block_map;
pub mod block_stamps;
pub mod checksum;
pub mod chunk_table;
pub mod cipher;
pub mod compression;
pub mod consumer;
pub mod consumer_switches;
pub mod cursor;
mod error;
pub mod high_water;
pub mod home;
pub mod id_pages;
pub mod index;
mod index_subjects;
pub mod inventory;
pub mod lengths;
pub mod message_ids;
pub mod meta;
pub mod record;
pub mod s2_frame;
mod s2_prefix;
pub mod scan;
pub mod schedule;
mod sealed_pieces;
pub mod sequence_set;
pub mod snapshot;
pub mod sources;
pub mod stream_state;
pub mod ttl;
#[cfg(test)]
mod vectors;

pub use error::FormatError;
pub use sequence_set::SequenceSet;
