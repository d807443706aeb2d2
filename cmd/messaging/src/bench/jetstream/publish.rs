//! `nats-rs bench js pub sync|async|atomic|fast`.

use std::collections::HashMap;
use std::time::Instant;

use bytes::Bytes;
use client::{BenchSample, Connection, HeaderMap, Histogram, JetStream};
use clock::Rng;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use indicatif::ProgressBar;
use jetstream_api::headers::{BATCH_COMMIT, BATCH_ID, BATCH_SEQUENCE, MSG_ID};

use super::stream_args::StreamArgs;
use crate::bench::load::{Load, LoadArgs, SendArgs, SubjectArgs};
use crate::bench::result;

/// Arguments of the commands.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject to publish to
    subject: String,
    /// Maximum number of messages awaiting acknowledgement, or the size of an atomic batch
    #[arg(long, value_name = "COUNT", default_value_t = 500, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    batch: u64,
    /// Give each message a message ID for deduplication
    #[arg(long)]
    dedup: bool,
    #[command(flatten)]
    stream: StreamArgs,
    #[command(flatten)]
    load: LoadArgs,
    #[command(flatten)]
    send: SendArgs,
    #[command(flatten)]
    subjects: SubjectArgs,
}

/// Arguments of `fast`.
#[derive(Debug, clap::Args)]
pub struct FastArgs {
    /// Maximum number of outstanding acknowledgements
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) max_outstanding_acks: u16,
    #[command(flatten)]
    pub(super) all: Args,
}

/// How messages are published.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Each acknowledgement is awaited.
    Sync,
    /// Many are on their way.
    Async,
    /// In atomic batches.
    Atomic,
    /// In one fast batch for each client, with so many acknowledgements outstanding.
    Fast(u16),
}

/// One publishing client.
struct Client {
    jetstream: JetStream,
    subject: String,
    subjects: SubjectArgs,
    load: Load,
    batch: u64,
    /// What the ids of messages begin with; `None` without ids.
    id: Option<String>,
    rng: Rng,
}

/// Publishes from all clients at once.
pub(super) async fn run(args: &Args, mode: Mode, invocation: &mut Invocation) -> Result<(), CommandError> {
    let addressing = invocation.context()?.jetstream;
    let jetstream = invocation.jetstream().await?;
    args.stream.prepare(&jetstream, &args.subjects.filter(&args.subject), mode).await?;
    let load = args.send.load(&args.load)?;
    let total = load.total;
    let start = |number: u64, connection: Connection, bar: ProgressBar| {
        let client = Client {
            jetstream: JetStream::new(connection, &addressing),
            subject: args.subject.clone(),
            subjects: args.subjects.clone(),
            load: load.clone(),
            batch: args.batch,
            id: args.dedup.then(|| Rng::from_system().alphanumeric(16)),
            rng: Rng::from_system(),
        };
        client.run(mode, args.load.share(total, number), bar)
    };
    let samples = args.load.run_clients("publishing", total, invocation, start).await?;
    let name = match mode {
        Mode::Sync => "JetStream synchronous publisher stats",
        Mode::Async => "JetStream asynchronous publisher stats",
        Mode::Atomic => "JetStream atomic batch publisher stats",
        Mode::Fast(_) => "JetStream fast batch publisher stats",
    };
    result::finish(name, 'P', &samples, &args.load, invocation)
}

impl Client {
    async fn run(mut self, mode: Mode, share: u64, bar: ProgressBar) -> Result<BenchSample, CommandError> {
        let start = Instant::now();
        let latencies = match mode {
            Mode::Sync => self.publish_each(share, bar).await?,
            Mode::Async => self.publish_many(share, bar).await?,
            Mode::Atomic => self.publish_batches(share, bar).await?,
            Mode::Fast(outstanding) => self.publish_fast(share, outstanding, bar).await?,
        };
        let bytes = share.saturating_mul(self.load.payload.len() as u64);
        Ok(BenchSample { messages: share, bytes, start, end: Instant::now(), latencies: Some(latencies) })
    }

