//! `nats-rs stream search`.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::stored_message::StoredRecord;
use regex::bytes::{Regex, RegexBuilder};

use super::reading::{Reading, SelectFlags};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Regular expression for message bodies
    pattern: String,
    /// Ignore case
    #[arg(short, long)]
    ignore_case: bool,
    /// Match headers instead, as lines of NAME: VALUE
    #[arg(long, conflicts_with = "field")]
    headers: bool,
    /// Match a value in JSON bodies instead, given as .items[0].id or /items/0/id
    #[allow(rustdoc::broken_intra_doc_links, reason = "the comment is a help text")]
    #[arg(long, value_name = "PATH", value_parser = pointer)]
    field: Option<String>,
    /// Invert the match
    #[arg(long)]
    invert: bool,
    /// Exit after this many matches
    #[arg(long, visible_alias = "limit", value_name = "COUNT")]
    count: Option<u64>,
    /// Print only message bodies, unchanged
    #[arg(short, long)]
    raw: bool,
    #[command(flatten)]
    select: SelectFlags,
}

/// Prints messages that match; finding none is told by the exit status.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let pattern = RegexBuilder::new(&args.pattern).case_insensitive(args.ignore_case).build();
    let pattern = pattern.map_err(|error| CommandError::invalid_pattern(&args.pattern, &error))?;
    let jetstream = invocation.jetstream().await?;
    let mut reading = Reading::open(&jetstream, &args.name, &args.select, None).await?;
    let progress = invocation.progress(true);
    let bar = progress.bar("search", reading.last_seq());
    invocation.output.expect_records();
    let mut found = 0;
    let mut read = 0;
    while args.count.is_none_or(|most| found < most) {
        let Some(record) = invocation.output.flush_unless_ready(reading.next()).await?? else { break };
        read += 1;
        bar.set_position(record.seq);
        if args.is_match(&pattern, &record) != args.invert {
            found += 1;
            super::cat::print(record, args.raw, None, invocation).await?;
        }
    }
    invocation.output.flush()?;
    reading.close().await;
    progress.clear();
    if found == 0 {
        let text = format!("no matches in {}", counted(read, "message"));
        return Err(CommandError::message(CommandErrorKind::NotFound, text));
    }
    invocation.remark(&format!("Found {found} in {}", counted(read, "message")));
    Ok(())
}

impl Args {
    fn is_match(&self, pattern: &Regex, record: &StoredRecord) -> bool {
        if self.headers {
            let lines = record.headers.iter().flat_map(|(name, values)| values.iter().map(move |value| (name, value)));
            return lines.into_iter().any(|(name, value)| pattern.is_match(format!("{name}: {value}").as_bytes()));
        }
        let Some(pointer) = &self.field else { return pattern.is_match(&record.body) };
        let Ok(body) = serde_json::from_slice::<serde_json::Value>(&record.body) else { return false };
        match body.pointer(pointer) {
            Some(serde_json::Value::String(text)) => pattern.is_match(text.as_bytes()),
            Some(value) => pattern.is_match(value.to_string().as_bytes()),
            None => false,
        }
    }
}

/// Returns the JSON pointer for a path as jq writes it. A pointer stays as it is.
fn pointer(path: &str) -> Result<String, String> {
    if path.is_empty() || path.starts_with('/') {
        return Ok(path.to_owned());
    }
    if path == "." {
        return Ok(String::new());
    }
    let step = regex::Regex::new(r#"^(?:\.?\[(\d+)\]|\.?\["([^"\\]*)"\]|\."([^"\\]*)"|\.([\w@-]+))"#)
        .expect("the pattern is valid");
    let path = if path.starts_with(['.', '[']) { path.to_owned() } else { format!(".{path}") };
    let mut rest = path.as_str();
    let mut pointer = String::new();
    while !rest.is_empty() {
        let Some(found) = step.captures(rest) else {
            return Err("name one value, as in .items[0].id or /items/0/id".to_owned());
        };
        let (whole, [name]) = found.extract();
        pointer.push('/');
        pointer.push_str(&name.replace('~', "~0").replace('/', "~1"));
        rest = rest.strip_prefix(whole).expect("the pattern matches at the start");
    }
    Ok(pointer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_a_path_of_jq_or_a_pointer() {
        for (path, expected) in [
            (".customer.id", "/customer/id"),
            ("customer.id", "/customer/id"),
            (".items[0].id", "/items/0/id"),
            (".[1]", "/1"),
            (r#"."a.b"["c/d"]"#, "/a.b/c~1d"),
            (".", ""),
            ("/a.b/0", "/a.b/0"),
        ] {
            assert_eq!(pointer(path).as_deref(), Ok(expected), "{path}");
        }
        for path in [".items[].id", ".a | .b", "..a", ".a.", ".a[-1]", "a/b", "$.a"] {
            assert!(pointer(path).is_err(), "{path}");
        }
    }
}
