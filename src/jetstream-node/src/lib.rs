//! The decisions about the streams of one server, without thread, lock or clock.
//!
//! A [`StreamRunner`] runs one stream, standalone or as a replica, and is the only code that knows which. Its caller is a [`Host`]:
//! it lends the time and a buffer for messages to clients, and performs each [`Effect`] at once.

mod host;
mod losses;
mod replicated;
mod runner;
mod standalone;
mod waiters;

pub use host::{Availability, Effect, Event, Host, Storage, SyncTarget};
pub use losses::describe_loss;
pub use runner::{Ending, Fate, Progress, Receipt, RunnerInput, StreamRunner, Tenure, not_leading};
pub use standalone::{MAINTENANCE_DELAY, MaintenanceJob, MaintenanceStep};
pub use waiters::{Answer, Waiter};
