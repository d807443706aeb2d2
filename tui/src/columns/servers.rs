//! The columns of the servers.

use std::cmp::Ordering;
use std::time::Duration;

use super::{Listed, Names, Value};
use crate::format::{round_trip, uptime};
use crate::state::app::App;
use crate::state::servers::{Latencies, ServerRow};

/// Characters that are shown of the ID of a server without a name.
const ID_CHARS: usize = 10;

type Column = super::Column<ServerRow>;

impl Listed for ServerRow {
    const COLUMNS: &'static [Column] = &[
        Column::text("SERVER", 0, Self::name)
            .shown_as(short_name)
            .sorts_as("name")
            .filters_as(&["name", "server"])
            .searched(),
        Column::text("CLUSTER", 1, Self::cluster).sorts_as("cluster").filters_as(&["cluster"]).searched(),
        Column::text("VERSION", 6, |row| row.report.server.identity.shown_version())
            .filters_as(&["version"])
            .searched(),
        Column::count("CONNS", 0, |row| row.report.server.load.connections).sorts_as("conns").filters_as(&["conns"]),
        Column::count("SUBS", 5, |row| row.report.server.load.subscriptions).sorts_as("subs").filters_as(&["subs"]),
        Column::figure("PEERS", 3, |_, row| {
            row.report.links.as_ref().map_or_else(String::new, |links| links.peers.len().to_string())
        }),
        Column::figure("GWS", 4, |_, row| {
            row.report.links.as_ref().map_or_else(String::new, |links| links.gateways.len().to_string())
        }),
        Column::integer("LEAFS", 4, |row| row.report.server.load.leafnodes).filters_as(&["leafs"]),
        Column::rate("IN/S", 1, |row| Some(row.rates?.in_msgs)).sorts_as("in").filters_as(&["in"]),
        Column::rate("OUT/S", 1, |row| Some(row.rates?.out_msgs)).sorts_as("out").filters_as(&["out"]),
        Column::byte_rate("BYTES_IN/S", 9, |row| Some(row.rates?.in_bytes)),
        Column::byte_rate("BYTES_OUT/S", 9, |row| Some(row.rates?.out_bytes)),
        Column::new("CPU", 2, Value::Real(|row| Some(row.report.server.load.cpu_percent), |it, _| format!("{it:.0}%")))
            .sorts_as("cpu")
            .filters_as(&["cpu"]),
        Column::bytes("MEM", 2, |row| row.report.server.load.memory_bytes).sorts_as("mem").filters_as(&["mem"]),
        Column::integer("SLOW", 5, |row| row.report.server.load.slow_consumers).sorts_as("slow").filters_as(&["slow"]),
        Column::figure("UPTIME", 7, |_, row| uptime(&row.report.server.identity.uptime))
            .sorts_by("uptime", |a, b| a.report.server.identity.start.cmp(&b.report.server.identity.start)),
        Column::figure("RTT", 8, |_, row| round_trip(row.report.rtt))
            .sorts_by("rtt", |a, b| b.report.rtt.cmp(&a.report.rtt)),
        Column::text("STATE", 0, |row| if row.is_silent { "no response" } else { "" })
            .shown_if(|app, _| app.board().servers.rows.iter().any(|row| row.is_silent)),
        Column::figure("SYNC", 2, |_, row| latency(row, |it| it.sync)).shown_if(has_latencies),
        Column::figure("COMMIT", 2, |_, row| latency(row, |it| it.commit)).shown_if(has_latencies),
        Column::figure("DELAY", 1, |_, row| latency(row, |it| it.delay)).shown_if(has_latencies),
    ];

    const NAMES: Names = Names {
        orders: &["cluster", "name", "conns", "subs", "in", "out", "cpu", "mem", "slow", "uptime", "rtt"],
        texts: &["name", "server", "cluster", "version"],
        numbers: &["conns", "subs", "leafs", "in", "out", "cpu", "mem", "slow"],
    };

    fn break_tie(&self, other: &Self) -> Ordering {
        (self.name(), &self.report.server.identity.id).cmp(&(other.name(), &other.report.server.identity.id))
    }
}

fn short_name(app: &App, row: &ServerRow) -> String {
    let is_shortened = row.name() == row.report.server.identity.id && !app.settings().is_raw;
    if is_shortened { row.name().chars().take(ID_CHARS).chain(['…']).collect() } else { row.name().to_owned() }
}

fn latency(row: &ServerRow, kind: fn(Latencies) -> Option<Duration>) -> String {
    row.report.latency.and_then(kind).map_or_else(String::new, round_trip)
}

fn has_latencies(app: &App, _: &[&ServerRow]) -> bool {
    app.board().servers.rows.iter().any(|row| row.report.latency.is_some())
}
