//! [`FullFollowers`]: lets a follower without space skip the log, once its stream has shrunk.
//!
//! Such a follower stores no entry with a message, so it never gets to the acknowledgements and deletions that would free its disk.
//! The leader therefore compacts its log, and the follower fetches the smaller store instead. A stream that has not shrunk keeps its
//! log, which is the cheaper way to catch up when space returns.

use std::time::Duration;

use raft_group::{LogIndex, RaftContext, RaftGroup, ServerId, Term};

/// A shorter lag may end by itself.
const LAG_MIN: Duration = Duration::from_secs(5);

/// What a leader keeps while a follower lacks space.
#[derive(Debug)]
pub(super) struct FullFollowers {
    term: Term,
    /// About the size of their stores: that of the leader's when they last had all entries, or were made to fetch it.
    their_bytes: u64,
    /// The entry up to which the log was compacted for them.
    compacted: LogIndex,
}

impl FullFollowers {
    /// Returns whether the log of a leader whose store has `held_bytes` is to be compacted now.
    pub(super) fn review(
        known: &mut Option<Box<Self>>,
        group: &RaftGroup,
        held_bytes: u64,
        context: RaftContext<'_>,
    ) -> bool {
        let servers = context.servers;
        let is_full =
            |server: ServerId| servers.lacks_space(server) && server != servers.server() && servers.is_live(server);
        if !group.membership().members.iter().any(|member| is_full(member.server)) {
            *known = None;
            return false;
        }
        let status = group.status(context);
        known.take_if(|known| known.term != status.term);
        let known =
            known.get_or_insert_with(|| Box::new(Self { term: status.term, their_bytes: held_bytes, compacted: 0 }));
        let mut is_any_behind = false;
        let mut is_due = false;
        for follower in status.members.iter().filter(|it| is_full(it.member.server)) {
            let matched = follower.matched.unwrap_or(0);
            is_any_behind |= matched < status.committed;
            if let Some(lag) = follower.lag.filter(|lag| lag.time >= LAG_MIN && matched >= known.compacted) {
                // A new leader does not know the earlier size, but a store that is smaller than the lag is quickly fetched.
                is_due |= held_bytes < lag.bytes.max(known.their_bytes / 8 * 7);
            }
        }
        if !is_any_behind {
            known.their_bytes = held_bytes;
        }
        if !is_due || group.is_log_claimed() {
            return false;
        }
        known.their_bytes = held_bytes;
        known.compacted = status.applied;
        true
    }
}
