//! `nats-rs errors ls`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use regex::RegexBuilder;

use super::{Entry, catalogue};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only errors that match this regular expression (case-insensitive)
    pattern: Option<String>,
    /// Reverse the order
    #[arg(short = 'R', long)]
    reverse: bool,
}

/// Lists the catalogue.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let pattern = args.pattern.as_deref().unwrap_or("");
    let built = RegexBuilder::new(pattern).case_insensitive(true).build();
    let pattern = built.map_err(|error| CommandError::invalid_pattern(pattern, &error))?;
    let matches = |entry: &Entry| pattern.is_match(&entry.text) || pattern.is_match(entry.cause);
    let mut entries: Vec<Entry> = catalogue().into_iter().filter(matches).collect();
    if args.reverse {
        entries.reverse();
    }
    Ok(invocation.output.show_list(&entries, view)?)
}

fn view(entries: &[Entry]) -> Vec<Block> {
    if entries.is_empty() {
        return vec![Block::sentence("No matches.")];
    }
    let table = Columns::of(entries)
        .text("Kind", |entry| entry.kind.label())
        .text("Text", |entry| &entry.text)
        .text("Closes", |entry| if entry.closes { "yes" } else { "no" })
        .text("Cause", |entry| entry.cause)
        .untitled();
    vec![table]
}
