//! Opening the store of a replica in the state that its snapshot describes.

use store_format::checksum::Hasher;
use store_format::snapshot::{FindIds, SnapshotReader, StoreSnapshot};
use store_scan::paths::INDEX;

use super::backing::FileBacking;
use super::block_notes::BlockNotes;
use super::first_key::{FirstKey, unless_disk_is_full};
use super::{FileStore, StagedFiles};
use crate::blocks::{Backing, BlockStore, RecoveredState};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::location::{StoreLocation, stream_key};
use crate::pieces::FilePieces;
use crate::replica_store::ReplicaStore;
use crate::snapshot_write::{SNAPSHOT, snapshot_dir, unfit};

impl FileStore {
    /// Reads the snapshot of a stream, which is durable on return; `None` if it has none. It finishes an installation that a crash has
    /// cut, and changes nothing else. The message IDs are kept apart if `find_ids` finds them.
    ///
    /// # Errors
    /// [`Error::Format`] if it is damaged, [`Error::Key`], or the disk fails.
    pub fn read_snapshot(location: &StoreLocation, stream: &str, find_ids: FindIds) -> Result<Option<StoreSnapshot>> {
        let dir = snapshot_dir(location)?;
        StagedFiles::new(location.clone(), stream).finish_installation()?;
        let pieces = match FilePieces::open(&*location.disk, &dir.join(SNAPSHOT)) {
            Err(error) if error.is_not_found() => return Ok(None),
            read => read?,
        };
        let key = stream_key(location, stream)?;
        let mut reader = SnapshotReader::new(pieces.file_len(), Hasher::named(stream), key, find_ids);
        for piece in pieces {
            reader.push(&piece?);
        }
        // The process may have ended before it synced the name, and a power failure would bring back the snapshot before.
        location.disk.sync_dir(&dir)?;
        reader.finish().map(Some).map_err(|source| Error::Format { file: SNAPSHOT.to_owned(), source })
    }

    /// Opens a store exactly as its snapshot describes it, to apply a log to it (see [`ReplicaStore::begin_applying`]). Whatever the
    /// blocks hold after that state is cut off. Nothing expires, and no limit is enforced. Only the last block is read.
    ///
    /// # Errors
    /// [`Error::Format`] if a block of the snapshot is missing, or the last one does not end as it did: then nothing is cut off.
    /// [`Error::Key`]; the disk fails.
    pub fn open_at_snapshot(location: StoreLocation, config: StoreConfig, snapshot: StoreSnapshot) -> Result<Self> {
        Self::return_to_snapshot(location, config, snapshot, false)
    }

    /// As [`FileStore::open_at_snapshot`], for a replica that no other one can replace. The messages of blocks that are missing or cut
    /// short count as [missing](BlockStore::missing).
    ///
    /// # Errors
    /// [`Error::Key`]; the disk fails.
    pub fn salvage_at_snapshot(location: StoreLocation, config: StoreConfig, snapshot: StoreSnapshot) -> Result<Self> {
        Self::return_to_snapshot(location, config, snapshot, true)
    }

    fn return_to_snapshot(
        location: StoreLocation,
        config: StoreConfig,
        snapshot: StoreSnapshot,
        salvages: bool,
    ) -> Result<Self> {
        let key = stream_key(&location, &config.name)?;
        let has_keys = location.keys.is_some();
        let is_before_key = location.has_snapshot_from_before_key()?;
        let mut backing = FileBacking::new(location, &config.name, key);
        backing.is_replica = true;
        backing.finish_conversions()?;
        let (dead, damaged) = backing.go_back_to(&snapshot, salvages)?;
        if is_before_key {
            unless_disk_is_full(FirstKey(&mut backing).seal_side_files())?;
        }
        let mut store = BlockStore::from_recovered(config, backing, RecoveredState::from_index(&snapshot.index));
        store.resume_applying(snapshot);
        store.retire_files(dead);
        damaged.into_iter().try_for_each(|number| store.scrub_number(number).map(drop))?;
        store.backing().leave_previous_key()?;
        if has_keys {
            store.start_reforming()?;
        }
        if is_before_key {
            store.finish_reforming();
        }
        Ok(store)
    }
}

impl FileBacking {
    /// Makes the files those of a snapshot, and turns to its last block. A crash in between leaves files that fit the snapshot.
    /// Returns the earlier blocks that the snapshot does not list. They may be many, so maintenance removes them. With `salvages`, also
    /// returns the blocks that do not fit, instead of failing.
    fn go_back_to(&mut self, snapshot: &StoreSnapshot, salvages: bool) -> Result<(Vec<u64>, Vec<u64>)> {
        let index = &snapshot.index;
        let numbers = self.list_blocks()?;
        let last = index.last_block;
        let len = usize::try_from(snapshot.tail_len).unwrap_or(usize::MAX);
        // A last block without bytes need not have a file.
        let needed = || index.blocks.iter().map(|block| block.number).filter(|number| *number != last || len > 0);
        let mut damaged: Vec<u64> = needed().filter(|number| numbers.binary_search(number).is_err()).collect();
        if !damaged.is_empty() && !salvages {
            return Err(unfit("a block that it lists is missing"));
        }
        let has_tail = len > 0 && damaged.last() != Some(&last);
        let tail = if has_tail { self.read_whole_block(last)? } else { Default::default() };
        let kept = tail.plain.get(..len).unwrap_or(&tail.plain);
        let is_whole = len == 0 || (kept.len() == len && kept.ends_with(&index.last_checksum));
        if !is_whole && !salvages {
            return Err(unfit("the last block does not end as it did"));
        }
        if (!is_whole || tail.is_damaged) && has_tail {
            self.keep_damaged(last, &format!("{{\"block\":{last},\"damaged_bytes\":[],\"lost_in_stream\":[]}}\n"))?;
            damaged.push(last);
        }
        BlockNotes::retain(self.files(), &numbers);
        if self.disk().exists(&self.msgs_dir().join(INDEX))? {
            // It is from the last clean stop, and would describe blocks that change without it.
            self.remove_state()?;
        }
        let needed: Vec<u64> = needed().collect();
        let unneeded = numbers.into_iter().filter(|number| needed.binary_search(number).is_err());
        let (dead, later): (Vec<u64>, Vec<u64>) = unneeded.partition(|number| *number < last);
        for number in later {
            self.remove_block(number)?;
        }
        if len == 0 {
            self.begin_unmade(last);
            if index.last_seq > 0 {
                self.create_block(last, true)?;
            }
            return Ok((dead, damaged));
        }
        let is_replaced = tail.is_compressed || tail.is_damaged || !is_whole;
        if is_replaced {
            self.replace_block(last, kept)?;
        }
        self.turn_to(last, kept.len())?;
        if !is_replaced && tail.plain.len() > len {
            self.cut_to_written()?;
        }
        Ok((dead, damaged))
    }
}
