//! `nats-rs backup restore`, `stream restore` and `account restore`: backups put back over the network.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use client::{JetStream, SnapshotHead};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use cmd_base::sort;
use cmd_store::backup::{DATA_FILE, DATA_FILE_NEWER, HEAD_FILE, MANIFEST_FILE};
use jetstream_api::StreamInfo;
use serde::Serialize;
use serde_json::{Value, json};
use store_inspect::backup::BackupFormat;

use super::create::hash_file;
use super::installation;
use crate::object::ProgressFlags;

/// The most that is read of a backup's head.
const HEAD_LEN_MAX: u64 = 64 * 1024 * 1024;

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
    progress: ProgressFlags,
    /// Maximum time for the server to accept a chunk, or to finish
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1h")]
    idle_timeout: Duration,
    /// With several backups: skip streams that already exist
    #[arg(long)]
    pub(super) resume: bool,
    /// Restore consumers with order by key or dead letters also on a server that ignores these settings
    #[arg(long)]
    ignore_switches: bool,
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
    #[command(flatten)]
    place: PlaceArgs,
    /// JSON file with the stream configuration to use
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Name of the restored stream
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Setting to change, for example subjects='["a.>"]' or max_age=0; can be repeated
    #[arg(long = "set", value_name = "SETTING=VALUE", value_parser = cmd_base::argument::pair)]
    sets: Vec<(String, String)>,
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
}

/// Puts back what is named.
pub async fn restore(args: &RestoreArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    if !args.contexts.is_empty() {
        return installation::restore(&args.backup, &args.contexts, &args.how, &args.edits, invocation).await;
    }
    installation::refuse_without_contexts(&args.backup)?;
    if args.all {
        if args.edits.rename.is_some() || args.edits.config.is_some() {
            return Err(CommandError::usage("--rename and --config apply to a single backup"));
        }
        return all(&args.backup, &args.how, &args.edits, invocation).await;
    }
    let spooled = if args.backup.as_os_str() == "-" { Some(interruptible(spool).await?) } else { None };
    let path = spooled.as_ref().map_or(args.backup.as_path(), |file| file.0.as_path());
    let put = one(path, &args.how, &args.edits, invocation).await?;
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
    let unreadable = |error: std::io::Error| CommandError::unreadable(directory, &error);
    let mut backups = Vec::new();
    for entry in std::fs::read_dir(directory).map_err(unreadable)? {
        let path = entry.map_err(unreadable)?.path();
        if path.join(HEAD_FILE).exists() {
            backups.push(path);
        }
    }
    sort::ascending(&mut backups);
    if backups.is_empty() {
        let text = format!("{} contains no backups", directory.display());
        return Err(CommandError::message(CommandErrorKind::NotFound, text));
    }
    let jetstream = invocation.jetstream().await?;
    let there = jetstream.stream_names("").await?;
    let mut heads = Vec::new();
    for path in backups {
        let head = head(&path, edits)?;
        heads.push((name_of(&head), path));
    }
    // Nothing is begun that could not be finished.
    if let Some((name, _)) = heads.iter().find(|(name, _)| there.contains(name) && !how.resume && !how.dry_run) {
        let text = format!("stream {name} already exists; nothing was restored");
        return Err(CommandError::message(CommandErrorKind::Refused, text).hint("skip existing streams with --resume"));
    }
    let mut rows = Vec::new();
    let mut failures = Vec::new();
    for (name, path) in &heads {
        if there.contains(name) && how.resume {
            rows.push(Put::other(name, path, "skipped", "the stream already exists"));
            continue;
        }
        match one(path, how, edits, invocation).await {
            Ok(put) => rows.push(put),
            Err(error) => {
                rows.push(Put::other(name, path, "failed", &error.summary()));
                failures.push(error);
            }
        }
    }
    invocation.output.show_list(&rows, |rows| blocks(rows, how.dry_run))?;
    CommandError::of_many(failures, rows.len(), "nothing was restored", "backups could not be restored")
}

pub(super) async fn one(
    path: &Path,
    how: &HowArgs,
    edits: &EditArgs,
    invocation: &Invocation,
) -> Result<Put, CommandError> {
    verify_manifest(path)?;
    let head = head(path, edits)?;
    let name = name_of(&head);
    let backup = cmd_store::backup::read(path)?;
    let old_name = backup.config().and_then(|config| config["name"].as_str().map(str::to_owned));
    let format = backup.format();
    let consumers = backup.consumers().map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    drop(backup);
    let messages = head.state["messages"].as_u64().unwrap_or(0);
    let jetstream = invocation.jetstream().await?;
    for (consumer, saved) in consumers.iter().filter(|_| !how.ignore_switches) {
        let metadata = serde_json::from_value(saved["config"]["metadata"].clone()).unwrap_or_default();
        jetstream.require_switches(&metadata).await.map_err(|error| {
            let title = format!("{name} > {}", quantity::one_line(consumer));
            CommandError::from(error).hint(format!("--ignore-switches restores {title} as an ordinary consumer"))
        })?;
    }
    if how.dry_run {
        jetstream.dry_run_restore(&head).await?;
        let text = path.display().to_string();
        return Ok(Put { stream: name, backup: text, result: "planned", messages, reason: None });
    }
    // The records of the older form carry checksums that hold the stream's name.
    let converted = match format {
        BackupFormat::V1 if old_name.is_some_and(|old| old != name) => Some(convert(path)?),
        BackupFormat::V1 | BackupFormat::V2 => None,
    };
    let data = data_file(converted.as_ref().map_or(path, |folder| folder.0.as_path()));
    let info = send(&jetstream, &head, &data, how, &name, invocation).await?;
    Ok(Put {
        stream: name,
        backup: path.display().to_string(),
        result: "restored",
        messages: info.state.messages,
        reason: None,
    })
}

