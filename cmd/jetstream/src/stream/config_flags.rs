//! The settings of a stream as flags, under the names of the official tool.

use std::path::PathBuf;
use std::time::Duration;

use cmd_base::argument::{self, WordList, all_words, storage};
use cmd_base::error::CommandError;
use cmd_base::words::one_of;
use cmd_base::{document, settings};
use jetstream_api::{
    DiscardPolicy, Nanos, PersistMode, Placement, Republish, RetentionPolicy, StorageType, StoreCompression,
    StreamConfig, StreamSource, SubjectTransformConfig,
};

/// All settings of a stream.
#[derive(Debug, clap::Args)]
pub struct ConfigFlags {
    #[command(flatten)]
    storage: StorageFlags,
    #[command(flatten)]
    limits: LimitFlags,
    #[command(flatten)]
    rules: RuleFlags,
    #[command(flatten)]
    features: FeatureFlags,
    #[command(flatten)]
    negated: NegatedFlags,
    #[command(flatten)]
    routes: RouteFlags,
    #[command(flatten)]
    removed: RemovedFlags,
}

/// What is stored, where and how.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Storage")]
struct StorageFlags {
    /// Subjects to store, separated by commas; can be repeated
    #[arg(long, value_name = "SUBJECTS", value_parser = argument::words)]
    subjects: Vec<WordList>,
    /// Description
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Storage: file or memory
    #[arg(long, value_name = "WHERE", value_parser = one_of(&["file", "memory"], storage))]
    storage: Option<StorageType>,
    /// Compression: none or s2
    #[arg(long, value_name = "KIND", value_parser = one_of(&["none", "s2"], compression))]
    compression: Option<StoreCompression>,
    /// Number of replicas
    #[arg(long, value_name = "COUNT")]
    replicas: Option<i64>,
    /// Required server tag; can be repeated, and '' removes all
    #[arg(long, visible_alias = "tags", value_name = "TAG", value_parser = argument::words_or_none)]
    tag: Vec<WordList>,
    /// Cluster to place the stream in
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Sequence of the first message
    #[arg(long, value_name = "SEQUENCE")]
    first_sequence: Option<u64>,
    /// Persist mode: default acknowledges synced messages, async acknowledges earlier
    #[arg(long, value_name = "MODE", value_parser = one_of(&["default", "async"], persist_mode))]
    persist_mode: Option<PersistMode>,
    /// Metadata as KEY=VALUE; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    metadata: Vec<(String, String)>,
}

/// How much is kept.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Limits; -1: unlimited")]
struct LimitFlags {
    /// Maximum message age
    #[arg(long, value_name = "DURATION", value_parser = span, allow_hyphen_values = true)]
    max_age: Option<Nanos>,
    /// Maximum size in bytes
    #[arg(long, value_name = "SIZE", value_parser = size, allow_hyphen_values = true)]
    max_bytes: Option<i64>,
    /// Maximum number of consumers
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    max_consumers: Option<i64>,
    /// Maximum message size
    #[arg(long, value_name = "SIZE", value_parser = size, allow_hyphen_values = true)]
    max_msg_size: Option<i64>,
    /// Maximum number of messages
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    max_msgs: Option<i64>,
    /// Maximum number of messages per subject
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    max_msgs_per_subject: Option<i64>,
    /// Duplicate window: how long message IDs are remembered
    #[arg(long, value_name = "DURATION", value_parser = span)]
    dupe_window: Option<Nanos>,
    /// Maximum inactive threshold of consumers
    #[arg(long, value_name = "DURATION", value_parser = span)]
    limit_consumer_inactive: Option<Nanos>,
    /// Maximum number of messages awaiting acknowledgement per consumer
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    limit_consumer_max_pending: Option<i64>,
    /// TTL of subject delete markers
    #[arg(long, value_name = "DURATION", value_parser = span)]
    subject_del_markers_ttl: Option<Nanos>,
}

