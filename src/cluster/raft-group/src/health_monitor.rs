//! Whether the disk and the clock of this server are good enough to lead groups.

use std::time::Duration;

use clock::Moment;

use crate::engine_log::EngineSettings;
use crate::liveness::{LeaderEligibility, ROUND_MAX};

const MIB: u64 = 1 << 20;

/// A new stream and its first consumer take about so many files and directories.
const INODES_MIN: u64 = 20;

/// Syncs that take longer make the disk slow.
const SYNC_MAX: Duration = Duration::from_secs(1);

/// A single one must take this long, and then counts as hanging. Any busy disk has an outlier now and then, which is over
/// before a successor could serve.
pub(crate) const HANG_MIN: Duration = Duration::from_secs(2);

/// It must also take this many times as long as the syncs of the other servers. If all disks stall, as on shared storage, a
/// successor would be no faster, and publishers would find no leader while the votes wait for their syncs.
const SLOWER_MIN: u32 = 4;

/// A longer sync makes a disk slow in any case.
const COMMON_STALL_MAX: Duration = Duration::from_secs(10);

/// For this long a sync of the other servers counts. The end of a common stall reaches one server before the others.
const OTHERS_PERIOD: Duration = Duration::from_secs(2);

/// It counts for this long if they are idle, and their last sync was not quick. They may only be waiting for this server.
const IDLE_OTHERS_PERIOD: Duration = Duration::from_secs(60);

/// A disk counts as slow for this long after a slow sync, so that leaderships do not move back and forth.
const SLOW_PERIOD: Duration = Duration::from_secs(10);

/// Clocks that differ by more are not the same.
pub(crate) const CLOCK_OFFSET_MAX: Duration = Duration::from_secs(10);

/// The difference must last this long, because server heartbeats that have waited in a queue show an old time.
const CLOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// A problem that keeps a server from leading groups.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HealthProblem {
    /// A write or sync has failed.
    #[error("replicated streams are stopped on this server; repair the disk and restart it: {0}")]
    LogFailed(String),
    /// Less than [`DiskSpace::reserve_bytes`] is free.
    #[error(
        "the disk of the store directory is full: it has less than {reserve_mib} MiB free; delete messages or add space"
    )]
    DiskFull { reserve_mib: u64 },
    /// The file system can create hardly any more files.
    #[error("the disk of the store directory has no inodes left; delete files, or use a file system with more")]
    NoInodes,
    /// Syncs have taken more than a second, and much longer than on the other servers.
    #[error("the disk of the store directory takes more than 1s for a sync")]
    DiskSlow,
    /// The clock differs from that of most servers.
    #[error("the clock differs by more than 10s from that of most other servers; synchronize it")]
    ClockOff,
}

/// The file system of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    pub total_bytes: u64,
    /// What this process may still write.
    pub free_bytes: u64,
}

impl DiskSpace {
    /// Returns the space that is kept for deletions, snapshots and acknowledgements: a twentieth, and at most 1 GiB.
    pub fn reserve_bytes(self) -> u64 {
        (self.total_bytes / 20).clamp(4 * MIB, 1024 * MIB)
    }

    /// The same for a single server: at most 64 MiB. It has no log, and may share a disk that is nearly full.
    pub fn single_reserve_bytes(self) -> u64 {
        (self.total_bytes / 20).min(64 * MIB)
    }

    /// Whether a server lacks its `reserve`. One that `has_lacked` it needs a quarter more, so that its state does not flap.
    pub fn lacks(self, reserve: u64, has_lacked: bool) -> bool {
        self.free_bytes < if has_lacked { reserve + reserve / 4 } else { reserve }
    }

