//! `nats-rs consumer lag`.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use client::{JetStream, ReadMethod, ReadOptions, ReadStart, switches};
use cmd_base::account_flag::AccountFlag;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use jetstream_api::{ConsumerInfo, RetentionPolicy, StreamInfo};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream; default: all streams
    stream: Option<String>,
    /// Sampling interval for rates; 0: no rates
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    interval: Duration,
    /// Only consumers with at least this many unprocessed messages
    #[arg(long, value_name = "COUNT", default_value_t = 0, hide_default_value = true)]
    min: u64,
    #[command(flatten)]
    account: AccountFlag,
}

/// How far a consumer is behind.
#[derive(Debug, Serialize)]
struct Lag {
    stream: String,
    consumer: String,
    unprocessed: u64,
    ack_pending: u64,
    redelivered: u64,
    /// Seconds since the next message to deliver was stored; with order by key, the oldest unfinished one.
    #[serde(skip_serializing_if = "Option::is_none")]
    lag_seconds: Option<f64>,
    /// Deliveries per second.
    #[serde(skip_serializing_if = "Option::is_none")]
    delivered_per_second: Option<f64>,
    /// How much faster it is than its stream grows.
    #[serde(skip_serializing_if = "Option::is_none")]
    gained_per_second: Option<f64>,
    /// Seconds until nothing is left if it goes on like that.
    #[serde(skip_serializing_if = "Option::is_none")]
    caught_up_in_seconds: Option<f64>,
}

/// Shows all consumers, those that are farthest behind first.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    let streams = match &args.stream {
        Some(name) => vec![jetstream.stream(name).await?],
        None => incomplete::entries(jetstream.streams("").await?, "stream"),
    };
    let first = look(&jetstream, &streams).await?;
    let mut seconds = 0.0;
    let mut second = BTreeMap::new();
    if !args.interval.is_zero() && !first.is_empty() {
        let start = tokio::time::Instant::now();
        tokio::time::sleep(args.interval).await;
        second = look(&jetstream, &streams).await?;
        seconds = start.elapsed().as_secs_f64();
    }
    let now = clock::Clock::real().wall();
    let mut rows = Vec::new();
    for (key, before) in &first {
        let info = second.get(key).unwrap_or(before);
        if info.num_pending < args.min {
            continue;
        }
        let rates = second.get(key).map(|after| (before, after, seconds));
        let mut lag = Lag::of(&key.0, info, rates);
        if info.num_pending > 0
            && let Some(stream) = streams.iter().find(|stream| stream.config.name == key.0)
            && let Some(time) = next_time(&jetstream, stream, info).await?
        {
            lag.lag_seconds = Some(now.since(time).as_secs_f64());
        }
        rows.push(lag);
    }
    rows.sort_by_key(|row| Reverse(row.unprocessed));
    Ok(invocation.output.show_list(&rows, blocks)?)
}

type Look = BTreeMap<(String, String), ConsumerInfo>;

async fn look(jetstream: &JetStream, streams: &[StreamInfo]) -> Result<Look, CommandError> {
    let mut found = BTreeMap::new();
    for StreamInfo { config, .. } in streams {
        let consumers = match jetstream.consumers(&config.name).await {
            // It was deleted meanwhile.
            Err(error) if error.is_unknown_stream() => continue,
            consumers => incomplete::entries(consumers?, "consumer"),
        };
        for info in consumers {
            found.insert((config.name.clone(), info.name.clone()), info);
        }
    }
    Ok(found)
}

/// When the message was stored that the consumer delivers next.
async fn next_time(
    jetstream: &JetStream,
    StreamInfo { config, state, .. }: &StreamInfo,
    info: &ConsumerInfo,
) -> Result<Option<clock::Timestamp>, CommandError> {
    // The messages that wait for their keys are before the last delivery.
    if let Some(time) = switches::oldest_key(info).and_then(|key| key.time) {
        return Ok(Some(time));
    }
    // The system account reads no messages. It knows only the time of the first one.
    if jetstream.other_account().is_some() {
        return Ok(state.first_ts.filter(|_| info.num_pending == state.messages));
    }
    let filters = info.config.as_ref().map(|config| config.filters().to_vec()).unwrap_or_default();
    // What others took from a work queue is not there, so that the first message is the next one.
    let delivered = if config.retention == RetentionPolicy::WorkQueue { 0 } else { info.delivered.stream_seq };
    let options =
        ReadOptions { filters, start: ReadStart::Sequence(delivered.saturating_add(1)), is_headers_only: false };
    let mut reader = jetstream.read_by(ReadMethod::Gets, &config.name, options).await?;
    Ok(reader.next_present().await?.map(|message| message.time))
}

impl Lag {
    #[allow(clippy::cast_precision_loss, reason = "rates are rounded")]
    fn of(stream: &str, info: &ConsumerInfo, rates: Option<(&ConsumerInfo, &ConsumerInfo, f64)>) -> Self {
        let rates = rates.filter(|(_, _, seconds)| *seconds > 0.0);
        let delivered = rates.map(|(before, after, seconds)| {
            after.delivered.consumer_seq.saturating_sub(before.delivered.consumer_seq) as f64 / seconds
        });
        let gained =
            rates.map(|(before, after, seconds)| (before.num_pending as f64 - after.num_pending as f64) / seconds);
        Self {
            stream: stream.to_owned(),
            consumer: info.name.clone(),
            unprocessed: info.num_pending,
            ack_pending: info.num_ack_pending,
            redelivered: info.num_redelivered,
            lag_seconds: None,
            delivered_per_second: delivered,
            gained_per_second: gained,
            caught_up_in_seconds: gained.filter(|gained| *gained > 0.0).map(|gained| info.num_pending as f64 / gained),
        }
    }
}

fn blocks(rows: &[Lag]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No consumers")];
    }
    let span = |seconds: Option<f64>| {
        let span = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
        span.map_or_else(String::new, quantity::span)
    };
    let rate = |rate: Option<f64>| rate.map_or_else(String::new, |rate| format!("{rate:.1}"));
    let table = Columns::of(rows)
        .text("Stream", |row| &row.stream)
        .text("Consumer", |row| &row.consumer)
        .count("Unprocessed", |row| row.unprocessed)
        .count("Ack Pending", |row| row.ack_pending)
        .minor()
        .count("Redelivered", |row| row.redelivered)
        .minor()
        .number("Lag", |row| span(row.lag_seconds))
        .number("Delivered/s", |row| rate(row.delivered_per_second))
        .minor()
        .number("Gained/s", |row| rate(row.gained_per_second))
        .number("Caught up in", |row| span(row.caught_up_in_seconds))
        .titled("Consumer Lag");
    vec![table]
}

#[cfg(test)]
mod tests {
    use super::*;
    use jetstream_api::SequenceInfo;

    #[test]
    fn rates_come_of_two_looks() {
        let info = |delivered, num_pending| ConsumerInfo {
            delivered: SequenceInfo { consumer_seq: delivered, ..SequenceInfo::default() },
            num_pending,
            ..ConsumerInfo::default()
        };
        let (before, after) = (info(10, 100), info(30, 90));
        let lag = Lag::of("S", &after, Some((&before, &after, 2.0)));
        assert_eq!(
            (lag.delivered_per_second, lag.gained_per_second, lag.caught_up_in_seconds),
            (Some(10.0), Some(5.0), Some(18.0))
        );
        let behind = Lag::of("S", &after, Some((&after, &before, 2.0)));
        assert_eq!(behind.caught_up_in_seconds, None);
        assert_eq!(Lag::of("S", &after, None).delivered_per_second, None);
    }
}
