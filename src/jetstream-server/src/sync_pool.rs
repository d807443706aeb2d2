//! [`Pool`]: threads that run what must not be waited for where it comes up: syncs, and streams that have much to do.

use std::collections::VecDeque;
use std::sync::Arc;

use clock::{Clock, Rng};
use jetstream_node::{RunnerInput, SyncTarget};
use parking_lot::{Condvar, Mutex};
use server_core::Batch;
use store::SyncRequest;

use super::stream_owner::StreamOwner;
use threads::fault;
use threads::tasks::Threads;

/// What a thread of a pool does.
#[derive(Debug)]
pub(super) enum Job {
    /// Waits for the device, and hands the outcome to the stream.
    Sync(Arc<StreamOwner>, SyncTarget, SyncRequest),
    /// Does slow work of a replica, and hands it the result.
    Work(Arc<StreamOwner>, jetstream_replica::Work),
    /// The same for a transfer. The thread has a low priority, so a worker runs the replica afterwards.
    Transfer(Arc<StreamOwner>, jetstream_replica::Work),
    /// Runs a stream.
    Run(Arc<StreamOwner>),
}

#[derive(Debug, Default)]
struct Jobs {
    /// Bounded by the number of streams and consumers: each has one sync under way and one run at a time.
    waiting: VecDeque<Job>,
    has_stopped: bool,
}

/// So many jobs have to wait before the reserve helps.
const CROWD: usize = 4;

/// A background thread gets about a tenth of a processor that another thread wants too.
const BACKGROUND_NICENESS: i32 = 10;

/// A queue of jobs and what wakes the threads.
///
/// Some threads are a reserve for when many jobs wait: with few the same threads should do them, whose memory is warm.
#[derive(Debug, Default)]
pub(crate) struct Pool {
    jobs: Mutex<Jobs>,
    arrived: Condvar,
    crowded: Condvar,
    /// Whether its threads yield the processor to all others.
    is_background: bool,
}

impl Pool {
    /// Returns a pool for work that no client waits for.
    pub(super) fn background() -> Self {
        Self { is_background: true, ..Self::default() }
    }

    /// Starts `count` threads and a `reserve`, whose batches are numbered downwards from `first_batch`.
    ///
    /// # Errors
    /// The system starts no more threads.
    pub(super) fn start(
        self: &Arc<Self>,
        name: &str,
        (count, reserve): (u16, u16),
        first_batch: u16,
        clock: &Clock,
    ) -> std::io::Result<Threads> {
        (0..count + reserve)
            .map(|index| {
                let is_reserve = index >= count;
                let (pool, clock) = (Arc::clone(self), clock.clone());
                let batch = Batch::new(first_batch - index, Rng::from_system());
                threads::tasks::start_plain_thread(
                    format!("{name}-{index}"),
                    || {},
                    move || pool.run(is_reserve, batch, &clock),
                )
            })
            .collect()
    }

    /// Lets a job wait for a thread.
    pub(super) fn push(&self, job: Job) {
        let mut jobs = self.jobs.lock();
        jobs.waiting.push_back(job);
        let is_crowded = jobs.waiting.len() > CROWD;
        drop(jobs);
        self.arrived.notify_one();
        if is_crowded {
            self.crowded.notify_one();
        }
    }

    /// Ends the threads once nothing waits.
    pub(super) fn stop(&self) {
        self.jobs.lock().has_stopped = true;
        self.arrived.notify_all();
        self.crowded.notify_all();
    }

    /// Drops the jobs that came after the threads had ended, so that their streams are freed.
    pub(super) fn clear(&self) {
        let late = std::mem::take(&mut self.jobs.lock().waiting);
        drop(late);
    }

    fn run(&self, is_reserve: bool, mut batch: Batch, clock: &Clock) {
        if self.is_background {
            platform::lower_thread_priority(BACKGROUND_NICENESS);
        }
        while let Some(job) = self.next(is_reserve) {
            let done = fault::catch(|| carry_out(job, &mut batch, clock));
            if let Err(fault) = done {
                fault.report("what a stream asked for was cut short");
                batch.recover();
            }
        }
    }

    fn next(&self, is_reserve: bool) -> Option<Job> {
        let mut jobs = self.jobs.lock();
        loop {
            if (!is_reserve || jobs.waiting.len() > CROWD)
                && let Some(job) = jobs.waiting.pop_front()
            {
                return Some(job);
            }
            if jobs.has_stopped {
                return None;
            }
            let arrival = if is_reserve { &self.crowded } else { &self.arrived };
            arrival.wait(&mut jobs);
        }
    }
}

fn carry_out(job: Job, batch: &mut Batch, clock: &Clock) {
    match job {
        Job::Sync(owner, of, request) => {
            let began = clock.mono();
            let Some(outcome) = owner.use_files(|| request.run()) else { return };
            batch.begin(clock.now());
            owner.account().context().sync_latency.record(batch.now.mono, batch.now.mono.since(began));
            owner.handle_result(RunnerInput::Synced(of, outcome), batch);
        }
        Job::Work(owner, work) => {
            let Some(done) = owner.use_files(|| work.run()) else { return };
            batch.begin(clock.now());
            owner.handle_result(RunnerInput::Done(Box::new(done)), batch);
        }
        Job::Transfer(owner, work) => {
            let Some(done) = owner.use_files(|| work.run()) else { return };
            owner.hand_over_result(RunnerInput::Done(Box::new(done)));
        }
        Job::Run(owner) => {
            batch.begin(clock.now());
            owner.run_handed_over(batch);
        }
    }
    batch.flush();
}
