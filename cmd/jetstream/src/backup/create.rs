//! `nats-rs backup create`, `stream backup` and `account backup`: backups over the network.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use client::{JetStream, SnapshotOptions};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::private_directory;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity;
use cmd_store::backup::{Warning, data_file, is_file_name, warn};
use serde::Serialize;
use store_inspect::backup::BackupSummary;

use super::download::Download;
use super::order;
use super::target::Target;
use crate::object::ProgressFlags;

/// The pause before another attempt, in which a stream can elect a leader.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The most that a later attempt has on the line. A server closes a connection that cannot take the window within 10 s.
const RETRY_CHUNK_LEN: i64 = 32 << 10;
const RETRY_WINDOW_LEN: i64 = 256 << 10;
const OUTPUT_CHUNK_LEN: u64 = 128 << 10;

/// Arguments of `backup create`.
#[derive(Debug, clap::Args)]
pub struct CreateArgs {
    /// Streams to back up, followed by the directory to write; -: write the backup of one stream to standard output
    #[arg(required = true, value_name = "STREAM")]
    names: Vec<String>,
    /// All streams of the account, each into its own directory
    #[arg(long, visible_alias = "account")]
    all: bool,
    /// Back up a whole installation, with one context for each account. With a context of the system account among
    /// them, the command fails if any stream is left out
    #[arg(long, value_name = "CONTEXT,...", value_delimiter = ',')]
    contexts: Vec<String>,
    #[command(flatten)]
    how: HowArgs,
}

/// Arguments of `stream backup`.
#[derive(Debug, clap::Args)]
pub struct StreamArgs {
    /// Name of the stream
    stream: String,
    /// Directory to write; -: standard output
    target: PathBuf,
    #[command(flatten)]
    how: HowArgs,
}

/// Arguments of `account backup`.
#[derive(Debug, clap::Args)]
pub struct AccountArgs {
    /// Directory to write, with one subdirectory per stream
    target: PathBuf,
    /// Accepted for compatibility: the command never prompts
    #[arg(short, long, hide = true)]
    force: bool,
    /// Accepted for compatibility: the command always fails if a stream was skipped
    #[arg(short = 'w', long, hide = true)]
    critical_warnings: bool,
    #[command(flatten)]
    how: HowArgs,
}

/// How backups are taken.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct HowArgs {
    /// Have the server verify checksums first
    #[arg(long)]
    check: bool,
    /// Include consumers (default)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide = true)]
    consumers: Option<bool>,
    /// Omit consumers
    #[arg(long, conflicts_with = "consumers")]
    no_consumers: bool,
    /// Chunk size
    #[arg(long, value_name = "SIZE", value_parser = argument::size, default_value = "128K")]
    chunk_size: u64,
    /// Maximum number of unacknowledged bytes
    #[arg(long, value_name = "SIZE", value_parser = argument::size, default_value = "8M")]
    window_size: u64,
    #[command(flatten)]
    pub(super) progress: ProgressFlags,
    /// Maximum time without a chunk
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "30s")]
    idle_timeout: Duration,
    /// Number of retries after an interrupted backup
    #[arg(long, value_name = "COUNT", default_value_t = 2)]
    retry: u32,
    /// Replace the outdated backups in the directory, and leave its other files alone
    #[arg(long)]
    pub(super) resume: bool,
}

/// What became of a stream's backup.
#[derive(Debug, Serialize)]
pub(crate) struct Taken {
    stream: String,
    backup: String,
    /// `written`, `unchanged` or `failed`.
    pub(super) result: &'static str,
    messages: u64,
    bytes: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<Warning>,
}

/// Takes the backups that are named.
pub(super) async fn create(args: &CreateArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Some((target, streams)) = args.names.split_last() else {
        return Err(CommandError::usage("name the directory to write"));
    };
    let target = Path::new(target);
    match streams {
        [] if !args.contexts.is_empty() => {
            super::installation::create(target, &args.contexts, &args.how, invocation).await
        }
        _ if !args.contexts.is_empty() => {
            Err(CommandError::usage("--contexts backs up all streams; name only the directory"))
        }
        [] if args.all => all(target, &[], &args.how, invocation).await,
        [] => Err(CommandError::usage("name a stream, followed by the directory to write")
            .hint("back up all streams with --all")),
        _ if args.all => Err(CommandError::usage("--all backs up all streams; name only the directory")),
        [stream] => one(stream, target, &args.how, invocation).await,
        many => all(target, many, &args.how, invocation).await,
    }
}

