//! [`MessageJournal`]: makes small appends durable with one flush of the device, however many streams they are of.
//!
//! A block grows with each append, and on ext4 and XFS the sync of such a file flushes the device twice. The journal overwrites its files.
//!
//! 1. A stream writes its records to its block, as it always does. If they are few, its [`SyncRequest`] has a copy of them.
//! 2. [`MessageJournal::commit`] appends the copies of many requests to a file in `nats-rs/.journal`, and syncs that.
//! 3. [`MessageJournal::flush`] syncs the blocks soon after, and retires their entries.
//! 4. After a power failure, [`MessageJournal::open`] writes to the blocks what they lack, before anything reads them (`replay`).
//!
//! ```text
//! stream A --- write ---> A/msgs/7.blk <--------------- sync ----------------+
//! stream B --- write ---> B/msgs/2.blk <--------------- sync ----------------+
//!    |                                                                       |
//!    +-- copies --> commit: one sync                                 flush: once a second
//!                      |                                                     |
//!                      v                                                     v retires
//!    .journal/0-MARKER [ A | B | A | zeros ]         .journal/1-MARKER [ B | A | A | zeros ]
//!    the active segment                              the segment that was active before
//! ```
//!
//! A *segment* is one file of the journal. A flush makes the next segment the active one, so commits do not wait while it frees
//! the previous one. An *entry* is the copy of one append, and passes through these states:
//!
//! | State | Meaning | It ends when |
//! |---|---|---|
//! | live | only the journal has the bytes durably | the block is synced |
//! | live, but needless | the block has them too; a replay would still find the entry | the entry is freed |
//! | retired | no replay finds it, but its bytes are still in the file | the file is wiped, or new entries overwrite it |
//! | wiped | nothing is left | |
//!
//! To *free* an entry is to retire or to wipe it, as [`Clearing`] says.
//!
//! # Rules
//!
//! **A block only grows while the journal has live entries of it.** A replay writes an entry to the offset at which it was appended.
//! If the block had been changed in another way since, the replay would undo an erasure, a compaction, a purge or a deletion. So all
//! blocks are reached through the journal, which syncs a block and frees its entries before any such change (`guard`).
//!
//! **An entry is freed only when its block has its bytes durably.** The publisher has its acknowledgement, and until that sync the
//! entry is the only copy that survives a power failure. The one exception is a block that has failed and is deleted with its stream.
//!
//! **The bytes of retired entries stay for at most a minute.** A file retires all its entries by a new marker, and is then written
//! again from its start; few or single entries get zeros. An erased message must not stay readable there, so [`Disk::wipe_copies`]
//! overwrites retired entries at once, and so does the removal or renaming of a directory. A start and a clean stop leave none.
//!
//! A stream syncs its own block for the first write after a start, a new block or an erasure, and if the sync includes
//! a directory. Consumers always sync their own files.
//!
//! # Failures
//!
//! - If the journal cannot be written or synced, the streams sync their own blocks for a minute.
//! - On a nearly full disk, the journal does not grow, and the streams sync what does not fit.
//! - If the sync or the replay of a block fails, its entries stay for the next start. Until then, its stream stores
//!   nothing or stays offline, but it can be deleted.
//! - If the sync of a block hangs, the journal fills up, and the other streams then sync their own blocks.
//! - If the sync of the journal hangs, all streams with small appends wait.
//! - If the journal cannot be read, or is of a newer version, the server does not start.

mod block;
mod entry;
mod guard;
mod replay;
mod segment;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use disk::{Disk, Operation, Result, side_by_side};
use parking_lot::{Mutex, MutexGuard};

use crate::StorePaths;
use crate::block_write::BLOCK_WRITE_LEN_MAX;
use crate::sync_request::SyncRequest;
use block::JournaledBlock;
use entry::BlockName;
pub use replay::{JOURNAL_DIRECTORY, JournalError, Replay, SetAside};
use segment::{Clearing, Held, SEGMENT_LEN_MAX, Segment};

/// One takes entries while the other is freed.
const SEGMENTS_MIN: usize = 2;
/// After a failure, the journal takes no entries for so many flushes.
const PAUSED_FLUSHES: u32 = 60;
/// After so many flushes without an entry, the long files are removed.
const IDLE_FLUSHES_MAX: u32 = 10;
/// A file of this length stays, or each message of a quiet server would wait for the creation of one.
const IDLE_LEN_MAX: usize = 64 << 10;
/// Each flush syncs all written blocks, so an early one comes late. The other 2 MiB of a segment last for 10 ms at 200 MB/s.
const FILLING_UP_LEN: usize = SEGMENT_LEN_MAX / 4 * 3;

