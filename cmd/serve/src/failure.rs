//! The text of an error that ends the process before the server runs.

use std::error::Error;

/// Returns the error, its causes and a hint, each in a line of its own.
pub(crate) fn describe(error: &dyn Error, hint: Option<&str>) -> String {
    let mut text = format!("error: {error}\n");
    for cause in std::iter::successors(error.source(), |error| (*error).source()) {
        let cause = cause.to_string();
        if !text.contains(&cause) {
            text.push_str(&format!("cause: {cause}\n"));
        }
    }
    if let Some(hint) = hint {
        text.push_str(&format!("hint: {hint}\n"));
    }
    text
}
