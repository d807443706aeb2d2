//! The rule that status 0 means that all data is there.
//!
//! A command that knows that data is missing, doubled or left behind calls [`warn`], and does the rest of its work. Scripts read
//! only the exit status, so the same call sets that. It is kept for the process, since a command can have several invocations
//! and tasks.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::error::{CommandError, CommandErrorKind};
use crate::output;

static HAS_WARNED: AtomicBool = AtomicBool::new(false);

/// Prints a warning, also with `--quiet`, and lets the command end with status 9 unless it fails otherwise.
///
/// It is not for messages that were deleted, consumed, replaced or expired while the command ran.
pub fn warn(text: &str) {
    HAS_WARNED.store(true, Ordering::Relaxed);
    output::tell(&format!("warning: {}\n", output::escaped_line(text)));
}

/// Decides about a command that has ended without an error.
///
/// # Errors
/// `Partial` after a call of [`warn`].
pub fn outcome() -> Result<(), CommandError> {
    if HAS_WARNED.load(Ordering::Relaxed) {
        return Err(CommandError::message(CommandErrorKind::Partial, "the result is incomplete; see the warnings"));
    }
    Ok(())
}
