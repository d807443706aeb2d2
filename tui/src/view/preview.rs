//! Some messages of the selected stream or consumer.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::widgets::{Block, Paragraph, Wrap};

use super::table::{FilledColumn, Table};
use crate::format::{age, bytes, clean};
use crate::state::app::App;
use crate::state::steering::{PREVIEW_MESSAGES, PreviewMessage};
use crate::style::Theme;

/// Draws the preview at the bottom, and returns the area above it.
pub(super) fn draw_if_open(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) -> Rect {
    let Some(preview) = app.steering().preview() else { return area };
    let [rest, panel] = Layout::vertical([Constraint::Min(0), Constraint::Length(PREVIEW_MESSAGES + 3)]).areas(area);
    let which = if preview.target.consumer.is_some() { "messages after the ack floor" } else { "last messages" };
    let title = format!(" {}: {which} ", clean(&preview.target.title()));
    let block = Block::bordered().title(title).title_bottom(" r reloads ").title_style(theme.title());
    let inside = block.inner(panel);
    frame.render_widget(block, panel);
    let note = match &preview.messages {
        None => "waiting for a response",
        Some(Err(reason)) => reason,
        Some(Ok(messages)) if messages.is_empty() => "no messages",
        Some(Ok(messages)) => {
            Table::fit(columns(app, messages), false, inside.width).draw(
                frame.buffer_mut(),
                inside,
                theme.heading(),
                None,
            );
            return rest;
        }
    };
    frame.render_widget(Paragraph::new(clean(note)).wrap(Wrap { trim: false }), inside);
    rest
}

fn columns(app: &App, messages: &[PreviewMessage]) -> Vec<FilledColumn> {
    let column = |title, weight, is_number, text: &dyn Fn(&PreviewMessage) -> String| {
        let texts = messages.iter().map(text).collect();
        FilledColumn { title, weight, is_number, reaches_edge: false, is_sorted: false, texts }
    };
    let payload = column("PAYLOAD", 0, false, &|it| it.text.split_ascii_whitespace().collect::<Vec<_>>().join(" "));
    vec![
        column("SEQ", 0, true, &|it| it.seq.to_string()),
        column("AGE", 1, true, &|it| age(app.server_time(), Some(it.time))),
        column("SUBJECT", 0, false, &|it| it.subject.clone()),
        column("BYTES", 2, true, &|it| bytes(it.bytes, app.settings().is_raw)),
        FilledColumn { reaches_edge: true, ..payload },
    ]
}
