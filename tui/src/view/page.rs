//! The help or all problems, between a title and the keys that scroll.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;

use super::problems_note;
use crate::state::app::App;
use crate::state::page::{Page, PageRow};
use crate::style::Theme;

/// Draws the page from the row with the index `first` on.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme, page: Page, first: usize) {
    let [top, body, bottom] =
        Layout::vertical([Constraint::Length(1), Constraint::Min(1), Constraint::Length(1)]).areas(area);
    let rows = app.page_rows(page, area.width);
    let height = usize::from(body.height);
    let title = match page {
        Page::Help => "Keys".to_owned(),
        Page::Flows => "Flows of the last minute".to_owned(),
        Page::Problems if rows.is_empty() => format!("Problems: {}", problems_note(app)),
        Page::Problems => format!("Problems: {}", app.warnings().len()),
    };
    frame.render_widget(Line::styled(title, theme.title()), top);
    // The page may have become shorter since it was scrolled.
    let first = first.min(rows.len().saturating_sub(height));
    let mut keys = Line::from(vec![Span::styled("Esc", theme.key()), Span::raw(" close  ")]);
    if rows.len() > height {
        let place = format!("rows {}-{} of {}", first + 1, first + height, rows.len());
        keys.extend([
            Span::styled("Up Down PgUp PgDn", theme.key()),
            Span::raw(" scroll  "),
            Span::styled(place, theme.label()),
        ]);
    }
    frame.render_widget(keys, bottom);
    let line = |PageRow { lead, text, severity }| match severity {
        Some(severity) => Line::styled(lead + &text, theme.severity(severity)),
        None if lead.is_empty() => Line::styled(text, theme.title()),
        None => Line::from(vec![Span::styled(lead, theme.key()), Span::raw(text)]),
    };
    frame.render_widget(Paragraph::new(rows.into_iter().skip(first).take(height).map(line).collect::<Vec<_>>()), body);
}
