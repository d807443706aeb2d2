//! [`SharedSyncs`]: the syncs that wait for the next commit of the message journal, and when that is due.

use clock::Moment;
use disk::Gathering;

/// The syncs that wait. Each stream has at most one.
#[derive(Debug)]
pub(crate) struct SharedSyncs<T> {
    waiting: Vec<T>,
    is_committing: bool,
    gathering: Gathering,
    /// Whether the next commit waits for the streams of the last one.
    is_paused: bool,
    /// How many syncs the last commit had.
    last_len: usize,
}

impl<T> Default for SharedSyncs<T> {
    fn default() -> Self {
        Self {
            waiting: Vec::new(),
            is_committing: false,
            gathering: Gathering::default(),
            is_paused: false,
            last_len: 0,
        }
    }
}

impl<T> SharedSyncs<T> {
    pub(crate) fn push(&mut self, sync: T, now: Moment) {
        self.waiting.push(sync);
        self.review_pause(now);
    }

    /// Returns when the pause after a commit ends at the latest. The thread of that commit calls this until it returns `None`.
    pub(crate) fn review_pause(&mut self, now: Moment) -> Option<Moment> {
        self.gathering.count(now, || self.waiting.len() + if self.is_committing { self.last_len } else { 0 });
        let end = self.gathering.pause_end(now).filter(|_| self.is_paused);
        self.is_paused = end.is_some();
        end
    }

    /// One commit runs at a time, so that the next one has all that came meanwhile.
    pub(crate) fn is_commit_due(&self) -> bool {
        !self.is_committing && !self.is_paused && !self.waiting.is_empty()
    }

    /// Whether no sync waits, and no pause needs a thread to end it.
    pub(crate) fn is_idle(&self) -> bool {
        !self.is_paused && self.waiting.is_empty()
    }

    /// Returns the syncs of the next commit.
    pub(crate) fn begin_commit(&mut self, now: Moment) -> Vec<T> {
        assert!(self.is_commit_due(), "one commit runs at a time");
        self.gathering.begin(now);
        let len = self.waiting.len();
        self.last_len = len;
        self.is_committing = true;
        std::mem::replace(&mut self.waiting, Vec::with_capacity(len))
    }

    pub(crate) fn end_commit(&mut self, now: Moment) {
        self.gathering.end(now);
        self.is_committing = false;
        self.is_paused = true;
        self.review_pause(now);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_slow_commit_waits_for_the_streams_of_the_last_one_but_not_for_ever() {
        let (mut syncs, mut now) = (SharedSyncs::default(), Moment::default());
        for _ in 0..20 {
            (0..5).for_each(|_| syncs.push((), now));
            assert!(syncs.is_commit_due());
            syncs.begin_commit(now);
            now = now + Duration::from_millis(3);
            syncs.end_commit(now);
        }
        syncs.push((), now);
        assert!(!syncs.is_commit_due());
        let end = syncs.review_pause(now).expect("four are missing");
        assert_eq!((syncs.review_pause(end), syncs.is_commit_due()), (None, true));
    }

    #[test]
    fn what_comes_during_a_commit_waits_for_the_next() {
        let mut syncs = SharedSyncs::default();
        syncs.push(1, Moment::default());
        assert_eq!(syncs.begin_commit(Moment::default()), [1]);
        syncs.push(2, Moment::default());
        syncs.push(3, Moment::default());
        assert!(!syncs.is_commit_due());
        syncs.end_commit(Moment::default());
        assert_eq!(syncs.begin_commit(Moment::default()), [2, 3]);
    }
}
