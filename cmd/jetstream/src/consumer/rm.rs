//! `nats-rs consumer rm`.

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::ErrorCode;

use super::dead_letter_stream::warn_of_waiting;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes a consumer, also one that the server keeps offline.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let unprocessed = match jetstream.consumer(&args.stream, &args.name).await {
        Ok(info) => {
            warn_of_waiting(&info, invocation);
            Some(info.num_pending)
        }
        Err(client::Error::Api { error }) if error.is(ErrorCode::ConsumerOfflineReason) => None,
        Err(error) => return Err(error.into()),
    };
    let left = unprocessed
        .map_or_else(|| "its state, which is offline".to_owned(), |left| counted(left, "unprocessed message"));
    if args.guard.allows(invocation, &format!("Delete the consumer {} with {left}?", args.name)).await? {
        jetstream.delete_consumer(&args.stream, &args.name).await?;
    }
    let sentence = format!("deleted the consumer {} of the stream {}, with {left}", args.name, args.stream);
    let mut change_report = ChangeReport::new("delete", args.guard.is_dry(), sentence)
        .with("stream", args.stream.clone())
        .with("consumer", args.name.clone())
        .of_ours();
    if let Some(left) = unprocessed {
        change_report = change_report.with("unprocessed", left);
    }
    Ok(invocation.output.show(&change_report)?)
}
