//! [`ReadyHeads`]: the heads that may be delivered for the first time, and which of them is next.
//!
//! Always taking the lowest would let keys with a backlog starve all later ones. Always taking the one that has waited longest
//! would let the keys drift apart, away from the cached blocks, and hold the ack floor back. So the two rules take turns.

use std::collections::BTreeMap;

/// One of so many deliveries goes to the head that has waited longest.
const TURN: u64 = 2;

/// The same in a compressed stream, where a message outside the cache costs a chunk or a whole block.
const COMPRESSED_TURN: u64 = 32;

#[derive(Debug, Default)]
pub(super) struct ReadyHeads {
    /// The number of its arrival for each head, and the other way round.
    by_seq: BTreeMap<u64, u64>,
    by_arrival: BTreeMap<u64, u64>,
    arrivals: u64,
    deliveries: u64,
}

impl ReadyHeads {
    pub(super) fn insert(&mut self, head: u64) {
        self.remove(head);
        self.arrivals += 1;
        self.by_seq.insert(head, self.arrivals);
        self.by_arrival.insert(self.arrivals, head);
    }

    pub(super) fn remove(&mut self, head: u64) {
        if let Some(arrival) = self.by_seq.remove(&head) {
            self.by_arrival.remove(&arrival);
        }
    }

    /// Returns the head whose turn it is.
    pub(super) fn peek(&self, is_compressed: bool) -> Option<u64> {
        if self.deliveries.is_multiple_of(if is_compressed { COMPRESSED_TURN } else { TURN }) {
            self.by_arrival.values().next().copied()
        } else {
            self.by_seq.keys().next().copied()
        }
    }

    pub(super) fn record_delivered(&mut self, head: u64) {
        self.remove(head);
        self.deliveries += 1;
    }
}
