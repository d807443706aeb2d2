//! One reading of JetStream: streams and consumers, and the rates between two readings.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use client::diagnosis::Cause;
use client::health::{full_percent, is_at_ack_limit};
use client::switches;
use clock::Moment;
use jetstream_api::{ConsumerInfo, LostStreamData, StorageType, StreamConfig, StreamState};

use super::list::Keyed;
use super::trends::Trends;

/// Returns the shortest time between two samples of this many streams and consumers. Reading them is work for the servers and
/// for the dashboard.
pub(crate) fn sampling_interval_min(assets: usize) -> Duration {
    Duration::from_secs((assets as u64 / 700).min(60))
}

/// What one reading of `jsz` says, on one server or on all of a cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Assets {
    pub is_disabled: bool,
    /// The server as a whole.
    pub totals: Totals,
    pub streams: Vec<Stream>,
    /// Their consumers, if they were asked for.
    pub consumers: Option<Vec<Consumer>>,
    /// The servers that responded, in a cluster that does not list the streams of the others. That is one of nats-server.
    pub responding: Option<BTreeSet<String>>,
}

impl Assets {
    /// The number of streams and consumers.
    pub(crate) fn count(&self) -> usize {
        self.streams.len() + self.consumers.as_ref().map_or(0, Vec::len)
    }
}

/// What all streams and consumers of a server come to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub streams: u64,
    pub consumers: u64,
    /// Messages in all streams.
    pub messages: u64,
    /// Bytes in all streams.
    pub bytes: u64,
    pub memory_bytes: u64,
    pub storage_bytes: u64,
    /// Requests to the JetStream API since the start.
    pub api_requests: u64,
    pub api_errors: u64,
}

/// What stays the same of a stream from reading to reading.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct StreamId {
    pub account: String,
    pub name: String,
    /// The ID of its account. In operator mode, two accounts can have one name.
    pub account_id: String,
}

/// What stays the same of a consumer from reading to reading.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ConsumerId {
    pub stream: StreamId,
    pub name: String,
}

/// One stream.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Stream {
    /// Account and name.
    pub id: StreamId,
    pub config: StreamConfig,
    /// What it holds.
    pub state: StreamState,
    /// Messages by which a mirror or the slowest source is behind; none when it copies from nowhere.
    pub lag: Option<u64>,
    /// Its leader, which is empty if it has none; none outside a cluster.
    pub leader: Option<String>,
    pub domain: String,
    pub created: Option<clock::Timestamp>,
    /// How its writes are doing; nats-server does not report that.
    pub writes: Writes,
    /// Why it is offline. Only its name is known then.
    pub offline: Option<String>,
}

/// How long a stream takes to make a write durable, and how far its replicas are behind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes {
    /// The mean time of a commit; with one replica, that of a sync on its server.
    pub latency: Option<Duration>,
    /// Changes with each write. While it does not, `latency` is out of date.
    pub count: u64,
    /// The largest lag of a replica, in bytes and in time.
    pub lag: Option<(u64, Duration)>,
    /// The servers whose replicas are behind.
    pub lagging: Vec<String>,
}

impl Stream {
    pub(crate) fn offline(id: StreamId, reason: String) -> Self {
        Self { id, offline: Some(reason), ..Self::default() }
    }

    /// Where its messages lie.
    pub fn storage(&self) -> &'static str {
        match self.config.storage {
            StorageType::File => "file",
            StorageType::Memory => "memory",
        }
    }

    /// Messages that the store could not read any more.
    pub fn lost(&self) -> u64 {
        self.state.lost.as_ref().map_or(0, LostStreamData::count)
    }

    /// How much of its limit of messages or bytes is used, in percent, whichever is more; none without a limit.
    pub fn full_percent(&self) -> Option<u64> {
        full_percent(&self.config, &self.state)
    }
}

/// One consumer.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Consumer {
    /// Account, stream and name.
    pub id: ConsumerId,
    /// Whether the report is that of a follower, which knows neither the backlog nor the clients.
    pub is_follower: bool,
    /// Why the last diagnosis warns of it.
    pub warning: Option<Cause>,
    pub info: ConsumerInfo,
}

