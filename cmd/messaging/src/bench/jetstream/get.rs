//! `nats-rs bench js get sync|batch`.

use std::time::{Duration, Instant};

use client::{BenchSample, Connection, Histogram, JetStream};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::shell;
use indicatif::ProgressBar;
use jetstream_api::StreamInfo;
use jetstream_api::request::MsgGetRequest;

use crate::bench::load::{LoadArgs, PROGRESS_STEP};
use crate::bench::result;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    #[arg(long, value_name = "STREAM", default_value = "benchstream")]
    stream: String,
    /// Time between two requests of a client
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    sleep: Duration,
    #[command(flatten)]
    load: LoadArgs,
}

/// Arguments of `batch`.
#[derive(Debug, clap::Args)]
pub struct BatchArgs {
    /// Messages per request
    #[arg(long, value_name = "COUNT", default_value_t = 500, value_parser = clap::value_parser!(i64).range(1..=1_000))]
    batch: i64,
    /// Only messages of this subject
    #[arg(long, value_name = "SUBJECT", default_value = ">")]
    filter: String,
    #[command(flatten)]
    all: Args,
}

/// Gets the messages of the stream one after the other, again from the first one behind the last.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let addressing = invocation.context()?.jetstream;
    let info = invocation.jetstream().await?.stream(&args.stream).await?;
    if info.state.messages == 0 {
        return Err(CommandError::message(CommandErrorKind::Failed, format!("the stream {} is empty", args.stream)));
    }
    let total = args.load.msgs;
    let start = |number: u64, connection: Connection, bar: ProgressBar| {
        let jetstream = JetStream::new(connection, &addressing);
        get(jetstream, info.clone(), args.load.share(total, number), args.sleep, bar)
    };
    let samples = args.load.run_clients("getting", total, invocation, start).await?;
    result::finish("JetStream synchronous get stats", 'S', &samples, &args.load, invocation)
}

async fn get(
    jetstream: JetStream,
    info: StreamInfo,
    share: u64,
    sleep: Duration,
    bar: ProgressBar,
) -> Result<BenchSample, CommandError> {
    let mut latencies = Histogram::default();
    let mut bytes = 0;
    let mut seq = info.state.first_seq;
    let start = Instant::now();
    for number in 1..=share {
        if !sleep.is_zero() {
            tokio::time::sleep(sleep).await;
        }
        let request = MsgGetRequest { seq, next_by_subj: ">".to_owned(), ..MsgGetRequest::default() };
        let asked = Instant::now();
        let message = jetstream.read_one(&info.config, &request).await?;
        latencies.record(asked.elapsed());
        seq = message.as_ref().map_or(info.state.first_seq, |message| message.seq.saturating_add(1));
        if seq > info.state.last_seq {
            seq = info.state.first_seq;
        }
        bytes += message.map_or(0, |message| message.data.len() as u64);
        if number.is_multiple_of(PROGRESS_STEP) {
            bar.inc(PROGRESS_STEP);
        }
    }
    Ok(BenchSample { messages: share, bytes, start, end: Instant::now(), latencies: Some(latencies) })
}

/// Gets the messages of the stream in batches, again from the first one behind the last.
pub(super) async fn run_batches(args: &BatchArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let addressing = invocation.context()?.jetstream;
    let stream = &args.all.stream;
    let load = &args.all.load;
    if !invocation.jetstream().await?.stream(stream).await?.config.allow_direct {
        let text = format!("the stream {stream} does not allow direct gets");
        return Err(CommandError::message(CommandErrorKind::Failed, text)
            .hint_command("allow them", shell::Command::new(["stream", "edit"]).name(stream).flag("--allow-direct")));
    }
    let total = load.msgs;
    let start = |number: u64, connection: Connection, bar: ProgressBar| {
        let jetstream = JetStream::new(connection, &addressing);
        let request =
            MsgGetRequest { batch: args.batch, next_by_subj: args.filter.clone(), ..MsgGetRequest::default() };
        get_batches(jetstream, stream.clone(), request, load.share(total, number), args.all.sleep, bar)
    };
    let samples = load.run_clients("getting", total, invocation, start).await?;
    result::finish("JetStream batched direct get stats", 'S', &samples, load, invocation)
}

async fn get_batches(
    jetstream: JetStream,
    stream: String,
    request: MsgGetRequest,
    share: u64,
    sleep: Duration,
    bar: ProgressBar,
) -> Result<BenchSample, CommandError> {
    let mut latencies = Histogram::default();
    let mut messages = 0;
    let mut bytes = 0;
    let mut seq = 1;
    let start = Instant::now();
    while messages < share {
        if !sleep.is_zero() {
            tokio::time::sleep(sleep).await;
        }
        let left = i64::try_from(share - messages).unwrap_or(i64::MAX);
        let asked = Instant::now();
        let request = MsgGetRequest { seq, batch: request.batch.min(left), ..request.clone() };
        let got = jetstream.read_batch(&stream, &request).await?;
        latencies.record(asked.elapsed());
        match got.last() {
            Some(last) => seq = last.seq.saturating_add(1),
            None if seq == 1 => {
                let text = format!("the stream {stream} has no message of {}", request.next_by_subj);
                return Err(CommandError::message(CommandErrorKind::Failed, text));
            }
            None => seq = 1,
        }
        messages += got.len() as u64;
        bytes += got.iter().map(|message| message.data.len() as u64).sum::<u64>();
        bar.inc(got.len() as u64);
    }
    Ok(BenchSample { messages, bytes, start, end: Instant::now(), latencies: Some(latencies) })
}
