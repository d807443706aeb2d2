//! [`DeliveryBarrier`]: lets a thread wait until the other threads have delivered the messages that they have matched.
//!
//! A thread matches a message, and appends it to its receivers a moment later. If it is descheduled in between, the message
//! follows interest that has changed long ago. A stream that changes its leader must know when no such message is left. That
//! concerns the reads of connections, and also what the server publishes on any thread, such as the deliveries of a consumer.

use parking_lot::RecursiveRwLock;

use crate::batch::Batch;

/// One lock for each thread, which it holds for reading while it delivers. Threads beyond that number share them.
#[derive(Debug)]
pub struct DeliveryBarrier([Slot; 128]);

/// One cache line, so that threads do not slow each other down. With an ordinary lock, a thread that holds it already would queue
/// behind one that waits for it.
#[derive(Debug)]
#[repr(align(64))]
struct Slot(RecursiveRwLock<()>);

impl Default for DeliveryBarrier {
    fn default() -> Self {
        Self([const { Slot(RecursiveRwLock::new(())) }; _])
    }
}

impl DeliveryBarrier {
    /// Handles one read, and then waits for the other threads if [`Batch::awaits_other_threads`]. `handle` must not wait.
    #[inline]
    pub fn handle_read(&self, batch: &mut Batch, handle: impl FnOnce(&mut Batch)) {
        let reading = self.slot(batch).read();
        handle(batch);
        drop(reading);
        if std::mem::take(&mut batch.awaits_other_threads) {
            self.wait();
        }
    }

    /// Waits until all threads have delivered what they have matched so far. The caller must not be delivering.
    pub(crate) fn wait(&self) {
        for slot in self.0.iter() {
            drop(slot.0.write());
        }
    }

    /// Matches and delivers messages of the server, also within a read. `deliver` must not wait.
    #[inline]
    pub(crate) fn hold<R>(&self, batch: &mut Batch, deliver: impl FnOnce(&mut Batch) -> R) -> R {
        let _delivering = self.slot(batch).read();
        deliver(batch)
    }

    fn slot(&self, batch: &Batch) -> &RecursiveRwLock<()> {
        &self.0[usize::from(batch.thread()) % self.0.len()].0
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use clock::Rng;

    use super::*;
    use crate::publish_internal::count_at_once;
    use crate::view::ServerCounters;

    #[test]
    fn a_change_of_a_hand_over_queue_waits_for_what_the_server_is_publishing() {
        let (counters, batch) = (ServerCounters::default(), |thread| Batch::new(thread, Rng::seeded(1)));
        let has_read = AtomicBool::new(false);
        std::thread::scope(|scope| {
            count_at_once(&mut batch(u16::MAX), &counters, |worker| {
                let reader = scope.spawn(|| {
                    counters.barrier.handle_read(&mut batch(0), |it| {
                        it.awaits_other_threads = true;
                        has_read.store(true, Ordering::Relaxed);
                    });
                });
                while !has_read.load(Ordering::Relaxed) {
                    std::thread::yield_now();
                }
                // The lock does not show that a thread waits for it, so the reader gets many chances to pass.
                for _ in 0..1000 {
                    std::thread::yield_now();
                    count_at_once(worker, &counters, |_| assert!(!reader.is_finished(), "the read has not waited"));
                }
            });
        });
    }
}