/// `None` for what each sample shows itself, and is more recent there.
const fn state_of(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::FilterMatchesNothing => "no match",
        Cause::NoPullRequests => "no pulls",
        Cause::Backoff => "backoff",
        Cause::FallsBehind => "behind",
        Cause::PullsRefused => "refuses",
        Cause::KeepsChanging => "changes",
        Cause::Recreated => "recreated",
        Cause::Redelivering | Cause::Repeats => "redelivers",
        Cause::PoisonMessage => "poison",
        Cause::SwitchIgnored => "metadata",
        Cause::LosesMessages => "loses msgs",
        Cause::LateAcks => "late acks",
        Cause::Terminates => "terminates",
        Cause::GaveUp | Cause::NeverTaken | Cause::StoredDeadLetters => "gave up",
        Cause::NoQuorum
        | Cause::Paused
        | Cause::StartsLater
        | Cause::DeadLettersWait
        | Cause::StuckKey
        | Cause::MaxAckPending
        | Cause::DelayedNaks
        | Cause::NoSubscriber
        | Cause::AwaitingAcks
        | Cause::HeldBack
        | Cause::Advancing
        | Cause::CaughtUp => return None,
    })
}

impl Consumer {
    /// `push` or `pull`.
    pub fn mode(&self) -> &'static str {
        let is_push = self.info.config.as_ref().is_some_and(|config| !config.deliver_subject.is_empty());
        if is_push { "push" } else { "pull" }
    }

    /// What keeps it from delivering, or that somebody listens.
    pub fn state(&self) -> &'static str {
        if self.is_follower {
            let has_leader = self.info.cluster.as_ref().is_some_and(|cluster| !cluster.leader.is_empty());
            if has_leader { "follower" } else { "no leader" }
        } else if self.info.paused {
            "paused"
        } else if switches::dead_letter_error(&self.info).is_some() {
            "dead letters"
        } else if switches::stuck_key(&self.info).is_some() {
            "stuck key"
        } else if is_at_ack_limit(&self.info) {
            "ack limit"
        } else if let Some(state) = self.warning.and_then(state_of) {
            state
        } else if self.info.push_bound {
            "bound"
        } else if self.mode() == "push" {
            "unbound"
        } else if self.info.num_waiting > 0 {
            "waiting"
        } else {
            ""
        }
    }

    /// The messages that it has not delivered yet, if that is known.
    pub fn unprocessed(&self) -> Option<u64> {
        (!self.is_follower).then_some(self.info.num_pending)
    }

    /// The subjects it wants; empty when all.
    pub fn filters(&self) -> Vec<String> {
        let Some(config) = &self.info.config else { return Vec::new() };
        if config.filter_subject.is_empty() {
            config.filter_subjects.clone()
        } else {
            vec![config.filter_subject.clone()]
        }
    }
}

/// What changes in a stream in a second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct StreamRates {
    /// Messages stored.
    pub stored: f64,
    /// Messages removed: expired, acknowledged, purged.
    pub removed: f64,
    /// Bytes by which it grows; negative when it shrinks.
    pub growth: f64,
}

/// What changes in a consumer in a second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ConsumerRates {
    /// Messages delivered, also again.
    pub delivered: f64,
    /// Messages acknowledged without a gap.
    pub acked: f64,
    /// Unprocessed messages by which it catches up; negative when it falls behind.
    pub gained: f64,
}

/// A stream with its rates, once it has been seen twice.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StreamRow {
    pub(crate) stream: Stream,
    pub(crate) rates: Option<StreamRates>,
    /// [`Writes::latency`], unless nothing was written since the reading before.
    pub(crate) latency: Option<Duration>,
}

/// A consumer with its rates, once it has been seen twice.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ConsumerRow {
    pub(crate) consumer: Consumer,
    pub(crate) rates: Option<ConsumerRates>,
    /// That of its stream.
    pub(crate) latency: Option<Duration>,
}

impl ConsumerRow {
    /// When nothing will be unprocessed any more, at the present pace; none when it doesn't catch up.
    #[allow(clippy::cast_precision_loss, reason = "an estimate")]
    pub(crate) fn catch_up(&self) -> Option<Duration> {
        let gained = self.rates.filter(|rates| rates.gained > 0.0)?.gained;
        Duration::try_from_secs_f64(self.consumer.info.num_pending as f64 / gained).ok()
    }
}

impl Keyed for StreamRow {
    type Key = StreamId;

    fn key(&self) -> StreamId {
        self.stream.id.clone()
    }

    fn has_key(&self, key: &StreamId) -> bool {
        self.stream.id == *key
    }
}

