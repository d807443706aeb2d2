//! The part of JetStream in the memory budget of the server: its caches, and the report.
//!
//! The caches count for the whole process: several servers in one process share that part.

use clock::Moment;
use memory_budget::{Cause, MemoryBudget, Slowed};
use monitor_api::{MemoryBudgetVarz, SlowedStream, Symptom};
use store::CacheBudget;

pub(crate) fn limit_caches(budget: &MemoryBudget) {
    CacheBudget::of_process().set_len_max(usize::try_from(budget.cache_bytes_max()).unwrap_or(usize::MAX));
}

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
        caches: CacheBudget::of_process().used_len() as u64,
        publishes: uses.publishes,
        replication: uses.replication,
        deliveries: uses.deliveries,
        slowed: budget.slowed(now).into_iter().map(slowed).collect(),
    }
}
