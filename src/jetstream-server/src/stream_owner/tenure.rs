//! What lasts longer than one claim: the checks before a change, and the wait until it is durable.
//!
//! A **tenure** is the time in which an owner runs one [`Stream`]: standalone, or during one leadership. Between two tenures, other
//! servers may change the stream, and positions of the store be bootstrapped again. So a check or a position holds only for its own tenure.

use std::sync::atomic::Ordering;

use jetstream::Stream;
use parking_lot::MutexGuard;
use server_core::Batch;
use store::Position;

use super::replica_rounds::not_leading;
use super::{Answer, StreamOwner};

/// A change of a stream, by which a response waits until it is durable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Receipt {
    tenure: u32,
    is_replicated: bool,
    position: Position,
}

impl Receipt {
    /// Whether the change takes effect only when a quorum has it.
    pub(crate) fn is_replicated(self) -> bool {
        self.is_replicated
    }
}

/// The right to create a consumer, or to update, convert or end the stream. While a thread has it, a standalone stream stays standalone.
#[derive(Debug)]
pub(crate) struct Changing<'a> {
    owner: &'a StreamOwner,
    tenure: u32,
    _guard: MutexGuard<'a, ()>,
}

impl Changing<'_> {
    /// Whether what was checked since the lock was taken still holds. For a replica, the result counts only under the claim.
    pub(crate) fn is_current(&self) -> bool {
        self.owner.tenure.load(Ordering::Acquire) == self.tenure
    }
}

impl StreamOwner {
    /// Waits for the right to change the stream. It is taken before the claim, and after that of the account, see
    /// [`JsAccount::lock_changes`](crate::account::JsAccount::lock_changes).
    pub(crate) fn lock_changes(&self) -> Changing<'_> {
        let guard = self.changing.lock();
        Changing { owner: self, tenure: self.tenure.load(Ordering::Acquire), _guard: guard }
    }

    /// Ends a tenure. The caller holds the claim.
    pub(super) fn next_tenure(&self) {
        self.tenure.fetch_add(1, Ordering::Release);
    }

    /// Returns the receipt for all changes so far. It takes the stream, which the caller has only under the claim.
    pub(crate) fn receipt(&self, stream: &Stream) -> Receipt {
        let tenure = self.tenure.load(Ordering::Relaxed);
        Receipt { tenure, is_replicated: self.stream_id().is_some(), position: stream.assigned() }
    }

    /// Calls `answer` when a change is durable, or when this server can no longer know.
    pub(crate) fn when_durable(&self, batch: &mut Batch, receipt: Receipt, answer: Answer) {
        self.with_running(batch, |running, owner, _| {
            if owner.tenure.load(Ordering::Relaxed) == receipt.tenure {
                running.answers.push((receipt.position, answer));
                running.propose_now();
            } else {
                // A standalone stream has made everything durable before it became a replica.
                answer(if receipt.is_replicated { Err(not_leading()) } else { Ok(()) }, &mut running.outputs);
            }
        });
    }
}