impl Keyed for ConsumerRow {
    type Key = ConsumerId;

    fn key(&self) -> ConsumerId {
        self.consumer.id.clone()
    }

    fn has_key(&self, key: &ConsumerId) -> bool {
        self.consumer.id == *key
    }
}

/// The newest reading of JetStream with its rates.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct AssetBoard {
    pub(crate) is_disabled: bool,
    pub(crate) totals: Totals,
    /// Requests to the JetStream API per second.
    pub(crate) api_rate: Option<f64>,
    pub(crate) streams: Vec<StreamRow>,
    pub(crate) consumers: Vec<ConsumerRow>,
    pub(crate) stream_trends: Trends<StreamId>,
    pub(crate) consumer_trends: Trends<ConsumerId>,
    streams_taken: Option<Moment>,
    /// Consumers are read less often than streams while only those are shown.
    pub(crate) consumers_taken: Option<Moment>,
}

impl AssetBoard {
    /// Takes in a newer reading.
    pub(crate) fn apply(&mut self, mut assets: Assets, at: Moment) {
        let passed = self.streams_taken.replace(at).map(|before| at.since(before)).filter(|it| !it.is_zero());
        self.api_rate = passed.and_then(|passed| rate(assets.totals.api_requests, self.totals.api_requests, passed));
        self.is_disabled = assets.is_disabled;
        self.totals = assets.totals;
        let vanished = self.vanished_with_leader(&assets);
        assets.streams.extend(vanished);
        let earlier = self.streams.iter().map(|row| &row.stream).filter(|stream| stream.offline.is_none());
        let earlier: HashMap<&StreamId, &Stream> = earlier.map(|stream| (&stream.id, stream)).collect();
        let streams = assets.streams.into_iter().map(|stream| {
            let earlier = earlier.get(&stream.id).filter(|_| stream.offline.is_none());
            let rates = earlier.and_then(|earlier| stream_rates(&stream, earlier, passed?));
            let is_idle = earlier.is_some_and(|earlier| earlier.writes.count == stream.writes.count);
            StreamRow { latency: stream.writes.latency.filter(|_| !is_idle), stream, rates }
        });
        self.streams = streams.collect();
        self.stream_trends.add(&self.streams, at);
        if let Some(consumers) = assets.consumers {
            self.apply_consumers(consumers, at);
        }
    }

    /// Returns the streams that a reading lacks because their server does not respond.
    fn vanished_with_leader(&self, assets: &Assets) -> Vec<Stream> {
        let Some(responding) = &assets.responding else { return Vec::new() };
        let listed: HashSet<&StreamId> = assets.streams.iter().map(|stream| &stream.id).collect();
        let vanished = self.streams.iter().map(|row| &row.stream).filter(|stream| !listed.contains(&stream.id));
        let offline = |stream: &Stream| {
            let leader = stream.leader.clone().filter(|leader| !leader.is_empty() && !responding.contains(leader))?;
            let reason = format!("its server {leader} does not respond");
            Some(Stream { leader: Some(leader), ..Stream::offline(stream.id.clone(), reason) })
        };
        vanished.filter_map(offline).collect()
    }

    pub(crate) fn apply_consumers(&mut self, consumers: Vec<Consumer>, at: Moment) {
        let passed = self.consumers_taken.replace(at).map(|before| at.since(before)).filter(|it| !it.is_zero());
        let latencies: HashMap<_, _> =
            self.streams.iter().filter_map(|row| Some((&row.stream.id, row.latency?))).collect();
        let earlier: HashMap<&ConsumerId, &Consumer> =
            self.consumers.iter().map(|row| (&row.consumer.id, &row.consumer)).collect();
        let consumers = consumers.into_iter().map(|consumer| {
            let rates = earlier.get(&consumer.id).filter(|earlier| earlier.is_follower == consumer.is_follower);
            let rates = rates.and_then(|earlier| consumer_rates(&consumer.info, &earlier.info, passed?));
            ConsumerRow { latency: latencies.get(&consumer.id.stream).copied(), consumer, rates }
        });
        self.consumers = consumers.collect();
        self.consumer_trends.add(&self.consumers, at);
    }
}

/// None when a stream was made anew under its old name, so that its sequences went back.
fn stream_rates(now: &Stream, before: &Stream, passed: Duration) -> Option<StreamRates> {
    let stored = rate(now.state.last_seq, before.state.last_seq, passed)?;
    Some(StreamRates {
        stored,
        removed: (stored - change(now.state.messages, before.state.messages, passed)).max(0.0),
        growth: change(now.state.bytes, before.state.bytes, passed),
    })
}

