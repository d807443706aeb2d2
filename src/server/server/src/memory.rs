//! The memory budget of a server, with or without JetStream, and what the log says about it.

use std::sync::Arc;

use clock::Moment;
use jetstream_server::MemoryLimit;
use memory_budget::{Cause, Gauge, MemoryBudget, PATIENCE, Queue, Receiver, Slowed};
use options::Options;
use server_core::AccountState;

/// See [`Start::owns_process`](crate::Start::owns_process).
pub(crate) fn budget(options: &Options, owns_process: bool) -> Arc<MemoryBudget> {
    let limit = MemoryLimit::find(options.jetstream.memory_budget_bytes);
    if owns_process {
        platform::set_memory_limit(limit.bytes);
    }
    MemoryBudget::new(limit.bytes, limit.source, owns_process.then_some(platform::anonymous_bytes as Gauge))
}

/// What a connection of `account` waits for. The users of an account can read this, so it names no stream of another one.
pub(crate) fn describe_wait(queue: Option<&Queue>, account: Option<&AccountState>) -> String {
    match queue.map(Queue::receiver) {
        Some(Receiver::Stream { account: owner, name, .. })
            if account.is_none_or(|it| it.name.as_str() == &**owner) =>
        {
            format!("stream {name}")
        }
        Some(Receiver::Stream { .. }) => "a stream of another account".to_owned(),
        Some(Receiver::Route(server)) => format!("route to {server}"),
        Some(Receiver::Hub(server)) => format!("leafnode connection to {server}"),
        None => "memory for a large message".to_owned(),
    }
}

pub(crate) fn log_news(budget: &MemoryBudget, now: Moment) {
    for Slowed { account, stream, cause, amount } in budget.take_news(now) {
        // Alerts for nats-server look for the first words.
        let log_loss = |why: &str| {
            tracing::warn!(
                "Dropping messages due to excessive stream ingest rate on '{account}' > '{stream}': {amount} dropped, because {why}"
            );
        };
        match cause {
            Cause::Stalled => log_loss(&format!("the stream has stored nothing for {}s or more", PATIENCE.as_secs())),
            Cause::Exhausted => log_loss("the memory of the server is nearly used up"),
            Cause::LostLeadership => log_loss("they waited when this server lost the leadership or stopped"),
            Cause::PublishersWait => {
                tracing::info!("JetStream stream '{account} > {stream}' is behind, so its publishers wait");
            }
            Cause::ConsumersWait => tracing::info!(
                "JetStream stream '{account} > {stream}' waits for clients that do not read, to stay within the memory budget"
            ),
        }
    }
}
