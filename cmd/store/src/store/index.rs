//! `nats-rs store index show|rebuild`.

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use serde::Serialize;
use store_inspect::change::plan_index;
use store_inspect::contents::StreamContents;
use store_inspect::is_replicated;
use store_inspect::stream::StreamReader;

use super::changing::{ChangeArgs, propose};
use super::list::index_text;
use super::place::{StoreArgs, inspect_error, now};

/// Index subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the content of index.db
    Show(ShowArgs),
    /// Rebuild index.db from the blocks
    Rebuild(RebuildArgs),
}

/// Arguments of `show`.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: Option<String>,
}

/// Arguments of `rebuild`.
#[derive(Debug, clap::Args)]
pub struct RebuildArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams whose index is rebuilt; default: all
    streams: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize)]
struct Shown {
    account: String,
    stream: String,
    status: String,
    /// `None` if it can't be read.
    #[serde(flatten)]
    told: Option<Told>,
}

#[derive(Debug, Serialize)]
struct Told {
    messages: u64,
    bytes: u64,
    first_seq: u64,
    last_seq: u64,
    subjects: u64,
    last_block: u64,
    blocks: Vec<BlockRow>,
}

#[derive(Debug, Serialize)]
struct BlockRow {
    block: u64,
    messages: u64,
    bytes: u64,
    first_seq: u64,
    first_ts: String,
    last_seq: u64,
    last_ts: String,
    deleted: u64,
    ttls: u64,
    schedules: u64,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Show(args) => show(&args, invocation),
        Command::Rebuild(args) => {
            let place = args.change.open(&args.store, invocation)?;
            let mut streams = Vec::new();
            for entry in place.streams(&args.streams)? {
                let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
                reader.state_key().map_err(inspect_error)?;
                if !is_replicated(&place.root, &entry, &place.keys).map_err(inspect_error)? {
                    streams.push(entry);
                    continue;
                }
                let reason =
                    format!("{} is a replica, whose server uses its Raft snapshot instead of index.db", entry.name);
                if !args.streams.is_empty() || place.scope.stream.is_some() {
                    return Err(CommandError::message(CommandErrorKind::Refused, reason));
                }
                invocation.remark(&format!("warning: skipped: {reason}"));
            }
            let plan = plan_index(&place.root, &streams, &place.keys, now()).map_err(inspect_error)?;
            propose(&plan, &place, &args.change, None, invocation).await
        }
    }
}

fn show(args: &ShowArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let entry = place.stream(args.stream.as_ref())?;
    let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
    let contents = StreamContents::of_index(&reader).map_err(inspect_error)?;
    let account = entry.account.clone();
    let stream = entry.name.clone();
    let status = index_text(contents.status());
    let Some(index) = contents.index() else {
        if !invocation.output.is_table() {
            invocation.output.show(&Shown { account, stream, status: status.clone(), told: None })?;
        }
        let message = format!("index.db of {} is {status}", entry.name);
        let error = CommandError::message(CommandErrorKind::Findings, message);
        return Err(error.hint("rebuild it with 'nats-rs store index rebuild'; servers do the same at startup"));
    };
    let blocks = index.blocks.iter().map(|block| BlockRow {
        block: block.number,
        messages: block.msgs(),
        bytes: block.bytes,
        first_seq: block.first_seq,
        first_ts: block.first_time.to_string(),
        last_seq: block.last_seq,
        last_ts: block.last_time.to_string(),
        deleted: block.deleted.len(),
        ttls: block.ttls,
        schedules: block.schedules,
    });
    let told = Told {
        messages: index.msgs,
        bytes: index.bytes,
        first_seq: index.first_seq,
        last_seq: index.last_seq,
        subjects: index.subjects.len() as u64,
        last_block: index.last_block,
        blocks: blocks.collect(),
    };
    Ok(invocation.output.show(&Shown { account, stream, status, told: Some(told) })?)
}

impl View for Shown {
    fn view(&self) -> Vec<Block> {
        let fields = Fields::titled(format!("index.db of {}", self.stream)).row("Status", &self.status);
        let Some(told) = &self.told else { return vec![Block::Fields(fields)] };
        let fields = fields
            .row("Messages", quantity::count(told.messages))
            .row("Bytes", quantity::count(told.bytes))
            .row("First", told.first_seq)
            .row("Last", told.last_seq)
            .row("Subjects", quantity::count(told.subjects));
        let table = Columns::of(&told.blocks)
            .number("Block", |row| row.block)
            .number("Messages", |row| row.messages)
            .number("Bytes", |row| row.bytes)
            .number("First", |row| row.first_seq)
            .number("Last", |row| row.last_seq)
            .number("Deleted", |row| row.deleted)
            .minor()
            .number("TTLs", |row| row.ttls)
            .minor()
            .number("Schedules", |row| row.schedules)
            .minor()
            .untitled();
        vec![Block::Fields(fields), table]
    }
}
