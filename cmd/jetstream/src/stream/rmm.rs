//! `nats-rs stream rmm`.

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Sequence of the message
    seq: u64,
    /// Do not overwrite the message on disk
    #[arg(long)]
    no_erase: bool,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes a message.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let question = format!("Delete the message {} of the stream {}?", args.seq, args.name);
    if args.guard.allows(invocation, &question).await? {
        jetstream.delete_message(&args.name, args.seq, !args.no_erase).await?;
    } else {
        jetstream.dry_run_delete_message(&args.name, args.seq).await?;
    }
    let sentence = format!("deleted the message {} of the stream {}", args.seq, args.name);
    let change_report = ChangeReport::new("delete_message", args.guard.is_dry(), sentence)
        .with("stream", args.name.clone())
        .with("seq", args.seq)
        .with("erased", !args.no_erase)
        .of_ours();
    Ok(invocation.output.show(&change_report)?)
}
