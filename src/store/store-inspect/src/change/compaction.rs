//! Giving back the space of deleted messages.
//!
//! `store du`, the plan and the change itself all pass over the blocks once, with a [`Compactor`].

use std::collections::BTreeSet;

use clock::Timestamp;
use serde::Serialize;
use store_format::SequenceSet;
use store_format::record::RecordKind;
use store_scan::quarantine::given_up;
use store_scan::runs::Runs;
use store_scan::shortfall::{DamageWatch, Shortfall};

use super::index_build;
use super::journal::Journal;
use super::plan::{Action, AssetRef, Plan, Unsolved};
use super::rewrite::{block_path, file_of, key_path};
use crate::Result;
use crate::block::BlockBytes;
use crate::block_scan::Step;
use crate::contents::StreamContents;
use crate::finding::messages_text;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::stream::{BLOCK_FILE_LEN_MAX, StreamReader};

/// A block that a compaction rewrites.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Reclaimable {
    pub block: u64,
    /// Bytes of its records.
    pub bytes: u64,
    /// Bytes of those that stay.
    pub live_bytes: u64,
}

/// Returns the blocks of which less than `live_percent_max` percent would stay, and what the stream lacks.
///
/// A stream that lacks messages has no such blocks: its new index would give them up. Damaged blocks stay as they are, and so do those
/// with lost messages, which an operator has put back.
///
/// # Errors
/// The stream is locked.
pub fn reclaimable(
    reader: &StreamReader,
    contents: &StreamContents,
    live_percent_max: u64,
    is_in_use: impl FnOnce() -> bool,
) -> Result<(Vec<Reclaimable>, Shortfall)> {
    let mut compactor = Compactor::new(reader, contents)?;
    let mut found = Vec::new();
    for number in contents.numbers().iter().copied() {
        let Some(block) = compactor.watch.read(number)? else { continue };
        let bytes = block.plain.len() as u64;
        let is_worth_it = |live: usize| live as u128 * 100 < u128::from(bytes) * u128::from(live_percent_max);
        if let Some(kept) = compactor.compact(&block, is_worth_it) {
            found.push(Reclaimable { block: number, bytes, live_bytes: kept.len() as u64 });
        }
    }
    let shortfall = compactor.watch.finish(is_in_use);
    if obstacle(&shortfall).is_some() {
        found.clear();
    }
    Ok((found, shortfall))
}

/// Returns why a stream must be repaired before it is compacted.
fn obstacle(shortfall: &Shortfall) -> Option<String> {
    if let Some(reason) = shortfall.unreadable.first().or(shortfall.record_failure.as_ref()) {
        return Some(reason.clone());
    }
    (!shortfall.lost.is_empty()).then(|| format!("damage has taken {}", messages_text(&shortfall.lost.to_vec())))
}

/// Plans to rewrite every block that is less than `live_percent_max` percent live, and the index.
///
/// # Errors
/// The disk fails, or a stream is locked.
pub fn plan_compaction(
    root: &StoreRoot,
    streams: &[StreamEntry],
    keys: &KeyRing,
    live_percent_max: u64,
    now: Timestamp,
) -> Result<Plan> {
    let mut plan = Plan::new("compact", root, now);
    for entry in streams {
        let reader = StreamReader::open(root, entry, keys)?;
        reader.state_key()?;
        let contents = StreamContents::load(&reader)?;
        let asset = AssetRef::stream(&entry.account, &entry.name);
        let (blocks, shortfall) = reclaimable(&reader, &contents, live_percent_max, || false)?;
        if let Some(reason) = obstacle(&shortfall) {
            let message = format!("it is not compacted: {reason}");
            let next = "repair it with 'store repair plan' first".to_owned();
            plan.unsolved.push(Unsolved { file: reader.rel("msgs"), message, next });
        }
        if blocks.is_empty() {
            continue;
        }
        for Reclaimable { block, bytes, live_bytes } in blocks {
            let does = format!("rewrites block {block} of {}: {bytes} bytes become {live_bytes}", entry.name);
            plan.push(Action::CompactBlock { asset: asset.clone(), block }, does, "");
        }
        crate::replica::refuse_if_replica(root, entry, keys)?;
        plan.push(Action::RebuildIndex { asset }, format!("rewrites index.db of {}", entry.name), "");
        plan.record_stream(root, &entry.account, &entry.name)?;
    }
    Ok(plan)
}

