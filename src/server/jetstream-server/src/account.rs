//! [`JsAccount`]: an account with JetStream: its streams by name, its limits, what it uses, and its subscriptions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use clock::Timestamp;
use jetstream_api::{AccountLimits, ApiError, ErrorCode, StorageType, StreamConfig};
pub(crate) use jetstream_node::OfflineStream;
use parking_lot::{FairMutex, FairMutexGuard, Mutex, MutexGuard, RwLock};
use server_core::{AccountState, InternalReceiver, Receiver, Subscription, SubscriptionRef};
use subject::overlap::filters_overlap;

use super::context::JetStreamContext;
use super::quota::Scalings;
use super::stored_subjects::StoredSubjects;
use super::stream_owner::{Mirrors, StreamOwner};
use super::usage::{AccountUsage, Limits};

/// The accounts with JetStream by name.
pub(crate) type JsAccounts = BTreeMap<String, Arc<JsAccount>>;

/// Requests of an account.
#[derive(Debug, Default)]
pub(crate) struct ApiCounters {
    pub(crate) total: AtomicU64,
    pub(crate) errors: AtomicU64,
}

/// An account with JetStream.
pub(crate) struct JsAccount {
    name: String,
    state: Arc<AccountState>,
    context: Arc<JetStreamContext>,
    limits: ArcSwap<AccountLimits>,
    /// Limits by number of replicas; if there are any, `limits` are those of `R1`.
    pub(super) tiers: Mutex<BTreeMap<String, AccountLimits>>,
    has_tiers: AtomicBool,
    usage: AccountUsage,
    pub(crate) scalings: Scalings,
    /// What all its replicas have in common.
    pub(crate) replica_settings: std::sync::OnceLock<Arc<jetstream_replica::ReplicaSettings>>,
    api: ApiCounters,
    /// The lock is a leaf: nothing is run while it is held.
    streams: RwLock<BTreeMap<String, Arc<StreamOwner>>>,
    stored: StoredSubjects<Arc<StreamOwner>>,
    offline: RwLock<BTreeMap<String, OfflineStream>>,
    /// Streams whose directories are lost. Their names are free.
    missing: Mutex<Vec<String>>,
    /// Why its streams cannot be listed.
    unreadable: Mutex<Option<String>>,
    /// Consumers whose directories are lost, each with its stream.
    missing_consumers: Mutex<Vec<(String, String)>>,
    /// Its lock is that of [`JsAccount::lock_changes`]. It is fair, because API threads hold it for one request after the other.
    is_closed: FairMutex<bool>,
    restoring: Mutex<()>,
    subscriptions: Mutex<Vec<SubscriptionRef>>,
    mirrors: Mirrors,
    /// When the server last logged that nothing more can be stored, and that messages were dropped.
    full_reported_at: AtomicI64,
}

/// The log says at most this often that the account is full.
const LOG_PAUSE: Duration = Duration::from_secs(10);

/// What is said of a consumer whose metadata is there alone.
pub(super) const CONSUMER_IS_MISSING: &str =
    "is lost: its directory is missing, unless another server has deleted the consumer";

