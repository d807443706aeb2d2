//! Three threads for what would delay a network thread or the server heartbeats: events for many groups, reads of old entries,
//! and the maintenance of the log.
//!
//! Maintenance waits for syncs, and on a slow disk it does little else. A follower whose entries were read in between would get
//! one append for each sync, and never catch up.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::{Moment, Rng};
use parking_lot::{Condvar, Mutex};
use raft_group::{
    Error, HostInput, LogRead, PurgeContext, Purger, RaftLog, Retention, ServerHeartbeat, StreamId, Urgency,
};
use server_core::{Batch, Touched};

use crate::disk_reserve::LogSpace;
use crate::node::{EVENTS_BATCH, Node};
use crate::owners::GroupOwner;

/// The interval of syncing the synced position, measuring the free space, and purging.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(1);

/// The interval of the steps of a purge.
const PURGE_INTERVAL: Duration = Duration::from_millis(20);

/// The replicas of a stream ask for an erasure at the same time. Their servers begin it this far apart, in up to
/// [`ERASE_SLOTS`] groups, so that the snapshots do not slow down a whole quorum.
const ERASE_STAGGER: Duration = Duration::from_secs(2);
const ERASE_SLOTS: usize = 5;

pub(crate) struct Workers {
    events: Mutex<ServerEvent>,
    has_events: Condvar,
    reads: Mutex<Reads>,
    has_reads: Condvar,
    maintenance: Mutex<Maintenance>,
    is_maintenance_due: Condvar,
    /// Only the maintenance thread takes it.
    purger: Mutex<Purger>,
}

struct ServerEvent {
    /// The owners that have received events. The inputs are in their inboxes already, in order with all others.
    batch: Batch,
    /// Evidence that the logs are an old image.
    contradiction: Option<ServerHeartbeat>,
    is_ready: bool,
    have_servers_changed: bool,
    has_stopped: bool,
}

#[derive(Default)]
struct Reads {
    /// A group has one read at a time.
    waiting: VecDeque<(LogRead, Weak<dyn GroupOwner>)>,
    has_stopped: bool,
}

#[derive(Default)]
struct Maintenance {
    due: Moment,
    wanted_erasure: Option<Urgency>,
    /// When the record of the synced position is next synced.
    position_due: Moment,
    /// The position in the synced record.
    position: u64,
    /// With `sync_interval`: when the log was last synced, and its writes until then.
    lazy_sync: (Moment, u64),
    has_stopped: bool,
}

impl Workers {
    pub(crate) fn new() -> Self {
        let batch = Batch::new(EVENTS_BATCH, Rng::from_system());
        Self {
            events: Mutex::new(ServerEvent {
                batch,
                contradiction: None,
                is_ready: false,
                have_servers_changed: false,
                has_stopped: false,
            }),
            has_events: Condvar::new(),
            reads: Mutex::default(),
            has_reads: Condvar::new(),
            maintenance: Mutex::default(),
            is_maintenance_due: Condvar::new(),
            purger: Mutex::default(),
        }
    }

    pub(crate) fn record_ready(&self) {
        self.events.lock().is_ready = true;
        self.has_events.notify_one();
    }

    pub(crate) fn record_contradiction(&self, heartbeat: ServerHeartbeat) {
        self.events.lock().contradiction = Some(heartbeat);
        self.record_servers_changed();
    }

    pub(crate) fn record_servers_changed(&self) {
        self.events.lock().have_servers_changed = true;
        self.has_events.notify_one();
    }

    pub(crate) fn read(&self, read: LogRead, owner: Weak<dyn GroupOwner>) {
        self.reads.lock().waiting.push_back((read, owner));
        self.has_reads.notify_one();
    }

    pub(crate) fn erase_compacted(&self, urgency: Urgency) {
        let mut maintenance = self.maintenance.lock();
        maintenance.wanted_erasure = maintenance.wanted_erasure.max(Some(urgency));
    }

    /// Ends the pause of the maintenance thread, because the log grows quickly.
    pub(crate) fn maintain_now(&self) {
        self.maintenance.lock().due = Moment::default();
        self.is_maintenance_due.notify_one();
    }

