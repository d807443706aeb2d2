//! [`DiskReserve`]: keeps the messages of a single server from taking the space that their removal needs.
//!
//! | Free space | The server accepts |
//! |---|---|
//! | the reserve, or more | everything |
//! | less | what frees space or needs none |
//! | with the spare file, less than half of that file | no message and no stream in files |
//!
//! The last step exists because a message that replaces another needs space until its block is rewritten. Such messages would
//! otherwise use up the spare file too.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use disk::{RealDisk, SpareDisk};
use jetstream_api::{ApiError, ErrorCode};
use raft_group::DiskSpace;
use store::{Layout, StorePaths};
use store_scan::store_paths::SPARE;

/// It has room for the tombstones of 140,000 messages, or to rewrite a block of 8 MiB that is half dead.
const SPARE_BYTES_MAX: u64 = 4 << 20;

/// The space is measured again when this part of the reserve has been admitted.
const STEPS: u64 = 8;

#[derive(Debug)]
pub(crate) struct DiskReserve {
    disk: SpareDisk,
    /// A directory on the file system of the streams.
    dir: PathBuf,
    /// Whether the spare file is on that file system too, and can be made there.
    keeps_spare: AtomicBool,
    /// The bytes that may be admitted before the next measurement.
    credit_bytes: AtomicU64,
    /// The size of the reserve while less is free, and otherwise 0.
    lacking_bytes: AtomicU64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Room {
    Plenty,
    Reserve,
    Exhausted,
}

/// Returns the disk through which a server reaches its store.
pub(crate) fn store_disk(paths: &StorePaths) -> SpareDisk {
    SpareDisk::new(Arc::new(RealDisk), paths.own_dir().join(SPARE))
}

impl DiskReserve {
    /// Measures the disk of a store that this server holds, and creates the spare file if there is room.
    pub(crate) fn open(disk: SpareDisk, paths: &StorePaths) -> Self {
        let is_apart = paths.layout == Layout::Apart;
        let reserve = Self::new(disk, if is_apart { paths.jetstream.clone() } else { paths.own_dir() }, !is_apart);
        let space = raft_node::disk_space(&reserve.dir);
        // Also if it exists: in a copy of the store, it may have its length and no space.
        reserve.keep_spare(space);
        reserve.handle_space(space);
        reserve
    }

    fn new(disk: SpareDisk, dir: PathBuf, keeps_spare: bool) -> Self {
        Self { disk, dir, keeps_spare: keeps_spare.into(), credit_bytes: 0.into(), lacking_bytes: 0.into() }
    }

    /// Notices what other programs have taken or freed. It may wait for the disk.
    pub(crate) fn measure(&self) {
        self.handle_space(raft_node::disk_space(&self.dir));
    }

    /// Returns the reason why messages are rejected, as of the last measurement.
    pub(crate) fn warning(&self) -> Option<String> {
        let reserve = self.lacking_bytes.load(Ordering::Relaxed);
        (reserve > 0).then(|| lack_text(reserve))
    }

    /// Checks that the disk has room for `bytes` more. Within the reserve, it asks whether they `free` as much. It may wait for the
    /// disk.
    ///
    /// # Errors
    /// 10047.
    #[inline]
    pub(crate) fn admit(&self, bytes: u64, frees: &mut dyn FnMut() -> bool) -> Result<(), ApiError> {
        let take = |credit: u64| credit.checked_sub(bytes.max(1));
        if !self.disk.take_has_run_full()
            && self.credit_bytes.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
        {
            return Ok(());
        }
        match self.handle_space(raft_node::disk_space(&self.dir)) {
            Room::Plenty => Ok(()),
            Room::Reserve if frees() => Ok(()),
            Room::Reserve | Room::Exhausted => Err(ErrorCode::StorageResourcesExceeded.error()),
        }
    }

    fn handle_space(&self, space: DiskSpace) -> Room {
        let reserve = space.single_reserve_bytes();
        let held_bytes = self.disk.held_bytes();
        if held_bytes < spare_bytes(space) {
            self.keep_spare(space);
        }
        let is_lacking = space.lacks(reserve, self.lacking_bytes.load(Ordering::Relaxed) > 0);
        let credit_bytes = if is_lacking { 0 } else { reserve / STEPS };
        assert!(credit_bytes <= space.free_bytes, "what is admitted without another measurement fits on the disk");
        self.credit_bytes.store(credit_bytes, Ordering::Relaxed);
        let has_lacked = self.lacking_bytes.swap(if is_lacking { reserve } else { 0 }, Ordering::Relaxed) > 0;
        match (has_lacked, is_lacking) {
            (false, true) => tracing::error!("{}", lack_text(reserve)),
            (true, false) => tracing::info!("JetStream has space on its disk again, and accepts all messages"),
            (false, false) | (true, true) => {}
        }
        if !is_lacking {
            Room::Plenty
        } else if space.free_bytes.saturating_add(held_bytes) >= spare_bytes(space) / 2 {
            Room::Reserve
        } else {
            Room::Exhausted
        }
    }

    /// It leaves as much free as it takes, or the next write would release it again.
    fn keep_spare(&self, space: DiskSpace) {
        let len = spare_bytes(space);
        if self.keeps_spare.load(Ordering::Relaxed)
            && space.free_bytes >= 2 * len
            && let Err(error) = self.disk.keep(len)
        {
            // Some file systems cannot reserve space. The reserve still protects from the server's own messages.
            tracing::debug!("JetStream runs without a spare file: {error}");
            self.keeps_spare.store(error.is_disk_full(), Ordering::Relaxed);
        }
    }
}

fn lack_text(reserve: u64) -> String {
    let mib = reserve.div_ceil(1 << 20);
    format!(
        "JetStream rejects messages that need more space: the disk of the store directory has less than {mib} MiB free; delete \
         messages or add space"
    )
}

fn spare_bytes(space: DiskSpace) -> u64 {
    space.single_reserve_bytes().min(SPARE_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use disk::{Disk, SimDisk};

    use super::*;

    #[test]
    fn messages_leave_the_reserve_and_half_of_the_spare_file() {
        let sim = SimDisk::new(1);
        sim.set_capacity(Some(20_000));
        let disk = SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        let reserve = DiskReserve::new(disk.clone(), "/".into(), true);
        let room_after = |filler_len: usize| {
            sim.insert(Path::new("/filler"), &vec![0; filler_len]);
            let free_bytes = sim.free_bytes(Path::new("/")).unwrap();
            reserve.handle_space(DiskSpace { total_bytes: 20_000, free_bytes })
        };
        assert_eq!((room_after(0), disk.held_bytes()), (Room::Plenty, 1000));
        assert_eq!(
            [18_000, 18_001, 18_000, 17_750].map(room_after),
            [Room::Plenty, Room::Reserve, Room::Reserve, Room::Plenty]
        );
        assert_eq!(reserve.warning(), None);
        assert_eq!((room_after(19_000), reserve.warning()), (Room::Reserve, Some(lack_text(1000))));
        disk.replace(Path::new("/tombstones"), &[1; 500]).unwrap();
        assert_eq!([19_000, 19_001].map(room_after), [Room::Reserve, Room::Exhausted]);
        assert_eq!((room_after(0), disk.held_bytes()), (Room::Plenty, 1000));
    }
}
