//! The `raft-heartbeat` thread: measures this server's disk, runs the rounds of server heartbeats, and writes the items that
//! links have gathered.
//!
//! It never waits for a disk. Otherwise a slow sync would make the other servers take this one for offline.

use std::time::Duration;

use clock::Moment;
use parking_lot::{Condvar, Mutex};
use raft_group::{HostInput, LatencyRecorder, Measurements};
use server_core::Batch;

use crate::node::Node;

/// What wakes the thread.
#[derive(Default)]
pub(crate) struct HeartbeatTimer {
    state: Mutex<State>,
    changed: Condvar,
    /// By how much the thread wakes up late.
    pub(crate) delay: LatencyRecorder,
}

#[derive(Default)]
struct State {
    is_heartbeat_due: bool,
    /// When a link has gathered items for long enough.
    links_due: Option<Moment>,
    has_stopped: bool,
}

impl HeartbeatTimer {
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
    /// Sends one round of server heartbeats, and waits for the next. Returns false after the stop.
    pub(crate) fn run_heartbeats(&self, batch: &mut Batch) -> bool {
        let _diskless = disk::Diskless::begin();
        let now = self.clock.mono();
        let cluster = self.published.view().info.cluster.clone();
        let measurements = Measurements {
            writes: self.logs.disk.take_latencies(now),
            operation: disk::waiting_for(),
            is_drained: self.published.is_drained(),
            cluster: &cluster,
        };
        let round = self.with_core(|core, context| core.run_heartbeats(context, measurements));
        if round.steps_down {
            let led = self.leaders.read().streams_of(self.id);
            self.notify_some(led, || HostInput::StepDown);
        }
        if let Some(claims) = round.claims {
            self.repeat_leaderships(claims);
        }
        self.owners.early.lock().drop_expired(now);
        self.review_relay();

        // A CPU limit pauses a process at fixed intervals, and the heartbeats could always fall between two pauses.
        let probe = now + round.next.since(now) / 1000 * batch.rng.below(1000) as u32;
        let mut delay = Duration::ZERO;
        for until in [probe, round.next] {
            let is_called = self.wait_for_heartbeat(until);
            delay = delay.max(self.clock.mono().since(until));
            if is_called {
                break;
            }
        }
        self.heartbeat_timer.delay.record(self.clock.mono(), delay);
        !self.heartbeat_timer.state.lock().has_stopped
    }

    /// Waits until `due` or a call for a server heartbeat, and meanwhile writes what links have gathered. Returns true after a call.
    fn wait_for_heartbeat(&self, due: Moment) -> bool {
        loop {
            let mut state = self.heartbeat_timer.state.lock();
            let now = self.clock.mono();
            if state.is_heartbeat_due || now >= due {
                return std::mem::take(&mut state.is_heartbeat_due);
            }
            if state.links_due.take_if(|at| *at <= now).is_some() {
                drop(state);
                for (_, link) in self.links.load_full().members() {
                    if let Some(at) = link.write_gathered(now) {
                        self.heartbeat_timer.write_links_at(at);
                    }
                }
            } else {
                let until = state.links_due.map_or(due, |at| at.min(due));
                self.heartbeat_timer.changed.wait_for(&mut state, until.since(now));
            }
        }
    }
}
