//! [`DroppedRequests`]: counts and logs the requests that get no response.

use std::time::Duration;

use account::AccountName;
use clock::Moment;
use monitor_api::Symptom;
use parking_lot::Mutex;
use server_core::Symptoms;

/// A client can cause any number of them, so the log has one line in this time for each cause.
const QUIET_PERIOD: Duration = Duration::from_secs(10);

/// Why a request that another server has relayed, or its response, is dropped.
#[derive(Clone, Copy, Debug)]
pub(crate) enum DropCause {
    /// No interest in its reply subject has arrived. Mostly its client has gone.
    NoInterest,
    /// Too many of its account wait for that interest.
    TooMany,
}

/// The lock is a leaf.
#[derive(Debug, Default)]
pub(crate) struct DroppedRequests(Mutex<[Count; 2]>);

#[derive(Debug, Default)]
struct Count {
    total: u64,
    logged_at: Option<Moment>,
}

impl DroppedRequests {
    pub(crate) fn record(&self, cause: DropCause, account: &AccountName, now: Moment, symptoms: &Symptoms) {
        let (symptom, reason) = match cause {
            DropCause::NoInterest => (Symptom::ApiResponseLost, "its reply subject has no subscriber"),
            DropCause::TooMany => (Symptom::ApiOverloaded, "too many wait for a subscriber of their reply subjects"),
        };
        symptoms.record(symptom, account.as_str(), now, || format!("a relayed request: {reason}"));
        let mut counts = self.0.lock();
        let count = &mut counts[cause as usize];
        count.total += 1;
        if count.logged_at.is_some_and(|at| now < at + QUIET_PERIOD) {
            return;
        }
        count.logged_at = Some(now);
        let total = count.total;
        drop(counts);
        tracing::warn!(
            "JetStream does not respond to a relayed request of account '{}': {reason} ({total} since the start)",
            account.as_str()
        );
    }

    pub(crate) fn total(&self, cause: DropCause) -> u64 {
        self.0.lock()[cause as usize].total
    }
}
