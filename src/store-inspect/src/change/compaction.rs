//! Giving back the space of deleted messages.

use clock::Timestamp;
use serde::Serialize;
use store_format::SequenceSet;
use store_format::record::RecordKind;

use super::plan::{Action, AssetRef, Plan};
use crate::Result;
use crate::block_scan::Step;
use crate::contents::StreamContents;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::stream::StreamReader;

/// What a block could do without.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Reclaimable {
    pub block: u64,
    /// Bytes of its records.
    pub bytes: u64,
    /// Bytes of its live messages; in the last block also of what it says of others, and of the last sequence.
    pub live_bytes: u64,
    /// Whether damaged bytes are in it; they are not thrown away with the deleted messages.
    pub is_damaged: bool,
}

/// What each block of a stream could do without.
///
/// # Errors
/// The disk fails, or the stream is locked.
pub fn reclaimable(reader: &StreamReader, contents: &StreamContents) -> Result<Vec<Reclaimable>> {
    let mut found = Vec::new();
    for number in contents.numbers().iter().copied() {
        let block = reader.read_block(number)?;
        let view = contents.block(number);
        let is_last = contents.numbers().last() == Some(&number);
        let mut live_bytes = 0;
        let mut seqs = SequenceSet::new();
        let damage = block.walk(&reader.hasher(number), |step| {
            let is_end = step.record().seq == contents.totals.last_seq;
            let (len, is_kept) = match step {
                Step::Message { len, record, .. } => {
                    seqs.insert(record.seq);
                    (len, is_end || view.is_live(record.seq))
                }
                Step::Other { len, record, .. } => {
                    let is_of_others = record.kind == RecordKind::Tombstone && !seqs.contains(record.seq);
                    (len, is_last && (is_end || is_of_others))
                }
            };
            live_bytes += if is_kept { len as u64 } else { 0 };
        });
        let is_damaged = !damage.is_empty() || block.fault.is_some();
        found.push(Reclaimable { block: number, bytes: block.plain.len() as u64, live_bytes, is_damaged });
    }
    Ok(found)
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
        let contents = StreamContents::load(&reader)?;
        let asset = AssetRef::stream(&entry.account, &entry.name);
        let blocks = reclaimable(&reader, &contents)?;
        let is_worth_it = |block: &&Reclaimable| {
            let limit = u128::from(block.bytes) * u128::from(live_percent_max);
            !block.is_damaged && u128::from(block.live_bytes) * 100 < limit
        };
        let worth_it: Vec<&Reclaimable> = blocks.iter().filter(is_worth_it).collect();
        for block in &worth_it {
            let does = format!(
                "rewrites block {} of {}: {} bytes become about {}",
                block.block, entry.name, block.bytes, block.live_bytes
            );
            plan.push(Action::CompactBlock { asset: asset.clone(), block: block.block }, does, "");
        }
        if !worth_it.is_empty() {
            crate::replica::refuse_if_replica(root, entry, keys)?;
            plan.push(Action::RebuildIndex { asset }, format!("rewrites index.db of {}", entry.name), "");
            plan.record_stream(root, &entry.account, &entry.name)?;
        }
    }
    Ok(plan)
}
