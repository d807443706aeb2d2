//! [`Host`]: what a [`StreamRunner`](crate::StreamRunner) needs of its server, and the [`Effect`]s that it asks for.

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream::{ConsumerId, Footprint, StreamContext, SubscriptionChange};
use jetstream_api::{StorageType, StreamConfig};
use jetstream_meta::{ClusterMetadata, StreamReport};
use jetstream_replica::{ReplicaSettings, Work};
use raft_group::{HostEffect, Liveness, LogState, LogTrust, Message, ServerId, StoredLog, StreamId, Urgency};
use store::SyncRequest;

use crate::{Generation, Storage};

/// The server around a runner. A runner calls the methods about Raft only while it runs or opens a replica.
pub trait Host {
    /// A view of the other servers.
    type Servers: Deref<Target = Liveness>;

    /// Returns the time, the account, and the buffer for messages to clients. They leave at the next [`Effect::Publish`].
    fn context(&mut self) -> StreamContext<'_>;

    /// Performs an effect, before any later one. It does not call the runner.
    fn perform(&mut self, effect: Effect);

    /// Returns the names of the account and the stream.
    fn names(&self) -> (&str, &str);

    /// Returns where and how streams are stored.
    fn storage(&self) -> Storage;

    /// Returns what is known of all servers now.
    fn servers(&self) -> Self::Servers;

    /// Returns the latest cluster metadata; `None` on a single server.
    fn metadata(&self) -> Option<Arc<ClusterMetadata>>;

    /// Returns the open routes and hubs that have not confirmed the last [`Sharing::Join`] or [`Sharing::Leave`]. The host runs a
    /// round after each of their PONGs.
    fn unconfirmed_sharing(&mut self) -> Vec<Unconfirmed>;

    /// Returns the settings of a stream's replica.
    fn replica_settings(&self, stream: StreamId) -> Arc<ReplicaSettings>;

    /// Returns which Raft logs may have lost writes.
    fn log_trust(&self) -> LogTrust;

    /// Reads the Raft logs that this server has of a stream.
    fn take_logs(&mut self, stream: StreamId) -> Vec<StoredLog>;

    /// Lets [`Self::take_logs`] return these logs once more. No replica has used them.
    fn keep_logs(&mut self, logs: Vec<LogState>);
}

/// What a runner asks its host to do.
#[derive(Debug)]
pub enum Effect {
    /// Publish the messages in the buffer of the context.
    Publish,
    /// Let these subjects lead to the stream, and no others.
    Subscribe(Arc<StreamConfig>),
    /// Let no subject lead to it.
    Unsubscribe,
    /// Have other servers stop sending to its subjects, or send again. Messages under way still get a response.
    Withdraw(bool),
    /// Change how it shares its subjects with the previous or the next leader.
    Share(Sharing),
    /// A mirror or source subscribes or unsubscribes.
    Subscription(SubscriptionChange),
    /// End all subscriptions of its mirror or sources.
    StopListening,
    /// This configuration is in force.
    Configure(Arc<StreamConfig>),
    /// Count the stream with this against the limits of its account, and against the memory budget of the server.
    Count(StorageType, Footprint, store::StoreMemory),
    /// The space that its maintenance is due to free on a short disk has changed. The server adds that up for all streams.
    CountDue { before: u64, after: u64 },
    /// Count only its stored messages from now on.
    UncountMemory(StorageType),
    /// Show this to the threads that choose a server for a request, and to reports.
    Availability(Availability),
    /// A new generation has begun.
    Generation(Generation),
    /// Run the request on another thread, and pass [`RunnerInput::Synced`](crate::RunnerInput::Synced).
    Sync(SyncTarget, SyncRequest),
    /// Run the work on another thread, and pass [`RunnerInput::Done`](crate::RunnerInput::Done).
    Work(Work),
    /// Wait for the syncs and the work that have begun, and never start those that are queued.
    CloseFiles,
    /// Call [`StreamRunner::handle_deadline`](crate::StreamRunner::handle_deadline) at this time at the latest.
    WakeAt(Timestamp),
    /// Call [`StreamRunner::maintain`](crate::StreamRunner::maintain) at this time at the latest.
    MaintainAt(Timestamp),
    /// The same with a step that is a checkpoint.
    CheckpointAt(Timestamp),
    /// Pass the inputs of this stream's group to the runner from now on.
    Register(StreamId, StorageType),
    /// Stop that.
    Unregister,
    /// An effect on the links or the Raft log.
    Raft(HostEffect),
    /// Send a message within some milliseconds, together with others.
    SendSoon(ServerId, Message),
    /// Have the files of the Raft log rewritten, because entries of erased or purged messages were compacted.
    EraseLog(Urgency),
    /// Publishers are now slowed down for the replica on this server, or no longer.
    SlowingFor(Option<ServerId>),
    /// The messages in the inbox wait for a hand-over that continues, so the stream is not stuck.
    Holding,
    /// A hand-over has ended before so many messages, whose publishers get no response.
    Dropped(usize),
    /// Pass this on when the present call has returned. A report lets the meta leader respond to a client, whose next message
    /// must find the subscriptions that later effects of the same call install.
    Event(Event),
}

