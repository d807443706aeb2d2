//! [`OwnHealth`]: whether this server should lead groups, and how it gets rid of those that it leads.

use std::time::Duration;

use clock::{Moment, Now};

use super::servers::ServerState;
use crate::announced_leaders::Claims;
use crate::bugs::Bug;
use crate::greeting::ServerStats;
use crate::health_monitor::{HANG_MIN, HealthMonitor, HealthProblem};
use crate::liveness::{HEARTBEAT_INTERVAL, ROUND_MAX};

/// How often the leaders on a server that avoids leadership try to hand over. While it drains, they try in each round.
const STEP_DOWN_INTERVAL: Duration = Duration::from_secs(1);

/// The leaders that can still step down get this much time for it, because only a step-down loses no message.
const WITHDRAWAL_DELAY: Duration = Duration::from_millis(800);

/// An older sync says nothing about the disk as it is now.
const RECENT_MAX: Duration = Duration::from_secs(1);

/// What a server finds about itself before a round of server heartbeats.
#[derive(Clone, Copy, Debug, Default)]
pub struct Measurements<'a> {
    pub writes: WriteLatencies,
    /// For how long any thread has been in one disk operation.
    pub operation: Duration,
    /// Whether an operator has drained the server.
    pub is_drained: bool,
    /// The present name of its cluster.
    pub cluster: &'a str,
}

/// How long the log takes. Both durations include a write that has not ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WriteLatencies {
    /// The last sync, or zero if that was not recent.
    pub sync: Duration,
    /// The longest write since the round before.
    pub longest_write: Duration,
}

/// Measures the writes of the log, of which one is under way at a time.
///
/// It reports the last sync, not the longest recent one as [`disk::SyncEstimate`] does. The servers judge an idle disk by its last
/// report. If that showed a stall although quick syncs had followed, the stall would excuse the next hang of a leader.
#[derive(Debug, Default)]
pub struct WriteTimer {
    /// When the write under way began, and how many syncs it makes one after another.
    began: Option<(Moment, u32)>,
    longest_write: Duration,
    last_sync: Duration,
    /// When that sync ended.
    synced_at: Moment,
}

impl WriteTimer {
    /// The latencies are those of one of its `syncs`. Otherwise the first of several equally slow servers that needs more syncs would
    /// hand its leaderships to the others, just before those do the same.
    pub fn begin(&mut self, now: Moment, syncs: u32) {
        self.began = Some((now, syncs.max(1)));
    }

    /// Ends the write, and returns how long it has taken.
    pub fn end(&mut self, now: Moment, is_sync: bool) -> Duration {
        let each = self.elapsed(now);
        self.longest_write = self.longest_write.max(each);
        if is_sync {
            self.last_sync = each;
            self.synced_at = now;
        }
        self.began.take().map(|(began, _)| now.since(began)).unwrap_or_default()
    }

    /// Returns the latencies for one round of server heartbeats.
    pub fn take_latencies(&mut self, now: Moment) -> WriteLatencies {
        let current = self.elapsed(now);
        let recent = if now < self.synced_at + RECENT_MAX { self.last_sync } else { Duration::ZERO };
        let longest_write = std::mem::take(&mut self.longest_write).max(current);
        WriteLatencies { sync: recent.max(current), longest_write }
    }

    fn elapsed(&self, now: Moment) -> Duration {
        let Some((began, syncs)) = self.began else { return Duration::ZERO };
        // Until the write ends, it is not known which sync it is in. The first may be as slow as the last one before it.
        let elapsed = now.since(began);
        (elapsed / syncs).max(elapsed.min(self.last_sync))
    }
}

#[derive(Default)]
pub(super) struct OwnHealth {
    pub(super) monitor: HealthMonitor,
    pub(super) free_bytes: u64,
    pub(super) is_stopping: bool,
    /// It would reject publishers that another leader accepts.
    pub(super) is_over_limit: bool,
    pub(super) has_lost_hub: bool,
    pub(super) has_log_failed: bool,
    /// The problem that was last logged.
    logged: Option<HealthProblem>,
    step_down_due: Moment,
    /// Whether this server has announced that it leads nothing.
    has_withdrawn: bool,
    last_round: Option<Moment>,
    /// The first round after the last pause of this process.
    resumed: Option<Moment>,
    /// What the last round has told the others about the disk, and the same for the last round before that pause.
    latency: Duration,
    latency_before_pause: Duration,
}

pub(super) struct Review {
    pub(super) stats: ServerStats,
    pub(super) steps_down: bool,
    pub(super) claims: Option<Claims>,
}

