//! The columns of the connections. Titles are those of nats-top where it has the column.

use std::cmp::Ordering;

use super::{Listed, Names, Value};
use crate::format::{age, clean, round_trip};
use crate::state::board::Row;
use crate::state::connection::{Connection, ConnectionState};
use crate::state::sort::SortKey;

type Column = super::Column<Row>;

impl Listed for Row {
    const COLUMNS: &'static [Column] = &[
        Column::computed("HOST", 0, |app, row| app.host_of(row)).filters_as(&["host", "ip"]).searched(),
        Column::text("SERVER", 0, |row| &row.connection.server)
            .filters_as(&["server"])
            .shown_if(|_, rows| rows.iter().any(|row| !row.connection.server.is_empty())),
        Column::integer("CID", 0, |row| row.connection.cid).sorts_by("cid", Self::break_tie).filters_as(&["cid"]),
        Column::text("NAME", 1, |row| &row.connection.client.name)
            .sorts_as("name")
            .filters_as(&["name"])
            .searched()
            .shown_if(|_, rows| rows.iter().any(|row| !row.connection.client.name.is_empty())),
        Column::text("ACCOUNT", 8, |row| &row.connection.account)
            .sorts_as("account")
            .filters_as(&["account", "acc"])
            .searched()
            .shown_if(|_, rows| rows.iter().any(|row| !row.connection.account.is_empty())),
        Column::text("USER", 11, |row| &row.connection.client.user)
            .filters_as(&["user"])
            .searched()
            .shown_if(|_, rows| rows.iter().any(|row| !row.connection.client.user.is_empty())),
        Column::integer("SUBS", 2, |row| row.connection.subscriptions).sorts_as("subs").filters_as(&["subs"]),
        Column::bytes("PENDING", 1, |row| row.connection.pending_bytes).sorts_as("pending").filters_as(&["pending"]),
        Column::computed("RATE_WAIT", 0, |_, row| rate_wait(&row.connection))
            .shown_if(|_, rows| rows.iter().any(|row| !rate_wait(&row.connection).is_empty())),
        Column::computed("ROOM_WAIT", 0, |_, row| room_wait(&row.connection))
            .shown_if(|_, rows| rows.iter().any(|row| !room_wait(&row.connection).is_empty())),
        Column::count("MSGS_TO", 0, |row| row.connection.traffic.out_msgs)
            .with_rate("MSGS_TO/S", |row| Some(row.rates?.out_msgs))
            .sorts_as("msgs_to")
            .filters_as(&["msgs_to"]),
        Column::count("MSGS_FROM", 0, |row| row.connection.traffic.in_msgs)
            .with_rate("MSGS_FROM/S", |row| Some(row.rates?.in_msgs))
            .sorts_as("msgs_from")
            .filters_as(&["msgs_from"]),
        Column::bytes("BYTES_TO", 4, |row| row.connection.traffic.out_bytes)
            .with_rate("BYTES_TO/S", |row| Some(row.rates?.out_bytes))
            .sorts_as("bytes_to")
            .filters_as(&["bytes_to"]),
        Column::bytes("BYTES_FROM", 4, |row| row.connection.traffic.in_bytes)
            .with_rate("BYTES_FROM/S", |row| Some(row.rates?.in_bytes))
            .sorts_as("bytes_from")
            .filters_as(&["bytes_from"]),
        Column::text("LANG", 7, |row| &row.connection.client.lang).filters_as(&["lang"]).searched(),
        Column::text("VERSION", 10, |row| &row.connection.client.version).filters_as(&["version"]),
        Column::text("UPTIME", 5, |row| &row.connection.uptime)
            .shown_as(|_, row| crate::format::uptime(&row.connection.uptime))
            .sorts_by("uptime", |a, b| a.connection.start.cmp(&b.connection.start)),
        Column::computed("RTT", 9, |_, row| row.connection.rtt.map(round_trip).unwrap_or_default())
            .sorts_by("rtt", |a, b| b.connection.rtt.cmp(&a.connection.rtt)),
        Column::computed("IDLE", 6, |app, row| age(app.server_time(), row.connection.last_activity))
            .sorts_by("idle", |a, b| a.connection.last_activity.cmp(&b.connection.last_activity)),
        Column::text("REASON", 0, |row| &row.connection.reason)
            .sorts_as("reason")
            .filters_as(&["reason"])
            .searched()
            .shown_if(|app, _| app.query().state != ConnectionState::Open),
        // No word of a filter holds a space, so none matches across two subjects.
        Column::computed("SUBSCRIPTIONS", 0, |_, row| row.connection.subjects.join(" "))
            .shown_as(|_, row| row.connection.subjects.join(", "))
            .filters_as(&["subject"])
            .searched()
            .reaching_edge()
            .shown_if(|app, _| app.query().has_subscriptions),
        Column::hidden(Value::Real(|row| Some(row.connection.rtt?.as_secs_f64() * 1000.0), |_, _| String::new()))
            .filters_as(&["rtt"]),
        Column::order("last", |a, b| b.connection.last_activity.cmp(&a.connection.last_activity)),
        Column::order("start", |a, b| a.connection.start.cmp(&b.connection.start)),
        Column::order("stop", |a, b| b.connection.stop.cmp(&a.connection.stop)),
        Column::order("msg_rate", |a, b| b.msg_rate().total_cmp(&a.msg_rate())),
        Column::order("byte_rate", |a, b| b.byte_rate().total_cmp(&a.byte_rate())),
    ];

    const NAMES: Names = Names {
        orders: &SortKey::NAMES,
        texts: &["host", "ip", "name", "account", "acc", "user", "lang", "version", "reason", "subject", "server"],
        numbers: &["cid", "subs", "pending", "msgs_to", "msgs_from", "bytes_to", "bytes_from", "rtt"],
    };

    fn break_tie(&self, other: &Self) -> Ordering {
        self.connection
            .cid
            .cmp(&other.connection.cid)
            .then_with(|| self.connection.server.cmp(&other.connection.server))
    }
}

/// The time that a connection has waited for streams and other servers, and for which it still does.
fn room_wait(connection: &Connection) -> String {
    let seconds = connection.room_wait.as_secs_f64();
    if !connection.waits_for.is_empty() {
        format!("{seconds:.1}s {}", clean(&connection.waits_for))
    } else if seconds < 0.1 {
        String::new()
    } else {
        format!("{seconds:.1}s")
    }
}

/// The time that a connection has waited for its rate, and whether it still does.
fn rate_wait(connection: &Connection) -> String {
    let seconds = connection.rate_wait.as_secs_f64();
    if connection.is_rate_limited {
        format!("{seconds:.1}s now")
    } else if connection.rate_wait.is_zero() {
        String::new()
    } else {
        format!("{seconds:.1}s")
    }
}
