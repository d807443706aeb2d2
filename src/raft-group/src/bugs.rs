//! Known bugs that tests put back, to prove that the simulation finds them. Other builds have no switch.

/// A mistake that this crate, or another implementation of Raft, could make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    RespondsBeforeSync,
    VoteNotStored,
    CommitNotStored,
    DoubtIgnored,
    GoneLeaderIgnored,
    IdleLeaderSilent,
    ReadsWithoutQuorum,
    ServesBeforeOwnTerm,
    ServesBeforePlaced,
    AcceptsDuringTransfer,
    JointStateKept,
    PlacedTooEarly,
    CompactsBeyondMark,
    ClosingNotStored,
    BeginsWithoutClosing,
    ShortestLogBegins,
    TailNotApplied,
}

impl Bug {
    #[cfg(not(test))]
    pub(crate) const fn is_on(self) -> bool {
        false
    }

    #[cfg(test)]
    pub(crate) fn is_on(self) -> bool {
        SWITCH.get() == Some(self)
    }
}

#[cfg(test)]
thread_local! {
    pub(crate) static SWITCH: std::cell::Cell<Option<Bug>> = const { std::cell::Cell::new(None) };
}
