//! `nats-rs store cat|export`: messages, also of damaged stores.

use std::io::{BufWriter, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use clock::Timestamp;
use cmd_base::argument::{self, WordList};
use cmd_base::audience::time_text;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use cmd_base::message::BodyRecord;
use cmd_base::quantity;
use serde::Serialize;
use store::Filter;
use store_inspect::InspectError;
use store_inspect::contents::StreamContents;
use store_inspect::messages::{FoundMessage, Selection, salvage};
use store_inspect::stream::StreamReader;

use super::journal;
use super::place::{StoreArgs, inspect_error};
use super::set_aside::{SetAsideRecords, remove_stored};
use super::shortfalls::Shortfalls;

/// Which messages.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct SelectionArgs {
    /// Start at this sequence
    #[arg(long, value_name = "SEQ")]
    from: Option<u64>,
    /// End at this sequence
    #[arg(long, value_name = "SEQ")]
    to: Option<u64>,
    /// Only the message with this sequence
    #[arg(long, value_name = "SEQ", conflicts_with_all = ["from", "to"])]
    seq: Option<u64>,
    /// Only messages stored since this time (UTC by default), or of at most this age
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    since: Option<Timestamp>,
    /// Only messages stored before this time (UTC by default), or of at least this age
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    until: Option<Timestamp>,
    /// Only messages of these subjects; * and > are wildcards
    #[arg(long, value_name = "SUBJECT", value_parser = filters)]
    subject: Vec<WordList>,
    /// Maximum number of messages
    #[arg(long, value_name = "COUNT")]
    limit: Option<u64>,
    /// Include deleted messages whose records still exist
    #[arg(long)]
    deleted: bool,
}

fn filters(text: &str) -> Result<WordList, String> {
    let filters = argument::words(text)?;
    if filters.0.iter().all(|filter: &String| subject::subject::is_valid_subject(filter)) {
        Ok(filters)
    } else {
        Err("not a valid subject".to_owned())
    }
}

impl SelectionArgs {
    /// How many messages are wanted at most.
    pub(crate) fn count_max(&self) -> u64 {
        self.limit.unwrap_or(u64::MAX)
    }

    /// Which messages are wanted.
    pub(crate) fn selection(&self) -> Selection {
        Selection {
            first_seq: self.seq.or(self.from).unwrap_or(0),
            last_seq: self.seq.or(self.to),
            since: self.since,
            until: self.until,
            filters: argument::all_words(&self.subject).iter().map(|subject| Filter::new(subject.as_bytes())).collect(),
            with_deleted: self.deleted,
        }
    }
}

/// Arguments of `cat`.
#[derive(Debug, clap::Args)]
pub struct CatArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: Option<String>,
    #[command(flatten)]
    selection: SelectionArgs,
    /// Print only message bodies, unchanged, each followed by a line break
    #[arg(long)]
    raw: bool,
}

/// Arguments of `export`.
#[derive(Debug, clap::Args)]
pub struct ExportArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: Option<String>,
    #[command(flatten)]
    selection: SelectionArgs,
    /// File to write; it must not exist; -: standard output
    #[arg(long, value_name = "FILE")]
    to_file: PathBuf,
    /// Export the messages that a replay of the journal has set aside, and that the stream lacks
    #[arg(long)]
    set_aside: bool,
}

/// A message, with its headers as they are stored.
#[derive(Debug, Serialize)]
pub(crate) struct Message {
    seq: u64,
    time: String,
    subject: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    headers: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    headers_base64: Option<String>,
    #[serde(flatten)]
    body: BodyRecord,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    deleted: bool,
}

impl Message {
    pub(crate) fn of(found: &FoundMessage<'_>) -> Self {
        let record = found.record;
        Self {
            seq: record.seq,
            time: record.timestamp.to_string(),
            subject: String::from_utf8_lossy(record.subject).into_owned(),
            headers: String::from_utf8_lossy(record.headers).into_owned(),
            headers_base64: cmd_base::stored_message::headers_base64(record.headers),
            body: BodyRecord::of(record.payload),
            deleted: !found.is_live,
        }
    }

    /// The message for people.
    pub(crate) fn text(&self) -> String {
        let deleted = if self.deleted { " (deleted)" } else { "" };
        let mut text = format!("[{}] {} {}{deleted}\n", self.seq, time_text(&self.time), self.subject);
        for line in self.headers.lines().skip(1).filter(|line| !line.is_empty()) {
            text.push_str(&format!("  {line}\n"));
        }
        let data = self.body.data.as_deref().or(self.body.data_base64.as_deref()).unwrap_or_default();
        text.push_str(&format!("{data}\n\n"));
        text
    }
}

/// A failure in the middle of reading.
pub enum ReadError {
    Inspect(InspectError),
    Command(CommandError),
}

impl From<InspectError> for ReadError {
    fn from(error: InspectError) -> Self {
        Self::Inspect(error)
    }
}

impl From<std::io::Error> for ReadError {
    fn from(error: std::io::Error) -> Self {
        Self::Command(error.into())
    }
}

impl From<ReadError> for CommandError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Inspect(error) => inspect_error(error),
            ReadError::Command(error) => error,
        }
    }
}

