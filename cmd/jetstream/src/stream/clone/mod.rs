//! `nats-rs stream clone`.
//!
//! Within one account, the server copies the messages through a mirror, which keeps their sequences and times. For another
//! context, this command reads and publishes them. It does that for a work queue too, because a mirror would take its jobs.

mod mirror;
mod publish;
mod settings;
mod sources;

use std::time::Duration;

use client::{JetStream, removed_count, same_stream};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::{RetentionPolicy, StreamConfig, StreamInfo};
use tokio::time::Instant;

use super::config_flags::ConfigFlags;
use super::info::StreamView;

/// Time between two looks at how far the server has come.
const LOOK_INTERVAL: Duration = Duration::from_millis(100);
/// How much later than its copy a stream may remove an expired message.
const EXPIRY_DELAY_MAX: Duration = Duration::from_secs(3);

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Stream to clone
    #[arg(id = "cloned", value_name = "SOURCE")]
    source: String,
    /// Name of the new stream
    destination: String,
    /// Saved context for the new stream; messages then pass through this command and get new sequences
    #[arg(long, value_name = "NAME")]
    to_context: Option<String>,
    /// Accepted for clarity: messages are always cloned; use 'stream copy' to omit them
    #[arg(long, hide = true)]
    data: bool,
    /// Keep the new stream as a mirror of the old one
    #[arg(long, conflicts_with = "to_context")]
    follow: bool,
    /// Maximum time without progress
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "30s")]
    idle_timeout: Duration,
    #[command(flatten)]
    flags: ConfigFlags,
}

/// One run of the command.
struct Cloning<'a> {
    args: &'a Args,
    from: JetStream,
    to: JetStream,
    /// The original at the start.
    source: StreamInfo,
    /// The configuration of the finished copy.
    wanted: StreamConfig,
    invocation: &'a Invocation,
}

/// Creates a stream with configuration and messages of another.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let from = invocation.jetstream().await?;
    let to = match &args.to_context {
        Some(context) => invocation.jetstream_of(Some(context)).await?,
        None => from.clone(),
    };
    let source = from.stream(&args.source).await?;
    let unfinished = to.unfinished_stream(&args.destination).await?;
    let has_consumers = !unfinished.is_new() && to.stream(&args.destination).await?.state.consumer_count > 0;
    let is_mirrored = args.to_context.is_none() && source.config.retention != RetentionPolicy::WorkQueue;
    // Published messages lose the header that says how far a source was read.
    let sources = if is_mirrored {
        sources::shareable(&source.config, &from).await?
    } else if args.to_context.is_some() && source.state.last_seq == 0 {
        source.config.sources.clone()
    } else {
        Vec::new()
    };
    let (wanted, notes) = settings::of_copy(args, &source, sources, has_consumers)?;
    if !args.follow {
        settings::check(&wanted, &to).await?;
    }
    if unfinished.is_new() {
        settings::check_room(&source, &wanted, &to).await?;
    }
    let cloning = Cloning { args, from, to, source, wanted, invocation };
    let info = if is_mirrored {
        mirror::copy(&cloning, unfinished).await?
    } else {
        publish::copy(&cloning, unfinished).await?
    };
    for note in notes {
        invocation.remark(&note);
    }
    Ok(invocation.output.show(&StreamView(info))?)
}

impl Cloning<'_> {
    /// Fails if the copy has fewer messages than the original has kept since the start.
    async fn check_count(&self, copy: &StreamInfo) -> Result<(), CommandError> {
        if !settings::keeps_all(&self.source.config, copy) {
            return Ok(());
        }
        let start = Instant::now();
        let mut kept = self.source.state.messages;
        while copy.state.messages < kept {
            if start.elapsed() > EXPIRY_DELAY_MAX {
                let text = format!("the new stream got only {} of {kept}", counted(copy.state.messages, "message"));
                return Err(CommandError::message(CommandErrorKind::Partial, text));
            }
            tokio::time::sleep(LOOK_INTERVAL).await;
            let now = same_stream(&self.from, &self.source).await?;
            kept = self.source.state.messages.saturating_sub(removed_count(&self.source.state, &now.state));
        }
        Ok(())
    }

    /// Adds to an error what becomes of the copy.
    fn abandoned(&self, error: CommandError, is_new: bool) -> CommandError {
        let what = if is_new {
            "is removed, unless a warning says otherwise"
        } else {
            "existed before, and keeps the messages that it has received"
        };
        error.hint(format!("the unfinished stream {} {what}", self.args.destination))
    }
}

fn refused(text: String) -> CommandError {
    CommandError::message(CommandErrorKind::Refused, text)
}
