//! `nats-rs sub`: prints, dumps or counts messages.

mod graph;
mod matching;
mod print;
mod report;
mod stored;

use std::pin::pin;
use std::time::{Duration, Instant};

use client::{Connection, JetStream, Losses, Message};
use cmd_base::Running;
use cmd_base::argument;
use cmd_base::consuming::Printed;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::translate;
use futures_util::StreamExt;
use futures_util::stream::{BoxStream, SelectAll};

use self::graph::Graph;
use self::matching::Matcher;
use self::print::Printer;
use self::report::Report;
use self::stored::{Place, Stored, StoredArgs};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subjects to subscribe to
    #[arg(required_unless_present_any = ["inbox", "stream"])]
    subjects: Vec<String>,
    /// Queue group
    #[arg(long)]
    queue: Option<String>,
    /// Subscribe to a generated inbox
    #[arg(short, long)]
    inbox: bool,
    /// Exit after this many messages
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    count: Option<u64>,
    /// Exit after this long without a message
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    wait: Option<Duration>,
    /// Subjects to omit
    #[arg(short = 'I', long, value_name = "SUBJECT", value_parser = argument::words)]
    ignore_subject: Vec<argument::WordList>,
    /// Show requests and their replies together
    #[arg(long)]
    match_replies: bool,
    /// Acknowledge messages from a consumer
    #[arg(long)]
    ack: bool,
    #[command(flatten)]
    form: FormArgs,
    #[command(flatten)]
    report: ReportArgs,
    #[command(flatten)]
    stored: StoredArgs,
}

/// How messages are shown.
#[derive(Debug, clap::Args)]
pub(crate) struct FormArgs {
    /// Print only message bodies
    #[arg(short, long)]
    raw: bool,
    /// Program that receives each body on standard input and whose output is printed instead; {{Subject}} is
    /// replaced
    #[arg(long, value_name = "COMMAND", value_parser = translate::split_words_value)]
    translate: Option<translate::Words>,
    /// Write each message to a file in this directory; -: to standard output, each followed by a zero byte
    #[arg(long, value_name = "DIRECTORY", conflicts_with = "raw")]
    dump: Option<String>,
    /// Show headers but no bodies
    #[arg(long)]
    headers_only: bool,
    /// Show only subjects
    #[arg(long)]
    subjects_only: bool,
    /// Show the time of each message
    #[arg(short, long, conflicts_with = "delta_time")]
    timestamp: bool,
    /// Show the time since the start of the command
    #[arg(short, long)]
    delta_time: bool,
}

/// Counting instead of showing.
#[derive(Debug, clap::Args)]
pub(crate) struct ReportArgs {
    /// Count messages and bytes by subject
    #[arg(long)]
    report_subjects: bool,
    /// Count messages and bytes by subscription
    #[arg(long, conflicts_with = "report_subjects")]
    report_subscriptions: bool,
    /// Maximum number of subjects in a report
    #[arg(long, value_name = "COUNT", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    report_top: u64,
    /// Graph messages per second, for up to 4 subjects
    #[arg(long, conflicts_with_all = ["report_subjects", "report_subscriptions", "match_replies"])]
    graph: bool,
}

/// What came in: a message of one of the subscriptions, or an answer to match.
struct Incoming {
    /// Index of the subscription; answers have none.
    subscription: Option<usize>,
    message: Message,
    /// Where it is stored, if a stream is read.
    place: Option<Place>,
    /// Whether the next message needs a new pull request.
    ends_batch: bool,
}

/// What ends a wait of the command.
#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation for each message")]
enum Event {
    Received(Option<Result<Incoming, CommandError>>),
    Tick,
    /// A signal, or the end of `--wait`.
    End,
}

type Messages<'a> = BoxStream<'a, Result<Incoming, CommandError>>;

/// Prints until the count is reached, nothing comes for the time given, or a signal comes.
pub fn run<'a>(args: &'a Args, invocation: &'a mut Invocation) -> Running<'a> {
    Box::pin(subscribe_and_print(args, invocation))
}

