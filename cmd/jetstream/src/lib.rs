//! Commands that manage what JetStream keeps on a running server: streams, consumers, buckets, counters, backups and
//! accounts; and those that explain its schemas and errors.

pub mod account;
pub mod apply;
pub mod backup;
mod bucket_flags;
mod bucket_list;
pub mod consumer;
pub mod counter;
pub mod errors;
mod flag_table;
pub mod kv;
mod leaders;
mod message_hash;
pub mod object;
mod official;
pub mod schema;
mod spool;
pub mod stream;
