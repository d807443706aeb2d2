//! The traits that both disks implement.

use std::fmt;
use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
pub use platform::Advice;

use crate::error::{Error, Operation, Result};
use crate::open_files::OpenFiles;
use crate::unreadable::read_past_damage;

/// How a file is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// For reading only; it must exist.
    Read,
    /// For reading and writing; it must exist.
    Write,
    /// For reading and writing; made when missing, its bytes kept when not.
    WriteOrCreate,
    /// For reading and writing; it must not exist yet.
    CreateNew,
    /// For reading and writing; emptied when it exists.
    CreateOrEmpty,
}

/// What a name stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// Length in bytes; 0 for a directory.
    pub len: u64,
    pub is_dir: bool,
    /// When its bytes last changed.
    pub modified: Timestamp,
    /// When it was last written, renamed or given other attributes. Unlike `modified`, a copy cannot preserve it.
    pub changed: Timestamp,
    /// The number by which the file system knows it; another file under the same name has another one.
    pub inode: u64,
}

/// One name in a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DirEntry {
    /// The name, without its directory. Bytes that are not UTF-8 are replaced.
    pub name: String,
    /// Whether it is a directory. A link to one is none.
    pub is_dir: bool,
}

/// A file system.
///
/// Names survive a power cut only after [`Disk::sync_dir`] of their directory, bytes only after a sync of their file.
pub trait Disk: fmt::Debug + Send + Sync {
    /// Opens a file. New files are readable and writable by their owner alone.
    ///
    /// # Errors
    /// Missing or existing against the mode, no permission, too many open files, no space.
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>>;

    /// Moves a name in one step, replacing a file that has the new name.
    ///
    /// # Errors
    /// The old name is missing, or the new one is a directory that is not empty.
    fn rename(&self, from: &Path, to: &Path) -> Result<()>;

    /// Gives a file a second name.
    ///
    /// # Errors
    /// The new name is taken or on another file system, or the file system has no hard links.
    fn link(&self, from: &Path, _to: &Path) -> Result<()> {
        Err(Error::new(Operation::Rename, from, io::ErrorKind::Unsupported.into()))
    }

    /// Removes a file's name; its bytes go when the last handle is closed.
    ///
    /// # Errors
    /// The file is missing.
    fn remove_file(&self, path: &Path) -> Result<()>;

    /// Removes an empty directory.
    ///
    /// # Errors
    /// The directory is missing or not empty.
    fn remove_dir(&self, path: &Path) -> Result<()>;

    /// Makes a directory and its parents, for their owner alone; one that exists is no error.
    ///
    /// # Errors
    /// A parent is a file, no permission, no space.
    fn create_dir_all(&self, path: &Path) -> Result<()>;

    /// Forces the names in a directory to the device.
    ///
    /// # Errors
    /// The directory is missing, or the device fails.
    fn sync_dir(&self, path: &Path) -> Result<()>;

    /// The names in a directory, sorted.
    ///
    /// # Errors
    /// The directory is missing.
    fn list(&self, path: &Path) -> Result<Vec<DirEntry>>;

    /// What a name stands for; a link stands for what it leads to.
    ///
    /// # Errors
    /// The name is missing.
    fn metadata(&self, path: &Path) -> Result<Metadata>;

    /// The names of the directories in a directory, sorted. Links to directories are among them: operators put single ones on
    /// other disks so.
    ///
    /// # Errors
    /// The directory is missing.
    fn list_dirs(&self, path: &Path) -> Result<Vec<String>> {
        let mut dirs = Vec::new();
        for DirEntry { name, is_dir } in self.list(path)? {
            let leads_to_dir = || match self.metadata(&path.join(&name)) {
                Err(error) if error.is_device_fault() => Err(error),
                // A link that leads nowhere is none, and neither is what is removed meanwhile.
                found => Ok(found.is_ok_and(|found| found.is_dir)),
            };
            if is_dir || leads_to_dir()? {
                dirs.push(name);
            }
        }
        Ok(dirs)
    }

