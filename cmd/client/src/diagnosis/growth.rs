//! Whether a size keeps growing. An upload or a burst of subscriptions is over within a minute or two, so it takes three to tell.

use std::time::Duration;

use monitor_api::{SizeKind, SizeSamples};

use super::Observation;

/// Growth over a shorter time says nothing.
pub(super) const SPAN_MIN: Duration = Duration::from_mins(3);
/// The samples in a third of each time that is examined: 3, 6 and 15 minutes. The longer ones find growth that comes in steps.
const THIRDS: [usize; 3] = [10, 4, 2];
const _: () = assert!(3 * THIRDS[2] as u64 * SizeSamples::INTERVAL.as_secs() == SPAN_MIN.as_secs());

/// A size that has grown in each third of a time that has just ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Growth {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) span: Duration,
    /// The growth in the slowest third, so that a burst beside a trickle counts as a trickle.
    pub(super) least: u64,
}

impl Growth {
    /// Returns the fastest steady growth at the end of a server's samples.
    pub(super) fn of(samples: &SizeSamples) -> Option<Self> {
        let over = |third: usize| {
            let values = &samples.values[samples.values.len().checked_sub(3 * third + 1)?..];
            let gains = (0..3).map(|part| values[(part + 1) * third].saturating_sub(values[part * third]));
            let least = gains.min().filter(|least| *least > 0)?;
            Some(Self {
                from: values[0],
                to: values[3 * third],
                span: SizeSamples::INTERVAL * (3 * third as u32),
                least,
            })
        };
        THIRDS.into_iter().filter_map(over).max_by(|a, b| a.per_second().total_cmp(&b.per_second()))
    }

    /// For a server without samples: returns the growth between two queries, if they are far enough apart.
    pub(super) fn between(from: u64, to: u64, span: Duration) -> Option<Self> {
        (span >= SPAN_MIN && to > from).then(|| Self { from, to, span, least: (to - from) / 3 })
    }

    pub(super) fn per_second(self) -> f64 {
        self.least as f64 * 3.0 / self.span.as_secs_f64()
    }
}

/// Returns the sizes of one kind that keep growing, each with the name of its server.
pub(super) fn growing(now: &Observation, kind: SizeKind) -> impl Iterator<Item = (&str, &SizeSamples, Growth)> {
    let of_servers = now.servers.iter().flat_map(|server| {
        let sizes = server.varz.iter().flat_map(|varz| varz.sizes.iter().flatten());
        sizes.map(|samples| (server.info.name.as_str(), samples))
    });
    let all = of_servers.chain(now.sizes.iter().map(|(server, samples)| (server.as_str(), samples)));
    all.filter(move |(_, samples)| samples.kind == kind)
        .filter_map(|(server, samples)| Some((server, samples, Growth::of(samples)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_growth_that_lasts_counts() {
        let rate =
            |values: Vec<u64>| Growth::of(&SizeSamples { values, ..SizeSamples::default() }).map(Growth::per_second);
        assert_eq!(rate((0..7).map(|step| step * 300).collect()), Some(10.0));
        assert_eq!(rate((0..6).map(|step| step * 300).collect()), None, "too short");
        assert_eq!(rate(vec![0, 0, 0, 9000, 18_000, 18_000, 18_000]), None, "one upload");
        assert_eq!(rate(vec![0, 30, 60, 9090, 9120, 9150, 9180]), Some(1.0), "an upload beside a trickle");
        assert_eq!(rate((0..31).map(|step| step / 10 * 3000).collect()), Some(10.0), "a batch every five minutes");
        assert_eq!(rate((0..31).map(|step| step % 4 * 100).collect()), None, "a queue that is emptied");
    }
}
