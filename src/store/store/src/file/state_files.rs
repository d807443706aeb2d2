//! [`StateFiles`]: the state of a store as files, put in their places at once, or written aside while the store goes on.

use std::path::{Path, PathBuf};

use disk::OpenMode;
use store_format::block_stamps::{self, BlockStamp};
use store_format::checksum::{Checksum, Hasher};
use store_format::index::Index;
use store_format::sources::Sources;
use store_scan::files::{FILE_LEN_MAX, StreamFiles};
use store_scan::paths::{BLOCK_STAMPS, INDEX};

use super::backing::{EXPIRIES, FileBacking, SCHEDULES, SOURCES};
use super::evidence::{create_place, is_lasting};
use super::sources_copy::keep;
use crate::blocks::SideFiles;
use crate::error::{Error, Result};
use crate::staged::Staged;
use crate::sync_request::{SyncRequest, staging_path};

/// What a written state consists of.
#[derive(Debug)]
pub(super) struct StateFiles {
    /// In the order in which they get their places, the index last; those without bytes are not to be there.
    files: Vec<(PathBuf, Option<Staged>)>,
    /// The stamps of the blocks. Without them, the modification times of the files are used.
    stamps: Option<Vec<BlockStamp>>,
    /// The bytes of `sources.db`, to be copied.
    sources: Option<Vec<u8>>,
}

impl FileBacking {
    /// Reads a file of the state that has no checksum; `None` if it is missing. If the device cannot return a part, it is empty:
    /// that is invalid, while the rest might pass for entries.
    pub(super) fn read_unchecked(&self, path: &Path) -> Result<Option<Vec<u8>>> {
        match self.disk().read(path, FILE_LEN_MAX) {
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) if error.is_device_fault() => {
                // This read logs the damage. If the device cannot even open the file, that is an error.
                self.disk().read_past_damage(path, FILE_LEN_MAX)?;
                Ok(Some(Vec::new()))
            }
            read => Ok(Some(read?)),
        }
    }

    fn state_files(&self, index: &Index, side: &SideFiles) -> StateFiles {
        let SideFiles { expiries, schedules, sources } = side;
        let mut files = Vec::new();
        files.extend(
            expiries.as_ref().map(|expiries| (self.msgs_dir().join(EXPIRIES), Some(Staged::File(expiries.encode())))),
        );
        files.extend(
            schedules
                .as_ref()
                .map(|schedules| (self.msgs_dir().join(SCHEDULES), Some(Staged::File(schedules.encode())))),
        );
        let written = sources.as_ref().filter(|sources| !sources.entries.is_empty()).map(Sources::encode);
        files.extend(sources.as_ref().map(|_| (self.location.dir.join(SOURCES), written.clone().map(Staged::File))));
        let key = self.stream_key.as_deref().cloned();
        let content = Staged::Index { index: Box::new(index.clone()), stream: self.stream().to_owned(), key };
        files.push((self.msgs_dir().join(INDEX), Some(content)));
        let stamps =
            index.blocks.iter().map(|block| self.files().block_stamp(block.number)).collect::<disk::Result<_>>().ok();
        StateFiles { files, stamps, sources: written }
    }

    /// Writes the state; durable on return.
    pub(super) fn put_state(&mut self, index: &Index, side: &SideFiles) -> Result<()> {
        self.staged = None;
        let mut state = self.state_files(index, side);
        let mut checksum: Option<Checksum> = None;
        for (path, content) in state.files.drain(..) {
            let bytes = content.map(Staged::into_file).transpose();
            match bytes.map_err(|source| Error::Format { file: INDEX.to_owned(), source })? {
                Some(bytes) => {
                    self.disk().replace(&path, &bytes)?;
                    // The index comes last.
                    checksum = bytes.last_chunk().copied();
                }
                None => _ = self.remove_if_there(&path)?,
            }
        }
        self.record_stamps(&state, checksum);
        Ok(())
    }

    /// Lets a sync write the state aside once it has synced the blocks that the state describes.
    pub(super) fn stage(&mut self, index: &Index, side: &SideFiles, sync: Option<SyncRequest>) -> SyncRequest {
        let mut state = self.state_files(index, side);
        // Afterwards it only matters which files there are.
        let taken = |(path, content): &mut (PathBuf, Option<Staged>)| {
            content.as_mut().map(|content| (path.clone(), std::mem::replace(content, Staged::File(Vec::new()))))
        };
        let files = state.files.iter_mut().filter_map(taken).collect();
        self.staged = Some(Box::new(state));
        sync.unwrap_or_else(|| self.nothing_to_sync()).staging(files)
    }

    /// Gives the files their places, mostly without a sync: a crash leaves the state before or this one, and both are good.
    /// Returns false if no state is staged, or a later change has discarded it.
    pub(super) fn put_staged(&mut self) -> Result<bool> {
        let Some(state) = self.staged.take().map(|state| *state) else {
            // It may have the subject of a message that was erased meanwhile.
            return self.remove_if_there(&staging_path(&self.msgs_dir().join(INDEX))).map(|_| false);
        };
        for (path, bytes) in &state.files {
            match bytes {
                Some(_) => self.disk().rename(&staging_path(path), path)?,
                None => _ = self.remove_if_there(path)?,
            }
        }
        self.is_dir_unsynced = true;
        // Only the old stamps say which inner blocks of the old state were emptied. Without them, those would count as lost.
        let has_gap = |stamps: &Vec<BlockStamp>| !stamps.is_sorted_by(|block, next| block.number + 1 == next.number);
        if state.stamps.as_ref().is_some_and(has_gap) {
            self.disk().sync_dir(&self.msgs_dir())?;
        }
        self.record_stamps(&state, self.files().index_checksum());
        Ok(true)
    }

    fn record_stamps(&self, state: &StateFiles, index_checksum: Option<Checksum>) {
        let Some(checksum) = index_checksum else { return };
        // Without them the next start reads more.
        let _ = state.stamps.as_ref().map(|stamps| self.evidence.write_stamps(self.disk(), checksum, stamps));
        // Without a copy damage goes unnoticed.
        let keep = |file: &Vec<u8>| keep(self.files(), checksum, file);
        let _ = state.sources.as_ref().map(keep);
    }
}

