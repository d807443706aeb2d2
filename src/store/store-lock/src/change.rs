//! Takes a store that no server runs on, to change its files.

use std::sync::Arc;

use disk::{DirLock, Disk, RealDisk};
use level::Level;
use store::{CreationJournal, JournalError, LevelError, MessageJournal, StorePaths};

use crate::{Holder, hold, survey};

/// Why a store cannot be changed.
#[derive(Debug, thiserror::Error)]
pub enum HoldError {
    #[error("the store is in use: {0}")]
    InUse(Holder),
    #[error("cannot determine whether a server is using the store: {0}")]
    MayBeInUse(String),
    #[error(transparent)]
    Lock(disk::Error),
    #[error(transparent)]
    Level(#[from] LevelError),
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// Records of the journal do not fit their streams. They are in files of their own now.
    #[error("{}", .0.join("; "))]
    SetAside(Vec<String>),
    /// Blocks could not take the records of the journal.
    #[error("{}", .0.join("; "))]
    NotReplayed(Vec<String>),
    #[error(transparent)]
    Store(#[from] store::Error),
}

impl HoldError {
    /// What the operator can do.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::InUse(_) => Some("stop the server first"),
            Self::MayBeInUse(_) => Some("if no server uses it, confirm that with --server-stopped"),
            Self::SetAside(_) => Some(
                "the rest of the journal was replayed; repeat the command to continue. Export these records with \
                 'nats-rs store export DIR STREAM --set-aside --to-file FILE', publish them with 'nats-rs stream import', \
                 then remove the files with 'nats-rs store orphans rm'",
            ),
            Self::NotReplayed(_) => Some("remove the cause, and repeat the command"),
            Self::Lock(_) | Self::Level(_) | Self::Journal(_) | Self::Store(_) => None,
        }
    }
}

/// Holds a store until the result is dropped, and completes what a crash has left in its journals. `remark` learns what became
/// of the journal of messages.
///
/// # Errors
/// A process uses the store or may use it, a newer build has written it, or the journals cannot be completed.
pub fn hold_for_change(
    paths: &StorePaths,
    is_server_stopped: bool,
    remark: &mut dyn FnMut(&str),
) -> Result<DirLock, HoldError> {
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let held = hold_if_unused(paths, is_server_stopped)?;
    store::check_level(&disk, paths, Level::SUPPORTED)?;
    store::sync_names(&*disk, paths)?;
    replay_journal(paths, remark)?;
    // Otherwise the next server would create again what the caller removes.
    CreationJournal::new(disk, paths).recover().map_err(store::Error::from)?;
    Ok(held)
}

/// As [`hold_for_change`], but it reads no file of the store.
///
/// # Errors
/// A process uses the store or may use it, or the lock cannot be written.
pub fn hold_if_unused(paths: &StorePaths, is_server_stopped: bool) -> Result<DirLock, HoldError> {
    refuse_if_used(paths, is_server_stopped)?;
    hold(&paths.own_dir(), "nats-rs store").map_err(HoldError::Lock)
}

/// Refuses a store that a process uses. It also refuses one that a server may use, unless the operator says that it is stopped.
///
/// # Errors
/// [`HoldError::InUse`] or [`HoldError::MayBeInUse`].
pub fn refuse_if_used(paths: &StorePaths, is_server_stopped: bool) -> Result<(), HoldError> {
    let survey = survey(&paths.own_dir(), &paths.jetstream);
    if let Some(holder) = survey.holders.into_iter().next() {
        return Err(HoldError::InUse(holder));
    }
    match survey.doubt {
        Some(doubt) if !is_server_stopped => Err(HoldError::MayBeInUse(doubt)),
        Some(_) | None => Ok(()),
    }
}

/// Replays and empties the journal of messages, as a start does.
fn replay_journal(paths: &StorePaths, remark: &mut dyn FnMut(&str)) -> Result<(), HoldError> {
    let writes = |count: u64| if count == 1 { "1 write".to_owned() } else { format!("{count} writes") };
    let (journal, replay) = MessageJournal::open(Arc::new(RealDisk), paths)?;
    if replay.writes > 0 {
        remark(&format!("Replayed {} from the journal.", writes(replay.writes)));
    }
    if replay.dropped > 0 {
        remark(&format!("Dropped {} from the journal, for streams that no longer exist.", writes(replay.dropped)));
    }
    let mut problems: Vec<String> = replay.set_aside.iter().map(ToString::to_string).collect();
    let failed = journal.failed_blocks();
    if !failed.is_empty() {
        problems.extend(failed.iter().map(ToString::to_string));
        return Err(HoldError::NotReplayed(problems));
    }
    if !problems.is_empty() {
        return Err(HoldError::SetAside(problems));
    }
    Ok(())
}
