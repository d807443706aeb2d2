//! What JetStream takes from the configuration.

use std::path::{Path, PathBuf};
use std::time::Duration;

use jetstream::PublishLimits;
use jetstream_api::json::Strictness;
use jetstream_api::{ServerLimits, StorageType};
use level::Level;
use options::{JetStreamOptions, Options, StoreCipher};
use store::{DirectoryKeys, Durability, StorePaths};
use store_format::cipher::{Cipher, ServerKey};

use crate::memory_limit::MemoryLimit;

/// Bytes on disk where the file system doesn't tell how much is free.
const STORE_DEFAULT: u64 = 1 << 40;

/// How often the state of a stream is written where syncs don't decide it.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(120);

/// Waiting requests where nothing is configured.
const BATCHES_MAX: u64 = 1000;

/// Enough for 10,000 MQTT subscriptions, since a filter that ends with `/#` has two consumers.
const MQTT_CONSUMERS_MIN: i64 = 20_000;

/// A consumer takes 6 KB, of the fifth of the budget that is left for what is not counted.
const BUDGET_BYTES_PER_MQTT_CONSUMER: u64 = 32 * 1024;

/// What JetStream takes from the configuration; made at the start and anew with each reload.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    /// The folder above `jetstream`.
    pub(crate) store_dir: PathBuf,
    /// Whether that is one that the system may empty.
    pub(crate) is_temporary: bool,
    /// Whether `max_file_store` is configured.
    pub(crate) has_store_limit: bool,
    pub(crate) domain: Option<String>,
    /// Whether accounts are loaded when they are needed, as in operator mode.
    pub(crate) has_resolver: bool,
    /// Whether the subjects of acknowledgements and flow control name the domain and the account.
    pub(crate) has_long_ack_subjects: bool,
    /// How requests are read.
    pub(crate) strictness: Strictness,
    /// When messages are acknowledged.
    pub(crate) durability: Durability,
    /// How often the state of a stream is written, and with it what was not synced.
    pub(crate) checkpoint_interval: Duration,
    /// How long the files of deleted streams are kept.
    pub(crate) keep_deleted: Duration,
    /// How stores are verified.
    pub(crate) scrub: Scrubbing,
    /// How many bytes may be on their way to replicas that catch up.
    pub(crate) catchup_bytes_max: u64,
    /// What encrypts the stores.
    pub(crate) keys: Option<DirectoryKeys>,
    /// Bounds of single assets.
    pub(crate) limits: ServerLimits,
    /// Replaces `default_max_consumers` of these limits for the streams of MQTT; a negative number is no limit.
    pub(crate) mqtt_consumers_default_max: i64,
    /// What publishers may do.
    pub(crate) publish: PublishLimits,
    /// Bytes that streams of all accounts may use.
    pub(crate) room: Room,
    pub(crate) memory: MemoryLimit,
    /// Whether `max_memory_store` is configured.
    pub(crate) has_memory_store_limit: bool,
    /// See [`Options::has_tenants`].
    pub(crate) has_tenants: bool,
    /// What may wait.
    pub(crate) queues: Queues,
}

/// Returns the highest format level of this server.
///
/// In a debug build, `NATS_RS_TEST_LEVEL` lets it stand for another build, so that tests can upgrade a cluster.
pub(crate) fn supported_level() -> Level {
    let claimed = cfg!(debug_assertions).then(|| std::env::var("NATS_RS_TEST_LEVEL").ok()?.parse().ok()).flatten();
    claimed.map_or(Level::SUPPORTED, Level)
}

/// How stores are verified while the server runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scrubbing {
    /// In how long all is verified once; zero for never.
    pub(crate) round: Duration,
    /// How much of one core that may take.
    pub(crate) permille_of_core: u32,
}

/// Bytes that streams of all accounts may use together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Room {
    pub(crate) memory_bytes: u64,
    /// On disk.
    pub(crate) store_bytes: u64,
}

impl Room {
    /// The bytes of one kind of storage.
    pub(crate) const fn of(self, storage: StorageType) -> u64 {
        match storage {
            StorageType::File => self.store_bytes,
            StorageType::Memory => self.memory_bytes,
        }
    }
}

