//! [`StreamOwner`]: a stream that is run by whoever has something for it.
//!
//! It is an inbox, a claim and a state. Threads that read messages for it copy them into the inbox and run it at the end of
//! their turn; if somebody else is running it already, that one takes the new messages along. So a busy stream gets many
//! messages at once, and a lone publisher's message is handled by the thread that read it.
//!
//! The claim is the lock of [`Running`]. Messages only try to take it; requests and timers wait for it. Whoever lets go of it
//! looks into the inbox again, since others may have left something there and gone on. What is left to be done besides is
//! noted before the claim is let go of, and whoever takes it next does it: a worker that is sent for the rest may come while
//! somebody else looks in for a moment, and goes away again.
//!
//! In a cluster, the owner of a replicated stream runs a replica instead, by the same rules: `replica_rounds` and `replicated`.
//! The role can change whenever the claim is free. So code decides by the role only under the claim, and what spans two claims
//! carries its `tenure`.

mod alarm;
mod conversion;
mod ending;
mod entrance;
mod file_gate;
mod imported;
mod maintenance;
mod replica_rounds;
mod replicated;
mod role;
mod tenure;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use clock::Timestamp;
use jetstream::{Delivered, OutputMessage, Outputs, Stream, StreamContext, TraceResult};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use parking_lot::{Condvar, Mutex, MutexGuard};
use server_core::{Batch, Message, SubscriptionRef, publish_all};
use store::{Position, SyncOutcome};

use super::JetStreamContext;
use super::account::JsAccount;
use super::inbox::{Inbox, Synced};
use super::lost::LoggedLosses;
use super::sync_pool::Job;
use super::timers::Duty;
use super::upstream::Listening;
use super::usage::StreamUsage;
use threads::fault;

use alarm::Alarm;

use entrance::refuse;
use file_gate::FileGate;
use replica_rounds::Hosted;
use role::SharedRole;

pub(crate) use ending::Fate;
pub(crate) use replica_rounds::{ReplicaEvent, not_leading};
pub(crate) use role::Role;
pub(crate) use tenure::{Changing, Receipt};

/// Room that is kept for what is to be published.
const KEPT_OUTPUT_BYTES: usize = 1 << 20;

/// Bytes of outputs after which they are published before more is done.
const OUTPUT_BYTES_MAX: usize = 256 << 10;

/// Messages that one consumer may deliver before others get their turn.
const DELIVERY_BUDGET: usize = 256;

/// How often a thread that has other duties looks for more to do; then a worker goes on.
const ROUNDS_MAX: usize = 16;

/// The same for a worker, before other streams get their turn.
const WORKER_ROUNDS_MAX: usize = 64;

/// Bytes that may be taken in during a sync before they are written, although they can't be synced yet.
const UNWRITTEN_BYTES_MAX: usize = 1 << 20;

/// Bytes that are taken in after which the state is written, to bound what is read after a kill.
const CHECKPOINT_BYTES: u64 = 128 << 20;

/// How long after it has taken something in a stream's maintenance is due.
pub(super) const MAINTENANCE_DELAY: Duration = Duration::from_secs(1);

/// How long a stream that has failed lets wait what is due.
const FAILED_PAUSE: Duration = Duration::from_secs(60);

/// Interval of attempts to sync changes after the disk was full, if clients wait for them.
const FULL_PAUSE: Duration = Duration::from_secs(1);

/// What is said when a change is durable, or can't become so.
pub(crate) type Answer = Box<dyn FnOnce(Result<(), ApiError>, &mut Outputs) + Send>;

/// The state of a stream's owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ended {
    /// It was deleted, or the server stops: nobody is answered.
    Closed,
    /// A fault has ended it: publishers are told.
    Failed,
}

