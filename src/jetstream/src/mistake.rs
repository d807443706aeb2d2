//! Mistakes in order by key and dead letters that tests put in, to prove that their random test finds them.

/// A rule that is broken. Two more need no switch here: the test makes them itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mistake {
    /// A head's key is read from its message after a restart.
    KeyNotStored,
    /// A key's next message is sent before the end of the previous one is durable.
    NoWait,
    /// Only successors that were passed over wait for that.
    FreeKeyForgotten,
    /// The change that names a successor lacks the scan position.
    ScanNotRecorded,
    /// Ending a head and naming its successor are separate changes.
    TwoChanges,
    /// A head ends before all removals of a batch are counted.
    AdvancesEarly,
    /// Retention keeps only heads and what is ahead.
    NeedsOnlyHeads,
    /// An acknowledgement of a head that was never delivered counts.
    UndeliveredAcknowledged,
    /// A dead letter is sent before the message is durably dying.
    CopiesEarly,
    /// Dead letters rely on the duplicate window alone.
    IdOnly,
    /// "Wrong last sequence" counts as stored.
    RejectionTrusted,
}

#[cfg(test)]
thread_local! {
    /// The mistake that this thread makes.
    pub(crate) static MISTAKE: std::cell::Cell<Option<Mistake>> = const { std::cell::Cell::new(None) };
}

impl Mistake {
    /// Whether it is made, which it never is in this build.
    #[cfg(not(test))]
    pub(crate) const fn is_on(self) -> bool {
        false
    }

    /// Whether this thread makes it.
    #[cfg(test)]
    pub(crate) fn is_on(self) -> bool {
        MISTAKE.get() == Some(self)
    }
}
