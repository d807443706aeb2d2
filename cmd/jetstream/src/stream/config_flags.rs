//! The settings of a stream as flags, under the names of the official tool.

use std::path::PathBuf;

use clap::value_parser;
use cmd_base::argument::{self, all_words, storage};
use cmd_base::error::CommandError;
use cmd_base::words::one_of;
use cmd_base::{document, settings};
use jetstream_api::{
    DiscardPolicy, PersistMode, Placement, Republish, RetentionPolicy, StoreCompression, StreamConfig, StreamSource,
    SubjectTransformConfig,
};

use crate::flag_table::{Configuration, Table, TableFlags, count, flag, metadata, size, span, text};

/// All settings of a stream.
#[derive(Debug, clap::Args)]
pub struct ConfigFlags {
    #[command(flatten)]
    table: TableFlags<StreamConfig>,
    #[command(flatten)]
    routes: RouteFlags,
}

impl ConfigFlags {
    /// Puts what the flags say over a configuration; what they do not say stays.
    pub fn apply(&self, config: &mut StreamConfig) -> Result<(), CommandError> {
        self.table.apply(config)?;
        self.routes.apply(config);
        Ok(())
    }
}

impl Configuration for StreamConfig {
    fn table() -> Table<Self> {
        let mut table = Table::default();
        add_storage(&mut table);
        add_limits(&mut table);
        add_rules(&mut table);
        add_publishing(&mut table);
        table
    }
}

fn add_storage(table: &mut Table<StreamConfig>) {
    table.heading("Storage");
    let help = "Subjects to store, separated by commas; can be repeated";
    table.many(flag("subjects", "SUBJECTS", argument::words, help), |it, lists| it.subjects = all_words(&lists));
    table.one(text("description", "TEXT", "Description"), |it, text| it.description = text);
    let kinds = one_of(&["file", "memory"], storage);
    table.one(flag("storage", "WHERE", kinds, "Storage: file or memory"), |it, kind| it.storage = kind);
    let kinds = one_of(&["none", "s2"], compression);
    table.one(flag("compression", "KIND", kinds, "Compression: none or s2"), |it, kind| it.compression = kind);
    table.one(count("replicas", "Number of replicas"), |it, count| it.num_replicas = count);
    table.many(
        flag("tag", "TAG", argument::words_or_none, "Required server tag; can be repeated, and '' removes all")
            .with(|flag| flag.visible_alias("tags")),
        |it, lists| change_placement(it, |placement| placement.tags = all_words(&lists)),
    );
    table.one(text("cluster", "NAME", "Cluster to place the stream in"), |it, name| {
        change_placement(it, |placement| placement.cluster = name);
    });
    let help = "Sequence of the first message";
    table.one(flag("first-sequence", "SEQUENCE", value_parser!(u64), help), |it, seq| it.first_seq = seq);
    let help = "Persist mode: default acknowledges synced messages, async acknowledges earlier";
    let modes = one_of(&["default", "async"], persist_mode);
    table.one(flag("persist-mode", "MODE", modes, help), |it, mode| it.persist_mode = mode);
    table.many(metadata(), |it, pairs| it.metadata.extend(pairs));
}

fn change_placement(config: &mut StreamConfig, change: impl FnOnce(&mut Placement)) {
    change(config.placement.get_or_insert_default());
    config.placement.take_if(|placement| *placement == Placement::default());
}