/// The stream and the working space of whoever runs it.
struct Running {
    /// The standalone stream. While there is a replica, it counts as gone.
    stream: Result<Box<Stream>, Ended>,
    replica: Option<Box<Hosted>>,
    /// What is passed on when the claim is released.
    events: Vec<ReplicaEvent>,
    /// What was taken from the inbox; `None` while the stream is idle.
    taken: Option<Box<Inbox>>,
    outputs: Outputs,
    answers: Vec<(Position, Answer)>,
    /// What is dropped when the messages up to a position are settled.
    waiting: Vec<(Position, Arc<dyn Send + Sync>)>,
    /// Whether a sync of the messages is under way, and whether there ever was one.
    is_syncing: bool,
    has_syncs: bool,
    /// How many syncs of consumers are under way.
    consumer_syncs: u32,
    /// Whether maintenance syncs what it would have to wait for later; nobody else does.
    is_maintenance_syncing: bool,
    /// Whether a request has changed something that is to be synced although no message waits for it.
    has_changes: bool,
    /// What was taken in since the last write.
    unwritten_bytes: usize,
    /// What was taken in since the state was written.
    bytes_since_checkpoint: u64,
    /// How far the store had come at the last maintenance.
    idle_since: Option<Position>,
    /// When the stream counts as idle if it stays there; `None` once its memory is freed.
    rest_at: Option<Timestamp>,
    /// What the log has said of the store.
    losses: LoggedLosses,
}

impl Running {
    /// The position of the last message that is not durable; on a leader, that of any change, since it takes effect only then.
    fn last_unsettled(&mut self, batch: &mut Batch) -> Option<Position> {
        let Some(hosted) = &mut self.replica else { return self.stream.as_ref().ok()?.last_unsettled() };
        let stream = hosted.leader(batch)?.stream();
        Some(stream.assigned()).filter(|position| !stream.is_durable(*position))
    }

    /// Lets a leader propose its changes without waiting for others.
    fn propose_now(&mut self) {
        self.replica.iter_mut().for_each(|hosted| hosted.replica.propose_now());
    }
}

/// Whether a stream has something left to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Round {
    /// Not now.
    Done,
    /// The rounds are over, and there is more.
    More,
}

/// A stream, its inbox, and what it needs of the server.
pub(crate) struct StreamOwner {
    me: Weak<Self>,
    name: String,
    created: Timestamp,
    config: ArcSwap<StreamConfig>,
    account: Arc<JsAccount>,
    context: Arc<JetStreamContext>,
    inbox: Mutex<Inbox>,
    /// The outcome of a sync has come into the inbox.
    synced: Condvar,
    running: Mutex<Running>,
    /// Whether there is more to do than what waits in the inbox; only changed by whoever holds the claim.
    has_rest: AtomicBool,
    usage: StreamUsage,
    role: SharedRole,
    /// Counts leaderships and conversions; only changed under the claim.
    tenure: AtomicU32,
    is_handing_over: AtomicBool,
    /// See [`StreamOwner::retire`].
    is_retired: AtomicBool,
    /// 0 while it has no group; only changed under the claim.
    stream_id: AtomicU64,
    files: FileGate,
    subscriptions: Mutex<Vec<SubscriptionRef>>,
    /// Locked after `subscriptions`.
    imported: Mutex<Vec<imported::ImportedSubject>>,
    /// Whether other servers must not learn of the subscriptions; changed under their lock.
    is_withdrawn: AtomicBool,
    listening: Listening,
    /// What it has announced to other servers for its consumers.
    announced: Mutex<Option<Box<[String; 4]>>>,
    /// Raised when it began to serve in a cluster.
    fence: arc_swap::ArcSwapOption<server_core::Fence>,
    offline_consumers: Mutex<BTreeMap<String, String>>,
    changing: Mutex<()>,
    deadline: Alarm,
    maintenance: Alarm,
    checkpoint: Alarm,
}

impl StreamOwner {
    /// The owner of a stream that nobody publishes to yet, see [`StreamOwner::subscribe`].
    pub(crate) fn new(stream: Stream, account: Arc<JsAccount>, context: Arc<JetStreamContext>) -> Arc<Self> {
        let (config, created) = (Arc::clone(stream.shared_config()), stream.created());
        Self::with(Ok(Box::new(stream)), (config, created), account, context)
    }

