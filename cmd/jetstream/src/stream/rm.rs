//! `nats-rs stream rm`.

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::ErrorCode;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes a stream, also one that is offline.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let state = match jetstream.stream(&args.name).await {
        Ok(info) => Some(info.state),
        Err(client::Error::Api { error })
            if error.is(ErrorCode::StreamOfflineReason) || error.is(ErrorCode::StreamOffline) =>
        {
            None
        }
        Err(error) => return Err(error.into()),
    };
    let losses = state.as_ref().map_or_else(
        || "all its content, which is unknown because the stream is offline".to_owned(),
        |state| format!("{} and {}", counted(state.messages, "message"), counted(state.consumer_count, "consumer")),
    );
    let question = format!("Delete the stream {} with {losses}?", args.name);
    if args.guard.allows(invocation, &question).await? {
        jetstream.delete_stream(&args.name).await?;
    }
    let sentence = format!("deleted the stream {} with {losses}", args.name);
    let mut change_report =
        ChangeReport::new("delete", args.guard.is_dry(), sentence).with("stream", args.name.clone()).of_ours();
    if let Some(state) = state {
        change_report = change_report.with("messages", state.messages).with("consumers", state.consumer_count);
    }
    Ok(invocation.output.show(&change_report)?)
}