    pub(crate) fn stop(&self) {
        self.events.lock().has_stopped = true;
        self.reads.lock().has_stopped = true;
        self.maintenance.lock().has_stopped = true;
        self.has_events.notify_one();
        self.has_reads.notify_one();
        self.is_maintenance_due.notify_one();
    }
}

impl Node {
    /// Whether the log still has entries from before the server's key, and is removing them.
    pub fn is_encrypting_log(&self) -> bool {
        self.logs.disk.log().has_erasable_plain_entries(|stream| self.owners.get(stream).is_some())
    }

    /// Returns the streams whose logs need entries from before the server's key.
    pub fn streams_with_plain_entries(&self) -> Vec<StreamId> {
        self.logs.disk.log().streams_with_plain_entries()
    }

    /// Passes an input to all owners. The `raft-events` thread runs them.
    pub(crate) fn notify_all(&self, input: impl Fn() -> HostInput) {
        self.notify_aside(&self.owners.all(), input);
    }

    /// The same for the owners of some streams.
    pub(crate) fn notify_some(&self, streams: impl IntoIterator<Item = StreamId>, input: impl Fn() -> HostInput) {
        let owners: Vec<_> = streams.into_iter().filter_map(|stream| self.owners.get(stream)).collect();
        self.notify_aside(&owners, input);
    }

    fn notify_aside(&self, owners: &[Arc<dyn GroupOwner>], input: impl Fn() -> HostInput) {
        let mut events = self.workers.events.lock();
        if !events.has_stopped {
            events.batch.begin(self.clock.now());
            for owner in owners {
                Arc::clone(owner).receive(input(), &mut events.batch);
            }
            self.workers.has_events.notify_one();
        }
    }

    /// One step of the `raft-events` thread. Returns false after the stop.
    pub(crate) fn run_events(&self, batch: &mut Batch) -> bool {
        let mut events = self.workers.events.lock();
        self.workers.has_events.wait_while(&mut events, |events| {
            !(events.batch.has_touched() || events.is_ready || events.have_servers_changed || events.has_stopped)
        });
        if let Some(heartbeat) = events.contradiction.take() {
            drop(events);
            self.record_loss(&heartbeat);
            return true;
        }
        // One stream that waits for the disk must not delay the elections of all others.
        let _diskless = disk::Diskless::begin();
        let mut touched = Touched::default();
        events.batch.move_touched(&mut touched);
        let is_ready = std::mem::take(&mut events.is_ready);
        let have_changed = std::mem::take(&mut events.have_servers_changed);
        if events.has_stopped {
            drop(events);
            return false;
        }
        drop(events);
        batch.begin(self.clock.now());
        batch.take_touched(&mut touched);
        if let Some(listener) = self.listener() {
            if have_changed {
                listener.handle_servers_changed(batch);
            }
            if is_ready {
                listener.handle_ready(batch);
            }
        }
        batch.flush();
        true
    }

    /// One step of the `raft-read` thread. Returns false after the stop.
    pub(crate) fn run_read(&self, batch: &mut Batch) -> bool {
        let mut reads = self.workers.reads.lock();
        self.workers.has_reads.wait_while(&mut reads, |reads| reads.waiting.is_empty() && !reads.has_stopped);
        let Some((read, owner)) = reads.waiting.pop_front().filter(|_| !reads.has_stopped) else { return false };
        drop(reads);
        let entries = self.logs.disk.log().read(&read);
        batch.begin(self.clock.now());
        if let Some(owner) = owner.upgrade() {
            owner.receive(HostInput::Read(read, entries), batch);
        }
        batch.flush();
        true
    }

    /// One step of the maintenance thread. Returns false after the stop.
    pub(crate) fn run_maintenance(&self, batch: &mut Batch) -> bool {
        let mut maintenance = self.workers.maintenance.lock();
        let wait = maintenance.due.since(self.clock.mono());
        if !maintenance.has_stopped {
            self.workers.is_maintenance_due.wait_for(&mut maintenance, wait);
        }
        let now = self.clock.mono();
        let has_stopped = maintenance.has_stopped;
        let is_due = now >= maintenance.due;
        if is_due {
            maintenance.due = now + MAINTENANCE_INTERVAL;
        }
        drop(maintenance);
        if is_due || has_stopped {
            let space = self.measure_space();
            if !self.has_failed() {
                batch.begin(self.clock.now());
                self.maintain_log(space, now, has_stopped, batch).unwrap_or_else(|error| self.fail(&error));
            }
        }
        !has_stopped
    }

