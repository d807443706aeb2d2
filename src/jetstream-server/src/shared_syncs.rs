//! [`SharedSyncs`]: decides which syncs wait for the next commit of the message journal.
//!
//! A few streams are fastest when each syncs its own block at once: they write their bytes only once, and none waits for the sync of
//! another. So sharing begins when a sync would have to wait for a thread, and ends when few streams are busy again.

use std::time::Duration;

/// Sharing ends after so many commits in a row in which few streams were busy.
const QUIET_COMMITS_MAX: u8 = 16;

/// A commit that takes longer is followed by a pause, of at most the second time.
const SLOW_COMMIT: Duration = Duration::from_micros(500);
const PAUSE_MAX: Duration = Duration::from_millis(2);

/// Returns how long the next commit waits after one that `took` so long.
///
/// The publishers that a commit has acknowledged send their next messages at once. On a slow disk they would just miss the next
/// commit, and wait for two syncs each time.
pub(crate) fn pause_after_commit(took: Duration) -> Option<Duration> {
    (took > SLOW_COMMIT).then(|| (took / 4).min(PAUSE_MAX))
}

/// The syncs that wait. Each stream has at most one.
#[derive(Debug)]
pub(crate) struct SharedSyncs<T> {
    waiting: Vec<T>,
    is_committing: bool,
    /// How many syncs the last commit had.
    last_len: usize,
    /// How many quiet commits are left; 0 while nothing is shared.
    commits_left: u8,
}

impl<T> Default for SharedSyncs<T> {
    fn default() -> Self {
        Self { waiting: Vec::new(), is_committing: false, last_len: 0, commits_left: 0 }
    }
}

impl<T> SharedSyncs<T> {
    /// Returns whether a sync that could be shared is to be. `are_threads_busy`: on its own, it would have to wait.
    pub(crate) fn wants(&mut self, are_threads_busy: bool) -> bool {
        if are_threads_busy {
            self.commits_left = QUIET_COMMITS_MAX;
        }
        self.commits_left > 0
    }

    pub(crate) fn push(&mut self, sync: T) {
        self.waiting.push(sync);
    }

    /// One commit runs at a time, so that the next one has all that came meanwhile.
    pub(crate) fn is_commit_due(&self) -> bool {
        !self.is_committing && !self.waiting.is_empty()
    }

    /// Returns the syncs of the next commit. `threads` is how many syncs run side by side if they are not shared.
    pub(crate) fn begin_commit(&mut self, threads: usize) -> Vec<T> {
        let len = self.waiting.len();
        // Streams whose publishers wait take part in every other commit.
        let is_quiet = len + self.last_len <= threads;
        self.commits_left = if is_quiet { self.commits_left.saturating_sub(1) } else { QUIET_COMMITS_MAX };
        self.last_len = len;
        self.is_committing = true;
        std::mem::replace(&mut self.waiting, Vec::with_capacity(len))
    }

    pub(crate) fn end_commit(&mut self) {
        self.is_committing = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn commit(syncs: &mut SharedSyncs<()>, len: usize) {
        (0..len).for_each(|_| syncs.push(()));
        assert!(syncs.is_commit_due());
        assert_eq!(syncs.begin_commit(4).len(), len);
        syncs.end_commit();
    }

    #[test]
    fn sharing_lasts_while_more_streams_are_busy_than_threads_sync() {
        let mut syncs = SharedSyncs::default();
        assert!(!syncs.wants(false));
        assert!(syncs.wants(true));
        for len in [1, 4].repeat(20) {
            commit(&mut syncs, len);
            assert!(syncs.wants(false));
        }
        for _ in 0..=QUIET_COMMITS_MAX {
            commit(&mut syncs, 2);
        }
        assert!(!syncs.wants(false));
    }

    #[test]
    fn only_a_slow_commit_is_followed_by_a_pause() {
        let pause = |micros| pause_after_commit(Duration::from_micros(micros)).map(|pause| pause.as_micros());
        assert_eq!([100, 2_000, 60_000_000].map(pause), [None, Some(500), Some(2_000)]);
    }

    #[test]
    fn what_comes_during_a_commit_waits_for_the_next() {
        let mut syncs = SharedSyncs::default();
        syncs.push(1);
        assert_eq!(syncs.begin_commit(4), [1]);
        syncs.push(2);
        syncs.push(3);
        assert!(!syncs.is_commit_due());
        syncs.end_commit();
        assert_eq!(syncs.begin_commit(4), [2, 3]);
    }
}
