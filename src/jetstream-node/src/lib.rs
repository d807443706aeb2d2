//! The decisions about the streams of one server, without thread, lock or clock.
//!
//! - A [`StreamRunner`] runs one stream, standalone or as a replica, and is the only code that knows which. Its caller is a [`Host`]:
//!   it lends the time and a buffer for messages to clients, and performs each [`Effect`] at once.
//! - The [`Reconciler`] decides which streams start, change and end, so that they match the cluster metadata. Its caller performs
//!   each [`Action`], at any later time.
//! - [`Routing`] decides which server responds to a request.

mod file_jobs;
mod host;
mod losses;
mod quorum_watch;
mod reconciler;
mod replicated;
mod route;
mod runner;
mod standalone;
mod waiters;

pub use file_jobs::{ConfigWrite, ConfigWritten, ConsumerCreation, NewConsumer};
pub use host::{Availability, Effect, Event, Host, Storage, SyncTarget};
pub use losses::describe_loss;
pub use quorum_watch::QuorumWatch;
pub use reconciler::{
    Action, ChosenConsumers, Idle, LocalState, MemoryStream, NO_STORE, ReconcileRound, Reconciler, Reconciliation,
    RunningStream, StaleLogs, StreamName, TakeOver, admit_restored, creation_report, name_of,
};
pub use route::{ClusterView, HOLD_TIMEOUT, HOPS_MAX, Responder, Routing, Stage, pause_after, visible};
pub use runner::{Ending, Fate, Progress, Receipt, RunnerInput, StreamRunner, Tenure, not_leading};
pub use standalone::{MAINTENANCE_DELAY, MaintenanceJob, MaintenanceStep};
pub use waiters::{Answer, Waiter};
