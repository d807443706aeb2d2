//! `nats-rs store hash|diff`: whether stores hold the same.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::progress::Progress;
use cmd_base::quantity;
use disk::RealDisk;
use serde::Serialize;
use serde_json::Value;
use store_inspect::InspectError;
use store_inspect::contents::StreamContents;
use store_inspect::digest::{digest, sha256_text};
use store_inspect::layout::{Scope, StoreRoot, StreamEntry};
use store_inspect::messages::{Selection, salvage};
use store_inspect::runs::Runs;
use store_inspect::shortfall::DamageWatch;
use store_inspect::stream::StreamReader;

use super::place::{Place, StoreArgs, inspect_error};
use super::shortfalls::Shortfalls;

/// Arguments of `hash`.
#[derive(Debug, clap::Args)]
pub struct HashArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to hash; default: all
    streams: Vec<String>,
    /// One hash per this many sequences, to locate differences between replicas
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    ranges: u64,
}

#[derive(Debug, Serialize)]
struct HashRow {
    account: String,
    stream: String,
    first_seq: u64,
    last_seq: u64,
    messages: u64,
    sha256: String,
}

/// Hashes streams.
pub(super) fn hash(args: &HashArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open_whole(&args.streams, invocation)?;
    let mut rows = Vec::new();
    let mut shortfalls = Shortfalls::default();
    let progress = invocation.progress(true);
    for entry in place.streams(&args.streams)? {
        let (reader, contents) = load(&place, &entry)?;
        let bar = progress.bar(&entry.name, contents.totals.msgs);
        let digests = digest(&reader, &contents, &Selection::default(), args.ranges, &mut || bar.inc(1));
        let (digests, watch) = digests.map_err(inspect_error)?;
        shortfalls.watch(&place, &entry.name, watch);
        bar.finish_and_clear();
        if digests.is_empty() {
            let first_seq = contents.totals.first_seq;
            let last_seq = contents.totals.last_seq;
            let sha256 = sha256_text(b"");
            rows.push(HashRow {
                account: entry.account.clone(),
                stream: entry.name.clone(),
                first_seq,
                last_seq,
                messages: 0,
                sha256,
            });
        }
        rows.extend(digests.into_iter().map(|digest| HashRow {
            account: entry.account.clone(),
            stream: entry.name.clone(),
            first_seq: digest.first_seq,
            last_seq: digest.last_seq,
            messages: digest.msgs,
            sha256: digest.sha256,
        }));
    }
    invocation.output.show_list(&rows, |rows| {
        let table = Columns::of(rows)
            .text("Account", |row| &row.account)
            .minor()
            .text("Stream", |row| &row.stream)
            .count("First", |row| row.first_seq)
            .count("Last", |row| row.last_seq)
            .count("Messages", |row| row.messages)
            .text("SHA-256", |row| &row.sha256)
            .untitled();
        vec![table]
    })?;
    shortfalls.finish(invocation)
}

fn load(place: &Place, entry: &StreamEntry) -> Result<(StreamReader, StreamContents), CommandError> {
    let reader = StreamReader::open(&place.root, entry, &place.keys).map_err(inspect_error)?;
    let contents = StreamContents::load_readable(&reader).map_err(inspect_error)?;
    Ok((reader, contents))
}

/// Arguments of `diff`.
#[derive(Debug, clap::Args)]
pub struct DiffArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// The other store
    other: PathBuf,
    /// Streams to compare; default: all
    streams: Vec<String>,
}

/// One difference.
#[derive(Debug, Serialize)]
pub(super) struct Difference {
    account: String,
    stream: String,
    /// `config`, `missing`, `extra`, `different`, `state`.
    what: &'static str,
    /// Runs of sequences.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sequences: Vec<(u64, u64)>,
    #[serde(skip_serializing_if = "String::is_empty")]
    detail: String,
}

/// Compares streams; differences end with the status of findings.
pub(super) fn diff(args: &DiffArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open_whole(&args.streams, invocation)?;
    let other_dir = std::path::absolute(&args.other)?;
    let (root, scope) = StoreRoot::find(Arc::new(RealDisk), &other_dir).map_err(inspect_error)?;
    let other = Place { root, scope, keys: place.keys.clone() }.into_whole(&args.streams, invocation)?;
    let ours = by_name(place.streams(&args.streams)?);
    let theirs: BTreeMap<(String, String), StreamEntry> = match args.streams.as_slice() {
        [] => by_name(other.streams(&[])?),
        names => by_name(other.root.streams(&Scope::default()).map_err(inspect_error)?)
            .into_iter()
            .filter(|((_, name), _)| names.contains(name))
            .collect(),
    };
    let progress = invocation.progress(true);
    let mut found = Vec::new();
    let mut shortfalls = Shortfalls::default();
    for (key, entry) in &ours {
        match theirs.get(key) {
            None => found.push(missing(key, "the other store does not have this stream")),
            Some(their) => found.extend(compare(&place, entry, &other, their, &progress, &mut shortfalls)?),
        }
    }
    found.extend(
        theirs.keys().filter(|key| !ours.contains_key(*key)).map(|key| missing(key, "only the other store has it")),
    );
    report(&found, shortfalls, invocation)
}

