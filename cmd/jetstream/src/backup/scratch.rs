//! [`Scratch`]: a directory that only its owner can read, and that is removed with all its files.

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// It must belong to the command itself: a signal drops the command, but not what other threads own.
pub(super) struct Scratch(PathBuf);

impl Scratch {
    /// Creates a directory that does not exist yet.
    pub(super) fn at(path: PathBuf) -> io::Result<Self> {
        DirBuilder::new().mode(0o700).create(&path).map(|()| Self(path))
    }

    pub(super) fn temporary() -> io::Result<Self> {
        Self::at(std::env::temp_dir().join(format!("nats-rs-{}", clock::Rng::from_system().alphanumeric(12))))
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // The next backup, or the system, removes what is left.
        std::fs::remove_dir_all(&self.0).ok();
    }
}
