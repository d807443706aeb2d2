//! `nats-rs pub`: publishes messages.

mod schedule;
mod stored;

use std::fmt::Write as _;
use std::pin::pin;
use std::time::{Duration, Instant};

use client::{Confirmation, Expectation, JetStream, Mark, OrderedPublisher, Outgoing, Unconfirmed};
use cmd_base::Running;
use cmd_base::argument::{self, Header};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View, escaped_line};
use cmd_base::payload::{Bodies, Body, PayloadArgs};
use cmd_base::quantity::{self, counted};
use cmd_base::sending::{failure_hints, numbered_messages, unless_paused};
use cmd_base::template::{Template, TemplateInput, TemplateSource};
use jetstream_api::PubAck;
use serde::Serialize;

use self::schedule::ScheduleArgs;
use self::stored::Batch;

/// From this many messages on, progress is shown instead of a line each.
const LINES_MAX: u64 = 20;
/// The lines about messages are printed when they have this many bytes, or when the input pauses.
const UNTOLD_LEN_MAX: usize = 64 * 1024;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject to publish to; can contain template functions
    subject: String,
    #[command(flatten)]
    payload: PayloadArgs,
    /// Reply subject
    #[arg(long, value_name = "SUBJECT")]
    reply: Option<String>,
    /// Header to add; can be repeated; its value can contain template functions
    #[arg(short = 'H', long = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
    /// Number of times to publish each message
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Time between two messages
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    sleep: Duration,
    /// Wait for JetStream acknowledgements and print stream and sequence
    #[arg(short = 'J', long, conflicts_with = "reply")]
    jetstream: bool,
    /// Store all messages or none; the stream must allow atomic batches
    #[arg(long, conflicts_with = "reply")]
    atomic: bool,
    /// Same as --quiet
    #[arg(short = 'q')]
    is_quiet: bool,
    #[command(flatten)]
    schedule: ScheduleArgs,
}

/// What was done.
#[derive(Debug, Serialize)]
struct Published {
    messages: u64,
    bytes: u64,
    seconds: f64,
    /// Where the last message was stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    ack: Option<PubAck>,
}

/// The parts of messages that stay the same, and what has become of the messages so far.
struct Sender<'a> {
    args: &'a Args,
    invocation: &'a Invocation,
    jetstream: &'a JetStream,
    subject: Template,
    /// The subject of the latest message, which was checked.
    latest_subject: Option<Subject>,
    headers: Vec<(String, Template)>,
    /// Headers that are no templates.
    fixed: Vec<Header>,
    way: Way,
    source: TemplateSource,
    /// Whether each message gets a line on standard error.
    has_lines: bool,
    /// The lines that are not printed yet. Without a stream, they are true only after the next round trip.
    untold: String,
    /// Any error of the server about a message fails the command.
    rejections: Expectation,
    /// When the connection was last checked.
    checked: Mark,
    /// Whether plain messages were sent since the last pause.
    is_sending: bool,
    sent_count: u64,
    done: Published,
}

struct Subject {
    text: String,
    /// As the lines about messages have it.
    quoted: String,
}

/// How messages are sent.
enum Way {
    /// Past any stream.
    Plain,
    /// Into a stream, each with its acknowledgement.
    Stored(Box<OrderedPublisher<Sent>>),
    /// Into a stream, together.
    Batch(Batch),
}

#[derive(Clone)]
struct Sent {
    /// Counts the messages of this run from 1.
    number: u64,
    subject: String,
    size: usize,
}

/// Publishes, then waits until the server has seen everything; a refusal of the server fails the command.
pub fn run<'a>(args: &'a Args, invocation: &'a mut Invocation) -> Running<'a> {
    Box::pin(publish(args, invocation))
}

