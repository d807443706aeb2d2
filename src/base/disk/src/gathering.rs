//! [`Gathering`]: lets a slow sync wait briefly for the clients that the last one has released.
//!
//! A waiting publisher sends its next message just after a sync has ended. If the next sync has begun by then for other publishers,
//! it waits for that one and for its own. So publishers fall into groups that take turns, and each message takes two syncs.
//!
//! A pause only helps if clients do return. Messages that arrive at random would just wait longer. So this first watches whether the
//! number of waiting clients regains its height soon after each sync, which costs them nothing, and pauses only while it mostly does.
//!
//! Watching is not enough for the Raft logs of several servers. While their syncs end at different times, the groups that another
//! server leads always seem late. A few pauses bring them into step. So pauses are also tried, ever more rarely, while the same number
//! of clients waits at the end of each sync.
//!
//! Overlapping syncs would need no pause. But Linux does not write a page again while it is being written, and small appends
//! share their page, so the second sync would mostly wait for the first.

use std::time::Duration;

use clock::Moment;

/// With faster syncs, clients need about as long to return as the sync takes.
const SLOW_SYNC: Duration = Duration::from_micros(700);
const PAUSE_MAX: Duration = Duration::from_millis(50);

/// A return in time adds one point. So pauses last only if more than three in four succeed.
const MISS_POINTS: u8 = 3;
const PAUSING_POINTS: u8 = 8;
const POINTS_MAX: u8 = 20;

/// Pauses are tried after these numbers of steady syncs, and then in each period. Trials that fail delay 5 syncs of 512, or 1 %.
const FIRST_TRIALS: [u32; 2] = [6, 24];
const TRIAL_PERIOD: u32 = 512;

/// The timing of one sequence of syncs, or of commits by a quorum.
#[derive(Clone, Debug, Default)]
pub struct Gathering {
    /// When the running sync began, or the last one ended.
    since: Moment,
    ended: Moment,
    /// When the number of clients last grew.
    grown: Moment,
    /// The longest pause in microseconds; 0 after a fast sync.
    pause_micros: u16,
    /// The clients that wait now.
    waiting: u16,
    /// The clients that waited when the last syncs ended, the latest first.
    heights: [u16; 3],
    /// The syncs in a row that have ended with about the same number of clients.
    steady: u32,
    /// Whether most clients of the last sync have returned within the length of a pause, made or not.
    has_returned: bool,
    confidence: Confidence,
}

/// How reliably clients have returned in time, in points.
#[derive(Clone, Copy, Debug, Default)]
struct Confidence(u8);

impl Confidence {
    /// A trial begins with this. If no client returns, it lasts for five syncs: at 20, 17, 14, 11 and 8 points.
    const FULL: Self = Self(POINTS_MAX);

    fn after_return(self) -> Self {
        Self(POINTS_MAX.min(self.0 + 1))
    }

    fn after_miss(self) -> Self {
        Self(self.0.saturating_sub(MISS_POINTS))
    }

    #[inline]
    fn allows_pauses(self) -> bool {
        self.0 >= PAUSING_POINTS
    }
}

impl Gathering {
    /// Notes that a sync begins while no other one runs.
    pub fn begin(&mut self, now: Moment) {
        self.since = now;
    }