    /// Counts the space of a log as free, up to half of the reserve. Publishers must not be rejected for what a purge is about to free.
    #[must_use]
    pub fn after_purge(self, log_bytes: u64) -> Self {
        let freed = log_bytes.saturating_sub(self.engine_settings(None).file_bytes).min(self.reserve_bytes() / 2);
        Self {
            free_bytes: if self.free_bytes < 2 * self.reserve_bytes() {
                self.free_bytes + freed
            } else {
                self.free_bytes
            },
            ..self
        }
    }

    /// Returns the size above which a log that has `log_bytes` now must make room: a quarter of the space that the streams and the
    /// reserve leave. The dead blocks that wait for the same snapshots can take as much again.
    pub fn log_room(self, log_bytes: u64) -> u64 {
        self.free_bytes.saturating_add(log_bytes).saturating_sub(self.reserve_bytes()) / 4
    }

    /// Whether a log of this size may grow for members that catch up: up to `bytes_max` and a tenth of the disk, and not into the reserve.
    /// On a small disk, where it takes that tenth anyway, it may double.
    pub fn may_keep_log(self, log_bytes: u64, bytes_max: u64) -> bool {
        let share_bytes = (self.total_bytes / 10).max(2 * self.engine_settings(None).purge_bytes);
        log_bytes < bytes_max.min(share_bytes) && self.free_bytes > 2 * self.reserve_bytes()
    }

    /// Returns sizes with which the log takes at most about a tenth of the disk, and a quarter of `max_file_store`.
    pub fn engine_settings(self, store_bytes_max: Option<u64>) -> EngineSettings {
        let share_bytes = (self.total_bytes / 10).min(store_bytes_max.unwrap_or(u64::MAX) / 4);
        let purge_bytes = share_bytes.clamp(4 * MIB, EngineSettings::default().purge_bytes);
        EngineSettings { file_bytes: purge_bytes / 16, purge_bytes }
    }
}

/// Detects health problems from measurements. Each problem has a hysteresis, so that leaderships do not move back and
/// forth.
#[derive(Clone, Debug, Default)]
pub(crate) struct HealthMonitor {
    /// The reserve, while less than that is free.
    lacking_reserve: Option<u64>,
    is_full: bool,
    pub(crate) awaits_rewrites: bool,
    lacks_inodes: bool,
    slow_until: Option<Moment>,
    /// The last round that has seen a slow sync.
    last_slow_sync: Option<Moment>,
    /// The longest recent sync of the other servers, and until when it counts.
    others_sync: (Duration, Moment),
    /// When they have last reported a sync; `None` if that was quick, which shows that their stall is over.
    others_slow_at: Option<Moment>,
    /// Whether the last sync of this server was quick. Then a past stall of idle servers must not excuse its next hang.
    is_own_sync_quick: bool,
    clock_off_since: Option<Moment>,
    now: Moment,
}

impl HealthMonitor {
    /// Takes the size of the disk with the space that messages may still take, and whether less than its reserve is free.
    pub(crate) fn handle_space(&mut self, space: DiskSpace, lacks_reserve: bool) {
        self.lacking_reserve = lacks_reserve.then(|| space.reserve_bytes());
        self.is_full = lacks_reserve && space.free_bytes == 0;
    }

    /// Takes how many more files can be created; `None` if the file system has no such limit.
    pub(crate) fn handle_inodes(&mut self, free: Option<u64>) {
        let needed = if self.lacks_inodes { 2 * INODES_MIN } else { INODES_MIN };
        self.lacks_inodes = free.is_some_and(|free| free < needed);
    }

    /// Takes the last sync of this server, or the one under way; zero if it is idle.
    pub(crate) fn handle_own_sync(&mut self, sync: Duration) {
        if !sync.is_zero() {
            self.is_own_sync_quick = sync <= disk::QUICK_SYNC_MAX;
        }
    }

