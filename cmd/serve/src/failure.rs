//! The text of an error that ends the process before the server runs.

use std::error::Error;

use human_input::escaped_line;

/// Returns the error, its causes and a hint, each in a line of its own.
pub(crate) fn describe(error: &dyn Error, hint: Option<&str>) -> String {
    let mut text = format!("error: {}\n", escaped_line(&error.to_string()));
    for cause in std::iter::successors(error.source(), |error| (*error).source()) {
        let cause = escaped_line(&cause.to_string());
        if !text.contains(&cause) {
            text.push_str(&format!("cause: {cause}\n"));
        }
    }
    if let Some(hint) = hint {
        text.push_str(&format!("hint: {hint}\n"));
    }
    text
}
