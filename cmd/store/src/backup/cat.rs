//! `nats-rs backup cat`.

use std::ops::ControlFlow;
use std::path::PathBuf;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::PartialArgs;
use crate::store::{Message, ReadError, SelectionArgs};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Backup: its file, or the directory with stream.tar.s2
    backup: PathBuf,
    #[command(flatten)]
    selection: SelectionArgs,
    #[command(flatten)]
    partial: PartialArgs,
    /// Print only message bodies, unchanged, each followed by a line break
    #[arg(long)]
    raw: bool,
}

/// Prints messages.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let backup = args.partial.read(&args.backup)?;
    let mut left = args.selection.count_max();
    let mut printed = args.selection.selection();
    if !args.raw {
        invocation.output.expect_records();
    }
    let outcome: Result<(), ReadError> = backup.for_each(&args.selection.selection(), |found| {
        if left == 0 {
            return Ok(ControlFlow::Break(()));
        }
        left -= 1;
        if left == 0 {
            printed.last_seq = Some(found.record.seq);
        }
        if args.raw {
            invocation.output.bytes(found.record.payload)?;
            invocation.output.bytes(b"\n")?;
        } else {
            let message = Message::of(&found);
            invocation.output.record(&message, |style| cmd_base::output::harmless(&message.text(), style))?;
        }
        Ok(ControlFlow::Continue(()))
    });
    outcome?;
    super::check_complete(&backup, &printed)
}