    fn with(
        stream: Result<Box<Stream>, Ended>,
        (config, created): (Arc<StreamConfig>, Timestamp),
        account: Arc<JsAccount>,
        context: Arc<JetStreamContext>,
    ) -> Arc<Self> {
        let running = Running {
            stream,
            replica: None,
            events: Vec::new(),
            taken: None,
            outputs: Outputs::default(),
            answers: Vec::new(),
            waiting: Vec::new(),
            is_syncing: false,
            has_syncs: false,
            consumer_syncs: 0,
            is_maintenance_syncing: false,
            has_changes: false,
            unwritten_bytes: 0,
            bytes_since_checkpoint: 0,
            idle_since: None,
            rest_at: None,
            losses: LoggedLosses::default(),
        };
        Arc::new_cyclic(|me| Self {
            me: Weak::clone(me),
            name: config.name.clone(),
            created,
            config: ArcSwap::new(config),
            account,
            context,
            inbox: Mutex::default(),
            synced: Condvar::new(),
            running: Mutex::new(running),
            has_rest: AtomicBool::new(false),
            usage: StreamUsage::default(),
            role: SharedRole::default(),
            tenure: AtomicU32::new(0),
            is_handing_over: AtomicBool::new(false),
            is_retired: AtomicBool::new(false),
            stream_id: AtomicU64::new(0),
            files: FileGate::default(),
            subscriptions: Mutex::default(),
            imported: Mutex::default(),
            is_withdrawn: AtomicBool::new(false),
            listening: Listening::default(),
            announced: Mutex::default(),
            fence: Default::default(),
            offline_consumers: Mutex::default(),
            changing: Mutex::default(),
            deadline: Alarm::new(),
            maintenance: Alarm::new(),
            checkpoint: Alarm::new(),
        })
    }

    /// The stream's name.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// When the stream was made.
    pub(crate) fn created(&self) -> Timestamp {
        self.created
    }

    /// What it counts for in the usage of its account.
    pub(crate) fn usage(&self) -> &StreamUsage {
        &self.usage
    }

    /// The account.
    pub(crate) fn account(&self) -> &Arc<JsAccount> {
        &self.account
    }

    /// The configuration as it was after the last request that changed it; asks nobody.
    pub(crate) fn config(&self) -> Arc<StreamConfig> {
        self.config.load_full()
    }

