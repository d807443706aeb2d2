//! [`PositionsFile`]: our own file `positions`, which keeps the positions of sources as durably as their messages.
//!
//! `sources.db` is written only with the state. After a crash, the messages since then would have to show the positions, and
//! they may have been acknowledged, expired or purged.
//!
//! The file has frames like `message-ids`, with checksums under `STREAM/positions`. Each body has the format of `sources.db`. One
//! with the entry [`SOURCES_SINCE`] lists all positions; any other lists those that have changed.
//!
//! A frame is written before its messages, and the same sync covers both. So a crash may leave a frame without its messages, and a
//! source that believed it would skip them. The stamp shows that: a start cuts such frames off, before their sequences are used again.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use disk::{Disk, File, IdleFile, OpenMode};
use store_format::checksum::Hasher;
use store_format::message_ids::{frame, frames};
use store_format::sources::Sources;
use store_scan::files::FILE_LEN_MAX;

use crate::error::{Error, Result};
use crate::location::StoreLocation;
use crate::sync_request::{SyncRequest, sync_at_once};

pub(crate) const POSITIONS: &str = "positions";

/// The name of the entry that makes a list of positions a record of ours. The names of sources contain spaces.
///
/// Its sequence is that of the first message for which the list is complete: no later message is from a source that it lacks. Its
/// identity is that of the stream itself. nats-server and earlier releases drop the entry when they change the list.
pub const SOURCES_SINCE: &[u8] = b"since";

/// The name of an entry with the identity of a stream that this one replaces, and the sequence up to which both have the same messages.
pub const PREDECESSOR: &[u8] = b"predecessor";

/// Begins the name of an entry that has the time of a source's position, in place of an identity. It counts only while its sequence
/// is that of the position, because nats-server moves positions without it.
pub const SOURCE_TIME_PREFIX: &[u8] = b"time\t";

/// The frames are merged when the file has doubled, and grown by this many bytes.
const GROWTH_LEN: u64 = 1 << 20;

/// The file of one stream.
#[derive(Debug)]
pub(crate) struct PositionsFile {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    hasher: Hasher,
    idle: Option<IdleFile>,
    /// Where the frames end whose messages are written, and the stamp of the last.
    end: End,
    /// The same after a frame whose messages are still to be written.
    appended: Option<End>,
    is_unsynced: bool,
    /// The last stamp that a sync was to cover.
    synced_stamp: u64,
    /// The length after the last merge.
    merged_len: u64,
}

/// What a start finds.
#[derive(Debug, Default)]
pub(crate) struct FoundPositions {
    /// The file and its positions, if they are of this stream.
    pub(crate) record: Option<(PositionsFile, Sources)>,
    /// Whether frames are lost that a crash has not simply cut off.
    pub(crate) is_damaged: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct End {
    len: u64,
    stamp: u64,
}

impl PositionsFile {
    fn at(location: &StoreLocation, stream: &str) -> Option<Self> {
        Some(Self {
            disk: Arc::clone(&location.disk),
            path: location.own_place()?.join(POSITIONS),
            hasher: Hasher::named(&format!("{stream}/{POSITIONS}")),
            idle: None,
            end: End::default(),
            appended: None,
            is_unsynced: false,
            synced_stamp: 0,
            merged_len: 0,
        })
    }

    /// Makes an empty file, durably with all directories above it that may be new. `None` if there is no place for it.
    pub(crate) fn create(location: &StoreLocation, stream: &str) -> Result<Option<Self>> {
        let Some(new) = Self::at(location, stream) else { return Ok(None) };
        let Some(top) = location.layout.own_parent(&location.dir) else { return Ok(None) };
        let Some(place) = new.path.parent() else { return Ok(None) };
        new.disk.create_dir_all(place)?;
        // The frames of an earlier stream of this name must not return.
        new.disk.open(&new.path, OpenMode::CreateOrEmpty)?.sync_data()?;
        for dir in place.ancestors().take_while(|dir| dir.starts_with(&top) && !dir.as_os_str().is_empty()) {
            new.disk.sync_dir(dir)?;
        }
        Ok(Some(new))
    }

    /// Opens the file of the stream with this name and identity.
    ///
    /// The store ends at `last_seq`, and has lost the messages after `present_seq`. Their sources can send them again, unless the
    /// first frame covers them.
    pub(crate) fn open(
        location: &StoreLocation,
        (stream, identity): (&str, &[u8]),
        (present_seq, last_seq): (u64, u64),
    ) -> Result<FoundPositions> {
        let Some(mut found) = Self::at(location, stream) else { return Ok(FoundPositions::default()) };
        let (bytes, is_unreadable) = match found.disk.read(&found.path, FILE_LEN_MAX) {
            Err(error) if error.is_not_found() => return Ok(FoundPositions::default()),
            Err(error) if error.is_device_fault() => (found.disk.read_past_damage(&found.path, FILE_LEN_MAX)?, true),
            read => (read?, false),
        };
        let (record, len) = found.merge(&bytes, last_seq + 1, present_seq + 1)?;
        let file = found.disk.open(&found.path, OpenMode::Write)?;
        if len < bytes.len() as u64 {
            file.set_len(len)?;
        }
        // A killed process may have only written the frames, or the name.
        file.sync_data()?;
        found.path.parent().map_or(Ok(()), |place| found.disk.sync_dir(place))?;
        let is_own = record.entries.iter().any(|entry| entry.name == SOURCES_SINCE && entry.identity == identity);
        found.end = End { len, stamp: record.stamp };
        found.synced_stamp = record.stamp;
        let is_damaged = is_unreadable || found.has_frames_after_damage(&bytes);
        Ok(FoundPositions { record: is_own.then_some((found, record)), is_damaged })
    }

