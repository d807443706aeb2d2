//! The times of a stream's messages. Two servers never have the same ones, so each is checked by its relations.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use clock::Timestamp;

#[derive(Default)]
pub(super) struct Times {
    /// By sequence: from the publish to the arrival of its acknowledgement.
    in_flight: BTreeMap<u64, RangeInclusive<Timestamp>>,
    /// By sequence: what the server reported first.
    reported: BTreeMap<u64, Timestamp>,
    violation: Option<Violation>,
}

pub(super) struct Violation {
    pub rule: &'static str,
    pub details: String,
}

impl Times {
    pub(super) fn acknowledged(&mut self, sequence: u64, in_flight: RangeInclusive<Timestamp>) {
        self.in_flight.insert(sequence, in_flight);
    }

    pub(super) fn is_acknowledged(&self, sequence: u64) -> bool {
        self.in_flight.contains_key(&sequence)
    }

    pub(super) fn of(&self, sequence: u64) -> Option<Timestamp> {
        self.reported.get(&sequence).copied()
    }

    /// Checks a time that the server has reported for a message in `place`.
    pub(super) fn report(&mut self, place: &str, sequence: u64, time: Timestamp) {
        let first = *self.reported.entry(sequence).or_insert(time);
        let in_flight = self.in_flight.get(&sequence);
        let previous = self.reported.range(..sequence).next_back();
        let next = self.reported.range(sequence + 1..).next();
        let (rule, others) = if time != first {
            ("a message has one time", first.to_string())
        } else if !in_flight.is_some_and(|span| span.contains(&time)) {
            ("a time is between the publish and its acknowledgement", format!("{in_flight:?}"))
        } else if previous.is_some_and(|(_, other)| *other >= time) || next.is_some_and(|(_, other)| *other <= time) {
            ("a later message has a later time", format!("{previous:?} and {next:?}"))
        } else {
            return;
        };
        let details = format!("message {sequence} has {time} ({time:?}) in {place}; compare {others}");
        self.violation.get_or_insert(Violation { rule, details });
    }

    pub(super) fn take_violation(&mut self) -> Option<Violation> {
        self.violation.take()
    }
}

#[test]
fn each_wrong_time_is_a_violation() {
    let is_violation = |sequence, nanos| {
        let mut times = Times::default();
        for sequence in 1..=3 {
            times.acknowledged(sequence, Timestamp::from_nanos(10)..=Timestamp::from_nanos(20));
        }
        times.report("a get", 2, Timestamp::from_nanos(15));
        times.report("a delivery", sequence, Timestamp::from_nanos(nanos));
        times.take_violation().is_some()
    };
    for (sequence, nanos) in [(1, 10), (1, 14), (2, 15), (3, 16), (3, 20)] {
        assert!(!is_violation(sequence, nanos), "{sequence} at {nanos}");
    }
    for (sequence, nanos) in [(1, 9), (1, 15), (2, 16), (3, 14), (3, 15), (3, 21), (4, 18)] {
        assert!(is_violation(sequence, nanos), "{sequence} at {nanos}");
    }
}
