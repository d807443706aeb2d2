//! `nats-rs backup restore`, `stream restore` and `account restore`: backups put back over the network.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clock::Timestamp;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::private_directory;
use cmd_base::output::{Block, Columns};
use cmd_base::personality::Personality;
use cmd_base::{argument, audience, quantity};
use cmd_store::backup::installation::refuse_without_contexts;
use cmd_store::backup::{DATA_FILE, Expected};
use serde::Serialize;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::early_devices::EarlyStreams;
use super::restorable::Restorable;
use super::together::{Member, Together};
use super::{installation, listing};
use crate::object::ProgressFlags;

/// Arguments of `backup restore` and `stream restore`.
#[derive(Debug, clap::Args)]
pub struct RestoreArgs {
    /// Directory of the backup; with --all, a directory of backups; -: standard input, which needs --config
    backup: PathBuf,
    /// Restore all backups in the directory
    #[arg(long)]
    all: bool,
    /// Restore a whole installation, with one context for each account, and compare it with the backup; ACCOUNT=CONTEXT
    /// restores an account of the backup into another one
    #[arg(long, value_name = "CONTEXT,...", value_delimiter = ',', conflicts_with_all = ["rename", "config"])]
    contexts: Vec<String>,
    #[command(flatten)]
    how: HowArgs,
    #[command(flatten)]
    edits: EditArgs,
}

/// Arguments of `account restore`.
#[derive(Debug, clap::Args)]
pub struct AccountArgs {
    /// Directory with one backup per stream
    directory: PathBuf,
    #[command(flatten)]
    how: HowArgs,
    #[command(flatten)]
    place: PlaceArgs,
}

/// How backups are put back.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct HowArgs {
    #[command(flatten)]
    pub(super) progress: ProgressFlags,
    /// Maximum time for a working server to accept a chunk, or to finish
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1h")]
    pub(super) idle_timeout: Duration,
    /// With several backups: skip streams that already exist
    #[arg(long)]
    pub(super) resume: bool,
    /// Restore consumers with order by key, dead letters or NAK backoff also on a server that ignores these settings
    #[arg(long)]
    pub(super) ignore_switches: bool,
    /// Only print what would be restored
    #[arg(long)]
    pub(super) dry_run: bool,
}

/// Where streams are put.
#[derive(Clone, Debug, Default, clap::Args)]
struct PlaceArgs {
    /// Cluster to place the stream in
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Required server tag; can be repeated
    #[arg(long, value_name = "TAG", value_parser = argument::words)]
    tag: Vec<argument::WordList>,
    /// Number of replicas
    #[arg(long, value_name = "COUNT")]
    replicas: Option<u64>,
}

/// What is changed on the way.
#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct EditArgs {
    #[arg(skip)]
    personality: Personality,
    #[command(flatten)]
    place: PlaceArgs,
    /// JSON file with the stream configuration to use
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Name of the restored stream; KV_NAME for a bucket, OBJ_NAME for an object store
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Setting to change, for example subjects='["a.>"]' or max_age=7d; can be repeated
    #[arg(long = "set", value_name = "SETTING=VALUE", value_parser = setting)]
    sets: Vec<(String, Value)>,
    /// Leave out the messages that were stored after this time, such as '2026-12-24 14:00' (UTC) or '2h ago'
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    pub(super) until: Option<Timestamp>,
}

/// What became of a backup.
#[derive(Debug, Serialize)]
pub(super) struct Put {
    stream: String,
    backup: String,
    /// `restored`, `planned`, `skipped` or `failed`.
    result: &'static str,
    messages: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<cmd_store::backup::Warning>,
    /// The keys and subjects that `--until` leaves without a value, although they may have had one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    emptied: Vec<String>,
}

