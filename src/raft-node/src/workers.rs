//! Two threads for what would delay a network thread or the server heartbeats: events for many groups, and the
//! maintenance of the log.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::{Moment, Rng};
use parking_lot::{Condvar, Mutex};
use raft_group::{DiskSpace, EngineLog, Error, HostInput, LogRead, RaftLog, StreamId};
use server_core::{Batch, Touched};

use crate::node::{EVENTS_BATCH, Node};
use crate::owners::GroupOwner;

/// The interval of syncing the synced position, measuring the free space, and purging.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(1);

/// Erasing rewrites the whole log, so the requests of this period share one.
const ERASE_INTERVAL: Duration = Duration::from_secs(60);

/// A purge that finds damage reads the whole log, so the next one waits this long.
const DAMAGE_PAUSE: Duration = Duration::from_secs(30);

pub(crate) struct Workers {
    events: Mutex<ServerEvent>,
    has_events: Condvar,
    maintenance: Mutex<Maintenance>,
    has_reads: Condvar,
}

struct ServerEvent {
    /// The owners that have received events. The inputs are in their inboxes already, in order with all others.
    batch: Batch,
    is_ready: bool,
    have_servers_changed: bool,
    has_stopped: bool,
}

#[derive(Default)]
struct Maintenance {
    /// A group has one read at a time.
    reads: VecDeque<(LogRead, Weak<dyn GroupOwner>)>,
    due: Moment,
    is_erase_wanted: bool,
    erase_due: Moment,
    purge_due: Moment,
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
            events: Mutex::new(ServerEvent { batch, is_ready: false, have_servers_changed: false, has_stopped: false }),
            has_events: Condvar::new(),
            maintenance: Mutex::default(),
            has_reads: Condvar::new(),
        }
    }

    pub(crate) fn record_ready(&self) {
        self.events.lock().is_ready = true;
        self.has_events.notify_one();
    }

    pub(crate) fn record_servers_changed(&self) {
        self.events.lock().have_servers_changed = true;
        self.has_events.notify_one();
    }

    pub(crate) fn read(&self, read: LogRead, owner: Weak<dyn GroupOwner>) {
        self.maintenance.lock().reads.push_back((read, owner));
        self.has_reads.notify_one();
    }

    pub(crate) fn erase_compacted(&self) {
        self.maintenance.lock().is_erase_wanted = true;
    }

    pub(crate) fn stop(&self) {
        self.events.lock().has_stopped = true;
        self.maintenance.lock().has_stopped = true;
        self.has_events.notify_one();
        self.has_reads.notify_one();
    }
}

impl Node {
    /// Passes an input to all owners. The `raft-events` thread runs them.
    pub(crate) fn notify_all(&self, input: impl Fn() -> HostInput) {
        self.notify_aside(&self.owners.all(), input);
    }

    /// The same for the owners of some streams.
    pub(crate) fn notify_some(&self, streams: BTreeSet<StreamId>, input: impl Fn() -> HostInput) {
        let owners: Vec<_> = streams.into_iter().filter_map(|stream| self.owners.get(stream)).collect();
        self.notify_aside(&owners, input);
    }

    fn notify_aside(&self, owners: &[Arc<dyn GroupOwner>], input: impl Fn() -> HostInput) {
        let mut events = self.workers.events.lock();
        if !events.has_stopped {
            events.batch.begin(self.clock.now());
            owners.iter().for_each(|owner| Arc::clone(owner).receive(input(), &mut events.batch));
            self.workers.has_events.notify_one();
        }
    }

