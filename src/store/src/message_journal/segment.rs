//! [`Segment`]: one file of the journal, and the entries in it that are not overwritten yet.

use std::io::ErrorKind;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{Disk, Error, File, OpenMode, Operation, Result};

use super::block::JournaledBlock;
use super::entry::Marker;

/// A segment is never longer.
pub(super) const SEGMENT_LEN_MAX: usize = 8 << 20;
/// A file grows by zeros, so that most syncs change no metadata. It doubles, within these bounds.
const GROWTH_MIN: usize = 4 << 10;
const GROWTH_MAX: usize = 1 << 20;
/// It does not grow into the last free space, which the streams need more.
const FREE_BYTES_MIN: u64 = 2 * SEGMENT_LEN_MAX as u64;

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

/// **Invariant:** all bytes of the file outside of `held` are zeros, unless the segment is closed.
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
    /// Whether the file takes no more entries and is to be removed, after a failure or a start.
    is_closed: bool,
}

/// Returns the marker in the name of a segment's file, and `None` for other files.
pub(super) fn marker_of(name: &str) -> Option<Marker> {
    let (_, digits) = name.split_once('-').filter(|(_, digits)| digits.len() == 16)?;
    u64::from_str_radix(digits, 16).ok().map(u64::to_be_bytes)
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

    /// Returns how many bytes can be appended without growing.
    pub(super) fn room(&self) -> usize {
        self.len - self.end
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Makes room for `len` more bytes, as far as [`SEGMENT_LEN_MAX`] allows. A new file is the one with this `index` in `dir`.
    pub(super) fn reserve(&mut self, disk: &dyn Disk, dir: &Path, index: usize, len: usize) -> Result<()> {
        if len <= self.room() || self.len == SEGMENT_LEN_MAX {
            return Ok(());
        }
        let own = dir.parent().unwrap_or(dir);
        if disk.free_bytes(own).is_some_and(|free| free < FREE_BYTES_MIN) {
            return Err(Error::new(Operation::Write, dir, ErrorKind::StorageFull.into()));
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
        clock::Rng::secret_bytes(&mut self.marker);
        // So that a reader skips zeros quickly.
        self.marker[0] |= 0x80;
        let path = dir.join(format!("{index}-{:016x}", u64::from_be_bytes(self.marker)));
        disk.create_dir_all(dir)?;
        self.file = Some(disk.open(&path, OpenMode::CreateNew)?);
        self.path = Some(path);
        // Also `nats-rs` and `store_dir`, which may be as new.
        dir.ancestors().take(3).filter(|dir| !dir.as_os_str().is_empty()).try_for_each(|dir| disk.sync_dir(dir))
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
        assert!(!self.is_closed && bytes.len() <= self.room(), "a replay finds the entries");
        let start = self.end;
        self.end += bytes.len();
        self.held.extend(held);
        self.change(disk, |file| file.write_all_at(bytes, start as u64))
    }

    /// Overwrites the chosen entries with zeros, durably, and returns them. A crash may leave any of them.
    pub(super) fn wipe(&mut self, disk: &dyn Disk, is_chosen: impl Fn(&Held) -> bool) -> Result<Vec<Held>> {
        let (wiped, kept): (Vec<Held>, Vec<Held>) = std::mem::take(&mut self.held).into_iter().partition(is_chosen);
        self.held = kept;
        let mut runs = wiped.chunk_by(|before, after| before.place.end == after.place.start);
        let write_run =
            |file: &dyn File, run: &[Held]| write_zeros(file, run[0].place.start..run[run.len() - 1].place.end);
        if !wiped.is_empty()
            && let Err(error) = self.change(disk, |file| runs.try_for_each(|run| write_run(file, run)))
        {
            self.held.extend(wiped);
            self.held.sort_by_key(|held| held.place.start);
            return Err(error);
        }
        if self.held.is_empty() {
            self.end = 0;
        }
        Ok(wiped)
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
