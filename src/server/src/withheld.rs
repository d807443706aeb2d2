//! Reports the messages that were not sent to other servers, because those could have executed them as requests.

use std::sync::atomic::Ordering;

use server_core::{AccountState, ServerCounters, Withheld};

/// Logs and counts those of an account since the last call.
pub(crate) fn report(account: &AccountState, counters: &ServerCounters) {
    let Some(Withheld { count, server, subject }) = account.take_withheld() else { return };
    counters.withheld_messages.fetch_add(count, Ordering::Relaxed);
    tracing::warn!(
        "Withheld {count} responses, deliveries or republished messages of account {} from servers that could execute them as \
         requests; the first was for {server:?} on {subject:?}",
        account.name
    );
}
