//! The server as a process: its flags, signals, log and allocator.
//!
//! Two programs start it: `nats-rs`, which has all commands, and the `nats-server` of this package, which `cargo serve` builds.
//!
//! **Invariant:** this crate uses no crate of the tools, so that `cargo serve` compiles none of them.

mod allocator;
mod failure;
pub mod hidden_arguments;
mod log;
mod serve;
pub mod signal_request;
mod signals;
mod take_over;

pub use serve::{flags, run};
