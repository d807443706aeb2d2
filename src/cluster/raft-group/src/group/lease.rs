//! [`Lease`]: whether a leader that hears a quorum again is still its leader.
//!
//! Servers that are heard would have told it of a successor. But a silence can hide an election, and its news comes last: after
//! the old items of a connection, or as the response to a heartbeat. So a leader that was without a quorum asks for one
//! (Raft's ReadIndex) before it responds again.

use super::driver::Driver;
use crate::liveness::RaftContext;
use crate::membership::Member;

/// The reads of a lease have IDs from this one on, and those of the caller lower ones.
pub(super) const FIRST_READ: u64 = 1 << 63;

/// Its moments are values of [`Liveness::returns`](crate::Liveness::returns).
#[derive(Default)]
pub(super) struct Lease {
    /// The latest moment at which the leader is known to have led. `None` before its first review.
    confirmed: Option<u64>,
    /// When it has asked a quorum.
    asked: Option<u64>,
}

impl Lease {
    /// Whether a quorum has been heard without a pause since the leader was last known to lead.
    pub(super) fn holds(&self, driver: &Driver, is_heard: impl Fn(&Member) -> bool, context: RaftContext<'_>) -> bool {
        let confirmed = self.answered(driver).max(self.confirmed).unwrap_or(u64::MAX);
        driver
            .membership
            .has_quorum(|member| is_heard(member) && context.servers.last_return(member.server) <= confirmed)
    }

    /// Extends the lease or asks for a new one. `may_ask` only with a committed entry of this term: the raft crate drops earlier reads.
    pub(super) fn review(
        &mut self,
        driver: &mut Driver,
        is_heard: impl Fn(&Member) -> bool + Copy,
        may_ask: bool,
        context: RaftContext<'_>,
    ) {
        let now = context.servers.returns();
        if let Some(answered) = self.answered(driver) {
            self.confirmed = self.confirmed.max(Some(answered));
            self.asked = None;
        }
        if *self.confirmed.get_or_insert(now) == now {
            return;
        }
        if self.holds(driver, is_heard, context) {
            self.confirmed = Some(now);
        } else if may_ask && self.asked.is_none() && driver.membership.has_quorum(is_heard) {
            self.asked = Some(now);
            driver.node.read_index((FIRST_READ + now).to_le_bytes().to_vec());
        }
    }

    /// Returns when the question was asked, if a quorum has responded.
    fn answered(&self, driver: &Driver) -> Option<u64> {
        let pending = &driver.node.raft.read_only.pending_read_index;
        self.asked.filter(|asked| !pending.contains_key((FIRST_READ + asked).to_le_bytes().as_slice()))
    }
}
