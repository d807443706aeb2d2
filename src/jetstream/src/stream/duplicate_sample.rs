//! [`DuplicateSample`]: tells publishers that repeat a message from those that reuse its ID. Nothing stored depends on it.

use std::time::Duration;

use clock::Moment;
use store::StreamStore;

use crate::occurrence::Content;

/// A comparison reads the store, so one stands for all duplicates within this time.
const INTERVAL: Duration = Duration::from_secs(1);

/// The latest comparison of a duplicate with the stored message.
#[derive(Debug, Default)]
pub(super) struct DuplicateSample {
    due_at: Moment,
    content: Content,
}

impl DuplicateSample {
    /// Headers are not compared, because those for tracing differ in each attempt.
    pub(super) fn compare(
        &mut self,
        store: &mut dyn StreamStore,
        seq: u64,
        subject: &[u8],
        payload: &[u8],
        now: Moment,
    ) {
        if now < self.due_at {
            return;
        }
        self.due_at = now + INTERVAL;
        self.content = match store.load_seq(seq) {
            Ok(Some(stored)) if stored.subject == subject && stored.payload == payload => Content::Same,
            Ok(Some(_)) => Content::Different,
            Ok(None) | Err(_) => Content::Unknown,
        };
    }

    pub(super) fn content(&self) -> Content {
        self.content
    }
}
