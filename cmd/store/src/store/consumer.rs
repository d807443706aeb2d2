//! `nats-rs store consumer ls|show|set|reset`.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use clap::Subcommand;
use cmd_base::audience::time_text;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use cmd_base::shell;
use jetstream_api::switches::{DEAD_LETTER_KEY, NAK_BACKOFF_KEY, ORDER_BY_KEY};
use serde::Serialize;
use serde_json::Value;
use store_format::consumer::{ConsumerState, SequencePair};
use store_inspect::change::plan_consumer;
use store_inspect::consumer::{ConsumerReader, StateFile};
use store_inspect::layout::StreamEntry;
use store_inspect::{InspectError, is_replicated};

use super::changing::{ChangeArgs, propose};
use super::place::{Place, StoreArgs, inspect_error, now};
use crate::cluster;

/// Consumer subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the consumers of a stream, or of all streams
    #[command(visible_alias = "list")]
    Ls(LsArgs),
    /// Show positions, pending and redelivered messages, and the configuration
    #[command(visible_alias = "info")]
    Show(ShowArgs),
    /// Move a consumer to a message; all earlier messages count as acknowledged
    Set(SetArgs),
    /// Restart a consumer at the beginning of its deliver policy
    Reset(ResetArgs),
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct LsArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams whose consumers are listed; default: all
    streams: Vec<String>,
}

/// Arguments of `show`.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: String,
    /// Consumer
    consumer: String,
}

/// Arguments of `set`.
#[derive(Debug, clap::Args)]
pub struct SetArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: String,
    /// Consumer
    consumer: String,
    /// Stream sequence of the next message to deliver
    #[arg(long, value_name = "SEQ", value_parser = clap::value_parser!(u64).range(1..))]
    next: u64,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `reset`.
#[derive(Debug, clap::Args)]
pub struct ResetArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: String,
    /// Consumer
    consumer: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// A position: the consumer's own count, and the stream's sequence.
#[derive(Debug, Serialize)]
struct Position {
    consumer_seq: u64,
    stream_seq: u64,
}

#[derive(Debug, Serialize)]
struct Row {
    account: String,
    stream: String,
    consumer: String,
    /// `stored`, `none`, `locked`, or what is wrong.
    state: String,
    /// Missing if the state can't be read.
    #[serde(flatten)]
    progress: Option<Progress>,
}

/// How far a consumer is.
#[derive(Debug, Serialize)]
struct Progress {
    delivered: Position,
    ack_floor: Position,
    num_ack_pending: u64,
    num_redelivered: u64,
    /// Only with order by key. `delivered` is then a scan position, and the keys have unfinished messages before it.
    #[serde(skip_serializing_if = "Option::is_none")]
    active_keys: Option<u64>,
    /// The dead letters whose copies are not stored yet; only with order by key or dead letters.
    #[serde(skip_serializing_if = "Option::is_none")]
    dying: Option<u64>,
}

impl Progress {
    fn of(state: &ConsumerState) -> Self {
        let position = |pair: SequencePair| Position { consumer_seq: pair.consumer_seq, stream_seq: pair.stream_seq };
        Self {
            delivered: position(state.delivered),
            ack_floor: position(state.ack_floor),
            num_ack_pending: state.pending.len() as u64,
            num_redelivered: state.redelivered.len() as u64,
            active_keys: state.ordered().map(|switches| switches.heads.len() as u64),
            dying: state.switches.as_ref().map(|switches| switches.dying.len() as u64),
        }
    }
}

#[derive(Debug, Serialize)]
struct PendingRow {
    stream_seq: u64,
    consumer_seq: u64,
    delivered_at: String,
    redeliveries: u64,
}

/// An active key with its oldest unfinished message.
#[derive(Debug, Serialize)]
struct KeyRow {
    stream_seq: u64,
    key: String,
}

/// A dead letter whose copy is not stored yet.
#[derive(Debug, Serialize)]
struct DyingRow {
    stream_seq: u64,
    reason: String,
}

#[derive(Debug, Serialize)]
struct Shown {
    #[serde(flatten)]
    row: Row,
    pending: Vec<PendingRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    keys: Vec<KeyRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dead_letters: Vec<DyingRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<Value>,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => ls(&args, invocation),
        Command::Show(args) => show(&args, invocation),
        Command::Set(args) => {
            change(&args.store, &args.stream, &args.consumer, Some(args.next), &args.change, invocation).await
        }
        Command::Reset(args) => change(&args.store, &args.stream, &args.consumer, None, &args.change, invocation).await,
    }
}

