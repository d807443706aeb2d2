//! The configuration of a copy: when it is finished, and while it is loaded.

use client::JetStream;
use cmd_base::error::CommandError;
use cmd_base::quantity::bytes;
use cmd_base::shell;
use jetstream_api::owner::OWNER_KEY;
use jetstream_api::{
    AccountLimits, RetentionPolicy, ServerLimits, StorageType, StreamConfig, StreamContext, StreamInfo, StreamSource,
    check_stream,
};

use super::{Args, refused};

/// Returns the configuration of the finished copy, and sentences about how the copy differs from the original.
///
/// `has_consumers` says whether the destination exists already, with consumers.
pub(super) fn of_copy(
    args: &Args,
    source: &StreamInfo,
    sources: Vec<StreamSource>,
    has_consumers: bool,
) -> Result<(StreamConfig, Vec<String>), CommandError> {
    let original = &source.config;
    let is_beside = args.to_context.is_none();
    let has_messages = source.state.messages > 0;
    let would_drop =
        |config: &StreamConfig| config.retention == RetentionPolicy::Interest && has_messages && !has_consumers;
    let mut config = StreamConfig { name: args.destination.clone(), sources, ..original.clone() };
    config.metadata.retain(|key, _| !key.starts_with("_nats."));
    // The owner's `apply --prune` would delete a stream of another name.
    if config.name != original.name {
        config.metadata.remove(OWNER_KEY);
    }
    if is_beside {
        config.subjects.clear();
    }
    // The original republishes the same messages.
    if args.follow || !config.sources.is_empty() {
        config.republish = None;
    }
    if would_drop(&config) {
        config.retention = RetentionPolicy::Limits;
    }
    args.flags.apply(&mut config)?;
    config.mirror = None;
    config.mirror_direct = false;

    let add = || shell::Command::new(["stream", "add"]).name(&args.destination);
    if config.allow_msg_counter && (is_beside || has_messages) {
        let text = format!("the stream {} contains counters, which servers cannot continue in a copy", args.source);
        return Err(refused(text).hint_command(
            "create a stream with its totals",
            add().flag("--allow-counter").option("--source", &args.source),
        ));
    }
    let is_queue = original.retention == RetentionPolicy::WorkQueue;
    if is_queue && args.follow {
        let text = format!("the stream {} is a work queue, and a mirror would take its jobs", args.source);
        return Err(refused(text)
            .hint_command("leave out --follow, or move the jobs on purpose", add().option("--mirror", &args.source)));
    }
    if would_drop(&config) {
        let text = "with interest retention, the copy would drop all messages, because it has no consumers";
        return Err(refused(text.to_owned()).hint("leave out --retention, and change it after adding the consumers"));
    }

    let mut notes = Vec::new();
    if is_beside && !args.follow && config.subjects.is_empty() && config.sources.is_empty() {
        notes.push(format!("The stream stores the subject {}; choose others with --subjects", args.destination));
    }
    for lost in
        original.sources.iter().filter(|it| !args.follow && config.sources.iter().all(|kept| kept.name != it.name))
    {
        notes.push(format!("The copy has the messages from the source {}, but takes no new ones", lost.name));
    }
    if original.republish.is_some() && config.republish.is_none() {
        notes.push("The copy does not republish its messages".to_owned());
    }
    if would_drop(original) && config.retention == RetentionPolicy::Limits {
        notes.push(
            "The copy has limits retention; add its consumers before 'stream edit --retention interest'".to_owned(),
        );
    }
    if args.follow && config.retention == RetentionPolicy::Interest && !has_consumers {
        notes.push("With interest retention, the mirror keeps no message until it has a consumer".to_owned());
    }
    if is_queue && is_beside {
        notes.push("The copied jobs of a work queue have new sequences and times".to_owned());
    }
    Ok((config, notes))
}

/// Checks beforehand what the server would reject only at the end, when the copy gets this configuration.
pub(super) async fn check(config: &StreamConfig, jetstream: &JetStream) -> Result<(), CommandError> {
    jetstream.require_for_stream(config).await?;
    let context = StreamContext {
        server: ServerLimits::default(),
        account: AccountLimits::UNLIMITED,
        find: &|_| None,
        is_pedantic: false,
    };
    let completed = check_stream(config, context).map_err(|error| client::Error::Api { error })?;
    for subject in &completed.subjects {
        let others = match jetstream.stream_names(subject).await {
            Err(client::Error::PermissionDenied { .. }) => break,
            others => others?,
        };
        if let Some(other) = others.iter().find(|name| **name != config.name) {
            return Err(refused(format!("the subject {subject:?} overlaps with those of the stream {other}")));
        }
    }
    Ok(())
}

/// Returns the configuration under which a copy accepts old messages as they are, takes no others, and passes none on.
pub(super) fn loading(wanted: &StreamConfig) -> StreamConfig {
    let mut config =
        StreamConfig { sources: Vec::new(), subject_transform: None, republish: None, sealed: false, ..wanted.clone() };
    if wanted.sealed {
        // Sealing has switched rollups off, but older messages can have their header.
        config.allow_rollup_hdrs = true;
        config.deny_purge = false;
    }
    config
}

/// Whether a copy should have every message of the original: its limits are not lower, and no consumer empties it.
pub(super) fn keeps_all(original: &StreamConfig, copy: &StreamInfo) -> bool {
    let is_emptied = copy.config.retention != RetentionPolicy::Limits && copy.state.consumer_count > 0;
    !is_emptied && !has_lower_limits(original, &copy.config)
}

fn has_lower_limits(original: &StreamConfig, copy: &StreamConfig) -> bool {
    fn is_lower<T: Ord>(copy: Option<T>, original: Option<T>) -> bool {
        copy.is_some_and(|copy| original.is_none_or(|original| copy < original))
    }
    is_lower(copy.msgs_max(), original.msgs_max())
        || is_lower(copy.bytes_max(), original.bytes_max())
        || is_lower(copy.msgs_per_subject_max(), original.msgs_per_subject_max())
        || is_lower(copy.max_age.positive(), original.max_age.positive())
}

/// Refuses a copy that would fill its account. The other streams there would reject messages until it is removed.
pub(super) async fn check_room(source: &StreamInfo, copy: &StreamConfig, to: &JetStream) -> Result<(), CommandError> {
    if copy.retention == RetentionPolicy::Interest || has_lower_limits(&source.config, copy) {
        return Ok(());
    }
    let account = match to.account_info().await {
        Err(client::Error::PermissionDenied { .. }) => return Ok(()),
        account => account?,
    };
    let replicas = u64::try_from(copy.num_replicas).unwrap_or(1).max(1);
    // The usage counts all replicas, but the limit of a tier is for one.
    let (used, limit, factor) = match (account.tiers.get(&format!("R{replicas}")), copy.storage) {
        (Some(tier), StorageType::File) => (tier.storage, tier.limits.max_storage, replicas),
        (Some(tier), StorageType::Memory) => (tier.memory, tier.limits.max_memory, replicas),
        (None, StorageType::File) => (account.storage, account.limits.max_storage, 1),
        (None, StorageType::Memory) => (account.memory, account.limits.max_memory, 1),
    };
    let Ok(limit @ 1..) = u64::try_from(limit) else { return Ok(()) };
    let room = limit.saturating_mul(factor).saturating_sub(used);
    let needed = source.state.bytes.saturating_mul(replicas);
    if needed > room {
        let text = format!("the copy needs {}, and the account has room for {}", bytes(needed), bytes(room));
        return Err(refused(text).hint("raise the account's limit, or copy the newest messages with --max-bytes"));
    }
    Ok(())
}
