//! [`LogWriter`]: the changes of all groups on their way to the log, with one write and one sync for all that wait.
//!
//! One thread at a time has the *turn*. Two threads take turns at syncing, so that one runs the owners of the last batch
//! while the other waits for the disk. A small batch that needs no sync is written by the thread that has caused it, and
//! so is any batch of a stream worker that has nothing else to do. Network threads never write.
//!
//! Threads write for themselves because waking another one costs more than a buffered write. The price is that two slow
//! owners delay the next sync, and that a leader can hang in a write. The thread of the server heartbeats then
//! announces its resignation for it.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::Moment;
use disk::Gathering;
use parking_lot::{Condvar, Mutex, MutexGuard};
use raft_group::{EngineLog, HostInput, LogChange, PeerId, RaftLog, WriteLatencies, WriteTimer};
use server_core::{Batch, Owner};

use crate::node::{LOG_BATCHES, LogStatus, Node};
use crate::owners::GroupOwner;

/// A batch above this size is left to a log thread, and does not wait for the end of the batch that has caused it.
const SMALL_BYTES_MAX: u64 = 256 << 10;

/// One write ends with the change that reaches this size.
const WRITE_BYTES_MAX: u64 = 64 << 20;

/// A write that begins a new file also syncs the old one, the head of the new one, and twice their directory.
const SYNCS_WITH_NEW_FILE: u32 = 5;

pub(crate) struct LogWriter {
    /// After a stop, a connection may be the last that refers to the node.
    log: disk::ClosedAside<EngineLog>,
    node: Weak<Node>,
    queue: Mutex<Queue>,
    /// One for each log thread.
    has_work: [Condvar; 2],
    turn_ended: Condvar,
    /// Bytes after which the free space and the size of the log are checked again, and those written since.
    space_step_bytes: u64,
    unmeasured_bytes: AtomicU64,
    pub(crate) sync_latency: raft_group::LatencyRecorder,
}

/// Bounded by the windows of the groups: leaders accept no messages and followers no appends while much is unwritten.
#[derive(Default)]
struct Queue {
    changes: Vec<LogChange>,
    /// The owner of each change.
    owners: Vec<Option<Weak<dyn GroupOwner>>>,
    bytes: u64,
    must_sync: bool,
    /// The changes since the start: all, and those whose write has ended.
    submitted: u64,
    ended: u64,
    /// The batch that has last listed the writer.
    batch: Option<u64>,
    /// The thread that writes after the flush of its batch, so that it need not wake a log thread.
    volunteer: Option<u16>,
    is_turn_taken: bool,
    /// Whether maintenance waits for the turn.
    is_turn_wanted: bool,
    has_stopped: bool,
    gathering: Gathering,
    /// On a slow disk, the groups that wait for this sync or the next. One whose follower lags waits for both.
    waiting: BTreeSet<PeerId>,
    /// When a log thread wakes by itself to end a pause.
    wakes_at: Option<Moment>,
    timer: WriteTimer,
    status: LogStatus,
}

impl Queue {
    fn can_write(&self) -> bool {
        !self.changes.is_empty() && !self.is_turn_taken && !self.is_turn_wanted
    }

    /// Adds the changes from this one on to the groups that wait.
    fn count_waiting(&mut self, first: usize, now: Moment) {
        self.gathering.count(now, || {
            self.waiting.extend(self.changes[first..].iter().filter_map(|change| match change {
                LogChange::Write(write) if write.must_sync => Some(write.state.identity.peer),
                LogChange::Write(_) | LogChange::Remove(_) => None,
            }));
            self.waiting.len()
        });
    }

    /// Returns until when the next sync waits for the groups of the last one.
    fn pause_end(&self, node: &Node) -> Option<Moment> {
        let may_pause = self.gathering.is_active() && self.must_sync && self.bytes <= SMALL_BYTES_MAX;
        may_pause.then(|| self.gathering.pause_end(node.clock.mono()))?
    }
}

impl LogWriter {
    pub(crate) fn new(log: EngineLog, node: Weak<Node>, space_step_bytes: u64) -> Self {
        Self {
            log: disk::ClosedAside::new(log),
            node,
            queue: Mutex::default(),
            has_work: Default::default(),
            turn_ended: Condvar::new(),
            space_step_bytes,
            unmeasured_bytes: AtomicU64::new(0),
            sync_latency: raft_group::LatencyRecorder::default(),
        }
    }

    /// The log, for reading.
    pub(crate) fn log(&self) -> &EngineLog {
        &self.log
    }

    pub(crate) fn status(&self) -> LogStatus {
        let status = self.queue.lock().status;
        LogStatus { used_bytes: self.log.used_bytes(), ..status }
    }

