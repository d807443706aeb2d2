//! `nats-rs stream purge`.

use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::StreamState;
use jetstream_api::request::PurgeRequest;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Only messages of these subjects
    #[arg(long, value_name = "SUBJECT", value_parser = argument::one_subject)]
    subject: Option<String>,
    /// Only messages before this sequence
    #[arg(long, value_name = "SEQUENCE", conflicts_with = "keep", value_parser = clap::value_parser!(u64).range(1..))]
    seq: Option<u64>,
    /// Keep this many of the newest messages
    #[arg(long, value_name = "COUNT")]
    keep: Option<u64>,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes messages.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let filter = args.subject.clone().unwrap_or_default();
    let request = PurgeRequest { seq: args.seq.unwrap_or(0), filter, keep: args.keep.unwrap_or(0) };
    let filter = args.subject.as_deref().unwrap_or(">");
    let state = jetstream.stream_with_subjects(&args.name, filter).await?.state;
    let most = most_affected(&state, &request);
    let what = format!("{} of the stream {}", counted(most, "message"), args.name);
    let is_done = args.guard.allows(invocation, &format!("Delete up to {what}?")).await?;
    // No message is before sequence 1. nats-server 2.10 ignores that bound in memory, and purges the whole subject.
    let purged = if is_done && request.seq != 1 {
        jetstream.purge_stream(&args.name, &request).await?
    } else {
        jetstream.dry_run_purge(&args.name, &request).await?;
        most
    };
    let sentence = match is_done {
        true => format!("deleted {} of the stream {}", counted(purged, "message"), args.name),
        false => format!("deleted up to {what}"),
    };
    if is_done && invocation.personality().is_official() {
        invocation.output.announce(&sentence)?;
        return super::state::show(jetstream.stream(&args.name).await?, invocation);
    }
    let change_report = ChangeReport::new("purge", args.guard.is_dry(), sentence)
        .with("stream", args.name.clone())
        .with("purged", purged);
    Ok(invocation.output.show(&change_report)?)
}

/// The most messages that can go. How many messages of a subject lie before a sequence only the server knows.
fn most_affected(state: &StreamState, request: &PurgeRequest) -> u64 {
    let matching: u64 = state.subjects.values().sum();
    if request.seq > 0 {
        return matching.min(request.seq.saturating_sub(state.first_seq));
    }
    matching.saturating_sub(request.keep)
}
