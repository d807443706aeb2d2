//! Rejects a store that another process has open.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use disk::{DirLock, RealDisk};
use store::CreationJournal;
use store_inspect::layout::StoreRoot;
use store_lock::{HoldError, Survey};

/// Looks for users of a store.
pub(super) fn survey(root: &StoreRoot) -> Survey {
    store_lock::survey(&root.own_dir(), &root.jetstream)
}

/// Refuses a store that a process uses or may use, or that a newer build has written; else holds it until dropped. `remark`
/// learns what became of the journal.
pub(super) fn hold(
    root: &StoreRoot,
    is_server_stopped: bool,
    mut remark: impl FnMut(&str),
) -> Result<DirLock, CommandError> {
    store_lock::hold_for_change(&root.paths(), is_server_stopped, &mut remark).map_err(command_error)
}

/// As [`hold`], but it reads no file of the store.
pub(super) fn lock(root: &StoreRoot, is_server_stopped: bool) -> Result<DirLock, CommandError> {
    store_lock::hold_if_unused(&root.paths(), is_server_stopped).map_err(command_error)
}

fn command_error(error: HoldError) -> CommandError {
    let kind = match error {
        HoldError::InUse(_)
        | HoldError::MayBeInUse(_)
        | HoldError::Lock(_)
        | HoldError::Level(_)
        | HoldError::Journal(_) => CommandErrorKind::Refused,
        HoldError::SetAside(_) => CommandErrorKind::Findings,
        HoldError::NotReplayed(_) | HoldError::Store(_) => CommandErrorKind::Failed,
    };
    match error.hint() {
        Some(hint) => CommandError::new(kind, error).hint(hint),
        None => CommandError::new(kind, error),
    }
}

/// Returns the directories of the streams and consumers that a crash has left only in the server's journal.
pub(super) fn unfinished(root: &StoreRoot) -> Vec<PathBuf> {
    CreationJournal::new(Arc::clone(&root.disk), &root.paths()).unfinished().unwrap_or_default()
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
    store_lock::refuse_if_used(&root.paths(), is_server_stopped).map_err(command_error)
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
