//! Waiting for the result of a change ([`until`]), or for a condition that the user has named ([`Times::wait_for`]).

use std::time::{Duration, Instant};

use serde::Serialize;

use crate::argument;
use crate::error::{CommandError, CommandErrorKind};
use crate::invocation::Invocation;
use crate::output::{Block, View};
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

/// The flags of commands that do nothing but wait.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct Times {
    /// Maximum time to wait; --timeout has the same effect here
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1m")]
    pub deadline: Duration,
    /// Time between two attempts
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "250ms")]
    interval: Duration,
}

/// What one query has found.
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
    let start = Instant::now();
    let mut printed = String::new();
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
        if start.elapsed() >= Duration::from_secs(1) {
            remark_change(&mut printed, reason, invocation);
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Whether an error may only mean that there is no leader or no connection at the moment.
pub fn is_passing(error: &CommandError) -> bool {
    use CommandErrorKind::{NoResponders, Timeout, Unavailable, Unreachable};
    matches!(error.kind(), Unavailable | Timeout | NoResponders | Unreachable)
}

impl Times {
    /// Queries until a condition is met, and prints that. Unlike [`until`], it waits for a server that cannot be reached, and
    /// ends a query at the deadline. Other errors end it at once, such as a rejected login.
    pub async fn wait_for(
        self,
        condition: &str,
        invocation: &mut Invocation,
        mut query: impl AsyncFnMut(&Invocation) -> Result<Progress<()>, CommandError>,
    ) -> Result<(), CommandError> {
        let start = Instant::now();
        let mut printed = String::new();
        loop {
            let left = self.deadline.saturating_sub(start.elapsed());
            let found = tokio::time::timeout(left, query(invocation)).await;
            match found {
                Ok(Ok(Progress::Done(()))) => {
                    let seconds = start.elapsed().as_secs_f64();
                    return Ok(invocation.output.show(&Waited { condition: condition.to_owned(), seconds })?);
                }
                Ok(Ok(Progress::Waiting(reason))) => remark_change(&mut printed, reason, invocation),
                Ok(Err(error)) if matches!(error.kind(), CommandErrorKind::Unreachable | CommandErrorKind::Timeout) => {
                    remark_change(&mut printed, error.summary(), invocation);
                }
                Ok(Err(error)) => return Err(error),
                Err(_) => {}
            }
            if start.elapsed() + self.interval >= self.deadline {
                let reason = if printed.is_empty() { "nothing was learned in time" } else { &printed };
                let spent = clock::plain_duration(self.deadline);
                let message = format!("timed out after {spent} waiting for {condition}: {reason}");
                return Err(CommandError::message(CommandErrorKind::Timeout, message).hint("--deadline waits longer"));
            }
            tokio::time::sleep(self.interval).await;
        }
    }
}

fn remark_change(printed: &mut String, reason: String, invocation: &Invocation) {
    if *printed != reason {
        invocation.remark(&format!("waiting: {reason}"));
        *printed = reason;
    }
}

#[derive(Debug, Serialize)]
struct Waited {
    condition: String,
    seconds: f64,
}

impl View for Waited {
    fn view(&self) -> Vec<Block> {
        vec![Block::sentence(format!("Found {} (after {:.1} s)", self.condition, self.seconds))]
    }
}
