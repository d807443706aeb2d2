//! `nats-rs context ls`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::official::context::NamedContext;
use cmd_base::output::{Block, Columns};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print only names
    #[arg(long, alias = "completion")]
    names: bool,
}

/// One context in the list.
#[derive(Debug, Serialize)]
struct Row {
    name: String,
    selected: bool,
    description: String,
    url: String,
    /// Why the file cannot be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// Lists all contexts.
pub(crate) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let names = files.names()?;
    if args.names && !invocation.output.is_official_document() {
        return Ok(invocation.output.show_names(&names)?);
    }
    let selected = files.selected()?;
    let mut rows = Vec::new();
    let mut contexts = Vec::new();
    for name in names {
        let loaded = files.load(&name);
        let error = loaded.as_ref().err().map(ToString::to_string);
        contexts.extend(loaded.as_ref().ok().map(|context| NamedContext::new(&name, context)));
        let context = loaded.unwrap_or_default();
        rows.push(Row {
            selected: selected.as_deref() == Some(&name),
            description: context.description.clone(),
            url: if error.is_none() { context.servers_redacted() } else { String::new() },
            error,
            name,
        });
    }
    Ok(invocation.output.show_list_as(&rows, view, || contexts)?)
}

fn view(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No contexts. Create one with 'nats-rs context add NAME --server URL'.")];
    }
    let table = Columns::of(rows)
        .text("Name", |row| format!("{}{}", row.name, if row.selected { "*" } else { "" }))
        .text("Description", |row| &row.description)
        .text("Servers", |row| row.error.as_ref().unwrap_or(&row.url))
        .titled("Contexts");
    vec![table]
}
