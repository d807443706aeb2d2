//! The value of a setting that a file omits: in a new asset, and after `--exact`.
//!
//! `export-config --brief` omits settings by the same functions, so that applying its file changes nothing.

use cmd_base::error::CommandError;
use jetstream_api::switches::{OrderBy, Switches};
use jetstream_api::{
    AccountInfo, AccountLimits, AckPolicy, ApiError, ConsumerConfig, ConsumerContext, DeliverPolicy, RetentionPolicy,
    ServerLimits, StreamConfig, StreamContext, check_consumer, check_stream,
};
use serde::Serialize;
use serde_json::{Map, Value};

pub(super) fn new_stream() -> StreamConfig {
    StreamConfig {
        num_replicas: 1,
        max_consumers: -1,
        max_msgs: -1,
        max_bytes: -1,
        max_msgs_per_subject: -1,
        max_msg_size: -1,
        allow_direct: true,
        ..StreamConfig::default()
    }
}

pub(super) fn new_consumer() -> ConsumerConfig {
    ConsumerConfig { ack_policy: AckPolicy::Explicit, ..ConsumerConfig::default() }
}

/// Returns the configuration of a `new` stream, with those settings of the `old` one that `--exact` keeps.
///
/// `named` are the settings of the file.
pub(super) fn reset_stream(old: &StreamConfig, new: StreamConfig, named: &Map<String, Value>) -> StreamConfig {
    // Sealing overrides several settings, after which servers reject some updates of the others.
    if old.sealed {
        return old.clone();
    }
    let mut config = StreamConfig {
        // Operators decide these, and a reset would drop replicas or move the stream.
        num_replicas: old.num_replicas,
        placement: old.placement.clone(),
        // It matters only at the creation.
        first_seq: old.first_seq,
        // Servers do not undo these, see `check_stream_update`.
        storage: old.storage,
        persist_mode: old.persist_mode,
        deny_delete: old.deny_delete,
        deny_purge: old.deny_purge,
        allow_msg_ttl: old.allow_msg_ttl,
        allow_msg_counter: old.allow_msg_counter,
        allow_msg_schedules: old.allow_msg_schedules,
        ..new
    };
    if old.retention == RetentionPolicy::WorkQueue {
        config.retention = old.retention;
    }
    // A kept setting also keeps those that it dictates.
    if old.deny_purge {
        config.allow_rollup_hdrs = old.allow_rollup_hdrs;
    }
    if old.allow_msg_counter || old.allow_msg_schedules {
        config.discard = old.discard;
    }
    // A stream cannot become a mirror again. So only a file that gives it another input ends the mirror.
    if old.mirror.is_some() && ["mirror", "subjects", "sources"].iter().all(|name| !named.contains_key(*name)) {
        config.mirror.clone_from(&old.mirror);
        config.subjects.clear();
    }
    config
}

/// As [`reset_stream`].
pub(super) fn reset_consumer(old: &ConsumerConfig) -> ConsumerConfig {
    let mut config = ConsumerConfig {
        name: old.name.clone(),
        // Operators decide these.
        num_replicas: old.num_replicas,
        pause_until: old.pause_until,
        // Servers do not undo these, see `check_consumer_update`.
        deliver_policy: old.deliver_policy,
        opt_start_seq: old.opt_start_seq,
        opt_start_time: old.opt_start_time,
        ack_policy: old.ack_policy,
        replay_policy: old.replay_policy,
        deliver_subject: old.deliver_subject.clone(),
        idle_heartbeat: old.idle_heartbeat,
        flow_control: old.flow_control,
        max_waiting: old.max_waiting,
        mem_storage: old.mem_storage,
        direct: old.direct,
        sourcing: old.sourcing,
        ..new_consumer()
    };
    // The first cannot change its filters, and the second needs one.
    let is_ordered_by_tokens = matches!(Switches::of(old).unwrap_or_default().order_by, Some(OrderBy::Tokens(_)));
    if is_ordered_by_tokens || old.deliver_policy == DeliverPolicy::LastPerSubject {
        config.filter_subject.clone_from(&old.filter_subject);
        config.filter_subjects.clone_from(&old.filter_subjects);
    }
    config
}

/// Checks a configuration by itself, and completes it as servers do.
pub(super) fn checked_stream(config: &StreamConfig) -> Result<StreamConfig, ApiError> {
    checked_stream_under(config, ServerLimits::default())
}

fn checked_stream_under(config: &StreamConfig, server: ServerLimits) -> Result<StreamConfig, ApiError> {
    let context = StreamContext { server, account: AccountLimits::UNLIMITED, find: &|_| None, is_pedantic: false };
    check_stream(config, context)
}

/// Only nats-rs reports these to an account.
fn server_limits(account: &AccountInfo) -> ServerLimits {
    account.nats_rs.as_ref().map(|own| own.limits.into()).unwrap_or_default()
}

/// A configuration as servers store it, so that a setting in another spelling, such as a limit of 0 for none, is no difference.
/// What is not valid stays as it is.
pub(super) fn completed_stream(config: &StreamConfig, account: &AccountInfo) -> StreamConfig {
    // An asset can be older than a limit that it exceeds.
    let checked = checked_stream_under(config, server_limits(account)).or_else(|_| checked_stream(config));
    checked.unwrap_or_else(|_| config.clone())
}

/// What decides the defaults of a consumer, besides its own settings.
#[derive(Clone, Copy)]
pub(super) struct ConsumerDefaults<'a> {
    pub(super) stream: &'a StreamConfig,
    pub(super) account: &'a AccountInfo,
}

impl ConsumerDefaults<'_> {
    /// As [`checked_stream`].
    pub(super) fn checked(self, config: &ConsumerConfig) -> Result<ConsumerConfig, ApiError> {
        self.checked_under(config, ServerLimits::default())
    }

    fn checked_under(self, config: &ConsumerConfig, server: ServerLimits) -> Result<ConsumerConfig, ApiError> {
        let tier = self.account.tiers.get(&format!("R{}", self.stream.num_replicas.max(1)));
        let account = tier.map_or(self.account.limits, |tier| tier.limits);
        let context = ConsumerContext { server, account, stream: self.stream, is_pedantic: false };
        check_consumer(config, context)
    }

    /// As [`completed_stream`].
    pub(super) fn completed(self, config: &ConsumerConfig) -> ConsumerConfig {
        let checked = self.checked_under(config, server_limits(self.account)).or_else(|_| self.checked(config));
        let mut config = checked.unwrap_or_else(|_| config.clone());
        // Servers keep the spelling of these: with or without `%`, and a pause until the year 1 for none.
        config.sample_freq = match config.sample_percent() {
            0 => String::new(),
            percent => format!("{percent}%"),
        };
        if config.paused_until().is_none() {
            config.pause_until = None;
        }
        config
    }
}

/// A configuration with the named settings over it.
pub(super) fn over<T: Serialize + serde::de::DeserializeOwned + Default>(
    base: &T,
    settings: &Map<String, Value>,
    kind: &'static str,
) -> Result<T, CommandError> {
    let mut value = serde_json::to_value(base).map_err(std::io::Error::other)?;
    if let Some(fields) = value.as_object_mut() {
        fields.extend(settings.iter().map(|(name, value)| (name.clone(), value.clone())));
    }
    cmd_base::settings::decode_api_form(&value, kind).map_err(CommandError::usage)
}
