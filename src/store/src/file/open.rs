//! Opening a stream's directory: from its written state if that fits the blocks, else from the blocks.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use clock::Timestamp;
use disk::OpenMode;
use store_format::checksum::CHECKSUM_LEN;
use store_format::cipher::AssetKey;
use store_format::high_water::HighWater;
use store_format::index::Index;
use store_format::record::Record;
use store_scan::consumer::Durability;
use store_scan::paths::{META, SUM};
use store_scan::witness::{proven_last, witnesses};

use super::backing::FileBacking;
use super::recovery::{Recovery, Survey};
use super::{FileStore, StoreLocation};
use crate::blocks::{Backing, Block, BlockStore, Books, Edge, MissingBlocks, remove_torn_batches};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::expiry::{ExpiryQueue, message_ttl};
use crate::per_subject::{SubjectIndex, SubjectShare};

/// How many blocks are fetched ahead of the one that is verified.
const READ_AHEAD_BLOCKS: usize = 4;

/// Opens a store; also returns which messages are gone with their blocks, for [`BlockStore::record_missing_blocks`].
pub(super) fn open(location: StoreLocation, config: StoreConfig) -> Result<(FileStore, MissingBlocks)> {
    let stream_key = stream_key(&location, &config.name)?;
    let has_keys = location.keys.is_some();
    super::evidence::Evidence::new(&location.dir, &config.name).check_versions(&*location.disk)?;
    let mut backing = FileBacking::new(location, &config.name, stream_key);
    backing.prepare_dirs()?;
    backing.finish_conversions()?;
    let mut numbers = backing.list_blocks()?;
    let (renamed, copies) = backing.restore_names(&numbers)?;
    if renamed + copies > 0 {
        numbers = backing.list_blocks()?;
    }
    backing.length_files().retain(&numbers);
    let high_water = backing.read_high_water();
    let index = backing.read_index();
    index.iter().for_each(|index| backing.heed_state(index));
    // The first state follows the first sync.
    backing.is_creation_unsynced = index.is_none();
    let fit = index.as_ref().map_or(Ok(Fit::Not), |index| fit_of(&backing, index, &numbers))?;
    if fit != Fit::Whole && config.durability == Durability::Written {
        // The next state or snapshot vouches for them. After a power failure, their messages would be lost all the same.
        let unvouched = numbers.partition_point(|number| index.as_ref().is_some_and(|it| *number < it.last_block));
        backing.record_inherited(&numbers[unvouched..]);
    }
    // Without syncs, the high-water mark may reach the device before the blocks.
    let marked = high_water.as_ref().filter(|_| config.durability == Durability::Synced).map(|mark| mark.seq);
    let durable_seq = marked.max(index.as_ref().map(|index| index.last_seq)).unwrap_or(0);
    let Found { mut store, known, missing, is_complete } = match index {
        Some(index) if fit == Fit::Whole => from_index(backing, config, index),
        index => from_blocks(backing, config, &numbers, (index.as_ref(), high_water.as_ref()), fit),
    }?;
    store.record_renamed(renamed);
    if fit != Fit::Whole && store.config().durability == Durability::Synced {
        sync_tail(&store, high_water.as_ref().map_or(0, |mark| mark.seq))?;
    }
    store.resume_high_water(known, high_water)?;
    if !is_complete {
        heed_witnesses(&mut store);
    }
    let (schedules, sources) = store.backing().read_side_files()?;
    store.take_side_files(schedules, sources);
    if has_keys {
        store.start_reforming()?;
    }
    if store.config().allows_batches {
        let has_hole = has_hole(&store);
        remove_torn_batches(&mut store, durable_seq, has_hole)?;
    }
    Ok((store, missing))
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
    let mut store = BlockStore::from_books(config, backing, Books { blocks, ..Books::default() });
    store.take_side_files(None, None);
    Ok(store)
}

/// Adds the files and directories of a stream's creation in `dir` to those of a sync, whose blocks would be lost without them.
pub(super) fn add_creation(dir: &Path, files: &mut Vec<PathBuf>, dirs: &mut Vec<PathBuf>) {
    files.extend([META, SUM].map(|name| dir.join(name)));
    dirs.extend(dir.ancestors().take(2).filter(|dir| !dir.as_os_str().is_empty()).map(Path::to_owned));
}

