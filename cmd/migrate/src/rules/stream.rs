//! The configurations that a stream has during a migration.
//!
//! A copy differs from its original in these ways:
//!
//! - It has only the IDs of the messages that were copied. A cluster of nats-servers, and a single one before 2.14, reads them
//!   only at its next start.
//! - If messages were removed from a stream with sources, each source gets an `opt_start_seq`. It may still fetch some of the
//!   removed messages again.
//! - A work queue keeps the jobs that a mirror or source had copied, but not acknowledged, at the cutover.

use jetstream_api::{
    DiscardPolicy, ExternalStream, Nanos, RetentionPolicy, StreamConfig, StreamInfo, StreamSource, fit_mqtt_stream,
    short_hash,
};
use serde::{Deserialize, Serialize};
use subject::overlap::filters_overlap;

use super::Facts;
use super::consumer::READER_PREFIX;

/// All subjects of a migration.
pub(crate) const OWN_SUBJECTS: &str = "$MIGRATE.>";
/// The subject of a message that only moves a mirror's last sequence, and is then deleted.
pub(crate) const PLACEHOLDER_SUBJECT: &str = "$MIGRATE.placeholder";
/// The key in the metadata of a stream that a migration has created and not activated yet. No other stream is ever deleted
/// from a target.
const MARK_KEY: &str = jetstream_api::switches::MIGRATION_KEY;
/// What follows the ID in the mark of a restored backup.
pub(crate) const COPY_MARK: &str = "copy";
/// Larger mirrors are copied after the pause.
const PAUSE_COPY_BYTES_MAX: u64 = 8 << 20;

/// How a stream gets to the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Method {
    /// As a mirror that this program feeds, and promotes at the cutover.
    Follow,
    /// As a backup that is written and restored during the pause.
    Copy,
    /// As a backup after the pause: a mirror, which no publisher waits for.
    CopyLater,
}

impl Method {
    /// Chooses the method for one of `all` streams.
    pub(crate) fn of(stream: &StreamInfo, all: &[StreamInfo], target: &Facts) -> Self {
        let config = &stream.config;
        if config.mirror.is_some() {
            // The consumers of a work queue would remove messages before a late mirror has them.
            let takes_jobs =
                origins(config).any(|origin| retention_of(origin, all) == Some(RetentionPolicy::WorkQueue));
            let is_small = stream.state.bytes <= PAUSE_COPY_BYTES_MAX;
            return if is_small || takes_jobs { Self::Copy } else { Self::CopyLater };
        }
        // A mirror cannot hold counters. MQTT's consumers must keep their deliver policy, which only a backup allows.
        let needs_backup = config.allow_msg_counter || is_mqtt(config);
        // When nats-server promotes a mirror, it finds schedules only in the blocks that it has read from disk since their last
        // write. The others never run, also not after a restart.
        let loses_schedules = config.allow_msg_schedules && !target.is_nats_rs;
        if needs_backup || loses_schedules || !target.promotes() { Self::Copy } else { Self::Follow }
    }

    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Follow => "follow",
            Self::Copy => "copy in the pause",
            Self::CopyLater => "copy after the pause",
        }
    }
}

/// Returns the identity by which sources know a stream. A copy that nats-rs makes remembers it, so that they continue there.
pub(crate) fn identity(info: &StreamInfo) -> String {
    info.created.map(|created| short_hash(&created.to_string())).unwrap_or_default()
}

pub(crate) fn is_mqtt(config: &StreamConfig) -> bool {
    config.name.starts_with("$MQTT_")
}

pub(crate) fn retention_of(name: &str, all: &[StreamInfo]) -> Option<RetentionPolicy> {
    all.iter().find(|other| other.config.name == name).map(|other| other.config.retention)
}

/// The streams of the same account that a stream mirrors or sources from.
pub(crate) fn origins(config: &StreamConfig) -> impl Iterator<Item = &str> {
    upstreams(config).filter(|upstream| upstream.external.is_none()).map(|upstream| upstream.name.as_str())
}

pub(crate) fn upstreams(config: &StreamConfig) -> impl Iterator<Item = &StreamSource> {
    config.sources.iter().chain(config.mirror.as_deref())
}

/// A configuration without what a server notes about itself.
pub(crate) fn portable(config: &StreamConfig) -> StreamConfig {
    let mut config = config.clone();
    config.metadata.retain(|key, _| !key.starts_with("_nats."));
    config
}

