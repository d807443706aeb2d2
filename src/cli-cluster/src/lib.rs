//! Commands that show and steer a JetStream cluster: `meta`, `raft`, `server cluster`, `stream cluster`, and their checks.
//!
//! They use only requests that nats-server has too, except `meta begin`, `meta upgrade`, `stream cluster rescue` and the hashes of
//! replicas. `client::survey` decides what the servers' reports mean. Every command that changes something prints its plan
//! first.

pub mod check;
mod connections;
pub mod consumer;
pub mod leaders;
pub mod meta;
mod plan;
pub mod raft;
pub mod replica_hashes;
pub mod server;
pub mod stream;
mod system_account;
mod wait;

pub use system_account::{no_answer, system_error};
