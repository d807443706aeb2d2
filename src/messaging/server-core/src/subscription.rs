//! One subscription: who receives, under which id, and how many messages are left.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use arc_swap::ArcSwap;
use smallvec::SmallVec;
use subject::overlap::matches_filter;

use crate::connection::Connection;
use crate::imports::{ImportingSubscription, ServiceRoute};
use crate::internal::InternalReceiver;

/// Where a subscription's messages go.
pub enum Receiver {
    Connection(Arc<Connection>),
    /// Into another account, as a request to a service that this account imports.
    Service(ArcSwap<ServiceRoute>),
    /// To a part of this server.
    Internal(Arc<dyn InternalReceiver>),
}

/// Bytes of subject, queue and id that need no allocation of their own. A shared subscription fills 128 bytes with it, one
/// size of the allocator.
const INLINE_WORDS: usize = 32;

/// A subscription; shared between its connection and the interest of its account.
///
/// It stays the same one for as long as its client wants it. What a new configuration changes of it is exchanged inside:
/// a thread that has matched it before would deliver nothing to its replacement.
pub struct Subscription {
    /// Where messages go.
    pub receiver: Receiver,
    /// Subject, queue and id in one piece; see the offsets. In place if they are short, so that a delivery finds all it
    /// needs in one or two lines of the cache.
    words: SmallVec<u8, INLINE_WORDS>,
    subject_length: u32,
    queue_length: u32,
    has_queue: bool,
    closed: AtomicBool,
    /// Set if some subjects that match are denied to the receiver.
    is_filtered: AtomicBool,
    has_shadows: AtomicBool,
    is_exempt: AtomicBool,
    delivered: AtomicU64,
    deliveries_max: AtomicU64,
    /// Set if this stands in an exporting account for a subscription of an importing one.
    pub importing: Option<Box<ImportingSubscription>>,
}

impl Subscription {
    /// A subscription of `receiver`; lengths are bounded by the control line, which has at most 31 bits.
    pub fn new(receiver: Receiver, subject: &str, queue: Option<&str>, sid: &[u8]) -> Self {
        let queue_bytes = queue.unwrap_or_default().as_bytes();
        let mut words = SmallVec::new();
        words.reserve_exact(subject.len() + queue_bytes.len() + sid.len());
        for part in [subject.as_bytes(), queue_bytes, sid] {
            words.extend_from_slice_copy(part);
        }
        Self {
            receiver,
            subject_length: u32::try_from(subject.len()).unwrap_or(u32::MAX),
            queue_length: u32::try_from(queue_bytes.len()).unwrap_or(u32::MAX),
            has_queue: queue.is_some(),
            words,
            closed: AtomicBool::new(false),
            is_filtered: AtomicBool::new(false),
            has_shadows: AtomicBool::new(false),
            is_exempt: AtomicBool::new(false),
            delivered: AtomicU64::new(0),
            deliveries_max: AtomicU64::new(0),
            importing: None,
        }
    }

    /// The subject as subscribed.
    pub fn subject(&self) -> &str {
        std::str::from_utf8(&self.words[..self.subject_length as usize]).unwrap_or_default()
    }

    /// The queue, if it is a member of one.
    pub fn queue(&self) -> Option<&str> {
        let start = self.subject_length as usize;
        let bytes = &self.words[start..start + self.queue_length as usize];
        self.has_queue.then(|| std::str::from_utf8(bytes).unwrap_or_default())
    }

    /// The id that the receiver chose.
    pub fn sid(&self) -> &[u8] {
        &self.words[self.subject_length as usize + self.queue_length as usize..]
    }

    /// The connection that receives, if one does.
    pub fn connection(&self) -> Option<&Arc<Connection>> {
        match &self.receiver {
            Receiver::Connection(connection) => Some(connection),
            Receiver::Service(_) | Receiver::Internal(_) => None,
        }
    }

    /// Whether the receiver's permissions let a message through that is published to `subject` and shown as `shown`.
    ///
    /// The subject that it is published to decides. Where the subscription would also receive it under the subject that is
    /// shown, which differs for what a stream has stored, that one must not be denied either.
    #[inline]
    pub(crate) fn permits(&self, subject: &[u8], shown: &[u8]) -> bool {
        !self.is_filtered() || self.is_permitted(subject, shown)
    }

