//! Commands that inspect, repair and convert stores and backups on disk, without a server.
//!
//! Everything reads only, but for the commands that plan what they change first and keep what they replace.
//!
//! `cluster/` opens Raft logs and replicas with the server's code, on an `Overlay` that keeps all writes in memory.

pub mod backup;
mod cluster;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/mutate.rs"]
mod mutate;
pub mod raft;
pub mod store;
