//! `nats-rs stream cat`.
//!
//! One request for each message, which works on streams of every kind and changes nothing.

use client::JetStream;
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::stored_message::StoredRecord;
use cmd_base::translate::{Words, split_words_value};
use jetstream_api::request::MsgGetRequest;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Only messages of these subjects
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    subject: Vec<argument::WordList>,
    /// Start at this sequence
    #[arg(long, visible_alias = "id", value_name = "SEQUENCE")]
    from: Option<u64>,
    /// End after this sequence
    #[arg(long, value_name = "SEQUENCE")]
    to: Option<u64>,
    /// Start at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past, conflicts_with = "from")]
    since: Option<Timestamp>,
    /// Maximum number of messages
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
    /// Print only message bodies, unchanged
    #[arg(short, long)]
    raw: bool,
    /// Pipe each body through this command and print its output
    #[arg(long, value_name = "COMMAND", value_parser = split_words_value)]
    translate: Option<Words>,
}

/// Prints messages up to those that were there when it began.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let last = jetstream.stream(&args.name).await?.state.last_seq;
    let end = args.to.map_or(last, |to| to.min(last));
    let mut walk = Walk::new(&args.name, argument::all_words(&args.subject), args.from, args.since);
    invocation.output.expect_records();
    let mut printed = 0;
    while args.count.is_none_or(|most| printed < most) {
        let Some(record) = walk.next(&jetstream).await? else { break };
        if record.seq > end {
            break;
        }
        print(record, args.raw, args.translate.as_ref(), invocation).await?;
        printed += 1;
    }
    Ok(())
}

/// Prints one message of several.
pub(super) async fn print(
    record: StoredRecord,
    is_raw: bool,
    translate: Option<&Words>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let record = record.translated(translate).await?;
    if is_raw {
        invocation.output.bytes(&record.body)?;
        return Ok(invocation.output.bytes(b"\n")?);
    }
    Ok(invocation.output.record(&record, |style| record.lines(style) + "\n")?)
}

/// Goes through the messages of a stream in their order.
pub(crate) struct Walk {
    stream: String,
    next: Step,
    /// The server looks for the next message of one filter.
    cursors: Vec<Cursor>,
}

/// A filter with the next message that it matches.
struct Cursor {
    filter: String,
    found: Found,
}

enum Found {
    Unknown,
    Message(Box<StoredRecord>),
    Nothing,
}

#[derive(Clone, Copy)]
enum Step {
    Sequence(u64),
    Time(Timestamp),
}

impl Walk {
    /// Begins at a sequence, at a time, or with the first message. Without filters, all messages match.
    pub(crate) fn new(stream: &str, mut filters: Vec<String>, from: Option<u64>, since: Option<Timestamp>) -> Self {
        if filters.is_empty() {
            filters.push(">".to_owned());
        }
        let cursors = filters.into_iter().map(|filter| Cursor { filter, found: Found::Unknown }).collect();
        let next = since.map_or(Step::Sequence(from.unwrap_or(1).max(1)), Step::Time);
        Self { stream: stream.to_owned(), next, cursors }
    }

    /// The next message; `None` behind the last one.
    pub(crate) async fn next(&mut self, jetstream: &JetStream) -> Result<Option<StoredRecord>, CommandError> {
        for cursor in &mut self.cursors {
            if !matches!(cursor.found, Found::Unknown) {
                continue;
            }
            let mut request = MsgGetRequest { next_by_subj: cursor.filter.clone(), ..MsgGetRequest::default() };
            match self.next {
                Step::Sequence(seq) => request.seq = seq,
                Step::Time(time) => request.start_time = Some(time),
            }
            cursor.found = match jetstream.message(&self.stream, &request).await? {
                Some(message) => Found::Message(Box::new(StoredRecord::of(&self.stream, message))),
                None => Found::Nothing,
            };
        }
        let Some(seq) = self.cursors.iter().filter_map(Cursor::seq).min() else { return Ok(None) };
        self.next = Step::Sequence(seq.saturating_add(1));
        // Several filters can match the same message.
        let mut next = None;
        for cursor in self.cursors.iter_mut().filter(|cursor| cursor.seq() == Some(seq)) {
            if let Found::Message(record) = std::mem::replace(&mut cursor.found, Found::Unknown) {
                next = Some(*record);
            }
        }
        Ok(next)
    }
}

impl Cursor {
    fn seq(&self) -> Option<u64> {
        match &self.found {
            Found::Message(record) => Some(record.seq),
            Found::Unknown | Found::Nothing => None,
        }
    }
}
