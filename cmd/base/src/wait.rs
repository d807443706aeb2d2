//! Waiting for the result of a change.

use std::time::{Duration, Instant};

use crate::argument;
use crate::error::{CommandError, CommandErrorKind};
use crate::invocation::Invocation;
use crate::quantity;

/// The time between two queries.
const INTERVAL: Duration = Duration::from_millis(200);
/// How long an election may take; nats-server needs up to 10 s.
pub const ELECTION_MAX: Duration = Duration::from_secs(30);

/// The flag of commands whose change continues in the background.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct WaitFlag {
    /// Wait until the replicas have moved, at most an hour or DURATION
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "1h", value_parser = argument::duration)]
    pub wait: Option<Duration>,
}

/// How far a change is.
pub enum Progress<T> {
    /// It is complete, with this result.
    Done(T),
    /// It waits for this.
    Waiting(String),
}

/// Queries until a change is complete. Errors that an election causes are waited out. A long wait prints its reasons.
pub async fn until<T>(
    limit: Duration,
    invocation: &Invocation,
    mut query: impl AsyncFnMut() -> Result<Progress<T>, CommandError>,
) -> Result<T, CommandError> {
    let (start, mut printed) = (Instant::now(), String::new());
    loop {
        let reason = match query().await {
            Ok(Progress::Done(result)) => return Ok(result),
            Ok(Progress::Waiting(reason)) => reason,
            Err(error) if is_passing(&error) => error.summary(),
            Err(error) => return Err(error),
        };
        if start.elapsed() >= limit {
            let message =
                format!("the request was accepted, but is not complete after {}: {reason}", quantity::span(limit));
            return Err(CommandError::message(CommandErrorKind::Timeout, message));
        }
        if reason != printed && start.elapsed() >= Duration::from_secs(1) {
            invocation.remark(&format!("waiting: {reason}"));
            printed = reason;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Whether an error may only mean that there is no leader at the moment.
pub fn is_passing(error: &CommandError) -> bool {
    matches!(error.kind(), CommandErrorKind::Unavailable | CommandErrorKind::Timeout | CommandErrorKind::NoResponders)
}
