//! Files that people write and hand to a command: text, JSON and YAML.

use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::Path;

use serde_json::Value;

use crate::error::{CommandError, CommandErrorKind};
use crate::{output, yaml_slips};

/// The longest file.
const FILE_LEN_MAX: u64 = 64 * 1024 * 1024;
/// The most values of a document, each counted as often as it is referred to.
const VALUES_MAX: usize = 4_000_000;

/// Reads a text file; - is standard input.
///
/// # Errors
/// It cannot be read, is longer than 64 MiB, or is not in UTF-8.
pub fn read_text(path: &Path) -> Result<String, CommandError> {
    let mut bytes = Vec::new();
    let read = if path.as_os_str() == "-" {
        io::stdin().lock().take(FILE_LEN_MAX + 1).read_to_end(&mut bytes)
    } else {
        File::open(path).and_then(|file| file.take(FILE_LEN_MAX + 1).read_to_end(&mut bytes))
    };
    read.map_err(|error| CommandError::unreadable(path, &error))?;
    if bytes.len() as u64 > FILE_LEN_MAX {
        return Err(wrong_file(path, "it is longer than 64 MiB"));
    }
    Ok(human_input::text(&bytes).map_err(|error| wrong_file(path, error))?.to_owned())
}

/// Reads the next line of standard input without its end; `None` after the last one.
///
/// # Errors
/// It cannot be read, or is not in UTF-8.
pub fn read_line() -> Result<Option<String>, CommandError> {
    let mut line = Vec::new();
    if io::stdin().lock().take(FILE_LEN_MAX).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }
    let text = human_input::text(&line).map_err(|error| wrong_file(Path::new("standard input"), error))?;
    Ok(Some(text.trim_end_matches(['\r', '\n']).to_owned()))
}

/// Names a file with what is wrong in it.
pub fn wrong_file(path: &Path, problem: impl std::fmt::Display) -> CommandError {
    CommandError::message(CommandErrorKind::Usage, format!("{}: {problem}", path.display()))
}

/// Prints a warning about a part of a document that has no effect.
pub fn warn(problem: &str) {
    output::tell(&format!("warning: {}\n", output::escaped_line(problem)));
}

/// Reads a document in JSON or YAML, and prints a warning for each place that may be a slip.
///
/// # Errors
/// A sentence with the place of the mistake; an empty document is one, too, and so is one that would lose a part.
pub fn parse(text: &str) -> Result<Value, String> {
    let json = serde_json::from_str(text);
    let read = match json {
        Ok(value) => Ok(value),
        // Comments, single quotes and commas at the end are no JSON, but YAML.
        Err(error) => yaml(text)
            .map_err(|problem| if text.trim_start().starts_with(['{', '[']) { error.to_string() } else { problem }),
    };
    match read {
        Ok(Value::Null) => Err("the file is empty".to_owned()),
        Ok(value) => {
            for problem in yaml_slips::check(text)? {
                warn(&problem);
            }
            Ok(value)
        }
        Err(problem) => Err(with_cause(problem, text)),
    }
}

/// Adds to a mistake what is easily overlooked in the text, and can be its cause.
fn with_cause(problem: String, text: &str) -> String {
    let cause = |line: &str| match line.trim_start() {
        start if start.starts_with("```") => Some("has ```, which belongs to a web page; remove it".to_owned()),
        start if has_bare_wildcard(start) => Some("has a subject that starts with *; put it in quotes".to_owned()),
        start if start.starts_with("//") => Some("is a comment; write # instead of //".to_owned()),
        _ => match line.chars().find(|c| matches!(c, '“' | '”' | '„' | '‘' | '’' | '«' | '\u{a0}' | '\u{202f}'))?
        {
            '\u{a0}' | '\u{202f}' => Some("has a no-break space; replace it with a space".to_owned()),
            quote => Some(format!("has the typographic quote {quote}; write \" instead")),
        },
    };
    match text.lines().enumerate().find_map(|(index, line)| Some((index + 1, cause(line)?))) {
        Some((line, cause)) => format!("{problem} (line {line} {cause})"),
        None => problem,
    }
}

/// Whether a value in YAML starts with a wildcard, which would be the name of an anchor.
fn has_bare_wildcard(line: &str) -> bool {
    let is_start = |before: &str| before.is_empty() || before.ends_with(['-', ':', '[', ',']);
    line.match_indices('*').any(|(at, _)| {
        let (before, after) = line.split_at(at);
        is_start(before.trim_end()) && !after.trim_start_matches('*').starts_with(|c: char| c.is_alphanumeric())
    })
}

