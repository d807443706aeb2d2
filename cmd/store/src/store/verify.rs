//! `nats-rs store verify`.

use std::collections::BTreeMap;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity;
use cmd_base::shell;
use jetstream_api::{read_stored_consumer, read_stored_stream};
use serde::Serialize;
use store_inspect::asset::AssetMeta;
use store_inspect::change::cut_short;
use store_inspect::consumer::ConsumerReader;
use store_inspect::finding::{Finding, FindingKind, FindingPlace, Severity};
use store_inspect::layout::StreamEntry;
use store_inspect::raft::{GroupReader, verify_group};
use store_inspect::stream::StreamReader;
use store_inspect::verify::{Depth, verify_stream};
use store_inspect::{missing_consumers, missing_streams};

use super::place::{Place, StoreArgs, inspect_error};
use crate::cluster;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to verify; default: all
    streams: Vec<String>,
    /// Only read metadata, indexes and consumers, not messages
    #[arg(long, conflicts_with = "full")]
    fast: bool,
    /// Read all messages (default)
    #[arg(long)]
    full: bool,
    /// Also show normal conditions, for example an index older than the blocks after a kill
    #[arg(long)]
    notes: bool,
}

/// The verdict.
#[derive(Debug, Serialize)]
struct Verified {
    schema_version: u32,
    store: String,
    depth: &'static str,
    sound: bool,
    streams: Vec<StreamRow>,
    /// Consensus groups that were looked at.
    groups: u64,
    errors: u64,
    warnings: u64,
    notes: u64,
    lost_messages: u64,
    findings: Vec<Finding>,
    #[serde(skip)]
    shows_notes: bool,
}

#[derive(Debug, Serialize)]
struct StreamRow {
    account: String,
    stream: String,
    blocks: u64,
    records: u64,
    bytes_read: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<u64>,
}

/// Verifies the streams; errors and warnings end with the status of findings.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (place, mut findings) = args.store.find()?.into_view_and_findings(invocation);
    let depth = if args.fast && !args.full { Depth::Fast } else { Depth::Full };
    let entries = place.streams(&args.streams)?;
    let mut total = 0;
    for entry in &entries {
        let dir = place.root.stream_dir(&entry.account, &entry.name).join("msgs");
        total += place.root.files_below(&dir).map_err(inspect_error)?.iter().map(|(_, len)| len).sum::<u64>();
    }
    let progress = invocation.progress(depth == Depth::Full);
    let bar = progress.byte_bar("verify", total);
    let mut streams = Vec::new();
    let is_meant = |found: &Finding| entries.iter().any(|it| it.account == found.account && it.name == found.stream);
    findings.retain(|found| found.stream.is_empty() || is_meant(found));
    findings.extend(cut_short(&place.root).map_err(inspect_error)?);
    for entry in &entries {
        let seen = verify_stream(&place.root, entry, &place.keys, depth, &mut |bytes| bar.inc(bytes));
        let seen = seen.map_err(inspect_error)?;
        streams.push(StreamRow {
            account: entry.account.clone(),
            stream: entry.name.clone(),
            blocks: seen.blocks,
            records: seen.records,
            bytes_read: seen.bytes_read,
            messages: seen.totals.map(|totals| totals.msgs),
        });
        findings.extend(seen.findings);
    }
    if args.streams.is_empty() && place.scope.stream.is_none() {
        findings.extend(missing_streams(&place.root).map_err(inspect_error)?);
        findings.extend(missing_consumers(&place.root).map_err(inspect_error)?);
    }
    let mut beyond = BeyondMessages::at_depth(&place, &entries, &args.streams, depth)?;
    // Both the stream and its group read the snapshot.
    beyond.findings.retain(|new| !findings.iter().any(|old| (old.kind, &old.file) == (new.kind, &new.file)));
    findings.extend(beyond.findings);
    for row in &mut streams {
        row.messages = beyond.messages.remove(&(row.account.clone(), row.stream.clone())).or(row.messages);
    }
    progress.clear();
    let count = |severity| findings.iter().filter(|found| found.severity == severity).count() as u64;
    let verified = Verified {
        schema_version: 1,
        store: place.root.store_dir.display().to_string(),
        depth: if args.fast { "fast" } else { "full" },
        sound: count(Severity::Error) + count(Severity::Warning) == 0,
        streams,
        groups: beyond.groups,
        errors: count(Severity::Error),
        warnings: count(Severity::Warning),
        notes: count(Severity::Note),
        // What is only normal after a kill is not counted.
        lost_messages: findings.iter().filter(|found| found.severity != Severity::Note).map(|found| found.lost).sum(),
        findings,
        shows_notes: args.notes,
    };
    invocation.output.show(&verified)?;
    let plan = shell::Command::new(["store", "repair", "plan"]).name(&verified.store);
    let has_no_plan = |found: &Finding| {
        found.severity == Severity::Note
            || found.kind == FindingKind::Journal
            || found.file.contains("nats-rs/raft")
            || found.file.ends_with("/mark")
    };
    let has_plan = !verified.findings.iter().all(has_no_plan);
    fail_on_findings(&verified.findings)
        .map_err(|error| if has_plan { error.hint_command("plan a repair", plan) } else { error })
}

