//! The columns of the consumers. Account and stream are shown only where they can differ.

use std::cmp::Ordering;

use super::{Listed, Names, Value};
use crate::format::{age, count, span};
use crate::state::app::App;
use crate::state::assets::ConsumerRow;

type Column = super::Column<ConsumerRow>;

impl Listed for ConsumerRow {
    const COLUMNS: &'static [Column] = &[
        Column::text("ACCOUNT", 3, account)
            .sorts_as("account")
            .filters_as(&["account", "acc"])
            .searched()
            .shown_if(|app, _| app.lists().scope.is_none() && has_accounts(app)),
        Column::text("STREAM", 1, |row| &row.consumer.id.stream.name)
            .sorts_as("stream")
            .filters_as(&["stream"])
            .searched()
            .shown_if(|app, _| app.lists().scope.is_none()),
        Column::text("CONSUMER", 0, |row| &row.consumer.id.name)
            .sorts_as("name")
            .filters_as(&["name", "consumer"])
            .searched(),
        Column::text("MODE", 8, |row| row.consumer.mode()).filters_as(&["mode"]),
        Column::count("UNPROCESSED", 0, |row| row.consumer.info.num_pending)
            .shown_as(|app, row| {
                row.consumer.unprocessed().map_or_else(|| "-".to_owned(), |it| count(it, app.settings().is_raw))
            })
            .sorts_as("unprocessed")
            .filters_as(&["unprocessed", "pending"]),
        Column::count("ACK_PENDING", 1, |row| row.consumer.info.num_ack_pending)
            .sorts_as("ack_pending")
            .filters_as(&["ack_pending"]),
        Column::count("REDELIVERED", 5, |row| row.consumer.info.num_redelivered)
            .sorts_as("redelivered")
            .filters_as(&["redelivered"]),
        Column::integer("WAITING", 7, |row| row.consumer.info.num_waiting)
            .shown_as(
                |_, row| {
                    if row.consumer.is_follower { "-".to_owned() } else { row.consumer.info.num_waiting.to_string() }
                },
            )
            .sorts_as("waiting")
            .filters_as(&["waiting"]),
        Column::rate("DELIVERED/S", 2, |row| Some(row.rates?.delivered))
            .sorts_as("delivered")
            .filters_as(&["delivered"]),
        Column::rate("ACKED/S", 4, |row| Some(row.rates?.acked)).sorts_as("acked").filters_as(&["acked"]),
        Column::figure("CATCH_UP", 6, |_, row| row.catch_up().map_or_else(String::new, span)),
        Column::figure("IDLE", 6, |app, row| age(app.server_time(), row.consumer.info.delivered.last_active))
            .sorts_by("idle", |a, b| a.consumer.info.delivered.last_active.cmp(&b.consumer.info.delivered.last_active)),
        Column::text("STATE", 0, |row| row.consumer.state()).filters_as(&["state"]),
        Column::hidden(Value::Computed(|_, row| row.consumer.filters().join(" "))).filters_as(&["subject"]).searched(),
    ];

    const NAMES: Names = Names {
        orders: &[
            "unprocessed",
            "ack_pending",
            "redelivered",
            "waiting",
            "delivered",
            "acked",
            "idle",
            "name",
            "stream",
            "account",
        ],
        texts: &["name", "consumer", "stream", "account", "acc", "mode", "state", "subject"],
        numbers: &["unprocessed", "pending", "ack_pending", "redelivered", "waiting", "delivered", "acked"],
    };

    fn break_tie(&self, other: &Self) -> Ordering {
        self.consumer.id.cmp(&other.consumer.id)
    }
}

fn account(row: &ConsumerRow) -> &str {
    &row.consumer.id.stream.account
}

fn has_accounts(app: &App) -> bool {
    app.board().consumers().windows(2).any(|pair| account(&pair[0]) != account(&pair[1]))
}