/// The configuration that a stream has on the target in the end. `earlier` is what it had there before a migration that is now
/// rolled back.
pub(crate) fn wanted(
    config: &StreamConfig,
    earlier: Option<&StreamConfig>,
    source: &Facts,
    target: &Facts,
) -> StreamConfig {
    let mut config = portable(config);
    fit_mqtt_stream(&mut config, target.account.api.level);
    if let Some(earlier) = earlier {
        config.placement = config.placement.or_else(|| earlier.placement.clone());
        if source.cluster.is_none() {
            config.num_replicas = earlier.num_replicas;
        }
    }
    match (&target.cluster, &mut config.placement) {
        (None, _) => {
            config.num_replicas = 1;
            config.placement = None;
        }
        (Some(cluster), Some(placement)) if source.cluster.as_ref() == Some(&placement.cluster) => {
            placement.cluster.clone_from(cluster);
        }
        (Some(_), _) => {}
    }
    config
}

/// Lets the sources of a stream continue where they are in `info`, if its messages may not show that.
///
/// A server finds the position of a source in the newest message from it. Without one, it would take every message again.
pub(crate) fn pin_sources(wanted: &mut StreamConfig, info: &StreamInfo) {
    if info.state.messages == info.state.last_seq {
        return;
    }
    for source in wanted.sources.iter_mut().filter(|source| source.consumer.is_none()) {
        let found = info.sources.iter().find(|it| {
            (&it.name, &it.external, &it.filter_subject, &it.subject_transforms)
                == (&source.name, &source.external, &source.filter_subject, &source.subject_transforms)
        });
        if let Some(found) = found.filter(|found| found.seq > 0) {
            source.opt_start_seq = found.seq.saturating_add(1);
            source.opt_start_time = None;
        }
    }
}

/// The prefix under which the mirrors of a migration request their consumers.
pub(crate) fn api_prefix(id: &str) -> String {
    format!("$MIGRATE.API.{id}")
}

/// The prefix of the subjects on which they receive messages.
pub(crate) fn deliver_prefix(id: &str) -> String {
    format!("$MIGRATE.D.{id}")
}

/// The mirror that follows a stream.
///
/// It must never drop a message that the source still has. So it has no limits, and no interest retention; this program deletes
/// what the source has deleted.
pub(crate) fn mirror(wanted: &StreamConfig, created_ns: i64, id: &str, target: &Facts) -> StreamConfig {
    let external = Some(ExternalStream { api: api_prefix(id), deliver: deliver_prefix(id) });
    let is_work_queue = wanted.retention == RetentionPolicy::WorkQueue;
    let mut config = StreamConfig {
        name: wanted.name.clone(),
        mirror: Some(Box::new(StreamSource { name: wanted.name.clone(), external, ..StreamSource::default() })),
        retention: if is_work_queue { RetentionPolicy::WorkQueue } else { RetentionPolicy::Limits },
        max_msgs_per_subject: if drops_oldest_first(wanted) { wanted.max_msgs_per_subject } else { -1 },
        duplicate_window: if target.mirrors_keep_ids() { wanted.duplicate_window } else { Nanos::ZERO },
        max_consumers: wanted.max_consumers,
        storage: wanted.storage,
        num_replicas: wanted.num_replicas,
        placement: wanted.placement.clone(),
        compression: wanted.compression,
        persist_mode: wanted.persist_mode,
        allow_msg_ttl: wanted.allow_msg_ttl,
        allow_rollup_hdrs: wanted.allow_rollup_hdrs,
        ..StreamConfig::default()
    };
    let account = &target.account;
    if account.limits.max_bytes_required || account.tiers.values().any(|tier| tier.limits.max_bytes_required) {
        // A stream that discards old messages is usually full, and a mirror that rejected new ones would never be current. If
        // it drops a message that the source has kept, the comparison finds that.
        let discard = if wanted.retention == RetentionPolicy::Limits { wanted.discard } else { DiscardPolicy::New };
        config.max_bytes = wanted.max_bytes;
        config.discard = discard;
    }
    // With another value of any of these, the mirror holds the wrong messages and starts over.
    let StreamConfig { max_msgs_per_subject, allow_msg_ttl, max_bytes, .. } = config;
    // It also starts over for these. The consumers need them before the commit, and the target could refuse them after it.
    let layout = serde_json::json!([config.num_replicas, config.placement, config.max_consumers]);
    let origin = short_hash(&format!("{created_ns} {max_msgs_per_subject} {allow_msg_ttl} {max_bytes} {layout}"));
    config.metadata.insert(MARK_KEY.to_owned(), format!("{id} {origin}"));
    config
}