const _: () = {
    assert!(SEGMENTS_MIN >= 2, "a flush has another segment to make active");
    assert!(PAUSED_FLUSHES > 0, "a flush counts a pause down before it looks for its end");
    assert!(IDLE_LEN_MAX < SEGMENT_LEN_MAX, "an idle journal gives up space");
    assert!(FILLING_UP_LEN + BLOCK_WRITE_LEN_MAX < SEGMENT_LEN_MAX, "the early flush is due while appends still fit");
};

/// The journal of one `store_dir`, and the [`Disk`] through which all its blocks have to be reached.
///
/// Locks are taken in the order `idle_flushes`, a segment, the syncs of a block, `blocks`, `retired`, `pause`. The last three are never
/// held while the disk is used.
#[derive(Debug)]
pub struct MessageJournal {
    me: Weak<Self>,
    disk: Arc<dyn Disk>,
    paths: StorePaths,
    segments: Vec<Mutex<Segment>>,
    /// The index of the segment that takes entries.
    active: AtomicUsize,
    is_filling_up: AtomicBool,
    /// The blocks that have live entries.
    blocks: Mutex<BTreeMap<PathBuf, Arc<JournaledBlock>>>,
    /// The blocks that may have retired entries, each with the index of the segment. A block enters here before it leaves `blocks`.
    retired: Mutex<BTreeSet<(PathBuf, usize)>>,
    pause: Mutex<Option<Pause>>,
    /// How many flushes in a row have found no entry. Its lock is held during a flush, so only one runs at a time.
    idle_flushes: Mutex<u32>,
}

/// The time after a failure in which the journal takes no entries.
#[derive(Debug)]
struct Pause {
    reason: String,
    flushes_left: u32,
}

impl MessageJournal {
    /// Replays what a crash has left in the journal of a store, and returns the journal. The caller holds the
    /// lock of that directory, and has not opened a stream. Without a crash, this only looks for a directory.
    ///
    /// # Errors
    /// The journal cannot be read, or a newer version has written it. Nothing was changed then.
    pub fn open(disk: Arc<dyn Disk>, paths: &StorePaths) -> std::result::Result<(Arc<Self>, Replay), JournalError> {
        let (mut segments, replay) = replay::replay(&*disk, paths)?;
        let held = segments.iter().flat_map(Segment::held);
        let blocks = held.map(|held| (held.block.path.clone(), Arc::clone(&held.block))).collect();
        // The segments that a replay leaves are closed: they only hold the entries of failed blocks. New entries go to the next one.
        let active = AtomicUsize::new(segments.len());
        segments.resize_with(SEGMENTS_MIN.max(segments.len() + 1), Segment::default);
        let journal = Arc::new_cyclic(|me| Self {
            me: Weak::clone(me),
            disk,
            paths: paths.clone(),
            segments: segments.into_iter().map(Mutex::new).collect(),
            active,
            is_filling_up: AtomicBool::new(false),
            blocks: Mutex::new(blocks),
            retired: Mutex::default(),
            pause: Mutex::default(),
            idle_flushes: Mutex::default(),
        });
        Ok((journal, replay))
    }

    /// Makes the appends of requests durable with one sync. [`SyncRequest::is_done`] then holds for those that have no other file.
    ///
    /// The others stay as they are, and sync their own files when they are run: those without a copy, and all while the journal is
    /// full or has failed.
    pub fn commit(&self, requests: &mut [&mut SyncRequest]) {
        let index = self.active.load(Ordering::Acquire);
        let mut segment = self.segments[index].lock();
        if segment.is_closed() {
            // The file has failed, and waits for a flush to remove it.
            return;
        }
        if self.pause.lock().is_some() {
            // The disk has failed recently. Another attempt would probably only delay the syncs of the streams.
            return;
        }
        if let Err(error) = self.append(&mut segment, index, requests) {
            self.begin_pause(&error);
        }
        if segment.end() > FILLING_UP_LEN {
            self.is_filling_up.store(true, Ordering::Relaxed);
        }
        // Under load the next commit follows at once, and a stream that purges or erases waits for this lock with its claim.
        MutexGuard::unlock_fair(segment);
    }