async fn publish(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let header = |header: &Header| Ok((header.name.clone(), cmd_base::payload::template(&header.value)?));
    let headers = args.headers.iter().map(header).collect::<Result<Vec<_>, CommandError>>()?;
    let subject = args.payload.template(&args.subject)?;
    let mut bodies = args.payload.bodies()?;
    let fixed = args.schedule.headers()?;
    if !fixed.is_empty() && args.reply.is_some() {
        return Err(CommandError::usage("scheduled messages cannot have --reply"));
    }
    let jetstream = invocation.jetstream().await?;
    let way = if args.atomic {
        Way::Batch(Batch::new(&jetstream))
    } else if args.jetstream || !fixed.is_empty() {
        Way::Stored(Box::new(OrderedPublisher::open(&jetstream).await?))
    } else {
        Way::Plain
    };
    let is_chatty = !args.is_quiet && invocation.output.is_table();
    if bodies.is_stdin() && is_chatty {
        invocation.remark("Reading payload from STDIN");
    }
    let mut sender = Sender {
        args,
        invocation,
        jetstream: &jetstream,
        subject,
        latest_subject: None,
        headers,
        fixed,
        way,
        source: TemplateSource::system(),
        has_lines: is_chatty && args.count <= LINES_MAX,
        untold: String::new(),
        rejections: jetstream.connection().expect_rejections(),
        checked: jetstream.connection().mark(),
        is_sending: false,
        sent_count: 0,
        done: Published { messages: 0, bytes: 0, seconds: 0.0, ack: None },
    };
    let start = Instant::now();
    let ended = tokio::select! {
        ended = sender.send_bodies(&mut bodies) => ended,
        signal = invocation.interrupted() => {
            sender.abandon().await;
            return Err(CommandError::interrupted(signal));
        }
    };
    if let Err(error) = ended {
        // After a mistake in the input, earlier messages are still on their way.
        sender.confirm().await.ok();
        return Err(sender.hints().into_iter().fold(error, CommandError::hint));
    }
    let done = Published { seconds: start.elapsed().as_secs_f64(), ..sender.done };
    Ok(invocation.output.show(&done)?)
}