pub(crate) fn yaml(text: &str) -> Result<Value, String> {
    let options = serde_saphyr::options! {
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        budget: serde_saphyr::budget! { max_nodes: VALUES_MAX, max_events: VALUES_MAX },
    };
    let value: Value = serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        // The default text advises programmers, for example to set an option of the parser.
        let problem = error.without_snippet().render_with_formatter(&serde_saphyr::UserMessageFormatter);
        match problem.lines().next().unwrap_or_default() {
            first if first.starts_with("only single YAML document") => "only one document can be in a file".to_owned(),
            first if first.contains("too large or too complex") => "it is too large, or nested too deeply".to_owned(),
            first => first.to_owned(),
        }
    })?;
    match lone_wildcard(text) {
        Some(line) if has_empty_text(&value) => {
            Err(format!("line {line}: > begins a text of several lines in YAML; write \">\" for the subject"))
        }
        Some(_) | None => Ok(value),
    }
}

/// The first line that ends with `>` as its value and is followed by no text.
fn lone_wildcard(text: &str) -> Option<usize> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()).peekable();
    while let Some((index, line)) = lines.next() {
        let value = line.split(" #").next().unwrap_or_default().trim_end();
        let is_lone = value.ends_with(": >") || value.trim_start() == "- >" || value.ends_with(" - >");
        if is_lone && lines.peek().is_none_or(|(_, next)| indent(next) <= indent(line)) {
            return Some(index + 1);
        }
    }
    None
}

fn has_empty_text(value: &Value) -> bool {
    match value {
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.iter().any(has_empty_text),
        Value::Object(fields) => fields.values().any(has_empty_text),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn yaml_is_read_as_people_write_it() {
        let text = "\
---
# a comment
streams:
  - name: ORDERS\t# after a tab
    subjects: [orders.>,
      \"a b\"]
    max_age: 24h
    description: >-
      two
      lines
    metadata: &notes
      team: 'it''s'
  - name: \"X: #1\"
    metadata: *notes
    mirror: {name: Y, opt_start_seq: 18446744073709551615}
...
";
        let wanted = json!({"streams": [
            {"name": "ORDERS", "subjects": ["orders.>", "a b"], "max_age": "24h", "description": "two lines",
             "metadata": {"team": "it's"}},
            {"name": "X: #1", "metadata": {"team": "it's"}, "mirror": {"name": "Y", "opt_start_seq": u64::MAX}}
        ]});
        assert_eq!(parse(text), Ok(wanted.clone()));
        assert_eq!(parse(&text.replace('\n', "\r\n")), Ok(wanted));
        assert_eq!(parse("a: on\nb: 007\n"), Ok(json!({"a": "on", "b": "007"})), "words stay words");
    }

    #[test]
    fn json_is_read_with_the_slips_of_hands() {
        assert_eq!(parse("{\"a\": [1, null]}"), Ok(json!({"a": [1, null]})));
        assert_eq!(parse("{'a': [1, 2,],}"), Ok(json!({"a": [1, 2]})));
    }

    #[test]
    fn no_mistake_names_an_option_of_the_parser() {
        let deep = "- ".repeat(5_000);
        for text in ["a: 1\na: 2", "a: &x {b: 1, b: 2}\nc: *x", "a: !!binary /w==", "a: !degrees 1", "a: .inf", &deep] {
            let problem = parse(text).expect_err(text);
            assert!(!["Option", "Policy", "_", "{"].iter().any(|word| problem.contains(word)), "{problem}");
        }
    }

    #[test]
    fn mistakes_are_named_with_their_place() {
        for (text, wanted) in [
            ("", "empty"),
            ("# nothing\n", "empty"),
            ("a: 1\na: 2\n", "line 2"),
            ("a:\n\t b: 1\n", "line 2"),
            ("a: \"x\n", "line 1"),
            ("{\"a\": 1", "line 1"),
            ("{“a”: [1}", "line 1 has the typographic quote “"),
            ("- a: 1\n- b:\u{a0}2\n  c: 3\n", "line 2 has a no-break space"),
            ("a: [b, *.c]\n", "line 1 has a subject that starts with *"),
            ("a: 1\n---\nb: 1\n", "only one document"),
            ("```yaml\na: 1\n```", "line 1 has ```"),
            ("// an example\n{\"a\": 1}", "line 1 is a comment"),
            ("a:\n  filter: >\nb: 1\n", "line 2"),
            ("subjects:\n  - >\n", "\">\""),
        ] {
            let problem = parse(text).expect_err(text);
            assert!(problem.contains(wanted), "{text:?}: {problem}");
        }
        for nested in ["[".repeat(5_000), "- ".repeat(5_000), "{a: ".repeat(5_000)] {
            assert!(parse(&nested).is_err());
        }
    }
}
