//! The recent figures of each row of a list, for the graphs of the selected one.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::time::Duration;

use client::survey::RaftGroup;

use super::assets::{ConsumerRow, StreamRow};
use super::board::Row;
use super::list::Keyed;
use super::servers::ServerRow;

/// The samples that a row keeps. Long lists keep fewer, so that all rows together keep at most `LIST_POINTS_MAX`.
const ROW_POINTS_MAX: usize = 256;
const LIST_POINTS_MAX: usize = 320_000;

/// The figures of a row in one sample; `None` where the server has not reported one.
pub(crate) type Point = [Option<f32>; 4];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    Count,
    Bytes,
    Seconds,
}

/// A row with graphs.
pub(crate) trait Graphed: Keyed<Key: Eq + Hash> {
    /// The name and the unit of each figure.
    const SERIES: [(&'static str, Unit); 4];

    fn figures(&self) -> [Option<f64>; 4];

    /// Returns a counter whose rate replaces the first figure. While it stands still, the last figure is out of date.
    fn counter(&self) -> Option<u64> {
        None
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Trend {
    /// Oldest first.
    points: VecDeque<Point>,
    counter: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Trends<K: Eq + Hash>(HashMap<K, Trend>);

impl<K: Eq + Hash> Trends<K> {
    /// Adds a sample that came `passed` after the one before, and forgets the rows that it lacks.
    pub(crate) fn add<R: Graphed<Key = K>>(&mut self, rows: &[R], passed: Option<Duration>) {
        let points_max = (LIST_POINTS_MAX / rows.len().max(1)).clamp(1, ROW_POINTS_MAX);
        let mut before = std::mem::replace(&mut self.0, HashMap::with_capacity(rows.len()));
        for row in rows {
            let (key, mut figures) = (row.key(), row.figures());
            let Trend { mut points, counter } = before.remove(&key).unwrap_or_default();
            if let (Some(old), Some(new), Some(passed)) = (counter, row.counter(), passed.filter(|it| !it.is_zero())) {
                figures[0] = new.checked_sub(old).map(|added| added as f64 / passed.as_secs_f64());
                figures[3].take_if(|_| new == old);
            }
            points.drain(..(points.len() + 1).saturating_sub(points_max));
            points.push_back(figures.map(|figure| figure.map(|value| value as f32)));
            self.0.insert(key, Trend { points, counter: row.counter() });
        }
    }

    /// Returns the series of a row that have any value.
    pub(crate) fn of<R: Graphed<Key = K>>(&self, row: &R) -> Vec<Series> {
        let Some(trend) = self.0.get(&row.key()) else { return Vec::new() };
        let series = R::SERIES.into_iter().enumerate().map(|(index, (name, unit))| Series {
            name,
            unit,
            values: trend.points.iter().map(|point| point[index]).collect(),
        });
        series.filter(|series| series.values.iter().any(Option::is_some)).collect()
    }
}

/// The values of one graph, oldest first.
pub(crate) struct Series {
    pub(crate) name: &'static str,
    pub(crate) unit: Unit,
    pub(crate) values: Vec<Option<f32>>,
}

fn seconds(span: Option<Duration>) -> Option<f64> {
    span.map(|span| span.as_secs_f64())
}

impl Graphed for Row {
    const SERIES: [(&'static str, Unit); 4] =
        [("msgs/s", Unit::Count), ("bytes/s", Unit::Bytes), ("pending", Unit::Bytes), ("round trip", Unit::Seconds)];

    fn figures(&self) -> [Option<f64>; 4] {
        let (msgs, bytes) = self.rates.map(|_| (self.msg_rate(), self.byte_rate())).unzip();
        [msgs, bytes, Some(self.connection.pending_bytes as f64), seconds(self.connection.rtt)]
    }
}

impl Graphed for StreamRow {
    const SERIES: [(&'static str, Unit); 4] = [
        ("stored/s", Unit::Count),
        ("source lag", Unit::Count),
        ("replica lag", Unit::Seconds),
        ("write latency", Unit::Seconds),
    ];

    fn figures(&self) -> [Option<f64>; 4] {
        let (stored, writes) = (self.rates.map(|rates| rates.stored), &self.stream.writes);
        [
            stored,
            self.stream.lag.map(|lag| lag as f64),
            seconds(writes.lag.map(|(_, time)| time)),
            seconds(self.latency),
        ]
    }
}

impl Graphed for ConsumerRow {
    const SERIES: [(&'static str, Unit); 4] = [
        ("delivered/s", Unit::Count),
        ("unprocessed", Unit::Count),
        ("ack pending", Unit::Count),
        ("write latency", Unit::Seconds),
    ];

    fn figures(&self) -> [Option<f64>; 4] {
        let (unprocessed, pending) = (self.consumer.unprocessed(), self.consumer.info.num_ack_pending);
        [
            self.rates.map(|rates| rates.delivered),
            unprocessed.map(|it| it as f64),
            Some(pending as f64),
            seconds(self.latency),
        ]
    }
}

impl Graphed for ServerRow {
    const SERIES: [(&'static str, Unit); 4] = [
        ("msgs in/s", Unit::Count),
        ("sync p99", Unit::Seconds),
        ("commit p99", Unit::Seconds),
        ("response time", Unit::Seconds),
    ];

    fn figures(&self) -> [Option<f64>; 4] {
        let (rate, latency) = (self.rates.map(|rates| rates.in_msgs), self.report.latency.unwrap_or_default());
        let figures = [rate, seconds(latency.sync), seconds(latency.commit), seconds(Some(self.report.rtt))];
        if self.is_silent { [None; 4] } else { figures }
    }
}

impl Graphed for RaftGroup {
    const SERIES: [(&'static str, Unit); 4] = [
        ("commits/s", Unit::Count),
        ("lag, entries", Unit::Count),
        ("lag, time", Unit::Seconds),
        ("write latency", Unit::Seconds),
    ];

    fn figures(&self) -> [Option<f64>; 4] {
        let nanos = self.members.iter().filter_map(|member| member.lag_ns).max();
        let [lag, latency] = [nanos, self.commit_latency_ns].map(|nanos| seconds(nanos.map(Duration::from_nanos)));
        [None, Some(self.lag() as f64), lag, latency]
    }

    fn counter(&self) -> Option<u64> {
        Some(self.committed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trend_is_bounded_and_ends_with_its_row() {
        let (mut trends, group) = (Trends::default(), |committed| RaftGroup { committed, ..RaftGroup::default() });
        for committed in (0..3000).step_by(10).chain([0]) {
            trends.add(&[group(committed)], Some(Duration::from_secs(2)));
        }
        assert_eq!(trends.of(&group(0))[0].values[ROW_POINTS_MAX - 2..], [Some(5.0), None]);
        trends.add::<RaftGroup>(&[], None);
        assert!(trends.of(&group(0)).is_empty());
    }
}