    fn message(&mut self, number: u64) -> (String, Option<HeaderMap>, Bytes) {
        let subject = self.subjects.subject(&self.subject, number, &mut self.rng);
        let mut headers = self.load.headers.clone();
        if let Some(id) = &self.id {
            headers.get_or_insert_with(HeaderMap::new).insert(MSG_ID, format!("{id}-{number}"));
        }
        (subject, headers, self.load.payload.clone())
    }

    async fn publish_each(&mut self, share: u64, bar: ProgressBar) -> Result<Histogram, CommandError> {
        let mut latencies = Histogram::default();
        let mut turns = self.load.turns(share, bar);
        while let Some(number) = turns.next().await {
            let (subject, headers, payload) = self.message(number);
            let asked = Instant::now();
            self.jetstream.publish(&subject, headers, payload).await?;
            latencies.record(asked.elapsed());
        }
        Ok(latencies)
    }

    async fn publish_many(&mut self, share: u64, bar: ProgressBar) -> Result<Histogram, CommandError> {
        let mut latencies = Histogram::default();
        let mut turns = self.load.turns(share, bar);
        let mut window = self.jetstream.ack_window(usize::try_from(self.batch).unwrap_or(usize::MAX)).await?;
        let mut sent: HashMap<u64, Instant> = HashMap::new();
        while let Some(number) = turns.next().await {
            let (subject, headers, payload) = self.message(number);
            sent.insert(number, Instant::now());
            if let Some(ack) = window.publish(&subject, headers, payload).await? {
                ack.ack?;
                record(&mut latencies, sent.remove(&ack.number));
            }
        }
        while let Some(ack) = window.take().await? {
            ack.ack?;
            record(&mut latencies, sent.remove(&ack.number));
        }
        Ok(latencies)
    }

    async fn publish_batches(&mut self, share: u64, bar: ProgressBar) -> Result<Histogram, CommandError> {
        let mut latencies = Histogram::default();
        let mut turns = self.load.turns(share, bar);
        let mut id = String::new();
        let mut place = 0;
        let mut begun = Instant::now();
        while let Some(number) = turns.next().await {
            if place == 0 {
                id = Rng::from_system().alphanumeric(22);
                begun = Instant::now();
            }
            place += 1;
            let (subject, headers, payload) = self.message(number);
            let mut headers = headers.unwrap_or_default();
            headers.insert(BATCH_ID, id.as_str());
            headers.insert(BATCH_SEQUENCE, place.to_string());
            let is_last = place == self.batch || number + 1 == share;
            if is_last {
                headers.insert(BATCH_COMMIT, "1");
                self.jetstream.publish(&subject, Some(headers), payload).await?;
                latencies.record(begun.elapsed());
                place = 0;
            } else {
                self.jetstream.publish_unanswered(&subject, Some(headers), payload).await?;
            }
        }
        Ok(latencies)
    }

    /// Latencies are those from one acknowledgement to the next.
    async fn publish_fast(
        &mut self,
        share: u64,
        outstanding: u16,
        bar: ProgressBar,
    ) -> Result<Histogram, CommandError> {
        let mut latencies = Histogram::default();
        let mut turns = self.load.turns(share, bar);
        let flow = u16::try_from(self.batch).unwrap_or(u16::MAX);
        let mut publisher = self.jetstream.fast_publisher(flow, outstanding).await?;
        let mut acknowledged = 0;
        let mut since = Instant::now();
        while let Some(number) = turns.next().await {
            let (subject, headers, payload) = self.message(number);
            let stored = publisher.publish(&subject, headers, payload).await?;
            if stored > acknowledged {
                latencies.record(since.elapsed());
                acknowledged = stored;
                since = Instant::now();
            }
        }
        publisher.finish().await?;
        latencies.record(since.elapsed());
        Ok(latencies)
    }
}

fn record(latencies: &mut Histogram, since: Option<Instant>) {
    if let Some(since) = since {
        latencies.record(since.elapsed());
    }
}
