//! `nats-rs events`: advisories and metrics of servers and JetStream as they happen, or what servers remember.

mod past;
mod render;

use bytes::Bytes;
use client::{Connection, ReadOptions, ReadStart, StreamReader};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;
use futures_util::stream::{BoxStream, SelectAll, try_unfold};
use regex::{Regex, RegexBuilder};
use serde::Serialize;
use serde_json::Value;

/// Subjects of events about connections.
const SERVER_ADVISORIES: [&str; 3] =
    ["$SYS.ACCOUNT.*.CONNECT", "$SYS.ACCOUNT.*.DISCONNECT", "$SYS.SERVER.*.CLIENT.AUTH.ERR"];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// All kinds of events; with --since, also the routine ones, such as short connections
    #[arg(short, long)]
    all: bool,
    /// One line per event
    #[arg(long, conflicts_with = "cloudevent")]
    short: bool,
    /// Print events as CloudEvents 1.0
    #[arg(long)]
    cloudevent: bool,
    /// Only events whose JSON matches this regular expression (case-insensitive)
    #[arg(long, value_name = "REGEX", value_parser = filter)]
    filter: Option<Regex>,
    /// JetStream metrics
    #[arg(long)]
    js_metric: bool,
    /// JetStream advisories
    #[arg(long)]
    js_advisory: bool,
    /// Hide connection events, which are shown by default
    #[arg(long)]
    no_srv_advisory: bool,
    /// Accepted for compatibility: connection events are shown unless --no-srv-advisory is given
    #[arg(long, hide = true)]
    srv_advisory: bool,
    /// Also show events on these subjects
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    subjects: Vec<argument::WordList>,
    /// Read events from a stream that stores them, instead of subscribing
    #[arg(long, value_name = "STREAM", conflicts_with_all = ["all", "js_metric", "js_advisory", "subjects"])]
    stream: Option<String>,
    /// Show what servers remember since this time (UTC by default), or of this age; with --stream: start there
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    since: Option<Timestamp>,
    #[command(flatten)]
    selection: past::Selection,
    /// Exit after this many events; with --since alone, show the last ones
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    count: Option<u64>,
}

/// An event for programs.
#[derive(Debug, Serialize)]
struct EventRecord<'a> {
    subject: &'a str,
    event: &'a Value,
}

/// Prints events until a signal comes or the count is reached.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    if let (Some(since), None) = (args.since, &args.stream) {
        if args.cloudevent || args.js_metric || args.js_advisory || args.no_srv_advisory || !args.subjects.is_empty() {
            let error = CommandError::usage("--since alone shows what servers remember, which are no advisories");
            return Err(error.hint("select rows with --changes, --about or --filter, or add --stream"));
        }
        let shared = past::Shared { is_all: args.all, filter: args.filter.as_ref(), count: args.count };
        return past::run(since, &args.selection, shared, invocation).await;
    }
    let mut reader = match &args.stream {
        Some(stream) => {
            let start = ReadStart::at(args.since, None);
            let options = ReadOptions { start, ..ReadOptions::default() };
            Some(invocation.jetstream().await?.read(stream, options).await?)
        }
        None => None,
    };
    let mut events = match &mut reader {
        Some(reader) => read(reader),
        None => listen(args, invocation).await?,
    };
    if !invocation.output.is_official_document() {
        invocation.output.expect_records();
    }
    let stop = invocation.interrupted();
    tokio::pin!(stop);
    let mut shown = 0;
    while args.count.is_none_or(|count| shown < count) {
        let event = tokio::select! {
            _ = &mut stop => break,
            event = invocation.output.flush_unless_ready(events.next()) => event?.ok_or(client::Error::ConnectionLost)??,
        };
        let text = String::from_utf8_lossy(&event.body);
        if args.filter.as_ref().is_none_or(|filter| filter.is_match(&text)) {
            show(args, &event.subject, &text, invocation)?;
            shown += 1;
        }
    }
    drop(events);
    if let Some(reader) = reader {
        reader.close().await;
    }
    Ok(())
}

/// An event as it came.
struct Event {
    subject: String,
    body: Bytes,
}