/// Puts back what is named.
pub async fn restore(args: &RestoreArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    if !args.contexts.is_empty() {
        return installation::restore(&args.backup, &args.contexts, &args.how, &args.edits, invocation).await;
    }
    refuse_without_contexts(&args.backup)?;
    if args.all {
        if args.edits.rename.is_some() || args.edits.config.is_some() {
            return Err(CommandError::usage("--rename and --config apply to a single backup"));
        }
        return all(&args.backup, &args.how, &args.edits, invocation).await;
    }
    let spooled = if args.backup.as_os_str() == "-" { Some(spool().await?) } else { None };
    let path = spooled.as_ref().map_or(args.backup.as_path(), TempDir::path);
    let edits = EditArgs { personality: invocation.personality(), ..args.edits.clone() };
    let backup = Restorable::check(path, Expected::Config, &edits).await?;
    args.edits.explain_until([&backup], invocation);
    let put = Put::restored(&backup, backup.restore(&args.how, invocation).await?, &args.how);
    Ok(invocation.output.show_list(&[put], |rows| blocks(rows, args.how.dry_run))?)
}

/// Puts back all backups of an account.
pub async fn account(args: &AccountArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let edits = EditArgs { place: args.place.clone(), ..EditArgs::default() };
    all(&args.directory, &args.how, &edits, invocation).await
}

async fn all(
    directory: &Path,
    how: &HowArgs,
    edits: &EditArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let backups = listing::backups_in(directory)?;
    if backups.is_empty() {
        let text = format!("{} contains no backups", directory.display());
        return Err(CommandError::message(CommandErrorKind::NotFound, text));
    }
    listing::check_any_is_current(directory, &backups)?;
    let jetstream = invocation.jetstream().await?;
    let there = jetstream.stream_names("").await?;
    let mut checked = Vec::new();
    let mut rows = Vec::new();
    let mut failures = Vec::new();
    for (path, expected) in backups {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let Some(expected) = expected else {
            rows.push(Put::other(&name, &path, "skipped", "the stream was deleted before the last backup"));
            continue;
        };
        match Restorable::check(&path, expected, edits).await {
            Ok(backup) => checked.push(backup),
            Err(error) => {
                rows.push(Put::other(&name, &path, "failed", &error.summary()));
                failures.push(error);
            }
        }
    }
    let existing =
        checked.iter().map(|backup| backup.config.name.clone()).filter(|name| there.contains(name) && !how.resume);
    let saved_at = checked.iter().filter_map(Restorable::saved_at).max();
    let early = EarlyStreams::find(&jetstream, existing.collect(), saved_at).await?;
    let mut members = Vec::new();
    for backup in checked {
        let replaces = early.contains(&backup.config.name);
        let exists = there.contains(&backup.config.name) && !replaces;
        // Nothing is begun that could not be finished.
        if exists && !how.resume && !how.dry_run {
            let text = format!("stream {} already exists; nothing was restored", backup.config.name);
            return Err(
                CommandError::message(CommandErrorKind::Refused, text).hint("skip existing streams with --resume")
            );
        }
        members.push(Member { account: "", invocation, backup, exists: exists && how.resume, replaces });
    }
    early.confirm("the account", how.dry_run, invocation).await?;
    edits.explain_until(members.iter().map(|member| &member.backup), invocation);
    let mut together = Together::new(members);
    for index in together.order.clone() {
        let restored = match together.restore(index, how).await {
            Ok(None) => together.members[index].check_whole().await.map(|()| None),
            restored => restored,
        };
        let backup = &together.members[index].backup;
        rows.push(match &restored {
            Ok(Some(messages)) => Put::restored(backup, *messages, how),
            Ok(None) => Put::other(&backup.config.name, &backup.path, "skipped", "the stream already exists"),
            Err(error) => Put::other(&backup.config.name, &backup.path, "failed", &error.summary()),
        });
        failures.extend(restored.err());
    }
    rows.sort_by(|a, b| a.backup.cmp(&b.backup));
    invocation.output.show_list(&rows, |rows| blocks(rows, how.dry_run))?;
    CommandError::of_many(failures, rows.len(), "nothing was restored", "backups could not be restored")
}

