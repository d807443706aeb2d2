//! [`Plan`]: how the memory budget is divided, and from which length on a queue is behind.

use std::time::Duration;

const MIB: u64 = 1 << 20;

/// A queue that has made no progress for so long is not waited for, and refuses what it has no room for.
pub const PATIENCE: Duration = Duration::from_secs(10);

/// How far behind a queue is. See [`Sender`](crate::Sender) for who waits from which level on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pressure {
    #[default]
    None,
    /// Those who have exceeded their part of the queue wait.
    Behind,
    /// All clients wait for a stream, and so do servers that pass the wait on to their publishers.
    Full,
    /// The last level before messages are refused. Everybody waits for as long as there is hope.
    Critical,
}

impl Pressure {
    pub(crate) const ALL: [Self; 4] = [Self::None, Self::Behind, Self::Full, Self::Critical];

    /// The pressure of an inbox that has `len` messages or bytes, and may have `max`.
    #[inline]
    pub const fn of_inbox(len: usize, max: usize) -> Self {
        if len <= max / 2 {
            Self::None
        } else if len >= max {
            Self::Critical
        } else if len > max / 4 * 3 {
            Self::Full
        } else {
            Self::Behind
        }
    }

    /// The pressure of a stream for which `own` bytes wait, while `all` wait for so many `streams`, and may be `max`.
    ///
    /// A stream may use what the others leave of each mark, and always an equal part. So a stream that hangs takes at most half of
    /// the room of a busy one.
    #[inline]
    pub(crate) fn of_stream(own: u64, all: u64, streams: u64, max: u64) -> Self {
        let passes = |mark: u64| all > mark && own > mark / streams.max(1);
        if !passes(max / 8) {
            Self::None
        } else if !passes(max / 4) {
            Self::Behind
        } else if !passes(max) {
            Self::Full
        } else {
            Self::Critical
        }
    }

    /// The pressure of a link for which so many bytes wait, and which is closed at `pending_max`. `is_tight`: the queues of all
    /// connections have used their part.
    ///
    /// The queue stays short, because the requests of other clients wait behind it: 2 MiB take 0.1 s if the other server stores
    /// 20 MB/s. Only messages that have other receivers too make it longer.
    pub(crate) fn of_link(bytes: u64, pending_max: u64, is_tight: bool) -> Self {
        if bytes < 2 * MIB {
            Self::None
        } else if bytes < LINK_FULL_BYTES {
            Self::Behind
        } else if bytes < pending_max.saturating_sub(LINK_MARGIN_BYTES).max(64 * MIB) && !is_tight {
            Self::Full
        } else {
            Self::Critical
        }
    }
}

/// Consumers wait for a link from here on: later than floods, which would starve them.
pub(crate) const LINK_HOLD_BYTES: u64 = 4 * MIB;

pub(crate) const LINK_FULL_BYTES: u64 = 8 * MIB;

/// Room for one more read of 768 senders before a link is closed. It leaves 64 of the usual 256 MiB, the default of `max_pending`.
const LINK_MARGIN_BYTES: u64 = 192 * MIB;

/// The bytes that one account alone gets of the pools that grow with the budget. Each pool is twice as large.
#[derive(Clone, Copy, Debug)]
pub struct Pools {
    /// For the responses that accounts wait for or owe. Each takes about 250 bytes, so there is always room for 130,000.
    pub(crate) table_bytes: u64,
    /// For logins that are being judged.
    pub login_bytes: u64,
    /// For requests to the system account: at least 14,000 ordinary ones, and at most what takes a minute to serve.
    pub system_request_bytes: u64,
    /// For messages to the resolver.
    pub resolver_bytes: u64,
}

impl Pools {
    /// The pools of a budget.
    ///
    /// Any client can fill those for responses and system requests, so they fit the usable part of every budget from 128 MiB on.
    /// The other two fill only in a storm of logins or of account updates. With their minimums, all four fit from 1 GiB on.
    pub fn of(limit: u64) -> Self {
        let pools = Self {
            table_bytes: (limit / 4).max(32 * MIB),
            login_bytes: (limit / 8).max(128 * MIB),
            system_request_bytes: (limit / 16).clamp(16 * MIB, 256 * MIB),
            resolver_bytes: (limit / 16).max(64 * MIB),
        };
        let Self { table_bytes, login_bytes, system_request_bytes, resolver_bytes } = pools;
        let of_clients = table_bytes + system_request_bytes;
        let usable = Plan { limit: limit.max(128 * MIB), held: 0 }.usable();
        assert!(of_clients <= usable / 2, "the doubled pools of clients fit the usable memory");
        let all = of_clients + login_bytes + resolver_bytes;
        assert!(all <= limit.max(1024 * MIB) / 2, "all doubled pools fit the budget");
        pools
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Plan {
    pub(crate) limit: u64,
    /// What cannot be evicted: the messages of streams in memory, and all indexes.
    pub(crate) held: u64,
}

impl Plan {
    /// The rest is for the program, connections, subscriptions and consumers.
    pub(crate) fn usable(self) -> u64 {
        self.limit / 5 * 4
    }

    /// What the buffers divide. They get half of it: messages are copied on their way, and the allocator keeps freed memory for
    /// a while.
    fn free(self) -> u64 {
        self.usable().saturating_sub(self.held).max(self.limit / 8)
    }

    pub(crate) fn cache_bytes(self) -> u64 {
        self.free() / 6
    }

    /// Above this, consumers wait for connections that are behind.
    pub(crate) fn delivery_bytes(self) -> u64 {
        self.free() / 12
    }

    /// For Raft entries, and again for the transfers to replicas. It does not change while the server runs.
    pub(crate) fn replication_bytes(self) -> u64 {
        (self.limit / 16).clamp(8 * MIB, 512 * MIB)
    }

    /// The receive buffers of one account's waiting clients may grow to this together. See [`ReceiveBuffer`](crate::ReceiveBuffer).
    pub(crate) fn socket_bytes(self) -> u64 {
        self.free() / 16
    }

    /// The pool of message IDs, if `held` is all else that cannot be evicted or is reserved. The budget does not hold twice that.
    ///
    /// Streams in memory can leave nothing. The pool then has half of the last fifth, so that their messages can still have IDs.
    pub(crate) fn id_bytes(self) -> u64 {
        self.usable().saturating_sub(self.held).max(self.limit / 10)
    }

    /// For messages that wait for a stream, a sync or a quorum. Publishers begin to wait at an eighth of it.
    pub(crate) fn publish_bytes(self) -> u64 {
        (self.free() / 4).max(8 * MIB)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pools_fit_every_budget_and_never_shrink_as_it_grows() {
        let small = (0..8192).map(|count| count * MIB / 2 + count % 7);
        let limits = small.chain((33..64).map(|bits| 1 << bits)).chain([u64::MAX]);
        let all: Vec<_> = limits.map(Pools::of).collect();
        assert!(all.is_sorted_by_key(|pools| pools.table_bytes) && all.is_sorted_by_key(|pools| pools.login_bytes));
    }
}
