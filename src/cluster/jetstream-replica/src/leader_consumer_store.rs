//! [`LeaderConsumerStore`]: the newer state of a consumer that only the leader has.

use std::sync::Arc;

use clock::Timestamp;
use store::{ConsumerStore, ConsumerStoreConfig, Delivery, Position, Result, StateWrite, SyncOutcome, SyncRequest};
use store_format::consumer::ConsumerState;

use crate::applied::AppliedConsumer;
use crate::change::{Change, ConsumerChange};
use crate::recorder::Recorder;

/// A consumer's store on the leader. It makes each change at once, so that the consumer can deliver without waiting, and records
/// it for the replicas. What is not committed is lost with the leadership.
#[derive(Debug)]
pub(crate) struct LeaderConsumerStore {
    slot: u64,
    newer: AppliedConsumer,
    recorder: Arc<Recorder>,
    assigned: Position,
}

impl LeaderConsumerStore {
    /// A store that continues from what the replicas have, or will have at `assigned`.
    pub(crate) fn new(slot: u64, consumer: AppliedConsumer, recorder: Arc<Recorder>, assigned: Position) -> Self {
        Self { slot, newer: consumer, recorder, assigned }
    }

    fn change(&mut self, change: ConsumerChange<'_>) -> Result<Position> {
        let before = self.newer.store.assigned();
        let changed = self.newer.apply(&change);
        let is_config = matches!(change, ConsumerChange::Config(..));
        if self.newer.store.assigned() != before || (is_config && changed.is_ok()) {
            self.record(change);
        }
        changed.map(|()| self.assigned)
    }

    fn record(&mut self, change: ConsumerChange<'_>) {
        let mut round = self.recorder.round();
        self.assigned = if let ConsumerChange::Delivered(delivery, 1) = change {
            // A consumer that waits for this position sends nothing that the log could forget. Otherwise the next leader would
            // not know of a redelivery, and could send a later message of the same key while a worker still has this one.
            let position = round.record_delivery(self.slot, delivery);
            if raft_group::Bug::RedeliversBeforeCommit.is_on() && delivery.count > 1 { self.assigned } else { position }
        } else {
            round.record(&Change::Consumer(self.slot, change))
        };
    }
}

impl ConsumerStore for LeaderConsumerStore {
    fn config(&self) -> &ConsumerStoreConfig {
        self.newer.store.config()
    }

    fn update_config(&mut self, config: ConsumerStoreConfig, meta: &[u8]) -> Result<Position> {
        self.change(ConsumerChange::Config(config, meta))
    }

    fn state(&self) -> &ConsumerState {
        self.newer.state()
    }

    fn has_state(&self) -> bool {
        self.newer.store.has_state()
    }

    fn last_active(&self) -> store::LastActive {
        self.newer.last_active
    }

    fn skipped_to(&self) -> u64 {
        self.newer.skipped_to
    }

    /// Nothing waits for this change, so the consumer's position stays.
    fn record_skipped(&mut self, stream_seq: u64) {
        if stream_seq > self.newer.skipped_to.max(self.state().delivered.stream_seq) {
            self.recorder.round().record_note(&Change::Consumer(self.slot, ConsumerChange::Skipped(stream_seq)));
            self.newer.skipped_to = stream_seq;
        }
    }

    fn set_starting(&mut self, stream_seq: u64) -> Result<Position> {
        self.change(ConsumerChange::Starting(stream_seq))
    }

    fn update_starting(&mut self, stream_seq: u64) -> Result<Position> {
        self.change(ConsumerChange::StartingRaised(stream_seq))
    }

    fn reset(&mut self, stream_seq: u64) -> Result<Position> {
        self.change(ConsumerChange::Reset(stream_seq))
    }

    fn update_delivered(&mut self, delivery: Delivery) -> Result<Position> {
        self.change(ConsumerChange::Delivered(delivery, 1))
    }

    fn update_acks(&mut self, consumer_seq: u64, stream_seq: u64) -> Result<Position> {
        self.change(ConsumerChange::Acked { consumer_seq, stream_seq })
    }

    fn update_switches(&mut self, change: store::SwitchChange) -> Result<Position> {
        self.change(ConsumerChange::Switch(change))
    }

    fn remove_redelivered_below(&mut self, stream_seq: u64) -> Result<Position> {
        self.change(ConsumerChange::RedeliveredRemoved(stream_seq))
    }

    fn update(&mut self, state: ConsumerState) -> Result<Position> {
        // Only this method refuses a state that is older.
        self.newer.store.update(state.clone())?;
        self.force_update(state)
    }

    fn force_update(&mut self, state: ConsumerState) -> Result<Position> {
        self.change(ConsumerChange::Replaced(Box::new(state)))
    }

    fn encoded_state(&self, now: Timestamp) -> Vec<u8> {
        self.newer.store.encoded_state(now)
    }

    fn flush(&mut self) -> Result<()> {
        self.newer.store.flush()
    }

    fn start_sync(&mut self) -> Result<Option<SyncRequest>> {
        self.flush().map(|()| None)
    }

    fn handle_synced(&mut self, _outcome: SyncOutcome) -> Result<Position> {
        Ok(self.durable())
    }

    fn assigned(&self) -> Position {
        self.assigned
    }

    fn durable(&self) -> Position {
        self.recorder.applied().min(self.assigned)
    }

    fn start_state_write(&mut self, _now: Option<Timestamp>) -> Result<Option<StateWrite>> {
        Ok(None)
    }

    fn handle_state_written(&mut self, _is_written: bool) -> Result<()> {
        Ok(())
    }

    fn maintain(&mut self, _now: Timestamp) -> Result<bool> {
        Ok(false)
    }

    fn next_maintenance(&self) -> Option<Timestamp> {
        None
    }

    fn drop_caches(&mut self) {}

    fn stop(&mut self) -> Result<()> {
        self.flush()
    }

    fn delete(&mut self) -> Result<()> {
        self.newer.store.delete()?;
        self.assigned = self.recorder.round().record(&Change::DropConsumer(self.slot));
        Ok(())
    }
}