/// What may wait.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Queues {
    /// Messages for one stream.
    pub(crate) messages_max: usize,
    pub(crate) bytes_max: usize,
    pub(crate) requests_max: usize,
    /// Requests that only ask.
    pub(crate) infos_max: usize,
    /// Batches of all streams.
    pub(crate) batches_max: u64,
}

impl Settings {
    /// The settings of `options`.
    pub(crate) fn new(options: &Options, memory: MemoryLimit) -> Self {
        let jetstream = &options.jetstream;
        let is_temporary = jetstream.has_temporary_store();
        let store_dir = jetstream.store_dir_or_default();
        let sync = &jetstream.sync;
        let is_lazy = !sync.precedes_acknowledgements();
        Self {
            memory,
            has_memory_store_limit: jetstream.memory_bytes_max.is_some(),
            has_tenants: options.has_tenants(),
            room: Room {
                memory_bytes: jetstream.memory_bytes_max.unwrap_or(memory.store_bytes()),
                store_bytes: jetstream.store_bytes_max.unwrap_or_else(|| free_disk(&store_dir.join("jetstream"))),
            },
            store_dir,
            is_temporary,
            has_store_limit: jetstream.store_bytes_max.is_some(),
            domain: jetstream.domain.clone(),
            has_resolver: options.operator.is_enabled(),
            has_long_ack_subjects: options.server.has_long_ack_subjects(),
            strictness: if jetstream.is_strict { Strictness::Strict } else { Strictness::Lenient },
            durability: if is_lazy { Durability::Written } else { Durability::Synced },
            checkpoint_interval: if is_lazy { sync.interval } else { CHECKPOINT_INTERVAL },
            keep_deleted: jetstream.keep_deleted,
            scrub: Scrubbing {
                round: jetstream.scrub.interval,
                permille_of_core: jetstream.scrub.cpu_percent.saturating_mul(10),
            },
            catchup_bytes_max: jetstream.tuning.catchup_bytes_max,
            keys: keys(jetstream),
            limits: limits(jetstream),
            mqtt_consumers_default_max: mqtt_consumers_max(jetstream, memory),
            publish: publish_limits(options),
            queues: queues(jetstream),
        }
    }
}

impl Settings {
    /// Counts what the store holds as free, for the default limit. Otherwise each restart would lower that, until it is below
    /// what is stored. It reads a directory of each stream.
    pub(crate) fn with_room_of_store(mut self, paths: &StorePaths) -> Self {
        if !self.has_store_limit {
            self.room.store_bytes = self.room.store_bytes.saturating_add(stored_bytes(paths) / 4 * 3);
        }
        self
    }

    /// The same with the room that was found at the start, where none is configured: what the streams have taken meanwhile is
    /// no longer free, but it is theirs.
    pub(crate) fn with_room_of(mut self, start: &Self, options: &Options) -> Self {
        if options.jetstream.memory_bytes_max.is_none() {
            self.room.memory_bytes = start.room.memory_bytes;
        }
        if options.jetstream.store_bytes_max.is_none() {
            self.room.store_bytes = start.room.store_bytes;
        }
        self
    }
}

pub(crate) fn keys(jetstream: &JetStreamOptions) -> Option<DirectoryKeys> {
    let encryption = &jetstream.encryption;
    let key = |text: &Option<String>| text.as_deref().filter(|key| !key.is_empty()).map(ServerKey::new);
    let cipher = match encryption.cipher.unwrap_or_default() {
        StoreCipher::ChaCha => Cipher::ChaCha,
        StoreCipher::Aes => Cipher::Aes,
    };
    Some(DirectoryKeys { cipher, current: key(&encryption.key)?, previous: key(&encryption.previous_key) })
}

fn limits(jetstream: &JetStreamOptions) -> ServerLimits {
    let signed = |limit: Option<u64>| limit.map(|limit| i64::try_from(limit).unwrap_or(i64::MAX));
    ServerLimits {
        max_ack_pending: signed(jetstream.limits.ack_pending_max),
        max_request_batch: signed(jetstream.limits.request_batch_max),
        duplicate_window: jetstream.limits.duplicate_window_max,
        default_max_consumers: Some(jetstream.limits.consumers_default_max).filter(|max| *max > 0),
    }
}

