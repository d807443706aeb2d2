//! The engine's file system: it passes everything to `disk`, and watches syncs, truncations and removals.
//!
//! The engine panics when a sync fails, and would accept later writes. So a failed sync is recorded and hidden from
//! the engine, every later change fails, and the caller checks [`Shared::check`] after each operation.

use std::collections::BTreeMap;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use disk::{Disk, File, OpenMode, ThreadGroup, read_past_damage};
use parking_lot::Mutex;
use raft_engine::env::{FileSystem, Handle, Permission, WriteExt};

use super::scan::admit_read;
use super::synced::{self, FileName, RECORD_BYTES, Span};
use crate::error::Error;
use crate::log_trust::DataLossCause;

/// Bytes that are copied at a time.
const CHUNK_BYTES: u64 = 1 << 20;

/// Zeros that are written ahead of short writes. A sync that changes neither length nor blocks needs no journal.
static ZEROS: [u8; 256 << 10] = [0; 256 << 10];

/// The zeros last for at least about this many syncs.
const FILLED_SYNCS: u64 = 16;

/// With more bytes between two syncs, writing everything twice costs more than it saves.
const SHORT_SYNC_BYTES: u64 = 96 << 10;

/// Short syncs in a row after which zeros are written.
const SHORT_SYNCS_MIN: u64 = 8;

/// An open file without a name, and its length.
pub(super) type Unlinked = (Arc<dyn File>, u64);

pub(super) struct Shared {
    pub(super) disk: Arc<dyn Disk>,
    pub(super) directory: PathBuf,
    quarantine: PathBuf,
    /// The file `synced`. Its lock keeps other processes away from the log.
    pub(super) record: Arc<dyn File>,
    pub(super) spans: Mutex<[Span; 2]>,
    /// Held while `spans` is written, so that the file never goes back to an older value.
    storing: Mutex<()>,
    /// The length of each file.
    lengths: Mutex<BTreeMap<FileName, Arc<AtomicU64>>>,
    /// The files that the engine has dropped, in that order, until they are removed.
    dropped: Mutex<Vec<FileName>>,
    pub(super) loss: OnceLock<DataLossCause>,
    /// True until the first write. The file `synced` is not updated meanwhile: if we crashed before `LogTrust` has
    /// recorded a loss, the next start must find the same loss again.
    pub(super) is_recovering: AtomicBool,
    /// The length of the file that takes new writes.
    pub(super) active_bytes: AtomicU64,
    failure: OnceLock<String>,
    /// The engine recovers on threads of its own. What their reads meet counts for the server that has opened the log.
    threads: Arc<ThreadGroup>,
}

impl Shared {
    pub(super) fn new(disk: Arc<dyn Disk>, root: &Path, record: Arc<dyn File>) -> Self {
        Self {
            disk,
            directory: root.join("log"),
            quarantine: root.join("quarantine"),
            record,
            spans: Mutex::default(),
            storing: Mutex::default(),
            lengths: Mutex::default(),
            dropped: Mutex::default(),
            loss: OnceLock::new(),
            is_recovering: AtomicBool::new(true),
            active_bytes: AtomicU64::new(u64::MAX),
            failure: OnceLock::new(),
            threads: ThreadGroup::current(),
        }
    }

    pub(super) fn fail(&self, cause: &dyn std::fmt::Display) -> Error {
        Error::Stopped { cause: self.failure.get_or_init(|| cause.to_string()).clone() }
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        self.failure.get().map_or(Ok(()), |cause| Err(self.fail(cause)))
    }

    /// Runs an operation that changes files, unless one has failed before.
    fn change<T>(&self, operation: impl FnOnce() -> disk::Result<T>) -> io::Result<T> {
        self.check().map_err(io::Error::other)?;
        operation().map_err(|error| io::Error::other(self.fail(&error)))
    }

    pub(super) fn store_spans(&self) -> disk::Result<()> {
        let _storing = self.storing.lock();
        let bytes = synced::encode(&self.spans.lock());
        self.record.write_all_at(&bytes, 0)
    }

