//! Opening a stream's directory: a scan of its files, and then the consequences.
//!
//! `store_scan::loss` decides what is lost, and explains torn blocks and flipped bits. A start reads no more than it must:
//!
//! | `index.db` | Blocks that are read |
//! |---|---|
//! | fits, as after a clean stop | none |
//! | is stale, as after a kill, and the blocks before its last one are untouched | its last one and the later ones |
//! | is stale otherwise, missing or damaged | all |
//!
//! Damage in a block that is not read now is found by the first read of it (`MessageReader::reconcile`), or by the scrub.
//!
//! A start removes no damaged byte, and appends to no block that has any: the next message begins a new block. Maintenance later
//! copies such a block to the quarantine, and only then rewrites it without the damage (`blocks/damage.rs`).

use std::collections::VecDeque;
use std::sync::Arc;

use clock::Timestamp;
use disk::OpenMode;
use store_format::checksum::CHECKSUM_LEN;
use store_format::index::Index;
use store_format::record::Record;
use store_scan::block_scan::Edge;
use store_scan::consumer::Durability;
use store_scan::index_status::IndexStatus;
use store_scan::loss::{AppliedLimits, Conclusion};
use store_scan::stream_scan::StreamScan;
use store_scan::witness::witnesses;

use super::backing::FileBacking;
use super::block_notes::BlockNotes;
use super::first_key::{FirstKey, StateForm, unless_disk_is_full};
use super::recovery::Recovery;
use super::{Evidence, FileStore};
use crate::blocks::batches::TornBatches;
use crate::blocks::enforcement::Enforcer;
use crate::blocks::{Backing, Block, BlockStore, RecoveredState};
use crate::config::{Limits, StoreConfig};
use crate::error::Result;
use crate::location::{StoreLocation, stream_key};
use crate::removed_ids::RemovedIds;

/// Opens a store, and applies its limits as of `now`.
pub(super) fn open(location: StoreLocation, config: StoreConfig, now: Timestamp) -> Result<FileStore> {
    let stream_key = stream_key(&location, &config.name)?;
    let has_keys = location.keys.is_some();
    Evidence::new(&location.layout, &location.dir, &config.name).check_versions(&*location.disk)?;
    let backing = FileBacking::new(location, &config.name, stream_key);
    backing.prepare_dirs()?;
    backing.finish_conversions()?;
    let mut numbers = backing.list_blocks()?;
    let (renamed, copies) = backing.restore_names(&numbers)?;
    if renamed + copies > 0 {
        numbers = backing.list_blocks()?;
    }
    BlockNotes::retain(backing.files(), &numbers);
    let window = config.duplicate_window;
    let removed_ids = (!window.is_zero()).then(|| Box::new(RemovedIds::new(now - window)));
    let (mut store, found) = recover(backing, config, numbers, removed_ids)?;
    // The messages of torn batches, which go next, were never stored.
    let removed_ids = store.removed_ids.take();
    store.record_renamed(renamed);
    store.resume_lost_record()?;
    store.resume_high_water(found.conclusion.high_water.as_ref())?;
    store.follow_undone_purge()?;
    let (schedules, sources) = store.backing().read_side_files()?;
    store.take_side_files(schedules, sources);
    if has_keys {
        store.start_reforming()?;
    }
    if store.config().allows_batches {
        let has_hole = has_hole(&store);
        TornBatches { store: &mut store, durable_seq: found.durable_seq, has_hole }.remove()?;
    }
    store.backing().leave_previous_key()?;
    // Before limits count by subject.
    store.reader().settle_subjects();
    if let Some(mut ids) = removed_ids {
        ids.drop_batches();
        ids.end_at(store.catalog().last().seq);
        store.removed_ids = Some(ids).filter(|ids| store.catalog().msgs() > 0 || !ids.is_empty());
    }
    let lost = store.lost();
    let is_intact = lost.seqs.len() == lost.earlier_msgs && lost.places.is_empty() && lost.put_back.is_empty();
    Enforcer::of(&mut store).enforce_at_start(found.has_ordered_tombstones && is_intact)?;
    store.expire(now)?;
    let limits = AppliedLimits {
        first_seq: store.catalog().first().seq,
        now,
        age_max: store.config().limits.age_max,
        allows_ttl: store.config().allows_ttl,
        are_lowered: found.are_limits_lowered,
    };
    for loss in found.conclusion.losses.iter().filter(|loss| loss.certainty.is_lost() && loss.depends_on_limits()) {
        store.record_loss(loss, &loss.beyond_limits(&limits));
    }
    let has_encrypted = found.state_form != StateForm::AsConfigured && store.finish_reforming();
    if has_encrypted && found.state_form == StateForm::Plain {
        unless_disk_is_full(store.checkpoint())?;
    }
    store.take_usage_change();
    Ok(store)
}