/// What may be done with messages.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Rules")]
struct RuleFlags {
    /// Acknowledge published messages
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    ack: Option<bool>,
    /// Retention: limits, interest or work
    #[arg(long, value_name = "POLICY", value_parser = one_of(&["limits", "interest", "work"], retention))]
    retention: Option<RetentionPolicy>,
    /// Which messages to discard when a limit is reached: old or new
    #[arg(long, value_name = "POLICY", value_parser = one_of(&["old", "new"], discard))]
    discard: Option<DiscardPolicy>,
    /// With --discard new: also reject messages for subjects at their limit
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    discard_per_subject: Option<bool>,
    /// Allow rollup headers, which replace earlier messages
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_rollup: Option<bool>,
    /// Deny deleting single messages
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    deny_delete: Option<bool>,
    /// Deny purging
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    deny_purge: Option<bool>,
    /// Allow direct gets from every replica
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_direct: Option<bool>,
    /// Allow direct gets from mirrors
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_mirror_direct: Option<bool>,
}

/// What publishers may use.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Publishing")]
struct FeatureFlags {
    /// Allow a TTL per message
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_msg_ttl: Option<bool>,
    /// Store counters: messages are increments
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_counter: Option<bool>,
    /// Allow atomic batches
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_batch: Option<bool>,
    /// Allow fast batches
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_fast: Option<bool>,
    /// Allow scheduled messages
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    allow_schedules: Option<bool>,
}

/// The negated forms, which the official tool has for every switch.
#[derive(Debug, clap::Args)]
struct NegatedFlags {
    #[arg(long, hide = true)]
    no_ack: bool,
    #[arg(long, hide = true)]
    no_discard_per_subject: bool,
    #[arg(long, hide = true)]
    no_allow_rollup: bool,
    #[arg(long, hide = true)]
    no_deny_delete: bool,
    #[arg(long, hide = true)]
    no_deny_purge: bool,
    #[arg(long, hide = true)]
    no_allow_direct: bool,
    #[arg(long, hide = true)]
    no_allow_mirror_direct: bool,
    #[arg(long, hide = true)]
    no_allow_msg_ttl: bool,
    #[arg(long, hide = true)]
    no_allow_counter: bool,
    #[arg(long, hide = true)]
    no_allow_batch: bool,
    #[arg(long, hide = true)]
    no_allow_fast: bool,
    #[arg(long, hide = true)]
    no_allow_schedules: bool,
}

/// Where messages come from and go to.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Sources and destinations")]
struct RouteFlags {
    /// Stream to mirror, as a name or JSON
    #[arg(long, value_name = "STREAM", value_parser = source)]
    mirror: Option<StreamSource>,
    /// Source stream, as a name or JSON; can be repeated
    #[arg(long, value_name = "STREAM", value_parser = source)]
    source: Vec<StreamSource>,
    /// Subjects to transform
    #[arg(long, value_name = "SUBJECT", requires = "transform_destination")]
    transform_source: Option<String>,
    /// Destination of the subject transform
    #[arg(long, value_name = "SUBJECT")]
    transform_destination: Option<String>,
    /// Subjects to republish
    #[arg(long, value_name = "SUBJECT", requires = "republish_destination")]
    republish_source: Option<String>,
    /// Destination subject of republished values
    #[arg(long, value_name = "SUBJECT")]
    republish_destination: Option<String>,
    /// Republish only headers
    #[arg(long, requires = "republish_destination")]
    republish_headers: bool,
}

/// What is taken away.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Sources and destinations")]
struct RemovedFlags {
    /// Remove the mirror
    #[arg(long)]
    no_mirror: bool,
    /// Remove the subject transform
    #[arg(long)]
    no_transform: bool,
    /// Remove republishing
    #[arg(long)]
    no_republish: bool,
}

impl ConfigFlags {
    /// Puts what the flags say over a configuration; what they do not say stays.
    pub fn apply(&self, config: &mut StreamConfig) -> Result<(), CommandError> {
        self.storage.apply(config);
        self.limits.apply(config)?;
        self.apply_switches(config);
        self.routes.apply(config);
        if self.removed.no_mirror {
            config.mirror = None;
            // No stream can be made with this that is no mirror.
            config.mirror_direct = false;
        }
        if self.removed.no_transform {
            config.subject_transform = None;
        }
        if self.removed.no_republish {
            config.republish = None;
        }
        Ok(())
    }

