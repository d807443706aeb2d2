//! [`DiskReserve`]: measures how much of the space is left that the removal of messages needs. Every server has one.
//!
//! ```text
//! free space:  2 reserves    1 reserve     1/2           1/4           0   spare file: 1/2     1/4
//! ---- Roomy ----|--- Short ---|-- Reserve --|- SecondHalf -|------ LastQuarter ---------|-- Full --|-- exhausted
//! ```
//!
//! [`DiskFill`] says what each stage allows. A quota does not show in the free space. The first write that it stops takes a part of
//! the spare file, and for as long as that cannot be refilled, the disk counts as having no free space.
//!
//! Between one and a half reserves and the last quarter, the space that maintenance is due to free is bounded like a queue: above a
//! quarter of the reserve, publishers wait. So they stay clear of the stages that reject them for as long as waiting helps.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};
use std::time::Duration;

use disk::{Disk, Operation, RealDisk, SpareDisk};
use parking_lot::{FairMutex, FairMutexGuard};
use raft_group::DiskSpace;
use store::{DiskFill, DiskRoom, Layout, SHORT_DISK_PARTS, StorePaths};

const MIB: u64 = 1 << 20;

/// It has room for the tombstones of 280,000 messages, or for the copy of any block that is due.
const SPARE_BYTES_MAX: u64 = 8 * MIB;

/// The space is measured again when this part of the reserve has been admitted; in a cluster, of the spare file.
const STEPS: u64 = 8;

/// How long the maintenance of other streams waits for the claim of a busy one.
const CLAIM_WAIT_MAX: Duration = Duration::from_millis(20);

/// The stages in the order of their discriminants, under which an atomic holds them.
const FILLS: [DiskFill; 6] =
    [DiskFill::Roomy, DiskFill::Short, DiskFill::Reserve, DiskFill::SecondHalf, DiskFill::LastQuarter, DiskFill::Full];

/// The promise of the manual: on a volume of at least 1 GiB, messages that take four fifths of its available space leave most of the
/// reserve free, so they can still be replaced.
const _: () = {
    // Observed: what `df` shows for 1 GiB with the defaults of `mkfs.ext4`.
    let total = 973 * MIB;
    let available = 906 * MIB;
    let blocks = available / 5 * 4 / (SHORT_DISK_PARTS - 1) * SHORT_DISK_PARTS;
    let reserve = total / 20;
    let journal = 16 * MIB;
    let log_file = total / 160;
    assert!(blocks + reserve / 4 * 3 + SPARE_BYTES_MAX + journal + log_file <= available);
    let longest_block = 8 * MIB;
    assert!(longest_block / SHORT_DISK_PARTS * (SHORT_DISK_PARTS - 1) < SPARE_BYTES_MAX);
};

/// The reserve and the spare file of a server's store.
#[derive(Debug)]
pub struct DiskReserve {
    disk: SpareDisk,
    /// A directory on the file system of the streams.
    dir: PathBuf,
    is_clustered: bool,
    /// Whether the server's own state, with the Raft log and the spare file, is on another file system.
    is_apart: bool,
    /// False once the file system has shown that it cannot reserve space.
    keeps_spare: AtomicBool,
    /// Whether the spare file could not be refilled, although the file system reports the space for that.
    is_over_quota: AtomicBool,
    /// The size of the Raft log, which shrinks when the streams need its space.
    log_bytes: AtomicU64,
    /// The bytes that may be admitted before the next measurement.
    credit_bytes: AtomicU64,
    /// The results of the last measurement.
    fill: AtomicU8,
    left_bytes: AtomicU64,
    reserve_bytes: AtomicU64,
    due_bytes_max: AtomicU64,
    /// The space that the maintenance of all streams is due to free.
    due_bytes: AtomicU64,
    rewriting: FairMutex<()>,
}

