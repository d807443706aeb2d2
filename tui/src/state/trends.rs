//! The recent figures of each row of a list, for the graphs of the selected one.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::time::Duration;

use client::survey::RaftGroup;
use clock::Moment;

use super::assets::{ConsumerRow, StreamRow};
use super::board::Row;
use super::list::Keyed;
use super::servers::ServerRow;
use super::traffic::Rates;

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
pub(crate) struct Trends<K: Eq + Hash> {
    rows: HashMap<K, Trend>,
    /// The times of the samples, oldest first. The points of each row belong to the last ones.
    times: VecDeque<Moment>,
}

impl<K: Eq + Hash> Trends<K> {
    /// Adds a sample, and forgets the rows that it lacks.
    pub(crate) fn add<R: Graphed<Key = K>>(&mut self, rows: &[R], at: Moment) {
        let passed = self.times.back().map(|before| at.since(*before));
        if self.times.len() == ROW_POINTS_MAX {
            self.times.pop_front();
        }
        self.times.push_back(at);
        let points_max = (LIST_POINTS_MAX / rows.len().max(1)).clamp(1, ROW_POINTS_MAX);
        let mut before = std::mem::replace(&mut self.rows, HashMap::with_capacity(rows.len()));
        for row in rows {
            let key = row.key();
            let mut figures = row.figures();
            let Trend { mut points, counter } = before.remove(&key).unwrap_or_default();
            if let (Some(old), Some(new), Some(passed)) = (counter, row.counter(), passed.filter(|it| !it.is_zero())) {
                figures[0] = new.checked_sub(old).map(|added| added as f64 / passed.as_secs_f64());
                figures[3].take_if(|_| new == old);
            }
            points.drain(..(points.len() + 1).saturating_sub(points_max));
            points.push_back(figures.map(|figure| figure.map(|value| value as f32)));
            self.rows.insert(key, Trend { points, counter: row.counter() });
        }
    }

    /// Returns the series of a row that have any value.
    pub(crate) fn of<R: Graphed<Key = K>>(&self, row: &R) -> Vec<Series> {
        let Some(trend) = self.rows.get(&row.key()) else { return Vec::new() };
        let times = || self.times.iter().skip(self.times.len().saturating_sub(trend.points.len())).copied();
        let series = R::SERIES.into_iter().enumerate().map(|(index, (name, unit))| Series {
            name,
            unit,
            values: times().zip(trend.points.iter().map(|point| point[index])).collect(),
        });
        series.filter(|series| series.values.iter().any(|(_, value)| value.is_some())).collect()
    }
}

/// The values of one graph, oldest first.
pub(crate) struct Series {
    pub(crate) name: &'static str,
    pub(crate) unit: Unit,
    pub(crate) values: Vec<(Moment, Option<f32>)>,
}

impl Series {
    /// The time from its first sample to its last.
    pub(crate) fn length(&self) -> Duration {
        self.values.first().zip(self.values.last()).map_or(Duration::ZERO, |((first, _), (last, _))| last.since(*first))
    }

    /// Returns the highest value in each of the last `count` steps of time, newest first.
    ///
    /// A value stands for the time since the sample before it, unless that is more than `gap_max`.
    pub(crate) fn columns(&self, count: usize, step: Duration, gap_max: Duration) -> Vec<Option<f32>> {
        // Steps start at fixed times, so that a bar keeps its height while it moves.
        let number = |at: Moment| at.since(Moment::default()).as_millis() / step.as_millis().max(1);
        let newest = self.values.last().map_or(0, |(at, _)| number(*at));
        let place = |at: Moment| usize::try_from(newest.saturating_sub(number(at))).unwrap_or(usize::MAX);
        let mut columns = vec![None::<f32>; count];
        let mut previous: Option<Moment> = None;
        for &(at, value) in &self.values {
            let since = previous.replace(at).filter(|before| at.since(*before) <= gap_max);
            let covered = since.map_or(1, |before| place(before).saturating_sub(place(at)).max(1));
            for column in columns.iter_mut().skip(place(at)).take(covered) {
                *column = column.iter().copied().chain(value).reduce(f32::max);
            }
        }
        columns
    }
}

/// The traffic of the monitored server, as the only row of its list.
impl Keyed for Option<Rates> {
    type Key = ();

    fn key(&self) {}
}

impl Graphed for Option<Rates> {
    const SERIES: [(&'static str, Unit); 4] = [
        ("in  msgs/s", Unit::Count),
        ("in  bytes/s", Unit::Bytes),
        ("out msgs/s", Unit::Count),
        ("out bytes/s", Unit::Bytes),
    ];

    fn figures(&self) -> [Option<f64>; 4] {
        self.map_or([None; 4], |rates| [rates.in_msgs, rates.in_bytes, rates.out_msgs, rates.out_bytes].map(Some))
    }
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
        let stored = self.rates.map(|rates| rates.stored);
        let writes = &self.stream.writes;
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
        let unprocessed = self.consumer.unprocessed();
        let pending = self.consumer.info.num_ack_pending;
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
        let rate = self.graph.rates.map(|rates| rates.in_msgs);
        let latency = self.report.latency.unwrap_or_default();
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
    use crate::fixture::moment;

    #[test]
    fn a_trend_is_bounded_and_ends_with_its_row() {
        let (mut trends, group) = (Trends::default(), |committed| RaftGroup { committed, ..RaftGroup::default() });
        for (committed, second) in (0..3000).step_by(10).chain([0]).zip((0..).step_by(2)) {
            trends.add(&[group(committed)], moment(second));
        }
        let last = [(moment(598), Some(5.0)), (moment(600), None)];
        assert_eq!(trends.of(&group(0))[0].values[ROW_POINTS_MAX - 2..], last);
        trends.add::<RaftGroup>(&[], moment(602));
        assert!(trends.of(&group(0)).is_empty());
    }

    #[test]
    fn columns_are_equal_steps_of_time() {
        let values =
            [(0, 1.0), (12, 2.0), (16, 3.0), (18, 9.0), (19, 4.0)].map(|(at, value)| (moment(at), Some(value)));
        let series = Series { name: "", unit: Unit::Count, values: values.into() };
        let columns = series.columns(11, Duration::from_secs(2), Duration::from_secs(10));
        let shown: String =
            columns.iter().rev().map(|value| value.map_or(" ".to_owned(), |it| it.to_string())).collect();
        assert_eq!(shown, " 1     2339");
    }
}
