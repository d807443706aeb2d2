//! [`Segment`]: one file of the journal, and the entries in it that a replay would find.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{Disk, File, OpenMode, Result, side_by_side};

use super::block::JournaledBlock;
use super::entry::Marker;

/// A segment is never longer.
pub(super) const SEGMENT_LEN_MAX: usize = 8 << 20;
/// A file grows by zeros, so that most syncs change no metadata. It doubles, within these bounds.
const GROWTH_MIN: usize = 4 << 10;
const GROWTH_MAX: usize = 1 << 20;
/// It does not grow into the last free space, which the streams need more.
const FREE_BYTES_MIN: u64 = 2 * SEGMENT_LEN_MAX as u64;
/// Up to four pages of zeros cost less than a new name, for which the file system writes its own journal.
const ZEROED_LEN_MAX: usize = 16 << 10;
/// Retired entries are wiped after so many flushes of their file, which gets every other one. So an expired message does not stay for
/// more than a minute, and steady load writes 1/30 of its bytes a third time.
pub(super) const RETIRED_FLUSHES_MAX: u32 = 30;

static ZEROS: [u8; 16 << 10] = [0; 16 << 10];

/// An entry in a segment.
#[derive(Debug)]
pub(super) struct Held {
    pub(super) block: Arc<JournaledBlock>,
    /// Where its bytes end in the block.
    pub(super) block_end: u64,
    pub(super) place: Range<usize>,
}

impl Held {
    pub(super) fn is_needless(&self) -> bool {
        self.block.is_synced_up_to(self.block_end)
    }
}

/// How thoroughly entries are freed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clearing {
    /// No replay finds them, but their bytes may stay in the file.
    Retire,
    /// They are overwritten with zeros, and so are all that were retired before.
    Wipe,
}

/// **Invariant:** outside of `held`, the file has only zeros, and from `end` to `retired_end` entries with earlier markers. That does
/// not hold once the segment is closed.
#[derive(Debug, Default)]
pub(super) struct Segment {
    /// `None` if there is no file.
    path: Option<PathBuf>,
    file: Option<Arc<dyn File>>,
    marker: Marker,
    /// Ascending.
    held: Vec<Held>,
    /// Where the next entry goes.
    end: usize,
    len: usize,
    /// 0 if the file has no retired entries.
    retired_end: usize,
    /// The flushes since it has had some.
    retired_flushes: u32,
    /// Whether the file takes no more entries and is to be removed, after a failure or a start.
    is_closed: bool,
}

/// Returns the marker in the name of a segment's file, and `None` for other files.
pub(super) fn marker_of(name: &str) -> Option<Marker> {
    let (_, digits) = name.split_once('-').filter(|(_, digits)| digits.len() == 16)?;
    u64::from_str_radix(digits, 16).ok().map(u64::to_be_bytes)
}

fn new_marker() -> Marker {
    let mut marker = Marker::default();
    clock::Rng::secret_bytes(&mut marker);
    // So that a reader skips zeros quickly.
    marker[0] |= 0x80;
    marker
}

fn file_name(index: usize, marker: Marker) -> String {
    format!("{index}-{:016x}", u64::from_be_bytes(marker))
}

impl Segment {
    /// Returns the segment of a file that a start has found. Only `held` is still needed of it.
    pub(super) fn found(path: PathBuf, len: usize, held: Vec<Held>) -> Self {
        Self { path: Some(path), held, len, is_closed: true, ..Self::default() }
    }

    pub(super) fn marker(&self) -> Marker {
        self.marker
    }

    pub(super) fn held(&self) -> &[Held] {
        &self.held
    }

    pub(super) fn end(&self) -> usize {
        self.end
    }

    pub(super) fn file_len(&self) -> usize {
        self.len
    }

    pub(super) fn has_retired(&self) -> bool {
        self.retired_end > 0
    }

    /// Counts a flush, and returns whether the retired entries have stayed long enough.
    pub(super) fn count_flush(&mut self) -> bool {
        self.retired_flushes = if self.has_retired() { self.retired_flushes.saturating_add(1) } else { 0 };
        self.retired_flushes >= RETIRED_FLUSHES_MAX
    }

