//! [`SharedSyncs`]: decides which syncs wait for the next commit of the message journal.
//!
//! A few streams are fastest when each syncs its own block at once: they write their bytes only once, and none waits for the sync of
//! another. So sharing begins when a sync would have to wait for a thread, and ends when few streams are busy again.
//!
//! The exception is a block that grows with each append. On ext4 and XFS, its sync flushes the device twice, and that of the journal
//! once. So the journal takes such syncs even from a single stream, if they are frequent.

use std::time::Duration;

use clock::Moment;
use disk::Gathering;

/// Sharing ends after so many commits in a row in which few streams were busy.
const QUIET_COMMITS_MAX: u8 = 16;

/// Freeing the journal flushes the device three times a second, so it takes the syncs of growing blocks only above ten a second.
const GROWING_INTERVAL: Duration = Duration::from_millis(100);
/// They must be 20 ahead of that pace, because a short burst saves less than the creation of the journal's files costs.
const GROWING_LEAD: Duration = Duration::from_secs(2);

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
    /// How many quiet commits are left; 0 while nothing is shared.
    commits_left: u8,
    /// When the recent syncs of growing blocks would have ended, with one in each [`GROWING_INTERVAL`].
    growing_until: Moment,
}

impl<T> Default for SharedSyncs<T> {
    fn default() -> Self {
        Self {
            waiting: Vec::new(),
            is_committing: false,
            gathering: Gathering::default(),
            is_paused: false,
            last_len: 0,
            commits_left: 0,
            growing_until: Moment::default(),
        }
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

    /// Counts the sync of a block that keeps growing, and returns whether it is to be shared although threads are free.
    pub(crate) fn wants_growing(&mut self, now: Moment) -> bool {
        self.growing_until = (self.growing_until.max(now) + GROWING_INTERVAL).min(now + GROWING_LEAD * 2);
        self.growing_until > now + GROWING_LEAD
    }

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

    /// Returns the syncs of the next commit. `threads` is how many syncs run side by side if they are not shared.
    pub(crate) fn begin_commit(&mut self, threads: usize, now: Moment) -> Vec<T> {
        self.gathering.begin(now);
        let len = self.waiting.len();
        // Streams whose publishers wait may take part in every other commit.
        let is_quiet = len + self.last_len <= threads;
        self.commits_left = if is_quiet { self.commits_left.saturating_sub(1) } else { QUIET_COMMITS_MAX };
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
    use super::*;

    fn commit(syncs: &mut SharedSyncs<()>, len: usize) {
        (0..len).for_each(|_| syncs.push((), Moment::default()));
        assert!(syncs.is_commit_due());
        assert_eq!(syncs.begin_commit(4, Moment::default()).len(), len);
        syncs.end_commit(Moment::default());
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
    fn growing_blocks_use_the_journal_only_while_their_syncs_are_frequent() {
        let (mut syncs, mut now) = (SharedSyncs::<()>::default(), Moment::default());
        let mut count_shared = |count: usize, millis: u64| {
            let mut shared = 0;
            for _ in 0..count {
                now = now + Duration::from_millis(millis);
                shared += usize::from(syncs.wants_growing(now));
            }
            shared
        };
        assert_eq!(count_shared(100, 500), 0, "a trickle");
        assert_eq!(count_shared(10, 1), 0, "a short burst");
        assert!(count_shared(1000, 10) > 950);
        assert_eq!(count_shared(1, 1000), 1, "one stall");
        assert!(count_shared(100, 500) < 10);
        assert!(!syncs.wants(false), "other streams still sync their own blocks");
    }

    #[test]
    fn a_slow_commit_waits_for_the_streams_of_the_last_one_but_not_for_ever() {
        let (mut syncs, mut now) = (SharedSyncs::default(), Moment::default());
        for _ in 0..20 {
            (0..5).for_each(|_| syncs.push((), now));
            assert!(syncs.is_commit_due());
            syncs.begin_commit(4, now);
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
        assert_eq!(syncs.begin_commit(4, Moment::default()), [1]);
        syncs.push(2, Moment::default());
        syncs.push(3, Moment::default());
        assert!(!syncs.is_commit_due());
        syncs.end_commit(Moment::default());
        assert_eq!(syncs.begin_commit(4, Moment::default()), [2, 3]);
    }
}
