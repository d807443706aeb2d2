//! [`ClusterClock`]: the wall-clock time by which a server of a cluster runs its streams.
//!
//! The time of a stream's log never goes back, and messages expire by it. So a clock that is an hour ahead for a moment would
//! remove messages an hour early, and leave its time in the log for an hour. A server therefore follows a jump of its wall clock
//! only when most servers confirm it. Until then, it adds monotonic time to the last time that it has trusted.
//!
//! A clock that was wrong before the start shows no jump. So the time is *in doubt* until most servers have agreed on it. A server
//! then runs by the earliest clock that it knows, with which nothing is due too soon.
//!
//! A server that reaches only a minority stays in doubt until it reaches a majority. A leafnode that reaches no server at all
//! trusts its own clock after a minute, unless another server has contradicted that clock since the start.

use std::time::Duration;

use clock::{Moment, Now, Timestamp};

use crate::bugs::Bug;
use crate::health_monitor::CLOCK_OFFSET_MAX;

/// A change by no more is not a jump: time servers adjust clocks in small steps, and reading both clocks takes time.
const STEP_MAX: Duration = Duration::from_secs(1);

/// A server that hears no other follows a jump that has lasted this long. It may be the only one of its cluster.
const ALONE_WAIT: Duration = Duration::from_secs(60);

/// What a wall clock showed, or would have shown, when this server's monotonic time began. It changes only if that clock is set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClockOrigin(pub Timestamp);

impl ClockOrigin {
    /// Returns the origin of the clock that shows `now.wall` at this server's `now.mono`.
    pub fn of(now: Now) -> Self {
        Self(now.wall - now.mono.since(Moment::default()))
    }

    /// Returns `now`, with the time of this clock if the wall clock has jumped away from it.
    #[inline]
    pub fn correct(self, now: Now) -> Now {
        let wall = self.0 + now.mono.since(Moment::default());
        if distance(wall, now.wall) > STEP_MAX { Now { wall, ..now } } else { now }
    }

    fn distance(self, other: Self) -> Duration {
        distance(self.0, other.0)
    }
}

fn distance(one: Timestamp, other: Timestamp) -> Duration {
    Duration::from_nanos(one.nanos().abs_diff(other.nanos()))
}

/// Decides which origin a server trusts.
#[derive(Clone, Debug)]
pub(crate) struct ClusterClock {
    trusted: ClockOrigin,
    /// Whether most servers have agreed with it. A clock that was wrong before the start shows no jump.
    is_compared: bool,
    /// Since when the wall clock differs from it while no other server is live.
    alone_since: Option<Moment>,
    /// How many servers the cluster has by the configuration, which may name too few or too many.
    members: usize,
    /// How many it has by its metadata; 0 if that is unknown, and on a leafnode, which may stay alone.
    pub(crate) voters: usize,
    /// Until when it waits for another server. `None` once most of the members have confirmed the time.
    unconfirmed: Option<Moment>,
    /// The earliest clock, and how far the latest is ahead of it.
    doubt: Option<(ClockOrigin, Duration)>,
}

impl ClusterClock {
    /// Begins with the wall clock, in doubt.
    pub(crate) fn new(now: Now) -> Self {
        let trusted = ClockOrigin::of(now);
        Self {
            trusted,
            is_compared: false,
            alone_since: None,
            members: 1,
            voters: 0,
            unconfirmed: Some(now.mono + ALONE_WAIT),
            doubt: Some((trusted, Duration::ZERO)),
        }
    }

    /// Begins the wait for so many other servers.
    pub(crate) fn expect(&mut self, others: usize, now: Moment) {
        self.members = others + 1;
        self.unconfirmed = Some(now + ALONE_WAIT);
    }

    pub(crate) fn trusted(&self) -> ClockOrigin {
        self.doubt.map_or(self.trusted, |(earliest, _)| earliest)
    }

    /// While the time is in doubt, returns how far the latest clock is ahead of it.
    pub(crate) fn doubt(&self) -> Option<Duration> {
        self.doubt.map(|(_, spread)| spread)
    }

    /// Takes the system's clocks, and the origins of the other live servers' system clocks.
    pub(crate) fn review(&mut self, now: Now, others: &[ClockOrigin]) {
        let own = ClockOrigin::of(now);
        let trusted = self.trusted;
        let is_majority = |count: usize| count * 2 > others.len() + 1;
        let has_jumped = own.distance(trusted) > STEP_MAX;
        self.alone_since = (has_jumped && others.is_empty()).then(|| self.alone_since.unwrap_or(now.mono));
        let confirming = others.iter().filter(|other| other.distance(own) < other.distance(trusted)).count();
        if !has_jumped || (confirming > 0 && is_majority(confirming + 1)) || Bug::ClockJumpFollowed.is_on() {
            self.trusted = own;
        } else if self.alone_since.is_some_and(|since| now.mono >= since + ALONE_WAIT) {
            self.trusted = own;
            self.is_compared = false;
        }
        if !self.is_compared {
            self.compare(now, others);
        }
        debug_assert!(!self.is_compared || self.doubt.is_none(), "only a comparison ends a doubt");
    }

    /// Returns the earliest clock, and how far the latest is ahead of it. A jump of its own clock that it has seen does not count.
    fn range(&self, others: &[ClockOrigin]) -> (ClockOrigin, Duration) {
        let earliest = others.iter().copied().fold(self.trusted, Ord::min);
        let spread = earliest.distance(others.iter().copied().fold(self.trusted, Ord::max));
        if spread > CLOCK_OFFSET_MAX { (earliest, spread) } else { (self.trusted, Duration::ZERO) }
    }

