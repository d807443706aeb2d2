//! The Raft groups of a cluster, and their order.

use std::cmp::Ordering;
use std::str::FromStr;

use client::survey::RaftGroup;

use super::asset_sort::UnknownAssetKey;
use super::list::Keyed;
use super::sort::named;

impl Keyed for RaftGroup {
    type Key = [String; 3];

    fn key(&self) -> Self::Key {
        [self.domain.clone(), self.account.clone(), self.group.clone()]
    }
}

/// A field that groups are ordered by: numbers largest first, texts from A to Z.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GroupKey {
    /// What they replicate; the meta group comes first.
    #[default]
    Name,
    /// The leader's server; groups without one come first.
    Leader,
    Term,
    /// The last committed entry.
    Committed,
    /// Entries in the log.
    Log,
    /// The largest lag of a member.
    Lag,
}

impl GroupKey {
    /// Every key, in the order in which help lists them.
    pub const ALL: [Self; 6] = [Self::Name, Self::Leader, Self::Term, Self::Committed, Self::Log, Self::Lag];

    /// The name in flags and prompts.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Leader => "leader",
            Self::Term => "term",
            Self::Committed => "committed",
            Self::Log => "log",
            Self::Lag => "lag",
        }
    }

    /// Compares two groups; a sample is ordered by name already.
    pub(crate) fn compare(self, a: &RaftGroup, b: &RaftGroup) -> Ordering {
        match self {
            Self::Name => Ordering::Equal,
            Self::Leader => a.leader.cmp(&b.leader),
            Self::Term => b.term.cmp(&a.term),
            Self::Committed => b.committed.cmp(&a.committed),
            Self::Log => b.log_entries.cmp(&a.log_entries),
            Self::Lag => b.lag().cmp(&a.lag()),
        }
    }
}

impl FromStr for GroupKey {
    type Err = UnknownAssetKey;

    /// Reads a name, or the beginning of exactly one name.
    fn from_str(text: &str) -> Result<Self, UnknownAssetKey> {
        named(text, &Self::ALL, Self::name)
            .ok_or_else(|| UnknownAssetKey { given: text.to_owned(), known: Self::ALL.map(Self::name).join(", ") })
    }
}
