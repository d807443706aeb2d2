//! `nats-rs stream import`.

use std::path::PathBuf;
use std::pin::pin;

use bytes::Bytes;
use client::{Confirmation, Fate, HeaderMap, JetStream, OrderedPublisher, Outgoing, SecondStream, Unconfirmed};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::input_lines::Lines;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::record_line::stored_record;
use cmd_base::sending::unless_paused;
use cmd_base::stored_message::StoredRecord;
use data_encoding::BASE64;
use jetstream_api::headers::{
    BATCH_PREFIX, EXPECTED_PREFIX, MSG_ID, SCHEDULE_NEXT, SCHEDULE_NEXT_PURGE, SCHEDULER, STREAM_SOURCE,
};
use subject::overlap::filters_overlap;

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
    let mut sending = Sending { publisher: OrderedPublisher::open(&jetstream).await?, tally: Tally::default() };
    let ended = tokio::select! {
        ended = sending.send(args, &jetstream, &info.config.subjects, is_done) => ended,
        signal = invocation.interrupted() => {
            sending.publisher.abandon().await;
            sending.note_confirmed();
            sending.hints().iter().for_each(|hint| invocation.remark(hint));
            return Err(CommandError::interrupted(signal));
        }
    };
    // Whatever has ended it, what is on its way is stored or refused, and told.
    let settled = sending.settle().await;
    ended.and(settled).map_err(|error| sending.hints().into_iter().fold(error, CommandError::hint))?;
    let Tally { stored, duplicates, .. } = sending.tally;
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
    /// The last line that the stream has confirmed; 0 if there is none.
    last_stored: u64,
}

/// Messages on their way.
struct Sending {
    /// It knows the messages by their lines.
    publisher: OrderedPublisher<u64>,
    tally: Tally,
}

impl Sending {
    /// Says what has become of the lines. Resuming after the line that it names loses no message.
    fn hints(&self) -> Vec<String> {
        let Tally { stored, last_stored, .. } = &self.tally;
        let mut rejected = Vec::new();
        let mut open = Vec::new();
        for (line, fate) in self.publisher.failed() {
            match fate {
                Fate::Rejected => rejected.push(*line),
                Fate::Missed | Fate::Unknown => open.push(*line),
            }
        }
        let first_open = open.first();
        if *last_stored == 0 && first_open.is_none() {
            return Vec::new();
        }
        let done = first_open.map_or(*last_stored, |line| (line - 1).min(*last_stored));
        let rejected: Vec<String> = rejected.iter().filter(|line| **line < done).map(u64::to_string).collect();
        let except = if rejected.is_empty() {
            String::new()
        } else {
            format!(", except rejected ones ({})", rejected.join(", "))
        };
        let verb = if *stored == 1 { "was" } else { "were" };
        let stored = counted(*stored, "message");
        let mut hints = vec![format!("{stored} {verb} stored: all up to line {done}{except}; resume after that line")];
        if let Some((first, last)) = first_open.zip(open.last()) {
            hints.push(format!(
                "it is unknown which of the lines {first} to {} are stored; with --dedup in both runs, none is stored twice",
                last.max(last_stored)
            ));
        }
        hints
    }

    async fn send(
        &mut self,
        args: &Args,
        jetstream: &JetStream,
        subjects: &[String],
        is_done: bool,
    ) -> Result<(), CommandError> {
        let mut lines = Lines::open(args.file.as_deref())?;
        let mut line_number = 0;
        let mut second = SecondStream::default();
        loop {
            let may_pause = lines.may_pause();
            let mut next = pin!(lines.next());
            let line = match unless_paused(next.as_mut()).await {
                Some(line) => line,
                None if !may_pause => next.await,
                None => {
                    self.settle().await?;
                    next.await
                }
            };
            let Some(line) = line? else { return self.settle().await };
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
            let sent =
                self.publisher.publish(line_number, Outgoing { subject, headers: Some(headers), payload: body }).await;
            self.note_confirmed();
            sent.map_err(unconfirmed)?;
        }
    }

