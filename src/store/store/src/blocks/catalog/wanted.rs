//! [`Wanted`]: which matches a search in a block needs.

/// Which matches are wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wanted {
    First,
    Last,
    All,
}

impl Wanted {
    /// The wanted ones of ascending sequences.
    pub(super) fn take(self, mut seqs: impl DoubleEndedIterator<Item = u64>) -> Vec<u64> {
        match self {
            Self::First => Vec::from_iter(seqs.next()),
            Self::Last => Vec::from_iter(seqs.next_back()),
            Self::All => seqs.collect(),
        }
    }
}