/// Whether each subject of a stream can only lose its oldest messages. A mirror with the same limit for subjects then drops
/// nothing that the stream keeps, and replaced revisions of a bucket need no request each.
fn drops_oldest_first(config: &StreamConfig) -> bool {
    config.max_msgs_per_subject == 1
        || (config.retention == RetentionPolicy::Limits && config.deny_delete && !config.allow_msg_ttl)
}

/// The configuration with which a backup is restored: it accepts no messages from publishers or sources.
pub(crate) fn staged(wanted: &StreamConfig, id: &str) -> StreamConfig {
    let mut config = StreamConfig { sealed: false, sources: Vec::new(), ..wanted.clone() };
    config = fenced(&config).unwrap_or(config);
    config.metadata.insert(MARK_KEY.to_owned(), format!("{id} {COPY_MARK}"));
    config
}

/// An empty stream that needs the same servers and room as a mirror that is copied after the commit.
pub(crate) fn stand_in(wanted: &StreamConfig, id: &str) -> StreamConfig {
    let name = format!("{READER_PREFIX}{}", short_hash(&wanted.name));
    staged(&StreamConfig { name, mirror: None, republish: None, sealed: false, ..wanted.clone() }, id)
}

/// Whether a server would refuse two streams side by side for their subjects.
pub(crate) fn overlap(one: &StreamConfig, other: &StreamConfig) -> bool {
    one.subjects.iter().any(|subject| other.subjects.iter().any(|it| filters_overlap(subject, it)))
}

/// The mark of a stream that the migration `id` has created and not activated.
pub(crate) fn mark<'a>(config: &'a StreamConfig, id: &str) -> Option<&'a str> {
    config.metadata.get(MARK_KEY)?.strip_prefix(id)?.strip_prefix(' ')
}

/// Whether any migration has created a stream and not activated it.
pub(crate) fn is_marked(config: &StreamConfig) -> bool {
    config.metadata.contains_key(MARK_KEY)
}

/// The only subject of a fenced stream.
pub(crate) fn parked_subject(stream: &str) -> String {
    format!("$MIGRATE.parked.{stream}")
}

/// The configuration with which a stream stores no publishes and serves no direct gets; `None` if it needs no change.
///
/// Sources in the same account stay: their origins are fenced too, and removing them could lose their positions.
pub(crate) fn fenced(config: &StreamConfig) -> Option<StreamConfig> {
    let mut fenced = StreamConfig { allow_direct: false, mirror_direct: false, ..config.clone() };
    if config.mirror.is_none() {
        fenced.subjects = vec![parked_subject(&config.name)];
        fenced.sources.retain(|source| source.external.is_none());
        // The barrier must reach the check of its header, and needs a response.
        fenced.no_ack = false;
        fenced.max_msg_size = -1;
    }
    (!config.sealed && fenced != *config).then_some(fenced)
}

pub(crate) fn is_parked(config: &StreamConfig) -> bool {
    config.subjects == [parked_subject(&config.name)]
}

/// Whether a publisher can add a message to a stream.
pub(crate) fn is_writable(config: &StreamConfig) -> bool {
    config.mirror.is_none() && !config.sealed && !is_parked(config)
}

/// The subjects on which clients of a fenced stream are served by the other side. Servers publish on their own subjects
/// themselves, on both sides.
pub(crate) fn forwarded_subjects(config: &StreamConfig) -> Vec<String> {
    if config.sealed {
        return Vec::new();
    }
    let is_of_server = |subject: &&String| ["$JS.", "$SYS.", "$MQTT."].iter().any(|it| subject.starts_with(it));
    let mut subjects: Vec<String> = config.subjects.iter().filter(|it| !is_of_server(it)).cloned().collect();
    if config.allow_direct {
        subjects.extend(["", ".>"].map(|rest| format!("$JS.API.DIRECT.GET.{}{rest}", config.name)));
    }
    subjects
}