fn add_limits(table: &mut Table<StreamConfig>) {
    table.heading("Limits; -1: unlimited");
    table.one(span("max-age", "Maximum message age").or_unlimited(), |it, max| it.max_age = max);
    table.one(size("max-bytes", "Maximum size in bytes").or_unlimited(), |it, max| it.max_bytes = max);
    table.one(count("max-consumers", "Maximum number of consumers").or_unlimited(), |it, max| it.max_consumers = max);
    table.checked(size("max-msg-size", "Maximum message size").or_unlimited(), |it, max| {
        it.max_msg_size = i32::try_from(max).map_err(|_| CommandError::usage("--max-msg-size can be at most 2 GiB"))?;
        Ok(())
    });
    table.one(count("max-msgs", "Maximum number of messages").or_unlimited(), |it, max| it.max_msgs = max);
    table.one(count("max-msgs-per-subject", "Maximum number of messages per subject").or_unlimited(), |it, max| {
        it.max_msgs_per_subject = max;
    });
    table.one(span("dupe-window", "Duplicate window: how long message IDs are remembered"), |it, window| {
        it.duplicate_window = window;
    });
    table.one(span("limit-consumer-inactive", "Maximum inactive threshold of consumers"), |it, max| {
        it.consumer_limits.inactive_threshold = max;
    });
    let help = "Maximum number of messages awaiting acknowledgement per consumer";
    table.one(count("limit-consumer-max-pending", help).or_unlimited(), |it, max| {
        it.consumer_limits.max_ack_pending = max;
    });
    table.one(span("subject-del-markers-ttl", "TTL of subject delete markers"), |it, ttl| {
        it.subject_delete_marker_ttl = ttl;
    });
}

fn add_rules(table: &mut Table<StreamConfig>) {
    table.heading("Rules");
    table.switch("ack", "Acknowledge published messages", |it, on| it.no_ack = !on);
    let policies = one_of(&["limits", "interest", "work"], retention);
    table.one(flag("retention", "POLICY", policies, "Retention: limits, interest or work"), |it, policy| {
        it.retention = policy;
    });
    let help = "Which messages to discard when a limit is reached: old or new";
    table.one(flag("discard", "POLICY", one_of(&["old", "new"], discard), help), |it, policy| it.discard = policy);
    let help = "With --discard new: also reject messages for subjects at their limit";
    table.switch("discard-per-subject", help, |it, on| it.discard_new_per_subject = on);
    let help = "Allow rollup headers, which replace earlier messages";
    table.switch("allow-rollup", help, |it, on| it.allow_rollup_hdrs = on);
    table.switch("deny-delete", "Deny deleting single messages", |it, on| it.deny_delete = on);
    table.switch("deny-purge", "Deny purging", |it, on| it.deny_purge = on);
    table.switch("allow-direct", "Allow direct gets from every replica", |it, on| it.allow_direct = on);
    table.switch("allow-mirror-direct", "Allow direct gets from mirrors", |it, on| it.mirror_direct = on);
}

fn add_publishing(table: &mut Table<StreamConfig>) {
    table.heading("Publishing");
    table.switch("allow-msg-ttl", "Allow a TTL per message", |it, on| it.allow_msg_ttl = on);
    table.switch("allow-counter", "Store counters: messages are increments", |it, on| it.allow_msg_counter = on);
    table.switch("allow-batch", "Allow atomic batches", |it, on| it.allow_atomic = on);
    table.switch("allow-fast", "Allow fast batches", |it, on| it.allow_batched = on);
    table.switch("allow-schedules", "Allow scheduled messages", |it, on| it.allow_msg_schedules = on);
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
    #[command(flatten)]
    republish: RepublishFlags,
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
        if let Some(republish) = self.republish.given() {
            config.republish = Some(republish);
        }
        if self.no_mirror {
            config.mirror = None;
            // Only a mirror can have this setting.
            config.mirror_direct = false;
        }
        if self.no_transform {
            config.subject_transform = None;
        }
        if self.no_republish {
            config.republish = None;
        }
    }
}

/// Republishing, of streams and buckets.
#[derive(Debug, clap::Args)]
pub(crate) struct RepublishFlags {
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

impl RepublishFlags {
    pub(crate) fn given(&self) -> Option<Republish> {
        let dest = self.republish_destination.clone()?;
        let src = self.republish_source.clone().unwrap_or_default();
        Some(Republish { src, dest, headers_only: self.republish_headers })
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
