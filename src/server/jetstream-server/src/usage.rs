//! [`Usage`]: what streams use of the server and of their account, and [`AccountUsage::admit`], which decides whether they get more.
//!
//! Bytes are added before they are compared with a limit, and taken off again if they exceed it. So two threads never get the
//! same room, and need no common lock.

use std::sync::atomic::{AtomicI64, Ordering};

use jetstream::{BATCH_BYTES_MAX, Footprint};
use jetstream_api::{AccountLimits, ApiError, ErrorCode, StorageType, StreamConfig};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::settings::Room;

/// A tier is a number of replicas, from 1 to this.
const TIERS: usize = 5;

/// The pool of open atomic batches is the limit of memory storage, but at least this.
const BATCH_POOL_BYTES_MIN: u64 = 4 * BATCH_BYTES_MAX;

/// Bytes that are used, by where they are.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    memory: AtomicI64,
    file: AtomicI64,
    /// In memory, whatever the storage of their streams is.
    batches: AtomicI64,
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
    pub(crate) fn excess(&self, room: Room) -> Option<String> {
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

    fn batch_bytes(&self) -> u64 {
        u64::try_from(self.batches.load(Ordering::Relaxed)).unwrap_or(0)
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

/// What one stream is counted with. Only the lock of the account's tiers is taken after this one.
#[derive(Debug, Default)]
pub(crate) struct StreamUsage(Box<Mutex<Counted>>);

impl StreamUsage {
    /// For room that is promised to all replicas of a stream, although only this server knows of it.
    pub(crate) fn promise(replicas: i64) -> Self {
        Self(Box::new(Mutex::new(Counted { tier: tier_of(replicas), is_promise: true, ..Counted::default() })))
    }

    /// Returns the bytes of messages that the stream is counted with.
    pub(crate) fn message_bytes(&self) -> u64 {
        self.0.lock().footprint.message_bytes
    }

    /// Returns the number of consumers when the last one was created. That shows their growth, and needs no claim.
    pub(crate) fn consumers(&self) -> u64 {
        self.0.lock().consumers
    }

    pub(crate) fn set_consumers(&self, consumers: u64) {
        self.0.lock().consumers = consumers;
    }
}

#[derive(Debug, Default)]
struct Counted {
    /// From 0.
    tier: usize,
    footprint: Footprint,
    /// Whether the bytes are only promised: no replica has them yet.
    is_promise: bool,
    consumers: u64,
}

/// The limits of an account in one tier, and those of the server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) account: AccountLimits,
    /// Observed: in nats-server 2.15.1, the limits of a tier apply to each replica, those of an account to their sum.
    pub(crate) is_tier: bool,
    pub(crate) server: Room,
    /// Whether other accounts may use the server.
    pub(crate) has_tenants: bool,
}

impl Limits {
    /// What the account may store, summed over `replicas`.
    fn account_room(&self, replicas: u64) -> Room {
        let copies = if self.is_tier { replicas } else { 1 };
        let bytes = |max: i64| u64::try_from(max).map_or(u64::MAX, |max| max.saturating_mul(copies));
        Room { memory_bytes: bytes(self.account.max_memory), store_bytes: bytes(self.account.max_storage) }
    }
}

/// What an account holds of one kind of storage in one tier.
///
/// The figures of other servers are a server heartbeat old. Their replicas have since grown as those on this server have, so the
/// cluster holds `offset + own * replicas`. Promises come on top, each with all its replicas.
#[derive(Debug, Default)]
struct Share {
    own: AtomicI64,
    offset: AtomicI64,
    promised: AtomicI64,
}

/// What the streams of an account use, counted for the server too.
#[derive(Debug)]
pub(crate) struct AccountUsage {
    /// Its messages are counted in `shares` instead.
    own: Usage,
    shares: [[Share; 2]; TIERS],
    server: std::sync::Arc<Usage>,
}

fn tier_of(replicas: i64) -> usize {
    usize::try_from(replicas).unwrap_or(1).clamp(1, TIERS) - 1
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

    /// Bytes that other accounts have reserved for streams in memory on this server, beyond what they store.
    pub(crate) fn unused_memory_of_others(&self) -> u64 {
        let storage = StorageType::Memory;
        let own: i64 = self.shares.iter().map(|tier| tier[column(storage)].own.load(Ordering::Relaxed)).sum();
        let stored = self.server.bytes(storage).saturating_sub(u64::try_from(own).unwrap_or(0));
        self.server.reserved(storage).saturating_sub(self.reserved(storage)).saturating_sub(stored)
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

    /// Counts a stream with what it holds now, whatever the limits are.
    pub(crate) fn count(&self, stream: &StreamUsage, storage: StorageType, footprint: Footprint) {
        self.set(&mut stream.0.lock(), storage, footprint);
    }

    /// Counts that a stream is gone with all that it holds.
    pub(crate) fn uncount(&self, stream: &StreamUsage, storage: StorageType) {
        self.count(stream, storage, Footprint::default());
    }

    /// Counts that a stream has left only its stored messages behind.
    pub(crate) fn uncount_memory(&self, stream: &StreamUsage, storage: StorageType) {
        let counted = &mut stream.0.lock();
        let Footprint { message_bytes, batch_bytes, .. } = counted.footprint;
        self.set(counted, storage, Footprint::of_messages(message_bytes.saturating_sub(batch_bytes)));
    }

    /// Counts a stream that holds `held` with `more` on top, if that is within the limits for its number of replicas; otherwise
    /// with `held`.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 if the account is.
    pub(crate) fn admit(
        &self,
        stream: &StreamUsage,
        storage: StorageType,
        (held, more): (Footprint, Footprint),
        limits_of: impl FnOnce(i64) -> Limits,
    ) -> Result<(), ApiError> {
        let counted = &mut stream.0.lock();
        let replicas = counted.tier as i64 + 1;
        let limits = limits_of(replicas);
        self.set(counted, storage, held.plus(more));
        let has_messages = more.message_bytes > 0;
        let has_batches = more.batch_bytes > 0;
        // Both limits of batches have a minimum, so that batches work with little memory storage.
        let max = limits.server.memory_bytes.max(BATCH_POOL_BYTES_MIN);
        // The only account of a server never reaches the second half of a doubled pool.
        let bound = if limits.has_tenants { max } else { u64::MAX };
        let code = if (has_messages && self.server.bytes(storage) > limits.server.of(storage))
            || (has_batches && !meter::has_room_within(self.own.batch_bytes(), self.server.batch_bytes(), max, bound))
        {
            ErrorCode::InsufficientResources
        } else if (has_messages && self.left(storage, replicas, &limits).is_none())
            || (has_batches && self.own.batch_bytes() > limits.account_room(1).memory_bytes.max(BATCH_BYTES_MAX))
        {
            ErrorCode::AccountResourcesExceeded
        } else {
            return Ok(());
        };
        self.set(counted, storage, held);
        Err(code.error())
    }

    /// Returns the bytes that all replicas of the streams with `replicas` may still add; `None` if the account is above its limit.
    pub(crate) fn left(&self, storage: StorageType, replicas: i64, limits: &Limits) -> Option<u64> {
        match limits.account_room(replicas.unsigned_abs()).of(storage) {
            u64::MAX => Some(u64::MAX),
            // In a burst, the followers report less than they are about to store. That must not free the room again.
            max => max.checked_sub(self.sum(storage, limits.is_tier.then_some(replicas), 0)),
        }
    }

    fn set(&self, counted: &mut Counted, storage: StorageType, new: Footprint) {
        let old = std::mem::replace(&mut counted.footprint, new);
        let add =
            |counter: &AtomicI64, bytes: i64| _ = (bytes != 0).then(|| counter.fetch_add(bytes, Ordering::Relaxed));
        let growth = |of: fn(Footprint) -> u64| of(new).wrapping_sub(of(old)).cast_signed();
        let share = &self.shares[counted.tier][column(storage)];
        let messages = growth(|it| it.message_bytes);
        if counted.is_promise {
            add(&share.promised, messages * (counted.tier as i64 + 1));
        } else {
            add(&share.own, messages);
        }
        add(self.server.of(storage), messages);
        for usage in [&self.own, &*self.server] {
            add(&usage.batches, growth(|it| it.batch_bytes));
        }
    }

    /// Counts a stream of a cluster in the tier of its configuration from now on.
    pub(super) fn set_tier(&self, stream: &StreamUsage, config: &StreamConfig) {
        let Counted { tier, footprint, .. } = &mut *stream.0.lock();
        let held = footprint.message_bytes.cast_signed();
        let old = std::mem::replace(tier, tier_of(config.num_replicas));
        for (tier, bytes) in [(old, -held), (*tier, held)] {
            self.shares[tier][column(config.storage)].own.fetch_add(bytes, Ordering::Relaxed);
        }
    }

    /// Returns what this server holds or has promised.
    pub(crate) fn tier_bytes(&self) -> TierBytes {
        let held = |share: &Share| share.own.load(Ordering::Relaxed) + share.promised.load(Ordering::Relaxed);
        TierBytes(self.shares.each_ref().map(|tier| tier.each_ref().map(held)))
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
        self.sum(storage, tier, i64::MIN)
    }

    fn sum(&self, storage: StorageType, tier: Option<i64>, offset_min: i64) -> u64 {
        let shares = (1..).zip(&self.shares).filter(|(replicas, _)| tier.is_none_or(|tier| tier == *replicas));
        shares.fold(0, |sum, (replicas, shares)| {
            let Share { own, offset, promised } = &shares[column(storage)];
            let here = own.load(Ordering::Relaxed) * replicas + promised.load(Ordering::Relaxed);
            let bytes = offset.load(Ordering::Relaxed).max(offset_min).saturating_add(here);
            u64::try_from(bytes).unwrap_or(0).saturating_add(sum)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    const MIB: u64 = 1 << 20;
    const FILE: StorageType = StorageType::File;

    fn limits(max_storage: u64, server_bytes: u64) -> Limits {
        let account =
            AccountLimits { max_storage: max_storage.cast_signed(), max_memory: 0, ..AccountLimits::UNLIMITED };
        Limits {
            account,
            is_tier: false,
            server: Room { memory_bytes: 0, store_bytes: server_bytes },
            has_tenants: true,
        }
    }

    #[test]
    fn streams_on_many_threads_never_get_the_same_room() {
        let server = Arc::new(Usage::default());
        let accounts = [(); 2].map(|()| AccountUsage::new(Arc::clone(&server)));
        let fill = |account: &AccountUsage| {
            let (stream, more) = (StreamUsage::default(), Footprint::of_messages(10));
            let admit =
                |held| account.admit(&stream, FILE, (Footprint::of_messages(held), more), |_| limits(7000, 10_000));
            (0..1000).fold(0, |held, _| if admit(held).is_ok() { held + 10 } else { held })
        };
        let stored: u64 = std::thread::scope(|scope| {
            let threads: Vec<_> = accounts.iter().cycle().take(6).map(|it| scope.spawn(|| fill(it))).collect();
            threads.into_iter().map(|thread| thread.join().expect("it ends")).sum()
        });
        assert!((9900..=10_000).contains(&stored) && stored == server.bytes(FILE), "{stored}");
        assert!(accounts.iter().all(|account| account.everywhere(FILE, None) <= 7000));
    }

    #[test]
    fn a_promise_counts_for_all_replicas_also_after_a_heartbeat() {
        let (account, promise) = (AccountUsage::new(Arc::default()), StreamUsage::promise(3));
        let resize = |bytes| {
            let wanted = (Footprint::default(), Footprint::of_messages(bytes));
            account.admit(&promise, FILE, wanted, |_| limits(1000, 1000)).is_ok()
        };
        assert!(resize(300));
        account.set_elsewhere(TierBytes::default());
        assert_eq!((account.everywhere(FILE, Some(3)), account.server().bytes(FILE)), (900, 300));
        assert!(!resize(400));
        assert_eq!(account.tier_bytes(), TierBytes::default());
    }

    #[test]
    fn followers_that_lag_free_no_room() {
        let (account, stream) = (AccountUsage::new(Arc::default()), StreamUsage::default());
        account.set_tier(&stream, &StreamConfig { num_replicas: 3, ..StreamConfig::default() });
        account.count(&stream, FILE, Footprint::of_messages(300));
        account.set_elsewhere(TierBytes::default());
        assert_eq!(account.left(FILE, 3, &limits(1000, 1000)), Some(100));
    }

    #[test]
    fn batches_have_limits_in_memory_whatever_the_disk_has() {
        let more = Footprint { batch_bytes: 200 * MIB, ..Footprint::of_messages(200 * MIB) };
        let server = Arc::new(Usage::default());
        let accounts = [(); 6].map(|()| (AccountUsage::new(Arc::clone(&server)), StreamUsage::default()));
        let admit = |account: &AccountUsage, stream: &StreamUsage| {
            account.admit(stream, FILE, (Footprint::default(), more), |_| limits(1 << 40, 1 << 40)).err()
        };
        let (first, stream) = &accounts[0];
        assert_eq!(admit(first, stream), None);
        assert_eq!(admit(first, &StreamUsage::default()), Some(ErrorCode::AccountResourcesExceeded.error()));
        let errors: Vec<_> = accounts[1..].iter().filter_map(|(account, stream)| admit(account, stream)).collect();
        assert_eq!(errors, [(); 2].map(|()| ErrorCode::InsufficientResources.error()));
        first.uncount_memory(stream, FILE);
        assert_eq!(admit(&accounts[5].0, &accounts[5].1), None);
    }

    #[test]
    fn the_batches_of_an_account_without_limits_leave_room_if_the_server_has_others() {
        let fill = |account: &AccountUsage, has_tenants| {
            let limits = |_| Limits { account: AccountLimits::UNLIMITED, has_tenants, ..limits(0, 1 << 40) };
            let more = Footprint { batch_bytes: MIB, ..Footprint::of_messages(MIB) };
            let admit =
                |_: &u64| account.admit(&StreamUsage::default(), FILE, (Footprint::default(), more), limits).is_ok();
            (0..2000).take_while(admit).count()
        };
        assert_eq!(fill(&AccountUsage::new(Arc::default()), false), 1024);
        let server = Arc::new(Usage::default());
        assert_eq!([(); 2].map(|()| fill(&AccountUsage::new(Arc::clone(&server)), true)), [896, 64]);
    }

    #[test]
    fn message_ids_are_no_storage() {
        let (account, stream) = (AccountUsage::new(Arc::default()), StreamUsage::default());
        let more = Footprint { id_bytes: 500 * MIB, ..Footprint::default() };
        assert_eq!(account.admit(&stream, FILE, (Footprint::default(), more), |_| limits(MIB, MIB)), Ok(()));
    }
}