    /// Whether a name is there; a failing device counts as an error, not as absence.
    ///
    /// # Errors
    /// Anything but a missing name.
    fn exists(&self, path: &Path) -> Result<bool> {
        match self.metadata(path) {
            Ok(_) => Ok(true),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Says that a file will be read soon, so that it can be fetched meanwhile. A hint: nothing waits, and nothing fails.
    fn read_ahead(&self, _path: &Path) {}

    /// Overwrites what a journal has of a file, or of the files in a directory, durably. A plain disk has no such copies.
    fn wipe_copies(&self, _path: &Path) -> Result<()> {
        Ok(())
    }

    /// How many files are open here, and those that may be closed.
    fn open_files(&self) -> Arc<OpenFiles>;

    /// How many threads may work at once on what is read here; see [`work_in_order`](crate::work_in_order). One where
    /// the order of calls is to be repeatable.
    fn workers(&self) -> usize {
        1
    }

    /// How many files may be synced at the same time: a device takes syncs that come together in one go. One where the order
    /// of calls is to be repeatable.
    fn syncs_at_once(&self) -> usize {
        1
    }

    /// How many bytes are free in the file system of `path`, if the system says so. A quota may allow less.
    fn free_bytes(&self, _path: &Path) -> Option<u64> {
        None
    }

    /// Whether two paths are on one mount of one file system, so that a name can move between them. Links are followed.
    ///
    /// # Errors
    /// One of them is missing.
    fn is_same_mount(&self, _one: &Path, _other: &Path) -> Result<bool> {
        Ok(true)
    }

    /// Reads a whole file of at most `len_max` bytes.
    ///
    /// # Errors
    /// Missing, failing, or longer than `len_max` (then the kind is [`io::ErrorKind::FileTooLarge`]).
    fn read(&self, path: &Path, len_max: u64) -> Result<Vec<u8>> {
        let file = self.open(path, OpenMode::Read)?;
        let mut bytes = vec![0; limited_len(&*file, len_max)?];
        let got = file.read_up_to(&mut bytes, 0)?;
        bytes.truncate(got);
        Ok(bytes)
    }

    /// As [`Disk::read`], for a file whose reader notices damage: see [`read_past_damage`].
    ///
    /// # Errors
    /// As there, but not for pages that the device cannot return.
    fn read_past_damage(&self, path: &Path, len_max: u64) -> Result<Vec<u8>> {
        self.read_into(path, len_max, Vec::new())
    }

    /// As [`Disk::read_past_damage`], into the memory of `buffer`, whatever is in it.
    ///
    /// # Errors
    /// As there; the buffer is gone then.
    fn read_into(&self, path: &Path, len_max: u64, buffer: Vec<u8>) -> Result<Vec<u8>> {
        let file = self.open(path, OpenMode::Read)?;
        let len = limited_len(&*file, len_max)?;
        let mut bytes = if buffer.capacity() == 0 { vec![0; len] } else { buffer };
        bytes.reserve_exact(len.saturating_sub(bytes.len()));
        bytes.resize(len, 0);
        let got = read_past_damage(&*file, &mut bytes, 0)?.len;
        bytes.truncate(got);
        Ok(bytes)
    }

    /// As [`Disk::read_past_damage`], but asks the device for one piece at a time, so that the syncs of others never wait for more.
    fn read_in_pieces(&self, path: &Path, len_max: u64, piece_len: usize) -> Result<Vec<u8>> {
        let file = self.open(path, OpenMode::Read)?;
        let mut bytes = vec![0; limited_len(&*file, len_max)?];
        let mut done = 0;
        file.advise(Advice::NoReadAhead);
        for piece in bytes.chunks_mut(piece_len.max(1)) {
            let got = read_past_damage(&*file, piece, done as u64)?.len;
            done += got;
            if got < piece.len() {
                break;
            }
        }
        bytes.truncate(done);
        Ok(bytes)
    }

    /// Puts `bytes` in the place of a file so that a crash leaves the old bytes or the new ones, never a mixture.
    ///
    /// As [`Disk::put`] with a sync, followed by one of the directory.
    ///
    /// # Errors
    /// Any step may fail; then the old file is unharmed, and `NAME.tmp` may remain.
    fn replace(&self, path: &Path, bytes: &[u8]) -> Result<()> {
        self.put(path, bytes, true)?;
        self.sync_dir(path.parent().unwrap_or(Path::new("")))
    }

    /// Writes `NAME.tmp` beside a file, syncs it if that is wanted, and gives it the file's name.
    ///
    /// The end of the process leaves the old bytes or the new ones. Until the directory is synced a power cut does so
    /// too if the bytes were synced; else it may leave anything.
    fn put(&self, path: &Path, bytes: &[u8], is_synced: bool) -> Result<()> {
        let mut name = path.file_name().unwrap_or_default().to_owned();
        name.push(".tmp");
        let staging = path.with_file_name(name);
        let file = self.open(&staging, OpenMode::CreateOrEmpty)?;
        let written = file.write_all_at(bytes, 0).and_then(|()| if is_synced { file.sync_all() } else { Ok(()) });
        if let Err(error) = written {
            // On a full disk it would take what others need to free some space.
            let _ = self.remove_file(&staging);
            return Err(error);
        }
        self.rename(&staging, path)
    }

    /// Removes a directory with everything in it; one that is missing is no error. Of a link to a directory the directory is
    /// emptied and the link removed; what links in it lead to stays.
    ///
    /// Where open files keep a name, the emptied directory may stay under a hidden one: see [`crate::remove_left_open`].
    ///
    /// # Errors
    /// Anything but a missing name; then part of the tree may be gone.
    fn remove_tree(&self, path: &Path) -> Result<()> {
        crate::removal::remove_tree(self, path)
    }

    /// Moves a file, or a directory with everything in it, to a place where nothing is, also to another file system. There it
    /// arrives in one step, too, made beside that place under a hidden name. Only the names around it are left to be synced.
    ///
    /// # Errors
    /// The new name is taken, no space, or the device fails; then it is where it was.
    fn move_tree(&self, from: &Path, to: &Path) -> Result<()> {
        match self.rename(from, to) {
            Err(error) if error.source.kind() == io::ErrorKind::CrossesDevices => {}
            renamed => return renamed,
        }
        let mut name = std::ffi::OsString::from(".");
        name.push(to.file_name().unwrap_or_default());
        let staging = to.with_file_name(name);
        self.remove_any(&staging)?;
        self.copy_tree(from, &staging).and_then(|()| self.rename(&staging, to)).inspect_err(|_| {
            // On a full disk it would take what others need.
            let _ = self.remove_any(&staging);
        })?;
        // Two file systems keep no order between them, so a power failure could keep the removal and lose the arrival.
        self.sync_dir(to.parent().unwrap_or(to))?;
        self.remove_any(from)
    }

    /// Removes a file, or a directory as [`Disk::remove_tree`] does. One that is missing is no error.
    fn remove_any(&self, path: &Path) -> Result<()> {
        match self.metadata(path) {
            Ok(found) if !found.is_dir => self.remove_file(path),
            _ => self.remove_tree(path),
        }
    }

    /// Copies a file, or a directory with everything in it, and syncs the copy. Links are followed.
    ///
    /// # Errors
    /// No space, or a device fails; then part of the copy is there.
    fn copy_tree(&self, from: &Path, to: &Path) -> Result<()> {
        const PIECE_LEN: u64 = 1 << 20;
        let found = self.metadata(from)?;
        if found.is_dir {
            self.create_dir_all(to)?;
            for DirEntry { name, .. } in self.list(from)? {
                self.copy_tree(&from.join(&name), &to.join(&name))?;
            }
            return self.sync_dir(to);
        }
        let original = self.open(from, OpenMode::Read)?;
        let copy = self.open(to, OpenMode::CreateNew)?;
        let mut piece = Vec::new();
        for offset in (0..found.len).step_by(PIECE_LEN as usize) {
            piece.resize(PIECE_LEN.min(found.len - offset) as usize, 0);
            original.read_exact_at(&mut piece, offset)?;
            copy.write_all_at(&piece, offset)?;
        }
        copy.sync_all()
    }
}

fn limited_len(file: &dyn File, len_max: u64) -> Result<usize> {
    let too_large = || Error::new(Operation::Read, file.path(), io::Error::from(io::ErrorKind::FileTooLarge));
    let len = file.len()?;
    usize::try_from(len).ok().filter(|_| len <= len_max).ok_or_else(too_large)
}

/// An open file. Every operation names its position, so that readers and a writer may share a handle.
pub trait File: fmt::Debug + Send + Sync {
    /// Reads into `buffer` from `offset`; may read less than asked, 0 at the end.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize>;

    /// Writes the slices one after another from `offset`; may write less than asked.
    ///
    /// # Errors
    /// No space, or the device fails.
    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize>;

    /// Forces the bytes, and the length needed to read them, to the device.
    ///
    /// After a failure the bytes may be lost for good even if a later call succeeds: never retry. Reads then return what the device has.
    fn sync_data(&self) -> Result<()>;

    /// Forces bytes and metadata to the device. The rule of [`File::sync_data`] for failures holds here too.
    fn sync_all(&self) -> Result<()>;

    /// Cuts the file, or extends it with zeros.
    ///
    /// # Errors
    /// No space, or the device fails.
    fn set_len(&self, len: u64) -> Result<()>;

    /// Takes space on the device for the first `len` bytes, without writing them. The file grows to that length.
    ///
    /// # Errors
    /// No space, or the file system cannot do that.
    fn reserve(&self, _len: u64) -> Result<()> {
        Err(Error::new(Operation::Write, self.path(), io::ErrorKind::Unsupported.into()))
    }

    /// The length in bytes.
    fn len(&self) -> Result<u64>;

    /// Takes the exclusive lock of this file, without waiting. It ends with the handle.
    ///
    /// # Errors
    /// Another handle holds it ([`Error::is_locked`]), or the file system has no locks.
    fn try_lock(&self) -> Result<()>;

    /// The path it was opened by.
    fn path(&self) -> &Path;

    /// Gives the system a hint. Nothing fails.
    fn advise(&self, _advice: Advice) {}

    /// Whether the file has no bytes.
    fn is_empty(&self) -> Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Reads until `buffer` is full or the file ends; returns how much was read.
    fn read_up_to(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        let mut done = 0;
        while let Some(rest) = buffer.get_mut(done..).filter(|rest| !rest.is_empty()) {
            match self.read_at(rest, offset.saturating_add(done as u64)) {
                Ok(0) => break,
                Ok(got) => done += got,
                Err(error) if error.source.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(done)
    }

    /// Fills `buffer` from `offset`.
    ///
    /// # Errors
    /// The file ends before ([`io::ErrorKind::UnexpectedEof`]), or the device fails.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> Result<()> {
        let wanted = buffer.len();
        if self.read_up_to(buffer, offset)? == wanted {
            return Ok(());
        }
        Err(Error::new(Operation::Read, self.path(), io::Error::from(io::ErrorKind::UnexpectedEof)))
    }

    /// Writes all of `bytes` at `offset`, continuing after short writes and interruptions.
    ///
    /// # Errors
    /// No space, or the device fails; part of the bytes may have been written.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> Result<()> {
        self.write_all_vectored_at(&[bytes], offset)
    }

    /// As [`File::write_all_at`], for bytes that only make later writes faster. It neither takes spare space nor waits for space.
    fn write_if_room_at(&self, bytes: &[u8], offset: u64) -> Result<()> {
        self.write_all_at(bytes, offset)
    }

    /// As [`File::write_all_at`], if nothing after `offset` is needed any more. The file is cut there if the device fails: a write
    /// to a part of an unreadable page fails for as long as the file has that page.
    fn write_end_at(&self, bytes: &[u8], offset: u64) -> Result<()> {
        match self.write_all_at(bytes, offset) {
            Err(error) if error.is_device_fault() => {
                self.set_len(offset)?;
                self.write_all_at(bytes, offset)
            }
            written => written,
        }
    }

    /// Writes all slices one after another at `offset`, continuing after short writes and interruptions.
    ///
    /// # Errors
    /// No space, or the device fails; part of the bytes may have been written.
    fn write_all_vectored_at(&self, slices: &[&[u8]], offset: u64) -> Result<()> {
        let mut slices: Vec<IoSlice<'_>> = slices.iter().map(|slice| IoSlice::new(slice)).collect();
        let mut rest = slices.as_mut_slice();
        IoSlice::advance_slices(&mut rest, 0);
        let mut position = offset;
        while !rest.is_empty() {
            match self.write_vectored_at(rest, position) {
                Ok(0) => {
                    return Err(Error::new(Operation::Write, self.path(), io::Error::from(io::ErrorKind::WriteZero)));
                }
                Ok(written) => {
                    position = position.saturating_add(written as u64);
                    IoSlice::advance_slices(&mut rest, written);
                }
                Err(error) if error.source.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