/// Takes the backup of a stream.
pub async fn stream(args: &StreamArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    one(&args.stream, &args.target, &args.how, invocation).await
}

/// Takes the backups of all streams.
pub async fn account(args: &AccountArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    all(&args.target, &[], &args.how, invocation).await
}

async fn one(name: &str, target: &Path, how: &HowArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    if target.as_os_str() == "-" {
        return piped(&jetstream, name, how, invocation).await;
    }
    let target = if how.resume { &Target::within(target, name) } else { target };
    let (taken, _) = how.take(&jetstream, name, target, invocation).await?;
    Ok(invocation.output.show(&taken)?)
}

/// Writes a backup to standard output.
///
/// One that may have to be completed goes through a temporary directory, because its first bytes count its messages. If that
/// is missing or full, or the stream cannot be looked up, the backup is sent as it comes, and the command fails if it lacks keys.
async fn piped(jetstream: &JetStream, name: &str, how: &HowArgs, invocation: &Invocation) -> Result<(), CommandError> {
    if !jetstream.is_nats_rs()
        && jetstream.stream(name).await.is_ok_and(|info| client::replaces_by_subject(&info.config))
        && let Ok(scratch) = private_directory(&std::env::temp_dir())
    {
        match how.take(jetstream, name, scratch.path(), invocation).await {
            Ok(_) => return Ok(print_file(&data_file(scratch.path())).await?),
            Err(error) if error.kind() == CommandErrorKind::Failed => {
                invocation
                    .remark(&format!("Repeating the backup of {name} without a temporary file: {}", error.summary()));
            }
            Err(error) => return Err(error),
        }
    }
    let warnings = Download { jetstream, stream: name, options: how.options()? }.to_output().await?;
    warn(invocation, name, &warnings);
    Ok(())
}

async fn print_file(path: &Path) -> io::Result<()> {
    let mut file = File::open(path)?;
    while io::copy(&mut (&mut file).take(OUTPUT_CHUNK_LEN), &mut io::stdout())? > 0 {
        // A signal is noticed only between two chunks.
        tokio::task::yield_now().await;
    }
    io::Write::flush(&mut io::stdout())
}

async fn all(target: &Path, names: &[String], how: &HowArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let mut streams = jetstream.streams("").await?;
    if !names.is_empty() {
        streams.items.retain(|info| names.contains(&info.config.name));
        if let Some(name) = names.iter().find(|name| streams.items.iter().all(|info| info.config.name != **name)) {
            if streams.missing.contains(name) || streams.offline.contains_key(name) {
                let text = format!("stream {name} does not respond");
                return Err(CommandError::message(CommandErrorKind::Unavailable, text)
                    .hint_command("find the cause", ["doctor"]));
            }
            return Err(CommandError::message(CommandErrorKind::NotFound, format!("stream {name} does not exist"))
                .hint("list the streams with 'nats-rs stream ls --all'"));
        }
    }
    std::fs::create_dir_all(target).map_err(|error| CommandError::unwritable(target, &error))?;
    let mut rows = Vec::new();
    let mut failures = Vec::new();
    let configs: Vec<_> = streams.items.iter().map(|info| ("", &info.config)).collect();
    for index in order::for_backup(&configs) {
        let name = &streams.items[index].config.name;
        let place = target.join(name);
        match how.take(&jetstream, name, &place, invocation).await {
            Ok((taken, _)) => rows.push(taken),
            Err(error) => {
                rows.push(Taken::skipped(name, &place, "failed", &error.summary()));
                failures.push(error);
            }
        }
    }
    if names.is_empty() && how.resume {
        let listed =
            streams.items.iter().map(|info| &info.config.name).chain(&streams.missing).chain(streams.offline.keys());
        let listed: std::collections::BTreeSet<&str> = listed.map(String::as_str).collect();
        super::listing::mark_deleted(target, |name| listed.contains(name))?;
    }
    rows.sort_by(|a, b| a.stream.cmp(&b.stream));
    if names.is_empty() {
        for name in streams.missing.iter().chain(streams.offline.keys()) {
            incomplete::warn(&format!("skipped the stream {name}, which does not respond"));
        }
    }
    invocation.output.show_list(&rows, blocks)?;
    CommandError::of_many(failures, rows.len(), "no backup was written", "backups failed")
}