    /// Notes that a sync has ended, before its clients are released.
    pub fn end(&mut self, now: Moment) {
        let took = now.since(self.since);
        self.since = now;
        // It has ended together with the one before, so no client could return in between.
        if self.waiting == 0 && now == self.ended {
            return;
        }
        if took < SLOW_SYNC {
            *self = Self { since: now, confidence: self.confidence.after_miss(), ..Self::default() };
            return;
        }
        // A single client shows nothing: no other one could begin a sync before it.
        if self.heights[0] > 1 {
            self.confidence =
                if self.has_returned { self.confidence.after_return() } else { self.confidence.after_miss() };
        }
        let is_steady = self.waiting > 1 && self.waiting.abs_diff(self.heights[0]) <= self.waiting / 32;
        self.steady = if is_steady { self.steady.wrapping_add(1) } else { 0 };
        let is_trial_due =
            is_steady && (FIRST_TRIALS.contains(&self.steady) || self.steady.is_multiple_of(TRIAL_PERIOD));
        if is_trial_due {
            self.confidence = Confidence::FULL;
        }
        self.ended = now;
        self.pause_micros = u16::try_from((took * 2 / 3).min(PAUSE_MAX).as_micros()).unwrap_or(u16::MAX);
        debug_assert!(self.pause_micros > 0 && self.pause() < took, "a pause costs less than the sync that it saves");
        self.heights = [self.waiting, self.heights[0], self.heights[1]];
        self.waiting = 0;
        self.has_returned = false;
    }

    /// Takes the number of clients that wait, for the running sync or for a later one. `waiting` is only called on a slow disk.
    #[inline]
    pub fn count(&mut self, now: Moment, waiting: impl FnOnce() -> usize) {
        if self.pause_micros == 0 {
            return;
        }
        let waiting = u16::try_from(waiting()).unwrap_or(u16::MAX);
        let has_grown = waiting > self.waiting;
        self.waiting = waiting;
        if has_grown {
            self.grown = now;
            self.has_returned |= self.has_most_of(self.heights[0]) && now <= self.ended + self.pause();
        }
    }

    /// Whether clients return so reliably that they should all share one sync at a time.
    pub fn is_active(&self) -> bool {
        self.confidence.allows_pauses() && self.expected() > 1
    }

    /// Returns until when the next sync waits, unless more clients arrive; `None` if it may begin.
    #[inline]
    pub fn pause_end(&self, now: Moment) -> Option<Moment> {
        if !self.is_active() || self.waiting >= self.expected() {
            return None;
        }
        let mut end = self.ended + self.pause();
        // The last few clients may have left. The others wait for them only while clients keep arriving.
        if self.has_most_of(self.expected()) {
            end = end.min(self.grown + self.pause() / 4);
        }
        (now < end).then_some(end)
    }

    fn pause(&self) -> Duration {
        Duration::from_micros(self.pause_micros.into())
    }

    /// A client that comes only once waits during two syncs at most, and is not expected again.
    fn expected(&self) -> u16 {
        self.heights.into_iter().min().unwrap_or(0)
    }