async fn subscribe_and_print(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let connection = jetstream.connection().clone();
    // Between words, commas separate subjects. Inside of a word, a comma belongs to the subject, as in the official tool.
    let words = args.subjects.iter().flat_map(|words| words.split_whitespace());
    let mut subjects: Vec<String> =
        words.map(|word| word.trim_end_matches(',').to_owned()).filter(|word| !word.is_empty()).collect();
    if args.inbox && subjects.is_empty() {
        subjects.push(connection.new_inbox());
    }
    let mut stored = open_stream(args, &subjects, &jetstream).await?;
    let name = stored.as_ref().map_or_else(|| subjects.join(", "), |stored| format!("the stream {}", stored.stream));
    let mut incoming = match &mut stored {
        Some(stored) => stored.messages(),
        None => subscribe(args, &subjects, &connection).await?,
    };
    if (invocation.output.is_table() && !args.form.raw && args.form.dump.is_none()) || args.inbox {
        invocation.remark(&format!("Subscribing on {name}"));
    }
    let mut sink = Sink::new(args, &subjects)?;
    if !sink.is_report() && args.form.dump.is_none() {
        invocation.output.expect_records();
    }
    let mut printed = Printed::new(&jetstream, b"+ACK");
    let ended = receive(args, &mut incoming, &mut sink, &mut printed, &connection, invocation).await;
    // Also after a failure, or the next reader would get the printed messages again.
    printed.acknowledge(&mut invocation.output).await.and(ended)?;
    drop(incoming);
    if let Some(stored) = stored {
        stored.close().await;
    }
    sink.finish(invocation)
}

async fn receive(
    args: &Args,
    incoming: &mut Messages<'_>,
    sink: &mut Sink,
    printed: &mut Printed,
    connection: &Connection,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let ignored = argument::all_words(&args.ignore_subject);
    let mut stop = pin!(invocation.interrupted());
    let mut tick = tokio::time::interval(Duration::from_secs(1));
    let mut number = 0;
    let mut idle_since = None;
    let is_stored = args.stored.is_wanted();
    while !sink.is_complete(args.count, number) {
        // The branches after the messages are polled only in a pause, so a burst reads no clock and sets no timer.
        let event = async {
            tokio::select! {
                biased;
                _ = &mut stop => Event::End,
                next = incoming.next() => Event::Received(next),
                // The reader of a stream knows better why its inbox is denied.
                error = connection.lost_subscription(), if !is_stored => Event::Received(Some(Err(error.into()))),
                _ = tick.tick() => Event::Tick,
                () = stay_idle(args.wait, &mut idle_since) => Event::End,
            }
        };
        let next = match printed.before(event, &mut invocation.output).await? {
            Event::Received(Some(next)) => next?,
            Event::Received(None) if is_stored => break,
            Event::Received(None) => return Err(client::Error::ConnectionLost.into()),
            Event::Tick => {
                sink.tick(invocation)?;
                continue;
            }
            Event::End => break,
        };
        idle_since = None;
        // The next translation can take any time.
        let is_due = next.ends_batch || args.form.translate.is_some();
        if !is_ignored(&next, &ignored) && !is_over(args.count, number, &next) {
            number += u64::from(next.subscription.is_some());
            let reply = if args.is_acknowledged() { next.message.reply.clone() } else { None };
            sink.take(next, number, invocation).await?;
            printed.add(reply);
        }
        if is_due {
            printed.acknowledge(&mut invocation.output).await?;
        }
    }
    Ok(())
}

/// Ends when no message has come for the time `wait`, and never without one.
async fn stay_idle(wait: Option<Duration>, since: &mut Option<Instant>) {
    let Some(wait) = wait else { return std::future::pending().await };
    // The output is flushed in this turn, and time in which that blocks says nothing about the messages.
    tokio::task::yield_now().await;
    tokio::time::sleep(wait.saturating_sub(since.get_or_insert_with(Instant::now).elapsed())).await;
}

/// Begins to read a stream, if the flags ask for one.
async fn open_stream(args: &Args, subjects: &[String], jetstream: &JetStream) -> Result<Option<Stored>, CommandError> {
    if !args.stored.is_wanted() {
        return Ok(None);
    }
    if args.queue.is_some() || args.inbox || args.match_replies {
        return Err(CommandError::usage("--queue, --inbox and --match-replies do not apply to stored messages"));
    }
    let is_headers_only = args.form.headers_only || args.form.subjects_only;
    args.stored.open(subjects, args.count, is_headers_only, jetstream).await.map(Some)
}