    fn is_permitted(&self, subject: &[u8], shown: &[u8]) -> bool {
        let Some(connection) = self.connection() else { return true };
        connection.permissions.load().as_ref().is_none_or(|permissions| {
            let queue = self.queue().map(str::as_bytes);
            let is_shown_denied = || {
                matches_filter(shown, self.subject())
                    && (permissions.is_denied(shown, queue) || permissions.is_withheld(shown, queue))
            };
            permissions.may_deliver(subject, queue)
                && !permissions.is_withheld(subject, queue)
                && (shown == subject || !is_shown_denied())
        })
    }

    /// Whether the receiver's permissions are asked about each message.
    #[inline]
    pub(crate) fn is_filtered(&self) -> bool {
        self.is_filtered.load(Ordering::Relaxed)
    }

    /// Has the receiver's permissions asked about each message, or no longer; `false` if that was so already.
    pub(crate) fn set_filtered(&self, is_filtered: bool) -> bool {
        self.is_filtered.swap(is_filtered, Ordering::Relaxed) != is_filtered
    }

    /// Counts one more delivery; `false` if the subscription has ended.
    ///
    /// Where a connection receives, its queue is locked meanwhile, see [`Outbound::while_locked`]: messages are counted in the
    /// order in which they are appended, by one thread at a time.
    ///
    /// [`Outbound::while_locked`]: crate::Outbound::while_locked
    #[inline]
    pub(crate) fn claim_delivery(&self) -> bool {
        if self.closed.load(Ordering::Relaxed) || self.has_reached_max() {
            return false;
        }
        self.delivered.store(self.delivered.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
        true
    }

    /// Ends the subscription after `max` messages in all; `false` if so many were delivered already. To be called as
    /// [`Self::claim_delivery`] is, so that no message is counted between the two steps.
    pub(crate) fn limit_deliveries(&self, max: u64) -> bool {
        self.deliveries_max.store(max, Ordering::Relaxed);
        !self.has_reached_max()
    }

    /// Whether as many messages were delivered as the subscription may get.
    #[inline]
    pub fn has_reached_max(&self) -> bool {
        let max = self.deliveries_max.load(Ordering::Relaxed);
        max > 0 && self.delivered.load(Ordering::Relaxed) >= max
    }

    /// Whether other subscriptions have stood for it in exporting accounts.
    pub(crate) fn has_shadows(&self) -> bool {
        self.has_shadows.load(Ordering::Relaxed)
    }

    pub(crate) fn record_shadows(&self) {
        self.has_shadows.store(true, Ordering::Relaxed);
    }

    /// Whether it belongs to the server, so that the permissions of its connection do not apply.
    pub(crate) fn is_exempt(&self) -> bool {
        self.is_exempt.load(Ordering::Relaxed)
    }

    pub(crate) fn exempt_from_permissions(&self) {
        self.is_exempt.store(true, Ordering::Relaxed);
    }

    /// Messages delivered so far.
    pub fn delivered(&self) -> u64 {
        self.delivered.load(Ordering::Relaxed)
    }

    /// After how many messages it ends; 0 for never.
    pub fn deliveries_max(&self) -> u64 {
        self.deliveries_max.load(Ordering::Relaxed)
    }

    /// Ends it: whoever still holds it delivers nothing more. `false` if it had ended already.
    pub fn close(&self) -> bool {
        !self.closed.swap(true, Ordering::AcqRel)
    }

    /// Whether it has ended; one that stands for another one ends with that.
    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
            || self.importing.as_ref().is_some_and(|importing| importing.original.is_closed())
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Subscription")
            .field("subject", &self.subject())
            .field("queue", &self.queue())
            .field("sid", &String::from_utf8_lossy(self.sid()))
            .finish_non_exhaustive()
    }
}

/// A shared subscription.
pub type SubscriptionRef = Arc<Subscription>;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::Batch;
    use crate::internal::InternalDelivery;

    #[derive(Debug)]
    struct Deaf;

    impl InternalReceiver for Deaf {
        fn receive(&self, _: &mut Batch, _: &InternalDelivery<'_>) {}
    }

    #[test]
    fn fits_an_allocation_of_128_bytes() {
        let counts = 2 * size_of::<usize>();
        assert_eq!(size_of::<Subscription>() + counts, 120);
    }

    #[test]
    fn words_longer_than_sixteen_bits_count_stay_apart() {
        for (subject, queue) in [(70_000, 3), (3, 70_000), (70_000, 70_000), (65_535, 65_536)] {
            let (subject, queue) = ("s".repeat(subject), "q".repeat(queue));
            let subscription = Subscription::new(Receiver::Internal(Arc::new(Deaf)), &subject, Some(&queue), b"7");
            assert!(subscription.subject() == subject && subscription.queue() == Some(&queue));
            assert_eq!(subscription.sid(), b"7");
        }
    }
}
