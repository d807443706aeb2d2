//! [`SubscriptionChange`]: subscriptions that a stream asks its owner to add or remove.

use std::collections::VecDeque;

/// A subscription of a stream's own, on a subject that another stream sends to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Listener(pub(super) u64);

/// Something that is to be done in the stream's account.
///
/// The stream owner applies them in order, and before anything is published that the same turn has left in
/// [`crate::Outputs`]: an answer may come at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubscriptionChange {
    /// Subscribe a subject. What comes on it is an input of [`crate::InputKind::Heard`].
    Listen {
        /// Which subscription it is from now on; never used twice in a stream's life.
        listener: Listener,
        subject: String,
    },
    /// End a subscription. What still comes of it is ignored.
    StopListening { listener: Listener },
    /// Let direct gets of another stream reach this one, too; it holds nearly all that the other does. One server or mirror
    /// answers each of them.
    AnswerFor {
        /// The other stream.
        origin: String,
    },
    /// Let them not reach it any more.
    StopAnsweringFor {
        /// The other stream.
        origin: String,
    },
}

/// What the stream asks of whoever runs it.
#[derive(Debug, Default)]
pub(super) struct SubscriptionChanges {
    pub(super) queue: VecDeque<SubscriptionChange>,
    listeners: u64,
}

impl SubscriptionChanges {
    pub(super) fn listen(&mut self, subject: String) -> Listener {
        self.listeners += 1;
        let listener = Listener(self.listeners);
        self.queue.push_back(SubscriptionChange::Listen { listener, subject });
        listener
    }

    pub(super) fn stop_listening(&mut self, listener: Listener) {
        self.queue.push_back(SubscriptionChange::StopListening { listener });
    }
}