    fn apply_switches(&self, config: &mut StreamConfig) {
        let (rules, features, no) = (&self.rules, &self.features, &self.negated);
        set(&mut config.retention, rules.retention);
        set(&mut config.discard, rules.discard);
        set(&mut config.no_ack, if no.no_ack { Some(true) } else { rules.ack.map(|ack| !ack) });
        let switch = |field: &mut bool, is_on: Option<bool>, is_off: bool| {
            set(field, if is_off { Some(false) } else { is_on });
        };
        switch(&mut config.discard_new_per_subject, rules.discard_per_subject, no.no_discard_per_subject);
        switch(&mut config.allow_rollup_hdrs, rules.allow_rollup, no.no_allow_rollup);
        switch(&mut config.deny_delete, rules.deny_delete, no.no_deny_delete);
        switch(&mut config.deny_purge, rules.deny_purge, no.no_deny_purge);
        switch(&mut config.allow_direct, rules.allow_direct, no.no_allow_direct);
        switch(&mut config.mirror_direct, rules.allow_mirror_direct, no.no_allow_mirror_direct);
        switch(&mut config.allow_msg_ttl, features.allow_msg_ttl, no.no_allow_msg_ttl);
        switch(&mut config.allow_msg_counter, features.allow_counter, no.no_allow_counter);
        switch(&mut config.allow_atomic, features.allow_batch, no.no_allow_batch);
        switch(&mut config.allow_batched, features.allow_fast, no.no_allow_fast);
        switch(&mut config.allow_msg_schedules, features.allow_schedules, no.no_allow_schedules);
    }
}

impl StorageFlags {
    fn apply(&self, config: &mut StreamConfig) {
        if !self.subjects.is_empty() {
            config.subjects = all_words(&self.subjects);
        }
        set(&mut config.description, self.description.clone());
        set(&mut config.storage, self.storage);
        set(&mut config.compression, self.compression);
        set(&mut config.num_replicas, self.replicas);
        set(&mut config.first_seq, self.first_sequence);
        set(&mut config.persist_mode, self.persist_mode);
        config.metadata.extend(self.metadata.iter().cloned());
        if self.cluster.is_some() || !self.tag.is_empty() {
            let placement = config.placement.get_or_insert_with(Placement::default);
            set(&mut placement.cluster, self.cluster.clone());
            if !self.tag.is_empty() {
                placement.tags = all_words(&self.tag);
            }
            config.placement.take_if(|placement| *placement == Placement::default());
        }
    }
}

impl LimitFlags {
    fn apply(&self, config: &mut StreamConfig) -> Result<(), CommandError> {
        set(&mut config.max_age, self.max_age);
        set(&mut config.max_bytes, self.max_bytes);
        set(&mut config.max_consumers, self.max_consumers);
        set(&mut config.max_msgs, self.max_msgs);
        set(&mut config.max_msgs_per_subject, self.max_msgs_per_subject);
        set(&mut config.duplicate_window, self.dupe_window);
        set(&mut config.consumer_limits.inactive_threshold, self.limit_consumer_inactive);
        set(&mut config.consumer_limits.max_ack_pending, self.limit_consumer_max_pending);
        set(&mut config.subject_delete_marker_ttl, self.subject_del_markers_ttl);
        if let Some(len) = self.max_msg_size {
            config.max_msg_size =
                i32::try_from(len).map_err(|_| CommandError::usage("--max-msg-size can be at most 2 GiB"))?;
        }
        Ok(())
    }
}

impl RouteFlags {
    fn apply(&self, config: &mut StreamConfig) {
        if self.mirror.is_some() {
            config.mirror = self.mirror.clone().map(Box::new);
        }
        if !self.source.is_empty() {
            config.sources.clone_from(&self.source);
        }
        if let Some(dest) = self.transform_destination.clone() {
            let src = self.transform_source.clone().unwrap_or_default();
            config.subject_transform = Some(SubjectTransformConfig { src, dest });
        }
        if let Some(dest) = self.republish_destination.clone() {
            let src = self.republish_source.clone().unwrap_or_default();
            config.republish = Some(Republish { src, dest, headers_only: self.republish_headers });
        }
    }
}

