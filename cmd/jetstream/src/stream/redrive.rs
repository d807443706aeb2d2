//! `nats-rs stream redrive`.

use std::collections::BTreeSet;

use client::switches::dead_letter_filter;
use client::{Confirmation, JetStream, OrderedPublisher, Outgoing, ReadMethod, ReadOptions, Scan, Unconfirmed};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::output::to_json;
use cmd_base::quantity::counted;
use cmd_base::sending::{failure_hints, numbered_messages};
use cmd_base::shell;
use cmd_base::stored_message::StoredRecord;
use futures_util::{StreamExt, stream};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{ConsumerInfo, ErrorCode};
use serde::Deserialize;

use super::dead_letters::DeadLetters;
use super::import::{any_headers_again, body_of};
use crate::consumer::dead_letter_stream::has_dead_letters;
use crate::spool::Spool;

/// What the advisories begin with that tell of messages that were given up.
const ADVISORIES: [&str; 2] =
    ["$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES", "$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED"];

/// The messages that are requested at once. Each can have the largest payload.
const GETS_MAX: usize = 32;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Consumer that gave the messages up; default, only with advisories: any consumer
    consumer: Option<String>,
    /// Sequences of the messages; default: all dead letters, or those named in advisories
    #[arg(long, value_name = "SEQUENCES", value_delimiter = ',')]
    seq: Vec<u64>,
    /// Use the advisories in this stream, even if there are dead letters; default: found automatically
    #[arg(long, value_name = "STREAM")]
    advisories: Option<String>,
    /// Include the advisories of messages that a client terminated; dead letters always include them
    #[arg(long)]
    terminated: bool,
    /// Publish to this subject instead of the original ones
    #[arg(long, value_name = "SUBJECT")]
    to: Option<String>,
    /// Move the dead letters that name this domain, such as the server's earlier one; _ is no domain
    #[arg(long, value_name = "DOMAIN", requires = "consumer", conflicts_with = "advisories")]
    from_domain: Option<String>,
    #[command(flatten)]
    guard: Guard,
}

/// The part of an advisory that says which message it is about.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct GivenUp {
    stream: String,
    stream_seq: u64,
}

/// Publishes messages anew that a consumer gave up on.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let config = jetstream.stream(&args.name).await?.config;
    if let Some(mut letters) = dead_letters(args, &jetstream).await? {
        if let Some(domain) = &args.from_domain {
            letters.choose_domain(domain);
        }
        return letters.redrive(&config, args.to.as_deref(), &args.seq, args.guard, &jetstream, invocation).await;
    }
    let wanted =
        if args.seq.is_empty() { given_up(args, &jetstream).await? } else { args.seq.iter().copied().collect() };
    let get = &async |seq| jetstream.message(&config.name, &MsgGetRequest { seq, ..MsgGetRequest::default() }).await;
    // A new message can push an old one out of the stream, so all are read before the first is published.
    let mut messages = Spool::new();
    let mut seqs = Vec::new();
    let mut gone = Vec::new();
    let mut found = stream::iter(wanted).map(|seq| async move { (seq, get(seq).await) }).buffered(GETS_MAX);
    while let Some((seq, message)) = found.next().await {
        match message? {
            Some(message) => {
                messages.push([to_json(&StoredRecord::of(&args.name, message))?.as_bytes()])?;
                seqs.push(seq);
            }
            None => gone.push(seq),
        }
    }
    for seq in &gone {
        incomplete::warn(&format!("message {seq} does not exist"));
    }
    let what = format!("{} of the stream {}", counted(seqs.len() as u64, "message"), args.name);
    let mut duplicates = Vec::new();
    if args.guard.allows(invocation, &format!("Republish {what}?")).await? {
        let mut publisher = OrderedPublisher::open(&jetstream).await?;
        let ended = publish_again(messages, args.to.as_deref(), &mut publisher, &jetstream).await;
        let settled = publisher.settle().await.map_err(unconfirmed);
        let mut confirmed = 0;
        while let Some((seq, Confirmation::Stored(ack))) = publisher.take_confirmed() {
            confirmed += 1;
            if ack.duplicate {
                duplicates.push(seq);
            }
        }
        if let Err(error) = ended.and(settled) {
            let error = error.hint(format!("republished {} of {}", confirmed, counted(seqs.len() as u64, "message")));
            let hints = failure_hints(&publisher, |seqs| numbered_messages(seqs.iter().map(|seq| **seq)));
            return Err(hints.into_iter().fold(error, CommandError::hint));
        }
    }
    if !duplicates.is_empty() {
        let count = counted(duplicates.len() as u64, "message");
        invocation.remark(&format!("{count} skipped as duplicates"));
    }
    let republished = counted((seqs.len() - duplicates.len()) as u64, "message");
    let sentence = format!("republished {republished} of the stream {}", args.name);
    let change_report = ChangeReport::new("redrive", args.guard.is_dry(), sentence)
        .with("stream", args.name.clone())
        .with("sequences", seqs)
        .with("duplicates", duplicates)
        .with("missing", gone);
    Ok(invocation.output.show(&change_report)?)
}

