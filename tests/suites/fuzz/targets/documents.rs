//! What people write: values on the command line, documents in JSON and YAML, lines to import.

use cmd_base::{document, record_line, settings};

pub const VALUE_WORDS: &[&str] = &[
    "1",
    "0",
    "250,000",
    "1.5",
    ".",
    ",",
    " ",
    "-",
    "+",
    "%",
    "K",
    "KiB",
    "MB",
    "E",
    "M",
    "ms",
    "µs",
    "d",
    "y",
    "h",
    "2024-02-14",
    "T18:00",
    "Z",
    "+02:00",
    "UTC",
    "/",
    "99999999999999999999",
    "\u{202f}",
    "’",
    "(",
];

pub const DOCUMENT_WORDS: &[&str] = &[
    "{",
    "}",
    "[",
    "]",
    ":",
    ": ",
    ",",
    "\"",
    "'",
    "\n",
    "\n  ",
    "- ",
    "#",
    "|",
    ">-",
    "&a ",
    "*a",
    "<<: *a",
    "---\n",
    "...\n",
    "\t",
    "name",
    "max_age",
    "max_bytes",
    "metadata",
    "subjects",
    "config",
    "storage",
    "24h",
    "1GB",
    "File",
    "message",
    "hdrs",
    "data",
    "subject",
    "aGk=",
    "\u{feff}",
    "null",
    "1e9",
    "-1",
    "“",
];

/// A value that is read has the same meaning when it is written plainly.
pub fn run_value(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    if let Ok(count) = human_input::count(text) {
        assert_eq!(human_input::count(&count.to_string()), Ok(count), "{text:?}");
    }
    if let Ok(size) = human_input::size(text) {
        assert_eq!(human_input::size(&format!("{size} B")), Ok(size), "{text:?}");
    }
    if let Ok(span) = human_input::duration(text)
        && let Ok(nanos) = u64::try_from(span.as_nanos())
    {
        assert_eq!(human_input::duration(&format!("{nanos}ns")), Ok(span), "{text:?}");
    }
    if let Ok(time) = human_input::time(text) {
        assert_eq!(human_input::time(&time.to_string()), Ok(time), "{text:?}");
    }
    assert!(human_input::percent(text).is_ok_and(|percent| percent <= 100) || human_input::percent(text).is_err());
    if let Ok(words) = human_input::list(text) {
        assert_eq!(human_input::list(&words.join(", ")), Ok(words), "{text:?}");
    }
}

/// Settings that have the API's form keep it.
pub fn run_document(bytes: &[u8]) {
    let _ = record_line::stored_record(bytes);
    let Ok(text) = human_input::text(bytes) else { return };
    let Ok(value) = document::parse(text) else { return };
    let mut once = settings::configuration_of(value);
    if settings::to_api_form(&mut once).is_ok() {
        let mut twice = once.clone();
        assert_eq!(settings::to_api_form(&mut twice), Ok(()), "{once}");
        assert_eq!(once, twice);
    }
}
