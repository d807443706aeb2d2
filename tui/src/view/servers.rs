//! The list of all servers, and the details of the selected one.

use std::collections::BTreeSet;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::assets::{draw_above_table, list_line};
use super::header::labelled;
use super::table::draw_page;
use crate::format::{bytes, clean, count, uptime, whole};
use crate::state::app::App;
use crate::state::servers::ServerRow;
use crate::style::Theme;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let rows = app.visible_servers();
    let total = app.board().servers.rows.len();
    let title = list_line(app, theme, "Servers: ", total, rows.len());
    let table = draw_above_table(frame, area, app, theme, totals_line(app, theme), title);
    let selected = app.lists().servers.position(&rows);
    let empty = if total == 0 { "waiting for a response" } else { "no matches for the filter" };
    draw_page(frame, table, app, theme, &rows, selected, empty);
}

pub(super) fn detail_lines(app: &App, row: &ServerRow, theme: Theme) -> Vec<Line<'static>> {
    let server = &row.report.server;
    let is_raw = app.settings().is_raw;
    let identity = &server.identity;
    let load = &server.load;
    let traffic = &server.traffic;
    let text = |value: &str| if value.is_empty() { "-".to_owned() } else { clean(value).into_owned() };
    let names = |names: &BTreeSet<String>| text(&names.iter().cloned().collect::<Vec<_>>().join(", "));
    let amount = |msgs, size| format!("{} msgs, {}", count(msgs, is_raw), bytes(size, is_raw));
    let mut lines = vec![
        labelled(theme, &[("ID ", text(&identity.id))]),
        labelled(
            theme,
            &[
                ("cluster ", text(&identity.cluster)),
                ("version ", text(identity.shown_version())),
                ("uptime ", text(&uptime(&identity.uptime))),
            ],
        ),
        labelled(
            theme,
            &[
                ("received ", amount(traffic.in_msgs, traffic.in_bytes)),
                ("sent ", amount(traffic.out_msgs, traffic.out_bytes)),
            ],
        ),
        labelled(theme, &[("route connections ", load.routes.to_string()), ("leafnodes ", load.leafnodes.to_string())]),
    ];
    if let Some(links) = &row.report.links {
        let pending = bytes(links.pending_bytes, is_raw);
        lines.push(labelled(theme, &[("routes to ", names(&links.peers)), ("pending ", pending)]));
        lines.push(labelled(theme, &[("gateways to ", names(&links.gateways))]));
    }
    lines
}

fn totals_line(app: &App, theme: Theme) -> Line<'static> {
    let servers = &app.board().servers;
    let is_raw = app.settings().is_raw;
    let sum = |value: fn(&ServerRow) -> u64| servers.responding().map(value).fold(0, u64::saturating_add);
    labelled(
        theme,
        &[
            ("Total: conns ", count(sum(|row| row.report.server.load.connections), is_raw)),
            ("msgs in/s ", count(sum(|row| whole(row.rates.unwrap_or_default().in_msgs)), is_raw)),
            ("msgs out/s ", count(sum(|row| whole(row.rates.unwrap_or_default().out_msgs)), is_raw)),
            ("memory ", bytes(sum(|row| row.report.server.load.memory_bytes), is_raw)),
        ],
    )
}
