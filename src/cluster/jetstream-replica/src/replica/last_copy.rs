//! Before a stream shrinks to one replica, that replica reads all its blocks, while the others can still repair them.
//!
//! The scrub may not have found a damaged record yet when the good copies are deleted. A new replica needs no check,
//! because it has just received its copy. The price is that the change takes as long as reading the stream. It does not
//! wait for a server that is away, although that may have a record which all others lack.

use clock::Moment;
use raft_group::{LastCopy, Liveness, Member};

use super::StreamReplica;
use crate::{LocalFault, Progress};

/// How far the check has come. It goes backwards, so writes do not prolong it.
#[derive(Debug, Default)]
pub(super) struct LastCopyCheck {
    /// The block that was read last.
    block: Option<u64>,
    progress: Progress,
    /// The bytes of the entries that were applied at that time.
    applied_bytes: u64,
    /// The end of the pause after that block. It applies if clients have written since, because they wait while a block is read.
    pause_end: Moment,
    is_pausing: bool,
}

impl LastCopyCheck {
    pub(super) fn progress(&self) -> Progress {
        self.progress
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.is_pausing.then_some(self.pause_end)
    }
}

impl StreamReplica {
    /// Reads the next block if this replica is to be the last one. Returns whether it has.
    pub(super) fn review_last_copy(&mut self, servers: &Liveness, now: Moment) -> Result<bool, LocalFault> {
        let voters = &self.spec.assignment.voters;
        let has_files = !self.is_in_memory();
        let Some(group) = self.local_peer.as_mut().and_then(|local_peer| local_peer.group_mut()) else {
            self.last_copy = None;
            return Ok(false);
        };
        let is_shrinking = has_files && voters.len() == 1 && group.membership().members.len() > 1;
        group.set_last_copy(if is_shrinking { LastCopy::Unchecked } else { LastCopy::Trusted });
        let Some(applied) = self.contents.applied_mut().filter(|_| is_shrinking && *voters == [servers.server()])
        else {
            self.last_copy = None;
            return Ok(false);
        };
        let check = self.last_copy.get_or_insert_with(|| {
            let progress = Progress { done_bytes: 0, total_bytes: applied.store().held_bytes() };
            Box::new(LastCopyCheck { progress, ..LastCopyCheck::default() })
        });
        check.is_pausing = false;
        if let Some(number) = applied.store().block_before(check.block.unwrap_or(u64::MAX)) {
            let is_busy = applied.applied_bytes() != check.applied_bytes || group.entries_in_flight() > 0;
            check.is_pausing = is_busy && now < check.pause_end;
            if check.is_pausing {
                return Ok(false);
            }
            let bytes = applied.store_mut().scrub_number(number)?;
            check.block = Some(number);
            check.applied_bytes = applied.applied_bytes();
            check.pause_end = now + self.settings.sync.busy_pause(usize::try_from(bytes).unwrap_or(usize::MAX));
            check.progress.done_bytes = check.progress.total_bytes.min(check.progress.done_bytes + bytes);
            return Ok(true);
        }
        // A server that is away may never return, so only those that can help are waited for.
        let may_help = |member: &Member| {
            member.server != servers.server() && servers.is_live(member.server) && !self.sync.has_drained(member.server)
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
