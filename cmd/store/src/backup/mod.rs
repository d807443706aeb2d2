//! `nats-rs backup`, as far as it needs no server: what is in a backup, whether it is whole, its other form.

mod cat;
mod check;
mod convert;
mod diff;
mod directory;
pub mod installation;
mod rename;
mod summary;
mod to_store;
mod validate;
mod warning;

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::quantity;
use disk::RealDisk;
use serde_json::Value;
use store_backup::BackupDamage;
use store_inspect::backup::Backup;
use store_inspect::contents::StreamContents;
use store_inspect::finding::messages_text;
use store_inspect::key_ring::KeyRing;
use store_inspect::messages::{Selection, salvage};
use store_inspect::stream::StreamReader;

pub use self::check::{Checked, Expected, absence_warning, check, may_lack_keys};
pub use self::convert::{ToBackupArgs, to_backup, to_older};
pub use self::directory::{
    DATA_FILE, HEAD_FILE, MANIFEST_FILE, STAGING, StreamManifest, data_file, entries_of, has_backup, is_file_name,
    read_json, write_json,
};
pub use self::rename::BucketRename;
pub use self::warning::{Warning, warn};
use crate::store::inspect_error;

/// Offline backup subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Restore a backup into a store, offline
    ToStore(to_store::Args),
    /// Show format, messages, consumers and configuration of a backup
    Info(summary::InfoArgs),
    /// List backups with their dates and sizes
    #[command(visible_alias = "list")]
    Ls(summary::LsArgs),
    /// Check that backups can be restored; exit status 4 if any is damaged or lacks files, 9 if one may lack data
    #[command(visible_alias = "check")]
    Validate(validate::Args),
    /// Print messages
    Cat(cat::Args),
    /// Convert a backup to the format of servers 2.15 and later, or to the older one
    Convert(convert::Args),
    /// Compare the messages of two backups
    Diff(diff::Args),
}

/// Runs one of them.
///
/// # Errors
/// As the command says.
pub fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::ToStore(args) => to_store::run(&args, invocation),
        Command::Info(args) => summary::info(&args, invocation),
        Command::Ls(args) => summary::ls(&args, invocation),
        Command::Validate(args) => validate::run(&args, invocation),
        Command::Cat(args) => cat::run(&args, invocation),
        Command::Convert(args) => convert::run(&args, invocation),
        Command::Diff(args) => diff::run(&args, invocation),
    }
}

/// Flags of the official tool, for commands that show no progress here.
#[derive(Clone, Copy, Debug, clap::Args)]
struct IgnoredProgressFlags {
    /// Accepted for compatibility: the command shows no progress
    #[arg(long, alias = "no-progress", hide = true)]
    progress: bool,
}

/// What is done about damage.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(super) struct PartialArgs {
    /// Continue after damage, and omit damaged messages; exit status 9 if there are any
    #[arg(long)]
    partial: bool,
}

impl PartialArgs {
    /// Opens a backup, and says what is left out.
    fn read(self, path: &Path) -> Result<Backup, CommandError> {
        if !self.partial {
            return read(path);
        }
        let backup = Backup::read_partial(Arc::new(RealDisk), path).map_err(inspect_error)?;
        let damage = store_inspect::backup::damage(&backup).map_err(inspect_error)?;
        if damage != BackupDamage::default() {
            incomplete::warn(&format!("omitted: {}", damage_text(&damage)));
        }
        Ok(backup)
    }
}

/// Fails if a command has stepped over damaged messages of this selection, without `--partial`.
///
/// A backup of the older form has the blocks as they were on the server's disk, so its own checksums do not show their damage.
fn check_complete(backup: &Backup, selection: &Selection) -> Result<(), CommandError> {
    let Some((root, entry)) = backup.files().filter(|_| !backup.is_partial()) else { return Ok(()) };
    let reader = StreamReader::open(root, entry, &KeyRing::default()).map_err(inspect_error)?;
    let contents = StreamContents::load(&reader).map_err(inspect_error)?;
    let watch = salvage(&reader, &contents, selection, |_| Ok(ControlFlow::Continue(()))).map_err(inspect_error)?;
    // Its server was running.
    let lost = watch.finish(|| true).lost;
    if lost.is_empty() {
        return Ok(());
    }
    let message = format!("{} is damaged: {} cannot be read", backup.path().display(), messages_text(&lost.to_vec()));
    Err(CommandError::message(CommandErrorKind::Findings, message)
        .hint("the result has only the messages that could be read"))
}

/// What damage has taken, in words.
fn damage_text(damage: &BackupDamage) -> String {
    let runs: Vec<(u64, u64)> = damage.seqs.ranges().collect();
    let lost = if runs.is_empty() { "unidentified messages".to_owned() } else { messages_text(&runs) };
    let end = if damage.is_cut { ", and its end is missing" } else { "" };
    format!("{lost}; {} of the backup are damaged{end}", quantity::bytes(damage.bytes))
}

/// The configuration of a backup's stream, without which no stream is made of it.
fn known_config(backup: &Backup) -> Result<Value, CommandError> {
    let hint = if backup.has_head() {
        "its backup.json contains no configuration: add one under \"config\""
    } else {
        "put the backup.json of the backup beside its file"
    };
    backup.config().filter(Value::is_object).ok_or_else(|| {
        CommandError::message(CommandErrorKind::Refused, "the stream's configuration is unknown").hint(hint)
    })
}

/// Opens a backup of either form.
///
/// # Errors
/// It can't be read.
pub fn read(path: &Path) -> Result<Backup, CommandError> {
    Backup::read(Arc::new(RealDisk), path).map_err(inspect_error)
}
