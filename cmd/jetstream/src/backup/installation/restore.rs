//! `nats-rs backup restore --contexts` and `backup compare`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clock::Timestamp;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_store::backup::installation::{Manifest, Stream};
use cmd_store::backup::{Expected, entries_of, has_backup};

use super::comparison::compare_stream;
use super::logins::{Login, Logins};
use super::report::{DIFFERENT, FAILED, Report, Row};
use crate::backup::early_devices::{EarlyStreams, is_mqtt};
use crate::backup::listing;
use crate::backup::restorable::Restorable;
use crate::backup::restore::{EditArgs, HowArgs};
use crate::backup::together::{Member, Together};

const WRONG_EXISTING: &str = "existing streams were only compared. If an interrupted restore or an early client has created one, \
                              delete it and resume; for MQTT, delete all streams $MQTT_*, and restart the servers at the end";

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
pub(in crate::backup) async fn restore(
    root: &Path,
    contexts: &[String],
    how: &HowArgs,
    edits: &EditArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let manifest = Manifest::read(root)?;
    check_unlisted(root, &manifest, invocation)?;
    let logins = Logins::open(contexts, invocation).await?;
    let logins = logins.assign(&manifest)?;
    let mut existing = BTreeSet::new();
    let mut early = BTreeMap::new();
    for (directory, login) in &logins {
        let mut names = login.jetstream.stream_names("").await?;
        existing.extend(names.iter().map(|name| (*directory, name.clone())));
        names.retain(|name| {
            !how.resume && manifest.streams.iter().any(|it| it.directory == *directory && it.name == *name)
        });
        early.insert(
            *directory,
            EarlyStreams::find(&login.jetstream, names, Timestamp::parse(&manifest.created)).await?,
        );
    }
    let mut members = Vec::new();
    for stream in &manifest.streams {
        let login = logins[stream.directory.as_str()];
        let replaces = early[stream.directory.as_str()].contains(&stream.name);
        let exists = existing.contains(&(stream.directory.as_str(), stream.name.clone())) && !replaces;
        if exists && !how.resume {
            let text = format!("stream {} > {} already exists; nothing was restored", login.account.name, stream.name);
            return Err(CommandError::message(CommandErrorKind::Refused, text)
                .hint("with --resume, existing streams are only compared"));
        }
        let backup = check(root, stream, edits).await.map_err(|error| error.hint("nothing was restored"))?;
        members.push(Member { account: &stream.directory, invocation: &login.invocation, backup, exists, replaces });
    }
    for (directory, streams) in &early {
        streams.confirm(&logins[directory].account.name, how.dry_run, invocation).await?;
    }
    edits.explain_until(members.iter().map(|member| &member.backup), invocation);
    let mut together = Together::new(members);
    let mut rows = Vec::new();
    let mut has_wrong_existing = false;
    for index in together.order.clone() {
        let restored = together.restore(index, how).await;
        let Member { account, backup, exists, .. } = &together.members[index];
        let outcome = match restored {
            Ok(None) if how.dry_run => Ok(("skipped", Vec::new())),
            Ok(Some(_)) if how.dry_run => Ok(("planned", Vec::new())),
            Ok(_) => compare_stream(logins[account], backup, true).await,
            Err(error) => Err(error),
        };
        let mut row = row(logins[account], &manifest.streams[index], outcome);
        has_wrong_existing |= *exists && [DIFFERENT, FAILED].contains(&row.result);
        row.messages = backup.adaptation.survey.kept.msgs;
        row.notes.extend(backup.warnings.iter().map(|warning| warning.text.clone()));
        row.notes.extend(backup.readers_warning(&logins[account].jetstream).map(|warning| warning.text));
        row.emptied.clone_from(&backup.emptied);
        rows.push(row);
    }
    let title = if how.dry_run { "Dry run, nothing was changed" } else { "Restored, and compared with the backup" };
    let finished = Report { title, streams: rows, missing: manifest.missing }.finish(invocation);
    finished.map_err(|error| if has_wrong_existing { error.hint(WRONG_EXISTING) } else { error })
}

/// Names the backups that the manifest does not list. The nightly job may have run against the new, empty cluster.
fn check_unlisted(root: &Path, manifest: &Manifest, invocation: &Invocation) -> Result<(), CommandError> {
    let is_empty = manifest.streams.iter().all(|stream| is_mqtt(&stream.name));
    let listed: BTreeSet<PathBuf> = manifest.streams.iter().map(|stream| stream.path(root)).collect();
    for directory in manifest.accounts.iter().map(|account| root.join(&account.directory)).filter(|it| it.is_dir()) {
        for path in entries_of(&directory)?.iter().filter(|path| !listed.contains(*path) && has_backup(path)) {
            if is_empty {
                listing::check_any_is_current(&directory, &listing::backups_in(&directory)?)?;
            }
            invocation.remark(&format!("Skipping {}: it is not part of the last backup", path.display()));
        }
    }
    Ok(())
}

/// Compares all streams of a manifest with their backups.
pub(in crate::backup) async fn compare(args: &CompareArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let manifest = Manifest::read(&args.backup)?;
    let logins = Logins::open(&args.contexts, invocation).await?;
    let logins = logins.assign(&manifest)?;
    let mut rows = Vec::new();
    for stream in &manifest.streams {
        let login = logins[stream.directory.as_str()];
        let outcome = match check(&args.backup, stream, &EditArgs::default()).await {
            Ok(backup) => compare_stream(login, &backup, false).await,
            Err(error) => Err(error),
        };
        rows.push(row(login, stream, outcome));
    }
    Report { title: "Compared with the backup", streams: rows, missing: manifest.missing }.finish(invocation)
}

async fn check(root: &Path, stream: &Stream, edits: &EditArgs) -> Result<Restorable, CommandError> {
    let path = stream.path(root);
    let name = &stream.name;
    let backup = Restorable::check(&path, Expected::Listed(stream.clone()), edits).await?;
    if backup.config.name == *name {
        return Ok(backup);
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
    Row {
        account: login.account.name.clone(),
        stream: stream.name.clone(),
        result,
        messages,
        consumers,
        notes,
        emptied: Vec::new(),
    }
}
