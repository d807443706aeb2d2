//! `nats-rs store du|recovery-estimate`.

use std::time::{Duration, Instant};

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity;
use serde::Serialize;
use store_inspect::asset::Lock;
use store_inspect::change::reclaimable;
use store_inspect::contents::StreamContents;
use store_inspect::stream::StreamReader;

use super::compact::LIVE_BELOW;
use super::list::index_text;
use super::place::{StoreArgs, inspect_error};
use super::shortfalls::Shortfalls;
use crate::cluster::replay;

/// Arguments of `du`.
#[derive(Debug, clap::Args)]
pub struct DuArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to measure; default: all
    streams: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Row {
    account: String,
    stream: String,
    /// Bytes of all files.
    disk_bytes: u64,
    block_bytes: u64,
    index_bytes: u64,
    consumer_bytes: u64,
    other_bytes: u64,
    /// Bytes of live messages, before compression.
    #[serde(skip_serializing_if = "Option::is_none")]
    live_bytes: Option<u64>,
    /// Bytes that 'store compact' can give back, before compression.
    #[serde(skip_serializing_if = "Option::is_none")]
    reclaimable_bytes: Option<u64>,
}

/// Shows what the space is used for.
pub(super) fn du(args: &DuArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let stored = args.store.open(invocation)?;
    let place = replay(&stored, &args.streams, invocation)?.place;
    let mut rows = Vec::new();
    let mut shortfalls = Shortfalls::default();
    for entry in place.streams(&args.streams)? {
        let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
        let mut row = Row {
            account: entry.account.clone(),
            stream: entry.name.clone(),
            disk_bytes: 0,
            block_bytes: 0,
            index_bytes: 0,
            consumer_bytes: 0,
            other_bytes: 0,
            live_bytes: None,
            reclaimable_bytes: None,
        };
        for (path, len) in stored.root.files_below(reader.dir()).map_err(inspect_error)? {
            row.disk_bytes += len;
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let is_consumer = path.strip_prefix(reader.dir()).is_ok_and(|below| below.starts_with("obs"));
            let share = match name.as_str() {
                _ if is_consumer => &mut row.consumer_bytes,
                "index.db" => &mut row.index_bytes,
                name if name.ends_with(".blk") => &mut row.block_bytes,
                _ => &mut row.other_bytes,
            };
            *share += len;
        }
        if !matches!(reader.meta().lock, Lock::Locked) {
            let contents = StreamContents::load_readable(&reader).map_err(inspect_error)?;
            let (blocks, shortfall) =
                reclaimable(&reader, &contents, LIVE_BELOW, || place.is_in_use()).map_err(inspect_error)?;
            shortfalls.add(&place, &entry.name, &shortfall);
            row.live_bytes = Some(contents.totals.bytes);
            row.reclaimable_bytes = Some(blocks.iter().map(|block| block.bytes - block.live_bytes).sum());
        }
        rows.push(row);
    }
    let log = stored.root.files_below(&stored.root.resolve(store::CLUSTER_DIRECTORIES[0]));
    let log_bytes: u64 = log.map_err(inspect_error)?.iter().map(|(_, len)| len).sum();
    invocation.output.show_list(&rows, |rows| {
        let table = Columns::of(rows)
            .text("Account", |row| &row.account)
            .minor()
            .text("Stream", |row| &row.stream)
            .bytes("Disk", |row| row.disk_bytes)
            .bytes("Blocks", |row| row.block_bytes)
            .bytes("Index", |row| row.index_bytes)
            .minor()
            .bytes("Consumers", |row| row.consumer_bytes)
            .bytes("Other", |row| row.other_bytes)
            .minor()
            .bytes("Live", |row| row.live_bytes)
            .bytes("Reclaimable", |row| row.reclaimable_bytes)
            .untitled();
        let log = format!("The Raft log of all streams takes another {}.", quantity::bytes(log_bytes));
        [table].into_iter().chain((log_bytes > 0).then(|| Block::sentence(log))).collect()
    })?;
    shortfalls.finish(invocation)
}

/// Arguments of `recovery-estimate`.
#[derive(Debug, clap::Args)]
pub struct EstimateArgs {
    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Debug, Serialize)]
struct Estimate {
    /// Bytes that a server reads when it starts.
    bytes_to_read: u64,
    /// Bytes a second at which one core read and checked a sample of this store.
    bytes_per_second: u64,
    /// About how long it takes.
    seconds: f64,
    streams: Vec<StreamEstimate>,
}

#[derive(Debug, Serialize)]
struct StreamEstimate {
    account: String,
    stream: String,
    index: String,
    bytes_to_read: u64,
}

/// A sample is read for at most this long.
const SAMPLE_SPAN: Duration = Duration::from_secs(2);

/// Estimates how long opening the store takes.
pub(super) fn estimate(args: &EstimateArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let started = Instant::now();
    let mut sampled = 0_u64;
    let mut streams = Vec::new();
    let mut busy = Duration::ZERO;
    for entry in place.unlocked(place.streams(&[])?, invocation)? {
        let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
        let contents = StreamContents::of_index(&reader).map_err(inspect_error)?;
        let mut len = 0;
        for number in contents.numbers() {
            len += reader.block_file_len(*number).map_err(inspect_error)?;
            if started.elapsed() < SAMPLE_SPAN {
                let begun = Instant::now();
                let block = reader.read_block(*number).map_err(inspect_error)?;
                block.walk(&reader.hasher(*number), |_| {});
                busy += begun.elapsed();
                sampled += block.file_len;
            }
        }
        let index = index_text(contents.status());
        let index_len = reader.small_file("msgs/index.db").map_err(inspect_error)?.map_or(0, |file| file.len() as u64);
        let bytes_to_read = if contents.index_fits() { index_len } else { index_len + len };
        streams.push(StreamEstimate { account: entry.account, stream: entry.name, index, bytes_to_read });
    }
    let bytes_to_read = streams.iter().map(|stream| stream.bytes_to_read).sum();
    let bytes_per_second = rate(sampled, busy);
    #[allow(clippy::cast_precision_loss, reason = "an estimate")]
    let seconds = if bytes_per_second == 0 { 0.0 } else { bytes_to_read as f64 / bytes_per_second as f64 };
    Ok(invocation.output.show(&Estimate { bytes_to_read, bytes_per_second, seconds, streams })?)
}

fn rate(bytes: u64, span: Duration) -> u64 {
    let nanos = span.as_nanos().max(1);
    u64::try_from(u128::from(bytes) * 1_000_000_000 / nanos).unwrap_or(u64::MAX)
}

impl View for Estimate {
    fn view(&self) -> Vec<Block> {
        let table = Columns::of(&self.streams)
            .text("Account", |row| &row.account)
            .text("Stream", |row| &row.stream)
            .text("Index", |row| &row.index)
            .bytes("To read", |row| row.bytes_to_read)
            .untitled();
        let text = format!(
            "About {} on one core: {} to read at {} a second.",
            quantity::span(Duration::from_secs_f64(self.seconds)),
            quantity::bytes(self.bytes_to_read),
            quantity::bytes(self.bytes_per_second)
        );
        vec![table, Block::sentence(text)]
    }
}