    fn maintain_log(&self, room: LogSpace, now: Moment, is_last: bool, batch: &mut Batch) -> raft_group::Result<()> {
        let space = room.space;
        let writer = &self.logs.disk;
        let writes = self.logs.disk.status().writes;
        let mut maintenance = self.workers.maintenance.lock();
        let (synced_at, synced_writes) = maintenance.lazy_sync;
        let syncs =
            self.logs.lazy_interval.is_some_and(|interval| writes > synced_writes && now >= synced_at + interval);
        if syncs {
            maintenance.lazy_sync = (now, writes);
        }
        let wanted_erasure = maintenance.wanted_erasure.take();
        let position = writer.log().synced_position();
        let is_due = now >= maintenance.position_due || is_last;
        let has_moved = is_due && std::mem::replace(&mut maintenance.position, position) != position;
        if is_due {
            maintenance.position_due = now + MAINTENANCE_INTERVAL;
        }
        drop(maintenance);

        if syncs {
            writer.with_turn(self, batch, RaftLog::sync)?;
        }
        if has_moved {
            writer.log().sync_position()?;
        }
        if is_due {
            self.logs.read_ahead.drop_expired(now);
        }
        let mut purger = self.workers.purger.lock();
        let earliest = now + ERASE_STAGGER * (self.liveness().rank() % ERASE_SLOTS) as u32;
        if let Some(urgency) = wanted_erasure {
            purger.request_erasure(earliest, urgency);
        }
        let settings = &self.logs.settings;
        let context = PurgeContext {
            now,
            free_bytes: room.left_bytes,
            room_bytes: space.log_room(writer.log().used_bytes()),
            has_claims: settings.claims.exist(),
            is_behind: writer.is_behind(),
            sync_time: disk::sync_estimate().sync_time,
            may_grow: space.may_keep_log(writer.log().used_bytes(), settings.catch_up_bytes_max),
        };
        purger.review_removed_logs(writer.log(), context, earliest);
        purger.review_plain_entries(writer.log(), now, |stream| self.owners.get(stream).is_some());
        self.purge_log(&mut purger, context, is_last, batch)?;
        if purger.is_busy(now) {
            let mut maintenance = self.workers.maintenance.lock();
            maintenance.due = maintenance.due.min(now + PURGE_INTERVAL);
        }
        Ok(())
    }

    fn purge_log(
        &self,
        purger: &mut Purger,
        context: PurgeContext,
        is_last: bool,
        batch: &mut Batch,
    ) -> raft_group::Result<()> {
        let writer = &self.logs.disk;
        let log = self.logs.disk.log();
        let stream_of = |peer| log.state(peer).map(|state| state.identity.stream);
        let mut between_writes = |operation: &mut dyn FnMut()| {
            batch.begin(self.clock.now());
            writer.with_turn(self, batch, |_| operation());
        };
        let outcome = if is_last {
            purger.finish(log, context, &mut between_writes).map(|()| Vec::new())
        } else {
            purger.step(log, context, &mut between_writes)
        };
        match outcome {
            Ok(wanted) => {
                for (peer, retention) in wanted {
                    self.notify_some(stream_of(peer), || match retention {
                        Retention::Nothing => HostInput::SnapshotWanted,
                        Retention::ForMembers => HostInput::SnapshotSuggested,
                    });
                }
            }
            // The replica is then untrusted. It removes this log once it has fetched a snapshot.
            Err(Error::Unreadable { peer, index }) => {
                let error = || Error::Unreadable { peer, index };
                tracing::error!("JetStream: {}; its replica will be restored from other servers", error());
                let read = LogRead { peer, first: index, last: index, bytes_max: 0 };
                self.notify_some(stream_of(peer), || HostInput::Read(read, Err(error())));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