/// Returns the disk through which a server reaches its store. The caller holds that store.
pub fn store_disk(paths: &StorePaths) -> SpareDisk {
    let path = paths.own_dir().join(store::SPARE);
    // Up to release 0.7.0, a server of a cluster had its spare file here. On a full disk, it is all the space that there is.
    let earlier = crate::node::raft_directory(&paths.own_dir()).join("spare");
    if RealDisk.rename(&earlier, &path).is_err_and(|error| error.is_out_of_space()) {
        // If this fails too, the start reports the first file that it cannot write.
        let _ = RealDisk.remove_file(&earlier);
    }
    SpareDisk::new(Arc::new(RealDisk), path)
}

/// Measures the file system of a path. One that does not report its size counts as large.
pub fn disk_space(path: &Path) -> DiskSpace {
    let known = disk::wait_for(|| rustix::fs::statvfs(path)).ok().filter(|stat| stat.f_blocks > 0);
    known.map_or(DiskSpace { total_bytes: 1 << 40, free_bytes: 1 << 40 }, |stat| DiskSpace {
        total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
        free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
    })
}

impl DiskReserve {
    /// Measures the disk of a store that this server holds, and creates the spare file if there is room.
    pub fn open(disk: SpareDisk, paths: &StorePaths, is_clustered: bool) -> Self {
        let is_apart = paths.layout == Layout::Apart;
        let dir = if is_apart { paths.jetstream.clone() } else { paths.own_dir() };
        let reserve = Self { is_clustered, is_apart, ..Self::new(disk, dir) };
        // Also if it exists: in a copy of the store, it may have its length and no space.
        reserve.keep_spare(disk_space(&reserve.dir));
        reserve.measure();
        reserve
    }

    fn new(disk: SpareDisk, dir: PathBuf) -> Self {
        Self {
            disk,
            dir,
            is_clustered: false,
            is_apart: false,
            keeps_spare: true.into(),
            is_over_quota: false.into(),
            log_bytes: 0.into(),
            credit_bytes: 0.into(),
            fill: (DiskFill::Roomy as u8).into(),
            left_bytes: 0.into(),
            reserve_bytes: 0.into(),
            due_bytes_max: u64::MAX.into(),
            due_bytes: 0.into(),
            rewriting: FairMutex::default(),
        }
    }

    pub fn disk(&self) -> &SpareDisk {
        &self.disk
    }

    /// Notices what other programs have taken or freed, and refills the spare file. It may wait for the disk.
    pub fn measure(&self) -> DiskSpace {
        self.handle_space(|| disk_space(&self.dir))
    }

    /// Returns the last measurement. After a write has lacked space, it measures again, unless this thread must not wait.
    #[inline]
    pub fn room(&self) -> DiskRoom {
        if self.disk.has_run_full() && disk::may_wait() {
            self.measure();
        }
        DiskRoom {
            fill: self.fill(),
            left_bytes: self.left_bytes.load(Ordering::Relaxed),
            awaits_rewrites: self.awaits_rewrites(),
        }
    }

    /// Counts that the maintenance of one stream is due to free `after` bytes, instead of `before`.
    pub fn count_due(&self, before: u64, after: u64) {
        let sum_before = self.due_bytes.fetch_add(after.wrapping_sub(before), Ordering::Relaxed);
        debug_assert!(sum_before >= before, "only bytes that were counted leave the sum");
    }

    #[inline]
    pub(crate) fn awaits_rewrites(&self) -> bool {
        self.due_bytes.load(Ordering::Relaxed) > self.due_bytes_max.load(Ordering::Relaxed)
    }

    /// Returns how full the disk is for `bytes` more. It may wait for the disk.
    #[inline]
    pub fn fill_for(&self, bytes: u64) -> DiskFill {
        let take = |credit: u64| credit.checked_sub(bytes.max(1));
        let has_credit = self.credit_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok();
        // Under a quota, only a refill shows more, and that is too slow for each message. The periodic measurement attempts it.
        if !has_credit && !self.is_over_quota.load(Ordering::Relaxed) && disk::may_wait() {
            self.measure();
        }
        self.room().fill
    }

    /// Returns the reason why messages are rejected, as of the last measurement.
    pub fn warning(&self) -> Option<String> {
        (self.fill() >= DiskFill::Reserve).then(|| self.lack_text())
    }

