//! Limits and tuning of JetStream.

use std::time::Duration;

use crate::field::{Field, FieldKind};

/// Consumers of a stream, unless something else is configured.
const CONSUMERS_DEFAULT_MAX: i64 = 1000;

/// `jetstream.limits`; `None` is no limit of the server's own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JetStreamLimitOptions {
    /// Unacknowledged messages of a consumer.
    pub ack_pending_max: Option<u64>,
    /// Replicated streams.
    pub ha_assets_max: Option<u64>,
    /// Messages of a pull request.
    pub request_batch_max: Option<u64>,
    /// Longest window in which duplicates are noticed.
    pub duplicate_window_max: Option<Duration>,
    /// Consumers of a stream that names no number, in an account that names none (1000); a negative number is no limit.
    pub consumers_default_max: i64,
    /// The same for the streams of MQTT sessions; with `None`, it follows the memory budget.
    pub mqtt_consumers_default_max: Option<i64>,
    /// Batches that are published at once.
    pub batch: BatchLimitOptions,
}

impl Default for JetStreamLimitOptions {
    fn default() -> Self {
        Self {
            ack_pending_max: None,
            ha_assets_max: None,
            request_batch_max: None,
            duplicate_window_max: None,
            consumers_default_max: CONSUMERS_DEFAULT_MAX,
            mqtt_consumers_default_max: None,
            batch: BatchLimitOptions::default(),
        }
    }
}

/// `jetstream.limits.batch`; `None` means the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BatchLimitOptions {
    /// Open batches of a stream (50).
    pub inflight_per_stream_max: Option<u64>,
    /// Open batches of the server (1000).
    pub inflight_total_max: Option<u64>,
    /// Messages of a batch (1000).
    pub messages_max: Option<u64>,
    /// From the first message to the commit (10s).
    pub timeout: Option<Duration>,
}

/// Queues, buffers and compaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JetStreamTuning {
    /// `max_outstanding_catchup`.
    pub catchup_bytes_max: u64,
    /// `max_buffered_size`.
    pub buffered_bytes_max: u64,
    /// `max_buffered_msgs`.
    pub buffered_messages_max: u64,
    /// `request_queue_limit`.
    pub request_queue_max: u64,
    /// `info_queue_limit`; `None` means as many as requests.
    pub info_queue_max: Option<u64>,
    /// `meta_compact`; 0 means the server decides.
    pub meta_compact_entries: u64,
    /// `meta_compact_size`; 0 means the server decides.
    pub meta_compact_bytes: u64,
    /// `meta_compact_sync`.
    pub meta_compacts_in_sync: bool,
    /// `max_concurrent_io`.
    pub concurrent_io_max: u64,
}

impl Default for JetStreamTuning {
    fn default() -> Self {
        Self {
            catchup_bytes_max: 64 * 1024 * 1024,
            buffered_bytes_max: 128 * 1024 * 1024,
            buffered_messages_max: 100_000,
            request_queue_max: 10_000,
            info_queue_max: None,
            meta_compact_entries: 0,
            meta_compact_bytes: 0,
            meta_compacts_in_sync: false,
            concurrent_io_max: 4_096,
        }
    }
}

pub(crate) const LIMITS: &[Field<JetStreamLimitOptions>] = &[
    Field::limit(&["max_ack_pending"], "Maximum number of unacknowledged messages per consumer (no limit).", |o| {
        &mut o.ack_pending_max
    }),
    Field::limit(&["max_ha_assets"], "Maximum number of replicated streams on a server (no limit).", |o| {
        &mut o.ha_assets_max
    }),
    Field::limit(&["max_request_batch"], "Maximum batch size of a pull request (no limit).", |o| {
        &mut o.request_batch_max
    }),
    Field::strict_duration(&["duplicate_window"], "Maximum duplicate window (no limit).", |o| {
        &mut o.duplicate_window_max
    }),
    Field::from_integer(
        &["default_max_consumers"],
        "Default maximum number of consumers per stream; for those of MQTT, at least 20000 unless this is set (1000; -1: no limit).",
        |o, max| {
            o.consumers_default_max = if max == 0 { CONSUMERS_DEFAULT_MAX } else { max };
            o.mqtt_consumers_default_max = (max != 0).then_some(max);
        },
    ),
    Field::new(&["batch"], FieldKind::Map, "Limits of atomic batches.", |o, e, r| {
        r.block(&mut o.batch, e, BATCH);
    }),
];

pub(crate) const BATCH: &[Field<BatchLimitOptions>] = &[
    Field::limit(&["max_inflight_per_stream"], "Maximum number of open batches per stream (50).", |o| {
        &mut o.inflight_per_stream_max
    }),
    Field::limit(&["max_inflight_total"], "Maximum number of open batches on the server (1000).", |o| {
        &mut o.inflight_total_max
    }),
    Field::limit(&["max_msgs"], "Maximum number of messages per batch (1000).", |o| &mut o.messages_max),
    Field::strict_duration(&["timeout"], "Timeout between the first message and the commit (10s).", |o| &mut o.timeout),
];