/// Prints messages.
pub(super) fn cat(args: &CatArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open_whole(args.stream.as_slice(), invocation)?;
    let entry = place.stream(args.stream.as_ref())?;
    let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
    let contents = StreamContents::load_readable(&reader).map_err(inspect_error)?;
    let count_max = args.selection.count_max();
    let mut shown = 0;
    if !args.raw {
        invocation.output.expect_records();
    }
    if count_max == 0 {
        return Ok(());
    }
    let watch = salvage::<ReadError>(&reader, &contents, &args.selection.selection(), |found| {
        shown += 1;
        if args.raw {
            invocation.output.bytes(found.record.payload)?;
            invocation.output.bytes(b"\n")?;
        } else {
            let message = Message::of(&found);
            invocation.output.record(&message, |style| cmd_base::output::harmless(&message.text(), style))?;
        }
        Ok(until(shown, count_max))
    })?;
    let mut shortfalls = Shortfalls::default();
    shortfalls.watch(&place, &entry.name, watch);
    shortfalls.finish(invocation)?;
    if let (0, Some(seq)) = (shown, args.selection.seq) {
        let error = CommandError::message(CommandErrorKind::NotFound, format!("message {seq} does not exist"));
        return Err(error.hint("show deleted messages with --deleted, lost ones with 'nats-rs store verify'"));
    }
    Ok(())
}

/// Breaks with the last wanted message, so that a loss after it is not reported.
const fn until(count: u64, count_max: u64) -> ControlFlow<()> {
    if count < count_max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
}

/// What an export came to.
#[derive(Debug, Serialize)]
struct Exported {
    file: String,
    messages: u64,
    /// The last message, from which a later export can go on.
    last_seq: u64,
}

impl cmd_base::output::View for Exported {
    fn view(&self) -> Vec<cmd_base::output::Block> {
        let messages = quantity::counted(self.messages, "message");
        vec![cmd_base::output::Block::sentence(format!("{messages} up to {} written to {}", self.last_seq, self.file))]
    }
}

fn create(path: &Path) -> Result<LocalFile, CommandError> {
    LocalFile::create_new(path, Access::Usual).map_err(|error| {
        let message = format!("cannot create {}: {error}", path.display());
        CommandError::message(CommandErrorKind::Failed, message)
    })
}

/// Writes messages to a file.
pub(super) fn export(args: &ExportArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    if args.set_aside {
        return export_set_aside(args, invocation);
    }
    let place = args.store.open_whole(args.stream.as_slice(), invocation)?;
    let entry = place.stream(args.stream.as_ref())?;
    let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
    let contents = StreamContents::load_readable(&reader).map_err(inspect_error)?;
    let mut shortfalls = Shortfalls::default();
    write_export(args, contents.totals.msgs, invocation, |write| {
        shortfalls.watch(&place, &entry.name, salvage(&reader, &contents, &args.selection.selection(), write)?);
        Ok(())
    })?;
    shortfalls.finish(invocation)
}

fn export_set_aside(args: &ExportArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut place = args.store.find()?;
    place.root = journal::with_set_aside(place.root);
    let entry = place.stream(args.stream.as_ref())?;
    let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
    let Some(records) = SetAsideRecords::read(&reader).map_err(inspect_error)? else {
        let message = format!("no messages of the stream '{}' were set aside", quantity::one_line(&entry.name));
        return Err(CommandError::message(CommandErrorKind::NotFound, message));
    };
    let mut messages = records.messages(&reader, &args.selection.selection());
    match remove_stored(&reader, &mut messages) {
        Ok(0) => {}
        Ok(count) => {
            invocation.remark(&format!("Skipped {} that the stream has.", quantity::counted(count, "message")))
        }
        Err(error) => incomplete::warn(&format!("cannot check whether the stream has these messages: {error}")),
    }
    write_export(args, messages.len() as u64, invocation, |write| {
        for found in messages {
            if write(found)?.is_break() {
                break;
            }
        }
        Ok(())
    })?;
    if records.problems.is_empty() {
        return Ok(());
    }
    let error = CommandError::message(CommandErrorKind::Findings, records.problems.join("; "));
    Err(error.hint("the messages that could be read were exported"))
}

type WriteMessage<'a> = &'a mut dyn FnMut(FoundMessage<'_>) -> Result<ControlFlow<()>, ReadError>;

/// Writes the messages that `read` finds, which are at most `total`.
fn write_export(
    args: &ExportArgs,
    total: u64,
    invocation: &mut Invocation,
    read: impl FnOnce(WriteMessage<'_>) -> Result<(), ReadError>,
) -> Result<(), CommandError> {
    let progress = invocation.progress(true);
    let bar = progress.bar("messages", total);
    let mut file = if args.to_file.as_os_str() == "-" { None } else { Some(create(&args.to_file)?) };
    let target: Box<dyn Write> = match &mut file {
        None => Box::new(std::io::stdout()),
        Some(file) => Box::new(file),
    };
    let mut out = BufWriter::with_capacity(1 << 20, target);
    let count_max = args.selection.count_max();
    let mut messages = 0;
    let mut last_seq = 0;
    let mut write = |found: FoundMessage<'_>| {
        let text = serde_json::to_vec(&Message::of(&found)).map_err(std::io::Error::other)?;
        out.write_all(&text)?;
        out.write_all(b"\n")?;
        messages += 1;
        last_seq = found.record.seq;
        bar.inc(1);
        Ok(until(messages, count_max))
    };
    if count_max > 0 {
        read(&mut write)?;
    }
    out.flush()?;
    progress.clear();
    drop(out);
    let Some(file) = file else { return Ok(()) };
    file.finish().map_err(|error| CommandError::unwritable(&args.to_file, &error))?;
    Ok(invocation.output.show(&Exported { file: args.to_file.display().to_string(), messages, last_seq })?)
}