/// What is verified besides the files of streams: whether a server can run them, and the consensus groups.
pub(super) struct BeyondMessages {
    pub(super) findings: Vec<Finding>,
    /// Consensus groups that were verified. Those of nats-server are left out if single streams were named.
    groups: u64,
    /// The messages of replicas after their logs.
    messages: BTreeMap<(String, String), u64>,
}

impl BeyondMessages {
    /// Verifies it for these streams, which `names` were given for.
    pub(super) fn of(place: &Place, entries: &[StreamEntry], names: &[String]) -> Result<Self, CommandError> {
        Self::at_depth(place, entries, names, Depth::Full)
    }

    fn at_depth(place: &Place, entries: &[StreamEntry], names: &[String], depth: Depth) -> Result<Self, CommandError> {
        let own = cluster::verify(place, names, depth);
        let mut beyond = Self { findings: own.findings, groups: own.count, messages: own.messages };
        for entry in entries {
            beyond.findings.extend(newer_configs(place, entry)?);
        }
        if !names.is_empty() || place.scope.stream.is_some() {
            return Ok(beyond);
        }
        for (account, group) in place.root.groups().map_err(inspect_error)? {
            let reader = GroupReader::open(&place.root, &account, &group, &place.keys).map_err(inspect_error)?;
            beyond.findings.extend(verify_group(&reader).map_err(inspect_error)?);
            beyond.groups += 1;
        }
        Ok(beyond)
    }
}

/// The configurations in a stream that this version can't run.
fn newer_configs(place: &Place, entry: &StreamEntry) -> Result<Vec<Finding>, CommandError> {
    let stream = StreamReader::open(&place.root, entry, &place.keys).map_err(inspect_error)?;
    let unsupported = |meta: &AssetMeta, is_consumer: bool| {
        // What can't be read at all has been told.
        let text = serde_json::to_vec(meta.json()?).ok()?;
        if is_consumer {
            read_stored_consumer(&text).ok()?.unsupported
        } else {
            read_stored_stream(&text).ok()?.unsupported
        }
    };
    let finding = |consumer: Option<&str>, file: String, reason: String| {
        let place = FindingPlace { account: &entry.account, stream: &entry.name, consumer, file };
        Finding::new(
            Severity::Warning,
            FindingKind::MetaLevel,
            &place,
            format!("written by a later server version: {reason}"),
        )
        .effect("this version and nats-server 2.15 keep it offline and unchanged")
        .next("start a later server version with it")
    };
    let mut findings = Vec::new();
    findings.extend(unsupported(stream.meta(), false).map(|reason| finding(None, stream.rel("meta.inf"), reason)));
    for name in &entry.consumers {
        let consumer = ConsumerReader::open(&place.root, entry, name, &place.keys).map_err(inspect_error)?;
        let reason = unsupported(consumer.meta(), true);
        findings.extend(reason.map(|reason| finding(Some(name), consumer.rel("meta.inf"), reason)));
    }
    Ok(findings)
}

