//! [`LogClock`]: the time of a stream's log, or of a standalone stream's messages, while it is ahead of the wall clock.
//!
//! That happens after the clocks of most servers were set back, or if an earlier leader had a wrong one. The log's time never goes
//! back, and neither do the times of messages. If it stood still until the wall clock arrives, no message would expire meanwhile.
//! So it continues by monotonic time, but a tenth slower, until the wall clock has caught up.

use std::time::Duration;

use clock::{Moment, Timestamp};

/// The lowest time that a leader gives to messages, and lets them expire by.
#[derive(Debug, Default)]
pub struct LogClock {
    /// A time of the log, and when the leader saw it.
    anchor: Timestamp,
    anchored_at: Moment,
    floor: Timestamp,
    /// How far that was ahead of the wall clock when both were last compared.
    lead: Duration,
}

impl LogClock {
    /// Takes the time of the last applied entry, and the monotonic time.
    #[inline]
    pub fn advance(&mut self, log_time: Timestamp, now: Moment) {
        let elapsed = u64::try_from(now.since(self.anchored_at).as_nanos()).unwrap_or(u64::MAX);
        self.floor = self.floor.max(self.anchor + Duration::from_nanos(elapsed - elapsed / 10));
        if log_time > self.floor {
            self.anchor = log_time;
            self.anchored_at = now;
            self.floor = log_time;
        }
    }

    /// Takes the time of the wall clock, for [`Self::to_wall`].
    pub fn compare(&mut self, wall: Timestamp) {
        self.lead = self.floor.since(wall);
    }

    /// Returns the log's time when the wall clock shows `wall`.
    pub fn time(&self, wall: Timestamp) -> Timestamp {
        wall.max(self.floor)
    }

    /// Returns what the wall clock shows, at the earliest, when the log reaches a time.
    pub fn to_wall(&self, time: Timestamp) -> Timestamp {
        time - self.lead
    }
}
