//! [`StateWrite`]: the state of a consumer on its way to `o.dat`, written together with those of others.

use std::path::PathBuf;
use std::sync::Arc;

use disk::{Disk, File, OpenMode, side_by_side};

use crate::sync_request::staging_path;

/// A state to be written to another file while the consumer is in use.
///
/// It borrows nothing, so that the device is not waited for where the consumer is in use. The outcome goes to
/// [`crate::ConsumerStore::handle_state_written`].
#[derive(Debug)]
pub struct StateWrite {
    disk: Arc<dyn Disk>,
    /// The file that it is for.
    path: PathBuf,
    bytes: Vec<u8>,
}

impl StateWrite {
    pub(super) fn new(disk: Arc<dyn Disk>, path: PathBuf, bytes: Vec<u8>) -> Self {
        Self { disk, path, bytes }
    }

    /// How much is to be written.
    pub fn len_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Writes states aside. Returns for each of them whether it is durable there.
    pub fn run_all(writes: &[Self]) -> Vec<bool> {
        let at_once = writes.first().map_or(1, |write| write.disk.syncs_at_once());
        side_by_side(at_once, writes, Self::run).collect()
    }

    /// Returns the file, which is not synced.
    pub(super) fn write_aside(&self) -> disk::Result<Arc<dyn File>> {
        let file = self.disk.open(&staging_path(&self.path), OpenMode::CreateOrEmpty)?;
        file.write_all_at(&self.bytes, 0)?;
        Ok(file)
    }

    fn run(&self) -> bool {
        let is_written = self.write_aside().and_then(|file| file.sync_all()).is_ok();
        if !is_written {
            // On a full disk it would take what others need.
            let _ = self.disk.remove_file(&staging_path(&self.path));
        }
        is_written
    }
}
