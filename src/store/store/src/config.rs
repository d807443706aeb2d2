//! What a store has to know of a stream's configuration.

use std::time::Duration;

use meter::Meter;
use store_format::record::{RECORD_LEN_MAX, encoded_len};
use store_scan::consumer::Durability;

use crate::error::{Refusal, Result};
use crate::message::{NewMessage, header_value};

/// The configuration of one stream, as far as its store is concerned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreConfig {
    /// The stream's name, which keys its checksums.
    pub name: String,
    /// What the stream may hold.
    pub limits: Limits,
    /// The size at which a block is full, see [`StoreConfig::block_len_for`].
    pub block_len: usize,
    /// Whether full blocks are compressed.
    pub is_compressed: bool,
    /// Whether messages may carry a time to live of their own.
    pub allows_ttl: bool,
    /// Whether messages may be schedules, so that their state is written.
    pub allows_schedules: bool,
    /// Whether messages may belong to atomic batches, of which a crash must leave all or nothing.
    pub allows_batches: bool,
    /// For how long the IDs of messages count, see [`crate::StreamStore::take_removed_ids`].
    pub duplicate_window: Duration,
    /// Whether a store in memory counts its messages as nats-server does there, see [`StoreConfig::counted_len`].
    pub has_memory_sizes: bool,
    /// When a change counts as durable.
    pub durability: Durability,
    /// The longest record. Only a store in memory that never becomes a replica may exceed [`RECORD_LEN_MAX`]: files and
    /// transfers cannot carry a longer one. Such a record is alone in its block, so no compaction rewrites it.
    pub record_len_max: usize,
    /// How many bytes of blocks that can be read again may stay in memory.
    pub cache_len_max: usize,
    /// The same limit for all stores of a server together.
    pub cache_budget: Option<Meter>,
    /// The most that is read of a block at once, unless all of it is needed.
    pub window_len: usize,
    /// How long after the last time [`crate::BlockStore::maintain`] writes the state, if something has changed; `None`
    /// for never. It bounds what is read after a kill.
    pub checkpoint_interval: Option<Duration>,
    /// After how many messages the high-water mark is written at the latest, by which a cut tail is noticed. It costs one small
    /// write and no sync.
    pub high_water_interval: u64,
}

/// Limits that drop the oldest messages, or refuse new ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Messages in the stream.
    pub msgs_max: Option<u64>,
    /// Bytes in the stream, see [`StoreConfig::counted_len`].
    pub bytes_max: Option<u64>,
    /// Messages on one subject.
    pub msgs_per_subject_max: Option<u64>,
    /// How old a message may become.
    pub age_max: Option<Duration>,
    /// Whether a message beyond a limit is refused instead of an old one dropped.
    pub refuses_new: bool,
    /// With `refuses_new`: whether this goes for the limit per subject too.
    pub refuses_new_per_subject: bool,
}

/// What the [`Limits`] count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Occupancy {
    pub msgs: u64,
    pub bytes: u64,
    /// Messages on the subject in question.
    pub on_subject: u64,
}

impl Limits {
    /// Checks whether a message of `len` bytes fits, in a stream that refuses new messages at its limits.
    ///
    /// A subject that is at its own limit makes room by dropping its oldest message, whose length is `oldest_len`. So the totals
    /// refuse it only if the bytes are at their limit and the new message is longer than that one.
    #[inline]
    pub fn check(
        &self,
        occupancy: Occupancy,
        headers: &[u8],
        len: u64,
        oldest_len: impl FnOnce() -> Result<u64>,
    ) -> Result<()> {
        let is_subject_full = self.msgs_per_subject_max.is_some_and(|max| occupancy.on_subject >= max);
        // A rollup takes the place of all that is there.
        let is_rollup = || header_value(headers, "Nats-Rollup").is_some_and(|value| !value.is_empty());
        if is_subject_full && self.refuses_new_per_subject && !is_rollup() {
            return Err(Refusal::MaxMsgsPerSubject.into());
        }
        if !is_subject_full && self.msgs_max.is_some_and(|max| occupancy.msgs >= max) {
            return Err(Refusal::MaxMsgs.into());
        }
        let is_over = self.bytes_max.is_some_and(|max| occupancy.bytes.saturating_add(len) > max);
        if is_over && !(is_subject_full && oldest_len()? >= len) {
            return Err(Refusal::MaxBytes.into());
        }
        Ok(())
    }

    /// Whether so many messages and bytes are above the totals.
    #[inline]
    pub fn are_exceeded_by(&self, msgs: u64, bytes: u64) -> bool {
        self.msgs_max.is_some_and(|max| msgs > max) || self.bytes_max.is_some_and(|max| bytes > max)
    }

