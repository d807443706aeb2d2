//! The `raft-heartbeat` thread: checks this server's disk and clock, sends server heartbeats, and writes the items that
//! links have gathered.
//!
//! It never waits for a disk. Otherwise a slow sync would make the other servers take this one for offline.

use std::time::Duration;

use clock::Moment;
use parking_lot::{Condvar, Mutex};
use raft_group::{
    DiskSpace, HEARTBEAT_INTERVAL, HealthMonitor, HealthProblem, HostInput, LeaderEligibility, ServerStats,
};
use server_core::Batch;

use crate::node::Node;

/// How often the leaders on a server that avoids leadership try to hand over.
const STEP_DOWN_INTERVAL: Duration = Duration::from_secs(1);

/// The health of this server, and what wakes the server heartbeat thread.
#[derive(Default)]
pub(crate) struct Health {
    state: Mutex<State>,
    changed: Condvar,
    pub(crate) timer_delay: raft_group::LatencyRecorder,
}

#[derive(Default)]
struct State {
    health_monitor: HealthMonitor,
    free_bytes: u64,
    is_draining: bool,
    is_over_limit: bool,
    has_lost_hub: bool,
    /// The problem that was last logged.
    logged: Option<HealthProblem>,
    step_down_due: Moment,
    /// Whether the other servers were told that this one leads nothing, because its disk hangs.
    has_disclaimed: bool,
    is_heartbeat_due: bool,
    /// When a link has gathered items for long enough.
    links_due: Option<Moment>,
    has_stopped: bool,
}

impl Health {
    pub(crate) fn health_problem(&self) -> Option<HealthProblem> {
        self.state.lock().health_monitor.health_problem()
    }

    pub(crate) fn handle_space(&self, space: DiskSpace, free_inodes: Option<u64>) {
        let mut state = self.state.lock();
        let before = state.health_monitor.eligibility();
        state.free_bytes = space.free_bytes;
        state.health_monitor.handle_space(space);
        state.health_monitor.handle_inodes(free_inodes);
        if state.health_monitor.eligibility() != before {
            drop(state);
            self.wake();
        }
    }

    /// Sets whether this server should hand its leaderships to servers that still reach their hub.
    pub(crate) fn set_lost_hub(&self, has_lost_hub: bool) {
        if std::mem::replace(&mut self.state.lock().has_lost_hub, has_lost_hub) == has_lost_hub {
            return;
        }
        if has_lost_hub {
            tracing::warn!("JetStream hands its leaderships to other servers: a leafnode remote has lost its hub");
        } else {
            tracing::info!("JetStream can lead on this server again: its leafnode remotes are connected");
        }
        self.wake();
    }

    /// Has the next server heartbeat sent now.
    pub(crate) fn wake(&self) {
        self.state.lock().is_heartbeat_due = true;
        self.changed.notify_one();
    }

    /// Has the items written that links have gathered, at this time or earlier.
    pub(crate) fn write_links_at(&self, at: Moment) {
        let mut state = self.state.lock();
        if state.links_due.is_none_or(|due| at < due) {
            state.links_due = Some(at);
            drop(state);
            self.changed.notify_one();
        }
    }

    pub(crate) fn stop(&self) {
        self.state.lock().has_stopped = true;
        self.wake();
    }
}

impl Node {
    /// Makes this server hand over its leaderships, and take new ones only if no other server can.
    pub fn set_draining(&self) {
        self.health.state.lock().is_draining = true;
        self.health.wake();
    }

    /// Sets whether this server stores more than its limits allow. It then leads only if no other server can, because it would
    /// reject publishers. Returns the previous value.
    pub fn set_over_limit(&self, is_over_limit: bool) -> bool {
        std::mem::replace(&mut self.health.state.lock().is_over_limit, is_over_limit)
    }

    /// Whether the disk is so full that publishers are rejected.
    pub fn lacks_space(&self) -> bool {
        self.liveness().lacks_space(self.id)
    }