/// Takes a block out of the stamps of the written state, and of one that is being written.
///
/// A state has no stamps if nats-server or an offline command has written it, or a power failure has torn them. It gets them now,
/// for the other `blocks`.
pub(super) fn remove_stamp(backing: &mut FileBacking, number: u64, blocks: impl Iterator<Item = u64>) -> Result<()> {
    if let Some(stamps) = backing.staged.as_mut().and_then(|state| state.stamps.as_mut()) {
        stamps.retain(|stamp| stamp.number != number);
    }
    let files = backing.files();
    let Some(place) = files.own_place() else { return Ok(()) };
    let checksum = match files.read_index_checksum() {
        Err(error) if is_lasting(&error) => None,
        read => read?,
    };
    // No start can use such a state.
    let Some(checksum) = checksum else { return Ok(()) };
    let mut stamps = match files.stamps_of_index() {
        Some(stamps) if stamps.binary_search_by_key(&number, |stamp| stamp.number).is_err() => return Ok(()),
        Some(stamps) => stamps,
        None => {
            create_place(files.disk, &place)?;
            late_stamps(files, blocks)?
        }
    };
    stamps.retain(|stamp| stamp.number != number);
    let file = block_stamps::encode(checksum, &stamps, &Hasher::named(files.name));
    let path = place.join(BLOCK_STAMPS);
    match files.disk.replace(&path, &file) {
        // The stamps only shrink, so they fit into the space that they have.
        Err(error) if error.is_disk_full() => {
            let stamps = files.disk.open(&path, OpenMode::WriteOrCreate)?;
            stamps.write_all_at(&file, 0)?;
            stamps.set_len(file.len() as u64)?;
            Ok(stamps.sync_data()?)
        }
        replaced => Ok(replaced?),
    }
}

/// Returns the stamps for a state that was written earlier. A block that has changed since gets one that no file has, so that a start
/// reads it.
fn late_stamps(files: StreamFiles<'_>, blocks: impl Iterator<Item = u64>) -> Result<Vec<BlockStamp>> {
    let written_at = files.disk.metadata(&files.index_path())?.modified.nanos();
    let stamp = |number| {
        let untouched = files.block_stamp(number).ok().filter(|stamp| stamp.modified < written_at);
        untouched.unwrap_or(BlockStamp { number, inode: 0, len: u64::MAX, modified: 0 })
    };
    Ok(blocks.map(stamp).collect())
}
