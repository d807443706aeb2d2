//! `nats-rs object seal`.

use client::ObjectStore;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamConfig;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    #[command(flatten)]
    guard: Guard,
}

/// Seals a store, which cannot be undone.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let config = ObjectStore::open(&jetstream, &args.bucket).await?.info().config.clone();
    let sealed = StreamConfig { sealed: true, ..config };
    let question = format!("Make the store {} read-only? This cannot be undone", args.bucket);
    if args.guard.allows(invocation, &question).await? {
        jetstream.update_stream(&sealed).await?;
    } else {
        jetstream.dry_run_update_stream(&sealed).await?;
    }
    let change_report = ChangeReport::new("seal", args.guard.is_dry(), format!("sealed the store {}", args.bucket))
        .with("bucket", args.bucket.clone());
    Ok(invocation.output.show(&change_report)?)
}
