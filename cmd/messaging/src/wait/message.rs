//! `nats-rs wait message SUBJECT`.

use std::time::Instant;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::message::{MessageRecord, body_lines};
use cmd_base::wait::Times;
use futures_util::StreamExt;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The subject
    subject: String,
    #[command(flatten)]
    times: Times,
}

/// Waits for one message and prints it.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let start = Instant::now();
    let connection = invocation.connect().await?;
    let mut messages = connection.subscribe(&args.subject, None).await?;
    connection.confirm_subscriptions().await?;
    let left = args.times.deadline.saturating_sub(start.elapsed());
    let waited = tokio::select! {
        biased;
        waited = tokio::time::timeout(left, messages.next()) => waited,
        error = connection.lost_subscription() => return Err(error.into()),
    };
    let Ok(message) = waited else {
        let spent = clock::plain_duration(args.times.deadline);
        let message = format!("no message on {:?} within {spent}", args.subject);
        return Err(CommandError::message(CommandErrorKind::Timeout, message).hint("--deadline waits longer"));
    };
    let message = message.ok_or(client::Error::ConnectionLost)?;
    let record = MessageRecord::of(&message, None);
    invocation.output.expect_records();
    Ok(invocation.output.record(&record, |style| body_lines(&message.payload, style))?)
}
