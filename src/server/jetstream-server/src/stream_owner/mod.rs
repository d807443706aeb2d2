//! [`StreamOwner`]: the inbox, the lock and the subscriptions around the [`StreamRunner`] of one stream.
//!
//! A stream has no thread. Threads that read messages for it copy them into its inbox. At the end of their turn, they run a small
//! stream in memory themselves, as well as requests that certainly need no file, and hand the rest to a worker, since they must not wait. If another thread is running
//! it, that one takes the new messages along. So a busy stream gets many messages at once.
//!
//! The **claim** is the lock of [`Running`]. Requests and timers wait for it. Network threads only call `try_lock`; if that fails,
//! they leave their message in the inbox and return, so the holder must check the inbox again after it unlocks. It sets `has_rest`
//! for other unfinished work before it unlocks: the worker that it wakes may find the lock taken and return, and the next holder
//! must then do that work.

mod alarm;
mod callers;
mod file_gate;
mod shell;
mod subjects;
mod upstream;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use clock::Timestamp;
use jetstream::{InputKind, Stream, StreamContext, TraceResult};
use jetstream_api::{ApiError, ConsumerConfig, ErrorCode, StorageType, StreamConfig};
use jetstream_node::{
    Answer, Availability, ConfigWrite, EndKind, Event, Generation, Host, MaintenanceStep, NewConsumer, Past, Progress,
    Receipt, RunnerInput, StreamRunner,
};
use jetstream_replica::{Applied, LocalFault, ReplicaStatus, StreamSpec};
use memory_budget::{Cause, Fanout, Held, StreamMemory, Taken};
use monitor_api::message_trace::TraceEvent;
use parking_lot::{Condvar, FairMutex, FairMutexGuard, Mutex, MutexGuard};
use raft_group::{HostInput, StreamId};
use raft_node::GroupOwner;
use server_core::{Batch, InternalDelivery, Owner};
use threads::fault;

use super::account::JsAccount;
use super::context::JetStreamContext;
use super::inbox::Inbox;
use super::memory::symptom_of;
use super::timers::Duty;
use super::usage::StreamUsage;
use alarm::Alarm;
use callers::Callers;
use file_gate::FileGate;
use shell::{Round, SharedStatus, Workspace, traced};
use subjects::Subjects;
use upstream::Listening;

pub(crate) use shell::Shell;
pub(crate) use upstream::Mirrors;

/// How often a thread that has other duties looks for more to do; then a worker continues.
const ROUNDS_MAX: usize = 16;

/// The same for a worker, before other streams get their turn.
const WORKER_ROUNDS_MAX: usize = 64;

/// How long maintenance may hold the claim.
const MAINTENANCE_SPAN_MAX: Duration = Duration::from_millis(20);

/// How long a health check waits for the claim.
const PROBE_WAIT_MAX: Duration = Duration::from_millis(250);

/// How long a stream that stops waits for the disk, and how often a waiting command is repeated.
const SYNC_WAIT_MAX: Duration = Duration::from_secs(60);
const SYNC_POLL: Duration = Duration::from_millis(10);

/// What the holder of the claim has.
struct Running {
    runner: StreamRunner,
    workspace: Workspace,
}

/// The right to create a consumer, or to update, convert or end the stream, so that the checks of a request still hold.
#[derive(Debug)]
pub(crate) struct Changing<'a> {
    generation: Generation,
    _guard: FairMutexGuard<'a, ()>,
}

