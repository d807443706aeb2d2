//! [`Erasures`]: messages that were erased in their stream, and may still be in its leftovers.

use jetstream_api::leftovers::MessageStamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// Further ones are dropped, with an error in the log.
const WAITING_MAX: usize = 100_000;

/// One such message. Servers exchange it as JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Erasure {
    pub(crate) account: String,
    pub(crate) stream: String,
    pub(crate) message: MessageStamp,
}

/// Those that wait for the janitor.
#[derive(Debug, Default)]
pub(crate) struct Erasures(Mutex<Vec<Erasure>>);

impl Erasures {
    pub(crate) fn push(&self, erasure: Erasure) {
        let mut waiting = self.0.lock();
        if waiting.len() < WAITING_MAX {
            return waiting.push(erasure);
        }
        let Erasure { account, stream, message: MessageStamp { seq, .. } } = erasure;
        tracing::error!("Message {seq} of '{account} > {stream}' is not erased in orphans: too many erasures wait");
    }

    pub(crate) fn take(&self) -> Vec<Erasure> {
        std::mem::take(&mut self.0.lock())
    }
}