    /// Whether changes wait for a write, or for its end.
    pub(crate) fn is_behind(&self) -> bool {
        let queue = self.queue.lock();
        queue.ended < queue.submitted
    }

    pub(crate) fn take_latencies(&self, now: Moment) -> WriteLatencies {
        self.queue.lock().timer.take_latencies(now)
    }

    /// Queues a change. Its write begins when the batch is flushed.
    pub(crate) fn submit(self: &Arc<Self>, change: LogChange, owner: Option<Weak<dyn GroupOwner>>, batch: &mut Batch) {
        let mut queue = self.queue.lock();
        queue.bytes += change.len_bytes();
        queue.must_sync |= change.must_sync();
        queue.submitted += 1;
        let position = queue.changes.len();
        queue.changes.push(change);
        queue.count_waiting(position, batch.now.mono);
        queue.owners.push(owner);
        if queue.bytes > SMALL_BYTES_MAX && queue.can_write() {
            self.wake_one();
        } else if queue.batch.replace(batch.number()) != Some(batch.number()) {
            batch.touch_owner_last(Arc::clone(self) as _);
        }
    }

    /// One step of a log thread: waits for changes, writes them, and runs their owners. Returns false after the stop.
    pub(crate) fn serve(&self, node: &Node, batch: &mut Batch) -> bool {
        let mut queue = self.queue.lock();
        let has_work = &self.has_work[usize::from(log_thread(batch) == Some(1))];
        while !queue.can_write() {
            if queue.has_stopped && queue.changes.is_empty() {
                self.wake_both();
                return false;
            }
            has_work.wait(&mut queue);
        }
        if let Some(end) = queue.pause_end(node) {
            queue.wakes_at = Some(end);
            has_work.wait_for(&mut queue, end.since(node.clock.mono()));
            queue.wakes_at = None;
        } else {
            self.write_and_confirm(queue, node, batch);
        }
        true
    }

    /// Returns whether the next write pauses. A log thread then ends the pause.
    fn leave_to_pause(&self, queue: &Queue, node: &Node) -> bool {
        let Some(end) = queue.pause_end(node) else { return false };
        if queue.wakes_at.is_none_or(|at| end < at) {
            self.wake_one();
        }
        true
    }

    /// See [`Node::flush_and_write_log`].
    pub(crate) fn flush_and_write(&self, node: &Node, batch: &mut Batch) {
        self.queue.lock().volunteer = Some(batch.thread());
        // Other streams go to other threads: this one must not be held up before the write that it has promised.
        let flushed = threads::fault::catch(|| {
            let _diskless = disk::Diskless::begin();
            batch.flush();
        });
        flushed.unwrap_or_else(|fault| fault.report("work for a replicated stream was cut short"));
        let mut queue = self.queue.lock();
        queue.volunteer.take_if(|thread| *thread == batch.thread());
        if queue.can_write() && !self.leave_to_pause(&queue, node) {
            self.write_and_confirm(queue, node, batch);
        }
    }

    fn write_and_confirm(&self, queue: MutexGuard<'_, Queue>, node: &Node, batch: &mut Batch) {
        let written = self.write(queue, node);
        batch.begin(node.clock.now());
        confirm(written, batch);
        batch.flush();
    }

    /// Takes the turn and writes what waits. Returns the changes that are complete.
    fn write(&self, mut queue: MutexGuard<'_, Queue>, node: &Node) -> Written {
        debug_assert!(!queue.is_turn_taken, "two writers could reorder the entries of a group");
        debug_assert_eq!(queue.changes.len(), queue.owners.len(), "a write is confirmed to its own group");
        let mut count = 0;
        let mut bytes = 0;
        while count < queue.changes.len() && bytes < WRITE_BYTES_MAX {
            bytes += queue.changes[count].len_bytes();
            count += 1;
        }
        let changes: Vec<_> = queue.changes.drain(..count).collect();
        let owners: Vec<_> = queue.owners.drain(..count).collect();
        let is_sync = queue.must_sync;
        queue.bytes -= bytes;
        // It is not known which of the changes need the sync, so those that are left get one too.
        queue.must_sync = is_sync && !queue.changes.is_empty();
        queue.is_turn_taken = true;
        let began = node.clock.mono();
        let syncs = if self.log.has_room_for(bytes) { 1 } else { SYNCS_WITH_NEW_FILE };
        queue.timer.begin(began, syncs);
        queue.gathering.begin(began);
        drop(queue);

        let outcome = if node.has_failed() { Ok(()) } else { self.log.write(&changes) };
        outcome.unwrap_or_else(|error| node.fail(&error));

        let ended = node.clock.mono();
        let mut queue = self.queue.lock();
        let took = queue.timer.end(ended, is_sync);
        queue.ended += count as u64;
        debug_assert!(queue.ended <= queue.submitted, "each change is written once");
        queue.status.writes += 1;
        if is_sync {
            self.sync_latency.record(ended, took);
            queue.status.syncs += 1;
            queue.status.sync_latency = took;
            queue.gathering.end(ended);
        }
        queue.waiting.clear();
        queue.count_waiting(0, ended);
        self.end_turn(queue);
        let unmeasured_bytes = self.unmeasured_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        if unmeasured_bytes >= self.space_step_bytes || node.logs.reserve.is_urgent() {
            self.unmeasured_bytes.store(0, Ordering::Relaxed);
            let space = node.measure_space().space;
            if self.log.needs_purge() || self.log.exceeds(space.log_room(self.log.used_bytes())) {
                node.workers.maintain_now();
            }
        }
        if node.has_failed() { Written::default() } else { (changes, owners) }
    }

