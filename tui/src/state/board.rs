//! What is known about a server: the newest sample, and what follows from comparing it with the one before.

use std::collections::HashMap;
use std::time::Duration;

use client::diagnosis::Severity;
use clock::Moment;

use super::advisories::Advisories;
use super::assets::{AssetBoard, ConsumerRow, StreamRow};
use super::connection::Connection;
use super::list::Keyed;
use super::server::Server;
use super::servers::ServerBoard;
use super::traffic::{GraphRates, Rates, Traffic};
use super::trends::Trends;
use crate::conn::Sample;
use crate::findings::Findings;

/// One connection with its rates, once it has been seen twice.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Row {
    pub(crate) connection: Connection,
    pub(crate) rates: Option<Rates>,
}

impl Row {
    /// Messages per second in both directions; zero while unknown.
    pub(crate) fn msg_rate(&self) -> f64 {
        self.rates.map_or(0.0, |rates| rates.in_msgs + rates.out_msgs)
    }

    /// Bytes per second in both directions; zero while unknown.
    pub(crate) fn byte_rate(&self) -> f64 {
        self.rates.map_or(0.0, |rates| rates.in_bytes + rates.out_bytes)
    }
}

/// The server and the number of a connection.
pub(crate) type ConnectionKey = (String, u64);

impl Keyed for Row {
    type Key = ConnectionKey;

    fn key(&self) -> ConnectionKey {
        (self.connection.server.clone(), self.connection.cid)
    }
}

/// What grew between the last two samples of one run of the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Growth {
    pub(crate) slow_consumers: u64,
    pub(crate) stale_connections: u64,
    pub(crate) stalled_clients: u64,
}

/// The newest sample and what was derived from it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Board {
    pub(crate) server: Server,
    /// Connections of the server, of which `rows` may be a part.
    pub(crate) total: u64,
    pub(crate) rows: Vec<Row>,
    pub(crate) trends: Trends<ConnectionKey>,
    pub(crate) rates: Option<Rates>,
    pub(crate) graph: GraphRates,
    pub(crate) traffic_trend: Trends<()>,
    pub(crate) growth: Growth,
    /// Streams and consumers; none until a sample has them.
    pub(crate) assets: Option<AssetBoard>,
    /// All servers; they are sampled separately.
    pub(crate) servers: ServerBoard,
    /// The newest diagnosis, which is made separately, too.
    pub(crate) findings: Option<Findings>,
    pub(crate) advisories: Advisories,
    /// They are requested only while their page is open.
    pub(crate) flows: Option<super::flows::FlowsSample>,
    /// When the newest sample arrived.
    pub(crate) taken: Option<Moment>,
    /// When a sample first came from another run of the server than the one before.
    pub(crate) restarted: Option<Moment>,
}

impl Board {
    pub(crate) fn streams(&self) -> &[StreamRow] {
        self.assets.as_ref().map_or(&[], |assets| &assets.streams)
    }

    pub(crate) fn consumers(&self) -> &[ConsumerRow] {
        self.assets.as_ref().map_or(&[], |assets| &assets.consumers)
    }

    /// Takes in a newer sample.
    ///
    /// A sample from another run of the server (other id or start time) starts all comparisons afresh, since its
    /// counters began at zero.
    pub(crate) fn apply(&mut self, sample: Sample) {
        let Sample { server, connections, assets, at } = sample;
        if server.identity.is_other_server(&self.server.identity) {
            self.start_over(Server::default());
        }
        let passed = self.taken.map(|before| at.since(before));
        let is_same_run = self.taken.is_some() && server.identity.is_same_run(&self.server.identity);
        if self.taken.is_some() && !is_same_run {
            self.restarted = Some(at);
            self.trends = Trends::default();
        }
        let comparable = passed.filter(|_| is_same_run);
        self.rates = comparable.and_then(|span| server.traffic.rates_since(&self.server.traffic, span));
        self.growth = if is_same_run { growth(&self.server, &server) } else { Growth::default() };
        let graph = comparable.map(|span| self.graph.next(self.server.counters(), server.counters(), span));
        self.graph = graph.unwrap_or_default();
        self.traffic_trend.add(&[self.graph.rates], at);
        self.rows = rows(connections.list, comparable, &std::mem::take(&mut self.rows));
        self.trends.add(&self.rows, at);
        if let Some(assets) = assets {
            self.assets.get_or_insert_default().apply(assets, at);
            self.mark_consumers();
        }
        self.total = connections.total;
        self.server = server;
        self.taken = Some(at);
    }

