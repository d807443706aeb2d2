//! [`MessageJournal`]: makes small appends durable with one flush of the device, however many streams they are of.
//!
//! A block grows with each append, and on ext4 and XFS the sync of such a file flushes the device twice. The journal overwrites its files.
//!
//! 1. A stream writes its records to its block, as it always does. If they are few, its [`SyncRequest`] has a copy of them.
//! 2. [`MessageJournal::commit`] appends the copies of many requests to a file in `nats-rs/.journal`, and syncs that.
//! 3. [`MessageJournal::flush`] syncs the blocks soon after, and retires their entries.
//! 4. After a power failure, [`MessageJournal::open`] writes to the blocks what they lack, before anything reads them (`replay`).
//!
//! # Rules
//!
//! - A block only grows while the journal has live entries of it. Before any other change, the block is synced and its entries are
//!   retired (`guard`). So a replay never undoes an erasure, a compaction, a purge or a deletion.
//! - An entry is retired only when its block has its bytes durably, or has failed and is deleted with its stream.
//! - A file retires all its entries by a new marker, and is then written again from its start. Few or single entries get zeros.
//! - The bytes of retired entries stay for up to a minute. [`Disk::wipe_copies`] overwrites them at once, and so does the removal
//!   or renaming of a directory. A start and a clean stop leave none.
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
use parking_lot::Mutex;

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
    /// Held during a flush.
    idle_flushes: Mutex<u32>,
}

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
        if segment.is_closed() || self.pause.lock().is_some() {
            return;
        }
        if let Err(error) = self.append(&mut segment, index, requests) {
            self.begin_pause(&error);
        }
        if segment.end() > FILLING_UP_LEN {
            self.is_filling_up.store(true, Ordering::Relaxed);
        }
    }

    fn append(&self, segment: &mut Segment, index: usize, requests: &mut [&mut SyncRequest]) -> Result<()> {
        let copies = requests.iter().filter_map(|request| request.copy());
        let len_max = copies.map(|(path, write)| entry::encoded_len(path.as_os_str().len(), &write)).sum();
        if len_max > segment.room() {
            segment.reserve(&*self.disk, &self.paths.resolve(JOURNAL_DIRECTORY), index, len_max)?;
        }
        let mut bytes = Vec::with_capacity(len_max);
        let mut held = Vec::with_capacity(requests.len());
        let mut taken = Vec::with_capacity(requests.len());
        // A store revokes its copy before it changes the block, and the guard then takes this lock. So either the copy is gone here,
        // or the guard finds its entry.
        let mut blocks = self.blocks.lock();
        for request in requests {
            let Some((path, write)) = request.copy() else { continue };
            if bytes.len() + entry::encoded_len(path.as_os_str().len(), &write) > segment.room() {
                continue;
            }
            let Some(block) = blocks.get(path).cloned().or_else(|| self.new_block(path)) else { continue };
            if block.has_failed() {
                continue;
            }
            assert!(write.offset >= block.end(), "a block only grows while it has entries");
            assert!(write.bytes.len() <= BLOCK_WRITE_LEN_MAX, "a long append is written only once");
            if block.end() == 0 {
                blocks.insert(block.path.clone(), Arc::clone(&block));
            }
            block.add_entry(write.end());
            let start = segment.end() + bytes.len();
            entry::encode(&mut bytes, segment.marker(), &block.name, &write);
            held.push(Held { block, block_end: write.end(), place: start..segment.end() + bytes.len() });
            taken.push(request);
        }
        drop(blocks);
        if !taken.is_empty() {
            segment.append(&*self.disk, &bytes, held)?;
        }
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
        self.pause.lock().take_if(|pause| {
            pause.flushes_left -= 1;
            pause.flushes_left == 0
        });
        let is_idle = self.blocks.lock().is_empty();
        *idle_flushes = if is_idle { idle_flushes.saturating_add(1) } else { 0 };
        let next = (self.active.load(Ordering::Acquire) + 1) % self.segments.len();
        let is_next_free = {
            let segment = self.segments[next].lock();
            segment.held().is_empty() && !segment.is_closed()
        };
        let turns = is_next_free && !is_idle;
        if turns {
            self.active.store(next, Ordering::Release);
        }
        self.is_filling_up.store(false, Ordering::Relaxed);
        let kept_len_max = if *idle_flushes >= IDLE_FLUSHES_MAX { IDLE_LEN_MAX } else { SEGMENT_LEN_MAX };
        self.free_all(turns.then_some(next), kept_len_max)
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
        for (index, segment) in self.segments.iter().enumerate().filter(|(index, _)| Some(*index) != spared) {
            let mut segment = segment.lock();
            let is_to_go = segment.file_len() > kept_len_max || segment.is_closed();
            // No later erasure could reach the bytes of a removed file.
            let clearing = if segment.count_flush() || is_to_go { Clearing::Wipe } else { Clearing::Retire };
            outcome = outcome.and(self.free(&mut segment, index, clearing, Held::is_needless));
            if segment.held().is_empty() && (is_to_go || segment.is_closed()) {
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
        let may_go = |held: &Held| held.is_needless() || held.block.has_failed();
        assert!(segment.held().iter().all(|held| !is_chosen(held) || may_go(held)), "the block has what is freed");
        let marker = segment.marker();
        // After a failed write, retired entries may be left in the place of live ones.
        let can_clear = !(clearing == Clearing::Wipe && segment.is_closed() && segment.has_retired());
        let cleared = can_clear.then(|| segment.clear(&*self.disk, index, clearing, &is_chosen));
        let freed = match cleared {
            Some(Ok(freed)) => freed,
            Some(Err(_)) | None => {
                if let Some(Err(error)) = &cleared {
                    self.begin_pause(error);
                }
                for other in segment.held().iter().filter(|held| !is_chosen(held)) {
                    other.block.sync(&*self.disk)?;
                }
                segment.remove(&*self.disk)?
            }
        };
        assert!(clearing == Clearing::Retire || !segment.has_retired(), "a wipe leaves no retired entry");
        if !segment.has_retired() {
            self.retired.lock().retain(|(_, other)| *other != index);
        } else if segment.marker() != marker {
            // Hashing or comparing the path of each entry would cost more than all the rest.
            let by_address = BTreeMap::from_iter(freed.iter().map(|held| (Arc::as_ptr(&held.block), &held.block)));
            self.retired.lock().extend(by_address.into_values().map(|block| (block.path.clone(), index)));
        }
        let mut blocks = self.blocks.lock();
        for held in &freed {
            if held.block.remove_entry() {
                blocks.remove(&held.block.path);
            }
        }
        Ok(())
    }
}
