//! Redelivery: which messages were not acknowledged in time, or refused, and how often a message is delivered at most.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use clock::Moment;
use jetstream_api::advisory::Event;
use store::Delivery;

use super::Consumer;
use super::advisory::advisory_domain;
use super::dying::Cause;
use super::key_order::End;
use super::settings::CHECK_DELAY;
use super::upstream::Upstream;
use crate::environment::StreamContext;

/// A check walks over everything that is out; checks stay this far apart for each message that is.
const CHECK_PAUSE_PER_MESSAGE: Duration = Duration::from_nanos(200);

/// How long a message waits for another attempt to make it a dying one.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// Messages that are to be delivered again, in the order in which they became so.
#[derive(Debug, Default)]
pub(super) struct Redelivery {
    /// In order; messages that were taken back stay until they come up.
    order: VecDeque<u64>,
    queued: BTreeSet<u64>,
    /// When the next acknowledgement may be overdue.
    check_at: Option<Moment>,
}

/// The order may have room for so many entries that it does not need.
const ORDER_KEPT: usize = 64;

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
}

impl Consumer {
    /// Notes when the acknowledgement of a delivery is overdue.
    pub(super) fn watch_delivery(&mut self, redelivered: u64, at: Moment) {
        let wait = self.settings.wait_after(redelivered);
        if wait > Duration::ZERO {
            self.redelivery.check_by(at + wait + CHECK_DELAY);
        }
    }

    /// Queues every message whose acknowledgement is overdue, the oldest first.
    pub(super) fn check_overdue(&mut self, now: Moment, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) {
        if self.redelivery.check_at.is_none_or(|at| at > now) {
            return;
        }
        self.redelivery.check_at = None;
        let (mut overdue, mut next) = (Vec::new(), None::<Moment>);
        let state = self.store.state();
        for (seq, pending) in &state.pending {
            let wait = self.settings.wait_after(state.redelivered.get(seq).copied().unwrap_or(0));
            let due = self.clock.to_moment(pending.delivered_at + wait);
            if self.redelivery.contains(*seq) || wait == Duration::ZERO || state.is_dying(*seq) {
                continue;
            }
            if due <= now {
                overdue.push(*seq);
            } else {
                next = Some(next.map_or(due, |next| next.min(due)));
            }
        }
        if let Some(next) = next {
            let out = u32::try_from(state.pending.len()).unwrap_or(u32::MAX);
            self.redelivery.check_by((next + CHECK_DELAY).max(now + CHECK_PAUSE_PER_MESSAGE * out));
        }
        for seq in overdue {
            self.history.record_overdue(seq, context.now.wall);
            if !self.give_up_if_exceeded(seq, upstream, context) {
                self.redelivery.push(seq);
            }
        }
    }

    /// Delivers a message no more if it was delivered as often as is allowed; whether that is so, or it is dying.
    pub(super) fn give_up_if_exceeded(
        &mut self,
        seq: u64,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if self.store.state().is_dying(seq) {
            return true;
        }
        let deliveries = self.deliveries(seq);
        if self.settings.deliver_max.is_none_or(|max| deliveries < max) {
            return false;
        }
        if let Some(pending) = self.store.state().pending.get(&seq).copied() {
            let dying = self.begin_dying(seq, Cause::MaxDeliver);
            if dying.is_none() {
                self.history.counted().given_up.add(context.now.wall);
            }
            match (dying, &mut self.keys) {
                (Some(Some(_)), _) => {}
                // The store has failed. The message stays, and the next check tries again.
                (Some(None), _) => {
                    self.redelivery.check_by(context.now.mono + FAILURE_PAUSE);
                    return true;
                }
                (None, Some(keys)) => keys.end_later(seq, End::GivenUp),
                (None, None) => {
                    // One more than was made takes the message out of what is waited for, and keeps the count.
                    let (consumer_seq, count, at) = (pending.consumer_seq, deliveries + 1, pending.delivered_at);
                    let given_up = self.store.update_delivered(Delivery { consumer_seq, stream_seq: seq, count, at });
                    self.note(given_up);
                }
            }
            context.environment.record(crate::Occurrence::Exhausted { consumer: &self.config.name, seq });
            let (stream, consumer) = (upstream.name.to_owned(), self.config.name.clone());
            let domain = advisory_domain(upstream);
            self.advise(Event::MaxDeliver { stream, consumer, stream_seq: seq, deliveries, domain }, context);
        }
        true
    }

    /// Queues everything that is out, the oldest first: the receiver is another one.
    pub(super) fn redeliver_all(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) {
        let out: Vec<u64> = self.store.state().pending.keys().copied().collect();
        for seq in out {
            if !self.redelivery.contains(seq) && !self.give_up_if_exceeded(seq, upstream, context) {
                self.redelivery.push(seq);
            }
        }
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