/// What the rest of a start needs to know of the files.
struct Found {
    conclusion: Conclusion,
    /// Everything up to this sequence is known to have been synced.
    durable_seq: u64,
    /// Whether the index has more messages than the limits allow now.
    are_limits_lowered: bool,
    /// Whether our limits have written their tombstones in order. Without syncs, a power cut keeps no order. And nats-server writes
    /// none: it has continued the stream if our high-water mark is missing, or behind the index.
    has_ordered_tombstones: bool,
    state_form: StateForm,
}

/// Scans the files, and builds the store from them. It reports the losses that do not depend on limits.
fn recover(
    mut backing: FileBacking,
    config: StoreConfig,
    numbers: Vec<u64>,
    removed_ids: Option<Box<RemovedIds>>,
) -> Result<(FileStore, Found)> {
    let high_water = backing.read_high_water();
    let marked_seq = high_water.as_ref().map_or(0, |mark| mark.seq);
    let (index, form) = backing.read_index()?;
    let index = index.map(Arc::new);
    let state_form = if backing.stream_key.is_some() { form } else { StateForm::AsConfigured };
    unless_disk_is_full(match state_form {
        StateForm::AsConfigured => FirstKey(&mut backing).seal_message_ids(),
        StateForm::Plain | StateForm::Unknown => FirstKey(&mut backing).seal_side_files(),
    })?;
    let mut status = IndexStatus::Missing;
    if let Some(index) = &index {
        status = IndexStatus::of(backing.files(), index, &numbers, |number| backing.block_key(number))?;
    }
    // The first state follows the first sync.
    backing.is_creation_unsynced = index.is_none();
    // Files that a current index does not list have no live messages. They are read so that maintenance can remove them.
    let complete = index.as_deref().filter(|index| status == IndexStatus::Fits && index.blocks.len() == numbers.len());
    let is_synced = config.durability == Durability::Synced;
    let mut scan = StreamScan::new(backing.files(), numbers, status, index.clone(), high_water);
    if complete.is_none() && !is_synced {
        // The next state or snapshot vouches for them. After a power failure, their messages would be lost all the same.
        let first_unsynced = scan.numbers().partition_point(|number| *number < scan.last_indexed_block());
        backing.record_inherited(&scan.numbers()[first_unsynced..]);
    }
    let (store, conclusion) = match complete {
        Some(index) => {
            let (mut store, conclusion) = from_index(backing, config, index, &scan)?;
            store.removed_ids = removed_ids;
            (store, conclusion)
        }
        None => from_blocks(backing, config, index.as_deref(), &mut scan, removed_ids)?,
    };
    if complete.is_none() && is_synced {
        sync_tail(&store, marked_seq)?;
    }
    let indexed_seq = index.as_ref().map_or(0, |index| index.last_seq);
    // Without syncs, the high-water mark may reach the device before the blocks.
    let durable_seq = if is_synced { indexed_seq.max(marked_seq) } else { indexed_seq };
    let are_limits_lowered = !scan.index_fits() && index.is_some_and(|index| exceeds(&index, &store.config().limits));
    let has_ordered_tombstones = is_synced && conclusion.high_water.is_some() && indexed_seq <= marked_seq;
    Ok((store, Found { conclusion, durable_seq, are_limits_lowered, has_ordered_tombstones, state_form }))
}