    /// Writes an entry for each request that the segment can take, syncs them, and marks those requests.
    fn append(&self, segment: &mut Segment, index: usize, requests: &mut [&mut SyncRequest]) -> Result<()> {
        let copies = requests.iter().filter_map(|request| request.copy());
        let len_max = copies.map(|(path, write)| entry::encoded_len(path.as_os_str().len(), &write)).sum();
        if len_max > segment.room() {
            segment.reserve(&*self.disk, &self.paths.resolve(JOURNAL_DIRECTORY), index, len_max)?;
        }
        let mut bytes = Vec::with_capacity(len_max);
        let mut held = Vec::with_capacity(requests.len());
        let mut taken = Vec::with_capacity(requests.len());

        // A store may be about to change a block, for example to erase a message, while its request waits here. An entry that was added
        // after that change would undo it in a replay. The store first revokes its copy, and the guard then takes this lock. So either
        // the copy is gone here, or the guard finds its entry and frees it.
        let mut blocks = self.blocks.lock();
        for request in requests {
            // Each request that is skipped syncs its own block.
            let Some((path, write)) = request.copy() else { continue };
            if bytes.len() + entry::encoded_len(path.as_os_str().len(), &write) > segment.room() {
                // The segment is at its limit, or the disk is nearly full. A shorter append may still fit.
                continue;
            }
            let Some(block) = blocks.get(path).cloned().or_else(|| self.new_block(path)) else { continue };
            if block.has_failed() {
                // The stream has to get that error, and not an acknowledgement.
                continue;
            }
            assert!(write.offset >= block.end(), "a block only grows while it has entries");
            assert!(write.bytes.len() <= BLOCK_WRITE_LEN_MAX, "a long append is written only once");
            let is_first_entry = block.end() == 0;
            if is_first_entry {
                blocks.insert(block.path.clone(), Arc::clone(&block));
            }
            block.add_entry(write.end());
            let start = segment.end() + bytes.len();
            entry::encode(&mut bytes, segment.marker(), &block.name, &write);
            held.push(Held { block, block_end: write.end(), place: start..segment.end() + bytes.len() });
            taken.push(request);
        }
        drop(blocks);

        if taken.is_empty() {
            return Ok(());
        }
        segment.append(&*self.disk, &bytes, held)?;
        for request in taken {
            request.set_journaled();
        }
        Ok(())
    }

    /// `None` for a block that no replay would find, such as one of a restore.
    fn new_block(&self, path: &Path) -> Option<Arc<JournaledBlock>> {
        let name = self.paths.name_of(path)?;
        let name = name.to_str().filter(|name| BlockName::parse(name).is_some())?;
        Some(Arc::new(JournaledBlock::new(path.to_owned(), name.to_owned())))
    }

    fn begin_pause(&self, error: &disk::Error) {
        *self.pause.lock() = Some(Pause { reason: error.to_string(), flushes_left: PAUSED_FLUSHES });
    }

    /// Returns why the journal takes no entries for now.
    pub fn failure(&self) -> Option<String> {
        self.pause.lock().as_ref().map(|pause| pause.reason.clone())
    }

    /// Returns an error for each block that could not be synced or replayed. Its stream stores nothing until the next start.
    pub fn failed_blocks(&self) -> Vec<disk::Error> {
        self.blocks.lock().values().filter_map(|block| block.check(Operation::Write).err()).collect()
    }

    /// Whether the next flush should come before its time.
    pub fn is_filling_up(&self) -> bool {
        self.is_filling_up.load(Ordering::Relaxed)
    }

    /// Syncs the blocks that have entries, and frees these. Commits continue meanwhile. A server calls it once a second.
    ///
    /// # Errors
    /// The first block or file that fails. All else is done, and the entries that are still needed stay.
    pub fn flush(&self) -> Result<()> {
        let mut idle_flushes = self.idle_flushes.lock();
        self.count_down_pause();
        let is_idle = self.blocks.lock().is_empty();
        let mut spared = None;
        if is_idle {
            *idle_flushes = idle_flushes.saturating_add(1);
        } else {
            *idle_flushes = 0;
            spared = self.activate_next_segment();
        }
        self.is_filling_up.store(false, Ordering::Relaxed);
        let kept_len_max = if *idle_flushes >= IDLE_FLUSHES_MAX { IDLE_LEN_MAX } else { SEGMENT_LEN_MAX };
        self.free_all(spared, kept_len_max)
    }

    fn count_down_pause(&self) {
        let mut pause = self.pause.lock();
        let Some(Pause { flushes_left, .. }) = &mut *pause else { return };
        *flushes_left -= 1;
        if *flushes_left == 0 {
            *pause = None;
        }
    }

    /// Directs the following commits to the next segment, and returns its index. `None` if they stay with the present one.
    fn activate_next_segment(&self) -> Option<usize> {
        let next = (self.active.load(Ordering::Acquire) + 1) % self.segments.len();
        let segment = self.segments[next].lock();
        if !segment.held().is_empty() {
            // A block of it has not been synced yet, or has failed.
            return None;
        }
        if segment.is_closed() {
            // It takes no entries until its file is removed.
            return None;
        }
        drop(segment);
        self.active.store(next, Ordering::Release);
        Some(next)
    }