    fn has_most_of(&self, clients: u16) -> bool {
        self.waiting >= clients - clients / 16
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    const TICK: Duration = Duration::from_micros(20);

    /// Clients at one disk. All times are in ticks.
    #[derive(Clone, Copy)]
    struct Load {
        sync: u64,
        /// Clients that return after each response, within a tenth of a sync after `round_trip`.
        returning: u64,
        round_trip: u64,
        /// The mean time between clients that come once; 0 for none.
        random_gap: u64,
    }

    const SLOW: Load = Load { sync: 100, returning: 0, round_trip: 1, random_gap: 0 };

    /// Returns the mean waits of returning and of other clients, in hundredths of a sync.
    fn waits(load: Load, pauses: bool) -> [u64; 2] {
        let (mut gathering, mut arrivals, mut delays) = (Gathering::default(), Rng::seeded(1), Rng::seeded(2));
        let mut away: Vec<u64> = (0..load.returning).collect();
        let (mut queued, mut syncing) = (Vec::new(), Vec::<(usize, u64)>::new());
        let (mut sums, mut now, mut sync_end) = ([(0, 0); 2], Moment::default(), 0);
        for tick in 0..2000 * load.sync {
            now = now + TICK;
            if tick == sync_end && !syncing.is_empty() {
                gathering.end(now);
                for (kind, since) in syncing.drain(..) {
                    sums[kind] = (sums[kind].0 + tick - since, sums[kind].1 + 1);
                    away.extend((kind == 0).then(|| tick + load.round_trip + delays.below(load.sync / 10)));
                }
            }
            queued.extend(away.extract_if(.., |at| *at <= tick).map(|_| (0, tick)));
            queued.extend((load.random_gap > 0 && arrivals.below(load.random_gap) == 0).then_some((1, tick)));
            gathering.count(now, || queued.len() + syncing.len());
            if syncing.is_empty() && !queued.is_empty() && !(pauses && gathering.pause_end(now).is_some()) {
                gathering.begin(now);
                syncing = std::mem::take(&mut queued);
                sync_end = tick + load.sync;
            }
        }
        sums.map(|(ticks, count)| 100 * ticks / load.sync / count.max(1))
    }

    #[test]
    fn returning_clients_wait_for_one_sync_instead_of_two() {
        for (returning, round_trip) in [(2, 1), (9, 1), (50, 1), (50, 40)] {
            let load = Load { returning, round_trip, ..SLOW };
            let ([before, _], [after, _]) = (waits(load, false), waits(load, true));
            assert!(before > 150 && after < 110, "{returning} clients: {before} and {after}");
        }
        let [beside_others, _] = waits(Load { returning: 50, random_gap: 100, ..SLOW }, true);
        assert!(beside_others < 130, "{beside_others}");
    }

    #[test]
    fn clients_that_arrive_at_random_wait_no_longer() {
        for (returning, random_gap) in [(0, 2), (0, 5), (0, 20), (0, 50), (0, 100), (0, 400), (1, 50), (1, 400)] {
            let load = Load { returning, random_gap, ..SLOW };
            let ([_, before], [_, after]) = (waits(load, false), waits(load, true));
            assert!(after <= before + 2, "every {random_gap} ticks: {before} and {after}");
        }
    }

    #[test]
    fn nothing_waits_for_a_single_client_for_distant_ones_or_on_a_fast_disk() {
        let many = Load { returning: 9, ..SLOW };
        for load in [Load { returning: 1, ..SLOW }, Load { round_trip: 80, ..many }, Load { sync: 20, ..many }] {
            let ([before, _], [after, _]) = (waits(load, false), waits(load, true));
            assert!(after <= before + 2, "{before} and {after}");
        }
    }

    /// Returns for each sync whether a pause follows it, if the clients always arrive too late for one.
    fn pauses_for_late(clients_at: impl Fn(usize) -> usize) -> Vec<bool> {
        let (mut gathering, mut now) = (Gathering::default(), Moment::default());
        let pauses = |sync| {
            now = now + 100 * TICK;
            gathering.count(now, || clients_at(sync));
            gathering.end(now);
            gathering.pause_end(now).is_some()
        };
        (0..5000).map(pauses).collect()
    }

    #[test]
    fn pauses_are_tried_for_a_steady_number_of_clients_that_seem_late() {
        let pauses = pauses_for_late(|_| 9);
        // Several logs need a few pauses in a row to come into step.
        let trials = |syncs: &[bool]| syncs.split(|pauses| !pauses).filter(|run| run.len() >= 5).count();
        let count = |syncs: &[bool]| syncs.iter().filter(|pauses| **pauses).count();
        assert_eq!(count(&pauses[..5]), 0, "a short burst is not delayed");
        assert!(trials(&pauses[..15]) >= 1 && trials(&pauses[..40]) >= 2, "a steady load soon gets two trials");
        assert!(pauses.chunks(1000).all(|syncs| trials(syncs) > 0), "logs that fall out of step later get one too");
        assert!(count(&pauses[..200]) <= 10 && count(&pauses) < pauses.len() / 50, "trials that fail cost little");
    }

    #[test]
    fn no_pause_is_tried_for_a_changing_number_of_clients_or_a_single_one() {
        assert!(!pauses_for_late(|sync| 9 + sync % 3).contains(&true));
        assert!(!pauses_for_late(|_| 1).contains(&true));
    }
}
