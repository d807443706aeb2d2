//! `nats-rs stream seal`.

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamConfig;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    #[command(flatten)]
    guard: Guard,
}

/// Seals a stream, for good.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let sealed = StreamConfig { sealed: true, ..jetstream.stream(&args.name).await?.config };
    let question = format!("Make the stream {} read-only? This cannot be undone.", args.name);
    if args.guard.allows(invocation, &question).await? {
        jetstream.update_stream(&sealed).await?;
    } else {
        jetstream.dry_run_update_stream(&sealed).await?;
    }
    let change_report = ChangeReport::new("seal", args.guard.is_dry(), format!("sealed the stream {}", args.name))
        .with("stream", args.name.clone());
    Ok(invocation.output.show(&change_report)?)
}
