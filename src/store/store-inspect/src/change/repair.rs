//! From findings to a plan that puts them right.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use clock::Timestamp;
use store::Filter;
use store_format::SequenceSet;
use store_scan::runs::Runs;

use super::journal::cut_short;
use super::metadata::plan_restored;
use super::plan::{Action, AssetRef, Plan};
use crate::consumer::ConsumerReader;
use crate::contents::StreamContents;
use crate::finding::{Finding, FindingKind, Severity, messages_text};
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot, StreamEntry};
use crate::messages::{Selection, for_each};
use crate::stream::{StreamReader, block_number};
use crate::verify::{Depth, VerifiedStream, runs_of, verify_stream};
use crate::{InspectError, Result, missing_consumers, missing_streams};

/// How much a repair does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// Everything that verifying calls damage. What is normal after a kill stays: servers complete it when they start.
    All,
    /// What another server would make worse: blocks with damage in them, an index that does not fit, and states of consumers
    /// whose latest changes only nats-rs knows.
    ForGo,
}

/// Plans the repair of streams; `on_bytes` hears of every block's length after it was read.
pub fn plan_repair(
    root: &StoreRoot,
    streams: &[StreamEntry],
    keys: &KeyRing,
    extent: Extent,
    now: Timestamp,
    on_bytes: &mut dyn FnMut(u64),
) -> Result<Plan> {
    let title = if extent == Extent::All { "repair" } else { "prepare-for-go" };
    let mut plan = Plan::new(title, root, now);
    for finding in cut_short(root)?.iter() {
        plan.leave(finding);
    }
    if extent == Extent::All && streams.len() == root.streams(&Scope::default())?.len() {
        plan_missing(&mut plan, root)?;
    }
    for entry in streams {
        let mut seen = verify_stream(root, entry, keys, Depth::Full, on_bytes)?;
        let before = plan.actions.len();
        let unindexed = UnindexedState::of(root, entry, keys);
        let restored = plan_metadata(&mut plan, root, &seen.findings, keys)?;
        if extent == Extent::All && crate::replica::is_replicated(root, entry, keys)? {
            let left = seen.findings.extract_if(.., |finding| finding.is_repaired_by_cluster());
            for finding in left.filter(|finding| finding.severity != Severity::Note) {
                plan.leave(&finding);
            }
        }
        plan_stream(&mut plan, entry, &seen, extent, &restored, unindexed);
        if extent == Extent::ForGo {
            plan_logs(&mut plan, root, entry, keys)?;
        }
        if plan.actions.len() > before {
            plan.record_stream(root, &entry.account, &entry.name)?;
        }
    }
    Ok(plan)
}

/// Restores metadata of which there is a second copy, which other servers know nothing of. Returns whose.
fn plan_metadata(
    plan: &mut Plan,
    root: &StoreRoot,
    findings: &[Finding],
    keys: &KeyRing,
) -> Result<BTreeSet<Option<String>>> {
    let mut restored = BTreeSet::new();
    let is_meta = |kind| {
        use FindingKind::{KeyUnusable, MetaDamaged, MetaMissing, MetaSum};
        matches!(kind, MetaMissing | MetaDamaged | MetaSum | KeyUnusable)
    };
    for finding in findings.iter().filter(|finding| is_meta(finding.kind)) {
        let consumer = finding.consumer.clone();
        let asset = AssetRef { consumer: consumer.clone(), ..AssetRef::stream(&finding.account, &finding.stream) };
        if plan_restored(plan, root, &asset, keys)? {
            restored.insert(consumer);
        }
    }
    Ok(restored)
}