    /// Takes the last sync, or the one under way, of each other live server; zero if it is idle. It precedes [`Self::handle_period`].
    pub(crate) fn handle_other_syncs(&mut self, now: Moment, mut syncs: Vec<Duration>) {
        syncs.retain(|sync| !sync.is_zero());
        // It takes two faster servers to replace one of three replicas.
        syncs.sort_unstable();
        let sync = syncs.get(1).or(syncs.first()).copied().unwrap_or_default();
        if !sync.is_zero() {
            self.others_slow_at = (sync > disk::QUICK_SYNC_MAX).then_some(now);
        } else if !self.is_own_sync_quick && self.others_slow_at.is_some_and(|at| now < at + IDLE_OTHERS_PERIOD) {
            self.others_sync.1 = self.others_sync.1 + now.since(self.now);
        }
        // A sync that has just begun looks short. So one of about the same length renews the period, which must not end just then.
        if sync >= self.others_sync.0 / 4 * 3 || now >= self.others_sync.1 {
            self.others_sync = (sync, now + OTHERS_PERIOD);
        }
    }

    /// Whether a disk that takes this long is slow, compared with those of the other servers.
    pub(crate) fn is_slow(&self, sync: Duration) -> bool {
        sync > self.others_sync.0.saturating_mul(SLOWER_MIN).clamp(SYNC_MAX, COMMON_STALL_MAX)
    }

    /// Whether a single operation that takes this long makes the disk slow.
    pub(crate) fn is_hanging(&self, operation: Duration) -> bool {
        operation >= HANG_MIN && self.is_slow(operation)
    }

    /// Takes the longest sync since the last call, and by how many nanoseconds the clocks of live servers are ahead.
    pub(crate) fn handle_period(&mut self, now: Moment, longest_sync: Duration, clock_offsets: &[i64]) {
        self.now = now;
        if self.is_slow(longest_sync) {
            // Each round sees the same sync until it has ended. The next one needs `SYNC_MAX` to become slow, so a gap precedes it.
            let is_repeated = self
                .last_slow_sync
                .replace(now)
                .is_some_and(|last| (SYNC_MAX.saturating_sub(ROUND_MAX)..SLOW_PERIOD).contains(&now.since(last)));
            let was_slow = self.slow_until.is_some_and(|until| now < until);
            if is_repeated || was_slow || self.is_hanging(longest_sync) {
                self.slow_until = Some(now + SLOW_PERIOD);
            }
        }
        let is_far = |offset: &&i64| Duration::from_nanos(offset.unsigned_abs()) > CLOCK_OFFSET_MAX;
        let ahead = clock_offsets.iter().filter(is_far).filter(|offset| **offset > 0).count();
        let behind = clock_offsets.iter().filter(is_far).count() - ahead;
        let is_off = ahead.max(behind) * 2 > clock_offsets.len() + 1;
        self.clock_off_since = is_off.then(|| self.clock_off_since.unwrap_or(now));
    }

    /// Returns the worst problem.
    pub(crate) fn health_problem(&self) -> Option<HealthProblem> {
        if let Some(reserve) = self.lacking_reserve {
            Some(HealthProblem::DiskFull { reserve_mib: reserve / MIB })
        } else if self.lacks_inodes {
            Some(HealthProblem::NoInodes)
        } else if self.slow_until.is_some_and(|until| self.now < until) {
            Some(HealthProblem::DiskSlow)
        } else {
            self.clock_off_since.filter(|since| self.now >= *since + CLOCK_TIMEOUT).map(|_| HealthProblem::ClockOff)
        }
    }