/// Syncs the blocks after the last sequence that is known to be durable. A killed server may have only written them, and from now
/// on their messages are delivered, and acknowledged as duplicates.
///
/// The directory is synced even if the last block is empty. Appends sync only the names of blocks that they create, so a power
/// failure could otherwise take that block away with acknowledged messages in it.
fn sync_tail(store: &FileStore, durable_seq: u64) -> Result<()> {
    /// More blocks than one sync ever waits for.
    const BLOCKS_MAX: usize = 16;
    let backing = store.backing();
    for number in store.catalog().last_blocks_after(durable_seq).take(BLOCKS_MAX) {
        match backing.disk().open(&backing.block_path(number), OpenMode::Read) {
            Err(error) if error.is_not_found() => continue,
            file => file?.sync_data()?,
        }
    }
    if backing.is_begun() { Ok(backing.disk().sync_dir(&backing.msgs_dir())?) } else { Ok(()) }
}

/// Reports a missing end if consumer states, expiries or schedules prove a later sequence than blocks and high-water
/// mark.
fn heed_witnesses(store: &mut FileStore) {
    let (location, last) = (&store.backing().location, store.catalog().last());
    let open = |context: &str, file: &[u8]| location.keys.as_ref()?.open(context, file);
    let found = witnesses(&*location.disk, &location.dir, store.backing().stream(), &open);
    if let Some((seq, time)) = proven_last(&found, last.seq) {
        store.record_proven_tail(last.seq, Edge { seq, time });
    }
}

/// The key of the stream's state; `None` if the store is not encrypted.
///
/// Also refuses a store whose keys are missing before anything is touched.
pub(super) fn stream_key(location: &StoreLocation, stream: &str) -> Result<Option<AssetKey>> {
    const META_KEY: &str = "meta.key";
    const META_KEY_LEN_MAX: u64 = 1024;
    let refused = || Error::Key { file: META_KEY.to_owned() };
    let file = match location.disk.read_past_damage(&location.dir.join(META_KEY), META_KEY_LEN_MAX) {
        Ok(file) => file,
        Err(error) if error.is_not_found() => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let keys = location.keys.as_ref().ok_or_else(refused)?;
    keys.open(stream, &file).map(Some).ok_or_else(refused)
}

/// How a written state relates to the blocks, as far as that can be known without reading them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fit {
    /// Nothing has happened to the blocks since.
    Whole,
    /// Nothing was written since, and yet not all of the blocks are there. This server had written the state, which leaves
    /// a trace of whatever it removes, unless that had expired.
    End,
    /// The blocks are newer.
    Not,
}

fn fit_of(backing: &FileBacking, index: &Index, numbers: &[u64]) -> Result<Fit> {
    if numbers.last() != Some(&index.last_block) {
        return Ok(Fit::Not);
    }
    let is_same_end = match has_same_end(backing, index) {
        // The state may be all that knows which messages were there.
        Err(Error::Disk(error)) if error.is_device_fault() => backing.files().are_untouched(&[index.last_block])?,
        is_same => is_same?,
    };
    if !is_same_end {
        return Ok(Fit::Not);
    }
    let is_whole = index.blocks.iter().map(|block| block.number).eq(numbers.iter().copied());
    Ok(match is_whole {
        true => Fit::Whole,
        false if backing.files().stamps_of_index().is_some() => Fit::End,
        false => Fit::Not,
    })
}

/// Whether the last block ends as a state says.
fn has_same_end(backing: &FileBacking, index: &Index) -> Result<bool> {
    Ok((index.last_checksum != [0; CHECKSUM_LEN] || backing.block_len(index.last_block)? == 0)
        && backing.read_tail(index.last_block)? == index.last_checksum
        // Nothing can be appended to a compressed block; it is not the last one of a store that was stopped in order.
        && !backing.has_compressed_head(index.last_block)?)
}

/// A store as it was read from its files.
struct Found {
    store: FileStore,
    /// The last sequence of which something is there.
    known: u64,
    missing: MissingBlocks,
    /// Whether the written state matches the blocks and is complete.
    is_complete: bool,
}

/// The initial state from an index.
pub(crate) fn books_of(index: &Index) -> Books {
    let mut subjects = SubjectIndex::default();
    for subject in &index.subjects {
        subjects.set(&subject.subject, SubjectShare::new(subject.total, subject.first_block, subject.last_block));
    }
    let blocks: VecDeque<Block> = index.blocks.iter().map(Block::from_index).collect();
    let last = Edge { seq: index.last_seq, time: index.last_time };
    Books { blocks, last, subjects, ..Books::default() }
}

