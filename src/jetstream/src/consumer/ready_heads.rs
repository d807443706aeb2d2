//! [`ReadyHeads`]: the heads that may be delivered for the first time, and which of them is next.
//!
//! Always taking the lowest would let keys with a backlog starve all later ones. Always taking the one that has waited longest
//! would let the keys drift apart, away from the cached blocks, and hold the ack floor back. So the two rules take turns.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use hashbrown::HashMap;

/// One of so many deliveries goes to the head that has waited longest.
const TURN: u64 = 2;

/// The same in a compressed stream, where a message outside the cache costs a chunk or a whole block.
const COMPRESSED_TURN: u64 = 32;

/// A queue may have so many entries beyond twice the ready heads.
const SPARE_ENTRIES: usize = 64;

/// Every message passes through both queues, so a removal searches neither. Its entries stay until they are first, or until a
/// queue is too long. The first entry of each queue is always that of a ready head.
#[derive(Debug, Default)]
pub(super) struct ReadyHeads {
    /// The number of its arrival for each ready head.
    heads: HashMap<u64, u64>,
    by_seq: BinaryHeap<Reverse<u64>>,
    /// Heads with the numbers of their arrivals.
    by_arrival: VecDeque<(u64, u64)>,
    arrivals: u64,
    deliveries: u64,
}

impl ReadyHeads {
    pub(super) fn insert(&mut self, head: u64) {
        self.remove(head);
        self.arrivals += 1;
        self.heads.insert(head, self.arrivals);
        self.by_seq.push(Reverse(head));
        self.by_arrival.push_back((head, self.arrivals));
    }

    pub(super) fn remove(&mut self, head: u64) {
        if self.heads.remove(&head).is_none() {
            return;
        }
        let heads = &self.heads;
        let is_ready = |entry: &(u64, u64)| heads.get(&entry.0) == Some(&entry.1);
        while self.by_arrival.front().is_some_and(|first| !is_ready(first)) {
            self.by_arrival.pop_front();
        }
        while self.by_seq.peek().is_some_and(|lowest| !heads.contains_key(&lowest.0)) {
            self.by_seq.pop();
        }
        if self.by_seq.len().max(self.by_arrival.len()) > 2 * heads.len() + SPARE_ENTRIES {
            self.by_arrival.retain(is_ready);
            self.by_seq = self.by_arrival.iter().map(|(head, _)| Reverse(*head)).collect();
        }
    }

    /// Returns the head whose turn it is.
    pub(super) fn peek(&self, is_compressed: bool) -> Option<u64> {
        if self.deliveries.is_multiple_of(if is_compressed { COMPRESSED_TURN } else { TURN }) {
            self.by_arrival.front().map(|(head, _)| *head)
        } else {
            self.by_seq.peek().map(|lowest| lowest.0)
        }
    }

    pub(super) fn record_delivered(&mut self, head: u64) {
        self.remove(head);
        self.deliveries += 1;
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    #[test]
    fn the_oldest_and_the_lowest_head_take_turns() {
        for seed in 0..20 {
            let (mut rng, mut ready) = (Rng::seeded(seed), ReadyHeads::default());
            let (mut model, mut is_oldest_next) = (Vec::<u64>::new(), true);
            for _ in 0..3000 {
                let next = if is_oldest_next { model.first().copied() } else { model.iter().copied().min() };
                assert_eq!(ready.peek(false), next, "seed {seed}");
                let delivered = next.filter(|_| rng.below(40) < seed);
                let head = delivered.unwrap_or_else(|| 1 + rng.below(100));
                model.retain(|other| *other != head);
                if delivered.is_some() {
                    ready.record_delivered(head);
                    is_oldest_next = !is_oldest_next;
                } else if rng.below(3) == 0 {
                    ready.remove(head);
                } else {
                    ready.insert(head);
                    model.push(head);
                }
            }
        }
    }

    #[test]
    fn heads_that_come_and_go_behind_a_waiting_one_do_not_pile_up() {
        let mut ready = ReadyHeads::default();
        ready.insert(1);
        for head in 2..1000 {
            ready.insert(head);
            ready.remove(head);
            assert!(ready.by_seq.len() < 100 && ready.by_arrival.len() < 100);
        }
        assert_eq!(ready.peek(false), Some(1));
        ready.record_delivered(1);
        assert_eq!(ready.peek(false), None);
    }
}