impl OwnHealth {
    /// Compares this server with the `members` of its JetStream cluster that it hears.
    pub(super) fn review(&mut self, now: Now, measurements: Measurements<'_>, members: &[&ServerState]) -> Review {
        let Measurements { writes, operation, is_drained, cluster } = self.without_pause(measurements, now.mono);
        let hang = if operation > HANG_MIN { operation } else { Duration::ZERO };
        self.monitor.handle_own_sync(writes.sync);
        // Its successors are in its own cluster, so only their disks are a standard for its own.
        let neighbours = members.iter().filter(|member| member.cluster == cluster);
        self.monitor.handle_other_syncs(now.mono, neighbours.map(|member| member.sync_latency).collect());
        let voters = members.iter().filter(|member| member.votes_on_time());
        let clock_offsets: Vec<_> = voters.map(|member| member.clock_offset_nanos).collect();
        // A write can wait behind the syncs of a purge. If a single operation takes longer than this, `hang` shows it.
        let longest_sync = writes.longest_write.min(HANG_MIN).max(hang);
        self.monitor.handle_period(now.mono, longest_sync, &clock_offsets);
        self.log_problem();

        let is_draining = self.is_stopping || is_drained;
        let mut eligibility = self.monitor.eligibility();
        eligibility.avoids_leadership |= is_draining || self.is_over_limit || self.has_lost_hub;
        let steps_down = eligibility.avoids_leadership && now.mono >= self.step_down_due;
        if steps_down {
            self.step_down_due = now.mono + if is_draining { HEARTBEAT_INTERVAL } else { STEP_DOWN_INTERVAL };
        }

        self.latency = self.latency_for_others(measurements, now.mono);
        let stats = ServerStats {
            time: now.wall,
            free_bytes: self.free_bytes,
            sync_latency: self.latency,
            eligibility,
            is_draining,
            has_failed: self.has_log_failed,
            usage: None,
            usage_changes: None,
        };
        Review { stats, steps_down, claims: self.review_claims(hang, members, steps_down) }
    }

    /// Limits the measurements to the time since the last pause of this process.
    ///
    /// A pause often catches a thread in a sync, which then seems to have taken as long. The server would give up its
    /// leaderships for a disk that hangs, and lose the messages that have waited for it. This thread never waits for a disk, so a
    /// late round shows a pause.
    fn without_pause<'a>(&mut self, mut measurements: Measurements<'a>, now: Moment) -> Measurements<'a> {
        if self.last_round.replace(now).is_some_and(|last| now.since(last) > ROUND_MAX) {
            self.resumed = Some(now);
            self.latency_before_pause = self.latency;
        }
        if let Some(resumed) = self.resumed {
            let Measurements { writes, operation, .. } = &mut measurements;
            for duration in [&mut writes.sync, &mut writes.longest_write, operation] {
                *duration = now.since(resumed).min(*duration);
            }
        }
        measurements
    }

    /// Returns how slow the disk is. On shared storage, a report that is too low makes a leader take its own disk for the only slow one.
    fn latency_for_others(&self, Measurements { writes, operation, .. }: Measurements<'_>, now: Moment) -> Duration {
        // The others learn of a slow operation before it counts as hanging. In a stall, the thread of a follower may be caught in its
        // store, and never get to a write of the log.
        let slow_operation = if operation > disk::QUICK_SYNC_MAX { operation } else { Duration::ZERO };
        // A pause does not count, but what a sync has taken before it does.
        let limit = self.resumed.map_or(Duration::MAX, |resumed| self.latency_before_pause + now.since(resumed));
        writes.sync.max(slow_operation).min(limit)
    }

    /// Decides whether to speak for leaders that cannot speak for themselves.
    ///
    /// A leader whose thread hangs in a write never gets to its step-down. Its followers see a live server, so they would wait
    /// for as long as the disk hangs. They elect another leader when they hear that this one has ceased to lead. That is
    /// repeated with each step-down, because a new link begins with the true list. Without a willing successor, an election
    /// would gain nothing. What this server still leads when the disk responds is announced again.
    fn review_claims(&mut self, hang: Duration, members: &[&ServerState], steps_down: bool) -> Option<Claims> {
        let has_successor = members.iter().any(|member| !member.avoids_leadership);
        let withdraws = self.monitor.is_hanging(hang.saturating_sub(WITHDRAWAL_DELAY))
            && has_successor
            && !Bug::HangingLeaderKeepsClaims.is_on();
        let had_withdrawn = std::mem::replace(&mut self.has_withdrawn, withdraws);
        if withdraws {
            (steps_down || !had_withdrawn).then_some(Claims::Withdrawn)
        } else {
            had_withdrawn.then_some(Claims::Renewed)
        }
    }

    fn log_problem(&mut self) {
        let problem = self.monitor.health_problem();
        if problem == self.logged {
            return;
        }
        match &problem {
            Some(problem) => tracing::warn!("JetStream hands its leaderships to other servers: {problem}"),
            None => tracing::info!("JetStream can lead on this server again"),
        }
        self.logged = problem;
    }
}
