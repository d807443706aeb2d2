//! [`Upgrade`]: whether the level of a cluster can rise. The meta leader and the tools use the same rule.

use std::fmt;

use crate::Level;

/// What the members of a cluster allow. It prints as a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Upgrade {
    /// The cluster has this level, and no higher one is wanted or known.
    Unneeded(Level),
    /// All members support this higher level.
    Possible(Level),
    /// The members with these names do not support this level.
    Blocked(Level, Vec<String>),
}

impl Upgrade {
    /// Decides whether a cluster can rise from `current` to `wanted`. `members` are the names of all servers, offline ones too,
    /// with the levels that they support.
    pub fn to(wanted: Level, current: Level, members: &[(&str, Level)]) -> Self {
        let older = members.iter().filter(|(_, level)| *level < wanted);
        let mut older: Vec<_> = older.map(|(name, _)| (*name).to_owned()).collect();
        older.sort_unstable();
        if wanted <= current {
            Self::Unneeded(current)
        } else if older.is_empty() {
            Self::Possible(wanted)
        } else {
            Self::Blocked(wanted, older)
        }
    }

    /// Decides about the highest level that all members support or, if the cluster has that, the highest that any does.
    pub fn best(current: Level, members: &[(&str, Level)]) -> Self {
        let levels = || members.iter().map(|(_, level)| *level);
        let wanted = levels().min().filter(|lowest| *lowest > current).or_else(|| levels().max());
        Self::to(wanted.unwrap_or(current), current, members)
    }
}

impl fmt::Display for Upgrade {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unneeded(level) => write!(out, "the cluster already has format level {level}"),
            Self::Possible(level) => write!(out, "all servers support format level {level}"),
            Self::Blocked(level, older) => {
                write!(out, "format level {level} needs a newer build on {}", older.join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_member_decides() {
        let best = |current, [a, b]: [u8; 2]| Upgrade::best(Level(current), &[("b", Level(b)), ("a", Level(a))]);
        assert_eq!(best(1, [1, 1]), Upgrade::Unneeded(Level(1)));
        assert_eq!(best(1, [1, 2]), Upgrade::Blocked(Level(2), vec!["a".to_owned()]));
        assert_eq!(best(1, [3, 2]), Upgrade::Possible(Level(2)));
        assert_eq!(best(2, [3, 2]), Upgrade::Blocked(Level(3), vec!["b".to_owned()]));
        assert_eq!(Upgrade::to(Level(1), Level(2), &[("a", Level(2))]), Upgrade::Unneeded(Level(2)));
    }
}
