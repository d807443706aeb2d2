//! Counters of messages and bytes, and the rates between two readings of them.

use std::time::Duration;

/// Messages and bytes since a server started or a connection opened.
///
/// `in` is what the server received, `out` what it sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    pub in_msgs: u64,
    pub out_msgs: u64,
    pub in_bytes: u64,
    pub out_bytes: u64,
}

/// Messages and bytes per second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rates {
    /// Messages received per second.
    pub in_msgs: f64,
    /// Messages sent per second.
    pub out_msgs: f64,
    /// Bytes received per second.
    pub in_bytes: f64,
    /// Bytes sent per second.
    pub out_bytes: f64,
}

impl Traffic {
    /// The rates between `earlier` and here.
    ///
    /// `None` when no time passed or any counter went back: then the two readings belong to different lives
    /// of the server, and their difference means nothing.
    pub fn rates_since(&self, earlier: &Self, passed: Duration) -> Option<Rates> {
        if passed.is_zero() {
            return None;
        }
        Some(Rates {
            in_msgs: rate(self.in_msgs, earlier.in_msgs, passed)?,
            out_msgs: rate(self.out_msgs, earlier.out_msgs, passed)?,
            in_bytes: rate(self.in_bytes, earlier.in_bytes, passed)?,
            out_bytes: rate(self.out_bytes, earlier.out_bytes, passed)?,
        })
    }

    /// Combines each counter with the same one of `other`.
    fn with(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            in_msgs: combine(self.in_msgs, other.in_msgs),
            out_msgs: combine(self.out_msgs, other.out_msgs),
            in_bytes: combine(self.in_bytes, other.in_bytes),
            out_bytes: combine(self.out_bytes, other.out_bytes),
        }
    }
}

/// The rates in the graphs of a server: those of all accounts but the system account. The dashboard polls through that one, and
/// its requests and the responses also cross routes, where no counter tells them from other messages of that account.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct GraphRates {
    pub(crate) rates: Option<Rates>,
    /// The system account is read a moment after the server. This much of its traffic is in the server's next reading.
    early: Traffic,
}

impl GraphRates {
    /// Returns the rates between two readings of a server's traffic, each with that of the system account if it is known.
    pub(crate) fn next(
        self,
        before: (Traffic, Option<Traffic>),
        now: (Traffic, Option<Traffic>),
        passed: Duration,
    ) -> Self {
        let (Some(system_before), Some(system_now)) = (before.1, now.1) else {
            let is_comparable = before.1.is_none() && now.1.is_none();
            return Self { rates: now.0.rates_since(&before.0, passed).filter(|_| is_comparable), ..Self::default() };
        };
        let all = now.0.with(before.0, u64::saturating_sub);
        let system = system_now.with(system_before, u64::saturating_sub);
        let left_out = system.with(self.early, u64::saturating_add);
        Self {
            rates: all.with(left_out, u64::saturating_sub).rates_since(&Traffic::default(), passed),
            // A server whose counters disagree must not hide ever more traffic.
            early: left_out.with(all, u64::saturating_sub).with(system, u64::min),
        }
    }
}

#[allow(clippy::cast_precision_loss, reason = "rates are shown with few digits")]
fn rate(now: u64, before: u64, passed: Duration) -> Option<f64> {
    Some(now.checked_sub(before)? as f64 / passed.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_differences_over_time() {
        let before = Traffic { in_msgs: 100, out_msgs: 0, in_bytes: 1_000, out_bytes: 5 };
        let now = Traffic { in_msgs: 300, out_msgs: 10, in_bytes: 1_000, out_bytes: 6 };
        let rates = now.rates_since(&before, Duration::from_secs(2)).expect("counters went forward");
        assert_eq!(rates, Rates { in_msgs: 100.0, out_msgs: 5.0, in_bytes: 0.0, out_bytes: 0.5 });
    }

    #[test]
    fn graphs_leave_out_the_system_account_although_it_is_read_later() {
        let traffic = |in_msgs| Traffic { in_msgs, ..Traffic::default() };
        // Each second has 10 polls. Three of them come between the two parts of the second reading.
        let readings =
            [(0, 0), (10, 13), (20, 20), (35, 30)].map(|(all, system)| (traffic(all), Some(traffic(system))));
        let mut graph = GraphRates::default();
        let mut shown = Vec::new();
        for pair in readings.windows(2) {
            graph = graph.next(pair[0], pair[1], Duration::from_secs(1));
            shown.extend(graph.rates.map(|rates| rates.in_msgs));
        }
        assert_eq!(shown, [0.0, 0.0, 5.0]);
        assert_eq!(graph.next(readings[3], (traffic(45), None), Duration::from_secs(1)).rates, None);
    }

    #[test]
    fn a_counter_that_went_back_gives_no_rate() {
        let before = Traffic { out_bytes: 9, ..Traffic::default() };
        assert_eq!(Traffic::default().rates_since(&before, Duration::from_secs(1)), None);
        assert_eq!(before.rates_since(&before, Duration::ZERO), None);
    }
}
