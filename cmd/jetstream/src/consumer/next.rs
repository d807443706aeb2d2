//! `nats-rs consumer next`.

use std::pin::pin;
use std::time::Duration;

use client::{JetStream, Message};
use cmd_base::argument;
use cmd_base::consuming::{Printed, pulled};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::message::{MessageRecord, body_lines, header_lines};
use cmd_base::output::Style;
use cmd_base::quantity;
use jetstream_api::Nanos;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::NextRequest;
use serde::Serialize;

/// The most messages asked for at once.
const BATCH_MAX: u64 = 256;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Number of messages to receive
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Do not acknowledge messages
    #[arg(long)]
    no_ack: bool,
    /// Acknowledge messages (default)
    #[arg(long, conflicts_with_all = ["no_ack", "nak", "term"])]
    ack: bool,
    /// Negatively acknowledge messages, so that they are redelivered
    #[arg(long, conflicts_with_all = ["no_ack", "term"])]
    nak: bool,
    /// Terminate messages (no redelivery)
    #[arg(long, conflicts_with = "no_ack")]
    term: bool,
    /// Maximum time to wait for messages
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    wait: Option<Duration>,
    /// Print only message bodies, unchanged
    #[arg(short, long)]
    raw: bool,
}

/// A message with what its reply subject tells.
#[derive(Debug, Serialize)]
struct Taken {
    stream: String,
    consumer: String,
    stream_seq: u64,
    consumer_seq: u64,
    delivered: u64,
    pending: u64,
    #[serde(flatten)]
    message: MessageRecord,
}

/// Takes messages; having got fewer than asked for is a timeout.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let body: &'static [u8] = match (args.nak, args.term) {
        (true, _) => b"-NAK",
        (false, true) => b"+TERM",
        (false, false) => b"+ACK",
    };
    let mut printed = Printed::new(&jetstream, body);
    invocation.output.expect_records();
    let ended = receive(args, &jetstream, &mut printed, invocation).await;
    // Also after a failure or a signal, or the next reader would get the printed messages again.
    let acknowledged = printed.acknowledge(&mut invocation.output).await;
    acknowledged.and(ended)
}

async fn receive(
    args: &Args,
    jetstream: &JetStream,
    printed: &mut Printed,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let wait = args.wait.unwrap_or(invocation.timeout());
    let mut stop = pin!(invocation.interrupted());
    let mut taken: u64 = 0;
    while taken < args.count {
        let batch = (args.count - taken).min(BATCH_MAX);
        let request = NextRequest {
            batch: i64::try_from(batch).unwrap_or(1),
            expires: Nanos::from(wait),
            ..NextRequest::default()
        };
        let mut pull = jetstream.begin_pull(&args.stream, &args.name, &request).await?;
        loop {
            let next = async {
                tokio::select! {
                    biased;
                    signal = &mut stop => Err(CommandError::interrupted(signal)),
                    next = pull.next() => pulled(jetstream, &args.stream, &args.name, next).await,
                }
            };
            // With --nak, messages are handed back at the end. Earlier, they would only come again.
            let next = if args.nak {
                invocation.output.flush_unless_ready(next).await?
            } else {
                printed.before(next, &mut invocation.output).await?
            };
            let Some(message) = next? else { break };
            taken += 1;
            print_message(&args.stream, &args.name, &message, taken, args.raw, invocation)?;
            if !args.no_ack {
                printed.add(message.reply);
            }
        }
        if let Some(end) = pull.end() {
            return Err(ended(args.count, taken, wait, end));
        }
        if !args.nak {
            printed.acknowledge(&mut invocation.output).await?;
        }
    }
    Ok(())
}

/// What to say of a pull that ended early.
fn ended(count: u64, taken: u64, wait: Duration, end: &str) -> CommandError {
    if !end.starts_with("408") && !end.starts_with("404") {
        let kind = if end.starts_with("403") { CommandErrorKind::Denied } else { CommandErrorKind::Failed };
        return CommandError::message(kind, format!("received {taken} of {count} messages: {end}"));
    }
    let wait = quantity::span(wait);
    let text = if taken == 0 {
        format!("no message arrived within {wait}")
    } else {
        format!("received {taken} of {count} messages; no more arrived within {wait}")
    };
    CommandError::message(CommandErrorKind::Timeout, text)
        .hint("'nats-rs consumer info' shows the unprocessed messages; --wait changes the maximum wait")
}

/// Prints a message with what its reply subject tells.
pub(super) fn print_message(
    stream: &str,
    consumer: &str,
    message: &Message,
    number: u64,
    is_raw: bool,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if is_raw {
        invocation.output.bytes(&message.payload)?;
        return Ok(invocation.output.bytes(b"\n")?);
    }
    let place = message.reply.as_ref().and_then(|reply| AckSubject::parse(reply));
    let record = Taken {
        stream: stream.to_owned(),
        consumer: consumer.to_owned(),
        stream_seq: place.map_or(0, |place| place.stream_seq),
        consumer_seq: place.map_or(0, |place| place.consumer_seq),
        delivered: place.map_or(0, |place| place.delivered),
        pending: place.map_or(0, |place| place.pending),
        message: MessageRecord::of(message, Some(number)),
    };
    Ok(invocation.output.record(&record, |style| lines(&record, message, style))?)
}

fn lines(record: &Taken, message: &Message, style: Style) -> String {
    let head = format!(
        "[{number}] Subject: {subject} Stream Seq: {seq} Delivered: {times} Pending: {pending}\n",
        number = record.message.number.unwrap_or_default(),
        subject = cmd_base::output::harmless(&message.subject, style),
        seq = record.stream_seq,
        times = record.delivered,
        pending = record.pending,
    );
    head + &header_lines(message, style) + &body_lines(&message.payload, style) + "\n"
}
