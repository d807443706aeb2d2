//! The list of Raft groups, and the members of the selected one.

use std::collections::BTreeMap;

use client::survey::RaftGroup;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::assets::{draw_above_table, list_line};
use super::header::labelled;
use super::table::draw_page;
use crate::format::{bytes, clean, count, span};
use crate::state::app::App;
use crate::style::Theme;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let rows = app.visible_groups();
    let all = app.board().servers.groups.as_ref();
    let title = list_line(app, theme, "Raft groups: ", all.map_or(0, Vec::len), rows.len());
    let table = draw_above_table(frame, area, app, theme, leaders_line(app, theme), title);
    let selected = app.lists().groups.position(&rows);
    let empty = match all {
        None => "waiting for a response",
        Some(all) if all.is_empty() => "JetStream does not run in a cluster",
        Some(_) => "no matches for the filter",
    };
    draw_page(frame, table, app, theme, &rows, selected, empty);
}

pub(super) fn detail_lines(app: &App, group: &RaftGroup, theme: Theme) -> Vec<Line<'static>> {
    let number = |value: Option<u64>| value.map_or_else(|| "-".to_owned(), |value| count(value, app.settings().is_raw));
    let members = group.members.iter().map(|member| {
        let state = format!("{} {} {}", member.server, member.state, member.condition);
        let behind = member.lag_bytes.zip(member.lag_ns).filter(|(size, _)| *size > 0).map(|(size, nanos)| {
            format!(" ({}B, {})", bytes(size, app.settings().is_raw), span(std::time::Duration::from_nanos(nanos)))
        });
        let parts = [
            ("", clean(state.trim_end()).into_owned()),
            ("term ", number(member.term)),
            ("last entry ", number(member.last_index)),
            ("applied ", number(member.applied)),
            ("lag ", number(Some(member.lag)) + &behind.unwrap_or_default()),
        ];
        labelled(theme, &parts)
    });
    members.collect()
}

/// Counts the groups that each server leads.
fn leaders_line(app: &App, theme: Theme) -> Line<'static> {
    let mut led: BTreeMap<&str, usize> = BTreeMap::new();
    for group in app.board().servers.groups.iter().flatten() {
        *led.entry(if group.leader.is_empty() { "none" } else { &group.leader }).or_default() += 1;
    }
    let counts: Vec<String> = led.iter().map(|(server, groups)| format!("{} {groups}", clean(server))).collect();
    labelled(theme, &[("Leaders: ", counts.join(", "))])
}