impl Sender<'_> {
    async fn send_bodies(&mut self, bodies: &mut Bodies) -> Result<(), CommandError> {
        let connection = self.jetstream.connection();
        let max = connection.payload_max().await;
        loop {
            let mut next = pin!(bodies.next(max));
            let body = match unless_paused(next.as_mut()).await {
                Some(body) => body,
                None => {
                    self.confirm().await?;
                    next.await
                }
            };
            let Some(body) = body? else { break };
            self.send_all(&body).await?;
        }
        self.confirm().await?;
        if let Way::Batch(batch) = &mut self.way {
            let ack = batch.commit(self.jetstream).await?;
            if !self.args.is_quiet && self.invocation.output.is_table() {
                let text = format!("{}, with {} messages in the batch", stored::told(&ack), self.done.messages);
                self.invocation.remark(&text);
            }
            self.done.ack = Some(ack);
        }
        connection.sync().await?;
        self.check_connection()
    }

    async fn send_all(&mut self, body: &Body) -> Result<(), CommandError> {
        let Args { count, sleep, is_quiet, .. } = *self.args;
        let progress = (count > LINES_MAX).then(|| self.invocation.progress(!is_quiet));
        let bar =
            progress.as_ref().filter(|progress| progress.is_shown()).map(|progress| progress.bar("publishing", count));
        for number in 1..=count {
            self.send(body, number).await?;
            if let Some(bar) = &bar {
                bar.inc(1);
            }
            if self.sent_count == 1 || self.untold.len() >= UNTOLD_LEN_MAX || !sleep.is_zero() {
                self.confirm().await?;
            }
            if !sleep.is_zero() && number < count {
                tokio::time::sleep(sleep).await;
            }
        }
        if let Some(progress) = progress {
            progress.clear();
        }
        Ok(())
    }

    async fn send(&mut self, body: &Body, number: u64) -> Result<(), CommandError> {
        let input = TemplateInput { count: number, ..TemplateInput::default() };
        let subject = match self.latest_subject.take() {
            Some(subject) if self.subject.constant().is_some() => subject,
            Some(_) | None => {
                let text = self.subject.render(input, &mut self.source);
                argument::literal_subject(&text)?;
                Subject { quoted: format!("{text:?}"), text }
            }
        };
        let payload = body.render(input, &mut self.source);
        let mut headers = Vec::new();
        for (name, value) in &self.headers {
            headers.push(Header { name: name.clone(), value: value.render(input, &mut self.source) });
        }
        headers.extend(self.fixed.iter().cloned());
        let headers = argument::header_map(&headers).map_err(CommandError::usage)?;
        let size = payload.len();
        self.sent_count += 1;
        match &mut self.way {
            Way::Plain => {
                self.check_connection()?;
                self.is_sending = true;
                let connection = self.jetstream.connection();
                connection.publish(&subject.text, self.args.reply.as_deref(), headers, payload).await?;
                self.done.add(size);
                if self.has_lines {
                    writeln!(self.untold, "Published {size} bytes to {}", subject.quoted).ok();
                }
            }
            Way::Stored(publisher) => {
                let sent = Sent { number: self.sent_count, subject: subject.text.clone(), size };
                let message = Outgoing { subject: subject.text.clone(), headers, payload };
                let published = publisher.publish(sent, message).await;
                self.note_confirmed();
                published.map_err(|failure| self.unconfirmed(failure))?;
            }
            Way::Batch(batch) => {
                batch.add(self.jetstream, Outgoing { subject: subject.text.clone(), headers, payload }).await?;
                self.done.add(size);
                if self.has_lines {
                    writeln!(self.untold, "Added {size} bytes to the batch for {}", subject.quoted).ok();
                }
            }
        }
        self.latest_subject = Some(subject);
        Ok(())
    }

    /// Waits until it is known what became of the messages so far, and prints their lines.
    async fn confirm(&mut self) -> Result<(), CommandError> {
        let mut outcome = Ok(());
        match &mut self.way {
            Way::Plain => {
                if !self.untold.is_empty() {
                    self.jetstream.connection().sync().await.inspect_err(|_| self.untold.clear())?;
                }
                self.check_connection()?;
                self.is_sending = false;
            }
            Way::Stored(publisher) => {
                outcome = publisher.settle().await.map_err(|failure| self.unconfirmed(failure));
                self.note_confirmed();
            }
            Way::Batch(_) => {}
        }
        self.tell();
        outcome
    }

    /// Fails if the server has rejected a message, or if messages may have been lost with a connection. It is not known then which of
    /// the untold lines are true.
    fn check_connection(&mut self) -> Result<(), CommandError> {
        self.rejections.check().inspect_err(|_| self.untold.clear())?;
        let connection = self.jetstream.connection();
        let Some(end) = connection.end_since(self.checked) else { return Ok(()) };
        self.checked = connection.mark();
        // Messages without a line are sent without a promise that they survive a broken connection.
        if matches!(end, client::Error::ConnectionLost) && self.untold.is_empty() {
            return Ok(());
        }
        if end.is_passing_closure() && !self.is_sending {
            return Ok(());
        }
        self.untold.clear();
        Err(end.into())
    }

    /// Says after a signal what is stored.
    async fn abandon(&mut self) {
        let Way::Stored(publisher) = &mut self.way else { return };
        publisher.abandon().await;
        self.note_confirmed();
        self.tell();
        for hint in self.hints() {
            self.invocation.remark(&hint);
        }
    }

    fn note_confirmed(&mut self) {
        let Way::Stored(publisher) = &mut self.way else { return };
        while let Some((Sent { subject, size, .. }, Confirmation::Stored(ack))) = publisher.take_confirmed() {
            if self.has_lines {
                let place = escaped_line(&stored::told(&ack));
                writeln!(self.untold, "Published {size} bytes to {subject:?}: {place}").ok();
            }
            self.done.add(size);
            self.done.ack = Some(ack);
        }
    }

    fn tell(&mut self) {
        if let Some(lines) = self.untold.strip_suffix('\n') {
            self.invocation.remark_lines(lines);
        }
        self.untold.clear();
    }

    fn unconfirmed(&self, failure: Unconfirmed<Sent>) -> CommandError {
        let may_be_election = self.done.messages > 0
            && matches!(*failure.error, client::Error::NoResponders { .. })
            && self.jetstream.check_is_cluster().is_ok();
        let error = stored::failure(&failure.item.subject, *failure.error, self.jetstream);
        if may_be_election { error.hint("a stream also receives nothing while it elects a leader") } else { error }
    }

    /// Says what has become of the messages for a stream, unless the first has failed: the error says all about that one.
    fn hints(&self) -> Vec<String> {
        let Way::Stored(publisher) = &self.way else { return Vec::new() };
        if self.done.messages == 0 {
            return Vec::new();
        }
        let sent_count = self.done.messages + publisher.failed().len() as u64;
        let mut hints = vec![format!(
            "stored {} of the first {}",
            quantity::count(self.done.messages),
            counted(sent_count, "message")
        )];
        hints.extend(failure_hints(publisher, |failed| numbered_messages(failed.iter().map(|sent| sent.number))));
        hints
    }
}

impl Published {
    fn add(&mut self, size: usize) {
        self.messages += 1;
        self.bytes = self.bytes.saturating_add(size as u64);
    }
}

impl View for Published {
    // The lines on standard error have told people already.
    fn view(&self) -> Vec<Block> {
        Vec::new()
    }
}
