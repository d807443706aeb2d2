//! [`MemoryBudget`]: counts what uses the memory of one server, and measures how near that is to its limit.
//!
//! Counts are estimates. They are good enough to make senders wait, but not to lose a message or a connection: that needs the
//! measured memory too.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use clock::Moment;
use disk::SyncEstimate;
use meter::Meter;
use parking_lot::Mutex;

use crate::arrivals::Arrivals;
use crate::plan::{PATIENCE, Plan, Pools};
use crate::slowed::{Slowed, SlowedStreams};

/// The limits of the buffers follow what cannot be evicted in such steps.
const REPLAN_BYTES: u64 = 1 << 20;

/// The memory is measured again when the counts have moved by this fraction of the limit: after 2 MiB of 256.
const SAMPLES_PER_LIMIT: u64 = 128;

/// Every account may have so many bytes of message IDs, about 4,000 IDs. Reservations and streams in memory shrink their pool, so
/// another account can hold more than all of it.
const FEW_ID_BYTES: u64 = 256 << 10;

/// The syncs that a message can wait for, one after another: a new file of the Raft log takes five, and a commit needs two servers.
const SYNCS_IN_SERIES: u32 = 10;

/// The code of the program, which the gauge leaves out, and what arrives until a closed connection has freed its queue.
const CLOSING_MARGIN_BYTES: u64 = 40 << 20;

/// Returns the anonymous memory of the process, if the system reports it.
pub type Gauge = fn() -> Option<u64>;

#[derive(Debug)]
pub struct MemoryBudget {
    limit: u64,
    source: &'static str,
    /// `None` if the server shares its process, whose other memory is not its own. It then goes by its counts.
    gauge: Option<Gauge>,
    /// The last result of the gauge; 0 without one.
    measured: AtomicU64,
    moved_since_measured: AtomicU64,
    sync_estimate: Mutex<SyncEstimate>,
    /// See [`Plan::held`].
    held: Meter,
    /// The part of that in indexes.
    pub(crate) indexes: AtomicU64,
    /// The part of that in message IDs. Their limit differs between accounts, see [`Self::has_room_for_id`].
    ids: Meter,
    /// Messages that are arriving, or wait for a stream, a sync or a quorum.
    pub(crate) publishes: Meter,
    /// The streams that have a part of that.
    pub(crate) busy_streams: AtomicU64,
    deliveries: Meter,
    /// The part of that for routes and hubs, which publishers wait for.
    pub(crate) link_bytes: AtomicU64,
    replication: Meter,
    caches: Meter,
    tables: Meter,
    /// The receive buffers of clients that wait for room.
    sockets: Meter,
    pub(crate) arrivals: Arrivals,
    pub(crate) slowed: SlowedStreams,
}

/// The part of one account.
#[derive(Clone, Debug)]
pub struct AccountMemory {
    pub(crate) held: Meter,
    pub(crate) ids: Meter,
    pub(crate) sockets: Meter,
    pub(crate) publishes: Meter,
    /// Counts the responses that it waits for from other accounts, and those that `allow_responses` permits its users.
    pub tables: Meter,
}

/// What is counted, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Uses {
    pub messages: u64,
    pub indexes: u64,
    pub publishes: u64,
    pub replication: u64,
    pub deliveries: u64,
}

impl MemoryBudget {
    /// `source` names where the limit comes from.
    pub fn new(limit: u64, source: &'static str, gauge: Option<Gauge>) -> Arc<Self> {
        let plan = Plan { limit, held: 0 };
        let budget = Self {
            limit,
            source,
            gauge,
            measured: AtomicU64::new(0),
            moved_since_measured: AtomicU64::new(0),
            sync_estimate: Mutex::default(),
            held: Meter::new(plan.usable()),
            indexes: AtomicU64::new(0),
            ids: Meter::new(plan.id_bytes()),
            publishes: Meter::new(plan.publish_bytes()),
            busy_streams: AtomicU64::new(0),
            deliveries: Meter::new(plan.delivery_bytes()),
            link_bytes: AtomicU64::new(0),
            replication: Meter::new(plan.replication_bytes()),
            caches: Meter::new(plan.cache_bytes()),
            tables: Meter::new(Pools::of(limit).table_bytes),
            sockets: Meter::new(plan.socket_bytes()),
            arrivals: Arrivals::default(),
            slowed: SlowedStreams::default(),
        };
        budget.measure();
        Arc::new(budget)
    }

    pub fn new_account(&self) -> AccountMemory {
        AccountMemory {
            held: self.held.new_share(),
            ids: self.ids.new_share(),
            sockets: self.sockets.new_share(),
            publishes: self.publishes.new_share(),
            tables: self.tables.new_share(),
        }
    }