fn from_index(mut backing: FileBacking, config: StoreConfig, index: Index) -> Result<Found> {
    let len = backing.block_len(index.last_block)?;
    backing.turn_to(index.last_block, len)?;
    let mut store = BlockStore::from_books(config, backing, books_of(&index));
    if store.config().allows_ttl {
        restore_expiries(&mut store)?;
    }
    Ok(Found { store, known: index.last_seq, missing: MissingBlocks::default(), is_complete: true })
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

/// Notes when the live messages of a block, from a sequence on, expire. The content must be in memory.
pub(super) fn record_expiries(block: &Block, from: u64, expiries: &mut ExpiryQueue) {
    let Some(content) = &block.content else { return };
    for slot in content.slots().filter(|slot| slot.seq >= from && block.is_live(slot.seq)) {
        let Some(record) = content.record(slot) else { continue };
        if let Some(ttl) = message_ttl(record.headers) {
            expiries.insert(slot.seq, record.timestamp + ttl);
        }
    }
}

fn from_blocks(
    mut backing: FileBacking,
    config: StoreConfig,
    numbers: &[u64],
    (stale, high_water): (Option<&Index>, Option<&HighWater>),
    fit: Fit,
) -> Result<Found> {
    let is_trusted = match stale {
        Some(index) => vouches(&backing, index, numbers)?,
        None => false,
    };
    let mut recovery = Recovery::new(&config, stale, (is_trusted, fit == Fit::End));
    // Another server removes blocks without recording it.
    if stale.is_none() || fit == Fit::Not && backing.files().stamps_of_index().is_some() {
        recovery.heed_first_block(high_water);
    }
    // What the state vouches for lies below what it does not.
    let trusted_below = stale.filter(|_| is_trusted).map_or(0, |index| index.last_block);
    let (trusted, unread) = numbers.split_at(numbers.partition_point(|number| *number < trusted_below));
    survey_blocks(&backing, unread, is_trusted, |survey| {
        recovery.take_block(survey).into_iter().for_each(|buffer| backing.buffers.give(buffer));
    })?;
    backing.buffers.clear();
    trusted.iter().rev().for_each(|number| recovery.trust_block(*number));
    let (mut books, owed, dead) = recovery.finish();
    let (known, missing) = (books.known, std::mem::take(&mut books.missing));
    match books.blocks.back_mut() {
        Some(block) => {
            let (number, len) = (block.number, block.raw_len.unwrap_or(0));
            // What is not on disk as it is in memory cannot be appended to.
            block.is_damaged = block.is_damaged || backing.has_compressed_head(number)?;
            backing.turn_to(number, len)?;
            if books.has_zero_tail && !block.is_damaged {
                backing.cut_to_written()?;
            }
        }
        None => {
            let number = stale.map_or(0, |index| index.last_block) + 1;
            if stale.is_some() {
                backing.create_block(number, false)?
            } else {
                backing.begin_unmade(number)
            }
            books.blocks.push_back(Block::empty(number, books.last));
        }
    }
    let mut store = BlockStore::from_books(config, backing, books);
    store.owe(owed);
    for seq in dead {
        store.forget_deleted(seq)?;
    }
    if is_trusted && store.config().allows_ttl {
        restore_expiries(&mut store)?;
    }
    Ok(Found { store, known, missing, is_complete: false })
}

/// Surveys blocks, by several threads if the disk allows, and hands them over from the last to the first.
fn survey_blocks(
    backing: &FileBacking,
    numbers: &[u64],
    is_last_counted: bool,
    mut take: impl FnMut(Survey),
) -> Result<()> {
    let descending: Vec<(usize, u64)> = numbers.iter().copied().enumerate().rev().collect();
    let survey = |(place, number): &(usize, u64)| {
        // The device works on the next ones while this one is verified.
        let ahead = place.saturating_sub(READ_AHEAD_BLOCKS)..*place;
        numbers.get(ahead).into_iter().flatten().for_each(|next| backing.read_block_ahead(*next));
        // The subjects of a state's last block were counted when it was written.
        let is_counted = !is_last_counted || *place > 0;
        Survey::of_block(backing, *number, is_counted)
    };
    disk::work_in_order(backing.disk().workers(), &descending, survey, |outcome: Result<Option<Survey>>| {
        outcome?.into_iter().for_each(&mut take);
        Ok(())
    })
}

/// Whether a state that was written while the store went on still holds for the blocks below its last one: they are all
/// there, nothing has touched them since, and its last record is where it was. What came later is behind that record.
fn vouches(backing: &FileBacking, index: &Index, numbers: &[u64]) -> Result<bool> {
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

/// What is owed to the last block: tombstones for sequences that were used and must stay so, ascending.
pub(super) type Owed = Vec<(u64, Timestamp)>;
