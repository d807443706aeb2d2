//! `nats-rs object del`.

use client::ObjectStore;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity;
use jetstream_api::request::PurgeRequest;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Name of the object; if omitted, the whole store is deleted
    object: Option<String>,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes an object or a store.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    let is_dry = args.guard.is_dry();
    let change_report = match &args.object {
        Some(object) => {
            let info = store.object(object).await?.filter(|info| !info.deleted);
            let info = info.ok_or_else(|| super::info::unknown(&args.bucket, object))?;
            let what = format!("the object {} > {object} of {}", args.bucket, quantity::bytes(info.size));
            if args.guard.allows(invocation, &format!("Delete {what}?")).await? {
                store.delete(object).await?;
            } else {
                jetstream.dry_run_purge(&store.info().config.name, &PurgeRequest::default()).await?;
            }
            ChangeReport::new("delete", is_dry, format!("deleted {what}"))
                .with("object", object.clone())
                .with("size", info.size)
        }
        None => {
            let bytes = store.info().state.bytes;
            let what = format!("the store {} with {}", args.bucket, quantity::bytes(bytes));
            if args.guard.allows(invocation, &format!("Delete {what}?")).await? {
                jetstream.delete_stream(&store.info().config.name).await?;
            }
            ChangeReport::new("delete", is_dry, format!("deleted {what}")).with("bytes", bytes)
        }
    };
    Ok(invocation.output.show(&change_report.with("bucket", args.bucket.clone()))?)
}