/// Prints differences; any ends with the status of findings.
pub(super) fn report(
    found: &[Difference],
    shortfalls: Shortfalls,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    invocation.output.show_list(found, view)?;
    shortfalls.finish(invocation)?;
    if found.is_empty() {
        return Ok(());
    }
    let text = quantity::counted(found.len() as u64, "difference");
    Err(CommandError::message(CommandErrorKind::Findings, text))
}

fn by_name(entries: Vec<StreamEntry>) -> BTreeMap<(String, String), StreamEntry> {
    entries.into_iter().map(|entry| ((entry.account.clone(), entry.name.clone()), entry)).collect()
}

fn missing((account, stream): &(String, String), detail: &str) -> Difference {
    let account = account.clone();
    let stream = stream.clone();
    Difference { account, stream, what: "state", sequences: Vec::new(), detail: detail.to_owned() }
}

/// Returns the differences between the readable messages of two streams.
pub(super) fn compare(
    a: &Place,
    entry: &StreamEntry,
    b: &Place,
    their: &StreamEntry,
    progress: &Progress,
    shortfalls: &mut Shortfalls,
) -> Result<Vec<Difference>, CommandError> {
    let mut found = Vec::new();
    let difference = |what, sequences, detail| Difference {
        account: entry.account.clone(),
        stream: entry.name.clone(),
        what,
        sequences,
        detail,
    };
    let (reader_a, contents_a) = load(a, entry)?;
    let (reader_b, contents_b) = load(b, their)?;
    let names = differing_fields(reader_a.meta().json(), reader_b.meta().json());
    if !names.is_empty() {
        found.push(difference("config", Vec::new(), names.join(", ")));
    }
    if contents_a.totals.last_seq != contents_b.totals.last_seq {
        let detail = format!("last sequence {} and {}", contents_a.totals.last_seq, contents_b.totals.last_seq);
        found.push(difference("state", Vec::new(), detail));
    }
    let bar = progress.bar(&entry.name, contents_a.totals.msgs + contents_b.totals.msgs);
    let mut hashes = Vec::new();
    let watch = hash_messages(&reader_a, &contents_a, |seq, hash| {
        hashes.push((seq, hash));
        bar.inc(1);
    })?;
    shortfalls.watch(a, &entry.name, watch);
    let mut ours = hashes.into_iter().peekable();
    let [mut missing, mut extra, mut different] = [Runs::default(), Runs::default(), Runs::default()];
    let watch = hash_messages(&reader_b, &contents_b, |seq, hash| {
        while let Some((earlier, _)) = ours.next_if(|(own, _)| *own < seq) {
            missing.push(earlier, earlier);
        }
        match ours.next_if(|(own, _)| *own == seq) {
            None => extra.push(seq, seq),
            Some((_, own)) if own != hash => different.push(seq, seq),
            Some(_) => {}
        }
        bar.inc(1);
    })?;
    shortfalls.watch(b, &format!("{} of the other store", their.name), watch);
    bar.finish_and_clear();
    for (seq, _) in ours {
        missing.push(seq, seq);
    }
    for (what, seqs) in [("missing", missing), ("extra", extra), ("different", different)] {
        if !seqs.is_empty() {
            found.push(difference(what, seqs.to_vec(), String::new()));
        }
    }
    Ok(found)
}

/// Fields of a configuration that two replicas have with different values; when it was made is told by each for itself.
fn differing_fields(a: Option<&Value>, b: Option<&Value>) -> Vec<String> {
    let (Some(a), Some(b)) = (a.and_then(Value::as_object), b.and_then(Value::as_object)) else { return Vec::new() };
    let names: std::collections::BTreeSet<&String> = a.keys().chain(b.keys()).collect();
    names.into_iter().filter(|name| name.as_str() != "Created" && a.get(*name) != b.get(*name)).cloned().collect()
}

/// Gives the sequence of each message to `take`, ascending, with a part of its SHA-256.
fn hash_messages<'a>(
    reader: &'a StreamReader,
    contents: &'a StreamContents,
    mut take: impl FnMut(u64, [u8; 16]),
) -> Result<DamageWatch<'a>, CommandError> {
    salvage(reader, contents, &Selection::default(), |message| {
        let record = message.record;
        let nanos = record.timestamp.nanos().to_le_bytes();
        let text = [record.subject, b"\0", record.headers, b"\0", record.payload, &nanos].concat();
        let hash = sha256_text(&text);
        if let Some(half) = hash.as_bytes().first_chunk::<16>() {
            take(record.seq, *half);
        }
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    })
    .map_err(inspect_error)
}

/// Ascending sequences as runs of first and last.
pub(crate) fn runs(seqs: &[u64]) -> Vec<(u64, u64)> {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    for seq in seqs {
        match runs.last_mut() {
            Some(run) if run.1 + 1 == *seq => run.1 = *seq,
            Some(_) | None => runs.push((*seq, *seq)),
        }
    }
    runs
}

fn view(differences: &[Difference]) -> Vec<Block> {
    if differences.is_empty() {
        return vec![Block::sentence("No differences.")];
    }
    let mut text = String::new();
    for found in differences {
        let sequences = store_inspect::finding::sequence_text(&found.sequences);
        let detail = if sequences.is_empty() { &found.detail } else { &sequences };
        text.push_str(&format!("{}/{}: {}: {detail}\n", found.account, found.stream, found.what));
    }
    vec![Block::Text(text)]
}