/// Other servers know nothing of the logs of consumers.
fn plan_logs(plan: &mut Plan, root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Result<()> {
    for name in &entry.consumers {
        if ConsumerReader::open(root, entry, name, keys)?.is_ahead_of_file()? {
            let asset = AssetRef::consumer(&entry.account, &entry.name, name);
            let does = format!("writes the state of consumer {name} including the changes in its log");
            plan.push(Action::FoldConsumer { asset }, does, "");
        }
    }
    Ok(())
}

/// State that is in the blocks but not in `index.db`, and so is lost with their damaged bytes.
#[derive(Clone, Copy)]
struct UnindexedState {
    /// From which sequence on deletions may be noted in the blocks alone, beside those that were deleted after the index was written.
    after: Option<u64>,
    last_block: u64,
}

impl UnindexedState {
    fn of(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Self {
        let reader = StreamReader::open(root, entry, keys);
        let Ok(contents) = reader.and_then(|reader| StreamContents::of_index(&reader)) else {
            return Self { after: Some(0), last_block: 0 };
        };
        let after = (!contents.index_fits()).then(|| contents.index().map_or(0, |index| index.last_seq));
        Self { after, last_block: contents.numbers().last().copied().unwrap_or(0) }
    }

    /// What it costs besides messages that bytes of a block are given up.
    fn cost(self, block: u64, is_whole: bool) -> String {
        let Some(after) = self.after else { return String::new() };
        let since = if after == 0 { "" } else { " since index.db was written" };
        let mut cost = format!("messages deleted{since} may reappear, if only the damaged bytes recorded the deletion");
        if is_whole && block == self.last_block {
            cost.push_str("; the last sequence may be lower than before, and nats-server then reuses sequences");
        }
        cost
    }
}

fn plan_stream(
    plan: &mut Plan,
    entry: &StreamEntry,
    seen: &VerifiedStream,
    extent: Extent,
    restored: &BTreeSet<Option<String>>,
    unindexed: UnindexedState,
) {
    let findings = seen.findings.as_slice();
    let asset = AssetRef::stream(&entry.account, &entry.name);
    let mut wants_index = false;
    let mut blocks_done = Vec::new();
    let is_renamed = findings.iter().any(|found| found.kind == FindingKind::MetaName && found.consumer.is_none());
    plan_names(plan, entry, findings);
    for finding in findings {
        let block = finding.block.unwrap_or_default();
        match finding.kind {
            _ if extent == Extent::All && finding.severity == Severity::Note => {}
            // Under another name no checksum fits: everything would be thrown away.
            _ if is_renamed && finding.kind != FindingKind::MetaName => {}
            FindingKind::RecordDamaged
            | FindingKind::TailTorn
            | FindingKind::BlockCompression
            | FindingKind::LengthDamaged => {
                wants_index = true;
                if !blocks_done.contains(&block) {
                    blocks_done.push(block);
                    let lost = lost_in(block, findings);
                    // What is torn at the end was never written whole.
                    let is_torn = finding.kind == FindingKind::TailTorn;
                    let cost = if is_torn { String::new() } else { unindexed.cost(block, false) };
                    let does = format!("rewrites block {block} of {} with its valid records only", entry.name);
                    plan.push(Action::RewriteBlock { asset: asset.clone(), block }, does, loss_text(&lost, &cost));
                }
            }
            FindingKind::BlockKey => {
                wants_index = true;
                blocks_done.push(block);
                let does = format!("sets block {block} of {} aside, which cannot be decrypted", entry.name);
                let loses = loss_text(&lost_in(block, findings), &unindexed.cost(block, true));
                plan.push(Action::RemoveBlock { asset: asset.clone(), block }, does, loses);
            }
            FindingKind::BlockMisnamed
            | FindingKind::BlockKept
            | FindingKind::StreamMissing
            | FindingKind::ConsumerMissing => {}
            FindingKind::BlockCopied => {
                wants_index = true;
                let does = format!("removes block {block} of {}, which is a copy of another one", entry.name);
                plan.push(Action::RemoveBlock { asset: asset.clone(), block }, does, "");
            }
            FindingKind::IndexDamaged
            | FindingKind::IndexDiffers
            | FindingKind::IndexStale
            | FindingKind::IndexMissing
            | FindingKind::MessagesMissing
            | FindingKind::BlockMissing => wants_index = true,
            FindingKind::BlockGap if finding.severity == Severity::Warning => wants_index = true,
            FindingKind::MetaMissing | FindingKind::MetaDamaged | FindingKind::MetaSum | FindingKind::KeyUnusable
                if restored.contains(&finding.consumer) => {}
            _ if extent == Extent::ForGo => {
                // Warnings are nothing that another server minds.
                if finding.severity == Severity::Error {
                    plan.leave(finding);
                }
            }
            // Only the checksum shows whether a stream's configuration is unchanged, and a wrong limit removes messages:
            // an operator must check it, and run 'meta fix'.
            FindingKind::MetaSum if finding.consumer.is_none() => plan.leave(finding),
            FindingKind::MetaSum => {
                let asset = AssetRef { consumer: finding.consumer.clone(), ..asset.clone() };
                let what = finding.consumer.as_ref().unwrap_or(&entry.name);
                let does = format!("corrects the checksum of the readable metadata of {what}");
                plan.push(Action::WriteMetaSum { asset }, does, "");
            }
            FindingKind::SmallFile => {
                let does = format!("sets {} aside; servers rebuild it from the messages", finding.file);
                plan.push(Action::RemoveFile { file: finding.file.clone() }, does, "");
            }
            FindingKind::ConsumerDamaged => {
                let name = finding.consumer.as_deref().unwrap_or_default();
                let does = format!(
                    "sets the state of consumer {name} aside; it restarts at the beginning of its deliver policy"
                );
                let loses = "its positions: messages are delivered again";
                plan.push(Action::RemoveFile { file: finding.file.clone() }, does, loses);
            }
            FindingKind::TailUnused
            | FindingKind::SubjectDamaged
            | FindingKind::SubjectSurplus
            | FindingKind::BlockGap
            | FindingKind::BlockUnlisted
            | FindingKind::BlockNotRevived
            | FindingKind::LostRecord
            | FindingKind::BlockUnreadable
            | FindingKind::MetaMissing
            | FindingKind::MetaDamaged
            | FindingKind::MetaName
            | FindingKind::MetaLevel
            | FindingKind::KeyUnusable
            | FindingKind::ConsumerStale
            | FindingKind::ConsumerRange
            | FindingKind::Leftover
            | FindingKind::ChangeCutShort
            | FindingKind::Journal
            | FindingKind::RaftDamaged
            | FindingKind::RaftGap
            | FindingKind::Backup => plan.leave(finding),
        }
    }
    plan_ending(plan, entry, seen, wants_index.then_some(&blocks_done), extent == Extent::All && !is_renamed);
}

/// Adds the steps that follow those for single files. `repaired` asks for an index, and has the blocks whose steps name their losses.
fn plan_ending(plan: &mut Plan, entry: &StreamEntry, seen: &VerifiedStream, repaired: Option<&[u64]>, revives: bool) {
    if let Some(repaired) = repaired {
        let others = seen.findings.iter().filter(|it| it.block.is_none_or(|block| !repaired.contains(&block)));
        plan_rebuilding(plan, entry, others);
    }
    let revived = if revives { plan_restoring(plan, entry, &seen.findings) } else { Runs::default() };
    if repaired.is_some() || !revived.is_empty() {
        plan_recording(plan, entry, seen, &revived);
    }
}

/// The sequences that are lost in a block.
fn lost_in(block: u64, findings: &[Finding]) -> Vec<(u64, u64)> {
    let losses = findings.iter().filter(|found| found.block == Some(block) && found.lost > 0);
    losses.flat_map(|found| found.sequences.clone()).collect()
}

/// Plans a new index, which gives up the messages that these findings name. Afterwards, no file shows that they existed.
fn plan_rebuilding<'a>(plan: &mut Plan, entry: &StreamEntry, findings: impl Iterator<Item = &'a Finding>) {
    let asset = AssetRef::stream(&entry.account, &entry.name);
    let does = format!("rebuilds index.db of {} from the blocks", entry.name);
    let losses = findings.filter(|found| found.lost > 0 || found.kind == FindingKind::BlockGap);
    let (sure, others): (Vec<_>, Vec<_>) = losses.partition(|found| found.is_exact);
    let others = sequences_of(others);
    let cost = (!others.is_empty())
        .then(|| format!("{}, which cannot be read, unless deleted before", messages_text(&others.to_vec())));
    plan.push(Action::RebuildIndex { asset }, does, loss_text(&sequences_of(sure).to_vec(), &cost.unwrap_or_default()));
}

fn sequences_of<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Runs {
    findings.into_iter().flat_map(|found| found.sequences.iter().copied()).collect::<Vec<_>>().into()
}

/// Plans to revive the lost messages that files still have, and returns them.
fn plan_restoring(plan: &mut Plan, entry: &StreamEntry, findings: &[Finding]) -> Runs {
    let asset = AssetRef::stream(&entry.account, &entry.name);
    let kept = findings.iter().filter(|found| found.kind == FindingKind::BlockKept);
    for finding in kept.clone() {
        let block = finding.block.unwrap_or_default();
        let messages = messages_text(&finding.sequences);
        let name = finding.file.rsplit('/').next().filter(|name| block_number(name).is_none());
        let copy = name.and_then(|name| name.strip_suffix(".blk")).unwrap_or_default().to_owned();
        let does = format!(
            "puts {messages} back into {}, from {}; consumers that have passed them do not deliver them",
            entry.name, finding.file
        );
        let sequences = finding.sequences.clone().into();
        plan.push(Action::RestoreMessages { asset: asset.clone(), block, copy, sequences }, does, "");
    }
    sequences_of(kept)
}

/// Plans to record what a new index gives up, which would otherwise look deleted.
fn plan_recording(plan: &mut Plan, entry: &StreamEntry, seen: &VerifiedStream, revived: &Runs) {
    let losses =
        || seen.findings.iter().filter(|it| it.lost > 0 && it.severity != Severity::Note && it.consumer.is_none());
    let lost = sequences_of(losses());
    let mut record = seen.lost_record.clone().unwrap_or_default();
    let is_unreadable = seen.findings.iter().any(|found| found.kind == FindingKind::LostRecord);
    if is_unreadable || (lost.is_empty() && record.sequences.is_empty()) {
        return;
    }
    record.add(&lost, &sequences_of(losses().filter(|found| !found.is_exact)), &seen.totals.unwrap_or_default());
    record.remove(revived);
    let does = format!("records which messages of {} are lost", entry.name);
    plan.push(Action::RecordLosses { asset: AssetRef::stream(&entry.account, &entry.name), record }, does, "");
}

/// Forgets streams and consumers of which nothing is left but the copy of their configuration.
fn plan_missing(plan: &mut Plan, root: &StoreRoot) -> Result<()> {
    for Finding { file, stream, .. } in missing_streams(root)? {
        let does = format!("forgets the stream {stream}, whose directory is missing");
        plan.push(Action::RemoveFile { file }, does, "what is left of its configuration");
    }
    for Finding { file, stream, consumer, .. } in missing_consumers(root)? {
        let consumer = consumer.unwrap_or_default();
        let does = format!("forgets the consumer {consumer} of {stream}, whose directory is missing");
        plan.push(Action::RemoveFile { file }, does, "what is left of its configuration");
    }
    Ok(())
}

/// Gives misnamed blocks their numbers back, before anything else is done: all that is planned goes by the right ones.
fn plan_names(plan: &mut Plan, entry: &StreamEntry, findings: &[Finding]) {
    let misnamed = findings.iter().filter(|finding| finding.kind == FindingKind::BlockMisnamed);
    let number_in_name = |finding: &Finding| block_number(finding.file.rsplit('/').next()?);
    let numbers: Vec<(u64, u64)> =
        misnamed.filter_map(|finding| Some((number_in_name(finding)?, finding.block?))).collect();
    if numbers.is_empty() {
        return;
    }
    let names: Vec<String> = numbers.iter().map(|(from, to)| format!("{from}.blk is block {to}")).collect();
    let does = format!("restores the names of blocks of {}: {}", entry.name, names.join(", "));
    plan.push(Action::RenameBlocks { asset: AssetRef::stream(&entry.account, &entry.name), numbers }, does, "");
}

/// Messages that are lost whatever is done, reported once however many findings name them, and what the change costs besides.
pub(super) fn loss_text(lost: &[(u64, u64)], cost: &str) -> String {
    let mut set = SequenceSet::new();
    for (first, last) in lost.iter() {
        set.insert_range(*first, *last);
    }
    let runs = runs_of(&set);
    let lost = (!runs.is_empty()).then(|| format!("nothing more (already lost: {})", messages_text(&runs)));
    let parts: Vec<&str> = lost.as_deref().into_iter().chain(Some(cost).filter(|cost| !cost.is_empty())).collect();
    parts.join("; ")
}

/// Plans to rewrite the indexes of streams.
pub fn plan_index(root: &StoreRoot, streams: &[StreamEntry], keys: &KeyRing, now: Timestamp) -> Result<Plan> {
    let mut plan = Plan::new("index-rebuild", root, now);
    for entry in streams {
        let seen = verify_stream(root, entry, keys, Depth::Full, &mut |_| {})?;
        plan_rebuilding(&mut plan, entry, seen.findings.iter());
        plan_recording(&mut plan, entry, &seen, &Runs::default());
        plan.record_stream(root, &entry.account, &entry.name)?;
    }
    Ok(plan)
}

/// Plans to let a consumer continue at a sequence, or (`None`) to start again by its deliver policy.
///
/// # Errors
/// There is no such consumer, the sequence lies beyond the next message, or the disk fails.
pub fn plan_consumer(
    root: &StoreRoot,
    stream: &StreamEntry,
    name: &str,
    keys: &KeyRing,
    next_seq: Option<u64>,
    now: Timestamp,
) -> Result<Plan> {
    let consumer = ConsumerReader::open(root, stream, name, keys)?;
    let title = if next_seq.is_some() { "consumer-set" } else { "consumer-reset" };
    let mut plan = Plan::new(title, root, now);
    match next_seq {
        Some(next_seq) => {
            let reader = StreamReader::open(root, stream, keys)?;
            let contents = StreamContents::load(&reader)?;
            let last_seq = contents.totals.last_seq;
            if next_seq > last_seq.saturating_add(1) {
                let reason =
                    format!("{} ends with message {last_seq}, so {next_seq} cannot be the next one", stream.name);
                return Err(InspectError::refused(reason));
            }
            let asset = AssetRef::consumer(&stream.account, &stream.name, name);
            let does = format!("moves {name} to message {next_seq}; all earlier messages count as acknowledged");
            let deleted = deleted_as_acknowledged(&reader, &contents, &consumer, next_seq)?;
            let loses = format!("its list of pending and redelivered messages{deleted}");
            plan.push(Action::SetConsumer { asset, next_seq }, does, loses);
        }
        None => {
            let file = consumer.rel("o.dat");
            let does = format!("restarts {name} at the beginning of its deliver policy");
            plan.push(Action::RemoveFile { file }, does, "its positions: messages are delivered again");
            if let Some(file) = consumer.log_rel()? {
                plan.push(Action::RemoveFile { file }, "removes the log of its changes", "");
            }
        }
    }
    plan.record_stream(root, &stream.account, &stream.name)?;
    Ok(plan)
}

/// What a server deletes from a stream that keeps messages until they are acknowledged, once a consumer counts all below `next_seq`
/// as acknowledged.
fn deleted_as_acknowledged(
    reader: &StreamReader,
    contents: &StreamContents,
    consumer: &ConsumerReader,
    next_seq: u64,
) -> Result<String> {
    let retention = reader.meta().json().and_then(|config| config["retention"].as_str());
    let unless = match retention {
        Some("workqueue") => "",
        Some("interest") => ", unless other consumers still need them",
        Some(_) | None => return Ok(String::new()),
    };
    let config = consumer.meta().json();
    let one = config.and_then(|config| config["filter_subject"].as_str());
    let many = config.and_then(|config| config["filter_subjects"].as_array());
    let texts = one.into_iter().chain(many.into_iter().flatten().filter_map(serde_json::Value::as_str));
    let filters = texts.filter(|text| !text.is_empty()).map(|text| Filter::new(text.as_bytes())).collect();
    let selection = Selection { last_seq: next_seq.checked_sub(1), filters, ..Selection::default() };
    let mut acknowledged = SequenceSet::new();
    for_each(reader, contents, &selection, |message| {
        acknowledged.insert(message.record.seq);
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    })?;
    if acknowledged.is_empty() {
        return Ok(String::new());
    }
    let runs = messages_text(&runs_of(&acknowledged));
    Ok(format!("; {runs} of {}: a server deletes what is acknowledged{unless}", reader.name()))
}