    /// The number of messages above which a subject drops its oldest.
    #[inline]
    pub fn kept_per_subject(&self) -> Option<u64> {
        self.msgs_per_subject_max.filter(|_| !(self.refuses_new && self.refuses_new_per_subject))
    }

    /// Whether a new message can push an older one out.
    pub(crate) fn push_out(&self) -> bool {
        let has_totals = !self.refuses_new && self.msgs_max.or(self.bytes_max).is_some();
        has_totals || self.kept_per_subject().is_some()
    }
}

/// The largest block.
const BLOCK_LEN_MAX: usize = 8 << 20;
/// The block of streams that are limited to something in between, and of consensus logs.
const BLOCK_LEN_MEDIUM: usize = 4 << 20;
/// The smallest block.
const BLOCK_LEN_MIN: usize = 32_000;
/// The largest block of an encrypted stream.
const BLOCK_LEN_MAX_ENCRYPTED: usize = 2 << 20;
/// Linux reads ahead by as much.
const WINDOW_LEN: usize = 128 << 10;
/// The cache of one stream.
const CACHE_LEN_MAX: usize = 32 << 20;

/// How often the state is written.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(120);
/// How many messages may be stored before that is noted.
const HIGH_WATER_INTERVAL: u64 = 1024;

impl StoreConfig {
    /// The defaults for a stream without limits.
    pub fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            limits: Limits::default(),
            block_len: BLOCK_LEN_MAX,
            is_compressed: false,
            allows_ttl: false,
            allows_schedules: false,
            allows_batches: false,
            duplicate_window: Duration::ZERO,
            has_memory_sizes: false,
            durability: Durability::Synced,
            record_len_max: RECORD_LEN_MAX,
            cache_len_max: CACHE_LEN_MAX,
            cache_budget: None,
            window_len: WINDOW_LEN,
            checkpoint_interval: Some(CHECKPOINT_INTERVAL),
            high_water_interval: HIGH_WATER_INTERVAL,
        }
    }

    /// The bytes that a message counts for in the state and under the limits.
    #[inline]
    pub fn counted_len(&self, NewMessage { subject, headers, payload }: NewMessage<'_>) -> u64 {
        let len = encoded_len(subject.len(), headers.len(), payload.len()) as u64;
        self.counted_bytes(len, 1, u64::from(!headers.is_empty()))
    }

    /// The same for `msgs` records with `record_bytes` in all, of which `with_headers` have headers.
    ///
    /// A record has 30 bytes beside its contents, and 4 more with headers. In memory, nats-server 2.15 counts 16.
    #[inline]
    pub(crate) fn counted_bytes(&self, record_bytes: u64, msgs: u64, with_headers: u64) -> u64 {
        if self.has_memory_sizes { record_bytes.saturating_sub(14 * msgs + 4 * with_headers) } else { record_bytes }
    }

    /// The block size that the Go server chooses too: a quarter of the byte limit within bounds, else by retention.
    ///
    /// `keeps_by_limits` is limits retention, as against work queue and interest.
    pub fn block_len_for(bytes_max: Option<u64>, keeps_by_limits: bool, is_encrypted: bool) -> usize {
        let chosen = match bytes_max.filter(|max| *max > 0) {
            Some(max) => {
                let quarter = (max / 4).saturating_add(1).div_ceil(100).saturating_mul(100);
                match usize::try_from(quarter).unwrap_or(usize::MAX) {
                    0..=BLOCK_LEN_MIN => BLOCK_LEN_MIN,
                    BLOCK_LEN_MAX.. => BLOCK_LEN_MAX,
                    _ => BLOCK_LEN_MEDIUM,
                }
            }
            None if keeps_by_limits => BLOCK_LEN_MAX,
            None => BLOCK_LEN_MEDIUM,
        };
        if is_encrypted { chosen.min(BLOCK_LEN_MAX_ENCRYPTED) } else { chosen }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn block_sizes_are_those_of_the_go_server() {
        let size = |max: u64| StoreConfig::block_len_for(Some(max), true, false);
        assert_eq!([size(1), size(127_000), size(127_996)], [32_000, 32_000, 32_000]);
        assert_eq!([size(128_001), size(10 << 20)], [4 << 20, 4 << 20]);
        assert_eq!([size(32 << 20), size(u64::MAX)], [8 << 20, 8 << 20]);
        assert_eq!(StoreConfig::block_len_for(None, true, false), 8 << 20);
        assert_eq!(StoreConfig::block_len_for(None, false, false), 4 << 20);
        assert_eq!(StoreConfig::block_len_for(None, true, true), 2 << 20);
    }
}