    /// Runs work on the stream's files outside the claim; `None`, without running it, if the stream has ended.
    pub(crate) fn use_files<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        self.files.pass(work)
    }

    /// What it hears of other streams.
    pub(super) fn listening(&self) -> &Listening {
        &self.listening
    }

    /// Runs `act` on the stream when nobody else runs it, then lets consumers deliver, publishes what there is to be said, and
    /// starts syncs. `None` if the stream has ended, or if its replica does not serve as the leader.
    ///
    /// The stream handles the messages that it received before. Waits for the thread that runs the stream: not to be called
    /// by network threads, nor with a lock held that a receiver takes. What others had sent meanwhile is answered on return,
    /// whatever the caller does next.
    pub(crate) fn with_stream<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let acted = self.with_running(batch, |running, owner, batch| {
            owner.catch_up(running, batch);
            if let Running { replica: Some(hosted), outputs, .. } = running {
                return owner.act_on_leader((hosted, outputs), batch, |leader, turn| act(leader.stream(), turn));
            }
            owner.act_on_standalone(running, batch, act)
        });
        acted.flatten()
    }

    /// As [`StreamOwner::with_stream`], for what only a stream without a group does; `None` for a replica.
    pub(crate) fn with_standalone<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let acted = self.with_running(batch, |running, owner, batch| {
            owner.catch_up(running, batch);
            owner.act_on_standalone(running, batch, act)
        });
        acted.flatten()
    }

    fn act_on_standalone<T>(
        &self,
        running: &mut Running,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let Running { stream: Ok(stream), outputs, has_changes, .. } = running else { return None };
        *has_changes = true;
        let acted = act(stream, &mut self.turn(batch, outputs));
        if !Arc::ptr_eq(&self.config.load(), stream.shared_config()) {
            self.config.store(Arc::clone(stream.shared_config()));
        }
        Some(acted)
    }

    /// Lets `act` look at the stream when nobody else runs it; nothing follows from that, neither syncs nor deliveries. `None` if
    /// the stream has ended, or if its replica does not serve as the leader.
    ///
    /// Waits as [`StreamOwner::with_stream`] does.
    pub(crate) fn read_stream<T>(&self, batch: &mut Batch, act: impl FnOnce(&Stream) -> T) -> Option<T> {
        self.read_running(batch, |running, batch| match &mut running.replica {
            Some(hosted) => hosted.leader(batch).map(|leader| act(leader.stream())),
            None => running.stream.as_deref().ok().map(act),
        })
    }

    fn read_running<T>(&self, batch: &mut Batch, act: impl FnOnce(&mut Running, &mut Batch) -> Option<T>) -> Option<T> {
        let mut running = self.running.lock();
        let seen = match fault::catch(|| act(&mut running, batch)) {
            Ok(seen) => seen,
            Err(fault) => {
                self.fail(&mut running, &fault, batch);
                None
            }
        };
        self.release(running, Round::Done, batch);
        batch.flush();
        seen
    }

    /// Whether the stream has received messages that are not durable yet. Waits as [`StreamOwner::with_stream`] does.
    pub(crate) fn has_unsettled(&self, batch: &mut Batch) -> bool {
        !self.inbox.lock().is_empty() || self.read_running(batch, Running::last_unsettled).is_some()
    }

    /// Drops `waiting` when the messages that the stream has received are durable or refused, or the stream has ended.
    pub(crate) fn when_settled(&self, batch: &mut Batch, waiting: Arc<dyn Send + Sync>) {
        self.with_running(batch, |running, owner, batch| {
            owner.catch_up(running, batch);
            if let Some(position) = running.last_unsettled(batch) {
                running.waiting.push((position, waiting));
                running.propose_now();
            }
        });
    }

    /// Holds the claim while `act` runs, then does all that may be due. `None` if a fault has ended the stream meanwhile.
    fn with_running<T>(&self, batch: &mut Batch, act: impl FnOnce(&mut Running, &Self, &mut Batch) -> T) -> Option<T> {
        let mut running = self.running.lock();
        let done = fault::catch(|| {
            self.has_rest.store(false, Ordering::Relaxed);
            let acted = act(&mut running, self, batch);
            (acted, self.run_rounds(&mut running, ROUNDS_MAX, true, batch))
        });
        let (acted, round) = match done {
            Ok((acted, round)) => (Some(acted), round),
            Err(fault) => {
                self.fail(&mut running, &fault, batch);
                (None, Round::Done)
            }
        };
        self.release(running, round, batch);
        batch.flush();
        acted
    }

    /// Takes the outcome of a sync and goes on.
    pub(super) fn handle_synced(&self, of: Synced, outcome: SyncOutcome, batch: &mut Batch) {
        self.inbox.lock().synced.push((of, outcome));
        self.synced.notify_all();
        self.run_claimed(ROUNDS_MAX, batch);
    }

    /// Goes on where another thread has left off.
    pub(super) fn run_handed_over(&self, batch: &mut Batch) {
        self.run_claimed(WORKER_ROUNDS_MAX, batch);
    }

    /// Runs what is due at a time that was asked for.
    pub(super) fn handle_deadline(&self, at: Timestamp, batch: &mut Batch) {
        if !self.deadline.ring(at) {
            return;
        }
        // A replica finds what is due in the round that follows.
        self.with_running(batch, |running, owner, batch| {
            let Running { stream: Ok(stream), outputs, .. } = running else { return };
            owner.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
            if let Err(error) = stream.handle_timer(&mut owner.turn(batch, outputs)) {
                tracing::error!("JetStream stream '{} > {}': {error}", owner.account.name(), owner.name);
            }
        });
    }

    /// Whether the owner waits for this time.
    pub(super) fn awaits(&self, duty: Duty, at: Timestamp) -> bool {
        match duty {
            Duty::Deadlines => self.deadline.is_at(at),
            Duty::Maintenance => self.maintenance.is_at(at) || self.checkpoint.is_at(at),
        }
    }

    /// Consumers that are there and can't be run, each with the reason.
    pub(crate) fn offline_consumers(&self) -> BTreeMap<String, String> {
        self.offline_consumers.lock().clone()
    }

    /// Keeps a consumer that can't be run.
    pub(super) fn insert_offline_consumer(&self, name: &str, reason: String) {
        self.offline_consumers.lock().insert(name.to_owned(), reason);
    }

    /// Forgets a consumer that can't be run, since it was deleted; whether it was the last one.
    pub(super) fn forget_offline_consumer(&self, name: &str) -> bool {
        let mut offline = self.offline_consumers.lock();
        offline.remove(name);
        offline.is_empty()
    }

    /// Handles what waits, unless somebody else does so already: that one looks again when it is done.
    fn run_claimed(&self, rounds: usize, batch: &mut Batch) {
        let Some(mut running) = self.running.try_lock() else { return };
        let is_due = self.has_rest.load(Ordering::Relaxed);
        self.has_rest.store(false, Ordering::Relaxed);
        let round = match fault::catch(|| self.run_rounds(&mut running, rounds, is_due, batch)) {
            Ok(round) => round,
            Err(fault) => {
                self.fail(&mut running, &fault, batch);
                Round::Done
            }
        };
        self.release(running, round, batch);
    }

    /// Lets go of the claim, and sees to it that somebody comes for what is left.
    fn release(&self, mut running: MutexGuard<'_, Running>, round: Round, batch: &mut Batch) {
        if round == Round::More {
            self.has_rest.store(true, Ordering::Relaxed);
        }
        let events = std::mem::take(&mut running.events);
        drop(running);
        let Some(me) = self.me.upgrade() else { return };
        for event in events {
            crate::cluster::handle_replica_event(&me, event, batch);
        }
        if self.has_rest.load(Ordering::Relaxed) {
            self.context.workers.push(Job::Run(me));
        } else if !self.inbox.lock().is_empty() {
            batch.touch_owner(me);
        }
    }

    /// Handles the inbox and what follows, round after round; `is_due` if the first one has something to do even so.
    fn run_rounds(&self, running: &mut Running, rounds: usize, mut is_due: bool, batch: &mut Batch) -> Round {
        if running.replica.is_some() {
            return self.run_replica(running, rounds, is_due, batch);
        }
        for _ in 0..rounds {
            if !self.take_inbox(running) && !is_due {
                return Round::Done;
            }
            self.handle_taken(running, batch);
            is_due = self.settle(running, batch) == Delivered::More;
        }
        if is_due || !self.inbox.lock().is_empty() { Round::More } else { Round::Done }
    }

    /// Handles what has come into the inbox, before something else.
    fn catch_up(&self, running: &mut Running, batch: &mut Batch) {
        if running.replica.is_some() {
            self.feed_replica(running, batch);
        } else if self.take_inbox(running) {
            self.handle_taken(running, batch);
        }
    }

    fn take_inbox(&self, running: &mut Running) -> bool {
        let taken = running.taken.get_or_insert_default();
        taken.clear();
        std::mem::swap(&mut *self.inbox.lock(), &mut **taken);
        !taken.is_empty()
    }

    fn handle_taken(&self, running: &mut Running, batch: &mut Batch) {
        let Running { stream, taken, outputs, is_syncing, unwritten_bytes, bytes_since_checkpoint, .. } = running;
        let Some(taken) = taken else { return };
        for reply in &taken.refused {
            refuse(&self.name, reply, outputs);
        }
        let traced = std::mem::take(&mut taken.traced);
        let stream = match stream {
            Ok(stream) => stream,
            Err(ended) => {
                if *ended == Ended::Failed {
                    self.refuse_all(taken, outputs);
                }
                let gone = || TraceResult { refusal: ended.error().to_string(), ..TraceResult::default() };
                self.report_traces(traced.into_iter().map(|awaited| (awaited.verdict, gone())).collect(), batch);
                return;
            }
        };
        for (of, outcome) in std::mem::take(&mut taken.synced) {
            match of {
                Synced::Messages => {
                    *is_syncing = false;
                    stream.handle_synced(outcome, &mut self.turn(batch, outputs));
                }
                Synced::Consumer(id) => {
                    running.consumer_syncs -= 1;
                    stream.handle_consumer_synced(id, outcome, &mut self.turn(batch, outputs));
                }
            }
        }
        for consumer in std::mem::take(&mut taken.listened_to) {
            stream.handle_interest(&consumer);
        }
        let (mut traced, mut losses) = (traced.into_iter().peekable(), Vec::new());
        for (place, input) in taken.iter().enumerate() {
            if let Some(awaited) = traced.next_if(|awaited| awaited.place == place) {
                let trace_result = stream.handle_traced(&input, awaited.is_only, &mut self.turn(batch, outputs));
                losses.push((awaited.verdict, trace_result));
            } else {
                stream.handle(&input, &mut self.turn(batch, outputs));
            }
            if outputs.len_bytes() >= OUTPUT_BYTES_MAX {
                self.apply_subscription_changes(stream);
                self.publish(outputs, batch);
            }
        }
        self.report_traces(losses, batch);
        *unwritten_bytes += taken.len_bytes();
        *bytes_since_checkpoint += taken.len_bytes() as u64;
        if taken.iter().next().is_some() {
            self.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
        }
    }

    /// Starts syncs, lets consumers deliver, publishes.
    fn settle(&self, running: &mut Running, batch: &mut Batch) -> Delivered {
        // A stream without syncs has much to write; that is left to maintenance.
        if running.has_syncs {
            self.write_checkpoint_if_due(running);
        }
        self.start_sync(running, batch);
        let Running { stream, outputs, losses, answers, .. } = running;
        let Ok(stream) = stream else {
            self.publish(outputs, batch);
            return Delivered::Idle;
        };
        let delivered = stream.deliver(DELIVERY_BUDGET, &mut self.turn(batch, outputs));
        let requests = stream.start_consumer_syncs(&mut self.turn(batch, outputs));
        if let Some(me) = self.me.upgrade() {
            for (consumer, request) in requests {
                running.consumer_syncs += 1;
                self.context.sync_pool.push(Job::Sync(Arc::clone(&me), Synced::Consumer(consumer), request));
            }
        }
        if losses.report(self.account.name(), stream) {
            // Damaged blocks are written anew, so that whoever opens the store after a kill loses nothing more.
            self.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
        }
        self.account.usage().count(&self.usage, stream.config().storage, stream.footprint());
        let mut deadline = stream.next_deadline(batch.now);
        if let Some((at, _)) = deadline.as_mut().filter(|_| stream.failure().is_some()) {
            // What is due can't be done, now or soon, and each try is told in the log.
            *at = (*at).max(batch.now.wall + FAILED_PAUSE);
        }
        if stream.obstacle().is_some() && (!answers.is_empty() || stream.has_waiting()) {
            // Nothing but another try shows that there is space again.
            let retry = (batch.now.wall + FULL_PAUSE, "full disk");
            deadline = Some(deadline.map_or(retry, |deadline| deadline.min(retry)));
        }
        self.apply_subscription_changes(stream);
        self.publish(outputs, batch);
        if let Some((at, _)) = deadline
            && self.deadline.set(at)
        {
            self.context.timers.push(at, Weak::clone(&self.me));
        }
        delivered
    }

    /// Writes the state between two syncs, if much has come. What it makes durable is told by the sync that follows.
    fn write_checkpoint_if_due(&self, running: &mut Running) {
        if running.bytes_since_checkpoint < CHECKPOINT_BYTES || running.is_syncing {
            return;
        }
        running.bytes_since_checkpoint = 0;
        if let Ok(stream) = &mut running.stream
            && let Err(error) = stream.checkpoint()
        {
            tracing::error!("JetStream stream '{} > {}': {error}", self.account.name(), self.name);
        }
    }

    fn start_sync(&self, running: &mut Running, batch: &mut Batch) {
        let Running { stream, outputs, answers, waiting, is_syncing, has_syncs, has_changes, unwritten_bytes, .. } =
            running;
        let stream = match stream {
            Ok(stream) => stream,
            Err(ended) => {
                waiting.clear();
                answers.drain(..).for_each(|(_, answer)| answer(Err(ended.error()), outputs));
                return;
            }
        };
        let is_wanted = *has_changes || !answers.is_empty() || stream.has_waiting();
        if *unwritten_bytes > UNWRITTEN_BYTES_MAX || (is_wanted && !*is_syncing) {
            *has_changes &= *is_syncing;
            let request = stream.start_sync(&mut self.turn(batch, outputs));
            *unwritten_bytes = 0;
            if let Some(request) = request
                && let Some(me) = self.me.upgrade()
            {
                (*is_syncing, *has_syncs) = (true, true);
                self.context.sync_pool.push(Job::Sync(me, Synced::Messages, request));
            }
        }
        if !answers.is_empty() {
            give_answers(stream, answers, outputs);
        }
        waiting.retain(|(position, _)| !stream.is_settled(*position));
    }

    fn turn<'a>(&'a self, batch: &'a mut Batch, outputs: &'a mut Outputs) -> StreamContext<'a> {
        StreamContext { now: batch.now, outputs, rng: &mut batch.rng, environment: self }
    }

    fn apply_subscription_changes(&self, stream: &mut Stream) {
        while let Some(subscription_change) = stream.next_subscription_change() {
            if let Some(me) = self.me.upgrade() {
                me.fulfil(subscription_change);
            }
        }
    }

    /// Publishes what the stream has to say, in its account.
    fn publish(&self, outputs: &mut Outputs, batch: &mut Batch) {
        if outputs.is_empty() {
            return;
        }
        let published = &self.context.published;
        let view = published.view();
        let messages = outputs.iter().filter_map(|output| {
            let header_length = (output.header_length > 0).then_some(output.header_length);
            let OutputMessage { to, subject, reply, body, is_request, .. } = output;
            let message = Message::checked(to, reply, header_length, body)?;
            Some((Message { shown: protocol::Word::required(subject)?, ..message }, is_request))
        });
        publish_all(batch, &published.counters, &view, self.account.state(), messages);
        outputs.clear(KEPT_OUTPUT_BYTES);
    }
}

/// Gives the answers whose changes are durable, and all of them if nothing becomes durable any more.
fn give_answers(stream: &Stream, answers: &mut Vec<(Position, Answer)>, outputs: &mut Outputs) {
    let failure = stream.failure();
    for (position, answer) in answers.extract_if(.., |(position, _)| failure.is_some() || stream.is_durable(*position))
    {
        let result = match &failure {
            Some(reason) if !stream.is_durable(position) => Err(ErrorCode::StreamStoreFailed.because(reason)),
            Some(_) | None => Ok(()),
        };
        answer(result, outputs);
    }
}

impl std::fmt::Debug for StreamOwner {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("StreamOwner")
            .field("account", &self.account.name())
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each limit is a size class of the allocator. What most streams do not use belongs in a `Box`.
    #[test]
    fn the_owner_of_an_idle_replica_stays_in_its_size_classes() {
        let (owner, hosted) = (size_of::<StreamOwner>() + 2 * size_of::<usize>(), size_of::<Hosted>());
        assert!(owner <= 768 && hosted <= 2560, "StreamOwner takes {owner} bytes, Hosted {hosted}");
    }
}