async fn subscribe(
    args: &Args,
    subjects: &[String],
    connection: &Connection,
) -> Result<Messages<'static>, CommandError> {
    let mut incoming: SelectAll<Messages<'static>> = SelectAll::new();
    let received = |subscription, message| Ok(Incoming { subscription, message, place: None, ends_batch: false });
    if args.match_replies {
        let inbox = connection.new_inbox();
        let prefix = inbox.rsplit_once('.').map_or("_INBOX", |(prefix, _)| prefix).to_owned();
        let answers = connection.subscribe(&format!("{prefix}.>"), None).await?;
        incoming.push(answers.map(move |message| received(None, message)).boxed());
    }
    for (index, subject) in subjects.iter().enumerate() {
        let messages = connection.subscribe_with(subject, args.queue.as_deref(), Losses::All).await?;
        incoming.push(messages.map(move |message| received(Some(index), message)).boxed());
    }
    connection.confirm_subscriptions().await?;
    Ok(incoming.boxed())
}

impl Args {
    /// Whether messages of a consumer are acknowledged; those of a durable one always are.
    fn is_acknowledged(&self) -> bool {
        self.ack || self.stored.has_consumer()
    }
}

/// Messages after the last one wanted are left out, while answers to earlier requests are still awaited.
fn is_over(count: Option<u64>, number: u64, next: &Incoming) -> bool {
    next.subscription.is_some() && count.is_some_and(|count| number >= count)
}

fn is_ignored(next: &Incoming, filters: &[String]) -> bool {
    let subject = next.message.subject.as_bytes();
    filters.iter().any(|filter| subject::overlap::filters_overlap(subject, filter.as_bytes()))
}

/// What happens to messages.
enum Sink {
    Print(Printer),
    Match(Printer, Matcher),
    Report(Report),
    Graph(Graph),
}

impl Sink {
    fn new(args: &Args, subjects: &[String]) -> Result<Self, CommandError> {
        if args.report.graph {
            return Ok(Self::Graph(Graph::new(subjects)?));
        }
        if args.report.report_subjects {
            return Ok(Self::Report(Report::by_subject(args.report.report_top)));
        }
        if args.report.report_subscriptions {
            return Ok(Self::Report(Report::by_subscription(subjects, args.report.report_top)));
        }
        let printer = Printer::new(&args.form)?;
        Ok(if args.match_replies { Self::Match(printer, Matcher::default()) } else { Self::Print(printer) })
    }

    fn is_report(&self) -> bool {
        matches!(self, Self::Report(_))
    }

    fn is_complete(&self, count: Option<u64>, number: u64) -> bool {
        let is_reached = count.is_some_and(|count| number >= count);
        match self {
            Self::Match(_, matcher) => is_reached && matcher.is_empty(),
            Self::Print(_) | Self::Report(_) | Self::Graph(_) => is_reached,
        }
    }

    async fn take(&mut self, next: Incoming, number: u64, invocation: &mut Invocation) -> Result<(), CommandError> {
        match self {
            Self::Report(report) => report.count(&next),
            Self::Graph(graph) => graph.count(&next),
            Self::Print(printer) => printer.print(number, &next, None, invocation).await?,
            Self::Match(printer, matcher) => match next.subscription {
                None => {
                    if let Some((number, request)) = matcher.request_of(&next.message) {
                        let request =
                            Incoming { subscription: Some(0), message: request, place: None, ends_batch: false };
                        printer.print(number, &request, Some(&next.message), invocation).await?;
                    }
                }
                Some(_) if next.message.reply.is_some() => matcher.remember(number, next.message),
                Some(_) => printer.print(number, &next, None, invocation).await?,
            },
        }
        Ok(())
    }

    fn tick(&mut self, invocation: &mut Invocation) -> Result<(), CommandError> {
        match self {
            Self::Report(report) => report.refresh(invocation),
            Self::Graph(graph) => graph.draw(invocation),
            Self::Print(_) | Self::Match(..) => Ok(()),
        }
    }

    fn finish(&mut self, invocation: &mut Invocation) -> Result<(), CommandError> {
        match self {
            Self::Report(report) => report.finish(invocation),
            Self::Print(_) | Self::Match(..) | Self::Graph(_) => Ok(()),
        }
    }
}
