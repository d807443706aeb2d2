//! The text of the page of flows.

use client::flows::{Flow, Flows, receivers_text};
use client::quantity::{count, one_line};

use crate::format::{shortened, width, wrap};

/// Names and subjects are cut to this part of the screen.
const CELL_SHARE: usize = 4;

/// The flows of each login, or why it has none.
pub(crate) type FlowsSample = Vec<Result<Flows, String>>;

/// Returns the heading of a table, its rows with the busiest flow first, and then what it lacks.
pub(crate) fn lines(sample: &FlowsSample, columns: usize) -> Vec<String> {
    let mut flows: Vec<&Flow> = sample.iter().flatten().flat_map(|flows| &flows.flows).collect();
    flows.sort_by(|a, b| b.rate.total_cmp(&a.rate));
    let has_accounts = sample.len() > 1 || sample.iter().flatten().any(|flows| flows.is_of_system);
    let mut cells = vec![["From", "Subject", "Messages", "Rate", "Outcome", "Receivers now"].map(str::to_owned)];
    for flow in flows {
        let account =
            if has_accounts { format!("{} > ", shortened(flow.row.to.account.clone(), 12)) } else { String::new() };
        cells.push([
            shortened(one_line(&account) + &flow.publisher_text(), columns / CELL_SHARE),
            shortened(flow.subject_text(), columns / CELL_SHARE),
            count(flow.row.messages),
            flow.rate_text(),
            flow.row.outcome.text().to_owned(),
            receivers_text(&flow.receivers),
        ]);
    }
    let widths: [usize; 6] = std::array::from_fn(|place| cells.iter().map(|row| width(&row[place])).max().unwrap_or(0));
    let mut lines = Vec::new();
    for row in &cells {
        let mut line = String::new();
        for (place, cell) in row.iter().enumerate() {
            let padding = " ".repeat(widths[place] - width(cell));
            let is_number = matches!(place, 2 | 3);
            line += &if is_number { format!("{padding}{cell}  ") } else { format!("{cell}{padding}  ") };
        }
        lines.push(line.trim_end().to_owned());
    }
    for of_login in sample {
        let notes = of_login.as_ref().map_or_else(|error| vec![one_line(error)], Flows::notes);
        lines.extend(notes.iter().flat_map(|note| wrap(note, columns)));
    }
    lines
}
