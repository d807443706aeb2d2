//! Commands that inspect and steer servers and their cluster: `doctor`, `server`, `meta`, `raft` and `audit`.
//!
//! `meta` and `raft` use only requests that nats-server has too, except `meta bootstrap` and `meta upgrade`.
//! `client::survey` decides what the servers' reports mean. Every command that changes a cluster prints its plan first.

pub mod audit;
pub mod doctor;
pub mod meta;
mod monitoring;
pub mod raft;
pub mod server;

pub use monitoring::monitoring_error;
