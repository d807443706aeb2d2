//! [`OpenFastBatches`]: how far the fast batches of a stream are stored, as every replica keeps it for the next leader.
//!
//! Snapshots do not contain them. Each change has all that is known of its batch, and a leader repeats all of them before it hands
//! over. So a batch ends only if the leader fails, and its successor has started from a snapshot since the batch's last message.

use std::collections::BTreeMap;

use jetstream::FastBatchProgress;

/// The batches that one leader has recorded, by ID.
#[derive(Debug, Default)]
pub(crate) struct OpenFastBatches {
    term: u64,
    by_id: BTreeMap<Vec<u8>, FastBatchProgress>,
}

impl OpenFastBatches {
    /// The batches of a stream that had one replica.
    pub(crate) fn of(by_id: BTreeMap<Vec<u8>, FastBatchProgress>) -> Box<Self> {
        Box::new(Self { term: 0, by_id })
    }

    /// Returns the batches for a change of this term. A new leader records all that it continues in one round, so those of earlier
    /// terms go: nothing else would end a batch that it does not know.
    pub(crate) fn of_term(&mut self, term: u64) -> &mut BTreeMap<Vec<u8>, FastBatchProgress> {
        if std::mem::replace(&mut self.term, term) != term {
            self.by_id.clear();
        }
        &mut self.by_id
    }

    /// Takes them for a stream that continues them.
    pub(crate) fn take(from: &mut Option<Box<Self>>) -> impl Iterator<Item = FastBatchProgress> + use<> {
        from.take().into_iter().flat_map(|batches| batches.by_id.into_values())
    }
}
