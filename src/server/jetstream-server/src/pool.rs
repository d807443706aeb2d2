//! [`Pool`]: the threads that run streams and wait for their disk, so that network threads do neither.
//!
//! Waking a thread costs more than storing a message. So one kind of thread does both: the one that has run a stream continues with
//! the sync that follows, of the stream's files or of the Raft log, and then sends the acknowledgements. Runs and jobs have
//! separate limits, so that slow syncs never take the last thread from the readers of other streams. Accounts take turns in both.
//!
//! One thread commits the small appends of all streams to the message journal, see [`SharedSyncs`].

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clock::{Clock, Rng};
use jetstream_node::{RunnerInput, SyncTarget};
use parking_lot::{Condvar, Mutex, MutexGuard};
use raft_node::Node;
use server_core::Batch;
use store::SyncRequest;
use threads::fault;
use threads::polling::Poll;
use threads::tasks::Threads;

use crate::shared_syncs::SharedSyncs;
use crate::stream_owner::StreamOwner;
use crate::thread_plan::PoolPlan;
use crate::turns::Turns;

/// So many jobs have to wait before the reserve helps.
const CROWD: usize = 4;

/// For so long a thread adds further streams to its batch. Their frames and log entries then leave together.
const BATCH_SPAN_MAX: Duration = Duration::from_micros(500);

/// The pause after a commit is checked this often, because it ends earlier once most streams have returned.
const PAUSE_STEP: Duration = Duration::from_micros(500);

/// A background thread gets about a tenth of a processor that another thread wants too.
const BACKGROUND_NICENESS: i32 = 10;

/// Work for a stream that mostly waits for the disk, outside its claim.
#[derive(Debug)]
pub(super) enum Job {
    /// Waits for the device, and hands the outcome to the stream.
    Sync(SyncTarget, SyncRequest),
    /// Does slow work of a replica, and hands it the result.
    Work(jetstream_replica::Work),
}

/// Streams and jobs that wait for a thread.
#[derive(Debug)]
pub(crate) struct Pool {
    plan: PoolPlan,
    state: Mutex<State>,
    /// One for each thread.
    woken: Vec<Condvar>,
    /// Wakes the thread that polls. It changes only while `state` is locked.
    is_poller_woken: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    /// Each stream is listed at most once.
    runs: Turns<Arc<StreamOwner>>,
    /// Each stream and consumer has one sync at a time.
    jobs: Turns<(Arc<StreamOwner>, Job)>,
    shared: SharedSyncs<(Arc<StreamOwner>, SyncRequest)>,
    runs_under_way: u16,
    /// A commit of shared syncs counts as one.
    jobs_under_way: u16,
    /// The last one is woken first, because its memory is still in the caches.
    idle: Vec<usize>,
    /// Whether a thread was woken and has not taken anything yet. It wakes the next one if more waits.
    is_waking: bool,
    /// Whether a thread polls for work. It is woken before the idle ones.
    has_poller: bool,
    has_stopped: bool,
    /// Whether the threads have ended.
    is_closed: bool,
}

impl Pool {
    /// Returns a pool whose threads have not started.
    pub(super) fn new(plan: PoolPlan) -> Arc<Self> {
        let woken = (0..plan.threads()).map(|_| Condvar::new()).collect();
        Arc::new(Self { plan, state: Mutex::default(), woken, is_poller_woken: AtomicBool::new(false) })
    }

    /// Starts the threads. They help to write the log of `node`.
    ///
    /// # Errors
    /// The system starts no more threads.
    pub(super) fn start(self: &Arc<Self>, clock: &Clock, node: Option<&Arc<Node>>) -> std::io::Result<Threads> {
        let start = |index| {
            let pool = Arc::clone(self);
            let clock = clock.clone();
            let node = node.cloned();
            let main = move || pool.serve(index, &clock, node.as_deref());
            threads::tasks::start_plain_thread(format!("{}-{index}", self.plan.name), || {}, main)
        };
        (0..self.plan.threads()).map(start).collect()
    }

    /// Has a thread run a stream.
    pub(super) fn run(&self, owner: Arc<StreamOwner>) {
        if !owner.is_queued.swap(true, Ordering::AcqRel) {
            let mut state = self.state.lock();
            if state.is_closed {
                return;
            }
            state.runs.push(account_of(&owner), owner);
            self.unlock(state);
        }
    }

