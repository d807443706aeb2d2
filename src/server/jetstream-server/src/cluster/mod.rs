//! [`Cluster`]: this server as a member of a JetStream cluster.
//!
//! [`Node`] has the links and the log. `meta_owner` runs this server's replica of the meta group and publishes its metadata.
//! `reconciler` makes the streams and files of this server match that metadata.

mod health;
mod hub_logins;
mod listener;
mod meta_owner;
mod opening;
mod reconciler;
mod reconciliation;
mod shared_usage;
mod stream_events;
mod take_over;
mod view;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use jetstream_api::ApiError;
use jetstream_meta::{ClusterMetadata, Done, MetaStatus, Request, StreamRecord, StreamReport};
use jetstream_node::{TakeOver, retires};
use options::Options;
use parking_lot::{Mutex, RwLock};
use raft_group::{Report, Role, ServerId, StreamId};
use raft_node::{Node, NodeListener};
use server_core::Batch;

use crate::account::JsAccounts;
use crate::context::JetStreamContext;
use crate::stream_owner::StreamOwner;
use meta_owner::{MetaInput, MetaOwner};
use reconciler::ReconcilerOwner;
use threads::tasks::Threads;

pub(crate) use listener::ClusterListener;
pub(crate) use reconciler::Orphan;

/// How long a stop waits for other servers to take over. Supervisors are told to allow as much.
const STOP_WAIT_MAX: Duration = Duration::from_secs(60);
const DRAIN_POLL: Duration = Duration::from_millis(5);

/// How long a stop waits for the meta group to store the definitions of consumers.
const CONSUMERS_WAIT_MAX: Duration = Duration::from_secs(1);

/// Receives the response to a request to the meta group. It must not wait.
pub(crate) type Completion = Box<dyn FnOnce(Result<Done, ApiError>, &mut Batch) + Send>;

/// Asks the server to load an account of operator mode. It must not wait.
pub(crate) type AccountLoader = Arc<dyn Fn(&str) + Send + Sync>;

/// An owner, and the record that it follows.
type Followed = (Arc<StreamOwner>, Arc<StreamRecord>);

/// The contents of [`jetstream_meta::MetaOutput::Removed`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Removal {
    pub(crate) joins_again: bool,
}

/// The node, the meta replica and the metadata of this server.
pub(crate) struct Cluster {
    node: Arc<Node>,
    metadata: ArcSwap<ClusterMetadata>,
    meta: Arc<MetaOwner>,
    reconciler: ReconcilerOwner,
    /// The lock is taken before that of the reconciler's core, and not by network threads.
    take_over: Mutex<TakeOver>,
    /// The meta thread publishes it before it names a leader.
    adoption: ArcSwap<jetstream_meta::Adoption>,
    awaited_streams: arc_swap::ArcSwapOption<jetstream_meta::take_over::AwaitedStreams>,
    /// The streams that run here. The lock is a leaf.
    owners: RwLock<BTreeMap<StreamId, Followed>>,
    context: Weak<JetStreamContext>,
    /// Weak, since the listener holds the cluster.
    listener: Weak<dyn ClusterListener>,
    is_draining: AtomicBool,
    removal: OnceLock<Removal>,
    balance_delay: OnceLock<Duration>,
    /// Whether the start has found a stream with one replica.
    has_standalone_files: OnceLock<bool>,
    threads: Mutex<Threads>,
}

impl Cluster {
    /// Returns a cluster that does nothing yet.
    pub(crate) fn new(
        node: Arc<Node>,
        context: Weak<JetStreamContext>,
        listener: Weak<dyn ClusterListener>,
        load_account: AccountLoader,
    ) -> Arc<Self> {
        Arc::new(Self {
            node,
            metadata: ArcSwap::default(),
            meta: Arc::default(),
            reconciler: ReconcilerOwner::new(load_account),
            take_over: Default::default(),
            adoption: Default::default(),
            awaited_streams: Default::default(),
            owners: RwLock::default(),
            context,
            listener,
            is_draining: AtomicBool::new(false),
            removal: OnceLock::new(),
            balance_delay: OnceLock::new(),
            has_standalone_files: OnceLock::new(),
            threads: Mutex::default(),
        })
    }

