//! The decisions about the streams of one server, without thread, lock or clock.
//!
//! - A [`StreamRunner`] runs one stream, standalone or as a replica, and is the only code that knows which. Its caller is a [`Host`]:
//!   it lends the time and a buffer for messages to clients, and performs each [`Effect`] at once.
//! - The [`Reconciler`] decides which streams start, change and end, so that they match the cluster metadata. Its caller performs
//!   each [`Action`], at any later time.
//! - [`Routing`] decides which server responds to a request, and [`RequestState`] how it is held, repeated and passed on.
//!   [`Settling`] and [`Receipt`] decide what its response waits for.
//! - [`Storage`] creates the files of standalone streams, and decides whether those on disk may be opened.
//!
//! **Invariant:** only `OpenedStream::from_disk` of `jetstream` reads a standalone stream from disk: at a start, after
//! a restore, and when a replica becomes standalone.

mod balancer;
mod disk_wait;
mod eviction;
mod file_jobs;
mod generation;
mod hand_over;
mod host;
mod intake;
mod kept_consumers;
mod losses;
mod open_pulls;
mod quorum_watch;
mod reconciler;
mod replicated;
mod request;
mod response;
mod route;
mod runner;
mod standalone;
mod starting_consumers;
mod storage;
mod undeletion;
mod waiters;

pub use balancer::{Balancer, KnownServer};
pub use eviction::{Eviction, KeptSize};
pub use file_jobs::{ConfigWrite, ConfigWritten, ConsumerCreation, NewConsumer};
pub use generation::Generation;
pub use host::{Availability, Effect, Event, Host, Sharing, SyncTarget, Unconfirmed};
pub use intake::Intake;
pub use losses::describe_loss;
pub use open_pulls::{
    EndedBy, Holder, OpenPulls, Pull, PullPath, PullResponse, ReplyFilter, StreamLeaders, Witness, stream_leaders,
};
pub use quorum_watch::QuorumWatch;
pub use reconciler::{
    Action, AnnouncedRevision, COMMIT_DELAY, ChosenConsumers, Idle, LocalState, MemoryStream, ReconcileRound,
    Reconciler, Reconciliation, RoundEnd, RunningStream, StaleLogs, TakeOver, WITHOUT_HUB_LOGIN, creation_report,
    name_of, retires,
};
pub use request::{
    HOLD_TIMEOUT, RequestState, Submission, UpdateCheck, UpdateStep, check_consumers, pause_after, pause_for_interest,
    successors, unavailable,
};
pub use response::{
    ChangeKind, Receipt, Settling, confirms_restore, creation_failure, no_consumer_store, no_stream_store,
};
pub use route::{ClusterView, Responder, Routing, Stage, visible};
pub use runner::{Progress, RunnerInput, StreamRunner, not_leading};
pub use standalone::{MaintenanceJob, MaintenanceStep, Past};
pub use storage::{EndKind, Ending, OfflineStream, Storage, StreamName};
pub use undeletion::{is_config_of, keep_identity, latest_replicas};
pub use waiters::{Answer, Waiter};
