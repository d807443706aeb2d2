//! The columns of the streams. Rare ones are shown only if some stream has a value for them.

use std::cmp::Ordering;

use super::{Listed, Names, Value};
use crate::format::{age, count, round_trip, span};
use crate::state::app::App;
use crate::state::assets::{Stream, StreamRow};

type Column = super::Column<StreamRow>;

impl Listed for StreamRow {
    const COLUMNS: &'static [Column] = &[
        Column::text("ACCOUNT", 2, |row| &row.stream.id.account)
            .sorts_as("account")
            .filters_as(&["account", "acc"])
            .searched()
            .known_offline()
            .shown_if(|app, _| {
                app.board().streams().windows(2).any(|it| it[0].stream.id.account != it[1].stream.id.account)
            }),
        Column::text("STREAM", 0, |row| &row.stream.id.name)
            .sorts_as("name")
            .filters_as(&["name", "stream"])
            .searched()
            .known_offline(),
        Column::text("STORE", 8, |row| row.stream.storage()).filters_as(&["storage"]),
        Column::integer("CONS", 4, |row| row.stream.state.consumer_count)
            .sorts_as("consumers")
            .filters_as(&["consumers"]),
        Column::count("MSGS", 0, |row| row.stream.state.messages).sorts_as("msgs").filters_as(&["msgs"]),
        Column::bytes("BYTES", 1, |row| row.stream.state.bytes).sorts_as("bytes").filters_as(&["bytes"]),
        Column::rate("STORED/S", 1, |row| Some(row.rates?.stored)).sorts_as("stored").filters_as(&["stored"]),
        Column::rate("REMOVED/S", 5, |row| Some(row.rates?.removed)).sorts_as("removed").filters_as(&["removed"]),
        Column::byte_rate("BYTES/S", 3, |row| Some(row.rates?.growth)).sorts_as("growth"),
        Column::integer("FULL", 6, |row| row.stream.full_percent().unwrap_or(0))
            .shown_as(|_, row| row.stream.full_percent().map_or_else(String::new, |percent| format!("{percent}%")))
            .sorts_by("full", |a, b| b.stream.full_percent().cmp(&a.stream.full_percent()))
            .filters_as(&["full"]),
        Column::count("SUBJECTS", 7, |row| row.stream.state.num_subjects)
            .sorts_as("subjects")
            .filters_as(&["subjects"]),
        Column::count("DELETED", 9, |row| row.stream.state.num_deleted).sorts_as("deleted").filters_as(&["deleted"]),
        Column::figure("NEWEST", 6, |app, row| age(app.server_time(), row.stream.state.last_ts))
            .sorts_by("idle", |a, b| a.stream.state.last_ts.cmp(&b.stream.state.last_ts)),
        Column::text("LEADER", 1, |row| row.stream.leader.as_deref().filter(|it| !it.is_empty()).unwrap_or("none"))
            .shown_if(|app, _| any(app, |stream| stream.leader.is_some())),
        Column::count("LAG", 1, |row| row.stream.lag.unwrap_or(0))
            .shown_as(|app, row| row.stream.lag.map_or_else(String::new, |lag| count(lag, app.settings().is_raw)))
            .sorts_by("lag", |a, b| b.stream.lag.cmp(&a.stream.lag))
            .filters_as(&["lag"])
            .shown_if(|app, _| any(app, |stream| stream.lag.is_some())),
        Column::count("LOST", 1, |row| row.stream.lost())
            .filters_as(&["lost"])
            .shown_if(|app, _| any(app, |stream| stream.lost() > 0)),
        Column::figure("LATENCY", 2, |_, row| row.latency.map_or_else(String::new, round_trip))
            .shown_if(|app, _| any(app, |stream| stream.writes.latency.is_some())),
        Column::figure("BEHIND", 1, |_, row| {
            row.stream.writes.lag.filter(|(_, time)| !time.is_zero()).map_or_else(String::new, |(_, time)| span(time))
        })
        .shown_if(|app, _| any(app, |stream| stream.writes.lag.is_some())),
        Column::text("STATE", 0, |row| if row.is_offline() { "offline" } else { "" })
            .known_offline()
            .shown_if(|app, _| any(app, |stream| stream.offline.is_some())),
        Column::hidden(Value::Computed(|_, row| row.stream.config.subjects.join(" ")))
            .filters_as(&["subject"])
            .searched(),
    ];

    const NAMES: Names = Names {
        orders: &[
            "name",
            "account",
            "msgs",
            "bytes",
            "consumers",
            "subjects",
            "stored",
            "removed",
            "growth",
            "idle",
            "full",
            "lag",
            "deleted",
        ],
        texts: &["name", "stream", "account", "acc", "subject", "storage"],
        numbers: &["msgs", "bytes", "consumers", "subjects", "deleted", "lost", "lag", "full", "stored", "removed"],
    };

    fn break_tie(&self, other: &Self) -> Ordering {
        self.stream.id.cmp(&other.stream.id)
    }

    fn is_offline(&self) -> bool {
        self.stream.offline.is_some()
    }
}

/// Looks at all streams, not at one page, so that columns do not come and go while the user scrolls.
fn any(app: &App, holds: fn(&Stream) -> bool) -> bool {
    app.board().streams().iter().any(|row| holds(&row.stream))
}
