//! Which streams an account may have: names, subjects, numbers and reserved bytes.
//!
//! A single server and the meta leader both decide here. The first error is the one that nats-server reports, whose
//! order of checks differs a little between the two.

use std::collections::BTreeMap;

use jetstream_api::owner::keep_owner;
use jetstream_api::request::StreamConfigRequest;
use jetstream_api::{
    AccountLimits, ApiError, ErrorCode, ServerLimits, StorageType, StreamConfig, StreamContext, check_stream,
    check_stream_create_request, check_stream_update, check_stream_update_request, check_upstream_filters, copy_level,
    set_stream_level,
};
use store_format::record::FIRST_SEQUENCE_MAX;

/// The limits of an account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountPolicy {
    /// The limits for all streams, if there are no tiers.
    pub limits: AccountLimits,
    /// The limits by number of replicas: `R1`, `R3`.
    pub tiers: BTreeMap<String, AccountLimits>,
}

impl AccountPolicy {
    /// Returns the limits for streams with this many replicas, and their tier if the account has tiers.
    ///
    /// # Errors
    /// 10120 if it has tiers, but not this one.
    pub fn select(&self, replicas: i64) -> Result<(AccountLimits, Option<i64>), ApiError> {
        if self.tiers.is_empty() {
            return Ok((self.limits, None));
        }
        let tier = replicas.max(1);
        let limits = self.tiers.get(&format!("R{tier}")).ok_or_else(|| ErrorCode::NoLimits.error())?;
        Ok((*limits, Some(tier)))
    }
}

/// What streams count against the limits of their account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub streams: u64,
    /// Reserved bytes in memory.
    pub memory_bytes: u64,
    /// Reserved bytes in files.
    pub file_bytes: u64,
}

/// The streams that an account has, including those that are being created.
pub trait AccountStreams {
    /// Returns the configuration of a stream.
    fn find(&self, name: &str) -> Option<&StreamConfig>;

    /// Returns the totals of all streams but `name`: of those with `tier` replicas, or of all replicas of all streams.
    fn totals_beside(&self, name: &str, tier: Option<i64>) -> Totals;

    /// Whether a stream other than `name` stores one of these subjects.
    fn overlaps(&self, name: &str, subjects: &[String]) -> bool;

    /// Checks that the stream, if it exists, is not kept offline.
    ///
    /// # Errors
    /// 10194 with the reason.
    fn check_online(&self, name: &str) -> Result<(), ApiError>;

    /// Returns the bytes that a single server has not reserved yet. `None` in a cluster, where placement finds room.
    fn server_room(&self, storage: StorageType) -> Option<u64>;
}

/// The decision about a request to create a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "it is returned and taken apart at once")]
pub enum Admitted {
    /// The stream may be created with this completed configuration.
    New(StreamConfig),
    /// It exists with the same configuration.
    Exists,
}

/// Everything that a configuration is checked against.
#[derive(Clone, Copy)]
pub struct Admission<'a> {
    pub streams: &'a dyn AccountStreams,
    pub policy: &'a AccountPolicy,
    pub server: ServerLimits,
}

