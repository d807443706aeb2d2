//! What the leader of a replicated stream asks of its [`Stream`]. The store then holds rounds together, see `rounds.rs`.

use std::any::Any;

use store::StreamStore;

use super::Stream;
use crate::environment::StreamContext;

impl Stream {
    /// The store, if it is of this type.
    pub fn store_as_ref<S: StreamStore>(&self) -> Option<&S> {
        (self.store.as_ref() as &dyn Any).downcast_ref()
    }

    /// Lends the store, if it is of this type. [`Stream::handle_applied`] is due before any other call if its messages change.
    pub fn store_as_mut<S: StreamStore>(&mut self) -> Option<&mut S> {
        (self.store.as_mut() as &mut dyn Any).downcast_mut()
    }

    /// Hands the store what it still lacks of this round. Due before its changes are taken for a log.
    pub fn end_round(&mut self) {
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
    }

    /// Does what follows from the changes that were applied to the store: acknowledgements, republishing, consumers.
    pub fn handle_applied(&mut self, context: &mut StreamContext<'_>) {
        self.handle_durable(context);
    }

    /// Sends an error to the publishers of all messages in flight, before a leader with a local fault resigns.
    ///
    /// The next leader may still commit these messages.
    pub fn abandon_in_flight(&mut self, context: &mut StreamContext<'_>) {
        self.refuse_in_flight(0, &jetstream_api::StoreFailure::LeaderStopped.error(), context);
    }

    /// Ends the stream on a server that no longer leads it. Waiting pull requests receive `409 Leadership Change`; publishers of
    /// messages in flight receive no response, except that fast batches which end here are acknowledged as far as they are stored.
    /// Only [`Stream::next_subscription_change`] and [`Stream::into_store`] may follow.
    pub fn resign(&mut self, context: &mut StreamContext<'_>) {
        self.stop_sourcing();
        if !self.config.no_ack {
            self.publishing.fast.report_progress(context.outputs);
        }
        self.abandon_batches(context.environment);
        while let Some(mut consumer) = self.consumers.set.pop_first() {
            consumer.resign(context);
        }
    }

    /// Returns the store, if it is of this type.
    pub fn into_store<S: StreamStore>(self) -> Option<Box<S>> {
        (self.store as Box<dyn Any>).downcast().ok()
    }
}
