//! [`CountAhead`]: reads the blocks for a consumer's number of pending messages in steps, before a request needs that number.

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, DeliverPolicy};
use store::{CountSteps, Filter, LastSteps, StreamStore};

use super::Stream;
use super::pending_counts::steps_for;

/// The consumer that a response is about to describe.
#[derive(Debug, Clone, Copy)]
pub enum Counted<'a> {
    Existing(&'a str),
    /// A new one, or one that is updated.
    Configured(&'a ConsumerConfig),
    /// One that starts again at a sequence, or after its ack floor with 0.
    Reset(&'a str, u64),
}

/// The last message of each subject, for a consumer that is about to be created. Creations take turns, so there is one at a time.
#[derive(Debug)]
pub(super) struct FoundLasts {
    consumer: String,
    steps: LastSteps,
    is_complete: bool,
    is_long: bool,
}

impl FoundLasts {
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

/// The stream and its consumers may change in any way between two steps.
#[derive(Debug)]
pub struct CountAhead<'a> {
    counted: Counted<'a>,
    steps: Option<CountSteps>,
    is_finding_lasts: bool,
}

impl<'a> CountAhead<'a> {
    pub fn new(counted: Counted<'a>) -> Self {
        Self { counted, steps: None, is_finding_lasts: false }
    }

    /// Takes a step. Returns whether another is due, after a [`STEP_PAUSE`](crate::STEP_PAUSE). A failure is left to the count.
    pub fn step(&mut self, stream: &mut Stream) -> bool {
        if let Counted::Configured(config) = self.counted
            && config.deliver_policy == DeliverPolicy::LastPerSubject
            && stream.store.config().limits.msgs_per_subject_max != Some(1)
            && stream.consumer(&config.name).is_none()
        {
            return self.find_lasts(config, stream);
        }
        if self.steps.is_none() {
            self.steps = self.plan(stream);
        }
        let has_more = self.steps.as_mut().is_some_and(|steps| stream.store.prepare_count(steps).unwrap_or(false));
        stream.rounds.has_stepped |= has_more;
        has_more
    }

    fn find_lasts(&mut self, config: &ConsumerConfig, stream: &mut Stream) -> bool {
        let lasts = &mut stream.consumers.long_work.get_or_insert_default().lasts;
        if !std::mem::replace(&mut self.is_finding_lasts, true) {
            let filters = config.filters().iter().map(|filter| Filter::new(filter.as_bytes())).collect();
            let steps = LastSteps::new(filters, stream.durable_seq);
            *lasts = Some(FoundLasts { consumer: config.name.clone(), steps, is_complete: false, is_long: false });
        }
        let Some(lasts) = lasts else { return false };
        let outcome = stream.store.find_lasts(&mut lasts.steps, usize::MAX).ok();
        let has_more = outcome == Some(true);
        lasts.is_complete = outcome == Some(false);
        lasts.is_long |= has_more;
        stream.rounds.has_stepped |= has_more;
        stream.follow_removals();
        has_more
    }

    /// `None` if the number is known, or counted from the first or the last messages.
    fn plan(&self, stream: &mut Stream) -> Option<CountSteps> {
        let set = &mut stream.consumers.set;
        let (name, wanted) = match self.counted {
            Counted::Reset(name, seq) => {
                let consumer = set.get(name)?;
                let from = if seq == 0 { consumer.store_state().ack_floor.stream_seq + 1 } else { seq };
                return Some(steps_for(consumer.config(), from));
            }
            Counted::Existing(name) => (name, None),
            Counted::Configured(config) => (config.name.as_str(), Some(config)),
        };
        if let Some(consumer) = set.id(name).and_then(|id| set.give_out(id)) {
            let is_counted = consumer.cursor().is_counted();
            let from = consumer.cursor().count_from();
            let config = wanted.unwrap_or(consumer.config());
            return (!is_counted || config.filters() != consumer.config().filters()).then(|| steps_for(config, from));
        }
        let config = wanted.filter(|config| !config.filters().is_empty())?;
        let from = match config.opt_start_time {
            Some(time) => stream.store.seq_from_time(Timestamp::from(time)).ok()?,
            None => config.opt_start_seq,
        };
        (from > 0).then(|| steps_for(config, from))
    }
}