    /// Returns the numbers and lengths of the files of a queue, in order.
    pub(super) fn files(&self, queue: usize) -> Vec<(u64, u64)> {
        let lengths = self.lengths.lock();
        let files = lengths.iter().filter(|(name, _)| name.queue == queue);
        files.map(|(name, length)| (name.number, length.load(Ordering::Relaxed))).collect()
    }

    /// Returns the size of a queue.
    pub(super) fn bytes(&self, queue: usize) -> u64 {
        self.files(queue).into_iter().map(|(_, length)| length).sum()
    }

    /// Removes the files that the engine has dropped. The caller has synced the log since.
    ///
    /// Returns them, still open and with their lengths: their space is freed when they are closed.
    pub(super) fn remove_dropped_files(&self) -> Result<Vec<Unlinked>, Error> {
        let dropped = std::mem::take(&mut *self.dropped.lock());
        let mut unlinked = Vec::new();
        for name in dropped {
            let _recorded = self.change(|| {
                self.spans.lock()[name.queue].first = name.number + 1;
                self.store_spans()?;
                self.record.sync_data()?;
                let path = name.path(&self.directory);
                let file = self.disk.open(&path, OpenMode::Write).ok();
                self.disk.remove_file(&path)?;
                let length = self.lengths.lock().remove(&name).map(|length| length.load(Ordering::Relaxed));
                unlinked.extend(file.zip(length));
                // Otherwise a power failure could leave a gap in the numbers.
                self.disk.sync_dir(&self.directory)
            });
        }
        self.check().map(|()| unlinked)
    }

    /// Records a loss, and invalidates `synced`, so that a crash before `LogTrust` has recorded it cannot hide it.
    pub(super) fn record_loss(&self, loss: DataLossCause) -> disk::Result<()> {
        if self.loss.set(loss).is_ok() {
            self.record.write_all_at(&[0xff; RECORD_BYTES], 0)?;
            self.record.sync_all()?;
        }
        Ok(())
    }

    /// Returns an unused name in the quarantine.
    fn quarantine_path(&self, path: &Path, offset: u64) -> disk::Result<PathBuf> {
        self.disk.create_dir_all(&self.quarantine)?;
        disk::sync_path(&*self.disk, &self.quarantine)?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let mut copy = 0;
        loop {
            let target = self.quarantine.join(format!("{name}.from-{offset}.{copy}"));
            if !self.disk.exists(&target)? {
                return Ok(target);
            }
            copy += 1;
        }
    }

    pub(super) fn move_to_quarantine(&self, name: FileName) -> disk::Result<()> {
        let path = name.path(&self.directory);
        self.lengths.lock().remove(&name);
        self.disk.rename(&path, &self.quarantine_path(&path, 0)?)?;
        self.disk.sync_dir(&self.quarantine)?;
        self.disk.sync_dir(&self.directory)
    }
}

/// Copies `from`, from `offset` to its end, to `target_offset` of `to`, and syncs that.
pub(super) fn copy_tail(from: &dyn File, offset: u64, to: &dyn File, target_offset: u64) -> disk::Result<()> {
    let length = from.len()?.saturating_sub(offset);
    let mut buffer = vec![0; length.min(CHUNK_BYTES) as usize];
    for done in (0..length).step_by(CHUNK_BYTES as usize) {
        let chunk = &mut buffer[..(length - done).min(CHUNK_BYTES) as usize];
        let read = read_past_damage(from, chunk, offset + done)?;
        to.write_all_at(&chunk[..read.len], target_offset + done)?;
    }
    to.sync_all()
}

/// Whether the device returns a file from `offset` to its end.
pub(super) fn is_readable(file: &dyn File, offset: u64) -> disk::Result<bool> {
    let length = file.len()?;
    let mut buffer = vec![0; length.saturating_sub(offset).min(CHUNK_BYTES) as usize];
    for at in (offset..length).step_by(CHUNK_BYTES as usize) {
        if read_past_damage(file, &mut buffer, at)?.unreadable_len > 0 {
            return Ok(false);
        }
    }
    Ok(true)
}