impl Changing<'_> {
    /// Writes the configuration of the update that follows, outside the claim, so that messages do not wait for its syncs.
    pub(crate) fn write_config(
        &self,
        owner: &StreamOwner,
        batch: &mut Batch,
        start: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> Option<Result<ConfigWrite, ApiError>>,
    ) -> Result<(), ApiError> {
        if let Some(write) = owner.query(batch, start).flatten() {
            let written = write?.run()?;
            owner.query(batch, |runner, _| runner.handle_config_written(written));
        }
        Ok(())
    }

    /// Takes the [`LimitSteps`](jetstream::LimitSteps) of a standalone stream, between the write of `config` and the update.
    pub(crate) fn remove_surplus(&self, owner: &StreamOwner, config: &StreamConfig, batch: &mut Batch) {
        let begin = |stream: &Stream| jetstream::LimitSteps::new(config, stream);
        let steps = owner.query(batch, |runner, shell| runner.read(shell, begin));
        let Some(mut steps) = steps.flatten().flatten() else { return };
        while let Some((jetstream::LimitStep::Taken, _)) = owner.change(batch, |stream, turn| steps.step(stream, turn))
        {
            yield_claim(owner, batch);
        }
    }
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
    /// The outcome of a sync or of slow work has come into the inbox.
    synced: Condvar,
    running: Mutex<Running>,
    /// Whether there is more to do than what waits in the inbox; only changed under the claim.
    has_rest: AtomicBool,
    callers: Callers,
    /// Whether it waits for a worker; only the pool uses it.
    pub(crate) is_queued: AtomicBool,
    usage: StreamUsage,
    pub(crate) memory: Box<StreamMemory>,
    status: SharedStatus,
    files: FileGate,
    subjects: Subjects,
    listening: Listening,
    changing: FairMutex<()>,
    /// Held during a run of maintenance, whose jobs write files outside the claim.
    maintaining: Mutex<()>,
    deadline: Alarm,
    maintenance: Alarm,
    checkpoint: Alarm,
}

/// What any thread may call. Nothing here waits for the claim.
impl StreamOwner {
    /// Returns the owner of a standalone stream to which nothing leads yet, see [`StreamOwner::start`].
    pub(crate) fn new(stream: Stream, past: Past, account: Arc<JsAccount>) -> Arc<Self> {
        let identity = (Arc::clone(stream.shared_config()), stream.created());
        Self::with(StreamRunner::new(stream, past), identity, account)
    }

    /// Returns the owner of a stream that `open` opens. The caller enters it in the account, then calls [`StreamOwner::start`].
    ///
    /// # Errors
    /// Those of `open`, which calls [`StreamRunner::open_standalone`] or [`StreamRunner::open_replica`].
    pub(crate) fn open<E>(
        (config, created): (Arc<StreamConfig>, Timestamp),
        account: Arc<JsAccount>,
        batch: &mut Batch,
        open: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> Result<(), E>,
    ) -> Result<Arc<Self>, E> {
        let owner = Self::with(StreamRunner::unopened(config.storage), (config, created), account);
        let mut running = owner.running.lock();
        let Running { runner, workspace } = &mut *running;
        open(runner, &mut Shell::new(&owner, workspace, batch))?;
        drop(running);
        Ok(owner)
    }