    /// Prefers the first thread, whose memory is then still in the caches.
    fn wake_one(&self) {
        self.has_work.iter().any(Condvar::notify_one);
    }

    fn wake_both(&self) {
        for thread in &self.has_work {
            thread.notify_one();
        }
    }

    fn end_turn(&self, mut queue: MutexGuard<'_, Queue>) {
        debug_assert!(queue.is_turn_taken, "only its holder ends a turn");
        queue.is_turn_taken = false;
        let is_wanted = queue.is_turn_wanted;
        let has_work = !queue.changes.is_empty();
        drop(queue);
        if is_wanted {
            self.turn_ended.notify_one();
        } else if has_work {
            self.wake_one();
        }
    }

    /// Runs a slow operation between two writes, after the changes that wait now. Only the maintenance thread calls it.
    pub(crate) fn with_turn<T>(&self, node: &Node, batch: &mut Batch, operation: impl FnOnce(&EngineLog) -> T) -> T {
        let mut queue = self.queue.lock();
        queue.is_turn_wanted = true;
        self.turn_ended.wait_while(&mut queue, |queue| queue.is_turn_taken);
        if !queue.changes.is_empty() {
            // An erase must follow the compaction that it is for.
            confirm(self.write(queue, node), batch);
            queue = self.queue.lock();
        }
        queue.is_turn_wanted = false;
        queue.is_turn_taken = true;
        // Votes wait meanwhile, so the other servers must not take the disk for idle.
        queue.timer.begin(node.clock.mono(), SYNCS_WITH_NEW_FILE);
        drop(queue);
        batch.flush();
        let outcome = operation(&self.log);
        let mut queue = self.queue.lock();
        queue.timer.end(node.clock.mono(), false);
        self.end_turn(queue);
        outcome
    }

    /// Waits for the writes of all changes so far. The caller has flushed its batch.
    pub(crate) fn wait_for_writes(&self) {
        let submitted = self.queue.lock().submitted;
        while self.queue.lock().ended < submitted {
            self.wake_one();
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Ends the log threads once nothing waits.
    pub(crate) fn stop(&self) {
        self.queue.lock().has_stopped = true;
        self.wake_both();
    }
}

/// Which log thread a batch belongs to, if any.
fn log_thread(batch: &Batch) -> Option<usize> {
    LOG_BATCHES.iter().position(|thread| *thread == batch.thread())
}

type Written = (Vec<LogChange>, Vec<Option<Weak<dyn GroupOwner>>>);

fn confirm((changes, owners): Written, batch: &mut Batch) {
    for (change, owner) in changes.into_iter().zip(owners) {
        if let (LogChange::Write(write), Some(owner)) = (change, owner.as_ref().and_then(Weak::upgrade)) {
            owner.receive(HostInput::Written(write.state.identity.peer, write.number), batch);
        }
    }
}

impl Owner for LogWriter {
    fn run(&self, batch: &mut Batch) {
        let Some(node) = self.node.upgrade() else { return };
        let mut queue = self.queue.lock();
        queue.batch = None;
        // Otherwise the thread that has the turn finds the changes.
        if !queue.can_write() || queue.volunteer == Some(batch.thread()) || self.leave_to_pause(&queue, &node) {
            return;
        }
        if disk::may_wait() && !queue.must_sync && queue.bytes <= SMALL_BYTES_MAX && self.log.has_room_for(queue.bytes)
        {
            confirm(self.write(queue, &node), batch);
        } else if log_thread(batch).is_none() {
            drop(queue);
            self.wake_one();
        }
    }
}