pub(super) struct Hook(pub(super) Arc<Shared>);

pub(super) struct LogFile {
    shared: Arc<Shared>,
    file: Arc<dyn File>,
    name: FileName,
    /// Where the data ends.
    length: Arc<AtomicU64>,
    /// Where the zeros after it end, if there are any.
    filled: AtomicU64,
    /// The length at the last sync, and how many short syncs there were in a row.
    syncs: Mutex<(u64, u64)>,
}

pub(super) struct Cursor {
    file: Arc<LogFile>,
    offset: u64,
    /// The engine truncates the file before it begins the next one, but only if it has allocated more than it wrote.
    allocated: u64,
}

/// Whether the file has only zeros from `offset` on.
fn is_blank(file: &dyn File, mut offset: u64) -> disk::Result<bool> {
    let mut buffer = vec![0; 64 << 10];
    loop {
        let count = read_past_damage(file, &mut buffer, offset)?.len;
        if count == 0 || buffer[..count] != ZEROS[..count] {
            return Ok(count == 0);
        }
        offset += count as u64;
    }
}

impl Hook {
    fn open_file(&self, path: &Path, mode: OpenMode) -> io::Result<LogFile> {
        let name =
            FileName::parse(path).ok_or_else(|| io::Error::other(format!("{} is not a log file", path.display())))?;
        self.0.change(|| {
            let file = self.0.disk.open(path, mode)?;
            let length = Arc::new(AtomicU64::new(file.len()?));
            let filled = AtomicU64::new(0);
            self.0.lengths.lock().insert(name, Arc::clone(&length));
            Ok(LogFile { shared: self.0.clone(), name, length, filled, syncs: Mutex::default(), file })
        })
    }
}

impl FileSystem for Hook {
    type Handle = LogFile;
    type Reader = Cursor;
    type Writer = Cursor;

    fn create<P: AsRef<Path>>(&self, path: P) -> io::Result<LogFile> {
        let file = self.open_file(path.as_ref(), OpenMode::CreateOrEmpty)?;
        // Before `synced` can name the file.
        self.0.change(|| self.0.disk.sync_dir(&self.0.directory))?;
        Ok(file)
    }

    // The engine also truncates files that it has opened for reading only.
    fn open<P: AsRef<Path>>(&self, path: P, _: Permission) -> io::Result<LogFile> {
        self.open_file(path.as_ref(), OpenMode::Write)
    }

    fn delete<P: AsRef<Path>>(&self, path: P) -> io::Result<()> {
        let Some(name) = FileName::parse(path.as_ref()) else {
            return self.0.change(|| self.0.disk.remove_file(path.as_ref()));
        };
        self.0.dropped.lock().push(name);
        Ok(())
    }

    fn rename<P: AsRef<Path>>(&self, from: P, to: P) -> io::Result<()> {
        self.0.change(|| self.0.disk.rename(from.as_ref(), to.as_ref()))
    }

    fn new_reader(&self, file: Arc<LogFile>) -> io::Result<Cursor> {
        Ok(Cursor { file, offset: 0, allocated: 0 })
    }

    fn new_writer(&self, file: Arc<LogFile>) -> io::Result<Cursor> {
        Ok(Cursor { file, offset: 0, allocated: 0 })
    }
}

