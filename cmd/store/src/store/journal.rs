//! The message journal of a server that has crashed. After a power failure, it has acknowledged messages that the blocks lack.

use std::path::Path;
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::{incomplete, quantity, shell};
use store::{JOURNAL_DIRECTORY, JournalError, MessageJournal, SetAside, StorePaths};
use store_inspect::finding::{Finding, FindingKind, FindingPlace, Severity};
use store_inspect::layout::StoreRoot;

use super::in_use;
use crate::cluster::Overlay;

/// Returns the store as a replay would leave it, and what a replay could not do. It warns if that store differs from the files.
pub(super) fn replayed_view(root: StoreRoot, invocation: &Invocation) -> (StoreRoot, Vec<Finding>) {
    let finding = |account: &str, stream: &str, message: String| {
        let place =
            FindingPlace { account, stream, consumer: None, file: root.relative(&root.resolve(JOURNAL_DIRECTORY)) };
        Finding::new(Severity::Error, FindingKind::Journal, &place, message)
    };
    let view = Arc::new(Overlay::default());
    let (journal, replay) = match MessageJournal::open(view.clone(), &root.paths()) {
        Ok(opened) => opened,
        Err(error) => {
            let unreadable = finding("", "", error.to_string())
                .effect("the server does not start")
                .next("remove the cause; removing the journal's files gives up the messages that only they have");
            return (root, vec![unreadable]);
        }
    };
    let mut findings = Vec::new();
    for error in journal.failed_blocks() {
        // The path ends with ACCOUNT/streams/STREAM/msgs/BLOCK.
        let name = |from_end| error.path.iter().nth_back(from_end).unwrap_or_default().to_string_lossy();
        let failed = finding(&name(4), &name(2), error.to_string());
        findings.push(failed.effect("its stream stays offline").next("remove the cause"));
    }
    for SetAside { account, stream, .. } in &replay.set_aside {
        let name = quantity::one_line(&format!("{account} > {stream}"));
        let message =
            format!("the journal does not fit the stream '{name}', which was changed or damaged after a crash");
        findings.push(
            finding(account, stream, message)
                .effect("after a power failure, it may lack acknowledged messages")
                .next("export them with 'nats-rs store export DIR STREAM --set-aside --to-file FILE'"),
        );
    }
    if replay.writes == 0 {
        return (root, findings);
    }
    invocation.remark(&format!(
        "warning: the latest messages are only in the journal, and are included here; nats-server needs this first: {}",
        prepare_command(&root.store_dir)
    ));
    (StoreRoot { disk: view, ..root }, findings)
}

/// Returns the store with the files that the next replay would set aside. A running server has replayed its journal already.
pub(super) fn with_set_aside(root: StoreRoot) -> StoreRoot {
    if !in_use::survey(&root).holders.is_empty() {
        return root;
    }
    let view = Arc::new(Overlay::default());
    if let Err(error) = MessageJournal::open(view.clone(), &root.paths()) {
        incomplete::warn(&error.to_string());
    }
    StoreRoot { disk: view, ..root }
}

/// Returns how many writes the blocks lack. It changes nothing.
pub(super) fn missing_writes(paths: &StorePaths) -> Result<u64, CommandError> {
    let (_, replay) = MessageJournal::open(Arc::new(Overlay::default()), paths).map_err(refused)?;
    Ok(replay.writes)
}

/// Refuses a store that is to be copied file by file, if its blocks lack messages.
pub(super) fn refuse_if_incomplete(paths: &StorePaths) -> Result<(), CommandError> {
    if missing_writes(paths)? == 0 {
        return Ok(());
    }
    let store_dir = &paths.store_dir;
    let message = format!("the latest messages of {} are only in its journal", store_dir.display());
    Err(CommandError::message(CommandErrorKind::Refused, message).hint_command("replay it", prepare_command(store_dir)))
}

fn refused(error: JournalError) -> CommandError {
    CommandError::new(CommandErrorKind::Refused, error)
}

fn prepare_command(store_dir: &Path) -> shell::Command {
    shell::Command::new(["store", "prepare-for-go"]).name(&store_dir.to_string_lossy())
}
