//! The rule that status 0 means that all data is there.
//!
//! A command that knows that data is missing, doubled or left behind calls [`warn`], and does the rest of its work. Scripts read
//! only the exit status, so the same call sets that. It is kept for the process, since a command can have several invocations
//! and tasks.

use std::sync::atomic::{AtomicBool, Ordering};

use client::Listed;

use crate::error::{CommandError, CommandErrorKind};
use crate::output;

static HAS_WARNED: AtomicBool = AtomicBool::new(false);
static HAS_WARNED_OF_OURS: AtomicBool = AtomicBool::new(false);

/// Prints a warning, also with `--quiet`, and lets the command end with status 9 unless it fails otherwise.
///
/// It is not for messages that were deleted, consumed, replaced or expired while the command ran.
pub fn warn(text: &str) {
    HAS_WARNED.store(true, Ordering::Relaxed);
    warn_of_ours(text);
}

/// The same where the official tool ends with status 0. Under its name, the status stays 0, since scripts count on it.
pub fn warn_of_ours(text: &str) {
    HAS_WARNED_OF_OURS.store(true, Ordering::Relaxed);
    output::tell(&format!("warning: {}\n", output::escaped_line(text)));
}

/// Returns the entries of a list, and warns of each stream or consumer that exists, but is not among them.
pub fn entries<T>(listed: Listed<T>, noun: &str) -> Vec<T> {
    for name in listed.missing.iter().filter(|name| !listed.offline.contains_key(*name)) {
        warn_of_ours(&format!("the {noun} {name} did not respond"));
    }
    for (name, reason) in &listed.offline {
        warn_of_ours(&format!("the {noun} {name} is offline: {reason}"));
    }
    listed.items
}

/// Decides about a command that has ended without an error.
///
/// # Errors
/// `Partial` after a call of [`warn`] or [`warn_of_ours`].
pub fn outcome() -> Result<(), CommandError> {
    if !HAS_WARNED_OF_OURS.load(Ordering::Relaxed) {
        return Ok(());
    }
    let error = CommandError::message(CommandErrorKind::Partial, "the result is incomplete; see the warnings");
    Err(if HAS_WARNED.load(Ordering::Relaxed) { error } else { error.of_ours() })
}
