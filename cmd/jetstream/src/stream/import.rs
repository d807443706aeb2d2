//! `nats-rs stream import`.

use std::collections::{BTreeMap, VecDeque};
use std::io::{BufRead, BufReader, Read};
use std::path::PathBuf;

use async_nats::HeaderMap;
use bytes::Bytes;
use client::{AckWindow, JetStream, NumberedAck, SecondStream};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::record_line::stored_record;
use cmd_base::stored_message::StoredRecord;
use data_encoding::BASE64;
use jetstream_api::headers::{BATCH_PREFIX, EXPECTED_PREFIX, MSG_ID, STREAM_SOURCE};
use subject::overlap::filters_overlap;

/// Messages that are on their way at once.
const WINDOW: usize = 256;
/// The longest line: more than any message can be, also in base64.
const LINE_LEN_MAX: u64 = 192 * 1024 * 1024;

/// How much is read at once.
const BUFFER_LEN: usize = 64 * 1024;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream that stores the messages
    name: String,
    /// File written by 'stream export' or 'store export'; default, or -: standard input
    file: Option<PathBuf>,
    /// Give each message an ID made of its old stream and sequence, so that repeated imports within the duplicate
    /// window store nothing twice
    #[arg(long)]
    dedup: bool,
    /// Start at this old sequence
    #[arg(long, value_name = "SEQUENCE", default_value_t = 0, hide_default_value = true)]
    from: u64,
    /// Publish to this subject instead of the original ones
    #[arg(long, value_name = "SUBJECT")]
    subject: Option<String>,
    #[command(flatten)]
    guard: Guard,
}

/// Publishes the messages in their order; they get new sequences and times.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.stream(&args.name).await?;
    for subject in &info.config.subjects {
        jetstream.check_sole_receiver(subject).await?;
    }
    let held = info.state.messages;
    let question = format!("Add messages to the {} of the stream {}?", held, args.name);
    let is_done = (held == 0 && !args.guard.is_dry()) || args.guard.allows(invocation, &question).await?;
    let mut sending =
        Sending { window: jetstream.ack_window(WINDOW).await?, sent: BTreeMap::new(), tally: Tally::default() };
    let ended = sending.send(args, &jetstream, &info.config.subjects, is_done).await;
    // Whatever has ended it, what is on its way is stored or refused, and told.
    let settled = sending.settle().await;
    let tally = sending.tally;
    if let Err(error) = ended.and(settled) {
        return Err(if tally.last == 0 { error } else { error.hint(tally.told()) });
    }
    let stored = tally.stored;
    let duplicates = tally.duplicates;
    let what = format!("stored {} in the stream {}", counted(stored, "message"), args.name);
    let change_report = ChangeReport::new("import", args.guard.is_dry(), what)
        .with("stream", args.name.clone())
        .with("stored", stored)
        .with("duplicates", duplicates);
    Ok(invocation.output.show(&change_report)?)
}

/// What has become of the lines.
#[derive(Default)]
struct Tally {
    /// Of a dry run: what would be.
    stored: u64,
    duplicates: u64,
    /// The last line that was sent; 0 if none was.
    last: u64,
}

impl Tally {
    fn told(&self) -> String {
        let stored = counted(self.stored, "message");
        let verb = if self.stored == 1 { "was" } else { "were" };
        format!("{stored} {verb} stored: all up to line {}, except rejected ones; resume after that line", self.last)
    }
}

/// Messages on their way.
struct Sending {
    window: AckWindow,
    /// The lines of unanswered messages by their numbers.
    sent: BTreeMap<u64, u64>,
    tally: Tally,
}

impl Sending {
    async fn send(
        &mut self,
        args: &Args,
        jetstream: &JetStream,
        subjects: &[String],
        is_done: bool,
    ) -> Result<(), CommandError> {
        let mut lines = Lines::open(args)?;
        let mut line_number = 0;
        let mut count = 0;
        let mut second = SecondStream::default();
        while let Some(line) = lines.next().await? {
            line_number += 1;
            let Some((seq, subject, headers, body)) = message(&line, line_number, args)? else { continue };
            if seq < args.from {
                continue;
            }
            // A header that names the stream would do it, too, but it would be stored with the message.
            if !subjects.iter().any(|taken| filters_overlap(subject.as_bytes(), taken.as_bytes())) {
                let text = format!(
                    "line {line_number}: the stream {} does not store the subject {subject:?} (choose another one with --subject)",
                    args.name
                );
                return Err(CommandError::message(CommandErrorKind::Failed, text));
            }
            if !is_done {
                self.tally.stored += 1;
                continue;
            }
            check_only_stream(&mut second, jetstream, &subject).await.map_err(|error| {
                error.hint("copy it with 'nats-rs stream clone --to-context' or a backup, or choose another subject with --subject")
            })?;
            self.sent.insert(count, line_number);
            count += 1;
            self.tally.last = line_number;
            if let Some(ack) = self.window.publish(&subject, Some(headers), body).await? {
                self.note(ack)?;
            }
        }
        Ok(())
    }

