//! The rule about the memory budget of a server.

use super::storage::nearly_full;
use super::{Finding, Observation, Rule, Severity};
use crate::quantity::{bytes, listed, one_line};

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for server in &now.servers {
        let Some(budget) = server.varz.as_ref().and_then(|varz| varz.jetstream.memory_budget.as_ref()) else {
            continue;
        };
        let name = &server.info.name;
        let held = budget.messages.saturating_add(budget.indexes);
        let (severity, summary) = match nearly_full(held, budget.usable.cast_signed()) {
            Some((_, share)) => {
                (Severity::Warning, format!("messages and indexes take {share} of the usable memory of {name}"))
            }
            None if budget.slowed.is_empty() => continue,
            None => (Severity::Notice, format!("server {name} has slowed streams to stay within its memory budget")),
        };
        let uses = budget.uses().map(|(what, used)| format!("{what} {}", bytes(used)));
        let mut facts = vec![format!("the budget is {} ({})", bytes(budget.limit), budget.source), uses.join(", ")];
        if !budget.slowed.is_empty() {
            let streams = budget
                .slowed
                .iter()
                .map(|it| format!("{} > {} ({})", now.account_name(&it.account), it.stream, it.reason));
            facts.push(format!("slowed within the last minute: {}", listed(streams)));
        }
        let finding = Finding::new(severity, Rule::StorageLimit, summary).on_server(name).with_cause("memory_budget");
        let advice = "Reduce the largest of these uses, or give the server more memory.";
        found.push(
            finding.because(facts.iter().map(|it| one_line(it))).advise(advice).run(["server", "report", "storage"]),
        );
    }
}