/// None when a consumer was made anew or reset, so that its sequences went back.
fn consumer_rates(now: &ConsumerInfo, before: &ConsumerInfo, passed: Duration) -> Option<ConsumerRates> {
    Some(ConsumerRates {
        delivered: rate(now.delivered.consumer_seq, before.delivered.consumer_seq, passed)?,
        acked: rate(now.ack_floor.consumer_seq, before.ack_floor.consumer_seq, passed)?,
        gained: -change(now.num_pending, before.num_pending, passed),
    })
}

#[allow(clippy::cast_precision_loss, reason = "rates are shown with few digits")]
fn rate(now: u64, before: u64, passed: Duration) -> Option<f64> {
    Some(now.checked_sub(before)? as f64 / passed.as_secs_f64())
}

#[allow(clippy::cast_precision_loss, reason = "rates are shown with few digits")]
fn change(now: u64, before: u64, passed: Duration) -> f64 {
    (now as f64 - before as f64) / passed.as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{assets, moment};

    fn boards(first: u64, second: u64) -> AssetBoard {
        let mut board = AssetBoard::default();
        board.apply(assets(first), moment(0));
        assert!(board.streams.iter().all(|row| row.rates.is_none()));
        board.apply(assets(second), moment(2));
        board
    }

    #[test]
    fn lost_messages_count_also_if_they_are_not_listed() {
        let mut stream = Stream::default();
        stream.state.lost = Some(LostStreamData { msgs: vec![4, 5], omitted: 7, ..LostStreamData::default() });
        assert_eq!(stream.lost(), 9);
    }

    #[test]
    fn a_stream_that_vanishes_with_its_server_is_offline_until_that_returns() {
        let reading = |streams: usize, responding: &[&str]| {
            let mut assets = assets(60);
            assets.streams.truncate(streams);
            for (stream, leader) in assets.streams.iter_mut().zip(["a", "a", "b"]) {
                stream.leader = Some(leader.to_owned());
            }
            Assets { responding: Some(responding.iter().map(|name| (*name).to_owned()).collect()), ..assets }
        };
        let mut board = AssetBoard::default();
        let mut states = |assets, second| {
            board.apply(assets, moment(second));
            board.streams.iter().map(|row| (row.stream.offline.is_some(), row.rates.is_some())).collect::<Vec<_>>()
        };
        states(reading(3, &["a", "b"]), 1);
        assert_eq!(states(reading(1, &["a"]), 2), [(false, true), (true, false)], "the second one was deleted");
        assert_eq!(states(reading(1, &["a"]), 3), [(false, true), (true, false)]);
        assert_eq!(states(reading(1, &["a", "b"]), 4), [(false, true)]);
    }

    #[test]
    fn the_second_reading_brings_rates() {
        let board = boards(60, 62);
        let orders = board.streams.iter().find(|row| row.stream.id.name == "ORDERS").expect("made up");
        let rates = orders.rates.expect("seen twice");
        assert_eq!((rates.stored, rates.removed, rates.growth), (100.0, 40.0, 7_680.0));
        let worker = board.consumers.iter().find(|row| row.consumer.id.name == "worker").expect("made up");
        let rates = worker.rates.expect("seen twice");
        assert_eq!((rates.delivered, rates.acked, rates.gained), (110.0, 100.0, 10.0));
        assert_eq!(worker.catch_up(), Some(Duration::from_secs(38)));
    }

    #[test]
    fn what_was_made_anew_has_no_rates() {
        assert!(boards(62, 60).streams.iter().all(|row| row.rates.is_none()));
        let mut same_time = boards(58, 60);
        same_time.apply(assets(62), moment(2));
        assert!(same_time.streams.iter().all(|row| row.rates.is_none()));
    }

    #[test]
    fn the_fuller_limit_counts() {
        let mut stream = Stream::default();
        stream.config.max_msgs = -1;
        stream.config.max_bytes = -1;
        assert_eq!(stream.full_percent(), None);
        stream.config.max_bytes = 200;
        stream.state.bytes = 150;
        stream.config.max_msgs = 10;
        stream.state.messages = 1;
        assert_eq!(stream.full_percent(), Some(75));
    }
}
