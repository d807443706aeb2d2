//! The file `spare`, which holds the space for a start on a full disk.
//!
//! A start writes a few small files, and deleting a stream needs an entry in the log. Without space for them, the server
//! could not be used to free any.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use raft_group::DiskSpace;
use rustix::fs::FallocateFlags;

use crate::node::{Node, disk_space, raft_directory};

const BYTES: u64 = 4 << 20;

impl Node {
    /// Frees the space that an earlier run has kept, if the disk is full. The caller does this before it writes any file.
    pub fn make_room_for_start(store_dir: &Path) {
        if disk_space(store_dir).free_bytes < BYTES && fs::remove_file(path(&raft_directory(store_dir))).is_ok() {
            tracing::warn!("The disk of the store directory is full; JetStream starts with the space that it has kept");
        }
    }
}

/// Creates the file if it is missing and the disk has room. A file system that cannot reserve space gets an empty one.
pub(crate) fn keep(directory: &Path, space: DiskSpace) {
    if space.free_bytes > 2 * space.reserve_bytes() + BYTES
        && let Ok(file) = File::create_new(path(directory))
    {
        let _ = rustix::fs::fallocate(&file, FallocateFlags::empty(), 0, BYTES);
    }
}

fn path(directory: &Path) -> PathBuf {
    directory.join("spare")
}
