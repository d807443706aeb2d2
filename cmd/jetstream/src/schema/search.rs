//! `nats-rs schema search`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use regex::RegexBuilder;
use serde::Serialize;

use super::catalogue::ALL;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only errors that match this regular expression (case-insensitive)
    pattern: Option<String>,
}

#[derive(Debug, Serialize)]
struct Listed {
    schema: String,
    about: &'static str,
}

/// Lists the schemas that match.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let text = args.pattern.as_deref().unwrap_or("");
    let pattern = RegexBuilder::new(text).case_insensitive(true).build();
    let pattern = pattern.map_err(|error| CommandError::invalid_pattern(text, &error))?;
    let all = ALL.iter().map(|entry| Listed { schema: entry.id(), about: entry.about });
    let found: Vec<Listed> =
        all.filter(|listed| pattern.is_match(&listed.schema) || pattern.is_match(listed.about)).collect();
    let names = || found.iter().map(|listed| listed.schema.as_str()).collect::<Vec<_>>();
    Ok(invocation.output.show_list_as(&found, view, names)?)
}

fn view(found: &[Listed]) -> Vec<Block> {
    if found.is_empty() {
        return vec![Block::sentence("No matches.")];
    }
    let table = Columns::of(found)
        .text("Schema", |listed| &listed.schema)
        .text("Shape of", |listed| listed.about)
        .minor()
        .untitled();
    vec![table]
}
