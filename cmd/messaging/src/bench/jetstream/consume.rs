//! `nats-rs bench js ordered|fetch`.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::ValueEnum;
use client::{BenchSample, Connection, Histogram, JetStream, ReadMethod, ReadOptions};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use indicatif::ProgressBar;
use jetstream_api::request::{ConsumerAction, NextRequest, PurgeRequest};
use jetstream_api::{AckPolicy, ConsumerConfig, Nanos};

use crate::bench::load::{LoadArgs, PROGRESS_STEP};
use crate::bench::result;

/// How long one request for messages waits.
const PULL_SPAN: Duration = Duration::from_secs(5);

/// What both ways of reading have in common.
#[derive(Clone, Debug, clap::Args)]
struct ReadArgs {
    /// Name of the stream
    #[arg(long, value_name = "STREAM", default_value = "benchstream")]
    stream: String,
    /// Only messages of these subjects; can be repeated
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    filter: Vec<argument::WordList>,
    /// Purge the stream first and wait for new messages
    #[arg(long)]
    purge: bool,
    /// Time between two messages of a client
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    sleep: Duration,
    #[command(flatten)]
    load: LoadArgs,
}

/// Arguments of `ordered`.
#[derive(Debug, clap::Args)]
pub struct OrderedArgs {
    /// Accepted for compatibility: ordered consumers receive messages without requests
    #[arg(long, hide = true)]
    batch: Option<u64>,
    #[command(flatten)]
    read: ReadArgs,
}

/// Arguments of `fetch`.
#[derive(Clone, Debug, clap::Args)]
pub struct FetchArgs {
    /// Name of the consumer; created if it does not exist, and then deleted at the end
    #[arg(long, value_name = "CONSUMER", default_value = "nats-bench")]
    consumer: String,
    /// Messages per request
    #[arg(long, value_name = "COUNT", default_value_t = 500, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    batch: u64,
    /// How to acknowledge messages
    #[arg(long, value_enum, default_value_t)]
    acks: Acks,
    /// Wait for the confirmation of each acknowledgement
    #[arg(long)]
    doubleack: bool,
    #[command(flatten)]
    read: ReadArgs,
}

impl ReadArgs {
    /// Makes the stream ready.
    async fn prepare(&self, jetstream: &JetStream) -> Result<(), CommandError> {
        if self.purge {
            jetstream.purge_stream(&self.stream, &PurgeRequest::default()).await?;
        }
        Ok(())
    }
}

/// How messages are acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Acks {
    /// Each message
    #[default]
    Explicit,
    /// No acknowledgements
    None,
    /// The last message of a batch, which acknowledges all before it
    All,
}

/// Reads the stream with each client.
pub(super) async fn ordered(args: &OrderedArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let addressing = invocation.context()?.jetstream;
    let read = &args.read;
    read.prepare(&invocation.jetstream().await?).await?;
    let start = |_, connection: Connection, bar: ProgressBar| {
        read_all(JetStream::new(connection, &addressing), read.clone(), bar)
    };
    let total = read.load.msgs.saturating_mul(read.load.clients);
    let samples = read.load.run_clients("reading", total, invocation, start).await?;
    result::finish("JetStream ordered consumer stats", 'S', &samples, &read.load, invocation)
}

async fn read_all(jetstream: JetStream, args: ReadArgs, bar: ProgressBar) -> Result<BenchSample, CommandError> {
    let count = args.load.msgs;
    let start = Instant::now();
    let options = ReadOptions { filters: argument::all_words(&args.filter), ..ReadOptions::default() };
    let mut reader = jetstream.read_by(ReadMethod::Consumer, &args.stream, options).await?;
    let mut messages = 0;
    let mut bytes = 0;
    while messages < count {
        // In an emptied stream all messages are still to come.
        let message = if args.purge { Some(reader.next().await?) } else { reader.next_present().await? };
        let Some(message) = message else { return Err(too_few(messages, count)) };
        messages += 1;
        bytes += message.data.len() as u64;
        if messages.is_multiple_of(PROGRESS_STEP) {
            bar.inc(PROGRESS_STEP);
        }
        if !args.sleep.is_zero() {
            tokio::time::sleep(args.sleep).await;
        }
    }
    let end = Instant::now();
    reader.close().await;
    Ok(BenchSample { messages, bytes, start, end, latencies: None })
}