/// Ends with the status of findings if there are errors or warnings.
pub(crate) fn fail_on_findings(findings: &[Finding]) -> Result<(), CommandError> {
    let count = |severity| findings.iter().filter(|found| found.severity == severity).count() as u64;
    let errors = count(Severity::Error);
    let warnings = count(Severity::Warning);
    if errors + warnings == 0 {
        return Ok(());
    }
    let message =
        format!("{} and {} found", quantity::counted(errors, "error"), quantity::counted(warnings, "warning"));
    Err(CommandError::message(CommandErrorKind::Findings, message))
}

/// Sums findings up in a few words.
pub(crate) fn verdict(findings: &[Finding]) -> &'static str {
    let mut faults = findings.iter().filter(|found| found.severity != Severity::Note).peekable();
    if faults.peek().is_none() {
        return "no damage found";
    }
    if faults.all(|found| found.kind == FindingKind::MetaLevel) { "needs a later version" } else { "damaged" }
}

/// Findings as people read them.
pub(crate) struct FindingsView<'a> {
    pub findings: &'a [Finding],
    pub shows_notes: bool,
}

impl FindingsView<'_> {
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        let shown: Vec<&Finding> =
            self.findings.iter().filter(|found| self.shows_notes || found.severity != Severity::Note).collect();
        // One spoiled byte of a compressed block is many places of one file: they are told together.
        for group in shown.chunk_by(|a, b| a.file == b.file && a.next == b.next) {
            let [found] = group else {
                push_group(group, &mut text);
                continue;
            };
            let severity = match found.severity {
                Severity::Error => "error",
                Severity::Warning => "warning",
                Severity::Note => "note",
            };
            let offset = found.offset.map(|offset| format!(":{offset}")).unwrap_or_default();
            text.push_str(&format!("{}{offset}: {severity}: {}\n", found.file, found.message));
            for (name, value) in [("effect", &found.effect), ("next", &found.next)] {
                if !value.is_empty() {
                    text.push_str(&format!("  {name}: {value}\n"));
                }
            }
        }
        text
    }
}

/// Tells findings about one file, about which the same is to be done.
fn push_group(group: &[&Finding], text: &mut String) {
    let Some(first) = group.first() else { return };
    let count = |severity| group.iter().filter(|found| found.severity == severity).count() as u64;
    let counts =
        [(count(Severity::Error), "error"), (count(Severity::Warning), "warning"), (count(Severity::Note), "note")];
    let counts = counts.iter().filter(|(count, _)| *count > 0).map(|(count, what)| quantity::counted(*count, what));
    text.push_str(&format!("{}: {}\n", first.file, counts.collect::<Vec<String>>().join(", ")));
    for found in group {
        let effect = if found.effect.is_empty() { String::new() } else { format!(" -> {}", found.effect) };
        text.push_str(&format!("  {}{effect}\n", found.message));
    }
    if !first.next.is_empty() {
        text.push_str(&format!("  next: {}\n", first.next));
    }
}

impl View for Verified {
    fn view(&self) -> Vec<Block> {
        let mut text = FindingsView { findings: &self.findings, shows_notes: self.shows_notes }.text();
        let read: u64 = self.streams.iter().map(|row| row.bytes_read).sum();
        let records: u64 = self.streams.iter().map(|row| row.records).sum();
        let verdict = verdict(&self.findings);
        let groups = if self.groups == 0 {
            String::new()
        } else {
            format!("{}, ", quantity::counted(self.groups, "Raft group"))
        };
        // Where a block was cut and nothing tells what was in it.
        let is_guess = |found: &Finding| found.severity != Severity::Note && found.lost > 1 && !found.is_exact;
        let bound = if self.findings.iter().any(is_guess) { "up to " } else { "" };
        text.push_str(&format!(
            "{verdict}: {}, {groups}{} ({}) checked; {}, {}, {}; {bound}{} lost\n",
            quantity::counted(self.streams.len() as u64, "stream"),
            quantity::counted(records, "record"),
            quantity::bytes(read),
            quantity::counted(self.errors, "error"),
            quantity::counted(self.warnings, "warning"),
            quantity::counted(self.notes, "note"),
            quantity::counted(self.lost_messages, "message"),
        ));
        vec![Block::Text(text)]
    }
}
