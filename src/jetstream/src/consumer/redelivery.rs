//! [`Redelivery`]: which messages were not acknowledged in time, or refused.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use clock::Moment;
use store_format::consumer::ConsumerState;

use super::consumer_clock::{ConsumerClock, earliest};
use super::settings::{CHECK_DELAY, Settings};
use super::stored_state::deliveries;

/// A check walks over everything that is out; checks stay this far apart for each message that is.
const CHECK_PAUSE_PER_MESSAGE: Duration = Duration::from_nanos(200);

/// Messages that are to be delivered again, in the order in which they became so.
#[derive(Debug, Default)]
pub(super) struct Redelivery {
    /// In order; messages that were taken back stay until they come up.
    order: VecDeque<u64>,
    queued: BTreeSet<u64>,
    /// When the next acknowledgement may be overdue.
    check_at: Option<Moment>,
    /// When the delays of NAKs end, by stream sequence.
    delays: BTreeMap<u64, Moment>,
}

/// The order may have room for so many entries that it does not need.
const ORDER_KEPT: usize = 64;
/// Delays that have ended are removed when there are this many more than twice the pending messages.
const DELAYS_KEPT: usize = 64;

impl Redelivery {
    /// Queues a message; whether it was not queued yet.
    pub(super) fn push(&mut self, seq: u64) -> bool {
        let is_new = self.queued.insert(seq);
        if is_new {
            self.order.push_back(seq);
        }
        debug_assert!(self.order.len() >= self.queued.len(), "each queued message has a place in the order");
        is_new
    }

    /// Takes a message back.
    pub(super) fn remove(&mut self, seq: u64) {
        if self.queued.remove(&seq) && self.order.len() > 2 * self.queued.len() + ORDER_KEPT {
            self.prune();
        }
    }

    /// Takes all messages up to one back.
    pub(super) fn remove_up_to(&mut self, seq: u64) {
        if self.queued.first().is_some_and(|first| *first <= seq) {
            self.queued = self.queued.split_off(&seq.saturating_add(1));
            self.prune();
        }
    }

    fn prune(&mut self) {
        self.order.retain(|seq| self.queued.contains(seq));
        self.order.shrink_to(2 * self.order.len() + ORDER_KEPT);
    }

    pub(super) fn contains(&self, seq: u64) -> bool {
        self.queued.contains(&seq)
    }

    pub(super) fn len(&self) -> usize {
        self.queued.len()
    }

    /// The message that is next.
    pub(super) fn peek(&mut self) -> Option<u64> {
        while let Some(seq) = self.order.front() {
            if self.queued.contains(seq) {
                return Some(*seq);
            }
            self.order.pop_front();
        }
        debug_assert!(self.queued.is_empty(), "a queued message would never be redelivered");
        self.order.shrink_to(ORDER_KEPT);
        None
    }

    /// Takes the message that is next out.
    pub(super) fn pop(&mut self) {
        if let Some(seq) = self.order.pop_front() {
            self.queued.remove(&seq);
        }
    }

    pub(super) fn clear(&mut self) {
        self.order.clear();
        self.queued.clear();
        self.check_at = None;
    }

    /// Looks for overdue acknowledgements at this time at the latest.
    pub(super) fn check_by(&mut self, at: Moment) {
        self.check_at = Some(self.check_at.map_or(at, |held| held.min(at)));
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.check_at
    }

    /// Notes a NAK whose delay ends at `due`.
    pub(super) fn delay(&mut self, seq: u64, due: Moment, state: &ConsumerState) {
        self.delays.insert(seq, due);
        if self.delays.len() > 2 * state.pending.len() + DELAYS_KEPT {
            self.delays.retain(|seq, _| state.pending.contains_key(seq));
        }
        self.check_by(due + CHECK_DELAY);
    }

    /// Returns the end of a message's delay, if its NAK came since the consumer was opened.
    pub(super) fn delay_end(&self, seq: u64) -> Option<Moment> {
        self.delays.get(&seq).copied()
    }

    /// Returns whether an overdue message has waited for the delay of a NAK, and not for its acknowledgement.
    pub(super) fn take_delay(&mut self, seq: u64) -> bool {
        self.delays.remove(&seq).is_some()
    }

    /// Notes a delivery whose acknowledgement may take `wait`; zero is for ever.
    #[inline]
    pub(super) fn watch(&mut self, wait: Duration, now: Moment) {
        if wait > Duration::ZERO {
            self.check_by(now + wait + CHECK_DELAY);
        }
    }

    /// If a check is due, returns the messages that have become overdue, the oldest first, and plans the next check. The caller
    /// queues them or gives them up.
    pub(super) fn take_overdue(
        &mut self,
        state: &ConsumerState,
        settings: &Settings,
        clock: &ConsumerClock,
        now: Moment,
    ) -> Vec<u64> {
        let mut overdue = Vec::new();
        if self.check_at.take_if(|at| *at <= now).is_none() {
            return overdue;
        }
        let mut next = None;
        for (seq, pending) in &state.pending {
            let wait = settings.wait_after(deliveries(state, *seq) - 1);
            if self.contains(*seq) || wait == Duration::ZERO || state.is_dying(*seq) {
                continue;
            }
            let due = clock.to_moment(pending.delivered_at + wait);
            if due <= now {
                overdue.push(*seq);
            } else {
                next = earliest(next, Some(due));
            }
        }
        if let Some(next) = next {
            let out = u32::try_from(state.pending.len()).unwrap_or(u32::MAX);
            self.check_by((next + CHECK_DELAY).max(now + CHECK_PAUSE_PER_MESSAGE * out));
        }
        overdue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_come_in_the_order_in_which_they_were_queued_and_not_after_they_were_taken_back() {
        let mut queue = Redelivery::default();
        assert!(queue.push(5) && queue.push(3) && queue.push(9) && !queue.push(3));
        queue.remove(5);
        assert_eq!((queue.peek(), queue.len()), (Some(3), 2));
        queue.pop();
        assert!(queue.push(3));
        queue.remove_up_to(3);
        assert_eq!((queue.peek(), queue.contains(3)), (Some(9), false));
    }

    #[test]
    fn what_was_taken_back_does_not_pile_up() {
        let mut queue = Redelivery::default();
        for _ in 0..10_000 {
            queue.push(7);
            queue.remove(7);
        }
        assert!(queue.order.len() < 100);
    }
}
