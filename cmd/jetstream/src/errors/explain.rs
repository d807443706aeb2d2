//! `nats-rs errors explain`.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Fields};

use super::{Entry, catalogue};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Error text, with or without -ERR and quotes, or an error code such as 10059
    #[arg(allow_hyphen_values = true)]
    text: String,
}

/// Explains all entries that the text fits.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let text = &args.text;
    let found = search(text, catalogue());
    if found.is_empty() {
        let message = format!("unknown error {text:?}");
        return Err(CommandError::message(CommandErrorKind::NotFound, message)
            .hint("list the known errors with 'nats-rs errors ls'"));
    }
    Ok(invocation.output.show_list(&found, view)?)
}

/// By number, if there is one. Else exact texts first; without one, those that contain the words, or fit them with something
/// filled in.
fn search(text: &str, catalogue: Vec<Entry>) -> Vec<Entry> {
    let wanted = normalised(text);
    if wanted.is_empty() {
        return Vec::new();
    }
    let by_number = number_in(&wanted).map(|number| with_number(number, &catalogue)).unwrap_or_default();
    if !by_number.is_empty() {
        return by_number;
    }
    let exact: Vec<Entry> = catalogue.iter().filter(|entry| normalised(&entry.text) == wanted).cloned().collect();
    if !exact.is_empty() {
        return exact;
    }
    let fits = |entry: &Entry| {
        let known = normalised(&entry.text);
        known.contains(&wanted) || is_filled_in(&known, &wanted)
    };
    catalogue.into_iter().filter(fits).collect()
}

fn with_number(number: u16, catalogue: &[Entry]) -> Vec<Entry> {
    catalogue.iter().filter(|entry| entry.number == Some(number)).cloned().collect()
}

/// The number of an error of JetStream: alone, or as clients write it into their texts.
fn number_in(wanted: &str) -> Option<u16> {
    if let Ok(number) = wanted.trim_start_matches("nats-").parse() {
        return Some(number);
    }
    let (_, behind) = wanted.split_once("err_code")?;
    let digits = behind.trim_start_matches(['"', '\'', '=', ':', ' ']);
    digits.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// Whether a text is a known one with something in the places of its `{…}` and between its double quotes.
fn is_filled_in(known: &str, wanted: &str) -> bool {
    let known = without_quoted(known);
    let wanted = without_quoted(wanted);
    let mut fixed = known.split('{').map(|part| part.split_once('}').map_or(part, |(_, behind)| behind));
    let Some(mut rest) = fixed.next().and_then(|first| wanted.strip_prefix(first)) else { return false };
    let mut last = "";
    for part in fixed {
        let Some((_, behind)) = rest.split_once(last) else { return false };
        rest = behind;
        last = part;
    }
    if known.contains('{') { rest.ends_with(last) } else { rest.is_empty() }
}

/// The text with nothing between its double quotes.
fn without_quoted(text: &str) -> String {
    text.split('"').step_by(2).collect::<Vec<_>>().join("\"\"")
}

/// Lower case, without `-ERR`, blanks around and quotes around.
fn normalised(text: &str) -> String {
    let text = text.trim();
    let text = text.strip_prefix("-ERR").unwrap_or(text).trim();
    let text = text.strip_prefix('\'').and_then(|inner| inner.strip_suffix('\'')).unwrap_or(text);
    text.strip_prefix("nats: ").unwrap_or(text).trim().to_lowercase()
}

fn view(entries: &[Entry]) -> Vec<Block> {
    let block = |entry: &Entry| {
        Block::Fields(
            Fields::titled(entry.text.clone())
                .row("Seen as", entry.kind.label())
                .row_if("Number", entry.number.map_or_else(String::new, |number| number.to_string()))
                .row("Closes the connection", if entry.closes { "yes" } else { "no" })
                .row("Cause", entry.cause)
                .row("What to do", entry.advice),
        )
    };
    entries.iter().map(block).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<String> {
        search(text, catalogue()).into_iter().map(|entry| entry.text).collect()
    }

    #[test]
    fn texts_are_found_as_logs_show_them() {
        assert_eq!(found("-ERR 'Maximum Payload Violation'"), ["Maximum Payload Violation"]);
        assert_eq!(found("slow consumer (write deadline)"), ["Slow Consumer (Write Deadline)"]);
        let denied = found("nats: Permissions Violation for Publish to \"orders.new\"");
        assert_eq!(denied, ["Permissions Violation for Publish to \"SUBJECT\""]);
        let queue = found("Permissions Violation for Subscription to \"a.b\" using queue \"q\"");
        assert_eq!(queue, ["Permissions Violation for Subscription to \"SUBJECT\" using queue \"QUEUE\""]);
        assert_eq!(found("10059"), ["stream not found"]);
        assert_eq!(
            found("nats: API error: code=404 err_code=10059 description=stream not found"),
            ["stream not found"]
        );
        assert_eq!(found(r#"{"code":400,"err_code":10071}"#), ["wrong last sequence: {seq}"]);
        assert_eq!(found("nats: wrong last sequence: 5"), ["wrong last sequence: {seq}"]);
        assert_eq!(found("maximum messages exceeded"), ["maximum messages exceeded"]);
        assert!(found("slow consumer").len() >= 2);
        assert!(found("no such text anywhere").is_empty());
        assert!(found("").is_empty());
    }

    /// What nats-server was recorded to answer to a thousand requests.
    const RECORDED: &str = include_str!("../../../../src/wire/jetstream-api/tests/golden/requests.jsonl");

    #[test]
    fn every_refusal_that_was_recorded_is_explained() {
        let (mut count, mut unknown) = (0, Vec::new());
        for line in RECORDED.lines() {
            let line: serde_json::Value = serde_json::from_str(line).expect("JSON");
            let error = &line["error"];
            let Some(text) = error["description"].as_str() else { continue };
            count += 1;
            if !search(text, catalogue()).iter().any(|entry| error["err_code"] == entry.number.unwrap_or_default()) {
                unknown.push(text.to_owned());
            }
        }
        unknown.sort();
        unknown.dedup();
        assert!(count > 100 && unknown.is_empty(), "{count}, of these unknown:\n{}", unknown.join("\n"));
    }

    #[test]
    fn every_entry_says_why_and_what_to_do() {
        for entry in catalogue() {
            assert!(entry.cause.len() > 10 && entry.advice.len() > 10, "{}", entry.text);
            assert!(entry.cause.ends_with('.') && entry.advice.ends_with('.'), "{}", entry.text);
        }
    }
}