    /// Waits for all answers; the first refusal is the one to tell.
    async fn settle(&mut self) -> Result<(), CommandError> {
        let settled = self.publisher.settle().await;
        self.note_confirmed();
        settled.map_err(unconfirmed)
    }

    fn note_confirmed(&mut self) {
        while let Some((line, Confirmation::Stored(ack))) = self.publisher.take_confirmed() {
            if ack.duplicate {
                self.tally.duplicates += 1;
            } else {
                self.tally.stored += 1;
            }
            self.tally.last_stored = line;
        }
    }
}

fn unconfirmed(failure: Unconfirmed<u64>) -> CommandError {
    CommandError::from(*failure.error).at(&format!("line {}", failure.item))
}

/// Refuses a subject on which a message would also reach a stream behind a link, which may be the one that it was read from.
async fn check_only_stream(
    second: &mut SecondStream,
    jetstream: &JetStream,
    subject: &str,
) -> Result<(), CommandError> {
    if second.stores(jetstream, subject).await? {
        return Err(client::Error::SecondStream { subject: subject.to_owned() }.into());
    }
    Ok(())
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
    let body = body_of(&record).map_err(wrong)?;
    let id = args.dedup.then(|| format!("{}:{}", record.stream, record.seq));
    let headers = any_headers_again(&record, id.as_deref()).map_err(wrong)?;
    let subject = args.subject.clone().unwrap_or(record.subject);
    Ok(Some((record.seq, subject, headers, body)))
}

/// Decodes the body of a record that was read from a line.
pub(super) fn body_of(record: &StoredRecord) -> Result<Bytes, String> {
    match (&record.encoded.data, &record.encoded.data_base64) {
        (Some(text), _) => Ok(text.clone().into()),
        (None, Some(encoded)) => BASE64.decode(encoded.as_bytes()).map(Bytes::from).map_err(|error| error.to_string()),
        (None, None) => Ok(Bytes::new()),
    }
}

/// Returns the headers with which a stored message is published again, with `id` in place of its own ID.
pub(super) fn any_headers_again(record: &StoredRecord, id: Option<&str>) -> Result<HeaderMap, String> {
    let Some(encoded) = &record.headers_base64 else {
        let mut headers = headers_again(record)?;
        if let Some(id) = id {
            headers.insert(MSG_ID, id);
        }
        return Ok(headers);
    };
    let mut block = BASE64.decode(encoded.as_bytes()).map_err(|_| "\"headers_base64\" is not base64".to_owned())?;
    // The caller may have removed some from the record.
    for name in client::stored_headers(&block).keys() {
        if is_about_storing(name, record) || !record.headers.contains_key(name) {
            block = protocol::remove_header(&block, name);
        }
    }
    Ok(HeaderMap::from_block(id.map(|id| protocol::set_header(&block, MSG_ID, id.as_bytes())).unwrap_or(block)))
}

fn is_about_storing(name: &str, record: &StoredRecord) -> bool {
    // Only a server may say when a schedule fires next.
    let is_of_repeating_schedule =
        record.headers.get(SCHEDULE_NEXT).is_some_and(|values| values.iter().any(|it| it != SCHEDULE_NEXT_PURGE));
    name.starts_with(EXPECTED_PREFIX)
        || name.starts_with(BATCH_PREFIX)
        || name == STREAM_SOURCE
        || (is_of_repeating_schedule && [SCHEDULER, SCHEDULE_NEXT].contains(&name))
}

/// The headers of a stored message without those that were about storing it.
pub(super) fn headers_again(record: &StoredRecord) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for (name, values) in record.headers.iter().filter(|(name, _)| !is_about_storing(name, record)) {
        for value in values {
            if !HeaderMap::is_name(name) {
                return Err(format!("{name:?} is not a valid header name"));
            }
            if !HeaderMap::is_value(value) {
                return Err(format!("the value of header {name} contains a line break"));
            }
            headers.append(name, value);
        }
    }
    Ok(headers)
}