    /// Gives each consumer the cause for which the diagnosis warns of it.
    pub(crate) fn mark_consumers(&mut self) {
        let findings = self.findings.iter().flat_map(|it| &it.diagnosis).flat_map(|diagnosis| &diagnosis.findings);
        // The worst finding of a consumer comes first, and must be the one that stays.
        let warned = findings.rev().filter(|it| it.severity != Severity::Notice).map(|it| &it.about);
        let causes: HashMap<_, _> = warned.map(|it| ([&it.account, &it.stream, &it.consumer], &it.cause)).collect();
        for ConsumerRow { consumer, .. } in self.assets.iter_mut().flat_map(|assets| &mut assets.consumers) {
            let id = &consumer.id;
            let cause = causes.get(&[&id.stream.account, &id.stream.name, &id.name]);
            consumer.warning = cause.and_then(|cause| serde_json::from_value(cause.as_str().into()).ok());
        }
    }

    /// Forgets what is known about the monitored server, and shows `server` until the next sample.
    pub(crate) fn start_over(&mut self, server: Server) {
        *self = Self {
            server,
            servers: std::mem::take(&mut self.servers),
            findings: self.findings.take(),
            advisories: std::mem::take(&mut self.advisories),
            ..Self::default()
        };
    }
}

fn growth(before: &Server, now: &Server) -> Growth {
    let before = &before.load;
    let now = &now.load;
    Growth {
        slow_consumers: now.slow_consumers.saturating_sub(before.slow_consumers),
        stale_connections: now.stale_connections.saturating_sub(before.stale_connections),
        stalled_clients: now.stalled_clients.saturating_sub(before.stalled_clients),
    }
}

/// Pairs the connections with what was counted for them before.
fn rows(list: Vec<Connection>, passed: Option<Duration>, before: &[Row]) -> Vec<Row> {
    let earlier: HashMap<(&str, u64), Traffic> =
        before.iter().map(|Row { connection: it, .. }| ((it.server.as_str(), it.cid), it.traffic)).collect();
    list.into_iter()
        .map(|connection| {
            let before = earlier.get(&(connection.server.as_str(), connection.cid)).copied();
            let rates = passed.and_then(|span| connection.traffic.rates_since(&before?, span));
            Row { connection, rates }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::connection::Connections;
    use crate::state::server::Identity;

    fn sample(id: &str, at_seconds: u64, msgs: u64) -> Sample {
        let traffic = Traffic { in_msgs: msgs, ..Traffic::default() };
        Sample {
            server: Server {
                identity: Identity { id: id.to_owned(), ..Identity::default() },
                traffic,
                ..Server::default()
            },
            connections: Connections { total: 1, list: vec![Connection { cid: 5, traffic, ..Connection::default() }] },
            assets: None,
            at: Moment::from_nanos(at_seconds * 1_000_000_000),
        }
    }

    #[test]
    fn the_second_sample_brings_rates() {
        let mut board = Board::default();
        board.apply(sample("A", 1, 100));
        assert_eq!(board.rates, None);
        board.apply(sample("A", 3, 120));
        assert_eq!(board.rates.map(|rates| rates.in_msgs), Some(10.0));
        assert_eq!(board.rows[0].msg_rate(), 10.0);
        assert_eq!(board.traffic_trend.of(&board.rates)[0].values[1].1, Some(10.0));
    }

    #[test]
    fn a_restarted_server_starts_afresh() {
        let mut board = Board::default();
        board.apply(sample("A", 1, 100));
        board.apply(sample("B", 2, 500));
        assert_eq!(board.rates, None);
        assert_eq!(board.rows[0].rates, None);
        assert_eq!(board.restarted, Some(Moment::from_nanos(2_000_000_000)));
        board.apply(sample("B", 3, 501));
        assert_eq!(board.rates.map(|rates| rates.in_msgs), Some(1.0));
    }

    #[test]
    fn a_failover_is_not_a_restart() {
        let mut board = Board::default();
        for (second, id, name) in [(1, "A", "east-1"), (2, "B", "east-2")] {
            let mut sample = sample(id, second, 100);
            sample.server.identity.name = name.to_owned();
            board.apply(sample);
        }
        assert_eq!((board.restarted, board.rates), (None, None));
    }

    #[test]
    fn growth_counts_only_what_is_new() {
        let mut board = Board::default();
        let mut first = sample("A", 1, 0);
        first.server.load.slow_consumers = 4;
        board.apply(first);
        assert_eq!(board.growth.slow_consumers, 0);
        let mut second = sample("A", 2, 0);
        second.server.load.slow_consumers = 6;
        board.apply(second);
        assert_eq!(board.growth.slow_consumers, 2);
    }
}
