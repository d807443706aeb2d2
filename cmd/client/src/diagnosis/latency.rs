//! Judges the durations that a server has measured. Each function returns the evidence of a problem.

use std::time::Duration;

use monitor_api::{DurationHistogram, Latency, ServerLatency};

use super::Observation;
use crate::quantity::{count, span};

/// Fewer durations may all belong to one short stall.
const SAMPLES_MIN: u64 = 3;
/// The limits for the median and the average. The alert rules in `configs` have the same.
const SYNC_MAX: Duration = Duration::from_millis(100);
const COMMIT_MAX: Duration = Duration::from_millis(500);
const TIMER_DELAY_MAX: Duration = Duration::from_millis(25);

/// The measurements of one server.
#[derive(Clone, Copy)]
pub(super) struct Measured<'a> {
    now: Option<&'a ServerLatency>,
    earlier: Option<&'a ServerLatency>,
}

impl<'a> Measured<'a> {
    pub(super) fn of(server: &str, now: &'a Observation, earlier: Option<&'a Observation>) -> Self {
        let latency = |at: &'a Observation| at.jsz(server)?.latency.as_ref();
        Self { now: latency(now), earlier: earlier.and_then(latency) }
    }

    pub(super) fn pauses(self) -> Option<String> {
        let (_, mean) = self.excess(|it| &it.timer_delay, TIMER_DELAY_MAX)?;
        Some(format!("it is paused or gets no CPU: its timers are {mean} late on average"))
    }

    pub(super) fn slow_syncs(self) -> Option<String> {
        let of_log = self.excess(|it| &it.log_sync, SYNC_MAX).map(|excess| ("Raft log", excess));
        let (files, (count, mean)) =
            of_log.or_else(|| Some(("streams", self.excess(|it| &it.store_sync, SYNC_MAX)?)))?;
        Some(format!("the last {count} syncs of its {files} took {mean} on average"))
    }

    pub(super) fn slow_commits(self) -> Option<String> {
        let (count, mean) = self.excess(|it| &it.commit, COMMIT_MAX)?;
        Some(format!("the last {count} took {mean} on average"))
    }

    /// Returns the number and the average of the recent durations if most exceed a limit, unless that has just ended.
    fn excess(self, kind: fn(&ServerLatency) -> &Latency, limit: Duration) -> Option<(String, String)> {
        let Latency { total, recent } = kind(self.now?);
        let exceeds = |durations: &DurationHistogram, percent| durations.percentile(percent) > Some(limit);
        let latest = self.earlier.map(|earlier| total.since(&kind(earlier).total));
        let has_ended = latest.is_some_and(|latest| latest.count() >= SAMPLES_MIN && !exceeds(&latest, 90));
        let mean = recent.mean().filter(|mean| *mean > limit)?;
        (recent.count() >= SAMPLES_MIN && exceeds(recent, 50) && !has_ended)
            .then(|| (count(recent.count()), span(mean)))
    }
}
