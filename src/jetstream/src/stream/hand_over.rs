//! [`HandedOver`]: what a stream with one replica leaves to the replica that continues it.

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, StreamConfig};
use store::StreamStore;
use store_format::consumer::ConsumerState;
use store_format::id_pages::IdPages;

use super::{FastBatchProgress, Stream, SubscriptionChange};
use crate::environment::StreamContext;

/// The state of a stream that has ended. The store also has its schedules and the positions of its sources.
#[derive(Debug)]
pub struct HandedOver {
    pub config: StreamConfig,
    /// The messages, all durable.
    pub store: Box<dyn StreamStore>,
    /// The consumers with their creation times, and their states if they have any.
    pub consumers: Vec<(ConsumerConfig, Timestamp, Option<ConsumerState>)>,
    /// The message IDs of the duplicate window, oldest first.
    pub ids: IdPages,
    /// The open fast batches by ID.
    pub fast_batches: BTreeMap<Vec<u8>, FastBatchProgress>,
    /// The subscriptions of mirrors and sources that end.
    pub subscription_changes: Vec<SubscriptionChange>,
}

impl Stream {
    /// Finishes the messages in flight and ends the stream, as [`Stream::resign`]. No sync may be under way. The files stay valid
    /// for a stream with one replica.
    pub fn hand_over(mut self, context: &mut StreamContext<'_>) -> Result<HandedOver, store::Error> {
        self.stop_sourcing();
        while let Some(request) = self.start_sync(context) {
            self.handle_synced(request.run(), context);
        }
        let fast_batches = self.publishing.fast.progress();
        self.abandon_batches(context.environment);
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
        // A replica takes its message IDs from this list and reads no messages for them. Any that were missing would
        // let a duplicate in.
        self.read_ids(context.now.wall)?;
        // The log begins at the time of the last ID, and messages expire by it.
        self.dedupe.set_time_back(context.now.wall + std::time::Duration::from_secs(1));
        self.note_unfinished_releases();
        let mut consumers = Vec::new();
        while let Some(mut consumer) = self.consumers.set.pop_first() {
            consumer.flush();
            consumer.resign(context);
            let state = consumer.has_stored_state().then(|| consumer.store_state().clone());
            consumers.push((consumer.config().clone(), consumer.created(), state));
        }
        let subscription_changes = std::iter::from_fn(|| self.next_subscription_change()).collect();
        Ok(HandedOver {
            config: Arc::unwrap_or_clone(self.config),
            store: self.store,
            consumers,
            ids: self.dedupe.into_ids(),
            fast_batches,
            subscription_changes,
        })
    }

    /// Replaces the message IDs of a stream in memory by those of the replica that it continues, oldest first.
    pub fn set_message_ids(&mut self, ids: IdPages) {
        self.dedupe = super::Dedupe::with_ids(self.dedupe.window(), ids);
    }
}
