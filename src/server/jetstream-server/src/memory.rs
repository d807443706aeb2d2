//! The report of the memory budget.

use clock::Moment;
use memory_budget::{Cause, MemoryBudget, Slowed};
use monitor_api::{MemoryBudgetVarz, SlowedStream, Symptom};

pub(crate) fn symptom_of(cause: Cause) -> Symptom {
    match cause {
        Cause::Stalled => Symptom::StreamOverloaded,
        Cause::Exhausted => Symptom::MemoryExhausted,
        Cause::LostLeadership => Symptom::PublishFailed,
        Cause::PublishersWait => Symptom::PublishersSlowed,
        Cause::ConsumersWait => Symptom::DeliveriesHeld,
    }
}

pub(crate) fn report(budget: &MemoryBudget, now: Moment) -> MemoryBudgetVarz {
    let uses = budget.uses();
    let slowed = |Slowed { account, stream, cause, amount }| SlowedStream {
        account: account.to_string(),
        stream: stream.to_string(),
        reason: symptom_of(cause).report(Vec::new()).reason,
        dropped: if cause.is_loss() { amount } else { 0 },
        longest_wait_ms: if cause.is_loss() { 0 } else { amount },
    };
    MemoryBudgetVarz {
        limit: budget.limit(),
        source: budget.source().to_owned(),
        usable: budget.usable(),
        used: budget.used(),
        messages: uses.messages,
        indexes: uses.indexes,
        caches: budget.caches().used(),
        publishes: uses.publishes,
        replication: uses.replication,
        deliveries: uses.deliveries,
        slowed: budget.slowed(now).into_iter().map(slowed).collect(),
    }
}
