//! [`Usage`]: what streams use of the server and of their account.

use std::sync::atomic::{AtomicI64, Ordering};

use jetstream_api::{AccountLimits, ApiError, ErrorCode, StorageType, StreamConfig};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// A tier is a number of replicas, from 1 to this.
const TIERS: usize = 5;

/// Bytes that are used, by where they are.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    memory: AtomicI64,
    file: AtomicI64,
    /// Bytes that streams have reserved by their limits.
    reserved_memory: AtomicI64,
    reserved_file: AtomicI64,
}

impl Usage {
    fn of(&self, storage: StorageType) -> &AtomicI64 {
        match storage {
            StorageType::File => &self.file,
            StorageType::Memory => &self.memory,
        }
    }

    /// Bytes in use.
    pub(crate) fn bytes(&self, storage: StorageType) -> u64 {
        u64::try_from(self.of(storage).load(Ordering::Relaxed)).unwrap_or(0)
    }

    /// Describes the limit of the server that is exceeded. A follower stores all that its leader has accepted.
    pub(crate) fn excess(&self, room: super::settings::Room) -> Option<String> {
        let limits = [
            (StorageType::Memory, room.memory_bytes, "max_memory_store"),
            (StorageType::File, room.store_bytes, "max_file_store"),
        ];
        let (storage, max, name) = limits.into_iter().find(|(storage, max, _)| self.bytes(*storage) > *max)?;
        Some(format!("this server stores {} bytes, but its {name} is {max}", self.bytes(storage)))
    }

    fn reserved_of(&self, storage: StorageType) -> &AtomicI64 {
        match storage {
            StorageType::File => &self.reserved_file,
            StorageType::Memory => &self.reserved_memory,
        }
    }

    /// Bytes that streams have reserved.
    pub(crate) fn reserved(&self, storage: StorageType) -> u64 {
        u64::try_from(self.reserved_of(storage).load(Ordering::Relaxed)).unwrap_or(0)
    }

    fn reserve(&self, storage: StorageType, bytes: i64) {
        self.reserved_of(storage).fetch_add(bytes, Ordering::Relaxed);
    }

    fn add(&self, storage: StorageType, bytes: i64) {
        self.of(storage).fetch_add(bytes, Ordering::Relaxed);
    }
}

/// Bytes in memory and in files, for streams with one replica, two replicas and so on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TierBytes([[i64; 2]; TIERS]);

impl TierBytes {
    /// Adds the figures of another server.
    pub(crate) fn plus(mut self, other: &Self) -> Self {
        for (sum, bytes) in self.0.as_flattened_mut().iter_mut().zip(other.0.as_flattened()) {
            *sum = sum.saturating_add(*bytes);
        }
        self
    }
}

/// What one stream has been counted with: its tier, from 0, and its bytes. The lock is a leaf.
#[derive(Debug, Default)]
pub(crate) struct StreamUsage(Mutex<(usize, i64)>);

impl StreamUsage {
    /// Returns the number of replicas that the stream counts with.
    pub(crate) fn replicas(&self) -> i64 {
        self.0.lock().0 as i64 + 1
    }
}

/// What an account holds of one kind of storage in one tier.
///
/// The figures of other servers are a pulse old. Their replicas have since grown as those on this server have, so the
/// cluster holds `offset + own * replicas`.
#[derive(Debug, Default)]
struct Share {
    own: AtomicI64,
    offset: AtomicI64,
}

/// What the streams of an account use, counted for the server too.
#[derive(Debug)]
pub(crate) struct AccountUsage {
    own: Usage,
    shares: [[Share; 2]; TIERS],
    server: std::sync::Arc<Usage>,
}

fn column(storage: StorageType) -> usize {
    usize::from(storage == StorageType::File)
}

impl AccountUsage {
    /// Nothing is used yet.
    pub(crate) fn new(server: std::sync::Arc<Usage>) -> Self {
        Self { own: Usage::default(), shares: Default::default(), server }
    }

    /// Use by all accounts.
    pub(crate) fn server(&self) -> &Usage {
        &self.server
    }

    /// Bytes that the account's streams have reserved.
    pub(crate) fn reserved(&self, storage: StorageType) -> u64 {
        self.own.reserved(storage)
    }