impl Admission<'_> {
    /// Decides about `STREAM.CREATE`; `name` is the one in the subject.
    pub fn create(&self, request: &StreamConfigRequest, name: &str) -> Result<Admitted, ApiError> {
        let config = check_stream_create_request(request, name)?;
        let is_single = self.is_single();
        if is_single {
            self.check_counts(&config)?;
        }
        let mut config = self.with_context(&config, request.pedantic, |context| check_stream(&config, context))?;
        if is_single && config.num_replicas > 1 {
            return Err(ErrorCode::StreamReplicasNotSupported.error());
        }
        self.streams.check_online(name)?;
        if let Some(existing) = self.streams.find(name) {
            copy_level(&mut config.metadata, &existing.metadata);
            keep_owner(&mut config.metadata, &existing.metadata);
            config.set_first_created(existing.first_created());
            return if config == *existing { Ok(Admitted::Exists) } else { Err(ErrorCode::StreamNameExist.error()) };
        }
        if !is_single {
            self.check_overlap(&config)?;
            self.check_counts(&config)?;
        }
        self.check_reservation(&config, 0)?;
        check_upstream_filters(&config)?;
        if config.first_seq > FIRST_SEQUENCE_MAX {
            let reason = format!("first sequence can not be above {FIRST_SEQUENCE_MAX}");
            return Err(ErrorCode::StreamInvalidConfig.because(reason));
        }
        if is_single {
            self.check_overlap(&config)?;
        }
        Ok(Admitted::New(config))
    }

    /// Decides about `STREAM.UPDATE`, and returns the completed configuration.
    ///
    /// The caller checks the stream's consumers against it, with [`jetstream_api::check_consumer_limits`].
    pub fn update(&self, request: &StreamConfigRequest, name: &str) -> Result<StreamConfig, ApiError> {
        let is_pedantic = request.pedantic;
        let mut config = self.with_context(&request.config, is_pedantic, |context| {
            check_stream_update_request(request, name, context)
        })?;
        self.streams.check_online(name)?;
        let old = self.streams.find(name).ok_or_else(|| ErrorCode::StreamNotFound.error())?;
        keep_owner(&mut config.metadata, &old.metadata);
        set_stream_level(&mut config);
        let mut config = self.with_context(&config, is_pedantic, |context| {
            check_stream_update(old, &config, self.is_single(), context)
        })?;
        config.set_first_created(old.first_created());
        self.check_reservation(&config, old.max_bytes)?;
        self.check_overlap(&config)?;
        if config.num_replicas != old.num_replicas && !self.policy.tiers.is_empty() {
            self.check_counts(&config)?;
        }
        Ok(config)
    }

    /// Decides about `STREAM.RESTORE`, and returns the completed configuration.
    pub fn restore(&self, config: &StreamConfig, name: &str) -> Result<StreamConfig, ApiError> {
        let mut config = config.clone();
        if config.name.is_empty() {
            name.clone_into(&mut config.name);
        }
        if config.name != name {
            return Err(ErrorCode::StreamMismatch.error());
        }
        if name.contains(['\\', '/']) {
            return Err(ErrorCode::StreamNameContainsPathSeparators.error());
        }
        let mut config = self.with_context(&config, false, |context| check_stream(&config, context))?;
        check_upstream_filters(&config)?;
        self.check_counts(&config)?;
        self.check_reservation(&config, 0)?;
        if self.streams.check_online(name).is_ok() && self.streams.find(name).is_some() {
            return Err(ErrorCode::StreamNameExistRestoreFailed.error());
        }
        // A single server checks the subjects when it has the whole backup. A cluster reserves them from now on.
        if !self.is_single() {
            self.streams.check_online(name)?;
            self.check_overlap(&config)?;
        }
        set_stream_level(&mut config);
        Ok(config)
    }

    /// Checks that no other stream stores a subject of `config`.
    ///
    /// # Errors
    /// 10065.
    pub fn check_overlap(&self, config: &StreamConfig) -> Result<(), ApiError> {
        let overlaps = self.streams.overlaps(&config.name, &config.subjects);
        if overlaps { Err(ErrorCode::StreamSubjectOverlap.error()) } else { Ok(()) }
    }

    /// Checks that the account may have another stream, whatever its size.
    ///
    /// # Errors
    /// 10120 without a tier, 10027 for too many streams, 10026 if it allows more consumers than the account.
    pub fn check_counts(&self, config: &StreamConfig) -> Result<(), ApiError> {
        let (limits, tier) = self.policy.select(config.num_replicas)?;
        let max = limits.max_streams;
        if max > 0 && self.streams.totals_beside(&config.name, tier).streams >= max.unsigned_abs() {
            return Err(ErrorCode::MaximumStreamsLimit.error());
        }
        check_consumers_max(config, &limits)
    }

    /// Checks that `max_bytes` can be reserved for a stream that has reserved `held_bytes` so far.
    ///
    /// # Errors
    /// 10120 and 10026 as above; 10028 or 10047 if the account or a single server lacks the bytes.
    pub fn check_reservation(&self, config: &StreamConfig, held_bytes: i64) -> Result<(), ApiError> {
        let (limits, tier) = self.policy.select(config.num_replicas)?;
        check_consumers_max(config, &limits)?;
        let others = self.streams.totals_beside(&config.name, tier);
        let (max, reserved, code) = match config.storage {
            StorageType::Memory => (limits.max_memory, others.memory_bytes, ErrorCode::MemoryResourcesExceeded),
            StorageType::File => (limits.max_storage, others.file_bytes, ErrorCode::StorageResourcesExceeded),
        };
        // A new stream without a limit needs at least one byte.
        let wanted = config.bytes_max().unwrap_or(u64::from(held_bytes == 0));
        let copies = if tier.is_some() { 1 } else { config.num_replicas.max(1).unsigned_abs() };
        let is_over = u64::try_from(max).is_ok_and(|max| reserved.saturating_add(wanted.saturating_mul(copies)) > max);
        let more = wanted.saturating_sub(held_bytes.max(0).unsigned_abs());
        if is_over || self.streams.server_room(config.storage).is_some_and(|room| more > room) {
            return Err(code.error());
        }
        Ok(())
    }

    fn is_single(&self) -> bool {
        self.streams.server_room(StorageType::File).is_some()
    }

    fn with_context<T>(
        &self,
        config: &StreamConfig,
        is_pedantic: bool,
        check: impl FnOnce(StreamContext<'_>) -> T,
    ) -> T {
        // A missing tier is reported by the checks of the limits.
        let account = self.policy.select(config.num_replicas).map_or(AccountLimits::UNLIMITED, |(limits, _)| limits);
        check(StreamContext { server: self.server, account, find: &|name| self.streams.find(name), is_pedantic })
    }
}

fn check_consumers_max(config: &StreamConfig, limits: &AccountLimits) -> Result<(), ApiError> {
    let is_over = limits.max_consumers > 0 && config.max_consumers > limits.max_consumers;
    if is_over { Err(ErrorCode::MaximumConsumersLimit.error()) } else { Ok(()) }
}