    fn with(
        runner: StreamRunner,
        (config, created): (Arc<StreamConfig>, Timestamp),
        account: Arc<JsAccount>,
    ) -> Arc<Self> {
        let budget = &account.context().published.memory;
        let memory = StreamMemory::new(budget, account.state().memory(budget), account.name(), &config.name);
        Arc::new_cyclic(|me| Self {
            me: Weak::clone(me),
            name: config.name.clone(),
            created,
            config: ArcSwap::new(config),
            context: Arc::clone(account.context()),
            account,
            inbox: Mutex::default(),
            synced: Condvar::new(),
            running: Mutex::new(Running { runner, workspace: Workspace::default() }),
            has_rest: AtomicBool::new(false),
            callers: Callers::default(),
            is_queued: AtomicBool::new(false),
            usage: StreamUsage::default(),
            memory: Box::new(memory),
            status: SharedStatus::default(),
            files: FileGate::default(),
            subjects: Subjects::default(),
            listening: Listening::default(),
            changing: FairMutex::default(),
            maintaining: Mutex::default(),
            deadline: Alarm::new(),
            maintenance: Alarm::new(),
            checkpoint: Alarm::new(),
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// When the stream was created.
    pub(crate) fn created(&self) -> Timestamp {
        self.created
    }

    /// What it counts for in the usage of its account.
    pub(crate) fn usage(&self) -> &StreamUsage {
        &self.usage
    }

    pub(crate) fn account(&self) -> &Arc<JsAccount> {
        &self.account
    }

    /// The configuration in force.
    pub(crate) fn config(&self) -> Arc<StreamConfig> {
        self.config.load_full()
    }

    /// Its subscriptions.
    pub(crate) fn subjects(&self) -> &Subjects {
        &self.subjects
    }

    /// What it does for clients; for reports, and for choosing a server.
    pub(crate) fn availability(&self) -> Availability {
        self.status.availability().unless_retired(self.subjects.is_retired())
    }

    /// Whether it runs the stream, and is not about to hand it to another server.
    pub(crate) fn is_serving(&self) -> bool {
        self.availability() == Availability::Serving
    }

    /// Turns clients away for good: the subjects no longer lead here, and it does not serve. See [`jetstream_node::retires`].
    pub(crate) fn retire(&self) {
        self.subjects.retire(self);
    }

    /// Brings its subscriptions in exporting accounts in line with the imports of its account.
    pub(crate) fn follow_imports(&self) {
        self.listening.end_withdrawn_imports(self);
        self.subjects.renew_imports(self);
    }

    /// Runs work on the stream's files outside the claim; `None`, without running it, if the stream has ended.
    pub(crate) fn use_files<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        self.files.pass(work)
    }

    /// Takes a message in, and has its sender wait if the stream is behind. The thread that fills an empty inbox runs the stream at
    /// the end of its turn.
    pub(crate) fn take(&self, kind: InputKind, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if self.subjects.is_for_other(kind, message) {
            return;
        }
        let queue = self.memory.queue();
        let mut inbox = self.inbox.lock();
        let was_empty = inbox.is_empty();
        let needs_room = inbox.needs_room(kind);
        let counted = inbox.counted_bytes();
        let refusal = if needs_room { queue.refusal(batch.now.mono) } else { None };
        if refusal.is_some() {
            if kind == InputKind::Publish {
                inbox.refuse(message.reply);
            }
            if let Some(trace) = message.trace {
                let refusal = ErrorCode::StreamTooManyRequests.error().to_string();
                let result = TraceResult { refusal, ..TraceResult::default() };
                trace.push(TraceEvent::JetStream(traced(&self.name, batch.now.wall, result)));
            }
        } else {
            let bytes_before = inbox.len_bytes();
            inbox.push(kind, message);
            self.memory.count_inbox(counted, inbox.counted_bytes(), inbox.pressure(&self.context.queues));
            batch.slow_down(inbox.stall(bytes_before));
        }
        let is_filled = was_empty && !inbox.is_empty();
        let added = inbox.counted_bytes() - counted;
        drop(inbox);
        if is_filled && let Some(me) = self.me.upgrade() {
            batch.touch_owner(me);
        }
        if needs_room {
            batch.awaited.note(queue, added, Fanout::One);
        }
        // A mirror or source notices the gap, and asks for the message again.
        if let Some(cause) = refusal.filter(|_| !matches!(kind, InputKind::Heard(_))) {
            record_slowed(self, cause);
        }
    }

    /// Notes a new subscriber of a consumer's deliver subject. A worker handles it, because the caller must not wait.
    fn record_listener(self: Arc<Self>, consumer: &str) {
        let mut inbox = self.inbox.lock();
        let was_empty = inbox.is_empty();
        inbox.listened_to.insert(consumer.to_owned());
        drop(inbox);
        // Otherwise, the thread that filled the inbox before runs the stream.
        if was_empty {
            self.context.workers.run(Arc::clone(&self));
        }
    }

    /// Takes the result of a sync or of slow work, and continues.
    pub(crate) fn handle_result(&self, result: RunnerInput, batch: &mut Batch) {
        self.inbox.lock().push_input(result);
        self.synced.notify_all();
        self.run_claimed(ROUNDS_MAX, batch);
    }

    /// The same, but a worker continues.
    pub(crate) fn hand_over_result(self: Arc<Self>, result: RunnerInput) {
        let was_empty = self.inbox.lock().push_input(result);
        self.synced.notify_all();
        if was_empty {
            self.context.workers.run(Arc::clone(&self));
        }
    }

    /// Continues where another thread has left off.
    pub(crate) fn run_handed_over(&self, batch: &mut Batch) {
        self.run_claimed(WORKER_ROUNDS_MAX, batch);
    }

    /// Asks for maintenance at a time.
    pub(crate) fn ask_maintenance(&self, at: Timestamp) {
        if self.maintenance.set(at) {
            self.context.maintenance.push(at, Weak::clone(&self.me));
        }
    }

    /// Whether the owner waits for this time.
    pub(crate) fn awaits(&self, duty: Duty, at: Timestamp) -> bool {
        match duty {
            Duty::Deadlines => self.deadline.is_at(at),
            Duty::Maintenance => self.maintenance.is_at(at) || self.checkpoint.is_at(at),
        }
    }

    /// Handles what waits, unless another thread does so: that one checks the inbox again when it is done.
    fn run_claimed(&self, rounds: usize, batch: &mut Batch) {
        let Some(mut running) = self.running.try_lock() else { return };
        let is_in_files = || self.config.load().storage == StorageType::File;
        if !disk::may_wait()
            && is_in_files()
            && !running.workspace.is_replica()
            && !self.has_rest.load(Ordering::Relaxed)
            && self.inbox.lock().has_few_requests()
        {
            self.use_claim(running, batch, |runner, shell| ((), shell.run_from_memory(runner, rounds)));
            return;
        }
        if !disk::may_wait() && (is_in_files() || running.workspace.needs_disk() || running.runner.may_take_long()) {
            drop(running);
            if let Some(me) = self.me.upgrade() {
                self.context.workers.run(me);
            }
            return;
        }
        let is_due = self.has_rest.load(Ordering::Relaxed);
        self.has_rest.store(false, Ordering::Relaxed);
        self.use_claim(running, batch, |runner, shell| ((), shell.run_rounds(runner, rounds, is_due)));
    }

    /// Runs `act`, releases the claim, and has another thread come for what is left. `None` if `act` has panicked.
    fn use_claim<T>(
        &self,
        mut running: MutexGuard<'_, Running>,
        batch: &mut Batch,
        act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> (T, Round),
    ) -> Option<T> {
        let Running { runner, workspace } = &mut *running;
        let shell = &mut Shell::new(self, workspace, batch);
        let acted = fault::catch(|| act(runner, shell)).inspect_err(|fault| shell.fail(runner, fault)).ok();
        if acted.as_ref().is_some_and(|(_, round)| *round == Round::More) || running.workspace.needs_disk() {
            self.has_rest.store(true, Ordering::Relaxed);
        }
        let mut events = running.workspace.take_events();
        // A report replaces the last one of its kind. After the release, the next holder of the claim could overtake this one.
        for event in events.extract_if(.., |event| matches!(event, Event::Report(..))) {
            if let Some((cluster, me)) = self.context.membership().zip(self.me.upgrade()) {
                cluster.handle_stream_event(&me, event);
            }
        }
        // A worker takes the claim of a busy stream again before a command that waits for it has woken up.
        MutexGuard::unlock_fair(running);
        if let Some(me) = self.me.upgrade() {
            if let Some(cluster) = self.context.membership() {
                for event in events {
                    cluster.handle_stream_event(&me, event);
                }
            }
            if self.has_rest.load(Ordering::Relaxed) {
                self.context.workers.run(me);
            } else if !self.inbox.lock().is_empty() {
                batch.touch_owner(me);
            }
        }
        acted.map(|(acted, _)| acted)
    }
}

/// Commands. They wait for the claim, so neither a network thread calls them, nor one that holds a lock which a receiver takes.
impl StreamOwner {
    /// Passes the runner what waits, then a command, then does all that is due. `None` if a fault has ended the stream meanwhile.
    pub(crate) fn command<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> T,
    ) -> Option<T> {
        disk::assert_may_wait();
        let _calling = self.callers.enter();
        let acted = self.use_claim(self.running.lock(), batch, |runner, shell| {
            self.has_rest.store(false, Ordering::Relaxed);
            shell.feed(runner);
            (act(runner, shell), shell.run_rounds(runner, ROUNDS_MAX, true))
        });
        batch.flush();
        acted
    }

    /// As [`StreamOwner::command`], for a question. Nothing follows from it, neither syncs nor deliveries.
    pub(crate) fn query<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> T,
    ) -> Option<T> {
        disk::assert_may_wait();
        let _calling = self.callers.enter();
        let seen = self.use_claim(self.running.lock(), batch, |runner, shell| (act(runner, shell), Round::Done));
        batch.flush();
        seen
    }

