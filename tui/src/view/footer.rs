//! The last lines: the open prompt, or the keys that matter most.

use ratatui::text::{Line, Span};

use crate::format::{clean, wrap};
use crate::state::app::{App, Screen};
use crate::state::prompt::{Prompt, PromptKind};
use crate::state::steering::PAUSE_DEFAULT;
use crate::style::Theme;
use crate::warnings::Severity;

/// A prompt that does not fit into one line takes more, with its error above it.
pub(super) fn lines(app: &App, width: u16, theme: Theme) -> Vec<Line<'static>> {
    let Some(prompt) = app.prompt() else { return vec![keys_line(app, width, theme)] };
    let line = prompt_line(app, prompt, theme);
    if line.width() <= usize::from(width) {
        return vec![line];
    }
    let error = prompt.error.iter().flat_map(|error| wrap(&clean(error), width.into()));
    let typed = prompt_line(app, &Prompt { error: None, ..prompt.clone() }, theme).to_string();
    let error = error.map(|row| Line::styled(row, theme.severity(Severity::Critical)));
    error.chain(wrap(&typed, width.into()).into_iter().map(Line::from)).collect()
}

/// Lists as many keys of the screen as fit before the age of the data.
fn keys_line(app: &App, width: u16, theme: Theme) -> Line<'static> {
    let (views, changes): (&[_], &[_]) = match app.screen() {
        Screen::Overview => (&["1-6 view", "! problems", "a advisories"], &[]),
        Screen::Connections => (&["o sort", "n limit", "s subs", "space rates"], &[]),
        Screen::Streams => (&["i graphs", "m messages"], &["L step down"]),
        Screen::Consumers => (&["i graphs", "m messages"], &["P pause", "R resume", "L step down"]),
        Screen::Servers => (&["i graphs"], &[]),
        Screen::Raft => (&["i graphs"], &["L step down"]),
    };
    let changes = changes.iter().filter(|_| !app.steering().is_read_only());
    let others = ["/ filter", "o sort", "! problems", "a advisories", "1-6 view", "p freeze", "w flows"]
        .iter()
        .filter(|it| !views.contains(it));
    let mut line = Line::default();
    for text in ["q quit", "? help"].iter().chain(views).chain(changes).chain(others) {
        if line.width() + text.len() + "  updated 9s ago".len() > usize::from(width) {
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