fn exceeds(index: &Index, limits: &Limits) -> bool {
    limits.msgs_max.is_some_and(|max| index.msgs > max)
        || limits.bytes_max.is_some_and(|max| index.bytes > max)
        || limits.msgs_per_subject_max.is_some_and(|max| highest_total(index) > max)
}

fn highest_total(index: &Index) -> u64 {
    let mut highest = 0;
    index.subjects.for_each(|subject| highest = subject.total.max(highest));
    highest
}

/// Creates the store, reports the losses, and keeps their sequences used.
fn assemble(config: StoreConfig, backing: FileBacking, state: RecoveredState, conclusion: &Conclusion) -> FileStore {
    let mut store = BlockStore::from_recovered(config, backing, state);
    store.reserve_sequences(&conclusion.reserved);
    for loss in conclusion.losses.iter().filter(|loss| loss.certainty.is_lost() && !loss.depends_on_limits()) {
        store.record_loss(loss, &loss.seqs);
    }
    store
}

/// Whether damaged bytes have zeros up to the end of a sector, as a power failure leaves where it keeps a later write and loses an
/// earlier one. What cannot be read is no such hole.
fn has_hole(store: &FileStore) -> bool {
    const SECTOR_LEN: u64 = 512;
    let backing = store.backing();
    store.lost().places.iter().any(|&(number, offset, len)| {
        let len = ((offset + len) / SECTOR_LEN * SECTOR_LEN).saturating_sub(offset);
        let mut bytes = vec![0; usize::try_from(len).unwrap_or(0)];
        let file = backing.disk().open(&backing.block_path(number), OpenMode::Read);
        let is_read = file.and_then(|file| file.read_exact_at(&mut bytes, offset)).is_ok();
        is_read && bytes.rchunks(SECTOR_LEN as usize).any(|sector| sector.iter().all(|byte| *byte == 0))
    })
}

/// The store of a stream whose directory has just been made: there is nothing to be looked for.
pub(super) fn create(location: StoreLocation, config: StoreConfig) -> Result<FileStore> {
    let stream_key = stream_key(&location, &config.name)?;
    let mut backing = FileBacking::new(location, &config.name, stream_key);
    backing.is_creation_unsynced = config.durability == Durability::Written;
    backing.begin_unmade(1);
    let blocks = VecDeque::from([Block::empty(1, Edge::default())]);
    let mut store = BlockStore::from_recovered(config, backing, RecoveredState { blocks, ..RecoveredState::default() });
    store.take_side_files(None, None);
    Ok(store)
}

/// Syncs the blocks from the last sequence that is known to be durable. A killed server may have only written them, and from now
/// on their messages are delivered, and acknowledged as duplicates. The block of that sequence may end with tombstones: a client that
/// repeats its deletion learns that the message is gone, so a power failure must not bring it back.
///
/// The directory is synced even if the last block is empty. Appends sync only the names of blocks that they create, so a power
/// failure could otherwise take that block away with acknowledged messages in it.
fn sync_tail(store: &FileStore, durable_seq: u64) -> Result<()> {
    /// More blocks than one sync ever waits for.
    const BLOCKS_MAX: usize = 16;
    let backing = store.backing();
    for number in store.catalog().last_blocks_after(durable_seq.saturating_sub(1)).take(BLOCKS_MAX) {
        match backing.disk().open(&backing.block_path(number), OpenMode::Read) {
            Err(error) if error.is_not_found() => continue,
            file => file?.sync_data()?,
        }
    }
    if backing.is_begun() { Ok(backing.disk().sync_dir(&backing.msgs_dir())?) } else { Ok(()) }
}

fn from_index(
    mut backing: FileBacking,
    config: StoreConfig,
    index: &Index,
    scan: &StreamScan,
) -> Result<(FileStore, Conclusion)> {
    let len = backing.block_len(index.last_block)?;
    backing.turn_to(index.last_block, len)?;
    let conclusion = scan.conclude(&[]);
    let mut state = RecoveredState::from_index(index);
    // The blocks were cut back to exactly what the index describes, and the high-water mark shows it.
    if conclusion.last.seq > state.last.seq {
        state.last = conclusion.last;
        if let Some(block) = state.blocks.back_mut() {
            block.keep_last(conclusion.last);
        }
    }
    let mut store = assemble(config, backing, state, &conclusion);
    if store.config().allows_ttl {
        restore_expiries(&mut store)?;
    }
    Ok((store, conclusion))
}

