//! `nats-rs kv diff`.

use std::collections::{BTreeMap, BTreeSet};

use client::KeyValue;
use cmd_base::edit::DIFFERENT;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use serde::Serialize;

use super::key_state::{KeyState, values};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the first bucket
    first: String,
    /// Name of the second bucket
    second: String,
    /// Saved context of the second bucket
    #[arg(long, value_name = "NAME")]
    to_context: Option<String>,
}

/// What differs at a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Difference {
    /// Only the first bucket has it.
    Missing,
    /// Only the second bucket has it.
    Extra,
    /// The values differ.
    Changed,
}

/// A key that differs.
#[derive(Debug, Serialize)]
struct Row {
    key: String,
    difference: Difference,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_revision: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    second_revision: Option<u64>,
}

/// Compares present values; a difference is told by the exit status, too.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let first = KeyValue::open(&invocation.jetstream().await?, &args.first).await?;
    let second = invocation.jetstream_of(args.to_context.as_deref()).await?;
    let second = KeyValue::open(&second, &args.second).await?;
    let rows = compare(&values(&first).await?, &values(&second).await?);
    invocation.output.show_list(&rows, blocks)?;
    if rows.is_empty() { Ok(()) } else { Err(CommandError::status(DIFFERENT)) }
}

/// The keys that differ, by name.
fn compare(first: &BTreeMap<String, KeyState>, second: &BTreeMap<String, KeyState>) -> Vec<Row> {
    let keys: BTreeSet<&String> = first.keys().chain(second.keys()).collect();
    let mut rows = Vec::new();
    for key in keys {
        let a = first.get(key);
        let b = second.get(key);
        let difference = match (a, b) {
            (Some(_), None) => Difference::Missing,
            (None, _) => Difference::Extra,
            (Some(a), Some(b)) if a.digest != b.digest => Difference::Changed,
            (Some(_), Some(_)) => continue,
        };
        let revision = |entry: Option<&KeyState>| entry.map(|entry| entry.revision);
        rows.push(Row { key: key.clone(), difference, first_revision: revision(a), second_revision: revision(b) });
    }
    rows
}

fn blocks(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("The buckets have the same keys and values")];
    }
    let revision = |revision: Option<u64>| revision.map_or_else(String::new, |revision| revision.to_string());
    let table = Columns::of(rows)
        .text("Key", |row| &row.key)
        .text("Second bucket", |row| match row.difference {
            Difference::Missing => "has no value",
            Difference::Extra => "is the only one with a value",
            Difference::Changed => "has a different value",
        })
        .number("First Revision", |row| revision(row.first_revision))
        .number("Second Revision", |row| revision(row.second_revision))
        .untitled();
    vec![table]
}
