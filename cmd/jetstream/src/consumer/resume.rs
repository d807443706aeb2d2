//! `nats-rs consumer resume`.

use cmd_base::account_flag::AccountFlag;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Lets a consumer go on.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream_to_change(invocation).await?;
    if args.guard.allows(invocation, &format!("Resume the consumer {}?", args.name)).await? {
        jetstream.pause_consumer(&args.stream, &args.name, None).await?;
    } else {
        jetstream.dry_run_pause_consumer(&args.stream, &args.name).await?;
    }
    let change_report = ChangeReport::new("resume", args.guard.is_dry(), format!("resumed the consumer {}", args.name))
        .with("stream", args.stream.clone())
        .with("consumer", args.name.clone());
    Ok(invocation.output.show(&change_report)?)
}