    /// Returns how many bytes can be appended without growing.
    pub(super) fn room(&self) -> usize {
        self.len - self.end
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Makes room for `len` more bytes, as far as [`SEGMENT_LEN_MAX`] and the disk allow. A new file is the one with this `index` in `dir`.
    pub(super) fn reserve(&mut self, disk: &dyn Disk, dir: &Path, index: usize, len: usize) -> Result<()> {
        if len <= self.room() || self.len == SEGMENT_LEN_MAX {
            return Ok(());
        }
        let own = dir.parent().unwrap_or(dir);
        if disk.free_bytes(own).is_some_and(|free| free < FREE_BYTES_MIN) {
            return Ok(());
        }
        // After an error, the bytes of the file are unknown.
        self.is_closed = true;
        if self.path.is_none() {
            self.create(disk, dir, index)?;
        }
        let doubled = self.len + self.len.clamp(GROWTH_MIN, GROWTH_MAX);
        let grown = doubled.max((self.end + len).next_multiple_of(GROWTH_MIN)).min(SEGMENT_LEN_MAX);
        write_zeros(&*self.file(disk)?, self.len..grown)?;
        self.len = grown;
        self.is_closed = false;
        Ok(())
    }

    fn create(&mut self, disk: &dyn Disk, dir: &Path, index: usize) -> Result<()> {
        self.marker = new_marker();
        let path = dir.join(file_name(index, self.marker));
        disk.create_dir_all(dir)?;
        self.file = Some(disk.open(&path, OpenMode::CreateNew)?);
        self.path = Some(path);
        // Also `nats-rs` and `store_dir`, which may be as new.
        let dirs = dir.ancestors().take(3).filter(|dir| !dir.as_os_str().is_empty());
        side_by_side(disk.syncs_at_once(), dirs, |dir| disk.sync_dir(dir)).collect()
    }

    fn file(&mut self, disk: &dyn Disk) -> Result<Arc<dyn File>> {
        match &self.file {
            Some(file) => Ok(Arc::clone(file)),
            None => {
                let file = disk.open(self.path.as_deref().unwrap_or(Path::new("")), OpenMode::Write)?;
                Ok(Arc::clone(self.file.insert(file)))
            }
        }
    }

    /// Appends the bytes of these entries durably. After an error they count as held too, because the file may have them.
    pub(super) fn append(&mut self, disk: &dyn Disk, bytes: &[u8], held: Vec<Held>) -> Result<()> {
        assert!(!self.is_closed && bytes.len() <= self.room(), "the file is intact and long enough");
        let named = self.path.as_deref().and_then(Path::file_name).and_then(|name| marker_of(name.to_str()?));
        assert!(named.is_some_and(|marker| bytes.starts_with(&marker)), "a replay finds the entries");
        let start = self.end;
        self.end += bytes.len();
        self.held.extend(held);
        self.change(disk, |file| file.write_all_at(bytes, start as u64))
    }

    /// Frees the chosen entries durably, and returns them. A crash may leave any of them. The file is the one with this `index`.
    pub(super) fn clear(
        &mut self,
        disk: &dyn Disk,
        index: usize,
        clearing: Clearing,
        is_chosen: impl Fn(&Held) -> bool,
    ) -> Result<Vec<Held>> {
        let (freed, kept): (Vec<Held>, Vec<Held>) = std::mem::take(&mut self.held).into_iter().partition(is_chosen);
        self.held = kept;
        let takes_all = self.held.is_empty() && !self.is_closed;
        let cleared = if clearing == Clearing::Retire && takes_all && self.end > ZEROED_LEN_MAX {
            self.rename(disk, index)
        } else {
            self.overwrite(disk, &freed, clearing)
        };
        if let Err(error) = cleared {
            self.held.extend(freed);
            self.held.sort_by_key(|held| held.place.start);
            return Err(error);
        }
        if self.held.is_empty() {
            self.end = 0;
        }
        Ok(freed)
    }

    /// Retires all entries, by a new marker.
    ///
    /// The new name must be durable before the file takes another entry: under the old one, a replay would miss that entry. It must
    /// also be durable before a block changes: the old entries would undo that change.
    fn rename(&mut self, disk: &dyn Disk, index: usize) -> Result<()> {
        let old = self.path.clone().expect("the entries are in a file");
        let marker = new_marker();
        assert_ne!(marker, self.marker, "no retired entry passes for a live one");
        let new = old.with_file_name(file_name(index, marker));
        self.is_closed = true;
        // Some file systems do not rename open files.
        self.file = None;
        disk.rename(&old, &new)?;
        self.path = Some(new);
        self.marker = marker;
        old.parent().map_or(Ok(()), |dir| disk.sync_dir(dir))?;
        // Where a directory cannot be synced, only this can make the name durable.
        self.file(disk)?.sync_all()?;
        self.retired_end = self.retired_end.max(self.end);
        self.is_closed = false;
        Ok(())
    }

    fn overwrite(&mut self, disk: &dyn Disk, entries: &[Held], clearing: Clearing) -> Result<()> {
        let runs = entries.chunk_by(|before, after| before.place.end == after.place.start);
        let mut places = Vec::from_iter(runs.map(|run| run[0].place.start..run[run.len() - 1].place.end));
        if clearing == Clearing::Wipe && self.end < self.retired_end {
            places.push(self.end..self.retired_end);
        }
        if !places.is_empty() {
            self.change(disk, |file| places.into_iter().try_for_each(|place| write_zeros(file, place)))?;
        }
        if clearing == Clearing::Wipe {
            self.retired_end = 0;
            self.retired_flushes = 0;
        }
        Ok(())
    }

    /// Overwrites everything but the held entries, durably. A file that a crash has left may have parts of entries anywhere.
    pub(super) fn wipe_gaps(&mut self, disk: &dyn Disk) -> Result<()> {
        let starts = std::iter::once(0).chain(self.held.iter().map(|held| held.place.end));
        let ends = self.held.iter().map(|held| held.place.start).chain([self.len]);
        let gaps: Vec<Range<usize>> = starts.zip(ends).map(|(start, end)| start..end).collect();
        self.change(disk, |file| gaps.into_iter().try_for_each(|gap| write_zeros(file, gap)))
    }

    /// Writes and syncs. An error closes the segment.
    fn change(&mut self, disk: &dyn Disk, write: impl FnOnce(&dyn File) -> Result<()>) -> Result<()> {
        let changed = self.file(disk).and_then(|file| write(&*file).and_then(|()| file.sync_data()));
        self.is_closed |= changed.is_err();
        changed
    }

    /// Removes the file durably, and returns the entries that it had.
    pub(super) fn remove(&mut self, disk: &dyn Disk) -> Result<Vec<Held>> {
        if let Some(path) = &self.path {
            self.is_closed = true;
            self.file = None;
            match disk.remove_file(path) {
                Err(error) if !error.is_not_found() => return Err(error),
                Ok(()) | Err(_) => path.parent().map_or(Ok(()), |dir| disk.sync_dir(dir))?,
            }
        }
        Ok(std::mem::take(self).held)
    }
}

fn write_zeros(file: &dyn File, range: Range<usize>) -> Result<()> {
    for start in range.clone().step_by(ZEROS.len()) {
        file.write_all_at(&ZEROS[..ZEROS.len().min(range.end - start)], start as u64)?;
    }
    Ok(())
}