    /// Starts the threads and the links. Streams start later, when the meta replica has read its metadata.
    ///
    /// # Errors
    /// The system starts no more threads.
    pub(crate) fn start(
        self: &Arc<Self>,
        options: &Options,
        context: &Arc<JetStreamContext>,
        accounts: &Arc<RwLock<JsAccounts>>,
    ) -> std::io::Result<()> {
        tracing::info!("Starting JetStream cluster");
        self.balance_delay.get_or_init(|| options.jetstream.balance_delay);
        self.has_standalone_files.get_or_init(|| opening::has_standalone_files(&context.directory));
        let mut threads = self.threads.lock();
        threads.push(meta_owner::start(self, context, options)?);
        threads.push(reconciler::start(self, context, accounts)?);
        // A route with our own port may lead to this server.
        let routes = &options.cluster.routes;
        let port = options.cluster.listen.port.map(options::Port::to_bind);
        let others = routes.len() - usize::from(routes.iter().any(|route| route.port == port));
        self.node.start(Arc::downgrade(self) as Weak<dyn NodeListener>, others.max(1))
    }

    /// Takes a configuration that was read again.
    pub(crate) fn reload(&self, options: &Options, context: &JetStreamContext) {
        self.node.reload(options);
        self.meta.push(MetaInput::Settings(Box::new(meta_owner::settings(options, context))));
    }

    /// Has an account of operator mode loaded, unless it is. Never waits.
    pub(crate) fn load_account(&self, account: &str) {
        (self.reconciler.load_account)(account);
    }

    /// Calls the listener, unless JetStream has ended.
    fn notify(&self, call: impl FnOnce(&dyn ClusterListener)) {
        if let Some(listener) = self.listener.upgrade() {
            call(&*listener);
        }
    }

    /// Notes the record that an owner follows.
    fn enter(&self, owner: &Arc<StreamOwner>, record: &Arc<StreamRecord>) {
        self.owners.write().insert(record.id, (Arc::clone(owner), Arc::clone(record)));
        self.retire_if_dropped(record.id);
    }

    /// Keeps clients from a stream that the latest metadata [`retires`]. The reconciler ends it later.
    fn retire_if_dropped(&self, stream: StreamId) {
        if retires(&self.metadata.load(), stream)
            && let Some(owner) = self.owner(stream)
        {
            owner.retire();
        }
    }

    /// Returns the links and the log.
    pub(crate) fn node(&self) -> &Arc<Node> {
        &self.node
    }

    /// Returns the metadata as far as this server has applied it. It is empty until the meta replica has started.
    pub(crate) fn metadata(&self) -> Arc<ClusterMetadata> {
        self.metadata.load_full()
    }

    /// Returns the name of the system account; empty if there is none.
    pub(crate) fn system_account_name(&self) -> String {
        let system = self.context.upgrade().and_then(|context| context.published.view().system_account.clone());
        system.map(|account| account.name.to_string()).unwrap_or_default()
    }

    /// Returns the leader of the meta group.
    pub(crate) fn meta_leader(&self) -> Option<ServerId> {
        self.meta.leader()
    }

    /// Whether this server leads the meta group and takes requests.
    pub(crate) fn is_meta_leader(&self) -> bool {
        self.meta_leader() == Some(self.node.id())
    }

    /// Returns the state of the meta replica; `None` until it has started. Waits for its thread, so not for network threads.
    pub(crate) fn meta_status(&self) -> Option<MetaStatus> {
        self.meta.status(self)
    }

    /// See [`jetstream_meta::Meta::has_finished_restore`]. Waits for the thread of the meta replica, so not for network threads.
    pub(crate) fn has_finished_restore(&self, stream: StreamId) -> bool {
        self.meta.has_finished_restore(stream)
    }

    /// Passes a request to the meta replica. `done` is called exactly once: on the meta thread, or with `batch` if too many
    /// requests wait or the server stops.
    pub(crate) fn submit(&self, request: Request, batch: &mut Batch, done: Completion) {
        self.meta.submit(request, false, batch, done);
    }

    /// As [`Self::submit`], but only computes what the request would do.
    pub(crate) fn preview(&self, request: Request, batch: &mut Batch, done: Completion) {
        self.meta.submit(request, true, batch, done);
    }

    /// Passes news of a stream on this server to the meta leader. Never waits.
    pub(crate) fn report(&self, stream: StreamId, report: StreamReport) {
        self.meta.push(MetaInput::Stream(stream, report));
    }

    /// Returns this server's replica of a stream, or the stream itself if it has one replica.
    pub(crate) fn owner(&self, stream: StreamId) -> Option<Arc<StreamOwner>> {
        self.owners.read().get(&stream).map(|(owner, _)| Arc::clone(owner))
    }