    /// Has a thread do a job. Returns true if that is left to the thread of `batch`, which should then end its rounds.
    pub(super) fn push(&self, owner: Arc<StreamOwner>, job: Job, batch: &Batch) -> bool {
        let is_own = self.plan.first_batch.wrapping_sub(batch.thread()) < self.plan.threads();
        let mut state = self.state.lock();
        if state.is_closed {
            return false;
        }
        match job {
            Job::Sync(SyncTarget::Messages, request) if request.can_be_shared() => {
                state.shared.push((owner, request), batch.now.mono);
            }
            Job::Sync(..) | Job::Work(_) => state.jobs.push(account_of(&owner), (owner, job)),
        }
        if !is_own {
            self.unlock(state);
        }
        is_own
    }

    /// Ends the threads once nothing waits.
    pub(super) fn stop(&self) {
        self.state.lock().has_stopped = true;
        for thread in &self.woken {
            thread.notify_one();
        }
    }

    /// Drops what comes after the threads have ended. A stream that waited here would keep the pool and the Raft log open.
    pub(super) fn close(&self) {
        let closed = State { has_stopped: true, is_closed: true, ..State::default() };
        let late = std::mem::replace(&mut *self.state.lock(), closed);
        drop(late);
    }

    fn can_run(&self, state: &State) -> bool {
        !state.runs.is_empty() && state.runs_under_way < self.plan.runs
    }

    fn can_start_job(&self, state: &State) -> bool {
        let reserve = if state.jobs.len() > CROWD { self.plan.reserve } else { 0 };
        !state.jobs.is_empty() && state.jobs_under_way < self.plan.jobs + reserve
    }

    fn can_commit(&self, state: &State) -> bool {
        state.shared.is_commit_due() && state.jobs_under_way < self.plan.jobs + self.plan.reserve
    }

    /// Unlocks, and wakes a thread if there is something for it.
    fn unlock(&self, mut state: MutexGuard<'_, State>) {
        if state.is_waking || !(self.can_run(&state) || self.can_start_job(&state) || self.can_commit(&state)) {
            return;
        }
        if state.has_poller {
            state.is_waking = true;
            self.is_poller_woken.store(true, Ordering::Relaxed);
        } else if let Some(thread) = state.idle.pop() {
            state.is_waking = true;
            drop(state);
            self.woken[thread].notify_one();
        }
    }

    fn serve(&self, index: u16, clock: &Clock, node: Option<&Node>) {
        if self.plan.is_background {
            platform::lower_thread_priority(BACKGROUND_NICENESS);
        }
        let batch = &mut Batch::new(self.plan.first_batch - index, Rng::from_system());
        let mut state = self.state.lock();
        let mut has_polled_in_vain = false;
        loop {
            let may_poll = !std::mem::take(&mut has_polled_in_vain) && !state.has_poller && !self.plan.is_background;
            if self.can_commit(&state) {
                let syncs = state.shared.begin_commit(clock.mono());
                state.jobs_under_way += 1;
                self.unlock(state);
                contain(batch, |batch| self.commit(syncs, batch, clock));
                state = self.state.lock();
                while let Some(end) = state.shared.review_pause(clock.mono()) {
                    self.unlock(state);
                    std::thread::sleep(end.since(clock.mono()).min(PAUSE_STEP));
                    state = self.state.lock();
                }
                state.jobs_under_way -= 1;
            } else if self.can_start_job(&state)
                && let Some((owner, job)) = state.jobs.pop()
            {
                state.jobs_under_way += 1;
                self.unlock(state);
                contain(batch, |batch| self.do_job(owner, job, batch, clock));
                state = self.state.lock();
                state.jobs_under_way -= 1;
            } else if self.can_run(&state) {
                state.runs_under_way += 1;
                state = self.run_streams(state, batch, clock);
                state.runs_under_way -= 1;
                let is_free = state.runs.is_empty() && state.jobs.is_empty() && !state.shared.is_commit_due();
                drop(state);
                contain(batch, |batch| match node.filter(|_| is_free) {
                    Some(node) => node.flush_and_write_log(batch),
                    None => batch.flush(),
                });
                state = self.state.lock();
            } else if state.has_stopped {
                return;
            } else if may_poll && let Some(mut poll) = Poll::of_worker(batch.now.wall) {
                state.has_poller = true;
                drop(state);
                while !self.is_poller_woken.load(Ordering::Relaxed) && poll.step() {
                    std::hint::spin_loop();
                }
                state = self.state.lock();
                state.has_poller = false;
                if self.is_poller_woken.swap(false, Ordering::Relaxed) {
                    state.is_waking = false;
                } else {
                    has_polled_in_vain = true;
                }
            } else {
                state.idle.push(index.into());
                self.woken[usize::from(index)].wait(&mut state);
                state.is_waking = false;
            }
        }
    }

