//! [`FoundLasts`]: the last message of each subject, for a consumer that is about to be created.

use jetstream_api::ConsumerConfig;
use store::{Filter, LastSteps, StreamStore};

/// Creations take turns, so there is one at a time.
#[derive(Debug)]
pub(super) struct FoundLasts {
    consumer: String,
    steps: LastSteps,
    is_complete: bool,
    is_long: bool,
}

impl FoundLasts {
    pub(super) fn new(config: &ConsumerConfig, last_seq: u64) -> Self {
        let filters = config.filters().iter().map(|filter| Filter::new(filter.as_bytes())).collect();
        Self {
            consumer: config.name.clone(),
            steps: LastSteps::new(filters, last_seq),
            is_complete: false,
            is_long: false,
        }
    }

    /// Returns whether another step is due. A failure is left to the creation, which searches again.
    pub(super) fn step(&mut self, store: &mut dyn StreamStore) -> bool {
        let has_more = store.find_lasts(&mut self.steps, usize::MAX).ok();
        self.is_complete = has_more == Some(false);
        self.is_long |= has_more == Some(true);
        has_more == Some(true)
    }

    pub(super) fn handle_removed(&mut self, seq: u64) {
        self.steps.found.remove(&seq);
    }

    pub(super) fn handle_purged(&mut self, store: &dyn StreamStore) {
        self.steps.found.retain(|seq| store.is_stored(*seq) || store.is_being_fetched(*seq));
    }

    /// Returns the search if this consumer can start with it. After a long one, the consumer starts as if it had been created at
    /// its beginning, and gets all later messages.
    pub(super) fn of(self, config: &ConsumerConfig, last_seq: u64) -> Option<LastSteps> {
        let is_current = self.is_long || self.steps.to == last_seq;
        (self.is_complete && is_current && self.consumer == config.name).then_some(self.steps)
    }
}