    /// Waits for the claim of a stream and, if the disk is short, for the turn to maintain it. Each copy of a block may need all
    /// space that is left.
    ///
    /// It never waits long for one while it holds the other: a busy stream would hold up the maintenance of all, or that maintenance
    /// the publishers of this stream. `claim` waits for at most the given time, and `release` gives the claim back.
    pub fn take_turn<Claim>(
        &self,
        mut claim: impl FnMut(Option<Duration>) -> Option<Claim>,
        mut release: impl FnMut(Claim),
    ) -> (Claim, Option<FairMutexGuard<'_, ()>>) {
        loop {
            let claimed = claim(None).expect("it waits without a limit");
            if self.fill() < DiskFill::Short {
                return (claimed, None);
            }
            if let Some(turn) = self.rewriting.try_lock() {
                return (claimed, Some(turn));
            }
            release(claimed);
            let turn = self.rewriting.lock();
            if let Some(claimed) = claim(Some(CLAIM_WAIT_MAX)) {
                return (claimed, Some(turn));
            }
        }
    }

    /// Whether the other servers must learn the state of the disk at once. Another thread may have measured it since a write lacked space.
    pub(crate) fn is_urgent(&self) -> bool {
        self.disk.has_run_full() || self.fill() == DiskFill::Full
    }

    /// Measures for the Raft log in `directory`, which has `log_bytes`.
    pub(crate) fn measure_for_log(&self, directory: &Path, log_bytes: u64) -> LogSpace {
        self.log_bytes.store(if self.is_apart { 0 } else { log_bytes }, Ordering::Relaxed);
        let mut space = self.measure();
        let mut lacks_reserve = self.fill() >= DiskFill::Reserve;
        if self.is_apart {
            space = disk_space(directory);
            lacks_reserve |= space.after_purge(log_bytes).lacks(space.reserve_bytes(), false);
        }
        let left_bytes = space.free_bytes.saturating_add(self.disk.held_bytes());
        let spare_bytes = self.spare_bytes(space);
        let message_bytes = if self.fill() == DiskFill::Full { 0 } else { left_bytes.saturating_sub(spare_bytes / 2) };
        LogSpace { space, left_bytes, message_bytes, lacks_reserve, is_exhausted: left_bytes < spare_bytes / 4 }
    }

    #[inline]
    fn fill(&self) -> DiskFill {
        FILLS[usize::from(self.fill.load(Ordering::Relaxed))]
    }

    fn handle_space(&self, measure: impl Fn() -> DiskSpace) -> DiskSpace {
        self.disk.forget_has_run_full();
        let mut space = measure();
        if self.disk.held_bytes() < self.spare_bytes(space) || self.is_over_quota.load(Ordering::Relaxed) {
            self.keep_spare(space);
            space = measure();
        }
        if self.is_over_quota.load(Ordering::Relaxed) {
            space.free_bytes = 0;
        }
        let reserve = self.reserve_of(space);
        let left_bytes = space.free_bytes.saturating_add(self.disk.held_bytes());
        let fill = self.fill_of(space, left_bytes);
        let is_lacking = fill >= DiskFill::Reserve;
        // What a replica has accepted must be written, so it must fit into the spare file if another program takes the reserve.
        let measured_bytes = if self.is_clustered { self.spare_bytes(space) } else { reserve };
        let credit_bytes = if is_lacking { 0 } else { measured_bytes / STEPS };
        // A message of a replicated stream is written twice.
        assert!(2 * credit_bytes <= space.free_bytes, "what is admitted without another measurement fits on the disk");
        assert!(is_lacking || space.free_bytes >= reserve / 2, "new messages leave half of the reserve to removals");
        assert!(
            !is_lacking || fill == DiskFill::Full || left_bytes >= self.spare_bytes(space) / 2,
            "no message takes the space that purges and acknowledgements need"
        );
        assert_eq!(FILLS[fill as usize], fill, "other threads read the stage that was measured");
        self.credit_bytes.store(credit_bytes, Ordering::Relaxed);
        self.left_bytes.store(left_bytes, Ordering::Relaxed);
        self.reserve_bytes.store(reserve, Ordering::Relaxed);
        let may_wait = space.free_bytes < reserve + reserve / 2 && fill < DiskFill::LastQuarter;
        self.due_bytes_max.store(if may_wait { reserve / 4 } else { u64::MAX }, Ordering::Relaxed);
        let has_lacked = self.fill.swap(fill as u8, Ordering::Relaxed) >= DiskFill::Reserve as u8;
        match (has_lacked, is_lacking) {
            (false, true) => tracing::error!("{}", self.lack_text()),
            (true, false) => tracing::info!("JetStream has space on its disk again, and accepts all messages"),
            (false, false) | (true, true) => {}
        }
        space
    }

