//! Whether a person reads the output as it is printed. Such a reader gets less detail than scripts, which may depend on all of it.
//!
//! It is a fact about the process, like its terminal, so views ask for it instead of passing it down.

use std::sync::atomic::{AtomicBool, Ordering};

use client::quantity::{date, span};
use clock::Timestamp;

use crate::output::Output;
use crate::personality::Personality;

static IS_PERSON: AtomicBool = AtomicBool::new(false);

/// Decides it for a run. Under the name of the official tool, the output is the same everywhere.
pub(crate) fn decide(output: &Output, personality: Personality) {
    let is_person = output.is_table() && output.style().is_terminal && !personality.is_official();
    IS_PERSON.store(is_person, Ordering::Relaxed);
}

/// Whether tables and text go to a terminal, under the program's own name.
pub fn is_person() -> bool {
    IS_PERSON.load(Ordering::Relaxed)
}

/// Returns a time as it is shown: for a person as a [`date`], for scripts in RFC 3339 with all digits.
pub fn time(time: Timestamp) -> String {
    if is_person() { date(Some(time)) } else { time.to_string() }
}

/// The same for the text of a time. Any other text stays as it is.
pub fn time_text(text: &str) -> String {
    let parsed = is_person().then(|| Timestamp::parse(text)).flatten();
    parsed.map_or_else(|| text.to_owned(), time)
}

/// A time with its distance from now: `2024-05-06 07:08:09Z (3m5s ago)`; `never` for none.
pub fn moment(at: Option<Timestamp>) -> String {
    let Some(at) = at else { return "never".to_owned() };
    let now = clock::Clock::real().wall();
    if at > now {
        return format!("{} (in {})", time(at), span(at.since(now)));
    }
    format!("{} ({} ago)", time(at), span(now.since(at)))
}

/// Whether a key of metadata is shown. A person does not see those that the server adds.
pub fn shows_metadata(key: &str) -> bool {
    !is_person() || !key.starts_with("_nats.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_that_is_printed_can_be_read() {
        let time = Timestamp::parse("2024-05-06T07:08:09Z");
        assert_eq!(human_input::time(&moment(time)).ok(), time);
        assert_eq!(human_input::time(&format!("{} (3m5s ago)", date(time))).ok(), time);
    }
}
