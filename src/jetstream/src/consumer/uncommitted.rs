//! [`Uncommitted`]: with order by key, a leader sends a redelivery only after its commit.
//!
//! A leader that is cut off notices that only after a second. If an acknowledgement became overdue in that second, the redelivery
//! would wait in a socket while the next leader takes the key further, and reach the worker when the network returns: 1, 2, 3, 1.
//! Such a leader commits nothing, so it sends nothing either.
//!
//! What the consumer sends after a redelivery in the same turn waits with it, so that workers see the consumer sequences in order,
//! and the status that ends a request after its messages. Until the commit, the consumer has no further turn.

use std::collections::BTreeMap;
use std::time::Duration;

use store::Position;

use super::Consumer;
use super::waiting::Request;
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

    /// Drops what waits for a commit, because the consumer ends on this server. The pull requests that it was for wait again, so
    /// that their clients receive the same status as the others.
    pub(super) fn drop_uncommitted(&mut self) {
        let Some(held) = self.uncommitted.take().filter(|_| self.settings.is_pull) else { return };
        let mut unsent: BTreeMap<&[u8], i64> = BTreeMap::new();
        for message in held.outputs.iter() {
            let is_delivery = !message.reply.is_empty();
            // The others are advisories.
            if is_delivery || message.payload().is_empty() {
                *unsent.entry(message.to).or_default() += i64::from(is_delivery);
            }
        }
        self.waiting.retain(|request| {
            request.batch = request.batch.saturating_add(unsent.remove(&*request.reply).unwrap_or(0));
            true
        });
        for (reply, batch) in unsent {
            let request = Request {
                reply: reply.into(),
                batch,
                delivered: 0,
                bytes: 0,
                expires: None,
                no_wait: false,
                heartbeat: Duration::ZERO,
                heartbeat_at: None,
                seen_in: 0,
                group: None,
            };
            self.waiting.add(request, self.settings.priority);
        }
    }

    /// Whether deliveries wait for their commit.
    #[cfg(test)]
    pub(crate) fn has_uncommitted(&self) -> bool {
        self.uncommitted.is_some()
    }
}