/// Returns the dead letters to redrive; `None` if the messages come from the stream itself.
async fn dead_letters(args: &Args, jetstream: &JetStream) -> Result<Option<DeadLetters>, CommandError> {
    if args.advisories.is_some() || (args.consumer.is_none() && !args.seq.is_empty()) {
        return Ok(None);
    }
    let name = args.consumer.as_deref().unwrap_or("*");
    let mut found = DeadLetters::find(&args.name, name, jetstream).await?;
    if name == "*" {
        // Advisories also name the dead letters. Their copies would stay, and return a second time with the next run.
        let Some(consumer) = found.iter().find_map(DeadLetters::first_consumer) else { return Ok(None) };
        return Err(CommandError::usage(format!("the stream {} has dead letters; name their consumer", args.name))
            .hint_command("for example", shell::Command::new(["stream", "redrive"]).name(&args.name).name(consumer))
            .hint("use advisories instead with --advisories"));
    }
    if let Some(at) = found.iter().position(|letters| letters.first_consumer().is_some()) {
        return Ok(Some(found.swap_remove(at)));
    }
    let info = match jetstream.consumer(&args.name, name).await {
        Err(client::Error::Api { error }) if error.is(ErrorCode::ConsumerNotFound) => return Ok(None),
        info => info?,
    };
    // A stream on `$DLQ.>` also matches the consumers that have no dead letters.
    if !stores_dead_letters(&info) {
        return Ok(None);
    }
    found.pop().map(Some).ok_or_else(|| no_target(&info))
}

/// Whether a consumer has dead letters, and a server that acts on that.
fn stores_dead_letters(info: &ConsumerInfo) -> bool {
    info.nats_rs.is_some() && info.config.as_ref().is_some_and(has_dead_letters)
}

fn no_target(info: &ConsumerInfo) -> CommandError {
    let filter = dead_letter_filter(&info.stream_name, &info.name);
    CommandError::message(
        CommandErrorKind::NotFound,
        format!("no stream of this account and domain stores the dead letters on {filter}"),
    )
    .hint("this command cannot return dead letters from another account or domain; read them there with 'stream cat'")
    .hint_command(
        "if no stream stores them, they wait",
        shell::Command::new(["consumer", "why"]).name(&info.stream_name).name(&info.name),
    )
}

/// Sends the messages once more. The publisher knows them by their old sequences.
async fn publish_again(
    messages: Spool<1>,
    to: Option<&str>,
    publisher: &mut OrderedPublisher<u64>,
    jetstream: &JetStream,
) -> Result<(), CommandError> {
    let failed = |text| CommandError::message(CommandErrorKind::Failed, text);
    for record in messages.into_records()? {
        let [json] = record?;
        let record: StoredRecord = serde_json::from_slice(&json).map_err(std::io::Error::other)?;
        // With its own id it would be taken for a duplicate of itself.
        let id = format!("redrive:{}:{}:{}", record.stream, record.seq, record.time);
        let headers = Some(any_headers_again(&record, Some(&id)).map_err(failed)?);
        let payload = body_of(&record).map_err(failed)?;
        let subject = to.map_or(record.subject, str::to_owned);
        jetstream.check_sole_receiver(&subject).await?;
        publisher.publish(record.seq, Outgoing { subject, headers, payload }).await.map_err(unconfirmed)?;
    }
    Ok(())
}

fn unconfirmed(failure: Unconfirmed<u64>) -> CommandError {
    CommandError::from(*failure.error).at(&format!("message {}", failure.item))
}

/// The messages that advisories in a stream tell of.
async fn given_up(args: &Args, jetstream: &JetStream) -> Result<BTreeSet<u64>, CommandError> {
    let consumer = args.consumer.as_deref().unwrap_or("*");
    let kinds = ADVISORIES.iter().take(if args.terminated { 2 } else { 1 });
    let filters: Vec<String> = kinds.map(|kind| format!("{kind}.{}.{consumer}", args.name)).collect();
    let first = filters.first().cloned().unwrap_or_default();
    let keeper = match &args.advisories {
        Some(stream) => Some(stream.clone()),
        None => jetstream.stream_names(&first).await?.into_iter().next(),
    };
    let Some(keeper) = keeper else {
        if args.consumer.is_none()
            && let Ok(consumers) = jetstream.consumers(&args.name).await
            && let Some(info) = consumers.items.iter().find(|it| stores_dead_letters(it))
            && jetstream.stream_names(&dead_letter_filter(&args.name, &info.name)).await?.is_empty()
        {
            return Err(no_target(info));
        }
        return Err(CommandError::message(
            CommandErrorKind::NotFound,
            "no stream stores the advisories about exceeded delivery limits",
        )
        .hint_command(
            "store future advisories",
            shell::Command::new(["stream", "add", "ADVISORIES"]).option("--subjects", &first),
        )
        .hint("name messages directly with --seq"));
    };
    let keeper = jetstream.stream(&keeper).await?;
    let method = ReadMethod::for_stream(&keeper.config);
    let mut reader = Scan::open(jetstream, keeper, method, ReadOptions { filters, ..ReadOptions::default() }).await?;
    let mut found = BTreeSet::new();
    while let Some(message) = reader.next().await? {
        let advisory: GivenUp = serde_json::from_slice(&message.data).unwrap_or_default();
        if advisory.stream == args.name && advisory.stream_seq > 0 {
            found.insert(advisory.stream_seq);
        }
    }
    reader.close().await;
    Ok(found)
}
