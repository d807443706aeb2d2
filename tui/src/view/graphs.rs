//! The graphs of the selected row: one column for each sample, the newest on the right.

use std::time::Duration;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};
use ratatui::widgets::{RenderDirection, Sparkline};

use super::round_trip;
use crate::format::{bytes, count, whole};
use crate::state::trends::{Series, Unit};
use crate::style::Theme;

/// Columns for the name, the latest value and the peak.
const LABEL_COLUMNS: u16 = 37;
/// The heights of bars that one row can show.
const STEPS_PER_ROW: u16 = 8;

/// Gives each graph an equal part of `area`.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, graphs: &[Series], theme: Theme) {
    let areas = Layout::vertical(graphs.iter().map(|_| Constraint::Fill(1))).split(area);
    let styles = [theme.incoming(), theme.outgoing()].into_iter().cycle();
    for ((series, area), style) in graphs.iter().zip(areas.iter()).zip(styles) {
        let [label, chart] = Layout::horizontal([Constraint::Length(LABEL_COLUMNS), Constraint::Min(0)]).areas(*area);
        let shown = || series.values.iter().rev().take(chart.width.max(1).into()).copied();
        let peak = shown().flatten().reduce(f32::max);
        let line = Line::from(vec![
            Span::styled(format!("{:13}", series.name), theme.label()),
            Span::raw(format!("{:>8}", text(shown().next().flatten(), series.unit))),
            Span::styled("  peak", theme.label()),
            Span::raw(format!("{:>8}", text(peak, series.unit))),
        ]);
        frame.render_widget(line, label.rows().next_back().unwrap_or(label));
        // Zero has the lowest bar, so that it differs from a missing value. The highest step separates the graphs.
        let steps = chart.height.saturating_mul(STEPS_PER_ROW);
        let height =
            |value: f32| 1 + whole((value / peak.unwrap_or(1.0) * f32::from(steps.saturating_sub(2))).round().into());
        let bars = Sparkline::default().data(shown().map(|value| value.map(height))).max(steps.into());
        frame.render_widget(bars.direction(RenderDirection::RightToLeft).style(style), chart);
    }
}

fn text(value: Option<f32>, unit: Unit) -> String {
    let Some(value) = value else { return "-".to_owned() };
    match unit {
        Unit::Count => count(whole(value.into()), false),
        Unit::Bytes => bytes(whole(value.into()), false),
        Unit::Seconds if value == 0.0 => "0".to_owned(),
        Unit::Seconds => round_trip(Duration::try_from_secs_f32(value).unwrap_or_default()),
    }
}