/// A step in sharing the subjects of a stream between two servers. They form a queue group, which a token names. The sender of
/// a message chooses one member, although both may get a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Become a member. The messages that enter the cluster at this server choose it, until [`Self::Yield`].
    Join {
        /// The group.
        token: u64,
        /// Whether senders should prefer this server.
        is_successor: bool,
    },
    /// Stop being one for the other servers.
    Leave,
    /// Let the messages that enter the cluster here choose the successor. The earlier ones are in the inbox afterwards.
    Yield,
    /// Take no copy.
    TakeNone,
    /// Take only the copies for which this server was chosen in that group.
    TakeChosen(u64),
    /// Leave, and also take all copies that are routed from now on.
    End,
}

/// Whose files are synced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SyncTarget {
    Messages,
    /// The state of a consumer.
    Consumer(ConsumerId),
}

/// What the rest of a cluster's server must learn of a stream. The last two go to
/// [`Reconciler::handle_event`](crate::Reconciler::handle_event).
#[derive(Debug)]
pub enum Event {
    /// Its replica serves as the leader.
    Leading,
    /// Its replica has resigned, because too many servers are offline.
    LostQuorum,
    /// A report for the meta leader.
    Report(StreamId, StreamReport),
    /// It has left its group, to continue standalone or because it was placed elsewhere.
    LeftGroup,
    /// A local fault has ended its replica.
    Failed,
}

/// What a stream does for clients on this server. It can change at any time, so it serves to choose a server and to report,
/// never to choose a command: each command of a runner works in every role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Availability {
    /// It takes messages and requests.
    Serving,
    /// It leads, but requests wait: it is about to let another server lead, or still gets messages from the previous leader.
    HandingOver,
    /// It follows a leader and lags by less than a second.
    Current,
    /// It lags by more, or has no leader.
    Behind,
    /// It was deleted or stopped, or a fault has ended its replica.
    Ended,
}

impl Availability {
    /// Returns what holds for a stream that shows this, and [is retired](crate::retires) or not.
    #[must_use]
    pub fn unless_retired(self, is_retired: bool) -> Self {
        if is_retired { Self::Ended } else { self }
    }

    /// Whether this server runs the stream.
    pub fn leads(self) -> bool {
        matches!(self, Self::Serving | Self::HandingOver)
    }

    /// Whether the stream has all messages here, or lags by less than a second.
    pub fn is_current(self) -> bool {
        matches!(self, Self::Serving | Self::HandingOver | Self::Current)
    }
}

/// A connection to another server that owes a PONG for a step of [`Sharing`]. A step takes two, one after the other.
#[derive(Clone, Debug, Default)]
pub struct Unconfirmed {
    pub name: String,
    /// `None` unless it is a route to a JetStream server.
    pub server: Option<ServerId>,
    /// Whether the first PONG has arrived.
    pub knows_change: bool,
    pub is_hub: bool,
    /// For how long the connection has shown no sign of life, although this server was reading it. Of a hub, only a PONG counts.
    pub silence: Duration,
}
