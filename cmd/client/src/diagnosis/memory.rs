//! The rule about the memory budget of a server.

use monitor_api::{ConnectionInfo, ConnzOptions};

use super::storage::nearly_full;
use super::{Finding, Observation, Problem, ServerReports, Severity};
use crate::quantity::{bytes, counted, listed, one_line};

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for server in &now.servers {
        let Some(budget) = server.varz.as_ref().and_then(|varz| varz.jetstream.memory_budget.as_ref()) else {
            continue;
        };
        let name = &server.info.name;
        let held = budget.messages.saturating_add(budget.indexes);
        // Counts are estimates.
        let is_measured_low = nearly_full(budget.used, budget.usable.cast_signed()).is_none();
        let full = nearly_full(held, budget.usable.cast_signed()).filter(|_| !is_measured_low);
        let dropped = budget.slowed.iter().fold(0, |sum: u64, it| sum.saturating_add(it.dropped));
        let (severity, summary, problem) = match full {
            _ if dropped > 0 => (
                Severity::Critical,
                // A server lists only some of many streams.
                format!("streams on {name} have dropped at least {}", counted(dropped, "message")),
                Problem::DROPPED_MESSAGES,
            ),
            Some((_, share)) => (
                Severity::Warning,
                format!("messages and indexes take {share} of the usable memory of {name}"),
                Problem::SHORT_MEMORY,
            ),
            None if budget.slowed.is_empty() => continue,
            None => (
                Severity::Notice,
                format!("server {name} has slowed down the publishers or consumers of streams"),
                Problem::SLOWED_CLIENTS,
            ),
        };
        let uses = budget.uses().map(|(what, used)| format!("{what} {}", bytes(used)));
        let mut facts = vec![format!("the budget is {} ({})", bytes(budget.limit), budget.source), uses.join(", ")];
        if budget.used > 0 {
            facts.push(format!("the server uses {} in all", bytes(budget.used)));
        }
        if !budget.slowed.is_empty() {
            let streams = budget.slowed.iter().map(|it| {
                let amount = match (it.dropped, it.longest_wait_ms) {
                    (0, 0) => String::new(),
                    (0, millis) => format!(", for up to {millis} ms"),
                    (dropped, _) => format!(", {dropped} dropped"),
                };
                format!("{} > {} ({}{amount})", now.account_name(&it.account), it.stream, it.reason)
            });
            facts.push(format!("slowed recently: {}", listed(streams)));
        }
        let waiting: Vec<String> = server.publishers.iter().filter_map(wait_of).collect();
        if !waiting.is_empty() {
            facts.push(format!("of the largest publishers, {}", listed(waiting)));
        }
        let finding = Finding::new(severity, problem, summary).on_server(name);
        found.push(finding.because(facts.iter().map(|it| one_line(it))).run(["server", "report", "storage"]));
    }
}

/// Returns the request for [`ServerReports::publishers`]; `None` if it is not needed.
pub(super) fn publishers_options(server: &ServerReports) -> Option<ConnzOptions> {
    server.varz.as_ref()?.jetstream.memory_budget.as_ref()?.slowed.first()?;
    Some(ConnzOptions { sort: "bytes_from".to_owned(), limit: 64, ..ConnzOptions::default() })
}

fn wait_of(client: &ConnectionInfo) -> Option<String> {
    let wait = match (client.activity.waits_for.as_str(), client.activity.room_wait_ms) {
        ("", 0) => return None,
        ("", millis) => format!("has waited for {millis} ms"),
        (awaited, millis) => format!("waits for {awaited} ({millis} ms in all)"),
    };
    Some(format!("client {} at {} {wait}", client.identity.cid, client.identity.ip))
}