    /// Reserves what a stream may hold.
    pub(super) fn reserve(&self, config: &StreamConfig) {
        self.own.reserve(config.storage, config.max_bytes.max(0));
        self.server.reserve(config.storage, config.max_bytes.max(0));
    }

    /// Gives a reservation back.
    pub(super) fn release(&self, config: &StreamConfig) {
        self.own.reserve(config.storage, -config.max_bytes.max(0));
        self.server.reserve(config.storage, -config.max_bytes.max(0));
    }

    /// Counts the bytes that have come to a stream, or have left it.
    pub(crate) fn count(&self, stream: &StreamUsage, storage: StorageType, bytes: i64) {
        let (tier, held) = &mut *stream.0.lock();
        *held += bytes;
        self.shares[*tier][column(storage)].own.fetch_add(bytes, Ordering::Relaxed);
        self.own.add(storage, bytes);
        self.server.add(storage, bytes);
    }

    /// Counts that a stream is gone with all that it holds.
    pub(crate) fn uncount(&self, stream: &StreamUsage, storage: StorageType) {
        let held = stream.0.lock().1;
        self.count(stream, storage, -held);
    }

    /// Counts a stream of a cluster in the tier of its configuration from now on.
    pub(super) fn set_tier(&self, stream: &StreamUsage, config: &StreamConfig) {
        let (tier, held) = &mut *stream.0.lock();
        let old = std::mem::replace(tier, usize::try_from(config.num_replicas).unwrap_or(1).clamp(1, TIERS) - 1);
        for (tier, bytes) in [(old, -*held), (*tier, *held)] {
            self.shares[tier][column(config.storage)].own.fetch_add(bytes, Ordering::Relaxed);
        }
    }

    /// Returns what this server holds.
    pub(crate) fn tier_bytes(&self) -> TierBytes {
        TierBytes(self.shares.each_ref().map(|tier| tier.each_ref().map(|share| share.own.load(Ordering::Relaxed))))
    }

    /// Takes what the other servers hold.
    pub(crate) fn set_elsewhere(&self, elsewhere: TierBytes) {
        for (others, (shares, bytes)) in (0..).zip(self.shares.iter().zip(elsewhere.0)) {
            for (share, bytes) in shares.iter().zip(bytes) {
                share.offset.store(bytes.saturating_sub(share.own.load(Ordering::Relaxed) * others), Ordering::Relaxed);
            }
        }
    }

    /// Returns the bytes of all replicas on all servers, in one tier or in all.
    pub(crate) fn everywhere(&self, storage: StorageType, tier: Option<i64>) -> u64 {
        let shares = (1..).zip(&self.shares).filter(|(replicas, _)| tier.is_none_or(|tier| tier == *replicas));
        shares.fold(0, |sum, (replicas, shares)| {
            let Share { own, offset } = &shares[column(storage)];
            let bytes = offset.load(Ordering::Relaxed).saturating_add(own.load(Ordering::Relaxed) * replicas);
            u64::try_from(bytes).unwrap_or(0).saturating_add(sum)
        })
    }

    /// Whether there is room for `bytes` more in each of a stream's `replicas`.
    ///
    /// Observed: in nats-server 2.15.1, the limits of a tier apply to each replica, those of an account to their sum.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 if the account is.
    pub(crate) fn check_room(
        &self,
        (storage, bytes, replicas): (StorageType, u64, i64),
        room: super::settings::Room,
        limits: &AccountLimits,
        is_tier: bool,
    ) -> Result<(), ApiError> {
        let (server_max, own_max) = match storage {
            StorageType::File => (room.store_bytes, limits.max_storage),
            StorageType::Memory => (room.memory_bytes, limits.max_memory),
        };
        if self.server.bytes(storage).saturating_add(bytes) > server_max {
            return Err(ErrorCode::InsufficientResources.error());
        }
        let Ok(max) = u64::try_from(own_max) else { return Ok(()) };
        let (used, copies) = (self.everywhere(storage, is_tier.then_some(replicas)), replicas.unsigned_abs());
        let max = if is_tier { max.saturating_mul(copies) } else { max };
        let is_over = used.saturating_add(bytes.saturating_mul(copies)) > max;
        if is_over { Err(ErrorCode::AccountResourcesExceeded.error()) } else { Ok(()) }
    }
}