    /// Compares the clock with the median of all.
    fn compare(&mut self, now: Now, others: &[ClockOrigin]) {
        let mut all = [others, &[ClockOrigin::of(now)]].concat();
        all.sort_unstable();
        let median = all[all.len() / 2];
        let agreeing = all.iter().filter(|it| it.distance(median) <= CLOCK_OFFSET_MAX).count();
        let members = if self.voters > 1 { self.voters } else { self.members };
        if agreeing > 1 && agreeing * 2 > all.len().max(members) {
            // The configuration may not name all servers, so two can still be outvoted.
            self.is_compared = all.len() > 2;
            self.unconfirmed = None;
            if self.trusted.distance(median) > CLOCK_OFFSET_MAX {
                self.trusted = median;
            }
        }
        self.doubt = match self.unconfirmed {
            Some(_) if agreeing < all.len() => Some(self.range(others)),
            // A server that has contradicted this one is no less right when it is gone.
            Some(until) if others.is_empty() => {
                self.doubt.filter(|(_, spread)| self.voters > 1 || now.mono < until || !spread.is_zero())
            }
            Some(_) if self.voters > 1 => Some((self.trusted, Duration::ZERO)),
            Some(_) | None => None,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The clocks after some seconds, with a wall clock that is off by `error` seconds.
    fn at(seconds: u64, error: i64) -> Now {
        let span = Duration::from_secs(seconds);
        Now { wall: Timestamp::from_nanos((1_000_000 + error) * 1_000_000_000) + span, mono: Moment::default() + span }
    }

    fn time(clock: &mut ClusterClock, now: Now, errors: &[i64]) -> Now {
        let others = Vec::from_iter(errors.iter().map(|error| ClockOrigin::of(at(0, *error))));
        clock.review(now, &others);
        clock.trusted().correct(now)
    }

    #[test]
    fn a_jump_counts_only_if_most_servers_confirm_it() {
        for error in [3600, -3600, 5] {
            let clock = &mut ClusterClock::new(at(0, 0));
            assert_eq!(clock.trusted().correct(at(1, error)), at(1, 0), "also before the next review");
            for others in [&[0, 0][..], &[0], &[], &[0, 0, error], &[0, 0, 0, error]] {
                assert_eq!(time(clock, at(2, error), others), at(2, 0));
            }
            assert_eq!(time(clock, at(9000, error), &[0, 0]), at(9000, 0));
            assert_eq!(time(clock, at(9001, error), &[0, error]), at(9001, error));
            assert_eq!(time(clock, at(9002, 0), &[0, 0]), at(9002, 0));
        }
    }

    #[test]
    fn a_server_that_starts_with_a_wrong_clock_takes_the_time_of_the_others() {
        let clock = &mut ClusterClock::new(at(0, 3600));
        assert_eq!((time(clock, at(0, 3600), &[]), clock.doubt()), (at(0, 3600), Some(Duration::ZERO)));
        assert_eq!(time(clock, at(1, 3600), &[0]), at(1, 0));
        assert_eq!(clock.doubt(), Some(Duration::from_secs(3600)), "either of two may be wrong");
        assert_eq!((time(clock, at(2, 3600), &[0, 0]), clock.doubt()), (at(2, 0), None));
        assert_eq!(time(clock, at(3, 3600), &[-20, -20]), at(3, 0), "server heartbeats have waited");
    }

    #[test]
    fn a_server_without_others_follows_a_jump_that_lasts() {
        let clock = &mut ClusterClock::new(at(0, 0));
        assert_eq!(time(clock, at(1, 0), &[0, 0]), at(1, 0));
        assert_eq!(time(clock, at(2, 3600), &[]), at(2, 0));
        assert_eq!(time(clock, at(62, 3600), &[]), at(62, 3600));
        assert_eq!(time(clock, at(63, 3600), &[0, 0]), at(63, 0));
    }

    #[test]
    fn only_a_majority_of_the_members_ends_a_doubt() {
        let clock = &mut ClusterClock::new(at(0, -3600));
        clock.expect(4, Moment::default());
        for others in [&[-3600, 0][..], &[], &[-3600, 0, 0]] {
            assert_eq!(time(clock, at(100, -3600), others), at(100, -3600));
            assert_eq!(clock.doubt(), Some(Duration::from_secs(3600)));
        }
        assert_eq!((time(clock, at(101, -3600), &[-3600, 0, 0, 0]), clock.doubt()), (at(101, 0), None));
    }

    #[test]
    fn a_minority_of_the_voters_stays_in_doubt_although_it_agrees() {
        let clock = &mut ClusterClock::new(at(0, 3600));
        clock.expect(1, Moment::default());
        clock.voters = 5;
        for others in [&[][..], &[3600]] {
            time(clock, at(100, 3600), others);
            assert_eq!(clock.doubt(), Some(Duration::ZERO));
        }
        assert_eq!((time(clock, at(101, 3600), &[3600, 0, 0, 0]), clock.doubt()), (at(101, 0), None));
    }

    #[test]
    fn a_jump_during_a_doubt_is_not_followed() {
        let clock = &mut ClusterClock::new(at(0, 0));
        assert_eq!((time(clock, at(1, -3600), &[0]), clock.doubt()), (at(1, 0), Some(Duration::ZERO)));
    }
}