    /// Whether this server hands its leaderships over, because it stops.
    pub(crate) fn is_draining(&self) -> bool {
        self.is_draining.load(Ordering::Relaxed)
    }

    /// Returns `--balance_delay`.
    pub(crate) fn balance_delay(&self) -> Duration {
        self.balance_delay.get().copied().unwrap_or_default()
    }

    /// Returns `None` unless the cluster has removed this server.
    pub(crate) fn removal(&self) -> Option<Removal> {
        self.removal.get().copied()
    }

    /// Begins to hand all leaderships to other servers, and takes no new streams.
    pub(crate) fn begin_drain(&self) {
        if !self.is_draining.swap(true, Ordering::Relaxed) {
            self.node.set_draining();
        }
    }

    /// Hands the leaderships over, and waits for those that another server can take. Before that, the meta group gets the
    /// last definitions of consumers.
    pub(crate) fn drain(&self, clock: &clock::Clock) {
        let until = clock.mono() + CONSUMERS_WAIT_MAX;
        while clock.mono() < until && self.meta_status().is_some_and(|it| it.has_unkept_consumers) {
            std::thread::sleep(DRAIN_POLL);
        }
        self.begin_drain();
        let until = clock.mono() + STOP_WAIT_MAX;
        let mut left = self.transferable();
        if left > 0 {
            tracing::info!("JetStream cluster is transferring its leaderships to other servers ({left})");
        }
        while left > 0 {
            if clock.mono() >= until {
                return tracing::warn!("JetStream cluster stops with leaderships that no server has taken ({left})");
            }
            std::thread::sleep(DRAIN_POLL);
            left = self.transferable();
        }
    }

    /// Counts the groups that this server leads and that have another voter which is willing to lead. A group counts until
    /// its messages go to the successor, even if that one stops too.
    fn transferable(&self) -> usize {
        let own = self.node.id();
        let metadata = self.metadata();
        let liveness = self.node.liveness();
        let is_willing =
            |server: &ServerId| *server != own && self.node.is_live(*server) && !liveness.avoids_leadership(*server);
        let followed: Vec<_> = self.owners.read().values().cloned().collect();
        let streams = followed.iter().filter(|(owner, record)| {
            let takes_messages = !record.is_standalone && owner.subjects().is_subscribed();
            // A server that has yet to become a voter may need hours to catch up.
            let mut members = record.assignment.reported_membership().into_iter().flat_map(|it| &it.members);
            let has_successor = members.any(|it| it.role == Role::Voter && is_willing(&it.server));
            match self.node.leader_of(record.id) {
                Some(leader) if leader != own => takes_messages,
                leader => (takes_messages || leader.is_some()) && has_successor,
            }
        });
        let has_meta_successor = metadata.servers().any(|server| server.is_voter && is_willing(&server.id));
        streams.count() + usize::from(has_meta_successor && self.node.leader_of(StreamId::META) == Some(own))
    }

    /// Ends the threads that start and change streams. The caller then stops the streams, and calls [`Self::close`].
    pub(crate) fn stop(&self) {
        self.reconciler.stop();
        self.meta.stop();
        for thread in self.threads.lock().drain(..) {
            // What has ended a thread was logged when it happened.
            let _ = thread.join();
        }
    }

    /// Closes the log and the links.
    pub(crate) fn close(&self) {
        self.node.stop();
        self.owners.write().clear();
    }
}

impl NodeListener for Cluster {
    fn handle_ready(&self, _: &mut Batch) {
        self.meta.push(MetaInput::Ready);
    }

    fn handle_servers_changed(&self, _: &mut Batch) {
        self.meta.push(MetaInput::ServersChanged);
        self.notify(|listener| listener.handle_servers_changed());
    }

    fn handle_report(&self, from: ServerId, stream: StreamId, report: Report, _: &mut Batch) {
        self.meta.push(MetaInput::QuorumRecovery(stream, from, Box::new(report)));
    }

    fn handle_control(&self, from: ServerId, control: Bytes, _: &mut Batch) {
        self.notify(|listener| listener.handle_control(from, control));
    }

    fn handle_leader(&self, _: StreamId, _: &mut Batch) {}
}

impl std::fmt::Debug for Cluster {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Cluster").field("server", &self.node.id()).finish_non_exhaustive()
    }
}