    fn fill_of(&self, space: DiskSpace, left_bytes: u64) -> DiskFill {
        let reserve = self.reserve_of(space);
        let before = self.fill();
        let with_log = space.after_purge(self.log_bytes.load(Ordering::Relaxed));
        if !with_log.lacks(reserve, before >= DiskFill::Reserve) {
            let is_short = space.lacks(2 * reserve, before >= DiskFill::Short);
            return if is_short { DiskFill::Short } else { DiskFill::Roomy };
        }
        if left_bytes < self.spare_bytes(space) / 2 {
            DiskFill::Full
        } else if space.free_bytes < reserve / 4 {
            DiskFill::LastQuarter
        } else if space.free_bytes < reserve / 2 {
            DiskFill::SecondHalf
        } else {
            DiskFill::Reserve
        }
    }

    /// It leaves the size of the file free, or the next write would release it again.
    fn keep_spare(&self, space: DiskSpace) {
        let len = self.spare_bytes(space);
        let missing_bytes = len.saturating_sub(self.disk.held_bytes());
        let mut is_over_quota = false;
        if self.keeps_spare.load(Ordering::Relaxed)
            && !self.is_apart
            && space.free_bytes >= len + missing_bytes
            && let Err(error) = self.disk.keep(len)
        {
            // Without a free inode, the file cannot be created, and existing ones can still grow.
            let lacks_inode = error.operation == Operation::Open && error.source.kind() == ErrorKind::StorageFull;
            is_over_quota = error.is_out_of_space() && !lacks_inode;
            // Some file systems cannot reserve space. The reserve still protects from the server's own messages.
            tracing::debug!("JetStream cannot fill its spare file: {error}");
            self.keeps_spare.store(error.is_disk_full(), Ordering::Relaxed);
        }
        self.is_over_quota.store(is_over_quota, Ordering::Relaxed);
    }

    fn reserve_of(&self, space: DiskSpace) -> u64 {
        if self.is_clustered { space.reserve_bytes() } else { space.single_reserve_bytes() }
    }

    fn spare_bytes(&self, space: DiskSpace) -> u64 {
        self.reserve_of(space).min(SPARE_BYTES_MAX)
    }

    fn lack_text(&self) -> String {
        let cause = if self.is_over_quota.load(Ordering::Relaxed) {
            "the store directory has reached a quota".to_owned()
        } else {
            let mib = self.reserve_bytes.load(Ordering::Relaxed).div_ceil(MIB);
            format!("the disk of the store directory has less than {mib} MiB free")
        };
        format!("JetStream rejects messages that need more space: {cause}; delete messages or add space")
    }
}

/// What a measurement means for the Raft log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogSpace {
    pub(crate) space: DiskSpace,
    /// The free space, with that of the spare file.
    pub(crate) left_bytes: u64,
    /// What messages may take of that. At 0, the leaders that need this server accept none.
    pub(crate) message_bytes: u64,
    pub(crate) lacks_reserve: bool,
    /// Whether followers store no message, not even for a quorum. The rest is for purges, deletions and acknowledgements.
    pub(crate) is_exhausted: bool,
}

#[cfg(test)]
mod tests {
    use disk::SimDisk;

    use super::*;

    /// The reserve and the spare file have 1,000 bytes each.
    const TOTAL_BYTES: u64 = 20_000;

    fn reserve_on(capacity: u64) -> (SimDisk, DiskReserve) {
        let sim = SimDisk::new(1);
        sim.set_capacity(Some(capacity));
        let disk = SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        (sim, DiskReserve::new(disk, "/".into()))
    }

