//! [`Holdings`]: which sequences of a stream have a message, and how two sides differ in that.

use std::ops::Range;

use jetstream_api::StreamState;

/// The sequences of a stream's messages at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Holdings {
    /// Ascending, with a gap between any two.
    runs: Vec<Range<u64>>,
    pub(crate) last_seq: u64,
}

/// What must be deleted from a target, and what it lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Difference {
    /// All messages before this sequence are surplus.
    pub(crate) purge_below: Option<u64>,
    /// The other surplus messages.
    pub(crate) surplus: Vec<Range<u64>>,
    /// Messages of the source that the target has passed without keeping them.
    pub(crate) missing: Vec<Range<u64>>,
}

impl Holdings {
    /// No messages yet, in a stream that ends at `last_seq`.
    pub(crate) fn up_to(last_seq: u64) -> Self {
        Self { runs: Vec::new(), last_seq }
    }

    /// Reads a state with its deleted sequences; `None` if these do not explain its number of messages.
    pub(crate) fn of(mut state: StreamState) -> Option<Self> {
        let mut holdings = Self::up_to(state.last_seq);
        if state.messages > 0 {
            state.deleted.sort_unstable();
            let mut start = state.first_seq;
            let end = state.last_seq.saturating_add(1);
            for gap in state.deleted.into_iter().chain([end]) {
                holdings.add(start..gap);
                start = start.max(gap.saturating_add(1));
            }
        }
        (holdings.count() == state.messages).then_some(holdings)
    }

    /// Adds sequences after all others. Those beyond the last sequence are left out.
    pub(crate) fn add(&mut self, run: Range<u64>) {
        let run = run.start..run.end.min(self.last_seq.saturating_add(1));
        match self.runs.last_mut() {
            _ if run.is_empty() => {}
            Some(last) if last.end >= run.start => last.end = last.end.max(run.end),
            _ => self.runs.push(run),
        }
    }

    pub(crate) fn count(&self) -> u64 {
        self.runs.iter().map(|run| run.end - run.start).sum()
    }

    /// Compares a target with its source; `None` if the target is ahead, so that nothing can be concluded.
    ///
    /// The target must have been read first. A message that it had and the source lacks later was deleted there.
    pub(crate) fn difference(&self, source: &Self) -> Option<Difference> {
        if self.last_seq > source.last_seq {
            return None;
        }
        let end = self.last_seq.saturating_add(1);
        let kept_from = source.runs.first().map_or(end, |run| run.start.min(end));
        // Servers take a purge below 0 or 1 for one of everything.
        let needs_purge = kept_from > 1 && self.runs.first().is_some_and(|run| run.start < kept_from);
        let mut surplus = without(&self.runs, &source.runs);
        surplus.retain(|run| run.start >= kept_from);
        let mut passed = Self::up_to(self.last_seq);
        for run in &source.runs {
            passed.add(run.clone());
        }
        Some(Difference {
            purge_below: needs_purge.then_some(kept_from),
            surplus,
            missing: without(&passed.runs, &self.runs),
        })
    }
}

/// The sequences of `runs` that are not in `others`.
fn without(runs: &[Range<u64>], others: &[Range<u64>]) -> Vec<Range<u64>> {
    let mut left = Vec::new();
    let mut others = others.iter().peekable();
    for run in runs {
        let mut start = run.start;
        while start < run.end {
            while others.next_if(|other| other.end <= start).is_some() {}
            let (end, next) = others.peek().map_or((run.end, run.end), |other| (other.start.min(run.end), other.end));
            if start < end {
                left.push(start..end);
            }
            start = next;
        }
    }
    left
}

/// The sequence before which all messages of a target are surplus, if it has any there. The target must have been read first.
pub(crate) fn surplus_below(target: &StreamState, source: &StreamState) -> Option<u64> {
    let seq = source.first_seq.min(target.last_seq.saturating_add(1));
    (target.messages > 0 && target.last_seq <= source.last_seq && target.first_seq.max(1) < seq).then_some(seq)
}

/// Whether two states have the same ends and the same number of messages.
pub(crate) fn look_equal(one: &StreamState, other: &StreamState) -> bool {
    (one.last_seq, one.messages) == (other.last_seq, other.messages)
        && (one.messages == 0 || one.first_seq == other.first_seq)
}

/// The number of sequences between the ends of a stream that have no message.
pub(crate) fn gaps(state: &StreamState) -> u64 {
    if state.messages == 0 {
        return 0;
    }
    state.last_seq.saturating_add(1).saturating_sub(state.first_seq).saturating_sub(state.messages)
}