/// Saves standard input as a backup, which is checked before it is sent.
async fn spool() -> Result<TempDir, CommandError> {
    let scratch = private_directory(&std::env::temp_dir())?;
    let mut file = File::create_new(scratch.path().join(DATA_FILE))?;
    interruptible(move || Ok(std::io::copy(&mut std::io::stdin().lock(), &mut file)?)).await?;
    Ok(scratch)
}

impl EditArgs {
    /// Reads the file of `--config`.
    pub(super) fn given_config(&self) -> Result<Option<Value>, CommandError> {
        let Some(path) = &self.config else { return Ok(None) };
        let config = cmd_base::edit::read_config::<jetstream_api::StreamConfig>(path, self.personality)?;
        Ok(Some(serde_json::to_value(config).map_err(std::io::Error::other)?))
    }

    /// Prints what `--until` leaves out, and what it cannot bring back.
    pub(super) fn explain_until<'a>(&self, backups: impl IntoIterator<Item = &'a Restorable>, invocation: &Invocation) {
        let Some(until) = self.until else { return };
        let left_out = backups.into_iter().map(|backup| backup.adaptation.survey.left_out).sum();
        let messages = quantity::counted(left_out, "message");
        invocation.remark(&format!("Leaving out {messages} from after {}.", audience::time(until)));
        invocation.remark(
            "Values that were replaced before the backup are not in it, nor are jobs that had left their queue.",
        );
    }

    pub(super) fn apply(&self, config: &mut Value) {
        let place = &self.place;
        if let Some(name) = &self.rename {
            config["name"] = json!(name);
        }
        if let Some(replicas) = place.replicas {
            config["num_replicas"] = json!(replicas);
        }
        if place.cluster.is_some() || !place.tag.is_empty() {
            config["placement"] =
                json!({"cluster": place.cluster.clone().unwrap_or_default(), "tags": argument::all_words(&place.tag)});
        }
        for (setting, value) in &self.sets {
            config[setting.as_str()] = value.clone();
        }
    }
}

/// Text is read as in a file of settings, such as `7d` or `1GB`. Other JSON has the form of the API.
fn setting(text: &str) -> Result<(String, Value), String> {
    let (name, text) = argument::pair(text)?;
    let value = serde_json::from_str(&text).unwrap_or_else(|_| json!(text));
    if !value.is_string() || !cmd_base::settings::is_known(&name) {
        return Ok((name, value));
    }
    let mut document = json!({ &name: value });
    cmd_base::settings::to_api_form(&mut document)?;
    let value = document[&name].take();
    Ok((name, value))
}

impl Put {
    fn restored(backup: &Restorable, messages: u64, how: &HowArgs) -> Self {
        Self {
            stream: backup.config.name.clone(),
            backup: backup.path.display().to_string(),
            result: if how.dry_run { "planned" } else { "restored" },
            messages,
            reason: None,
            warnings: backup.warnings.clone(),
            emptied: backup.emptied.clone(),
        }
    }

    fn other(name: &str, path: &Path, result: &'static str, reason: &str) -> Self {
        let stream = name.to_owned();
        let backup = path.display().to_string();
        Self {
            stream,
            backup,
            result,
            messages: 0,
            reason: Some(reason.to_owned()),
            warnings: Vec::new(),
            emptied: Vec::new(),
        }
    }
}

fn blocks(rows: &[Put], is_dry: bool) -> Vec<Block> {
    let title = if is_dry { "Dry run, nothing was changed" } else { "Restored" };
    let table = Columns::of(rows)
        .text("Stream", |row| &row.stream)
        .text("Backup", |row| &row.backup)
        .text("Result", |row| row.result)
        .count("Messages", |row| row.messages)
        .text("Reason", |row| row.reason.as_deref().unwrap_or_default())
        .titled(title);
    vec![table]
}