type Events<'a> = BoxStream<'a, Result<Event, CommandError>>;

/// Events that happen from now on.
async fn listen(args: &Args, invocation: &Invocation) -> Result<Events<'static>, CommandError> {
    let prefix = invocation.context()?.jetstream.event_prefix;
    let subjects = subjects(args, &prefix);
    if subjects.is_empty() {
        return Err(CommandError::usage("no events selected").hint("select all events with --all"));
    }
    let connection = invocation.connect().await?;
    let mut events = SelectAll::new();
    for subject in &subjects {
        events.push(connection.subscribe(subject, None).await?);
    }
    connection.confirm_subscriptions().await.map_err(|error| {
        let is_denial = matches!(error, client::Error::PermissionDenied { .. });
        let error = CommandError::from(error);
        if is_denial { error.hint("server events need a system account user") } else { error }
    })?;
    if !args.no_srv_advisory && !is_system_user(&connection).await? {
        invocation.remark("warning: this user does not belong to the system account, so server events may be missing");
    }
    // Scripts wait for these lines. Until here, an event could be missed, and a lost connection ends the command.
    if invocation.output.is_table() && !args.cloudevent {
        for subject in &subjects {
            invocation.remark(&format!("Listening for events on {subject}"));
        }
    }
    let events = try_unfold((connection, events), |(connection, mut events)| async move {
        let message = tokio::select! {
            biased;
            message = events.next() => message.ok_or(client::Error::ConnectionLost)?,
            error = connection.lost_subscription() => return Err(error.into()),
        };
        Ok(Some((Event { subject: message.subject, body: message.payload }, (connection, events))))
    });
    Ok(events.boxed())
}

/// Events that a stream has kept, and those that it stores from now on.
fn read(reader: &mut StreamReader) -> Events<'_> {
    let events = try_unfold(reader, |reader| async move {
        let message = reader.next().await?;
        Ok(Some((Event { subject: message.subject, body: message.data }, reader)))
    });
    events.boxed()
}

/// Whether servers answer this user, which they do in the system account and where it exports its services.
async fn is_system_user(connection: &Connection) -> Result<bool, CommandError> {
    match connection.request("$SYS.REQ.SERVER.PING", None, Bytes::new()).await {
        Ok(_) => Ok(true),
        Err(
            client::Error::NoResponders { .. }
            | client::Error::PermissionDenied { .. }
            | client::Error::RequestTimeout { .. },
        ) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

fn subjects(args: &Args, prefix: &str) -> Vec<String> {
    let mut subjects = Vec::new();
    let event_subject = |kind: &str| match prefix {
        "" => format!("$JS.EVENT.{kind}.>"),
        prefix => format!("{prefix}.{kind}.>"),
    };
    if args.js_advisory || args.all {
        subjects.push(event_subject("ADVISORY"));
    }
    if args.js_metric || args.all {
        subjects.push(event_subject("METRIC"));
    }
    if !args.no_srv_advisory || args.all {
        subjects.extend(SERVER_ADVISORIES.map(str::to_owned));
    }
    subjects.extend(argument::all_words(&args.subjects));
    subjects
}

fn show(args: &Args, subject: &str, text: &str, invocation: &mut Invocation) -> Result<(), CommandError> {
    let event: Value = serde_json::from_str(text).unwrap_or_else(|_| Value::String(text.to_owned()));
    if args.cloudevent {
        let event = render::cloud_event(subject, &event);
        let text = serde_json::to_string_pretty(&event).unwrap_or_default();
        invocation.output.record_as(&event, |_| format!("{text}\n"), &text)?;
    } else {
        let record = EventRecord { subject, event: &event };
        let view = |_| {
            let text = if args.short { render::short(subject, &event) } else { render::full(subject, &event) };
            cmd_base::output::escaped(&text)
        };
        invocation.output.record_as(&record, view, text)?;
    }
    Ok(())
}

fn filter(text: &str) -> Result<Regex, String> {
    RegexBuilder::new(text).case_insensitive(true).build().map_err(|error| error.to_string())
}