    /// Flushes the journal and removes its files, at a clean stop.
    ///
    /// # Errors
    /// As [`MessageJournal::flush`]. The next start replays what stays.
    pub fn close(&self) -> Result<()> {
        let _flushing = self.idle_flushes.lock();
        self.free_all(None, 0)
    }

    /// Syncs all blocks, and frees their entries in all segments but the `spared` one. Removes the files above `kept_len_max`.
    fn free_all(&self, spared: Option<usize>, kept_len_max: usize) -> Result<()> {
        let blocks: Vec<Arc<JournaledBlock>> = self.blocks.lock().values().cloned().collect();
        let mut outcome = self.sync_blocks(&blocks);
        for (index, segment) in self.segments.iter().enumerate() {
            if spared == Some(index) {
                continue;
            }
            let mut segment = segment.lock();
            let is_wipe_due = segment.count_flush();
            let is_to_go = segment.file_len() > kept_len_max || segment.is_closed();
            // A file is wiped before it is removed, because no later erasure could reach its bytes.
            let clearing = if is_wipe_due || is_to_go { Clearing::Wipe } else { Clearing::Retire };
            outcome = outcome.and(self.free(&mut segment, index, clearing, Held::is_needless));
            if !segment.held().is_empty() {
                // A replay still needs the file: a commit came after the syncs, or a sync has failed.
                continue;
            }
            // A failure in `free` may have closed the segment just now.
            if is_to_go || segment.is_closed() {
                outcome = outcome.and(segment.remove(&*self.disk).map(drop));
            }
        }
        outcome
    }

    /// Syncs blocks side by side, also after an error. Returns the first one.
    fn sync_blocks(&self, blocks: &[Arc<JournaledBlock>]) -> Result<()> {
        side_by_side(self.disk.syncs_at_once(), blocks, |block| block.sync(&*self.disk)).collect()
    }

    /// Frees the chosen entries of the segment with this `index`, durably. If that fails, the other blocks are synced and the whole
    /// file goes.
    fn free(
        &self,
        segment: &mut Segment,
        index: usize,
        clearing: Clearing,
        is_chosen: impl Fn(&Held) -> bool,
    ) -> Result<()> {
        for held in segment.held().iter().filter(|held| is_chosen(held)) {
            assert!(held.is_needless() || held.block.has_failed(), "the block has what is freed");
        }
        let old_marker = segment.marker();
        let freed = self.clear_or_remove(segment, index, clearing, &is_chosen)?;
        assert!(clearing == Clearing::Retire || !segment.has_retired(), "a wipe leaves no retired entry");

        // An erasure looks for copies of a block in `blocks` and in `retired`. So `retired` is updated first: a block that was in
        // neither for a moment would keep the bytes of an erased message in the journal.
        if !segment.has_retired() {
            self.retired.lock().retain(|(_, other)| *other != index);
        } else if segment.marker() != old_marker {
            // A new marker has retired the entries, so their bytes are still in the file.
            // Hashing or comparing the path of each entry would cost more than all the rest.
            let by_address = BTreeMap::from_iter(freed.iter().map(|held| (Arc::as_ptr(&held.block), &held.block)));
            self.retired.lock().extend(by_address.into_values().map(|block| (block.path.clone(), index)));
        }
        let mut blocks = self.blocks.lock();
        for held in &freed {
            let was_last_entry = held.block.remove_entry();
            if was_last_entry {
                blocks.remove(&held.block.path);
            }
        }
        Ok(())
    }

    /// Takes the chosen entries out of the file, or else removes the file. Returns the entries that are gone.
    fn clear_or_remove(
        &self,
        segment: &mut Segment,
        index: usize,
        clearing: Clearing,
        is_chosen: &impl Fn(&Held) -> bool,
    ) -> Result<Vec<Held>> {
        // After a failed write, retired entries may be left in the place of live ones, where a wipe would not look for them.
        let has_stray_entries = segment.is_closed() && segment.has_retired();
        if clearing == Clearing::Wipe && has_stray_entries {
            return self.remove_segment(segment, is_chosen);
        }
        match segment.clear(&*self.disk, index, clearing, is_chosen) {
            Ok(freed) => Ok(freed),
            Err(error) => {
                self.begin_pause(&error);
                self.remove_segment(segment, is_chosen)
            }
        }
    }

    /// Removes the file of a segment, and returns all its entries.
    ///
    /// The entries that were not chosen go with it, and may be the only durable copies of acknowledged messages. So their blocks are
    /// synced first, and the file stays if one of those syncs fails.
    fn remove_segment(&self, segment: &mut Segment, is_chosen: &impl Fn(&Held) -> bool) -> Result<Vec<Held>> {
        for other in segment.held().iter().filter(|held| !is_chosen(held)) {
            other.block.sync(&*self.disk)?;
        }
        segment.remove(&*self.disk)
    }
}