    /// Waits for all answers; the first refusal is the one to tell.
    async fn settle(&mut self) -> Result<(), CommandError> {
        let mut outcome = Ok(());
        while let Some(ack) = self.window.take().await? {
            outcome = outcome.and(self.note(ack));
        }
        outcome
    }

    fn note(&mut self, ack: NumberedAck) -> Result<(), CommandError> {
        let line = self.sent.remove(&ack.number).unwrap_or_default();
        match ack.ack {
            Ok(ack) if ack.duplicate => self.tally.duplicates += 1,
            Ok(_) => self.tally.stored += 1,
            Err(error) => {
                let error = CommandError::from(error);
                return Err(CommandError::message(error.kind(), format!("line {line}: {}", error.summary())));
            }
        }
        Ok(())
    }
}

/// Refuses a subject on which a message would also reach a stream behind a link, which may be the one that it was read from.
pub(super) async fn check_only_stream(
    second: &mut SecondStream,
    jetstream: &JetStream,
    subject: &str,
) -> Result<(), CommandError> {
    if second.stores(jetstream, subject).await? {
        let text = format!("a stream of another JetStream also stores {subject:?}, and would get its messages too");
        return Err(CommandError::message(CommandErrorKind::Refused, text));
    }
    Ok(())
}

/// The lines of the input.
struct Lines {
    /// Elsewhere only while it is read.
    reader: Option<BufReader<Box<dyn Read + Send>>>,
    /// Lines that came with others.
    read: VecDeque<Vec<u8>>,
}

impl Lines {
    fn open(args: &Args) -> Result<Self, CommandError> {
        let input: Box<dyn Read + Send> = match args.file.as_ref().filter(|path| path.as_os_str() != "-") {
            None => Box::new(std::io::stdin()),
            Some(path) => Box::new(std::fs::File::open(path).map_err(|error| CommandError::unreadable(path, &error))?),
        };
        Ok(Self { reader: Some(BufReader::with_capacity(BUFFER_LEN, input)), read: VecDeque::new() })
    }

    async fn next(&mut self) -> Result<Option<Vec<u8>>, CommandError> {
        if self.read.is_empty()
            && let Some(mut reader) = self.reader.take()
        {
            let read = move || read_lines(&mut reader).map(|lines| (reader, lines));
            let (reader, lines) = interruptible(read).await?;
            self.reader = Some(reader);
            self.read = lines;
        }
        Ok(self.read.pop_front())
    }
}

/// Waits for a line, and takes those that are there with it; none at the end.
fn read_lines(reader: &mut BufReader<Box<dyn Read + Send>>) -> Result<VecDeque<Vec<u8>>, CommandError> {
    let mut lines = VecDeque::new();
    loop {
        let mut line = Vec::new();
        if reader.by_ref().take(LINE_LEN_MAX).read_until(b'\n', &mut line)? > 0 {
            lines.push_back(line);
        }
        if !reader.buffer().contains(&b'\n') {
            return Ok(lines);
        }
    }
}

type Message = (u64, String, HeaderMap, Bytes);

/// The message of a line; `None` for an empty one.
fn message(line: &[u8], number: u64, args: &Args) -> Result<Option<Message>, CommandError> {
    if line.iter().all(u8::is_ascii_whitespace) {
        return Ok(None);
    }
    let wrong = |what: String| {
        CommandError::message(CommandErrorKind::Failed, format!("line {number} is not an exported message: {what}"))
            .hint("create such a file with 'nats-rs stream export'")
    };
    let record = stored_record(line).map_err(wrong)?;
    let body = match (&record.encoded.data, &record.encoded.data_base64) {
        (Some(text), _) => text.clone().into_bytes(),
        (None, Some(encoded)) => BASE64.decode(encoded.as_bytes()).map_err(|error| wrong(error.to_string()))?,
        (None, None) => Vec::new(),
    };
    let mut headers = headers_again(&record).map_err(wrong)?;
    if args.dedup {
        headers.insert(MSG_ID, format!("{}:{}", record.stream, record.seq));
    }
    let subject = args.subject.clone().unwrap_or(record.subject);
    Ok(Some((record.seq, subject, headers, Bytes::from(body))))
}

/// The headers of a stored message without those that were about storing it.
pub(super) fn headers_again(record: &StoredRecord) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for (name, values) in &record.headers {
        let is_about_storing =
            name.starts_with(EXPECTED_PREFIX) || name.starts_with(BATCH_PREFIX) || name == STREAM_SOURCE;
        for value in values.iter().filter(|_| !is_about_storing) {
            let name =
                name.parse::<async_nats::HeaderName>().map_err(|_| format!("{name:?} is not a valid header name"))?;
            let value = value
                .parse::<async_nats::HeaderValue>()
                .map_err(|_| format!("the value of header {name} contains a line break"))?;
            headers.append(name, value);
        }
    }
    Ok(headers)
}