fn mqtt_consumers_max(jetstream: &JetStreamOptions, memory: MemoryLimit) -> i64 {
    let of_budget = i64::try_from(memory.bytes / BUDGET_BYTES_PER_MQTT_CONSUMER).unwrap_or(i64::MAX);
    jetstream.limits.mqtt_consumers_default_max.unwrap_or(of_budget.max(MQTT_CONSUMERS_MIN))
}

fn publish_limits(options: &Options) -> PublishLimits {
    let batch = &options.jetstream.limits.batch;
    let defaults = PublishLimits::default();
    let size = |limit: Option<u64>, default: usize| {
        limit.map_or(default, |limit| usize::try_from(limit).unwrap_or(usize::MAX))
    };
    PublishLimits {
        payload_max: size(options.limits.payload_max, usize::MAX),
        batch_size_max: batch.messages_max.unwrap_or(defaults.batch_size_max),
        atomic_batches_max: size(batch.inflight_per_stream_max, defaults.atomic_batches_max),
        fast_batches_max: size(batch.inflight_per_stream_max, defaults.fast_batches_max),
        batch_timeout: batch.timeout.unwrap_or(defaults.batch_timeout),
        ..defaults
    }
}

fn queues(jetstream: &JetStreamOptions) -> Queues {
    let size = |limit: u64| usize::try_from(limit).unwrap_or(usize::MAX);
    let tuning = &jetstream.tuning;
    Queues {
        messages_max: size(tuning.buffered_messages_max),
        bytes_max: size(tuning.buffered_bytes_max),
        requests_max: size(tuning.request_queue_max),
        infos_max: size(tuning.info_queue_max.unwrap_or(tuning.request_queue_max)),
        batches_max: jetstream.limits.batch.inflight_total_max.unwrap_or(BATCHES_MAX),
    }
}

/// Three quarters of what is free where the stores are, or will be.
fn free_disk(dir: &Path) -> u64 {
    let there = dir.ancestors().find(|ancestor| ancestor.exists()).unwrap_or(Path::new("/"));
    let free = rustix::fs::statvfs(there).map(|stat| stat.f_bavail.saturating_mul(stat.f_frsize));
    free.map_or(STORE_DEFAULT, |free| free / 4 * 3)
}

/// The bytes of all blocks and of the Raft log. The recovery reports what cannot be read.
fn stored_bytes(paths: &StorePaths) -> u64 {
    let entries = |dir: PathBuf| dir.read_dir().into_iter().flatten().flatten();
    let streams = entries(paths.jetstream.clone()).flat_map(|account| entries(account.path().join("streams")));
    let dirs = streams.map(|stream| stream.path().join("msgs")).chain([paths.resolve("nats-rs/raft/log")]);
    dirs.flat_map(entries).filter_map(|file| file.metadata().ok()).fold(0, |sum, file| sum.saturating_add(file.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_server_has_consumers_for_200_000_devices_unless_a_limit_is_set() {
        let mut options = Options::default();
        let [small, large] = [128 << 20, 16 << 30].map(|bytes| MemoryLimit::find(Some(bytes)));
        assert_eq!(Settings::new(&options, small).mqtt_consumers_default_max, 20_000);
        assert!(Settings::new(&options, large).mqtt_consumers_default_max >= 2 * 200_000);
        options.jetstream.limits.mqtt_consumers_default_max = Some(70);
        assert_eq!(Settings::new(&options, large).mqtt_consumers_default_max, 70);
    }

    #[test]
    fn stored_blocks_count_as_free_only_for_the_default_limit() {
        let store = tempfile::tempdir().unwrap();
        let blocks = store.path().join("jetstream/A/streams/S/msgs");
        std::fs::create_dir_all(&blocks).unwrap();
        std::fs::write(blocks.join("1.blk"), [0; 4000]).unwrap();
        let mut options = Options::default();
        options.jetstream.store_dir = store.path().to_str().map(str::to_owned);
        for (limit, added) in [(None, 3000), (Some(9000), 0)] {
            options.jetstream.store_bytes_max = limit;
            let settings = Settings::new(&options, MemoryLimit::of_machine());
            let free = settings.room.store_bytes;
            assert_eq!(settings.with_room_of_store(&StorePaths::beside(store.path())).room.store_bytes, free + added);
        }
    }
}
