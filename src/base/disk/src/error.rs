//! What can go wrong between a store and its files.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use rustix::io::Errno;

/// The result of a file operation.
pub type Result<T> = std::result::Result<T, Error>;

/// One kind of file operation; simulated faults are aimed at a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Operation {
    /// Opening or creating a file.
    Open,
    /// A positional read.
    Read,
    /// A positional write.
    Write,
    /// Changing the length of a file.
    Truncate,
    /// Forcing a file's data to the device.
    Sync,
    /// Forcing a directory's entries to the device.
    SyncDir,
    /// Moving a name.
    Rename,
    /// Removing a file's name.
    Remove,
    /// Removing an empty directory.
    RemoveDir,
    /// Making a directory.
    CreateDir,
    /// Listing a directory.
    List,
    /// Asking for length, kind and times.
    Metadata,
    /// Taking an exclusive lock.
    Lock,
}

impl Operation {
    /// The operation as a verb, for messages.
    pub const fn verb(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Read => "read",
            Self::Write => "write",
            Self::Truncate => "truncate",
            Self::Sync => "sync",
            Self::SyncDir => "sync directory",
            Self::Rename => "rename",
            Self::Remove => "remove",
            Self::RemoveDir => "remove directory",
            Self::CreateDir => "create directory",
            Self::List => "list",
            Self::Metadata => "inspect",
            Self::Lock => "lock",
        }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.verb())
    }
}

/// Whether there are as many open files as there may be: ENFILE and EMFILE, which have no kind of their own.
pub(crate) fn is_out_of_files(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(23 | 24))
}

/// A failed file operation: which one, on what, and why.
#[derive(Debug, thiserror::Error)]
#[error("cannot {operation} {}: {source}", path.display())]
pub struct Error {
    pub operation: Operation,
    /// The file or directory it was tried on.
    pub path: PathBuf,
    /// What the operating system, or the simulation, answered.
    pub source: io::Error,
}

impl Error {
    /// Names the operation and the file of an operating system error.
    pub fn new(operation: Operation, path: &Path, source: io::Error) -> Self {
        Self { operation, path: path.to_owned(), source }
    }

    /// The same error once more, for somebody else who has to be told.
    pub fn again(&self) -> Self {
        let kind = self.source.kind();
        let source = self.source.raw_os_error().map_or_else(|| kind.into(), io::Error::from_raw_os_error);
        Self::new(self.operation, &self.path, source)
    }

    /// Whether the file or directory is not there.
    pub fn is_not_found(&self) -> bool {
        self.source.kind() == io::ErrorKind::NotFound
    }

    /// Whether space ran out: a full device, an exhausted quota, or as many open files as there may be. Passes by itself once some
    /// is freed.
    pub fn is_disk_full(&self) -> bool {
        is_out_of_files(&self.source) || self.is_out_of_space()
    }

    /// Whether the device or a quota is full, so that removing files helps.
    pub fn is_out_of_space(&self) -> bool {
        matches!(self.source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
    }

    /// Whether the device cannot return or take the bytes, or the file system has found a wrong checksum or a damaged
    /// structure.
    pub fn is_device_fault(&self) -> bool {
        matches!(Errno::from_io_error(&self.source), Some(Errno::IO | Errno::BADMSG))
            || platform::is_damaged_file_system(&self.source)
    }

    /// Whether somebody else holds the lock.
    pub fn is_locked(&self) -> bool {
        self.operation == Operation::Lock && self.source.kind() == io::ErrorKind::WouldBlock
    }
}