    /// Runs the streams of one batch. The caller flushes it.
    fn run_streams<'a>(
        &'a self,
        mut state: MutexGuard<'a, State>,
        batch: &mut Batch,
        clock: &Clock,
    ) -> MutexGuard<'a, State> {
        batch.begin(clock.now());
        let end = batch.now.mono + BATCH_SPAN_MAX;
        while batch.now.mono < end
            && let Some(owner) = state.runs.pop()
        {
            self.unlock(state);
            owner.is_queued.swap(false, Ordering::AcqRel);
            contain(batch, move |batch| owner.run_handed_over(batch));
            batch.now = clock.now();
            state = self.state.lock();
        }
        state
    }

    /// Makes syncs durable together. Their streams then run as they do for messages, so a slow one holds up no other. What the journal
    /// does not take becomes a job. A stream that is alone continues on this thread, which saves waking another.
    fn commit(&self, mut syncs: Vec<(Arc<StreamOwner>, SyncRequest)>, batch: &mut Batch, clock: &Clock) {
        let context = Arc::clone(syncs.first().expect("a commit is due for a sync").0.account().context());
        let began = clock.mono();
        let mut requests = Vec::from_iter(syncs.iter_mut().map(|(_, request)| request));
        if let Err(fault) = fault::catch(|| context.flusher.commit(&mut requests)) {
            fault.report("a commit of the journal was cut short, so its streams sync their own files");
        }
        let now = clock.mono();
        let mut state = self.state.lock();
        state.shared.end_commit(now);
        let is_alone = syncs.len() == 1 && state.shared.is_idle();
        drop(state);
        if syncs.iter().any(|(_, request)| request.is_done()) {
            context.record_sync(began, now);
        }
        for (owner, request) in syncs {
            if !request.is_done() {
                self.state.lock().jobs.push(account_of(&owner), (owner, Job::Sync(SyncTarget::Messages, request)));
                continue;
            }
            let result = RunnerInput::Synced(SyncTarget::Messages, request.run());
            if is_alone {
                self.continue_with(owner, result, batch, clock);
            } else {
                owner.hand_over_result(result);
            }
        }
    }

    fn do_job(&self, owner: Arc<StreamOwner>, job: Job, batch: &mut Batch, clock: &Clock) {
        let result = owner.use_files(|| match job {
            Job::Sync(target, request) => {
                let began = clock.mono();
                let outcome = request.run();
                owner.account().context().record_sync(began, clock.mono());
                RunnerInput::Synced(target, outcome)
            }
            Job::Work(work) => RunnerInput::Done(Box::new(work.run())),
        });
        if let Some(result) = result {
            self.continue_with(owner, result, batch, clock);
        }
    }

    fn continue_with(&self, owner: Arc<StreamOwner>, result: RunnerInput, batch: &mut Batch, clock: &Clock) {
        // A thread with a low priority must not hold the claim.
        if self.plan.is_background {
            return owner.hand_over_result(result);
        }
        batch.begin(clock.now());
        owner.handle_result(result, batch);
        batch.flush();
    }
}

/// The stream keeps its account alive, so the address is unique while the stream waits.
fn account_of(owner: &StreamOwner) -> usize {
    Arc::as_ptr(owner.account()).addr()
}

fn contain(batch: &mut Batch, work: impl FnOnce(&mut Batch)) {
    if let Err(fault) = fault::catch(|| work(batch)) {
        fault.report("what a stream asked for was cut short");
        batch.recover();
    }
}