impl HowArgs {
    fn options(&self) -> Result<SnapshotOptions, CommandError> {
        let len = |len: u64| i64::try_from(len).map_err(|_| CommandError::usage("a chunk can have at most 1 MiB"));
        Ok(SnapshotOptions {
            no_consumers: self.no_consumers || self.consumers == Some(false),
            is_checked: self.check,
            chunk_len: len(self.chunk_size)?,
            window_len: len(self.window_size)?,
            idle: self.idle_timeout,
        })
    }

    /// Backs up a stream into its directory. Returns what was done, and the figures of the backup that is there now.
    pub(super) async fn take(
        &self,
        jetstream: &JetStream,
        name: &str,
        path: &Path,
        invocation: &Invocation,
    ) -> Result<(Taken, BackupSummary), CommandError> {
        if !is_file_name(name) {
            return Err(CommandError::usage(format!("{name:?} is not a valid name of a stream")));
        }
        let target = Target::open(path, name, self.resume)?;
        super::listing::unmark(path)?;
        let mut download = Download { jetstream, stream: name, options: self.options()? };
        if let Some(summary) = download.up_to_date(&target).await? {
            return Ok((Taken::skipped(name, path, "unchanged", "the backup is up to date"), summary));
        }
        let progress = invocation.progress(self.progress.is_wanted());
        let mut retries = 0..self.retry;
        let (summary, warnings) = loop {
            let attempt = download.to_directory(&target, retries.is_empty(), &progress).await;
            progress.clear();
            let error = match attempt {
                Ok(written) => break written,
                Err(error) => error,
            };
            let may_help = matches!(
                error.kind(),
                CommandErrorKind::Timeout
                    | CommandErrorKind::Failed
                    | CommandErrorKind::Unavailable
                    | CommandErrorKind::Unreachable
            );
            if !may_help || retries.next().is_none() {
                return Err(error);
            }
            invocation.remark(&format!("Repeating the backup of {name}: {}", error.summary()));
            download.options.chunk_len = download.options.chunk_len.min(RETRY_CHUNK_LEN);
            download.options.window_len = download.options.window_len.min(RETRY_WINDOW_LEN);
            tokio::time::sleep(RETRY_PAUSE).await;
        };
        warn(invocation, name, &warnings);
        let taken = Taken {
            stream: name.to_owned(),
            backup: path.display().to_string(),
            result: "written",
            messages: summary.messages,
            bytes: data_file(path).metadata()?.len(),
            reason: None,
            warnings,
        };
        Ok((taken, summary))
    }
}

impl Taken {
    fn skipped(name: &str, target: &Path, result: &'static str, reason: &str) -> Self {
        Self {
            stream: name.to_owned(),
            backup: target.display().to_string(),
            result,
            messages: 0,
            bytes: 0,
            reason: Some(reason.to_owned()),
            warnings: Vec::new(),
        }
    }
}

impl View for Taken {
    fn view(&self) -> Vec<Block> {
        let messages = quantity::counted(self.messages, "message");
        let bytes = quantity::bytes(self.bytes);
        let text = match &self.reason {
            Some(reason) => format!("The backup of the stream {} was {}: {reason}", self.stream, self.result),
            None => format!("Wrote {messages} of the stream {} to {} ({bytes})", self.stream, self.backup),
        };
        vec![Block::sentence(text)]
    }
}

fn blocks(rows: &[Taken]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No streams")];
    }
    let table = Columns::of(rows)
        .text("Stream", |row| &row.stream)
        .text("Result", |row| row.result)
        .count("Messages", |row| row.messages)
        .bytes("Bytes", |row| row.bytes)
        .text("Reason", |row| row.reason.as_deref().unwrap_or_default())
        .titled("Backups");
    vec![table]
}
