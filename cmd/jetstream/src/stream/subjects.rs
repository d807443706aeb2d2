//! `nats-rs stream subjects`.

use std::cmp::Reverse;

use clap::ValueEnum;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use serde::Serialize;

use crate::official;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Only matching subjects
    #[arg(default_value = ">", value_parser = argument::one_subject)]
    filter: String,
    /// Sort order
    #[arg(long, value_enum, default_value_t)]
    sort: Order,
    /// Reverse the order
    #[arg(short = 'R', long)]
    reverse: bool,
    /// Print only names
    #[arg(short, long)]
    names: bool,
}

/// Orders of the list.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Order {
    /// By name
    #[value(aliases = ["subjects", "subject"])]
    Name,
    /// Most messages first
    #[default]
    #[value(alias = "count")]
    Messages,
}

#[derive(Debug, Serialize)]
struct Row {
    subject: String,
    messages: u64,
}

/// Lists subjects with their messages.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let info = invocation.jetstream().await?.stream_with_subjects(&args.name, &args.filter).await?;
    let row = |(subject, messages)| Row { subject, messages };
    let mut rows: Vec<Row> = info.state.subjects.into_iter().map(row).collect();
    if matches!(args.sort, Order::Messages) {
        rows.sort_by_key(|row| Reverse(row.messages));
    }
    if args.reverse {
        rows.reverse();
    }
    let counts = || official::subjects(&rows, |row| (&row.subject, row.messages));
    if !args.names {
        return Ok(invocation.output.show_list_as(&rows, blocks, counts)?);
    }
    let names: Vec<&str> = rows.iter().map(|row| row.subject.as_str()).collect();
    let view = |names: &[&str]| vec![Block::data(names.join("\n"))];
    Ok(invocation.output.show_list_as(&names, view, counts)?)
}

fn blocks(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No subjects")];
    }
    vec![Columns::of(rows).text("Subject", |row| &row.subject).count("Messages", |row| row.messages).untitled()]
}
