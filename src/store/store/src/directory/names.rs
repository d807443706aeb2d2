//! Makes the names in a store directory durable, where their existence does not prove that.
//!
//! On ext4 and XFS, the sync of one name mostly writes the earlier ones too, but POSIX promises less. So each start
//! syncs every directory, which is about five syncs for a stream and one for a consumer. Nearly all have nothing to
//! write.
//!
//! From then on, a directory that exists is durable. The exception is a stream that is created without a sync: its
//! first sync, snapshot, transfer or move includes its directories. With `sync_interval`, the names of consumers and of
//! changed configurations are left to the system.

use disk::{Disk, sync_path, sync_tree};

use super::{STREAMS, StoreDirectory};
use crate::error::Result;
use crate::meta_pair::create_dir_durably;
use crate::{Layout, StorePaths};

/// Operators may link accounts, streams and the directories of a stream to other disks.
const LINK_DEPTH: usize = 4;

/// Makes every name in a store directory durable, and the path to it. A process calls this once, before it relies on any file.
///
/// The process before may have been killed between a rename and its sync, and nats-server syncs no directory at all. This one cannot
/// see that. It would acknowledge changes that rely on such a name, and a power failure could take them even much later.
///
/// # Errors
/// The first directory that cannot be synced. All others are.
pub fn sync_names(disk: &dyn Disk, paths: &StorePaths) -> Result<()> {
    let streams = sync_tree(disk, &paths.jetstream, LINK_DEPTH);
    let is_inside = matches!(paths.layout, Layout::Inside(_));
    let own = if is_inside { Ok(()) } else { sync_tree(disk, &paths.own_dir(), LINK_DEPTH) };
    let path =
        sync_path(disk, &paths.own_parent()).or_else(|error| if error.is_not_found() { Ok(()) } else { Err(error) });
    Ok(streams.and(own).and(path)?)
}

impl StoreDirectory {
    /// Makes the directories that the streams of an account share, durably. Without the lock, a second creation could find one
    /// whose sync is still under way.
    pub(super) fn create_account_dirs(&self, account: &str) -> Result<()> {
        let _creating = self.creating_accounts.lock();
        create_dir_durably(&*self.disk, &self.streams_dir(account))?;
        create_dir_durably(&*self.disk, &self.paths.own_dir().join(account).join(STREAMS))
    }
}
