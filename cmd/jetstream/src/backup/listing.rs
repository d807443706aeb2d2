//! Which of the backups in an account's directory belong to its last backup.
//!
//! `--resume` leaves the directories of deleted streams, since they may be wanted one day. A restore of the account must not bring them
//! back: they may hold the subjects of the streams that have replaced them.

use std::io;
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_store::backup::installation::{self, Manifest};
use cmd_store::backup::{Expected, entries_of, has_backup};

/// An empty file in the backup of a stream that a later backup of its account has not found. The official tool accepts no file beside
/// those directories.
const DELETED_FILE: &str = "nats-rs-deleted";

/// Returns the backups of an account, each with what it must have; `None` for a deleted stream.
pub(super) fn backups_in(directory: &Path) -> Result<Vec<(PathBuf, Option<Expected>)>, CommandError> {
    let mut paths = entries_of(directory)?;
    paths.retain(|path| has_backup(path));
    let absolute = std::fs::canonicalize(directory).map_err(|error| CommandError::unreadable(directory, &error))?;
    let root = absolute.parent().filter(|root| root.join(installation::FILE).exists());
    let manifest = root.and_then(|root| {
        let warn = |error: &CommandError| {
            let cause = error.summary();
            incomplete::warn(&format!(
                "without the manifest, streams can be missing, and deleted ones return: {cause}"
            ));
        };
        Manifest::read(root).inspect_err(warn).ok()
    });
    let account = manifest.iter().flat_map(|it| &it.accounts).find(|it| absolute.ends_with(&it.directory));
    let listed: Vec<&installation::Stream> = manifest
        .iter()
        .flat_map(|it| &it.streams)
        .filter(|it| account.is_some_and(|own| own.directory == it.directory))
        .collect();
    paths.extend(listed.iter().map(|stream| directory.join(&stream.name)));
    paths.sort_unstable();
    paths.dedup();
    let written = |path: &Path| path.metadata().and_then(|found| found.modified()).ok();
    let expected = |path: &Path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if path.join(DELETED_FILE).exists() {
            return None;
        }
        let Some(((manifest, account), root)) = manifest.as_ref().zip(account).zip(root) else {
            return Some(Expected::Config);
        };
        if let Some(stream) = listed.iter().find(|stream| stream.name == name) {
            return Some(Expected::Listed((*stream).clone()));
        }
        // Its last backup has failed, or it was saved by itself afterwards.
        let has_failed = manifest.missing.iter().any(|text| text.starts_with(&format!("{} > {name}: ", account.name)));
        let began = clock::Timestamp::parse(&manifest.created);
        let is_later = match cmd_store::backup::StreamManifest::read(path) {
            Ok(Some(own)) => own.created() > began,
            Ok(None) | Err(_) => written(path) > written(&root.join(installation::FILE)),
        };
        (has_failed || is_later).then_some(Expected::Config)
    };
    Ok(paths.into_iter().map(|path| (expected(&path), path)).map(|(expected, path)| (path, expected)).collect())
}

/// Fails if a directory has only the backups of deleted streams. A restore would report success, and restore nothing.
pub(super) fn check_any_is_current(
    directory: &Path,
    backups: &[(PathBuf, Option<Expected>)],
) -> Result<(), CommandError> {
    let (current, deleted): (Vec<_>, Vec<_>) = backups.iter().partition(|(_, expected)| expected.is_some());
    if deleted.is_empty() || current.iter().any(|(path, _)| shows_use(path)) {
        return Ok(());
    }
    let text = format!("the last backup to {} has found none of its streams", directory.display());
    Err(CommandError::message(CommandErrorKind::NotFound, text)
        .hint("if it ran against an empty server, restore each stream with 'nats-rs backup restore DIRECTORY/STREAM'"))
}

/// Marks the backups in a directory whose streams `exists` does not know.
///
/// It marks none if it knows none. The nightly job then runs against a new, empty cluster, just when the backups are needed.
pub(super) fn mark_deleted(directory: &Path, exists: impl Fn(&str) -> bool) -> Result<(), CommandError> {
    let backups = entries_of(directory)?.into_iter().filter(|path| has_backup(path));
    let (kept, deleted): (Vec<_>, Vec<_>) =
        backups.partition(|path| exists(&path.file_name().unwrap_or_default().to_string_lossy()));
    if !kept.iter().any(|path| shows_use(path)) {
        return Ok(());
    }
    for path in &deleted {
        cmd_base::local_file::write(path.join(DELETED_FILE), b"")
            .map_err(|error| CommandError::unwritable(path, &error))?;
    }
    Ok(())
}

/// The streams of MQTT do not show that a server is in use: the first device creates them on an empty one too.
fn shows_use(backup: &Path) -> bool {
    !super::early_devices::is_mqtt(&backup.file_name().unwrap_or_default().to_string_lossy())
}

/// Removes that mark from the backup of a stream that exists again.
pub(super) fn unmark(path: &Path) -> Result<(), CommandError> {
    match std::fs::remove_file(path.join(DELETED_FILE)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(CommandError::unwritable(path, &error)),
        Ok(()) | Err(_) => Ok(()),
    }
}
