//! [`Plan`]: how the memory budget is divided, and what becomes of a message for a stream that is behind.

const MIB: u64 = 1 << 20;

/// A stream with less waiting is not the cause of a shortage.
const BEHIND_BYTES: u64 = 64 << 10;

/// Each account keeps this fraction of the part for publishes, and of that for streams in memory.
const SHARES: u64 = 16;

#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) limit: u64,
    /// What cannot be evicted: the messages of streams in memory, and all indexes.
    pub(super) held: u64,
}

/// The bytes of messages that wait for a stream, a sync or a quorum.
#[derive(Clone, Copy, Debug)]
pub(super) struct Waiting {
    pub(super) of_stream: u64,
    pub(super) of_account: u64,
    pub(super) of_server: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Take,
    /// Take it, and read its connection more slowly: the more, the nearer this is to 100.
    Slow(u8),
    Refuse,
}

impl Plan {
    /// The rest is for the program, connections, subscriptions and consumers.
    pub(super) fn usable(self) -> u64 {
        self.limit / 5 * 4
    }

    /// Whether an account that holds `of_account` can store no further messages in memory. `messages` are those of all accounts.
    pub(super) fn is_exhausted(self, of_account: u64, messages: u64) -> bool {
        self.held >= self.usable() && (of_account >= self.usable() / SHARES || messages >= self.limit / 10 * 9)
    }

    /// What the buffers divide. They get less than half of it: messages are copied on their way, and the allocator keeps
    /// freed memory for a while.
    fn free(self) -> u64 {
        self.usable().saturating_sub(self.held).max(self.limit / 8)
    }

    pub(super) fn cache_bytes(self) -> u64 {
        self.free() / 6
    }

    /// Consumers wait above the first figure, and clients are closed above the second.
    pub(super) fn delivery_bytes(self) -> (u64, u64) {
        (self.free() / 12, self.limit / 2)
    }

    /// For Raft entries, and again for the transfers to replicas. It does not change while the server runs.
    pub(super) fn replication_bytes(self) -> u64 {
        (self.limit / 16).clamp(8 * MIB, 512 * MIB)
    }

    pub(super) fn publish_bytes(self) -> u64 {
        (self.free() / 8).max(8 * MIB)
    }

    /// `is_paced`: it is for a mirror or source, which has flow control, and would have to fetch all later messages again.
    pub(super) fn judge(self, waiting: Waiting, is_paced: bool) -> Verdict {
        let max = self.publish_bytes();
        let is_over_share = waiting.of_account > max / SHARES;
        let is_cause = is_over_share && !is_paced && waiting.of_stream >= BEHIND_BYTES;
        let refused_above = match (is_cause, is_over_share) {
            (true, _) => max,
            (false, true) => max + max / 2,
            (false, false) => 2 * max,
        };
        if waiting.of_server > refused_above {
            Verdict::Refuse
        } else if is_cause && waiting.of_server > max / 4 {
            Verdict::Slow(((waiting.of_server - max / 4) / (max / 4 * 3 / 99)) as u8)
        } else {
            Verdict::Take
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_is_slowed_and_then_refused_while_other_streams_and_accounts_continue() {
        let plan = Plan { limit: 640 * MIB, held: 0 };
        let judge = |sizes: [u64; 3]| {
            let [of_stream, of_account, of_server] = sizes.map(|size| size * MIB);
            plan.judge(Waiting { of_stream, of_account, of_server }, false)
        };
        assert_eq!([[16; 3], [40; 3], [65; 3]].map(judge), [Verdict::Take, Verdict::Slow(49), Verdict::Refuse]);
        assert_eq!([[0, 65, 65], [4, 4, 101]].map(judge), [Verdict::Take; 2]);
        assert_eq!([[5, 5, 70], [0, 97, 97], [0, 0, 129]].map(judge), [Verdict::Refuse; 3]);
    }

    #[test]
    fn the_buffers_shrink_for_what_cannot_be_evicted_but_never_vanish() {
        let caches = [0, 192, 9000].map(|held| Plan { limit: 480 * MIB, held: held * MIB }.cache_bytes() / MIB);
        assert_eq!(caches, [64, 32, 10]);
    }
}
