//! `nats-rs kv del`.

use client::KeyValue;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key; if omitted, the whole bucket is deleted
    key: Option<String>,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes a key, which keeps its history, or a bucket.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let is_dry = args.guard.is_dry();
    let change_report = match &args.key {
        Some(key) => {
            bucket.check_delete(key)?;
            if args.guard.allows(invocation, &format!("Delete the key {} > {key}?", args.bucket)).await? {
                bucket.delete(key).await?;
            }
            ChangeReport::new("delete", is_dry, format!("deleted the key {} > {key}", args.bucket))
                .with("key", key.clone())
        }
        None => {
            let state = &bucket.info().state;
            let values = counted(state.messages, "value");
            if args.guard.allows(invocation, &format!("Delete the bucket {} with {values}?", args.bucket)).await? {
                jetstream.delete_stream(&bucket.info().config.name).await?;
            }
            ChangeReport::new("delete", is_dry, format!("deleted the bucket {} with {values}", args.bucket))
                .with("values", state.messages)
        }
    };
    Ok(invocation.output.show(&change_report.with("bucket", args.bucket.clone()).of_ours())?)
}
