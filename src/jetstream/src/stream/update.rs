//! Changes of a stream's configuration.

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::{ApiError, ErrorCode, PersistMode, RetentionPolicy, StorageType, StoreCompression, StreamConfig};
use store::{Durability, Position, StoreConfig};

use super::Stream;
use super::rules::{Rules, limits_of};
use super::schedule_scan::ScheduleScan;
use crate::environment::StreamContext;

/// What a store has to know of a stream's configuration. `durability` is the server's choice for all streams; one with
/// asynchronous persistence takes less.
pub fn store_config(config: &StreamConfig, is_encrypted: bool, durability: Durability) -> StoreConfig {
    let keeps_by_limits = config.retention == RetentionPolicy::Limits;
    let defaults = StoreConfig::new(&config.name);
    StoreConfig {
        limits: limits_of(config),
        has_memory_sizes: config.storage == StorageType::Memory,
        block_len: StoreConfig::block_len_for(config.bytes_max(), keeps_by_limits, is_encrypted),
        is_compressed: config.compression == StoreCompression::S2,
        // Markers have a time to live themselves.
        allows_ttl: config.allow_msg_ttl || !config.subject_delete_marker_ttl.is_zero(),
        allows_schedules: config.allow_msg_schedules,
        allows_batches: config.allow_atomic,
        // A mirror checks no IDs.
        duplicate_window: if config.mirror.is_some() { Duration::ZERO } else { config.duplicate_window.to_duration() },
        durability: if config.persist_mode == PersistMode::Async { Durability::Written } else { durability },
        ..defaults
    }
}

impl Stream {
    /// Makes sure that no crash brings removed messages back under another configuration. Due before that is written.
    ///
    /// # Errors
    /// The store fails; nothing has changed.
    pub fn prepare_update(&mut self, config: &StreamConfig, now: Timestamp) -> Result<(), ApiError> {
        // The store syncs, and then removes the blocks of messages that have just expired.
        self.left_ids.keep(self.store.as_mut(), self.created, now, false);
        self.store.prepare_limits(&limits_of(config)).map_err(|error| ErrorCode::StreamUpdate.because(error))
    }

    /// Takes over a configuration that was checked against the one in force (see [`jetstream_api::check_stream_update`]).
    ///
    /// Lowered limits take effect at once. With interest retention from now on, what consumers are done with goes, and what no
    /// consumer has asked for so far stays.
    /// The answer follows once the position is durable.
    ///
    /// # Errors
    /// The store fails; the old configuration stays in force.
    pub fn update(&mut self, config: StreamConfig, context: &mut StreamContext<'_>) -> Result<Position, ApiError> {
        let before = self.store.config();
        let durability =
            if self.config.persist_mode == PersistMode::Async { Durability::Synced } else { before.durability };
        let wanted = StoreConfig {
            cache_len_max: before.cache_len_max,
            cache_budget: before.cache_budget.clone(),
            window_len: before.window_len,
            checkpoint_interval: before.checkpoint_interval,
            block_len: before.block_len,
            record_len_max: before.record_len_max,
            ..store_config(&config, false, durability)
        };
        let updated = self.store.update_config(wanted);
        updated.map_err(|error| ErrorCode::StreamUpdate.because(error))?;
        if self.rounds.are_held() {
            self.store.record_config(&jetstream_api::json::encode(&config));
        }
        if let Some(pace) = &mut self.rounds.expiry {
            pace.restart();
        }
        self.rules = Rules::new(&config);
        self.dedupe.set_window(config.duplicate_window.to_duration());
        let old = std::mem::replace(&mut self.config, Arc::new(config));
        if old.mirror.is_some() && self.config.mirror.is_none() {
            // The store of a mirror does not report the IDs of messages that leave. A failure is left to the next message with an ID.
            let _ = self.read_ids(context.now.wall);
        }
        self.update_sourcing(&old, context);
        if self.config.allow_msg_schedules && !old.allow_msg_schedules {
            self.publishing.schedules.scan = ScheduleScan::up_to(self.last.seq);
        }
        self.follow_removals();
        self.handle_removed(context);
        if old.retention != self.config.retention {
            self.remove_settled(context);
        }
        Ok(self.store.assigned())
    }
}
