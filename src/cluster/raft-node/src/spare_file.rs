//! The file `spare`, which holds the space for a start on a full disk.
//!
//! A start writes a few small files, and deleting a stream needs an entry in the log. Without space for them, the server
//! could not be used to free any.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use raft_group::DiskSpace;

use crate::node::{Node, disk_space, raft_directory};

const BYTES: u64 = 4 << 20;

impl Node {
    /// Frees the space that an earlier run has kept, if the disk is full. The caller does this before it writes any file.
    pub fn make_room_for_start(own_dir: &Path) {
        if disk_space(own_dir).free_bytes < BYTES && fs::remove_file(path(&raft_directory(own_dir))).is_ok() {
            tracing::warn!("The disk of the store directory is full; JetStream starts with the space that it has kept");
        }
    }
}

/// Reserves the space if the disk has room, also for a file that a crash or a failure has left empty.
pub(crate) fn keep(directory: &Path, space: DiskSpace) {
    if space.free_bytes > 2 * space.reserve_bytes() + BYTES
        && let Ok(file) = File::options().write(true).create(true).truncate(false).open(path(directory))
    {
        // The server runs without it, and the next start tries again.
        let _ = platform::reserve_space(&file, BYTES);
    }
}

fn path(directory: &Path) -> PathBuf {
    directory.join("spare")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_file_gets_its_space() {
        let directory = std::env::temp_dir().join(format!("nats-rs-spare-{}", std::process::id()));
        fs::create_dir_all(&directory).expect("a directory");
        let probe = File::create(directory.join("probe")).expect("a file");
        let expected = platform::reserve_space(&probe, 1).map_or(0, |()| BYTES);
        File::create(path(&directory)).expect("a file");
        keep(&directory, DiskSpace { total_bytes: 1 << 40, free_bytes: 1 << 40 });
        let len = fs::metadata(path(&directory)).expect("it exists").len();
        fs::remove_dir_all(&directory).expect("it can be removed");
        assert_eq!(len, expected);
    }
}
