//! Periodic work of a stream's owner: background work on the stores, and accounting.

use clock::Timestamp;
use jetstream_api::StorageType;
use store::{DiskFill, Filter, Position, Purge, ScrubStep, SyncRequest};

use super::Stream;
use super::rounds::{PendingPurge, PurgeKind};
use crate::environment::StreamContext;

/// A nearly full disk keeps so many dead bytes of an empty stream. Freeing them takes five syncs.
const DEAD_LEN_MAX: usize = 16 << 10;

impl Stream {
    /// Does one piece of maintenance of the message store, as [`store::StreamStore::maintain`]; whether there may be more.
    pub fn maintain(&mut self, now: Timestamp) -> Result<bool, store::Error> {
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
        self.left_ids.age(self.store.as_mut(), &self.dedupe, self.created, now);
        self.sourcing.save_identities(self.store.as_mut())?;
        self.store.maintain(now)
    }

    /// Starts what maintenance would wait for, as [`store::StreamStore::start_maintenance_sync`]; the outcome goes to [`Stream::handle_synced`].
    pub fn start_maintenance_sync(
        &mut self,
        wants_state: bool,
        context: &mut StreamContext<'_>,
    ) -> Option<SyncRequest> {
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
        self.left_ids.keep(self.store.as_mut(), self.created, context.now.wall, false);
        let room = context.environment.disk_room();
        self.store.set_disk_room(room);
        if self.config.storage == StorageType::File && room.fill >= DiskFill::Reserve {
            // Unlike the end of the last block, this works without any free space.
            self.store.drop_dead_records(DEAD_LEN_MAX);
        }
        match self.store.start_maintenance_sync(context.now.wall, wants_state) {
            Ok(request) => request,
            Err(error) => {
                self.refuse_waiting(&error, context);
                None
            }
        }
    }

    /// Drops what is in memory only to be read faster, and closes files, if nothing has changed since `before`. Returns how far
    /// the store has come, to be given the next time.
    pub fn rest_if_idle(&mut self, before: Option<Position>) -> Position {
        let now = self.store.assigned();
        if before == Some(now) {
            self.store.drop_caches();
            self.in_flight.shrink();
        }
        now
    }

    /// Verifies some of what is on disk, at least a block, as [`store::StreamStore::scrub`].
    pub fn scrub(&mut self, bytes_max: u64) -> Result<ScrubStep, store::Error> {
        self.store.scrub(bytes_max)
    }

    /// Hands what consumers have noted to the operating system, and makes the files of one shorter if that is due: that waits for
    /// the disk, and so do all threads that need the stream. Returns the errors, each with the consumer's name.
    pub fn maintain_consumers(&mut self, now: Timestamp) -> Vec<(String, store::Error)> {
        self.consumers.maintain(now)
    }

    /// When [`Stream::start_state_writes`] or [`Stream::maintain_consumers`] has something to do.
    #[must_use]
    pub fn next_consumer_maintenance(&mut self) -> Option<Timestamp> {
        self.consumers.set.next_maintenance()
    }

    /// Lets a new stream begin at a sequence; 0 and 1 are where it begins anyway. Durable on return, or with its round.
    pub fn begin_at(&mut self, first_seq: u64) -> Result<(), store::Error> {
        if first_seq > 1 {
            let position = self.store.purge(&Purge::Below(first_seq))?.position;
            self.store.checkpoint()?;
            self.durable_seq = self.store.state().last_seq;
            self.last.seq = self.durable_seq.max(first_seq - 1);
            if self.rounds.are_held() {
                let filter = Filter::all();
                self.rounds.push_purge(PendingPurge { position, filter, below: first_seq, kind: PurgeKind::Some });
            }
        }
        Ok(())
    }

    /// Makes everything durable and writes the state, as [`store::StreamStore::checkpoint`].
    pub fn checkpoint(&mut self) -> Result<bool, store::Error> {
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
        self.store.checkpoint()
    }

    /// Whether anybody waits for something to become durable, so that [`Stream::start_sync`] is due. Removals by limits alone may
    /// wait for the next sync.
    #[must_use]
    pub fn has_waiting(&mut self) -> bool {
        self.has_unfinished() || self.sourcing.has_open_flow() || self.consumers.want_sync()
    }

    /// Whether messages are not durable, or what they have replaced is not gone for good.
    pub(super) fn has_unfinished(&self) -> bool {
        !self.in_flight.is_empty() || !self.is_durable(self.removed)
    }

    /// Returns whether a long count, purge or deletion of a consumer has taken a step since the last call.
    pub fn take_stepped(&mut self) -> bool {
        std::mem::take(&mut self.rounds.has_stepped)
    }

    /// Returns how many messages wait to become durable.
    pub fn messages_in_flight(&self) -> usize {
        self.in_flight.len()
    }
}

/// Logs the removal of messages that a stream had above its limit per subject when it was opened.
pub fn log_surplus(account: &str, stream: &str, msgs: u64) {
    tracing::info!("JetStream stream '{account} > {stream}' removes messages above its max_msgs_per_subject: {msgs}");
}