    /// Repeats a command until it no longer waits for the disk. The claim is free in between.
    fn repeat<T>(
        &self,
        batch: &mut Batch,
        mut act: impl FnMut(&mut StreamRunner, &mut Shell<'_>) -> Progress<T>,
    ) -> Option<T> {
        loop {
            match self.command(batch, &mut act)? {
                Progress::Waits => _ = self.synced.wait_for(&mut self.inbox.lock(), SYNC_POLL),
                Progress::Done(done) => return Some(done),
            }
        }
    }

    /// See [`StreamRunner::start`]. The subscriptions of the account must exist, since a mirror or source sends requests.
    pub(crate) fn start(&self, batch: &mut Batch) {
        self.command(batch, |runner, shell| runner.start(shell));
    }

    /// See [`StreamRunner::change`].
    pub(crate) fn change<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<(T, Receipt)> {
        self.command(batch, |runner, shell| runner.change(shell, act))?
    }

    /// The same for a caller that does not wait until the change is durable.
    pub(crate) fn with_stream<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        self.change(batch, act).map(|(acted, _)| acted)
    }

    /// See [`StreamRunner::follow_up`].
    pub(crate) fn follow_up<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        self.command(batch, |runner, shell| runner.follow_up(shell, act))?
    }

    /// See [`StreamRunner::read`].
    pub(crate) fn read_stream<T>(&self, batch: &mut Batch, act: impl FnOnce(&Stream) -> T) -> Option<T> {
        self.query(batch, |runner, shell| runner.read(shell, act))?
    }

    /// Lets `act` read the applied state of a leader or follower; `None` for a standalone stream, and while the files are closed.
    pub(crate) fn with_applied<T>(&self, batch: &mut Batch, act: impl FnOnce(&mut Applied) -> T) -> Option<T> {
        self.command(batch, |runner, _| runner.applied().map(act))?
    }

    /// See [`StreamRunner::replica_status`].
    pub(crate) fn replica_status(&self, batch: &mut Batch) -> Option<ReplicaStatus> {
        self.query(batch, |runner, shell| runner.replica_status(shell))?
    }

    /// See [`StreamRunner::offline_consumers`].
    pub(crate) fn offline_consumers(&self, batch: &mut Batch) -> BTreeMap<String, String> {
        self.query(batch, |runner, _| runner.offline_consumers()).unwrap_or_default()
    }

    /// See [`StreamRunner::logged_as`].
    pub(crate) fn logged_as(&self, batch: &mut Batch) -> Option<StreamId> {
        self.query(batch, |runner, _| runner.logged_as())?
    }

    /// Whether a request has to wait for messages that are not durable yet, or for a quorum.
    pub(crate) fn must_settle(&self, is_read: bool, batch: &mut Batch) -> bool {
        let has_messages = !self.inbox.lock().has_nothing();
        has_messages || self.query(batch, |runner, shell| runner.must_settle(is_read, shell)) == Some(true)
    }

    /// See [`StreamRunner::when_durable`].
    pub(crate) fn when_durable(&self, batch: &mut Batch, receipt: Receipt, answer: Answer) {
        self.command(batch, |runner, shell| runner.when_durable(receipt, answer, shell));
    }

    /// Waits for the right to change the stream. It is taken before the claim, and after that of the account, see
    /// [`JsAccount::lock_changes`].
    pub(crate) fn lock_changes(&self) -> Changing<'_> {
        let guard = self.changing.lock();
        Changing { generation: self.status.generation(), _guard: guard }
    }

    /// See [`StreamRunner::add_consumer`]. The request was checked under `changing`.
    pub(crate) fn create_consumer<T>(
        &self,
        changing: &Changing<'_>,
        config: ConsumerConfig,
        batch: &mut Batch,
        then: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<(T, Receipt), ApiError> {
        let mut new = NewConsumer::from((config, changing.generation));
        if let Some(creation) = self.query(batch, |runner, shell| runner.start_consumer_creation(&new, shell)).flatten()
        {
            creation.run(&mut new)?;
        }
        self.command(batch, |runner, shell| runner.add_consumer(new, shell, then))
            .unwrap_or_else(|| Err(ErrorCode::StreamNotFound.error()))
    }

    /// See [`StreamRunner::follow`].
    pub(crate) fn follow(&self, spec: &StreamSpec, batch: &mut Batch) -> Result<(), String> {
        let changing = self.lock_changes();
        let written = changing.write_config(self, batch, |runner, shell| runner.start_following(spec, shell));
        written.map_err(|error| error.description)?;
        if spec.is_standalone {
            changing.remove_surplus(self, &spec.config, batch);
        }
        self.repeat(batch, |runner, shell| runner.follow(spec, shell)).unwrap_or(Ok(()))
    }

    /// Ends the stream, and takes it out of its account. On return no thread uses its files, so the name is free for another
    /// stream.
    ///
    /// # Errors
    /// The files cannot be removed. The stream has ended all the same.
    pub(crate) fn end(&self, end_kind: EndKind, batch: &mut Batch) -> Result<(), LocalFault> {
        let (ending, _changing) = self.end_runner(end_kind, batch);
        if let Some(kept) = ending.map_or(Ok(None), jetstream_node::Ending::finish)? {
            self.context.deleted.add(kept, &self.context.directory);
        }
        Ok(())
    }

    /// The part of [`Self::end`] that needs the claim. The caller keeps the name from other streams until it has finished the rest.
    pub(crate) fn end_runner(
        &self,
        end_kind: EndKind,
        batch: &mut Batch,
    ) -> (Option<jetstream_node::Ending>, Changing<'_>) {
        if self.context.is_stopping() && self.subjects.is_subscribed() {
            self.memory.queue().close();
        }
        self.retire();
        let changing = self.lock_changes();
        let clock = &self.context.clock;
        let until = clock.mono() + SYNC_WAIT_MAX;
        let end = |runner: &mut StreamRunner, shell: &mut Shell<'_>| runner.end(end_kind, clock.mono() >= until, shell);
        // After a panic, the runner has ended, and only its files are left.
        let ending = self.repeat(batch, end).or_else(|| self.repeat(batch, end));
        self.query(batch, |_, shell| {
            shell.release_buffers();
            uncount_memory(self);
        });
        self.account.usage().uncount(&self.usage, self.config().storage);
        self.account.remove(self);
        (ending, changing)
    }

    /// Runs what is due at a time that was asked for. The timers of all streams share one thread, so a worker does that for a
    /// stream that is running or may take long.
    pub(crate) fn handle_deadline(self: &Arc<Self>, at: Timestamp, batch: &mut Batch) {
        if !self.deadline.ring(at) {
            return;
        }
        if self.running.try_lock().is_some_and(|mut running| !running.runner.may_take_long()) {
            self.command(batch, |runner, shell| runner.handle_deadline(shell));
        } else {
            self.inbox.lock().push_input(RunnerInput::Deadline);
            self.context.workers.run(Arc::clone(self));
        }
    }

    /// Does maintenance for a while. Its jobs run outside the claim.
    pub(crate) fn maintain(&self, at: Timestamp, batch: &mut Batch) {
        let is_maintenance = self.maintenance.ring(at);
        let is_checkpoint = self.checkpoint.ring(at);
        if !is_maintenance && !is_checkpoint {
            return;
        }
        let Some(_maintaining) = self.maintaining.try_lock() else {
            return self.ask_maintenance(batch.now.wall + MAINTENANCE_SPAN_MAX);
        };
        if let Err(error) = self.context.journal.flush() {
            tracing::warn!("Cannot sync the files of new streams and consumers: {error}");
        }
        let reserve = &self.context.disk_reserve;
        let clock = &self.context.clock;
        let is_awaited = reserve.room().awaits_rewrites;
        let mut next = Some(MaintenanceStep::first(is_checkpoint));
        while let Some(step) = next {
            let calling = self.callers.enter();
            let (running, turn) = reserve.take_turn(
                |limit| match limit {
                    Some(limit) => self.running.try_lock_for(limit),
                    None => Some(self.running.lock()),
                },
                |running| {
                    self.use_claim(running, batch, |_, _| ((), Round::Done));
                    batch.flush();
                },
            );
            batch.begin(clock.now());
            let job = self.use_claim(running, batch, |runner, shell| {
                self.has_rest.store(false, Ordering::Relaxed);
                shell.feed(runner);
                let end = shell.context().now.mono + MAINTENANCE_SPAN_MAX;
                shell.is_maintaining = true;
                let job = runner.maintain(step, || clock.mono() < end, shell);
                (job, shell.run_rounds(runner, ROUNDS_MAX, true))
            });
            batch.flush();
            drop(calling);
            next = job.flatten().and_then(|job| self.use_files(|| job.run()));
            if is_awaited || (turn.is_some() && next.is_some()) {
                // Publishers wait for the space that the step has freed. And the job may have copied a block, whose old file stays
                // until the next step, before which other streams can come.
                self.context.measure_disk();
            }
        }
        if let Some(running) = self.running.try_lock() {
            self.use_claim(running, batch, |_, shell| (shell.release_buffers(), Round::Done));
        }
    }
}