    pub fn limit(&self) -> u64 {
        self.limit
    }

    pub fn source(&self) -> &'static str {
        self.source
    }

    fn plan(&self) -> Plan {
        Plan { limit: self.limit, held: self.held.used() }
    }

    /// The part of the limit that is for the [`Uses`] and the caches.
    pub fn usable(&self) -> u64 {
        self.held.max()
    }

    /// Counts the caches of all stores. Its limit follows what cannot be evicted.
    pub fn caches(&self) -> &Meter {
        &self.caches
    }

    /// Counts Raft entries in memory. Its limit also applies to the transfers to replicas.
    pub fn replication(&self) -> &Meter {
        &self.replication
    }

    /// The room that a stream may keep in a buffer for its next round. Hundreds may be busy at once.
    #[inline]
    pub fn kept_bytes(&self) -> usize {
        (self.limit / 8192).min(1 << 20) as usize
    }

    pub fn uses(&self) -> Uses {
        let indexes = self.indexes.load(Relaxed);
        Uses {
            messages: self.held.used().saturating_sub(indexes),
            indexes,
            publishes: self.publishes.used(),
            replication: self.replication.used(),
            deliveries: self.deliveries.used(),
        }
    }

    /// Takes how slow the disk is. The shell calls this every second.
    pub fn set_sync_estimate(&self, estimate: SyncEstimate) {
        *self.sync_estimate.lock() = estimate;
    }

    /// For how long a stream without progress is waited for. A disk that is slow but works must not count as one that hangs.
    pub(crate) fn patience(&self) -> Duration {
        PATIENCE + self.sync_estimate.lock().allowance(SYNCS_IN_SERIES).min(3 * PATIENCE)
    }

    /// Reads the gauge. The shell calls this every second, for the memory that nothing counts.
    pub fn measure(&self) {
        self.moved_since_measured.store(0, Relaxed);
        self.measured.store(self.gauge.and_then(|gauge| gauge()).unwrap_or(0), Relaxed);
    }

    /// Notes that a count has changed by so much.
    pub(crate) fn record_movement(&self, bytes: u64) {
        if self.moved_since_measured.fetch_add(bytes, Relaxed) + bytes >= self.limit / SAMPLES_PER_LIMIT {
            self.measure();
        }
    }

    /// The memory that the server uses: measured, or else counted. A waiting message has a copy in its store or log.
    pub fn used(&self) -> u64 {
        match self.measured.load(Relaxed) {
            0 => self.held.used() + 2 * self.publishes.used() + self.deliveries.used() + self.arrivals.slow_bytes(),
            measured => measured,
        }
    }

    /// Whether the memory is so near the limit that the server must lose something rather than be killed.
    pub fn is_short(&self) -> bool {
        self.used() >= self.limit / 10 * 9
    }

    /// Whether there is memory for the quarter that large messages may reserve, and for their copies in the stores.
    pub(crate) fn has_memory_to_spare(&self) -> bool {
        // Without a gauge, the reservations themselves would count as used.
        let reserved = if self.measured.load(Relaxed) == 0 { 2 * self.publishes.used() } else { 0 };
        self.used().saturating_sub(reserved) < self.limit / 5 * 2
    }

    /// Whether the buffers are so full that one large read of each connection could overrun them.
    #[inline]
    pub(crate) fn is_tight(&self) -> bool {
        self.publishes.used() + self.deliveries.used() > self.publishes.max() / 2
    }

    /// Large messages wait while so many bytes do, if `ignored_bytes` of the reservations do not count.
    ///
    /// The higher mark is above what one stream that hangs can hold. But streams refuse messages below it when the memory is short. So it
    /// applies only while the measured memory has room for the messages that are being read, and for their copies.
    pub(crate) fn arrival_mark(&self, ignored_bytes: u64) -> u64 {
        let coming = self.arrivals.reserved_bytes().saturating_sub(ignored_bytes);
        let fits = self.measured.load(Relaxed) + 2 * coming < self.usable();
        if fits { self.limit / 4 } else { (self.publishes.max() / 2).min(self.limit / 4) }
    }

    /// Whether the rest of a further large message may be read, if `ignored_bytes` do not count.
    pub(crate) fn has_room_for_arrival(&self, ignored_bytes: u64) -> bool {
        self.publishes.used() + self.link_bytes.load(Relaxed) < self.arrival_mark(ignored_bytes) + ignored_bytes
    }

    /// The same for an account within its share. What waits for a link counts for no account, so it may be this one's.
    pub(crate) fn has_share_for_arrival(&self, account: &AccountMemory) -> bool {
        account.publishes.is_within_share() && self.link_bytes.load(Relaxed) < self.limit / 8
    }

    /// Whether no queue is long enough to be counted.
    #[inline]
    pub fn has_no_backlog(&self) -> bool {
        self.publishes.used() == 0 && self.deliveries.used() == 0
    }

    /// Counts what a stream cannot evict.
    pub(crate) fn count_held(&self, account: &AccountMemory, before: u64, after: u64) {
        let all_before = account.held.change(before, after);
        let all = all_before.wrapping_add(after).wrapping_sub(before);
        if all_before / REPLAN_BYTES != all / REPLAN_BYTES {
            let plan = self.plan();
            let buffers = plan.cache_bytes() + plan.delivery_bytes() + 2 * plan.socket_bytes();
            debug_assert!(buffers <= plan.usable(), "the buffers fit the budget");
            self.sockets.set_max(plan.socket_bytes());
            self.publishes.set_max(plan.publish_bytes());
            self.deliveries.set_max(plan.delivery_bytes());
            self.caches.set_max(plan.cache_bytes());
            self.record_movement(before.abs_diff(after).max(REPLAN_BYTES));
        }
    }

    /// Whether an account has no room for further messages of streams in memory.
    #[inline]
    pub(crate) fn is_exhausted(&self, account: &AccountMemory) -> bool {
        let usable = self.usable();
        self.held.used() >= usable
            && self.used() >= usable
            && (!account.held.is_within_share() || self.uses().messages >= self.limit / 10 * 9)
    }

    /// Whether what a backup keeps of a stream in memory may stay.
    ///
    /// It may fill the room of the streams almost, and must go before they reject messages. But others can fill that room too, so it
    /// may always be as large as what remains free of nine tenths of the budget.
    pub(crate) fn has_room_for_hold(&self, bytes: u64) -> bool {
        let held = self.held.used();
        held <= self.usable() / 10 * 9 || meter::has_room(bytes, held, self.limit / 20 * 9)
    }

    /// Whether the message IDs of an account may grow by `bytes`. `reserved`: what other accounts have reserved for streams in memory,
    /// and not used yet.
    ///
    /// The eighth that one account leaves to others also holds the old table while that of its IDs grows.
    #[inline]
    pub(crate) fn has_room_for_id(&self, account: &AccountMemory, bytes: u64, reserved: u64) -> bool {
        let own = account.ids.own() + bytes;
        if own <= FEW_ID_BYTES {
            return true;
        }
        let used = self.ids.used();
        let held = self.held.used().saturating_sub(used).saturating_add(reserved);
        let pool = Plan { limit: self.limit, held }.id_bytes();
        meter::has_room_within(own, used + bytes, pool, pool)
    }

    /// Counts that the queue of a connection has `after` bytes instead of `before`.
    pub fn count_deliveries(&self, before: u64, after: u64) {
        self.deliveries.change(before, after);
        self.record_movement(before.abs_diff(after));
    }

    /// Whether consumers wait for all connections that are behind.
    #[inline]
    pub fn holds_deliveries(&self) -> bool {
        self.deliveries.used() > self.deliveries.max()
    }

    /// Whether a connection for which `pending` bytes wait has to be closed. What publishers and other servers send to a
    /// subscriber cannot wait, so nothing else limits these queues together.
    ///
    /// Clients go first if their queues are the cause. Other servers go only when the memory is short. One client alone may always
    /// use its `max_pending`, which is `pending_max`; that is `None` for a server.
    pub fn closes(&self, pending: u64, pending_max: Option<u64>) -> bool {
        let allowed = if self.is_short() {
            self.deliveries.max()
        } else if pending_max.is_some()
            && self.used() >= self.limit.saturating_sub(CLOSING_MARGIN_BYTES.max(self.limit / 4))
        {
            self.limit / 2
        } else {
            return false;
        };
        // A link to a server that keeps up can have several megabytes queued.
        let (allowed, own_min) = pending_max.map_or((allowed, (self.limit / 4).max(32 << 20)), |max| {
            let allowed = allowed.max(max);
            (allowed, allowed / 32)
        });
        self.deliveries.used() > allowed && pending > own_min
    }

    /// The streams that were slowed within the last minute, or have lost messages within ten, up to a limit for each cause.
    pub fn slowed(&self, now: Moment) -> Vec<Slowed> {
        self.slowed.recent(now)
    }

    /// What the log does not have yet: streams that have begun to be slowed, and the messages that were dropped since the last call.
    pub fn take_news(&self, now: Moment) -> Vec<Slowed> {
        self.slowed.take_news(now)
    }
}