async fn send(
    jetstream: &JetStream,
    head: &SnapshotHead,
    data: &Path,
    how: &HowArgs,
    name: &str,
    invocation: &Invocation,
) -> Result<StreamInfo, CommandError> {
    let unreadable = |error: std::io::Error| CommandError::unreadable(data, &error);
    let mut file = File::open(data).map_err(unreadable)?;
    let len = file.metadata().map_err(unreadable)?.len();
    let progress = invocation.progress(how.progress.is_wanted());
    let bar = progress.byte_bar(name, len);
    let give = |chunk_len: usize| {
        let mut chunk = Vec::new();
        (&mut file).take(chunk_len as u64).read_to_end(&mut chunk)?;
        bar.inc(chunk.len() as u64);
        Ok(chunk)
    };
    let restored = jetstream.restore(head, how.idle_timeout, give).await;
    progress.clear();
    Ok(restored?)
}

/// A path that is removed with everything in it when it is not needed any more.
struct Scratch(PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        let removed = if self.0.is_dir() { std::fs::remove_dir_all(&self.0) } else { std::fs::remove_file(&self.0) };
        // It lies where the system removes what is left over.
        removed.ok();
    }
}

fn scratch_path(suffix: &str) -> PathBuf {
    let token = clock::Rng::from_system().alphanumeric(12);
    std::env::temp_dir().join(format!("nats-rs-{token}{suffix}"))
}

/// Standard input as a file.
fn spool() -> Result<Scratch, CommandError> {
    let scratch = Scratch(scratch_path(".s2"));
    let mut file = File::create_new(&scratch.0)?;
    std::io::copy(&mut std::io::stdin().lock(), &mut file)?;
    Ok(scratch)
}

/// The backup in the newer form.
fn convert(path: &Path) -> Result<Scratch, CommandError> {
    let scratch = Scratch(scratch_path(""));
    cmd_store::backup::to_newer(path, &scratch.0)?;
    Ok(scratch)
}

/// The file with the stream's content.
fn data_file(path: &Path) -> PathBuf {
    if !path.is_dir() {
        return path.to_owned();
    }
    let newer = path.join(DATA_FILE_NEWER);
    if newer.exists() { newer } else { path.join(DATA_FILE) }
}

/// What the stream is to be: what was written beside the backup, with the changes that are asked for.
pub(super) fn head(path: &Path, edits: &EditArgs) -> Result<SnapshotHead, CommandError> {
    let beside = if path.is_dir() { path.join(HEAD_FILE) } else { path.with_file_name(HEAD_FILE) };
    let kept: Option<Value> = match File::open(&beside) {
        Ok(file) => {
            let mut text = Vec::new();
            file.take(HEAD_LEN_MAX).read_to_end(&mut text)?;
            let read = serde_json::from_slice(&text);
            Some(read.map_err(|error| {
                CommandError::message(CommandErrorKind::Failed, format!("{} is not valid: {error}", beside.display()))
            })?)
        }
        Err(_) => None,
    };
    let mut config = match (&edits.config, &kept) {
        (Some(path), _) => {
            let config = cmd_base::edit::read_config::<jetstream_api::StreamConfig>(path)?;
            serde_json::to_value(config).map_err(std::io::Error::other)?
        }
        (None, Some(kept)) => kept["config"].clone(),
        (None, None) => cmd_store::backup::read(path)?.config().unwrap_or_default(),
    };
    if !config.is_object() {
        let lacks = if kept.is_some() { "there is none in" } else { "there is no" };
        let text = format!("the stream's configuration is unknown: {lacks} {}", beside.display());
        return Err(CommandError::message(CommandErrorKind::Failed, text)
            .hint("name a file with the configuration with --config"));
    }
    edits.apply(&mut config);
    let state = kept.map(|kept| kept["state"].clone()).filter(Value::is_object);
    Ok(SnapshotHead { config, state: state.unwrap_or_else(|| json!({})) })
}

impl EditArgs {
    fn apply(&self, config: &mut Value) {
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
        for (setting, text) in &self.sets {
            config[setting.as_str()] = serde_json::from_str(text).unwrap_or_else(|_| json!(text));
        }
    }
}

pub(super) fn name_of(head: &SnapshotHead) -> String {
    head.config["name"].as_str().unwrap_or_default().to_owned()
}

/// Compares the files of a backup with their hashes, where there are some.
pub(super) fn verify_manifest(path: &Path) -> Result<(), CommandError> {
    let Ok(text) = std::fs::read(path.join(MANIFEST_FILE)) else { return Ok(()) };
    let manifest: Value = serde_json::from_slice(&text).map_err(std::io::Error::other)?;
    for file in manifest["files"].as_array().into_iter().flatten() {
        let (Some(name), Some(sha256)) = (file["file"].as_str(), file["sha256"].as_str()) else { continue };
        if name.contains('/') || hash_file(&path.join(name))? != sha256 {
            let text = format!("{} differs from what was backed up", path.join(name).display());
            return Err(CommandError::message(CommandErrorKind::Findings, text)
                .hint(format!("if the change was intended, remove {}", path.join(MANIFEST_FILE).display())));
        }
    }
    Ok(())
}

impl Put {
    fn other(name: &str, path: &Path, result: &'static str, reason: &str) -> Self {
        let stream = name.to_owned();
        let backup = path.display().to_string();
        Self { stream, backup, result, messages: 0, reason: Some(reason.to_owned()) }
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
