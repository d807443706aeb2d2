//! [`InterestWatch`]: a notice as soon as a client subscribes to a subject, so that callers need not poll.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hashbrown::HashMap;
use parking_lot::Mutex;

/// What is called; it must not wait, since a thread that reads from a client calls it.
type Notice = Arc<dyn Fn() + Send + Sync>;

/// Notices by subject, each with the number of its [`InterestWatch`].
type Notices = HashMap<Box<[u8]>, Vec<(u64, Notice)>>;

/// The notices of an account by the subjects that they are about.
#[derive(Default)]
pub(crate) struct Watches {
    /// Number of watches; without any, subscribing takes no lock.
    count: AtomicUsize,
    notices: Mutex<Notices>,
}

impl Watches {
    /// Calls `notice` whenever a client subscribes to precisely `subject`, for as long as the result is kept.
    ///
    /// The caller checks for subscriptions afterwards, and a new subscription calls [`Watches::notify`] afterwards:
    /// so one of them sees the other.
    pub(crate) fn watch(self: &Arc<Self>, subject: &[u8], notice: Notice) -> InterestWatch {
        let mut notices = self.notices.lock();
        let of_subject = notices.entry(subject.into()).or_default();
        let number = of_subject.last().map_or(0, |(last, _)| last + 1);
        of_subject.push((number, notice));
        self.count.fetch_add(1, Ordering::Relaxed);
        InterestWatch { watches: Arc::clone(self), subject: subject.into(), number }
    }

    /// Calls the notices about `subject` after a client has subscribed to it.
    #[inline]
    pub(crate) fn notify(&self, subject: &[u8]) {
        if self.count.load(Ordering::Relaxed) > 0 {
            self.notify_some(subject);
        }
    }

    fn notify_some(&self, subject: &[u8]) {
        let notices = self.notices.lock().get(subject).cloned();
        for (_, notice) in notices.into_iter().flatten() {
            notice();
        }
    }
}

/// Notices of subscriptions; they end when it is dropped.
pub struct InterestWatch {
    watches: Arc<Watches>,
    subject: Box<[u8]>,
    number: u64,
}

impl Drop for InterestWatch {
    fn drop(&mut self) {
        let mut notices = self.watches.notices.lock();
        let Some(of_subject) = notices.get_mut(&self.subject) else { return };
        let ended = of_subject.extract_if(.., |(number, _)| *number == self.number).next();
        if of_subject.is_empty() {
            notices.remove(&self.subject);
        }
        drop(notices);
        self.watches.count.fetch_sub(1, Ordering::Relaxed);
        // Outside the lock, because this may drop the last reference to what the notice uses.
        drop(ended);
    }
}

impl std::fmt::Debug for InterestWatch {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("InterestWatch")
            .field("subject", &String::from_utf8_lossy(&self.subject))
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notices_are_about_one_subject_and_end_with_their_watch() {
        let watches = Arc::new(Watches::default());
        let told = Arc::new(AtomicUsize::new(0));
        let watch = |subject: &[u8], worth| {
            let told = Arc::clone(&told);
            watches.watch(subject, Arc::new(move || _ = told.fetch_add(worth, Ordering::Relaxed)))
        };
        let (first, second, other) = (watch(b"a", 1), watch(b"a", 10), watch(b"b", 100));
        let tell = |subject: &[u8]| {
            watches.notify(subject);
            told.swap(0, Ordering::Relaxed)
        };
        assert_eq!((tell(b"a"), tell(b"b"), tell(b"c")), (11, 100, 0));
        drop(first);
        let third = watch(b"a", 1_000);
        assert_eq!(tell(b"a"), 1_010);
        drop((second, third));
        assert_eq!((tell(b"a"), tell(b"b")), (0, 100));
        drop(other);
        assert!(watches.notices.lock().is_empty() && watches.count.load(Ordering::Relaxed) == 0);
    }
}