    /// One step of the `raft-events` thread. Returns false after the stop.
    pub(crate) fn run_events(&self, batch: &mut Batch) -> bool {
        let mut events = self.workers.events.lock();
        self.workers.has_events.wait_while(&mut events, |events| {
            !(events.batch.has_touched() || events.is_ready || events.have_servers_changed || events.has_stopped)
        });
        let mut touched = Touched::default();
        events.batch.move_touched(&mut touched);
        let (is_ready, have_changed) =
            (std::mem::take(&mut events.is_ready), std::mem::take(&mut events.have_servers_changed));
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

    /// One step of the maintenance thread. Returns false after the stop.
    pub(crate) fn run_maintenance(&self, batch: &mut Batch) -> bool {
        let mut maintenance = self.workers.maintenance.lock();
        let wait = maintenance.due.since(self.clock.mono());
        self.workers.has_reads.wait_while_for(&mut maintenance, |it| it.reads.is_empty() && !it.has_stopped, wait);
        let (now, has_stopped, read) = (self.clock.mono(), maintenance.has_stopped, maintenance.reads.pop_front());
        let is_due = now >= maintenance.due;
        if is_due {
            maintenance.due = now + MAINTENANCE_INTERVAL;
        }
        drop(maintenance);
        if let Some((read, owner)) = read.filter(|_| !has_stopped) {
            let entries = self.logs.disk.log().read(&read);
            batch.begin(self.clock.now());
            if let Some(owner) = owner.upgrade() {
                owner.receive(HostInput::Read(read, entries), batch);
            }
            batch.flush();
        }
        if is_due || has_stopped {
            let space = self.measure_space();
            if !self.has_failed() {
                batch.begin(self.clock.now());
                self.maintain_log(space, now, has_stopped, batch).unwrap_or_else(|error| self.fail(&error));
            }
        }
        !has_stopped
    }

    fn maintain_log(&self, space: DiskSpace, now: Moment, is_last: bool, batch: &mut Batch) -> raft_group::Result<()> {
        let (writer, writes) = (&self.logs.disk, self.logs.disk.status().writes);
        let (settings, is_large) = (&self.logs.settings, writer.log().needs_purge());
        // A purge would restart those transfers, and an erasure would rewrite all that is kept for them.
        let is_kept = is_large
            && settings.claims.exist()
            && space.may_keep_log(writer.log().used_bytes(), settings.catch_up_bytes_max);
        let mut maintenance = self.workers.maintenance.lock();
        let (synced_at, synced_writes) = maintenance.lazy_sync;
        let syncs =
            self.logs.lazy_interval.is_some_and(|interval| writes > synced_writes && now >= synced_at + interval);
        if syncs {
            maintenance.lazy_sync = (now, writes);
        }
        let erases = maintenance.is_erase_wanted && ((now >= maintenance.erase_due && !is_kept) || is_last);
        if erases {
            (maintenance.is_erase_wanted, maintenance.erase_due) = (false, now + ERASE_INTERVAL);
        }
        let purges = now >= maintenance.purge_due && !is_last && is_large && !is_kept;
        let position = writer.log().synced_position();
        let has_moved = std::mem::replace(&mut maintenance.position, position) != position;
        drop(maintenance);

        if syncs {
            writer.with_turn(self, batch, RaftLog::sync)?;
        }
        if has_moved {
            writer.log().sync_position()?;
        }
        if erases {
            writer.with_turn(self, batch, EngineLog::erase_compacted)?;
        }
        if purges { self.purge_log(now, batch) } else { Ok(()) }
    }

    fn purge_log(&self, now: Moment, batch: &mut Batch) -> raft_group::Result<()> {
        let writer = &self.logs.disk;
        let stream_of = |peer| writer.log().state(peer).map(|state| state.identity.stream);
        match writer.with_turn(self, batch, EngineLog::purge) {
            Ok(peers) => {
                self.notify_some(peers.into_iter().filter_map(stream_of).collect(), || HostInput::SnapshotWanted)
            }
            // The replica is then untrusted. It removes this log once it has fetched a snapshot.
            Err(Error::Unreadable { peer, index }) => {
                let error = || Error::Unreadable { peer, index };
                tracing::error!("JetStream: {}; its replica will be restored from other servers", error());
                let read = LogRead { peer, first: index, last: index, bytes_max: 0 };
                self.notify_some(stream_of(peer).into_iter().collect(), || HostInput::Read(read, Err(error())));
                self.workers.maintenance.lock().purge_due = now + DAMAGE_PAUSE;
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