/// Rewrites these blocks, and writes the index from the same pass over the stream.
pub(super) fn compact(reader: &StreamReader, numbers: &BTreeSet<u64>, journal: &mut Journal) -> Result<()> {
    let contents = StreamContents::load(reader)?;
    let mut compactor = Compactor::new(reader, &contents)?;
    index_build::write(reader, &contents, journal, &mut |mut block, journal| {
        let Some(kept) = compactor.compact(&block, |_| numbers.contains(&block.number)) else { return Ok(Some(block)) };
        let is_last = contents.numbers().last() == Some(&block.number);
        let path = block_path(reader, block.number);
        // The block is intact, so its records give the very bytes of its file, unless another encoder may have compressed them.
        let plain = std::mem::take(&mut block.plain);
        let old = if block.is_compressed || plain.len() as u64 != block.file_len {
            reader.disk().read(&path, BLOCK_FILE_LEN_MAX)?
        } else {
            file_of(&block, plain, is_last)
        };
        if kept.is_empty() && !is_last {
            journal.replace(&path, Some(&old), None)?;
            journal.remove(&key_path(reader, block.number))?;
            return Ok(None);
        }
        journal.replace(&path, Some(&old), Some(&file_of(&block, kept.clone(), is_last)))?;
        Ok(Some(BlockBytes { plain: kept, ..block }))
    })
}

/// Decides which records stay, for the blocks of a stream in ascending order.
///
/// A tombstone is needed while the record that it deletes exists. That record is in the same block or an earlier one, so it is known
/// by then whether it stays. What was deleted in a rewritten block leaves a jump in the sequences, which says the same.
struct Compactor<'a> {
    contents: &'a StreamContents,
    watch: DamageWatch<'a>,
    lost: Runs,
    /// The deleted messages in the blocks that are not rewritten.
    remaining: SequenceSet,
}

impl<'a> Compactor<'a> {
    fn new(reader: &'a StreamReader, contents: &'a StreamContents) -> Result<Self> {
        let lost = match contents.lost_record(reader) {
            Ok(record) => given_up(reader.files(), record.as_ref())?,
            // Any message may be a lost one. The watch reports the error.
            Err(_) => Runs::of(0, u64::MAX),
        };
        Ok(Self { contents, watch: DamageWatch::new(reader, contents), lost, remaining: SequenceSet::new() })
    }

    /// Returns the records that stay if the block is rewritten, which `is_wanted` decides by their length.
    fn compact(&mut self, block: &BlockBytes, is_wanted: impl FnOnce(usize) -> bool) -> Option<Vec<u8>> {
        let view = self.contents.block(block.number);
        let last_seq = self.contents.totals.last_seq;
        let mut kept = Vec::new();
        let mut dead = SequenceSet::new();
        let mut has_lost = false;
        let is_intact = self.watch.walk(block, |step| {
            let (Step::Message { offset, len, record } | Step::Other { offset, len, record, .. }) = step;
            let is_message = matches!(step, Step::Message { .. });
            let is_live = is_message && view.is_live(record.seq);
            if is_message && !is_live {
                dead.insert(record.seq);
                has_lost |= self.lost.contains(record.seq);
            }
            let is_needed = record.kind == RecordKind::Tombstone && self.remaining.contains(record.seq);
            if is_live || is_needed || record.seq == last_seq {
                kept.push(offset..offset.saturating_add(len));
            }
        });
        if is_intact && !has_lost && is_wanted(kept.iter().map(ExactSizeIterator::len).sum()) {
            return Some(kept.into_iter().filter_map(|range| block.plain.get(range)).collect::<Vec<_>>().concat());
        }
        self.remaining.insert_all(&dead);
        None
    }
}
