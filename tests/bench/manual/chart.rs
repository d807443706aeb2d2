//! The chart of the README: throughput and CPU time, as a pair of bars for each load.
//!
//! The rates differ by a factor of a thousand, so each pair has its own scale, and each bar its figure.

use super::{Comparison, GROUPS, Results, rounded};

const WIDTH: f64 = 860.0;
const MARGIN: f64 = 16.0;
const RATE_LEFT: f64 = 270.0;
const CPU_LEFT: f64 = 580.0;
const BAR_WIDTH_MAX: f64 = 215.0;
const BAR_HEIGHT: f64 = 12.0;

/// Returns the SVG. Its background is white, so that it is readable on dark pages too.
pub(super) fn draw(results: &Results) -> Result<String, String> {
    let mut parts = vec![
        bar("ours", MARGIN, 15.0, BAR_HEIGHT, "nats-rs"),
        bar("go", MARGIN + 80.0, 15.0, BAR_HEIGHT, "nats-server"),
        text("title", RATE_LEFT, 26.0, "Messages a second (more is better)"),
        text("title", CPU_LEFT, 26.0, "CPU µs per message (less is better)"),
    ];
    let mut top = 36.0;
    for group in GROUPS.iter().filter(|group| group.loads.iter().any(|load| load.is_in_chart)) {
        parts.push(format!(r##"<path d="M{MARGIN} {top}H{}" stroke="#d0d7de"/>"##, WIDTH - MARGIN));
        parts.push(text("title", MARGIN, top + 18.0, group.title));
        top += 24.0;
        for load in group.loads.iter().filter(|load| load.is_in_chart) {
            let Comparison { ours, go } = results.of(load.scenario)?;
            parts.push(text("load", MARGIN, top + 17.0, load.text));
            parts.push(pair(RATE_LEFT, top, ours.rate, go.rate));
            parts.push(pair(CPU_LEFT, top, ours.cpu_micros, go.cpu_micros));
            top += 34.0;
        }
    }
    let method = "Both have their defaults, so only nats-rs syncs before it acknowledges. Messages have 128 bytes. Each pair of bars has its own scale.";
    parts.push(text("note", MARGIN, top + 14.0, method));
    parts.push(text("note", MARGIN, top + 30.0, &format!("{}.", results.setting)));
    let height = top + 42.0;
    Ok(format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}">
<style>
text {{ font: 13px Helvetica, Arial, sans-serif; fill: #1f2328 }}
.title {{ font-weight: bold }} .figure {{ font-size: 12px }} .note {{ font-size: 12px; fill: #59636e }}
.ours {{ fill: #0969da }} .go {{ fill: #afb8c1 }}
</style>
<rect width="100%" height="100%" rx="6" fill="#fff"/>
{}
</svg>
"##,
        parts.join("\n")
    ))
}

fn pair(left: f64, top: f64, ours: f64, go: f64) -> String {
    let scale = BAR_WIDTH_MAX / ours.max(go);
    bar("ours", left, top, ours * scale, &rounded(ours))
        + &bar("go", left, top + BAR_HEIGHT + 1.0, go * scale, &rounded(go))
}

fn bar(class: &str, left: f64, top: f64, width: f64, label: &str) -> String {
    format!(r#"<rect class="{class}" x="{left}" y="{top}" width="{width:.1}" height="{BAR_HEIGHT}"/>"#)
        + &text("figure", left + width + 5.0, top + BAR_HEIGHT - 2.0, label)
}

fn text(class: &str, left: f64, baseline: f64, content: &str) -> String {
    let content = content.replace('&', "&amp;").replace('<', "&lt;");
    format!(r#"<text class="{class}" x="{left:.1}" y="{baseline}">{content}</text>"#)
}
