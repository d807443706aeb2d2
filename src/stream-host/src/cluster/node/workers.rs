//! Two threads for what would delay a network thread or the pulses: news for many groups, and the upkeep of the log.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::{Moment, Rng};
use parking_lot::{Condvar, Mutex};
use raft_group::{DiskSpace, EngineLog, Error, HostInput, LogRead, RaftLog, StreamId};
use server_core::{Batch, Touched};

use super::owners::GroupOwner;
use super::{NEWS_BATCH, Node};

/// The interval of syncing the synced position, measuring the free space, and purging.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(1);

/// Erasing rewrites the whole log, so the requests of this period share one.
const ERASE_INTERVAL: Duration = Duration::from_secs(60);

/// A purge that finds damage reads the whole log, so the next one waits this long.
const DAMAGE_PAUSE: Duration = Duration::from_secs(30);

pub(super) struct Workers {
    news: Mutex<News>,
    has_news: Condvar,
    upkeep: Mutex<Upkeep>,
    has_reads: Condvar,
}

struct News {
    /// The owners that have received news. The inputs are in their inboxes already, in order with all others.
    batch: Batch,
    is_ready: bool,
    have_servers_changed: bool,
    has_stopped: bool,
}

#[derive(Default)]
struct Upkeep {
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
    pub(super) fn new() -> Self {
        let batch = Batch::new(NEWS_BATCH, Rng::from_system());
        Self {
            news: Mutex::new(News { batch, is_ready: false, have_servers_changed: false, has_stopped: false }),
            has_news: Condvar::new(),
            upkeep: Mutex::default(),
            has_reads: Condvar::new(),
        }
    }

    pub(super) fn note_ready(&self) {
        self.news.lock().is_ready = true;
        self.has_news.notify_one();
    }

    pub(super) fn note_servers_changed(&self) {
        self.news.lock().have_servers_changed = true;
        self.has_news.notify_one();
    }

    pub(super) fn read(&self, read: LogRead, owner: Weak<dyn GroupOwner>) {
        self.upkeep.lock().reads.push_back((read, owner));
        self.has_reads.notify_one();
    }

    pub(super) fn erase_compacted(&self) {
        self.upkeep.lock().is_erase_wanted = true;
    }

    pub(super) fn stop(&self) {
        self.news.lock().has_stopped = true;
        self.upkeep.lock().has_stopped = true;
        self.has_news.notify_one();
        self.has_reads.notify_one();
    }
}

impl Node {
    /// Passes an input to all owners. The news thread runs them.
    pub(super) fn tell_all(&self, input: impl Fn() -> HostInput) {
        self.tell_aside(&self.owners.all(), input);
    }

    /// The same for the owners of some streams.
    pub(super) fn tell_some(&self, streams: BTreeSet<StreamId>, input: impl Fn() -> HostInput) {
        let owners: Vec<_> = streams.into_iter().filter_map(|stream| self.owners.get(stream)).collect();
        self.tell_aside(&owners, input);
    }

    fn tell_aside(&self, owners: &[Arc<dyn GroupOwner>], input: impl Fn() -> HostInput) {
        let mut news = self.workers.news.lock();
        if !news.has_stopped {
            news.batch.begin(self.clock.now());
            owners.iter().for_each(|owner| Arc::clone(owner).receive(input(), &mut news.batch));
            self.workers.has_news.notify_one();
        }
    }

    /// One step of the news thread. Returns false after the stop.
    pub(super) fn run_news(&self, batch: &mut Batch) -> bool {
        let mut news = self.workers.news.lock();
        self.workers.has_news.wait_while(&mut news, |news| {
            !(news.batch.has_touched() || news.is_ready || news.have_servers_changed || news.has_stopped)
        });
        let mut touched = Touched::default();
        news.batch.move_touched(&mut touched);
        let (is_ready, have_changed) =
            (std::mem::take(&mut news.is_ready), std::mem::take(&mut news.have_servers_changed));
        if news.has_stopped {
            drop(news);
            return false;
        }
        drop(news);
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

    /// One step of the upkeep thread. Returns false after the stop.
    pub(super) fn run_upkeep(&self, batch: &mut Batch) -> bool {
        let mut upkeep = self.workers.upkeep.lock();
        let wait = upkeep.due.since(self.clock.mono());
        self.workers.has_reads.wait_while_for(&mut upkeep, |it| it.reads.is_empty() && !it.has_stopped, wait);
        let (now, has_stopped, read) = (self.clock.mono(), upkeep.has_stopped, upkeep.reads.pop_front());
        let is_due = now >= upkeep.due;
        if is_due {
            upkeep.due = now + UPKEEP_INTERVAL;
        }
        drop(upkeep);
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
        // A purge would make those transfers begin again, and an erasure would rewrite all that is kept for them.
        let is_kept = is_large
            && settings.claims.exist()
            && space.may_keep_log(writer.log().used_bytes(), settings.catch_up_bytes_max);
        let mut upkeep = self.workers.upkeep.lock();
        let (synced_at, synced_writes) = upkeep.lazy_sync;
        let syncs =
            self.logs.lazy_interval.is_some_and(|interval| writes > synced_writes && now >= synced_at + interval);
        if syncs {
            upkeep.lazy_sync = (now, writes);
        }
        let erases = upkeep.is_erase_wanted && ((now >= upkeep.erase_due && !is_kept) || is_last);
        if erases {
            (upkeep.is_erase_wanted, upkeep.erase_due) = (false, now + ERASE_INTERVAL);
        }
        let purges = now >= upkeep.purge_due && !is_last && is_large && !is_kept;
        let position = writer.log().synced_position();
        let has_moved = std::mem::replace(&mut upkeep.position, position) != position;
        drop(upkeep);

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
            Ok(peers) => self.tell_some(peers.into_iter().filter_map(stream_of).collect(), || HostInput::MarkWanted),
            // The replica is then in doubt. It removes this log once it has fetched a mark.
            Err(Error::Unreadable { peer, index }) => {
                let error = || Error::Unreadable { peer, index };
                tracing::error!("JetStream: {}; its replica will be restored from other servers", error());
                let read = LogRead { peer, first: index, last: index, bytes_max: 0 };
                self.tell_some(stream_of(peer).into_iter().collect(), || HostInput::Read(read, Err(error())));
                self.workers.upkeep.lock().purge_due = now + DAMAGE_PAUSE;
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
