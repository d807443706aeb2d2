//! [`Uncommitted`]: with order by key, a leader sends a redelivery only after its commit.
//!
//! A leader that is cut off notices that only after a second. If an acknowledgement became overdue in that second, the redelivery
//! would wait in a socket while the next leader takes the key further, and reach the worker when the network returns: 1, 2, 3, 1.
//! Such a leader commits nothing, so it sends nothing either.
//!
//! What the consumer sends after a redelivery in the same turn waits with it, so that workers see the consumer sequences in order,
//! and the status that ends a request after its messages. Until the commit, the consumer has no further turn.

use std::collections::BTreeMap;

use store::Position;

use super::Consumer;
use super::waiting::Rest;
use crate::environment::StreamContext;
use crate::outputs::Outputs;

/// Deliveries that wait for their commit, and the statuses that follow them.
#[derive(Debug, Default)]
pub(super) struct Uncommitted {
    pub(super) outputs: Outputs,
    /// The change that records the last of the deliveries.
    position: Position,
}

impl Uncommitted {
    /// Sends everything, if it is committed.
    pub(super) fn release(&mut self, durable: Position, outputs: &mut Outputs) {
        if self.position <= durable {
            outputs.append(&mut self.outputs);
        }
    }
}

impl Consumer {
    /// Runs `send`, and holds its outputs back until the changes so far are committed.
    pub(super) fn send_after_commit<T>(
        &mut self,
        context: &mut StreamContext<'_>,
        send: impl FnOnce(&mut Self, &mut StreamContext<'_>) -> T,
    ) -> T {
        let mut held = self.uncommitted.take().unwrap_or_default();
        let before = self.store.state().delivered.consumer_seq;
        let (now, environment) = (context.now, context.environment);
        let sent = send(self, &mut StreamContext { now, outputs: &mut held.outputs, rng: context.rng, environment });
        if self.store.state().delivered.consumer_seq != before {
            held.position = self.store.assigned();
        }
        held.release(self.store.durable(), context.outputs);
        self.uncommitted = Some(held).filter(|held| !held.outputs.is_empty());
        sent
    }

    /// Ends all pull requests, because the consumer ends on this server, and drops what waits for a commit.
    ///
    /// A request that was served only by what is dropped is no longer among those that wait, but its client still does.
    pub(super) fn end_requests(&mut self, mut end: impl FnMut(Rest<'_>)) {
        let held = self.uncommitted.take().filter(|_| self.settings.is_pull).unwrap_or_default();
        let mut unsent: BTreeMap<&[u8], i64> = BTreeMap::new();
        for message in held.outputs.iter() {
            let is_delivery = !message.reply.is_empty();
            // The others are advisories.
            if is_delivery || message.payload().is_empty() {
                *unsent.entry(message.to).or_default() += i64::from(is_delivery);
            }
        }
        self.waiting.drain(|request| {
            let messages = request.batch.saturating_add(unsent.remove(&*request.reply).unwrap_or(0));
            end(Rest { messages, ..request.rest() });
        });
        for (reply, messages) in unsent {
            end(Rest { reply, messages, bytes: 0 });
        }
    }

    /// Whether deliveries wait for their commit.
    #[cfg(test)]
    pub(crate) fn has_uncommitted(&self) -> bool {
        self.uncommitted.is_some()
    }
}