/// Reads the consumers of some streams, with the Raft logs of replicas applied.
struct Consumers<'a> {
    streams: &'a [String],
    stored: Place,
    replayed: Place,
    /// Filled when it is first needed, because that applies the logs again.
    switch_states: OnceCell<BTreeMap<[String; 3], ConsumerState>>,
}

impl<'a> Consumers<'a> {
    fn open(store: &StoreArgs, streams: &'a [String], invocation: &Invocation) -> Result<Self, CommandError> {
        let stored = store.open(invocation)?;
        let replayed = cluster::replay(&stored, streams, invocation)?.place;
        Ok(Self { streams, stored, replayed, switch_states: OnceCell::new() })
    }

    fn read(&self, entry: &StreamEntry, name: &str) -> Result<(ConsumerReader, StateFile), CommandError> {
        let Place { root, keys, .. } = &self.replayed;
        let reader = ConsumerReader::open(root, entry, name, keys).map_err(|error| self.replayed.error(error))?;
        let has = |key: &&str| reader.meta().json().is_some_and(|meta| meta["metadata"].get(*key).is_some());
        let exact = [ORDER_BY_KEY, DEAD_LETTER_KEY].iter().any(has).then(|| {
            let states = self.switch_states.get_or_init(|| cluster::switch_states(&self.stored, self.streams));
            states.get(&[entry.account.clone(), entry.name.clone(), name.to_owned()]).cloned()
        });
        let file = match exact.flatten() {
            Some(state) => StateFile::Decoded(state),
            None => reader.state().map_err(inspect_error)?,
        };
        Ok((reader, file))
    }
}

fn row(names: [&str; 3], file: &StateFile) -> Row {
    let (state, progress) = match file {
        StateFile::Missing => ("none".to_owned(), Some(Progress::of(&ConsumerState::default()))),
        StateFile::Locked => ("locked".to_owned(), None),
        StateFile::Damaged(error) => (format!("damaged: {error}"), None),
        StateFile::Decoded(state) => ("stored".to_owned(), Some(Progress::of(state))),
    };
    let [account, stream, consumer] = names.map(str::to_owned);
    Row { account, stream, consumer, state, progress }
}

fn ls(args: &LsArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let consumers = Consumers::open(&args.store, &args.streams, invocation)?;
    let mut rows = Vec::new();
    for entry in consumers.replayed.streams(&args.streams)? {
        for name in &entry.consumers {
            rows.push(row([&entry.account, &entry.name, name], &consumers.read(&entry, name)?.1));
        }
    }
    Ok(invocation.output.show_list(&rows, |rows| {
        if rows.is_empty() {
            return vec![Block::sentence("No consumers.")];
        }
        let has_switches = rows.iter().filter_map(|row| row.progress.as_ref()).any(|of| of.dying.is_some());
        let table = Columns::of(rows)
            .text("Account", |row| &row.account)
            .minor()
            .text("Stream", |row| &row.stream)
            .text("Consumer", |row| &row.consumer)
            .count("Delivered", |row| Some(row.progress.as_ref()?.delivered.stream_seq))
            .count("Acknowledged", |row| Some(row.progress.as_ref()?.ack_floor.stream_seq))
            .count("Pending", |row| Some(row.progress.as_ref()?.num_ack_pending))
            .count("Redelivered", |row| Some(row.progress.as_ref()?.num_redelivered))
            .minor()
            .text("State", |row| &row.state)
            .count("Active Keys", |row| row.progress.as_ref()?.active_keys)
            .only_if(has_switches)
            .count("Dead Letters Waiting", |row| row.progress.as_ref()?.dying)
            .only_if(has_switches)
            .untitled();
        vec![table]
    })?)
}