/// Takes expiries from `thw.db`, and from the messages that it does not cover.
fn restore_expiries(store: &mut FileStore) -> Result<()> {
    let last_seq = store.catalog().last().seq;
    let written = store.backing().read_expiries()?.filter(|written| written.stamp <= last_seq + 1);
    let covered = written.as_ref().map_or(0, |written| written.stamp);
    for (expires_at, seq) in written.into_iter().flat_map(|written| written.entries) {
        store.record_expiry(seq, expires_at);
    }
    store.restore_expiries(covered)
}

fn from_blocks(
    mut backing: FileBacking,
    config: StoreConfig,
    index: Option<&Index>,
    scan: &mut StreamScan,
    removed_ids: Option<Box<RemovedIds>>,
) -> Result<(FileStore, Conclusion)> {
    let trusted = match index {
        Some(index) if holds_for_earlier_blocks(&backing, index, scan.numbers())? => Some(index),
        Some(_) | None => None,
    };
    let mut recovery = Recovery::new(&config, trusted, removed_ids);
    recovery.read_blocks(&backing, scan)?;
    let keys = &backing.location.keys;
    let open_key = |context: &str, file: &[u8]| keys.as_ref()?.open(context, file);
    let conclusion = scan.conclude(&witnesses(backing.files(), &open_key));
    let deleted = recovery.deleted_since_index(scan);
    let has_zero_tail = recovery.has_zero_tail();
    let removed_ids = recovery.removed_ids.take();
    let mut state = recovery.finish(conclusion.last);
    if let Some(block) = state.blocks.back_mut() {
        // What is not on disk as it is in memory cannot be appended to.
        block.is_damaged = block.is_damaged || backing.has_compressed_head(block.number)?;
        backing.turn_to(block.number, block.raw_len.unwrap_or(0))?;
        if has_zero_tail && !block.is_damaged {
            backing.cut_to_written()?;
        }
    } else {
        let number = scan.last_indexed_block() + 1;
        if index.is_some() {
            backing.create_block(number, false)?;
        } else {
            backing.begin_unmade(number);
        }
        state.blocks.push_back(Block::empty(number, state.last));
    }
    let mut store = assemble(config, backing, state, &conclusion);
    store.removed_ids = removed_ids;
    for seq in deleted {
        store.forget_deleted(seq)?;
    }
    if trusted.is_some() && store.config().allows_ttl {
        restore_expiries(&mut store)?;
    }
    Ok((store, conclusion))
}

/// Whether an index that was written while the store continued still holds for the blocks below its last one, so that a start after
/// a kill need not read them.
///
/// They must all exist, untouched: a compaction or a restore would have changed what the index lists. And the record with which the
/// index ends must still be in its last block, or that block was cut back and filled with other messages.
fn holds_for_earlier_blocks(backing: &FileBacking, index: &Index, numbers: &[u64]) -> Result<bool> {
    if !numbers.contains(&index.last_block) {
        return Ok(false);
    }
    let earlier: Vec<u64> = numbers.iter().copied().filter(|number| *number < index.last_block).collect();
    let mut listed = index.blocks.iter().filter(|entry| entry.number < index.last_block);
    let is_listed = |number: &u64| index.blocks.binary_search_by_key(number, |entry| entry.number).is_ok();
    if !earlier.iter().all(is_listed) || !listed.all(|entry| entry.msgs() == 0 || earlier.contains(&entry.number)) {
        return Ok(false);
    }
    if !backing.files().are_untouched(&earlier)? {
        return Ok(false);
    }
    if index.last_checksum == [0; CHECKSUM_LEN] {
        return Ok(true);
    }
    let bytes = backing.read_whole_block(index.last_block)?.plain;
    let mut rest = bytes.as_slice();
    while let Ok((_, len)) = Record::frame(rest) {
        let (record, after) = rest.split_at(len);
        if record.ends_with(&index.last_checksum) {
            return Ok(true);
        }
        rest = after;
    }
    Ok(false)
}
