//! What the clients have asked for, and what the cluster has confirmed.
//!
//! A **life** is one stream under a name, from its creation to its deletion. Each has its own range of sequences, so an
//! acknowledgement shows which life has sent it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, SystemTime};

use serde_json::Value;

/// The sequences of life N begin at N times this.
pub(super) const LIFE_SEQUENCES: u64 = 1_000_000_000;

/// How long a request without a final response may still take effect: partitions and pauses deliver it late.
const LATE_MAX: Duration = Duration::from_secs(15);

/// What one life must have.
#[derive(Clone, Debug, Default)]
pub(super) struct Life {
    /// The time after which its creation no longer takes effect.
    pub(super) begun_by: Option<SystemTime>,
    /// The acknowledged messages by sequence, with the time when they were sent; `None` for those of a backup.
    pub(super) messages: BTreeMap<u64, Vec<(String, Option<SystemTime>)>>,
    /// The confirmed consumers that no client deletes, with the same time.
    pub(super) consumers: BTreeSet<(String, Option<SystemTime>)>,
}

/// The requests of one kind for one name.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// When the latest confirmed one was sent, and the life that it has begun.
    pub(super) confirmed: Option<(SystemTime, u64)>,
    /// The time after which none takes effect.
    pub(super) over_at: Option<SystemTime>,
}

/// Everything under one name.
#[derive(Clone, Debug, Default)]
pub(super) struct Name {
    pub(super) lives: BTreeMap<u64, Life>,
    pub(super) creations: Requests,
    pub(super) deletions: Requests,
}

impl Name {
    /// Notes how the creation of a life has ended. One that was rejected may exist all the same: the cluster repeats a request
    /// after a change of the meta leader, and finds its name in use if another client has updated the stream meanwhile.
    pub(super) fn record_creation(&mut self, life: u64, sent: SystemTime, outcome: Result<Option<u64>, ()>) {
        let late = if outcome.is_ok() { Duration::ZERO } else { LATE_MAX };
        self.lives.entry(life).or_default().begun_by = Some(SystemTime::now() + late);
        self.creations.note(sent, outcome);
    }

    /// Whether a deletion was confirmed that was sent after a life had begun.
    pub(super) fn has_deleted(&self, life: u64) -> bool {
        let begun_by = self.lives.get(&life).and_then(|life| life.begun_by);
        self.deletions.confirmed.is_some_and(|(sent, _)| begun_by < Some(sent))
    }
}

impl Requests {
    /// Notes how a request has ended: with the life if it was confirmed, `Ok(None)` if it was rejected, `Err` if that is open.
    pub(super) fn note(&mut self, sent: SystemTime, outcome: Result<Option<u64>, ()>) {
        let over_at = match outcome {
            Ok(None) => return,
            Ok(Some(life)) => {
                self.confirmed = self.confirmed.max(Some((sent, life)));
                SystemTime::now()
            }
            Err(()) => SystemTime::now() + LATE_MAX,
        };
        self.over_at = self.over_at.max(Some(over_at));
    }

    /// Returns the life of the latest confirmed request, if none of `others` can have taken effect after it.
    pub(super) fn last_word(&self, others: &Self) -> Option<u64> {
        self.confirmed.filter(|(sent, _)| others.over_at < Some(*sent)).map(|(_, life)| life)
    }
}

#[derive(Debug, Default)]
pub(super) struct Entries {
    pub(super) names: BTreeMap<&'static str, Name>,
    last_number: u64,
    outcomes: BTreeMap<&'static str, BTreeMap<String, u64>>,
}

/// The entries of all clients.
#[derive(Debug, Default)]
pub(super) struct Ledger(Mutex<Entries>);

impl Ledger {
    pub(super) fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().expect("no client has panicked")
    }

    /// Returns a number that no life, message or consumer has had.
    pub(super) fn next_number(&self) -> u64 {
        let mut entries = self.lock();
        entries.last_number += 1;
        entries.last_number
    }

    pub(super) fn with_name(&self, name: &'static str, act: impl FnOnce(&mut Name)) {
        act(self.lock().names.entry(name).or_default());
    }

    pub(super) fn with_life(&self, name: &'static str, life: u64, act: impl FnOnce(&mut Life)) {
        self.with_name(name, |name| act(name.lives.entry(life).or_default()));
    }

    pub(super) fn count(&self, request: &'static str, response: &support::Result<Value>) {
        let outcome = match response {
            Ok(response) if response["error"].is_null() => "confirmed".to_owned(),
            Ok(response) => response["error"]["err_code"].as_u64().map_or("no responders".into(), |it| it.to_string()),
            Err(_) => "no response".to_owned(),
        };
        *self.lock().outcomes.entry(request).or_default().entry(outcome).or_default() += 1;
    }

    /// Returns how the requests of each kind have ended, a line for each.
    pub(super) fn outcomes(&self) -> String {
        self.lock()
            .outcomes
            .iter()
            .map(|(request, outcomes)| format!("\n  {request}: {outcomes:?}"))
            .collect::<Vec<_>>()
            .concat()
    }
}
