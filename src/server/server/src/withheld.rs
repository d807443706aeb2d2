//! Reports the messages that were not sent to other servers, because those could have executed them as requests, or
//! would have closed the connection at their size.

use std::sync::atomic::Ordering;

use clock::Moment;
use monitor_api::{Symptom, shown_subject};
use server_core::{AccountState, Published, Withheld};

/// Logs and counts those of an account since the last call.
pub(crate) fn report(account: &AccountState, published: &Published, now: Moment) {
    report_oversized(account, published, now);
    let Some(Withheld { count, server, subject }) = account.take_withheld() else { return };
    published.counters.withheld_messages.fetch_add(count, Ordering::Relaxed);
    let example = || format!("for the server {server:?} on {}", shown_subject(subject.as_bytes()));
    published.symptoms.record_many(Symptom::Withheld, account.name.as_str(), count, now, example);
    tracing::warn!(
        "Withheld {count} responses, deliveries or republished messages of account {} from servers that could execute them as \
         requests; the first was for {server:?} on {subject:?}",
        account.name
    );
}

fn report_oversized(account: &AccountState, published: &Published, now: Moment) {
    let Some(Withheld { count, server, subject }) = account.take_oversized() else { return };
    let example = || format!("for the hub {server:?} on {}", shown_subject(subject.as_bytes()));
    published.symptoms.record_many(Symptom::MaxPayload, account.name.as_str(), count, now, example);
    tracing::warn!(
        "Dropped {count} messages of account {} that exceed the max_payload of a hub; the first was for {server:?} on \
         {subject:?}. Raise max_payload there",
        account.name
    );
}
