//! [`Erasures`]: messages that were erased in their stream, and may still be in its leftovers.

use std::sync::Arc;

use ::account::AccountName;
use jetstream_api::leftovers::MessageStamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use server_core::{Share, Shares};

/// What one account alone gets. Further ones are dropped, with an error in the log.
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
#[derive(Debug)]
pub(crate) struct Erasures {
    waiting: Mutex<Vec<(Erasure, Share)>>,
    shares: Arc<Shares>,
}

impl Default for Erasures {
    fn default() -> Self {
        Self { waiting: Mutex::default(), shares: Shares::new(WAITING_MAX) }
    }
}

impl Erasures {
    pub(crate) fn push(&self, erasure: Erasure) {
        if let Some(share) = self.shares.take(&AccountName::new(&erasure.account), 1) {
            return self.waiting.lock().push((erasure, share));
        }
        let Erasure { account, stream, message: MessageStamp { seq, .. } } = erasure;
        tracing::error!("Message {seq} of '{account} > {stream}' is not erased in orphans: too many erasures wait");
    }

    pub(crate) fn take(&self) -> Vec<Erasure> {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        waiting.into_iter().map(|(erasure, _)| erasure).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_that_fills_the_queue_leaves_room_for_others() {
        let (erasures, of) = (Erasures::default(), |it: &str| Erasure { account: it.to_owned(), ..Erasure::default() });
        (0..=WAITING_MAX).for_each(|_| erasures.push(of("A")));
        erasures.push(of("B"));
        let taken = erasures.take();
        assert_eq!((taken.len(), taken[WAITING_MAX].account.as_str()), (WAITING_MAX + 1, "B"));
    }
}
