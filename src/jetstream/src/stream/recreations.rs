//! [`DeletedConsumers`]: notices that an application deletes its durable consumer and creates it again, for `doctor`.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::history::Tally;

use crate::consumer::Consumer;

/// An application may delete one consumer for each of its partitions when it stops. Of more than these, `doctor` names the last ones.
const NAMES_MAX: usize = 256;
/// Covers a deployment, and the 5 minutes for which Kubernetes delays the restart of a crashing container.
const PAUSE_MAX: Duration = Duration::from_mins(15);

/// The durable consumers that were deleted last, each with the time and its recreations until then.
#[derive(Debug, Default)]
pub(super) struct DeletedConsumers(VecDeque<(Box<str>, Timestamp, Tally)>);

impl DeletedConsumers {
    pub(super) fn add(&mut self, consumer: &Consumer, now: Timestamp) {
        if self.0.len() == NAMES_MAX {
            self.0.pop_front();
        }
        self.0.push_back((consumer.name().into(), now, consumer.history.recreations()));
    }

    pub(super) fn handle_created(&mut self, consumer: &mut Consumer, now: Timestamp) {
        let index = self.0.iter().position(|(name, ..)| **name == *consumer.name());
        let deleted = index.and_then(|index| self.0.remove(index));
        if let Some((_, _, mut recreations)) = deleted.filter(|(_, at, _)| now.since(*at) <= PAUSE_MAX) {
            recreations.add(now);
            consumer.history.set_recreations(recreations);
        }
    }
}
