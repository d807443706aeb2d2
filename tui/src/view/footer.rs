//! The last line: the open prompt, or the keys that matter most.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;

use crate::format::clean;
use crate::state::app::{App, Screen};
use crate::state::prompt::{Prompt, PromptKind};
use crate::state::steering::PAUSE_DEFAULT;
use crate::style::Theme;
use crate::warnings::Severity;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let line = app.prompt().map_or_else(|| keys_line(app, area.width, theme), |prompt| prompt_line(app, prompt, theme));
    frame.render_widget(Paragraph::new(line), area);
}

/// Lists as many keys of the screen as fit before the age of the data.
fn keys_line(app: &App, width: u16, theme: Theme) -> Line<'static> {
    let (views, changes): (&[_], &[_]) = match app.screen() {
        Screen::Overview => (&["1-6 view", "a advisories"], &[]),
        Screen::Connections => (&["o sort", "n limit", "s subs", "space rates"], &[]),
        Screen::Streams => (&["i graphs", "m messages"], &["L step down"]),
        Screen::Consumers => (&["i graphs", "m messages"], &["P pause", "R resume", "L step down"]),
        Screen::Servers => (&["i graphs"], &[]),
        Screen::Raft => (&["i graphs"], &["L step down"]),
    };
    let changes = changes.iter().filter(|_| !app.steering().is_read_only());
    let others = ["/ filter", "o sort", "a advisories", "1-6 view", "p freeze"].iter().filter(|it| !views.contains(it));
    let mut line = Line::default();
    for text in ["q quit", "? help"].iter().chain(views).chain(changes).chain(others) {
        if line.width() + text.len() + "  10s ago".len() > usize::from(width) {
            break;
        }
        let (key, what) = text.split_once(' ').unwrap_or_default();
        line.extend([Span::styled(key, theme.key()), Span::raw(format!(" {what}  "))]);
    }
    line + Span::styled(super::header::age(app), theme.label())
}

pub(super) fn prompt_line(app: &App, prompt: &Prompt, theme: Theme) -> Line<'static> {
    let query = app.query();
    let question = match prompt.kind {
        PromptKind::Sort => format!("sort by [{}]: ", app.sort_name()),
        PromptKind::Limit => format!("limit   [{}]: ", query.limit),
        PromptKind::Pause => format!("duration [{}]: ", client::quantity::span(PAUSE_DEFAULT)),
        PromptKind::Filter => "filter: ".to_owned(),
    };
    let mut spans =
        vec![Span::styled(question, theme.title()), Span::raw(clean(&prompt.text).into_owned()), Span::raw("_")];
    if let Some(error) = &prompt.error {
        spans.push(Span::styled(format!("  {}", clean(error)), theme.severity(Severity::Critical)));
    }
    Line::from(spans)
}
