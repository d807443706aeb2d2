//! The one polling loop: waiting for something that can't announce itself.

use std::thread;
use std::time::{Duration, Instant};

use crate::{Error, Result};

/// The shortest time between two looks at a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The shortest time between two attempts, each of which usually sends requests to servers.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);

/// Calls `look` until it returns a value, and returns that.
///
/// A look often costs a server more than 2 ms, so the pauses grow to 50 ms. They add at most a twentieth to a measured wait.
///
/// # Errors
/// [`Error::Deadline`] naming `what` when `patience` is over; an error of `look` itself at once.
pub fn wait_until<T>(what: &str, patience: Duration, mut look: impl FnMut() -> Result<Option<T>>) -> Result<T> {
    let start = Instant::now();
    loop {
        if let Some(value) = look()? {
            return Ok(value);
        }
        if start.elapsed() >= patience {
            return Err(Error::Deadline { what: what.into(), patience, seen: String::new() });
        }
        thread::sleep((start.elapsed() / 20).clamp(POLL_INTERVAL, Duration::from_millis(50)));
    }
}

/// Repeats `attempt` until it succeeds. The pauses grow to 100 ms, so that a test that waits leaves the CPU to its servers.
///
/// A request gets no response if its server has just been killed. So one attempt uses up at most half of the time.
///
/// # Errors
/// [`Error::Deadline`] with the last failure after 60 s.
pub fn retry<T>(
    what: &str,
    mut attempt: impl FnMut() -> std::result::Result<T, Box<dyn std::error::Error>>,
) -> Result<T> {
    let (mut start, patience) = (Instant::now(), Duration::from_secs(60));
    loop {
        let begun = Instant::now();
        let result = attempt();
        start += begun.elapsed().saturating_sub(patience / 2);
        match result {
            Ok(value) => return Ok(value),
            Err(failure) if start.elapsed() >= patience => {
                return Err(Error::Deadline { what: what.into(), patience, seen: format!("; last: {failure}") });
            }
            Err(_) => thread::sleep((start.elapsed() / 4).clamp(RETRY_INTERVAL, Duration::from_millis(100))),
        }
    }
}
