//! Graphs over time, the newest values on the right, with a time scale below.

use std::time::Duration;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};
use ratatui::widgets::{RenderDirection, Sparkline};

use crate::format::{bytes, count, round_trip, span, whole};
use crate::state::app::App;
use crate::state::trends::{Series, Unit};
use crate::style::Theme;

/// Columns for the name, the latest value and the peak.
const LABEL_COLUMNS: u16 = 39;
/// The heights of bars that one row can show.
const STEPS_PER_ROW: u16 = 8;
/// The intervals of samples that a column can stand for. The graphs take the first with which their history fits.
const ZOOMS: [u32; 3] = [1, 2, 5];
/// Columns between two marks of the time scale.
const MARK_COLUMNS: u16 = 15;

/// Gives each graph an equal part of `area`, and writes the time scale into the border below it.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, graphs: &[Series], theme: Theme) {
    let Some(first) = graphs.first().filter(|_| !area.is_empty()) else { return };
    let width = area.width.saturating_sub(LABEL_COLUMNS);
    let steps = ZOOMS.map(|zoom| app.interval().saturating_mul(zoom));
    let step = steps.into_iter().find(|step| first.length() < step.saturating_mul(width.into())).unwrap_or(steps[2]);
    let areas = Layout::vertical(graphs.iter().map(|_| Constraint::Fill(1))).split(area);
    let styles = [theme.incoming(), theme.outgoing()].into_iter().cycle();
    for ((series, area), style) in graphs.iter().zip(areas.iter()).zip(styles) {
        let [label, chart] = Layout::horizontal([Constraint::Length(LABEL_COLUMNS), Constraint::Min(0)]).areas(*area);
        let columns = series.columns(width.max(1).into(), step, app.sample_gap_max());
        let peak = columns.iter().flatten().copied().reduce(f32::max);
        let text = |value| text(value, series.unit, app.settings().is_raw);
        let line = Line::from(vec![
            Span::styled(format!("{:13}", series.name), theme.label()),
            Span::raw(format!("{:>9}", text(series.values.last().and_then(|(_, value)| *value)))),
            Span::styled("  peak", theme.label()),
            Span::raw(format!("{:>10}", text(peak))),
        ]);
        frame.render_widget(line, label.rows().next_back().unwrap_or(label));
        // Zero has the lowest bar, so that it differs from a missing value. The highest step separates the graphs.
        let steps = chart.height.saturating_mul(STEPS_PER_ROW);
        let height =
            |value: f32| 1 + whole((value / peak.unwrap_or(1.0) * f32::from(steps.saturating_sub(2))).round().into());
        let bars = Sparkline::default().data(columns.iter().map(|value| value.map(height))).max(steps.into());
        frame.render_widget(bars.direction(RenderDirection::RightToLeft).style(style), chart);
    }
    for back in (0..width).step_by(MARK_COLUMNS.into()) {
        let age = step.saturating_mul(back.into());
        let mark = if back == 0 { "latest┴".to_owned() } else { format!("-{}┴", span(age)) };
        let place = Rect { y: area.bottom(), width: area.width - back, height: 1, ..area };
        frame.render_widget(Line::from(Span::styled(mark, theme.label())).right_aligned(), place);
    }
}

fn text(value: Option<f32>, unit: Unit, is_raw: bool) -> String {
    let Some(value) = value else { return "-".to_owned() };
    match unit {
        Unit::Count => count(whole(value.into()), is_raw),
        Unit::Bytes => bytes(whole(value.into()), is_raw),
        Unit::Seconds if value == 0.0 => "0".to_owned(),
        Unit::Seconds => round_trip(Duration::try_from_secs_f32(value).unwrap_or_default()),
    }
}
