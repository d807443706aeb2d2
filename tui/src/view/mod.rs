//! Drawing the state of an [`App`] into a frame.
//!
//! Pure functions of the state and the size of the frame. When there is little room, panels are dropped in the
//! order of their weight, then columns; nothing here can fail on a small frame.

mod advisories;
mod asset_detail;
mod assets;
mod connections;
mod detail;
mod dialog;
mod footer;
mod graphs;
mod groups;
mod header;
mod overview;
mod page;
mod preview;
mod servers;
mod table;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use ratatui::widgets::Paragraph;

use crate::format::wrap;
use crate::state::app::{App, Overlay, Screen};
use crate::style::Theme;
use crate::warnings::Warning;

pub(crate) use table::FilledColumn;

/// Below this size only a note is shown.
const COLUMNS_MIN: u16 = 24;
const ROWS_MIN: u16 = 5;

/// Draws everything.
pub fn draw(frame: &mut Frame<'_>, app: &App, theme: Theme) {
    let area = frame.area();
    if area.width < COLUMNS_MIN || area.height < ROWS_MIN {
        frame.render_widget(Paragraph::new("terminal too small"), area);
        return;
    }
    if let Overlay::Page { page, first } = app.overlay() {
        page::draw(frame, area, app, theme, page, first);
        return;
    }
    let footer = footer::lines(app, area.width, theme);
    let footer_rows = u16::try_from(footer.len()).unwrap_or(u16::MAX).min(area.height - 2);
    let [top, body, bottom] =
        Layout::vertical([Constraint::Length(1), Constraint::Min(1), Constraint::Length(footer_rows)]).areas(area);
    header::draw_title(frame, top, app, theme);
    let body = dialog::draw_if_open(frame, body, app, theme);
    let body = preview::draw_if_open(frame, body, app, theme);
    let body = detail::draw_if_open(frame, body, app, theme);
    match app.screen() {
        _ if let Overlay::Advisories { first } = app.overlay() => advisories::draw(frame, body, app, theme, first),
        Screen::Overview => overview::draw(frame, body, app, theme),
        Screen::Connections => connections::draw(frame, body, app, theme),
        Screen::Streams => assets::draw_streams(frame, body, app, theme),
        Screen::Consumers => assets::draw_consumers(frame, body, app, theme),
        Screen::Raft => groups::draw(frame, body, app, theme),
        Screen::Servers => servers::draw(frame, body, app, theme),
    }
    // If the rows do not suffice, the text that is being typed stays.
    let hidden = footer.len() - usize::from(footer_rows);
    frame.render_widget(Paragraph::new(footer[hidden..].to_vec()), bottom);
}

/// Why no problem is listed.
fn problems_note(app: &App) -> &'static str {
    match (app.link().last_sample, &app.board().findings) {
        (None, _) => "waiting for the first response",
        (Some(_), None) => "checking",
        (Some(_), Some(_)) => "none found",
    }
}

/// Draws the warnings in full if all fit. Otherwise it draws their first lines, and says how many are left out.
fn draw_warnings(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let warnings = app.warnings();
    let room = usize::from(area.height);
    let shown = if warnings.len() > room { room.saturating_sub(1) } else { warnings.len() };
    let wraps = warning_rows(app, area.width, room + 1) <= room;
    let mut lines = Vec::new();
    for warning in warnings.iter().take(shown) {
        let mut rows = wrapped(warning, area.width);
        if !wraps && rows.len() > 1 {
            rows.truncate(1);
            rows[0].push('…');
        }
        lines.extend(rows.into_iter().map(|row| Line::styled(row, theme.severity(warning.severity))));
    }
    if shown < warnings.len() {
        let rest = warnings.len() - shown;
        let count = if shown == 0 { format!("{rest} problems") } else { format!("… and {rest} more") };
        lines.push(Line::from(format!("{count}; press ! to list all")));
    }
    frame.render_widget(Paragraph::new(lines), area);
}

/// Returns the rows that all warnings need in full, up to `rows_max`.
fn warning_rows(app: &App, columns: u16, rows_max: usize) -> usize {
    app.warnings().iter().flat_map(|warning| wrapped(warning, columns)).take(rows_max).count()
}

/// Breaks a warning between words, and leaves the last column for an ellipsis.
fn wrapped(warning: &Warning, columns: u16) -> Vec<String> {
    let leads = std::iter::once(warning.severity.symbol()).chain(std::iter::repeat("  "));
    let rows = wrap(&warning.text, columns.saturating_sub(4).into());
    leads.zip(rows).map(|(lead, row)| format!("{lead} {row}")).collect()
}

#[cfg(test)]
mod tests;
