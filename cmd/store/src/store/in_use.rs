//! Rejects a store that another process has open.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use disk::{DirLock, RealDisk};
use level::Level;
use store::CreationJournal;
use store_inspect::layout::StoreRoot;
use store_lock::Survey;

/// Looks for users of a store.
pub(super) fn survey(root: &StoreRoot) -> Survey {
    store_lock::survey(&root.own_dir(), &root.jetstream)
}

/// Refuses a store that a process uses or may use, or that a newer build has written; else holds it until dropped. `remark`
/// learns what became of the journal.
pub(super) fn hold(
    root: &StoreRoot,
    is_server_stopped: bool,
    remark: impl FnMut(&str),
) -> Result<DirLock, CommandError> {
    let held = lock(root, is_server_stopped)?;
    store::check_level(&root.disk, &root.paths(), Level::SUPPORTED)
        .map_err(|error| CommandError::new(CommandErrorKind::Refused, error))?;
    store::sync_names(&*root.disk, &root.paths())
        .map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    super::journal::replay(&root.paths(), remark)?;
    // Otherwise the next server would create again what this command removes.
    journal(root).recover().map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    Ok(held)
}

/// As [`hold`], but it reads no file of the store.
pub(super) fn lock(root: &StoreRoot, is_server_stopped: bool) -> Result<DirLock, CommandError> {
    refuse_if_used(root, is_server_stopped)?;
    store_lock::hold(&root.own_dir(), "nats-rs store")
        .map_err(|error| CommandError::new(CommandErrorKind::Refused, error))
}

fn journal(root: &StoreRoot) -> Arc<CreationJournal> {
    CreationJournal::new(Arc::clone(&root.disk), &root.paths())
}

/// Returns the directories of the streams and consumers that a crash has left only in the server's journal.
pub(super) fn unfinished(root: &StoreRoot) -> Vec<PathBuf> {
    journal(root).unfinished().unwrap_or_default()
}

/// Warns of those.
pub(super) fn warn_of_unfinished(root: &StoreRoot, invocation: &Invocation) {
    for dir in unfinished(root) {
        invocation.remark(&format!(
            "warning: {} was created just before a crash and is incomplete; start 'nats-rs serve' once to complete it",
            root.relative(&dir)
        ));
    }
}

/// Refuses a store that a server uses, or may use.
pub(super) fn refuse_if_used(root: &StoreRoot, is_server_stopped: bool) -> Result<(), CommandError> {
    let survey = survey(root);
    if let Some(holder) = survey.holders.first() {
        let message = format!("the store is in use: {holder}");
        return Err(CommandError::message(CommandErrorKind::Refused, message).hint("stop the server first"));
    }
    if let Some(doubt) = survey.doubt.filter(|_| !is_server_stopped) {
        let message = format!("cannot determine whether a server is using the store: {doubt}");
        let error = CommandError::message(CommandErrorKind::Refused, message);
        return Err(error.hint("if no server uses it, confirm that with --server-stopped"));
    }
    Ok(())
}

/// Takes the lock of a directory that may hold a store already.
pub(crate) fn hold_dir(
    store_dir: &Path,
    is_server_stopped: bool,
    invocation: &Invocation,
) -> Result<DirLock, CommandError> {
    let jetstream = store_dir.join("jetstream");
    fs::create_dir_all(&jetstream).map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("cannot create {}: {error}", jetstream.display()))
    })?;
    let (root, _) = StoreRoot::find(Arc::new(RealDisk), store_dir).map_err(super::inspect_error)?;
    hold(&root, is_server_stopped, |line| invocation.remark(line))
}
