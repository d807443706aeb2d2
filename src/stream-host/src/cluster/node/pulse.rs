//! The pulse thread: it judges this server's disk and clock, sends pulses and what links have gathered, and never waits for a disk.

use std::time::Duration;

use clock::Moment;
use parking_lot::{Condvar, Mutex};
use raft_group::{Condition, DiskSpace, Figures, Fitness, HostInput, PULSE_INTERVAL, Trouble};
use server_core::Batch;

use super::Node;

/// How often the leaders on a reluctant server try to hand over.
const STEP_DOWN_INTERVAL: Duration = Duration::from_secs(1);

/// The condition of this server, and what wakes the pulse thread.
#[derive(Default)]
pub(super) struct Health {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    condition: Condition,
    free_bytes: u64,
    is_draining: bool,
    is_over_limit: bool,
    /// The trouble that was last logged.
    logged: Option<Trouble>,
    step_down_due: Moment,
    is_pulse_due: bool,
    /// When a link has gathered items for long enough.
    links_due: Option<Moment>,
    has_stopped: bool,
}

impl Health {
    pub(super) fn trouble(&self) -> Option<Trouble> {
        self.state.lock().condition.trouble()
    }

    pub(super) fn handle_space(&self, space: DiskSpace) {
        let mut state = self.state.lock();
        let before = state.condition.fitness();
        state.free_bytes = space.free_bytes;
        state.condition.handle_space(space);
        if state.condition.fitness() != before {
            drop(state);
            self.wake();
        }
    }

    /// Has the next pulse sent now.
    pub(super) fn wake(&self) {
        self.state.lock().is_pulse_due = true;
        self.changed.notify_one();
    }

    /// Has the items written that links have gathered, at this time or earlier.
    pub(super) fn write_links_at(&self, at: Moment) {
        let mut state = self.state.lock();
        if state.links_due.is_none_or(|due| at < due) {
            state.links_due = Some(at);
            drop(state);
            self.changed.notify_one();
        }
    }

    pub(super) fn stop(&self) {
        self.state.lock().has_stopped = true;
        self.wake();
    }
}

impl Node {
    /// Makes this server hand over its leaderships, and take new ones only if no other server can.
    pub(crate) fn set_draining(&self) {
        self.health.state.lock().is_draining = true;
        self.health.wake();
    }

    /// Sets whether this server stores more than its limits allow. It then leads only if no other server can, because it would
    /// reject publishers. Returns the previous value.
    pub(crate) fn set_over_limit(&self, is_over_limit: bool) -> bool {
        std::mem::replace(&mut self.health.state.lock().is_over_limit, is_over_limit)
    }

    /// Whether the disk is so full that publishers are rejected.
    pub(crate) fn lacks_space(&self) -> bool {
        self.liveness().lacks_space(self.id)
    }

    /// Sends one round of pulses, and waits for the next. Returns false after the stop.
    pub(super) fn run_pulses(&self, _: &mut Batch) -> bool {
        let now = self.clock.now();
        let (sync_latency, longest_write) = self.logs.disk.take_latencies(now.mono);
        let clock_offsets = self.clock_offsets(now.mono);

        let mut state = self.health.state.lock();
        state.condition.handle_period(now.mono, longest_write, &clock_offsets);
        let (trouble, fitness) = (state.condition.trouble(), state.condition.fitness());
        let is_news = std::mem::replace(&mut state.logged, trouble.clone()) != trouble;
        let is_reluctant = fitness.is_reluctant || state.is_draining || state.is_over_limit;
        let fitness = Fitness { is_reluctant, ..fitness };
        let steps_down = fitness.is_reluctant && now.mono >= state.step_down_due;
        if steps_down {
            state.step_down_due = now.mono + if state.is_draining { PULSE_INTERVAL } else { STEP_DOWN_INTERVAL };
        }
        let (free_bytes, is_draining, has_failed) = (state.free_bytes, state.is_draining, self.has_failed());
        drop(state);

        let figures =
            Figures { time: now.wall, free_bytes, sync_latency, fitness, is_draining, has_failed, usage: None };
        let silence_ends = self.send_pulses(figures, now.mono);
        match trouble.filter(|_| is_news) {
            Some(trouble) => tracing::warn!("JetStream hands its leaderships to other servers: {trouble}"),
            None if is_news => tracing::info!("JetStream can lead on this server again"),
            None => {}
        }
        if steps_down {
            self.tell_some(self.led_streams(), || HostInput::StepDown);
        }
        self.owners.drop_expired(now.mono);

        let due = silence_ends.into_iter().fold(now.mono + PULSE_INTERVAL, Moment::min);
        self.wait_for_pulse(due)
    }

    /// Waits until `due` or a call for a pulse, and meanwhile writes what links have gathered. Returns false after the stop.
    fn wait_for_pulse(&self, due: Moment) -> bool {
        loop {
            let (mut state, now) = (self.health.state.lock(), self.clock.mono());
            if std::mem::take(&mut state.is_pulse_due) || now >= due {
                return !state.has_stopped;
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
