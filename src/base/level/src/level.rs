//! [`Level`]: the levels that exist.

use std::fmt;

/// A set of formats, which includes those of all lower levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Level(pub u8);

impl Level {
    /// The formats of the first release with JetStream clusters.
    pub const FIRST: Self = Self(1);

    /// Adds the messages of a planned change of leader, the definitions of consumers in the cluster metadata, leafnodes, order by
    /// key and dead letters.
    pub const SECOND: Self = Self(2);

    /// Adds the first time of creation of an undeleted stream.
    pub const THIRD: Self = Self(3);

    /// Adds the sizes that nats-server counts in memory, the recovery from wrong clocks, and flow control for a change of leader.
    pub const FOURTH: Self = Self(4);

    /// The lowest level at which this build runs replicated streams, and that other servers must support.
    pub const REQUIRED: Self = Self::FOURTH;

    /// The highest level that this build reads and writes.
    pub const SUPPORTED: Self = Self::FOURTH;

    /// Whether a build that supports this level reads bytes of the level `found`.
    pub fn reads(self, found: Self) -> bool {
        (Self::FIRST..=self).contains(&found)
    }
}

const _: () =
    assert!(Level::REQUIRED.0 <= Level::SUPPORTED.0, "a build must be able to run the level that it requires");

impl Default for Level {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}
