//! [`MemoryConsumerStore`]: a consumer's state in memory only.

use clock::Timestamp;
use store_format::consumer::ConsumerState;
use store_scan::consumer::change::{Change, beside_refusal, check, check_follows};
use store_scan::consumer::{ConsumerStoreConfig, Delivery};

use super::state_write::StateWrite;
use crate::consumer_store::ConsumerStore;
use crate::error::Result;
use crate::ledger::{Ledger, Position};
use crate::sync_request::{SyncOutcome, SyncRequest};

/// A consumer's state in memory only: durable at once, gone with the process.
#[derive(Debug)]
pub struct MemoryConsumerStore {
    config: ConsumerStoreConfig,
    state: ConsumerState,
    is_set: bool,
    ledger: Ledger,
}

impl MemoryConsumerStore {
    /// A consumer without state.
    pub fn new(config: ConsumerStoreConfig) -> Self {
        Self::with_state(config, ConsumerState::default(), false)
    }

    /// A consumer with the state that another store had, and its [`MemoryConsumerStore::is_set`].
    pub fn with_state(config: ConsumerStoreConfig, state: ConsumerState, is_set: bool) -> Self {
        Self { config, state, is_set, ledger: Ledger::default() }
    }

    /// Whether the state was set as a whole. The consumer then continues from it even at position 0, instead of starting by its policy.
    pub const fn is_set(&self) -> bool {
        self.is_set
    }

    fn commit(&mut self, change: &Change) -> Result<Position> {
        self.ledger.check_healthy()?;
        if change.apply(&mut self.state, &self.config)? {
            self.is_set |= matches!(change, Change::Reset { .. } | Change::Replaced(_));
            let position = self.ledger.assign();
            self.ledger.advance(position);
        }
        Ok(self.ledger.assigned())
    }
}

impl ConsumerStore for MemoryConsumerStore {
    fn config(&self) -> &ConsumerStoreConfig {
        &self.config
    }

    fn update_config(&mut self, config: ConsumerStoreConfig, _meta: &[u8]) -> Result<Position> {
        self.ledger.check_healthy()?;
        self.config = config;
        Ok(self.ledger.assigned())
    }

    fn state(&self) -> &ConsumerState {
        &self.state
    }

    fn has_state(&self) -> bool {
        self.is_set || self.state.delivered.consumer_seq != 0 || self.state.delivered.stream_seq != 0
    }

    changes_by_commit!();

    fn flush(&mut self) -> Result<()> {
        self.ledger.check_healthy()
    }

    fn start_sync(&mut self) -> Result<Option<SyncRequest>> {
        self.flush().map(|()| None)
    }

    fn handle_synced(&mut self, _outcome: SyncOutcome) -> Result<Position> {
        Ok(self.ledger.durable())
    }

    fn assigned(&self) -> Position {
        self.ledger.assigned()
    }

    fn durable(&self) -> Position {
        self.ledger.durable()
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
        self.state = ConsumerState::default();
        self.ledger.poison(DELETED.to_owned());
        Ok(())
    }
}

/// Why a deleted consumer takes no changes.
pub(super) const DELETED: &str = "the consumer is deleted";