fn show(args: &ShowArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let consumers = Consumers::open(&args.store, std::slice::from_ref(&args.stream), invocation)?;
    let entry = consumers.replayed.stream(Some(&args.stream))?;
    let (reader, file) = consumers.read(&entry, &args.consumer)?;
    if matches!(file, StateFile::Locked) {
        return Err(inspect_error(InspectError::Key { file: reader.rel("meta.key") }));
    }
    let mut pending = Vec::new();
    let mut keys = Vec::new();
    let mut dead_letters = Vec::new();
    if let StateFile::Decoded(state) = &file {
        pending.extend(state.pending.iter().map(|(seq, of)| PendingRow {
            stream_seq: *seq,
            consumer_seq: of.consumer_seq,
            delivered_at: of.delivered_at.to_string(),
            redeliveries: state.redelivered.get(seq).copied().unwrap_or(0),
        }));
        if let Some(switches) = &state.switches {
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            // Dots precede the key of a subject that has too few tokens.
            let key = |bytes: &[u8]| text(bytes).trim_start_matches('.').to_owned();
            keys.extend(switches.heads.iter().map(|(seq, it)| KeyRow { stream_seq: *seq, key: key(it) }));
            dead_letters.extend(switches.dying.iter().map(|(seq, it)| DyingRow { stream_seq: *seq, reason: text(it) }));
        }
    }
    let row = row([&entry.account, &entry.name, &args.consumer], &file);
    Ok(invocation.output.show(&Shown { row, pending, keys, dead_letters, config: reader.meta().json().cloned() })?)
}

impl View for Shown {
    fn view(&self) -> Vec<Block> {
        let row = &self.row;
        let both = |position: &Position| format!("consumer {}, stream {}", position.consumer_seq, position.stream_seq);
        let mut fields =
            Fields::titled(format!("Consumer {} of stream {}", row.consumer, row.stream)).row("State", &row.state);
        if let Some(progress) = &row.progress {
            fields = fields
                .row(if progress.active_keys.is_some() { "Scanned to" } else { "Delivered" }, both(&progress.delivered))
                .row("Acknowledged", both(&progress.ack_floor))
                .row("Pending", progress.num_ack_pending)
                .row("Redelivered", progress.num_redelivered);
        }
        for (name, value) in self.config.as_ref().and_then(Value::as_object).into_iter().flatten() {
            fields = fields.row(name, value.as_str().map_or_else(|| value.to_string(), time_text));
        }
        let mut blocks = vec![Block::Fields(fields)];
        if !self.pending.is_empty() {
            let columns = Columns::of(&self.pending)
                .number("Stream", |it| it.stream_seq)
                .number("Consumer", |it| it.consumer_seq)
                .text("Delivered at", |it| time_text(&it.delivered_at))
                .number("Redelivered", |it| it.redeliveries);
            blocks.push(columns.titled("Pending"));
        }
        if !self.keys.is_empty() {
            let columns = Columns::of(&self.keys)
                .number("Stream", |it| it.stream_seq)
                .text("Key", |it| quantity::one_line(&it.key));
            blocks.push(columns.titled("Active Keys"));
        }
        if !self.dead_letters.is_empty() {
            let columns = Columns::of(&self.dead_letters)
                .number("Stream", |it| it.stream_seq)
                .text("Reason", |it| quantity::one_line(&it.reason));
            blocks.push(columns.titled("Dead Letters Waiting"));
        }
        blocks
    }
}

/// Warns if the `meta.inf` of a consumer that nats-server gets has switches.
pub(super) fn warn_of_switches(stream: &str, name: &str, meta: &Value, invocation: &Invocation) {
    let effects = [
        (ORDER_BY_KEY, "delivers all messages after the ack floor again, and those of a key in parallel"),
        (DEAD_LETTER_KEY, "stores no dead letters, also not those that wait"),
        (NAK_BACKOFF_KEY, "redelivers at once after a NAK without a delay"),
    ];
    for (key, effect) in effects.into_iter().filter(|(key, _)| meta["metadata"].get(key).is_some()) {
        invocation
            .remark(&format!("warning: nats-server ignores {key} of the consumer {stream} > {name}: it {effect}"));
    }
}

async fn change(
    store: &StoreArgs,
    stream: &String,
    consumer: &str,
    next: Option<u64>,
    change: &ChangeArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let place = change.open(store, invocation)?;
    let entry = place.stream(Some(stream))?;
    if is_replicated(&place.root, &entry, &place.keys).map_err(inspect_error)? {
        let message = format!("{stream} is a replica, whose server takes the positions of consumers from its Raft log");
        let sequence = next.unwrap_or(1).to_string();
        let online =
            shell::Command::new(["consumer", "reset"]).name(stream).name(consumer).option("--sequence", &sequence);
        return Err(CommandError::message(CommandErrorKind::Refused, message)
            .hint_command("move the consumer while the cluster runs", online));
    }
    let plan = plan_consumer(&place.root, &entry, consumer, &place.keys, next, now()).map_err(inspect_error)?;
    propose(&plan, &place, change, None, invocation).await
}