/// Whether one piece of work, such as a large purge, holds the claim of a stream for longer than a probe can wait. Health checks then go by
/// the [`Availability`]: one tenant's stream must not make probes take the server away.
pub(crate) fn is_occupied(owner: &StreamOwner, batch: &mut Batch) -> bool {
    disk::assert_may_wait();
    let Some(running) = owner.running.try_lock_for(PROBE_WAIT_MAX) else { return true };
    owner.use_claim(running, batch, |_, _| ((), Round::Done));
    batch.flush();
    false
}

/// Counts a message that a stream has dropped, or a delivery that it holds back.
#[cold]
pub(crate) fn record_slowed(owner: &StreamOwner, cause: Cause) {
    let now = owner.context.clock.mono();
    let example = || format!("stream {}", owner.name);
    owner.context.published.symptoms.record(symptom_of(cause), owner.account.name(), now, example);
    owner.memory.queue().record(cause, u64::from(cause.is_loss()), now);
}

fn uncount_memory(owner: &StreamOwner) {
    owner.memory.count(Held::default());
    owner.memory.end_round(Taken::default());
}

/// Leaves a stream to its publishers between two steps of long work.
pub(crate) fn yield_claim(owner: &StreamOwner, batch: &mut Batch) {
    std::thread::sleep(jetstream::STEP_PAUSE);
    batch.begin(owner.context.clock.now());
}

impl Owner for StreamOwner {
    fn run(&self, batch: &mut Batch) {
        self.run_claimed(ROUNDS_MAX, batch);
    }
}

impl GroupOwner for StreamOwner {
    fn receive(self: Arc<Self>, input: HostInput, batch: &mut Batch) {
        if self.inbox.lock().push_input(RunnerInput::Host(input)) {
            batch.touch_owner(self);
        }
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

    /// The limit is a size class of the allocator. What most streams do not use belongs in a `Box`.
    #[test]
    fn the_owner_of_an_idle_stream_stays_in_its_size_class() {
        let size = size_of::<StreamOwner>() + 2 * size_of::<usize>();
        assert!(size <= 768, "it takes {size} bytes");
    }
}
