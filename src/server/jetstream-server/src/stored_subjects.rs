//! [`StoredSubjects`]: which stream of an account stores what, so that a new one need not be compared with all of them.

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
    /// Enters the subjects of a stream.
    pub(super) fn insert(&self, stream: &T, subjects: &[String]) {
        let mut stored = self.0.lock();
        for subject in subjects {
            // Configurations with other subjects are refused.
            let _ = stored.insert(subject, None, stream.clone());
        }
    }

    /// Takes the subjects of a stream out.
    pub(super) fn remove(&self, stream: &T, subjects: &[String]) {
        let mut stored = self.0.lock();
        for subject in subjects {
            stored.remove(subject, None, stream);
        }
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
        stored.insert(&1, &subjects);
        assert!(is_taken("a.>", 2) && is_taken("*.x", 2) && is_taken("b", 2));
        assert!(!is_taken("b", 1) && !is_taken("a.x.y", 2) && !is_taken("c.>", 2));
        stored.remove(&1, &subjects);
        assert!(!is_taken(">", 2));
    }
}
