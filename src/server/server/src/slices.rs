//! [`Slices`]: the time that a network thread gives to one kind of costly work, before it serves its other connections again.
//!
//! The runtime serves ready connections in order. So a client would wait behind thousands of TLS handshakes, and each handshake would
//! wait behind all others at each of its steps. Here, the costly step waits in a line, and the thread works through that in slices.
//! All steps of a slice share one write to each receiver.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

/// A slice is twice as long as the thread's other work before it, within these bounds. So busy clients do not starve the line either.
const SLICE_MIN: Duration = Duration::from_millis(2);
const SLICE_MAX: Duration = Duration::from_millis(50);

/// A slice wakes twice as many as the last one has served, and at least so many.
const WOKEN_MIN: usize = 8;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Order {
    /// For logins: the oldest would reach its client's timeout halfway.
    NewestFirst,
    OldestFirst,
}

#[derive(Debug)]
pub(crate) struct Slices {
    order: Order,
    /// At most one for each connection, by the number of its [`Ticket`].
    waiting: RefCell<BTreeMap<u64, Waker>>,
    last_number: Cell<u64>,
    length: Cell<Duration>,
    /// Set by the first step of a slice, so that each slice has at least one.
    ends: Cell<Option<Instant>>,
    served: Cell<usize>,
    wanted: Notify,
}

impl Slices {
    pub(crate) fn new(order: Order) -> Rc<Self> {
        let (waiting, last_number, ends, served, wanted) = Default::default();
        Rc::new(Self { order, waiting, last_number, length: Cell::new(SLICE_MIN), ends, served, wanted })
    }

    pub(crate) fn ticket(self: &Rc<Self>) -> Ticket {
        self.last_number.set(self.last_number.get() + 1);
        Ticket { slices: Rc::clone(self), number: self.last_number.get(), has_waited: false }
    }

    pub(crate) fn has_waiting(&self) -> bool {
        !self.waiting.borrow().is_empty()
    }

    /// Waits until one step may be taken.
    pub(crate) async fn wait(self: &Rc<Self>) {
        let mut ticket = self.ticket();
        std::future::poll_fn(|context| ticket.poll(context.waker())).await;
    }

    /// Begins new slices for as long as the thread runs.
    pub(crate) async fn run(self: Rc<Self>) {
        loop {
            let mut paused = Instant::now();
            if !self.has_waiting() {
                self.wanted.notified().await;
                paused = Instant::now();
            }
            // The runtime runs what is ready, and checks its sockets. The second time, it serves those.
            tokio::task::yield_now().await;
            tokio::task::yield_now().await;
            let paused = self.ends.take().map_or(paused, |end| end.max(paused));
            self.length.set((2 * paused.elapsed()).clamp(SLICE_MIN, SLICE_MAX));
            let mut waiting = self.waiting.borrow_mut();
            let next = std::iter::from_fn(|| match self.order {
                Order::NewestFirst => waiting.pop_last(),
                Order::OldestFirst => waiting.pop_first(),
            });
            for (_, waker) in next.take(WOKEN_MIN.max(2 * self.served.take())) {
                waker.wake();
            }
        }
    }
}

/// The place of one step in the line.
#[derive(Debug)]
pub(crate) struct Ticket {
    slices: Rc<Slices>,
    number: u64,
    has_waited: bool,
}

impl Ticket {
    /// Ready if the step may be taken now.
    pub(crate) fn poll(&mut self, waker: &Waker) -> Poll<()> {
        let slices = &self.slices;
        let mut waiting = slices.waiting.borrow_mut();
        let is_next = if self.has_waited { !waiting.contains_key(&self.number) } else { waiting.is_empty() };
        let now = Instant::now();
        let end = slices.ends.get().unwrap_or(now + slices.length.get());
        if is_next && now < end {
            slices.ends.set(Some(end));
            slices.served.set(slices.served.get() + 1);
            return Poll::Ready(());
        }
        self.has_waited = true;
        waiting.insert(self.number, waker.clone());
        slices.wanted.notify_one();
        Poll::Pending
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.slices.waiting.borrow_mut().remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the order of five steps that each use up a slice. 0 stands for other work.
    async fn steps_in(order: Order) -> Vec<u8> {
        let slices = Slices::new(order);
        let steps = Rc::new(RefCell::new(Vec::new()));
        tokio::task::spawn_local(Rc::clone(&slices).run());
        for number in 1..=5 {
            let (slices, steps) = (Rc::clone(&slices), Rc::clone(&steps));
            tokio::task::spawn_local(async move {
                slices.wait().await;
                steps.borrow_mut().push(number);
                slices.ends.set(Some(Instant::now()));
            });
        }
        while Rc::strong_count(&steps) > 1 {
            steps.borrow_mut().push(0);
            tokio::task::yield_now().await;
        }
        steps.borrow_mut().dedup();
        steps.take()
    }

    #[tokio::test]
    async fn all_steps_are_taken_with_other_work_between_the_slices() {
        let tasks = tokio::task::LocalSet::new();
        assert_eq!(tasks.run_until(steps_in(Order::OldestFirst)).await, [0, 1, 0, 2, 0, 3, 0, 4, 0, 5]);
        assert_eq!(tasks.run_until(steps_in(Order::NewestFirst)).await, [0, 1, 0, 5, 0, 4, 0, 3, 0, 2]);
    }
}