    /// Returns whether this server should lead groups.
    pub(crate) fn eligibility(&self) -> LeaderEligibility {
        LeaderEligibility {
            avoids_leadership: self.health_problem().is_some(),
            lacks_space: self.lacking_reserve.is_some(),
            is_full: self.is_full,
            awaits_rewrites: self.awaits_rewrites,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Moment {
        Moment::from_nanos(seconds * 1_000_000_000)
    }

    #[test]
    fn the_reserve_follows_the_size_of_the_disk() {
        let mut has_lacked = false;
        let mut lacks = |total_mib: u64, free_mib: u64| {
            let space = DiskSpace { total_bytes: total_mib * MIB, free_bytes: free_mib * MIB };
            has_lacked = space.lacks(space.reserve_bytes(), has_lacked);
            has_lacked
        };
        assert!(!lacks(400, 21), "a small disk is usable");
        assert!(lacks(400, 19));
        assert!(lacks(400, 21), "it takes more to end the trouble");
        assert!(!lacks(400, 25));
        assert!(!lacks(1 << 20, 1025));
        assert!(lacks(1 << 20, 1023));
    }

    #[test]
    fn a_log_is_kept_within_its_limit_and_a_tenth_of_the_disk_but_not_near_the_reserve() {
        let may_keep = |total_mib: u64, free_mib: u64, log_mib: u64| {
            let space = DiskSpace { total_bytes: total_mib * MIB, free_bytes: free_mib * MIB };
            space.may_keep_log(log_mib * MIB, 10_240 * MIB)
        };
        assert!(may_keep(1 << 20, 2049, 10_239));
        assert!(!may_keep(1 << 20, 2049, 10_240));
        assert!(!may_keep(1 << 20, 2048, 10_239));
        assert!(may_keep(40_000, 30_000, 3999));
        assert!(!may_keep(40_000, 30_000, 4000));
        assert!(may_keep(5000, 3000, 999));
        assert!(!may_keep(5000, 3000, 1000));
    }

    #[test]
    fn the_size_of_the_log_follows_the_disk_and_the_storage_limit() {
        let size_mib = |total_mib: u64, limit_mib: Option<u64>| {
            let space = DiskSpace { total_bytes: total_mib * MIB, free_bytes: 0 };
            space.engine_settings(limit_mib.map(|it| it * MIB)).purge_bytes / MIB
        };
        assert_eq!([None, Some(1 << 20), Some(64), Some(0)].map(|limit| size_mib(1 << 20, limit)), [1024, 1024, 16, 4]);
        assert_eq!(size_mib(400, Some(1024)), 40);
    }

    #[test]
    fn a_disk_stays_slow_for_a_while() {
        let mut health_monitor = HealthMonitor::default();
        for (second, millis, is_slow) in [(0, 900, false), (1, 2100, true), (10, 1, true), (11, 1, false)] {
            health_monitor.handle_period(at(second), Duration::from_millis(millis), &[]);
            assert_eq!(health_monitor.health_problem(), is_slow.then_some(HealthProblem::DiskSlow), "at {second}");
        }
    }

    #[test]
    fn rare_outliers_make_no_disk_slow_but_repeated_ones_do() {
        for (sync_millis, interval_millis, is_slow) in [(1800, 15_000, false), (1800, 8000, true), (1200, 1200, true)] {
            let mut health_monitor = HealthMonitor::default();
            let mut was_slow = false;
            for millis in (0..60_000).step_by(200) {
                let elapsed = millis % interval_millis + 200;
                let longest = Duration::from_millis(if elapsed <= sync_millis { elapsed } else { 1 });
                health_monitor.handle_period(at(0) + Duration::from_millis(millis), longest, &[]);
                was_slow |= health_monitor.health_problem().is_some();
            }
            assert_eq!(was_slow, is_slow, "{sync_millis} ms every {interval_millis} ms");
        }
    }

    #[test]
    fn a_disk_is_not_slow_while_the_others_stall_too() {
        let mut health_monitor = HealthMonitor::default();
        let periods = [
            (1, 1100, [900, 1], false),
            (3, 3100, [2900, 2900], false),
            (4, 3300, [1, 1], false),
            (6, 1100, [300, 300], false),
            (7, 2100, [300, 300], true),
            (20, 10_100, [9000, 9000], true),
        ];
        for (second, own, others, is_slow) in periods {
            health_monitor.handle_other_syncs(
                at(second),
                [others, [0, 0]].concat().into_iter().map(Duration::from_millis).collect(),
            );
            health_monitor.handle_period(at(second), Duration::from_millis(own), &[]);
            assert_eq!(health_monitor.health_problem().is_some(), is_slow, "at {second}");
        }
    }

    #[test]
    fn a_disk_is_not_slow_while_equal_ones_pause_between_their_syncs() {
        for pause_millis in (0..20_000).step_by(200) {
            let mut health_monitor = HealthMonitor::default();
            for millis in (200..100_000).step_by(200) {
                // The others report a sync while it is under way, and for a second afterwards. No two are exactly equal.
                let in_cycle = millis % (4000 + pause_millis);
                let others = if in_cycle < 4000 { in_cycle.min(3000 - millis / 4000) } else { 0 };
                let now = at(0) + Duration::from_millis(millis);
                health_monitor.handle_other_syncs(now, vec![Duration::from_millis(others); 2]);
                health_monitor.handle_period(now, Duration::from_millis(millis.min(3000)), &[]);
                assert_eq!(health_monitor.health_problem(), None, "at {millis} ms, with pauses of {pause_millis} ms");
            }
        }
    }

    #[test]
    fn rare_quick_syncs_of_the_others_replace_their_last_stall() {
        let mut health_monitor = HealthMonitor::default();
        for millis in (0..30_000).step_by(200) {
            let others = if millis == 0 { 3000 } else { u64::from(millis % 5000 < 1000) };
            let now = at(0) + Duration::from_millis(millis);
            health_monitor.handle_other_syncs(now, vec![Duration::from_millis(others); 2]);
            health_monitor.handle_period(now, Duration::ZERO, &[]);
        }
        assert!(health_monitor.is_slow(Duration::from_secs(3)));
    }

    #[test]
    fn a_hang_is_not_excused_by_a_stall_of_others_that_were_quick_before_they_became_idle() {
        let mut health_monitor = HealthMonitor::default();
        for millis in (0..=2200).step_by(200) {
            let others = if millis == 0 { 3000 } else { u64::from(millis <= 1000) };
            let hang = Duration::from_millis(millis);
            health_monitor.handle_own_sync(hang);
            health_monitor.handle_other_syncs(at(0) + hang, vec![Duration::from_millis(others); 2]);
            health_monitor.handle_period(at(0) + hang, hang, &[]);
        }
        assert_eq!(health_monitor.health_problem(), Some(HealthProblem::DiskSlow));
    }

    #[test]
    fn only_the_clock_of_a_minority_is_off() {
        const FAR: i64 = 11_000_000_000;
        let cases: [(&[i64], bool); 7] = [
            (&[FAR, FAR], true),
            (&[i64::MIN, -FAR], true),
            (&[FAR, 0], false),
            (&[FAR, -FAR], false),
            (&[FAR], false),
            (&[FAR, FAR, FAR, 0], true),
            (&[FAR, FAR, 0, 0], false),
        ];
        for (offsets, is_off) in cases {
            let mut health_monitor = HealthMonitor::default();
            health_monitor.handle_period(at(1), Duration::ZERO, offsets);
            assert_eq!(health_monitor.health_problem(), None, "one late pulse proves nothing");
            health_monitor.handle_period(at(3), Duration::ZERO, offsets);
            assert_eq!(health_monitor.health_problem(), is_off.then_some(HealthProblem::ClockOff), "{offsets:?}");
        }
    }

    #[test]
    fn a_server_without_inodes_leads_nothing_until_it_has_enough_again() {
        let mut health_monitor = HealthMonitor::default();
        for (free, is_short) in [(None, false), (Some(20), false), (Some(0), true), (Some(39), true), (Some(40), false)]
        {
            health_monitor.handle_inodes(free);
            assert_eq!(health_monitor.health_problem(), is_short.then_some(HealthProblem::NoInodes), "{free:?}");
            assert_eq!(health_monitor.eligibility().avoids_leadership, is_short);
        }
    }
}
