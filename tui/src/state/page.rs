//! The pages that fill the screen and scroll: the help, all problems, and the flows.
//!
//! They are broken into rows here, since their length decides how far they scroll.

use super::app::Screen;
use super::flows::{self, FlowsSample};
use crate::columns::Names;
use crate::format::wrap;
use crate::input::BINDINGS;
use crate::warnings::{Severity, Warning};

const KEYS_COLUMNS: usize = 18;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Help,
    Problems,
    Flows,
}

/// One row of a page.
pub(crate) struct PageRow {
    /// Keys, a label or a symbol in the first row of an entry, and spaces in the others.
    pub(crate) lead: String,
    pub(crate) text: String,
    /// That of the problem which it summarises.
    pub(crate) severity: Option<Severity>,
}

/// Breaks one entry into rows.
fn entry(lead: &str, text: &str, severity: Option<Severity>, columns: u16) -> Vec<PageRow> {
    let rows = wrap(text, usize::from(columns).saturating_sub(lead.len())).into_iter().enumerate();
    let lead = |index| if index == 0 { lead.to_owned() } else { " ".repeat(lead.len()) };
    rows.map(|(index, text)| PageRow { lead: lead(index), text, severity }).collect()
}

/// Every key, and what the lists can be sorted by.
pub(crate) fn help_rows(columns: u16) -> Vec<PageRow> {
    let orders = [
        ("connections", Screen::Connections),
        ("streams", Screen::Streams),
        ("consumers", Screen::Consumers),
        ("servers", Screen::Servers),
        ("raft", Screen::Raft),
    ];
    let listed = |name: &str, text: &str| entry(&format!("{:KEYS_COLUMNS$}", format!("  {name}")), text, None, columns);
    let mut rows: Vec<PageRow> = BINDINGS.iter().flat_map(|(keys, what)| listed(keys, what)).collect();
    rows.extend(entry("", "Sort keys", None, columns));
    rows.extend(orders.iter().flat_map(|(list, screen)| listed(list, &Names::of(*screen).orders.join(" "))));
    rows
}

/// Every problem, with what `doctor` prints about it.
pub(crate) fn problem_rows(warnings: &[Warning], columns: u16) -> Vec<PageRow> {
    let mut rows = Vec::new();
    for Warning { severity, text, details } in warnings {
        rows.extend(entry(&format!("{} ", severity.symbol()), text, Some(*severity), columns));
        rows.extend(details.iter().flat_map(|detail| entry("     ", detail, None, columns)));
    }
    rows
}

/// The flows under their heading.
pub(crate) fn flow_rows(sample: Option<&FlowsSample>, columns: u16) -> Vec<PageRow> {
    let Some(sample) = sample else { return entry(" ", "waiting for the first response", None, columns) };
    let lines = flows::lines(sample, usize::from(columns).saturating_sub(1)).into_iter().enumerate();
    let row = |(index, text): (usize, String)| match index {
        0 => PageRow { lead: String::new(), text: format!(" {text}"), severity: None },
        _ => PageRow { lead: " ".to_owned(), text, severity: None },
    };
    lines.map(row).collect()
}
