//! Keeps connections out of the log that fail again and again soon after their handshake.
//!
//! The error is logged once. Further connections of that server are logged when they have lasted for [`PERIOD`].

use std::time::Duration;

use clock::Moment;
use server_core::LogLine;

use crate::shared::Peering;

const PERIOD: Duration = Duration::from_secs(10);

/// The first seconds of an established connection.
#[derive(Debug, Default)]
pub(crate) struct Probation {
    /// The key under which [`Peering`] remembers a failure.
    problem: String,
    /// `None` before the period and after it.
    until: Option<Moment>,
    /// The line that reports the connection, while it is held back.
    held: Option<String>,
}

impl Probation {
    /// Returns the line that reports a connection to `server`, unless an earlier one has failed in its first seconds.
    pub(crate) fn begin(&mut self, peering: &Peering, server: &str, line: String, now: Moment) -> Option<LogLine> {
        self.problem = format!("short-lived {server}");
        self.until = Some(now + PERIOD);
        self.held = Some(line);
        self.held.take_if(|_| !peering.has_problem(&self.problem, now)).map(LogLine::Info)
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        self.until
    }

    /// Returns the line that was held back, once the connection has lasted.
    pub(crate) fn handle_deadline(&mut self, peering: &Peering, now: Moment) -> Option<LogLine> {
        self.until.take_if(|until| *until <= now)?;
        let line = self.held.take()?;
        peering.forget_problem(&self.problem);
        Some(LogLine::Info(line))
    }

    /// Notes the end of the connection. Returns whether its beginning was logged.
    pub(crate) fn end(&self, peering: &Peering, has_failed: bool, now: Moment) -> bool {
        if has_failed && self.until.is_some() {
            peering.is_new_problem(&self.problem, now);
        }
        self.held.is_none()
    }
}
