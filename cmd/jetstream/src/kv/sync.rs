//! `nats-rs kv sync`.

use std::collections::BTreeMap;

use client::{KeyValue, KeyValueEntry, KeyValueScope};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::{counted, listed};
use cmd_base::shell;
use jetstream_api::headers::{MessageTtl, parse_ttl};
use jetstream_api::key_value::Operation;

use super::key_state::{KeyState, key_states};
use super::spool::EntrySpool;
use super::writer::{Condition, KeyWriter};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the source bucket
    from: String,
    /// Name of the destination bucket
    to: String,
    /// Saved context of the destination bucket
    #[arg(long, value_name = "NAME")]
    to_context: Option<String>,
    /// Delete keys that exist only in the destination bucket
    #[arg(long, visible_alias = "delete")]
    prune: bool,
    #[command(flatten)]
    guard: Guard,
}

struct Plan {
    writes: EntrySpool,
    /// The last entries of the destination that the writes follow.
    replaced: BTreeMap<String, KeyState>,
    added: u64,
    changed: u64,
    deleted: u64,
}

/// Stores what is missing or differs, each value only if nobody else stores one meanwhile.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let from = KeyValue::open(&invocation.jetstream().await?, &args.from).await?;
    let to = invocation.jetstream_of(args.to_context.as_deref()).await?;
    let to = KeyValue::open(&to, &args.to).await?;
    let Plan { writes, replaced, added, changed, deleted } = plan(&from, &to, args.prune).await?;
    let what = format!("add {added}, change {changed} and delete {deleted} keys of the bucket {}", args.to);
    let done = format!("added {added}, changed {changed} and deleted {deleted} keys of the bucket {}", args.to);
    let is_harmless = changed == 0 && deleted == 0 && !args.guard.is_dry();
    if is_harmless || args.guard.allows(invocation, &format!("Confirm: {what}?")).await? {
        write(&to, writes, &replaced).await?;
    }
    let change_report = ChangeReport::new("sync", args.guard.is_dry(), done)
        .with("bucket", args.to.clone())
        .with("added", added)
        .with("changed", changed)
        .with("deleted", deleted);
    Ok(invocation.output.show(&change_report)?)
}

async fn plan(from: &KeyValue, to: &KeyValue, is_pruning: bool) -> Result<Plan, CommandError> {
    // The destination is read first, so that a key that is written to both buckets meanwhile is not taken for an extra one.
    let mut present = key_states(to).await?;
    let mut plan = Plan { writes: EntrySpool::new(), replaced: BTreeMap::new(), added: 0, changed: 0, deleted: 0 };
    let mut prolonged = 0;
    let mut entries = from.watch(&[], KeyValueScope::Last, false).await?;
    while let Some(mut entry) = entries.next_present().await? {
        if entry.operation != Operation::Put {
            continue;
        }
        prolonged += u64::from(from.info().config.allow_msg_ttl && lives_longer(&entry, to));
        entry.ttl = copied_ttl(&entry, from, to)?;
        let wanted = KeyState::of(&entry);
        let old = present.remove(&entry.key);
        let has_other_ttl = |old: KeyState| to.info().config.allow_msg_ttl && old.has_ttl != wanted.has_ttl;
        match old.filter(KeyState::has_value) {
            None => plan.added += 1,
            Some(old) if old.digest != wanted.digest || has_other_ttl(old) => plan.changed += 1,
            Some(_) => continue,
        }
        plan.writes.push(&entry.key, entry.operation, entry.ttl.as_deref(), &entry.value)?;
        if let Some(old) = old {
            plan.replaced.insert(entry.key, old);
        }
    }
    entries.close().await;
    if prolonged > 0 {
        let keys = counted(prolonged, "key");
        cmd_base::document::warn(&format!("the settings of the bucket {} lengthen the TTL of {keys}", to.name()));
    }
    if is_pruning {
        for (key, old) in present.into_iter().filter(|(_, old)| old.has_value()) {
            plan.writes.push(&key, Operation::Delete, None, b"")?;
            plan.replaced.insert(key, old);
            plan.deleted += 1;
        }
    }
    Ok(plan)
}

/// Whether a bucket keeps an entry for longer than its TTL. With a history, servers raise a TTL to that of the markers.
fn lives_longer(entry: &KeyValueEntry, bucket: &KeyValue) -> bool {
    let Some(Ok(MessageTtl::After(ttl))) = entry.ttl.as_deref().map(parse_ttl) else { return false };
    let config = &bucket.info().config;
    match config.allow_msg_ttl {
        true => bucket.raises(ttl),
        false => ttl < config.max_age.to_duration(),
    }
}

/// Returns the TTL of an entry's copy, or fails if an expiring key would become permanent.
fn copied_ttl(entry: &KeyValueEntry, from: &KeyValue, to: &KeyValue) -> Result<Option<String>, CommandError> {
    let ttl = entry.ttl.clone().filter(|_| from.info().config.allow_msg_ttl);
    let config = &to.info().config;
    if config.allow_msg_ttl {
        return Ok(ttl);
    }
    if ttl.is_none_or(|ttl| ttl.eq_ignore_ascii_case("never")) || !config.max_age.is_zero() {
        return Ok(None);
    }
    let text = format!(
        "the key {} has a TTL, and would never expire in the bucket {}; nothing was changed",
        entry.key,
        to.name()
    );
    let edit = shell::Command::new(["kv", "edit"]).name(to.name()).option("--marker-ttl", "1s");
    Err(CommandError::message(CommandErrorKind::Refused, text).hint_command("allow TTLs in the destination", edit))
}

async fn write(to: &KeyValue, writes: EntrySpool, replaced: &BTreeMap<String, KeyState>) -> Result<(), CommandError> {
    let mut writer = KeyWriter::open(to).await?;
    let writing = async {
        for entry in writes.into_entries()? {
            let entry = entry?;
            let condition = Condition::Unchanged(replaced.get(&entry.key).copied());
            writer.write(entry, condition).await?;
        }
        Ok(())
    };
    let ended = writing.await;
    let finished = writer.finish(ended).await;
    let written = writer.stored();
    finished.map_err(|error| {
        error.hint(format!("the sync has written {}; another sync continues", counted(written, "key")))
    })?;
    let mut kept = Vec::new();
    for entry in writer.changed() {
        // A key that was to be deleted may have expired, or have been deleted meanwhile.
        if entry.operation != Operation::Delete || has_value(to, &entry.key).await? {
            kept.push(&entry.key);
        }
    }
    if kept.is_empty() {
        return Ok(());
    }
    let text = format!(
        "these keys of the bucket {} have changed meanwhile, and were left as they are: {}",
        to.name(),
        listed(&kept)
    );
    Err(CommandError::message(CommandErrorKind::Refused, text)
        .hint(format!("the sync has written {}", counted(written, "other key"))))
}

async fn has_value(bucket: &KeyValue, key: &str) -> Result<bool, client::Error> {
    Ok(bucket.entry(key, None).await?.is_some_and(|entry| entry.operation == Operation::Put))
}