fn too_few(messages: u64, count: u64) -> CommandError {
    let text = format!("received {messages} of {count} requested messages from the stream");
    CommandError::message(CommandErrorKind::Failed, text).hint("set the number of messages to read with --msgs")
}

/// Shares the messages of a consumer among the clients.
pub(super) async fn fetch(args: &FetchArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let addressing = invocation.context()?.jetstream;
    let jetstream = invocation.jetstream().await?;
    let read = &args.read;
    read.prepare(&jetstream).await?;
    let is_new = !jetstream.consumer_names(&read.stream).await?.contains(&args.consumer);
    if is_new {
        let policy = match args.acks {
            Acks::Explicit => AckPolicy::Explicit,
            Acks::None => AckPolicy::None,
            Acks::All => AckPolicy::All,
        };
        let config = ConsumerConfig {
            durable_name: args.consumer.clone(),
            ack_policy: policy,
            max_ack_pending: -1,
            filter_subjects: argument::all_words(&read.filter),
            ..ConsumerConfig::default()
        };
        jetstream.create_consumer(&read.stream, &config, ConsumerAction::CreateOrUpdate).await?;
    }
    let total = read.load.msgs;
    let start = |number: u64, connection: Connection, bar: ProgressBar| {
        take(JetStream::new(connection, &addressing), args.clone(), read.load.share(total, number), bar)
    };
    let samples = read.load.run_clients("fetching", total, invocation, start).await;
    if is_new {
        jetstream.delete_consumer(&read.stream, &args.consumer).await?;
    }
    result::finish("JetStream durable consumer (fetch) stats", 'S', &samples?, &read.load, invocation)
}

async fn take(
    jetstream: JetStream,
    args: FetchArgs,
    share: u64,
    bar: ProgressBar,
) -> Result<BenchSample, CommandError> {
    let mut messages = 0;
    let mut bytes = 0;
    let mut latencies = Histogram::default();
    let start = Instant::now();
    while messages < share {
        let wanted = i64::try_from(args.batch.min(share - messages)).unwrap_or(1);
        let request = NextRequest { batch: wanted, expires: Nanos::from(PULL_SPAN), ..NextRequest::default() };
        let asked = Instant::now();
        let pulled = jetstream.pull(&args.read.stream, &args.consumer, &request).await?;
        if pulled.messages.is_empty() && args.read.purge {
            continue;
        }
        latencies.record(asked.elapsed());
        if pulled.messages.is_empty() {
            return Err(too_few(messages, share));
        }
        let count = pulled.messages.len();
        for (index, message) in pulled.messages.into_iter().enumerate() {
            bytes += message.payload.len() as u64;
            if !args.read.sleep.is_zero() {
                tokio::time::sleep(args.read.sleep).await;
            }
            let is_acknowledged = args.acks == Acks::Explicit || (args.acks == Acks::All && index + 1 == count);
            let Some(reply) = message.reply.filter(|_| is_acknowledged) else { continue };
            if args.doubleack {
                jetstream.connection().request(&reply, None, Bytes::from_static(b"+ACK")).await?;
            } else {
                jetstream.connection().publish(&reply, None, None, Bytes::from_static(b"+ACK")).await?;
            }
        }
        messages += count as u64;
        bar.inc(count as u64);
    }
    jetstream.connection().sync().await?;
    Ok(BenchSample { messages, bytes, start, end: Instant::now(), latencies: Some(latencies) })
}