impl JsAccount {
    /// An account without streams that nobody can ask yet.
    pub(super) fn new(state: Arc<AccountState>, limits: AccountLimits, context: Arc<JetStreamContext>) -> Arc<Self> {
        Arc::new(Self {
            name: state.name.to_string(),
            state,
            limits: ArcSwap::from_pointee(limits),
            tiers: Mutex::default(),
            has_tiers: AtomicBool::new(false),
            usage: AccountUsage::new(Arc::clone(&context.usage)),
            scalings: Scalings::default(),
            replica_settings: Default::default(),
            api: ApiCounters::default(),
            context,
            streams: RwLock::default(),
            stored: StoredSubjects::default(),
            offline: RwLock::default(),
            missing: Mutex::default(),
            unreadable: Mutex::default(),
            missing_consumers: Mutex::default(),
            is_closed: FairMutex::default(),
            restoring: Mutex::default(),
            subscriptions: Mutex::default(),
            mirrors: Mirrors::default(),
            full_reported_at: AtomicI64::new(i64::MIN),
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Its interest and counters.
    pub(crate) fn state(&self) -> &Arc<AccountState> {
        &self.state
    }

    /// The rest of the server.
    pub(crate) fn context(&self) -> &Arc<JetStreamContext> {
        &self.context
    }

    /// What it may use.
    pub(crate) fn limits(&self) -> Arc<AccountLimits> {
        self.limits.load_full()
    }

    /// The limits of the account and the server for streams with this number of replicas.
    pub(super) fn limits_of(&self, replicas: i64) -> Limits {
        let tier = self.tier_limits(replicas);
        let account = tier.unwrap_or_else(|| **self.limits.load());
        let settings = self.context.settings();
        Limits { account, is_tier: tier.is_some(), server: settings.room, has_tenants: settings.has_tenants }
    }

    /// The limits of streams with this number of replicas, if the account has tiers. A missing tier allows nothing.
    fn tier_limits(&self, replicas: i64) -> Option<AccountLimits> {
        let tiers = self.has_tiers.load(Ordering::Relaxed).then(|| self.tiers.lock())?;
        let found = tiers
            .iter()
            .find(|(name, _)| name.strip_prefix('R').and_then(|count| count.parse().ok()) == Some(replicas));
        Some(
            found.map_or(AccountLimits { max_memory: 0, max_storage: 0, ..AccountLimits::UNLIMITED }, |(_, limits)| {
                *limits
            }),
        )
    }

    /// Takes over other limits.
    pub(super) fn set_limits(&self, limits: AccountLimits, tiers: BTreeMap<String, AccountLimits>) {
        self.has_tiers.store(!tiers.is_empty(), Ordering::Relaxed);
        *self.tiers.lock() = tiers;
        if **self.limits.load() != limits {
            self.limits.store(Arc::new(limits));
        }
    }

    /// The mirrors that answer for other streams.
    pub(crate) fn mirrors(&self) -> &Mirrors {
        &self.mirrors
    }

    /// What its streams use.
    pub(crate) fn usage(&self) -> &AccountUsage {
        &self.usage
    }

    /// Its requests.
    pub(crate) fn api_counters(&self) -> &ApiCounters {
        &self.api
    }

    /// Whether to log now that nothing more can be stored. The caller does so if it gets `true`.
    pub(super) fn may_report_full(&self) -> bool {
        let reported_at = &self.full_reported_at;
        let now = self.context.clock.wall();
        let last = reported_at.load(Ordering::Relaxed);
        now.since(Timestamp::from_nanos(last)) >= LOG_PAUSE
            && reported_at.compare_exchange(last, now.nanos(), Ordering::Relaxed, Ordering::Relaxed).is_ok()
    }

    pub(crate) fn count_request(&self, is_refused: bool) {
        self.api.total.fetch_add(1, Ordering::Relaxed);
        self.api.errors.fetch_add(u64::from(is_refused), Ordering::Relaxed);
    }

    /// A stream by name.
    pub(crate) fn stream(&self, name: &str) -> Option<Arc<StreamOwner>> {
        self.streams.read().get(name).cloned()
    }

    /// The streams in the order of their names.
    pub(crate) fn streams(&self) -> Vec<Arc<StreamOwner>> {
        self.streams.read().values().cloned().collect()
    }

    /// The streams with a subject that overlaps a valid filter, in the order of their names.
    pub(crate) fn streams_on(&self, filter: &str) -> Vec<Arc<StreamOwner>> {
        let found = self.stored.streams_on(filter);
        let names: BTreeSet<&str> = found.iter().map(|owner| owner.name()).collect();
        names.into_iter().filter_map(|name| self.stream(name)).collect()
    }

    /// The next stream behind this name, or the first one.
    pub(crate) fn stream_after(&self, name: Option<&str>) -> Option<Arc<StreamOwner>> {
        let from = name.map_or(Bound::Unbounded, Bound::Excluded);
        self.streams.read().range::<str, _>((from, Bound::Unbounded)).next().map(|(_, owner)| Arc::clone(owner))
    }

    /// How many there are.
    pub(crate) fn stream_count(&self) -> usize {
        self.streams.read().len()
    }

    /// The streams that can't be run.
    pub(crate) fn offline_streams(&self) -> BTreeMap<String, OfflineStream> {
        self.offline.read().clone()
    }

    /// A stream that can't be run.
    pub(crate) fn offline_stream(&self, name: &str) -> Option<OfflineStream> {
        self.offline.read().get(name).cloned()
    }

    /// A request that creates, changes or deletes streams holds this, so that what was checked still holds.
    ///
    /// # Errors
    /// 10039 if a reload has taken JetStream from the account since the request arrived. Nothing would stop a stream that began
    /// now, and the next reload would open its files a second time.
    pub(crate) fn lock_changes(&self) -> Result<FairMutexGuard<'_, bool>, ApiError> {
        Some(self.is_closed.lock())
            .filter(|is_closed| !**is_closed)
            .ok_or_else(|| ErrorCode::NotEnabledForAccount.error())
    }

    /// Waits for the change that is under way, and rejects further ones.
    pub(super) fn close(&self) {
        self.stop_listening();
        *self.is_closed.lock() = true;
    }

    /// A restore holds this, so that no two restores place the same stream. It is locked before
    /// [`JsAccount::lock_changes`].
    pub(super) fn lock_restores(&self) -> MutexGuard<'_, ()> {
        self.restoring.lock()
    }

    /// Enters a stream.
    pub(crate) fn insert(&self, owner: Arc<StreamOwner>) {
        let config = owner.config();
        self.usage.reserve(&config);
        self.record_tier(&owner, &config);
        self.stored.replace(&owner, &[], &config.subjects);
        self.streams.write().insert(owner.name().to_owned(), owner);
    }

    /// Takes a stream that has ended out of the list. Another stream of its name stays.
    pub(crate) fn remove(&self, owner: &StreamOwner) {
        let mut streams = self.streams.write();
        let is_listed = streams.get(owner.name()).is_some_and(|listed| std::ptr::eq(&**listed, owner));
        let Some(owner) = is_listed.then(|| streams.remove(owner.name())).flatten() else { return };
        drop(streams);
        let config = owner.config();
        self.usage.release(&config);
        self.stored.replace(&owner, &config.subjects, &[]);
    }

    /// Takes note that a stream has another configuration.
    pub(super) fn record_updated(&self, owner: &Arc<StreamOwner>, old: &StreamConfig, new: &StreamConfig) {
        self.usage.release(old);
        self.usage.reserve(new);
        self.record_tier(owner, new);
        self.stored.replace(owner, &old.subjects, &new.subjects);
    }

    /// Every stream of a single server has one replica, whatever its configuration says.
    fn record_tier(&self, owner: &StreamOwner, config: &StreamConfig) {
        if self.context.is_clustered() {
            self.usage.set_tier(owner.usage(), config);
        }
    }

    /// Whether a stream other than `name` stores one of these subjects.
    pub(super) fn stores(&self, name: &str, subjects: &[String]) -> bool {
        let overlaps = |other: &String| subjects.iter().any(|subject| filters_overlap(subject, other));
        self.stored.overlap(subjects, |stream| stream.name() != name)
            || self.offline_beside(name).any(|config| config.subjects.iter().any(overlaps))
    }

    /// Whether a stream of the account stores the messages on a subject, on any server of this JetStream.
    pub(crate) fn has_stream_on(&self, subject: &str) -> bool {
        // The account subscribes to the API when all streams are opened. Until then, any of them might be that stream.
        let is_opening = self.subscriptions.lock().is_empty();
        is_opening
            || self.stores("", &[subject.to_owned()])
            || self.context.membership().is_some_and(|cluster| cluster.metadata().has_stream_on(&self.name, subject))
    }

    /// How many streams there are beside one, whether they run or not.
    pub(super) fn count_beside(&self, name: &str) -> u64 {
        let count = |(len, has_own): (usize, bool)| (len - usize::from(has_own)) as u64;
        let running = count(with_own(&self.streams.read(), name));
        running + count(with_own(&self.offline.read(), name))
    }

    /// Bytes that streams beside one have reserved.
    pub(super) fn reserved_beside(&self, name: &str, storage: StorageType) -> i64 {
        let reserved_by = |config: &StreamConfig| if config.storage == storage { config.max_bytes.max(0) } else { 0 };
        let own = self.stream(name).map_or(0, |owner| reserved_by(&owner.config()));
        let running = i64::try_from(self.usage.reserved(storage)).unwrap_or(i64::MAX) - own;
        self.offline_beside(name).fold(running, |sum, config| sum.saturating_add(reserved_by(&config)))
    }

    /// The configurations of streams that can't be run, but for one.
    fn offline_beside(&self, name: &str) -> impl Iterator<Item = StreamConfig> {
        let mut offline = self.offline_streams();
        offline.remove(name);
        offline.into_values().filter_map(|stream| stream.config)
    }

    /// The streams whose directories are missing, except those that were created again.
    pub(super) fn missing_streams(&self) -> Vec<String> {
        let mut missing = self.missing.lock().clone();
        missing.retain(|name| self.stream(name).is_none());
        missing
    }

    /// Takes note of streams whose directories are lost.
    pub(super) fn set_missing(&self, missing: Vec<String>) {
        *self.missing.lock() = missing;
    }

    /// Why its streams could not even be listed.
    pub(super) fn unreadable(&self) -> Option<String> {
        self.unreadable.lock().clone()
    }

    /// Notes that its streams cannot be listed.
    pub(super) fn set_unreadable(&self, reason: String) {
        *self.unreadable.lock() = Some(reason);
    }

    /// The consumers of a stream whose directories are missing; they may have been created again.
    pub(super) fn missing_consumers(&self, stream: &str) -> Vec<String> {
        let missing = self.missing_consumers.lock();
        missing.iter().filter(|(of, _)| of == stream).map(|(_, name)| name.clone()).collect()
    }

    /// Looks for consumers whose directories are lost, and names them in the log.
    pub(super) fn find_missing_consumers(&self) {
        let mut missing = Vec::new();
        for owner in self.streams() {
            for name in self.context.directory.missing_consumers(&self.name, owner.name()).unwrap_or_default() {
                tracing::error!("  Consumer '{} > {} > {name}' {CONSUMER_IS_MISSING}", self.name, owner.name());
                missing.push((owner.name().to_owned(), name));
            }
        }
        *self.missing_consumers.lock() = missing;
    }

    /// Keeps a stream that can't be run.
    pub(super) fn insert_offline(&self, name: &str, stream: OfflineStream) {
        self.offline.write().insert(name.to_owned(), stream);
    }

    /// Forgets a stream that can't be run, as when it was deleted.
    pub(super) fn remove_offline(&self, name: &str) {
        self.offline.write().remove(name);
    }

    /// Lets a part of the server hear what is published on `subject` in the account.
    pub(super) fn listen(&self, subject: &str, queue: Option<&str>, receiver: Arc<dyn InternalReceiver>) {
        let subscription = Arc::new(Subscription::new(Receiver::Internal(receiver), subject, queue, b"jetstream"));
        if self.state.interest.insert(&subscription) {
            self.subscriptions.lock().push(subscription);
        }
    }

    /// Ends what [`JsAccount::listen`] has begun.
    fn stop_listening(&self) {
        for subscription in self.subscriptions.lock().drain(..) {
            if subscription.close() {
                self.state.interest.remove(&subscription);
            }
        }
    }
}

/// How many streams a list has, and whether one of them has this name.
fn with_own<T>(streams: &BTreeMap<String, T>, name: &str) -> (usize, bool) {
    (streams.len(), streams.contains_key(name))
}

impl std::fmt::Debug for JsAccount {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("JsAccount").field("name", &self.name).finish_non_exhaustive()
    }
}
