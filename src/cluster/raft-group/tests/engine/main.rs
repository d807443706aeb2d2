//! The log on real files: damage, failed syncs, and a process that is killed.
#![allow(clippy::disallowed_methods, reason = "these tests are the shell around the core")]
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod cluster;
mod failing;
mod files;
mod killed;
mod parser;
mod purging;
