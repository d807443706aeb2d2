//! Known bugs that tests put back, to prove that the simulation finds them. Only tests have the switch: those of
//! this crate, and those that ask for the feature `known-bugs`.

/// A mistake that this crate, its callers, or another implementation of Raft could make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Bug {
    RespondsBeforeSync,
    VoteNotStored,
    CommitNotStored,
    DistrustIgnored,
    OfflineLeaderIgnored,
    IdleLeaderSilent,
    ReadsWithoutQuorum,
    ServesBeforeOwnTerm,
    ServesBeforeReport,
    AcceptsDuringTransfer,
    JointStateKept,
    ReportsTooEarly,
    CompactsBeyondSnapshot,
    ClosingNotStored,
    BootstrapsWithoutClosing,
    ShortestLogBootstraps,
    TailNotApplied,
    ServesWithoutQuorum,
    DeletesBeforeReport,
    OlderMetadataFollowed,
    CompactsBeforeSnapshotIsDurable,
    IdsNotInSnapshot,
    ConsumersNotInSnapshot,
    AcknowledgementsNotApplied,
    ExpiresByOwnClock,
    UnknownFilesDeleted,
    LeavingReplicaDeleted,
    DeletedStreamRuns,
    ConsumerAddedInEarlierRole,
    PositionZeroIsNoState,
    SuccessorTakesAllCopies,
    SuccessorOvertakes,
    HandOverEndsEarly,
    InterimLeaderOverlooked,
    SuccessorNotAwaited,
    LostPullsForgotten,
    RedeliversBeforeCommit,
    ConsumersNotKept,
    FailedOpenForgetsLogs,
    HangingLeaderKeepsClaims,
    ClockJumpFollowed,
    OldImageTrusted,
}

impl Bug {
    /// Whether the bug is put back, which it never is in this build.
    #[cfg(not(any(test, feature = "known-bugs")))]
    pub const fn is_on(self) -> bool {
        false
    }

    /// Whether the bug is put back in this thread.
    #[cfg(any(test, feature = "known-bugs"))]
    pub fn is_on(self) -> bool {
        SWITCH.get() == Some(self)
    }

    /// Puts a bug back in this thread, or none.
    #[cfg(any(test, feature = "known-bugs"))]
    pub fn put_back(bug: Option<Self>) {
        SWITCH.set(bug);
    }
}

#[cfg(any(test, feature = "known-bugs"))]
thread_local! {
    static SWITCH: std::cell::Cell<Option<Bug>> = const { std::cell::Cell::new(None) };
}
