//! `nats-rs consumer pause`.

use clock::Timestamp;
use cmd_base::account_flag::AccountFlag;
use cmd_base::argument;
use cmd_base::audience;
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
    /// Time to resume (UTC by default), or duration of the pause
    #[arg(value_parser = argument::future)]
    until: Timestamp,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Pauses a consumer.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream_to_change(invocation).await?;
    let mut until = args.until;
    if args
        .guard
        .allows(invocation, &format!("Pause the consumer {} until {}?", args.name, audience::time(until)))
        .await?
    {
        let paused = jetstream.pause_consumer(&args.stream, &args.name, Some(until)).await?;
        until = paused.pause_until.map_or(until, Into::into);
    } else {
        jetstream.dry_run_pause_consumer(&args.stream, &args.name).await?;
    }
    let change_report = ChangeReport::new(
        "pause",
        args.guard.is_dry(),
        format!("paused the consumer {} until {}", args.name, audience::time(until)),
    )
    .with("stream", args.stream.clone())
    .with("consumer", args.name.clone())
    .with("pause_until", until.to_string());
    Ok(invocation.output.show(&change_report)?)
}