    #[test]
    fn the_stages_follow_the_free_space_and_end_only_with_some_more() {
        use DiskFill::{Full, LastQuarter, Reserve, Roomy, SecondHalf, Short};
        let (sim, reserve) = reserve_on(TOTAL_BYTES);
        let fill_after = |filler_len: usize| {
            sim.insert(Path::new("/filler"), &vec![0; filler_len]);
            let free_bytes = || sim.free_bytes(Path::new("/")).unwrap();
            reserve.handle_space(|| DiskSpace { total_bytes: TOTAL_BYTES, free_bytes: free_bytes() });
            reserve.fill()
        };
        assert_eq!((fill_after(0), reserve.disk.held_bytes()), (Roomy, 1000));
        assert_eq!([17_000, 17_001, 16_501, 16_500].map(fill_after), [Roomy, Short, Short, Roomy]);
        assert_eq!([18_000, 18_001, 18_000, 17_750].map(fill_after), [Short, Reserve, Reserve, Short]);
        assert_eq!(reserve.warning(), None);
        assert_eq!([18_500, 18_501, 18_751, 19_000].map(fill_after), [Reserve, SecondHalf, LastQuarter, LastQuarter]);
        assert!(reserve.warning().is_some_and(|text| text.contains("less than 1 MiB free")));
        reserve.disk.replace(Path::new("/tombstones"), &[1; 500]).unwrap();
        assert_eq!([19_000, 19_001].map(fill_after), [Reserve, Full]);
        assert_eq!((fill_after(0), reserve.disk.held_bytes()), (Roomy, 1000));
    }

    #[test]
    fn publishers_wait_only_near_the_reserve_and_only_while_much_is_due() {
        let (_, reserve) = reserve_on(TOTAL_BYTES);
        let waits_at = |free_bytes: u64| {
            reserve.handle_space(|| DiskSpace { total_bytes: TOTAL_BYTES, free_bytes });
            reserve.room().awaits_rewrites
        };
        let free = [5000, 1600, 1400, 900, 400, 200];
        reserve.count_due(0, 200);
        assert_eq!(free.map(waits_at), [false; 6]);
        reserve.count_due(0, 200);
        assert_eq!(free.map(waits_at), [false, false, true, true, true, false]);
        reserve.count_due(200, 0);
        assert_eq!(free.map(waits_at), [false; 6]);
    }

    #[test]
    fn the_turn_is_free_while_maintenance_waits_for_a_busy_stream() {
        let (_, reserve) = reserve_on(TOTAL_BYTES);
        reserve.handle_space(|| DiskSpace { total_bytes: TOTAL_BYTES, free_bytes: 1500 });
        assert_eq!(reserve.fill(), DiskFill::Short);
        // Another stream has the turn until this one has released its claim. Then this one is busy for longer than the limit.
        let mut other_turn = Some(reserve.rewriting.lock());
        let mut waits = Vec::new();
        let claim = |limit: Option<Duration>| {
            waits.push((limit, reserve.rewriting.is_locked()));
            limit.is_none().then_some("claim")
        };
        let (_, turn) = reserve.take_turn(claim, |_| drop(other_turn.take()));
        assert!(turn.is_some());
        assert_eq!(waits, [(None, true), (Some(CLAIM_WAIT_MAX), true), (None, false)]);
    }

    #[test]
    fn a_quota_counts_as_a_full_disk_until_the_spare_file_is_whole_again() {
        let (sim, reserve) = reserve_on(5000);
        let measure = || reserve.handle_space(|| DiskSpace { total_bytes: TOTAL_BYTES, free_bytes: 15_000 }).free_bytes;
        assert_eq!((measure(), reserve.fill()), (15_000, DiskFill::Roomy));
        reserve.disk.replace(Path::new("/messages"), &[1; 4001]).unwrap();
        assert!(measure() == 0 && reserve.fill() >= DiskFill::LastQuarter);
        assert!(reserve.warning().is_some_and(|text| text.contains("quota")));
        sim.remove_file(Path::new("/messages")).unwrap();
        assert_eq!((measure(), reserve.fill(), reserve.disk.held_bytes()), (15_000, DiskFill::Roomy, 1000));
    }
}
