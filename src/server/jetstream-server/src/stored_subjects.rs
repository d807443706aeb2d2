//! [`StoredSubjects`]: which stream of an account stores what, so that neither a new one nor a search needs a look at all.

use parking_lot::Mutex;
use subject::{Item, MatchResult, Sublist};

/// The subjects that streams store. The lock is a leaf.
pub(super) struct StoredSubjects<T>(Mutex<Sublist<T>>);

impl<T: Item> Default for StoredSubjects<T> {
    fn default() -> Self {
        Self(Mutex::new(Sublist::new()))
    }
}

impl<T: Item> StoredSubjects<T> {
    /// Changes the subjects of a stream in one step, so that a search during an update does not miss those that it keeps.
    pub(super) fn replace(&self, stream: &T, old: &[String], new: &[String]) {
        let mut stored = self.0.lock();
        for subject in old {
            stored.remove(subject, None, stream);
        }
        for subject in new {
            // Configurations with other subjects are refused.
            let _ = stored.insert(subject, None, stream.clone());
        }
    }

    /// Returns a stream for each subject that overlaps a valid filter, in no order.
    pub(super) fn streams_on(&self, filter: &str) -> Vec<T> {
        let mut found = MatchResult::new();
        self.0.lock().reverse_match(filter, &mut found);
        found.plain
    }

    /// Whether some subject is stored already that one of these filters stands for, by a stream that counts.
    pub(super) fn overlap(&self, subjects: &[String], counts: impl Fn(&T) -> bool) -> bool {
        let stored = self.0.lock();
        let mut found = MatchResult::new();
        subjects.iter().any(|subject| {
            stored.reverse_match(subject, &mut found);
            found.plain.iter().any(&counts)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::StoredSubjects;

    #[test]
    fn streams_are_in_the_way_of_others_until_they_go() {
        let stored = StoredSubjects::<u64>::default();
        let subjects = ["a.*".to_owned(), "b".to_owned()];
        let is_taken = |subject: &str, by: u64| stored.overlap(&[subject.to_owned()], |stream| *stream != by);
        stored.replace(&1, &[], &subjects);
        assert!(is_taken("a.>", 2) && is_taken("*.x", 2) && is_taken("b", 2));
        assert!(!is_taken("b", 1) && !is_taken("a.x.y", 2) && !is_taken("c.>", 2));
        stored.replace(&1, &subjects, &[]);
        assert!(!is_taken(">", 2));
    }

    #[test]
    fn a_search_finds_the_subjects_that_an_update_keeps_or_adds() {
        let stored = StoredSubjects::<u64>::default();
        let old = ["a.*", "b"].map(str::to_owned);
        stored.replace(&1, &[], &old);
        stored.replace(&2, &[], &["d".to_owned()]);
        stored.replace(&1, &old, &["a.*", "c"].map(str::to_owned));
        let found = ["a.x", "*.>", "b", "c", "d"].map(|filter| stored.streams_on(filter));
        assert_eq!(found, [vec![1], vec![1], vec![], vec![1], vec![2]]);
    }
}