    /// Whether a whole frame follows the first one that is not.
    fn has_frames_after_damage(&self, bytes: &[u8]) -> bool {
        /// Each attempt may sum up the rest of the file, so only a page and the length of a usual frame are searched.
        const SEARCHED_LEN: usize = 8192;
        let end = usize::try_from(frames(bytes, &self.hasher).1).unwrap_or(usize::MAX);
        let mut rests = (end..bytes.len()).take(SEARCHED_LEN).filter_map(|start| bytes.get(start..));
        rests.any(|rest| frames(rest, &self.hasher).1 > 0)
    }

    /// Merges the frames up to `stamp_max`; the first one counts up to `first_stamp_max`. Also returns where they end.
    fn merge(&self, bytes: &[u8], first_stamp_max: u64, stamp_max: u64) -> Result<(Sources, u64)> {
        let mut by_name = BTreeMap::new();
        let mut end = End::default();
        let head_len = self.frame(&[])?.len();
        for body in frames(bytes, &self.hasher).0 {
            let Sources { stamp, entries } = Sources::decode(body).map_err(format_error)?;
            let stamp_max = if end.len == 0 { first_stamp_max } else { stamp_max };
            if stamp > stamp_max {
                break;
            }
            if entries.iter().any(|entry| entry.name == SOURCES_SINCE) {
                by_name.clear();
            }
            by_name.extend(entries.into_iter().map(|entry| (entry.name.clone(), entry)));
            end = End { len: end.len + (head_len + body.len()) as u64, stamp };
        }
        Ok((Sources { stamp: end.stamp, entries: by_name.into_values().collect() }, end.len))
    }

    fn frame(&self, body: &[u8]) -> Result<Vec<u8>> {
        frame(body, &self.hasher).map_err(format_error)
    }

    /// The stamp of the last frame; 0 if there is none.
    pub(crate) fn stamp(&self) -> u64 {
        self.end.stamp
    }

    /// Writes a frame. [`PositionsFile::confirm`] or [`PositionsFile::take_back`] is next.
    pub(crate) fn append(&mut self, positions: &Sources) -> Result<()> {
        let bytes = self.frame(&positions.encode())?;
        let file = self.wake()?;
        file.write_all_at(&bytes, self.end.len)?;
        self.idle = Some(self.disk.open_files().rest(file));
        self.appended = Some(End { len: self.end.len + bytes.len() as u64, stamp: positions.stamp });
        Ok(())
    }

    /// Keeps the new frame, because its messages are written.
    pub(crate) fn confirm(&mut self) {
        if let Some(end) = self.appended.take() {
            self.end = end;
            self.is_unsynced = true;
        }
    }

    /// Removes the new frame durably, because its messages could not be written.
    pub(crate) fn take_back(&mut self) -> Result<()> {
        if self.appended.take().is_none() {
            return Ok(());
        }
        let file = self.wake()?;
        file.set_len(self.end.len)?;
        Ok(sync_at_once(&*file)?)
    }

    fn wake(&mut self) -> Result<Arc<dyn File>> {
        match self.idle.take().and_then(IdleFile::wake) {
            Some(file) => Ok(file),
            None => Ok(self.disk.open(&self.path, OpenMode::Write)?),
        }
    }

    /// Lets a sync of the blocks cover the frames too.
    pub(crate) fn join_sync(&mut self, request: Option<SyncRequest>) -> Option<SyncRequest> {
        if !std::mem::take(&mut self.is_unsynced) {
            return request;
        }
        self.synced_stamp = self.end.stamp;
        let request = request.unwrap_or_else(|| SyncRequest::new(Arc::clone(&self.disk), Vec::new(), Vec::new()));
        let file = self.idle.take().and_then(IdleFile::wake);
        self.idle = file.clone().map(|file| self.disk.open_files().rest(file));
        Some(request.with_file(file, &self.path))
    }

    /// Makes a long file short. No sync may be under way.
    ///
    /// Two frames are left. The second may be ahead of the synced messages, and a start then falls back to the first.
    pub(crate) fn merge_if_long(&mut self) -> Result<()> {
        if self.end.len < GROWTH_LEN + 2 * self.merged_len {
            return Ok(());
        }
        // After a failure, the next attempt waits too.
        self.merged_len = self.end.len;
        // What cannot be read is as damaged as what reads differently.
        let bytes = self.disk.read(&self.path, FILE_LEN_MAX).unwrap_or_default();
        let (synced, _) = self.merge(&bytes, u64::MAX, self.synced_stamp)?;
        let (all, len) = self.merge(&bytes, u64::MAX, self.end.stamp)?;
        if len != self.end.len {
            return Err(Error::NotAsWritten { file: POSITIONS.to_owned() });
        }
        let merged = [self.frame(&synced.encode())?, self.frame(&all.encode())?].concat();
        self.disk.put(&self.path, &merged, true)?;
        self.idle = None;
        self.end.len = merged.len() as u64;
        self.merged_len = self.end.len;
        Ok(self.path.parent().map_or(Ok(()), |place| self.disk.sync_dir(place))?)
    }

    /// Removes the file, durably.
    pub(crate) fn remove(mut self) -> Result<()> {
        self.idle = None;
        self.disk.remove_file(&self.path)?;
        Ok(self.path.parent().map_or(Ok(()), |place| self.disk.sync_dir(place))?)
    }
}

fn format_error(source: store_format::FormatError) -> Error {
    Error::Format { file: POSITIONS.to_owned(), source }
}
