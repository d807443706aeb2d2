//! What the leader of a replicated stream asks of its [`Stream`]. The store then holds rounds together, see `rounds.rs`.

use std::any::Any;

use clock::Timestamp;
use store::{Position, StreamStore};

use super::Stream;
use super::in_flight::Outcome;
use crate::environment::StreamContext;
use crate::late_responses::LateResponses;
use crate::outputs::Outputs;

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

    /// Ends the stream on a server that no longer leads it. Waiting pull requests receive `409 Leadership Change`, and fast batches
    /// that end here are acknowledged as far as they are stored. Returns the responses that wait for changes in flight.
    /// Only [`Stream::next_subscription_change`] and [`Stream::into_store`] may follow.
    pub fn resign(&mut self, context: &mut StreamContext<'_>) -> LateResponses {
        self.stop_sourcing();
        if !self.config.no_ack {
            self.publishing.fast.report_progress(context.outputs);
        }
        self.postponed.iter_mut().for_each(|it| it.long_gets.reject_all(context));
        let mut late = self.late_responses(context);
        self.abandon_batches(context.environment);
        while let Some(mut consumer) = self.consumers.set.pop_first() {
            consumer.resign(context).leave(self.store.assigned(), &mut late);
        }
        late
    }

    /// Returns the store, if it is of this type.
    pub fn into_store<S: StreamStore>(self) -> Option<Box<S>> {
        (self.store as Box<dyn Any>).downcast().ok()
    }

    /// Takes the messages in flight, and returns what would be sent for them.
    fn late_responses(&mut self, context: &mut StreamContext<'_>) -> LateResponses {
        let mut late = LateResponses::default();
        let outputs = &mut Outputs::default();
        let context =
            &mut StreamContext { now: context.now, outputs, rng: context.rng, environment: context.environment };
        let in_flight = std::mem::take(&mut self.in_flight);
        // The next leader copies the messages of an origin again.
        if self.config.mirror.is_none() && self.config.sources.is_empty() {
            for entry in in_flight.after(self.store.durable()) {
                if entry.outcome == Outcome::Stored && in_flight.reply(entry).is_empty() {
                    late.push_plain(entry.position);
                }
            }
        }
        let held = self.held_acks.take();
        let held = held.iter().map(|held| (held.position, held.seq, held.reply.as_slice(), Some(&*held.extra), None));
        let waiting = in_flight.after(Position::default()).map(|entry| {
            let extra = entry.extra.as_deref();
            (entry.position, entry.seq, in_flight.reply(entry), extra, extra.and_then(|it| it.republished.as_ref()))
        });
        for (position, seq, reply, extra, republished) in held.chain(waiting) {
            if let Some(republished) = republished {
                republished.send(context);
            }
            self.acknowledge(seq, reply, extra, context);
            // The flow control of a fast batch is up to the next leader.
            for output in context.outputs.iter().filter(|it| it.header_length > 0 || self.ack_text.begins(it.payload()))
            {
                late.push(position, output.to, output.headers(), output.payload());
            }
            context.outputs.clear(usize::MAX);
        }
        late
    }

    /// Returns the time for the entries of a round. While clocks are in doubt, the log keeps the time that it has.
    pub fn round_time(&mut self, context: &StreamContext<'_>) -> Timestamp {
        if context.environment.clock_doubt().is_some() {
            return Timestamp::EPOCH;
        }
        self.rounds.clock.follow_log(context);
        context.now.wall
    }
}