/// Overwrites a field if a value is given.
pub fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// The settings beside the flags: a file to start from.
#[derive(Debug, clap::Args)]
pub struct FileFlag {
    /// JSON or YAML file with a configuration; flags override it
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
}

fn compression(text: &str) -> Result<StoreCompression, String> {
    argument::word(StoreCompression::ALL, StoreCompression::as_str, text)
}

fn persist_mode(text: &str) -> Result<PersistMode, String> {
    argument::word(PersistMode::ALL, PersistMode::as_str, text)
}

fn retention(text: &str) -> Result<RetentionPolicy, String> {
    match text {
        "work" | "workq" => Ok(RetentionPolicy::WorkQueue),
        text => argument::word(RetentionPolicy::ALL, RetentionPolicy::as_str, text),
    }
}

fn discard(text: &str) -> Result<DiscardPolicy, String> {
    argument::word(DiscardPolicy::ALL, DiscardPolicy::as_str, text)
}

/// Reads `KEY=VALUE`; a colon serves too.
pub fn pair(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once(['=', ':']).ok_or_else(|| format!("{text:?} is not KEY=VALUE"))?;
    Ok((key.trim().to_owned(), value.trim().to_owned()))
}

/// Reads a duration; -1 is none.
pub fn span(text: &str) -> Result<Nanos, String> {
    if text == "-1" || text == "unlimited" {
        Ok(Nanos::ZERO)
    } else {
        argument::duration(text).map(|span: Duration| Nanos::from(span))
    }
}

/// Reads a size; -1 is unlimited.
pub fn size(text: &str) -> Result<i64, String> {
    if text == "-1" || text == "unlimited" {
        return Ok(-1);
    }
    i64::try_from(argument::size(text)?).map_err(|_| "too large".to_owned())
}

/// Reads a stream to take messages from: its name, or JSON with more.
fn source(text: &str) -> Result<StreamSource, String> {
    if !text.trim_start().starts_with('{') {
        return Ok(StreamSource { name: text.to_owned(), ..StreamSource::default() });
    }
    document::parse(text).and_then(|source| settings::decode(source, "StreamSource"))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        flags: ConfigFlags,
    }

    #[test]
    fn empty_values_remove_a_placement() {
        let mut config = StreamConfig::default();
        let mut edit = |words: &[&str]| {
            Line::try_parse_from(words).expect("valid").flags.apply(&mut config).expect("valid");
            config.placement.clone().map(|placement| (placement.cluster, placement.tags.len()))
        };
        assert_eq!(edit(&["x", "--cluster", "east", "--tag", "ssd,eu"]), Some(("east".to_owned(), 2)));
        assert_eq!(edit(&["x", "--tag", ""]), Some(("east".to_owned(), 0)));
        assert_eq!(edit(&["x", "--cluster", ""]), None);
    }

    #[test]
    fn flags_change_only_what_they_name() {
        let words =
            ["x", "--subjects", "a, b,", "--retention", "work", "--no-ack", "--max-bytes", "1KiB", "--deny-purge"];
        let line = Line::try_parse_from(words).expect("valid");
        let mut config = StreamConfig { max_msgs: 7, deny_delete: true, ..StreamConfig::default() };
        line.flags.apply(&mut config).expect("valid");
        assert_eq!(config.subjects, ["a", "b"]);
        assert_eq!((config.retention, config.no_ack, config.max_bytes), (RetentionPolicy::WorkQueue, true, 1024));
        assert_eq!((config.max_msgs, config.deny_delete, config.deny_purge), (7, true, true));
        let off = Line::try_parse_from(["x", "--no-deny-delete", "--deny-purge=false"]).expect("valid");
        off.flags.apply(&mut config).expect("valid");
        assert!(!config.deny_delete && !config.deny_purge);
    }

    #[test]
    fn sources_are_names_or_json() {
        assert_eq!(source("A").map(|source| source.name), Ok("A".to_owned()));
        let full = source(r#"{"name":"B","filter_subject":"x.>"}"#).expect("valid");
        assert_eq!((full.name.as_str(), full.filter_subject.as_str()), ("B", "x.>"));
        assert!(source(r#"{"nam":"B"}"#).is_err());
    }
}
