//! `nats-rs object watch`.

use std::pin::pin;

use client::ObjectStore;
use cmd_base::audience;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::escaped_line;
use cmd_base::quantity;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Exit after this many changes
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
}

/// Shows the objects that are there, then changes until it is interrupted.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let mut watch = ObjectStore::open(&jetstream, &args.bucket).await?.watch().await?;
    let mut stop = pin!(invocation.interrupted());
    invocation.output.expect_records();
    let mut shown = 0;
    while args.count.is_none_or(|count| shown < count) {
        let info = tokio::select! {
            biased;
            _ = &mut stop => break,
            info = invocation.output.flush_unless_ready(watch.next()) => info??,
        };
        let chunks = |count| quantity::counted(count, "chunk");
        invocation.output.record(&info, |_| {
            let time = info.mtime.map_or_else(String::new, audience::time);
            let name = escaped_line(&info.name);
            let size = quantity::bytes(info.size);
            match info.deleted {
                true => format!("[{time}] DEL {} > {name}\n", args.bucket),
                false => format!("[{time}] PUT {} > {name}: {size} in {}\n", args.bucket, chunks(info.chunks as u64)),
            }
        })?;
        shown += 1;
    }
    watch.close().await;
    Ok(())
}
