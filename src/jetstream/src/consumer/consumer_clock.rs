//! [`ConsumerClock`]: the time that a consumer compares, and the time that it stores.
//!
//! Waits are measured in monotonic time ([`Moment`]), which cannot be set. Times that are needed after a restart are stored
//! as wall-clock time ([`Timestamp`]), because monotonic time starts at 0 with each start of the server.

use std::time::Duration;

use clock::{Moment, Now, Timestamp};

/// If the two clocks differ by less than this, the wall clock was not set: a thread can be interrupted between reading one clock
/// and the other, and time servers adjust the wall clock in small steps.
pub(super) const CHANGE_MIN: Duration = Duration::from_millis(250);

/// Monotonic time, and what the wall clock shows at each moment of it.
#[derive(Debug)]
pub(super) struct ConsumerClock {
    latest: Moment,
    /// The wall-clock time at which monotonic time began, in nanoseconds.
    origin_nanos: i64,
}

impl ConsumerClock {
    pub(super) fn new(now: Now) -> Self {
        Self { latest: now.mono, origin_nanos: origin_nanos(now) }
    }

    /// The time that deadlines are compared with. It never goes back: threads read the time before they wait for the stream,
    /// so an older time can follow a newer one.
    pub(super) fn read(&mut self, now: Now) -> Moment {
        self.latest = self.latest.max(now.mono);
        self.latest
    }

    /// Notices that the wall clock was set. Returns the change in nanoseconds, by which the caller changes stored times.
    pub(super) fn follow_wall_clock(&mut self, now: Now) -> Option<i64> {
        let change = origin_nanos(now).saturating_sub(self.origin_nanos);
        if Duration::from_nanos(change.unsigned_abs()) < CHANGE_MIN {
            return None;
        }
        self.origin_nanos = self.origin_nanos.saturating_add(change);
        Some(change)
    }

    /// The time to store for a moment.
    pub(super) fn to_wall(&self, at: Moment) -> Timestamp {
        let nanos = i64::try_from(at.nanos()).unwrap_or(i64::MAX);
        Timestamp::from_nanos(self.origin_nanos.saturating_add(nanos))
    }

    /// The moment of a stored time; the beginning of monotonic time if it was before that.
    pub(super) fn to_moment(&self, wall: Timestamp) -> Moment {
        let nanos = wall.nanos().saturating_sub(self.origin_nanos);
        Moment::from_nanos(u64::try_from(nanos).unwrap_or(0))
    }
}

fn origin_nanos(now: Now) -> i64 {
    now.wall.nanos().saturating_sub(i64::try_from(now.mono.nanos()).unwrap_or(i64::MAX))
}

/// The earlier of two deadlines. Deadlines are compared after every input, and this takes a fraction of the instructions of
/// `flatten` and `min`.
#[inline]
pub(super) fn earliest(one: Option<Moment>, other: Option<Moment>) -> Option<Moment> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.min(other)),
        _ => one.or(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(wall: i64, mono: u64) -> Now {
        Now { wall: Timestamp::from_nanos(wall), mono: Moment::from_nanos(mono) }
    }

    #[test]
    fn an_older_time_that_comes_later_changes_nothing() {
        let mut clock = ConsumerClock::new(at(5_000, 1_000));
        for now in [at(5_500, 1_500), at(5_200, 1_200), at(5_300, 1_300)] {
            assert_eq!((clock.follow_wall_clock(now), clock.read(now)), (None, Moment::from_nanos(1_500)));
        }
        assert_eq!(clock.to_wall(Moment::from_nanos(2_000)), Timestamp::from_nanos(6_000));
    }

    #[test]
    fn stored_times_follow_a_wall_clock_that_is_set() {
        let hour = 3_600_000_000_000;
        let mut clock = ConsumerClock::new(at(2 * hour, 1_000));
        let now = at(hour + 500, 1_500);
        assert_eq!((clock.follow_wall_clock(now), clock.follow_wall_clock(now)), (Some(-hour), None));
        assert_eq!(clock.read(now), Moment::from_nanos(1_500));
        assert_eq!(clock.to_wall(Moment::from_nanos(1_500)), now.wall);
        assert_eq!(clock.to_moment(now.wall), Moment::from_nanos(1_500));
        assert_eq!(clock.to_moment(Timestamp::EPOCH), Moment::default());
    }
}
