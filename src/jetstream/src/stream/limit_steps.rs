//! [`LimitSteps`]: removes most of what lower limits will remove before they come into force, while the stream takes messages.
//!
//! An update applies its limits in one piece, and so does every replica. So the steps come first, as ordinary purges and removals, and
//! leave about one step to the update. They must not begin before the new configuration is durable, in a file or in the cluster
//! metadata: a start or the next leader then removes the rest.

use std::sync::Arc;

use jetstream_api::{StorageType, StreamConfig};
use store::{DiskFill, Limits, Position, Purge, Removal, Surplus, SurplusSearch};

use super::Stream;
use super::rules::limits_of;
use crate::environment::StreamContext;
use crate::step_pace::STEP_WORK;

/// The result of [`LimitSteps::step`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LimitStep {
    /// Another step is due.
    Taken,
    /// The last step of a leader is not applied yet.
    Waits,
    /// The update is due.
    Done,
}

/// The steps before one update.
#[derive(Debug)]
pub struct LimitSteps {
    limits: Arc<Limits>,
    search: SurplusSearch,
    /// The last change of the last step.
    position: Position,
}

impl LimitSteps {
    /// Returns the steps towards `config`; `None` if the stream has its limits.
    pub fn new(config: &StreamConfig, stream: &Stream) -> Option<Self> {
        let limits = limits_of(config);
        if limits == limits_of(&stream.config) {
            return None;
        }
        let search = SurplusSearch::new(limits, stream.durable_seq);
        Some(Self { limits: Arc::new(limits), search, position: Position::default() })
    }

    /// Whether they are still the right steps, after the configuration has changed again.
    pub fn lead_to(&self, config: &StreamConfig) -> bool {
        *self.limits == limits_of(config)
    }

    /// Takes the next step. A failure ends the steps: the update then meets it again, and reports it.
    pub fn step(&mut self, stream: &mut Stream, context: &mut StreamContext<'_>) -> LimitStep {
        if stream.rounds.are_held() && !stream.is_durable(self.position) {
            return LimitStep::Waits;
        }
        // Unlike the limits themselves, the steps may need tombstones for the oldest messages.
        let fill = context.environment.disk_room().fill.max(stream.store.quorum_fill());
        let lacks_space = fill >= DiskFill::Reserve || stream.store.obstacle().is_some();
        if lacks_space && stream.config.storage == StorageType::File {
            return LimitStep::Done;
        }
        stream.rounds.announce_limits(&self.limits);
        let msgs_max = STEP_WORK / (1 + stream.consumer_counts().all);
        let removed = match stream.store.next_surplus(&mut self.search, msgs_max) {
            Ok(Some(Surplus::Below(seq))) => {
                stream.keep_ids_below(seq, context.now.wall, false);
                stream.store.purge(&Purge::Below(seq)).map(drop)
            }
            Ok(Some(Surplus::Messages(seqs))) => {
                seqs.into_iter().try_for_each(|seq| stream.store.remove(seq, Removal::Tombstone).map(drop))
            }
            Ok(None) | Err(_) => return LimitStep::Done,
        };
        self.position = stream.store.assigned();
        stream.rounds.has_stepped = true;
        // A purge may sync. Consumers must hear of those messages before they hear of the removals.
        stream.handle_durable(context);
        if removed.is_ok() { LimitStep::Taken } else { LimitStep::Done }
    }
}
