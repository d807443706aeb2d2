//! `nats-rs migrate`: moves the streams of an account to other servers while they are in use.
//!
//! This program is the only link between the two sides. It reads the source as an ordinary client, and joins the target as a
//! leafnode, where it feeds one mirror for each stream. At the cutover it fences the source, compares both sides, commits in its
//! state file, and promotes the mirrors. Either side may be nats-rs or nats-server.
//!
//! `rules` has the decisions, without I/O. `relay` carries messages on connections of its own, because the client
//! library changes headers and cannot be a leafnode. The other modules perform the steps of the commands.
//!
//! **Invariants:** the target accepts publishes only after the commit, and the source only before the fence or after it was
//! lifted without a commit. Each step can be repeated after a kill. A stream is deleted from the target only if it has the mark
//! of this migration, or is one that the migration before a rollback has fenced.

mod backup;
mod command;
mod cutover;
mod folder;
mod follow;
mod left_behind;
mod mapping;
mod migration;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/mutate.rs"]
mod mutate;
mod position;
mod readers;
mod relay;
mod report;
mod rules;
mod side;
mod switch;
mod task;

pub use command::{Command, run};
