//! `nats-rs bench sub`.

use std::time::Instant;

use client::{BenchSample, Connection, Losses};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;
use indicatif::ProgressBar;

use super::load::{LoadArgs, PROGRESS_STEP, SubjectArgs};
use super::result;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject to subscribe to
    subject: String,
    #[command(flatten)]
    load: LoadArgs,
    #[command(flatten)]
    subjects: SubjectArgs,
}

/// Receives with all clients at once; each waits for all messages.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let filter = args.subjects.filter(&args.subject);
    invocation.remark(&format!("Waiting for {} messages on {filter:?}", args.load.msgs));
    let total = args.load.msgs.saturating_mul(args.load.clients);
    let msgs = args.load.msgs;
    let samples = args
        .load
        .run_clients("receiving", total, invocation, |_, connection, bar| {
            receive(connection, filter.clone(), msgs, bar)
        })
        .await?;
    result::finish("NATS Core NATS subscriber stats", 'S', &samples, &args.load, invocation)
}

/// The time runs from the first message, so that waiting for the publisher is not measured.
async fn receive(
    connection: Connection,
    filter: String,
    count: u64,
    bar: ProgressBar,
) -> Result<BenchSample, CommandError> {
    let mut messages = connection.subscribe_with(&filter, None, Losses::Tolerated).await?;
    connection.confirm_subscriptions().await?;
    let mut start = Instant::now();
    let mut bytes = 0_u64;
    for number in 0..count {
        if messages.has_dropped() && !messages.has_unread() {
            return Err(lost());
        }
        let message = connection.unless_denied(&filter, messages.next()).await?.ok_or(client::Error::ConnectionLost)?;
        if number == 0 {
            start = Instant::now();
        }
        bytes = bytes.saturating_add(message.payload.len() as u64);
        if number % PROGRESS_STEP == PROGRESS_STEP - 1 {
            bar.inc(PROGRESS_STEP);
        }
    }
    Ok(BenchSample { messages: count, bytes, start, end: Instant::now(), latencies: None })
}

fn lost() -> CommandError {
    CommandError::message(
        CommandErrorKind::Partial,
        "messages were lost because this client did not read them fast enough",
    )
    .hint("publish more slowly with --throughput, or use more clients")
}
