//! The numbers that name servers, streams, groups and places in a log.

use std::fmt;

use clock::Rng;

macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u64);

        impl fmt::Display for $name {
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(out)
            }
        }
    };
}

id! {
    /// A server with its disk. A server whose disk is empty gets a new ID.
    ServerId
}
id! {
    /// One lifetime of a server's process. Later incarnations have higher numbers.
    Incarnation
}
id! {
    /// A replicated state, such as a stream, over all the groups that it has had.
    StreamId
}
id! {
    /// A Raft group. The meta log counts the groups of all streams together, from 1.
    GroupId
}
id! {
    /// A member of one group, and the name of its log. It is never 0.
    PeerId
}
id! {
    /// A linearizable read.
    ReadId
}

impl StreamId {
    /// The meta group. Its log is always synced.
    pub const META: Self = Self(0);
}

impl PeerId {
    /// Returns the ID of the member that bootstraps `group`.
    pub const fn bootstrap_server(group: GroupId) -> Self {
        Self(group.0)
    }

    /// Chooses the ID of a member that joins. Its highest bit keeps it apart from all bootstrap servers.
    pub(crate) fn random(rng: &mut Rng) -> Self {
        Self(rng.next_u64() | 1 << 63)
    }
}

/// A Raft term.
pub type Term = u64;

/// The position of an entry in the log of its group, from 1.
pub type LogIndex = u64;

/// An entry's term and index. Of two logs, the one with the greater last point is more up to date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogPoint {
    /// The term of the entry.
    pub term: Term,
    /// The index of the entry.
    pub index: LogIndex,
}
