//! The questions about a change, and its result.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use ratatui::widgets::{Block, Paragraph, Wrap};

use super::footer::prompt_line;
use crate::format::clean;
use crate::state::app::App;
use crate::state::steering::{Change, Dialog};
use crate::style::Theme;
use crate::warnings::Severity;

/// Draws the dialog at the bottom, and returns the area above it.
pub(super) fn draw_if_open(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) -> Rect {
    let Some(dialog) = app.steering().dialog() else { return area };
    let (title, severity, text) = match dialog {
        Dialog::AsksDuration(target, _) => {
            ("Enter continues, Esc cancels", Severity::Warning, format!("Pause {}", target.title()))
        }
        Dialog::AsksConfirmation(target, change) => {
            let title = target.title();
            let question = match change {
                Change::Pause(span) => format!("Pause {title} for {}?", client::quantity::span(*span)),
                Change::Resume => format!("Resume {title}?"),
                Change::StepDown if target.consumer.is_some() => {
                    format!("Elect another leader of {title}? On nats-rs, its stream and the other consumers move too.")
                }
                Change::StepDown => format!("Elect another leader of {title}?"),
            };
            ("y confirms, any other key cancels", Severity::Warning, question)
        }
        Dialog::Confirmed(..) | Dialog::Requested => {
            ("Confirmed", Severity::Notice, "waiting for the result".to_owned())
        }
        Dialog::Ended(Ok(text)) => ("Done", Severity::Notice, text.clone()),
        Dialog::Ended(Err(reason)) => ("Error", Severity::Critical, reason.clone()),
    };
    let mut lines = vec![Line::from(clean(&text))];
    if let Dialog::AsksDuration(_, prompt) = dialog {
        lines.push(prompt_line(app, prompt, theme));
    }
    // Lines wrap between words, which can take one more row.
    let width = usize::from(area.width.saturating_sub(2).max(1));
    let rows: usize = lines.iter().map(|line| line.width().div_ceil(width) + usize::from(line.width() > width)).sum();
    let rows = u16::try_from(rows + 2).unwrap_or(u16::MAX);
    let [rest, panel] = Layout::vertical([Constraint::Min(0), Constraint::Length(rows)]).areas(area);
    let block =
        Block::bordered().title(format!(" {title} ")).title_style(theme.title()).border_style(theme.severity(severity));
    frame.render_widget(Paragraph::new(lines).wrap(Wrap { trim: false }).block(block), panel);
    rest
}
