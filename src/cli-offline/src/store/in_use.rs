//! Rejects a store that another process has open.

use std::fs;
use std::path::Path;

use cli_base::error::{CommandError, CommandErrorKind};
use disk::{DirLock, RealDisk};
use store_holders::Survey;
use store_inspect::layout::StoreRoot;

/// Looks for users of a store.
pub(super) fn survey(root: &StoreRoot) -> Survey {
    store_holders::survey(&root.own_dir(), &root.jetstream)
}

/// Refuses a store that somebody uses, or may use; else holds it until dropped.
pub(super) fn hold(root: &StoreRoot, is_server_stopped: bool) -> Result<DirLock, CommandError> {
    refuse_if_used(root, is_server_stopped)?;
    store_holders::hold(&root.own_dir(), "nats-rs store")
        .map_err(|error| CommandError::new(CommandErrorKind::Refused, error))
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
pub(crate) fn hold_dir(store_dir: &Path, is_server_stopped: bool) -> Result<DirLock, CommandError> {
    let jetstream = store_dir.join("jetstream");
    fs::create_dir_all(&jetstream).map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("cannot create {}: {error}", jetstream.display()))
    })?;
    let (root, _) = StoreRoot::find(std::sync::Arc::new(RealDisk), store_dir).map_err(super::inspect_error)?;
    hold(&root, is_server_stopped)
}
