//! `nats-rs backup restore --contexts` and `backup compare`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;

use super::comparison::compare_stream;
use super::logins::{Login, Logins};
use super::manifest::{Manifest, Stream};
use super::report::{FAILED, Report, Row};
use crate::backup::restore::{EditArgs, HowArgs, head, name_of, one, verify_manifest};

/// Arguments of `backup compare`.
#[derive(Debug, clap::Args)]
pub struct CompareArgs {
    /// Directory that 'backup create --contexts' has written
    backup: PathBuf,
    /// One context for each account; ACCOUNT=CONTEXT compares an account of the backup with another one
    #[arg(long, value_name = "CONTEXT,...", value_delimiter = ',', required = true)]
    contexts: Vec<String>,
}

/// Restores all streams of a manifest, and compares each with its backup. It starts only if all files are intact.
///
/// The manifest lists mirrors before their origins, so a mirror is compared before it can change.
pub(in crate::backup) async fn restore(
    root: &Path,
    contexts: &[String],
    how: &HowArgs,
    edits: &EditArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let manifest = Manifest::read(root)?;
    let logins = Logins::open(contexts, invocation).await?;
    let logins = logins.assign(&manifest)?;
    let mut existing = BTreeSet::new();
    for (directory, login) in &logins {
        existing.extend(login.jetstream.stream_names("").await?.into_iter().map(|name| (*directory, name)));
    }
    let mut plan = Vec::new();
    for stream in &manifest.streams {
        let login = logins[stream.directory.as_str()];
        let path = stream.path(root);
        let exists = existing.contains(&(stream.directory.as_str(), stream.name.clone()));
        if exists && !how.resume {
            let text = format!("stream {} > {} already exists; nothing was restored", login.account.name, stream.name);
            return Err(CommandError::message(CommandErrorKind::Refused, text)
                .hint("with --resume, existing streams are only compared"));
        }
        let edits = edits.clone();
        let name = stream.name.clone();
        let checked = interruptible(move || check_files(&path, &edits, &name)).await;
        checked.map_err(|error| error.hint("nothing was restored"))?;
        plan.push((stream, login, exists));
    }
    let mut rows = Vec::new();
    for (stream, login, exists) in plan {
        let path = stream.path(root);
        let restored = if exists { Ok(()) } else { one(&path, how, edits, &login.invocation).await.map(drop) };
        let outcome = match restored {
            Ok(()) if how.dry_run => Ok((if exists { "skipped" } else { "planned" }, Vec::new())),
            Ok(()) => compare_stream(login, &path, edits).await,
            Err(error) => Err(error),
        };
        rows.push(row(login, stream, outcome));
    }
    let title = if how.dry_run { "Dry run, nothing was changed" } else { "Restored, and compared with the backup" };
    Report { title, streams: rows, missing: manifest.missing }.finish(invocation)
}

/// Compares all streams of a manifest with their backups.
pub(in crate::backup) async fn compare(args: &CompareArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let manifest = Manifest::read(&args.backup)?;
    let logins = Logins::open(&args.contexts, invocation).await?;
    let logins = logins.assign(&manifest)?;
    let mut rows = Vec::new();
    for stream in &manifest.streams {
        let login = logins[stream.directory.as_str()];
        rows.push(row(login, stream, compare_stream(login, &stream.path(&args.backup), &EditArgs::default()).await));
    }
    Report { title: "Compared with the backup", streams: rows, missing: manifest.missing }.finish(invocation)
}

fn check_files(path: &Path, edits: &EditArgs, name: &str) -> Result<(), CommandError> {
    verify_manifest(path)?;
    if name_of(&head(path, edits)?) == name {
        return Ok(());
    }
    Err(CommandError::message(
        CommandErrorKind::Failed,
        format!("{} would not restore the stream {name}", path.display()),
    ))
}

fn row(login: &Login, stream: &Stream, outcome: Result<(&'static str, Vec<String>), CommandError>) -> Row {
    let (result, notes) = outcome.unwrap_or_else(|error| (FAILED, vec![error.summary()]));
    let messages = stream.messages;
    let consumers = stream.consumers;
    Row { account: login.account.name.clone(), stream: stream.name.clone(), result, messages, consumers, notes }
}
