//! [`Digest`]: what replicas compare to find out whether they are equal.

use std::sync::LazyLock;

use store::ConsumerStore;
use store_format::checksum::Hasher;
use store_format::cursor::{put_counted, put_uvarint};
use store_format::snapshot::put_ranges;

use super::Applied;

static HASHER: LazyLock<Hasher> = LazyLock::new(|| Hasher::named("digest"));

/// A replica after one entry of its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Digest {
    /// The entry.
    pub index: u64,
    /// A hash over all entries that were applied.
    pub hash: u64,
    /// A checksum of counts, sequences, deletions and consumers; `None` while damaged messages are being fetched.
    pub state: Option<u64>,
}

/// The running hash and the last digest of a replica.
#[derive(Debug, Default)]
pub(super) struct Digests {
    pub(super) hash: u64,
    pub(super) checked: Option<Digest>,
    /// Whether a change was applied after the last check.
    pub(super) has_changes: bool,
    /// Whether the round that is being applied has a check.
    pub(super) is_check_due: bool,
}

/// The hash of these bytes, one after another.
pub(crate) fn hash(parts: &[&[u8]]) -> u64 {
    u64::from_le_bytes(HASHER.checksum(parts))
}

impl Digest {
    /// Whether two replicas differ after the same entry.
    pub fn contradicts(&self, other: &Self) -> bool {
        self.index == other.index
            && (self.hash != other.hash || self.state.zip(other.state).is_some_and(|(a, b)| a != b))
    }
}

impl Digests {
    pub(super) fn record_entry(&mut self, bytes: &[u8]) {
        self.hash = hash(&[bytes, &self.hash.to_le_bytes()]);
    }
}

impl Applied {
    /// The digest of the present state. It takes time for each gap between messages and each pending acknowledgement.
    pub fn digest(&self) -> Digest {
        let state = self.store.state();
        let mut bytes = Vec::new();
        for number in [state.msgs, state.bytes, state.first_seq, state.last_seq] {
            put_uvarint(&mut bytes, number);
        }
        put_ranges(&mut bytes, &self.store.deleted());
        for (slot, consumer) in &self.consumers {
            put_uvarint(&mut bytes, *slot);
            put_counted(&mut bytes, &consumer.json);
            consumer.store.state().encode_exact(&mut bytes);
        }
        let state = self.is_exact().then(|| hash(&[&bytes]));
        Digest { index: self.settled.index, hash: self.digests.hash, state }
    }

    /// The digest at the last [`Change::Check`](crate::Change::Check) since the replica was opened.
    pub fn checked(&self) -> Option<Digest> {
        self.digests.checked
    }

    pub(crate) fn has_unchecked_changes(&self) -> bool {
        self.digests.has_changes
    }
}