    /// Sends one round of server heartbeats, and waits for the next. Returns false after the stop.
    pub(crate) fn run_heartbeats(&self, batch: &mut Batch) -> bool {
        let (now, _diskless) = (self.clock.now(), disk::Diskless::begin());
        let hang = disk::hanging_for().unwrap_or_default();
        let (sync_latency, longest_write) = self.logs.disk.take_latencies(now.mono);
        let (sync_latency, longest_write) = (sync_latency.max(hang), longest_write.max(hang));
        let mut others = self.servers();
        others.retain(|it| self.is_live(it.id) && !it.is_foreign);
        let clock_offsets = self.clock_offsets(now.mono);

        let mut state = self.health.state.lock();
        // Its successors are in its own cluster.
        let cluster = &self.published.view().info.cluster;
        let neighbours = others.iter().filter(|it| it.cluster == *cluster);
        state.health_monitor.handle_other_syncs(now.mono, neighbours.map(|it| it.sync_latency).collect());
        state.health_monitor.handle_period(now.mono, longest_write, &clock_offsets);
        let has_successor = state.health_monitor.is_slow(hang) && others.iter().any(|it| !it.avoids_leadership);
        let (health_problem, eligibility) = (state.health_monitor.health_problem(), state.health_monitor.eligibility());
        let is_news = std::mem::replace(&mut state.logged, health_problem.clone()) != health_problem;
        let is_draining = state.is_draining || self.published.is_drained();
        let avoids_leadership =
            eligibility.avoids_leadership || is_draining || state.is_over_limit || state.has_lost_hub;
        let eligibility = LeaderEligibility { avoids_leadership, ..eligibility };
        let steps_down = eligibility.avoids_leadership && now.mono >= state.step_down_due;
        if steps_down {
            state.step_down_due = now.mono + if is_draining { HEARTBEAT_INTERVAL } else { STEP_DOWN_INTERVAL };
        }
        let disclaims = has_successor && (steps_down || !state.has_disclaimed);
        let reclaims = std::mem::replace(&mut state.has_disclaimed, has_successor) && !has_successor;
        let (free_bytes, has_failed) = (state.free_bytes, self.has_failed());
        drop(state);

        let stats =
            ServerStats { time: now.wall, free_bytes, sync_latency, eligibility, is_draining, has_failed, usage: None };
        let silence_ends = self.send_heartbeats(stats, now.mono);
        match health_problem.filter(|_| is_news) {
            Some(health_problem) => {
                tracing::warn!("JetStream hands its leaderships to other servers: {health_problem}")
            }
            None if is_news => tracing::info!("JetStream can lead on this server again"),
            None => {}
        }
        if steps_down {
            self.notify_some(self.led_streams(), || HostInput::StepDown);
        }
        if disclaims || reclaims {
            self.repeat_leaderships(reclaims);
        }
        self.owners.drop_expired(now.mono);
        self.review_relay();

        let due = silence_ends.into_iter().fold(now.mono + HEARTBEAT_INTERVAL, Moment::min);
        // A CPU limit pauses a process at fixed intervals, and the heartbeats could always fall between two pauses.
        let probe = now.mono + due.since(now.mono) / 1000 * batch.rng.below(1000) as u32;
        let mut delay = Duration::ZERO;
        for until in [probe, due] {
            let is_called = self.wait_for_heartbeat(until);
            delay = delay.max(self.clock.mono().since(until));
            if is_called {
                break;
            }
        }
        self.health.timer_delay.record(self.clock.mono(), delay);
        !self.health.state.lock().has_stopped
    }

    /// Waits until `due` or a call for a server heartbeat, and meanwhile writes what links have gathered. Returns true after a call.
    fn wait_for_heartbeat(&self, due: Moment) -> bool {
        loop {
            let (mut state, now) = (self.health.state.lock(), self.clock.mono());
            if state.is_heartbeat_due || now >= due {
                return std::mem::take(&mut state.is_heartbeat_due);
            }
            if state.links_due.take_if(|at| *at <= now).is_some() {
                drop(state);
                self.links.for_each_member(|_, link| {
                    link.write_gathered(now).into_iter().for_each(|at| self.health.write_links_at(at));
                });
            } else {
                let until = state.links_due.map_or(due, |at| at.min(due));
                self.health.changed.wait_for(&mut state, until.since(now));
            }
        }
    }
}