impl Handle for LogFile {
    fn truncate(&self, offset: usize) -> io::Result<()> {
        let shared = &self.shared;
        let offset = offset as u64;
        let filled = self.filled.swap(0, Ordering::Relaxed);
        let length = self.length.load(Ordering::Relaxed);
        if offset >= length {
            return if filled > length { shared.change(|| self.file.set_len(length)) } else { Ok(()) };
        }
        shared.change(|| {
            // After the synced position, it is only a torn tail.
            if (self.name.number, offset) < shared.spans.lock()[self.name.queue].end {
                shared.record_loss(DataLossCause::LogTruncated)?;
            }
            if !is_blank(&*self.file, offset)? {
                let copy = shared.disk.open(&shared.quarantine_path(self.file.path(), offset)?, OpenMode::CreateNew)?;
                copy_tail(&*self.file, offset, &*copy, 0)?;
                shared.disk.sync_dir(&shared.quarantine)?;
            }
            self.length.store(offset, Ordering::Relaxed);
            self.file.set_len(offset)
        })
    }

    fn file_size(&self) -> io::Result<usize> {
        Ok(self.length.load(Ordering::Relaxed) as usize)
    }

    fn sync(&self) -> io::Result<()> {
        let shared = &self.shared;
        let _recorded = shared.change(|| {
            self.file.sync_data()?;
            if shared.is_recovering.load(Ordering::Relaxed) {
                return Ok(());
            }
            let length = self.length.load(Ordering::Relaxed);
            let (before, short) = &mut *self.syncs.lock();
            *short = if length.saturating_sub(*before) <= SHORT_SYNC_BYTES { *short + 1 } else { 0 };
            *before = length;
            shared.spans.lock()[self.name.queue].end = (self.name.number, length);
            shared.store_spans()
        });
        Ok(())
    }
}

impl Read for Cursor {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        admit_read(self.file.name, self.offset)?;
        let read = || read_past_damage(&*self.file.file, buffer, self.offset);
        let count = self.file.shared.threads.run(read).map_err(io::Error::other)?.len;
        self.offset += count as u64;
        Ok(count)
    }
}

impl Cursor {
    /// Writes zeros after the data, if that has reached their end and the file is synced often.
    fn fill_ahead(&self) {
        let file = &self.file;
        if self.offset < file.filled.load(Ordering::Relaxed) {
            return;
        }
        let (synced, short) = *file.syncs.lock();
        let unsynced = self.offset.saturating_sub(synced);
        if short < SHORT_SYNCS_MIN || unsynced > SHORT_SYNC_BYTES {
            return;
        }
        let end = self.allocated.min(self.offset + (FILLED_SYNCS * unsynced).max(ZEROS.len() as u64));
        file.filled.store(end, Ordering::Relaxed);
        // Linux caches a long write as one unit, all of which counts as dirty after each later append to it.
        let piece_len = (unsynced.next_power_of_two() as usize).clamp(4096, ZEROS.len());
        // Without space for the zeros, there may still be enough for the data.
        let _ = (self.offset..end).step_by(piece_len).try_for_each(|offset| {
            file.file.write_if_room_at(&ZEROS[..piece_len.min((end - offset) as usize)], offset)
        });
    }
}

impl Write for Cursor {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.shared.change(|| self.file.file.write_all_at(bytes, self.offset))?;
        self.offset += bytes.len() as u64;
        self.file.length.fetch_max(self.offset, Ordering::Relaxed);
        if self.file.name.queue == 0 {
            self.file.shared.active_bytes.store(self.offset, Ordering::Relaxed);
            self.fill_ahead();
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for Cursor {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.offset = match to {
            SeekFrom::Start(offset) => offset,
            SeekFrom::Current(distance) => self.offset.saturating_add_signed(distance),
            SeekFrom::End(distance) => self.file.length.load(Ordering::Relaxed).saturating_add_signed(distance),
        };
        Ok(self.offset)
    }
}

impl WriteExt for Cursor {
    fn truncate(&mut self, offset: usize) -> io::Result<()> {
        self.offset = offset as u64;
        self.allocated = offset as u64;
        self.file.truncate(offset)
    }

    // Blocks that are only reserved would still need the journal when they are written.
    fn allocate(&mut self, offset: usize, size: usize) -> io::Result<()> {
        self.allocated = (offset + size) as u64;
        Ok(())
    }
}
