//! [`Timeline`]: when a leader has committed its entries. It serves only reports: the latency of commits, and the lag of members.

use std::time::Duration;

use clock::Moment;

use super::driver::Driver;
use crate::ids::LogIndex;

/// Commits within this time share a sample.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);
/// Above this number, older samples are merged.
const SAMPLES_MAX: usize = 64;

/// The commits that a leader has timed. It times one entry at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Commits {
    /// Their number in this term.
    pub count: u64,
    /// The moving average of the time from append to commit.
    pub latency: Duration,
}

/// An estimate of how far a member is behind. A leader knows only its own term, and the entries in its log at its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lag {
    /// The bytes of the committed entries that it lacks.
    pub bytes: u64,
    /// The time since the first of them was committed.
    pub time: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Timeline {
    commits: Commits,
    /// The entry that is being timed, and when it was appended.
    timed: Option<(LogIndex, Moment)>,
    /// The last and the last committed entry at the previous review.
    last: LogIndex,
    committed: LogIndex,
    /// From the one that the slowest member needs.
    samples: Vec<Sample>,
}

/// The entry that follows `after` was committed `at` this time, and the log had `bytes` before it.
#[derive(Clone, Copy, Debug)]
struct Sample {
    after: LogIndex,
    at: Moment,
    bytes: u64,
}

impl Timeline {
    /// Notes what was appended and committed since the last call.
    pub(super) fn review(&mut self, driver: &Driver, now: Moment) {
        let last = driver.last();
        let committed = driver.committed();
        if let Some((_, appended)) = self.timed.take_if(|(index, _)| *index <= committed) {
            let took = now.since(appended);
            let Commits { count, latency } = self.commits;
            driver.settings.commit_latency.record(now, took);
            self.commits =
                Commits { count: count + 1, latency: if count == 0 { took } else { (latency * 3 + took) / 4 } };
        }
        if std::mem::replace(&mut self.last, last).max(committed) < last {
            self.timed.get_or_insert((last, now));
        }
        let after = std::mem::replace(&mut self.committed, committed);
        if after < committed && self.samples.last().is_none_or(|it| now >= it.at + SAMPLE_INTERVAL) {
            let window = driver.node.store();
            let slowest =
                driver.node.raft.prs().iter().map(|(_, progress)| progress.matched).min().unwrap_or(committed);
            self.add(Sample { after, at: now, bytes: window.bytes_through(after.max(window.start().index)) }, slowest);
            let raft = &driver.node.raft;
            for (_, progress) in raft.prs().iter().filter(|(peer, _)| **peer != raft.id) {
                driver.settings.follower_lag.record(now, self.lag(driver, progress.matched, now));
            }
        }
    }

    pub(super) fn commits(&self) -> Commits {
        self.commits
    }

    /// Returns the lag of a member that has the entries up to `matched`.
    pub(super) fn lag(&self, driver: &Driver, matched: LogIndex, now: Moment) -> Lag {
        let window = driver.node.store();
        let committed = driver.committed();
        let Some(sample) = self.samples.get(self.position(matched)).filter(|_| matched < committed) else {
            return Lag::default();
        };
        let in_log = if matched >= window.start().index { window.bytes_through(matched) } else { 0 };
        // A member that has joined with an empty log lacks everything.
        let sampled = if sample.after <= matched { sample.bytes } else { 0 };
        Lag { bytes: window.bytes_through(committed).saturating_sub(in_log.max(sampled)), time: now.since(sample.at) }
    }

    /// Returns the place of the sample that covers the entry after `matched`, or else of the oldest one.
    fn position(&self, matched: LogIndex) -> usize {
        self.samples.partition_point(|sample| sample.after <= matched).saturating_sub(1)
    }

    fn add(&mut self, sample: Sample, slowest: LogIndex) {
        self.samples.push(sample);
        self.samples.drain(..self.position(slowest));
        if self.samples.len() > SAMPLES_MAX {
            // Drop the one that leaves the smallest gap for its age, so that all lags have about the same relative error.
            let age = |place: usize| sample.at.since(self.samples[place].at).as_millis();
            let densest = (1..SAMPLES_MAX).min_by_key(|place| age(place - 1) * 1024 / age(place + 1).max(1));
            self.samples.remove(densest.unwrap_or(1));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_samples_cover_a_long_lag_and_go_when_it_ends() {
        let mut timeline = Timeline::default();
        let sample = |second: u64| Sample { after: second, at: Moment::from_nanos(second * 1_000_000_000), bytes: 0 };
        (0..=10_000).for_each(|second| timeline.add(sample(second), 7));
        assert_eq!((timeline.samples.len(), timeline.samples[0].after), (SAMPLES_MAX, 7));
        for lag in 1..9_990 {
            let estimate = 10_000 - timeline.samples[timeline.position(10_000 - lag)].after;
            assert!((lag..=lag * 5 / 4).contains(&estimate), "{estimate} for {lag}");
        }
        timeline.add(sample(10_001), 10_001);
        assert_eq!(timeline.samples.len(), 1);
    }
}
