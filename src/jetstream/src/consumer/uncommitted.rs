//! [`Uncommitted`]: with order by key, a leader sends a redelivery only after its commit.
//!
//! A leader that is cut off notices that only after a second. If an acknowledgement became overdue in that second, the redelivery
//! would wait in a socket while the next leader takes the key further, and reach the worker when the network returns: 1, 2, 3, 1.
//! Such a leader commits nothing, so it sends nothing either.
//!
//! What the consumer sends after a redelivery in the same turn waits with it, so that workers see the consumer sequences in order,
//! and the status that ends a request after its messages. Until the commit, the consumer has no further turn.
//!
//! First deliveries do not wait, because each message of a key would then take two commits. So one of them can still
//! arrive late, and workers recognise it by its sequence. A leader that fails between the commit and the sending has
//! used up one delivery.

use std::collections::BTreeMap;

use store::Position;

use crate::outputs::Outputs;

/// Deliveries that wait for their commit, and the statuses that follow them.
#[derive(Debug, Default)]
pub(super) struct Uncommitted {
    outputs: Outputs,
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

    /// Takes what has to wait for the commit.
    pub(super) fn outputs(&mut self) -> &mut Outputs {
        &mut self.outputs
    }

    /// Holds everything back until the change that records another delivery is committed.
    pub(super) fn wait_for(&mut self, position: Position) {
        self.position = position;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.outputs.is_empty()
    }

    pub(super) fn len_bytes(&self) -> usize {
        self.outputs.len_bytes()
    }

    /// The pull requests for which a delivery or a status waits, by reply subject, with the number of deliveries.
    pub(super) fn unsent(&self) -> BTreeMap<&[u8], i64> {
        let mut unsent = BTreeMap::new();
        for message in self.outputs.iter() {
            let is_delivery = !message.reply.is_empty();
            // The others are advisories.
            if is_delivery || message.payload().is_empty() {
                *unsent.entry(message.to).or_default() += i64::from(is_delivery);
            }
        }
        unsent
    }
}
