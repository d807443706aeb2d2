//! One request, many answers: collecting them with the time each one took.

use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::StreamExt;

use crate::connection::Connection;
use crate::error::Error;
use crate::message::{Message, StatusCode};

/// Answers beyond this number are not taken; more servers or services than that are not expected in one network.
const ANSWERS_MAX: usize = 100_000;

/// When to stop waiting for further answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Patience {
    /// The number of responses to wait for, up to the timeout; unknown when `None`.
    pub expected: Option<usize>,
    /// After those, or after the first, further responses are collected until there is a pause of this length.
    pub quiet: Duration,
    /// With this many, the wait ends at once.
    pub enough: Option<usize>,
}

impl Patience {
    /// Waits until no answer comes for 300 ms.
    pub const UNTIL_QUIET: Self = Self { expected: None, quiet: Duration::from_millis(300), enough: None };

    /// Waits for so many answers, at most for the connection's timeout.
    pub const fn for_answers(expected: usize) -> Self {
        Self { expected: Some(expected), quiet: Duration::ZERO, enough: Some(expected) }
    }
}

/// Publishes `payload` with an inbox for answers, and collects them in the order of their arrival.
///
/// The connection's timeout bounds the whole.
///
/// # Errors
/// [`Error::NoResponders`] when nobody listens, [`Error::PermissionDenied`] when the server refuses the subject,
/// [`Error::Send`]. No answer at all is an empty list.
pub async fn gather(
    connection: &Connection,
    subject: &str,
    payload: Bytes,
    patience: Patience,
) -> Result<Vec<(Message, Duration)>, Error> {
    gather_matching(connection, subject, payload, patience, |_| true).await
}

/// Like [`gather`], but ignores the responses that `is_wanted` rejects.
pub(crate) async fn gather_matching(
    connection: &Connection,
    subject: &str,
    payload: Bytes,
    patience: Patience,
    is_wanted: impl Fn(&Message) -> bool,
) -> Result<Vec<(Message, Duration)>, Error> {
    let inbox = connection.new_inbox();
    let mut answers = connection.subscribe(&inbox, None).await?;
    let start = Instant::now();
    connection.publish(subject, Some(&inbox), None, payload).await?;
    let mut collected = Vec::new();
    let enough = patience.enough.unwrap_or(ANSWERS_MAX).min(ANSWERS_MAX);
    while collected.len() < enough {
        let left = connection.timeout().saturating_sub(start.elapsed());
        let may_be_quiet = collected.len() >= patience.expected.unwrap_or(1);
        let wait = if may_be_quiet { left.min(patience.quiet) } else { left };
        let answering = tokio::time::timeout(wait, answers.next());
        let Ok(Some(answer)) = connection.unless_denied(subject, answering).await? else { break };
        connection.show_answer(&answer);
        if answer.status == Some(StatusCode::NO_RESPONDERS) {
            return Err(Error::NoResponders { subject: subject.to_owned() });
        }
        if is_wanted(&answer) {
            collected.push((answer, start.elapsed()));
        }
    }
    if collected.is_empty() {
        connection.denied(subject)?;
    }
    Ok(collected)
}
