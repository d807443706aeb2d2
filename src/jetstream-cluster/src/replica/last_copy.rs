//! Before a stream shrinks to one replica, that replica reads all its blocks, while the others can still repair them.

use clock::Moment;
use raft_group::{LastCopy, Liveness, Member};

use super::Replica;
use crate::LocalFault;

/// The value of `Replica::checked_block` before the first block is read. The check goes backwards, so writes do not prolong it.
pub(super) const NO_BLOCK: u64 = u64::MAX;

impl Replica {
    /// Reads the next block if this replica is to be the last one. Returns whether it has.
    pub(super) fn review_last_copy(&mut self, servers: &Liveness, now: Moment) -> Result<bool, LocalFault> {
        let (voters, has_files) = (&self.spec.assignment.voters, !self.is_in_memory());
        let Some(group) = self.participant.as_mut().and_then(|participant| participant.group_mut()) else {
            return Ok(false);
        };
        let is_shrinking = has_files && voters.len() == 1 && group.membership().members.len() > 1;
        group.set_last_copy(if is_shrinking { LastCopy::Unchecked } else { LastCopy::Trusted });
        let Some(applied) = self.contents.applied_mut().filter(|_| is_shrinking && *voters == [servers.server()])
        else {
            self.checked_block = NO_BLOCK;
            return Ok(false);
        };
        if let Some(number) = applied.store().block_before(self.checked_block) {
            applied.store_mut().scrub_number(number)?;
            self.checked_block = number;
            return Ok(true);
        }
        // A server that is away may never return, so only those that can help are waited for.
        let may_help = |member: &Member| {
            member.server != servers.server()
                && servers.is_live(member.server, now)
                && !self.sync.has_drained(member.server)
        };
        let is_checked = match applied.store().missing() {
            Some(_) => !group.membership().members.iter().any(may_help),
            None => applied.is_exact() && !applied.store().has_damaged_blocks(),
        };
        if is_checked {
            group.set_last_copy(LastCopy::Checked);
        }
        Ok(false)
    }
}
